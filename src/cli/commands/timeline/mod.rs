//! Folds a room's events into its messages and their current state. Does no I/O.
//!
//! The web UI follows the same rules, and both pass the cases in `tests/cases/timeline.json`.

use std::collections::VecDeque;

use super::render::{self, Style};
use crate::limits;
use crate::model::messages::replacement::names;
pub use crate::model::messages::replacement::replaces;
use crate::model::{Amendment, EventKind, Identities, MARKED_DONE_TAG, MessagePage, RoomEvent, Slot};
use crate::types::{Lamport, Position, Seq};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The message is not an alert.
    Ordinary,
    Firing,
    /// A user marked the message as done.
    Done,
    /// A user marked the alert as done, but its source has reported it as firing since.
    Disputed,
    Resolved,
}

/// A message with all later changes applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The latest version.
    pub item: RoomEvent<'static>,
    /// The sequence number of the original message, before any replacement.
    pub first: Seq,
    /// The sequence number that the message had when a reminder was set on it. It is needed to cancel the reminder.
    pub reminded: Option<Seq>,
    /// The replacement key of the first version.
    key: String,
    identity: Option<Slot>,
    /// The number and id of each version, oldest first.
    versions: Vec<(Seq, Lamport)>,
    state: State,
    /// Whether any version was firing. An ordinary message can also be marked as done.
    is_alert: bool,
    /// Whether the server has said that the latest version resolves an alert.
    resolves: bool,
    /// The event that has ended the alert by archiving its room.
    ended_at: Option<Position>,
    /// The user who has taken the message or marked it as done.
    assignee: Option<String>,
    /// The last user to edit the latest version.
    editor: Option<String>,
    /// The last user to set a reminder.
    reminded_by: Option<String>,
    is_deleted: bool,
    is_pinned: bool,
    /// Describes the message that this one replies to. Empty if it is not a reply.
    parent: String,
    /// Pairs of a reaction and its user, oldest first.
    reactions: Vec<(String, String)>,
}

impl Message {
    pub(super) fn new(event: &RoomEvent<'static>) -> Message {
        let mut message = Message {
            item: event.clone(),
            first: event.seq,
            reminded: None,
            key: event.key().to_string(),
            identity: event.identity(None),
            versions: Vec::new(),
            state: State::Ordinary,
            is_alert: false,
            resolves: false,
            ended_at: None,
            assignee: None,
            editor: None,
            reminded_by: None,
            is_deleted: false,
            is_pinned: false,
            parent: String::new(),
            reactions: Vec::new(),
        };
        message.add_version(event);
        message
    }

    #[must_use]
    pub fn text(&self) -> String {
        match &self.attributed().what {
            EventKind::Notice(notice) => notice.plain(),
            EventKind::File(message) => message.text_form().plain(),
            kind => kind.text().unwrap_or_default().to_string(),
        }
    }

    #[must_use]
    pub fn has_reaction(&self, emoji: &str, user: &str) -> bool {
        self.reactions.iter().any(|(other, by)| other == emoji && by == user)
    }

    /// Formats the message, followed by annotations such as `edited`, `taken by ann` or `+1 bob`.
    #[must_use]
    pub fn line(&self, time: String, style: Style) -> String {
        let line = style.interactive_line(time, &self.attributed(), &self.parent);
        let mut notes = Vec::new();
        notes.extend((self.editor.as_deref() == Some(&*self.item.user)).then(|| "edited".to_string()));
        notes.extend(self.assignee.as_ref().map(|user| match self.state {
            State::Done | State::Disputed => format!("done by {user}"),
            State::Ordinary | State::Firing | State::Resolved => format!("taken by {user}"),
        }));
        notes.extend((self.state == State::Resolved).then(|| "resolved".to_string()));
        notes.extend(self.ended_at.map(|_| "ended by archiving".to_string()));
        notes.extend(self.is_pinned.then(|| "pinned".to_string()));
        notes.extend(self.reminded_by.as_ref().map(|user| format!("{user} set a reminder")));
        notes.extend(self.reactions.iter().map(|(emoji, user)| format!("{emoji} {user}")));
        if notes.is_empty() {
            return line;
        }
        format!("{line}  {}", style.dim(&render::sanitize(&format!("[{}]", notes.join(", ")))))
    }

