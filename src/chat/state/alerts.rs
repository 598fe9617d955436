//! Opens, updates and closes alerts when messages are posted and amended.

use super::super::alerts::{Alert, AlertId, Displacements, Status, excerpt, keep_latest};
use super::super::command::KeyId;
use super::super::dedup::PostedMessage;
use super::super::shares::Owner;
use super::super::versions::Slot;
use super::State;
use super::reports::GroupUpdate;
use crate::limits;
use crate::model::{Amendment, ErrorCode, Notice};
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
    /// The notice resolves the alert that this message has last notified users of.
    Resolution(Seq),
}

/// What has become of the alert that a message is about.
pub(super) enum Handling {
    NoAlert,
    /// It has this priority.
    Untaken(u8),
    /// It is taken, done or resolved.
    Handled,
}

impl State {
    /// Returns the open alert that a message belongs to: one of its versions, its escalation or a reminder of it.
    pub(crate) fn alert_of(&self, room: RoomId, seq: Seq) -> Option<(AlertId, &Alert)> {
        self.any_alert_of(room, seq).filter(|(_, alert)| alert.state().is_some())
    }

    /// Like [`State::alert_of`], but also returns a closed alert.
    pub(crate) fn any_alert_of(&self, room: RoomId, seq: Seq) -> Option<(AlertId, &Alert)> {
        self.alerts.in_room(room).next()?;
        let id = self.alerts.escalated_by(room, seq).or_else(|| self.alert_with_version(room, seq));
        let id = id.or_else(|| self.alert_with_version(room, self.reminders.original_of(room, seq)?))?;
        self.alerts.get(id).map(|alert| (id, alert))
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

    /// Returns what has become of the alert that a message opened, updated or escalated at `time_ms`.
    pub(super) fn alert_handling(&self, (room, seq): (RoomId, Seq), time_ms: u64) -> Handling {
        let has_notified =
            |id: &AlertId| self.alerts.get(*id).is_some_and(|it| it.details.notifications.contains(&seq));
        let is_evicted = self.versions.get((room, seq)).is_none();
        let id = self.alert_with_version(room, seq);
        let id = id.or_else(|| self.alerts.in_room(room).take_while(|_| is_evicted).find(has_notified));
        match id.and_then(|id| self.alerts.get(id)) {
            Some(alert) if matches!(alert.status, Status::Open | Status::Displaced(_)) && alert.assignee.is_none() => {
                Handling::Untaken(alert.priority)
            }
            // If the table has been full since, the alert may be firing without being listed.
            None if self.alerts.overflow_ms.max(Some(self.alerts.displaced.last_ms)) >= Some(time_ms) => {
                Handling::Untaken(5)
            }
            _ => Handling::Handled,
        }
    }

    /// Returns the alert whose messages a notice with this key replaces.
    fn replaced_alert(&self, room: RoomId, sender @ (user, _): (&str, KeyId), key: &str) -> Option<AlertId> {
        if key.is_empty() {
            return None;
        }
        self.alerts.in_room(room).next()?;
        let slot = self.versions.family(room, Slot::of(user, key));
        self.alerts.in_slot(room, slot).or_else(|| {
            let id = Lamport::from_message_id(key)?;
            let by_version = self.versions.in_slot(room, slot).find_map(|seq| self.alert_with_version(room, seq));
            by_version.or_else(|| self.alerts.with_id(room, sender, id))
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
            None => self.replaced_alert(room, (user, author), &notice.key).into_iter().collect(),
        };
        let stays_done = update.as_ref().is_some_and(|update| update.stays_done);
        let if_resolved =
            if is_firing { Urgency::Ordinary } else { self.end_notifications(owner, (room, posted.seq), &replaced) };
        let (previous, assignee) = self.take_replaced(replaced, stays_done);
        match &update {
            Some(update) => self.supersede(&update.superseded),
            None if !is_firing => return if_resolved,
            None => {}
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
            let named = Lamport::from_message_id(&notice.key).filter(|_| id.1 != posted.seq);
            alert.details.add_id(posted.lamport, named);
        }
        let content = self.has_alerting().then(|| Slot::of(&notice.title, &notice.text));
        let is_repeat = match std::mem::replace(&mut alert.details.content, content) {
            None => notice.title == alert.title && notice.text == alert.text,
            previous => previous == content,
        };
        // The time as an informational alert does not count toward the escalation.
        if self.has_alerting() && alert.priority <= limits::QUIET_PRIORITY_MAX {
            alert.untaken_at = now;
        }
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
            Status::Resolved(_) => if_resolved,
            _ => Urgency::Ordinary,
        };
        if urgency == Urgency::Alert {
            alert.notified_at = now;
            if self.has_alerting() {
                alert.details.notified = Some(posted.seq);
                alert.details.add_notification(posted.seq);
            }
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

    /// Records that the latest message of an alert notifies users, although it is only an update.
    pub(super) fn note_notification(&mut self, (room, seq): (RoomId, Seq)) {
        let id = self.alerts.with_latest(room, seq);
        let Some((id, mut alert)) = id.and_then(|id| Some((id, self.alerts.remove(id)?))) else { return };
        (alert.notified_at, alert.details.notified) = (self.clock.age_ms, Some(seq));
        alert.details.add_notification(seq);
        self.store_alert(id, alert);
    }

    /// Records which notifications a message ends by resolving these alerts.
    fn end_notifications(&mut self, owner: Owner, resolution: (RoomId, Seq), alerts: &[AlertId]) -> Urgency {
        let alerts = alerts.iter().filter_map(|id| self.alerts.get(*id));
        let unresolved = alerts.filter(|alert| !matches!(alert.status, Status::Resolved(_)));
        let Some(notified) = unresolved.clone().find_map(|alert| alert.details.notified) else {
            return Urgency::Ordinary;
        };
        let mut notifications = unresolved.flat_map(|alert| &alert.details.notifications).copied().collect();
        keep_latest(&mut notifications);
        self.inbox.add_resolved(resolution, self.entry(owner, notifications));
        Urgency::Resolution(notified)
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
        let mut replaced = replaced.into_iter();
        let first = replaced.next();
        for (id, mut alert) in replaced {
            if self.has_alerting() {
                alert.details.is_merged = true;
                self.store_superseded(id, alert);
            }
        }
        (first.filter(continues), assignee)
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
            details: Default::default(),
        }
    }

    /// Stores an alert and schedules its escalation. Of most closed alerts, only what orders later notifications is kept.
    pub(super) fn store_alert(&mut self, id: AlertId, mut alert: Alert) {
        alert.escalate_at = self.next_escalation_at(id.0, &alert);
        let can_reopen = self.has_alerting() && matches!(alert.status, Status::Done(_));
        if alert.closed_at().is_some() && !can_reopen && !alert.details.is_superseded {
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
        let Some((id, alert)) = self.any_alert_of(room, seq) else { return };
        let mut alert = alert.clone();
        match amendment {
            // An alert that can be reopened must not keep text that was edited out.
            Amendment::Text(text) if self.alert_with_version(room, seq) == Some(id) => {
                (alert.text, alert.details.content) = (excerpt(text), None);
            }
            _ if alert.state().is_none() => return,
            Amendment::Taken => (alert.status, alert.assignee) = (Status::Open, Some(user.to_string())),
            Amendment::Released if alert.assignee.is_some() => alert.release(self.clock.age_ms),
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

    /// Makes the alert of a message untaken again, after it was marked as done.
    pub(super) fn reopen_alert(&mut self, room: RoomId, seq: Seq) -> Result<(), ErrorCode> {
        let is_done = |(_, alert): &(AlertId, &Alert)| matches!(alert.status, Status::Done(_) | Status::Disputed);
        let (id, alert) = self.any_alert_of(room, seq).filter(is_done).ok_or(ErrorCode::CannotReopen)?;
        if alert.state().is_none() && !self.alerts.has_share(alert.owner) {
            return Err(ErrorCode::AlertsFull);
        }
        let mut alert = self.alerts.remove(id).ok_or(ErrorCode::CannotReopen)?;
        alert.release(self.clock.age_ms);
        self.store_alert(id, alert);
        Ok(())
    }

    /// Removes the alert of a message that is being deleted, because it contains the message's text.
    pub(super) fn delete_alert(&mut self, room: RoomId, seq: Seq) {
        if let Some(id) = self.alert_with_version(room, seq) {
            self.alerts.remove(id);
        }
    }
}
