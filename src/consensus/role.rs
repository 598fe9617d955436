//! Replica roles and the transitions between them. Each role's data lives in its variant and is dropped with it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::consensus::message::{ClusterMessage, Entry, EntryKind, LogPosition, RingToken};
use crate::consensus::replication::progress::FollowerProgress;
use crate::consensus::{Cluster, ReplicaRole};
use crate::limits;
use crate::types::{Blob, DirectoryId, GroupId, LogIndex, LogLevel, ServerId, Span, Term, Tick};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum RoleState {
    /// A follower without a leader, which is the initial role of every server. May run a pre-vote.
    Leaderless(Leaderless),
    /// A follower that has received an append from the leader of its term.
    Following(Following),
    Candidate(Candidate),
    Leader(Box<Leader>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leaderless {
    /// The leader that was lost. `None` if there has been no leader since startup.
    pub(super) lost_leader: Option<ServerId>,
    /// When the election timer started.
    pub(super) timer_started_at: Tick,
    /// A random delay added to the election timer, so that two servers do not split the vote repeatedly.
    pub(super) jitter: Span,
    /// Whether this server may campaign without waiting for the election timeout, provided that it is the nominee. Set
    /// after a change that could allow it to win, and cleared when it campaigns.
    pub(super) may_campaign_now: bool,
    /// The number of failed election attempts since there was last a leader.
    pub(super) failed_attempts: u32,
    /// The current pre-vote. It stays open until the next attempt, because a server that rejected it for still having a
    /// leader may lose that leader and grant the pre-vote a moment later.
    pub(super) pre_vote: Option<PreVoteRound>,
    pub(super) ring: RingRound,
}

/// A pre-vote: the servers that would vote for us in `term`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PreVoteRound {
    pub(super) term: Term,
    pub(super) granted: BTreeSet<ServerId>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct RingRound {
    /// The highest round seen.
    pub(super) round: Term,
    /// Whether our own token was sent in this round.
    pub(super) is_sent: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Following {
    pub(super) leader: ServerId,
    pub(super) append_at: Tick,
    /// When the leader last claimed leadership in a heartbeat.
    pub(super) heartbeat_at: Tick,
    /// The highest round number received from the leader in this term.
    pub(super) round: u64,
    /// The highest index up to which our log is known to match the leader's.
    pub(super) matched: LogIndex,
    /// The highest index that the leader has announced as durable on its own disk.
    pub(super) leader_durable: LogIndex,
    /// Whether a response to the leader may be due at the end of the iteration.
    pub(super) is_response_due: bool,
    /// The last `Matched` response.
    pub(super) last_response: Option<LastResponse>,
    /// The last append, held back because our unreadable entries made it impossible to tell whether it matches our log.
    /// It is merged with the next append, whose additional entries may resolve the question.
    pub(super) undecided: Option<LogSlice>,
    /// Pre-votes that were rejected because we had a leader, with each candidate's term and last entry. They are
    /// re-evaluated as soon as the leader is lost, without a second request.
    pub(super) rejected_pre_votes: BTreeMap<ServerId, (Term, LogPosition)>,
    /// The same for votes. A leader that steps down for its stalled disk grants pre-votes but cannot vote, so the candidate
    /// needs ours.
    pub(super) rejected_votes: BTreeMap<ServerId, (Term, LogPosition)>,
    /// A ring token that arrived while we still had a leader. It is forwarded if that leader is lost.
    pub(super) token: Option<RingToken>,
    /// Whether we have logged that our log diverges from the leader's. If so, we reject this leader's entries.
    pub(super) is_divergence_reported: bool,
}

/// Consecutive entries of a leader's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LogSlice {
    /// The position before the first entry.
    pub(super) prev: LogPosition,
    /// The chain checksum up to and including `prev`, or 0 if the leader does not know it.
    pub(super) prev_chain: u32,
    pub(super) entries: Vec<Entry>,
}

/// The last `Matched` response sent to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct LastResponse {
    pub(super) round: u64,
    pub(super) received: LogIndex,
    pub(super) durable: LogIndex,
    pub(super) at: Tick,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Candidate {
    pub(super) votes: BTreeSet<ServerId>,
    /// Whether this election is part of a leadership transfer.
    pub(super) is_transfer: bool,
    /// When the candidacy times out.
    pub(super) until: Tick,
    pub(super) lost_leader: Option<ServerId>,
    pub(super) failed_attempts: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leader {
    /// The index of the no-op entry that started the term.
    pub(super) term_start: LogIndex,
    pub(super) votes: BTreeSet<ServerId>,
    /// The votes that arrived after a majority had. See `prepare_admission`.
    pub(super) late_votes: BTreeSet<ServerId>,
    /// When we last logged that a follower needs a checkpoint but none exists.
    pub(super) no_checkpoint_at: Option<Tick>,
    pub(super) progress: BTreeMap<ServerId, FollowerProgress>,
    /// The current round number, a counter that is sent with every append. A response that echoes the number proves
    /// that the follower heard from us after the round started.
    pub(super) round: u64,
    /// True until the current round is first sent in an append. Until then, new reads can join the round.
    pub(super) is_round_open: bool,
    /// Read index requests waiting for a quorum, oldest first.
    pub(super) read_requests: VecDeque<ReadIndexRequest>,
    pub(super) uncommitted_bytes: usize,
    pub(super) proposed_at: Tick,
    /// Whether the last two proposals arrived in quick succession.
    pub(super) is_busy: bool,
    /// When the commit index or our durable index advanced without all followers having been told. `None` once no
    /// follower needs a notice.
    pub(super) commit_unsent_since: Option<Tick>,
    pub(super) transfer: Option<LeaderTransfer>,
    /// The preferred transfer target, and the time at which it became able to take over.
    pub(super) preferred: Option<(ServerId, Tick)>,
}

/// A read index request that is waiting for the leader to confirm its leadership.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ReadIndexRequest {
    /// The requesting server, which is the leader itself for its own clients.
    pub(super) from: ServerId,
    pub(super) id: u64,
    pub(super) since: Tick,
    /// The round that a quorum must acknowledge.
    pub(super) round: u64,
    /// The commit index when the request arrived.
    pub(super) commit: LogIndex,
    /// The highest durable index that had been announced to any follower when the request arrived.
    pub(super) announced: LogIndex,
}

/// A leadership transfer in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct LeaderTransfer {
    pub(super) to: ServerId,
    pub(super) since: Tick,
    /// Whether an operator requested the transfer.
    pub(super) is_manual: bool,
    /// Whether the target has been told to start an election.
    pub(super) is_target_notified: bool,
}

impl Leader {
    pub(super) fn record_proposal(&mut self, now: Tick) {
        if now > self.proposed_at {
            self.is_busy = now.since(self.proposed_at) <= limits::COMMIT_HOLD;
            self.proposed_at = now;
        }
    }

    /// Returns when followers must be notified of a new commit index or durable index. This is normally immediate.
    /// Under load the notification is delayed briefly, because the next append will probably carry the commit
    /// index anyway.
    pub(super) fn commit_notice_at(&self) -> Option<Tick> {
        let hold = if self.is_busy { limits::COMMIT_HOLD } else { Span(0) };
        self.commit_unsent_since.map(|since| since.after(hold))
    }

    /// Schedules an append, possibly empty, for every follower.
    pub(super) fn schedule_heartbeats(&mut self) {
        for progress in self.progress.values_mut() {
            progress.is_heartbeat_due = true;
        }
    }
}

impl Leaderless {
    pub(super) fn at_start(now: Tick, jitter: Span) -> Leaderless {
        Leaderless {
            lost_leader: None,
            timer_started_at: now,
            jitter,
            may_campaign_now: true,
            failed_attempts: 0,
            pre_vote: None,
            ring: RingRound::default(),
        }
    }
}

impl Cluster {
    #[must_use]
    pub fn role(&self) -> ReplicaRole {
        match &self.role {
            RoleState::Leader(_) => ReplicaRole::Leader,
            _ if !self.is_voter() => ReplicaRole::Learner,
            RoleState::Candidate(_) => ReplicaRole::Candidate,
            RoleState::Leaderless(_) | RoleState::Following(_) => ReplicaRole::Follower,
        }
    }

    /// Returns the leader of the current term, if known.
    #[must_use]
    pub fn leader(&self) -> Option<ServerId> {
        match &self.role {
            RoleState::Leader(_) => Some(self.me),
            RoleState::Following(following) => Some(following.leader),
            RoleState::Leaderless(_) | RoleState::Candidate(_) => None,
        }
    }

    /// Returns the index of the no-op entry that started our term as leader, or 0 if we are not the leader.
    #[must_use]
    pub fn term_start(&self) -> LogIndex {
        match &self.role {
            RoleState::Leader(leader) => leader.term_start,
            _ => LogIndex(0),
        }
    }

    /// Becomes a leaderless follower, from any role, after losing the leader or seeing a higher term. If
    /// `may_campaign_now` is set, the nominee may campaign without waiting.
    pub(super) fn become_leaderless(&mut self, may_campaign_now: bool) {
        let fresh = RoleState::Leaderless(Leaderless::at_start(self.now.tick, Span(0)));
        let (lost, failed_attempts, ring) = match std::mem::replace(&mut self.role, fresh) {
            RoleState::Leaderless(leaderless) => (leaderless.lost_leader, leaderless.failed_attempts, leaderless.ring),
            RoleState::Following(following) => (Some(following.leader), 0, RingRound::default()),
            RoleState::Candidate(candidate) => (candidate.lost_leader, candidate.failed_attempts, RingRound::default()),
            RoleState::Leader(leader) => {
                self.reject_read_requests(leader.read_requests);
                (Some(self.me), 0, RingRound::default())
            }
        };
        let jitter = self.jitter(failed_attempts);
        let fresh = Leaderless::at_start(self.now.tick, jitter);
        self.role =
            RoleState::Leaderless(Leaderless { lost_leader: lost, failed_attempts, may_campaign_now, ring, ..fresh });
        self.heartbeat_due = true;
        self.reads.leader_changed();
    }

    /// Handles the loss of the leader we were following. Re-evaluates the votes and pre-votes that we rejected while we
    /// had a leader, and campaigns if we are the nominee.
    pub(super) fn lose_leader(&mut self, reason: &str) {
        let RoleState::Following(following) = &mut self.role else {
            return;
        };
        let (leader, token) = (following.leader, following.token.take());
        let rejected_pre_votes = std::mem::take(&mut following.rejected_pre_votes);
        let rejected_votes = std::mem::take(&mut following.rejected_votes);
        self.log_event(LogLevel::Warn, format!("lost leader {leader}: {reason}"));
        self.become_leaderless(true);
        for (candidate, (term, last)) in rejected_votes {
            self.on_vote(candidate, term, last, false);
        }
        for (requester, (term, last)) in rejected_pre_votes {
            self.on_pre_vote(requester, term, last);
        }
        if let Some(token) = token {
            self.on_token(token);
        }
        self.maybe_campaign();
    }

    /// Steps down because this server can no longer lead.
    pub(super) fn step_down(&mut self, reason: &str) {
        self.log_event(LogLevel::Warn, format!("{} stepped down in term {}: {reason}", self.me, self.hard_state.term));
        self.become_leaderless(false);
    }

    /// Aborts a candidacy or pre-vote because this server may no longer campaign.
    pub(super) fn abort_campaign(&mut self) {
        let is_pre_voting = matches!(&self.role, RoleState::Leaderless(leaderless) if leaderless.pre_vote.is_some());
        if is_pre_voting || matches!(self.role, RoleState::Candidate(_)) {
            self.become_leaderless(false);
        }
    }

    /// Restarts the election timer.
    pub(super) fn reset_election_timer(&mut self) {
        self.delay_election_timer(Span(0));
    }

    /// Restarts the election timer after `delay`.
    pub(super) fn delay_election_timer(&mut self, delay: Span) {
        let (at, failed_attempts) = (
            self.now.tick.after(delay),
            if let RoleState::Leaderless(leaderless) = &self.role { leaderless.failed_attempts } else { 0 },
        );
        let jitter = self.jitter(failed_attempts);
        if let RoleState::Leaderless(leaderless) = &mut self.role {
            leaderless.timer_started_at = at;
            leaderless.jitter = jitter;
        }
    }

    /// Starts following `leader`. Called when a leaderless follower or a candidate receives an append.
    pub(super) fn become_following(&mut self, leader: ServerId) {
        assert!(
            matches!(self.role, RoleState::Leaderless(_) | RoleState::Candidate(_)),
            "only a server without a leader can start following one"
        );
        self.role = RoleState::Following(Following {
            leader,
            append_at: self.now.tick,
            heartbeat_at: self.now.tick,
            round: 0,
            matched: LogIndex(0),
            leader_durable: LogIndex(0),
            is_response_due: false,
            last_response: None,
            undecided: None,
            rejected_pre_votes: BTreeMap::new(),
            rejected_votes: BTreeMap::new(),
            token: None,
            is_divergence_reported: false,
        });
        self.heartbeat_due = true;
        self.reads.leader_changed();
        self.finish_election(leader);
        self.log_event(LogLevel::Info, format!("{leader} is leader in term {}", self.hard_state.term));
    }

    fn finish_election(&mut self, leader: ServerId) {
        let now = self.now.tick;
        // If the new leader fails at once, there is no transfer left to wait for.
        (self.defer_campaign_until, self.failed_candidacies) = (Tick(0), 0);
        if let Some(failed) = self.expected_leader.replace(leader).filter(|expected| *expected != leader) {
            self.peers.entry(failed).and_modify(|peer| peer.failures.record(now));
        }
    }

    /// Requests votes for the next term. Called on a leaderless follower that won a pre-vote, on the target of a
    /// leadership transfer, and on a leader that must be re-elected before it can admit a server.
    pub(super) fn become_candidate(&mut self, is_transfer: bool) {
        assert!(self.is_voter(), "only a voter can become a candidate");
        if let RoleState::Leader(leader) = &mut self.role {
            let read_requests = std::mem::take(&mut leader.read_requests);
            self.reject_read_requests(read_requests);
        }
        let (lost, failed_attempts) = match &self.role {
            RoleState::Leaderless(leaderless) => (leaderless.lost_leader, leaderless.failed_attempts),
            RoleState::Following(following) if is_transfer => (Some(following.leader), 0),
            RoleState::Leader(_) if is_transfer => (Some(self.me), 0),
            _ => panic!("only a leaderless server or a transfer target can become a candidate"),
        };
        let Some(term) = self.hard_state.term.0.checked_add(1).map(Term) else {
            return;
        };
        let until = self.now.tick.after(self.candidacy_timeout()).after(self.jitter(failed_attempts));
        self.set_term(term, Some((self.me, self.directory)));
        let votes = BTreeSet::new();
        self.role = RoleState::Candidate(Candidate { votes, is_transfer, until, lost_leader: lost, failed_attempts });
        self.reads.leader_changed();
        self.heartbeat_due = true;
        for server in self.linked_members() {
            self.send_vote(server);
        }
    }

    /// Becomes leader after winning a majority of votes.
    pub(super) fn become_leader(&mut self) {
        let RoleState::Candidate(candidate) = &self.role else {
            panic!("only a candidate can become leader");
        };
        let voters = candidate.votes.clone();
        let votes: Vec<_> = voters.iter().map(ToString::to_string).collect();
        let reason = if candidate.is_transfer { "leadership transfer; votes from " } else { "votes from " };
        let text = format!("{} is leader in term {} ({reason}{})", self.me, self.hard_state.term, votes.join(", "));
        self.log_event(LogLevel::Info, text);
        self.role = RoleState::Leader(Box::new(Leader {
            term_start: self.log.last().index.next(),
            votes: voters,
            late_votes: BTreeSet::new(),
            no_checkpoint_at: None,
            progress: BTreeMap::new(),
            round: 0,
            is_round_open: false,
            read_requests: VecDeque::new(),
            uncommitted_bytes: self.log.bytes_between(self.commit, self.log.last().index),
            proposed_at: self.now.tick,
            is_busy: false,
            commit_unsent_since: None,
            transfer: None,
            preferred: None,
        }));
        self.finish_election(self.me);
        self.update_followers();
        self.reads.leader_changed();
        self.heartbeat_due = true;
        self.append_own(EntryKind::Noop, Blob::empty());
    }

    pub(super) fn replica_link_up(&mut self, server: ServerId, directory: DirectoryId) {
        let (at, next) = (self.now.tick, self.log.last().index.next());
        match &mut self.role {
            RoleState::Leader(leader) => {
                // Start a new round, so that responses to appends sent over the new link can be told apart from older
                // ones.
                leader.round += 1;
                if let Some(progress) = leader.progress.get_mut(&server) {
                    progress.connect(directory, next, at, leader.round);
                }
            }
            RoleState::Candidate(_) => self.send_vote(server),
            RoleState::Leaderless(_) => self.send_pre_vote(server),
            RoleState::Following(_) => {}
        }
    }

    pub(super) fn replica_link_down(&mut self, server: ServerId, reason: &str) {
        let (at, next) = (self.now.tick, self.log.last().index.next());
        match &mut self.role {
            RoleState::Leader(leader) => {
                if let Some(progress) = leader.progress.get_mut(&server) {
                    progress.disconnect(next, at);
                }
                leader.read_requests.retain(|request| request.from != server);
            }
            RoleState::Following(following) => {
                following.rejected_pre_votes.remove(&server);
                following.rejected_votes.remove(&server);
                if following.leader == server {
                    self.lose_leader(reason);
                }
            }
            RoleState::Leaderless(Leaderless { pre_vote: Some(pre_vote), .. }) => {
                pre_vote.granted.remove(&server);
            }
            RoleState::Leaderless(_) | RoleState::Candidate(_) => {}
        }
    }

    /// Returns a random delay whose range grows with the number of failed attempts.
    fn jitter(&mut self, failed_attempts: u32) -> Span {
        let quarter = self.election_timeout().0 / 4;
        Span(self.rng.below(quarter * (1 + u64::from(failed_attempts.min(limits::ELECTION_BACKOFF_MAX))) + 1))
    }

    pub(super) fn send_vote(&mut self, server: ServerId) {
        if let RoleState::Candidate(candidate) = &self.role {
            let transfer = candidate.is_transfer;
            let (term, last) = (self.hard_state.term, self.log.last());
            self.send(server, ClusterMessage::Vote { group: GroupId::ROOT, term, last, transfer });
        }
    }
}
