//! Finds the socket addresses of the servers that a client dials.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use mio::Waker;

use crate::client::core::servers::Candidate;
use crate::client::resolver::Resolver;
use crate::tls::trust::TlsConnector;
use crate::util::dns::Answer;

/// The addresses of a server, and the lookup that they come from. IPv4 is first, because a server binds that address if
/// its name has both.
type Found = (Vec<SocketAddr>, Option<Answer>);

/// The addresses of a host name. Each IPv4 address is taken for a server of its own, and an IPv6 address for another way
/// to reach one. They are sorted, because DNS servers rotate them.
struct HostAddresses([Vec<SocketAddr>; 2]);

impl HostAddresses {
    fn new(mut addresses: Vec<SocketAddr>) -> HostAddresses {
        addresses.sort();
        addresses.dedup();
        HostAddresses(<[_; 2]>::from(addresses.into_iter().partition::<Vec<_>, _>(SocketAddr::is_ipv4)))
    }

    fn slots(&self) -> usize {
        self.0.iter().map(Vec::len).max().unwrap_or(0)
    }

    fn slot(&self, slot: usize) -> Vec<SocketAddr> {
        self.0.iter().filter_map(|family| family.get(slot.checked_rem(family.len())?).copied()).collect()
    }
}

pub(super) struct Hosts {
    pub resolver: Resolver,
    /// The last resolved addresses of each host name. They are cached because a lookup may take longer than its timeout.
    known: BTreeMap<String, (HostAddresses, Answer)>,
    /// A random offset for slots, which spreads clients over the addresses of a name.
    first_slot: usize,
}

impl Hosts {
    pub fn new(waker: Arc<Waker>, connector: &TlsConnector) -> Hosts {
        let first_slot = usize::from(getrandom::u32().unwrap_or(0) as u16);
        Hosts { resolver: Resolver::new(waker, connector), known: BTreeMap::new(), first_slot }
    }

    pub fn slots(&self, address: &str) -> usize {
        self.known.get(address).map_or(0, |(known, _)| known.slots())
    }

    pub fn cached(&self, server: &Candidate) -> Option<Found> {
        let (known, answer) = self.known.get(&server.address)?;
        Some((known.slot(self.first_slot + server.slot), Some(answer.clone())))
    }

    /// Starts a lookup, and returns the addresses that are already known. The lookup updates them for a later attempt.
    pub fn look_up(&mut self, server: &Candidate) -> Result<Option<Found>, String> {
        if let Ok(address) = server.address.parse() {
            return Ok(Some((vec![address], None)));
        }
        let started = self.resolver.start(&server.address);
        self.cached(server).map_or(started.map(|()| None), |found| Ok(Some(found)))
    }

    /// Returns the name and the outcome of the next finished lookup.
    pub fn next_result(&mut self) -> Option<(String, Result<(), String>)> {
        let (name, result) = self.resolver.next_result()?;
        let result = result.and_then(|answer| {
            if answer.addresses.is_empty() {
                return Err("the host has no addresses".to_string());
            }
            self.known.insert(name.clone(), (HostAddresses::new(answer.addresses.clone()), answer));
            Ok(())
        });
        Some((name, result))
    }
}
