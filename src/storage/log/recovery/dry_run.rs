//! Reports what recovery would find, without modifying anything. A dry run performs the same scan as recovery, but
//! reads the whole log and repairs nothing.

use super::report::{OpenError, RecoveryReport, in_file, missing};
use super::scan::{is_behind, scan, segments_of};
use crate::consensus::message::LogPosition;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::SharedIndex;
use crate::storage::log::reader::LogReader;
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::storage::log::{HardState, Recovered};
use crate::types::{DirectoryId, GroupId, Lsn};

/// What the server would find at startup.
#[derive(Clone, Debug)]
pub struct DryRun {
    /// The start of the log. Earlier segments are obsolete.
    pub begin: Lsn,
    pub end: Lsn,
    pub groups: Vec<(GroupId, Recovered)>,
    pub report: RecoveryReport,
    /// Whether the log ends before the checkpoint. If so, recovery would restart the log from the checkpoint.
    pub behind: bool,
}

/// Lists the segments of a log in ascending order.
///
/// # Errors
/// Returns any disk error, or `Untrusted` if segments overlap.
pub fn segments<D: Disk>(disk: &D) -> Result<Vec<Segment>, OpenError> {
    segments_of(disk, &disk.list(DIR_NAME).map_err(in_file(DIR_NAME))?)
}

/// Scans the log of a data directory. `reached` and `checkpoint` are as in [`LogOptions`](super::LogOptions).
///
/// # Errors
/// The [`OpenError`] that opening the log would return.
pub fn dry_run<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    reached: Lsn,
    checkpoint: Option<LogPosition>,
) -> Result<DryRun, OpenError> {
    open_read_only(disk, directory, reached, checkpoint, 0).map(|(examined, _)| examined)
}

/// Like [`dry_run`], but also returns a reader for the entries that were found. Ignores the first `skipped` segments.
pub(crate) fn open_read_only<D: Disk>(
    disk: &D,
    directory: DirectoryId,
    reached: Lsn,
    checkpoint: Option<LogPosition>,
    skipped: usize,
) -> Result<(DryRun, LogReader<D>), OpenError> {
    let segments: Vec<Segment> = segments(disk)?.into_iter().skip(skipped).collect();
    if segments.is_empty() {
        return Err(missing(Lsn(0)));
    }
    // Startup skips segments that have index files, but a dry run reads everything.
    let skip_nothing = |_| Ok(Vec::new());
    let scanned = scan(disk, directory, &segments, &[GroupId::ROOT], reached, checkpoint, skip_nothing)?;
    let recovered = scanned.tails.iter().map(|(&group, tail)| (group, tail.recovered()));
    let examined = DryRun {
        begin: segments[scanned.first].base,
        end: scanned.end,
        groups: recovered.collect(),
        report: scanned.report,
        behind: checkpoint.is_some_and(|at| is_behind(&scanned.tails, at)),
    };
    let mut index = scanned.index;
    segments.iter().for_each(|&segment| index.put_segment(segment));
    Ok((examined, LogReader::new(disk.clone(), directory, SharedIndex::new(index))))
}

impl DryRun {
    #[must_use]
    pub fn state(&self, group: GroupId) -> Option<HardState> {
        let found = self.groups.iter().find(|(other, _)| *other == group);
        found.map(|(_, recovered)| recovered.state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::segment::file_name;
    use crate::storage::log::tests::{DIRECTORY, SEGMENT, TestLog};

    #[test]
    fn dry_run_matches_recovery_and_writes_nothing() {
        let mut fixture = TestLog::new();
        while fixture.log.end().0 < 2 * SEGMENT + 500 {
            fixture.post(&[&"x".repeat(3000), "short"]);
        }
        let last =
            fixture.log.index().read().find(GroupId::ROOT, crate::types::LogIndex(fixture.model.last())).unwrap();
        let base = last.0 / SEGMENT * SEGMENT;
        for damage in [None, Some((0, 3000)), Some((base, last.0 - base + 65)), Some((0, 5))] {
            let disk = fixture.disk.copy();
            if let Some((base, offset)) = damage {
                disk.flip_bit(&file_name(Lsn(base)), offset, 1);
            }
            let before = disk.bytes_written();
            let examined = dry_run(&disk, DIRECTORY, Lsn(0), None);
            assert_eq!(disk.bytes_written(), before);
            match (examined, crate::storage::log::tests::try_open(&disk)) {
                (Ok(examined), Ok(opened)) => {
                    assert_eq!(examined.groups, opened.groups, "{damage:?}");
                    assert_eq!(examined.report.damaged, opened.report.damaged);
                    assert_eq!(examined.report.cut_at, opened.report.cut_at);
                    assert_eq!(examined.report.damages > 0, damage.is_some_and(|(base, _)| base == 0), "{damage:?}");
                }
                (Err(ours), Err(theirs)) => assert_eq!(ours.to_string(), theirs.to_string()),
                other => panic!("{damage:?}: {other:?}"),
            }
        }
    }
}
