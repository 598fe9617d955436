//! Nomination decides which server campaigns first, and when. Only votes decide who leads, so a wrong, late or lost
//! nomination costs time but never safety.
//!
//! The nominee is the eligible server with the most up-to-date log (last term, then last index). Ties go to the highest
//! ring position. The nominee campaigns as soon as the leader is lost. Every other server waits one additional election
//! timeout per higher-priority server and then campaigns too. With `election = "lcr"`, the nominee is found by passing
//! a token around the ring.

use crate::cluster::membership::peer::{PeerBeat, PeerState};
use crate::cluster::message::{ClusterMessage, Datagram, LogPosition, PreVoteRefusal, Token};
use crate::cluster::role::{PreVoteRound, RoleState, Seeking};
use crate::cluster::{Cluster, ClusterOutput, quorum};
use crate::config::Election;
use crate::limits;
use crate::types::{GroupId, Level, ServerId, Term, Tick};

/// The sort key for nominees: last log position, then ring position.
type Merit = (LogPosition, u64);

impl Cluster {
    /// Returns whether our vote counts, which requires a committed membership entry that lists this server with its
    /// current data directory.
    pub(in crate::cluster) fn is_voter(&self) -> bool {
        self.formed() && !self.renounced && self.is_member(self.me, self.directory)
    }

    /// Returns whether we may vote, which requires that our log contains the entry that admits us, committed or not. A
    /// candidate counts the vote only if it knows that the entry is committed.
    pub(in crate::cluster) fn may_vote(&self) -> bool {
        self.formed() && !self.renounced && self.roster.will_have(self.me, self.directory)
    }

    /// Returns whether we may campaign. A server with unreadable entries may not, because a leader must be able to send
    /// its whole log.
    pub(in crate::cluster) fn may_stand(&self) -> bool {
        self.is_voter() && self.stopping.is_none() && self.log.holes() == 0
    }

    /// Returns whether we could lead, ignoring connectivity. Heartbeats carry this as `fit`.
    pub(in crate::cluster) fn could_lead(&self) -> bool {
        let stalled = self.durability.is_stalled(self.now.tick, self.config.timing.failure_timeout);
        self.may_stand() && self.fit && self.room && !stalled
    }

    fn am_eligible(&self) -> bool {
        self.could_lead() && self.working_members().len() + 1 >= self.majority()
    }

    /// Returns whether a peer could lead, judging by its last heartbeat. A connected member that has not sent a
    /// heartbeat yet counts as eligible.
    pub(in crate::cluster) fn is_eligible(&self, server: ServerId, peer: &PeerState) -> bool {
        let timing = &self.config.timing;
        if !peer.is_alive(self.now.tick, timing) || self.lost() == Some(server) {
            return false;
        }
        let link = peer.link.as_ref();
        // Ignore a heartbeat that was sent from the peer's previous data directory.
        let own = |beat: &&PeerBeat| link.is_none_or(|link| link.directory == beat.directory);
        let Some(beat) = peer.beat.as_ref().filter(own) else {
            return link.is_some_and(|link| self.is_member(server, link.directory));
        };
        let links = beat.links.iter().filter(|&&other| other != server && self.member(other).is_some()).count();
        self.is_member(server, beat.directory)
            && beat.flags.formed
            && beat.flags.fit
            && !beat.flags.stopping
            && links + 1 >= self.majority()
    }

    fn merit(&self) -> Merit {
        (self.log.last(), self.rank_of(self.me))
    }

    fn merit_of(&self, server: ServerId, peer: &PeerState) -> Merit {
        let last = peer.beat.as_ref().map_or(self.log.last(), |beat| beat.last);
        (last, self.rank_of(server))
    }

