//! Tracks which messages replace each other and who wrote them.
//!
//! Clients treat a message as replacing an earlier one if both have the same user name and the new message's
//! replacement key equals the earlier message's key or id. However, a user name can pass to another user, who must not
//! be able to replace the previous holder's messages. The server therefore rewrites the key where necessary, so that it
//! matches only messages by the same author. This also protects clients from earlier releases, and needs no extra
//! lookup when history is read.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::actor::KeyId;
use super::shares::{Entry, Owner, SharedTable};
use crate::limits;
use crate::model::Name;
use crate::types::{Lamport, LogIndex, RoomId, Seq};

/// A hash of a user name and either a replacement key or a message id. Messages in the same room with the same slot
/// replace each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Slot([u8; 16]);

impl Slot {
    pub fn of(user: &str, key: &str) -> Slot {
        let hash = Sha256::new().chain_update(user).chain_update([0]).chain_update(key).finalize();
        Slot(std::array::from_fn(|n| hash[n]))
    }
}

/// A message that has a replacement key, or that a later message replaced by referring to its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Version {
    /// The account's pseudo key id (see `holder_of`), or the guest's key id.
    pub author: KeyId,
    pub key: Slot,
    pub id: Slot,
    /// Whether an edit or a reminder has repeated the message's text. Edits and reminders refer to the message by
    /// number, so they cannot be found through its slot.
    pub is_quoted: bool,
}

/// Records which author most recently posted under a user name, and since when.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Tenure {
    pub author: KeyId,
    /// All messages posted under the name with this id or a later one are by `author`.
    pub since: Lamport,
    /// Whether the name once belonged to a deleted account, whose replacement keys may no longer be tracked.
    pub is_reused: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Versions {
    messages: SharedTable<(RoomId, Seq), Version>,
    by_slot: BTreeSet<(RoomId, Slot, Seq)>,
    /// The latest author of each user name, keyed by case-folded name.
    pub tenures: SharedTable<Arc<str>, Tenure>,
}

impl Versions {
    pub fn table(&self) -> &SharedTable<(RoomId, Seq), Version> {
        &self.messages
    }

    /// Records that `author` posted message `id` under `name`.
    pub fn posted(&mut self, name: &Name, author: KeyId, owner: Owner, id: Lamport) {
        let last = self.tenures.get(&name.folded);
        if last.is_none_or(|last| last.author != author) {
            let since = self.tenure_start(name, author).unwrap_or(id);
            let is_reused = last.is_some_and(|last| last.is_reused);
            self.set_tenure(name, owner, Tenure { author, since, is_reused });
        }
    }

    pub fn set_tenure(&mut self, name: &Name, owner: Owner, tenure: Tenure) {
        let entry = Entry { owner, rank: tenure.since.0, value: tenure };
        self.tenures.insert_evicting(name.folded.clone(), entry, limits::evicting(limits::AUTHOR_NAMES_MAX));
    }

    fn tenure_start(&self, name: &Name, author: KeyId) -> Option<Lamport> {
        match self.tenures.get(&name.folded) {
            Some(tenure) => (tenure.author == author).then_some(tenure.since),
            // Proxy sessions use names that the server chooses, so assume that no other author has used them.
            None => (author == KeyId::PROXY).then_some(Lamport(0)),
        }
    }

    /// Returns whether clients could interpret `key` as replacing another author's message. `newest` is the id of the
    /// latest message.
    pub fn is_foreign(&self, room: RoomId, name: &Name, author: KeyId, key: &str, newest: Lamport) -> bool {
        let precedes_tenure = |id| id <= newest && self.tenure_start(name, author).is_none_or(|since| id < since);
        Lamport::from_message_id(key).is_some_and(precedes_tenure)
            || self.author_of(room, name, key).is_some_and(|other| other != author)
    }

