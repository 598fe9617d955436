//! Dispatches client requests: sessions, commands, queries and subscriptions. Queries that must not return stale data
//! use the read index: they wait until a majority has confirmed the leader, and this server has applied everything that
//! was committed at that point.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::accounts::DeferredRequest;
use super::connections::Caller;
use super::fairness::ReadSlots;
use super::feature_levels::ACCOUNTS_LEVEL;
use super::{CredentialKind, Effect, Node, feature_levels};
use crate::chat::accounts::Principal;
use crate::chat::admission;
use crate::chat::authorization::{AUDIT_ROOM, Permission};
use crate::chat::command::{Command, KeyId, OpenCommand, ServerCommand};
use crate::config::{Routing, ServerConfig};
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{
    AccountRequest, AuthMode, ErrorCode, EventMark, FileRequest, KeySecret, MemberChange, MessageQuery, Name, Request,
    Response, Role, RoomInfo, Search, Selection, ServerAddress, StartAt, StatusRow, StopAt,
};
use crate::protocol::Codec;
use crate::protocol::wire::{auth, command};
use crate::storage::log::ReadFrom;
use crate::types::{ConnId, Lamport, LogIndex, Origin, RoomId, Seq, ServerId, SessionId, Span, Tick};

/// How long to wait before retrying a query for which no leader could be confirmed.
pub(super) const QUERY_RETRY_INTERVAL: Span = Span::from_ms(250);

/// The maximum number of rooms per response. Even with the longest names and topics, a page fills only half a frame.
const ROOMS_PER_PAGE: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX + 64);

/// A query whose response must reflect everything that was committed when it arrived.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum FreshQuery {
    Lookup {
        id: u64,
        /// The case-folded room name.
        name: Arc<str>,
    },
    Subscribe {
        id: u64,
        room: RoomId,
        from: StartAt,
        ends: bool,
    },
    CheckHistory {
        id: u64,
        mark: EventMark,
    },
    Attach {
        session: SessionId,
        secret: [u8; 16],
    },
    /// A request to open a session that the local state does not authorize. The state may be stale, so the request is
    /// checked again.
    Open(Box<OpenCommand>),
    Identify(KeyId),
    BackupHead {
        id: u64,
    },
    File {
        id: u64,
        request: FileRequest,
    },
    Account(Box<DeferredRequest>),
    ChangeMembers {
        id: u64,
        base: LogIndex,
        change: Box<MemberChange>,
    },
    Alerts {
        id: u64,
        after: (RoomId, Seq),
        watch: bool,
    },
    Inbox {
        id: u64,
        from: StartAt,
        watch: bool,
    },
    NotificationSettings {
        id: u64,
        room: Option<RoomId>,
    },
    Search {
        id: u64,
        search: Box<Search>,
        before: Option<Lamport>,
    },
    Messages {
        id: u64,
        query: MessageQuery,
    },
    Users {
        id: u64,
        /// A case-folded name.
        after: Arc<str>,
    },
}

/// The queries that are waiting for a read index to be confirmed or applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PendingQueries {
    /// Queries waiting for the leader to be confirmed, keyed by the token of the read index request.
    unconfirmed: BTreeMap<u64, (ConnId, FreshQuery)>,
    /// Queries waiting for their read index to be applied, keyed by that index and the token.
    confirmed: BTreeMap<(LogIndex, u64), (ConnId, FreshQuery)>,
    /// Attach requests to retry because no leader could be confirmed. Only a connection's latest request is kept.
    attach_retries: BTreeMap<ConnId, (SessionId, [u8; 16])>,
    /// When to retry them.
    retry_at: Option<Tick>,
    /// The read slots in use. A canceled read keeps its slot while the consensus module is still waiting for it.
    slots: ReadSlots,
}

impl PendingQueries {
    /// Returns the number of waiting queries.
    pub fn len(&self) -> usize {
        self.slots.used()
    }

    /// Returns when the next retry is due.
    pub fn deadline(&self) -> Option<Tick> {
        self.retry_at
    }

