//! Resolves host names without blocking. Each name gets its own thread, because the name of a failed server can take many
//! seconds to fail, and must not delay the failover to another.

use std::collections::BTreeSet;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::Arc;

use crossbeam_channel::{Receiver, Sender, bounded};
use mio::Waker;

use crate::limits;

/// A `host:port` and the result of resolving it.
pub(super) type LookupResult = (String, Result<Vec<SocketAddr>, String>);

pub(super) struct Resolver {
    waker: Arc<Waker>,
    /// Tests replace it.
    pub lookup: fn(&str) -> io::Result<Vec<SocketAddr>>,
    /// The names whose result has not been taken yet: at most one for each server that the client knows.
    pending: BTreeSet<String>,
    sender: Sender<LookupResult>,
    results: Receiver<LookupResult>,
}

impl Resolver {
    pub fn new(waker: Arc<Waker>) -> Resolver {
        let (sender, results) = bounded(limits::CLIENT_SERVERS_MAX);
        let lookup = |name: &str| name.to_socket_addrs().map(Iterator::collect);
        Resolver { waker, lookup, pending: BTreeSet::new(), sender, results }
    }

    /// Starts a lookup, unless one for this name is in progress.
    pub fn start(&mut self, name: &str) -> Result<(), String> {
        if self.pending.contains(name) {
            return Ok(());
        }
        let (waker, sender, lookup, own) =
            (Arc::clone(&self.waker), self.sender.clone(), self.lookup, name.to_string());
        let resolve = move || {
            let addresses = lookup(&own).map_err(|error| format!("cannot resolve host name: {error}"));
            if sender.send((own, addresses)).is_ok() {
                let _ = waker.wake();
            }
        };
        let thread = std::thread::Builder::new().name("syncnet-names".to_string());
        thread.spawn(resolve).map_err(|error| format!("cannot spawn thread: {error}"))?;
        self.pending.insert(name.to_string());
        Ok(())
    }

    /// Returns the next finished lookup.
    pub fn next_result(&mut self) -> Option<LookupResult> {
        self.results.try_recv().ok().inspect(|(name, _)| {
            self.pending.remove(name);
        })
    }
}
