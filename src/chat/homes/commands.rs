//! The commands for room homes. All require feature level 7. The order of variants and fields is part of the log format.

use serde::{Deserialize, Serialize};

use crate::chat::actor::Actor;
use crate::model::{Abort, AbortCause, RoomOrdering};
use crate::types::{Boot, ClientSeq, DirectoryId, LogIndex, RoomId, ServerId, SessionId};

/// One run of a server's process.
pub type Incarnation = (DirectoryId, Boot);

/// A command that only the leader submits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LeaderHomeCommand {
    /// Turns ordering by homes on or off. Turning it off ends all leases.
    Ordering(RoomOrdering),
    /// Makes `server` the home of the room that the preceding command of this entry has created, if any.
    Created { server: ServerId },
    /// Lets a server order its rooms. The index of this entry is the epoch of the lease.
    Grant { server: ServerId, incarnation: Incarnation },
    /// Makes the leader order the rooms of a server.
    Revoke { server: ServerId },
    /// Says that `server` has ordered the next `count` commands of this entry, and has numbered them from `first` on.
    Ordered { server: ServerId, epoch: LogIndex, first: u64, count: u8 },
    /// Aborts the transaction that the entry at `id` has prepared.
    Abort { room: RoomId, id: LogIndex, abort: Abort },
}

/// A step of a two-phase commit. The commit record is the requester's own command.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ServerHomeCommand {
    /// Opens a transaction, unless the room has one, the table is full, or the change needs none.
    Prepare(Box<Proposal>),
    /// A participant's vote on the transaction that the entry at `id` has prepared. A refusal aborts it.
    Vote { room: RoomId, id: LogIndex, server: ServerId, refusal: Option<AbortCause> },
}

/// What a transaction would do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Proposal {
    pub room: RoomId,
    pub action: RoomAction,
    pub requester: Requester,
    /// Whose permissions count.
    pub by: Actor,
    /// The server of the requester's connection.
    pub coordinator: ServerId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RoomAction {
    Delete,
    /// Makes this server the home.
    Move(ServerId),
}

/// Identifies the command that commits a transaction. An abort becomes that command's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Requester {
    Operation(SessionId, ClientSeq),
    /// The ticket of an account command.
    Ticket(u64),
}
