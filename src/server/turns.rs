//! Statistics on the duration of event loop iterations. No socket is polled during an iteration, so the longest one
//! bounds the delay that the loop adds to any request.

use hdrhistogram::Histogram;

use crate::figures::{Page, Times};
use crate::limits::TURNS_COUNTED_FOR;
use crate::types::Tick;

/// Longest duration recorded, in microseconds. Longer iterations are clamped to it.
const LONGEST: u64 = 60_000_000;
/// Significant digits of the histogram.
const DIGITS: u8 = 2;

/// Iteration durations in the current and the previous time window.
#[derive(Debug)]
pub(super) struct Turns {
    lately: Histogram<u64>,
    before: Histogram<u64>,
    /// When the current window started.
    since: Tick,
    /// Durations of all iterations since startup.
    all: Times,
}

impl Turns {
    pub fn new() -> Turns {
        let none = || Histogram::new_with_bounds(1, LONGEST, DIGITS).expect("the histogram bounds are valid");
        Turns { lately: none(), before: none(), since: Tick(0), all: Times::default() }
    }

    /// Records a finished iteration.
    pub fn note(&mut self, begun: Tick, ended: Tick) {
        self.all.note(ended.since(begun));
        if ended.since(self.since) >= TURNS_COUNTED_FOR {
            std::mem::swap(&mut self.lately, &mut self.before);
            self.lately.reset();
            self.since = ended;
        }
        self.lately.saturating_record(ended.since(begun).0);
    }

    /// Adds the iteration metrics to `page`.
    pub fn figures(&self, page: &mut Page) {
        page.times(
            "syncnet_loop_turn_seconds",
            "Duration of event loop iterations, during which no new input is polled.",
            &self.all,
        );
    }

    /// Returns the 99.9th percentile and the maximum over both windows, in microseconds.
    pub fn lengths(&self) -> (u64, u64) {
        let mut all = self.lately.clone();
        if all.add(&self.before).is_err() {
            // Cannot happen, since the bounds are equal. The current window alone would still be valid.
        }
        (all.value_at_quantile(0.999), all.max())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_percentile_and_maximum_of_recent_iterations() {
        let mut turns = Turns::new();
        assert_eq!(turns.lengths(), (0, 0));
        for n in 0..2000 {
            turns.note(Tick(n), Tick(n + 10));
        }
        turns.note(Tick(3000), Tick(8000));
        let (most, longest) = turns.lengths();
        assert_eq!(most, 10, "one outlier in 2000 is above the 99.9th percentile");
        assert!((5000..5100).contains(&longest), "{longest}");
        let later = TURNS_COUNTED_FOR.0;
        turns.note(Tick(later), Tick(later + 20));
        assert!(turns.lengths().1 >= 5000, "the previous window still counts");
        turns.note(Tick(2 * later), Tick(2 * later + 20));
        turns.note(Tick(3 * later), Tick(3 * later + 30));
        assert_eq!(turns.lengths(), (30, 30), "older windows do not count");
    }

    #[test]
    fn very_long_iteration_is_clamped() {
        let mut turns = Turns::new();
        turns.note(Tick(0), Tick(10 * LONGEST));
        assert!(turns.lengths().1 >= LONGEST * 99 / 100);
    }
}
