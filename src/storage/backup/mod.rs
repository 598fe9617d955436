//! Backups. A backup is a directory with a *manifest* and the files that it lists. It holds one or more *generations*.
//! A generation is an optional *base*, which is a checkpoint in the portable encoding, and *packs* with all entries
//! after it. A new generation starts only when retention has removed entries that the backup needs to continue.
//! The generations share the copies of the posted files.
//!
//! Renaming the manifest commits a run. Until then, a run only creates files and appends to the last pack, and readers
//! ignore whatever the manifest does not list. syncnet-protocol(7) specifies the formats.
//!
//! Suggested reading order: [`manifest`], `pack`, `base`, `reader`, `directory`, `source`, `create`, `files`,
//! `checkpoints`, `readable`, `verify`, `prune`.

mod base;
mod checkpoints;
mod create;
mod directory;
mod files;
pub mod manifest;
mod pack;
mod prune;
mod readable;
mod reader;
mod source;
#[cfg(test)]
mod tests;
mod verify;

pub(crate) use checkpoints::EXTENSION as CHECKPOINT_EXTENSION;
pub(crate) use create::{Created, Run, add_redundancy};
pub(crate) use directory::{WriteLock, is_backup};
pub(crate) use manifest::Absence;
pub(crate) use prune::{Pruned, preview, prune};
pub(crate) use readable::ReadableMessages;
pub(crate) use reader::Backup;
pub(crate) use source::{CopyError, Source};
pub(crate) use verify::{Verified, verify};

use std::fmt;
use std::io;

use super::log::disk::is_unreadable;

/// Receives the progress of a long operation: the entries or bytes that are done, and their total number.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(u64, u64);

/// Why a backup cannot be read or written. File names are relative to the backup directory.
#[derive(Debug)]
pub(crate) enum BackupError {
    /// A file is missing or has the wrong contents.
    Corrupt { file: String, problem: String },
    /// A file cannot be accessed.
    Io { file: String, error: io::Error },
    /// The operation is not possible with this directory. The text says why, and what to do.
    Unusable(String),
}

impl BackupError {
    fn corrupt(file: &str, problem: impl fmt::Display) -> BackupError {
        BackupError::Corrupt { file: file.to_owned(), problem: problem.to_string() }
    }

    /// Describes contents that cannot be decoded. Those of a newer version are not corrupt.
    fn undecodable(file: &str, problem: impl fmt::Display, is_too_new: bool) -> BackupError {
        if is_too_new {
            BackupError::Unusable(format!("{file}: {problem}"))
        } else {
            BackupError::corrupt(file, problem)
        }
    }

    fn io(file: &str) -> impl Fn(io::Error) -> BackupError {
        |error| BackupError::Io { file: file.to_owned(), error }
    }

    /// Like [`BackupError::io`], for reading a file that the manifest lists.
    fn read(file: &str) -> impl Fn(io::Error) -> BackupError {
        |error| match error.kind() {
            io::ErrorKind::NotFound => BackupError::corrupt(file, "the file is missing"),
            io::ErrorKind::UnexpectedEof => BackupError::corrupt(file, "the file is too short"),
            io::ErrorKind::InvalidData => BackupError::corrupt(file, error),
            _ if is_unreadable(&error) => BackupError::corrupt(file, format!("disk read error: {error}")),
            _ => BackupError::io(file)(error),
        }
    }
}

impl fmt::Display for BackupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BackupError::Corrupt { file, problem } => write!(f, "{file}: {problem}"),
            BackupError::Io { file, error } => write!(f, "{file}: {error}"),
            BackupError::Unusable(text) => f.write_str(text),
        }
    }
}

impl std::error::Error for BackupError {}
