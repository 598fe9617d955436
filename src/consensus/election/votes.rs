//! Terms and votes, which provide Raft's election safety (Ongaro and Ousterhout, "In Search of an Understandable
//! Consensus Algorithm", 2014, §5). For pre-vote and the leader's quorum check, see Ongaro's thesis, 2014, §9.6 and
//! §6.2. A vote is made durable before it is sent, and a candidate counts its own vote only once that is durable too.

use crate::consensus::message::{ClusterMessage, HardState, LogPosition, Record};
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::types::{DirectoryId, GroupId, LogLevel, ServerId, Term};

impl Cluster {
    /// Returns whether there is an active leader, in which case we reject vote requests. A follower considers its
    /// leader active if their link is up and an append arrived within the failure timeout. Datagrams do not count,
    /// because they may get through when appends do not. A leader considers itself active as long as a quorum responds
    /// to it.
    pub(in crate::consensus) fn has_active_leader(&self) -> bool {
        match &self.role {
            RoleState::Following(following) => {
                let recent = self.now.tick.since(following.append_at) <= self.failure_timeout(following.leader);
                recent && self.is_linked(following.leader)
            }
            RoleState::Leader(_) => self.has_quorum(),
            RoleState::Leaderless(_) | RoleState::Candidate(_) => false,
        }
    }

    /// Sets the current term and vote, and writes both to the log.
    pub(in crate::consensus) fn set_term(&mut self, term: Term, vote: Option<(ServerId, DirectoryId)>) {
        assert!(
            term > self.hard_state.term || (term == self.hard_state.term && self.hard_state.vote.is_none()),
            "the term must not decrease and a vote must not change within a term"
        );
        self.hard_state = HardState { term, vote, commit: self.commit };
        self.pending_vote = None;
        self.durability.wrote_state(self.hard_state);
        self.outputs.push_back(ClusterOutput::Record(Record::State { group: GroupId::ROOT, state: self.hard_state }));
    }

    /// Moves to a higher term and leaves the current role.
    pub(in crate::consensus) fn adopt_term(&mut self, term: Term, vote: Option<(ServerId, DirectoryId)>) {
        if let RoleState::Leader(_) = &self.role {
            let text = format!("{} stepped down: term {term} has started", self.me);
            self.log_event(LogLevel::Info, text);
        }
        self.set_term(term, vote);
        self.become_leaderless(false);
    }

    pub(in crate::consensus) fn on_vote(&mut self, from: ServerId, term: Term, last: LogPosition, transfer: bool) {
        let Some(directory) = self.link_directory(from) else {
            return;
        };
        if !self.may_vote() || !self.accepts_as_leader(from) {
            return;
        }
        if transfer && (term > self.hard_state.term || (term == self.hard_state.term && self.leader().is_none())) {
            self.expect_transfer(from, self.response_timeout(from));
        }
        let candidate = (from, directory);
        let has_leader = self.has_active_leader() && !transfer;
        if term < self.hard_state.term || (term > self.hard_state.term && has_leader) {
            if let RoleState::Following(following) = &mut self.role
                && term > self.hard_state.term
            {
                following.rejected_votes.insert(from, (term, last));
            }
            self.reject_vote(from);
            return;
        }
        let grant = last >= self.log.last();
        if term > self.hard_state.term {
            self.adopt_term(term, grant.then_some(candidate));
        } else if self.hard_state.vote.is_none() && grant && matches!(self.role, RoleState::Leaderless(_)) {
            self.set_term(term, Some(candidate));
        }
        if self.hard_state.vote != Some(candidate) {
            self.reject_vote(from);
            if !grant {
                // The candidate's log is behind ours, so it cannot win. We may campaign for a higher term immediately.
                self.allow_immediate_campaign();
                self.maybe_campaign();
            }
            return;
        }
        if let RoleState::Leaderless(leaderless) = &mut self.role {
            leaderless.pre_vote = None;
            leaderless.may_campaign_now = false;
            // The candidate may be farther away than our nearest majority.
            self.delay_election_timer(self.allowance(from));
        }
        self.pending_vote = Some(from);
        self.send_pending_vote();
    }

    fn reject_vote(&mut self, to: ServerId) {
        let term = self.hard_state.term;
        self.send(to, ClusterMessage::VoteAnswer { group: GroupId::ROOT, term, granted: false });
    }

