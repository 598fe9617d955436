//! The client commands and their shared parts: exit codes, signal handling, connection status and output.
//!
//! The commands are `send`, `tail`, `search`, `listing`, `chat`, `accounts` and `admin`. They reach the cluster through
//! `connection`, fold events with `timeline`, and print with `render`, `json`, `export` and `time`.

pub mod accounts;
pub(crate) mod admin;
pub mod chat;
pub(crate) mod connection;
mod export;
pub mod json;
pub mod listing;
pub(crate) mod meter;
pub mod render;
pub mod search;
pub mod send;
pub mod tail;
mod tail_options;
pub mod time;
pub mod timeline;

use std::io::{self, Write};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, bounded};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use crate::chat::authorization::{AUDIT_ROOM, HEALTH_ROOM};
use crate::client::core::calls::{DeliveryStatus, Event};
use crate::client::reachability::Reachability;
use crate::limits;
use crate::model::{ErrorCode, ServerAddress};
use crate::tls::trust::TlsConnector;

released_paths!(cli::commands);

/// Exit code: success.
pub const EXIT_OK: u8 = 0;
/// Exit code: a server rejected the request, or a local operation failed.
pub const EXIT_REJECTED: u8 = 1;
/// Exit code: usage error.
pub const EXIT_USAGE: u8 = 2;
/// Exit code: no server is reachable.
pub const EXIT_UNREACHABLE: u8 = 3;
/// Exit code: no quorum.
pub const EXIT_NO_QUORUM: u8 = 4;
/// Exit code: the name or credentials were rejected.
pub const EXIT_AUTH: u8 = 5;
/// Exit code: a message was sent but not acknowledged in time.
pub const EXIT_UNKNOWN: u8 = 6;
/// Exit code: interrupted with nothing unacknowledged. This is the shell convention for SIGINT.
const EXIT_INTERRUPTED: u8 = 130;

/// How often to check for a closed stdout while there is nothing to print.
const STDOUT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The notice that a command prints for [`Event::HistoryChanged`].
const HISTORY_CHANGED: &str = "the cluster's history has changed, probably because of a restore or a takeover; \
                               earlier messages may be gone, and their numbers may be used again";

/// Returns the exit code for an operation that timed out.
#[must_use]
pub fn timeout_code(status: DeliveryStatus) -> u8 {
    match status {
        DeliveryStatus::Unreached => EXIT_UNREACHABLE,
        DeliveryStatus::NoQuorum => EXIT_NO_QUORUM,
        DeliveryStatus::Unknown => EXIT_UNKNOWN,
    }
}

/// Returns the warning shown when `--only` excludes the leader and the remaining servers will not accept writes.
pub fn leader_excluded_warning(leader: &ServerAddress) -> String {
    format!(
        "waiting: messages must go to the leader, {} at {}, which --only excludes; add it with -s or omit \
             --only",
        leader.id,
        render::sanitize(&leader.address)
    )
}

/// Returns the warning shown when a message mentions users who cannot read its room.
pub(crate) fn unreached_warning(users: &[String]) -> String {
    format!("not notified, because they cannot read the room: {}", render::sanitize(&users.join(", ")))
}

pub(crate) fn unmatched_warning(mentions: &[String]) -> String {
    let mentions: Vec<_> = mentions.iter().map(|name| format!("@{}", render::sanitize(name))).collect();
    format!("no one was notified by {}", mentions.join(", "))
}

/// Returns the exit code for a rejection.
#[must_use]
pub fn rejection_code(code: ErrorCode) -> u8 {
    match code {
        ErrorCode::NameTaken
        | ErrorCode::NameOwned
        | ErrorCode::BadName
        | ErrorCode::KeyRevoked
        | ErrorCode::ConfusableName
        | ErrorCode::WrongSecret
        | ErrorCode::LoginNeeded
        | ErrorCode::Suspended
        | ErrorCode::WrongPassword
        | ErrorCode::BadPairing
        | ErrorCode::BadInvitation => EXIT_AUTH,
        _ => EXIT_REJECTED,
    }
}

