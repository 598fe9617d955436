//! The maintenance thread: a thin wrapper around [`MaintenanceWorker`]. Jobs arrive on a bounded channel. Reports are
//! sent back on a second channel, and each report wakes the event loop. Dropping the job sender stops the thread. A job
//! that was left unfinished is repeated after the next startup.

use std::io;
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel as channel;

use super::worker::{MaintenanceStep, MaintenanceWorker};
use super::{MaintenanceJob, MaintenanceReport};
use crate::limits::{DISK_CHECK_INTERVAL, LOG_RESPONSES_MAX, MAINTENANCE_JOBS_MAX, MAINTENANCE_POLL_INTERVAL};
use crate::storage::log::data_loss::WorstLoss;
use crate::storage::log::disk::Disk;
use crate::storage::log::threads::Notify;
use crate::util::machine;
use crate::util::mailbox::{self, RecvTimeoutError, TryRecvError};

released_paths!(storage::maintenance::thread);

/// The maintenance thread and its channels.
#[derive(Debug)]
pub struct MaintenanceHandle {
    /// Sends jobs to the thread. The capacity is [`MAINTENANCE_JOBS_MAX`] jobs. The event loop must never block on this
    /// channel.
    pub jobs: mailbox::Sender<MaintenanceJob>,
    /// Receives reports from the thread. The thread blocks while this channel is full, so drain it in every event loop
    /// iteration.
    pub answers: channel::Receiver<Result<MaintenanceReport, String>>,
    /// The thread's join handle. The thread exits when `jobs` is dropped.
    pub thread: JoinHandle<()>,
}

/// Starts the thread, which records in `loss` whether a failure was caused by lost files.
pub(crate) fn start<D: Disk>(
    maintenance: MaintenanceWorker<D>,
    notify: Notify,
    loss: WorstLoss,
) -> io::Result<MaintenanceHandle> {
    let (jobs, jobs_out) = mailbox::bounded(MAINTENANCE_JOBS_MAX);
    let (responses_in, responses) = channel::bounded(LOG_RESPONSES_MAX);
    let builder = Builder::new().name("log-keep".to_owned());
    let thread = builder.spawn(move || {
        machine::lower_thread_priority();
        let worker = MaintenanceThread { maintenance, answers: responses_in, notify, loss, disk_checked_at: None };
        worker.run(&jobs_out);
    })?;
    Ok(MaintenanceHandle { jobs, answers: responses, thread })
}

impl MaintenanceHandle {
    /// Stops the thread after its current step.
    pub fn stop(self) {
        let MaintenanceHandle { jobs, answers: responses, thread } = self;
        drop((jobs, responses));
        // A thread that panicked has already printed its message.
        let _ = thread.join();
    }
}

/// The state owned by the thread.
struct MaintenanceThread<D: Disk> {
    maintenance: MaintenanceWorker<D>,
    answers: channel::Sender<Result<MaintenanceReport, String>>,
    notify: Notify,
    loss: WorstLoss,
    /// When the disk was last checked.
    disk_checked_at: Option<Instant>,
}

impl<D: Disk> MaintenanceThread<D> {
    fn run(mut self, jobs: &mailbox::Receiver<MaintenanceJob>) {
        let mut pause = Duration::ZERO;
        loop {
            // A new job interrupts the pause.
            let next = if pause.is_zero() {
                jobs.try_recv().map_err(|error| match error {
                    TryRecvError::Empty => RecvTimeoutError::Timeout,
                    TryRecvError::Disconnected => RecvTimeoutError::Disconnected,
                })
            } else {
                self.wait(jobs, pause)
            };
            match next {
                Ok(job) => self.maintenance.submit(job),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let step = self.maintenance.step();
            let failed = step.is_err();
            pause = match &step {
                Ok(MaintenanceStep::Rest(span)) => Duration::from_micros(span.0),
                Ok(MaintenanceStep::More) | Err(_) => Duration::ZERO,
            };
            let forwarded = self.forward_reports() && step.map_or_else(|error| self.send_failure(&error), |_| true);
            if failed || !forwarded {
                return;
            }
            self.check_disk();
        }
    }

    /// Waits until a job arrives or `pause` has elapsed. Also polls for urgent work discovered by the log reader or
    /// writer, because they do not send jobs over the channel, and builds search indexes if the server is idle. A failure
    /// is reported, and returned as a closed channel.
    fn wait(
        &mut self,
        jobs: &mailbox::Receiver<MaintenanceJob>,
        pause: Duration,
    ) -> Result<MaintenanceJob, RecvTimeoutError> {
        let mut left = pause;
        loop {
            let delay = self.maintenance.index_while_idle().map_err(|error| {
                self.send_failure(&error);
                RecvTimeoutError::Disconnected
            })?;
            let slice = left.min(Duration::from_micros(delay.unwrap_or(MAINTENANCE_POLL_INTERVAL).0));
            match jobs.recv_timeout(slice) {
                Err(RecvTimeoutError::Timeout) if left > slice && !self.maintenance.has_urgent_work() => left -= slice,
                other => return other,
            }
            self.check_disk();
        }
    }

    /// Checks the free space and the newest checkpoint periodically. I/O errors are ignored, since writers will notice a
    /// failing disk.
    fn check_disk(&mut self) {
        let due = |at: Instant| at.elapsed() >= Duration::from_micros(DISK_CHECK_INTERVAL.0);
        if self.disk_checked_at.is_none_or(due) {
            self.disk_checked_at = Some(Instant::now());
            if self.maintenance.check_space().is_ok() {
                self.forward_reports();
            }
            if let Err(loss) = self.maintenance.check_checkpoint() {
                self.send_failure(&loss);
            }
        }
    }

    /// Forwards the worker's reports. Returns false if the receiver was dropped.
    fn forward_reports(&mut self) -> bool {
        while let Some(report) = self.maintenance.next_report() {
            if !self.send(Ok(report)) {
                return false;
            }
        }
        true
    }

    fn send_failure(&self, error: &io::Error) -> bool {
        self.loss.record(error);
        self.send(Err(error.to_string()))
    }

    fn send(&self, response: Result<MaintenanceReport, String>) -> bool {
        let sent = self.answers.send(response).is_ok();
        (self.notify)();
        sent
    }
}
