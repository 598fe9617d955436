//! Applies changes to a room's escalation steps and users on call, and escalates the alerts that stay untaken.

use serde::{Deserialize, Serialize};

use super::Alerts;
use super::table::{Alert, AlertId, Status};
use crate::chat::access::Access;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::operation::{Author, ON_CALL, OperationContext};
use crate::limits;
use crate::model::{AlertChange, ErrorCode, MonitorChange, Name, ON_CALL_NAME, format_delay};
use crate::types::{AccountId, RoomId, Seq, SessionId};

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct EscalationPolicy {
    /// For how long an alert is untaken, and whom to notify then. Not empty, and in ascending order of time.
    pub steps: Vec<(u64, Vec<AccountId>)>,
    pub repeat_ms: Option<u64>,
}

impl EscalationPolicy {
    pub(super) fn is_valid(&self) -> bool {
        let delay_max = limits::ESCALATION_DELAY_RANGE.1.as_ms();
        (1..=limits::ESCALATION_STEPS_MAX).contains(&self.steps.len())
            && self
                .steps
                .iter()
                .all(|(ms, accounts)| *ms <= delay_max && accounts.len() <= limits::ESCALATION_USERS_MAX)
            && self.repeat_ms.is_none_or(|ms| ms <= delay_max)
    }
}

/// The message that escalates an alert.
#[derive(PartialEq, Eq)]
pub(in crate::chat) struct Escalation {
    pub alert: AlertId,
    /// The alert's latest message, and its author.
    pub seq: Seq,
    pub user: String,
    pub text: String,
}

/// The next escalation of an alert.
struct Step {
    /// The log age at which it is due.
    at: u64,
    /// For how long the alert is untaken by the schedule.
    after_ms: u64,
    accounts: Vec<AccountId>,
    is_last_repeat: bool,
}

impl Alerts {
    pub(crate) fn escalation(&self, room: RoomId) -> Option<&EscalationPolicy> {
        self.policies.get(&room)
    }

    pub(crate) fn on_call(&self, room: RoomId) -> &[AccountId] {
        self.users_on_call.get(&room).map_or(&[], Vec::as_slice)
    }

    /// Returns those of the accounts that can read the room, each once, with the users on call in place of `ON_CALL`. An
    /// item that is never shown could evict others, which would reveal activity in a private room.
    pub(crate) fn readers_among(&self, access: Access<'_>, room: RoomId, accounts: &[AccountId]) -> Vec<AccountId> {
        let Some(room) = access.rooms.get(room) else { return Vec::new() };
        let mut readers = Vec::new();
        for account in accounts {
            let named = if *account == ON_CALL { self.on_call(room.id) } else { std::slice::from_ref(account) };
            for &account in named.iter().filter(|account| access.can_read(**account, room)) {
                readers.extend(Some(account).filter(|account| !readers.contains(account)));
            }
        }
        readers
    }

    /// Changes a room's alert settings. Returns false if there is nothing to tell the room.
    pub(in crate::chat) fn change_settings(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        &OperationContext { session: id, author: Author { owner, .. }, .. }: &OperationContext<'_>,
        room: RoomId,
        change: &AlertChange,
    ) -> Result<bool, ErrorCode> {
        match change {
            AlertChange::Escalation { steps, repeat_ms } => self.set_escalation(access, id, room, steps, *repeat_ms)?,
            AlertChange::OnCall(users) => {
                let accounts = readers_named(access, room, users, false)?;
                // A script that follows a rotation repeats its request.
                if accounts == self.on_call(room) {
                    return Ok(false);
                }
                self.set_on_call(room, accounts);
                self.hand_over(room);
            }
            AlertChange::Monitor(name, change) => {
                self.change_monitor(access, messages, owner, (room, name), *change, None)?
            }
            AlertChange::MonitorSenders(name, users) => self.set_senders(access, owner, (room, name), users)?,
            AlertChange::ResumeMonitor(name, next) => {
                self.change_monitor(access, messages, owner, (room, name), MonitorChange::Resume, Some(*next))?
            }
            AlertChange::MonitorCron { name, schedule, grace_ms, next } => {
                self.schedule_monitor(access, owner, (room, name), (schedule, *next), *grace_ms)?
            }
        }
        Ok(true)
    }

    pub(super) fn set_on_call(&mut self, room: RoomId, accounts: Vec<AccountId>) {
        self.users_on_call.remove(&room);
        self.users_on_call.extend((!accounts.is_empty()).then_some((room, accounts)));
    }

    fn set_escalation(
        &mut self,
        access: Access<'_>,
        id: SessionId,
        room: RoomId,
        steps: &[(u64, Vec<Name>)],
        repeat_ms: Option<u64>,
    ) -> Result<(), ErrorCode> {
        access.account_of(id)?;
        access.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let resolved = steps.iter().map(|(after_ms, users)| Ok((*after_ms, readers_named(access, room, users, true)?)));
        self.store_escalation(access.env, room, resolved.collect::<Result<_, ErrorCode>>()?, repeat_ms);
        Ok(())
    }

    pub(super) fn store_escalation(
        &mut self,
        env: &Env,
        room: RoomId,
        steps: Vec<(u64, Vec<AccountId>)>,
        repeat_ms: Option<u64>,
    ) {
        // A step that has notified its users stays done only if neither it nor an earlier one has changed.
        let old = self.escalation(room).map_or(&[][..], |policy| &policy.steps);
        if old != steps {
            let kept = old.iter().zip(&steps).take_while(|(old, new)| old == new).count() as u8;
            for id in self.table.in_room(room).collect::<Vec<_>>() {
                self.table.paging_mut(id).into_iter().for_each(|it| it.steps_done = it.steps_done.min(kept));
            }
        }
        if steps.is_empty() {
            self.policies.remove(&room);
        } else {
            self.policies.insert(room, EscalationPolicy { steps, repeat_ms });
        }
        self.reschedule_escalations(env, room);
    }

