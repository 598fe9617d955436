//! Makes a membership change wait until a majority of the new voters has every durable file. Otherwise, replacing the servers
//! one by one would keep the log and lose the files. Only an operator can give up a file that no connected server has.

use super::FileService;
use super::leader::has_majority;
use crate::chat::command::LeaderCommand;
use crate::chat::{LeaderFileCommand, State};
use crate::consensus::{Cluster, ReplicaRole};
use crate::limits;
use crate::model::{
    CHANGE_WAITING, ChangeError, Member, MemberChange, Membership, Problem, Severity, count_files, list_files,
};
use crate::node::{Context, LogLevel, View};
use crate::types::{DirectoryId, FileId, LogIndex, ServerId, Tick};

/// Why a change waits, with the number of files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wait {
    /// No connected member has the files.
    Missing(usize),
    Copying(usize),
    Verifying(usize),
}

/// The last change that had to wait.
#[derive(Clone, Debug)]
pub(super) struct WaitingChange {
    wait: Wait,
    problem: Problem,
    /// The part of the remedy that depends on which servers are connected.
    return_advice: String,
    /// When it counts as given up, unless it is attempted again.
    until: Tick,
}

impl FileService {
    /// Proposes a membership change, unless it would cost the quorum or must wait for copies of files.
    pub fn change_members(
        &mut self,
        cx: &mut Context<'_>,
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) -> Result<Option<LogIndex>, ChangeError> {
        let (now, is_complete, quorum) = (cx.now, knows_durable_files(cx), cx.quorum.clone());
        let verified = self.verification.verified_directories(cx, base);
        let (cluster, state) = cx.consensus();
        let mut waiting = None;
        let check = |cluster: &Cluster, next: &Membership| {
            quorum.check_change(next)?;
            let Some(wait) = (FileGate { cluster, state, is_complete, verified: &verified }).check(next)? else {
                return Ok(());
            };
            waiting = Some((wait, Vec::from_iter(next.voters().map(|voter| voter.id))));
            let (Wait::Missing(count) | Wait::Copying(count) | Wait::Verifying(count)) = wait;
            Err(ChangeError::CopyingFiles(count as u64))
        };
        let result = cluster.change_members_if(now, base, (change, author), check);
        if let Some((wait, voters)) = waiting {
            if matches!(wait, Wait::Verifying(_)) {
                self.verify_voters(cx, base, &voters);
            }
            self.record_wait(cx, change, wait);
        } else if matches!(result, Ok(Some(_))) {
            self.waiting_change = None;
        }
        result
    }

    fn record_wait(&mut self, cx: &mut Context<'_>, change: &MemberChange, wait: Wait) {
        let now = cx.now.tick;
        let until = now.after(limits::WAITING_CHANGE_LIFETIME);
        self.waiting_change.take_if(|known| known.until <= now);
        // Describing visits every file, so it is repeated only if the text would differ.
        let return_advice = return_advice(cx);
        let is_unchanged = |known: &&mut WaitingChange| known.wait == wait && known.return_advice == return_advice;
        if let Some(known) = self.waiting_change.as_mut().filter(is_unchanged) {
            known.until = until;
            return;
        }
        let problem = describe(cx, change, wait);
        if self.waiting_change.as_ref().is_none_or(|known| known.problem.severity != problem.severity) {
            cx.output.log_event(LogLevel::Info, problem.cause.clone());
        }
        self.waiting_change = Some(WaitingChange { wait, problem, return_advice, until });
    }

    pub fn change_problem(&self, view: &View) -> Option<Problem> {
        let is_current = |it: &&WaitingChange| view.now.tick < it.until && view.cluster.role() == ReplicaRole::Leader;
        Some(self.waiting_change.as_ref().filter(is_current)?.problem.clone())
    }
}

fn describe(view: &View, change: &MemberChange, wait: Wait) -> Problem {
    let waits = |until: String| format!("a membership change is waiting {until}");
    let (severity, cause, remedy) = match wait {
        Wait::Copying(count) => (
            Severity::Note,
            waits(format!("because {}", ChangeError::CopyingFiles(count as u64))),
            "wait, or free disk space on those that cannot store files".to_string(),
        ),
        Wait::Verifying(count) => {
            let cause = waits(format!("until the voters that stay have verified {}", count_files(count as u64)));
            (Severity::Note, cause, "wait".to_string())
        }
        Wait::Missing(count) => {
            let ids: Vec<_> = missing_files(view).take(limits::FILE_IDS_SHOWN_MAX).collect();
            let start = return_advice(view);
            let remedy = format!(
                "{start}recover the files as in docs/operate/lost-file.md; to give them up, run `syncnetctl member {} \
                 --accept-file-loss`",
                command_of(change)
            );
            (
                Severity::Warning,
                waits(format!("for {}, which no connected server has", list_files(count as u64, &ids))),
                remedy,
            )
        }
    };
    Problem::new(CHANGE_WAITING, severity, [], cause, remedy)
}

/// Returns the advice to bring back the servers that may have a missing file, as the start of a sentence.
fn return_advice(view: &View) -> String {
    let is_offline = |id: &ServerId| view.cluster.connected_directory(*id).is_none();
    let offline = Vec::from_iter(view.config.servers.iter().map(|it| it.id).filter(is_offline));
    let absent = Vec::from_iter(view.absent_former_members());
    [("start", offline), ("rejoin", absent)]
        .iter()
        .filter(|(_, servers)| !servers.is_empty())
        .map(|(verb, servers)| format!("{verb} {}, or ", ServerId::list(servers)))
        .collect()
}

