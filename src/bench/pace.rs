//! Schedules messages at a fixed rate. Such a load is open-loop: it does not wait for responses, and latency is
//! measured from the time a message was due. A stalled server therefore cannot hide its latency by delaying the load
//! (coordinated omission).

/// Nanoseconds per second.
pub const SECOND: u64 = 1_000_000_000;

/// A fixed-rate message schedule.
#[derive(Clone, Debug, PartialEq)]
pub struct Pace {
    start: u64,
    rate: f64,
    given: u64,
}

impl Pace {
    /// Creates a schedule of `rate` messages per second, with the first due at `start` (nanoseconds).
    #[must_use]
    pub fn new(start: u64, rate: f64) -> Pace {
        Pace { start, rate, given: 0 }
    }

    /// Returns when the next message is due, in nanoseconds. It is computed from the start, so rounding errors do not
    /// accumulate.
    #[must_use]
    pub fn due(&self) -> u64 {
        self.start + (self.given as f64 / self.rate * SECOND as f64) as u64
    }

    /// Takes the next message if it is due, and returns its due time.
    pub fn take(&mut self, now: u64) -> Option<u64> {
        let due = self.due();
        if due > now {
            return None;
        }
        self.given += 1;
        Some(due)
    }

    /// Returns how many messages due before `end` have not been taken. A run must not finish without them, because they
    /// have waited the longest.
    #[must_use]
    pub fn left(&self, end: u64) -> u64 {
        let mut rest = self.clone();
        while rest.due() < end {
            rest.given += 1;
        }
        rest.given - self.given
    }
}

/// Tracks Ctrl-C during a run.
#[derive(Debug, Default)]
pub struct Cut {
    is_made: bool,
    /// Messages that were due at the time of the interrupt but had not been posted.
    pub unposted: u64,
}

impl Cut {
    /// Handles Ctrl-C. The first one ends the load at `now`, leaving only posted messages to wait for. The second
    /// returns true, meaning stop waiting.
    pub fn make(&mut self, now: u64, end: &mut u64, pace: &mut Option<Pace>) -> bool {
        if self.is_made {
            return true;
        }
        self.is_made = true;
        *end = now.min(*end);
        self.unposted = pace.take().map_or(0, |pace| pace.left(*end));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_interrupt_ends_the_load_and_second_aborts() {
        let (mut cut, mut end, mut pace) = (Cut::default(), 10 * SECOND, Some(Pace::new(0, 100.0)));
        assert!(!cut.make(SECOND, &mut end, &mut pace));
        assert_eq!((cut.unposted, end, &pace), (100, SECOND, &None));
        assert!(cut.make(2 * SECOND, &mut end, &mut pace));
        assert_eq!((cut.unposted, end), (100, SECOND));
    }

    #[test]
    fn messages_are_evenly_spaced_and_none_is_skipped() {
        let mut pace = Pace::new(100, 1000.0);
        assert_eq!(pace.take(99), None);
        assert_eq!(pace.take(100), Some(100));
        assert_eq!(pace.take(1_000_099), None);
        // After a delay of three milliseconds, all overdue messages are returned with their original due times.
        let late: Vec<u64> = std::iter::from_fn(|| pace.take(4_000_100)).collect();
        assert_eq!(late, [1_000_100, 2_000_100, 3_000_100, 4_000_100]);
        assert_eq!(pace.due(), 5_000_100);
        assert_eq!([5_000_100, 5_000_101, 8_000_100].map(|end| pace.left(end)), [0, 1, 3]);
    }

    #[test]
    fn rate_does_not_drift() {
        let mut pace = Pace::new(0, 300.0);
        let day = 86_400 * SECOND;
        pace.given = 300 * 86_400;
        assert_eq!(pace.take(day), Some(day));
    }
}
