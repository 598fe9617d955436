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
//! Each kind of row starts in a new block. *messages* is used only in event blocks: if a room's events continue from
//! the previous block, it is the number of that room's messages in earlier blocks. A checksum covers the rest of its
//! block; see [`crate::log::checked_file`].

mod renewal;
mod writer;

#[cfg(test)]
mod tests;

pub use renewal::renew;
pub use writer::IndexFileWriter;

use super::blocks::{BLOCK, BLOCK_HEAD, Blocks, head_check};
use super::entries::IndexedSegment;
use super::rooms::unpack;
use crate::limits::RECORD_HEADER_BYTES;
use crate::log::checked_file::{FileError, u32_at, u64_at};
use crate::log::disk::{Disk, DiskFile};
use crate::log::segment::record::ALIGNMENT;
use crate::log::segment::{FOLDER, Segment};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Part, Position, RoomId, Seq};

/// The current file format version.
pub const VERSION: u32 = 2;
/// Version 1 is still readable. All its events come from the first command of their entry.
const ONE_COMMAND: u32 = 1;

const MAGIC: &[u8; 8] = b"SYNCIDX\n";
const SUFFIX: &str = ".idx";
const PLACE: usize = 4;
const PLACES: u64 = ((BLOCK - BLOCK_HEAD) / PLACE) as u64;
const ELSEWHERE: usize = 16;
const ELSEWHERES: u64 = ((BLOCK - BLOCK_HEAD) / ELSEWHERE) as u64;
const ROOM: usize = 32;
const ROOMS: u64 = ((BLOCK - BLOCK_HEAD) / ROOM) as u64;
const ITEM: usize = 4;
const ITEMS: u64 = ((BLOCK - BLOCK_HEAD) / ITEM) as u64;
/// Marks an entry that a fill relocated to another segment.
const MARK: u32 = u32::MAX;

/// Returns the path, relative to the data directory, of the index file for the segment at `base`.
#[must_use]
pub fn file_name(base: Lsn) -> String {
    format!("{FOLDER}/{:020}{SUFFIX}", base.0)
}

/// Parses the segment base from a bare file name. Returns `None` if it is not an index file name.
#[must_use]
pub fn base_of(name: &str) -> Option<Lsn> {
    let digits = name.strip_suffix(SUFFIX)?;
    let clean = digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit());
    if clean { digits.parse().ok().map(Lsn) } else { None }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexFileHead {
    pub indexed: IndexedSegment,
    /// The state digest after the last entry, or 0 if unknown.
    pub digest: u64,
    /// The log age at the last entry, in milliseconds.
    pub age_ms: u64,
    elsewhere: u64,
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
    /// The number of the room's last message before the segment.
    pub messages: Seq,
    pub items: u32,
    /// The index of the room's first event among all events in the file.
    start: u32,
}

/// An event's row in an index file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexFileItem {
    pub index: LogIndex,
    /// The command within the entry that produced the event.
    pub part: Part,
    pub message: bool,
}

#[derive(Debug)]
pub struct IndexFile<F> {
    head: IndexFileHead,
    blocks: Blocks<F>,
}

impl IndexFileHead {
    fn entries(&self) -> u64 {
        (self.indexed.last.0 + 1).saturating_sub(self.indexed.first.0)
    }

    /// Returns the first block of each of the four kinds of rows, followed by the total number of blocks.
    fn starts(&self) -> [u64; 5] {
        let places = 1;
        let elsewhere = places + self.entries().div_ceil(PLACES);
        let rooms = elsewhere + self.elsewhere.div_ceil(ELSEWHERES);
        let items = rooms + self.rooms.div_ceil(ROOMS);
        [places, elsewhere, rooms, items, items + self.items.div_ceil(ITEMS)]
    }

    fn parse(bytes: &[u8], directory: DirectoryId, segment: Segment, size: u64) -> Result<IndexFileHead, FileError> {
        let name = file_name(segment.base);
        let bad = |offset, text: &str| Err(FileError::damaged(&name, offset, text));
        if bytes.get(..8) != Some(MAGIC) {
            return bad(0, "not an index file");
        }
        if head_check(directory, segment.base, bytes) != u32_at(bytes, 12) {
            return bad(0, "invalid header");
        }
        let version = u32_at(bytes, 8);
        if !(ONE_COMMAND..=VERSION).contains(&version) {
            return Err(FileError::Newer { file: name });
        }
        let theirs = Segment { base: Lsn(u64_at(bytes, 16)), size: u64_at(bytes, 24) };
        if theirs != segment {
            return bad(16, "the index file is for a segment of a different size");
        }
        let head = IndexFileHead {
            indexed: IndexedSegment {
                segment,
                group: GroupId(u32_at(bytes, 32)),
                first: LogIndex(u64_at(bytes, 40)),
                last: LogIndex(u64_at(bytes, 48)),
            },
            digest: u64_at(bytes, 56),
            age_ms: u64_at(bytes, 64),
            elsewhere: u64_at(bytes, 72),
            rooms: u64_at(bytes, 80),
            items: u64_at(bytes, 88),
            version,
        };
        let (first, last) = (head.indexed.first.0, head.indexed.last.0);
        let possible = segment.size / RECORD_HEADER_BYTES as u64;
        if first == 0 || last == u64::MAX || last + 1 < first || head.entries() > possible {
            return bad(40, "invalid entry range");
        }
        // These bounds ensure that no later sum overflows.
        if head.elsewhere > head.entries() || head.rooms > size || head.items > u64::from(u32::MAX) {
            return bad(72, "row count out of range");
        }
        if head.starts()[4].checked_mul(BLOCK as u64) != Some(size) {
            return bad(size, "the file length does not match the header");
        }
        Ok(head)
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
        let head = IndexFileHead::parse(&bytes, directory, segment, size)?;
        Ok(IndexFile { head, blocks: Blocks::new(file, name, directory, segment.base) })
    }

