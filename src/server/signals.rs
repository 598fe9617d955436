//! Delivers signals to the event loop as readiness events. SIGTERM or SIGINT starts a graceful shutdown, and a second
//! such signal makes the server exit immediately. SIGHUP reopens the log file and reloads the configuration file, the
//! certificate and the secrets. The Rust runtime already ignores SIGPIPE.

use std::io;

use mio::{Interest, Registry, Token};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook_mio::v1_0::Signals as Source;

released_paths!(server::signals);

/// The action that a signal requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignalAction {
    /// Shut down gracefully, or immediately if repeated.
    Stop,
    /// Reopen the log file and reload the configuration file, the certificate and the secrets.
    Reopen,
}

/// The signal source of this process.
pub struct Signals {
    source: Source,
    /// Whether signals may be pending.
    ready: bool,
    /// Whether SIGHUP arrived before the event loop started.
    is_reopen_pending: bool,
}

impl Signals {
    /// Installs the signal handlers and registers the source under `token`.
    ///
    /// # Errors
    /// Returns the OS error, usually because file descriptors ran out.
    pub fn register(registry: &Registry, token: Token) -> io::Result<Signals> {
        let mut source = Source::new([SIGTERM, SIGINT, SIGHUP])?;
        registry.register(&mut source, token, Interest::READABLE)?;
        // A signal may have arrived before registration.
        Ok(Signals { source, ready: true, is_reopen_pending: false })
    }

    /// Records a readiness event.
    pub fn set_ready(&mut self) {
        self.ready = true;
    }

    /// Returns whether a stop signal has arrived, for waits before the event loop runs. Other signals are kept for it.
    pub(super) fn is_stop_requested(&mut self) -> bool {
        self.ready = true;
        let actions = self.take();
        self.is_reopen_pending = actions.contains(&SignalAction::Reopen);
        self.ready = true;
        actions.contains(&SignalAction::Stop)
    }

    /// Returns the actions requested since the last call.
    pub fn take(&mut self) -> Vec<SignalAction> {
        if !std::mem::take(&mut self.ready) {
            return Vec::new();
        }
        self.source
            .pending()
            .map(|signal| if signal == SIGHUP { SignalAction::Reopen } else { SignalAction::Stop })
            .chain(std::mem::take(&mut self.is_reopen_pending).then_some(SignalAction::Reopen))
            .collect()
    }
}
