//! The event loop's interface to the storage worker threads. Jobs are submitted without blocking, and results are
//! collected in each iteration.

use std::collections::VecDeque;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::metrics::{DurationHistogram, MetricsPage};
use crate::storage::log::reader::queue::{ReaderJob, ReaderQueue};
use crate::storage::log::threads::{LogResponse, LogThreads};
use crate::storage::log::{Append, EventRef, ReadRequest, ReadResponse};
use crate::storage::maintenance::thread::MaintenanceHandle;
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport};
use crate::types::{AppendId, LogIndex, Position, RoomId, Seq, Tick};
use crate::util::mailbox::TrySendError;

/// A result from a storage worker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum StorageResult {
    /// All appends up to and including this id are durable.
    Persisted(AppendId),
    /// The result of a read request.
    Read(ReadResponse),
    /// A result from the maintenance worker.
    Kept(MaintenanceReport),
    /// The disk failed. The process must exit.
    Failed {
        /// The error message.
        what: String,
    },
}

/// Handles to the storage workers, plus overflow queues for jobs that do not fit into the workers' channels yet.
///
/// The node keeps the number of unpersisted appends below the channel capacity, so the queues only absorb an occasional
/// burst. The server stops reading from clients while the workers are behind.
#[derive(Debug)]
pub struct StorageWorkers {
    workers: LogThreads,
    maintenance: MaintenanceHandle,
    appends: VecDeque<Append>,
    reads: ReaderQueue,
    jobs: VecDeque<MaintenanceJob>,
    /// The latest append that requested a sync.
    last_sync_requested: AppendId,
    /// The latest durable append.
    durable: AppendId,
    /// The append whose sync latency is being measured, and when it was queued. Only one append is measured at a time.
    sampled: Option<(AppendId, Tick)>,
    syncs: DurationHistogram,
    /// Whether a worker's channel was found disconnected.
    disconnected: bool,
    is_disk_full: bool,
}

impl StorageWorkers {
    /// Wraps the running worker threads.
    #[must_use]
    pub fn new(workers: LogThreads, maintenance: MaintenanceHandle) -> StorageWorkers {
        StorageWorkers {
            workers,
            maintenance,
            appends: VecDeque::new(),
            reads: ReaderQueue::default(),
            jobs: VecDeque::new(),
            last_sync_requested: AppendId(0),
            durable: AppendId(0),
            sampled: None,
            syncs: DurationHistogram::default(),
            disconnected: false,
            is_disk_full: false,
        }
    }

    /// Queues an append.
    pub fn append(&mut self, append: Append, now: Tick) {
        if append.sync {
            self.last_sync_requested = append.id;
            self.sampled.get_or_insert((append.id, now));
        }
        self.appends.push_back(append);
    }

    /// Queues events to be indexed before the next read is served.
    pub fn index(&mut self, events: Vec<EventRef>) {
        self.reads.push(ReaderJob::Index(events));
    }

    /// Queues a reset of the reader's room index, so that each room ends at the given position and message number.
    pub fn seed(&mut self, rooms: Vec<(RoomId, Position, Seq)>) {
        self.reads.push(ReaderJob::Seed(rooms));
    }

    /// Queues a trim, which hides the contents of entries up to `index` from reads.
    pub fn trim(&mut self, index: LogIndex) {
        self.reads.push(ReaderJob::Trim(index));
    }

    /// Queues a job for the maintenance worker.
    pub fn maintain(&mut self, job: MaintenanceJob) {
        self.jobs.push_back(job);
    }

    /// Queues a read request.
    pub fn read(&mut self, request: ReadRequest) {
        self.reads.push(ReaderJob::Read(request));
    }

    /// Moves as many queued jobs to the workers as their channels accept.
    pub fn submit_queued(&mut self) {
        let (workers, maintenance) = (&self.workers, &self.maintenance);
        if let Err(unsent) = send_until_full(|| self.appends.pop_front(), |append| workers.appends.try_send(append)) {
            self.disconnected |= unsent.is_disconnected();
            self.appends.push_front(unsent.into_inner());
        }
        if let Err(unsent) = send_until_full(|| self.reads.pop(), |job| workers.reads.try_send(job)) {
            self.disconnected |= unsent.is_disconnected();
            self.reads.put_back(unsent.into_inner());
        }
        if let Err(unsent) = send_until_full(|| self.jobs.pop_front(), |job| maintenance.jobs.try_send(job)) {
            self.disconnected |= unsent.is_disconnected();
            self.jobs.push_front(unsent.into_inner());
        }
    }

