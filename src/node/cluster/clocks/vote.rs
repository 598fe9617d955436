//! Decides which wall clock counts. All times are Unix times in milliseconds.

use crate::limits;

pub(super) fn agree(one_ms: u64, other_ms: u64) -> bool {
    one_ms.abs_diff(other_ms) <= limits::CLOCK_TOLERANCE.as_ms()
}

/// The clocks of the voters at one instant.
pub(super) struct Vote {
    /// In ascending order.
    known: Vec<u64>,
    voters: usize,
}

impl Vote {
    /// Takes one item per voter, which is `None` if its clock is unknown.
    pub fn new(clocks: impl IntoIterator<Item = Option<u64>>) -> Vote {
        let mut voters = 0;
        let mut known: Vec<u64> = clocks.into_iter().inspect(|_| voters += 1).flatten().collect();
        known.sort_unstable();
        Vote { known, voters }
    }

    fn dissent(&self, clock_ms: u64) -> usize {
        self.known.iter().filter(|other_ms| !agree(clock_ms, **other_ms)).count()
    }

    pub fn rejects(&self, clock_ms: u64) -> bool {
        self.dissent(clock_ms) > self.voters / 2
    }

    /// Returns whether a majority would disagree with a clock if all unknown clocks did.
    pub fn may_reject(&self, clock_ms: u64) -> bool {
        self.dissent(clock_ms) + self.voters - self.known.len() > self.voters / 2
    }

    /// Returns the clock that the fewest voters disagree with, and of several, the one closest to the median.
    pub fn winner(&self) -> Option<u64> {
        let median_ms = self.known[self.known.len().checked_sub(1)? / 2];
        self.known.iter().copied().min_by_key(|clock_ms| (self.dissent(*clock_ms), clock_ms.abs_diff(median_ms)))
    }

    /// Returns the earliest clock that is not before `floor_ms`.
    pub fn earliest_from(&self, floor_ms: u64) -> Option<u64> {
        self.known.iter().copied().find(|clock_ms| *clock_ms >= floor_ms)
    }
}