    /// Returns the latest version, with the name of its editor if that is not the author.
    fn attributed(&self) -> RoomEvent<'static> {
        let mut event = self.item.clone();
        if let (Some(editor), Some(text)) = (&self.editor, self.item.what.text()) {
            edit(&mut event, editor, text);
        }
        event
    }

    /// Describes the message that this one replies to by its current text, if it is among `messages`.
    fn quote_parent(&mut self, messages: &Timeline) {
        self.parent = messages.describe_target(&self.item);
    }

    fn has_seq(&self, seq: Seq) -> bool {
        self.reminded == Some(seq) || self.versions.iter().any(|(version, _)| *version == seq)
    }

    fn is_named_by(&self, later: &RoomEvent<'_>) -> bool {
        let ids = self.versions.iter().map(|(_, id)| *id);
        names(later, &self.item.user, &[&self.key, self.item.key()], ids)
    }

    /// Returns whether `later`, which names this message, is a version of it rather than a new message.
    fn is_continued_by(&self, later: &RoomEvent<'_>) -> bool {
        let is_closed = matches!(self.state, State::Done | State::Disputed | State::Resolved)
            || self.resolves
            || self.item.is_resolution();
        let fires = later.what.notice().is_some_and(|notice| notice.is_firing() && !notice.has_tag(MARKED_DONE_TAG));
        !(self.is_deleted || is_closed && fires)
    }

    fn add_version(&mut self, event: &RoomEvent<'static>) {
        self.state = match event.what.notice().filter(|notice| notice.is_firing()) {
            Some(notice) if notice.has_tag(MARKED_DONE_TAG) => State::Disputed,
            Some(_) => State::Firing,
            None if self.is_alert => State::Resolved,
            None => self.state,
        };
        self.is_alert |= matches!(self.state, State::Firing | State::Disputed);
        (self.item, self.editor, self.ended_at) = (event.clone(), None, None);
        if self.versions.len() == limits::CLIENT_TIMELINE_VERSIONS_MAX {
            // Keep the first version, which identifies the message.
            self.versions.remove(1);
        }
        self.versions.push((event.seq, event.lamport));
    }

    fn amend(&mut self, seq: Seq, user: &str, amendment: &Amendment<'_>) {
        match amendment {
            _ if self.is_deleted => {}
            Amendment::Text(text) => {
                self.item.what.set_text(text.to_string());
                self.editor = Some(user.to_string());
            }
            Amendment::Deleted => {
                (self.item, self.is_deleted, self.state) = (self.item.clone().redacted(), true, State::Ordinary);
                (self.assignee, self.editor, self.reminded_by, self.reactions, self.is_pinned) = Default::default();
                self.ended_at = None;
            }
            Amendment::Reaction(emoji, is_on) => {
                self.reactions.retain(|(other, by)| other != emoji || by != user);
                self.reactions.extend(is_on.then(|| (emoji.to_string(), user.to_string())));
                if self.reactions.len() > limits::CLIENT_TIMELINE_REACTIONS_MAX {
                    self.reactions.remove(0);
                }
            }
            // The server no longer lists a closed alert, so it ignores these too.
            Amendment::Taken | Amendment::Released | Amendment::Settled
                if self.is_alert && matches!(self.state, State::Done | State::Resolved) => {}
            Amendment::Taken | Amendment::Released => {
                self.assignee = (*amendment == Amendment::Taken).then(|| user.to_string());
                self.state = if self.is_alert { State::Firing } else { State::Ordinary };
            }
            Amendment::Reopened if self.state == State::Resolved => {}
            Amendment::Reopened => (self.state, self.assignee, self.ended_at) = (State::Firing, None, None),
            Amendment::Pinned(is_on) => self.is_pinned = *is_on,
            Amendment::Settled => (self.state, self.assignee) = (State::Done, Some(user.to_string())),
            Amendment::Reminder { .. } => (self.reminded, self.reminded_by) = (Some(seq), Some(user.to_string())),
        }
    }
}

