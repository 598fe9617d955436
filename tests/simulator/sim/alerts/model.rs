//! The reference model of the open alerts. It is based on the manual, and has two levels:
//!
//! - What the senders have reported determines which sites must have an open alert.
//! - The posted messages and the users' amendments determine each alert's identity, state, assignee and escalation.
//!
//! A site can have several alerts for a while, if a notification that connects them is delayed.

use std::collections::BTreeSet;

use syncnet::model::{AlertState, Amendment, OpenAlert};
use syncnet::types::{RoomId, Seq};

use super::escalation::Policy;
use crate::sim::tolerances::{Tolerance, tolerate};

/// An alert that its source has not resolved.
#[derive(Clone, Debug, PartialEq)]
pub struct Alert {
    pub site: usize,
    pub room: RoomId,
    /// The author and the replacement key.
    pub slot: (String, String),
    pub messages: Vec<Seq>,
    /// `None` if a user has marked the alert as done, and the source has not repeated it.
    pub state: Option<AlertState>,
    pub assignee: Option<String>,
    /// Whether it has become worse since it was taken.
    pub has_worsened: bool,
    /// Whether its assignee has gone off call, so that its next firing message makes it unanswered.
    pub has_take_ended: bool,
    /// Whether its assignee has gone off call since taking it, even if it was unanswered then.
    pub is_handed_over: bool,
    /// The log age at which the alert was opened or last released.
    pub untaken_at: u64,
    /// The escalations since then, and the log age of the last one.
    pub escalations: Vec<Seq>,
    pub escalated_at: u64,
    /// The escalations before `untaken_at`, through which it can still be answered from feature level 10 on.
    pub former_escalations: Vec<Seq>,
    /// The hosts that the latest message names.
    pub hosts: BTreeSet<u64>,
    /// Those of them that fire, with their start times.
    pub episodes: BTreeSet<(u64, u64)>,
    /// False if the alert may have been merged with another one of its site. Only the site is checked then.
    pub is_certain: bool,
}

/// A message about an alert group, or from a monitor, which counts as a site without hosts.
pub struct Message {
    pub site: usize,
    pub room: RoomId,
    pub seq: Seq,
    pub slot: (String, String),
    /// `None` if the message says that the group is resolved.
    pub state: Option<AlertState>,
    /// The hosts that it names. Empty if the servers do not track all of them.
    pub hosts: BTreeSet<u64>,
    pub episodes: BTreeSet<(u64, u64)>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Model {
    pub alerts: Vec<Alert>,
    /// The sites whose newest delivered notification is firing, unless a user has marked them as done since.
    pub firing_sites: BTreeSet<usize>,
    pub has_level_10: bool,
}

impl Alert {
    pub fn is_active(&self) -> bool {
        matches!(self.state, Some(AlertState::Firing | AlertState::Taken))
    }

    /// Leaves all but the site unchecked from now on.
    pub fn stop_checking(&mut self) {
        if std::mem::take(&mut self.is_certain) {
            tolerate(Tolerance::MergedAlertUnchecked);
        }
    }

    pub fn restart_escalation(&mut self, now: u64, has_level_10: bool) {
        self.untaken_at = now;
        self.former_escalations.append(&mut self.escalations);
        self.former_escalations.retain(|_| has_level_10);
    }

    pub fn escalation_due(&self, policy: Policy) -> Option<u64> {
        let due = policy.due_at(self.escalations.len(), self.untaken_at, self.escalated_at);
        due.filter(|_| self.state == Some(AlertState::Firing) || self.has_worsened)
    }

    fn matches(&self, listed: &OpenAlert) -> bool {
        (self.room, self.messages[0], self.messages.last()) == (listed.room_id, listed.first_seq, Some(&listed.seq))
            && (self.state, &self.assignee) == (Some(listed.state), &listed.assignee)
            && (self.messages.len(), !self.escalations.is_empty()) == (listed.count as usize, listed.escalated)
    }
}

impl Model {
    pub fn in_slot(&self, message: &Message) -> Option<&Alert> {
        self.alerts.iter().find(|alert| alert.room == message.room && alert.slot == message.slot)
    }

    /// Applies a message at the log age `now`. Returns whether it opens an alert.
    pub fn post(&mut self, message: Message, now: u64) -> Result<bool, String> {
        let Message { site, room, seq, slot, state, hosts, episodes } = message;
        let previous = self.alerts.extract_if(.., |alert| alert.room == room && alert.slot == slot).next();
        if let Some(other) = previous.as_ref().filter(|alert| alert.site != site && alert.is_certain) {
            return Err(format!("a message of site {site} replaced {other:?}"));
        }
        let is_repeat = state == Some(AlertState::Done);
        let previous = previous.filter(|alert| alert.site == site);
        let was_done = previous.as_ref().is_some_and(|alert| !alert.is_active() || !alert.is_certain);
        ensure!(was_done || !is_repeat, "a message of site {site} is tagged as done, but continues {previous:?}");
        let is_certain = previous.as_ref().is_none_or(|alert| alert.is_certain);
        let previous = previous.filter(|alert| alert.is_active() || is_repeat);
        let is_new = previous.is_none() && is_certain;
        let (messages, assignee, escalations) = Default::default();
        let mut alert = previous.unwrap_or(Alert {
            site,
            room,
            slot,
            messages,
            state,
            assignee,
            has_worsened: false,
            has_take_ended: false,
            is_handed_over: false,
            former_escalations: Vec::new(),
            untaken_at: now,
            escalations,
            escalated_at: 0,
            hosts: BTreeSet::new(),
            episodes: BTreeSet::new(),
            is_certain,
        });
        alert.messages.push(seq);
        (alert.hosts, alert.episodes) = (hosts, episodes);
        self.merge_into(&mut alert);
        if state.is_some() {
            alert.state = if alert.assignee.is_some() && !is_repeat { Some(AlertState::Taken) } else { state };
            self.alerts.push(alert);
        }
        Ok(is_new && state.is_some())
    }

