//! What the server knows about a room's messages under retention.

use super::View;
use crate::chat::messages::thread_spans::ContinuedThread;
use crate::chat::rooms::Room;
use crate::chat::unread::inbox::Reference;
use crate::chat::unread::summary::RoomReading;
use crate::types::{AccountId, RoomId};

impl View {
    pub fn reading<'a>(&'a self, account: AccountId, room: &'a Room) -> RoomReading<'a> {
        let (access, messages, unread) = (self.state.access(), self.state.message_tables(), self.state.unread());
        RoomReading { access, messages, unread, account, room, expired: self.expired.last(room.id) }
    }

    pub fn is_unread(&self, account: AccountId, item: &Reference) -> bool {
        self.state.unread().is_unread(self.state.env(), self.state.message_tables(), account, item.room.at(item.seq))
    }

    pub fn continued_threads(&self, room: RoomId) -> Vec<ContinuedThread> {
        self.state.message_tables().thread_spans().continued(self.state.env(), room)
    }
}
