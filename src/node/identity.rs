//! Authentication and authorization of connections. Every request is checked here before it is handled.

use super::Node;
use super::auth_mode::AuthPolicy;
use super::availability::QuorumContact;
use super::connections::Caller;
use super::rejections::Rejections;
use super::revocation::StreamKeys;
use super::secret_proofs::FailedProofs;
use crate::chat::Room;
use crate::chat::accounts::Principal;
use crate::chat::authorization::{Permission, RoomRef, authorize};
use crate::chat::command::KeyId;
use crate::model::{AuthMode, ErrorCode, Operation};
use crate::protocol::Codec;
use crate::types::{AccountId, ConnId, Origin, RoomId, SessionId};

pub const BANNED_MESSAGE: &str = "connections from your network are banned; contact a cluster administrator";

/// The part of access control that is local to this server.
#[derive(Clone, Debug, Default)]
pub(super) struct AccessControl {
    pub mode: AuthPolicy,
    pub streams: StreamKeys,
    pub rejections: Rejections,
    pub failed_proofs: FailedProofs,
    pub contact: QuorumContact,
}

impl Node {
    /// Enforces access changes that no request triggered, such as a key expiring, on open connections. Runs before
    /// anything is delivered.
    pub(super) fn enforce_access(&mut self) {
        self.enforce_auth();
        self.track_quorum_contact();
        if self.access.streams.is_due(self.now) {
            self.end_revoked_streams();
        }
    }

