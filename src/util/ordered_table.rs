//! An ordered map that uses less memory than `BTreeMap`, for tables with many thousands of rows (sessions, names,
//! connections). B-tree nodes stay half empty when keys are inserted in ascending order, as ids are. This map stores
//! entries in sorted chunks of up to `CHUNK_CAPACITY` entries, which ascending keys fill completely. A lookup uses
//! binary search to find the chunk and then the entry.
//!
//! An insertion or removal shifts the entries of one chunk, so chunks are kept small. For the same reason, large values
//! should be boxed.

use std::borrow::Borrow;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Bound, RangeBounds};
use std::sync::atomic::{AtomicUsize, Ordering};

/// The maximum number of entries per chunk.
const CHUNK_CAPACITY: usize = 64;
/// The number of entries by which a chunk's capacity grows. Growing in small steps instead of doubling limits the
/// unused capacity when keys are inserted in random order.
const GROWTH_STEP: usize = 8;

#[derive(Clone)]
pub struct OrderedTable<K, V> {
    /// The first key of each chunk. Lookups search this list first, and it is small enough to stay in the CPU cache.
    first_keys: Vec<K>,
    /// The chunks in key order. None of them is empty.
    chunks: Vec<Chunk<K, V>>,
    len: usize,
    last_found: Hint,
}

/// The place of the latest successful lookup, as `chunk * CHUNK_CAPACITY + position`. Handling one message looks up the
/// same session and connection several times. The hint may be outdated, so the key at that place is always compared.
/// It is atomic only so that the table stays `Sync`.
#[derive(Default)]
struct Hint(AtomicUsize);

impl Clone for Hint {
    fn clone(&self) -> Hint {
        Hint::default()
    }
}

/// Keys and values are stored separately, so that a search reads only keys.
#[derive(Clone)]
struct Chunk<K, V> {
    keys: Vec<K>,
    values: Vec<V>,
}

impl<K, V> Chunk<K, V> {
    fn with_capacity(len: usize) -> Chunk<K, V> {
        Chunk { keys: Vec::with_capacity(len), values: Vec::with_capacity(len) }
    }

    fn insert(&mut self, at: usize, key: K, value: V) {
        if self.keys.len() == self.keys.capacity() {
            self.keys.reserve_exact(GROWTH_STEP);
        }
        if self.values.len() == self.values.capacity() {
            self.values.reserve_exact(GROWTH_STEP);
        }
        self.keys.insert(at, key);
        self.values.insert(at, value);
    }

    /// Splits off the second half.
    fn split(&mut self) -> Chunk<K, V> {
        let half = self.keys.len() / 2;
        let second = Chunk { keys: self.keys.split_off(half), values: self.values.split_off(half) };
        self.shrink();
        second
    }

    /// Frees the unused capacity by moving the entries. Shrinking in place would leave holes in the heap that are
    /// slightly too small for any other chunk.
    fn shrink(&mut self) {
        let mut exact = Chunk::with_capacity(self.keys.len());
        exact.keys.append(&mut self.keys);
        exact.values.append(&mut self.values);
        *self = exact;
    }
}

impl<K, V> Default for OrderedTable<K, V> {
    fn default() -> OrderedTable<K, V> {
        OrderedTable { first_keys: Vec::new(), chunks: Vec::new(), len: 0, last_found: Hint::default() }
    }
}

