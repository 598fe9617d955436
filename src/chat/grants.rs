//! Token restrictions beyond the stored scope: the rooms that a token is pinned to, and the token that issued it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::command::KeyId;
use crate::model::TokenScope;
use crate::types::RoomId;

/// Marks a room id among the room names of a scope. No room name that a user can give starts with it.
const PIN_PREFIX: char = '/';

/// Returns the room to which an element of [`TokenScope::rooms`] is pinned, or `None` if it is still a name.
pub(super) fn pinned_room(element: &str) -> Option<RoomId> {
    element.strip_prefix(PIN_PREFIX)?.parse().ok().map(RoomId)
}

/// The restrictions of a token. Unrestricted login keys have none.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Grant {
    /// The token that issued this one; revoking it revokes this one. `None` if a login key or a password did.
    pub issuer: Option<KeyId>,
    /// The effective scope: each room name is replaced by the room's id once the room exists.
    pub scope: TokenScope,
}

impl Grant {
    /// Returns the room that each element of the scope is pinned to.
    pub fn pins(&self) -> impl Iterator<Item = Option<RoomId>> {
        self.scope.rooms.iter().map(|room| pinned_room(room))
    }

    fn unpinned(&self) -> impl Iterator<Item = Arc<str>> {
        self.scope.rooms.iter().filter(|room| pinned_room(room).is_none()).cloned()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Grants {
    by_key: BTreeMap<KeyId, Grant>,
    /// Tokens whose room does not exist yet, by the room's name.
    unpinned: BTreeSet<(Arc<str>, KeyId)>,
}

impl Grants {
    pub fn get(&self, key: &KeyId) -> Option<&Grant> {
        self.by_key.get(key)
    }

    pub fn iter(&self) -> impl Iterator<Item = (KeyId, Grant)> {
        self.by_key.iter().map(|(key, grant)| (*key, grant.clone()))
    }

    pub fn insert(&mut self, key: KeyId, grant: Grant) {
        self.remove(key);
        self.unpinned.extend(grant.unpinned().map(|name| (name, key)));
        self.by_key.insert(key, grant);
    }

    pub fn remove(&mut self, key: KeyId) {
        for name in self.by_key.remove(&key).iter().flat_map(Grant::unpinned) {
            self.unpinned.remove(&(name, key));
        }
    }

    /// Returns the tokens that are waiting for a room with this name.
    pub fn waiting_for(&self, name: &Arc<str>) -> Vec<KeyId> {
        let range = (name.clone(), KeyId([0; 16]))..=(name.clone(), KeyId([0xFF; 16]));
        self.unpinned.range(range).map(|(_, key)| *key).collect()
    }

    pub fn pin(&mut self, key: KeyId, name: &Arc<str>, room: RoomId) {
        let elements = self.by_key.get_mut(&key).into_iter().flat_map(|grant| &mut grant.scope.rooms);
        for element in elements.filter(|element| *element == name) {
            *element = format!("{PIN_PREFIX}{room}").into();
        }
        self.unpinned.remove(&(name.clone(), key));
    }
}
