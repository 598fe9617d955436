//! Decides which server sends to a destination.

use crate::chat::delivery::Destination;
use crate::chat::delivery::changes::sender_of;
use crate::consensus::ReplicaRole;
use crate::model::Condition;
use crate::node::View;
use crate::types::ServerId;
use crate::util::marks::mark;

/// Returns whether this server's state is recent enough to decide what is due, and who may read it.
pub(super) fn may_send(view: &View) -> bool {
    let is_current =
        view.is_serving() && is_working(view, view.me) && view.state.applied() >= view.cluster.term_start();
    is_current && !view.stopping && !view.state.env().is_delivery_paused()
}

fn is_working(view: &View, server: ServerId) -> bool {
    view.quorum.member(server).is_some_and(|member| member.condition == Condition::Working)
}

pub(super) fn is_sender(view: &View, destination: &Destination) -> bool {
    match sender_of(view.state.env(), destination) {
        Some(server) if is_working(view, server) => {
            let is_behind = view.cluster.role() == ReplicaRole::Leader && view.now.wall_ms < view.state.clock().time_ms;
            mark("sender leases seen by a leader whose clock is behind", is_behind && server != view.me);
            server == view.me
        }
        _ => view.cluster.role() == ReplicaRole::Leader,
    }
}

/// Returns the number of members that the handovers of a destination pass through.
pub(super) fn sender_count(view: &View) -> usize {
    view.quorum.members.iter().filter(|member| is_working(view, member.id)).count()
}

/// Returns the working member to which this server hands over.
pub(super) fn next_sender(view: &View) -> Option<ServerId> {
    let others = view.quorum.members.iter().map(|it| it.id).filter(|id| *id != view.me && is_working(view, *id));
    others.min_by_key(|id| (*id < view.me, *id))
}