    /// Cancels a waiting subscribe that a newer request for the same room supersedes. Otherwise it could complete after
    /// the newer request and override it.
    fn forget_subscribe(&mut self, conn: ConnId, room: RoomId) {
        let is_outdated = |(owner, query): &(ConnId, FreshQuery)| {
            *owner == conn && matches!(query, FreshQuery::Subscribe { room: wanted, .. } if *wanted == room)
        };
        self.unconfirmed.retain(|_, waiting| !is_outdated(waiting));
        self.cancel_confirmed(is_outdated);
    }

    fn cancel_confirmed(&mut self, is_cancelled: impl Fn(&(ConnId, FreshQuery)) -> bool) {
        for ((_, token), _) in self.confirmed.extract_if(.., |_, waiting| is_cancelled(waiting)) {
            self.slots.release(token);
        }
    }
}

/// Returns the request's id if it reads replicated data without waiting, so that staleness must be checked on arrival.
/// Lookups and subscriptions may wait for an election first, and are checked when they complete.
fn immediate_read(request: &Request) -> Option<u64> {
    match request {
        Request::Rooms { id, .. } | Request::OwnRooms { id } | Request::Who { id, .. } => Some(*id),
        Request::Account { id, ask: request, .. }
            if matches!(**request, AccountRequest::Keys { .. } | AccountRequest::Administer(_)) =>
        {
            Some(*id)
        }
        _ => None,
    }
}

