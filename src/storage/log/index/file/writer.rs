//! Writes an index file. Entries and events are added in log order and buffered in memory, at about 8 bytes per entry,
//! until the whole file is written.

use std::collections::BTreeMap;
use std::io;

use super::{
    EVENT_BYTES, EVENTS_PER_BLOCK, IndexFileHeader, MAGIC, RELOCATED, RELOCATION_BYTES, ROOM_BYTES, VERSION, file_name,
};
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::{self, put_u32, put_u64};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::index::blocks::{BLOCK_HEADER_BYTES, BlockWriter, header_checksum, zeroed_block};
use crate::storage::log::index::entries::IndexedSegment;
use crate::storage::log::index::rooms::{pack, unpack};
use crate::storage::log::segment::Segment;
use crate::storage::log::segment::record::ALIGNMENT;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Position, RoomId, Seq};

/// An unfinished index file.
#[derive(Clone, Debug)]
pub struct IndexFileWriter {
    segment: Segment,
    group: GroupId,
    first: LogIndex,
    positions: Vec<u32>,
    relocated: Vec<(LogIndex, Lsn)>,
    rooms: BTreeMap<RoomId, RoomRows>,
    events: u64,
}

#[derive(Clone, Debug)]
struct RoomRows {
    /// The position of the room's last event before the segment.
    position: Position,
    messages: Seq,
    /// The room's events in the segment.
    events: Vec<u32>,
    count: u64,
}

impl IndexFileWriter {
    /// Starts an index file. `first` is the segment's first entry that was not overwritten, or the group's next index
    /// if there is no such entry. `rooms` lists (room, last position, last message number) for all rooms with events
    /// before the segment.
    #[must_use]
    pub fn new(
        segment: Segment,
        group: GroupId,
        first: LogIndex,
        rooms: impl IntoIterator<Item = (RoomId, Position, Seq)>,
    ) -> IndexFileWriter {
        let rooms = rooms.into_iter().filter(|&(_, position, _)| position > Position(0));
        let rooms = rooms.map(|(room, position, messages)| {
            let row = RoomRows { position, messages, events: Vec::new(), count: 0 };
            (room, row)
        });
        IndexFileWriter {
            segment,
            group,
            first,
            positions: Vec::new(),
            relocated: Vec::new(),
            rooms: rooms.collect(),
            events: 0,
        }
    }

    /// Adds the next entry and its position. The position is in a later segment if the entry was restored by a fill
    /// record.
    ///
    /// # Panics
    /// If the entry is out of order or the position is not aligned.
    pub fn entry(&mut self, index: LogIndex, lsn: Lsn) {
        assert_eq!(index.0, self.first.0 + self.positions.len() as u64, "entries of a segment must be contiguous");
        assert!(lsn.0.is_multiple_of(ALIGNMENT), "records must be aligned");
        if lsn >= self.segment.base && lsn < self.segment.end() {
            let slot = (lsn.0 - self.segment.base.0) / ALIGNMENT;
            assert!(slot < u64::from(RELOCATED), "segments must be smaller than 32 GiB");
            self.positions.push(slot as u32);
        } else {
            self.positions.push(RELOCATED);
            self.relocated.push((index, lsn));
        }
    }

    /// Adds the next event produced by an entry of the segment.
    ///
    /// # Panics
    /// If events are missing or out of order.
    pub fn event(&mut self, event: &EventRef) {
        let room = self.rooms.entry(event.room).or_insert(RoomRows {
            position: Position(0),
            messages: Seq(0),
            events: Vec::new(),
            count: 0,
        });
        let next = room.position.0 + room.events.len() as u64 + 1;
        assert_eq!(event.position.0, next, "room events must be added in order");
        let message = event.seq != Seq(0);
        room.count += u64::from(message);
        assert!(
            !message || event.seq.0 == room.messages.0 + room.count,
            "message numbers of a room must be contiguous"
        );
        assert!(event.index >= self.first, "event comes from an entry before the segment");
        let slot = pack(LogIndex(event.index.0 - self.first.0), event.part);
        assert!(slot < 1 << 31, "a segment must have fewer than 2^25 entries");
        let value = slot as u32 * 2 + u32::from(message);
        assert!(room.events.last().is_none_or(|&last| u64::from(last >> 1) < slot), "room events must be in log order");
        room.events.push(value);
        self.events += 1;
    }

    /// Returns the last position and message number of each room that has events so far.
    #[must_use]
    pub fn ends(&self) -> BTreeMap<RoomId, (Position, Seq)> {
        let end = |room: &RoomRows| {
            let position = room.position.0 + room.events.len() as u64;
            (Position(position), Seq(room.messages.0 + room.count))
        };
        self.rooms.iter().map(|(&id, room)| (id, end(room))).collect()
    }

