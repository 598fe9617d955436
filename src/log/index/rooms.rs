//! The in-memory index of recent room events, which maps a position in a room to its entry, command and message number.
//! Events are added when applied and looked up by the reader. Each takes about 2.5 bytes. Older events are in index
//! files, and only their count is kept here.

use std::collections::HashMap;

use super::packed::{CHUNK, PackedNumbers};
use crate::limits;
use crate::log::ItemRef;
use crate::types::{GroupId, LogIndex, Part, Position, RoomId, Seq};

const PARTS: u64 = limits::ENTRY_COMMANDS_MAX as u64;
const _: () = assert!(PARTS.is_power_of_two());

/// Packs an entry index and command number into one value that increases in log order.
pub(super) fn pack(index: LogIndex, part: Part) -> u64 {
    index.0.saturating_mul(PARTS) | u64::from(part.0)
}

/// The inverse of [`pack`].
pub(super) fn unpack(place: u64) -> (LogIndex, Part) {
    (LogIndex(place / PARTS), Part((place % PARTS) as u8))
}

fn after(index: LogIndex) -> u64 {
    pack(index.next(), Part(0))
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomIndex {
    rooms: HashMap<RoomId, RoomItems>,
}

/// A room event and the command that produced it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ItemPlace {
    pub position: Position,
    /// The message number, or 0 if the event is not a message.
    pub seq: Seq,
    pub group: GroupId,
    pub index: LogIndex,
    pub part: Part,
}

/// A room's events in position order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomItems {
    group: GroupId,
    /// The number of events before those in memory.
    base: u64,
    /// Encoded by [`pack`].
    commands: PackedNumbers<Messages>,
    count: u64,
}

/// Records which events of a chunk are messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Messages {
    bits: u128,
    before: u64,
}

const _: () = assert!(CHUNK == u128::BITS as usize);

impl RoomIndex {
    /// Resets the index so that each room continues after the given position and message number.
    pub fn seed(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position, Seq)>) {
        let rooms = rooms.into_iter();
        let rooms = rooms.map(|(room, position, seq)| (room, RoomItems::new(GroupId::ROOT, position, seq)));
        self.rooms = rooms.collect();
    }

    /// Adds an applied event. Duplicates are ignored.
    ///
    /// # Panics
    /// If an event is missing or out of order. The node reports all events in order.
    pub fn put(&mut self, item: &ItemRef) {
        let room = self.rooms.entry(item.room);
        let room = room.or_insert_with(|| RoomItems::new(item.group, Position(0), Seq(0)));
        let length = room.commands.len() as u64;
        if item.position.0 <= room.base + length {
            return;
        }
        assert_eq!(item.position.0, room.base + length + 1, "room events must be added in order");
        if length == 0 {
            room.group = item.group;
        }
        assert_eq!(item.group, room.group, "a room must stay in one group");
        let command = pack(item.index, item.part);
        assert!(room.commands.last().is_none_or(|last| last < command), "room events must be in log order");
        room.commands.push(command);
        let bit = length % CHUNK as u64;
        if let Some(messages) = room.commands.last_note() {
            if bit == 0 {
                messages.before = room.count;
            }
            messages.bits |= u128::from(item.seq != Seq(0)) << bit;
        }
        if item.seq != Seq(0) {
            room.count += 1;
            assert_eq!(item.seq.0, room.count, "message numbers of a room must be contiguous");
        }
    }

    /// Evicts the events of entries up to `last`, which are now in index files. The most recent of them may remain.
    pub fn forget(&mut self, group: GroupId, last: LogIndex) {
        for room in self.rooms.values_mut().filter(|room| room.group == group) {
            room.forget(room.commands.lower_bound(after(last)));
        }
    }

    #[must_use]
    pub fn group(&self, room: RoomId) -> GroupId {
        self.rooms.get(&room).map_or(GroupId::ROOT, |room| room.group)
    }

    /// Returns the position of the first in-memory event (or of the next event) and the number of messages before it.
    #[must_use]
    pub fn first(&self, room: RoomId) -> (Position, Seq) {
        let Some(room) = self.rooms.get(&room) else {
            return (Position(1), Seq(0));
        };
        (Position(room.base + 1), Seq(room.first_messages()))
    }

    /// Returns the position of the next event and the number of messages so far.
    #[must_use]
    pub fn next(&self, room: RoomId) -> (Position, Seq) {
        let Some(room) = self.rooms.get(&room) else {
            return (Position(1), Seq(0));
        };
        (Position(room.base + room.commands.len() as u64 + 1), Seq(room.count))
    }

    /// Returns the position of the first in-memory event from an entry after `index`, or of the next event.
    #[must_use]
    pub fn first_after(&self, room: RoomId, index: LogIndex) -> Position {
        let Some(room) = self.rooms.get(&room) else {
            return Position(1);
        };
        Position(room.base + room.commands.lower_bound(after(index)) as u64 + 1)
    }

    /// Returns the number of messages before a position. For a position that is no longer in memory, returns the number
    /// before the first in-memory event.
    #[must_use]
    pub fn messages_before(&self, room: RoomId, position: Position) -> Seq {
        let Some(room) = self.rooms.get(&room) else {
            return Seq(0);
        };
        Seq(room.messages_before(position.0.saturating_sub(room.base + 1)))
    }

    /// Returns a message's position, if it is in memory.
    #[must_use]
    pub fn position_of(&self, room: RoomId, seq: Seq) -> Option<Position> {
        self.rooms.get(&room)?.position_of(seq).map(Position)
    }

    /// Returns up to `count` events starting at `from`, if they are in memory.
    #[must_use]
    pub fn range(&self, room: RoomId, from: Position, count: usize) -> Vec<ItemPlace> {
        let Some(room) = self.rooms.get(&room) else {
            return Vec::new();
        };
        let Some(at) = from.0.checked_sub(room.base + 1) else {
            return Vec::new();
        };
        let at = usize::try_from(at).unwrap_or(usize::MAX);
        let places = room.commands.iter_from(at).take(count).zip(at..);
        let places = places.map(|(command, at)| {
            let (index, part) = unpack(command);
            ItemPlace {
                position: Position(room.base + at as u64 + 1),
                seq: room.seq(at),
                group: room.group,
                index,
                part,
            }
        });
        places.collect()
    }

    /// Returns the approximate memory usage in bytes.
    #[must_use]
    pub fn memory(&self) -> usize {
        let rooms = self.rooms.values().map(|room| room.commands.memory());
        rooms.sum::<usize>() + self.rooms.capacity() * (size_of::<(RoomId, RoomItems)>() + 1)
    }
}

