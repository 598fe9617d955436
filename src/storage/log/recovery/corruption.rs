//! Tracks what information a corrupt record may have held, and whether later records make up for its loss.
//!
//! If only the payload is corrupt, the header still identifies the record. If the header is corrupt, the corrupt bytes
//! could have held anything: new entries, entries that overwrote earlier ones, or a vote. Two parts of the group's
//! state are then uncertain:
//!
//! - **The hard state.** Every state, seal and head record contains a copy of the hard state, so the next such record
//!   restores it. If there is no such record, a vote may have been lost and the log cannot be trusted.
//! - **The entries after the commit index.** Committed entries are safe because they are never overwritten, but an
//!   entry in the corrupt range may have overwritten uncommitted entries. The uncertainty is resolved by the next
//!   record that shows where the group's log ends:
//!   - If that record is an entry whose running checksum follows from the previous entry, all earlier entries are
//!     valid.
//!   - If it is a state, seal or head record that refers to the last known entry, no entry is missing. An index and a
//!     term together identify an entry and all its predecessors.
//!   - Otherwise, every entry between the commit index and the index in that record is marked as a hole. This may
//!     discard some valid entries, but it guarantees that no wrong entry is kept and every lost entry is reported.
//!
//! A fill record does not resolve the uncertainty, because it describes only one entry and says nothing about its
//! neighbors. If no later record resolves it, the end of the log is unknown and the log cannot be trusted.

use super::report::{OpenError, untrusted};
use super::walk::{GroupCorruption, LogWalk};
use crate::consensus::chain::chain;
use crate::consensus::message::{EntryKind, LogPosition};
use crate::storage::log::disk::Disk;
use crate::storage::log::segment::record::{self, Header, RecordKind};
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::types::{GroupId, LogIndex, Term};

