//! The client's single connection: name resolution, connecting and framing, all without blocking.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::sync::Arc;

use mio::net::TcpStream;
use mio::{Interest, Registry, Token, Waker};

use super::key;
use super::operator_codec::{Fallback, OperatorCodec};
use super::reachability::describe_oversized_frame;
use super::resolver::{self, Resolver};
use crate::limits;
use crate::model::{ClusterInfo, KeyPins, KeySecret, Request, Response};
use crate::protocol::native::{ResponseFrame, decode_response, encode_request};
use crate::protocol::wire::frame::{self, Split};
use crate::tls::pin::Pin;
use crate::tls::stream::MaybeTlsStream;
use crate::tls::trust::TlsConnector;
use crate::util::dns::Answer;

/// The poll token of the connection.
pub(super) const CONNECTION: Token = Token(1);

/// A change in the state of the connection.
#[derive(Debug)]
pub(super) enum SocketEvent {
    /// The connection was established.
    Connected,
    /// The connection attempt failed.
    Failed(String),
    /// An established connection was lost.
    Lost(String),
}

#[derive(Debug)]
enum SocketState {
    None,
    /// Waiting for the resolver.
    Resolving,
    /// Connecting to the given address. The remaining addresses are tried if that fails.
    Connecting(TcpStream, SocketAddr, Vec<SocketAddr>),
    Open(MaybeTlsStream<TcpStream>),
}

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

/// The connection and its buffers.
pub(super) struct ClientSocket {
    state: SocketState,
    connector: TlsConnector,
    /// Set while the connection is an operator channel.
    channel: Option<OperatorCodec>,
    /// The addresses that have rejected the operator channel.
    fallbacks: BTreeMap<String, Fallback>,
    address: String,
    /// Which of the IP addresses of `address` to connect to.
    slot: usize,
    /// A random offset for `slot`, which spreads clients over the addresses of a name.
    first_slot: usize,
    /// The protocol version chosen by the server.
    version: u16,
    waker: Arc<Waker>,
    resolver: Resolver,
    /// The last resolved addresses of each host name. They are cached because a DNS lookup may take longer than the
    /// connect timeout.
    known: BTreeMap<String, (HostAddresses, Answer)>,
    /// The answer that the current attempt uses, until a server has responded.
    unconfirmed: Option<Answer>,
    /// Addresses that timed out, most recent last. They are tried after the other addresses of their host.
    unresponsive: Vec<SocketAddr>,
    readable: bool,
    writable: bool,
    input: Vec<u8>,
    /// The number of bytes at the start of `input` that have been consumed.
    used: usize,
    output: Vec<u8>,
    /// The number of bytes at the start of `output` that have been sent.
    sent: usize,
    /// The reason why the connection ended. It is reported only after the buffered input has been consumed.
    ended: Option<String>,
}

impl ClientSocket {
    pub(super) fn new(waker: Arc<Waker>, connector: TlsConnector) -> ClientSocket {
        ClientSocket {
            state: SocketState::None,
            resolver: Resolver::new(Arc::clone(&waker), &connector),
            connector,
            channel: None,
            fallbacks: BTreeMap::new(),
            address: String::new(),
            slot: 0,
            first_slot: usize::from(getrandom::u32().unwrap_or(0) as u16),
            version: 1,
            waker,
            known: BTreeMap::new(),
            unconfirmed: None,
            unresponsive: Vec::new(),
            readable: false,
            writable: false,
            input: Vec::new(),
            used: 0,
            output: Vec::new(),
            sent: 0,
            ended: None,
        }
    }

    /// Wakes the client thread.
    pub(super) fn wake(&self) {
        let _ = self.waker.wake();
    }

    /// Records a readiness event.
    pub(super) fn set_ready(&mut self, readable: bool, writable: bool) {
        self.readable |= readable;
        self.writable |= writable;
    }

    /// Returns whether the socket may still have unread data. Polling is edge-triggered, so no new event would report
    /// it.
    pub(super) fn has_unread(&self) -> bool {
        matches!(self.state, SocketState::Open(_)) && self.readable
    }

    /// Returns the number of servers behind the current host name, or 0 if it has not been resolved.
    pub(super) fn slots(&self) -> usize {
        self.known.get(&self.address).map_or(0, |(known, _)| known.slots())
    }

    /// Returns the addresses for the current attempt, if its name has been resolved.
    fn resolved(&mut self) -> Option<Vec<SocketAddr>> {
        let (known, answer) = self.known.get(&self.address)?;
        self.unconfirmed = Some(answer.clone());
        Some(known.slot(self.first_slot + self.slot))
    }

