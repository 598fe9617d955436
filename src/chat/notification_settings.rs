//! The accounts' notification levels and the rooms' escalation policies and users on call.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::shares::Counts;
use crate::limits;
use crate::model::{ErrorCode, NotificationLevel};
use crate::types::{AccountId, RoomId};

/// Stands for the users on call, in the mentions of a message and in an escalation step. No account has this id.
pub(crate) const ON_CALL: AccountId = AccountId(0);

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct EscalationPolicy {
    /// For how long an alert is untaken, and whom to notify then. Not empty, and in ascending order of time.
    pub steps: Vec<(u64, Vec<AccountId>)>,
    pub repeat_ms: Option<u64>,
}

impl EscalationPolicy {
    pub(super) fn is_valid(&self) -> bool {
        let delay_max = limits::ESCALATION_DELAY_RANGE.1.as_ms();
        (1..=limits::ESCALATION_STEPS_MAX).contains(&self.steps.len())
            && self
                .steps
                .iter()
                .all(|(ms, accounts)| *ms <= delay_max && accounts.len() <= limits::ESCALATION_USERS_MAX)
            && self.repeat_ms.is_none_or(|ms| ms <= delay_max)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct NotificationTable {
    levels: BTreeMap<(AccountId, RoomId), NotificationLevel>,
    /// The keys of `levels` by room, and by whether the level is "all".
    by_room: BTreeSet<(RoomId, bool, AccountId)>,
    pub(super) counts: Counts<AccountId>,
    pub(super) escalations: BTreeMap<RoomId, EscalationPolicy>,
    pub(super) on_call: BTreeMap<RoomId, Vec<AccountId>>,
}

impl NotificationTable {
    pub(super) fn level_count(&self) -> usize {
        self.levels.len()
    }

    pub fn level(&self, account: AccountId, room: RoomId) -> Option<NotificationLevel> {
        self.levels.get(&(account, room)).copied()
    }

    pub fn levels_of(&self, account: AccountId) -> impl Iterator<Item = (RoomId, NotificationLevel)> {
        self.levels.range((account, RoomId(0))..=(account, RoomId(u64::MAX))).map(|((_, room), level)| (*room, *level))
    }

    pub(super) fn all_levels(&self) -> impl Iterator<Item = (AccountId, RoomId, NotificationLevel)> {
        self.levels.iter().map(|((account, room), level)| (*account, *room, *level))
    }

    /// Returns the accounts that have set the room's level to "all".
    pub fn followers(&self, room: RoomId) -> impl Iterator<Item = AccountId> {
        self.by_room.range((room, true, AccountId(0))..=(room, true, AccountId(u64::MAX))).map(|(.., account)| *account)
    }

    pub fn escalation(&self, room: RoomId) -> Option<&EscalationPolicy> {
        self.escalations.get(&room)
    }

    pub fn on_call(&self, room: RoomId) -> &[AccountId] {
        self.on_call.get(&room).map_or(&[], Vec::as_slice)
    }

    pub(super) fn set_on_call(&mut self, room: RoomId, accounts: Vec<AccountId>) {
        self.on_call.remove(&room);
        self.on_call.extend((!accounts.is_empty()).then_some((room, accounts)));
    }

    /// Checks that an account may set its level for a room.
    pub(super) fn check_share(&self, account: AccountId, room: RoomId, capacity: usize) -> Result<(), ErrorCode> {
        let own = self.counts.get(account);
        let fits = own < capacity / limits::SHARE_DIVISOR && self.levels.len() < capacity;
        if fits || self.level(account, room).is_some() { Ok(()) } else { Err(ErrorCode::LevelsFull) }
    }

    /// Sets a level. `None` restores the default.
    pub(super) fn set_level(&mut self, account: AccountId, room: RoomId, level: Option<NotificationLevel>) {
        if let Some(old) = self.levels.remove(&(account, room)) {
            self.by_room.remove(&(room, old == NotificationLevel::All, account));
            self.counts.decrement(account);
        }
        if let Some(level) = level {
            self.levels.insert((account, room), level);
            self.by_room.insert((room, level == NotificationLevel::All, account));
            self.counts.add(account, 1);
        }
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        let keys = self.by_room.range((room, false, AccountId(0))..=(room, true, AccountId(u64::MAX)));
        for account in keys.map(|(.., account)| *account).collect::<Vec<_>>() {
            self.set_level(account, room, None);
        }
        self.escalations.remove(&room);
        self.on_call.remove(&room);
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        for (room, _) in self.levels_of(account).collect::<Vec<_>>() {
            self.set_level(account, room, None);
        }
    }
}
