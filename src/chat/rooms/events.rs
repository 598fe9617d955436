//! Numbers the events of rooms. Their content stays in the log.

use super::Rooms;
use crate::chat::applied::{EventLocation, EventLocations};
use crate::chat::env::Env;
use crate::model::ErrorCode;
use crate::types::{MessageRef, RoomId, Seq};

impl Rooms {
    /// Gives a message its position and number. Every message of every room passes through here.
    pub(in crate::chat) fn append_message(&mut self, id: RoomId, events: &mut EventLocations) -> Option<EventLocation> {
        let location = self.get_mut(id)?.next_event(true);
        events.push(location);
        self.message_count += 1;
        Some(location)
    }

    /// Appends an event to a room, if it still exists.
    pub(in crate::chat) fn announce(&mut self, id: RoomId, events: &mut EventLocations) {
        if let Some(room) = self.get_mut(id) {
            events.push(room.next_event(false));
        }
    }

    /// Records that the current entry has posted in a room.
    pub(in crate::chat) fn note_post(&mut self, env: &Env, id: RoomId) {
        if let Some(room) = self.get_mut(id) {
            room.last_post = env.applied;
        }
    }

    /// Returns whether a room exists, and has had at least this many messages.
    pub(in crate::chat) fn has_reached(&self, MessageRef { room, seq }: MessageRef) -> bool {
        self.get(room).is_some_and(|room| seq <= room.seq)
    }

    pub(in crate::chat) fn check_message(&self, room: RoomId, seq: Seq) -> Result<(), ErrorCode> {
        let last = self.get(room).ok_or(ErrorCode::NoSuchRoom)?.seq;
        if (Seq(1)..=last).contains(&seq) { Ok(()) } else { Err(ErrorCode::NoSuchMessage) }
    }

    /// Returns the number of messages that were ever posted.
    pub(in crate::chat) fn message_count(&self) -> u64 {
        self.message_count
    }

    pub(in crate::chat) fn messages_in_deleted_rooms(&self) -> u64 {
        self.deleted_room_messages
    }
}
