//! Builds checkpoints and index files by replaying the log. To build a checkpoint, the worker loads an older one and
//! applies the later entries, which it reads back from disk. The result is kept only if its digest matches that of the
//! live state, which detects disk faults and nondeterminism early. The replay produces every room event, so it is also
//! used to write the index files of full segments, and the author index.

use std::io;

use super::MaintenanceReport;
use super::progress::{Build, BuildError, BuildGoal};
use super::replay::{Replay, load};
use super::segment_rescan::entry_positions;
use super::worker::MaintenanceWorker;
use crate::chat::authors::AuthorLog;
use crate::consensus::message::{CheckpointId, Entry};
use crate::limits;
use crate::protocol::wire::checkpoint::{self, TransferHeader};
use crate::storage::log::checkpoint::{CheckpointInfo, CheckpointSummary};
use crate::storage::log::disk::{Disk, is_full};
use crate::storage::log::index::entries::Lookup;
use crate::storage::log::index::file::IndexFileWriter;
use crate::storage::log::segment::Segment;
use crate::storage::log::{ReadRequest, ReadResponse};
use crate::types::{GroupId, LogIndex, LogLevel, Lsn, Span};

impl Build {
    /// Runs one step: loads a checkpoint, replays some entries, or writes the result. Returns whether the build has
    /// ended.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn step<D: Disk>(&mut self, worker: &mut MaintenanceWorker<D>) -> io::Result<bool> {
        let reason = match self.advance(worker) {
            Ok(has_ended) => return Ok(has_ended),
            Err(BuildError::Unavailable(reason)) => reason,
            // The disk is full. Abandon the build and its partially written file.
            Err(BuildError::Io(error)) if is_full(&error) => error.to_string(),
            Err(BuildError::Io(error)) => return Err(error),
        };
        let report = match self.goal {
            BuildGoal::Checkpoint(index, _) => MaintenanceReport::Unmade { index, why: reason },
            BuildGoal::Index(target) => MaintenanceReport::Said {
                level: LogLevel::Warn,
                text: format!("{}: cannot rebuild the index file: {reason}", target.segment.file()),
            },
        };
        if let BuildGoal::Index(target) = self.goal {
            let changes = worker.shared.read().changes();
            worker.failed_rebuilds.retain(|&(segment, _)| segment != target.segment);
            worker.failed_rebuilds.push((target.segment, changes));
            worker.slept = Span(0);
        }
        worker.report(report);
        Ok(true)
    }

    fn advance<D: Disk>(&mut self, worker: &mut MaintenanceWorker<D>) -> Result<bool, BuildError> {
        let end = self.end();
        let Some(replay) = &mut self.replay else {
            let replay = match self.goal {
                BuildGoal::Checkpoint(index, _) => {
                    let replay = worker.replay_before(index.previous(), None)?;
                    Replay { authors: Some(AuthorLog::after(replay.at.index)), ..replay }
                }
                BuildGoal::Index(target) => worker.replay_before(target.last, Some(target.first.previous()))?,
            };
            if let BuildGoal::Index(target) = self.goal {
                self.as_of = worker.shared.read().changes();
                self.live_entries = worker.rescan(target, worker.unneeded())?;
            }
            self.replay = Some(replay);
            return Ok(false);
        };
        if replay.at.index < end {
            // End the batch just before the segment's first entry, because events from earlier entries do not belong in
            // the segment's index file.
            let stop = match self.goal {
                BuildGoal::Index(target) if replay.at.index < target.first.previous() => target.first.previous(),
                _ => end,
            };
            let next = replay.at.index.next();
            let live_entries = self.live_entries.range(next..=stop.max(next)).take(limits::READ_ENTRIES_MAX);
            let live_entries: Vec<Entry> = live_entries.map(|(_, (_, entry))| entry.clone()).collect();
            let entries = if live_entries.first().is_some_and(|entry| entry.index == next) {
                live_entries
            } else {
                worker.entries(next, stop, limits::READ_BYTES_MAX)?
            };
            entries
                .iter()
                .try_for_each(|entry| replay.apply(entry))
                .map_err(|error| BuildError::Unavailable(error.text))?;
        }
        match self.goal {
            BuildGoal::Index(target) => {
                if replay.at.index >= target.first.previous() {
                    replay.indexed_to(target.first.previous());
                }
                if replay.at.index < end {
                    return Ok(false);
                }
                let positions = entry_positions(&self.live_entries, target);
                let range = (target.first, target.last);
                worker.write_index(replay, target.segment, range, (positions, self.as_of))?;
                Ok(true)
            }
            BuildGoal::Checkpoint(index, live) => {
                // Write index files as the replay advances, so that `pending` never grows beyond about one segment's
                // worth of events.
                if worker.index_segment(replay)? || replay.at.index < end {
                    return Ok(false);
                }
                let replayed = replay.state.digest();
                if live != replayed {
                    worker.report(MaintenanceReport::Differs { index, live, made: replayed });
                    return Ok(true);
                }
                worker.write_authors(replay)?;
                worker.write_checkpoint(replay, false)?;
                Ok(true)
            }
        }
    }
}

