//! Opens the log after a clean shutdown, a crash or a power cut. Before the log is used, recovery reads the records in
//! order (this pass is called the *walk*), distinguishes torn writes from corruption, truncates any torn write at the
//! end, and rewrites anything that may not be durable yet.
//!
//! **Torn writes versus corruption.** The writer starts a batch only after the previous batch is synced, and every
//! record stores the position up to which the log was synced when the record was written. Let S be the highest such
//! position in any valid record.
//! - An invalid record before S was once complete, so it is *corrupt*.
//! - An invalid record at or after S may never have been complete, so it is *torn*.
//! - Unreadable bytes count as corrupt at any position. A power cut during a write can leave an unreadable sector, but
//!   the same block may hold records that were synced earlier.
//!
//! Truncating the log at a corrupt record would discard acknowledged writes, so recovery continues past it. Unreadable
//! entries are marked as *holes* and later restored from other servers. If the corruption may have destroyed a vote or
//! made the end of the log unknown, the whole log is rejected as untrusted.
//!
//! The submodules, in execution order:
//!
//! - `starting_point` decides which segments are still needed.
//! - `skipped_segments` handles full segments that do not have to be read because they have index files.
//! - `walk` applies each record and checks it against the earlier ones.
//! - `corruption` tracks what information an invalid record may have held.
//! - `leftover` examines the data after the end of the log.
//! - `scan` combines these steps, and [`dry_run`] exposes the scan to offline tools.
//!
//! This module depends on the writer, the reader and the index. It is used only by maintenance and server startup.

mod corruption;
pub mod dry_run;
mod leftover;
mod report;
mod scan;
mod skipped_segments;
pub mod starting_point;
#[cfg(test)]
mod tests;
mod walk;

pub use report::{OpenError, RecoveryReport};

use std::collections::BTreeMap;
use std::io;

use super::Recovered;
use super::disk::{Disk, DiskFile, write_zeros};
use super::index::entries::{EntryIndex, SharedIndex};
use super::index::file;
use super::reader::LogReader;
use super::segment::record::RecordKind;
use super::segment::{self, DIR_NAME, READ_STEP, Segment};
use super::segment_removal::remove_segment_files;
use super::writer::group_tail::GroupTail;
use super::writer::monitor::FileMonitor;
use super::writer::prewriter::Prewriter;
use super::writer::{Log, first_head};
use crate::consensus::message::{Entry, LogPosition};
use crate::limits::LOG_UNSYNCED_BYTES_MAX;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn};
use report::{LogEnd, in_file, missing, open, untrusted};
use scan::{ScannedLog, is_behind, scan, segments_of};
use skipped_segments::{SkippedSegment, join_terms, skippable};

/// Options for opening a log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogOptions {
    /// The size of new segments in bytes. Existing segments keep their size.
    pub segment_size: u64,
    /// The groups to create in a new log. Groups in an existing log are discovered automatically.
    pub groups: Vec<GroupId>,
    /// A position that the log is known to have reached, or 0 for a new log. If the log now ends earlier, records were
    /// lost.
    pub reached: Lsn,
    /// The last entry covered by the newest durable checkpoint. Recovery skips earlier segments that have index files.
    pub checkpoint: Option<LogPosition>,
}

/// The result of opening a log.
#[derive(Debug)]
pub struct OpenedLog<D: Disk> {
    /// The write handle.
    pub log: Log<D>,
    /// The read handle.
    pub reader: LogReader<D>,
    /// The recovered log of each group, all of it durable.
    pub groups: Vec<(GroupId, Recovered)>,
    /// What recovery did.
    pub report: RecoveryReport,
    /// Whether the log ends before the checkpoint. This happens if the process died after installing the checkpoint but
    /// before restarting the log. If true, call [`restart_after_checkpoint`](OpenedLog::restart_after_checkpoint)
    /// before using the log. Until that call, `groups` describes the old log.
    pub behind: bool,
}

