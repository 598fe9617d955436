//! The authors of recent messages. Editing or deleting a message requires an authorship check, and `apply` cannot read
//! the log to look up the author.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// A message that its author may still change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RecentMessage {
    pub room: RoomId,
    pub seq: Seq,
    pub author: AccountId,
    /// When it was posted, as Unix time in milliseconds.
    pub time_ms: u64,
}

/// The latest messages posted by accounts, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RecentMessages {
    messages: VecDeque<RecentMessage>,
}

impl RecentMessages {
    /// Records a message, and drops those that are too old to change or over the limit.
    pub fn push(&mut self, message: RecentMessage) {
        let until_ms = message.time_ms.saturating_sub(limits::EDIT_WINDOW.as_ms());
        while self.messages.len() >= limits::RECENT_MAX
            || self.messages.front().is_some_and(|first| first.time_ms < until_ms)
        {
            self.messages.pop_front();
        }
        self.messages.push_back(message);
    }

    /// Returns the author of a message, if it can still be changed.
    #[must_use]
    pub fn author(&self, room: RoomId, seq: Seq, now_ms: u64) -> Option<AccountId> {
        let until_ms = now_ms.saturating_sub(limits::EDIT_WINDOW.as_ms());
        let found = self.messages.iter().rev().find(|message| message.room == room && message.seq == seq)?;
        (found.time_ms >= until_ms).then_some(found.author)
    }

    /// Returns all recorded messages, oldest first.
    pub(super) fn all(&self) -> impl Iterator<Item = RecentMessage> {
        self.messages.iter().copied()
    }
}
