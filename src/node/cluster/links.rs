//! Reports the round trips to the other servers, and whether the leader is in the right place.

use std::collections::BTreeSet;

use crate::config::LeaderMode;
use crate::limits;
use crate::metrics::{MetricsPage, seconds};
use crate::model::{LinkStatus, Problem, Severity};
use crate::node::View;
use crate::protocol::wire::clocks::{ANNOUNCES_DISTANCE, ClockMessage};
use crate::types::{ServerId, Span};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct LinkMonitor {
    /// The peers whose current link this server has dialed with small TCP segments.
    pub small_segments: BTreeSet<ServerId>,
    /// The leader whose latest probe has announced a distant majority, and its round trip to that majority.
    distant_leader: Option<(ServerId, Span)>,
}

impl LinkMonitor {
    /// Lists the working links to members that have been measured.
    pub fn statuses(&self, view: &View) -> Vec<LinkStatus> {
        let linked = view.config.servers.iter().map(|it| it.id).filter(|id| view.cluster.has_working_link(*id));
        let status = |server| {
            let round_trip_us = view.cluster.round_trip(server)?.0;
            Some(LinkStatus { server, round_trip_us, small_packets: self.small_segments.contains(&server) })
        };
        linked.filter_map(status).collect()
    }

    pub fn write_metrics(&self, view: &View, metrics: &mut MetricsPage) {
        let links = self.statuses(view);
        let round_trips = links.iter().map(|link| (link.server, seconds(link.round_trip_us)));
        let help = "The round trip to each connected server.";
        metrics.labeled("gauge", "syncnet_peer_round_trip_seconds", help, "server", round_trips);
    }

    pub fn on_clock_message(&mut self, from: ServerId, message: &ClockMessage) {
        match *message {
            ClockMessage::DistantProbe { distance, .. } => self.distant_leader = Some((from, distance)),
            ClockMessage::Probe { .. } => _ = self.distant_leader.take_if(|(leader, _)| *leader == from),
            ClockMessage::Response { .. } => {}
        }
    }

    /// Reports a leader that takes at least twice as long to commit as this voter would.
    pub fn placement_note(&self, view: &View) -> Option<Problem> {
        let (leader, distance) = self.distant_leader.filter(|(leader, _)| view.cluster.leader() == Some(*leader))?;
        let own = view.cluster.quorum_distance()?.0;
        let is_better =
            view.cluster.is_voter() && distance.0.saturating_sub(own) >= own.max(limits::LEADER_PLACEMENT_GAIN_MIN.0);
        is_better.then(|| {
            let cause = format!("the leader {leader} is far from the other servers, which delays every message");
            let is_sticky = view.config.leader == LeaderMode::Sticky;
            let first = if is_sticky { "" } else { "`syncnetctl config set cluster.leader sticky`, and then " };
            let remedy = format!("run {first}`syncnetctl lead {}`", view.me);
            Problem::new("leader_distant", Severity::Note, [leader], cause, remedy)
        })
    }
}

/// Returns a probe to send now. A follower cannot infer the leader's distance, because its own route may be the only slow one.
pub(super) fn probe_for(view: &View, peer: ServerId) -> ClockMessage {
    let sent_us = view.now.tick.0;
    if view.peers.supports(peer, ANNOUNCES_DISTANCE)
        && view.cluster.leader() == Some(view.me)
        && let Some(distance) = view.cluster.quorum_distance()
        && distance >= limits::LEADER_PLACEMENT_GAIN_MIN
    {
        ClockMessage::DistantProbe { sent_us, distance }
    } else {
        ClockMessage::Probe { sent_us }
    }
}

/// Explains why leadership has not returned to the highest ring position.
pub(in crate::node) fn deferral_note(view: &View) -> Option<Problem> {
    let (server, delay) = view.cluster.deferred_leader()?;
    let seconds = delay.as_ms() / 1000;
    let cause = format!("{server} has lost leadership repeatedly, and leads again after {seconds} s without a fault");
    let remedy = format!("check the network and the disk of {server}");
    Some(Problem::new("leader_deferred", Severity::Note, [server], cause, remedy))
}
