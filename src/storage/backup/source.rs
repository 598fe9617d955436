//! The server from which a run copies, and how copying can fail.

use super::BackupError;
use super::manifest::Absence;
use crate::model::{BackupRequest, BackupResponse};
use crate::types::{Blob, FileId};

/// A connection to a server. Each request for entries continues after the previous response.
pub(crate) trait Source {
    /// Sends a request and waits for the response. An error is a message for the user.
    fn request(&mut self, request: BackupRequest) -> Result<BackupResponse, String>;

    /// Like `request`, but returns `None` if the server's version does not know the request.
    fn request_if_supported(&mut self, request: BackupRequest) -> Result<Option<BackupResponse>, String>;

    /// Announces the files that will be read, in order and with their sizes.
    fn expect_files(&mut self, _files: impl Iterator<Item = (FileId, u64)>) {}

    /// Reads the next bytes of a posted file. The server fetches them from its peers if it has to.
    fn read_file(&mut self, file: FileId, offset: u64) -> Result<Result<Blob, Absence>, String>;
}

#[derive(Debug)]
pub(crate) enum CopyError {
    /// The server has failed. The run can continue with another one.
    Source(String),
    /// The run cannot continue.
    Backup(BackupError),
}

impl From<BackupError> for CopyError {
    fn from(error: BackupError) -> CopyError {
        CopyError::Backup(error)
    }
}

pub(super) fn unexpected_response() -> CopyError {
    CopyError::Source("unexpected response".to_owned())
}
