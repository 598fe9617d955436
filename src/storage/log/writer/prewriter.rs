//! Preallocates the next segment, so that the writer's syncs do not have to update file metadata. The work is done in
//! small steps to avoid delaying those syncs. The segment has a temporary name until it is complete. A background
//! thread runs the steps, and the writer runs any remaining steps itself when it needs the segment.
//!
//! Filling a segment with zeros doubles the bytes that the disk writes. That costs more than it saves while the writes are
//! large, so the thread then pauses, and the writer only reserves the space.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use super::monitor::name_change;
use crate::limits::{
    BOUNDARY_FREE_SEGMENTS_MIN, BULK_WRITE_BYTES, DISK_MARGIN_BYTES, DISK_RESERVED_BYTES, PREWRITE_STEP_BYTES,
    PREWRITE_SYNC_BYTES,
};
use crate::storage::log::disk::{Disk, DiskFile, is_full, reserve, sync_error};
use crate::storage::log::segment::{DIR_NAME, Segment, temporary_name};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PrewriteStep {
    /// There is nothing to do until the writer moves to the next segment.
    Idle,
    /// There is more to do. `behind` is true if the active segment is filling up faster than the next segment is being
    /// preallocated.
    More { behind: bool },
}

/// Preallocates the next segment. Clones share their state.
#[derive(Debug)]
pub struct Prewriter<D: Disk> {
    shared: Arc<Shared<D>>,
}

impl<D: Disk> Clone for Prewriter<D> {
    fn clone(&self) -> Self {
        Prewriter { shared: Arc::clone(&self.shared) }
    }
}

#[derive(Debug)]
struct Shared<D: Disk> {
    disk: D,
    state: Mutex<PrewriteState<D::File>>,
    wake: Condvar,
    /// The number of bytes used in the active segment.
    used: AtomicU64,
    /// The moving average of the size of a write, or 0 if the writer is idle.
    write_bytes: AtomicU64,
}

#[derive(Debug)]
struct PrewriteState<F> {
    requested: Option<Segment>,
    /// The unfinished file and the number of bytes written to it.
    in_progress: Option<(F, u64)>,
    /// The finished segment.
    ready: Option<F>,
    stopped: bool,
}

impl<D: Disk> Prewriter<D> {
    pub(in crate::storage::log) fn new(disk: D) -> Prewriter<D> {
        let state = PrewriteState { requested: None, in_progress: None, ready: None, stopped: false };
        let (used, write_bytes) = Default::default();
        Prewriter {
            shared: Arc::new(Shared { disk, state: Mutex::new(state), wake: Condvar::new(), used, write_bytes }),
        }
    }

    /// Requests the next segment.
    pub(in crate::storage::log) fn request(&self, segment: Segment) {
        self.lock().requested = Some(segment);
        self.shared.wake.notify_all();
    }

    /// Reports how many bytes of the active segment are used.
    pub(in crate::storage::log) fn set_used(&self, bytes: u64) {
        self.shared.used.store(bytes, Ordering::Relaxed);
    }

    pub(super) fn on_write(&self, bytes: usize) {
        let average = &self.shared.write_bytes;
        average.store((15 * average.load(Ordering::Relaxed) + bytes as u64) / 16, Ordering::Relaxed);
    }

    pub(super) fn on_idle(&self) {
        self.shared.write_bytes.store(0, Ordering::Relaxed);
    }

    /// Returns whether the recent writes are too large to benefit from a segment that is filled with zeros.
    pub(in crate::storage::log) fn is_bulk_load(&self) -> bool {
        self.shared.write_bytes.load(Ordering::Relaxed) >= BULK_WRITE_BYTES
    }

    /// Returns whether the disk can afford to leave the rest of the active segment unused.
    pub(super) fn has_spare_space(&self, segment_size: u64) -> io::Result<bool> {
        Ok(self.shared.disk.space()?.free >= BOUNDARY_FREE_SEGMENTS_MIN * segment_size + DISK_MARGIN_BYTES)
    }

