//! `syncnetctl bench` puts load on a cluster and reports throughput, latency and the servers' self-reported resource
//! usage. One thread with its own poll loop drives all connections and implements the protocol directly, because the
//! client library ([`link`](crate::client::link)) uses a thread per connection and would become the bottleneck. The
//! failover benchmark does use that client, because its reconnect time is part of the measurement.
//!
//! Results are verified even at full speed: acknowledgments and deliveries must arrive in order without gaps, and a
//! sample is fully decoded and compared with what was sent. Any lost, duplicated or rejected message ends the run with
//! exit code 1.
//!
//! Suggested reading order:
//! 1. `net` (the poll loop), `access` (credentials), `connections` (connection setup) and `writers` (posts and
//!    acknowledgments).
//! 2. The benchmarks `publish`, `fanout`, `idle` and `failover`, which uses `local_cluster`.
//! 3. The helpers `schedule`, `window` and `gaps`, which do no I/O.
//! 4. `meter` and `report`, which produce the output.

mod access;
mod connections;
mod failover;
mod fanout;
pub(crate) mod frames;
mod gaps;
mod idle;
mod local_cluster;
mod meter;
mod net;
mod publish;
mod report;
mod schedule;
mod window;
mod writers;

use std::fmt;
use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

use crate::cli::args::bench::{Bench, Workload};
use crate::cli::commands;
use crate::cli::commands::render;
use crate::client::settings::Settings;
use crate::tls::trust::TlsConnector;
use crate::types::Span;
use crate::util::{build, machine};
pub(crate) use access::ClusterAccess;

/// Why a step of the failover benchmark did not finish.
enum StepError {
    /// The user pressed Ctrl-C. Completed runs are still reported.
    Interrupted,
    Failed(BenchError),
}

impl From<BenchError> for StepError {
    fn from(error: BenchError) -> StepError {
        StepError::Failed(error)
    }
}

impl From<StepError> for BenchError {
    fn from(error: StepError) -> BenchError {
        match error {
            StepError::Interrupted => BenchError::interrupted(),
            StepError::Failed(error) => error,
        }
    }
}

/// An error that ends a run early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BenchError {
    /// The error message.
    pub text: String,
    /// The exit code.
    pub code: u8,
}

impl BenchError {
    fn new(code: u8, text: String) -> BenchError {
        BenchError { text, code }
    }

    /// A server is unreachable.
    fn unreachable(address: &str, error: &std::io::Error) -> BenchError {
        BenchError::new(commands::EXIT_UNREACHABLE, format!("cannot connect to {address}: {error}"))
    }

    /// A server did not respond.
    fn no_response(text: &str) -> BenchError {
        BenchError::new(commands::EXIT_UNREACHABLE, text.to_string())
    }

    /// A server rejected a request.
    fn rejected(text: &str) -> BenchError {
        BenchError::new(commands::EXIT_REJECTED, format!("request rejected: {text}"))
    }

    /// A server rejected the credentials.
    fn denied(text: &str) -> BenchError {
        BenchError::rejected(&format!(
            "{text}; a benchmark needs a login or a token of scope write for all rooms, because the operator cannot post"
        ))
    }

    /// A connection was lost.
    fn connection_lost(text: &str) -> BenchError {
        BenchError::new(commands::EXIT_REJECTED, format!("connection lost: {text}"))
    }

    /// A server sent something unexpected.
    fn unexpected(text: String) -> BenchError {
        BenchError::new(commands::EXIT_REJECTED, text)
    }

    /// The user pressed Ctrl-C before there was anything to report.
    fn interrupted() -> BenchError {
        BenchError::failed("interrupted")
    }

    /// A local failure, such as running out of a system resource.
    fn failed(cause: impl fmt::Display) -> BenchError {
        BenchError::new(commands::EXIT_REJECTED, cause.to_string())
    }
}

/// Settings shared by all benchmarks.
struct BenchContext {
    timeout: Span,
    /// The CPUs that this process could run on before it was pinned.
    processors: Vec<u16>,
    progress: Progress,
}

/// Runs a benchmark and returns the exit code.
#[must_use]
pub fn run(bench: &Bench, settings: &Settings, timeout: Span, trust: TlsConnector) -> u8 {
    run_on(bench, timeout, settings.explicit, || Ok(ClusterAccess::from_settings(settings, trust)))
}

/// Runs a benchmark on the cluster that `find` returns. The failover benchmark starts its own cluster instead, unless
/// `is_chosen` says that the command line names one.
pub(crate) fn run_on(
    bench: &Bench,
    timeout: Span,
    is_chosen: bool,
    find: impl FnOnce() -> Result<ClusterAccess, BenchError>,
) -> u8 {
    let all = machine::processors();
    if let Some(processors) = &bench.pin
        && let Err(error) = machine::pin(processors)
    {
        print_error(&format!("--pin: {error}"));
        return commands::EXIT_USAGE;
    }
    let setup = BenchContext { timeout, processors: all, progress: Progress::new() };
    let done = match &bench.kind {
        Workload::Publish(publish) => find().and_then(|access| publish::run(setup, access, publish)),
        Workload::Fanout(fanout) => find().and_then(|access| fanout::run(setup, access, fanout)),
        Workload::Idle(idle) => find().and_then(|access| idle::run(setup, access, idle)),
        Workload::Failover(failover) => {
            is_chosen.then(find).transpose().and_then(|access| failover::run(&setup, access, failover, bench.json))
        }
    };
    let mut report = match done {
        Ok(report) => report,
        Err(trouble) => {
            print_error(&trouble.text);
            return trouble.code;
        }
    };
    if build::IS_UNOPTIMIZED {
        report.unoptimized("load generator");
    }
    let text = if bench.json { report.json() + "\n" } else { report.table() };
    let mut out = std::io::stdout().lock();
    if out.write_all(text.as_bytes()).and_then(|()| out.flush()).is_err() {
        // Stdout is closed. The exit code still reports the result.
    }
    report.exit_code()
}

fn print_error(text: &str) {
    // The text may come from a server, so sanitize it.
    let _ = writeln!(std::io::stderr(), "syncnetctl: {}", render::sanitize(text));
}

/// A progress line on the terminal.
struct Progress {
    terminal: bool,
    started: Instant,
    last_second: u64,
    count: u64,
}

impl Progress {
    fn new() -> Progress {
        Progress { terminal: std::io::stderr().is_terminal(), started: Instant::now(), last_second: 0, count: 0 }
    }

    /// Marks the start of the load.
    fn begin(&mut self) {
        self.started = Instant::now();
    }

    /// Shows the status of a potentially slow setup step.
    fn show(&self, text: &str) {
        if self.terminal {
            let _ = write!(std::io::stderr(), "\r\x1b[K{text}");
        }
    }

    /// Updates the displayed rate once per second, given the total `count` so far.
    fn tick(&mut self, count: u64, unit: &str) {
        let seconds = self.started.elapsed().as_secs();
        if !self.terminal || seconds == self.last_second {
            return;
        }
        let rate = (count - self.count) / (seconds - self.last_second).max(1);
        self.show(&format!("{seconds} s: {} {unit}/s", report::thousands(rate)));
        (self.last_second, self.count) = (seconds, count);
    }

    /// Clears the progress line.
    fn end(&self) {
        self.show("");
    }
}

fn seconds(span: Span) -> Duration {
    Duration::from_micros(span.0)
}
