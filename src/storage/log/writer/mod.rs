//! Appends to the log with group commit: appends are collected in one buffer, written with one call and made durable
//! with one sync. The next batch accumulates while the current one syncs.
//!
//! `group_tail` tracks the tail of each group's log, [`prewriter`] preallocates the next segment, and `monitor` detects
//! deleted files. Depends on [segments](super::segment), the [index](super::index) and the [disk](super::disk).

pub(super) mod group_tail;
pub(super) mod monitor;
pub mod prewriter;

use std::collections::BTreeMap;
use std::io;

use super::disk::{Disk, DiskFile, is_full, sync_error};
use super::index::entries::SharedIndex;
use super::segment::Segment;
use super::segment::payload::{self, GroupHead, GroupSeal, SegmentHead};
use super::segment::record::{self, Header, RecordKind};
use super::writer::group_tail::GroupTail;
use super::writer::monitor::{FileCheck, FileMonitor};
use super::writer::prewriter::Prewriter;
use super::{Append, Record};
use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::limits::{BLOCK_BYTES, LOG_BATCH_BYTES_MAX, SEGMENT_BYTES_PER_EVENT};
use crate::protocol::wire::entry::starts_segment;
use crate::types::{AppendId, DirectoryId, GroupId, LogIndex, Lsn};

/// The write handle to a server's log.
///
/// [`append`](Log::append) buffers records, [`flush`](Log::flush) writes them, and [`sync`](Log::sync) makes the writes
/// durable. After the first error, all later calls fail, because only recovery can determine what is on disk. The
/// exception is a disk-full error ([`is_full`]), which loses no data and can be retried.
#[derive(Debug)]
pub struct Log<D: Disk> {
    pub(super) directory: DirectoryId,
    pub(super) segment_size: u64,
    /// Whether a retention boundary starts a new segment.
    pub(crate) rolls_at_boundaries: bool,
    pub(super) shared: SharedIndex,
    pub(super) prewriter: Prewriter<D>,
    pub(super) monitor: FileMonitor<D>,
    pub(super) tails: BTreeMap<GroupId, GroupTail>,
    pub(super) segment: Segment,
    pub(super) file: D::File,
    /// The position where the next record will be written, counting the records that are still in `buffer`.
    pub(super) end: Lsn,
    /// Everything before this position is durable.
    pub(super) synced: Lsn,
    pub(super) batch: u64,
    /// Encoded records that are not written yet. They end at `end`.
    pub(super) buffer: Vec<u8>,
    /// The entries in `buffer`, to be indexed once written.
    pub(super) entries: Vec<PlacedEntry>,
    /// The number of room events applied while this segment was active.
    pub(super) events: usize,
    /// Whether any records have been written but not synced. Seal records do not count, because they need no sync.
    pub(super) unsynced: bool,
    /// Whether a record was written after the last seal.
    pub(super) unsealed: bool,
    pub(super) accepted: Option<AppendId>,
    /// The append interrupted by a full disk, and how many of its records are already buffered or written.
    pub(super) interrupted: Option<(AppendId, usize)>,
    /// The id of the last append that was written completely.
    pub(super) written: Option<AppendId>,
    /// The message of the first fatal error. Once it is set, all operations fail.
    pub(super) failed: Option<String>,
}

/// An entry and the position of its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct PlacedEntry {
    group: GroupId,
    index: LogIndex,
    lsn: Lsn,
    /// Whether this is a fill record, which repairs one entry. An ordinary entry record also overwrites all later
    /// entries.
    fill: bool,
}

/// The header fields that the caller supplies.
struct HeaderFields {
    kind: RecordKind,
    entry_kind: EntryKind,
    group: GroupId,
    at: LogPosition,
    chain: u32,
}

impl HeaderFields {
    fn of(kind: RecordKind, group: GroupId) -> HeaderFields {
        HeaderFields { kind, entry_kind: EntryKind::Noop, group, at: LogPosition::default(), chain: 0 }
    }

