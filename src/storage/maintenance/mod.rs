//! Background maintenance of the log, on its own thread. The worker:
//!
//! - builds each checkpoint from the previous one and the entries on disk, indexing full segments along the way;
//! - removes data that is past retention;
//! - exchanges checkpoints with other servers;
//! - scrubs old files to find corruption while other servers can still repair it.
//!
//! Suggested reading order: `worker` (scheduling), `progress` (state kept between steps), `replay` (applying the log on
//! top of a checkpoint), `build` (checkpoints and index files), `segment_rescan` (segments whose index file is lost),
//! `retention`, `erasure`, `survey`, `scrub`, `transfer`, `search_index` and [`thread`]. [`open`] opens a data directory,
//! `import` fills a new one, and [`offline`] supports the offline tools.
//!
//! Depends on `log`, `protocol::wire`, `chat` and the utility modules. From `consensus` it uses only the message types,
//! the membership encoding and the chain checksum.

mod build;
mod erasure;
mod history_index;
pub(crate) mod import;
pub mod last_membership;
pub mod offline;
pub mod open;
mod progress;
pub(crate) mod replay;
mod retention;
mod scrub;
mod search_index;
mod segment_rescan;
mod survey;
pub(crate) mod survey_job;
#[cfg(test)]
mod tests;
pub mod thread;
mod transfer;
pub mod worker;

use crate::chat::State;
use crate::consensus::message::{CheckpointId, Entry, Hole};
use crate::storage::log::disk::Space;
use crate::types::{Blob, GroupId, LogIndex};
use survey_job::{SurveyQuery, SurveyResult};

/// A job for the maintenance worker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MaintenanceJob {
    /// Creates a checkpoint at a durable, applied entry.
    Make {
        index: LogIndex,
        /// The digest of the live state at that entry.
        digest: u64,
    },
    /// Allows the worker to remove entries up to `index`.
    Trim {
        /// The last entry that may be removed. It has been trimmed from the state, and a majority of servers agree on
        /// the state digest up to it.
        index: LogIndex,
    },
    /// Stores a chunk of another server's checkpoint. An empty chunk only asks for the offset at which the transfer
    /// should continue.
    Store { id: CheckpointId, offset: u64, bytes: Blob },
    /// Reports the outcome of installing the checkpoint at `index`. If `taken` is true, the log was reset to continue
    /// after the checkpoint. Otherwise the checkpoint was not needed.
    Begun { index: LogIndex, taken: bool },
    /// Reads a chunk of a local checkpoint for another server.
    Read {
        /// Echoed in the response.
        token: u64,
        /// The checkpoint to read. `None` selects the oldest checkpoint for which the log still has all later entries.
        id: Option<CheckpointId>,
        offset: u64,
    },
    /// Searches the log on behalf of retention.
    Survey(SurveyQuery),
    /// Removes all entries up to `index`, which a `Trim` has allowed, even from a segment that has later ones. A dry run
    /// only reads them.
    #[non_exhaustive]
    Erase { index: LogIndex, is_dry_run: bool },
}

/// A report from the maintenance worker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MaintenanceReport {
    /// A checkpoint was created.
    Made { id: CheckpointId },
    /// A checkpoint could not be created, for the reason in `why`.
    Unmade { index: LogIndex, why: String },
    /// The state replayed from disk and the live state have different digests, so one of them is wrong.
    Differs {
        index: LogIndex,
        /// Digest of the live state.
        live: u64,
        /// Digest of the replayed state.
        made: u64,
    },
    /// A chunk of another server's checkpoint was stored.
    Stored {
        id: CheckpointId,
        /// The offset of the next chunk to request.
        next: u64,
    },
    /// Another server's checkpoint was fully received and stored.
    Installed {
        id: CheckpointId,
        /// The membership entry that is active at the checkpoint's last index.
        members: Entry,
        state: Box<State>,
    },
    /// The response to [`MaintenanceJob::Read`].
    Piece {
        token: u64,
        /// The checkpoint id, the offset and the chunk, or `None` if there is no such checkpoint.
        piece: Option<(CheckpointId, u64, Blob)>,
    },
    /// The retained checkpoints and entries, reported at startup and on every change.
    Holdings(RetentionStatus),
    /// Unreadable entries were found.
    Damaged {
        group: GroupId,
        holes: Vec<Hole>,
        /// The file, the offset and a description of the problem.
        what: String,
    },
    /// The disk space, reported at startup and on every change.
    Space(Space),
    /// A log message for the operator.
    Said { level: crate::types::LogLevel, text: String },
    /// The response to [`MaintenanceJob::Survey`].
    Surveyed(SurveyResult),
    /// The response to [`MaintenanceJob::Erase`].
    Erased(Result<(), String>),
    /// Why an amendment or author index cannot be built, or `None` once nothing is in the way. Reported on every change.
    IndexFailure(Option<String>),
}

/// The retained checkpoints and entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RetentionStatus {
    /// The first entry in the log.
    pub first: LogIndex,
    /// The checkpoints, in ascending order.
    pub marks: Vec<RetainedCheckpoint>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct RetainedCheckpoint {
    pub index: LogIndex,
    /// The timestamp of the checkpoint's last entry on the log's monotonic clock, in milliseconds.
    pub age_ms: u64,
    /// The size of the log after the checkpoint, in bytes.
    pub bytes_after: u64,
}
