//! Links to the other servers. Each pair shares one TCP connection, dialed by the server with the lower ring position.
//! An unreachable server is redialed with exponential backoff, starting at one heartbeat interval, and immediately when
//! a datagram from it arrives. A broken link is reported in the same iteration, so a killed process is detected by its
//! connection reset rather than by a timeout.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::net::SocketAddr;

use mio::net::TcpStream;
use mio::{Interest, Token};
use socket2::SockRef;

use super::complaints::Complaints;
use super::connection::{Got, Sent};
use super::handshake::{Identity, Linked, Shake};
use super::link::{Link, Phase};
use super::ready::Ready;
use super::{Alarm, Context};
use crate::cluster::message::SenderIdentity;
use crate::config::{Secret, Timing};
use crate::limits;
use crate::node::Input;
use crate::types::{ConnId, ServerId, Span, Tick};
use crate::wire::frame::{Split, split};
use crate::wire::peer::{Handshake, PeerMessage, VERSIONS, decode_message, encode_handshake, encode_message};

/// Maximum number of distinct dial errors remembered per server, so that each is logged only once.
const TROUBLES_MAX: usize = 16;

/// The connection state for another server.
#[derive(Debug)]
struct Peer {
    addresses: Vec<SocketAddr>,
    /// Index of the address to dial next.
    next: usize,
    /// Whether this server initiates the link.
    dials: bool,
    /// The established link.
    up: Option<ConnId>,
    /// The outgoing link that is being established.
    making: Option<ConnId>,
    /// The delay before redialing after the next failure.
    rest: Span,
    /// When the server was last dialed.
    tried: Tick,
    /// Dial errors that have already been logged. Different addresses may fail for different reasons.
    troubles: BTreeSet<String>,
}

/// How to reach another server.
#[derive(Clone, Debug)]
pub struct PeerAddress {
    /// The server's id.
    pub id: ServerId,
    /// The socket addresses of its peer port.
    pub addresses: Vec<SocketAddr>,
    /// Whether this server initiates the link.
    pub dials: bool,
}

/// The links to all other servers.
#[derive(Debug)]
pub struct Peers {
    cluster_name: String,
    secrets: Vec<Secret>,
    timing: Timing,
    ids: Vec<ServerId>,
    peers: BTreeMap<ServerId, Peer>,
    links: HashMap<ConnId, Link>,
    unread: Ready,
    unsent: Ready,
    inputs: VecDeque<Input>,
    complaints: Complaints,
}

impl Peers {
    /// Creates the link table for `others`, with no link established yet.
    #[must_use]
    pub fn new(cluster_name: &str, secrets: Vec<Secret>, timing: Timing, others: Vec<PeerAddress>) -> Peers {
        let ids = others.iter().map(|other| other.id).collect();
        let peer = |other: PeerAddress| Peer {
            addresses: other.addresses,
            next: 0,
            dials: other.dials,
            up: None,
            making: None,
            rest: timing.heartbeat_interval,
            tried: Tick(0),
            troubles: BTreeSet::new(),
        };
        Peers {
            cluster_name: cluster_name.to_owned(),
            secrets,
            timing,
            ids,
            peers: others.into_iter().map(|other| (other.id, peer(other))).collect(),
            links: HashMap::new(),
            unread: Ready::default(),
            unsent: Ready::default(),
            inputs: VecDeque::new(),
            complaints: Complaints::default(),
        }
    }

    /// Replaces the cluster secrets. Established links are unaffected.
    pub fn renew(&mut self, secrets: Vec<Secret>) {
        self.secrets = secrets;
    }

    /// Returns the next input for the node.
    pub fn take_input(&mut self) -> Option<Input> {
        self.inputs.pop_front()
    }

