//! Retention of checkpoints and segments. A server that is far behind is sent the oldest checkpoint and every entry
//! after it, so checkpoints and segments must be removed together. The unneeded checkpoints are removed first, followed
//! by the segments that the oldest remaining checkpoint covers.

use std::io;

use super::worker::MaintenanceWorker;
use super::{RetainedCheckpoint, RetentionStatus};
use crate::chat::cluster::retention::RetentionState;
use crate::limits;
use crate::storage::log::disk::Disk;
use crate::storage::log::index::entries::EntryIndex;
use crate::storage::log::recovery::OpenError;
use crate::storage::log::recovery::starting_point::last_before;
use crate::storage::log::segment::Segment;
use crate::storage::log::segment_removal::remove_segments;
use crate::types::{GroupId, LogIndex, Lsn};

impl<D: Disk> MaintenanceWorker<D> {
    pub(super) fn retention_status(&self) -> RetentionStatus {
        // Copy what is needed and release the lock quickly, because holding it blocks the log writer.
        let (segments, end, first) = {
            let (index, root) = (self.shared.read(), GroupId::ROOT);
            let segments = index.segments();
            let end = index.find(root, index.last(root)).or(segments.last().map(|open| open.base)).unwrap_or(Lsn(0));
            (Vec::from_iter(segments.into_iter().map(|it| (index.last_in(root, it), it.end()))), end, index.first(root))
        };
        // The configured size is a minimum, so neither the checkpoint's own segment nor preallocated space counts.
        let bytes_after = |at: LogIndex| {
            segments.iter().find(|(last, _)| *last >= at).map_or(0, |(_, from)| end.0.saturating_sub(from.0))
        };
        let checkpoints = self.checkpoints.list().iter().map(|info| RetainedCheckpoint {
            index: info.id.at.index,
            age_ms: info.age_ms,
            bytes_after: bytes_after(info.id.at.index),
        });
        let checkpoints = checkpoints.collect();
        RetentionStatus { marks: checkpoints, first }
    }

    /// Keeps the last two checkpoints at or before `index` and removes everything older. Two are kept because one may
    /// be corrupt, and a trimmed log is useless without a checkpoint. No entry is removed if fewer than two such
    /// checkpoints exist, for example because this server recently received its state from another server.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn trim(&mut self, index: LogIndex) -> io::Result<()> {
        let trimmed = self.checkpoints.list().iter().map(|info| info.id.at.index).filter(|&at| at <= index);
        let base = trimmed.rev().nth(1);
        match base {
            Some(base) => self.remove_before_checkpoint(base),
            // A crash during an erasure may have left the indexes of a removed segment.
            None => remove_segments(&self.disk, &self.shared, Lsn(0)).map(drop),
        }
    }

    /// Removes the checkpoints before `base`, and the segments that the one at `base` covers.
    pub(super) fn remove_before_checkpoint(&mut self, base: LogIndex) -> io::Result<()> {
        while let Some(older) = self.checkpoints.list().first().map(|info| info.id.at.index).filter(|&at| at < base) {
            self.checkpoints.remove(older)?;
        }
        let before = self.log_start(base)?;
        remove_segments(&self.disk, &self.shared, before)?;
        self.report_retention_status();
        Ok(())
    }

    /// Returns the latest position at which the log can start if entries up to `base` are no longer needed. The log can
    /// start at a segment only if the segment's head record correctly identifies the preceding entry. That is not
    /// always the case: after a leader change, the entry named in a head record may have been overwritten.
    fn log_start(&self, base: LogIndex) -> io::Result<Lsn> {
        let index = self.shared.read();
        let (held, segments) = (first_needed_segment(&index, base), index.segments());
        let pairs = segments.windows(2).filter(|pair| pair[1].base <= held);
        let last = |segment| index.last_in(GroupId::ROOT, segment);
        let pairs: Vec<_> = pairs.map(|pair| (last(pair[0]), pair[1])).collect();
        drop(index);
        for (last, segment) in pairs.into_iter().rev() {
            match last_before(&self.disk, self.directory, segment) {
                Ok(named) if named == Some(last) => return Ok(segment.base),
                Err(OpenError::Io { error, .. }) => return Err(error),
                // The log cannot start here unless the head record is readable and correct.
                _ => {}
            }
        }
        Ok(Lsn(0))
    }

    /// Removes the segments that became obsolete when the log was reset to continue from a received checkpoint. This is
    /// urgent: the old segments may use up the whole retention budget, and the new log will soon need the same amount
    /// of space. Returns whether any segments were removed.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn remove_obsolete(&mut self) -> io::Result<bool> {
        let before = self.shared.read().obsolete_before();
        let Some(before) = before else {
            return Ok(false);
        };
        let removed = remove_segments(&self.disk, &self.shared, before)?;
        self.report_retention_status();
        Ok(removed > 0)
    }

    /// Removes surplus checkpoints while keeping the rest evenly spaced. Even spacing lets the log be trimmed in small
    /// steps, and provides a nearby fallback if a checkpoint is corrupt. Those at boundaries stay until they are trimmed.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn thin_checkpoints(&mut self, retention: &RetentionState) -> io::Result<()> {
        let log_bytes = self.shared.read().segments().iter().map(|segment| segment.size).sum();
        loop {
            let list = self.checkpoints.list().iter().filter(|info| !retention.is_boundary(info.id.at.index));
            let sizes: Vec<(LogIndex, u64)> = list.map(|info| (info.id.at.index, info.id.bytes)).collect();
            let Some(index) = surplus(&sizes, log_bytes) else {
                return Ok(());
            };
            self.checkpoints.remove(index)?;
        }
    }
}

