//! The leader's decisions: the ordering mode, which homes have a lease, and which transactions cannot complete.
//!
//! Every server tells the others whether it is ready to order, so a new leader knows at once.

use std::collections::{BTreeMap, BTreeSet};

use super::{HomeService, send_home_message};
use crate::chat::command::LeaderCommand;
use crate::chat::{Incarnation, LeaderHomeCommand};
use crate::limits;
use crate::model::{Abort, AbortCause};
use crate::node::{Context, LogLevel, View};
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

    pub fn on_lease_changed(&mut self, cx: &mut Context<'_>, command: LeaderHomeCommand) {
        let failed = &mut self.failed;
        let (level, text) = match command {
            LeaderHomeCommand::Revoke { server } => {
                failed.insert(server);
                failed.retain(|server| cx.config.server(*server).is_some());
                (LogLevel::Info, format!("the leader now orders the rooms of {server}, which is unavailable"))
            }
            LeaderHomeCommand::Grant { server, .. } => {
                failed.remove(&server);
                (LogLevel::Info, format!("{server} now orders its rooms"))
            }
            _ => return,
        };
        if cx.apply_progress.is_caught_up() {
            cx.output.log_event(level, text);
        }
    }
}

impl HomeService {
    /// Tells the peers whether this server is ready, if that has changed or they are newly connected.
    pub(super) fn announce_readiness(&mut self, cx: &mut Context<'_>) {
        let is_ready = cx.state.homes().is_on()
            && cx.is_serving()
            && !cx.stopping
            && cx.cluster.leader().is_some_and(|leader| self.can_reach(cx, leader));
        let incarnation = is_ready.then(|| incarnation(cx));
        let (now, readiness) = (cx.now.tick, &mut self.readiness);
        readiness.set(now, cx.me, incarnation);
        for (server, (_, since)) in &mut readiness.ready {
            if *server != cx.me && !self.reachable.contains(server) {
                *since = now;
            }
        }
        let untold: Vec<_> = match is_ready {
            true => self.reachable.iter().copied().filter(|server| readiness.told.insert(*server)).collect(),
            false => std::mem::take(&mut readiness.told).into_iter().collect(),
        };
        untold.into_iter().for_each(|server| send_home_message(cx, server, HomeMessage::Ready(incarnation)));
    }

    /// Proposes what a paused room waits for. It goes before the clients' commands, which can use up the leader's budget.
    pub(super) fn propose_failover(&self, cx: &mut Context<'_>) {
        self.propose_decision(cx, |view| self.due_revocation(view).or_else(|| self.due_abort(view)));
    }

    /// Proposes a switch or a grant, and returns whether it did. These go last, because only one of the leader's own
    /// commands is proposed at a time, and those that set limits and permissions must not wait.
    pub fn propose_setup(&self, cx: &mut Context<'_>) -> bool {
        self.propose_decision(cx, |view| due_ordering(view).or_else(|| self.due_grant(view)))
    }

    fn propose_decision(&self, cx: &mut Context<'_>, due: impl FnOnce(&View) -> Option<LeaderHomeCommand>) -> bool {
        if cx.cluster.leader() != Some(cx.me) || cx.state.level() < FeatureLevel::HOMES {
            return false;
        }
        let is_proposed = due(cx).is_some_and(|decision| cx.propose_alone(LeaderCommand::Homes(decision)));
        // All servers have to act on these entries, so they must learn of the commit at once.
        if is_proposed || !cx.state.homes().transactions().is_empty() {
            cx.expedite_commit(&self.reachable);
        }
        is_proposed
    }

    /// Returns the process of a member that is ready and has a working link.
    fn healthy(&self, view: &View, server: ServerId) -> Option<Incarnation> {
        let is_usable = view.config.server(server).is_some() && self.can_reach(view, server);
        self.readiness.ready.get(&server).filter(|_| is_usable).map(|(incarnation, _)| *incarnation)
    }

    fn due_revocation(&self, view: &View) -> Option<LeaderHomeCommand> {
        let mut leases = view.state.homes().leases();
        let (server, _) = leases.find(|(server, lease)| self.healthy(view, *server) != Some(lease.incarnation))?;
        Some(LeaderHomeCommand::Revoke { server })
    }

    fn due_grant(&self, view: &View) -> Option<LeaderHomeCommand> {
        let homes = Some(view.state.homes()).filter(|homes| homes.is_on())?;
        let members = view.config.servers.iter().map(|server| server.id);
        members.filter(|server| homes.lease(*server).is_none()).find_map(|server| {
            self.readiness.eligible_at(server).filter(|at| *at <= view.now.tick)?;
            view.lag_of(server).filter(|lag| *lag <= limits::HOME_LAG_MAX)?;
            Some(LeaderHomeCommand::Grant { server, incarnation: self.healthy(view, server)? })
        })
    }

    /// Aborts a transaction before its timeout if it waits for a server that is down. One from an earlier term is
    /// aborted too, because the log age has stood still since the last entry of that term.
    fn due_abort(&self, view: &View) -> Option<LeaderHomeCommand> {
        view.state.homes().transactions().all().find_map(|transaction| {
            let is_left_over = transaction.id < view.cluster.term_start();
            let new_leader = is_left_over.then_some(Abort { server: view.me, cause: AbortCause::NewLeader });
            let abort =
                transaction.blockers().iter().find_map(|server| self.unavailability(view, *server)).or(new_leader)?;
            Some(LeaderHomeCommand::Abort { room: transaction.proposal.room, id: transaction.id, abort })
        })
    }

    /// Returns why a server cannot take part in a transaction. One that has never had a lease may be about to get ready.
    fn unavailability(&self, view: &View, server: ServerId) -> Option<Abort> {
        let has_failed = self.readiness.failed.contains(&server) && self.healthy(view, server).is_none();
        let unreachable = (!self.can_reach(view, server)).then_some(AbortCause::Unreachable);
        unreachable.or(has_failed.then_some(AbortCause::NotReady)).map(|cause| Abort { server, cause })
    }
}

pub(super) fn incarnation(view: &View) -> Incarnation {
    let sender = view.cluster.sender();
    (sender.directory, sender.boot)
}

fn due_ordering(view: &View) -> Option<LeaderHomeCommand> {
    let is_due = view.config.ordering != view.state.homes().ordering();
    is_due.then_some(LeaderHomeCommand::Ordering(view.config.ordering))
}
