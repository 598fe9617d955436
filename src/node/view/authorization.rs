//! Authentication and authorization of connections. Every request is checked here before it is handled.

use super::View;
use crate::chat::Room;
use crate::chat::accounts::Principal;
use crate::chat::authorization::{Permission, RoomRef, authorize};
use crate::chat::command::{KeyId, OpenCommand};
use crate::model::{AuthMode, ErrorCode, Operation, Privacy, direct_participants, is_direct_name};
use crate::node::view::connections::Caller;
use crate::protocol::Codec;
use crate::types::{AccountId, ConnId, Origin, RoomId, SessionId};

impl View {
    /// Returns whether the connection carries HTTP requests, directly or as a proxy session.
    pub fn is_http(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, None | Some(Codec::Web(_))))
    }

    /// Like [`View::is_http`], but false for a proxy session.
    pub fn is_http_client(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, Some(Codec::Web(_))))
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
    pub fn check_local_auth(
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
    pub fn authorize_session(&self, conn: ConnId, key: &KeyId) -> Result<(), ErrorCode> {
        let principal = self.state.accounts().principal(key, self.now.wall_ms);
        authorize(self.auth_on(conn, principal), principal, Permission::OpenSession)
    }

    /// Checks that a session which would get the requested name does not imitate another user with it.
    pub fn check_session_name(&self, open: &OpenCommand) -> Result<(), ErrorCode> {
        let keeps_name = match self.state.accounts().principal(&open.key, self.now.wall_ms) {
            Principal::Account(..) => !open.is_guess && self.state.auth() == AuthMode::Open,
            principal => principal == Principal::Guest,
        };
        if keeps_name { self.confusables.check_user(&self.state, &open.name) } else { Ok(()) }
    }

    /// Returns the network that a connection comes from.
    pub fn origin_of(&self, conn: ConnId) -> Origin {
        self.connections.get(conn).map_or(Origin(0), |connection| connection.origin)
    }

    /// Returns whether the client's network is banned.
    pub fn is_banned(&self, origin: Origin) -> bool {
        !origin.is_cluster_token() && self.state.bans().is_banned(origin, self.now.wall_ms)
    }

    /// Returns the account that a connection or its bot belongs to. Returns early if the cluster has no accounts, which is
    /// the common case.
    pub fn account_on(&self, conn: ConnId) -> Option<AccountId> {
        if self.state.accounts().is_unused() {
            return None;
        }
        self.principal_of(conn).account_id()
    }

    pub fn is_bot(&self, conn: ConnId) -> bool {
        matches!(self.principal_of(conn), Principal::Bot(..))
    }

    /// Finds one of the account's direct messages. Its name is not a valid room name, and each participant sees another one.
    /// The caller must still authorize the access.
    pub fn direct_message_named(&self, conn: ConnId, name: &str) -> Option<&Room> {
        let account = self.account_on(conn)?;
        let wanted = is_direct_name(name).then(|| direct_participants(name));
        let is_wanted =
            |other: &str| wanted.as_ref().map_or(other == name, |users| direct_participants(other) == *users);
        let mut direct = self.state.rooms_of(account).filter(|room| room.privacy() == Privacy::Direct);
        direct.find(|room| is_wanted(&self.state.room_name(Some(account), room)))
    }

    /// Returns the key that a connection authenticates with.
    pub fn key_of(&self, conn: ConnId) -> Option<KeyId> {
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

    pub fn principal_of(&self, conn: ConnId) -> Principal<'_> {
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

    pub fn authorize(&self, conn: ConnId, permission: Permission<'_>) -> Result<(), ErrorCode> {
        self.authorizer(conn)(permission)
    }

    /// Checks that a connection may see this server's status. That of a server that has not reached its cluster yet
    /// shows only its file, which therefore decides for clients on its machine.
    pub fn authorize_status(&self, conn: ConnId) -> Result<(), ErrorCode> {
        if self.auth_policy.is_assumed && self.cluster.last().index.0 == 0 && self.origin_of(conn) == Origin(0) {
            return authorize(self.file.chat.auth, self.principal_of(conn), Permission::ViewCluster);
        }
        self.authorize(conn, Permission::ViewCluster)
    }

    /// Returns the permission check of a connection, whose identity is looked up only once.
    fn authorizer(&self, conn: ConnId) -> impl Fn(Permission<'_>) -> Result<(), ErrorCode> {
        let principal = self.principal_of(conn);
        let auth = self.auth_on(conn, principal);
        move |permission| {
            authorize(auth, principal, permission)?;
            // The operator key is a bearer token, which may have been sent in plaintext.
            if matches!(permission, Permission::CopyData | Permission::GrantLogin)
                && self.caller_of(conn) != Some(Caller::OperatorChannel)
            {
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
    pub fn room_for(&self, conn: ConnId, room: RoomId) -> Result<Option<&Room>, ErrorCode> {
        let Some(room) = self.state.room(room) else { return self.authorize_any_read(conn).map(|()| None) };
        match self.authorize(conn, Permission::Read(room.into())) {
            Ok(()) => Ok(Some(room)),
            Err(ErrorCode::NoSuchRoom) => self.authorize_any_read(conn).map(|()| None),
            Err(code) => Err(code),
        }
    }

    /// Like [`View::room_for`], but looks the room up by its case-folded name, as resolved for this caller.
    pub fn room_named_for(&self, conn: ConnId, folded: &str) -> Result<Option<&Room>, ErrorCode> {
        let renamed = self
            .key_of(conn)
            .and_then(|key| self.state.rooms().renamed_room(self.state.env(), self.state.accounts(), &key, folded));
        let resolved =
            renamed.map_or_else(|| self.state.rooms().lookup(self.principal_of(conn), folded), |it| Ok(Some(it)));
        let found = resolved.ok().flatten();
        match self.authorize(conn, Permission::Read(found.map_or(RoomRef::named(folded), RoomRef::from))) {
            Ok(())
                if found.is_some()
                    && self.key_of(conn).is_some_and(|key| {
                        self.state.rooms().may_mean_private_room(self.state.env(), self.state.accounts(), &key, folded)
                    }) =>
            {
                Err(ErrorCode::LoginNeeded)
            }
            Ok(()) => resolved,
            Err(ErrorCode::NoSuchRoom) => Ok(None),
            Err(code) => Err(code),
        }
    }

    /// Like [`View::room_for`], for callers that treat a forbidden room like a missing one.
    pub fn readable_room(&self, conn: ConnId, room: RoomId) -> Option<&Room> {
        self.room_for(conn, room).ok().flatten()
    }

    /// Returns the rooms with an id above `after` that a connection may read, in ascending order.
    pub fn readable_rooms(&self, conn: ConnId, after: RoomId) -> impl Iterator<Item = &Room> {
        let is_readable = self.read_filter(conn);
        self.state.rooms().after(after).filter(move |room| is_readable(room))
    }

    /// Returns a function that tells whether the connection may read a room, for requests that check many rooms.
    pub fn read_filter(&self, conn: ConnId) -> impl Fn(&Room) -> bool {
        let authorize = self.authorizer(conn);
        move |room| authorize(Permission::Read(room.into())).is_ok()
    }

    /// Checks that the connection is allowed to read at least some rooms.
    pub fn authorize_any_read(&self, conn: ConnId) -> Result<(), ErrorCode> {
        match self.authorize(conn, Permission::Read(RoomRef::named(""))) {
            // The key is restricted to specific rooms.
            Err(ErrorCode::NotPermitted) if !self.is_bot(conn) => Ok(()),
            other => other,
        }
    }

    pub fn is_native(&self, conn: ConnId) -> bool {
        self.connections.get(conn).is_some_and(|connection| matches!(connection.codec, Some(Codec::Native(_))))
    }

    /// Returns whether the key belongs to an account and has not expired.
    pub fn is_valid_key(&self, key: &KeyId) -> bool {
        self.state.accounts().principal(key, self.now.wall_ms).account_id().is_some()
    }
}
