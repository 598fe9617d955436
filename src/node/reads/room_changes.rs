//! Finds the rooms that have changed recently, so that a client can keep a list of thousands of rooms up to date.
//!
//! A change is noticed by comparing positions when a client starts a listing. So applying an entry costs nothing, and
//! the changes in an installed snapshot are noticed too. A change can look more recent than it is, but never older.

use std::collections::VecDeque;

use crate::limits;
use crate::types::{AccountId, Position, RoomId, Span, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct RoomChanges {
    /// Each room's position and when it was first noticed, in order of id. 24 bytes per room.
    noticed: Vec<(RoomId, Position, Tick)>,
    /// The latest changes of read markers, oldest first.
    markers: VecDeque<(Tick, AccountId, RoomId)>,
}

impl RoomChanges {
    pub fn record_marker(&mut self, account: AccountId, room: RoomId, now: Tick) {
        if self.markers.len() >= limits::MARKER_CHANGES_MAX {
            self.markers.pop_front();
        }
        self.markers.push_back((now, account, room));
    }

    /// Returns the rooms in which an account's read marker has changed in the last `within_ms`, as far as is remembered.
    pub fn marked_by(&self, account: Option<AccountId>, within_ms: u64, now: Tick) -> impl Iterator<Item = RoomId> {
        let recent = self.markers.iter().rev().take_while(move |(at, ..)| now.since(*at).as_ms() <= within_ms);
        recent.filter(move |(_, other, _)| Some(*other) == account).map(|(.., room)| *room)
    }

    /// Records the positions of all rooms, which must be in order of id.
    pub fn observe(&mut self, rooms: impl Iterator<Item = (RoomId, Position)>, now: Tick) {
        let mut known = std::mem::take(&mut self.noticed).into_iter().peekable();
        self.noticed.extend(rooms.map(|(room, position)| {
            while known.next_if(|entry| entry.0 < room).is_some() {}
            known.next_if(|entry| (entry.0, entry.1) == (room, position)).unwrap_or((room, position, now))
        }));
    }

    /// Returns how long a room has at least been at this position.
    pub fn unchanged_for(&self, room: RoomId, position: Position, now: Tick) -> Span {
        let found = self.noticed.binary_search_by_key(&(room, position), |entry| (entry.0, entry.1));
        found.map_or(Span(0), |index| now.since(self.noticed[index].2))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_never_looks_older_than_it_is() {
        let mut changes = RoomChanges::default();
        for (now, rooms) in [(10, [(1, 5), (2, 5), (3, 5)]), (30, [(2, 6), (3, 5), (4, 1)])] {
            changes.observe(rooms.into_iter().map(|(room, position)| (RoomId(room), Position(position))), Tick(now));
        }
        let ages = [(2, 6), (3, 5), (4, 1), (3, 6), (5, 1)]
            .map(|(room, position)| changes.unchanged_for(RoomId(room), Position(position), Tick(100)).0);
        assert_eq!(ages, [70, 90, 70, 0, 0]);
    }
}
