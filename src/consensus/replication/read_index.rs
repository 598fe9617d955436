//! Linearizable reads (Ongaro's thesis, 2014, §6.4). Before serving a read, a server asks the leader for a read index
//! and then waits until it has applied the log up to that index. The leader responds when all of these hold:
//! 1. an entry from its own term is committed,
//! 2. a quorum has responded to an append sent after the request arrived. Otherwise a leader that was paused could
//!    serve stale state.
//! 3. it has committed every entry that a follower may have committed before the request arrived (see
//!    `follower_commit`). The read index covers those entries. If it were sent before they are committed, a new leader
//!    could remove them, and the reader would wait for an index that the log may never reach.

use std::collections::VecDeque;

use crate::consensus::message::ClusterMessage;
use crate::consensus::role::{ReadIndexRequest, RoleState};
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::types::{GroupId, LogIndex, Now, ServerId, Tick};

/// Pending reads from this server's own clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Reads {
    last_token: u64,
    last_id: u64,
    /// The pending reads, oldest first.
    waiting: VecDeque<PendingReadIndex>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingReadIndex {
    token: u64,
    since: Tick,
    /// The recipient and time of the last request that covered this read.
    last_request: Option<(ServerId, Tick)>,
    /// The id of the first request that covered this read. A response to that request or any later one completes the
    /// read.
    first_request_id: Option<u64>,
}

impl Reads {
    pub(in crate::consensus) fn leader_changed(&mut self) {
        for waiting in &mut self.waiting {
            waiting.last_request = None;
        }
    }

    pub(in crate::consensus) fn link_down(&mut self, server: ServerId) {
        for waiting in &mut self.waiting {
            if waiting.last_request.is_some_and(|(to, _)| to == server) {
                waiting.last_request = None;
            }
        }
    }
}

impl Cluster {
    /// Returns when the oldest read times out.
    pub(in crate::consensus) fn read_deadline(&self) -> Option<Tick> {
        Some(self.reads.waiting.front()?.since.after(limits::READ_TIMEOUT).after(self.voter_allowance()))
    }

    /// Requests a read index: a log index that covers everything committed so far. Returns the token for the matching
    /// [`ClusterOutput::ReadDone`], or `None` if too many reads are pending.
    pub fn read(&mut self, now: Now) -> Option<u64> {
        self.advance_clock(now);
        if self.reads.waiting.len() >= limits::READS_WAITING_MAX {
            return None;
        }
        self.reads.last_token += 1;
        let token = self.reads.last_token;
        self.reads.waiting.push_back(PendingReadIndex {
            token,
            since: self.now.tick,
            last_request: None,
            first_request_id: None,
        });
        Some(token)
    }

    /// Sends a single request to the leader on behalf of all reads that are not covered by a request in flight.
    pub(in crate::consensus) fn flush_reads(&mut self) {
        let (at, me) = (self.now.tick, self.me);
        let Some(leader) = self.leader() else {
            return;
        };
        if (leader != me && !self.is_linked(leader))
            || self.reads.waiting.iter().all(|waiting| waiting.last_request.is_some())
        {
            return;
        }
        self.reads.last_id += 1;
        let id = self.reads.last_id;
        for waiting in &mut self.reads.waiting {
            waiting.last_request.get_or_insert((leader, at));
            waiting.first_request_id.get_or_insert(id);
        }
        if leader == me {
            self.on_read_index(me, id);
        } else {
            self.send(leader, ClusterMessage::ReadIndex { group: GroupId::ROOT, id });
        }
    }

    pub(in crate::consensus) fn on_read_index(&mut self, from: ServerId, id: u64) {
        let (since, commit) = (self.now.tick, self.commit);
        match &mut self.role {
            RoleState::Leader(leader) if leader.read_requests.len() < limits::READS_WAITING_MAX => {
                // If the current round has not been sent yet, it will go out after this request arrived, so the request
                // can share it.
                if !leader.is_round_open {
                    leader.is_round_open = true;
                    leader.round += 1;
                }
                let announced = leader.progress.values().map(|progress| progress.announcements.highest()).max();
                let announced = announced.unwrap_or_default();
                let request = ReadIndexRequest { from, id, since, round: leader.round, commit, announced };
                leader.read_requests.push_back(request);
            }
            _ => self.send_read_index(from, id, None),
        }
    }

