//! Simulated clients: the real client core over simulated connections. They post, subscribe, read history, close their
//! sessions and crash, and they check every response.

use std::collections::{BTreeMap, VecDeque};
use syncnet::model::EventKind;
use syncnet::protocol::ClientProtocol;

use syncnet::client::core::ClientCore;
use syncnet::client::core::calls::{Call, Event, Input, Options, Output, Ticket};
use syncnet::model::{AdminRequest, ErrorCode, IdempotencyKey, Outcome, Request, Response, RoomEvent, StartAt};
use syncnet::protocol::native::encode_request;
use syncnet::types::{Lamport, Position, RoomId, Seq, ServerId, Span, Tick};
use syncnet::util::rng::Rng;

use super::plan::{server_id, server_index};
use super::sabotage::{Sabotage, append_renumbered};
use super::world::{SimEvent, World};

/// The state of both ends of a client connection.
pub struct Conn {
    pub id: u64,
    pub client: usize,
    pub server: usize,
    /// The incarnation of the server's process.
    pub server_incarnation: u64,
    pub client_open: bool,
    pub server_open: bool,
    /// Bytes that the server has received but not parsed yet.
    pub input: Vec<u8>,
    /// The server's protocol state.
    pub conversation: ClientProtocol,
    /// The client's protocol version.
    pub version: u16,
    pub output: Vec<u8>,
    pub in_flight: usize,
    pub closing: bool,
    pub client_input: Vec<u8>,
    pub last: [Tick; 2],
    /// Data held up by a partition, in send order. Each value holds whether the data is going to the server, the bytes,
    /// and whether the transit delay has already elapsed.
    pub stalled: BTreeMap<u64, (bool, Option<Vec<u8>>, bool)>,
}

impl Conn {
    pub fn new(id: u64, client: usize, server: usize) -> Conn {
        Conn {
            id,
            client,
            server,
            server_incarnation: 0,
            client_open: true,
            server_open: false,
            input: Vec::new(),
            conversation: ClientProtocol::Native(Default::default()),
            version: 1,
            output: Vec::new(),
            in_flight: 0,
            closing: false,
            client_input: Vec::new(),
            last: [Tick(0); 2],
            stalled: BTreeMap::new(),
        }
    }
}

/// The pending request that a ticket refers to.
#[derive(Clone, Debug)]
pub(super) enum PendingRequest {
    /// A message, with the client's Lamport time at submission and the expected rejection, if any.
    Post {
        text: String,
        seen: Lamport,
        rejection: Option<ErrorCode>,
        /// Whether it has an idempotency key.
        keyed: bool,
        /// Whether it is a notice. Notices are rejected while any server is too old to support them.
        is_notice: bool,
    },
    /// A message that accompanies the opening of the session. It is posted again in `room` if it is declined.
    FirstPost {
        room: RoomId,
        text: String,
    },
    /// The creation of the named room.
    Room(String),
    /// An operation whose outcome is not checked.
    Other,
    /// An operator request.
    Admin(AdminRequest),
    Login,
    /// An operation on a private room.
    Private,
    /// The reservation or the message of a direct upload.
    File(Ticket),
    /// A message search.
    Search,
    /// A lookup of an existing room.
    Lookup {
        name: String,
        known: Option<RoomId>,
    },
}

/// A subscription to a room.
#[derive(Clone, Debug)]
pub(super) struct Subscription {
    pub from: StartAt,
    pub next: Option<Position>,
    /// For `StopAt::Now`: the room's highest acknowledged position at the time the read was requested.
    pub acked: Option<Position>,
}

