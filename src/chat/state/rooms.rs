//! Applies room management: private rooms, direct messages, member roles, renaming, archiving and deletion.

use std::collections::BTreeSet;

use super::super::accounts::Person;
use super::super::command::KeyId;
use super::super::groups::Group;
use super::super::private_names::CONTESTED;
use super::super::rights;
use super::super::rooms::Room;
use super::super::shares::{Owner, Quota};
use super::acts::found;
use super::{Items, State};
use crate::limits;
use crate::talk::{Code, Name, Outcome, Privacy, RoomChange, Standing};
use crate::types::{AccountId, Position, RoomId, SessionId};

impl State {
    /// Returns the principal of a session.
    pub(super) fn person_in(&self, id: SessionId) -> Result<Person<'_>, Code> {
        let key = self.sessions.get(id).ok_or(Code::NoSuchSession)?.key;
        Ok(self.accounts.person(&key, self.clock.time_ms))
    }

    /// Returns the account of a session, or [`Code::LoginNeeded`] if it has none.
    pub(super) fn speaker(&self, id: SessionId) -> Result<AccountId, Code> {
        match self.person_in(id)? {
            Person::Account(account, _) => Ok(account.id),
            Person::Operator | Person::Agent | Person::Guest => Err(Code::LoginNeeded),
        }
    }

    /// Creates a room within the share of the session's user.
    pub(super) fn make_room(
        &mut self,
        session: SessionId,
        id: RoomId,
        name: &Name,
        group: Group,
    ) -> Result<&mut Room, Code> {
        let (maker, owner) = self.author_in(session).map(|(session, author)| (session.origin, author.owner))?;
        if self.rooms.len() >= limits::ROOMS_MAX {
            return Err(Code::RoomsFull);
        }
        let own = self.is_hardened().then(|| self.rooms.owners.count(owner));
        if !Quota::ROOMS.allows(maker, own, self.rooms.made_from(maker), self.rooms.len()) {
            return Err(Code::TooManyOwnRooms);
        }
        // Entry 1 is never a command, so no room can get the lobby's id. This check protects the lobby regardless.
        if self.rooms.get(id).is_some() {
            return Err(Code::RoomExists);
        }
        let group = (!group.is_plain()).then(|| Box::new(group));
        let mut room = Room::new(id, name.clone());
        (room.group, room.maker) = (group, maker);
        self.rooms.insert(room);
        if self.is_hardened() {
            self.rooms.owners.charge(id, owner);
        }
        if let Owner::Account(account) = owner {
            self.rooms.claim_name(account, id);
        }
        self.rooms.contest_vacant_name(id, None);
        self.pin_tokens(id);
        self.rooms.get_mut(id).ok_or(Code::NoSuchRoom)
    }

    pub(super) fn gather(
        &mut self,
        id: SessionId,
        room: RoomId,
        name: Option<&Name>,
        people: &[Name],
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        let own = self.speaker(id)?;
        let mut all = BTreeSet::from([own]);
        for person in people {
            all.insert(self.accounts.named(&person.folded).ok_or(Code::NoSuchAccount)?.id);
        }
        let (name, group) = match name {
            Some(name) if self.rooms.holder(own, &name.folded).is_some_and(|other| other.id != room) => {
                return Err(Code::RoomExists);
            }
            Some(name) => {
                self.check_private_name(name)?;
                let mut group = Group::of(Privacy::Members, all.iter().copied());
                group.numbered_for =
                    all.into_iter().filter(|person| self.rooms.is_taken_for(*person, name, room)).collect();
                group.place(own, Some(Standing::Owner))?;
                (name.clone(), group)
            }
            None if all.len() < 2 => return Err(Code::NoSuchAccount),
            None => {
                let group = Group::of(Privacy::Direct, all);
                let name = self.direct_name(&group);
                if let Some(existing) = self.reopen_direct(&name, &group) {
                    return Ok(found(existing, false));
                }
                (name, group)
            }
        };
        let room = self.make_room(id, room, &name, group)?;
        items.push(room.place(false));
        Ok(found(room, true))
    }

    /// Rejects a name like `plans~4711`, which could take the numbered name of another room from its members.
    fn check_private_name(&self, name: &Name) -> Result<(), Code> {
        let is_numbered = name.folded.rsplit_once('~').is_some_and(|(_, id)| id.parse::<u64>().is_ok());
        if is_numbered && self.is_hardened() { Err(Code::ConfusableName) } else { Ok(()) }
    }

    /// Finds the direct message between exactly these accounts, and adds back those who have left it.
    fn reopen_direct(&mut self, name: &Name, group: &Group) -> Option<&Room> {
        let members = |group: &Group| group.people().map(|(account, _)| account).collect::<Vec<_>>();
        let indexed = members(group).into_iter().flat_map(|account| {
            [false, true].map(|numbered| self.rooms.private.rooms(account, &name.folded, numbered))
        });
        let is_same = |other: &Group| other == group || (self.is_hardened() && members(other) == members(group));
        let id = indexed
            .flatten()
            .find(|id| self.rooms.get(*id).and_then(|room| room.group.as_deref()).is_some_and(is_same))?;
        for account in members(group) {
            if !self.rooms.is_visible(Some(account), self.rooms.get(id)?) {
                self.rooms.place(id, account, Some(Standing::Member)).ok()?;
            }
        }
        self.rooms.get(id)
    }

    /// Makes a name ambiguous for a new member if the private room had it before a public room did. Otherwise an
    /// outsider's public room would receive what new members send. A name in use stays.
    fn contest_public_name(&mut self, inviter: AccountId, member: AccountId, id: RoomId) {
        let Some(room) = self.rooms.get(id).filter(|room| room.privacy() == Privacy::Members) else { return };
        let name = room.name.folded.clone();
        let public = self.rooms.find(Some(member), &name).filter(|other| other.privacy() == Privacy::Everybody);
        let Some(public) = public.filter(|_| self.is_hardened()) else { return };
        let named_at = |room: RoomId| self.rooms.renamed.get(&room).map_or(room.0, |index| index.0);
        // For renames before feature level 6, the inviter's view is the only evidence.
        let was_first = named_at(id) < named_at(public.id) || !room.is_numbered_for(inviter);
        // A renamed room may have been in use under another name.
        let is_in_use = self.editable.has_posted_in(member, public.id) && !self.rooms.renamed.contains_key(&public.id);
        if was_first && !is_in_use {
            self.rooms.private.retire(member, name, CONTESTED, false);
        }
    }

    /// Builds the name of a direct message. It cannot collide with other room names, which contain no spaces.
    fn direct_name(&self, group: &Group) -> Name {
        let names = || group.people().filter_map(|(person, _)| self.accounts.get(person)).map(|account| &account.name);
        let shown: Vec<&str> = names().map(|name| &*name.shown).collect();
        let folded: Vec<&str> = names().map(|name| &*name.folded).collect();
        Name::new(&shown.join(" & "), &folded.join(" & "))
    }

    /// Sets or removes a user's role. The caller has been authorized to moderate the room or to give up their own role.
    pub(super) fn place(
        &mut self,
        id: SessionId,
        room: RoomId,
        person: &Name,
        standing: Option<Standing>,
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        let own = self.speaker(id)?;
        let person = self.accounts.named(&person.folded).ok_or(Code::NoSuchAccount)?.id;
        let group = self.rooms.get(room).ok_or(Code::NoSuchRoom)?.group.as_deref();
        let privacy = group.map_or(Privacy::Everybody, |group| group.privacy);
        let mine = rights::standing(self.person_in(id)?, group).unwrap_or(Standing::Member);
        let theirs = group.and_then(|group| group.standing(person));
        let is_above = mine == Standing::Owner || theirs.max(standing) < Some(Standing::Moderator);
        let is_permitted = if person == own { standing < Some(mine) } else { is_above };
        let leaves = self.is_hardened() && person == own && standing.is_none();
        if !is_permitted || (privacy == Privacy::Direct && !leaves) {
            return Err(Code::NotPermitted);
        }
        // In a public room, the member role is the same as having no role.
        let standing = standing.filter(|standing| privacy != Privacy::Everybody || *standing != Standing::Member);
        // A direct message remembers who has left, so that the next one between its members continues it.
        let standing = if privacy == Privacy::Direct { Some(Standing::Banned) } else { standing };
        if !self.rooms.place(room, person, standing)? {
            return Ok(Outcome::Done);
        }
        if theirs <= Some(Standing::Banned) && standing > Some(Standing::Banned) {
            self.contest_public_name(own, person, room);
            self.rooms.contest_vacant_name(room, Some(person));
        }
        self.after_place(room, person);
        self.pin_tokens(room);
        self.announce(room, items);
        Ok(Outcome::Done)
    }

    /// Restores the room's invariants after a role change: a user who may no longer read it is removed, and a private
    /// room is deleted with its last member or otherwise always has an owner.
    fn after_place(&mut self, id: RoomId, person: AccountId) {
        let Some(room) = self.rooms.get(id) else { return };
        let group = room.group.as_deref();
        let is_private = room.privacy() != Privacy::Everybody;
        // An owner could edit the other members' direct messages.
        let needs_owner = room.privacy() == Privacy::Members || !self.is_hardened();
        let standing = group.and_then(|group| group.standing(person));
        let heir = group
            .into_iter()
            .flat_map(Group::people)
            .max_by_key(|(person, standing)| (*standing, std::cmp::Reverse(*person)));
        let goes = standing == Some(Standing::Banned) || (is_private && standing.is_none());
        if goes {
            self.empty_seats(id, |state, key| match state.accounts.person(key, state.clock.time_ms) {
                Person::Account(account, _) => account.id == person,
                // An expired token.
                _ => state.is_hardened() && state.accounts.key(key).is_some_and(|key| key.account == person),
            });
        }
        match heir.filter(|(_, standing)| *standing > Standing::Banned) {
            _ if !is_private => {}
            None => self.remove_room(id),
            Some((heir, standing)) if standing < Standing::Owner && needs_owner => {
                // Cannot fail: the account is already a member.
                let _ = self.rooms.place(id, heir, Some(Standing::Owner));
            }
            Some(_) => {}
        }
    }

    /// Appends an event to a room, if it still exists.
    fn announce(&mut self, id: RoomId, items: &mut Items) {
        if let Some(room) = self.rooms.get_mut(id) {
            items.push(room.place(false));
        }
    }

    /// Removes the sessions with a matching key from a room. This scans all sessions, which is acceptable because few
    /// commands need it.
    fn empty_seats(&mut self, id: RoomId, is_meant: impl Fn(&State, &KeyId) -> bool) {
        if self.rooms.get(id).is_none_or(|room| room.members() == 0) {
            return;
        }
        let there = self.sessions.all().filter(|session| session.is_in(id) && is_meant(self, &session.key));
        let there: Vec<SessionId> = there.map(|session| session.id).collect();
        for session in there {
            let Some(session) = self.sessions.get_mut(session) else { continue };
            session.leave(id);
            if let Some(room) = self.rooms.get_mut(id) {
                room.exit(&session.name.folded);
            }
        }
    }

    /// Removes a deleted account from its private rooms, and deletes those in which it was the only member.
    pub(super) fn leave_groups(&mut self, person: AccountId, items: &mut Items) {
        let rooms: Vec<RoomId> = self.rooms.of(person).map(|room| room.id).collect();
        // Closing the account's sessions has already added a leave event to these rooms.
        let announced: BTreeSet<RoomId> = items.iter().map(|(room, ..)| *room).collect();
        for room in rooms {
            // Cannot fail: removing a member never exceeds the limit.
            let _ = self.rooms.place(room, person, None);
            self.after_place(room, person);
            if !announced.contains(&room) {
                self.announce(room, items);
            }
        }
        self.rooms.private.forget_account(person);
    }

    pub(super) fn change_room(
        &mut self,
        id: SessionId,
        room: RoomId,
        change: &RoomChange,
        items: &mut Items,
    ) -> Result<Outcome, Code> {
        let own = self.speaker(id)?;
        let there = self.rooms.get(room).ok_or(Code::NoSuchRoom)?;
        let privacy = there.privacy();
        // The lobby cannot be changed, and no member of a direct message has authority over the others.
        if room == RoomId::LOBBY || privacy == Privacy::Direct {
            return Err(Code::NotPermitted);
        }
        match change {
            RoomChange::Name(name) => {
                if privacy == Privacy::Members {
                    self.check_private_name(name)?;
                }
                let is_public_name = privacy == Privacy::Everybody
                    && self.rooms.named(&name.folded).is_some_and(|other| other.id != room);
                if is_public_name || self.rooms.holder(own, &name.folded).is_some_and(|other| other.id != room) {
                    return Err(Code::RoomExists);
                }
                if self.is_hardened() && there.name.folded != name.folded {
                    self.rooms.renamed.insert(room, self.applied);
                }
                self.vacate_name(own, room);
                self.rooms.rename(room, name);
                self.rooms.claim_name(own, room);
                self.rooms.contest_vacant_name(room, None);
                self.pin_tokens(room);
            }
            RoomChange::Archived(is_archived) => {
                self.rooms.archive(room, *is_archived);
                if *is_archived {
                    // Messages cannot be taken in an archived room, so its reminders would never stop.
                    self.reminders.end_all(room);
                }
            }
            RoomChange::Deleted => {
                self.vacate_name(own, room);
                self.empty_seats(room, |_, _| true);
                self.remove_room(room);
                return Ok(Outcome::Done);
            }
        }
        self.announce(room, items);
        Ok(Outcome::Done)
    }

    /// Remembers the name of a public room that `account` is about to rename or delete.
    fn vacate_name(&mut self, account: AccountId, id: RoomId) {
        if let Some(room) = self.rooms.get(id).filter(|room| self.is_hardened() && room.privacy() == Privacy::Everybody)
        {
            let (name, entry) = (room.name.folded.clone(), self.entry(Owner::Account(account), ()));
            self.rooms.private.vacated.insert_evicting(name, entry, limits::VACATED_NAMES_MAX);
        }
    }

    fn remove_room(&mut self, id: RoomId) {
        if let Some(room) = self.rooms.remove(id) {
            self.gone += room.seq.0;
            self.forget_messages(id);
            self.marks.forget_room(id);
            self.reminders.end_all(id);
        }
    }

    /// Returns the position of a room's latest event, or `None` if the room does not exist.
    #[must_use]
    pub fn end_of(&self, room: RoomId) -> Option<(RoomId, Position)> {
        self.rooms.get(room).map(|room| (room.id, room.position))
    }
}
