//! Dispatches client requests: sessions, commands, queries and subscriptions. Queries that must not return stale data
//! use the read index: they wait until a majority has confirmed the leader, and this server has applied everything that
//! was committed at that point.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::accounts::Deferred;
use super::connections::Caller;
use super::fairness::ReadSlots;
use super::identity::ACCOUNTS;
use super::{CredentialKind, Effect, Node, levels};
use crate::chat::accounts::Person;
use crate::chat::command::{Command, KeyId, Open, ServerCommand};
use crate::chat::rights::{RECORD, Wish, may};
use crate::chat::{Room, admission};
use crate::cluster::ReplicaRole;
use crate::config::Routing;
use crate::doors::Codec;
use crate::limits;
use crate::log::ReadFrom;
use crate::talk::{
    AccountAsk, Answer, Ask, Auth, Begin, Code, KeySecret, Name, Role, RoomInfo, ServerAddress, StatusRow, Until,
};
use crate::types::{ConnId, Lamport, LogIndex, Origin, RoomId, Seq, ServerId, SessionId, Span, Tick};
use crate::wire::{auth, command};

/// How long to wait before retrying a query for which no leader could be confirmed.
const ASK_AGAIN: Span = Span::from_ms(250);

/// The number of rooms per response. With the longest names and topics they fill half a frame.
const ROOMS_PER_PAGE: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX + 64);

/// A query whose response must reflect everything that was committed when it arrived.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Question {
    Lookup {
        id: u64,
        /// Case-folded.
        name: Arc<str>,
    },
    Subscribe {
        id: u64,
        room: RoomId,
        from: Begin,
        ends: bool,
    },
    Attach {
        session: SessionId,
        secret: [u8; 16],
    },
    /// An open that this server's possibly stale state does not authorize.
    Open(Box<Open>),
    Identify(KeyId),
    Account(Box<Deferred>),
}

/// The queries that are waiting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Questions {
    /// Waiting for the leader to be confirmed, keyed by the token of the read index request.
    asked: BTreeMap<u64, (ConnId, Question)>,
    /// Waiting for this index to be applied.
    confirmed: BTreeMap<(LogIndex, u64), (ConnId, Question)>,
    /// Attach requests to retry because no leader could be confirmed. Only a connection's latest request is kept.
    again: BTreeMap<ConnId, (SessionId, [u8; 16])>,
    /// When to retry them.
    again_at: Option<Tick>,
    /// Includes canceled reads that the consensus module is still waiting for.
    slots: ReadSlots,
}

impl Questions {
    /// Returns the number of waiting queries.
    pub fn len(&self) -> usize {
        self.slots.used()
    }

    /// Returns when the next retry is due.
    pub fn deadline(&self) -> Option<Tick> {
        self.again_at
    }

    /// Cancels a waiting subscribe that a newer request for the same room supersedes. Otherwise it could complete after
    /// the newer request and override it.
    fn forget_subscribe(&mut self, conn: ConnId, room: RoomId) {
        let is_outdated = |(of, question): &(ConnId, Question)| {
            *of == conn && matches!(question, Question::Subscribe { room: wanted, .. } if *wanted == room)
        };
        self.asked.retain(|_, waiting| !is_outdated(waiting));
        self.cancel_confirmed(is_outdated);
    }

    fn cancel_confirmed(&mut self, is_cancelled: impl Fn(&(ConnId, Question)) -> bool) {
        for ((_, token), _) in self.confirmed.extract_if(.., |_, waiting| is_cancelled(waiting)) {
            self.slots.release(token);
        }
    }
}

/// Returns the id of a request that reads replicated data immediately. Lookups and subscriptions may wait for an
/// election first, and are checked when they complete.
fn immediate_read(ask: &Ask) -> Option<u64> {
    match ask {
        Ask::Rooms { id, .. } | Ask::OwnRooms { id } | Ask::Who { id, .. } | Ask::Search { id, .. } => Some(*id),
        Ask::Account { id, ask, .. } if matches!(**ask, AccountAsk::Keys { .. } | AccountAsk::Administer(_)) => {
            Some(*id)
        }
        _ => None,
    }
}

