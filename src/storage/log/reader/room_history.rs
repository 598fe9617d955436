//! Finds a room's events anywhere in its history: old ones by binary search in index files, recent ones in memory.

use super::{EntryLocation, LogReader, ReadError, WantedEntry};
use crate::limits::{ENTRY_COMMANDS_MAX, READ_ENTRIES_MAX, READ_SEGMENTS_MAX};
use crate::protocol::wire::entry::timestamps;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::{IndexedSegment, Lookup};
use crate::storage::log::index::file::RoomRow;
use crate::storage::log::index::rooms::IndexedEvent;
use crate::storage::log::reader::entries::EntryBatch;
use crate::storage::log::{FoundEvent, ReadFrom};
use crate::types::{GroupId, Lamport, LogIndex, Position, RoomId, Seq};

/// The position of the first event, the number of messages before that position, and the events.
type RoomPage = (Position, Seq, Vec<FoundEvent>);

/// The part of a room's history that has not been trimmed. `first` holds the position of its first event and the number
/// of messages before that event. `indexed` lists the indexed segments that may contain its events.
pub(super) struct VisibleHistory {
    pub first: (Position, Seq),
    pub indexed: Vec<IndexedSegment>,
}

impl<D: Disk> LogReader<D> {
    pub(super) fn read_events(
        &mut self,
        room: RoomId,
        from: ReadFrom,
        bytes_max: usize,
    ) -> Result<RoomPage, ReadError> {
        let group = self.rooms.group(room);
        let visible = self.visible(group, room)?;
        let start = self.start(&visible, room, from)?;
        let mut entry_batch = EntryBatch::new(bytes_max);
        let (mut begin, mut locations) = (None, Vec::<IndexedEvent>::new());
        let mut next = start;
        for _ in 0..READ_SEGMENTS_MAX {
            let left = READ_ENTRIES_MAX - locations.len().min(READ_ENTRIES_MAX);
            let batch = match self.event_locations(&visible, room, next, left) {
                Ok(batch) => batch,
                Err(error) => {
                    entry_batch = entry_batch.or_error(error)?;
                    break;
                }
            };
            let (at, before, found) = batch;
            // There is a gap between the events read so far and this batch. Stop here, and let the next request handle
            // the gap.
            if begin.is_some() && at != next {
                break;
            }
            begin = begin.or(Some((at, before)));
            // Read an entry only once even if it produced several events.
            let entries: Vec<&IndexedEvent> = found.chunk_by(is_same_entry).filter_map(<[_]>::first).collect();
            let wanted = match self.locate(&entries) {
                Ok(wanted) => wanted,
                Err(error) => {
                    entry_batch = entry_batch.or_error(error)?;
                    break;
                }
            };
            next = Position(at.0 + found.len() as u64);
            let all = wanted.len() == entries.len() && !found.is_empty();
            locations.extend(found);
            if !self.fetch(&wanted, &mut entry_batch)? || !all {
                break;
            }
        }
        let (start, before) = begin.unwrap_or((start, Seq(0)));
        let events = locations.chunk_by(is_same_entry).zip(entry_batch.entries());
        let events = events.flat_map(|(locations, entry)| {
            locations.iter().map(move |location| FoundEvent {
                position: location.position,
                seq: location.seq,
                entry: entry.clone(),
                part: location.part,
            })
        });
        Ok((start, before, events.collect()))
    }

    pub(super) fn visible(&mut self, group: GroupId, room: RoomId) -> Result<VisibleHistory, ReadError> {
        let held = self.entries.read().first(group).previous();
        let hidden = self.trimmed.max(held);
        let indexed = self.indexed.get(&group).map_or(&[][..], Vec::as_slice);
        let at = indexed.partition_point(|indexed| indexed.last <= hidden);
        let indexed = indexed.get(at..).unwrap_or(&[]).to_vec();
        let first = match indexed.first().copied() {
            Some(indexed) => match self.row(indexed, room)? {
                Some(row) => {
                    let events = self.index_file(indexed.segment, |file| file.events_up_to(&row, hidden))?;
                    let messages = self.index_file(indexed.segment, |file| file.messages_before(&row, events))?;
                    let position = Position(row.position.0 + u64::from(events) + 1);
                    (position, Seq(row.messages.0 + u64::from(messages)))
                }
                None => (Position(1), Seq(0)),
            },
            None => {
                let position = self.rooms.first_after(room, hidden);
                (position, self.rooms.messages_before(room, position))
            }
        };
        Ok(VisibleHistory { first, indexed })
    }

