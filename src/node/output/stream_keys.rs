//! Tracks the credentials of streams, so that a stream ends when its credential is revoked or expires.
//!
//! Checking permissions is not enough for this: an invalid key counts as a guest, and guests may read public rooms.

use std::collections::BTreeMap;

use crate::chat::command::KeyId;
use crate::node::View;
use crate::types::{ConnId, Now, Span, Tick};

/// The account keys that streams depend on.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct StreamKeys {
    /// The keys of each connection. A connection has several only if it changed its identity between subscriptions.
    by_connection: BTreeMap<ConnId, Vec<KeyId>>,
    /// The earliest expiry of any of the keys, in Unix milliseconds.
    next_expiry_ms: Option<u64>,
}

impl StreamKeys {
    /// Watches the connection's current account key, if it has one.
    pub fn watch(&mut self, view: &View, conn: ConnId) {
        let Some(key) = view.key_of(conn).filter(|key| view.is_valid_key(key)) else { return };
        self.next_expiry_ms = self.next_expiry_ms.into_iter().chain(expiry_ms(view, &key)).min();
        let keys = self.by_connection.entry(conn).or_insert_with(|| vec![key]);
        if !keys.contains(&key) {
            keys.push(key);
        }
    }

    /// Removes and returns the connections that depend on a key that was revoked or has expired.
    pub fn take_revoked(&mut self, view: &View) -> Vec<ConnId> {
        let revoked = self.by_connection.extract_if(.., |_, keys| !keys.iter().all(|key| view.is_valid_key(key)));
        let revoked = revoked.map(|(conn, _)| conn).collect();
        self.next_expiry_ms = self.by_connection.values().flatten().filter_map(|key| expiry_ms(view, key)).min();
        revoked
    }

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

fn expiry_ms(view: &View, key: &KeyId) -> Option<u64> {
    view.state.accounts().key(key).map(|key| key.expires_ms).filter(|expiry_ms| *expiry_ms != 0)
}
