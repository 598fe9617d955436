//! Rechecks the open connections when a credential, a permission or the `auth` mode has changed.

use std::sync::Arc;

use crate::chat::accounts::Principal;
use crate::chat::authorization::Permission;
use crate::config::Secret;
use crate::model::ACCESS_CHANGED;
use crate::node::{Caller, Node, context};
use crate::types::{ConnId, RoomId};

pub const BANNED_MESSAGE: &str = "connections from your network are banned; contact a cluster administrator";

impl Node {
    /// Enforces access changes that no request triggered, such as a key expiring, on open connections. Runs before
    /// anything is delivered.
    pub(in crate::node) fn enforce_access(&mut self) {
        self.enforce_auth();
        self.track_quorum_contact();
        if self.output.streams.is_due(self.view.now) {
            self.end_revoked_streams();
        }
    }

    /// Handles a change of the `auth` mode. Disconnects clients that are no longer allowed to view cluster information,
    /// so that they reconnect and present a key if they have one.
    pub(super) fn recheck_auth_mode(&mut self) {
        for conn in self.view.connections.ids() {
            if self.view.authorize(conn, Permission::FindServers).is_err() {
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
    pub(in crate::node) fn set_caller(&mut self, conn: ConnId, caller: Caller) {
        self.view.connections.identify(conn, caller);
        self.recheck_identity(conn);
    }

    /// Rechecks a connection's subscriptions after its identity has changed, and ties them to its new key.
    pub(in crate::node) fn recheck_identity(&mut self, conn: ConnId) {
        let rooms = self.fanout.rooms_of(conn);
        if !rooms.is_empty() {
            context!(self).watch_key(conn);
        }
        if let Some(room) = rooms.into_iter().find(|room| self.view.readable_room(conn, *room).is_none()) {
            self.recheck_subscriber(conn, room);
        }
    }

    pub(in crate::node) fn recheck_subscriber(&mut self, conn: ConnId, room: RoomId) {
        if self.view.readable_room(conn, room).is_none() {
            self.fanout.forget(conn);
            self.close_with_error(conn, ACCESS_CHANGED);
        }
    }

    /// Rechecks all connections: ends streams that lost access, closes connections from banned networks, and notifies
    /// clients whose session was ended.
    pub(in crate::node) fn recheck_connections(&mut self) {
        self.watchers.invalidate();
        self.end_revoked_streams();
        // A guest may have logged in since it subscribed.
        for (conn, _) in self.fanout.subscriptions() {
            context!(self).watch_key(conn);
        }
        self.recheck_subscribers();
        for conn in self.view.connections.ids() {
            if self.view.is_banned(self.view.origin_of(conn)) {
                self.close_with_error(conn, BANNED_MESSAGE);
                continue;
            }
            let bound = self.view.connections.get(conn).and_then(|connection| connection.bound);
            if bound.is_some_and(|bound| self.view.state.session(bound.session).is_none()) {
                self.end_session(conn);
            }
        }
    }

    pub(super) fn end_revoked_streams(&mut self) {
        for conn in self.output.streams.take_revoked(&self.view) {
            self.end_streams(conn, "the key or token of this connection was revoked or has expired");
        }
    }

    /// Stops delivery to a connection immediately, and closes it.
    pub(in crate::node) fn end_streams(&mut self, conn: ConnId, reason: &str) {
        self.output.streams.forget(conn);
        self.fanout.forget(conn);
        self.close_with_error(conn, reason);
    }

    /// Installs reloaded cluster secrets. If that invalidates an operator key, operators must authenticate again.
    pub(in crate::node) fn replace_secrets(&mut self, secrets: Vec<Secret>) {
        let old = std::mem::replace(&mut Arc::make_mut(&mut self.view.file).secrets, secrets);
        self.refresh_config();
        let new = &self.view.config.secrets;
        if old.is_empty() == new.is_empty() && old.iter().all(|secret| new.contains(secret)) {
            return;
        }
        for conn in self.view.connections.ids() {
            if self.view.principal_of(conn) == Principal::Operator {
                self.end_streams(conn, "the cluster secret has changed: reconnect to authenticate again");
            }
        }
    }
}