    pub(in crate::chat) fn reschedule_all(&mut self, env: &Env) {
        for room in self.policies.keys().copied().collect::<Vec<_>>() {
            self.reschedule_escalations(env, room);
        }
    }

    /// Reschedules the escalations of a room after its policy has changed.
    fn reschedule_escalations(&mut self, env: &Env, room: RoomId) {
        for id in self.table.in_room(room).collect::<Vec<_>>() {
            if let Some(alert) = self.table.remove(id) {
                self.store(env, id, alert);
            }
        }
    }

    fn next_step(&self, env: &Env, room: RoomId, alert: &Alert) -> Option<Step> {
        let is_quiet = env.has_alerting() && alert.priority <= limits::QUIET_PRIORITY_MAX;
        let is_waiting = alert.status == Status::Open && alert.is_unanswered() && !is_quiet;
        let policy = self.escalation(room).filter(|_| is_waiting)?;
        let done = if env.has_paging() { alert.paging.steps_done.into() } else { alert.escalations().count() };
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
    pub(super) fn next_escalation_at(&self, env: &Env, room: RoomId, alert: &Alert) -> Option<u64> {
        self.next_step(env, room, alert).map(|step| step.at)
    }

    /// Returns the accounts that a step notifies, or `None` if it notifies all readers because it would reach no one.
    fn recipients(&self, access: Access<'_>, room: RoomId, step: &Step) -> Option<Vec<AccountId>> {
        if !access.env.has_alerting() {
            return Some(step.accounts.clone());
        }
        Some(self.readers_among(access, room, &step.accounts)).filter(|accounts| !accounts.is_empty())
    }

    /// Returns the escalations that are due at the log age `age_ms`.
    pub(in crate::chat) fn due_escalations(&self, access: Access<'_>, age_ms: u64) -> impl Iterator<Item = Escalation> {
        let due = self.table.escalations().take_while(move |(at, _)| *at <= age_ms);
        due.filter_map(move |(_, id)| Some(self.next_escalation(access, id)?.0))
    }

    /// Returns the next escalation of an alert, and its recipients. Its text is part of the replicated history,
    /// and differs between the steps.
    fn next_escalation(
        &self,
        access: Access<'_>,
        id @ (room, _): AlertId,
    ) -> Option<(Escalation, Option<Vec<AccountId>>)> {
        let alert = self.table.get(id)?;
        let step = self.next_step(access.env, room, alert)?;
        let recipients = self.recipients(access, room, &step);
        let names: String = match &recipients {
            Some(accounts) => {
                let accounts = accounts.iter().filter_map(|account| access.accounts.get(*account));
                accounts.map(|account| format!("@{} ", account.name.shown)).collect()
            }
            None => "@all the escalation reaches none of its users, and ".into(),
        };
        let (subject, again) = (alert.subject(), if alert.has_worsened() { " since it became worse" } else { "" });
        let (delay, last) = (format_delay(step.after_ms), if step.is_last_repeat { " (last repeat)" } else { "" });
        let text = format!("{names}no one has taken this alert for {delay}{again}{last}: {subject}");
        Some((Escalation { alert: id, seq: alert.seq, user: alert.user.clone(), text }, recipients))
    }

    /// Returns the alert's priority and the recipients if an escalation is still due. One that two leaders proposed therefore takes
    /// effect only once. If the alert has changed since the proposal, it stays due and the leader proposes it again.
    pub(in crate::chat) fn check_escalation(
        &self,
        access: Access<'_>,
        proposed: &Escalation,
    ) -> Option<(u8, Option<Vec<AccountId>>)> {
        let alert = self
            .table
            .get(proposed.alert)
            .filter(|it| it.escalate_at.is_some_and(|at| at <= access.env.clock.age_ms))?;
        let (due, recipients) = self.next_escalation(access, proposed.alert)?;
        (due == *proposed).then_some((alert.priority, recipients))
    }

    /// Records the message that has escalated an alert, and schedules the next step.
    pub(in crate::chat) fn record_escalation(&mut self, env: &Env, id: AlertId, seq: Seq) {
        let Some(mut alert) = self.table.remove(id) else { return };
        let earlier = &mut alert.details.earlier_escalations;
        earlier.extend(alert.escalation.replace(seq));
        earlier.drain(..earlier.len().saturating_sub(limits::ESCALATIONS_PER_ALERT_MAX - 1));
        alert.paging.steps_done = alert.paging.steps_done.saturating_add(env.has_paging().into());
        if env.has_alerting() {
            alert.details.escalated_at = env.clock.age_ms;
            alert.details.add_notification(seq);
        }
        self.store(env, id, alert);
    }
}

/// Returns the accounts with these names, each once. All must be able to read the room.
fn readers_named(
    access: Access<'_>,
    room: RoomId,
    users: &[Name],
    allows_on_call: bool,
) -> Result<Vec<AccountId>, ErrorCode> {
    let room = access.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
    let mut accounts = Vec::new();
    for user in users {
        let is_group = allows_on_call && access.env.has_alerting() && *user.folded == *ON_CALL_NAME;
        let account = match access.accounts.named(&user.folded) {
            Some(account) if access.can_read(account.id, room) => account.id,
            Some(account) if is_group && account.is_suspended && access.env.has_paging() => ON_CALL,
            Some(_) => return Err(ErrorCode::NotReader),
            None if is_group => ON_CALL,
            None => return Err(ErrorCode::NoSuchAccount),
        };
        accounts.extend(Some(account).filter(|account| !accounts.contains(account)));
    }
    Ok(accounts)
}
