//! Resolves the hosts of the servers. Only a host that this server binds must resolve at startup, and only if it has never
//! done so before. The other servers' addresses can change when a server moves, so they are re-resolved periodically.
//! Lookups block and cannot be canceled, so each runs on its own thread.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};
use mio::Waker;

use crate::limits;
use crate::types::{ServerId, Span};
use crate::util::dns;

/// Resolves a host to socket addresses, in order of preference for binding and dialing.
///
/// # Errors
/// Fails if the name cannot be resolved.
pub fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    let addresses = sort_by_preference((host, port).to_socket_addrs()?.collect());
    if addresses.is_empty() {
        return Err(io::Error::new(io::ErrorKind::NotFound, "the host name has no addresses"));
    }
    Ok(addresses)
}

/// Like [`resolve`], and remembers the addresses for a DNS outage. Links are authenticated, so wrong ones do no harm.
pub(crate) fn resolve_and_remember(host: &str) -> io::Result<Vec<SocketAddr>> {
    let addresses = resolve(host, 0)?;
    dns::cache().remember(host, &Vec::from_iter(addresses.iter().map(SocketAddr::ip)));
    Ok(addresses)
}

/// Returns the addresses that a host had at its last successful lookup, in order of preference.
pub(crate) fn recall(host: &str) -> Option<Vec<IpAddr>> {
    let addresses = dns::cache().recall(host)?.into_iter().map(|ip| SocketAddr::new(ip, 0));
    Some(sort_by_preference(addresses.collect()).iter().map(SocketAddr::ip).collect())
}

/// Sorts loopback addresses last, because Debian maps the machine's own name to 127.0.1.1. The resolver returns that
/// address first, but other machines cannot reach it. Also sorts IPv4 before IPv6, so that `localhost` means the same
/// address when binding and when dialing.
fn sort_by_preference(mut addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
    addresses.sort_by_key(|address| (address.ip().is_loopback(), address.is_ipv6()));
    addresses.dedup();
    addresses
}

/// Resolves the other servers' hosts in parallel. Lookups that time out yield errors and are retried by
/// [`HostWatcher`].
pub fn resolve_all<R>(
    hosts: impl Iterator<Item = (ServerId, String)>,
    resolve: R,
) -> BTreeMap<ServerId, io::Result<Vec<SocketAddr>>>
where
    R: Fn(&str) -> io::Result<Vec<SocketAddr>> + Clone + Send + 'static,
{
    resolve_within(limits::RESOLVE_STARTUP_WAIT_LOOPBACK, hosts, resolve)
}

/// Like [`resolve_all`], with the given timeout.
pub(crate) fn resolve_within(
    timeout: Span,
    hosts: impl Iterator<Item = (ServerId, String)>,
    resolve: impl Fn(&str) -> io::Result<Vec<SocketAddr>> + Clone + Send + 'static,
) -> BTreeMap<ServerId, io::Result<Vec<SocketAddr>>> {
    let (sender, results) = bounded(limits::SERVERS_MAX);
    let mut found = BTreeMap::new();
    for (id, host) in hosts {
        if host.parse::<IpAddr>().is_ok() {
            found.insert(id, resolve(&host));
            continue;
        }
        found.insert(id, Err(io::Error::new(io::ErrorKind::TimedOut, "DNS lookup timed out")));
        let (sender, resolve) = (sender.clone(), resolve.clone());
        let lookup = move || sender.send((id, resolve(&host)));
        if let Err(error) = thread::Builder::new().name("resolve".to_owned()).spawn(lookup) {
            found.insert(id, Err(error));
        }
    }
    drop(sender);
    let end = Instant::now() + Duration::from_micros(timeout.0);
    while let Ok((id, addresses)) = results.recv_deadline(end) {
        found.insert(id, addresses);
    }
    found
}

/// A server id and the new addresses of its host. The port in each address is 0.
pub type ResolvedHost = (ServerId, Vec<SocketAddr>);

/// Tells a [`HostWatcher`] to which servers the event loop has a link, and whether the watcher is still needed.
#[derive(Clone, Debug)]
pub(crate) struct LinkFlags {
    linked: Arc<BTreeMap<ServerId, AtomicBool>>,
    is_stopped: Arc<AtomicBool>,
}