impl<K: Ord + Clone, V> OrderedTable<K, V> {
    /// Returns the chunk index and the position within it: `Ok` if the key is there, or `Err` with the insertion point.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<(usize, usize), (usize, usize)>
    where
        K: Borrow<Q>,
    {
        let hint = self.last_found.0.load(Ordering::Relaxed);
        let (chunk, at) = (hint / CHUNK_CAPACITY, hint % CHUNK_CAPACITY);
        if self.chunks.get(chunk).and_then(|chunk| chunk.keys.get(at)).is_some_and(|found| found.borrow() == key) {
            return Ok((chunk, at));
        }
        // New ids and the rows of a checkpoint arrive in ascending order.
        if let Some(last) = self.chunks.last().filter(|last| last.keys.last().is_some_and(|it| it.borrow() < key)) {
            return Err((self.chunks.len() - 1, last.keys.len()));
        }
        let after = self.first_keys.partition_point(|first| first.borrow() <= key);
        let chunk = after.saturating_sub(1);
        let keys = self.chunks.get(chunk).map_or(&[][..], |chunk| &chunk.keys);
        match keys.binary_search_by(|probe| probe.borrow().cmp(key)) {
            Ok(at) => {
                self.last_found.0.store(chunk * CHUNK_CAPACITY + at, Ordering::Relaxed);
                Ok((chunk, at))
            }
            Err(at) => Err((chunk, at)),
        }
    }

    #[must_use]
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        self.chunks.get(chunk)?.values.get(at)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        self.chunks.get_mut(chunk)?.values.get_mut(at)
    }

    #[must_use]
    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (chunk, at) = self.find(key).ok()?;
        let chunk = self.chunks.get(chunk)?;
        chunk.keys.get(at).zip(chunk.values.get(at))
    }

    #[must_use]
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }

    /// Inserts a value and returns the key's previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (mut chunk, mut at) = match self.find(&key) {
            Ok((chunk, at)) => {
                let existing = self.chunks.get_mut(chunk)?.values.get_mut(at)?;
                return Some(std::mem::replace(existing, value));
            }
            Err(position) => position,
        };
        self.len += 1;
        let last = self.chunks.len().saturating_sub(1);
        match self.chunks.get_mut(chunk) {
            None => self.add_chunk(0, Chunk::with_capacity(0), &key),
            Some(full) if full.keys.len() >= CHUNK_CAPACITY => {
                if at == CHUNK_CAPACITY {
                    // The key belongs after the end of a full chunk. Put it in the next chunk instead of splitting this
                    // one, so that ascending keys leave full chunks behind, even in the middle of the table.
                    let next = self.chunks.get(chunk + 1);
                    if next.is_none_or(|next| next.keys.len() >= CHUNK_CAPACITY) {
                        let capacity = if chunk == last { CHUNK_CAPACITY } else { 0 };
                        self.add_chunk(chunk + 1, Chunk::with_capacity(capacity), &key);
                    }
                    (chunk, at) = (chunk + 1, 0);
                } else {
                    let second = full.split();
                    let half = full.keys.len();
                    if let Some(first) = second.keys.first().cloned() {
                        self.add_chunk(chunk + 1, second, &first);
                    }
                    if at > half {
                        (chunk, at) = (chunk + 1, at - half);
                    }
                }
            }
            Some(_) => {}
        }
        if at == 0
            && let Some(first) = self.first_keys.get_mut(chunk)
        {
            first.clone_from(&key);
        }
        if let Some(chunk) = self.chunks.get_mut(chunk) {
            chunk.insert(at, key, value);
        }
        None
    }

    fn add_chunk(&mut self, at: usize, chunk: Chunk<K, V>, first: &K) {
        self.first_keys.insert(at, first.clone());
        self.chunks.insert(at, chunk);
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (at, position) = self.find(key).ok()?;
        let chunk = self.chunks.get_mut(at)?;
        chunk.keys.remove(position);
        let value = chunk.values.remove(position);
        if chunk.keys.len() + 2 * GROWTH_STEP <= chunk.keys.capacity() {
            chunk.shrink();
        }
        self.len -= 1;
        match chunk.keys.first() {
            None => {
                self.chunks.remove(at);
                self.first_keys.remove(at);
            }
            Some(first) => {
                if position == 0
                    && let Some(known) = self.first_keys.get_mut(at)
                {
                    known.clone_from(first);
                }
                if chunk.keys.len() < CHUNK_CAPACITY / 4 {
                    self.merge_with_next(at);
                    self.merge_with_next(at.wrapping_sub(1));
                }
            }
        }
        Some(value)
    }

    /// Merges a chunk with the next one if the result is at most half full.
    fn merge_with_next(&mut self, at: usize) {
        let next_index = at.wrapping_add(1);
        let len = |at: usize| self.chunks.get(at).map_or(CHUNK_CAPACITY, |chunk| chunk.keys.len());
        if len(at) + len(next_index) > CHUNK_CAPACITY / 2 {
            return;
        }
        let next = self.chunks.remove(next_index);
        self.first_keys.remove(next_index);
        if let Some(chunk) = self.chunks.get_mut(at) {
            chunk.keys.extend(next.keys);
            chunk.values.extend(next.values);
        }
    }

    /// Iterates over the keys greater than or equal to `key`, in ascending order.
    pub fn keys_from<Q: Ord + ?Sized>(&self, key: &Q) -> impl Iterator<Item = &K>
    where
        K: Borrow<Q>,
    {
        let (Ok((chunk, at)) | Err((chunk, at))) = self.find(key);
        let chunks = self.chunks.get(chunk..).unwrap_or_default();
        chunks.iter().flat_map(|chunk| &chunk.keys).skip(at)
    }

    /// Iterates over the entries in a range, in ascending key order.
    pub(crate) fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        let before = |key| self.find(key).unwrap_or_else(|place| place);
        let after = |key| self.find(key).map_or_else(|place| place, |(chunk, at)| (chunk, at + 1));
        let start = match range.start_bound() {
            Bound::Included(key) => before(key),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => (0, 0),
        };
        let end = match range.end_bound() {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => before(key),
            Bound::Unbounded => (self.chunks.len(), 0),
        };
        (start.0..self.chunks.len().min(end.0 + 1)).flat_map(move |number| {
            let Chunk { keys, values } = &self.chunks[number];
            let from = if number == start.0 { start.1 } else { 0 };
            let to = if number == end.0 { end.1.max(from) } else { keys.len() };
            keys[from..to].iter().zip(&values[from..to])
        })
    }

    #[must_use]
    pub fn last(&self) -> Option<&K> {
        self.chunks.last()?.keys.last()
    }
}

