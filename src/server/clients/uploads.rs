//! Holds the readers of large webhook bodies, and limits their number.
//!
//! Clients that are not authenticated yet have slots of their own, one network gets only half of the slots, and a slow
//! client loses its slot as soon as another one needs it.

use std::collections::BTreeMap;

use crate::limits;
use crate::protocol::webhooks::WebhookReader;
use crate::types::{ConnId, Origin};

#[derive(Default)]
pub(super) struct Uploads(BTreeMap<ConnId, Slot>);

struct Slot {
    reader: WebhookReader,
    origin: Origin,
    is_authenticated: bool,
    /// The time after which the client counts as slow, in Unix milliseconds. Every byte postpones it.
    due_ms: u64,
}

impl std::fmt::Debug for Uploads {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl Uploads {
    /// Assigns a slot to a connection. Returns false if there is none.
    pub fn begin(&mut self, conn: ConnId, reader: WebhookReader, client: (Origin, bool), now_ms: u64) -> bool {
        let (origin, is_authenticated) = client;
        let max = if is_authenticated { limits::UPLOADS_MAX } else { limits::UNVERIFIED_UPLOADS_MAX };
        let mut rivals: Vec<_> = self.0.iter().filter(|(_, slot)| slot.is_authenticated == is_authenticated).collect();
        let has_share = rivals.iter().filter(|(_, slot)| slot.origin == origin).count() >= max / 2;
        if has_share || rivals.len() >= max {
            rivals.retain(|(_, slot)| slot.due_ms < now_ms && (!has_share || slot.origin == origin));
            let Some(&(&slowest, _)) = rivals.iter().min_by_key(|(_, slot)| slot.due_ms) else { return false };
            self.0.remove(&slowest);
        }
        self.0.insert(conn, Slot { reader, origin, is_authenticated, due_ms: now_ms + limits::UPLOAD_GRACE.as_ms() });
        true
    }

    /// Records that `bytes` have arrived. Returns the reader, unless the connection has lost its slot.
    pub fn progress(&mut self, conn: ConnId, bytes: usize, now_ms: u64) -> Option<&mut WebhookReader> {
        let slot = self.0.get_mut(&conn)?;
        let earned_ms = (bytes * 1000 / limits::UPLOAD_BYTES_PER_SECOND_MIN) as u64;
        slot.due_ms = (slot.due_ms + earned_ms).min(now_ms + limits::UPLOAD_GRACE.as_ms());
        Some(&mut slot.reader)
    }

    pub fn end(&mut self, conn: ConnId) -> Option<WebhookReader> {
        self.0.remove(&conn).map(|slot| slot.reader)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::webhooks::WebhookSender;

    fn begin(uploads: &mut Uploads, conn: u64, (origin, is_authenticated): (u64, bool), now_ms: u64) -> bool {
        let reader = WebhookReader::new(WebhookSender::Alertmanager, &|_| None, 1000);
        uploads.begin(ConnId(conn), reader, (Origin(origin), is_authenticated), now_ms)
    }

    #[test]
    fn strangers_and_a_single_network_leave_slots_for_others() {
        let mut uploads = Uploads::default();
        assert_eq!((0..50).filter(|n| begin(&mut uploads, *n, (*n, false), 0)).count(), limits::UNVERIFIED_UPLOADS_MAX);
        assert_eq!((50..99).filter(|n| begin(&mut uploads, *n, (7, true), 0)).count(), limits::UPLOADS_MAX / 2);
        assert!(begin(&mut uploads, 100, (8, true), 0));
    }

    #[test]
    fn only_a_slow_client_loses_its_slot() {
        let (mut uploads, max) = (Uploads::default(), limits::UPLOADS_MAX as u64);
        assert!((0..max).all(|n| begin(&mut uploads, n, (n, true), 0)));
        assert!(!begin(&mut uploads, 99, (99, true), 1000));
        // An early burst does not pay for a later trickle.
        uploads.progress(ConnId(1), 50 << 20, 0);
        for now_ms in (1..10).map(|second| second * 1000) {
            for conn in 0..max {
                uploads.progress(ConnId(conn), if conn == 1 { 1000 } else { 1 << 20 }, now_ms);
            }
        }
        assert!(begin(&mut uploads, 99, (99, true), 9000) && !begin(&mut uploads, 98, (98, true), 9000));
        assert!((0..max).all(|conn| uploads.end(ConnId(conn)).is_some() == (conn != 1)));
    }
}