    /// Returns the position to start reading at. It is never later than the position that the room's next event will
    /// have.
    pub(super) fn start(
        &mut self,
        visible: &VisibleHistory,
        room: RoomId,
        from: ReadFrom,
    ) -> Result<Position, ReadError> {
        let (first, messages) = visible.first;
        let (next, count) = self.rooms.next(room);
        let position = match from {
            ReadFrom::Position(position) => position,
            ReadFrom::Since(lamport, time_ms) => self.since(visible, room, lamport, time_ms)?,
            ReadFrom::AfterSeq(seq) if seq <= messages => first,
            ReadFrom::AfterSeq(seq) if seq > count => next,
            ReadFrom::AfterSeq(seq) => match self.rooms.position_of(room, seq) {
                Some(position) => position.next(),
                None => self.after_message(visible, room, seq)?,
            },
        };
        Ok(position.max(first).min(next))
    }

    /// Returns the position of the first event after `lamport` and not before `time_ms`. Both clocks are monotonic,
    /// which allows binary search.
    fn since(
        &mut self,
        visible: &VisibleHistory,
        room: RoomId,
        lamport: Lamport,
        time_ms: u64,
    ) -> Result<Position, ReadError> {
        let (mut low, mut high) = (visible.first.0, self.rooms.next(room).0);
        while low < high {
            let middle = Position(low.0.midpoint(high.0));
            let timestamp =
                self.read_event(visible, room, middle)?.and_then(|found| timestamps(&found.entry.payload, found.part));
            // An entry that has not been written to this server's log yet is treated as newer than the requested time.
            if timestamp.is_some_and(|(timestamp, at_ms)| timestamp <= lamport || at_ms < time_ms) {
                low = middle.next();
            } else {
                high = middle;
            }
        }
        Ok(low)
    }

    /// Reads the first event from a position on, unless its entry has not been written yet.
    pub(super) fn read_event(
        &mut self,
        visible: &VisibleHistory,
        room: RoomId,
        from: Position,
    ) -> Result<Option<FoundEvent>, ReadError> {
        let Some(location) = self.event_locations(visible, room, from, 1)?.2.pop() else { return Ok(None) };
        let (wanted, mut batch) = (self.locate(&[&location])?, EntryBatch::new(0));
        self.fetch(&wanted, &mut batch)?;
        let IndexedEvent { position, seq, part, .. } = location;
        Ok(batch.entries().pop().map(|entry| FoundEvent { position, seq, entry, part }))
    }

    /// Locates a room's events of entry `index`, and some later ones. `segment` is `None` if the entry has no index file.
    pub(super) fn events_from(
        &mut self,
        segment: Option<IndexedSegment>,
        room: RoomId,
        index: LogIndex,
    ) -> Result<Vec<IndexedEvent>, ReadError> {
        let Some(indexed) = segment else {
            return Ok(self.rooms.range(room, self.rooms.first_after(room, index.previous()), ENTRY_COMMANDS_MAX));
        };
        let Some(row) = self.row(indexed, room)? else { return Ok(Vec::new()) };
        let skipped = self.index_file(indexed.segment, |file| file.events_up_to(&row, index.previous()))?;
        Ok(self.filed_events(indexed, &row, skipped, ENTRY_COMMANDS_MAX)?.1)
    }

    /// Locates up to `count` of a room's events in an index file. Also returns the number of messages before them.
    fn filed_events(
        &mut self,
        indexed: IndexedSegment,
        row: &RoomRow,
        skipped: u32,
        count: usize,
    ) -> Result<(Seq, Vec<IndexedEvent>), ReadError> {
        let before = self.index_file(indexed.segment, |file| file.messages_before(row, skipped))?;
        let before = Seq(row.messages.0 + u64::from(before));
        let events = self.index_file(indexed.segment, |file| file.events(row, skipped, count))?;
        let mut messages = before.0;
        let locations = events.iter().zip(row.position.0 + u64::from(skipped) + 1..).map(|(event, position)| {
            messages += u64::from(event.message);
            let (position, seq) = (Position(position), Seq(if event.message { messages } else { 0 }));
            IndexedEvent { position, seq, group: indexed.group, index: event.index, part: event.part }
        });
        Ok((before, locations.collect()))
    }

