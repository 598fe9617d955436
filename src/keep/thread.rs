//! The maintenance thread: a thin wrapper around [`Keeper`]. Jobs arrive on a bounded channel, and reports return on
//! another and wake the poll loop. Dropping the sender stops the thread, and an unfinished job is repeated after the
//! next startup.

use std::io;
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel as channel;

use super::keeper::{Keeper, KeeperStep};
use super::{KeepJob, Kept};
use crate::limits::{ANSWERS_MAX, DISK_LOOK, KEEP_JOBS_MAX, KEEP_LOOK};
use crate::log::disk::Disk;
use crate::log::threads::Notify;
use crate::machine;
use crate::mailbox::{self, RecvTimeoutError, TryRecvError};

/// The maintenance thread and its channels.
#[derive(Debug)]
pub struct KeepWorker {
    /// To the thread. Holds [`KEEP_JOBS_MAX`] jobs. Never block on it.
    pub jobs: mailbox::Sender<KeepJob>,
    /// From the thread. The thread blocks while it is full, so drain it every iteration.
    pub answers: channel::Receiver<Result<Kept, String>>,
    /// The thread exits when the sender is dropped.
    pub thread: JoinHandle<()>,
}

/// Starts the thread.
///
/// # Errors
/// Fails if the thread cannot be spawned.
pub fn spawn<D: Disk>(keeper: Keeper<D>, notify: Notify) -> io::Result<KeepWorker> {
    let (jobs, jobs_out) = mailbox::bounded(KEEP_JOBS_MAX);
    let (answers_in, answers) = channel::bounded(ANSWERS_MAX);
    let keeping = Builder::new().name("log-keep".to_owned());
    let thread = keeping.spawn(move || {
        machine::stand_back();
        let worker = KeeperThread { keeper, answers: answers_in, notify, looked: None };
        worker.run(&jobs_out);
    })?;
    Ok(KeepWorker { jobs, answers, thread })
}

impl KeepWorker {
    /// Stops the thread after its current step.
    pub fn stop(self) {
        let KeepWorker { jobs, answers, thread } = self;
        drop((jobs, answers));
        // A thread that panicked has already printed its message.
        let _ = thread.join();
    }
}

/// The state owned by the thread.
struct KeeperThread<D: Disk> {
    keeper: Keeper<D>,
    answers: channel::Sender<Result<Kept, String>>,
    notify: Notify,
    /// When the free space was last checked.
    looked: Option<Instant>,
}

impl<D: Disk> KeeperThread<D> {
    fn run(mut self, jobs: &mailbox::Receiver<KeepJob>) {
        let mut rest = Duration::ZERO;
        loop {
            // A new job interrupts the pause.
            let next = if rest.is_zero() {
                jobs.try_recv().map_err(|error| match error {
                    TryRecvError::Empty => RecvTimeoutError::Timeout,
                    TryRecvError::Disconnected => RecvTimeoutError::Disconnected,
                })
            } else {
                self.wait(jobs, rest)
            };
            match next {
                Ok(job) => self.keeper.take(job),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let step = self.keeper.step();
            let failed = step.is_err();
            rest = match &step {
                Ok(KeeperStep::Rest(span)) => Duration::from_micros(span.0),
                Ok(KeeperStep::More) | Err(_) => Duration::ZERO,
            };
            let told = self.tell() && step.map_or_else(|error| self.send(Err(error.to_string())), |_| true);
            if failed || !told {
                return;
            }
            self.look_at_space();
        }
    }

    /// Waits for a job or the end of the pause. Also polls for work found by the reader or writer, which do not use the
    /// channel.
    fn wait(&mut self, jobs: &mailbox::Receiver<KeepJob>, rest: Duration) -> Result<KeepJob, RecvTimeoutError> {
        let mut left = rest;
        loop {
            let slice = left.min(Duration::from_micros(KEEP_LOOK.0));
            match jobs.recv_timeout(slice) {
                Err(RecvTimeoutError::Timeout) if left > slice && !self.keeper.is_wanted() => left -= slice,
                other => return other,
            }
            self.look_at_space();
        }
    }

    /// Checks the free space periodically. Errors are ignored, since writers will notice a failing disk.
    fn look_at_space(&mut self) {
        let due = |at: Instant| at.elapsed() >= Duration::from_micros(DISK_LOOK.0);
        if self.looked.is_none_or(due) {
            self.looked = Some(Instant::now());
            if self.keeper.look_at_space().is_ok() {
                self.tell();
            }
        }
    }

    /// Forwards the worker's reports. Returns false if the receiver was dropped.
    fn tell(&mut self) -> bool {
        while let Some(kept) = self.keeper.answer() {
            if !self.send(Ok(kept)) {
                return false;
            }
        }
        true
    }

    fn send(&self, answer: Result<Kept, String>) -> bool {
        let sent = self.answers.send(answer).is_ok();
        (self.notify)();
        sent
    }
}
