//! Takes part in transactions. Once `Prepare` is applied, the router holds new operations for the room back. The
//! participant waits until those already sent are applied, and then votes.

use std::collections::BTreeMap;

use super::super::Node;
use crate::chat::command::{Command, ServerCommand};
use crate::chat::homes::{Route, Transaction};
use crate::chat::{RoomAction, ServerHomeCommand};
use crate::limits;
use crate::model::{AbortCause, MemberRole};
use crate::types::{ClientSeq, ConnId, LogIndex, Tick};

#[derive(Clone, Debug)]
enum Stage {
    /// Waits until each of these connections has got past its operation. They may be for other rooms with the same route.
    Draining { in_flight: Vec<(ConnId, ClientSeq)>, until: Tick },
    /// Repeats the vote until it is applied.
    Voting { refusal: Option<AbortCause>, next_at: Tick },
}

#[derive(Clone, Debug, Default)]
pub(super) struct Participant {
    /// The transactions that await this server's vote, by id.
    stages: BTreeMap<LogIndex, Stage>,
}

impl Participant {
    pub fn deadlines(&self) -> impl Iterator<Item = Tick> + '_ {
        self.stages.values().map(|(Stage::Draining { until: at, .. } | Stage::Voting { next_at: at, .. })| *at)
    }
}

impl Node {
    pub(super) fn advance_participant(&mut self) {
        let mut before = std::mem::take(&mut self.homes.participant.stages);
        let mut votes = Vec::new();
        let awaits_vote = |transaction: &&Transaction| transaction.awaited.contains(&self.me) && self.is_serving();
        let mut stages = BTreeMap::new();
        for transaction in self.state.homes().transactions.all().filter(awaits_vote) {
            let stage = before.remove(&transaction.id).unwrap_or_else(|| self.start_draining(transaction));
            let mut stage = self.drain(transaction, stage);
            if let Stage::Voting { refusal, next_at } = &mut stage
                && *next_at <= self.now.tick
            {
                *next_at = self.now.tick.after(limits::TRANSACTION_RETRY_INTERVAL);
                let (room, id) = (transaction.proposal.room, transaction.id);
                votes.push(ServerHomeCommand::Vote { room, id, server: self.me, refusal: *refusal });
            }
            stages.insert(transaction.id, stage);
        }
        self.homes.participant.stages = stages;
        votes.into_iter().for_each(|vote| self.push_command(&Command::Server(ServerCommand::Homes(vote))));
    }

    fn start_draining(&self, transaction: &Transaction) -> Stage {
        let route = self.state.homes().active_home(transaction.proposal.room).map_or(Route::Leader, Route::Home);
        let lanes = self.connections.lanes();
        let in_flight = lanes.filter_map(|(conn, lane)| Some((conn, lane.last_sent_on(route)?))).collect();
        Stage::Draining { in_flight, until: self.now.tick.after(limits::TRANSACTION_DRAIN_TIMEOUT) }
    }

    fn drain(&self, transaction: &Transaction, stage: Stage) -> Stage {
        let Stage::Draining { mut in_flight, until } = stage else { return stage };
        in_flight.retain(|&(conn, seq)| self.connections.is_in_flight(conn, seq));
        let refusal = match self.objection(transaction) {
            None if in_flight.is_empty() => None,
            None if self.now.tick < until => return Stage::Draining { in_flight, until },
            objection => objection.or(Some(AbortCause::NotDrained)),
        };
        Stage::Voting { refusal, next_at: self.now.tick }
    }

    /// Returns why this server does not want to become the room's home, if it would.
    fn objection(&self, transaction: &Transaction) -> Option<AbortCause> {
        let is_new_home = transaction.proposal.action == RoomAction::Move(self.me);
        (is_new_home && self.roles().any(|role| role == (self.me, MemberRole::Leaving))).then_some(AbortCause::Leaving)
    }
}
