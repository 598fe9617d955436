//! Host name lookups that survive a DNS outage. Like the system's resolver, the cache belongs to the whole process.
//!
//! A lookup blocks and cannot be canceled, so it runs on its own thread, which all callers for that name share. If it fails or
//! is slow, a caller can accept the addresses that the name had earlier. Those may belong to another machine by now, so only a
//! caller that authenticates the other side may do so.

mod remembered;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use super::address::{parse_ip, split_port};
use crate::limits;
use crate::types::Span;
pub(crate) use remembered::Remembered;

/// The name of the file, in a server's data directory or a user's state directory.
pub(crate) const FILE: &str = "addresses";
const TIMED_OUT: &str = "the DNS lookup timed out";

/// Returns the cache of this process.
pub(crate) fn cache() -> &'static Arc<AddressCache> {
    static CACHE: LazyLock<Arc<AddressCache>> = LazyLock::new(|| {
        AddressCache::new(|host| Ok((host, 0).to_socket_addrs()?.map(|address| address.ip()).collect()))
    });
    &CACHE
}

/// How long a caller waits, and which addresses it accepts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// How long to wait if earlier addresses are acceptable.
    pub patience: Span,
    /// How long to wait otherwise. `None` is as long as the system's resolver takes.
    pub timeout: Option<Duration>,
    /// How old remembered addresses may be. `None` if they must not be used.
    pub max_age: Option<Span>,
}

impl Policy {
    /// Returns the policy for a connection to a SyncNet server.
    pub fn for_server(is_authenticated: bool, timeout: Option<Duration>) -> Policy {
        Policy { patience: limits::DNS_PATIENCE, timeout, max_age: is_authenticated.then_some(Span(u64::MAX)) }
    }
}

/// The addresses of a host. There is at least one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Answer {
    host: String,
    pub addresses: Vec<SocketAddr>,
    /// Why the lookup failed, if the addresses are remembered ones.
    pub failure: Option<String>,
}

type LookupResult = Result<Vec<IpAddr>, String>;

#[derive(Debug, Default)]
struct Lookups {
    /// When the unfinished one started.
    running: Option<Instant>,
    /// The result of the last finished one, with its start and end.
    last: Option<(LookupResult, Instant, Instant)>,
}

#[derive(Debug, Default)]
struct State {
    lookups: BTreeMap<String, Lookups>,
    remembered: Remembered,
    /// The file, and whether to create its directory.
    file: Option<(PathBuf, bool)>,
}

#[derive(Debug)]
pub(crate) struct AddressCache {
    system_lookup: fn(&str) -> io::Result<Vec<IpAddr>>,
    /// Never locked during I/O, so the event loop may read it.
    state: Mutex<State>,
    finished: Condvar,
    writing: Mutex<()>,
}