impl Node {
    pub(super) fn handle_request(&mut self, conn: ConnId, request: Request) {
        if immediate_read(&request).is_some_and(|id| self.reject_if_stale(conn, id)) {
            return;
        }
        match request {
            // The protocol layer handles the hello, and reports the codec with `Input::ClientCame`.
            Request::Hello { .. } => {}
            Request::Act(operation) => {
                let mut bytes = Vec::new();
                command::encode_operation(&operation, &mut bytes);
                self.handle_operation(conn, operation, &bytes);
            }
            Request::Open { name, key, secret, lamport, is_guess } => {
                self.handle_open(conn, &name, key, secret, lamport, is_guess)
            }
            Request::Attach { session, secret } => {
                if self.redirect(conn) {
                    return;
                }
                if !self.attach(conn, session, secret, false) {
                    self.start_fresh_query(conn, FreshQuery::Attach { session, secret });
                }
            }
            Request::Lookup { id, name, fresh } => self.handle_lookup(conn, id, &name, fresh),
            Request::Rooms { id, after } => self.list_rooms(conn, id, after),
            Request::OwnRooms { id } => self.list_own_rooms(conn, id),
            Request::Seen { room, seq } => self.record_read_marker(conn, room, seq),
            Request::Search { id, search, before } => self.request_search(conn, id, search, before),
            Request::Messages { id, query: MessageQuery { selection: Selection::Numbers(numbers), .. } }
                if numbers.len() > limits::MESSAGES_PER_PAGE =>
            {
                let text = format!("cannot read more than {} messages at once", limits::MESSAGES_PER_PAGE);
                self.reply(conn, Response::Refused { id, code: ErrorCode::Malformed, text });
            }
            Request::Messages { id, query } => self.start_fresh_query(conn, FreshQuery::Messages { id, query }),
            Request::Users { id, after } => {
                let after = admission::fold_user(&after).map_or("".into(), |name| name.folded);
                self.start_fresh_query(conn, FreshQuery::Users { id, after });
            }
            Request::Who { id, room } => {
                let (users, away) = match self.room_for(conn, room) {
                    Ok(found) => found.map(|room| self.members_by_presence(conn, room)).unwrap_or_default(),
                    Err(code) => return self.reject(conn, id, code),
                };
                self.reply(conn, Response::Who { id, users, away });
            }
            Request::Subscribe { id, room, from, until } => self.handle_subscribe(conn, id, room, from, until),
            Request::Unsubscribe { room } => {
                self.queries.forget_subscribe(conn, room);
                self.continuity.forget_subscribe(conn, room);
                self.fanout.unsubscribe(conn, room);
            }
            Request::WatchCluster => self.watch_cluster(conn),
            Request::CheckHistory { id, mark } => self.check_history(conn, id, mark, None),
            Request::Status { id } => {
                // Load balancers and monitors use the HTTP API, which has its own tokens.
                if let Err(code) = self.authorize(conn, Permission::ViewCluster) {
                    return self.reject(conn, id, code);
                }
                let (row, servers) = (self.status_row(conn), self.addresses());
                let cluster = self.config.name.clone();
                self.reply(conn, Response::Status { id, row, servers, cluster });
            }
            Request::Ping { id } => self.reply(conn, Response::Pong { id }),
            Request::Usage { id } => match self.authorize(conn, Permission::ViewCluster) {
                Ok(()) => self.effects.push_back(Effect::Usage(conn, id)),
                Err(code) => self.reject(conn, id, code),
            },
            Request::Past { id, since_ms } => match self.authorize(conn, Permission::ViewCluster) {
                Ok(()) => {
                    let past = self.cluster_history(since_ms);
                    self.reply(conn, Response::Past { id, past });
                }
                Err(code) => self.reject(conn, id, code),
            },
            Request::HandOver { id, to } => self.transfer_leadership(conn, id, to),
            Request::Backup { id, request } => self.handle_backup_request(conn, id, request),
            Request::File { id, request } => self.handle_file_request(conn, id, request, None),
            Request::Members { id } => self.list_members(conn, id),
            Request::ChangeMembers { id, base, change } => self.request_member_change(conn, id, base, change),
            Request::Identify { key } => self.identify(conn, &key),
            Request::Account { id, once, ask: request } => self.receive_account_request(conn, id, once, *request),
            Request::Alerts { id, after, watch } => {
                self.start_fresh_query(conn, FreshQuery::Alerts { id, after, watch })
            }
            Request::Inbox { id, from, watch } => self.start_fresh_query(conn, FreshQuery::Inbox { id, from, watch }),
            Request::NotificationSettings { id, room } => {
                self.start_fresh_query(conn, FreshQuery::NotificationSettings { id, room })
            }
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
        let is_proxy = connection.is_some_and(|connection| connection.codec.is_none());
        let origin = self.origin_of(conn);
        let knows_accounts = self.state.level() >= ACCOUNTS_LEVEL;
        match admission::fold_user(name) {
            Ok(name) => {
                // Proxy sessions without a user's key get a key id that no client can present.
                let key = if is_proxy && key == [0; 32] { KeyId::PROXY } else { auth::key_id(&key) };
                let secret = auth::secret_hash(&secret);
                let mut open = OpenCommand { name, key, secret, lamport, is_guess: false, origin: Origin(0) };
                if knows_accounts {
                    // Make an account use its own name even if only this server's local `auth` mode requires it.
                    open.is_guess = is_guess || self.auth() > self.state.auth();
                    open.origin = origin;
                }
                if self.authorize_session(conn, &open.key).is_ok() {
                    self.open_session(conn, open);
                } else {
                    self.start_fresh_query(conn, FreshQuery::Open(open.into()));
                }
            }
            Err(code) => self.reject_session(conn, code),
        }
    }

    fn handle_lookup(&mut self, conn: ConnId, id: u64, name: &str, fresh: bool) {
        // The existence of the audit log is public.
        let is_audit_log = name == AUDIT_ROOM;
        // Validate the name first, so that a waiting query never stores an oversized name.
        let folded = if is_audit_log { Ok(Name::from(AUDIT_ROOM)) } else { admission::fold_room(name) };
        if let Err(code) = self.room_named_for(conn, folded.as_ref().map_or("", |name| &name.folded)) {
            return self.reject(conn, id, code);
        }
        // An HTTP stream counts as open from this point, even if its room does not exist yet, so revoking its key must
        // close it.
        if fresh && self.is_http(conn) {
            self.watch_key(conn);
        }
        match folded {
            Ok(Name { folded: name, .. }) if fresh => self.start_fresh_query(conn, FreshQuery::Lookup { id, name }),
            Ok(Name { folded: name, .. }) => self.complete_query(conn, FreshQuery::Lookup { id, name }, true),
            Err(_) => self.reply(conn, Response::Room { id, room: None, fresh: true }),
        }
    }

    fn list_rooms(&mut self, conn: ConnId, id: u64, after: RoomId) {
        if let Err(code) = self.authorize_any_read(conn) {
            return self.reject(conn, id, code);
        }
        let is_readable = self.read_filter(conn);
        let rooms = self.state.rooms_after(after).filter(move |room| is_readable(room));
        let mut rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE + 1).map(|room| self.room_info(conn, room)).collect();
        let more = rooms.len() > ROOMS_PER_PAGE;
        rooms.truncate(ROOMS_PER_PAGE);
        self.reply(conn, Response::Rooms { id, rooms, more });
    }

