//! Tracks which private room a name refers to for each account, and which room it used to refer to.
//!
//! Private rooms may share a name, so each account has its own view of room names. These terms are used here and in
//! `rooms`:
//!
//! - Plain name: the room's own name, such as `plans`.
//! - Numbered name: the unique form `NAME~ID`, such as `plans~4711`, used when the plain name is taken.
//! - Former name: a name that used to refer to a private room. It is blocked (requests that use it are rejected), so
//!   that messages meant for that room do not end up in another one.
//! - Contested name: a name that is blocked because it could refer to several rooms.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::room::Room;
use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, RoomId};

/// Set in the eviction rank of a former name that the account has actually used. Such names are evicted last, so a
/// flood of unwanted invitations cannot push them out.
const USED_RANK: u64 = 1 << 63;

/// Stored in `former` instead of a room id if a name could refer to several rooms. The name is rejected as ambiguous
/// until the account chooses one of them.
pub(super) const CONTESTED: RoomId = RoomId(0);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PrivateNames {
    /// One entry per member of each private room: (member, case-folded room name, whether the member must use the
    /// numbered name, room id).
    current: BTreeSet<(AccountId, Arc<str>, bool, RoomId)>,
    /// Whether the tables below are maintained. True from feature level 6 on.
    pub tracks_history: bool,
    /// (account, room) pairs where another user invited the account to the room or renamed the room, and the account
    /// has not used the room since. The room's name becomes ambiguous for the account if a second room has the same
    /// name.
    pub unconfirmed: BTreeSet<(AccountId, RoomId)>,
    /// Each account's former room names, mapped to the private room that the name last referred to, or to `CONTESTED`.
    pub former: SharedTable<(AccountId, Arc<str>), RoomId>,
    /// Contested names for which the account is still a member of a room with that name. They are also recorded here
    /// because other users can evict entries from `former` by flooding it.
    pub contested: BTreeSet<(AccountId, Arc<str>)>,
    /// The old names of public rooms that were renamed or deleted. Scripts may still send to these names, so an
    /// invitation to a private room must not take them over.
    pub vacated: SharedTable<Arc<str>, ()>,
}

impl PrivateNames {
    /// Returns the account's private rooms that are called `name`, oldest first. `numbered` selects whether to return
    /// the rooms that it addresses by numbered name or by plain name.
    pub fn rooms(
        &self,
        account: AccountId,
        name: &Arc<str>,
        numbered: bool,
    ) -> impl DoubleEndedIterator<Item = RoomId> + use<'_> {
        let key = |room| (account, name.clone(), numbered, RoomId(room));
        self.current.range(key(0)..=key(u64::MAX)).map(|(.., room)| *room)
    }

    /// Updates the entry in `current` for one member of a room.
    pub fn index(&mut self, account: AccountId, room: &Room) {
        let numbered = room.is_numbered_for(account);
        self.current.remove(&(account, room.name.folded.clone(), !numbered, room.id));
        self.current.insert((account, room.name.folded.clone(), numbered, room.id));
    }

    /// Records that `account` has become a member of `room`, or that the room has been renamed.
    pub fn add(&mut self, account: AccountId, room: &Room) {
        self.index(account, room);
        if self.tracks(room) {
            self.unconfirmed.insert((account, room.id));
            for name in names(account, room) {
                self.release(account, name);
            }
        }
    }

    /// Records that `account` is about to lose access to `room`, or that the room is about to be renamed.
    pub fn remove(&mut self, account: AccountId, room: &Room) {
        self.current.remove(&(account, room.name.folded.clone(), room.is_numbered_for(account), room.id));
        if self.rooms(account, &room.name.folded, true).next().is_none() {
            self.contested.remove(&(account, room.name.folded.clone()));
        }
        if self.tracks(room) {
            let was_used = !self.unconfirmed.remove(&(account, room.id));
            names(account, room).for_each(|name| self.retire(account, name, room.id, was_used));
        }
    }

    /// Blocks `name` for `account`, recording that it last referred to `room`. `was_used` is whether the account has
    /// used that room.
    pub fn retire(&mut self, account: AccountId, name: Arc<str>, room: RoomId, was_used: bool) {
        if room == CONTESTED && self.rooms(account, &name, true).next().is_some() {
            self.contested.insert((account, name.clone()));
        }
        let rank = if was_used { USED_RANK | room.0 } else { room.0 };
        let entry = Entry { owner: Owner::Account(account), rank, value: room };
        self.former.insert_evicting((account, name), entry, limits::evicting(limits::FORMER_NAMES_MAX));
    }

    /// If `name` is blocked for `account`, returns the room that it last referred to, or [`CONTESTED`].
    pub fn former_room(&self, account: AccountId, name: &Arc<str>) -> Option<RoomId> {
        let key = (account, name.clone());
        self.former.get(&key).copied().or_else(|| self.contested.contains(&key).then_some(CONTESTED))
    }

    /// Unblocks `name` for `account`.
    pub fn release(&mut self, account: AccountId, name: Arc<str>) {
        let key = (account, name);
        self.former.remove(&key);
        self.contested.remove(&key);
    }

    pub fn forget_account(&mut self, account: AccountId) {
        let names = self.former.keys((account, Arc::default())..).take_while(|(other, _)| *other == account);
        for name in names.collect::<Vec<_>>() {
            self.former.remove(&name);
        }
    }

    /// Returns whether name history is kept for `room`. Direct messages are excluded, because they are identified by
    /// their members rather than by name.
    pub fn tracks(&self, room: &Room) -> bool {
        self.tracks_history && room.privacy() == Privacy::Members
    }
}

/// Returns the names by which a member can address a room.
fn names(account: AccountId, room: &Room) -> impl Iterator<Item = Arc<str>> {
    let plain = (!room.is_numbered_for(account)).then(|| room.name.folded.clone());
    plain.into_iter().chain([room.numbered_name().into()])
}
