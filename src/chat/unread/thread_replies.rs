//! Whether accounts have read the replies that notified them and stay in their threads. A client that hides such a reply
//! in the room moves the read marker past it unseen, so the marker cannot tell. Used only at feature level 8.

use std::ops::Bound;

use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

pub(in crate::chat) type ReplyKey = (RoomId, AccountId, Seq);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ThreadReplies {
    /// The value says whether the reply is unread. One that was read stays until the read marker reaches it. Entries of
    /// deleted messages, rooms and accounts stay until they are evicted, because no inbox item refers to them.
    pub table: SharedTable<ReplyKey, bool>,
}

impl ThreadReplies {
    /// Returns whether a reply is unread, or `None` if the read marker decides.
    pub fn is_unread(&self, key: ReplyKey) -> Option<bool> {
        self.table.get(&key).copied()
    }

    pub fn insert(&mut self, key @ (_, account, _): ReplyKey, is_unread: bool, rank: u64) {
        let entry = Entry { owner: Owner::Account(account), rank, value: is_unread };
        self.table.insert_evicting(key, entry, limits::evicting(limits::THREAD_REPLIES_MAX));
    }

    /// Records that an account has seen a reply in its thread.
    pub fn mark_read(&mut self, key @ (.., seq): ReplyKey, marker: Seq) {
        if seq <= marker {
            self.table.remove(&key);
        } else if let Some(is_unread) = self.table.get_mut(&key) {
            *is_unread = false;
        }
    }

    pub fn unread(&self, reader: (RoomId, AccountId)) -> impl Iterator<Item = Seq> {
        let unread = self.between(reader, Seq(0), Seq(u64::MAX)).filter(|(_, is_unread)| *is_unread);
        unread.map(|((.., seq), _)| seq).take(limits::UNREAD_REPLIES_PER_ROOM_MAX)
    }

    /// Returns whether a client that shows all replies reads one by sending this read marker again.
    pub fn has_unread_near(&self, (room, account): (RoomId, AccountId), marker: Seq) -> bool {
        self.between((room, account), before_shown(marker), marker).any(|(_, is_unread)| is_unread)
    }

    /// Applies the read marker `new`. `skips_replies` leaves the unread replies unread.
    pub fn advance(&mut self, reader: (RoomId, AccountId), (old, new): (Seq, Seq), skips_replies: bool) {
        let passed = self.between(reader, old.min(before_shown(new)), new);
        let read = passed.filter(|(_, is_unread)| !(skips_replies && *is_unread)).map(|(key, _)| key);
        for key in read.collect::<Vec<_>>() {
            self.table.remove(&key);
        }
    }

    /// Returns the entries after the message `after`, up to `last`.
    fn between(
        &self,
        (room, account): (RoomId, AccountId),
        after: Seq,
        last: Seq,
    ) -> impl Iterator<Item = (ReplyKey, bool)> {
        let range = (Bound::Excluded((room, account, after)), Bound::Included((room, account, last)));
        (after < last).then(|| self.table.range(range)).into_iter().flatten().map(|(key, entry)| (*key, entry.value))
    }
}

/// Returns the last message that a client may not have shown when it sends a read marker.
pub(super) fn before_shown(marker: Seq) -> Seq {
    Seq(marker.0.saturating_sub(limits::SHOWN_WITH_MARKER.into()))
}
