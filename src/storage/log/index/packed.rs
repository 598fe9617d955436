//! A compressed ascending sequence that takes about two bytes per number, so the positions of a million entries fit in
//! two megabytes.
//!
//! Numbers are stored in chunks of 128. The first number of a chunk is stored in full, and the rest are stored as
//! varint deltas. Numbers are appended and truncated at the end, and a lookup decodes at most one chunk. The caller can
//! attach a piece of metadata, called a note, to each chunk.

/// The number of values per chunk. Larger chunks save memory; smaller ones decode faster.
pub const CHUNK: usize = 128;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PackedNumbers<N = ()> {
    chunks: Vec<Chunk<N>>,
    length: usize,
    last: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Chunk<N> {
    first: u64,
    /// The varint deltas of the values after the first.
    deltas: Vec<u8>,
    note: N,
}

impl<N: Default> PackedNumbers<N> {
    #[must_use]
    pub fn new() -> PackedNumbers<N> {
        PackedNumbers::default()
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.length
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.length == 0
    }

    #[must_use]
    pub fn last(&self) -> Option<u64> {
        (self.length > 0).then_some(self.last)
    }

    /// # Panics
    /// If `value` is less than the last value.
    pub fn push(&mut self, value: u64) {
        assert!(self.length == 0 || value >= self.last, "a packed sequence must not decrease");
        if self.length.is_multiple_of(CHUNK) {
            if let Some(full) = self.chunks.last_mut() {
                full.deltas.shrink_to_fit();
            }
            self.chunks.push(Chunk { first: value, deltas: Vec::new(), note: N::default() });
        } else if let Some(chunk) = self.chunks.last_mut() {
            write_varint(&mut chunk.deltas, value - self.last);
        }
        self.last = value;
        self.length += 1;
    }

    #[must_use]
    pub fn get(&self, at: usize) -> Option<u64> {
        self.iter_from(at).next()
    }

    #[must_use]
    pub fn iter_from(&self, at: usize) -> PackedIter<'_, N> {
        let mut iter = PackedIter { packed: self, at: at - at % CHUNK, value: 0, deltas: &[] };
        if at >= self.length {
            iter.at = self.length;
            return iter;
        }
        for _ in 0..at % CHUNK {
            iter.next();
        }
        iter
    }

    /// Returns the index of the first value that is at least `value`, or the length if there is none.
    #[must_use]
    pub fn lower_bound(&self, value: u64) -> usize {
        let after = self.chunks.partition_point(|chunk| chunk.first < value);
        let start = after.saturating_sub(1) * CHUNK;
        let end = (after * CHUNK).min(self.length);
        let below = self.iter_from(start).take(end - start.min(end)).take_while(|&v| v < value);
        start + below.count()
    }

    pub fn truncate(&mut self, length: usize) {
        if length >= self.length {
            return;
        }
        let Some(at) = length.checked_sub(1) else {
            *self = PackedNumbers::new();
            return;
        };
        let mut iter = self.iter_from(at);
        let last = iter.next().unwrap_or(0);
        let left = iter.deltas.len();
        self.chunks.truncate(length.div_ceil(CHUNK));
        if let Some(chunk) = self.chunks.last_mut() {
            chunk.deltas.truncate(chunk.deltas.len() - left);
        }
        self.last = last;
        self.length = length;
    }

    /// Drops up to `count` values from the front, in whole chunks only. Returns how many were dropped.
    pub fn drop_front(&mut self, count: usize) -> usize {
        let chunks = count.min(self.length) / CHUNK;
        self.chunks.drain(..chunks);
        if self.chunks.len() < self.chunks.capacity() / 2 {
            self.chunks.shrink_to_fit();
        }
        self.length -= chunks * CHUNK;
        chunks * CHUNK
    }

    /// Returns the note of the chunk that contains index `at`.
    #[must_use]
    pub fn note(&self, at: usize) -> Option<&N> {
        Some(&self.chunks.get(at / CHUNK)?.note)
    }

    pub fn last_note(&mut self) -> Option<&mut N> {
        Some(&mut self.chunks.last_mut()?.note)
    }

    /// Returns the number of leading chunks whose notes satisfy `predicate`. As with `slice::partition_point`, all
    /// matching chunks must come before all other chunks.
    #[must_use]
    pub fn chunks_with(&self, predicate: impl Fn(&N) -> bool) -> usize {
        self.chunks.partition_point(|chunk| predicate(&chunk.note))
    }

    /// Returns the approximate memory usage in bytes.
    #[must_use]
    pub fn memory_usage(&self) -> usize {
        let rest: usize = self.chunks.iter().map(|chunk| chunk.deltas.capacity()).sum();
        rest + self.chunks.capacity() * size_of::<Chunk<N>>()
    }
}

