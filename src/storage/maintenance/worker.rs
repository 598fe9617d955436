//! The maintenance worker. It works in small steps, so that a request for a checkpoint chunk does not wait for a
//! checkpoint build, and so that the simulator can interleave other events.

use std::collections::VecDeque;
use std::io;

use super::progress::{Build, BuildError, Erasure, HistoryIndexProgress, ScrubProgress, SearchIndexProgress};
use super::{MaintenanceJob, MaintenanceReport, RetentionStatus};
use crate::limits;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::checkpoint::{CheckpointInfo, Checkpoints, file_name};
use crate::storage::log::data_loss::DataLoss;
use crate::storage::log::disk::{Disk, Space, is_full};
use crate::storage::log::index::entries::{IndexedSegment, SharedIndex};
use crate::storage::log::index::file::rewrite_index_file;
use crate::storage::log::reader::LogReader;
use crate::storage::log::segment::Segment;
use crate::types::{DirectoryId, LogIndex, LogLevel, Span};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MaintenanceStep {
    /// There is more work to do.
    More,
    /// Sleep for this long, or until a job arrives.
    Rest(Span),
}

/// The maintenance worker for one log.
#[derive(Debug)]
pub struct MaintenanceWorker<D: Disk> {
    pub(super) disk: D,
    pub(super) directory: DirectoryId,
    pub(super) shared: SharedIndex,
    pub(super) reader: LogReader<D>,
    pub(super) checkpoints: Checkpoints<D>,
    jobs: VecDeque<MaintenanceJob>,
    pub(super) build: Option<Build>,
    pub(super) erasure: Option<Erasure>,
    pub(super) scrub_progress: ScrubProgress<D>,
    pub(super) search_indexing: SearchIndexProgress,
    pub(super) history_indexing: HistoryIndexProgress,
    /// Whether the last rewrite of an index file failed because the disk is full. If so, the worker sleeps before
    /// retrying.
    is_full: bool,
    /// Whether the worker is currently sleeping because the disk is full.
    backing_off: bool,
    /// Entries up to this one may be removed.
    pub(super) trimmed: LogIndex,
    /// Segments whose index file could not be rebuilt, each with the value of the entry index's change counter at the
    /// time of the failure. A rebuild is retried after an entry has been repaired or after a delay.
    pub(super) failed_rebuilds: Vec<(Segment, u64)>,
    /// The total time slept since an index file rebuild last failed.
    pub(super) slept: Span,
    reports: VecDeque<MaintenanceReport>,
    /// The last reported retention status.
    reported_status: Option<RetentionStatus>,
    /// The last reported disk space.
    space: Option<Space>,
}

impl<D: Disk> MaintenanceWorker<D> {
    /// Creates a worker. `reader` must be a dedicated reader from [`LogReader::fork`].
    pub fn new(
        disk: D,
        directory: DirectoryId,
        shared: SharedIndex,
        reader: LogReader<D>,
        checkpoints: Checkpoints<D>,
    ) -> MaintenanceWorker<D> {
        MaintenanceWorker {
            scrub_progress: ScrubProgress::new(),
            disk,
            directory,
            shared,
            reader,
            checkpoints,
            jobs: VecDeque::new(),
            build: None,
            erasure: None,
            search_indexing: SearchIndexProgress::default(),
            history_indexing: HistoryIndexProgress::default(),
            is_full: false,
            backing_off: false,
            trimmed: LogIndex(0),
            failed_rebuilds: Vec::new(),
            slept: Span(0),
            reports: VecDeque::new(),
            reported_status: None,
            space: None,
        }
    }

    pub fn submit(&mut self, job: MaintenanceJob) {
        self.jobs.push_back(job);
    }

    /// Returns the next pending report.
    pub fn next_report(&mut self) -> Option<MaintenanceReport> {
        self.reports.pop_front()
    }

