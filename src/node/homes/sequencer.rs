//! Orders operations as a home: numbers them as they arrive, and sends them to the leader once per iteration.
//!
//! The home neither decodes nor keeps them. It does not even check that they are for its rooms, because its state may lag
//! behind the sender's.

use std::collections::BTreeSet;

use super::super::Node;
use super::super::commands::split_into_frames;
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

impl Node {
    /// Takes operations for this home, or relays them to another one if this server is the leader.
    pub(super) fn on_submitted(&mut self, (from, origin): (ServerId, ServerId), home: ServerId, commands: Vec<Blob>) {
        let member = |server: ServerId| self.config.server(server).map(|server| server.id);
        self.homes.sequencer.senders.extend(member(from).filter(|from| *from != self.me));
        if home == self.me {
            self.homes.sequencer.origins.extend(member(origin));
            self.homes.sequencer.submitted.extend(commands);
        } else if from == origin && self.cluster.leader() == Some(self.me) && self.can_reach(home) {
            self.send_home_message(home, HomeMessage::Submit { origin, home, commands });
        } else {
            self.report_dropped();
        }
    }

    pub(super) fn order_submitted(&mut self) {
        if self.homes.sequencer.submitted.is_empty() {
            return;
        }
        let submitted = std::mem::take(&mut self.homes.sequencer.submitted);
        let origins = Vec::from_iter(std::mem::take(&mut self.homes.sequencer.origins));
        // The loss is reported when there is a leader again.
        let Some(leader) = self.cluster.leader() else { return };
        let lease = self.state.homes().lease(self.me).filter(|lease| lease.incarnation == self.incarnation());
        let Some(epoch) = lease.map(|lease| lease.epoch) else { return self.report_dropped() };
        let term = self.cluster.term();
        for commands in split_into_frames(submitted) {
            let first = self.homes.sequencer.ordered;
            self.homes.sequencer.ordered += commands.len() as u64;
            if leader != self.me {
                let origins = origins.clone();
                self.send_home_message(leader, HomeMessage::Batch { term, epoch, first, origins, commands });
            } else if !self.accept_batch((self.me, term), (epoch, first), &origins, &commands) {
                self.report_dropped();
            }
        }
    }
}
