//! Formats the output of `syncnetctl member`. Does no I/O.

use serde::Serialize;

use super::super::voters::describe_voters;
use crate::cli::args::member::RequestedChange;
use crate::cli::commands::render::{columns, count, sanitize};
use crate::config::join_host_port;
use crate::limits;
use crate::model::{
    AWAITS_MEMBERS, CHANGE_WAITING, Condition, Member, MemberAddress, MemberHealth, MemberList, MemberRole,
    MemberState, Problem, QuorumJson, QuorumStatus, RUNNING_ALONE, ServerHealth,
};
use crate::types::{FileId, ServerId};

/// The condition of the members of a list.
pub(super) struct ListHealth {
    quorum: QuorumStatus,
    tolerated_failures: usize,
    /// Whether a file may have no copy. Until the server has counted again after a removal, it may only seem incomplete.
    pub may_lack_files: bool,
    /// The former members that the cluster awaits since a takeover.
    pub awaited: Vec<ServerId>,
    /// Why a change waits for files, if the list is the leader's.
    pub waiting_change: Option<Problem>,
}

/// What a command that changes the members has done.
pub(super) struct Outcome {
    pub is_changed: bool,
    /// The removed servers whose data must be kept.
    pub needed: Vec<ServerId>,
    /// The former members that are no longer awaited.
    pub dismissed: Vec<ServerId>,
    pub abandoned_files: Vec<FileId>,
}

impl ListHealth {
    /// Combines a list with the status of its server. If that has no conditions, only the lag is known.
    pub fn new(list: &MemberList, health: ServerHealth) -> ListHealth {
        let reported = health.quorum.unwrap_or_default();
        let members = rows(list).map(|(&Member { id, role, .. }, state)| {
            let by_lag = match state.lag {
                None => Condition::Disconnected,
                Some(_) if is_caught_up(state) => Condition::Working,
                Some(_) => Condition::CatchingUp,
            };
            let condition = reported.member(id).map_or(by_lag, |member| member.condition);
            MemberHealth { id, is_voter: role == MemberRole::Voter, condition }
        });
        let quorum = QuorumStatus { members: members.collect(), ..reported };
        let tolerated_failures = list.leader.map_or(0, |_| quorum.tolerated_failures(health.missing_links));
        let may_lack_files = health
            .files
            .is_some_and(|it| it.is_checking || [it.lost, it.under_replicated, it.missing, it.corrupt] != [0; 4]);
        let problem = |code| health.problems.iter().find(|problem| problem.code == code).cloned();
        let awaited = problem(RUNNING_ALONE).or(problem(AWAITS_MEMBERS)).map_or(Vec::new(), |problem| problem.servers);
        ListHealth { quorum, tolerated_failures, may_lack_files, awaited, waiting_change: problem(CHANGE_WAITING) }
    }

    fn condition(&self, id: ServerId) -> Condition {
        self.quorum.member(id).map_or(Condition::Disconnected, |member| member.condition)
    }
}

pub(super) fn entries_behind(lag: u64) -> String {
    format!("{} behind", count(lag, "entry", "entries"))
}

fn rows(list: &MemberList) -> impl Iterator<Item = (&Member, &MemberState)> {
    list.membership.members.iter().filter_map(|member| Some((member, list.state(member.id)?)))
}

fn client_address(address: &MemberAddress) -> String {
    sanitize(&join_host_port(&address.host, address.client_port))
}

fn is_caught_up(state: &MemberState) -> bool {
    state.lag.is_some_and(|lag| lag <= limits::CAUGHT_UP_ENTRIES)
}

/// Explains what a member is doing or waiting for.
fn note(list: &MemberList, health: &ListHealth, member: &Member, state: &MemberState) -> Option<String> {
    let voters = list.membership.voters().count();
    let ready = rows(list).filter(|(member, state)| member.role == MemberRole::Learner && is_caught_up(state)).count();
    Some(match member.role {
        _ if state.lag.is_none() => "not reachable".to_string(),
        MemberRole::Leaving => "is being removed".to_string(),
        _ if health.condition(member.id) == Condition::CatchingUp => "catching up".to_string(),
        _ if health.condition(member.id) != Condition::Working => health.quorum.member(member.id)?.problem()?.cause,
        _ if list.leader == Some(member.id) => "leader".to_string(),
        _ if !is_caught_up(state) => "catching up".to_string(),
        MemberRole::Learner if list.leader.is_none() => "waits for a leader".to_string(),
        MemberRole::Learner if ready == 1 && voters % 2 == 1 => {
            format!("waits for a second learner: {} voters tolerate no more failures than {voters}", voters + 1)
        }
        MemberRole::Learner if health.waiting_change.is_some() => "waits for files".to_string(),
        MemberRole::Learner => "is about to be promoted".to_string(),
        _ => return None,
    })
}