/// A simulated user and their client.
pub struct SimClient {
    pub at: usize,
    /// Incremented when the client restarts.
    pub incarnation: u64,
    pub core: ClientCore,
    pub conn: Option<u64>,
    pub(super) rng: Rng,
    pub(super) name: String,
    pub(super) names: u64,
    pub(super) key: [u8; 32],
    wake_at: Option<Tick>,
    tickets: u64,
    pending_requests: BTreeMap<Ticket, PendingRequest>,
    pub(super) subscriptions: BTreeMap<RoomId, Subscription>,
    calls: VecDeque<Call>,
    pub closed: bool,
    /// Whether the client has asked to close its session.
    pub(super) closing: bool,
    /// Whether a script drives the client instead of the random workload.
    pub scripted: bool,
    pub(super) messages: u64,
    /// Messages with idempotency keys that may be resent: (first sent, room, text, key).
    pub(super) keyed: VecDeque<(Tick, RoomId, String, IdempotencyKey)>,
    /// The number of acknowledged messages, for scenarios.
    pub acked: u64,
    pub server: Option<ServerId>,
    /// The servers that it was last told about, or else those that it was started with.
    pub known_servers: Vec<usize>,
    pub lines: Vec<(RoomId, String)>,
    pub ended: Vec<(RoomId, bool)>,
    pub rejections: Vec<ErrorCode>,
    /// The private rooms that the client knows of.
    pub(super) private_rooms: Vec<RoomId>,
    /// Whether a login attempt is scheduled.
    pub(super) login_scheduled: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ClientKind {
    Scripted,
    Random,
    /// Starts with a first post, like `syncnet send`.
    Sender,
}

impl SimClient {
    fn new_core(rng: &mut Rng, name: &str, key: [u8; 32], servers: &[usize], kind: ClientKind) -> ClientCore {
        let address = |&at: &usize| format!("{}:8000", server_id(at));
        let mut secret = [0; 16];
        secret[..8].copy_from_slice(&rng.draw().to_le_bytes());
        secret[8..].copy_from_slice(&rng.draw().to_le_bytes());
        let options = Options {
            servers: servers.iter().map(address).collect(),
            in_order: kind == ClientKind::Scripted || rng.chance(50),
            only: false,
            name: name.to_string(),
            is_guess: false,
            key,
            shows_key: name == "operator" || kind == ClientKind::Sender,
            secret,
            agent: "simulated".to_string(),
        };
        ClientCore::new(options, rng.draw())
    }

    pub(super) fn learn_servers(&mut self, response: &Response) {
        let listed: Vec<usize> = match response {
            Response::Welcome { servers, .. } => servers.iter().map(|server| server_index(server.id)).collect(),
            Response::Cluster(cluster) => cluster.servers.iter().map(|server| server_index(server.id)).collect(),
            _ => return,
        };
        if !listed.is_empty() {
            self.known_servers = listed;
        }
    }

    /// Clears the scheduled wakeup after its time has passed.
    pub(super) fn clear_wakeup(&mut self) {
        self.wake_at = None;
    }

    pub(super) fn call(&mut self, call: Call) {
        self.calls.push_back(call);
    }

    pub(super) fn ticket(&mut self, pending: PendingRequest) -> Ticket {
        self.tickets += 1;
        self.pending_requests.insert(Ticket(self.tickets), pending);
        Ticket(self.tickets)
    }

    pub fn awaits_first_post(&self) -> bool {
        self.pending_requests.values().any(|pending| matches!(pending, PendingRequest::FirstPost { .. }))
    }

    /// Returns true if the client has no pending request.
    pub fn is_idle(&self) -> bool {
        self.closed
            || (self.pending_requests.is_empty()
                && self.subscriptions.values().all(|subscription| subscription.acked.is_none()))
    }

    /// Describes the client's pending requests.
    pub fn describe_pending(&self) -> String {
        let reads: Vec<_> =
            self.subscriptions.iter().filter(|(_, subscription)| subscription.acked.is_some()).collect();
        let mut core = format!("{:?}", self.core);
        core.truncate(core.char_indices().nth(900).map_or(core.len(), |(end, _)| end));
        format!("{} pending requests, reads {reads:?}, {core}", self.pending_requests.len())
    }

    /// Returns the subscribed rooms, each with the next expected position.
    pub fn follows(&self) -> impl Iterator<Item = (RoomId, Option<Position>)> {
        let live = self.subscriptions.iter().filter(|(_, subscription)| subscription.acked.is_none() && !self.closed);
        live.map(|(&room, subscription)| (room, subscription.next))
    }
}

impl World {
    /// Adds a client that knows the given servers.
    pub fn add_client_with_random_key(&mut self, name: &str, servers: &[usize], scripted: bool) -> usize {
        let at = self.clients.len();
        let mut rng = self.rng.child();
        let mut key = [0; 32];
        key[..8].copy_from_slice(&rng.draw().to_le_bytes());
        self.add_with(name, servers, scripted, key, rng, at)
    }

