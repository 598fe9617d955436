//! Manages client connections: accepts them up to a limit, reads from them round-robin with a budget per connection,
//! and sends their output.
//!
//! The server stops reading from a client if the client does not read its responses, or if the node cannot accept its
//! commands yet. The kernel's socket buffers then fill up and apply backpressure.

mod awaited_rooms;
mod budget;
pub mod connection;
mod dispatch;
mod files;
mod operator;
mod outcome;
mod proxied;
mod rate_limit;
mod record_layer;
mod socket_buffers;
pub mod stream;
mod surplus;
mod uploads;

use std::net::{IpAddr, Shutdown, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use mio::net::TcpStream;
use mio::{Interest, Token};
use socket2::{SockRef, TcpKeepalive};

use super::clients::connection::{Connection, ConnectionState, EventSource, ReadStatus, SendStatus, TlsRequired};
use super::clients::stream::DetectingStream;
use super::listener::ConnectionCounter;
use super::ready_list::ReadyList;
use super::warnings::WarningLimiter;
use super::workers::certificates::Certificates;
use super::{LoopContext, TimerKey};
use crate::client::core::proxy_session::ProxyMessage;
use crate::config::Config;
use crate::limits;
use crate::model::{AuthMode, Response, Submission};
use crate::node::{BANNED_MESSAGE, Input, Node};
use crate::protocol::{self, ClientProtocol, TimeoutAction, http};
use crate::types::{ConnId, Now, Origin, RoomId, Tick};
use crate::util::ordered_table::OrderedTable;
use awaited_rooms::AwaitedRooms;
pub use budget::SendBudget;
use budget::{ClientQuota, ReadBudget};
use dispatch::dispatch_next;
use files::FileUploads;
use outcome::Dispatch;
use proxied::{ProxiedClients, RequestGate};
use rate_limit::ClientRateLimiter;
use socket_buffers::LargeBuffers;
use surplus::SurplusConnections;
use uploads::Uploads;

released_paths!(server::clients);

/// TCP keepalive settings. Probing starts after one idle minute. A client that does not respond is dropped two minutes
/// later.
const KEEPALIVE: TcpKeepalive =
    TcpKeepalive::new().with_time(Duration::from_secs(60)).with_interval(Duration::from_secs(20)).with_retries(6);

/// `TCP_USER_TIMEOUT` for native clients. Keepalive probes are not sent while data is unacknowledged, so without this
/// timeout, a client that went offline in a busy room would keep its name reserved for about 15 minutes. A client that
/// was only suspended reconnects and resumes where it left off.
const UNACKED_DATA_TIMEOUT: Duration = Duration::from_secs(120);

/// Sets the options of a client socket. Failures are ignored, since the client can be served without them.
fn set_options(socket: &SockRef, is_native: bool) {
    let _ = socket.set_tcp_user_timeout(is_native.then_some(UNACKED_DATA_TIMEOUT));
    // Frames are written whole, so Nagle's algorithm would only delay them.
    let _ = socket.set_tcp_nodelay(true);
    // Keepalive detects clients whose machine has gone offline. Slow readers are safe: their kernel answers the probes.
    let _ = socket.set_tcp_keepalive(&KEEPALIVE);
    let _ = socket.set_send_buffer_size(limits::CLIENT_SOCKET_BYTES);
}

/// The table of client connections.
#[derive(Debug)]
pub struct Clients {
    table: OrderedTable<ConnId, Connection<TcpStream>>,
    counter: ConnectionCounter,
    surplus: SurplusConnections,
    /// TLS settings for new connections.
    pub certificates: Certificates,
    unread: ReadyList,
    /// Connections skipped because the iteration's budget ran out. They go first in the next iteration.
    deferred: ReadyList,
    unsent: ReadyList,
    /// Connections whose commands the node cannot accept yet. They are retried in the next iteration.
    held: ReadyList,
    rate_limiter: ClientRateLimiter,
    proxied: ProxiedClients,
    uploads: Uploads,
    large_buffers: LargeBuffers,
    pub(super) file_uploads: FileUploads,
    awaited_rooms: AwaitedRooms,
    /// HTTP connections that were rejected on arrival, and that the node has not counted yet.
    rejected: Vec<http::RejectedRequest>,
    /// Total bytes of responses queued for all clients.
    output: usize,
    /// Total bytes received from all clients and not yet consumed.
    input: usize,
    /// The next scan for stalled connections runs only once `input` exceeds this many bytes.
    next_scan_at: usize,
    warnings: WarningLimiter,
    /// Pending requests that the server handles itself instead of passing them to the node.
    pub errands: Vec<(ConnId, LocalRequest)>,
}

/// A client request that the server handles itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LocalRequest {
    /// Post a message through a proxy session.
    Post(Box<ProxyMessage>),
    /// Like `Post`, for a message with a presentation, or for another operation.
    Submit(Box<Submission>),
    /// Render the Prometheus metrics.
    Metrics,
}