pub(super) fn table(list: &MemberList, health: &ListHealth) -> String {
    let mut cells = vec![["Server", "Role", "Address", "Lag", "Note"].map(str::to_string)];
    cells.extend(rows(list).map(|(member, state)| {
        let lag = state.lag.map_or("-".to_string(), |lag| lag.to_string());
        let note = note(list, health, member, state).unwrap_or_default();
        [member.id.to_string(), member.role.name().to_string(), client_address(&state.address), lag, note]
    }));
    let mut text = format!("{}\n\n{}\n", columns(&cells).0.join("\n"), summary(list, health));
    if let Some(change) = &health.quorum.pending_change {
        text += &format!("Not committed yet: {}\n", sanitize(change));
    }
    if !health.awaited.is_empty() {
        text += &format!("Awaited since the takeover: {}\n", ServerId::list(&health.awaited));
    }
    if let Some(Problem { cause, remedy, .. }) = &health.waiting_change {
        text += &sanitize(&format!("Note: {cause}: {remedy}"));
        text.push('\n');
    }
    if list.leader.is_none() {
        text += "No leader is known, so this list may be out of date.\n";
    } else if let Some(outage) = health.quorum.outage() {
        text += &format!("No quorum: {}.\n", sanitize(&outage.cause));
    }
    text
}

fn summary(list: &MemberList, health: &ListHealth) -> String {
    describe_voters(list.membership.members.iter().map(|member| (member.id, member.role)), health.tolerated_failures)
}

/// Describes a change that is complete.
pub(super) fn result(change: &RequestedChange, list: &MemberList, health: &ListHealth, outcome: &Outcome) -> String {
    let (is, was) = if outcome.is_changed { ("is now", "was") } else { ("is already", "was already") };
    let (staying, going) = change.ids();
    let staying = staying.iter().map(|&id| match (change, list.state(id)) {
        (RequestedChange::SetAddress(..), Some(state)) => format!("{id} {is} at {}\n", client_address(&state.address)),
        _ => format!("{id} {is} a voter\n"),
    });
    let going = going.iter().map(|id| match outcome.needed.contains(id) {
        _ if outcome.dismissed.contains(id) => {
            format!("{id} is no longer awaited; keep it stopped, or run `rejoin` there\n")
        }
        true => format!("{id} {was} removed, but keep its data directory: it may have the last copy of a file\n"),
        false => format!("{id} {was} removed, and can be switched off\n"),
    });
    staying.chain(going).collect::<String>() + &summary(list, health) + "\n"
}

#[derive(Serialize)]
struct JsonList<'a> {
    /// Whether the command changed anything. Omitted for `list`.
    #[serde(skip_serializing_if = "Option::is_none")]
    changed: Option<bool>,
    /// The files that `--accept-file-loss` has given up.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    abandoned_files: &'a [FileId],
    /// The former members that the cluster awaits since a takeover.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    awaited: &'a [ServerId],
    index: u64,
    leader: Option<ServerId>,
    members: Vec<JsonMember<'a>>,
    quorum: QuorumJson,
}

#[derive(Serialize)]
struct JsonMember<'a> {
    id: ServerId,
    role: MemberRole,
    ring_position: u16,
    #[serde(flatten)]
    address: &'a MemberAddress,
    lag: Option<u64>,
    note: Option<String>,
    condition: &'static str,
}

pub(super) fn json(list: &MemberList, health: &ListHealth, outcome: Option<&Outcome>) -> String {
    let members = rows(list).map(|(member, state)| JsonMember {
        id: member.id,
        role: member.role,
        ring_position: member.ring.0,
        address: &state.address,
        lag: state.lag,
        note: note(list, health, member, state),
        condition: health.condition(member.id).name(),
    });
    let quorum = QuorumJson::new(&health.quorum, health.tolerated_failures);
    let list = JsonList {
        changed: outcome.map(|it| it.is_changed),
        abandoned_files: outcome.map_or(&[], |it| &it.abandoned_files),
        awaited: &health.awaited,
        index: list.index.0,
        leader: list.leader,
        members: members.collect(),
        quorum,
    };
    // Serializing strings and numbers cannot fail.
    serde_json::to_string(&list).unwrap_or_default() + "\n"
}
