//! Links to the other servers. Each pair of servers shares one TCP connection, and a second one for files (see
//! `file_links`). An unreachable server is redialed with exponential backoff, starting at one heartbeat interval. It is
//! also redialed as soon as a datagram from it arrives. A broken link is reported to the node immediately, so a killed
//! process is detected by its connection reset rather than by a timeout.
//!
//! Both servers dial, because only one may know the other's address. While the files list the servers, the one with the lower
//! ring position redials first, and the other waits for `connect_timeout`. A starting server dials all members at once, so that
//! it finds one that has taken over before it campaigns.

pub(super) mod addresses;
pub mod datagrams;
mod file_links;
mod file_queue;
pub mod handshake;
pub mod link;
#[cfg(test)]
mod link_tests;
mod peer;
pub mod replay;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::net::SocketAddr;

use mio::net::TcpStream;

use super::clients::connection::{ReadStatus, SendStatus};
use super::peers::file_links::FileLinks;
use super::peers::handshake::{EstablishedLink, HandshakeParams, PeerHandshake};
use super::peers::link::{LinkState, PeerLink, connect, nonce};
use super::peers::peer::Peer;
use super::ready_list::ReadyList;
use super::warnings::WarningLimiter;
use super::{LoopContext, TimerKey};
use crate::config::{Secret, Timing};
use crate::consensus::members::ANY_SERVERS;
use crate::consensus::message::SenderIdentity;
use crate::limits;
use crate::node::Input;
use crate::protocol::wire::files::FilePeerMessage;
use crate::protocol::wire::frame::{Split, split};
use crate::protocol::wire::peer::{Handshake, PeerMessage, VERSIONS, decode_message, encode_handshake, encode_message};
use crate::types::{ConnId, ServerId, Span, Tick};

/// How to reach another server.
#[derive(Clone, Debug)]
pub struct PeerAddress {
    /// The server's id.
    pub id: ServerId,
    /// The socket addresses of its peer port.
    pub addresses: Vec<SocketAddr>,
    /// Whether this server is the first to dial.
    pub dials: bool,
}

/// How far a dial has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DialStage {
    Connecting,
    Handshake,
}

/// The links to all other servers.
#[derive(Debug)]
pub struct Peers {
    cluster_name: String,
    secrets: Vec<Secret>,
    timing: Timing,
    ids: Vec<ServerId>,
    peers: BTreeMap<ServerId, Peer>,
    links: HashMap<ConnId, PeerLink>,
    pub(super) files: FileLinks,
    unread: ReadyList,
    unsent: ReadyList,
    inputs: VecDeque<Input>,
    outsiders: Vec<SenderIdentity>,
    is_paused: bool,
    warnings: WarningLimiter,
}

impl Peers {
    /// Creates the link table for `others`, with no link established yet.
    #[must_use]
    pub fn new(cluster_name: &str, secrets: Vec<Secret>, timing: Timing, others: Vec<PeerAddress>) -> Peers {
        let ids = others.iter().map(|other| other.id).collect();
        let peer = |other: PeerAddress| {
            let mut peer = Peer::default();
            (peer.addresses, peer.dials, peer.is_listed) = (other.addresses, other.dials, true);
            peer
        };
        Peers {
            cluster_name: cluster_name.to_owned(),
            secrets,
            timing,
            ids,
            peers: others.into_iter().map(|other| (other.id, peer(other))).collect(),
            links: HashMap::new(),
            files: FileLinks::default(),
            unread: ReadyList::default(),
            unsent: ReadyList::default(),
            inputs: VecDeque::new(),
            outsiders: Vec::new(),
            is_paused: false,
            warnings: WarningLimiter::default(),
        }
    }

    /// Replaces the cluster secrets. Established links are unaffected.
    pub fn set_secrets(&mut self, secrets: Vec<Secret>) {
        self.secrets = secrets;
    }

