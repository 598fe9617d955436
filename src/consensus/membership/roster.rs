//! The membership as recorded in the log, and how a server with a replaced data directory regains its vote.
//!
//! A membership entry lists each server with its data directory. A server with a different directory is a learner: it
//! receives the log but cannot vote. Once it has caught up, the leader proposes a membership entry with the new
//! directory ("admission"). Servers are admitted one at a time, and two rules make this safe:
//!
//! 1. While a server has the new entry in its log but does not know it to be committed, it counts neither the old nor
//!    the new directory, for commits or for elections. Any majority without the entry therefore overlaps the majority
//!    that committed it.
//! 2. The leader that proposes the entry must have been elected without the replaced server's vote. Any vote cast with
//!    the old directory then belongs to an earlier term, so the server cannot vote twice in the same term.

use std::collections::BTreeSet;

use crate::consensus::members::{self, decode_members, encode_members};
use crate::consensus::message::{ClusterMember, ClusterMembers, ClusterMessage, Entry, EntryKind, LogPosition};
use crate::consensus::replication::progress::SendMode;
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::types::{Blob, DirectoryId, GroupId, LogIndex, LogLevel, ServerId};

/// The membership entries in the log: the active entry, followed by any uncommitted ones. The active entry is the last
/// one known to be committed or, if none is, the first one in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Roster {
    entries: Vec<(LogIndex, ClusterMembers)>,
    /// Data directories that were replaced while this process was running. A cluster sees only a handful in its
    /// lifetime.
    replaced_directories: BTreeSet<DirectoryId>,
}

impl Roster {
    /// Returns the active membership. Only its members' votes and responses count toward a quorum.
    pub(in crate::consensus) fn active(&self) -> Option<&ClusterMembers> {
        self.entries.first().map(|(_, members)| members)
    }

    /// Returns the membership of log entry 1 if that entry is still the active one.
    pub(in crate::consensus) fn first_entry(&self) -> Option<&ClusterMembers> {
        let (index, members) = self.entries.first()?;
        (index.0 == 1).then_some(members)
    }

    /// Returns whether there is no uncommitted membership change.
    pub(in crate::consensus) fn is_settled(&self) -> bool {
        self.entries.len() <= 1
    }

    /// Returns whether a member's data directory counts toward a quorum. While a replacement is uncommitted, neither
    /// the old nor the new directory counts.
    pub(in crate::consensus) fn counts_toward_quorum(&self, member: &ClusterMember) -> bool {
        let same = |(_, members): &(LogIndex, ClusterMembers)| {
            find(members, member.id).is_some_and(|other| other.directory == member.directory)
        };
        self.entries.iter().all(same)
    }

    /// Returns whether the server will be a member with this data directory once all entries are committed.
    pub(in crate::consensus) fn latest_contains(&self, server: ServerId, directory: DirectoryId) -> bool {
        let last = self.entries.last();
        last.and_then(|(_, members)| find(members, server)).is_some_and(|member| member.directory == directory)
    }

    pub(in crate::consensus) fn push(&mut self, index: LogIndex, members: ClusterMembers) {
        self.truncate(index.previous());
        self.entries.push((index, members));
    }

    /// Inserts a membership entry that was unreadable and has been repaired.
    pub(in crate::consensus) fn insert(&mut self, index: LogIndex, members: ClusterMembers) {
        let at = self.entries.partition_point(|&(other, _)| other < index);
        if at > 0 && self.entries.get(at).is_none_or(|&(other, _)| other != index) {
            self.entries.insert(at, (index, members));
        }
    }

    pub(in crate::consensus) fn truncate(&mut self, to: LogIndex) {
        self.entries.retain(|&(index, _)| index <= to);
    }

    /// Resets the roster to the membership of an installed checkpoint.
    pub(in crate::consensus) fn reset_to(&mut self, index: LogIndex, members: ClusterMembers) {
        self.entries = vec![(index, members)];
    }

    /// Advances to a new commit index. Returns the members whose data directory changed.
    fn committed(&mut self, commit: LogIndex) -> Vec<ClusterMember> {
        let mut changed = Vec::new();
        while self.entries.len() > 1 && self.entries[1].0 <= commit {
            let (_, before) = self.entries.remove(0);
            for member in &self.entries[0].1.members {
                let former = before.members.iter().find(|former| former.id == member.id);
                if let Some(former) = former.filter(|former| former.directory != member.directory) {
                    self.replaced_directories.insert(former.directory);
                    self.replaced_directories.remove(&member.directory);
                    changed.push(*member);
                }
            }
        }
        changed
    }
}

