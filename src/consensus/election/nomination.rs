//! Nomination decides which server campaigns first, and when. The leader is still chosen by votes alone, so a wrong,
//! late or lost nomination can delay an election but cannot violate safety.
//!
//! The nominee is the eligible server with the most up-to-date log (last term, then last index). Ties go to the highest
//! ring position. The nominee campaigns as soon as the leader is lost. Every other server waits one additional election
//! timeout per higher-priority server and then campaigns too. With `election = "lcr"`, the nominee is found by passing
//! a token around the ring.

use crate::config::Election;
use crate::consensus::membership::peer::{PeerHeartbeat, PeerState};
use crate::consensus::message::{ClusterMessage, Datagram, LogPosition, PreVoteRejection, RingToken};
use crate::consensus::role::{Leaderless, PreVoteRound, RoleState};
use crate::consensus::{Cluster, ClusterOutput};
use crate::limits;
use crate::types::{GroupId, LogLevel, Now, ServerId, Term, Tick};

/// The sort key for nominees: last log position, then ring position.
type ElectionPriority = (LogPosition, u64);

impl Cluster {
    /// Returns whether our vote counts: the active entry or a pending one makes this server a voter, and none lists it
    /// with another data directory. A voter of either entry must be able to campaign, because it may be the only one
    /// with the longest log.
    pub(crate) fn is_voter(&self) -> bool {
        self.formed()
            && !self.is_quarantining
            && self.is_member(self.me, self.directory)
            && self.roster.has_vote(self.me)
    }

    /// Returns whether we may vote. Our log must list us with our data directory, but the entry does not have to be
    /// committed, and our role does not matter: we may have missed our promotion. The candidate decides what counts.
    pub(in crate::consensus) fn may_vote(&self) -> bool {
        self.formed() && !self.is_quarantining && !self.abstains && self.roster.latest_contains(self.me, self.directory)
    }

    /// Returns whether a campaign has to wait until we know what has become of the cluster.
    pub(in crate::consensus) fn is_campaign_held(&self) -> bool {
        self.awaits_first_contact || self.abstains
    }

    /// Records that we have tried to reach every member since the start.
    pub(crate) fn end_first_contact(&mut self, now: Now) {
        self.advance_clock(now);
        self.awaits_first_contact = false;
        self.maybe_campaign();
    }

    /// Sets whether we neither vote nor campaign. That can only delay an election, like a lost message.
    pub(crate) fn set_abstains(&mut self, abstains: bool) {
        self.abstains = abstains;
    }

    /// Returns whether we may campaign. A server with unreadable entries may not, because a leader must be able to send
    /// its whole log.
    pub(in crate::consensus) fn may_campaign(&self) -> bool {
        self.is_voter() && self.stopping.is_none() && self.log.holes() == 0
    }

    /// Returns whether we could lead, ignoring connectivity. Heartbeats report this in their `fit` flag.
    pub(in crate::consensus) fn could_lead(&self) -> bool {
        let stalled = self.durability.is_stalled(self.now.tick, self.config.timing.failure_timeout);
        self.may_campaign() && self.fit && self.has_disk_space && !stalled
    }

    fn is_self_eligible(&self) -> bool {
        self.could_lead() && self.reaches_quorum(self.me, &self.working_members())
    }

    /// Returns whether a voter and the servers that it has links to are a quorum.
    fn reaches_quorum(&self, server: ServerId, links: &[ServerId]) -> bool {
        self.roster.is_quorum(|other| other == server || links.contains(&other))
    }

    /// Returns whether a peer could lead, judging by its last heartbeat. A connected member that has not sent a
    /// heartbeat yet counts as eligible.
    pub(in crate::consensus) fn is_eligible(&self, server: ServerId, peer: &PeerState) -> bool {
        let timing = &self.config.timing;
        if !peer.is_alive(self.now.tick, timing) || self.lost_leader() == Some(server) || !self.roster.has_vote(server)
        {
            return false;
        }
        let link = peer.link.as_ref();
        // Ignore a heartbeat that was sent from the peer's previous data directory.
        let own = |heartbeat: &&PeerHeartbeat| link.is_none_or(|link| link.directory == heartbeat.directory);
        let Some(heartbeat) = peer.last_heartbeat.as_ref().filter(own) else {
            return link.is_some_and(|link| self.is_member(server, link.directory));
        };
        self.is_member(server, heartbeat.directory)
            && heartbeat.flags.formed
            && heartbeat.flags.fit
            && !heartbeat.flags.stopping
            && self.reaches_quorum(server, &heartbeat.links)
    }