    /// Handles the other alerts of a site that has a new message. Those that share a host with it are the same alert.
    fn merge_into(&mut self, alert: &mut Alert) {
        let (site, hosts) = (alert.site, &alert.hosts);
        let is_same = |other: &mut Alert| other.site == site && other.is_certain && !other.hosts.is_disjoint(hosts);
        let merged: Vec<_> = self.alerts.extract_if(.., is_same).filter(Alert::is_active).collect();
        alert.has_take_ended |= alert.assignee.is_none() && merged.iter().any(|other| other.has_take_ended);
        alert.is_handed_over |= alert.assignee.is_none() && merged.iter().any(|other| other.is_handed_over);
        let mut assignees: BTreeSet<_> = merged.into_iter().filter_map(|other| other.assignee).collect();
        let mut is_ambiguous = assignees.len() > 1;
        for other in self.alerts.iter_mut().filter(|other| other.site == site) {
            is_ambiguous |= other.assignee.is_some() && (other.is_active() || !other.is_certain);
            other.stop_checking();
        }
        if alert.assignee.is_none() {
            alert.assignee = assignees.pop_first();
            if is_ambiguous {
                alert.stop_checking();
            }
        }
    }

    /// Returns the listed alert that a message belongs to.
    pub fn alert_of(&mut self, room: RoomId, seq: Seq) -> Option<&mut Alert> {
        let mut alerts = self.alerts.iter_mut().filter(|alert| alert.room == room && alert.state.is_some());
        alerts.find(|it| [&it.messages, &it.escalations, &it.former_escalations].iter().any(|all| all.contains(&seq)))
    }

    /// Ends the takes of users who have gone off call in a room.
    pub fn end_takes(&mut self, room: RoomId, users: &[&str]) {
        for alert in self.alerts.iter_mut().filter(|it| self.has_level_10 && it.room == room) {
            let is_theirs = alert.assignee.as_deref().is_some_and(|user| users.contains(&user));
            let is_theirs = is_theirs && alert.state == Some(AlertState::Taken);
            alert.is_handed_over |= is_theirs;
            alert.has_take_ended |= is_theirs && !alert.has_worsened;
        }
    }

    /// Applies an amendment. Returns the name of the coverage counter to increment.
    pub fn amend(
        &mut self,
        (room, seq): (RoomId, Seq),
        user: &str,
        amendment: &Amendment<'_>,
        now: u64,
    ) -> &'static str {
        let has_level_10 = self.has_level_10;
        let Some(alert) = self.alert_of(room, seq) else { return "amendments without an effect" };
        let (state, assignee, counter) = match amendment {
            Amendment::Taken => (Some(AlertState::Taken), Some(user), "alerts taken"),
            Amendment::Settled => (None, Some(user), "alerts marked as done"),
            Amendment::Released if alert.assignee.is_some() => {
                alert.restart_escalation(now, has_level_10);
                (Some(AlertState::Firing), None, "alerts released")
            }
            _ => return "amendments without an effect",
        };
        (alert.state, alert.assignee) = (state, assignee.map(str::to_string));
        (alert.has_worsened, alert.has_take_ended, alert.is_handed_over) = (false, false, false);
        counter
    }

    /// Applies an attempt to reopen the alert whose latest message is `seq`. Only one that was marked as done accepts it.
    pub fn reopen(&mut self, (room, seq): (RoomId, Seq), is_accepted: bool, now: u64) -> Result<&'static str, String> {
        let alert = self.alerts.iter_mut().find(|it| it.room == room && it.messages.last() == Some(&seq));
        let is_correct = alert.as_ref().map_or(!is_accepted, |it| !it.is_certain || it.is_active() != is_accepted);
        ensure!(is_correct, "reopening {alert:?} was accepted: {is_accepted}");
        let Some(alert) = alert.filter(|_| is_accepted) else { return Ok("amendments without an effect") };
        (alert.state, alert.assignee) = (Some(AlertState::Firing), None);
        alert.restart_escalation(now, self.has_level_10);
        Ok("alerts reopened")
    }

    /// Checks a server's list. `sites` has the site of each listed alert.
    pub fn check_list(&self, list: &[OpenAlert], sites: &[usize]) -> Result<(), String> {
        if let Some(site) = self.firing_sites.iter().find(|site| !sites.contains(site)) {
            return Err(format!("site {site} is firing, but has no open alert"));
        }
        for alert in self.alerts.iter().filter(|alert| alert.is_certain && alert.state.is_some()) {
            let listed = || list.iter().zip(sites).filter(|(_, site)| **site == alert.site).collect::<Vec<_>>();
            ensure!(list.iter().any(|listed| alert.matches(listed)), "expected {alert:?}, but found {:?}", listed());
        }
        for (listed, site) in list.iter().zip(sites) {
            let may_be = |alert: &Alert| alert.matches(listed) || (!alert.is_certain && alert.slot.1 == listed.key);
            ensure!(self.alerts.iter().any(|alert| alert.site == *site && may_be(alert)), "unexpected {listed:?}");
        }
        Ok(())
    }
}