impl Cluster {
    pub(in crate::consensus) fn member(&self, server: ServerId) -> Option<&ClusterMember> {
        find(self.roster.active()?, server)
    }

    pub(in crate::consensus) fn member_count(&self) -> usize {
        self.roster.active().map_or(0, |members| members.members.len())
    }

    /// Returns whether the server is a member with this data directory. Only then do its votes and responses count
    /// toward a quorum.
    pub(in crate::consensus) fn is_member(&self, server: ServerId, directory: DirectoryId) -> bool {
        self.member(server)
            .is_some_and(|member| member.directory == directory && self.roster.counts_toward_quorum(member))
    }

    /// Returns whether any membership entry in our log, committed or not, lists the server with this data directory.
    pub(in crate::consensus) fn is_known(&self, server: ServerId, directory: DirectoryId) -> bool {
        let lists_server = |(_, members): &(LogIndex, ClusterMembers)| {
            find(members, server).is_some_and(|member| member.directory == directory)
        };
        self.roster.entries.iter().any(lists_server)
    }

    pub(in crate::consensus) fn link_directory(&self, server: ServerId) -> Option<DirectoryId> {
        Some(self.peer(server)?.link.as_ref()?.directory)
    }

    /// Like [`is_member`](Cluster::is_member), using the data directory of the server's link.
    pub(in crate::consensus) fn is_link_member(&self, server: ServerId) -> bool {
        self.link_directory(server).is_some_and(|directory| self.is_member(server, directory))
    }

    /// Like [`is_known`](Cluster::is_known), using the data directory of the server's link.
    pub(in crate::consensus) fn is_link_known(&self, server: ServerId) -> bool {
        self.link_directory(server).is_some_and(|directory| self.is_known(server, directory))
    }

    /// Returns whether we accept a connected server as leader or candidate. Its data directory may be unknown to us,
    /// because we may be missing the entry that admitted it and can only get that entry from the leader. Accepting such
    /// a server is safe: a server campaigns only if it knows that it is a member (Ongaro's thesis, 2014, §4.1), and an
    /// elected server has all committed entries.
    pub(in crate::consensus) fn accepts_as_leader(&self, server: ServerId) -> bool {
        let Some(link) = self.peer(server).and_then(|peer| peer.link.as_ref()) else {
            return false;
        };
        let Some(ours) = self.roster.active() else {
            return true;
        };
        let same_cluster = link.hello.is_some_and(|hello| hello.cluster == ours.cluster);
        self.is_known(server, link.directory)
            || (same_cluster && !self.roster.replaced_directories.contains(&link.directory))
    }

    /// Activates membership entries that are now committed.
    pub(in crate::consensus) fn commit_members(&mut self) {
        let changed = self.roster.committed(self.commit);
        if changed.is_empty() {
            return;
        }
        for member in &changed {
            let text = if member.id != self.me {
                format!("{} has caught up and can vote with its new data directory", member.id)
            } else if member.directory == self.directory {
                format!("{} has caught up and can vote again", self.me)
            } else {
                format!("this data directory of {} has been replaced by another one and can no longer vote", self.me)
            };
            self.log_event(LogLevel::Info, text);
        }
        if !self.is_voter() && matches!(self.role, RoleState::Leader(_) | RoleState::Candidate(_)) {
            self.become_leaderless(false);
        }
        self.heartbeat_due = true;
        self.reset_election_timer();
        self.allow_immediate_campaign();
    }

    /// Validates a membership entry from the leader and adds it to the roster. Returns whether it may be written to the
    /// log.
    pub(in crate::consensus) fn learn_members(&mut self, entry: &Entry) -> bool {
        let Some(found) = decode_members(&entry.payload).filter(|_| entry.kind == EntryKind::Members) else {
            let text = format!("entry {} from the leader is not a valid membership entry", entry.index);
            self.log_event(LogLevel::Error, text);
            return false;
        };
        if let Some(mismatch) = members::config_mismatch(&found, &self.config) {
            self.outputs.push_back(ClusterOutput::Misconfigured(mismatch));
            return false;
        }
        if self.roster.active().is_some_and(|ours| ours.cluster != found.cluster) && entry.index.0 > 1 {
            let text = format!("entry {} from the leader belongs to another cluster", entry.index);
            self.log_event(LogLevel::Error, text);
            return false;
        }
        let is_first = self.member_count() == 0;
        self.roster.push(entry.index, found);
        if is_first {
            self.report_catching_up();
        }
        true
    }

