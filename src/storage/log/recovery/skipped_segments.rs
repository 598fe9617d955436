//! Handles the full segments that recovery does not replay. Their entries are listed in their index files, and the
//! start of each term is found by reading a few record headers. If an index file is lost, the segment itself is scanned
//! instead.

use super::report::{OpenError, in_file};
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::index::entries::{EntryIndex, IndexedSegment, SharedIndex};
use crate::storage::log::index::file::IndexFile;
use crate::storage::log::reader::LogReader;
use crate::storage::log::segment::payload;
use crate::storage::log::segment::record::{self, ParsedHeader, RecordKind};
use crate::storage::log::segment::visit::{Visited, visit_records};
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::storage::log::writer::group_tail::GroupTail;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn, Term};

/// A full segment whose entries are known without replaying its records.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct SkippedSegment {
    pub indexed: IndexedSegment,
    /// The first index of each term in the segment.
    pub terms: Vec<(LogIndex, Term)>,
    /// Whether the index file is missing or corrupt, so the segment was scanned. The maintenance worker rebuilds the
    /// file.
    pub lost: bool,
    /// The running checksum at the last entry, or 0 if unknown.
    pub chain: u32,
}

/// Returns the contiguous segments, starting at `segments[first]`, that recovery does not have to replay. The result
/// ends at the last segment with a valid index file and never includes the active segment. If an earlier segment has
/// lost its index file, that segment is scanned, which is cheaper than replaying everything after it.
///
/// # Errors
/// Returns any disk error, or `Newer` for an index file written by a newer version of this program.
pub(super) fn skippable<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segments: &[Segment],
    first: usize,
) -> Result<Vec<SkippedSegment>, OpenError> {
    let open = |segment| match IndexFile::open(disk, directory, segment) {
        Ok(file) => Ok(Some(file)),
        Err(error) if error.is_missing() => Ok(None),
        Err(error) => match error.into() {
            OpenError::Untrusted { .. } => Ok(None),
            error => Err(error),
        },
    };
    let mut end = segments.len().saturating_sub(1);
    while end > first && open(segments[end - 1])?.is_none() {
        end -= 1;
    }
    let mut all: Vec<SkippedSegment> = Vec::new();
    for segment in segments.iter().take(end).skip(first) {
        let from_file = open(*segment)?.and_then(|mut file| {
            let indexed = file.header().indexed;
            let terms = terms_of(indexed, &mut |index| term_at(disk, &mut file, segments, directory, index))?;
            let (lost, chain) = (false, 0);
            Some(SkippedSegment { indexed, terms, lost, chain })
        });
        let next = match from_file {
            Some(from_file) => from_file,
            None => match scan_segment(disk, directory, *segment)? {
                Some(found) => found,
                None => break,
            },
        };
        // An index file omits entries that later segments overwrote, but a scanned segment still includes them.
        let unverified = all.iter_mut().rev().take_while(|before| before.lost);
        unverified.for_each(|before| before.truncate(next.indexed.first));
        let follows = all.last().is_none_or(|before| {
            before.indexed.segment.end() == segment.base && before.indexed.last.next() == next.indexed.first
        });
        if !follows || !(next.lost || is_chained(disk, directory, segments, &all, next.indexed)?) {
            break;
        }
        all.push(next);
    }
    let last_with_file = all.iter().rposition(|known| !known.lost);
    all.truncate(last_with_file.map_or(0, |last| last + 1));
    Ok(all)
}

/// Returns whether the running checksum of the first entry in `next` follows from the preceding entry. The check is
/// needed only if the preceding entry was found by scanning a segment, because that entry may be outdated: the record
/// that overwrote it may have been corrupted and then replaced by a fill record in a later segment.
fn is_chained<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segments: &[Segment],
    before: &[SkippedSegment],
    next: IndexedSegment,
) -> Result<bool, OpenError> {
    let last = before.iter().rev().find(|known| known.indexed.has_entries());
    let Some(scanned) = last.filter(|known| known.lost) else {
        return Ok(true);
    };
    let mut index = EntryIndex::default();
    segments.iter().for_each(|&segment| index.put_segment(segment));
    index.put_indexed(next, 0);
    let mut reader = LogReader::new(disk.clone(), directory, SharedIndex::new(index));
    let follows = reader.follows(next.group, next.first, None, scanned.chain);
    Ok(follows.map_err(in_file(DIR_NAME))? == Some(true))
}

impl SkippedSegment {
    /// Adds the segment's entries to the index.
    pub fn add_to(&self, index: &mut EntryIndex) {
        index.put_indexed(self.indexed, 0);
        if self.lost {
            index.mark_index_lost(self.indexed.segment);
        }
    }

