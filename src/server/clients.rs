//! Client connections: admission up to a limit, round-robin reads with a budget per connection, and sending. The server
//! stops reading from a client that does not consume its responses or whose commands the node cannot accept yet, so the
//! kernel's socket buffers apply backpressure.

mod allowance;
mod hearing;
mod pacing;
mod proxied;

use std::net::{IpAddr, Shutdown, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use mio::net::TcpStream;
use mio::{Interest, Token};
use socket2::{SockRef, TcpKeepalive};

use super::certificates::Certificates;
use super::complaints::Complaints;
use super::connection::{Barred, Connection, Got, Sent, Source, State};
use super::listener::Census;
use super::ready::Ready;
use super::stream::Stream;
use super::{Alarm, Context};
use crate::agent::resident::Posting;
use crate::doors::{self, Conversation, Late, web};
use crate::limits;
use crate::node::{Input, KEPT_OUT, Node};
use crate::ordered_table::OrderedTable;
use crate::talk::{Answer, Auth};
use crate::types::{ConnId, Now, Origin, Tick};
pub use allowance::SendBudget;
use allowance::{Allowance, Budget};
use hearing::{Next, next};
use pacing::Pacing;
use proxied::{Proxied, RequestGate};

/// TCP keepalive: probes an idle client after one minute and drops it two minutes later.
const KEEPALIVE: TcpKeepalive =
    TcpKeepalive::new().with_time(Duration::from_secs(60)).with_interval(Duration::from_secs(20)).with_retries(6);

/// `TCP_USER_TIMEOUT` for native clients. Without it, a client that vanished from a busy room would hold its name for
/// about 15 minutes. A client that was merely suspended reconnects and resumes where it left off.
const UNTAKEN: Duration = Duration::from_secs(120);

/// Sets the options of a client socket. Failures are ignored, since the client can be served without them.
fn set_options(socket: &SockRef, is_native: bool) {
    let _ = socket.set_tcp_user_timeout(is_native.then_some(UNTAKEN));
    // Frames are written whole, so Nagle's algorithm would only delay them.
    let _ = socket.set_tcp_nodelay(true);
    // Frees the slot of a client whose machine is gone. A slow reader still acknowledges the probes.
    let _ = socket.set_tcp_keepalive(&KEEPALIVE);
    let _ = socket.set_send_buffer_size(limits::CLIENT_SOCKET_BYTES);
    let _ = socket.set_recv_buffer_size(limits::CLIENT_SOCKET_BYTES);
}

/// The table of client connections.
#[derive(Debug)]
pub struct Clients {
    table: OrderedTable<ConnId, Connection<TcpStream>>,
    census: Census,
    /// TLS settings for new connections.
    pub certificates: Certificates,
    unread: Ready,
    /// Connections skipped because the iteration's budget ran out. They go first in the next iteration.
    waiting: Ready,
    unsent: Ready,
    /// Connections whose commands the node cannot accept yet. They are retried in the next iteration.
    held: Ready,
    pacing: Pacing,
    proxied: Proxied,
    /// Total bytes of responses queued for all clients.
    output: usize,
    /// Total bytes received from all clients and not yet consumed.
    input: usize,
    /// `input` must exceed this before the next scan for stalled connections.
    input_looked: usize,
    complaints: Complaints,
    /// Pending requests that the server handles itself instead of passing them to the node.
    pub errands: Vec<(ConnId, Errand)>,
}

/// A client request that the server handles itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Errand {
    /// Post a message through a proxy session.
    Post(Box<Posting>),
    /// Render the Prometheus metrics.
    Figures,
}

impl Source for Node {
    fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        Node::pump(self, conn)
    }

    fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        Node::taken(self, conn, n)
    }
}

impl Clients {
    /// Creates an empty table for at most `max` connections, with a write rate limit per network.
    #[must_use]
    pub fn new(max: usize, messages_per_second: u32, certificates: Certificates) -> Clients {
        Clients {
            table: OrderedTable::default(),
            census: Census::new(max),
            certificates,
            unread: Ready::default(),
            waiting: Ready::default(),
            unsent: Ready::default(),
            held: Ready::default(),
            pacing: Pacing::new(messages_per_second),
            proxied: Proxied::default(),
            output: 0,
            input: 0,
            input_looked: 0,
            complaints: Complaints::default(),
            errands: Vec::new(),
        }
    }

