//! Dispatches client requests, opens sessions, and answers the queries that need not wait.

use super::connections::Caller;
use super::feature_levels::ACCOUNTS_LEVEL;
use super::queries::FreshQuery;
use super::{CredentialKind, Effect, Node, feature_levels};
use crate::chat::accounts::Principal;
use crate::chat::admission;
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, KeyId, OpenCommand, ServerCommand};
use crate::config::{Routing, ServerConfig};
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{
    AccountRequest, AuthMode, ErrorCode, KeySecret, MessageQuery, Request, Response, Role, RoomInfo, Selection,
    ServerAddress, StatusRow,
};
use crate::protocol::Codec;
use crate::protocol::wire::{auth, command};
use crate::types::{ConnId, Lamport, Origin, RoomId, ServerId, SessionId};

/// The maximum number of rooms per response. Even with the longest names and topics, a page fills only half a frame.
const ROOMS_PER_PAGE: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX + 64);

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

    fn list_rooms(&mut self, conn: ConnId, id: u64, after: RoomId) {
        if let Err(code) = self.authorize_any_read(conn) {
            return self.reject(conn, id, code);
        }
        let rooms = self.readable_rooms(conn, after);
        let mut rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE + 1).map(|room| self.room_info(conn, room)).collect();
        let more = rooms.len() > ROOMS_PER_PAGE;
        rooms.truncate(ROOMS_PER_PAGE);
        self.reply(conn, Response::Rooms { id, rooms, more });
    }

    fn list_own_rooms(&mut self, conn: ConnId, id: u64) {
        let rooms = self.account_on(conn).into_iter().flat_map(|account| self.state.rooms_of(account));
        let rooms = rooms.filter(|room| self.readable_room(conn, room.id).is_some());
        let rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE).map(|room| self.room_info(conn, room)).collect();
        self.reply(conn, Response::Rooms { id, rooms, more: false });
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

    pub(super) fn open_session(&mut self, conn: ConnId, opening: OpenCommand) {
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
    pub(super) fn attach(&mut self, conn: ConnId, session: SessionId, secret: [u8; 16], fresh: bool) -> bool {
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
            self.end_session(conn);
        }
    }

    /// Tells a client that its session no longer exists, after the acknowledgements that it is still owed.
    pub(super) fn end_session(&mut self, conn: ConnId) {
        self.connections.forget_session(conn);
        self.send_acks(conn);
        self.reject_session(conn, ErrorCode::NoSuchSession);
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
}