    /// Returns whether jobs are waiting for room in the workers' channels.
    #[must_use]
    pub fn is_behind(&self) -> bool {
        !self.appends.is_empty() || self.reads.is_due()
    }

    /// Returns whether the log writer is waiting for space.
    pub(crate) fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }

    /// Returns the latest append that requested a sync.
    #[must_use]
    pub fn last_sync_requested(&self) -> AppendId {
        self.last_sync_requested
    }

    /// Returns whether all appends up to `last` are durable.
    #[must_use]
    pub fn is_durable(&self, last: AppendId) -> bool {
        self.durable >= last
    }

    /// Returns the next worker result. If a worker exited without reporting an error, returns a failure.
    pub fn next_result(&mut self, now: Tick) -> Option<StorageResult> {
        loop {
            return Some(match self.workers.answers.try_recv() {
                Ok(LogResponse::Full { what }) => {
                    self.is_disk_full = true;
                    log::error!(
                        "{what}: this server will not acknowledge writes until disk space is freed; reads still \
                             work"
                    );
                    continue;
                }
                Ok(LogResponse::FullNoMore) => {
                    self.is_disk_full = false;
                    log::info!("disk space is available again; resuming writes");
                    continue;
                }
                Ok(LogResponse::Persisted(id)) => {
                    self.durable = id;
                    if let Some((_, since)) = self.sampled.take_if(|(sampled, _)| *sampled <= id) {
                        self.syncs.observe(now.since(since));
                    }
                    StorageResult::Persisted(id)
                }
                Ok(LogResponse::Read(result)) => StorageResult::Read(result),
                Ok(LogResponse::Failed { what }) => StorageResult::Failed { what },
                Err(_) => match self.maintenance.answers.try_recv() {
                    Ok(Ok(kept)) => StorageResult::Kept(kept),
                    Ok(Err(what)) => StorageResult::Failed { what },
                    Err(_) if self.disconnected => {
                        StorageResult::Failed { what: "a storage worker thread exited unexpectedly".to_owned() }
                    }
                    Err(_) => return None,
                },
            });
        }
    }

    /// Adds the storage metrics to `page`.
    pub fn write_metrics(&self, page: &mut MetricsPage) {
        let help = "Sampled latency from submitting a log append until it is durable.";
        page.histogram("syncnet_log_sync_seconds", help, &self.syncs);
    }

    /// Stops the workers, waiting at most `limit` so that a hung disk cannot block shutdown. Returns the first error
    /// message if a worker failed.
    #[must_use]
    pub fn stop(self, limit: Duration) -> Option<String> {
        let (done, wait) = mpsc::channel();
        let (workers, maintenance) = (self.workers, self.maintenance);
        let waiting = thread::Builder::new().name("log-stop".to_owned()).spawn(move || {
            maintenance.stop();
            let _ = done.send(workers.stop());
        });
        waiting.ok()?;
        match wait.recv_timeout(limit) {
            Ok(results) => results.into_iter().find_map(|result| match result {
                LogResponse::Failed { what } => Some(what),
                LogResponse::Persisted(_)
                | LogResponse::Read(_)
                | LogResponse::Full { .. }
                | LogResponse::FullNoMore => None,
            }),
            Err(_) => {
                log::warn!("timed out waiting for the disk; data that was already synced is safe");
                None
            }
        }
    }
}

/// Sends jobs until the channel is full. The error contains the first job that did not fit.
fn send_until_full<T>(
    mut next: impl FnMut() -> Option<T>,
    send: impl Fn(T) -> Result<(), TrySendError<T>>,
) -> Result<(), TrySendError<T>> {
    while let Some(item) = next() {
        send(item)?;
    }
    Ok(())
}
