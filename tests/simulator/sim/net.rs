//! The simulated network between servers. Each pair of servers has one link, which is a reliable, ordered stream. A
//! server can dial only those in its effective configuration, at the address listed there. While the files list the
//! servers, only the server with the lower ring position dials. A link starts with a handshake. Cutting a link (a
//! partition) delays its data until the cut heals or one end times out. Resetting a link loses the data in flight.
//! Datagrams can be lost, delayed, duplicated and reordered.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use syncnet::config::{Config, ServerConfig};
use syncnet::consensus::members::ANY_SERVERS;
use syncnet::consensus::message::SenderIdentity;
use syncnet::internals::link_allowance;
use syncnet::limits;
use syncnet::node::Input;
use syncnet::protocol::wire::datagram;
use syncnet::protocol::wire::frame::{LENGTH_BYTES, Split, split};
use syncnet::protocol::wire::peer::{
    Handshake, MAGIC, PeerMessage, VERSIONS, decode_handshake, decode_message, encode_handshake, encode_message,
};
use syncnet::types::{Boot, DirectoryId, ServerId, Span, Tick};

use super::plan::server_id;
use super::routes::Routes;
use super::server::Arrival;
use super::world::{SimEvent, World};

/// A unit of data delivered by a link.
#[derive(Clone, Debug)]
pub enum LinkData {
    /// The final handshake frame, which carries the sender's hello. Valid only for the given incarnation of the
    /// receiving process.
    Proof {
        hello: Vec<u8>,
        incarnation: u64,
    },
    Frame(Vec<u8>),
    /// End of stream.
    End,
}

/// One end of a link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct End {
    /// If the link is up at this end, its epoch: a number that is unique to each connection.
    pub open: Option<u64>,
    last_received: Tick,
}

/// The state of all links and partitions.
pub struct Net {
    count: usize,
    ends: Vec<End>,
    /// Per direction: whether link traffic is blocked.
    links_cut: Vec<bool>,
    /// Per direction: whether datagrams are blocked.
    datagrams_cut: Vec<bool>,
    /// Data blocked by a cut, in send order, with a flag for whether its transit delay has already elapsed.
    stalled: Vec<BTreeMap<u64, (u64, LinkData, bool)>>,
    /// The sequence counter for data sent on links and client streams.
    pub sequence: u64,
    last: Vec<Tick>,
    epochs: u64,
    /// Per dialing server: the time of the last attempt and the current backoff.
    last_dial: Vec<(Tick, Span)>,
    dialing: BTreeSet<(usize, usize)>,
    /// Per dialing server: until when a handshake over a slow route is in progress.
    handshake_until: Vec<Tick>,
    seen: BTreeSet<(usize, DirectoryId, Boot, u64)>,
    pub multicast_dead: bool,
    /// The maximum factor applied to delays between servers.
    pub jitter: u64,
    /// When the last data arrives that was sent before all faults were healed. It holds up everything behind it.
    pub delayed_until: Tick,
    pub routes: Routes,
    /// A sample of earlier datagrams, for replay.
    pub old: Vec<(usize, Vec<u8>)>,
    pub sent: u64,
    /// The (client, server) pairs that are partitioned.
    pub clients_cut: BTreeSet<(usize, usize)>,
}

impl Net {
    pub fn new(count: usize) -> Net {
        let pairs = count * count;
        Net {
            count,
            ends: vec![End::default(); pairs],
            links_cut: vec![false; pairs],
            datagrams_cut: vec![false; pairs],
            stalled: vec![BTreeMap::new(); pairs],
            sequence: 0,
            last: vec![Tick(0); pairs],
            epochs: 0,
            last_dial: vec![(Tick(0), Span(0)); pairs],
            dialing: BTreeSet::new(),
            handshake_until: vec![Tick(0); pairs],
            seen: BTreeSet::new(),
            multicast_dead: false,
            jitter: 1,
            delayed_until: Tick(0),
            routes: Routes::default(),
            old: Vec::new(),
            sent: 0,
            clients_cut: BTreeSet::new(),
        }
    }

    /// Gives new data the normal delays again.
    pub fn end_delays(&mut self) {
        self.routes = Routes::default();
        self.jitter = 1;
        self.delayed_until = self.last.iter().copied().max().unwrap_or_default();
    }

    fn pair(&self, from: usize, to: usize) -> usize {
        from * self.count + to
    }

