//! Frees the reservations of HTTP uploads whose server has failed. Such an upload cannot be resumed, so its reservation
//! would only keep the user from repeating it.

use std::collections::BTreeMap;

use crate::chat::command::{Command, ServerCommand};
use crate::chat::files::Receiver;
use crate::chat::{LeaderFileCommand, ServerFileCommand};
use crate::limits;
use crate::node::{Context, View};
use crate::types::{ConnId, FeatureLevel, ServerId, Tick};

/// Binds the uploads of a connection's session to this process, if that is a proxy session.
pub(in crate::node) fn bind_uploads(cx: &mut Context<'_>, conn: ConnId) {
    let proxy = cx.connections.get(conn).filter(|connection| connection.codec.is_none());
    if let Some((bound, receiver)) = proxy.and_then(|connection| connection.bound).zip(connected_process(cx, cx.me))
        && cx.state.level() >= FeatureLevel::BOUND_UPLOADS
    {
        let bind = ServerFileCommand::Bind { session: bound.session, receiver };
        cx.output.push_command(&Command::Server(ServerCommand::Files(bind)));
    }
}

fn connected_process(view: &View, server: ServerId) -> Option<Receiver> {
    Some((server, view.cluster.connected_directory(server)?, view.cluster.connected_boot(server)?))
}

/// The processes that have uploads but no link to this server, and since when.
#[derive(Clone, Debug, Default)]
pub(super) struct MissingReceivers(BTreeMap<Receiver, Tick>);

impl MissingReceivers {
    pub fn update(&mut self, view: &View) {
        let receivers = view.state.files().receivers().values();
        let missing = receivers.filter(|receiver| connected_process(view, receiver.0) != Some(**receiver));
        self.0 = missing.map(|receiver| (*receiver, self.0.get(receiver).copied().unwrap_or(view.now.tick))).collect();
    }

    /// Returns the command for a process that was replaced by another, or has been missing for too long.
    pub fn due(&self, view: &View) -> Option<LeaderFileCommand> {
        let (&receiver, _) = self.0.iter().find(|((server, ..), since)| {
            connected_process(view, *server).is_some() || view.now.tick.since(**since) >= limits::UPLOAD_RECEIVER_GRACE
        })?;
        Some(LeaderFileCommand::Abandon { receiver })
    }
}