impl EventSource for Node {
    fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        Node::next_delivery(self, conn)
    }

    fn pump_with_room(&mut self, conn: ConnId) -> Option<(&[u8], Option<(RoomId, &str)>)> {
        self.next_room_delivery(conn).map(|(events, room)| (events, Some(room)))
    }

    fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        Node::consume_delivery(self, conn, n)
    }
}

impl Clients {
    /// Creates an empty table for at most `max` connections, with a write rate limit per network.
    #[must_use]
    pub fn new(max: usize, messages_per_second: u32, certificates: Certificates) -> Clients {
        Clients {
            table: OrderedTable::default(),
            counter: ConnectionCounter::new(max),
            surplus: SurplusConnections::default(),
            certificates,
            unread: ReadyList::default(),
            deferred: ReadyList::default(),
            unsent: ReadyList::default(),
            held: ReadyList::default(),
            rate_limiter: ClientRateLimiter::new(messages_per_second),
            proxied: ProxiedClients::default(),
            uploads: Uploads::default(),
            large_buffers: LargeBuffers::default(),
            file_uploads: FileUploads::default(),
            awaited_rooms: AwaitedRooms::default(),
            rejected: Vec::new(),
            output: 0,
            input: 0,
            next_scan_at: 0,
            warnings: WarningLimiter::default(),
            errands: Vec::new(),
        }
    }

    /// Returns whether input is pending, in which case the next poll must not block.
    #[must_use]
    pub fn has_unread(&self, node: &Node) -> bool {
        // Readiness is edge-triggered, so the poll will not report held commands again. Check here whether the node can
        // accept them now.
        let max = ClientQuota::for_backlog(self.output).commands;
        let has_room = |id| node.accepts_commands(id, max);
        !self.unread.is_empty() || !self.deferred.is_empty() || self.held.iter().any(has_room)
    }

    /// Returns whether output is pending, in which case the next poll must not block.
    #[must_use]
    pub fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    pub(super) fn is_congested(&self) -> bool {
        budget::is_congested(self.output)
    }

    /// Returns whether all responses have been written to their sockets. If `wait_for_blocked` is false, connections
    /// with a full socket buffer are ignored.
    #[must_use]
    pub fn is_flushed(&self, wait_for_blocked: bool) -> bool {
        let is_flushed = |conn: &Connection<_>| conn.is_flushed() || !(wait_for_blocked || conn.can_send());
        self.table.values().all(is_flushed)
    }