    /// Returns whether work is pending, in which case the next poll must not block.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        !self.unread.is_empty() || !self.inputs.is_empty()
    }

    /// Returns whether all output has been written to the sockets.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.links.values().all(Link::is_flushed)
    }

    /// Dials every server for which this one is the initiator.
    pub fn dial_all(&mut self, context: &mut Context<'_>) {
        for id in self.ids.clone() {
            self.dial(id, context);
        }
    }

    /// Dials a server unless a link already exists or is being established.
    pub fn dial(&mut self, server: ServerId, context: &mut Context<'_>) {
        let Some(peer) = self.peers.get_mut(&server) else {
            return;
        };
        if !peer.dials || peer.up.is_some() || peer.making.is_some() || peer.addresses.is_empty() {
            return;
        }
        let Some(&address) = peer.addresses.get(peer.next % peer.addresses.len()) else {
            return;
        };
        peer.next = peer.next.wrapping_add(1);
        peer.tried = context.now.tick;
        context.timers.cancel(Alarm::Dial(server));
        match TcpStream::connect(address) {
            Ok(stream) => {
                let id = self.add(stream, address, Phase::Connecting(server), context);
                if let (Some(peer), Some(id)) = (self.peers.get_mut(&server), id) {
                    peer.making = Some(id);
                }
            }
            Err(error) => self.dial_failed(server, &format!("{address}: {error}"), context),
        }
    }

    /// Updates a server's addresses after its host was resolved or has changed.
    pub fn locate(&mut self, server: ServerId, addresses: Vec<SocketAddr>) {
        if let Some(peer) = self.peers.get_mut(&server) {
            peer.addresses = addresses;
        }
    }

    /// Dials a server that a datagram has shown to be alive, at most twice per heartbeat interval.
    pub fn seen(&mut self, server: ServerId, context: &mut Context<'_>) {
        let Some(peer) = self.peers.get(&server) else { return };
        if context.now.tick.since(peer.tried).times(2) >= self.timing.heartbeat_interval {
            self.dial(server, context);
        }
    }

    fn dial_failed(&mut self, server: ServerId, why: &str, context: &mut Context<'_>) {
        let Some(peer) = self.peers.get_mut(&server) else {
            return;
        };
        context.timers.set(Alarm::Dial(server), context.now.tick.after(peer.rest));
        peer.rest = peer.rest.times(2).min(limits::DIAL_REST_MAX.max(self.timing.heartbeat_interval));
        if !peer.troubles.contains(why) {
            log::info!("cannot connect to {server}: {why}");
            if peer.troubles.len() >= TROUBLES_MAX {
                peer.troubles.clear();
            }
            peer.troubles.insert(why.to_owned());
        }
    }

    /// Registers an incoming connection on the peer port.
    pub fn accept(&mut self, stream: TcpStream, address: SocketAddr, context: &mut Context<'_>) {
        self.make_room(context);
        let Some(nonce) = nonce() else { return };
        self.add(stream, address, Phase::Shaking(None, Shake::answer(nonce)), context);
    }

    /// Evicts an unfinished incoming handshake if the limit is reached. Rejecting the new connection instead would let
    /// idle, unauthenticated connections lock out real servers. Evicts the oldest connection without a valid hello, or
    /// the oldest overall if all have sent one.
    fn make_room(&mut self, context: &mut Context<'_>) {
        let unfinished = |link: &&Link| link.server().is_none() && link.dialled().is_none();
        if self.links.values().filter(unfinished).count() < limits::HANDSHAKES_MAX {
            return;
        }
        let worth = |link: &Link| matches!(&link.phase, Phase::Shaking(_, shake) if shake.theirs().is_some());
        let least = self.links.values().filter(unfinished).map(|link| (worth(link), link.id)).min();
        if let Some((_, id)) = least {
            self.complaints.warn(context.now.tick, "too many unfinished handshakes on the peer port");
            self.drop_link(id, "evicted to make room for a new connection", context);
        }
    }

    fn add(
        &mut self,
        mut stream: TcpStream,
        address: SocketAddr,
        phase: Phase,
        context: &mut Context<'_>,
    ) -> Option<ConnId> {
        let id = context.ids.fresh();
        if let Err(error) = context.registry.register(&mut stream, token(id), Interest::READABLE | Interest::WRITABLE) {
            log::error!("cannot register the socket of the link to {address}: {error}");
            return None;
        }
        // If the network silently drops packets, fail the link after this timeout. A new dial then succeeds as soon as
        // the network recovers, whereas TCP retransmission could back off for minutes.
        let timeout = std::time::Duration::from_micros(self.silence().0);
        let _ = SockRef::from(&stream).set_tcp_user_timeout(Some(timeout));
        let _ = stream.set_nodelay(true);
        context.timers.set(Alarm::Shake(id), context.now.tick.after(self.timing.connect_timeout));
        self.links.insert(id, Link::new(id, stream, address, phase, context.now.tick));
        Some(id)
    }

    /// Returns how long a link may be idle. A healthy link carries a frame in every heartbeat interval.
    fn silence(&self) -> Span {
        self.timing.connect_timeout.max(self.timing.failure_timeout.times(2))
    }

    /// Records a readiness event. Returns false if `id` is not a peer link.
    pub fn ready(&mut self, id: ConnId, readable: bool, writable: bool) -> bool {
        let Some(link) = self.links.get_mut(&id) else {
            return false;
        };
        link.readable |= readable;
        link.writable |= writable;
        self.unread.push(id);
        if writable {
            self.unsent.push(id);
        }
        true
    }

    /// Reads a bounded amount from each ready link and queues the resulting inputs for the node.
    pub fn read(&mut self, scratch: &mut [u8], context: &mut Context<'_>) {
        for _ in 0..self.unread.len() {
            let Some(id) = self.unread.pop() else { break };
            let before = self.inputs.len();
            match self.read_link(id, scratch, context) {
                Ok(came) => {
                    let server = self.links.get(&id).and_then(Link::server);
                    if let Some(server) = server.filter(|_| came && self.inputs.len() == before) {
                        self.inputs.push_back(Input::Heard(server));
                    }
                }
                Err(end) => self.drop_link(id, &end, context),
            }
        }
    }

    /// Returns whether any bytes were received.
    fn read_link(&mut self, id: ConnId, scratch: &mut [u8], context: &mut Context<'_>) -> Result<bool, String> {
        self.connected(id, context)?;
        let mut budget = limits::PEER_READ_BYTES_PER_TURN;
        let mut came = false;
        loop {
            let Some(link) = self.links.get_mut(&id) else {
                return Ok(came);
            };
            if !link.readable || matches!(link.phase, Phase::Connecting(_)) {
                return Ok(came);
            }
            if budget == 0 {
                self.unread.push(id);
                return Ok(came);
            }
            match link.read(scratch, context.now.tick) {
                Got::Drained => return Ok(came),
                Got::End => return Err("connection closed by peer".to_owned()),
                Got::Bytes(n) => {
                    budget = budget.saturating_sub(n);
                    link.take(scratch.get(..n).unwrap_or_default())?;
                }
            }
            came = true;
            self.take_frames(id, context)?;
        }
    }

    /// Starts the handshake if a pending connect has completed.
    fn connected(&mut self, id: ConnId, context: &mut Context<'_>) -> Result<(), String> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        let Phase::Connecting(server) = link.phase else {
            return Ok(());
        };
        if !link.connected().map_err(|error| format!("{}: {error}", link.address))? {
            return Ok(());
        }
        link.writable = true;
        let nonce = nonce().ok_or("cannot generate random bytes")?;
        let identity = identity(&self.cluster_name, &self.secrets, &self.ids, context.sender);
        let shake = Shake::call(&identity, server, nonce, link.output.end());
        link.phase = Phase::Shaking(Some(server), shake);
        self.unsent.push(id);
        Ok(())
    }

    fn take_frames(&mut self, id: ConnId, context: &mut Context<'_>) -> Result<(), String> {
        loop {
            let Some(link) = self.links.get_mut(&id) else {
                return Ok(());
            };
            let max = if link.server().is_some() { limits::PEER_FRAME_BYTES_MAX } else { limits::HANDSHAKE_BYTES_MAX };
            let (body, consumed) = match split(link.input.pending(), max) {
                Split::Complete { body, consumed } => (body, consumed),
                Split::Incomplete => return Ok(()),
                Split::TooLong(n) => {
                    return Err(format!("frame too large ({n} bytes); this port is for SyncNet servers only"));
                }
            };
            match &mut link.phase {
                Phase::Up { server, .. } => {
                    let message = decode_message(body).map_err(|error| error.to_string())?;
                    self.inputs.push_back(Input::Peer(*server, message));
                    link.input.consume(consumed);
                }
                Phase::Shaking(_, shake) => {
                    let identity = identity(&self.cluster_name, &self.secrets, &self.ids, context.sender);
                    let mut answer = Vec::new();
                    let mut result = shake.take(&identity, body, &mut answer).map_err(|r| (r.text, r.tell));
                    let theirs = shake.theirs();
                    link.input.consume(consumed);
                    // Check before replying, so that the peer never considers a link established that this side
                    // rejects.
                    if let (Ok(_), Some(theirs)) = (&result, theirs)
                        && let Err(text) = self.may_replace(&theirs, context.now.tick)
                    {
                        result = Err((text, true));
                    }
                    match result {
                        Ok(up) => {
                            if let Some(link) = self.links.get_mut(&id) {
                                link.output.extend(&answer);
                                self.unsent.push(id);
                            }
                            if let Some(linked) = up {
                                self.establish(id, linked, context)?;
                            }
                        }
                        Err((text, tell)) => self.refuse(id, text, tell, context)?,
                    }
                }
                Phase::Connecting(_) | Phase::Closing => return Ok(()),
            }
        }
    }

    /// Checks whether a new link may replace the existing link to the same server. It may not if it comes from an
    /// earlier boot, or if two processes appear to use the same id.
    fn may_replace(&self, theirs: &SenderIdentity, now: Tick) -> Result<(), String> {
        let old = self.peers.get(&theirs.server).and_then(|peer| peer.up).and_then(|up| self.links.get(&up));
        let Some(Link { phase: Phase::Up { directory, boot, .. }, heard, .. }) = old else {
            return Ok(());
        };
        if *directory == theirs.directory {
            return if theirs.boot < *boot {
                Err(format!("{} has restarted since this connection was opened", theirs.server))
            } else {
                Ok(())
            };
        }
        if now.since(*heard) < self.timing.failure_timeout {
            return Err(format!(
                "another process with id {} and a different data directory is already connected",
                theirs.server
            ));
        }
        Ok(())
    }

    fn establish(&mut self, id: ConnId, linked: Linked, context: &mut Context<'_>) -> Result<(), String> {
        let Linked { sender: SenderIdentity { server, directory, boot, .. }, version, seal } = linked;
        let Some(peer) = self.peers.get_mut(&server) else {
            return Ok(());
        };
        let old = peer.up.replace(id);
        if peer.making == Some(id) {
            peer.making = None;
        }
        peer.rest = self.timing.heartbeat_interval;
        peer.troubles.clear();
        context.timers.cancel(Alarm::Dial(server));
        if let Some(old) = old
            && let Some(mut old) = self.links.remove(&old)
        {
            let _ = context.registry.deregister(&mut old.stream);
            context.timers.cancel(Alarm::Silence(old.id));
            log::info!("replacing the link to {server} with a newer one");
            self.inputs.push_back(Input::LinkDown { server });
        }
        if let Some(link) = self.links.get_mut(&id) {
            link.phase = Phase::Up { server, directory, boot };
            link.heard = context.now.tick;
            log::info!("link to {server} established at {}", link.address);
            // If the link breaks, try the address that worked first.
            if let Some(at) = peer.addresses.iter().position(|address| *address == link.address) {
                peer.next = at;
            }
        }
        context.timers.cancel(Alarm::Shake(id));
        context.timers.set(Alarm::Silence(id), context.now.tick.after(self.silence()));
        self.inputs.push_back(Input::LinkUp { server, directory, boot, version });
        match (seal, self.links.get_mut(&id)) {
            (Some(seal), Some(link)) => link.seal(seal),
            _ => Ok(()),
        }
    }

    /// Aborts a handshake and, if `tell` is set, sends the reason to the peer.
    fn refuse(&mut self, id: ConnId, text: String, tell: bool, context: &mut Context<'_>) -> Result<(), String> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        if link.dialled().is_none() {
            self.complaints.warn(context.now.tick, &format!("rejected link from {}: {text}", link.address.ip()));
        }
        if !tell {
            return Err(format!("rejected by peer: {text}"));
        }
        encode_handshake(&Handshake::Refused { text: text.clone() }, link.output.end());
        let dialled = link.dialled();
        link.phase = Phase::Closing;
        self.unsent.push(id);
        context.timers.set(Alarm::Shake(id), context.now.tick.after(limits::LINGER_TIMEOUT));
        if let Some(server) = dialled {
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.making = None;
            }
            self.dial_failed(server, &text, context);
        }
        Ok(())
    }

    /// Queues a message for a server. The message is dropped if there is no established link.
    pub fn send(&mut self, server: ServerId, message: &PeerMessage, context: &mut Context<'_>) {
        let Some(id) = self.peers.get(&server).and_then(|peer| peer.up) else {
            return;
        };
        let Some(link) = self.links.get_mut(&id) else { return };
        encode_message(message, link.output.end());
        if link.output.len() > limits::PEER_OUTPUT_BYTES_MAX {
            self.drop_link(id, "send buffer limit exceeded", context);
        } else {
            self.unsent.push(id);
        }
    }

    /// Sends pending output, with one write per link unless the socket accepts only part of it.
    pub fn flush(&mut self, context: &mut Context<'_>) {
        while let Some(id) = self.unsent.pop() {
            let Some(link) = self.links.get_mut(&id) else { continue };
            match link.send() {
                Sent::Broken => self.drop_link(id, "write failed", context),
                Sent::All if matches!(link.phase, Phase::Closing) => {
                    // Shut down the write side and wait for the peer or the timer to close the socket. Closing it now
                    // could make the kernel discard the rejection.
                    let _ = link.stream.shutdown(std::net::Shutdown::Write);
                }
                Sent::All | Sent::Blocked | Sent::More => {}
            }
        }
    }

    /// Closes a link whose handshake or linger period has timed out.
    pub fn shake_timeout(&mut self, id: ConnId, context: &mut Context<'_>) {
        self.drop_link(id, "connection or handshake timed out", context);
    }

    /// Closes a link if it has been idle for too long.
    pub fn check_silence(&mut self, id: ConnId, context: &mut Context<'_>) {
        let Some(link) = self.links.get(&id) else { return };
        let end = link.heard.after(self.silence());
        if end <= context.now.tick {
            self.drop_link(id, "idle timeout", context);
        } else {
            context.timers.set(Alarm::Silence(id), end);
        }
    }

    fn drop_link(&mut self, id: ConnId, why: &str, context: &mut Context<'_>) {
        let Some(mut link) = self.links.remove(&id) else { return };
        let _ = context.registry.deregister(&mut link.stream);
        context.timers.cancel(Alarm::Shake(id));
        context.timers.cancel(Alarm::Silence(id));
        if let Some(server) = link.dialled() {
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.making = None;
            }
            self.dial_failed(server, why, context);
        } else if let Some(server) = link.server() {
            log::info!("link to {server} lost: {why}");
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.up = None;
                if peer.dials {
                    context.timers.set(Alarm::Dial(server), context.now.tick.after(peer.rest));
                }
            }
            self.inputs.push_back(Input::LinkDown { server });
        } else if !matches!(link.phase, Phase::Closing) {
            log::debug!("closed connection from {} on the peer port: {why}", link.address);
        }
    }
}

fn identity<'a>(name: &'a str, secrets: &'a [Secret], servers: &'a [ServerId], sender: SenderIdentity) -> Identity<'a> {
    Identity { versions: VERSIONS, cluster_name: name, secrets, sender, servers }
}

fn token(id: ConnId) -> Token {
    Token(usize::try_from(id.0).unwrap_or(usize::MAX))
}

fn nonce() -> Option<[u8; 16]> {
    let mut nonce = [0; 16];
    match getrandom::fill(&mut nonce) {
        Ok(()) => Some(nonce),
        Err(error) => {
            log::error!("cannot generate random bytes: {error}");
            None
        }
    }
}
