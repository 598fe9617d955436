//! The rules for creating and renaming rooms, and for their topics and roles.

use std::collections::BTreeSet;

use super::Rooms;
use super::groups::{Group, effective_role, is_private};
use super::private_names::CONTESTED;
use super::quotas::room_quota;
use super::room::Room;
use crate::chat::accounts::{Accounts, Principal};
use crate::chat::applied::EventLocations;
use crate::chat::env::{Env, Owner};
use crate::config::Capacity;
use crate::limits;
use crate::model::{DIRECT_SEPARATOR, ErrorCode, Name, Outcome, Privacy, RoomRole};
use crate::types::{AccountId, FeatureLevel, Origin, RoomId};

impl Rooms {
    /// Creates a room, subject to the room quota of its creator.
    pub(in crate::chat) fn create(
        &mut self,
        env: &Env,
        (origin, owner): (Origin, Owner),
        id: RoomId,
        name: &Name,
        group: Group,
    ) -> Result<(), ErrorCode> {
        if self.len() >= env.capacity(Capacity::Rooms) {
            return Err(ErrorCode::RoomsFull);
        }
        let own = env.is_hardened().then(|| self.owners.count(owner));
        if !room_quota(env, owner).allows(origin, own, self.count_from(origin), self.len()) {
            return Err(ErrorCode::TooManyOwnRooms);
        }
        // A room's id is at least the index of the entry that created it. Entry 1 is never a command, so no new room can
        // get the lobby's id, but check anyway.
        if self.get(id).is_some() {
            return Err(ErrorCode::RoomExists);
        }
        let group = (!group.is_default()).then(|| Box::new(group));
        let mut room = Room::new(id, name.clone());
        (room.group, room.creator_origin) = (group, origin);
        self.insert(room);
        if env.is_hardened() {
            self.owners.charge(id, owner);
        }
        if let Owner::Account(account) = owner {
            self.claim_name(account, id);
        }
        self.contest_vacant_name(id, None);
        Ok(())
    }

    /// Returns the name and the roles of the private room that `own` creates. Without a name, it is a direct message.
    pub(in crate::chat) fn plan_private_room(
        &self,
        env: &Env,
        accounts: &Accounts,
        own: AccountId,
        room: RoomId,
        name: Option<&Name>,
        members: &[Name],
    ) -> Result<(Name, Group), ErrorCode> {
        let mut all = BTreeSet::from([own]);
        for user in members {
            // From feature level 7 on, `@bob` means bob, unless an account has that very name.
            let mentioned = || accounts.named(user.folded.strip_prefix('@').filter(|_| env.has_notifications())?);
            all.insert(accounts.named(&user.folded).or_else(mentioned).ok_or(ErrorCode::NoSuchAccount)?.id);
        }
        match name {
            Some(name) if self.holder(own, &name.folded).is_some_and(|other| other.id != room) => {
                Err(ErrorCode::RoomExists)
            }
            Some(name) => {
                check_private_name(env, name)?;
                let mut group = Group::of(Privacy::Members, all.iter().copied());
                group.numbered_for = all.into_iter().filter(|user| self.is_taken_for(*user, name, room)).collect();
                group.set_role(own, Some(RoomRole::Owner))?;
                Ok((name.clone(), group))
            }
            None if members.is_empty() || (all.len() < 2 && env.level < FeatureLevel::THREADS) => {
                Err(ErrorCode::NoSuchAccount)
            }
            None => {
                let group = Group::of(Privacy::Direct, all);
                Ok((direct_name(accounts, &group), group))
            }
        }
    }

    /// Finds the direct message between exactly these accounts, and adds back any participants who have left it.
    pub(in crate::chat) fn reopen_direct(&mut self, env: &Env, name: &Name, group: &Group) -> Option<&Room> {
        let members = |group: &Group| group.roles().map(|(account, _)| account).collect::<Vec<_>>();
        let indexed = members(group)
            .into_iter()
            .flat_map(|account| [false, true].map(|numbered| self.private.rooms(account, &name.folded, numbered)));
        let is_same = |other: &Group| other == group || (env.is_hardened() && members(other) == members(group));
        let id =
            indexed.flatten().find(|id| self.get(*id).and_then(|room| room.group.as_deref()).is_some_and(is_same))?;
        for account in members(group) {
            if !self.is_visible(Some(account), self.get(id)?) {
                self.set_role(id, account, Some(RoomRole::Member)).ok()?;
            }
        }
        self.get(id)
    }

