//! The maintenance worker. It works in small steps, so that a request for a checkpoint chunk does not wait for a
//! checkpoint build, and so that the simulator can interleave other events.

use std::collections::VecDeque;
use std::io;

use super::progress::{Build, ScrubProgress, Wording};
use super::{Holdings, KeepJob, Kept};
use crate::limits;
use crate::log::CORRUPTION_PREFIX;
use crate::log::checked_file::FileError;
use crate::log::checkpoint::{CheckpointInfo, Checkpoints, file_name};
use crate::log::disk::{Disk, Space, is_full};
use crate::log::index::entries::{IndexedSegment, SharedIndex};
use crate::log::index::file::renew;
use crate::log::reader::LogReader;
use crate::log::segment::Segment;
use crate::types::{DirectoryId, Level, LogIndex, Span};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum KeeperStep {
    /// There is more work to do.
    More,
    /// Sleep for this long, or until a job arrives.
    Rest(Span),
}

/// The maintenance worker for one log.
#[derive(Debug)]
pub struct Keeper<D: Disk> {
    pub(super) disk: D,
    pub(super) directory: DirectoryId,
    pub(super) shared: SharedIndex,
    pub(super) reader: LogReader<D>,
    pub(super) checkpoints: Checkpoints<D>,
    jobs: VecDeque<KeepJob>,
    pub(super) making: Option<Build>,
    pub(super) scrubbing: ScrubProgress<D>,
    pub(super) wording: Wording,
    /// Whether rewriting an index file hit a full disk, so the worker should sleep before retrying.
    is_full: bool,
    /// Whether the current sleep is such a backoff.
    gave_up: bool,
    /// Entries up to this one may be removed.
    pub(super) trimmed: LogIndex,
    /// Segments whose index file could not be rebuilt, with the index change counter at that time. They are retried
    /// after a fill or a delay.
    pub(super) passed: Vec<(Segment, u64)>,
    /// The time slept since the last such failure.
    pub(super) rested: Span,
    answers: VecDeque<Kept>,
    /// The last reported retention status.
    told: Option<Holdings>,
    /// The last reported disk space.
    space: Option<Space>,
}

impl<D: Disk> Keeper<D> {
    /// Creates a worker. `reader` must be a dedicated reader from [`LogReader::another`].
    pub fn new(
        disk: D,
        directory: DirectoryId,
        shared: SharedIndex,
        reader: LogReader<D>,
        checkpoints: Checkpoints<D>,
    ) -> Keeper<D> {
        Keeper {
            scrubbing: ScrubProgress::new(),
            disk,
            directory,
            shared,
            reader,
            checkpoints,
            jobs: VecDeque::new(),
            making: None,
            wording: Wording::default(),
            is_full: false,
            gave_up: false,
            trimmed: LogIndex(0),
            passed: Vec::new(),
            rested: Span(0),
            answers: VecDeque::new(),
            told: None,
            space: None,
        }
    }

    pub fn take(&mut self, job: KeepJob) {
        self.jobs.push_back(job);
    }

    /// Returns the next pending report.
    pub fn answer(&mut self) -> Option<Kept> {
        self.answers.pop_front()
    }

