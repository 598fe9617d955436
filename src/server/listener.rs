//! Listening sockets and connection limits. Only a limited number of connections is accepted per event loop iteration.
//! When file descriptors run out, the listener pauses. A timer resumes it, because edge-triggered polling does not
//! report the pending connection again.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use std::collections::HashMap;

use mio::net::{TcpListener, TcpStream};
use mio::{Interest, Registry, Token};
use socket2::{Domain, Protocol, Socket, Type};

use super::ListenerKind;
use crate::limits;
use crate::protocol::SERVER_FULL;
use crate::util::machine;

released_paths!(server::listener);

/// The listening sockets of one port. They share a poll token.
#[derive(Debug)]
pub struct Listener {
    socket: TcpListener,
    /// Sockets on further addresses.
    additional: Vec<TcpListener>,
    /// The index of the socket to try first. It rotates, so that a busy socket cannot starve the others.
    first: usize,
    /// Whether a socket was reported ready and the backlogs have not been drained since.
    pub ready: bool,
    /// Whether accepting is paused because file descriptors ran out.
    pub resting: bool,
}

/// The result of accepting.
#[derive(Debug)]
pub enum Accepted {
    /// A new connection.
    One(TcpStream, SocketAddr),
    /// No connection is pending.
    None,
    /// Accepting keeps failing, usually for lack of file descriptors. The caller should pause.
    Exhausted(io::Error),
}

impl Listener {
    /// Listens on `address` and registers the socket under `token`.
    ///
    /// # Errors
    /// Returns the OS error, usually because the address is in use.
    pub fn bind(address: SocketAddr, registry: &Registry, token: Token) -> io::Result<Listener> {
        let socket = listen(address, registry, token)?;
        Ok(Listener { socket, additional: Vec::new(), first: 0, ready: false, resting: false })
    }

    /// Also listens on `address`. `token` must be the one that was passed to [`Listener::bind`].
    pub(super) fn add(&mut self, address: SocketAddr, registry: &Registry, token: Token) -> io::Result<()> {
        self.additional.push(listen(address, registry, token)?);
        Ok(())
    }

    /// Returns the local address of the first socket.
    ///
    /// # Errors
    /// Returns the OS error.
    pub fn address(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    /// Returns whether connections may be pending and accepting is not paused.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        self.ready && !self.resting
    }

    /// Accepts one connection.
    pub fn accept(&mut self) -> Accepted {
        let mut failures = 0;
        loop {
            match self.accept_from_any() {
                Ok((stream, address)) => return Accepted::One(stream, address),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.ready = false;
                    return Accepted::None;
                }
                Err(error) if out_of_descriptors(&error) => return Accepted::Exhausted(error),
                // Give up eventually. If a security module such as SELinux denies the accept, the connection stays in
                // the backlog and the same error repeats forever.
                Err(error) if failures == limits::ACCEPTS_PER_ITERATION => return Accepted::Exhausted(error),
                // This connection failed before it could be accepted. More connections may be queued behind it.
                Err(_) => failures += 1,
            }
        }
    }

    /// Fails with `WouldBlock` only if no socket has a pending connection.
    fn accept_from_any(&mut self) -> io::Result<(TcpStream, SocketAddr)> {
        let count = 1 + self.additional.len();
        self.first = (self.first + 1) % count;
        let sockets = std::iter::once(&self.socket).chain(&self.additional).cycle().skip(self.first).take(count);
        let is_empty = |result: &io::Result<_>| result.as_ref().is_err_and(|e| e.kind() == ErrorKind::WouldBlock);
        sockets.map(TcpListener::accept).find(|result| !is_empty(result)).unwrap_or(Err(ErrorKind::WouldBlock.into()))
    }
}

fn listen(address: SocketAddr, registry: &Registry, token: Token) -> io::Result<TcpListener> {
    // mio's own `bind` would limit the backlog to 128.
    let socket = open_socket(address, Type::STREAM, Protocol::TCP)?;
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    socket.listen(limits::ACCEPT_QUEUE)?;
    socket.set_nonblocking(true)?;
    let mut socket = TcpListener::from_std(socket.into());
    registry.register(&mut socket, token, Interest::READABLE)?;
    Ok(socket)
}

/// Creates a socket for `address`. One for `::` also serves IPv4, whatever the system's default.
pub(super) fn open_socket(address: SocketAddr, kind: Type, protocol: Protocol) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), kind, Some(protocol))?;
    if address.ip() == Ipv6Addr::UNSPECIFIED {
        socket.set_only_v6(false)?;
    }
    Ok(socket)
}

fn out_of_descriptors(error: &io::Error) -> bool {
    use rustix::io::Errno;
    [Errno::MFILE, Errno::NFILE, Errno::NOBUFS, Errno::NOMEM]
        .iter()
        .any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}

/// Counts client connections and enforces the total, per-address and per-network limits.
#[derive(Debug)]
pub struct ConnectionCounter {
    max: usize,
    total: usize,
    by_prefix: HashMap<IpPrefix, usize>,
}

impl ConnectionCounter {
    /// Creates a counter that allows `max` connections in total.
    #[must_use]
    pub fn new(max: usize) -> ConnectionCounter {
        ConnectionCounter { max, total: 0, by_prefix: HashMap::new() }
    }

    /// Counts a new connection.
    ///
    /// # Errors
    /// Returns a message for the client if a limit is reached.
    pub fn acquire(&mut self, address: IpAddr) -> Result<(), String> {
        if self.is_full() {
            return Err(self.describe_full());
        }
        for (from, max) in prefixes(address) {
            let count = self.by_prefix.get(&from).copied().unwrap_or(0);
            if !address.to_canonical().is_loopback() && count >= max {
                let (address, bits) = from;
                return Err(format!("too many connections from {address}/{bits} ({count} open); close some of them"));
            }
        }
        for (from, _) in prefixes(address) {
            *self.by_prefix.entry(from).or_insert(0) += 1;
        }
        self.total += 1;
        Ok(())
    }

