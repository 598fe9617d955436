//! Uses the head records of all segments to choose the segment where the log starts and the segment where recovery
//! starts reading records.

use super::report::{OpenError, in_file, missing, open, untrusted};
use crate::consensus::message::LogPosition;
use crate::limits::RECORD_HEADER_BYTES;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::IndexedSegment;
use crate::storage::log::segment::payload::{self, SegmentHead};
use crate::storage::log::segment::record::{self, ParsedRecord, RecordKind};
use crate::storage::log::segment::{FileWindow, READ_STEP, Segment};
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn};

/// Reads each segment's head record, yielding `None` for unreadable ones.
///
/// # Errors
/// `Newer` for a record written by a newer version of this program, or `Untrusted` if a file's size differs from the
/// size stored in its head record.
pub(super) fn read_heads<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segments: &[Segment],
) -> Result<Vec<Option<SegmentHead>>, OpenError> {
    let heads = segments.iter().map(|&segment| read_head(disk, directory, segment));
    heads.collect()
}

pub(in crate::storage::log) fn read_head<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segment: Segment,
) -> Result<Option<SegmentHead>, OpenError> {
    let file = open(disk, segment)?;
    // Nearly every head record fits in a few kilobytes.
    let mut window = FileWindow::new(&file, segment.size, READ_STEP.min(16 * 1024));
    let mut need = RECORD_HEADER_BYTES;
    loop {
        let bytes = window.at(0, need).map_err(in_file(&segment.file()))?;
        return match record::parse(bytes, segment.base, directory) {
            ParsedRecord::Short(record_size) if record_size as u64 <= segment.size => {
                need = record_size;
                continue;
            }
            ParsedRecord::Record(header, payload, _) if header.kind == RecordKind::Head => {
                let head = payload::decode_head(payload);
                if let Some(head) = head.as_ref().filter(|head| head.segment_size != segment.size) {
                    let (is, was) = (segment.size, head.segment_size);
                    let text = format!("the file size is {is} bytes, but should be {was} bytes");
                    return Err(untrusted(segment, 0, text));
                }
                Ok(head)
            }
            ParsedRecord::Unknown => Err(OpenError::Newer { file: segment.file(), offset: 0 }),
            _ => Ok(None),
        };
    }
}

/// Returns the index of the log's first segment. This is the newest segment in which all groups were restarted after a
/// checkpoint, or 0 if there is no such segment.
pub(super) fn first_segment(heads: &[Option<SegmentHead>]) -> usize {
    let restarts = |head: &SegmentHead| !head.groups.is_empty() && head.groups.iter().all(|group| group.anew);
    let first = heads.iter().rposition(|head| head.as_ref().is_some_and(restarts));
    first.unwrap_or(0)
}

/// Returns two indexes into `segments`: the segment where the log starts (at least `not_before`), and the segment where
/// recovery starts reading records. `indexed` lists the segments whose entries are known without reading them.
///
/// Recovery may skip a segment if all of its information is available elsewhere: a checkpoint covers its entries, the
/// next head record repeats the hard state and membership, and an index file has the entry positions. Skipped entries
/// are committed, so they are never overwritten.
///
/// # Errors
/// `Untrusted` if a segment is missing, unless it is at the start and a checkpoint covers its entries.
pub(super) fn walk_from(
    segments: &[Segment],
    heads: &[Option<SegmentHead>],
    indexed: &[IndexedSegment],
    checkpoint: Option<LogPosition>,
    not_before: usize,
) -> Result<(usize, usize), OpenError> {
    let known = |segment: Segment| indexed.iter().find(|indexed| indexed.segment == segment);
    let mut first = not_before;
    let covered = checkpoint.map_or(LogIndex(0), |at| at.index);
    while let Some(segment) = segments.get(first)
        && let Some(Some(head)) = heads.get(first)
        && (last_of(head) > covered || known(*segment).is_some_and(|indexed| indexed.first <= last_of(head)))
        && can_skip(heads, first, checkpoint)
    {
        first += 1;
    }
    let Some(segment) = segments.get(first) else {
        return Err(missing(Lsn(0)));
    };
    match heads.get(first).and_then(Option::as_ref) {
        // The very first segment starts with an empty log, so its head record is not needed.
        None if segment.base == Lsn(0) => {}
        None => return Err(untrusted(*segment, 0, "cannot read the first record of the oldest segment")),
        Some(head) if last_of(head) > covered => {
            let text =
                format!("the log starts after entry {}, and no checkpoint covers the earlier entries", last_of(head));
            return Err(untrusted(*segment, 0, text));
        }
        Some(_) => {}
    }
    let mut start = first;
    for at in first + 1..segments.len() {
        let (before, segment) = (segments[at - 1], segments[at]);
        let Some(last) = known(before).filter(|_| before.end() == segment.base).map(|indexed| indexed.last) else {
            break;
        };
        // Start here only if the head record and the previous segment's index agree on the last entry. If they
        // disagree, later records overwrote some entries, and recovery must read those records.
        let begins = |head: &SegmentHead| last_of(head) <= covered && last_of(head) == last;
        if heads[at].as_ref().is_some_and(begins) {
            start = at;
        }
    }
    Ok((first, start))
}

