//! Who must be paged for what, according to the manual. Users are indexes into `USERS`.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::internals::{OptionValues, TakeLink, Target};
use syncnet::types::{Lamport, RoomId, Seq};

pub type AlertId = (RoomId, Seq);
pub type UserSet = BTreeSet<usize>;

#[derive(Clone, Debug, PartialEq)]
pub struct Destination {
    pub user: usize,
    pub target: Target,
    pub options: OptionValues,
    pub since: Lamport,
    pub is_expired: bool,
}

impl Destination {
    pub fn endpoint(&self) -> Option<&str> {
        if let Target::Endpoint { name, .. } = &self.target { Some(name) } else { None }
    }

    fn is_push(&self) -> bool {
        matches!(self.target, Target::Push(_))
    }

    pub fn gets_links(&self) -> bool {
        self.options.can_take || self.is_push()
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Urgency {
    Quiet,
    /// Below the room's threshold.
    Warning,
    #[default]
    Emergency,
}

/// When a take ends, as a log age.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Term {
    /// The room's limit counts from this time.
    Since(u64),
    HandedOver,
    SnoozedUntil(u64),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Call {
    pub id: Lamport,
    /// What a destination's minimum applies to.
    pub priority: u8,
    /// That of the alert.
    pub source_priority: u8,
    pub urgency: Urgency,
    /// Whether it must ring even where a user has acknowledged an earlier call.
    pub must_renew: bool,
    pub personal: UserSet,
    pub has_readers: bool,
    pub is_fallback: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Alert {
    pub key: String,
    pub priority: u8,
    pub assignee: Option<usize>,
    pub is_unrated: bool,
    pub term: Option<Term>,
    pub is_answered: bool,
    /// Whether a higher threshold has ended its round.
    pub is_silenced: bool,
    /// The log age of its last notification.
    pub notified_at: u64,
    /// The destinations at which a handover must have ended the current round.
    pub withdrawn: BTreeSet<u64>,
    pub is_escalated: bool,
    /// Whether a service may reject every request with its title.
    pub is_rejectable: bool,
    /// Those of the current round.
    pub calls: Vec<Call>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Situation {
    /// The public and the private room.
    pub rooms: [RoomId; 2],
    pub destinations: BTreeMap<u64, Destination>,
    pub suspended: UserSet,
    pub members: UserSet,
    pub muted: BTreeSet<(usize, RoomId)>,
    /// In the order in which they are listed. Any change of a list is a handover.
    pub on_call: BTreeMap<RoomId, Vec<usize>>,
    /// The user of each room's escalation, or `None` for those on call.
    pub steps: BTreeMap<RoomId, Option<usize>>,
    pub has_level_10: bool,
    pub thresholds: BTreeMap<RoomId, u8>,
    /// Of the rooms that have changed the default.
    pub take_limits: BTreeMap<RoomId, Option<u64>>,
    /// The open ones.
    pub alerts: BTreeMap<AlertId, Alert>,
}

impl Situation {
    pub fn can_read(&self, user: usize, room: RoomId) -> bool {
        !self.suspended.contains(&user) && (room == self.rooms[0] || self.members.contains(&user))
    }

    pub fn readers(&self, room: RoomId, users: impl IntoIterator<Item = usize>) -> UserSet {
        users.into_iter().filter(|user| self.can_read(*user, room)).collect()
    }

    pub fn readers_on_call(&self, room: RoomId) -> UserSet {
        self.readers(room, self.on_call.get(&room).cloned().unwrap_or_default())
    }

    pub fn responsible(&self, id @ (room, _): AlertId) -> UserSet {
        let alert = &self.alerts[&id];
        let named = self.steps.get(&room).copied().flatten().filter(|_| alert.is_escalated);
        let on_call = self.readers_on_call(room);
        let assignee = alert.assignee.filter(|_| alert.term != Some(Term::HandedOver) || on_call.is_empty());
        self.readers(room, on_call.into_iter().chain(named).chain(assignee))
    }

    /// Returns the alerts whose assignees can no longer read them.
    pub fn abandoned(&self) -> impl Iterator<Item = AlertId> {
        self.alerts
            .iter()
            .filter(|(id, it)| it.assignee.is_some_and(|user| !self.can_read(user, id.0)))
            .map(|(id, _)| *id)
    }

    pub fn urgency(&self, id @ (room, _): AlertId) -> Urgency {
        let Alert { priority, is_unrated, .. } = self.alerts[&id];
        let threshold = self.thresholds.get(&room).copied().unwrap_or(if self.has_level_10 { 4 } else { 3 });
        match priority {
            ..=2 => Urgency::Quiet,
            _ if is_unrated || priority >= threshold => Urgency::Emergency,
            _ => Urgency::Warning,
        }
    }

    /// Returns the unanswered emergencies of a room.
    pub fn ringing(&self, room: RoomId) -> BTreeSet<AlertId> {
        let unanswered = self.alerts.iter().filter(|(id, it)| id.0 == room && !it.is_answered).map(|(id, _)| *id);
        unanswered.filter(|id| self.urgency(*id) == Urgency::Emergency).collect()
    }

    pub fn has_take_ended(&self, id @ (room, _): AlertId, age_ms: u64) -> bool {
        let limit_ms = self.take_limits.get(&room).copied().unwrap_or(Some(12 * 3_600_000));
        self.alerts[&id].term.filter(|_| self.alerts[&id].is_answered).is_some_and(|term| match term {
            Term::Since(at) => limit_ms.is_some_and(|limit_ms| at + limit_ms <= age_ms),
            Term::HandedOver => true,
            Term::SnoozedUntil(at) => at <= age_ms,
        })
    }

    /// Returns the call of an alert that a destination gets.
    pub fn call_for(&self, alert: AlertId, destination: u64) -> Option<&Call> {
        self.calls(alert).iter().rfind(|call| self.addresses(alert.0, call, destination))
    }

    pub fn has_duties(&self, room: RoomId) -> bool {
        self.steps.contains_key(&room) || self.on_call.get(&room).is_some_and(|users| !users.is_empty())
    }

    /// Returns the calls of an alert if it is unanswered.
    pub fn calls(&self, alert: AlertId) -> &[Call] {
        self.alerts.get(&alert).filter(|it| !it.is_answered && !it.is_silenced).map_or(&[], |it| &it.calls)
    }

    pub fn addresses(&self, room: RoomId, call: &Call, destination: u64) -> bool {
        self.destinations.get(&destination).is_some_and(|it| {
            let is_reader = call.has_readers && !it.options.is_for_duty && !self.muted.contains(&(it.user, room));
            (is_reader || call.is_fallback || call.personal.contains(&it.user))
                && !(it.options.is_for_duty && call.urgency == Urgency::Warning)
                && (it.since < call.id && call.priority >= it.options.priority && !it.is_expired)
                && self.can_read(it.user, room)
        })
    }

    pub fn addressed(&self, room: RoomId, call: &Call) -> impl Iterator<Item = u64> {
        self.destinations.keys().copied().filter(move |id| self.addresses(room, call, *id))
    }

    pub fn is_paged(&self, alert: AlertId, destination: u64) -> bool {
        self.calls(alert).iter().any(|call| self.addresses(alert.0, call, destination))
    }

    /// Returns whether the promise is kept if this destination accepts the alert.
    pub fn counts(&self, alert: AlertId, id: u64) -> bool {
        let (calls, Some(destination)) = (self.calls(alert), self.destinations.get(&id)) else { return false };
        let responsible = self.readers(alert.0, calls.iter().flat_map(|call| call.personal.clone()));
        let is_for_anyone = responsible.is_empty() || calls.last().is_some_and(|call| call.is_fallback);
        let mut own = self.destinations.iter().filter(|(_, it)| it.user == destination.user);
        let has_pager = own.any(|(id, it)| !it.is_push() && self.is_paged(alert, *id));
        (is_for_anyone || responsible.contains(&destination.user)) && (!destination.is_push() || !has_pager)
    }

    /// Returns the user as whom a link would take or snooze its alert now.
    pub fn taker(&self, TakeLink { destination, page: (id, round) }: TakeLink, is_snooze: bool) -> Option<usize> {
        let user = self.destinations.get(&destination.0).filter(|it| it.gets_links())?.user;
        let alert = self.alerts.get(&id).filter(|it| it.calls.first().is_some_and(|call| call.id == round))?;
        let snoozes_own_take =
            is_snooze && alert.assignee == Some(user) && !matches!(alert.term, Some(Term::SnoozedUntil(_)));
        (self.can_read(user, id.0) && (!alert.is_answered || snoozes_own_take)).then_some(user)
    }

    /// Returns whether a new alert with priority 4 would page any reader of a room.
    pub fn pages_readers(&self, room: RoomId) -> bool {
        let call = Call { id: Lamport(u64::MAX), priority: 4, has_readers: true, ..Call::default() };
        self.addressed(room, &call).next().is_some()
    }
}
