//! Authentication and authorization of connections. Every request is checked here before it is handled.

use super::Node;
use super::auth_mode::AuthMode;
use super::availability::QuorumContact;
use super::connections::Caller;
use super::rejections::Rejections;
use super::revocation::StreamKeys;
use crate::chat::Room;
use crate::chat::accounts::Person;
use crate::chat::command::KeyId;
use crate::chat::rights::{Place, Wish, may};
use crate::doors::Codec;
use crate::talk::{Act, Auth, Code};
use crate::types::{AccountId, ConnId, FeatureLevel, Origin, RoomId, SessionId};

/// The feature level that introduced accounts.
pub(super) const ACCOUNTS: FeatureLevel = FeatureLevel(5);
/// The error message for a client from a banned network.
pub const KEPT_OUT: &str = "connections from your network are banned; contact a cluster administrator";

/// The part of access control that is local to this server.
#[derive(Clone, Debug, Default)]
pub(super) struct AccessControl {
    pub mode: AuthMode,
    pub streams: StreamKeys,
    pub rejections: Rejections,
    pub contact: QuorumContact,
}

impl Node {
    /// Applies changes that no request triggered to open connections. Runs before anything is delivered.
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

    /// Returns the mode for a connection. An invalid token grants nothing in any mode, and over HTTP every key is a token.
    fn auth_on(&self, conn: ConnId, person: Person<'_>) -> Auth {
        let is_ended = |key| self.state.accounts().is_ended_token(&key, self.now.wall_ms);
        if person == Person::Guest && (self.is_http(conn) || self.key_of(conn).is_some_and(is_ended)) {
            Auth::Closed
        } else {
            self.auth()
        }
    }

    /// Checks an operation against the rules that apply cannot enforce, because it knows only the replicated mode.
    pub(super) fn check_local_auth(&self, conn: ConnId, session: SessionId, act: &Act<'_>) -> Result<(), Code> {
        if self.auth() <= self.state.auth() && (self.state.accounts().is_unused() || !self.is_http(conn)) {
            return Ok(());
        }
        let Some(session) = self.state.session(session) else { return Ok(()) };
        let person = self.state.accounts().person(&session.key, self.now.wall_ms);
        let auth = self.auth_on(conn, person);
        match (person, act) {
            _ if auth == Auth::Open => Ok(()),
            (_, Act::Leave { .. } | Act::Close) => Ok(()),
            (Person::Guest, _) => Err(Code::LoginNeeded),
            (Person::Account(account, _), Act::Rename { name }) => {
                if name.folded == account.name.folded {
                    Ok(())
                } else {
                    Err(Code::NotPermitted)
                }
            }
            (Person::Account(account, _), _) if account.name.folded != session.name.folded => Err(Code::WrongName),
            _ => Ok(()),
        }
    }

    /// Checks that the key may have a session on this connection.
    pub(super) fn may_enter(&self, conn: ConnId, key: &KeyId) -> Result<(), Code> {
        let person = self.state.accounts().person(key, self.now.wall_ms);
        may(self.auth_on(conn, person), person, Wish::Enter)
    }

    /// Returns the network that a connection comes from.
    pub(super) fn origin_of(&self, conn: ConnId) -> Origin {
        self.connections.get(conn).map_or(Origin(0), |connection| connection.origin)
    }

    /// Returns whether the origin is banned.
    #[must_use]
    pub fn keeps_out(&self, origin: Origin) -> bool {
        !origin.is_cluster_token() && self.state.bans().keep_out(origin, self.now.wall_ms)
    }

    /// Returns the account that a connection authenticates as. Most clusters have no accounts.
    #[must_use]
    pub fn account_on(&self, conn: ConnId) -> Option<AccountId> {
        if self.state.accounts().is_unused() {
            return None;
        }
        match self.person(conn) {
            Person::Account(account, _) => Some(account.id),
            Person::Operator | Person::Agent | Person::Guest => None,
        }
    }

    /// Returns the key that a connection authenticates with.
    pub(super) fn key_of(&self, conn: ConnId) -> Option<KeyId> {
        let connection = self.connections.get(conn)?;
        match (&connection.caller, &connection.bound) {
            (Some(caller), _) => match **caller {
                Caller::Key(key) => Some(key),
                Caller::Operator => None,
            },
            (None, Some(bound)) => self.state.session(bound.session).map(|session| session.key),
            (None, None) => None,
        }
    }