    fn entry(kind: RecordKind, group: GroupId, entry: &Entry, chain: u32) -> HeaderFields {
        HeaderFields {
            kind,
            entry_kind: entry.kind,
            group,
            at: LogPosition { term: entry.term, index: entry.index },
            chain,
        }
    }
}

impl<D: Disk> Log<D> {
    /// Buffers an append, writing and syncing when the buffer or the segment is full. After a disk-full error, call
    /// this again with the same append to resume it.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed, unless the disk is merely full ([`is_full`]).
    ///
    /// # Panics
    /// If an entry would leave a gap in the group's log or exceeds the payload limit. The node checks both.
    pub fn append(&mut self, append: &Append) -> io::Result<()> {
        self.guarded(|log| log.append_records(append))
    }

    /// Writes the buffer, making its entries visible to readers.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed, unless the disk is merely full ([`is_full`]).
    pub fn flush(&mut self) -> io::Result<()> {
        self.guarded(|log| {
            if !log.buffer.is_empty() {
                log.record_commits()?;
            }
            log.write()?;
            log.written = log.accepted;
            Ok(())
        })
    }

    /// Syncs everything written and returns the last fully durable append.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed, and the sync must not be retried.
    pub fn sync(&mut self) -> io::Result<Option<AppendId>> {
        self.guarded(|log| {
            if log.unsynced {
                log.sync_file()?;
            }
            Ok(log.written)
        })
    }

    /// Adds a file of the data directory to those that `check_files` requires.
    pub(crate) fn require_file(&mut self, name: &'static str) -> io::Result<()> {
        self.monitor.require(name)
    }

    /// Fails if the log's files were deleted or replaced, in which case a successful sync does not prove durability.
    pub(super) fn check_files(&mut self, kind: FileCheck) -> io::Result<()> {
        self.monitor.check(self.segment, &self.file, kind)
    }

    /// Returns whether [`seal`](Log::seal) would write anything.
    #[must_use]
    pub fn wants_seal(&self) -> bool {
        self.unsealed || self.tails.values().any(|tail| tail.state.commit > tail.commit_recorded)
    }

    /// Flushes and syncs, then writes a seal record, which proves that everything before it is synced. Without a seal,
    /// corruption in the last batch would look like a torn write. The seal itself is not synced, because no data is
    /// lost if the seal is lost.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed, unless the disk is merely full ([`is_full`]).
    pub fn seal(&mut self) -> io::Result<()> {
        self.flush()?;
        self.sync()?;
        self.prewriter.on_idle();
        self.guarded(|log| {
            if !log.wants_seal() {
                return Ok(());
            }
            let groups: Vec<GroupSeal> = log.tails.iter().map(|(&group, tail)| tail.seal(group)).collect();
            log.put(&HeaderFields::of(RecordKind::Seal, GroupId(0)), &payload::encode_seal(&groups))?;
            for tail in log.tails.values_mut() {
                tail.commit_recorded = tail.state.commit;
            }
            log.write()?;
            (log.unsealed, log.unsynced) = (false, false);
            Ok(())
        })
    }

    /// Writes and syncs a seal for a clean shutdown. If there is no space for the seal, only syncs.
    ///
    /// # Errors
    /// Returns any disk error. The log is then closed.
    pub fn close(&mut self) -> io::Result<()> {
        match self.seal() {
            Err(error) if !is_full(&error) => return Err(error),
            _ => {}
        }
        self.guarded(Log::sync_file)
    }

    /// Returns the number of buffered bytes.
    #[must_use]
    pub fn buffered(&self) -> usize {
        self.buffer.len()
    }

    /// Returns the position of the next record.
    #[must_use]
    pub fn end(&self) -> Lsn {
        self.end
    }

    /// Returns the active segment.
    #[must_use]
    pub fn segment(&self) -> Segment {
        self.segment
    }

    /// Returns the index shared by the writer, the reader and the maintenance worker.
    #[must_use]
    pub fn index(&self) -> SharedIndex {
        self.shared.clone()
    }

