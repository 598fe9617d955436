//! Pinned messages. The state has only their numbers; the texts are in the log.

use std::collections::BTreeSet;

use super::super::recall::Target;
use super::super::shares::{Entry, Owner, has_share};
use super::super::versions::Slot;
use super::State;
use super::amendments::messages_of;
use crate::config::Capacity;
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

    /// Moves the pin of a message to its new version `seq`.
    pub(super) fn move_pin(&mut self, (room, seq): (RoomId, Seq), family: Slot) {
        let mut pins = self.pins.range(messages_of(room)).map(|(message, pin)| (*message, pin.owner));
        let pin = pins.find(|(message, _)| self.versions.get(*message).is_some_and(|version| version.key == family));
        drop(pins);
        if let Some((message, owner)) = pin {
            self.pins.remove(&message);
            self.pins.insert((room, seq), self.entry(owner, ()));
        }
    }

    /// Pins or unpins a message. Of a message with several versions, only one is pinned.
    pub(super) fn set_pinned(
        &mut self,
        (room, seq): (RoomId, Seq),
        owner: Owner,
        on: bool,
        target: Option<&Target>,
    ) -> Result<(), ErrorCode> {
        if on && self.recalls() && target.is_none() {
            return Err(ErrorCode::NoSuchMessage);
        }
        let versions = self.versions.linked(room, seq);
        let is_new = on && !self.pinned(room).any(|pinned| versions.contains(&pinned));
        let fits = self.pinned(room).count() < self.capacity(Capacity::PinsPerRoom)
            && has_share(self.pins.count(owner), self.pins.len(), self.capacity(Capacity::Pins));
        if is_new && !fits {
            return Err(ErrorCode::PinsFull);
        }
        // An existing pin stays charged to its owner, so that no user can exceed their share by pinning again.
        let mut owner = owner;
        for &version in &versions {
            owner = self.pins.entry(&(room, version)).map_or(owner, |pin| pin.owner);
            self.pins.remove(&(room, version));
        }
        if on {
            // From feature level 8 on, the pin is on the latest version, and expires with it.
            let seq = versions.last().copied().filter(|_| self.recalls()).unwrap_or(seq);
            let index = target.filter(|target| target.latest.0 == seq).map_or(self.applied, |target| target.latest.1);
            self.pins.insert((room, seq), Entry { rank: index.0, ..self.entry(owner, ()) });
            // The pin must lead to the latest version, however many follow.
            self.versions.mark_quoted((room, seq), self.applied);
        }
        Ok(())
    }
}
