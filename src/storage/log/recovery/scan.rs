//! Scans a whole log: chooses the starting point, walks the records, and examines the data after the end. The scan is
//! read-only. Recovery repairs the log afterwards, while a [dry run](super::dry_run) only reports.

use std::collections::BTreeMap;

use super::leftover::Leftover;
use super::report::{LogEnd, OpenError, RecoveryReport, in_file, untrusted};
use super::skipped_segments::SkippedSegment;
use super::starting_point::{can_skip, first_segment, read_heads, walk_from};
use super::walk::LogWalk;
use crate::consensus::message::LogPosition;
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::index::entries::{EntryIndex, IndexedSegment};
use crate::storage::log::segment::payload::SegmentHead;
use crate::storage::log::segment::record::RecordKind;
use crate::storage::log::segment::{self, Segment};
use crate::storage::log::writer::group_tail::GroupTail;
use crate::types::{DirectoryId, GroupId, LogIndex, Lsn};

/// The result of a scan.
#[derive(Debug)]
pub(super) struct ScannedLog {
    /// The index of the log's first segment in the list of segments.
    pub first: usize,
    /// The segments that were not read, because their index files already list their entries.
    pub skipped: Vec<SkippedSegment>,
    /// The segments that have index files but had to be read anyway.
    pub walked: Vec<SkippedSegment>,
    pub stop: LogEnd,
    /// `stop` as a position in the log.
    pub end: Lsn,
    /// The data after `stop`.
    pub leftover: Leftover,
    pub tails: BTreeMap<GroupId, GroupTail>,
    /// For each group, the last entry before the first segment that was read, and that entry's running checksum.
    pub starts: BTreeMap<GroupId, (LogPosition, u32)>,
    pub index: EntryIndex,
    /// The highest position up to which the records prove that the log was synced.
    pub synced: Lsn,
    pub batch: u64,
    pub last_kind: RecordKind,
    pub report: RecoveryReport,
}

/// Returns the segments named in `names`, in the same order, ignoring other files and the original of a shortened
/// segment. No file is left open, because a log may have more segments than the file descriptor limit allows.
///
/// # Errors
/// Returns any disk error, or `Untrusted` if segments overlap.
pub(super) fn segments_of<D: Disk>(disk: &D, names: &[String]) -> Result<Vec<Segment>, OpenError> {
    let mut segments: Vec<Segment> = Vec::new();
    for base in names.iter().filter_map(|name| segment::base_of(name)) {
        let name = segment::file_name(base);
        let size = disk.open(&name).and_then(|file| file.size()).map_err(in_file(&name))?;
        let segment = Segment { base, size };
        segments.pop_if(|original| base.0.checked_add(size) == Some(original.end().0) && base < original.end());
        let after = segments.last().map_or(Lsn(0), |before| before.end());
        if base < after || base.0.checked_add(size).is_none() {
            return Err(untrusted(segment, 0, "the segment overlaps another segment"));
        }
        segments.push(segment);
    }
    Ok(segments)
}

/// Scans the log in `segments`, which must not be empty. `reached` and `checkpoint` are as in
/// [`LogOptions`](super::LogOptions). `indexed` takes an index into `segments` and returns the segments from that index
/// on that do not have to be read.
///
/// # Errors
/// The same errors as opening the log.
pub(super) fn scan<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    segments: &[Segment],
    groups: &[GroupId],
    reached: Lsn,
    checkpoint: Option<LogPosition>,
    indexed: impl Fn(usize) -> Result<Vec<SkippedSegment>, OpenError>,
) -> Result<ScannedLog, OpenError> {
    let heads = read_heads(disk, directory, segments)?;
    let mut not_before = first_segment(&heads);
    let (from, known, mut walk, stop) = loop {
        let mut known = indexed(not_before)?;
        let indexed: Vec<IndexedSegment> = known.iter().map(|known| known.indexed).collect();
        let from = walk_from(segments, &heads, &indexed, checkpoint, not_before)?;
        let begin = segments[from.0].base;
        known.retain(|known| known.indexed.segment.base >= begin);
        let walked = known.split_off((from.1 - from.0).min(known.len()));
        let mut index = initial_index(&heads, from.0, &known);
        // Segments before `begin` may still exist if the process died before removing them.
        index.set_log_start(begin);
        let mut walk = LogWalk::new(directory, (disk, segments), &heads, from, reached, groups, index);
        match walk.run() {
            Err(_) if walk.has_invalid_start() && can_skip(&heads, from.0, checkpoint) => not_before = from.0 + 1,
            stop => break (from, (known, walked), walk, stop?),
        }
    };
    let segment = segments[stop.at];
    if stop == (LogEnd { at: from.1, offset: 0 }) {
        // A segment gets its final name only after its head record is durable, so this is not a torn write. Treating it
        // as one would wipe the whole log, for example if the directory id is wrong.
        return Err(untrusted(segment, 0, "the log's first record is unreadable"));
    }
    let leftover = walk.take_leftover(&stop)?;
    let end = Lsn(segment.base.0 + stop.offset);
    if end < reached {
        let text = format!("the log ends at position {end}, but previously reached {reached}");
        return Err(untrusted(segment, stop.offset, text));
    }
    let (batch, last_kind, mut report, index) = walk.finish();
    report.segments = segments.len();
    report.cut_bytes = leftover.cut_bytes;
    report.cut_at = (leftover.cut_bytes > 0).then(|| (segment.file(), stop.offset));
    let (skipped, walked) = known;
    Ok(ScannedLog {
        first: from.0,
        skipped,
        walked,
        stop,
        end,
        leftover,
        tails: walk.tails,
        starts: walk.starts,
        index,
        synced: walk.synced,
        batch,
        last_kind,
        report,
    })
}

/// Returns whether the log lacks the checkpoint's last entry `at`, either because the log ends earlier or because it
/// has a different entry at that index.
pub(super) fn is_behind(tails: &BTreeMap<GroupId, GroupTail>, at: LogPosition) -> bool {
    let Some(tail) = tails.get(&GroupId::ROOT) else {
        return at.index > LogIndex(0);
    };
    let same = tail.holes.contains_key(&at.index) || tail.term_of(at.index).unwrap_or_default() == at.term;
    at.index > tail.last.index || (at.index >= tail.base.index && !same)
}

/// Builds the initial entry index, which contains the start of the log and the entries of the `skipped` segments.
fn initial_index(heads: &[Option<SegmentHead>], first: usize, skipped: &[SkippedSegment]) -> EntryIndex {
    let mut index = EntryIndex::default();
    if let Some(Some(head)) = heads.get(first) {
        head.groups.iter().for_each(|group| index.restart(group.group, group.last.index));
    }
    skipped.iter().for_each(|known| known.add_to(&mut index));
    index
}
