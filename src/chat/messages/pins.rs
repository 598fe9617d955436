//! Pinned messages. The state has only their numbers; the texts are in the log.

use super::{Messages, messages_of};
use crate::chat::env::{Entry, Env, Owner, has_share};
use crate::chat::operation::Target;
use crate::config::Capacity;
use crate::model::{ErrorCode, Slot};
use crate::types::{MessageRef, RoomId, Seq};

impl Messages {
    /// Returns the numbers of a room's pinned messages in ascending order.
    pub(crate) fn pinned(&self, room: RoomId) -> impl Iterator<Item = Seq> {
        self.pins.keys(messages_of(room)).map(|it| it.seq)
    }

    /// Returns the highest number of pins in one room.
    pub(in crate::chat) fn most_pins(&self) -> usize {
        let rooms = Vec::from_iter(self.pins.keys(..).map(|it| it.room));
        rooms.chunk_by(RoomId::eq).map(<[_]>::len).max().unwrap_or(0)
    }

    /// Moves the pin of a message to its new version `seq`.
    pub(super) fn move_pin(&mut self, env: &Env, MessageRef { room, seq }: MessageRef, family: Slot) {
        let mut pins = self.pins.range(messages_of(room)).map(|(message, pin)| (*message, pin.owner));
        let pin = pins.find(|(message, _)| self.versions.get(*message).is_some_and(|version| version.key == family));
        drop(pins);
        if let Some((message, owner)) = pin {
            self.pins.remove(&message);
            self.pins.insert(room.at(seq), env.entry(owner, ()));
        }
    }

    /// Pins or unpins a message. Of a message with several versions, only one is pinned.
    pub(in crate::chat) fn set_pinned(
        &mut self,
        env: &Env,
        MessageRef { room, seq }: MessageRef,
        owner: Owner,
        on: bool,
        target: Option<&Target>,
    ) -> Result<(), ErrorCode> {
        if on && env.recalls() && target.is_none() {
            return Err(ErrorCode::NoSuchMessage);
        }
        let versions = self.versions.linked(room, seq);
        let is_new = on && !self.pinned(room).any(|pinned| versions.contains(&pinned));
        let fits = self.pinned(room).count() < env.capacity(Capacity::PinsPerRoom)
            && has_share(self.pins.count(owner), self.pins.len(), env.capacity(Capacity::Pins));
        if is_new && !fits {
            return Err(ErrorCode::PinsFull);
        }
        // An existing pin stays charged to its owner, so that no user can exceed their share by pinning again.
        let mut owner = owner;
        for &version in &versions {
            owner = self.pins.entry(&room.at(version)).map_or(owner, |pin| pin.owner);
            self.pins.remove(&room.at(version));
        }
        if on {
            // From feature level 8 on, the pin is on the latest version, and expires with it.
            let seq = versions.last().copied().filter(|_| env.recalls()).unwrap_or(seq);
            let index = target.filter(|target| target.latest.0 == seq).map_or(env.applied, |target| target.latest.1);
            self.pins.insert(room.at(seq), Entry { rank: index.0, ..env.entry(owner, ()) });
            // The pin must lead to the latest version, however many follow.
            self.versions.mark_quoted(room.at(seq), env.applied);
        }
        Ok(())
    }
}
