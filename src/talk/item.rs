//! Room events: the entries of a room's history.

use std::borrow::Cow;

use super::{Amendment, Notice, Standing};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

/// An event at a position in a room. Live subscribers and readers of history receive identical events.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item<'a> {
    pub room: RoomId,
    pub position: Position,
    /// The message number in the room, or 0 if the event is not a message.
    pub seq: Seq,
    pub lamport: Lamport,
    /// The leader's clock, as Unix time in milliseconds.
    pub time_ms: u64,
    /// The session that caused the event, or 0 if none did. With `client_seq`, it lets a client recognize its own
    /// events.
    pub session: SessionId,
    /// The sequence number of the operation that caused the event.
    pub client_seq: ClientSeq,
    pub user: Cow<'a, str>,
    pub what: What<'a>,
}

impl Item<'_> {
    /// Converts the event to one that owns its strings.
    #[must_use]
    pub fn into_owned(self) -> Item<'static> {
        let Item { room, position, seq, lamport, time_ms, session, client_seq, user, what } = self;
        let own = |text: Cow<'_, str>| Cow::Owned(text.into_owned());
        let what = match what {
            What::Message(text) => What::Message(own(text)),
            What::Notice(notice) => What::Notice(notice.into_owned().into()),
            What::Created => What::Created,
            What::Joined => What::Joined,
            What::Left => What::Left,
            What::Topic(text) => What::Topic(own(text)),
            What::Renamed(name) => What::Renamed(own(name)),
            What::Placed(name, standing) => What::Placed(own(name), standing),
            What::Titled(name) => What::Titled(own(name)),
            What::Archived(is_archived) => What::Archived(is_archived),
            What::Amended(of, amendment) => What::Amended(of, amendment.into_owned().into()),
        };
        Item { room, position, seq, lamport, time_ms, session, client_seq, user: own(user), what }
    }

    /// Returns the number of the message that this event is or amends, or 0 if there is none.
    #[must_use]
    pub fn subject(&self) -> Seq {
        if let What::Amended(of, _) = self.what { of } else { self.seq }
    }

    /// Replaces the content with a placeholder, for a message that was deleted.
    #[must_use]
    pub fn withdrawn(mut self) -> Self {
        const DELETED: Cow<'_, str> = Cow::Borrowed("(deleted)");
        match &mut self.what {
            What::Amended(_, amendment) => match &mut **amendment {
                Amendment::Text(text) | Amendment::Reminder { text, .. } => *text = DELETED,
                Amendment::Deleted | Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled => {}
            },
            // Keep the key, so that clients still collapse all versions into one.
            What::Notice(notice) if !notice.key.is_empty() => {
                **notice = Notice { text: DELETED, key: std::mem::take(&mut notice.key), ..Notice::default() };
            }
            message => *message = What::Message(DELETED),
        }
        self
    }

    /// Returns the message id for clients that do not use positions: the Lamport time, which is unique among the
    /// cluster's messages, as twelve digits.
    #[must_use]
    pub fn id(&self) -> String {
        self.lamport.message_id()
    }
}

/// The kind and content of a room event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum What<'a> {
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
    Placed(Cow<'a, str>, Option<Standing>),
    /// The room was renamed.
    Titled(Cow<'a, str>),
    Archived(bool),
    /// The message with this number was amended.
    Amended(Seq, Box<Amendment<'a>>),
}

impl What<'_> {
    /// Returns the text of a message or edit.
    #[must_use]
    pub fn text(&self) -> Option<&str> {
        match self {
            What::Message(text) => Some(text),
            What::Notice(notice) => Some(&notice.text),
            What::Amended(_, amendment) => match &**amendment {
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
            What::Message(_) | What::Notice(_) => true,
            What::Created
            | What::Joined
            | What::Left
            | What::Topic(_)
            | What::Renamed(_)
            | What::Placed(..)
            | What::Titled(_)
            | What::Archived(_)
            | What::Amended(..) => false,
        }
    }
}
