//! Compares the servers' wall clocks, so that a wrong one neither stamps entries nor expires anything.
//!
//! The leader's clock counts, unless a majority of the voters disagrees with it. The node replaces the wall time of every
//! input with [`Clocks::correct`], so no other feature sees this machine's clock. Nothing waits for a reading: a probe is
//! the first frame on a link, so its response precedes any vote.

mod log_time;
mod readings;
mod vote;

pub(in crate::node) use log_time::check_time_reset;

use std::collections::BTreeMap;

use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{MemberRole, Problem, Severity};
use crate::node::{Context, Effect, LogLevel, View};
use crate::protocol::wire::clocks::ClockMessage;
use crate::protocol::wire::peer::{COMPARES_CLOCKS, PeerMessage};
use crate::types::{Now, ServerId, Tick};
use readings::Readings;
use vote::{Vote, agree};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Clocks {
    /// This machine's clocks at the last input.
    local: Now,
    readings: Readings,
    next_probe: Tick,
    /// Since when each connected member's clock has differed from the one that counts.
    skewed_since: BTreeMap<ServerId, Tick>,
    problems: Vec<Problem>,
}

impl Clocks {
    pub fn new(local: Now) -> Clocks {
        Clocks { local, ..Clocks::default() }
    }

    /// Records this machine's time, and sets the view's.
    pub fn set_time(&mut self, view: &mut View, local: Now) {
        self.local = local;
        view.now = self.correct(view, local);
    }

    /// Returns `local`, with the wall time of the clock that counts if this machine's differs from that.
    pub fn correct(&self, view: &View, local: Now) -> Now {
        if self.readings.all(local.tick).all(|other_ms| agree(local.wall_ms, other_ms)) {
            return local;
        }
        let vote = self.vote(view, local);
        let wall_ms = self.reference_ms(view, &vote, local);
        if agree(local.wall_ms, wall_ms) && !vote.rejects(local.wall_ms) { local } else { Now { wall_ms, ..local } }
    }

    fn clock_of(&self, view: &View, server: ServerId, local: Now) -> Option<u64> {
        if server == view.me { Some(local.wall_ms) } else { self.readings.get(server, local.tick) }
    }

    fn vote(&self, view: &View, local: Now) -> Vote {
        let voters = view.roles().filter(|(_, role)| *role == MemberRole::Voter);
        Vote::new(voters.map(|(server, _)| self.clock_of(view, server, local)))
    }

    /// Returns the clock that counts.
    fn reference_ms(&self, view: &View, vote: &Vote, local: Now) -> u64 {
        let leader = view.cluster.leader().and_then(|leader| self.clock_of(view, leader, local));
        let leader_ms = leader.unwrap_or(local.wall_ms);
        let replacement = if vote.rejects(leader_ms) {
            vote.winner()
        } else if vote.may_reject(leader_ms) && local.tick.since(view.started) < limits::CLOCK_STARTUP_GRACE {
            // The deciding voter may be about to start. A time that is too early is over with the next entry, whereas one
            // that is too late stays in the log.
            vote.earliest_from(view.state.clock().time_ms.saturating_sub(limits::LOG_TIME_LEAD_MAX.as_ms()))
        } else {
            None
        };
        replacement.unwrap_or(leader_ms)
    }

    /// Asks a peer for its clock, unless its release does not know the message.
    pub fn probe(cx: &mut Context<'_>, peer: ServerId) {
        if compares_clocks(cx, peer) {
            let probe = start_probe(cx, peer);
            cx.output.emit(probe);
        }
    }

    pub fn on_message(&mut self, cx: &mut Context<'_>, from: ServerId, message: ClockMessage) {
        match message {
            ClockMessage::Probe { sent_us } | ClockMessage::DistantProbe { sent_us, .. } => {
                let others = self.readings.direct(self.local.tick).filter(|(server, ..)| *server != from).collect();
                let response = ClockMessage::Response { sent_us, wall_ms: self.local.wall_ms, others };
                cx.output.emit(Effect::Peer(from, PeerMessage::Clock(response)));
            }
            ClockMessage::Response { sent_us, wall_ms, others } => {
                cx.record_probe_response(from, Tick(sent_us));
                self.readings.record(from, wall_ms, None, Tick(sent_us), self.local);
                for (server, wall_ms, age) in others.into_iter().take(limits::PEERS_MAX) {
                    self.readings.record(server, wall_ms, Some(age), Tick(sent_us), self.local);
                }
            }
        }
    }

