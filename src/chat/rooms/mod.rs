//! The table of rooms, and the resolution of room names. See `private_names` for the terms used here.

mod changes;
pub(super) mod display_name;
mod events;
mod former_names;
pub(crate) mod groups;
pub(crate) mod own_rooms;
mod private_names;
mod quotas;
pub(super) mod room;
pub(super) mod snapshot;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use self::private_names::{CONTESTED, PrivateNames};
use crate::chat::accounts::grants::pinned_room;
use crate::chat::accounts::{Accounts, Principal};
use crate::chat::actor::KeyId;
use crate::chat::env::{Entry, Env, Ledger, Owner};
use crate::model::{ErrorCode, Name, Privacy, RoomRole};
use crate::types::{AccountId, LogIndex, Origin, RoomId};

pub use self::room::Room;

/// All rooms, indexed by id and by folded name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rooms {
    rooms: BTreeMap<RoomId, Room>,
    /// The public rooms.
    by_name: BTreeMap<Arc<str>, RoomId>,
    /// The private rooms, by member.
    by_member: BTreeSet<(AccountId, RoomId)>,
    /// The number of rooms created from each remote network.
    count_by_origin: BTreeMap<Origin, u32>,
    /// The user whose quota each room counts against. Maintained from feature level 6 on.
    owners: Ledger<RoomId>,
    /// For each renamed room, the log index of its latest rename. Maintained from feature level 6 on.
    renamed: BTreeMap<RoomId, LogIndex>,
    /// The latest case-folded names that each renamed room has had, oldest first. Maintained from feature level 8 on.
    former_names: BTreeMap<RoomId, Vec<Arc<str>>>,
    /// The former names that lead every sender to a public room, while no room has them. Maintained from feature level 9 on.
    forwarded: BTreeMap<Arc<str>, RoomId>,
    private: PrivateNames,
    /// The number of messages ever posted: in all rooms, and in those that were deleted.
    message_count: u64,
    deleted_room_messages: u64,
}

impl Rooms {
    /// Adds an empty public room. The caller must ensure that its id and name are unused.
    pub fn add(&mut self, id: RoomId, name: &Name) -> &mut Room {
        self.insert(Room::new(id, Name::new(&name.shown, &name.folded)))
    }

    pub(super) fn public_count(&self) -> usize {
        self.by_name.len()
    }

    /// Adds a room. The caller must ensure that its id is unused and, if it is public, that no public room has its
    /// name.
    pub fn insert(&mut self, room: Room) -> &mut Room {
        if room.privacy() == Privacy::Everybody {
            self.by_name.insert(room.name.folded.clone(), room.id);
        }
        for account_id in room.private_members() {
            self.by_member.insert((account_id, room.id));
            self.private.add(account_id, &room);
        }
        if room.creator_origin != Origin(0) {
            *self.count_by_origin.entry(room.creator_origin).or_default() += 1;
        }
        self.rooms.entry(room.id).or_insert(room)
    }

    /// Removes a room. All sessions must have left it.
    pub fn remove(&mut self, id: RoomId) -> Option<Room> {
        self.keep_contested(id, None);
        let room = self.rooms.remove(&id)?;
        if room.privacy() == Privacy::Everybody {
            self.by_name.remove(&room.name.folded);
        }
        for account_id in room.private_members() {
            self.by_member.remove(&(account_id, id));
            self.private.remove(account_id, &room);
        }
        self.owners.release(id);
        self.renamed.remove(&id);
        self.deleted_room_messages += room.seq.0;
        if self.former_names.remove(&id).is_some() {
            self.forwarded.retain(|_, room| *room != id);
        }
        if let Some(count) = self.count_by_origin.get_mut(&room.creator_origin) {
            *count -= 1;
            if *count == 0 {
                self.count_by_origin.remove(&room.creator_origin);
            }
        }
        Some(room)
    }

    /// Counts the members of all private rooms and direct conversations.
    pub(crate) fn private_memberships(&self) -> usize {
        self.by_member.len()
    }