    /// Returns server `at`'s end of the link between `at` and `of`.
    pub fn end(&self, at: usize, of: usize) -> End {
        self.ends[self.pair(at, of)]
    }

    pub fn is_cut(&self, from: usize, to: usize) -> bool {
        self.links_cut[self.pair(from, to)]
    }
}

impl World {
    // --- Cuts -----------------------------------------------------------------------------------

    /// Blocks traffic in one direction.
    pub fn cut(&mut self, from: usize, to: usize, links: bool, datagrams: bool) {
        let pair = self.net.pair(from, to);
        self.net.links_cut[pair] |= links;
        self.net.datagrams_cut[pair] |= datagrams;
    }

    /// Unblocks one direction and delivers the blocked data in order.
    pub fn uncut(&mut self, from: usize, to: usize) {
        let pair = self.net.pair(from, to);
        self.net.datagrams_cut[pair] = false;
        if std::mem::take(&mut self.net.links_cut[pair]) {
            for (number, (epoch, data, had_arrived)) in std::mem::take(&mut self.net.stalled[pair]) {
                // Data whose delay has elapsed arrives before data still in transit.
                if had_arrived {
                    self.arrive(to, Arrival::Bits { from, epoch, bits: data });
                } else {
                    self.deliver(from, to, epoch, data, number);
                }
            }
        }
    }

    /// Resets a link: both ends are notified, and data in flight is lost.
    pub fn reset_link(&mut self, a: usize, b: usize) {
        self.coverage.increment("link resets");
        for (at, of) in [(a, b), (b, a)] {
            let pair = self.net.pair(at, of);
            self.net.stalled[pair].clear();
            if let Some(epoch) = self.net.end(at, of).open {
                let arrival = Arrival::Bits { from: of, epoch, bits: LinkData::End };
                self.arrive(at, arrival);
            }
        }
    }

    // --- Links ----------------------------------------------------------------------------------

    /// Returns what the process of `at` knows about server `of`.
    fn known(&self, at: usize, of: usize) -> Option<&ServerConfig> {
        self.servers[at].process.as_ref()?.config.server(server_id(of))
    }

    pub fn has_address(&self, at: usize, of: usize) -> bool {
        let known = self.known(at, of).zip(self.servers[of].own_config());
        known.is_some_and(|(known, actual)| known.peer_port == actual.peer_port)
    }

    pub fn dials(&self, from: usize, to: usize) -> bool {
        let follows_log = self.servers[from].node().is_some_and(|node| node.sender().members == ANY_SERVERS);
        let rings = self.known(from, from).zip(self.known(from, to));
        rings.is_some_and(|(own, other)| own.ring < other.ring || follows_log)
    }

    /// Adopts a server's new effective configuration, and dials the servers that are new in it.
    pub fn on_config(&mut self, at: usize, config: Arc<Config>) {
        let Some(process) = &mut self.servers[at].process else { return };
        process.config = config;
        for other in (0..self.servers.len()).filter(|&other| other != at) {
            if self.dials(at, other) && self.net.end(at, other).open.is_none() {
                self.schedule_dial(at, other, Span(0));
            }
        }
    }

    /// Handles a process start. The server dials the peers with a higher ring position. The other peers dial it once
    /// they discover it.
    pub fn net_started(&mut self, at: usize) {
        // A new process has an empty replay window.
        self.net.seen.retain(|seen| seen.0 != at);
        for other in 0..self.servers.len() {
            if other != at {
                self.net.dialing.remove(&(at, other));
                let pair = self.net.pair(at, other);
                self.net.last_dial[pair] = (Tick(0), self.plan.config.timing.heartbeat_interval);
                if self.dials(at, other) {
                    let soon = Span(self.rng.between(10, 2_000));
                    self.schedule_dial(at, other, soon);
                }
            }
        }
    }

    /// Closes the links of a process that ended. Peers are notified only if the machine stays up.
    pub fn net_ended(&mut self, at: usize, machine_stays_up: bool) {
        for other in 0..self.servers.len() {
            let pair = self.net.pair(at, other);
            if let Some(epoch) = self.net.ends[pair].open.take()
                && machine_stays_up
            {
                self.put_on_link(at, other, epoch, LinkData::End);
            }
        }
    }

    fn schedule_dial(&mut self, from: usize, to: usize, after: Span) {
        if self.net.dialing.insert((from, to)) {
            self.schedule_after(after, SimEvent::Dial { from, to });
        }
    }

