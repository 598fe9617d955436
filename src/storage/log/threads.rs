//! The log's threads: thin wrappers around [`Log`], [`LogReader`] and [`Prewriter`]. Requests arrive on bounded
//! channels. Responses share one channel and wake the poll loop. Dropping the senders shuts the threads down cleanly.

use std::io;
use std::sync::Arc;
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel as channel;

use super::data_loss::WorstLoss;
use super::disk::{Disk, is_full};
use super::reader::LogReader;
use super::reader::queue::ReaderJob;
use super::writer::Log;
use super::writer::monitor::FileCheck;
use super::writer::prewriter::{PrewriteStep, Prewriter};
use super::{Append, ReadResponse};
use crate::limits::{
    APPEND_SLOTS_FOR_VOTES, DISK_FULL_RETRY_DELAY, FILE_CHECK_INTERVAL, LOG_BATCH_BYTES_MAX, LOG_RESPONSES_MAX,
    PREWRITE_PAUSE, PREWRITE_RETRY, READ_JOBS_MAX, SEAL_AFTER, UNPERSISTED_APPENDS_MAX,
};
use crate::types::{AppendId, Span};
use crate::util::machine;
use crate::util::mailbox::{self, RecvTimeoutError};

released_paths!(storage::log::threads);

/// Wakes the poll loop after a response is sent.
pub type Notify = Arc<dyn Fn() + Send + Sync>;

/// A response from the writer or reader thread.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LogResponse {
    /// All appends up to this one are durable.
    Persisted(AppendId),
    Read(ReadResponse),
    /// The disk is full and the writer is waiting for space. Nothing is lost, but nothing new becomes durable.
    Full {
        what: String,
    },
    /// Space is available again and the writer has resumed.
    FullNoMore,
    /// The disk failed, or the log is corrupt (the text then starts with `damaged:`). The process must exit.
    Failed {
        what: String,
    },
}

/// The log's threads and their channels.
#[derive(Debug)]
pub struct LogThreads {
    /// The channel to the writer thread. Its capacity is [`UNPERSISTED_APPENDS_MAX`] appends, plus spare slots for
    /// votes. The poll loop must never block on it.
    pub appends: mailbox::Sender<Append>,
    /// The channel to the reader thread. Its capacity is [`READ_JOBS_MAX`] jobs.
    pub reads: mailbox::Sender<ReaderJob>,
    /// The responses from both threads. The threads block while this channel is full, so drain it on every iteration of
    /// the poll loop.
    pub answers: channel::Receiver<LogResponse>,
    /// Dropping this stops a writer that is waiting for space.
    pub quit: channel::Sender<()>,
    /// The threads exit when the senders are dropped.
    pub threads: Vec<JoinHandle<()>>,
}

/// Starts the threads, which record in `loss` whether a failure was caused by lost files.
pub(crate) fn start<D: Disk>(
    log: Log<D>,
    reader: LogReader<D>,
    notify: Notify,
    loss: WorstLoss,
) -> io::Result<LogThreads> {
    let (appends, appends_out) = mailbox::bounded(UNPERSISTED_APPENDS_MAX + APPEND_SLOTS_FOR_VOTES);
    let (reads, reads_out) = mailbox::bounded(READ_JOBS_MAX);
    let (responses_in, responses) = channel::bounded(LOG_RESPONSES_MAX);
    let (quit, quit_out) = channel::bounded(0);
    let prewriter = log.prewriter();
    let to_loop = ResponseSender { sender: responses_in, notify, loss };
    let for_reader = to_loop.clone();
    let prewriting = Builder::new().name("log-ahead".to_owned());
    let writing = Builder::new().name("log-write".to_owned());
    let reading = Builder::new().name("log-read".to_owned());
    let threads = vec![
        reading.spawn(move || read(reader, &reads_out, &for_reader))?,
        writing.spawn(move || {
            let writer =
                WriterThread { log, answers: to_loop, quit: quit_out, is_full: false, checked_at: Instant::now() };
            writer.run(&appends_out);
        })?,
        prewriting.spawn(move || {
            machine::lower_thread_priority();
            prewrite(&prewriter);
        })?,
    ];
    Ok(LogThreads { appends, reads, answers: responses, quit, threads })
}

