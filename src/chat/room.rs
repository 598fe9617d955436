//! A single room: its counters and the users who are present in it.

use std::sync::Arc;

use super::groups::Group;
use super::names::Shown;
use crate::limits;
use crate::ordered_table::OrderedTable;
use crate::talk::{Name, Privacy, Standing};
use crate::types::{AccountId, Origin, Position, RoomId, Seq};

/// A room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Room {
    /// The index of the entry that made it.
    pub id: RoomId,
    /// Its name.
    pub name: Name,
    /// Its topic; empty if none was set.
    pub topic: Arc<str>,
    /// Its last item; 0 if it has none.
    pub position: Position,
    /// Its last message; 0 if it has none.
    pub seq: Seq,
    /// Who may find it, and who may do more or less there than others.
    pub group: Option<Box<Group>>,
    /// From where it was made.
    pub(super) maker: Origin,
    /// By folded name. A person is a member once, however many sessions are in the room.
    members: OrderedTable<Arc<str>, Member>,
}

/// Somebody in a room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Member {
    shown: Shown,
    /// How many sessions of that name are in the room; never 0.
    sessions: u32,
}

impl Room {
    /// An empty room.
    #[must_use]
    pub fn new(id: RoomId, name: Name) -> Room {
        Room {
            id,
            name,
            topic: Arc::default(),
            position: Position(0),
            seq: Seq(0),
            group: None,
            maker: Origin(0),
            members: OrderedTable::default(),
        }
    }

    #[must_use]
    pub fn privacy(&self) -> Privacy {
        self.group.as_deref().map_or(Privacy::Everybody, |group| group.privacy)
    }

    /// The people who may find a private room; nobody if it is public.
    pub fn insiders(&self) -> impl Iterator<Item = AccountId> {
        let group = self.group.as_deref().filter(|group| group.privacy != Privacy::Everybody);
        let people = group.into_iter().flat_map(Group::people);
        people.filter(|(_, standing)| *standing > Standing::Banned).map(|(person, _)| person)
    }

    /// `plans~4711`: a name that no other room has.
    pub(super) fn numbered_name(&self) -> String {
        let (name, number) = (&self.name.folded, format!("~{}", self.id));
        name[..name.floor_char_boundary(limits::ROOM_NAME_BYTES_MAX - number.len())].to_string() + &number
    }

    pub(super) fn is_numbered_for(&self, person: AccountId) -> bool {
        self.group.as_deref().is_some_and(|group| group.numbered_for.contains(&person))
    }

    /// How many people are in it.
    #[must_use]
    pub fn members(&self) -> usize {
        self.members.len()
    }

    /// The people in it: their names as they are compared, by which they are sorted, and as they are shown.
    pub fn people(&self) -> impl Iterator<Item = (&str, &str)> {
        self.members.iter().map(|(folded, member)| (&**folded, member.shown.text(folded)))
    }

    pub fn users(&self) -> impl Iterator<Item = &str> {
        self.people().map(|(_, shown)| shown)
    }

    /// The place of the next item; `message` says whether it takes a number too.
    pub fn place(&mut self, message: bool) -> (RoomId, Position, Seq) {
        self.position = self.position.next();
        if message {
            self.seq = self.seq.next();
            (self.id, self.position, self.seq)
        } else {
            (self.id, self.position, Seq(0))
        }
    }

    /// The names of the people in it, by their folded form.
    pub(super) fn names(&self) -> impl Iterator<Item = Name> {
        self.members.iter().map(|(folded, member)| member.shown.name(folded))
    }

    /// How somebody in the room is shown; false, and nothing changes, if nobody of that name is there.
    pub(super) fn show(&mut self, name: &Name) -> bool {
        let Some(member) = self.members.get_mut(&name.folded) else {
            return false;
        };
        // What is the same stays in memory once.
        if member.shown.text(&name.folded) != &*name.shown {
            member.shown = Shown::of(name);
        }
        true
    }

    /// One more session of that name is in the room; true if it is the name's first here.
    pub fn enter(&mut self, name: &Name) -> bool {
        if let Some(member) = self.members.get_mut(&name.folded) {
            member.sessions += 1;
            return false;
        }
        let member = Member { shown: Shown::of(name), sessions: 1 };
        self.members.insert(name.folded.clone(), member);
        true
    }

    /// One session of that name less is in the room; true if it was the name's last here.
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

    /// One session in the room takes another name; true if the list of names that people see has changed.
    pub fn rename(&mut self, old: &str, new: &Name) -> bool {
        let shown = Shown::of(new);
        let shown_before = self.members.get(&new.folded).map(|member| member.shown.clone());
        let left = self.exit(old);
        let came = self.enter(new);
        if let Some(member) = self.members.get_mut(&new.folded) {
            member.shown = shown.clone();
        }
        let changed = shown_before != Some(shown);
        if *old == *new.folded {
            return changed;
        }
        left || came || changed
    }
}
