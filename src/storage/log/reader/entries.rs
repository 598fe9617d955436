//! Reads and verifies entries at known positions, up to a byte limit. Adjacent entries are fetched with one read.

use std::io;
use std::ops::Range;

use super::{EntryLocation, LogReader, ReadError, WantedEntry};
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, Hole};
use crate::limits::{CORRUPTION_LOOKAHEAD, READ_BYTES_MAX, READ_GAP_BYTES, READ_WINDOW_BYTES, RECORD_HEADER_BYTES};
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::Lookup;
use crate::storage::log::segment::Segment;
use crate::storage::log::segment::record::{self, Header, ParsedRecord, RecordKind};
use crate::types::{Blob, GroupId, LogIndex, Lsn, Term};

/// How many bytes to read for the last requested record, whose length is not known in advance. Most records are shorter
/// than this.
const RECORD_BYTES_ESTIMATE: u64 = 2048;

/// The entries collected for a response so far.
#[derive(Debug)]
pub(super) struct EntryBatch {
    entries: Vec<Entry>,
    limit: usize,
    bytes: usize,
}

impl EntryBatch {
    pub fn new(bytes_max: usize) -> EntryBatch {
        EntryBatch { entries: Vec::new(), limit: bytes_max.min(READ_BYTES_MAX), bytes: 0 }
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn entries(self) -> Vec<Entry> {
        self.entries
    }

    fn is_full(&self) -> bool {
        self.bytes >= self.limit && !self.entries.is_empty()
    }

    fn push(&mut self, header: &Header, payload: &[u8]) {
        self.entries.push(Entry {
            index: header.index,
            term: header.term,
            kind: header.entry_kind,
            payload: Blob::new(payload),
        });
    }

    /// Handles a read error. If it reports corruption and some entries were already collected, returns those entries.
    /// Otherwise returns the error.
    pub fn or_error(self, error: ReadError) -> Result<EntryBatch, ReadError> {
        match error {
            ReadError::Corrupt { .. } if !self.entries.is_empty() => Ok(self),
            error => Err(error),
        }
    }
}

/// What was found at an entry's position.
enum FoundRecord {
    /// The entry, and the range of its payload in the buffer.
    Entry(Header, Range<usize>),
    /// No valid record for the entry was found. Holds the segment that should contain it and, if the record header is
    /// valid, the entry's term.
    Bad(Option<Segment>, Option<Term>),
}

impl<D: Disk> LogReader<D> {
    /// Checks whether entry `index` follows the entry whose running checksum is `before`. A match confirms that all
    /// earlier entries are correct. Returns `Some(false)` if the checksums do not match or one of them is unknown, and
    /// `None` if the entry is unreadable. The entry is read from position `at` if given, and is otherwise looked up in
    /// the entry index.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn follows(
        &mut self,
        group: GroupId,
        index: LogIndex,
        at: Option<Lsn>,
        before: u32,
    ) -> io::Result<Option<bool>> {
        let lookup = match at {
            Some(lsn) => Lookup::Places(vec![lsn]),
            None => self.entries.read().lookup(group, index, index, 1),
        };
        let mut buffer = ReadBuffer::default();
        let found = self.entry_locations(lookup, index, index, 1).and_then(|locations| {
            let wanted = locations.into_iter().map(|spot| WantedEntry { group, index, location: spot });
            self.find(&mut buffer, &wanted.collect::<Vec<_>>(), 0)
        });
        match found {
            Ok(FoundRecord::Entry(header, range)) => {
                let payload = buffer.bytes.get(range).unwrap_or_default();
                let checksum = chain(before, header.term, index, header.entry_kind, payload);
                Ok(Some(before != 0 && header.chain == checksum))
            }
            Err(ReadError::Io(error)) => Err(error),
            _ => Ok(None),
        }
    }

    /// Reads the `wanted` entries into `batch`. Returns false if it stopped early, at the batch's byte limit or at an
    /// unreadable entry. An empty batch always accepts one entry, and an error is returned if that entry is unreadable.
    pub(super) fn fetch(&mut self, wanted: &[WantedEntry], batch: &mut EntryBatch) -> Result<bool, ReadError> {
        let mut buffer = ReadBuffer::default();
        for at in 0..wanted.len() {
            // Avoid a wasted read once the limit is reached.
            if batch.is_full() {
                return Ok(false);
            }
            let left = batch.limit - batch.bytes.min(batch.limit);
            match self.find(&mut buffer, &wanted[at..], left)? {
                FoundRecord::Entry(header, range) => {
                    batch.bytes += range.len();
                    if batch.bytes > batch.limit && batch.len() > 0 {
                        return Ok(false);
                    }
                    batch.push(&header, buffer.bytes.get(range).unwrap_or_default());
                }
                FoundRecord::Bad(..) if batch.len() > 0 => return Ok(false),
                FoundRecord::Bad(segment, term) => {
                    return Err(self.corruption_error(&mut buffer, &wanted[at..], segment, term));
                }
            }
        }
        Ok(true)
    }

