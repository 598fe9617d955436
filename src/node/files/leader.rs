//! The leader's decisions about files: their limits, when a majority has an upload, which holders have left, and whether
//! a membership change must wait for copies.

use crate::chat::LeaderFileCommand;
use crate::chat::State;
use crate::chat::command::LeaderCommand;
use crate::consensus::{Cluster, ReplicaRole};
use crate::model::{ChangeError, Member, MemberChange, Membership};
use crate::node::{LogLevel, Node};
use crate::types::{DirectoryId, FeatureLevel, LogIndex};

impl Node {
    /// Proposes the next decision about files, if one is due. Returns whether it proposed one.
    pub(in crate::node) fn propose_file_decision(&mut self) -> bool {
        if self.cluster.role() != ReplicaRole::Leader || self.state.level() < FeatureLevel::FILES {
            return false;
        }
        let decision = self.durable_uploads().or_else(|| self.changed_limits()).or_else(|| self.departed_holder());
        decision.is_some_and(|decision| {
            self.proposer.propose_alone(self.now, &mut self.cluster, &self.state, LeaderCommand::Files(decision))
        })
    }

    fn changed_limits(&self) -> Option<LeaderFileCommand> {
        (self.config.files != self.state.files().limits()).then_some(LeaderFileCommand::Limits(self.config.files))
    }

    fn durable_uploads(&self) -> Option<LeaderFileCommand> {
        let is_stored =
            |holders| self.cluster.memberships().all(|members| has_majority(&self.cluster, members, holders));
        let waiting = self.state.files().reservations().filter(|(.., reservation)| !reservation.is_durable);
        let files: Vec<_> = waiting.filter(|(_, record, _)| is_stored(&record.holders)).map(|(id, ..)| id).collect();
        (!files.is_empty()).then(|| LeaderFileCommand::Durable { as_of: self.state.applied(), files })
    }

    fn departed_holder(&self) -> Option<LeaderFileCommand> {
        let mut holders = self.state.files().holder_sets().flat_map(|(holders, _)| holders.iter().copied());
        let directory = holders.find(|directory| self.cluster.has_departed(*directory))?;
        Some(LeaderFileCommand::ForgetHolder { directory })
    }

    /// Proposes a membership change, unless it must wait for copies of files.
    pub(in crate::node) fn change_members_with_files(
        &mut self,
        base: LogIndex,
        change: &MemberChange,
        author: &str,
    ) -> Result<Option<LogIndex>, ChangeError> {
        let mut gate = FileGate::new(&self.state, self.knows_durable_files());
        let check = |cluster: &Cluster, next: &Membership| gate.check(cluster, next);
        let result = self.cluster.change_members_if(self.now, base, (change, author), check);
        self.log_gate(gate.unreachable, &result);
        result
    }

    /// Admits a new data directory to a cluster that has files, and whose servers have never changed. Without files,
    /// consensus does that by itself. Returns whether it proposed the admission.
    pub(in crate::node) fn admit_with_files(&mut self) -> bool {
        let is_known = self.knows_durable_files();
        let is_deferred = !is_known || self.state.files().len() > 0;
        self.cluster.defer_admission(is_deferred);
        if !is_deferred {
            return false;
        }
        let mut gate = FileGate::new(&self.state, is_known);
        let result = self.cluster.admit_if(|cluster, next| gate.check(cluster, next));
        self.log_gate(gate.unreachable, &result);
        matches!(result, Ok(Some(_)))
    }

    /// Returns whether this server leads, and its log has no unapplied decision that an upload is durable.
    fn knows_durable_files(&self) -> bool {
        let start = self.cluster.term_start();
        let is_decided = self.state.files().uploads().next().is_none() || self.proposer.is_settled(&self.state);
        start > LogIndex(0) && self.state.applied() >= start && is_decided
    }

    fn log_gate(&mut self, unreachable: usize, result: &Result<Option<LogIndex>, ChangeError>) {
        match result {
            Ok(Some(_)) => {
                self.files.has_logged_wait = false;
                if unreachable > 0 {
                    let text =
                        format!("changing the members without {unreachable} file(s) that no connected server has");
                    self.log_event(LogLevel::Warn, text);
                }
            }
            Err(error @ ChangeError::CopyingFiles(_)) if !self.files.has_logged_wait => {
                self.files.has_logged_wait = true;
                self.log_event(LogLevel::Info, format!("a membership change is waiting: {error}"));
            }
            Ok(None) | Err(_) => {}
        }
    }
}

/// Checks that a membership change keeps every durable file at a majority. Otherwise, replacing the servers one by one
/// would keep the log and lose the files.
struct FileGate<'a> {
    state: &'a State,
    /// Whether `state` lists every file that is or will be durable under the active membership.
    is_complete: bool,
    /// The number of files that the check skipped, because no connected server could supply them.
    unreachable: usize,
}

impl FileGate<'_> {
    fn new(state: &State, is_complete: bool) -> FileGate<'_> {
        FileGate { state, is_complete, unreachable: 0 }
    }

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
