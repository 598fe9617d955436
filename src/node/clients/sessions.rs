//! Opens, attaches and ends the sessions of clients, and asks them to resend what may have been lost.

use crate::chat::admission;
use crate::chat::authorization::Permission;
use crate::chat::command::{Command, KeyId, OpenCommand, SecretHash, ServerCommand};
use crate::config::Routing;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::model::{Ack, ErrorCode, Response};
use crate::node::reads::{FreshQuery, ROOMS_PER_PAGE};
use crate::node::{CredentialKind, Node};
use crate::protocol::Codec;
use crate::protocol::wire::auth;
use crate::types::{ClientSeq, ConnId, FeatureLevel, Lamport, Origin, SessionId};

impl Node {
    pub(in crate::node) fn request_resend_from_all(&mut self) {
        self.view.connections.schedule_resend_all(self.view.now.tick);
        self.retry_due();
    }

    /// Sends resend requests to the clients whose deadline has passed.
    pub(in crate::node) fn retry_due(&mut self) {
        while let Some(conn) = self.view.connections.pop_due(self.view.now.tick) {
            self.request_resend(conn);
        }
    }

    pub(super) fn handle_open(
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
        let connection = self.view.connections.get(conn);
        let is_proxy = connection.is_some_and(|connection| connection.codec.is_none());
        let origin = self.view.origin_of(conn);
        let knows_accounts = self.view.state.level() >= FeatureLevel::ACCOUNTS;
        match admission::fold_user(name) {
            Ok(name) => {
                // Proxy sessions without a user's key get a key id that no client can present.
                let key = if is_proxy && key == [0; 32] { KeyId::PROXY } else { auth::key_id(&key) };
                // A proxy session may reopen without a request.
                if !is_proxy {
                    self.accounts.rejected_tokens.check(&self.view, key);
                }
                let secret = auth::secret_hash(&secret);
                let open = OpenCommand { name, key, secret, lamport, is_guess, origin };
                // A server that has not applied the feature level yet would open the session without its origin.
                let knows_level = knows_accounts || !self.view.is_catching_up();
                if self.view.connections.get(conn).is_some_and(|it| it.opening() == Some(&open)) {
                    // The request that has brought the first post has proposed this command.
                } else if knows_level && self.view.authorize_session(conn, &open.key).is_ok() {
                    self.open_session(conn, open);
                } else {
                    self.start_fresh_query(conn, FreshQuery::Open(open.into()));
                }
            }
            Err(code) => self.reject_session(conn, code),
        }
    }

    /// Rejects a request to open or attach to a session.
    pub(in crate::node) fn reject_session(&mut self, conn: ConnId, code: ErrorCode) {
        self.reply(conn, Response::OpenRefused { code, text: code.to_string() });
    }

    /// Redirects the client to the leader if the routing mode requires it. Returns whether it did. Proxy sessions and
    /// the web UI are never redirected: their commands are forwarded.
    pub(in crate::node) fn redirect(&mut self, conn: ConnId) -> bool {
        let codec = self.view.connections.get(conn).map(|connection| connection.codec);
        let stays = matches!(codec, Some(None | Some(Codec::WebUi)));
        let is_leader = self.view.cluster.role() == ReplicaRole::Leader;
        // Do not reveal the leader's address to an unauthorized client.
        if self.view.config.routing == Routing::Forward
            || is_leader
            || stays
            || self.view.authorize(conn, Permission::FindServers).is_err()
        {
            return false;
        }
        // A server that has missed the leader's join does not have its address yet, and forwards in the meantime.
        let Some(leader) =
            self.view.addresses().into_iter().find(|server| Some(server.id) == self.view.cluster.leader())
        else {
            return false;
        };
        self.reply(conn, Response::Redirect { leader });
        true
    }

    pub(super) fn open_session(&mut self, conn: ConnId, mut opening: OpenCommand) {
        // Make an account use its own name even if only this server's local `auth` mode requires it.
        opening.is_guess |= self.view.auth() > self.view.state.auth();
        if self.view.state.level() < FeatureLevel::ACCOUNTS {
            (opening.is_guess, opening.origin) = (false, Origin(0));
        }
        let found = self.view.state.session_by_secret(&opening.secret).and_then(|id| self.view.state.session(id));
        if let Some(session) = found.filter(|session| session.named && session.key == opening.key) {
            return self.bind(conn, session.id);
        }
        if let Err(code) = self.view.check_session_name(&opening) {
            self.view.connections.end_opening(conn);
            return self.reject_session(conn, code);
        }
        // Allow only one session per connection at a time. Sessions are long-lived, so a single connection could
        // otherwise fill the session table.
        let connection = self.view.connections.get(conn);
        let bound = connection.and_then(|connection| connection.bound.as_ref()).map(|bound| bound.session);
        let has_one = bound.is_some_and(|bound| self.view.state.session(bound).is_some());
        let opens_another = connection
            .and_then(|connection| connection.opening())
            .is_some_and(|before| before.secret != opening.secret);
        if has_one || opens_another {
            let code = ErrorCode::Busy;
            let text =
                "this connection already has a session or is opening one: close it before opening another".to_string();
            return self.reply(conn, Response::OpenRefused { code, text });
        }
        self.view.connections.begin_opening(self.view.now.tick, conn, opening.clone());
        self.send_open(opening);
    }

