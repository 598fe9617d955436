//! Reads entries by index and room events by position, locating them through the in-memory index or a full segment's
//! index file. Adjacent records are fetched with one read, and every record is verified before it is returned. Reads
//! see everything written, whether synced or not.
//!
//! `entries` reads records at known positions, `room_history` finds a room's events, `search` finds messages by their
//! words, and [`queue`] holds jobs for the reader thread.

mod entries;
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
use super::{ItemRef, ReadAnswer, ReadRequest};
use crate::cluster::message::{Entry, Hole};
use crate::limits::{READ_ENTRIES_MAX, READ_FILES_MAX, READ_INDEXES_MAX, READ_SEGMENTS_MAX};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Position, RoomId, Seq};
use entries::Gathered;

/// The maximum number of attempts for a request that races with segment removal.
const TRIES: usize = 4;

/// A read handle to a server's log.
#[derive(Debug)]
pub struct LogReader<D: Disk> {
    disk: D,
    directory: DirectoryId,
    entries: SharedIndex,
    rooms: RoomIndex,
    /// Events from entries up to this index are trimmed.
    trimmed: LogIndex,
    /// The index [generation](super::index::entries::EntryIndex::shape) at which `indexed` was copied.
    shape: u64,
    /// A copy of the indexed segments, in ascending order.
    indexed: BTreeMap<GroupId, Vec<IndexedSegment>>,
    /// Open segments, most recently used last.
    files: Vec<(Segment, D::File)>,
    /// Open index files, most recently used last.
    indexes: Vec<(Segment, IndexFile<D::File>)>,
    /// Segments where a read failed despite retries. Later reads there are not retried, since that would delay other
    /// requests.
    waited: Vec<Segment>,
}

/// A requested entry and its location.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct WantedEntry {
    group: GroupId,
    index: LogIndex,
    spot: Spot,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Spot {
    At(Lsn),
    /// Unreadable. The entry should be at or after this position.
    Hole(Lsn),
}

/// Why a read failed.
#[derive(Debug)]
enum ReadTrouble {
    /// A segment was removed concurrently, so the read should be retried.
    Moved,
    /// These entries, or an index file, are unreadable.
    Damaged {
        holes: Vec<Hole>,
        what: String,
    },
    Io(io::Error),
}