    /// Adds a client with a given key, without drawing from the shared RNG.
    pub fn add_client_with_key(&mut self, name: &str, servers: &[usize], scripted: bool, key: [u8; 32]) -> usize {
        let (rng, at) = (Rng::new(self.plan.seed ^ 0x0FE7), self.clients.len());
        self.add_with(name, servers, scripted, key, rng, at)
    }

    fn add_with(
        &mut self,
        name: &str,
        servers: &[usize],
        scripted: bool,
        key: [u8; 32],
        mut rng: Rng,
        at: usize,
    ) -> usize {
        let kind = if scripted { ClientKind::Scripted } else { ClientKind::Random };
        let core = SimClient::new_core(&mut rng, name, key, servers, kind);
        self.clients.push(SimClient {
            at,
            incarnation: 1,
            core,
            conn: None,
            rng,
            name: name.to_string(),
            names: 0,
            key,
            wake_at: None,
            tickets: 0,
            pending_requests: BTreeMap::new(),
            subscriptions: BTreeMap::new(),
            calls: VecDeque::new(),
            closed: false,
            closing: false,
            scripted,
            messages: 0,
            keyed: VecDeque::new(),
            acked: 0,
            server: None,
            known_servers: servers.to_vec(),
            lines: Vec::new(),
            ended: Vec::new(),
            rejections: Vec::new(),
            private_rooms: Vec::new(),
            login_scheduled: false,
        });
        self.step_client(at, Input::Timer);
        at
    }

    /// Restarts a client with a new session and no state.
    pub fn restart_client(&mut self, at: usize) {
        self.disconnect(at);
        self.abandon_transfers(at);
        for pending in std::mem::take(&mut self.clients[at].pending_requests).into_values() {
            if let PendingRequest::Admin(request) = pending {
                self.on_operator_rejected(&request);
            }
        }
        let all = self.in_service();
        let mut rng = self.clients[at].rng.child();
        let (name, key, scripted) = (self.clients[at].name.clone(), self.clients[at].key, self.clients[at].scripted);
        let kind = match scripted {
            true => ClientKind::Scripted,
            false
                if self.faults_active
                    && self.plan.workload.count > at
                    && !self.is_first_release(at)
                    && rng.chance(70) =>
            {
                ClientKind::Sender
            }
            false => ClientKind::Random,
        };
        let core = SimClient::new_core(&mut rng, &name, key, &all, kind);
        let client = &mut self.clients[at];
        client.core = core;
        client.known_servers = all;
        client.incarnation += 1;
        client.wake_at = None;
        client.subscriptions.clear();
        client.calls.clear();
        client.closed = false;
        client.closing = false;
        client.login_scheduled = false;
        if kind == ClientKind::Sender {
            self.submit_first_post(at);
        }
        self.step_client(at, Input::Timer);
    }

    // --- The core -------------------------------------------------------------------------------

    /// Passes an input to a client core and processes its outputs.
    pub fn step_client(&mut self, at: usize, input: Input) {
        self.clients[at].core.step(self.now, input);
        self.drain_client(at);
        while let Some(call) = self.clients[at].calls.pop_front() {
            self.coverage.increment("client operations");
            self.log_trace(|| format!("{} calls {call:?}", self.clients[at].name));
            self.clients[at].core.step(self.now, Input::Call(call));
            self.drain_client(at);
        }
        let client = &mut self.clients[at];
        if let Some(deadline) = client.core.deadline()
            && client.wake_at.is_none_or(|wake| wake > deadline || wake < self.now)
        {
            let deadline = deadline.max(Tick(self.now.0 + 1));
            client.wake_at = Some(deadline);
            let incarnation = client.incarnation;
            self.schedule_at(deadline, SimEvent::Wake { client: at, incarnation });
        }
    }

