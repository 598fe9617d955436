//! The progress line of commands that work through a log.

use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

/// Interval at which the progress line is redrawn.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);

/// A progress line on a terminal. Dropping it erases the line.
pub(crate) struct Meter {
    activity: &'static str,
    /// When the line may be drawn next, or `None` if stderr is not a terminal.
    due: Option<Instant>,
}

impl Meter {
    pub fn new(activity: &'static str) -> Meter {
        let is_terminal = io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
        Meter { activity, due: is_terminal.then(Instant::now) }
    }

    pub fn show(&mut self, done: u64, total: u64) {
        if self.due.is_some_and(|due| due <= Instant::now()) {
            self.due = Some(Instant::now() + PROGRESS_INTERVAL);
            let percent = u128::from(done) * 100 / u128::from(total.max(1));
            let _ = write!(io::stderr(), "\r{}: {done} of {total} entries ({percent}%)\x1b[K", self.activity);
        }
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        if self.due.is_some() {
            let _ = write!(io::stderr(), "\r\x1b[K");
        }
    }
}