    /// Returns the handle that preallocates the next segment. If no thread calls its `step` method, the log creates
    /// each segment when it is needed.
    #[must_use]
    pub fn prewriter(&self) -> Prewriter<D> {
        self.prewriter.clone()
    }

    /// Runs `operation` unless the log has already failed, and records any fatal error.
    fn guarded<T>(&mut self, operation: impl FnOnce(&mut Self) -> io::Result<T>) -> io::Result<T> {
        if let Some(text) = &self.failed {
            return Err(io::Error::other(format!("the log is closed after an earlier error: {text}")));
        }
        let outcome = operation(self).map_err(|error| {
            let text = format!("{}: {error}", self.segment.file());
            io::Error::new(error.kind(), text)
        });
        if let Err(error) = &outcome
            && !is_full(error)
        {
            self.failed = Some(error.to_string());
        }
        outcome
    }

    fn append_records(&mut self, append: &Append) -> io::Result<()> {
        let taken = self.interrupted.take().filter(|&(id, _)| id == append.id);
        let first = taken.map_or(0, |(_, taken)| taken);
        for (number, record) in append.records.iter().enumerate().skip(first) {
            // After a disk-full error, the steps for this record may run again.
            self.interrupted = Some((append.id, number));
            // It is safe for part of an append to become durable early, because the append is acknowledged only once
            // all of it is durable.
            if self.buffer.len() >= LOG_BATCH_BYTES_MAX {
                self.write()?;
                self.sync_file()?;
            }
            match record {
                Record::State { group, state } => {
                    self.tails.entry(*group).or_default().hard_state(state);
                    self.record_state(*group)?;
                }
                Record::Entry { group, entry, chain } => {
                    self.record_entry(*group, entry, *chain)?;
                    // A head record repeats every membership entry beyond the commit index, and a server that is
                    // catching up can receive more of them in one append than a segment holds.
                    if entry.kind == EntryKind::Members && stays_committed(append, number, *group, entry.index) {
                        self.tails.entry(*group).or_default().committed(entry.index);
                    }
                }
                Record::Fill { group, entry, chain } => self.record_fill(*group, entry, *chain)?,
                Record::Base { group, at, chain, members } => self.restart_group(*group, *at, *chain, members)?,
            }
        }
        self.interrupted = None;
        if append.sync && append.records.is_empty() && append.commits.is_empty() {
            self.probe_disk()?;
        }
        self.events += append.items;
        // Do this last, so that a commit index is never recorded before the entries that it covers. When recovery finds
        // a corrupt range, it trusts the entries up to the last commit index recorded before that range.
        for &(group, commit) in &append.commits {
            self.tails.entry(group).or_default().committed(commit);
        }
        self.accepted = Some(append.id);
        Ok(())
    }

    /// Makes the next sync depend on the disk without growing the log, by rewriting the zeros of an unused block.
    fn probe_disk(&mut self) -> io::Result<()> {
        let offset = (self.end.0 - self.segment.base.0).next_multiple_of(BLOCK_BYTES as u64);
        if offset + BLOCK_BYTES as u64 > self.segment.size {
            return self.record_state(GroupId::ROOT);
        }
        self.file.write_at(&[0; BLOCK_BYTES], offset)?;
        self.unsynced = true;
        Ok(())
    }

    /// Starts a new segment, unless disk space is low.
    pub(crate) fn roll(&mut self) -> io::Result<()> {
        if self.prewriter.has_spare_space(self.segment_size)? {
            self.next_segment(None)?;
        }
        Ok(())
    }

    fn record_entry(&mut self, group: GroupId, entry: &Entry, chain: u32) -> io::Result<()> {
        let last = self.tails.get(&group).map_or(LogIndex(0), |tail| tail.last.index);
        assert!(
            entry.index > LogIndex(0) && entry.index <= last.next(),
            "an entry must follow the group's last entry or overwrite an existing one"
        );
        if self.rolls_at_boundaries && starts_segment(entry) {
            self.roll()?;
        }
        let fields = HeaderFields::entry(RecordKind::Entry, group, entry, chain);
        let lsn = self.put(&fields, &entry.payload)?;
        let tail = self.tails.entry(group).or_default();
        tail.entry(fields.at, entry.kind, &entry.payload, chain);
        self.entries.push(PlacedEntry { group, index: entry.index, lsn, fill: false });
        Ok(())
    }