    /// Removes all entries at or after `from`.
    fn truncate(&mut self, from: LogIndex) {
        if from <= self.indexed.last {
            self.chain = 0;
        }
        self.indexed.first = self.indexed.first.min(from);
        self.indexed.last = self.indexed.last.min(from.previous());
        self.terms.retain(|&(first, _)| first < from);
    }
}

/// Finds a segment's entries by scanning it. Returns `None` if any record is corrupt. The records that repair it would
/// be in later segments, so recovery must not skip those segments.
fn scan_segment<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segment: Segment,
) -> Result<Option<SkippedSegment>, OpenError> {
    let (mut first, mut tail) = (LogIndex(0), None::<GroupTail>);
    let read = visit_records(disk, directory, segment, &mut |visited| {
        let header = match visited {
            Visited::Record(_, 0, _, payload) => {
                let groups = payload::decode_head(payload).map_or(Vec::new(), |head| head.groups);
                let root = groups.into_iter().find(|group| group.group == GroupId::ROOT);
                tail = root.map(|root| {
                    let mut tail = GroupTail::default();
                    tail.restart(root.last, root.chain, Vec::new());
                    tail
                });
                first = tail.as_ref().map_or(LogIndex(0), |tail| tail.last.index.next());
                return tail.is_some();
            }
            Visited::Record(_, _, header, _) => header,
            Visited::Damaged(..) => {
                tail = None;
                return false;
            }
            _ => return true,
        };
        if header.kind != RecordKind::Entry || header.group != GroupId::ROOT {
            return true;
        }
        let at = header.position();
        tail = tail.take().filter(|tail| at.index <= tail.last.index.next());
        first = first.min(at.index);
        tail.as_mut().map(|tail| tail.push_position(at, header.chain)).is_some()
    });
    read.map_err(in_file(&segment.file()))?;
    Ok(tail.map(|tail| {
        let begins = tail.term_of(first).filter(|_| first <= tail.last.index);
        let later = tail.terms.iter().copied().filter(|&(at, _)| at > first);
        let indexed = IndexedSegment { segment, group: GroupId::ROOT, first, last: tail.last.index };
        SkippedSegment {
            indexed,
            terms: begins.map(|term| (first, term)).into_iter().chain(later).collect(),
            lost: true,
            chain: tail.chain,
        }
    }))
}

/// Finds the index of the first entry of each term. Terms never decrease, so a binary search works. Returns `None` if a
/// record header is unreadable.
fn terms_of(
    indexed: IndexedSegment,
    term_at_index: &mut dyn FnMut(LogIndex) -> Option<Term>,
) -> Option<Vec<(LogIndex, Term)>> {
    if !indexed.has_entries() {
        return Some(Vec::new());
    }
    let mut terms = vec![(indexed.first, term_at_index(indexed.first)?)];
    let mut ranges = vec![((indexed.first, terms[0].1), (indexed.last, term_at_index(indexed.last)?))];
    while let Some(((low, low_term), (high, high_term))) = ranges.pop() {
        if low_term == high_term {
            continue;
        }
        if low.next() == high {
            terms.push((high, high_term));
            continue;
        }
        let middle = LogIndex(low.0.midpoint(high.0));
        let term = term_at_index(middle)?;
        ranges.push(((middle, term), (high, high_term)));
        ranges.push(((low, low_term), (middle, term)));
    }
    terms.sort_unstable();
    Some(terms)
}

fn term_at<D: Disk>(
    disk: &D,
    file: &mut IndexFile<D::File>,
    segments: &[Segment],
    directory: DirectoryId,
    index: LogIndex,
) -> Option<Term> {
    let lsn: Lsn = file.positions(index, 1).ok()?.first().copied()?;
    let at = segments.partition_point(|segment| segment.base <= lsn).checked_sub(1)?;
    let segment = segments[at];
    let offset = lsn.0 - segment.base.0;
    if offset + RECORD_HEADER_BYTES as u64 > segment.size {
        return None;
    }
    let mut bytes = [0; RECORD_HEADER_BYTES];
    disk.open(&segment.file()).ok()?.read_at(&mut bytes, offset).ok()?;
    match record::parse_header(&bytes, lsn, directory) {
        ParsedHeader::Good(header, _)
            if header.index == index && matches!(header.kind, RecordKind::Entry | RecordKind::Fill) =>
        {
            Some(header.term)
        }
        _ => None,
    }
}

