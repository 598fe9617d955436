//! The authors of recent messages. Only its author may change a message, and `apply` cannot read the log to find out
//! who that is.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// A message that its author may still change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Said {
    pub room: RoomId,
    pub seq: Seq,
    pub author: AccountId,
    /// When it was posted, as Unix time in milliseconds.
    pub time_ms: u64,
}

/// The latest messages posted by accounts, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Recent {
    said: VecDeque<Said>,
}

impl Recent {
    /// Records a message, and drops those that are too old to change or over the limit.
    pub fn push(&mut self, said: Said) {
        let until_ms = said.time_ms.saturating_sub(limits::AMEND_WITHIN.as_ms());
        while self.said.len() >= limits::RECENT_MAX || self.said.front().is_some_and(|first| first.time_ms < until_ms) {
            self.said.pop_front();
        }
        self.said.push_back(said);
    }

    /// Returns the author of a message, if it can still be changed.
    #[must_use]
    pub fn author(&self, room: RoomId, seq: Seq, now_ms: u64) -> Option<AccountId> {
        let until_ms = now_ms.saturating_sub(limits::AMEND_WITHIN.as_ms());
        let found = self.said.iter().rev().find(|said| said.room == room && said.seq == seq)?;
        (found.time_ms >= until_ms).then_some(found.author)
    }

    /// Returns all recorded messages, oldest first.
    pub(super) fn all(&self) -> impl Iterator<Item = Said> {
        self.said.iter().copied()
    }
}
