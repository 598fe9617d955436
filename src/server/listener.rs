//! Listening sockets. Accepting has a budget a turn; when the system has no descriptor left a listener rests until a deadline,
//! because the edge that told of the waiting connection doesn't come again.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use std::collections::HashMap;

use mio::net::{TcpListener, TcpStream};
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};

use super::Door;
use crate::{limits, machine};

/// A socket that listens.
#[derive(Debug)]
pub struct Listener {
    socket: TcpListener,
    /// Whether connections may be waiting: the system told, and not all have been accepted since.
    pub ready: bool,
    /// Whether it waits until the system may have descriptors again.
    pub resting: bool,
}

/// What accepting came to.
#[derive(Debug)]
pub enum Accepted {
    /// A connection.
    One(TcpStream, SocketAddr),
    /// No more now.
    None,
    /// The system gives none for now, most often for want of descriptors: rest.
    Exhausted(io::Error),
}

impl Listener {
    /// Listens on the address, and tells of connections under `token`.
    ///
    /// # Errors
    /// What the system says: most often that the address is in use.
    pub fn bind(address: SocketAddr, registry: &Registry, token: Token) -> io::Result<Listener> {
        // Not mio's own bind: its queue holds 128.
        let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
        socket.set_reuse_address(true)?;
        socket.bind(&address.into())?;
        socket.listen(limits::ACCEPT_QUEUE)?;
        socket.set_nonblocking(true)?;
        let mut socket = TcpListener::from_std(socket.into());
        registry.register(&mut socket, token, Interest::READABLE)?;
        Ok(Listener { socket, ready: false, resting: false })
    }

    /// The address that it is bound to.
    ///
    /// # Errors
    /// What the system says.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// Whether connections may be waiting that can be accepted now.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        self.ready && !self.resting
    }

    /// Accepts one connection.
    pub fn accept(&mut self) -> Accepted {
        let mut lost = 0;
        loop {
            match self.socket.accept() {
                Ok((stream, address)) => return Accepted::One(stream, address),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.ready = false;
                    return Accepted::None;
                }
                Err(error) if out_of_descriptors(&error) => return Accepted::Exhausted(error),
                // A security module's refusal leaves the connection in the queue, and comes again for ever.
                Err(error) if lost == limits::ACCEPTS_PER_TURN => return Accepted::Exhausted(error),
                // The connection died before it was accepted, or its network did; others may wait behind it.
                Err(_) => lost += 1,
            }
        }
    }
}

fn out_of_descriptors(error: &io::Error) -> bool {
    use rustix::io::Errno;
    [Errno::MFILE, Errno::NFILE, Errno::NOBUFS, Errno::NOMEM]
        .iter()
        .any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}

/// Counts connections of clients against what may be.
#[derive(Debug)]
pub struct Census {
    max: usize,
    total: usize,
    by_place: HashMap<Place, usize>,
}

impl Census {
    /// At most `max` connections.
    #[must_use]
    pub fn new(max: usize) -> Census {
        Census { max, total: 0, by_place: HashMap::new() }
    }

    /// Counts one more, if it may be.
    ///
    /// # Errors
    /// Why not, in words for the client.
    pub fn enter(&mut self, address: IpAddr) -> Result<(), String> {
        if self.total >= self.max {
            return Err(format!("this server is full: it has {} connections; try another", self.total));
        }
        for (from, max) in places(address) {
            let here = self.by_place.get(&from).copied().unwrap_or(0);
            if !address.to_canonical().is_loopback() && here >= max {
                let (address, bits) = from;
                return Err(format!("there are {here} connections from {address}/{bits} already; close some of them"));
            }
        }
        for (from, _) in places(address) {
            *self.by_place.entry(from).or_insert(0) += 1;
        }
        self.total += 1;
        Ok(())
    }

    /// How many there are, as a part of those that may be.
    #[must_use]
    pub fn fullness(&self) -> f64 {
        self.total as f64 / self.max as f64
    }

    /// Counts one less.
    pub fn leave(&mut self, address: IpAddr) {
        self.total -= 1;
        for (from, _) in places(address) {
            if let Some(here) = self.by_place.get_mut(&from) {
                *here -= 1;
                if *here == 0 {
                    self.by_place.remove(&from);
                }
            }
        }
    }
}

/// An address and how many of its bits count.
type Place = (IpAddr, u8);

