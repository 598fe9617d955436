//! What clients ask, and how it is answered: sessions, commands, looking around, subscriptions. Questions that must not be answered
//! from the past wait until a majority has confirmed the leader, and until this server has applied what was committed then.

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

/// How long a question that nobody could answer rests before it is asked again.
const ASK_AGAIN: Span = Span::from_ms(250);

/// Rooms in one answer: with the longest names and topics they fill half a frame.
const ROOMS_PER_PAGE: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX + 64);

/// A question whose answer must know everything that was committed when it was asked.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Question {
    Lookup {
        id: u64,
        /// As it is compared.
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
    /// By somebody who may not, as far as this server knows.
    Open(Box<Open>),
    Identify(KeyId),
    Account(Box<Deferred>),
}

/// The questions that wait.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Questions {
    /// For the leader to be confirmed, by the token of the question to the cluster.
    asked: BTreeMap<u64, (ConnId, Question)>,
    /// For this index to be applied.
    confirmed: BTreeMap<(LogIndex, u64), (ConnId, Question)>,
    /// Sessions that a connection wants to go on with, to be asked for again: nobody could confirm a leader. What it wanted last is all that
    /// counts.
    again: BTreeMap<ConnId, (SessionId, [u8; 16])>,
    /// When.
    again_at: Option<Tick>,
    /// Also of cancelled reads for which the cluster still waits.
    slots: ReadSlots,
}

impl Questions {
    /// How many wait to be answered.
    pub fn len(&self) -> usize {
        self.slots.used()
    }

    /// When some are to be asked again.
    pub fn deadline(&self) -> Option<Tick> {
        self.again_at
    }

