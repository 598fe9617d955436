//! Opens, updates and closes alerts when messages are posted and amended.

use super::Alerts;
use super::paging_state::{AlertEvent, Closure, Take, TakeTerm};
use super::reports::GroupUpdate;
use super::table::{Alert, AlertId, Displacements, Status, excerpt, keep_latest};
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::chat::messages::Messages;
use crate::chat::messages::dedup::PostedMessage;
use crate::limits;
use crate::model::{Amendment, ErrorCode, Notice, Slot};
use crate::types::{AccountId, FeatureLevel, Lamport, LogIndex, MessageRef, RoomId, Seq};

/// What a notice means for the inboxes.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::chat) enum Urgency {
    /// The notice notifies like any other message, for example by mentioning a user.
    Ordinary,
    /// The alert is new, has become worse, or is still untaken after a while.
    Alert,
    /// The notice repeats the text of an alert that users know about.
    Repeat,
    /// The notice resolves an alert: the message that has last notified the readers, and all whose notifications it ends.
    Resolution(Seq, Vec<Seq>),
}

/// What has become of the alert that a message is about.
pub(in crate::chat) enum Handling {
    NoAlert,
    /// It has this priority.
    Untaken(u8),
    /// It is taken, done or resolved.
    Handled,
}

/// What a notice's source has said about it besides its fields.
#[derive(Default)]
pub(in crate::chat) struct SourceFacts {
    /// Set if the notice describes an alert group.
    pub update: Option<GroupUpdate>,
    /// Whether it has no known severity.
    pub is_unrated: bool,
}

/// The user who amends an alert.
pub(in crate::chat) struct Responder<'a> {
    pub name: &'a str,
    pub account: Option<AccountId>,
    /// The duration that they have given their take.
    pub snooze_ms: Option<u64>,
}

/// Who has taken an alert or marked it as done.
#[derive(Default)]
struct Assignment {
    name: Option<String>,
    take: Take,
    term: Option<TakeTerm>,
}

impl Alerts {
    /// Returns the open alert that a message belongs to: one of its versions, its escalation or a reminder of it.
    pub(crate) fn alert_of(&self, env: &Env, messages: &Messages, room: RoomId, seq: Seq) -> Option<(AlertId, &Alert)> {
        self.any_alert_of(env, messages, room, seq).filter(|(_, alert)| alert.state().is_some())
    }

    /// Like [`Alerts::alert_of`], but also returns a closed alert.
    pub(crate) fn any_alert_of(
        &self,
        env: &Env,
        messages: &Messages,
        room: RoomId,
        seq: Seq,
    ) -> Option<(AlertId, &Alert)> {
        self.table.in_room(room).next()?;
        let id = self.table.escalated_by(room, seq).or_else(|| self.alert_with_version(env, messages, room, seq));
        let id =
            id.or_else(|| self.alert_with_version(env, messages, room, messages.reminders().original_of(room, seq)?))?;
        self.table.get(id).map(|alert| (id, alert))
    }

    /// Returns the first message of the alert whose latest message this is.
    pub(in crate::chat) fn start_of(&self, room: RoomId, latest: Seq) -> Option<Seq> {
        self.table.with_latest(room, latest).map(|(_, first)| first)
    }

    fn alert_with_version(&self, env: &Env, messages: &Messages, room: RoomId, seq: Seq) -> Option<AlertId> {
        if self.table.get((room, seq)).is_some() {
            return Some((room, seq));
        }
        let Some(version) = messages.versions().get(room.at(seq)) else {
            return self.table.with_latest(room, seq);
        };
        let id = [version.key, version.id].into_iter().find_map(|slot| self.table.in_slot(room, slot));
        // An older message with the same key was about an earlier occurrence. A recalled version has another slot than its
        // alert if the first version has expired.
        id.filter(|(_, first)| *first <= seq).or_else(|| self.table.with_latest(room, seq).filter(|_| env.recalls()))
    }

