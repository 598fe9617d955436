//! Checks the two-phase commit. With homes, a room is moved or deleted only after every participant has agreed, and
//! never after an abort.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{Change, Command, LeaderCommand, ServerCommand};
use syncnet::chat::{LeaderHomeCommand, OperationStatus, Proposal, Reply, Requester, RoomAction, ServerHomeCommand};
use syncnet::model::{AbortCause, Operation, Outcome, RoomChange};
use syncnet::types::{LogIndex, RoomId, ServerId};

use crate::sim::coverage::Coverage;

/// A `Prepare` in the log. The state may have ignored it, in which case it gets no votes.
#[derive(Debug)]
struct Prepared {
    proposal: Proposal,
    awaited: BTreeSet<ServerId>,
    has_votes: bool,
}

#[derive(Debug, Default)]
pub struct TransactionChecker {
    /// Other requests that have succeeded. A deletion that reuses the number of one only gets its result again.
    others: BTreeSet<Requester>,
    undecided: BTreeMap<LogIndex, Prepared>,
    /// Whether each request has succeeded.
    decided: BTreeMap<Requester, bool>,
}

/// Returns what a command would commit.
pub fn commit_record(command: &Command<'_>) -> Option<(Requester, RoomId, RoomAction)> {
    if let Command::Account(account) = command
        && let Change::Room(room, action) = account.change
    {
        return Some((Requester::Ticket(account.ticket), room, action));
    }
    let operation = command.operation()?;
    let Operation::Change { room, change: RoomChange::Deleted } = operation.act else { return None };
    Some((Requester::Operation(operation.head.session, operation.head.seq), room, RoomAction::Delete))
}

fn result_of(reply: &Reply) -> Option<(Requester, bool)> {
    match reply {
        Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) } => {
            Some((Requester::Operation(*session, *seq), *outcome == Outcome::Done))
        }
        Reply::Account { ticket, result } => Some((Requester::Ticket(*ticket), result.is_ok())),
        _ => None,
    }
}

impl TransactionChecker {
    /// Returns whether a transaction has votes, but no decision.
    pub fn is_any_open(&self) -> bool {
        self.undecided.values().any(|prepared| prepared.has_votes)
    }

    pub fn is_any_prepared(&self) -> bool {
        !self.undecided.is_empty()
    }

    pub fn is_any_agreed(&self) -> bool {
        self.undecided.values().any(|prepared| prepared.awaited.is_empty())
    }

    /// Returns the number of requests that have succeeded, and of those that have failed.
    pub fn results(&self) -> (usize, usize) {
        let succeeded = self.decided.values().filter(|is_done| **is_done).count();
        (succeeded, self.decided.len() - succeeded)
    }

    pub fn apply(
        &mut self,
        (index, command, reply): (LogIndex, &Command<'_>, &Reply),
        (is_on, leaseholders): (bool, impl Iterator<Item = ServerId>),
        homes: &BTreeMap<RoomId, ServerId>,
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        let mut cause = None;
        match command {
            Command::Leader(LeaderCommand::Homes(LeaderHomeCommand::Abort { abort, .. })) => cause = Some(abort.cause),
            Command::Server(ServerCommand::Homes(ServerHomeCommand::Prepare(proposal)))
                if !self.decided.contains_key(&proposal.requester) =>
            {
                let target = if let RoomAction::Move(to) = proposal.action { Some(to) } else { None };
                let awaited = leaseholders.chain([proposal.coordinator]).chain(target).collect();
                self.undecided.insert(index, Prepared { proposal: **proposal, awaited, has_votes: false });
            }
            Command::Server(ServerCommand::Homes(ServerHomeCommand::Vote { id, server, refusal, .. })) => {
                cause = *refusal;
                if let Some(prepared) = self.undecided.get_mut(id).filter(|_| refusal.is_none()) {
                    prepared.has_votes = true;
                    prepared.awaited.remove(server);
                }
            }
            _ => {}
        }
        let Some((requester, is_done)) = result_of(reply) else { return Ok(()) };
        let record = commit_record(command);
        let prepared: Vec<_> = self.undecided.extract_if(.., |_, it| it.proposal.requester == requester).collect();
        if let Some(was_done) = self.decided.get(&requester) {
            ensure!(*was_done || !is_done, "{requester:?} was committed after it had failed");
            return Ok(());
        }
        if self.others.contains(&requester) {
            return Ok(());
        } else if record.is_some() || !prepared.is_empty() {
            self.decided.insert(requester, is_done);
        } else if is_done {
            self.others.insert(requester);
        }
        if let Some(cause) = cause {
            ensure!(!is_done && !prepared.is_empty(), "entry {index} aborted {requester:?} with {reply:?}");
            coverage.increment(match cause {
                AbortCause::Unreachable | AbortCause::NotReady => "transactions aborted for a failed server",
                AbortCause::NoVote | AbortCause::NoCommit => "transactions timed out",
                AbortCause::NewLeader => "transactions aborted by a new leader",
                _ => "transactions refused",
            });
        }
        let Some((_, room, action)) = record.filter(|_| is_done && is_on) else { return Ok(()) };
        if homes.get(&room).is_some_and(|home| action == RoomAction::Move(*home)) {
            return Ok(());
        }
        let is_agreed =
            |it: &Prepared| (it.proposal.room, it.proposal.action) == (room, action) && it.awaited.is_empty();
        ensure!(prepared.iter().any(|(_, it)| is_agreed(it)), "entry {index} commits without all votes: {prepared:?}");
        coverage.increment(match (action, requester) {
            (RoomAction::Delete, Requester::Ticket(_)) => "rooms deleted by an operator",
            (RoomAction::Delete, _) => "rooms deleted by their owners",
            _ => "rooms moved",
        });
        Ok(())
    }
}