impl<K, V> OrderedTable<K, V> {
    /// Iterates over the entries in ascending key order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.chunks.iter().flat_map(|chunk| chunk.keys.iter().zip(&chunk.values))
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.chunks.iter().flat_map(|chunk| &chunk.keys)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.chunks.iter().flat_map(|chunk| &chunk.values)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.chunks.iter_mut().flat_map(|chunk| &mut chunk.values)
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
}

/// Sorts the entries first, which is several times faster than inserting them in random order, and fills every chunk.
pub(crate) fn sorted_table<K: Ord + Clone, V>(entries: impl IntoIterator<Item = (K, V)>) -> OrderedTable<K, V> {
    let (mut entries, mut table) = (Vec::from_iter(entries), OrderedTable::default());
    entries.sort_unstable_by(|one, other| one.0.cmp(&other.0));
    for (key, value) in entries {
        table.insert(key, value);
    }
    table
}

/// Tables with the same entries are equal, regardless of their chunk layout.
impl<K: PartialEq, V: PartialEq> PartialEq for OrderedTable<K, V> {
    fn eq(&self, other: &OrderedTable<K, V>) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for OrderedTable<K, V> {}

impl<K: Hash, V: Hash> Hash for OrderedTable<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len.hash(state);
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OrderedTable<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;
    use std::collections::BTreeMap;
    use std::hash::DefaultHasher;

    fn hash(table: &impl Hash) -> u64 {
        let mut hasher = DefaultHasher::new();
        table.hash(&mut hasher);
        hasher.finish()
    }

    /// Asserts the table's internal invariants.
    fn check(table: &OrderedTable<u64, u64>) {
        assert_eq!(table.first_keys.len(), table.chunks.len());
        for (first, chunk) in table.first_keys.iter().zip(&table.chunks) {
            assert_eq!(chunk.keys.first(), Some(first));
            assert_eq!(chunk.keys.len(), chunk.values.len());
            assert!(chunk.keys.len() <= CHUNK_CAPACITY);
        }
    }