/// A room's recent messages, in the order of their latest versions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    messages: VecDeque<Message>,
    pub(crate) identities: Identities,
}

impl Timeline {
    /// Records the next event. If the event changes an earlier message that is still tracked, returns that message.
    pub fn record(&mut self, event: &RoomEvent<'static>) -> Option<&Message> {
        self.record_within(event, limits::CLIENT_TIMELINE_MESSAGES_MAX)
    }

    /// Returns the messages of a page of history, without the deleted ones.
    pub(crate) fn fold(page: &MessagePage) -> Vec<Message> {
        let mut timeline = Timeline { identities: page.identities.clone(), ..Timeline::default() };
        for event in &page.events {
            timeline.record_within(event, usize::MAX);
        }
        let mut messages: Vec<Message> =
            timeline.messages.iter().filter(|message| !message.is_deleted).cloned().collect();
        messages.iter_mut().for_each(|message| message.quote_parent(&timeline));
        messages
    }

    /// Tracks the latest of these messages.
    pub(crate) fn of(mut messages: Vec<Message>) -> Timeline {
        let latest = messages.split_off(messages.len().saturating_sub(limits::CLIENT_TIMELINE_MESSAGES_MAX));
        Timeline { messages: latest.into(), ..Timeline::default() }
    }

    /// Also tracks a message that was shown by itself, such as a pin. If the timeline is full, the oldest one goes.
    pub(crate) fn include(&mut self, event: &RoomEvent<'static>) {
        if self.contains(event.seq) {
            return;
        }
        if self.messages.len() == limits::CLIENT_TIMELINE_MESSAGES_MAX {
            self.messages.pop_front();
        }
        self.messages
            .insert(self.messages.partition_point(|message| message.item.seq < event.seq), Message::new(event));
    }

    pub(crate) fn contains(&self, seq: Seq) -> bool {
        self.messages.iter().any(|message| message.has_seq(seq))
    }

    /// Returns the messages that a deletion has hidden: every occurrence of an alert.
    pub(crate) fn deleted_by(&self, event: &RoomEvent<'_>) -> impl Iterator<Item = &Message> {
        let identity = self.identities.of(event).filter(|_| !event.what.is_message());
        self.messages.iter().filter(move |it| identity.is_some() && it.identity == identity && it.is_deleted)
    }

    /// Returns the alerts that an event has ended by archiving their room.
    pub(crate) fn ended_by(&self, event: &RoomEvent<'_>) -> impl Iterator<Item = &Message> {
        let position = event.position;
        self.messages.iter().filter(move |message| message.ended_at == Some(position))
    }

    fn record_within(&mut self, event: &RoomEvent<'static>, capacity: usize) -> Option<&Message> {
        let identity = self.identities.of(event);
        if let EventKind::Amended(seq, amendment) = &event.what {
            // A deletion has an identity, because it hides every occurrence, also if its own version has expired.
            let is_covered =
                |message: &Message| identity.is_some() && message.identity == identity && !message.is_deleted;
            let at = self
                .messages
                .iter()
                .rposition(|message| message.has_seq(*seq))
                .or_else(|| self.messages.iter().rposition(is_covered))?;
            self.messages.iter_mut().filter(|it| is_covered(it)).for_each(|it| it.amend(*seq, &event.user, amendment));
            let message = self.messages.get_mut(at)?;
            message.amend(*seq, &event.user, amendment);
            return Some(message);
        }
        if let EventKind::Archived(true) = event.what {
            // If history is being replayed, later alerts are tracked already.
            let earlier = self.messages.iter_mut().filter(|message| message.item.position < event.position);
            for alert in earlier.filter(|message| matches!(message.state, State::Firing | State::Disputed)) {
                alert.ended_at.get_or_insert(event.position);
            }
        }
        if !event.what.is_message() {
            return None;
        }
        // If history is being replayed, drop the tracked messages from this one on. They will be recorded again.
        while self.messages.pop_back_if(|message| message.item.seq >= event.seq).is_some() {}
        let (parent, resolves) = (self.describe_target(event), self.identities.resolves(event));
        if let Some(mut message) = self.replaced_by(event).and_then(|at| self.messages.remove(at)) {
            (message.parent, message.identity, message.resolves) = (parent, identity.or(message.identity), resolves);
            message.add_version(event);
            self.messages.push_back(message);
            return self.messages.back();
        }
        if self.messages.len() == capacity {
            self.messages.pop_front();
        }
        self.messages.push_back(Message { parent, identity, resolves, ..Message::new(event) });
        None
    }

