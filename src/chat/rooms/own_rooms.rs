//! The rooms to which only the cluster posts: the audit log, the health room, and the notices of each account.
//!
//! An account's notices tell it of password resets, pairings and new destinations. They are a direct conversation whose only
//! participant is the account, so clients of every release show them and notify about them. A user with the new password can
//! neither delete a notice nor leave the conversation.

use super::Rooms;
use super::groups::Group;
use super::room::Room;
use crate::chat::accounts::Accounts;
use crate::chat::env::{Env, Owner};
use crate::config::Capacity;
use crate::model::{Name, Privacy};
use crate::types::{AccountId, LogIndex, RoomId};

/// The name of the audit log room. It starts with a slash, so users cannot create a room with this name.
pub const AUDIT_ROOM: &str = "/audit";

/// The name of the room with the alerts about the cluster itself.
pub(crate) const HEALTH_ROOM: &str = "/health";

/// Returns whether a name is that of a room to which only the cluster posts, and which only administrators read.
pub(crate) fn is_cluster_room(name: &str) -> bool {
    name.eq_ignore_ascii_case(AUDIT_ROOM) || name.eq_ignore_ascii_case(HEALTH_ROOM)
}

impl Rooms {
    /// Creates one of the cluster's own rooms, unless it exists.
    pub(in crate::chat) fn add_cluster_room(&mut self, id: RoomId, name: &str) {
        if self.get(id).is_none() {
            self.add(id, &Name::from(name));
        }
    }

    pub(crate) fn health_room(&self) -> Option<RoomId> {
        self.named(HEALTH_ROOM).map(|room| room.id)
    }

    /// Returns the id that the health room has after a notice in the entry at `index`.
    pub(crate) fn health_room_at(&self, env: &Env, index: LogIndex) -> RoomId {
        self.health_room().unwrap_or(RoomId(env.id_at(index)))
    }

    /// Returns the conversation with an account's notices, if it has had any.
    pub(crate) fn notices_of(&self, accounts: &Accounts, account: AccountId) -> Option<RoomId> {
        self.private.rooms(account, &name_of_notices(accounts, account)?.folded, false).next()
    }

    pub(in crate::chat) fn create_notices(
        &mut self,
        env: &Env,
        accounts: &Accounts,
        account: AccountId,
    ) -> Option<RoomId> {
        let id = RoomId(env.new_id());
        // A full table must not hide a reset, so each account has a place beyond the limit.
        let rooms_max = env.capacity(Capacity::Rooms) + env.capacity(Capacity::Accounts);
        if self.get(id).is_some() || self.len() >= rooms_max {
            return None;
        }
        let mut room = Room::new(id, name_of_notices(accounts, account)?);
        room.group = Some(Group::of(Privacy::Direct, [account]).into());
        self.insert(room);
        self.owners.charge(id, Owner::Account(account));
        Some(id)
    }
}

/// No user can have the second name, because it contains a space.
fn name_of_notices(accounts: &Accounts, account: AccountId) -> Option<Name> {
    let name = &accounts.get(account)?.name;
    let [shown, folded] = [&name.shown, &name.folded].map(|user| format!("{user} & account notices"));
    Some(Name::new(&shown, &folded))
}
