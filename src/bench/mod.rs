//! `syncnetctl bench` puts load on a cluster and reports throughput, latency and the servers' self-reported resource
//! usage. One thread with its own poll loop drives all connections and implements the protocol directly, because the
//! client library ([`link`](super::link)) uses a thread per connection and would become the bottleneck. The failover
//! benchmark does use that client, because its reconnect time is part of the measurement.
//!
//! Results are verified even at full speed: acknowledgments and deliveries must arrive in order without gaps, and a
//! sample is fully decoded and compared with what was sent. Any lost, duplicated or rejected message ends the run with
//! exit code 1.
//!
//! Reading order: `net` (the poll loop), `crew` (connection setup), `writers` (posts and acknowledgments); the
//! benchmarks `publish`, `fanout`, `idle` and `failover` with `own` (its local cluster); the I/O-free helpers `pace`,
//! `window` and `gaps`; and `meter` and `report` for the output.

mod crew;
mod failover;
mod fanout;
mod frames;
mod gaps;
mod idle;
mod meter;
mod net;
mod own;
mod pace;
mod publish;
mod report;
mod window;
mod writers;

use std::fmt;
use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

use crate::cli::bench::{Bench, Kind};
use crate::client::settings::Settings;
use crate::machine;
use crate::programs;
use crate::programs::render;
use crate::tls::trust::Trust;
use crate::types::Span;

/// An error that ends a run early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The error message.
    pub text: String,
    /// The exit code.
    pub code: u8,
}

impl Trouble {
    fn new(code: u8, text: String) -> Trouble {
        Trouble { text, code }
    }

    /// A server is unreachable.
    fn unreached(address: &str, error: &std::io::Error) -> Trouble {
        Trouble::new(programs::UNREACHED, format!("cannot connect to {address}: {error}"))
    }

    /// A server did not respond.
    fn silent(text: &str) -> Trouble {
        Trouble::new(programs::UNREACHED, text.to_string())
    }

    /// A server rejected a request.
    fn refused(text: &str) -> Trouble {
        Trouble::new(programs::REFUSED, format!("request rejected: {text}"))
    }

    /// A connection was lost.
    fn gone(text: &str) -> Trouble {
        Trouble::new(programs::REFUSED, format!("connection lost: {text}"))
    }

    /// A server sent something unexpected.
    fn wrong(text: String) -> Trouble {
        Trouble::new(programs::REFUSED, text)
    }

    /// The user pressed Ctrl-C before there was anything to report.
    fn interrupted() -> Trouble {
        Trouble::failed("interrupted")
    }

    /// A local failure, such as running out of a system resource.
    fn failed(cause: impl fmt::Display) -> Trouble {
        Trouble::new(programs::REFUSED, cause.to_string())
    }
}

/// Settings shared by all benchmarks.
struct Setup<'a> {
    settings: &'a Settings,
    timeout: Span,
    trust: Trust,
    /// The CPUs that this process could run on before it was pinned.
    processors: Vec<u16>,
    progress: Progress,
}

/// Runs a benchmark and returns the exit code.
#[must_use]
pub fn run(bench: &Bench, settings: &Settings, timeout: Span, trust: Trust) -> u8 {
    let all = machine::processors();
    if let Some(processors) = &bench.pin
        && let Err(error) = machine::pin(processors)
    {
        complain(&format!("--pin: {error}"));
        return programs::MISUSED;
    }
    let setup = Setup { settings, timeout, trust, processors: all, progress: Progress::new() };
    let done = match &bench.kind {
        Kind::Publish(publish) => publish::run(setup, publish),
        Kind::Fanout(fanout) => fanout::run(setup, fanout),
        Kind::Idle(idle) => idle::run(setup, idle),
        Kind::Failover(failover) => failover::run(setup, failover, bench.json),
    };
    let report = match done {
        Ok(report) => report,
        Err(trouble) => {
            complain(&trouble.text);
            return trouble.code;
        }
    };
    let text = if bench.json { report.json() + "\n" } else { report.table() };
    let mut out = std::io::stdout().lock();
    if out.write_all(text.as_bytes()).and_then(|()| out.flush()).is_err() {
        // Stdout is closed. The exit code still reports the result.
    }
    report.exit_code()
}

fn complain(text: &str) {
    // The text may come from a server, so sanitize it.
    let _ = writeln!(std::io::stderr(), "syncnetctl: {}", render::clean(text));
}

/// A progress line on the terminal.
struct Progress {
    terminal: bool,
    begun: Instant,
    told: u64,
    count: u64,
}

impl Progress {
    fn new() -> Progress {
        Progress { terminal: std::io::stderr().is_terminal(), begun: Instant::now(), told: 0, count: 0 }
    }

    /// Marks the start of the load.
    fn begin(&mut self) {
        self.begun = Instant::now();
    }

    /// Shows the status of a potentially slow setup step.
    fn say(&self, text: &str) {
        if self.terminal {
            let _ = write!(std::io::stderr(), "\r\x1b[K{text}");
        }
    }

    /// Updates the displayed rate once per second, given the total `count` so far.
    fn tick(&mut self, count: u64, what: &str) {
        let seconds = self.begun.elapsed().as_secs();
        if !self.terminal || seconds == self.told {
            return;
        }
        let rate = (count - self.count) / (seconds - self.told).max(1);
        self.say(&format!("{seconds} s: {} {what}/s", report::thousands(rate)));
        (self.told, self.count) = (seconds, count);
    }

    /// Clears the progress line.
    fn end(&self) {
        self.say("");
    }
}

fn seconds(span: Span) -> Duration {
    Duration::from_micros(span.0)
}
