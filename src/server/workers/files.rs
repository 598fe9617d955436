//! The thread that reads, hashes and writes files, so that neither the event loop nor the log waits for them.

use std::collections::VecDeque;
use std::io;

use crate::limits;
use crate::storage::files::{FileJob, FileReport, FileStore};
use crate::storage::log::disk::Disk;
use crate::util::mailbox::{self, Sender};

/// The event loop's handle to the thread.
#[derive(Debug)]
pub(in crate::server) struct FileWorker {
    jobs: Sender<FileJob>,
    /// Jobs that do not fit into the channel yet. The node limits their number.
    waiting: VecDeque<FileJob>,
    reports: crossbeam_channel::Receiver<FileReport>,
}

impl FileWorker {
    /// Spawns the thread, which starts with a scan. It calls `notify` whenever a job is done.
    pub fn spawn<D: Disk>(mut store: FileStore<D>, notify: impl Fn() + Send + 'static) -> io::Result<FileWorker> {
        let (jobs, jobs_in) = mailbox::bounded(limits::FILE_JOBS_MAX);
        let (reports_out, reports) = crossbeam_channel::bounded(limits::FILE_JOBS_MAX);
        std::thread::Builder::new().name("files".to_owned()).spawn(move || {
            for job in [FileJob::Scan].into_iter().chain(std::iter::from_fn(|| jobs_in.recv())) {
                if store.run(job).into_iter().any(|report| reports_out.send(report).is_err()) {
                    return;
                }
                notify();
            }
        })?;
        Ok(FileWorker { jobs, waiting: VecDeque::new(), reports })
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
    pub fn reports(&self) -> impl Iterator<Item = FileReport> {
        self.reports.try_iter().take(self.reports.len())
    }
}
