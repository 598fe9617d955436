//! Limits the requests to a destination during a storm, across all of its senders. The order of fields is part of the log and
//! checkpoint formats.

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::{Now, Span, Tick};

/// The higher value is the later one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct StormLimit {
    accepted: u64,
    /// The Unix times of the last accepted requests, newest first, each by the clock of its sender.
    times_ms: [u64; limits::STORM_REQUESTS],
}

impl StormLimit {
    pub fn count(&mut self, now: Now) {
        self.times_ms.rotate_right(1);
        (self.accepted, self.times_ms[0]) = (self.accepted.saturating_add(1), now.wall_ms);
    }

    fn recent_requests(&self, now: Now) -> usize {
        let times_ms = (0..self.accepted).zip(self.times_ms).map(|(_, time_ms)| time_ms);
        times_ms.filter(|time_ms| now.wall_ms.abs_diff(*time_ms) < limits::STORM_WINDOW.as_ms()).count()
    }

    /// During a storm, returns when the next summary may be sent.
    pub fn next_summary(&self, now: Now) -> Option<Tick> {
        // A time in the future comes from a different clock, and must not delay a page.
        let elapsed_ms = now.wall_ms.checked_sub(self.times_ms[0]).unwrap_or(u64::MAX);
        let wait = Span::from_ms(limits::STORM_SUMMARY_INTERVAL.as_ms().saturating_sub(elapsed_ms));
        (self.recent_requests(now) == limits::STORM_REQUESTS).then(|| now.tick.after(wait))
    }

    pub fn holds(&self, now: Now) -> bool {
        self.next_summary(now).is_some_and(|at| now.tick < at)
    }

    /// Returns whether a pause follows the next request, which must therefore stand for everything that is due.
    pub fn is_last_request(&self, now: Now) -> bool {
        self.recent_requests(now) + 1 >= limits::STORM_REQUESTS
    }

    /// Returns whether this many due notifications are sent as one.
    pub fn summarizes(&self, now: Now, due: usize) -> bool {
        due > limits::DELIVERY_BACKLOG_MAX || self.is_last_request(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_storm_holds_for_one_minute_whatever_the_next_senders_clock_reads() {
        let at = |seconds: u64| Now { tick: Tick(0), wall_ms: seconds * 1000 };
        let mut storm = StormLimit::default();
        (0..10).for_each(|_| storm.count(at(5_000)));
        let held: Vec<u64> = (0..10_000).filter(|seconds| storm.holds(at(*seconds))).collect();
        assert_eq!(held, Vec::from_iter(5_000..5_060));
    }
}