impl RoomItems {
    fn new(group: GroupId, last: Position, messages: Seq) -> RoomItems {
        RoomItems { group, base: last.0, commands: PackedNumbers::new(), count: messages.0 }
    }

    /// Evicts the oldest events, in whole chunks unless all are evicted.
    fn forget(&mut self, items: usize) {
        if items >= self.commands.len() {
            *self = RoomItems::new(self.group, Position(self.base + self.commands.len() as u64), Seq(self.count));
            return;
        }
        self.base += self.commands.drop_front(items) as u64;
    }

    fn first_messages(&self) -> u64 {
        self.commands.note(0).map_or(self.count, |messages| messages.before)
    }

    /// Returns the message number of the event at zero-based index `at`, or 0 if it is not a message.
    fn seq(&self, at: usize) -> Seq {
        let Some(&Messages { bits, before }) = self.commands.note(at) else {
            return Seq(0);
        };
        let bit = at % CHUNK;
        if bits >> bit & 1 == 0 {
            return Seq(0);
        }
        Seq(before + u64::from((bits << (CHUNK - 1 - bit)).count_ones()))
    }

    /// Returns the number of messages before the event at zero-based index `at`.
    fn messages_before(&self, at: u64) -> u64 {
        let at = usize::try_from(at).unwrap_or(usize::MAX);
        let Some(&Messages { bits, before }) = self.commands.note(at) else {
            return self.count;
        };
        let below = (1u128 << (at % CHUNK)) - 1;
        before + u64::from((bits & below).count_ones())
    }

