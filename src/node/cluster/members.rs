//! Membership requests, and the changes that the leader makes by itself.
//!
//! The client's server authorizes a change against its latest state and passes it to the leader, which responds once the
//! change is committed. If the leader or the link to it is lost first, the client gets [`ChangeError::NotLeader`] and
//! repeats the request, which is harmless.
//!
//! The leader posts each committed change to the audit log, and starts no other until that is applied. The next leader
//! does the same, so a change is audited exactly once.

use std::collections::{BTreeMap, BTreeSet};

use super::succession;
use crate::chat::accounts::Principal;
use crate::chat::authorization::Permission;
use crate::chat::command::LeaderCommand;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{
    ChangeError, ErrorCode, MemberAddress, MemberChange, MemberList, MemberRole, MemberState, Membership, Response,
};
use crate::node::files::{FileService, abandon_files};
use crate::node::reads::FreshQuery;
use crate::node::{Context, Effect, View};
use crate::protocol::wire::peer::{PeerMessage, VERIFIES_FILES};
use crate::types::{ConnId, FeatureLevel, LogIndex, ServerId, Term};
use crate::util::marks::mark;

/// The author in the audit log of a change that the leader made by itself. It is not a valid user name.
const AUTOMATIC_AUTHOR: &str = "the leader";

type ChangeResult = Result<Box<MemberList>, ChangeError>;