    fn list_own_rooms(&mut self, conn: ConnId, id: u64) {
        let rooms = self.account_on(conn).into_iter().flat_map(|account| self.state.rooms_of(account));
        let rooms = rooms.filter(|room| self.authorize(conn, Permission::Read((*room).into())).is_ok());
        let rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE).map(|room| self.room_info(conn, room)).collect();
        self.reply(conn, Response::Rooms { id, rooms, more: false });
    }

    pub(super) fn handle_subscribe(&mut self, conn: ConnId, id: u64, room: RoomId, from: StartAt, until: StopAt) {
        let ends = until != StopAt::Forever;
        self.queries.forget_subscribe(conn, room);
        self.continuity.forget_subscribe(conn, room);
        if let Err(code) = self.authorize_any_read(conn) {
            return self.reject(conn, id, code);
        }
        // A lagging server may not know the newest rooms and events, so catch up before reporting one as missing. Do the
        // same for a hidden private room, because a faster response would reveal that it exists.
        let is_missing = matches!(self.room_for(conn, room), Ok(None)) || self.is_beyond_end(conn, room, from);
        if until == StopAt::Now || (!ends && is_missing) {
            self.start_fresh_query(conn, FreshQuery::Subscribe { id, room, from, ends });
        } else {
            self.subscribe(conn, id, room, from, ends, true);
        }
    }

    pub(super) fn on_client_disconnected(&mut self, conn: ConnId) {
        // The user may reconnect to another server, so propose read markers soon.
        self.read_markers_due =
            self.read_markers_due.min(Some(self.now.tick.after(limits::READ_MARKERS_DISCONNECT_DELAY)));
        self.connections.close(conn);
        self.fanout.forget(conn);
        self.acks.remove(&conn);
        self.access.streams.forget(conn);
        self.pending_auth.forget(conn);
        self.watchers.forget(conn);
        self.continuity.forget(conn);
        self.backups.forget(conn);
        self.files.forget(conn);
        self.members.forget(conn);
        self.queries.cancel_confirmed(|(owner, _)| *owner == conn);
    }

    pub(super) fn on_client_connected(&mut self, conn: ConnId, codec: Option<Codec>, origin: Origin) {
        self.connections.open(conn, codec, origin);
        self.welcome(conn);
    }

    /// Sends the cluster information. For an unauthorized client, the cluster name, servers and leader are left out.
    pub(super) fn welcome(&mut self, conn: ConnId) {
        let is_known = self.authorize(conn, Permission::ViewCluster).is_ok();
        let known = |is_known: bool, text: &str| if is_known { text.to_string() } else { String::new() };
        let welcome = Response::Welcome {
            cluster: known(is_known, &self.config.name),
            server: if is_known { self.me } else { ServerId::UNNAMED },
            servers: if is_known { self.addresses() } else { Vec::new() },
            leader: self.cluster.leader().filter(|_| is_known),
            quorum: self.is_serving() || self.announced.1,
            message_bytes_max: self.config.chat.message_size_max as u32,
            auth: Some(self.auth()),
        };
        self.reply(conn, welcome);
    }

    /// Authenticates a connection with a key, without opening a session.
    fn identify(&mut self, conn: ConnId, key: &KeySecret) {
        // If no cluster secret is configured, anyone can compute the operator key, so accept it only on a direct local
        // connection.
        let is_trusted = !self.config.secrets.is_empty() || self.origin_of(conn) == Origin(0);
        if is_trusted && auth::is_operator(&self.config.name, &self.config.secrets, &key.0) {
            self.set_caller(conn, Caller::Operator);
            return self.welcome(conn);
        }
        let id = auth::key_id(&key.0);
        // Without accounts the key makes no difference.
        let is_plain = self.state.accounts().is_unused() && self.auth() == AuthMode::Open;
        if is_plain || self.state.accounts().key(&id).is_some() {
            self.set_caller(conn, Caller::Key(id));
            return self.welcome(conn);
        }
        // The key may have just been issued through another server.
        self.start_fresh_query(conn, FreshQuery::Identify(id));
    }

    pub(super) fn close_with_error(&mut self, conn: ConnId, text: &str) {
        self.reply(conn, Response::Fatal { text: text.to_string() });
        self.effects.push_back(Effect::Close(conn));
    }

    /// Rejects the request or operation with this id.
    pub(super) fn reject(&mut self, conn: ConnId, id: u64, code: ErrorCode) {
        self.reply(conn, Response::Refused { id, code, text: code.to_string() });
    }

    /// Rejects a request to open or attach to a session.
    pub(super) fn reject_session(&mut self, conn: ConnId, code: ErrorCode) {
        self.reply(conn, Response::OpenRefused { code, text: code.to_string() });
    }

    /// Returns the public client addresses of all servers.
    pub(super) fn addresses(&self) -> Vec<ServerAddress> {
        let servers = self.config.servers.iter();
        servers
            .map(|server| ServerAddress {
                id: server.id,
                address: server.public_client_address(),
                ring: server.ring.0,
                heartbeat_port: server.heartbeat_port,
            })
            .collect()
    }

    /// Returns this server's status.
    pub(super) fn status_row(&self, requester: ConnId) -> StatusRow {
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
            clients: self.connections.clients_except(requester) as u64,
            messages: self.state.messages(),
            commit: self.cluster.commit().0,
            applied: self.state.applied().0,
            last_log: self.cluster.last().index.0,
            repairing: self.halted.is_some() || self.cluster.is_repairing(),
            address: me.map_or_else(String::new, ServerConfig::public_client_address),
            level: self.state.level(),
            supports: feature_levels::SUPPORTED_LEVEL,
            serves: self.is_serving(),
            configured_auth: self.follows_files().then_some(self.file.chat.auth),
            has_untracked_alerts: self.has_untracked_alerts(),
            health: self.server_health().into(),
            web_url: self.config.web_url(self.me).unwrap_or_default().into(),
        }
    }

    // --- Sessions -------------------------------------------------------------------------------

    /// Redirects the client to the leader if the routing mode requires it. Returns whether it did. Proxy sessions and
    /// the web UI are never redirected: their commands are forwarded.
    pub(super) fn redirect(&mut self, conn: ConnId) -> bool {
        let codec = self.connections.get(conn).map(|connection| connection.codec);
        let stays = matches!(codec, Some(None | Some(Codec::WebUi)));
        let is_leader = self.cluster.role() == ReplicaRole::Leader;
        // Do not reveal the leader's address to an unauthorized client.
        if self.config.routing == Routing::Forward
            || is_leader
            || stays
            || self.authorize(conn, Permission::ViewCluster).is_err()
        {
            return false;
        }
        // A server that has missed the leader's join does not have its address yet, and forwards in the meantime.
        let Some(leader) = self.addresses().into_iter().find(|server| Some(server.id) == self.cluster.leader()) else {
            return false;
        };
        self.reply(conn, Response::Redirect { leader });
        true
    }

    fn open_session(&mut self, conn: ConnId, opening: OpenCommand) {
        let found = self.state.session_by_secret(&opening.secret).and_then(|id| self.state.session(id));
        if let Some(session) = found.filter(|session| session.named && session.key == opening.key) {
            return self.bind(conn, session.id);
        }
        let keeps_name = match self.state.accounts().principal(&opening.key, self.now.wall_ms) {
            Principal::Account(..) => !opening.is_guess && self.state.auth() == AuthMode::Open,
            principal => principal == Principal::Guest,
        };
        if keeps_name && let Err(code) = self.confusables.check_user(&self.state, &opening.name) {
            self.connections.end_opening(conn);
            return self.reject_session(conn, code);
        }
        // Allow only one session per connection at a time. Sessions are long-lived, so a single connection could
        // otherwise fill the session table.
        let connection = self.connections.get(conn);
        let bound = connection.and_then(|connection| connection.bound.as_ref()).map(|bound| bound.session);
        let has_one = bound.is_some_and(|bound| self.state.session(bound).is_some());
        let opens_another = connection
            .and_then(|connection| connection.opening())
            .is_some_and(|before| before.secret != opening.secret);
        if has_one || opens_another {
            let code = ErrorCode::Busy;
            let text =
                "this connection already has a session or is opening one: close it before opening another".to_string();
            return self.reply(conn, Response::OpenRefused { code, text });
        }
        self.connections.begin_opening(self.now.tick, conn, opening.clone());
        self.send_open(opening);
    }

    fn send_open(&mut self, opening: OpenCommand) {
        self.push_command(&Command::Open(opening));
    }

    /// Attaches the connection to an existing session. Returns false if this server cannot decide yet.
    fn attach(&mut self, conn: ConnId, session: SessionId, secret: [u8; 16], fresh: bool) -> bool {
        // Do not attach during log replay, because clients start reading as soon as they have their session.
        if !fresh && self.is_replaying() {
            return false;
        }
        let Some(known) = self.state.session(session) else {
            return false;
        };
        if known.secret == auth::secret_hash(&secret) {
            if let Err(code) = self.authorize_session(conn, &known.key) {
                // A lagging server may not have applied the login for this key yet, so reject only if the state is up
                // to date.
                if fresh {
                    self.reject_session(conn, code);
                }
                return fresh;
            }
            self.bind(conn, session);
            // The session has been inactive, so its name may be about to be released.
            self.push_command(&Command::Server(ServerCommand::Touch { server: self.me, sessions: vec![session] }));
        } else {
            let is_known = self.authorize(conn, Permission::ViewCluster).is_ok();
            if !is_known {
                // This client gets `NoSuchSession`, which hides the real cause, so record the rejection explicitly.
                self.record_rejection(CredentialKind::SessionSecret, Some(self.origin_of(conn)));
            }
            self.reject_session(conn, if is_known { ErrorCode::WrongSecret } else { ErrorCode::NoSuchSession });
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
            self.close_with_error(old, "the session was resumed on another connection");
        }
        // Send the acknowledgements of the connection's previous session first.
        self.send_acks(conn);
        self.reply(conn, Response::Opened { session, last, name });
        self.recheck_identity(conn);
    }

    /// Asks the client to resend its commands, because they may have been lost.
    pub(super) fn request_resend(&mut self, conn: ConnId) {
        let Some(connection) = self.connections.get(conn) else { return };
        if let Some(opening) = connection.opening().cloned() {
            if !self.redirect(conn) {
                self.open_session(conn, opening);
            }
            return;
        }
        let Some(bound) = connection.bound.filter(|_| connection.awaits_outcome()) else {
            return;
        };
        let session = bound.session;
        if self.redirect(conn) {
            return;
        }
        if let Some(known) = self.state.session(session) {
            let from = known.last.next();
            self.connections.restart(self.now.tick, conn, from);
            self.reply(conn, Response::Resend { from });
        } else {
            self.connections.forget_session(conn);
            self.send_acks(conn);
            self.reject_session(conn, ErrorCode::NoSuchSession);
        }
    }

    /// Sends the acknowledgements collected for a connection, split to fit into frames.
    pub(super) fn send_acks(&mut self, conn: ConnId) {
        let mut acks = self.acks.remove(&conn).unwrap_or_default();
        while !acks.is_empty() {
            let rest = acks.split_off(acks.len().min(ROOMS_PER_PAGE));
            self.reply(conn, Response::Acks(std::mem::replace(&mut acks, rest)));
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

    /// Resumes an account request once this server has applied everything that is committed.
    pub(super) fn start_account_query(&mut self, conn: ConnId, request: DeferredRequest) {
        self.start_fresh_query(conn, FreshQuery::Account(Box::new(request)));
    }

    pub(super) fn start_fresh_query(&mut self, conn: ConnId, query: FreshQuery) {
        let user = self.user_of(conn);
        // If the quorum has been missing for a long time, waiting would only delay the response.
        if self.is_quorum_lost() || !self.queries.slots.admits(user) {
            return self.complete_query(conn, query, false);
        }
        match self.cluster.read(self.now) {
            Some(token) => {
                self.queries.slots.acquire(token, user);
                self.queries.unconfirmed.insert(token, (conn, query));
            }
            None => self.complete_query(conn, query, false),
        }
    }

    /// Retries the attach requests that could not be decided, for connections that are still open.
    pub(super) fn retry_queries(&mut self) {
        if self.queries.retry_at.is_none_or(|at| self.now.tick < at) {
            return;
        }
        self.queries.retry_at = None;
        for (conn, (session, secret)) in std::mem::take(&mut self.queries.attach_retries) {
            if self.connections.get(conn).is_some() {
                self.start_fresh_query(conn, FreshQuery::Attach { session, secret });
            }
        }
    }

    pub(super) fn on_read_index(&mut self, token: u64, index: Option<LogIndex>) {
        let Some((conn, query)) = self.queries.unconfirmed.remove(&token) else {
            return self.queries.slots.release(token);
        };
        match index {
            Some(index) => {
                self.queries.confirmed.insert((index, token), (conn, query));
            }
            None => {
                self.queries.slots.release(token);
                self.complete_query(conn, query, false);
            }
        }
    }

    /// Completes the queries whose read index is applied, or all of them if the quorum is lost.
    pub(super) fn complete_ready_queries(&mut self) {
        let lost = self.is_quorum_lost();
        while let Some(first) = self.queries.confirmed.first_entry()
            && (lost || first.key().0 <= self.state.applied())
        {
            let fresh = first.key().0 <= self.state.applied();
            let ((_, token), (conn, query)) = first.remove_entry();
            self.queries.slots.release(token);
            self.complete_query(conn, query, fresh);
        }
    }

    fn complete_query(&mut self, conn: ConnId, query: FreshQuery, fresh: bool) {
        if self.connections.get(conn).is_none() {
            return;
        }
        match query {
            FreshQuery::Lookup { id, .. } if self.reject_if_stale(conn, id) => {}
            FreshQuery::Lookup { id, name } => match self.room_named_for(conn, &name) {
                Ok(found) => {
                    let room = found.map(|room| self.room_info(conn, room));
                    self.reply(conn, Response::Room { id, room, fresh });
                }
                Err(code) => self.reject(conn, id, code),
            },
            FreshQuery::Subscribe { id, room, from, ends }
                if (fresh || !ends) && self.is_beyond_end(conn, room, from) =>
            {
                match fresh {
                    true => self.reject(conn, id, ErrorCode::HistoryChanged),
                    false => self.hold_subscription(conn, id, room, from),
                }
            }
            FreshQuery::CheckHistory { id, mark } => self.check_history(conn, id, mark, Some(fresh)),
            FreshQuery::Subscribe { id, room, from, ends } => self.subscribe(conn, id, room, from, ends, fresh),
            FreshQuery::Open(open) => match self.authorize_session(conn, &open.key) {
                Ok(()) => self.open_session(conn, *open),
                Err(_) if !fresh => self.reject_session(conn, ErrorCode::Busy),
                Err(code) => self.reject_session(conn, code),
            },
            FreshQuery::Account(deferred) => self.resume_account_request(*deferred, fresh),
            FreshQuery::ChangeMembers { id, base, change } => {
                self.forward_member_change((conn, id), base, change, fresh)
            }
            FreshQuery::Alerts { id, after, watch } => self.list_alerts(conn, id, after, (watch, fresh)),
            FreshQuery::Inbox { id, from, watch } => self.read_inbox(conn, id, from, (watch, fresh)),
            FreshQuery::NotificationSettings { id, room } => self.send_notification_settings(conn, id, room),
            FreshQuery::Search { id, search, before } => self.search(conn, id, &search, before),
            FreshQuery::Messages { id, query } => self.select_messages(conn, id, query, fresh),
            FreshQuery::Users { id, after } => self.list_users(conn, id, &after),
            FreshQuery::File { id, request } => self.handle_file_request(conn, id, request, Some(fresh)),
            FreshQuery::BackupHead { id } => self.send_backup_head(conn, id, fresh),
            FreshQuery::Identify(key) => {
                let is_http_codec = |codec: Option<Codec>| matches!(codec, Some(Codec::Web(_)));
                let codec = self.connections.get(conn).map(|connection| connection.codec);
                // The HTTP API has not authenticated this client in any other way.
                if codec.is_some_and(is_http_codec) && self.state.accounts().key(&key).is_none() {
                    return self.reject(conn, 0, if fresh { ErrorCode::LoginNeeded } else { ErrorCode::Busy });
                }
                self.set_caller(conn, Caller::Key(key));
                self.welcome(conn);
            }
            FreshQuery::Attach { session, secret } => {
                if self.attach(conn, session, secret, fresh) {
                } else if fresh {
                    self.reject_session(conn, ErrorCode::NoSuchSession);
                } else {
                    // This server cannot tell whether the session exists, so retry later. If there is no quorum, the
                    // client has already been notified and tries other servers in the meantime.
                    self.queries.attach_retries.insert(conn, (session, secret));
                    self.queries.retry_at.get_or_insert(self.now.tick.after(QUERY_RETRY_INTERVAL));
                }
            }
        }
    }

    fn subscribe(&mut self, conn: ConnId, id: u64, room: RoomId, from: StartAt, ends: bool, fresh: bool) {
        if self.reject_if_stale(conn, id) {
            return;
        }
        let known = match self.room_for(conn, room) {
            Ok(found) => found.map(|room| (room.position, room.seq, Arc::clone(&room.name.shown))),
            Err(code) => return self.reject(conn, id, code),
        };
        self.reply(conn, Response::Subscribed { id, room, exists: known.is_some(), fresh });
        let Some((position, seq, name)) = known else { return };
        if self.fanout.subscriptions_except(conn, room) >= limits::SUBSCRIPTIONS_PER_CONNECTION_MAX {
            return self.reject(conn, id, ErrorCode::Busy);
        }
        let Some(codec) = self.connections.get(conn).and_then(|connection| connection.codec) else { return };
        let from = match from {
            StartAt::Position(at) => ReadFrom::Position(at),
            StartAt::AfterSeq(after) => ReadFrom::AfterSeq(after.min(seq)),
            StartAt::After(lamport) => ReadFrom::Since(lamport, 0),
            StartAt::Time(time_ms) => ReadFrom::Since(Lamport(0), time_ms),
            StartAt::Ago(ms) => ReadFrom::Since(Lamport(0), self.now.wall_ms.saturating_sub(ms)),
            StartAt::Last(0) => ReadFrom::Position(position.next()),
            StartAt::Last(count) => ReadFrom::AfterSeq(Seq(seq.0.saturating_sub(u64::from(count)))),
        };
        let end = ends.then_some(position);
        self.watch_key(conn);
        self.fanout.subscribe(conn, (room, codec), from, end, (name, position));
    }
}
