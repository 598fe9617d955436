//! What stands in a room.

use std::borrow::Cow;

use super::{Amendment, Notice, Standing};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};

/// What stands in a room at a position. Live readers and readers of old history get the same.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item<'a> {
    pub room: RoomId,
    pub position: Position,
    /// Its number among the messages; 0 if it isn't one.
    pub seq: Seq,
    pub lamport: Lamport,
    /// The leader's clock, in milliseconds since 1970.
    pub time_ms: u64,
    /// The session that made it, 0 if none did: with the next field, that by which a client knows its own.
    pub session: SessionId,
    /// The number of the act that made it.
    pub client_seq: ClientSeq,
    pub user: Cow<'a, str>,
    pub what: What<'a>,
}

impl Item<'_> {
    /// The same, with texts of its own.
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

    /// The number of the message that it is or amends; 0 if there is none.
    #[must_use]
    pub fn subject(&self) -> Seq {
        if let What::Amended(of, _) = self.what { of } else { self.seq }
    }

    /// The same without the words of its message, which was deleted.
    #[must_use]
    pub fn withdrawn(mut self) -> Self {
        const DELETED: Cow<'_, str> = Cow::Borrowed("(deleted)");
        match &mut self.what {
            What::Amended(_, amendment) => match &mut **amendment {
                Amendment::Text(text) | Amendment::Reminder { text, .. } => *text = DELETED,
                Amendment::Deleted | Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled => {}
            },
            // The key stays, so that clients still fold all versions into one.
            What::Notice(notice) if !notice.key.is_empty() => {
                **notice = Notice { text: DELETED, key: std::mem::take(&mut notice.key), ..Notice::default() };
            }
            message => *message = What::Message(DELETED),
        }
        self
    }

    /// By what others call it who know no positions: its Lamport time, which no other message of the cluster has, in twelve characters.
    #[must_use]
    pub fn id(&self) -> String {
        self.lamport.message_id()
    }
}

/// What happened in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum What<'a> {
    Message(Cow<'a, str>),
    /// A message with more than its text.
    Notice(Box<Notice<'a>>),
    /// The room was made.
    Created,
    Joined,
    /// The user left, closed the session, or vanished.
    Left,
    Topic(Cow<'a, str>),
    Renamed(Cow<'a, str>),
    /// Somebody else is that in the room from now on, or nothing.
    Placed(Cow<'a, str>, Option<Standing>),
    /// The room has another name.
    Titled(Cow<'a, str>),
    Archived(bool),
    /// What became of the message of that number.
    Amended(Seq, Box<Amendment<'a>>),
}

impl What<'_> {
    /// The text of a message, or of its edit.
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

    /// Whether it is something that was said, and counts among the messages.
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
