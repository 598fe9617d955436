//! Reads entries by index and room events by position, locating them through the in-memory index or a full segment's
//! index file. Adjacent records are fetched with one read, and every record is verified before it is returned. Reads
//! see everything written, whether synced or not.
//!
//! `entries` reads records at known positions, `room_history` finds a room's events, `search` finds messages by their
//! words, `links` finds their amendments, and [`queue`] holds jobs for the reader thread.

mod entries;
mod links;
pub mod queue;
mod room_history;
mod search;

#[cfg(test)]
mod lock_tests;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;

use super::checked_file::FileError;
use super::disk::Disk;
use super::index::entries::{IndexedSegment, Lookup, SharedIndex};
use super::index::file::IndexFile;
use super::index::rooms::RoomIndex;
use super::segment::{self, Segment};
use super::{EventRef, ReadRequest, ReadResponse};
use crate::consensus::message::{Entry, Hole};
use crate::limits::{READ_ENTRIES_MAX, READ_FILES_MAX, READ_INDEXES_MAX, READ_SEGMENTS_MAX};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Position, RoomId, Seq};
use entries::EntryBatch;

pub(crate) use links::rows::LinkScan;

/// The maximum number of attempts for a request that races with segment removal.
const ATTEMPTS_MAX: usize = 4;

/// A read handle to a server's log.
#[derive(Debug)]
pub struct LogReader<D: Disk> {
    disk: D,
    directory: DirectoryId,
    entries: SharedIndex,
    rooms: RoomIndex,
    /// Events from entries up to this index have been trimmed and are no longer returned.
    trimmed: LogIndex,
    /// The [generation](super::index::entries::EntryIndex::generation) of the entry index when `indexed` was last
    /// copied from it.
    generation: u64,
    /// A copy of the indexed segments, in ascending order.
    indexed: BTreeMap<GroupId, Vec<IndexedSegment>>,
    /// Open segments, most recently used last.
    files: Vec<(Segment, D::File)>,
    /// Open index files, most recently used last.
    indexes: Vec<(Segment, IndexFile<D::File>)>,
    /// Segments in which a read failed despite retries. Later reads of these segments are not retried, because that
    /// would delay other requests.
    retries_exhausted: Vec<Segment>,
    /// The entry of the latest event in `rooms`.
    last_event_at: LogIndex,
    /// The links of the parts of the log that have no amendment index, by their first entry.
    scans: BTreeMap<LogIndex, LinkScan>,
}

/// A requested entry and its location.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct WantedEntry {
    group: GroupId,
    index: LogIndex,
    location: EntryLocation,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum EntryLocation {
    At(Lsn),
    /// The entry is unreadable. Its record was expected at or after this position.
    Hole(Lsn),
}

/// Why a read failed.
#[derive(Debug)]
enum ReadError {
    /// A segment was removed concurrently, so the read should be retried.
    SegmentRemoved,
    /// These entries, or an index file, are unreadable.
    Corrupt {
        holes: Vec<Hole>,
        description: String,
    },
    Io(io::Error),
}

impl From<io::Error> for ReadError {
    fn from(error: io::Error) -> ReadError {
        ReadError::Io(error)
    }
}

impl<D: Disk> LogReader<D> {
    pub(super) fn new(disk: D, directory: DirectoryId, entries: SharedIndex) -> LogReader<D> {
        LogReader {
            disk,
            directory,
            entries,
            rooms: RoomIndex::default(),
            trimmed: LogIndex(0),
            generation: u64::MAX,
            indexed: BTreeMap::new(),
            files: Vec::new(),
            indexes: Vec::new(),
            retries_exhausted: Vec::new(),
            last_event_at: LogIndex(0),
            scans: BTreeMap::new(),
        }
    }

    /// Returns a second reader for the same log. Its room index is empty, so it is only suitable for reading entries.
    #[must_use]
    pub fn fork(&self) -> LogReader<D> {
        LogReader::new(self.disk.clone(), self.directory, self.entries.clone())
    }

