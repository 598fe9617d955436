//! Who belongs to a room, and what each may do there.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits;
use crate::talk::{Code, Privacy, Standing};
use crate::types::AccountId;

/// What a room has that isn't open to everybody alike. Most have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Group {
    pub privacy: Privacy,
    /// Nothing more is said there.
    pub is_archived: bool,
    people: BTreeMap<AccountId, Standing>,
    /// People to whom the name of this private room meant another room first. See `Rooms::find`.
    pub(super) numbered_for: BTreeSet<AccountId>,
}

impl Group {
    /// Of these people, who are all members.
    #[must_use]
    pub fn of(privacy: Privacy, people: impl IntoIterator<Item = AccountId>) -> Group {
        let people = people.into_iter().map(|person| (person, Standing::Member)).collect();
        Group { privacy, people, ..Group::default() }
    }

    /// What somebody is there.
    #[must_use]
    pub fn standing(&self, person: AccountId) -> Option<Standing> {
        self.people.get(&person).copied()
    }

    pub(crate) fn size(&self) -> usize {
        self.people.len()
    }

    /// Everybody who is something there.
    pub fn people(&self) -> impl Iterator<Item = (AccountId, Standing)> {
        self.people.iter().map(|(person, standing)| (*person, *standing))
    }

    /// Somebody is that from now on; false if it was so already.
    ///
    /// # Errors
    /// [`Code::TooManyPeople`].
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

    /// Whether there is nothing to know of it.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        self.privacy == Privacy::Everybody && !self.is_archived && self.people.is_empty()
    }
}
