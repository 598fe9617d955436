//! Follows the committed log, and keeps the situation at each position. A replica of the real state machine supplies only the
//! result of each command, the account of a key, which alerts a notice marks, and whom a rotation puts on call.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{AccountCommand, Actor, Change, Command, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{
    AlertChange, DeliveryCommand, DestinationChange, OwnershipChange, added_destination, bare, is_unrated,
    missed_alerts, snooze_ms, unextended, users_on_call,
};
use syncnet::model::{Amendment, Notice, Operation, Outcome};
use syncnet::protocol::wire::entry;
use syncnet::types::{AccountId, FeatureLevel, Lamport, LogIndex, RoomId, Seq, Tick};

use super::USERS;
use super::promise::Promise;
use super::situation::{Alert, AlertId, Call, Destination, Situation, Term, Urgency, UserSet};
use crate::sim::coverage::Coverage;
use crate::sim::delivery::receivers::REJECTED_TITLE;

/// An unanswered alert notifies again if it is repeated after this long.
const RENOTIFY_MS: u64 = 300_000;

#[derive(Default)]
pub struct Model {
    pub index: LogIndex,
    pub now: Situation,
    pub promise: Promise,
    history: Vec<(LogIndex, Situation)>,
    replica: State,
    /// The tickets and the operations that were applied.
    applied: BTreeSet<(u64, u64)>,
    last_destination: u64,
    pub alert_of: BTreeMap<(RoomId, Seq), AlertId>,
    /// The destinations that were removed at feature level 10, and when.
    pub removed: BTreeMap<u64, (Destination, Tick)>,
    /// The notices that have passed on a departed user's duties, each with the users who were then on call in its room.
    pub successions: BTreeMap<Lamport, UserSet>,
    /// The messages that mention `@oncall`, and those that put users on call. A request can lack their text.
    pub on_call_mentions: BTreeSet<Lamport>,
    pub handovers: BTreeSet<Lamport>,
    /// The rooms that exist, and those that were told how to sleep through warnings.
    created: BTreeSet<RoomId>,
    hinted: BTreeSet<RoomId>,
    /// The rooms that have lost their last destination, unless the users have changed their settings since.
    orphaned: BTreeSet<RoomId>,
}

fn user_named(name: &str) -> Option<usize> {
    USERS.iter().position(|user| *user == name)
}

impl Model {
    pub fn new(rooms: [RoomId; 2]) -> Model {
        Model {
            now: Situation { rooms, members: (0..USERS.len()).collect(), ..Situation::default() },
            ..Model::default()
        }
    }

    pub fn at(&self, index: LogIndex) -> &Situation {
        &self.history[self.history.partition_point(|(other, _)| *other <= index) - 1].1
    }

    /// Returns every situation between two positions, newest first.
    pub fn between(&self, (from, to): (LogIndex, LogIndex)) -> impl Iterator<Item = &Situation> + Clone {
        let end = |index| self.history.partition_point(|(other, _)| *other <= index);
        self.history[end(from).saturating_sub(1)..end(to)].iter().rev().map(|(_, situation)| situation)
    }