    /// Completes the reason why the current attempt has failed.
    pub(super) fn explain(&self, reason: String) -> String {
        self.unconfirmed.iter().fold(reason, |reason, answer| resolver::explain(answer, reason))
    }

    /// Starts connecting to one of the servers behind `address`.
    pub(super) fn connect(&mut self, registry: &Registry, address: &str, slot: usize) -> Result<(), String> {
        self.close();
        (self.slot, self.unconfirmed) = (slot, None);
        self.address = address.to_string();
        if let Ok(at) = address.parse::<SocketAddr>() {
            return self.connect_to(registry, vec![at]);
        }
        let started = self.resolver.start(address);
        if let Some(known) = self.resolved() {
            // Use the cached addresses now. If they are stale, the lookup started above updates them for a later
            // attempt.
            return self.connect_to(registry, known);
        }
        started.map(|()| self.state = SocketState::Resolving)
    }

    fn connect_to(&mut self, registry: &Registry, mut addresses: Vec<SocketAddr>) -> Result<(), String> {
        // Try unresponsive addresses last, because each one uses up a whole connect timeout. Among the rest, prefer
        // IPv4, which is what a server binds if its host name has both IPv4 and IPv6 addresses.
        addresses.sort_by_key(|address| {
            (self.unresponsive.iter().position(|candidate| candidate == address), address.is_ipv6())
        });
        let mut reason = "the host has no addresses".to_string();
        while !addresses.is_empty() {
            let address = addresses.remove(0);
            let connecting = TcpStream::connect(address).and_then(|mut stream| {
                registry.register(&mut stream, CONNECTION, Interest::READABLE | Interest::WRITABLE)?;
                Ok(stream)
            });
            match connecting {
                Ok(stream) => {
                    self.readable = false;
                    self.writable = false;
                    self.state = SocketState::Connecting(stream, address, addresses);
                    return Ok(());
                }
                Err(error) => reason = describe_error(&error),
            }
        }
        self.state = SocketState::None;
        Err(reason)
    }

    /// Advances a pending connection attempt.
    pub(super) fn progress(&mut self, registry: &Registry) -> Option<SocketEvent> {
        while let Some((name, addresses)) = self.resolver.next_result() {
            if let Ok(answer) = &addresses {
                self.known.insert(name.clone(), (HostAddresses::new(answer.addresses.clone()), answer.clone()));
            }
            if !matches!(self.state, SocketState::Resolving) || name != self.address {
                continue;
            }
            let addresses = addresses.map(|_| self.resolved().unwrap_or_default());
            let connecting = addresses.and_then(|addresses| self.connect_to(registry, addresses));
            if let Err(reason) = connecting {
                self.close();
                return Some(SocketEvent::Failed(reason));
            }
        }
        if !self.writable || !matches!(self.state, SocketState::Connecting(..)) {
            return None;
        }
        let SocketState::Connecting(stream, address, rest) = std::mem::replace(&mut self.state, SocketState::None)
        else {
            return None;
        };
        let connected = match stream.take_error() {
            Ok(Some(error)) | Err(error) => Err(error),
            Ok(None) => stream.peer_addr().map(|_| ()),
        };
        match connected {
            Ok(()) => {
                // Frames are small and latency-sensitive.
                let _ = stream.set_nodelay(true);
                let operator = self.connector.operator.as_ref().filter(|_| !self.fallbacks.contains_key(&self.address));
                self.channel = operator.map(|operator| OperatorCodec::start(operator, &mut self.output));
                let connector = if self.channel.is_some() { &TlsConnector::off() } else { &self.connector };
                match connector.connect(stream, &self.address) {
                    Ok(stream) => self.state = SocketState::Open(stream),
                    Err(error) => return Some(SocketEvent::Failed(describe_error(&error))),
                }
                self.version = 1;
                Some(SocketEvent::Connected)
            }
            Err(error) if error.kind() == io::ErrorKind::NotConnected => {
                self.writable = false;
                self.state = SocketState::Connecting(stream, address, rest);
                None
            }
            Err(error) if rest.is_empty() => Some(SocketEvent::Failed(describe_error(&error))),
            Err(_) => self.connect_to(registry, rest).err().map(SocketEvent::Failed),
        }
    }

