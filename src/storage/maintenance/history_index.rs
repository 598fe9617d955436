//! Builds the amendment and author indexes that are missing: of new segments, after an upgrade, or after corruption.

use std::collections::BTreeSet;
use std::io;

use super::MaintenanceReport;
use super::progress::{AuthorReplay, BuildError};
use super::replay::Replay;
use super::worker::MaintenanceWorker;
use crate::chat::authors::AuthorLog;
use crate::limits;
use crate::storage::log::disk::{Disk, is_full};
use crate::storage::log::index::amendments;
use crate::storage::log::index::authors::AuthorFile;
use crate::storage::log::reader::LinkScan;
use crate::storage::log::segment::DIR_NAME;
use crate::types::{GroupId, LogIndex};

impl<D: Disk> MaintenanceWorker<D> {
    /// Runs one step, and returns whether there was any work. What fails is reported, and left until the next plan.
    /// An author index waits for the end of a build, because its replay would hold one more copy of the state.
    pub(super) fn build_history_indexes(&mut self) -> io::Result<bool> {
        if self.history_indexing.is_idle() {
            self.plan_history_indexes()?;
        }
        let has_work = !self.history_indexing.is_idle();
        let result = if !self.history_indexing.segments.is_empty() {
            self.index_amendments()
        } else if let Some(gap) = self.history_indexing.gaps.pop_if(|_| self.build.is_none()) {
            self.index_authors(gap)
        } else {
            Ok(())
        };
        let progress = &mut self.history_indexing;
        match result {
            Err(BuildError::Io(error)) if !is_full(&error) => return Err(error),
            Err(BuildError::Io(error)) => progress.failure = Some(error.to_string()),
            Err(BuildError::Unavailable(reason)) => progress.failure = Some(reason),
            Ok(()) => {}
        }
        if progress.is_idle() && progress.failure != progress.reported_failure {
            progress.reported_failure.clone_from(&progress.failure);
            self.report(MaintenanceReport::IndexFailure(self.history_indexing.failure.clone()));
        }
        Ok(has_work)
    }

    /// Returns whether a segment was indexed, an entry was repaired, or the reader has missed a file since the last plan.
    pub(super) fn is_history_plan_outdated(&self) -> bool {
        self.history_indexing.planned_at != Some(self.history_counters())
    }

    fn history_counters(&self) -> [u64; 3] {
        let index = self.shared.read();
        [index.generation(), index.changes(), index.rebuild_requests]
    }

    fn plan_history_indexes(&mut self) -> io::Result<()> {
        if !self.is_history_plan_outdated() {
            return Ok(());
        }
        self.history_indexing.planned_at = Some(self.history_counters());
        let filed = BTreeSet::from_iter(self.disk.list(DIR_NAME)?.iter().filter_map(|name| amendments::base_of(name)));
        let segments = self.shared.read().indexed_after(GroupId::ROOT, LogIndex(0));
        let missing = segments.into_iter().filter(|indexed| !filed.contains(&indexed.segment.base));
        let scan = |next: LogIndex| LinkScan { next: next.max(self.unneeded().next()), ..LinkScan::default() };
        self.history_indexing.segments = missing.map(|indexed| (indexed, scan(indexed.first))).collect();
        let files = AuthorFile::list(&self.disk)?;
        self.history_indexing.gaps = self.author_gaps(&files);
        let first = self.shared.read().first(GroupId::ROOT);
        let missed = self.shared.read().missed_author;
        let is_lost = missed >= first.max(self.trimmed.next())
            && !files.iter().chain(&self.history_indexing.gaps).any(|file| file.covers(missed));
        self.history_indexing.failure = is_lost.then(|| format!("no checkpoint allows replaying entry {missed}"));
        Ok(())
    }

    /// Returns the entries without an author index that can be replayed. The node has the authors after the newest
    /// checkpoint.
    fn author_gaps(&self, files: &[AuthorFile]) -> Vec<AuthorFile> {
        let first = self.shared.read().first(GroupId::ROOT);
        let checkpoints = self.checkpoints.list().iter().map(|info| info.id.at.index.next());
        let mut starts = [LogIndex(1)].into_iter().chain(checkpoints).filter(|start| *start >= first);
        let (Some(start), Some(end)) = (starts.next(), starts.next_back()) else { return Vec::new() };
        let (mut gaps, mut next) = (Vec::new(), start.max(self.trimmed.next()));
        for file in files.iter().copied().chain([AuthorFile { first: end, last: end }]) {
            let last = file.first.min(end).previous();
            gaps.extend((next <= last).then_some(AuthorFile { first: next, last }));
            next = next.max(file.last.next());
        }
        gaps
    }

    fn index_amendments(&mut self) -> Result<(), BuildError> {
        let Some((indexed, mut scan)) = self.history_indexing.segments.pop() else { return Ok(()) };
        if self.shared.read().indexed_segment(indexed.segment) != Some(indexed) {
            return Ok(());
        }
        if scan.next > indexed.last {
            amendments::write(&self.disk, self.directory, indexed, &scan.links.to_sorted())?;
        } else if self.reader.scan_links(indexed, &mut scan)? {
            self.history_indexing.segments.push((indexed, scan));
        } else {
            return Err(BuildError::Unavailable(format!("entry {} is unreadable", scan.next)));
        }
        Ok(())
    }

    fn index_authors(&mut self, gap: AuthorFile) -> Result<(), BuildError> {
        let AuthorReplay { mut replay, mut events } = match self.history_indexing.replay.take() {
            Some(progress) => progress,
            None => {
                AuthorReplay { replay: self.replay_before(gap.first.previous(), Some(LogIndex(u64::MAX)))?, events: 0 }
            }
        };
        let next = replay.at.index.next();
        if next == gap.first {
            (replay.authors, events) = (Some(AuthorLog::after(replay.at.index)), 0);
        }
        let last = if next < gap.first { gap.first.previous() } else { gap.last };
        for entry in self.entries(next, last, limits::READ_BYTES_MAX)? {
            replay.apply(&entry).map_err(|error| BuildError::Unavailable(error.text))?;
        }
        events += std::mem::take(&mut replay.pending).len();
        if replay.at.index == gap.last || events >= limits::AUTHOR_FILE_EVENTS {
            self.write_authors(&mut replay)?;
            events = 0;
        }
        if replay.at.index < gap.last {
            self.history_indexing.gaps.push(gap);
            self.history_indexing.replay = Some(AuthorReplay { replay, events });
        }
        Ok(())
    }

    /// Moves the authors that a replay has recorded to a file.
    pub(super) fn write_authors(&self, replay: &mut Replay) -> io::Result<()> {
        let Some(authors) = &mut replay.authors else { return Ok(()) };
        let file = AuthorFile { first: authors.start().next(), last: replay.at.index };
        file.write(&self.disk, self.directory, authors.rows())?;
        authors.forget_until(file.last);
        Ok(())
    }
}
