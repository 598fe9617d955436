//! The rooms that each account has starred. Empty below feature level 10.

use super::list_table::ListTable;
use crate::chat::access::Access;
use crate::limits;
use crate::model::ErrorCode;
use crate::types::{AccountId, RoomId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Stars {
    pub(super) table: ListTable<AccountId, RoomId>,
}

impl Stars {
    /// Returns an account's starred rooms in order of id, including those that it can no longer read.
    pub fn of(&self, account: AccountId) -> &[RoomId] {
        self.table.get(account)
    }

    pub(super) fn add(&mut self, access: Access<'_>, account: AccountId, room: RoomId) -> Result<(), ErrorCode> {
        let is_full = |stars: &Stars| stars.of(account).len() >= limits::STARS_PER_ACCOUNT_MAX;
        if is_full(self) && !self.table.contains(account, room) {
            // The account can neither see nor remove the star of a room that it cannot read.
            let is_readable = |id: &RoomId| access.rooms.get(*id).is_some_and(|it| access.can_read(account, it));
            self.table.change(account, |rooms| rooms.retain(is_readable));
            if is_full(self) {
                return Err(ErrorCode::TooManyStars);
            }
        }
        self.table.insert(account, room);
        Ok(())
    }

    pub(super) fn remove(&mut self, account: AccountId, room: RoomId) {
        self.table.remove_entry(account..=account, room);
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        self.table.remove_entry(.., room);
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        self.table.change(account, Vec::clear);
    }

    /// Appends a part of an account's stars from a checkpoint. Returns `None` if it is invalid.
    pub(super) fn restore(&mut self, access: Access<'_>, account: AccountId, rooms: &[RoomId]) -> Option<()> {
        access.accounts.get(account)?;
        let fits = self.of(account).len() + rooms.len() <= limits::STARS_PER_ACCOUNT_MAX;
        (fits && rooms.iter().all(|room| access.rooms.get(*room).is_some())).then_some(())?;
        self.table.restore(account, rooms, usize::MAX)
    }
}