    fn priority(&self) -> ElectionPriority {
        (self.log.last(), self.rank_of(self.me))
    }

    fn priority_of(&self, server: ServerId, peer: &PeerState) -> ElectionPriority {
        let last = peer.last_heartbeat.as_ref().map_or(self.log.last(), |heartbeat| heartbeat.last);
        (last, self.rank_of(server))
    }

    /// Returns the number of eligible servers with a higher priority than ours, or the number of members if we are not
    /// eligible.
    fn servers_ahead(&self) -> u64 {
        if !self.is_self_eligible() {
            return self.member_count() as u64;
        }
        let mine = self.priority();
        let better = |&(&server, peer): &(&ServerId, &PeerState)| {
            self.is_eligible(server, peer) && self.priority_of(server, peer) > mine
        };
        self.peers.iter().filter(better).count() as u64
    }

    fn lost_leader(&self) -> Option<ServerId> {
        match &self.role {
            RoleState::Leaderless(leaderless) => {
                leaderless.lost_leader.filter(|&lost| lost != self.me && !self.is_eligible_again(lost))
            }
            _ => None,
        }
    }

    /// Returns whether the former leader `lost` has reported in a heartbeat that it is no longer the leader. If so, it
    /// is eligible again.
    fn is_eligible_again(&self, lost: ServerId) -> bool {
        let heartbeat = self.peer(lost).and_then(|peer| peer.last_heartbeat.as_ref());
        heartbeat.is_some_and(|heartbeat| heartbeat.leader != Some(lost) && heartbeat.term >= self.hard_state.term)
    }

    /// Returns the time at which we campaign even if a higher-priority server may exist.
    pub(in crate::consensus) fn campaign_deadline(&self, leaderless: &Leaderless) -> Tick {
        let wait = self.election_timeout().times(1 + self.servers_ahead());
        leaderless.timer_started_at.after(wait).after(leaderless.jitter)
    }

    /// Returns whether all voters are connected and none of them has a leader. The first election waits for this,
    /// because the server with the highest priority may still be starting up.
    fn are_all_members_leaderless(&self) -> bool {
        let is_leaderless = |(&server, peer): (&ServerId, &PeerState)| {
            let heartbeat = peer.last_heartbeat.as_ref();
            peer.link.is_some()
                && heartbeat.is_some_and(|heartbeat| {
                    heartbeat.flags.formed && heartbeat.leader.is_none() && self.is_member(server, heartbeat.directory)
                })
        };
        self.peers.iter().filter(|(server, _)| self.roster.has_vote(**server)).all(is_leaderless)
    }

    /// Lets this server campaign without waiting for the election timeout, provided that it is the nominee. Called
    /// after a change that could allow it to win.
    pub(in crate::consensus) fn allow_immediate_campaign(&mut self) {
        if let RoleState::Leaderless(leaderless) = &mut self.role
            && leaderless.failed_attempts < limits::ELECTION_BACKOFF_MAX
        {
            leaderless.may_campaign_now = true;
        }
    }

    /// If an immediate campaign is allowed, starts a pre-vote if we are the nominee, or starts a ring election if that
    /// election mode is configured.
    pub(in crate::consensus) fn maybe_campaign(&mut self) {
        let RoleState::Leaderless(leaderless) = &self.role else {
            return;
        };
        let must_wait = leaderless.lost_leader.is_none() && !self.are_all_members_leaderless();
        if !leaderless.may_campaign_now
            || must_wait
            || self.is_campaign_held()
            || !self.is_self_eligible()
            || self.now.tick < self.defer_campaign_until
        {
            return;
        }
        match self.config.election {
            _ if self.reaches_quorum(self.me, &[]) => self.start_pre_vote("it is the only voter"),
            Election::Highest if self.servers_ahead() == 0 => {
                self.start_pre_vote("it has the highest ring position among up-to-date servers")
            }
            Election::Highest => {}
            Election::Lcr if !leaderless.ring.is_sent => self.send_own_token(),
            Election::Lcr => {}
        }
    }

    /// Campaigns in place of a lower-priority server that requested a pre-vote, unless our own attempts have failed
    /// repeatedly.
    fn campaign_instead(&mut self) {
        if let RoleState::Following(_) = &self.role {
            self.become_leaderless(true);
        }
        if let RoleState::Leaderless(leaderless) = &self.role
            && leaderless.pre_vote.is_none()
            && leaderless.failed_attempts < limits::ELECTION_BACKOFF_MAX
            && self.now.tick >= self.defer_campaign_until
            && self.is_self_eligible()
        {
            self.start_pre_vote("it outranks a server that requested a pre-vote");
        }
    }

