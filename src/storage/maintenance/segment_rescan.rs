//! Recovers a segment's entries by scanning it when its index file is unreadable.

use std::collections::BTreeMap;
use std::io;

use super::MaintenanceReport;
use super::progress::{BuildError, SegmentEntries};
use super::worker::MaintenanceWorker;
use crate::consensus::chain::chain;
use crate::consensus::message::{Entry, Hole};
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::HardState;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::{IndexedSegment, Lookup};
use crate::storage::log::segment::payload;
use crate::storage::log::segment::record::{Header, RecordKind};
use crate::storage::log::segment::visit::{Visited, visit_records};
use crate::types::{Blob, GroupId, LogIndex, Lsn};

/// The entries that changed after the segment was indexed. The value is the new position of a repaired entry, or `None`
/// for an unreadable one.
type Changed = BTreeMap<LogIndex, Option<Lsn>>;

impl<D: Disk> MaintenanceWorker<D> {
    /// Scans a previously indexed segment and returns all its entries. Memory use is bounded by roughly the segment
    /// size. Entries up to `unneeded` may be missing from the result.
    ///
    /// # Errors
    /// Fails if a later entry is unavailable, and on any disk error.
    pub(super) fn rescan(&mut self, indexed: IndexedSegment, unneeded: LogIndex) -> Result<SegmentEntries, BuildError> {
        let (first, last) = (indexed.first, indexed.last);
        let count = (last.0 + 1 - first.0) as usize;
        let changed = match self.shared.read().lookup(GroupId::ROOT, first, last, count) {
            Lookup::InFile(known, changed) if known == indexed => changed,
            _ => return Err(BuildError::Unavailable("the index file is no longer needed".to_owned())),
        };
        let (mut live_entries, committed, (end, checksum)) = self.scan_entries(indexed, &changed)?;
        let after = end.next();
        let at = changed.get(&after).copied().flatten();
        let mut proved = match end {
            LogIndex(0) => Some(true),
            _ => self.reader.follows(GroupId::ROOT, after, at, checksum)?,
        };
        if proved.is_none()
            && let Some(position) = self.find_position(after)?
        {
            proved = self.reader.follows(GroupId::ROOT, after, Some(position), checksum)?;
        }
        // If the next entry does not chain from the last scanned one, the scanned entries at the end were overwritten.
        // The overwriting record may have been corrupted and then repaired by a `Fill` record that only the lost index
        // file listed. Keep only the entries known to be committed.
        if proved == Some(false) {
            live_entries.split_off(&committed.next());
        }
        for (&index, &lsn) in &changed {
            let filled = match lsn {
                Some(lsn) => self.reader.entry_at(GroupId::ROOT, index, lsn)?.map(|entry| (lsn, entry)),
                None => None,
            };
            match filled {
                Some(filled) => live_entries.insert(index, filled),
                None => live_entries.remove(&index),
            };
        }
        let missing =
            (first.0..=last.0).map(LogIndex).filter(|index| *index > unneeded && !live_entries.contains_key(index));
        let missing: Vec<LogIndex> = missing.collect();
        if missing.is_empty() {
            let unknown =
                format!("cannot read entry {after}, which is needed to tell whether earlier entries were overwritten");
            return proved.map(|_| live_entries).ok_or(BuildError::Unavailable(unknown));
        }
        let file = indexed.segment.file();
        let description = format!("{file}: {} entries are missing", missing.len());
        let mut index = self.shared.write();
        // Some entries may have been filled since the lookup.
        if let Lookup::InFile(_, now) = index.lookup(GroupId::ROOT, first, last, count) {
            let still = missing.iter().filter(|at| now.get(at) == changed.get(at));
            still.for_each(|&at| index.mark_lost(GroupId::ROOT, at));
        }
        drop(index);
        self.report(MaintenanceReport::Damaged {
            group: GroupId::ROOT,
            holes: missing.into_iter().map(|index| Hole { index, term: None }).collect(),
            what: description.clone(),
        });
        Err(BuildError::Unavailable(format!("{CORRUPTION_PREFIX} {description}")))
    }

