//! Additional token restrictions: the rooms that a token is pinned to, and the token that issued it.
//!
//! A token's scope lists rooms by name. Pinning replaces such a name with the room's id, so that the token follows the
//! room when it is renamed and gets no access to another room that takes the name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::chat::actor::KeyId;
use crate::model::TokenScope;
use crate::types::RoomId;

/// The prefix that marks an element of a token's scope as a room id instead of a room name. Users cannot choose a room
/// name that starts with this character.
const PIN_PREFIX: char = '/';
/// The prefix of a room name that waits to be pinned. Unlike a plain name in a token from before pinning, it matches no
/// existing room: if such a room is not pinned, the name does not mean that room for the token's account.
const WAITING_PREFIX: &str = "//";

/// Returns the room to which an element of [`TokenScope::rooms`] is pinned, or `None` if it is still a name.
pub(in crate::chat) fn pinned_room(element: &str) -> Option<RoomId> {
    element.strip_prefix(PIN_PREFIX)?.parse().ok().map(RoomId)
}

/// Returns the room name if an element of [`TokenScope::rooms`] waits to be pinned.
pub(in crate::chat) fn waiting_name(element: &str) -> Option<&str> {
    element.strip_prefix(WAITING_PREFIX)
}

/// The restrictions of a token. Unrestricted login keys have none.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Grant {
    /// The token that issued this token. Revoking the issuer also revokes this token. `None` if this token was issued
    /// with a login key or a password.
    pub issuer: Option<KeyId>,
    /// The effective scope: each room name is replaced by the room's id once the room exists.
    pub scope: TokenScope,
}

impl Grant {
    /// Returns a grant in which every room name waits to be pinned.
    pub fn new(issuer: Option<KeyId>, issued: &TokenScope) -> Grant {
        let rooms = issued.rooms.iter().map(|name| format!("{WAITING_PREFIX}{name}").into()).collect();
        Grant { issuer, scope: TokenScope { scope: issued.scope, rooms } }
    }

    /// Returns, for each room in the scope, the id that it is pinned to, or `None` if it is not pinned yet.
    pub fn pins(&self) -> impl Iterator<Item = Option<RoomId>> {
        self.scope.rooms.iter().map(|room| pinned_room(room))
    }

    fn unpinned(&self) -> impl Iterator<Item = Arc<str>> {
        self.scope.rooms.iter().filter_map(|room| waiting_name(room)).map(Arc::from)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Grants {
    by_key: BTreeMap<KeyId, Grant>,
    /// (room name, token) for each room name in a token's scope that is not pinned to a room yet.
    unpinned: BTreeSet<(Arc<str>, KeyId)>,
}

impl Grants {
    pub fn get(&self, key: &KeyId) -> Option<&Grant> {
        self.by_key.get(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &KeyId> {
        self.by_key.keys()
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

    /// Returns the tokens whose scope contains the room name `name` and that have not been pinned to a room for it yet.
    pub fn waiting_for(&self, name: &Arc<str>) -> Vec<KeyId> {
        let range = (name.clone(), KeyId([0; 16]))..=(name.clone(), KeyId([0xFF; 16]));
        self.unpinned.range(range).map(|(_, key)| *key).collect()
    }

    pub fn pin(&mut self, key: KeyId, name: &Arc<str>, room: RoomId) {
        let elements = self.by_key.get_mut(&key).into_iter().flat_map(|grant| &mut grant.scope.rooms);
        for element in elements.filter(|element| waiting_name(element) == Some(name)) {
            *element = format!("{PIN_PREFIX}{room}").into();
        }
        self.unpinned.remove(&(name.clone(), key));
    }

    /// Makes a token independent of the token that issued it, and returns that.
    pub fn take_issuer(&mut self, key: &KeyId) -> Option<KeyId> {
        self.by_key.get_mut(key)?.issuer.take()
    }
}