    pub(in crate::chat) fn set_topic(
        &mut self,
        (room, has_joined): (RoomId, bool),
        text: &str,
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let room = self.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?;
        if !has_joined {
            return Err(ErrorCode::NotMember);
        }
        room.topic = text.into();
        events.push(room.next_event(false));
        Ok(Outcome::Done)
    }

    /// Renames a room for the account `own`, and records its old name.
    pub(in crate::chat) fn change_name(
        &mut self,
        env: &Env,
        own: AccountId,
        room: RoomId,
        name: &Name,
    ) -> Result<(), ErrorCode> {
        let target_room = self.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let privacy = target_room.privacy();
        if privacy == Privacy::Members {
            check_private_name(env, name)?;
        }
        let is_public_name =
            privacy == Privacy::Everybody && self.named(&name.folded).is_some_and(|other| other.id != room);
        if is_public_name || self.holder(own, &name.folded).is_some_and(|other| other.id != room) {
            return Err(ErrorCode::RoomExists);
        }
        if env.is_hardened() && target_room.name.folded != name.folded {
            if env.level >= FeatureLevel::GUARDED_ROOMS {
                self.add_former_name(room, target_room.name.folded.clone());
            }
            self.renamed.insert(room, env.applied);
        }
        self.vacate_name(env, Owner::Account(own), room);
        let is_same = |room: &&mut Room| env.level >= FeatureLevel::AGING && room.name.folded == name.folded;
        match self.get_mut(room).filter(is_same) {
            // The name means what it did, so the members need not confirm it again.
            Some(room) => room.name = Name::new(&name.shown, &name.folded),
            None => self.rename(room, name),
        }
        self.claim_name(own, room);
        self.contest_vacant_name(room, None);
        Ok(())
    }

    /// Records the current name of a public room that `by` is about to rename or delete, so that a private room
    /// cannot take the name over.
    pub(in crate::chat) fn vacate_name(&mut self, env: &Env, by: Owner, id: RoomId) {
        if let Some(room) = self.get(id).filter(|room| env.is_hardened() && room.privacy() == Privacy::Everybody) {
            let (name, entry) = (room.name.folded.clone(), env.entry(by, ()));
            self.private.vacated.insert_evicting(name, entry, limits::evicting(limits::VACATED_NAMES_MAX));
        }
    }

