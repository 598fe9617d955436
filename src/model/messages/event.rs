//! Room events: the entries of a room's history.

use std::borrow::Cow;

use crate::model::{Amendment, FileMessage, Notice, RoomRole};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

/// An event in a room's history. Clients receive identical events whether they follow the room live or read its history
/// later.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RoomEvent<'a> {
    pub room: RoomId,
    pub position: Position,
    /// The message number in the room, or 0 if the event is not a message.
    pub seq: Seq,
    pub lamport: Lamport,
    /// The leader's clock, as Unix time in milliseconds.
    pub time_ms: u64,
    /// The session that caused the event, or 0 if it was not caused by a session. Together with `client_seq`, this lets
    /// a client recognize its own events.
    pub session: SessionId,
    /// The sequence number of the operation that caused the event.
    pub client_seq: ClientSeq,
    pub user: Cow<'a, str>,
    pub what: EventKind<'a>,
}

impl RoomEvent<'_> {
    /// Converts the event to one that owns its strings.
    #[must_use]
    pub fn into_owned(self) -> RoomEvent<'static> {
        let RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user, what: kind } = self;
        let to_owned = |text: Cow<'_, str>| Cow::Owned(text.into_owned());
        let kind = match kind {
            EventKind::Message(text) => EventKind::Message(to_owned(text)),
            EventKind::Notice(notice) => EventKind::Notice(notice.into_owned().into()),
            EventKind::File(message) => EventKind::File(message.into_owned().into()),
            EventKind::Created => EventKind::Created,
            EventKind::Joined => EventKind::Joined,
            EventKind::Left => EventKind::Left,
            EventKind::Topic(text) => EventKind::Topic(to_owned(text)),
            EventKind::Renamed(name) => EventKind::Renamed(to_owned(name)),
            EventKind::Placed(name, role) => EventKind::Placed(to_owned(name), role),
            EventKind::Titled(name) => EventKind::Titled(to_owned(name)),
            EventKind::Archived(is_archived) => EventKind::Archived(is_archived),
            EventKind::Amended(target, amendment) => EventKind::Amended(target, amendment.into_owned().into()),
        };
        RoomEvent { room, position, seq, lamport, time_ms, session, client_seq, user: to_owned(user), what: kind }
    }

    /// Returns the event's own message number or, for an amendment, the number of the amended message. Returns 0 for
    /// other events.
    #[must_use]
    pub fn subject(&self) -> Seq {
        if let EventKind::Amended(target, _) = self.what { target } else { self.seq }
    }

    /// Returns the replacement key, which is empty if there is none.
    pub(crate) fn key(&self) -> &str {
        self.what.notice().map_or("", |notice| &notice.key)
    }

    /// Returns an upper bound of the event's size in a native frame, in bytes.
    pub(crate) fn size_bound(&self) -> usize {
        const NUMBERS: usize = 96;
        const FILE_DETAILS: usize = 1024;
        let content = match &self.what {
            EventKind::Notice(notice) => notice.len(),
            // The name is sent twice as text, and twice in a URL.
            EventKind::File(message) => message.notice.len() + 8 * message.attachment.name.len() + FILE_DETAILS,
            EventKind::Message(text)
            | EventKind::Topic(text)
            | EventKind::Renamed(text)
            | EventKind::Placed(text, _)
            | EventKind::Titled(text) => text.len(),
            EventKind::Amended(_, amendment) => match &**amendment {
                Amendment::Text(text) | Amendment::Reaction(text, _) | Amendment::Reminder { text, .. } => text.len(),
                _ => 0,
            },
            EventKind::Created | EventKind::Joined | EventKind::Left | EventKind::Archived(_) => 0,
        };
        NUMBERS + self.user.len() + content
    }

    /// Replaces the content with a placeholder, for a message that was deleted.
    #[must_use]
    pub fn redacted(mut self) -> Self {
        const DELETED: Cow<'_, str> = Cow::Borrowed("(deleted)");
        match &mut self.what {
            EventKind::Amended(_, amendment) => match &mut **amendment {
                Amendment::Text(text) | Amendment::Reminder { text, .. } => *text = DELETED,
                Amendment::Deleted
                | Amendment::Reaction(..)
                | Amendment::Taken
                | Amendment::Settled
                | Amendment::Released
                | Amendment::Reopened
                | Amendment::Pinned(_) => {}
            },
            // Keep the replacement key, so that clients still collapse all versions of the message into one.
            EventKind::Notice(notice) if !notice.key.is_empty() => {
                **notice = Notice { text: DELETED, key: std::mem::take(&mut notice.key), ..Notice::default() };
            }
            EventKind::File(message) if !message.notice.key.is_empty() => {
                let key = std::mem::take(&mut message.notice.key);
                self.what = EventKind::Notice(Notice { text: DELETED, key, ..Notice::default() }.into());
            }
            message => *message = EventKind::Message(DELETED),
        }
        self
    }

    /// Returns the message id, for clients that do not use positions. The id is the Lamport time formatted as twelve
    /// digits, and is unique among the cluster's messages.
    #[must_use]
    pub fn id(&self) -> String {
        self.lamport.message_id()
    }
}

/// The kind and content of a room event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum EventKind<'a> {
    Message(Cow<'a, str>),
    /// A structured message.
    Notice(Box<Notice<'a>>),
    /// The room was created.
    Created,
    Joined,
    /// The user left the room, closed the session or timed out.
    Left,
    Topic(Cow<'a, str>),
    Renamed(Cow<'a, str>),
    /// The named user's role in the room was set, or removed if `None`.
    Placed(Cow<'a, str>, Option<RoomRole>),
    /// The room was renamed.
    Titled(Cow<'a, str>),
    Archived(bool),
    /// The message with this number was amended, for example edited, deleted or reacted to.
    Amended(Seq, Box<Amendment<'a>>),
    /// A message with a file.
    File(Box<FileMessage<'a>>),
}

impl<'a> EventKind<'a> {
    /// Returns what the author wrote in a notice or in a message with a file.
    pub(crate) fn notice(&self) -> Option<&Notice<'a>> {
        match self {
            EventKind::Notice(notice) => Some(notice),
            EventKind::File(message) => Some(&message.notice),
            _ => None,
        }
    }

    pub(crate) fn notice_mut(&mut self) -> Option<&mut Notice<'a>> {
        match self {
            EventKind::Notice(notice) => Some(notice),
            EventKind::File(message) => Some(&mut message.notice),
            _ => None,
        }
    }

    /// Returns the text of a message or edit.
    #[must_use]
    pub fn text(&self) -> Option<&str> {
        match self {
            EventKind::Message(text) => Some(text),
            EventKind::Notice(notice) => Some(&notice.text),
            EventKind::File(message) => Some(&message.notice.text),
            EventKind::Amended(_, amendment) => match &**amendment {
                Amendment::Text(text) => Some(text),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns whether the event is a message, and therefore has a message number.
    #[must_use]
    pub fn is_message(&self) -> bool {
        match self {
            EventKind::Message(_) | EventKind::Notice(_) | EventKind::File(_) => true,
            EventKind::Created
            | EventKind::Joined
            | EventKind::Left
            | EventKind::Topic(_)
            | EventKind::Renamed(_)
            | EventKind::Placed(..)
            | EventKind::Titled(_)
            | EventKind::Archived(_)
            | EventKind::Amended(..) => false,
        }
    }
}
