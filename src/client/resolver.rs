//! Resolves the host names of servers for clients. Each name gets its own thread, because the name of a failed server can take
//! many seconds to fail, and must not delay the failover to another.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use mio::Waker;

use super::remembered::StateDirectory;
use super::settings::Environment;
use crate::config::{SYSTEM_DATA, is_loopback};
use crate::limits;
use crate::model::ServerAddress;
use crate::tls::trust::{TlsConnector, TlsFailure};
use crate::util::address::split_port;
use crate::util::dns::{self, AddressCache, Answer, Policy};

/// Keeps the addresses of servers in the user's state directory, for a DNS outage. On a server's machine, an operator also
/// gets those that the server knows.
pub(crate) fn remember_addresses(environment: &Environment) {
    if let Some(state) = StateDirectory::of(environment) {
        dns::cache().store_in(&state.file(""), true);
    }
    for directory in Path::new(SYSTEM_DATA).read_dir().into_iter().flatten().flatten() {
        dns::cache().read_from(&directory.path());
    }
}

/// Resolves `host:port` for a connection that `trust` is going to verify.
pub(crate) fn resolve(address: &str, trust: &TlsConnector, timeout: Duration) -> io::Result<Answer> {
    dns::cache().resolve(address, Policy::for_server(trust.is_tls(), Some(timeout)))
}

/// Remembers the addresses at which a server has been authenticated, and those of the servers that it has listed.
pub(super) fn confirm(answer: &Answer, listed: &[ServerAddress]) {
    if answer.failure.is_none() {
        // A client that always reaches its first server needs the others only in an outage.
        let hosts = listed.iter().take(limits::SERVERS_MAX).map(|server| split_port(&server.address).0);
        for host in hosts.filter(|host| !is_loopback(host)) {
            dns::cache().prefetch(host, limits::REMEMBERED_REFRESH_INTERVAL);
        }
    }
    dns::cache().confirm(answer);
}

/// Adds the DNS failure to the reason why a connection to a remembered address has failed.
pub(crate) fn explain(answer: &Answer, reason: String) -> String {
    let Some(cause) = &answer.failure else { return reason };
    match TlsFailure::of(&reason) {
        Some(TlsFailure::Expired | TlsFailure::NotYetValid) => reason,
        // The usual advice would make the user trust whichever machine has the address now.
        Some(TlsFailure::Other) => {
            format!("cannot resolve host name: {cause}; another server has its last known address")
        }
        None => format!("cannot resolve host name: {cause}; at its last known address: {reason}"),
    }
}

/// A `host:port` and the result of resolving it.
pub(super) type LookupResult = (String, Result<Answer, String>);

/// Resolves names without blocking.
pub(super) struct Resolver {
    waker: Arc<Waker>,
    /// Tests replace it.
    pub cache: Arc<AddressCache>,
    policy: Policy,
    /// The names whose result has not been taken yet: at most one for each server that the client knows.
    pending: BTreeSet<String>,
    sender: Sender<LookupResult>,
    results: Receiver<LookupResult>,
}

impl Resolver {
    pub fn new(waker: Arc<Waker>, trust: &TlsConnector) -> Resolver {
        let (sender, results) = bounded(limits::CLIENT_SERVERS_MAX);
        let policy = Policy::for_server(trust.is_tls(), Some(Duration::from_micros(limits::CLIENT_LOOKUP_TIMEOUT.0)));
        Resolver { waker, cache: Arc::clone(dns::cache()), policy, pending: BTreeSet::new(), sender, results }
    }

    /// Starts a lookup, unless one for this name is in progress.
    pub fn start(&mut self, name: &str) -> Result<(), String> {
        if self.pending.contains(name) {
            return Ok(());
        }
        let (waker, sender, cache) = (Arc::clone(&self.waker), self.sender.clone(), Arc::clone(&self.cache));
        let (policy, own) = (self.policy, name.to_string());
        let resolve = move || {
            let answer = cache.resolve(&own, policy).map_err(|error| error.to_string());
            if sender.send((own, answer)).is_ok() {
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
