//! Gives an operation on a job monitor the next run of its cron schedule.
//!
//! Time zone rules differ between releases, so admission computes the run, and the log stores it. `apply` only checks that it
//! belongs to the schedule that is in force by then.

use super::Alerts;
use crate::model::{AlertChange, CronSchedule, MonitorChange, Operation};
use crate::util::marks::mark;

impl Alerts {
    /// Adds the next run to an operation that needs it. Only admission may call this. Returns whether it was added.
    pub(crate) fn add_next_run(&self, operation: &mut Operation<'_>, now_ms: u64) -> bool {
        let Some(run) = self.schedule_after(operation).map(|schedule| schedule.next_run(now_ms)) else { return false };
        match operation {
            Operation::Ping { ping, .. } => ping.details.next = Some(run),
            Operation::ConfigureAlerts { change, .. } => match &mut **change {
                AlertChange::MonitorCron { next, .. } => *next = Some(run),
                AlertChange::Monitor(name, _) => **change = AlertChange::ResumeMonitor(name.clone(), run),
                _ => return false,
            },
            _ => return false,
        }
        true
    }

    /// Returns the cron schedule that a monitor has after an operation that can start its next period.
    fn schedule_after<'a>(&'a self, operation: &'a Operation<'_>) -> Option<&'a CronSchedule> {
        let (room, name) = match operation {
            Operation::Ping { ping, .. } if ping.period_ms().is_some() => return ping.details.schedule.as_ref(),
            Operation::Ping { room, ping } => (room, &ping.monitor),
            Operation::ConfigureAlerts { room, change } => match &**change {
                AlertChange::MonitorCron { schedule, .. } => return Some(schedule),
                AlertChange::Monitor(name, MonitorChange::Resume) | AlertChange::ResumeMonitor(name, _) => (room, name),
                AlertChange::Monitor(..)
                | AlertChange::Escalation { .. }
                | AlertChange::OnCall(_)
                | AlertChange::Threshold(_)
                | AlertChange::TakeLimit(_)
                | AlertChange::Rotation(_)
                | AlertChange::Override(_)
                | AlertChange::RemoveOverride(_)
                | AlertChange::MonitorSenders(..) => return None,
            },
            _ => return None,
        };
        self.monitors.get(&(*room, name.folded.clone()))?.cron().map(|cron| &cron.schedule)
    }

    /// Returns whether an operation must be admitted again, because its server did not know the monitor's schedule yet.
    pub(in crate::chat) fn lacks_next_run(&self, operation: &Operation<'_>) -> bool {
        let Some(schedule) = self.schedule_after(operation) else { return false };
        let next = match operation {
            Operation::Ping { ping, .. } => ping.details.next,
            Operation::ConfigureAlerts { change, .. } => change.next_run(),
            _ => None,
        };
        let is_stale = !next.is_some_and(|next| next.is_of(schedule));
        mark("stale next runs", is_stale);
        is_stale
    }
}