    #[must_use]
    pub fn entries(&self) -> usize {
        self.positions.len()
    }

    /// Writes the file durably, replacing any existing file. `digest` is the state digest after the last entry, or 0 if
    /// unknown. `age_ms` is the timestamp of that entry on the log's monotonic clock.
    ///
    /// # Errors
    /// Returns any disk error, leaving an older file unchanged.
    ///
    /// # Panics
    /// If an event comes from an entry that was not added.
    pub fn finish<D: Disk>(
        self,
        disk: &D,
        directory: DirectoryId,
        digest: u64,
        age_ms: u64,
    ) -> io::Result<IndexedSegment> {
        if self.events > u64::from(u32::MAX) {
            return Err(io::Error::other("cannot write index file: the segment has too many events"));
        }
        let header = self.header(digest, age_ms);
        let name = file_name(self.segment.base);
        let temporary = format!("{name}.tmp");
        let file = checked_file::create_or_replace(disk, &temporary)?;
        let mut out = BlockWriter::new(&file, directory, self.segment.base, header_block(&header, directory));
        out.rows(self.positions.iter().map(|slot| slot.to_le_bytes()))?;
        out.rows(self.relocated.iter().map(relocation_row))?;
        out.rows(self.room_rows())?;
        self.write_events(&mut out)?;
        out.flush()?;
        checked_file::commit_file(disk, &file, &temporary, &name)?;
        Ok(header.indexed)
    }

    fn header(&self, digest: u64, age_ms: u64) -> IndexFileHeader {
        let entries = self.positions.len() as u64;
        let events = self.rooms.values().filter_map(|room| room.events.last());
        assert!(
            events.map(|&event| unpack(u64::from(event >> 1)).0.0).max().is_none_or(|last| last < entries),
            "events must come from entries of the segment"
        );
        IndexFileHeader {
            indexed: IndexedSegment {
                segment: self.segment,
                group: self.group,
                first: self.first,
                last: LogIndex(self.first.0 + entries - 1),
            },
            digest,
            age_ms,
            relocated: self.relocated.len() as u64,
            rooms: self.rooms.len() as u64,
            items: self.events,
            version: VERSION,
        }
    }

    fn room_rows(&self) -> impl Iterator<Item = [u8; ROOM_BYTES]> {
        let mut start = 0;
        self.rooms.iter().map(move |(room, row)| {
            let mut bytes = [0; ROOM_BYTES];
            put_u64(&mut bytes, 0, room.0);
            put_u64(&mut bytes, 8, row.position.0);
            put_u64(&mut bytes, 16, row.messages.0);
            put_u32(&mut bytes, 24, row.events.len() as u32);
            put_u32(&mut bytes, 28, start);
            start += row.events.len() as u32;
            bytes
        })
    }

    fn write_events<F: DiskFile>(&self, out: &mut BlockWriter<'_, F>) -> io::Result<()> {
        let (mut block, mut used) = (zeroed_block(), 0);
        for room in self.rooms.values() {
            let mut messages = 0;
            for &event in &room.events {
                if used == EVENTS_PER_BLOCK {
                    out.block(std::mem::replace(&mut block, zeroed_block()))?;
                    used = 0;
                    // Unused if the block begins with a new room.
                    put_u32(&mut block, 4, messages);
                }
                put_u32(&mut block, BLOCK_HEADER_BYTES + used as usize * EVENT_BYTES, event);
                used += 1;
                messages += event & 1;
            }
        }
        if used > 0 {
            out.block(block)?;
        }
        Ok(())
    }
}

fn relocation_row(&(index, lsn): &(LogIndex, Lsn)) -> [u8; RELOCATION_BYTES] {
    let mut bytes = [0; RELOCATION_BYTES];
    put_u64(&mut bytes, 0, index.0);
    put_u64(&mut bytes, 8, lsn.0);
    bytes
}

fn header_block(header: &IndexFileHeader, directory: DirectoryId) -> Vec<u8> {
    let IndexedSegment { segment, group, first, last } = header.indexed;
    let mut bytes = zeroed_block();
    bytes[..8].copy_from_slice(MAGIC);
    put_u32(&mut bytes, 8, header.version);
    put_u64(&mut bytes, 16, segment.base.0);
    put_u64(&mut bytes, 24, segment.size);
    put_u32(&mut bytes, 32, group.0);
    put_u64(&mut bytes, 40, first.0);
    put_u64(&mut bytes, 48, last.0);
    put_u64(&mut bytes, 56, header.digest);
    put_u64(&mut bytes, 64, header.age_ms);
    put_u64(&mut bytes, 72, header.relocated);
    put_u64(&mut bytes, 80, header.rooms);
    put_u64(&mut bytes, 88, header.items);
    let checksum = header_checksum(directory, segment.base, &bytes);
    put_u32(&mut bytes, 12, checksum);
    bytes
}
