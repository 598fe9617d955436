//! The leader's decisions: the ordering mode, which homes have a lease, and which transactions cannot complete.
//!
//! Every server tells the others whether it is ready to order, so a new leader knows at once.

use std::collections::{BTreeMap, BTreeSet};

use super::super::{LogLevel, Node};
use crate::chat::command::LeaderCommand;
use crate::chat::{Incarnation, LeaderHomeCommand};
use crate::limits;
use crate::model::{Abort, AbortCause};
use crate::protocol::wire::homes::HomeMessage;
use crate::types::{FeatureLevel, ServerId, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct Readiness {
    /// The servers that are ready, including this one, and since when.
    ready: BTreeMap<ServerId, (Incarnation, Tick)>,
    /// The peers that were last told that this server is ready.
    told: BTreeSet<ServerId>,
    /// The members that have lost their lease. They get the next one only after `PREFERRED_AFTER` of health.
    failed: BTreeSet<ServerId>,
}

impl Readiness {
    pub fn set(&mut self, now: Tick, server: ServerId, incarnation: Option<Incarnation>) {
        match incarnation {
            Some(incarnation) => drop(self.ready.entry(server).or_insert((incarnation, now))),
            None => drop(self.ready.remove(&server)),
        }
    }

    pub fn forget(&mut self, server: ServerId) {
        self.ready.remove(&server);
        self.told.remove(&server);
    }

    /// Returns when a ready server may get a lease.
    fn eligible_at(&self, server: ServerId) -> Option<Tick> {
        let &(_, since) = self.ready.get(&server)?;
        Some(if self.failed.contains(&server) { since.after(limits::PREFERRED_AFTER) } else { since })
    }

    pub fn deadlines(&self) -> impl Iterator<Item = Tick> + '_ {
        self.failed.iter().filter_map(|server| self.eligible_at(*server))
    }
}

impl Node {
    pub(super) fn incarnation(&self) -> Incarnation {
        let sender = self.cluster.sender();
        (sender.directory, sender.boot)
    }

    /// Tells the peers whether this server is ready, if that has changed or they are newly connected.
    pub(super) fn announce_readiness(&mut self) {
        let is_ready = self.state.homes().is_on()
            && self.is_serving()
            && !self.stopping
            && self.cluster.leader().is_some_and(|leader| self.can_reach(leader));
        let incarnation = is_ready.then(|| self.incarnation());
        let (now, readiness) = (self.now.tick, &mut self.homes.readiness);
        readiness.set(now, self.me, incarnation);
        for (server, (_, since)) in &mut readiness.ready {
            if *server != self.me && !self.homes.reachable.contains(server) {
                *since = now;
            }
        }
        let untold: Vec<_> = match is_ready {
            true => self.homes.reachable.iter().copied().filter(|server| readiness.told.insert(*server)).collect(),
            false => std::mem::take(&mut readiness.told).into_iter().collect(),
        };
        untold.into_iter().for_each(|server| self.send_home_message(server, HomeMessage::Ready(incarnation)));
    }

    /// Proposes what a paused room waits for. It goes before the clients' commands, which can use up the leader's budget.
    pub(super) fn propose_home_failover(&mut self) {
        self.propose_home_decision(|node| node.due_revocation().or_else(|| node.due_abort()));
    }

    /// Proposes a switch or a grant, and returns whether it did. These go last, because only one of the leader's own
    /// commands is proposed at a time, and those that set limits and permissions must not wait.
    pub(in crate::node) fn propose_home_setup(&mut self) -> bool {
        self.propose_home_decision(|node| node.due_ordering().or_else(|| node.due_grant()))
    }

    fn propose_home_decision(&mut self, due: fn(&Node) -> Option<LeaderHomeCommand>) -> bool {
        if self.cluster.leader() != Some(self.me) || self.state.level() < FeatureLevel::HOMES {
            return false;
        }
        let is_proposed = due(self).is_some_and(|decision| {
            self.proposer.propose_alone(self.now, &mut self.cluster, &self.state, LeaderCommand::Homes(decision))
        });
        // All servers have to act on these entries, so they must learn of the commit at once.
        if is_proposed || !self.state.homes().transactions.is_empty() {
            self.homes.reachable.iter().for_each(|server| self.cluster.forwarded(self.now, *server));
        }
        is_proposed
    }

    fn due_ordering(&self) -> Option<LeaderHomeCommand> {
        let is_due = self.config.ordering != self.state.homes().ordering();
        is_due.then_some(LeaderHomeCommand::Ordering(self.config.ordering))
    }

    /// Returns the process of a member that is ready and has a working link.
    fn healthy(&self, server: ServerId) -> Option<Incarnation> {
        let is_usable = self.config.server(server).is_some() && self.can_reach(server);
        self.homes.readiness.ready.get(&server).filter(|_| is_usable).map(|(incarnation, _)| *incarnation)
    }

    fn due_revocation(&self) -> Option<LeaderHomeCommand> {
        let mut leases = self.state.homes().leases();
        let (server, _) = leases.find(|(server, lease)| self.healthy(*server) != Some(lease.incarnation))?;
        Some(LeaderHomeCommand::Revoke { server })
    }

    fn due_grant(&self) -> Option<LeaderHomeCommand> {
        let homes = Some(self.state.homes()).filter(|homes| homes.is_on())?;
        let members = self.config.servers.iter().map(|server| server.id);
        members.filter(|server| homes.lease(*server).is_none()).find_map(|server| {
            self.homes.readiness.eligible_at(server).filter(|at| *at <= self.now.tick)?;
            self.lag_of(server).filter(|lag| *lag <= limits::HOME_LAG_MAX)?;
            Some(LeaderHomeCommand::Grant { server, incarnation: self.healthy(server)? })
        })
    }

    /// Aborts a transaction before its timeout if it waits for a server that is down. One from an earlier term is
    /// aborted too, because the log age has stood still since the last entry of that term.
    fn due_abort(&self) -> Option<LeaderHomeCommand> {
        self.state.homes().transactions.all().find_map(|transaction| {
            let is_left_over = transaction.id < self.cluster.term_start();
            let new_leader = is_left_over.then_some(Abort { server: self.me, cause: AbortCause::NewLeader });
            let abort = transaction.blockers().iter().find_map(|server| self.unavailability(*server)).or(new_leader)?;
            Some(LeaderHomeCommand::Abort { room: transaction.proposal.room, id: transaction.id, abort })
        })
    }

    /// Returns why a server cannot take part in a transaction. One that has never had a lease may be about to get ready.
    fn unavailability(&self, server: ServerId) -> Option<Abort> {
        let has_failed = self.homes.readiness.failed.contains(&server) && self.healthy(server).is_none();
        let unreachable = (!self.can_reach(server)).then_some(AbortCause::Unreachable);
        unreachable.or(has_failed.then_some(AbortCause::NotReady)).map(|cause| Abort { server, cause })
    }

    pub(super) fn on_lease_changed(&mut self, command: LeaderHomeCommand) {
        let failed = &mut self.homes.readiness.failed;
        let (level, text) = match command {
            LeaderHomeCommand::Revoke { server } => {
                failed.insert(server);
                failed.retain(|server| self.config.server(*server).is_some());
                self.request_resend_from_all();
                (LogLevel::Info, format!("the leader now orders the rooms of {server}, which is unavailable"))
            }
            LeaderHomeCommand::Grant { server, .. } => {
                failed.remove(&server);
                (LogLevel::Info, format!("{server} now orders its rooms"))
            }
            _ => return,
        };
        if self.apply_progress.is_caught_up() {
            self.log_event(level, text);
        }
    }
}