    /// Builds the error for an unreadable entry. The error also lists unreadable entries shortly after it, so that a
    /// single request to another server can fetch them all.
    fn corruption_error(
        &mut self,
        buffer: &mut ReadBuffer,
        wanted: &[WantedEntry],
        segment: Option<Segment>,
        term: Option<Term>,
    ) -> ReadError {
        let Some(first) = wanted.first() else {
            return ReadError::SegmentRemoved;
        };
        let (location, near) = match first.location {
            EntryLocation::At(lsn) => (lsn, "at"),
            EntryLocation::Hole(lsn) => (lsn, "at or after"),
        };
        let location = segment.map_or("the log".to_owned(), |segment| {
            format!("{} {near} offset {}", segment.file(), location.0 - segment.base.0)
        });
        let description = format!("{location}: entry {} of group {} is unreadable", first.index, first.group);
        let index = first.index;
        let mut holes = vec![Hole { index, term }];
        let from = buffer.read;
        for at in 1..wanted.len().min(CORRUPTION_LOOKAHEAD) {
            if buffer.read - from > READ_WINDOW_BYTES {
                break;
            }
            match self.find(buffer, &wanted[at..], 0) {
                Ok(FoundRecord::Bad(_, term)) => holes.push(Hole { index: wanted[at].index, term }),
                Ok(FoundRecord::Entry(..)) => {}
                Err(_) => break,
            }
        }
        ReadError::Corrupt { holes, description }
    }

    /// Reads the first entry in `wanted`, and reads ahead by up to about `left` bytes to buffer the entries after it.
    fn find(&mut self, buffer: &mut ReadBuffer, wanted: &[WantedEntry], left: usize) -> Result<FoundRecord, ReadError> {
        let Some(entry) = wanted.first() else {
            return Err(ReadError::SegmentRemoved);
        };
        let (EntryLocation::At(lsn) | EntryLocation::Hole(lsn)) = entry.location;
        let segment = match buffer.segment {
            Some(segment) if lsn >= segment.base && lsn < segment.end() => Some(segment),
            _ => self.entries.read().segment_of(lsn),
        };
        if let EntryLocation::Hole(_) = entry.location {
            return Ok(FoundRecord::Bad(segment, None));
        }
        let segment = segment.ok_or(ReadError::SegmentRemoved)?;
        if !buffer.contains(segment, lsn, RECORD_HEADER_BYTES) {
            self.fill(buffer, segment, lsn, read_length(wanted, segment, left as u64))?;
        }
        let mut parsed = record::parse(buffer.from(lsn), lsn, self.directory);
        if let ParsedRecord::Short(record_size) = parsed {
            let read_length = read_length(wanted, segment, left as u64);
            self.fill(buffer, segment, lsn, read_length.max(record_size as u64))?;
            parsed = record::parse(buffer.from(lsn), lsn, self.directory);
        }
        Ok(match parsed {
            ParsedRecord::Record(header, payload, _) if is_wanted(entry, &header) => {
                let start = (lsn.0 - buffer.start.0) as usize + RECORD_HEADER_BYTES;
                FoundRecord::Entry(header, start..start + payload.len())
            }
            ParsedRecord::BadBody(header, _) if is_wanted(entry, &header) => {
                FoundRecord::Bad(Some(segment), Some(header.term))
            }
            _ => FoundRecord::Bad(Some(segment), None),
        })
    }

    /// Reads `length` bytes starting at `from`, stopping at the end of the segment.
    fn fill(&mut self, buffer: &mut ReadBuffer, segment: Segment, from: Lsn, length: u64) -> Result<(), ReadError> {
        let length = length.min(segment.end().0 - from.0);
        buffer.segment = Some(segment);
        buffer.start = from;
        buffer.read += length;
        buffer.bytes.resize(length as usize, 0);
        let read = self.read_at(segment, &mut buffer.bytes, from);
        if read.is_err() {
            buffer.bytes.clear();
        }
        read
    }
}

fn is_wanted(wanted: &WantedEntry, header: &Header) -> bool {
    matches!(header.kind, RecordKind::Entry | RecordKind::Fill)
        && header.group == wanted.group
        && header.index == wanted.index
}

#[derive(Debug, Default)]
struct ReadBuffer {
    segment: Option<Segment>,
    start: Lsn,
    bytes: Vec<u8>,
    /// The total number of bytes read through this buffer.
    read: u64,
}

impl ReadBuffer {
    fn contains(&self, segment: Segment, lsn: Lsn, length: usize) -> bool {
        let end = self.start.0 + self.bytes.len() as u64;
        self.segment == Some(segment) && lsn >= self.start && lsn.0 + length as u64 <= end
    }

    fn from(&self, lsn: Lsn) -> &[u8] {
        let at = lsn.0.saturating_sub(self.start.0) as usize;
        self.bytes.get(at..).unwrap_or(&[])
    }
}

/// Returns how many bytes to read so that one read covers the first record in `wanted` and any requested records that
/// follow it closely.
fn read_length(wanted: &[WantedEntry], segment: Segment, bytes: u64) -> u64 {
    let mut positions = wanted.iter().map_while(|entry| match entry.location {
        EntryLocation::At(lsn) => Some(lsn),
        EntryLocation::Hole(_) => None,
    });
    let Some(first) = positions.next() else {
        return 0;
    };
    let mut last = first;
    for lsn in positions {
        let near = lsn >= last && lsn.0 - last.0 <= READ_GAP_BYTES;
        let span = lsn.0.saturating_sub(first.0);
        if !near || lsn >= segment.end() || span > bytes.min(READ_WINDOW_BYTES) {
            break;
        }
        last = lsn;
    }
    (last.0 - first.0 + RECORD_BYTES_ESTIMATE).min(READ_WINDOW_BYTES)
}
