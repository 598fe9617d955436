//! Opens, updates and closes alerts when messages are posted and amended, and escalates them.

use super::super::alerts::{Alert, AlertId, Displacements, Status, excerpt};
use super::super::command::{KeyId, LeaderCommand};
use super::super::dedup::PostedMessage;
use super::super::shares::Owner;
use super::super::versions::Slot;
use super::reports::GroupUpdate;
use super::{EventLocations, State};
use crate::limits;
use crate::model::{Amendment, Notice, format_delay};
use crate::types::{FeatureLevel, Lamport, LogIndex, RoomId, Seq};

/// What a notice means for the inboxes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Urgency {
    /// The notice notifies like any other message, for example by mentioning a user.
    Ordinary,
    /// The alert is new, has become worse, or is still untaken after a while.
    Alert,
    /// The notice repeats the text of an alert that users know about.
    Repeat,
}

impl State {
    /// Returns the open alert that a message belongs to: one of its versions, its escalation or a reminder of it.
    pub(crate) fn alert_of(&self, room: RoomId, seq: Seq) -> Option<(AlertId, &Alert)> {
        self.alerts.in_room(room).next()?;
        let id = self.alerts.escalated_by(room, seq).or_else(|| self.alert_with_version(room, seq));
        let id = id.or_else(|| self.alert_with_version(room, self.reminders.original_of(room, seq)?))?;
        self.alerts.get(id).filter(|alert| alert.state().is_some()).map(|alert| (id, alert))
    }

    fn alert_with_version(&self, room: RoomId, seq: Seq) -> Option<AlertId> {
        if self.alerts.get((room, seq)).is_some() {
            return Some((room, seq));
        }
        let Some(version) = self.versions.get((room, seq)) else {
            return self.alerts.with_latest(room, seq);
        };
        let id = [version.key, version.id].into_iter().find_map(|slot| self.alerts.in_slot(room, slot));
        // An older message with the same key was about an earlier occurrence. A recalled version has another slot than its
        // alert if the first version has expired.
        id.filter(|(_, first)| *first <= seq).or_else(|| self.alerts.with_latest(room, seq).filter(|_| self.recalls()))
    }

    /// Returns the alert whose messages a notice with this key replaces.
    fn replaced_alert(&self, room: RoomId, user: &str, key: &str) -> Option<AlertId> {
        if key.is_empty() {
            return None;
        }
        self.alerts.in_room(room).next()?;
        let slot = self.versions.family(room, Slot::of(user, key));
        self.alerts.in_slot(room, slot).or_else(|| {
            Lamport::from_message_id(key)?;
            self.versions.in_slot(room, slot).find_map(|seq| self.alert_with_version(room, seq))
        })
    }

