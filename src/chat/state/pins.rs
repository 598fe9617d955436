//! Pinned messages. The state has only their numbers; the texts are in the log.

use std::collections::BTreeSet;

use super::super::shares::{Owner, has_share};
use super::State;
use super::amendments::messages_of;
use crate::limits;
use crate::model::ErrorCode;
use crate::types::{RoomId, Seq};

impl State {
    /// Returns the numbers of a room's pinned messages in ascending order.
    pub(crate) fn pinned(&self, room: RoomId) -> impl Iterator<Item = Seq> {
        self.pins.keys(messages_of(room)).map(|(_, seq)| seq)
    }

    /// Returns the numbers of a message and of its other tracked versions.
    pub(crate) fn versions_of(&self, room: RoomId, seq: Seq) -> BTreeSet<Seq> {
        self.versions.linked(room, seq)
    }

    /// Pins or unpins a message. Of a message with several versions, only one is pinned.
    pub(super) fn set_pinned(&mut self, (room, seq): (RoomId, Seq), owner: Owner, on: bool) -> Result<(), ErrorCode> {
        let versions = self.versions.linked(room, seq);
        let is_new = on && !self.pinned(room).any(|pinned| versions.contains(&pinned));
        let fits = self.pinned(room).count() < limits::PINS_PER_ROOM_MAX
            && has_share(self.pins.count(owner), self.pins.len(), limits::PINS_MAX);
        if is_new && !fits {
            return Err(ErrorCode::PinsFull);
        }
        // An existing pin stays charged to its owner, so that no user can exceed their share by pinning again.
        let mut owner = owner;
        for version in versions {
            owner = self.pins.entry(&(room, version)).map_or(owner, |pin| pin.owner);
            self.pins.remove(&(room, version));
        }
        if on {
            self.pins.insert((room, seq), self.entry(owner, ()));
            // The pin must lead to the latest version, however many follow.
            self.versions.mark_quoted((room, seq), self.applied);
        }
        Ok(())
    }
}
