//! Finds a room's events anywhere in its history: old ones by binary search in index files, recent ones in memory.

use super::{LogReader, ReadTrouble, Spot, WantedEntry};
use crate::limits::{READ_ENTRIES_MAX, READ_SEGMENTS_MAX};
use crate::log::disk::Disk;
use crate::log::index::entries::{IndexedSegment, Lookup};
use crate::log::index::file::RoomRow;
use crate::log::index::rooms::ItemPlace;
use crate::log::reader::entries::Gathered;
use crate::log::{FoundItem, ReadFrom};
use crate::types::{GroupId, Lamport, LogIndex, Position, RoomId, Seq};
use crate::wire::entry::moment;

/// The first position, the number of messages before it, and the events.
type RoomPage = (Position, Seq, Vec<FoundItem>);

/// The untrimmed part of a room's history: its first position with the number of messages before it, and the indexed
/// segments that may hold some of it.
pub(super) struct ShownHistory {
    pub first: (Position, Seq),
    pub indexed: Vec<IndexedSegment>,
}

impl<D: Disk> LogReader<D> {
    pub(super) fn read_items(
        &mut self,
        room: RoomId,
        from: ReadFrom,
        bytes_max: usize,
    ) -> Result<RoomPage, ReadTrouble> {
        let group = self.rooms.group(room);
        let shown = self.shown(group, room)?;
        let start = self.start(&shown, group, room, from)?;
        let mut gathered = Gathered::new(bytes_max);
        let (mut begin, mut places) = (None, Vec::<ItemPlace>::new());
        let mut next = start;
        for _ in 0..READ_SEGMENTS_MAX {
            let left = READ_ENTRIES_MAX - places.len().min(READ_ENTRIES_MAX);
            let batch = match self.places(&shown, group, room, next, left) {
                Ok(batch) => batch,
                Err(trouble) => {
                    gathered = gathered.or(trouble)?;
                    break;
                }
            };
            let (at, before, found) = batch;
            // Events are missing in between. Stop here and let the next request discover that.
            if begin.is_some() && at != next {
                break;
            }
            begin = begin.or(Some((at, before)));
            // Read an entry only once even if it produced several events.
            let entries: Vec<&ItemPlace> = found.chunk_by(is_same_entry).filter_map(<[_]>::first).collect();
            let wanted = match self.locate(&entries) {
                Ok(wanted) => wanted,
                Err(trouble) => {
                    gathered = gathered.or(trouble)?;
                    break;
                }
            };
            next = Position(at.0 + found.len() as u64);
            let all = wanted.len() == entries.len() && !found.is_empty();
            places.extend(found);
            if !self.fetch(&wanted, &mut gathered)? || !all {
                break;
            }
        }
        let (start, before) = begin.unwrap_or((start, Seq(0)));
        let items = places.chunk_by(is_same_entry).zip(gathered.entries());
        let items = items.flat_map(|(places, entry)| {
            places.iter().map(move |place| FoundItem {
                position: place.position,
                seq: place.seq,
                entry: entry.clone(),
                part: place.part,
            })
        });
        Ok((start, before, items.collect()))
    }

    fn shown(&mut self, group: GroupId, room: RoomId) -> Result<ShownHistory, ReadTrouble> {
        let held = self.entries.read().first(group).previous();
        let hidden = self.trimmed.max(held);
        let indexed = self.indexed.get(&group).map_or(&[][..], Vec::as_slice);
        let at = indexed.partition_point(|indexed| indexed.last <= hidden);
        let indexed = indexed.get(at..).unwrap_or(&[]).to_vec();
        let first = match indexed.first().copied() {
            Some(indexed) => match self.row(indexed, room)? {
                Some(row) => {
                    let items = self.index_file(indexed.segment, |file| file.items_up_to(&row, hidden))?;
                    let messages = self.index_file(indexed.segment, |file| file.messages_before(&row, items))?;
                    let position = Position(row.position.0 + u64::from(items) + 1);
                    (position, Seq(row.messages.0 + u64::from(messages)))
                }
                None => (Position(1), Seq(0)),
            },
            None => {
                let position = self.rooms.first_after(room, hidden);
                (position, self.rooms.messages_before(room, position))
            }
        };
        Ok(ShownHistory { first, indexed })
    }

    /// Returns the position to start reading at, which is at most that of the next event.
    fn start(
        &mut self,
        shown: &ShownHistory,
        group: GroupId,
        room: RoomId,
        from: ReadFrom,
    ) -> Result<Position, ReadTrouble> {
        let (first, messages) = shown.first;
        let (next, count) = self.rooms.next(room);
        let position = match from {
            ReadFrom::Position(position) => position,
            ReadFrom::Since(lamport, time_ms) => self.since(shown, (group, room), lamport, time_ms)?,
            ReadFrom::AfterSeq(seq) if seq <= messages => first,
            ReadFrom::AfterSeq(seq) if seq > count => next,
            ReadFrom::AfterSeq(seq) => match self.rooms.position_of(room, seq) {
                Some(position) => position.next(),
                None => self.after_message(shown, room, seq)?,
            },
        };
        Ok(position.max(first).min(next))
    }

