//! Records new messages: their idempotency keys, their authors and the versions that they replace.

use std::collections::BTreeSet;

use super::Messages;
use super::dedup::{PostedMessage, ScopedKey};
use super::recent::RecentMessage;
use super::versions::{Tenure, Version, unnamed_slot};
use crate::chat::access::Access;
use crate::chat::accounts::holder_of;
use crate::chat::env::{Entry, Env, Owner};
use crate::chat::operation::{Author, Target};
use crate::limits;
use crate::model::{Amendment, ErrorCode, Name, Notice, Operation, Slot};
use crate::types::{AccountId, Lamport, MessageRef, RoomId, Seq};
use crate::util::marks::mark;

impl Messages {
    /// Returns the message that was posted with a key. Fails if the key is new and does not fit.
    pub(in crate::chat) fn check_idempotency_key(
        &self,
        env: &Env,
        key: &ScopedKey,
        owner: Owner,
    ) -> Result<Option<PostedMessage>, ErrorCode> {
        let keys = &self.idempotency_keys;
        match keys.get(key) {
            None if keys.is_full() || (env.is_hardened() && !keys.has_share(owner)) => Err(ErrorCode::KeysFull),
            posted => Ok(posted.copied()),
        }
    }

    /// Returns when to remove expired idempotency keys. This is a little after the oldest key expires, so that a single
    /// command can remove many keys.
    pub(in crate::chat) fn key_expiry_due(&self, env: &Env) -> Option<u64> {
        let expiry_ms = env.settings.session_expiry_ms;
        let slack_ms = limits::EXPIRE_KEYS_INTERVAL.as_ms();
        let oldest_ms = self.idempotency_keys.oldest_ms()?;
        Some(oldest_ms.saturating_add(expiry_ms).saturating_add(slack_ms))
    }

    /// Removes a batch of the idempotency keys that have expired.
    pub(in crate::chat) fn expire_keys(&mut self, env: &Env) {
        if let Some(until_ms) = env.clock.age_ms.checked_sub(env.settings.session_expiry_ms) {
            self.idempotency_keys.forget(until_ms, limits::EXPIRE_KEYS_MAX);
        }
    }

    /// Records the idempotency key and the author of a new message.
    #[inline]
    pub(in crate::chat) fn record_post(
        &mut self,
        env: &Env,
        (name, author): (&Name, Author),
        key: Option<ScopedKey>,
        posted: &PostedMessage,
    ) {
        let is_hardened = env.is_hardened();
        if let Some(key) = key {
            self.idempotency_keys.add(key, *posted, env.clock.age_ms);
            if is_hardened {
                self.idempotency_keys.charge(author.owner, 1);
            }
        }
        if is_hardened {
            self.versions.posted(name, author.id, author.owner, posted.lamport);
        }
        if let Owner::Account(author) = author.owner {
            let message = RecentMessage { room: posted.room, seq: posted.seq, author, time_ms: env.clock.time_ms };
            if is_hardened {
                self.editable.push(env.clock.lamport, message);
            } else {
                self.recent.push(message);
            }
        }
    }

    /// Records that a deleted account's name may pass to another author.
    pub(in crate::chat) fn free_name(&mut self, env: &Env, id: AccountId, name: &Name) {
        if env.is_hardened() {
            let tenure = Tenure { author: holder_of(id), since: env.clock.lamport, is_reused: true };
            self.versions.set_tenure(name, Owner::Account(id), tenure);
        }
    }

