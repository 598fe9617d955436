//! Follows the committed log, and keeps the situation at each position. A replica of the real state machine supplies only the
//! result of each command, the account of a key, and which alerts a notice marks.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{AccountCommand, Actor, Change, Command, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{AlertChange, DeliveryCommand, DestinationChange, OwnershipChange, bare, missed_alerts};
use syncnet::model::{Amendment, Notice, Operation, Outcome};
use syncnet::protocol::wire::entry;
use syncnet::types::{AccountId, LogIndex, RoomId, Seq};

use super::USERS;
use super::promise::Promise;
use super::situation::{Alert, AlertId, Call, Destination, Situation};
use crate::sim::coverage::Coverage;
use crate::sim::delivery::receivers::REJECTED_TITLE;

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
    alert_of: BTreeMap<(RoomId, Seq), AlertId>,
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
        let applied = self.replica.command(stamp, command);
        self.promise.advance(self.replica.clock().age_ms);
        match (bare(command), applied.result) {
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
            (&Command::Leader(LeaderCommand::Escalate { room, alert, .. }), _) => {
                self.escalate((room, alert), counts)?
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.title.starts_with("NOT PAGED") => {
                self.promise.tell_room(notice.room, &missed_alerts(&self.replica), counts)?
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
                self.lose(|now| drop(now.destinations.remove(&id.0)))
            }
            (
                Change::Destination(
                    change @ (DestinationChange::Add(target, priority)
                    | DestinationChange::AddForDuty(target, priority)),
                ),
                Actor::Key(key),
            ) => {
                let user = self.user_of(self.replica.accounts().key(&key).expect("a login").account);
                let (priority, is_for_duty) = (*priority, matches!(change, DestinationChange::AddForDuty(..)));
                self.orphaned.clear();
                if let Some(same) =
                    self.now.destinations.values_mut().find(|it| it.user == user && it.target == *target)
                {
                    return (same.priority, same.is_for_duty) = (priority, is_for_duty);
                }
                let (target, since) = (target.clone(), self.replica.clock().lamport);
                self.last_destination += 1;
                self.now.destinations.insert(
                    self.last_destination,
                    Destination { user, target, priority, is_for_duty, since, is_expired: false },
                );
            }
            _ => {}
        }
    }

    fn operation(&mut self, user: usize, operation: &Operation<'_>, seq: Seq, counts: &mut Coverage) {
        match *operation {
            Operation::Notify { room, ref notice, .. } => counts.increment(self.notify(room, notice, seq)),
            Operation::Amend { room, seq, ref amendment } => {
                // Admission may have named a later message of the alert.
                let id = self.alert_of[&(room, seq)];
                let Some(alert) = self.now.alerts.get_mut(&id) else { return };
                if *amendment == Amendment::Taken {
                    (alert.assignee, alert.is_answered) = (Some(user), true);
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
            }
            _ => {}
        }
    }

    fn set_on_call(&mut self, room: RoomId, users: Vec<usize>, counts: &mut Coverage) {
        let is_new = self.now.on_call.insert(room, users.clone()).unwrap_or_default() != users;
        let waiting =
            self.now.alerts.iter().filter(|(id, it)| is_new && id.0 == room && !it.is_answered && it.priority > 2);
        for id in waiting.map(|(id, _)| *id).collect::<Vec<_>>() {
            counts.increment("alerts handed over");
            self.call_again(id, false);
        }
    }

    /// Suspends a user. The successor takes their duties in the rooms that the successor can read.
    fn offboard(&mut self, leaver: usize, successor: usize, counts: &mut Coverage) {
        self.lose(|now| _ = now.suspended.insert(leaver));
        for room in self.now.rooms {
            if !self.now.can_read(successor, room) {
                continue;
            }
            if self.now.steps.get(&room) == Some(&Some(leaver)) {
                self.now.steps.insert(room, Some(successor));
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
        }
    }

    fn release(&mut self, id: AlertId) {
        self.now.alerts.entry(id).and_modify(|alert| (alert.assignee, alert.is_escalated) = (None, false));
        self.call_again(id, true);
    }

    /// Applies a notice. Returns the name of the coverage counter to increment.
    fn notify(&mut self, room: RoomId, notice: &Notice<'_>, seq: Seq) -> &'static str {
        let id = self.now.alerts.iter().find(|(_, it)| it.key == notice.key).map_or((room, seq), |(id, _)| *id);
        self.alert_of.insert((room, seq), id);
        if notice.tags == "resolved" {
            self.now.alerts.remove(&id);
            return "alerts resolved";
        }
        let new =
            || Alert { key: notice.key.to_string(), is_rejectable: notice.title == REJECTED_TITLE, ..Alert::default() };
        let alert = self.now.alerts.entry(id).or_insert_with(new);
        if notice.priority <= std::mem::replace(&mut alert.priority, notice.priority) {
            return "alerts repeated";
        }
        let was_taken = alert.is_answered;
        alert.is_escalated &= !was_taken;
        let personal = self.now.responsible(id);
        self.call(id, Call { priority: notice.priority, personal, has_readers: true, ..Call::default() }, false);
        if was_taken { "taken alerts worsened" } else { "alerts opened or worsened" }
    }

    fn escalate(&mut self, id @ (room, _): AlertId, counts: &mut Coverage) -> Result<(), String> {
        self.now
            .alerts
            .get_mut(&id)
            .filter(|it| !it.is_answered)
            .ok_or("an answered alert was escalated")?
            .is_escalated = true;
        let personal =
            self.now.steps[&room].map_or(self.now.readers_on_call(room), |user| self.now.readers(room, [user]));
        let is_fallback = personal.is_empty();
        counts.increment(if is_fallback { "escalations to everyone" } else { "escalations to their users" });
        self.call(id, Call { priority: 5, personal, is_fallback, ..Call::default() }, false);
        Ok(())
    }

    fn call_again(&mut self, id: AlertId, is_release: bool) {
        let (responsible, personal) = (self.now.responsible(id), self.now.readers_on_call(id.0));
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        alert.calls.iter_mut().for_each(|call| call.personal.retain(|user| responsible.contains(user)));
        let (priority, has_readers) = (alert.priority, personal.is_empty());
        if is_release || !has_readers {
            self.call(id, Call { priority, personal, has_readers, ..Call::default() }, true);
        }
    }

    fn call(&mut self, id @ (room, _): AlertId, call: Call, is_reported_again: bool) {
        let call = Call { id: self.replica.clock().lamport, ..call };
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        if alert.is_answered {
            alert.calls.clear();
            self.promise.update(&self.now);
        }
        let alert = self.now.alerts.get_mut(&id).expect("an open alert");
        alert.is_answered = false;
        alert.calls.push(call.clone());
        let is_expected = self.now.has_duties(room) || self.now.addressed(room, &call).next().is_some();
        if is_expected {
            // Someone may accept this call, which shows that the room still pages.
            self.orphaned.remove(&room);
        }
        let is_exempt = call.priority <= 2 || !(is_expected || self.orphaned.contains(&room));
        self.promise.add(&self.now, (id, &call), is_exempt, is_reported_again);
    }
}