/// Builds a group's complete list of terms, as (first index, term) pairs. The list starts with `base`, followed by the
/// terms in the `skipped` segments. It ends with the terms in `walked` (those found by reading the remaining segments)
/// that start after `last`, the last skipped entry. Consecutive pairs with the same term are merged.
pub(super) fn join_terms(
    base: Option<(LogIndex, Term)>,
    skipped: &[SkippedSegment],
    last: LogIndex,
    walked: &[(LogIndex, Term)],
) -> Vec<(LogIndex, Term)> {
    let before = skipped.iter().flat_map(|indexed| indexed.terms.iter().copied());
    let after = walked.iter().copied().filter(|&(first, _)| first > last);
    let mut joined: Vec<(LogIndex, Term)> = Vec::new();
    for (first, term) in base.into_iter().chain(before).chain(after) {
        if joined.last().is_none_or(|&(_, before)| before != term) {
            joined.push((first, term));
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::message::EntryKind;
    use crate::storage::log::tests::{DIRECTORY, ROOT, SEGMENT, TestLog};

    #[test]
    fn finds_the_start_of_every_term() {
        let terms = [1, 1, 1, 2, 2, 5, 5, 5, 5, 6, 9];
        let indexed = IndexedSegment {
            segment: Segment { base: Lsn(0), size: 100 },
            group: GroupId::ROOT,
            first: LogIndex(10),
            last: LogIndex(20),
        };
        let found = terms_of(indexed, &mut |index| Some(Term(terms[index.0 as usize - 10])));
        let begins = [(10, 1), (13, 2), (15, 5), (19, 6), (20, 9)];
        assert_eq!(found, Some(begins.map(|(at, term)| (LogIndex(at), Term(term))).to_vec()));
        assert_eq!(terms_of(indexed, &mut |_| None), None);
    }

    #[test]
    fn segment_scan_finds_live_entries_and_term_starts() {
        let mut fixture = TestLog::new();
        for term in 1.. {
            if fixture.log.end().0 > 4 * SEGMENT {
                break;
            }
            // Each leader overwrites its predecessor's last two entries.
            let first = fixture.model.last().saturating_sub(1).max(1);
            let long = "x".repeat(term as usize * 61 % 900);
            let entry = fixture.model.entry(LogIndex(first), Term(term), EntryKind::Command, b"first");
            fixture.append(vec![entry], 0);
            fixture.post(&[&long, "short", &long, &long]);
        }
        let index = fixture.log.index();
        let mut all: Vec<SkippedSegment> = Vec::new();
        for segment in index.read().segments() {
            let next = scan_segment(&fixture.disk, DIRECTORY, segment).unwrap().unwrap();
            all.iter_mut().for_each(|before| before.truncate(next.indexed.first));
            all.push(next);
        }
        assert!(all.len() > 4);
        let entries = &fixture.model.entries;
        for SkippedSegment { indexed, terms, .. } in all {
            let segment_of = |at: &LogIndex| index.read().segment_of(index.read().find(ROOT, *at).unwrap());
            let here = entries.iter().filter(|entry| segment_of(&entry.index) == Some(indexed.segment));
            let mut here: Vec<(LogIndex, Term)> = here.map(|entry| (entry.index, entry.term)).collect();
            assert_eq!((indexed.first, indexed.last), (here[0].0, here[here.len() - 1].0));
            here.dedup_by_key(|&mut (_, term)| term);
            assert_eq!(terms, here);
        }
    }

    #[test]
    fn joins_terms_without_duplicates() {
        let indexed = IndexedSegment {
            segment: Segment { base: Lsn(0), size: 100 },
            group: GroupId::ROOT,
            first: LogIndex(4),
            last: LogIndex(9),
        };
        let skipped = [SkippedSegment {
            indexed,
            terms: vec![(LogIndex(4), Term(2)), (LogIndex(7), Term(3))],
            lost: false,
            chain: 0,
        }];
        let walked = [(LogIndex(9), Term(3)), (LogIndex(10), Term(3)), (LogIndex(12), Term(4))];
        let joined = join_terms(Some((LogIndex(3), Term(2))), &skipped, LogIndex(9), &walked);
        let expected = [(3, 2), (7, 3), (12, 4)];
        assert_eq!(joined, expected.map(|(at, term)| (LogIndex(at), Term(term))));
    }

    #[test]
    fn corrupt_segment_without_an_index_file_is_not_skipped() {
        let mut fixture = TestLog::new();
        fixture.post(&["before", &"x".repeat(100), "after"]);
        let (segment, position) = (fixture.log.segment(), fixture.log.index().read().find(ROOT, LogIndex(2)).unwrap());
        assert!(scan_segment(&fixture.disk, DIRECTORY, segment).unwrap().is_some());
        assert!(fixture.disk.flip_bit(&segment.file(), position.0 + 70, 1));
        assert!(scan_segment(&fixture.disk, DIRECTORY, segment).unwrap().is_none());
    }
}
