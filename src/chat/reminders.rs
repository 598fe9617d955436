//! Messages of which the room is reminded until somebody sees to them.

use std::collections::BTreeMap;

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

/// All of them, by the log age in milliseconds at which each is due.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reminders {
    due: BTreeMap<(u64, RoomId, Seq), Reminder>,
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
        Some((of, self.due.remove(&(at_ms, room, of))?))
    }

    pub(super) fn end_all(&mut self, room: RoomId) {
        self.due.retain(|(_, there, _), _| *there != room);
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