impl<D: Disk> LogWalk<'_, D> {
    /// Handles the unreadable byte range `from..to`, which may have held records of any group.
    pub(super) fn lost_range(&mut self, segment: Segment, from: u64, to: u64, text: &str) {
        self.report.add_corruption(segment, from, text);
        let groups: Vec<GroupId> = self.tails.keys().copied().collect();
        for group in groups {
            let corruption = self.corruption_of(group, segment, from, text);
            (corruption.hides_entries, corruption.hides_state) = (true, true);
            corruption.bytes += to - from;
        }
        // The kind of the last record is unknown, so make recovery append a seal.
        self.last_kind = RecordKind::State;
    }

    /// Handles a record with a valid header and a corrupt payload.
    pub(super) fn lost_payload(
        &mut self,
        segment: Segment,
        offset: u64,
        header: &Header,
        size: usize,
    ) -> Result<(), OpenError> {
        let text = "record payload checksum mismatch";
        match header.kind {
            // A head record's payload holds the starting point and state of every group. Losing the payload is
            // therefore as bad as losing the whole record.
            RecordKind::Head => self.lost_range(segment, offset, offset + size as u64, text),
            RecordKind::State => {
                self.report.add_corruption(segment, offset, text);
                self.last_entry(segment, offset, header.group, header.position(), header.chain)?;
                self.corruption_of(header.group, segment, offset, text).hides_state = true;
            }
            RecordKind::Entry => {
                self.report.add_corruption(segment, offset, text);
                self.entry(segment, offset, header, None)?;
            }
            RecordKind::Fill => {
                self.report.add_corruption(segment, offset, text);
                self.fill(segment, offset, header, None)?;
            }
            // A seal only repeats information from earlier records, so nothing is lost.
            RecordKind::Seal => self.report.add_corruption(segment, offset, text),
        }
        self.batch = self.batch.max(header.batch);
        self.synced = self.synced.max(header.synced);
        self.last_kind = RecordKind::State;
        Ok(())
    }

    fn corruption_of(&mut self, group: GroupId, segment: Segment, offset: u64, text: &str) -> &mut GroupCorruption {
        let tail = self.tails.entry(group).or_default();
        let start = self.starts.get(&group).map_or(LogIndex(0), |(last, _)| last.index);
        let commit = tail.state.commit.min(tail.last.index).max(start);
        let corruption = self.corruption.entry(group).or_insert_with(|| GroupCorruption {
            hides_entries: false,
            hides_state: false,
            commit,
            bytes: 0,
            segment,
            offset,
            text: text.to_owned(),
        });
        if !corruption.hides_entries {
            // Until now only the hard state was uncertain, so the entries read so far are valid.
            (corruption.commit, corruption.bytes) = (commit, 0);
        }
        corruption
    }

    /// Handles a state, seal or head record that reports `last` as the group's last entry.
    pub(super) fn last_entry(
        &mut self,
        segment: Segment,
        offset: u64,
        group: GroupId,
        last: LogPosition,
        chain: u32,
    ) -> Result<(), OpenError> {
        let fail = |text: &str| Err(untrusted(segment, offset, text));
        let in_doubt = self.entries_in_doubt(group);
        let tail = self.tails.entry(group).or_default();
        let differs = tail.chain != 0 && chain != 0 && tail.chain != chain;
        if tail.last == last && !differs {
            if tail.chain == 0 {
                tail.chain = chain;
            }
            self.resolve_entries(group);
            return Ok(());
        }
        if tail.last == last || !in_doubt {
            return fail("this record disagrees with earlier records about which entry is last");
        }
        self.lose_up_to(segment, offset, group, last.index)?;
        let tail = self.tails.entry(group).or_default();
        let placed = tail.term_of(last.index).unwrap_or_default();
        match tail.holes.get(&last.index) {
            Some(None) if last.term >= placed => tail.unreadable(last, chain),
            _ if last.term == placed => (tail.last, tail.chain) = (last, chain),
            _ => return fail("this record disagrees with earlier records about the last entry's term"),
        }
        self.resolve_entries(group);
        Ok(())
    }

    /// Handles an entry record, which overwrites any of the group's entries at or after its index. `payload` is `None`
    /// if the payload is corrupt.
    pub(super) fn entry(
        &mut self,
        segment: Segment,
        offset: u64,
        header: &Header,
        payload: Option<&[u8]>,
    ) -> Result<(), OpenError> {
        let fail = |text: &str| Err(untrusted(segment, offset, text));
        let (group, in_doubt) = (header.group, self.entries_in_doubt(header.group));
        let at = header.position();
        let tail = self.tails.entry(group).or_default();
        if at.index <= self.starts.get(&group).map_or(LogIndex(0), |(last, _)| last.index) {
            self.overwrites_start = true;
            return fail("the record overwrites entries covered by a checkpoint");
        }
        if at.index > tail.last.index.next() && !in_doubt {
            return fail("an entry is missing before this one");
        }
        let before = self.previous_entry(group, at.index)?;
        let computed = self.running_checksum(before, header, payload);
        if in_doubt {
            let proved = header.chain != 0 && computed == Some(header.chain);
            if !proved {
                self.lose_up_to(segment, offset, group, at.index.previous())?;
            }
            let known = self.tails.get(&group).and_then(|tail| tail.term_of(at.index.previous()));
            if known.is_some_and(|term| at.term < term) {
                return fail("the entry's term is lower than that of an earlier entry");
            }
            self.resolve_entries(group);
        } else {
            match before {
                Some((term, _)) if at.term < term => {
                    return fail("the entry's term is lower than that of the previous entry");
                }
                None if !self.is_hole(group, at.index.previous()) => {
                    return fail("the previous entry is not in the log");
                }
                _ => {}
            }
            if header.chain != 0 && computed.is_some_and(|computed| computed != header.chain) {
                return fail("running checksum mismatch between this entry and the previous one");
            }
        }
        // If a node truncates its log back to an entry that it no longer has in memory, it does not know the running
        // checksum. It then writes entries with checksum 0 until a leader supplies the real value. Recompute the
        // checksum from the preceding records.
        let checksum = match header.chain {
            0 => computed.unwrap_or(0),
            checksum => checksum,
        };
        let tail = self.tails.entry(group).or_default();
        match payload {
            Some(payload) => {
                tail.entry(at, header.entry_kind, payload, checksum);
                self.index.put(group, at.index, header.lsn);
            }
            None => {
                tail.unreadable(at, header.chain);
                if header.entry_kind == EntryKind::Members {
                    self.members_lost.insert(group);
                }
                self.index.truncate(group, at.index);
                self.index.mark_lost(group, at.index);
            }
        }
        self.report.entries += 1;
        Ok(())
    }

    /// Handles a fill record, which restores an unreadable entry. `payload` is `None` if the payload is corrupt.
    pub(super) fn fill(
        &mut self,
        segment: Segment,
        offset: u64,
        header: &Header,
        payload: Option<&[u8]>,
    ) -> Result<(), OpenError> {
        let fail = |text: &str| Err(untrusted(segment, offset, text));
        let (group, in_doubt) = (header.group, self.entries_in_doubt(header.group));
        let at = header.position();
        let tail = self.tails.entry(group).or_default();
        if at.index <= tail.base.index {
            // The entry that this record restored has since been removed along with its segment.
            return Ok(());
        }
        let last = tail.last.index;
        if at.index > last && !in_doubt {
            return fail("this record repairs an entry that is not in the log");
        }
        if self
            .corruption
            .get(&group)
            .is_some_and(|corruption| corruption.hides_entries && at.index > corruption.commit)
        {
            // The fill record is valid, but it proves nothing about earlier entries, so mark the uncertain entries as
            // holes. Otherwise, the next record that lists the restored entry as the group's last would appear to
            // validate all of them.
            self.lose_up_to(segment, offset, group, at.index.max(last))?;
        }
        let before = self.previous_entry(group, at.index)?;
        let computed = self.running_checksum(before, header, payload);
        if !in_doubt && header.chain != 0 && computed.is_some_and(|computed| computed != header.chain) {
            return fail("running checksum mismatch between this entry and the previous one");
        }
        // If the entry is in a segment that recovery skipped, only its position is tracked, so `tail` is not updated.
        let walked = at.index > self.starts.get(&group).map_or(LogIndex(0), |(last, _)| last.index);
        let tail = self.tails.entry(group).or_default();
        match payload {
            Some(payload) => {
                if walked && !tail.fill(at, header.entry_kind, payload, header.chain) {
                    return fail("the entry's term is not between those of its neighbors");
                }
                self.index.fill(group, at.index, header.lsn);
            }
            None => {
                tail.holes.insert(at.index, Some(at.term));
                self.index.mark_lost(group, at.index);
            }
        }
        self.report.entries += 1;
        Ok(())
    }

    /// Marks the entries after the commit index, up to and including `to`, as holes, and drops all later entries.
    fn lose_up_to(&mut self, segment: Segment, offset: u64, group: GroupId, to: LogIndex) -> Result<(), OpenError> {
        let (Some(corruption), Some(tail)) = (self.corruption.get(&group), self.tails.get_mut(&group)) else {
            return Ok(());
        };
        if to < corruption.commit {
            return Err(untrusted(segment, offset, "the record overwrites committed entries"));
        }
        // Fail if the corrupt range is too small to have held all the missing entries. In that case a corrupt head
        // record must have restarted the group's log, and the index at which it restarted is lost.
        if to.0.saturating_sub(tail.last.index.0) > corruption.bytes / record::size(0) as u64 {
            return Err(untrusted(
                segment,
                offset,
                "more entries are missing than could fit in the preceding corrupt range",
            ));
        }
        let from = corruption.commit.next();
        if from <= to {
            tail.mark_lost(from, to);
            self.members_lost.insert(group);
        } else {
            tail.truncate(from);
        }
        self.index.truncate(group, from);
        for index in from.0..=to.0 {
            self.index.mark_lost(group, LogIndex(index));
        }
        Ok(())
    }

    /// Returns an error if a vote, the end of the log or the membership is still uncertain after all records were read.
    pub(super) fn check_resolved(&self) -> Result<(), OpenError> {
        let corruption = self.corruption.values().find_map(|corruption| {
            let reason = match corruption {
                GroupCorruption { hides_entries: true, .. } => "no later record shows where the log ends",
                GroupCorruption { hides_state: true, .. } => "no later record shows this server's vote",
                _ => return None,
            };
            Some((corruption, reason))
        });
        if let Some((corruption, reason)) = corruption {
            let text = format!("{}, and {reason}", corruption.text);
            return Err(untrusted(corruption.segment, corruption.offset, text));
        }
        // An uncommitted membership entry can still be overwritten, in which case the previous membership applies
        // again. It therefore cannot make up for an unreadable earlier membership entry.
        let lacks_members = |group: &&GroupId| {
            self.tails.get(group).is_none_or(|tail| match tail.members.first() {
                Some(first) => first.index > tail.state.commit && tail.holes.keys().any(|&hole| hole < first.index),
                None => true,
            })
        };
        if let Some(group) = self.members_lost.iter().find(lacks_members) {
            // Without the membership, the server cannot even tell which cluster the log belongs to.
            let first = self.report.damaged.first().cloned();
            let (file, offset, text) = first.unwrap_or_else(|| (DIR_NAME.to_owned(), 0, String::new()));
            let text = format!("{text}, and the log has no other reliable record of group {group}'s members");
            return Err(OpenError::Untrusted { file, offset, text });
        }
        Ok(())
    }

    fn entries_in_doubt(&self, group: GroupId) -> bool {
        self.corruption.get(&group).is_some_and(|corruption| corruption.hides_entries)
    }

    fn is_hole(&self, group: GroupId, index: LogIndex) -> bool {
        self.tails.get(&group).is_some_and(|tail| tail.holes.contains_key(&index))
    }

    fn resolve_entries(&mut self, group: GroupId) {
        if let Some(corruption) = self.corruption.get_mut(&group) {
            corruption.hides_entries = false;
        }
    }

    pub(super) fn resolve_state(&mut self, group: GroupId) {
        if let Some(corruption) = self.corruption.get_mut(&group) {
            corruption.hides_state = false;
        }
    }

    /// Computes the running checksum of an entry that follows `before`. Returns `None` if an input is unknown.
    fn running_checksum(&self, before: Option<(Term, u32)>, header: &Header, payload: Option<&[u8]>) -> Option<u32> {
        let (_, before) = before.filter(|&(_, chain)| chain != 0 || header.index == LogIndex(1))?;
        Some(chain(before, header.term, header.index, header.entry_kind, payload?))
    }

    /// Returns the term and running checksum of the entry before `index`, if known.
    fn previous_entry(&self, group: GroupId, index: LogIndex) -> Result<Option<(Term, u32)>, OpenError> {
        let before = index.previous();
        let Some(tail) = self.tails.get(&group) else {
            return Ok((before == LogIndex(0)).then_some((Term(0), 0)));
        };
        if before == tail.last.index {
            // The term and checksum are known even for an unreadable entry, as long as its record header is valid.
            let unknown = tail.holes.get(&before) == Some(&None);
            return Ok((!unknown).then_some((tail.last.term, tail.chain)));
        }
        let (start, start_chain) = self.starts.get(&group).copied().unwrap_or_default();
        if before == start.index {
            return Ok(Some((start.term, start_chain)));
        }
        let header = self.entry_header(group, before)?;
        Ok(header.map(|header| (header.term, header.chain)))
    }
}