impl<D: Disk> MaintenanceWorker<D> {
    /// Reads a batch of the entries `from..=to` from disk.
    pub(super) fn entries(&mut self, from: LogIndex, to: LogIndex, bytes_max: usize) -> Result<Vec<Entry>, BuildError> {
        let request = ReadRequest::Entries { token: 0, group: GroupId::ROOT, from, to, bytes_max };
        match self.reader.read(&request)? {
            ReadResponse::Entries { entries, .. } if !entries.is_empty() => Ok(entries),
            ReadResponse::Damaged { group, holes, what, .. } => {
                let reason = what.clone();
                self.report(MaintenanceReport::Damaged { group, holes, what });
                Err(BuildError::Unavailable(reason))
            }
            _ => Err(BuildError::Unavailable(format!("entry {from} is not in the log"))),
        }
    }

    /// Returns the index up to which entries are no longer needed. Unreadable entries in that range are not repaired,
    /// because the other servers may already have removed them.
    pub(super) fn unneeded(&self) -> LogIndex {
        let oldest = self.checkpoints.list().first().map(|info| info.id.at.index);
        oldest.filter(|&oldest| oldest <= self.trimmed).unwrap_or(LogIndex(0))
    }

    /// Loads the newest checkpoint at or before `end` that can supply all room events after entry `indexed`. `indexed`
    /// defaults to the last entry covered by an index file.
    pub(super) fn replay_before(&mut self, end: LogIndex, indexed: Option<LogIndex>) -> Result<Replay, BuildError> {
        let (first, target) = {
            let index = self.shared.read();
            let target = index.last_indexed(GroupId::ROOT).unwrap_or(LogIndex(0));
            (index.first(GroupId::ROOT), target)
        };
        let indexed = indexed.unwrap_or(target.max(first.previous()));
        let fits = |info: &&CheckpointInfo| info.id.at.index <= end && info.indexed <= indexed;
        while let Some(info) = self.checkpoints.list().iter().rev().find(fits).copied() {
            match load(&self.checkpoints, &info) {
                Ok(replay) => return Ok(replay),
                Err(error) => self.quarantine_checkpoint(&info, error)?,
            }
        }
        if first > LogIndex(1) {
            return Err(BuildError::Unavailable(format!("no checkpoint exists before entry {end}")));
        }
        Ok(Replay::new())
    }

