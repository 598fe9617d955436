//! Checkpoint transfer, used when a follower needs entries that the leader has already trimmed from its log.
//!
//! 1. The leader asks how many bytes of the checkpoint the follower has.
//! 2. It sends the rest, one chunk at a time. Received chunks survive a link reset and even a leader change, because a
//!    checkpoint id identifies the same bytes on every server.
//! 3. The follower installs the checkpoint, and normal replication resumes after it.

use crate::consensus::members::decode_membership;
use crate::consensus::message::{CheckpointId, ClusterMessage, Entry, LogPosition, Record};
use crate::consensus::replication::progress::{CheckpointStage, CheckpointTransfer, SendMode};
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::types::{Blob, GroupId, LogIndex, LogLevel, Now, ServerId, Term, Tick};

impl Cluster {
    // --- Leader -----------------------------------------------------------------------------------

    /// Advances the checkpoint transfer to a follower.
    pub(in crate::consensus) fn flush_checkpoint_to(&mut self, server: ServerId) {
        let now = self.now.tick;
        let term = self.hard_state.term;
        let timeout = limits::CHECKPOINT_TIMEOUT.plus(self.allowance(server));
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.progress.get_mut(&server) else {
            return;
        };
        let sending = progress.sending.get_or_insert_with(|| CheckpointTransfer::new(now));
        if matches!(sending.stage, CheckpointStage::AwaitingResponse { since } if now.since(since) >= timeout) {
            sending.stage = CheckpointStage::QueryOffset;
        }
        match (sending.stage, sending.id) {
            (CheckpointStage::Due { offset, not_before }, id) if now >= not_before => {
                sending.stage = CheckpointStage::Reading { offset };
                let follower = server;
                self.outputs.push_back(ClusterOutput::ReadCheckpoint { follower, id, offset });
            }
            (CheckpointStage::QueryOffset, Some(id)) => {
                sending.stage = CheckpointStage::AwaitingResponse { since: now };
                let (group, bytes) = (GroupId::ROOT, Blob::empty());
                let query = ClusterMessage::Checkpoint { group, term, id, offset: 0, bytes };
                self.send(server, query);
            }
            _ => {}
        }
    }

    /// Delivers the result of [`ClusterOutput::ReadCheckpoint`]: id, offset and bytes, or `None` if the checkpoint does
    /// not exist.
    pub fn checkpoint_read(&mut self, now: Now, follower: ServerId, chunk: Option<(CheckpointId, u64, Blob)>) {
        self.advance_clock(now);
        let at = self.now.tick;
        let (term, group) = (self.hard_state.term, GroupId::ROOT);
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.progress.get_mut(&follower) else {
            return;
        };
        let Some(sending) = progress.sending.as_mut().filter(|_| progress.mode == SendMode::Checkpoint) else {
            return;
        };
        let CheckpointStage::Reading { offset: wanted } = sending.stage else {
            return;
        };
        match chunk {
            Some((id, offset, _)) if offset != wanted || sending.id.is_some_and(|ours| ours != id) => {} // Stale read.
            Some((id, ..)) if sending.id.is_none() => {
                *sending = CheckpointTransfer { id: Some(id), stage: CheckpointStage::QueryOffset };
                let text = format!(
                    "{follower} needs trimmed entries: sending the checkpoint at index {} ({} bytes)",
                    id.at.index, id.bytes
                );
                self.log_event(LogLevel::Info, text);
            }
            Some((id, offset, bytes)) if !bytes.is_empty() => {
                sending.stage = CheckpointStage::AwaitingResponse { since: at };
                let chunk = ClusterMessage::Checkpoint { group, term, id, offset, bytes };
                self.send(follower, chunk);
            }
            _ if sending.id.is_some() => *sending = CheckpointTransfer::new(at), // Superseded by a newer checkpoint.
            _ => {
                sending.stage =
                    CheckpointStage::Due { offset: 0, not_before: at.after(limits::CHECKPOINT_RETRY_DELAY) };
                let is_suppressed = |since: Tick| at.since(since) < limits::WARNING_INTERVAL;
                if !leader.no_checkpoint_at.is_some_and(is_suppressed) {
                    leader.no_checkpoint_at = Some(at);
                    let text = format!("{follower} needs trimmed entries, but there is no checkpoint to send");
                    self.log_event(LogLevel::Error, text);
                }
            }
        }
    }

    pub(in crate::consensus) fn on_checkpoint_response(
        &mut self,
        from: ServerId,
        term: Term,
        id: CheckpointId,
        next: u64,
    ) {
        let now = self.now.tick;
        let counts = self.is_link_member(from);
        if term != self.hard_state.term {
            return;
        }
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.progress.get_mut(&from) else {
            return;
        };
        if counts {
            progress.last_response_at = now;
        }
        let Some(sending) = progress.sending.as_mut().filter(|_| progress.mode == SendMode::Checkpoint) else {
            return;
        };
        if sending.id != Some(id) || !matches!(sending.stage, CheckpointStage::AwaitingResponse { .. }) {
            return;
        }
        if next >= id.bytes {
            progress.sending = None;
            progress.probe(id.at.index.next());
        } else {
            sending.stage = CheckpointStage::Due { offset: next, not_before: now };
        }
    }