    /// Updates the alerts for a notice that was just posted. `update` is given if the notice describes an alert group.
    pub(super) fn track_alert(
        &mut self,
        (user, author, owner): (&str, KeyId, Owner),
        posted: &PostedMessage,
        notice: &Notice<'_>,
        update: Option<GroupUpdate>,
    ) -> Urgency {
        if !self.has_notifications() {
            return Urgency::Ordinary;
        }
        let (room, now, is_firing) = (posted.room, self.clock.age_ms, notice.is_firing());
        let replaced = match &update {
            Some(update) => update.linked.clone(),
            None => self.replaced_alert(room, user, &notice.key).into_iter().collect(),
        };
        let stays_done = update.as_ref().is_some_and(|update| update.stays_done);
        let (previous, assignee) = self.take_replaced(replaced, stays_done);
        if !is_firing && update.is_none() {
            return Urgency::Ordinary;
        }

        let key = if notice.key.is_empty() { posted.lamport.message_id().into() } else { notice.key.clone() };
        let slot = self.versions.family(room, Slot::of(user, &key));
        let was_open = previous.as_ref().is_some_and(|(_, alert)| alert.state().is_some());
        let is_worse = previous.as_ref().is_none_or(|(_, alert)| notice.priority > alert.priority)
            || update.as_ref().is_some_and(|update| update.merged.has_new_alert);
        let (id, mut alert) = previous.unwrap_or_else(|| ((room, posted.seq), self.new_alert(owner, slot, posted)));
        // A replacement by message id leaves the alert under its own key.
        if update.is_some() || id.1 == posted.seq || Lamport::from_message_id(&key).is_none() {
            (alert.slot, alert.key) = (slot, notice.key.to_string());
        }
        (alert.seq, alert.position, alert.last_ms) = (posted.seq, posted.position, posted.time_ms);
        (alert.user, alert.assignee, alert.count) = (user.to_string(), assignee, alert.count.saturating_add(1));
        if self.level >= FeatureLevel::AGING {
            (alert.index, alert.author) = (self.applied, Some(author));
        }
        let is_repeat = notice.title == alert.title && notice.text == alert.text;
        if update.as_ref().is_none_or(|update| update.describes_alert) || alert.title.len() + alert.text.len() == 0 {
            alert.describe(notice);
        }
        let fits = update.as_ref().is_none_or(|update| update.fits);
        alert.group = update.map(|update| (update.group, update.state.into()));
        alert.status = match is_firing {
            true if stays_done => Status::Disputed,
            true => Status::Open,
            false => Status::Resolved(now),
        };

        let is_overdue = alert.assignee.is_none() && now >= alert.notified_at + limits::ALERT_RENOTIFY_INTERVAL.as_ms();
        let urgency = match alert.status {
            Status::Open if is_worse || is_overdue => Urgency::Alert,
            Status::Open | Status::Disputed if is_repeat => Urgency::Repeat,
            _ => Urgency::Ordinary,
        };
        if urgency == Urgency::Alert {
            alert.notified_at = now;
        }
        let is_full = is_firing && !was_open && !self.alerts.has_share(owner);
        if fits && (!is_full || self.displace_alert(owner, alert.priority)) {
            let group = alert.group.as_ref().map(|(group, _)| *group);
            self.store_alert(id, alert);
            group.into_iter().for_each(|group| self.limit_sites(room, group));
        } else if is_firing {
            self.alerts.overflow_ms = Some(self.clock.time_ms);
        }
        urgency
    }

    /// Makes space for a new alert of a sender that is at its limit. Returns false if none of its alerts may give way.
    fn displace_alert(&mut self, owner: Owner, priority: u8) -> bool {
        if self.level < FeatureLevel::AGING {
            self.alerts.overflow_ms = Some(self.clock.time_ms);
            return self.alerts.evict_unkeyed(owner);
        }
        let oldest = self.alerts.oldest_untaken(owner, priority);
        let Some((id, alert)) = oldest.and_then(|id| Some((id, self.alerts.remove(id)?))) else { return false };
        self.store_alert(id, Alert { status: Status::Displaced(self.clock.age_ms), ..alert });
        let count = self.alerts.displaced.count.saturating_add(1);
        self.alerts.displaced = Displacements { count, last_ms: self.clock.time_ms };
        true
    }

    /// Removes the alerts that a notice replaces. Returns the one that it continues, and the assignee. If several alerts
    /// turn out to be the same site, any of them may have been taken.
    fn take_replaced(&mut self, ids: Vec<AlertId>, stays_done: bool) -> (Option<(AlertId, Alert)>, Option<String>) {
        let replaced: Vec<_> = ids.into_iter().filter_map(|id| Some((id, self.alerts.remove(id)?))).collect();
        let continues = |(_, alert): &(AlertId, Alert)| alert.status == Status::Open || stays_done;
        let assignee = replaced.iter().filter(|entry| continues(entry)).find_map(|(_, alert)| alert.assignee.clone());
        (replaced.into_iter().next().filter(continues), assignee)
    }