    /// Returns the number of eligible servers with a higher priority than ours, or the number of members if we are not
    /// eligible.
    fn place(&self) -> u64 {
        if !self.am_eligible() {
            return self.member_count() as u64;
        }
        let mine = self.merit();
        let better = |&(&server, peer): &(&ServerId, &PeerState)| {
            self.is_eligible(server, peer) && self.merit_of(server, peer) > mine
        };
        self.peers.iter().filter(better).count() as u64
    }

    fn lost(&self) -> Option<ServerId> {
        match &self.role {
            RoleState::Seeking(seeking) => seeking.lost.filter(|&lost| lost != self.me && !self.is_back(lost)),
            _ => None,
        }
    }

    /// Returns whether the lost leader is alive and reports that it no longer leads, which makes it eligible again.
    fn is_back(&self, lost: ServerId) -> bool {
        let beat = self.peer(lost).and_then(|peer| peer.beat.as_ref());
        beat.is_some_and(|beat| beat.leader != Some(lost) && beat.term >= self.hard.term)
    }

    /// Returns the time at which we campaign even if a higher-priority server may exist.
    pub(in crate::cluster) fn turn(&self, seeking: &Seeking) -> Tick {
        let wait = self.config.timing.election_timeout.times(1 + self.place());
        seeking.wait_from.after(wait).after(seeking.jitter)
    }

    /// Returns whether all members are connected and none has a leader. The first election waits for this, because the
    /// best server may still be starting.
    fn is_gathered(&self) -> bool {
        let gathered = |(&server, peer): (&ServerId, &PeerState)| {
            let beat = peer.beat.as_ref();
            peer.link.is_some()
                && beat.is_some_and(|beat| {
                    beat.flags.formed && beat.leader.is_none() && self.is_member(server, beat.directory)
                })
        };
        self.peers.iter().all(gathered)
    }

    /// Allows us to campaign immediately if we are the nominee. Called after a change that may let us win.
    pub(in crate::cluster) fn encourage(&mut self) {
        if let RoleState::Seeking(seeking) = &mut self.role
            && seeking.tries < limits::ELECTION_BACKOFF_MAX
        {
            seeking.is_prompt = true;
        }
    }

    /// Campaigns immediately if we are allowed to and are the nominee, or starts a ring election.
    pub(in crate::cluster) fn consider(&mut self) {
        let RoleState::Seeking(seeking) = &self.role else {
            return;
        };
        let waits = seeking.lost.is_none() && !self.is_gathered();
        if !seeking.is_prompt || waits || !self.am_eligible() || self.now.tick < self.yields_until {
            return;
        }
        match self.config.election {
            _ if self.member_count() == 1 => self.ask_votes("it is the only member"),
            Election::Highest if self.place() == 0 => {
                self.ask_votes("it has the highest ring position among up-to-date servers")
            }
            Election::Highest => {}
            Election::Lcr if !seeking.ring.is_sent => self.send_own_token(),
            Election::Lcr => {}
        }
    }

    /// Campaigns in place of a lower-priority server that requested a pre-vote, unless our own attempts have failed
    /// repeatedly.
    fn stand_instead(&mut self) {
        if let RoleState::Following(_) = &self.role {
            self.become_seeking(true);
        }
        if let RoleState::Seeking(seeking) = &self.role
            && seeking.ask.is_none()
            && seeking.tries < limits::ELECTION_BACKOFF_MAX
            && self.now.tick >= self.yields_until
            && self.am_eligible()
        {
            self.ask_votes("it outranks a server that requested a pre-vote");
        }
    }

    pub(in crate::cluster) fn check_turn(&mut self) {
        let RoleState::Seeking(seeking) = &self.role else {
            return;
        };
        if self.may_stand() && self.now.tick >= self.turn(seeking) && self.now.tick >= self.guard_until {
            self.ask_votes("its election timeout expired");
        }
    }