impl AddressCache {
    pub fn new(system_lookup: fn(&str) -> io::Result<Vec<IpAddr>>) -> Arc<AddressCache> {
        Arc::new(AddressCache { system_lookup, state: Mutex::default(), finished: Condvar::new(), writing: ().into() })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the addresses that are stored in a directory.
    pub fn read_from(&self, directory: &Path) {
        let stored = Remembered::read(&directory.join(FILE));
        self.state().remembered.merge(&stored, unix_time());
    }

    /// Stores the addresses in a directory, now if it lacks some, and whenever they change.
    pub fn store_in(&self, directory: &Path, creates_directory: bool) {
        self.state().file = Some((directory.join(FILE), creates_directory));
        self.save();
    }

    /// Resolves `host:port`.
    pub fn resolve(self: &Arc<Self>, address: &str, policy: Policy) -> io::Result<Answer> {
        if let Ok(literal) = address.parse() {
            return Ok(Answer { host: String::new(), addresses: vec![literal], failure: None });
        }
        let (host, port) = split_port(address);
        let port = port.and_then(|port| port.parse().ok());
        let port = port.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, "invalid socket address"))?;
        self.resolve_host(host, port, policy)
    }

    pub fn resolve_host(self: &Arc<Self>, host: &str, port: u16, policy: Policy) -> io::Result<Answer> {
        let with_port = |ips: Vec<IpAddr>| ips.into_iter().map(|ip| SocketAddr::new(ip, port)).collect();
        if let Some(ip) = parse_ip(host) {
            return Ok(Answer { host: String::new(), addresses: with_port(vec![ip]), failure: None });
        }
        let host = host.to_ascii_lowercase();
        let remembered = policy.max_age.and_then(|max_age| self.recall_within(&host, max_age));
        match (self.await_lookup(&host, remembered.is_some(), policy), remembered) {
            (Ok(ips), _) => Ok(Answer { host, addresses: with_port(ips), failure: None }),
            (Err(cause), Some(ips)) => Ok(Answer { host, addresses: with_port(ips), failure: Some(cause) }),
            (Err(cause), None) => Err(io::Error::other(format!("cannot resolve host name: {cause}"))),
        }
    }

    fn await_lookup(self: &Arc<Self>, host: &str, has_fallback: bool, policy: Policy) -> LookupResult {
        let (mut state, asked, patience) = (self.state(), Instant::now(), duration(policy.patience));
        if let Some((Ok(ips), start, end)) = state.lookups.get(host).and_then(|it| it.last.as_ref())
            && *end - *start > patience
            && end.elapsed() < duration(limits::SLOW_ANSWER_LIFETIME)
        {
            return Ok(ips.clone());
        }
        let started = self.start_lookup(&mut state, host, false)?;
        let deadline = if has_fallback { Some(started + patience) } else { policy.timeout.map(|it| asked + it) };
        loop {
            let last = state.lookups.get(host).and_then(|it| it.last.as_ref());
            if let Some((result, ..)) = last.filter(|(_, start, _)| *start >= started) {
                return result.clone();
            }
            let left = deadline.map_or(Duration::MAX, |it| it.saturating_duration_since(Instant::now()));
            if left.is_zero() {
                return Err(TIMED_OUT.to_string());
            }
            state = self.finished.wait_timeout(state, left).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Starts a lookup unless one is running. Returns when that started.
    fn start_lookup(self: &Arc<Self>, state: &mut State, host: &str, remembers: bool) -> Result<Instant, String> {
        if let Some(started) = state.lookups.get(host).and_then(|it| it.running) {
            return Ok(started);
        }
        if state.lookups.len() >= limits::REMEMBERED_HOSTS_MAX {
            let is_recent = |(.., end): &(_, _, Instant)| end.elapsed() < duration(limits::SLOW_ANSWER_LIFETIME);
            state.lookups.retain(|_, it| it.running.is_some() || it.last.as_ref().is_some_and(is_recent));
        }
        let (cache, name, started) = (Arc::clone(self), host.to_string(), Instant::now());
        let run = move || {
            let result = cache.ask_system(&name);
            let finished = Lookups { running: None, last: Some((result.clone(), started, Instant::now())) };
            cache.state().lookups.insert(name.clone(), finished);
            cache.finished.notify_all();
            result.iter().filter(|_| remembers).for_each(|ips| cache.remember(&name, ips));
        };
        let thread = std::thread::Builder::new().name("resolve".to_string()).spawn(run);
        thread.map_err(|error| format!("cannot spawn thread: {error}"))?;
        state.lookups.entry(host.to_string()).or_default().running = Some(started);
        Ok(started)
    }

    fn ask_system(&self, host: &str) -> LookupResult {
        let ips = (self.system_lookup)(host).map_err(|error| error.to_string())?;
        if ips.is_empty() { Err("the host name has no addresses".to_string()) } else { Ok(ips) }
    }

    /// Looks up a name in the background and remembers the result, unless a lookup has finished within `interval`.
    pub fn prefetch(self: &Arc<Self>, host: &str, interval: Span) {
        let (host, mut state) = (host.to_ascii_lowercase(), self.state());
        match state.lookups.get(&host).and_then(|it| it.last.as_ref()) {
            _ if parse_ip(&host).is_some() => {}
            Some((.., end)) if end.elapsed() < duration(interval) => {}
            // A later call tries again.
            _ => drop(self.start_lookup(&mut state, &host, true)),
        }
    }

    /// Remembers the addresses of an answer, unless they are remembered ones themselves.
    pub fn confirm(&self, answer: &Answer) {
        if answer.failure.is_none() && !answer.host.is_empty() {
            self.remember(&answer.host, &Vec::from_iter(answer.addresses.iter().map(SocketAddr::ip)));
        }
    }

    /// Remembers the result of a lookup. This may write the file.
    pub fn remember(&self, host: &str, addresses: &[IpAddr]) {
        // These names do not depend on DNS.
        let is_local = addresses.iter().all(IpAddr::is_loopback) && host.eq_ignore_ascii_case("localhost");
        let is_name = parse_ip(host).is_none() && !is_local;
        if is_name && self.state().remembered.insert(&host.to_ascii_lowercase(), addresses, unix_time()) {
            self.save();
        }
    }

    /// Returns the remembered addresses of a name, whatever their age. An IP address stands for itself.
    pub fn recall(&self, host: &str) -> Option<Vec<IpAddr>> {
        parse_ip(host).map(|ip| vec![ip]).or_else(|| self.recall_within(&host.to_ascii_lowercase(), Span(u64::MAX)))
    }

    pub fn recall_within(&self, host: &str, max_age: Span) -> Option<Vec<IpAddr>> {
        let state = self.state();
        let (addresses, time) = state.remembered.get(host)?;
        (unix_time().saturating_sub(time) <= max_age.as_ms() / 1000).then(|| addresses.to_vec())
    }

    /// Returns why the last finished lookup of a name failed, if it did.
    pub fn failure(&self, host: &str) -> Option<String> {
        self.state().lookups.get(&host.to_ascii_lowercase())?.last.as_ref()?.0.clone().err()
    }

    fn save(&self) {
        let _writing = self.writing.lock();
        let Some((path, creates_directory)) = self.state().file.clone() else { return };
        // Other programs of the same user share the file.
        let stored = Remembered::read(&path);
        let mut state = self.state();
        state.remembered.merge(&stored, unix_time());
        let table = state.remembered.clone();
        drop(state);
        if let Some(error) = (table != stored).then(|| table.write(&path, creates_directory).err()).flatten() {
            log::warn!("cannot write {}: {error}; a restart would depend on DNS", path.display());
        }
    }
}

fn duration(span: Span) -> Duration {
    Duration::from_micros(span.0)
}

fn unix_time() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_secs())
}