    /// Returns whether the connection carries HTTP requests, directly or as a proxy session.
    pub(super) fn is_http(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, None | Some(Codec::Web(_))))
    }

    /// Returns the `auth` mode that applies to a connection. An invalid token never falls back to guest access, even on
    /// an open cluster. Over HTTP, every key is treated as a token.
    fn auth_on(&self, conn: ConnId, principal: Principal<'_>) -> AuthMode {
        let is_invalid_token = |key| self.state.accounts().is_revoked_or_expired_token(&key, self.now.wall_ms);
        if principal == Principal::Guest && (self.is_http(conn) || self.key_of(conn).is_some_and(is_invalid_token)) {
            AuthMode::Closed
        } else {
            self.auth()
        }
    }

    /// Checks an operation against this server's effective `auth` mode. The state machine cannot do this, because it
    /// knows only the replicated mode.
    pub(super) fn check_local_auth(
        &self,
        conn: ConnId,
        session: SessionId,
        operation: &Operation<'_>,
    ) -> Result<(), ErrorCode> {
        if self.auth() <= self.state.auth() && (self.state.accounts().is_unused() || !self.is_http(conn)) {
            return Ok(());
        }
        let Some(session) = self.state.session(session) else { return Ok(()) };
        let principal = self.state.accounts().principal(&session.key, self.now.wall_ms);
        let auth = self.auth_on(conn, principal);
        match (principal, operation) {
            _ if auth == AuthMode::Open => Ok(()),
            (_, Operation::Leave { .. } | Operation::Close) => Ok(()),
            (Principal::Guest, _) => Err(ErrorCode::LoginNeeded),
            (Principal::Account(account, _), Operation::Rename { name }) => {
                if name.folded == account.name.folded {
                    Ok(())
                } else {
                    Err(ErrorCode::NotPermitted)
                }
            }
            (Principal::Account(account, _), _) if account.name.folded != session.name.folded => {
                Err(ErrorCode::WrongName)
            }
            _ => Ok(()),
        }
    }

    /// Checks that the key may have a session on this connection.
    pub(super) fn authorize_session(&self, conn: ConnId, key: &KeyId) -> Result<(), ErrorCode> {
        let principal = self.state.accounts().principal(key, self.now.wall_ms);
        authorize(self.auth_on(conn, principal), principal, Permission::OpenSession)
    }

    /// Returns the network that a connection comes from.
    pub(super) fn origin_of(&self, conn: ConnId) -> Origin {
        self.connections.get(conn).map_or(Origin(0), |connection| connection.origin)
    }

    /// Returns whether the client's network is banned.
    #[must_use]
    pub fn is_banned(&self, origin: Origin) -> bool {
        !origin.is_cluster_token() && self.state.bans().is_banned(origin, self.now.wall_ms)
    }

    /// Returns the account that a connection authenticates as. Returns early if the cluster has no accounts, which is
    /// the common case.
    #[must_use]
    pub fn account_on(&self, conn: ConnId) -> Option<AccountId> {
        if self.state.accounts().is_unused() {
            return None;
        }
        match self.principal_of(conn) {
            Principal::Account(account, _) => Some(account.id),
            Principal::Operator | Principal::Proxy | Principal::Guest => None,
        }
    }

    /// Returns the key that a connection authenticates with.
    pub(super) fn key_of(&self, conn: ConnId) -> Option<KeyId> {
        let connection = self.connections.get(conn)?;
        match (&connection.caller, &connection.bound) {
            (Some(caller), _) => match **caller {
                Caller::Key(key) => Some(key),
                Caller::Operator | Caller::OperatorChannel => None,
            },
            (None, Some(bound)) => self.state.session(bound.session).map(|session| session.key),
            (None, None) => None,
        }
    }

    fn caller_of(&self, conn: ConnId) -> Option<Caller> {
        self.connections.get(conn)?.caller.as_deref().copied()
    }

    pub(super) fn principal_of(&self, conn: ConnId) -> Principal<'_> {
        let connection = self.connections.get(conn);
        if matches!(self.caller_of(conn), Some(Caller::Operator | Caller::OperatorChannel)) {
            return Principal::Operator;
        }
        match (self.key_of(conn), connection.map(|connection| connection.codec)) {
            (Some(key), _) => self.state.accounts().principal(&key, self.now.wall_ms),
            // This is a proxy session or a client that the HTTP API has already authenticated. No other connection can
            // send requests without a hello.
            (None, None | Some(None | Some(Codec::Web(_)))) => Principal::Proxy,
            (None, Some(Some(Codec::Native(_) | Codec::WebUi))) => Principal::Guest,
        }
    }

    pub(super) fn authorize(&self, conn: ConnId, permission: Permission<'_>) -> Result<(), ErrorCode> {
        self.authorizer(conn)(permission)
    }

    /// Returns the permission check of a connection, whose identity is looked up only once.
    fn authorizer(&self, conn: ConnId) -> impl Fn(Permission<'_>) -> Result<(), ErrorCode> {
        let principal = self.principal_of(conn);
        let auth = self.auth_on(conn, principal);
        move |permission| {
            authorize(auth, principal, permission)?;
            // The operator key is a bearer token, which may have been sent in plaintext.
            if permission == Permission::CopyData && self.caller_of(conn) != Some(Caller::OperatorChannel) {
                return Err(ErrorCode::NotPermitted);
            }
            Ok(())
        }
    }

    /// Returns a room if the connection may read it. Returns `None` if the room does not exist or is hidden from the
    /// caller, provided that the caller has some read access.
    ///
    /// # Errors
    /// Returns the reason why the caller may not read the room.
    pub(super) fn room_for(&self, conn: ConnId, room: RoomId) -> Result<Option<&Room>, ErrorCode> {
        let Some(room) = self.state.room(room) else { return self.authorize_any_read(conn).map(|()| None) };
        match self.authorize(conn, Permission::Read(room.into())) {
            Ok(()) => Ok(Some(room)),
            Err(ErrorCode::NoSuchRoom) => self.authorize_any_read(conn).map(|()| None),
            Err(code) => Err(code),
        }
    }

    /// Like [`Node::room_for`], but looks the room up by its case-folded name, as resolved for this caller.
    pub(super) fn room_named_for(&self, conn: ConnId, folded: &str) -> Result<Option<&Room>, ErrorCode> {
        let resolved = self.state.rooms().lookup(self.principal_of(conn), folded);
        let found = resolved.ok().flatten();
        match self.authorize(conn, Permission::Read(found.map_or(RoomRef::named(folded), RoomRef::from))) {
            Ok(())
                if found.is_some()
                    && self.key_of(conn).is_some_and(|key| self.state.may_mean_private_room(&key, folded)) =>
            {
                Err(ErrorCode::LoginNeeded)
            }
            Ok(()) => resolved,
            Err(ErrorCode::NoSuchRoom) => Ok(None),
            Err(code) => Err(code),
        }
    }

    /// Like [`Node::room_for`], for callers that treat a forbidden room like a missing one.
    pub(super) fn readable_room(&self, conn: ConnId, room: RoomId) -> Option<&Room> {
        self.room_for(conn, room).ok().flatten()
    }

    /// Returns the rooms with an id above `after` that a connection may read, in ascending order.
    pub(super) fn readable_rooms(&self, conn: ConnId, after: RoomId) -> impl Iterator<Item = &Room> {
        let is_readable = self.read_filter(conn);
        self.state.rooms().after(after).filter(move |room| is_readable(room))
    }

    /// Returns a function that tells whether the connection may read a room, for requests that check many rooms.
    pub(super) fn read_filter(&self, conn: ConnId) -> impl Fn(&Room) -> bool {
        let authorize = self.authorizer(conn);
        move |room| authorize(Permission::Read(room.into())).is_ok()
    }

    /// Checks that the connection is allowed to read at least some rooms.
    pub(super) fn authorize_any_read(&self, conn: ConnId) -> Result<(), ErrorCode> {
        match self.authorize(conn, Permission::Read(RoomRef::named(""))) {
            // The key is restricted to specific rooms.
            Err(ErrorCode::NotPermitted) => Ok(()),
            other => other,
        }
    }

    /// Handles a change of the `auth` mode. Disconnects clients that are no longer allowed to view cluster information,
    /// so that they reconnect and present a key if they have one.
    pub(super) fn recheck_auth_mode(&mut self) {
        for conn in self.connections.ids() {
            if self.authorize(conn, Permission::ViewCluster).is_err() {
                self.close_with_error(conn, "authentication is now required; log in to continue");
            }
        }
        self.recheck_connections();
    }

    /// Closes connections that subscribe to a room they may no longer read. Their clients learn the reason when they
    /// reconnect.
    fn recheck_subscribers(&mut self) {
        for (conn, room) in self.fanout.subscriptions() {
            self.recheck_subscriber(conn, room);
        }
    }

    /// Changes the identity that a connection authenticates as.
    pub(super) fn set_caller(&mut self, conn: ConnId, caller: Caller) {
        self.connections.identify(conn, caller);
        self.recheck_identity(conn);
    }

    /// Rechecks a connection's subscriptions after its identity has changed, and ties them to its new key.
    pub(super) fn recheck_identity(&mut self, conn: ConnId) {
        let rooms = self.fanout.rooms_of(conn);
        if !rooms.is_empty() {
            self.watch_key(conn);
        }
        if let Some(room) = rooms.into_iter().find(|room| self.readable_room(conn, *room).is_none()) {
            self.recheck_subscriber(conn, room);
        }
    }

    pub(super) fn recheck_subscriber(&mut self, conn: ConnId, room: RoomId) {
        if self.readable_room(conn, room).is_none() {
            self.fanout.forget(conn);
            self.close_with_error(conn, "the read permissions of this connection have changed");
        }
    }

    /// Rechecks all connections: ends streams that lost access, closes connections from banned networks, and notifies
    /// clients whose session was ended.
    pub(super) fn recheck_connections(&mut self) {
        self.watchers.invalidate();
        self.end_revoked_streams();
        // A guest may have logged in since it subscribed.
        for (conn, _) in self.fanout.subscriptions() {
            self.watch_key(conn);
        }
        self.recheck_subscribers();
        for conn in self.connections.ids() {
            if self.is_banned(self.origin_of(conn)) {
                self.close_with_error(conn, BANNED_MESSAGE);
                continue;
            }
            let bound = self.connections.get(conn).and_then(|connection| connection.bound);
            if bound.is_some_and(|bound| self.state.session(bound.session).is_none()) {
                self.end_session(conn);
            }
        }
    }
}
