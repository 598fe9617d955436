//! The messages that an account has seen in a thread, and that therefore count as read although its read marker leaves them
//! unread. Empty below feature level 10.

use std::ops::RangeInclusive;

use super::list_table::ListTable;
use super::unread_replies::Reader;
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SeenMessages {
    /// Deleted and expired messages stay until the marker passes them.
    pub table: ListTable<Reader, Seq>,
}

impl SeenMessages {
    pub fn add(&mut self, reader: Reader, seq: Seq) {
        let drop_oldest = |list: &mut Vec<Seq>| _ = list.remove(0);
        self.table.insert(reader, seq);
        if self.table.get(reader).len() > limits::SEEN_MESSAGES_PER_ROOM_MAX {
            self.table.change(reader, drop_oldest);
        }
        self.table.evict(limits::SEEN_MESSAGES_MAX, drop_oldest);
    }

    pub fn retain(&mut self, reader: Reader, is_kept: impl Fn(Seq) -> bool) {
        self.table.change(reader, |list| list.retain(|seq| is_kept(*seq)));
    }

    /// Makes a message unread again for one account, or for all.
    pub fn remove(&mut self, account: Option<AccountId>, room: RoomId, seq: Seq) {
        self.table.remove_entry(account.map_or(readers_of(room), |it| (room, it)..=(room, it)), seq);
    }

    pub fn forget_room(&mut self, room: RoomId) {
        self.table.remove(readers_of(room), |_| true);
    }

    pub fn forget_account(&mut self, account: AccountId) {
        self.table.remove(.., |(_, other)| *other == account);
    }

    /// Appends a part of a list from a checkpoint. Returns `None` if it is invalid.
    pub fn restore(&mut self, reader: Reader, part: &[Seq]) -> Option<()> {
        self.table.restore(reader, part, limits::SEEN_MESSAGES_MAX)?;
        (self.table.get(reader).len() <= limits::SEEN_MESSAGES_PER_ROOM_MAX).then_some(())
    }
}

fn readers_of(room: RoomId) -> RangeInclusive<Reader> {
    (room, AccountId(0))..=(room, AccountId(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_list_keeps_the_latest_messages() {
        let (mut seen, reader) = (SeenMessages::default(), (RoomId(1), AccountId(2)));
        let max = limits::SEEN_MESSAGES_PER_ROOM_MAX as u64;
        (1..=max + 2).for_each(|seq| seen.add(reader, Seq(seq)));
        assert_eq!(seen.table.get(reader), Vec::from_iter((3..=max + 2).map(Seq)));
        seen.retain(reader, |_| false);
        assert_eq!(seen, SeenMessages::default());
    }
}
