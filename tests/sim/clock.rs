//! A machine's clocks: a monotonic clock with a random origin per start and a variable rate, and a wall clock that can
//! jump.

use syncnet::types::{Now, Tick};

/// The initial wall-clock time.
const WALL_MS: u64 = 1_790_000_000_000;
/// The rate of an accurate clock. Twice this value runs twice as fast.
pub const RIGHT: u64 = 1024;

#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// The simulation time at which this clock read `own`.
    world: Tick,
    own: u64,
    rate: u64,
    pub wall_skew_ms: i64,
}

impl Clock {
    pub const fn new() -> Clock {
        Clock { world: Tick(0), own: 0, rate: RIGHT, wall_skew_ms: 0 }
    }

    /// Resets the clock's origin when the machine starts.
    pub fn start_at(&mut self, own: u64, now: Tick) {
        (self.world, self.own) = (now, own + now.0);
    }

    /// Changes the clock's rate from `now` on.
    pub fn run_at(&mut self, rate: u64, now: Tick) {
        (self.own, self.world) = (self.now(now).tick.0, now);
        self.rate = rate;
    }

    pub fn now(&self, world: Tick) -> Now {
        let wall = WALL_MS as i64 + self.wall_skew_ms + (world.0 / 1000) as i64;
        Now { tick: Tick(self.own + world.since(self.world).0 * self.rate / RIGHT), wall_ms: wall.max(1) as u64 }
    }

    /// Returns the simulation time at which the clock reaches `own`, rounded up.
    pub fn world_time(&self, own: Tick) -> Tick {
        Tick(self.world.0 + (own.0.saturating_sub(self.own) * RIGHT).div_ceil(self.rate))
    }
}