/// The requested changes that have no result yet.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct MemberRequests {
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

    /// Passes a change to the leader. `fresh` is whether this server has applied everything that was committed when the
    /// request arrived.
    pub fn forward(
        &mut self,
        cx: &mut Context<'_>,
        (conn, id): (ConnId, u64),
        base: LogIndex,
        change: Box<MemberChange>,
        fresh: bool,
    ) {
        if let Err(code) = authorize_member_change(cx, conn, &change) {
            return cx.reject(conn, id, code);
        }
        let leader = match self.leader_for_member_change(cx, conn, fresh) {
            Ok(leader) => leader,
            Err(error) => return cx.reply(conn, Response::MembersChanged { id, result: Err(error) }),
        };
        // An older leader cannot decode it, and does not wait for such files either.
        if matches!(*change, MemberChange::AbandonFiles(_))
            && leader != cx.me
            && !cx.peers.supports(leader, VERIFIES_FILES)
        {
            let result = member_list(cx).ok_or(ChangeError::Busy);
            return cx.reply(conn, Response::MembersChanged { id, result });
        }
        let author = match cx.principal_of(conn) {
            Principal::Account(account, _) | Principal::Bot(account, _) => account.name.shown.to_string(),
            Principal::Operator | Principal::Proxy | Principal::Guest => format!("operator of {}", cx.me),
        };
        self.last_token += 1;
        let token = self.last_token;
        self.forwarded.insert(conn, ForwardedChange { id, token, leader });
        mark("membership changes requested at the leader", leader == cx.me);
        if leader == cx.me {
            self.own.push(OwnChange { token, base, change, author });
        } else {
            cx.output.emit(Effect::Peer(leader, PeerMessage::ChangeMembers { token, base, change, author }));
        }
    }

    fn leader_for_member_change(&self, view: &View, conn: ConnId, fresh: bool) -> Result<ServerId, ChangeError> {
        let is_linked = |leader: &ServerId| *leader == view.me || view.cluster.links().any(|link| link == *leader);
        let leader = view.cluster.leader().filter(|leader| fresh && is_linked(leader)).ok_or(ChangeError::NotLeader)?;
        let lacks_level = view.state.level() < FeatureLevel::MEMBERSHIP;
        if lacks_level && !view.servers_below(FeatureLevel::MEMBERSHIP).is_empty() {
            return Err(ChangeError::Rejected(view.upgrade_needed_message(FeatureLevel::MEMBERSHIP)));
        }
        if lacks_level || self.forwarded.contains_key(&conn) { Err(ChangeError::Busy) } else { Ok(leader) }
    }

    /// Starts a change that a server has authorized.
    pub fn on_change(
        &mut self,
        cx: &mut Context<'_>,
        files: &mut FileService,
        requester: (ServerId, u64),
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) {
        self.finish_proposed_change(cx);
        let started = last_audited_membership(cx).and_then(|index| {
            // Servers that are not members can connect too.
            if cx.config.server(requester.0).is_none() || author.len() > limits::CHANGE_AUTHOR_BYTES_MAX {
                return Err(ChangeError::NotLeader);
            }
            check_member_change(change)?;
            let removed = match change {
                MemberChange::AbandonFiles(ids) => return abandon_files(cx, ids, author).map(|()| None),
                MemberChange::Remove(ids) => &ids[..],
                MemberChange::Replace { old, .. } => std::slice::from_ref(old),
                _ => &[],
            };
            cx.check_hold_remains(removed).map_err(ChangeError::Rejected)?;
            if matches!(change, MemberChange::Remove(_)) && !succession::dismiss(cx, removed) {
                return Err(ChangeError::Busy);
            }
            // A joining server has not seen any membership. A delayed join cannot undo a removal, because the removed
            // data directory is retired.
            let base = if matches!(change, MemberChange::Join { .. }) { index } else { base };
            files.change_members(cx, base, change, author)
        });
        match started {
            Ok(Some(index)) => self.proposed = Some(ProposedChange { requester, index, term: cx.cluster.term() }),
            Ok(None) => self.send_change_result(cx, requester, member_list(cx).ok_or(ChangeError::Busy)),
            Err(error) => self.send_change_result(cx, requester, Err(error)),
        }
    }

    /// Starts and completes requested changes, and proposes an audit entry or an automatic change if one is due.
    /// Returns whether it proposed one of those.
    pub fn advance(&mut self, cx: &mut Context<'_>, files: &mut FileService) -> bool {
        for OwnChange { token, base, change, author } in std::mem::take(&mut self.own) {
            self.on_change(cx, files, (cx.me, token), base, &change, &author);
        }
        self.finish_proposed_change(cx);
        if cx.cluster.role() != ReplicaRole::Leader {
            return false;
        }
        if let Some(audit) = unaudited_membership(cx).and_then(audit_command) {
            return cx.state.level() >= FeatureLevel::MEMBERSHIP && cx.propose_alone(audit);
        }
        // Until the servers first change, only admissions are due, and they work at any feature level.
        let fixed = cx.cluster.membership().filter(|(_, active)| !active.is_dynamic()).map(|(index, _)| index);
        let (Some(base), Some(change)) = (fixed.or_else(|| last_audited_membership(cx).ok()), cx.cluster.due_change())
        else {
            return false;
        };
        matches!(files.change_members(cx, base, &change, ""), Ok(Some(_)))
    }

    fn finish_proposed_change(&mut self, cx: &mut Context<'_>) {
        let Some(ProposedChange { requester, index, term }) = self.proposed else { return };
        let is_same_term = cx.cluster.term() == term;
        let result = if is_same_term && cx.cluster.membership().is_some_and(|(committed, _)| committed >= index) {
            member_list(cx).ok_or(ChangeError::Busy)
        } else if is_same_term && cx.cluster.role() == ReplicaRole::Leader {
            return;
        } else {
            Err(ChangeError::NotLeader)
        };
        self.proposed = None;
        self.send_change_result(cx, requester, result);
    }

    fn send_change_result(&mut self, cx: &mut Context<'_>, (server, token): (ServerId, u64), result: ChangeResult) {
        if server == cx.me {
            self.on_change_result(cx, server, token, result);
        } else {
            cx.output.emit(Effect::Peer(server, PeerMessage::MembersChanged { token, result }));
        }
    }

    pub fn on_change_result(&mut self, cx: &mut Context<'_>, from: ServerId, token: u64, result: ChangeResult) {
        let is_match = |_: &ConnId, waiting: &mut ForwardedChange| (waiting.leader, waiting.token) == (from, token);
        let waiting = self.forwarded.extract_if(.., is_match).next();
        if let Some((conn, ForwardedChange { id, .. })) = waiting {
            cx.reply(conn, Response::MembersChanged { id, result });
        }
    }

    /// Ends the requests that depend on a link that was closed or replaced. The other server may have restarted, in which
    /// case it reuses its tokens.
    pub fn on_link_changed(&mut self, cx: &mut Context<'_>, server: ServerId) {
        self.proposed.take_if(|proposed| proposed.requester.0 == server);
        self.fail_forwarded_changes(cx, |leader| leader == server);
    }

    /// Ends the requests that were passed to a former leader, which may never respond.
    pub fn on_leader_changed(&mut self, cx: &mut Context<'_>) {
        self.finish_proposed_change(cx);
        let current = cx.cluster.leader();
        self.fail_forwarded_changes(cx, |leader| Some(leader) != current);
    }

    fn fail_forwarded_changes(&mut self, cx: &mut Context<'_>, is_lost: impl Fn(ServerId) -> bool) {
        let lost: Vec<_> = self.forwarded.extract_if(.., |_, waiting| is_lost(waiting.leader)).collect();
        for (conn, ForwardedChange { id, .. }) in lost {
            cx.reply(conn, Response::MembersChanged { id, result: Err(ChangeError::NotLeader) });
        }
    }
}

