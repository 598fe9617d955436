//! Shared support for process tests: a cluster of `syncnetd` processes with its own ports and directory, and helpers
//! that run the other programs against it. Processes never outlive the test, and a failure prints the command and its
//! output.

// Each test binary uses only part of this module.
#![allow(dead_code)]

pub mod cluster;
pub mod run;
pub mod screen;
pub mod terminal;

use std::path::PathBuf;
use std::time::{Duration, Instant};

pub fn package() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Timeout for every wait. It is generous because the machine may be busy; a passing test never reaches it.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// Polls until a condition holds, and panics after `PATIENCE`.
pub fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !holds() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(30));
    }
}