    #[must_use]
    pub fn head(&self) -> &IndexFileHead {
        &self.head
    }

    /// Reads and verifies the whole file.
    ///
    /// # Errors
    /// [`FileError`]: the first error found.
    pub fn verify(&mut self) -> Result<(), FileError> {
        let IndexedSegment { first, last, .. } = self.head.indexed;
        let mut from = first;
        while from <= last {
            let places = self.places(from, PLACES as usize)?;
            from.0 += places.len() as u64;
        }
        let (mut before, mut next) = (None, 0);
        for number in 0..self.head.rooms {
            let row = self.row(number)?;
            if before >= Some(row.room) || u64::from(row.start) != next {
                return Err(self.wrong_row(number, "rooms are out of order"));
            }
            (before, next) = (Some(row.room), next + u64::from(row.items));
            let mut at = 0;
            while at < row.items {
                let items = self.items(&row, at, ITEMS as usize)?;
                at += items.len() as u32;
            }
        }
        if next != self.head.items {
            return Err(self.wrong_row(0, "events do not belong to any room"));
        }
        Ok(())
    }

    /// Returns the positions of up to `count` entries starting at `from`, or none if `from` is not in the segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn places(&mut self, from: LogIndex, count: usize) -> Result<Vec<Lsn>, FileError> {
        let IndexedSegment { segment, first, last, .. } = self.head.indexed;
        if from < first || from > last {
            return Ok(Vec::new());
        }
        let to = last.0.min(from.0.saturating_add(count as u64).saturating_sub(1));
        let mut places = Vec::new();
        for index in from.0..=to {
            let at = index - first.0;
            let number = self.head.starts()[0] + at / PLACES;
            let offset = BLOCK_HEAD + (at % PLACES) as usize * PLACE;
            let place = u32_at(self.block(number)?, offset);
            let lsn = match place {
                MARK => self.elsewhere(LogIndex(index))?,
                place => {
                    let within = u64::from(place) * ALIGNMENT;
                    if within >= segment.size {
                        return Err(self.wrong(number, "an entry offset is outside the segment"));
                    }
                    Lsn(segment.base.0 + within)
                }
            };
            places.push(lsn);
        }
        Ok(places)
    }

    /// Returns the position of an entry that a fill relocated to another segment.
    fn elsewhere(&mut self, index: LogIndex) -> Result<Lsn, FileError> {
        let start = self.head.starts()[1];
        let (mut low, mut high) = (0, self.head.elsewhere);
        while low < high {
            let middle = low.midpoint(high);
            let block = self.block(start + middle / ELSEWHERES)?;
            let at = BLOCK_HEAD + (middle % ELSEWHERES) as usize * ELSEWHERE;
            match u64_at(block, at).cmp(&index.0) {
                std::cmp::Ordering::Less => low = middle + 1,
                std::cmp::Ordering::Greater => high = middle,
                std::cmp::Ordering::Equal => return Ok(Lsn(u64_at(block, at + 8))),
            }
        }
        Err(self.wrong(start, "an entry's location is missing"))
    }

    /// Returns a room's row, or `None` if the room had no events by the end of the segment.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn room(&mut self, room: RoomId) -> Result<Option<RoomRow>, FileError> {
        let (mut low, mut high) = (0, self.head.rooms);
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
        let start = self.head.starts()[2];
        let block = self.block(start + number / ROOMS)?;
        let at = BLOCK_HEAD + (number % ROOMS) as usize * ROOM;
        let row = RoomRow {
            room: RoomId(u64_at(block, at)),
            position: Position(u64_at(block, at + 8)),
            messages: Seq(u64_at(block, at + 16)),
            items: u32_at(block, at + 24),
            start: u32_at(block, at + 28),
        };
        let items = u64::from(row.start) + u64::from(row.items);
        let end = row.position.0.checked_add(u64::from(row.items));
        if items > self.head.items || end.is_none() || row.messages.0 > row.position.0 {
            return Err(self.wrong_row(number, "invalid event range for a room"));
        }
        Ok(row)
    }

    /// Returns (room, last position, last message number) for all rooms at the end of the segment, sorted by room.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn rooms_after(&mut self) -> Result<Vec<(RoomId, Position, Seq)>, FileError> {
        let mut rooms = Vec::new();
        for number in 0..self.head.rooms {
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
    pub fn items(&mut self, row: &RoomRow, from: u32, count: usize) -> Result<Vec<IndexFileItem>, FileError> {
        let mut items = Vec::new();
        let Some(mut left) = row.items.checked_sub(from).map(|left| (left as usize).min(count)) else {
            return Ok(items);
        };
        let mut slot = u64::from(row.start) + u64::from(from);
        while left > 0 {
            let within = slot % ITEMS;
            let step = left.min((ITEMS - within) as usize);
            let number = self.head.starts()[3] + slot / ITEMS;
            for at in 0..step {
                let value = u32_at(self.block(number)?, BLOCK_HEAD + (within as usize + at) * ITEM);
                items.push(self.item(number, value)?);
            }
            slot += step as u64;
            left -= step;
        }
        Ok(items)
    }

    fn item(&self, number: u64, value: u32) -> Result<IndexFileItem, FileError> {
        let place = u64::from(value >> 1);
        let (LogIndex(within), part) = match self.head.version {
            ONE_COMMAND => (LogIndex(place), Part(0)),
            _ => unpack(place),
        };
        if within >= self.head.entries() {
            return Err(self.wrong(number, "an event refers to an entry outside this segment"));
        }
        Ok(IndexFileItem { index: LogIndex(self.head.indexed.first.0 + within), part, message: value & 1 == 1 })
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
        let items = self.items(row, from, (count - from) as usize)?;
        Ok(before.saturating_add(items.iter().filter(|item| item.message).count() as u32))
    }

    /// Returns the event index of the room's `which`-th message in the segment, counting from 1.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn message(&mut self, row: &RoomRow, which: u64) -> Result<Option<u32>, FileError> {
        let Some((number, from)) =
            self.last_block(row, |file, number, _| Ok(u64::from(file.carried(row, number)?) < which))?
        else {
            return Ok(None);
        };
        let mut left = which - u64::from(self.carried(row, number)?);
        for (at, item) in (from..).zip(self.items(row, from, ITEMS as usize)?) {
            left -= u64::from(item.message);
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
    pub fn items_up_to(&mut self, row: &RoomRow, index: LogIndex) -> Result<u32, FileError> {
        let found = self.last_block(row, |file, _, from| {
            let first = file.items(row, from, 1)?;
            Ok(first.first().is_some_and(|item| item.index <= index))
        })?;
        let Some((_, from)) = found else { return Ok(0) };
        let items = self.items(row, from, ITEMS as usize)?;
        let up_to = items.iter().take_while(|item| item.index <= index).count();
        Ok(from + up_to as u32)
    }

    /// Binary searches the room's event blocks for the last one that satisfies `holds`. Returns its number and the
    /// index of the room's first event in it.
    fn last_block(
        &mut self,
        row: &RoomRow,
        mut holds: impl FnMut(&mut Self, u64, u32) -> Result<bool, FileError>,
    ) -> Result<Option<(u64, u32)>, FileError> {
        if row.items == 0 {
            return Ok(None);
        }
        let (first, last) = (self.block_of(row, 0).0, self.block_of(row, row.items - 1).0);
        let (mut low, mut high) = (first, last + 1);
        while low < high {
            let middle = low.midpoint(high);
            let from = self.first_in(row, middle);
            if holds(self, middle, from)? {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok((low > first).then(|| (low - 1, self.first_in(row, low - 1))))
    }

    /// Returns the block containing a room's event, and the index of the room's first event in that block.
    fn block_of(&self, row: &RoomRow, item: u32) -> (u64, u32) {
        let number = self.head.starts()[3] + (u64::from(row.start) + u64::from(item)) / ITEMS;
        (number, self.first_in(row, number))
    }

    /// Returns the index of the room's first event in a block.
    fn first_in(&self, row: &RoomRow, number: u64) -> u32 {
        let slot = (number - self.head.starts()[3]) * ITEMS;
        slot.saturating_sub(u64::from(row.start)) as u32
    }

    /// Returns the number of the room's messages in earlier blocks.
    fn carried(&mut self, row: &RoomRow, number: u64) -> Result<u32, FileError> {
        if self.first_in(row, number) == 0 {
            return Ok(0);
        }
        Ok(u32_at(self.block(number)?, 4))
    }

    fn block(&mut self, number: u64) -> Result<&[u8], FileError> {
        self.blocks.get(number)
    }

    fn wrong(&self, number: u64, text: &str) -> FileError {
        self.blocks.wrong(number, text)
    }

    fn wrong_row(&self, number: u64, text: &str) -> FileError {
        self.wrong(self.head.starts()[2] + number / ROOMS, text)
    }
}
