//! Read-only inspection of a data directory: [`dump`] prints the log's records and [`verify`] checks all files. If a
//! server is running on the directory, its latest writes may appear incomplete, and files that it removes during the
//! inspection may be reported as missing.

mod copies;
pub(crate) mod divergence;
pub mod dump;
pub mod fields;
mod file_commands;
mod findings;
mod home_commands;
pub(crate) mod stored_log;
pub mod verify;

use std::fmt;
use std::io;
use std::path::Path;

use crate::storage::log::data_directory::{DirError, DirectoryIdentity, is_in_use, read_identity};
use crate::storage::log::disk::Disk;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::log::recovery::OpenError;
use crate::storage::log::recovery::dry_run;
use crate::storage::log::segment::Segment;

/// A data directory, open for reading.
#[derive(Clone, Debug)]
pub struct OfflineDirectory<D> {
    pub disk: D,
    pub identity: DirectoryIdentity,
}

/// An error opening a data directory for inspection.
#[derive(Debug)]
pub enum OfflineError {
    /// The directory is missing or inaccessible. The message includes its path.
    Unreadable(String),
    /// The identity file is corrupt, so no record can be verified. The message includes the file and offset.
    Damaged(String),
}

impl fmt::Display for OfflineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OfflineError::Unreadable(text) | OfflineError::Damaged(text) => f.write_str(text),
        }
    }
}

impl std::error::Error for OfflineError {}

impl From<DirError> for OfflineError {
    fn from(error: DirError) -> OfflineError {
        match error {
            DirError::Damaged { .. } => OfflineError::Damaged(error.to_string()),
            other => OfflineError::Unreadable(other.to_string()),
        }
    }
}

/// Opens a data directory for reading. Also returns whether a server has it open.
///
/// # Errors
/// [`OfflineError`].
pub fn open(path: &Path) -> Result<(OfflineDirectory<ReadOnlyDisk>, bool), OfflineError> {
    let unreadable = |error: io::Error| OfflineError::Unreadable(format!("{}: {error}", path.display()));
    // This also detects a missing path or a regular file.
    std::fs::read_dir(path).map_err(unreadable)?;
    let disk = ReadOnlyDisk::new(path);
    let Some(identity) = read_identity(&disk, path)? else {
        let text = format!("{}: not a syncnetd data directory: no identity file or log found", path.display());
        return Err(OfflineError::Unreadable(text));
    };
    Ok((OfflineDirectory { disk, identity }, is_in_use(path)?))
}

impl<D: Disk> OfflineDirectory<D> {
    /// Lists the log's segments in ascending order. The list is empty if the log directory does not exist.
    fn segments(&self) -> Result<Vec<Segment>, OpenError> {
        match dry_run::segments(&self.disk) {
            Err(OpenError::Io { error, file }) if error.kind() == io::ErrorKind::NotFound && !file.contains('/') => {
                Ok(Vec::new())
            }
            segments => segments,
        }
    }
}
