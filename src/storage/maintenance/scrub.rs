//! Verifies all segments, index files and checkpoints over a period of days. The goal is to find corruption while other
//! servers can still repair it, rather than at startup after a power failure.

use std::collections::VecDeque;
use std::io;

use super::MaintenanceReport;
use super::progress::ScrubQueue;
use super::worker::MaintenanceWorker;
use crate::consensus::message::Hole;
use crate::limits;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::checkpoint::CheckpointInfo;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::Lookup;
use crate::storage::log::index::file::IndexFile;
use crate::storage::log::scrubber::{ScrubStep, Scrubber};
use crate::storage::log::segment::Segment;
use crate::types::{GroupId, LogIndex, LogLevel, Lsn, Span};

impl<D: Disk> MaintenanceWorker<D> {
    /// Sets the target duration of a full scrub.
    pub fn set_scrub_period(&mut self, period: Span) {
        self.scrub_progress.period = period;
        self.scrub_progress.remaining = None;
    }

    /// Runs one scrub step and returns how long to pause.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn scrub(&mut self) -> io::Result<Span> {
        let Some(queue) = &mut self.scrub_progress.remaining else {
            self.begin_scrub();
            return Ok(self.scrub_progress.pause);
        };
        if let Some(info) = queue.checkpoints.pop_front() {
            if self.checkpoints.list().contains(&info)
                && let Err(error) = self.checkpoints.verify(&info.id)
            {
                self.quarantine_checkpoint(&info, error)?;
            }
            return Ok(self.scrub_progress.pause);
        }
        if let Some(segment) = queue.indexes.pop_front() {
            self.verify_index(segment);
            return Ok(self.scrub_progress.pause);
        }
        match queue.scrubber.step(limits::SCRUB_STEP_BYTES) {
            Ok(ScrubStep::More) => {}
            Ok(ScrubStep::Nothing) => self.scrub_progress.remaining = None,
            Ok(ScrubStep::Damage { segment, offset, length, what: description }) => {
                self.handle_corruption(segment, offset, length, &description)
            }
            // The segment was removed concurrently.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        Ok(self.scrub_progress.pause)
    }

    fn begin_scrub(&mut self) {
        let (full, indexes) = {
            let index = self.shared.read();
            let mut full = index.segments();
            full.pop();
            let indexes = full.iter().filter(|segment| index.indexed_segment(**segment).is_some());
            let indexes: VecDeque<Segment> = indexes.copied().collect();
            (full, indexes)
        };
        // A step never reads across a segment boundary, so round up for each segment.
        let reads = |segment: &Segment| segment.size.div_ceil(limits::SCRUB_STEP_BYTES as u64);
        let reads: u64 = full.iter().map(reads).sum();
        let checkpoints: VecDeque<CheckpointInfo> = self.checkpoints.list().iter().copied().collect();
        // The two extra steps are this one and the final one, which finds that nothing is left to check.
        let steps = reads + (indexes.len() + checkpoints.len()) as u64 + 2;
        self.scrub_progress.pause = Span((self.scrub_progress.period.0 / steps).min(limits::SCRUB_DELAY_MAX.0));
        self.scrub_progress.remaining =
            Some(ScrubQueue { scrubber: Scrubber::new(self.disk.clone(), self.directory, full), indexes, checkpoints });
    }

    fn verify_index(&mut self, segment: Segment) {
        let verified = IndexFile::open(&self.disk, self.directory, segment).and_then(|mut file| file.verify());
        if let Err(error) = verified {
            let known = self.shared.read().has_segment(segment);
            if known {
                self.shared.mark_index_lost(segment);
                self.report(MaintenanceReport::Said {
                    level: LogLevel::Error,
                    text: format!("{CORRUPTION_PREFIX} {error}; rebuilding the file"),
                });
            }
        }
    }

    /// Marks the entries stored in a corrupt byte range as unreadable and reports them. Records that have since been
    /// superseded are ignored.
    fn handle_corruption(&mut self, segment: Segment, offset: u64, length: u64, description: &str) {
        let (from, to) = (Lsn(segment.base.0 + offset), Lsn(segment.base.0 + offset + length));
        let bad: Vec<LogIndex> = self
            .live_entries(segment)
            .into_iter()
            .filter(|&(_, lsn)| lsn >= from && lsn < to)
            .map(|(index, _)| index)
            .collect();
        if bad.is_empty() {
            return; // the range holds no live entries
        }
        bad.iter().for_each(|&index| self.shared.write().mark_lost(GroupId::ROOT, index));
        self.report(MaintenanceReport::Damaged {
            group: GroupId::ROOT,
            holes: bad.into_iter().map(|index| Hole { index, term: None }).collect(),
            what: format!("{} at offset {offset}: {description}", segment.file()),
        });
    }

    /// Returns the live entries of a segment, meaning those that have not been overwritten, with their positions.
    fn live_entries(&self, segment: Segment) -> Vec<(LogIndex, Lsn)> {
        let indexed = self.shared.read().indexed_segment(segment);
        let (first, last) = match indexed {
            Some(indexed) => (indexed.first, indexed.last),
            None => {
                let index = self.shared.read();
                let first = index.last_indexed(GroupId::ROOT).map_or(index.first(GroupId::ROOT), LogIndex::next);
                (first, LogIndex(u64::MAX - 1))
            }
        };
        let mut live_entries = Vec::new();
        let mut next = first;
        while next <= last {
            let lookup = self.shared.read().lookup(GroupId::ROOT, next, last, usize::MAX >> 1);
            match lookup {
                Lookup::Places(positions) => {
                    let indexes = (next.0..).map(LogIndex);
                    next.0 += positions.len() as u64;
                    live_entries.extend(indexes.zip(positions));
                }
                Lookup::Holes(holes, _) => next.0 += holes.len() as u64,
                Lookup::InFile(indexed, changed) => {
                    let count = (indexed.last.0 + 1 - indexed.first.0) as usize;
                    let positions = IndexFile::open(&self.disk, self.directory, segment)
                        .and_then(|mut file| file.positions(indexed.first, count))
                        .unwrap_or_default();
                    let indexes = (indexed.first.0..).map(LogIndex).zip(positions);
                    live_entries.extend(indexes.filter(|(index, _)| !changed.contains_key(index)));
                    break;
                }
                Lookup::Nothing => break,
            }
        }
        live_entries
    }
}
