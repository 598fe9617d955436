//! How far people have read, and where they were spoken of. What is unread is told from that, so that it is the same on all their machines.

use std::collections::{BTreeMap, VecDeque};

use super::shares::{Counts, has_share};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// The marks of all people.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Marks {
    /// The last message that somebody has seen in a room. It only grows.
    seen: BTreeMap<(AccountId, RoomId), Seq>,
    /// The last messages that name somebody, the oldest first.
    named: BTreeMap<AccountId, VecDeque<(RoomId, Seq)>>,
    /// Read markers per account.
    counts: Counts<AccountId>,
    /// Read markers and mentions by room, so that deleting a room does not scan the others.
    by_room: Counts<(RoomId, AccountId)>,
}

impl Marks {
    /// How far somebody has read a room; `None`: they were never there.
    #[must_use]
    pub fn of(&self, person: AccountId, room: RoomId) -> Option<Seq> {
        self.seen.get(&(person, room)).copied()
    }

    /// Where somebody has ever read.
    pub fn rooms(&self, person: AccountId) -> impl DoubleEndedIterator<Item = RoomId> {
        self.seen.range((person, RoomId(0))..=(person, RoomId(u64::MAX))).map(|((_, room), _)| *room)
    }

    /// How many messages behind the mark name somebody.
    #[must_use]
    pub fn mentions(&self, person: AccountId, room: RoomId) -> usize {
        let after = self.of(person, room).unwrap_or_default();
        let named = self.named.get(&person).into_iter().flatten();
        named.filter(|(there, seq)| *there == room && *seq > after).count()
    }

    /// Somebody has read so far. If there are as many marks as there can be, new ones are left out.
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

    /// A message names somebody.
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

    /// All that was seen, by person and room.
    pub(super) fn all(&self) -> impl Iterator<Item = (AccountId, RoomId, Seq)> {
        self.seen.iter().map(|((person, room), seq)| (*person, *room, *seq))
    }

    /// All who were named, by person.
    pub(super) fn all_named(&self) -> impl Iterator<Item = (AccountId, Vec<(RoomId, Seq)>)> {
        self.named.iter().map(|(person, named)| (*person, named.iter().copied().collect()))
    }

    /// The last of all marks.
    pub(super) fn last(&self) -> Option<(AccountId, RoomId)> {
        self.seen.last_key_value().map(|(last, _)| *last)
    }

    /// The last of all who were named.
    pub(super) fn last_named(&self) -> Option<AccountId> {
        self.named.last_key_value().map(|(last, _)| *last)
    }
}

/// The names in a text that have a sign in front: `@ann`. They are compared as they stand but for the case of English letters, for every server has
/// to find the same.
pub fn names(text: &str) -> impl Iterator<Item = String> {
    let ends = |c: char| c.is_whitespace() || ",;:!?()[]{}<>\"'".contains(c);
    let name = move |rest: &str| rest.split(ends).next().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase();
    text.split('@').skip(1).map(name).filter(|name| !name.is_empty()).take(limits::MENTIONS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_where_people_write_them() {
        let found = |text: &str| names(text).collect::<Vec<_>>();
        assert_eq!(found("@Ann, can you look? (@bob.) a@b @ zoë@zoë"), ["ann", "bob", "b", "zoë"]);
        assert_eq!(found("nobody"), Vec::<String>::new());
    }

    #[test]
    fn a_mark_only_grows_and_tells_what_is_new() {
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
