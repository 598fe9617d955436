//! What a room is to people: who may find it, what somebody is in it, and what becomes of what was said there.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::Name;

/// Who may find a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Privacy {
    #[default]
    Everybody,
    /// Whoever was invited. For others it isn't there.
    Members,
    /// The same, of people who talk among themselves: nobody comes or goes, and its name is theirs.
    Direct,
}

/// What somebody is in a room. The greater may do all that the smaller may.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Standing {
    /// May not come back.
    Banned,
    /// Reads, and may not write.
    Muted,
    Member,
    /// Sees to members and to what they say.
    Moderator,
    /// Sees to the room itself, too.
    Owner,
}

impl Standing {
    pub const ALL: [Standing; 5] =
        [Standing::Banned, Standing::Muted, Standing::Member, Standing::Moderator, Standing::Owner];

    /// As the programs show it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Standing::Banned => "banned",
            Standing::Muted => "muted",
            Standing::Member => "member",
            Standing::Moderator => "moderator",
            Standing::Owner => "owner",
        }
    }

    /// The standing of that name.
    #[must_use]
    pub fn named(name: &str) -> Option<Standing> {
        Standing::ALL.into_iter().find(|standing| standing.name().eq_ignore_ascii_case(name))
    }
}

/// What its owner changes of a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RoomChange {
    Name(Name),
    /// It can be read, and nothing more is said there.
    Archived(bool),
    /// It is no more, with all that was said there, and its place is free.
    Deleted,
}

/// What becomes of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Amendment<'a> {
    /// Its author, or a moderator, says it otherwise.
    Text(Cow<'a, str>),
    /// Nobody is shown it any more.
    Deleted,
    /// Somebody marks it with a sign, or takes the mark away.
    Reaction(Cow<'a, str>, bool),
    /// Somebody sees to it.
    Taken,
    /// It is done, or nobody needs to see to it.
    Settled,
    /// The room is reminded of it, so often, until somebody sees to it. With how it begins.
    Reminder { text: Cow<'a, str>, every_ms: u64 },
}

impl Amendment<'_> {
    /// The same, without copying.
    #[must_use]
    pub fn by_ref(&self) -> Amendment<'_> {
        match self {
            Amendment::Text(text) => Amendment::Text(text.as_ref().into()),
            Amendment::Deleted => Amendment::Deleted,
            Amendment::Reaction(sign, is_on) => Amendment::Reaction(sign.as_ref().into(), *is_on),
            Amendment::Taken => Amendment::Taken,
            Amendment::Settled => Amendment::Settled,
            Amendment::Reminder { text, every_ms } => {
                Amendment::Reminder { text: text.as_ref().into(), every_ms: *every_ms }
            }
        }
    }

    /// The same, with texts of its own.
    #[must_use]
    pub fn into_owned(self) -> Amendment<'static> {
        match self {
            Amendment::Text(text) => Amendment::Text(text.into_owned().into()),
            Amendment::Deleted => Amendment::Deleted,
            Amendment::Reaction(sign, is_on) => Amendment::Reaction(sign.into_owned().into(), is_on),
            Amendment::Taken => Amendment::Taken,
            Amendment::Settled => Amendment::Settled,
            Amendment::Reminder { text, every_ms } => Amendment::Reminder { text: text.into_owned().into(), every_ms },
        }
    }
}