impl LogThreads {
    /// Shuts the threads down cleanly and returns the remaining responses. Queued appends are written and synced,
    /// unless the disk is full.
    #[must_use]
    pub fn stop(self) -> Vec<LogResponse> {
        let LogThreads { appends, reads, answers: responses, quit, threads } = self;
        drop((appends, reads, quit));
        // This terminates because each thread drops its sender on exit.
        let left = responses.iter().collect();
        for thread in threads {
            // A thread that panicked has already printed its message.
            let _ = thread.join();
        }
        left
    }
}

#[derive(Clone)]
struct ResponseSender {
    sender: channel::Sender<LogResponse>,
    notify: Notify,
    loss: WorstLoss,
}

impl ResponseSender {
    /// Returns false if the receiver was dropped.
    fn send(&self, response: LogResponse) -> bool {
        let sent = self.sender.send(response).is_ok();
        (self.notify)();
        sent
    }

    fn failed(&self, error: &io::Error) {
        self.loss.record(error);
        self.send(LogResponse::Failed { what: error.to_string() });
    }
}

fn duration(span: Span) -> Duration {
    Duration::from_micros(span.0)
}

/// Stops the preallocation thread when the writer thread exits, even on a panic.
struct PrewriterGuard<D: Disk>(Prewriter<D>);

impl<D: Disk> Drop for PrewriterGuard<D> {
    fn drop(&mut self) {
        self.0.stop();
    }
}

/// The state of the writer thread.
struct WriterThread<D: Disk> {
    log: Log<D>,
    answers: ResponseSender,
    quit: channel::Receiver<()>,
    /// Whether the disk is currently reported as [`LogResponse::Full`].
    is_full: bool,
    /// The time of the last periodic check of the files.
    checked_at: Instant,
}

/// The outcome of a write operation.
enum WriteOutcome {
    Done,
    /// The thread was told to stop while the disk was full.
    Aborted,
}

impl<D: Disk> WriterThread<D> {
    fn run(mut self, appends: &mailbox::Receiver<Append>) {
        let _guard = PrewriterGuard(self.log.prewriter());
        loop {
            // If a seal is due, wait briefly for another append first, and write the seal only if none arrives.
            let wants_seal = self.log.wants_seal();
            let next = appends.recv_timeout(duration(if wants_seal { SEAL_AFTER } else { FILE_CHECK_INTERVAL }));
            let (mut outcome, stopping) = match next {
                Ok(first) => (self.batch(first, appends), false),
                Err(RecvTimeoutError::Timeout) if wants_seal => (self.seal(), false),
                Err(RecvTimeoutError::Timeout) => (Ok(WriteOutcome::Done), false),
                Err(RecvTimeoutError::Disconnected) => (self.log.close().map(|()| WriteOutcome::Done), true),
            };
            // Also check after an error and when stopping, because lost files may be the cause of either.
            if stopping || outcome.is_err() || self.checked_at.elapsed() >= duration(FILE_CHECK_INTERVAL) {
                self.checked_at = Instant::now();
                outcome = self.log.check_files(FileCheck::Periodic).and(outcome);
            }
            if let Err(error) = &outcome {
                self.answers.failed(error);
            }
            if stopping || !matches!(outcome, Ok(WriteOutcome::Done)) {
                return;
            }
        }
    }

    /// Writes all waiting appends with one write and one sync.
    fn batch(&mut self, mut append: Append, more: &mailbox::Receiver<Append>) -> io::Result<WriteOutcome> {
        loop {
            if let WriteOutcome::Aborted = self.retry_while_full(|log| log.append(&append))? {
                return Ok(WriteOutcome::Aborted);
            }
            if self.log.buffered() >= LOG_BATCH_BYTES_MAX {
                break;
            }
            match more.try_recv() {
                Ok(next) => append = next,
                Err(_) => break,
            }
        }
        if let WriteOutcome::Aborted = self.retry_while_full(Log::flush)? {
            return Ok(WriteOutcome::Aborted);
        }
        self.sync()?;
        Ok(WriteOutcome::Done)
    }

