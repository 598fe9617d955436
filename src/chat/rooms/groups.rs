//! A room's access control: visibility, archive flag and member roles.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::accounts::Principal;
use crate::config::Capacity;
use crate::model::{AccountRole, ErrorCode, Privacy, RoomRole};
use crate::types::AccountId;

/// A room's access settings. Only rooms that are private, archived or have member roles store a `Group`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Group {
    pub privacy: Privacy,
    /// Whether the room is read-only.
    pub is_archived: bool,
    roles: BTreeMap<AccountId, RoomRole>,
    /// Members who must address this private room by its numbered name (`NAME~ID`), because its plain name already
    /// referred to a different room for them. See `Rooms::find`.
    pub(super) numbered_for: BTreeSet<AccountId>,
}

impl Group {
    /// Creates a group in which all of `members` have the member role.
    #[must_use]
    pub fn of(privacy: Privacy, members: impl IntoIterator<Item = AccountId>) -> Group {
        let members = members.into_iter().map(|account_id| (account_id, RoomRole::Member)).collect();
        Group { privacy, roles: members, ..Group::default() }
    }

    /// Returns an account's role, if it has one.
    #[must_use]
    pub fn role(&self, account_id: AccountId) -> Option<RoomRole> {
        self.roles.get(&account_id).copied()
    }

    pub(in crate::chat) fn is_numbered_for(&self, account: AccountId) -> bool {
        self.numbered_for.contains(&account)
    }

    pub(crate) fn size(&self) -> usize {
        self.roles.len()
    }

    /// Returns all accounts that have a role, in id order.
    pub fn roles(&self) -> impl Iterator<Item = (AccountId, RoomRole)> {
        self.roles.iter().map(|(account_id, role)| (*account_id, *role))
    }

    /// Sets or removes an account's role. Returns false if it was unchanged.
    ///
    /// # Errors
    /// [`ErrorCode::TooManyPeople`] if the highest possible member limit is reached.
    pub fn set_role(&mut self, account_id: AccountId, role: Option<RoomRole>) -> Result<bool, ErrorCode> {
        if role <= Some(RoomRole::Banned) {
            self.numbered_for.remove(&account_id);
        }
        let Some(role) = role else { return Ok(self.roles.remove(&account_id).is_some()) };
        if self.roles.len() >= Capacity::MembersPerRoom.ceiling() && !self.roles.contains_key(&account_id) {
            return Err(ErrorCode::TooManyPeople);
        }
        Ok(self.roles.insert(account_id, role) != Some(role))
    }

    /// Returns whether all settings have their defaults, so that the group need not be stored.
    #[must_use]
    pub fn is_default(&self) -> bool {
        self.privacy == Privacy::Everybody && !self.is_archived && self.roles.is_empty()
    }
}

pub(in crate::chat) fn is_private(group: Option<&Group>) -> bool {
    group.is_some_and(|group| group.privacy != Privacy::Everybody)
}

/// Returns a principal's role in a room. Administrators count as owners of every public room, regardless of their
/// assigned role.
pub(crate) fn effective_role(principal: Principal<'_>, group: Option<&Group>) -> Option<RoomRole> {
    match principal {
        Principal::Account(account, _) | Principal::Bot(account, _)
            if account.rank == AccountRole::Administrator && !is_private(group) =>
        {
            Some(RoomRole::Owner)
        }
        Principal::Account(account, _) | Principal::Bot(account, _) => group?.role(account.id),
        Principal::Operator | Principal::Proxy | Principal::Guest => None,
    }
}
