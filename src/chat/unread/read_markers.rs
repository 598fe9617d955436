//! Read markers and mentions. Unread counts are derived from them, so they match on all of a user's devices.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::late_mentions::LateMentions;
use super::marker_table::MarkerTable;
use super::own_messages::OwnMessages;
use super::seen_messages::SeenMessages;
use super::thread_replies::{ThreadReplies, before_shown};
use super::unread_replies::UnreadReplies;
use crate::chat::env::{Counts, has_share};
use crate::limits;
use crate::types::{AccountId, MessageRef, RoomId, Seq};

/// The read markers and mentions of all accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReadMarkers {
    pub(in crate::chat) table: MarkerTable,
    pub(super) own: OwnMessages,
    /// The highest evicted marker of each public room. It stands in for the markers of `evicted_accounts`, so that an
    /// eviction makes no message unread again, and later messages still count.
    pub(super) evicted: BTreeMap<RoomId, Seq>,
    /// The accounts that have lost a marker.
    pub(super) evicted_accounts: BTreeSet<AccountId>,
    /// The latest messages that mention each account, oldest first.
    mentioned_in: BTreeMap<AccountId, VecDeque<(RoomId, Seq)>>,
    /// The number of mentions per room and account, so that deleting a room does not require a full scan.
    by_room: Counts<(RoomId, AccountId)>,
    pub(super) late_mentions: LateMentions,
    pub(super) replies: ThreadReplies,
    pub(super) unread_replies: UnreadReplies,
    pub(super) seen: SeenMessages,
}

impl ReadMarkers {
    /// Returns an account's read marker in a room, or `None` if it has none.
    #[must_use]
    pub fn of(&self, account_id: AccountId, room: RoomId) -> Option<Seq> {
        self.table.get(account_id, room).map(|marker| marker.seq)
    }

    /// Returns the rooms in which an account has a read marker.
    pub fn rooms(&self, account_id: AccountId) -> impl DoubleEndedIterator<Item = RoomId> {
        self.table.of_account(account_id).iter().map(|marker| marker.room)
    }

    /// Returns the number of unread messages in a room that mention an account.
    #[must_use]
    pub fn mentions(&self, account_id: AccountId, room: RoomId) -> usize {
        let after = self.of(account_id, room).unwrap_or_default();
        self.mentions_in(account_id, room)
            .filter(|seq| *seq > after && !self.seen.table.contains((room, account_id), *seq))
            .chain(self.late_mentions_in(account_id, room))
            .count()
    }

    /// Returns the messages that an account had read before an edit made them mention it.
    pub(crate) fn late_mentions_in(&self, account: AccountId, room: RoomId) -> impl Iterator<Item = Seq> {
        let unread = self.late_mentions.unread(account, room, self.of(account, room).unwrap_or_default());
        unread.filter(move |seq| !self.seen.table.contains((room, account), *seq))
    }

    /// Returns whether the account's read marker leaves a message unread, unless it was seen in a thread. The marker does not
    /// cover a mention of everyone that an edit has added since.
    pub(crate) fn leaves_unread(&self, account: AccountId, MessageRef { room, seq }: MessageRef) -> bool {
        self.of(account, room).is_none_or(|marker| {
            marker < seq || self.late_mentions.unread_of_everyone(account, room, marker).any(|other| other == seq)
        })
    }

    /// Forgets that messages were seen in a thread once the account's read marker covers them.
    pub(super) fn forget_covered(&mut self, account: AccountId, room: RoomId, marker: Seq) {
        if self.seen.table.get((room, account)).first().is_some_and(|first| *first <= marker) {
            let late = BTreeSet::from_iter(self.late_mentions.unread_of_everyone(account, room, marker));
            self.seen.retain((room, account), |seq| seq > marker || late.contains(&seq));
        }
    }