    /// Reads a bounded amount of input. Returns whether any bytes were received.
    pub(super) fn fill(&mut self) -> bool {
        let SocketState::Open(stream) = &mut self.state else {
            return false;
        };
        let mut received = false;
        self.input.drain(..self.used);
        self.used = 0;
        let start = self.input.len();
        let mut budget = limits::CLIENT_READ_BYTES_PER_ITERATION;
        while self.readable && budget > 0 {
            let old = self.input.len();
            self.input.resize(old + budget.min(64 * 1024), 0);
            let result = stream.read(self.input.get_mut(old..).unwrap_or_default());
            let read = *result.as_ref().unwrap_or(&0);
            self.input.truncate(old + read);
            budget -= read;
            received |= read > 0;
            match result {
                Ok(0) => {
                    self.readable = false;
                    self.ended = Some("the server closed the connection".to_string());
                }
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.readable = false,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => {
                    self.readable = false;
                    self.ended = Some(describe_error(&error));
                }
            }
        }
        self.decrypt_from(start);
        received
    }

    /// On an operator channel, replaces the bytes that were just read with their frames.
    fn decrypt_from(&mut self, start: usize) {
        let (Some(channel), Some(operator)) = (&mut self.channel, &self.connector.operator) else { return };
        if let Err(error) = channel.decrypt(&self.input.split_off(start), &mut self.input) {
            let fallback = Fallback::after(&error, operator, &self.address);
            self.fallbacks.extend(fallback.map(|fallback| (self.address.clone(), fallback)));
            self.ended = Some(error.to_string());
        }
    }

    /// Returns the next complete response, skipping unknown ones from newer servers. An error ends the connection.
    pub(super) fn next_response(&mut self) -> Result<Option<Response>, String> {
        while matches!(self.state, SocketState::Open(_)) {
            let bytes = self.input.get(self.used..).unwrap_or_default();
            let (body, consumed) = match frame::split(bytes, limits::CLIENT_FRAME_BYTES_MAX) {
                Split::Complete { body, consumed } => (body, consumed),
                Split::Incomplete => return self.ended.take().map_or(Ok(None), Err),
                Split::TooLong(length) => return Err(describe_oversized_frame(length)),
            };
            let decoded =
                decode_response(self.version, body).map_err(|error| format!("invalid server response: {error}"))?;
            self.used += consumed;
            match decoded {
                ResponseFrame::Welcome(version, response) => {
                    self.version = version;
                    // A closed cluster lists its servers only in the second welcome.
                    if let (Some(answer), Response::Welcome { servers, .. }) = (&self.unconfirmed, &response) {
                        if self.connector.is_tls() {
                            resolver::confirm(answer, servers);
                        }
                        self.unconfirmed.take_if(|answer| !servers.is_empty() || answer.failure.is_some());
                    }
                    return Ok(Some(response));
                }
                ResponseFrame::Answer(response) => {
                    if let Response::Cluster(ClusterInfo {
                        pins: Some(KeyPins { current, next: Some(next) }), ..
                    }) = response
                    {
                        self.connector.add_next_pin(Pin(current), Pin(next));
                    }
                    return Ok(Some(response));
                }
                ResponseFrame::Unknown(_) => {}
            }
        }
        Ok(None)
    }

    /// Buffers a request. The buffer is bounded by the core's limits on commands, queries and subscriptions in flight.
    pub(super) fn send(&mut self, request: &Request) {
        match (request, &mut self.channel) {
            _ if !matches!(self.state, SocketState::Open(_)) => {}
            // The channel has authenticated the client, and the server sends its second welcome without being asked.
            (Request::Identify { .. }, Some(_)) => {}
            (_, Some(channel)) => encode_request(request, &mut channel.frames),
            (Request::Identify { .. }, None) if self.fallbacks.get(&self.address) == Some(&Fallback::Guest) => {
                encode_request(&Request::Identify { key: KeySecret(key::random()) }, &mut self.output);
            }
            (_, None) => encode_request(request, &mut self.output),
        }
    }

    /// Writes as much as the socket accepts.
    pub(super) fn flush(&mut self) -> Option<SocketEvent> {
        let SocketState::Open(stream) = &mut self.state else {
            return None;
        };
        self.channel.iter_mut().for_each(|channel| channel.encrypt(&mut self.output));
        while self.writable && (self.sent < self.output.len() || stream.has_buffered_output()) {
            match stream.write(self.output.get(self.sent..).unwrap_or_default()) {
                Ok(written) => self.sent += written,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => self.writable = false,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => {
                    // Do not close yet: the server's last responses may still be unread. The read path will detect the
                    // closed connection afterward.
                    if self.readable || !self.input.is_empty() {
                        self.sent = self.output.len();
                        self.readable = true;
                        break;
                    }
                    self.close();
                    return Some(SocketEvent::Lost(describe_error(&error)));
                }
            }
        }
        if self.sent == self.output.len() {
            self.output.clear();
            self.sent = 0;
        } else if self.sent > limits::CLIENT_SENT_BYTES_MAX {
            // During an upload, the buffer may never become empty.
            self.output.drain(..std::mem::take(&mut self.sent));
        }
        None
    }

