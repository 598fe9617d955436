//! Postpones checkpoints during a burst of commands. A checkpoint applies each of them a second time, which takes a quarter
//! of a fully loaded server's CPU time. Only its start moves: it is built and verified like any other.

use crate::limits;
use crate::types::Tick;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct Bursts {
    /// The end of the current window, and the commands applied in it.
    window: (Tick, u64),
    /// When the burst counts as over.
    end: Tick,
    /// The commands applied since the last checkpoint was started.
    commands: u64,
    /// Whether the next checkpoint has another reason than the number of commands.
    pub is_urgent: bool,
    /// Replaces [`limits::BURST_COMMANDS_MIN`], which a simulated workload does not reach.
    pub commands_min: Option<u64>,
}

impl Bursts {
    pub fn record_commands(&mut self, now: Tick, count: u64) {
        if now >= self.window.0 {
            self.window = (now.after(limits::BURST_WINDOW), 0);
        }
        self.window.1 += count;
        self.commands += count;
        if self.window.1 >= self.commands_min.unwrap_or(limits::BURST_COMMANDS_MIN) {
            self.end = self.window.0.after(limits::BURST_WINDOW);
        }
    }

    /// Returns whether a checkpoint that is due should wait. `every` is the usual number of commands between two.
    pub fn postpones(&self, now: Tick, every: u64) -> bool {
        now < self.end && !self.is_urgent && self.commands < every.saturating_mul(limits::BURST_CHECKPOINTS_MAX)
    }

    /// Records the start of a checkpoint. Others are queued behind it only around retention boundaries.
    pub fn record_checkpoint(&mut self, are_more_queued: bool) {
        (self.commands, self.is_urgent) = (0, are_more_queued);
    }
}
