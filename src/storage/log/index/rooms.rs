//! The in-memory index of recent room events. It maps a position in a room to the entry and command that produced the
//! event, and to its message number. Events are added when they are applied and are looked up by the reader. Each event
//! takes about 2.5 bytes. Older events are in index files, and only their count is kept here.

use std::collections::HashMap;

use super::packed::{CHUNK, PackedNumbers};
use crate::limits;
use crate::storage::log::EventRef;
use crate::types::{GroupId, LogIndex, Part, Position, RoomId, Seq};

const PARTS: u64 = limits::ENTRY_COMMANDS_MAX as u64;
const _: () = assert!(PARTS.is_power_of_two());

/// Packs an entry index and command number into one value that increases in log order.
pub(super) fn pack(index: LogIndex, part: Part) -> u64 {
    index.0.saturating_mul(PARTS) | u64::from(part.0)
}

/// The inverse of [`pack`].
pub(super) fn unpack(location: u64) -> (LogIndex, Part) {
    (LogIndex(location / PARTS), Part((location % PARTS) as u8))
}

fn after(index: LogIndex) -> u64 {
    pack(index.next(), Part(0))
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoomIndex {
    rooms: HashMap<RoomId, RoomEventIndex>,
}

/// A room event and the command that produced it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexedEvent {
    pub position: Position,
    /// The message number, or 0 if the event is not a message.
    pub seq: Seq,
    pub group: GroupId,
    pub index: LogIndex,
    pub part: Part,
}

/// A room's events in position order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct RoomEventIndex {
    group: GroupId,
    /// The number of older events that are no longer in memory.
    base: u64,
    /// The entry index and command number of each event, encoded by [`pack`].
    commands: PackedNumbers<MessageBitmap>,
    count: u64,
}

/// Records which events of a chunk are messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct MessageBitmap {
    bits: u128,
    before: u64,
}

const _: () = assert!(CHUNK == u128::BITS as usize);

impl RoomIndex {
    /// Resets the index so that each room continues after the given position and message number.
    pub fn seed(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position, Seq)>) {
        let rooms = rooms.into_iter();
        let rooms = rooms.map(|(room, position, seq)| (room, RoomEventIndex::new(GroupId::ROOT, position, seq)));
        self.rooms = rooms.collect();
    }

    /// Adds an applied event. Duplicates are ignored.
    ///
    /// # Panics
    /// If an event is missing or out of order. The node reports all events in order.
    pub fn put(&mut self, event: &EventRef) {
        let room = self.rooms.entry(event.room);
        let room = room.or_insert_with(|| RoomEventIndex::new(event.group, Position(0), Seq(0)));
        let length = room.commands.len() as u64;
        if event.position.0 <= room.base + length {
            return;
        }
        assert_eq!(event.position.0, room.base + length + 1, "room events must be added in order");
        if length == 0 {
            room.group = event.group;
        }
        assert_eq!(event.group, room.group, "a room must stay in one group");
        let command = pack(event.index, event.part);
        assert!(room.commands.last().is_none_or(|last| last < command), "room events must be in log order");
        room.commands.push(command);
        let bit = length % CHUNK as u64;
        if let Some(messages) = room.commands.last_note() {
            if bit == 0 {
                messages.before = room.count;
            }
            messages.bits |= u128::from(event.seq != Seq(0)) << bit;
        }
        if event.seq != Seq(0) {
            room.count += 1;
            assert_eq!(event.seq.0, room.count, "message numbers of a room must be contiguous");
        }
    }

    /// Evicts the events of entries up to `last`, which are now in index files. Eviction works in whole chunks, so the
    /// newest of these events may stay in memory.
    pub fn evict(&mut self, group: GroupId, last: LogIndex) {
        for room in self.rooms.values_mut().filter(|room| room.group == group) {
            room.evict(room.commands.lower_bound(after(last)));
        }
    }

    #[must_use]
    pub fn group(&self, room: RoomId) -> GroupId {
        self.rooms.get(&room).map_or(GroupId::ROOT, |room| room.group)
    }

    /// Returns the position of the room's first in-memory event and the number of messages before it. If no events are
    /// in memory, the position is that of the next event to be added.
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

    /// Returns the position of the first in-memory event that comes from an entry after `index`. If there is no such
    /// event, returns the position of the next event to be added.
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
    pub fn range(&self, room: RoomId, from: Position, count: usize) -> Vec<IndexedEvent> {
        let Some(room) = self.rooms.get(&room) else {
            return Vec::new();
        };
        let Some(at) = from.0.checked_sub(room.base + 1) else {
            return Vec::new();
        };
        let at = usize::try_from(at).unwrap_or(usize::MAX);
        let locations = room.commands.iter_from(at).take(count).zip(at..);
        let locations = locations.map(|(command, at)| {
            let (index, part) = unpack(command);
            IndexedEvent {
                position: Position(room.base + at as u64 + 1),
                seq: room.seq(at),
                group: room.group,
                index,
                part,
            }
        });
        locations.collect()
    }

    /// Returns the approximate memory usage in bytes.
    #[must_use]
    pub fn memory_usage(&self) -> usize {
        let rooms = self.rooms.values().map(|room| room.commands.memory_usage());
        rooms.sum::<usize>() + self.rooms.capacity() * (size_of::<(RoomId, RoomEventIndex)>() + 1)
    }
}