    /// Closes the connection or aborts the attempt.
    pub(super) fn close(&mut self) {
        if let SocketState::Connecting(_, address, _) = self.state {
            self.unresponsive.retain(|candidate| *candidate != address);
            self.unresponsive.push(address);
            if self.unresponsive.len() > limits::CLIENT_SERVERS_MAX {
                self.unresponsive.remove(0);
            }
        }
        if let SocketState::Open(stream) = &mut self.state {
            stream.finish();
        }
        self.state = SocketState::None;
        self.readable = false;
        self.writable = false;
        self.input.clear();
        self.used = 0;
        self.output.clear();
        self.sent = 0;
        (self.channel, self.ended) = (None, None);
    }
}

/// Describes an I/O error, omitting the OS error number for the common cases.
fn describe_error(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "connection refused".to_string(),
        io::ErrorKind::ConnectionReset => "connection reset".to_string(),
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a socket for which every name is this machine, except that the lookup of `silent` never ends.
    fn socket_with_mock_dns() -> (mio::Poll, ClientSocket, std::net::TcpListener) {
        let poll = mio::Poll::new().unwrap();
        let waker = Arc::new(Waker::new(poll.registry(), mio::Token(0)).unwrap());
        let mut socket = ClientSocket::new(waker, TlsConnector::off());
        socket.resolver.cache = crate::util::dns::AddressCache::new(|host| {
            if host == "silent" {
                loop {
                    std::thread::park();
                }
            }
            Ok(vec![[127, 0, 0, 1].into()])
        });
        (poll, socket, std::net::TcpListener::bind("127.0.0.1:0").unwrap())
    }

    fn await_wakeup(poll: &mut mio::Poll) {
        let mut events = mio::Events::with_capacity(1);
        poll.poll(&mut events, Some(std::time::Duration::from_secs(30))).unwrap();
        assert!(!events.is_empty(), "no lookup has finished");
    }

    #[test]
    fn late_lookup_result_is_used_for_the_next_attempt() {
        let (mut poll, mut socket, listener) = socket_with_mock_dns();
        let address = format!("server1:{}", listener.local_addr().unwrap().port());
        socket.connect(poll.registry(), &address, 0).unwrap();
        socket.close();
        await_wakeup(&mut poll);
        assert!(socket.progress(poll.registry()).is_none());
        // The cached addresses are used without waiting for the new lookup.
        socket.connect(poll.registry(), &address, 0).unwrap();
        assert!(matches!(socket.state, SocketState::Connecting(..)), "{:?}", socket.state);
    }

    #[test]
    fn a_lookup_that_hangs_does_not_delay_that_of_another_server() {
        let (mut poll, mut socket, listener) = socket_with_mock_dns();
        let address = format!("server2:{}", listener.local_addr().unwrap().port());
        for address in ["silent:1", "silent:1", &address] {
            socket.connect(poll.registry(), address, 0).unwrap();
        }
        await_wakeup(&mut poll);
        socket.progress(poll.registry());
        assert!(matches!(socket.state, SocketState::Connecting(..) | SocketState::Open(_)), "{:?}", socket.state);
    }

    #[test]
    fn prefers_ipv4_addresses() {
        let poll = mio::Poll::new().unwrap();
        let waker = Arc::new(Waker::new(poll.registry(), mio::Token(0)).unwrap());
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let v4 = listener.local_addr().unwrap();
        let mut socket = ClientSocket::new(waker, TlsConnector::off());
        socket
            .connect_to(poll.registry(), vec![SocketAddr::new(std::net::Ipv6Addr::LOCALHOST.into(), v4.port()), v4])
            .unwrap();
        assert!(matches!(socket.state, SocketState::Connecting(_, address, _) if address == v4), "{:?}", socket.state);
    }

    #[test]
    fn unresponsive_address_is_tried_last() {
        let poll = mio::Poll::new().unwrap();
        let waker = Arc::new(Waker::new(poll.registry(), mio::Token(0)).unwrap());
        let listeners = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let [one, two] = listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        let mut socket = ClientSocket::new(waker, TlsConnector::off());
        for expected in [one, two, one] {
            socket.connect_to(poll.registry(), vec![one, two]).unwrap();
            assert!(
                matches!(socket.state, SocketState::Connecting(_, address, _) if address == expected),
                "{:?}",
                socket.state
            );
            // Simulates the core's connect timeout.
            socket.close();
        }
    }
}
