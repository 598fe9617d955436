//! Room homes. With `ordering = "home"`, a room's home decides the order of its operations, and the one log commits them.
//!
//! Nothing here is needed for safety. `chat` fences off an operation that has taken the wrong route, and its client then
//! resends it, as it does with one that was lost. This module makes both rare and short.
//!
//! - `router`: sends each operation of this server's clients on its route, or holds it back.
//! - `sequencer`: orders operations as a home.
//! - `batches`: turns a home's batches into log entries, as the leader.
//! - `leases`: lets healthy homes order, and stands in for the others, as the leader.
//! - `coordinator`, `participant`: the two-phase commit that moves or deletes a room.
//! - `reports`: the room list, the status and the metrics.

mod batches;
mod coordinator;
mod leases;
mod participant;
mod reports;
mod router;
mod sequencer;

pub(super) use router::Lane;

use super::connections::RESEND_DELAY;
use super::{Effect, Node};
use crate::chat::command::{Command, LeaderCommand, ServerCommand};
use crate::chat::{LeaderHomeCommand, Reply};
use crate::model::RoomOrdering;
use crate::protocol::wire::homes::HomeMessage;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{ServerId, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct HomeService {
    router: router::Router,
    sequencer: sequencer::Sequencer,
    readiness: leases::Readiness,
    coordinator: coordinator::Coordinator,
    participant: participant::Participant,
    /// The members to which this server had a working link in the last iteration.
    reachable: Vec<ServerId>,
}

impl Node {
    /// Does what the last inputs and applied entries have made due.
    pub(super) fn advance_homes(&mut self) {
        if self.state.homes().is_on() {
            self.track_links();
        }
        self.announce_readiness();
        self.propose_home_failover();
        self.release_held_operations();
        self.advance_participant();
        self.advance_coordinator();
        self.submit_to_homes();
        self.order_submitted();
    }

    /// Returns the next time at which `advance_homes` may have something to do without any other input.
    pub(super) fn homes_deadline(&self) -> Option<Tick> {
        let HomeService { readiness, coordinator, participant, .. } = &self.homes;
        let times = readiness.deadlines().chain(coordinator.deadlines()).chain(participant.deadlines());
        times.filter(|at| *at > self.now.tick).min()
    }

    pub(super) fn on_home_message(&mut self, from: ServerId, message: HomeMessage) {
        self.cluster.link_activity(self.now, from);
        match message {
            HomeMessage::Ready(incarnation) => self.homes.readiness.set(self.now.tick, from, incarnation),
            HomeMessage::Submit { origin, home, commands } => self.on_submitted((from, origin), home, commands),
            HomeMessage::Batch { term, epoch, first, origins, commands } => {
                if !self.accept_batch((from, term), (epoch, first), &origins, &commands) {
                    self.send_home_message(from, HomeMessage::Dropped);
                }
            }
            HomeMessage::Dropped => self.report_dropped(),
        }
    }

    /// Handles a link that was opened, replaced or closed.
    pub(super) fn on_home_link_changed(&mut self, server: ServerId) {
        self.homes.readiness.forget(server);
        if self.state.homes().is_on() {
            self.report_dropped();
        }
    }

    /// Detects a link that has gone silent. What was sent over it is lost, but can now take a detour.
    fn track_links(&mut self) {
        let reachable = self.cluster.working_members();
        if self.homes.reachable.iter().any(|server| !reachable.contains(server)) {
            self.report_dropped();
        }
        self.homes.reachable = reachable;
    }

    fn can_reach(&self, server: ServerId) -> bool {
        server == self.me || self.homes.reachable.contains(&server)
    }

    /// Makes all clients resend whose operations have passed through this server to or from a home, and may have been lost.
    fn report_dropped(&mut self) {
        let via_homes = self.connections.lanes().filter(|(_, lane)| lane.leads_to_home()).map(|(conn, _)| conn);
        for conn in via_homes.collect::<Vec<_>>() {
            self.connections.doubt(conn, self.now.tick.after(RESEND_DELAY));
        }
        self.notify_submitters();
    }

    /// Tells the servers that have submitted operations to this one that they may have been lost.
    pub(super) fn notify_submitters(&mut self) {
        for server in self.homes.sequencer.take_senders() {
            self.send_home_message(server, HomeMessage::Dropped);
        }
    }

    fn send_home_message(&mut self, to: ServerId, message: HomeMessage) {
        self.effects.push_back(Effect::Peer(to, PeerMessage::Home(message)));
    }

    /// Reacts to an applied command. `before` is the ordering before it.
    pub(super) fn on_applied_for_homes(&mut self, command: &Command<'_>, reply: &Reply, before: RoomOrdering) {
        match command {
            Command::Leader(LeaderCommand::Homes(LeaderHomeCommand::Abort { .. }))
            | Command::Server(ServerCommand::Homes(_)) => self.on_possible_abort(reply),
            Command::Leader(LeaderCommand::Homes(command)) => self.on_lease_changed(*command),
            _ => {}
        }
        // Homes without a lease drop what they receive, and may be down.
        if before != self.state.homes().ordering() {
            self.report_dropped();
        }
    }
}
