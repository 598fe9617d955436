//! Who speaks on a connection, and what they may. Every request asks here before it is answered.

use super::Node;
use super::connections::Caller;
use crate::chat::Room;
use crate::chat::command::KeyId;
use crate::chat::rights::{Person, Place, Wish, may};
use crate::doors::Codec;
use crate::talk::{Auth, Code};
use crate::types::{AccountId, ConnId, FeatureLevel, Origin, RoomId};

/// From this level on there are accounts.
pub(super) const ACCOUNTS: FeatureLevel = FeatureLevel(5);
/// What somebody hears who comes from where nobody may.
pub const KEPT_OUT: &str = "nobody may connect from your network; ask an administrator of the cluster";

impl Node {
    /// Who may talk without an account: what the cluster has agreed on, or what this server's configuration asks for, if that is stricter.
    /// Nothing can be asked for before every server knows accounts.
    #[must_use]
    pub fn auth(&self) -> Auth {
        if self.state.level() < ACCOUNTS { Auth::Open } else { self.state.auth().max(self.config.chat.auth) }
    }

    /// Whether somebody who speaks with that key may do it.
    pub(super) fn key_may(&self, key: &KeyId, wish: Wish<'_>) -> Result<(), Code> {
        may(self.auth(), self.state.accounts().person(key, self.now.wall_ms), wish)
    }

    /// From where a connection comes.
    pub(super) fn origin_of(&self, conn: ConnId) -> Origin {
        self.connections.get(conn).map_or(Origin(0), |connection| connection.origin)
    }

    /// Whether nobody may connect from there.
    #[must_use]
    pub fn keeps_out(&self, origin: Origin) -> bool {
        self.state.bans().keep_out(origin, self.now.wall_ms)
    }

    /// The account that speaks on a connection. Most clusters have none.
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

    /// The key with which somebody speaks on a connection.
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
            // An agent of this server. Or somebody whom the web door let in; it alone asks without a hello.
            (None, None | Some(None | Some(Codec::Web(_)))) => Person::Agent,
            (None, Some(Some(Codec::Native(_) | Codec::Page))) => Person::Guest,
        }
    }

    pub(super) fn may(&self, conn: ConnId, wish: Wish<'_>) -> Result<(), Code> {
        may(self.auth(), self.person(conn), wish)
    }

    /// A room, for somebody who may read it. One that they may not know of isn't there for them; and one that isn't there may be asked for by whoever
    /// may read any.
    ///
    /// # Errors
    /// Why they may not read it.
    pub(super) fn room_for(&self, conn: ConnId, room: RoomId) -> Result<Option<&Room>, Code> {
        let Some(room) = self.state.room(room) else { return self.may_read_any(conn).map(|()| None) };
        match self.may(conn, Wish::Read(room.into())) {
            Ok(()) => Ok(Some(room)),
            Err(Code::NoSuchRoom) => self.may_read_any(conn).map(|()| None),
            Err(code) => Err(code),
        }
    }

    /// The same of the room that they mean by a name.
    pub(super) fn room_named_for(&self, conn: ConnId, folded: &str) -> Result<Option<&Room>, Code> {
        let found = self.state.room_named(self.account_on(conn), folded);
        match self.may(conn, Wish::Read(found.map_or(Place::named(folded), Place::from))) {
            Ok(()) => Ok(found),
            Err(Code::NoSuchRoom) => Ok(None),
            Err(code) => Err(code),
        }
    }

    /// Whether there may be a room that somebody may read.
    pub(super) fn may_read_any(&self, conn: ConnId) -> Result<(), Code> {
        match self.may(conn, Wish::Read(Place::named(""))) {
            // The key is bound to some rooms.
            Err(Code::NotPermitted) => Ok(()),
            other => other,
        }
    }

    /// Who may talk has changed. Strangers who may not know what they were told before begin anew, and show a key if they have one.
    pub(super) fn admit_anew(&mut self) {
        for conn in self.connections.ids() {
            if self.may(conn, Wish::Look).is_err() {
                self.fatal(conn, "this cluster asks now who you are");
            }
        }
        self.review();
    }

    /// Ends the connections that follow a room without the right to read it. Their clients come again, and are told why.
    pub(super) fn review_readers(&mut self) {
        for (conn, room) in self.fanout.subscriptions() {
            if !matches!(self.room_for(conn, room), Ok(Some(_))) {
                self.fanout.forget(conn);
                self.fatal(conn, "what this connection may read has changed");
            }
        }
    }

    /// Also ends connections from banned networks, and tells clients whose session was ended.
    pub(super) fn review(&mut self) {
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
