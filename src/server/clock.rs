//! The server's only source of time. The clocks are read once per loop iteration (and again when catching up after a
//! stall) and passed down, so that all decisions in an iteration agree on the time.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

use crate::types::{Now, Tick};

/// The monotonic and wall clocks. Ticks count from the creation of this value.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    start: Instant,
}

impl Clock {
    /// Creates a clock whose tick 0 is now.
    #[must_use]
    pub fn start() -> Clock {
        Clock { start: Instant::now() }
    }

    /// Reads both clocks.
    #[must_use]
    pub fn now(&self) -> Now {
        let elapsed = self.start.elapsed().as_micros();
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis());
        Now { tick: Tick(u64::try_from(elapsed).unwrap_or(u64::MAX)), wall_ms: u64::try_from(wall).unwrap_or(u64::MAX) }
    }
}
