//! The table of alerts. It holds every open alert, recently closed alert groups, which are needed to recognize outdated
//! notifications, and the alerts that can be reopened. `tracking` has the rules.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use serde::{Deserialize, Serialize};

use super::group::{GroupDetails, GroupState};
use super::paging_state::{AlertEvent, AlertPaging, PagingDetails, Take};
use crate::chat::actor::KeyId;
use crate::chat::env::{Counts, Env, Owner, SharedTable, has_share};
use crate::limits;
use crate::model::{AlertState, Notice, Slot};
use crate::types::{Lamport, LogIndex, Position, RoomId, Seq};
use crate::util::text::job_report::shorten_message;
use crate::util::text::truncate::shorten;

/// An alert's room and the number of the message that opened it.
pub(crate) type AlertId = (RoomId, Seq);

/// The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) enum Status {
    Open,
    /// A user marked the alert as done, and its source has reported it as firing since.
    Disputed,
    /// A user marked the alert as done at this log age.
    Done(u64),
    /// The source resolved the alert at this log age.
    Resolved(u64),
    /// A newer alert of its sender took its place at this log age. It may still be firing.
    Displaced(u64),
}

/// The order of the fields is part of the checkpoint format. Times that end in `_at` are log ages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Alert {
    pub(super) owner: Owner,
    /// A later message with this slot replaces the alert's messages. Admission ensures that it has the same author.
    pub(super) slot: Slot,
    pub(super) status: Status,
    /// The number and position of the latest message.
    pub seq: Seq,
    pub position: Position,
    pub user: String,
    pub key: String,
    /// Excerpts of the latest notice that was firing. Empty once its message has expired, and in a closed alert
    /// that cannot be reopened.
    pub title: String,
    pub text: String,
    pub link: String,
    pub priority: u8,
    /// The user who has taken the alert or marked it as done.
    pub assignee: Option<String>,
    pub first_ms: u64,
    pub last_ms: u64,
    pub count: u32,
    pub(super) notified_at: u64,
    /// When the alert was opened, or last became unanswered.
    pub untaken_at: u64,
    pub(super) escalate_at: Option<u64>,
    /// The latest message that escalated the alert since `untaken_at`.
    pub escalation: Option<Seq>,
    /// For an alert group: a hash of its key and of the sender's credential, and its members.
    pub(super) group: Option<(Slot, Box<GroupState>)>,
    /// The entry with the latest message, or a later one. 0 below feature level 8. It has its own checkpoint record.
    #[serde(skip)]
    pub(in crate::chat) index: LogIndex,
    /// The author of the messages, which may have expired. It is in the same record, and may be unknown for an alert from
    /// before feature level 8.
    #[serde(skip)]
    pub(super) author: Option<KeyId>,
    /// Empty below feature level 8. It has its own checkpoint record.
    #[serde(skip)]
    pub(super) details: Details,
    /// Empty below feature level 9. It has its own checkpoint record.
    #[serde(skip)]
    pub(super) paging: AlertPaging,
    /// Empty below feature level 10. It has its own checkpoint record.
    #[serde(skip)]
    pub(super) paging_details: PagingDetails,
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Details {
    /// The escalations before [`Alert::escalation`], oldest first.
    pub earlier_escalations: Vec<Seq>,
    /// The log age of the latest escalation.
    pub escalated_at: u64,
    /// A hash of the whole title and text of the latest notice, unless it was edited.
    pub content: Option<Slot>,
    /// The latest message that has notified the room's readers.
    pub notified: Option<Seq>,
    /// The last messages that have notified the readers or escalated, oldest first. A resolution ends their notifications.
    pub notifications: Vec<Seq>,
    /// Whether another alert of its group has closed the alert, and its message still says that it fires.
    pub is_superseded: bool,
    /// Whether it was superseded by an alert that turned out to be of the same site, instead of by a later incident.
    pub is_merged: bool,
    /// The ids by which the sender can name the alert even after their messages have expired: of its first message, of its
    /// latest, and the last that a message has named.
    pub ids: [Option<Lamport>; 3],
    pub possible_refire: Option<PossibleRefire>,
}

/// An ignored notification that has reported a resolved group as firing. The order of the fields is part of the checkpoint
/// format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct PossibleRefire {
    /// The log age at which users are warned.
    pub due_at: u64,
    pub title: String,
    pub link: String,
}

impl PossibleRefire {
    fn is_valid(&self) -> bool {
        self.title.len() <= limits::ALERT_EXCERPT_BYTES && self.link.len() <= limits::ALERT_LINK_BYTES_MAX
    }
}

