//! A server's copies of files, in the directory `files`. [`FileStore`] runs the node's jobs on a worker thread. No
//! failure here is fatal, because other servers have copies too.
//!
//! A copy is written as `ID.part`, and renamed to `ID` once it is synced. If a piece fails its check, the copy is
//! renamed to `ID.corrupt`, and its other pieces can still be read until a new copy replaces it.

pub(crate) mod copy;
mod jobs;
mod media;
mod publish;
mod store;
#[cfg(test)]
mod tests;
mod verified;

pub(crate) use crate::storage::log::FILES_DIR;
pub use jobs::{FileJob, FileReport, StoreError};
pub use store::FileStore;
pub(crate) use store::is_corruption;
pub(crate) use verified::VerifiedReader;

use crate::types::FileId;

/// The state of a copy, which its name shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CopyKind {
    Partial,
    Corrupt,
    Complete,
}

impl CopyKind {
    fn suffix(self) -> &'static str {
        match self {
            CopyKind::Partial => ".part",
            CopyKind::Corrupt => ".corrupt",
            CopyKind::Complete => "",
        }
    }

    /// Returns the path of a copy, relative to the data directory.
    pub fn path(self, file: FileId) -> String {
        format!("{FILES_DIR}/{file}{}", self.suffix())
    }

    /// Parses the name of an entry of [`FILES_DIR`].
    pub fn parse(name: &str) -> Option<(FileId, CopyKind)> {
        [CopyKind::Partial, CopyKind::Corrupt, CopyKind::Complete].into_iter().find_map(|kind| {
            let digits = name.strip_suffix(kind.suffix())?;
            digits.parse().ok().map(FileId).filter(|file| file.to_string() == digits).map(|file| (file, kind))
        })
    }
}