    /// Checks that `own` may give a role to `user`. Returns the user's current role, and the one to store.
    pub(in crate::chat) fn check_role_change(
        &self,
        env: &Env,
        accounts: &Accounts,
        (own, principal): (AccountId, Principal<'_>),
        room: RoomId,
        user: AccountId,
        role: Option<RoomRole>,
    ) -> Result<(Option<RoomRole>, Option<RoomRole>), ErrorCode> {
        let group = self.get(room).ok_or(ErrorCode::NoSuchRoom)?.group.as_deref();
        let privacy = group.map_or(Privacy::Everybody, |group| group.privacy);
        let own_role = effective_role(principal, group).unwrap_or(RoomRole::Member);
        let target_role = group.and_then(|group| group.role(user));
        let outranks = own_role == RoomRole::Owner || target_role.max(role) < Some(RoomRole::Moderator);
        let is_permitted = if user == own { role < Some(own_role) } else { outranks };
        let leaves = env.is_hardened() && user == own && role.is_none() && self.notices_of(accounts, own) != Some(room);
        if !is_permitted || (privacy == Privacy::Direct && !leaves) {
            return Err(ErrorCode::NotPermitted);
        }
        if role > Some(RoomRole::Member) && accounts.is_integration(user) {
            return Err(ErrorCode::NotForIntegrations);
        }
        // In a public room, the member role is the same as having no role.
        let role = role.filter(|role| privacy != Privacy::Everybody || *role != RoomRole::Member);
        // Record a participant who leaves a direct message as banned instead of removing them, so that the conversation
        // can be found and resumed later.
        let role = if privacy == Privacy::Direct { Some(RoomRole::Banned) } else { role };
        let is_full = group.is_some_and(|group| group.size() >= env.capacity(Capacity::MembersPerRoom));
        if is_full && target_role.is_none() && role.is_some() {
            return Err(ErrorCode::TooManyPeople);
        }
        Ok((target_role, role))
    }

    /// Marks the name of private room `id` as ambiguous for a new `member` if a public room took the same name later.
    /// Otherwise a non-member could create that public room and receive the messages that new members send. The name is
    /// left alone if the member already posts in the public room.
    pub(in crate::chat) fn contest_public_name(
        &mut self,
        env: &Env,
        inviter: AccountId,
        member: AccountId,
        id: RoomId,
        has_posted_in: impl Fn(RoomId) -> bool,
    ) {
        let Some(room) = self.get(id).filter(|room| room.privacy() == Privacy::Members) else { return };
        let name = room.name.folded.clone();
        let public = self.find(Some(member), &name).filter(|other| other.privacy() == Privacy::Everybody);
        let Some(public) = public.filter(|_| env.is_hardened()) else { return };
        let named_at = |room: RoomId| self.renamed.get(&room).map_or(room.0, |index| env.id_at(*index));
        // Renames before feature level 6 were not recorded, so also check whether the inviter uses the plain name.
        let was_first = named_at(id) < named_at(public.id) || !room.is_numbered_for(inviter);
        // Posts in a renamed room do not count, because the member may have posted them under its old name.
        let is_in_use = has_posted_in(public.id) && !self.renamed.contains_key(&public.id);
        if was_first && !is_in_use {
            self.private.retire(member, name, CONTESTED, false);
        }
    }

    /// Returns whether an account is banned from a room, or is no member of a private one.
    pub(in crate::chat) fn excludes(&self, id: RoomId, user: AccountId) -> bool {
        let group = self.get(id).and_then(|room| room.group.as_deref());
        group.and_then(|group| group.role(user)).map_or(is_private(group), |role| role == RoomRole::Banned)
    }

    /// Gives a private room a new owner if it has lost its owner. Returns false if no person is left in it.
    pub(in crate::chat) fn appoint_owner(&mut self, env: &Env, accounts: &Accounts, id: RoomId) -> bool {
        let group = self.get(id).and_then(|room| room.group.as_deref());
        let Some(group) = group.filter(|_| is_private(group)) else { return true };
        // Direct messages must not get an owner, because an owner could edit the other participants' messages.
        let needs_owner = group.privacy == Privacy::Members || !env.is_hardened();
        let members = group.roles().filter(|(user, role)| *role > RoomRole::Banned && !accounts.is_integration(*user));
        let is_preferred =
            |user, role| role == RoomRole::Owner || (env.has_ownership() && accounts.is_active_user(user));
        let next_owner = members.max_by_key(|&(user, role)| (is_preferred(user, role), role, std::cmp::Reverse(user)));
        let Some((next_owner, role)) = next_owner else { return false };
        if role < RoomRole::Owner && needs_owner {
            // Cannot fail: the account is already a member.
            let _ = self.set_role(id, next_owner, Some(RoomRole::Owner));
        }
        true
    }

    pub(in crate::chat) fn forget_account(&mut self, account: AccountId) {
        self.private.forget_account(account);
    }

    /// Migrates the tables to feature level 6.
    pub(in crate::chat) fn harden(&mut self) {
        self.private.tracks_history = true;
        let remote = self.after(RoomId(0)).filter(|room| room.creator_origin != Origin(0));
        for (room, origin) in remote.map(|room| (room.id, room.creator_origin)).collect::<Vec<_>>() {
            self.owners.charge(room, Owner::Network(origin));
        }
    }
}

/// Rejects a name like `plans~4711`, which could shadow the `NAME~ID` form of another room.
fn check_private_name(env: &Env, name: &Name) -> Result<(), ErrorCode> {
    let is_numbered = name.folded.rsplit_once('~').is_some_and(|(_, id)| id.parse::<u64>().is_ok());
    if is_numbered && env.is_hardened() { Err(ErrorCode::ConfusableName) } else { Ok(()) }
}

/// Builds the name of a direct message. It cannot collide with other room names, which contain no spaces. So an
/// account's notes to itself have its name twice.
fn direct_name(accounts: &Accounts, group: &Group) -> Name {
    let users = || group.roles().chain(group.roles().filter(|_| group.size() == 1));
    let names = || users().filter_map(|(user, _)| accounts.get(user)).map(|account| &account.name);
    let shown: Vec<&str> = names().map(|name| &*name.shown).collect();
    let folded: Vec<&str> = names().map(|name| &*name.folded).collect();
    Name::new(&shown.join(DIRECT_SEPARATOR), &folded.join(DIRECT_SEPARATOR))
}