    // --- Follower ---------------------------------------------------------------------------------

    /// Returns whether we need the checkpoint that ends at `at`. If our log already contains that entry, advances the
    /// commit index to it, because a checkpoint covers only committed entries.
    fn needs_checkpoint(&mut self, at: LogPosition) -> bool {
        let has_entry = self.log.term_at(at.index) == Some(at.term);
        let has_holes = self.repair.is_exhausted() && self.log.first_hole().is_some_and(|hole| hole <= at.index);
        if !has_holes {
            if has_entry && at.index > self.commit {
                self.set_commit(at.index);
            }
            return !has_entry && at.index > self.commit;
        }
        if self.log.last().index > at.index && (has_entry || at.index <= self.commit) {
            // Installing the checkpoint would drop later entries that we have already acknowledged. Dropping them is
            // only safe if we start over with a new data directory.
            let text = "the log has unreadable entries that no other server still retains".to_owned();
            self.request_quarantine(text);
            return false;
        }
        true
    }

    /// Stores a chunk of the leader's checkpoint. An empty chunk only asks how many bytes we have.
    pub(in crate::consensus) fn on_checkpoint(
        &mut self,
        from: ServerId,
        term: Term,
        id: CheckpointId,
        offset: u64,
        bytes: Blob,
    ) {
        let now = self.now.tick;
        let current = self.hard_state.term;
        let RoleState::Following(following) = &mut self.role else {
            return;
        };
        if following.leader != from || term != current {
            return;
        }
        following.append_at = now;
        let end = offset.checked_add(bytes.len() as u64);
        let is_valid = id.at.index.0 > 0 && id.at.term <= term && end.is_some_and(|end| end <= id.bytes);
        if !is_valid || id.bytes == 0 || bytes.len() > limits::CHECKPOINT_CHUNK_BYTES_MAX {
            self.log_event(LogLevel::Error, format!("{from} sent an invalid checkpoint chunk"));
            return;
        }
        if !self.needs_checkpoint(id.at) {
            self.send_checkpoint_response(id, id.bytes);
            return;
        }
        let is_in_progress = |since: Tick| now.since(since) < limits::CHECKPOINT_TIMEOUT;
        if self.storing_since.is_some_and(is_in_progress) {
            return; // One chunk at a time; the leader will retry.
        }
        self.storing_since = Some(now);
        self.outputs.push_back(ClusterOutput::StoreCheckpoint { id, offset, bytes });
    }

    fn send_checkpoint_response(&mut self, id: CheckpointId, next: u64) {
        let (group, term) = (GroupId::ROOT, self.hard_state.term);
        if let RoleState::Following(following) = &self.role {
            let to = following.leader;
            self.send(to, ClusterMessage::CheckpointAnswer { group, term, id, next });
        }
    }

    /// Reports that the first `next` bytes of a checkpoint are stored. Once the whole checkpoint is stored, call
    /// [`checkpoint_installed`](Cluster::checkpoint_installed).
    pub fn checkpoint_stored(&mut self, now: Now, id: CheckpointId, next: u64) {
        self.advance_clock(now);
        self.storing_since = None;
        if next < id.bytes {
            self.send_checkpoint_response(id, next);
        }
    }

    /// Reports that a complete checkpoint is on disk. `members` is the membership entry that is active at its last
    /// index. Returns `true` if the log now starts after the checkpoint, in which case the state machine must load it,
    /// or `false` if the checkpoint is no longer needed.
    pub fn checkpoint_installed(&mut self, now: Now, id: CheckpointId, members: Entry) -> bool {
        self.advance_clock(now);
        self.storing_since = None;
        if matches!(self.role, RoleState::Leader(_)) || !self.needs_checkpoint(id.at) {
            self.send_checkpoint_response(id, id.bytes);
            return false;
        }
        let Some(found) = decode_membership(&members.payload).filter(|_| members.index <= id.at.index) else {
            self.log_event(LogLevel::Error, "the checkpoint has no valid membership entry".to_owned());
            return false;
        };
        if self.hard_state.term < id.at.term {
            self.set_term(id.at.term, None);
        }
        let has_holes = self.log.holes() > 0;
        self.log.reset_to(id.at, id.chain);
        let is_first = self.member_count() == 0;
        self.roster.reset_to(members.position(), found);
        self.follow_roster();
        if is_first {
            self.report_catching_up();
        }
        self.durability.wrote_base(id.at.index, self.commit);
        let record = Record::Base { group: GroupId::ROOT, at: id.at, chain: id.chain, members };
        self.outputs.push_back(ClusterOutput::Record(record));
        if let RoleState::Following(following) = &mut self.role {
            following.matched = id.at.index;
            following.is_response_due = true;
        }
        self.applied = LogIndex(id.at.index.0.max(self.applied.0));
        self.log_event(LogLevel::Info, format!("checkpoint installed: the log now starts after index {}", id.at.index));
        if id.at.index > self.commit {
            self.set_commit(id.at.index);
        }
        if has_holes {
            self.finish_repair_if_done();
        }
        self.send_checkpoint_response(id, id.bytes);
        true
    }
}