    fn new_alert(&self, owner: Owner, slot: Slot, posted: &PostedMessage) -> Alert {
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
            notified_at: self.clock.age_ms,
            untaken_at: self.clock.age_ms,
            escalate_at: None,
            escalation: None,
            group: None,
            index: LogIndex(0),
            author: None,
        }
    }

    /// Stores an alert and schedules its escalation. Of a closed alert, only what orders later notifications is kept.
    fn store_alert(&mut self, id: AlertId, mut alert: Alert) {
        let is_waiting = alert.status == Status::Open && alert.assignee.is_none() && alert.escalation.is_none();
        let policy = self.notification_settings.escalation(id.0).filter(|_| is_waiting);
        alert.escalate_at = policy.map(|policy| alert.untaken_at.saturating_add(policy.after_ms));
        if alert.closed_at().is_some() {
            if alert.group.is_none() {
                return;
            }
            [alert.title, alert.text, alert.link] = Default::default();
        }
        alert.expire_text(self.trimmed);
        self.alerts.insert(id, alert);
    }

    /// Applies an amendment by `user` to the alert that message `seq` belongs to, if any.
    pub(super) fn amend_alert(&mut self, (room, seq): (RoomId, Seq), user: &str, amendment: &Amendment<'_>) {
        if let Amendment::Reaction(..) | Amendment::Reminder { .. } | Amendment::Deleted = amendment {
            return;
        }
        let Some((id, alert)) = self.alert_of(room, seq) else { return };
        let mut alert = alert.clone();
        match amendment {
            Amendment::Text(text) if self.alert_with_version(room, seq) == Some(id) => alert.text = excerpt(text),
            Amendment::Taken => (alert.status, alert.assignee) = (Status::Open, Some(user.to_string())),
            Amendment::Released if alert.assignee.is_some() => {
                (alert.status, alert.assignee) = (Status::Open, None);
                (alert.untaken_at, alert.escalation) = (self.clock.age_ms, None);
            }
            Amendment::Settled => {
                (alert.status, alert.assignee) = (Status::Done(self.clock.age_ms), Some(user.to_string()))
            }
            _ => return,
        }
        // A reminder may have been set on another version.
        if matches!(amendment, Amendment::Taken | Amendment::Settled) && self.has_reminders(room) {
            let mut versions = self.versions.linked(room, alert.seq);
            versions.extend(
                self.versions.in_slot(room, alert.slot).filter(|seq| self.recalls() && self.is_followed((room, *seq))),
            );
            for version in versions.into_iter().chain([id.1]) {
                self.reminders.cancel(room, version);
            }
        }
        self.alerts.remove(id);
        self.store_alert(id, alert);
    }

    /// Removes the alert of a message that is being deleted, because it contains the message's text.
    pub(super) fn delete_alert(&mut self, room: RoomId, seq: Seq) {
        if let Some(id) = self.alert_with_version(room, seq) {
            self.alerts.remove(id);
        }
    }

    /// Reschedules the escalations of a room after its policy has changed.
    pub(super) fn reschedule_escalations(&mut self, room: RoomId) {
        for id in self.alerts.in_room(room).collect::<Vec<_>>() {
            if let Some(alert) = self.alerts.remove(id) {
                self.store_alert(id, alert);
            }
        }
    }

    /// Returns the commands for the escalations that are due at the log age `age_ms`.
    pub(super) fn due_escalations(&self, age_ms: u64) -> impl Iterator<Item = LeaderCommand<'static>> {
        self.alerts
            .escalations()
            .take_while(move |(at, _)| *at <= age_ms)
            .filter_map(|(_, id)| self.escalation_command(id))
    }

    /// Returns the log age at which the leader must write an entry for the sake of a pending escalation. A new leader
    /// continues from the age of the last entry, so an idle cluster would otherwise lose the time since then.
    pub(super) fn age_record_due(&self) -> Option<u64> {
        self.alerts
            .escalations()
            .next()
            .map(|_| self.clock.age_ms.saturating_add(limits::ESCALATION_AGE_INTERVAL.as_ms()))
    }

    /// Builds the command that escalates an alert. Its text is part of the replicated history.
    fn escalation_command(&self, id @ (room, first): AlertId) -> Option<LeaderCommand<'static>> {
        let (alert, policy) = (self.alerts.get(id)?, self.notification_settings.escalation(room)?);
        let names = policy.accounts.iter().filter_map(|account| self.accounts.get(*account));
        let names: String = names.map(|account| format!("@{} ", account.name.shown)).collect();
        let subject = if alert.title.is_empty() { alert.shown_text() } else { &alert.title };
        let text = format!("{names}no one has taken this alert for {}: {subject}", format_delay(policy.after_ms));
        Some(LeaderCommand::Escalate {
            room,
            alert: first,
            seq: alert.seq,
            user: alert.user.clone().into(),
            text: text.into(),
        })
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
        if !is_due || self.escalation_command(id).as_ref() != Some(command) {
            return;
        }
        let (Some(mut alert), Some(target)) = (self.alerts.remove(id), self.rooms.get_mut(room)) else { return };
        let location = target.next_event(true);
        events.push(location);
        self.messages += 1;
        self.versions.mark_quoted((room, alert.seq), self.applied);
        self.versions.mark_evicted((room, location.2));
        self.notify_escalation(location, alert.owner, alert.seq);
        alert.escalation = Some(location.2);
        self.store_alert(id, alert);
    }
}