    /// Registers a newly accepted connection, or rejects it.
    pub fn accept(
        &mut self,
        mut stream: TcpStream,
        (address, origin): (SocketAddr, Origin),
        mut conversation: ClientProtocol,
        node: &Node,
        context: &mut LoopContext<'_>,
    ) {
        if let ClientProtocol::Web(http) = &mut conversation {
            http.set_time(node.cluster_time(context.now).wall_ms);
        }
        let is_surplus = self.counter.is_full() && self.surplus.has_room();
        if let Err(text) = self.admit((address.ip(), origin), is_surplus, node, context.now.tick) {
            log::debug!("rejected client {address}: {text}");
            let mut frame = Vec::new();
            conversation.write_response(&Response::Fatal { text }, &mut frame);
            // A single write is enough, because a new socket always has buffer space for a short message.
            let _ = std::io::Write::write(&mut stream, &frame);
            if let ClientProtocol::Web(http) = &mut conversation {
                self.rejected.extend(http.take_rejected());
            }
            return;
        }
        let id = context.ids.allocate();
        let token = Token(usize::try_from(id.0).unwrap_or(usize::MAX));
        if let Err(error) = context.registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE) {
            log::error!("cannot register the socket of client {address}: {error}");
            if !is_surplus {
                self.counter.release(address.ip());
            }
            return;
        }
        if is_surplus {
            self.surplus.add(id, context.now.tick);
        }
        let is_native = matches!(conversation, ClientProtocol::Native(_));
        set_options(&SockRef::from(&stream), is_native);
        let encryption = if is_native { self.certificates.encryption() } else { self.certificates.http_encryption() };
        let stream = DetectingStream::new(stream, address.ip(), encryption).with_operator_channel(is_native);
        let mut conn = Connection::new((address.ip(), origin), stream, conversation);
        reset_timeout(id, &mut conn, context);
        self.table.insert(id, conn);
    }

    /// Applies bans and connection limits to a new connection. The error is sent to the client.
    fn admit(
        &mut self,
        (address, origin): (IpAddr, Origin),
        is_surplus: bool,
        node: &Node,
        now: Tick,
    ) -> Result<(), String> {
        if node.is_banned(origin) {
            return Err(BANNED_MESSAGE.to_owned());
        }
        self.rate_limiter.charge_connect(now, origin)?;
        if is_surplus { Ok(()) } else { self.counter.acquire(address) }
    }

    /// Returns whether the connection limit is reached.
    pub(super) fn is_full(&self) -> bool {
        self.counter.is_full()
    }

    /// Closes a surplus connection if a new one needs its place. Call it before [`Clients::accept`].
    pub(super) fn make_room(&mut self, node: &mut Node, context: &mut LoopContext<'_>) {
        let is_done = |id| self.table.get(&id).is_some_and(|conn| conn.state == ConnectionState::Lingering);
        if self.counter.is_full()
            && !self.surplus.has_room()
            && let Some(id) = self.surplus.evictable(context.now.tick, is_done)
        {
            self.remove(id, node, context);
        }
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

    /// Records whether a readiness event has reported the end of a connection's input.
    pub(super) fn record_hangup(&mut self, id: ConnId, has_hung_up: bool) {
        self.table.get_mut(&id).into_iter().for_each(|conn| conn.awaits_hangup = !has_hung_up);
    }

    /// Reads requests and passes them to the node, within a budget per connection and an overall budget.
    pub fn read(&mut self, node: &mut Node, scratch: &mut [u8], context: &mut LoopContext<'_>) {
        while let Some(id) = self.held.pop() {
            self.unread.push(id);
        }
        let mut budget = ReadBudget::default();
        // Connections skipped in the previous iteration go first. Connections that are requeued below wait until the
        // next iteration.
        let (waiting, unread) = (self.deferred.len(), self.unread.len());
        for n in 0..waiting + unread {
            let list = if n < waiting { &mut self.deferred } else { &mut self.unread };
            let Some(id) = list.pop() else { break };
            // Parsing a piece of a file copies it, which would be repeated if there were no budget to handle it.
            if budget.frames == 0 || (budget.queries == 0 && self.large_buffers.contains(id)) {
                self.deferred.push(id);
            } else {
                self.read_one(id, &mut budget, node, scratch, context);
            }
        }
    }

    fn read_one(
        &mut self,
        id: ConnId,
        budget: &mut ReadBudget,
        node: &mut Node,
        scratch: &mut [u8],
        context: &mut LoopContext<'_>,
    ) {
        let quota = ClientQuota::for_backlog(self.output);
        let (mut frames, mut queries) = (quota.frames, quota.queries);
        let mut bytes = limits::READ_BYTES_PER_ITERATION;
        let Some(conn) = self.table.get_mut(&id) else { return };
        loop {
            let serving = matches!(conn.state, ConnectionState::New | ConnectionState::Open);
            let has_query_budget = budget.queries > 0;
            let (input_before, output_before) = (conn.input.len(), conn.queued_bytes());
            let is_unproven = self.surplus.is_unproven(id);
            if is_unproven && conn.stream.operator_channel().is_some() {
                self.surplus.admit_operator(id);
            }
            let next = if serving && is_unproven && operator::is_excluded(conn) {
                Dispatch::Invalid(self.counter.describe_full())
            } else if serving {
                let gate = RequestGate { conn: id, node, proxied: &mut self.proxied, uploads: &mut self.uploads };
                dispatch_next(conn, gate, context.now, has_query_budget, &quota, &mut self.rate_limiter)
            } else {
                Dispatch::Incomplete
            };
            self.file_uploads.collect((id, conn), node, &mut self.rate_limiter, context.now.tick);
            self.input -= input_before - conn.input.len();
            if conn.queued_bytes() > output_before {
                self.output += conn.queued_bytes() - output_before;
                self.unsent.push(id);
            }
            if matches!(next, Dispatch::Held | Dispatch::RateLimited(_) | Dispatch::Backpressure) {
                self.large_buffers.on_pause(id, conn);
            }
            match next {
                Dispatch::Consumed { cost } => {
                    conn.state = ConnectionState::Open;
                    reset_timeout(id, conn, context);
                    (frames, queries) = (frames - 1, queries.saturating_sub(cost));
                    (budget.frames, budget.queries) = (budget.frames - 1, budget.queries.saturating_sub(cost));
                    if frames == 0 || queries == 0 || budget.frames == 0 {
                        return self.unread.push(id);
                    }
                    continue;
                }
                Dispatch::Local(local_request) => {
                    budget.queries -= 1;
                    self.unread.push(id);
                    return self.errands.push((id, local_request));
                }
                Dispatch::Held => return self.held.push(id),
                Dispatch::RateLimited(at) => {
                    let text = format!("throttling {}: messages_per_second exceeded", conn.address);
                    self.warnings.warn(context.now.tick, &text);
                    if !context.timers.is_set(TimerKey::RateLimit) {
                        context.timers.set(TimerKey::RateLimit, at);
                    }
                    return self.rate_limiter.throttled.push(id);
                }
                Dispatch::OverBudget => return self.deferred.push(id),
                Dispatch::Backpressure => {
                    conn.choked = true;
                    return;
                }
                Dispatch::Invalid(text) => return self.close_with_error(id, text, context),
                Dispatch::Incomplete => {}
            }
            if conn.ended {
                return self.remove(id, node, context);
            }
            if !conn.readable {
                return;
            }
            if bytes == 0 {
                return self.unread.push(id);
            }
            if conn.stream.is_handshaking() {
                if budget.handshake_reads == 0 {
                    return self.deferred.push(id);
                }
                budget.handshake_reads -= 1;
            }
            let is_over_limit = self.input > limits::CLIENTS_INPUT_BYTES_MAX;
            if is_over_limit && self.input > self.next_scan_at {
                self.unread.push(id);
                return self.evict_stalled(context);
            }
            if !is_over_limit {
                self.next_scan_at = 0;
            }
            let max = if is_over_limit { limits::INPUT_BYTES_GUARANTEED } else { limits::READ_BYTES_PER_ITERATION };
            let (capacity, before) = (scratch.len().min(max), conn.input.len());
            match conn.read(scratch.get_mut(..capacity).unwrap_or_default()) {
                Ok(ReadStatus::Bytes(n)) => bytes = bytes.saturating_sub(n.max(limits::READ_BYTES_CHARGED_MIN)),
                Ok(ReadStatus::Drained | ReadStatus::Closed) => {}
                Err(TlsRequired) => {
                    match self.certificates.encryption().identity {
                        _ if node.is_tls_requirement_assumed() => self.with_output(id, Connection::queue_not_joined),
                        Some(_) => self.with_output(id, Connection::queue_tls_required),
                        None => self.with_output(id, Connection::queue_remote_rejected),
                    };
                    return self.close_after_flush(id, context);
                }
            }
            self.input += conn.input.len() - before;
        }
    }

    /// Applies the rate limit to all connections, and `tls.plain` to new ones.
    pub(super) fn reconfigure(&mut self, config: &Config) {
        self.certificates.set_plain(config.tls.plain);
        self.rate_limiter.set_rate(config.chat.messages_per_second);
        self.resume_throttled();
    }

    /// Requeues the rate-limited connections so that their limits are checked again.
    pub fn resume_throttled(&mut self) {
        while let Some(id) = self.rate_limiter.throttled.pop() {
            self.unread.push(id);
        }
    }

    /// Frees input memory by disconnecting stalled clients, oldest first, until half of the bytes they hold are freed.
    ///
    /// A client is stalled if it has a lot of buffered input and either has not finished its message or does not read
    /// its responses. A legitimate sender either finishes quickly or reconnects. Does nothing if stalled clients hold
    /// only a small share of the input, for example when most input is waiting for space in the log.
    fn evict_stalled(&mut self, context: &mut LoopContext<'_>) {
        // A scan visits every connection. To amortize that cost, wait for the input to grow before scanning again.
        self.next_scan_at = self.input + limits::CLIENTS_INPUT_BYTES_MAX / 16;
        let is_stalled = |conn: &Connection<_>| {
            let pending = conn.input.pending();
            pending.len() > limits::INPUT_BYTES_GUARANTEED
                && (conn.choked
                    || conn.conversation.clone().next(pending, 0, &mut Vec::new())
                        == protocol::DecodeResult::Incomplete)
        };
        let stalled = self.table.iter().filter(|(_, conn)| is_stalled(conn));
        let stalled: Vec<(ConnId, usize)> = stalled.map(|(id, conn)| (*id, conn.input.len())).collect();
        let bytes: usize = stalled.iter().map(|(_, bytes)| bytes).sum();
        if bytes < limits::CLIENTS_INPUT_BYTES_MAX / 4 {
            return;
        }
        let mut freed = 0;
        for (id, conn_bytes) in stalled {
            if freed >= bytes / 2 {
                break;
            }
            freed += conn_bytes;
            let text = "the server's input buffers are full of incomplete messages; reconnect and resend the message"
                .to_owned();
            self.close_with_error(id, text, context);
        }
        let text = "input buffers are full of incomplete messages; disconnected the oldest stalled clients";
        self.warnings.warn(context.now.tick, text);
    }

    /// Sends a fatal error to a client and closes its connection.
    fn close_with_error(&mut self, id: ConnId, text: String, context: &mut LoopContext<'_>) {
        if let Some(conn) = self.table.get_mut(&id) {
            log::debug!("closing connection from {}: {text}", conn.address);
            conn.last_words = Some(Box::new(Response::Fatal { text }));
            self.close_after_flush(id, context);
        }
    }

    /// Queues a response for a client.
    pub fn reply(&mut self, id: ConnId, response: &Response) {
        self.large_buffers.on_response(id, response, &mut self.table);
        self.with_output(id, |conn| conn.queue_response(response));
    }

    /// Queues a response of the node. An HTTP subscriber also needs to know the node's state at the time of a lookup.
    pub(super) fn reply_from_node(&mut self, id: ConnId, response: &Response, node: &Node) {
        if let Response::Room { id: lookup, room, .. } = response
            && let Some(subscriber) = self.table.get_mut(&id).and_then(|conn| conn.http()?.subscriber())
        {
            subscriber.observe_clock(node.state().clock().lamport);
            if let Some(name) = subscriber.awaited_name(*lookup).filter(|_| room.is_none()) {
                self.awaited_rooms.insert(id, name);
            }
        }
        if let Response::File { .. } = response
            && let Some(http) = self.table.get_mut(&id).and_then(Connection::http)
        {
            files::observe_hash(http, node);
        }
        self.reply(id, response);
    }

    /// Queues a response of a proxy session.
    pub(super) fn reply_from_proxy(&mut self, id: ConnId, response: &Response, node: &Node) {
        if self.table.get_mut(&id).and_then(Connection::http).is_some_and(|http| http.is_receiving_file())
            && let Some(description) = files::posted_file(response, node)
        {
            self.reply(id, &description);
        }
        self.reply(id, response);
    }

    /// Makes HTTP subscribers look up the rooms that they were waiting for, if those have been created.
    pub(super) fn wake_subscribers(&mut self, node: &Node) {
        for id in self.awaited_rooms.take_woken(node.state()) {
            self.with_output(id, |conn| conn.http().map_or((), http::HttpProtocol::look_up_missing_rooms));
        }
    }

    /// Queues the rendered metrics for the client that requested them.
    pub fn send_metrics(&mut self, id: ConnId, metrics: &str) {
        self.with_output(id, |conn| conn.queue_metrics(metrics));
    }

    fn with_output(&mut self, id: ConnId, write: impl FnOnce(&mut Connection<TcpStream>)) {
        if let Some(conn) = self.table.get_mut(&id) {
            self.output -= conn.queued_bytes();
            write(conn);
            self.output += conn.queued_bytes();
            self.unsent.push(id);
            if conn.conversation.has_pending() {
                self.unread.push(id);
            }
        }
    }

    /// Returns the number of connections per protocol.
    pub fn count_by_protocol(&self) -> [(&'static str, usize); 2] {
        let over_http = |conn: &&Connection<_>| matches!(conn.conversation, ClientProtocol::Web(_));
        let http = self.table.values().filter(over_http).count();
        [("native", self.table.len() - http), ("http", http)]
    }

    /// Returns the utilization of each bounded resource, from 0 to 1.
    pub fn utilization(&self) -> [(&'static str, f64); 3] {
        [
            ("connections", self.counter.utilization()),
            ("client_input_bytes", self.input as f64 / limits::CLIENTS_INPUT_BYTES_MAX as f64),
            ("client_output_bytes", self.output as f64 / limits::CLIENTS_OUTPUT_BYTES_MAX as f64),
        ]
    }

    /// Runs the periodic keepalive of every HTTP connection, and shrinks the socket buffers of finished transfers.
    pub fn keepalive(&mut self, now: Now) {
        self.large_buffers.sweep(&mut self.table);
        let http_connections =
            self.table.iter().filter(|(_, conn)| matches!(conn.conversation, ClientProtocol::Web(_)));
        for id in http_connections.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.with_output(id, |conn| conn.keepalive(now));
        }
    }

    /// Closes proxied connections that are covered by a new ban.
    pub(super) fn close_banned(&mut self, node: &Node, context: &mut LoopContext<'_>) {
        for id in self.proxied.banned(node) {
            self.close_with_error(id, BANNED_MESSAGE.to_string(), context);
        }
    }

    /// Ends all live HTTP subscriptions, so that their clients resume at another server.
    pub(super) fn end_live_streams(&mut self, reason: &str, context: &mut LoopContext<'_>) {
        let mut live: Vec<_> = self.table.keys().copied().collect();
        live.retain(|id| self.table.get_mut(id).and_then(Connection::http).is_some_and(|it| it.is_live_subscription()));
        if !live.is_empty() {
            log::warn!("ending {} live HTTP subscription(s), because this server gets no new messages", live.len());
        }
        live.into_iter().for_each(|id| self.close_with_error(id, reason.to_string(), context));
    }

    /// Applies new settings to all HTTP connections, and closes any stream that is no longer authorized.
    pub(super) fn reconfigure_http(
        &mut self,
        access: &Arc<http::HttpAccess>,
        auth: AuthMode,
        context: &mut LoopContext<'_>,
    ) {
        for id in self.table.keys().copied().collect::<Vec<_>>() {
            if let Some(ClientProtocol::Web(http)) = self.table.get_mut(&id).map(|conn| &mut conn.conversation)
                && let Err(reason) = http.reconfigure(Arc::clone(access), auth)
            {
                self.close_with_error(id, reason.to_string(), context);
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
    pub fn close_after_flush(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        if let Some(conn) = self.table.get_mut(&id)
            && matches!(conn.state, ConnectionState::New | ConnectionState::Open)
        {
            conn.state = ConnectionState::Closing;
            self.input -= conn.input.len();
            conn.input = super::buffer::Buffer::default();
            context.timers.cancel(TimerKey::Hello(id));
            context.timers.set(TimerKey::Linger(id), context.now.tick.after(limits::LINGER_TIMEOUT));
            self.unsent.push(id);
            self.unread.push(id);
        }
    }

    /// Handles a client that has not completed its hello or request in time.
    pub fn hello_timeout(&mut self, id: ConnId, context: &mut LoopContext<'_>) {
        let Some(conn) = self.table.get_mut(&id) else { return };
        conn.is_timed = false;
        match conn.conversation.on_timeout() {
            TimeoutAction::Busy => {}
            TimeoutAction::Wait => reset_timeout(id, conn, context),
            TimeoutAction::End(Some(text)) => self.close_with_error(id, text, context),
            TimeoutAction::End(None) => self.close_after_flush(id, context),
        }
    }

    /// Sends each client its responses, followed by events from its subscribed rooms. Stops when `budget` is exhausted.
    /// The remaining clients are served first in the next iteration.
    pub fn flush(&mut self, node: &mut Node, budget: &mut SendBudget, context: &mut LoopContext<'_>) {
        self.rejected.drain(..).for_each(|rejected| node.record_rejected_request(context.now.tick, &rejected));
        for _ in 0..self.unsent.len() {
            if budget.bytes == 0 || budget.connections == 0 {
                break;
            }
            budget.connections -= 1;
            let Some(id) = self.unsent.pop() else { break };
            let Some(conn) = self.table.get_mut(&id) else { continue };
            self.output -= conn.queued_bytes();
            if let Some(response) = conn.last_words.take() {
                conn.queue_response(&response);
            }
            report_rejected(conn, node, context.now);
            let queued = conn.queued_bytes();
            let sent = conn.send(id, node, &mut budget.bytes);
            self.output += conn.queued_bytes();
            // Merging room events with an inbox can cause requests.
            if conn.state == ConnectionState::Open && !conn.choked && conn.conversation.has_pending() {
                self.unread.push(id);
            }
            match sent {
                SendStatus::Broken => {
                    self.remove(id, node, context);
                    continue;
                }
                SendStatus::More => self.unsent.push(id),
                SendStatus::All if conn.state == ConnectionState::Lingering => {}
                SendStatus::All if conn.state == ConnectionState::Closing || conn.conversation.is_finished() => {
                    // Shut down only the write side and wait for the client to close. Closing a socket that has unread
                    // input resets the connection, which can discard the last data we sent.
                    conn.state = ConnectionState::Lingering;
                    self.file_uploads.cancel(id);
                    conn.stream.finish();
                    let _ = conn.stream.socket().shutdown(Shutdown::Write);
                    let timeout = conn.http().map_or(limits::LINGER_TIMEOUT, |http| http.linger_timeout());
                    context.timers.set(TimerKey::Linger(id), context.now.tick.after(timeout));
                }
                // Start the timeout for the next request.
                SendStatus::All if !conn.is_timed => reset_timeout(id, conn, context),
                // The timeout of a download counts from its last progress.
                SendStatus::Blocked if conn.is_timed && conn.queued_bytes() < queued => {
                    context.timers.set(TimerKey::Hello(id), context.now.tick.after(limits::HTTP_TIMEOUT));
                }
                SendStatus::All | SendStatus::Blocked => {}
            }
            if conn.choked && !conn.is_full(ClientQuota::for_backlog(self.output).output) {
                conn.choked = false;
                self.unread.push(id);
            }
        }
    }

    /// Removes a connection and notifies the node.
    pub fn remove(&mut self, id: ConnId, node: &mut Node, context: &mut LoopContext<'_>) {
        let Some(mut conn) = self.table.remove(&id) else { return };
        self.output -= conn.queued_bytes();
        self.input -= conn.input.len();
        let _ = context.registry.deregister(conn.stream.socket());
        context.timers.cancel(TimerKey::Hello(id));
        context.timers.cancel(TimerKey::Linger(id));
        if !self.surplus.remove(id) {
            self.counter.release(conn.address);
        }
        self.proxied.leave(id);
        self.uploads.end(id);
        self.large_buffers.forget(id);
        self.file_uploads.cancel(id);
        self.awaited_rooms.forget(id);
        report_rejected(&mut conn, node, context.now);
        if conn.state != ConnectionState::New {
            node.step(context.now, Input::ClientGone(id));
        }
    }
}

/// Passes the rejected requests of an HTTP connection to the node, which counts and logs them.
fn report_rejected(conn: &mut Connection<TcpStream>, node: &mut Node, now: Now) {
    for rejected in conn.http().map(http::HttpProtocol::take_rejected).unwrap_or_default() {
        node.record_rejected_request(now.tick, &rejected);
    }
}

/// Sets or cancels the timeout for the client's hello or next request.
fn reset_timeout(id: ConnId, conn: &mut Connection<TcpStream>, context: &mut LoopContext<'_>) {
    let timeout = conn.conversation.request_timeout();
    if let Some(timeout) = timeout {
        context.timers.set(TimerKey::Hello(id), context.now.tick.after(timeout));
    } else if conn.is_timed {
        context.timers.cancel(TimerKey::Hello(id));
    }
    conn.is_timed = timeout.is_some();
}

#[cfg(test)]
mod tests;
