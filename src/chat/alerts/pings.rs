//! Applies pings and changes to job monitors, and writes the notices that open and resolve their alerts.

use super::Alerts;
use super::cluster_notice::{ClusterNotice, NoticeCause};
use super::monitors::{Cron, Monitor, MonitorId, Transition};
use super::senders::PingSender;
use super::table::Alert;
use crate::chat::access::Access;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::operation::OperationContext;
use crate::limits;
use crate::model::{
    CronSchedule, ErrorCode, MonitorChange, MonitorState, Name, NextRun, Outcome, Ping, Slot, format_period,
};
use crate::types::{FeatureLevel, Lamport, RoomId};

/// The author of the monitors' alerts. No user or bot can have this name, so no one can replace their messages.
const MONITOR_USER: &str = "job monitor";

fn alert_key(folded: &str) -> String {
    format!("monitor-{folded}")
}

impl Alerts {
    /// Returns the id of a monitor. If it does not exist and `every_ms` is given, it is created.
    fn find_monitor(
        &mut self,
        access: Access<'_>,
        owner: Owner,
        (room, name): (RoomId, &Name),
        every_ms: Option<u64>,
    ) -> Result<MonitorId, ErrorCode> {
        access.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let id = (room, name.folded.clone());
        if !self.monitors.exists(&id) {
            let every_ms = every_ms.ok_or(ErrorCode::NoSuchMonitor)?;
            if !self.monitors.has_share(owner) {
                return Err(ErrorCode::MonitorsFull);
            }
            self.monitors.insert(id.clone(), Monitor::new(name.shown.clone(), owner, every_ms, access.env.clock));
        }
        Ok(id)
    }

    fn open_alert_of(&self, messages: &Messages, (room, folded): &MonitorId) -> Option<&Alert> {
        let slot = messages.versions().family(*room, Slot::of(MONITOR_USER, &alert_key(folded)));
        self.table.in_slot(*room, slot).and_then(|id| self.table.get(id)).filter(|alert| alert.state().is_some())
    }

    pub(in crate::chat) fn ping(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        cx: &OperationContext<'_>,
        room: RoomId,
        ping: &Ping,
    ) -> Result<Outcome, ErrorCode> {
        if ping.level() > access.env.level.max(FeatureLevel::ALERTING) {
            return Err(ErrorCode::NotYet);
        }
        let sender = access.env.has_ownership().then(|| PingSender::of(access, cx.session)).transpose()?;
        let is_new = !self.monitors.exists(&(room, ping.monitor.folded.clone()));
        let id = self.find_monitor(access, cx.author.owner, (room, &ping.monitor), ping.period_ms())?;
        if self.monitors.get(&id).zip(sender.as_ref()).is_some_and(|(monitor, it)| !monitor.senders().allows(it)) {
            return Err(ErrorCode::NotSender);
        }
        let schedule_of = |it: &Monitor| (it.every_ms, it.grace_ms, it.cron().map(|cron| cron.schedule.clone()));
        let (alert, now) = (self.open_alert_of(messages, &id), access.env.clock);
        let has_open_alert = alert.is_some();
        let has_take_ended = alert.is_some_and(|alert| self.has_take_ended(access.env, room, alert));
        self.monitors.update(&id, |monitor| {
            let before = schedule_of(monitor);
            match ping.details.schedule.as_ref().zip(ping.details.next) {
                Some(cron) => monitor.set_cron(cron, ping.grace_ms, now),
                None => monitor.set_period(ping.every_ms, ping.grace_ms, now),
            }
            monitor.ping(ping, has_open_alert, now);
            if has_take_ended {
                monitor.repeat_failure(ping, now);
            }
            if let Some(mut sender) = sender {
                sender.host = ping.details.host.as_deref().map(Into::into);
                let changes_schedule = !is_new && schedule_of(monitor) != before;
                monitor.details.senders.record(now.lamport, sender, changes_schedule);
            }
        });
        Ok(Outcome::Done)
    }