    pub fn wake_client(&mut self, at: usize, incarnation: u64) {
        let client = &mut self.clients[at];
        if client.incarnation != incarnation || client.wake_at != Some(self.now) {
            return;
        }
        client.wake_at = None;
        self.step_client(at, Input::Timer);
    }

    /// Returns whether a client simulates the first release, which supports only protocol version 1.
    pub(super) fn is_first_release(&self, at: usize) -> bool {
        at % 2 == 1 && self.operator.at.is_none()
    }

    fn drain_client(&mut self, at: usize) {
        while let Some(output) = self.clients[at].core.poll() {
            match output {
                Output::Connect { address } => self.connect(at, &address),
                Output::Send(request) => {
                    let Some(conn) = self.clients[at].conn else {
                        self.fail(format!("{} sent a request without a connection", self.clients[at].name));
                        return;
                    };
                    let mut bytes = Vec::new();
                    encode_request(&request, &mut bytes);
                    if matches!(request, Request::Hello { .. }) && self.is_first_release(at) {
                        bytes[11] = 1;
                    }
                    if self.sabotage == Some(Sabotage::RenumberedRetries) {
                        append_renumbered(&request, &mut bytes);
                    }
                    if let Request::FirstPost { .. } = request {
                        self.maybe_delay_first_post(at, conn);
                    }
                    self.put_on_stream(conn, true, Some(bytes));
                }
                Output::Disconnect => self.disconnect(at),
                Output::Event(event) => self.on_client_event(at, event),
            }
        }
    }

    /// Holds up the request or its response, often until the client has posted at another server and has closed.
    fn maybe_delay_first_post(&mut self, at: usize, conn: u64) {
        let rng = &mut self.clients[at].rng;
        if let Some(conn) = self.conns.get_mut(&conn).filter(|_| rng.chance(40)) {
            let last = &mut conn.last[rng.below(2) as usize];
            *last = self.now.after(Span(rng.below(5_000_000))).max(*last);
            self.coverage.increment("first posts delayed");
        }
    }

    /// Closes the session soon after a first post, as `syncnet send` does, so that another first post follows.
    fn maybe_close_after_first_post(&mut self, at: usize) {
        let client = &mut self.clients[at];
        if client.rng.chance(70) {
            client.closing = true;
            client.call(Call::Close);
        }
    }

