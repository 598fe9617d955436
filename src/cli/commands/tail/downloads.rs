//! The downloads of `syncnet tail --download`. They have a connection of their own, because the subscription stops
//! reading from its connection while `tail` waits.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::cli::commands::connection::{Failure, ProgressLine, TransferConnection, rejection_of};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_REJECTED, print_error};
use crate::client::core::calls::Options;
use crate::client::files::{self, DownloadDirectory};
use crate::model::{Attachment, ErrorCode};
use crate::tls::trust::TlsConnector;

pub(super) struct Downloads {
    directory: DownloadDirectory,
    connection: TransferConnection<ProgressLine>,
    timeout: Option<Duration>,
    /// Whether a file that still exists was skipped.
    pub has_failed: bool,
}

impl Downloads {
    pub fn start(
        options: Options,
        trust: TlsConnector,
        directory: &Path,
        timeout: Option<Duration>,
    ) -> Result<Downloads, Failure> {
        let directory =
            DownloadDirectory::open(directory).map_err(|error| (EXIT_REJECTED, sanitize(&error.to_string())))?;
        let connection = TransferConnection::start(options, trust, ProgressLine::default())?;
        Ok(Downloads { directory, connection, timeout, has_failed: false })
    }

    /// Downloads a file and returns its path. If the servers reject that, it prints a warning and returns `None`.
    pub fn save(&mut self, attachment: &Attachment) -> Result<Option<PathBuf>, Failure> {
        self.connection.discard_events();
        self.connection.ui.start(&attachment.name);
        let mut download = || files::download(&mut self.connection, attachment, &self.directory, self.timeout);
        let mut result = download();
        // This connection may notice a restore only now, although the file is from the new history.
        if result.as_ref().is_err_and(|failure| rejection_of(failure) == Some(ErrorCode::HistoryChanged)) {
            result = download();
        }
        self.connection.ui.file = None;
        let failure = match result {
            Ok(path) => return Ok(Some(path)),
            Err(failure) => failure,
        };
        let rejection = rejection_of(&failure);
        let (code, cause) = self.connection.explain(failure);
        let text = format!("cannot download {}: {cause}", sanitize(&attachment.name));
        let Some(rejection) = rejection else { return Err((code, text)) };
        self.has_failed |= !matches!(rejection, ErrorCode::NoSuchFile | ErrorCode::HistoryChanged);
        print_error(&text);
        Ok(None)
    }
}
