//! Tracks which messages replace each other and who wrote them.
//!
//! Clients treat a message as replacing an earlier one if both have the same user name and the new message's
//! replacement key equals the earlier message's key or id. However, a user name can pass to another user, who must not
//! be able to replace the previous holder's messages. The server therefore rewrites the key where necessary, so that it
//! matches only messages by the same author. This also protects clients from earlier releases, and needs no extra
//! lookup when history is read.
//!
//! The tables hold only recent messages. From feature level 8 on, they record where they are incomplete, and admission
//! [recalls](crate::chat::operation::recall) the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::chat::actor::KeyId;
use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::model::{Name, Slot};
use crate::types::{FeatureLevel, Lamport, LogIndex, MessageRef, RoomId, Seq};

/// Returns a slot that no key has, for a version whose id is unknown.
pub(crate) fn unnamed_slot(seq: Seq) -> Slot {
    Slot::of("", &seq.to_string())
}

/// Returns a form of `key` that is specific to an author.
pub(crate) fn with_author_suffix(key: &str, author: KeyId, salt: Lamport) -> String {
    let hash = Sha256::new().chain_update(author.0).chain_update(salt.0.to_le_bytes()).chain_update(key).finalize();
    let suffix = format!("~{:016x}", u64::from_be_bytes(std::array::from_fn(|n| hash[n])));
    key[..key.floor_char_boundary(limits::NOTICE_KEY_BYTES_MAX - suffix.len())].to_string() + &suffix
}

/// A room, and the author of its alert in a slot. An alert keeps its key after its messages have expired.
pub(super) type KeyScope<'a> = (RoomId, &'a dyn Fn(Slot) -> Option<KeyId>);

/// Up to which messages of a room the table is incomplete. The order of fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Forgotten {
    /// The last version that was evicted, or the last post that quotes another message.
    pub evicted: Seq,
    /// The last version that was dropped in favor of later ones with its key.
    pub compacted: Seq,
    /// The last edit or reminder of a message that may have other versions.
    pub amended: Lamport,
}

/// A message that has a replacement key, or that a later message replaced by referring to its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Version {
    /// The account's pseudo key id (see `holder_of`), or the guest's key id.
    pub author: KeyId,
    /// From feature level 8 on, this is the slot of the first version, which the whole *family* of versions shares.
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
    /// All messages posted under the name with this id or a later one are by `author`. From feature level 8 on, it is 0
    /// unless the name may have had another author.
    pub since: Lamport,
    /// Whether the name once belonged to a deleted account, whose replacement keys may no longer be tracked.
    pub is_reused: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Versions {
    messages: SharedTable<MessageRef, Version>,
    /// Evicted versions that are pinned or have a reminder.
    followed: BTreeMap<MessageRef, Version>,
    by_slot: BTreeSet<(RoomId, Slot, Seq)>,
    pub forgotten: BTreeMap<RoomId, Forgotten>,
    /// Whether the rules of feature level 8 apply.
    pub recalls: bool,
    /// The latest author of each user name, keyed by case-folded name.
    pub tenures: SharedTable<Arc<str>, Tenure>,
}

impl Versions {
    pub fn table(&self) -> &SharedTable<MessageRef, Version> {
        &self.messages
    }

    pub fn get(&self, message: MessageRef) -> Option<&Version> {
        self.messages.get(&message).or_else(|| self.followed.get(&message))
    }

    /// Switches to feature level 8, given each room's last message. Nothing says what was evicted before.
    pub fn start_recalling(&mut self, rooms: impl Iterator<Item = MessageRef>) {
        self.recalls = true;
        rooms.filter(|last| last.seq > Seq(0)).for_each(|last| self.mark_evicted(last));
        // Otherwise each new key under an existing name would cost a log read.
        for name in self.tenures.keys(..).collect::<Vec<_>>() {
            if let Some(tenure) = self.tenures.get_mut(&name) {
                tenure.since = Lamport(0);
            }
        }
    }

    pub fn forgotten(&self, room: RoomId) -> Forgotten {
        self.forgotten.get(&room).copied().unwrap_or_default()
    }

    pub fn mark_evicted(&mut self, message: MessageRef) {
        if self.recalls {
            let evicted = &mut self.forgotten.entry(message.room).or_default().evicted;
            *evicted = message.seq.max(*evicted);
        }
    }