    /// Returns an author-specific key to store instead of `key`, or `None` if `key` is safe to store as is.
    pub fn qualify(&self, room: RoomId, name: &Name, author: KeyId, key: &str, newest: Lamport) -> Option<String> {
        let with_suffix = |salt: Lamport| {
            let hash =
                Sha256::new().chain_update(author.0).chain_update(salt.0.to_le_bytes()).chain_update(key).finalize();
            let suffix = format!("~{:016x}", u64::from_be_bytes(std::array::from_fn(|n| hash[n])));
            key[..key.floor_char_boundary(limits::NOTICE_KEY_BYTES_MAX - suffix.len())].to_string() + &suffix
        };
        let qualified = with_suffix(Lamport(0));
        let is_reused = self.tenures.get(&name.folded).is_some_and(|tenure| tenure.is_reused);
        let is_needed = self.is_foreign(room, name, author, key, newest)
            || (is_reused && Lamport::from_message_id(key).is_none())
            || self.author_of(room, name, &qualified) == Some(author);
        // If another author has used the qualified key too, fall back to a fresh key. The message then replaces
        // nothing, but it is not rejected.
        is_needed.then(|| {
            if self.is_foreign(room, name, author, &qualified, newest) { with_suffix(newest) } else { qualified }
        })
    }

    fn author_of(&self, room: RoomId, name: &Name, key: &str) -> Option<KeyId> {
        let seq = self.in_slot(room, Slot::of(&name.shown, key)).next()?;
        self.messages.get(&(room, seq)).map(|version| version.author)
    }

    /// Returns the tracked messages of a slot, newest first.
    pub fn in_slot(&self, room: RoomId, slot: Slot) -> impl Iterator<Item = Seq> {
        self.by_slot.range((room, slot, Seq(0))..=(room, slot, Seq(u64::MAX))).rev().map(|(.., seq)| *seq)
    }

    /// Returns a message and its other tracked versions.
    pub fn linked(&self, room: RoomId, seq: Seq) -> BTreeSet<Seq> {
        let author = |seq| self.messages.get(&(room, seq)).map(|version| version.author);
        let (mut found, mut visited, mut pending) = (BTreeSet::from([seq]), BTreeSet::new(), vec![seq]);
        while let Some(version) = pending.pop().and_then(|seq| self.messages.get(&(room, seq))) {
            for slot in [version.key, version.id].into_iter().filter(|slot| visited.insert(*slot)) {
                let others = self.in_slot(room, slot).take(limits::LINKED_VERSIONS_MAX - found.len());
                pending.extend(others.filter(|other| author(*other) == Some(version.author) && found.insert(*other)));
            }
        }
        found
    }

    pub fn insert(&mut self, (room, seq): (RoomId, Seq), entry: Entry<Version>) {
        self.remove((room, seq));
        self.by_slot.extend([(room, entry.value.key, seq), (room, entry.value.id, seq)]);
        self.messages.insert((room, seq), entry);
        if let Some(victim) = self.messages.victim(limits::evicting(limits::VERSIONS_MAX)) {
            self.remove(victim);
        }
    }

    /// Records that log entry `index` repeats a message's text. The message then stays tracked until retention removes
    /// that entry.
    pub fn mark_quoted(&mut self, message: (RoomId, Seq), index: LogIndex) {
        if let Some(version) = self.messages.get_mut(&message) {
            version.is_quoted = true;
            self.messages.set_rank(message, index.0);
        }
    }

    /// Limits the number of versions tracked for a replacement key. An old version is dropped only if it can still be
    /// hidden through its slot when the message is deleted.
    pub fn compact(&mut self, room: RoomId, key: Slot) {
        let Some(old) = self.in_slot(room, key).nth(limits::VERSIONS_PER_KEY) else { return };
        let Some(version) = self.messages.get(&(room, old)) else { return };
        if version.key == key && !version.is_quoted && self.in_slot(room, version.id).nth(1).is_none() {
            self.remove((room, old));
        }
    }

    pub fn remove(&mut self, (room, seq): (RoomId, Seq)) {
        if let Some(version) = self.messages.remove(&(room, seq)) {
            self.by_slot.remove(&(room, version.key, seq));
            self.by_slot.remove(&(room, version.id, seq));
        }
    }
}
