//! Decides when a failed request is retried.

use crate::limits;
use crate::types::{Span, Tick};

/// Consecutive failed attempts. The delay before a retry is the time for which they have failed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backoff {
    first: Tick,
    pub last: Tick,
    pub count: u32,
}

impl Backoff {
    pub fn fail(&mut self, now: Tick) {
        let first = if self.count == 0 { now } else { self.first };
        *self = Backoff { first, last: now, count: self.count.saturating_add(1) };
    }

    pub fn duration(self) -> Span {
        self.last.since(self.first)
    }

    pub fn retry_at(self) -> Tick {
        self.retry_behind(self)
    }

    /// Counts the delay from the destination's latest failure of any request, so that the retries of many pages do not add up.
    pub fn retry_behind(self, destination: Backoff) -> Tick {
        let (shortest, longest) = limits::DELIVERY_BACKOFF;
        match self.count.max(destination.count) {
            0 => Tick(0),
            _ => self.last.max(destination.last).after(self.duration().clamp(shortest, longest)),
        }
    }
}