    /// Reports the free space if it has changed.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn check_space(&mut self) -> io::Result<()> {
        let space = self.disk.space()?;
        if self.space != Some(space) {
            self.space = Some(space);
            self.report(MaintenanceReport::Space(space));
        }
        Ok(())
    }

    /// Fails if the newest checkpoint was deleted. The next start would need it for the entries that the log has dropped.
    pub(super) fn check_checkpoint(&self) -> io::Result<()> {
        let Some(newest) = self.checkpoints.list().iter().map(|info| info.id.at.index).max() else { return Ok(()) };
        match self.disk.stamp(&file_name(newest)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Err(DataLoss::OtherFile.error(&file_name(newest), "was deleted or renamed"))
            }
            _ => Ok(()),
        }
    }

    /// Runs one step. Queued jobs have the highest priority, followed by an erasure and a build. Amendment indexes take
    /// turns with a checkpoint. When there is nothing else to do, the step advances the other indexes and the scrub.
    ///
    /// # Errors
    /// Returns any disk error, after which the worker must not be stepped again.
    pub fn step(&mut self) -> io::Result<MaintenanceStep> {
        self.backing_off = false;
        if self.reported_status.is_none() {
            self.report_retention_status();
        }
        if let Some(job) = self.jobs.pop_front() {
            match self.run_job(job) {
                // Drop the job. The node retries if it gets no response.
                Err(error) if is_full(&error) => self.report_disk_full(&error),
                other => other?,
            }
            return Ok(MaintenanceStep::More);
        }
        if self.remove_obsolete()? || self.step_erasure()? {
            return Ok(MaintenanceStep::More);
        }
        if let Some(mut build) = self.build.take() {
            if build.step(self)? {
                self.report_retention_status();
            } else {
                self.build = Some(build);
            }
            // Under load, one checkpoint follows another, while the log reader holds the links of new segments in memory.
            if self.build.as_ref().is_some_and(|it| it.checkpoint_at().is_some()) && self.next_lost_index().is_none() {
                self.build_history_indexes()?;
            }
            return Ok(MaintenanceStep::More);
        }
        if std::mem::take(&mut self.is_full) {
            self.backing_off = true;
            return Ok(MaintenanceStep::Rest(limits::SCRUB_DELAY_MAX));
        }
        if self.rewrite_stale_index()? {
            return Ok(MaintenanceStep::More);
        }
        if self.slept >= limits::SCRUB_DELAY_MAX {
            self.failed_rebuilds.clear();
        }
        if let Some(indexed) = self.next_lost_index() {
            self.build = Some(Build::index(indexed));
            return Ok(MaintenanceStep::More);
        }
        if self.build_history_indexes()? {
            return Ok(MaintenanceStep::More);
        }
        let is_indexing = self.build_search_index()?;
        let pause = match self.scrub() {
            // The next scrub will find the same problem again.
            Err(error) if is_full(&error) => {
                self.report_disk_full(&error);
                limits::SCRUB_DELAY_MAX
            }
            other => other?,
        };
        let pause = if is_indexing { pause.min(limits::SEARCH_INDEX_STEP_DELAY) } else { pause };
        self.slept = Span(self.slept.0.saturating_add(pause.0));
        self.history_indexing.sleep(pause);
        Ok(MaintenanceStep::Rest(pause))
    }

    /// Returns whether the worker should wake up early. This is the case if a reader is waiting for a corrupt index
    /// file to be rebuilt, or if there are obsolete segments to remove.
    #[must_use]
    pub fn has_urgent_work(&self) -> bool {
        !self.backing_off
            && (self.shared.read().obsolete_before().is_some()
                || self.next_lost_index().is_some()
                || self.is_history_plan_outdated())
    }

    fn run_job(&mut self, job: MaintenanceJob) -> io::Result<()> {
        match job {
            MaintenanceJob::Make { index, digest } => self.build = Some(Build::checkpoint(index, digest)),
            MaintenanceJob::Trim { index } => {
                self.trimmed = self.trimmed.max(index);
                self.trim(index)?;
            }
            MaintenanceJob::Store { id, offset, bytes } => self.store(id, offset, &bytes)?,
            MaintenanceJob::Begun { index, taken } => self.finish_install(index, taken)?,
            MaintenanceJob::Read { token, id, offset } => self.read_chunk(token, id, offset)?,
            MaintenanceJob::Survey(query) => self.survey(query)?,
            MaintenanceJob::Erase { index, is_dry_run } => {
                // The rebuild of an index file starts again afterwards, if its segment still exists.
                self.build.take_if(|build| build.checkpoint_at().is_none());
                // Since the dry run, a trim may have removed all checkpoints before `index`.
                let last = index.min(self.trimmed).max(self.unneeded());
                self.erasure = Some(Erasure { last, is_dry_run, replay: None });
            }
        }
        Ok(())
    }

    /// Rewrites one index file that does not yet list the new positions of repaired entries. Returns whether there was
    /// such a file.
    fn rewrite_stale_index(&mut self) -> io::Result<bool> {
        let Some(indexed) = self.shared.read().stale().first().copied() else {
            return Ok(false);
        };
        match rewrite_index_file(&self.disk, self.directory, &self.shared, indexed).map_err(BuildError::from) {
            Ok(()) => Ok(true),
            // The old file is unchanged. Retry after sleeping.
            Err(BuildError::Io(error)) if is_full(&error) => {
                self.is_full = true;
                Ok(true)
            }
            Err(BuildError::Io(error)) => Err(error),
            // The old file is corrupt, so rebuild it from the log.
            Err(BuildError::Unavailable(_)) => {
                self.shared.mark_index_lost(indexed.segment);
                Ok(false)
            }
        }
    }

    /// Returns a segment whose index file must be rebuilt. A segment whose rebuild failed is skipped if the entry index
    /// has not changed since the failure.
    fn next_lost_index(&self) -> Option<IndexedSegment> {
        let (lost, changes) = (self.shared.lost_indexes(), self.shared.read().changes());
        let mut known = lost
            .into_iter()
            .filter(|&segment| !self.failed_rebuilds.contains(&(segment, changes)))
            .filter_map(|segment| self.shared.read().indexed_segment(segment));
        known.find(IndexedSegment::has_entries)
    }

    /// Quarantines an unreadable checkpoint and reports it.
    pub(super) fn quarantine_checkpoint(&mut self, info: &CheckpointInfo, error: FileError) -> io::Result<()> {
        if let FileError::Io { file, error } = error {
            if error.kind() == io::ErrorKind::NotFound {
                return Err(DataLoss::OtherFile.error(&file, "was deleted or renamed"));
            }
            return Err(io::Error::new(error.kind(), format!("{file}: {error}")));
        }
        let path = self.checkpoints.quarantine(&file_name(info.id.at.index))?;
        self.report(MaintenanceReport::Said {
            level: LogLevel::Error,
            text: format!("{CORRUPTION_PREFIX} {error}; moved the file to {path}"),
        });
        self.report_retention_status();
        Ok(())
    }

    fn report_disk_full(&mut self, error: &io::Error) {
        self.report(MaintenanceReport::Said { level: LogLevel::Warn, text: error.to_string() });
    }

    pub(super) fn report(&mut self, report: MaintenanceReport) {
        self.reports.push_back(report);
    }

    /// Reports the retention status if it has changed.
    pub(super) fn report_retention_status(&mut self) {
        let status = self.retention_status();
        if self.reported_status.as_ref() != Some(&status) {
            self.report(MaintenanceReport::Holdings(status.clone()));
            self.reported_status = Some(status);
        }
    }
}
