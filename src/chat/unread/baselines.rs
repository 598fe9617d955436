//! Where each public room was when each account was created, so that it has unread messages before it is first opened.
//! Markers for such rooms would evict real ones. Empty below feature level 9, so earlier history counts as read.

use super::list_table::ListTable;
use crate::chat::access::Access;
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Baselines {
    /// The newest account, and the message before the first that was posted while that account existed.
    pub table: ListTable<RoomId, (AccountId, Seq)>,
}

impl Baselines {
    /// Returns the last message before an account's creation, or `None` if no message has followed it.
    pub fn of(&self, account: AccountId, room: RoomId) -> Option<Seq> {
        let rows = self.table.get(room);
        rows.get(rows.partition_point(|(newest, _)| *newest < account)).map(|(_, seq)| *seq)
    }

    pub fn add_message(&mut self, access: Access<'_>, room: RoomId, seq: Seq) {
        if let Some(newest) = access.accounts.newest()
            && self.table.get(room).last().is_none_or(|(last, _)| *last < newest)
            && access.rooms.get(room).is_some_and(|room| room.privacy() == Privacy::Everybody)
        {
            self.table.change(room, |rows| rows.push((newest, seq.previous())));
            self.table.evict(limits::UNREAD_BASELINES_MAX, |rows| _ = rows.remove(0));
        }
    }
}
