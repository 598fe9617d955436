//! Follows the committed log, feeds the reference models, and keeps the model of the alerts for every log position.
//!
//! A replica of the real state machine supplies only the result and the log age of each command.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{Command, LeaderCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{
    AlertChange, ClusterNotice, MonitorChange, PingSignal, has_latest_notified, open_alert, worsened_at,
};
use syncnet::model::{AlertState, Amendment, ErrorCode, Notice, OpenAlert, Operation, Outcome, RoomEvent};
use syncnet::protocol::wire::entry;
use syncnet::types::{ClientSeq, FeatureLevel, LogIndex, RoomId, Seq, SessionId};

use super::USERS;
use super::alertmanager::{Muting, Notification, Site};
use super::delivered::{Arrival, Delivered, Evidence};
use super::escalation::Policy;
use super::inboxes::Inboxes;
use super::jobs::{JOBS, Monitor, PUNCTUAL};
use super::model::{Alert, Message, Model};
use super::refires::Refires;
use super::users::{Rooms, Targets};
use super::webhooks::LINK_PREFIX;
use crate::sim::coverage::Coverage;
use crate::sim::tolerances::{Tolerance, tolerate};

/// How much log age may pass between the due time of an escalation or a notice and its message. The leader proposes it again if the
/// alert changes meanwhile, and a hung disk can delay that.
pub const TIMER_SLACK_MS: u64 = 5_000;
/// The log age advances in steps of up to this length.
const AGE_STEP_MS: u64 = 1_000;
/// A start time that is later by more than this is another occurrence.
const TIME_TOLERANCE_MS: u64 = 60_000;
/// The monitors count as the sites from this number on.
pub const FIRST_JOB_SITE: usize = 100;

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
    pub targets: Targets,
    pub monitors: [Monitor; JOBS.len()],
    /// Whether the punctual job has stopped, so that it may have an alert.
    pub has_punctual_stopped: bool,
    policy: Policy,
    refires: Refires,
    /// The room and slot of each superseded alert whose message has not been closed, and since when.
    superseded: BTreeMap<(RoomId, (String, String)), u64>,
    /// The same for alerts that may have been merged instead.
    may_close: BTreeSet<(RoomId, (String, String))>,
    history: Vec<(LogIndex, Model)>,
    replica: State,
    operations: BTreeSet<(SessionId, ClientSeq)>,
    delivered: BTreeMap<usize, Delivered>,
    /// The site of each report and escalation, whether it is a firing report, and its log index.
    messages: BTreeMap<(RoomId, Seq), (usize, bool, LogIndex)>,
}

impl Checker {
    pub fn new(rooms: Rooms, policy: Policy, set_up_at: LogIndex) -> Checker {
        let history = vec![(LogIndex(0), Model::default())];
        let mut checker = Checker { history, policy, set_up_at, replica: State::new(), ..Checker::default() };
        checker.inboxes.rooms = rooms;
        checker
    }

