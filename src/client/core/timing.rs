//! Adapts a client's timeouts to its link: they grow with the round-trip time, and double after they have expired.

use crate::limits;
use crate::types::{Span, Tick};

/// Returns what a timeout adds for a link with this round-trip time.
pub(crate) fn allowance(round_trip: Span) -> Span {
    round_trip.times(limits::TIMEOUT_ROUND_TRIPS).min(limits::CLIENT_ALLOWANCE_MAX)
}

/// Doubles `span` for each of the timeouts, up to a limit.
pub(crate) fn doubled(span: Span, timeouts: u32) -> Span {
    span.times(1 << timeouts.min(limits::CLIENT_DOUBLINGS_MAX)).min(limits::CLIENT_ALLOWANCE_MAX)
}

/// What a client knows about the speed of its connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct LinkTiming {
    /// The latest round-trip times, newest first.
    samples: [Span; limits::ROUND_TRIP_SAMPLES],
    /// The id of the ping that is being timed, and when it was sent.
    ping: Option<(u64, Tick)>,
    /// The number of connections that have gone silent recently.
    timeouts: u32,
    last_timeout: Option<Tick>,
}

impl LinkTiming {
    pub fn on_connected(&mut self, round_trip: Span) {
        self.samples.fill(round_trip);
    }

    pub fn on_ping(&mut self, now: Tick, id: u64) {
        self.ping.get_or_insert((id, now));
    }

    /// Stops timing a ping, because its response is lost or will be read late.
    pub fn forget_ping(&mut self) {
        self.ping = None;
    }

    pub fn on_pong(&mut self, now: Tick, id: u64) {
        if let Some((_, sent)) = self.ping.take_if(|(timed, _)| *timed == id) {
            self.samples.rotate_right(1);
            self.samples[0] = now.since(sent);
        }
    }

    pub fn on_timeout(&mut self, now: Tick) {
        (self.timeouts, self.last_timeout) = (self.timeouts.saturating_add(1), Some(now));
    }

    pub fn forget_old_timeouts(&mut self, now: Tick) {
        if self.last_timeout.is_some_and(|at| now.since(at) >= limits::CLIENT_TIMEOUT_MEMORY) {
            self.timeouts = 0;
        }
    }

    /// Returns whether any connection has ever gone silent.
    pub fn has_timed_out(&self) -> bool {
        self.last_timeout.is_some()
    }

    /// Returns the median, so that one pause of a server does not delay the next failover.
    pub fn round_trip(&self) -> Span {
        let mut sorted = self.samples;
        sorted.sort_unstable();
        sorted[sorted.len() / 2]
    }

    /// Returns what to add to a timeout. Only this part doubles, so that failover on a LAN stays fast.
    pub fn allowance(&self) -> Span {
        doubled(allowance(self.round_trip()), self.timeouts)
    }

    /// Returns the additional silence to tolerate while a file fills the link's queue.
    pub fn transfer_allowance(&self) -> Span {
        self.allowance().times(limits::CLIENT_TRANSFER_ALLOWANCES).min(limits::CLIENT_ALLOWANCE_MAX)
    }
}
