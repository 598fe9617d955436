//! The items of all inboxes. An item refers to a room event: its text stays in the log, and authorization is checked
//! when it is read.
//!
//! An item for all readers of a room is stored once, and each account's inbox is merged from its personal items and the
//! shared ones when it is read. Posting therefore costs the same however many accounts there are.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::model::{InboxReason, PageCause, PageUrgency};
use crate::types::{AccountId, Lamport, LogIndex, MessageRef, Position, RoomId, Seq};
use crate::util::ordered_set::OrderedSet;

/// Who an item is for. The order of variants is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum Audience {
    Account(AccountId),
    /// All readers of the room who have not muted it.
    Readers,
    /// The accounts whose notification level for the room is "all".
    Followers,
}

impl Audience {
    pub fn account(self) -> Option<AccountId> {
        if let Audience::Account(account) = self { Some(account) } else { None }
    }
}

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Reference {
    pub room: RoomId,
    pub position: Position,
    /// The message that the event posts or edits, or 0 for an invitation.
    pub seq: Seq,
    /// The message whose text the event contains. It differs from `seq` for an escalation. For a resolution,
    /// it is the version that has last notified.
    pub quotes: Seq,
    pub reason: InboxReason,
    /// The account that wrote the message and is therefore not notified.
    pub author: Option<AccountId>,
    /// Unix time in milliseconds.
    pub time_ms: u64,
    /// Empty below feature level 9. It is in a checkpoint record of its own kind.
    #[serde(skip)]
    pub routing: Routing,
}

/// How an item reaches destinations. The order of the fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Routing {
    /// It also notifies those who have muted or left the room.
    pub passes_mute: bool,
    /// It mentions its user with `@oncall`.
    pub is_duty: bool,
    /// Its alert's page delivers it, so the destinations' cursors skip it.
    pub is_paged: bool,
    /// It puts its user on call. Requires feature level 10, and is in a checkpoint record of its own kind.
    #[serde(skip)]
    pub starts_shift: bool,
}

impl Routing {
    /// Returns whether the item also goes to destinations that are limited to their owner's duty, even if it was read.
    pub fn concerns_duty(self) -> bool {
        self.is_duty || self.starts_shift
    }

    /// Returns how urgent the item is, apart from any alert that it is about.
    pub fn urgency(self) -> PageUrgency {
        PageUrgency::of(if self.is_duty { PageCause::OnCall } else { PageCause::Message })
    }
}

impl Reference {
    fn is_mention(&self) -> bool {
        matches!(self.reason, InboxReason::Mention | InboxReason::Escalation)
    }

    /// Returns the priority that clients and templates show, and that a destination's minimum applies to. `PageUrgency` decides
    /// what rings.
    pub fn priority(&self, of_message: u8) -> u8 {
        match self.reason {
            InboxReason::Escalation => 5,
            // An escalation that has reached none of its users.
            InboxReason::Mention if self.quotes != self.seq => 5,
            InboxReason::Alert if PageUrgency::is_quiet(of_message) => of_message,
            InboxReason::Mention | InboxReason::Direct | InboxReason::Alert => of_message.max(4),
            InboxReason::Invitation | InboxReason::Message => of_message,
        }
    }

    /// Returns the message whose notification this item replaces, if it is the resolution of an alert. Such an item is in
    /// the table for followers, where it cannot evict alerts. Its reason is `Message` if it is also an item for them.
    pub fn replaces(&self) -> Option<Seq> {
        Some(self.quotes)
            .filter(|seq| *seq != self.seq && matches!(self.reason, InboxReason::Message | InboxReason::Alert))
    }
}

/// An item with its id and the log entry that added it.
pub(crate) type Item = (Lamport, LogIndex, Reference);

/// Shared tables use this in place of an account.
const NO_ACCOUNT: AccountId = AccountId(0);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Table {
    items: SharedTable<(AccountId, Lamport), Reference>,
    by_message: OrderedSet<(RoomId, Seq, AccountId, Lamport)>,
    /// The flag is set for mentions, so that counting them does not scan a room's alerts.
    by_reader: OrderedSet<(AccountId, RoomId, bool, Seq, Lamport)>,
    /// The personal items that count against their senders. From feature level 8 on, an item loses its owner when it is read.
    unread: OrderedSet<(AccountId, RoomId, Seq, Lamport)>,
}

impl Table {
    fn item(&self, account: AccountId, id: Lamport) -> Option<Item> {
        self.items.entry(&(account, id)).map(|entry| (id, LogIndex(entry.rank), entry.value))
    }