    /// Renames a room. The caller must ensure that the name is available.
    pub fn rename(&mut self, id: RoomId, name: &Name) {
        self.keep_contested(id, None);
        let members = self.get(id).into_iter().flat_map(Room::private_members);
        let numbered_for = members.filter(|account_id| self.is_taken_for(*account_id, name, id)).collect();
        let Some(room) = self.rooms.get_mut(&id) else { return };
        room.private_members().for_each(|account_id| self.private.remove(account_id, room));
        if let Some(group) = &mut room.group {
            group.numbered_for = numbered_for;
        }
        let old = std::mem::replace(&mut room.name, Name::new(&name.shown, &name.folded));
        room.private_members().for_each(|account_id| self.private.add(account_id, room));
        if self.by_name.get(&old.folded) == Some(&id) {
            self.by_name.remove(&old.folded);
            self.by_name.insert(room.name.folded.clone(), id);
        }
    }

    /// Sets or removes an account's role in a room. Returns false if it was unchanged.
    ///
    /// # Errors
    /// [`ErrorCode::NoSuchRoom`], or [`ErrorCode::TooManyPeople`] if the member limit is reached.
    pub fn set_role(&mut self, id: RoomId, account_id: AccountId, role: Option<RoomRole>) -> Result<bool, ErrorCode> {
        if role <= Some(RoomRole::Banned) {
            self.keep_contested(id, Some(account_id));
        }
        let is_taken = self.get(id).is_some_and(|room| self.is_taken_for(account_id, &room.name, id));
        let room = self.rooms.get_mut(&id).ok_or(ErrorCode::NoSuchRoom)?;
        let is_member = room.privacy() != Privacy::Everybody && role > Some(RoomRole::Banned);
        if !is_member && self.by_member.remove(&(account_id, id)) {
            self.private.remove(account_id, room);
        }
        let group = room.group.get_or_insert_default();
        let is_new = group.set_role(account_id, role)?;
        if is_member {
            group.numbered_for.extend(is_taken.then_some(account_id));
            if self.by_member.insert((account_id, id)) {
                self.private.add(account_id, room);
            } else {
                self.private.index(account_id, room);
            }
        } else if group.is_default() {
            room.group = None;
        }
        Ok(is_new)
    }

    /// Archives or unarchives a room.
    pub fn archive(&mut self, id: RoomId, is_archived: bool) {
        if let Some(room) = self.rooms.get_mut(&id) {
            let group = room.group.get_or_insert_default();
            group.is_archived = is_archived;
            if group.is_default() {
                room.group = None;
            }
        }
    }

    /// Records the network from which a room was created. Returns false if it is already set or the room does not
    /// exist.
    pub(super) fn set_origin(&mut self, id: RoomId, origin: Origin) -> bool {
        let Some(room) = self.rooms.get_mut(&id).filter(|room| room.creator_origin == Origin(0)) else { return false };
        room.creator_origin = origin;
        *self.count_by_origin.entry(origin).or_default() += 1;
        true
    }

    /// Returns the number of rooms created from `origin`. Rooms created locally are not counted.
    #[must_use]
    pub fn count_from(&self, origin: Origin) -> u32 {
        self.count_by_origin.get(&origin).copied().unwrap_or_default()
    }

    /// Returns the highest number of rooms that were created from one remote network.
    pub(super) fn most_from_one_network(&self) -> usize {
        self.count_by_origin.values().max().map_or(0, |count| *count as usize)
    }

    /// Returns the private rooms of which an account is a member.
    pub fn private_rooms_of(&self, account_id: AccountId) -> impl DoubleEndedIterator<Item = &Room> {
        let all = self.by_member.range((account_id, RoomId(0))..=(account_id, RoomId(u64::MAX)));
        all.filter_map(|(_, id)| self.rooms.get(id))
    }

    /// Returns the room that a folded name refers to for an account, or for a guest if `account_id` is `None`.
    ///
    /// A private room may share its name with other rooms, because rejecting a duplicate name would reveal that the
    /// private room exists. For each account, the name keeps referring to the first room that had it, and later rooms
    /// must be addressed as `NAME~ID`. Otherwise, another user could create a private room called `ops`, invite the
    /// account, and receive everything that it sends to `ops`.
    #[must_use]
    pub fn find(&self, account_id: Option<AccountId>, folded: &str) -> Option<&Room> {
        self.resolve_for_account(account_id, folded).ok().flatten()
    }

