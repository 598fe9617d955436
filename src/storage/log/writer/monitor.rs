//! Detects that the log's files were deleted, renamed or replaced while the server runs. Writes and syncs to an open
//! file succeed even if the file no longer has a name, so without this check the server would acknowledge entries that
//! the next start cannot find.
//!
//! Inode numbers are compared only for files that are held open, because some file systems keep them stable only for
//! that long. Full segments only have to exist: they are immutable, and their checksums cover the directory id.

use std::io::{self, ErrorKind};

use crate::limits::SEGMENTS_CHECKED_PER_SYNC_MAX;
use crate::storage::log::data_loss::DataLoss;
use crate::storage::log::disk::{Disk, DiskFile, FileStamp};
use crate::storage::log::index::entries::SharedIndex;
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::types::Lsn;

const DELETED: &str = "was deleted or renamed";

/// The reason for a check, which determines how much work it may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::storage::log) enum FileCheck {
    /// An acknowledgment is waiting for the result.
    AfterSync,
    Periodic,
}

#[derive(Debug)]
pub(in crate::storage::log) struct FileMonitor<D: Disk> {
    disk: D,
    index: SharedIndex,
    /// Files other than segments without which the log cannot be opened.
    required: Vec<(&'static str, D::File)>,
    /// The log directory as it was before the last lookup of all segments.
    scanned: Option<FileStamp>,
    /// Whether that lookup was repeated. Timestamps are coarse, so a change right after it may not have moved the stamp.
    is_scan_confirmed: bool,
    /// The start of the latest write, and of the latest write before the last check.
    writes: [Lsn; 2],
}

impl<D: Disk> FileMonitor<D> {
    pub(in crate::storage::log) fn new(disk: D, index: SharedIndex, active: Segment) -> FileMonitor<D> {
        let writes = [active.base; 2];
        FileMonitor { disk, index, required: Vec::new(), scanned: None, is_scan_confirmed: false, writes }
    }

    pub(super) fn require(&mut self, name: &'static str) -> io::Result<()> {
        self.required.push((name, self.disk.open(name)?));
        Ok(())
    }

    /// Records that a record was written at `start`.
    pub(super) fn on_write(&mut self, start: Lsn) {
        self.writes[0] = start;
    }

    /// Fails with a [`DataLoss`] if the next start would not find everything that was written. Other I/O errors
    /// prove nothing, and are left to the reads and writes that run into them.
    pub(super) fn check(&mut self, active: Segment, file: &D::File, kind: FileCheck) -> io::Result<()> {
        let name = active.file();
        if let Some(change) = name_change(&self.disk, &name, file).or_else(|| self.rollback(active, file)) {
            return Err(DataLoss::ActiveSegment.error(&name, change));
        }
        for (name, file) in &self.required {
            name_change(&self.disk, name, file)
                .map_or(Ok(()), |change| Err(DataLoss::OtherFile.error(name, change)))?;
        }
        self.check_full_segments(kind)
    }

    /// Detects that the file was truncated or overwritten in place with an older copy, as `cp` does.
    fn rollback(&mut self, active: Segment, file: &D::File) -> Option<&'static str> {
        let is_erased = |offset: u64| {
            let mut header = [0; 16];
            match file.read_at(&mut header, offset) {
                Ok(()) => header == [0; 16],
                Err(error) => error.kind() == ErrorKind::UnexpectedEof,
            }
        };
        let mut offsets = self.writes.iter().filter_map(|start| start.0.checked_sub(active.base.0));
        if offsets.any(is_erased) {
            return Some("was truncated or overwritten");
        }
        self.writes[1] = self.writes[0];
        None
    }

    fn check_full_segments(&mut self, kind: FileCheck) -> io::Result<()> {
        let stamp = self.disk.dir_stamp(DIR_NAME).ok();
        let is_unchanged = stamp == self.scanned;
        if is_unchanged && (self.is_scan_confirmed || kind == FileCheck::AfterSync) {
            return Ok(());
        }
        let segments = self.index.read().segments();
        if kind == FileCheck::AfterSync && segments.len() > SEGMENTS_CHECKED_PER_SYNC_MAX {
            return Ok(());
        }
        // Retention removes a segment from the index before it removes the file, so ask the index last.
        let is_lost = |segment: &Segment| {
            self.disk.stamp(&segment.file()).is_err_and(|error| is_missing(&error))
                && self.index.read().has_segment(*segment)
        };
        if let Some(segment) = segments.into_iter().find(is_lost) {
            return Err(DataLoss::OtherFile.error(&segment.file(), DELETED));
        }
        (self.scanned, self.is_scan_confirmed) = (stamp, is_unchanged);
        Ok(())
    }
}

