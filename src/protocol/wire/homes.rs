//! The messages that servers exchange with `ordering = "home"`. They require version 7 of the peer protocol.

use serde::{Deserialize, Serialize};

use super::deserialize_shared_blobs;
use crate::chat::Incarnation;
use crate::types::{Blob, LogIndex, ServerId, Term};

/// The order of variants and fields is part of the peer protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum HomeMessage {
    /// Whether the sender can order rooms, and if so, as which process. A new link starts out as not ready.
    Ready(Option<Incarnation>),
    /// Operations of the clients of `origin`, for `home` to order. The leader passes them on if it is not that home.
    Submit {
        origin: ServerId,
        home: ServerId,
        #[serde(deserialize_with = "deserialize_shared_blobs")]
        commands: Vec<Blob>,
    },
    /// Operations in the order that the sender has given them, for the leader of `term`. They are numbered from `first` on.
    Batch {
        term: Term,
        epoch: LogIndex,
        first: u64,
        /// The servers whose clients wait for the result.
        origins: Vec<ServerId>,
        #[serde(deserialize_with = "deserialize_shared_blobs")]
        commands: Vec<Blob>,
    },
    /// Operations that the receiver has submitted may have been lost. Its clients must resend them.
    Dropped,
}

#[cfg(test)]
mod tests {
    use super::super::{command, frame, peer};
    use super::*;
    use crate::chat::command::{Actor, Command, LeaderCommand, ServerCommand};
    use crate::chat::{LeaderHomeCommand, Proposal, Requester, RoomAction, ServerHomeCommand};
    use crate::model::{Abort, AbortCause, RoomOrdering};
    use crate::types::{Boot, DirectoryId, RoomId};

    const INCARNATION: Incarnation = (DirectoryId(3), Boot(4));

    #[test]
    fn golden_bytes_of_commands() {
        let (server, room, id) = (ServerId::new("a").unwrap(), RoomId(2), LogIndex(9));
        let (action, requester) = (RoomAction::Move(server), Requester::Ticket(7));
        let proposal = Proposal { room, action, requester, by: Actor::Operator, coordinator: server };
        let (refusal, abort) = (Some(AbortCause::NotDrained), Abort { server, cause: AbortCause::Unreachable });
        let step = |command| Command::Server(ServerCommand::Homes(command));
        let decide = |command| Command::Leader(LeaderCommand::Homes(command));
        for (command, kind, body) in [
            (step(ServerHomeCommand::Prepare(proposal.into())), 48, "00 02 010161 0107 02 0161"),
            (step(ServerHomeCommand::Vote { room, id, server, refusal }), 48, "01 02 09 0161 0104"),
            (decide(LeaderHomeCommand::Ordering(RoomOrdering::Home)), 49, "00 01"),
            (decide(LeaderHomeCommand::Created { server }), 49, "01 0161"),
            (decide(LeaderHomeCommand::Grant { server, incarnation: INCARNATION }), 49, "02 0161 03 04"),
            (decide(LeaderHomeCommand::Revoke { server }), 49, "03 0161"),
            (decide(LeaderHomeCommand::Ordered { server, epoch: id, first: 5, count: 6 }), 49, "04 0161 09 05 06"),
            (decide(LeaderHomeCommand::Abort { room, id, abort }), 49, "05 02 09 0161 00"),
        ] {
            let (body, encoded) = (body.replace(' ', ""), command::encode(&command));
            assert_eq!(hex::encode(&*encoded), format!("{kind:02x}000100{:02x}000000{body}", body.len() / 2));
            assert_eq!(command::decode(&encoded), Ok(command));
        }
    }

    #[test]
    fn golden_bytes_of_messages() {
        let (server, commands) = (ServerId::new("a").unwrap(), || vec![Blob::new(b"ab")]);
        let (term, epoch, origins) = (Term(2), LogIndex(9), vec![server]);
        for (message, golden) in [
            (HomeMessage::Ready(Some(INCARNATION)), "0a00 010304"),
            (HomeMessage::Submit { origin: server, home: server, commands: commands() }, "0a01 0161 0161 01026162"),
            (
                HomeMessage::Batch { term, epoch, first: 5, origins, commands: commands() },
                "0a02 02 09 05 010161 01026162",
            ),
            (HomeMessage::Dropped, "0a03"),
        ] {
            let (message, mut out) = (peer::PeerMessage::Home(message), Vec::new());
            peer::encode_message(&message, &mut out);
            assert_eq!(hex::encode(&out[frame::LENGTH_BYTES..]), golden.replace(' ', ""));
            assert_eq!(peer::decode_message(&out[frame::LENGTH_BYTES..]), Ok(message));
        }
    }
}
