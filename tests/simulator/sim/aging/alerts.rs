//! The model of the open alerts. At its limit, a sender's new alert displaces its oldest untaken one of equal or lower
//! priority.

use super::room::{Message, Room};
use syncnet::chat::State;
use syncnet::internals::open_alert;
use syncnet::model::{Amendment, EventKind, OpenAlert, RoomEvent};
use syncnet::types::{FeatureLevel, RoomId, Seq};

use super::model::Model;
use super::tables::Step;
use super::timeline::{alert_priority, amendment_of, is_resolution, key_of};
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

/// How far the state of a server may be behind when it admits an operation.
const IN_FLIGHT_MS: u64 = 10_000;

#[derive(Clone, Debug)]
struct Alert {
    room: RoomId,
    first: Seq,
    latest: Seq,
    first_ms: u64,
    sender: u8,
    priority: u8,
    assignee: Option<String>,
    /// Whether it was taken, and has not become worse since.
    is_answered: bool,
    /// The escalation of the current untaken period.
    escalation: Option<Seq>,
    /// The last id that a later version has had as its key, and the last other key or else that of the first version.
    named: String,
    key: String,
}

impl Alert {
    /// Returns whether an event about the version `seq` reaches this alert. The key of its first message always does, and so
    /// do retained links, and a message that names the first or the latest by id. If only another id of an expired legacy
    /// message connects them, servers may have forgotten it, so the replica decides.
    fn is_linked(&self, &Step { room, event, now, .. }: &Step<'_>, seq: Seq, replica: &State) -> bool {
        let (first, key) = (&room.messages[&self.first].event, key_of(&room.messages[&seq].event));
        let has_key = match key_of(first) {
            "" => key == first.id(),
            own => key == own && room.messages.values().all(|it| it.event.id() != own),
        };
        let has_id = event.seq == seq && [self.first, self.latest].iter().any(|it| room.messages[it].event.id() == key);
        if has_key || has_id || room.versions(seq, now).contains(&self.latest) || !room.has_expired_link(seq, now) {
            return true;
        }
        match open_alert(replica, self.room, self.first) {
            Some(actual) => actual != (self.latest, self.assignee.clone()),
            // A firing alert that does not continue this one may have displaced it.
            None => alert_priority(event).is_none(),
        }
    }
}

#[derive(Clone, Default)]
pub struct Alerts(Vec<Alert>);

impl Alerts {
    /// Returns the first message of the alert that a new message names, even if all its messages have expired.
    pub fn holder(&self, room: &Room, message: &Message) -> Option<Seq> {
        let holds = |it: &&Alert| {
            let (first, latest) = (&room.messages[&it.first], &room.messages[&it.latest]);
            first.is_by_author_of(message)
                && [&*first.event.id(), &latest.event.id(), &it.named, &it.key].contains(&key_of(&message.event))
        };
        self.0.iter().filter(|it| it.room == room.id).find(holds).map(|it| it.first)
    }

    /// Returns whether a message is the latest of an open alert, but not its first.
    pub fn is_updated_by(&self, event: &RoomEvent<'_>) -> bool {
        self.0.iter().any(|it| (it.room, it.latest) == (event.room, event.seq) && it.first < it.latest)
    }

    pub fn has_latest(&self, room: RoomId, seq: Seq) -> bool {
        self.0.iter().any(|it| (it.room, it.latest) == (room, seq))
    }

    /// Checks what clients are told about a message that is about to be applied. Its server decides that on admission,
    /// so it may miss an alert that was opened while the message was in flight.
    pub fn check_resolution(
        &self,
        &Step { room, event, now, .. }: &Step<'_>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let (message, versions) = (&room.messages[&event.seq], room.all_versions(event.seq, now));
        if message.resolves {
            let has_fired = versions.iter().any(|seq| alert_priority(&room.messages[seq].event).is_some());
            ensure!(has_fired && alert_priority(event).is_none(), "an ordinary message is shown as a resolution");
            counts.increment("resolutions recorded");
        } else if !(message.is_legacy || is_resolution(event) || alert_priority(event).is_some()) {
            let closed = self.0.iter().find(|it| it.room == room.id && versions.contains(&it.first));
            ensure!(
                closed.is_none_or(
                    |it| event.time_ms < it.first_ms + IN_FLIGHT_MS && tolerate(Tolerance::UnrecordedResolution)
                ),
                "a resolution was not recorded; {closed:?}"
            );
        }
        Ok(())
    }