impl RoomEventIndex {
    fn new(group: GroupId, last: Position, messages: Seq) -> RoomEventIndex {
        RoomEventIndex { group, base: last.0, commands: PackedNumbers::new(), count: messages.0 }
    }

    /// Evicts up to `events` of the oldest events. The count is rounded down to whole chunks, unless it covers all
    /// events.
    fn evict(&mut self, events: usize) {
        if events >= self.commands.len() {
            *self = RoomEventIndex::new(self.group, Position(self.base + self.commands.len() as u64), Seq(self.count));
            return;
        }
        self.base += self.commands.drop_front(events) as u64;
    }

    fn first_messages(&self) -> u64 {
        self.commands.note(0).map_or(self.count, |messages| messages.before)
    }

    /// Returns the message number of the event at zero-based index `at`, or 0 if it is not a message.
    fn seq(&self, at: usize) -> Seq {
        let Some(&MessageBitmap { bits, before }) = self.commands.note(at) else {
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
        let Some(&MessageBitmap { bits, before }) = self.commands.note(at) else {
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
        let MessageBitmap { mut bits, before } = *self.commands.note(at)?;
        for _ in before + 1..seq.0 {
            bits &= bits - 1;
        }
        Some(self.base + at as u64 + u64::from(bits.trailing_zeros()) + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    const ROOM: RoomId = RoomId(4);

    fn event(position: u64, seq: u64, index: u64) -> EventRef {
        EventRef {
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
            let (mut rooms, mut events) = (RoomIndex::default(), Vec::new());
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
                events.push(EventRef { part: Part(part), ..event(position, if message { seq } else { 0 }, index) });
            }
            events.iter().for_each(|event| rooms.put(event));
            // Adding the events again changes nothing.
            events.iter().for_each(|event| rooms.put(event));
            let next = base + events.len() as u64 + 1;
            assert_eq!(rooms.next(ROOM), (Position(next), Seq(seq)));
            assert_eq!(rooms.first(ROOM), (Position(base + 1), Seq(base_seq)));
            for round in 0..3 {
                let (first, before) = rooms.first(ROOM);
                let known = (first.0 - base - 1) as usize;
                assert!(round > 0 || known == 0);
                let mut messages = before;
                for event in &events[known..] {
                    let location = rooms.range(ROOM, event.position, 1)[0];
                    assert_eq!((location.position, location.seq), (event.position, event.seq));
                    assert_eq!((location.index, location.part), (event.index, event.part));
                    assert_eq!(rooms.messages_before(ROOM, event.position), messages);
                    let up_to = |index| events.partition_point(|event| event.index <= index) as u64;
                    for index in [event.index.previous(), event.index] {
                        let after = Position(base + up_to(index) + 1);
                        assert_eq!(rooms.first_after(ROOM, index), after.max(first));
                    }
                    if event.seq != Seq(0) {
                        messages = event.seq;
                        assert_eq!(rooms.position_of(ROOM, event.seq), Some(event.position));
                    }
                }
                assert_eq!(rooms.range(ROOM, first, usize::MAX).len(), events.len() - known);
                assert!(rooms.range(ROOM, first.previous(), usize::MAX).is_empty());
                assert_eq!(rooms.position_of(ROOM, Seq(seq + 1)), None);
                assert_eq!(rooms.messages_before(ROOM, Position(next)), Seq(seq));
                assert!(rooms.range(ROOM, Position(next), 9).is_empty());
                // Events covered by index files are evicted. Less than one chunk of them may remain.
                let evicted = (events.len() / 2 + known / 2).max(known);
                rooms.evict(GroupId::ROOT, LogIndex(events[evicted].index.0 - 1));
                let left = rooms.range(ROOM, rooms.first(ROOM).0, usize::MAX).len();
                assert!(left >= events.len() - evicted && left < events.len() - evicted + CHUNK);
            }
            rooms.evict(GroupId::ROOT, LogIndex(index));
            assert_eq!(rooms.first(ROOM), (Position(next), Seq(seq)));
            rooms.put(&event(next, seq + 1, index + 1));
            assert_eq!(rooms.position_of(ROOM, Seq(seq + 1)), Some(Position(next)));
        }
    }

    #[test]
    fn rooms_sharing_an_entry_are_independent() {
        let mut rooms = RoomIndex::default();
        rooms.put(&event(1, 1, 7));
        rooms.put(&EventRef { room: RoomId(5), ..event(1, 0, 7) });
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
            rooms.put(&EventRef { room: RoomId(index % 100), ..event(position, position, index) });
            if index % 10_000 == 0 {
                rooms.evict(GroupId::ROOT, LogIndex(index));
                assert!(rooms.memory_usage() < 50_000, "{} bytes", rooms.memory_usage());
            }
        }
    }

    #[test]
    #[should_panic(expected = "added in order")]
    fn panics_on_skipped_event() {
        RoomIndex::default().put(&event(2, 1, 7));
    }
}