    pub fn dial(&mut self, from: usize, to: usize) {
        self.net.dialing.remove(&(from, to));
        if !self.servers[from].is_running() || self.net.end(from, to).open.is_some() || !self.dials(from, to) {
            return;
        }
        let pair = self.net.pair(from, to);
        if self.now < self.net.handshake_until[pair] {
            return self.schedule_dial(from, to, self.net.handshake_until[pair].since(self.now));
        }
        let backoff = self.net.last_dial[pair].1;
        self.net.last_dial[pair] = (self.now, backoff.times(2).min(Span::from_ms(1_000)));
        let is_cut = self.net.is_cut(from, to) || self.net.is_cut(to, from);
        let reached = self.servers[to].is_running() && self.has_address(from, to) && !is_cut;
        // Always schedule a retry. It does nothing if this attempt succeeds.
        let silent = !reached && !self.servers[to].powered;
        let wait = if silent { self.plan.config.timing.connect_timeout } else { Span(0) };
        let route = self.net.routes.round_trip(from, to);
        self.schedule_dial(from, to, Span(backoff.0 + wait.0 + 2 * self.plan.link.high));
        if !reached {
            return;
        }
        self.net.epochs += 1;
        let epoch = self.net.epochs;
        let round_trip = Span(self.plan.link.draw(&mut self.rng).0 + 3 * route.0);
        self.net.handshake_until[pair] = self.now.after(route.times(4));
        for (a, b) in [(from, to), (to, from)] {
            let hello = self.hello(a);
            let incarnation = self.servers[b].incarnation;
            let pair = self.net.pair(a, b);
            // Keep an old link's frames separate from the new link's: they neither delay the new frames nor overtake
            // them at the node.
            self.net.last[pair] = self.net.last[pair].max(self.now.after(round_trip));
            self.put_on_link(a, b, epoch, LinkData::Proof { hello, incarnation });
        }
    }

    /// Returns whether this seed gives the first server the protocol version of the first release.
    pub fn has_old_server(&self) -> bool {
        let has_own_clients = self.operator.at.is_some() || self.authorization.is_some() || self.responses.is_some();
        self.plan.seed.is_multiple_of(8) && !self.plan.changes_members() && !self.plan.has_files && !has_own_clients
    }

    fn hello(&self, at: usize) -> Vec<u8> {
        let mut bytes = Vec::new();
        if let Some(node) = self.servers[at].node() {
            let hello = Handshake::Hello {
                magic: MAGIC,
                versions: VERSIONS,
                cluster_name: self.plan.config.name.clone(),
                sender: node.sender(),
                to: None,
                nonce: [0; 16],
            };
            encode_handshake(&hello, &mut bytes);
        }
        bytes
    }

    /// Sends a peer message.
    pub fn send_to_peer(&mut self, at: usize, to: ServerId, message: &PeerMessage) {
        let Some(to) = (0..self.servers.len()).find(|&other| server_id(other) == to) else {
            return self.fail(format!("{} sent a message to unknown server {to}", server_id(at)));
        };
        let Some(epoch) = self.net.end(at, to).open else { return };
        let mut bytes = Vec::new();
        encode_message(message, &mut bytes);
        if bytes.len() > limits::PEER_FRAME_BYTES_MAX + LENGTH_BYTES {
            return self.fail(format!("{} sent an oversized frame of {} bytes", server_id(at), bytes.len()));
        }
        self.put_on_link(at, to, epoch, LinkData::Frame(bytes));
    }

    fn put_on_link(&mut self, from: usize, to: usize, epoch: u64, data: LinkData) {
        self.net.sequence += 1;
        self.deliver(from, to, epoch, data, self.net.sequence);
    }

    fn deliver(&mut self, from: usize, to: usize, epoch: u64, data: LinkData, number: u64) {
        let pair = self.net.pair(from, to);
        if self.net.links_cut[pair] {
            self.net.stalled[pair].insert(number, (epoch, data, false));
            return;
        }
        let mut delay = self.plan.link.draw(&mut self.rng);
        if self.net.jitter > 1 {
            delay = delay.times(self.rng.between(1, self.net.jitter));
        }
        let bytes = if let LinkData::Frame(frame) = &data { frame.len() } else { 0 };
        let arrives = self.net.routes.send(self.now, from, to, bytes).after(delay);
        let at = arrives.max(Tick(self.net.last[pair].0 + 1));
        self.net.last[pair] = at;
        self.schedule_at(at, SimEvent::LinkData { from, to, epoch, data, number });
    }