/// Returns whether the log can start at some segment after segment `at`. That is possible if the checkpoint covers all
/// entries before that later segment.
///
/// A head record identifies the last entry before its segment, but a record in the segment may overwrite that entry.
/// The log must not start with such a segment. It can still be the oldest segment for a short time while old segments
/// are being removed. If the process dies at that moment, the next startup skips the segment.
pub(super) fn can_skip(heads: &[Option<SegmentHead>], at: usize, checkpoint: Option<LogPosition>) -> bool {
    let covered = checkpoint.map_or(LogIndex(0), |at| at.index);
    let begins = |head: &Option<SegmentHead>| {
        let last = head.as_ref().map_or(LogIndex(0), last_of);
        last > LogIndex(0) && last <= covered
    };
    heads.iter().skip(at + 1).any(begins)
}

/// Returns the index of the last entry before `segment`, as stored in its head record. Returns `None` if the head
/// record is unreadable.
///
/// # Errors
/// Returns any disk error, `Newer` for a record written by a newer version of this program, or `Untrusted` if the
/// file's size differs from the size stored in its head record.
pub fn last_before<D: Disk>(disk: &D, directory: DirectoryId, segment: Segment) -> Result<Option<LogIndex>, OpenError> {
    Ok(read_head(disk, directory, segment)?.as_ref().map(last_of))
}

