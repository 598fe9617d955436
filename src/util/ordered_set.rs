//! An ordered set with the memory layout of [`OrderedTable`], for the indexes of large tables.

use std::ops::RangeBounds;

use super::ordered_table::{OrderedTable, sorted_table};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OrderedSet<K>(OrderedTable<K, ()>);

impl<K> Default for OrderedSet<K> {
    fn default() -> OrderedSet<K> {
        OrderedSet(OrderedTable::default())
    }
}

impl<K: Ord + Clone> OrderedSet<K> {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn insert(&mut self, key: K) {
        self.0.insert(key, ());
    }

    pub fn remove(&mut self, key: &K) {
        self.0.remove(key);
    }

    pub fn iter(&self) -> impl Iterator<Item = &K> {
        self.0.keys()
    }

    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = &K> {
        self.0.range(range).map(|(key, ())| key)
    }
}

impl<K: Ord + Clone> FromIterator<K> for OrderedSet<K> {
    fn from_iter<I: IntoIterator<Item = K>>(keys: I) -> OrderedSet<K> {
        OrderedSet(sorted_table(keys.into_iter().map(|key| (key, ()))))
    }
}