    /// Returns what has become of the alert that a message opened, updated or escalated at `time_ms`.
    pub(in crate::chat) fn alert_handling(
        &self,
        env: &Env,
        messages: &Messages,
        message: MessageRef,
        time_ms: u64,
    ) -> Handling {
        let has_notified =
            |id: &AlertId| self.table.get(*id).is_some_and(|it| it.details.notifications.contains(&message.seq));
        let is_evicted = messages.versions().get(message).is_none();
        let id = self.alert_with_version(env, messages, message.room, message.seq);
        let id = id.or_else(|| self.table.in_room(message.room).take_while(|_| is_evicted).find(has_notified));
        match id.and_then(|id| self.table.get(id)) {
            Some(alert) if alert.is_unanswered() => Handling::Untaken(alert.priority),
            // If the table has been full since, the alert may be firing without being listed.
            None if self.table.overflow_ms.max(Some(self.table.displaced.last_ms)) >= Some(time_ms) => {
                Handling::Untaken(5)
            }
            _ => Handling::Handled,
        }
    }

    /// Returns the current text for a reminder on a message, if its reminder or its alert has it.
    pub(crate) fn reminder_text(&self, env: &Env, messages: &Messages, room: RoomId, seq: Seq) -> Option<String> {
        if let Some((.., reminder)) = messages.reminders().all().find(|it| (it.1, it.2) == (room, seq)) {
            return Some(reminder.text.clone());
        }
        let (_, alert) = self.alert_of(env, messages, room, seq)?;
        let mut text = Vec::from_iter([&*alert.title, &alert.text].into_iter().filter(|it| !it.is_empty())).join(": ");
        text.truncate(text.floor_char_boundary(limits::REMINDER_BYTES_MAX));
        Some(text).filter(|text| !text.is_empty())
    }

    /// Returns the alert whose messages a notice with this key replaces.
    fn replaced_alert(
        &self,
        env: &Env,
        messages: &Messages,
        MessageRef { room, seq }: MessageRef,
        sender @ (user, _): (&str, KeyId),
        key: &str,
    ) -> Option<AlertId> {
        if key.is_empty() {
            return None;
        }
        self.table.in_room(room).next()?;
        let slot = messages.identity_of_new(env, room.at(seq), Slot::of(user, key));
        self.table.in_slot(room, slot).or_else(|| {
            let id = Lamport::from_message_id(key)?;
            let by_version = messages
                .versions()
                .in_slot(room, slot)
                .find_map(|seq| self.alert_with_version(env, messages, room, seq));
            by_version.or_else(|| self.table.with_id(room, sender, id))
        })
    }