    pub(super) fn person(&self, conn: ConnId) -> Person<'_> {
        let connection = self.connections.get(conn);
        if connection.and_then(|connection| connection.caller.as_deref()) == Some(&Caller::Operator) {
            return Person::Operator;
        }
        match (self.key_of(conn), connection.map(|connection| connection.codec)) {
            (Some(key), _) => self.state.accounts().person(&key, self.now.wall_ms),
            // A proxy session, or a client that the HTTP API has authenticated. Only these send requests without a
            // hello.
            (None, None | Some(None | Some(Codec::Web(_)))) => Person::Agent,
            (None, Some(Some(Codec::Native(_) | Codec::Page))) => Person::Guest,
        }
    }

    pub(super) fn may(&self, conn: ConnId, wish: Wish<'_>) -> Result<(), Code> {
        let person = self.person(conn);
        may(self.auth_on(conn, person), person, wish)
    }

    /// Returns a room if the connection may read it. A room that is hidden from the caller is reported as missing
    /// (`None`), and a missing room is not an error for a caller who may read any room.
    ///
    /// # Errors
    /// Returns the reason why the caller may not read the room.
    pub(super) fn room_for(&self, conn: ConnId, room: RoomId) -> Result<Option<&Room>, Code> {
        let Some(room) = self.state.room(room) else { return self.may_read_any(conn).map(|()| None) };
        match self.may(conn, Wish::Read(room.into())) {
            Ok(()) => Ok(Some(room)),
            Err(Code::NoSuchRoom) => self.may_read_any(conn).map(|()| None),
            Err(code) => Err(code),
        }
    }

    /// Like [`Node::room_for`], for the room that a name resolves to for this caller.
    pub(super) fn room_named_for(&self, conn: ConnId, folded: &str) -> Result<Option<&Room>, Code> {
        let resolved = self.state.rooms().lookup(self.person(conn), folded);
        let found = resolved.ok().flatten();
        match self.may(conn, Wish::Read(found.map_or(Place::named(folded), Place::from))) {
            Ok(())
                if found.is_some()
                    && self.key_of(conn).is_some_and(|key| self.state.may_mean_private_room(&key, folded)) =>
            {
                Err(Code::LoginNeeded)
            }
            Ok(()) => resolved,
            Err(Code::NoSuchRoom) => Ok(None),
            Err(code) => Err(code),
        }
    }

    /// Returns the rooms that a connection may read, in ascending order.
    pub(super) fn readable_rooms(&self, conn: ConnId) -> Vec<RoomId> {
        let person = self.person(conn);
        let auth = self.auth_on(conn, person);
        let rooms = self.state.rooms().after(RoomId(0));
        rooms.filter(|room| may(auth, person, Wish::Read((*room).into())).is_ok()).map(|room| room.id).collect()
    }

    /// Checks that the connection is allowed to read at least some rooms.
    pub(super) fn may_read_any(&self, conn: ConnId) -> Result<(), Code> {
        match self.may(conn, Wish::Read(Place::named(""))) {
            // The key is restricted to specific rooms.
            Err(Code::NotPermitted) => Ok(()),
            other => other,
        }
    }

    /// Handles a change of the `auth` mode. Clients that may no longer see the cluster information they were sent are
    /// disconnected, so that they reconnect and present a key if they have one.
    pub(super) fn admit_anew(&mut self) {
        for conn in self.connections.ids() {
            if self.may(conn, Wish::Look).is_err() {
                self.fatal(conn, "authentication is now required; log in to continue");
            }
        }
        self.review();
    }

    /// Closes connections that subscribe to a room they may no longer read. Their clients learn the reason when they
    /// reconnect.
    fn review_readers(&mut self) {
        for (conn, room) in self.fanout.subscriptions() {
            self.review_reader(conn, room);
        }
    }

    /// Changes who a connection authenticates as.
    pub(super) fn set_caller(&mut self, conn: ConnId, caller: Caller) {
        self.connections.identify(conn, caller);
        self.review_identity(conn);
    }

    /// Makes the subscriptions of a connection depend on its new identity.
    pub(super) fn review_identity(&mut self, conn: ConnId) {
        let rooms = self.fanout.rooms_of(conn);
        if !rooms.is_empty() {
            self.watch_key(conn);
        }
        if let Some(room) = rooms.into_iter().find(|room| !matches!(self.room_for(conn, *room), Ok(Some(_)))) {
            self.review_reader(conn, room);
        }
    }

    pub(super) fn review_reader(&mut self, conn: ConnId, room: RoomId) {
        if !matches!(self.room_for(conn, room), Ok(Some(_))) {
            self.fanout.forget(conn);
            self.fatal(conn, "the read permissions of this connection have changed");
        }
    }

    /// Rechecks all connections: ends streams that lost access, closes connections from banned networks, and notifies
    /// clients whose session was ended.
    pub(super) fn review(&mut self) {
        self.end_revoked_streams();
        // A guest may have logged in since it subscribed.
        for (conn, _) in self.fanout.subscriptions() {
            self.watch_key(conn);
        }
        self.review_readers();
        for conn in self.connections.ids() {
            if self.keeps_out(self.origin_of(conn)) {
                self.fatal(conn, KEPT_OUT);
                continue;
            }
            let bound = self.connections.get(conn).and_then(|connection| connection.bound);
            if bound.is_some_and(|bound| self.state.session(bound.session).is_none()) {
                self.connections.forget_session(conn);
                self.send_acks(conn);
                self.refuse_session(conn, Code::NoSuchSession);
            }
        }
    }
}
