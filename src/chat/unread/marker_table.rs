//! Stores read markers compactly, because there can be one for every account in every room.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::env::Counts;
use crate::types::{AccountId, RoomId, Seq};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::chat) struct Marker {
    pub room: RoomId,
    /// The last message that the account has read.
    pub seq: Seq,
    /// False while the account has a role in a private room. The limit on roles bounds those markers.
    pub is_evictable: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct MarkerTable {
    /// Each list is sorted by room, and not empty.
    by_account: BTreeMap<AccountId, Vec<Marker>>,
    /// Each list is sorted, and not empty.
    by_room: BTreeMap<RoomId, Vec<AccountId>>,
    len: usize,
    /// The number of evictable markers: in total, by account, and in ascending order.
    evictable: usize,
    counts: Counts<AccountId>,
    by_count: BTreeSet<(usize, AccountId)>,
}

impl MarkerTable {
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn evictable(&self) -> usize {
        self.evictable
    }

    /// Returns the account with the most evictable markers.
    pub fn largest_account(&self) -> Option<AccountId> {
        self.by_count.last().map(|(_, account)| *account)
    }

    pub fn of_account(&self, account: AccountId) -> &[Marker] {
        self.by_account.get(&account).map_or(&[], Vec::as_slice)
    }

    pub fn readers(&self, room: RoomId) -> &[AccountId] {
        self.by_room.get(&room).map_or(&[], Vec::as_slice)
    }

    pub fn get(&self, account: AccountId, room: RoomId) -> Option<Marker> {
        let markers = self.of_account(account);
        markers.binary_search_by_key(&room, |marker| marker.room).ok().map(|at| markers[at])
    }

    /// Returns all markers, ordered by account and room.
    pub fn all(&self) -> impl DoubleEndedIterator<Item = (AccountId, RoomId, Seq)> {
        self.by_account.iter().flat_map(|(account, markers)| markers.iter().map(|it| (*account, it.room, it.seq)))
    }

    /// Adds or replaces a marker.
    pub fn insert(&mut self, account: AccountId, marker: Marker) {
        let markers = self.by_account.entry(account).or_default();
        let was_evictable = match markers.binary_search_by_key(&marker.room, |other| other.room) {
            Ok(at) => std::mem::replace(&mut markers[at], marker).is_evictable,
            Err(at) => {
                insert_at(markers, at, marker);
                let readers = self.by_room.entry(marker.room).or_default();
                let at = readers.partition_point(|other| *other < account);
                insert_at(readers, at, account);
                self.len += 1;
                false
            }
        };
        if was_evictable != marker.is_evictable {
            self.recount(account, marker.is_evictable);
        }
    }

    /// Removes an account's markers in `rooms`, which must be sorted.
    pub fn remove(&mut self, account: AccountId, rooms: &[RoomId]) {
        let (Some(markers), Some(first), Some(last)) = (self.by_account.get_mut(&account), rooms.first(), rooms.last())
        else {
            return;
        };
        let range = markers.partition_point(|it| it.room < *first)..markers.partition_point(|it| it.room <= *last);
        let removed: Vec<_> = markers.extract_if(range, |it| rooms.binary_search(&it.room).is_ok()).collect();
        release(&mut self.by_account, account);
        self.len -= removed.len();
        for marker in removed {
            if let Some(readers) = self.by_room.get_mut(&marker.room)
                && let Ok(at) = readers.binary_search(&account)
            {
                readers.remove(at);
                release(&mut self.by_room, marker.room);
            }
            if marker.is_evictable {
                self.recount(account, false);
            }
        }
    }

    fn recount(&mut self, account: AccountId, is_added: bool) {
        self.by_count.remove(&(self.counts.get(account), account));
        if is_added {
            self.counts.add(account, 1);
            self.evictable += 1;
        } else {
            self.counts.decrement(account);
            self.evictable -= 1;
        }
        self.by_count.extend(Some((self.counts.get(account), account)).filter(|(count, _)| *count > 0));
    }
}

/// Inserts a value. A full list grows by a quarter instead of doubling.
fn insert_at<T>(list: &mut Vec<T>, at: usize, value: T) {
    if list.len() == list.capacity() {
        list.reserve_exact(list.len() / 4 + 2);
    }
    list.insert(at, value);
}

/// Frees the unused memory of a list that has shrunk.
fn release<K: Ord, T>(lists: &mut BTreeMap<K, Vec<T>>, key: K) {
    match lists.get_mut(&key) {
        Some(list) if list.is_empty() => drop(lists.remove(&key)),
        Some(list) if list.len() < list.capacity() / 2 => list.shrink_to_fit(),
        _ => {}
    }
}