    /// Responds to each read index request whose round has been acknowledged by a quorum.
    pub(in crate::consensus) fn flush_read_requests(&mut self) {
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        if self.commit < leader.term_start || leader.read_requests.is_empty() {
            return;
        }
        let rounds = |server: ServerId| match leader.progress.get(&server) {
            _ if server == self.me => leader.round,
            Some(progress) => progress.round,
            None => 0,
        };
        let confirmed = self.roster.quorum_value(rounds);
        let mut done = Vec::new();
        while let Some(request) = leader.read_requests.front().filter(|request| request.round <= confirmed) {
            // The responses lower the bound, so that reads continue while no follower can write to its disk.
            let bound = leader.progress.values().map(|progress| progress.commit_bound(request.round)).max();
            let at_followers = request.announced.min(bound.unwrap_or_default());
            if at_followers > self.commit {
                break;
            }
            // Everything committed by earlier leaders precedes the first entry of our term.
            done.push((request.from, request.id, request.commit.max(at_followers).max(leader.term_start)));
            leader.read_requests.pop_front();
        }
        for (from, id, index) in done {
            self.send_read_index(from, id, Some(index));
        }
    }

    fn send_read_index(&mut self, to: ServerId, id: u64, index: Option<LogIndex>) {
        if to == self.me {
            self.on_read_index_response(id, index);
        } else {
            self.send(to, ClusterMessage::ReadIndexAnswer { group: GroupId::ROOT, id, index });
        }
    }

    /// Rejects all pending requests because this server is no longer the leader.
    pub(in crate::consensus) fn reject_read_requests(&mut self, requests: VecDeque<ReadIndexRequest>) {
        for request in requests {
            self.send_read_index(request.from, request.id, None);
        }
    }

    /// Handles the leader's response, which may be for an earlier request than the latest. `index` is `None` if the
    /// responder is not the leader.
    pub(in crate::consensus) fn on_read_index_response(&mut self, id: u64, index: Option<LogIndex>) {
        let was_requested = id <= self.reads.last_id;
        let ours =
            |waiting: &PendingReadIndex| was_requested && waiting.first_request_id.is_some_and(|first| first <= id);
        let Some(index) = index else {
            return; // `check_reads` retries later, because two servers can disagree about the leader for a while.
        };
        let completed: Vec<_> =
            self.reads.waiting.iter().filter(|waiting| ours(waiting)).map(|waiting| waiting.token).collect();
        self.reads.waiting.retain(|waiting| !ours(waiting));
        for token in completed {
            self.outputs.push_back(ClusterOutput::ReadDone { token, index: Some(index) });
        }
    }

    /// Retries requests that got no response, and fails reads that have timed out.
    pub(in crate::consensus) fn check_reads(&mut self) {
        let now = self.now.tick;
        let allowance = self.voter_allowance();
        let timeout = limits::READ_TIMEOUT.plus(allowance);
        let retry_after = self.config.timing.heartbeat_interval.times(3).plus(allowance);
        let mut expired = Vec::new();
        while let Some(waiting) = self.reads.waiting.front() {
            if now.since(waiting.since) < timeout {
                break;
            }
            expired.push(waiting.token);
            self.reads.waiting.pop_front();
        }
        for waiting in &mut self.reads.waiting {
            if waiting.last_request.is_some_and(|(_, at)| now.since(at) >= retry_after) {
                waiting.last_request = None;
            }
        }
        for token in expired {
            self.outputs.push_back(ClusterOutput::ReadDone { token, index: None });
        }
        if let RoleState::Leader(leader) = &mut self.role {
            leader.read_requests.retain(|request| now.since(request.since) < timeout);
        }
    }
}