    /// Starts a pre-vote, which asks all members whether they would vote for us. A pre-vote does not change the term,
    /// so a partitioned server cannot disrupt a healthy leader.
    fn ask_votes(&mut self, why: &str) {
        let me = self.me;
        self.wait_again();
        let Some(term) = self.hard.term.0.checked_add(1).map(Term) else {
            return;
        };
        let RoleState::Seeking(seeking) = &mut self.role else {
            return;
        };
        let level = if seeking.tries == 0 { Level::Info } else { Level::Debug };
        if seeking.ask.is_some() {
            seeking.tries = seeking.tries.saturating_add(1);
        }
        seeking.ask = Some(PreVoteRound { term, granted: [me].into() });
        seeking.is_prompt = false;
        seeking.ring.is_sent = false;
        self.event(level, format!("{me} is campaigning for term {term}: {why}"));
        for server in self.linked_members() {
            self.send_pre_vote(server);
        }
        self.count_pre_votes();
    }

    pub(in crate::cluster) fn send_pre_vote(&mut self, server: ServerId) {
        if let RoleState::Seeking(Seeking { ask: Some(ask), .. }) = &self.role {
            let (term, last, ring) = (ask.term, self.log.last(), self.ring);
            let question = ClusterMessage::PreVote { group: GroupId::ROOT, term, last, ring, transfer: false };
            self.send(server, question);
        }
    }

    pub(in crate::cluster) fn on_pre_vote(&mut self, from: ServerId, term: Term, last: LogPosition) {
        if !self.may_vote() || !self.may_lead_us(from) {
            return;
        }
        if let Some(beat) = self.peers.get_mut(&from).and_then(|peer| peer.beat.as_mut()) {
            beat.last = last;
        }
        let mine = self.log.last();
        let outranks = self.rank_of(self.me) > self.rank_of(from) && mine >= last;
        let refusal = if term <= self.hard.term {
            PreVoteRefusal::TermBehind
        } else if self.is_loyal() {
            if let RoleState::Following(following) = &mut self.role {
                following.refused.insert(from, (term, last));
            }
            PreVoteRefusal::HasLeader
        } else if last < mine {
            PreVoteRefusal::LogBehind
        } else if outranks && self.am_eligible() && self.tries() < limits::ELECTION_BACKOFF_MAX {
            PreVoteRefusal::Outranked
        } else {
            PreVoteRefusal::None
        };
        let granted = refusal == PreVoteRefusal::None;
        let term = if granted { term } else { self.hard.term };
        self.send(from, ClusterMessage::PreVoteAnswer { group: GroupId::ROOT, term, granted, refusal });
        self.send_committed(from);
        match refusal {
            PreVoteRefusal::Outranked => self.stand_instead(),
            PreVoteRefusal::LogBehind if self.place() == 0 => self.stand_instead(),
            _ => {}
        }
    }

    fn tries(&self) -> u32 {
        match &self.role {
            RoleState::Seeking(seeking) => seeking.tries,
            RoleState::Candidate(candidate) => candidate.tries,
            RoleState::Following(_) | RoleState::Leader(_) => 0,
        }
    }

    pub(in crate::cluster) fn on_pre_vote_answer(
        &mut self,
        from: ServerId,
        term: Term,
        granted: bool,
        refusal: PreVoteRefusal,
    ) {
        if !self.is_link_known(from) {
            return;
        }
        let counts = self.is_link_member(from);
        if !granted && refusal == PreVoteRefusal::TermBehind && term > self.hard.term {
            if let RoleState::Seeking(_) = &self.role {
                self.set_term(term, None);
                self.become_seeking(true);
                self.consider();
            }
            return;
        }
        if let RoleState::Seeking(Seeking { ask: Some(ask), .. }) = &mut self.role
            && granted
            && counts
            && term == ask.term
        {
            ask.granted.insert(from);
            self.count_pre_votes();
        }
    }

    fn count_pre_votes(&mut self) {
        let majority = self.majority();
        if let RoleState::Seeking(Seeking { ask: Some(ask), .. }) = &self.role
            && ask.granted.len() >= majority
            && ask.term == self.hard.term.next()
        {
            self.become_candidate(false);
        }
    }

