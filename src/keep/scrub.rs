//! Verifies all segments, index files and checkpoints over a period of days, so that corruption is found while other
//! servers can still repair it, rather than at startup after a power cut.

use std::collections::VecDeque;
use std::io;

use super::Kept;
use super::keeper::Keeper;
use super::progress::ScrubRest;
use crate::cluster::message::Hole;
use crate::limits;
use crate::log::CORRUPTION_PREFIX;
use crate::log::checkpoint::CheckpointInfo;
use crate::log::disk::Disk;
use crate::log::index::entries::Lookup;
use crate::log::index::file::IndexFile;
use crate::log::scrubber::{ScrubStep, Scrubber};
use crate::log::segment::Segment;
use crate::types::{GroupId, Level, LogIndex, Lsn, Span};

impl<D: Disk> Keeper<D> {
    /// Sets the target duration of a full scrub.
    pub fn scrub_within(&mut self, period: Span) {
        self.scrubbing.period = period;
        self.scrubbing.left = None;
    }

    /// Runs one scrub step and returns how long to pause.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn scrub(&mut self) -> io::Result<Span> {
        let Some(left) = &mut self.scrubbing.left else {
            self.begin_look();
            return Ok(self.scrubbing.rest);
        };
        if let Some(info) = left.checkpoints.pop_front() {
            if self.checkpoints.list().contains(&info)
                && let Err(error) = self.checkpoints.verify(&info.id)
            {
                self.unreadable(&info, error)?;
            }
            return Ok(self.scrubbing.rest);
        }
        if let Some(segment) = left.indexes.pop_front() {
            self.look_at_index(segment);
            return Ok(self.scrubbing.rest);
        }
        match left.scrubber.step(limits::SCRUB_STEP_BYTES) {
            Ok(ScrubStep::More) => {}
            Ok(ScrubStep::Nothing) => self.scrubbing.left = None,
            Ok(ScrubStep::Damage { segment, offset, length, what }) => self.found(segment, offset, length, &what),
            // The segment was removed concurrently.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
        Ok(self.scrubbing.rest)
    }

    fn begin_look(&mut self) {
        let (full, indexes) = {
            let index = self.shared.read();
            let mut full = index.segments();
            full.pop();
            let indexes = full.iter().filter(|segment| index.indexed_segment(**segment).is_some());
            let indexes: VecDeque<Segment> = indexes.copied().collect();
            (full, indexes)
        };
        // A step reads from one segment only.
        let reads = |segment: &Segment| segment.size.div_ceil(limits::SCRUB_STEP_BYTES as u64);
        let reads: u64 = full.iter().map(reads).sum();
        let checkpoints: VecDeque<CheckpointInfo> = self.checkpoints.list().iter().copied().collect();
        // Add this step and the final one, which finds nothing left.
        let steps = reads + (indexes.len() + checkpoints.len()) as u64 + 2;
        self.scrubbing.rest = Span((self.scrubbing.period.0 / steps).min(limits::SCRUB_REST_MAX.0));
        self.scrubbing.left =
            Some(ScrubRest { scrubber: Scrubber::new(self.disk.clone(), self.directory, full), indexes, checkpoints });
    }

    fn look_at_index(&mut self, segment: Segment) {
        let verified = IndexFile::open(&self.disk, self.directory, segment).and_then(|mut file| file.verify());
        if let Err(error) = verified {
            let known = self.shared.read().has_segment(segment);
            if known {
                self.shared.lost_index(segment);
                self.say(Kept::Said {
                    level: Level::Error,
                    text: format!("{CORRUPTION_PREFIX} {error}; rebuilding the file"),
                });
            }
        }
    }

    /// Marks the live entries in a corrupt range as holes.
    fn found(&mut self, segment: Segment, offset: u64, length: u64, what: &str) {
        let (from, to) = (Lsn(segment.base.0 + offset), Lsn(segment.base.0 + offset + length));
        let bad: Vec<LogIndex> = self
            .standing(segment)
            .into_iter()
            .filter(|&(_, lsn)| lsn >= from && lsn < to)
            .map(|(index, _)| index)
            .collect();
        if bad.is_empty() {
            return; // the range holds no live entries
        }
        bad.iter().for_each(|&index| self.shared.write().lose(GroupId::ROOT, index));
        self.say(Kept::Damaged {
            group: GroupId::ROOT,
            holes: bad.into_iter().map(|index| Hole { index, term: None }).collect(),
            what: format!("{CORRUPTION_PREFIX} {} at offset {offset}: {what}", segment.file()),
        });
    }

    /// Returns the live entries of a segment with their positions.
    fn standing(&self, segment: Segment) -> Vec<(LogIndex, Lsn)> {
        let indexed = self.shared.read().indexed_segment(segment);
        let (first, last) = match indexed {
            Some(indexed) => (indexed.first, indexed.last),
            None => {
                let index = self.shared.read();
                let first = index.last_indexed(GroupId::ROOT).map_or(index.first(GroupId::ROOT), LogIndex::next);
                (first, LogIndex(u64::MAX - 1))
            }
        };
        let mut standing = Vec::new();
        let mut next = first;
        while next <= last {
            let looked = self.shared.read().look(GroupId::ROOT, next, last, usize::MAX >> 1);
            match looked {
                Lookup::Places(places) => {
                    let indexes = (next.0..).map(LogIndex);
                    next.0 += places.len() as u64;
                    standing.extend(indexes.zip(places));
                }
                Lookup::Holes(holes, _) => next.0 += holes.len() as u64,
                Lookup::InFile(indexed, changed) => {
                    let count = (indexed.last.0 + 1 - indexed.first.0) as usize;
                    let places = IndexFile::open(&self.disk, self.directory, segment)
                        .and_then(|mut file| file.places(indexed.first, count))
                        .unwrap_or_default();
                    let indexes = (indexed.first.0..).map(LogIndex).zip(places);
                    standing.extend(indexes.filter(|(index, _)| !changed.contains_key(index)));
                    break;
                }
                Lookup::Nothing => break,
            }
        }
        standing
    }
}