/// Responds with the members. It does not need a quorum.
pub(in crate::node) fn list_members(cx: &mut Context<'_>, conn: ConnId, id: u64) {
    if let Err(code) = cx.authorize(conn, Permission::ViewCluster) {
        return cx.reject(conn, id, code);
    }
    let Some(mut list) = member_list(cx) else {
        let text = "this server has not received the members yet: use another server, or retry later".to_string();
        return cx.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
    };
    // Who made a change is part of the audit log.
    if let Some(change) = &mut list.membership.change
        && cx.authorize(conn, Permission::Administer).is_err()
    {
        change.author.clear();
    }
    cx.reply(conn, Response::Members { id, list });
}

/// Checks a requested change. Returns the query that continues it, unless it was rejected.
pub(in crate::node) fn request_member_change(
    cx: &mut Context<'_>,
    conn: ConnId,
    id: u64,
    base: LogIndex,
    change: Box<MemberChange>,
) -> Option<FreshQuery> {
    if let Err(code) = authorize_member_change(cx, conn, &change) {
        cx.reject(conn, id, code);
        return None;
    }
    match check_member_change(&change) {
        // The state may lack a revocation, so the permission is checked again once it is up to date.
        Ok(()) => return Some(FreshQuery::ChangeMembers { id, base, change }),
        Err(error) => cx.reply(conn, Response::MembersChanged { id, result: Err(error) }),
    }
    None
}

fn authorize_member_change(view: &View, conn: ConnId, change: &MemberChange) -> Result<(), ErrorCode> {
    let is_join = matches!(change, MemberChange::Join { .. });
    view.authorize(conn, if is_join { Permission::CopyData } else { Permission::Administer })
}

/// Returns the index of the committed membership if this server is the leader and may start a change.
fn last_audited_membership(view: &View) -> Result<LogIndex, ChangeError> {
    if view.cluster.role() != ReplicaRole::Leader {
        return Err(ChangeError::NotLeader);
    }
    let is_ready = view.state.level() >= FeatureLevel::MEMBERSHIP
        && unaudited_membership(view).is_none()
        && view.unrecorded_settings().is_empty();
    view.cluster.membership().filter(|_| is_ready).map(|(index, _)| index).ok_or(ChangeError::Busy)
}

fn unaudited_membership(view: &View) -> Option<(LogIndex, &Membership)> {
    let audited = view.state.cluster().member_audit().audited;
    view.cluster.membership().filter(|(index, membership)| membership.is_dynamic() && *index > audited)
}

fn member_list(view: &View) -> Option<Box<MemberList>> {
    let (index, membership) = view.cluster.membership()?;
    let states = membership.members.iter().filter_map(|member| {
        let address = member.address.clone().or_else(|| view.config.server(member.id).map(MemberAddress::of))?;
        Some(MemberState { id: member.id, address, lag: view.lag_of(member.id) })
    });
    let mut known = view.state.cluster().member_audit().known.clone();
    let former = view.takeover().into_iter().flat_map(|record| record.details.former_ids.iter().copied());
    known.extend(BTreeSet::from_iter(former.chain(view.awaited()).filter(|id| !known.contains(id))));
    Some(Box::new(MemberList {
        index,
        membership: membership.clone(),
        states: states.collect(),
        removed: known.into_iter().filter(|id| membership.member(*id).is_none()).collect(),
        leader: view.cluster.leader(),
        level: view.state.level(),
    }))
}

pub(in crate::node) fn write_member_metrics(view: &View, metrics: &mut MetricsPage) {
    let count = |role| view.roles().filter(|(_, other)| *other == role).count();
    let roles = [MemberRole::Voter, MemberRole::Learner, MemberRole::Replica, MemberRole::Leaving];
    let help = "Members of the cluster, as far as this server knows.";
    metrics.labeled("gauge", "syncnet_members", help, "role", roles.map(|role| (role.name(), count(role))));
    let help =
        "Voters that count toward the quorum: they are connected with their own data directory, and store new entries.";
    metrics.gauge("syncnet_voters_connected", help, view.quorum.counting());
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

/// Runs the checks that do not depend on the members. They also bound the size of a waiting request.
pub(in crate::node) fn check_member_change(change: &MemberChange) -> Result<(), ChangeError> {
    let checked = match change {
        MemberChange::Join { address, .. } | MemberChange::SetAddress { address, .. } => address.validate(),
        MemberChange::Promote(ids) | MemberChange::Remove(ids) if ids.len() > limits::SERVERS_MAX => {
            Err(format!("a change can name at most {} servers", limits::SERVERS_MAX))
        }
        MemberChange::AbandonFiles(ids) if ids.len() > limits::FILES_PER_COMMAND_MAX => {
            Err(format!("a change can name at most {} files", limits::FILES_PER_COMMAND_MAX))
        }
        MemberChange::Promote(_) | MemberChange::Remove(_) | MemberChange::Replace { .. } => Ok(()),
        MemberChange::AbandonFiles(_) => Ok(()),
        MemberChange::Admit { .. } => Err("only the leader admits a new data directory".to_string()),
    };
    checked.map_err(ChangeError::Rejected)
}
