//! Reports the round trips to the other servers, and whether the leader is in the right place.

use std::collections::BTreeSet;

use super::view::View;
use crate::config::LeaderMode;
use crate::limits;
use crate::metrics::{MetricsPage, seconds};
use crate::model::{LinkStatus, Problem, Severity};
use crate::types::ServerId;

#[derive(Clone, Debug, Default)]
pub(super) struct LinkMonitor {
    /// The peers whose current link this server has dialed with small TCP segments.
    pub small_segments: BTreeSet<ServerId>,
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
}

/// Reports a leader that takes at least twice as long to commit as this voter would. The leader's nearest majority shares a
/// server with this voter's, so it is at least as far away as the leader is from here, less this voter's own distance.
pub(super) fn placement_note(view: &View) -> Option<Problem> {
    let leader = view.cluster.leader()?;
    let own = view.cluster.quorum_round_trip()?.0;
    let gain = view.cluster.shortest_round_trip(leader)?.0.checked_sub(own.saturating_mul(2))?;
    let is_measured = view.cluster.links().all(|peer| view.cluster.round_trip(peer).is_some());
    let is_better = is_measured && view.cluster.is_voter() && gain >= own.max(limits::LEADER_PLACEMENT_GAIN_MIN.0);
    is_better.then(|| {
        let cause = format!("the leader {leader} is far from the other servers, which delays every message");
        let is_sticky = view.config.leader == LeaderMode::Sticky;
        let first = if is_sticky { "" } else { "`syncnetctl config set cluster.leader sticky`, and then " };
        let remedy = format!("run {first}`syncnetctl lead {}`", view.me);
        Problem::new("leader_distant", Severity::Note, [leader], cause, remedy)
    })
}

/// Explains why leadership has not returned to the highest ring position.
pub(super) fn deferral_note(view: &View) -> Option<Problem> {
    let (server, delay) = view.cluster.deferred_leader()?;
    let seconds = delay.as_ms() / 1000;
    let cause = format!("{server} has lost leadership repeatedly, and leads again after {seconds} s without a fault");
    let remedy = format!("check the network and the disk of {server}");
    Some(Problem::new("leader_deferred", Severity::Note, [server], cause, remedy))
}
