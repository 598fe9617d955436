//! A single room: its counters and the users who are present in it.

use std::sync::Arc;

use super::display_name::DisplayName;
use super::groups::Group;
use crate::limits;
use crate::model::{Name, Outcome, Privacy, RoomRole};
use crate::types::{AccountId, LogIndex, Origin, Position, RoomId, Seq};
use crate::util::ordered_table::OrderedTable;

/// A room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Room {
    /// Derived from the index of the entry that created the room.
    pub id: RoomId,
    pub name: Name,
    /// Empty if no topic is set.
    pub topic: Arc<str>,
    /// The position of the latest event, or 0 if there is none.
    pub position: Position,
    /// The number of the latest message, or 0 if there is none.
    pub seq: Seq,
    /// Visibility, archive flag and member roles. `None` if all have their defaults.
    pub group: Option<Box<Group>>,
    /// The network from which the room was created.
    pub(super) creator_origin: Origin,
    /// The entry with the latest post, or 0. Maintained from feature level 8 on, once there are accounts.
    pub(super) last_post: LogIndex,
    /// The users present, keyed by case-folded name. Each user appears once, even if several of their sessions have
    /// joined.
    members: OrderedTable<Arc<str>, Member>,
}

/// A user who is present in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Member {
    shown: DisplayName,
    /// The number of sessions with this name in the room. Never 0.
    sessions: u32,
}

impl Room {
    /// Creates an empty public room.
    #[must_use]
    pub fn new(id: RoomId, name: Name) -> Room {
        Room {
            id,
            name,
            topic: Arc::default(),
            position: Position(0),
            seq: Seq(0),
            group: None,
            creator_origin: Origin(0),
            last_post: LogIndex(0),
            members: OrderedTable::default(),
        }
    }

    #[must_use]
    pub fn privacy(&self) -> Privacy {
        self.group.as_deref().map_or(Privacy::Everybody, |group| group.privacy)
    }

    pub(crate) fn is_archived(&self) -> bool {
        self.group.as_deref().is_some_and(|group| group.is_archived)
    }

    /// Returns whether the room can be renamed, archived or deleted. The lobby cannot. Neither can a direct message,
    /// because all of its participants are equal.
    pub(crate) fn is_changeable(&self) -> bool {
        self.id != RoomId::LOBBY && self.privacy() != Privacy::Direct
    }

    /// Returns the accounts that can see a private room. Empty for a public room.
    pub fn private_members(&self) -> impl Iterator<Item = AccountId> {
        let group = self.group.as_deref().filter(|group| group.privacy != Privacy::Everybody);
        let roles = group.into_iter().flat_map(Group::roles);
        roles.filter(|(_, role)| *role > RoomRole::Banned).map(|(account_id, _)| account_id)
    }

    /// Returns the room's numbered name: the unique form `NAME~ID`, such as `plans~4711`.
    pub(in crate::chat) fn numbered_name(&self) -> String {
        let (name, number) = (&self.name.folded, format!("~{}", self.id));
        name[..name.floor_char_boundary(limits::ROOM_NAME_BYTES_MAX - number.len())].to_string() + &number
    }

    pub(super) fn is_numbered_for(&self, account_id: AccountId) -> bool {
        self.group.as_deref().is_some_and(|group| group.is_numbered_for(account_id))
    }

    pub(in crate::chat) fn last_post(&self) -> LogIndex {
        self.last_post
    }

    /// Returns the number of users present.
    #[must_use]
    pub fn members(&self) -> usize {
        self.members.len()
    }

    /// Returns the (folded, display) names of the users present, sorted by folded name.
    pub fn user_names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.members.iter().map(|(folded, member)| (&**folded, member.shown.text(folded)))
    }

    pub fn users(&self) -> impl Iterator<Item = &str> {
        self.user_names().map(|(_, shown)| shown)
    }

    /// Allocates the position of the next event, and a message number if `is_message` is true.
    pub fn next_event(&mut self, is_message: bool) -> (RoomId, Position, Seq) {
        self.position = self.position.next();
        if is_message {
            self.seq = self.seq.next();
            (self.id, self.position, self.seq)
        } else {
            (self.id, self.position, Seq(0))
        }
    }

    /// Returns the names of the users present, sorted by folded name.
    pub(super) fn names(&self) -> impl Iterator<Item = Name> {
        self.members.iter().map(|(folded, member)| member.shown.name(folded))
    }

    /// Sets a user's display name. Returns false if the user is not present.
    pub(super) fn set_display_name(&mut self, name: &Name) -> bool {
        let Some(member) = self.members.get_mut(&name.folded) else {
            return false;
        };
        // Keep the existing allocation if the spelling is unchanged.
        if member.shown.text(&name.folded) != &*name.shown {
            member.shown = DisplayName::of(name);
        }
        true
    }

    /// Adds a session with this name. Returns true if the user was not present before.
    pub fn enter(&mut self, name: &Name) -> bool {
        if let Some(member) = self.members.get_mut(&name.folded) {
            member.sessions += 1;
            return false;
        }
        let member = Member { shown: DisplayName::of(name), sessions: 1 };
        self.members.insert(name.folded.clone(), member);
        true
    }

    /// Removes a session with this name. Returns true if it was the user's last session in the room.
    pub fn exit(&mut self, folded: &str) -> bool {
        let Some(member) = self.members.get_mut(folded) else {
            return false;
        };
        member.sessions -= 1;
        if member.sessions > 0 {
            return false;
        }
        self.members.remove(folded);
        true
    }

    /// Renames one session in the room. Returns true if the displayed user list changed.
    pub fn rename(&mut self, old: &str, new: &Name) -> bool {
        let shown = DisplayName::of(new);
        let shown_before = self.members.get(&new.folded).map(|member| member.shown.clone());
        let left = self.exit(old);
        let entered = self.enter(new);
        if let Some(member) = self.members.get_mut(&new.folded) {
            member.shown = shown.clone();
        }
        let changed = shown_before != Some(shown);
        if *old == *new.folded {
            return changed;
        }
        left || entered || changed
    }
}

pub(in crate::chat) fn room_outcome(room: &Room, created: bool) -> Outcome {
    Outcome::Room {
        room: room.id,
        name: room.name.shown.clone(),
        topic: room.topic.clone(),
        position: room.position,
        created,
    }
}