    /// Returns the position of the first event after `lamport` and not before `time_ms`. Both clocks are monotonic,
    /// which allows binary search.
    fn since(
        &mut self,
        shown: &ShownHistory,
        (group, room): (GroupId, RoomId),
        lamport: Lamport,
        time_ms: u64,
    ) -> Result<Position, ReadTrouble> {
        let (mut low, mut high) = (shown.first.0, self.rooms.next(room).0);
        while low < high {
            let middle = Position(low.0.midpoint(high.0));
            let (_, _, places) = self.places(shown, group, room, middle, 1)?;
            let mut gathered = Gathered::new(0);
            for place in &places {
                let wanted = self.locate(&[place])?;
                self.fetch(&wanted, &mut gathered)?;
            }
            let made = places.first().zip(gathered.entries().pop());
            let made = made.and_then(|(place, entry)| moment(&entry.payload, place.part));
            // An entry that is not written locally yet counts as newest.
            if made.is_some_and(|(made, at_ms)| made <= lamport || at_ms < time_ms) {
                low = middle.next();
            } else {
                high = middle;
            }
        }
        Ok(low)
    }

    /// Returns the position after a message that is only in index files.
    fn after_message(&mut self, shown: &ShownHistory, room: RoomId, seq: Seq) -> Result<Position, ReadTrouble> {
        let found = self.last_row(&shown.indexed, room, |row| row.messages < seq)?;
        let position = match found {
            Some((indexed, row)) => {
                let which = seq.0 - row.messages.0;
                let at = self.index_file(indexed.segment, |file| file.message(&row, which))?;
                at.map(|at| Position(row.position.0 + u64::from(at) + 2))
            }
            None => None,
        };
        // The message was trimmed, so start at the first in-memory event.
        Ok(position.unwrap_or(self.rooms.first(room).0))
    }

    /// Locates events starting at `from`, using one index file or memory. Returns the position of the first event
    /// (later than `from` if older ones were removed), the number of messages before it, and the events.
    pub(super) fn places(
        &mut self,
        shown: &ShownHistory,
        group: GroupId,
        room: RoomId,
        from: Position,
        count: usize,
    ) -> Result<(Position, Seq, Vec<ItemPlace>), ReadTrouble> {
        let (memory, _) = self.rooms.first(room);
        if from < memory
            && let Some((indexed, row)) = self.last_row(&shown.indexed, room, |row| row.position < from)?
            && from.0 - row.position.0 <= u64::from(row.items)
        {
            let skipped = (from.0 - row.position.0 - 1) as u32;
            let before = self.index_file(indexed.segment, |file| file.messages_before(&row, skipped))?;
            let before = Seq(row.messages.0 + u64::from(before));
            let items = self.index_file(indexed.segment, |file| file.items(&row, skipped, count))?;
            let mut messages = before.0;
            let places = items.iter().zip(from.0..).map(|(item, position)| {
                messages += u64::from(item.message);
                ItemPlace {
                    position: Position(position),
                    seq: Seq(if item.message { messages } else { 0 }),
                    group,
                    index: item.index,
                    part: item.part,
                }
            });
            return Ok((from, before, places.collect()));
        }
        let from = from.max(memory);
        let places = self.rooms.range(room, from, count);
        Ok((from, self.rooms.messages_before(room, from), places))
    }

    /// Binary searches for the last segment whose row for the room satisfies `holds`. Segments from before the room
    /// existed count as satisfying it.
    fn last_row(
        &mut self,
        indexed: &[IndexedSegment],
        room: RoomId,
        holds: impl Fn(&RoomRow) -> bool,
    ) -> Result<Option<(IndexedSegment, RoomRow)>, ReadTrouble> {
        let (mut low, mut high) = (0, indexed.len());
        let mut found = None;
        while low < high {
            let middle = low.midpoint(high);
            let row = self.row(indexed[middle], room)?;
            if row.as_ref().is_none_or(&holds) {
                found = row.map(|row| (indexed[middle], row));
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok(found)
    }

    pub(super) fn row(&mut self, indexed: IndexedSegment, room: RoomId) -> Result<Option<RoomRow>, ReadTrouble> {
        self.index_file(indexed.segment, |file| file.room(room))
    }

    /// Locates the entries of these events, stopping at the first that is not written locally: a leader may apply
    /// entries that only other servers have on disk. Corruption after the first event just ends the list.
    fn locate(&mut self, places: &[&ItemPlace]) -> Result<Vec<WantedEntry>, ReadTrouble> {
        let looked: Vec<Lookup> = {
            let index = self.entries.read();
            let look = |place: &&ItemPlace| index.look(place.group, place.index, place.index, 1);
            places.iter().map(look).collect()
        };
        let mut wanted = Vec::new();
        for (place, looked) in places.iter().zip(looked) {
            let LogIndex(index) = place.index;
            match self.spots(looked, LogIndex(index), LogIndex(index), 1) {
                Ok(spots) => match spots.first() {
                    Some(&spot) => wanted.push(self.wanted(place, spot)),
                    None => break,
                },
                Err(trouble @ ReadTrouble::Damaged { .. }) if wanted.is_empty() => return Err(trouble),
                Err(ReadTrouble::Damaged { .. }) => break,
                Err(trouble) => return Err(trouble),
            }
        }
        Ok(wanted)
    }

    fn wanted(&self, place: &ItemPlace, spot: Spot) -> WantedEntry {
        WantedEntry { group: place.group, index: place.index, spot }
    }
}

fn is_same_entry(one: &ItemPlace, next: &ItemPlace) -> bool {
    (one.group, one.index) == (next.group, next.index)
}