    /// Updates the alerts for a notice that was just posted.
    pub(in crate::chat) fn track(
        &mut self,
        env: &Env,
        messages: &Messages,
        (user, author, owner): (&str, KeyId, Owner),
        posted: &PostedMessage,
        notice: &Notice<'_>,
        SourceFacts { update, is_unrated }: SourceFacts,
    ) -> Urgency {
        if !env.has_notifications() {
            return Urgency::Ordinary;
        }
        let (room, now, is_firing) = (posted.room, env.clock.age_ms, notice.is_firing());
        let replaced = match &update {
            Some(update) => update.linked.clone(),
            None => self
                .replaced_alert(env, messages, room.at(posted.seq), (user, author), &notice.key)
                .into_iter()
                .collect(),
        };
        let stays_done = update.as_ref().is_some_and(|update| update.stays_done);
        let if_resolved = if is_firing { Urgency::Ordinary } else { self.end_notifications(&replaced) };
        if let Some(id) = replaced.first().filter(|_| !is_firing) {
            self.table.note(*id, AlertEvent::Closed(Closure::Resolved));
        }
        let (previous, assignment) = self.take_replaced(env, replaced, stays_done);
        match &update {
            Some(update) => self.supersede(env, &update.superseded),
            None if !is_firing => return if_resolved,
            None => {}
        }

        let key = if notice.key.is_empty() { posted.lamport.message_id().into() } else { notice.key.clone() };
        let slot = messages.identity_of_new(env, room.at(posted.seq), Slot::of(user, &key));
        let was_open = previous.as_ref().is_some_and(|(_, alert)| alert.state().is_some());
        let is_worse = previous.as_ref().is_none_or(|(_, alert)| notice.priority > alert.priority)
            || update.as_ref().is_some_and(|update| update.merged.has_new_alert);
        let (id, mut alert) = previous.unwrap_or_else(|| ((room, posted.seq), new_alert(env, owner, slot, posted)));
        // A replacement by message id leaves the alert under its own key.
        if update.is_some() || id.1 == posted.seq || Lamport::from_message_id(&key).is_none() {
            (alert.slot, alert.key) = (slot, notice.key.to_string());
        }
        (alert.seq, alert.position, alert.last_ms) = (posted.seq, posted.position, posted.time_ms);
        (alert.user, alert.assignee, alert.count) = (user.to_string(), assignment.name, alert.count.saturating_add(1));
        (alert.paging.take, alert.paging_details.term) = (assignment.take, assignment.term);
        if env.level >= FeatureLevel::AGING {
            (alert.index, alert.author) = (env.applied, Some(author));
            let named = Lamport::from_message_id(&notice.key).filter(|_| id.1 != posted.seq);
            alert.details.add_id(posted.lamport, named);
        }
        let content = env.has_alerting().then(|| Slot::of(&notice.title, &notice.text));
        let is_repeat = match std::mem::replace(&mut alert.details.content, content) {
            None => notice.title == alert.title && notice.text == alert.text,
            previous => previous == content,
        };
        let former_urgency = self.urgency_of(room, &alert);
        // Only the time as an emergency counts toward the escalation.
        if env.has_alerting() && !former_urgency.is_emergency() {
            alert.untaken_at = now;
        }
        if update.as_ref().is_none_or(|update| update.describes_alert) || alert.title.len() + alert.text.len() == 0 {
            alert.describe(env, notice);
            alert.paging_details.is_unrated = is_unrated && env.has_paging_policies();
        }
        // An alert can lose its severity without a change of priority.
        let is_worse = is_worse || (alert.paging_details.is_unrated && self.urgency_of(room, &alert) > former_urgency);
        let fits = update.as_ref().is_none_or(|update| update.fits);
        alert.group = update.map(|update| (update.group, update.state.into()));
        alert.status = match is_firing {
            true if stays_done => Status::Disputed,
            true => Status::Open,
            false => Status::Resolved(now),
        };

        let lapses = !is_worse && self.has_take_ended(env, room, &alert);
        if lapses {
            alert.lapse(env);
        } else if is_worse {
            alert.worsen(env);
        }
        if is_worse && was_open && env.has_paging_policies() {
            self.table.note(id, AlertEvent::Worsened);
        }
        let is_overdue = alert.is_unanswered() && now >= alert.notified_at + limits::ALERT_RENOTIFY_INTERVAL.as_ms();
        let urgency = match alert.status {
            Status::Open if is_worse || lapses || is_overdue => Urgency::Alert,
            Status::Open | Status::Disputed if is_repeat => Urgency::Repeat,
            Status::Resolved(_) => if_resolved,
            _ => Urgency::Ordinary,
        };
        if urgency == Urgency::Alert {
            alert.notified_at = now;
            if env.has_alerting() {
                alert.details.notified = Some(posted.seq);
                alert.details.add_notification(posted.seq);
            }
        }
        let is_full = is_firing && !was_open && !self.table.has_share(owner);
        if fits && (!is_full || self.displace_alert(env, owner, alert.priority)) {
            let group = alert.group.as_ref().map(|(group, _)| *group);
            self.store(env, id, alert);
            group.into_iter().for_each(|group| self.limit_sites(room, group));
        } else if is_firing {
            self.table.overflow_ms = Some(env.clock.time_ms);
        }
        urgency
    }

    /// Records that the latest message of an alert notifies users, although it is only an update.
    pub(in crate::chat) fn note_notification(&mut self, env: &Env, message: MessageRef) {
        let Some(id) = self.table.with_latest(message.room, message.seq) else { return };
        self.update(env, id, |alert| {
            alert.worsen(env);
            (alert.notified_at, alert.details.notified) = (env.clock.age_ms, Some(message.seq));
            alert.details.add_notification(message.seq);
        });
    }

