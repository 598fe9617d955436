//! Sends the operations of this server's clients to the leader, to a home or into a transaction.
//!
//! A session's operations must reach the log in sequence, so it uses one route at a time: an operation for another route
//! is held until the earlier ones are applied. Held operations count against the connection's limits like all pending ones.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::super::Node;
use super::super::commands::split_into_frames;
use super::super::proposer::CommandMetadata;
use crate::chat::command::Command;
use crate::chat::homes::{Route, Target};
use crate::model::OperationHeader;
use crate::protocol::wire::homes::HomeMessage;
use crate::types::{Blob, BlobBuilder, ClientSeq, ConnId, ServerId, SessionId};

/// The route of a connection's pending operations. It is reset when the client is asked to resend them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct Lane {
    route: Route,
    /// The last operation that was sent on `route`.
    sent: ClientSeq,
    held: VecDeque<HeldOperation>,
}

impl Lane {
    pub fn last_sent(&self) -> ClientSeq {
        self.sent
    }

    /// Switches to `route` for operation `seq`, unless earlier operations are still pending on another route. `oldest`
    /// is the connection's first pending operation. Returns whether the operation may be sent.
    fn try_use(&mut self, route: Route, seq: ClientSeq, oldest: ClientSeq) -> bool {
        let is_free = route == self.route || oldest >= seq;
        if is_free {
            (self.route, self.sent) = (route, seq);
        }
        is_free
    }

    pub(super) fn leads_to_home(&self) -> bool {
        matches!(self.route, Route::Home(_))
    }

    /// Returns the last operation that was sent on `route`, if the lane uses it.
    pub(super) fn last_sent_on(&self, route: Route) -> Option<ClientSeq> {
        (self.route == route).then_some(self.sent)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct HeldOperation {
    session: SessionId,
    seq: ClientSeq,
    target: Target,
    command: Blob,
    metadata: CommandMetadata,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Router {
    /// The connections that may have held operations.
    waiting: BTreeSet<ConnId>,
    /// The operations of this iteration for each home.
    outgoing: BTreeMap<ServerId, BlobBuilder>,
}

impl Node {
    /// Queues the command for an accepted operation. `write` appends its encoding.
    pub(in crate::node) fn route_operation(
        &mut self,
        conn: ConnId,
        OperationHeader { session, seq, .. }: OperationHeader,
        command: &Command<'_>,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        let metadata = CommandMetadata::of(command);
        if !self.state.homes().is_on() && self.homes.router.waiting.is_empty() {
            return self.queue_command(metadata, write);
        }
        let target = command.operation().map_or(Target::Cluster, |operation| Target::of(&operation.act));
        let route = self.open_route(session, target);
        let Some((lane, oldest)) = self.connections.lane(conn) else { return };
        match route.filter(|route| lane.held.is_empty() && lane.try_use(*route, seq, oldest)) {
            Some(route) => self.send_on(route, (session, seq), metadata, write),
            None => {
                let mut bytes = Vec::new();
                write(&mut bytes);
                lane.held.push_back(HeldOperation { session, seq, target, command: Blob::new(&bytes), metadata });
                self.homes.router.waiting.insert(conn);
            }
        }
    }

    /// Returns the route of an operation, or `None` while a transaction pauses its room.
    fn open_route(&self, session: SessionId, target: Target) -> Option<Route> {
        let is_paused = matches!(target, Target::Room(room) if self.state.is_paused(session, room));
        (!is_paused).then(|| self.state.route(session, target))
    }

    fn send_on(
        &mut self,
        route: Route,
        number: (SessionId, ClientSeq),
        metadata: CommandMetadata,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        match route {
            Route::Leader => self.queue_command(metadata, write),
            Route::Home(home) => self.homes.router.outgoing.entry(home).or_default().push_with(write),
            Route::Transaction(room) => {
                let mut bytes = Vec::new();
                write(&mut bytes);
                self.coordinate_deletion(number, room, (Blob::new(&bytes), metadata));
            }
        }
    }

    pub(super) fn release_held_operations(&mut self) {
        let mut waiting = std::mem::take(&mut self.homes.router.waiting);
        waiting.retain(|conn| self.release_lane(*conn));
        self.homes.router.waiting = waiting;
    }

    /// Sends as many of a connection's held operations as possible. Returns whether any are left.
    fn release_lane(&mut self, conn: ConnId) -> bool {
        loop {
            let next = self.connections.lane(conn).and_then(|(lane, _)| lane.held.front());
            let Some(&HeldOperation { session, seq, target, .. }) = next else { return false };
            let Some(route) = self.open_route(session, target) else { return true };
            let Some((lane, oldest)) = self.connections.lane(conn) else { return false };
            if !lane.try_use(route, seq, oldest) {
                return true;
            }
            let Some(HeldOperation { command, metadata, .. }) = lane.held.pop_front() else { return false };
            self.send_on(route, (session, seq), metadata, |out| out.extend_from_slice(&command));
        }
    }

    /// Passes this iteration's operations to their homes. Without a link to a home, they go through the leader.
    pub(super) fn submit_to_homes(&mut self) {
        for (home, mut commands) in std::mem::take(&mut self.homes.router.outgoing) {
            let Some(hop) = Some(home).filter(|home| self.can_reach(*home)).or(self.cluster.leader()) else { continue };
            for commands in split_into_frames(commands.take()) {
                if hop == self.me {
                    self.on_submitted((self.me, self.me), home, commands);
                } else {
                    self.send_home_message(hop, HomeMessage::Submit { origin: self.me, home, commands });
                }
            }
        }
    }
}