    pub fn link_data_arrives(&mut self, from: usize, to: usize, epoch: u64, data: LinkData, number: u64) {
        let pair = self.net.pair(from, to);
        if self.net.links_cut[pair] {
            // Models retransmission until the cut heals.
            self.net.stalled[pair].insert(number, (epoch, data, true));
            return;
        }
        self.arrive(to, Arrival::Bits { from, epoch, bits: data });
    }

    /// Delivers data to a server's sockets. If the machine is up but the process is not running, it responds with a
    /// reset.
    pub fn arrive(&mut self, at: usize, arrival: Arrival) {
        if self.servers[at].process.is_some() {
            self.servers[at].inbox.push_back(arrival);
            self.wake_server(at);
        } else if self.servers[at].powered
            && let Arrival::Bits { from, epoch, bits: LinkData::Frame(_) | LinkData::Proof { .. } } = arrival
        {
            self.put_on_link(at, from, epoch, LinkData::End);
        }
    }

    /// Converts data read from a socket into node inputs.
    pub fn read_socket(&mut self, at: usize, arrival: Arrival) -> Vec<Input> {
        match arrival {
            Arrival::Input(input) => vec![input],
            Arrival::Bits { from, epoch, bits: data } => self.read_link(at, from, epoch, data),
            Arrival::Datagram { from, bytes } => self.read_datagram(at, from, &bytes).into_iter().collect(),
            Arrival::Stream { conn, bytes } => self.read_stream(at, conn, bytes).into_iter().collect(),
        }
    }

    fn read_link(&mut self, at: usize, from: usize, epoch: u64, data: LinkData) -> Vec<Input> {
        let pair = self.net.pair(at, from);
        let open = self.net.ends[pair].open;
        let server = server_id(from);
        match data {
            LinkData::Proof { hello, incarnation } => {
                if incarnation != self.servers[at].incarnation || open.is_some_and(|open| open > epoch) {
                    self.put_on_link(at, from, epoch, LinkData::End);
                    return Vec::new();
                }
                let Some(SenderIdentity { directory, boot, .. }) = self.hello_of(at, &hello) else {
                    return Vec::new();
                };
                let end = End { open: Some(epoch), last_received: self.now };
                self.net.ends[pair] = end;
                self.net.last_dial[pair].1 = self.plan.config.timing.heartbeat_interval;
                self.coverage.increment("links established");
                let silence = self.plan.link_idle_timeout();
                self.schedule_after(silence, SimEvent::IdleCheck { at, of: from, epoch });
                let is_old = at.min(from) == 0 && self.has_old_server();
                let version = if is_old { VERSIONS.0 } else { VERSIONS.1 };
                let mut inputs = Vec::new();
                if open.is_some() {
                    inputs.push(Input::LinkDown { server });
                }
                inputs.push(Input::LinkUp { server, directory, boot, version });
                inputs
            }
            LinkData::Frame(bytes) if open == Some(epoch) => {
                self.net.ends[pair].last_received = self.now;
                let body = match split(&bytes, limits::PEER_FRAME_BYTES_MAX) {
                    Split::Complete { body, consumed } if consumed == bytes.len() => body,
                    other => {
                        self.fail(format!("cannot split a frame from {server}: {other:?}"));
                        return Vec::new();
                    }
                };
                match decode_message(body) {
                    Ok(message) => vec![Input::Peer(server, self.forge(from, at, message))],
                    Err(error) => {
                        self.fail(format!("cannot decode a frame from {server}: {error}"));
                        Vec::new()
                    }
                }
            }
            LinkData::Frame(_) => {
                self.put_on_link(at, from, epoch, LinkData::End);
                Vec::new()
            }
            LinkData::End if open == Some(epoch) => self.close_end(at, from),
            LinkData::End => Vec::new(),
        }
    }

    fn hello_of(&mut self, at: usize, bytes: &[u8]) -> Option<SenderIdentity> {
        let body = bytes.get(LENGTH_BYTES..).unwrap_or_default();
        match decode_handshake(body) {
            Ok(Handshake::Hello { sender, .. }) => {
                let ours = self.servers[at].node()?.sender();
                // The cluster id is 0 if a server has not joined a cluster yet. Two different nonzero ids would break
                // every guarantee.
                if sender.cluster.0 != 0 && ours.cluster.0 != 0 && sender.cluster != ours.cluster {
                    self.fail(format!("{} and {} belong to different clusters", sender.server, ours.server));
                }
                Some(sender)
            }
            other => {
                self.fail(format!("cannot decode a hello: {other:?}"));
                None
            }
        }
    }

