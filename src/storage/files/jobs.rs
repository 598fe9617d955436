//! The jobs of the file store and their results. Jobs run in the order in which they were submitted.

use std::fmt;
use std::io;

use crate::model::{FileContent, FileHash, format_bytes};
use crate::protocol::wire::files::PieceRequest;
use crate::storage::log::disk::is_full;
use crate::types::{Blob, FileId};

/// A job for the file store. The `token` of `Begin` identifies the incomplete copy in later reports.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileJob {
    /// Compares the directory with what was reported so far. The node submits no job before the first `Scanned`, so its
    /// owner submits this one at startup.
    Scan,
    /// Starts a copy, and sets disk space aside for `size` bytes. Replaces an incomplete copy of the same file.
    Begin {
        file: FileId,
        token: u64,
        size: u64,
    },
    /// Appends to an incomplete copy, skipping the bytes that it has. With `hash`, the bytes are a piece with that hash.
    Write {
        file: FileId,
        offset: u64,
        bytes: Blob,
        hash: Option<FileHash>,
    },
    /// Makes a copy durable, provided that it has the `expected` hash.
    Finish {
        file: FileId,
        expected: Option<FileHash>,
    },
    /// Removes an incomplete copy.
    Abort {
        file: FileId,
    },
    Read {
        token: u64,
        piece: PieceRequest,
    },
    /// Removes a complete or corrupt copy.
    Remove {
        file: FileId,
    },
}

/// A result from the file store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileReport {
    /// The copies that have appeared since the last scan, without content if they are corrupt, and those that are gone.
    Scanned {
        found: Vec<(FileId, Option<FileContent>)>,
        missing: Vec<FileId>,
    },
    /// A `Write` of `bytes` is done, whether or not it has succeeded. `copy` is the token and the length of the copy,
    /// unless that has failed or was removed.
    Written {
        file: FileId,
        bytes: u64,
        copy: Option<(u64, u64)>,
    },
    /// A copy is durable.
    Finished {
        file: FileId,
        content: FileContent,
    },
    /// An incomplete copy has failed and was removed.
    Failed {
        file: FileId,
        token: u64,
        error: StoreError,
    },
    /// The result of a `Read`: the piece and its hash, or `None` if there is no intact copy of it.
    Piece {
        token: u64,
        piece: Option<(FileHash, Blob)>,
    },
    /// A complete copy has failed a check.
    Corrupt {
        file: FileId,
        cause: String,
    },
    /// Copies cannot be read, for example for lack of permission. They count as missing until a scan can read them.
    Unreadable {
        cause: String,
    },
    Removed {
        file: FileId,
    },
}

/// Why a copy could not be stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum StoreError {
    /// The copy would use space that the log needs. Carries the bytes that are available for files.
    Full {
        available: u64,
    },
    /// The bytes do not have the expected hash.
    Mismatch,
    Io(String),
}

impl From<io::Error> for StoreError {
    fn from(error: io::Error) -> StoreError {
        if is_full(&error) { StoreError::Full { available: 0 } } else { StoreError::Io(error.to_string()) }
    }
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StoreError::Full { available } => write!(f, "the disk has {} left for files", format_bytes(*available)),
            StoreError::Mismatch => f.write_str("the bytes do not match their checksum"),
            StoreError::Io(cause) => f.write_str(cause),
        }
    }
}
