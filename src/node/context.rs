//! The access that the node gives to a feature during one call.

use std::collections::BTreeSet;
use std::ops::Deref;

use super::View;
use super::output::Output;
use super::view::Lane;
use crate::chat::State;
use crate::chat::command::LeaderCommand;
use crate::consensus::Cluster;
use crate::model::{ErrorCode, Response, TakeoverRecord};
use crate::types::{ClientSeq, ConnId, ServerId, SessionId, Tick};

/// Lets a feature read the [`View`] and add to the [`Output`]. The methods here are the only changes that it can make to
/// the view. It cannot change the replicated state or the configuration, and it reaches another feature only if
/// the node passes that as an argument.
pub(super) struct Context<'a> {
    view: &'a mut View,
    pub output: &'a mut Output,
}

/// Borrows a [`Context`] from a node. Unlike a method, this leaves the features of the node available.
macro_rules! context {
    ($node:expr) => {
        &mut $crate::node::context::Context::new(&mut $node.view, &mut $node.output)
    };
}
pub(super) use context;

impl Deref for Context<'_> {
    type Target = View;

    fn deref(&self) -> &View {
        self.view
    }
}

impl<'a> Context<'a> {
    pub fn new(view: &'a mut View, output: &'a mut Output) -> Context<'a> {
        Context { view, output }
    }

    pub fn reply(&mut self, conn: ConnId, response: Response) {
        self.output.reply(self.view, conn, response);
    }

    /// Rejects the request or operation with this id.
    pub fn reject(&mut self, conn: ConnId, id: u64, code: ErrorCode) {
        self.reply(conn, Response::Refused { id, code, text: code.to_string() });
    }

    /// Has the connection closed when its current account key is revoked or expires.
    pub fn watch_key(&mut self, conn: ConnId) {
        self.output.streams.watch(self.view, conn);
    }

    pub fn record_probe(&mut self, peer: ServerId) {
        self.view.cluster.probe_sent(peer, self.view.now.tick);
    }

    pub fn record_probe_response(&mut self, peer: ServerId, sent: Tick) {
        self.view.cluster.probe_answered(peer, sent, self.view.now.tick);
        self.view.connections.allowance = self.view.cluster.voter_allowance();
    }

    /// Proposes a leader-only command unless an earlier one is not applied yet. Returns whether it was proposed.
    pub fn propose_alone(&mut self, command: LeaderCommand<'_>) -> bool {
        self.output.proposer.propose_alone(self.view.now, &mut self.view.cluster, &self.view.state, command)
    }

    /// Records that these servers wait for the next commit, so that the leader announces it to them at once.
    pub fn expedite_commit(&mut self, servers: &[ServerId]) {
        servers.iter().for_each(|server| self.view.cluster.forwarded(self.view.now, *server));
    }

    /// Returns consensus in order to change the members or the leader, and the state to check such a change against.
    pub fn consensus(&mut self) -> (&mut Cluster, &State) {
        (&mut self.view.cluster, &self.view.state)
    }

    /// Replaces what this server remembers of a takeover.
    pub fn set_takeover(&mut self, record: TakeoverRecord) {
        self.view.takeover = Some(record);
    }

    /// Returns the lane and the first pending operation of a connection that has any.
    pub fn lane(&mut self, conn: ConnId) -> Option<(&mut Lane, ClientSeq)> {
        self.view.connections.lane(conn)
    }

    /// Schedules a resend request for a connection whose pending operations may have been lost.
    pub fn doubt(&mut self, conn: ConnId, at: Tick) {
        self.view.connections.doubt(conn, at);
    }

    /// Returns the sessions that have connected, disconnected or been renamed since the last call.
    pub fn take_presence_changes(&mut self) -> BTreeSet<SessionId> {
        std::mem::take(&mut self.view.connections.presence_changes)
    }
}