    fn sync(&mut self) -> io::Result<()> {
        if let Some(id) = self.log.sync()? {
            // Check after the sync, so that a deletion at any earlier time prevents the acknowledgment.
            self.log.check_files(FileCheck::AfterSync)?;
            self.answers.send(LogResponse::Persisted(id));
        }
        Ok(())
    }

    /// Writes a seal record, or skips it if the disk is full. Skipping is safe, because the next seal also covers these
    /// records and recovery does not require a seal.
    fn seal(&mut self) -> io::Result<WriteOutcome> {
        match self.log.seal() {
            Err(error) if !is_full(&error) => Err(error),
            _ => Ok(WriteOutcome::Done),
        }
    }

    /// Retries `operation` until the disk has enough space for it. To the poll loop this looks like a stalled disk,
    /// except that earlier appends are still acknowledged.
    fn retry_while_full(
        &mut self,
        mut operation: impl FnMut(&mut Log<D>) -> io::Result<()>,
    ) -> io::Result<WriteOutcome> {
        loop {
            match operation(&mut self.log) {
                Ok(()) => break,
                Err(error) if is_full(&error) => {
                    if !std::mem::replace(&mut self.is_full, true) {
                        self.answers.send(LogResponse::Full { what: error.to_string() });
                        match self.log.flush() {
                            Err(error) if !is_full(&error) => return Err(error),
                            Err(_) => {}
                            Ok(()) => self.sync()?,
                        }
                    }
                }
                Err(error) => return Err(error),
            }
            // Deleting the log is a tempting way to free space.
            self.log.check_files(FileCheck::Periodic)?;
            if self.quit.recv_timeout(duration(DISK_FULL_RETRY_DELAY)) == Err(RecvTimeoutError::Disconnected) {
                return Ok(WriteOutcome::Aborted);
            }
        }
        if std::mem::take(&mut self.is_full) {
            self.answers.send(LogResponse::FullNoMore);
        }
        Ok(WriteOutcome::Done)
    }
}

fn read<D: Disk>(mut reader: LogReader<D>, jobs: &mailbox::Receiver<ReaderJob>, responses: &ResponseSender) {
    while let Some(job) = jobs.recv() {
        let response = match job {
            ReaderJob::Index(items) => {
                reader.index(&items);
                continue;
            }
            ReaderJob::Seed(rooms) => {
                reader.seed(rooms, &[]);
                continue;
            }
            ReaderJob::Trim(index) => {
                reader.trim(index);
                continue;
            }
            ReaderJob::Read(request) => reader.read(&request),
        };
        match response {
            Ok(response) => {
                if !responses.send(LogResponse::Read(response)) {
                    return;
                }
            }
            Err(error) => {
                responses.failed(&error);
                return;
            }
        }
    }
}