    fn record_fill(&mut self, group: GroupId, entry: &Entry, chain: u32) -> io::Result<()> {
        let tail = self.tails.entry(group).or_default();
        assert!(
            entry.index > tail.base.index && entry.index <= tail.last.index,
            "a fill record must replace an existing entry"
        );
        let fields = HeaderFields::entry(RecordKind::Fill, group, entry, chain);
        let lsn = self.put(&fields, &entry.payload)?;
        let tail = self.tails.entry(group).or_default();
        tail.fill(fields.at, entry.kind, &entry.payload, chain);
        self.entries.push(PlacedEntry { group, index: entry.index, lsn, fill: true });
        Ok(())
    }

    /// Restarts the group's log in the next segment. The old log remains valid until that segment's head record is
    /// durable.
    fn restart_group(&mut self, group: GroupId, at: LogPosition, chain: u32, members: &Entry) -> io::Result<()> {
        // Do this first, because it can fail on a full disk.
        self.complete_next()?;
        let tail = self.tails.entry(group).or_default();
        tail.restart(at, chain, vec![members.clone()]);
        tail.committed(at.index);
        self.shared.write().restart(group, at.index);
        self.next_segment(Some(group))?;
        self.write()?;
        self.sync_file()?;
        if self.tails.len() == 1 {
            self.shared.write().set_log_start(self.segment.base);
        }
        Ok(())
    }

