//! The in-memory view of the log. It holds a cache of recent entries, the first index of every term, and the set of
//! entries that cannot be read from disk ("holes"). All entries after `start` are on disk. Followers and the state
//! machine almost always read near the end of the log, so most reads are served from the cache.

use std::collections::{BTreeMap, VecDeque};

use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, Hole, LogPosition, Recovered};
use crate::limits;
use crate::types::{LogIndex, Term};

/// Returns the size of an entry as counted in all byte budgets.
pub(in crate::consensus) fn entry_bytes(entry: &Entry) -> usize {
    entry.payload.len() + limits::ENTRY_OVERHEAD_BYTES
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct MemoryLog {
    /// Consecutive entries ending at `last`, each with the chain checksum up to and including it.
    cache: VecDeque<(Entry, Option<u32>)>,
    /// The total size of the cached entries, in bytes.
    bytes: usize,
    /// The position just before the first entry in the log. Entries up to and including this position have been trimmed
    /// and are covered by a checkpoint.
    start: LogPosition,
    /// The chain checksum up to and including `start`.
    start_chain: Option<u32>,
    /// The first index of each term, in ascending order. The term of `start` is listed with the index of `start`.
    terms: Vec<(LogIndex, Term)>,
    last: LogPosition,
    /// The chain checksum of the entry just before the first cached entry. After the log is truncated to an entry that
    /// is only on disk, this is `None` until the leader's next append supplies the checksum.
    chain_before_cache: Option<u32>,
    /// Entries after `start` that should be on disk but cannot be read.
    holes: BTreeMap<LogIndex, HoleState>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct HoleState {
    /// The entry's term, or `None` if it is unknown and cannot be inferred from the neighboring entries.
    term: Option<Term>,
    /// Whether the replacement record is being written to disk.
    is_filling: bool,
}

fn known(chain: u32) -> Option<u32> {
    (chain != 0).then_some(chain)
}

impl MemoryLog {
    pub(in crate::consensus) fn new(recovered: &Recovered) -> MemoryLog {
        let start = recovered.base;
        let start_chain = if start.index.0 == 0 { Some(0) } else { known(recovered.base_chain) };
        let mut log = MemoryLog {
            cache: VecDeque::new(),
            bytes: 0,
            start,
            start_chain,
            terms: recovered.terms.clone(),
            last: recovered.last.max(start),
            chain_before_cache: known(recovered.last_chain),
            holes: BTreeMap::new(),
        };
        if log.last == start {
            log.chain_before_cache = start_chain;
        }
        log.prune_terms();
        log.mark_unreadable(&recovered.holes);
        log
    }

    pub(in crate::consensus) fn start(&self) -> LogPosition {
        self.start
    }

    pub(in crate::consensus) fn last(&self) -> LogPosition {
        self.last
    }

    /// Returns the index of the first cached entry, or the next index if the cache is empty.
    pub(in crate::consensus) fn first(&self) -> LogIndex {
        LogIndex(self.last.index.0 - self.cache.len() as u64 + 1)
    }

    pub(in crate::consensus) fn get(&self, index: LogIndex) -> Option<&Entry> {
        Some(&self.cached(index)?.0)
    }

    fn cached(&self, index: LogIndex) -> Option<&(Entry, Option<u32>)> {
        let at = index.0.checked_sub(self.first().0)?;
        self.cache.get(usize::try_from(at).ok()?)
    }

    /// Returns the term of the entry at `index` (0 for index 0), or `None` if the entry is trimmed, absent, or
    /// unreadable with an unknown term.
    pub(in crate::consensus) fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.start.index {
            return Some(self.start.term);
        }
        if index > self.last.index || index < self.start.index {
            return None;
        }
        match self.holes.get(&index) {
            Some(gap) => gap.term,
            None => self.run_at(index),
        }
    }

    /// Returns the term at `index` according to `terms` alone, which may be wrong for unreadable entries.
    fn run_at(&self, index: LogIndex) -> Option<Term> {
        let after = self.terms.partition_point(|&(first, _)| first <= index);
        Some(self.terms.get(after.checked_sub(1)?)?.1)
    }

    pub(in crate::consensus) fn position(&self, index: LogIndex) -> Option<LogPosition> {
        Some(LogPosition { term: self.term_at(index)?, index })
    }

    /// Returns the chain checksum up to and including `index`, if known.
    pub(in crate::consensus) fn chain_at(&self, index: LogIndex) -> Option<u32> {
        if index == self.start.index {
            return self.start_chain;
        }
        if index.next() == self.first() {
            return self.chain_before_cache;
        }
        self.cached(index)?.1
    }

    /// Sets the chain checksum of our last entry, if it is unknown, to the leader's `checksum`. The leader's log must
    /// match ours at index `at`.
    pub(in crate::consensus) fn adopt_chain(&mut self, at: LogIndex, checksum: u32) {
        if at == self.last.index && self.cache.is_empty() && self.chain_before_cache.is_none() && checksum != 0 {
            self.chain_before_cache = Some(checksum);
        }
    }

    /// Returns the last position at or before `index` whose term is at most `term`. This is the last point at which two
    /// logs that differ at `index` can still match. Returns position 0 if that point is before our first entry.
    pub(in crate::consensus) fn last_possible_match(&self, index: LogIndex, term: Term) -> LogPosition {
        let mut at = index.min(self.last.index);
        for &(first, run) in self.terms.iter().rev() {
            if first > at {
                continue;
            }
            if run <= term {
                return LogPosition { term: run, index: at };
            }
            at = first.previous();
        }
        LogPosition::default()
    }

    /// Appends the next entry. Returns the chain checksum up to and including it, or 0 if unknown.
    pub(in crate::consensus) fn append(&mut self, entry: Entry) -> u32 {
        assert!(entry.index == self.last.index.next(), "entries must be appended without gaps");
        assert!(entry.term >= self.last.term, "terms must not decrease within a log");
        let checksum =
            self.chain_at(self.last.index).map(|prev| chain(prev, entry.term, entry.index, entry.kind, &entry.payload));
        if self.terms.last().is_none_or(|&(_, term)| term != entry.term) {
            self.terms.push((entry.index, entry.term));
        }
        self.last = LogPosition { term: entry.term, index: entry.index };
        self.bytes += entry_bytes(&entry);
        self.cache.push_back((entry, checksum));
        checksum.unwrap_or(0)
    }

    /// Removes all entries after `to`, which must not be before `start`.
    pub(in crate::consensus) fn truncate(&mut self, to: LogIndex) {
        if to >= self.last.index {
            return;
        }
        let term = self.term_at(to).or(self.run_at(to)).unwrap_or_default();
        if to.next() < self.first() {
            self.chain_before_cache = if to == self.start.index { self.start_chain } else { None };
            self.cache.clear();
            self.bytes = 0;
        }
        while self.cache.back().is_some_and(|(entry, _)| entry.index > to) {
            if let Some((entry, _)) = self.cache.pop_back() {
                self.bytes -= entry_bytes(&entry);
            }
        }
        self.terms.retain(|&(first, _)| first <= to);
        self.holes.retain(|&index, _| index <= to);
        self.last = LogPosition { term, index: to };
    }

    /// Records that the on-disk log was trimmed and now starts at `first`. Returns whether the start moved.
    pub(in crate::consensus) fn trim_before(&mut self, first: LogIndex) -> bool {
        let at = first.previous();
        if at <= self.start.index {
            return false;
        }
        let Some(start) = self.position(at) else {
            return false;
        };
        self.start_chain = self.chain_at(at);
        self.start = start;
        while self.cache.front().is_some_and(|(entry, _)| entry.index <= at) {
            if let Some((entry, checksum)) = self.cache.pop_front() {
                self.bytes -= entry_bytes(&entry);
                self.chain_before_cache = checksum;
            }
        }
        self.prune_terms();
        self.holes.retain(|&index, _| index > at);
        true
    }

    pub(in crate::consensus) fn reset_to(&mut self, at: LogPosition, chain: u32) {
        *self = MemoryLog::new(&Recovered { base: at, base_chain: chain, last: at, ..Recovered::default() });
    }

    fn prune_terms(&mut self) {
        let start = self.start;
        if start.index.0 > 0 {
            self.terms.retain(|&(first, _)| first > start.index);
            self.terms.insert(0, (start.index, start.term));
        }
        let mut before = None;
        self.terms.retain(|&(_, term)| before.replace(term) != Some(term));
    }

    // --- Unreadable entries -----------------------------------------------------------------------

    /// Marks entries as unreadable. Returns how many were newly marked.
    pub(in crate::consensus) fn mark_unreadable(&mut self, holes: &[Hole]) -> usize {
        let before = self.holes.len();
        for hole in holes {
            if hole.index > self.start.index && hole.index <= self.last.index && !self.holes.contains_key(&hole.index) {
                let gap = HoleState { term: hole.term, is_filling: false };
                self.holes.insert(hole.index, gap);
            }
        }
        self.infer_terms();
        self.holes.len() - before
    }

    /// Infers the term of unreadable entries whose neighbors on both sides have the same term. The term of the last
    /// entry is always known.
    fn infer_terms(&mut self) {
        let unknown = |(&index, gap): (&LogIndex, &HoleState)| gap.term.is_none().then_some(index);
        let unknown: Vec<_> = self.holes.iter().filter_map(unknown).collect();
        let mut lows = Vec::with_capacity(unknown.len());
        for &index in &unknown {
            // Terms never decrease, so the term of the preceding readable entry is a lower bound for a whole run of
            // unreadable entries.
            let low = match lows.last() {
                Some(&(before, low)) if index == LogIndex::next(before) => low,
                _ => self.term_at(index.previous()),
            };
            lows.push((index, low));
        }
        let mut high = None;
        for (index, low) in lows.into_iter().rev() {
            high = if index == self.last.index { Some(self.last.term) } else { self.term_at(index.next()).or(high) };
            let term = if index == self.last.index { high } else { low };
            if term == high
                && let Some(gap) = self.holes.get_mut(&index)
            {
                gap.term = term;
            }
        }
    }

    /// Returns the index and term of the first entry at or after `index` whose term is known.
    pub(in crate::consensus) fn next_known_term(&self, index: LogIndex) -> (LogIndex, Term) {
        let mut at = index;
        for (&hole, gap) in self.holes.range(index..) {
            if hole != at || gap.term.is_some() {
                break;
            }
            at = at.next();
        }
        match self.term_at(at) {
            Some(term) => (at, term),
            None => (self.last.index, self.last.term),
        }
    }

    pub(in crate::consensus) fn holes(&self) -> usize {
        self.holes.len()
    }

    pub(in crate::consensus) fn first_hole(&self) -> Option<LogIndex> {
        self.holes.first_key_value().map(|(&index, _)| index)
    }

    pub(in crate::consensus) fn last_hole(&self) -> Option<LogIndex> {
        self.holes.last_key_value().map(|(&index, _)| index)
    }

    /// Returns the index of the first unreadable entry after `after`.
    pub(in crate::consensus) fn next_hole(&self, after: LogIndex) -> Option<LogIndex> {
        self.holes.range(after.next()..).next().map(|(&index, _)| index)
    }

    pub(in crate::consensus) fn is_hole(&self, index: LogIndex) -> bool {
        self.holes.contains_key(&index)
    }

    /// Returns whether an entry is unreadable and no replacement is being written.
    pub(in crate::consensus) fn is_missing(&self, index: LogIndex) -> bool {
        self.holes.get(&index).is_some_and(|gap| !gap.is_filling)
    }

    /// Returns the first missing entry in `(after, to]`. See [`is_missing`](MemoryLog::is_missing).
    pub(in crate::consensus) fn missing_between(&self, after: LogIndex, to: LogIndex) -> Option<LogIndex> {
        let mut holes = self.holes.range(after.next()..).take_while(|&(&index, _)| index <= to);
        holes.find(|(_, gap)| !gap.is_filling).map(|(&index, _)| index)
    }

    /// Returns whether a replacement for any unreadable entry is being written to disk.
    pub(in crate::consensus) fn is_filling(&self) -> bool {
        self.holes.values().any(|gap| gap.is_filling)
    }

    /// Returns the first and last index of the earliest run of consecutive missing entries, considering only entries up
    /// to `to`.
    pub(in crate::consensus) fn missing(&self, to: LogIndex) -> Option<(LogIndex, LogIndex)> {
        let mut open = self.holes.range(..=to).filter(|(_, gap)| !gap.is_filling).map(|(&index, _)| index);
        let first = open.next()?;
        let mut last = first;
        for index in open.take(limits::FETCH_ENTRIES_MAX - 1) {
            if index != last.next() {
                break;
            }
            last = index;
        }
        Some((first, last))
    }

    /// Records that the replacement for an unreadable entry is being written. Returns the chain checksum up to and
    /// including that entry, or 0 if unknown.
    pub(in crate::consensus) fn fill(&mut self, entry: &Entry) -> u32 {
        if let Some(gap) = self.holes.get_mut(&entry.index) {
            *gap = HoleState { term: Some(entry.term), is_filling: true };
        }
        self.set_run(entry.index, entry.term);
        let computed = || {
            let prev = self.chain_at(entry.index.previous())?;
            Some(chain(prev, entry.term, entry.index, entry.kind, &entry.payload))
        };
        self.chain_at(entry.index).or_else(computed).unwrap_or(0)
    }

    /// Records that the replacement for the unreadable entry at `index` is durable.
    pub(in crate::consensus) fn filled(&mut self, index: LogIndex) {
        self.holes.remove(&index);
    }

    /// Updates `terms` so that the entry at `index` has the given term. Other entries keep their terms.
    fn set_run(&mut self, index: LogIndex, term: Term) {
        if self.run_at(index) == Some(term) {
            return;
        }
        let after = self.run_at(index.next()).filter(|_| index < self.last.index);
        self.terms.retain(|&(first, _)| first != index && first != index.next());
        let at = self.terms.partition_point(|&(first, _)| first < index);
        if let Some(after) = after.filter(|&after| after != term) {
            self.terms.insert(at, (index.next(), after));
        }
        if at.checked_sub(1).map(|before| self.terms[before].1) != Some(term) {
            self.terms.insert(at, (index, term));
        }
    }

    /// Evicts durable entries from the front of the cache. The larger the cache, the more entries qualify:
    /// - Normally, entries that are applied locally and durable on all followers (`durable_everywhere`).
    /// - Above the limit, entries that are applied locally. A slow follower is then served from disk.
    /// - Above twice the limit, committed entries. A slow state machine then reads them from disk too.
    pub(in crate::consensus) fn shrink(
        &mut self,
        durable: LogIndex,
        applied: LogIndex,
        commit: LogIndex,
        durable_everywhere: LogIndex,
    ) {
        let max = limits::ENTRY_CACHE_BYTES_MAX;
        while self.bytes > limits::ENTRY_CACHE_SPARE_BYTES_MAX {
            let keep = match self.bytes {
                bytes if bytes > 2 * max => commit,
                bytes if bytes > max => applied,
                _ => applied.min(durable_everywhere),
            };
            match self.cache.front() {
                Some((entry, _)) if entry.index <= keep.min(durable) => {}
                _ => break,
            }
            if let Some((entry, checksum)) = self.cache.pop_front() {
                self.bytes -= entry_bytes(&entry);
                self.chain_before_cache = checksum;
            }
        }
        // Release unused capacity. Otherwise the queue would stay at its peak size forever.
        if self.cache.capacity() / 8 > self.cache.len().max(64) {
            self.cache.shrink_to(2 * self.cache.len());
        }
    }

    /// Evicts all entries up to and including `to`.
    #[cfg(test)]
    pub(in crate::consensus) fn evict_through(&mut self, to: LogIndex) {
        while self.cache.front().is_some_and(|(entry, _)| entry.index <= to) {
            if let Some((entry, checksum)) = self.cache.pop_front() {
                self.bytes -= entry_bytes(&entry);
                self.chain_before_cache = checksum;
            }
        }
    }

    /// Returns as many cached entries starting at `from` as fit into one append.
    pub(in crate::consensus) fn batch_from(&self, from: LogIndex, max_bytes: usize) -> Vec<Entry> {
        if from < self.first() {
            return Vec::new();
        }
        let mut bytes = 0;
        let mut entries = Vec::new();
        for (entry, _) in self.cached_from(from) {
            bytes += entry_bytes(entry);
            if entries.len() >= limits::APPEND_ENTRIES_MAX || (bytes > max_bytes && !entries.is_empty()) {
                break;
            }
            entries.push(entry.clone());
        }
        entries
    }

    /// Returns the total size of the cached entries in `(after, to]`.
    pub(in crate::consensus) fn bytes_between(&self, after: LogIndex, to: LogIndex) -> usize {
        let cached = self.cached_from(after.next()).take_while(|(entry, _)| entry.index <= to);
        cached.map(|(entry, _)| entry_bytes(entry)).sum()
    }

    fn cached_from(&self, from: LogIndex) -> impl Iterator<Item = &(Entry, Option<u32>)> {
        let at = usize::try_from(from.0.saturating_sub(self.first().0)).unwrap_or(usize::MAX);
        self.cache.range(at.min(self.cache.len())..)
    }
}

#[cfg(test)]
mod tests;
