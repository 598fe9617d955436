//! The mentions that edits have added. A read marker may already be past such a message, so they stay unread until the
//! account marks the room as read again. Empty below feature level 8.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::env::{Entry, SharedTable};
use crate::limits;
use crate::types::{AccountId, LogIndex, MessageRef, RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct LateMentions {
    /// The unread mentions by name.
    pub by_name: BTreeSet<(AccountId, RoomId, Seq)>,
    /// The messages that mention everyone, with the account that is not notified. The rank is the log index of the edit.
    /// They are stored once, so that an edit costs the same however many accounts there are.
    pub of_everyone: SharedTable<MessageRef, Option<AccountId>>,
    /// The latest edit in `of_everyone` that an account has read. An entry ends with the account's read marker.
    pub last_read: BTreeMap<(RoomId, AccountId), LogIndex>,
}

impl LateMentions {
    pub fn add_for_everyone(&mut self, message: MessageRef, entry: Entry<Option<AccountId>>) {
        self.of_everyone.insert_evicting(message, entry, limits::LATE_MENTIONS_OF_EVERYONE_MAX);
    }

    /// Returns an account's unread mentions up to its read marker.
    pub fn unread(&self, account: AccountId, room: RoomId, marker: Seq) -> impl Iterator<Item = Seq> {
        let by_name = self.by_name.range((account, room, Seq(0))..=(account, room, marker));
        by_name.map(|(.., seq)| *seq).chain(self.unread_of_everyone(account, room, marker))
    }

    /// Returns the messages up to an account's read marker that have mentioned everyone since it last read the room.
    pub fn unread_of_everyone(&self, account: AccountId, room: RoomId, marker: Seq) -> impl Iterator<Item = Seq> {
        let last_read = self.last_read.get(&(room, account)).map_or(0, |index| index.0);
        let edits = self.edits_up_to(room, marker);
        edits.filter(move |(_, edit)| edit.rank > last_read && edit.value != Some(account)).map(|(seq, _)| seq)
    }

    pub fn mark_read(&mut self, account: AccountId, room: RoomId, seq: Seq) {
        self.clear_by_name(account, room, seq);
        if let Some(latest) = self.edits_up_to(room, seq).map(|(_, edit)| LogIndex(edit.rank)).max() {
            let last_read = self.last_read.entry((room, account)).or_default();
            *last_read = latest.max(*last_read);
        }
    }

    /// Forgets what belongs to a read marker that is being removed.
    pub fn forget_marker(&mut self, account: AccountId, room: RoomId) {
        self.clear_by_name(account, room, Seq(u64::MAX));
        self.last_read.remove(&(room, account));
    }

    fn clear_by_name(&mut self, account: AccountId, room: RoomId, seq: Seq) {
        self.by_name.extract_if((account, room, Seq(0))..=(account, room, seq), |_| true).for_each(drop);
    }

    /// Returns the last messages up to `seq` that mention everyone. The limit bounds the work of one marker.
    fn edits_up_to(&self, room: RoomId, seq: Seq) -> impl Iterator<Item = (Seq, &Entry<Option<AccountId>>)> {
        let edits = self.of_everyone.range(room.at(Seq(0))..=room.at(seq)).rev().take(limits::MENTIONS_MAX);
        edits.map(|(MessageRef { seq, .. }, edit)| (*seq, edit))
    }
}
