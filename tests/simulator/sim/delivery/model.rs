//! The reference model: which destinations exist and which items are due for them, at each position of the committed log.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{AccountCommand, Actor, Change, Command, KeyId, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{
    Address, DeliveryCommand, DestinationChange, DestinationId, Subject, Target, bare, lost_pages, open_alert,
};
use syncnet::model::{Amendment, InboxReason, Operation, Outcome, RoomEvent, RoomRole};
use syncnet::protocol::wire::entry;
use syncnet::types::{AccountId, FeatureLevel, Lamport, LogIndex, RoomId, Seq};

use super::receivers::Sent;
use super::{OPEN_ENDPOINT, PUSH_ORIGIN, READERS};
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

#[derive(Debug)]
struct Item {
    id: Lamport,
    index: LogIndex,
    user: usize,
    room: RoomId,
    seq: Seq,
    reason: InboxReason,
    text: String,
    /// Whether it is an alert that bypasses the cursor, and is never given up.
    is_paged: bool,
    /// Whether it escalates the alert `seq`, whose page was missed.
    is_escalation: bool,
    is_below_level_10: bool,
}

impl Item {
    fn priority(&self) -> u8 {
        match self.reason {
            InboxReason::Alert => 5,
            InboxReason::Invitation => 3,
            _ => 4,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Destination {
    user: usize,
    key: Option<KeyId>,
    target: Target,
    priority: u8,
    since: Lamport,
    is_expired: bool,
}

/// Everything that decides whether an item is due.
#[derive(Clone, Debug, Default, PartialEq)]
struct Situation {
    destinations: BTreeMap<u64, Destination>,
    is_suspended: [bool; READERS.len()],
    is_member: [bool; READERS.len()],
    markers: BTreeMap<(usize, RoomId), Seq>,
    /// The alerts that were taken or resolved.
    handled: BTreeSet<(RoomId, Seq)>,
    /// The alerts whose escalation has taken the place of their own message.
    escalated: BTreeSet<(RoomId, Seq)>,
}

#[derive(Default)]
pub struct Model {
    pub index: LogIndex,
    pub private_room: RoomId,
    pub direct: RoomId,
    /// The room and message of each alert, by key.
    pub alerts: BTreeMap<String, (RoomId, Seq)>,
    /// The user of each login.
    pub logins: BTreeMap<KeyId, usize>,
    pub last_destination: u64,
    /// Whether tables are so small, or the retention so short, that the servers lose items and alerts.
    pub is_lossy: bool,
    pub has_small_tables: bool,
    replica: State,
    tickets: BTreeSet<u64>,
    operations: BTreeSet<(u64, u64)>,
    now: Situation,
    history: Vec<(LogIndex, Situation)>,
    items: Vec<Item>,
    /// For each destination: the recorded cursors with their entries, and the recorded number of missed items.
    progress: BTreeMap<u64, (Vec<(Lamport, LogIndex)>, u64)>,
    /// The items that each destination has accepted.
    accepted: BTreeSet<(u64, Lamport)>,
    /// The id of each notification, by destination and range of items.
    ids: BTreeMap<(u64, Lamport, Lamport), String>,
}

impl Model {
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
        }
        Ok(())
    }

    fn user_of(&self, account: AccountId) -> Option<usize> {
        let name = &self.replica.accounts().get(account)?.name.shown;
        READERS.iter().position(|user| **user == **name)
    }

    fn command(&mut self, stamp: &Stamp, command: &Command<'_>, counts: &mut Coverage) -> Result<(), String> {
        let applied = self.replica.command(stamp, command);
        match (bare(command), applied.result) {
            (&Command::Leader(LeaderCommand::Escalate { room, alert, ref text, .. }), _)
                if !applied.items.is_empty() =>
            {
                ensure!(
                    text.starts_with("@all the page for this alert has reached no one: "),
                    "an escalation without steps: {text}"
                );
                self.escalate(stamp.lamport, (room, alert), text);
                counts.increment("missed pages escalated");
            }
            (Command::Account(change), Reply::Account { ticket, result: Ok(()) }) if self.tickets.insert(ticket) => {
                let last_destination = self.last_destination;
                self.account_command(stamp, change, counts)?;
                if self.last_destination > last_destination && self.replica.level() >= FeatureLevel(9) {
                    // The first event is the audit entry.
                    let notice = applied.items.get(1).and_then(|place| command.event(stamp, *place));
                    self.announce_destination(&notice.ok_or("a new destination was not announced")?);
                }
            }
            (Command::Server(ServerCommand::Seen { marks }), _) => {
                for (account, room, _) in marks {
                    let marker = self.replica.read_markers().of(*account, *room);
                    self.now.markers.extend(self.user_of(*account).map(|user| (user, *room)).zip(marker));
                }
            }
            (Command::Server(ServerCommand::Delivery(DeliveryCommand::Progress(_, results))), _) => {
                for (id, progress) in results {
                    let (cursors, missed) = self.progress.entry(id.0).or_default();
                    cursors.push((progress.cursor, self.index));
                    *missed = progress.missed.max(*missed);
                    let destination = self.now.destinations.get_mut(&id.0);
                    destination.into_iter().for_each(|it| it.is_expired |= progress.status.is_expired);
                }
            }
            (Command::Server(ServerCommand::Delivery(DeliveryCommand::HandOver(..))), _) => {
                counts.increment("handovers")
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _) if notice.key.is_empty() => {
                for &(room, _, seq) in applied.items.iter() {
                    self.operation(
                        stamp.lamport,
                        &Operation::Post { room, text: notice.text.as_str().into(), dedup: None },
                        seq,
                    );
                }
            }
            (_, Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) })
                if !matches!(outcome, Outcome::Refused(_)) && self.operations.insert((session.0, seq.0)) =>
            {
                let seq = if let Outcome::Posted { seq, .. } = outcome { seq } else { Seq(0) };
                command.operation().into_iter().for_each(|it| self.operation(stamp.lamport, &it.act, seq));
            }
            _ => {}
        }
        Ok(())
    }

    fn announce_destination(&mut self, notice: &RoomEvent<'_>) {
        self.items.push(Item {
            id: notice.lamport,
            index: self.index,
            user: self.now.destinations[&self.last_destination].user,
            room: notice.room,
            seq: notice.seq,
            reason: InboxReason::Direct,
            text: notice.what.text().unwrap_or_default().to_string(),
            is_paged: false,
            is_escalation: false,
            is_below_level_10: false,
        });
    }

    fn escalate(&mut self, id: Lamport, alert: (RoomId, Seq), text: &str) {
        self.now.escalated.insert(alert);
        let own = self.items.iter().filter(|it| it.is_paged && (it.room, it.seq) == alert);
        let index = self.index;
        let escalations = own.map(|it| Item {
            id,
            index,
            text: text.to_string(),
            is_escalation: true,
            is_below_level_10: false,
            ..*it
        });
        self.items.append(&mut escalations.collect());
    }

    fn operation(&mut self, id: Lamport, operation: &Operation<'_>, seq: Seq) {
        let (index, has_paging) = (self.index, self.replica.level() >= FeatureLevel(9));
        let is_below_level_10 = self.replica.level() < FeatureLevel(10);
        let item = |user, room, reason, text: &str| Item {
            id,
            index,
            user,
            room,
            seq,
            reason,
            text: text.to_string(),
            is_paged: has_paging && reason == InboxReason::Alert,
            is_escalation: false,
            is_below_level_10,
        };
        match *operation {
            Operation::Post { room, ref text, .. } => {
                for (user, name) in READERS.iter().enumerate() {
                    let is_named = text.contains(&format!("@{name}")) && self.has_joined(&self.now, user, room);
                    if is_named || text.contains("@all") {
                        self.items.push(item(user, room, InboxReason::Mention, text));
                    } else if room == self.direct {
                        self.items.push(item(user, room, InboxReason::Direct, text));
                    }
                }
            }
            Operation::Notify { room, ref notice, .. } if notice.priority == 5 => {
                self.alerts.insert(notice.key.to_string(), (room, seq));
                self.items.extend((0..READERS.len()).map(|user| item(user, room, InboxReason::Alert, &notice.text)));
            }
            Operation::Notify { ref notice, .. } => self.now.handled.extend(self.alerts.get(&*notice.key)),
            Operation::Amend { room, seq, amendment: Amendment::Taken } => _ = self.now.handled.insert((room, seq)),
            Operation::Place { room, ref person, standing } => {
                let user = READERS.iter().position(|user| **user == *person.shown).expect("a reader");
                let is_member = standing == Some(RoomRole::Member);
                if !std::mem::replace(&mut self.now.is_member[user], is_member) && is_member {
                    self.items.push(item(user, room, InboxReason::Invitation, "invited you to private"));
                }
            }
            _ => {}
        }
    }

    fn account_command(
        &mut self,
        stamp: &Stamp,
        command: &AccountCommand<'_>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let actor = if let Actor::Key(key) = command.by { Some(key) } else { None };
        match &command.change {
            Change::AddKey { account, key, .. } if actor.is_none() => {
                self.logins.extend(self.user_of(*account).map(|user| (key.id, user)));
            }
            Change::Suspend { account, is_suspended } => {
                self.now.is_suspended[self.user_of(*account).ok_or("not a reader")?] = *is_suspended;
            }
            Change::RemoveKeys { keys, .. } | Change::RevokeKeys { keys, .. } => {
                self.logins.retain(|key, _| !keys.contains(key));
                self.now.destinations.retain(|_, it| it.key.is_none_or(|key| !keys.contains(&key)));
            }
            Change::LogOut { .. } => {
                self.logins.retain(|key, _| Some(*key) != actor);
                self.now.destinations.retain(|_, it| it.key != actor || !matches!(it.target, Target::Push(_)));
                self.now.destinations.values_mut().for_each(|it| it.key = it.key.filter(|key| Some(*key) != actor));
            }
            Change::Destination(change) => {
                let user =
                    actor.and_then(|key| self.logins.get(&key)).ok_or("a destination changed without a login")?;
                ensure!(!self.now.is_suspended[*user], "a suspended user changed a destination");
                counts.increment(self.change_destination((*user, actor), change, stamp.lamport)?);
            }
            _ => {}
        }
        Ok(())
    }

    fn change_destination(
        &mut self,
        (user, key): (usize, Option<KeyId>),
        change: &DestinationChange,
        since: Lamport,
    ) -> Result<&'static str, String> {
        let all = &mut self.now.destinations;
        let (target, priority) = match change {
            DestinationChange::Add(target, priority) => (target.clone(), *priority),
            DestinationChange::AddForDuty(..)
            | DestinationChange::AddWithOptions(..)
            | DestinationChange::TestEmergency(_) => {
                return Err("only the paging mix has these options".into());
            }
            DestinationChange::Remove(id) | DestinationChange::Test(id) => {
                ensure!(all.get(&id.0).is_some_and(|it| it.user == user), "{change:?} by another user");
                let is_removal = matches!(change, DestinationChange::Remove(_));
                all.retain(|other, _| !is_removal || *other != id.0);
                return Ok(if is_removal { "destinations removed" } else { "tests requested" });
            }
        };
        let is_allowed = match &target {
            Target::Push(push) => push.endpoint.0.starts_with(&format!("{PUSH_ORIGIN}/")),
            other => matches!(other, Target::Endpoint { name, .. } if name == OPEN_ENDPOINT),
        };
        ensure!(is_allowed, "the configuration does not allow {target:?}");
        if let Some(same) = all.values_mut().find(|it| it.user == user && it.target == target) {
            (same.key, same.priority) = (key, priority);
            return Ok("destinations changed");
        }
        all.retain(|_, it| !matches!((&it.target, &target), (Target::Push(_), Target::Push(_))) || it.key != key);
        self.last_destination += 1;
        all.insert(self.last_destination, Destination { user, key, target, priority, since, is_expired: false });
        Ok("destinations added")
    }

    fn has_joined(&self, situation: &Situation, user: usize, room: RoomId) -> bool {
        let is_participant =
            if room == self.direct { user == 0 } else { room != self.private_room || situation.is_member[user] };
        is_participant && !situation.is_suspended[user]
    }

    /// Returns whether a destination exists, and its user may read an item.
    fn may_receive(&self, situation: &Situation, id: u64, item: &Item) -> bool {
        let destination = situation.destinations.get(&id).filter(|it| !it.is_expired && it.since < item.id);
        destination.is_some_and(|it| it.user == item.user) && self.has_joined(situation, item.user, item.room)
    }

    fn is_due(&self, situation: &Situation, id: u64, item: &Item) -> bool {
        let is_wanted = match item.reason {
            InboxReason::Alert => {
                let alert = (item.room, item.seq);
                !situation.handled.contains(&alert) && situation.escalated.contains(&alert) == item.is_escalation
            }
            _ => situation.markers.get(&(item.user, item.room)).is_none_or(|read| *read < item.seq),
        };
        self.may_receive(situation, id, item) && is_wanted && item.priority() >= situation.destinations[&id].priority
    }

    fn situations(&self, from: LogIndex, to: LogIndex) -> impl Iterator<Item = &Situation> {
        let after = |index| self.history.partition_point(|(other, _)| *other <= index);
        self.history[after(from).saturating_sub(1)..after(to)].iter().map(|(_, situation)| situation)
    }

    /// Checks a request to a destination against what its server had applied.
    pub fn check_sent(&mut self, sent: &Sent, counts: &mut Coverage) -> Result<(), String> {
        let id: u64 = sent.notification.id.split('-').nth(1).and_then(|id| id.parse().ok()).ok_or("a malformed id")?;
        let situation = self.situations(sent.applied, sent.applied).next().ok_or("nothing was applied")?;
        let destination = situation.destinations.get(&id).ok_or("the destination does not exist")?;
        let is_its_address = match (&sent.address, &destination.target) {
            (Address::Push(push, _), Target::Push(own)) => push == own,
            (Address::Webhook { endpoint, recipient }, Target::Endpoint { name, recipient: own }) => {
                (endpoint, recipient) == (name, own)
            }
            _ => false,
        };
        ensure!(
            is_its_address && sent.notification.account == READERS[destination.user],
            "misdirected: {destination:?}"
        );
        let Subject::Items { ref item, count, first, last } = sent.notification.subject else {
            counts.increment("tests sent");
            return Ok(());
        };
        let readable = self.items.iter().filter(|it| it.index <= sent.applied && self.may_receive(situation, id, it));
        let alerts = &sent.notification.incident.alerts;
        let is_included =
            |it: &&Item| if it.is_paged { alerts.contains(&(it.room, it.seq)) } else { alerts.is_empty() };
        let covered: Vec<_> = readable.filter(|it| (first..=last).contains(&it.id)).filter(is_included).collect();
        let shown = covered.iter().find(|it| it.id == item.id).ok_or("its reader has no access to the item")?;
        let has_text = item.text == shown.text
            || item.text.starts_with("The server cannot read")
            || (self.is_lossy && item.text == "(the message has expired)");
        let has_text = has_text || (self.is_lossy && shown.is_escalation);
        let reason = if shown.is_escalation { InboxReason::Mention } else { shown.reason };
        ensure!(has_text && (item.room_id, item.reason) == (shown.room, reason), "the item is {shown:?}");
        let due: Vec<_> = covered.iter().filter(|it| self.is_due(situation, id, it)).collect();
        if !self.is_lossy {
            ensure!(due.len() == count && self.is_due(situation, id, shown), "due are {due:?}");
            ensure!(due.iter().all(|it| it.priority() <= item.priority), "a more urgent item is due: {due:?}");
        }
        let due: Vec<_> = due.iter().map(|it| (id, it.id)).collect();
        let stable = self.ids.entry((id, first, last)).or_insert_with(|| sent.notification.id.clone());
        ensure!(*stable == sent.notification.id, "the id was {stable} before");
        if sent.is_accepted() {
            let is_repeat = due.iter().any(|item| self.accepted.contains(item));
            counts.increment(if is_repeat {
                "deliveries repeated"
            } else if count > 1 {
                "summaries delivered"
            } else {
                "items delivered"
            });
            self.accepted.extend(due);
        }
        Ok(())
    }

    pub fn has_delivered(&self, text: &str) -> bool {
        let items = self.items.iter().filter(|item| item.text == text);
        items.into_iter().any(|item| self.accepted.iter().any(|(_, id)| *id == item.id))
    }

    /// Returns whether some destination has accepted a page, or its room was told of missed pages afterwards.
    fn is_known(&self, page: &Item) -> bool {
        let is_notice = |it: &Item| it.room == page.room && it.id > page.id && it.text.contains("Open `/alerts`");
        self.accepted.iter().any(|(_, id)| *id == page.id) || self.items.iter().any(is_notice)
    }

    /// Checks that every item that was due until the recorded cursor passed it was accepted or counted as missed.
    pub fn check_complete(&self, counts: &mut Coverage) -> Result<(), String> {
        for id in 1..=self.last_destination {
            let (cursors, missed) = self.progress.get(&id).cloned().unwrap_or_default();
            let (mut lost, mut evicted) = (Vec::new(), Vec::new());
            for item in self.items.iter().filter(|item| !self.accepted.contains(&(id, item.id))) {
                let passed =
                    cursors.iter().find(|(cursor, _)| *cursor >= item.id && !item.is_paged).map(|(_, index)| *index);
                let mut situations = self.situations(item.index, passed.unwrap_or(self.index).max(item.index));
                if situations.all(|situation| self.is_due(situation, id, item)) {
                    if item.is_paged
                        && self.has_small_tables
                        && open_alert(&self.replica, item.room, item.seq).is_none()
                    {
                        let is_legacy = item.is_below_level_10 && self.is_known(item);
                        evicted.extend((!is_legacy || !tolerate(Tolerance::EvictedPageBelowLevel10)).then_some(item));
                        continue;
                    }
                    ensure!(
                        passed.is_some() || (self.is_lossy && missed > 0 && !item.is_paged),
                        "destination {id} still waits for {item:?}"
                    );
                    lost.push(item);
                } else if self.situations(item.index, item.index).all(|it| self.is_due(it, id, item)) {
                    counts.increment("items skipped");
                }
            }
            let counted = lost_pages(&self.replica, DestinationId(id));
            ensure!(
                evicted.len() as u64 <= counted,
                "destination {id} counts {counted} lost pages, but lacks {evicted:?}"
            );
            counts.add("evicted pages counted", evicted.len() as u64);
            // The servers cannot count the items that the inbox has dropped.
            let is_reported =
                lost.len() <= missed as usize || (self.is_lossy && missed > 0 && tolerate(Tolerance::UncountedMisses));
            ensure!(is_reported, "destination {id} reports {missed} missed items, but lacks {lost:?}");
            counts.add(if self.is_lossy { "items dropped or given up" } else { "items given up" }, lost.len() as u64);
        }
        Ok(())
    }
}