    /// Returns whether input is pending, in which case the next poll must not block.
    #[must_use]
    pub fn has_unread(&self, node: &Node) -> bool {
        // Readiness is edge-triggered: there is no new event for commands that arrived before the node had room.
        let most = Allowance::of(self.output).commands;
        let has_room = |id| node.accepts_commands(id, most);
        !self.unread.is_empty() || !self.waiting.is_empty() || self.held.iter().any(has_room)
    }

    /// Returns whether output is pending, in which case the next poll must not block.
    #[must_use]
    pub fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Returns whether all responses have been written to their sockets. If `waits` is false, connections with a full
    /// socket buffer are ignored.
    #[must_use]
    pub fn is_flushed(&self, waits: bool) -> bool {
        let is_flushed = |conn: &Connection<_>| conn.is_flushed() || !(waits || conn.can_send());
        self.table.values().all(is_flushed)
    }

    /// Registers a newly accepted connection, or rejects it.
    pub fn accept(
        &mut self,
        mut stream: TcpStream,
        (address, origin): (SocketAddr, Origin),
        mut conversation: Conversation,
        node: &Node,
        context: &mut Context<'_>,
    ) {
        if let Err(text) = self.admit((address.ip(), origin), node, context.now.tick) {
            log::debug!("rejected client {address}: {text}");
            let mut frame = Vec::new();
            conversation.answer(&Answer::Fatal { text }, &mut frame);
            // One attempt is enough: a new socket has buffer space for a short message.
            let _ = std::io::Write::write(&mut stream, &frame);
            return;
        }
        let id = context.ids.fresh();
        let token = Token(usize::try_from(id.0).unwrap_or(usize::MAX));
        if let Err(error) = context.registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE) {
            log::error!("cannot register the socket of client {address}: {error}");
            self.census.leave(address.ip());
            return;
        }
        set_options(&SockRef::from(&stream), matches!(conversation, Conversation::Native(_)));
        let stream = Stream::new(stream, address.ip(), self.certificates.encryption());
        let mut conn = Connection::new((address.ip(), origin), stream, conversation);
        time(id, &mut conn, context);
        self.table.insert(id, conn);
    }

    /// Applies bans and connection limits to a new connection. The error is sent to the client.
    fn admit(&mut self, (address, origin): (IpAddr, Origin), node: &Node, now: Tick) -> Result<(), String> {
        if node.keeps_out(origin) {
            return Err(KEPT_OUT.to_owned());
        }
        self.pacing.connect(now, origin)?;
        self.census.enter(address)
    }

    /// Records a readiness event. Returns false if `id` is not a client connection.
    pub fn ready(&mut self, id: ConnId, readable: bool, writable: bool) -> bool {
        let Some(conn) = self.table.get_mut(&id) else {
            return false;
        };
        if readable {
            conn.readable = true;
            self.unread.push(id);
        }
        if writable {
            conn.set_writable();
            if conn.can_send() {
                self.unsent.push(id);
            }
        }
        true
    }

    /// Reads requests and passes them to the node, within a budget per connection and an overall budget.
    pub fn read(&mut self, node: &mut Node, scratch: &mut [u8], context: &mut Context<'_>) {
        while let Some(id) = self.held.pop() {
            self.unread.push(id);
        }
        let mut budget = Budget::default();
        // Connections skipped in the last iteration go first. Those requeued during this one wait for the next.
        let (waiting, unread) = (self.waiting.len(), self.unread.len());
        for n in 0..waiting + unread {
            let list = if n < waiting { &mut self.waiting } else { &mut self.unread };
            let Some(id) = list.pop() else { break };
            if budget.frames == 0 {
                self.waiting.push(id);
            } else {
                self.read_one(id, &mut budget, node, scratch, context);
            }
        }
    }

    fn read_one(
        &mut self,
        id: ConnId,
        all: &mut Budget,
        node: &mut Node,
        scratch: &mut [u8],
        context: &mut Context<'_>,
    ) {
        let allowance = Allowance::of(self.output);
        let (mut frames, mut questions) = (allowance.frames, allowance.questions);
        let mut bytes = limits::READ_BYTES_PER_TURN;
        let Some(conn) = self.table.get_mut(&id) else { return };
        loop {
            let serving = matches!(conn.state, State::New | State::Open);
            let may_ask = all.questions > 0;
            let (came, waited) = (conn.input.len(), conn.waiting());
            let next = if serving {
                let gate = RequestGate { conn: id, node, proxied: &mut self.proxied };
                next(conn, gate, context.now, may_ask, &allowance, &mut self.pacing)
            } else {
                Next::Incomplete
            };
            self.input -= came - conn.input.len();
            if conn.waiting() > waited {
                self.output += conn.waiting() - waited;
                self.unsent.push(id);
            }
            match next {
                Next::Taken { cost } => {
                    conn.state = State::Open;
                    time(id, conn, context);
                    (frames, questions) = (frames - 1, questions.saturating_sub(cost));
                    (all.frames, all.questions) = (all.frames - 1, all.questions.saturating_sub(cost));
                    if frames == 0 || questions == 0 || all.frames == 0 {
                        return self.unread.push(id);
                    }
                    continue;
                }
                Next::Errand(errand) => {
                    all.questions -= 1;
                    self.unread.push(id);
                    return self.errands.push((id, errand));
                }
                Next::Held => return self.held.push(id),
                Next::Paced(at) => {
                    let text = format!("throttling {}: messages_per_second exceeded", conn.address);
                    self.complaints.warn(context.now.tick, &text);
                    if !context.timers.is_set(Alarm::Pace) {
                        context.timers.set(Alarm::Pace, at);
                    }
                    return self.pacing.waiting.push(id);
                }
                Next::Later => return self.waiting.push(id),
                Next::Choked => {
                    conn.choked = true;
                    return;
                }
                Next::Bad(text) => return self.end(id, text, context),
                Next::Incomplete => {}
            }
            if conn.ended {
                return self.gone(id, node, context);
            }
            if !conn.readable {
                return;
            }
            if bytes == 0 {
                return self.unread.push(id);
            }
            if conn.stream.is_shaking() {
                if all.handshake_reads == 0 {
                    return self.waiting.push(id);
                }
                all.handshake_reads -= 1;
            }
            let crowded = self.input > limits::CLIENTS_INPUT_BYTES_MAX;
            if crowded && self.input > self.input_looked {
                self.unread.push(id);
                return self.make_room(context);
            }
            if !crowded {
                self.input_looked = 0;
            }
            let most = if crowded { limits::INPUT_BYTES_FEW } else { limits::READ_BYTES_PER_TURN };
            let (room, before) = (scratch.len().min(most), conn.input.len());
            match conn.read(scratch.get_mut(..room).unwrap_or_default()) {
                Ok(Got::Bytes(n)) => bytes = bytes.saturating_sub(n.max(limits::READ_BYTES_LEAST)),
                Ok(Got::Drained | Got::End) => {}
                Err(Barred) => {
                    self.tell(id, Connection::bar);
                    return self.closing(id, context);
                }
            }
            self.input += conn.input.len() - before;
        }
    }

    /// Requeues the rate-limited connections so that their limits are checked again.
    pub fn go_on(&mut self) {
        while let Some(id) = self.pacing.waiting.pop() {
            self.unread.push(id);
        }
    }

    /// Frees input buffers by disconnecting the older half (by bytes) of the stalled clients: those that have sent a
    /// large partial message or do not read their responses. A legitimate sender finishes quickly or reconnects. Does
    /// nothing if stalled clients hold only a small share, as when most input is waiting for room in the log.
    fn make_room(&mut self, context: &mut Context<'_>) {
        // Require more input before the next scan, to amortize the cost of visiting every connection.
        self.input_looked = self.input + limits::CLIENTS_INPUT_BYTES_MAX / 16;
        let holds_up = |conn: &Connection<_>| {
            let pending = conn.input.pending();
            pending.len() > limits::INPUT_BYTES_FEW
                && (conn.choked
                    || conn.conversation.clone().next(pending, 0, &mut Vec::new()) == doors::Next::Incomplete)
        };
        let all = self.table.iter().filter(|(_, conn)| holds_up(conn));
        let all: Vec<(ConnId, usize)> = all.map(|(id, conn)| (*id, conn.input.len())).collect();
        let bytes: usize = all.iter().map(|(_, bytes)| bytes).sum();
        if bytes < limits::CLIENTS_INPUT_BYTES_MAX / 4 {
            return;
        }
        let mut freed = 0;
        for (id, bytes_of) in all {
            if freed >= bytes / 2 {
                break;
            }
            freed += bytes_of;
            let text = "too many clients have incomplete messages pending; reconnect and resend the message".to_owned();
            self.end(id, text, context);
        }
        let text = "input buffers are full of incomplete messages; disconnected the oldest stalled clients";
        self.complaints.warn(context.now.tick, text);
    }

    /// Sends a fatal error to a client and closes its connection.
    fn end(&mut self, id: ConnId, text: String, context: &mut Context<'_>) {
        if let Some(conn) = self.table.get_mut(&id) {
            log::debug!("closing connection from {}: {text}", conn.address);
            conn.last_words = Some(Box::new(Answer::Fatal { text }));
            self.closing(id, context);
        }
    }

    /// Queues a response for a client.
    pub fn reply(&mut self, id: ConnId, answer: &Answer) {
        self.tell(id, |conn| conn.answer(answer));
    }

    /// Queues the rendered metrics for the client that requested them.
    pub fn show(&mut self, id: ConnId, figures: &str) {
        self.tell(id, |conn| conn.show(figures));
    }

    fn tell(&mut self, id: ConnId, say: impl FnOnce(&mut Connection<TcpStream>)) {
        if let Some(conn) = self.table.get_mut(&id) {
            self.output -= conn.waiting();
            say(conn);
            self.output += conn.waiting();
            self.unsent.push(id);
            if conn.conversation.has_wishes() {
                self.unread.push(id);
            }
        }
    }

    /// Returns the number of connections per protocol.
    pub fn by_door(&self) -> [(&'static str, usize); 2] {
        let over_http = |conn: &&Connection<_>| matches!(conn.conversation, Conversation::Web(_));
        let http = self.table.values().filter(over_http).count();
        [("native", self.table.len() - http), ("http", http)]
    }

    /// Returns the utilization of each bounded resource, from 0 to 1.
    pub fn fullness(&self) -> [(&'static str, f64); 3] {
        [
            ("connections", self.census.fullness()),
            ("client_input_bytes", self.input as f64 / limits::CLIENTS_INPUT_BYTES_MAX as f64),
            ("client_output_bytes", self.output as f64 / limits::CLIENTS_OUTPUT_BYTES_MAX as f64),
        ]
    }

    /// Runs the periodic keepalive of every HTTP connection.
    pub fn pulse(&mut self, now: Now) {
        let followers = self.table.iter().filter(|(_, conn)| matches!(conn.conversation, Conversation::Web(_)));
        for id in followers.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.tell(id, |conn| conn.pulse(now));
        }
    }

    /// Closes proxied connections that are covered by a new ban.
    pub(super) fn close_banned(&mut self, node: &Node, context: &mut Context<'_>) {
        for id in self.proxied.banned(node) {
            self.end(id, KEPT_OUT.to_string(), context);
        }
    }

    /// Applies new settings to all HTTP connections, and closes the streams that lose their access.
    pub(super) fn reconfigure_http(&mut self, access: &Arc<web::Access>, auth: Auth, context: &mut Context<'_>) {
        for id in self.table.keys().copied().collect::<Vec<_>>() {
            if let Some(Conversation::Web(http)) = self.table.get_mut(&id).map(|conn| &mut conn.conversation)
                && let Err(reason) = http.reconfigure(Arc::clone(access), auth)
            {
                self.end(id, reason.to_string(), context);
            }
        }
    }

    /// Notes that a client's subscriptions may have new events.
    pub fn deliver(&mut self, id: ConnId) {
        if let Some(conn) = self.table.get_mut(&id) {
            conn.delivering = true;
            if conn.can_send() {
                self.unsent.push(id);
            }
        }
    }

    /// Closes a connection once its pending responses are sent.
    pub fn closing(&mut self, id: ConnId, context: &mut Context<'_>) {
        if let Some(conn) = self.table.get_mut(&id)
            && matches!(conn.state, State::New | State::Open)
        {
            conn.state = State::Closing;
            self.input -= conn.input.len();
            conn.input = super::buffer::Buffer::default();
            context.timers.cancel(Alarm::Hello(id));
            context.timers.set(Alarm::Linger(id), context.now.tick.after(limits::LINGER_TIMEOUT));
            self.unsent.push(id);
            self.unread.push(id);
        }
    }

    /// Handles a client that has not completed its hello or request in time.
    pub fn hello_timeout(&mut self, id: ConnId, context: &mut Context<'_>) {
        let Some(conn) = self.table.get_mut(&id) else { return };
        conn.is_timed = false;
        match conn.conversation.late() {
            Late::Busy => {}
            Late::Wait => time(id, conn, context),
            Late::End(Some(text)) => self.end(id, text, context),
            Late::End(None) => self.closing(id, context),
        }
    }

    /// Sends each client its responses, followed by events from its subscribed rooms. `budget` is what remains for this
    /// iteration. Clients that it does not cover go first in the next one.
    pub fn flush(&mut self, node: &mut Node, budget: &mut SendBudget, context: &mut Context<'_>) {
        for _ in 0..self.unsent.len() {
            if budget.bytes == 0 || budget.connections == 0 {
                break;
            }
            budget.connections -= 1;
            let Some(id) = self.unsent.pop() else { break };
            let Some(conn) = self.table.get_mut(&id) else { continue };
            self.output -= conn.waiting();
            if let Some(words) = conn.last_words.take() {
                conn.answer(&words);
            }
            let sent = conn.send(id, node, &mut budget.bytes);
            self.output += conn.waiting();
            match sent {
                Sent::Broken => {
                    self.gone(id, node, context);
                    continue;
                }
                Sent::More => self.unsent.push(id),
                Sent::All if conn.state == State::Closing || conn.conversation.is_over() => {
                    // Shut down the write side and linger: closing a socket with unread input makes the kernel discard
                    // the data sent last.
                    conn.state = State::Lingering;
                    conn.stream.finish();
                    let _ = conn.stream.socket().shutdown(Shutdown::Write);
                    context.timers.set(Alarm::Linger(id), context.now.tick.after(limits::LINGER_TIMEOUT));
                }
                // Start the timeout for the next request.
                Sent::All if !conn.is_timed => time(id, conn, context),
                Sent::All | Sent::Blocked => {}
            }
            if conn.choked && !conn.is_full(Allowance::of(self.output).output) {
                conn.choked = false;
                self.unread.push(id);
            }
        }
    }

    /// Removes a connection and notifies the node.
    pub fn gone(&mut self, id: ConnId, node: &mut Node, context: &mut Context<'_>) {
        let Some(mut conn) = self.table.remove(&id) else { return };
        self.output -= conn.waiting();
        self.input -= conn.input.len();
        let _ = context.registry.deregister(conn.stream.socket());
        context.timers.cancel(Alarm::Hello(id));
        context.timers.cancel(Alarm::Linger(id));
        self.census.leave(conn.address);
        self.proxied.leave(id);
        if conn.state != State::New {
            node.step(context.now, Input::ClientGone(id));
        }
    }
}

/// Sets or cancels the timeout for the client's hello or next request.
fn time(id: ConnId, conn: &mut Connection<TcpStream>, context: &mut Context<'_>) {
    let patience = conn.conversation.patience();
    if let Some(patience) = patience {
        context.timers.set(Alarm::Hello(id), context.now.tick.after(patience));
    } else if conn.is_timed {
        context.timers.cancel(Alarm::Hello(id));
    }
    conn.is_timed = patience.is_some();
}

#[cfg(test)]
mod tests;