    #[must_use]
    pub fn shared(&self) -> &SharedIndex {
        &self.entries
    }

    /// Reads the entry at a position. Returns `None` if it is missing or unreadable.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn entry_at(&mut self, group: GroupId, index: LogIndex, lsn: Lsn) -> io::Result<Option<Entry>> {
        let location = EntryLocation::At(lsn);
        let mut batch = EntryBatch::new(0);
        match self.fetch(&[WantedEntry { group, index, location }], &mut batch) {
            Err(ReadError::Io(error)) => Err(error),
            _ => Ok(batch.entries().pop()),
        }
    }

    /// Resets the room index so that each room continues after the given position and message number, then adds the
    /// `pending` events.
    ///
    /// # Panics
    /// If a room's events are missing or out of order.
    pub fn seed(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position, Seq)>, pending: &[EventRef]) {
        self.rooms.seed(rooms);
        self.scans.clear();
        self.index(pending);
        // Force a refresh, since index files may already cover some of the events.
        self.generation = u64::MAX;
    }

    /// Adds applied events to the room index. Duplicates are ignored.
    ///
    /// # Panics
    /// If a room's events are missing or out of order. The node reports all events in order.
    pub fn index(&mut self, events: &[EventRef]) {
        events.iter().for_each(|event| self.rooms.put(event));
        self.last_event_at = self.last_event_at.max(events.last().map_or(LogIndex(0), |event| event.index));
        let indexed = |group| self.indexed.get(&group).and_then(|indexed| indexed.last());
        if events.iter().any(|event| indexed(event.group).is_some_and(|indexed| event.index <= indexed.last)) {
            self.generation = u64::MAX;
        }
        self.refresh();
    }

    /// Hides the events from entries up to `index`.
    pub fn trim(&mut self, index: LogIndex) {
        self.trimmed = self.trimmed.max(index);
    }

    /// Returns the approximate memory usage in bytes, excluding the entry index.
    #[must_use]
    pub fn memory_usage(&self) -> usize {
        let indexed = self.indexed.values().map(|indexed| indexed.capacity() * size_of::<IndexedSegment>());
        self.rooms.memory_usage() + indexed.sum::<usize>()
    }

    /// Serves a request. The amount of data read per request is bounded:
    /// - Records: at most `READ_BYTES_MAX` plus one record. The reader also reads the gaps between nearby records (at
    ///   most `READ_GAP_BYTES` each), and 2 KiB of read-ahead for each record that has no requested record close after
    ///   it.
    /// - Index files: at most `READ_SEGMENTS_MAX` segments. Finding each segment takes a binary search, which for
    ///   10,000 segments opens 14 files and reads about ten 4 KiB blocks from each. Reading the segment's index then
    ///   takes one block per thousand entries or events.
    /// - Search: `SEARCH_BYTES`, plus the results.
    /// - Links: a few blocks of each amendment index, the rows of the messages, and the results. Entries without an index
    ///   are scanned in steps of `SEARCH_BYTES`.
    ///
    /// # Errors
    /// Returns any disk error. Corrupt records are reported as [`ReadResponse::Damaged`] instead.
    pub fn read(&mut self, request: &ReadRequest) -> io::Result<ReadResponse> {
        let mut failure = ReadError::SegmentRemoved;
        for _ in 0..ATTEMPTS_MAX {
            self.refresh();
            match self.try_read(request) {
                Ok(response) => return Ok(response),
                Err(ReadError::SegmentRemoved) => self.generation = u64::MAX,
                Err(other) => {
                    failure = other;
                    break;
                }
            }
        }
        let (token, group) = match request {
            ReadRequest::Entries { token, group, .. } => (*token, *group),
            ReadRequest::Items { token, room, .. } => (*token, self.rooms.group(*room)),
            ReadRequest::Search { token, .. } | ReadRequest::Links { token, .. } => (*token, GroupId::ROOT),
        };
        match (failure, request) {
            (ReadError::Io(error), _) => Err(error),
            (ReadError::Corrupt { holes, description }, _) => {
                Ok(ReadResponse::Damaged { token, group, holes, what: description })
            }
            (ReadError::SegmentRemoved, &ReadRequest::Entries { from, .. }) => {
                Ok(ReadResponse::Entries { token, group, from, entries: Vec::new() })
            }
            (
                ReadError::SegmentRemoved,
                ReadRequest::Items { .. } | ReadRequest::Search { .. } | ReadRequest::Links { .. },
            ) => Ok(ReadResponse::Damaged {
                token,
                group,
                holes: Vec::new(),
                what: "segments are being removed faster than they can be read".to_owned(),
            }),
        }
    }

    fn try_read(&mut self, request: &ReadRequest) -> Result<ReadResponse, ReadError> {
        match request {
            &ReadRequest::Entries { token, group, from, to, bytes_max } => Ok(ReadResponse::Entries {
                token,
                group,
                from,
                entries: self.read_entries(group, from, to, bytes_max)?.entries(),
            }),
            &ReadRequest::Items { token, room, from, bytes_max } => {
                let (start, before, events) = self.read_events(room, from, bytes_max)?;
                Ok(ReadResponse::Items { token, room, start, before, items: events })
            }
            ReadRequest::Links { token, query } => {
                Ok(ReadResponse::Links { token: *token, result: links::answer(self, query)?.into() })
            }
            ReadRequest::Search { token, sought: query, end } => {
                let (found, next) = self.search(query, *end)?;
                Ok(ReadResponse::Found { token: *token, found, next })
            }
        }
    }

    fn read_entries(
        &mut self,
        group: GroupId,
        from: LogIndex,
        to: LogIndex,
        bytes_max: usize,
    ) -> Result<EntryBatch, ReadError> {
        let mut batch = EntryBatch::new(bytes_max);
        let mut next = from;
        for _ in 0..READ_SEGMENTS_MAX {
            let left = READ_ENTRIES_MAX - batch.len().min(READ_ENTRIES_MAX);
            let lookup = self.entries.read().lookup(group, next, to, left);
            let wanted = match self.entry_locations(lookup, next, to, left) {
                Ok(locations) => locations,
                Err(error) => return batch.or_error(error),
            };
            let wanted: Vec<WantedEntry> = wanted
                .into_iter()
                .zip(next.0..)
                .map(|(location, index)| WantedEntry { group, index: LogIndex(index), location })
                .collect();
            next.0 += wanted.len() as u64;
            if wanted.is_empty() || !self.fetch(&wanted, &mut batch)? {
                break;
            }
        }
        Ok(batch)
    }

    /// Returns the locations of up to `count` entries in `from..=to`, from memory or an index file.
    fn entry_locations(
        &mut self,
        lookup: Lookup,
        from: LogIndex,
        to: LogIndex,
        count: usize,
    ) -> Result<Vec<EntryLocation>, ReadError> {
        match lookup {
            Lookup::Nothing => Ok(Vec::new()),
            Lookup::Places(positions) => Ok(positions.into_iter().map(EntryLocation::At).collect()),
            Lookup::Holes(holes, near) => Ok(holes.iter().map(|_| EntryLocation::Hole(near)).collect()),
            Lookup::InFile(indexed, changed) => {
                let wanted = to.0.saturating_sub(from.0).saturating_add(1).min(count as u64) as usize;
                let positions = self.index_file(indexed.segment, |file| file.positions(from, wanted))?;
                let locations = positions.into_iter().zip(from.0..);
                let locations = locations.map(|(lsn, index)| match changed.get(&LogIndex(index)) {
                    None => EntryLocation::At(lsn),
                    Some(Some(filled)) => EntryLocation::At(*filled),
                    Some(None) => EntryLocation::Hole(lsn),
                });
                Ok(locations.collect())
            }
        }
    }

    /// Picks up newly indexed and removed segments. This is cheap if nothing changed.
    fn refresh(&mut self) {
        let index = self.entries.read();
        if index.generation() == self.generation {
            return;
        }
        self.generation = index.generation();
        let indexed = |group| (group, index.indexed_after(group, LogIndex(0)));
        self.indexed = index.groups().map(indexed).collect();
        let open = self.files.iter().map(|&(segment, _)| segment);
        let removed: Vec<Segment> = open.filter(|segment| !index.has_segment(*segment)).collect();
        self.retries_exhausted.retain(|segment| index.has_segment(*segment));
        // Release the lock now, because it blocks the writer. The remaining work can be slow if there are many rooms or
        // large files to close.
        drop(index);
        for (&group, indexed) in &self.indexed {
            if let Some(last) = indexed.last() {
                self.rooms.evict(group, last.last);
            }
        }
        // Close the files of removed segments to free their disk space. Also close all index files, because they may
        // have been rewritten.
        self.files.retain(|(segment, _)| !removed.contains(segment));
        self.indexes.clear();
    }

    /// Runs `query` on an index file, opening it if necessary.
    fn index_file<T>(
        &mut self,
        segment: Segment,
        query: impl FnOnce(&mut IndexFile<D::File>) -> Result<T, FileError>,
    ) -> Result<T, ReadError> {
        let opened = match self.indexes.iter().position(|(open, _)| *open == segment) {
            Some(at) => {
                let entry = self.indexes.remove(at);
                self.indexes.push(entry);
                Ok(())
            }
            None => IndexFile::open(&self.disk, self.directory, segment).map(|file| {
                if self.indexes.len() >= READ_INDEXES_MAX {
                    self.indexes.remove(0);
                }
                self.indexes.push((segment, file));
            }),
        };
        let result = match (opened, self.indexes.last_mut()) {
            (Ok(()), Some((_, file))) => query(file),
            (Err(error), _) => Err(error),
            (Ok(()), None) => return Err(ReadError::Io(io::Error::other("no index file is open"))),
        };
        result.map_err(|error| self.index_error(segment, error))
    }

    fn index_error(&mut self, segment: Segment, error: FileError) -> ReadError {
        let missing = error.is_missing();
        let description = error.to_string();
        match error {
            FileError::Io { error, .. } if !missing => return ReadError::Io(io::Error::new(error.kind(), description)),
            _ if !self.entries.read().has_segment(segment) => return ReadError::SegmentRemoved,
            _ => {}
        }
        // Drop the handle, because the file will be replaced.
        self.indexes.retain(|(open, _)| *open != segment);
        self.entries.mark_index_lost(segment);
        let holes = Vec::new();
        ReadError::Corrupt { holes, description }
    }

    fn file(&mut self, segment: Segment) -> Result<&D::File, ReadError> {
        let entry = match self.files.iter().position(|(open, _)| *open == segment) {
            Some(at) => self.files.remove(at),
            None => {
                let file = self.disk.open(&segment.file());
                let file = file.map_err(|error| self.file_error(segment, &error))?;
                if self.files.len() >= READ_FILES_MAX {
                    self.files.remove(0);
                }
                (segment, file)
            }
        };
        self.files.push(entry);
        let last = self.files.last();
        last.map(|(_, file)| file).ok_or_else(|| ReadError::Io(io::Error::other("no segment is open")))
    }

    fn file_error(&self, segment: Segment, error: &io::Error) -> ReadError {
        if error.kind() == io::ErrorKind::NotFound && !self.entries.read().has_segment(segment) {
            return ReadError::SegmentRemoved;
        }
        ReadError::Io(io::Error::new(error.kind(), format!("{}: {error}", segment.file())))
    }

    /// Reads into `bytes` starting at position `from`. An unreadable block is not an error here, but the records in it
    /// will fail checksum verification.
    fn read_at(&mut self, segment: Segment, bytes: &mut [u8], from: Lsn) -> Result<(), ReadError> {
        let retry = !self.retries_exhausted.contains(&segment);
        let read = segment::read(self.file(segment)?, bytes, from.0 - segment.base.0, retry);
        let unreadable = read.map_err(|error| self.file_error(segment, &error))?;
        if retry && !unreadable.is_empty() {
            self.retries_exhausted.push(segment);
        }
        Ok(())
    }
}
