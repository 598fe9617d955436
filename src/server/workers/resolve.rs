//! Host name resolution. This server's own host must resolve at startup. The other servers' hosts do not have to, so a
//! DNS outage does not prevent startup. Their addresses can also change when a server moves, so they are re-resolved
//! periodically. This runs on a background thread, because lookups block.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, bounded};
use mio::Waker;

use crate::limits;
use crate::types::ServerId;

/// Interval between re-resolutions.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(5);
/// How long startup waits for the other servers' hosts to resolve. Without this limit, an unresponsive DNS server would
/// delay startup by ten seconds per name.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(1);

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
    let end = Instant::now() + STARTUP_TIMEOUT;
    while let Ok((id, addresses)) = results.recv_deadline(end) {
        found.insert(id, addresses);
    }
    found
}

/// A server id and the new addresses of its host. The port in each address is 0.
pub type ResolvedHost = (ServerId, Vec<SocketAddr>);

/// The host names that are re-resolved periodically, with their last known addresses.
#[derive(Debug)]
pub struct HostWatcher(Vec<(ServerId, String, Vec<SocketAddr>)>);

impl HostWatcher {
    /// Creates a watcher from each server's id, host and current addresses (empty if unresolved). Hosts that are IP
    /// addresses are skipped, since they never change.
    #[must_use]
    pub fn of(hosts: impl Iterator<Item = (ServerId, String, Vec<SocketAddr>)>) -> HostWatcher {
        HostWatcher(hosts.filter(|(_, host, _)| host.parse::<IpAddr>().is_err()).collect())
    }

    /// Resolves all names once and returns those that changed. A failed lookup keeps the previous addresses.
    fn refresh(&mut self, resolve: impl Fn(&str) -> io::Result<Vec<SocketAddr>>) -> Vec<ResolvedHost> {
        // Compare as sets, because DNS servers rotate the order of addresses.
        let sorted = |addresses: &[SocketAddr]| addresses.iter().copied().collect::<BTreeSet<_>>();
        let mut found = Vec::new();
        for (id, host, last) in &mut self.0 {
            if let Ok(addresses) = resolve(host)
                && sorted(&addresses) != sorted(last)
            {
                last.clone_from(&addresses);
                found.push((*id, addresses));
            }
        }
        found
    }

    /// Spawns a thread that re-resolves the names and wakes the event loop on changes. Returns `None` if there are no
    /// names to watch.
    ///
    /// # Errors
    /// Fails if the thread cannot be spawned.
    pub fn watch(mut self, waker: &Arc<Waker>) -> io::Result<Option<Receiver<ResolvedHost>>> {
        if self.0.is_empty() {
            return Ok(None);
        }
        let (sender, receiver) = bounded(limits::SERVERS_MAX);
        let loop_waker = Arc::downgrade(waker);
        thread::Builder::new().name("resolve".to_owned()).spawn(move || {
            // Run until the event loop is dropped.
            while let Some(waker) = loop_waker.upgrade() {
                for found in self.refresh(|host| resolve(host, 0)) {
                    // Both calls fail only if the event loop is gone.
                    let _ = sender.send(found);
                    let _ = waker.wake();
                }
                drop(waker);
                thread::sleep(RESOLVE_INTERVAL);
            }
        })?;
        Ok(Some(receiver))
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

    #[test]
    fn detects_a_changed_address() {
        let server = |n: u8| ServerId::new(&format!("server{n}")).unwrap();
        let at = |ends: &[u8]| -> Vec<SocketAddr> { ends.iter().map(|&n| ([192, 0, 2, n], 0).into()).collect() };
        let hosts = [
            (server(1), "one.example".to_owned(), at(&[1, 2])),
            (server(2), "two.example".to_owned(), Vec::new()),
            (server(3), "192.0.2.3".to_owned(), at(&[3])),
        ];
        let mut names = HostWatcher::of(hosts.into_iter());
        let unknown = || Err(io::Error::from(io::ErrorKind::NotFound));
        assert!(names.refresh(|_| unknown()).is_empty());
        let rotated = |host: &str| {
            if host == "one.example" { Ok(at(&[2, 1])) } else { unknown() }
        };
        assert!(names.refresh(rotated).is_empty(), "only the order changed");
        assert_eq!(names.refresh(|_| Ok(at(&[9]))), [(server(1), at(&[9])), (server(2), at(&[9]))]);
        assert!(names.refresh(|_| Ok(at(&[9]))).is_empty(), "a change is reported once");
    }
}