    /// Returns whether the servers have enough information to tell when a site is resolved.
    pub fn is_decidable(&self, number: usize, site: &Site) -> bool {
        site.max_alerts.is_none()
            && site.muting == Muting::Never
            && self.delivered.get(&number).is_none_or(|delivered| !delivered.was_late)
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
            result.and_then(|()| self.check_punctuality()).map_err(|text| format!("entry {}: {text}", entry.index))?;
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
        self.inboxes.has_paging = self.replica.level() >= FeatureLevel(9);
        self.model.has_level_10 = self.replica.level() >= FeatureLevel(10);
        let event = applied.items.iter().find_map(|place| command.event(stamp, *place));
        let is_returned = matches!(applied.result, Reply::Act { seq, fate: OperationStatus::Gap { expected }, .. } if seq == expected);
        let outcome = match &applied.result {
            Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) } => {
                self.operations.insert((*session, *seq)).then_some(outcome)
            }
            _ => None,
        };
        match (
            syncnet::internals::bare(command),
            command.operation().map(|operation| syncnet::internals::unnamed(&operation.act)),
            outcome,
            &event,
        ) {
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
            (_, Some(Operation::Amend { room, seq, amendment: Amendment::Reopened }), Some(outcome), _) => {
                if trace {
                    println!(
                        "reopening at {}: {outcome:?} {seq} of {:?}",
                        stamp.time_ms,
                        self.messages[&(*room, *seq)]
                    );
                }
                // Admission names the alert's latest message, unless its server lags behind.
                let alert = self.model.alerts.iter().find(|it| it.room == *room && it.messages.contains(seq));
                let latest = alert.and_then(|it| it.messages.last()).unwrap_or(seq);
                let is_retained = latest == seq || self.messages[&(*room, *seq)].2 > self.inboxes.trimmed;
                if *outcome == Outcome::Done || (*outcome == Outcome::Refused(ErrorCode::CannotReopen) && is_retained) {
                    counts.increment(self.model.reopen(
                        (*room, *latest),
                        event.is_some(),
                        self.replica.clock().age_ms,
                    )?);
                }
            }
            (_, Some(Operation::Ping { ping, .. }), None, _) if is_returned => {
                let monitor = &self.monitors[job_named(&ping.monitor.shown)];
                ensure!(monitor.has_schedule(), "{ping:?} must be admitted again without cause: {monitor:?}");
            }
            (_, Some(Operation::Ping { ping, .. }), Some(Outcome::Done), _) => {
                ensure!(event.is_none(), "a ping posted {event:?}");
                let job = job_named(&ping.monitor.shown);
                let has_alert = self.has_alert(job);
                self.monitors[job].ping(job, ping, has_alert, self.replica.clock().age_ms)?;
                if self.model.alerts.iter().any(|it| it.site == FIRST_JOB_SITE + job && it.has_take_ended) {
                    self.monitors[job].repeat_failure(ping, self.replica.clock().age_ms);
                }
                counts.increment("pings applied");
                let is_overlapping = ping.signal == PingSignal::Success && self.monitors[job].has_unfinished_run();
                counts.add("successes beside an unfinished run", u64::from(is_overlapping));
            }
            (_, Some(Operation::ConfigureAlerts { change, .. }), _, Some(event)) => self.configure(change, event)?,
            (Command::Leader(LeaderCommand::Notice(notice)), _, _, Some(_))
                if notice.key.is_empty() && notice.user == "job monitor" =>
            {
                let job =
                    JOBS.iter().position(|job| notice.text.contains(job)).ok_or("an announcement names no job")?;
                self.monitors[job].announce(self.replica.clock().age_ms)?;
                counts.increment("schedules announced");
            }
            // The audit log repeats changes of a room's policy and a moderator's amendments, which must notify no one.
            (Command::Leader(LeaderCommand::Notice(notice)), ..) if notice.user == "account changes" => {
                let is_audit_entry = ["changed the room", "as a moderator"].iter().any(|it| notice.text.contains(it));
                ensure!(is_audit_entry, "{notice:?} has no cause");
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _, _, Some(event)) if notice.key.is_empty() => {
                let number = notice.text.split_once(LINK_PREFIX).and_then(|(_, number)| number.parse().ok());
                let number: usize = number.ok_or("a warning has lost its link")?;
                self.inboxes.post(event, self.index);
                counts.increment(self.refires.warn(senders.sent[number].site, self.replica.clock().age_ms)?);
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _, _, Some(event)) => {
                counts.increment(self.cluster_notice(notice, event)?);
            }
            (Command::Leader(LeaderCommand::Notice(_)), ..) => counts.increment("notices discarded"),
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
        let now = self.replica.clock().age_ms;
        let arrival = Arrival {
            number,
            time_ms: stamp.time_ms,
            age_ms: now,
            is_posted: event.is_some(),
            is_below_level_10: self.replica.level() < FeatureLevel(10),
        };
        let Evidence {
            is_newest,
            has_new_host,
            is_repeat,
            may_confirm_return,
            is_all_new,
            must_resolve,
            omits_firing,
            requires_alert,
        } = self.delivered.entry(site).or_default().record(&senders.sites[site], notification, &arrival);
        if requires_alert == Some(true) {
            self.model.firing_sites.insert(site);
        } else if requires_alert == Some(false) {
            self.model.firing_sites.remove(&site);
        }
        counts.add("notifications reordered", u64::from(!is_newest));
        counts.add("notifications truncated", u64::from(notification.truncated > 0));
        counts.add("notifications of large groups", u64::from(notification.listed.len() > 128));

        let has_alert = self.model.alerts.iter().any(|alert| alert.site == site);
        self.refires.report(notification, event.is_some(), has_alert, now);
        let Some(event) = event else {
            counts.increment("notifications outdated");
            ensure!(!has_new_host && !must_resolve, "a change was not posted: {notification:?}");
            return Ok(());
        };
        let has_tag = |tag| notice.tags.split(',').any(|other| other == tag);
        ensure!(has_tag("firing") != has_tag("resolved"), "a report has the tags {}", notice.tags);
        let state =
            has_tag("firing").then_some(if has_tag("marked-done") { AlertState::Done } else { AlertState::Firing });
        ensure!(state == Some(AlertState::Firing) || !has_new_host, "a new alert is {state:?}: {notification:?}");
        ensure!(state.is_none() || !must_resolve, "an unreported alert keeps its group open: {notification:?}");
        counts.add("groups resolved despite unreported alerts", u64::from(must_resolve && omits_firing));
        self.messages.insert((event.room, event.seq), (site, state.is_some(), self.index));
        let hosts = notification.listed.iter().map(|(host, _)| *host).filter(|_| is_tracked).collect();
        let slot = (event.user.to_string(), notice.key.to_string());
        let message = Message {
            site,
            room: event.room,
            seq: event.seq,
            slot,
            state,
            hosts,
            episodes: notification.firing().collect(),
        };
        self.check_incident(&message, is_all_new, counts)?;
        // The servers can forget hosts that are no longer reported, so a repeat must match the alert's last message.
        // If that one was delayed and shows a silenced host as resolved, the end of the silence may notify.
        let is_same = |it: &Alert| {
            it.hosts == message.hosts
                && (senders.sites[site].muting == Muting::Never || message.episodes.is_subset(&it.episodes))
        };
        let repeated = self.model.in_slot(&message).filter(|it| is_repeat && it.is_certain);
        let is_second_copy = |it: &Alert| {
            senders.sites[site].muting != Muting::Never
                && has_latest_notified(&self.replica, it.room, it.messages[0])
                && self.tolerates_second_copy(site)
        };
        let lapses = state == Some(AlertState::Firing)
            && self.model.in_slot(&message).is_some_and(|it| it.has_take_ended && it.is_certain);
        let is_repeat = repeated.is_some_and(|it| is_same(it) && !may_confirm_return && !is_second_copy(it)) && !lapses;
        if repeated.is_some() && !is_repeat && !lapses && state == Some(AlertState::Firing) {
            tolerate(Tolerance::RepeatNotifies);
        }
        let is_new = self.model.post(message, now)?;
        ensure!(!is_new || !is_repeat, "a repeat reopened an alert that was marked as done: {notification:?}");
        counts.add("takes lapsed", lapses.into());
        self.check_worsening(event, (has_new_host, is_repeat), counts)?;
        if state == Some(AlertState::Firing) && !is_repeat {
            self.inboxes.alert((event, self.model.alerts.last()), self.index, is_new || has_new_host || lapses);
        }
        counts.increment(match state {
            None => "alerts resolved",
            Some(AlertState::Done) => "alerts repeated after they were done",
            Some(_) if is_new => "alerts opened",
            Some(_) => "alerts updated",
        });
        Ok(())
    }

    fn tolerates_second_copy(&self, site: usize) -> bool {
        self.replica.level() < FeatureLevel(10)
            && self.delivered[&site].was_reordered
            && tolerate(Tolerance::SecondCopyNotifies)
    }

    /// A new host or an ended take must make a taken alert unanswered, and a repeat must not. The servers decide on the other updates.
    fn check_worsening(
        &mut self,
        event: &RoomEvent<'_>,
        (has_new_host, is_repeat): (bool, bool),
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let has_level_10 = self.model.has_level_10;
        let taken = self.model.alert_of(event.room, event.seq).filter(|it| it.assignee.is_some() && !it.has_worsened);
        let Some(alert) = taken.filter(|it| it.is_certain && self.inboxes.has_paging) else { return Ok(()) };
        let at = worsened_at(&self.replica, alert.room, alert.messages[0]);
        alert.has_worsened = at.is_some();
        let has_new_host = std::mem::take(&mut alert.has_take_ended) || has_new_host;
        ensure!(
            if alert.has_worsened { !is_repeat } else { !has_new_host },
            "a take covers the wrong updates: {alert:?}"
        );
        if let Some(now) = at.filter(|at| *at == self.replica.clock().age_ms) {
            alert.restart_escalation(now, has_level_10);
            counts.increment("taken alerts worsened");
        }
        Ok(())
    }

    /// Checks whether a message continues the site's open alert or supersedes it. See [`Evidence::is_all_new`].
    fn check_incident(&mut self, message: &Message, is_all_new: bool, counts: &mut Coverage) -> Result<(), String> {
        if let Some(alert) = self.model.in_slot(message) {
            let has_restarted = |(host, start): &(u64, u64)| {
                message.episodes.iter().any(|(other, later)| other == host && *later > start + TIME_TOLERANCE_MS)
            };
            let is_over = !alert.episodes.is_empty() && alert.episodes.iter().all(has_restarted);
            ensure!(
                !(is_all_new && is_over && alert.is_active() && alert.is_certain),
                "a new incident continues {alert:?}"
            );
        }
        let continues = self.model.in_slot(message).is_some_and(|it| it.site == message.site);
        let is_gone = |it: &Alert| {
            it.site == message.site
                && it.slot != message.slot
                && (it.state.is_some() || !it.is_certain)
                && !self.is_open(it)
        };
        let (gone, now) =
            (Vec::from_iter(self.model.alerts.iter().filter(|it| is_gone(it)).cloned()), self.replica.clock().age_ms);
        // Alerts that are merged into the continued one leave the model when it gets the message. One that was marked as
        // done is not open either, but the servers keep it.
        self.model.alerts.retain(|it| continues || it.state.is_none() || !gone.contains(it));
        for alert in gone {
            if !alert.is_certain {
                self.may_close.insert((alert.room, alert.slot));
                continue;
            }
            if continues {
                counts.increment("alerts merged");
                self.superseded.insert((alert.room, alert.slot), now);
                continue;
            }
            let is_new = message.state == Some(AlertState::Firing)
                && (alert.episodes.is_disjoint(&message.episodes)
                    || (self.delivered[&message.site].was_late && self.tolerates_second_copy(message.site)));
            ensure!(is_new, "a message with {:?} superseded {alert:?}", message.episodes);
            counts.increment(if alert.assignee.is_some() {
                "taken alerts superseded"
            } else {
                "other alerts superseded"
            });
            self.superseded.insert((alert.room, alert.slot), now);
        }
        Ok(())
    }

    /// Returns whether the servers list an alert. One that is not certain may have begun with an earlier message of its site.
    fn is_open(&self, alert: &Alert) -> bool {
        let latest_of = |first: Seq| open_alert(&self.replica, alert.room, first).map(|(latest, _)| latest);
        let mut earlier = self.messages.range((alert.room, Seq(0))..(alert.room, alert.messages[0]));
        latest_of(alert.messages[0]).is_some()
            || (!alert.is_certain && earlier.any(|((_, first), _)| latest_of(*first) == alert.messages.last().copied()))
    }

    fn has_alert(&self, job: usize) -> bool {
        self.model.alerts.iter().any(|it| it.site == FIRST_JOB_SITE + job && it.state.is_some())
    }

    fn configure(&mut self, change: &AlertChange, event: &RoomEvent<'_>) -> Result<(), String> {
        let now = self.replica.clock().age_ms;
        match change {
            AlertChange::OnCall(users) => {
                let users = (0..USERS.len()).filter(|user| users.iter().any(|name| *name.shown == *USERS[*user]));
                let users = Vec::from_iter(users);
                let former = self.inboxes.on_call.iter().filter(|user| !users.contains(user));
                self.model.end_takes(event.room, &Vec::from_iter(former.map(|user| USERS[*user])));
                self.inboxes.set_on_call(users, event, self.index);
            }
            AlertChange::Monitor(name, MonitorChange::Resume) | AlertChange::ResumeMonitor(name, _) => {
                let job = job_named(&name.shown);
                let next = if let AlertChange::ResumeMonitor(_, next) = change { Some(*next) } else { None };
                let has_alert = self.has_alert(job);
                self.monitors[job].resume(job, next, has_alert, now)?;
            }
            AlertChange::Monitor(name, change) => self.monitors[job_named(&name.shown)].stop(*change, now),
            AlertChange::MonitorCron { name, schedule, next, .. } => {
                let job = job_named(&name.shown);
                self.monitors[job].set_schedule(job, Some(schedule), *next, now)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn cluster_notice(&mut self, notice: &ClusterNotice, event: &RoomEvent<'_>) -> Result<&'static str, String> {
        let (room, slot, now) = (event.room, (notice.user.clone(), notice.key.clone()), self.replica.clock().age_ms);
        let Some(job) = notice.key.strip_prefix("monitor-").map(job_named) else {
            let message = (room, slot);
            let is_due = self.superseded.remove(&message).is_some() || self.may_close.remove(&message);
            ensure!(is_due && !notice.is_firing, "{notice:?} closes no superseded alert");
            return Ok("superseded messages closed");
        };
        ensure!(job != PUNCTUAL || self.has_punctual_stopped, "a punctual job has an alert");
        let counter = self.monitors[job].post(notice.is_firing, &notice.text, now)?;
        let (site, state) = (FIRST_JOB_SITE + job, notice.is_firing.then_some(AlertState::Firing));
        self.messages.insert((room, event.seq), (site, notice.is_firing, self.index));
        let (hosts, episodes) = Default::default();
        let is_certain = self.model.alerts.iter().all(|alert| alert.site != site || alert.is_certain);
        let is_new = self.model.post(Message { site, room, seq: event.seq, slot, state, hosts, episodes }, now)?;
        if notice.is_firing {
            let lapses = self.model.alerts.last().is_some_and(|it| it.has_take_ended);
            self.check_worsening(event, (false, false), &mut Coverage::default())?;
            self.model.firing_sites.insert(site);
            self.inboxes.alert((event, self.model.alerts.last()), self.index, is_new || lapses);
            // A user can reopen the previous alert while a notice is in flight.
            ensure!(
                is_new || !is_certain || counter == "failures repeated" || self.targets.last_done.is_some(),
                "{notice:?} opened no alert"
            );
        } else {
            self.model.firing_sites.remove(&site);
        }
        Ok(counter)
    }

    fn amend(&mut self, target: (RoomId, Seq), user: &str, amendment: &Amendment<'_>) -> &'static str {
        let (site, _, index) = self.messages[&target];
        if *amendment == Amendment::Settled {
            self.model.firing_sites.remove(&site);
            self.targets.last_done = Some(target);
        }
        // Retention removes the links between an alert and its earlier messages.
        if let Some(alert) = self.model.alert_of(target.0, target.1)
            && index <= self.inboxes.trimmed
            && alert.messages.last() != Some(&target.1)
        {
            alert.stop_checking();
        }
        self.model.amend(target, user, amendment, self.replica.clock().age_ms)
    }

    fn escalate(&mut self, seq: Seq, event: &RoomEvent<'_>) -> Result<&'static str, String> {
        ensure!(event.room == self.inboxes.rooms.public[0], "a room without an escalation posted {event:?}");
        let now = self.replica.clock().age_ms;
        let mut alerts = self.model.alerts.iter_mut().filter(|alert| alert.room == event.room);
        let alert = alerts.find(|alert| alert.messages.last() == Some(&seq)).ok_or("a closed alert was escalated")?;
        let text = event.what.text().unwrap_or_default();
        let seconds = Policy::stated_ms(alert.escalations.len()) / 1000;
        let is_due =
            alert.escalation_due(self.policy).is_some_and(|at| at <= now) && text.contains(&format!(" for {seconds}s"));
        ensure!(is_due || !alert.is_certain, "{alert:?} was escalated at the log age {now}: {text}");
        alert.escalations.push(event.seq);
        alert.escalated_at = now;
        self.targets.escalations.push(event.seq);
        self.messages.insert((event.room, event.seq), (alert.site, false, self.index));
        self.inboxes.escalation(&Policy::users(text, &self.inboxes.on_call), event, self.index);
        Ok(match alert.escalations.len() {
            _ if !alert.is_certain => "escalations of merged alerts",
            1 => "escalations checked",
            2 => "second escalation steps checked",
            _ => "repeated escalations checked",
        })
    }

    fn check_punctuality(&self) -> Result<(), String> {
        self.check_timers(Some(AGE_STEP_MS)).or_else(|_| {
            tolerate(Tolerance::LateTimer);
            self.check_timers(Some(TIMER_SLACK_MS))
        })
    }

    /// Checks that no escalation or notice is overdue by more than `slack_ms` of log age. `None` requires that none is
    /// pending, except for the punctual job's.
    pub fn check_timers(&self, slack_ms: Option<u64>) -> Result<(), String> {
        let (room, now) = (self.inboxes.rooms.public[0], self.replica.clock().age_ms);
        let is_overdue = |due: Option<u64>| due.is_some_and(|at| slack_ms.is_none_or(|slack_ms| now > at + slack_ms));
        for alert in self.model.alerts.iter().filter(|it| it.room == room && it.is_certain) {
            ensure!(!is_overdue(alert.escalation_due(self.policy)), "{alert:?} was not escalated by the log age {now}");
        }
        for (job, monitor) in self.monitors.iter().enumerate().filter(|(job, _)| *job != PUNCTUAL || slack_ms.is_some())
        {
            ensure!(
                !is_overdue(monitor.due_at()),
                "the monitor of job {job} has not posted by the log age {now}: {monitor:?}"
            );
        }
        self.refires.check_timers(now, slack_ms.unwrap_or(TIMER_SLACK_MS))?;
        let open = self.superseded.iter().find(|(_, at)| is_overdue(Some(**at)));
        open.map_or(Ok(()), |message| Err(format!("the superseded message {message:?} still fires")))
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

fn job_named(name: &str) -> usize {
    JOBS.iter().position(|job| *job == name).expect("the name of a job")
}
