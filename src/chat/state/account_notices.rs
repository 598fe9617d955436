//! Tells users that another user has reset their password.
//!
//! The notice is the audit entry, posted to a direct conversation whose only participant is the account. Clients of every
//! release show it and notify about it. A user with the new password can neither delete it nor leave the conversation.

use super::super::command::{AccountCommand, Change};
use super::super::groups::Group;
use super::super::room::Room;
use super::super::shares::Owner;
use super::{EventLocations, State};
use crate::config::Capacity;
use crate::model::{Name, Privacy};
use crate::types::{AccountId, FeatureLevel, RoomId};

impl State {
    /// Returns the account whose password the command resets, unless that is the caller's own.
    pub(super) fn account_reset_by(&self, command: &AccountCommand<'_>) -> Option<AccountId> {
        let (Change::Password { account, .. }
        | Change::ResetPassword { account, .. }
        | Change::PasswordAndRevoke { account, .. }) = command.change
        else {
            return None;
        };
        let is_own = self.principal_of_actor(command.by).account_id() == Some(account);
        (self.level >= FeatureLevel::ISSUERS && !is_own).then_some(account)
    }

    /// Returns the conversation with an account's notices, if it has had any.
    pub(crate) fn notices_of(&self, account: AccountId) -> Option<RoomId> {
        self.rooms.private.rooms(account, &self.name_of_notices(account)?.folded, false).next()
    }

    /// Posts the current command to an account's notices.
    pub(super) fn post_notice(&mut self, account: AccountId, events: &mut EventLocations) {
        let id = self.notices_of(account).or_else(|| self.create_notices(account));
        if let Some(room) = id.and_then(|id| self.rooms.get_mut(id)) {
            let location = room.next_event(true);
            events.push(location);
            self.messages += 1;
            self.notify_account(account, location);
        }
    }

    fn create_notices(&mut self, account: AccountId) -> Option<RoomId> {
        let id = RoomId(self.id_at(self.applied));
        // A full table must not hide a reset, so each account has a place beyond the limit.
        let rooms_max = self.capacity(Capacity::Rooms) + self.capacity(Capacity::Accounts);
        if self.rooms.get(id).is_some() || self.rooms.len() >= rooms_max {
            return None;
        }
        let mut room = Room::new(id, self.name_of_notices(account)?);
        room.group = Some(Group::of(Privacy::Direct, [account]).into());
        self.rooms.insert(room);
        self.rooms.owners.charge(id, Owner::Account(account));
        Some(id)
    }

    /// No user can have the second name, because it contains a space.
    fn name_of_notices(&self, account: AccountId) -> Option<Name> {
        let name = &self.accounts.get(account)?.name;
        let [shown, folded] = [&name.shown, &name.folded].map(|user| format!("{user} & account notices"));
        Some(Name::new(&shown, &folded))
    }
}
