//! A simulated machine's clocks. The monotonic clock starts at a random value on every process start and can run fast
//! or slow. The wall clock can jump.

use syncnet::types::{Now, Tick};

/// The initial wall-clock time.
const WALL_MS: u64 = 1_790_000_000_000;
/// The rate of an accurate clock. Twice this value runs twice as fast.
pub const NOMINAL_RATE: u64 = 1024;

#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// The simulation time at which this clock read `local`.
    world: Tick,
    local: u64,
    rate: u64,
    pub wall_skew_ms: i64,
}

impl Clock {
    pub const fn new() -> Clock {
        Clock { world: Tick(0), local: 0, rate: NOMINAL_RATE, wall_skew_ms: 0 }
    }

    /// Resets the monotonic clock to a new starting value when the machine starts.
    pub fn start_at(&mut self, local: u64, now: Tick) {
        (self.world, self.local) = (now, local + now.0);
    }

    /// Changes the clock's rate from `now` on.
    pub fn set_rate(&mut self, rate: u64, now: Tick) {
        (self.local, self.world) = (self.now(now).tick.0, now);
        self.rate = rate;
    }

    pub fn now(&self, world: Tick) -> Now {
        let wall = WALL_MS as i64 + self.wall_skew_ms + (world.0 / 1000) as i64;
        Now {
            tick: Tick(self.local + world.since(self.world).0 * self.rate / NOMINAL_RATE),
            wall_ms: wall.max(1) as u64,
        }
    }

    /// Returns the simulation time at which the clock reaches `local`, rounded up.
    pub fn world_time(&self, local: Tick) -> Tick {
        Tick(self.world.0 + (local.0.saturating_sub(self.local) * NOMINAL_RATE).div_ceil(self.rate))
    }
}
