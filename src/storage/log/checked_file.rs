//! Shared support for index and checkpoint files: block checksums, the error type, and atomic file creation. Checksums
//! are seeded with the directory id and the block's location, so a block from another directory, file or offset fails
//! verification.

use std::fmt;
use std::io;

use super::disk::{Disk, DiskFile, is_unreadable};
use crate::types::DirectoryId;

/// An error reading an index or checkpoint file.
#[derive(Debug)]
pub enum FileError {
    Damaged {
        /// The file, relative to the data directory.
        file: String,
        offset: u64,
        text: String,
    },
    /// The file was written by a newer version of this program.
    Newer {
        /// The file, relative to the data directory.
        file: String,
    },
    Io {
        /// The file, relative to the data directory.
        file: String,
        error: io::Error,
    },
}

impl FileError {
    pub(super) fn damaged(file: &str, offset: u64, text: impl Into<String>) -> FileError {
        FileError::Damaged { file: file.to_owned(), offset, text: text.into() }
    }

    /// Returns a function that converts a read error into a [`FileError`]. Truncated and unreadable files are reported
    /// as corrupt.
    pub(super) fn io(file: &str, offset: u64) -> impl FnOnce(io::Error) -> FileError + use<> {
        let file = file.to_owned();
        move |error| match error.kind() {
            io::ErrorKind::UnexpectedEof => FileError::damaged(&file, offset, "the file is too short"),
            _ if is_unreadable(&error) => FileError::damaged(&file, offset, format!("disk read error: {error}")),
            _ => FileError::Io { file, error },
        }
    }

    #[must_use]
    pub fn is_missing(&self) -> bool {
        matches!(self, FileError::Io { error, .. } if error.kind() == io::ErrorKind::NotFound)
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FileError::Damaged { file, offset, text } => write!(f, "{file} at offset {offset}: {text}"),
            FileError::Newer { file } => {
                write!(f, "{file} at offset 0: written by a newer version of this program")
            }
            FileError::Io { file, error } => write!(f, "{file}: {error}"),
        }
    }
}

impl std::error::Error for FileError {}

/// Computes a block's checksum from the directory id, `of`, the block number and the block's bytes. `of` is the LSN or
/// log index in the file's name.
pub(super) fn checksum(directory: DirectoryId, of: u64, number: u64, bytes: &[u8]) -> u32 {
    let seed = [directory.0, of, number];
    let seed = seed.iter().fold(0, |check, part| crc32c::crc32c_append(check, &part.to_le_bytes()));
    crc32c::crc32c_append(seed, bytes)
}

/// Reads a little-endian `u64`, or returns 0 if it is out of bounds.
pub(super) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    let part = bytes.get(at..at + 8).unwrap_or(&[]);
    part.iter().rev().fold(0, |value, &byte| value << 8 | u64::from(byte))
}

/// Reads a little-endian `u32`, or returns 0 if it is out of bounds.
pub(super) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    let part = bytes.get(at..at + 4).unwrap_or(&[]);
    part.iter().rev().fold(0, |value, &byte| value << 8 | u32::from(byte))
}

pub(super) fn put_u64(bytes: &mut [u8], at: usize, value: u64) {
    bytes[at..at + 8].copy_from_slice(&value.to_le_bytes());
}

pub(super) fn put_u32(bytes: &mut [u8], at: usize, value: u32) {
    bytes[at..at + 4].copy_from_slice(&value.to_le_bytes());
}

/// Creates an empty file, replacing any leftover file of the same name.
pub(crate) fn create_or_replace<D: Disk>(disk: &D, name: &str) -> io::Result<D::File> {
    remove_if_present(disk, name)?;
    disk.create(name)
}

pub(super) fn remove_if_present<D: Disk>(disk: &D, name: &str) -> io::Result<()> {
    match disk.remove(name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Syncs a file and durably renames it to its final name.
pub(crate) fn commit_file<D: Disk>(disk: &D, file: &D::File, from: &str, to: &str) -> io::Result<()> {
    file.sync_data()?;
    disk.rename(from, to)?;
    disk.sync_dir(to.rsplit_once('/').map_or("", |(folder, _)| folder))
}

/// The directory that untrusted files and logs are moved to.
pub const QUARANTINE: &str = "quarantine";

/// Durably moves a file (relative to the data directory) into [`QUARANTINE`] under an unused name, and returns its new
/// path.
///
/// # Errors
/// Returns any disk error.
pub fn quarantine_file<D: Disk>(disk: &D, file: &str) -> io::Result<String> {
    disk.create_folder(QUARANTINE)?;
    let (dir, base_name) = file.rsplit_once('/').unwrap_or(("", file));
    let existing = disk.list(QUARANTINE)?;
    let is_unused = |name: &String| !existing.contains(name);
    let mut names = std::iter::once(base_name.to_owned()).chain((1u64..).map(|n| format!("{base_name}.{n}")));
    let name = names.find(is_unused).unwrap_or_else(|| base_name.to_owned());
    let path = format!("{QUARANTINE}/{name}");
    disk.rename(file, &path)?;
    disk.sync_dir(QUARANTINE)?;
    disk.sync_dir(dir)?;
    Ok(path)
}
