//! What an account has not read. The field names are those of the WebSocket API, and the order of the fields is part of the
//! native protocol.

use serde::{Deserialize, Serialize};

use crate::model::InboxReason;
use crate::types::{Lamport, LogIndex, RoomId, Seq};

/// Requests a page of the rooms in which the caller's account has something unread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnreadQuery {
    /// The `more` of the previous page.
    pub after: RoomId,
    /// Requests only this room, whether or not anything is unread there.
    pub room: Option<RoomId>,
    /// The `cursor` of an earlier first page. Requests only the rooms that may have changed since.
    pub since: Option<LogIndex>,
    /// Requests one `Changed` when the result may have changed.
    pub watch: bool,
}

/// Rooms in order of id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnreadPage {
    pub rooms: Vec<UnreadRoom>,
    /// The last room that the page covers, if there are more.
    pub more: Option<RoomId>,
    pub cursor: LogIndex,
    /// Whether the omitted rooms have nothing unread, or are archived or left. Otherwise they are unchanged.
    pub complete: bool,
    /// False if the server could not confirm with a quorum that it is up to date.
    pub fresh: bool,
}

/// What is unread in a room. All lists are in ascending order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnreadRoom {
    pub room: RoomId,
    pub name: String,
    /// The last message.
    pub seq: Seq,
    /// The message after which `unread` counts.
    pub read: Seq,
    /// The number of other users' messages in the timeline.
    pub unread: u64,
    /// The latest unread messages that mention the account. They can precede `read`.
    pub mentioned: Vec<Seq>,
    /// The latest unread messages in the account's inbox. An invitation has the number 0.
    pub notified: Vec<Seq>,
    pub threads: Vec<UnreadThread>,
    /// The messages after `read` that the account has seen in a thread. The native protocol omits them.
    #[serde(skip)]
    pub(crate) seen: Vec<Seq>,
}

/// The unread replies that stay in one thread.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnreadThread {
    /// A message that leads to the thread, usually its first.
    pub thread: Seq,
    pub replies: Vec<Seq>,
}

impl UnreadRoom {
    pub(crate) fn replies(&self) -> impl Iterator<Item = Seq> {
        self.threads.iter().flat_map(|thread| thread.replies.iter().copied())
    }

    /// Returns how many message numbers the lists of what is unread have.
    pub(crate) fn listed(&self) -> usize {
        self.mentioned.len() + self.notified.len() + self.threads.len() + self.replies().count()
    }
}

/// Selects earlier items of an inbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct InboxFilter {
    /// Only the items with a lower id.
    pub before: Lamport,
    /// Only the items with this reason. `Alert` includes escalations.
    pub reason: Option<InboxReason>,
    /// Only unread items.
    pub unread: bool,
}

impl InboxFilter {
    pub(crate) fn accepts(&self, reason: InboxReason, is_unread: impl FnOnce() -> bool) -> bool {
        let fits = |wanted| wanted == reason || (wanted, reason) == (InboxReason::Alert, InboxReason::Escalation);
        self.reason.is_none_or(fits) && (!self.unread || is_unread())
    }
}
