//! Reloads the cluster secrets and HTTP tokens on request. The files are read on a separate thread, so that the event
//! loop never waits for the disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use crossbeam_channel::{Receiver, Sender, unbounded};

use crate::config::{self, Config, Secret};

/// The result of a reload.
#[derive(Debug)]
pub struct Renewed {
    pub secrets: Vec<Secret>,
    pub tokens: Vec<Secret>,
}

/// Starts reloads and collects their results.
pub struct Secrets {
    configuration: PathBuf,
    news: (Sender<Renewed>, Receiver<Renewed>),
    notify: Arc<dyn Fn() + Send + Sync>,
}

impl Secrets {
    /// Creates a reloader for the files named in `configuration`. `notify` wakes the event loop after a reload.
    #[must_use]
    pub fn new(configuration: &Path, notify: Arc<dyn Fn() + Send + Sync>) -> Secrets {
        Secrets { configuration: configuration.to_path_buf(), news: unbounded(), notify }
    }

    /// Starts a reload. If it fails, the current secrets and tokens stay in use.
    pub fn look(&self) {
        let (path, news, notify) = (self.configuration.clone(), self.news.0.clone(), Arc::clone(&self.notify));
        let read = move || match config::load(&path) {
            Ok(Config { secrets, http, .. }) => {
                let _ = news.send(Renewed { secrets, tokens: http.tokens });
                notify();
            }
            Err(error) => log::error!("{error}; keeping the current secrets and tokens"),
        };
        if let Err(error) = thread::Builder::new().name("secrets".to_owned()).spawn(read) {
            log::error!("cannot spawn secret reload thread: {error}");
        }
    }

    /// Returns the next finished reload, if any.
    pub fn take(&self) -> Option<Renewed> {
        self.news.1.try_recv().ok()
    }
}
