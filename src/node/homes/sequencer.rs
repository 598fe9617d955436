//! Orders operations as a home: numbers them as they arrive, and sends them to the leader once per iteration.
//!
//! The home neither decodes nor keeps them. It does not even check that they are for its rooms, because its state may lag
//! behind the sender's.

use std::collections::BTreeSet;

use super::batches::accept_batch;
use super::leases::incarnation;
use super::{HomeService, send_home_message};
use crate::node::Context;
use crate::node::output::split_into_frames;
use crate::protocol::wire::homes::HomeMessage;
use crate::types::{Blob, ServerId};

#[derive(Clone, Debug, Default)]
pub(super) struct Sequencer {
    /// The operations of this iteration, in the order of their arrival.
    submitted: Vec<Blob>,
    /// The members whose clients sent them.
    origins: BTreeSet<ServerId>,
    /// The members that have submitted operations since they were last told of a loss.
    senders: BTreeSet<ServerId>,
    /// The number of operations that this process has ordered.
    pub ordered: u64,
}

impl Sequencer {
    pub fn take_senders(&mut self) -> BTreeSet<ServerId> {
        std::mem::take(&mut self.senders)
    }
}

impl HomeService {
    /// Takes operations for this home, or relays them to another one if this server is the leader.
    pub(super) fn on_submitted(
        &mut self,
        cx: &mut Context<'_>,
        (from, origin): (ServerId, ServerId),
        home: ServerId,
        commands: Vec<Blob>,
    ) {
        let member = |server: ServerId| cx.config.server(server).map(|server| server.id);
        self.sequencer.senders.extend(member(from).filter(|from| *from != cx.me));
        if home == cx.me {
            self.sequencer.origins.extend(member(origin));
            self.sequencer.submitted.extend(commands);
        } else if from == origin && cx.cluster.leader() == Some(cx.me) && self.can_reach(cx, home) {
            send_home_message(cx, home, HomeMessage::Submit { origin, home, commands });
        } else {
            self.report_dropped(cx);
        }
    }

    pub(super) fn order_submitted(&mut self, cx: &mut Context<'_>) {
        if self.sequencer.submitted.is_empty() {
            return;
        }
        let submitted = std::mem::take(&mut self.sequencer.submitted);
        let origins = Vec::from_iter(std::mem::take(&mut self.sequencer.origins));
        // The loss is reported when there is a leader again.
        let Some(leader) = cx.cluster.leader() else { return };
        let lease = cx.state.homes().lease(cx.me).filter(|lease| lease.incarnation == incarnation(cx));
        let Some(epoch) = lease.map(|lease| lease.epoch) else { return self.report_dropped(cx) };
        let term = cx.cluster.term();
        for commands in split_into_frames(submitted) {
            let first = self.sequencer.ordered;
            self.sequencer.ordered += commands.len() as u64;
            if leader != cx.me {
                let origins = origins.clone();
                send_home_message(cx, leader, HomeMessage::Batch { term, epoch, first, origins, commands });
            } else if !accept_batch(cx, (cx.me, term), (epoch, first), &origins, &commands) {
                self.report_dropped(cx);
            }
        }
    }
}