    /// Durably restarts a group's log after a durable checkpoint. Equivalent to [`Record::Base`], for use at startup
    /// when the log ends before its checkpoint.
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
        self.guarded(|log| log.restart_group(group, at, chain, members))
    }

    /// Writes new commit indexes at the end of a batch, after the entries they cover.
    fn record_commits(&mut self) -> io::Result<()> {
        let advanced = |tail: &GroupTail| tail.state.commit > tail.commit_recorded;
        let groups: Vec<GroupId> = self.tails.iter().filter(|(_, t)| advanced(t)).map(|(&g, _)| g).collect();
        groups.into_iter().try_for_each(|group| self.record_state(group))
    }

    fn record_state(&mut self, group: GroupId) -> io::Result<()> {
        let tail = self.tails.entry(group).or_default();
        let (state, fields) = (
            tail.state,
            HeaderFields { at: tail.last, chain: tail.chain, ..HeaderFields::of(RecordKind::State, group) },
        );
        self.put(&fields, &payload::encode_state(&state))?;
        self.tails.entry(group).or_default().commit_recorded = state.commit;
        Ok(())
    }

    /// Buffers a record, moving to the next segment if it does not fit in this one.
    fn put(&mut self, fields: &HeaderFields, payload: &[u8]) -> io::Result<Lsn> {
        let size = record::size(payload.len()) as u64;
        let events_max = self.segment.size / SEGMENT_BYTES_PER_EVENT;
        if self.end.0 + size > self.segment.end().0 || self.events as u64 > events_max {
            self.next_segment(None)?;
        }
        if self.end.0 + size > self.segment.end().0 {
            let text = format!("a record of {size} bytes does not fit in a segment");
            return Err(io::Error::new(io::ErrorKind::InvalidInput, text));
        }
        Ok(self.encode(fields, payload))
    }

    fn encode(&mut self, fields: &HeaderFields, payload: &[u8]) -> Lsn {
        let lsn = self.end;
        let header = Header {
            kind: fields.kind,
            entry_kind: fields.entry_kind,
            lsn,
            batch: self.batch,
            synced: self.synced,
            group: fields.group,
            index: fields.at.index,
            term: fields.at.term,
            chain: fields.chain,
        };
        let before = self.buffer.len();
        record::encode(&mut self.buffer, &header, payload, self.directory);
        self.end.0 += (self.buffer.len() - before) as u64;
        lsn
    }

    /// Switches to the next segment. The current segment is synced first, so that no batch spans two segments and the
    /// new head record can store the final end position of the current segment.
    fn next_segment(&mut self, restarted: Option<GroupId>) -> io::Result<()> {
        self.complete_next()?;
        let (segment, file) = self.prewriter.take()?;
        assert_eq!(segment.base, self.segment.end(), "segments must be contiguous");
        let head = SegmentHead {
            segment_size: segment.size,
            previous_end: self.end,
            groups: self
                .tails
                .iter()
                .map(|(&group, tail)| GroupHead { anew: restarted == Some(group), ..tail.head(group) })
                .collect(),
        };
        self.shared.write().put_segment(segment);
        (self.segment, self.file, self.end) = (segment, file, segment.base);
        self.encode(&HeaderFields::of(RecordKind::Head, GroupId(0)), &payload::encode_head(&head));
        self.events = 0;
        self.request_next();
        Ok(())
    }

    /// Syncs the current segment and finishes preallocating the next. These are the steps that can fail on a full disk.
    fn complete_next(&mut self) -> io::Result<()> {
        self.write()?;
        self.sync_file()?;
        self.prewriter.complete()
    }

    /// Requests preallocation of the next segment.
    pub(super) fn request_next(&mut self) {
        self.prewriter.set_used(self.end.0 - self.segment.base.0);
        self.prewriter.request(Segment { base: self.segment.end(), size: self.segment_size });
    }

    fn write(&mut self) -> io::Result<()> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        let (end, length) = (self.end.0 - self.segment.base.0, self.buffer.len());
        // Pad with zeros to the block boundary. To write a partial block, the OS would first have to read that block.
        let padded = end.next_multiple_of(BLOCK_BYTES as u64).min(self.segment.size);
        self.buffer.resize(length + (padded - end) as usize, 0);
        let written = self.file.write_at(&self.buffer, end - length as u64);
        self.buffer.truncate(length);
        written?;
        self.monitor.on_write(Lsn(self.end.0 - length as u64));
        self.prewriter.set_used(self.end.0 - self.segment.base.0);
        self.prewriter.on_write(length);
        self.buffer.clear();
        if !self.entries.is_empty() {
            let mut index = self.shared.write();
            for placed in self.entries.drain(..) {
                if placed.fill {
                    index.fill(placed.group, placed.index, placed.lsn);
                } else {
                    index.put(placed.group, placed.index, placed.lsn);
                }
            }
        }
        self.batch += 1;
        (self.unsynced, self.unsealed) = (true, true);
        Ok(())
    }

    fn sync_file(&mut self) -> io::Result<()> {
        self.file.sync_data().map_err(sync_error)?;
        self.synced = Lsn(self.end.0 - self.buffer.len() as u64);
        self.unsynced = false;
        Ok(())
    }
}

/// Encodes the first record of the first segment.
pub(super) fn first_head(directory: DirectoryId, segment: Segment, groups: &[GroupId]) -> Vec<u8> {
    let head = SegmentHead {
        segment_size: segment.size,
        previous_end: segment.base,
        groups: groups.iter().map(|&group| GroupTail::default().head(group)).collect(),
    };
    super::segment::head_record(directory, segment.base, 1, &head)
}

/// Returns whether the append commits the entry at `index` that its record `number` holds, rather than a replacement.
fn stays_committed(append: &Append, number: usize, group: GroupId, index: LogIndex) -> bool {
    let replaces = |record: &Record| match record {
        Record::Entry { group: of, entry, .. } => *of == group && entry.index <= index,
        Record::Base { group: of, .. } => *of == group,
        Record::State { .. } | Record::Fill { .. } => false,
    };
    append.commits.iter().any(|&(of, commit)| of == group && commit >= index)
        && !append.records.iter().skip(number + 1).any(replaces)
}