    pub(super) fn is_full(&self) -> bool {
        self.total >= self.max
    }

    pub(super) fn describe_full(&self) -> String {
        format!("{SERVER_FULL} ({} connections); try another server", self.max)
    }

    /// Returns the fraction of the total limit that is in use.
    #[must_use]
    pub fn utilization(&self) -> f64 {
        self.total as f64 / self.max as f64
    }

    /// Releases a connection.
    pub fn release(&mut self, address: IpAddr) {
        self.total -= 1;
        for (from, _) in prefixes(address) {
            if let Some(count) = self.by_prefix.get_mut(&from) {
                *count -= 1;
                if *count == 0 {
                    self.by_prefix.remove(&from);
                }
            }
        }
    }
}

/// An address and a prefix length.
type IpPrefix = (IpAddr, u8);

/// Returns the prefixes that a connection from `address` counts toward, each with its limit.
fn prefixes(address: IpAddr) -> impl Iterator<Item = (IpPrefix, usize)> {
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

/// Raises the open file limit as far as is needed and permitted. Returns the resulting maximum number of clients.
#[must_use]
pub fn connections_max() -> usize {
    let wanted = (limits::CONNECTIONS_MAX + limits::DESCRIPTORS_RESERVED) as u64;
    let descriptors = usize::try_from(machine::raise_descriptors(wanted)).unwrap_or(usize::MAX);
    let connections = descriptors.saturating_sub(limits::DESCRIPTORS_RESERVED).clamp(1, limits::CONNECTIONS_MAX);
    if connections < limits::CONNECTIONS_WARNING_THRESHOLD {
        log::warn!("the open file limit is {descriptors}, which allows only {connections} client connections");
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
    pub(super) fn get(&mut self, kind: ListenerKind) -> Option<&mut Listener> {
        match kind {
            ListenerKind::Peer => Some(&mut self.peer),
            ListenerKind::Client => self.client.as_mut(),
            ListenerKind::Web => self.http.as_mut(),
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
    fn backlog_holds_clients_that_fail_over_together() {
        let poll = mio::Poll::new().unwrap();
        let listener = Listener::bind((Ipv4Addr::LOCALHOST, 0).into(), poll.registry(), Token(0)).unwrap();
        let address = listener.address().unwrap();
        // The test never accepts these connections. If the backlog overflowed, `connect_timeout` would time out.
        let connect = |_| std::net::TcpStream::connect_timeout(&address, std::time::Duration::from_secs(5));
        let connected: Result<Vec<_>, _> = (0..200).map(connect).collect();
        assert!(connected.is_ok(), "{connected:?}");
    }

    #[test]
    fn the_sockets_of_a_listener_take_turns_until_all_are_drained() {
        let poll = mio::Poll::new().unwrap();
        let mut listener = Listener::bind((Ipv4Addr::LOCALHOST, 0).into(), poll.registry(), Token(0)).unwrap();
        listener.add((Ipv4Addr::LOCALHOST, 0).into(), poll.registry(), Token(0)).unwrap();
        let (busy, other) = (listener.address().unwrap(), listener.additional[0].local_addr().unwrap());
        let _clients = [busy, busy, busy, busy, other].map(|address| std::net::TcpStream::connect(address).unwrap());
        let mut accepted = Vec::new();
        while let Accepted::One(stream, _) = listener.accept() {
            accepted.push(stream.local_addr().unwrap());
        }
        assert!(accepted.len() == 5 && accepted[..2].contains(&other), "{accepted:?}");
    }

    #[test]
    fn one_address_cannot_take_all_connections() {
        let mut counter = ConnectionCounter::new(limits::CONNECTIONS_PER_ADDRESS_MAX + 10);
        let greedy = IpAddr::from([192, 0, 2, 1]);
        for _ in 0..limits::CONNECTIONS_PER_ADDRESS_MAX {
            counter.acquire(greedy).unwrap();
        }
        assert!(counter.acquire(greedy).is_err());
        let mapped = IpAddr::from(Ipv4Addr::new(192, 0, 2, 1).to_ipv6_mapped());
        assert!(counter.acquire(mapped).is_err(), "an IPv4-mapped address counts as the same address");
        counter.acquire(IpAddr::from([192, 0, 2, 2])).unwrap();
        counter.release(greedy);
        counter.acquire(greedy).unwrap();
    }

    #[test]
    fn one_network_cannot_take_all_connections() {
        let max = limits::CONNECTIONS_PER_NETWORK_MAX;
        let mut counter = ConnectionCounter::new(max + 10);
        let at = |network: u16, host: usize| IpAddr::from([0x2001, 0xdb8, 0, network, 0, 0, 0, host as u16]);
        for n in 0..max {
            counter.acquire(at(1, n % 10)).unwrap();
        }
        assert!(counter.acquire(at(1, 99)).is_err());
        counter.acquire(at(2, 1)).unwrap();
        counter.release(at(1, 5));
        counter.acquire(at(1, 99)).unwrap();
    }

    #[test]
    fn total_limit_includes_loopback() {
        let mut counter = ConnectionCounter::new(3);
        let local = IpAddr::from(Ipv4Addr::LOCALHOST);
        for _ in 0..3 {
            counter.acquire(local).unwrap();
        }
        assert!(counter.acquire(local).unwrap_err().contains("full"));
        counter.release(local);
        counter.acquire(local).unwrap();
    }
}