/// Returns the exit code and the message for a session that cannot be opened.
fn open_failure(code: ErrorCode, text: &str) -> (u8, String) {
    let hint = if code.is_name_conflict() { " (choose another with -u NAME)" } else { "" };
    let subject = if code == ErrorCode::LoginNeeded { "" } else { "name rejected: " };
    (rejection_code(code), format!("{subject}{}{hint}", render::sanitize(text)))
}

static PROGRAM_NAME: std::sync::OnceLock<&str> = std::sync::OnceLock::new();

/// Sets the prefix of [`print_error`] for a program other than `syncnet`.
pub(crate) fn set_program_name(name: &'static str) {
    PROGRAM_NAME.get_or_init(|| name);
}

/// Prints a line to stderr, ignoring write errors.
pub fn print_error(text: &str) {
    let _ = writeln!(io::stderr(), "{}: {text}", PROGRAM_NAME.get().unwrap_or(&"syncnet"));
}

/// Prints the message of a failure, and returns its exit code.
pub(crate) fn report((code, text): (u8, String)) -> u8 {
    print_error(&text);
    code
}

/// Returns the failure for a client that lacks a thread or a descriptor.
fn cannot_start(error: &dyn std::fmt::Display) -> (u8, String) {
    (EXIT_REJECTED, format!("cannot start the client: {error}"))
}

/// Prints lines to stdout.
pub(crate) fn print_lines(lines: &[String]) -> Result<(), OutputError> {
    let mut out = Output::default();
    lines.iter().try_for_each(|line| out.line(line)).and_then(|()| out.flush())
}

/// Delivers SIGINT and SIGTERM through a channel. If a repeated signal forces an exit, `cleanup` runs first.
///
/// # Errors
/// Fails if the signal handler or its thread cannot be set up.
pub fn interrupts(cleanup: impl Fn() + Send + 'static) -> io::Result<Receiver<()>> {
    let mut signals = Signals::new([SIGINT, SIGTERM])?;
    let (sender, receiver) = bounded(1);
    std::thread::Builder::new().name("syncnet-signals".to_string()).spawn(move || {
        for _ in signals.forever() {
            // A second signal that arrives while the first is still queued exits immediately.
            if sender.try_send(()).is_err() {
                cleanup();
                std::process::exit(i32::from(EXIT_UNKNOWN));
            }
        }
    })?;
    Ok(receiver)
}

/// Tracks the state of the connection so that outages and timeouts can be explained to the user.
#[derive(Clone, Debug, Default)]
pub struct ConnectionStatus {
    /// Whether a server is connected.
    pub connected: bool,
    /// Whether the current server, or the last one while disconnected, reported that it has no quorum.
    pub no_quorum: bool,
    servers: Reachability,
    /// Why there is no quorum, if a server has said so.
    cause: Option<String>,
    /// How much longer than its timeout a command waits while nothing indicates an outage.
    extension: Duration,
}

impl ConnectionStatus {
    fn new(trust: &TlsConnector) -> ConnectionStatus {
        let extension = trust.has_default_timeout.then_some(Duration::from_micros(limits::CLIENT_TIMEOUT_EXTENSION.0));
        ConnectionStatus { extension: extension.unwrap_or_default(), ..ConnectionStatus::default() }
    }

    /// Postpones the deadline of a default timeout, as long as a slow link could explain the delay. In an outage, only
    /// the time for reaching the servers is added, so that a distant user outlasts the same failover as a nearby one.
    fn extend(&self, deadline: Instant, allowance: Duration) -> Instant {
        let is_outage = self.no_quorum || self.servers.is_outage();
        deadline
            + if is_outage { self.extension.min(allowance * limits::CLIENT_OUTAGE_ALLOWANCES) } else { self.extension }
    }

    /// Updates the status from an event and reports an outage on stderr.
    ///
    /// # Errors
    /// Returns the exit code and reason if retrying is pointless because every server failed TLS verification.
    pub fn watch(&mut self, event: &Event) -> Result<(), (u8, String)> {
        if let Event::HistoryChanged(_) = event {
            print_error(HISTORY_CHANGED);
        }
        self.check(event)?.into_iter().chain(connection::address_advice_for(event)).for_each(|text| print_error(&text));
        Ok(())
    }

