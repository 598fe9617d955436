//! The connection state for one other server, and when to dial it.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use crate::config::Timing;
use crate::limits;
use crate::types::{ConnId, Span, Tick};

/// Maximum number of distinct dial errors remembered per server, so that each is logged only once.
const LOGGED_ERRORS_MAX: usize = 16;

#[derive(Debug, Default)]
pub(super) struct Peer {
    pub addresses: Vec<SocketAddr>,
    /// Index of the address to dial next.
    pub next: usize,
    /// Whether this server has the lower ring position, and is therefore the first to dial.
    pub dials: bool,
    /// False for a server that is not known as a member. It is never dialed, and is forgotten when its link closes.
    pub is_listed: bool,
    /// The established link.
    pub up: Option<ConnId>,
    /// Whether this server has dialed that link.
    pub is_dialer: bool,
    /// The outgoing link that is being established.
    pub pending: Option<ConnId>,
    /// When the server was last dialed.
    pub last_dial: Tick,
    /// What the timeouts of its links grow by.
    pub allowance: Span,
    /// When a probe last proved that the established link works in both directions.
    pub confirmed_at: Option<Tick>,
    /// Until when dials use small TCP segments.
    small_segments_until: Tick,
    /// The number of dials that have failed since the last link or change of address.
    failures: u32,
    /// Dial errors that have already been logged. Different addresses may fail for different reasons.
    logged_errors: BTreeSet<String>,
}

impl Peer {
    /// Returns the delay before the next dial, which doubles with each failure. The side that dials second starts with
    /// twice the delay, so that the two rarely dial at once.
    pub fn backoff(&self, timing: &Timing) -> Span {
        let doublings = (self.failures + u32::from(!self.dials)).min(16);
        timing.heartbeat_interval.times(1 << doublings).min(limits::DIAL_BACKOFF_MAX.max(timing.heartbeat_interval))
    }

    /// Forgets the established link. If it had stalled, an MTU black hole may be the cause, so the next dials use small segments.
    /// If those fail too, it was an outage.
    pub fn on_link_lost(&mut self, now: Tick, heard: Tick, idle_timeout: Span) {
        self.up = None;
        let stall = now.since(self.confirmed_at.take().unwrap_or(heard));
        if stall.times(3) >= idle_timeout.times(2) {
            self.small_segments_until = now.after(idle_timeout).after(limits::DIAL_BACKOFF_MAX);
        }
    }

    /// Returns whether the last dial uses small TCP segments.
    pub fn has_small_segments(&self) -> bool {
        self.last_dial < self.small_segments_until
    }

    /// Counts a failed dial. Returns whether the reason is new, and should be logged.
    pub fn record_failure(&mut self, reason: &str) -> bool {
        self.failures = self.failures.saturating_add(1).min(u32::BITS);
        if self.logged_errors.len() >= LOGGED_ERRORS_MAX && !self.logged_errors.contains(reason) {
            self.logged_errors.clear();
        }
        self.logged_errors.insert(reason.to_owned())
    }

    pub fn has_failed(&self) -> bool {
        self.failures > 0
    }

    pub fn forget_failures(&mut self) {
        self.failures = 0;
        self.logged_errors.clear();
    }
}