    /// Finishes the requested segment synchronously.
    ///
    /// # Errors
    /// Returns any I/O error. On a full disk ([`is_full`]), the partial file is removed and the call can be retried.
    ///
    /// # Panics
    /// If no segment was requested. The writer always requests another segment after taking one.
    pub(in crate::storage::log) fn complete(&self) -> io::Result<()> {
        let mut state = self.lock();
        let segment = state.requested.expect("the writer must request a segment before taking it");
        // A preallocated segment holds no data yet, so if it was deleted, it can simply be created again.
        state.ready.take_if(|file| name_change(&self.shared.disk, &segment.file(), file).is_some());
        while state.ready.is_none() {
            self.advance(&mut state, segment.size)?;
        }
        Ok(())
    }

    /// Finishes and returns the requested segment.
    ///
    /// # Errors
    /// See [`complete`](Prewriter::complete).
    ///
    /// # Panics
    /// See [`complete`](Prewriter::complete).
    pub(in crate::storage::log) fn take(&self) -> io::Result<(Segment, D::File)> {
        loop {
            self.complete()?;
            let mut state = self.lock();
            if let (Some(segment), Some(file)) = (state.requested, state.ready.take()) {
                state.requested = None;
                return Ok((segment, file));
            }
        }
    }

    /// Writes the next part of the segment.
    ///
    /// # Errors
    /// Returns any I/O error. The next step then starts over under the temporary name.
    pub fn step(&self) -> io::Result<PrewriteStep> {
        let mut state = self.lock();
        self.advance(&mut state, PREWRITE_STEP_BYTES as u64)
    }

