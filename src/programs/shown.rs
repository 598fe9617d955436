//! A room's recently shown messages with their current state, which later events and chat commands refer to. Does no
//! I/O.

use std::collections::VecDeque;

use super::past::{edit, replaces};
use super::render::{self, Style};
use crate::talk::{Amendment, Item, Notice, What};
use crate::types::Seq;

/// Maximum number of messages remembered.
const MESSAGES_MAX: usize = 200;
/// Maximum number of annotations per message; the oldest is dropped first.
const MARKS_MAX: usize = 16;

/// A message with all later changes applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownMessage {
    pub item: Item<'static>,
    /// The sequence number under which it was first shown, before any replacement.
    pub first: Seq,
    /// Its sequence number when a reminder was set, which is needed to end the reminder.
    pub reminded: Option<Seq>,
    is_deleted: bool,
    /// Annotations such as `edited`, `taken by ann` or `+1 bob`.
    marks: Vec<String>,
}

impl ShownMessage {
    #[must_use]
    pub fn text(&self) -> String {
        match &self.item.what {
            What::Notice(notice) => notice.plain().to_string(),
            what => what.text().unwrap_or_default().to_string(),
        }
    }

    #[must_use]
    pub fn has_reaction(&self, sign: &str, user: &str) -> bool {
        self.marks.contains(&reaction(sign, user))
    }

    /// Formats the message, followed by its annotations.
    #[must_use]
    pub fn line(&self, time: String, style: Style) -> String {
        let line = style.item(time, &self.item);
        if self.marks.is_empty() {
            return line;
        }
        format!("{line}  {}", style.faint(&render::clean(&format!("[{}]", self.marks.join(", ")))))
    }

    fn has_number(&self, seq: Seq) -> bool {
        self.item.seq == seq || self.first == seq || self.reminded == Some(seq)
    }

    fn amend(&mut self, seq: Seq, user: &str, amendment: &Amendment<'_>) {
        let (mark, is_on) = match amendment {
            Amendment::Text(text) => {
                edit(&mut self.item, user, text);
                ("edited".to_string(), user == self.item.user)
            }
            Amendment::Deleted => {
                (self.item, self.is_deleted) = (self.item.clone().withdrawn(), true);
                return self.marks.clear();
            }
            Amendment::Reaction(sign, is_on) => (reaction(sign, user), *is_on),
            Amendment::Taken => (format!("taken by {user}"), true),
            Amendment::Settled => (format!("settled by {user}"), true),
            Amendment::Reminder { .. } => {
                self.reminded = Some(seq);
                (format!("{user} set a reminder"), true)
            }
        };
        self.marks.retain(|other| *other != mark);
        self.marks.extend(is_on.then_some(mark));
        if self.marks.len() > MARKS_MAX {
            self.marks.remove(0);
        }
    }
}

/// Recently shown messages, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShownMessages(VecDeque<ShownMessage>);

impl ShownMessages {
    /// Records the next event. Returns the earlier message that it changes, if that is remembered.
    pub fn take(&mut self, item: &Item<'static>) -> Option<&ShownMessage> {
        if let What::Amended(seq, amendment) = &item.what {
            let message = self.0.iter_mut().rfind(|message| message.has_number(*seq))?;
            message.amend(*seq, &item.user, amendment);
            return Some(message);
        }
        if !item.what.is_message() {
            return None;
        }
        // History is being replayed from this message on.
        while self.0.pop_back_if(|message| message.item.seq >= item.seq).is_some() {}
        // An alert whose priority rises counts as new, so it loses its annotations.
        let replaced = self.0.iter().rposition(|message| replaces(item, &message.item));
        let replaced = replaced.and_then(|at| self.0.remove(at)).filter(|old| priority(item) <= priority(&old.item));
        let (first, reminded, marks) =
            replaced.map_or((item.seq, None, Vec::new()), |old| (old.first, old.reminded, old.marks));
        if self.0.len() == MESSAGES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(ShownMessage { item: item.clone(), first, reminded, is_deleted: false, marks });
        self.0.back().filter(|_| first != item.seq)
    }

    /// Describes the message that an event changes. Must be called before [`ShownMessages::take`] records the event.
    #[must_use]
    pub fn about(&self, item: &Item<'_>) -> String {
        let What::Amended(seq, amendment) = &item.what else { return String::new() };
        match self.0.iter().rfind(|message| message.has_number(*seq)) {
            // Do not repeat the text of a deleted message.
            Some(message) if **amendment == Amendment::Deleted => {
                format!("a message of {}", render::clean(&message.item.user))
            }
            Some(message) => format!("\"{}\"", render::beginning(&message.text())),
            None => format!("message {seq}"),
        }
    }

    /// Returns the messages that contain `words`, newest first.
    pub fn with(&self, words: &str) -> impl Iterator<Item = &ShownMessage> {
        let words = words.to_lowercase();
        self.0.iter().rev().filter(move |message| !message.is_deleted && message.text().to_lowercase().contains(&words))
    }
}

fn reaction(sign: &str, user: &str) -> String {
    format!("{sign} {user}")
}

fn priority(item: &Item<'_>) -> u8 {
    if let What::Notice(notice) = &item.what { notice.priority } else { Notice::ORDINARY }
}
