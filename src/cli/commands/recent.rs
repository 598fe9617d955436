//! Tracks the messages recently shown in a room and their current state, so that later events and chat commands can
//! refer to them. Does no I/O.

use std::collections::VecDeque;

use super::backlog::{edit, replaces};
use super::render::{self, Style};
use crate::model::{Amendment, EventKind, Notice, RoomEvent};
use crate::types::Seq;

/// Maximum number of messages remembered.
const MESSAGES_MAX: usize = 200;
/// Maximum number of annotations per message; the oldest is dropped first.
const ANNOTATIONS_MAX: usize = 16;

/// A message with all later changes applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownMessage {
    pub item: RoomEvent<'static>,
    /// The sequence number of the original message, before any replacement.
    pub first: Seq,
    /// The sequence number that the message had when a reminder was set on it. It is needed to cancel the reminder.
    pub reminded: Option<Seq>,
    is_deleted: bool,
    /// Annotations such as `edited`, `taken by ann` or `+1 bob`.
    annotations: Vec<String>,
}

impl ShownMessage {
    #[must_use]
    pub fn text(&self) -> String {
        match &self.item.what {
            EventKind::Notice(notice) => notice.plain().to_string(),
            kind => kind.text().unwrap_or_default().to_string(),
        }
    }

    #[must_use]
    pub fn has_reaction(&self, emoji: &str, user: &str) -> bool {
        self.annotations.contains(&reaction(emoji, user))
    }

    /// Formats the message, followed by its annotations.
    #[must_use]
    pub fn line(&self, time: String, style: Style) -> String {
        let line = style.event_line(time, &self.item);
        if self.annotations.is_empty() {
            return line;
        }
        format!("{line}  {}", style.dim(&render::sanitize(&format!("[{}]", self.annotations.join(", ")))))
    }

    fn has_seq(&self, seq: Seq) -> bool {
        self.item.seq == seq || self.first == seq || self.reminded == Some(seq)
    }

    fn amend(&mut self, seq: Seq, user: &str, amendment: &Amendment<'_>) {
        let (annotation, is_on) = match amendment {
            Amendment::Text(text) => {
                edit(&mut self.item, user, text);
                ("edited".to_string(), user == self.item.user)
            }
            Amendment::Deleted => {
                (self.item, self.is_deleted) = (self.item.clone().redacted(), true);
                return self.annotations.clear();
            }
            Amendment::Reaction(emoji, is_on) => (reaction(emoji, user), *is_on),
            Amendment::Taken => (format!("taken by {user}"), true),
            Amendment::Released => (format!("released by {user}"), true),
            Amendment::Settled => (format!("settled by {user}"), true),
            Amendment::Reminder { .. } => {
                self.reminded = Some(seq);
                (format!("{user} set a reminder"), true)
            }
        };
        self.annotations.retain(|other| *other != annotation);
        self.annotations.extend(is_on.then_some(annotation));
        if self.annotations.len() > ANNOTATIONS_MAX {
            self.annotations.remove(0);
        }
    }
}

/// Recently shown messages, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShownMessages(VecDeque<ShownMessage>);

impl ShownMessages {
    /// Records the next event. If the event changes an earlier message that is still tracked, returns that message.
    pub fn record(&mut self, event: &RoomEvent<'static>) -> Option<&ShownMessage> {
        if let EventKind::Amended(seq, amendment) = &event.what {
            let message = self.0.iter_mut().rfind(|message| message.has_seq(*seq))?;
            message.amend(*seq, &event.user, amendment);
            return Some(message);
        }
        if !event.what.is_message() {
            return None;
        }
        // If history is being replayed, drop the tracked messages from this one on. They will be recorded again.
        while self.0.pop_back_if(|message| message.item.seq >= event.seq).is_some() {}
        // A replacement inherits the earlier message's annotations, unless it raises the priority. An escalated alert
        // counts as a new message.
        let replaced = self.0.iter().rposition(|message| replaces(event, &message.item));
        let replaced = replaced.and_then(|at| self.0.remove(at)).filter(|old| priority(event) <= priority(&old.item));
        let (first, reminded, annotations) =
            replaced.map_or((event.seq, None, Vec::new()), |old| (old.first, old.reminded, old.annotations));
        if self.0.len() == MESSAGES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(ShownMessage { item: event.clone(), first, reminded, is_deleted: false, annotations });
        self.0.back().filter(|_| first != event.seq)
    }

    /// Describes the message that an event changes. Must be called before [`ShownMessages::record`] records the event.
    #[must_use]
    pub fn describe_target(&self, event: &RoomEvent<'_>) -> String {
        let EventKind::Amended(seq, amendment) = &event.what else { return String::new() };
        match self.0.iter().rfind(|message| message.has_seq(*seq)) {
            // Do not repeat the text of a deleted message.
            Some(message) if **amendment == Amendment::Deleted => {
                format!("a message of {}", render::sanitize(&message.item.user))
            }
            Some(message) => format!("\"{}\"", render::excerpt(&message.text())),
            None => format!("message {seq}"),
        }
    }

    /// Returns the messages that contain `words`, newest first.
    pub fn matching(&self, words: &str) -> impl Iterator<Item = &ShownMessage> {
        let words = words.to_lowercase();
        self.0.iter().rev().filter(move |message| !message.is_deleted && message.text().to_lowercase().contains(&words))
    }
}

fn reaction(emoji: &str, user: &str) -> String {
    format!("{emoji} {user}")
}

fn priority(event: &RoomEvent<'_>) -> u8 {
    if let EventKind::Notice(notice) = &event.what { notice.priority } else { Notice::DEFAULT_PRIORITY }
}