/// Returns the words after `syncnetctl member` that request a change, or that wait for it.
fn command_of(change: &MemberChange) -> String {
    let words = |ids: &[ServerId]| Vec::from_iter(ids.iter().map(ServerId::as_str)).join(" ");
    match change {
        MemberChange::Remove(ids) => format!("remove {}", words(ids)),
        MemberChange::Replace { old, new } => format!("replace {old} {new}"),
        MemberChange::Promote(ids) => format!("promote {}", words(ids)),
        MemberChange::Admit { id, .. } => format!("promote {id}"),
        _ => "promote ID".to_string(),
    }
}

/// Handles [`MemberChange::AbandonFiles`] on the leader.
pub(in crate::node) fn abandon_files(cx: &mut Context<'_>, named: &[FileId], author: &str) -> Result<(), ChangeError> {
    let is_current =
        knows_durable_files(cx) && cx.cluster.membership().is_some_and(|(_, it)| hears_majority(&cx.cluster, it));
    if !is_current {
        return Err(ChangeError::Busy);
    }
    let missing: Vec<_> = missing_files(cx).take(limits::FILES_PER_COMMAND_MAX).collect();
    let files: Vec<_> = missing.iter().copied().filter(|file| named.contains(file)).collect();
    if files.is_empty() {
        return if missing.is_empty() { Ok(()) } else { Err(ChangeError::MissingFiles(missing)) };
    }
    let ids = Vec::from_iter(files.iter().map(FileId::to_string)).join(", ");
    if cx.propose_alone(LeaderCommand::Files(LeaderFileCommand::Remove { files })) {
        cx.output.log_event(LogLevel::Warn, format!("{author} has given up files that no connected server has: {ids}"));
    }
    Err(ChangeError::Busy)
}

/// Returns the durable files that no connected member has. Visits every file.
fn missing_files(view: &View) -> impl Iterator<Item = FileId> {
    let members = view.cluster.membership().map(|(_, members)| members);
    let durable = view.state.files().after(FileId(0)).filter(|(_, it)| it.reservation().is_none_or(|it| it.is_durable));
    durable
        .filter(move |(_, it)| members.is_some_and(|all| !has_source(&view.cluster, all, &it.holders)))
        .map(|(id, _)| id)
}

/// Returns whether this server leads, and its log has no unapplied decision that an upload is durable.
fn knows_durable_files(cx: &Context<'_>) -> bool {
    let start = cx.cluster.term_start();
    let is_decided = cx.state.files().uploads().next().is_none() || cx.output.proposer.is_settled(&cx.state);
    start > LogIndex(0) && cx.state.applied() >= start && is_decided
}

fn has_source(cluster: &Cluster, members: &Membership, holders: &[DirectoryId]) -> bool {
    let mut connected = members.members.iter().filter_map(|it| cluster.connected_directory(it.id));
    connected.any(|directory| holders.contains(&directory))
}

/// Returns whether a majority of the voters is connected. Without one, a file may only seem to be missing.
fn hears_majority(cluster: &Cluster, members: &Membership) -> bool {
    let connected: Vec<_> = members.voters().filter_map(|voter| cluster.connected_directory(voter.id)).collect();
    has_majority(cluster, members, &connected)
}

struct FileGate<'a> {
    cluster: &'a Cluster,
    state: &'a State,
    /// Whether `state` lists every file that is or will be durable under the active membership.
    is_complete: bool,
    /// The data directories that have just read all their copies.
    verified: &'a [DirectoryId],
}

impl FileGate<'_> {
    fn check(&self, next: &Membership) -> Result<Option<Wait>, ChangeError> {
        let (cluster, files) = (self.cluster, self.state.files());
        let (_, active) = cluster.membership().ok_or(ChangeError::Busy)?;
        let directory = |member: &Member| member.directory;
        let changes_voters = !active.voters().map(directory).eq(next.voters().map(directory));
        if !changes_voters && active.members.iter().all(|member| next.member(member.id).is_some()) {
            return Ok(None);
        }
        if !self.is_complete {
            return Err(ChangeError::Busy);
        }
        // The table does not know of corruption that no one has read yet, and a voter that leaves may have the only intact copy.
        let loses_voter = active.voters().any(|voter| next.voters().all(|other| other.id != voter.id));
        let durable = files.reservations().filter(|(.., reservation)| reservation.is_durable);
        let (mut missing, mut copying, mut verifying) = (0, 0, 0);
        for (holders, count) in files.holder_sets().chain(durable.map(|(_, record, _)| (&record.holders[..], 1))) {
            let verified = || Vec::from_iter(holders.iter().copied().filter(|it| self.verified.contains(it)));
            // A server without a vote is kept only while it may be the last source of a file.
            if !has_majority(cluster, next, holders) && (changes_voters || !has_source(cluster, next, holders)) {
                *(if has_source(cluster, active, holders) { &mut copying } else { &mut missing }) += count;
            } else if loses_voter && !has_majority(cluster, next, &verified()) {
                verifying += count;
            }
        }
        Ok(match (missing, copying, verifying) {
            (1.., ..) if !hears_majority(cluster, active) => return Err(ChangeError::Busy),
            (1.., ..) => Some(Wait::Missing(missing)),
            (_, 1.., _) => Some(Wait::Copying(copying)),
            (.., 1..) => Some(Wait::Verifying(verifying)),
            _ => None,
        })
    }
}
