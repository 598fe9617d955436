//! Reminders. A reminder periodically reposts a message in its room until a user takes responsibility for the message
//! or marks it as resolved.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::chat::env::{Owner, has_share};
use crate::limits;
use crate::model::ErrorCode;
use crate::types::{MessageRef, RoomId, Seq};

/// A reminder about one message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Reminder {
    /// The name of the user who set the reminder.
    pub user: String,
    /// The start of the message.
    pub text: String,
    pub every_ms: u64,
    /// The numbers of the latest messages that this reminder has posted. Taking one of these messages stops the
    /// reminder, just like taking the original.
    pub repeats: Vec<Seq>,
}

impl Reminder {
    pub(super) fn record_repeat(&mut self, seq: Seq) {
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
    /// The token that was used to set the reminder. `None` for a login key, because reminders continue after a logout.
    pub token: Option<KeyId>,
}

/// All reminders, ordered by due time. Due times are in milliseconds on the log's monotonic clock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reminders {
    due: BTreeMap<(u64, RoomId, Seq), Reminder>,
    /// The creator of each reminder, keyed by the original message. Maintained from feature level 6 on.
    pub(super) creators: BTreeMap<MessageRef, Creator>,
}

impl Reminders {
    /// Returns the reminder that is due next, with its due time.
    pub fn next(&self) -> Option<(u64, RoomId, Seq, &Reminder)> {
        self.due.first_key_value().map(|(&(at_ms, room, seq), reminder)| (at_ms, room, seq, reminder))
    }

    /// Returns the reminders that are due at `age_ms`, a timestamp on the log's monotonic clock.
    pub fn due(&self, age_ms: u64) -> impl Iterator<Item = (RoomId, Seq, &Reminder)> {
        let due = self.due.iter().take_while(move |((at_ms, ..), _)| *at_ms <= age_ms);
        due.map(|(&(_, room, seq), reminder)| (room, seq, reminder))
    }

    /// Schedules a reminder for one interval after `age_ms`. If the message already has a reminder, that reminder keeps
    /// its user and text and is rescheduled with the new interval.
    ///
    /// # Errors
    /// [`ErrorCode::RemindersFull`] if the table is full.
    pub(super) fn add(&mut self, age_ms: u64, message: MessageRef, reminder: Reminder) -> Result<(), ErrorCode> {
        // If the message already has a reminder or was posted by one, keep the original message and the list of repeats.
        let (seq, reminder) = match self.cancel(message.room, message.seq) {
            Some((original, earlier)) => (original, Reminder { every_ms: reminder.every_ms, ..earlier }),
            None => (message.seq, reminder),
        };
        if self.due.len() >= limits::REMINDERS_MAX {
            return Err(ErrorCode::RemindersFull);
        }
        self.due.insert((age_ms.saturating_add(reminder.every_ms), message.room, seq), reminder);
        Ok(())
    }

    /// Sets a reminder, subject to its creator's quota. If the message already has a reminder, `creator` takes it over.
    pub(super) fn set(
        &mut self,
        age_ms: u64,
        MessageRef { room, seq }: MessageRef,
        mut reminder: Reminder,
        creator: Creator,
    ) -> Result<(), ErrorCode> {
        // Taking over a reminder is subject to the quota too, because it frees quota for the previous creator.
        let others = || self.creators.iter().filter(|(message, _)| **message != room.at(seq));
        let own = others().filter(|(_, other)| other.owner == creator.owner).count();
        if !has_share(own, others().count(), limits::REMINDERS_MAX) {
            return Err(ErrorCode::RemindersFull);
        }
        let message = match self.cancel(room, seq) {
            Some((message, earlier)) => {
                reminder.repeats = earlier.repeats;
                if message != seq {
                    reminder.text = earlier.text;
                }
                message
            }
            None => seq,
        };
        self.creators.insert(room.at(message), creator);
        self.due.insert((age_ms.saturating_add(reminder.every_ms), room, message), reminder);
        Ok(())
    }

    pub(in crate::chat) fn count(&self) -> usize {
        self.due.len()
    }

    /// Updates a message's reminder to quote the start of `text`. A reminder is posted under its creator's name, so if
    /// a different user wrote the text, it is prefixed with that user's name.
    pub(super) fn set_text(&mut self, message: MessageRef, (user, owner): (&str, Owner), text: &str) {
        if let Some(creator) = self.creators.get(&message)
            && let Some((_, reminder)) = self.due.iter_mut().find(|((_, room, seq), _)| room.at(*seq) == message)
        {
            let is_own = creator.owner == owner && reminder.user == user;
            reminder.text = if is_own { String::new() } else { format!("{user}: ") };
            reminder.text +=
                &text[..text.floor_char_boundary(limits::REMINDER_BYTES_MAX.saturating_sub(reminder.text.len()))];
        }
    }

    /// Removes a message's reminder if it is due, so that the caller can reschedule it.
    pub(super) fn take_due(&mut self, age_ms: u64, room: RoomId, seq: Seq) -> Option<Reminder> {
        let key = self
            .due
            .keys()
            .find(|(at_ms, other_room, original)| *at_ms <= age_ms && (*other_room, *original) == (room, seq))
            .copied()?;
        self.due.remove(&key)
    }

    /// Cancels the reminder that is set on message `seq`, or that posted message `seq`. Returns the number of the
    /// original message and the reminder.
    pub(super) fn cancel(&mut self, room: RoomId, seq: Seq) -> Option<(Seq, Reminder)> {
        let (at_ms, _, original, _) = self.all().find(|(_, other_room, original, candidate)| {
            *other_room == room && (*original == seq || candidate.repeats.contains(&seq))
        })?;
        self.creators.remove(&room.at(original));
        Some((original, self.due.remove(&(at_ms, room, original))?))
    }

    /// Returns the message whose reminder posted message `seq`.
    pub(in crate::chat) fn original_of(&self, room: RoomId, seq: Seq) -> Option<Seq> {
        self.all()
            .find(|(_, other, _, reminder)| *other == room && reminder.repeats.contains(&seq))
            .map(|(.., original, _)| original)
    }

    pub(super) fn cancel_all(&mut self, room: RoomId) {
        self.due.retain(|(_, other_room, _), _| *other_room != room);
        self.creators.retain(|message, _| message.room != room);
    }

    /// Returns the reminder that is due last.
    pub(super) fn last_mut(&mut self) -> Option<&mut Reminder> {
        self.due.values_mut().next_back()
    }

    /// Returns all reminders, ordered by due time.
    pub(in crate::chat) fn all(&self) -> impl Iterator<Item = (u64, RoomId, Seq, &Reminder)> {
        self.due.iter().map(|(&(at_ms, room, seq), reminder)| (at_ms, room, seq, reminder))
    }

    /// Restores a reminder from a snapshot. Returns false if it is out of order or over the limit.
    pub(super) fn restore(&mut self, key: (u64, RoomId, Seq), reminder: Reminder) -> bool {
        let is_valid =
            self.due.last_key_value().is_none_or(|(last, _)| *last < key) && self.due.len() < limits::REMINDERS_MAX;
        if is_valid {
            self.due.insert(key, reminder);
        }
        is_valid
    }
}
