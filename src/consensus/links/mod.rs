//! Adapts to the links between the servers: timeouts follow the round trip, and transfers are paced.
//!
//! The node measures with its clock probes. A peer that responds to none gets the configured timeouts and no pacing.
//! Safety never depends on any of this.

pub(super) mod pacer;
pub(super) mod round_trip;

use crate::consensus::Cluster;
use crate::consensus::membership::peer::PeerState;
use crate::limits;
use crate::types::{ServerId, Span, Tick};
use pacer::Pacer;
use round_trip::allowance;

impl Cluster {
    /// Records that a probe is being sent, after all bytes that were passed to [`Cluster::record_transfer`].
    pub(crate) fn probe_sent(&mut self, server: ServerId, now: Tick) {
        self.pacer_mut(server).into_iter().for_each(|pacer| pacer.on_probe(now));
    }

    pub(crate) fn probe_answered(&mut self, server: ServerId, sent: Tick, now: Tick) {
        self.peers.entry(server).and_modify(|peer| peer.round_trip.record(sent, now));
        self.pacer_mut(server).into_iter().for_each(|pacer| pacer.on_response(sent, now));
    }

    /// Returns a peer to which a transfer cannot continue until a probe is sent.
    pub(crate) fn take_due_probe(&mut self) -> Option<ServerId> {
        self.due_probes.pop()
    }

    /// Returns how many bytes of files or of committed entries may be sent to a peer now.
    pub(crate) fn transfer_budget(&self, server: ServerId) -> usize {
        self.pacer(server).map_or(usize::MAX, Pacer::budget)
    }

    /// Charges bytes to the [budget](Cluster::transfer_budget). Returns whether a probe has become due.
    pub(crate) fn record_transfer(&mut self, server: ServerId, bytes: usize) -> bool {
        let is_due = self.pacer_mut(server).is_some_and(|pacer| pacer.on_sent(bytes));
        self.due_probes.extend(is_due.then_some(server));
        is_due
    }

    fn pacer(&self, server: ServerId) -> Option<&Pacer> {
        Some(&self.peer(server)?.link.as_ref()?.pacer)
    }

    fn pacer_mut(&mut self, server: ServerId) -> Option<&mut Pacer> {
        Some(&mut self.peers.get_mut(&server)?.link.as_mut()?.pacer)
    }

    pub(crate) fn round_trip(&self, server: ServerId) -> Option<Span> {
        self.peer(server)?.round_trip.median()
    }

    /// Returns the round trip to the nearest majority without queueing delay, once every link has enough samples.
    pub(crate) fn quorum_distance(&self) -> Option<Span> {
        let shortest =
            |peer: &PeerState| peer.link.as_ref()?.pacer.shortest_round_trip().min(peer.round_trip.settled());
        let is_measured = self.peers.values().all(|peer| !peer.has_working_link() || shortest(peer).is_some());
        self.quorum_round_trip(shortest).filter(|_| is_measured)
    }

    /// Returns the round trip to the nearest majority, or `None` if the working links reach none.
    fn quorum_round_trip(&self, measure: impl Fn(&PeerState) -> Option<Span>) -> Option<Span> {
        let nearness = |server| match self.peer(server) {
            Some(peer) => peer.has_working_link().then(|| measure(peer).unwrap_or_default()),
            None => (server == self.me).then_some(Span(0)),
        };
        Some(self.roster.quorum_value(|server| nearness(server).map(std::cmp::Reverse))?.0)
    }

    /// Returns what a timeout grows by if it waits for this peer.
    pub(crate) fn allowance(&self, server: ServerId) -> Span {
        self.peer(server).map_or(Span(0), PeerState::allowance)
    }

    /// Returns what a timeout grows by if it may have to wait for any voter, because any may lead.
    pub(crate) fn voter_allowance(&self) -> Span {
        let voters = self.peers.iter().filter(|(server, _)| self.roster.has_vote(**server));
        voters.map(|(_, peer)| peer.allowance()).max().unwrap_or_default()
    }

    pub(super) fn failure_timeout(&self, server: ServerId) -> Span {
        self.config.timing.failure_timeout.plus(self.allowance(server))
    }

    /// Returns how long a peer may take to respond to a leader, or to take over from it.
    pub(super) fn response_timeout(&self, server: ServerId) -> Span {
        self.config.timing.election_timeout.plus(self.allowance(server))
    }

    pub(super) fn election_timeout(&self) -> Span {
        let allowance =
            self.quorum_round_trip(|peer| peer.round_trip.median()).map_or_else(|| self.voter_allowance(), allowance);
        self.config.timing.election_timeout.plus(allowance)
    }

    /// Returns how long a candidate waits for votes. It doubles with each failure, because the links may have become slower
    /// than they were measured to be.
    pub(super) fn candidacy_timeout(&self) -> Span {
        let longest = self.config.timing.election_timeout.plus(limits::TIMEOUT_ALLOWANCE_MAX);
        self.election_timeout().times(1 << self.failed_candidacies).min(longest)
    }
}
