//! Ends streams when the credential that opened them is revoked or expires.
//!
//! Checking permissions is not enough for this: an invalid key counts as a guest, and guests may read public rooms.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Node;
use crate::chat::accounts::Principal;
use crate::chat::command::KeyId;
use crate::config::Secret;
use crate::types::{ConnId, Now, Span, Tick};

/// The account keys that streams depend on.
#[derive(Clone, Debug, Default)]
pub(super) struct StreamKeys {
    /// The keys of each connection. A connection has several only if it changed its identity between subscriptions.
    by_connection: BTreeMap<ConnId, Vec<KeyId>>,
    /// The earliest expiry of any of the keys, in Unix milliseconds.
    next_expiry_ms: Option<u64>,
}

impl StreamKeys {
    pub fn forget(&mut self, conn: ConnId) {
        self.by_connection.remove(&conn);
    }

    pub fn deadline(&self, now: Now) -> Option<Tick> {
        // The expiry is chosen by a client, so cap the wait to avoid an overflow when it is converted to microseconds.
        let wait_ms = self.next_expiry_ms?.saturating_sub(now.wall_ms).min(u32::MAX.into());
        Some(now.tick.after(Span::from_ms(wait_ms)))
    }

    pub fn is_due(&self, now: Now) -> bool {
        self.next_expiry_ms.is_some_and(|expiry_ms| expiry_ms <= now.wall_ms)
    }
}

impl Node {
    /// Returns whether the key belongs to an account and has not expired.
    pub(super) fn is_valid_key(&self, key: &KeyId) -> bool {
        matches!(self.state.accounts().principal(key, self.now.wall_ms), Principal::Account(..))
    }

    fn expiry_ms(&self, key: &KeyId) -> Option<u64> {
        self.state.accounts().key(key).map(|key| key.expires_ms).filter(|expiry_ms| *expiry_ms != 0)
    }

    /// Watches the connection's current account key, if it has one, so that the connection is closed when the key is
    /// revoked or expires.
    pub(super) fn watch_key(&mut self, conn: ConnId) {
        let Some(key) = self.key_of(conn).filter(|key| self.is_valid_key(key)) else { return };
        let expiry_ms = self.expiry_ms(&key);
        let streams = &mut self.access.streams;
        streams.next_expiry_ms = streams.next_expiry_ms.into_iter().chain(expiry_ms).min();
        let keys = streams.by_connection.entry(conn).or_insert_with(|| vec![key]);
        if !keys.contains(&key) {
            keys.push(key);
        }
    }

    pub(super) fn end_revoked_streams(&mut self) {
        let watched = self.access.streams.by_connection.iter();
        let revoked = watched.filter(|(_, keys)| !keys.iter().all(|key| self.is_valid_key(key)));
        for conn in revoked.map(|(conn, _)| *conn).collect::<Vec<_>>() {
            self.end_streams(conn, "the key or token of this connection was revoked or has expired");
        }
        let keys = self.access.streams.by_connection.values().flatten();
        self.access.streams.next_expiry_ms = keys.filter_map(|key| self.expiry_ms(key)).min();
    }

    /// Stops delivery to a connection immediately, and closes it.
    pub(super) fn end_streams(&mut self, conn: ConnId, reason: &str) {
        self.access.streams.forget(conn);
        self.fanout.forget(conn);
        self.close_with_error(conn, reason);
    }

    /// Installs reloaded cluster secrets. If that invalidates an operator key, operators must authenticate again.
    pub(super) fn replace_secrets(&mut self, secrets: Vec<Secret>) {
        let old = std::mem::replace(&mut Arc::make_mut(&mut self.file).secrets, secrets);
        self.refresh_config();
        let new = &self.config.secrets;
        if old.is_empty() == new.is_empty() && old.iter().all(|secret| new.contains(secret)) {
            return;
        }
        for conn in self.connections.ids() {
            if self.principal_of(conn) == Principal::Operator {
                self.end_streams(conn, "the cluster secret has changed: reconnect to authenticate again");
            }
        }
    }
}
