//! Follows the committed log, feeds the reference models, and keeps the model of the alerts for every log position.
//!
//! A replica of the real state machine supplies only the result and the log age of each command.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{Command, LeaderCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::model::{AlertState, Amendment, ErrorCode, Notice, OpenAlert, Operation, Outcome, RoomEvent};
use syncnet::protocol::wire::entry;
use syncnet::types::{ClientSeq, LogIndex, RoomId, Seq, SessionId};

use super::ESCALATION_MS;
use super::alertmanager::{Notification, Site};
use super::inboxes::Inboxes;
use super::model::{Message, Model};
use super::users::Rooms;
use super::webhooks::LINK_PREFIX;
use crate::sim::coverage::Coverage;

/// A notification that is delayed for this long may reopen its alert.
const REORDER_WINDOW_MS: u64 = 30_000;
/// How much log age may pass between the due time of an escalation and its message. The leader proposes it again if the
/// alert changes meanwhile, and a hung disk can delay that.
const ESCALATION_SLACK_MS: u64 = 5_000;

/// What has been delivered of a site's notifications.
#[derive(Default)]
struct Delivered {
    newest: usize,
    /// The host and start time of every alert that was reported as firing.
    episodes: BTreeSet<(u64, u64)>,
    hosts: BTreeSet<u64>,
    was_late: bool,
}

/// The inputs that are not in the log.
pub struct Senders<'a> {
    pub sites: &'a [Site],
    pub sent: &'a [Notification],
}

#[derive(Default)]
pub struct Checker {
    pub model: Model,
    pub inboxes: Inboxes,
    /// The index of the last entry that was checked.
    pub index: LogIndex,
    /// The index from which all accounts and rooms exist.
    pub set_up_at: LogIndex,
    pub last_escalation: Option<Seq>,
    history: Vec<(LogIndex, Model)>,
    replica: State,
    operations: BTreeSet<(SessionId, ClientSeq)>,
    delivered: BTreeMap<usize, Delivered>,
    /// The site of each report and escalation, whether it is a firing report, and its log index.
    messages: BTreeMap<(RoomId, Seq), (usize, bool, LogIndex)>,
}

impl Checker {
    pub fn new(rooms: Rooms, set_up_at: LogIndex) -> Checker {
        let history = vec![(LogIndex(0), Model::default())];
        let mut checker = Checker { history, set_up_at, replica: State::new(), ..Checker::default() };
        checker.inboxes.rooms = rooms;
        checker
    }

    /// Returns whether the servers have enough information to tell when a site is resolved.
    pub fn is_decidable(&self, number: usize, site: &Site) -> bool {
        site.max_alerts.is_none() && self.delivered.get(&number).is_none_or(|delivered| !delivered.was_late)
    }