    fn remove(&mut self, key @ (account, id): (AccountId, Lamport)) {
        if let Some(reference) = self.items.remove(&key) {
            self.by_message.remove(&(reference.room, reference.seq, account, id));
            self.unread.remove(&(account, reference.room, reference.seq, id));
            self.by_reader.remove(&(account, reference.room, reference.is_mention(), reference.seq, id));
        }
    }

    fn of_message(&self, room: RoomId, seq: Seq) -> impl Iterator<Item = ((AccountId, Lamport), &Reference)> {
        let range = (room, seq, NO_ACCOUNT, Lamport(0))..=(room, seq, AccountId(u64::MAX), Lamport(u64::MAX));
        let keys = self.by_message.range(range).map(|(.., account, id)| (*account, *id));
        keys.filter_map(|key| Some((key, self.items.get(&key)?)))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Inbox {
    /// The items for single accounts, for readers and for followers. Each has its own limit, so that ordinary messages
    /// cannot evict alerts.
    tables: [Table; 3],
    /// The random value from which the accounts' topics are derived. 0 until there is an account.
    pub(super) topic_seed: u64,
    /// The messages whose title may mention users. Empty below feature level 8.
    pub(super) title_mentions: SharedTable<MessageRef, ()>,
    /// For the resolution of an alert, the messages that have notified users of that alert, oldest first.
    pub(super) resolved: SharedTable<MessageRef, Vec<Seq>>,
}

/// Returns the index of an audience's table, the account in its keys, and its capacity.
fn locate(audience: Audience) -> (usize, AccountId, usize) {
    match audience {
        Audience::Account(account) => (0, account, limits::evicting(limits::INBOX_PERSONAL_MAX)),
        Audience::Readers => (1, NO_ACCOUNT, limits::evicting(limits::INBOX_SHARED_MAX)),
        Audience::Followers => (2, NO_ACCOUNT, limits::evicting(limits::INBOX_SHARED_MAX)),
    }
}

fn audience_of(table: usize, account: AccountId) -> Audience {
    [Audience::Account(account), Audience::Readers, Audience::Followers][table]
}

impl Inbox {
    /// Returns the number of personal items, of items for readers, and of items for followers.
    pub(super) fn sizes(&self) -> [usize; 3] {
        self.tables.each_ref().map(|table| table.items.len())
    }

    /// Returns the table and the id of the item that the new one evicts, unless a page still delivers that.
    pub(super) fn add(&mut self, audience: Audience, id: Lamport, entry: Entry<Reference>) -> Option<(usize, Lamport)> {
        let (number, account, capacity) = locate(audience);
        let table = &mut self.tables[number];
        table.remove((account, id));
        table.by_message.insert((entry.value.room, entry.value.seq, account, id));
        table.by_reader.insert((account, entry.value.room, entry.value.is_mention(), entry.value.seq, id));
        if account != NO_ACCOUNT && entry.owner != Owner::Unknown {
            table.unread.insert((account, entry.value.room, entry.value.seq, id));
        }
        table.items.insert((account, id), entry);
        let victim = table.items.victim_preferring_unowned(capacity, capacity / limits::INBOX_READ_DIVISOR)?;
        let is_paged = table.items.get(&victim).is_some_and(|item| item.routing.is_paged);
        table.remove(victim);
        (!is_paged).then_some((number, victim.1))
    }

    /// Returns the tables that have items up to a log entry, each with the highest id of those.
    pub(in crate::chat) fn last_until(&self, index: LogIndex) -> impl Iterator<Item = (usize, Lamport)> {
        let tables = self.tables.iter().enumerate();
        tables.filter_map(move |(n, table)| Some((n, table.items.last_ranked(index.0).map(|(_, id)| *id).max()?)))
    }

    pub(super) fn add_resolved(&mut self, resolution: MessageRef, notifications: Entry<Vec<Seq>>) {
        self.resolved.insert_evicting(resolution, notifications, limits::evicting(limits::INBOX_SHARED_MAX));
    }

    pub(in crate::chat) fn get(&self, audience: Audience, id: Lamport) -> Option<Reference> {
        let (table, account, _) = locate(audience);
        self.tables[table].items.get(&(account, id)).copied()
    }

    /// Returns why an audience has an item for a message, if it has one.
    pub(in crate::chat) fn reason(&self, audience: Audience, room: RoomId, seq: Seq) -> Option<InboxReason> {
        self.find(audience, room, seq).map(|(.., item)| item.reason)
    }

    pub(super) fn find(&self, audience: Audience, room: RoomId, seq: Seq) -> Option<Item> {
        let (table, account, _) = locate(audience);
        let table = &self.tables[table];
        let range = (room, seq, account, Lamport(0))..=(room, seq, account, Lamport(u64::MAX));
        let (.., id) = table.by_message.range(range).next()?;
        table.item(account, *id)
    }

    /// Makes an account's items up to its new read marker the first to be evicted.
    pub(super) fn mark_read(&mut self, account: AccountId, room: RoomId, seq: Seq) {
        let table = &mut self.tables[locate(Audience::Account(account)).0];
        let read = table.unread.range((account, room, Seq(0), Lamport(0))..=(account, room, seq, Lamport(u64::MAX)));
        // The limit bounds the work of one marker. The rest follows with the next one.
        for key @ (.., id) in read.take(limits::PRUNED_PER_ENTRY).copied().collect::<Vec<_>>() {
            table.unread.remove(&key);
            if let Some(entry) = table.items.entry(&(account, id)).cloned() {
                table.items.insert((account, id), Entry { owner: Owner::Unknown, ..entry });
            }
        }
    }

    pub(super) fn remove(&mut self, audience: Audience, id: Lamport) {
        let (table, account, _) = locate(audience);
        self.tables[table].remove((account, id));
    }

    /// Returns an audience's items with an id in the range.
    pub(in crate::chat) fn range(
        &self,
        audience: Audience,
        ids: RangeInclusive<Lamport>,
    ) -> impl DoubleEndedIterator<Item = Item> {
        let (table, account, _) = locate(audience);
        let entries = self.tables[table].items.range((account, *ids.start())..=(account, *ids.end()));
        entries.map(|((_, id), entry)| (*id, LogIndex(entry.rank), entry.value))
    }

    /// Returns the items that refer to a message.
    pub(super) fn of_message(&self, room: RoomId, seq: Seq) -> impl Iterator<Item = (Audience, Lamport, InboxReason)> {
        self.tables.iter().enumerate().flat_map(move |(n, table)| {
            table.of_message(room, seq).map(move |((account, id), item)| (audience_of(n, account), id, item.reason))
        })
    }

    /// Returns the accounts that a message mentions by name or with `@here`.
    pub fn mentioned_in(&self, room: RoomId, seq: Seq) -> impl Iterator<Item = AccountId> {
        self.of_message(room, seq).filter_map(|item| match item {
            (Audience::Account(account), _, InboxReason::Mention) => Some(account),
            _ => None,
        })
    }

    /// Returns the audiences of the items that the event with this Lamport time has added for a message.
    pub fn added_by(&self, id: Lamport, room: RoomId, seq: Seq) -> impl Iterator<Item = Audience> {
        self.of_message(room, seq).filter(move |(_, other, _)| *other == id).map(|(audience, ..)| audience)
    }

    /// Returns whether a message has the item of a resolution.
    pub fn has_resolution(&self, room: RoomId, seq: Seq) -> bool {
        self.tables[locate(Audience::Followers).0].of_message(room, seq).any(|(_, item)| item.replaces().is_some())
    }

    /// Returns an audience's mentions or its other items in a room, from the last message back to `from`.
    pub(super) fn latest_in_room(
        &self,
        audience: Audience,
        MessageRef { room, seq: from }: MessageRef,
        mentions: bool,
    ) -> impl Iterator<Item = Item> {
        let (table, account, _) = locate(audience);
        let table = &self.tables[table];
        let range =
            (account, room, mentions, from, Lamport(0))..=(account, room, mentions, Seq(u64::MAX), Lamport(u64::MAX));
        table.by_reader.range(range).rev().filter_map(move |(.., id)| table.item(account, *id))
    }

    /// Removes a batch of items whose events retention has removed. Items of deleted rooms and accounts also stay until
    /// then or until they are evicted, because no one can read them.
    pub(super) fn prune(&mut self, trimmed: LogIndex) {
        for table in &mut self.tables {
            table.items.expired(trimmed.0).into_iter().for_each(|key| table.remove(key));
        }
        self.resolved.expired(trimmed.0).iter().for_each(|key| drop(self.resolved.remove(key)));
    }

    pub(in crate::chat) fn all(&self) -> impl Iterator<Item = (Audience, Lamport, Entry<Reference>)> {
        let tables = self.tables.iter().enumerate();
        tables.flat_map(|(n, table)| {
            table.items.iter().map(move |((account, id), entry)| (audience_of(n, account), id, entry))
        })
    }
}
