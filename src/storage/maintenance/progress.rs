//! The state that the maintenance worker keeps between steps: a build, an erasure, the scrub, and indexing.

use std::collections::{BTreeMap, VecDeque};
use std::io;

use super::replay::Replay;
use crate::chat::State;
use crate::consensus::message::{CheckpointId, Entry};
use crate::limits;
use crate::model::Privacy;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::CheckpointInfo;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::authors::AuthorFile;
use crate::storage::log::index::entries::IndexedSegment;
use crate::storage::log::index::search::SearchIndexWriter;
use crate::storage::log::reader::LinkScan;
use crate::storage::log::scrubber::Scrubber;
use crate::storage::log::segment::Segment;
use crate::types::{LogIndex, Lsn, RoomId, Span};

/// The entries of a segment by index, each with its byte position in the log.
pub(super) type SegmentEntries = BTreeMap<LogIndex, (Lsn, Entry)>;

/// What a build produces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BuildGoal {
    /// A checkpoint at the given index. The second field is the digest of the live state at that index.
    Checkpoint(LogIndex, u64),
    /// A replacement for a segment's unreadable index file.
    Index(IndexedSegment),
}

/// Why a build cannot continue.
#[derive(Debug)]
pub(super) enum BuildError {
    /// An entry or checkpoint that it needs is missing or unusable, for this reason. The worker itself can continue.
    Unavailable(String),
    Io(io::Error),
}

impl From<io::Error> for BuildError {
    fn from(error: io::Error) -> BuildError {
        BuildError::Io(error)
    }
}

impl From<FileError> for BuildError {
    fn from(error: FileError) -> BuildError {
        match error {
            FileError::Io { file, error } if error.kind() != io::ErrorKind::NotFound => {
                BuildError::Io(io::Error::new(error.kind(), format!("{file}: {error}")))
            }
            other => BuildError::Unavailable(other.to_string()),
        }
    }
}

/// An unfinished erasure of the entries up to `last`.
#[derive(Debug)]
pub(super) struct Erasure {
    pub last: LogIndex,
    pub is_dry_run: bool,
    pub replay: Option<ErasureReplay>,
}

#[derive(Debug)]
pub(super) struct ErasureReplay {
    pub replay: Replay,
    /// The new checkpoint needs the room events after this entry.
    pub indexed: LogIndex,
    /// The checkpoint at which the replay ends.
    pub proof: CheckpointId,
    /// The replay as it was at the last entry to erase.
    pub base: Option<Replay>,
}

/// An unfinished checkpoint or index file.
#[derive(Debug)]
pub(super) struct Build {
    pub goal: BuildGoal,
    /// The replay so far, or `None` until an older checkpoint is loaded.
    pub replay: Option<Replay>,
    /// The entries of the segment. Used only when building an index file.
    pub live_entries: SegmentEntries,
    /// The value of the entry index's change counter when `live_entries` was read. Used only when building an index
    /// file.
    pub as_of: u64,
}

impl Build {
    pub fn checkpoint(index: LogIndex, digest: u64) -> Build {
        Build {
            goal: BuildGoal::Checkpoint(index, digest),
            replay: None,
            live_entries: SegmentEntries::new(),
            as_of: 0,
        }
    }

    pub fn index(target: IndexedSegment) -> Build {
        Build { goal: BuildGoal::Index(target), replay: None, live_entries: SegmentEntries::new(), as_of: 0 }
    }

    /// Returns the checkpoint's index, if this builds a checkpoint.
    pub fn checkpoint_at(&self) -> Option<LogIndex> {
        match self.goal {
            BuildGoal::Checkpoint(index, _) => Some(index),
            BuildGoal::Index(_) => None,
        }
    }

    /// Returns the last entry to replay.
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
    /// The target duration of a full scrub.
    pub period: Span,
    /// The files left in this scrub, or `None` between scrubs.
    pub remaining: Option<ScrubQueue<D>>,
    /// The pause between steps.
    pub pause: Span,
}

#[derive(Debug)]
pub(super) struct ScrubQueue<D: Disk> {
    pub scrubber: Scrubber<D>,
    pub indexes: VecDeque<Segment>,
    pub checkpoints: VecDeque<CheckpointInfo>,
}

impl<D: Disk> ScrubProgress<D> {
    pub fn new() -> ScrubProgress<D> {
        ScrubProgress { period: limits::SCRUB_PERIOD, remaining: None, pause: limits::SCRUB_DELAY_MAX }
    }
}

/// The progress of search indexing.
#[derive(Debug, Default)]
pub(super) struct SearchIndexProgress {
    /// The index [generation](crate::storage::log::index::entries::EntryIndex::generation) at which `remaining` was
    /// computed.
    pub generation: Option<u64>,
    /// Segments without a search index, in ascending order.
    pub remaining: Vec<IndexedSegment>,
    /// The public rooms of the newest checkpoint, in ascending order. A room's privacy never changes. A missing room
    /// makes search indexes larger, but does not affect search results.
    pub checkpointed_public: Vec<RoomId>,
    /// The value of `checkpointed_public` when `remaining` was computed.
    pub public: Vec<RoomId>,
    /// The segment being indexed, the index of its next entry to process, and the writer for its search index.
    pub current: Option<(IndexedSegment, LogIndex, SearchIndexWriter)>,
    /// The end of the log when the load was last estimated.
    pub last_entry: LogIndex,
}

impl SearchIndexProgress {
    /// Records the public rooms of a checkpoint that was just loaded, written or received.
    pub fn on_checkpoint(&mut self, state: &State) {
        let public = state.rooms().after(RoomId(0)).filter(|room| room.privacy() == Privacy::Everybody);
        self.checkpointed_public = public.map(|room| room.id).collect();
    }
}

/// The progress of the amendment and author indexes.
#[derive(Debug, Default)]
pub(super) struct HistoryIndexProgress {
    /// The counters of the entry index when the missing files were last listed.
    pub planned_at: Option<[u64; 3]>,
    /// The segments without an amendment index. The last one is being scanned.
    pub segments: Vec<(IndexedSegment, LinkScan)>,
    /// The entries without an author index. `replay` is for the last of these ranges.
    pub gaps: Vec<AuthorFile>,
    pub replay: Option<AuthorReplay>,
    /// The last failure since the plan, and the one that the node knows.
    pub failure: Option<String>,
    pub reported_failure: Option<String>,
    /// The time slept since the last retry.
    slept: Span,
}

impl HistoryIndexProgress {
    pub fn is_idle(&self) -> bool {
        self.segments.is_empty() && self.gaps.is_empty()
    }

    /// Counts time that the worker sleeps. A failure is retried after a while, because space may have been freed.
    pub fn sleep(&mut self, pause: Span) {
        self.slept = Span(self.slept.0.saturating_add(pause.0));
        if self.failure.is_some() && self.slept >= limits::HISTORY_INDEX_RETRY_INTERVAL {
            (self.planned_at, self.slept) = (None, Span(0));
        }
    }
}

#[derive(Debug)]
pub(super) struct AuthorReplay {
    pub replay: Replay,
    /// The number of events since the last file.
    pub events: usize,
}
