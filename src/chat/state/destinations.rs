//! Applies changes to destinations, and the progress of their senders.

use super::super::accounts::FormerKey;
use super::super::command::KeyId;
use super::super::destinations::{DeliveryCommand, Destination, DestinationChange, Destinations, Progress};
use super::State;
use crate::config::Setting;
use crate::limits;
use crate::model::{DestinationId, ErrorCode, Target};
use crate::types::{AccountId, FeatureLevel, ServerId};

impl State {
    pub(crate) fn destinations(&self) -> &Destinations {
        &self.destinations
    }

    pub(crate) fn is_delivery_paused(&self) -> bool {
        self.recorded.iter().any(|setting| setting == Setting::DeliveryPaused(true))
    }

    /// Returns the server that sends to a destination instead of the leader. The log age decides, so that the servers agree
    /// whatever their clocks show.
    pub(crate) fn sender_of(&self, destination: &Destination) -> Option<ServerId> {
        destination.sender.filter(|(_, end_ms)| self.clock.age_ms < *end_ms).map(|(server, _)| server)
    }

    /// Applies a change that was made with `key`. Returns whether there is anything to audit.
    pub(super) fn change_destination(&mut self, key: KeyId, change: &DestinationChange) -> Result<bool, ErrorCode> {
        if self.level < FeatureLevel::DELIVERY {
            return Err(ErrorCode::NotYet);
        }
        let account = self.accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account;
        let id = match *change {
            DestinationChange::Add(ref target, priority) => {
                return self.add_destination(account, key, target, priority);
            }
            DestinationChange::Remove(id) | DestinationChange::Test(id) => id,
        };
        let own = self.destinations.get_mut(id).filter(|destination| destination.account == account);
        let destination = own.ok_or(ErrorCode::NoSuchDestination)?;
        if let DestinationChange::Test(_) = change {
            destination.test = (self.clock.lamport, self.clock.time_ms);
            return Ok(false);
        }
        self.destinations.remove(id);
        Ok(true)
    }

    fn add_destination(
        &mut self,
        account: AccountId,
        key: KeyId,
        target: &Target,
        priority: u8,
    ) -> Result<bool, ErrorCode> {
        let progress = Progress { cursor: self.clock.lamport, ..Progress::default() };
        let (key, target, test) = (Some(key), target.clone(), Default::default());
        let new = Destination { account, key, target, priority, test, sender: None, progress };
        if !new.is_valid() {
            return Err(ErrorCode::BadDestination);
        }
        let same = self.destinations.of(account).find(|(_, old)| old.target == new.target).map(|(id, _)| id);
        if let Some(old) = same.and_then(|id| self.destinations.get_mut(id)) {
            return Ok((std::mem::replace(&mut old.key, key), std::mem::replace(&mut old.priority, priority))
                != (key, priority));
        }
        // A login has one subscription.
        self.destinations.retain(account, |old| !(new.is_push() && old.is_push() && old.key == key));
        if self.destinations.of(account).count() >= limits::DESTINATIONS_PER_ACCOUNT_MAX {
            self.evict_destination(Some(account))?;
        } else if self.destinations.len() >= limits::DESTINATIONS_MAX {
            self.evict_destination(None)?;
        }
        let id = DestinationId(self.destinations.shared.last_id.0.saturating_add(1));
        self.destinations.shared.last_id = id;
        self.destinations.insert(id, new);
        Ok(true)
    }

    /// Removes the oldest destination of an account, or of anyone, whose subscription or token has expired.
    fn evict_destination(&mut self, account: Option<AccountId>) -> Result<(), ErrorCode> {
        let is_evictable = |it: &Destination| {
            let key = it.key.and_then(|key| self.accounts.key(&key));
            account.is_none_or(|account| account == it.account)
                && (it.progress.status.is_expired || key.is_some_and(|key| key.is_expired(self.clock.time_ms)))
        };
        let (id, _) = self.destinations.all().find(|(_, it)| is_evictable(it)).ok_or(ErrorCode::DestinationsFull)?;
        self.destinations.remove(id);
        Ok(())
    }

    /// Returns whether a login receives Web Push.
    pub(super) fn has_subscription(&self, account: AccountId, login: &KeyId) -> bool {
        self.destinations
            .of(account)
            .any(|(_, it)| it.key == Some(*login) && it.is_push() && !it.progress.status.is_expired)
    }

    /// Ends the destinations of keys that are about to be removed. An endpoint outlasts a logout, as a token does: a user
    /// who logs out of a browser still expects to be paged.
    pub(super) fn end_destinations(&mut self, account: AccountId, keys: &[KeyId], login_kind: FormerKey) {
        let accounts = &self.accounts;
        self.destinations.retain(account, |destination| {
            destination.key.take_if(|key| keys.contains(key)).is_none_or(|key| {
                login_kind == FormerKey::LoggedOut && !destination.is_push() && !accounts.is_token(&key)
            })
        });
    }

    pub(super) fn delivery_command(&mut self, command: &DeliveryCommand) {
        let now = self.clock;
        let lease_end_ms = now.age_ms.saturating_add(limits::SENDER_LEASE.as_ms());
        match command {
            _ if self.level < FeatureLevel::DELIVERY => {}
            DeliveryCommand::Progress(server, results) => {
                for (id, progress) in results.iter().filter(|(_, it)| it.is_valid() && it.cursor <= now.lamport) {
                    let Some(destination) = self.destinations.get_mut(*id) else { continue };
                    let is_sender = destination.sender.is_some_and(|(it, end_ms)| it == *server && now.age_ms < end_ms);
                    let renews = is_sender && progress.status > destination.progress.status;
                    destination.progress.merge(progress);
                    if renews {
                        self.destinations.lease(*id, *server, lease_end_ms);
                    }
                }
            }
            DeliveryCommand::HandOver(server, ids) => {
                ids.iter().for_each(|id| self.destinations.lease(*id, *server, lease_end_ms));
            }
            DeliveryCommand::ProblemsReported(until) => self.health_alerts.mark_reported(*until),
            DeliveryCommand::Rewind(cursors) => {
                for (id, cursor) in cursors.iter().filter(|_| self.level >= FeatureLevel::TAKEOVER) {
                    let progress = self.destinations.get_mut(*id).map(|destination| &mut destination.progress);
                    progress.into_iter().for_each(|progress| progress.cursor = progress.cursor.min(*cursor));
                }
            }
            DeliveryCommand::Key(key) if !key.is_valid() => {}
            DeliveryCommand::Key(key) => drop(self.destinations.shared.key.get_or_insert_with(|| key.clone())),
        }
    }

    /// Pauses delivery in a restored cluster, which may be a drill. What was pending is left to the original cluster.
    pub(super) fn pause_restored_delivery(&mut self, revokes_credentials: bool) {
        if self.level < FeatureLevel::DELIVERY {
            return;
        }
        self.configure(Setting::DeliveryPaused(true));
        if revokes_credentials {
            self.destinations.shared.key = None;
        }
        for destination in self.destinations.all_mut() {
            (destination.progress.cursor, destination.progress.tested) = (self.clock.lamport, self.clock.lamport);
            destination.sender = None;
        }
    }
}
