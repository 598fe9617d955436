//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `node`.

use crate::metrics::MetricsPage;
use crate::model::{ClusterHistory, RoomEvent, SequencedOperation};
use crate::node::Node;
use crate::node::fanout::{Channel, Fanout, FanoutRead};
use crate::node::rate_limiter::RateLimiter;
use crate::types::{ConnId, Now, Origin, Position, RoomId, Seq};

#[doc(hidden)]
impl Node {
    pub fn figures(&self, metrics: &mut MetricsPage) {
        self.write_metrics(metrics)
    }

    pub fn fullness(&self) -> impl Iterator<Item = (&'static str, f64)> {
        self.fill_levels()
    }

    pub fn keeps_out(&self, origin: Origin) -> bool {
        self.is_banned(origin)
    }

    pub fn past(&self, from_ms: u64) -> ClusterHistory {
        self.cluster_history(from_ms)
    }

    pub fn act(&mut self, now: Now, conn: ConnId, operation: SequencedOperation<'_>, bytes: &[u8]) {
        self.submit_operation(now, conn, operation, bytes)
    }

    pub fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        self.next_delivery(conn)
    }

    pub fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        self.consume_delivery(conn, n)
    }
}

#[doc(hidden)]
impl Fanout {
    pub fn has(&self, room: RoomId) -> bool {
        self.has_subscribers(room)
    }

    pub fn subscriptions_beside(&self, conn: ConnId, room: RoomId) -> usize {
        self.subscriptions_except(conn, room)
    }

    pub fn put_off(&mut self, token: u64, channel: Channel) -> bool {
        self.mark_blocked(token, channel)
    }

    pub fn answer(&mut self, token: u64, channel: Channel, start: Position, before: Seq, events: &[RoomEvent<'_>]) {
        self.complete_read(token, channel, start, before, events)
    }

    pub fn has_news(&self) -> bool {
        self.has_work()
    }

    pub fn taken(&mut self, conn: ConnId, n: usize, rest: &mut Vec<u8>) {
        self.consume(conn, n, rest)
    }

    pub fn next_wanted(&mut self) -> Option<FanoutRead> {
        self.next_read()
    }
}

#[doc(hidden)]
impl<K: Ord> RateLimiter<K> {
    pub fn forgive(&mut self, key: &K) {
        self.reset(key)
    }
}
