//! The table of job monitors, and the state machine of one monitor.
//!
//! A ping posts nothing. It queues what the room must be told, and the leader posts that, as it does when a job is late.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::senders::Senders;
use crate::chat::env::{Counts, Owner, Stamp, has_share};
use crate::limits;
use crate::model::{CronSchedule, MonitorState, NextRun, Ping, PingSignal, RunId, format_period};
use crate::types::{Lamport, RoomId};

/// A monitor's room and case-folded name.
pub(crate) type MonitorId = (RoomId, Arc<str>);

/// A change that the room has not been told about. The order of variants is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Transition {
    Failed { exit_code: Option<u8>, output: String },
    Recovered,
    Paused,
    Removed,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Monitor {
    pub name: Arc<str>,
    /// Whose quota the monitor counts against. It outlives that account.
    pub(super) owner: Owner,
    pub every_ms: u64,
    pub grace_ms: u64,
    pub state: MonitorState,
    /// The last success, the creation or resumption, or the last change to or from a cron schedule. The period starts then.
    pub(super) armed: Stamp,
    /// The log age of the first start since `armed` that is not among the runs with an id.
    pub(super) started_at: Option<u64>,
    /// Unix time in milliseconds.
    pub last_ping_ms: Option<u64>,
    /// Oldest first, each with the Lamport time of its command.
    pub(super) pending: Vec<(Lamport, Transition)>,
    /// Whether the room has been told, or is about to be told, of an outage that has not ended. It outlasts the state `Down`
    /// if a user has closed the alert and the job gets another deadline.
    pub(super) has_outage: bool,
    /// A removed monitor stays, paused, until `pending` is empty.
    is_removed: bool,
    /// A checkpoint has these in a record of their own.
    #[serde(skip)]
    pub(super) details: MonitorDetails,
}

/// The parts of a monitor that need feature level 9. The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct MonitorDetails {
    /// If set, it replaces the period.
    cron: Option<Box<Cron>>,
    /// The unfinished runs that have an id, oldest first, each with the log age of its start.
    runs: Vec<(RunId, u64)>,
    pub(super) senders: Senders,
}

/// A cron schedule and the run that is expected next. The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Cron {
    pub schedule: CronSchedule,
    /// Unix time in milliseconds, for display.
    pub next_run_ms: u64,
    /// The time from `Monitor::armed` until that run.
    wait_ms: u64,
}

impl Monitor {
    pub(super) fn new(name: Arc<str>, owner: Owner, every_ms: u64, now: Stamp) -> Monitor {
        Monitor {
            name,
            owner,
            every_ms,
            grace_ms: default_grace(every_ms),
            state: MonitorState::New,
            armed: now,
            started_at: None,
            last_ping_ms: None,
            pending: Vec::new(),
            has_outage: false,
            is_removed: false,
            details: MonitorDetails::default(),
        }
    }

    pub fn cron(&self) -> Option<&Cron> {
        self.details.cron.as_deref()
    }

    pub fn senders(&self) -> &Senders {
        &self.details.senders
    }

    pub(super) fn describe_schedule(&self) -> String {
        let grace = format_period(self.grace_ms);
        match self.cron() {
            Some(cron) => format!("schedule: {}, grace time: {grace}", cron.schedule),
            None => format!("period: {}, grace time: {grace}", format_period(self.every_ms)),
        }
    }

    /// Returns the log age at which the job is late.
    pub fn deadline(&self) -> Option<u64> {
        let next_run = self.armed.age_ms.saturating_add(self.cron().map_or(self.every_ms, |cron| cron.wait_ms));
        let starts = self.details.runs.first().map(|(_, started_at)| *started_at).into_iter().chain(self.started_at);
        let expected = starts.fold(next_run, u64::min);
        let is_armed = !matches!(self.state, MonitorState::Down | MonitorState::Paused);
        is_armed.then(|| expected.saturating_add(self.grace_ms))
    }

    /// Returns the log age at which the leader must post a notice.
    fn due_at(&self) -> Option<u64> {
        self.alert_due_at().into_iter().chain(self.senders().schedule_due_at()).min()
    }

    /// Returns the log age at which the leader must open or resolve the alert.
    pub(super) fn alert_due_at(&self) -> Option<u64> {
        if self.pending.is_empty() { self.deadline() } else { Some(0) }
    }

    /// Changes the parts that are given. A period that replaces a cron schedule counts from now.
    pub(super) fn set_period(&mut self, every_ms: Option<u64>, grace_ms: Option<u64>, now: Stamp) {
        if every_ms.is_some() && self.details.cron.take().is_some() {
            self.armed = now;
        }
        self.set_times(every_ms, grace_ms);
    }