    /// Writes the index file for the oldest full segment that has none, provided that all its entries have been
    /// replayed. Returns whether a file was written.
    pub(super) fn index_segment(&mut self, replay: &mut Replay) -> io::Result<bool> {
        let next = {
            let index = self.shared.read();
            // At startup, only segments without an index file are scanned for `Fill` records (repaired entries). Index
            // files that do not list those repairs yet must therefore be rewritten before another segment is indexed.
            if index.stale().is_empty() { index.next_unindexed(GroupId::ROOT) } else { None }
        };
        // Wait until an entry after this segment is durable. By then the head record of the next segment is durable
        // too, so this segment cannot become the active segment again after a power failure.
        let Some((segment, first, last)) = next.filter(|&(_, _, last)| last < replay.at.index) else {
            return Ok(false);
        };
        if replay.indexed >= first || replay.at.index < first.previous() {
            return Ok(false);
        }
        replay.indexed_to(first.previous());
        // Read the change counter first, so that the file is marked as stale if an entry is repaired concurrently. Look
        // up the positions in small batches, because holding the lock blocks the log writer.
        let (as_of, unneeded) = (self.shared.read().changes(), self.unneeded());
        let mut positions = Vec::new();
        loop {
            let from = LogIndex(first.0 + positions.len() as u64);
            let lookup = self.shared.read().lookup(GroupId::ROOT, from, last, limits::READ_ENTRIES_MAX);
            match lookup {
                Lookup::Places(batch) if !batch.is_empty() => positions.extend(batch),
                // These unreadable entries are no longer needed, so give them a placeholder position.
                Lookup::Holes(holes, near) if from <= unneeded => {
                    positions.extend(holes.iter().filter(|&&hole| hole <= unneeded).map(|_| near));
                }
                _ => break,
            }
        }
        if first.0 + positions.len() as u64 != last.0 + 1 {
            return Ok(false); // some entries are unreadable
        }
        self.write_index(replay, segment, (first, last), (positions, as_of))?;
        Ok(true)
    }

    /// Writes the index file for the entries `first..=last` and for their room events, which are taken from
    /// `replay.pending`.
    fn write_index(
        &mut self,
        replay: &mut Replay,
        segment: Segment,
        (first, last): (LogIndex, LogIndex),
        (positions, as_of): (Vec<Lsn>, u64),
    ) -> io::Result<()> {
        let ends = replay.ends.iter().map(|(&room, &(position, seq))| (room, position, seq));
        let mut writer = IndexFileWriter::new(segment, GroupId::ROOT, first, ends);
        for (index, lsn) in (first.0..).map(LogIndex).zip(positions) {
            writer.entry(index, lsn);
        }
        let events = replay.pending.iter().take_while(|event| event.index <= last);
        events.for_each(|event| writer.event(event));
        let is_at_last = replay.at.index == last;
        let (digest, age) = if is_at_last { (replay.state.digest(), replay.state.clock().age_ms) } else { (0, 0) };
        let ends = writer.ends();
        let target = writer.finish(&self.disk, self.directory, digest, age)?;
        self.shared.write().put_indexed(target, as_of);
        let covered = replay.pending.partition_point(|event| event.index <= last);
        replay.pending.drain(..covered);
        (replay.ends, replay.indexed) = (ends, replay.indexed.max(last));
        Ok(())
    }

    /// Writes the newest checkpoint. `begins` says that the log starts after it.
    pub(super) fn write_checkpoint(&mut self, replay: &Replay, begins: bool) -> Result<(), BuildError> {
        let id = self.store_checkpoint(replay, begins)?;
        self.search_indexing.on_checkpoint(&replay.state);
        self.thin_checkpoints(replay.state.cluster().retention())?;
        self.report(MaintenanceReport::Made { id });
        Ok(())
    }

    pub(super) fn store_checkpoint(&mut self, replay: &Replay, begins: bool) -> Result<CheckpointId, BuildError> {
        let Some(members) = replay.members.clone() else {
            return Err(BuildError::Unavailable("no membership entry found".to_owned()));
        };
        let head = TransferHeader {
            group: GroupId::ROOT,
            at: replay.at,
            chain: replay.chain,
            digest: replay.state.digest(),
            members,
        };
        let mut writer = self.checkpoints.create(replay.at.index)?.at_level(replay.state.level());
        checkpoint::write(&head, &replay.state, |bytes| writer.write(bytes))?;
        let summary = CheckpointSummary {
            at: head.at,
            chain: head.chain,
            digest: head.digest,
            age_ms: replay.state.clock().age_ms,
            indexed: replay.indexed,
            begins,
        };
        Ok(self.checkpoints.finish(writer, &summary, &replay.pending)?)
    }
}
