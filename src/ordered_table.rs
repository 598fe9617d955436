//! An ordered map that uses less memory than `BTreeMap`, for tables with many thousands of rows (sessions, names,
//! connections). B-tree nodes stay half empty when keys are inserted in ascending order, as ids are. This map stores
//! entries in sorted chunks of up to `PIECE` entries, which ascending keys fill completely. A lookup uses binary search
//! to find the chunk and then the entry.
//!
//! An insertion or removal shifts the entries of one chunk, so chunks are small. Box large values.

use std::borrow::Borrow;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The maximum number of entries per chunk.
const PIECE: usize = 64;
/// The capacity increment for all chunks but the last. With keys in random order, this bounds the unused capacity per
/// chunk.
const STEP: usize = 8;

#[derive(Clone)]
pub struct OrderedTable<K, V> {
    /// The first key of each chunk. Lookups start here, in memory that stays in the CPU cache.
    firsts: Vec<K>,
    /// No chunk is empty.
    pieces: Vec<Piece<K, V>>,
    len: usize,
}

/// Keys and values are stored separately, so that a search reads only keys.
#[derive(Clone)]
struct Piece<K, V> {
    keys: Vec<K>,
    values: Vec<V>,
}

impl<K, V> Piece<K, V> {
    fn with_room(len: usize) -> Piece<K, V> {
        Piece { keys: Vec::with_capacity(len), values: Vec::with_capacity(len) }
    }

    fn insert(&mut self, at: usize, key: K, value: V) {
        if self.keys.len() == self.keys.capacity() {
            self.keys.reserve_exact(STEP);
        }
        if self.values.len() == self.values.capacity() {
            self.values.reserve_exact(STEP);
        }
        self.keys.insert(at, key);
        self.values.insert(at, value);
    }

    /// Splits off the second half.
    fn split(&mut self) -> Piece<K, V> {
        let half = self.keys.len() / 2;
        let second = Piece { keys: self.keys.split_off(half), values: self.values.split_off(half) };
        self.keys.shrink_to_fit();
        self.values.shrink_to_fit();
        second
    }
}

impl<K, V> Default for OrderedTable<K, V> {
    fn default() -> OrderedTable<K, V> {
        OrderedTable { firsts: Vec::new(), pieces: Vec::new(), len: 0 }
    }
}

impl<K: Ord + Clone, V> OrderedTable<K, V> {
    /// Returns the chunk index and the position within it: `Ok` if the key is there, or `Err` with the insertion point.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<(usize, usize), (usize, usize)>
    where
        K: Borrow<Q>,
    {
        let after = self.firsts.partition_point(|first| first.borrow() <= key);
        let piece = after.saturating_sub(1);
        let keys = self.pieces.get(piece).map_or(&[][..], |piece| &piece.keys);
        match keys.binary_search_by(|probe| probe.borrow().cmp(key)) {
            Ok(at) => Ok((piece, at)),
            Err(at) => Err((piece, at)),
        }
    }

