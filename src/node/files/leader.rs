//! The leader's decisions about files: when a majority has an upload, which holders have left, and whether a membership
//! change must wait for copies.

use super::FileService;
use crate::chat::command::LeaderCommand;
use crate::chat::{LeaderFileCommand, State};
use crate::consensus::{Cluster, ReplicaRole};
use crate::model::{ChangeError, Member, MemberChange, Membership};
use crate::node::LogLevel;
use crate::node::context::Context;
use crate::node::view::View;
use crate::types::{DirectoryId, FeatureLevel, LogIndex};

impl FileService {
    /// Proposes a membership change, unless it would cost the quorum or must wait for copies of files.
    pub fn change_members(
        &mut self,
        cx: &mut Context<'_>,
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) -> Result<Option<LogIndex>, ChangeError> {
        let (now, is_known, quorum) = (cx.now, knows_durable_files(cx), cx.quorum.clone());
        let (cluster, state) = cx.consensus();
        let may_have_unlisted_copy = &|directory| self.inventory.may_have_unlisted_copy(state, directory);
        let mut gate = FileGate { state, may_have_unlisted_copy, is_complete: is_known, unreachable: 0 };
        let check =
            |cluster: &Cluster, next: &Membership| quorum.check_change(next).and_then(|()| gate.check(cluster, next));
        let result = cluster.change_members_if(now, base, (change, author), check);
        let unreachable = gate.unreachable;
        self.log_gate(cx, unreachable, &result);
        result
    }

    fn log_gate(&mut self, cx: &mut Context<'_>, unreachable: usize, result: &Result<Option<LogIndex>, ChangeError>) {
        match result {
            Ok(Some(_)) => {
                self.has_logged_wait = false;
                if unreachable > 0 {
                    let text =
                        format!("changing the members without {unreachable} file(s) that no connected server has");
                    cx.output.log_event(LogLevel::Warn, text);
                }
            }
            Err(error @ ChangeError::CopyingFiles(_)) if !self.has_logged_wait => {
                self.has_logged_wait = true;
                cx.output.log_event(LogLevel::Info, format!("a membership change is waiting: {error}"));
            }
            Ok(None) | Err(_) => {}
        }
    }

    /// Proposes the next decision about files, if one is due. Returns whether it proposed one.
    pub fn propose_decision(&mut self, cx: &mut Context<'_>) -> bool {
        self.missing_receivers.update(cx);
        if cx.cluster.role() != ReplicaRole::Leader || cx.state.level() < FeatureLevel::FILES {
            return false;
        }
        let decision = durable_uploads(cx).or_else(|| departed_holder(cx));
        let decision = decision.or_else(|| self.missing_receivers.due(cx));
        decision.is_some_and(|decision| cx.propose_alone(LeaderCommand::Files(decision)))
    }
}

fn durable_uploads(view: &View) -> Option<LeaderFileCommand> {
    let is_stored = |holders| view.cluster.memberships().all(|members| has_majority(&view.cluster, members, holders));
    let waiting = view.state.files().reservations().filter(|(.., reservation)| !reservation.is_durable);
    let files: Vec<_> = waiting.filter(|(_, record, _)| is_stored(&record.holders)).map(|(id, ..)| id).collect();
    (!files.is_empty()).then(|| LeaderFileCommand::Durable { as_of: view.state.applied(), files })
}

fn departed_holder(view: &View) -> Option<LeaderFileCommand> {
    let mut holders = view.state.files().holder_sets().flat_map(|(holders, _)| holders.iter().copied());
    let directory = holders.find(|directory| view.cluster.has_departed(*directory))?;
    Some(LeaderFileCommand::ForgetHolder { directory })
}

/// Returns whether this server leads, and its log has no unapplied decision that an upload is durable.
fn knows_durable_files(cx: &Context<'_>) -> bool {
    let start = cx.cluster.term_start();
    let is_decided = cx.state.files().uploads().next().is_none() || cx.output.proposer.is_settled(&cx.state);
    start > LogIndex(0) && cx.state.applied() >= start && is_decided
}

/// Checks that a membership change keeps every durable file at a majority. Otherwise, replacing the servers one by one
/// would keep the log and lose the files.
struct FileGate<'a> {
    state: &'a State,
    /// Returns whether this server, with that data directory, may have a copy that `state` does not list.
    may_have_unlisted_copy: &'a dyn Fn(DirectoryId) -> bool,
    /// Whether `state` lists every file that is or will be durable under the active membership.
    is_complete: bool,
    /// The number of files that the check skipped, because no connected server could supply them.
    unreachable: usize,
}

impl FileGate<'_> {
    fn check(&mut self, cluster: &Cluster, next: &Membership) -> Result<(), ChangeError> {
        let (_, active) = cluster.membership().ok_or(ChangeError::Busy)?;
        let directory = |member: &Member| member.directory;
        let changes_voters = !active.voters().map(directory).eq(next.voters().map(directory));
        if !changes_voters && active.members.iter().all(|member| next.member(member.id).is_some()) {
            return Ok(());
        }
        if !self.is_complete {
            return Err(ChangeError::Busy);
        }
        let files = self.state.files();
        let durable = files.reservations().filter(|(.., reservation)| reservation.is_durable);
        let mut waiting = 0;
        for (holders, count) in files.holder_sets().chain(durable.map(|(_, record, _)| (&record.holders[..], 1))) {
            let has_source = |members: &Membership| {
                let mut connected = members.members.iter().filter_map(|it| cluster.connected_directory(it.id));
                connected.any(|directory| holders.contains(&directory))
            };
            // A server without a vote is kept only while it is the last source of a file.
            if has_majority(cluster, next, holders) || (!changes_voters && has_source(next)) {
                continue;
            }
            *(if has_source(active) { &mut waiting } else { &mut self.unreachable }) += count;
        }
        // Any majority has a copy of every file. Without one, a file may only seem to be lost.
        let connected: Vec<_> = active.voters().filter_map(|voter| cluster.connected_directory(voter.id)).collect();
        if self.unreachable > 0 && !has_majority(cluster, active, &connected) {
            return Err(ChangeError::Busy);
        }
        // Nor is a file lost because its last copy could not be read for a while.
        if self.unreachable > 0 && (self.may_have_unlisted_copy)(cluster.sender().directory) {
            waiting += std::mem::take(&mut self.unreachable);
        }
        if waiting == 0 { Ok(()) } else { Err(ChangeError::CopyingFiles(waiting as u64)) }
    }
}

/// Returns whether the holders include a majority of the voters. A voter that is connected with another data directory
/// has lost the listed one.
pub(super) fn has_majority(cluster: &Cluster, members: &Membership, holders: &[DirectoryId]) -> bool {
    let is_holder = |voter: &&Member| {
        holders.contains(&voter.directory)
            && cluster.connected_directory(voter.id).is_none_or(|directory| directory == voter.directory)
    };
    2 * members.voters().filter(is_holder).count() > members.voters().count()
}
