//! Sorted lists with a common limit, at which the longest list is shortened.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeBounds;

use crate::limits;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ListTable<K, T> {
    /// No list is empty.
    lists: BTreeMap<K, Vec<T>>,
    by_len: BTreeSet<(usize, K)>,
    len: usize,
}

impl<K: Ord + Copy, T: Ord + Copy> ListTable<K, T> {
    /// Returns the number of entries in all lists.
    pub fn len(&self) -> usize {
        self.len
    }

    pub fn get(&self, key: K) -> &[T] {
        self.lists.get(&key).map_or(&[], Vec::as_slice)
    }

    pub fn change(&mut self, key: K, change: impl FnOnce(&mut Vec<T>)) {
        let list = self.lists.entry(key).or_default();
        self.by_len.remove(&(list.len(), key));
        self.len -= list.len();
        change(list);
        self.len += list.len();
        if list.is_empty() {
            self.lists.remove(&key);
            return;
        }
        self.by_len.insert((list.len(), key));
        if list.len() < list.capacity() / 2 {
            list.shrink_to_fit();
        }
    }

    pub fn contains(&self, key: K, entry: T) -> bool {
        self.get(key).binary_search(&entry).is_ok()
    }

    pub fn insert(&mut self, key: K, entry: T) {
        if let Err(at) = self.get(key).binary_search(&entry) {
            self.change(key, |list| list.insert(at, entry));
        }
    }

    /// Shortens the longest list if the table exceeds `capacity`. A tie goes to the highest key.
    pub fn evict(&mut self, capacity: usize, shorten: impl FnOnce(&mut Vec<T>)) {
        if let Some(&(_, key)) = self.by_len.last().filter(|_| self.len > limits::evicting(capacity)) {
            self.change(key, shorten);
        }
    }

    pub fn remove(&mut self, keys: impl RangeBounds<K>, is_removed: impl Fn(&K) -> bool) {
        for (key, list) in self.lists.extract_if(keys, |key, _| is_removed(key)) {
            self.by_len.remove(&(list.len(), key));
            self.len -= list.len();
        }
    }

    /// Removes an entry from the lists with a key in the range.
    pub fn remove_entry(&mut self, keys: impl RangeBounds<K>, entry: T) {
        let holders = self.lists.range(keys).filter(|(_, list)| list.binary_search(&entry).is_ok());
        for key in Vec::from_iter(holders.map(|(key, _)| *key)) {
            self.change(key, |list| list.retain(|other| *other != entry));
        }
    }

    /// Returns the lists in parts that fit into a checkpoint record.
    pub fn parts(&self) -> impl Iterator<Item = (K, Vec<T>)> {
        let lists = self.lists.iter();
        lists.flat_map(|(key, list)| list.chunks(limits::UNREAD_ENTRIES_PER_RECORD).map(|part| (*key, part.to_vec())))
    }

    /// Appends a part from a checkpoint. Returns `None` if it is out of order, or exceeds `capacity`.
    pub fn restore(&mut self, key: K, part: &[T], capacity: usize) -> Option<()> {
        let is_sorted = self.get(key).last() < part.first() && part.is_sorted_by(|one, next| one < next);
        (is_sorted && self.len + part.len() <= capacity).then(|| self.change(key, |list| list.extend(part)))
    }
}
