//! The event loop's interface to the storage worker threads. Jobs are submitted without blocking, and results are
//! collected in each iteration.

use std::collections::VecDeque;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::figures::{Page, Times};
use crate::keep::thread::KeepWorker;
use crate::keep::{KeepJob, Kept};
use crate::log::reader::queue::{ReaderJob, ReaderQueue};
use crate::log::threads::{LogAnswer, LogThreads};
use crate::log::{Append, ItemRef, ReadAnswer, ReadRequest};
use crate::mailbox::TrySendError;
use crate::types::{AppendId, LogIndex, Position, RoomId, Seq, Tick};

/// A result from a storage worker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Told {
    /// All appends up to this one are durable.
    Persisted(AppendId),
    /// The result of a read request.
    Read(ReadAnswer),
    /// A result from the maintenance worker.
    Kept(Kept),
    /// The disk failed. The process must exit.
    Failed {
        /// The error message.
        what: String,
    },
}

/// The storage workers and the jobs that do not fit into their channels yet. The node keeps its unpersisted appends
/// below the channel capacity, so these queues only absorb an occasional burst. Clients are not read while the workers
/// are behind.
#[derive(Debug)]
pub struct LogWorkers {
    workers: LogThreads,
    keeper: KeepWorker,
    appends: VecDeque<Append>,
    reads: ReaderQueue,
    jobs: VecDeque<KeepJob>,
    /// The latest append that requested a sync.
    wanted: AppendId,
    /// The latest durable append.
    durable: AppendId,
    /// The append whose sync latency is being sampled, and its start time. One is sampled at a time.
    timed: Option<(AppendId, Tick)>,
    syncs: Times,
    /// Whether a worker's channel was found disconnected.
    lost: bool,
}

impl LogWorkers {
    /// Wraps the running worker threads.
    #[must_use]
    pub fn new(workers: LogThreads, keeper: KeepWorker) -> LogWorkers {
        LogWorkers {
            workers,
            keeper,
            appends: VecDeque::new(),
            reads: ReaderQueue::default(),
            jobs: VecDeque::new(),
            wanted: AppendId(0),
            durable: AppendId(0),
            timed: None,
            syncs: Times::default(),
            lost: false,
        }
    }

    /// Queues an append.
    pub fn append(&mut self, append: Append, now: Tick) {
        if append.sync {
            self.wanted = append.id;
            self.timed.get_or_insert((append.id, now));
        }
        self.appends.push_back(append);
    }

    /// Queues events to be indexed before the next read is served.
    pub fn index(&mut self, items: Vec<ItemRef>) {
        self.reads.push(ReaderJob::Index(items));
    }

    /// Queues a reset of the reader's room index to the given positions.
    pub fn seed(&mut self, rooms: Vec<(RoomId, Position, Seq)>) {
        self.reads.push(ReaderJob::Seed(rooms));
    }

    /// Queues a trim, which hides the contents of entries up to `index` from reads.
    pub fn trim(&mut self, index: LogIndex) {
        self.reads.push(ReaderJob::Trim(index));
    }

    /// Queues a job for the maintenance worker.
    pub fn keep(&mut self, job: KeepJob) {
        self.jobs.push_back(job);
    }

    /// Queues a read request.
    pub fn read(&mut self, request: ReadRequest) {
        self.reads.push(ReaderJob::Read(request));
    }

    /// Moves as many queued jobs to the workers as their channels accept.
    pub fn push(&mut self) {
        let (workers, keeper) = (&self.workers, &self.keeper);
        if let Err(left) = hand_over(|| self.appends.pop_front(), |append| workers.appends.try_send(append)) {
            self.lost |= left.is_disconnected();
            self.appends.push_front(left.into_inner());
        }
        if let Err(left) = hand_over(|| self.reads.pop(), |job| workers.reads.try_send(job)) {
            self.lost |= left.is_disconnected();
            self.reads.put_back(left.into_inner());
        }
        if let Err(left) = hand_over(|| self.jobs.pop_front(), |job| keeper.jobs.try_send(job)) {
            self.lost |= left.is_disconnected();
            self.jobs.push_front(left.into_inner());
        }
    }

    /// Returns whether jobs are waiting for room in the workers' channels.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        !self.appends.is_empty() || self.reads.is_due()
    }

    /// Returns the latest append that requested a sync.
    #[must_use]
    pub fn wanted(&self) -> AppendId {
        self.wanted
    }

    /// Returns whether all appends up to `last` are durable.
    #[must_use]
    pub fn is_durable(&self, last: AppendId) -> bool {
        self.durable >= last
    }

    /// Returns the next worker result. A worker that exited silently is reported as a failure.
    pub fn answer(&mut self, now: Tick) -> Option<Told> {
        loop {
            return Some(match self.workers.answers.try_recv() {
                Ok(LogAnswer::Full { what }) => {
                    log::error!(
                        "{what}: this server acknowledges no writes until disk space is freed; reads still \
                             work"
                    );
                    continue;
                }
                Ok(LogAnswer::FullNoMore) => {
                    log::info!("disk space is available again; resuming writes");
                    continue;
                }
                Ok(LogAnswer::Persisted(id)) => {
                    self.durable = id;
                    if let Some((_, since)) = self.timed.take_if(|(timed, _)| *timed <= id) {
                        self.syncs.note(now.since(since));
                    }
                    Told::Persisted(id)
                }
                Ok(LogAnswer::Read(answer)) => Told::Read(answer),
                Ok(LogAnswer::Failed { what }) => Told::Failed { what },
                Err(_) => match self.keeper.answers.try_recv() {
                    Ok(Ok(kept)) => Told::Kept(kept),
                    Ok(Err(what)) => Told::Failed { what },
                    Err(_) if self.lost => {
                        Told::Failed { what: "a storage worker thread exited unexpectedly".to_owned() }
                    }
                    Err(_) => return None,
                },
            });
        }
    }

    /// Adds the storage metrics to `page`.
    pub fn figures(&self, page: &mut Page) {
        let help = "Sampled latency from submitting a log append until it is durable.";
        page.times("syncnet_log_sync_seconds", help, &self.syncs);
    }

    /// Stops the workers, waiting at most `limit` so that a hung disk cannot block shutdown. Returns the error message
    /// if a worker failed.
    #[must_use]
    pub fn stop(self, limit: Duration) -> Option<String> {
        let (done, wait) = mpsc::channel();
        let (workers, keeper) = (self.workers, self.keeper);
        let waiting = thread::Builder::new().name("log-stop".to_owned()).spawn(move || {
            keeper.stop();
            let _ = done.send(workers.stop());
        });
        waiting.ok()?;
        match wait.recv_timeout(limit) {
            Ok(answers) => answers.into_iter().find_map(|answer| match answer {
                LogAnswer::Failed { what } => Some(what),
                LogAnswer::Persisted(_) | LogAnswer::Read(_) | LogAnswer::Full { .. } | LogAnswer::FullNoMore => None,
            }),
            Err(_) => {
                log::warn!("timed out waiting for the disk; data that was already synced is safe");
                None
            }
        }
    }
}

/// Sends jobs until the channel is full. The error contains the first job that did not fit.
fn hand_over<T>(
    mut next: impl FnMut() -> Option<T>,
    send: impl Fn(T) -> Result<(), TrySendError<T>>,
) -> Result<(), TrySendError<T>> {
    while let Some(item) = next() {
        send(item)?;
    }
    Ok(())
}
