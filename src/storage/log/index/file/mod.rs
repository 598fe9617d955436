//! The index file of a full segment, `log/<LSN>.idx`: the positions of its entries and the room events they produced.
//! It is written once all of the segment's entries are applied. Rows have a fixed width, so a page of history can be
//! found by binary search.
//!
//! ```text
//! block 0, 4096 bytes:
//!  0 8 bytes "SYNCIDX\n"    16 u64 segment base LSN          40 u64 first entry   72 u64 relocated entries
//!  8 u32 version: 2         24 u64 segment size              48 u64 last entry    80 u64 rooms
//! 12 u32 checksum           32 u32 group, u32 0              56 u64 digest        88 u64 events
//!                                                            64 u64 log age in ms
//! then blocks of 4096 bytes, each: u32 checksum, u32 messages, 4088 bytes of
//!  positions  u32 per entry: (position − segment base) / 8, or FFFFFFFF if relocated     1022 per block
//!  relocated  u64 entry, u64 position                                                     255
//!  rooms      u64 room, u64 position and u64 messages before the segment,                 127
//!             u32 number of events, u32 index of the first event
//!  events     u32 per event, grouped by room: bit 0 set for a message,                   1022
//!             6 bits command number within the entry, 25 bits entry − first entry
//! ```
//!
//! Each kind of row starts in a new block. The *messages* field is used only in event blocks. If a room's events
//! continue from the previous block, the field holds the number of that room's messages in earlier blocks. Each
//! checksum covers the rest of its block; see [`crate::storage::log::checked_file`].

mod rewrite;
mod writer;

#[cfg(test)]
mod tests;

pub(in crate::storage::log) use rewrite::copy_index_file;
pub use rewrite::rewrite_index_file;
pub use writer::IndexFileWriter;

use super::blocks::{BLOCK, BLOCK_HEADER_BYTES, Blocks, header_checksum};
use super::entries::IndexedSegment;
use super::rooms::unpack;
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::checked_file::{FileError, u32_at, u64_at};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::segment::record::ALIGNMENT;
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Part, Position, RoomId, Seq};

/// The current file format version.
pub const VERSION: u32 = 2;
/// The previous format version, which can still be read. It stores no command numbers, so each event belongs to the
/// first command of its entry.
const VERSION_1: u32 = 1;

const MAGIC: &[u8; 8] = b"SYNCIDX\n";
const SUFFIX: &str = ".idx";
const POSITION_BYTES: usize = 4;
const POSITIONS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / POSITION_BYTES) as u64;
const RELOCATION_BYTES: usize = 16;
const RELOCATIONS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / RELOCATION_BYTES) as u64;
const ROOM_BYTES: usize = 32;
const ROOMS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / ROOM_BYTES) as u64;
const EVENT_BYTES: usize = 4;
const EVENTS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / EVENT_BYTES) as u64;
/// The position value for an entry that is now stored in another segment, because a fill record restored it there.
const RELOCATED: u32 = u32::MAX;

/// Returns the path, relative to the data directory, of the index file for the segment at `base`.
#[must_use]
pub fn file_name(base: Lsn) -> String {
    format!("{DIR_NAME}/{:020}{SUFFIX}", base.0)
}

/// Parses the segment's base position from a file name without its directory. Returns `None` if it is not an index file
/// name.
#[must_use]
pub fn base_of(name: &str) -> Option<Lsn> {
    let digits = name.strip_suffix(SUFFIX)?;
    let is_valid = digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit());
    if is_valid { digits.parse().ok().map(Lsn) } else { None }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexFileHeader {
    pub indexed: IndexedSegment,
    /// The state digest after the last entry, or 0 if unknown.
    pub digest: u64,
    /// The timestamp of the segment's last entry on the log's monotonic clock (the log age), in milliseconds.
    pub age_ms: u64,
    relocated: u64,
    rooms: u64,
    items: u64,
    version: u32,
}

/// A room's row in an index file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RoomRow {
    pub room: RoomId,
    /// The position of the room's last event before the segment.
    pub position: Position,
    /// The message number of the room's last message before the segment.
    pub messages: Seq,
    pub items: u32,
    /// The index of the room's first event among all events in the file.
    start: u32,
}

/// An event's row in an index file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexFileEvent {
    pub index: LogIndex,
    /// The command within the entry that produced the event.
    pub part: Part,
    pub message: bool,
}

#[derive(Debug)]
pub struct IndexFile<F> {
    header: IndexFileHeader,
    blocks: Blocks<F>,
}

impl IndexFileHeader {
    fn entries(&self) -> u64 {
        (self.indexed.last.0 + 1).saturating_sub(self.indexed.first.0)
    }

