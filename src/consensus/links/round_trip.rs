//! Estimates the round trip to a peer.

use std::collections::VecDeque;

use crate::limits;
use crate::types::{Span, Tick};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct RoundTrip {
    samples: VecDeque<Span>,
    /// When the last sample ended.
    sampled_at: Tick,
    median: Option<Span>,
}

impl RoundTrip {
    /// Adds a sample unless it overlaps the previous one, so that a pause counts once however many probes it delays.
    pub fn record(&mut self, sent: Tick, now: Tick) {
        if sent < self.sampled_at {
            return;
        }
        self.sampled_at = now;
        self.samples.push_front(now.since(sent));
        self.samples.truncate(limits::ROUND_TRIP_SAMPLES);
        let mut sorted = Vec::from(self.samples.clone());
        sorted.sort_unstable();
        self.median = Some(sorted[(sorted.len() - 1) / 2]);
    }

    /// Returns the median once outliers cannot decide it.
    pub fn settled(&self) -> Option<Span> {
        self.median.filter(|_| self.samples.len() == limits::ROUND_TRIP_SAMPLES)
    }

    pub fn median(&self) -> Option<Span> {
        self.median
    }
}

/// Returns what a timeout grows by on a link with this round trip.
pub(in crate::consensus) fn allowance(round_trip: Span) -> Span {
    round_trip.times(limits::TIMEOUT_ROUND_TRIPS).min(limits::TIMEOUT_ALLOWANCE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_changes_nothing_but_a_slower_route_does() {
        let mut estimate = RoundTrip::default();
        let mut record = |sent_ms, now_ms| {
            estimate.record(Tick::from_ms(sent_ms), Tick::from_ms(now_ms));
            estimate.median().unwrap().as_ms()
        };
        assert_eq!([0, 1_000, 2_000].map(|sent| record(sent, sent + 10)), [10; 3]);
        assert_eq!([3_000, 4_000, 5_000, 6_000].map(|sent| record(sent, 7_000)), [10; 4]);
        assert_eq!([7_000, 8_000, 9_000].map(|sent| record(sent, sent + 900)), [10, 900, 900]);
    }
}