    pub(super) fn change_monitor(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        owner: Owner,
        monitor: (RoomId, &Name),
        change: MonitorChange,
        next: Option<NextRun>,
    ) -> Result<(), ErrorCode> {
        let every_ms = if let MonitorChange::Schedule { every_ms, .. } = change { Some(every_ms) } else { None };
        let (id, now) = (self.find_monitor(access, owner, monitor, every_ms)?, access.env.clock);
        let has_open_alert = self.open_alert_of(messages, &id).is_some();
        self.monitors.update(&id, |monitor| match change {
            MonitorChange::Schedule { grace_ms, .. } => monitor.set_period(every_ms, grace_ms, now),
            MonitorChange::Pause => monitor.pause(now),
            MonitorChange::Resume => monitor.resume(has_open_alert, next, now),
            MonitorChange::Remove => monitor.remove(now),
        });
        Ok(())
    }

    pub(super) fn schedule_monitor(
        &mut self,
        access: Access<'_>,
        owner: Owner,
        monitor: (RoomId, &Name),
        (schedule, next): (&CronSchedule, Option<NextRun>),
        grace_ms: Option<u64>,
    ) -> Result<(), ErrorCode> {
        let next = next.filter(|_| access.env.level >= FeatureLevel::SCHEDULES).ok_or(ErrorCode::NotYet)?;
        let (id, now) = (self.find_monitor(access, owner, monitor, Some(schedule.period_ms))?, access.env.clock);
        self.monitors.update(&id, |monitor| monitor.set_cron((schedule, next), grace_ms, now));
        Ok(())
    }

    pub(super) fn set_senders(
        &mut self,
        access: Access<'_>,
        owner: Owner,
        monitor: (RoomId, &Name),
        users: &[Name],
    ) -> Result<(), ErrorCode> {
        if !access.env.has_ownership() {
            return Err(ErrorCode::NotYet);
        }
        let id = self.find_monitor(access, owner, monitor, None)?;
        let allowed = users.iter().map(|user| PingSender::named(access.accounts, user)).collect::<Result<_, _>>()?;
        self.monitors.update(&id, |monitor| monitor.details.senders.allowed = allowed);
        Ok(())
    }

    /// Returns the monitors' notices that are due at the log age `age_ms`.
    pub(super) fn due_monitor_notices(&self, env: &Env, age_ms: u64) -> impl Iterator<Item = ClusterNotice> {
        let due = self.monitors.timers().take_while(move |(at, _)| *at <= age_ms);
        due.filter_map(move |(_, id)| match self.monitors.get(id)? {
            monitor if monitor.alert_due_at().is_some_and(|at| at <= age_ms) => Some(alert_notice(env, id, monitor)),
            monitor => schedule_notice(id, monitor),
        })
    }

    /// Accepts the notice of a changed schedule if that is due.
    pub(super) fn accept_schedule_notice(&mut self, env: &Env, id: &MonitorId, until: Lamport) -> bool {
        let due_at = self.monitors.get(id).and_then(|monitor| monitor.senders().schedule_due_at());
        let is_due = due_at.is_some_and(|at| at <= env.clock.age_ms);
        if is_due {
            self.monitors.update(id, |monitor| monitor.details.senders.record_schedule_notice(until, env.clock.age_ms));
        }
        is_due
    }

    /// Accepts a monitor's notice if it is still the next one. A ping that precedes it in the log cancels a late notice.
    pub(super) fn accept_monitor_notice(
        &mut self,
        env: &Env,
        id: MonitorId,
        cause: Lamport,
        notice: &ClusterNotice,
    ) -> bool {
        let Some(monitor) = self.monitors.get(&id) else { return false };
        let is_due = monitor.alert_due_at().is_some_and(|at| at <= env.clock.age_ms);
        if !is_due || next_cause(monitor) != (cause, notice.is_firing) {
            return false;
        }
        self.monitors.update(&id, |monitor| match monitor.pending.is_empty() {
            true => monitor.begin_outage(),
            false => drop(monitor.pending.remove(0)),
        });
        true
    }
}