impl LinkFlags {
    /// Makes the watcher's thread exit after its current round.
    pub(crate) fn stop_watching(&self) {
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    pub(crate) fn set(&self, server: ServerId, is_linked: bool) {
        if let Some(flag) = self.linked.get(&server) {
            flag.store(is_linked, Ordering::Relaxed);
        }
    }

    fn get(&self, server: ServerId) -> bool {
        self.linked.get(&server).is_some_and(|flag| flag.load(Ordering::Relaxed))
    }
}

#[derive(Debug)]
struct WatchedHost {
    name: String,
    addresses: BTreeSet<SocketAddr>,
    /// The round of the latest successful lookup. Lookups overlap, so an earlier one may finish later.
    resolved_in: u64,
    /// The number of unfinished lookups.
    pending: usize,
    /// Whether the server had a link in the previous round.
    was_linked: bool,
}

/// The host names that are re-resolved periodically, with their last known addresses.
#[derive(Debug)]
pub struct HostWatcher {
    hosts: BTreeMap<ServerId, WatchedHost>,
    links: LinkFlags,
}

impl HostWatcher {
    /// Creates a watcher from each server's id, host and current addresses (empty if unresolved). Hosts that are IP
    /// addresses are skipped, since they never change.
    #[must_use]
    pub fn of(hosts: impl Iterator<Item = (ServerId, String, Vec<SocketAddr>)>) -> HostWatcher {
        let watch = |(id, name, addresses): (_, _, Vec<_>)| {
            let addresses = addresses.into_iter().collect();
            (id, WatchedHost { name, addresses, resolved_in: 0, pending: 0, was_linked: false })
        };
        let hosts: BTreeMap<_, _> = hosts.filter(|(_, host, _)| host.parse::<IpAddr>().is_err()).map(watch).collect();
        let linked = Arc::new(hosts.keys().map(|&id| (id, AtomicBool::new(false))).collect());
        HostWatcher { hosts, links: LinkFlags { linked, is_stopped: Arc::default() } }
    }

    pub(crate) fn link_flags(&self) -> LinkFlags {
        self.links.clone()
    }

    /// Returns the names to look up in a round, and counts those lookups as unfinished.
    fn begin_round(&mut self, round: u64) -> Vec<(ServerId, String)> {
        let mut due = Vec::new();
        for (&id, host) in &mut self.hosts {
            // A server that has just connected may have done so from a new address.
            let is_linked = self.links.get(id);
            let is_settled = std::mem::replace(&mut host.was_linked, is_linked) && is_linked;
            let is_due = !is_settled || round.is_multiple_of(limits::RESOLVE_INTERVALS_LINKED);
            if is_due && host.pending < limits::RESOLVE_PENDING_MAX {
                host.pending += 1;
                due.push((id, host.name.clone()));
            }
        }
        due
    }

    /// Records the result of a lookup, and returns it if the addresses have changed. A failure keeps the previous ones.
    fn finish(&mut self, id: ServerId, round: u64, result: io::Result<Vec<SocketAddr>>) -> Option<ResolvedHost> {
        let host = self.hosts.get_mut(&id)?;
        host.pending -= 1;
        let addresses = result.ok().filter(|_| round >= host.resolved_in)?;
        host.resolved_in = round;
        // Compare as sets, because DNS servers rotate the order of addresses.
        let previous = std::mem::replace(&mut host.addresses, addresses.iter().copied().collect());
        (previous != host.addresses).then_some((id, addresses))
    }

    /// Spawns a thread that re-resolves the names and wakes the event loop on changes. Returns `None` if there are no
    /// names to watch.
    ///
    /// # Errors
    /// Fails if the thread cannot be spawned.
    pub fn watch(self, waker: &Arc<Waker>) -> io::Result<Option<Receiver<ResolvedHost>>> {
        if self.hosts.is_empty() {
            return Ok(None);
        }
        let (changes, receiver) = bounded(limits::SERVERS_MAX);
        let waker = Arc::downgrade(waker);
        thread::Builder::new().name("resolve".to_owned()).spawn(move || self.run(&changes, &waker))?;
        Ok(Some(receiver))
    }

