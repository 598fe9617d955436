//! The `outage` file of a data directory. It exists from a `quorum_lost` notice until its `quorum_restored`, so that a server
//! that restarts in between still sends the latter. It holds the start of the outage, in Unix milliseconds.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use crate::limits;
use crate::model::{DeliveryError, Notification, Subject};
use crate::node::ReportedOutage;
use crate::storage::log::data_directory::OUTAGE;
use crate::storage::log::data_directory::succession::OUTAGE_CLUSTER;
use crate::types::Span;

#[derive(Clone, Debug)]
pub(in crate::server) struct OutageFile {
    data: PathBuf,
}

impl OutageFile {
    pub fn new(data: &Path) -> OutageFile {
        OutageFile { data: data.to_path_buf() }
    }

    fn path(&self) -> PathBuf {
        self.data.join(OUTAGE)
    }

    /// Returns the outage whose end is still to be reported. A torn file counts from `now_ms`.
    pub fn read(&self, now_ms: u64) -> Option<ReportedOutage> {
        let since_ms = String::from_utf8_lossy(&fs::read(self.path()).ok()?).trim().parse().unwrap_or(now_ms);
        let cluster = OUTAGE_CLUSTER.read(&self.data).ok().flatten();
        Some(ReportedOutage { lasted: Span::from_ms(now_ms.saturating_sub(since_ms)), cluster })
    }

    /// Calls `send`, and updates the file if the notification is about an outage. The file is written afterwards, because a
    /// hung disk may be the cause of the outage.
    pub(super) fn track<T>(
        &self,
        notification: &Notification,
        send: impl FnOnce() -> Result<T, DeliveryError>,
    ) -> Result<T, DeliveryError> {
        let result = send();
        let updated = match notification.subject {
            Subject::QuorumLost(_) => {
                self.write(notification.time_ms.saturating_sub(limits::OUTAGE_NOTICE_DELAY.as_ms()))
            }
            Subject::QuorumRestored(..) if !result.as_ref().is_err_and(DeliveryError::is_temporary) => {
                fs::remove_file(self.path()).and_then(|()| OUTAGE_CLUSTER.remove(&self.data))
            }
            _ => Ok(()),
        };
        if let Some(error) = updated.err().filter(|error| error.kind() != ErrorKind::NotFound) {
            log::warn!(
                "cannot update {}: {error}; a restart may omit or repeat quorum_restored",
                self.path().display()
            );
        }
        result
    }

    fn write(&self, since_ms: u64) -> io::Result<()> {
        // It belongs to an earlier outage, and is usually missing.
        let _ = OUTAGE_CLUSTER.remove(&self.data);
        let mut file = File::create(self.path())?;
        writeln!(file, "{since_ms}")?;
        file.sync_data()?;
        File::open(&self.data)?.sync_all()
    }
}
