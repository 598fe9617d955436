//! The result of applying a command.

use super::command::SecretHash;
use super::event_locations::EventLocations;
use crate::model::{ErrorCode, Outcome};
use crate::types::{ClientSeq, SessionId};

/// The result of applying one command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    /// The reply for the client that sent the command.
    pub result: Reply,
    /// The events that the command produced: at most one per room, in room order.
    pub items: EventLocations,
}

/// The reply to a command.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// No client is waiting for a reply.
    None,
    /// For the client that sent an `Open` command with this secret.
    Opened {
        /// Identifies the waiting client.
        secret: SecretHash,
        /// The session, or why it could not be opened.
        result: Result<SessionId, ErrorCode>,
    },
    /// For the client of a session.
    Act { session: SessionId, seq: ClientSeq, fate: OperationStatus },
    /// For the client that is waiting for the account change with this ticket.
    Account { ticket: u64, result: Result<(), ErrorCode> },
}

/// What happened to a submitted operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum OperationStatus {
    /// Its outcome, from now or from when it was first applied.
    Outcome(Outcome),
    /// It was not applied because it is not next in sequence. The client must resend from `expected` on.
    Gap {
        /// The sequence number that the session expects next.
        expected: ClientSeq,
    },
    /// It was applied earlier but its outcome is no longer stored: the client has acknowledged it, or has more
    /// unacknowledged operations than are kept.
    Forgotten,
}
