//! The generator's record of everything that it has sent. Only numbers and room names come from the servers.

use syncnet::types::{RoomId, Seq};

/// Accounts, rooms and messages are identified by their index.
#[derive(Default)]
pub struct History {
    pub rooms: Vec<Room>,
    pub messages: Vec<Message>,
}

#[derive(Default)]
pub struct Room {
    pub id: RoomId,
    pub name: String,
    /// The accounts that post here. The first has created the room.
    pub members: Vec<usize>,
    pub is_archived: bool,
    /// The message of which each number is a version, or `None` until that is acknowledged.
    pub by_seq: Vec<Option<u32>>,
    pub pins: Vec<usize>,
}

/// A message with all its versions.
#[derive(Default)]
pub struct Message {
    pub room: u16,
    pub author: u16,
    pub kind: Kind,
    pub first_seq: u32,
    pub latest_seq: u32,
    /// The number of edits or, for a keyed message, of replacements.
    pub revision: u8,
    pub is_deleted: bool,
    /// Whether it was among its author's first messages, and deleted in the second half of the run.
    pub is_deleted_late: bool,
    pub has_reaction: bool,
    /// Whether an operation on it is in flight. The order of a second one would be unknown.
    pub is_locked: bool,
}

#[derive(Clone, Copy, Default, PartialEq)]
pub enum Kind {
    #[default]
    Plain,
    Keyed,
    File,
    ReplyTo(u32),
}

impl History {
    pub fn room_of(&self, message: usize) -> &Room {
        &self.rooms[usize::from(self.messages[message].room)]
    }

    /// Records the number of a message's latest version.
    pub fn on_posted(&mut self, id: usize, seq: Seq) {
        let message = &mut self.messages[id];
        message.latest_seq = seq.0 as u32;
        if message.first_seq == 0 {
            message.first_seq = message.latest_seq;
        }
        let by_seq = &mut self.rooms[usize::from(message.room)].by_seq;
        by_seq.resize(by_seq.len().max(seq.0 as usize + 1), None);
        assert!(by_seq[seq.0 as usize].replace(id as u32).is_none(), "{seq:?} was assigned twice");
    }
}
