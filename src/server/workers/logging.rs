//! Asynchronous logging. Lines are formatted by `simplelog` and passed over a bounded channel to a writer thread. When
//! the channel is full, lines are counted and dropped, so a slow disk or a suspended terminal never blocks the event
//! loop.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};
use log::{LevelFilter, Log, Metadata, Record};
use simplelog::{ConfigBuilder, WriteLogger, format_description};

use crate::limits;

/// How long to wait at exit for queued lines to be written.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);

/// A job for the writer thread.
enum LogJob {
    Line(Vec<u8>),
    Reopen,
    Flush(Sender<()>),
}

/// A handle to the writer thread.
#[derive(Clone, Debug)]
pub struct Logging {
    jobs: Sender<LogJob>,
}

impl std::fmt::Debug for LogJob {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("log job")
    }
}

impl Logging {
    /// Starts logging to a file, or to standard error if none is given.
    ///
    /// # Errors
    /// Fails if the file cannot be opened or a logger is already installed.
    pub fn start(level: LevelFilter, file: Option<&Path>) -> io::Result<Logging> {
        let out = match file {
            Some(path) => LogOutput::File(path.to_owned(), append_to(path)?),
            None => LogOutput::Stderr,
        };
        let (jobs, receiver) = bounded(limits::LOG_LINES_MAX);
        let dropped = Arc::new(AtomicU64::new(0));
        let lines = LogLineSender { jobs: jobs.clone(), line: Vec::new(), dropped: Arc::clone(&dropped) };
        thread::Builder::new().name("log".to_owned()).spawn(move || run_writer(&receiver, out, &dropped))?;
        let logger = Logger { inner: WriteLogger::new(level, line_format(), lines), level };
        log::set_boxed_logger(Box::new(logger)).map_err(io::Error::other)?;
        log::set_max_level(level);
        Ok(Logging { jobs })
    }

    /// Reopens the log file after rotation.
    pub fn reopen(&self) {
        let _ = self.jobs.try_send(LogJob::Reopen);
    }

    /// Waits briefly for all queued lines to be written. Call this before exiting.
    pub fn flush(&self) {
        let (done, wait) = bounded(1);
        if self.jobs.send_timeout(LogJob::Flush(done), FLUSH_TIMEOUT).is_ok() {
            let _ = wait.recv_timeout(FLUSH_TIMEOUT);
        }
    }
}

fn line_format() -> simplelog::Config {
    ConfigBuilder::new()
        .set_time_format_custom(format_description!(
            "[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z"
        ))
        .set_max_level(LevelFilter::Off)
        .set_target_level(LevelFilter::Off)
        .set_thread_level(LevelFilter::Off)
        .set_location_level(LevelFilter::Off)
        .build()
}

/// Prefixes each message with its level, without brackets, and replaces control characters. This keeps an untrusted
/// name or user agent from forging log lines or sending terminal escape sequences.
struct Logger {
    inner: Box<WriteLogger<LogLineSender>>,
    level: LevelFilter,
}

impl Log for Logger {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        // The HTTP client would log the URLs and headers of deliveries, which contain credentials.
        metadata.level() <= self.level && !metadata.target().starts_with("ureq")
    }

    fn log(&self, record: &Record<'_>) {
        if !self.enabled(record.metadata()) {
            return;
        }
        let text = sanitize(&record.args().to_string());
        let level = record.level();
        self.inner.log(
            &Record::builder().metadata(record.metadata().clone()).args(format_args!("{level:<5} {text}")).build(),
        );
    }

    fn flush(&self) {}
}

fn sanitize(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { '\u{fffd}' } else { c }).collect()
}

/// Collects the fragments that `simplelog` writes and queues complete lines.
struct LogLineSender {
    jobs: Sender<LogJob>,
    line: Vec<u8>,
    dropped: Arc<AtomicU64>,
}

impl Write for LogLineSender {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.line.extend_from_slice(bytes);
        if self.line.ends_with(b"\n") && self.jobs.try_send(LogJob::Line(std::mem::take(&mut self.line))).is_err() {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The log destination.
enum LogOutput {
    Stderr,
    File(PathBuf, File),
}

fn append_to(path: &Path) -> io::Result<File> {
    OpenOptions::new().create(true).append(true).open(path)
}

impl LogOutput {
    fn write(&mut self, bytes: &[u8]) {
        // A failure to log must not stop the server.
        let _ = match self {
            LogOutput::Stderr => io::stderr().write_all(bytes),
            LogOutput::File(_, file) => file.write_all(bytes),
        };
    }

    fn reopen(&mut self) {
        if let LogOutput::File(path, file) = self
            && let Ok(new) = append_to(path)
        {
            *file = new;
        }
    }
}

fn run_writer(jobs: &Receiver<LogJob>, mut out: LogOutput, dropped: &AtomicU64) {
    while let Ok(job) = jobs.recv() {
        match job {
            LogJob::Line(line) => out.write(&line),
            LogJob::Reopen => out.reopen(),
            LogJob::Flush(done) => {
                let _ = done.send(());
            }
        }
        let lost = dropped.swap(0, Ordering::Relaxed);
        if lost > 0 {
            out.write(format!("({lost} log lines dropped: the log writer cannot keep up)\n").as_bytes());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use log::Level;

    fn logger(channel: usize) -> (Logger, Receiver<LogJob>, Arc<AtomicU64>) {
        let (jobs, receiver) = bounded(channel);
        let dropped = Arc::new(AtomicU64::new(0));
        let lines = LogLineSender { jobs, line: Vec::new(), dropped: Arc::clone(&dropped) };
        let level = LevelFilter::Info;
        (Logger { inner: WriteLogger::new(level, line_format(), lines), level }, receiver, dropped)
    }

    fn emit(logger: &Logger, level: Level, text: &str) {
        logger.log(&Record::builder().level(level).args(format_args!("{text}")).build());
    }

    #[test]
    fn line_has_time_level_and_message() {
        let (logger, jobs, _) = logger(8);
        emit(&logger, Level::Info, "it works");
        emit(&logger, Level::Debug, "not this");
        let Ok(LogJob::Line(line)) = jobs.try_recv() else { panic!("expected a line") };
        let line = String::from_utf8(line).unwrap();
        assert_eq!(line.len(), "2026-11-20T13:00:00.123Z INFO  it works\n".len(), "{line}");
        assert!(line.ends_with("Z INFO  it works\n"), "{line}");
        assert!(jobs.try_recv().is_err());
    }

    #[test]
    fn untrusted_text_cannot_forge_a_line() {
        let (logger, jobs, _) = logger(8);
        emit(&logger, Level::Warn, "name\n2026-11-20 forged\x1b[2J");
        let Ok(LogJob::Line(line)) = jobs.try_recv() else { panic!("expected a line") };
        assert_eq!(line.iter().filter(|b| **b < b' ').count(), 1, "the only control character is the final newline");
        assert!(jobs.try_recv().is_err());
    }

    #[test]
    fn full_channel_drops_and_counts_lines() {
        let (logger, jobs, dropped) = logger(2);
        for n in 0..5 {
            emit(&logger, Level::Error, &n.to_string());
        }
        assert_eq!(jobs.len(), 2);
        assert_eq!(dropped.load(Ordering::Relaxed), 3);
    }
}