    /// Like [`Rooms::find`], but distinguishes an unused name (`Ok(None)`) from a blocked or ambiguous name (`Err`).
    pub(super) fn resolve_for_account(
        &self,
        account: Option<AccountId>,
        folded: &str,
    ) -> Result<Option<&Room>, ErrorCode> {
        let Some(account) = account else { return Ok(self.named(folded)) };
        let name = Arc::from(folded);
        if let Some(former) = self.private.former_room(account, &name) {
            return Err(if former == CONTESTED { ErrorCode::AmbiguousRoom } else { ErrorCode::RoomMoved });
        }
        match self.holder(account, &name) {
            Some(room) if room.name.folded == name && self.is_ambiguous(account, room) => Err(ErrorCode::AmbiguousRoom),
            // The account is in a private room with this name. If the name were reported as unused, the caller could
            // create a public room and publish messages that were meant for the private room.
            None if self.private.tracks_history && self.private.rooms(account, &name, true).next().is_some() => {
                Err(ErrorCode::AmbiguousRoom)
            }
            found => Ok(found),
        }
    }

    /// Like [`Rooms::resolve_for_account`], but a token that is limited to one public room always finds that room.
    pub(super) fn resolve(&self, principal: Principal<'_>, folded: &str) -> Result<Option<&Room>, ErrorCode> {
        match self.pinned(principal, folded) {
            Some(room) => Ok(Some(room)),
            None => self.resolve_for_account(principal.account_id(), folded),
        }
    }

    /// Like [`Rooms::resolve`], but for callers that never create a room. A blocked name that no existing room has is
    /// reported as not found rather than as an error.
    pub(crate) fn lookup(&self, principal: Principal<'_>, folded: &str) -> Result<Option<&Room>, ErrorCode> {
        match (self.resolve(principal, folded), principal.account_id()) {
            (Err(_), Some(account)) if self.successor(account, &folded.into()) == Ok(None) => Ok(None),
            (resolved, _) => resolved,
        }
    }

    /// Returns the public room with this name if the principal is a token that is limited to exactly that room. Such a
    /// token keeps working even if an invitation makes the name ambiguous for its account.
    fn pinned(&self, principal: Principal<'_>, folded: &str) -> Option<&Room> {
        let (Principal::Account(_, token_scope) | Principal::Bot(_, token_scope)) = principal else { return None };
        let [only] = &token_scope.rooms[..] else { return None };
        self.named(folded).filter(|room| pinned_room(only) == Some(room.id))
    }

    /// Returns the room that `name` currently refers to for `account`, without checking whether the name is blocked or
    /// ambiguous.
    pub(super) fn holder(&self, account: AccountId, name: &Arc<str>) -> Option<&Room> {
        let own = self.private.rooms(account, name, false).next_back().and_then(|id| self.get(id));
        // A room can literally be called `v~12`, which may also be the numbered name of a different room. If the
        // account already uses the room with the literal name, that room takes precedence.
        if self.private.tracks_history && own.is_some_and(|own| !self.private.unconfirmed.contains(&(account, own.id)))
        {
            return own;
        }
        let numbered = name.rsplit_once('~').and_then(|(_, id)| self.get(RoomId(id.parse().ok()?)));
        numbered
            .filter(|room| self.is_visible(Some(account), room) && *room.numbered_name() == **name)
            .or(own)
            .or_else(|| self.named(name))
    }

    /// Returns the private rooms that the name `folded` may refer to for `account`, or last referred to.
    pub(super) fn private_meanings(&self, account: AccountId, folded: &str) -> impl Iterator<Item = RoomId> {
        let name = Arc::from(folded);
        let current = match self.holder(account, &name) {
            Some(room) => (room.privacy() != Privacy::Everybody).then_some(room.id),
            None => self.private.rooms(account, &name, true).next(),
        };
        current.into_iter().chain(self.private.former_room(account, &name))
    }