impl Node {
    pub(super) fn take_ask(&mut self, conn: ConnId, ask: Ask) {
        if immediate_read(&ask).is_some_and(|id| self.refuse_if_stale(conn, id)) {
            return;
        }
        match ask {
            // The protocol layer handles the hello, and reports the codec with `Input::ClientCame`.
            Ask::Hello { .. } => {}
            Ask::Act(act) => {
                let mut bytes = Vec::new();
                command::encode_act(&act, &mut bytes);
                self.take_act(conn, act, &bytes);
            }
            Ask::Open { name, key, secret, lamport, is_guess } => {
                self.handle_open(conn, &name, key, secret, lamport, is_guess)
            }
            Ask::Attach { session, secret } => {
                if self.redirect(conn) {
                    return;
                }
                if !self.attach(conn, session, secret, false) {
                    self.ask_fresh(conn, Question::Attach { session, secret });
                }
            }
            Ask::Lookup { id, name, fresh } => self.handle_lookup(conn, id, &name, fresh),
            Ask::Rooms { id, after } => self.list_rooms(conn, id, after),
            Ask::OwnRooms { id } => self.list_own_rooms(conn, id),
            Ask::Seen { room, seq } => self.seen(conn, room, seq),
            Ask::Search { id, search, before } => self.search(conn, id, &search, before),
            Ask::Who { id, room } => {
                let (users, away) = match self.room_for(conn, room) {
                    Ok(found) => found.map(|room| self.people_in(conn, room)).unwrap_or_default(),
                    Err(code) => return self.refuse(conn, id, code),
                };
                self.reply(conn, Answer::Who { id, users, away });
            }
            Ask::Subscribe { id, room, from, until } => self.handle_subscribe(conn, id, room, from, until),
            Ask::Unsubscribe { room } => {
                self.questions.forget_subscribe(conn, room);
                self.fanout.unsubscribe(conn, room);
            }
            Ask::Status { id } => {
                // Load balancers and monitors use the HTTP API, which has its own tokens.
                if let Err(code) = self.may(conn, Wish::Look) {
                    return self.refuse(conn, id, code);
                }
                let (row, servers) = (self.status_row(conn), self.addresses());
                let cluster = self.config.name.clone();
                self.reply(conn, Answer::Status { id, row, servers, cluster });
            }
            Ask::Ping { id } => self.reply(conn, Answer::Pong { id }),
            Ask::Usage { id } => match self.may(conn, Wish::Look) {
                Ok(()) => self.effects.push_back(Effect::Usage(conn, id)),
                Err(code) => self.refuse(conn, id, code),
            },
            Ask::Past { id, since_ms } => match self.may(conn, Wish::Look) {
                Ok(()) => {
                    let past = self.past(since_ms);
                    self.reply(conn, Answer::Past { id, past });
                }
                Err(code) => self.refuse(conn, id, code),
            },
            Ask::HandOver { id, to } => self.hand_over(conn, id, to),
            Ask::Identify { key } => self.identify(conn, &key),
            Ask::Account { id, once, ask } => self.take_account_ask(conn, id, once, *ask),
        }
    }

