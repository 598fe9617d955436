//! Room visibility, member roles, and changes to rooms and messages.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::model::Name;

/// Separates the users in the name of a direct conversation. Other room names contain no spaces.
pub(crate) const DIRECT_SEPARATOR: &str = " & ";

pub(crate) fn is_direct_name(name: &str) -> bool {
    name.contains(DIRECT_SEPARATOR)
}

/// Returns the users of a direct conversation. The name of an account's notes to itself has that account twice.
pub(crate) fn participants_of(name: &str) -> Vec<&str> {
    let mut users: Vec<&str> = name.split(DIRECT_SEPARATOR).map(str::trim).collect();
    users.dedup();
    users
}

/// Returns the users in the name of a direct conversation, in a form that ignores their order and case.
pub(crate) fn direct_participants(name: &str) -> BTreeSet<String> {
    participants_of(name).into_iter().map(str::to_lowercase).collect()
}

/// Who can see a room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Privacy {
    #[default]
    Everybody,
    /// Only invited members. To other users the room appears not to exist.
    Members,
    /// A direct message. Like `Members`, but the set of users is fixed and the room is named after them.
    Direct,
}

/// A user's role in a room. Each role includes the permissions of the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RoomRole {
    /// Cannot rejoin or read the room.
    Banned,
    /// Can read but not post.
    Muted,
    Member,
    /// Manages members and their messages.
    Moderator,
    /// Also manages the room itself.
    Owner,
}

impl RoomRole {
    pub const ALL: [RoomRole; 5] =
        [RoomRole::Banned, RoomRole::Muted, RoomRole::Member, RoomRole::Moderator, RoomRole::Owner];

    /// Returns the name shown to users.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            RoomRole::Banned => "banned",
            RoomRole::Muted => "muted",
            RoomRole::Member => "member",
            RoomRole::Moderator => "moderator",
            RoomRole::Owner => "owner",
        }
    }

    /// Parses a role name, ignoring ASCII case.
    #[must_use]
    pub fn from_name(name: &str) -> Option<RoomRole> {
        RoomRole::ALL.into_iter().find(|role| role.name().eq_ignore_ascii_case(name))
    }
}

/// A change that an owner makes to a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum RoomChange {
    Name(Name),
    /// Archives or unarchives the room. An archived room is read-only.
    Archived(bool),
    /// Deletes the room and all its messages. It no longer counts toward the room limit.
    Deleted,
}

/// A change to the state of an existing message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Amendment<'a> {
    /// An edit by the author or a moderator.
    Text(Cow<'a, str>),
    /// Hides the message from all readers.
    Deleted,
    /// Adds (true) or removes (false) a reaction.
    Reaction(Cow<'a, str>, bool),
    /// A user takes responsibility for the message, typically an alert.
    Taken,
    /// Marks the message as done.
    Settled,
    /// Posts a reminder every `every_ms` until the message is taken or settled. `text` is the start of the message.
    Reminder { text: Cow<'a, str>, every_ms: u64 },
    /// Undoes `Taken`, by whichever user. Requires feature level 7.
    Released,
    /// Pins (true) or unpins (false) the message in its room. Requires feature level 7.
    Pinned(bool),
    /// Undoes `Settled` for an alert, which is then untaken. Requires feature level 8.
    Reopened,
}

impl Amendment<'_> {
    /// Returns whether it changes who handles an alert, or whether that is done.
    pub(crate) fn handles_alert(&self) -> bool {
        matches!(self, Amendment::Taken | Amendment::Released | Amendment::Settled | Amendment::Reopened)
    }

    /// Returns a copy that borrows the strings.
    #[must_use]
    pub fn by_ref(&self) -> Amendment<'_> {
        match self {
            Amendment::Text(text) => Amendment::Text(text.as_ref().into()),
            Amendment::Deleted => Amendment::Deleted,
            Amendment::Reaction(reaction, is_on) => Amendment::Reaction(reaction.as_ref().into(), *is_on),
            Amendment::Taken => Amendment::Taken,
            Amendment::Settled => Amendment::Settled,
            Amendment::Released => Amendment::Released,
            Amendment::Reopened => Amendment::Reopened,
            Amendment::Pinned(is_on) => Amendment::Pinned(*is_on),
            Amendment::Reminder { text, every_ms } => {
                Amendment::Reminder { text: text.as_ref().into(), every_ms: *every_ms }
            }
        }
    }

    /// Converts the amendment to one that owns its strings.
    #[must_use]
    pub fn into_owned(self) -> Amendment<'static> {
        match self {
            Amendment::Text(text) => Amendment::Text(text.into_owned().into()),
            Amendment::Deleted => Amendment::Deleted,
            Amendment::Reaction(reaction, is_on) => Amendment::Reaction(reaction.into_owned().into(), is_on),
            Amendment::Taken => Amendment::Taken,
            Amendment::Settled => Amendment::Settled,
            Amendment::Released => Amendment::Released,
            Amendment::Reopened => Amendment::Reopened,
            Amendment::Pinned(is_on) => Amendment::Pinned(is_on),
            Amendment::Reminder { text, every_ms } => Amendment::Reminder { text: text.into_owned().into(), every_ms },
        }
    }
}
