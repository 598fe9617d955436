//! The route that the pending operations of one connection take when rooms are ordered by their homes.

use std::collections::VecDeque;

use crate::chat::homes::{Route, Target};
use crate::node::CommandMetadata;
use crate::types::{Blob, ClientSeq, SessionId};

/// The route of a connection's pending operations. It is reset when the client is asked to resend them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct Lane {
    route: Route,
    /// The last operation that was sent on `route`.
    sent: ClientSeq,
    pub held: VecDeque<HeldOperation>,
}

impl Lane {
    pub fn last_sent(&self) -> ClientSeq {
        self.sent
    }

    /// Switches to `route` for operation `seq`, unless earlier operations are still pending on another route. `oldest`
    /// is the connection's first pending operation. Returns whether the operation may be sent.
    pub fn try_use(&mut self, route: Route, seq: ClientSeq, oldest: ClientSeq) -> bool {
        let is_free = route == self.route || oldest >= seq;
        if is_free {
            (self.route, self.sent) = (route, seq);
        }
        is_free
    }

    pub fn leads_to_home(&self) -> bool {
        matches!(self.route, Route::Home(_))
    }

    /// Returns the last operation that was sent on `route`, if the lane uses it.
    pub fn last_sent_on(&self, route: Route) -> Option<ClientSeq> {
        (self.route == route).then_some(self.sent)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct HeldOperation {
    pub session: SessionId,
    pub seq: ClientSeq,
    pub target: Target,
    pub command: Blob,
    pub metadata: CommandMetadata,
}
