//! Read markers and mentions. Unread counts are derived from them, so they match on all of a user's devices.

use std::collections::{BTreeMap, VecDeque};

use super::shares::{Counts, has_share};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// The read markers and mentions of all accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Marks {
    /// The last message that an account has read in a room. Never decreases.
    seen: BTreeMap<(AccountId, RoomId), Seq>,
    /// The latest messages that mention each account, oldest first.
    named: BTreeMap<AccountId, VecDeque<(RoomId, Seq)>>,
    /// Read markers per account.
    counts: Counts<AccountId>,
    /// Read markers and mentions by room, so that deleting a room does not scan the others.
    by_room: Counts<(RoomId, AccountId)>,
}

impl Marks {
    /// Returns an account's read marker in a room, or `None` if it has none.
    #[must_use]
    pub fn of(&self, person: AccountId, room: RoomId) -> Option<Seq> {
        self.seen.get(&(person, room)).copied()
    }

    /// Returns the rooms in which an account has a read marker.
    pub fn rooms(&self, person: AccountId) -> impl DoubleEndedIterator<Item = RoomId> {
        self.seen.range((person, RoomId(0))..=(person, RoomId(u64::MAX))).map(|((_, room), _)| *room)
    }

    /// Returns the number of unread messages in a room that mention an account.
    #[must_use]
    pub fn mentions(&self, person: AccountId, room: RoomId) -> usize {
        let after = self.of(person, room).unwrap_or_default();
        let named = self.named.get(&person).into_iter().flatten();
        named.filter(|(there, seq)| *there == room && *seq > after).count()
    }

    /// Advances a read marker. New markers are dropped if the table is full.
    pub(super) fn see(&mut self, person: AccountId, room: RoomId, seq: Seq) {
        let is_full = self.seen.len() >= limits::MARKS_MAX;
        match self.seen.get_mut(&(person, room)) {
            Some(seen) => *seen = (*seen).max(seq),
            None if is_full => {}
            None => {
                self.seen.insert((person, room), seq);
                self.counts.add(person, 1);
                self.by_room.add((room, person), 1);
            }
        }
    }

    /// Records that a message mentions an account.
    pub(super) fn name(&mut self, person: AccountId, room: RoomId, seq: Seq) {
        let named = self.named.entry(person).or_default();
        if named.len() >= limits::MENTIONS_MAX
            && let Some((oldest, _)) = named.pop_front()
        {
            self.by_room.decrement((oldest, person));
        }
        named.push_back((room, seq));
        self.by_room.add((room, person), 1);
    }

    pub(super) fn count(&self) -> usize {
        self.seen.len()
    }

    /// Returns whether an account has a read marker in the room, or may add one.
    pub(crate) fn has_share(&self, account: AccountId, room: RoomId) -> bool {
        self.of(account, room).is_some() || has_share(self.counts.get(account), self.count(), limits::MARKS_MAX)
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        for (_, account) in self.by_room.keys((room, AccountId(0))..=(room, AccountId(u64::MAX))) {
            self.forget(account, room);
        }
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        let mentioned = self.named.get(&account).into_iter().flatten().map(|(room, _)| *room);
        for room in self.rooms(account).chain(mentioned).collect::<Vec<_>>() {
            self.forget(account, room);
        }
    }

    fn forget(&mut self, account: AccountId, room: RoomId) {
        if self.seen.remove(&(account, room)).is_some() {
            self.counts.decrement(account);
        }
        if let Some(named) = self.named.get_mut(&account) {
            named.retain(|(other, _)| *other != room);
            if named.is_empty() {
                self.named.remove(&account);
            }
        }
        self.by_room.clear((room, account));
    }

    /// Returns all read markers, ordered by account and room.
    pub(super) fn all(&self) -> impl Iterator<Item = (AccountId, RoomId, Seq)> {
        self.seen.iter().map(|((person, room), seq)| (*person, *room, *seq))
    }

    /// Returns all mentions, in account order.
    pub(super) fn all_named(&self) -> impl Iterator<Item = (AccountId, Vec<(RoomId, Seq)>)> {
        self.named.iter().map(|(person, named)| (*person, named.iter().copied().collect()))
    }

    /// Returns the highest key among the read markers.
    pub(super) fn last(&self) -> Option<(AccountId, RoomId)> {
        self.seen.last_key_value().map(|(last, _)| *last)
    }

    /// Returns the highest account id that has mentions.
    pub(super) fn last_named(&self) -> Option<AccountId> {
        self.named.last_key_value().map(|(last, _)| *last)
    }
}

/// Returns the names that a text mentions, as in `@ann`. Only ASCII letters are case-folded, so that all servers find
/// the same names whatever their Unicode tables.
pub fn names(text: &str) -> impl Iterator<Item = String> {
    let ends = |c: char| c.is_whitespace() || ",;:!?()[]{}<>\"'".contains(c);
    let name = move |rest: &str| rest.split(ends).next().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase();
    text.split('@').skip(1).map(name).filter(|name| !name.is_empty()).take(limits::MENTIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_mentions_next_to_punctuation() {
        let found = |text: &str| names(text).collect::<Vec<_>>();
        assert_eq!(found("@Ann, can you look? (@bob.) a@b @ zoë@zoë"), ["ann", "bob", "b", "zoë"]);
        assert_eq!(found("nobody"), Vec::<String>::new());
    }

    #[test]
    fn read_marker_only_advances_and_clears_mentions() {
        let (ann, room) = (AccountId(5), RoomId(7));
        let mut marks = Marks::default();
        for seq in [3, 9, 12] {
            marks.name(ann, room, Seq(seq));
        }
        assert_eq!((marks.of(ann, room), marks.mentions(ann, room)), (None, 3));
        marks.see(ann, room, Seq(9));
        marks.see(ann, room, Seq(4));
        assert_eq!((marks.of(ann, room), marks.mentions(ann, room)), (Some(Seq(9)), 1));
        marks.forget_room(room);
        assert_eq!(marks, Marks::default());
    }
}
