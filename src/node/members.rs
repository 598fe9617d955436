//! Membership requests, and the changes that the leader makes by itself.
//!
//! The client's server authorizes a change against its latest state and passes it to the leader, which responds once the
//! change is committed. If the leader or the link to it is lost first, the client gets [`ChangeError::NotLeader`] and
//! repeats the request, which is harmless.
//!
//! The leader posts each committed change to the audit log, and starts no other until that is applied. The next leader
//! does the same, so a change is audited exactly once.

use std::collections::BTreeMap;

use super::queries::FreshQuery;
use super::{Effect, Node};
use crate::chat::accounts::Principal;
use crate::chat::authorization::Permission;
use crate::chat::command::LeaderCommand;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{
    ChangeError, ErrorCode, MemberAddress, MemberChange, MemberList, MemberRole, MemberState, Membership,
    MembershipStatus, Response,
};
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{ConnId, FeatureLevel, LogIndex, ServerId, Term};

/// The author in the audit log of a change that the leader made by itself. It is not a valid user name.
const AUTOMATIC_AUTHOR: &str = "the leader";

type ChangeResult = Result<Box<MemberList>, ChangeError>;

/// The requested changes that have no result yet.
#[derive(Clone, Debug, Default)]
pub(super) struct MemberRequests {
    /// The changes that this server has passed to a leader, which may be itself. At most one per connection.
    forwarded: BTreeMap<ConnId, ForwardedChange>,
    last_token: u64,
    /// Those that it has passed to itself. They wait for the next iteration, because this one may already have collected
    /// its log records.
    own: Vec<OwnChange>,
    /// The change that this server has proposed as the leader.
    proposed: Option<ProposedChange>,
}

#[derive(Clone, Copy, Debug)]
struct ForwardedChange {
    id: u64,
    token: u64,
    leader: ServerId,
}

#[derive(Clone, Debug)]
struct OwnChange {
    token: u64,
    base: LogIndex,
    change: Box<MemberChange>,
    author: String,
}

#[derive(Clone, Copy, Debug)]
struct ProposedChange {
    /// The client's server, and its token for the request.
    requester: (ServerId, u64),
    index: LogIndex,
    term: Term,
}

impl MemberRequests {
    pub fn has_work(&self) -> bool {
        !self.own.is_empty()
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.forwarded.remove(&conn);
    }
}

impl Node {
    /// Responds with the members. It does not need a quorum.
    pub(super) fn list_members(&mut self, conn: ConnId, id: u64) {
        if let Err(code) = self.authorize(conn, Permission::ViewCluster) {
            return self.reject(conn, id, code);
        }
        let Some(mut list) = self.member_list() else {
            let text = "this server has not received the members yet: use another server, or retry later".to_string();
            return self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
        };
        // Who made a change is part of the audit log.
        if let Some(change) = &mut list.membership.change
            && self.authorize(conn, Permission::Administer).is_err()
        {
            change.author.clear();
        }
        self.reply(conn, Response::Members { id, list });
    }

    pub(super) fn request_member_change(&mut self, conn: ConnId, id: u64, base: LogIndex, change: Box<MemberChange>) {
        if let Err(code) = self.authorize_member_change(conn, &change) {
            return self.reject(conn, id, code);
        }
        match Node::check_member_change(&change) {
            // The state may lack a revocation, so the permission is checked again once it is up to date.
            Ok(()) => self.start_fresh_query(conn, FreshQuery::ChangeMembers { id, base, change }),
            Err(error) => self.reply(conn, Response::MembersChanged { id, result: Err(error) }),
        }
    }

    fn authorize_member_change(&self, conn: ConnId, change: &MemberChange) -> Result<(), ErrorCode> {
        let is_join = matches!(change, MemberChange::Join { .. });
        self.authorize(conn, if is_join { Permission::CopyData } else { Permission::Administer })
    }

    /// Runs the checks that do not depend on the members. They also bound the size of a waiting request.
    fn check_member_change(change: &MemberChange) -> Result<(), ChangeError> {
        let checked = match change {
            MemberChange::Join { address, .. } | MemberChange::SetAddress { address, .. } => address.validate(),
            MemberChange::Promote(ids) | MemberChange::Remove(ids) if ids.len() > limits::SERVERS_MAX => {
                Err(format!("a change can name at most {} servers", limits::SERVERS_MAX))
            }
            MemberChange::Promote(_) | MemberChange::Remove(_) | MemberChange::Replace { .. } => Ok(()),
            MemberChange::Admit { .. } => Err("only the leader admits a new data directory".to_string()),
        };
        checked.map_err(ChangeError::Rejected)
    }

