//! What the state knows about messages: their authors, versions, edits, deletions, pins, threads and reminders. The texts
//! are in the log.

mod amendments;
pub(crate) mod dedup;
mod deletions;
pub(crate) mod editable;
mod message_set;
mod pins;
mod posts;
pub(crate) mod recent;
pub(crate) mod reminders;
mod reminding;
pub(crate) mod replies;
mod snapshot;
pub(super) mod thread_lists;
pub(crate) mod thread_spans;
pub(super) mod threads;
pub(crate) mod versions;

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use self::dedup::IdempotencyKeys;
use self::deletions::Deletions;
use self::editable::Editable;
use self::recent::RecentMessages;
use self::reminders::{Creator, Reminders};
use self::threads::Threads;
use self::versions::Versions;
use crate::chat::access::Access;
use crate::chat::env::{Env, Owner, SharedTable};
use crate::chat::rooms::Rooms;
use crate::limits;
use crate::model::{RoomEvent, Slot};
use crate::types::{AccountId, Lamport, MessageRef, Position, RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Messages {
    idempotency_keys: IdempotencyKeys,
    versions: Versions,
    recent: RecentMessages,
    editable: Editable,
    /// For each edited message, the position of its latest edit.
    edited: SharedTable<MessageRef, Position>,
    deleted: Deletions,
    pins: SharedTable<MessageRef, ()>,
    threads: Threads,
    reminders: Reminders,
}

impl Messages {
    pub(super) fn idempotency_keys(&self) -> &IdempotencyKeys {
        &self.idempotency_keys
    }

    pub(super) fn versions(&self) -> &Versions {
        &self.versions
    }

    pub(super) fn deleted(&self) -> &Deletions {
        &self.deleted
    }

    pub(super) fn pins(&self) -> &SharedTable<MessageRef, ()> {
        &self.pins
    }

    pub(super) fn reminders(&self) -> &Reminders {
        &self.reminders
    }

    pub(crate) fn is_deleted(&self, room: RoomId, seq: Seq) -> bool {
        self.deleted.contains(room, seq)
    }

    /// Returns whether an event is an earlier version of a deleted message.
    pub(crate) fn is_deleted_version(&self, event: &RoomEvent<'_>, recorded: Option<Slot>) -> bool {
        self.deleted.hides_version(event, recorded)
    }

    pub(super) fn is_outdated(&self, event: &RoomEvent<'_>) -> bool {
        self.edited.get(&event.room.at(event.subject())).is_some_and(|edit| *edit > event.position)
    }

    /// Counts the messages in a range that are deleted or stay in their threads.
    pub(super) fn count_hidden(&self, room: RoomId, range: Range<u64>) -> u64 {
        self.deleted.numbers.count(room, range.clone()) + self.threads.thread_only.count(room, range)
    }

    pub(super) fn is_thread_only(&self, room: RoomId, seq: Seq) -> bool {
        self.threads.thread_only.contains(room, seq)
    }

    /// Returns whether one of an account's recent messages is in a room.
    pub(super) fn has_posted_in(&self, account: AccountId, room: RoomId) -> bool {
        self.editable.has_posted_in(account, room)
    }

    /// Returns the number of deletions that count against their limit, which none does from feature level 8 on.
    pub(super) fn limited_deletions(&self, env: &Env) -> usize {
        if env.recalls() { 0 } else { self.deleted.table().len() }
    }

    /// Returns the name, size and capacity of the tables that evict old entries.
    pub(super) fn cache_usage(&self) -> [(&'static str, usize, usize); 7] {
        [
            ("editable_messages", self.editable.len(), limits::EDITABLE_MAX),
            ("edits", self.edited.len(), limits::EDITED_MAX),
            ("message_versions", self.versions.table().len(), limits::VERSIONS_MAX),
            ("thread_spans", self.threads.spans.table().len(), limits::THREAD_SPANS_MAX),
            ("active_threads", self.threads.lists.replies.len(), limits::ACTIVE_THREADS_MAX),
            ("listed_threads", self.threads.lists.listed.len(), limits::LISTED_THREADS_MAX),
            ("author_names", self.versions.tenures.len(), limits::AUTHOR_NAMES_MAX),
        ]
    }

    /// Returns the times that came from the log's wall clock.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.editable.times_mut()
    }

    /// Removes a batch of deletion, version, edit, pin and thread records for messages that retention has removed from the log.
    pub(super) fn prune_trimmed(&mut self, env: &Env) {
        let rank = env.trimmed.0;
        self.deleted.table().expired(rank).into_iter().for_each(|message| self.deleted.remove(message));
        for message in self.versions.table().expired(rank) {
            // A reminder outlasts its message, and its posts record the identity.
            match env.records_identities() && self.reminders.creators.contains_key(&message) {
                true => self.evict_version(message),
                false => self.versions.remove(message),
            }
        }
        self.threads.spans.table().expired(rank).into_iter().for_each(|root| self.threads.spans.remove(root));
        self.threads.lists.prune(env.trimmed);
        for message in self.edited.expired(rank) {
            self.edited.remove(&message);
        }
        for message in self.pins.expired(rank) {
            self.pins.remove(&message);
        }
    }

    /// Removes the records of a deleted room.
    pub(super) fn forget_room(&mut self, room: RoomId) {
        self.deleted.numbers.forget_room(room);
        self.versions.forget_room(room);
        self.threads.thread_only.forget_room(room);
        self.threads.lists.forget_room(room);
        self.reminders.cancel_all(room);
        let all = || messages_of(room);
        Vec::from_iter(self.threads.spans.table().keys(all()))
            .into_iter()
            .for_each(|root| self.threads.spans.remove(root));
        let messages = self.deleted.table().keys(all()).chain(self.versions.table().keys(all()));
        for message in messages.chain(self.edited.keys(all())).chain(self.pins.keys(all())).collect::<Vec<_>>() {
            self.deleted.remove(message);
            self.versions.remove(message);
            self.pins.remove(&message);
            self.edited.remove(&message);
        }
    }

    pub(super) fn forget_account(&mut self, account: AccountId) {
        self.threads.lists.forget_account(account);
    }

    /// Migrates the tables to feature level 6.
    pub(super) fn harden(&mut self, access: Access<'_>) {
        for message in std::mem::take(&mut self.recent).all() {
            self.editable.push(Lamport(0), message);
        }
        self.deleted.set_ranks(access.env.applied.0);
        self.edited.set_ranks(access.env.applied.0);
        // A reminder stores only its creator's display name. Match it with ASCII case folding, because `apply` must not
        // depend on the Unicode version.
        let by_name: BTreeMap<_, _> =
            access.accounts.all().map(|account| (account.name.shown.to_ascii_lowercase(), account.id)).collect();
        let creators = self.reminders.all().map(|(_, room, seq, reminder)| {
            let account = by_name.get(&reminder.user.to_ascii_lowercase());
            (room.at(seq), Creator { owner: account.map_or(Owner::Unknown, |id| Owner::Account(*id)), token: None })
        });
        self.reminders.creators = creators.collect();
    }

    /// Migrates the tables to feature level 8.
    pub(super) fn start_recalling(&mut self, rooms: &Rooms) {
        self.versions.start_recalling(rooms.after(RoomId(0)).map(|room| room.id.at(room.seq)));
        self.deleted.start_counting();
    }
}

/// Returns the key range that covers all messages of `room`, for tables that are keyed by (room, message number).
pub(super) fn messages_of(room: RoomId) -> RangeInclusive<MessageRef> {
    room.at(Seq(0))..=room.at(Seq(u64::MAX))
}