    pub fn mark_amended(&mut self, message: MessageRef, id: Lamport) {
        if self.recalls && !self.knows_family(message) {
            self.forgotten.entry(message.room).or_default().amended = id;
        }
    }

    /// Returns whether the table has all versions of a message, and no post quotes them.
    pub fn knows_family(&self, message: MessageRef) -> bool {
        let is_later = |Forgotten { evicted, compacted, .. }: &Forgotten| message.seq > *evicted.max(compacted);
        self.forgotten.get(&message.room).is_none_or(|forgotten| is_later(forgotten) && self.get(message).is_none())
    }

    /// Returns whether the tables tell whose messages a key replaces, and which family it joins.
    pub fn knows_key(&self, room: RoomId, name: &Name, author: KeyId, key: &str, newest: Lamport) -> bool {
        let (evicted, slot) = (self.forgotten(room).evicted, || Slot::of(&name.shown, key));
        if Lamport::from_message_id(key).is_some_and(|id| id <= newest) {
            // Only the message with that id counts. An earlier one may have used the id as its key.
            let slot = slot();
            let first = self.in_slot(room, slot).next_back().filter(|seq| *seq > evicted);
            return first.and_then(|seq| self.get(room.at(seq))).is_some_and(|version| version.id == slot);
        }
        evicted == Seq(0)
            || self.tenure_start(name, author) == Some(Lamport(0))
            || self.in_slot(room, slot()).next().is_some()
    }