    pub(super) fn is_visible(&self, account: Option<AccountId>, room: &Room) -> bool {
        room.privacy() == Privacy::Everybody
            || account.is_some_and(|account| self.by_member.contains(&(account, room.id)))
    }

    /// Returns whether the name of `room` is ambiguous for `account`. This is the case if the account has not used the
    /// room yet and can also see another room with the same name.
    fn is_ambiguous(&self, account: AccountId, room: &Room) -> bool {
        let name = &room.name.folded;
        self.private.unconfirmed.contains(&(account, room.id))
            && !room.is_numbered_for(account)
            && (self.named(name).is_some() || self.private.rooms(account, name, true).next().is_some())
    }

    /// Keeps an ambiguous name blocked when room `id` is about to be renamed, deleted or left. Otherwise the name would
    /// silently resolve to the remaining room. Applies to `member`, or to all members if that is `None`.
    fn keep_contested(&mut self, id: RoomId, member: Option<AccountId>) {
        let Some(room) = self.get(id) else { return };
        let name = Arc::clone(&room.name.folded);
        let numbered = room.group.iter().flat_map(|group| &group.numbered_for).copied();
        for account in numbered.filter(|candidate| member.is_none_or(|member| member == *candidate)).collect::<Vec<_>>()
        {
            let holder = self.private.rooms(account, &name, false).next_back();
            if let Some(holder) = holder.filter(|holder| self.private.unconfirmed.contains(&(account, *holder))) {
                self.set_numbered(account, holder, true);
                self.private.retire(account, Arc::clone(&name), CONTESTED, false);
            }
        }
    }

    /// Blocks the plain name of private room `id` for members who address the room as `NAME~ID` although no other room
    /// has that name. Otherwise the name would resolve to the next public room that is created with it. Applies to
    /// `member`, or to all members if that is `None`.
    pub(super) fn contest_vacant_name(&mut self, id: RoomId, member: Option<AccountId>) {
        let Some(room) = self.get(id).filter(|room| self.private.tracks(room)) else { return };
        let name = Arc::clone(&room.name.folded);
        let is_vacant = |account: &AccountId| {
            member.is_none_or(|member| member == *account)
                && self.private.former_room(*account, &name).is_none()
                && self.holder(*account, &name).is_none()
        };
        let numbered = room.group.iter().flat_map(|group| &group.numbered_for).copied();
        for account in numbered.filter(is_vacant).collect::<Vec<_>>() {
            self.private.retire(account, Arc::clone(&name), CONTESTED, false);
        }
    }

    /// Records that `account` has used room `id`, so that later rooms with the same name do not make the name
    /// ambiguous. Does nothing if the name is already ambiguous. Returns whether the room was newly confirmed.
    pub(super) fn confirm(&mut self, account: AccountId, id: RoomId) -> bool {
        self.private.unconfirmed.contains(&(account, id))
            && self.get(id).is_some_and(|room| !self.is_ambiguous(account, room))
            && self.private.unconfirmed.remove(&(account, id))
    }

    /// Confirms a room for a team integration, even if a later room shares its name. An integration cannot choose between them.
    pub(super) fn confirm_integration(&mut self, account: AccountId, id: RoomId) {
        self.private.unconfirmed.remove(&(account, id));
    }

    /// Makes the plain name of room `id` refer to that room for `account`. Called when the account explicitly chooses
    /// the name, by creating or renaming a room.
    pub(super) fn claim_name(&mut self, account: AccountId, id: RoomId) {
        let Some(room) = self.get(id).filter(|_| self.private.tracks_history) else { return };
        let name = Arc::clone(&room.name.folded);
        self.private.release(account, name);
        self.private.unconfirmed.remove(&(account, id));
        self.set_numbered(account, id, false);
    }

    /// Sets whether `account` must address a private room as `NAME~ID`. Returns false if the account is not a member.
    pub(super) fn set_numbered(&mut self, account: AccountId, id: RoomId, is_numbered: bool) -> bool {
        let room = self.rooms.get_mut(&id).filter(|_| self.by_member.contains(&(account, id)));
        let Some(room) = room else { return false };
        let numbered = &mut room.group.get_or_insert_default().numbered_for;
        numbered.remove(&account);
        numbered.extend(is_numbered.then_some(account));
        self.private.index(account, room);
        true
    }

