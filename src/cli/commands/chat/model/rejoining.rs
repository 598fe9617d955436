//! Joins the rooms of the user's last chat again, and lists the names that Tab completes.

use std::collections::BTreeSet;

use super::{ChatModel, JoinedRoom, PendingRequest};
use crate::cli::commands::chat::saved_rooms::SavedRooms;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Query;
use crate::model::{Outcome, RoomInfo, StartAt};
use crate::types::RoomId;

#[derive(Clone, Debug, Default)]
pub(super) enum Rejoining {
    /// The saved rooms are not known yet.
    #[default]
    Waiting,
    /// These saved rooms have not been found in the list of rooms so far.
    Finding(BTreeSet<RoomId>),
    Done,
}

impl ChatModel {
    /// Returns the user's name, once the cluster has confirmed it.
    pub(crate) fn user(&self) -> Option<&str> {
        self.session.map(|_| self.name.as_str())
    }

    pub(in crate::cli::commands::chat) fn rejoin(&mut self, saved: SavedRooms) {
        // An account's levels replace these.
        self.attention.muted.extend(saved.muted);
        self.query_muted_rooms();
        self.rejoining = Rejoining::Finding(saved.joined);
        self.query(PendingRequest::SavedRooms, Query::Rooms);
        self.query(PendingRequest::Names, Query::Users { after: String::new() });
    }

    /// Joins the saved rooms on a page of the list of rooms, by their current names.
    pub(super) fn on_rooms_to_rejoin(&mut self, rooms: &[RoomInfo], more: bool) {
        let Rejoining::Finding(wanted) = &mut self.rejoining else { return };
        let found = Vec::from_iter(rooms.iter().filter(|info| wanted.remove(&info.room)));
        for info in found {
            if !info.is_archived && !self.rooms.joined.contains_key(&info.room) {
                self.enter(PendingRequest::JoinSaved(info.room), &info.name);
            }
        }
        if !more {
            self.rejoining = Rejoining::Done;
            self.report_rejoined();
        }
    }

    pub(super) fn on_saved_room_joined(&mut self, saved: RoomId, outcome: Outcome) {
        if let Outcome::Room { room, name, position, .. } = outcome
            && room == saved
            && !self.rooms.joined.contains_key(&room)
        {
            // Its history is shown when the user switches to it.
            self.rooms
                .joined
                .insert(room, JoinedRoom { has_hidden: true, ..JoinedRoom::new(name.to_string(), position, false) });
            self.follow(room, StartAt::Position(position.next()));
            self.rejoined.push(room);
        }
        self.report_rejoined();
    }

    fn has_rejoined(&self) -> bool {
        matches!(self.rejoining, Rejoining::Done) && !self.requests.is_rejoining()
    }

    fn report_rejoined(&mut self) {
        if !self.has_rejoined() {
            return;
        }
        let describe = |id: RoomId| {
            let suffix = if self.attention.muted.contains(&id) { " (muted)" } else { "" };
            Some(format!("{}{suffix}", self.rooms.joined.get(&id)?.name))
        };
        let names = Vec::from_iter(std::mem::take(&mut self.rejoined).into_iter().filter_map(describe));
        if !names.is_empty() {
            self.note(&sanitize(&format!("rejoined {}", names.join(", "))));
        }
    }

    /// Returns the rooms for the next chat, unless some are being joined again.
    pub(in crate::cli::commands::chat) fn rooms_to_save(&self) -> Option<SavedRooms> {
        let joined = self.rooms.joined.iter().filter(|(_, room)| !room.is_direct).map(|(id, _)| *id);
        self.has_rejoined().then(|| SavedRooms { joined: joined.collect(), muted: self.attention.muted.clone() })
    }

    /// Asks for the rooms without showing them, so that Tab completes those that are new.
    pub(crate) fn list_rooms_quietly(&mut self) {
        if !self.must_queue() && !self.requests.contains(&PendingRequest::RoomNames) {
            self.query(PendingRequest::RoomNames, Query::Rooms);
        }
    }
}