    /// Sends the pending vote once it is durable.
    pub(in crate::consensus) fn send_pending_vote(&mut self) {
        let durable = self.durability.state();
        if (durable.term, durable.vote) != (self.hard_state.term, self.hard_state.vote) {
            return;
        }
        if let Some(to) = self.pending_vote.take() {
            let term = self.hard_state.term;
            self.send(to, ClusterMessage::VoteAnswer { group: GroupId::ROOT, term, granted: true });
        }
    }

    pub(in crate::consensus) fn on_vote_response(&mut self, from: ServerId, term: Term, granted: bool) {
        if !self.is_link_known(from) {
            return;
        }
        if term > self.hard_state.term {
            // A server that rejects our request because it still has a leader responds with that leader's term, which
            // is never higher than ours. A higher term therefore means that a newer term really has started.
            self.adopt_term(term, None);
            return;
        }
        if !granted || term != self.hard_state.term || !self.is_link_member(from) {
            return;
        }
        match &mut self.role {
            RoleState::Candidate(candidate) => {
                candidate.votes.insert(from);
                self.count_votes();
            }
            RoleState::Leader(leader) => leader.late_votes.extend([from]),
            RoleState::Leaderless(_) | RoleState::Following(_) => {}
        }
    }

    /// Becomes leader once a majority has voted for us. The majority must include our own durable vote, even if the
    /// other votes alone would suffice. Otherwise this could happen:
    /// 1. We become leader and crash before our term is durable.
    /// 2. After the restart we campaign for the same term and receive the same votes again.
    /// 3. We lead the same term twice, with two different logs.
    pub(in crate::consensus) fn count_votes(&mut self) {
        if let RoleState::Candidate(candidate) = &self.role
            && self.is_voter()
            && self.roster.is_quorum(|server| candidate.votes.contains(&server))
            && candidate.votes.contains(&self.me)
        {
            self.become_leader();
        }
    }

    /// Ends a candidacy that did not win a majority in time.
    pub(in crate::consensus) fn check_candidacy(&mut self) {
        let now = self.now.tick;
        if let RoleState::Candidate(candidate) = &mut self.role
            && now >= candidate.until
        {
            candidate.failed_attempts = candidate.failed_attempts.saturating_add(1);
            self.failed_candidacies = (self.failed_candidacies + 1).min(limits::ELECTION_BACKOFF_MAX);
            self.become_leaderless(false);
        }
    }

    /// Declares the leader lost if it has been silent for the failure timeout. The leader's datagrams count as activity
    /// here, because its appends may just be delayed. A link that goes silent is detected separately, by
    /// `check_silence`.
    pub(in crate::consensus) fn check_leader(&mut self) {
        let RoleState::Following(following) = &self.role else {
            return;
        };
        let last_contact = following.append_at.max(following.heartbeat_at);
        let silent = self.now.tick.since(last_contact);
        if silent > self.failure_timeout(following.leader) && self.now.tick >= self.pause_grace_until {
            self.lose_leader(&format!("no contact for {} ms", silent.as_ms()));
        }
    }

    /// Checks a heartbeat from our leader to see whether it still claims leadership.
    pub(in crate::consensus) fn on_leader_heartbeat(&mut self, from: ServerId, term: Term, leader: Option<ServerId>) {
        let (now, current) = (self.now.tick, self.hard_state.term);
        if let RoleState::Following(following) = &mut self.role
            && following.leader == from
            && term >= current
        {
            if leader == Some(from) {
                following.heartbeat_at = now;
            } else if now.since(following.append_at) >= self.config.timing.heartbeat_interval {
                self.lose_leader("it stepped down");
            }
        }
    }

    /// Returns whether a quorum has responded to this leader within the election timeout.
    fn has_quorum(&self) -> bool {
        let RoleState::Leader(leader) = &self.role else {
            return false;
        };
        self.roster.is_quorum(|server| match leader.progress.get(&server) {
            Some(progress) => self.now.tick.since(progress.last_response_at) <= self.response_timeout(server),
            None => server == self.me && self.is_voter(),
        })
    }

    /// On the leader, steps down if no quorum responds or the local disk has stalled.
    pub(in crate::consensus) fn check_leadership(&mut self) {
        if !matches!(self.role, RoleState::Leader(_)) || self.now.tick < self.pause_grace_until {
            return;
        }
        let timing = self.config.timing;
        let stall_timeout = timing.failure_timeout.plus(timing.heartbeat_interval);
        if !self.has_quorum() {
            let ms = self.election_timeout().as_ms();
            self.step_down(&format!("no response from a quorum for {ms} ms"));
        } else if self.durability.is_stalled(self.now.tick, stall_timeout) {
            self.step_down(&format!("its disk has been stalled for {} ms", stall_timeout.as_ms()));
        }
    }
}