    /// Runs until it is stopped or the event loop is dropped.
    fn run(mut self, changes: &Sender<ResolvedHost>, waker: &Weak<Waker>) {
        let (sender, results) = bounded(limits::SERVERS_MAX);
        let is_stopped = Arc::clone(&self.links.is_stopped);
        for round in (0..).take_while(|_| waker.strong_count() > 0 && !is_stopped.load(Ordering::Relaxed)) {
            let end = Instant::now() + Duration::from_micros(limits::RESOLVE_INTERVAL.0);
            for (id, name) in self.begin_round(round) {
                let sender = sender.clone();
                let lookup = move || sender.send((id, round, resolve_and_remember(&name)));
                if let Err(error) = thread::Builder::new().name("resolve".to_owned()).spawn(lookup) {
                    self.finish(id, round, Err(error));
                }
            }
            while let Ok((id, round, result)) = results.recv_deadline(end) {
                if let Some((change, waker)) = self.finish(id, round, result).zip(waker.upgrade()) {
                    // Both calls fail only if the event loop is gone.
                    let _ = changes.send(change);
                    let _ = waker.wake();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefers_non_loopback_and_ipv4_addresses() {
        let ends = |ips: &[&str]| -> Vec<SocketAddr> {
            ips.iter().map(|ip| SocketAddr::new(ip.parse().unwrap(), 8030)).collect()
        };
        assert_eq!(sort_by_preference(ends(&["127.0.1.1", "10.0.0.1"])), ends(&["10.0.0.1", "127.0.1.1"]));
        assert_eq!(sort_by_preference(ends(&["::1", "127.0.0.1"])), ends(&["127.0.0.1", "::1"]));
    }

    #[test]
    fn unresponsive_dns_server_does_not_delay_startup() {
        let server = |n: u8| ServerId::new(&format!("server{n}")).unwrap();
        let hosts = [(server(1), "silent.example".to_owned()), (server(2), "192.0.2.2".to_owned())];
        let (over, started) = bounded::<()>(0);
        let found = resolve_all(hosts.into_iter(), move |host| {
            if host == "silent.example" {
                let _ = started.recv();
            }
            Ok(vec![([192, 0, 2, 2], 0).into()])
        });
        drop(over);
        assert!(found[&server(1)].is_err(), "the lookup completes only after startup");
        assert_eq!(found[&server(2)].as_ref().unwrap(), &[([192, 0, 2, 2], 0).into()]);
    }

    fn at(ends: &[u8]) -> Vec<SocketAddr> {
        ends.iter().map(|&n| ([192, 0, 2, n], 0).into()).collect()
    }

    /// Returns a watcher for one name and one IP address, and the id of the server with the name.
    fn watcher() -> (HostWatcher, ServerId) {
        let [one, two] = ["server1", "server2"].map(|id| ServerId::new(id).unwrap());
        let hosts = [(one, "one.example".to_owned(), at(&[1, 2])), (two, "192.0.2.3".to_owned(), at(&[3]))];
        (HostWatcher::of(hosts.into_iter()), one)
    }

    #[test]
    fn detects_a_changed_address() {
        let (mut watcher, id) = watcher();
        for round in 0..5 {
            assert_eq!(watcher.begin_round(round), [(id, "one.example".to_owned())]);
        }
        assert_eq!(watcher.finish(id, 0, Err(io::ErrorKind::NotFound.into())), None);
        assert_eq!(watcher.finish(id, 1, Ok(at(&[2, 1]))), None, "only the order changed");
        assert_eq!(watcher.finish(id, 3, Ok(at(&[9]))), Some((id, at(&[9]))));
        assert_eq!(watcher.finish(id, 2, Ok(at(&[1, 2]))), None, "a late result is outdated");
        assert_eq!(watcher.finish(id, 4, Ok(at(&[9]))), None, "a change is reported once");
    }

    #[test]
    fn lookups_are_rare_while_there_is_a_link_and_bounded_while_they_hang() {
        let (mut watcher, id) = watcher();
        let links = watcher.link_flags();
        let mut due = |rounds: std::ops::Range<u64>| -> Vec<u64> {
            rounds.filter(|&round| !watcher.begin_round(round).is_empty()).collect()
        };
        links.set(id, true);
        assert_eq!(due(1..12), [1, 5, 10]);
        links.set(id, false);
        assert_eq!(due(12..14), [12, 13]);
        assert_eq!(due(14..100).len(), limits::RESOLVE_PENDING_MAX - 5);
    }
}