fn alert_notice(env: &Env, (room, folded): &MonitorId, monitor: &Monitor) -> ClusterNotice {
    let (cause, is_firing) = next_cause(monitor);
    let sender = monitor.senders().of_ping(cause);
    let (what, text) = match monitor.pending.first() {
        Some((_, transition)) => describe(transition, sender),
        None => describe_lateness(env, monitor),
    };
    ClusterNotice {
        room: *room,
        // Clients show only the latest version, so the sender must be able to delete their output through that.
        cause: match sender.or(monitor.senders().last()).and_then(|sender| sender.author.account) {
            Some(account) => NoticeCause::PingedMonitor(folded.clone(), cause, account),
            None => NoticeCause::Monitor(folded.clone(), cause),
        },
        user: MONITOR_USER.to_string(),
        key: alert_key(folded),
        title: format!("{}: {} {what}", if is_firing { "FIRING" } else { "RESOLVED" }, monitor.name),
        text,
        is_firing,
    }
}

fn schedule_notice((room, folded): &MonitorId, monitor: &Monitor) -> Option<ClusterNotice> {
    let changers = &monitor.senders().changers;
    let names = Vec::from_iter(changers.iter().map(|(_, sender)| sender.to_string())).join(" and ");
    let text = format!("{names} changed the monitor {} with a ping ({}).", monitor.name, monitor.describe_schedule());
    Some(ClusterNotice::plain(*room, NoticeCause::Schedule(folded.clone(), changers.last()?.0), MONITOR_USER, text))
}

fn describe_lateness(env: &Env, monitor: &Monitor) -> (&'static str, String) {
    let (expected, grace, armed) = (monitor.describe_schedule(), format_period(monitor.grace_ms), monitor.armed);
    let (what, mut text) = match (monitor.state, monitor.cron()) {
        (MonitorState::Started, _) => {
            ("has not finished", format!("The job has started, but did not end in time (grace time: {grace})."))
        }
        (_, Some(Cron { schedule, next_run_ms, .. })) => {
            let time = schedule.format_time(*next_run_ms).map(|time| format!(" of {time}")).unwrap_or_default();
            ("has not reported", format!("The run{time} is overdue ({expected})."))
        }
        (MonitorState::New, _) => ("has not reported", format!("No ping has arrived ({expected}).")),
        _ => ("has not reported", format!("The next ping is overdue ({expected}).")),
    };
    // The log age stands still without a leader.
    let elapsed = env.clock.time_ms.saturating_sub(armed.time_ms);
    let lost = elapsed.saturating_sub(env.clock.age_ms.saturating_sub(armed.age_ms));
    if lost >= limits::MONITOR_OUTAGE_NOTED.as_ms() {
        let lost = format_period(lost.next_multiple_of(60_000));
        text +=
            &format!(" The cluster was unavailable for up to {lost} in that time, so it may have rejected the ping.");
    }
    text.extend(monitor.senders().last().map(|sender| format!(" Last pinged by {}.", sender.with_host())));
    (what, text)
}

/// Returns the cause of a monitor's next notice, and whether it is firing.
fn next_cause(monitor: &Monitor) -> (Lamport, bool) {
    let pending = monitor.pending.first();
    pending.map_or((monitor.armed.lamport, true), |(id, transition)| {
        (*id, matches!(transition, Transition::Failed { .. }))
    })
}

/// Returns the end of a notice's title, and its text.
fn describe(transition: &Transition, sender: Option<&PingSender>) -> (&'static str, String) {
    // The sender precedes the output, which could name another.
    let by = sender.map(|sender| format!(" Pinged by {}.", sender.with_host())).unwrap_or_default();
    match transition {
        Transition::Failed { exit_code, output } => {
            let status = match exit_code {
                Some(code) => format!("The job exited with {code}.{by}"),
                None if by.is_empty() && !output.is_empty() => return ("has failed", output.clone()),
                None => format!("The job reported a failure.{by}"),
            };
            ("has failed", if output.is_empty() { status } else { format!("{status}\n{output}") })
        }
        Transition::Recovered => ("has recovered", format!("The job reported a success.{by}")),
        Transition::Paused => ("is paused", "The monitor was paused. The job has not recovered.".into()),
        Transition::Removed => ("is no longer monitored", "The monitor was removed. The job has not recovered.".into()),
    }
}
