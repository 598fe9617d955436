//! The client's sans-IO core: server selection, session, outbox, subscriptions and queries. It works like the server's
//! core: `step` takes an input, `poll` returns the resulting outputs, and `deadline` returns when it needs a timer
//! input. After feeding inputs, drain all outputs before feeding more.

pub mod calls;
pub mod continuity;
pub(crate) mod dialing;
pub mod files;
mod first_post;
pub(crate) mod keepalive;
pub mod notifications;
pub mod outbox;
mod pipelining;
mod proxy_action;
pub mod proxy_pool;
pub mod proxy_session;
mod proxy_uploads;
pub(crate) mod queries;
mod quorum;
mod resume;
pub(crate) mod servers;
pub(crate) mod session;
pub mod subscriptions;
mod ticket;
pub(crate) mod timing;

use std::collections::{BTreeMap, VecDeque};

use crate::limits;
use crate::model::{Ack, AuthMode, ErrorCode, KeySecret, Operation, Outcome, Request, Response, StartAt};
use crate::types::{ClientSeq, Lamport, RoomId, Seq, ServerId, SessionId, Span, Tick};
use crate::util::rng::Rng;
use calls::{Call, DeliveryStatus, Event, Input, Options, Output, Ticket};
use continuity::Continuity;
use files::TransferError;
use files::transfers::Transfers;
use first_post::FirstPost;
use keepalive::{Expectation, Keepalive, Liveness};
use notifications::NotificationEvent;
use outbox::Outbox;
use pipelining::Pipelining;
use queries::{ClientQueries, QueryResult};
use quorum::QuorumSearch;
use servers::ServerList;
use session::ClientSession;
use subscriptions::{Hold, SubscribeResult, Subscriptions};
use timing::LinkTiming;

released_paths!(client::core);

/// Query IDs start above this value. A rejection carries either a query ID or a command's sequence number in the same
/// field, so the two ranges must not overlap.
const QUERY_ID_BASE: u64 = 1 << 40;

const SERVER_TOO_OLD: &str = "this server is too old to support this request: upgrade it";

/// The ticket of operations that the core submits itself.
const INTERNAL_TICKET: Ticket = Ticket(u64::MAX);

/// The state of the connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum LinkStage {
    /// Disconnected. The next attempt starts immediately.
    Down,
    /// Disconnected. The next attempt starts at this time.
    BackingOff(Tick),
    /// Waiting for the connection. The next server is dialed at this time.
    Connecting(Tick),
    /// Connected and waiting for the server's welcome, until this deadline.
    Handshaking(Tick),
    /// Ready for requests.
    Up { since: Tick, quorum: bool, leader: Option<ServerId> },
    /// The client has shut down.
    Closed,
}

/// The timing of command resends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct ResendTimers {
    /// The number of resends that servers have requested since the last acknowledgement.
    count: u32,
    /// Nothing is sent before this time, to avoid flooding a server that cannot accept commands.
    paused_until: Option<Tick>,
    /// When to resend everything if no acknowledgement arrives.
    resend_at: Option<Tick>,
}

/// The client's state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClientCore {
    user_agent: String,
    rng: Rng,
    servers: ServerList,
    link: LinkStage,
    timing: LinkTiming,
    /// Whether the I/O layer uses the interface in [`dialing`].
    dials_in_parallel: bool,
    quorum_search: QuorumSearch,
    session: ClientSession,
    outbox: Outbox,
    pipelining: Pipelining,
    first_post: FirstPost,
    resends: ResendTimers,
    subscriptions: Subscriptions,
    /// The read markers that have not been sent yet, and the time at which to send them.
    read_markers: (BTreeMap<RoomId, Seq>, Tick),
    queries: ClientQueries,
    transfers: Transfers,
    continuity: Continuity,
    keepalive: Keepalive,
    lamport: Lamport,
    last_id: u64,
    /// The server's `auth` mode. `None` if the server does not support accounts.
    auth: Option<AuthMode>,
    key: KeySecret,
    always_identify: bool,
    /// The deadline for shutting down, once the application has requested it.
    closing: Option<Tick>,
    outputs: VecDeque<Output>,
}