    pub fn apply(&mut self, entry: &Entry, counts: &mut Coverage) -> Result<(), String> {
        self.index = entry.index;
        if entry.kind != EntryKind::Command {
            self.replica.skip(entry.index);
            return Ok(());
        }
        self.replica.begin(entry.index);
        for parsed in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
            let (stamp, command) = parsed.map_err(|error| error.to_string())?;
            self.command(&stamp, &command, counts).map_err(|text| format!("entry {}: {text}", entry.index))?;
        }
        if self.history.last().is_none_or(|(_, last)| *last != self.now) {
            self.history.push((entry.index, self.now.clone()));
            self.promise.update(&self.now);
        }
        Ok(())
    }

    fn command(&mut self, stamp: &Stamp, command: &Command<'_>, counts: &mut Coverage) -> Result<(), String> {
        let missed = missed_alerts(&self.replica);
        let applied = self.replica.command(stamp, command);
        self.promise.advance(self.replica.clock().age_ms);
        self.created.extend(applied.items.iter().map(|(room, ..)| *room));
        if !self.now.has_level_10 && self.replica.level() >= FeatureLevel(10) {
            self.upgrade(counts);
        }
        let is_receipt = matches!(command, Command::Server(ServerCommand::Delivery(DeliveryCommand::Receipts(_))));
        if is_receipt {
            let still_missed = missed_alerts(&self.replica);
            self.promise.unescalated.retain(|alert, _| still_missed.contains(alert));
        }
        match (bare(command), applied.result) {
            (&Command::Leader(LeaderCommand::EndTake { room, alert, end_ms }), _) => {
                self.end_snooze((room, alert), end_ms, counts)
            }
            (Command::Account(command), _)
                if let (Change::TakeAlert(take), false) = (&command.change, applied.items.is_empty()) =>
            {
                let user = self
                    .now
                    .taker(take.link, take.snooze_ms.is_some())
                    .ok_or(format!("a link has worked after its end: {take:?}"))?;
                counts.increment("alerts taken by link");
                self.take(take.link.page.0, user, take.snooze_ms);
            }
            (Command::Account(command), Reply::Account { ticket, result: Ok(()) })
                if self.applied.insert((ticket, 0)) =>
            {
                self.account_command(command, counts)
            }
            (Command::Server(ServerCommand::Delivery(DeliveryCommand::Progress(_, results))), _) => {
                for (id, _) in results.iter().filter(|(_, progress)| progress.status.is_expired) {
                    self.lose(|now| now.destinations.get_mut(&id.0).into_iter().for_each(|it| it.is_expired = true));
                }
            }
            (Command::Leader(_), _) if applied.items.is_empty() => {}
            (&Command::Leader(LeaderCommand::ReleaseAlert { room, alert, .. }), _) => {
                ensure!(self.now.abandoned().any(|id| id == (room, alert)), "the alert of a reader was released");
                counts.increment("abandoned alerts released");
                self.release((room, alert));
            }
            (&Command::Leader(LeaderCommand::Escalate { room, alert, ref text, .. }), _) => {
                self.alert_of.insert((room, applied.items[0].2), (room, alert));
                self.escalate((room, alert), text, missed.contains(&(room, alert)), counts)?
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.user == "on-call rotation" => {
                let users = users_on_call(&self.replica, notice.room).iter().map(|id| self.user_of(*id)).collect();
                counts.increment("changes of shift");
                self.set_on_call(notice.room, users, counts);
                self.handovers.insert(stamp.lamport);
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.text.contains("/paging threshold 4") => {
                let is_due = self.now.thresholds.get(&notice.room) == Some(&3) && self.hinted.insert(notice.room);
                ensure!(is_due, "a room was told of the threshold twice, or without cause");
                counts.increment("rooms told of the threshold");
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.text.contains("replaces them") => {
                self.successions.insert(stamp.lamport, self.now.readers_on_call(notice.room));
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.title.starts_with("NOT PAGED") => {
                let marked = missed_alerts(&self.replica);
                self.promise.tell_room(notice.room, &marked, counts)?;
                let has_called_all = |id| self.now.calls(id).iter().any(|call| call.is_fallback);
                let new =
                    marked.into_iter().filter(|id| id.0 == notice.room && !missed.contains(id) && !has_called_all(*id));
                for alert in new.filter(|id| self.now.has_level_10 && self.now.ringing(notice.room).contains(id)) {
                    self.promise.expect_escalation(alert);
                }
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.key == "page_missed" && notice.is_firing => {
                self.promise.tell_administrators(counts)
            }
            (_, Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) })
                if !matches!(outcome, Outcome::Refused(_)) && self.applied.insert((session.0, seq.0)) =>
            {
                let seq = if let Outcome::Posted { seq, .. } = outcome { seq } else { Seq(0) };
                let operation = command.operation().ok_or("an outcome without an operation")?;
                self.operation(user_named(&operation.user).expect("a user"), &operation.act, seq, counts);
            }
            _ => {}
        }
        Ok(())
    }

    fn upgrade(&mut self, counts: &mut Coverage) {
        self.now.has_level_10 = true;
        let rooms = self.now.rooms.into_iter().filter(|room| self.created.contains(room));
        self.now.thresholds.extend(rooms.map(|room| (room, 3)));
        counts.add("upgrades with open alerts", (!self.now.alerts.is_empty()).into());
        for alert in self.now.alerts.values_mut() {
            alert.term = Some(Term::Since(self.replica.clock().age_ms));
            alert.is_unrated = alert.priority == 3;
        }
    }

    fn end_snooze(&mut self, id: AlertId, end_ms: u64, counts: &mut Coverage) {
        let is_due = |it: &Alert| it.is_answered && it.term == Some(Term::SnoozedUntil(end_ms));
        if end_ms <= self.replica.clock().age_ms && self.now.alerts.get(&id).is_some_and(is_due) {
            counts.increment("snoozes ended");
            self.call_everyone(id, false);
        }
    }

    /// Checks that no snooze is waiting for its end.
    pub fn check_snoozes(&self) -> Result<(), String> {
        let is_snoozed = |it: &&Alert| it.is_answered && matches!(it.term, Some(Term::SnoozedUntil(_)));
        let snoozed = self.now.alerts.values().find(is_snoozed);
        snoozed.map_or(Ok(()), |alert| Err(format!("a snooze has not ended: {alert:?}")))
    }

    /// Makes a change by which rooms may lose their last destination.
    fn lose(&mut self, change: impl FnOnce(&mut Situation)) {
        let paging = Vec::from_iter(self.now.rooms.into_iter().filter(|room| self.now.pages_readers(*room)));
        change(&mut self.now);
        self.orphaned.extend(paging.into_iter().filter(|room| !self.now.pages_readers(*room)));
    }

    fn user_of(&self, account: AccountId) -> usize {
        self.replica.accounts().get(account).and_then(|it| user_named(&it.name.shown)).expect("a user")
    }

    fn account_command(&mut self, command: &AccountCommand<'_>, counts: &mut Coverage) {
        match (&command.change, command.by) {
            (&Change::Suspend { account, is_suspended }, _) => {
                let user = self.user_of(account);
                self.lose(|now| {
                    _ = if is_suspended { now.suspended.insert(user) } else { now.suspended.remove(&user) }
                });
            }
            (&Change::Ownership(OwnershipChange::Offboard { account, successor: Some((successor, _)), .. }), _) => {
                self.offboard(self.user_of(account), self.user_of(successor), counts)
            }
            (Change::Destination(DestinationChange::Remove(id)), _) => {
                let removed = self.now.destinations.get(&id.0).filter(|_| self.now.has_level_10);
                self.removed.extend(removed.map(|it| (id.0, (it.clone(), self.promise.now))));
                self.lose(|now| drop(now.destinations.remove(&id.0)))
            }
            (Change::Destination(change), Actor::Key(key))
                if let Some((target, options)) = added_destination(change) =>
            {
                let user = self.user_of(self.replica.accounts().key(&key).expect("a login").account);
                self.orphaned.clear();
                if let Some(same) =
                    self.now.destinations.values_mut().find(|it| it.user == user && it.target == *target)
                {
                    return same.options = options;
                }
                let (target, since) = (target.clone(), self.replica.clock().lamport);
                self.last_destination += 1;
                self.now
                    .destinations
                    .insert(self.last_destination, Destination { user, target, options, since, is_expired: false });
            }
            _ => {}
        }
    }

    fn operation(&mut self, user: usize, operation: &Operation<'_>, seq: Seq, counts: &mut Coverage) {
        match *unextended(operation) {
            Operation::Notify { room, ref notice, .. } => {
                counts.increment(self.notify(room, notice, seq, is_unrated(operation)))
            }
            Operation::Amend { room, seq, ref amendment } => {
                // Admission may have named a later message of the alert.
                let id = self.alert_of[&(room, seq)];
                let Some(alert) = self.now.alerts.get(&id) else { return };
                if *amendment == Amendment::Taken {
                    self.take(id, user, snooze_ms(operation));
                } else if alert.assignee.is_some() {
                    counts.increment("alerts released");
                    self.release(id);
                }
            }
            Operation::SetNotificationLevel { room, level } => {
                self.orphaned.remove(&room);
                _ = if level.is_some() {
                    self.now.muted.insert((user, room))
                } else {
                    self.now.muted.remove(&(user, room))
                };
            }
            Operation::Place { ref person, standing, .. } => {
                let user = user_named(&person.shown).expect("a user");
                self.lose(|now| {
                    _ = if standing.is_some() { now.members.insert(user) } else { now.members.remove(&user) }
                });
            }
            Operation::SetEscalation { room, ref users, .. } => {
                _ = self.now.steps.insert(room, user_named(&users[0].shown))
            }
            Operation::ConfigureAlerts { room, ref change } if let AlertChange::OnCall(users) = &**change => {
                let users = Vec::from_iter(users.iter().filter_map(|name| user_named(&name.shown)));
                self.set_on_call(room, users, counts);
                self.handovers.insert(self.replica.clock().lamport);
            }
            Operation::Post { ref text, .. } if text.starts_with("@oncall") => {
                self.on_call_mentions.insert(self.replica.clock().lamport);
            }
            Operation::ConfigureAlerts { room, ref change } => match **change {
                AlertChange::Threshold(threshold) => self.set_threshold(room, threshold, counts),
                AlertChange::TakeLimit(limit_ms) => _ = self.now.take_limits.insert(room, limit_ms),
                _ => {}
            },
            _ => {}
        }
    }

    fn take(&mut self, id: AlertId, user: usize, snooze_ms: Option<u64>) {
        let (alert, age_ms) = (self.now.alerts.get_mut(&id).expect("an open alert"), self.replica.clock().age_ms);
        let term = snooze_ms.map_or(Term::Since(age_ms), |ms| Term::SnoozedUntil(age_ms + ms));
        (alert.assignee, alert.is_answered) = (Some(user), true);
        alert.term = self.now.has_level_10.then_some(term);
    }

    fn set_on_call(&mut self, room: RoomId, users: Vec<usize>, counts: &mut Coverage) {
        let former = self.now.on_call.insert(room, users.clone()).unwrap_or_default();
        for (_, alert) in self.now.alerts.iter_mut().filter(|(id, _)| id.0 == room) {
            let has_left = alert.assignee.is_some_and(|user| former.contains(&user) && !users.contains(&user));
            let is_snoozed = alert.is_answered && matches!(alert.term, Some(Term::SnoozedUntil(_)));
            if has_left && alert.term.is_some() && !is_snoozed {
                alert.term = Some(Term::HandedOver);
            }
        }
        for id in self.now.ringing(room).into_iter().filter(|_| former != users) {
            counts.increment("alerts handed over");
            self.call_again(id, false);
        }
    }

    fn set_threshold(&mut self, room: RoomId, threshold: u8, counts: &mut Coverage) {
        let before = self.now.ringing(room);
        self.now.thresholds.insert(room, threshold);
        self.hinted.insert(room);
        let after = self.now.ringing(room);
        for &id in before.symmetric_difference(&after) {
            let alert = self.now.alerts.get_mut(&id).expect("an open alert");
            alert.is_escalated = false;
            self.promise.unescalated.remove(&id);
            if after.contains(&id) {
                counts.increment("warnings that have become emergencies");
                self.call_again(id, true);
            } else {
                counts.increment("emergencies that have become warnings");
                alert.is_silenced = true;
            }
        }
    }

    /// Suspends a user. The successor takes their duties in the rooms that the successor can read.
    fn offboard(&mut self, leaver: usize, successor: usize, counts: &mut Coverage) {
        self.lose(|now| _ = now.suspended.insert(leaver));
        for room in self.now.rooms {
            if !self.now.can_read(successor, room) {
                continue;
            }
            let mut users = self.now.on_call.get(&room).cloned().unwrap_or_default();
            if let Some(at) = users.iter().position(|user| *user == leaver) {
                if users.contains(&successor) {
                    users.remove(at);
                } else {
                    users[at] = successor;
                }
                counts.increment("successors put on call");
                self.set_on_call(room, users, counts);
            }
            // A step that has changed runs again.
            if self.now.steps.get(&room) == Some(&Some(leaver)) {
                self.now.steps.insert(room, Some(successor));
                let alerts = self.now.alerts.iter_mut().filter(|(id, _)| id.0 == room);
                alerts.for_each(|(_, alert)| alert.is_escalated = false);
            }
        }
    }

    fn release(&mut self, id: AlertId) {
        self.now.alerts.entry(id).and_modify(|alert| (alert.assignee, alert.is_escalated) = (None, false));
        self.promise.unescalated.remove(&id);
        self.call_again(id, true);
    }

    /// Applies a notice. Returns the name of the coverage counter to increment.
    fn notify(&mut self, room: RoomId, notice: &Notice<'_>, seq: Seq, is_unrated: bool) -> &'static str {
        let id = self.now.alerts.iter().find(|(_, it)| it.key == notice.key).map_or((room, seq), |(id, _)| *id);
        self.alert_of.insert((room, seq), id);
        if notice.tags == "resolved" {
            self.now.alerts.remove(&id);
            return "alerts resolved";
        }
        let new =
            || Alert { key: notice.key.to_string(), is_rejectable: notice.title == REJECTED_TITLE, ..Alert::default() };
        let alert = self.now.alerts.entry(id).or_insert_with(new);
        let (was_taken, former_priority, notified_at) = (alert.is_answered, alert.priority, alert.notified_at);
        let (was_warning, age_ms) = (self.now.urgency(id) == Urgency::Warning, self.replica.clock().age_ms);
        self.now.alerts.entry(id).and_modify(|it| (it.priority, it.is_unrated) = (notice.priority, is_unrated));
        if notice.priority > former_priority || (was_warning && self.now.urgency(id) == Urgency::Emergency) {
            self.call_everyone(id, former_priority > 0);
            if was_taken { "taken alerts worsened" } else { "alerts opened or worsened" }
        } else if self.now.has_take_ended(id, age_ms) {
            self.call_everyone(id, false);
            "takes lapsed"
        } else if !was_taken && age_ms >= notified_at + RENOTIFY_MS {
            self.call_everyone(id, false);
            "alerts repeated after a while"
        } else {
            "alerts repeated"
        }
    }

    /// Calls the readers and those who are responsible.
    fn call_everyone(&mut self, id: AlertId, is_worse: bool) {
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        alert.is_escalated &= !alert.is_answered;
        alert.notified_at = self.replica.clock().age_ms;
        let (priority, personal) = (alert.priority, self.now.responsible(id));
        self.call(id, Call { priority, personal, has_readers: true, must_renew: is_worse, ..Call::default() }, false);
    }

    fn escalate(
        &mut self,
        id @ (room, _): AlertId,
        text: &str,
        is_missed: bool,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        ensure!(self.now.ringing(room).contains(&id), "an answered alert or a warning was escalated");
        self.promise.unescalated.remove(&id);
        let step = self.now.steps.get(&room).filter(|_| !self.now.alerts[&id].is_escalated);
        let readers =
            |step: &Option<usize>| step.map_or(self.now.readers_on_call(room), |user| self.now.readers(room, [user]));
        let mut personal = step.map(readers).unwrap_or_default();
        if text.contains("the page for this alert") {
            ensure!(is_missed, "an alert whose page was not missed has escalated early: {text}");
            let called: UserSet = self.now.alerts[&id].calls.iter().flat_map(|call| call.personal.clone()).collect();
            // The step is skipped if its users were not reached, whom a handover since may have removed from the calls.
            if text.starts_with("@all ") {
                let is_skipped = |user: &usize| called.contains(user) || text.contains(USERS[*user]);
                ensure!(personal.iter().all(is_skipped), "a step to {personal:?} was skipped: {text}");
                personal.clear();
            }
            ensure!(text.starts_with("@all ") || !personal.is_empty(), "a step that is not due has run: {text}");
            counts.increment(if personal.is_empty() {
                "missed pages escalated to everyone"
            } else {
                "missed pages escalated by a step"
            });
            self.now.alerts.entry(id).and_modify(|alert| alert.is_escalated |= !personal.is_empty());
        } else {
            ensure!(step.is_some(), "a step that is not due has run: {text}");
            counts.increment(if personal.is_empty() {
                "escalations to everyone"
            } else {
                "escalations to their users"
            });
            self.now.alerts.entry(id).and_modify(|alert| alert.is_escalated = true);
        }
        let is_fallback = personal.is_empty();
        self.call(id, Call { priority: 5, personal, is_fallback, must_renew: true, ..Call::default() }, false);
        Ok(())
    }

    fn call_again(&mut self, id: AlertId, is_release: bool) {
        let (responsible, personal) = (self.now.responsible(id), self.now.readers_on_call(id.0));
        let former = UserSet::from_iter(self.now.calls(id).iter().flat_map(|call| &call.personal - &responsible));
        let pagers = self.now.destinations.iter().filter(|(_, it)| it.options.is_for_duty && former.contains(&it.user));
        let withdrawn = Vec::from_iter(pagers.map(|(id, _)| *id).filter(|_| self.now.has_level_10));
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        alert.calls.iter_mut().for_each(|call| call.personal.retain(|user| responsible.contains(user)));
        alert.withdrawn.extend(withdrawn);
        let (priority, has_readers) = (alert.priority, personal.is_empty());
        if is_release || !has_readers {
            self.call(id, Call { priority, personal, has_readers, ..Call::default() }, true);
        }
    }

    fn call(&mut self, id @ (room, _): AlertId, call: Call, is_reported_again: bool) {
        let (urgency, has_level_10) = (self.now.urgency(id), self.now.has_level_10);
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        let must_renew = call.must_renew && has_level_10;
        let call =
            Call { id: self.replica.clock().lamport, source_priority: alert.priority, urgency, must_renew, ..call };
        let is_first_emergency = urgency == Urgency::Emergency && alert.calls.iter().all(|it| it.urgency != urgency);
        if alert.is_answered || alert.is_silenced || (has_level_10 && is_first_emergency) {
            (alert.calls, alert.withdrawn) = Default::default();
            self.promise.update(&self.now);
        }
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        (alert.is_answered, alert.is_silenced) = (false, false);
        alert.withdrawn.retain(|id| self.now.destinations.get(id).is_none_or(|it| !call.personal.contains(&it.user)));
        alert.calls.push(call.clone());
        let is_expected = self.now.has_duties(room) || self.now.addressed(room, &call).next().is_some();
        if is_expected {
            // Someone may accept this call, which shows that the room still pages.
            self.orphaned.remove(&room);
        }
        let is_exempt = urgency != Urgency::Emergency || !(is_expected || self.orphaned.contains(&room));
        self.promise.add(&self.now, (id, &call), is_exempt, is_reported_again);
    }
}