    /// Like [`ConnectionStatus::watch`], but returns a warning instead of printing it.
    fn check(&mut self, event: &Event) -> Result<Option<String>, (u8, String)> {
        let warning = self.update(event).or(connection::remember_cluster(event));
        if self.servers.is_untrusted() { Err(self.failure()) } else { Ok(warning) }
    }

    /// Updates the status from an event. Returns a server's remark, or a warning once per outage, after all servers have
    /// failed, so that the program does not appear to hang.
    fn update(&mut self, event: &Event) -> Option<String> {
        match event {
            Event::Connected { address, quorum, .. } => {
                self.connected = true;
                self.no_quorum = !quorum;
                self.servers.on_connected(address);
            }
            Event::Disconnected { address, reason } => {
                self.connected = false;
                self.servers.on_disconnected(address, reason);
            }
            Event::Unreachable { address, reason } => {
                self.connected = false;
                if self.servers.on_unreachable(address, reason) {
                    return Some(format!("{}; retrying", self.failure().1));
                }
            }
            Event::NoQuorum => self.no_quorum = true,
            Event::Remark(text) => {
                let text = render::sanitize(text);
                if self.no_quorum {
                    self.cause = Some(text.clone());
                }
                return Some(text);
            }
            Event::QuorumBack => (self.no_quorum, self.cause) = (false, None),
            _ => {}
        }
        None
    }

    /// Returns the exit code and error message to use if the command gives up in the current state.
    #[must_use]
    pub fn failure(&self) -> (u8, String) {
        if !self.connected && (!self.no_quorum || self.servers.is_outage()) {
            let failure = self.servers.main_failure().unwrap_or("no response yet");
            (EXIT_UNREACHABLE, format!("no server is reachable (last attempt: {})", render::sanitize(failure)))
        } else if !self.no_quorum {
            let text = "no response in time: the network is slow, or no reachable server has a quorum";
            (EXIT_NO_QUORUM, format!("{text}; retry with a longer --timeout"))
        } else {
            (EXIT_NO_QUORUM, self.cause.clone().unwrap_or_else(|| "no reachable server has a quorum".to_string()))
        }
    }
}

/// Resolves a `--timeout` value against its default. `None` means no timeout.
#[must_use]
pub fn timeout(given: Option<crate::types::Span>, default: Option<Duration>) -> Option<Duration> {
    match given {
        Some(span) if span.0 == 0 => None,
        Some(span) => Some(Duration::from_micros(span.0)),
        None => default,
    }
}

/// Returns true if stdout is a pipe whose reader has gone away. Normally a failed write reveals this, but a program
/// with nothing to print has to check explicitly or it would keep running forever.
#[must_use]
pub fn stdout_is_closed() -> bool {
    let out = io::stdout();
    // With no events requested, `poll` reports only errors and hangups.
    let mut fds = [PollFd::new(&out, PollFlags::empty())];
    poll(&mut fds, Some(&Timespec::default())).is_ok_and(|ready| ready > 0)
}

/// Buffered stdout that distinguishes a closed pipe from a write error.
pub struct Output {
    out: io::BufWriter<io::Stdout>,
}

/// Why output had to stop.
#[derive(Debug)]
pub enum OutputError {
    /// The reader closed the pipe.
    Closed,
    /// A write failed.
    Failed(io::Error),
}

impl OutputError {
    /// Reports a write error and returns the exit code. A closed pipe counts as success.
    #[must_use]
    pub fn code(&self) -> u8 {
        match self {
            OutputError::Closed => EXIT_OK,
            OutputError::Failed(error) => {
                print_error(&format!("cannot write to stdout: {error}"));
                EXIT_REJECTED
            }
        }
    }
}

impl From<io::Error> for OutputError {
    fn from(error: io::Error) -> OutputError {
        match error.kind() {
            io::ErrorKind::BrokenPipe => OutputError::Closed,
            _ => OutputError::Failed(error),
        }
    }
}

impl Default for Output {
    fn default() -> Output {
        Output { out: io::BufWriter::new(io::stdout()) }
    }
}

