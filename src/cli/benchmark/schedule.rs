//! Schedules messages at a fixed rate. Such a load is open-loop: it does not wait for responses, and latency is
//! measured from the time a message was due. A stalled server therefore cannot hide its latency by delaying the load
//! (coordinated omission).

/// Nanoseconds per second.
pub const SECOND: u64 = 1_000_000_000;

/// A fixed-rate message schedule.
#[derive(Clone, Debug, PartialEq)]
pub struct RateSchedule {
    start: u64,
    rate: f64,
    taken: u64,
}

impl RateSchedule {
    /// Creates a schedule of `rate` messages per second, with the first due at `start` (nanoseconds).
    #[must_use]
    pub fn new(start: u64, rate: f64) -> RateSchedule {
        RateSchedule { start, rate, taken: 0 }
    }

    /// Returns when the next message is due, in nanoseconds. It is computed from the start, so rounding errors do not
    /// accumulate.
    #[must_use]
    pub fn due(&self) -> u64 {
        self.start + (self.taken as f64 / self.rate * SECOND as f64) as u64
    }

    /// Takes the next message if it is due, and returns its due time.
    pub fn take(&mut self, now: u64) -> Option<u64> {
        let due = self.due();
        if due > now {
            return None;
        }
        self.taken += 1;
        Some(due)
    }

    /// Returns the number of messages that were due before `end` but have not been taken. A run has to account for
    /// these messages, because they have the highest latency and omitting them would skew the results.
    #[must_use]
    pub fn remaining(&self, end: u64) -> u64 {
        let mut rest = self.clone();
        while rest.due() < end {
            rest.taken += 1;
        }
        rest.taken - self.taken
    }
}

/// Tracks Ctrl-C during a run.
#[derive(Debug, Default)]
pub struct Interruption {
    is_interrupted: bool,
    /// The number of messages that were overdue but not yet posted when Ctrl-C was pressed.
    pub unposted: u64,
}

impl Interruption {
    /// Handles Ctrl-C. The first press stops generating load at `now` and returns false, so the caller keeps waiting
    /// for the messages already posted. The second press returns true, and the caller should stop immediately.
    pub fn on_interrupt(&mut self, now: u64, end: &mut u64, schedule: &mut Option<RateSchedule>) -> bool {
        if self.is_interrupted {
            return true;
        }
        self.is_interrupted = true;
        *end = now.min(*end);
        self.unposted = schedule.take().map_or(0, |schedule| schedule.remaining(*end));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_interrupt_ends_the_load_and_second_aborts() {
        let (mut interruption, mut end, mut schedule) =
            (Interruption::default(), 10 * SECOND, Some(RateSchedule::new(0, 100.0)));
        assert!(!interruption.on_interrupt(SECOND, &mut end, &mut schedule));
        assert_eq!((interruption.unposted, end, &schedule), (100, SECOND, &None));
        assert!(interruption.on_interrupt(2 * SECOND, &mut end, &mut schedule));
        assert_eq!((interruption.unposted, end), (100, SECOND));
    }

    #[test]
    fn messages_are_evenly_spaced_and_none_is_skipped() {
        let mut schedule = RateSchedule::new(100, 1000.0);
        assert_eq!(schedule.take(99), None);
        assert_eq!(schedule.take(100), Some(100));
        assert_eq!(schedule.take(1_000_099), None);
        // After a delay of three milliseconds, all overdue messages are returned with their original due times.
        let late: Vec<u64> = std::iter::from_fn(|| schedule.take(4_000_100)).collect();
        assert_eq!(late, [1_000_100, 2_000_100, 3_000_100, 4_000_100]);
        assert_eq!(schedule.due(), 5_000_100);
        assert_eq!([5_000_100, 5_000_101, 8_000_100].map(|end| schedule.remaining(end)), [0, 1, 3]);
    }

    #[test]
    fn rate_does_not_drift() {
        let mut schedule = RateSchedule::new(0, 300.0);
        let day = 86_400 * SECOND;
        schedule.taken = 300 * 86_400;
        assert_eq!(schedule.take(day), Some(day));
    }
}