/// Returns the root group's last entry before the segment. Only the root group has checkpoints.
fn last_of(head: &SegmentHead) -> LogIndex {
    let root = head.groups.iter().find(|group| group.group == GroupId::ROOT);
    root.map_or(LogIndex(0), |group| group.last.index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::writer::group_tail::GroupTail;
    use crate::types::Term;

    fn head(base: u64, last: u64, restarts: bool) -> (Segment, Option<SegmentHead>) {
        let segment = Segment { base: Lsn(base), size: 100 };
        let last = LogPosition { term: Term(1), index: LogIndex(last) };
        let tail = GroupTail { last, ..GroupTail::default() };
        let mut group = tail.head(GroupId::ROOT);
        group.anew = restarts;
        let head = SegmentHead { segment_size: 100, previous_end: Lsn(base), groups: vec![group] };
        (segment, Some(head))
    }

    fn segment_with(base: u64, first: u64, last: u64) -> IndexedSegment {
        IndexedSegment {
            segment: Segment { base: Lsn(base), size: 100 },
            group: GroupId::ROOT,
            first: LogIndex(first),
            last: LogIndex(last),
        }
    }

    fn from(
        heads: &[(Segment, Option<SegmentHead>)],
        indexed: &[u64],
        checkpoint: u64,
    ) -> Result<(usize, usize), String> {
        let segments: Vec<Segment> = heads.iter().map(|(segment, _)| *segment).collect();
        let head_records: Vec<Option<SegmentHead>> = heads.iter().map(|(_, head)| head.clone()).collect();
        let last_entry = |base: u64| {
            let head = heads.iter().find(|(segment, _)| segment.base.0 == base);
            head.and_then(|(_, head)| head.as_ref()).map_or(0, |head| last_of(head).0)
        };
        let indexed: Vec<IndexedSegment> =
            indexed.iter().map(|&base| segment_with(base, last_entry(base) + 1, last_entry(base + 100))).collect();
        let checkpoint = LogPosition { term: Term(1), index: LogIndex(checkpoint) };
        walk_from(&segments, &head_records, &indexed, Some(checkpoint), first_segment(&head_records))
            .map_err(|error| error.to_string())
    }

    #[test]
    fn walk_starts_at_newest_covered_segment_and_never_skips_unindexed_ones() {
        let mut heads = vec![head(0, 0, false), head(100, 10, false), head(200, 20, false), head(300, 30, false)];
        assert_eq!(from(&heads, &[0, 100, 200], 25), Ok((0, 2)));
        assert_eq!(from(&heads, &[0, 100, 200], 30), Ok((0, 3)));
        assert_eq!(from(&heads, &[0, 200], 30), Ok((0, 1)));
        assert_eq!(from(&heads, &[], 30), Ok((0, 0)));
        assert_eq!(from(&heads, &[0, 100, 200], 9), Ok((0, 0)));
        heads[3].1 = None;
        assert_eq!(from(&heads, &[0, 100, 200], 30), Ok((0, 2)));
    }

    #[test]
    fn walk_includes_records_that_overwrite_earlier_entries() {
        let heads = [head(0, 0, false), head(100, 10, false), head(200, 20, false)];
        let segments: Vec<Segment> = heads.iter().map(|(segment, _)| *segment).collect();
        let head_records: Vec<Option<SegmentHead>> = heads.iter().map(|(_, head)| head.clone()).collect();
        let indexed = [segment_with(0, 1, 10), segment_with(100, 11, 18)];
        let checkpoint = Some(LogPosition { term: Term(1), index: LogIndex(30) });
        assert_eq!(walk_from(&segments, &head_records, &indexed, checkpoint, 0).unwrap(), (0, 1));
    }

    #[test]
    fn log_does_not_start_at_segment_that_overwrites_its_predecessor() {
        let heads = [head(100, 10, false), head(200, 20, false), head(300, 30, false)];
        let segments: Vec<Segment> = heads.iter().map(|(segment, _)| *segment).collect();
        let head_records: Vec<Option<SegmentHead>> = heads.iter().map(|(_, head)| head.clone()).collect();
        let begin = |indexed: &[IndexedSegment], covered: u64| {
            let checkpoint = Some(LogPosition { term: Term(1), index: LogIndex(covered) });
            walk_from(&segments, &head_records, indexed, checkpoint, 0).unwrap()
        };
        assert_eq!(begin(&[segment_with(100, 11, 20)], 20), (0, 1));
        assert_eq!(begin(&[segment_with(100, 9, 20)], 20), (1, 1));
        assert_eq!(begin(&[segment_with(100, 9, 20)], 19), (0, 0), "the checkpoint does not cover the segment");
        assert_eq!(begin(&[segment_with(100, 9, 19), segment_with(200, 20, 30)], 30), (2, 2));
        // The checkpoint covers entries up to 9, but the first head record refers to entry 10, so that segment is
        // skipped.
        let heads = [head(100, 10, false), head(200, 9, false)];
        assert_eq!(from(&heads, &[], 9), Ok((1, 1)));
    }

    #[test]
    fn log_starts_at_the_latest_restart() {
        let heads = [head(100, 10, false), head(200, 90, true), head(300, 95, false)];
        assert_eq!(from(&heads, &[], 92), Ok((1, 1)));
        assert_eq!(from(&heads, &[200], 95), Ok((1, 2)));
    }

    #[test]
    fn rejects_log_whose_start_no_checkpoint_covers() {
        let heads = [head(100, 10, false), head(200, 20, false)];
        assert_eq!(from(&heads, &[], 10), Ok((0, 0)));
        assert!(from(&heads, &[], 9).unwrap_err().starts_with("damaged: "));
        assert!(from(&[(heads[0].0, None)], &[], 10).is_err());
    }
}