impl Output {
    /// Writes a line.
    ///
    /// # Errors
    /// Fails if stdout is closed or cannot be written.
    pub fn line(&mut self, line: &str) -> Result<(), OutputError> {
        self.out.write_all(line.as_bytes())?;
        self.out.write_all(b"\n")?;
        Ok(())
    }

    /// Flushes buffered output.
    ///
    /// # Errors
    /// Fails if stdout is closed or cannot be written.
    pub fn flush(&mut self) -> Result<(), OutputError> {
        Ok(self.out.flush()?)
    }
}

/// Describes the rejection of a request that names these users.
fn account_rejection(code: ErrorCode, users: &[String]) -> String {
    render::sanitize(&code.message_for_users(users))
}

/// Says why one of the cluster's own rooms does not exist: its first entry creates it. Returns `None` for any other room.
fn describe_empty_cluster_room(name: &str) -> Option<&'static str> {
    match name.to_ascii_lowercase().as_str() {
        AUDIT_ROOM => Some("the audit log is empty"),
        HEALTH_ROOM => Some("the cluster has raised no alerts"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outage_is_reported_once_after_all_servers_failed() {
        let mut status = ConnectionStatus::default();
        let mut fails = |address: &str| {
            let (address, reason) = (address.to_string(), "connection refused".to_string());
            status.update(&Event::Unreachable { address, reason })
        };
        assert_eq!([fails("a:1"), fails("b:1")], [None, None]);
        let warning = "no server is reachable (last attempt: a:1: connection refused); retrying";
        assert_eq!(fails("a:1").as_deref(), Some(warning));
        assert_eq!([fails("b:1"), fails("a:1")], [None, None]);
    }

    #[test]
    fn tls_failure_is_reported_in_preference_to_an_unreachable_server() {
        let mut status = ConnectionStatus::default();
        for (address, reason) in
            [("a:1", "connection refused"), ("b:1", "TLS: not trusted"), ("a:1", "connection refused")]
        {
            let _ = status.update(&Event::Unreachable { address: address.to_string(), reason: reason.to_string() });
        }
        assert!(status.failure().1.contains("b:1: TLS: not trusted"), "{:?}", status.failure());
    }

    #[test]
    fn gives_up_only_if_every_server_fails_tls() {
        let gives_up = |reasons: [&str; 3]| {
            let mut status = ConnectionStatus::default();
            let addresses = ["a:1", "b:1", "a:1"].into_iter().zip(reasons);
            let events = addresses.map(|(address, reason)| (address.to_string(), reason.to_string()));
            events
                .map(|(address, reason)| status.watch(&Event::Unreachable { address, reason }))
                .any(|result| result.is_err())
        };
        assert!(gives_up(["TLS: not trusted"; 3]));
        assert!(!gives_up(["TLS: not trusted", "connection refused", "TLS: not trusted"]));
    }

    #[test]
    fn an_outage_extends_a_default_timeout_only_on_a_slow_link() {
        let now = Instant::now();
        let added = |extension, no_quorum, allowance| {
            let status =
                ConnectionStatus { extension: Duration::from_secs(extension), no_quorum, ..Default::default() };
            (status.extend(now, Duration::from_secs(allowance)) - now).as_secs()
        };
        assert_eq!([added(45, false, 0), added(45, true, 0), added(45, true, 6), added(0, true, 6)], [45, 0, 24, 0]);
    }

    #[test]
    fn no_quorum_is_reported_until_every_server_is_unreachable() {
        let mut status = ConnectionStatus { no_quorum: true, ..ConnectionStatus::default() };
        status.servers.on_connected("a:1");
        for (address, code) in [("b:1", EXIT_NO_QUORUM), ("c:1", EXIT_NO_QUORUM), ("a:1", EXIT_UNREACHABLE)] {
            let (address, reason) = (address.to_string(), "connection refused".to_string());
            let warning = status.update(&Event::Unreachable { address, reason });
            assert_eq!((status.failure().0, warning.is_some()), (code, code == EXIT_UNREACHABLE));
        }
    }
}