impl ClientCore {
    /// Creates a client that connects at its first [`ClientCore::step`].
    #[must_use]
    pub fn new(options: Options, seed: u64) -> ClientCore {
        let mut rng = Rng::new(seed);
        let servers = ServerList::new(&options.servers, options.in_order, options.only, rng.child());
        ClientCore {
            user_agent: options.agent,
            rng,
            servers,
            link: LinkStage::Down,
            timing: LinkTiming::default(),
            dials_in_parallel: false,
            quorum_search: QuorumSearch::default(),
            session: ClientSession::new(options.name, options.is_guess, options.key, options.secret),
            outbox: Outbox::default(),
            pipelining: Pipelining::default(),
            first_post: FirstPost::default(),
            resends: ResendTimers::default(),
            subscriptions: Subscriptions::default(),
            read_markers: Default::default(),
            queries: ClientQueries::default(),
            transfers: Transfers::default(),
            continuity: Continuity::default(),
            keepalive: Keepalive::default(),
            lamport: Lamport(0),
            last_id: QUERY_ID_BASE,
            auth: None,
            key: KeySecret(options.key),
            always_identify: options.shows_key,
            closing: None,
            outputs: VecDeque::new(),
        }
    }

    /// Returns whether the outbox has capacity for another operation. The limit is advisory: the application should
    /// wait if this returns false, but operations submitted anyway are still queued.
    #[must_use]
    pub fn has_outbox_capacity(&self) -> bool {
        self.outbox.has_capacity()
    }

    /// Returns the number of commands that have been sent but not acknowledged.
    #[must_use]
    pub fn unacknowledged(&self) -> usize {
        self.outbox.unacknowledged()
    }

    /// Returns the highest Lamport time seen.
    #[must_use]
    pub fn lamport(&self) -> Lamport {
        self.lamport
    }

    /// Handles one input.
    pub fn step(&mut self, now: Tick, input: Input) {
        if self.link == LinkStage::Closed {
            return;
        }
        match input {
            Input::Connected => self.on_connected(now),
            Input::ConnectFailed(reason) => self.on_connection_lost(now, &reason),
            Input::Lost(reason) => self.on_connection_lost(now, &reason),
            Input::Heard => {
                self.keepalive.on_received(now);
                self.transfers.on_partial_response();
            }
            Input::Answer(response) => self.on_response(now, response),
            Input::Held(held) => {
                self.keepalive.set_paused(now, held);
                self.timing.forget_ping();
            }
            Input::Call(call) => self.on_call(now, call),
            Input::Timer => {}
        }
        self.run_timers(now);
        self.advance_transfers(now);
        self.advance(now);
    }

