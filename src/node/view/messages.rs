//! What the server knows about a room's messages under retention.

use super::View;
use crate::chat::messages::thread_spans::ContinuedThread;
use crate::chat::rooms::Room;
use crate::chat::unread::counts::UnreadCounts;
use crate::types::{AccountId, RoomId};

impl View {
    pub fn unread_counts(&self, account: AccountId, room: &Room) -> UnreadCounts {
        let state = &self.state;
        state.unread().counts(state.env(), state.message_tables(), account, room, self.expired.last(room.id))
    }

    pub fn continued_threads(&self, room: RoomId) -> Vec<ContinuedThread> {
        self.state.message_tables().thread_spans().continued(self.state.env(), room)
    }
}
