//! Read markers and mentions. Unread counts are derived from them, so they match on all of a user's devices.

use std::collections::{BTreeMap, VecDeque};

use super::shares::{Counts, has_share};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// The read markers and mentions of all accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReadMarkers {
    /// The last message that an account has read in a room. Never decreases.
    markers: BTreeMap<(AccountId, RoomId), Seq>,
    /// The latest messages that mention each account, oldest first.
    mentioned_in: BTreeMap<AccountId, VecDeque<(RoomId, Seq)>>,
    /// The number of read markers that each account has.
    counts: Counts<AccountId>,
    /// The number of read markers and mentions per room and account, so that deleting a room does not require a full
    /// scan.
    by_room: Counts<(RoomId, AccountId)>,
}

impl ReadMarkers {
    /// Returns an account's read marker in a room, or `None` if it has none.
    #[must_use]
    pub fn of(&self, account_id: AccountId, room: RoomId) -> Option<Seq> {
        self.markers.get(&(account_id, room)).copied()
    }

    /// Returns the rooms in which an account has a read marker.
    pub fn rooms(&self, account_id: AccountId) -> impl DoubleEndedIterator<Item = RoomId> {
        self.markers.range((account_id, RoomId(0))..=(account_id, RoomId(u64::MAX))).map(|((_, room), _)| *room)
    }

    /// Returns the number of unread messages in a room that mention an account.
    #[must_use]
    pub fn mentions(&self, account_id: AccountId, room: RoomId) -> usize {
        let after = self.of(account_id, room).unwrap_or_default();
        let mentions = self.mentioned_in.get(&account_id).into_iter().flatten();
        mentions.filter(|(other_room, seq)| *other_room == room && *seq > after).count()
    }

    /// Advances a read marker. New markers are dropped if the table is full.
    pub(super) fn advance(&mut self, account_id: AccountId, room: RoomId, seq: Seq) {
        let is_full = self.markers.len() >= limits::READ_MARKERS_MAX;
        match self.markers.get_mut(&(account_id, room)) {
            Some(marker) => *marker = (*marker).max(seq),
            None if is_full => {}
            None => {
                self.markers.insert((account_id, room), seq);
                self.counts.add(account_id, 1);
                self.by_room.add((room, account_id), 1);
            }
        }
    }

    /// Records that a message mentions an account.
    pub(super) fn add_mention(&mut self, account_id: AccountId, room: RoomId, seq: Seq) {
        let mentions = self.mentioned_in.entry(account_id).or_default();
        if mentions.len() >= limits::MENTIONS_MAX
            && let Some((oldest, _)) = mentions.pop_front()
        {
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
            self.by_room.decrement((room, account_id));
        }
        if mentions.is_empty() {
            self.mentioned_in.remove(&account_id);
        }
    }

    pub(super) fn count(&self) -> usize {
        self.markers.len()
    }

    /// Returns whether an account already has a read marker in the room, or has enough quota left to add one.
    pub(crate) fn has_share(&self, account: AccountId, room: RoomId) -> bool {
        self.of(account, room).is_some() || has_share(self.counts.get(account), self.count(), limits::READ_MARKERS_MAX)
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        for (_, account) in self.by_room.keys((room, AccountId(0))..=(room, AccountId(u64::MAX))) {
            self.forget(account, room);
        }
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        let mentioned = self.mentioned_in.get(&account).into_iter().flatten().map(|(room, _)| *room);
        for room in self.rooms(account).chain(mentioned).collect::<Vec<_>>() {
            self.forget(account, room);
        }
    }

    fn forget(&mut self, account: AccountId, room: RoomId) {
        if self.markers.remove(&(account, room)).is_some() {
            self.counts.decrement(account);
        }
        if let Some(mentions) = self.mentioned_in.get_mut(&account) {
            mentions.retain(|(other, _)| *other != room);
            if mentions.is_empty() {
                self.mentioned_in.remove(&account);
            }
        }
        self.by_room.clear((room, account));
    }

    /// Returns all read markers, ordered by account and room.
    pub(super) fn all(&self) -> impl Iterator<Item = (AccountId, RoomId, Seq)> {
        self.markers.iter().map(|((account_id, room), seq)| (*account_id, *room, *seq))
    }

    /// Returns all mentions, in account order.
    pub(super) fn all_mentions(&self) -> impl Iterator<Item = (AccountId, Vec<(RoomId, Seq)>)> {
        self.mentioned_in.iter().map(|(account_id, mentions)| (*account_id, mentions.iter().copied().collect()))
    }

    /// Returns the highest key among the read markers.
    pub(super) fn last(&self) -> Option<(AccountId, RoomId)> {
        self.markers.last_key_value().map(|(last, _)| *last)
    }

    /// Returns the highest account id that has mentions.
    pub(super) fn last_mentioned(&self) -> Option<AccountId> {
        self.mentioned_in.last_key_value().map(|(last, _)| *last)
    }
}

/// Returns the names mentioned in `text`, as in `@ann`, for a message that was admitted without resolved mentions, as
/// all are below feature level 7. Only ASCII letters are case-folded, so that all servers find
/// the same names even if they were built with different Unicode versions.
pub fn mentioned_names(text: &str) -> impl Iterator<Item = String> {
    let is_delimiter = |c: char| c.is_whitespace() || ",;:!?()[]{}<>\"'".contains(c);
    let name = move |rest: &str| {
        rest.split(is_delimiter).next().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase()
    };
    text.split('@').skip(1).map(name).filter(|name| !name.is_empty()).take(limits::MENTIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_mentions_next_to_punctuation() {
        let found = |text: &str| mentioned_names(text).collect::<Vec<_>>();
        assert_eq!(found("@Ann, can you look? (@bob.) a@b @ zoë@zoë"), ["ann", "bob", "b", "zoë"]);
        assert_eq!(found("nobody"), Vec::<String>::new());
    }

    #[test]
    fn read_marker_only_advances_and_clears_mentions() {
        let (ann, room) = (AccountId(5), RoomId(7));
        let mut markers = ReadMarkers::default();
        for seq in [3, 9, 12] {
            markers.add_mention(ann, room, Seq(seq));
        }
        assert_eq!((markers.of(ann, room), markers.mentions(ann, room)), (None, 3));
        markers.advance(ann, room, Seq(9));
        markers.advance(ann, room, Seq(4));
        assert_eq!((markers.of(ann, room), markers.mentions(ann, room)), (Some(Seq(9)), 1));
        markers.forget_room(room);
        assert_eq!(markers, ReadMarkers::default());
    }
}