    /// Returns which notifications a message ends by resolving these alerts.
    fn end_notifications(&self, alerts: &[AlertId]) -> Urgency {
        let alerts = alerts.iter().filter_map(|id| self.table.get(*id));
        let unresolved = alerts.filter(|alert| !matches!(alert.status, Status::Resolved(_)));
        let Some(notified) = unresolved.clone().find_map(|alert| alert.details.notified) else {
            return Urgency::Ordinary;
        };
        let mut notifications = unresolved.flat_map(|alert| &alert.details.notifications).copied().collect();
        keep_latest(&mut notifications);
        Urgency::Resolution(notified, notifications)
    }

    /// Makes space for a new alert of a sender that is at its limit. Returns false if none of its alerts may give way.
    fn displace_alert(&mut self, env: &Env, owner: Owner, priority: u8) -> bool {
        if env.level < FeatureLevel::AGING {
            self.table.overflow_ms = Some(env.clock.time_ms);
            return self.table.evict_unkeyed(owner);
        }
        let oldest = self.table.oldest_untaken(owner, priority);
        let Some((id, alert)) = oldest.and_then(|id| Some((id, self.table.remove(id)?))) else { return false };
        self.store(env, id, Alert { status: Status::Displaced(env.clock.age_ms), ..alert });
        self.table.note(id, AlertEvent::Displaced);
        let count = self.table.displaced.count.saturating_add(1);
        self.table.displaced = Displacements { count, last_ms: env.clock.time_ms };
        true
    }

    /// Removes the alerts that a notice replaces. Returns the one that it continues, and the assignee. If several alerts
    /// turn out to be the same site, any of them may have been taken.
    fn take_replaced(
        &mut self,
        env: &Env,
        ids: Vec<AlertId>,
        stays_done: bool,
    ) -> (Option<(AlertId, Alert)>, Assignment) {
        ids.iter().for_each(|id| self.table.note(*id, AlertEvent::Changed));
        let replaced: Vec<_> = ids.into_iter().filter_map(|id| Some((id, self.table.remove(id)?))).collect();
        let continues = |(_, alert): &(AlertId, Alert)| alert.status == Status::Open || stays_done;
        let assignment = replaced
            .iter()
            .filter(|entry| continues(entry))
            .map(|(_, it)| Assignment { name: it.assignee.clone(), take: it.paging.take, term: it.paging_details.term })
            .find(|it| it.name.is_some());
        let mut replaced = replaced.into_iter();
        let first = replaced.next();
        for (id, mut alert) in replaced {
            if env.has_alerting() {
                alert.details.is_merged = true;
                self.store_superseded(env, id, alert);
            }
        }
        (first.filter(continues), assignment.unwrap_or_default())
    }

    /// Changes an alert if the table has it, and schedules its escalation again.
    pub(super) fn update(&mut self, env: &Env, id: AlertId, change: impl FnOnce(&mut Alert)) {
        if let Some(mut alert) = self.table.remove(id) {
            change(&mut alert);
            self.store(env, id, alert);
        }
    }

    /// Stores an alert and schedules its escalation. Of most closed alerts, only what orders later notifications is kept.
    pub(super) fn store(&mut self, env: &Env, id: AlertId, mut alert: Alert) {
        alert.escalate_at = self.next_escalation_at(env, id.0, &alert);
        let can_reopen = env.has_alerting() && matches!(alert.status, Status::Done(_));
        if alert.closed_at().is_some() && !can_reopen && !alert.details.is_superseded {
            if alert.group.is_none() {
                return;
            }
            [alert.title, alert.text, alert.link] = Default::default();
        }
        alert.expire_text(env.trimmed);
        self.table.insert(id, alert);
    }

