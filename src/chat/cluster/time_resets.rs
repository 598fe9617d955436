//! The points at which the log's time was set back from the future.
//!
//! Entries keep their timestamps, so these decrease at a reset. To keep them ordered for reads by time, an entry counts as
//! no later than the time to which any reset after it went back.

use serde::{Deserialize, Serialize};

use crate::chat::env::Stamp;
use crate::limits;
use crate::types::Lamport;

/// Returns whether a timestamp is so far ahead of `now_ms` that a clock must have been wrong.
pub(crate) fn is_in_future(time_ms: u64, now_ms: u64) -> bool {
    time_ms.saturating_sub(now_ms) > limits::LOG_TIME_LEAD_MAX.as_ms()
}

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct TimeReset {
    /// The log's clocks just before the reset.
    pub from: Stamp,
    pub to_ms: u64,
}

/// The resets in log order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct TimeResets(Vec<TimeReset>);

impl TimeResets {
    pub(super) fn add(&mut self, reset: TimeReset) {
        if self.0.len() == limits::TIME_RESETS_MAX {
            self.0.remove(0);
        }
        self.0.push(reset);
    }

    pub(super) fn all(&self) -> impl Iterator<Item = TimeReset> {
        self.0.iter().copied()
    }

    /// Returns the Lamport time up to which all commands are older than `time_ms`, whatever their timestamps. Among the
    /// later commands, those with a timestamp before `time_ms` come first.
    pub fn last_before(&self, time_ms: u64) -> Lamport {
        self.0.iter().rfind(|reset| reset.to_ms < time_ms).map_or(Lamport(0), |reset| reset.from.lamport)
    }

    /// Returns the time that a command has in reads by time.
    pub fn ordered_time(&self, lamport: Lamport, time_ms: u64) -> u64 {
        self.all().filter(|reset| lamport <= reset.from.lamport).map(|reset| reset.to_ms).fold(time_ms, u64::min)
    }

    /// Returns where a read from `time_ms` starts. A reader that resumes at the timestamp of a misdated event must not miss
    /// what followed the reset.
    pub fn start_time(&self, time_ms: u64, now_ms: u64) -> u64 {
        let undone = self.all().filter(|reset| is_in_future(time_ms, now_ms) && time_ms <= reset.from.time_ms);
        undone.map(|reset| reset.to_ms).fold(time_ms, u64::min)
    }

    /// Estimates when a command was really logged, by counting the log age back from a reset. The result is too late by any
    /// time for which the cluster had no leader in between.
    pub fn estimated_time(&self, stamp: &Stamp) -> u64 {
        let undone = self.all().filter(|reset| stamp.lamport <= reset.from.lamport && stamp.time_ms > reset.to_ms);
        let estimates = undone.map(|reset| reset.to_ms.saturating_sub(reset.from.age_ms.saturating_sub(stamp.age_ms)));
        estimates.fold(stamp.time_ms, u64::min)
    }
}