    /// Blocks until there is work. Returns false if the log was closed.
    pub(in crate::storage::log) fn wait(&self) -> bool {
        let mut state = self.lock();
        loop {
            if state.stopped {
                return false;
            }
            if state.requested.is_some() && state.ready.is_none() {
                return true;
            }
            state = self.shared.wake.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Sleeps for `time` or until the log is closed.
    pub(in crate::storage::log) fn sleep(&self, time: std::time::Duration) {
        let state = self.lock();
        let result = self.shared.wake.wait_timeout_while(state, time, |state| !state.stopped);
        drop(result);
    }

    /// Stops the preallocation thread because the log is closed.
    pub(in crate::storage::log) fn stop(&self) {
        self.lock().stopped = true;
        self.shared.wake.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, PrewriteState<D::File>> {
        self.shared.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn advance(&self, state: &mut PrewriteState<D::File>, bytes: u64) -> io::Result<PrewriteStep> {
        let (Some(segment), None) = (state.requested, &state.ready) else {
            return Ok(PrewriteStep::Idle);
        };
        let disk = &self.shared.disk;
        let temporary = temporary_name(segment.base);
        let (file, done) = match state.in_progress.take() {
            Some(in_progress) => in_progress,
            None => {
                // Remove any file left by a failed step.
                match disk.remove(&temporary) {
                    Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                    _ => {}
                }
                // Check for space first. Otherwise, each attempt to create a segment that does not fit would fill the
                // disk and block all other writes.
                if disk.space()?.free < segment.size + DISK_RESERVED_BYTES {
                    let text = "no space left for another segment";
                    return Err(io::Error::new(io::ErrorKind::StorageFull, text));
                }
                (disk.create(&temporary)?, 0)
            }
        };
        // If anything below fails, the file is dropped and later recreated.
        let end = (done + bytes).min(segment.size);
        let extended = if self.is_bulk_load() { reserve(&file, done, end) } else { file.prewrite(done, end) };
        if let Err(error) = extended {
            if is_full(&error) {
                // Free the space for other files.
                disk.remove(&temporary)?;
            }
            return Err(error);
        }
        if end == segment.size || end.is_multiple_of(PREWRITE_SYNC_BYTES as u64) {
            file.sync_data().map_err(sync_error)?;
        }
        if end < segment.size {
            state.in_progress = Some((file, end));
            let used = self.shared.used.load(Ordering::Relaxed);
            return Ok(PrewriteStep::More { behind: end < used });
        }
        disk.rename(&temporary, &segment.file())?;
        disk.sync_dir(DIR_NAME).map_err(sync_error)?;
        state.ready = Some(file);
        Ok(PrewriteStep::Idle)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::types::Lsn;
    use crate::util::rng::Rng;

    const SEGMENT: Segment = Segment { base: Lsn(1 << 20), size: 3 * PREWRITE_STEP_BYTES as u64 - 4096 };

    fn prewriter() -> (SimDisk, Prewriter<SimDisk>) {
        let disk = SimDisk::new();
        disk.create_folder(DIR_NAME).unwrap();
        let prewriter = Prewriter::new(disk.clone());
        prewriter.request(SEGMENT);
        (disk, prewriter)
    }

    #[test]
    fn segment_is_renamed_only_when_fully_durable() {
        let (disk, prewriter) = prewriter();
        for _ in 0..2 {
            assert_eq!(prewriter.step().unwrap(), PrewriteStep::More { behind: false });
            assert!(disk.open(&SEGMENT.file()).is_err());
        }
        assert_eq!(prewriter.step().unwrap(), PrewriteStep::Idle);
        disk.power_cut(&mut Rng::new(1));
        assert_eq!(disk.open(&SEGMENT.file()).unwrap().size().unwrap(), SEGMENT.size);
        assert_eq!(disk.list(DIR_NAME).unwrap().len(), 1);
    }

    #[test]
    fn take_finishes_remaining_steps() {
        for steps in 0..4 {
            let (disk, prewriter) = prewriter();
            for _ in 0..steps {
                prewriter.step().unwrap();
            }
            let (segment, file) = prewriter.take().unwrap();
            assert_eq!(segment, SEGMENT);
            assert_eq!(file.size().unwrap(), SEGMENT.size);
            assert_eq!(prewriter.step().unwrap(), PrewriteStep::Idle);
            assert_eq!(disk.list(DIR_NAME).unwrap().len(), 1);
        }
    }

    #[test]
    fn failed_step_starts_over() {
        let (disk, prewriter) = prewriter();
        prewriter.step().unwrap();
        prewriter.step().unwrap();
        disk.fail_syncs(1);
        assert!(prewriter.step().is_err());
        disk.set_space(Some(PREWRITE_STEP_BYTES as u64));
        assert!(is_full(&prewriter.take().unwrap_err()));
        // A failed attempt leaves no data on disk, whether the disk was full from the start or filled up midway.
        assert_eq!(disk.used(), 0);
        disk.set_space(Some(SEGMENT.size + DISK_RESERVED_BYTES));
        prewriter.step().unwrap();
        disk.set_space(Some(PREWRITE_STEP_BYTES as u64));
        assert!(is_full(&prewriter.take().unwrap_err()));
        assert_eq!(disk.used(), 0);
        disk.set_space(None);
        prewriter.take().unwrap();
        disk.power_cut(&mut Rng::new(1));
        assert_eq!(disk.list(DIR_NAME).unwrap().len(), 1);
    }

    #[test]
    fn only_a_series_of_large_writes_is_a_bulk_load() {
        let (_, prewriter) = prewriter();
        let is_bulk_after = |count, bytes| {
            (0..count).for_each(|_| prewriter.on_write(bytes));
            prewriter.is_bulk_load()
        };
        assert!(!is_bulk_after(1, crate::limits::MESSAGE_BYTES_CEILING));
        assert!(is_bulk_after(20, 64 * 1024));
        assert!(!is_bulk_after(20, 200));
        assert!(is_bulk_after(20, 64 * 1024));
        assert_eq!(prewriter.take().unwrap().1.size().unwrap(), SEGMENT.size);
        prewriter.on_idle();
        assert!(!prewriter.is_bulk_load());
    }

    #[test]
    fn reports_behind_when_active_segment_fills_faster() {
        let (_, prewriter) = prewriter();
        prewriter.set_used(PREWRITE_STEP_BYTES as u64 + 1);
        assert_eq!(prewriter.step().unwrap(), PrewriteStep::More { behind: true });
        assert_eq!(prewriter.step().unwrap(), PrewriteStep::More { behind: false });
    }
}