#[derive(Clone, Debug)]
pub struct PackedIter<'a, N> {
    packed: &'a PackedNumbers<N>,
    at: usize,
    value: u64,
    deltas: &'a [u8],
}

impl<N> Iterator for PackedIter<'_, N> {
    type Item = u64;

    fn next(&mut self) -> Option<u64> {
        if self.at >= self.packed.length {
            return None;
        }
        if self.at.is_multiple_of(CHUNK) {
            let chunk = self.packed.chunks.get(self.at / CHUNK)?;
            self.value = chunk.first;
            self.deltas = &chunk.deltas;
        } else {
            self.value += read_varint(&mut self.deltas);
        }
        self.at += 1;
        Some(self.value)
    }
}

/// Appends a number as an LEB128 varint.
pub(in crate::storage::log) fn write_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

fn read_varint(bytes: &mut &[u8]) -> u64 {
    let mut value = 0;
    let mut shift = 0;
    while let Some((&byte, rest)) = bytes.split_first() {
        *bytes = rest;
        value |= u64::from(byte & 0x7F) << shift;
        if byte < 0x80 {
            break;
        }
        shift += 7;
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn matches_a_plain_vector() {
        for seed in 0..50 {
            let mut rng = Rng::new(seed);
            let mut packed = PackedNumbers::<()>::new();
            let mut plain: Vec<u64> = Vec::new();
            for _ in 0..40 {
                if rng.chance(10) {
                    let count = rng.below(plain.len() as u64 + 2) as usize;
                    let dropped = packed.drop_front(count);
                    assert!(dropped <= count && count.min(plain.len()) - dropped < CHUNK);
                    plain.drain(..dropped);
                } else if rng.chance(30) {
                    let length = rng.below(plain.len() as u64 + 2) as usize;
                    packed.truncate(length);
                    plain.truncate(length);
                } else {
                    for _ in 0..rng.below(100) {
                        let step = if rng.chance(5) { rng.below(1 << 40) } else { rng.below(300) };
                        let value = plain.last().copied().unwrap_or(0) + step;
                        packed.push(value);
                        plain.push(value);
                    }
                }
                assert_eq!(packed.len(), plain.len());
                assert_eq!(packed.last(), plain.last().copied());
                let at = rng.below(plain.len() as u64 + 3) as usize;
                assert_eq!(packed.get(at), plain.get(at).copied());
                let rest: Vec<u64> = packed.iter_from(at).collect();
                assert_eq!(rest, plain.get(at..).unwrap_or(&[]));
                let value = plain.get(at).copied().unwrap_or(7) + rng.below(2);
                assert_eq!(packed.lower_bound(value), plain.partition_point(|&v| v < value));
            }
        }
    }

    #[test]
    fn an_entry_costs_about_two_bytes() {
        let mut packed = PackedNumbers::<()>::new();
        for i in 0..100_000u64 {
            packed.push(i * 35);
        }
        assert!(packed.memory_usage() < 200_000, "{} bytes", packed.memory_usage());
    }

    #[test]
    #[should_panic(expected = "must not decrease")]
    fn panics_on_decreasing_value() {
        let mut packed = PackedNumbers::<()>::new();
        packed.push(2);
        packed.push(1);
    }
}
