//! Describes the commands about room homes for a dump of the log.

use super::fields::Fields;
use crate::chat::{LeaderHomeCommand, RoomAction, ServerHomeCommand};
use crate::model::Abort;
use crate::types::ServerId;

fn entry(name: &str, server: ServerId) -> Fields {
    Fields::new().text("entry", name).text("server", server.as_str())
}

pub(super) fn server_command(command: &ServerHomeCommand) -> Fields {
    match *command {
        ServerHomeCommand::Prepare(ref proposal) => {
            let fields = entry("prepare", proposal.coordinator).number("room", proposal.room.0);
            match proposal.action {
                RoomAction::Delete => fields.text("action", "delete"),
                RoomAction::Move(to) => fields.text("action", "move").text("to", to.as_str()),
            }
        }
        ServerHomeCommand::Vote { room, id, server, refusal } => {
            let fields = entry("transaction-vote", server).number("room", room.0).number("transaction", id.0);
            refusal.into_iter().fold(fields, |fields, cause| fields.text("cause", Abort { server, cause }.to_string()))
        }
    }
}

pub(super) fn leader_command(command: LeaderHomeCommand) -> Fields {
    match command {
        LeaderHomeCommand::Ordering(ordering) => {
            Fields::new().text("entry", "ordering").text("ordering", ordering.name())
        }
        LeaderHomeCommand::Created { server } => entry("created-at", server),
        LeaderHomeCommand::Grant { server, .. } => entry("grant-lease", server),
        LeaderHomeCommand::Revoke { server } => entry("revoke-lease", server),
        LeaderHomeCommand::Ordered { server, epoch, first, count } => {
            entry("ordered", server).number("epoch", epoch.0).number("first", first).number("count", u64::from(count))
        }
        LeaderHomeCommand::Abort { room, id, abort } => {
            let fields = entry("abort", abort.server).number("room", room.0).number("transaction", id.0);
            fields.text("cause", abort.to_string())
        }
    }
}
