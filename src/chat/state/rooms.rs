//! Applies room management: private rooms, direct messages, member roles, renaming, archiving and deletion.

use std::collections::BTreeSet;

use super::super::accounts::Principal;
use super::super::authorization;
use super::super::command::KeyId;
use super::super::groups::Group;
use super::super::private_names::CONTESTED;
use super::super::rooms::Room;
use super::super::shares::Owner;
use super::operations::room_outcome;
use super::{EventLocations, State};
use crate::config::Capacity;
use crate::limits;
use crate::model::{DIRECT_SEPARATOR, ErrorCode, Name, Outcome, Privacy, RoomChange, RoomRole};
use crate::types::{AccountId, FeatureLevel, Position, RoomId, SessionId};

impl State {
    /// Returns the principal of a session.
    pub(super) fn principal_of(&self, id: SessionId) -> Result<Principal<'_>, ErrorCode> {
        let key = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?.key;
        Ok(self.accounts.principal(&key, self.clock.time_ms))
    }

    /// Returns the account of a session, or [`ErrorCode::LoginNeeded`] if it has none.
    pub(super) fn account_of(&self, id: SessionId) -> Result<AccountId, ErrorCode> {
        match self.principal_of(id)? {
            Principal::Account(account, _) => Ok(account.id),
            Principal::Bot(..) => Err(ErrorCode::NotPermitted),
            Principal::Operator | Principal::Proxy | Principal::Guest => Err(ErrorCode::LoginNeeded),
        }
    }

    /// Creates a room, subject to the room quota of the session's user.
    pub(super) fn create_room_in_quota(
        &mut self,
        session: SessionId,
        id: RoomId,
        name: &Name,
        group: Group,
    ) -> Result<&mut Room, ErrorCode> {
        let (origin, owner) = self.author_in(session).map(|(session, author)| (session.origin, author.owner))?;
        if self.rooms.len() >= self.capacity(Capacity::Rooms) {
            return Err(ErrorCode::RoomsFull);
        }
        let own = self.is_hardened().then(|| self.rooms.owners.count(owner));
        if !self.room_quota(owner).allows(origin, own, self.rooms.count_from(origin), self.rooms.len()) {
            return Err(ErrorCode::TooManyOwnRooms);
        }
        // A room's id is at least the index of the entry that created it. Entry 1 is never a command, so no new room can
        // get the lobby's id, but check anyway.
        if self.rooms.get(id).is_some() {
            return Err(ErrorCode::RoomExists);
        }
        let group = (!group.is_default()).then(|| Box::new(group));
        let mut room = Room::new(id, name.clone());
        (room.group, room.creator_origin) = (group, origin);
        self.rooms.insert(room);
        if self.is_hardened() {
            self.rooms.owners.charge(id, owner);
        }
        if let Owner::Account(account) = owner {
            self.rooms.claim_name(account, id);
        }
        self.rooms.contest_vacant_name(id, None);
        self.pin_tokens(id);
        self.rooms.get_mut(id).ok_or(ErrorCode::NoSuchRoom)
    }

    pub(super) fn create_private_room(
        &mut self,
        id: SessionId,
        room: RoomId,
        name: Option<&Name>,
        members: &[Name],
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let own = self.account_of(id)?;
        let mut all = BTreeSet::from([own]);
        for user in members {
            // From feature level 7 on, `@bob` means bob, unless an account has that very name.
            let mentioned = || self.accounts.named(user.folded.strip_prefix('@').filter(|_| self.has_notifications())?);
            all.insert(self.accounts.named(&user.folded).or_else(mentioned).ok_or(ErrorCode::NoSuchAccount)?.id);
        }
        let (name, group) = match name {
            Some(name) if self.rooms.holder(own, &name.folded).is_some_and(|other| other.id != room) => {
                return Err(ErrorCode::RoomExists);
            }
            Some(name) => {
                self.check_private_name(name)?;
                let mut group = Group::of(Privacy::Members, all.iter().copied());
                group.numbered_for =
                    all.into_iter().filter(|user| self.rooms.is_taken_for(*user, name, room)).collect();
                group.set_role(own, Some(RoomRole::Owner))?;
                (name.clone(), group)
            }
            None if members.is_empty() || (all.len() < 2 && self.level < FeatureLevel::THREADS) => {
                return Err(ErrorCode::NoSuchAccount);
            }
            None => {
                let group = Group::of(Privacy::Direct, all);
                let name = self.direct_name(&group);
                if let Some(existing) = self.reopen_direct(&name, &group) {
                    return Ok(room_outcome(existing, false));
                }
                (name, group)
            }
        };
        let room = self.create_room_in_quota(id, room, &name, group)?;
        events.push(room.next_event(false));
        let (outcome, members, room) = (room_outcome(room, true), room.private_members().collect::<Vec<_>>(), room.id);
        self.notify_invited(id, room, &members);
        Ok(outcome)
    }

    /// Rejects a name like `plans~4711`, which could shadow the `NAME~ID` form of another room.
    fn check_private_name(&self, name: &Name) -> Result<(), ErrorCode> {
        let is_numbered = name.folded.rsplit_once('~').is_some_and(|(_, id)| id.parse::<u64>().is_ok());
        if is_numbered && self.is_hardened() { Err(ErrorCode::ConfusableName) } else { Ok(()) }
    }

    /// Finds the direct message between exactly these accounts, and adds back any participants who have left it.
    fn reopen_direct(&mut self, name: &Name, group: &Group) -> Option<&Room> {
        let members = |group: &Group| group.roles().map(|(account, _)| account).collect::<Vec<_>>();
        let indexed = members(group).into_iter().flat_map(|account| {
            [false, true].map(|numbered| self.rooms.private.rooms(account, &name.folded, numbered))
        });
        let is_same = |other: &Group| other == group || (self.is_hardened() && members(other) == members(group));
        let id = indexed
            .flatten()
            .find(|id| self.rooms.get(*id).and_then(|room| room.group.as_deref()).is_some_and(is_same))?;
        for account in members(group) {
            if !self.rooms.is_visible(Some(account), self.rooms.get(id)?) {
                self.rooms.set_role(id, account, Some(RoomRole::Member)).ok()?;
            }
        }
        self.rooms.get(id)
    }

    /// Marks the name of private room `id` as ambiguous for a new `member` if a public room took the same name later.
    /// Otherwise a non-member could create that public room and receive the messages that new members send. The name is
    /// left alone if the member already posts in the public room.
    fn contest_public_name(&mut self, inviter: AccountId, member: AccountId, id: RoomId) {
        let Some(room) = self.rooms.get(id).filter(|room| room.privacy() == Privacy::Members) else { return };
        let name = room.name.folded.clone();
        let public = self.rooms.find(Some(member), &name).filter(|other| other.privacy() == Privacy::Everybody);
        let Some(public) = public.filter(|_| self.is_hardened()) else { return };
        let named_at = |room: RoomId| self.rooms.renamed.get(&room).map_or(room.0, |index| self.id_at(*index));
        // Renames before feature level 6 were not recorded, so also check whether the inviter uses the plain name.
        let was_first = named_at(id) < named_at(public.id) || !room.is_numbered_for(inviter);
        // Posts in a renamed room do not count, because the member may have posted them under its old name.
        let is_in_use = self.editable.has_posted_in(member, public.id) && !self.rooms.renamed.contains_key(&public.id);
        if was_first && !is_in_use {
            self.rooms.private.retire(member, name, CONTESTED, false);
        }
    }

    /// Builds the name of a direct message. It cannot collide with other room names, which contain no spaces. So an
    /// account's notes to itself have its name twice.
    fn direct_name(&self, group: &Group) -> Name {
        let users = || group.roles().chain(group.roles().filter(|_| group.size() == 1));
        let names = || users().filter_map(|(user, _)| self.accounts.get(user)).map(|account| &account.name);
        let shown: Vec<&str> = names().map(|name| &*name.shown).collect();
        let folded: Vec<&str> = names().map(|name| &*name.folded).collect();
        Name::new(&shown.join(DIRECT_SEPARATOR), &folded.join(DIRECT_SEPARATOR))
    }

    /// Sets or removes a user's role. The caller has been authorized to moderate the room or to give up their own role.
    pub(super) fn set_role(
        &mut self,
        id: SessionId,
        room: RoomId,
        user: &Name,
        role: Option<RoomRole>,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let own = self.account_of(id)?;
        let user = self.accounts.named(&user.folded).ok_or(ErrorCode::NoSuchAccount)?.id;
        let group = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?.group.as_deref();
        let privacy = group.map_or(Privacy::Everybody, |group| group.privacy);
        let own_role = authorization::effective_role(self.principal_of(id)?, group).unwrap_or(RoomRole::Member);
        let target_role = group.and_then(|group| group.role(user));
        let outranks = own_role == RoomRole::Owner || target_role.max(role) < Some(RoomRole::Moderator);
        let is_permitted = if user == own { role < Some(own_role) } else { outranks };
        let leaves = self.is_hardened() && user == own && role.is_none() && self.notices_of(own) != Some(room);
        if !is_permitted || (privacy == Privacy::Direct && !leaves) {
            return Err(ErrorCode::NotPermitted);
        }
        // In a public room, the member role is the same as having no role.
        let role = role.filter(|role| privacy != Privacy::Everybody || *role != RoomRole::Member);
        // Record a participant who leaves a direct message as banned instead of removing them, so that the conversation
        // can be found and resumed later.
        let role = if privacy == Privacy::Direct { Some(RoomRole::Banned) } else { role };
        let is_full = group.is_some_and(|group| group.size() >= self.capacity(Capacity::MembersPerRoom));
        if is_full && target_role.is_none() && role.is_some() {
            return Err(ErrorCode::TooManyPeople);
        }
        if !self.rooms.set_role(room, user, role)? {
            return Ok(Outcome::Done);
        }
        let is_invitation = target_role <= Some(RoomRole::Banned) && role > Some(RoomRole::Banned);
        if is_invitation {
            self.contest_public_name(own, user, room);
            self.rooms.contest_vacant_name(room, Some(user));
        }
        self.after_role_change(room, user);
        self.pin_tokens(room);
        self.announce(room, events);
        if is_invitation {
            self.notify_invited(id, room, &[user]);
        }
        Ok(Outcome::Done)
    }

    /// Restores a room's invariants after a role change. If `user` may no longer read the room, their sessions are
    /// removed from it. A private room is deleted if it has no members left, and gets a new owner if it has lost its
    /// owner.
    fn after_role_change(&mut self, id: RoomId, user: AccountId) {
        self.reclassify_marker(user, id);
        let Some(room) = self.rooms.get(id) else { return };
        let group = room.group.as_deref();
        let is_private = room.privacy() != Privacy::Everybody;
        // Direct messages must not get an owner, because an owner could edit the other participants' messages.
        let needs_owner = room.privacy() == Privacy::Members || !self.is_hardened();
        let role = group.and_then(|group| group.role(user));
        let next_owner =
            group.into_iter().flat_map(Group::roles).max_by_key(|(user, role)| (*role, std::cmp::Reverse(*user)));
        let loses_access = role == Some(RoomRole::Banned) || (is_private && role.is_none());
        if loses_access {
            self.evict_sessions(id, |state, key| match state.accounts.principal(key, state.clock.time_ms) {
                Principal::Account(account, _) => account.id == user,
                // An expired token no longer authenticates as the account, but its sessions must be removed too.
                _ => state.is_hardened() && state.accounts.key(key).is_some_and(|key| key.account == user),
            });
        }
        match next_owner.filter(|(_, role)| *role > RoomRole::Banned) {
            _ if !is_private => {}
            None => self.remove_room(id),
            Some((next_owner, role)) if role < RoomRole::Owner && needs_owner => {
                // Cannot fail: the account is already a member.
                let _ = self.rooms.set_role(id, next_owner, Some(RoomRole::Owner));
            }
            Some(_) => {}
        }
    }

    /// Appends an event to a room, if it still exists.
    fn announce(&mut self, id: RoomId, events: &mut EventLocations) {
        if let Some(room) = self.rooms.get_mut(id) {
            events.push(room.next_event(false));
        }
    }

    /// Removes the sessions with a matching key from a room. This scans all sessions, which is acceptable because few
    /// commands need it.
    fn evict_sessions(&mut self, id: RoomId, is_match: impl Fn(&State, &KeyId) -> bool) {
        if self.rooms.get(id).is_none_or(|room| room.members() == 0) {
            return;
        }
        let matching = self.sessions.all().filter(|session| session.is_in(id) && is_match(self, &session.key));
        let matching: Vec<SessionId> = matching.map(|session| session.id).collect();
        for session in matching {
            let Some(session) = self.sessions.get_mut(session) else { continue };
            session.leave(id);
            if let Some(room) = self.rooms.get_mut(id) {
                room.exit(&session.name.folded);
            }
        }
    }

    /// Removes a deleted account from its private rooms, and deletes those in which it was the only member.
    pub(super) fn leave_private_rooms(&mut self, user: AccountId, events: &mut EventLocations) {
        let rooms: Vec<RoomId> = self.rooms.private_rooms_of(user).map(|room| room.id).collect();
        // Closing the account's sessions has already added a leave event to these rooms.
        let announced: BTreeSet<RoomId> = events.iter().map(|(room, ..)| *room).collect();
        for room in rooms {
            // Cannot fail: removing a member never exceeds the limit.
            let _ = self.rooms.set_role(room, user, None);
            self.after_role_change(room, user);
            if !announced.contains(&room) {
                self.announce(room, events);
            }
        }
        self.rooms.private.forget_account(user);
    }

    pub(super) fn change_room(
        &mut self,
        id: SessionId,
        room: RoomId,
        change: &RoomChange,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let own = self.account_of(id)?;
        let target_room = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let privacy = target_room.privacy();
        if !target_room.is_changeable() {
            return Err(ErrorCode::NotPermitted);
        }
        match change {
            RoomChange::Name(name) => {
                if privacy == Privacy::Members {
                    self.check_private_name(name)?;
                }
                let is_public_name = privacy == Privacy::Everybody
                    && self.rooms.named(&name.folded).is_some_and(|other| other.id != room);
                if is_public_name || self.rooms.holder(own, &name.folded).is_some_and(|other| other.id != room) {
                    return Err(ErrorCode::RoomExists);
                }
                if self.is_hardened() && target_room.name.folded != name.folded {
                    if self.level >= FeatureLevel::GUARDED_ROOMS {
                        self.rooms.add_former_name(room, target_room.name.folded.clone());
                    }
                    self.rooms.renamed.insert(room, self.applied);
                }
                self.vacate_name(Owner::Account(own), room);
                let is_same = |room: &&mut Room| self.level >= FeatureLevel::AGING && room.name.folded == name.folded;
                match self.rooms.get_mut(room).filter(is_same) {
                    // The name means what it did, so the members need not confirm it again.
                    Some(room) => room.name = Name::new(&name.shown, &name.folded),
                    None => self.rooms.rename(room, name),
                }
                self.rooms.claim_name(own, room);
                self.rooms.contest_vacant_name(room, None);
                self.pin_tokens(room);
            }
            RoomChange::Archived(is_archived) => {
                self.rooms.archive(room, *is_archived);
                if *is_archived {
                    // Users cannot take or resolve messages in an archived room, so its reminders and alerts
                    // would never end.
                    self.reminders.cancel_all(room);
                    self.alerts.forget_room(room);
                    self.monitors.pause_room(room);
                }
            }
            RoomChange::Deleted => {
                self.delete_room(Owner::Account(own), room);
                return Ok(Outcome::Done);
            }
        }
        self.announce(room, events);
        Ok(Outcome::Done)
    }

    pub(super) fn delete_room(&mut self, by: Owner, id: RoomId) {
        self.vacate_name(by, id);
        self.evict_sessions(id, |_, _| true);
        self.remove_room(id);
    }

    /// Records the current name of a public room that `by` is about to rename or delete, so that a private room
    /// cannot take the name over.
    fn vacate_name(&mut self, by: Owner, id: RoomId) {
        if let Some(room) = self.rooms.get(id).filter(|room| self.is_hardened() && room.privacy() == Privacy::Everybody)
        {
            let (name, entry) = (room.name.folded.clone(), self.entry(by, ()));
            self.rooms.private.vacated.insert_evicting(name, entry, limits::evicting(limits::VACATED_NAMES_MAX));
        }
    }

    fn remove_room(&mut self, id: RoomId) {
        if let Some(room) = self.rooms.remove(id) {
            self.deleted_room_messages += room.seq.0;
            self.homes.set_home(&room, None);
            self.forget_messages(id);
            self.remove_files_of(id);
            self.read_markers.forget_room(id);
            self.threads.thread_only.forget_room(id);
            self.reminders.cancel_all(id);
            self.alerts.forget_room(id);
            self.monitors.forget_room(id);
            self.notification_settings.forget_room(id);
        }
    }

    /// Counts the members of all private rooms and direct conversations.
    pub(crate) fn private_memberships(&self) -> usize {
        self.rooms.private_memberships()
    }

    /// Returns the position of a room's latest event, or `None` if the room does not exist.
    #[must_use]
    pub fn end_of(&self, room: RoomId) -> Option<(RoomId, Position)> {
        self.rooms.get(room).map(|room| (room.id, room.position))
    }
}
