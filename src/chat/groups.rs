//! A room's access control: visibility, archive flag and member roles.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits;
use crate::talk::{Code, Privacy, Standing};
use crate::types::AccountId;

/// The access settings of a room that is private, archived or has member roles. Other rooms have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Group {
    pub privacy: Privacy,
    /// Whether the room is read-only.
    pub is_archived: bool,
    people: BTreeMap<AccountId, Standing>,
    /// Members who address this private room by its numbered name, because its plain name already meant another room to
    /// them. See `Rooms::find`.
    pub(super) numbered_for: BTreeSet<AccountId>,
}

impl Group {
    /// Creates a group in which all of `people` have the member role.
    #[must_use]
    pub fn of(privacy: Privacy, people: impl IntoIterator<Item = AccountId>) -> Group {
        let people = people.into_iter().map(|person| (person, Standing::Member)).collect();
        Group { privacy, people, ..Group::default() }
    }

    /// Returns an account's role, if it has one.
    #[must_use]
    pub fn standing(&self, person: AccountId) -> Option<Standing> {
        self.people.get(&person).copied()
    }

    pub(crate) fn size(&self) -> usize {
        self.people.len()
    }

    /// Returns all accounts that have a role, in id order.
    pub fn people(&self) -> impl Iterator<Item = (AccountId, Standing)> {
        self.people.iter().map(|(person, standing)| (*person, *standing))
    }

    /// Sets or removes an account's role. Returns false if it was unchanged.
    ///
    /// # Errors
    /// [`Code::TooManyPeople`] if the member limit is reached.
    pub fn place(&mut self, person: AccountId, standing: Option<Standing>) -> Result<bool, Code> {
        if standing <= Some(Standing::Banned) {
            self.numbered_for.remove(&person);
        }
        let Some(standing) = standing else { return Ok(self.people.remove(&person).is_some()) };
        if self.people.len() >= limits::PEOPLE_PER_ROOM_MAX && !self.people.contains_key(&person) {
            return Err(Code::TooManyPeople);
        }
        Ok(self.people.insert(person, standing) != Some(standing))
    }

    /// Returns whether all settings have their defaults, so that the group need not be stored.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        self.privacy == Privacy::Everybody && !self.is_archived && self.people.is_empty()
    }
}
