//! The result of applying a command.

mod event_locations;

pub use event_locations::{EventLocation, EventLocations};

use super::actor::SecretHash;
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
    /// The reply to an `Open` command, for the client that sent `secret`.
    Opened {
        /// Identifies the waiting client.
        secret: SecretHash,
        /// The session, or why it could not be opened.
        result: Result<SessionId, ErrorCode>,
    },
    /// The reply to a session's operation.
    Act { session: SessionId, seq: ClientSeq, fate: OperationStatus },
    /// The reply to an account change, for the client that is waiting on `ticket`.
    Account { ticket: u64, result: Result<(), ErrorCode> },
}

/// What happened to a submitted operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum OperationStatus {
    /// The operation's outcome. For a retry, this is the stored outcome of the first attempt.
    Outcome(Outcome),
    /// The operation was not applied because it is not next in sequence. The client must resend its operations,
    /// starting at `expected`.
    Gap {
        /// The sequence number that the session expects next.
        expected: ClientSeq,
    },
    /// The operation was applied earlier, but its outcome is no longer stored. Either the client has already
    /// acknowledged the outcome, or the session exceeded its limit of unacknowledged outcomes.
    Forgotten,
}