    #[must_use]
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (piece, at) = self.find(key).ok()?;
        self.pieces.get(piece)?.values.get(at)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (piece, at) = self.find(key).ok()?;
        self.pieces.get_mut(piece)?.values.get_mut(at)
    }

    #[must_use]
    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (piece, at) = self.find(key).ok()?;
        let piece = self.pieces.get(piece)?;
        piece.keys.get(at).zip(piece.values.get(at))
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
        let (mut piece, mut at) = match self.find(&key) {
            Ok((piece, at)) => {
                let held = self.pieces.get_mut(piece)?.values.get_mut(at)?;
                return Some(std::mem::replace(held, value));
            }
            Err(place) => place,
        };
        self.len += 1;
        let last = self.pieces.len().saturating_sub(1);
        match self.pieces.get_mut(piece) {
            None => self.add_piece(0, Piece::with_room(0), &key),
            Some(full) if full.keys.len() >= PIECE => {
                if at == PIECE {
                    // Ascending keys fill one chunk completely before starting the next, even in the middle of the
                    // table.
                    let next = self.pieces.get(piece + 1);
                    if next.is_none_or(|next| next.keys.len() >= PIECE) {
                        let room = if piece == last { PIECE } else { 0 };
                        self.add_piece(piece + 1, Piece::with_room(room), &key);
                    }
                    (piece, at) = (piece + 1, 0);
                } else {
                    let second = full.split();
                    let half = full.keys.len();
                    if let Some(first) = second.keys.first().cloned() {
                        self.add_piece(piece + 1, second, &first);
                    }
                    if at > half {
                        (piece, at) = (piece + 1, at - half);
                    }
                }
            }
            Some(_) => {}
        }
        if at == 0
            && let Some(first) = self.firsts.get_mut(piece)
        {
            first.clone_from(&key);
        }
        if let Some(piece) = self.pieces.get_mut(piece) {
            piece.insert(at, key, value);
        }
        None
    }

    fn add_piece(&mut self, at: usize, piece: Piece<K, V>, first: &K) {
        self.firsts.insert(at, first.clone());
        self.pieces.insert(at, piece);
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (at, place) = self.find(key).ok()?;
        let piece = self.pieces.get_mut(at)?;
        piece.keys.remove(place);
        let value = piece.values.remove(place);
        self.len -= 1;
        match piece.keys.first() {
            None => {
                self.pieces.remove(at);
                self.firsts.remove(at);
            }
            Some(first) => {
                if place == 0
                    && let Some(known) = self.firsts.get_mut(at)
                {
                    known.clone_from(first);
                }
                if piece.keys.len() < PIECE / 4 {
                    self.join(at);
                    self.join(at.wrapping_sub(1));
                }
            }
        }
        Some(value)
    }

    /// Merges a chunk with the next one if the result is at most half full.
    fn join(&mut self, at: usize) {
        let behind = at.wrapping_add(1);
        let len = |at: usize| self.pieces.get(at).map_or(PIECE, |piece| piece.keys.len());
        if len(at) + len(behind) > PIECE / 2 {
            return;
        }
        let next = self.pieces.remove(behind);
        self.firsts.remove(behind);
        if let Some(piece) = self.pieces.get_mut(at) {
            piece.keys.extend(next.keys);
            piece.values.extend(next.values);
        }
    }

    /// Iterates over the keys greater than or equal to `key`, in ascending order.
    pub fn keys_from<Q: Ord + ?Sized>(&self, key: &Q) -> impl Iterator<Item = &K>
    where
        K: Borrow<Q>,
    {
        let (Ok((piece, at)) | Err((piece, at))) = self.find(key);
        let pieces = self.pieces.get(piece..).unwrap_or_default();
        pieces.iter().flat_map(|piece| &piece.keys).skip(at)
    }

    #[must_use]
    pub fn last(&self) -> Option<&K> {
        self.pieces.last()?.keys.last()
    }
}

impl<K, V> OrderedTable<K, V> {
    /// Iterates over the entries in ascending key order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.pieces.iter().flat_map(|piece| piece.keys.iter().zip(&piece.values))
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.pieces.iter().flat_map(|piece| &piece.keys)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.pieces.iter().flat_map(|piece| &piece.values)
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
    use crate::rng::Rng;
    use std::collections::BTreeMap;
    use std::hash::DefaultHasher;

    fn hash(table: &impl Hash) -> u64 {
        let mut hasher = DefaultHasher::new();
        table.hash(&mut hasher);
        hasher.finish()
    }

    /// Asserts the table's internal invariants.
    fn check(table: &OrderedTable<u64, u64>) {
        assert_eq!(table.firsts.len(), table.pieces.len());
        for (first, piece) in table.firsts.iter().zip(&table.pieces) {
            assert_eq!(piece.keys.first(), Some(first));
            assert_eq!(piece.keys.len(), piece.values.len());
            assert!(piece.keys.len() <= PIECE);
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
                let key = rng.below(keys);
                assert_eq!(table.get(&key), tree.get(&key));
                assert!(table.keys_from(&key).take(3).eq(tree.range(key..).take(3).map(|(key, _)| key)));
                assert_eq!(table.len(), tree.len());
                assert_eq!(table.last(), tree.keys().next_back());
            }
            check(&table);
            assert!(table.iter().eq(tree.iter()));
            let again: Vec<_> = tree.iter().rev().collect();
            let mut other = OrderedTable::default();
            for (key, value) in again {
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
        for key in 0..10 * PIECE as u64 {
            table.insert(key, key);
        }
        assert_eq!(table.pieces.len(), 10);
        assert!(table.pieces.iter().all(|piece| piece.values.capacity() == PIECE));
    }

    #[test]
    fn random_keys_waste_little_capacity() {
        let (mut table, mut rng) = (OrderedTable::default(), Rng::new(1));
        for _ in 0..10_000 {
            table.insert(rng.draw(), 0u64);
        }
        let room: usize = table.pieces.iter().map(|piece| piece.keys.capacity()).sum();
        assert!(room < table.len() * 5 / 4, "capacity {room} for {} entries", table.len());
    }

    #[test]
    fn descending_keys_after_a_full_chunk_share_chunks() {
        let mut table = OrderedTable::default();
        for key in (0..PIECE as u64).chain((1_000..11_000).rev()) {
            table.insert(key, key);
        }
        check(&table);
        assert!(table.pieces.len() < 400, "{} chunks", table.pieces.len());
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
        assert!(table.pieces.len() < 12, "{} chunks for 100 entries", table.pieces.len());
    }
}
