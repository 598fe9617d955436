//! Shared support for process tests: a cluster of `syncnetd` processes with its own ports and directory, and helpers
//! that run the other programs against it. Processes never outlive the test, and a failure prints the command and its
//! output.

// Each test binary uses only part of this module.
#![allow(dead_code)]

pub mod checker;
pub mod checkout;
pub mod cluster;
pub mod copies;
pub mod data;
pub mod environment;
pub mod generated;
pub mod load;
pub mod namespace;
pub mod options;
pub mod ports;
pub mod provider;
pub mod receiver;
pub mod recorder;
pub mod relay;
pub mod run;
pub mod skip;
pub mod terminal;
pub mod watch;

use std::io::{Read, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use tungstenite::{Message, WebSocket};

pub fn package_dir() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the text of a file of the package.
#[track_caller]
pub fn read(path: &str) -> String {
    std::fs::read_to_string(package_dir().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Timeout for every wait. It is generous because the machine may be busy; a passing test never reaches it.
pub const TIMEOUT: Duration = Duration::from_secs(90);

/// Polls until a condition holds, and panics after `TIMEOUT`.
#[track_caller]
pub fn wait_until(description: &str, condition: impl FnMut() -> bool) {
    wait_at_most(TIMEOUT, description, condition);
}

#[track_caller]
fn wait_at_most(timeout: Duration, description: &str, mut condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + timeout;
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {description}");
        std::thread::sleep(Duration::from_millis(30));
    }
}

/// Repeats an interrupted read. The kernel does not restart a read that has a timeout, and even an ignored SIGCHLD interrupts
/// it if the child's parent thread has blocked signals in order to start another process.
pub fn uninterrupted<T>(mut read: impl FnMut() -> std::io::Result<T>) -> std::io::Result<T> {
    loop {
        match read() {
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}

/// Reads from a WebSocket that has a read timeout.
pub fn read_message(socket: &mut WebSocket<impl Read + Write>) -> std::io::Result<Message> {
    uninterrupted(|| {
        socket.read().map_err(|error| match error {
            tungstenite::Error::Io(error) => error,
            other => std::io::Error::other(other),
        })
    })
}

/// What `syncnetctl cert` says whenever it replaces a certificate.
pub const RENEWAL_WARNING: &str = "syncnetctl: warning: an ntfy app that has accepted the previous certificate at a prompt stops \
    notifying once the servers use the new one; have its user install browser-ca.crt on the phone first\n";

/// Prints a line that the test harness shows even if the test passes.
pub fn print_uncaptured(text: &str) {
    let _ = std::io::stderr().write_all(format!("{text}\n").as_bytes());
}