/// Describes what happened to an open file if `name` no longer refers to it.
pub(super) fn name_change<D: Disk>(disk: &D, name: &str, file: &D::File) -> Option<&'static str> {
    match disk.stamp(name) {
        Ok(named) => file.stamp().is_ok_and(|open| open.inode != named.inode).then_some("was replaced"),
        Err(error) => is_missing(&error).then_some(DELETED),
    }
}

fn is_missing(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::data_loss::LostFile;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::storage::log::disk::{RealDisk, write_zeros};
    use crate::storage::log::segment_removal::remove_segments;
    use crate::storage::log::tests::{LogModel, SEGMENT, TestLog};
    use crate::storage::log::writer::prewriter::PrewriteStep;
    use crate::util::rng::Rng;

    fn open<D: Disk>(disk: &D) -> TestLog<D> {
        disk.create("identity").unwrap();
        let mut fixture = TestLog::open(disk, LogModel::default());
        fixture.log.require_file("identity").unwrap();
        fixture
    }

    /// Runs a step of normal operation, which must never look like a loss.
    fn operate<D: Disk>(fixture: &mut TestLog<D>, rng: &mut Rng) {
        match rng.below(10) {
            0 => fixture.log.seal().unwrap(),
            1 => drop(fixture.log.prewriter().step().unwrap()),
            2 => {
                let before = Lsn(fixture.log.end().0.saturating_sub(2 * SEGMENT));
                remove_segments(&fixture.disk, &fixture.log.index(), before).unwrap();
            }
            _ => fixture.post(&[&"x".repeat(rng.between(1, 5000) as usize)]),
        }
        let kind = if rng.chance(50) { FileCheck::AfterSync } else { FileCheck::Periodic };
        fixture.log.check_files(kind).unwrap();
    }

    /// Interferes with the files as an operator might.
    fn interfere<D: Disk>(fixture: &TestLog<D>, fault: u64) {
        let (disk, active) = (&fixture.disk, fixture.log.segment());
        let replace = |name: &str| disk.create("copy").and_then(|_| disk.rename("copy", name));
        let done = match fault {
            0 => disk.remove(&active.file()),
            1 => disk.rename(&active.file(), "log/saved"),
            2 => replace(&active.file()),
            3 => disk.remove(&fixture.log.index().read().segments()[0].file()),
            4 => disk.rename_folder(DIR_NAME, "old"),
            5 => disk.remove("identity"),
            6 => replace("identity"),
            7 => disk.open(&active.file()).and_then(|file| file.set_size(0)),
            _ => disk.open(&active.file()).and_then(|file| write_zeros(&file, 0, active.size)),
        };
        done.unwrap();
    }

    fn assert_noticed<D: Disk>(disk: &D, seed: u64, kind: FileCheck) {
        let (mut fixture, mut rng) = (open(disk), Rng::new(seed));
        for _ in 0..rng.below(60) {
            operate(&mut fixture, &mut rng);
        }
        interfere(&fixture, seed % 9);
        let error = fixture.log.check_files(kind).expect_err(&format!("seed {seed}"));
        let is_other = match seed % 9 {
            3 => fixture.log.index().read().segments().len() > 1,
            fault => fault == 5 || fault == 6,
        };
        let expected = if is_other { DataLoss::OtherFile } else { DataLoss::ActiveSegment };
        assert_eq!(LostFile::of(&error).map(|lost| lost.kind), Some(expected), "seed {seed}: {error}");
    }

    #[test]
    fn any_interference_is_noticed_before_the_next_acknowledgment_but_normal_operation_is_not() {
        for seed in 0..270 {
            assert_noticed(&SimDisk::new(), seed, FileCheck::AfterSync);
        }
    }

    #[test]
    fn interference_is_noticed_on_a_real_file_system() {
        for seed in 0..9 {
            let dir = tempfile::tempdir().unwrap();
            assert_noticed(&RealDisk::new(dir.path()), seed, FileCheck::Periodic);
        }
    }

    #[test]
    fn a_deleted_preallocated_segment_is_created_again() {
        let mut fixture = open(&SimDisk::new());
        while fixture.log.prewriter().step().unwrap() != PrewriteStep::Idle {}
        fixture.disk.remove(&Segment { base: Lsn(SEGMENT), size: SEGMENT }.file()).unwrap();
        while fixture.log.end().0 < SEGMENT + 5000 {
            fixture.post(&[&"x".repeat(1000)]);
            fixture.log.check_files(FileCheck::AfterSync).unwrap();
        }
        let written = fixture.model.entries.len();
        assert_eq!(fixture.reopen().texts().len(), written);
    }
}
