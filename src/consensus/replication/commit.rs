//! The life cycle of entries in the local log: appended, durable, committed, applied.

use crate::consensus::message::{Entry, EntryKind, Record};
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::types::{AppendId, Blob, GroupId, LogIndex, Now, ServerId, Term};

impl Cluster {
    /// Appends an entry with the current term.
    pub(in crate::consensus) fn append_own(&mut self, kind: EntryKind, payload: Blob) -> LogIndex {
        let index = self.log.last().index.next();
        self.write_entry(Entry { index, term: self.hard_state.term, kind, payload });
        index
    }

    /// Appends an entry to the in-memory log and queues it for writing to disk.
    pub(in crate::consensus) fn write_entry(&mut self, entry: Entry) {
        let group = GroupId::ROOT;
        let chain = self.log.append(entry.clone());
        self.durability.wrote_entry(entry.index);
        self.outputs.push_back(ClusterOutput::Record(Record::Entry { group, entry, chain }));
    }

    /// Reports that all records drained since the last call were written by the append `id`.
    pub fn appended(&mut self, id: AppendId) {
        let is_record = |output: &ClusterOutput| matches!(output, ClusterOutput::Record(_));
        // The test profile has no debug assertions.
        if cfg!(unoptimized) {
            assert!(!self.outputs.iter().any(is_record), "a record would count as durable before it is written");
        }
        self.durability.appended(id, self.now.tick);
    }

    /// Reports that all appends up to `id` are durable. Sends the votes and responses that were waiting for them, and
    /// counts our own entries toward the commit index.
    pub fn persisted(&mut self, now: Now, id: AppendId) {
        self.advance_clock(now);
        let before = self.durable();
        let filled = self.durability.persisted(id);
        if !filled.is_empty() {
            filled.into_iter().for_each(|index| self.log.filled(index));
            self.finish_repair_if_done();
        }
        self.send_pending_vote();
        let has_advanced = self.durable() > before;
        let (me, durable) = (self.me, self.durability.state());
        let own_vote = durable.term == self.hard_state.term && durable.vote == Some((me, self.directory));
        match &mut self.role {
            RoleState::Candidate(candidate) if own_vote => {
                candidate.votes.insert(me);
                self.count_votes();
            }
            RoleState::Following(following) if has_advanced && following.matched.0 > 0 => {
                following.is_response_due = true
            }
            RoleState::Leader(leader) => {
                if has_advanced {
                    leader.commit_unsent_since.get_or_insert(self.now.tick);
                }
                self.advance_commit();
            }
            _ => {}
        }
        self.commit_first_entry();
        self.shrink();
    }

    /// Reports that the state machine has applied the log up to `index`. Applied entries are always committed, so this
    /// also advances the commit index if it was recovered with an older value after a restart.
    pub fn applied(&mut self, index: LogIndex) {
        let index = index.min(self.log.last().index);
        if index > self.commit {
            self.set_commit(index);
        }
        self.applied = self.applied.max(index);
        self.shrink();
    }

    pub(in crate::consensus) fn shrink(&mut self) {
        let durable_everywhere = match &self.role {
            RoleState::Leader(leader) => leader.progress.values().map(|progress| progress.durable).min(),
            _ => None,
        };
        // Use `durability.index()` rather than `self.durable()`, which stops at the first unreadable entry. The entries
        // after that one can still be read from disk, so they may be evicted too.
        self.log.shrink(self.durability.index(), self.applied, self.commit, durable_everywhere.unwrap_or(self.applied));
    }

    pub(in crate::consensus) fn set_commit(&mut self, commit: LogIndex) {
        assert!(
            commit >= self.commit && commit <= self.log.last().index,
            "the commit index must not decrease or exceed the log"
        );
        if commit == self.commit {
            return;
        }
        let bytes = self.log.bytes_between(self.commit, commit);
        let (formed, before) = (self.formed(), self.commit);
        self.commit = commit;
        self.hard_state.commit = commit;
        if let RoleState::Leader(leader) = &mut self.role {
            leader.uncommitted_bytes = leader.uncommitted_bytes.saturating_sub(bytes);
            leader.commit_unsent_since.get_or_insert(self.now.tick);
        }
        self.commit_members();
        // Restart the repair only if a missing entry has just been committed. If every commit restarted it, no round of
        // fetches would ever finish under load, and a leader with an unrecoverable entry would never transfer
        // leadership.
        if self.log.missing_between(before, commit).is_some() {
            self.restart_fetch_round();
        }
        if !formed && self.formed() {
            self.on_cluster_formed();
        }
    }

    /// Handles the leader's notification that our log is missing an entry that we had acknowledged. The disk may also
    /// have lost a vote, so the data directory is quarantined.
    pub(in crate::consensus) fn on_log_lost(&mut self, from: ServerId, term: Term, acknowledged: LogIndex) {
        let is_from_leader = matches!(&self.role, RoleState::Following(following) if following.leader == from);
        if is_from_leader && term == self.hard_state.term && self.formed() && self.is_member(self.me, self.directory) {
            let text = format!(
                "the log ends before entry {acknowledged}, which this server had acknowledged to leader {from}: the \
                 disk has lost data"
            );
            self.request_quarantine(text);
        }
    }

    /// Requests that this data directory be quarantined. After this call, the replica will not vote or acknowledge
    /// entries.
    pub(in crate::consensus) fn request_quarantine(&mut self, text: String) {
        if !self.is_quarantining {
            self.is_quarantining = true;
            self.heartbeat_due = true;
            self.outputs.push_back(ClusterOutput::Renounce(text));
        }
    }
}