    fn handle_open(
        &mut self,
        conn: ConnId,
        name: &str,
        key: [u8; 32],
        secret: [u8; 16],
        lamport: Lamport,
        is_guess: bool,
    ) {
        if self.redirect(conn) {
            return;
        }
        let connection = self.connections.get(conn);
        let is_agent = connection.is_some_and(|connection| connection.codec.is_none());
        let origin = self.origin_of(conn);
        let knows_accounts = self.state.level() >= ACCOUNTS;
        match admission::fold_user(name) {
            Ok(name) => {
                // Proxy sessions without a user's key get a key id that no client can present.
                let key = if is_agent && key == [0; 32] { KeyId::AGENTS } else { auth::key_id(&key) };
                let secret = auth::secret_hash(&secret);
                let mut open = Open { name, key, secret, lamport, is_guess: false, origin: Origin(0) };
                if knows_accounts {
                    // Under a stricter local mode, too, an account uses its own name.
                    open.is_guess = is_guess || self.auth() > self.state.auth();
                    open.origin = origin;
                }
                if self.may_enter(conn, &open.key).is_ok() {
                    self.open_session(conn, open);
                } else {
                    self.ask_fresh(conn, Question::Open(open.into()));
                }
            }
            Err(code) => self.refuse_session(conn, code),
        }
    }

    fn handle_lookup(&mut self, conn: ConnId, id: u64, name: &str, fresh: bool) {
        // The existence of the audit log is public.
        let is_record = name == RECORD;
        // A waiting query stores only a valid name, however long the requested one was.
        let folded = if is_record { Ok(Name::from(RECORD)) } else { admission::fold_room(name) };
        if let Err(code) = self.room_named_for(conn, folded.as_ref().map_or("", |name| &name.folded)) {
            return self.refuse(conn, id, code);
        }
        // An HTTP stream is open from here on, even if it has to wait for its room.
        if fresh && self.is_http(conn) {
            self.watch_key(conn);
        }
        match folded {
            Ok(Name { folded: name, .. }) if fresh => self.ask_fresh(conn, Question::Lookup { id, name }),
            Ok(Name { folded: name, .. }) => self.answer(conn, Question::Lookup { id, name }, true),
            Err(_) => self.reply(conn, Answer::Room { id, room: None, fresh: true }),
        }
    }

