//! What somebody does in a session.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::{Amendment, Name, Notice, RoomChange, Standing, What};
use crate::types::{ClientSeq, FeatureLevel, Lamport, RoomId, Seq, SessionId};

/// A hash of an idempotency key and line number, as the client made it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DedupKey(pub [u8; 16]);

/// Replicated, applied once, and answered by an [`Outcome`](super::Outcome). A new act is a new variant here; the compiler then asks for its
/// feature level, its bytes, its check and its effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Act<'a> {
    /// Says something in a room. The same `dedup` of the same client key posts only once.
    Post {
        room: RoomId,
        text: Cow<'a, str>,
        dedup: Option<DedupKey>,
    },
    /// As `Post`, with more than text.
    Notify {
        room: RoomId,
        notice: Box<Notice<'a>>,
        dedup: Option<DedupKey>,
    },
    /// Makes a room. With `or_find`, a room of that name that exists is the outcome, not an error.
    Create {
        room: Name,
        or_find: bool,
    },
    /// Becomes a member of a room.
    Join {
        room: Name,
    },
    Leave {
        room: RoomId,
    },
    /// Sets a room's topic, which may be empty.
    Topic {
        room: RoomId,
        text: Cow<'a, str>,
    },
    /// Takes another name for the session.
    Rename {
        name: Name,
    },
    /// Ends the session: its memberships end, and its name is free unless another session of the key holds it.
    Close,
    /// Makes a private room for these people and whoever makes it. Without a name it is that in which they talk among themselves, which is made
    /// once.
    Gather {
        name: Option<Name>,
        people: Vec<Name>,
    },
    /// Says what somebody is in a room from now on; `None`: nothing.
    Place {
        room: RoomId,
        person: Name,
        standing: Option<Standing>,
    },
    Change {
        room: RoomId,
        change: RoomChange,
    },
    /// Says what becomes of the message of that number.
    Amend {
        room: RoomId,
        seq: Seq,
        amendment: Amendment<'a>,
    },
}

impl Act<'_> {
    /// The feature level from which on every server of the cluster can apply it.
    #[must_use]
    pub fn level(&self) -> FeatureLevel {
        match self {
            Act::Post { .. }
            | Act::Create { .. }
            | Act::Join { .. }
            | Act::Leave { .. }
            | Act::Topic { .. }
            | Act::Rename { .. }
            | Act::Close => FeatureLevel::RELEASED,
            Act::Notify { .. } => FeatureLevel(4),
            Act::Gather { .. } | Act::Place { .. } | Act::Change { .. } | Act::Amend { .. } => FeatureLevel(5),
        }
    }

    /// The text of the message that it posts, if it posts one.
    #[must_use]
    pub fn said(&self) -> Option<&str> {
        match self {
            Act::Post { text, .. } => Some(text),
            Act::Notify { notice, .. } => Some(&notice.text),
            _ => None,
        }
    }

    /// What the items say that it makes, if it makes any. Whether it makes any, and where, only applying tells.
    #[must_use]
    pub fn what(&self) -> What<'_> {
        match self {
            Act::Post { text, .. } => What::Message(text.as_ref().into()),
            Act::Notify { notice, .. } => What::Notice(notice.by_ref().into()),
            Act::Create { .. } => What::Created,
            Act::Join { .. } => What::Joined,
            Act::Leave { .. } | Act::Close => What::Left,
            Act::Topic { text, .. } => What::Topic(text.as_ref().into()),
            Act::Rename { name } => What::Renamed(name.shown.as_ref().into()),
            Act::Gather { .. } => What::Created,
            Act::Place { person, standing, .. } => What::Placed(person.shown.as_ref().into(), *standing),
            Act::Change { change: RoomChange::Name(name), .. } => What::Titled(name.shown.as_ref().into()),
            Act::Change { change: RoomChange::Archived(is_archived), .. } => What::Archived(*is_archived),
            // Nobody is left to be told.
            Act::Change { change: RoomChange::Deleted, .. } => What::Archived(true),
            Act::Amend { seq, amendment, .. } => What::Amended(*seq, amendment.by_ref().into()),
        }
    }
}

/// The place of an act in its session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Head {
    pub session: SessionId,
    /// Apply takes only the one after the last.
    pub seq: ClientSeq,
    /// The lowest number whose outcome the client doesn't know yet; outcomes below it are forgotten.
    pub unacknowledged: ClientSeq,
    /// The highest Lamport timestamp that the client has seen.
    pub lamport: Lamport,
}

/// An act with its place in the session and the name under which it was sent, so that a log entry can be read without the state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Numbered<'a> {
    pub head: Head,
    pub user: Cow<'a, str>,
    pub act: Act<'a>,
}