impl From<io::Error> for ReadTrouble {
    fn from(error: io::Error) -> ReadTrouble {
        ReadTrouble::Io(error)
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
            shape: u64::MAX,
            indexed: BTreeMap::new(),
            files: Vec::new(),
            indexes: Vec::new(),
            waited: Vec::new(),
        }
    }

    /// Returns another reader of the same log with an empty room index, for a thread that reads only entries.
    #[must_use]
    pub fn another(&self) -> LogReader<D> {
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
        let spot = Spot::At(lsn);
        let mut gathered = Gathered::new(0);
        match self.fetch(&[WantedEntry { group, index, spot }], &mut gathered) {
            Err(ReadTrouble::Io(error)) => Err(error),
            _ => Ok(gathered.entries().pop()),
        }
    }

    /// Resets the room index so that each room continues after the given position and message number, then adds the
    /// `pending` events.
    ///
    /// # Panics
    /// If a room's events are missing or out of order.
    pub fn seed(&mut self, rooms: impl IntoIterator<Item = (RoomId, Position, Seq)>, pending: &[ItemRef]) {
        self.rooms.seed(rooms);
        self.index(pending);
        // Force a refresh, since index files may already cover some of the events.
        self.shape = u64::MAX;
    }

    /// Adds applied events to the room index. Duplicates are ignored.
    ///
    /// # Panics
    /// If a room's events are missing or out of order. The node reports all events in order.
    pub fn index(&mut self, items: &[ItemRef]) {
        items.iter().for_each(|item| self.rooms.put(item));
        let indexed = |group| self.indexed.get(&group).and_then(|indexed| indexed.last());
        if items.iter().any(|item| indexed(item.group).is_some_and(|indexed| item.index <= indexed.last)) {
            self.shape = u64::MAX;
        }
        self.refresh();
    }

    /// Hides the events from entries up to `index`.
    pub fn trim(&mut self, index: LogIndex) {
        self.trimmed = self.trimmed.max(index);
    }

    /// Returns the approximate memory usage in bytes, excluding the entry index.
    #[must_use]
    pub fn memory(&self) -> usize {
        let indexed = self.indexed.values().map(|indexed| indexed.capacity() * size_of::<IndexedSegment>());
        self.rooms.memory() + indexed.sum::<usize>()
    }

    /// Serves a request. The work is bounded:
    /// - Records: `READ_BYTES_MAX` plus one record, the gaps between records (at most `READ_GAP_BYTES` each), and 2 KiB
    ///   after each isolated record.
    /// - Index files: at most `READ_SEGMENTS_MAX` segments. Each is found by binary search (14 files out of 10,000,
    ///   reading about ten 4 KiB blocks per file), and then costs one block per thousand entries or events.
    /// - Search: `SEARCH_BYTES`, plus the results.
    ///
    /// # Errors
    /// Returns any disk error. Corrupt records are reported as [`ReadAnswer::Damaged`] instead.
    pub fn read(&mut self, request: &ReadRequest) -> io::Result<ReadAnswer> {
        let mut trouble = ReadTrouble::Moved;
        for _ in 0..TRIES {
            self.refresh();
            match self.try_read(request) {
                Ok(answer) => return Ok(answer),
                Err(ReadTrouble::Moved) => self.shape = u64::MAX,
                Err(other) => {
                    trouble = other;
                    break;
                }
            }
        }
        let (token, group) = match request {
            ReadRequest::Entries { token, group, .. } => (*token, *group),
            ReadRequest::Items { token, room, .. } => (*token, self.rooms.group(*room)),
            ReadRequest::Search { token, .. } => (*token, GroupId::ROOT),
        };
        match (trouble, request) {
            (ReadTrouble::Io(error), _) => Err(error),
            (ReadTrouble::Damaged { holes, what }, _) => Ok(ReadAnswer::Damaged { token, group, holes, what }),
            (ReadTrouble::Moved, &ReadRequest::Entries { from, .. }) => {
                Ok(ReadAnswer::Entries { token, group, from, entries: Vec::new() })
            }
            (ReadTrouble::Moved, ReadRequest::Items { .. } | ReadRequest::Search { .. }) => Ok(ReadAnswer::Damaged {
                token,
                group,
                holes: Vec::new(),
                what: "segments are being removed faster than they can be read".to_owned(),
            }),
        }
    }

    fn try_read(&mut self, request: &ReadRequest) -> Result<ReadAnswer, ReadTrouble> {
        match request {
            &ReadRequest::Entries { token, group, from, to, bytes_max } => Ok(ReadAnswer::Entries {
                token,
                group,
                from,
                entries: self.read_entries(group, from, to, bytes_max)?.entries(),
            }),
            &ReadRequest::Items { token, room, from, bytes_max } => {
                let (start, before, items) = self.read_items(room, from, bytes_max)?;
                Ok(ReadAnswer::Items { token, room, start, before, items })
            }
            ReadRequest::Search { token, sought, end } => {
                let (found, next) = self.search(sought, *end)?;
                Ok(ReadAnswer::Found { token: *token, found, next })
            }
        }
    }

    fn read_entries(
        &mut self,
        group: GroupId,
        from: LogIndex,
        to: LogIndex,
        bytes_max: usize,
    ) -> Result<Gathered, ReadTrouble> {
        let mut gathered = Gathered::new(bytes_max);
        let mut next = from;
        for _ in 0..READ_SEGMENTS_MAX {
            let left = READ_ENTRIES_MAX - gathered.len().min(READ_ENTRIES_MAX);
            let looked = self.entries.read().look(group, next, to, left);
            let wanted = match self.spots(looked, next, to, left) {
                Ok(spots) => spots,
                Err(trouble) => return gathered.or(trouble),
            };
            let wanted: Vec<WantedEntry> = wanted
                .into_iter()
                .zip(next.0..)
                .map(|(spot, index)| WantedEntry { group, index: LogIndex(index), spot })
                .collect();
            next.0 += wanted.len() as u64;
            if wanted.is_empty() || !self.fetch(&wanted, &mut gathered)? {
                break;
            }
        }
        Ok(gathered)
    }

    /// Returns the locations of up to `count` entries in `from..=to`, from memory or an index file.
    fn spots(&mut self, looked: Lookup, from: LogIndex, to: LogIndex, count: usize) -> Result<Vec<Spot>, ReadTrouble> {
        match looked {
            Lookup::Nothing => Ok(Vec::new()),
            Lookup::Places(places) => Ok(places.into_iter().map(Spot::At).collect()),
            Lookup::Holes(holes, near) => Ok(holes.iter().map(|_| Spot::Hole(near)).collect()),
            Lookup::InFile(indexed, changed) => {
                let wanted = to.0.saturating_sub(from.0).saturating_add(1).min(count as u64) as usize;
                let places = self.index_file(indexed.segment, |file| file.places(from, wanted))?;
                let spots = places.into_iter().zip(from.0..);
                let spots = spots.map(|(lsn, index)| match changed.get(&LogIndex(index)) {
                    None => Spot::At(lsn),
                    Some(Some(filled)) => Spot::At(*filled),
                    Some(None) => Spot::Hole(lsn),
                });
                Ok(spots.collect())
            }
        }
    }

    /// Picks up newly indexed and removed segments. This is cheap if nothing changed.
    fn refresh(&mut self) {
        let index = self.entries.read();
        if index.shape() == self.shape {
            return;
        }
        self.shape = index.shape();
        let indexed = |group| (group, index.indexed_after(group, LogIndex(0)));
        self.indexed = index.groups().map(indexed).collect();
        let open = self.files.iter().map(|&(segment, _)| segment);
        let gone: Vec<Segment> = open.filter(|segment| !index.has_segment(*segment)).collect();
        self.waited.retain(|segment| index.has_segment(*segment));
        // Release the lock, which blocks the writer. The rest can be slow with many rooms or large files to close.
        drop(index);
        for (&group, indexed) in &self.indexed {
            if let Some(last) = indexed.last() {
                self.rooms.forget(group, last.last);
            }
        }
        // Close the files of removed segments to free their space, and all index files, which may have been rewritten.
        self.files.retain(|(segment, _)| !gone.contains(segment));
        self.indexes.clear();
    }

    /// Runs `ask` on an index file, opening it if necessary.
    fn index_file<T>(
        &mut self,
        segment: Segment,
        ask: impl FnOnce(&mut IndexFile<D::File>) -> Result<T, FileError>,
    ) -> Result<T, ReadTrouble> {
        let answer = match self.indexes.iter().position(|(open, _)| *open == segment) {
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
        let asked = match (answer, self.indexes.last_mut()) {
            (Ok(()), Some((_, file))) => ask(file),
            (Err(error), _) => Err(error),
            (Ok(()), None) => return Err(ReadTrouble::Io(io::Error::other("no index file is open"))),
        };
        asked.map_err(|error| self.index_trouble(segment, error))
    }

    fn index_trouble(&mut self, segment: Segment, error: FileError) -> ReadTrouble {
        let missing = error.is_missing();
        let what = error.to_string();
        match error {
            FileError::Io { error, .. } if !missing => return ReadTrouble::Io(io::Error::new(error.kind(), what)),
            _ if !self.entries.read().has_segment(segment) => return ReadTrouble::Moved,
            _ => {}
        }
        // Drop the handle, because the file will be replaced.
        self.indexes.retain(|(open, _)| *open != segment);
        self.entries.lost_index(segment);
        let holes = Vec::new();
        ReadTrouble::Damaged { holes, what }
    }

    fn file(&mut self, segment: Segment) -> Result<&D::File, ReadTrouble> {
        let entry = match self.files.iter().position(|(open, _)| *open == segment) {
            Some(at) => self.files.remove(at),
            None => {
                let file = self.disk.open(&segment.file());
                let file = file.map_err(|error| self.file_trouble(segment, &error))?;
                if self.files.len() >= READ_FILES_MAX {
                    self.files.remove(0);
                }
                (segment, file)
            }
        };
        self.files.push(entry);
        let last = self.files.last();
        last.map(|(_, file)| file).ok_or_else(|| ReadTrouble::Io(io::Error::other("no segment is open")))
    }

    fn file_trouble(&self, segment: Segment, error: &io::Error) -> ReadTrouble {
        if error.kind() == io::ErrorKind::NotFound && !self.entries.read().has_segment(segment) {
            return ReadTrouble::Moved;
        }
        ReadTrouble::Io(io::Error::new(error.kind(), format!("{}: {error}", segment.file())))
    }

    /// Fills the buffer starting at `from`. Records in unreadable blocks will fail their checksums.
    fn read_at(&mut self, segment: Segment, bytes: &mut [u8], from: Lsn) -> Result<(), ReadTrouble> {
        let patient = !self.waited.contains(&segment);
        let read = segment::read(self.file(segment)?, bytes, from.0 - segment.base.0, patient);
        let unreadable = read.map_err(|error| self.file_trouble(segment, &error))?;
        if patient && !unreadable.is_empty() {
            self.waited.push(segment);
        }
        Ok(())
    }
}
