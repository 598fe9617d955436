//! Reloads the configuration file, the cluster secrets and the HTTP tokens on request. The files are read on a separate
//! thread, so that the event loop never waits for the disk.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;

use crossbeam_channel::{Receiver, Sender, unbounded};

use crate::config::{self, Config, Secret};
use crate::server::local_clients::LocalClients;

/// The secrets that a reload has found.
#[derive(Debug)]
pub struct ReloadedSecrets {
    pub secrets: Vec<Secret>,
    pub tokens: Vec<Secret>,
}

/// The result of a reload, or `None` if a file is invalid.
pub(in crate::server) type Reloaded = Option<(Config, LocalClients)>;

/// Starts reloads and collects their results.
pub struct SecretReloader {
    config_path: PathBuf,
    /// Locked during a reload, so that the result of an earlier one never arrives last.
    sender: Arc<Mutex<Sender<Reloaded>>>,
    results: Receiver<Reloaded>,
    notify: Arc<dyn Fn() + Send + Sync>,
}

impl SecretReloader {
    /// Creates a reloader for `config_path` and the files named in it. `notify` wakes the event loop after a reload.
    #[must_use]
    pub fn new(config_path: &Path, notify: Arc<dyn Fn() + Send + Sync>) -> SecretReloader {
        let (sender, results) = unbounded();
        SecretReloader { config_path: config_path.to_path_buf(), sender: Arc::new(sender.into()), results, notify }
    }

    /// Starts a reload. If it fails, nothing changes.
    pub fn request_reload(&self) {
        let (path, sender, notify) = (self.config_path.clone(), Arc::clone(&self.sender), Arc::clone(&self.notify));
        let read = move || {
            let Ok(sender) = sender.lock() else { return };
            let config = config::load(&path)
                .inspect_err(|error| log::error!("{error}; keeping the current secrets and tokens, and all settings"));
            let _ = sender.send(config.ok().map(|config| {
                let local_clients = LocalClients::load(&config.local);
                (config, local_clients)
            }));
            notify();
        };
        if let Err(error) = thread::Builder::new().name("secrets".to_owned()).spawn(read) {
            log::error!("cannot spawn secret reload thread: {error}");
        }
    }

    /// Returns the next finished reload, if any.
    pub(in crate::server) fn next_reload(&self) -> Option<Reloaded> {
        self.results.try_recv().ok()
    }

    /// Returns the secrets of the next successful reload, if any.
    pub fn next_result(&self) -> Option<ReloadedSecrets> {
        let (Config { secrets, http, .. }, _) = self.results.try_iter().flatten().next()?;
        Some(ReloadedSecrets { secrets, tokens: http.tokens })
    }
}