    fn list_rooms(&mut self, conn: ConnId, id: u64, after: RoomId) {
        if let Err(code) = self.may_read_any(conn) {
            return self.refuse(conn, id, code);
        }
        let (auth, person) = (self.auth(), self.person(conn));
        let is_shown = |room: &&Room| may(auth, person, Wish::Read((*room).into())).is_ok();
        let rooms = self.state.rooms_after(after).filter(is_shown);
        let mut rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE + 1).map(|room| self.info(conn, room)).collect();
        let more = rooms.len() > ROOMS_PER_PAGE;
        rooms.truncate(ROOMS_PER_PAGE);
        self.reply(conn, Answer::Rooms { id, rooms, more });
    }

    fn list_own_rooms(&mut self, conn: ConnId, id: u64) {
        let rooms = self.account_on(conn).into_iter().flat_map(|person| self.state.rooms_of(person));
        let rooms = rooms.filter(|room| self.may(conn, Wish::Read((*room).into())).is_ok());
        let rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE).map(|room| self.info(conn, room)).collect();
        self.reply(conn, Answer::Rooms { id, rooms, more: false });
    }

    fn handle_subscribe(&mut self, conn: ConnId, id: u64, room: RoomId, from: Begin, until: Until) {
        let ends = until != Until::Forever;
        self.questions.forget_subscribe(conn, room);
        if let Err(code) = self.may_read_any(conn) {
            return self.refuse(conn, id, code);
        }
        // A lagging server does not know the newest rooms, so only an up-to-date one may report a room as missing. A
        // private room takes the same path, or the response time would reveal it.
        if until == Until::Now || (!ends && matches!(self.room_for(conn, room), Ok(None))) {
            self.ask_fresh(conn, Question::Subscribe { id, room, from, ends });
        } else {
            self.subscribe(conn, id, room, from, ends, true);
        }
    }

    pub(super) fn gone(&mut self, conn: ConnId) {
        // The user may reconnect to another server, so propose read markers soon.
        self.marks_at = self.marks_at.min(Some(self.now.tick.after(limits::MARKS_SOON)));
        self.connections.close(conn);
        self.fanout.forget(conn);
        self.acks.remove(&conn);
        self.access.streams.forget(conn);
        self.desk.forget(conn);
        self.questions.cancel_confirmed(|(asker, _)| *asker == conn);
    }

    pub(super) fn come(&mut self, conn: ConnId, codec: Option<Codec>, origin: Origin) {
        self.connections.open(conn, codec, origin);
        self.welcome(conn);
    }

    /// Sends the cluster information. An unauthorized client learns only that there is a cluster.
    fn welcome(&mut self, conn: ConnId) {
        let is_known = self.may(conn, Wish::Look).is_ok();
        let known = |is_known: bool, text: &str| if is_known { text.to_string() } else { String::new() };
        let welcome = Answer::Welcome {
            cluster: known(is_known, &self.config.name),
            server: if is_known { self.me } else { ServerId::UNNAMED },
            servers: if is_known { self.addresses() } else { Vec::new() },
            leader: self.cluster.leader().filter(|_| is_known),
            quorum: self.serves() || self.told.1,
            message_bytes_max: self.config.chat.message_size_max as u32,
            auth: Some(self.auth()),
        };
        self.reply(conn, welcome);
    }

    /// Authenticates a connection with a key, without opening a session.
    fn identify(&mut self, conn: ConnId, key: &KeySecret) {
        // Without a secret anyone can compute the operator key, so only a direct local connection may use it.
        let is_trusted = !self.config.secrets.is_empty() || self.origin_of(conn) == Origin(0);
        if is_trusted && auth::is_operator(&self.config.name, &self.config.secrets, &key.0) {
            self.set_caller(conn, Caller::Operator);
            return self.welcome(conn);
        }
        let id = auth::key_id(&key.0);
        // Without accounts the key makes no difference.
        let is_plain = self.state.accounts().is_unused() && self.auth() == Auth::Open;
        if is_plain || self.state.accounts().key(&id).is_some() {
            self.set_caller(conn, Caller::Key(id));
            return self.welcome(conn);
        }
        // The key may have just been issued through another server.
        self.ask_fresh(conn, Question::Identify(id));
    }

    pub(super) fn fatal(&mut self, conn: ConnId, text: &str) {
        self.reply(conn, Answer::Fatal { text: text.to_string() });
        self.effects.push_back(Effect::Close(conn));
    }

    /// Rejects the request or operation with this id.
    pub(super) fn refuse(&mut self, conn: ConnId, id: u64, code: Code) {
        self.reply(conn, Answer::Refused { id, code, text: code.to_string() });
    }

    /// Rejects a request to open or attach to a session.
    pub(super) fn refuse_session(&mut self, conn: ConnId, code: Code) {
        self.reply(conn, Answer::OpenRefused { code, text: code.to_string() });
    }

    /// Returns the client addresses of all servers.
    pub(super) fn addresses(&self) -> Vec<ServerAddress> {
        let servers = self.config.servers.iter();
        servers
            .map(|server| ServerAddress {
                id: server.id,
                address: server.address(server.client_port),
                ring: server.ring.0,
                heartbeat_port: server.heartbeat_port,
            })
            .collect()
    }

    /// Returns this server's status.
    pub(super) fn status_row(&self, asker: ConnId) -> StatusRow {
        let me = self.config.server(self.me);
        StatusRow {
            id: self.me,
            role: match self.cluster.role() {
                ReplicaRole::Leader => Role::Leader,
                ReplicaRole::Follower => Role::Follower,
                ReplicaRole::Candidate => Role::Candidate,
                ReplicaRole::Learner => Role::Learner,
            },
            leader: self.cluster.leader(),
            term: self.cluster.term().0,
            ring_position: me.map_or(0, |me| me.ring.0),
            uptime_ms: self.now.tick.since(self.started).as_ms(),
            clients: self.connections.clients_beside(asker) as u64,
            messages: self.state.messages(),
            commit: self.cluster.commit().0,
            applied: self.state.applied().0,
            last_log: self.cluster.last().index.0,
            repairing: self.halted.is_some() || self.cluster.is_repairing(),
            address: me.map_or_else(String::new, |me| me.address(me.client_port)),
            level: self.state.level(),
            supports: levels::OURS,
            serves: self.serves(),
            configured_auth: Some(self.config.chat.auth),
        }
    }

    // --- Sessions -------------------------------------------------------------------------------

    /// Redirects the client to the leader if the routing mode requires it. Returns whether it did. Proxy sessions and
    /// the web UI are never redirected: their commands are forwarded.
    pub(super) fn redirect(&mut self, conn: ConnId) -> bool {
        let codec = self.connections.get(conn).map(|connection| connection.codec);
        let stays = matches!(codec, Some(None | Some(Codec::Page)));
        let leads = self.cluster.role() == ReplicaRole::Leader;
        // Do not reveal the leader's address to an unauthorized client.
        if self.config.routing == Routing::Forward || leads || stays || self.may(conn, Wish::Look).is_err() {
            return false;
        }
        let Some(leader) = self.cluster.leader() else {
            return false;
        };
        if let Some(leader) = self.addresses().into_iter().find(|server| server.id == leader) {
            self.reply(conn, Answer::Redirect { leader });
        }
        true
    }

    fn open_session(&mut self, conn: ConnId, opening: Open) {
        let found = self.state.session_by_secret(&opening.secret).and_then(|id| self.state.session(id));
        if let Some(session) = found.filter(|session| session.named && session.key == opening.key) {
            return self.bind(conn, session.id);
        }
        let keeps_name = match self.state.accounts().person(&opening.key, self.now.wall_ms) {
            Person::Account(..) => !opening.is_guess && self.state.auth() == Auth::Open,
            principal => principal == Person::Guest,
        };
        if keeps_name && let Err(code) = self.confusables.check_user(&self.state, &opening.name) {
            self.connections.end_opening(conn);
            return self.refuse_session(conn, code);
        }
        // Allow one session at a time, so that a connection cannot fill the table of long-lived sessions.
        let connection = self.connections.get(conn);
        let bound = connection.and_then(|connection| connection.bound.as_ref()).map(|bound| bound.session);
        let has_one = bound.is_some_and(|bound| self.state.session(bound).is_some());
        let opens_another = connection
            .and_then(|connection| connection.opening())
            .is_some_and(|before| before.secret != opening.secret);
        if has_one || opens_another {
            let code = Code::Busy;
            let text =
                "this connection already has a session or is opening one: close it before opening another".to_string();
            return self.reply(conn, Answer::OpenRefused { code, text });
        }
        self.connections.begin_opening(self.now.tick, conn, opening.clone());
        self.send_open(opening);
    }

    fn send_open(&mut self, opening: Open) {
        self.push_command(&Command::Open(opening));
    }

    /// Attaches the connection to an existing session. Returns false if this server cannot decide yet.
    fn attach(&mut self, conn: ConnId, session: SessionId, secret: [u8; 16], fresh: bool) -> bool {
        // Clients start reading as soon as they have their session.
        if !fresh && self.is_replaying() {
            return false;
        }
        let Some(known) = self.state.session(session) else {
            return false;
        };
        if known.secret == auth::secret_hash(&secret) {
            if let Err(code) = self.may_enter(conn, &known.key) {
                // A lagging server may not know yet that the key has logged in.
                if fresh {
                    self.refuse_session(conn, code);
                }
                return fresh;
            }
            self.bind(conn, session);
            // The session has been inactive, so its name may be about to be released.
            self.push_command(&Command::Server(ServerCommand::Touch { server: self.me, sessions: vec![session] }));
        } else {
            let is_known = self.may(conn, Wish::Look).is_ok();
            if !is_known {
                // The code that this client gets hides the cause.
                self.record_rejection(CredentialKind::SessionSecret, Some(self.origin_of(conn)));
            }
            self.refuse_session(conn, if is_known { Code::WrongSecret } else { Code::NoSuchSession });
        }
        true
    }

    /// Binds the session to this connection.
    pub(super) fn bind(&mut self, conn: ConnId, session: SessionId) {
        let Some(known) = self.state.session(session) else {
            return;
        };
        let (last, name) = (known.last, known.name.shown.to_string());
        if let Some(old) = self.connections.bind(conn, session) {
            self.fatal(old, "the session was resumed on another connection");
        }
        // Send the acknowledgements of the connection's previous session first.
        self.send_acks(conn);
        self.reply(conn, Answer::Opened { session, last, name });
        self.review_identity(conn);
    }

    /// Asks the client to resend, because its commands may be lost.
    pub(super) fn retry(&mut self, conn: ConnId) {
        let Some(door) = self.connections.get(conn) else { return };
        if let Some(opening) = door.opening().cloned() {
            if !self.redirect(conn) {
                self.open_session(conn, opening);
            }
            return;
        }
        let Some(bound) = door.bound.filter(|_| door.waits()) else {
            return;
        };
        let session = bound.session;
        if self.redirect(conn) {
            return;
        }
        if let Some(known) = self.state.session(session) {
            let from = known.last.next();
            self.connections.restart(self.now.tick, conn, from);
            self.reply(conn, Answer::Resend { from });
        } else {
            self.connections.forget_session(conn);
            self.send_acks(conn);
            self.refuse_session(conn, Code::NoSuchSession);
        }
    }

    /// Sends the acknowledgements collected for a connection, split to fit into frames.
    pub(super) fn send_acks(&mut self, conn: ConnId) {
        let mut acks = self.acks.remove(&conn).unwrap_or_default();
        while !acks.is_empty() {
            let rest = acks.split_off(acks.len().min(ROOMS_PER_PAGE));
            self.reply(conn, Answer::Acks(std::mem::replace(&mut acks, rest)));
        }
    }

    /// Records in the log which sessions are connected to this server.
    pub(super) fn touch(&mut self) {
        let sessions: Vec<SessionId> = self.connections.sessions().collect();
        for sessions in sessions.chunks(limits::TOUCH_SESSIONS_MAX) {
            let touch = Command::Server(ServerCommand::Touch { server: self.me, sessions: sessions.to_vec() });
            self.push_command(&touch);
        }
    }

    // --- Queries --------------------------------------------------------------------------------

    pub(super) fn ask_fresh(&mut self, conn: ConnId, question: Question) {
        let user = self.user_of(conn);
        // If the quorum has been missing for a long time, waiting would only delay the response.
        if self.is_quorum_lost() || !self.questions.slots.admits(user) {
            return self.answer(conn, question, false);
        }
        match self.cluster.read(self.now) {
            Some(token) => {
                self.questions.slots.acquire(token, user);
                self.questions.asked.insert(token, (conn, question));
            }
            None => self.answer(conn, question, false),
        }
    }

    /// Retries the attach requests that could not be decided, for connections that are still open.
    pub(super) fn ask_again(&mut self) {
        if self.questions.again_at.is_none_or(|at| self.now.tick < at) {
            return;
        }
        self.questions.again_at = None;
        for (conn, (session, secret)) in std::mem::take(&mut self.questions.again) {
            if self.connections.get(conn).is_some() {
                self.ask_fresh(conn, Question::Attach { session, secret });
            }
        }
    }

    pub(super) fn question_answered(&mut self, token: u64, index: Option<LogIndex>) {
        let Some((conn, question)) = self.questions.asked.remove(&token) else {
            return self.questions.slots.release(token);
        };
        match index {
            Some(index) => {
                self.questions.confirmed.insert((index, token), (conn, question));
            }
            None => {
                self.questions.slots.release(token);
                self.answer(conn, question, false);
            }
        }
    }

    /// Completes the queries whose read index is applied, or all of them if the quorum is lost.
    pub(super) fn answer_questions(&mut self) {
        let lost = self.is_quorum_lost();
        while let Some(first) = self.questions.confirmed.first_entry()
            && (lost || first.key().0 <= self.state.applied())
        {
            let fresh = first.key().0 <= self.state.applied();
            let ((_, token), (conn, question)) = first.remove_entry();
            self.questions.slots.release(token);
            self.answer(conn, question, fresh);
        }
    }

    fn answer(&mut self, conn: ConnId, question: Question, fresh: bool) {
        if self.connections.get(conn).is_none() {
            return;
        }
        match question {
            Question::Lookup { id, .. } if self.refuse_if_stale(conn, id) => {}
            Question::Lookup { id, name } => match self.room_named_for(conn, &name) {
                Ok(found) => {
                    let room = found.map(|room| self.info(conn, room));
                    self.reply(conn, Answer::Room { id, room, fresh });
                }
                Err(code) => self.refuse(conn, id, code),
            },
            Question::Subscribe { id, room, from, ends } => self.subscribe(conn, id, room, from, ends, fresh),
            Question::Open(open) => match self.may_enter(conn, &open.key) {
                Ok(()) => self.open_session(conn, *open),
                Err(_) if !fresh => self.refuse_session(conn, Code::Busy),
                Err(code) => self.refuse_session(conn, code),
            },
            Question::Account(deferred) => self.resume_account_request(*deferred, fresh),
            Question::Identify(key) => {
                let is_of_web = |codec: Option<Codec>| matches!(codec, Some(Codec::Web(_)));
                let codec = self.connections.get(conn).map(|connection| connection.codec);
                // The HTTP API has not authenticated this client in any other way.
                if codec.is_some_and(is_of_web) && self.state.accounts().key(&key).is_none() {
                    return self.refuse(conn, 0, if fresh { Code::LoginNeeded } else { Code::Busy });
                }
                self.set_caller(conn, Caller::Key(key));
                self.welcome(conn);
            }
            Question::Attach { session, secret } => {
                if self.attach(conn, session, secret, fresh) {
                } else if fresh {
                    self.refuse_session(conn, Code::NoSuchSession);
                } else {
                    // It is unknown whether the session exists, so retry. If there is no quorum, the client has been
                    // notified and tries other servers in the meantime.
                    self.questions.again.insert(conn, (session, secret));
                    self.questions.again_at.get_or_insert(self.now.tick.after(ASK_AGAIN));
                }
            }
        }
    }

    fn subscribe(&mut self, conn: ConnId, id: u64, room: RoomId, from: Begin, ends: bool, fresh: bool) {
        if self.refuse_if_stale(conn, id) {
            return;
        }
        let known = match self.room_for(conn, room) {
            Ok(found) => found.map(|room| (room.position, room.seq, Arc::clone(&room.name.shown))),
            Err(code) => return self.refuse(conn, id, code),
        };
        self.reply(conn, Answer::Subscribed { id, room, exists: known.is_some(), fresh });
        let Some((position, seq, name)) = known else { return };
        if self.fanout.subscriptions_beside(conn, room) >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX {
            return self.refuse(conn, id, Code::Busy);
        }
        let Some(codec) = self.connections.get(conn).and_then(|connection| connection.codec) else { return };
        let from = match from {
            Begin::Position(at) => ReadFrom::Position(at),
            Begin::AfterSeq(after) => ReadFrom::AfterSeq(after.min(seq)),
            Begin::After(lamport) => ReadFrom::Since(lamport, 0),
            Begin::Time(time_ms) => ReadFrom::Since(Lamport(0), time_ms),
            Begin::Ago(ms) => ReadFrom::Since(Lamport(0), self.now.wall_ms.saturating_sub(ms)),
            Begin::Last(0) => ReadFrom::Position(position.next()),
            Begin::Last(count) => ReadFrom::AfterSeq(Seq(seq.0.saturating_sub(u64::from(count)))),
        };
        let end = ends.then_some(position);
        self.watch_key(conn);
        self.fanout.subscribe(conn, (room, codec), from, end, (name, position));
    }
}
