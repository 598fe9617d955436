//! Counts the messages that users could read after a restore. The state only knows how many were ever posted.

use std::collections::BTreeMap;

use crate::chat::State;
use crate::types::{LogIndex, RoomId, Seq};

/// Counts the messages after an entry, without those of deleted rooms and of the audit log.
#[derive(Debug)]
pub(crate) struct ReadableMessages {
    after: LogIndex,
    /// The last message of each room at that entry, or at the start of a replay that begins later.
    hidden: Option<BTreeMap<RoomId, Seq>>,
}

impl ReadableMessages {
    pub fn after(after: LogIndex) -> ReadableMessages {
        ReadableMessages { after, hidden: None }
    }

    /// Must see each state of a replay until the entry is reached.
    pub fn observe(&mut self, state: &State) {
        if self.hidden.is_none() && state.applied() >= self.after {
            self.hidden = Some(state.room_ends().map(|(room, _, seq)| (room, seq)).collect());
        }
    }

    pub fn count(&self, end: &State) -> u64 {
        let Some(hidden) = &self.hidden else { return 0 };
        let rooms = end
            .room_ends()
            .filter(|(room, ..)| ![end.accounts().audit_room(), end.rooms().health_room()].contains(&Some(*room)));
        rooms.map(|(room, _, seq)| seq.0.saturating_sub(hidden.get(&room).map_or(0, |seq| seq.0))).sum()
    }
}
