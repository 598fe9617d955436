//! Erases the log up to any trimmed entry, for history that no boundaries divide.
//!
//! The log needs a checkpoint at that entry, for which the live state has no digest anymore. The replay therefore
//! continues to the next checkpoint, which was compared with the live state, and must arrive at the same digest.

use std::io;

use super::MaintenanceReport;
use super::progress::{BuildError, Erasure, ErasureReplay};
use super::replay::Replay;
use super::worker::MaintenanceWorker;
use crate::limits;
use crate::storage::log::checkpoint::create_spare;
use crate::storage::log::disk::{Disk, is_full};
use crate::storage::log::shortening::SegmentCut;
use crate::types::{GroupId, LogIndex};

fn unavailable(reason: &str) -> BuildError {
    BuildError::Unavailable(reason.to_owned())
}

impl<D: Disk> MaintenanceWorker<D> {
    /// Runs one step of the erasure in progress. Returns whether there was one.
    pub(super) fn step_erasure(&mut self) -> io::Result<bool> {
        let Some(mut erasure) = self.erasure.take() else { return Ok(false) };
        let result = match self.advance_erasure(&mut erasure) {
            Ok(false) => {
                self.erasure = Some(erasure);
                return Ok(true);
            }
            Ok(true) => Ok(()),
            Err(BuildError::Unavailable(reason)) => Err(reason),
            Err(BuildError::Io(error)) if is_full(&error) => Err(error.to_string()),
            Err(BuildError::Io(error)) => return Err(error),
        };
        self.report_retention_status();
        self.report(MaintenanceReport::Erased(result));
        Ok(true)
    }

    /// Returns whether the erasure is complete.
    fn advance_erasure(&mut self, erasure: &mut Erasure) -> Result<bool, BuildError> {
        let last = erasure.last;
        if self.is_erased(last) {
            return Ok(true);
        }
        let Some(ErasureReplay { replay, indexed, proof, base }) = &mut erasure.replay else {
            erasure.replay = Some(self.begin_erasure(last)?);
            return Ok(false);
        };
        replay.indexed_to(if base.is_some() { replay.at.index } else { replay.at.index.min(*indexed) });
        if replay.at.index == last {
            *base = Some(replay.clone());
        }
        if let Some(base) = base.as_ref().filter(|_| replay.at.index == proof.at.index) {
            if replay.state.digest() != proof.digest {
                return Err(unavailable("the state rebuilt from the log differs from the next checkpoint"));
            }
            if !erasure.is_dry_run {
                self.erase_through(base)?;
            }
            return Ok(true);
        }
        let end = if base.is_some() { proof.at.index } else { last };
        let entries = self.entries(replay.at.index.next(), end, limits::READ_BYTES_MAX)?;
        entries
            .iter()
            .try_for_each(|entry| replay.apply(entry))
            .map_err(|error| BuildError::Unavailable(error.text))?;
        Ok(false)
    }

    fn is_erased(&self, last: LogIndex) -> bool {
        self.shared.read().first(GroupId::ROOT) > last
    }

    fn begin_erasure(&mut self, last: LogIndex) -> Result<ErasureReplay, BuildError> {
        let (indexed, _) = self.find_cut(last)?;
        let proof = self.checkpoints.list().iter().map(|info| info.id).find(|id| id.at.index >= last);
        let proof = proof.ok_or_else(|| unavailable("no checkpoint covers them"))?;
        Ok(ErasureReplay { replay: self.replay_before(last, Some(indexed))?, indexed, proof, base: None })
    }

    /// Returns the last entry of the segments that can be removed whole, and the cut in the next one, if it needs one.
    fn find_cut(&self, last: LogIndex) -> Result<(LogIndex, Option<SegmentCut>), BuildError> {
        let holder = self.shared.read().indexed_after(GroupId::ROOT, last.previous()).first().copied();
        let holder = holder.ok_or_else(|| unavailable("their segment is still in use"))?;
        if holder.last == last {
            return Ok((last, None));
        }
        if self.disk.space()?.free < holder.segment.size.saturating_mul(limits::BOUNDARY_FREE_SEGMENTS_MIN) {
            return Err(unavailable("too little disk space to copy their segment"));
        }
        let cut = SegmentCut::before(&self.disk, self.directory, &self.shared, holder, last.next())?;
        Ok((holder.first.previous(), Some(cut)))
    }

    fn erase_through(&mut self, base: &Replay) -> Result<(), BuildError> {
        let (_, cut) = self.find_cut(base.at.index)?;
        self.store_checkpoint(base, false)?;
        create_spare(&self.disk, base.at.index)?;
        // An unfinished search index could contain words of the erased entries.
        (self.search_indexing.current, self.search_indexing.generation) = (None, None);
        self.remove_before_checkpoint(base.at.index)?;
        if let Some((cut, members)) = cut.zip(base.members.clone()) {
            cut.apply(&self.disk, &self.shared, (base.at, base.chain, members))?;
        }
        if self.is_erased(base.at.index) { Ok(()) } else { Err(unavailable("the log cannot start after them")) }
    }
}
