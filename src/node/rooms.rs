//! Room information for clients, and read markers.

use std::collections::BTreeSet;

use super::Node;
use crate::chat::Room;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::talk::{Privacy, RoomInfo};
use crate::types::{ConnId, RoomId, Seq};

impl Node {
    /// Returns a room's information as the connection's user sees it.
    pub(super) fn info(&self, conn: ConnId, room: &Room) -> RoomInfo {
        let (marks, group) = (self.state.marks(), room.group.as_deref());
        let is_private = room.privacy() != Privacy::Everybody;
        let person = self.account_on(conn);
        let unread = person.map_or((0, 0), |person| {
            // A public room has unread messages only for users who have read it before.
            let seen = marks.of(person, room.id).or(is_private.then_some(Seq(0))).unwrap_or(room.seq);
            (room.seq.0 - seen.0, marks.mentions(person, room.id) as u64)
        });
        RoomInfo {
            room: room.id,
            name: self.state.room_name(person, room).to_string(),
            topic: room.topic.to_string(),
            members: room.members() as u32,
            position: room.position,
            seq: room.seq,
            privacy: room.privacy(),
            is_archived: group.is_some_and(|group| group.is_archived),
            standing: person.zip(group).and_then(|(person, group)| group.standing(person)),
            unread,
        }
    }

    /// Returns the members of a private room who have no session in it.
    pub(super) fn absent_from(&self, room: &Room) -> Vec<String> {
        let here: BTreeSet<&str> = room.users().collect();
        let names =
            room.insiders().filter_map(|person| self.state.accounts().get(person)).map(|account| &*account.name.shown);
        names.filter(|name| !here.contains(name)).take(limits::WHO_USERS_MAX).map(str::to_string).collect()
    }

    /// Records a read marker. Markers are proposed to the log in batches.
    pub(super) fn seen(&mut self, conn: ConnId, room: RoomId, seq: Seq) {
        let Some(person) = self.account_on(conn) else { return };
        if !matches!(self.room_for(conn, room), Ok(Some(_))) || self.marks.len() >= limits::MARKS_MAX {
            return;
        }
        let mark = self.marks.entry((person, room)).or_default();
        *mark = (*mark).max(seq);
        self.marks_at.get_or_insert(self.now.tick.after(limits::MARKS_INTERVAL));
    }

    /// Proposes the pending read markers, and repeats that until they are applied.
    pub(super) fn log_marks(&mut self) {
        if self.marks_at.is_none_or(|at| self.now.tick < at) {
            return;
        }
        let state = &self.state;
        // Clamp markers to the room's last message.
        self.marks.retain(|(person, room), seq| {
            *seq = (*seq).min(state.room(*room).map_or(Seq(0), |room| room.seq));
            // A marker that apply would drop must not be proposed forever.
            let is_storable = state.accounts().get(*person).is_some() && state.marks().has_share(*person, *room);
            is_storable && state.marks().of(*person, *room).unwrap_or_default() < *seq
        });
        let marks: Vec<_> = self.marks.iter().map(|((person, room), seq)| (*person, *room, *seq)).collect();
        for marks in marks.chunks(limits::MARKS_PER_COMMAND) {
            self.push_command(&Command::Server(ServerCommand::Seen { marks: marks.to_vec() }));
        }
        self.marks_at = (!self.marks.is_empty()).then(|| self.now.tick.after(limits::MARKS_INTERVAL));
    }
}
