//! Saves round trips at the start and at the end of a session.
//!
//! A client that needs a new session requests it right after `Identify`, without waiting for the second welcome. A server
//! that knows the key sends that welcome first. One that has to look the key up may respond to other requests earlier, as it
//! would to a guest. Such responses are dropped, and their requests are repeated after the welcome.

use super::ClientCore;
use crate::model::{AuthMode, ErrorCode, Response};
use crate::types::Tick;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Pipelining {
    /// Whether this connection's `WatchCluster` was sent before its last welcome.
    pub has_watched: bool,
    /// Whether the application need not know when its session has ended.
    pub closes_early: bool,
}

impl ClientCore {
    /// Makes an account's client shut down as soon as it has sent `Close`. If that is lost, the session expires.
    pub(crate) fn close_early(&mut self) {
        self.pipelining.closes_early = true;
    }

    /// Sends the requests that can follow `Identify` at once.
    pub(super) fn pipeline_opening(&mut self, now: Tick, quorum: bool) {
        let is_new = quorum && self.session.id().is_none();
        let open = if is_new { self.session.next_request(now, self.lamport, true) } else { None };
        self.pipelining.has_watched = open.is_some();
        let Some(open) = open else { return };
        self.continuity.connected(true);
        self.queries.hold_until_welcome();
        while let Some(request) = self
            .continuity
            .next_request(now, self.last_id + 1)
            .or_else(|| self.queries.next_request(now, self.last_id + 1, true))
        {
            self.last_id += 1;
            self.send(request);
        }
        self.send_first_post(now, &open);
        self.send(open);
    }

    /// Arranges to repeat the request whose response has overtaken the welcome.
    pub(super) fn on_early_response(&mut self, response: &Response) {
        match response {
            Response::Opened { .. }
            | Response::OpenRefused { .. }
            | Response::Redirect { .. }
            | Response::Quorum { available: false, .. } => self.session.rewind(),
            // A room's id counts only once its cluster is known, so the queries are repeated too.
            Response::Cluster(_) | Response::Refused { id: 0, .. } => {
                self.pipelining.has_watched = false;
                self.queries.rewind();
                // The first post is the newest of these requests, so a server that does not know one has not taken it.
                if matches!(response, Response::Refused { code: ErrorCode::Malformed, .. }) {
                    self.on_first_post_rejected();
                }
            }
            Response::Room { .. } | Response::Account { .. } | Response::Refused { .. } => self.queries.rewind(),
            _ => {}
        }
    }

    /// Returns whether only `Close` is unacknowledged, and nothing depends on it. A guest has to wait, because the next client
    /// may need the name.
    pub(super) fn can_close_early(&self) -> bool {
        self.pipelining.closes_early && self.auth > Some(AuthMode::Open) && self.outbox.awaits_only_close()
    }
}