fn prewrite<D: Disk>(prewriter: &Prewriter<D>) {
    while prewriter.wait() {
        if prewriter.is_bulk_load() {
            prewriter.sleep(duration(PREWRITE_PAUSE));
            continue;
        }
        match prewriter.step() {
            Ok(PrewriteStep::Idle | PrewriteStep::More { behind: true }) => {}
            Ok(PrewriteStep::More { behind: false }) => prewriter.sleep(duration(PREWRITE_PAUSE)),
            // Do not report the error here. If it persists until the segment is needed, the writer hits it too and
            // reports it.
            Err(_) => prewriter.sleep(duration(PREWRITE_RETRY)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::log::ReadRequest;
    use crate::storage::log::disk::RealDisk;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::storage::log::segment::file_name;
    use crate::storage::log::segment::record::{self, ParsedRecord, RecordKind};
    use crate::storage::log::tests::{DIRECTORY, LogModel, ROOT, read_all, try_open};
    use crate::types::{LogIndex, Lsn};
    use std::sync::atomic::{AtomicU64, Ordering};

    fn start<D: Disk>(disk: &D) -> (LogThreads, Arc<AtomicU64>) {
        let opened = try_open(disk).unwrap();
        let wakes = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&wakes);
        let notify = Arc::new(move || {
            counter.fetch_add(1, Ordering::SeqCst);
        });
        (super::start(opened.log, opened.reader, notify, WorstLoss::default()).unwrap(), wakes)
    }

    fn append(id: u64, model: &mut LogModel, texts: usize) -> Append {
        Append {
            id: AppendId(id),
            records: (0..texts).map(|_| model.post(format!("text {id}").as_bytes())).collect(),
            commits: Vec::new(),
            sync: true,
            items: 0,
        }
    }

    fn entries(from: u64) -> ReaderJob {
        ReaderJob::Read(ReadRequest::Entries {
            token: 5,
            group: ROOT,
            from: LogIndex(from),
            to: LogIndex(from + 1000),
            bytes_max: 10_000,
        })
    }

    #[test]
    fn appends_are_persisted_in_order_and_read_back() {
        let dir = tempfile::tempdir().unwrap();
        let disk = RealDisk::new(dir.path());
        let (workers, wakes) = start(&disk);
        let (mut model, mut persisted) = (LogModel::default(), 0);
        for id in 1..=500 {
            workers.appends.try_send(append(id, &mut model, 3)).unwrap();
        }
        while persisted < 500 {
            match workers.answers.recv().unwrap() {
                LogResponse::Persisted(id) => {
                    assert!(id.0 > persisted);
                    persisted = id.0;
                }
                other => panic!("{other:?}"),
            }
        }
        workers.reads.try_send(entries(1000)).unwrap();
        match workers.answers.recv().unwrap() {
            LogResponse::Read(ReadResponse::Entries { token: 5, entries, .. }) => {
                assert_eq!(entries, model.entries[999..])
            }
            other => panic!("{other:?}"),
        }
        assert!(workers.stop().is_empty());
        assert!(wakes.load(Ordering::SeqCst) >= 2);
        let mut opened = try_open(&disk).unwrap();
        assert_eq!(read_all(&mut opened.reader), model.entries);
    }

    #[test]
    fn clean_shutdown_writes_seals_and_syncs_queued_appends() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        let mut model = LogModel::default();
        for id in 1..=20 {
            workers.appends.try_send(append(id, &mut model, 1)).unwrap();
        }
        let left = workers.stop();
        assert_eq!(left.last(), Some(&LogResponse::Persisted(AppendId(20))));
        disk.power_cut(&mut crate::util::rng::Rng::new(1));
        let opened = try_open(&disk).unwrap();
        assert_eq!(opened.groups[0].1, model.recovered(LogIndex(0)));
        assert!(!opened.log.wants_seal());
        assert_eq!(opened.report.cut_bytes, 0);
    }

    #[test]
    fn idle_writer_seals() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        workers.appends.try_send(append(1, &mut LogModel::default(), 1)).unwrap();
        assert_eq!(workers.answers.recv().unwrap(), LogResponse::Persisted(AppendId(1)));
        // With no more appends, a seal must eventually be written.
        while kinds(&disk)[2..] != [RecordKind::Entry, RecordKind::Seal] {
            std::thread::sleep(Duration::from_millis(1));
        }
        assert!(workers.stop().is_empty());
        assert_eq!(kinds(&disk).len(), 4, "only one seal must be written");
    }

    /// Returns the kinds of the records in the first segment.
    fn kinds(disk: &SimDisk) -> Vec<RecordKind> {
        let bytes = disk.contents(&file_name(Lsn(0))).unwrap();
        let (mut kinds, mut at) = (Vec::new(), 0);
        while let ParsedRecord::Record(header, _, size) = record::parse(&bytes[at..], Lsn(at as u64), DIRECTORY) {
            kinds.push(header.kind);
            at += size;
        }
        kinds
    }

    #[test]
    fn disk_failure_is_reported_once_and_stops_the_writer() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        disk.fail_syncs(u32::MAX);
        let mut model = LogModel::default();
        workers.appends.try_send(append(1, &mut model, 1)).unwrap();
        match workers.answers.recv().unwrap() {
            LogResponse::Failed { what } => assert!(what.contains("input/output error"), "{what}"),
            other => panic!("{other:?}"),
        }
        // The thread exits, which disconnects its channel.
        let is_disconnected = |sent| matches!(sent, Err(mailbox::TrySendError::Disconnected(_)));
        while !is_disconnected(workers.appends.try_send(append(2, &mut model, 1))) {
            std::thread::yield_now();
        }
        assert!(workers.stop().is_empty());
    }

    #[test]
    fn deleted_segment_stops_the_writer_whether_idle_or_not_and_nothing_is_acknowledged() {
        for is_idle in [true, false] {
            let disk = SimDisk::new();
            let (workers, _) = start(&disk);
            disk.remove(&file_name(Lsn(0))).unwrap();
            if !is_idle {
                workers.appends.try_send(append(1, &mut LogModel::default(), 1)).unwrap();
            }
            match workers.answers.recv().unwrap() {
                LogResponse::Failed { what } => assert!(what.contains("was deleted or renamed"), "{what}"),
                other => panic!("{other:?}"),
            }
            assert!(workers.stop().is_empty());
        }
    }

    #[test]
    fn full_disk_delays_acknowledgments_until_space_is_available() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        let mut model = LogModel::default();
        let (mut id, mut persisted) = (0, 0);
        let mut submit = |model: &mut LogModel| {
            id += 1;
            workers.appends.try_send(append(id, model, 20)).unwrap();
            id
        };
        // Allow no growth, so that writes succeed only until the segment is full.
        disk.set_space(Some(disk.used()));
        let mut last = submit(&mut model);
        let what = loop {
            match workers.answers.recv().unwrap() {
                LogResponse::Persisted(id) => {
                    persisted = id.0;
                    last = submit(&mut model);
                }
                LogResponse::Full { what } => break what,
                other => panic!("{other:?}"),
            }
        };
        assert!(what.contains("no space"), "{what}");
        assert!(persisted > 0 && persisted < last);
        // Existing entries are still readable.
        workers.reads.try_send(entries(1)).unwrap();
        loop {
            match workers.answers.recv().unwrap() {
                LogResponse::Persisted(id) => assert!(id.0 < last, "an unwritten append was acknowledged"),
                LogResponse::Read(ReadResponse::Entries { entries, .. }) => {
                    break assert_eq!(entries[0], model.entries[0]);
                }
                other => panic!("{other:?}"),
            }
        }
        disk.set_space(None);
        assert_eq!(workers.answers.recv().unwrap(), LogResponse::FullNoMore);
        assert_eq!(workers.answers.recv().unwrap(), LogResponse::Persisted(AppendId(last)));
        assert!(workers.stop().is_empty());
        let mut opened = try_open(&disk).unwrap();
        assert_eq!(read_all(&mut opened.reader), model.entries);
    }

    #[test]
    fn writer_waiting_for_space_stops_on_request_and_keeps_acknowledged_data() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        let mut model = LogModel::default();
        disk.set_space(Some(disk.used()));
        let mut id = 0;
        let persisted = loop {
            id += 1;
            workers.appends.try_send(append(id, &mut model, 20)).unwrap();
            match workers.answers.recv().unwrap() {
                LogResponse::Persisted(_) => {}
                LogResponse::Full { .. } => break id - 1,
                other => panic!("{other:?}"),
            }
        };
        let left = workers.stop();
        assert!(!left.iter().any(|response| matches!(response, LogResponse::Failed { .. })), "{left:?}");
        disk.power_cut(&mut crate::util::rng::Rng::new(1));
        let mut opened = try_open(&disk).unwrap();
        let read = read_all(&mut opened.reader);
        assert!(read.len() as u64 >= persisted * 20);
        assert_eq!(read, model.entries[..read.len()]);
    }

    #[test]
    fn reports_unreadable_record() {
        let disk = SimDisk::new();
        let (workers, _) = start(&disk);
        workers.appends.try_send(append(1, &mut LogModel::default(), 1)).unwrap();
        assert_eq!(workers.answers.recv().unwrap(), LogResponse::Persisted(AppendId(1)));
        let name = file_name(Lsn(0));
        let bytes = disk.contents(&name).unwrap();
        let text = bytes.windows(6).position(|part| part == b"text 1").unwrap();
        disk.flip_bit(&name, text as u64, 1);
        workers.reads.try_send(entries(1)).unwrap();
        match workers.answers.recv().unwrap() {
            LogResponse::Read(ReadResponse::Damaged { what, .. }) => assert!(what.starts_with("log/"), "{what}"),
            other => panic!("{other:?}"),
        }
        drop(workers.stop());
    }
}
