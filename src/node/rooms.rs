//! Room information for clients, and read markers.

use std::collections::BTreeSet;

use super::Node;
use crate::chat::Room;
use crate::chat::command::{Command, ServerCommand};
use crate::limits;
use crate::model::{Name, Privacy, RoomInfo};
use crate::types::{ConnId, RoomId, Seq};

impl Node {
    /// Returns a room's information as the connection's user sees it.
    pub(super) fn room_info(&self, conn: ConnId, room: &Room) -> RoomInfo {
        let (markers, group) = (self.state.read_markers(), room.group.as_deref());
        let is_private = room.privacy() != Privacy::Everybody;
        let account_id = self.account_on(conn);
        let unread = account_id.map_or((0, 0), |account_id| {
            // A public room has unread messages only for users who have read it before.
            let seen = markers.of(account_id, room.id).or(is_private.then_some(Seq(0))).unwrap_or(room.seq);
            let marker = markers.of(account_id, room.id).unwrap_or_default();
            let mentions = markers.mentions(account_id, room.id)
                + self.state.inbox().mentions_of_everyone(account_id, room.id, marker);
            (room.seq.0 - seen.0, mentions as u64)
        });
        RoomInfo {
            room: room.id,
            name: self.state.room_name(account_id, room).to_string(),
            topic: room.topic.to_string(),
            members: room.members() as u32,
            position: room.position,
            seq: room.seq,
            privacy: room.privacy(),
            is_archived: group.is_some_and(|group| group.is_archived),
            standing: account_id.zip(group).and_then(|(account_id, group)| group.role(account_id)),
            unread,
        }
    }

    /// Returns the members of a private room who have not joined it with any session.
    pub(super) fn absent_members(&self, room: &Room) -> Vec<&Name> {
        let joined: BTreeSet<&str> = room.users().collect();
        let names = room
            .private_members()
            .filter_map(|account_id| self.state.accounts().get(account_id))
            .map(|account| &account.name);
        names.filter(|name| !joined.contains(&*name.shown)).take(limits::WHO_USERS_MAX).collect()
    }

    /// Records a read marker. Markers are proposed to the log in batches.
    pub(super) fn record_read_marker(&mut self, conn: ConnId, room: RoomId, seq: Seq) {
        let Some(account_id) = self.account_on(conn) else { return };
        if self.readable_room(conn, room).is_none() || self.read_markers.len() >= limits::READ_MARKERS_MAX {
            return;
        }
        let marker = self.read_markers.entry((account_id, room)).or_default();
        *marker = (*marker).max(seq);
        self.read_markers_due.get_or_insert(self.now.tick.after(limits::READ_MARKERS_INTERVAL));
    }

    /// Proposes the pending read markers. They are proposed again at intervals until they are applied.
    pub(super) fn propose_read_markers(&mut self) {
        if self.read_markers_due.is_none_or(|at| self.now.tick < at) {
            return;
        }
        let state = &self.state;
        // Clamp markers to the room's last message.
        self.read_markers.retain(|(account_id, room), seq| {
            *seq = (*seq).min(state.room(*room).map_or(Seq(0), |room| room.seq));
            // Drop markers that the state machine would ignore. Otherwise they would be proposed forever.
            let is_storable =
                state.accounts().get(*account_id).is_some() && state.read_markers().has_share(*account_id, *room);
            // A marker at 0 makes the first messages of an empty room count as unread.
            is_storable && state.room(*room).is_some() && state.read_markers().of(*account_id, *room) < Some(*seq)
        });
        let markers: Vec<_> =
            self.read_markers.iter().map(|((account_id, room), seq)| (*account_id, *room, *seq)).collect();
        for markers in markers.chunks(limits::READ_MARKERS_PER_COMMAND) {
            self.push_command(&Command::Server(ServerCommand::Seen { marks: markers.to_vec() }));
        }
        self.read_markers_due =
            (!self.read_markers.is_empty()).then(|| self.now.tick.after(limits::READ_MARKERS_INTERVAL));
    }
}
