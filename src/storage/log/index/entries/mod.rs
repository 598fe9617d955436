//! The entry index, which maps (group, index) to a log position (LSN). The writer and recovery add entries once they
//! are written, the reader looks them up, and the maintenance worker moves them to index files. For a segment with an
//! index file, only an [`IndexedSegment`] stays in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use super::packed::PackedNumbers;
use crate::storage::log::segment::Segment;
use crate::storage::log::segment::record::ALIGNMENT;
use crate::types::{GroupId, LogIndex, Lsn};

/// The index of all entries and their segments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct EntryIndex {
    segments: BTreeMap<Lsn, u64>,
    groups: BTreeMap<GroupId, GroupEntries>,
    /// Segments whose index files are unreadable.
    lost: BTreeSet<Lsn>,
    /// How often the reader has missed an amendment or author index.
    pub(crate) rebuild_requests: u64,
    /// The entry whose author the reader has last missed.
    pub(crate) missed_author: LogIndex,
    /// The base of the segment in which all groups were last restarted after a checkpoint. Earlier segments are
    /// obsolete.
    obsolete_before: Lsn,
    /// Incremented each time an entry is restored by a fill record or marked as unreadable.
    changes: u64,
    /// Incremented whenever a segment is indexed or removed.
    generation: u64,
}

/// The in-memory summary of a segment that has an index file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct IndexedSegment {
    pub segment: Segment,
    pub group: GroupId,
    /// The first entry in the segment that was not overwritten, or `last + 1` if there is none.
    pub first: LogIndex,
    /// The last entry in the segment that was not overwritten. All entries in `first..=last` were written to this
    /// segment, although a fill record in a later segment may since have replaced some of them.
    pub last: LogIndex,
}

impl IndexedSegment {
    /// Returns whether the segment holds any entry that was not overwritten.
    #[must_use]
    pub fn has_entries(&self) -> bool {
        self.first <= self.last
    }
}