    /// Returns the first block of each of the four kinds of rows, followed by the total number of blocks.
    fn starts(&self) -> [u64; 5] {
        let positions = 1;
        let relocated = positions + self.entries().div_ceil(POSITIONS_PER_BLOCK);
        let rooms = relocated + self.relocated.div_ceil(RELOCATIONS_PER_BLOCK);
        let events = rooms + self.rooms.div_ceil(ROOMS_PER_BLOCK);
        [positions, relocated, rooms, events, events + self.items.div_ceil(EVENTS_PER_BLOCK)]
    }

    fn parse(bytes: &[u8], directory: DirectoryId, segment: Segment, size: u64) -> Result<IndexFileHeader, FileError> {
        let name = file_name(segment.base);
        let bad = |offset, text: &str| Err(FileError::damaged(&name, offset, text));
        if bytes.get(..8) != Some(MAGIC) {
            return bad(0, "not an index file");
        }
        if header_checksum(directory, segment.base, bytes) != u32_at(bytes, 12) {
            return bad(0, "invalid header");
        }
        let version = u32_at(bytes, 8);
        if !(VERSION_1..=VERSION).contains(&version) {
            return Err(FileError::Newer { file: name });
        }
        let stored = Segment { base: Lsn(u64_at(bytes, 16)), size: u64_at(bytes, 24) };
        if stored != segment {
            return bad(16, "the index file is for a segment of a different size");
        }
        let header = IndexFileHeader {
            indexed: IndexedSegment {
                segment,
                group: GroupId(u32_at(bytes, 32)),
                first: LogIndex(u64_at(bytes, 40)),
                last: LogIndex(u64_at(bytes, 48)),
            },
            digest: u64_at(bytes, 56),
            age_ms: u64_at(bytes, 64),
            relocated: u64_at(bytes, 72),
            rooms: u64_at(bytes, 80),
            items: u64_at(bytes, 88),
            version,
        };
        let (first, last) = (header.indexed.first.0, header.indexed.last.0);
        let possible = segment.size / RECORD_HEADER_BYTES as u64;
        if first == 0 || last == u64::MAX || last + 1 < first || header.entries() > possible {
            return bad(40, "invalid entry range");
        }
        // These bounds ensure that no later sum overflows.
        if header.relocated > header.entries() || header.rooms > size || header.items > u64::from(u32::MAX) {
            return bad(72, "row count out of range");
        }
        if header.starts()[4].checked_mul(BLOCK as u64) != Some(size) {
            return bad(size, "the file length does not match the header");
        }
        Ok(header)
    }
}

impl<F: DiskFile> IndexFile<F> {
    /// # Errors
    /// [`FileError`] if the file is missing or corrupt, or belongs to another segment or directory.
    pub fn open<D: Disk<File = F>>(
        disk: &D,
        directory: DirectoryId,
        segment: Segment,
    ) -> Result<IndexFile<F>, FileError> {
        let name = file_name(segment.base);
        let file = disk.open(&name).map_err(FileError::io(&name, 0))?;
        let size = file.size().map_err(FileError::io(&name, 0))?;
        let mut bytes = vec![0; BLOCK];
        file.read_at(&mut bytes, 0).map_err(FileError::io(&name, 0))?;
        let header = IndexFileHeader::parse(&bytes, directory, segment, size)?;
        Ok(IndexFile { header, blocks: Blocks::new(file, name, directory, segment.base) })
    }

    #[must_use]
    pub fn header(&self) -> &IndexFileHeader {
        &self.header
    }

    /// Reads and verifies the whole file.
    ///
    /// # Errors
    /// [`FileError`]: the first error found.
    pub fn verify(&mut self) -> Result<(), FileError> {
        let IndexedSegment { first, last, .. } = self.header.indexed;
        let mut from = first;
        while from <= last {
            let positions = self.positions(from, POSITIONS_PER_BLOCK as usize)?;
            from.0 += positions.len() as u64;
        }
        let (mut before, mut next) = (None, 0);
        for number in 0..self.header.rooms {
            let row = self.row(number)?;
            if before >= Some(row.room) || u64::from(row.start) != next {
                return Err(self.corrupt_row(number, "rooms are out of order"));
            }
            (before, next) = (Some(row.room), next + u64::from(row.items));
            let mut at = 0;
            while at < row.items {
                let events = self.events(&row, at, EVENTS_PER_BLOCK as usize)?;
                at += events.len() as u32;
            }
        }
        if next != self.header.items {
            return Err(self.corrupt_row(0, "events do not belong to any room"));
        }
        Ok(())
    }