impl<D: Disk> OpenedLog<D> {
    /// Restarts a group's log after a durable checkpoint, preserving the term and vote.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed.
    pub fn restart_after_checkpoint(
        &mut self,
        group: GroupId,
        at: LogPosition,
        chain: u32,
        members: &Entry,
    ) -> io::Result<()> {
        self.log.restart_after_checkpoint(group, at, chain, members)?;
        self.behind = false;
        let known = self.log.tails.iter().map(|(&group, tail)| (group, tail.recovered()));
        self.groups = known.collect();
        Ok(())
    }
}

impl<D: Disk> Log<D> {
    /// Opens or creates the log of a data directory. `directory` must be that directory's id, which seeds the record
    /// checksums.
    ///
    /// # Errors
    /// [`OpenError`]. Nothing was modified if it is `Untrusted` or `Newer`.
    pub fn open(disk: D, directory: DirectoryId, options: &LogOptions) -> Result<OpenedLog<D>, OpenError> {
        let mut segments = find_segments(&disk)?;
        if segments.is_empty() && (options.reached > Lsn(0) || options.checkpoint.is_some()) {
            // The log is missing, perhaps because a file system is not mounted. Creating a new log would lose every
            // vote and entry.
            return Err(missing(Lsn(0)));
        }
        if segments.is_empty() {
            let first = Segment { base: Lsn(0), size: options.segment_size };
            // The file is renamed only after its head record is written, so the first segment always has one.
            let head = first_head(directory, first, &options.groups);
            segment::create(&disk, first, &head).map_err(in_file(&first.file()))?;
            segments.push(first);
        }
        let find_skippable = |first| skippable(&disk, directory, &segments, first);
        let ScannedLog {
            skipped,
            walked,
            stop,
            end,
            leftover: rest,
            mut tails,
            starts,
            mut index,
            synced,
            batch,
            last_kind,
            mut report,
            ..
        } = scan(&disk, directory, &segments, &options.groups, options.reached, options.checkpoint, find_skippable)?;
        for (group, tail) in &mut tails {
            let base = (tail.base.index > LogIndex(0)).then_some((tail.base.index, tail.base.term));
            if let Some((last, _)) = starts.get(group).filter(|_| !skipped.is_empty()) {
                tail.terms = join_terms(base, &skipped, last.index, &tail.terms);
            }
        }
        // Use the index files of the full segments that were just read, with two exceptions. The active segment's index
        // file may be stale, if the segment was briefly full before a power cut. And a segment whose index file is lost
        // stays indexed in memory, because the entries after the checkpoint are needed immediately.
        let full = |known: &&SkippedSegment| !known.lost && known.indexed.segment.base < segments[stop.at].base;
        for known in walked.iter().take_while(full) {
            index.put_indexed(known.indexed, 0);
        }

        let (file, rewritten_bytes) = make_durable(&disk, &mut segments, &stop, synced, rest.used)?;
        report.rewritten_bytes = rewritten_bytes;
        remove_shortened_originals(&disk, &segments).map_err(in_file(DIR_NAME))?;
        segments.iter().for_each(|&segment| index.put_segment(segment));
        for tail in tails.values_mut() {
            tail.state = tail.recovered().state;
        }
        let groups = tails.iter().map(|(&group, tail)| (group, tail.recovered())).collect();
        let mut log =
            assemble(disk.clone(), directory, options.segment_size, tails, index, (segments[stop.at], file), end);
        log.batch = batch.max(rest.batch) + 1;
        // If the last record is a seal, it already proves that everything before it is durable. A second seal would
        // only make the log longer.
        log.unsealed = last_kind != RecordKind::Seal;
        if log.unsealed {
            log.close().map_err(in_file(DIR_NAME))?;
        }
        let behind = options.checkpoint.is_some_and(|at| is_behind(&log.tails, at));
        let reader = LogReader::new(disk, directory, log.shared.clone());
        Ok(OpenedLog { log, reader, groups, report, behind })
    }
}

/// Lists all segments in ascending order, and removes temporary files left by unfinished segments.
fn find_segments<D: Disk>(disk: &D) -> Result<Vec<Segment>, OpenError> {
    let names = match disk.list(DIR_NAME) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            disk.create_folder(DIR_NAME).map_err(in_file(DIR_NAME))?;
            Vec::new()
        }
        names => names.map_err(in_file(DIR_NAME))?,
    };
    for name in names.iter().filter(|name| segment::is_temporary(name)) {
        let path = format!("{DIR_NAME}/{name}");
        disk.remove(&path).map_err(in_file(&path))?;
    }
    segments_of(disk, &names)
}