/// The result of a lookup. It describes consecutive entries that are all in memory, all unreadable, or all in the same
/// index file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Lookup {
    /// The first entry is not in the log, because it is not written yet or was trimmed.
    Nothing,
    /// The positions of consecutive entries.
    Places(Vec<Lsn>),
    /// These entries are unreadable. The record of the first entry was expected at or after the given position.
    Holes(Vec<LogIndex>, Lsn),
    /// The positions of the entries are in this segment's index file. The map takes precedence over the file. It lists
    /// the entries that were restored at a new position (`Some`) or became unreadable (`None`) after the file was
    /// written.
    InFile(IndexedSegment, BTreeMap<LogIndex, Option<Lsn>>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct GroupEntries {
    /// The segments with index files, in ascending order. Their entry ranges are contiguous.
    indexed: Vec<IndexedSegment>,
    /// The index of the first entry in `positions`.
    first: LogIndex,
    /// Entry positions divided by the record alignment, in ascending order.
    positions: PackedNumbers,
    /// Entries that changed after they were added to `positions` or to an index file. Each value holds the entry's new
    /// position (`None` if it is unreadable) and the value of `EntryIndex::changes` at the time of the change.
    changed: BTreeMap<LogIndex, (Option<Lsn>, u64)>,
    /// The first retained entry.
    floor: LogIndex,
}

impl EntryIndex {
    /// Adds a segment.
    pub fn put_segment(&mut self, segment: Segment) {
        self.segments.insert(segment.base, segment.size);
    }

    #[must_use]
    pub fn segment_of(&self, lsn: Lsn) -> Option<Segment> {
        let (&base, &size) = self.segments.range(..=lsn).next_back()?;
        let segment = Segment { base, size };
        (lsn < segment.end()).then_some(segment)
    }

    #[must_use]
    pub fn segments(&self) -> Vec<Segment> {
        let segments = self.segments.iter();
        segments.map(|(&base, &size)| Segment { base, size }).collect()
    }

    #[must_use]
    pub fn has_segment(&self, segment: Segment) -> bool {
        self.segments.get(&segment.base) == Some(&segment.size)
    }

    /// Adds an entry at `lsn`, overwriting any entries at or after its index.
    ///
    /// # Panics
    /// If the entry would leave a gap after the group's last entry. The writer and recovery both check this first.
    pub fn put(&mut self, group: GroupId, index: LogIndex, lsn: Lsn) {
        self.entries(group, index).put(index, lsn);
    }

    /// Records that an entry was restored by the fill record at `lsn`. Later entries are unaffected.
    pub fn fill(&mut self, group: GroupId, index: LogIndex, lsn: Lsn) {
        self.change(group, index, Some(lsn));
    }

    /// Marks an entry as unreadable. `index` must refer to an existing entry or directly follow the last entry.
    ///
    /// # Panics
    /// If the entry would leave a gap after the group's last entry.
    pub fn mark_lost(&mut self, group: GroupId, index: LogIndex) {
        let log_start = self.obsolete_before;
        let entries = self.entries(group, index);
        if index >= entries.next() {
            // Add a placeholder position, so that the next entry does not leave a gap. It must not be in an obsolete or
            // an indexed segment, because the removal of that segment would take the entry with it.
            let previous = entries.positions.last().map_or(Lsn(0), |position| Lsn(position * ALIGNMENT));
            let indexed_end = entries.indexed.last().map_or(Lsn(0), |indexed| indexed.segment.end());
            entries.put(index, previous.max(indexed_end).max(log_start));
        }
        self.change(group, index, None);
    }

    /// Removes all entries at or after `from`.
    pub fn truncate(&mut self, group: GroupId, from: LogIndex) {
        if let Some(entries) = self.groups.get_mut(&group)
            && from < entries.next()
        {
            entries.truncate(from);
        }
    }

    /// Returns the oldest full segment without an index file, and the indexes of its first and last entries. If the
    /// segment has no entries, the last index is less than the first.
    #[must_use]
    pub fn next_unindexed(&self, group: GroupId) -> Option<(Segment, LogIndex, LogIndex)> {
        let entries = self.groups.get(&group)?;
        let segments = self.segments();
        let (_, full) = segments.split_last()?;
        let segment = *full.iter().find(|segment| self.indexed_segment(**segment).is_none())?;
        // Positions are evicted in chunks, so memory may still hold some from the previous segment, even a removed one.
        let indexed = self.last_indexed(group).unwrap_or(LogIndex(0));
        Some((segment, entries.first.max(indexed.next()).max(entries.floor), entries.last_until(segment.end())))
    }

    /// Returns the index of the group's last entry as of the end of `segment`, which must be full.
    #[must_use]
    pub fn last_in(&self, group: GroupId, segment: Segment) -> LogIndex {
        match self.indexed_segment(segment) {
            Some(indexed) => indexed.last,
            None => self.groups.get(&group).map_or(LogIndex(0), |entries| entries.last_until(segment.end())),
        }
    }

    fn change(&mut self, group: GroupId, index: LogIndex, lsn: Option<Lsn>) {
        let known = self.groups.get(&group).and_then(|entries| entries.changed.get(&index));
        if lsn.is_none() && matches!(known, Some((None, _))) {
            return; // already marked as lost
        }
        self.changes += 1;
        let changes = self.changes;
        if let Some(entries) = self.groups.get_mut(&group)
            && index >= entries.floor
            && index < entries.next()
        {
            entries.changed.insert(index, (lsn, changes));
        }
    }

    fn entries(&mut self, group: GroupId, index: LogIndex) -> &mut GroupEntries {
        self.groups.entry(group).or_insert_with(|| GroupEntries {
            first: index,
            floor: index,
            ..GroupEntries::default()
        })
    }

    /// Restarts a group's log after entry `last`, forgetting all its entries and index files.
    pub fn restart(&mut self, group: GroupId, last: LogIndex) {
        self.generation += 1;
        let fresh = GroupEntries { first: last.next(), floor: last.next(), ..GroupEntries::default() };
        self.groups.insert(group, fresh);
    }

    /// Records that all groups were durably restarted in the segment at `base`, so earlier segments can be removed.
    pub fn set_log_start(&mut self, base: Lsn) {
        self.obsolete_before = base;
    }

    /// Returns the position set by `set_log_start` if there are still obsolete segments before it, and `None`
    /// otherwise.
    #[must_use]
    pub fn obsolete_before(&self) -> Option<Lsn> {
        let (&oldest, _) = self.segments.first_key_value()?;
        (oldest < self.obsolete_before).then_some(self.obsolete_before)
    }

    /// Returns how many times an entry has been restored or marked as unreadable. When writing an index file, read this
    /// counter before the positions, and pass it to `put_indexed` as `as_of`.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Returns a counter that changes whenever a segment is indexed or removed.
    #[must_use]
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Records that a segment has an index file, and evicts the positions of its entries from memory. `as_of` is the
    /// value of the `changes` counter that the file is up to date with. Segments are indexed in order, but an index
    /// file may be rewritten later. Does nothing if a restart of the group has made all of the segment's entries
    /// obsolete.
    pub fn put_indexed(&mut self, indexed: IndexedSegment, as_of: u64) {
        let floor = self.groups.get(&indexed.group).map_or(LogIndex(0), |entries| entries.floor);
        if indexed.has_entries() && indexed.last < floor {
            return;
        }
        self.generation += 1;
        self.segments.insert(indexed.segment.base, indexed.segment.size);
        self.lost.remove(&indexed.segment.base);
        let entries = self.entries(indexed.group, indexed.first);
        let at = entries.indexed.partition_point(|other| other.segment.base < indexed.segment.base);
        match entries.indexed.get_mut(at) {
            Some(same) if same.segment.base == indexed.segment.base => *same = indexed,
            _ => entries.indexed.insert(at, indexed),
        }
        if !indexed.has_entries() {
            return;
        }
        entries.floor = entries.floor.min(indexed.first);
        let within = indexed.first..=indexed.last;
        entries.changed.retain(|index, &mut (_, number)| number > as_of || !within.contains(index));
        if indexed.first <= entries.first {
            let after = indexed.last.next();
            let dropped = after.0.saturating_sub(entries.first.0);
            if dropped >= entries.positions.len() as u64 {
                entries.positions = PackedNumbers::new();
                entries.first = entries.first.max(after);
            } else {
                entries.first.0 += entries.positions.drop_front(dropped as usize) as u64;
            }
        }
    }

    /// Marks a segment's index file as unreadable until it is rewritten.
    pub fn mark_index_lost(&mut self, segment: Segment) {
        if self.indexed_segment(segment).is_some() {
            self.lost.insert(segment.base);
        }
    }

    /// Forgets the segments that start before `lsn`, and their entries.
    pub fn remove_before(&mut self, lsn: Lsn) {
        self.generation += 1;
        self.segments = self.segments.split_off(&lsn);
        self.lost = self.lost.split_off(&lsn);
        for entries in self.groups.values_mut() {
            let removed = entries.indexed.partition_point(|indexed| indexed.segment.base < lsn);
            let removed: Vec<IndexedSegment> = entries.indexed.drain(..removed).collect();
            let indexed = removed.iter().filter(|indexed| indexed.has_entries());
            let last = indexed.map(|indexed| indexed.last).max().unwrap_or(LogIndex(0));
            // Find the first in-memory entry at or after `lsn`.
            let below = entries.positions.lower_bound(lsn.0.div_ceil(ALIGNMENT));
            let in_memory = LogIndex(entries.first.0 + below as u64);
            if entries.indexed.iter().all(|indexed| !indexed.has_entries()) {
                entries.floor = entries.floor.max(in_memory);
            }
            entries.floor = entries.floor.max(last.next().min(entries.next()));
            entries.changed = entries.changed.split_off(&entries.floor);
            let dropped = entries.floor.0.saturating_sub(entries.first.0) as usize;
            entries.first.0 += entries.positions.drop_front(dropped) as u64;
        }
    }

    /// Replaces a segment with its shortened copy, at which the log now starts. `as_of` is as in `put_indexed`.
    pub(in crate::storage::log) fn shorten(&mut self, original: Segment, copy: IndexedSegment, as_of: u64) {
        self.segments.remove(&original.base);
        self.lost.remove(&original.base);
        self.put_segment(copy.segment);
        self.obsolete_before = self.obsolete_before.max(copy.segment.base);
        let entries = self.entries(copy.group, copy.first);
        entries.indexed.retain(|indexed| indexed.segment.base > original.base);
        entries.floor = entries.floor.max(copy.first);
        entries.changed = entries.changed.split_off(&entries.floor);
        self.put_indexed(copy, as_of);
    }

    pub fn groups(&self) -> impl Iterator<Item = GroupId> {
        self.groups.keys().copied()
    }

    /// Returns the index of a group's first retained entry. If the group has no entries, returns the index that its
    /// next entry will have.
    #[must_use]
    pub fn first(&self, group: GroupId) -> LogIndex {
        self.groups.get(&group).map_or(LogIndex(1), |entries| entries.floor)
    }

    pub(crate) fn last(&self, group: GroupId) -> LogIndex {
        self.groups.get(&group).map_or(LogIndex(0), |it| LogIndex(it.first.0 + it.positions.len() as u64).previous())
    }

    #[must_use]
    pub fn last_indexed(&self, group: GroupId) -> Option<LogIndex> {
        let entries = self.groups.get(&group)?;
        let with_entries = entries.indexed.iter().rev().find(|indexed| indexed.has_entries());
        with_entries.map(|indexed| indexed.last)
    }

    /// Returns the indexed segments that hold entries of the group after `after`, in ascending order.
    #[must_use]
    pub fn indexed_after(&self, group: GroupId, after: LogIndex) -> Vec<IndexedSegment> {
        let Some(entries) = self.groups.get(&group) else {
            return Vec::new();
        };
        let at = entries.indexed.partition_point(|indexed| indexed.last <= after);
        let later = entries.indexed[at..].iter();
        later.filter(|indexed| indexed.has_entries()).copied().collect()
    }

    /// Returns a segment's summary, if it has an index file.
    #[must_use]
    pub fn indexed_segment(&self, segment: Segment) -> Option<IndexedSegment> {
        let mut found = self.groups.values().filter_map(|entries| {
            let at = entries.indexed.binary_search_by_key(&segment.base, |s| s.segment.base);
            at.ok().and_then(|at| entries.indexed.get(at))
        });
        found.next().copied()
    }

    /// Returns the segments whose index files are outdated because entries have since been restored by fill records.
    /// Rewrite these files before indexing a newer segment, because startup looks for fill records only in segments
    /// without an index file.
    #[must_use]
    pub fn stale(&self) -> Vec<IndexedSegment> {
        let mut stale = Vec::new();
        for entries in self.groups.values() {
            let filled = |indexed: &&IndexedSegment| {
                let mut within = match indexed.has_entries() {
                    true => entries.changed.range(indexed.first..=indexed.last),
                    false => return false,
                };
                within.any(|(_, (lsn, _))| lsn.is_some())
            };
            if !entries.changed.is_empty() {
                stale.extend(entries.indexed.iter().filter(filled));
            }
        }
        stale
    }

    /// Looks up the entries `from..=to`, at most `count` of them.
    #[must_use]
    pub fn lookup(&self, group: GroupId, from: LogIndex, to: LogIndex, count: usize) -> Lookup {
        let Some(entries) = self.groups.get(&group) else {
            return Lookup::Nothing;
        };
        if from < entries.floor || from > to || count == 0 || from >= entries.next() {
            return Lookup::Nothing;
        }
        let to = LogIndex(to.0.min(from.0.saturating_add(count as u64 - 1)));
        // Prefer the index file. Memory may still hold positions for the same entries, but those can be outdated if an
        // entry was restored by a fill record.
        let at = entries.indexed.partition_point(|indexed| indexed.last < from);
        let mut later = entries.indexed.get(at..).unwrap_or(&[]).iter();
        match later.find(|indexed| indexed.has_entries()) {
            Some(indexed) if indexed.first <= from => {
                let changed = entries.changed.range(from..=to.min(indexed.last));
                let changed = changed.map(|(&index, &(lsn, _))| (index, lsn)).collect();
                Lookup::InFile(*indexed, changed)
            }
            _ if from >= entries.first => entries.lookup(from, to),
            _ => Lookup::Nothing,
        }
    }

    /// Returns an entry's position, if it is in memory.
    #[must_use]
    pub fn find(&self, group: GroupId, index: LogIndex) -> Option<Lsn> {
        self.range(group, index, index, 1).first().copied()
    }

    /// Returns the positions of up to `count` entries in `from..=to`, stopping at the first that is not in memory.
    fn range(&self, group: GroupId, from: LogIndex, to: LogIndex, count: usize) -> Vec<Lsn> {
        match self.lookup(group, from, to, count) {
            Lookup::Places(positions) => positions,
            _ => Vec::new(),
        }
    }

    /// Returns the approximate memory usage in bytes.
    #[must_use]
    pub fn memory_usage(&self) -> usize {
        let groups = self.groups.values().map(|entries| {
            let indexed = entries.indexed.capacity() * size_of::<IndexedSegment>();
            entries.positions.memory_usage() + indexed + entries.changed.len() * 64
        });
        groups.sum::<usize>() + self.segments.len() * 32
    }
}

impl GroupEntries {
    fn next(&self) -> LogIndex {
        LogIndex(self.first.0 + self.positions.len() as u64)
    }

    /// Returns the last in-memory entry before position `end`.
    fn last_until(&self, end: Lsn) -> LogIndex {
        let within = self.positions.lower_bound(end.0 / ALIGNMENT) as u64;
        LogIndex((self.first.0 + within).saturating_sub(1))
    }

    fn put(&mut self, index: LogIndex, lsn: Lsn) {
        self.truncate(index);
        let at = (index.0 - self.first.0) as usize;
        assert!(
            at <= self.positions.len(),
            "entries of a group must be contiguous: got {index} after {} entries starting at {}",
            self.positions.len(),
            self.first
        );
        self.positions.push(lsn.0 / ALIGNMENT);
    }

    /// Removes all entries at or after `index`.
    fn truncate(&mut self, index: LogIndex) {
        if index < self.first {
            // Applied entries should never be overwritten. If the records on disk overwrite one anyway, the caller
            // reports the error.
            self.indexed.retain(|indexed| indexed.first < index || !indexed.has_entries());
            for indexed in &mut self.indexed {
                indexed.last = indexed.last.min(index.previous());
            }
            self.first = index;
            self.floor = self.floor.min(index);
            self.positions = PackedNumbers::new();
        }
        self.positions.truncate((index.0 - self.first.0) as usize);
        self.changed.split_off(&index);
    }

    /// Looks up a run of entries in memory.
    fn lookup(&self, from: LogIndex, to: LogIndex) -> Lookup {
        let at = usize::try_from(from.0 - self.first.0).unwrap_or(usize::MAX);
        let mut changed = self.changed.range(from..=to).peekable();
        if let Some(&(&index, &(None, _))) = changed.peek()
            && index == from
        {
            let holes = changed.map_while(|(&index, &(lsn, _))| lsn.is_none().then_some(index));
            let holes = holes.zip(from.0..).take_while(|&(index, at)| index.0 == at);
            let near = self.positions.get(at).unwrap_or(0);
            return Lookup::Holes(holes.map(|(index, _)| index).collect(), Lsn(near * ALIGNMENT));
        }
        let wanted = to.0.saturating_add(1).saturating_sub(from.0) as usize;
        let mut positions = Vec::new();
        for (position, index) in self.positions.iter_from(at).take(wanted).zip(from.0..) {
            let change = changed.next_if(|&(&changed, _)| changed.0 == index);
            match change {
                None => positions.push(Lsn(position * ALIGNMENT)),
                Some((_, &(Some(lsn), _))) => positions.push(lsn),
                Some((_, (None, _))) => break,
            }
        }
        Lookup::Places(positions)
    }

    fn holes(&self) -> impl Iterator<Item = LogIndex> {
        let changed = self.changed.range((Bound::Included(self.floor), Bound::Unbounded));
        changed.filter(|(_, (lsn, _))| lsn.is_none()).map(|(&index, _)| index)
    }
}

/// The entry index shared by the writer, the reader and the maintenance worker.
#[derive(Clone, Debug, Default)]
pub struct SharedIndex {
    index: Arc<RwLock<EntryIndex>>,
}

impl SharedIndex {
    #[must_use]
    pub fn new(index: EntryIndex) -> SharedIndex {
        SharedIndex { index: Arc::new(RwLock::new(index)) }
    }

    /// Locks the index for reading. Hold the lock only briefly, because it blocks the writer.
    pub fn read(&self) -> RwLockReadGuard<'_, EntryIndex> {
        self.index.read().unwrap_or_else(PoisonError::into_inner)
    }

    #[cfg(test)]
    pub fn is_unlocked(&self) -> bool {
        self.index.try_write().is_ok()
    }

    pub fn write(&self) -> RwLockWriteGuard<'_, EntryIndex> {
        self.index.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// See [`EntryIndex::mark_index_lost`].
    pub fn mark_index_lost(&self, segment: Segment) {
        self.write().mark_index_lost(segment);
    }

    /// Returns the segments whose index files must be rebuilt, in ascending order.
    #[must_use]
    pub fn lost_indexes(&self) -> Vec<Segment> {
        let index = self.read();
        let lost = index.lost.iter().filter_map(|&base| index.segment_of(base));
        lost.collect()
    }

    /// Returns a group's known unreadable entries in ascending order.
    #[must_use]
    pub fn holes(&self, group: GroupId) -> Vec<LogIndex> {
        let index = self.read();
        let entries = index.groups.get(&group);
        entries.map_or(Vec::new(), |entries| entries.holes().collect())
    }
}

#[cfg(test)]
mod tests;
