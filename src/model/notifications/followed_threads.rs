//! The threads that an account follows. The field names are those of the WebSocket API, and the order of the fields is part
//! of the native protocol.

use serde::{Deserialize, Serialize};

use crate::types::{Lamport, RoomId, Seq};

/// Followed threads, the one with the newest reply first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ThreadPage {
    pub threads: Vec<FollowedThread>,
    /// The `before` of the next page, if there is one.
    pub more: Option<Lamport>,
    /// False if the server could not confirm with a quorum that it is up to date.
    pub fresh: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FollowedThread {
    pub room: RoomId,
    /// The first message, as the replies name it.
    pub thread: Seq,
    /// The latest reply that is neither deleted nor expired.
    pub latest: Seq,
    /// When that was posted, as Unix time in milliseconds.
    #[serde(rename = "time")]
    pub time_ms: u64,
}