impl Details {
    /// Records a message of the alert, and the id that its replacement key is, if any.
    pub fn add_id(&mut self, id: Lamport, named: Option<Lamport>) {
        let [first, _, last_named] = self.ids;
        self.ids = [first.or(Some(id)), Some(id), named.or(last_named)];
    }

    pub fn add_notification(&mut self, seq: Seq) {
        self.notifications.push(seq);
        keep_latest(&mut self.notifications);
    }
}

/// Sorts the messages that have notified users of an alert, and drops the oldest ones beyond the limit.
pub(super) fn keep_latest(notifications: &mut Vec<Seq>) {
    notifications.sort_unstable();
    notifications.drain(..notifications.len().saturating_sub(limits::ALERT_NOTIFICATIONS_MAX));
}

/// The alerts that newer ones have displaced. The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Displacements {
    pub count: u64,
    /// When the last one was displaced, as Unix time in milliseconds.
    pub last_ms: u64,
}

impl Alert {
    /// Returns the state that clients see, or `None` if the alert is closed.
    pub fn state(&self) -> Option<AlertState> {
        match self.status {
            Status::Open if self.assignee.is_some() => Some(AlertState::Taken),
            Status::Open => Some(AlertState::Firing),
            Status::Disputed => Some(AlertState::Done),
            Status::Done(_) | Status::Resolved(_) | Status::Displaced(_) => None,
        }
    }

    #[cfg(feature = "internals")]
    pub fn has_latest_notified(&self) -> bool {
        self.details.notified == Some(self.seq)
    }

    /// Returns the messages that have escalated the alert. Below feature level 10, a restart of the escalation forgets them.
    pub(super) fn escalations(&self) -> impl Iterator<Item = Seq> {
        self.details.earlier_escalations.iter().copied().chain(self.escalation)
    }

    /// Makes the alert untaken, and restarts its escalation.
    pub(super) fn release(&mut self, env: &Env) {
        (self.status, self.assignee, self.paging.take) = (Status::Open, None, Take::default());
        self.paging_details.term = None;
        self.restart_escalation(env);
    }

    pub(super) fn restart_escalation(&mut self, env: &Env) {
        (self.untaken_at, self.paging.steps_done, self.paging_details.miss) = (env.clock.age_ms, 0, None);
        self.replace_escalation(None);
        // From level 10 on, a user can answer the alert through a notification of an earlier round.
        if !env.has_paging_policies() {
            self.details.earlier_escalations.clear();
        }
    }

    /// Makes the latest escalation an earlier one.
    pub(super) fn replace_escalation(&mut self, latest: Option<Seq>) {
        let earlier = &mut self.details.earlier_escalations;
        earlier.extend(std::mem::replace(&mut self.escalation, latest));
        earlier.drain(..earlier.len().saturating_sub(limits::ESCALATIONS_PER_ALERT_MAX - 1));
    }

    /// Removes and returns what has its own checkpoint record.
    pub(super) fn take_details(&mut self) -> (Details, GroupDetails) {
        let group = self.group.as_mut().map(|(_, group)| std::mem::take(&mut group.details));
        (std::mem::take(&mut self.details), group.unwrap_or_default())
    }

    pub(super) fn closed_at(&self) -> Option<u64> {
        if let Status::Done(at) | Status::Resolved(at) | Status::Displaced(at) = self.status { Some(at) } else { None }
    }

    /// Returns the text to show for an open alert, which is a placeholder if its message has expired.
    pub fn shown_text(&self) -> &str {
        let has_expired = self.index > LogIndex(0) && self.title.is_empty() && self.text.is_empty();
        if has_expired { "(the message has expired)" } else { &self.text }
    }

    /// Returns what an escalation quotes.
    pub fn subject(&self) -> &str {
        if self.title.is_empty() { self.shown_text() } else { &self.title }
    }

    /// Erases the excerpts if retention has removed their message.
    pub(super) fn expire_text(&mut self, trimmed: LogIndex) {
        if (LogIndex(1)..=trimmed).contains(&self.index) {
            [self.title, self.text, self.link] = Default::default();
        }
    }

    pub(super) fn describe(&mut self, env: &Env, notice: &Notice<'_>) {
        let shorten = if env.has_paging_policies() { shorten_message } else { shorten };
        (self.title, self.text) = (excerpt(&notice.title), shorten(&notice.text, limits::ALERT_EXCERPT_BYTES));
        self.link = stored_link(&notice.link);
        self.priority = notice.priority;
    }

