//! How a restore can fail.

use std::io;

use crate::storage::backup::BackupError;

/// Why a restore failed. The target is then as it was, or marked as unfinished.
#[derive(Debug)]
pub(crate) enum RestoreError {
    /// The source cannot be used.
    Source(String),
    /// A part of the source is corrupt. `usable_until_ms` is a time limit with which it would not be reached.
    Corrupt {
        problem: String,
        usable_until_ms: Option<u64>,
    },
    /// The time limit precedes the oldest state in the source, which has this time.
    TooEarly(u64),
    Target(io::Error),
}

impl RestoreError {
    pub(super) fn corrupt(problem: String) -> RestoreError {
        RestoreError::Corrupt { problem, usable_until_ms: None }
    }
}

impl From<io::Error> for RestoreError {
    fn from(error: io::Error) -> RestoreError {
        RestoreError::Target(error)
    }
}

impl From<BackupError> for RestoreError {
    fn from(error: BackupError) -> RestoreError {
        match error {
            BackupError::Corrupt { .. } => RestoreError::corrupt(error.to_string()),
            // Nothing is given up because of an error that the operator can fix, such as a missing permission.
            BackupError::Io { .. } | BackupError::Unusable(_) => RestoreError::Source(error.to_string()),
        }
    }
}