    /// Returns the positions of up to `count` entries starting at `from`. The result is empty if `from` is not in the
    /// segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn positions(&mut self, from: LogIndex, count: usize) -> Result<Vec<Lsn>, FileError> {
        let IndexedSegment { segment, first, last, .. } = self.header.indexed;
        if from < first || from > last {
            return Ok(Vec::new());
        }
        let to = last.0.min(from.0.saturating_add(count as u64).saturating_sub(1));
        let mut positions = Vec::new();
        for index in from.0..=to {
            let at = index - first.0;
            let number = self.header.starts()[0] + at / POSITIONS_PER_BLOCK;
            let offset = BLOCK_HEADER_BYTES + (at % POSITIONS_PER_BLOCK) as usize * POSITION_BYTES;
            let place = u32_at(self.block(number)?, offset);
            let lsn = match place {
                RELOCATED => self.relocated(LogIndex(index))?,
                place => {
                    let within = u64::from(place) * ALIGNMENT;
                    if within >= segment.size {
                        return Err(self.corrupt(number, "an entry offset is outside the segment"));
                    }
                    Lsn(segment.base.0 + within)
                }
            };
            positions.push(lsn);
        }
        Ok(positions)
    }

    /// Returns the position of an entry that was restored by a fill record in another segment.
    fn relocated(&mut self, index: LogIndex) -> Result<Lsn, FileError> {
        let start = self.header.starts()[1];
        let (mut low, mut high) = (0, self.header.relocated);
        while low < high {
            let middle = low.midpoint(high);
            let block = self.block(start + middle / RELOCATIONS_PER_BLOCK)?;
            let at = BLOCK_HEADER_BYTES + (middle % RELOCATIONS_PER_BLOCK) as usize * RELOCATION_BYTES;
            match u64_at(block, at).cmp(&index.0) {
                std::cmp::Ordering::Less => low = middle + 1,
                std::cmp::Ordering::Greater => high = middle,
                std::cmp::Ordering::Equal => return Ok(Lsn(u64_at(block, at + 8))),
            }
        }
        Err(self.corrupt(start, "an entry's location is missing"))
    }

    /// Returns a room's row, or `None` if the room had no events by the end of the segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn room(&mut self, room: RoomId) -> Result<Option<RoomRow>, FileError> {
        let (mut low, mut high) = (0, self.header.rooms);
        while low < high {
            let middle = low.midpoint(high);
            let row = self.row(middle)?;
            match row.room.cmp(&room) {
                std::cmp::Ordering::Less => low = middle + 1,
                std::cmp::Ordering::Greater => high = middle,
                std::cmp::Ordering::Equal => return Ok(Some(row)),
            }
        }
        Ok(None)
    }

    /// Returns the room row at this index. Rows are sorted by room.
    fn row(&mut self, number: u64) -> Result<RoomRow, FileError> {
        let start = self.header.starts()[2];
        let block = self.block(start + number / ROOMS_PER_BLOCK)?;
        let at = BLOCK_HEADER_BYTES + (number % ROOMS_PER_BLOCK) as usize * ROOM_BYTES;
        let row = RoomRow {
            room: RoomId(u64_at(block, at)),
            position: Position(u64_at(block, at + 8)),
            messages: Seq(u64_at(block, at + 16)),
            items: u32_at(block, at + 24),
            start: u32_at(block, at + 28),
        };
        let events = u64::from(row.start) + u64::from(row.items);
        let end = row.position.0.checked_add(u64::from(row.items));
        if events > self.header.items || end.is_none() || row.messages.0 > row.position.0 {
            return Err(self.corrupt_row(number, "invalid event range for a room"));
        }
        Ok(row)
    }

    /// Returns (room, last position, last message number) for all rooms at the end of the segment, sorted by room.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn rooms_after(&mut self) -> Result<Vec<(RoomId, Position, Seq)>, FileError> {
        let mut rooms = Vec::new();
        for number in 0..self.header.rooms {
            let row = self.row(number)?;
            let messages = row.messages.0 + u64::from(self.messages_before(&row, row.items)?);
            rooms.push((row.room, Position(row.position.0 + u64::from(row.items)), Seq(messages)));
        }
        Ok(rooms)
    }

    /// Returns up to `count` of a room's events, starting at `from` (zero-based within the segment).
    ///
    /// # Errors
    /// [`FileError`].
    pub fn events(&mut self, row: &RoomRow, from: u32, count: usize) -> Result<Vec<IndexFileEvent>, FileError> {
        let mut events = Vec::new();
        let Some(mut left) = row.items.checked_sub(from).map(|left| (left as usize).min(count)) else {
            return Ok(events);
        };
        let mut slot = u64::from(row.start) + u64::from(from);
        while left > 0 {
            let within = slot % EVENTS_PER_BLOCK;
            let step = left.min((EVENTS_PER_BLOCK - within) as usize);
            let number = self.header.starts()[3] + slot / EVENTS_PER_BLOCK;
            for at in 0..step {
                let value = u32_at(self.block(number)?, BLOCK_HEADER_BYTES + (within as usize + at) * EVENT_BYTES);
                events.push(self.event(number, value)?);
            }
            slot += step as u64;
            left -= step;
        }
        Ok(events)
    }

    fn event(&self, number: u64, value: u32) -> Result<IndexFileEvent, FileError> {
        let place = u64::from(value >> 1);
        let (LogIndex(within), part) = match self.header.version {
            VERSION_1 => (LogIndex(place), Part(0)),
            _ => unpack(place),
        };
        if within >= self.header.entries() {
            return Err(self.corrupt(number, "an event refers to an entry outside this segment"));
        }
        Ok(IndexFileEvent { index: LogIndex(self.header.indexed.first.0 + within), part, message: value & 1 == 1 })
    }

    /// Returns the number of messages among the room's first `count` events in the segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn messages_before(&mut self, row: &RoomRow, count: u32) -> Result<u32, FileError> {
        let count = count.min(row.items);
        if count == 0 {
            return Ok(0);
        }
        let (number, from) = self.block_of(row, count - 1);
        let before = self.carried(row, number)?;
        let events = self.events(row, from, (count - from) as usize)?;
        Ok(before.saturating_add(events.iter().filter(|event| event.message).count() as u32))
    }

    /// Finds the room's `nth` message in the segment, counting from 1, and returns its zero-based index among the
    /// room's events in the segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn message(&mut self, row: &RoomRow, nth: u64) -> Result<Option<u32>, FileError> {
        let Some((number, from)) =
            self.last_block(row, |file, number, _| Ok(u64::from(file.carried(row, number)?) < nth))?
        else {
            return Ok(None);
        };
        let mut left = nth - u64::from(self.carried(row, number)?);
        for (at, event) in (from..).zip(self.events(row, from, EVENTS_PER_BLOCK as usize)?) {
            left -= u64::from(event.message);
            if left == 0 {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }

    /// Returns how many of the room's events in the segment come from entries up to `index`.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn events_up_to(&mut self, row: &RoomRow, index: LogIndex) -> Result<u32, FileError> {
        let found = self.last_block(row, |file, _, from| {
            let first = file.events(row, from, 1)?;
            Ok(first.first().is_some_and(|event| event.index <= index))
        })?;
        let Some((_, from)) = found else { return Ok(0) };
        let events = self.events(row, from, EVENTS_PER_BLOCK as usize)?;
        let up_to = events.iter().take_while(|event| event.index <= index).count();
        Ok(from + up_to as u32)
    }

    /// Uses binary search to find the last of the room's event blocks that satisfies `predicate`. Returns the block
    /// number and the index of the room's first event in that block.
    fn last_block(
        &mut self,
        row: &RoomRow,
        mut predicate: impl FnMut(&mut Self, u64, u32) -> Result<bool, FileError>,
    ) -> Result<Option<(u64, u32)>, FileError> {
        if row.items == 0 {
            return Ok(None);
        }
        let (first, last) = (self.block_of(row, 0).0, self.block_of(row, row.items - 1).0);
        let (mut low, mut high) = (first, last + 1);
        while low < high {
            let middle = low.midpoint(high);
            let from = self.first_in(row, middle);
            if predicate(self, middle, from)? {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok((low > first).then(|| (low - 1, self.first_in(row, low - 1))))
    }

    /// Returns the block containing a room's event, and the index of the room's first event in that block.
    fn block_of(&self, row: &RoomRow, event: u32) -> (u64, u32) {
        let number = self.header.starts()[3] + (u64::from(row.start) + u64::from(event)) / EVENTS_PER_BLOCK;
        (number, self.first_in(row, number))
    }

    /// Returns the index of the room's first event in a block.
    fn first_in(&self, row: &RoomRow, number: u64) -> u32 {
        let slot = (number - self.header.starts()[3]) * EVENTS_PER_BLOCK;
        slot.saturating_sub(u64::from(row.start)) as u32
    }

    /// Returns how many of the room's messages are in the blocks before block `number`.
    fn carried(&mut self, row: &RoomRow, number: u64) -> Result<u32, FileError> {
        if self.first_in(row, number) == 0 {
            return Ok(0);
        }
        Ok(u32_at(self.block(number)?, 4))
    }

    fn block(&mut self, number: u64) -> Result<&[u8], FileError> {
        self.blocks.get(number)
    }

    fn corrupt(&self, number: u64, text: &str) -> FileError {
        self.blocks.corrupt(number, text)
    }

    fn corrupt_row(&self, number: u64, text: &str) -> FileError {
        self.corrupt(self.header.starts()[2] + number / ROOMS_PER_BLOCK, text)
    }
}
