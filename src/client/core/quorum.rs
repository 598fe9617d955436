//! Follows redirects to the leader, and searches for a server that has a quorum.

use super::calls::Event;
use super::{ClientCore, LinkStage};
use crate::limits;
use crate::model::ServerAddress;
use crate::types::{ServerId, Span, Tick};

/// The search for a server with a quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct QuorumSearch {
    /// The number of servers tried without success in the current round.
    pub(super) tried: usize,
    /// When to start the next round. Set once all servers have been tried.
    pub(super) next_round: Option<Tick>,
    /// Whether `next_round` has been postponed for a slow query.
    has_waited: bool,
    /// Whether the application was notified that there is no quorum.
    pub(super) notified: bool,
    /// Whether the client inferred the loss of quorum from a failed request. The server did not announce the loss, so
    /// it may not announce the recovery either.
    pub(super) inferred: bool,
}

impl QuorumSearch {
    /// Counts an unreachable server as tried, if a search is in progress.
    pub(super) fn count_unreachable(&mut self) {
        self.tried += usize::from(self.tried > 0);
    }
}

impl ClientCore {
    pub(super) fn redirect(&mut self, now: Tick, leader: &ServerAddress) {
        if self.servers.prefer(leader) {
            self.switch_server(now);
        } else {
            // This server will not accept commands, and the client cannot follow the redirect: the leader is either
            // excluded by `only` or is this same server.
            self.session.rewind();
            self.session.retry_later(now);
            if self.servers.is_excluded(leader) && !self.quorum_search.notified {
                self.quorum_search.notified = true;
                self.emit(Event::Elsewhere { leader: leader.clone() });
            }
            self.on_no_quorum(now);
        }
    }

    pub(super) fn quorum_changed(&mut self, available: bool, new_leader: Option<ServerId>) {
        let LinkStage::Up { quorum, leader, .. } = &mut self.link else {
            return;
        };
        if !available && self.session.is_requested() {
            // This notice may only mean that the request to open the session failed, so repeat that request later.
            self.quorum_search.inferred = true;
            self.session.rewind();
        }
        // Commands that were in flight when the quorum was lost may have been dropped, so resend them once it is
        // restored.
        let is_restored = available && !*quorum;
        *quorum = available;
        let changed = *leader != new_leader;
        *leader = new_leader;
        if changed {
            self.emit(Event::Leader(new_leader));
        }
        if is_restored {
            self.outbox.rewind();
        }
        if available {
            self.confirm_quorum();
        }
    }

    /// Records that the server has proven that it has a quorum.
    pub(super) fn confirm_quorum(&mut self) {
        self.quorum_search.inferred = false;
        self.on_quorum_status(true);
    }

    pub(super) fn on_quorum_status(&mut self, available: bool) {
        // A server may claim to have a quorum and still fail requests. Once that has happened, a claim in a welcome
        // message is not enough to end the search.
        if available && !self.quorum_search.inferred {
            if self.quorum_search.notified {
                self.emit(Event::QuorumBack);
            }
            self.quorum_search = QuorumSearch::default();
        }
    }

    /// Handles a response showing that the server has no quorum, even if the server claimed to have one.
    pub(super) fn on_no_quorum(&mut self, now: Tick) {
        self.set_link_quorum(false);
        self.quorum_search.inferred = true;
        self.search_for_quorum(now);
        if matches!(self.link, LinkStage::Up { .. }) {
            // As a last resort, ask this server again and accept a stale response.
            self.subscriptions.rewind();
            self.queries.rewind();
        }
    }

    pub(super) fn set_link_quorum(&mut self, value: bool) {
        if let LinkStage::Up { quorum, .. } = &mut self.link {
            *quorum = value;
        }
    }

    /// Returns whether no other server is left to try in this round.
    pub(super) fn is_round_over(&self) -> bool {
        self.quorum_search.tried + 1 >= self.servers.len()
    }

    /// Moves from a server without a quorum to the next one, trying each at most once per round.
    pub(super) fn search_for_quorum(&mut self, now: Tick) {
        if !matches!(self.link, LinkStage::Up { quorum: false, .. }) || !self.wants_quorum() {
            return;
        }
        if self.quorum_search.next_round.is_some_and(|again| again <= now) {
            self.quorum_search.next_round = self.slow_query_deadline(now);
            self.quorum_search.has_waited = self.quorum_search.next_round.is_some();
            if self.quorum_search.has_waited {
                return;
            }
            self.quorum_search.tried = 0;
            self.servers.reset_backoff();
            if self.is_round_over() && self.quorum_search.inferred {
                // There is no other server, so trust this one again.
                self.quorum_search.inferred = false;
                self.set_link_quorum(true);
                return;
            }
        }
        if self.quorum_search.next_round.is_some() {
            return;
        }
        if !self.is_round_over() {
            self.quorum_search.tried += 1;
            self.switch_server(now);
            return;
        }
        if !self.quorum_search.notified {
            self.quorum_search.notified = true;
            self.emit(Event::NoQuorum);
        }
        let retry = Span(limits::CLIENT_QUORUM_RETRY.0 + self.timing.allowance().0);
        self.quorum_search.next_round = Some(now.after(Span(self.rng.between(retry.0, retry.0 + retry.0 / 4))));
    }

    /// Returns until when to stay for a query that the server holds longer than usual, as it does if its peers are far away.
    fn slow_query_deadline(&self, now: Tick) -> Option<Tick> {
        let sent = self.queries.oldest_sent().filter(|sent| now.since(*sent) > limits::READ_TIMEOUT)?;
        let deadline = sent.after(limits::CLIENT_QUORUM_READ_TIMEOUT).after(self.timing.allowance());
        let has_waited = self.quorum_search.has_waited;
        (deadline > now && self.servers.len() > 1 && !has_waited).then_some(deadline)
    }

    pub(super) fn wants_quorum(&self) -> bool {
        !self.outbox.is_empty()
            || self.session.pending()
            || self.subscriptions.need_quorum()
            || self.queries.need_quorum()
            || self.transfers.need_quorum()
            // This server cannot confirm the history, but another one may.
            || self.continuity.hold() == super::subscriptions::Hold::Cursors
    }
}
