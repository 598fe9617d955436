//! Applies changes to a room's escalation steps and users on call, and escalates the alerts that stay untaken.

use super::super::alerts::{Alert, AlertId, Status};
use super::super::command::LeaderCommand;
use super::super::notification_settings::{EscalationPolicy, ON_CALL};
use super::super::shares::Owner;
use super::{EventLocations, State};
use crate::limits;
use crate::model::{AlertChange, ErrorCode, MonitorChange, Name, ON_CALL_NAME, Outcome, format_delay};
use crate::types::{AccountId, RoomId, SessionId};

/// The next escalation of an alert.
struct Step {
    /// The log age at which it is due.
    at: u64,
    /// For how long the alert is untaken by the schedule.
    after_ms: u64,
    accounts: Vec<AccountId>,
    is_last_repeat: bool,
}

impl State {
    /// Changes a room's alert settings, and posts a message that says so.
    pub(super) fn configure_alerts(
        &mut self,
        (id, owner): (SessionId, Owner),
        room: RoomId,
        change: &AlertChange,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        match change {
            AlertChange::Escalation { steps, repeat_ms } => self.set_escalation(id, room, steps, *repeat_ms)?,
            AlertChange::OnCall(users) => {
                let accounts = self.readers_named(room, users, false)?;
                // A script that follows a rotation repeats its request.
                if accounts == self.notification_settings.on_call(room) {
                    return Ok(Outcome::Done);
                }
                self.notification_settings.set_on_call(room, accounts);
            }
            AlertChange::Monitor(name, change) => self.change_monitor(owner, (room, name), *change, None)?,
            AlertChange::ResumeMonitor(name, next) => {
                self.change_monitor(owner, (room, name), MonitorChange::Resume, Some(*next))?
            }
            AlertChange::MonitorCron { name, schedule, grace_ms, next } => {
                self.schedule_monitor(owner, (room, name), (schedule, *next), *grace_ms)?
            }
        }
        let location = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?.next_event(true);
        events.push(location);
        self.messages += 1;
        if let AlertChange::OnCall(_) = change {
            self.notify_on_call(id, location);
        }
        Ok(Outcome::Done)
    }

    fn set_escalation(
        &mut self,
        id: SessionId,
        room: RoomId,
        steps: &[(u64, Vec<Name>)],
        repeat_ms: Option<u64>,
    ) -> Result<(), ErrorCode> {
        self.account_of(id)?;
        self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let resolved = steps.iter().map(|(after_ms, users)| Ok((*after_ms, self.readers_named(room, users, true)?)));
        let steps: Vec<_> = resolved.collect::<Result<_, ErrorCode>>()?;
        if steps.is_empty() {
            self.notification_settings.escalations.remove(&room);
        } else {
            self.notification_settings.escalations.insert(room, EscalationPolicy { steps, repeat_ms });
        }
        self.reschedule_escalations(room);
        Ok(())
    }

    /// Returns the accounts with these names, each once. All must be able to read the room.
    fn readers_named(&self, room: RoomId, users: &[Name], allows_on_call: bool) -> Result<Vec<AccountId>, ErrorCode> {
        let room = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let mut accounts = Vec::new();
        for user in users {
            let account = match self.accounts.named(&user.folded) {
                Some(account) if self.can_read(account.id, room) => account.id,
                Some(_) => return Err(ErrorCode::NotReader),
                None if allows_on_call && self.has_alerting() && *user.folded == *ON_CALL_NAME => ON_CALL,
                None => return Err(ErrorCode::NoSuchAccount),
            };
            accounts.extend(Some(account).filter(|account| !accounts.contains(account)));
        }
        Ok(accounts)
    }

    /// Reschedules the escalations of a room after its policy has changed.
    pub(super) fn reschedule_escalations(&mut self, room: RoomId) {
        for id in self.alerts.in_room(room).collect::<Vec<_>>() {
            if let Some(alert) = self.alerts.remove(id) {
                self.store_alert(id, alert);
            }
        }
    }

