//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `storage`.

use std::io;
use std::path::{Path, PathBuf};

use crate::consensus::message::{Entry, LogPosition};
use crate::protocol::wire::search::SearchTerm;
use crate::storage::log::EventRef;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::Checkpoints;
use crate::storage::log::data_directory::{DataDir, DirError};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::index::entries::{EntryIndex, Lookup, SharedIndex};
use crate::storage::log::index::file::{IndexFile, IndexFileEvent, IndexFileHeader, IndexFileWriter, RoomRow};
use crate::storage::log::index::packed::PackedNumbers;
use crate::storage::log::index::rooms::RoomIndex;
use crate::storage::log::index::search::SearchIndexFile;
use crate::storage::log::reader::LogReader;
use crate::storage::log::reader::queue::ReaderQueue;
use crate::storage::log::recovery::OpenedLog;
use crate::storage::log::segment::Segment;
use crate::storage::log::writer::Log;
use crate::storage::maintenance::worker::MaintenanceWorker;
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, ServerId, Span};

#[doc(hidden)]
impl DataDir {
    pub fn log_reached(&mut self, end: Lsn) -> Result<(), DirError> {
        self.record_log_end(end)
    }

    pub fn set_aside(path: &Path, server: ServerId, why: &str) -> Result<PathBuf, DirError> {
        Self::quarantine(path, server, why)
    }
}

#[doc(hidden)]
impl EntryIndex {
    pub fn lose(&mut self, group: GroupId, index: LogIndex) {
        self.mark_lost(group, index)
    }

    pub fn void(&mut self, group: GroupId, from: LogIndex) {
        self.truncate(group, from)
    }

    pub fn begin(&mut self, group: GroupId, last: LogIndex) {
        self.restart(group, last)
    }

    pub fn put_beginning(&mut self, base: Lsn) {
        self.set_log_start(base)
    }

    pub fn void_before(&self) -> Option<Lsn> {
        self.obsolete_before()
    }

    pub fn shape(&self) -> u64 {
        self.generation()
    }

    pub fn lost_index(&mut self, segment: Segment) {
        self.mark_index_lost(segment)
    }

    pub fn look(&self, group: GroupId, from: LogIndex, to: LogIndex, count: usize) -> Lookup {
        self.lookup(group, from, to, count)
    }

    pub fn memory(&self) -> usize {
        self.memory_usage()
    }
}

#[doc(hidden)]
impl SharedIndex {
    pub fn lost_index(&self, segment: Segment) {
        self.mark_index_lost(segment)
    }

    pub fn indexes_lost(&self) -> Vec<Segment> {
        self.lost_indexes()
    }
}

#[doc(hidden)]
impl IndexFileWriter {
    pub fn item(&mut self, event: &EventRef) {
        self.event(event)
    }
}

#[doc(hidden)]
impl RoomIndex {
    pub fn forget(&mut self, group: GroupId, last: LogIndex) {
        self.evict(group, last)
    }

    pub fn memory(&self) -> usize {
        self.memory_usage()
    }
}

#[doc(hidden)]
impl ReaderQueue {
    pub fn is_question(&self) -> bool {
        self.is_read()
    }
}

#[doc(hidden)]
impl<D: Disk> Checkpoints<D> {
    pub fn look(disk: D, directory: DirectoryId) -> io::Result<Checkpoints<D>> {
        Self::open_read_only(disk, directory)
    }

    pub fn set_aside(&mut self, file: &str) -> io::Result<String> {
        self.quarantine(file)
    }
}

#[doc(hidden)]
impl<D: Disk> LogReader<D> {
    pub fn another(&self) -> LogReader<D> {
        self.fork()
    }

    pub fn memory(&self) -> usize {
        self.memory_usage()
    }
}

#[doc(hidden)]
impl<D: Disk> OpenedLog<D> {
    pub fn begin_anew(&mut self, group: GroupId, at: LogPosition, chain: u32, members: &Entry) -> io::Result<()> {
        self.restart_after_checkpoint(group, at, chain, members)
    }
}

#[doc(hidden)]
impl<D: Disk> Log<D> {
    pub fn begin_anew(&mut self, group: GroupId, at: LogPosition, chain: u32, members: &Entry) -> io::Result<()> {
        self.restart_after_checkpoint(group, at, chain, members)
    }
}

#[doc(hidden)]
impl<D: Disk> MaintenanceWorker<D> {
    pub fn take(&mut self, job: MaintenanceJob) {
        self.submit(job)
    }

    pub fn answer(&mut self) -> Option<MaintenanceReport> {
        self.next_report()
    }

    pub fn look_at_space(&mut self) -> io::Result<()> {
        self.check_space()
    }

    pub fn is_wanted(&self) -> bool {
        self.has_urgent_work()
    }

    pub fn scrub_within(&mut self, period: Span) {
        self.set_scrub_period(period)
    }
}

#[doc(hidden)]
impl<F: DiskFile> IndexFile<F> {
    pub fn head(&self) -> &IndexFileHeader {
        self.header()
    }

    pub fn places(&mut self, from: LogIndex, count: usize) -> Result<Vec<Lsn>, FileError> {
        self.positions(from, count)
    }

    pub fn items(&mut self, row: &RoomRow, from: u32, count: usize) -> Result<Vec<IndexFileEvent>, FileError> {
        self.events(row, from, count)
    }

    pub fn items_up_to(&mut self, row: &RoomRow, index: LogIndex) -> Result<u32, FileError> {
        self.events_up_to(row, index)
    }
}

#[doc(hidden)]
impl<F: DiskFile> SearchIndexFile<F> {
    pub fn stretches(&mut self, terms: &[SearchTerm]) -> Result<Vec<(LogIndex, LogIndex)>, FileError> {
        self.buckets(terms)
    }
}

#[doc(hidden)]
impl<N: Default> PackedNumbers<N> {
    pub fn memory(&self) -> usize {
        self.memory_usage()
    }
}
