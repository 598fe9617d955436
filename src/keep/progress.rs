//! What a step of the housekeeper leaves for the next one: an unfinished build, and the progress of the scrub.

use std::collections::{BTreeMap, VecDeque};

use super::replay::Replay;
use crate::cluster::message::Entry;
use crate::limits;
use crate::log::checkpoint::CheckpointInfo;
use crate::log::disk::Disk;
use crate::log::index::entries::IndexedSegment;
use crate::log::index::words::WordFileWriter;
use crate::log::scrubber::Scrubber;
use crate::log::segment::Segment;
use crate::types::{LogIndex, Lsn, RoomId, Span};

/// Entries of a segment, and their positions.
pub(super) type SegmentEntries = BTreeMap<LogIndex, (Lsn, Entry)>;

/// What a build makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BuildGoal {
    /// A checkpoint at this entry. The live state had this digest there.
    Checkpoint(LogIndex, u64),
    /// A new index file for a segment whose file is unreadable.
    Index(IndexedSegment),
}

/// An unfinished checkpoint or index file.
#[derive(Debug)]
pub(super) struct Build {
    pub goal: BuildGoal,
    /// The replay so far; none until an older checkpoint is loaded.
    pub replay: Option<Replay>,
    /// For an index file: the entries of its segment.
    pub standing: SegmentEntries,
    /// For an index file: the number of index changes when `standing` was read.
    pub as_of: u64,
}

impl Build {
    pub fn checkpoint(index: LogIndex, digest: u64) -> Build {
        Build { goal: BuildGoal::Checkpoint(index, digest), replay: None, standing: SegmentEntries::new(), as_of: 0 }
    }

    pub fn index(target: IndexedSegment) -> Build {
        Build { goal: BuildGoal::Index(target), replay: None, standing: SegmentEntries::new(), as_of: 0 }
    }

    /// The entry of the checkpoint, if it makes one.
    pub fn checkpoint_at(&self) -> Option<LogIndex> {
        match self.goal {
            BuildGoal::Checkpoint(index, _) => Some(index),
            BuildGoal::Index(_) => None,
        }
    }

    /// The last entry to be replayed.
    pub fn end(&self) -> LogIndex {
        match self.goal {
            BuildGoal::Checkpoint(index, _) => index,
            BuildGoal::Index(target) => target.last,
        }
    }
}

/// The progress of a scrub.
#[derive(Debug)]
pub(super) struct ScrubProgress<D: Disk> {
    /// How long a scrub of all files should take.
    pub period: Span,
    /// The files left in this scrub; none between two scrubs.
    pub left: Option<ScrubRest<D>>,
    /// The rest between two steps.
    pub rest: Span,
}

#[derive(Debug)]
pub(super) struct ScrubRest<D: Disk> {
    pub scrubber: Scrubber<D>,
    pub indexes: VecDeque<Segment>,
    pub checkpoints: VecDeque<CheckpointInfo>,
}

impl<D: Disk> ScrubProgress<D> {
    pub fn new() -> ScrubProgress<D> {
        ScrubProgress { period: limits::SCRUB_PERIOD, left: None, rest: limits::SCRUB_REST_MAX }
    }
}

/// What is left to do.
#[derive(Debug, Default)]
pub(super) struct Wording {
    /// The [shape](crate::log::index::entries::EntryIndex::shape) of the index when `left` was found.
    pub shape: Option<u64>,
    /// Segments without a word file, ascending.
    pub left: Vec<IndexedSegment>,
    /// Rooms that are known to be public, ascending. A room's privacy never changes.
    pub public: Vec<RoomId>,
    /// The one that is being made, and its next entry.
    pub making: Option<(IndexedSegment, LogIndex, WordFileWriter)>,
}