/// As what a connection from that address counts, and how many there may be of each.
fn places(address: IpAddr) -> impl Iterator<Item = (Place, usize)> {
    let (address, network) = match address.to_canonical() {
        IpAddr::V4(ip) => ((ip.into(), 32), None),
        IpAddr::V6(ip) => {
            let network = Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64);
            ((ip.into(), 128), Some((network.into(), 64)))
        }
    };
    let network = network.map(|network| (network, limits::CONNECTIONS_PER_NETWORK_MAX));
    [(address, limits::CONNECTIONS_PER_ADDRESS_MAX)].into_iter().chain(network)
}

/// Asks for as many descriptors as this process may have, and gives how many clients that allows.
#[must_use]
pub fn connections_max() -> usize {
    let wanted = (limits::CONNECTIONS_MAX + limits::DESCRIPTORS_RESERVED) as u64;
    let descriptors = usize::try_from(machine::raise_descriptors(wanted)).unwrap_or(usize::MAX);
    let connections = descriptors.saturating_sub(limits::DESCRIPTORS_RESERVED).clamp(1, limits::CONNECTIONS_MAX);
    if connections < limits::CONNECTIONS_FEW {
        log::warn!("the limit of open files is {descriptors}: room for {connections} connections of clients only");
    }
    connections
}

/// The listening sockets of a server.
#[derive(Debug)]
pub(super) struct Listeners {
    pub(super) peer: Listener,
    /// `None` once shutdown has begun.
    pub(super) client: Option<Listener>,
    /// `None` if HTTP is not served, or once shutdown has begun.
    pub(super) http: Option<Listener>,
}

impl Listeners {
    pub(super) fn get(&mut self, kind: Door) -> Option<&mut Listener> {
        match kind {
            Door::Peer => Some(&mut self.peer),
            Door::Client => self.client.as_mut(),
            Door::Web => self.http.as_mut(),
        }
    }

    /// Returns whether any listener may have a connection to accept.
    pub(super) fn is_waiting(&self) -> bool {
        self.peer.is_waiting() || self.client.iter().chain(&self.http).any(Listener::is_waiting)
    }

    /// Closes the client and HTTP listeners.
    pub(super) fn close_to_clients(&mut self) {
        (self.client, self.http) = (None, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    #[test]
    fn clients_that_fail_over_together_all_find_a_place_in_the_queue() {
        let poll = mio::Poll::new().unwrap();
        let listener = Listener::bind((Ipv4Addr::LOCALHOST, 0).into(), poll.registry(), Token(0)).unwrap();
        let address = listener.address().unwrap();
        // Nobody accepts meanwhile. What finds the queue full is tried again by the system until the time is over.
        let connect = |_| std::net::TcpStream::connect_timeout(&address, std::time::Duration::from_secs(5));
        let connected: Result<Vec<_>, _> = (0..200).map(connect).collect();
        assert!(connected.is_ok(), "{connected:?}");
    }

    #[test]
    fn one_address_cannot_take_all_connections() {
        let mut census = Census::new(limits::CONNECTIONS_PER_ADDRESS_MAX + 10);
        let greedy = IpAddr::from([192, 0, 2, 1]);
        for _ in 0..limits::CONNECTIONS_PER_ADDRESS_MAX {
            census.enter(greedy).unwrap();
        }
        assert!(census.enter(greedy).is_err());
        let mapped = IpAddr::from(Ipv4Addr::new(192, 0, 2, 1).to_ipv6_mapped());
        assert!(census.enter(mapped).is_err(), "the same address in another dress");
        census.enter(IpAddr::from([192, 0, 2, 2])).unwrap();
        census.leave(greedy);
        census.enter(greedy).unwrap();
    }

    #[test]
    fn one_network_cannot_take_all_connections() {
        let most = limits::CONNECTIONS_PER_NETWORK_MAX;
        let mut census = Census::new(most + 10);
        let at = |network: u16, host: usize| IpAddr::from([0x2001, 0xdb8, 0, network, 0, 0, 0, host as u16]);
        for n in 0..most {
            census.enter(at(1, n % 10)).unwrap();
        }
        assert!(census.enter(at(1, 99)).is_err());
        census.enter(at(2, 1)).unwrap();
        census.leave(at(1, 5));
        census.enter(at(1, 99)).unwrap();
    }

    #[test]
    fn all_together_are_bounded_loopback_too() {
        let mut census = Census::new(3);
        let local = IpAddr::from(Ipv4Addr::LOCALHOST);
        for _ in 0..3 {
            census.enter(local).unwrap();
        }
        assert!(census.enter(local).unwrap_err().contains("full"));
        census.leave(local);
        census.enter(local).unwrap();
    }
}
