//! Which messages are versions of each other.
//!
//! All versions of a message share one *identity*: the slot of its first version. A message with an ordinary key, or without
//! one, implies its identity. One whose key is another's id does not, so from feature level 9 on the log records it. For
//! older entries, clients follow the keys and ids that they have seen.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::limits;
use crate::model::RoomEvent;
use crate::types::Lamport;

/// A hash of a user name and either a replacement key or a message id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Slot([u8; 16]);

impl Slot {
    pub(crate) fn of(user: &str, key: &str) -> Slot {
        let hash = Sha256::new().chain_update(user).chain_update([0]).chain_update(key).finalize();
        Slot(std::array::from_fn(|n| hash[n]))
    }

    pub(crate) fn bits(self) -> u128 {
        u128::from_be_bytes(self.0)
    }
}

impl RoomEvent<'_> {
    /// Returns the id of the earlier message that the replacement key names, if it is one.
    pub(crate) fn named_id(&self) -> Option<Lamport> {
        Lamport::from_message_id(self.key()).filter(|id| *id < self.lamport)
    }

    /// Returns the identity by which clients fold the event. A message without a key is always a first version, and needs none.
    pub(crate) fn identity(&self, recorded: Option<Slot>) -> Option<Slot> {
        let has_ordinary_key = || !self.key().is_empty() && self.named_id().is_none();
        recorded.or_else(|| has_ordinary_key().then(|| Slot::of(&self.user, self.key())))
    }
}

/// What a client needs to fold an event, besides the event. Its contents are not part of the library's API.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Folding {
    pub(crate) identity: Slot,
    /// Whether the message has resolved an alert without being tagged as a resolution.
    pub(crate) resolves: bool,
}

/// The identities that a server has sent along with events, by the Lamport time of the event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Identities(pub BTreeMap<Lamport, Folding>);

impl Identities {
    /// Adds an identity from a stream, and forgets the oldest one beyond the limit.
    pub fn remember(&mut self, event: Lamport, folding: Folding) {
        if self.0.len() >= limits::CLIENT_IDENTITIES_MAX {
            self.0.pop_first();
        }
        self.0.insert(event, folding);
    }

    pub fn of(&self, event: &RoomEvent<'_>) -> Option<Slot> {
        event.identity(self.0.get(&event.lamport).map(|it| it.identity))
    }

    pub fn resolves(&self, event: &RoomEvent<'_>) -> bool {
        self.0.get(&event.lamport).is_some_and(|it| it.resolves)
    }
}

/// Returns true if `later` replaces `earlier`, which must be in the same room. This requires that both have the same
/// author, and that the key of `later` matches either the key or the ID of `earlier`.
pub fn replaces(later: &RoomEvent, earlier: &RoomEvent) -> bool {
    names(later, &earlier.user, &[earlier.key()], [earlier.lamport])
}

/// Returns whether `later` is by `author`, and its key is one of these keys or message ids.
pub(crate) fn names(
    later: &RoomEvent<'_>,
    author: &str,
    keys: &[&str],
    ids: impl IntoIterator<Item = Lamport>,
) -> bool {
    let key = later.key();
    let is_id = |id: Lamport| ids.into_iter().any(|other| other == id) && id.message_id() == key;
    !key.is_empty() && later.user == author && (keys.contains(&key) || Lamport::from_message_id(key).is_some_and(is_id))
}