    /// Handles and checks an event from a client core.
    fn on_client_event(&mut self, at: usize, event: Event) {
        self.log_trace(|| format!("{} receives {event:?}", self.clients[at].name));
        let result = match event {
            Event::Done { ticket, session, seq, outcome } => {
                match self.clients[at].pending_requests.remove(&ticket) {
                    Some(pending) => {
                        // Operations must complete in order. Queries may complete at any time.
                        let is_query = |pending: &PendingRequest| {
                            matches!(
                                pending,
                                PendingRequest::Lookup { .. } | PendingRequest::Login | PendingRequest::Search
                            )
                        };
                        if self.clients[at].pending_requests.range(..ticket).any(|(_, earlier)| !is_query(earlier)) {
                            Err(format!("{ticket:?} of {} completed before an earlier ticket", self.clients[at].name))
                        } else {
                            self.check_outcome(at, pending, session, seq, &outcome)
                        }
                    }
                    None => Err(format!("{ticket:?} of {} completed twice or was never issued", self.clients[at].name)),
                }
            }
            Event::Unknown { ticket } => {
                self.coverage.increment("unknown outcomes");
                if let Some(PendingRequest::File(transfer)) = self.clients[at].pending_requests.remove(&ticket) {
                    self.end_direct(transfer);
                }
                Ok(())
            }
            Event::File(event) => self.on_file_event(at, event),
            Event::Item(item) => self.check_event(at, &item),
            Event::Gap { room, positions, .. } => {
                self.coverage.increment("gaps reported to clients");
                self.check_gap(at, room, positions)
            }
            Event::End { room, fresh } => self.check_read_end(at, room, fresh),
            Event::SubscribeRefused { room, code, .. } => {
                self.clients[at].subscriptions.remove(&room);
                self.coverage.increment("subscriptions rejected");
                let is_locked_out =
                    matches!(code, ErrorCode::LoginNeeded | ErrorCode::Suspended) && self.operator.at.is_some();
                if (room == RoomId::LOBBY && !is_locked_out) || code == ErrorCode::HistoryChanged {
                    Err(format!("cannot subscribe to room {room}: {code:?}"))
                } else {
                    Ok(())
                }
            }
            Event::Room { ticket, room, fresh } => {
                let room = room.map(|room| room.room);
                match self.clients[at].pending_requests.remove(&ticket) {
                    Some(PendingRequest::Lookup { name, known }) if fresh && known.is_some() && room != known => {
                        Err(format!("room {name} was acknowledged as {known:?}, but a fresh lookup returned {room:?}"))
                    }
                    _ => {
                        self.coverage.increment(if fresh { "fresh lookups" } else { "stale lookups" });
                        Ok(())
                    }
                }
            }
            Event::Found { ticket, hits } => {
                self.clients[at].pending_requests.remove(&ticket);
                self.check_search_hits(at, &hits)
            }
            Event::OpenRefused { code, .. } => {
                self.clients[at].rejections.push(code);
                if matches!(code, ErrorCode::LoginNeeded | ErrorCode::Suspended) && self.operator.at.is_some() {
                    self.schedule_login(at);
                }
                if matches!(code, ErrorCode::NameTaken | ErrorCode::NameOwned) && !self.clients[at].scripted {
                    self.coverage.increment("name conflicts");
                    let client = &mut self.clients[at];
                    client.names += 1;
                    client.name = format!("guest{}-{}", at, client.names);
                    let name = client.name.clone();
                    client.call(Call::OpenAs(name));
                }
                Ok(())
            }
            Event::Opened { name, new, .. } => {
                self.coverage.increment(if new { "sessions opened" } else { "sessions resumed" });
                self.clients[at].name = name;
                Ok(())
            }
            Event::Expired => {
                self.coverage.increment("session expiries seen by clients");
                // Unless the plan lets sessions expire, a session may disappear only if its client closed it.
                let client = &self.clients[at];
                if client.closing || self.plan.short_expiry || self.operator.at.is_some() {
                    Ok(())
                } else {
                    Err(format!("the session of {} expired unexpectedly", client.name))
                }
            }
            Event::Invited(info) => {
                self.coverage.increment("private invitations");
                self.enter_private_room(at, info.room);
                self.oracle.private_access.check(info.room, &self.clients[at].key, self.oracle.model())
            }
            // No seed restores the cluster, so every fault that makes a client believe so is a bug.
            Event::HistoryChanged(_) => Err(format!("{} was told that the history has changed", self.clients[at].name)),
            Event::NoQuorum => {
                self.coverage.increment("no-quorum notifications");
                Ok(())
            }
            Event::AskRefused { ticket, .. } => {
                match self.clients[at].pending_requests.remove(&ticket) {
                    Some(PendingRequest::Login) => self.schedule_login(at),
                    Some(PendingRequest::Admin(request)) => self.on_operator_rejected(&request),
                    _ => {}
                }
                Ok(())
            }
            Event::Account { ticket, .. } => {
                if let Some(pending) = self.clients[at].pending_requests.remove(&ticket) {
                    self.account_changed(at, &pending);
                }
                Ok(())
            }
            Event::Closed => {
                self.coverage.increment("clients closed");
                let client = &mut self.clients[at];
                client.closed = true;
                client.pending_requests.clear();
                client.subscriptions.clear();
                self.abandon_transfers(at);
                Ok(())
            }
            Event::Disconnected { .. } => {
                self.coverage.increment("clients that lost their server");
                self.clients[at].server = None;
                Ok(())
            }
            Event::Connected { server, .. } => {
                self.clients[at].server = Some(server);
                Ok(())
            }
            // Expected for a notice sent before all servers are known to support notices.
            Event::Remark(text)
                if text.starts_with("not all servers") || text.starts_with("the cluster is being upgraded") =>
            {
                Ok(())
            }
            Event::Remark(text) if text.starts_with("the transaction was aborted") => {
                self.last_remark = text;
                Ok(())
            }
            // These explain the rejection of a direct upload, or the timeout of a transfer.
            Event::Remark(_) if self.plan.has_files => Ok(()),
            Event::Remark(text) => Err(format!("{} received an unexpected remark: {text}", self.clients[at].name)),
            _ => Ok(()),
        };
        self.check(result);
    }

