//! Decides when a simulated poll loop runs, and detects busy loops.

use syncnet::types::{Span, Tick};

/// The maximum number of iterations per 100 ms of virtual time. More indicates a busy loop.
pub const ITERATIONS_MAX: u32 = 20_000;

pub struct IterationSchedule {
    next: Option<Tick>,
    /// The times of all scheduled events, including superseded ones.
    events: Vec<Tick>,
    window_start: Tick,
    iterations_in_window: u32,
}

impl IterationSchedule {
    pub fn new() -> IterationSchedule {
        IterationSchedule { next: None, events: Vec::new(), window_start: Tick(0), iterations_in_window: 0 }
    }

    /// Requests an iteration no later than `when`. Returns true if the caller must schedule an event for it.
    pub fn request(&mut self, when: Tick) -> bool {
        if self.next.is_some_and(|next| next <= when) {
            return false;
        }
        self.next = Some(when);
        if self.events.contains(&when) {
            return false;
        }
        self.events.push(when);
        true
    }

    /// Begins an iteration. Returns false if none is due, because its event was superseded.
    pub fn begin(&mut self, now: Tick) -> bool {
        self.events.retain(|&event| event > now);
        if self.next.take_if(|next| *next <= now).is_none() {
            return false;
        }
        if now.since(self.window_start) > Span::from_ms(100) {
            (self.window_start, self.iterations_in_window) = (now, 0);
        }
        self.iterations_in_window += 1;
        true
    }

    pub fn is_busy_loop(&self) -> bool {
        self.iterations_in_window > ITERATIONS_MAX
    }

    pub fn clear(&mut self) {
        self.next = None;
        self.events.clear();
    }
}