    fn next_step(&self, room: RoomId, alert: &Alert) -> Option<Step> {
        let is_quiet = self.has_alerting() && alert.priority <= limits::QUIET_PRIORITY_MAX;
        let is_waiting = alert.status == Status::Open && alert.assignee.is_none() && !is_quiet;
        let policy = self.notification_settings.escalation(room).filter(|_| is_waiting)?;
        let done = alert.escalations().count();
        if let Some((after_ms, accounts)) = policy.steps.get(done).cloned() {
            return Some(Step {
                at: alert.untaken_at.saturating_add(after_ms),
                after_ms,
                accounts,
                is_last_repeat: false,
            });
        }
        let repeat = done + 1 - policy.steps.len();
        let every_ms = policy.repeat_ms.filter(|_| repeat <= limits::ESCALATION_REPEATS_MAX)?;
        let last_ms = policy.steps.last()?.0;
        Some(Step {
            // Counting from the previous message spares an old alert a burst of repeats.
            at: alert.details.escalated_at.max(alert.untaken_at.saturating_add(last_ms)).saturating_add(every_ms),
            after_ms: last_ms + repeat as u64 * every_ms,
            accounts: policy.steps.iter().flat_map(|(_, accounts)| accounts).copied().collect(),
            is_last_repeat: repeat == limits::ESCALATION_REPEATS_MAX,
        })
    }

    /// Returns the log age of an alert's next escalation, if it has one.
    pub(super) fn next_escalation_at(&self, room: RoomId, alert: &Alert) -> Option<u64> {
        self.next_step(room, alert).map(|step| step.at)
    }

    /// Returns the accounts that a step notifies, or `None` if it notifies all readers because it would reach no one.
    fn recipients(&self, room: RoomId, step: &Step) -> Option<Vec<AccountId>> {
        if !self.has_alerting() {
            return Some(step.accounts.clone());
        }
        Some(self.readers_among(room, &step.accounts)).filter(|accounts| !accounts.is_empty())
    }

    /// Returns the commands for the escalations that are due at the log age `age_ms`.
    pub(super) fn due_escalations(&self, age_ms: u64) -> impl Iterator<Item = LeaderCommand<'static>> {
        let due = self.alerts.escalations().take_while(move |(at, _)| *at <= age_ms);
        due.filter_map(|(_, id)| Some(self.escalation_command(id)?.0))
    }

    /// Builds the command that escalates an alert, and returns its recipients. Its text is part of the replicated history,
    /// and differs between the steps.
    fn escalation_command(
        &self,
        id @ (room, first): AlertId,
    ) -> Option<(LeaderCommand<'static>, Option<Vec<AccountId>>)> {
        let alert = self.alerts.get(id)?;
        let step = self.next_step(room, alert)?;
        let recipients = self.recipients(room, &step);
        let names: String = match &recipients {
            Some(accounts) => {
                let accounts = accounts.iter().filter_map(|account| self.accounts.get(*account));
                accounts.map(|account| format!("@{} ", account.name.shown)).collect()
            }
            None => "@all the escalation reaches none of its users, and ".into(),
        };
        let subject = if alert.title.is_empty() { alert.shown_text() } else { &alert.title };
        let (delay, last) = (format_delay(step.after_ms), if step.is_last_repeat { " (last repeat)" } else { "" });
        let text = format!("{names}no one has taken this alert for {delay}{last}: {subject}").into();
        Some((
            LeaderCommand::Escalate { room, alert: first, seq: alert.seq, user: alert.user.clone().into(), text },
            recipients,
        ))
    }

    /// Escalates an alert if that is still due. A command that two leaders proposed therefore takes effect only once.
    /// If the alert has changed since the proposal, it stays due and the leader proposes it again.
    pub(super) fn escalate(
        &mut self,
        id @ (room, _): AlertId,
        command: &LeaderCommand<'_>,
        events: &mut EventLocations,
    ) {
        let is_due = self.alerts.get(id).and_then(|alert| alert.escalate_at).is_some_and(|at| at <= self.clock.age_ms);
        let Some((_, recipients)) = self.escalation_command(id).filter(|(due, _)| is_due && due == command) else {
            return;
        };
        let (Some(mut alert), Some(target)) = (self.alerts.remove(id), self.rooms.get_mut(room)) else { return };
        let location = target.next_event(true);
        events.push(location);
        self.messages += 1;
        self.versions.mark_quoted((room, alert.seq), self.applied);
        self.versions.mark_evicted((room, location.2));
        self.notify_escalation(location, (alert.owner, alert.seq), recipients);
        alert.details.earlier_escalations.extend(alert.escalation.replace(location.2));
        if self.has_alerting() {
            alert.details.escalated_at = self.clock.age_ms;
            alert.details.add_notification(location.2);
        }
        self.store_alert(id, alert);
    }
}
