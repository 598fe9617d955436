//! Follows redirects to the leader, and searches for a server that has a quorum.

use super::calls::Event;
use super::{Core, Link};
use crate::limits;
use crate::talk::ServerAddress;
use crate::types::{ServerId, Span, Tick};

/// The search for a server with a quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Hunt {
    /// The number of servers abandoned since the search began.
    pub(super) tried: usize,
    /// When the next round starts, after all servers were tried.
    pub(super) again: Option<Tick>,
    /// Whether the application was notified that there is no quorum.
    pub(super) told: bool,
    /// Whether the loss of the quorum was inferred from a response. The server did not announce it, so it may not
    /// announce the recovery either.
    pub(super) inferred: bool,
}

impl Core {
    pub(super) fn redirect(&mut self, now: Tick, leader: &ServerAddress) {
        if self.servers.prefer(leader) {
            self.leave(now);
        } else {
            // This server accepts no commands, and the leader is either not permitted or is this same server by now.
            self.session.rewind();
            self.session.busy(now);
            if self.servers.bars(leader) && !self.hunt.told {
                self.hunt.told = true;
                self.tell(Event::Elsewhere { leader: leader.clone() });
            }
            self.without_quorum(now);
        }
    }

    pub(super) fn quorum_changed(&mut self, available: bool, new_leader: Option<ServerId>) {
        let Link::Up { quorum, leader, .. } = &mut self.link else {
            return;
        };
        if !available && self.session.asked() {
            // The failure may affect only this request, so a later one is worth trying.
            self.hunt.inferred = true;
            self.session.rewind();
        }
        // Commands that were in flight when the quorum was lost may be lost too.
        let back = available && !*quorum;
        *quorum = available;
        let changed = *leader != new_leader;
        *leader = new_leader;
        if changed {
            self.tell(Event::Leader(new_leader));
        }
        if back {
            self.outbox.rewind();
        }
        if available {
            self.quorum_proved();
        }
    }

    /// Records that the server has demonstrated a quorum.
    pub(super) fn quorum_proved(&mut self) {
        self.hunt.inferred = false;
        self.quorum_is(true);
    }

    pub(super) fn quorum_is(&mut self, available: bool) {
        // A server that cannot complete requests may still claim a quorum, so its welcome alone does not end the
        // search.
        if available && !self.hunt.inferred {
            if self.hunt.told {
                self.tell(Event::QuorumBack);
            }
            self.hunt = Hunt::default();
        }
    }

    /// Handles a response that shows that the server has no quorum, regardless of what it claimed.
    pub(super) fn without_quorum(&mut self, now: Tick) {
        self.link_quorum(false);
        self.hunt.inferred = true;
        self.hunt(now);
        if matches!(self.link, Link::Up { .. }) {
            // As a last resort, ask this server again and accept a stale response.
            self.subscriptions.rewind();
            self.questions.rewind();
        }
    }

    pub(super) fn link_quorum(&mut self, value: bool) {
        if let Link::Up { quorum, .. } = &mut self.link {
            *quorum = value;
        }
    }

    /// Returns whether no other server is left to try in this round.
    pub(super) fn hunt_is_over(&self) -> bool {
        self.hunt.tried + 1 >= self.servers.len()
    }

    /// Moves from a server without a quorum to the next one, trying each at most once per round.
    pub(super) fn hunt(&mut self, now: Tick) {
        if !matches!(self.link, Link::Up { quorum: false, .. }) || !self.wants_quorum() {
            return;
        }
        if self.hunt.again.is_some_and(|again| again <= now) {
            self.hunt.again = None;
            self.hunt.tried = 0;
            self.servers.works();
            if self.hunt_is_over() && self.hunt.inferred {
                // There is no other server, so trust this one again.
                self.hunt.inferred = false;
                self.link_quorum(true);
                return;
            }
        }
        if self.hunt.again.is_some() {
            return;
        }
        if !self.hunt_is_over() {
            self.hunt.tried += 1;
            self.leave(now);
            return;
        }
        if !self.hunt.told {
            self.hunt.told = true;
            self.tell(Event::NoQuorum);
        }
        let retry = limits::CLIENT_QUORUM_RETRY;
        self.hunt.again = Some(now.after(Span(self.rng.between(retry.0, retry.0 + retry.0 / 4))));
    }

    pub(super) fn wants_quorum(&self) -> bool {
        !self.outbox.is_empty()
            || self.session.pending()
            || self.subscriptions.want_quorum()
            || self.questions.want_quorum()
    }
}