    /// Applies an amendment to the alert that message `seq` belongs to, if any. Returns the messages whose
    /// reminders end with that.
    pub(in crate::chat) fn amend(
        &mut self,
        env: &Env,
        messages: &Messages,
        MessageRef { room, seq }: MessageRef,
        Responder { name: user, account, snooze_ms }: Responder<'_>,
        amendment: &Amendment<'_>,
    ) -> Vec<Seq> {
        if let Amendment::Reaction(..) | Amendment::Reminder { .. } | Amendment::Deleted = amendment {
            return Vec::new();
        }
        let is_answer = matches!(amendment, Amendment::Taken | Amendment::Settled);
        let Some((id, alert)) = self.any_alert_of(env, messages, room, seq) else {
            // An alert that is not listed may have a page.
            if is_answer {
                self.table.note((room, seq), AlertEvent::Changed);
            }
            return Vec::new();
        };
        let mut alert = alert.clone();
        match amendment {
            // An alert that can be reopened must not keep text that was edited out.
            Amendment::Text(text) if self.alert_with_version(env, messages, room, seq) == Some(id) => {
                (alert.text, alert.details.content) = (excerpt(text), None);
            }
            _ if alert.state().is_none() => return Vec::new(),
            Amendment::Taken => (alert.status, alert.assignee) = (Status::Open, Some(user.to_string())),
            Amendment::Released if alert.assignee.is_some() => {
                alert.release(env);
                self.table.note(id, AlertEvent::Released);
            }
            Amendment::Settled => {
                (alert.status, alert.assignee) = (Status::Done(env.clock.age_ms), Some(user.to_string()));
                self.table.note(id, AlertEvent::Closed(Closure::Done));
            }
            _ => return Vec::new(),
        }
        if is_answer && env.has_paging() {
            alert.paging.take = Take { account, is_outdated: false };
            let has_term = env.has_paging_policies() && *amendment == Amendment::Taken;
            alert.paging_details.term = has_term.then(|| TakeTerm::new(env, snooze_ms));
            alert.paging_details.miss = None;
        }
        let mut reminded = Vec::new();
        // A reminder may have been set on another version.
        if is_answer && messages.has_reminders(room) {
            let mut versions = messages.versions().linked(room, alert.seq);
            versions.extend(
                messages
                    .versions()
                    .in_slot(room, alert.slot)
                    .filter(|seq| env.recalls() && messages.is_followed(room.at(*seq))),
            );
            reminded.extend(versions.into_iter().chain([id.1]));
        }
        self.table.remove(id);
        self.store(env, id, alert);
        reminded
    }

    /// Makes the alert of a message untaken again, after it was marked as done.
    pub(in crate::chat) fn reopen(
        &mut self,
        env: &Env,
        messages: &Messages,
        room: RoomId,
        seq: Seq,
    ) -> Result<(), ErrorCode> {
        let is_done = |(_, alert): &(AlertId, &Alert)| matches!(alert.status, Status::Done(_) | Status::Disputed);
        let (id, alert) = self.any_alert_of(env, messages, room, seq).filter(is_done).ok_or(ErrorCode::CannotReopen)?;
        if alert.state().is_none() && !self.table.has_share(alert.owner) {
            return Err(ErrorCode::AlertsFull);
        }
        let mut alert = self.table.remove(id).ok_or(ErrorCode::CannotReopen)?;
        alert.release(env);
        self.store(env, id, alert);
        self.table.note(id, AlertEvent::Released);
        Ok(())
    }

    /// Removes the alert of a message that is being deleted, because it contains the message's text.
    pub(in crate::chat) fn delete(&mut self, env: &Env, messages: &Messages, room: RoomId, seq: Seq) {
        let id = self.alert_with_version(env, messages, room, seq).unwrap_or((room, seq));
        self.table.remove(id);
        self.table.note(id, AlertEvent::Changed);
    }
}

fn new_alert(env: &Env, owner: Owner, slot: Slot, posted: &PostedMessage) -> Alert {
    let [user, key, title, text, link] = Default::default();
    Alert {
        owner,
        slot,
        status: Status::Open,
        seq: posted.seq,
        position: posted.position,
        user,
        key,
        title,
        text,
        link,
        priority: 0,
        assignee: None,
        first_ms: posted.time_ms,
        last_ms: posted.time_ms,
        count: 0,
        notified_at: env.clock.age_ms,
        untaken_at: env.clock.age_ms,
        escalate_at: None,
        escalation: None,
        group: None,
        index: LogIndex(0),
        author: None,
        details: Default::default(),
        paging: Default::default(),
        paging_details: Default::default(),
    }
}
