//! The accounts' notification levels.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::env::Counts;
use crate::limits;
use crate::model::{ErrorCode, NotificationLevel};
use crate::types::{AccountId, RoomId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct NotificationTable {
    levels: BTreeMap<(AccountId, RoomId), NotificationLevel>,
    /// The keys of `levels` by room, and by whether the level is "all".
    by_room: BTreeSet<(RoomId, bool, AccountId)>,
    pub(super) counts: Counts<AccountId>,
}

impl NotificationTable {
    pub(in crate::chat) fn level_count(&self) -> usize {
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
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        for (room, _) in self.levels_of(account).collect::<Vec<_>>() {
            self.set_level(account, room, None);
        }
    }
}
