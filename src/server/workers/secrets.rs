//! Reloads the cluster secrets and HTTP tokens on request. The files are read on a separate thread, so that the event
//! loop never waits for the disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use crossbeam_channel::{Receiver, Sender, unbounded};

use crate::config::{self, Config, Secret};

/// The result of a reload.
#[derive(Debug)]
pub struct ReloadedSecrets {
    pub secrets: Vec<Secret>,
    pub tokens: Vec<Secret>,
}

/// Starts reloads and collects their results.
pub struct SecretReloader {
    config_path: PathBuf,
    results: (Sender<ReloadedSecrets>, Receiver<ReloadedSecrets>),
    notify: Arc<dyn Fn() + Send + Sync>,
}

impl SecretReloader {
    /// Creates a reloader for the files named in `config_path`. `notify` wakes the event loop after a reload.
    #[must_use]
    pub fn new(config_path: &Path, notify: Arc<dyn Fn() + Send + Sync>) -> SecretReloader {
        SecretReloader { config_path: config_path.to_path_buf(), results: unbounded(), notify }
    }

    /// Starts a reload. If it fails, the current secrets and tokens stay in use.
    pub fn request_reload(&self) {
        let (path, results, notify) = (self.config_path.clone(), self.results.0.clone(), Arc::clone(&self.notify));
        let read = move || match config::load(&path) {
            Ok(Config { secrets, http, .. }) => {
                let _ = results.send(ReloadedSecrets { secrets, tokens: http.tokens });
                notify();
            }
            Err(error) => log::error!("{error}; keeping the current secrets and tokens"),
        };
        if let Err(error) = thread::Builder::new().name("secrets".to_owned()).spawn(read) {
            log::error!("cannot spawn secret reload thread: {error}");
        }
    }

    /// Returns the next finished reload, if any.
    pub fn next_result(&self) -> Option<ReloadedSecrets> {
        self.results.1.try_recv().ok()
    }
}
