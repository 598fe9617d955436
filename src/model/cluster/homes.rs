//! Room homes: which server orders a room's messages, and the transactions that move or delete a room.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::Privacy;
use crate::types::{RoomId, ServerId};

/// Which server decides the order of a room's messages. The order of variants is part of the log format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum RoomOrdering {
    #[default]
    Leader,
    /// The room's home, which is the server at which it was created unless it has been moved.
    Home,
}

impl RoomOrdering {
    /// Returns the value used in the configuration file.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            RoomOrdering::Leader => "leader",
            RoomOrdering::Home => "home",
        }
    }
}

/// A request of `syncnetctl room`. Requires feature level 7.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RoomRequest {
    /// Lists the rooms with an id above `after` that the caller may read. The response is `Rooms`.
    List {
        after: RoomId,
    },
    /// Makes `to` the home of a room.
    Move {
        room: String,
        to: ServerId,
    },
    Delete {
        room: String,
    },
}

/// A room and the servers that are responsible for its order. The order of fields is part of the native protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RoomHome {
    pub id: RoomId,
    pub name: String,
    pub privacy: Privacy,
    /// `None` for the lobby and for a room from an earlier release, until it is moved.
    pub home: Option<ServerId>,
    /// The home or the leader. `None` if that is the leader, and none is known.
    pub ordered_by: Option<ServerId>,
}

/// Why a transaction was aborted. The order of fields and variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Abort {
    pub server: ServerId,
    pub cause: AbortCause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AbortCause {
    /// The leader has no working link to a participant that has not voted, or to the coordinator.
    Unreachable,
    /// A participant has not voted within the timeout.
    NoVote,
    /// The coordinator has not committed within the timeout.
    NoCommit,
    /// The server became the leader during the transaction.
    NewLeader,
    /// A participant's messages for the room were not committed in time.
    NotDrained,
    /// The new home is being removed from the cluster.
    Leaving,
    /// Like `Unreachable`, but the server has lost its lease and says that it is not ready.
    NotReady,
}

impl fmt::Display for Abort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let predicate = match self.cause {
            AbortCause::Unreachable => "was unreachable",
            AbortCause::NotReady => "was not ready: it is starting or stopping, or its disk hangs",
            AbortCause::NoVote => "did not vote in time",
            AbortCause::NoCommit => "coordinated it, but did not commit in time",
            AbortCause::NewLeader => "became the leader before it was committed",
            AbortCause::NotDrained => "refused, because its messages for the room were not committed in time",
            AbortCause::Leaving => "refused, because it was being removed from the cluster",
        };
        write!(f, "{} {predicate}", self.server)
    }
}

/// Part of the status of a server with `ordering = "home"`. The order of fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HomeStatus {
    /// One entry per member.
    pub servers: Vec<ServerRooms>,
    pub transactions: TransactionCounts,
    pub last_abort: Option<Abort>,
    /// Unix time in milliseconds. It is sent at the end of the status, where earlier clients skip it.
    #[serde(skip)]
    pub(crate) last_abort_ms: Option<u64>,
}

/// The number of public rooms that a server is responsible for. Private rooms are left out, so that they stay hidden.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerRooms {
    pub server: ServerId,
    /// The rooms whose home it is.
    pub home_rooms: u64,
    /// The rooms that it orders now. For the leader, this includes those without an active home.
    pub ordered_rooms: u64,
    /// False while the leader stands in for it.
    pub is_active: bool,
}

/// The transactions in the cluster's whole history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TransactionCounts {
    pub committed: u64,
    pub aborted: u64,
    pub open: u64,
}

/// A [`HomeStatus`] in the WebSocket API and in the JSON of `syncnetctl status`.
#[derive(Serialize)]
pub(crate) struct HomesJson<'a> {
    servers: &'a [ServerRooms],
    transactions: TransactionCounts,
    last_abort: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_abort_ms: Option<u64>,
}

impl HomesJson<'_> {
    pub fn of(HomeStatus { servers, transactions, last_abort, last_abort_ms }: &HomeStatus) -> HomesJson<'_> {
        HomesJson {
            servers,
            transactions: *transactions,
            last_abort: last_abort.map(|abort| abort.to_string()),
            last_abort_ms: *last_abort_ms,
        }
    }
}
