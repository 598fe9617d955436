//! Applies changes to destinations, and the progress of their senders.

use super::calls::PageInputs;
use super::{
    DeliveryCommand, Destination, DestinationChange, DestinationDetails, DestinationPaging, Destinations, Progress,
};
use crate::chat::accounts::{Accounts, FormerKey};
use crate::chat::actor::KeyId;
use crate::chat::alerts::table::AlertId;
use crate::chat::env::Env;
use crate::limits;
use crate::model::{DestinationId, DestinationOptions, ErrorCode, Target};
use crate::types::{AccountId, FeatureLevel, ServerId};

impl Destinations {
    /// Applies a change that was made with `key`. Returns whether there is anything to audit.
    pub(in crate::chat) fn change(
        &mut self,
        inputs @ PageInputs { access, .. }: PageInputs<'_>,
        key: KeyId,
        change: &DestinationChange,
    ) -> Result<bool, ErrorCode> {
        if access.env.level < FeatureLevel::DELIVERY {
            return Err(ErrorCode::NotYet);
        }
        let account = access.accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account;
        let id = match *change {
            _ if access.env.level < change.level() => return Err(ErrorCode::NotYet),
            DestinationChange::Add(..) | DestinationChange::AddForDuty(..) | DestinationChange::AddWithOptions(..) => {
                let (target, options) = change.addition().ok_or(ErrorCode::BadDestination)?;
                return self.add_destination(inputs, account, key, target, options);
            }
            DestinationChange::Remove(id) | DestinationChange::Test(id) | DestinationChange::TestEmergency(id) => id,
        };
        let own = self.get_mut(id).filter(|destination| destination.account == account);
        let destination = own.ok_or(ErrorCode::NoSuchDestination)?;
        if let DestinationChange::Test(_) | DestinationChange::TestEmergency(_) = change {
            destination.test = (access.env.clock.lamport, access.env.clock.time_ms);
            destination.details.tests_emergency = matches!(change, DestinationChange::TestEmergency(_));
            return Ok(false);
        }
        self.remove(inputs, id);
        Ok(true)
    }

    fn add_destination(
        &mut self,
        inputs @ PageInputs { access, .. }: PageInputs<'_>,
        account: AccountId,
        key: KeyId,
        target: &Target,
        options @ DestinationOptions { priority, is_for_duty, gets_resolutions, can_take }: DestinationOptions,
    ) -> Result<bool, ErrorCode> {
        let progress = Progress { cursor: access.env.clock.lamport, ..Progress::default() };
        let (key, target, test) = (Some(key), target.clone(), Default::default());
        let paging = DestinationPaging { is_for_duty, ..DestinationPaging::default() };
        let details = DestinationDetails { gets_resolutions, can_take, ..DestinationDetails::default() };
        let new = Destination { account, key, target, priority, test, sender: None, progress, paging, details };
        if !new.is_valid() || new.app_token().is_some_and(|token| !can_read_inbox(access.accounts, account, token)) {
            return Err(ErrorCode::BadDestination);
        }
        let same = self.of(account).find(|(_, old)| old.target == new.target).map(|(id, _)| id);
        if let Some(old) = same.and_then(|id| self.get_mut(id)) {
            let is_changed = old.key != key || old.options() != options;
            (old.key, old.priority, old.paging.is_for_duty) = (key, priority, is_for_duty);
            (old.details.gets_resolutions, old.details.can_take) = (gets_resolutions, can_take);
            return Ok(is_changed);
        }
        // A login has one subscription.
        self.retain(inputs, account, |old| !(new.is_push() && old.is_push() && old.key == key));
        if self.of(account).count() >= limits::DESTINATIONS_PER_ACCOUNT_MAX {
            self.evict_destination(inputs, Some(account))?;
        } else if self.len() >= limits::DESTINATIONS_MAX {
            self.evict_destination(inputs, None)?;
        }
        let id = DestinationId(self.shared.last_id.0.saturating_add(1));
        self.shared.last_id = id;
        self.insert(id, new);
        self.coverage.accounts.remove(&account);
        if access.env.has_paging() {
            let taken = self.by_slot.keys().zip(0..).take_while(|(slot, expected)| **slot == *expected).count();
            self.assign_slot(access.env, id, taken as u16);
        }
        Ok(true)
    }

    /// Makes a destination get the calls from now on.
    fn assign_slot(&mut self, env: &Env, id: DestinationId, slot: u16) {
        self.pages.clear_slot(slot);
        self.by_slot.insert(slot, id);
        if let Some(Destination { paging, .. }) = self.get_mut(id) {
            (paging.slot, paging.since, paging.progress.cursor) = (slot, env.clock.lamport, env.clock.lamport);
        }
    }

    /// Migrates the destinations to feature level 9. The cursors still deliver the alerts that are pending.
    pub(in crate::chat) fn start_paging(&mut self, env: &Env) {
        for (id, slot) in self.table.keys().copied().zip(0..).collect::<Vec<_>>() {
            self.assign_slot(env, id, slot);
        }
    }

    /// Removes the oldest destination of an account, or of anyone, whose subscription or token has expired.
    fn evict_destination(
        &mut self,
        inputs @ PageInputs { access, .. }: PageInputs<'_>,
        account: Option<AccountId>,
    ) -> Result<(), ErrorCode> {
        let is_evictable = |it: &Destination| {
            let mut keys = it.keys().filter_map(|key| access.accounts.key(&key));
            account.is_none_or(|account| account == it.account)
                && (it.progress.status.is_expired || keys.any(|key| key.is_expired(access.env.clock.time_ms)))
        };
        let (id, _) = self.all().find(|(_, it)| is_evictable(it)).ok_or(ErrorCode::DestinationsFull)?;
        self.remove(inputs, id);
        Ok(())
    }