    /// The connection has said since what it wants of that room. What it wanted before must not come true later: a question that waits may
    /// be answered behind one that was asked after it.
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

/// Returns the id of a request that reads replicated data at once. Lookups and subscriptions may wait for an election
/// first, and are checked when they are answered.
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
            // The door knows how the client is written to: `Input::ClientCame`.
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
                // Balancers and monitors ask the web door, which has tokens of its own.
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
                // Agents without another's key have one that nobody can show.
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
        // Everybody knows that there is a record.
        let is_record = name == RECORD;
        // A question that waits holds no more than a name, however long the one that was asked for.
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
        // A server that is behind doesn't know the newest rooms: that there is none is said only by one who can know. A
        // private room takes the same way, or the speed of the answer would tell of it.
        if until == Until::Now || (!ends && matches!(self.room_for(conn, room), Ok(None))) {
            self.ask_fresh(conn, Question::Subscribe { id, room, from, ends });
        } else {
            self.subscribe(conn, id, room, from, ends, true);
        }
    }

    pub(super) fn gone(&mut self, conn: ConnId) {
        // Whoever it was may come back at another server.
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

    /// Says where the client is. A stranger finds out that there is a cluster, and nothing else.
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

    /// Somebody shows a key without opening a session.
    fn identify(&mut self, conn: ConnId, key: &KeySecret) {
        // Without a secret anybody can compute the operator key, so only a direct local connection may use it.
        let is_trusted = !self.config.secrets.is_empty() || self.origin_of(conn) == Origin(0);
        if is_trusted && auth::is_operator(&self.config.name, &self.config.secrets, &key.0) {
            self.set_caller(conn, Caller::Operator);
            return self.welcome(conn);
        }
        let id = auth::key_id(&key.0);
        // Where there are no accounts it makes no difference.
        let is_plain = self.state.accounts().is_unused() && self.auth() == Auth::Open;
        if is_plain || self.state.accounts().key(&id).is_some() {
            self.set_caller(conn, Caller::Key(id));
            return self.welcome(conn);
        }
        // It may have been given a moment ago, at another server.
        self.ask_fresh(conn, Question::Identify(id));
    }

    pub(super) fn fatal(&mut self, conn: ConnId, text: &str) {
        self.reply(conn, Answer::Fatal { text: text.to_string() });
        self.effects.push_back(Effect::Close(conn));
    }

    /// What was asked or done under that number can't be.
    pub(super) fn refuse(&mut self, conn: ConnId, id: u64, code: Code) {
        self.reply(conn, Answer::Refused { id, code, text: code.to_string() });
    }

    /// The connection doesn't get the session that it wants.
    pub(super) fn refuse_session(&mut self, conn: ConnId, code: Code) {
        self.reply(conn, Answer::OpenRefused { code, text: code.to_string() });
    }

    /// Where clients reach the servers.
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

    /// How this server is.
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

    /// Sends the client to the leader if that is how commands are routed. Whether it did. An agent is at home here, and a page
    /// talks to whichever server it reaches: what they say is forwarded.
    pub(super) fn redirect(&mut self, conn: ConnId) -> bool {
        let codec = self.connections.get(conn).map(|connection| connection.codec);
        let stays = matches!(codec, Some(None | Some(Codec::Page)));
        let leads = self.cluster.role() == ReplicaRole::Leader;
        // A stranger isn't told where the leader is.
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
        // One session at a time: a connection can't fill the table of sessions, which are kept for long.
        let connection = self.connections.get(conn);
        let bound = connection.and_then(|connection| connection.bound.as_ref()).map(|bound| bound.session);
        let has_one = bound.is_some_and(|bound| self.state.session(bound).is_some());
        let opens_another = connection
            .and_then(|connection| connection.opening())
            .is_some_and(|before| before.secret != opening.secret);
        if has_one || opens_another {
            let code = Code::Busy;
            let text =
                "this connection has a session, or is opening one: close it before another is opened".to_string();
            return self.reply(conn, Answer::OpenRefused { code, text });
        }
        self.connections.begin_opening(self.now.tick, conn, opening.clone());
        self.send_open(opening);
    }

    fn send_open(&mut self, opening: Open) {
        self.push_command(&Command::Open(opening));
    }

    /// Goes on with a session that this server knows. Whether it could be told.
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
                // A server that is behind may not know yet that the key has logged in.
                if fresh {
                    self.refuse_session(conn, code);
                }
                return fresh;
            }
            self.bind(conn, session);
            // It has been silent: its name may be near release.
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

    /// The session speaks on this connection from now on.
    pub(super) fn bind(&mut self, conn: ConnId, session: SessionId) {
        let Some(known) = self.state.session(session) else {
            return;
        };
        let (last, name) = (known.last, known.name.shown.to_string());
        if let Some(old) = self.connections.bind(conn, session) {
            self.fatal(old, "the session goes on at another connection");
        }
        // What is known of an earlier session of the connection is said before.
        self.send_acks(conn);
        self.reply(conn, Answer::Opened { session, last, name });
        self.review_identity(conn);
    }

    /// Commands of a connection may be lost: ask the client to send them again.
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

    /// Sends the acknowledgements that were gathered for a connection, in frames that fit.
    pub(super) fn send_acks(&mut self, conn: ConnId) {
        let mut acks = self.acks.remove(&conn).unwrap_or_default();
        while !acks.is_empty() {
            let rest = acks.split_off(acks.len().min(ROOMS_PER_PAGE));
            self.reply(conn, Answer::Acks(std::mem::replace(&mut acks, rest)));
        }
    }

    /// Tells the log which sessions are connected here.
    pub(super) fn touch(&mut self) {
        let sessions: Vec<SessionId> = self.connections.sessions().collect();
        for sessions in sessions.chunks(limits::TOUCH_SESSIONS_MAX) {
            let touch = Command::Server(ServerCommand::Touch { server: self.me, sessions: sessions.to_vec() });
            self.push_command(&touch);
        }
    }

    // --- Questions ------------------------------------------------------------------------------

    pub(super) fn ask_fresh(&mut self, conn: ConnId, question: Question) {
        let user = self.user_of(conn);
        // Who waits for what has been missing for long only waits longer.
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

    /// Asks again what nobody could answer, for those who are still there.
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

    /// Answers the questions for which enough is applied, and all if that has stopped.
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
                // The door has let nobody in for it.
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
                    // Nobody can tell whether the session is one. Ask again; if there is no quorum, the client was told so and tries
                    // elsewhere meanwhile.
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