    /// Returns an account's read marker, or the value that stands in for an evicted one.
    pub(super) fn last_read(&self, account: AccountId, room: RoomId) -> Option<Seq> {
        let evicted = || self.evicted.get(&room).copied().filter(|_| self.evicted_accounts.contains(&account));
        self.of(account, room).or_else(evicted)
    }

    /// Returns whether an inbox item is unread, unless `unread_replies` decides.
    pub(in crate::chat) fn is_unread(&self, account: AccountId, room: RoomId, seq: Seq) -> bool {
        if self.seen.table.contains((room, account), seq) {
            return false;
        }
        let follows_marker = || self.last_read(account, room).is_none_or(|read| read < seq);
        self.replies.is_unread((room, account, seq)).unwrap_or_else(follows_marker)
            || self.late_mentions_in(account, room).any(|other| other == seq)
            || (self.of(account, room).is_none() && self.mentions_in(account, room).any(|other| other == seq))
    }

    pub(crate) fn has_unread_reply_near(&self, account: AccountId, room: RoomId, marker: Seq) -> bool {
        let is_near = |(seq, _): &(Seq, Seq)| (before_shown(marker).next()..=marker).contains(seq);
        self.replies.has_unread_near((room, account), marker)
            || self.unread_replies.table.get((room, account)).iter().any(is_near)
    }

    /// Returns the number of replies that are read in their threads, of all accounts.
    pub(crate) fn reply_count(&self) -> usize {
        self.replies.table.len() + self.unread_replies.table.len()
    }

    /// Returns the value of a marker after the account has read up to `seq`. It never decreases.
    pub(super) fn advanced(&self, account: AccountId, room: RoomId, seq: Seq) -> Seq {
        let before = self.of(account, room).or_else(|| {
            let evicted = self.last_read(account, room)?;
            let unread = self.mentions_in(account, room).filter(|mention| *mention > seq);
            Some(unread.map(Seq::previous).fold(evicted, Seq::min))
        });
        seq.max(before.unwrap_or_default())
    }

    pub(super) fn mentions_in(&self, account: AccountId, room: RoomId) -> impl Iterator<Item = Seq> {
        let mentions = self.mentioned_in.get(&account).into_iter().flatten();
        mentions.filter(move |(other, _)| *other == room).map(|(_, seq)| *seq)
    }

    /// Keeps the mentions after a marker that was set back from being counted twice.
    pub(super) fn forget_late_mentions_after(&mut self, account: AccountId, room: RoomId, marker: Seq) {
        for seq in self.mentions_in(account, room).filter(|seq| *seq > marker).collect::<Vec<_>>() {
            self.late_mentions.by_name.remove(&(account, room, seq));
        }
    }

    /// Evicts an account's markers in `rooms`, which must be sorted. Unread mentions stay.
    pub(super) fn evict(&mut self, account: AccountId, rooms: &[RoomId], is_public: impl Fn(RoomId) -> bool) {
        for &room in rooms {
            let Some(marker) = self.of(account, room) else { continue };
            for seq in self.mentions_in(account, room).filter(|seq| *seq <= marker).collect::<Vec<_>>() {
                self.remove_mention(account, room, seq);
            }
            self.late_mentions.forget_marker(account, room);
            if is_public(room) {
                let highest = self.evicted.entry(room).or_default();
                *highest = marker.max(*highest);
            }
        }
        self.evicted_accounts.insert(account);
        self.table.remove(account, rooms);
    }

    /// Records that a message mentions an account.
    pub(super) fn add_mention(&mut self, account_id: AccountId, room: RoomId, seq: Seq) {
        let mentions = self.mentioned_in.entry(account_id).or_default();
        if mentions.len() >= limits::MENTIONS_MAX
            && let Some((oldest, seq)) = mentions.pop_front()
        {
            self.late_mentions.by_name.remove(&(account_id, oldest, seq));
            self.by_room.decrement((oldest, account_id));
        }
        mentions.push_back((room, seq));
        self.by_room.add((room, account_id), 1);
    }