    /// Sets the cron schedule. Repeating the current one does not excuse the run that is expected.
    pub(super) fn set_cron(&mut self, (schedule, next): (&CronSchedule, NextRun), grace_ms: Option<u64>, now: Stamp) {
        if self.cron().is_none_or(|cron| cron.schedule != *schedule) {
            let cron = Cron { schedule: schedule.clone(), next_run_ms: next.time_ms, wait_ms: next.wait_ms };
            (self.details.cron, self.armed) = (Some(cron.into()), now);
        }
        self.set_times(Some(schedule.period_ms), grace_ms);
    }

    /// A default grace time follows the period.
    fn set_times(&mut self, every_ms: Option<u64>, grace_ms: Option<u64>) {
        let custom_ms = Some(self.grace_ms).filter(|ms| *ms != default_grace(self.every_ms));
        self.every_ms = every_ms.unwrap_or(self.every_ms);
        self.grace_ms = grace_ms.or(custom_ms).unwrap_or(default_grace(self.every_ms));
    }

    /// Applies a ping. `has_open_alert` is false if a user has closed the alert of an outage that continues.
    pub(super) fn ping(&mut self, ping: &Ping, has_open_alert: bool, now: Stamp) {
        self.resume(has_open_alert, ping.details.next, now);
        self.last_ping_ms = Some(now.time_ms);
        let is_down = self.state == MonitorState::Down;
        let is_tracked = self.track_run(ping, now);
        match &ping.signal {
            PingSignal::Success => {
                self.end_outage(Transition::Recovered, now);
                let state = if self.details.runs.is_empty() { MonitorState::Up } else { MonitorState::Started };
                self.arm(state, ping.details.next, now);
            }
            PingSignal::Start if is_down => {}
            PingSignal::Start if is_tracked => self.state = MonitorState::Started,
            PingSignal::Start => {
                (self.state, self.started_at) = (MonitorState::Started, self.started_at.or(Some(now.age_ms)))
            }
            PingSignal::Failure { .. } if is_down => {}
            PingSignal::Failure { exit_code, output } => {
                self.begin_outage();
                if self.pending.len() >= 2 * limits::MONITOR_PENDING_OUTAGES_MAX {
                    self.pending.pop();
                } else {
                    self.pending
                        .push((now.lamport, Transition::Failed { exit_code: *exit_code, output: output.clone() }));
                }
            }
        }
    }

    /// Tells the room of a failure that continues an outage, which [`Monitor::ping`] leaves out.
    pub(super) fn repeat_failure(&mut self, ping: &Ping, now: Stamp) {
        if let (PingSignal::Failure { exit_code, output }, []) = (&ping.signal, &self.pending[..]) {
            self.pending.push((now.lamport, Transition::Failed { exit_code: *exit_code, output: output.clone() }));
        }
    }

    /// Updates the unfinished runs. Returns whether the ping's run is among them afterwards.
    fn track_run(&mut self, ping: &Ping, now: Stamp) -> bool {
        let runs = &mut self.details.runs;
        // The current outage covers the overdue runs. A killed one never ends, and must not prevent the recovery.
        if self.state == MonitorState::Down {
            runs.retain(|(_, started_at)| started_at.saturating_add(self.grace_ms) > now.age_ms);
        }
        match (&ping.signal, ping.details.run) {
            (PingSignal::Start, Some(id)) if runs.iter().any(|(run, _)| *run == id) => return true,
            (PingSignal::Start, Some(id)) if runs.len() < limits::MONITOR_RUNS_MAX => {
                runs.push((id, now.age_ms));
                return true;
            }
            (PingSignal::Start, _) => {}
            (_, Some(id)) => runs.retain(|(run, _)| *run != id),
            (_, None) => runs.clear(),
        }
        false
    }

    /// Starts a new period. `next` is set if the monitor has a cron schedule.
    fn arm(&mut self, state: MonitorState, next: Option<NextRun>, now: Stamp) {
        (self.state, self.armed, self.started_at) = (state, now, None);
        if let Some((cron, next)) = self.details.cron.as_mut().zip(next) {
            (cron.next_run_ms, cron.wait_ms) = (next.time_ms, next.wait_ms);
        }
    }

    pub(super) fn pause(&mut self, now: Stamp) {
        self.end_outage(Transition::Paused, now);
        self.state = MonitorState::Paused;
    }

    /// Starts a new period, unless the monitor has a deadline or an alert.
    pub(super) fn resume(&mut self, has_open_alert: bool, next: Option<NextRun>, now: Stamp) {
        let is_dismissed = self.state == MonitorState::Down && !has_open_alert && self.pending.is_empty();
        if is_dismissed || self.state == MonitorState::Paused {
            self.details.runs.clear();
            self.arm(MonitorState::New, next, now);
        }
    }

    pub(super) fn remove(&mut self, now: Stamp) {
        self.end_outage(Transition::Removed, now);
        (self.state, self.is_removed) = (MonitorState::Paused, true);
        (self.details.cron, self.details.runs, self.details.senders.changers) = Default::default();
    }