    /// Returns the existing room that a blocked name should refer to once it is unblocked: the public room with that
    /// name, or else the account's only private room with that name. Fails if the choice is ambiguous.
    pub(super) fn successor(&self, account: AccountId, name: &Arc<str>) -> Result<Option<RoomId>, ErrorCode> {
        if self.private.rooms(account, name, false).next().is_some() {
            return Err(ErrorCode::AmbiguousRoom);
        }
        let mut private = self.private.rooms(account, name, true);
        match (self.named(name), private.next(), private.next()) {
            (Some(public), ..) => Ok(Some(public.id)),
            (None, only, None) => Ok(only),
            (None, _, Some(_)) => Err(ErrorCode::AmbiguousRoom),
        }
    }

    /// Returns the name by which an account addresses a room.
    #[must_use]
    pub fn name_for(&self, account_id: Option<AccountId>, room: &Room) -> Arc<str> {
        let is_first = room.privacy() == Privacy::Direct
            || self.find(account_id, &room.name.folded).is_some_and(|found| found.id == room.id);
        if is_first { Arc::clone(&room.name.shown) } else { room.numbered_name().into() }
    }

    /// Returns whether `name` is unavailable as the account's name for room `id`, because it refers or used to refer to
    /// a different room.
    #[must_use]
    pub fn is_taken_for(&self, account_id: AccountId, name: &Name, id: RoomId) -> bool {
        let former = self.private.former_room(account_id, &name.folded);
        match former.or_else(|| self.holder(account_id, &name.folded).map(|room| room.id)) {
            Some(other) => other != id,
            None => {
                let mut numbered = self.private.rooms(account_id, &name.folded, true);
                self.private.vacated.get(&name.folded).is_some()
                    || (self.private.tracks_history && numbered.next().is_some())
            }
        }
    }

    /// Looks up a room by id.
    #[must_use]
    pub fn get(&self, id: RoomId) -> Option<&Room> {
        self.rooms.get(&id)
    }

    /// Looks up a room by id, for modification.
    pub fn get_mut(&mut self, id: RoomId) -> Option<&mut Room> {
        self.rooms.get_mut(&id)
    }

    /// Looks up a public room by its folded name.
    #[must_use]
    pub fn named(&self, folded: &str) -> Option<&Room> {
        self.by_name.get(folded).and_then(|id| self.rooms.get(id))
    }

    /// Returns the rooms with an id above `id`, in ascending order.
    pub fn after(&self, id: RoomId) -> impl Iterator<Item = &Room> {
        self.rooms.range((Bound::Excluded(id), Bound::Unbounded)).map(|(_, room)| room)
    }

    /// Returns the number of rooms.
    #[must_use]
    pub fn len(&self) -> usize {
        self.rooms.len()
    }

    /// Returns whether there are no rooms.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.rooms.is_empty()
    }

    #[cfg(test)]
    pub(super) fn evict_former_names(&mut self) {
        self.private.former = Default::default();
    }

    /// Returns whether another user has put an account into a room that it has not used since.
    pub(super) fn is_unconfirmed(&self, account: AccountId, room: RoomId) -> bool {
        self.private.unconfirmed.contains(&(account, room))
    }

    /// Returns whether `key` used to belong to an account and the room name `folded` may refer to one of that account's
    /// private rooms. A script whose key was removed may keep running as a guest, and must not post private messages to
    /// a public room with the same name.
    pub(crate) fn may_mean_private_room(&self, env: &Env, accounts: &Accounts, key: &KeyId, folded: &str) -> bool {
        match accounts.former_key(key) {
            None => false,
            Some(&Entry { owner: Owner::Account(account), rank, .. }) if accounts.get(account).is_some() => {
                // Ignore rooms created after the key was removed, so that the response does not reveal them.
                self.private_meanings(account, folded).any(|room| room.0 <= env.id_at(LogIndex(rank)))
            }
            Some(_) => self.named(folded).is_none(),
        }
    }
}
