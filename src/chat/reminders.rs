//! Messages of which the room is reminded until somebody sees to them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::command::KeyId;
use super::shares::{Owner, has_share};
use crate::limits;
use crate::talk::Code;
use crate::types::{RoomId, Seq};

/// What the room is reminded of.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Reminder {
    /// Who asked for it.
    pub user: String,
    /// How the message begins.
    pub text: String,
    pub every_ms: u64,
    /// The last messages that repeated it. People take the one that they see.
    pub repeats: Vec<Seq>,
}

impl Reminder {
    pub(super) fn repeated_as(&mut self, seq: Seq) {
        if self.repeats.len() >= limits::REMINDER_REPEATS_MAX {
            self.repeats.remove(0);
        }
        self.repeats.push(seq);
    }
}

/// The user on whose behalf a reminder posts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Creator {
    pub owner: Owner,
    /// The token with which it was set. `None` for a login key: logging out cancels no reminder.
    pub token: Option<KeyId>,
}

/// All of them, by the log age in milliseconds at which each is due.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reminders {
    due: BTreeMap<(u64, RoomId, Seq), Reminder>,
    /// By message, from feature level 6.
    pub(super) creators: BTreeMap<(RoomId, Seq), Creator>,
}

impl Reminders {
    /// The next one, and when.
    pub fn next(&self) -> Option<(u64, RoomId, Seq, &Reminder)> {
        self.due.first_key_value().map(|(&(at_ms, room, seq), reminder)| (at_ms, room, seq, reminder))
    }

    /// Those that are due at an age.
    pub fn due(&self, age_ms: u64) -> impl Iterator<Item = (RoomId, Seq, &Reminder)> {
        let due = self.due.iter().take_while(move |((at_ms, ..), _)| *at_ms <= age_ms);
        due.map(|(&(_, room, seq), reminder)| (room, seq, reminder))
    }

    /// Begins one at that age, or gives an earlier one of the same message its interval.
    ///
    /// # Errors
    /// [`Code::RemindersFull`].
    pub(super) fn add(&mut self, age_ms: u64, (room, seq): (RoomId, Seq), reminder: Reminder) -> Result<(), Code> {
        // A repetition stands for its message, and the repetitions until now go on doing so.
        let (seq, reminder) = match self.end(room, seq) {
            Some((of, earlier)) => (of, Reminder { every_ms: reminder.every_ms, ..earlier }),
            None => (seq, reminder),
        };
        if self.due.len() >= limits::REMINDERS_MAX {
            return Err(Code::RemindersFull);
        }
        self.due.insert((age_ms.saturating_add(reminder.every_ms), room, seq), reminder);
        Ok(())
    }

    /// Sets a reminder within its creator's share. It takes over an existing reminder of the same message.
    pub(super) fn set(
        &mut self,
        age_ms: u64,
        (room, seq): (RoomId, Seq),
        mut reminder: Reminder,
        creator: Creator,
    ) -> Result<(), Code> {
        // A takeover counts too: it frees the previous creator's share.
        let others = || self.creators.iter().filter(|(message, _)| **message != (room, seq));
        let own = others().filter(|(_, other)| other.owner == creator.owner).count();
        if !has_share(own, others().count(), limits::REMINDERS_MAX) {
            return Err(Code::RemindersFull);
        }
        let message = match self.end(room, seq) {
            Some((message, earlier)) => {
                reminder.repeats = earlier.repeats;
                if message != seq {
                    reminder.text = earlier.text;
                }
                message
            }
            None => seq,
        };
        self.creators.insert((room, message), creator);
        self.due.insert((age_ms.saturating_add(reminder.every_ms), room, message), reminder);
        Ok(())
    }

    pub(super) fn count(&self) -> usize {
        self.due.len()
    }

    /// Makes the reminder of a message repeat the start of a new text. A reminder posts under its creator's name,
    /// so the words of another user are attributed.
    pub(super) fn set_text(&mut self, message: (RoomId, Seq), (user, owner): (&str, Owner), text: &str) {
        if let Some(creator) = self.creators.get(&message)
            && let Some((_, reminder)) = self.due.iter_mut().find(|((_, room, seq), _)| (*room, *seq) == message)
        {
            let is_own = creator.owner == owner && reminder.user == user;
            reminder.text = if is_own { String::new() } else { format!("{user}: ") };
            reminder.text +=
                &text[..text.floor_char_boundary(limits::REMINDER_BYTES_MAX.saturating_sub(reminder.text.len()))];
        }
    }

    /// Takes out the one of a message that is due, to be added again.
    pub(super) fn take(&mut self, age_ms: u64, room: RoomId, seq: Seq) -> Option<Reminder> {
        let key =
            self.due.keys().find(|(at_ms, there, of)| *at_ms <= age_ms && (*there, *of) == (room, seq)).copied()?;
        self.due.remove(&key)
    }

    /// Ends the reminder of a message, or the reminder that the message repeats. Gives it with the number of its message.
    pub(super) fn end(&mut self, room: RoomId, seq: Seq) -> Option<(Seq, Reminder)> {
        let (at_ms, _, of, _) =
            self.all().find(|(_, there, of, it)| *there == room && (*of == seq || it.repeats.contains(&seq)))?;
        self.creators.remove(&(room, of));
        Some((of, self.due.remove(&(at_ms, room, of))?))
    }

    pub(super) fn end_all(&mut self, room: RoomId) {
        self.due.retain(|(_, there, _), _| *there != room);
        self.creators.retain(|(there, _), _| *there != room);
    }

    /// The one that is due last.
    pub(super) fn last_mut(&mut self) -> Option<&mut Reminder> {
        self.due.values_mut().next_back()
    }

    /// All, by when they are due.
    pub(super) fn all(&self) -> impl Iterator<Item = (u64, RoomId, Seq, &Reminder)> {
        self.due.iter().map(|(&(at_ms, room, seq), reminder)| (at_ms, room, seq, reminder))
    }

    /// Puts one back as it was; false if it can't be so.
    pub(super) fn restore(&mut self, key: (u64, RoomId, Seq), reminder: Reminder) -> bool {
        let fits =
            self.due.last_key_value().is_none_or(|(last, _)| *last < key) && self.due.len() < limits::REMINDERS_MAX;
        if fits {
            self.due.insert(key, reminder);
        }
        fits
    }
}