    pub(in crate::consensus) fn check_campaign_deadline(&mut self) {
        let RoleState::Leaderless(leaderless) = &self.role else {
            return;
        };
        if self.may_campaign()
            && self.now.tick >= self.campaign_deadline(leaderless)
            && self.now.tick >= self.pause_grace_until
        {
            self.start_pre_vote("its election timeout expired");
        }
    }

    /// Starts a pre-vote, which asks all members whether they would vote for us. A pre-vote does not change the term,
    /// so a partitioned server cannot disrupt a healthy leader.
    fn start_pre_vote(&mut self, reason: &str) {
        if self.is_campaign_held() {
            return;
        }
        let me = self.me;
        self.reset_election_timer();
        let Some(term) = self.hard_state.term.0.checked_add(1).map(Term) else {
            return;
        };
        let RoleState::Leaderless(leaderless) = &mut self.role else {
            return;
        };
        let level = if leaderless.failed_attempts == 0 { LogLevel::Info } else { LogLevel::Debug };
        if leaderless.pre_vote.is_some() {
            leaderless.failed_attempts = leaderless.failed_attempts.saturating_add(1);
        }
        leaderless.pre_vote = Some(PreVoteRound { term, granted: [me].into() });
        leaderless.may_campaign_now = false;
        leaderless.ring.is_sent = false;
        self.log_event(level, format!("{me} is campaigning for term {term}: {reason}"));
        for server in self.linked_members() {
            self.send_pre_vote(server);
        }
        self.count_pre_votes();
    }

    pub(in crate::consensus) fn send_pre_vote(&mut self, server: ServerId) {
        if let RoleState::Leaderless(Leaderless { pre_vote: Some(pre_vote), .. }) = &self.role {
            let (term, last, ring) = (pre_vote.term, self.log.last(), self.ring);
            let request = ClusterMessage::PreVote { group: GroupId::ROOT, term, last, ring, transfer: false };
            self.send(server, request);
        }
    }

    pub(in crate::consensus) fn on_pre_vote(&mut self, from: ServerId, term: Term, last: LogPosition) {
        if !self.may_vote() || !self.accepts_as_leader(from) {
            self.send_committed_change(from);
            return;
        }
        if let Some(heartbeat) = self.peers.get_mut(&from).and_then(|peer| peer.last_heartbeat.as_mut()) {
            heartbeat.last = last;
        }
        let mine = self.log.last();
        let outranks = self.rank_of(self.me) > self.rank_of(from) && mine >= last;
        let rejection = if term <= self.hard_state.term {
            PreVoteRejection::TermBehind
        } else if self.has_active_leader() {
            if let RoleState::Following(following) = &mut self.role {
                following.rejected_pre_votes.insert(from, (term, last));
            }
            PreVoteRejection::HasLeader
        } else if last < mine {
            PreVoteRejection::LogBehind
        } else if outranks && self.is_self_eligible() && self.failed_attempts() < limits::ELECTION_BACKOFF_MAX {
            PreVoteRejection::Outranked
        } else {
            PreVoteRejection::None
        };
        let granted = rejection == PreVoteRejection::None;
        let term = if granted { term } else { self.hard_state.term };
        self.send(from, ClusterMessage::PreVoteAnswer { group: GroupId::ROOT, term, granted, refusal: rejection });
        self.send_committed(from);
        match rejection {
            PreVoteRejection::Outranked => self.campaign_instead(),
            PreVoteRejection::LogBehind if self.servers_ahead() == 0 => self.campaign_instead(),
            _ => {}
        }
    }

    fn failed_attempts(&self) -> u32 {
        match &self.role {
            RoleState::Leaderless(leaderless) => leaderless.failed_attempts,
            RoleState::Candidate(candidate) => candidate.failed_attempts,
            RoleState::Following(_) | RoleState::Leader(_) => 0,
        }
    }

    pub(in crate::consensus) fn on_pre_vote_response(
        &mut self,
        from: ServerId,
        term: Term,
        granted: bool,
        rejection: PreVoteRejection,
    ) {
        if !self.is_link_known(from) {
            return;
        }
        let counts = self.is_link_member(from);
        if !granted && rejection == PreVoteRejection::TermBehind && term > self.hard_state.term {
            if let RoleState::Leaderless(_) = &self.role {
                self.set_term(term, None);
                self.become_leaderless(true);
                self.maybe_campaign();
            }
            return;
        }
        if let RoleState::Leaderless(Leaderless { pre_vote: Some(pre_vote), .. }) = &mut self.role
            && granted
            && counts
            && term == pre_vote.term
        {
            pre_vote.granted.insert(from);
            self.count_pre_votes();
        }
    }