    /// Passes a change to the leader. `fresh` is whether this server has applied everything that was committed when the
    /// request arrived.
    pub(super) fn forward_member_change(
        &mut self,
        (conn, id): (ConnId, u64),
        base: LogIndex,
        change: Box<MemberChange>,
        fresh: bool,
    ) {
        if let Err(code) = self.authorize_member_change(conn, &change) {
            return self.reject(conn, id, code);
        }
        let leader = match self.leader_for_member_change(conn, fresh) {
            Ok(leader) => leader,
            Err(error) => return self.reply(conn, Response::MembersChanged { id, result: Err(error) }),
        };
        let author = match self.principal_of(conn) {
            Principal::Account(account, _) => account.name.shown.to_string(),
            Principal::Operator | Principal::Proxy | Principal::Guest => format!("operator of {}", self.me),
        };
        self.members.last_token += 1;
        let token = self.members.last_token;
        self.members.forwarded.insert(conn, ForwardedChange { id, token, leader });
        if leader == self.me {
            self.members.own.push(OwnChange { token, base, change, author });
        } else {
            self.effects.push_back(Effect::Peer(leader, PeerMessage::ChangeMembers { token, base, change, author }));
        }
    }

    fn leader_for_member_change(&self, conn: ConnId, fresh: bool) -> Result<ServerId, ChangeError> {
        let is_linked = |leader: &ServerId| *leader == self.me || self.cluster.links().any(|link| link == *leader);
        let leader = self.cluster.leader().filter(|leader| fresh && is_linked(leader)).ok_or(ChangeError::NotLeader)?;
        let lacks_level = self.state.level() < FeatureLevel::MEMBERSHIP;
        if lacks_level && !self.servers_below(FeatureLevel::MEMBERSHIP).is_empty() {
            return Err(ChangeError::Rejected(self.upgrade_needed_message(FeatureLevel::MEMBERSHIP)));
        }
        if lacks_level || self.members.forwarded.contains_key(&conn) { Err(ChangeError::Busy) } else { Ok(leader) }
    }

    /// Starts a change that a server has authorized.
    pub(super) fn on_member_change(
        &mut self,
        requester: (ServerId, u64),
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) {
        self.finish_proposed_change();
        let started = self.last_audited_membership().and_then(|index| {
            // Servers that are not members can connect too.
            if self.config.server(requester.0).is_none() || author.len() > limits::CHANGE_AUTHOR_BYTES_MAX {
                return Err(ChangeError::NotLeader);
            }
            Node::check_member_change(change)?;
            // A joining server has not seen any membership. A delayed join cannot undo a removal, because the removed
            // data directory is retired.
            let base = if matches!(change, MemberChange::Join { .. }) { index } else { base };
            self.change_members_with_files(base, change, author)
        });
        match started {
            Ok(Some(index)) => {
                self.members.proposed = Some(ProposedChange { requester, index, term: self.cluster.term() })
            }
            Ok(None) => self.send_change_result(requester, self.member_list().ok_or(ChangeError::Busy)),
            Err(error) => self.send_change_result(requester, Err(error)),
        }
    }

    /// Returns the index of the committed membership if this server is the leader and may start a change.
    fn last_audited_membership(&self) -> Result<LogIndex, ChangeError> {
        if self.cluster.role() != ReplicaRole::Leader {
            return Err(ChangeError::NotLeader);
        }
        let is_ready = self.state.level() >= FeatureLevel::MEMBERSHIP
            && self.unaudited_membership().is_none()
            && self.unrecorded_settings().is_empty();
        self.cluster.membership().filter(|_| is_ready).map(|(index, _)| index).ok_or(ChangeError::Busy)
    }

    fn unaudited_membership(&self) -> Option<(LogIndex, &Membership)> {
        let audited = self.state.member_audit().audited;
        self.cluster.membership().filter(|(index, membership)| membership.is_dynamic() && *index > audited)
    }

    /// Starts and completes requested changes, and proposes an audit entry or an automatic change if one is due.
    /// Returns whether it proposed one of those.
    pub(super) fn advance_membership(&mut self) -> bool {
        for OwnChange { token, base, change, author } in std::mem::take(&mut self.members.own) {
            self.on_member_change((self.me, token), base, &change, &author);
        }
        self.finish_proposed_change();
        if self.cluster.role() != ReplicaRole::Leader || self.state.level() < FeatureLevel::MEMBERSHIP {
            return false;
        }
        if let Some(audit) = self.unaudited_membership().and_then(audit_command) {
            return self.proposer.propose_alone(self.now, &mut self.cluster, &self.state, audit);
        }
        let (Ok(base), Some(change)) = (self.last_audited_membership(), self.cluster.due_change()) else {
            return false;
        };
        matches!(self.change_members_with_files(base, &change, ""), Ok(Some(_)))
    }

    fn finish_proposed_change(&mut self) {
        let Some(ProposedChange { requester, index, term }) = self.members.proposed else { return };
        let is_same_term = self.cluster.term() == term;
        let result = if is_same_term && self.cluster.membership().is_some_and(|(committed, _)| committed >= index) {
            self.member_list().ok_or(ChangeError::Busy)
        } else if is_same_term && self.cluster.role() == ReplicaRole::Leader {
            return;
        } else {
            Err(ChangeError::NotLeader)
        };
        self.members.proposed = None;
        self.send_change_result(requester, result);
    }

    fn send_change_result(&mut self, (server, token): (ServerId, u64), result: ChangeResult) {
        if server == self.me {
            self.on_member_change_result(server, token, result);
        } else {
            self.effects.push_back(Effect::Peer(server, PeerMessage::MembersChanged { token, result }));
        }
    }

