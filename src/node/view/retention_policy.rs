//! The retention age in force, and the times that follow from it. All are in milliseconds of log age.

use crate::chat::State;
use crate::config::{Config, Retention};
use crate::limits;
use crate::types::{FeatureLevel, Span};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::node) struct AgePolicy {
    pub age: Span,
}

impl AgePolicy {
    pub fn of(retention: Retention) -> Option<AgePolicy> {
        if let Retention::Age(age) = retention { Some(AgePolicy { age }) } else { None }
    }

    /// Returns the configured age, unless it waits for an upgrade or a confirmation. Until then, the log is trimmed only
    /// at the checkpoints that its traffic causes.
    pub fn enforced(config: &Config, state: &State) -> Option<AgePolicy> {
        let is_enforced = state.level() >= FeatureLevel::TIMED_RETENTION && !state.cluster().retention().is_unconfirmed;
        AgePolicy::of(config.log.retention).filter(|_| is_enforced)
    }

    pub fn expiry_of(self, written_ms: u64) -> u64 {
        written_ms.saturating_add(self.age.as_ms())
    }

    /// Returns when an entry is erased if it is still on disk.
    pub fn erasure_of(self, written_ms: u64) -> u64 {
        let slack_ms = self.age.as_ms() / limits::ERASURE_SLACK_DIVISOR + limits::ERASURE_SLACK.as_ms();
        self.expiry_of(written_ms).saturating_add(slack_ms)
    }

    /// Returns when a healthy cluster must have erased an entry.
    pub fn deadline_of(self, written_ms: u64) -> u64 {
        let slack_ms = self.age.as_ms() / limits::RETENTION_SLACK_DIVISOR + limits::RETENTION_SLACK.as_ms();
        self.expiry_of(written_ms).saturating_add(slack_ms)
    }

    pub fn tick_interval(self) -> Span {
        let (min, max) = limits::RETENTION_TICK_RANGE;
        Span(self.age.0 / limits::RETENTION_TICKS_PER_AGE).clamp(min, max)
    }

    pub fn next_tick(self, state: &State) -> u64 {
        state.clock().age_ms.saturating_add(self.tick_interval().as_ms())
    }

    /// An idle cluster has boundaries too, so that a server that failed to roll or to checkpoint gets another chance.
    pub fn next_boundary(self, state: &State) -> u64 {
        let interval_ms = self.age.as_ms() / limits::BOUNDARIES_PER_AGE + limits::BOUNDARY_INTERVAL_EXTRA.as_ms();
        state.cluster().retention().boundaries.last().map_or(0, |last| last.age_ms.saturating_add(interval_ms))
    }
}