    /// Returns whether a login receives Web Push.
    pub(in crate::chat) fn has_subscription(&self, account: AccountId, login: &KeyId) -> bool {
        self.of(account).any(|(_, it)| it.key == Some(*login) && it.is_push() && !it.progress.status.is_expired)
    }

    /// Ends the destinations of keys that are about to be removed. An endpoint outlasts a logout, as a token does: a user
    /// who logs out of a browser still expects to be paged.
    pub(in crate::chat) fn end_destinations(
        &mut self,
        inputs: PageInputs<'_>,
        account: AccountId,
        keys: &[KeyId],
        login_kind: FormerKey,
    ) {
        self.retain(inputs, account, |destination| {
            let loses_token = destination.app_token().is_some_and(|token| keys.contains(&token));
            !loses_token
                && destination.key.take_if(|key| keys.contains(key)).is_none_or(|key| {
                    login_kind == FormerKey::LoggedOut
                        && !destination.is_push()
                        && !inputs.access.accounts.is_token(&key)
                })
        });
    }

    /// Returns the alerts whose pages have thereby reached someone who must act on them.
    pub(in crate::chat) fn server_command(
        &mut self,
        inputs: PageInputs<'_>,
        command: &DeliveryCommand,
    ) -> Vec<AlertId> {
        let env = inputs.access.env;
        let now = env.clock;
        let lease_end_ms = now.age_ms.saturating_add(limits::SENDER_LEASE.as_ms());
        match command {
            DeliveryCommand::Progress(server, results) => {
                for (id, progress) in results.iter().filter(|(_, it)| it.is_valid() && it.cursor <= now.lamport) {
                    let Some(destination) = self.get_mut(*id) else { continue };
                    let is_sender = destination.sender.is_some_and(|(it, end_ms)| it == *server && now.age_ms < end_ms);
                    let renews = is_sender && progress.status > destination.progress.status;
                    let expires = progress.status.is_expired && !destination.progress.status.is_expired;
                    destination.progress.merge(progress);
                    if let (account, Some(priority)) =
                        (destination.account, destination.reader_priority(env).filter(|_| expires))
                    {
                        self.coverage.lose_destination(env, account, priority);
                    }
                    if renews {
                        self.lease(*id, *server, lease_end_ms);
                    }
                }
            }
            DeliveryCommand::PageProgress(results) => {
                for (id, progress) in results.iter().filter(|(_, it)| it.cursor <= now.lamport) {
                    self.get_mut(*id).into_iter().for_each(|it| it.paging.progress.merge(*progress));
                }
            }
            DeliveryCommand::Receipts(receipts) => {
                let valid = receipts.iter().filter(|(_, slots)| slots.is_valid());
                let delivered = valid.filter(|(receipt, slots)| self.record_receipt(inputs, *receipt, slots));
                return delivered.map(|(receipt, _)| receipt.page.0).collect();
            }
            DeliveryCommand::WarningStorms(storms) => {
                for (id, storm) in storms {
                    let Some(Destination { paging, .. }) = self.get_mut(*id) else { continue };
                    paging.progress.warning_storm = paging.progress.warning_storm.max(storm.0);
                }
            }
            DeliveryCommand::PagesWithdrawn(id) => drop(self.removed.remove(id)),
            DeliveryCommand::HandOver(server, ids) => {
                ids.iter().for_each(|id| self.lease(*id, *server, lease_end_ms));
            }
            // It concerns the health alerts.
            DeliveryCommand::ProblemsReported(_) => {}
            DeliveryCommand::Rewind(cursors) => {
                for (id, cursor) in cursors {
                    let Some(Destination { progress, paging, .. }) = self.get_mut(*id) else { continue };
                    // The receipts tell which calls are pending.
                    (progress.cursor, paging.progress.cursor) = (progress.cursor.min(*cursor), paging.since);
                }
            }
            DeliveryCommand::TakeLinkKey(key) => _ = self.take_link_key.get_or_insert(*key),
            DeliveryCommand::Key(key) if !key.is_valid() => {}
            DeliveryCommand::Key(key) => drop(self.shared.key.get_or_insert_with(|| key.clone())),
        }
        Vec::new()
    }

    /// Leaves what was pending before a restore to the original cluster.
    pub(in crate::chat) fn skip_pending(&mut self, env: &Env, revokes_credentials: bool) {
        if revokes_credentials {
            self.shared.key = None;
        }
        self.removed.clear();
        // The ids in the links of the original cluster may come to mean other pages.
        self.take_link_key = None;
        for destination in self.all_mut() {
            (destination.progress.cursor, destination.progress.tested) = (env.clock.lamport, env.clock.lamport);
            destination.sender = None;
            if env.has_paging() {
                destination.paging.progress.cursor = env.clock.lamport;
            }
        }
    }
}

/// Returns whether a key is a token with which the ntfy app can subscribe to an account's inbox.
pub(crate) fn can_read_inbox(accounts: &Accounts, account: AccountId, token: KeyId) -> bool {
    accounts.key(&token).is_some_and(|key| key.account == account)
        && accounts.is_token(&token)
        && accounts.bot(&token).is_none()
}

/// Returns the server that sends to a destination instead of the leader. The log age decides, so that the servers agree
/// whatever their clocks show.
pub(crate) fn sender_of(env: &Env, destination: &Destination) -> Option<ServerId> {
    destination.sender.filter(|(_, end_ms)| env.clock.age_ms < *end_ms).map(|(server, _)| server)
}