    /// Finds an entry's position by scanning another segment whose index file is also lost.
    fn find_position(&self, index: LogIndex) -> io::Result<Option<Lsn>> {
        let Lookup::InFile(indexed, changed) = self.shared.read().lookup(GroupId::ROOT, index, index, 1) else {
            return Ok(None);
        };
        if let Some(&position) = changed.get(&index) {
            return Ok(position);
        }
        let mut position = None;
        visit_records(&self.disk, self.directory, indexed.segment, &mut |visited| {
            if let Visited::Record(_, _, header, _) = visited
                && (header.kind, header.index) == (RecordKind::Entry, index)
            {
                position = Some(header.lsn);
            }
            true
        })?;
        Ok(position)
    }

    /// Scans a segment and returns:
    /// - its entries;
    /// - the highest commit index recorded before the first corrupt record;
    /// - the index and chain checksum of the last entry that is not in `changed`.
    fn scan_entries(
        &self,
        indexed: IndexedSegment,
        changed: &Changed,
    ) -> io::Result<(SegmentEntries, LogIndex, (LogIndex, u32))> {
        let (mut live_entries, mut committed, mut end) = (SegmentEntries::new(), LogIndex(0), (LogIndex(0), 0));
        let (mut checksums, mut is_intact) = (BTreeMap::new(), true);
        visit_records(&self.disk, self.directory, indexed.segment, &mut |visited| {
            let Visited::Record(_, _, header, payload) = visited else {
                is_intact &= !matches!(visited, Visited::Damaged(..));
                return true;
            };
            if is_intact {
                committed = committed.max(committed_in(&header, payload));
            }
            if header.kind == RecordKind::Entry && indexed.first <= header.index && header.index <= indexed.last {
                // If several entries have the same index, the last one wins.
                let entry = Entry {
                    index: header.index,
                    term: header.term,
                    kind: header.entry_kind,
                    payload: Blob::new(payload),
                };
                live_entries.insert(header.index, (header.lsn, entry));
                if !changed.contains_key(&header.index) {
                    checksums.insert(header.index, header.chain);
                    end = (header.index, header.chain);
                }
            }
            true
        })?;
        // If an entry's chain checksum does not follow from the previous entry, then the previous entry was overwritten
        // by a record that is now corrupt. Drop the uncommitted entries before that point.
        let breaks_chain = |(index, (_, entry)): &(&LogIndex, &(Lsn, Entry))| {
            let checksums = (checksums.get(&index.previous()), checksums.get(index));
            matches!(checksums, (Some(&before), Some(&checksum))
                if before != 0 && checksum != 0 && checksum != chain(before, entry.term, **index, entry.kind, &entry.payload))
        };
        if let Some((&next, _)) = live_entries.iter().rev().find(breaks_chain) {
            live_entries.retain(|index, _| *index <= committed || *index >= next);
        }
        Ok((live_entries, committed, end))
    }
}

/// Returns the positions of a segment's entries. A missing entry gets the position of a neighbor as a placeholder, so
/// an attempt to read it fails.
pub(super) fn entry_positions(live_entries: &SegmentEntries, indexed: IndexedSegment) -> Vec<Lsn> {
    let mut near = indexed.segment.base;
    let position = |index| {
        near = live_entries.get(&LogIndex(index)).map_or(near, |&(lsn, _)| lsn);
        near
    };
    (indexed.first.0..=indexed.last.0).map(position).collect()
}

/// Returns the commit index stored in a record.
fn committed_in(header: &Header, payload: &[u8]) -> LogIndex {
    let states = match header.kind {
        RecordKind::Head => {
            payload::decode_head(payload).map(|head| head.groups.iter().map(|g| (g.group, g.state)).collect())
        }
        RecordKind::Seal => {
            payload::decode_seal(payload).map(|seals| seals.iter().map(|g| (g.group, g.state)).collect())
        }
        RecordKind::State => payload::decode_state(payload).map(|state| vec![(header.group, state)]),
        RecordKind::Entry | RecordKind::Fill => None,
    };
    let states: Vec<(GroupId, HardState)> = states.unwrap_or_default();
    let root = states.iter().find(|(group, _)| *group == GroupId::ROOT);
    root.map_or(LogIndex(0), |(_, state)| state.commit)
}
