//! The list of unread rooms with which the chat starts.

use crate::cli::commands::render;
use crate::model::UnreadRoom;
use crate::types::{RoomId, Seq};

/// Number of rooms that the summary names.
const ROOMS_NAMED_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UnreadLine {
    pub room: RoomId,
    pub name: String,
    pub read: Seq,
    /// The numbers of messages and mentions.
    pub counts: (u64, u64),
    pub replies: usize,
}

impl From<&UnreadRoom> for UnreadLine {
    fn from(it: &UnreadRoom) -> UnreadLine {
        let counts = (it.unread, it.mentioned.len() as u64);
        UnreadLine { room: it.room, name: it.name.clone(), read: it.read, counts, replies: it.replies().count() }
    }
}

/// Describes the rooms with mentions first, then those with replies, then the newest.
pub(super) fn describe(mut lines: Vec<UnreadLine>) -> String {
    lines.sort_by_key(|it| (it.counts.1 == 0, it.replies == 0, std::cmp::Reverse(it.room)));
    let mut parts = Vec::from_iter(lines.iter().take(ROOMS_NAMED_MAX).map(|it| {
        let details = [(it.counts.1, "mentioning you"), (it.replies as u64, "in threads")];
        let details = details.iter().filter(|(count, _)| *count > 0).map(|(count, kind)| format!(", {count} {kind}"));
        format!("{} {}{}", render::sanitize(&it.name), it.counts.0, String::from_iter(details))
    }));
    if lines.len() > parts.len() {
        parts.push(format!("{} more rooms", lines.len() - parts.len()));
    }
    parts.join("; ")
}