    /// Closes one end of a link.
    fn close_end(&mut self, at: usize, of: usize) -> Vec<Input> {
        let pair = self.net.pair(at, of);
        let Some(epoch) = self.net.ends[pair].open.take() else {
            return Vec::new();
        };
        self.put_on_link(at, of, epoch, LinkData::End);
        if self.dials(at, of) {
            let backoff = self.net.last_dial[pair].1;
            self.schedule_dial(at, of, backoff);
        }
        vec![Input::LinkDown { server: server_id(of) }]
    }

    pub fn check_idle_timeout(&mut self, at: usize, of: usize, epoch: u64) {
        let end = self.net.end(at, of);
        if end.open != Some(epoch) || self.servers[at].process.is_none() {
            return;
        }
        let allowance = self.servers[at].node().map_or(Span(0), |node| link_allowance(node, server_id(of)));
        let over = end.last_received.after(self.plan.link_idle_timeout()).after(allowance);
        if over > self.now {
            self.schedule_at(over, SimEvent::IdleCheck { at, of, epoch });
            return;
        }
        self.coverage.increment("links timed out");
        for input in self.close_end(at, of) {
            self.servers[at].inbox.push_back(Arrival::Input(input));
        }
        self.wake_server(at);
    }

    // --- Datagrams ------------------------------------------------------------------------------

    pub fn multicast(&mut self, at: usize, bytes: &[u8]) {
        if bytes.len() > limits::DATAGRAM_BYTES_MAX {
            return self.fail(format!("{} sent an oversized datagram of {} bytes", server_id(at), bytes.len()));
        }
        self.sample_datagram(at, bytes);
        for to in (0..self.servers.len()).filter(|&to| to != at) {
            let is_multicast = self.plan.config.multicast.is_some();
            if !self.servers[to].is_in_service() || !(is_multicast || self.has_address(at, to)) {
                continue;
            }
            let copies = if self.rng.chance(self.plan.repeat) { 2 } else { 1 };
            for copy in 0..copies {
                let cut = self.net.multicast_dead || self.net.datagrams_cut[self.net.pair(at, to)];
                if cut || self.rng.chance(self.plan.loss) {
                    self.coverage.increment("datagrams lost");
                    continue;
                }
                let mut delay = self.plan.datagram.draw(&mut self.rng);
                if self.net.jitter > 1 {
                    delay = delay.times(self.rng.between(1, self.net.jitter));
                }
                if copy > 0 {
                    delay = delay.times(self.rng.between(1, 200));
                }
                let arrives = self.net.routes.send(self.now, at, to, bytes.len()).after(delay);
                let bytes = bytes.to_vec();
                self.schedule_at(arrives, SimEvent::Datagram { from: at, to, bytes });
            }
        }
    }

    pub fn datagram_arrives(&mut self, from: usize, to: usize, bytes: Vec<u8>) {
        if self.net.datagrams_cut[self.net.pair(from, to)] {
            return;
        }
        self.arrive(to, Arrival::Datagram { from, bytes });
    }

    fn read_datagram(&mut self, at: usize, from: usize, bytes: &[u8]) -> Option<Input> {
        let sealed = match datagram::decode_datagram(bytes, &self.plan.config.secrets) {
            Ok(sealed) => sealed,
            Err(error) => {
                self.fail(format!("cannot decode a datagram from {}: {error}", server_id(from)));
                return None;
            }
        };
        let sender = sealed.sender;
        let fresh = self.net.seen.insert((at, sender.directory, sender.boot, sealed.sequence));
        if !fresh {
            self.coverage.increment("datagrams duplicated");
            if !self.plan.replays {
                return None;
            }
        }
        let pair = self.net.pair(at, from);
        let since = self.now.since(self.net.last_dial[pair].0);
        if self.dials(at, from)
            && self.net.ends[pair].open.is_none()
            && since.times(2) >= self.plan.config.timing.heartbeat_interval
        {
            self.net.dialing.remove(&(at, from));
            self.schedule_dial(at, from, Span(0));
        }
        Some(Input::Datagram(sender.server, sender.directory, sealed.datagram))
    }
}