    pub(super) fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
    }

    /// Returns the next input for the node.
    pub fn take_input(&mut self) -> Option<Input> {
        self.inputs.pop_front()
    }

    /// Returns the servers of other clusters that have proved the secret since the last call.
    pub(super) fn take_outsiders(&mut self) -> Vec<SenderIdentity> {
        std::mem::take(&mut self.outsiders)
    }

    /// Neither dials nor accepts links until [`resume`](Peers::resume).
    pub(super) fn pause(&mut self) {
        self.is_paused = true;
    }

    pub(super) fn resume(&mut self, context: &mut LoopContext<'_>) {
        if std::mem::take(&mut self.is_paused) {
            self.dial_all(context);
        }
    }

    /// Returns whether work is pending, in which case the next poll must not block.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        !self.unread.is_empty() || !self.inputs.is_empty()
    }

    /// Returns whether all output has been written to the sockets.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        self.links.values().all(PeerLink::is_flushed)
    }

    /// Replaces the other members, and dials those that are new or have moved. Established links stay up, also to a
    /// removed server, which learns of its removal over that link.
    pub(super) fn set_servers(&mut self, others: Vec<PeerAddress>, context: &mut LoopContext<'_>) {
        self.ids = others.iter().map(|other| other.id).collect();
        let unlisted: Vec<_> = self.peers.keys().copied().filter(|server| !self.ids.contains(server)).collect();
        for server in unlisted {
            self.abandon_dial(server, context);
            self.peers.entry(server).and_modify(|peer| (peer.is_listed, peer.addresses) = (false, Vec::new()));
        }
        self.peers.retain(|_, peer| peer.is_listed || peer.up.is_some());
        for PeerAddress { id, addresses, dials } in others {
            let peer = self.peers.entry(id).or_default();
            (peer.is_listed, peer.dials) = (true, dials);
            if peer.addresses != addresses {
                (peer.addresses, peer.next) = (addresses, 0);
                peer.forget_failures();
                self.redial(id, context);
            }
        }
    }

    /// Dials every peer.
    pub fn dial_all(&mut self, context: &mut LoopContext<'_>) {
        for id in self.ids.clone() {
            self.dial(id, context);
        }
    }

    /// Returns the furthest stage of the dials that are the first to their server and have no result yet.
    pub(super) fn pending_first_dial(&self) -> Option<DialStage> {
        let pending = self.peers.values().filter(|peer| !peer.has_failed()).filter_map(|peer| peer.pending);
        let stage = |link: &PeerLink| match link.phase {
            LinkState::Connecting(_) => DialStage::Connecting,
            _ => DialStage::Handshake,
        };
        pending.filter_map(|id| self.links.get(&id)).map(stage).max()
    }

    /// Returns whether this server dials a peer whenever it has no link to it.
    fn always_dials(&self, server: ServerId, context: &LoopContext<'_>) -> bool {
        context.sender.members == ANY_SERVERS || self.peers.get(&server).is_some_and(|peer| peer.dials)
    }

    /// Dials a server now, or gives it time to dial first.
    fn dial_or_wait(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        if self.always_dials(server, context) {
            self.dial(server, context);
        } else if !context.timers.is_set(TimerKey::Dial(server)) {
            self.schedule_dial(server, context);
        }
    }

    fn schedule_dial(&self, server: ServerId, context: &mut LoopContext<'_>) {
        let Some(peer) = self.peers.get(&server).filter(|peer| peer.is_listed && peer.up.is_none()) else { return };
        let delay =
            if self.always_dials(server, context) { peer.backoff(&self.timing) } else { self.timing.connect_timeout };
        context.timers.set(TimerKey::Dial(server), context.now.tick.after(delay));
    }

    /// Dials a server unless a link already exists or is being established.
    pub fn dial(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        let Some(peer) = self.peers.get_mut(&server) else {
            return;
        };
        if self.is_paused || peer.up.is_some() || peer.pending.is_some() || peer.addresses.is_empty() {
            return;
        }
        let Some(&address) = peer.addresses.get(peer.next % peer.addresses.len()) else {
            return;
        };
        peer.next = peer.next.wrapping_add(1);
        peer.last_dial = context.now.tick;
        context.timers.cancel(TimerKey::Dial(server));
        match connect(address, peer.has_small_segments()) {
            Ok(stream) => {
                let id = self.add(stream, address, LinkState::Connecting(server), context);
                if let (Some(peer), Some(id)) = (self.peers.get_mut(&server), id) {
                    peer.pending = Some(id);
                }
            }
            Err(error) => self.dial_failed(server, &format!("{address}: {error}"), context),
        }
    }

    /// Updates a server's addresses after its host was resolved or has changed.
    pub fn set_addresses(&mut self, server: ServerId, addresses: Vec<SocketAddr>) {
        if let Some(peer) = self.peers.get_mut(&server) {
            peer.addresses = addresses;
        }
    }

    /// Dials a server whose addresses have changed. Abandons an attempt to connect to a former address, which could
    /// otherwise take until `connect_timeout`.
    fn redial(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        let Some(peer) = self.peers.get(&server) else { return };
        if peer.pending.and_then(|id| self.links.get(&id)).is_some_and(|link| !peer.addresses.contains(&link.address)) {
            self.abandon_dial(server, context);
        }
        self.dial_or_wait(server, context);
    }

    /// Closes the outgoing link to a server that is being established, if any, without counting that as a failure.
    fn abandon_dial(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        context.timers.cancel(TimerKey::Dial(server));
        if let Some(id) = self.peers.get_mut(&server).and_then(|peer| peer.pending.take()) {
            self.remove_link(id, context);
        }
    }

    /// Dials a server after receiving a datagram from it. Dials at most twice per heartbeat interval.
    pub fn on_datagram(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        let Some(peer) = self.peers.get(&server) else { return };
        if context.now.tick.since(peer.last_dial).times(2) >= self.timing.heartbeat_interval {
            self.dial_or_wait(server, context);
        }
    }

    fn dial_failed(&mut self, server: ServerId, reason: &str, context: &mut LoopContext<'_>) {
        self.schedule_dial(server, context);
        if self.peers.get_mut(&server).is_some_and(|peer| peer.record_failure(reason)) {
            log::info!("cannot connect to {server}: {reason}");
        }
    }

    /// Registers an incoming connection on the peer port.
    pub fn accept(&mut self, stream: TcpStream, address: SocketAddr, context: &mut LoopContext<'_>) {
        self.evict_handshake(context);
        let Some(nonce) = nonce().filter(|_| !self.is_paused) else { return };
        self.add(stream, address, LinkState::Shaking(None, PeerHandshake::respond(nonce)), context);
    }

    /// Evicts an unfinished incoming handshake if the limit is reached. Rejecting the new connection instead would let
    /// idle, unauthenticated connections lock out real servers. Evicts the oldest connection without a valid hello, or
    /// the oldest overall if all have sent one.
    fn evict_handshake(&mut self, context: &mut LoopContext<'_>) {
        let unfinished = |link: &&PeerLink| link.server().is_none() && link.dialed().is_none();
        if self.links.values().filter(unfinished).count() < limits::HANDSHAKES_MAX {
            return;
        }
        let victim = self.links.values().filter(unfinished).map(|link| (has_hello(link), link.id)).min();
        if let Some((_, id)) = victim {
            self.warnings.warn(context.now.tick, "too many unfinished handshakes on the peer port");
            self.drop_link(id, "evicted to make room for a new connection", context);
        }
    }

    fn add(
        &mut self,
        stream: TcpStream,
        address: SocketAddr,
        phase: LinkState,
        context: &mut LoopContext<'_>,
    ) -> Option<ConnId> {
        let link = PeerLink::register(stream, address, phase, self.idle_timeout(), context);
        let link =
            link.map_err(|error| log::error!("cannot register the socket of the link to {address}: {error}")).ok()?;
        let id = link.id;
        self.await_handshake_step(id, context);
        self.links.insert(id, link);
        Some(id)
    }

    /// Returns how long a link may be idle. A healthy link carries a frame in every heartbeat interval.
    fn idle_timeout(&self) -> Span {
        self.timing.connect_timeout.max(self.timing.failure_timeout.times(2))
    }

    /// Records the response to a probe, and the allowance for timeouts that follows from it.
    pub(super) fn on_round_trip(&mut self, server: ServerId, allowance: Span, now: Tick) {
        self.peers.entry(server).and_modify(|peer| (peer.allowance, peer.confirmed_at) = (allowance, Some(now)));
        self.files.set_allowance(server, allowance);
    }

    /// Returns whether this server has dialed the established link with small TCP segments.
    pub(super) fn has_small_segments(&self, server: ServerId) -> bool {
        self.peers.get(&server).is_some_and(|peer| peer.is_dialer && peer.has_small_segments())
    }

    fn allowance(&self, server: Option<ServerId>) -> Span {
        server.and_then(|server| self.peers.get(&server)).map_or(Span(0), |peer| peer.allowance)
    }

    /// Gives a new link `connect_timeout` for its next step, each of which takes a round trip.
    fn await_handshake_step(&self, id: ConnId, context: &mut LoopContext<'_>) {
        context.timers.set(TimerKey::Shake(id), context.now.tick.after(self.timing.connect_timeout));
    }

    /// Records a readiness event. Returns false if `id` is not a peer link.
    pub fn ready(&mut self, id: ConnId, readable: bool, writable: bool) -> bool {
        let Some(link) = self.links.get_mut(&id) else {
            return self.files.ready(id, readable, writable);
        };
        link.readable |= readable;
        link.writable |= writable;
        self.unread.push(id);
        if writable {
            self.unsent.push(id);
        }
        true
    }

    /// Records whether a readiness event has reported the end of a link's input.
    pub(super) fn record_hangup(&mut self, id: ConnId, has_hung_up: bool) {
        self.links.get_mut(&id).into_iter().for_each(|link| link.awaits_hangup = !has_hung_up);
    }

    /// Reads a bounded amount from each ready link and queues the resulting inputs for the node.
    pub fn read(&mut self, scratch: &mut [u8], context: &mut LoopContext<'_>) {
        for _ in 0..self.unread.len() {
            let Some(id) = self.unread.pop() else { break };
            let before = self.inputs.len();
            match self.read_link(id, scratch, context) {
                Ok(received) => {
                    let server = self.links.get(&id).and_then(PeerLink::server);
                    if let Some(server) = server.filter(|_| received && self.inputs.len() == before) {
                        self.inputs.push_back(Input::Heard(server));
                    }
                }
                Err(reason) => self.drop_link(id, &reason, context),
            }
        }
    }

    /// Returns whether any bytes were received.
    fn read_link(&mut self, id: ConnId, scratch: &mut [u8], context: &mut LoopContext<'_>) -> Result<bool, String> {
        self.connected(id, context)?;
        let mut budget = limits::PEER_READ_BYTES_PER_ITERATION;
        let mut received = false;
        loop {
            let Some(link) = self.links.get_mut(&id) else {
                return Ok(received);
            };
            if !link.readable || matches!(link.phase, LinkState::Connecting(_)) {
                return Ok(received);
            }
            if budget == 0 {
                self.unread.push(id);
                return Ok(received);
            }
            match link.read(scratch, context.now.tick) {
                ReadStatus::Drained => return Ok(received),
                ReadStatus::Closed => return Err("connection closed by peer".to_owned()),
                ReadStatus::Bytes(n) => {
                    budget = budget.saturating_sub(n);
                    link.readable = !link.awaits_hangup || n == scratch.len();
                    link.receive(scratch.get(..n).unwrap_or_default())?;
                }
            }
            received = true;
            self.process_frames(id, context)?;
        }
    }

    /// Starts the handshake if a pending connect has completed.
    fn connected(&mut self, id: ConnId, context: &mut LoopContext<'_>) -> Result<(), String> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        let identity = identity(&self.cluster_name, &self.secrets, &self.ids, context.sender);
        if link.start_handshake(&identity, PeerHandshake::initiate)? {
            self.await_handshake_step(id, context);
            self.unsent.push(id);
        }
        Ok(())
    }

    fn process_frames(&mut self, id: ConnId, context: &mut LoopContext<'_>) -> Result<(), String> {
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
                LinkState::Up { server, .. } => {
                    match decode_message(body).map_err(|error| error.to_string())? {
                        PeerMessage::File(FilePeerMessage::Dial) => self.files.on_request(*server, context),
                        message => self.inputs.push_back(Input::Peer(*server, message)),
                    }
                    link.input.consume(consumed);
                }
                LinkState::Shaking(_, handshake) => {
                    let identity = identity(&self.cluster_name, &self.secrets, &self.ids, context.sender);
                    let mut response = Vec::new();
                    let mut result = handshake.receive(&identity, body, &mut response).map_err(|r| (r.text, r.tell));
                    let (theirs, is_file_link) = (handshake.theirs(), handshake.is_file_link());
                    if handshake.is_outsider {
                        self.outsiders.extend(theirs);
                        // With our proof, the other side can report the problem too.
                        link.output.extend(&response);
                    }
                    link.input.consume(consumed);
                    if theirs.is_some_and(|theirs| self.loses_to_own_dial(id, theirs.server, context.sender.server)) {
                        return Err("both servers dialed at once".to_owned());
                    }
                    // Check for a conflicting link before replying. Otherwise the peer could consider the link
                    // established even though this side rejects it.
                    if let (Ok(_), Some(theirs)) = (&result, theirs)
                        && let Err(text) = self.may_replace(&theirs, context.now.tick)
                    {
                        result = Err((text, true));
                    }
                    match result {
                        Ok(up) => {
                            if let Some(link) = self.links.get_mut(&id) {
                                link.output.extend(&response);
                                self.unsent.push(id);
                            }
                            match up {
                                Some(established) if is_file_link => self.pass_file_link(id, established, context),
                                Some(established) => self.establish(id, established, context)?,
                                None => self.await_handshake_step(id, context),
                            }
                        }
                        Err((text, notify_peer)) => self.reject(id, text, notify_peer, context)?,
                    }
                }
                LinkState::Connecting(_) | LinkState::Closing => return Ok(()),
            }
        }
    }

    /// Decides between two links that two servers are establishing to each other. The server with the lower id closes the
    /// incoming one if its own dial has been answered. Otherwise the incoming one completes first, and that dial is
    /// abandoned before the other side can have completed it. Either way, only one link comes up.
    fn loses_to_own_dial(&self, id: ConnId, server: ServerId, me: ServerId) -> bool {
        let own = self.peers.get(&server).and_then(|peer| peer.pending).filter(|own| *own != id && me < server);
        own.and_then(|own| self.links.get(&own)).is_some_and(has_hello)
    }

    /// Checks whether a new link may be added, or may replace the existing link to the same server. Fails if there are
    /// too many unknown servers, if the new link comes from an earlier boot of that server, or if two processes appear
    /// to be using the same server id.
    fn may_replace(&self, theirs: &SenderIdentity, now: Tick) -> Result<(), String> {
        let unlisted = self.peers.values().filter(|peer| !peer.is_listed).count();
        if !self.peers.contains_key(&theirs.server) && unlisted >= limits::UNLISTED_LINKS_MAX {
            return Err("too many servers that are not members are connected".to_owned());
        }
        let old = self.peers.get(&theirs.server).and_then(|peer| peer.up).and_then(|up| self.links.get(&up));
        let Some(PeerLink { phase: LinkState::Up { directory, boot, .. }, heard, .. }) = old else {
            return Ok(());
        };
        if *directory == theirs.directory {
            return if theirs.boot < *boot {
                Err(format!("{} has restarted since this connection was opened", theirs.server))
            } else {
                Ok(())
            };
        }
        if now.since(*heard) < self.timing.failure_timeout.plus(self.allowance(Some(theirs.server))) {
            return Err(format!(
                "another process with id {} and a different data directory is already connected",
                theirs.server
            ));
        }
        Ok(())
    }

    fn pass_file_link(&mut self, id: ConnId, established: EstablishedLink, context: &mut LoopContext<'_>) {
        context.timers.cancel(TimerKey::Shake(id));
        if let Some(link) = self.links.remove(&id) {
            self.files.adopt(link, established, context);
        }
    }

    fn establish(
        &mut self,
        id: ConnId,
        established: EstablishedLink,
        context: &mut LoopContext<'_>,
    ) -> Result<(), String> {
        let (sender, version, timeout) = (established.sender, established.version, self.idle_timeout());
        let SenderIdentity { server, directory, boot, .. } = sender;
        let peer = self.peers.entry(server).or_default();
        let old = peer.up.replace(id);
        peer.is_dialer = peer.pending.take_if(|pending| *pending == id).is_some();
        peer.confirmed_at = None;
        peer.forget_failures();
        if !peer.is_listed && sender.cluster.0 == 0 && sender.members != ANY_SERVERS {
            let text = format!("{server} has no data and is not known as a member: to add it, start it with --join");
            self.warnings.warn(context.now.tick, &text);
        }
        self.abandon_dial(server, context);
        if old.and_then(|old| self.remove_link(old, context)).is_some() {
            log::info!("replacing the link to {server} with a newer one");
            self.inputs.push_back(Input::LinkDown { server });
        }
        if let Some((link, peer)) = self.links.get_mut(&id).zip(self.peers.get_mut(&server)) {
            self.files.add_peer(link, &established, timeout, peer.has_small_segments());
            link.phase = LinkState::Up { server, directory, boot };
            link.heard = context.now.tick;
            log::info!("link to {server} established at {}", link.address);
            // If the link breaks, redial this address first, since it is known to work.
            if let Some(at) = peer.addresses.iter().position(|address| *address == link.address) {
                peer.next = at;
            }
        }
        context.timers.cancel(TimerKey::Shake(id));
        context.timers.set(TimerKey::Silence(id), context.now.tick.after(timeout));
        self.inputs.push_back(Input::LinkUp { server, directory, boot, version });
        match (established.seal, self.links.get_mut(&id)) {
            (Some(cipher), Some(link)) => link.enable_encryption(cipher),
            _ => Ok(()),
        }
    }

    /// Aborts a handshake and, if `notify_peer` is set, sends the reason to the peer.
    fn reject(
        &mut self,
        id: ConnId,
        text: String,
        notify_peer: bool,
        context: &mut LoopContext<'_>,
    ) -> Result<(), String> {
        let Some(link) = self.links.get_mut(&id) else {
            return Ok(());
        };
        if link.dialed().is_none() {
            self.warnings.warn(context.now.tick, &format!("rejected link from {}: {text}", link.address.ip()));
        }
        if !notify_peer {
            return Err(format!("rejected by peer: {text}"));
        }
        encode_handshake(&Handshake::Refused { text: text.clone() }, link.output.append_target());
        let dialed = link.dialed();
        link.phase = LinkState::Closing;
        self.unsent.push(id);
        context.timers.set(TimerKey::Shake(id), context.now.tick.after(limits::LINGER_TIMEOUT));
        if let Some(server) = dialed {
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.pending = None;
            }
            self.dial_failed(server, &text, context);
        }
        Ok(())
    }

    /// Queues a message for a server. The message is dropped if there is no established link.
    pub fn send(&mut self, server: ServerId, message: &PeerMessage, context: &mut LoopContext<'_>) {
        let Some(id) = self.peers.get(&server).and_then(|peer| peer.up) else {
            return;
        };
        let Some(link) = self.links.get_mut(&id) else { return };
        let message = match message {
            PeerMessage::File(file) if self.files.send(server, file, context) => {
                &PeerMessage::File(FilePeerMessage::Dial)
            }
            PeerMessage::File(_) => return,
            other => other,
        };
        encode_message(message, link.output.append_target());
        if link.output.len() > limits::PEER_OUTPUT_BYTES_MAX {
            self.drop_link(id, "send buffer limit exceeded", context);
        } else {
            self.unsent.push(id);
        }
    }

    /// Sends pending output, with one write per link unless the socket accepts only part of it.
    pub fn flush(&mut self, context: &mut LoopContext<'_>) {
        while let Some(id) = self.unsent.pop() {
            let Some(link) = self.links.get_mut(&id) else { continue };
            match link.send() {
                SendStatus::Broken => self.drop_link(id, "write failed", context),
                SendStatus::All if matches!(link.phase, LinkState::Closing) => {
                    // Shut down the write side and wait for the peer or the timer to close the socket. Closing it now
                    // could make the kernel discard the rejection.
                    let _ = link.stream.shutdown(std::net::Shutdown::Write);
                }
                SendStatus::All | SendStatus::Blocked | SendStatus::More => {}
            }
        }
    }

    /// Reads a bounded amount from the file links. Call it once per iteration, after the main links were read.
    pub(super) fn read_files(&mut self, scratch: &mut [u8], context: &mut LoopContext<'_>) {
        let identity = identity(&self.cluster_name, &self.secrets, &self.ids, context.sender);
        self.files.read(&identity, scratch, &mut self.inputs, context);
    }

    /// Closes a link whose handshake or linger period has timed out.
    pub fn handshake_timeout(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        self.drop_link(id, "connection or handshake timed out", context);
    }

    /// Closes a link if it has been idle for too long.
    pub fn check_idle(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        let Some(link) = self.links.get(&id) else { return };
        let deadline = link.heard.after(self.idle_timeout()).after(self.allowance(link.server()));
        if deadline <= context.now.tick {
            self.drop_link(id, "idle timeout", context);
        } else {
            context.timers.set(TimerKey::Silence(id), deadline);
        }
    }

    fn remove_link(&mut self, id: ConnId, context: &mut LoopContext<'_>) -> Option<PeerLink> {
        let mut link = self.links.remove(&id)?;
        let _ = context.registry.deregister(&mut link.stream);
        context.timers.cancel(TimerKey::Shake(id));
        context.timers.cancel(TimerKey::Silence(id));
        if let Some(server) = link.server() {
            self.files.remove_peer(server, context);
        }
        Some(link)
    }

    fn drop_link(&mut self, id: ConnId, reason: &str, context: &mut LoopContext<'_>) {
        let Some(link) = self.remove_link(id, context) else { return };
        if let Some(server) = link.dialed() {
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.pending = None;
            }
            self.dial_failed(server, reason, context);
        } else if let Some(server) = link.server() {
            log::info!("link to {server} lost: {reason}");
            let idle_timeout = self.idle_timeout();
            if let Some(peer) = self.peers.get_mut(&server) {
                peer.on_link_lost(context.now.tick, link.heard, idle_timeout);
            }
            self.peers.retain(|_, peer| peer.is_listed || peer.up.is_some());
            self.schedule_dial(server, context);
            self.inputs.push_back(Input::LinkDown { server });
        } else if !matches!(link.phase, LinkState::Closing) {
            log::debug!("closed connection from {} on the peer port: {reason}", link.address);
        }
    }
}

/// Returns whether a link is in its handshake and has received a valid hello.
fn has_hello(link: &PeerLink) -> bool {
    matches!(&link.phase, LinkState::Shaking(_, handshake) if handshake.theirs().is_some())
}

fn identity<'a>(
    name: &'a str,
    secrets: &'a [Secret],
    servers: &'a [ServerId],
    sender: SenderIdentity,
) -> HandshakeParams<'a> {
    HandshakeParams { versions: VERSIONS, cluster_name: name, secrets, sender, servers }
}