    pub(super) fn is_valid(&self) -> bool {
        self.title.len().max(self.text.len()) <= limits::ALERT_EXCERPT_BYTES
            && self.link.len() <= limits::ALERT_LINK_BYTES_MAX
            && self.key.len() <= limits::NOTICE_KEY_BYTES_MAX
            && self.assignee.iter().chain([&self.user]).all(|name| name.len() <= limits::NAME_BYTES_MAX)
            && self.details.earlier_escalations.len() < limits::ESCALATIONS_PER_ALERT_MAX
            && self.details.notifications.len() <= limits::ALERT_NOTIFICATIONS_MAX
            && self.details.possible_refire.as_ref().is_none_or(PossibleRefire::is_valid)
            && self.paging_details.miss.as_ref().is_none_or(|it| it.unreached.len() <= limits::RESPONSIBLE_USERS_MAX)
            && self.group.as_ref().is_none_or(|(_, group)| group.is_valid())
    }
}

/// Returns the link, or nothing if it is too long to store.
pub(super) fn stored_link(link: &str) -> String {
    if link.len() <= limits::ALERT_LINK_BYTES_MAX { link } else { "" }.to_string()
}

pub(super) fn excerpt(text: &str) -> String {
    shorten(text, limits::ALERT_EXCERPT_BYTES)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct AlertTable {
    alerts: BTreeMap<AlertId, Alert>,
    by_slot: BTreeMap<(RoomId, Slot), Seq>,
    by_group: BTreeSet<(RoomId, Slot, Seq)>,
    by_latest: BTreeMap<(RoomId, Seq), Seq>,
    /// The alert that each escalation message is about.
    by_escalation: BTreeMap<(RoomId, Seq), Seq>,
    closed: BTreeSet<(u64, AlertId)>,
    escalations: BTreeSet<(u64, AlertId)>,
    snoozes: BTreeSet<(u64, AlertId)>,
    /// The number of alerts whose take has yet to lapse.
    terms: usize,
    superseded: BTreeSet<AlertId>,
    possible_refires: BTreeSet<(u64, AlertId)>,
    /// The untaken alerts without a key, by owner and age.
    unkeyed: BTreeSet<(Owner, u64, AlertId)>,
    /// The open, untaken alerts by owner, priority and age.
    untaken: BTreeSet<(Owner, u8, u64, AlertId)>,
    pub displaced: Displacements,
    open_counts: Counts<Owner>,
    /// When an alert last did not fit into the table, as Unix time in milliseconds.
    pub overflow_ms: Option<u64>,
    /// The highest [`Report::Version`](crate::model::Report::Version) of each replacement key.
    pub(super) key_versions: SharedTable<(RoomId, Slot), u64>,
    /// What the current command has done. Empty between commands.
    pub(super) events: BTreeMap<AlertId, AlertEvent>,
}

impl AlertTable {
    pub fn open_count(&self) -> usize {
        self.alerts.len() - self.closed.len()
    }

    /// Returns the number of open alerts that count against `limits::ALERTS_MAX`. Those of monitors have no owner, and
    /// always fit.
    pub(in crate::chat) fn limited_count(&self) -> usize {
        self.open_count() - self.open_counts.get(Owner::Unknown)
    }

    pub(super) fn superseded(&self) -> impl Iterator<Item = AlertId> {
        self.superseded.iter().copied()
    }

    /// Returns the pending refire warnings with their due times, earliest first.
    pub(super) fn possible_refires(&self) -> impl Iterator<Item = (u64, AlertId)> {
        self.possible_refires.iter().copied()
    }

    /// Returns the open alerts after `id`, in order of room and age.
    pub fn open_after(&self, id: AlertId) -> impl Iterator<Item = (AlertId, &Alert)> {
        let all = self.alerts.range((Bound::Excluded(id), Bound::Unbounded));
        all.filter(|(_, alert)| alert.closed_at().is_none()).map(|(id, alert)| (*id, alert))
    }

    pub(in crate::chat) fn all(&self) -> impl Iterator<Item = (AlertId, &Alert)> {
        self.alerts.iter().map(|(id, alert)| (*id, alert))
    }

    pub fn get(&self, id: AlertId) -> Option<&Alert> {
        self.alerts.get(&id)
    }

    pub(super) fn paging_mut(&mut self, id: AlertId) -> Option<&mut AlertPaging> {
        self.alerts.get_mut(&id).map(|alert| &mut alert.paging)
    }

    pub(super) fn note(&mut self, id: AlertId, event: AlertEvent) {
        let noted = self.events.entry(id).or_insert(event);
        *noted = event.max(*noted);
    }

    pub(super) fn group_mut(&mut self, id: AlertId) -> Option<&mut GroupState> {
        self.alerts.get_mut(&id)?.group.as_mut().map(|(_, state)| &mut **state)
    }

    pub(in crate::chat) fn in_room(&self, room: RoomId) -> impl Iterator<Item = AlertId> {
        self.alerts.range((room, Seq(0))..=(room, Seq(u64::MAX))).map(|(id, _)| *id)
    }

    pub(super) fn in_slot(&self, room: RoomId, slot: Slot) -> Option<AlertId> {
        self.by_slot.get(&(room, slot)).map(|seq| (room, *seq))
    }

    pub(super) fn author_of(&self, room: RoomId, slot: Slot) -> Option<KeyId> {
        self.get(self.in_slot(room, slot)?)?.author
    }

    /// Returns the alerts that have the same group key and sender, oldest first. Each is a different site.
    pub(super) fn in_group(&self, room: RoomId, group: Slot) -> impl Iterator<Item = (AlertId, &Alert)> {
        let ids = self.by_group.range((room, group, Seq(0))..=(room, group, Seq(u64::MAX)));
        ids.filter_map(|(room, _, seq)| Some(((*room, *seq), self.get((*room, *seq))?)))
    }

    /// Returns the alert that `user`, who is `author`, can name by this message id.
    pub(super) fn with_id(&self, room: RoomId, (user, author): (&str, KeyId), id: Lamport) -> Option<AlertId> {
        let is_named = |it: &Alert| it.details.ids.contains(&Some(id)) && it.author == Some(author) && it.user == user;
        let mut alerts = self.alerts.range((room, Seq(0))..=(room, Seq(u64::MAX)));
        alerts.find(|(_, alert)| is_named(alert)).map(|(id, _)| *id)
    }

    pub(super) fn with_latest(&self, room: RoomId, seq: Seq) -> Option<AlertId> {
        self.by_latest.get(&(room, seq)).map(|seq| (room, *seq))
    }

    pub(super) fn escalated_by(&self, room: RoomId, seq: Seq) -> Option<AlertId> {
        self.by_escalation.get(&(room, seq)).map(|seq| (room, *seq))
    }

    /// Returns the pending escalations with their due times, earliest first.
    pub(in crate::chat) fn escalations(&self) -> impl Iterator<Item = (u64, AlertId)> {
        self.escalations.iter().copied()
    }

    /// Returns the snoozed alerts with the ends of their snoozes, earliest first.
    pub(in crate::chat) fn snoozes(&self) -> impl Iterator<Item = (u64, AlertId)> {
        self.snoozes.iter().copied()
    }

    /// Returns whether any alert is quiet because it is taken.
    pub(in crate::chat) fn has_takes(&self) -> bool {
        self.terms > 0
    }

    pub(super) fn has_share(&self, owner: Owner) -> bool {
        owner == Owner::Unknown
            || has_share(self.open_counts.get(owner), self.limited_count(), limits::evicting(limits::ALERTS_MAX))
    }

    /// Returns an owner's oldest untaken alert that has at most this priority.
    pub(super) fn oldest_untaken(&self, owner: Owner, priority_max: u8) -> Option<AlertId> {
        let oldest_of = |priority| {
            let first = self.untaken.range((owner, priority, 0, AlertId::default())..).next()?;
            ((first.0, first.1) == (owner, priority)).then_some((first.2, first.3))
        };
        (0..=priority_max).filter_map(oldest_of).min().map(|(_, id)| id)
    }

    /// Removes an owner's oldest untaken alert without a key, as feature level 7 does at the limit. Returns false if there
    /// is none.
    pub(super) fn evict_unkeyed(&mut self, owner: Owner) -> bool {
        let oldest = self.unkeyed.range((owner, 0, AlertId::default())..).next().filter(|(other, ..)| *other == owner);
        oldest.map(|(.., id)| *id).and_then(|id| self.remove(id)).is_some()
    }

    /// Adds an alert in place of any other with its id or slot.
    pub(super) fn insert(&mut self, id @ (room, seq): AlertId, alert: Alert) {
        for replaced in [Some(id), self.in_slot(room, alert.slot)].into_iter().flatten() {
            self.remove(replaced);
        }
        self.by_slot.insert((room, alert.slot), seq);
        self.by_latest.insert((room, alert.seq), seq);
        if alert.key.is_empty() && alert.assignee.is_none() {
            self.unkeyed.insert((alert.owner, alert.first_ms, id));
        }
        if alert.state() == Some(AlertState::Firing) {
            self.untaken.insert((alert.owner, alert.priority, alert.first_ms, id));
        }
        self.by_group.extend(alert.group.as_ref().map(|(group, _)| (room, *group, seq)));
        self.by_escalation.extend(alert.escalations().map(|message| ((room, message), seq)));
        self.superseded.extend(alert.details.is_superseded.then_some(id));
        self.possible_refires.extend(alert.details.possible_refire.as_ref().map(|refire| (refire.due_at, id)));
        self.escalations.extend(alert.escalate_at.map(|at| (at, id)));
        self.snoozes.extend(alert.snoozed_until().map(|at| (at, id)));
        self.terms += usize::from(alert.current_term().is_some());
        match alert.closed_at() {
            Some(at) => drop(self.closed.insert((at, id))),
            None => self.open_counts.add(alert.owner, 1),
        }
        self.alerts.insert(id, alert);
        if let Some((_, oldest)) =
            self.closed.first().filter(|_| self.closed.len() > limits::evicting(limits::CLOSED_ALERTS_MAX))
        {
            self.remove(*oldest);
        }
    }

    pub(super) fn remove(&mut self, id @ (room, seq): AlertId) -> Option<Alert> {
        let alert = self.alerts.remove(&id)?;
        // A displaced alert may still be firing, even once the table forgets it.
        if alert.closed_at().is_none() {
            self.note(id, AlertEvent::Changed);
        }
        self.by_slot.remove(&(room, alert.slot));
        self.by_latest.remove(&(room, alert.seq));
        self.unkeyed.remove(&(alert.owner, alert.first_ms, id));
        self.untaken.remove(&(alert.owner, alert.priority, alert.first_ms, id));
        if let Some((group, _)) = &alert.group {
            self.by_group.remove(&(room, *group, seq));
        }
        self.superseded.remove(&id);
        if let Some(refire) = &alert.details.possible_refire {
            self.possible_refires.remove(&(refire.due_at, id));
        }
        for message in alert.escalations() {
            self.by_escalation.remove(&(room, message));
        }
        if let Some(at) = alert.escalate_at {
            self.escalations.remove(&(at, id));
        }
        if let Some(at) = alert.snoozed_until() {
            self.snoozes.remove(&(at, id));
        }
        self.terms -= usize::from(alert.current_term().is_some());
        match alert.closed_at() {
            Some(at) => drop(self.closed.remove(&(at, id))),
            None => self.open_counts.decrement(alert.owner),
        }
        Some(alert)
    }

    /// Lowers the times that came from the log's wall clock to at most `max_ms`.
    pub(super) fn cap_times(&mut self, max_ms: u64) {
        self.overflow_ms = self.overflow_ms.map(|time_ms| time_ms.min(max_ms));
        for alert in self.alerts.values_mut() {
            (alert.first_ms, alert.last_ms) = (alert.first_ms.min(max_ms), alert.last_ms.min(max_ms));
        }
        self.unkeyed = self.unkeyed.iter().map(|&(owner, first_ms, id)| (owner, first_ms.min(max_ms), id)).collect();
        self.untaken =
            self.untaken.iter().map(|&(owner, priority, ms, id)| (owner, priority, ms.min(max_ms), id)).collect();
        self.displaced.last_ms = self.displaced.last_ms.min(max_ms);
    }

    /// Records an alert's entry and author. Returns false if the alert is missing or already has them.
    pub(super) fn set_source(&mut self, id: AlertId, index: LogIndex, author: Option<KeyId>) -> bool {
        let alert = self.alerts.get_mut(&id).filter(|alert| alert.index == LogIndex(0));
        alert.map(|alert| (alert.index, alert.author) = (index, author)).is_some()
    }

    /// Restores what [`Alert::take_details`] has removed. Returns `None` if the alert is missing, or the details are invalid.
    pub(super) fn set_details(&mut self, id: AlertId, (details, of_group): (Details, GroupDetails)) -> Option<()> {
        let mut alert = Alert { details, ..self.remove(id)? };
        if let Some((_, group)) = &mut alert.group {
            group.details = of_group;
        }
        alert.is_valid().then(|| self.insert(id, alert))
    }

    /// Erases the excerpts of the messages that retention has removed. Their alerts stay open.
    pub(super) fn expire_texts(&mut self, trimmed: LogIndex) {
        self.alerts.values_mut().for_each(|alert| alert.expire_text(trimmed));
    }

    pub(super) fn forget_room(&mut self, room: RoomId) {
        for id in self.in_room(room).collect::<Vec<_>>() {
            self.remove(id);
        }
    }
}
