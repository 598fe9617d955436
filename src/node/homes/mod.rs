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

pub(super) use coordinator::{abort_message, explain_abort};
pub(super) use reports::{home_status, list_homes};

use super::view::RESEND_DELAY;
use super::{Context, Effect, View};
use crate::chat::command::{Command, LeaderCommand, ServerCommand};
use crate::chat::{LeaderHomeCommand, Reply};
use crate::model::RoomOrdering;
use crate::protocol::wire::homes::HomeMessage;
use crate::protocol::wire::peer::PeerMessage;
use crate::types::{ServerId, Tick};
use batches::accept_batch;
use coordinator::on_possible_abort;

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

impl HomeService {
    /// Does what the last inputs and applied entries have made due.
    pub fn advance(&mut self, cx: &mut Context<'_>) {
        if cx.state.homes().is_on() {
            self.track_links(cx);
        }
        self.announce_readiness(cx);
        self.propose_failover(cx);
        self.release_held_operations(cx);
        self.participant.advance(cx);
        self.coordinator.advance(cx);
        self.submit_to_homes(cx);
        self.order_submitted(cx);
    }

    /// Returns the next time at which `advance` may have something to do without any other input.
    pub fn deadline(&self, view: &View) -> Option<Tick> {
        let HomeService { readiness, coordinator, participant, .. } = self;
        let times = readiness.deadlines().chain(coordinator.deadlines()).chain(participant.deadlines());
        times.filter(|at| *at > view.now.tick).min()
    }

    pub fn on_message(&mut self, cx: &mut Context<'_>, from: ServerId, message: HomeMessage) {
        match message {
            HomeMessage::Ready(incarnation) => self.readiness.set(cx.now.tick, from, incarnation),
            HomeMessage::Submit { origin, home, commands } => self.on_submitted(cx, (from, origin), home, commands),
            HomeMessage::Batch { term, epoch, first, origins, commands } => {
                if !accept_batch(cx, (from, term), (epoch, first), &origins, &commands) {
                    send_home_message(cx, from, HomeMessage::Dropped);
                }
            }
            HomeMessage::Dropped => self.report_dropped(cx),
        }
    }

    /// Handles a link that was opened, replaced or closed.
    pub fn on_link_changed(&mut self, cx: &mut Context<'_>, server: ServerId) {
        self.readiness.forget(server);
        if cx.state.homes().is_on() {
            self.report_dropped(cx);
        }
    }

    /// Detects a link that has gone silent. What was sent over it is lost, but can now take a detour.
    fn track_links(&mut self, cx: &mut Context<'_>) {
        let reachable = cx.cluster.working_members();
        if self.reachable.iter().any(|server| !reachable.contains(server)) {
            self.report_dropped(cx);
        }
        self.reachable = reachable;
    }

    fn can_reach(&self, view: &View, server: ServerId) -> bool {
        server == view.me || self.reachable.contains(&server)
    }

    /// Makes all clients resend whose operations have passed through this server to or from a home, and may have been lost.
    fn report_dropped(&mut self, cx: &mut Context<'_>) {
        let via_homes = cx.connections.lanes().filter(|(_, lane)| lane.leads_to_home()).map(|(conn, _)| conn);
        for conn in via_homes.collect::<Vec<_>>() {
            cx.doubt(conn, cx.now.tick.after(RESEND_DELAY));
        }
        self.notify_submitters(cx);
    }

    /// Tells the servers that have submitted operations to this one that they may have been lost.
    pub fn notify_submitters(&mut self, cx: &mut Context<'_>) {
        for server in self.sequencer.take_senders() {
            send_home_message(cx, server, HomeMessage::Dropped);
        }
    }

    /// Reacts to an applied command. `before` is the ordering before it.
    pub fn on_applied(&mut self, cx: &mut Context<'_>, command: &Command<'_>, reply: &Reply, before: RoomOrdering) {
        match command {
            Command::Leader(LeaderCommand::Homes(LeaderHomeCommand::Abort { .. }))
            | Command::Server(ServerCommand::Homes(_)) => on_possible_abort(cx, reply),
            Command::Leader(LeaderCommand::Homes(command)) => self.readiness.on_lease_changed(cx, *command),
            _ => {}
        }
        // Homes without a lease drop what they receive, and may be down.
        if before != cx.state.homes().ordering() {
            self.report_dropped(cx);
        }
    }
}

fn send_home_message(cx: &mut Context<'_>, to: ServerId, message: HomeMessage) {
    cx.output.emit(Effect::Peer(to, PeerMessage::Home(message)));
}
