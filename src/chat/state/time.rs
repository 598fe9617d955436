//! Applies the command that sets the log's time back.

use super::super::time_resets::{TimeReset, TimeResets, is_in_future};
use super::State;
use crate::model::ErrorCode;
use crate::types::FeatureLevel;

impl State {
    pub(crate) fn time_resets(&self) -> &TimeResets {
        &self.time_resets
    }

    /// Sets the clock, and the later times that the state has taken from it, back to `to_ms`. Expiry times stay, because
    /// clients chose them. Returns false if the clock was not in the future.
    pub(super) fn reset_time(&mut self, to_ms: u64) -> Result<bool, ErrorCode> {
        if self.level < FeatureLevel::TIME_RESET {
            return Err(ErrorCode::NotYet);
        }
        if !is_in_future(self.clock.time_ms, to_ms) {
            return Ok(false);
        }
        self.time_resets.add(TimeReset { from: self.clock, to_ms });
        self.alerts.cap_times(to_ms);
        let own = [&mut self.clock.time_ms, &mut self.last_backup.time_ms];
        let tables = self.accounts.times_mut().chain(self.bans.times_mut()).chain(self.editable.times_mut());
        tables
            .chain(own)
            .chain(self.monitors.times_mut())
            .chain(self.destinations.times_mut())
            .chain(&mut self.homes.transactions.last_abort_ms)
            .for_each(|time_ms| *time_ms = to_ms.min(*time_ms));
        Ok(true)
    }
}