    fn count_pre_votes(&mut self) {
        if let RoleState::Leaderless(Leaderless { pre_vote: Some(pre_vote), .. }) = &self.role
            && self.roster.is_quorum(|server| pre_vote.granted.contains(&server))
            && pre_vote.term == self.hard_state.term.next()
        {
            self.become_candidate(false);
        }
    }

    // --- Ring election ----------------------------------------------------------------------------

    /// Returns the next live voter on the ring, wrapping around from the highest position to the lowest.
    fn successor(&self) -> Option<ServerId> {
        let timing = &self.config.timing;
        let live = |&(&server, peer): &(&ServerId, &PeerState)| {
            peer.is_alive(self.now.tick, timing) && self.lost_leader() != Some(server) && self.roster.has_vote(server)
        };
        let mut ring: Vec<_> = self.peers.iter().filter(live).map(|(&id, peer)| (peer.ring, id)).collect();
        ring.sort_unstable();
        let next = ring.iter().find(|&&(ring, _)| ring > self.ring).or(ring.first());
        next.map(|&(_, server)| server)
    }

    pub(in crate::consensus) fn send_own_token(&mut self) {
        let (last, ring, origin) = (self.log.last(), self.ring, self.me);
        let next = Term(self.hard_state.term.0.saturating_add(1));
        let RoleState::Leaderless(leaderless) = &mut self.role else {
            return;
        };
        leaderless.ring.round = leaderless.ring.round.max(next);
        leaderless.ring.is_sent = true;
        let token = RingToken { origin, round: leaderless.ring.round, last, ring, hops: 0 };
        self.forward_token(token, "sent");
    }

    fn forward_token(&mut self, token: RingToken, verb: &str) {
        let Some(to) = self.successor() else {
            return;
        };
        let token = RingToken { hops: token.hops.saturating_add(1), ..token };
        let text = format!(
            "ring election, round {}: token of {} (log {}/{}, ring {}), hop {}, {verb} to {to}",
            token.round, token.origin, token.last.term, token.last.index, token.ring, token.hops
        );
        self.log_event(LogLevel::Debug, text);
        self.outputs.push_back(ClusterOutput::Datagram(Datagram::Token { to, group: GroupId::ROOT, token }));
    }

    pub(in crate::consensus) fn on_token(&mut self, token: RingToken) {
        let max_hops = 2 * self.member_count() as u64;
        let (me, next) = (self.me, Term(self.hard_state.term.0.saturating_add(1)));
        if !self.is_voter() || u64::from(token.hops) > max_hops || token.round < next {
            return;
        }
        let eligible = self.is_self_eligible();
        let mine = self.priority();
        let RoleState::Leaderless(leaderless) = &mut self.role else {
            if let RoleState::Following(following) = &mut self.role {
                // Only the highest-priority token would be forwarded later, so there is no need to keep the others.
                let sort_key = |token: &RingToken| (token.round, token.last, token.ring);
                following.token = following.token.take().into_iter().chain([token]).max_by_key(sort_key);
            }
            return;
        };
        if token.round > leaderless.ring.round {
            leaderless.ring.round = token.round;
            leaderless.ring.is_sent = false;
        }
        let (is_sent, is_pre_voting, round) =
            (leaderless.ring.is_sent, leaderless.pre_vote.is_some(), leaderless.ring.round);
        if token.origin == me {
            if token.round == round && eligible && !is_pre_voting {
                let text = format!("ring election, round {round}: token of {me} has returned");
                self.log_event(LogLevel::Debug, text);
                self.start_pre_vote("its token completed the ring");
            }
            return;
        }
        let theirs = (token.last, self.rank_of(token.origin));
        if !eligible || theirs > mine {
            if u64::from(token.hops) < max_hops {
                self.forward_token(token, "forwarded");
            }
        } else if is_sent {
            let text = format!("ring election, round {round}: token of {} discarded by {me}", token.origin);
            self.log_event(LogLevel::Debug, text);
        } else {
            self.send_own_token();
        }
    }

    /// Resends our token on every heartbeat interval, because datagrams can be lost.
    pub(in crate::consensus) fn resend_token(&mut self) {
        if let RoleState::Leaderless(leaderless) = &self.role
            && leaderless.ring.is_sent
            && leaderless.pre_vote.is_none()
            && self.is_self_eligible()
        {
            self.send_own_token();
        }
    }
}
