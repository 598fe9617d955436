//! The leader side of replication: proposals, appends, follower responses and the commit index. Appends are built when
//! the outputs are drained, so all proposals from one iteration reach a follower in a single message.

use crate::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind};
use crate::consensus::replication::follower_commit::Notice;
use crate::consensus::replication::memory_log::entry_bytes;
use crate::consensus::replication::progress::SendMode;
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput, ReadPurpose};
use crate::limits;
use crate::types::{Blob, GroupId, LogIndex, LogLevel, Now, ServerId, Term};

impl Cluster {
    /// Returns whether [`propose`](Cluster::propose) would accept an entry.
    #[must_use]
    pub fn can_propose(&self) -> bool {
        self.proposal_budget() > 0
    }

    /// Returns how many bytes of entries [`propose`](Cluster::propose) would accept now. Each entry counts as its
    /// payload plus [`limits::ENTRY_OVERHEAD_BYTES`]. The last entry may exceed the budget.
    #[must_use]
    pub fn proposal_budget(&self) -> usize {
        match &self.role {
            RoleState::Leader(leader)
                if leader.transfer.is_none()
                    && self.stopping.is_none()
                    && self.durability.pending() < limits::UNPERSISTED_APPENDS_MAX =>
            {
                limits::UNCOMMITTED_BYTES_MAX.saturating_sub(leader.uncommitted_bytes)
            }
            _ => 0,
        }
    }

    /// Appends a new entry and returns its index, or `None` if we are not the leader or cannot accept it now.
    pub fn propose(&mut self, now: Now, kind: EntryKind, payload: Blob) -> Option<LogIndex> {
        self.advance_clock(now);
        if !self.can_propose() || payload.len() > limits::PAYLOAD_BYTES_MAX {
            return None;
        }
        let index = self.append_own(kind, payload);
        let bytes = self.log.get(index).map_or(0, entry_bytes);
        if let RoleState::Leader(leader) = &mut self.role {
            leader.uncommitted_bytes += bytes;
            leader.record_proposal(self.now.tick);
        }
        Some(index)
    }

