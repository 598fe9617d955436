//! Applies changes to destinations, and the progress of their senders.

use super::{DeliveryCommand, Destination, DestinationChange, Destinations, Progress};
use crate::chat::access::Access;
use crate::chat::accounts::{Accounts, FormerKey};
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::limits;
use crate::model::{DestinationId, ErrorCode, Target};
use crate::types::{AccountId, FeatureLevel, ServerId};

impl Destinations {
    /// Applies a change that was made with `key`. Returns whether there is anything to audit.
    pub(in crate::chat) fn change(
        &mut self,
        access: Access<'_>,
        key: KeyId,
        change: &DestinationChange,
    ) -> Result<bool, ErrorCode> {
        if access.env.level < FeatureLevel::DELIVERY {
            return Err(ErrorCode::NotYet);
        }
        let account = access.accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account;
        let id = match *change {
            DestinationChange::Add(ref target, priority) => {
                return self.add_destination(access, account, key, target, priority);
            }
            DestinationChange::Remove(id) | DestinationChange::Test(id) => id,
        };
        let own = self.get_mut(id).filter(|destination| destination.account == account);
        let destination = own.ok_or(ErrorCode::NoSuchDestination)?;
        if let DestinationChange::Test(_) = change {
            destination.test = (access.env.clock.lamport, access.env.clock.time_ms);
            return Ok(false);
        }
        self.remove(id);
        Ok(true)
    }

    fn add_destination(
        &mut self,
        access: Access<'_>,
        account: AccountId,
        key: KeyId,
        target: &Target,
        priority: u8,
    ) -> Result<bool, ErrorCode> {
        let progress = Progress { cursor: access.env.clock.lamport, ..Progress::default() };
        let (key, target, test) = (Some(key), target.clone(), Default::default());
        let new = Destination { account, key, target, priority, test, sender: None, progress };
        if !new.is_valid() {
            return Err(ErrorCode::BadDestination);
        }
        let same = self.of(account).find(|(_, old)| old.target == new.target).map(|(id, _)| id);
        if let Some(old) = same.and_then(|id| self.get_mut(id)) {
            return Ok((std::mem::replace(&mut old.key, key), std::mem::replace(&mut old.priority, priority))
                != (key, priority));
        }
        // A login has one subscription.
        self.retain(account, |old| !(new.is_push() && old.is_push() && old.key == key));
        if self.of(account).count() >= limits::DESTINATIONS_PER_ACCOUNT_MAX {
            self.evict_destination(access, Some(account))?;
        } else if self.len() >= limits::DESTINATIONS_MAX {
            self.evict_destination(access, None)?;
        }
        let id = DestinationId(self.shared.last_id.0.saturating_add(1));
        self.shared.last_id = id;
        self.insert(id, new);
        Ok(true)
    }

    /// Removes the oldest destination of an account, or of anyone, whose subscription or token has expired.
    fn evict_destination(&mut self, access: Access<'_>, account: Option<AccountId>) -> Result<(), ErrorCode> {
        let is_evictable = |it: &Destination| {
            let key = it.key.and_then(|key| access.accounts.key(&key));
            account.is_none_or(|account| account == it.account)
                && (it.progress.status.is_expired || key.is_some_and(|key| key.is_expired(access.env.clock.time_ms)))
        };
        let (id, _) = self.all().find(|(_, it)| is_evictable(it)).ok_or(ErrorCode::DestinationsFull)?;
        self.remove(id);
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
        accounts: &Accounts,
        account: AccountId,
        keys: &[KeyId],
        login_kind: FormerKey,
    ) {
        self.retain(account, |destination| {
            destination.key.take_if(|key| keys.contains(key)).is_none_or(|key| {
                login_kind == FormerKey::LoggedOut && !destination.is_push() && !accounts.is_token(&key)
            })
        });
    }

    pub(in crate::chat) fn server_command(&mut self, env: &Env, command: &DeliveryCommand) {
        let now = env.clock;
        let lease_end_ms = now.age_ms.saturating_add(limits::SENDER_LEASE.as_ms());
        match command {
            DeliveryCommand::Progress(server, results) => {
                for (id, progress) in results.iter().filter(|(_, it)| it.is_valid() && it.cursor <= now.lamport) {
                    let Some(destination) = self.get_mut(*id) else { continue };
                    let is_sender = destination.sender.is_some_and(|(it, end_ms)| it == *server && now.age_ms < end_ms);
                    let renews = is_sender && progress.status > destination.progress.status;
                    destination.progress.merge(progress);
                    if renews {
                        self.lease(*id, *server, lease_end_ms);
                    }
                }
            }
            DeliveryCommand::HandOver(server, ids) => {
                ids.iter().for_each(|id| self.lease(*id, *server, lease_end_ms));
            }
            // It concerns the health alerts.
            DeliveryCommand::ProblemsReported(_) => {}
            DeliveryCommand::Rewind(cursors) => {
                for (id, cursor) in cursors.iter().filter(|_| env.level >= FeatureLevel::TAKEOVER) {
                    let progress = self.get_mut(*id).map(|destination| &mut destination.progress);
                    progress.into_iter().for_each(|progress| progress.cursor = progress.cursor.min(*cursor));
                }
            }
            DeliveryCommand::Key(key) if !key.is_valid() => {}
            DeliveryCommand::Key(key) => drop(self.shared.key.get_or_insert_with(|| key.clone())),
        }
    }

    /// Leaves what was pending before a restore to the original cluster.
    pub(in crate::chat) fn skip_pending(&mut self, env: &Env, revokes_credentials: bool) {
        if revokes_credentials {
            self.shared.key = None;
        }
        for destination in self.all_mut() {
            (destination.progress.cursor, destination.progress.tested) = (env.clock.lamport, env.clock.lamport);
            destination.sender = None;
        }
    }
}

/// Returns the server that sends to a destination instead of the leader. The log age decides, so that the servers agree
/// whatever their clocks show.
pub(crate) fn sender_of(env: &Env, destination: &Destination) -> Option<ServerId> {
    destination.sender.filter(|(_, end_ms)| env.clock.age_ms < *end_ms).map(|(server, _)| server)
}
