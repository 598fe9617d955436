//! What becomes of messages: edits, deletions, reactions, and reminders until somebody takes them.

use super::super::command::{Command, LeaderCommand};
use super::super::reminders::Reminder;
use super::super::rights::{Wish, may};
use super::{Items, State};
use crate::limits;
use crate::talk::{Amendment, Code, Item, Outcome};
use crate::types::{RoomId, Seq, SessionId};

impl State {
    /// Takes or leaves what somebody wants to become of a message.
    pub(super) fn amend(
        &mut self,
        id: SessionId,
        (room, seq): (RoomId, Seq),
        amendment: &Amendment<'_>,
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        let there = self.rooms.get(room).ok_or(Code::NoSuchRoom)?;
        if seq == Seq(0) || seq > there.seq || self.deleted.contains(&(room, seq)) {
            return Err(Code::NoSuchMessage);
        }
        let own = self.speaker(id);
        let is_author = || own.is_ok_and(|own| self.recent.author(room, seq, self.clock.time_ms) == Some(own));
        let moderates =
            || self.person_in(id).and_then(|person| may(self.auth, person, Wish::Moderate(there.into()))).is_ok();
        let is_permitted = match amendment {
            Amendment::Text(_) | Amendment::Deleted => is_author() || moderates(),
            Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled | Amendment::Reminder { .. } => true,
        };
        if !is_permitted {
            // A guest's name may be somebody else's by now.
            return Err(own.err().unwrap_or(Code::NotAuthor));
        }
        if *amendment == Amendment::Deleted {
            if self.deleted.len() >= limits::DELETED_MAX {
                return Err(Code::DeletionsFull);
            }
            self.deleted.insert((room, seq));
        }
        match amendment {
            Amendment::Reminder { text, every_ms } => {
                let user = self.sessions.get(id).map(|session| session.name.shown.to_string()).unwrap_or_default();
                let reminder = Reminder { user, text: text.to_string(), every_ms: *every_ms, repeats: Vec::new() };
                self.reminders.add(self.clock.age_ms, (room, seq), reminder)?;
            }
            Amendment::Taken | Amendment::Settled | Amendment::Deleted => {
                self.reminders.end(room, seq);
            }
            Amendment::Text(_) => {
                self.edited.insert((room, seq), there.position.next());
                if self.edited.len() > limits::EDITED_MAX {
                    self.edited.pop_first();
                }
            }
            Amendment::Reaction(..) => {}
        }
        if let Some(room) = self.rooms.get_mut(room) {
            items.push(room.place(false));
        }
        Ok(Outcome::Done)
    }

    /// Says once more that nobody sees to a message, if that is due and still so.
    pub(super) fn remind(&mut self, room: RoomId, seq: Seq, items: &mut Items) {
        let Some(mut reminder) = self.reminders.take(self.clock.age_ms, room, seq) else { return };
        if let Some(there) = self.rooms.get_mut(room) {
            items.push(there.place(true));
            self.messages += 1;
            reminder.repeated_as(there.seq);
            // Its place is free.
            let _ = self.reminders.add(self.clock.age_ms, (room, seq), reminder);
        }
    }

    /// Whether a message was deleted: nobody is shown it.
    #[must_use]
    pub fn is_deleted(&self, room: RoomId, seq: Seq) -> bool {
        !self.deleted.is_empty() && self.deleted.contains(&(room, seq))
    }

    /// Whether an item, made by that command, is a deleted message or repeats its words.
    #[must_use]
    pub fn is_withdrawn(&self, command: &Command<'_>, item: &Item<'_>) -> bool {
        let reminds =
            matches!(command, Command::Leader(LeaderCommand::Remind { seq, .. }) if self.is_deleted(item.room, *seq));
        reminds || self.is_deleted(item.room, item.subject())
    }

    /// Whether a later edit has replaced the text of an item.
    #[must_use]
    pub fn is_outdated(&self, item: &Item<'_>) -> bool {
        self.edited.get(&(item.room, item.subject())).is_some_and(|edit| *edit > item.position)
    }
}