    pub(super) fn begin_outage(&mut self) {
        (self.state, self.has_outage) = (MonitorState::Down, true);
    }

    fn end_outage(&mut self, transition: Transition, now: Stamp) {
        self.pending.extend(std::mem::take(&mut self.has_outage).then_some((now.lamport, transition)));
    }

    pub(super) fn is_valid(&self) -> bool {
        let fits = |transition: &Transition| match transition {
            Transition::Failed { output, .. } => output.len() <= limits::MONITOR_OUTPUT_BYTES_MAX,
            _ => true,
        };
        self.name.len() <= limits::MONITOR_NAME_BYTES_MAX
            && self.pending.len() <= 2 * limits::MONITOR_PENDING_OUTAGES_MAX + 1
            && self.pending.iter().all(|(_, transition)| fits(transition))
            && !(self.is_removed && self.pending.is_empty())
            && self.senders().is_valid()
            && self.details.runs.len() <= limits::MONITOR_RUNS_MAX
            && self.cron().is_none_or(|cron| cron.schedule.fits())
    }
}

fn default_grace(every_ms: u64) -> u64 {
    let (min, max) = limits::MONITOR_GRACE_DEFAULT_RANGE;
    (every_ms / 10).clamp(min.as_ms(), max.as_ms()).min(every_ms)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Monitors {
    monitors: BTreeMap<MonitorId, Monitor>,
    timers: BTreeSet<(u64, MonitorId)>,
    counts: Counts<Owner>,
}

impl Monitors {
    pub(in crate::chat) fn len(&self) -> usize {
        self.monitors.len()
    }

    pub(super) fn has_share(&self, owner: Owner) -> bool {
        has_share(self.counts.get(owner), self.len(), limits::MONITORS_MAX)
    }

    /// Returns a monitor, even if it was removed.
    pub(super) fn get(&self, id: &MonitorId) -> Option<&Monitor> {
        self.monitors.get(id)
    }

    pub(super) fn exists(&self, id: &MonitorId) -> bool {
        self.get(id).is_some_and(|monitor| !monitor.is_removed)
    }

    /// Returns the monitors after `id`, in order of room and name.
    pub fn after(&self, id: MonitorId) -> impl Iterator<Item = (&MonitorId, &Monitor)> {
        self.monitors.range((Bound::Excluded(id), Bound::Unbounded)).filter(|(_, monitor)| !monitor.is_removed)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (&MonitorId, &Monitor)> {
        self.monitors.iter()
    }

    /// Returns the log ages at which notices are due, earliest first.
    pub(in crate::chat) fn timers(&self) -> impl Iterator<Item = &(u64, MonitorId)> {
        self.timers.iter()
    }

    /// Adds a monitor. One that it replaces passes on what the room has not been told.
    pub(super) fn insert(&mut self, id: MonitorId, mut monitor: Monitor) {
        if let Some(removed) = self.remove(&id) {
            (monitor.pending, monitor.details.senders.pending) = (removed.pending, removed.details.senders.pending);
        }
        monitor.details.senders.pending.retain(|(ping, _)| monitor.pending.iter().any(|(other, _)| other == ping));
        if !monitor.is_removed || !monitor.pending.is_empty() {
            self.timers.extend(monitor.due_at().map(|at| (at, id.clone())));
            self.counts.add(monitor.owner, 1);
            self.monitors.insert(id, monitor);
        }
    }

    fn remove(&mut self, id: &MonitorId) -> Option<Monitor> {
        let monitor = self.monitors.remove(id)?;
        if let Some(at) = monitor.due_at() {
            self.timers.remove(&(at, id.clone()));
        }
        self.counts.decrement(monitor.owner);
        Some(monitor)
    }

    pub(super) fn update(&mut self, id: &MonitorId, change: impl FnOnce(&mut Monitor)) {
        if let Some(mut monitor) = self.remove(id) {
            change(&mut monitor);
            self.insert(id.clone(), monitor);
        }
    }

    fn in_room(&self, room: RoomId) -> Vec<MonitorId> {
        let ids = self.monitors.range((room, Arc::from(""))..).map(|(id, _)| id);
        ids.take_while(|(other, _)| *other == room).cloned().collect()
    }

    /// Pauses the monitors of a room in which nothing can be posted.
    pub(super) fn pause_room(&mut self, room: RoomId) {
        for id in self.in_room(room) {
            self.update(&id, |monitor| {
                (monitor.state, monitor.pending, monitor.has_outage) = (MonitorState::Paused, Vec::new(), false);
                monitor.details.senders.changers.clear();
            });
        }
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        for id in self.in_room(room) {
            self.remove(&id);
        }
    }

    /// Returns the times that came from the log's wall clock.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.monitors.values_mut().flat_map(|it| it.last_ping_ms.iter_mut().chain([&mut it.armed.time_ms]))
    }
}