    fn check_outcome(
        &mut self,
        at: usize,
        pending: PendingRequest,
        session: syncnet::types::SessionId,
        seq: syncnet::types::ClientSeq,
        outcome: &Outcome,
    ) -> Result<(), String> {
        match (pending, outcome) {
            (PendingRequest::Post { text, rejection, keyed, is_notice, .. }, Outcome::Refused(code)) => {
                self.coverage.increment("messages rejected");
                let expected = rejection == Some(*code)
                    || matches!(code, ErrorCode::NameTaken | ErrorCode::NameOwned | ErrorCode::NoSuchSession)
                    || (self.operator.at.is_some() && matches!(code, ErrorCode::LoginNeeded | ErrorCode::Suspended))
                    || (is_notice && [ErrorCode::NotYet, ErrorCode::NotYet.to_legacy()].contains(code))
                    || (self.other_configs && *code == ErrorCode::TextTooLong);
                if !expected {
                    return Err(format!("\"{text}\" was unexpectedly rejected: {code:?}"));
                }
                if *code == ErrorCode::LoginNeeded {
                    self.schedule_login(at);
                }
                if rejection.is_none() && !keyed {
                    self.oracle.check_rejected(&text)?;
                }
                Ok(())
            }
            (PendingRequest::Post { text, rejection: Some(code), .. }, _) => {
                Err(format!("\"{text}\" was accepted, expected rejection with {code:?}"))
            }
            (PendingRequest::Post { text, seen, rejection: None, keyed, is_notice }, _) => {
                self.coverage.add("notices posted", u64::from(is_notice));
                self.clients[at].acked += 1;
                if keyed {
                    return self.oracle.acknowledged_by_key(&text, outcome);
                }
                self.oracle.acknowledged(&text, seen, session, seq, outcome)
            }
            // The oracle fails if the text is then stored twice.
            (PendingRequest::FirstPost { room, text }, Outcome::Refused(_)) => {
                self.coverage.increment("first posts declined");
                if !self.clients[at].closing {
                    self.post_in(at, room, text, None);
                    self.maybe_close_after_first_post(at);
                }
                Ok(())
            }
            (PendingRequest::FirstPost { text, .. }, _) => {
                self.coverage.increment("first posts");
                self.maybe_close_after_first_post(at);
                self.oracle.acknowledged(&text, Lamport(0), session, seq, outcome)
            }
            (PendingRequest::File(transfer), _) => self.on_direct_outcome(transfer, outcome),
            (PendingRequest::Private, Outcome::Room { room, .. }) => {
                self.coverage.increment("private rooms");
                self.enter_private_room(at, *room);
                Ok(())
            }
            (PendingRequest::Private, Outcome::Posted { .. }) => {
                self.coverage.increment("private messages");
                Ok(())
            }
            (PendingRequest::Private, Outcome::Done) => {
                self.coverage.increment("private changes");
                Ok(())
            }
            (PendingRequest::Room(_), Outcome::Refused(code)) => {
                self.clients[at].rejections.push(*code);
                Ok(())
            }
            (PendingRequest::Room(name), Outcome::Room { room, .. }) => {
                let known = *self.oracle.known_rooms.entry(name.clone()).or_insert(*room);
                if known == *room { Ok(()) } else { Err(format!("room {name} has two ids: {known} and {room}")) }
            }
            _ => Ok(()),
        }
    }

