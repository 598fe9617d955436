//! The progress line of long-running commands.

use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

use rustix::termios::tcgetwinsize;
use unicode_width::UnicodeWidthStr;

/// Interval at which the progress line is redrawn.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(200);

/// A progress line on a terminal. Dropping it erases the line.
pub(super) struct StatusLine {
    /// When the line may be drawn next, or `None` if stderr is not a terminal.
    due: Option<Instant>,
}

impl StatusLine {
    pub fn new() -> StatusLine {
        let is_terminal = io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
        StatusLine { due: is_terminal.then(Instant::now) }
    }

    pub fn draw(&mut self, text: impl FnOnce() -> String) {
        if self.due.is_some_and(|due| due <= Instant::now()) {
            self.due = Some(Instant::now() + PROGRESS_INTERVAL);
            // A line that wraps could not be redrawn.
            let columns = tcgetwinsize(io::stderr()).map_or(0, |size| usize::from(size.ws_col));
            let mut text = text();
            while columns > 0 && text.width() >= columns {
                text.pop();
            }
            let _ = write!(io::stderr(), "\r{text}\x1b[K");
        }
    }

    pub fn erase(&self) {
        if self.due.is_some() {
            let _ = write!(io::stderr(), "\r\x1b[K");
        }
    }
}

impl Drop for StatusLine {
    fn drop(&mut self) {
        self.erase();
    }
}

/// The progress of a command that works through a log.
pub(crate) struct Meter {
    activity: &'static str,
    line: StatusLine,
}

impl Meter {
    pub fn new(activity: &'static str) -> Meter {
        Meter { activity, line: StatusLine::new() }
    }

    pub fn show(&mut self, done: u64, total: u64, unit: &str) {
        let percent = u128::from(done) * 100 / u128::from(total.max(1));
        self.line.draw(|| format!("{}: {done} of {total} {unit} ({percent}%)", self.activity));
    }
}
