//! Per-user quotas (shares) for the bounded tables of the replicated state, so that one user cannot fill a table and
//! lock out everyone else.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeBounds;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::{AccountId, Origin};
use crate::util::ordered_set::OrderedSet;
use crate::util::ordered_table::OrderedTable;

/// The user whose quota a table entry counts against.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Owner {
    /// The entry was added before feature level 6, when owners were not recorded, or counts against no one.
    Unknown,
    Account(AccountId),
    /// All guests from one network, or all clients that use the same cluster token.
    Network(Origin),
    /// A guest that connects from the server's own machine, identified by a prefix of its key id.
    Local([u8; 8]),
}

/// Returns whether a user who holds `own` of a table's `total` entries may add another. The last part of the table's
/// capacity is reserved for users who hold few entries.
pub(crate) fn has_share(own: usize, total: usize, capacity: usize) -> bool {
    let unreserved = capacity - capacity / limits::RESERVE_DIVISOR;
    total < unreserved || (total < capacity && own < capacity / limits::SHARE_DIVISOR)
}

/// Returns the capacity at which [`has_share`] would reject the user who has the most of `total` entries.
pub(in crate::chat) fn with_reserve(total: usize, largest: Option<usize>) -> usize {
    let unreserved = total * limits::RESERVE_DIVISOR / (limits::RESERVE_DIVISOR - 1);
    (largest.unwrap_or(0) * limits::SHARE_DIVISOR).clamp(total, unreserved)
}

/// The limits of a table that has both per-user and per-network quotas.
pub(in crate::chat) struct Quota {
    pub capacity: usize,
    pub per_remote_user: u32,
}

impl Quota {
    pub const SESSIONS: Quota =
        Quota { capacity: limits::SESSIONS_MAX, per_remote_user: limits::SESSIONS_PER_ORIGIN_MAX };

    /// Returns whether a user connecting from `origin` may add an entry. `own`, `of_network` and `total` are the
    /// numbers of entries held by the user, the user's network and all users. `own` is `None` below feature level 6,
    /// where a whole network counts as one user.
    pub fn allows(&self, origin: Origin, own: Option<usize>, of_network: u32, total: usize) -> bool {
        let Some(own) = own else { return of_network < self.per_remote_user };
        has_share(own, total, self.capacity)
            && (origin == Origin(0) || own < self.per_remote_user as usize)
            && (of_network as usize) < self.capacity / limits::NETWORK_DIVISOR
    }
}

/// Counts occurrences. Keys with a count of zero are not stored.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Counts<K>(BTreeMap<K, usize>);

impl<K> Default for Counts<K> {
    fn default() -> Self {
        Counts(BTreeMap::new())
    }
}

impl<K: Ord + Copy> Counts<K> {
    pub fn get(&self, key: K) -> usize {
        self.0.get(&key).copied().unwrap_or(0)
    }

    pub fn add(&mut self, key: K, count: usize) {
        *self.0.entry(key).or_default() += count;
    }

    pub fn decrement(&mut self, key: K) {
        match self.0.get_mut(&key) {
            Some(count) if *count > 1 => *count -= 1,
            _ => self.clear(key),
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = (K, usize)> {
        self.0.iter().map(|(key, count)| (*key, *count))
    }

    pub fn clear(&mut self, key: K) {
        self.0.remove(&key);
    }

    pub fn keys(&self, range: impl RangeBounds<K>) -> Vec<K> {
        self.0.range(range).map(|(key, _)| *key).collect()
    }
}

/// Records which user's quota each entry of another table counts against.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Ledger<K> {
    owners: OrderedTable<K, Owner>,
    counts: Counts<Owner>,
}

impl<K: Ord + Copy> Ledger<K> {
    pub fn count(&self, owner: Owner) -> usize {
        self.counts.get(owner)
    }

    pub fn counts(&self) -> impl Iterator<Item = (Owner, usize)> {
        self.counts.iter()
    }

    pub fn owner_of(&self, key: K) -> Option<Owner> {
        self.owners.get(&key).copied()
    }

    pub fn charge(&mut self, key: K, owner: Owner) {
        self.release(key);
        self.owners.insert(key, owner);
        self.counts.add(owner, 1);
    }