    /// Returns the next output.
    pub fn poll(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Sets the deadline of a submitted operation.
    pub(crate) fn set_deadline(&mut self, ticket: calls::Ticket, deadline: Tick) {
        self.outbox.set_deadline(ticket, deadline);
    }

    /// Returns when [`Input::Timer`] must be delivered.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let link = match &self.link {
            LinkStage::Closed => return None,
            LinkStage::Down => None,
            LinkStage::BackingOff(at) | LinkStage::Connecting(at) | LinkStage::Handshaking(at) => Some(*at),
            LinkStage::Up { quorum, .. } => [
                self.keepalive.deadline(self.expectation()),
                self.queries.deadline(),
                self.subscriptions.deadline(),
                self.quorum_search.next_round.filter(|_| self.wants_quorum()),
                self.session.deadline().filter(|_| *quorum),
                self.resends.paused_until,
                self.resends.resend_at,
                self.continuity.deadline(),
                (!self.read_markers.0.is_empty() && self.continuity.hold() == Hold::Nothing)
                    .then_some(self.read_markers.1),
            ]
            .into_iter()
            .flatten()
            .min(),
        };
        [link, self.outbox.deadline(), self.transfers.deadline(), self.closing].into_iter().flatten().min()
    }

    // --- Inputs -----------------------------------------------------------------------------------

    fn on_call(&mut self, now: Tick, call: Call) {
        self.keepalive.on_request(now, self.expectation());
        match call {
            Call::Submit { ticket, act, deadline } if act.is_first_post() => {
                self.submit_first_post(ticket, act, deadline)
            }
            Call::Submit { ticket, act, .. } if act.room_id().is_some_and(|room| !self.continuity.is_current(room)) => {
                self.reject_outdated(ticket);
            }
            Call::Subscribe { room, .. } | Call::Resume(room, _) if !self.continuity.is_current(room) => {
                self.reject_subscription(room, ErrorCode::HistoryChanged);
            }
            Call::Seen(room, _) if !self.continuity.is_current(room) => {}
            Call::Open => self.session.want(),
            Call::OpenAs(name) => self.session.want_as(name),
            Call::Submit { ticket, act: operation, deadline } => {
                if self.closing.is_none() {
                    self.session.want();
                    self.outbox.push(ticket, operation, deadline);
                }
            }
            Call::Ask { ticket, question } => {
                if !self.queries.add(ticket, question, &mut self.rng) {
                    let code = ErrorCode::Busy;
                    let text = "too many pending queries".to_string();
                    self.emit(Event::AskRefused { ticket, code, text });
                }
            }
            Call::Subscribe { room, from, until, stale } => {
                if !self.subscriptions.add(now, room, from, until, stale) {
                    self.reject_subscription(room, ErrorCode::TooManyRooms);
                }
            }
            Call::Resume(room, point) => {
                if !self.subscriptions.resume(now, room, point) {
                    self.reject_subscription(room, ErrorCode::TooManyRooms);
                }
            }
            Call::Unsubscribe(room) => {
                if self.subscriptions.remove(room) && matches!(self.link, LinkStage::Up { .. }) {
                    self.send(Request::Unsubscribe { room });
                }
            }
            Call::Seen(room, seq) => {
                if self.read_markers.0.is_empty() {
                    self.read_markers.1 = now.after(limits::CLIENT_READ_MARKER_DELAY);
                }
                self.read_markers.0.insert(room, seq);
            }
            Call::File(call) => self.on_file_call(call),
            Call::Close => self.close(now),
        }
    }

    fn reject_subscription(&mut self, room: RoomId, code: ErrorCode) {
        self.emit(Event::SubscribeRefused { room, code, text: code.to_string() });
    }

    fn close(&mut self, now: Tick) {
        if self.closing.is_some() {
            return;
        }
        self.abort_transfers(&TransferError::Cancelled);
        self.closing = Some(now.after(limits::CLIENT_CLOSE_TIMEOUT).after(self.timing.allowance()));
        self.read_markers.1 = now;
        let opened = self.session.id().is_some() || self.session.is_requested();
        if !self.first_post.keeps_session && (opened || (self.session.pending() && !self.outbox.is_empty())) {
            self.outbox.push(INTERNAL_TICKET, Operation::Close, None);
        } else {
            self.shut_down();
        }
    }

    fn on_connected(&mut self, now: Tick) {
        if !matches!(self.link, LinkStage::Connecting(_)) {
            return;
        }
        self.link = LinkStage::Handshaking(now.after(limits::CLIENT_HELLO_TIMEOUT));
        self.auth = None;
        self.send(Request::Hello { agent: self.user_agent.clone() });
    }

    fn on_response(&mut self, now: Tick, response: Response) {
        self.keepalive.on_received(now);
        if matches!(response, Response::Refused { id, .. } if self.first_post.has_request(id)) {
            return self.on_first_post_rejected();
        }
        let expected = match self.link {
            LinkStage::Handshaking(_) => matches!(response, Response::Welcome { .. } | Response::Fatal { .. }),
            LinkStage::Up { .. } => !matches!(response, Response::Welcome { .. }),
            _ => false,
        };
        if !expected {
            if matches!(self.link, LinkStage::Handshaking(_)) {
                self.on_early_response(&response);
            }
            return;
        }
        match response {
            Response::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth } => {
                let is_first = self.auth.is_none();
                self.auth = auth;
                if is_first && self.identifies() {
                    // Authenticate. The server then sends a second welcome with the details that this key is allowed to
                    // see.
                    self.link = LinkStage::Handshaking(
                        now.after(limits::CLIENT_QUORUM_READ_TIMEOUT).after(self.timing.allowance()),
                    );
                    self.send(Request::Identify { key: self.key });
                    return self.pipeline_opening(now, quorum);
                }
                self.servers.learn(server, &servers);
                if is_first || !self.pipelining.has_watched {
                    self.continuity.connected(auth.is_some());
                }
                self.emit(Event::Connected {
                    server,
                    address: self.servers.address().to_string(),
                    cluster,
                    servers,
                    leader,
                    quorum,
                    message_bytes_max,
                });
                self.link = LinkStage::Up { since: now, quorum, leader };
                self.keepalive = Keepalive::new(now);
                self.on_quorum_status(quorum);
            }
            Response::Quorum { available, leader } => self.quorum_changed(available, leader),
            Response::Opened { session, last, name } => self.on_opened(now, session, last, name),
            Response::OpenRefused { code, text } => self.on_open_rejected(now, code, text),
            Response::Acks(acks) => self.on_acks(now, acks),
            Response::Resend { from } => self.on_resend(now, from),
            Response::Redirect { leader } => self.redirect(now, &leader),
            Response::Identity { room, event, message } => self.emit(Event::Identity { room, event, message }),
            Response::Item(item) => {
                self.servers.reset_backoff();
                self.observe_lamport(item.lamport);
                let events = self.subscriptions.item(now, item);
                self.emit_all(events);
            }
            Response::Subscribed { id, room, exists, fresh } => {
                let is_last_server = self.is_round_over();
                match self.subscriptions.subscribed(now, id, room, exists, fresh, is_last_server) {
                    SubscribeResult::Tell(events) => self.emit_all(events),
                    SubscribeResult::NotFresh => self.on_no_quorum(now),
                }
            }
            Response::Gap { room, positions, seqs } => {
                self.servers.reset_backoff();
                let events = self.subscriptions.gap(now, room, positions, seqs);
                self.emit_all(events);
            }
            Response::End { room } => {
                let events = self.subscriptions.end(room);
                self.emit_all(events);
            }
            Response::Cluster(info) => self.on_cluster_info(now, info),
            Response::HistoryChecked { id, result } => self.on_history_checked(now, id, result),
            Response::Refused { id: 0, code: ErrorCode::Malformed, .. } if self.continuity.on_unknown_request() => {}
            Response::Refused { id: 0, code: ErrorCode::Malformed, .. } if self.first_post.is_sent() => {
                self.on_first_post_rejected();
            }
            Response::Refused { id, .. } if self.continuity.on_rejected(now, id) => {}
            Response::Refused { id, code: ErrorCode::HistoryChanged, .. } if self.subscriptions.is_continuation(id) => {
                self.on_history_changed(now);
            }
            Response::Refused { id: 0, code: ErrorCode::Malformed, text } => match self.queries.pop_unknown() {
                Some(ticket) => self.reject_as_unsupported(ticket),
                None => self.emit(Event::Remark(text)),
            },
            Response::Refused { id, code, text } if id <= QUERY_ID_BASE => {
                self.on_command_rejected(now, id, code, &text)
            }
            Response::Refused { id, code, text } if self.transfers.has_request(id) => {
                self.on_file_response(now, id, Err((code, text)))
            }
            Response::File { id, response } => self.on_file_response(now, id, Ok(*response)),
            Response::Refused { id, code, text } => {
                if let Some(events) = self.subscriptions.on_rejected(now, id, code, &text) {
                    self.emit_all(events);
                } else {
                    self.on_query_response(now, Response::Refused { id, code, text });
                }
            }
            Response::Fatal { text } => {
                self.disconnect_with_reason(now, &text);
            }
            // ID 0 marks a notification that the user was added to a room, rather than a response to a query.
            Response::WithOwnMessages(response, own) => {
                self.emit(Event::OwnMessages(own));
                self.on_response(now, *response);
            }
            Response::Room { id: 0, room: Some(room), .. } => self.emit(Event::Invited(room)),
            response @ (Response::Room { .. }
            | Response::Rooms { .. }
            | Response::Who { .. }
            | Response::Found { .. }
            | Response::Messages { .. }
            | Response::Users { .. }
            | Response::OwnFiles { .. }
            | Response::AlertChunks { .. }
            | Response::AlertSettings { .. }
            | Response::Status { .. }
            | Response::Pong { .. }
            | Response::Account { .. }
            | Response::Alerts { .. }
            | Response::Inbox { .. }
            | Response::Unread { .. }
            | Response::NotificationSettings { .. }) => self.on_query_response(now, response),
            // The core leaves it to the server to check sizes.
            Response::MessageLimit { .. } => {}
            Response::Changed(watched) => self.queries.on_changed(watched),
            Response::Unmatched { room, mentions } => {
                self.emit(Event::Notifications(NotificationEvent::Unmatched { room, mentions }));
            }
            Response::Explanation { seq, code, text } => {
                if let Some(ticket) = self.outbox.ticket_of(seq) {
                    self.emit(Event::Notifications(NotificationEvent::Explanation { ticket, code, text }));
                }
            }
            Response::Unreached { room, users } => {
                self.emit(Event::Notifications(NotificationEvent::Unreached { room, users }));
            }
            // The core never sends the requests that produce these responses.
            Response::Usage { .. }
            | Response::Threads { .. }
            | Response::Backup { .. }
            | Response::Past { .. }
            | Response::Done { .. }
            | Response::TestQueued { .. }
            | Response::Typing { .. } => {}
            Response::Members { .. } | Response::MembersChanged { .. } => {}
        }
    }

    /// Returns whether the client authenticates during the handshake. Otherwise its session identifies it.
    fn identifies(&self) -> bool {
        self.auth.is_some_and(|auth| self.always_identify || auth > AuthMode::Open) && !self.key.is_none()
    }

    fn reject_as_unsupported(&mut self, ticket: Ticket) {
        self.emit(Event::AskRefused { ticket, code: ErrorCode::NotYet, text: SERVER_TOO_OLD.to_string() });
    }

    fn on_query_response(&mut self, now: Tick, response: Response) {
        if let Response::Pong { id } = response {
            self.timing.on_pong(now, id);
        }
        let is_last_server = self.is_round_over();
        match self.queries.on_response(now, response, is_last_server) {
            QueryResult::Emit(event) => {
                self.servers.reset_backoff();
                let is_fresh = match &event {
                    Event::Room { fresh, .. } | Event::Notifications(NotificationEvent::Alerts { fresh, .. }) => *fresh,
                    Event::Notifications(NotificationEvent::Inbox { page, .. }) => page.fresh,
                    _ => false,
                };
                if is_fresh {
                    self.quorum_search.inferred = false;
                }
                self.emit(event);
            }
            QueryResult::Nothing if self.queries.has_lost_cursor => self.on_history_changed(now),
            QueryResult::Nothing => {}
            QueryResult::NotFresh => self.on_no_quorum(now),
        }
    }

    // --- The session and its commands ------------------------------------------------------------

    fn on_opened(&mut self, now: Tick, session: SessionId, last: ClientSeq, name: String) {
        // Do not reset the reconnect backoff until the first acknowledgment. One of the queued commands may cause the
        // server to close every connection, and the client would then reconnect in a tight loop.
        self.confirm_quorum();
        let new = self.session.opened(session);
        // Accept the server's name for the session only if the server is caught up. A lagging server may not have
        // applied a rename that was already acknowledged.
        if new || last >= self.outbox.acknowledged() {
            self.session.renamed(name);
        }
        let name = self.session.name().to_string();
        if !self.decide_first_post(now, last) {
            self.outbox.rewind();
        }
        self.resends = ResendTimers::default();
        self.resends.resend_at = self.resend_deadline(now);
        self.emit(Event::Opened { session, name, new });
    }

    fn on_open_rejected(&mut self, now: Tick, code: ErrorCode, text: String) {
        let is_final = !matches!(code, ErrorCode::Busy | ErrorCode::NoSuchSession);
        let has_new_secret = is_final && self.give_up_first_post(code);
        match code {
            ErrorCode::WrongSecret if has_new_secret => {}
            ErrorCode::Busy => self.session.retry_later(now),
            ErrorCode::NoSuchSession | ErrorCode::WrongSecret if self.session.id().is_some() => self.expire(),
            _ if self.closing.is_some() => self.shut_down(),
            // This is about the previous session, whose end an acknowledgment has already reported.
            ErrorCode::NoSuchSession => self.session.retry_later(now),
            _ => {
                self.on_first_post_rejected();
                self.session.reject(code == ErrorCode::Suspended);
                self.emit(Event::OpenRefused { code, text });
            }
        }
    }

    /// Handles session expiry. Commands that were already sent may or may not have been applied. They are reported as
    /// unknown rather than resent, because a new session could apply them a second time.
    fn expire(&mut self) {
        self.session.forget();
        self.emit(Event::Expired);
        for ticket in self.outbox.forget_session() {
            if ticket == INTERNAL_TICKET {
                self.shut_down();
                return;
            }
            self.emit(Event::Unknown { ticket });
        }
    }

    fn on_acks(&mut self, now: Tick, acks: Vec<Ack>) {
        let Some(session) = self.session.attached() else {
            return;
        };
        self.servers.reset_backoff();
        let expired = |ack: &Ack| ack.outcome == Outcome::Refused(ErrorCode::NoSuchSession);
        let forgotten = acks.iter().any(expired);
        for ack in acks.into_iter().filter(|ack| !expired(ack)) {
            if let Outcome::Posted { lamport, .. } = ack.outcome {
                self.observe_lamport(lamport);
            }
            self.outbox.acknowledge(ack.seq, ack.outcome);
        }
        let mut any = false;
        while let Some(finished) = self.outbox.finished() {
            any = true;
            match (&finished.act, &finished.outcome) {
                (Operation::Close, _) => {
                    self.shut_down();
                    return;
                }
                (Operation::Rename { name }, Outcome::Done) => self.session.renamed(name.shown.to_string()),
                _ => {}
            }
            self.emit(Event::Done { ticket: finished.ticket, session, seq: finished.seq, outcome: finished.outcome });
        }
        if any {
            self.resends.count = 0;
            self.resends.resend_at = self.resend_deadline(now);
        }
        if forgotten {
            self.expire();
        }
    }

    /// Handles a server's request to resend commands. The first resend is immediate, and later ones back off
    /// exponentially. Duplicate requests are common, because each command in flight may trigger one.
    fn on_resend(&mut self, now: Tick, from: ClientSeq) {
        if self.outbox.rewind_to(from) && self.resends.paused_until.is_none() {
            if self.resends.count > 0 {
                let delay = limits::CLIENT_RESEND_BACKOFF_MIN
                    .times(1 << (self.resends.count - 1).min(16))
                    .min(limits::CLIENT_BACKOFF_MAX);
                self.resends.paused_until = Some(now.after(delay));
            }
            self.resends.count = self.resends.count.saturating_add(1);
        }
    }

    fn resend_deadline(&self, now: Tick) -> Option<Tick> {
        let deadline =
            || now.after(limits::CLIENT_RESEND_AFTER).after(self.transmit_time()).after(self.timing.allowance());
        (self.outbox.unacknowledged() > 0).then(deadline)
    }

    fn on_command_rejected(&mut self, now: Tick, seq: u64, code: ErrorCode, text: &str) {
        match code {
            // The connection is not bound to the session, so attach again.
            ErrorCode::NotOpen if self.session.attached().is_some() => {
                self.session.rewind();
                self.session.retry_later(now);
            }
            ErrorCode::Busy if self.session.is_requested() => self.session.retry_later(now),
            ErrorCode::Busy | ErrorCode::NotOpen => {
                self.outbox.rewind();
                self.resends.paused_until = Some(now.after(limits::CLIENT_BUSY_RETRY_DELAY));
            }
            _ => {
                if !self.explain_upload_rejection(seq, code, text) {
                    self.emit(Event::Remark(text.to_string()));
                }
            }
        }
    }

    // --- The connection --------------------------------------------------------------------------

    /// Closes the connection in order to try another server.
    fn switch_server(&mut self, now: Tick) {
        self.outputs.push_back(Output::Disconnect);
        self.reset_connection(now);
    }

    /// Like [`ClientCore::switch_server`], but reports the reason to the application.
    fn disconnect_with_reason(&mut self, now: Tick, reason: &str) {
        self.outputs.push_back(Output::Disconnect);
        self.on_connection_lost(now, reason);
    }

    fn on_connection_lost(&mut self, now: Tick, reason: &str) {
        let address = self.servers.address().to_string();
        let reason = reason.to_string();
        match self.link {
            LinkStage::Connecting(_) | LinkStage::Handshaking(_) => self.record_unreachable(reason),
            LinkStage::Up { since, .. } => {
                if now.since(since) >= limits::CLIENT_BACKOFF_MAX {
                    self.servers.reset_backoff();
                }
                self.emit(Event::Disconnected { address, reason });
            }
            LinkStage::Down | LinkStage::BackingOff(_) | LinkStage::Closed => return,
        }
        self.reset_connection(now);
    }

    fn record_unreachable(&mut self, reason: String) {
        self.quorum_search.count_unreachable();
        if self.servers.record_failure() {
            self.emit(Event::Unreachable { address: self.servers.address().to_string(), reason });
        }
    }

    fn reset_connection(&mut self, now: Tick) {
        self.timing.forget_ping();
        self.quorum_search.next_round = None;
        self.first_post.on_connection_lost();
        self.session.rewind();
        self.outbox.rewind();
        self.resends = ResendTimers::default();
        self.subscriptions.rewind();
        self.queries.rewind();
        self.transfers.rewind();
        self.link = match self.servers.backoff() {
            Some(delay) => LinkStage::BackingOff(now.after(delay)),
            None => LinkStage::Down,
        };
    }

    fn shut_down(&mut self) {
        if !matches!(self.link, LinkStage::Down | LinkStage::BackingOff(_)) {
            self.outputs.push_back(Output::Disconnect);
        }
        self.link = LinkStage::Closed;
        self.emit(Event::Closed);
    }

    fn expectation(&self) -> Expectation {
        let awaits_response = self.outbox.unacknowledged() > 0
            || self.session.is_requested()
            || self.queries.awaits_response()
            || self.continuity.awaits_response()
            || self.transfers.awaits_response()
            || self.subscriptions.awaits_response();
        let queueing = if self.transfers.is_empty() { Span(0) } else { self.timing.transfer_allowance() };
        if self.transfers.is_writing() {
            Expectation::Response(Span(limits::CLIENT_SILENCE_UPLOAD.0 + queueing.0))
        } else if awaits_response {
            let silence = match self.outbox.sent_bytes() {
                ..=limits::CLIENT_LARGE_BYTES => limits::CLIENT_SILENCE,
                _ => limits::CLIENT_SILENCE_LARGE,
            };
            let transmit = self.session.attached().map_or(Span(0), |_| self.transmit_time());
            Expectation::Response(Span(silence.0 + transmit.0 + queueing.0))
        } else if self.subscriptions.is_empty()
            && self.queries.is_empty()
            && self.transfers.is_empty()
            && !self.wants_quorum()
        {
            Expectation::Nothing
        } else {
            // Keep pinging while waiting for a quorum too, because a server that loses power does not close its
            // connections.
            Expectation::Events
        }
    }

    /// Estimates how long it takes to transmit the oldest unacknowledged command over a slow link. Timeouts are
    /// extended by this much, since the server cannot respond until it has received the whole command.
    fn transmit_time(&self) -> Span {
        Span(self.outbox.first_bytes() as u64 * 1_000_000 / limits::CLIENT_LINK_BYTES_PER_S)
    }

    // --- Timers and progress ---------------------------------------------------------------------

    /// Returns why something that times out now has not been sent.
    fn unsent_status(&self) -> DeliveryStatus {
        match self.link {
            LinkStage::Up { .. } => DeliveryStatus::NoQuorum,
            // The client left a server that had no quorum and is still trying the other servers. That server was
            // reachable, so the cause is the missing quorum.
            _ if (1..=self.servers.len()).contains(&self.quorum_search.tried) => DeliveryStatus::NoQuorum,
            _ => DeliveryStatus::Unreached,
        }
    }

    fn run_timers(&mut self, now: Tick) {
        if self.link == LinkStage::Closed {
            return;
        }
        if self.closing.is_some_and(|at| at <= now) {
            self.shut_down();
            return;
        }
        for (ticket, fate) in self.outbox.expired(now, self.unsent_status()) {
            self.emit(Event::TimedOut { ticket, fate });
        }
        self.timing.forget_old_timeouts(now);
        self.keepalive.allowance = self.timing.allowance();
        match self.link {
            LinkStage::BackingOff(at) if at <= now => self.link = LinkStage::Down,
            LinkStage::Connecting(at) if at <= now && self.dials_in_parallel => self.reset_connection(now),
            LinkStage::Connecting(at) if at <= now => {
                self.disconnect_with_reason(now, "connection timed out");
            }
            LinkStage::Handshaking(at) if at <= now => {
                self.timing.on_timeout(now);
                self.disconnect_with_reason(now, "handshake timed out");
            }
            LinkStage::Up { .. } => match self.keepalive.check(now, self.expectation()) {
                Liveness::Alive => {}
                Liveness::Ping => {
                    let id = self.next_id();
                    self.timing.on_ping(now, id);
                    self.send(Request::Ping { id });
                }
                Liveness::Dead => {
                    self.timing.on_timeout(now);
                    self.disconnect_with_reason(now, "the server is not responding");
                }
            },
            _ => {}
        }
        if self.resends.paused_until.is_some_and(|at| at <= now) {
            self.resends.paused_until = None;
        }
        if self.resends.resend_at.is_some_and(|at| at <= now) {
            self.outbox.rewind();
            self.resends.resend_at = self.resend_deadline(now);
        }
    }

    /// Starts a connection attempt if one is due, and sends all requests that are ready.
    fn advance(&mut self, now: Tick) {
        self.search_for_quorum(now);
        if self.link == LinkStage::Down {
            if let Some(address) = self.servers.choose().map(str::to_string) {
                let wait =
                    if self.dials_in_parallel { limits::CLIENT_DIAL_STAGGER } else { limits::CLIENT_CONNECT_TIMEOUT };
                self.link = LinkStage::Connecting(now.after(wait));
                self.outputs.push_back(Output::Connect { address });
            } else {
                self.link = LinkStage::BackingOff(now.after(limits::CLIENT_BACKOFF_MAX));
            }
        }
        let LinkStage::Up { quorum, .. } = self.link else {
            return;
        };
        while self.auth.is_none()
            && let Some(ticket) = self.queries.pop_unsupported()
        {
            self.reject_as_unsupported(ticket);
        }
        self.queries.set_anonymous(self.session.pending() && !self.identifies(), quorum);
        if !self.continuity.has_response() {
            self.queries.hold_newest();
        }
        self.subscriptions.hold = self.continuity.hold();
        let is_verified = self.subscriptions.hold == Hold::Nothing;
        if !is_verified {
            self.queries.hold_cursors();
        }
        while let Some(request) = self.continuity.next_request(now, self.last_id + 1) {
            self.last_id += 1;
            self.send(request);
        }
        loop {
            let id = self.last_id + 1;
            let subscribe = |core: &mut ClientCore| core.subscriptions.next_request(now, id, quorum);
            let Some(request) = self.queries.next_request(now, id, quorum).or_else(|| subscribe(self)) else {
                break;
            };
            self.last_id = id;
            self.send(if self.auth.is_none() { downgrade_for_first_release(request) } else { request });
        }
        if now >= self.read_markers.1 && is_verified {
            let seen = std::mem::take(&mut self.read_markers.0).into_iter().filter(|_| self.auth.is_some());
            seen.collect::<Vec<_>>().into_iter().for_each(|(room, seq)| self.send(Request::Seen { room, seq }));
        }
        // Hold commands back while the server has no quorum. If they time out unsent, the application knows for certain
        // that they were not applied.
        if !quorum {
            return;
        }
        if let Some(request) = self.session.next_request(now, self.lamport, self.auth.is_some()) {
            self.send(request);
        }
        if self.resends.paused_until.is_some() || !is_verified {
            return;
        }
        let Some(session) = self.session.attached() else {
            return;
        };
        while let Some(operation) = self.outbox.next(session, self.session.name(), self.lamport) {
            self.send(Request::Act(operation));
        }
        if self.can_close_early() {
            return self.shut_down();
        }
        if self.resends.resend_at.is_none() {
            self.resends.resend_at = self.resend_deadline(now);
        }
    }

    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    fn observe_lamport(&mut self, lamport: Lamport) {
        self.lamport = self.lamport.max(lamport);
    }

    fn send(&mut self, request: Request) {
        self.outputs.push_back(Output::Send(request));
    }

    fn emit(&mut self, event: Event) {
        self.continuity.observe(&event);
        let event = self.filter_file_event(event);
        self.outputs.extend(event.map(Output::Event));
    }

    fn emit_all(&mut self, events: Vec<Event>) {
        events.into_iter().for_each(|event| self.emit(event));
    }
}

/// Rewrites a request for a server running the first release. Such servers cannot start a subscription at a given time,
/// so the subscription starts at the beginning of the room instead.
fn downgrade_for_first_release(request: Request) -> Request {
    match request {
        Request::Subscribe { id, room, from: StartAt::Time(_) | StartAt::Ago(_), until } => {
            Request::Subscribe { id, room, from: StartAt::AfterSeq(Seq(0)), until }
        }
        other => other,
    }
}

#[cfg(test)]
mod tests;
