//! The table of job monitors, and the state machine of one monitor.
//!
//! A ping posts nothing. It queues what the room must be told, and the leader posts that, as it does when a job is late.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::command::Stamp;
use super::shares::{Counts, Owner, has_share};
use crate::limits;
use crate::model::{MonitorState, PingSignal};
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
    /// The last success, or the creation or resumption. The period starts then.
    pub(super) armed: Stamp,
    /// The log age of the first start since `armed`.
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
        }
    }

    /// Returns the log age at which the job is late.
    pub fn deadline(&self) -> Option<u64> {
        let expected = self.armed.age_ms.saturating_add(self.every_ms).min(self.started_at.unwrap_or(u64::MAX));
        let is_armed = !matches!(self.state, MonitorState::Down | MonitorState::Paused);
        is_armed.then(|| expected.saturating_add(self.grace_ms))
    }

    /// Returns the log age at which the leader must post a notice.
    fn due_at(&self) -> Option<u64> {
        if self.pending.is_empty() { self.deadline() } else { Some(0) }
    }

    /// Changes the parts of the schedule that are given. A default grace time follows the period.
    pub(super) fn schedule(&mut self, every_ms: Option<u64>, grace_ms: Option<u64>) {
        let custom_ms = Some(self.grace_ms).filter(|ms| *ms != default_grace(self.every_ms));
        self.every_ms = every_ms.unwrap_or(self.every_ms);
        self.grace_ms = grace_ms.or(custom_ms).unwrap_or(default_grace(self.every_ms));
    }

    /// Applies a ping. `has_open_alert` is false if a user has closed the alert of an outage that continues.
    pub(super) fn ping(&mut self, signal: &PingSignal, has_open_alert: bool, now: Stamp) {
        self.resume(has_open_alert, now);
        self.last_ping_ms = Some(now.time_ms);
        let is_down = self.state == MonitorState::Down;
        match signal {
            PingSignal::Success => {
                self.end_outage(Transition::Recovered, now);
                (self.state, self.armed, self.started_at) = (MonitorState::Up, now, None);
            }
            PingSignal::Start if is_down => {}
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

    pub(super) fn pause(&mut self, now: Stamp) {
        self.end_outage(Transition::Paused, now);
        self.state = MonitorState::Paused;
    }

    /// Starts a new period, unless the monitor has a deadline or an alert.
    pub(super) fn resume(&mut self, has_open_alert: bool, now: Stamp) {
        let is_dismissed = self.state == MonitorState::Down && !has_open_alert && self.pending.is_empty();
        if is_dismissed || self.state == MonitorState::Paused {
            (self.state, self.armed, self.started_at) = (MonitorState::New, now, None);
        }
    }

    pub(super) fn remove(&mut self, now: Stamp) {
        self.end_outage(Transition::Removed, now);
        (self.state, self.is_removed) = (MonitorState::Paused, true);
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
    pub(super) fn len(&self) -> usize {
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
    pub(super) fn timers(&self) -> impl Iterator<Item = &(u64, MonitorId)> {
        self.timers.iter()
    }

    /// Adds a monitor. One that it replaces passes on what the room has not been told.
    pub(super) fn insert(&mut self, id: MonitorId, mut monitor: Monitor) {
        if let Some(removed) = self.remove(&id) {
            monitor.pending = removed.pending;
        }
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
                (monitor.state, monitor.pending, monitor.has_outage) = (MonitorState::Paused, Vec::new(), false)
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
