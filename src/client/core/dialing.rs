//! The core's interface to an I/O layer that dials several servers at once.
//!
//! With such a layer, the core does not abort a slow attempt. It only asks for the next one, and is told later which
//! attempts have failed and which has won. It still uses one connection at a time.

use super::calls::{Event, Input};
use super::keepalive::Expectation;
use super::servers::Candidate;
use super::{ClientCore, LinkStage};
use crate::limits;
use crate::model::{AuthMode, KeySecret};
use crate::types::{ClusterId, Span, Tick};

/// The reason in [`Event::Disconnected`] for a move that the user need not know about.
pub(crate) const REBALANCING: &str = "returning to the first choice of server";

/// The server to which a client would like to return, and what that server has to match.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FirstChoice {
    pub server: Candidate,
    pub cluster: ClusterId,
    pub auth: Option<AuthMode>,
    /// The key that it has to accept, if the client authenticates during the handshake.
    pub key: Option<KeySecret>,
    /// That of the current connection.
    pub round_trip: Span,
}

impl ClientCore {
    pub(crate) fn with_parallel_dials(self) -> ClientCore {
        ClientCore { dials_in_parallel: true, ..self }
    }

    /// Returns the server of the connection, or of the last request for one.
    pub(crate) fn candidate(&self) -> Candidate {
        self.servers.current()
    }

    /// Records how many IP addresses the host of [`ClientCore::candidate`] has.
    pub(crate) fn set_address_slots(&mut self, count: usize) {
        self.servers.set_slots(count);
    }

    /// Returns what the application should add to its own timeouts.
    pub(crate) fn allowance(&self) -> Span {
        self.timing.allowance()
    }

    pub(crate) fn has_timed_out(&self) -> bool {
        self.timing.has_timed_out()
    }

    /// Gives a server that has accepted the TCP connection more time before the next one is dialed.
    pub(crate) fn on_dial_accepted(&mut self, now: Tick, server: &Candidate) {
        if self.is_waiting_for(server) {
            self.link = LinkStage::Connecting(now.after(limits::CLIENT_HELLO_TIMEOUT));
        }
    }

    /// Handles a failed attempt. Without a reason, it is neither counted nor reported.
    pub(crate) fn on_dial_failed(&mut self, now: Tick, server: &Candidate, reason: Option<String>) {
        let current = self.candidate();
        if let Some(reason) = reason.filter(|_| self.link != LinkStage::Closed) {
            self.servers.select(server);
            self.record_unreachable(reason);
            self.servers.select(&current);
        }
        if self.is_waiting_for(server) {
            self.reset_connection(now);
        }
        self.step(now, Input::Timer);
    }

    /// Continues with the attempt that has won. The `silent` servers have had their time, and have not responded.
    pub(crate) fn on_dial_won(&mut self, now: Tick, server: &Candidate, round_trip: Span, silent: &[Candidate]) {
        if self.link == LinkStage::Closed {
            return;
        }
        for other in silent {
            self.servers.select(other);
            self.servers.record_failure();
            self.quorum_search.count_unreachable();
        }
        self.servers.select(server);
        self.timing.on_connected(round_trip);
        self.link = LinkStage::Connecting(now);
        self.step(now, Input::Connected);
    }

    fn is_waiting_for(&self, server: &Candidate) -> bool {
        matches!(self.link, LinkStage::Connecting(_)) && self.candidate() == *server
    }

    /// Returns the client's first choice, while it has a working connection to another server.
    pub(crate) fn first_choice(&self) -> Option<FirstChoice> {
        let works = matches!(self.link, LinkStage::Up { quorum: true, .. }) && self.closing.is_none();
        let cluster = self.continuity.cluster_id().filter(|_| works)?;
        Some(FirstChoice {
            server: self.servers.first_choice()?,
            cluster,
            auth: self.auth,
            key: self.identifies().then_some(self.key),
            round_trip: self.timing.round_trip(),
        })
    }

    /// Returns whether a change of server would interrupt no request.
    pub(crate) fn is_idle(&self) -> bool {
        !matches!(self.expectation(), Expectation::Response(_)) && self.outbox.is_empty() && self.transfers.is_empty()
    }

    /// Gives up the connection, which the I/O layer has replaced with one to `server`.
    pub(crate) fn on_rebalanced(&mut self, now: Tick, server: &Candidate, round_trip: Span) {
        self.emit(Event::Disconnected { address: self.servers.address().to_string(), reason: REBALANCING.to_string() });
        self.servers.reset_backoff();
        self.reset_connection(now);
        self.on_dial_won(now, server, round_trip, &[]);
    }
}
