//! A graceful shutdown: the node transfers leadership, and then the server flushes appends and output.

use crate::limits;
use crate::server::clients::Clients;
use crate::server::peers::Peers;
use crate::server::workers::storage::StorageWorkers;
use crate::server::{LoopContext, TimerKey};
use crate::types::AppendId;

/// The progress of a graceful shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ShutdownStage {
    /// No shutdown has been requested.
    Running,
    /// The node is transferring leadership.
    TransferringLeadership,
    /// The node has stopped. The server is persisting appends up to the given id and sending pending output.
    Flushing(AppendId),
    /// Like `Flushing`, but no longer waiting for blocked clients.
    FlushingUnblocked(AppendId),
    /// The shutdown deadline has passed.
    TimedOut,
}

impl ShutdownStage {
    pub fn start(&mut self, context: &mut LoopContext<'_>) {
        log::info!("stopping");
        let _ = sd_notify::notify(&[sd_notify::NotifyState::Stopping]);
        *self = ShutdownStage::TransferringLeadership;
        context.timers.set(TimerKey::Stop, context.now.tick.after(limits::STOP_TIMEOUT));
    }

    /// Starts waiting for the appends up to `last`. The other servers are still running, so later ones keep arriving.
    pub fn on_node_stopped(&mut self, last: AppendId, context: &mut LoopContext<'_>) {
        log::debug!("node stopped; flushing pending output");
        *self = ShutdownStage::Flushing(last);
        context.timers.set(TimerKey::AbandonClients, context.now.tick.after(limits::STOP_DRAIN_TIMEOUT));
    }

    pub fn abandon_clients(&mut self) {
        if let ShutdownStage::Flushing(last) = *self {
            *self = ShutdownStage::FlushingUnblocked(last);
        }
    }

    pub fn time_out(&mut self) {
        log::warn!("graceful shutdown timed out; exiting with work pending");
        *self = ShutdownStage::TimedOut;
    }

    /// Returns whether shutdown is complete: everything pending is persisted and sent, or the deadline has passed.
    pub fn is_done(self, clients: &Clients, peers: &Peers, disk: &StorageWorkers) -> bool {
        let is_flushed = |last, wait_for_blocked| {
            clients.is_flushed(wait_for_blocked) && peers.is_flushed() && disk.is_durable(last)
        };
        match self {
            ShutdownStage::Running | ShutdownStage::TransferringLeadership => false,
            ShutdownStage::Flushing(last) => is_flushed(last, true),
            ShutdownStage::FlushingUnblocked(last) => is_flushed(last, false),
            ShutdownStage::TimedOut => true,
        }
    }
}
