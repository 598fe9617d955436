//! The thread that reads, hashes and writes files, so that neither the event loop nor the log waits for them.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::limits;
use crate::server::ServerError;
use crate::storage::files::{FileJob, FileReport, FileStore};
use crate::storage::log::disk::Disk;
use crate::util::machine;
use crate::util::mailbox::{self, Sender, TryRecvError};

/// The event loop's handle to the thread.
#[derive(Debug)]
pub(in crate::server) struct FileWorker {
    jobs: Sender<FileJob>,
    /// Jobs that do not fit into the channel yet. The node limits their number.
    waiting: VecDeque<FileJob>,
    reports: crossbeam_channel::Receiver<FileReport>,
    is_stopping: Arc<AtomicBool>,
}

impl FileWorker {
    /// Spawns the thread, which starts with a scan. It calls `notify` whenever there are reports.
    pub fn spawn<D: Disk>(mut store: FileStore<D>, notify: impl Fn() + Send + 'static) -> io::Result<FileWorker> {
        let (jobs, jobs_in) = mailbox::bounded(limits::FILE_JOBS_MAX);
        let (reports_out, reports) = crossbeam_channel::bounded(limits::FILE_JOBS_MAX);
        let is_stopping = Arc::new(AtomicBool::new(false));
        let should_stop = Arc::clone(&is_stopping);
        std::thread::Builder::new().name("files".to_owned()).spawn(move || {
            // Hashing can occupy a whole core, and messages must not wait for that.
            machine::lower_thread_priority();
            let is_running = || !should_stop.load(Ordering::Relaxed);
            let firsts = [FileJob::Scan].into_iter().chain(std::iter::from_fn(|| jobs_in.recv()));
            for first in firsts.take_while(|_| is_running()) {
                let waiting = std::iter::from_fn(|| jobs_in.try_recv().ok()).take(limits::FILE_JOBS_MAX);
                store.run_batch([first].into_iter().chain(waiting).take_while(|_| is_running()), |reports| {
                    // Once the event loop is gone, the channel of jobs is closed too.
                    if reports.into_iter().filter_map(|report| reports_out.send(report).ok()).count() > 0 {
                        notify();
                    }
                });
            }
        })?;
        Ok(FileWorker { jobs, waiting: VecDeque::new(), reports, is_stopping })
    }

    pub fn push(&mut self, job: FileJob) {
        self.waiting.push_back(job);
    }

    /// Moves as many waiting jobs to the thread as its channel accepts.
    pub fn submit_waiting(&mut self) {
        while let Some(job) = self.waiting.pop_front() {
            if let Err(unsent) = self.jobs.try_send(job) {
                return self.waiting.push_front(unsent.into_inner());
            }
        }
    }

    /// Returns the reports that are ready now.
    ///
    /// # Errors
    /// Fails if the thread has panicked. No disk error ends it, and without it this server would count as a holder of
    /// files that it neither serves nor verifies.
    pub fn reports(&self) -> Result<Vec<FileReport>, ServerError> {
        match self.reports.try_recv() {
            Ok(first) => Ok([first].into_iter().chain(self.reports.try_iter().take(self.reports.len())).collect()),
            Err(TryRecvError::Empty) => Ok(Vec::new()),
            Err(TryRecvError::Disconnected) => Err(ServerError::Failed("the file thread exited unexpectedly".into())),
        }
    }

    /// Discards the waiting jobs, and waits up to `limit` for the current one, so that the thread does not touch the
    /// directory once the next server has it. The next scan removes the incomplete copies.
    pub fn stop(self, limit: Duration) {
        self.is_stopping.store(true, Ordering::Relaxed);
        drop(self.jobs);
        let deadline = Instant::now() + limit;
        while self.reports.recv_deadline(deadline).is_ok() {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::types::FileId;

    const TIMEOUT: Duration = Duration::from_secs(20);

    #[test]
    fn stop_waits_for_the_current_job_and_discards_the_others() {
        let (disk, (entered, has_entered)) = (SimDisk::new(), crossbeam_channel::unbounded());
        let (release, released) = crossbeam_channel::unbounded::<()>();
        let pause = move || _ = (entered.send(()), released.recv());
        let mut worker = FileWorker::spawn(FileStore::new(disk.clone(), 1 << 20), pause).unwrap();
        has_entered.recv().unwrap();
        worker.push(FileJob::Begin { file: FileId(1), token: 1, size: 0 });
        worker.submit_waiting();
        let is_stopping = Arc::clone(&worker.is_stopping);
        let stopping = std::thread::spawn(move || worker.stop(TIMEOUT));
        while !is_stopping.load(Ordering::Relaxed) {
            std::thread::yield_now();
        }
        assert!(!stopping.is_finished());
        drop(release);
        stopping.join().unwrap();
        assert!(disk.list("files").is_err());
    }

    #[test]
    fn the_death_of_the_thread_is_an_error() {
        let worker = FileWorker::spawn(FileStore::new(SimDisk::new(), 1 << 20), || panic!("injected")).unwrap();
        let deadline = Instant::now() + TIMEOUT;
        while worker.reports().is_ok() {
            assert!(Instant::now() < deadline);
            std::thread::yield_now();
        }
    }
}
