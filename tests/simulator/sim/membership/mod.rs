//! Membership changes. Servers join a running cluster, and operators promote, replace and remove them, while the usual
//! clients and faults run.
//!
//! - `machines`: adding a machine, `--join`, and switching a machine off.
//! - `operators`: the changes that operators want.
//! - `requests`: how changes reach the servers, with retries and delayed duplicates.
//! - `triggers`: faults at the moment when a change is proposed or committed.
//! - `history`: the reference model of the committed changes. `quorums` checks the majorities.

pub mod history;
pub mod machines;
mod operators;
mod requests;
mod triggers;

use std::collections::BTreeMap;

use syncnet::consensus::ReplicaRole;
use syncnet::consensus::members::decode_membership;
use syncnet::consensus::message::{Entry, EntryKind, Record};
use syncnet::model::{MemberRole, Request, Response};
use syncnet::node::Node;
use syncnet::storage::log::Append;
use syncnet::types::ConnId;
use syncnet::util::rng::{Rng, mix};

use self::requests::{Requester, Task};
use self::triggers::AimedFault;
use super::plan::{server_id, server_index};
use super::world::World;

/// A scheduled event of the membership workload.
#[derive(Clone, Debug)]
pub enum MembershipEvent {
    /// An operator or a joining server sends its next request, unless a later event supersedes this one.
    Wake {
        requester: Requester,
        generation: u64,
    },
    /// A copy of an earlier request reaches a server.
    Duplicate(Box<Request>),
    Response {
        conn: ConnId,
        response: Box<Response>,
    },
    Fault(AimedFault),
}

/// The state of the operators and the joining servers.
pub struct MembershipWorkload {
    rng: Rng,
    tasks: BTreeMap<Requester, Task>,
    /// The requests without a response, each with the server that it was sent to.
    pending: BTreeMap<ConnId, (usize, Request)>,
    /// The number of proposals and commits so far at which a fault could be triggered.
    moments: usize,
    /// The reason for the last rejection of an operator's change, for scenarios.
    pub last_rejection: String,
}

impl MembershipWorkload {
    pub fn new(seed: u64) -> MembershipWorkload {
        MembershipWorkload {
            rng: Rng::new(mix(seed ^ 0x3E3B_E125)),
            tasks: BTreeMap::new(),
            pending: BTreeMap::new(),
            moments: 0,
            last_rejection: String::new(),
        }
    }
}

impl World {
    pub fn on_membership_event(&mut self, event: MembershipEvent) {
        match event {
            MembershipEvent::Wake { requester, generation } => self.wake_requester(requester, generation),
            MembershipEvent::Duplicate(request) => self.send_duplicate(*request),
            MembershipEvent::Response { conn, response } => self.on_member_response(conn, *response),
            MembershipEvent::Fault(fault) => self.inject_aimed_fault(&fault),
        }
    }

    /// Checks a membership entry that a leader has created in this append, and may aim a fault at it.
    pub fn watch_proposal(&mut self, at: usize, append: &Append) -> Result<(), String> {
        let cluster = self.servers[at].node().map(Node::cluster);
        let Some(cluster) = cluster.filter(|cluster| cluster.role() == ReplicaRole::Leader) else { return Ok(()) };
        let mut proposals = append.records.iter().filter_map(|record| match record {
            Record::Entry { entry, .. } if entry.kind == EntryKind::Members && entry.term == cluster.term() => {
                Some(entry)
            }
            _ => None,
        });
        let Some(Entry { index, payload, .. }) = proposals.next() else { return Ok(()) };
        ensure!(proposals.next().is_none(), "{} proposed another change while entry {index} is pending", server_id(at));
        let proposed = decode_membership(payload).ok_or(format!("cannot decode membership entry {index}"))?;
        self.quorums.check_proposal(at, (*index, &proposed), cluster, &mut self.coverage)?;
        self.coverage.increment("membership changes proposed");
        self.record_proposed_voters(*index, &proposed);
        self.aim_fault_at_proposal(at, &proposed);
        Ok(())
    }

    /// Returns why the membership has not settled yet, or `None` if it has.
    pub fn membership_blocker(&self) -> Option<String> {
        let (index, current) = (self.oracle.members.current_index(), self.oracle.members.current()?);
        if let Some((requester, task)) = self.membership.tasks.iter().find(|(_, task)| task.goal.is_some()) {
            return Some(format!("{requester:?} is waiting for {:?}", task.goal));
        }
        if let Some(text) = self.oracle.members.unfinished() {
            return Some(text);
        }
        let learners = current.members.iter().filter(|member| member.role == MemberRole::Learner).count();
        if learners > current.voters().count() % 2 {
            return Some(format!("a learner should have been promoted: {current:?}"));
        }
        for member in &current.members {
            let server = &self.servers[server_index(member.id)];
            let Some(process) = &server.process else {
                return Some(format!("{} is a member, but is not running", member.id));
            };
            let known = process.node.cluster().membership().map(|(index, _)| index);
            if known != Some(index) || process.node.cluster().is_changing_members() {
                return Some(format!("{} has membership entry {known:?}, expected only {index}", member.id));
            }
            if server.directory != member.directory {
                return Some(format!("the data directory of {} has not been admitted", member.id));
            }
            let listed: Vec<_> = process.config.servers.iter().map(|server| server.id).collect();
            if !listed.iter().eq(current.members.iter().map(|member| &member.id)) {
                return Some(format!("the effective configuration of {} lists {listed:?}", member.id));
            }
            if !self.is_at_listed_address(server.at) {
                return Some(format!("{} has not moved to its new address", member.id));
            }
        }
        let outsider = self.in_service().into_iter().find(|&at| !self.is_member(at));
        outsider.map(|at| format!("{} is not a member, but has not exited", self.servers[at].id))
    }
}
