//! The requests with which `syncnetctl backup create` copies the log from a server.

use serde::{Deserialize, Serialize};

use crate::model::{FileContent, Standing};
use crate::types::{Blob, ClusterId, FileId, LogIndex};

/// A step of a backup. The order of variants and fields is part of the client protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum BackupRequest {
    /// Asks where the log ends, including everything that was committed when the request arrived.
    Head,
    /// Reads applied entries, starting at `from` and ending at `to` or earlier. At a server that supports feature level 9,
    /// `from` 0 continues after the connection's previous response, so a client can send several reads ahead.
    Entries { from: LogIndex, to: LogIndex },
    /// Reads a chunk of a checkpoint. Offset 0 selects the checkpoint that precedes the retained log.
    Checkpoint { offset: u64 },
    /// Reports that a backup up to `index` is durable. The report is lost if the leader changes, so the client
    /// checks it with `Head`.
    Record { index: LogIndex },
    /// Lists the posted files, skipping the first `offset`. Offset 0 selects the server's current state, to which all
    /// pages refer. The bytes are read with `Request::File`.
    Files { offset: u64 },
    /// Asks which cluster the server belongs to, and what it knows of takeovers. It needs no quorum.
    Standing,
}

/// The result of a [`BackupRequest`]. The order of variants and fields is part of the client protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum BackupResponse {
    Head {
        head: BackupHead,
        /// The first entry that this server can send. Earlier entries are covered by its checkpoint.
        first: LogIndex,
        /// The end of the latest backup that is recorded in the log.
        recorded: LogIndex,
    },
    /// At least one entry, encoded by `protocol::wire::backup`.
    Entries(Blob),
    /// A chunk of a checkpoint, and the size of the whole checkpoint.
    Checkpoint {
        chunk: Blob,
        size: u64,
    },
    /// The response to `Record`.
    Proposed,
    Files {
        /// Describes the selected state.
        head: BackupHead,
        /// A page of its files, in ascending order. A file that has been removed since has no content.
        files: Vec<(FileId, Option<FileContent>)>,
        /// The number of files on all pages.
        total: u64,
    },
    Standing(Standing),
}

/// Describes the log and the state at the last entry of a backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BackupHead {
    pub cluster: ClusterId,
    pub index: LogIndex,
    /// The chain checksum up to and including `index`.
    pub chain: u32,
    /// The digest of the state at `index`.
    pub digest: u64,
    /// When `index` was the end of the log, as Unix time in milliseconds.
    pub time_ms: u64,
    /// The number of messages ever posted.
    pub messages: u64,
    /// The last entry that retention has trimmed.
    pub trimmed: LogIndex,
}
