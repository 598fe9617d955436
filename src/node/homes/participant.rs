//! Takes part in transactions. Once `Prepare` is applied, the router holds new operations for the room back. The
//! participant waits until those already sent are applied, and then votes.

use std::collections::BTreeMap;

use crate::chat::command::{Command, ServerCommand};
use crate::chat::homes::{Route, Transaction};
use crate::chat::{RoomAction, ServerHomeCommand};
use crate::limits;
use crate::model::{AbortCause, MemberRole};
use crate::node::{Context, View};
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

    pub fn advance(&mut self, cx: &mut Context<'_>) {
        let mut before = std::mem::take(&mut self.stages);
        let mut votes = Vec::new();
        let awaits_vote = |transaction: &&Transaction| transaction.awaited.contains(&cx.me) && cx.is_serving();
        let mut stages = BTreeMap::new();
        for transaction in cx.state.homes().transactions().all().filter(awaits_vote) {
            let stage = before.remove(&transaction.id).unwrap_or_else(|| start_draining(cx, transaction));
            let mut stage = drain(cx, transaction, stage);
            if let Stage::Voting { refusal, next_at } = &mut stage
                && *next_at <= cx.now.tick
            {
                *next_at = cx.now.tick.after(limits::TRANSACTION_RETRY_INTERVAL);
                let (room, id) = (transaction.proposal.room, transaction.id);
                votes.push(ServerHomeCommand::Vote { room, id, server: cx.me, refusal: *refusal });
            }
            stages.insert(transaction.id, stage);
        }
        self.stages = stages;
        votes.into_iter().for_each(|vote| cx.output.push_command(&Command::Server(ServerCommand::Homes(vote))));
    }
}

fn start_draining(view: &View, transaction: &Transaction) -> Stage {
    let route = view.state.homes().active_home(transaction.proposal.room).map_or(Route::Leader, Route::Home);
    let lanes = view.connections.lanes();
    let in_flight = lanes.filter_map(|(conn, lane)| Some((conn, lane.last_sent_on(route)?))).collect();
    Stage::Draining { in_flight, until: view.now.tick.after(limits::TRANSACTION_DRAIN_TIMEOUT) }
}

fn drain(view: &View, transaction: &Transaction, stage: Stage) -> Stage {
    let Stage::Draining { mut in_flight, until } = stage else { return stage };
    in_flight.retain(|&(conn, seq)| view.connections.is_in_flight(conn, seq));
    let refusal = match objection(view, transaction) {
        None if in_flight.is_empty() => None,
        None if view.now.tick < until => return Stage::Draining { in_flight, until },
        objection => objection.or(Some(AbortCause::NotDrained)),
    };
    Stage::Voting { refusal, next_at: view.now.tick }
}

/// Returns why this server does not want to become the room's home, if it would.
fn objection(view: &View, transaction: &Transaction) -> Option<AbortCause> {
    let is_new_home = transaction.proposal.action == RoomAction::Move(view.me);
    (is_new_home && view.roles().any(|role| role == (view.me, MemberRole::Leaving))).then_some(AbortCause::Leaving)
}