    #[test]
    fn behaves_like_btree_map() {
        for seed in 0..40 {
            let mut rng = Rng::new(seed);
            let (mut table, mut tree) = (OrderedTable::default(), BTreeMap::new());
            let keys = 1 + rng.below(2000);
            for n in 0..6000 {
                let key = rng.below(keys);
                // Alternate between growing and shrinking.
                let grows = if n / 1500 % 2 == 0 { 70 } else { 30 };
                if rng.chance(grows) {
                    assert_eq!(table.insert(key, n), tree.insert(key, n));
                } else {
                    assert_eq!(table.remove(&key), tree.remove(&key));
                }
                assert_eq!(table.get(&key), tree.get(&key), "the hint must not outlive its entry");
                let key = rng.below(keys);
                assert_eq!(table.get(&key), tree.get(&key));
                assert!(table.keys_from(&key).take(3).eq(tree.range(key..).take(3).map(|(key, _)| key)));
                let other = key + rng.below(150);
                let mut bound = |key| [Bound::Included(key), Bound::Excluded(key)][rng.below(2) as usize];
                let range = (bound(key), bound(other + 1));
                assert!(table.range(range).eq(tree.range(range)), "{range:?}");
                assert!(table.range(..=key).rev().take(3).eq(tree.range(..=key).rev().take(3)));
                assert_eq!(table.range(key..).next_back(), tree.range(key..).next_back());
                assert_eq!(table.range(other + 1..key).next(), None);
                assert_eq!(table.len(), tree.len());
                assert_eq!(table.last(), tree.keys().next_back());
            }
            check(&table);
            assert!(table.iter().eq(tree.iter()));
            let reversed: Vec<_> = tree.iter().rev().collect();
            let mut other = OrderedTable::default();
            for (key, value) in reversed {
                other.insert(*key, *value);
            }
            assert_eq!(
                (&other, hash(&other)),
                (&table, hash(&table)),
                "the chunk layout must not affect equality or hashing"
            );
        }
    }

    #[test]
    fn ascending_keys_fill_chunks_completely() {
        let mut table = OrderedTable::default();
        for key in 0..10 * CHUNK_CAPACITY as u64 {
            table.insert(key, key);
        }
        assert_eq!(table.chunks.len(), 10);
        assert!(table.chunks.iter().all(|chunk| chunk.values.capacity() == CHUNK_CAPACITY));
    }

    #[test]
    fn random_keys_waste_little_capacity() {
        let (mut table, mut rng) = (OrderedTable::default(), Rng::new(1));
        for _ in 0..10_000 {
            table.insert(rng.draw(), 0u64);
        }
        let capacity: usize = table.chunks.iter().map(|chunk| chunk.keys.capacity()).sum();
        assert!(capacity < table.len() * 5 / 4, "capacity {capacity} for {} entries", table.len());
    }

    #[test]
    fn descending_keys_after_a_full_chunk_share_chunks() {
        let mut table = OrderedTable::default();
        for key in (0..CHUNK_CAPACITY as u64).chain((1_000..11_000).rev()) {
            table.insert(key, key);
        }
        check(&table);
        assert!(table.chunks.len() < 400, "{} chunks", table.chunks.len());
    }

    #[test]
    fn chunks_are_merged_after_removals() {
        let mut table = OrderedTable::default();
        for key in 0..10_000u64 {
            table.insert(key, key);
        }
        for key in (0..10_000).filter(|key| key % 100 != 0) {
            table.remove(&key);
        }
        check(&table);
        assert!(table.chunks.len() < 12, "{} chunks for 100 entries", table.chunks.len());
    }

    #[test]
    fn removals_free_unused_capacity() {
        let mut table = sorted_table((0..6400).map(|key| (key, key)));
        for key in (0..6400).step_by(2) {
            table.remove(&key);
        }
        assert_eq!(table.chunks.iter().map(|chunk| chunk.values.capacity()).sum::<usize>(), 3200);
        assert!(table.keys().copied().eq((1..6400).step_by(2)));
    }
}