    /// Returns each follower with the index up to which its log is known to be durable. Empty unless we are the leader.
    pub fn followers(&self) -> impl Iterator<Item = (ServerId, LogIndex)> + '_ {
        let progress = match &self.role {
            RoleState::Leader(leader) => Some(&leader.progress),
            _ => None,
        };
        progress.into_iter().flatten().map(|(&server, progress)| (server, progress.durable))
    }

    /// Records that a follower forwarded a command. A client of that follower is waiting for the result, so the
    /// follower will be notified as soon as it can commit more.
    pub fn forwarded(&mut self, now: Now, server: ServerId) {
        self.advance_clock(now);
        if let RoleState::Leader(leader) = &mut self.role
            && let Some(progress) = leader.progress.get_mut(&server)
        {
            progress.forwarded_at = Some(now.tick);
        }
    }

    /// Sends all due appends to the followers.
    pub(in crate::consensus) fn flush_appends(&mut self) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        leader.is_round_open = false;
        let servers: Vec<_> = leader.progress.keys().copied().collect();
        let mut is_notice_held = false;
        for server in servers {
            if self.is_linked(server) {
                self.flush_appends_to(server);
                is_notice_held |= self.flush_notice_to(server);
            }
        }
        if let RoleState::Leader(leader) = &mut self.role
            && !is_notice_held
        {
            leader.commit_unsent_since = None;
        }
    }

    /// Tells a follower what it can commit, unless the appends have done so. Returns true if the notice is held back.
    fn flush_notice_to(&mut self, server: ServerId) -> bool {
        let (Some(notice), Some(leader)) = (self.due_notice(server), self.leader_state()) else {
            return false;
        };
        let now = self.now.tick;
        let forwarded_at = leader.progress.get(&server).and_then(|progress| progress.forwarded_at);
        let client_is_waiting = forwarded_at.is_some_and(|at| now.since(at) < self.config.timing.heartbeat_interval);
        if !client_is_waiting && leader.commit_notice_at().is_some_and(|at| now < at) {
            return true;
        }
        match notice {
            Notice::Commit => self.send_append(server, Vec::new()),
            Notice::Durable(index) => self.announce_durable(server, index),
        }
        false
    }

    fn flush_appends_to(&mut self, server: ServerId) {
        let (start, last) = (self.log.start().index, self.log.last().index);
        let (first, now) = (self.log.first(), self.now.tick);
        loop {
            let RoleState::Leader(leader) = &mut self.role else {
                return;
            };
            let round = leader.round;
            let Some(progress) = leader.progress.get_mut(&server) else {
                return;
            };
            if progress.next <= start && progress.mode != SendMode::Checkpoint {
                progress.send_checkpoint(now);
            }
            let next = progress.next;
            let mode = progress.mode;
            // A follower that lacks committed entries is catching up, which is paced. New entries never are.
            let link = (next <= self.commit).then(|| self.peers.get(&server)?.link.as_ref()).flatten();
            let bytes_max = link.map_or(usize::MAX, |link| link.pacer.budget()).min(limits::APPEND_BYTES_MAX);
            let can_send = next <= last && bytes_max > 0 && progress.can_send() && progress.reading.is_none();
            if can_send && next >= first {
                let entries = self.log.batch_from(next, bytes_max);
                self.send_append(server, entries);
                continue;
            }
            let readable = !self.log.is_hole(next);
            if can_send && readable && progress.mode == SendMode::Replicate && now >= progress.retry_read_at {
                progress.reading = Some(next);
                let end = self.log.next_hole(next).map_or(first, |hole| hole.min(first));
                self.outputs.push_back(ClusterOutput::ReadEntries {
                    follower: server,
                    purpose: ReadPurpose::Append,
                    from: next,
                    to: end.previous(),
                    bytes_max,
                });
                continue;
            }
            // If a probe falls before the entries in memory, skip the disk read. An empty append is enough to find
            // where the logs match.
            let probes = progress.mode == SendMode::Probe { in_flight: false };
            if probes || progress.is_heartbeat_due || progress.round_sent < round {
                self.send_append(server, Vec::new());
            }
            if mode == SendMode::Checkpoint {
                self.flush_checkpoint_to(server);
            }
            return;
        }
    }

    /// Sends an append that starts at the follower's next index.
    fn send_append(&mut self, server: ServerId, entries: Vec<Entry>) {
        let (group, term, commit) = (GroupId::ROOT, self.hard_state.term, self.commit);
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let round = leader.round;
        let Some(progress) = leader.progress.get_mut(&server) else {
            return;
        };
        // During a checkpoint transfer the append is empty. It serves as a heartbeat and detects when the follower has
        // caught up.
        let prev = self.log.position(progress.next.previous()).unwrap_or(self.log.start());
        let follows = prev.index.next() == progress.next;
        let entries = if follows { entries } else { Vec::new() };
        let prev_chain = self.log.chain_at(prev.index).unwrap_or(0);
        let bytes = entries.iter().map(entry_bytes).sum();
        if let Some(last) = entries.last() {
            progress.sent(last.index, bytes);
        } else if let SendMode::Probe { in_flight: is_out } = &mut progress.mode {
            *is_out = true;
        }
        progress.round_sent = round;
        progress.commit_sent = commit;
        progress.is_heartbeat_due = false;
        if prev.index < commit && bytes > 0 {
            self.record_transfer(server, bytes);
        }
        self.send(server, ClusterMessage::Append { group, term, prev, prev_chain, commit, round, entries });
    }

    /// Delivers the result of [`ClusterOutput::ReadEntries`]. `entries` is empty if the read failed.
    pub fn entries_read(
        &mut self,
        now: Now,
        follower: ServerId,
        purpose: ReadPurpose,
        from: LogIndex,
        entries: Vec<Entry>,
    ) {
        self.advance_clock(now);
        match purpose {
            ReadPurpose::Append => self.append_read(follower, from, entries),
            ReadPurpose::Fetch => self.fetch_read(follower, from, entries),
        }
    }

    fn append_read(&mut self, follower: ServerId, from: LogIndex, entries: Vec<Entry>) {
        let retry_at = self.now.tick.after(self.config.timing.heartbeat_interval);
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.progress.get_mut(&follower) else {
            return;
        };
        if progress.reading != Some(from) {
            return; // Requested before the link was reset.
        }
        progress.reading = None;
        if progress.next != from || progress.mode != SendMode::Replicate {
            return;
        }
        let indexes = (from.0..).map(LogIndex);
        let ours =
            |(entry, index): &(Entry, LogIndex)| entry.index == *index && self.log.term_at(*index) == Some(entry.term);
        let mut bytes = 0;
        let mut valid = Vec::new();
        for (entry, _) in entries.into_iter().zip(indexes).take_while(ours) {
            bytes += entry_bytes(&entry);
            if !valid.is_empty() && bytes > limits::APPEND_BYTES_MAX {
                break;
            }
            valid.push(entry);
        }
        if valid.is_empty() {
            progress.retry_read_at = retry_at;
            return;
        }
        if self.is_linked(follower) {
            self.send_append(follower, valid);
        }
    }

    pub(in crate::consensus) fn on_append_response(
        &mut self,
        from: ServerId,
        term: Term,
        round: u64,
        result: AppendResult,
    ) {
        let at = self.now.tick;
        let mut counts = self.is_link_member(from);
        if term > self.hard_state.term {
            if counts || self.is_link_known(from) {
                self.adopt_term(term, None);
            }
            return;
        }
        let last = self.log.last().index;
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.progress.get_mut(&from) else {
            return;
        };
        if term < self.hard_state.term {
            return;
        }
        // On the first response over a new link, verify that the follower still has the entries that it acknowledged. A
        // `Matched` response with a lower index does not prove data loss, because it only covers the entries that we
        // sent. A `Mismatch` response does show where the follower's log ends.
        let is_fresh = progress.verify_round.is_some_and(|verify| round >= verify);
        let (is_first, follower_last) = match result {
            AppendResult::Matched { received, .. } => (is_fresh && received >= progress.acknowledged, received),
            AppendResult::Mismatch { hint, .. } => (is_fresh, hint.index),
            AppendResult::Damaged { .. } => (is_fresh, progress.acknowledged),
        };
        if is_first {
            progress.verify_round = None;
            progress.lost_data |= counts && follower_last < progress.acknowledged;
            if progress.lost_data {
                let acknowledged = progress.acknowledged;
                self.on_follower_data_loss(from, follower_last, acknowledged);
                return;
            }
        }
        counts &= !progress.lost_data;
        if counts {
            progress.last_response_at = at;
            progress.round = progress.round.max(round.min(leader.round));
        }
        match result {
            AppendResult::Matched { received, durable } => {
                if received > last || durable > received {
                    self.log_event(
                        LogLevel::Error,
                        format!("{from} acknowledged entries that {} does not have", self.me),
                    );
                    return;
                }
                if is_first {
                    progress.limit_durable_to(durable); // The follower may have found new unreadable entries.
                }
                progress.matched(received, durable);
                if counts {
                    progress.counted = progress.counted.max(durable);
                    progress.matched_round = progress.matched_round.max(round.min(leader.round));
                    self.advance_commit();
                }
            }
            AppendResult::Mismatch { refused, hint } => {
                if refused.0 == 0 || refused > last || !progress.is_new_rejection(refused) {
                    return;
                }
                let common = self.log.last_possible_match(hint.index.min(refused.previous()), hint.term);
                progress.probe(common.index.next());
                progress.received = progress.received.min(common.index);
            }
            AppendResult::Damaged { from } => {
                let known =
                    matches!(progress.mode, SendMode::Probe { .. } | SendMode::Checkpoint) && progress.next == from;
                if from.0 == 0 || from > last || known {
                    return;
                }
                progress.limit_durable_to(from.previous());
                progress.probe(from);
                progress.received = progress.received.min(from.previous());
            }
        }
    }

    /// Handles a follower whose log is missing an entry that it had acknowledged as durable. Its disk may also have
    /// lost a vote, so its responses are not counted until it restarts with an empty data directory.
    fn on_follower_data_loss(&mut self, server: ServerId, follower_last: LogIndex, acknowledged: LogIndex) {
        let (group, term, next) = (GroupId::ROOT, self.hard_state.term, follower_last.next());
        if let RoleState::Leader(leader) = &mut self.role
            && let Some(progress) = leader.progress.get_mut(&server)
        {
            progress.limit_durable_to(LogIndex(0));
            progress.received = LogIndex(0);
            progress.probe(next);
        }
        let text = format!(
            "the log of {server} ends at {follower_last}, but it had acknowledged {acknowledged}: its disk has lost data. \
             Its responses are ignored until it restarts with an empty data directory"
        );
        self.log_event(LogLevel::Error, text);
        self.send(server, ClusterMessage::LogLost { group, term, acknowledged });
    }

    /// Advances the commit index to the highest entry that is durable on a majority, provided that entry is from the
    /// current term. An entry from an older term could still be overwritten, no matter how many servers have it (Raft
    /// §5.4.2).
    pub(in crate::consensus) fn advance_commit(&mut self) {
        let RoleState::Leader(leader) = &self.role else {
            return;
        };
        let durable = |server: ServerId| match leader.progress.get(&server) {
            _ if server == self.me => self.durable(),
            Some(progress) => progress.counted,
            None => LogIndex(0),
        };
        let reached = self.roster.quorum_value(durable);
        if reached >= leader.term_start && reached > self.commit {
            let was_joint = !self.roster.is_settled();
            self.set_commit(reached);
            if was_joint {
                // The new voters alone may have more entries.
                self.advance_commit();
            }
        }
    }
}
