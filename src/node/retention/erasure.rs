//! Decides when this server erases expired messages that share a segment with newer ones. That is the case for history
//! from before the age was set, lowered or confirmed, or from before a restore.
//!
//! An erasure has to read the expired entries. A dry run precedes it, so that a server finds corrupt ones while its
//! peers, which follow the same schedule, still have them.

use crate::limits;
use crate::node::{AgePolicy, View};
use crate::storage::maintenance::MaintenanceJob;
use crate::types::{LogIndex, Tick};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Stage {
    #[default]
    Idle,
    DryRun(LogIndex),
    /// The dry run up to this entry succeeded at this time.
    Checked(LogIndex, Tick),
    Erasing,
    Failed(Tick),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct ErasureSchedule {
    stage: Stage,
    /// Why the last erasure failed, while it is still due.
    failure: Option<String>,
}

impl ErasureSchedule {
    /// Returns the job that is due. The entries up to `removable` are trimmed, and a majority agrees on their state.
    pub fn next_job(&mut self, view: &View, policy: AgePolicy, removable: LogIndex) -> Option<MaintenanceJob> {
        match self.stage {
            Stage::Checked(index, at) if view.now.tick.since(at) >= limits::ERASURE_DELAY => {
                self.stage = Stage::Erasing;
                return Some(MaintenanceJob::Erase { index, is_dry_run: false });
            }
            Stage::Failed(at) if view.now.tick.since(at) >= policy.tick_interval() => {}
            Stage::Idle => {}
            _ => return None,
        }
        let is_due = view.survey.oldest_stored().is_some_and(|oldest| {
            oldest.index <= removable && policy.erasure_of(oldest.age_ms) <= view.state.clock().age_ms
        });
        if !is_due {
            *self = ErasureSchedule::default();
            return None;
        }
        self.stage = Stage::DryRun(removable);
        Some(MaintenanceJob::Erase { index: removable, is_dry_run: true })
    }

    /// Returns the reason for a failure, unless it is a repetition.
    pub fn on_result(&mut self, now: Tick, result: Result<(), String>) -> Option<String> {
        match (result, self.stage) {
            (Ok(()), Stage::DryRun(index)) => self.stage = Stage::Checked(index, now),
            (Ok(()), _) => *self = ErasureSchedule::default(),
            (Err(reason), _) => {
                self.stage = Stage::Failed(now);
                return (self.failure.replace(reason.clone()) != self.failure).then_some(reason);
            }
        }
        None
    }

    pub fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    pub fn is_running(&self) -> bool {
        self.stage != Stage::Idle && self.failure.is_none()
    }
}