    fn check_event(&mut self, at: usize, item: &RoomEvent) -> Result<(), String> {
        self.oracle.check_delivered(item)?;
        self.oracle.private_access.check(item.room, &self.clients[at].key, self.oracle.model())?;
        self.coverage.increment("events read");
        let name = &self.clients[at].name;
        let after = |seq: Seq| match seq {
            Seq(0) => Some(Position(1)),
            seq => self.oracle.position_of(item.room, seq).map(Position::next),
        };
        let Some(subscription) = self.clients[at].subscriptions.get(&item.room) else {
            return Err(format!("{name} received an event of room {} without a subscription", item.room));
        };
        let expected = match (subscription.next, subscription.from) {
            (Some(next), _) => Some(next),
            (None, StartAt::Position(position)) => Some(position),
            (None, StartAt::AfterSeq(seq)) => after(seq),
            (None, StartAt::After(lamport)) => Some(self.oracle.position_after(item.room, lamport)),
            (None, StartAt::Last(_) | StartAt::Time(_) | StartAt::Ago(_)) => None,
        };
        let skips = expected.is_some_and(|expected| {
            let skipped = self.oracle.skipped(item.room, expected, item.position);
            // No gap is reported if only non-message events were trimmed, or if the read uses `StartAt::After`.
            let may_be_gone = subscription.next.is_none() && matches!(subscription.from, StartAt::After(_));
            expected != item.position && skipped != Some(false) && !(may_be_gone && skipped.is_some())
        });
        if skips {
            return Err(format!(
                "{name} received an event of room {} at {}, expected {expected:?}",
                item.room, item.position
            ));
        }
        let client = &mut self.clients[at];
        if let Some(subscription) = client.subscriptions.get_mut(&item.room) {
            subscription.next = Some(item.position.next());
        }
        if client.scripted {
            let text = match &item.what {
                EventKind::Message(text) => text.to_string(),
                other => format!("({other:?})"),
            };
            client.lines.push((item.room, text));
        }
        Ok(())
    }

    /// Checks a reported gap: every event in it must have been trimmed.
    fn check_gap(&mut self, at: usize, room: RoomId, (first, last): (Position, Position)) -> Result<(), String> {
        let name = &self.clients[at].name;
        let Some(subscription) = self.clients[at].subscriptions.get(&room) else {
            return Err(format!("{name} received a gap in room {room} without a subscription"));
        };
        let due = match (subscription.next, subscription.from) {
            (Some(next), _) => next,
            (None, StartAt::Position(position)) => position,
            (None, StartAt::AfterSeq(seq)) if seq > Seq(0) => {
                self.oracle.position_of(room, seq).map_or(Position(1), Position::next)
            }
            (None, StartAt::AfterSeq(_)) => Position(1),
            // The start position of these reads is unknown, so accept any.
            (None, StartAt::Last(_) | StartAt::After(_) | StartAt::Time(_) | StartAt::Ago(_)) => {
                Position(first.0.max(1))
            }
        };
        if first != Position(0) && first != due {
            return Err(format!("{name} received a gap in room {room} starting at {first}, expected {due}"));
        }
        if self.oracle.skipped(room, due, last.next()).is_none() {
            return Err(format!("{name} received a gap in room {room} up to {last}, which includes retained events"));
        }
        if let Some(subscription) = self.clients[at].subscriptions.get_mut(&room) {
            subscription.next = Some(last.next());
        }
        Ok(())
    }

    fn check_read_end(&mut self, at: usize, room: RoomId, fresh: bool) -> Result<(), String> {
        let client = &mut self.clients[at];
        client.ended.push((room, fresh));
        let Some(subscription) = client.subscriptions.remove(&room) else {
            return Err(format!("{} reached the end of room {room} without a subscription", client.name));
        };
        self.coverage.increment(if fresh { "fresh reads" } else { "stale reads" });
        let shown = subscription.next.map_or(Position(0), Position::previous);
        let began = match subscription.from {
            StartAt::Position(position) => position,
            _ => Position(1),
        };
        match subscription.acked {
            // Trimmed events are not delivered, and a read of the last N events reports no gap.
            Some(acked)
                if fresh
                    && began <= acked
                    && shown < acked
                    && self.oracle.skipped(room, shown.next(), acked.next()).is_none() =>
            {
                Err(format!(
                    "{} was acknowledged at {acked} in room {room} before the read by {}, which ended at \
                         {shown}",
                    "a message", client.name
                ))
            }
            _ => Ok(()),
        }
    }
}
