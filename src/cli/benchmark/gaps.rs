//! Tracks the longest gap between consecutive acknowledgments.

/// Acknowledgment timing, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gaps {
    count: u64,
    last: Option<u64>,
    longest: u64,
}

impl Gaps {
    /// Records an acknowledgment. Returns the time since the previous one.
    pub fn record_ack(&mut self, at: u64) -> Option<u64> {
        let gap = self.last.map(|last| at.saturating_sub(last));
        self.longest = self.longest.max(gap.unwrap_or(0));
        self.last = Some(at);
        self.count += 1;
        gap
    }

    /// Resets the longest gap, so that only gaps ending from now on count.
    pub fn reset_longest(&mut self) {
        self.longest = 0;
    }

    /// Returns the time of the last acknowledgment.
    #[must_use]
    pub fn last(&self) -> Option<u64> {
        self.last
    }

    /// Returns the number of acknowledgments.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the longest completed gap.
    #[must_use]
    pub fn longest(&self) -> u64 {
        self.longest
    }
}

/// Returns the median, or 0 for an empty slice.
#[must_use]
pub fn median(numbers: &[u64]) -> u64 {
    let mut sorted = numbers.to_vec();
    sorted.sort_unstable();
    let middle = sorted.len() / 2;
    match (sorted.get(middle.wrapping_sub(1)), sorted.get(middle)) {
        (Some(low), Some(high)) if sorted.len().is_multiple_of(2) => low.midpoint(*high),
        (_, Some(high)) => *high,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tracks_the_longest_gap() {
        let mut gaps = Gaps::default();
        assert_eq!((gaps.longest(), gaps.last()), (0, None));
        let observed: Vec<Option<u64>> = [10, 12, 40, 41].map(|at| gaps.record_ack(at)).to_vec();
        assert_eq!(observed, [None, Some(2), Some(28), Some(1)]);
        assert_eq!((gaps.longest(), gaps.last(), gaps.count()), (28, Some(41), 4));
        gaps.reset_longest();
        gaps.record_ack(50);
        assert_eq!(gaps.longest(), 9, "a gap that ends after the reset counts in full");
    }

    #[test]
    fn computes_the_median() {
        assert_eq!(median(&[]), 0);
        assert_eq!(median(&[3]), 3);
        assert_eq!(median(&[9, 1, 2]), 2);
        assert_eq!(median(&[9, 1, 2, 4]), 3);
    }
}
