//! Moves the read marker. It covers all earlier messages, so it waits while unread ones have not been displayed.

use super::joined::{SHOWN_AT_JOIN, Skipped};
use super::{ChatModel, Effect, PendingRequest};
use crate::client::core::calls::{Call, Query};
use crate::model::RoomInfo;
use crate::types::{RoomId, Seq};

impl ChatModel {
    /// Marks the displayed messages as read, if the room is the current one.
    pub(super) fn mark_read(&mut self, id: RoomId) {
        let is_current = self.rooms.current == Some(id);
        let Some(room) = self.rooms.joined.get_mut(&id).filter(|room| is_current && room.displayed > Seq(0)) else {
            return;
        };
        let omitted = room.first_shown.previous();
        let is_cut_off = omitted > Seq(0) && room.displayed.0.saturating_sub(omitted.0) >= SHOWN_AT_JOIN.into();
        match room.skipped {
            Skipped::Unknown if is_cut_off => {
                room.skipped = Skipped::Checking;
                let query = Query::Lookup { name: room.name.clone(), fresh: false };
                self.query(PendingRequest::ReadMarker(id), query);
            }
            Skipped::Checking => {}
            Skipped::After(marker) if marker < omitted => {}
            Skipped::Unknown | Skipped::After(_) | Skipped::Nothing => {
                room.skipped = Skipped::Nothing;
                self.effects.push_back(Effect::Call(Call::Seen(id, room.displayed)));
            }
        }
    }

    /// Handles the lookup that tells whether unread messages precede the displayed ones.
    pub(super) fn on_read_marker(&mut self, id: RoomId, info: Option<RoomInfo>) {
        let Some(room) = self.rooms.joined.get_mut(&id).filter(|room| room.skipped == Skipped::Checking) else {
            return;
        };
        let info = info.filter(|info| info.room == id && info.unread.0 > 0);
        let marker = info.map(|info| info.last_read(&self.own_after_marker));
        room.skipped =
            marker.filter(|marker| marker.next() < room.first_shown).map_or(Skipped::Nothing, Skipped::After);
        if room.skipped != Skipped::Nothing {
            let prefix = self.rooms.prefix(id);
            self.note(&format!("{prefix}earlier messages are unread; /since shows them, and posting skips them"));
        }
        self.mark_read(id);
    }

    /// Returns the message after which `/since` starts.
    pub(super) fn last_read(&self, id: RoomId) -> Option<Seq> {
        match self.rooms.joined.get(&id)?.skipped {
            Skipped::After(marker) => Some(marker),
            _ => self.read_markers.as_ref()?.get(&id).copied(),
        }
    }
}