    pub fn apply(
        &mut self,
        entry: &Entry,
        senders: &Senders,
        counts: &mut Coverage,
        trace: bool,
    ) -> Result<(), String> {
        self.index = entry.index;
        if entry.kind != EntryKind::Command {
            self.replica.skip(entry.index);
            return Ok(());
        }
        self.replica.begin(entry.index);
        for opened in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
            let (stamp, command) = opened.map_err(|error| error.to_string())?;
            let result = self.command(&stamp, &command, senders, (counts, trace));
            result
                .and_then(|()| self.check_escalations(ESCALATION_SLACK_MS))
                .map_err(|text| format!("entry {}: {text}", entry.index))?;
            if self.history.last().is_some_and(|(_, last)| *last != self.model) {
                self.history.push((entry.index, self.model.clone()));
            }
        }
        Ok(())
    }

    fn command(
        &mut self,
        stamp: &Stamp,
        command: &Command<'_>,
        senders: &Senders,
        (counts, trace): (&mut Coverage, bool),
    ) -> Result<(), String> {
        let applied = self.replica.command(stamp, command);
        let event = applied.items.iter().find_map(|place| command.event(stamp, *place));
        let outcome = match &applied.result {
            Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) } => {
                Some(outcome).filter(|_| self.operations.insert((*session, *seq)))
            }
            _ => None,
        };
        match (command, command.operation().map(|operation| &operation.act), outcome, &event) {
            (_, Some(Operation::Report { .. }), Some(Outcome::Refused(ErrorCode::Busy)), _) => {
                counts.increment("reports resubmitted");
            }
            (_, Some(Operation::Report { notice, .. }), Some(Outcome::Posted { .. } | Outcome::Done), _) => {
                let number = notice.link.strip_prefix(LINK_PREFIX).and_then(|number| number.parse().ok());
                let number: usize = number.ok_or("a report has lost its link")?;
                if trace {
                    let result = event.as_ref().map(|event| (event.seq, &notice.key, &notice.tags));
                    println!("report {number} at {}: {result:?} for {:?}", stamp.time_ms, senders.sent[number]);
                }
                self.report(number, senders, (stamp, notice), event.as_ref(), counts)?;
            }
            (_, Some(Operation::Amend { room, seq, amendment }), _, Some(event)) => {
                if trace {
                    println!(
                        "amendment at {}: {amendment:?} {seq} of {:?}",
                        stamp.time_ms,
                        self.messages[&(*room, *seq)]
                    );
                }
                counts.increment(self.amend((*room, *seq), &event.user, amendment));
            }
            (_, Some(Operation::Post { .. }), _, Some(event)) => self.inboxes.post(event, self.index),
            (Command::Leader(LeaderCommand::Escalate { seq, .. }), _, _, Some(event)) => {
                counts.increment(self.escalate(*seq, event)?);
            }
            (Command::Leader(LeaderCommand::Escalate { .. }), ..) => counts.increment("escalations discarded"),
            (Command::Leader(LeaderCommand::Trim { index }), ..) => self.inboxes.trimmed = *index,
            _ => {}
        }
        Ok(())
    }

    /// Applies a delivered notification. `event` is `None` if the servers considered it outdated.
    fn report(
        &mut self,
        number: usize,
        senders: &Senders,
        (stamp, notice): (&Stamp, &Notice<'_>),
        event: Option<&RoomEvent<'_>>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let notification = &senders.sent[number];
        let (site, is_tracked) = (notification.site, senders.sites[notification.site].is_fully_tracked());
        let delivered = self.delivered.entry(site).or_default();
        delivered.was_late |= stamp.time_ms >= notification.created_ms + REORDER_WINDOW_MS;
        let is_newest = number >= delivered.newest;
        let has_new_host = is_newest && is_tracked && notification.firing().any(|it| !delivered.hosts.contains(&it.0));
        let is_repeat =
            is_tracked && !delivered.was_late && notification.firing().all(|it| delivered.episodes.contains(&it));
        delivered.newest = delivered.newest.max(number);
        delivered.hosts.extend(notification.firing().map(|(host, _)| host));
        delivered.episodes.extend(notification.firing());
        if is_newest && notification.is_firing {
            self.model.firing_sites.insert(site);
        } else if is_newest && notification.truncated == 0 {
            self.model.firing_sites.remove(&site);
        }
        counts.add("notifications reordered", u64::from(!is_newest));
        counts.add("notifications truncated", u64::from(notification.truncated > 0));
        counts.add("notifications of large groups", u64::from(notification.listed.len() > 128));

        let Some(event) = event else {
            counts.increment("notifications outdated");
            ensure!(!has_new_host, "a new alert was not posted: {notification:?}");
            return Ok(());
        };
        let has_tag = |tag| notice.tags.split(',').any(|other| other == tag);
        ensure!(has_tag("firing") != has_tag("resolved"), "a report has the tags {}", notice.tags);
        let state =
            has_tag("firing").then_some(if has_tag("marked-done") { AlertState::Done } else { AlertState::Firing });
        ensure!(state == Some(AlertState::Firing) || !has_new_host, "a new alert is {state:?}: {notification:?}");
        self.messages.insert((event.room, event.seq), (site, state.is_some(), self.index));
        let hosts = notification.listed.iter().map(|(host, _)| *host).filter(|_| is_tracked).collect();
        let slot = (event.user.to_string(), notice.key.to_string());
        let message = Message { site, room: event.room, seq: event.seq, slot, state, hosts };
        // The servers can forget hosts that are no longer reported, so a repeat must match the alert's last message.
        let is_repeat =
            is_repeat && self.model.in_slot(&message).is_some_and(|it| it.is_certain && it.hosts == message.hosts);
        let is_new = self.model.post(message, self.replica.clock().age_ms)?;
        ensure!(!is_new || !is_repeat, "a repeat reopened an alert that was marked as done: {notification:?}");
        if state == Some(AlertState::Firing) && !is_repeat {
            self.inboxes.alert(event, self.index, is_new || has_new_host);
        }
        counts.increment(match state {
            None => "alerts resolved",
            Some(AlertState::Done) => "alerts repeated after they were done",
            Some(_) if is_new => "alerts opened",
            Some(_) => "alerts updated",
        });
        Ok(())
    }

    fn amend(&mut self, target: (RoomId, Seq), user: &str, amendment: &Amendment<'_>) -> &'static str {
        let (site, _, index) = self.messages[&target];
        if *amendment == Amendment::Settled {
            self.model.firing_sites.remove(&site);
        }
        // Retention removes the links between an alert and its earlier messages.
        if let Some(alert) = self.model.alert_of(target.0, target.1) {
            alert.is_certain &= index > self.inboxes.trimmed || alert.messages.last() == Some(&target.1);
        }
        self.model.amend(target, user, amendment, self.replica.clock().age_ms)
    }

    fn escalate(&mut self, seq: Seq, event: &RoomEvent<'_>) -> Result<&'static str, String> {
        ensure!(event.room == self.inboxes.rooms.public[0], "a room without an escalation posted {event:?}");
        let now = self.replica.clock().age_ms;
        let mut alerts = self.model.alerts.iter_mut().filter(|alert| alert.room == event.room);
        let alert = alerts.find(|alert| alert.messages.last() == Some(&seq)).ok_or("a closed alert was escalated")?;
        let is_due = alert.awaits_escalation() && now >= alert.untaken_at + ESCALATION_MS;
        ensure!(is_due || !alert.is_certain, "{alert:?} was escalated at the log age {now}");
        (alert.escalation, self.last_escalation) = (Some(event.seq), Some(event.seq));
        self.messages.insert((event.room, event.seq), (alert.site, false, self.index));
        self.inboxes.escalation(event, self.index);
        Ok(if alert.is_certain { "escalations checked" } else { "escalations of merged alerts" })
    }

    /// Checks that no escalation is overdue by more than `slack_ms` of log age. `0` requires that none is pending.
    pub fn check_escalations(&self, slack_ms: u64) -> Result<(), String> {
        let (room, now) = (self.inboxes.rooms.public[0], self.replica.clock().age_ms);
        let mut waiting =
            self.model.alerts.iter().filter(|it| it.room == room && it.is_certain && it.awaits_escalation());
        let overdue = waiting.find(|alert| slack_ms == 0 || now > alert.untaken_at + ESCALATION_MS + slack_ms);
        overdue.map_or(Ok(()), |alert| Err(format!("{alert:?} was not escalated by the log age {now}")))
    }

    /// Returns the site of each listed alert, and checks that its latest message says that it fires.
    pub fn sites_of(&self, list: &[OpenAlert]) -> Result<Vec<usize>, String> {
        let site = |alert: &OpenAlert| match self.messages.get(&(alert.room_id, alert.seq)) {
            Some(&(site, true, _)) => Ok(site),
            _ => Err(format!("the latest message of {alert:?} is not firing")),
        };
        list.iter().map(site).collect()
    }

    /// Checks that a list is correct at some position in the range `applied`.
    pub fn check_list(&self, list: &[OpenAlert], applied: (LogIndex, LogIndex)) -> Result<(), String> {
        let (sites, end) = (self.sites_of(list)?, |index| self.history.partition_point(|(at, _)| *at <= index));
        let models = &self.history[end(applied.0) - 1..end(applied.1)];
        let result = models.iter().map(|(_, model)| model.check_list(list, &sites)).reduce(Result::or);
        result.expect("a model").map_err(|text| format!("the list at entry {}: {text}", applied.1))
    }
}
