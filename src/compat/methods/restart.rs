//! Released methods whose signatures carry the cause of a storage failure only as text.

use std::path::Path;

use crate::config::{Config, JoinOptions};
use crate::server::ServerError;
use crate::server::event_loop::{ExitReason, Restart, Server};
use crate::server::workers::logging::Logging;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::data_loss::DataLoss;
use crate::types::ServerId;

#[doc(hidden)]
impl ServerError {
    /// Classifies a storage worker's error message. `CORRUPTION_PREFIX` indicates corruption.
    #[must_use]
    pub fn from_storage(message: String) -> ServerError {
        if message.starts_with(CORRUPTION_PREFIX) {
            ServerError::Damaged(message)
        } else {
            ServerError::Failed(message)
        }
    }
}

#[doc(hidden)]
impl Server {
    pub fn start(
        config: Config,
        me: ServerId,
        paths: (&Path, &Path),
        quarantine_reason: Option<&str>,
        logging: Logging,
    ) -> Result<Option<Server>, ServerError> {
        Server::start_or_join(config, me, paths, None, quarantine_reason, logging)
    }

    pub fn start_or_join(
        config: Config,
        me: ServerId,
        paths: (&Path, &Path),
        join: Option<&JoinOptions>,
        quarantine_reason: Option<&str>,
        logging: Logging,
    ) -> Result<Option<Server>, ServerError> {
        let restart = quarantine_reason.map(|reason| Restart { reason: reason.to_owned(), loss: parse_loss(reason) });
        Server::open(config, me, paths, (join, None), restart.as_ref(), logging)
    }

    pub fn run(self) -> Result<ExitReason, ServerError> {
        Ok(self
            .serve(&Default::default())?
            .map_or(ExitReason::Stopped, |restart| ExitReason::Renounced(restart.reason)))
    }
}

fn parse_loss(reason: &str) -> Option<DataLoss> {
    [DataLoss::ActiveSegment, DataLoss::OtherFile].into_iter().find(|kind| reason.starts_with(&format!("{kind} ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_from_run_gives_the_same_loss_to_start() {
        for kind in [DataLoss::ActiveSegment, DataLoss::OtherFile] {
            assert_eq!(parse_loss(&kind.error("log/1.seg", "was deleted").to_string()), Some(kind));
        }
        assert_eq!(parse_loss("damaged: log/1.seg at offset 0"), None);
    }
}
