//! The results of recovery: [`RecoveryReport`] on success and [`OpenError`] on failure.

use std::fmt;
use std::io;

use crate::limits::CORRUPT_RANGES_MAX;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::Disk;
use crate::storage::log::segment::{self, Segment};
use crate::types::Lsn;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RecoveryReport {
    pub segments: usize,
    pub records: u64,
    /// The number of entries read, including those that were later overwritten.
    pub entries: u64,
    /// The number of bytes truncated as a torn write.
    pub cut_bytes: u64,
    /// The file and offset where the truncation starts.
    pub cut_at: Option<(String, u64)>,
    /// The number of bytes rewritten because no record proved that they were synced.
    pub rewritten_bytes: u64,
    /// The first [`CORRUPT_RANGES_MAX`] corrupt locations, as (file, offset, description).
    pub damaged: Vec<(String, u64, String)>,
    /// The total number of corrupt locations, which may exceed the length of `damaged`.
    pub damages: u64,
}

impl RecoveryReport {
    pub(super) fn add_corruption(&mut self, segment: Segment, offset: u64, text: &str) {
        self.damages += 1;
        if self.damaged.len() < CORRUPT_RANGES_MAX {
            self.damaged.push((segment.file(), offset, text.to_owned()));
        }
    }
}

/// An error opening a log.
#[derive(Debug)]
pub enum OpenError {
    /// Corruption may have destroyed a vote or made the end of the log unknown, so the data directory must be
    /// quarantined. Corruption that affects only identifiable entries is not an error. Those entries are marked as
    /// holes and restored from other servers.
    Untrusted {
        /// The file, relative to the data directory.
        file: String,
        offset: u64,
        text: String,
    },
    /// The file was written by a newer version of this program.
    Newer {
        /// The file, relative to the data directory.
        file: String,
        offset: u64,
    },
    Io {
        /// The file or directory, relative to the data directory.
        file: String,
        error: io::Error,
    },
}

impl fmt::Display for OpenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OpenError::Untrusted { file, offset, text } => {
                write!(f, "{CORRUPTION_PREFIX} {file} at offset {offset}: {text}")
            }
            OpenError::Newer { file, offset } => {
                write!(f, "{file} at offset {offset}: written by a newer version of this program; upgrade to read it")
            }
            OpenError::Io { file, error } => write!(f, "{file}: {error}"),
        }
    }
}

impl std::error::Error for OpenError {}

impl From<FileError> for OpenError {
    fn from(error: FileError) -> OpenError {
        match error {
            FileError::Damaged { file, offset, text } => OpenError::Untrusted { file, offset, text },
            FileError::Newer { file } => OpenError::Newer { file, offset: 0 },
            FileError::Io { file, error } => OpenError::Io { file, error },
        }
    }
}

pub(super) fn in_file(file: &str) -> impl FnOnce(io::Error) -> OpenError + use<> {
    let file = file.to_owned();
    move |error| OpenError::Io { file, error }
}

pub(super) fn untrusted(segment: Segment, offset: u64, text: impl Into<String>) -> OpenError {
    OpenError::Untrusted { file: segment.file(), offset, text: text.into() }
}

pub(super) fn open<D: Disk>(disk: &D, segment: Segment) -> Result<D::File, OpenError> {
    let name = segment.file();
    disk.open(&name).map_err(in_file(&name))
}

/// Where the log ends.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LogEnd {
    /// The index of the segment in the list of segments.
    pub at: usize,
    /// The offset just after the last valid record.
    pub offset: u64,
}

pub(super) fn missing(base: Lsn) -> OpenError {
    OpenError::Untrusted { file: segment::file_name(base), offset: 0, text: "the segment is missing".to_owned() }
}
