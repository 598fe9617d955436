//! Sends the operations of this server's clients to the leader, to a home or into a transaction.
//!
//! A session's operations must reach the log in sequence, so it uses one route at a time: an operation for another route
//! is held until the earlier ones are applied. Held operations count against the connection's limits like all pending ones.

use std::collections::{BTreeMap, BTreeSet};

use super::{HomeService, send_home_message};
use crate::chat::command::Command;
use crate::chat::homes::{Route, Target};
use crate::model::OperationHeader;
use crate::node::output::split_into_frames;
use crate::node::view::HeldOperation;
use crate::node::{CommandMetadata, Context, View};
use crate::protocol::wire::homes::HomeMessage;
use crate::types::{Blob, BlobBuilder, ClientSeq, ConnId, ServerId, SessionId};

#[derive(Clone, Debug, Default)]
pub(super) struct Router {
    /// The connections that may have held operations.
    waiting: BTreeSet<ConnId>,
    /// The operations of this iteration for each home.
    outgoing: BTreeMap<ServerId, BlobBuilder>,
}

impl HomeService {
    /// Queues the command for an accepted operation. `write` appends its encoding.
    pub fn route_operation(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        OperationHeader { session, seq, .. }: OperationHeader,
        command: &Command<'_>,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        let metadata = CommandMetadata::of(command);
        if !cx.state.homes().is_on() && self.router.waiting.is_empty() {
            return cx.output.queue_command(metadata, write);
        }
        let target = command.act().map_or(Target::Cluster, Target::of);
        let route = open_route(cx, session, target);
        let Some((lane, oldest)) = cx.lane(conn) else { return };
        match route.filter(|route| lane.held.is_empty() && lane.try_use(*route, seq, oldest)) {
            Some(route) => self.send_on(cx, route, (session, seq), metadata, write),
            None => {
                let mut bytes = Vec::new();
                write(&mut bytes);
                lane.held.push_back(HeldOperation { session, seq, target, command: Blob::new(&bytes), metadata });
                self.router.waiting.insert(conn);
            }
        }
    }

    fn send_on(
        &mut self,
        cx: &mut Context<'_>,
        route: Route,
        number: (SessionId, ClientSeq),
        metadata: CommandMetadata,
        write: impl FnOnce(&mut Vec<u8>),
    ) {
        match route {
            Route::Leader => cx.output.queue_command(metadata, write),
            Route::Home(home) => self.router.outgoing.entry(home).or_default().push_with(write),
            Route::Transaction(room) => {
                let mut bytes = Vec::new();
                write(&mut bytes);
                self.coordinator.coordinate_deletion(cx, number, room, (Blob::new(&bytes), metadata));
            }
        }
    }

    pub(super) fn release_held_operations(&mut self, cx: &mut Context<'_>) {
        let mut waiting = std::mem::take(&mut self.router.waiting);
        waiting.retain(|conn| self.release_lane(cx, *conn));
        self.router.waiting = waiting;
    }

    /// Sends as many of a connection's held operations as possible. Returns whether any are left.
    fn release_lane(&mut self, cx: &mut Context<'_>, conn: ConnId) -> bool {
        loop {
            let next = cx.lane(conn).and_then(|(lane, _)| lane.held.front());
            let Some(&HeldOperation { session, seq, target, .. }) = next else { return false };
            let Some(route) = open_route(cx, session, target) else { return true };
            let Some((lane, oldest)) = cx.lane(conn) else { return false };
            if !lane.try_use(route, seq, oldest) {
                return true;
            }
            let Some(HeldOperation { command, metadata, .. }) = lane.held.pop_front() else { return false };
            self.send_on(cx, route, (session, seq), metadata, |out| out.extend_from_slice(&command));
        }
    }

    /// Passes this iteration's operations to their homes. Without a link to a home, they go through the leader.
    pub(super) fn submit_to_homes(&mut self, cx: &mut Context<'_>) {
        for (home, mut commands) in std::mem::take(&mut self.router.outgoing) {
            let Some(hop) = Some(home).filter(|home| self.can_reach(cx, *home)).or(cx.cluster.leader()) else {
                continue;
            };
            for commands in split_into_frames(commands.take()) {
                if hop == cx.me {
                    self.on_submitted(cx, (cx.me, cx.me), home, commands);
                } else {
                    send_home_message(cx, hop, HomeMessage::Submit { origin: cx.me, home, commands });
                }
            }
        }
    }
}

/// Returns the route of an operation, or `None` while a transaction pauses its room.
fn open_route(view: &View, session: SessionId, target: Target) -> Option<Route> {
    let is_paused =
        matches!(target, Target::Room(room) if view.state.homes().is_paused(view.state.access(), session, room));
    (!is_paused).then(|| view.state.homes().route(view.state.access(), session, target))
}