    /// Reports the free space if it has changed.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn look_at_space(&mut self) -> io::Result<()> {
        let space = self.disk.space()?;
        if self.space != Some(space) {
            self.space = Some(space);
            self.say(Kept::Space(space));
        }
        Ok(())
    }

    /// Runs one step: a queued job if there is one, otherwise part of a build, otherwise part of a search index and of
    /// the scrub.
    ///
    /// # Errors
    /// Returns any disk error, after which the worker must not be stepped again.
    pub fn step(&mut self) -> io::Result<KeeperStep> {
        self.gave_up = false;
        if self.told.is_none() {
            self.tell_holdings();
        }
        if let Some(job) = self.jobs.pop_front() {
            match self.job(job) {
                // Drop the job. The node retries if it gets no response.
                Err(error) if is_full(&error) => self.say_full(&error),
                other => other?,
            }
            return Ok(KeeperStep::More);
        }
        if self.remove_void()? {
            return Ok(KeeperStep::More);
        }
        if let Some(mut making) = self.making.take() {
            if making.step(self)? {
                self.tell_holdings();
            } else {
                self.making = Some(making);
            }
            return Ok(KeeperStep::More);
        }
        if std::mem::take(&mut self.is_full) {
            self.gave_up = true;
            return Ok(KeeperStep::Rest(limits::SCRUB_REST_MAX));
        }
        if self.renew_index()? {
            return Ok(KeeperStep::More);
        }
        if self.rested >= limits::SCRUB_REST_MAX {
            self.passed.clear();
        }
        if let Some(indexed) = self.wrong_index() {
            self.making = Some(Build::index(indexed));
            return Ok(KeeperStep::More);
        }
        let is_listing = self.list_words()?;
        let rest = match self.scrub() {
            // The next scrub will find the same problem again.
            Err(error) if is_full(&error) => {
                self.say_full(&error);
                limits::SCRUB_REST_MAX
            }
            other => other?,
        };
        let rest = if is_listing { rest.min(limits::WORDS_REST) } else { rest };
        self.rested = Span(self.rested.0.saturating_add(rest.0));
        Ok(KeeperStep::Rest(rest))
    }

    /// Returns whether a sleep should end early, because a reader is waiting for a corrupt index file to be rebuilt or
    /// old segments became obsolete.
    #[must_use]
    pub fn is_wanted(&self) -> bool {
        !self.gave_up && (self.shared.read().void_before().is_some() || self.wrong_index().is_some())
    }

    fn job(&mut self, job: KeepJob) -> io::Result<()> {
        match job {
            KeepJob::Make { index, digest } => self.making = Some(Build::checkpoint(index, digest)),
            KeepJob::Trim { index } => {
                self.trimmed = self.trimmed.max(index);
                self.trim(index)?;
            }
            KeepJob::Store { id, offset, bytes } => self.store(id, offset, &bytes)?,
            KeepJob::Begun { index, taken } => self.begun(index, taken)?,
            KeepJob::Read { token, id, offset } => self.hand_out(token, id, offset)?,
        }
        Ok(())
    }

    /// Rewrites one index file that lacks fills. Returns whether there was one.
    fn renew_index(&mut self) -> io::Result<bool> {
        let Some(indexed) = self.shared.read().stale().first().copied() else {
            return Ok(false);
        };
        match renew(&self.disk, self.directory, &self.shared, indexed) {
            Ok(()) => Ok(true),
            // The old file is unchanged. Retry after sleeping.
            Err(FileError::Io { error, .. }) if is_full(&error) => {
                self.is_full = true;
                Ok(true)
            }
            Err(FileError::Io { file, error }) if error.kind() != io::ErrorKind::NotFound => {
                Err(io::Error::new(error.kind(), format!("{file}: {error}")))
            }
            // The old file is corrupt, so rebuild it from the log.
            Err(_) => {
                self.shared.lost_index(indexed.segment);
                Ok(false)
            }
        }
    }

    /// Returns a segment whose index file must be rebuilt, skipping failed ones that have not changed since.
    fn wrong_index(&self) -> Option<IndexedSegment> {
        let (lost, changes) = (self.shared.indexes_lost(), self.shared.read().changes());
        let mut known = lost
            .into_iter()
            .filter(|&segment| !self.passed.contains(&(segment, changes)))
            .filter_map(|segment| self.shared.read().indexed_segment(segment));
        known.find(IndexedSegment::has_entries)
    }

    /// Quarantines an unreadable checkpoint and reports it.
    pub(super) fn unreadable(&mut self, info: &CheckpointInfo, error: FileError) -> io::Result<()> {
        if let FileError::Io { file, error } = error {
            return Err(io::Error::new(error.kind(), format!("{file}: {error}")));
        }
        let place = self.checkpoints.set_aside(&file_name(info.id.at.index))?;
        self.say(Kept::Said {
            level: Level::Error,
            text: format!("{CORRUPTION_PREFIX} {error}; moved the file to {place}"),
        });
        self.tell_holdings();
        Ok(())
    }

    fn say_full(&mut self, error: &io::Error) {
        self.say(Kept::Said { level: Level::Warn, text: error.to_string() });
    }

    pub(super) fn say(&mut self, kept: Kept) {
        self.answers.push_back(kept);
    }

    /// Reports the retention status if it has changed.
    pub(super) fn tell_holdings(&mut self) {
        let holdings = self.holdings();
        if self.told.as_ref() != Some(&holdings) {
            self.say(Kept::Holdings(holdings.clone()));
            self.told = Some(holdings);
        }
    }
}
