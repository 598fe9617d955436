//! The few connections that a full server accepts beyond its limit. It serves them only if they prove the cluster secret, so
//! that an operator can always get in. Other clients get the reason after their TLS handshake, where they can read it.

use std::collections::VecDeque;

use crate::limits;
use crate::types::{ConnId, Tick};

/// Oldest first, each with the time of its arrival unless it belongs to an operator.
#[derive(Debug, Default)]
pub(super) struct SurplusConnections(VecDeque<(ConnId, Option<Tick>)>);

impl SurplusConnections {
    pub fn has_room(&self) -> bool {
        self.0.len() < limits::SURPLUS_CONNECTIONS_MAX
    }

    /// Returns a connection to close in favor of a new one: one that `is_done`, or that has had time for its handshake.
    pub fn evictable(&self, now: Tick, is_done: impl Fn(ConnId) -> bool) -> Option<ConnId> {
        let is_overdue = |since: Tick| now.since(since) >= limits::SURPLUS_HANDSHAKE_TIME;
        self.0.iter().find(|(id, since)| is_done(*id) || since.is_some_and(is_overdue)).map(|(id, _)| *id)
    }

    pub fn add(&mut self, id: ConnId, now: Tick) {
        self.0.push_back((id, Some(now)));
    }

    pub fn is_unproven(&self, id: ConnId) -> bool {
        self.0.iter().any(|(other, since)| *other == id && since.is_some())
    }

    pub fn admit_operator(&mut self, id: ConnId) {
        self.0.iter_mut().filter(|(other, _)| *other == id).for_each(|(_, since)| *since = None);
    }

    /// Returns whether the connection was one of these.
    pub fn remove(&mut self, id: ConnId) -> bool {
        self.0.iter().position(|(other, _)| *other == id).and_then(|at| self.0.remove(at)).is_some()
    }
}
