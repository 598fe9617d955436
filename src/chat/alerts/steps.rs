//! Escalates the emergencies that stay untaken: on the room's schedule, or at once if their page was missed.

use super::Alerts;
use super::paging_state::Miss;
use super::table::{Alert, AlertId, Status};
use crate::chat::access::Access;
use crate::chat::env::Env;
use crate::limits;
use crate::model::format_delay;
use crate::types::{AccountId, RoomId, Seq};

/// The message that escalates an alert. Its text is part of the replicated history, and differs between the steps.
#[derive(PartialEq, Eq)]
pub(in crate::chat) struct Escalation {
    pub alert: AlertId,
    /// The alert's latest message, and its author.
    pub seq: Seq,
    pub user: String,
    pub text: String,
}

/// The next escalation of an alert by its room's schedule.
struct ScheduledStep {
    /// The log age at which it is due.
    at: u64,
    /// For how long the alert is untaken by the schedule.
    after_ms: u64,
    accounts: Vec<AccountId>,
    is_last_repeat: bool,
}

/// What the next escalation of an alert does.
pub(in crate::chat) struct Step {
    /// `None` if it notifies all readers, because it would reach no one else.
    pub recipients: Option<Vec<AccountId>>,
    /// The number of steps and repeats that are done afterwards.
    steps_done: u8,
    /// The text between the mentions and the alert's subject.
    reason: String,
}

impl Alerts {
    fn is_waiting(&self, env: &Env, room: RoomId, alert: &Alert) -> bool {
        let is_urgent = !env.has_alerting() || self.urgency_of(room, alert).is_emergency();
        alert.status == Status::Open && alert.is_unanswered() && is_urgent
    }

    fn scheduled_step(&self, env: &Env, room: RoomId, alert: &Alert) -> Option<ScheduledStep> {
        let policy = self.escalation(room).filter(|_| self.is_waiting(env, room, alert))?;
        let done = if env.has_paging() { alert.paging.steps_done.into() } else { alert.escalations().count() };
        if let Some((after_ms, accounts)) = policy.steps.get(done).cloned() {
            let at = alert.untaken_at.saturating_add(after_ms);
            return Some(ScheduledStep { at, after_ms, accounts, is_last_repeat: false });
        }
        let repeat = done + 1 - policy.steps.len();
        let every_ms = policy.repeat_ms.filter(|_| repeat <= limits::ESCALATION_REPEATS_MAX)?;
        let last_ms = policy.steps.last()?.0;
        Some(ScheduledStep {
            // Counting from the previous message spares an old alert a burst of repeats.
            at: alert.details.escalated_at.max(alert.untaken_at.saturating_add(last_ms)).saturating_add(every_ms),
            after_ms: last_ms + repeat as u64 * every_ms,
            accounts: policy.steps.iter().flat_map(|(_, accounts)| accounts).copied().collect(),
            is_last_repeat: repeat == limits::ESCALATION_REPEATS_MAX,
        })
    }