/// Makes the log durable up to its end: rewrites all bytes that are not known to be synced, zeroes the bytes after the
/// end, removes later segments, and syncs. Being able to read the bytes does not prove that they are durable, because
/// after a failed sync the page cache can hold data that is not on disk. Returns the last segment's file and the number
/// of bytes rewritten.
fn make_durable<D: Disk>(
    disk: &D,
    segments: &mut Vec<Segment>,
    stop: &LogEnd,
    synced: Lsn,
    used: u64,
) -> Result<(D::File, u64), OpenError> {
    let segment = segments[stop.at];
    let (file, name) = (open(disk, segment)?, segment.file());
    let from = synced.0.max(segment.base.0) - segment.base.0;
    let mut offset = from;
    while offset < stop.offset {
        let mut bytes = vec![0; (stop.offset - offset).min(READ_STEP) as usize];
        if let Some(gap) = segment::read(&file, &mut bytes, offset, true).map_err(in_file(&name))?.first() {
            // These bytes cannot be rewritten, and the next startup might mistake them for a torn write.
            return Err(untrusted(segment, gap.start, "disk read error in data that must be rewritten"));
        }
        file.write_at(&bytes, offset).map_err(in_file(&name))?;
        offset += bytes.len() as u64;
    }
    // A range that reads as zeros may still hold old records on disk, if an earlier recovery zeroed a torn batch and
    // was killed before syncing. Zero it again, because otherwise an old record could reappear directly after a new one
    // and be accepted as valid.
    let wiped = (stop.offset + LOG_UNSYNCED_BYTES_MAX as u64).max(used);
    write_zeros(&file, stop.offset, wiped.min(segment.size)).map_err(in_file(&name))?;
    file.sync_data().map_err(in_file(&name))?;
    // The segment may have become full and been indexed before the next segment's head record was durable. It is now
    // the active segment again, so its index file is stale.
    remove_index(disk, segment)?;
    for later in segments.drain(stop.at + 1..) {
        remove_index(disk, later)?;
        disk.remove(&later.file()).map_err(in_file(&later.file()))?;
    }
    disk.sync_dir(DIR_NAME).map_err(in_file(DIR_NAME))?;
    Ok((file, stop.offset - from))
}

/// Completes a shortening that a crash interrupted. `segments` are all other segments, and their names are durable.
fn remove_shortened_originals<D: Disk>(disk: &D, segments: &[Segment]) -> io::Result<()> {
    let bases = disk.list(DIR_NAME)?.into_iter().filter_map(|name| segment::base_of(&name));
    let mut originals = bases.filter(|base| segments.binary_search_by_key(base, |segment| segment.base).is_err());
    originals.try_for_each(|base| remove_segment_files(disk, base))
}

fn remove_index<D: Disk>(disk: &D, segment: Segment) -> Result<(), OpenError> {
    let name = file::file_name(segment.base);
    match disk.remove(&name) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(in_file(&name)(error)),
        _ => Ok(()),
    }
}

fn assemble<D: Disk>(
    disk: D,
    directory: DirectoryId,
    segment_size: u64,
    tails: BTreeMap<GroupId, GroupTail>,
    index: EntryIndex,
    (segment, file): (Segment, D::File),
    end: Lsn,
) -> Log<D> {
    let shared = SharedIndex::new(index);
    let mut log = Log {
        directory,
        segment_size,
        monitor: FileMonitor::new(disk.clone(), shared.clone(), segment),
        shared,
        prewriter: Prewriter::new(disk),
        tails,
        segment,
        file,
        end,
        synced: end,
        batch: 0,
        buffer: Vec::new(),
        entries: Vec::new(),
        events: 0,
        unsynced: false,
        unsealed: false,
        accepted: None,
        written: None,
        interrupted: None,
        rolls_at_boundaries: true,
        failed: None,
    };
    log.request_next();
    log
}
