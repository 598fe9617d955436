//! Tracks which private room a name refers to for each account, now and in the past.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::room::Room;
use super::shares::{Entry, Owner, SharedTable};
use crate::limits;
use crate::model::Privacy;
use crate::types::{AccountId, RoomId};

/// Added to the rank of a former name that the account has used, so that unwanted invitations cannot evict it.
const USED_RANK: u64 = 1 << 63;

/// The placeholder in `former` for a name that several rooms have had, so that the account must choose one.
pub(super) const CONTESTED: RoomId = RoomId(0);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct PrivateNames {
    /// (member, folded name, whether the member knows the room by its numbered name, room).
    current: BTreeSet<(AccountId, Arc<str>, bool, RoomId)>,
    /// Whether the history tables below are maintained, which is the case from feature level 6 on.
    pub tracks_history: bool,
    /// Names that another user's invitation or rename gave to the account, and that it has not used yet.
    pub unconfirmed: BTreeSet<(AccountId, RoomId)>,
    /// Names that no longer refer to the private room that they last referred to.
    pub former: SharedTable<(AccountId, Arc<str>), RoomId>,
    /// Contested names of rooms of which the account is still a member. Other users can flood `former`, but not this.
    pub contested: BTreeSet<(AccountId, Arc<str>)>,
    /// Names that public rooms had. Scripts may still send to them, so an invitation does not take them over.
    pub vacated: SharedTable<Arc<str>, ()>,
}

impl PrivateNames {
    /// Returns the account's private rooms of that name, oldest first.
    pub fn rooms(
        &self,
        account: AccountId,
        name: &Arc<str>,
        numbered: bool,
    ) -> impl DoubleEndedIterator<Item = RoomId> + use<'_> {
        let key = |room| (account, name.clone(), numbered, RoomId(room));
        self.current.range(key(0)..=key(u64::MAX)).map(|(.., room)| *room)
    }

    /// Indexes a room under the name by which a member knows it now.
    pub fn index(&mut self, account: AccountId, room: &Room) {
        let numbered = room.is_numbered_for(account);
        self.current.remove(&(account, room.name.folded.clone(), !numbered, room.id));
        self.current.insert((account, room.name.folded.clone(), numbered, room.id));
    }

    /// Records that an account became a member, or that its room has a new name.
    pub fn add(&mut self, account: AccountId, room: &Room) {
        self.index(account, room);
        if self.tracks(room) {
            self.unconfirmed.insert((account, room.id));
            for name in names(account, room) {
                self.release(account, name);
            }
        }
    }

    /// Records that an account is about to lose a room, or the room its name.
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

    /// Records that a name last meant `room` to an account.
    pub fn retire(&mut self, account: AccountId, name: Arc<str>, room: RoomId, was_used: bool) {
        if room == CONTESTED && self.rooms(account, &name, true).next().is_some() {
            self.contested.insert((account, name.clone()));
        }
        let rank = if was_used { USED_RANK | room.0 } else { room.0 };
        let entry = Entry { owner: Owner::Account(account), rank, value: room };
        self.former.insert_evicting((account, name), entry, limits::FORMER_NAMES_MAX);
    }

    /// Returns the room that a rejected name last meant to an account, or [`CONTESTED`].
    pub fn former_room(&self, account: AccountId, name: &Arc<str>) -> Option<RoomId> {
        let key = (account, name.clone());
        self.former.get(&key).copied().or_else(|| self.contested.contains(&key).then_some(CONTESTED))
    }

    /// Makes a rejected name usable again.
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

    /// Direct messages are addressed by their members, not by name.
    pub fn tracks(&self, room: &Room) -> bool {
        self.tracks_history && room.privacy() == Privacy::Members
    }
}

/// Returns the names by which a member can address a room.
fn names(account: AccountId, room: &Room) -> impl Iterator<Item = Arc<str>> {
    let plain = (!room.is_numbered_for(account)).then(|| room.name.folded.clone());
    plain.into_iter().chain([room.numbered_name().into()])
}