    pub fn release(&mut self, key: K) {
        if let Some(owner) = self.owners.remove(&key) {
            self.counts.decrement(owner);
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = (K, Owner)> {
        self.owners.iter().map(|(key, owner)| (*key, *owner))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Entry<V> {
    pub owner: Owner,
    /// The eviction order: entries with a lower rank expire and are evicted first. Usually a log index.
    pub rank: u64,
    pub value: V,
}

/// A map shared by many users. It can expire its oldest entries, or evict entries from the user who has the most.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SharedTable<K, V> {
    entries: OrderedTable<K, Entry<V>>,
    by_rank: OrderedSet<(u64, K)>,
    by_owner: OrderedSet<(Owner, u64, K)>,
    counts: Counts<Owner>,
    by_count: BTreeSet<(usize, Owner)>,
}

impl<K, V> Default for SharedTable<K, V> {
    fn default() -> Self {
        let (entries, by_rank, by_owner, counts, by_count) = Default::default();
        SharedTable { entries, by_rank, by_owner, counts, by_count }
    }
}

/// `K::default()` must be the smallest key.
impl<K: Ord + Clone + Default, V: Clone> SharedTable<K, V> {
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn count(&self, owner: Owner) -> usize {
        self.counts.get(owner)
    }

    /// Returns the number of entries of the user who has the most.
    pub fn largest_count(&self) -> Option<usize> {
        self.by_count.last().map(|(count, _)| *count)
    }

    pub fn get(&self, key: &K) -> Option<&V> {
        self.entries.get(key).map(|entry| &entry.value)
    }

    pub fn entry(&self, key: &K) -> Option<&Entry<V>> {
        self.entries.get(key)
    }

    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.entries.get_mut(key).map(|entry| &mut entry.value)
    }

    /// Returns the value of an entry that has an owner.
    pub fn owned_mut(&mut self, key: &K) -> Option<&mut V> {
        self.entries.get_mut(key).filter(|entry| entry.owner != Owner::Unknown).map(|entry| &mut entry.value)
    }

    pub fn keys(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = K> {
        self.entries.range(range).map(|(key, _)| key.clone())
    }

    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &Entry<V>)> {
        self.entries.range(range)
    }

    pub fn keys_of(&self, owner: Owner) -> Vec<K> {
        let own = self.by_owner.range((owner, 0, K::default())..).take_while(|(other, ..)| *other == owner);
        own.map(|(.., key)| key.clone()).collect()
    }

    pub fn iter(&self) -> impl Iterator<Item = (K, Entry<V>)> {
        self.entries.iter().map(|(key, entry)| (key.clone(), entry.clone()))
    }

    pub fn insert(&mut self, key: K, entry: Entry<V>) {
        self.remove(&key);
        self.by_rank.insert((entry.rank, key.clone()));
        self.by_owner.insert((entry.owner, entry.rank, key.clone()));
        self.recount(entry.owner, |counts, owner| counts.add(owner, 1));
        self.entries.insert(key, entry);
    }

    /// Inserts an entry, then evicts one if the table exceeds `capacity`.
    pub fn insert_evicting(&mut self, key: K, entry: Entry<V>, capacity: usize) {
        self.insert(key, entry);
        if let Some(victim) = self.victim(capacity) {
            self.remove(&victim);
        }
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let Entry { owner, rank, value } = self.entries.remove(key)?;
        self.by_rank.remove(&(rank, key.clone()));
        self.by_owner.remove(&(owner, rank, key.clone()));
        self.recount(owner, Counts::decrement);
        Some(value)
    }

    /// If the table exceeds `capacity`, returns the key to evict: the lowest-ranked entry of the user who has the most
    /// entries.
    pub fn victim(&self, capacity: usize) -> Option<K> {
        let (_, owner) = self.by_count.last().filter(|_| self.len() > capacity)?;
        self.lowest_ranked(*owner)
    }

    /// Like [`SharedTable::victim`], but entries without an owner go first if there are more than `kept`, and else last.
    pub fn victim_preferring_unowned(&self, capacity: usize, kept: usize) -> Option<K> {
        if self.len() <= capacity {
            return None;
        }
        let largest = self.by_count.iter().map(|(_, owner)| *owner).rfind(|owner| *owner != Owner::Unknown);
        self.lowest_ranked(largest.filter(|_| self.count(Owner::Unknown) <= kept).unwrap_or(Owner::Unknown))
    }

    pub fn lowest_ranked(&self, owner: Owner) -> Option<K> {
        self.by_owner.range((owner, 0, K::default())..).next().map(|(.., key)| key.clone())
    }

    /// Returns the lowest rank, with its key.
    pub fn oldest(&self) -> Option<(u64, K)> {
        self.by_rank.iter().next().cloned()
    }

    /// Returns the next batch of entries whose rank is at most `rank`.
    pub fn expired(&self, rank: u64) -> Vec<K> {
        let expired = self.by_rank.iter().take_while(|(other, _)| *other <= rank);
        expired.take(limits::PRUNED_PER_ENTRY).map(|(_, key)| key.clone()).collect()
    }

    /// Returns the keys with the highest rank that is at most `rank`.
    pub fn last_ranked(&self, rank: u64) -> impl Iterator<Item = &K> {
        let mut entries = self.by_rank.range(..(rank.saturating_add(1), K::default())).rev().peekable();
        let last = entries.peek().map(|(rank, _)| *rank);
        entries.take_while(move |(rank, _)| Some(*rank) == last).map(|(_, key)| key)
    }

    pub fn set_rank(&mut self, key: K, rank: u64) {
        if let Some(entry) = self.entries.get(&key).cloned() {
            self.insert(key, Entry { rank, ..entry });
        }
    }

    /// Gives all entries the same rank.
    pub fn set_ranks(&mut self, rank: u64) {
        self.entries.values_mut().for_each(|entry| entry.rank = rank);
        self.by_rank = self.entries.keys().map(|key| (rank, key.clone())).collect();
        self.by_owner = self.entries.iter().map(|(key, entry)| (entry.owner, rank, key.clone())).collect();
    }

    fn recount(&mut self, owner: Owner, change: impl FnOnce(&mut Counts<Owner>, Owner)) {
        self.by_count.remove(&(self.count(owner), owner));
        change(&mut self.counts, owner);
        self.by_count.extend(Some((self.count(owner), owner)).filter(|(count, _)| *count > 0));
    }
}