    fn send_open(&mut self, opening: OpenCommand) {
        self.output.push_command(&Command::Open(opening));
    }

    /// Attaches the connection to an existing session. Returns false if this server cannot decide yet.
    pub(in crate::node) fn attach(&mut self, conn: ConnId, session: SessionId, secret: [u8; 16], fresh: bool) -> bool {
        // Do not attach during log replay, because clients start reading as soon as they have their session.
        // Nor while this server only assumes a quorum after its start, because clients then send what they have queued.
        let assumes_quorum = self.announced == (None, true) && self.view.cluster.leader().is_none();
        if !fresh && (self.view.is_replaying() || assumes_quorum) {
            return false;
        }
        let Some(known) = self.view.state.session(session) else {
            return false;
        };
        if known.secret == auth::secret_hash(&secret) {
            if let Err(code) = self.view.authorize_session(conn, &known.key) {
                // A lagging server may not have applied the login for this key yet, so reject only if the state is up
                // to date.
                if fresh {
                    self.reject_session(conn, code);
                }
                return fresh;
            }
            self.bind(conn, session);
            // The session has been inactive, so its name may be about to be released.
            self.output
                .push_command(&Command::Server(ServerCommand::Touch { server: self.view.me, sessions: vec![session] }));
        } else {
            let is_known = self.view.authorize(conn, Permission::FindServers).is_ok();
            if !is_known {
                // This client gets `NoSuchSession`, which hides the real cause, so record the rejection explicitly.
                self.output.record_rejection(
                    self.view.now.tick,
                    CredentialKind::SessionSecret,
                    Some(self.view.origin_of(conn)),
                );
            }
            self.reject_session(conn, if is_known { ErrorCode::WrongSecret } else { ErrorCode::NoSuchSession });
        }
        true
    }

    /// Responds to the client that waits for this `Open` command. `has_post` says whether its entry had a first post.
    pub(in crate::node) fn on_opened(
        &mut self,
        secret: &SecretHash,
        result: Result<SessionId, ErrorCode>,
        has_post: bool,
    ) {
        let Some(conn) = self.view.connections.conn_of_secret(secret) else { return };
        match result {
            Ok(session) => {
                self.bind(conn, session);
                let seq = ClientSeq(1);
                if let Some(outcome) = self.view.state.outcome(session, seq).filter(|_| has_post) {
                    self.acks.entry(conn).or_default().push(Ack { seq, outcome: outcome.clone() });
                }
            }
            Err(code) => {
                self.view.connections.end_opening(conn);
                self.reject_session(conn, code);
            }
        }
    }

    /// Binds the session to this connection.
    pub(in crate::node) fn bind(&mut self, conn: ConnId, session: SessionId) {
        let Some(known) = self.view.state.session(session) else {
            return;
        };
        let (last, name) = (known.last, known.name.shown.to_string());
        if let Some(old) = self.view.connections.bind(conn, session) {
            self.close_with_error(old, "the session was resumed on another connection");
        }
        // Send the acknowledgements of the connection's previous session first.
        self.send_acks(conn);
        self.reply(conn, Response::Opened { session, last, name });
        self.recheck_identity(conn);
    }

    /// Asks the client to resend its commands, because they may have been lost.
    pub(super) fn request_resend(&mut self, conn: ConnId) {
        let Some(connection) = self.view.connections.get(conn) else { return };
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
        if let Some(known) = self.view.state.session(session) {
            let from = known.last.next();
            self.view.connections.restart(self.view.now.tick, conn, from);
            self.reply(conn, Response::Resend { from });
        } else {
            self.end_session(conn);
        }
    }

    /// Tells a client that its session no longer exists, after the acknowledgements that it is still owed.
    pub(in crate::node) fn end_session(&mut self, conn: ConnId) {
        self.view.connections.forget_session(conn);
        self.send_acks(conn);
        self.reject_session(conn, ErrorCode::NoSuchSession);
    }

    /// Sends the acknowledgements collected for a connection, split to fit into frames.
    pub(in crate::node) fn send_acks(&mut self, conn: ConnId) {
        let mut acks = self.acks.remove(&conn).unwrap_or_default();
        while !acks.is_empty() {
            let rest = acks.split_off(acks.len().min(ROOMS_PER_PAGE));
            self.reply(conn, Response::Acks(std::mem::replace(&mut acks, rest)));
        }
    }

    /// Records in the log which sessions are connected to this server.
    pub(in crate::node) fn touch(&mut self) {
        let sessions: Vec<SessionId> = self.view.connections.sessions().collect();
        for sessions in sessions.chunks(limits::TOUCH_SESSIONS_MAX) {
            let touch = Command::Server(ServerCommand::Touch { server: self.view.me, sessions: sessions.to_vec() });
            self.output.push_command(&touch);
        }
    }
}