    // --- Ring election ----------------------------------------------------------------------------

    /// Returns the next live server on the ring, wrapping around from the highest position to the lowest.
    fn successor(&self) -> Option<ServerId> {
        let timing = &self.config.timing;
        let live = |&(&server, peer): &(&ServerId, &PeerState)| {
            peer.is_alive(self.now.tick, timing) && self.lost() != Some(server) && self.member(server).is_some()
        };
        let mut ring: Vec<_> = self.peers.iter().filter(live).map(|(&id, peer)| (peer.ring, id)).collect();
        ring.sort_unstable();
        let next = ring.iter().find(|&&(ring, _)| ring > self.ring).or(ring.first());
        next.map(|&(_, server)| server)
    }

    pub(in crate::cluster) fn send_own_token(&mut self) {
        let (last, ring, origin) = (self.log.last(), self.ring, self.me);
        let next = Term(self.hard.term.0.saturating_add(1));
        let RoleState::Seeking(seeking) = &mut self.role else {
            return;
        };
        seeking.ring.round = seeking.ring.round.max(next);
        seeking.ring.is_sent = true;
        let token = Token { origin, round: seeking.ring.round, last, ring, hops: 0 };
        self.pass_on(token, "sent");
    }

    fn pass_on(&mut self, token: Token, how: &str) {
        let Some(to) = self.successor() else {
            return;
        };
        let token = Token { hops: token.hops.saturating_add(1), ..token };
        let text = format!(
            "ring election, round {}: token of {} (log {}/{}, ring {}), hop {}, {how} to {to}",
            token.round, token.origin, token.last.term, token.last.index, token.ring, token.hops
        );
        self.event(Level::Debug, text);
        self.outputs.push_back(ClusterOutput::Datagram(Datagram::Token { to, group: GroupId::ROOT, token }));
    }

    pub(in crate::cluster) fn on_token(&mut self, token: Token) {
        let hops_max = 2 * self.member_count() as u64;
        let (me, next) = (self.me, Term(self.hard.term.0.saturating_add(1)));
        if !self.is_voter() || u64::from(token.hops) > hops_max || token.round < next {
            return;
        }
        let eligible = self.am_eligible();
        let mine = self.merit();
        let RoleState::Seeking(seeking) = &mut self.role else {
            if let RoleState::Following(following) = &mut self.role {
                // Only the best token would be forwarded, so keep just that one.
                let merit = |token: &Token| (token.round, token.last, token.ring);
                following.token = following.token.take().into_iter().chain([token]).max_by_key(merit);
            }
            return;
        };
        if token.round > seeking.ring.round {
            seeking.ring.round = token.round;
            seeking.ring.is_sent = false;
        }
        let (is_sent, asks, round) = (seeking.ring.is_sent, seeking.ask.is_some(), seeking.ring.round);
        if token.origin == me {
            if token.round == round && eligible && !asks {
                let text = format!("ring election, round {round}: token of {me} has returned");
                self.event(Level::Debug, text);
                self.ask_votes("its token completed the ring");
            }
            return;
        }
        let theirs = (token.last, self.rank_of(token.origin));
        if !eligible || theirs > mine {
            if u64::from(token.hops) < hops_max {
                self.pass_on(token, "forwarded");
            }
        } else if is_sent {
            let text = format!("ring election, round {round}: token of {} discarded by {me}", token.origin);
            self.event(Level::Debug, text);
        } else {
            self.send_own_token();
        }
    }

    /// Resends our token on every heartbeat interval, because datagrams can be lost.
    pub(in crate::cluster) fn resend_token(&mut self) {
        if let RoleState::Seeking(seeking) = &self.role
            && seeking.ring.is_sent
            && seeking.ask.is_none()
            && self.am_eligible()
        {
            self.send_own_token();
        }
    }

    pub(in crate::cluster) fn majority(&self) -> usize {
        quorum::majority(self.member_count())
    }
}