    /// Returns the slot of the family that a key with this slot joins.
    pub fn family(&self, room: RoomId, slot: Slot) -> Slot {
        let first = self.in_slot(room, slot).next_back().and_then(|seq| self.get(room.at(seq)));
        first.filter(|_| self.recalls).map_or(slot, |version| version.key)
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
            None if self.recalls && self.tenures.len() < limits::evicting(limits::AUTHOR_NAMES_MAX) => Some(Lamport(0)),
            // Proxy sessions use names that the server chooses, so assume that no other author has used them.
            None => (author == KeyId::PROXY).then_some(Lamport(0)),
        }
    }

    /// Returns whether clients could interpret `key` as replacing another author's message. `newest` is the id of the
    /// latest message.
    pub fn is_foreign(&self, scope: KeyScope<'_>, name: &Name, author: KeyId, key: &str, newest: Lamport) -> bool {
        let precedes_tenure = |id| id <= newest && self.tenure_start(name, author).is_none_or(|since| id < since);
        (!self.recalls && Lamport::from_message_id(key).is_some_and(precedes_tenure))
            || self.author_of(scope, name, key).is_some_and(|other| other != author)
    }

    /// Returns an author-specific key to store instead of `key`, or `None` if `key` is safe to store as is.
    pub fn qualify(
        &self,
        scope: KeyScope<'_>,
        name: &Name,
        author: KeyId,
        key: &str,
        newest: Lamport,
        level: FeatureLevel,
    ) -> Option<String> {
        let with_suffix = |salt| with_author_suffix(key, author, salt);
        let qualified = with_suffix(Lamport(0));
        let is_reused = self.tenures.get(&name.folded).is_some_and(|tenure| tenure.is_reused);
        let is_kept = || level >= FeatureLevel::KEPT_KEYS && self.author_of(scope, name, key) == Some(author);
        let is_needed = self.is_foreign(scope, name, author, key, newest)
            || (is_reused && Lamport::from_message_id(key).is_none() && !is_kept())
            || self.author_of(scope, name, &qualified) == Some(author);
        // If another author has used the qualified key too, fall back to a fresh key. The message then replaces
        // nothing, but it is not rejected.
        is_needed.then(|| {
            if self.is_foreign(scope, name, author, &qualified, newest) { with_suffix(newest) } else { qualified }
        })
    }

    fn author_of(&self, (room, alert_author): KeyScope<'_>, name: &Name, key: &str) -> Option<KeyId> {
        let slot = Slot::of(&name.shown, key);
        let latest = self.in_slot(room, slot).next().and_then(|seq| self.get(room.at(seq)));
        latest.map(|version| version.author).or_else(|| alert_author(slot))
    }

    /// Returns the tracked messages of a slot, newest first.
    pub fn in_slot(&self, room: RoomId, slot: Slot) -> impl DoubleEndedIterator<Item = Seq> {
        self.by_slot.range((room, slot, Seq(0))..=(room, slot, Seq(u64::MAX))).rev().map(|(.., seq)| *seq)
    }

    /// Returns a message and its other tracked versions.
    pub fn linked(&self, room: RoomId, seq: Seq) -> BTreeSet<Seq> {
        let author = |seq| self.get(room.at(seq)).map(|version| version.author);
        let (mut found, mut visited, mut pending) = (BTreeSet::from([seq]), BTreeSet::new(), vec![seq]);
        while let Some(version) = pending.pop().and_then(|seq| self.get(room.at(seq))) {
            for slot in [version.key, version.id].into_iter().filter(|slot| visited.insert(*slot)) {
                let others = self.in_slot(room, slot).take(limits::LINKED_VERSIONS_MAX - found.len());
                pending.extend(others.filter(|other| author(*other) == Some(version.author) && found.insert(*other)));
            }
        }
        found
    }

    pub fn insert(&mut self, message: MessageRef, entry: Entry<Version>) {
        self.remove(message);
        self.by_slot
            .extend([(message.room, entry.value.key, message.seq), (message.room, entry.value.id, message.seq)]);
        self.messages.insert(message, entry);
        // From feature level 8 on, eviction waits for the end of the operation.
        if let Some(victim) = self.victim().filter(|_| !self.recalls) {
            self.remove(victim);
        }
    }

    pub fn victim(&self) -> Option<MessageRef> {
        self.messages.victim(limits::evicting(limits::VERSIONS_MAX))
    }

    pub fn evict(&mut self, message: MessageRef, is_followed: bool) {
        self.mark_evicted(message);
        match self.get(message).copied().filter(|_| is_followed) {
            Some(version) => self.insert_followed(message, version),
            None => self.remove(message),
        }
    }

    pub fn followed(&self) -> impl ExactSizeIterator<Item = (MessageRef, Version)> {
        self.followed.iter().map(|(message, version)| (*message, *version))
    }

    pub fn insert_followed(&mut self, message: MessageRef, version: Version) {
        self.remove(message);
        self.by_slot.extend([(message.room, version.key, message.seq), (message.room, version.id, message.seq)]);
        self.followed.insert(message, version);
    }

    /// Detaches an expired version from its id, which now starts another message.
    pub fn release_id(&mut self, room: RoomId, id: Slot) {
        let Some(seq) = self.in_slot(room, id).next_back() else { return };
        let version = self.messages.get_mut(&room.at(seq)).or_else(|| self.followed.get_mut(&room.at(seq)));
        if let Some(version) = version.filter(|version| version.key != id) {
            version.id = unnamed_slot(seq);
            self.by_slot.remove(&(room, id, seq));
            self.by_slot.insert((room, version.id, seq));
        }
    }

    /// Removes what is kept of a deleted room outside the table.
    pub fn forget_room(&mut self, room: RoomId) {
        self.forgotten.remove(&room);
        while let Some((&message, _)) = self.followed.range(room.at(Seq(0))..=room.at(Seq(u64::MAX))).next() {
            self.remove(message);
        }
    }

    /// Records that log entry `index` repeats a message's text. The message then stays tracked until retention removes
    /// that entry.
    pub fn mark_quoted(&mut self, message: MessageRef, index: LogIndex) {
        if let Some(version) = self.messages.get_mut(&message) {
            version.is_quoted = true;
            self.messages.set_rank(message, index.0);
        }
    }

    /// Limits the number of versions tracked for a replacement key. An old version is dropped only if it can still be
    /// hidden through its slot when the message is deleted.
    pub fn compact(&mut self, room: RoomId, key: Slot) {
        let Some(old) = self.in_slot(room, key).nth(limits::VERSIONS_PER_KEY) else { return };
        let Some(version) = self.messages.get(&room.at(old)) else { return };
        if version.key == key && !version.is_quoted && self.in_slot(room, version.id).nth(1).is_none() {
            self.remove(room.at(old));
            if self.recalls {
                let compacted = &mut self.forgotten.entry(room).or_default().compacted;
                *compacted = old.max(*compacted);
            }
        }
    }

    pub fn remove(&mut self, message: MessageRef) {
        if let Some(version) = self.messages.remove(&message).or_else(|| self.followed.remove(&message)) {
            self.by_slot.remove(&(message.room, version.key, message.seq));
            self.by_slot.remove(&(message.room, version.id, message.seq));
        }
    }
}