    /// Returns whether the event notifies the readers of its room as an alert.
    pub fn apply(&mut self, step: &Step<'_>, replica: &State, counts: &mut Coverage) -> Result<bool, String> {
        let Step { room, event, now, .. } = *step;
        let is_archived = event.what == EventKind::Archived(true);
        self.0.retain(|it| it.room != room.id || !(is_archived || room.is_deleted(it.latest, now)));
        let Some(message) = room.messages.get(&event.subject()) else { return Ok(false) };
        let seq = message.quotes.filter(|_| step.is_escalation).unwrap_or(event.subject());
        let versions = room.all_versions(seq, now);
        let is_version =
            |it: &Alert| versions.contains(&it.first) && it.first <= seq && it.is_linked(step, seq, replica);
        let is_meant = |it: &Alert| it.escalation == Some(seq) || is_version(it);
        let found = self.0.iter().position(|it| it.room == room.id && is_meant(it));
        if step.is_escalation {
            let alert = &mut self.0[found.ok_or("an alert was escalated that is not open")?];
            ensure!(alert.escalation.replace(event.seq).is_none() && !alert.is_answered, "{alert:?} was escalated");
            return Ok(false);
        }
        match (found, alert_priority(event), amendment_of(event)) {
            (None, Some(priority), _) => {
                self.open(event, (step.sender.user(), priority), step.capacity, counts);
                return Ok(true);
            }
            (Some(at), Some(priority), _) => {
                let (Alert { latest, named, key, .. }, own) = (&mut self.0[at], key_of(event));
                *latest = seq;
                *if own.parse::<u64>().is_ok() { named } else { key } = own.to_string();
                let is_worse = std::mem::replace(&mut self.0[at].priority, priority) < priority;
                if is_worse && self.0[at].is_answered && replica.level() >= FeatureLevel(9) {
                    (self.0[at].is_answered, self.0[at].escalation) = (false, None);
                }
                return Ok(is_worse);
            }
            (Some(at), _, None | Some(Amendment::Settled)) => drop(self.0.remove(at)),
            (Some(at), _, Some(Amendment::Taken)) => {
                (self.0[at].assignee, self.0[at].is_answered) = (Some(event.user.to_string()), true)
            }
            (Some(at), _, Some(Amendment::Released)) if self.0[at].assignee.is_some() => {
                (self.0[at].assignee, self.0[at].is_answered, self.0[at].escalation) = (None, false, None);
            }
            _ => {}
        }
        Ok(false)
    }

    fn open(&mut self, event: &RoomEvent<'_>, (sender, priority): (u8, u8), capacity: usize, counts: &mut Coverage) {
        // The last quarter is reserved for senders with less than 1/64 of the table, which is none at this size.
        if self.0.len() >= capacity - capacity / 4 {
            let gives_way = |it: &Alert| it.sender == sender && it.assignee.is_none() && it.priority <= priority;
            let Some(at) = self.0.iter().position(gives_way) else { return counts.increment("alerts not listed") };
            self.0.remove(at);
            counts.increment("alerts displaced");
        }
        let (room, first, first_ms) = (event.room, event.seq, event.time_ms);
        let (named, key) = (String::new(), key_of(event).to_string());
        self.0.push(Alert {
            room,
            first,
            latest: first,
            first_ms,
            sender,
            priority,
            assignee: None,
            is_answered: false,
            escalation: None,
            named,
            key,
        });
        self.0.sort_by_key(|it| (it.first_ms, it.room, it.first));
    }

    pub fn compare(&self, model: &Model, account: usize, alerts: &[OpenAlert]) -> Result<&'static str, String> {
        let actual: Vec<_> =
            alerts.iter().map(|it| (it.room_id, it.first_seq, it.seq, it.priority, &it.assignee)).collect();
        let readable = self.0.iter().filter(|it| model.room(it.room).is_readable(Some(account)));
        let mut expected: Vec<_> =
            readable.map(|it| (it.room, it.first, it.latest, it.priority, &it.assignee)).collect();
        expected.sort_unstable();
        ensure!(actual == expected, "the open alerts differ from the model: {actual:?} instead of {expected:?}");
        Ok("alert lists compared")
    }
}