    /// Sets the view's time again, because a reading or a new leader may have changed which clock counts.
    pub fn refresh(&self, view: &mut View) {
        view.now = self.correct(view, self.local);
        let leader = view.cluster.leader().filter(|leader| compares_clocks(view, *leader));
        view.awaits_leader_clock = leader.is_some_and(|leader| self.clock_of(view, leader, self.local).is_none());
    }

    /// Probes the peers and looks for problems, if that is due. It needs no timer, because heartbeats wake the node.
    pub fn update(&mut self, cx: &mut Context<'_>) {
        let now = cx.now.tick;
        if now < self.next_probe {
            return;
        }
        self.next_probe = now.after(limits::CLOCK_PROBE_INTERVAL);
        self.readings.expire(now);
        Vec::from_iter(cx.cluster.links()).into_iter().for_each(|peer| Clocks::probe(cx, peer));
        let mut problems = self.track_skew(cx);
        problems.extend(log_time::future_log_time(cx).map(log_time::problem));
        for new in &problems {
            if !self.problems.iter().any(|old| (&old.code, &old.servers) == (&new.code, &new.servers)) {
                cx.output.log_event(LogLevel::Warn, format!("{}: {}", new.cause, new.remedy));
            }
        }
        self.problems = problems;
    }

    fn track_skew(&mut self, view: &View) -> Vec<Problem> {
        let (now, vote) = (self.local.tick, self.vote(view, self.local));
        let reference_ms = self.reference_ms(view, &vote, self.local);
        let (before, mut problems) = (std::mem::take(&mut self.skewed_since), Vec::new());
        for server in view.cluster.links().chain([view.me]).filter(|id| view.config.server(*id).is_some()) {
            let clock = self.clock_of(view, server, self.local);
            let Some(clock_ms) = clock.filter(|clock_ms| !agree(*clock_ms, reference_ms)) else { continue };
            let since = before.get(&server).copied().unwrap_or(now);
            self.skewed_since.insert(server, since);
            if now.since(since) >= limits::CLOCK_SKEW_GRACE {
                problems.push(skew_problem(server, clock_ms, reference_ms, vote.rejects(clock_ms)));
            }
        }
        problems
    }

    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        self.problems.iter().cloned()
    }

    pub fn write_metrics(&self, view: &View, metrics: &mut MetricsPage) {
        let reference_ms = self.reference_ms(view, &self.vote(view, self.local), self.local);
        let help = "How far this server's clock is ahead of the one that the cluster uses. Negative if it is behind.";
        metrics.gauge("syncnet_clock_skew_seconds", help, (self.local.wall_ms as f64 - reference_ms as f64) / 1000.0);
        let help = "How far the log's latest timestamp is in the future, or 0.";
        let lead_ms = view.state.clock().time_ms.saturating_sub(view.now.wall_ms);
        metrics.gauge("syncnet_log_time_ahead_seconds", help, lead_ms / 1000);
    }
}

/// Returns the effect that sends a probe, which also measures the link.
pub(in crate::node) fn start_probe(cx: &mut Context<'_>, peer: ServerId) -> Effect {
    cx.record_probe(peer);
    Effect::Peer(peer, PeerMessage::Clock(super::links::probe_for(cx, peer)))
}

fn compares_clocks(view: &View, peer: ServerId) -> bool {
    view.peers.supports(peer, COMPARES_CLOCKS)
}

fn skew_problem(server: ServerId, clock_ms: u64, reference_ms: u64, is_outvoted: bool) -> Problem {
    let skew_ms = clock_ms.abs_diff(reference_ms);
    let units = [(86_400_000, "days"), (3_600_000, "h"), (60_000, "min")];
    let (unit_ms, unit) = units.into_iter().find(|(unit_ms, _)| skew_ms > unit_ms * 7 / 4).unwrap_or((1_000, "s"));
    let amount = skew_ms.saturating_add(unit_ms / 2) / unit_ms;
    let direction = if clock_ms > reference_ms { "ahead of" } else { "behind" };
    let cause = format!("the clock of {server} is {amount} {unit} {direction} the one that the cluster uses");
    let remedy = match is_outvoted {
        true => format!("synchronize the clock of {server} with NTP"),
        false => "synchronize all clocks with NTP, because no majority shows which one is wrong".to_string(),
    };
    Problem::new("clock_skew", Severity::Warning, [server], cause, remedy)
}