    /// Links a message to the earlier messages that it replaces, and updates their reminders and pin. Returns the slots of
    /// its key and its family.
    pub(in crate::chat) fn add_version(
        &mut self,
        env: &Env,
        user: &str,
        author: Author,
        posted: &PostedMessage,
        (notice, recorded): (&Notice<'_>, Option<Slot>),
    ) -> [Slot; 2] {
        let (room, named, rank) = (posted.room, Slot::of(user, &notice.key), env.applied.0);
        if recorded == Some(named) {
            self.versions.release_id(room, named);
        }
        let key = recorded.unwrap_or_else(|| self.versions.family(room, named));
        let version = |id| Version { author: author.id, key, id, is_quoted: key != named };
        let entry = |id| Entry { owner: author.owner, rank, value: version(id) };
        // A message without a replacement key is not tracked until another message replaces it by id. Start tracking it
        // now, unless it was recalled. A bot must not link its message to one of its account's.
        if let (Owner::Account(account), Some(id)) = (author.owner, Lamport::from_message_id(&notice.key))
            && !env.recalls()
            && author.id == holder_of(account)
            && let Some(target) = self.editable.find(account, id).filter(|target| target.room == room)
            && self.versions.table().get(&room.at(target.seq)).is_none()
        {
            self.versions.insert(room.at(target.seq), entry(key));
        }
        self.versions.insert(room.at(posted.seq), entry(Slot::of(user, &posted.lamport.message_id())));
        if self.has_reminders(room) {
            self.update_reminders(room.at(posted.seq), (user, author.owner), &notice.plain());
        }
        if env.recalls() {
            self.move_pin(env, room.at(posted.seq), key);
        }
        [named, key]
    }

    /// Returns the identity of a message that was just posted. `named` is the slot of its key or, without one, of its id.
    pub(in crate::chat) fn identity_of_new(&self, env: &Env, message: MessageRef, named: Slot) -> Slot {
        let version = self.versions.get(message).filter(|_| env.records_identities());
        version.map_or_else(|| self.versions.family(message.room, named), |version| version.key)
    }

    pub(in crate::chat) fn compact_versions(&mut self, room: RoomId, family: Slot) {
        self.versions.compact(room, family);
    }

    /// Records that the current entry posts `quote`, which repeats the text of another message.
    pub(in crate::chat) fn add_quote(&mut self, env: &Env, MessageRef { room, seq: quoted }: MessageRef, quote: Seq) {
        self.versions.mark_quoted(room.at(quoted), env.applied);
        self.versions.mark_evicted(room.at(quote));
    }

    /// Returns the numbers of a message and of its other tracked versions.
    pub(crate) fn versions_of(&self, room: RoomId, seq: Seq) -> BTreeSet<Seq> {
        self.versions.linked(room, seq)
    }

    /// Returns a message and the other versions that its deletion would find in the table.
    pub(crate) fn tracked_versions(&self, room: RoomId, seq: Seq) -> Vec<Seq> {
        self.versions.linked(room, seq).into_iter().filter(|seq| !self.is_deleted(room, *seq)).collect()
    }

    /// Tracks the recalled versions again, so that the operation finds them. A deletion uses its list instead.
    pub(in crate::chat) fn restore_versions(
        &mut self,
        access: Access<'_>,
        operation: &Operation<'_>,
        owner: Owner,
        target: &Target,
    ) {
        // A reminder's posts record the identity, and a first replacement may have arrived since the log was read.
        let is_needed = |room, amendment: &Amendment<'_>| {
            let mut versions =
                self.versions.in_slot(room, target.family).filter_map(|seq| self.versions.get(room.at(seq)));
            let is_replaced = versions.any(|it| it.author == target.author.id && it.id != target.id);
            mark("pins that race with a first replacement", is_replaced && *amendment == Amendment::Pinned(true));
            access.env.records_identities() && (is_replaced || matches!(amendment, Amendment::Reminder { .. }))
        };
        let room = match operation {
            Operation::Amend { amendment: Amendment::Deleted, .. } => None,
            Operation::Amend { room, amendment, .. } if !target.has_versions() && !is_needed(*room, amendment) => None,
            Operation::Amend { room, seq, .. } if self.deleted.hides_in_slot(room.at(*seq), target.family) => None,
            other => other.room_id().and_then(|room| access.rooms.get(room)),
        };
        let Some((room, last)) = room.map(|room| (room.id, room.seq)) else { return };
        for &seq in target.related.iter().chain([&target.latest.0, &target.seq]).filter(|seq| **seq <= last) {
            let known = self.versions.get(room.at(seq)).map(|version| version.id);
            // The ids of the other versions were not recalled.
            let id = (seq == target.seq).then_some(target.id).or(known).unwrap_or_else(|| unnamed_slot(seq));
            let version = Version { author: target.author.id, key: target.family, id, is_quoted: true };
            self.versions.insert(room.at(seq), access.env.entry(owner, version));
        }
    }

    /// Returns whether a message is pinned or has a reminder. Both must follow its later versions.
    pub(crate) fn is_followed(&self, message: MessageRef) -> bool {
        self.pins.get(&message).is_some() || self.reminders.creators.contains_key(&message)
    }

    /// Shrinks the table of versions to its capacity, after an operation has used them.
    #[inline]
    pub(in crate::chat) fn evict_versions(&mut self) {
        while let Some(message) = self.versions.victim() {
            self.evict_version(message);
        }
    }

    pub(super) fn evict_version(&mut self, message: MessageRef) {
        self.versions.evict(message, self.is_followed(message));
        // Waiting until half of them are unused spreads the cost of the scan.
        if self.versions.followed().len() > 2 * (self.pins.len() + self.reminders.count()) {
            let unused = self.versions.followed().map(|(message, _)| message).filter(|it| !self.is_followed(*it));
            unused.collect::<Vec<_>>().into_iter().for_each(|message| self.versions.remove(message));
        }
    }
}
