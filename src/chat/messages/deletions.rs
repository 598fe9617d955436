//! Deleted messages. They stay in the log until retention removes them, and are hidden when history is read.

use std::collections::BTreeSet;

use super::message_set::MessageSet;
use crate::chat::env::{Entry, SharedTable};
use crate::model::{RoomEvent, Slot};
use crate::types::{MessageRef, RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Deletions {
    /// The deleted messages whose numbers are known. Empty below feature level 8.
    pub numbers: MessageSet,
    /// The earlier deletions, and those with too many versions to list. The value is the slot of the replacement key.
    messages: SharedTable<MessageRef, Option<Slot>>,
    /// An index of `messages` by slot. It is used to hide all earlier versions of a deleted message without storing an
    /// entry for each version.
    slots: BTreeSet<(RoomId, Slot, Seq)>,
}

impl Deletions {
    pub fn table(&self) -> &SharedTable<MessageRef, Option<Slot>> {
        &self.messages
    }

    pub fn contains(&self, room: RoomId, seq: Seq) -> bool {
        self.numbers.contains(room, seq) || self.messages.get(&room.at(seq)).is_some()
    }

    /// Returns whether an event is an earlier version of a deleted message. `recorded` is its identity, if the log has it.
    pub fn hides_version(&self, event: &RoomEvent<'_>, recorded: Option<Slot>) -> bool {
        if !event.what.is_message() || !self.has_slots(event.room) {
            return false;
        }
        if let Some(identity) = recorded {
            return self.hides_in_slot(event.room.at(event.seq), identity);
        }
        let is_hidden = |key: &str| self.hides_in_slot(event.room.at(event.seq), Slot::of(&event.user, key));
        event.what.notice().is_some_and(|notice| is_hidden(&notice.key)) || is_hidden(&event.id())
    }

    pub fn has_slots(&self, room: RoomId) -> bool {
        self.slots.range((room, Slot::default(), Seq(0))..).next().is_some_and(|(other, ..)| *other == room)
    }

    /// Returns whether a message with this slot is an earlier version of a deleted message.
    pub fn hides_in_slot(&self, message: MessageRef, slot: Slot) -> bool {
        self.slots.range((message.room, slot, message.seq)..=(message.room, slot, Seq(u64::MAX))).next().is_some()
    }

    pub fn insert(&mut self, message: MessageRef, entry: Entry<Option<Slot>>) {
        self.remove(message);
        self.slots.extend(entry.value.map(|slot| (message.room, slot, message.seq)));
        self.messages.insert(message, entry);
    }

    pub fn remove(&mut self, message: MessageRef) {
        if let Some(Some(slot)) = self.messages.remove(&message) {
            self.slots.remove(&(message.room, slot, message.seq));
        }
    }

    /// Switches to feature level 8, where unread counts omit the messages in `numbers`.
    pub fn start_counting(&mut self) {
        self.messages.keys(..).for_each(|MessageRef { room, seq }| self.numbers.add(room, seq));
    }

    pub fn set_ranks(&mut self, rank: u64) {
        self.messages.set_ranks(rank);
    }
}