    /// Returns the position after message `seq`, which is no longer in memory and must be looked up in the index files.
    fn after_message(&mut self, visible: &VisibleHistory, room: RoomId, seq: Seq) -> Result<Position, ReadError> {
        let found = self.last_row(&visible.indexed, room, |row| row.messages < seq)?;
        let position = match found {
            Some((indexed, row)) => {
                let nth = seq.0 - row.messages.0;
                let at = self.index_file(indexed.segment, |file| file.message(&row, nth))?;
                at.map(|at| Position(row.position.0 + u64::from(at) + 2))
            }
            None => None,
        };
        // The message was trimmed, so start at the first in-memory event.
        Ok(position.unwrap_or(self.rooms.first(room).0))
    }

    /// Locates up to `count` events starting at `from`, either in memory or in a single index file. Returns the
    /// position of the first event, the number of messages before it, and the events. That position is later than
    /// `from` if older events were removed.
    fn event_locations(
        &mut self,
        visible: &VisibleHistory,
        room: RoomId,
        from: Position,
        count: usize,
    ) -> Result<(Position, Seq, Vec<IndexedEvent>), ReadError> {
        let (memory, _) = self.rooms.first(room);
        if from < memory
            && let Some((indexed, row)) = self.last_row(&visible.indexed, room, |row| row.position < from)?
            && from.0 - row.position.0 <= u64::from(row.items)
        {
            let (before, events) = self.filed_events(indexed, &row, (from.0 - row.position.0 - 1) as u32, count)?;
            return Ok((from, before, events));
        }
        let from = from.max(memory);
        let locations = self.rooms.range(room, from, count);
        Ok((from, self.rooms.messages_before(room, from), locations))
    }

    /// Uses binary search to find the last segment whose row for `room` satisfies `predicate`. Segments from before the
    /// room existed have no row and are treated as satisfying the predicate.
    fn last_row(
        &mut self,
        indexed: &[IndexedSegment],
        room: RoomId,
        predicate: impl Fn(&RoomRow) -> bool,
    ) -> Result<Option<(IndexedSegment, RoomRow)>, ReadError> {
        let (mut low, mut high) = (0, indexed.len());
        let mut found = None;
        while low < high {
            let middle = low.midpoint(high);
            let row = self.row(indexed[middle], room)?;
            if row.as_ref().is_none_or(&predicate) {
                found = row.map(|row| (indexed[middle], row));
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok(found)
    }

    fn row(&mut self, indexed: IndexedSegment, room: RoomId) -> Result<Option<RoomRow>, ReadError> {
        self.index_file(indexed.segment, |file| file.room(room))
    }

    /// Locates the entries that produced these events. Stops at the first entry that has not been written to this
    /// server's log, which can happen because a leader may apply entries that so far are only on other servers' disks.
    /// Corruption is an error only if it affects the first event. Otherwise the result is cut short.
    fn locate(&mut self, locations: &[&IndexedEvent]) -> Result<Vec<WantedEntry>, ReadError> {
        let lookups: Vec<Lookup> = {
            let index = self.entries.read();
            let look = |location: &&IndexedEvent| index.lookup(location.group, location.index, location.index, 1);
            locations.iter().map(look).collect()
        };
        let mut wanted = Vec::new();
        for (location, lookups) in locations.iter().zip(lookups) {
            let LogIndex(index) = location.index;
            match self.entry_locations(lookups, LogIndex(index), LogIndex(index), 1) {
                Ok(spots) => match spots.first() {
                    Some(&spot) => wanted.push(self.wanted(location, spot)),
                    None => break,
                },
                Err(error @ ReadError::Corrupt { .. }) if wanted.is_empty() => return Err(error),
                Err(ReadError::Corrupt { .. }) => break,
                Err(error) => return Err(error),
            }
        }
        Ok(wanted)
    }

    fn wanted(&self, location: &IndexedEvent, spot: EntryLocation) -> WantedEntry {
        WantedEntry { group: location.group, index: location.index, location: spot }
    }
}

fn is_same_entry(a: &IndexedEvent, next: &IndexedEvent) -> bool {
    (a.group, a.index) == (next.group, next.index)
}