    fn position_of(&self, seq: Seq) -> Option<u64> {
        if seq.0 > self.count {
            return None;
        }
        let chunks = self.commands.chunks_with(|messages| messages.before < seq.0);
        let at = chunks.checked_sub(1)? * CHUNK;
        let Messages { mut bits, before } = *self.commands.note(at)?;
        for _ in before + 1..seq.0 {
            bits &= bits - 1;
        }
        Some(self.base + at as u64 + u64::from(bits.trailing_zeros()) + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;

    const ROOM: RoomId = RoomId(4);

    fn item(position: u64, seq: u64, index: u64) -> ItemRef {
        ItemRef {
            room: ROOM,
            position: Position(position),
            seq: Seq(seq),
            group: GroupId::ROOT,
            index: LogIndex(index),
            part: Part(0),
        }
    }

    #[test]
    fn finds_every_position_and_message_number() {
        for seed in 0..20 {
            let mut rng = Rng::new(seed);
            let (mut rooms, mut items) = (RoomIndex::default(), Vec::new());
            let (base, mut seq, mut index, mut part) = (rng.below(300), rng.below(2) * 100, 1000, 0);
            let base_seq = seq;
            rooms.seed([(ROOM, Position(base), Seq(seq))]);
            for position in base + 1..=base + rng.between(1, 700) {
                // Some events share an entry.
                if rng.chance(50) || part == limits::ENTRY_COMMANDS_MAX as u8 - 1 {
                    (index, part) = (index + rng.between(1, 200), rng.below(3) as u8);
                } else {
                    part += 1;
                }
                let message = rng.chance(80);
                seq += u64::from(message);
                items.push(ItemRef { part: Part(part), ..item(position, if message { seq } else { 0 }, index) });
            }
            items.iter().for_each(|item| rooms.put(item));
            // Adding the events again changes nothing.
            items.iter().for_each(|item| rooms.put(item));
            let next = base + items.len() as u64 + 1;
            assert_eq!(rooms.next(ROOM), (Position(next), Seq(seq)));
            assert_eq!(rooms.first(ROOM), (Position(base + 1), Seq(base_seq)));
            for round in 0..3 {
                let (first, before) = rooms.first(ROOM);
                let known = (first.0 - base - 1) as usize;
                assert!(round > 0 || known == 0);
                let mut messages = before;
                for item in &items[known..] {
                    let place = rooms.range(ROOM, item.position, 1)[0];
                    assert_eq!((place.position, place.seq), (item.position, item.seq));
                    assert_eq!((place.index, place.part), (item.index, item.part));
                    assert_eq!(rooms.messages_before(ROOM, item.position), messages);
                    let up_to = |index| items.partition_point(|item| item.index <= index) as u64;
                    for index in [item.index.previous(), item.index] {
                        let after = Position(base + up_to(index) + 1);
                        assert_eq!(rooms.first_after(ROOM, index), after.max(first));
                    }
                    if item.seq != Seq(0) {
                        messages = item.seq;
                        assert_eq!(rooms.position_of(ROOM, item.seq), Some(item.position));
                    }
                }
                assert_eq!(rooms.range(ROOM, first, usize::MAX).len(), items.len() - known);
                assert!(rooms.range(ROOM, first.previous(), usize::MAX).is_empty());
                assert_eq!(rooms.position_of(ROOM, Seq(seq + 1)), None);
                assert_eq!(rooms.messages_before(ROOM, Position(next)), Seq(seq));
                assert!(rooms.range(ROOM, Position(next), 9).is_empty());
                // Events covered by index files are evicted, except for less than one chunk.
                let gone = (items.len() / 2 + known / 2).max(known);
                rooms.forget(GroupId::ROOT, LogIndex(items[gone].index.0 - 1));
                let left = rooms.range(ROOM, rooms.first(ROOM).0, usize::MAX).len();
                assert!(left >= items.len() - gone && left < items.len() - gone + CHUNK);
            }
            rooms.forget(GroupId::ROOT, LogIndex(index));
            assert_eq!(rooms.first(ROOM), (Position(next), Seq(seq)));
            rooms.put(&item(next, seq + 1, index + 1));
            assert_eq!(rooms.position_of(ROOM, Seq(seq + 1)), Some(Position(next)));
        }
    }

    #[test]
    fn rooms_sharing_an_entry_are_independent() {
        let mut rooms = RoomIndex::default();
        rooms.put(&item(1, 1, 7));
        rooms.put(&ItemRef { room: RoomId(5), ..item(1, 0, 7) });
        assert_eq!(rooms.range(ROOM, Position(1), 9).len(), 1);
        assert_eq!(rooms.range(RoomId(5), Position(1), 9)[0].seq, Seq(0));
        assert_eq!(rooms.next(RoomId(6)), (Position(1), Seq(0)));
        assert!(rooms.range(RoomId(6), Position(1), 9).is_empty());
    }

    #[test]
    fn memory_does_not_grow_with_indexed_history() {
        let mut rooms = RoomIndex::default();
        for index in 1..=1_000_000 {
            let position = (index - 1) / 100 + 1;
            rooms.put(&ItemRef { room: RoomId(index % 100), ..item(position, position, index) });
            if index % 10_000 == 0 {
                rooms.forget(GroupId::ROOT, LogIndex(index));
                assert!(rooms.memory() < 50_000, "{} bytes", rooms.memory());
            }
        }
    }

    #[test]
    #[should_panic(expected = "added in order")]
    fn panics_on_skipped_event() {
        RoomIndex::default().put(&item(2, 1, 7));
    }
}
