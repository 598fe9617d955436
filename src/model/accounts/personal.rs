//! Changes that concern only the caller's own account.

use serde::{Deserialize, Serialize};

use crate::types::{FeatureLevel, RoomId, Seq};

/// The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum PersonalChange {
    /// Starts or stops the notifications for the replies in a thread, which is named by its first message.
    Follow { room: RoomId, thread: Seq, is_on: bool },
    /// Sets the read marker back to before a message.
    MarkUnread { room: RoomId, seq: Seq },
    /// Sets the name that is shown beside the user name. An empty one removes it.
    FullName(String),
    /// Marks replies that stay in their threads as read and, from feature level 10 on, any message after the read marker.
    /// Other numbers are ignored.
    ReadReplies { room: RoomId, replies: Vec<Seq> },
    /// Makes such replies unread, and lists them under `thread`. Requires feature level 9.
    UnreadReplies { room: RoomId, thread: Seq, replies: Vec<Seq> },
    /// Adds a room to the account's starred rooms, or removes it. Requires feature level 10.
    Star { room: RoomId, is_on: bool },
}

impl PersonalChange {
    pub(crate) fn level(&self) -> FeatureLevel {
        match self {
            PersonalChange::Follow { .. } | PersonalChange::MarkUnread { .. } => FeatureLevel::THREADS,
            PersonalChange::FullName(_) | PersonalChange::ReadReplies { .. } => FeatureLevel::THREADS,
            PersonalChange::UnreadReplies { .. } => FeatureLevel::UNREAD,
            PersonalChange::Star { .. } => FeatureLevel::STARS,
        }
    }

    pub(crate) fn room(&self) -> Option<RoomId> {
        match *self {
            PersonalChange::Follow { room, .. }
            | PersonalChange::MarkUnread { room, .. }
            | PersonalChange::ReadReplies { room, .. }
            | PersonalChange::UnreadReplies { room, .. }
            | PersonalChange::Star { room, .. } => Some(room),
            PersonalChange::FullName(_) => None,
        }
    }

    /// Returns the size of the part whose length the client chooses.
    pub(crate) fn text_bytes(&self) -> usize {
        match self {
            PersonalChange::FullName(name) => name.len(),
            PersonalChange::ReadReplies { replies, .. } | PersonalChange::UnreadReplies { replies, .. } => {
                size_of_val(&replies[..])
            }
            PersonalChange::Follow { .. } | PersonalChange::MarkUnread { .. } | PersonalChange::Star { .. } => 0,
        }
    }
}
