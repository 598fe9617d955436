//! Operators decide on membership changes. There can be two, who do not coordinate, and the list of members that they
//! see can be outdated. They make many mistakes that the servers must reject.

use syncnet::model::{MemberChange, MemberList, MemberRole, Membership};
use syncnet::types::{RingPosition, ServerId};

use super::history::{peer_port, voters_after};
use super::requests::Requester;
use crate::sim::plan::{server_id, server_index};
use crate::sim::world::World;

/// Joining servers have ring positions below this.
const RING_POSITIONS: u16 = 16;
/// The percentage of removed servers that keep running, and must exit by themselves.
const LEFT_RUNNING: u64 = 25;

impl World {
    pub fn start_member_operators(&mut self) {
        if self.plan.changes_members() {
            for operator in 0..self.membership.rng.between(1, 2) {
                self.wake_later(Requester::Operator(operator));
            }
        }
    }

    /// Makes an operator carry out a change, for scenarios.
    pub fn request_change(&mut self, change: MemberChange) {
        self.set_goal(Requester::Operator(0), change);
    }

    /// Takes an operator's next step after it has listed the members.
    pub(super) fn on_member_list(&mut self, operator: Requester, list: &MemberList) {
        let goal = self.membership.tasks.get(&operator).and_then(|task| task.goal.clone());
        let Some(goal) = goal.or_else(|| self.choose_change(list)) else { return };
        let removed = removed_by(&goal);
        if !removed.is_empty() && removed.iter().all(|&id| list.membership.member(id).is_none()) {
            self.on_change_made(operator, &goal, &list.membership);
        } else if self.relies_on_corrupted_server(&list.membership, &goal) {
            self.clear_goal(operator);
        } else {
            self.send_change(operator, list.index, goal);
        }
    }

    /// Handles a report that a change is in effect. A removal is done only once the servers are no longer listed.
    pub(super) fn on_change_made(&mut self, operator: Requester, change: &MemberChange, reported: &Membership) {
        let removed = removed_by(change);
        if removed.iter().any(|&id| reported.member(id).is_some()) {
            return;
        }
        self.clear_goal(operator);
        for at in removed.into_iter().map(server_index) {
            // The report may be outdated, or the other operator may have added the server again.
            let is_removed = self.servers[at].is_in_service() && !self.is_member(at);
            if is_removed && self.faults_active && !self.membership.rng.chance(LEFT_RUNNING) {
                self.coverage.increment("removed servers switched off");
                self.switch_off(at);
            }
        }
    }

    /// Returns true if every quorum would need a server with a corrupted disk. The leader cannot know that.
    fn relies_on_corrupted_server(&self, membership: &Membership, change: &MemberChange) -> bool {
        let voters = voters_after(membership, change);
        voters.len() <= 2 && voters.iter().any(|&id| self.servers[server_index(id)].corrupted)
    }

    /// Picks the next change. After fault injection has ended, operators only remove the machines that are gone.
    fn choose_change(&mut self, list: &MemberList) -> Option<MemberChange> {
        let members = &list.membership.members;
        let ids =
            |is_voter| members.iter().filter(move |it| (it.role == MemberRole::Voter) == is_voter).map(|it| it.id);
        let (voters, others): (Vec<_>, Vec<_>) = (ids(true).collect(), ids(false).collect());
        let dead = members.iter().map(|it| it.id).find(|&id| !self.servers[server_index(id)].is_in_service());
        if !self.faults_active {
            return dead.map(|id| MemberChange::Remove(vec![id]));
        }
        if self.plan.replaces_founders && dead.is_none() {
            let old = voters.into_iter().find(|&id| server_index(id) < self.plan.servers())?;
            let new = others.into_iter().find(|&id| server_index(id) >= self.plan.servers());
            if new.is_none() {
                self.add_machines(&list.membership);
            }
            return Some(MemberChange::Replace { old, new: new? });
        }
        let rng = &mut self.membership.rng;
        let dead = dead.filter(|_| rng.chance(80));
        let old = dead.or(list.leader.filter(|_| rng.chance(40))).or(rng.pick(&voters).copied())?;
        let (new, any) = (rng.pick(&others).copied(), rng.pick(members)?);
        let change = match (rng.below(100), new) {
            (0..22, Some(new)) => MemberChange::Replace { old, new },
            (22..30, Some(_)) => MemberChange::Promote(others),
            (30..36, Some(new)) => MemberChange::Promote(vec![new]),
            (36..48, _) => MemberChange::Remove(vec![old]),
            (48..58, _) if old != any.id => MemberChange::Remove(vec![old, any.id]),
            (58..66, _) => {
                let mut address = list.state(any.id)?.address.clone();
                address.peer_port = peer_port(any) + 1;
                MemberChange::SetAddress { id: any.id, address }
            }
            _ if dead.is_some() => MemberChange::Remove(vec![old]),
            _ if self.add_machines(&list.membership) => return None,
            _ => MemberChange::Remove(vec![any.id]),
        };
        Some(change)
    }

    /// Starts one or two spare machines. Returns false if there is no spare.
    fn add_machines(&mut self, membership: &Membership) -> bool {
        let is_spare = |&at: &usize| {
            !self.servers[at].is_in_service() && !self.is_member(at) && membership.member(server_id(at)).is_none()
        };
        let first = if self.plan.replaces_founders { self.plan.servers() } else { 0 };
        let mut spares: Vec<usize> = (first..self.servers.len()).filter(is_spare).collect();
        self.membership.rng.shuffle(&mut spares);
        spares.truncate(self.membership.rng.between(1, 2) as usize);
        for &at in &spares {
            let taken: Vec<_> = self.servers.iter().filter_map(|server| Some(server.own_config()?.ring)).collect();
            let free: Vec<_> = (0..RING_POSITIONS).map(RingPosition).filter(|ring| !taken.contains(ring)).collect();
            let ring = *self.membership.rng.pick(&free).expect("more ring positions than machines");
            let is_replica = self.membership.rng.chance(25) || self.plan.replaces_founders;
            self.add_machine(at, ring, is_replica);
        }
        !spares.is_empty()
    }
}

fn removed_by(change: &MemberChange) -> Vec<ServerId> {
    match change {
        MemberChange::Remove(ids) => ids.clone(),
        MemberChange::Replace { old, .. } => vec![*old],
        _ => Vec::new(),
    }
}
