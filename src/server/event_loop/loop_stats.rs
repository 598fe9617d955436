//! Statistics on the duration of event loop iterations. Sockets are not polled during an iteration, so the longest
//! iteration is an upper bound on the delay that the loop adds to a request.

use hdrhistogram::Histogram;

use crate::limits::ITERATION_STATS_WINDOW;
use crate::metrics::{DurationHistogram, MetricsPage};
use crate::types::Tick;

/// Longest duration recorded, in microseconds. Longer iterations are clamped to it.
const DURATION_MAX_US: u64 = 60_000_000;
/// Significant digits of the histogram.
const DIGITS: u8 = 2;

/// Iteration durations in the current and the previous time window.
#[derive(Debug)]
pub(in crate::server) struct LoopStats {
    current: Histogram<u64>,
    previous: Histogram<u64>,
    /// When the current window started.
    since: Tick,
    /// Durations of all iterations since startup.
    all: DurationHistogram,
}

impl LoopStats {
    pub fn new() -> LoopStats {
        let empty = || Histogram::new_with_bounds(1, DURATION_MAX_US, DIGITS).expect("the histogram bounds are valid");
        LoopStats { current: empty(), previous: empty(), since: Tick(0), all: DurationHistogram::default() }
    }

    /// Records a finished iteration.
    pub fn record(&mut self, started: Tick, ended: Tick) {
        self.all.observe(ended.since(started));
        if ended.since(self.since) >= ITERATION_STATS_WINDOW {
            std::mem::swap(&mut self.current, &mut self.previous);
            self.current.reset();
            self.since = ended;
        }
        self.current.saturating_record(ended.since(started).0);
    }

    /// Adds the iteration metrics to `page`.
    pub fn write_metrics(&self, page: &mut MetricsPage) {
        page.histogram(
            "syncnet_loop_turn_seconds",
            "Duration of event loop iterations, during which no new input is polled.",
            &self.all,
        );
    }

    /// Returns the 99.9th percentile and the maximum over both windows, in microseconds.
    pub fn p999_and_max(&self) -> (u64, u64) {
        let mut all = self.current.clone();
        if all.add(&self.previous).is_err() {
            // This cannot fail, since both histograms have the same bounds. If it did, the result would cover only the
            // current window.
        }
        (all.value_at_quantile(0.999), all.max())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_percentile_and_maximum_of_recent_iterations() {
        let mut stats = LoopStats::new();
        assert_eq!(stats.p999_and_max(), (0, 0));
        for n in 0..2000 {
            stats.record(Tick(n), Tick(n + 10));
        }
        stats.record(Tick(3000), Tick(8000));
        let (p999, longest) = stats.p999_and_max();
        assert_eq!(p999, 10, "one outlier in 2000 is above the 99.9th percentile");
        assert!((5000..5100).contains(&longest), "{longest}");
        let later = ITERATION_STATS_WINDOW.0;
        stats.record(Tick(later), Tick(later + 20));
        assert!(stats.p999_and_max().1 >= 5000, "the previous window still counts");
        stats.record(Tick(2 * later), Tick(2 * later + 20));
        stats.record(Tick(3 * later), Tick(3 * later + 30));
        assert_eq!(stats.p999_and_max(), (30, 30), "older windows do not count");
    }

    #[test]
    fn very_long_iteration_is_clamped() {
        let mut stats = LoopStats::new();
        stats.record(Tick(0), Tick(10 * DURATION_MAX_US));
        assert!(stats.p999_and_max().1 >= DURATION_MAX_US * 99 / 100);
    }
}