    /// Warns that this server has a new data directory and cannot vote yet. `commit_members` logs a second message once
    /// the server can vote again.
    pub(in crate::consensus) fn report_catching_up(&mut self) {
        if self.member_count() > 0 && !self.is_known(self.me, self.directory) {
            let text = format!(
                "{} has a new data directory: it is copying data from its peers and cannot vote until it \
                     has caught up",
                self.me
            );
            self.log_event(LogLevel::Warn, text);
        }
    }

    /// Loads the membership entries found during recovery. Fails if they do not match the configuration.
    pub(in crate::consensus) fn recover_members(&mut self, entries: &[Entry]) -> Result<(), String> {
        for entry in entries {
            let members = decode_members(&entry.payload)
                .ok_or_else(|| format!("cannot decode the membership entry at log index {}", entry.index))?;
            if let Some(mismatch) = members::config_mismatch(&members, &self.config) {
                return Err(mismatch);
            }
            self.roster.push(entry.index, members);
        }
        Ok(())
    }

    // --- Admission --------------------------------------------------------------------------------

    /// On the leader, admits a learner that has caught up.
    pub(in crate::consensus) fn check_admission(&mut self) {
        let RoleState::Leader(leader) = &self.role else {
            return;
        };
        if !self.roster.is_settled() || self.commit < leader.term_start || !self.can_propose() {
            return;
        }
        let last = self.log.last().index;
        let caught_up = leader.progress.iter().find_map(|(&server, progress)| {
            let directory = self.link_directory(server)?;
            let replaced =
                self.member(server)?.directory != directory && !self.roster.replaced_directories.contains(&directory);
            let is_caught_up = progress.mode == SendMode::Replicate
                && progress.durable.0.saturating_add(limits::CAUGHT_UP_ENTRIES) >= last.0
                && progress.durable >= leader.term_start;
            (replaced && is_caught_up).then_some((server, directory))
        });
        let Some((server, directory)) = caught_up else {
            return;
        };
        if leader.votes.contains(&server) {
            if self.reelected_for != Some(directory) {
                self.reelected_for = Some(directory);
                let text = format!(
                    "{} is seeking re-election before admitting {server}, which voted for it with its old \
                         data directory",
                    self.me
                );
                self.log_event(LogLevel::Info, text);
                self.become_candidate(true);
            }
            return;
        }
        let Some(mut members) = self.roster.active().cloned() else {
            return;
        };
        for member in members.members.iter_mut().filter(|member| member.id == server) {
            member.directory = directory;
        }
        let payload = Blob::new(&encode_members(&members));
        if let Some(index) = self.propose(self.now, EntryKind::Members, payload) {
            self.roster.push(index, members);
            let text =
                format!("{server} has caught up with its new data directory: admission proposed at index {index}");
            self.log_event(LogLevel::Info, text);
        }
    }

    // --- Commit index exchange --------------------------------------------------------------------

    /// Sends our commit index to a server.
    pub(in crate::consensus) fn send_committed(&mut self, to: ServerId) {
        if let Some(at) = self.log.position(self.commit).filter(|at| at.index.0 > 0) {
            let group = GroupId::ROOT;
            self.send(to, ClusterMessage::Committed { group, at });
        }
    }

    /// Handles a peer's notification that the entry at `at` is committed. If our log contains the same entry, we
    /// advance our commit index to it.
    pub(in crate::consensus) fn on_committed(&mut self, from: ServerId, at: LogPosition) {
        if self.accepts_as_leader(from)
            && self.formed()
            && at.index > self.commit
            && self.log.term_at(at.index) == Some(at.term)
        {
            self.set_commit(at.index);
            self.maybe_campaign();
        }
    }
}

fn find(members: &ClusterMembers, server: ServerId) -> Option<&ClusterMember> {
    members.members.iter().find(|member| member.id == server)
}