    fn miss_of<'a>(&self, env: &Env, room: RoomId, alert: &'a Alert) -> Option<&'a Miss> {
        alert.paging_details.miss.as_ref().filter(|_| self.is_waiting(env, room, alert))
    }

    /// Returns the log age of an alert's next escalation, if it has one.
    pub(super) fn next_escalation_at(&self, env: &Env, room: RoomId, alert: &Alert) -> Option<u64> {
        let early = self.miss_of(env, room, alert).map(|miss| miss.escalate_at);
        self.scheduled_step(env, room, alert).map(|step| step.at).into_iter().chain(early).min()
    }

    fn next_step(&self, access: Access<'_>, room: RoomId, alert: &Alert) -> Option<Step> {
        let scheduled = self.scheduled_step(access.env, room, alert);
        if let Some(miss) = self.miss_of(access.env, room, alert)
            && scheduled.as_ref().is_none_or(|step| miss.escalate_at <= step.at)
        {
            return Some(self.step_after_miss(access, room, alert, miss));
        }
        let step = scheduled?;
        let recipients = match access.env.has_alerting() {
            true => Some(self.readers_among(access, room, &step.accounts)).filter(|accounts| !accounts.is_empty()),
            false => Some(step.accounts),
        };
        let fallback = if recipients.is_none() { "the escalation reaches none of its users, and " } else { "" };
        let again = match alert.paging_details.term {
            Some(term) if term.has_lapsed => " since its take ended",
            _ if alert.has_worsened() => " since it became worse",
            _ => "",
        };
        let (delay, last) = (format_delay(step.after_ms), if step.is_last_repeat { " (last repeat)" } else { "" });
        Some(Step {
            recipients,
            steps_done: alert.paging.steps_done.saturating_add(access.env.has_paging().into()),
            reason: format!("{fallback}no one has taken this alert for {delay}{again}{last}"),
        })
    }

    /// Returns the first remaining step that names someone who was not called in vain, or else the fallback.
    fn step_after_miss(&self, access: Access<'_>, room: RoomId, alert: &Alert, miss: &Miss) -> Step {
        let steps = (1..).zip(self.escalation(room).into_iter().flat_map(|policy| &policy.steps));
        let next = steps
            .skip(alert.paging.steps_done.into())
            .map(|(number, (_, accounts))| (number, self.readers_among(access, room, accounts)))
            .find(|(_, readers)| readers.iter().any(|account| !miss.unreached.contains(account)));
        let names = miss.unreached.iter().filter_map(|account| access.accounts.get(*account)).map(|it| &*it.name.shown);
        let reason = match Vec::from_iter(names.take(limits::ESCALATION_USERS_MAX)).join(" or ") {
            names if names.is_empty() => "the page for this alert has reached no one".to_string(),
            names => format!("the page for this alert has not reached {names}"),
        };
        let (steps_done, recipients) = next.unzip();
        Step { recipients, steps_done: steps_done.unwrap_or(alert.paging.steps_done), reason }
    }

    /// Returns the escalations that are due at the log age `age_ms`.
    pub(in crate::chat) fn due_escalations(&self, access: Access<'_>, age_ms: u64) -> impl Iterator<Item = Escalation> {
        let due = self.table.escalations().take_while(move |(at, _)| *at <= age_ms);
        due.filter_map(move |(_, id)| {
            let alert = self.table.get(id)?;
            Some(message(access, id, alert, &self.next_step(access, id.0, alert)?))
        })
    }

    /// Returns the step of an escalation if that is still due. One that two leaders proposed therefore takes effect only once.
    /// If the alert has changed since the proposal, it stays due and the leader proposes it again.
    pub(in crate::chat) fn check_escalation(&self, access: Access<'_>, proposed: &Escalation) -> Option<Step> {
        let is_due = |alert: &&Alert| alert.escalate_at.is_some_and(|at| at <= access.env.clock.age_ms);
        let alert = self.table.get(proposed.alert).filter(is_due)?;
        self.next_step(access, proposed.alert.0, alert)
            .filter(|step| message(access, proposed.alert, alert, step) == *proposed)
    }

    /// Records the message that has escalated an alert, and schedules the next step.
    pub(in crate::chat) fn record_escalation(&mut self, env: &Env, id: AlertId, seq: Seq, step: &Step) {
        self.update(env, id, |alert| {
            alert.replace_escalation(Some(seq));
            alert.paging.steps_done = step.steps_done;
            if env.has_alerting() {
                alert.details.escalated_at = env.clock.age_ms;
                alert.details.add_notification(seq);
            }
            // After the fallback, there is no one left to call.
            let miss = alert.paging_details.miss.take().zip(step.recipients.as_ref());
            alert.paging_details.miss = miss.map(|(miss, called)| miss.with_calls(env, called));
        });
    }

    /// Makes the next step of an alert due now, because its page has not reached these accounts.
    pub(in crate::chat) fn start_miss(&mut self, env: &Env, id: AlertId, mut unreached: Vec<AccountId>) {
        if self.table.get(id).is_some_and(|alert| self.is_waiting(env, id.0, alert)) {
            unreached.truncate(limits::RESPONSIBLE_USERS_MAX);
            let miss = Miss { escalate_at: env.clock.age_ms, unreached };
            self.update(env, id, |alert| alert.paging_details.miss = Some(miss));
        }
    }

    /// Returns an alert to its room's schedule, because its page was accepted.
    pub(in crate::chat) fn end_miss(&mut self, env: &Env, id: AlertId) {
        if self.table.get(id).is_some_and(|alert| alert.paging_details.miss.is_some()) {
            self.update(env, id, |alert| alert.paging_details.miss = None);
        }
    }
}

impl Miss {
    /// Gives the accounts that a step has just called as much time as any page has, if they are new.
    fn with_calls(mut self, env: &Env, called: &[AccountId]) -> Miss {
        let new = Vec::from_iter(called.iter().copied().filter(|account| !self.unreached.contains(account)));
        if !new.is_empty() {
            self.escalate_at = env.clock.age_ms.saturating_add(limits::PAGE_DEADLINE.as_ms());
            self.unreached.extend(new);
            self.unreached.truncate(limits::RESPONSIBLE_USERS_MAX);
        }
        self
    }
}

fn message(access: Access<'_>, id: AlertId, alert: &Alert, step: &Step) -> Escalation {
    let mentions: String = match &step.recipients {
        Some(accounts) => {
            let accounts = accounts.iter().filter_map(|account| access.accounts.get(*account));
            accounts.map(|account| format!("@{} ", account.name.shown)).collect()
        }
        None => "@all ".into(),
    };
    let text = format!("{mentions}{}: {}", step.reason, alert.subject());
    Escalation { alert: id, seq: alert.seq, user: alert.user.clone(), text }
}