/// Returns the checkpoint to remove if there are too many: the one whose neighbors are closest together, but never the
/// oldest or the newest.
fn surplus(checkpoints: &[(LogIndex, u64)], log_bytes: u64) -> Option<LogIndex> {
    let bytes: u64 = checkpoints.iter().map(|(_, bytes)| bytes).sum();
    let are_small = bytes <= log_bytes / limits::CHECKPOINTS_LOG_DIVISOR;
    let limit = if are_small { limits::CHECKPOINTS_RETAINED_MAX } else { limits::CHECKPOINTS_RETAINED_MIN };
    let gap = |three: &&[(LogIndex, u64)]| three[2].0.0 - three[0].0.0;
    let three = checkpoints.windows(3).min_by_key(gap)?;
    (checkpoints.len() > limit).then_some(three[1].0)
}

/// Returns the start position of the first segment that holds an entry after `base`, or of the last segment if there is
/// none. Earlier segments may be removed even if they have no index file, because rebuilding that file would require a
/// checkpoint older than `base`.
fn first_needed_segment(index: &EntryIndex, base: LogIndex) -> Lsn {
    let segments = index.segments();
    let holds = |segment: &&Segment| index.last_in(GroupId::ROOT, **segment) > base;
    let Some((last, full)) = segments.split_last() else {
        return Lsn(0);
    };
    full.iter().find(holds).unwrap_or(last).base
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates retention with `parts` checkpoints per retention period. Returns the peak log length as a multiple of
    /// the retention target.
    fn longest(parts: u64, checkpoint_bytes: u64) -> f64 {
        let (mut kept, mut first, mut longest) = (Vec::new(), 0, 0);
        for end in 1..=6 * parts {
            kept.push((LogIndex(end), checkpoint_bytes));
            while let Some(index) = surplus(&kept, (end - first) * 1000) {
                kept.retain(|&(at, _)| at != index);
            }
            let old = kept.iter().filter(|(at, _)| end - at.0 >= parts);
            if let Some(&(base, _)) = old.rev().nth(1) {
                kept.retain(|&(at, _)| at >= base);
                first = base.0;
            }
            longest = longest.max(end - first);
        }
        longest as f64 / parts as f64
    }

    #[test]
    fn retains_little_more_than_the_target() {
        for parts in [20, 50, 300, 1000] {
            let (small, large) = (longest(parts, 1), longest(parts, 1000));
            assert!(small <= 1.1, "{small} of {parts} parts");
            assert!(large <= 1.6, "{large} of {parts} parts with large checkpoints");
        }
    }
}
