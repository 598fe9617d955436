//! Retention of checkpoints and segments. A server that is far behind receives the oldest checkpoint and every entry
//! after it, so the two are removed together: first unneeded checkpoints, then the segments that the oldest remaining
//! checkpoint covers.

use std::io;

use super::worker::MaintenanceWorker;
use super::{RetainedCheckpoint, RetentionStatus};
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
        // Copy what is needed and release the lock, which blocks the writer.
        let (segments, indexed, open, first) = {
            let index = self.shared.read();
            let segments = index.segments();
            let open = segments.iter().find(|segment| index.indexed_segment(**segment).is_none());
            let open = open.map(|segment| segment.base);
            let indexed = index.indexed_after(GroupId::ROOT, LogIndex(0));
            (segments, indexed, open, index.first(GroupId::ROOT))
        };
        let end = segments.last().map_or(Lsn(0), |segment| segment.end());
        // Measure from the segment that holds the entry after a checkpoint to the end of the log.
        let bytes_after = |at: LogIndex| {
            let next = indexed.partition_point(|indexed| indexed.last <= at);
            let from = indexed.get(next).map(|indexed| indexed.segment.base).or(open);
            end.0 - from.unwrap_or(end).0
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
    /// be corrupt, and a trimmed log is useless without a checkpoint. If there are not two that old, for example
    /// because this server received its state from another, nothing is removed yet.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn trim(&mut self, index: LogIndex) -> io::Result<()> {
        let at: Vec<LogIndex> = self.checkpoints.list().iter().map(|info| info.id.at.index).collect();
        let Some(base) = at.iter().copied().rev().filter(|&at| at <= index).nth(1) else {
            return Ok(());
        };
        for older in at.into_iter().filter(|&at| at < base) {
            self.checkpoints.remove(older)?;
        }
        let before = self.log_start(base)?;
        remove_segments(&self.disk, &self.shared, before)?;
        self.report_retention_status();
        Ok(())
    }

    /// Returns where the log can start if entries up to `base` are not needed: the last eligible segment whose head
    /// record correctly names the entry before it. After a leader change, a head record may name an entry that was
    /// later overwritten.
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

    /// Removes the segments from before a log restart. This is urgent, because they may fill the whole retention budget
    /// and the new log is about to need as much again. Returns whether any were removed.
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

    /// Thins out the checkpoints evenly, so that retention advances in small steps and a corrupt checkpoint has a
    /// nearby predecessor.
    ///
    /// # Errors
    /// Returns any disk error.
    pub(super) fn thin_checkpoints(&mut self) -> io::Result<()> {
        let log_bytes = self.shared.read().segments().iter().map(|segment| segment.size).sum();
        loop {
            let list = self.checkpoints.list().iter();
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

/// Returns the base of the first segment with an entry after `base`, or else of the last segment. Segments without
/// index files can be removed too, since a lost index file cannot be rebuilt without a checkpoint that old.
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

    /// Returns the peak log length relative to the retention target, with `parts` checkpoints per retention period.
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