    /// Forgets that a message mentions an account.
    pub(super) fn remove_mention(&mut self, account_id: AccountId, room: RoomId, seq: Seq) {
        let Some(mentions) = self.mentioned_in.get_mut(&account_id) else { return };
        if let Some(at) = mentions.iter().position(|mention| *mention == (room, seq)) {
            mentions.remove(at);
            self.late_mentions.by_name.remove(&(account_id, room, seq));
            self.by_room.decrement((room, account_id));
        }
        if mentions.is_empty() {
            self.mentioned_in.remove(&account_id);
        }
    }

    /// Returns whether an account may store a read marker in the room at feature levels 6 and 7.
    pub(in crate::chat) fn has_share(&self, account: AccountId, room: RoomId) -> bool {
        self.of(account, room).is_some()
            || has_share(self.table.of_account(account).len(), self.table.len(), limits::READ_MARKERS_MAX)
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        while let Some(&account) = self.table.readers(room).last() {
            self.table.remove(account, &[room]);
            self.late_mentions.forget_marker(account, room);
        }
        for (_, account) in self.by_room.keys((room, AccountId(0))..=(room, AccountId(u64::MAX))) {
            self.forget_mentions(account, room);
        }
        self.own.forget_room(room);
        self.unread_replies.table.remove((room, AccountId(0))..=(room, AccountId(u64::MAX)), |_| true);
        self.seen.forget_room(room);
        self.evicted.remove(&room);
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        let rooms: Vec<_> = self.rooms(account).collect();
        self.table.remove(account, &rooms);
        rooms.iter().for_each(|room| self.late_mentions.forget_marker(account, *room));
        for (room, _) in self.mentioned_in.remove(&account).into_iter().flatten() {
            self.by_room.clear((room, account));
        }
        self.own.forget_account(account);
        self.unread_replies.table.remove(.., |(_, other)| *other == account);
        self.seen.forget_account(account);
        self.evicted_accounts.remove(&account);
    }

    fn forget_mentions(&mut self, account: AccountId, room: RoomId) {
        if let Some(mentions) = self.mentioned_in.get_mut(&account) {
            mentions.retain(|(other, _)| *other != room);
            if mentions.is_empty() {
                self.mentioned_in.remove(&account);
            }
        }
        self.by_room.clear((room, account));
    }

    /// Returns all mentions, in account order.
    pub(super) fn all_mentions(&self) -> impl Iterator<Item = (AccountId, Vec<(RoomId, Seq)>)> {
        self.mentioned_in.iter().map(|(account_id, mentions)| (*account_id, mentions.iter().copied().collect()))
    }

    /// Returns the highest key among the read markers.
    pub(super) fn last(&self) -> Option<(AccountId, RoomId)> {
        self.table.all().next_back().map(|(account, room, _)| (account, room))
    }

    /// Returns the highest account id that has mentions.
    pub(super) fn last_mentioned(&self) -> Option<AccountId> {
        self.mentioned_in.last_key_value().map(|(last, _)| *last)
    }
}

#[cfg(test)]
mod tests {
    use super::super::marker_table::Marker;
    use super::*;

    #[test]
    fn read_marker_only_advances_and_clears_mentions() {
        let (ann, room) = (AccountId(5), RoomId(7));
        let mut markers = ReadMarkers::default();
        for seq in [3, 9, 12] {
            markers.add_mention(ann, room, Seq(seq));
        }
        assert_eq!((markers.of(ann, room), markers.mentions(ann, room)), (None, 3));
        for seq in [9, 4] {
            let seq = markers.advanced(ann, room, Seq(seq));
            markers.table.insert(ann, Marker { room, seq, is_evictable: true });
        }
        assert_eq!((markers.of(ann, room), markers.mentions(ann, room)), (Some(Seq(9)), 1));
        markers.forget_room(room);
        assert_eq!(markers, ReadMarkers::default());
    }
}