    pub(super) fn on_member_change_result(&mut self, from: ServerId, token: u64, result: ChangeResult) {
        let is_match = |_: &ConnId, waiting: &mut ForwardedChange| (waiting.leader, waiting.token) == (from, token);
        let waiting = self.members.forwarded.extract_if(.., is_match).next();
        if let Some((conn, ForwardedChange { id, .. })) = waiting {
            self.reply(conn, Response::MembersChanged { id, result });
        }
    }

    /// Ends the requests that depend on a link that was closed or replaced. The other server may have restarted, in which
    /// case it reuses its tokens.
    pub(super) fn on_member_link_changed(&mut self, server: ServerId) {
        self.members.proposed.take_if(|proposed| proposed.requester.0 == server);
        self.fail_forwarded_changes(|leader| leader == server);
    }

    /// Ends the requests that were passed to a former leader, which may never respond.
    pub(super) fn on_member_leader_changed(&mut self) {
        self.finish_proposed_change();
        let current = self.cluster.leader();
        self.fail_forwarded_changes(|leader| Some(leader) != current);
    }

    fn fail_forwarded_changes(&mut self, is_lost: impl Fn(ServerId) -> bool) {
        let lost: Vec<_> = self.members.forwarded.extract_if(.., |_, waiting| is_lost(waiting.leader)).collect();
        for (conn, ForwardedChange { id, .. }) in lost {
            self.reply(conn, Response::MembersChanged { id, result: Err(ChangeError::NotLeader) });
        }
    }

    fn member_list(&self) -> Option<Box<MemberList>> {
        let (index, membership) = self.cluster.membership()?;
        let states = membership.members.iter().filter_map(|member| {
            let address = member.address.clone().or_else(|| self.config.server(member.id).map(MemberAddress::of))?;
            Some(MemberState { id: member.id, address, lag: self.lag_of(member.id) })
        });
        let known = self.state.member_audit().known.iter().copied();
        Some(Box::new(MemberList {
            index,
            membership: membership.clone(),
            states: states.collect(),
            removed: known.filter(|id| membership.member(*id).is_none()).collect(),
            leader: self.cluster.leader(),
            level: self.state.level(),
        }))
    }

    /// Returns how many committed entries a server lacks, or `None` if this server does not hear from it.
    pub(super) fn lag_of(&self, server: ServerId) -> Option<u64> {
        if server == self.me {
            return Some(0);
        }
        let peer = self.cluster.peer_statuses().find(|peer| peer.server == server && peer.is_here)?;
        let durable = self.cluster.followers().find(|(follower, _)| *follower == server).map(|(_, durable)| durable);
        let last = durable.max(peer.last.map(|(last, _)| last))?;
        Some(self.cluster.commit().0.saturating_sub(last.0))
    }

    /// Returns the role of each server in the effective configuration. One whose entry is not committed yet counts as a
    /// learner. Before the cluster is formed, all count as voters.
    pub(super) fn roles(&self) -> impl Iterator<Item = (ServerId, MemberRole)> {
        let membership = self.current_membership();
        self.config.servers.iter().map(move |server| match membership {
            Some(membership) => (server.id, membership.member(server.id).map_or(MemberRole::Learner, |it| it.role)),
            None => (server.id, MemberRole::Voter),
        })
    }

    fn current_membership(&self) -> Option<&Membership> {
        self.cluster.membership_at_join().or(self.cluster.membership().map(|(_, membership)| membership))
    }

    pub(super) fn membership_status(&self) -> MembershipStatus {
        let is_dynamic = self.current_membership().is_some_and(Membership::is_dynamic)
            || self.roles().any(|(_, role)| role != MemberRole::Voter);
        MembershipStatus {
            index: self.cluster.membership().filter(|_| is_dynamic).map_or(LogIndex(0), |(index, _)| index),
            roles: self.roles().filter(|_| is_dynamic).collect(),
            last_term: self.cluster.last().term.0,
        }
    }

    pub(super) fn write_member_metrics(&self, metrics: &mut MetricsPage) {
        let count = |role| self.roles().filter(|(_, other)| *other == role).count();
        let roles = [MemberRole::Voter, MemberRole::Learner, MemberRole::Replica, MemberRole::Leaving];
        let help = "Members of the cluster, as far as this server knows.";
        metrics.labeled("gauge", "syncnet_members", help, "role", roles.map(|role| (role.name(), count(role))));
        let connected = self.roles().filter(|&(id, role)| role == MemberRole::Voter && self.lag_of(id).is_some());
        metrics.gauge(
            "syncnet_voters_connected",
            "Voters that this server hears from, including itself.",
            connected.count(),
        );
    }
}

fn audit_command((entry, membership): (LogIndex, &Membership)) -> Option<LeaderCommand<'static>> {
    let change = membership.change.as_ref()?;
    let author = if change.author.is_empty() { AUTOMATIC_AUTHOR } else { &change.author };
    Some(LeaderCommand::AuditMembers {
        entry,
        members: membership.members.iter().map(|member| member.id).collect(),
        author: author.to_string().into(),
        text: change.summary.clone().into(),
    })
}