    /// Returns the index of the message of which `event` is a new version.
    fn replaced_by(&self, event: &RoomEvent<'_>) -> Option<usize> {
        let by_identity = self
            .identities
            .of(event)
            .and_then(|it| self.messages.iter().rposition(|message| message.identity == Some(it)));
        let at = by_identity.or_else(|| self.messages.iter().rposition(|message| message.is_named_by(event)))?;
        self.messages.get(at)?.is_continued_by(event).then_some(at)
    }

    /// Returns whether an event only repeats a resolution, as the second server of an HA pair does. Must be called
    /// before [`Timeline::record`] records the event.
    pub(crate) fn repeats_resolution(&self, event: &RoomEvent<'_>) -> bool {
        let earlier = self.replaced_by(event).and_then(|at| self.messages.get(at));
        earlier.is_some_and(|earlier| {
            let is_tagged = event.is_resolution();
            let is_resolved = earlier.state == State::Resolved || is_tagged;
            is_resolved && earlier.item.seq < event.seq && earlier.item.what == event.what
        })
    }

    /// Returns the user from whom an event takes over a message. Must be called before [`Timeline::record`] records the
    /// event.
    pub(crate) fn taken_from(&self, event: &RoomEvent<'_>) -> Option<&str> {
        let EventKind::Amended(seq, amendment) = &event.what else { return None };
        let message = self.messages.iter().rfind(|message| message.has_seq(*seq))?;
        let is_takeover = **amendment == Amendment::Taken && matches!(message.state, State::Ordinary | State::Firing);
        message.assignee.as_deref().filter(|user| is_takeover && *user != event.user)
    }

    /// Describes the message that an event changes or replies to. Must be called before [`Timeline::record`] records
    /// the event.
    #[must_use]
    pub fn describe_target(&self, event: &RoomEvent<'_>) -> String {
        let (seq, is_deletion) = match (&event.what, event.reply_to()) {
            (EventKind::Amended(seq, amendment), _) => (*seq, **amendment == Amendment::Deleted),
            (_, Some(parent)) => (parent, false),
            _ => return String::new(),
        };
        match self.messages.iter().rfind(|message| message.has_seq(seq)) {
            // Do not repeat the text of a deleted message.
            Some(message) if is_deletion => {
                format!("a message of {}", render::sanitize(&message.item.user))
            }
            Some(message) => format!("\"{}\"", render::excerpt(&message.text())),
            None => format!("message {seq}"),
        }
    }

    /// Returns the messages that contain `words`, newest first.
    pub fn matching(&self, words: &str) -> impl Iterator<Item = &Message> {
        let words = words.to_lowercase();
        self.messages
            .iter()
            .rev()
            .filter(move |message| !message.is_deleted && message.text().to_lowercase().contains(&words))
    }
}

/// Replaces a message's text. If the editor is not the author, the editor's name is appended so that readers do not
/// attribute the new text to the author.
pub fn edit(message: &mut RoomEvent, editor: &str, text: &str) {
    message.what.set_text(if editor == message.user {
        text.to_string()
    } else {
        format!("{text} (edited by {editor})")
    });
}

pub(crate) mod backlog;
#[cfg(test)]
mod tests;
