//! The options of `syncnet tail`, which apply to rooms, the inbox and exports.

use std::time::Duration;

use super::render::Style;
use super::time::LocalClock;
use crate::types::Seq;

/// Where to start reading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartPosition {
    /// Start after the message with this sequence number.
    After(Seq),
    /// Start with the last N messages.
    Last(u32),
    /// Start at this Unix time in milliseconds.
    Since(u64),
}

/// Options of `syncnet tail`.
#[derive(Clone, Debug)]
pub struct TailOptions {
    /// The room name, or `--inbox` for the inbox.
    pub room: String,
    /// Where to start reading.
    pub begin: StartPosition,
    /// Exit after this many messages.
    pub count: Option<u64>,
    /// Keep printing new messages.
    pub follow: bool,
    /// Wait for the room to be created.
    pub wait: bool,
    /// Read from the server's local state, even if it may be out of date.
    pub stale: bool,
    /// Also print room events other than messages.
    pub events: bool,
    /// Stop at this Unix time in milliseconds.
    pub until: Option<u64>,
    /// Print a Markdown timeline.
    pub markdown: bool,
    /// Print each event as a JSON object on its own line instead of as text.
    pub json: bool,
    /// Formats timestamps in local time if stdout is a terminal. `None` for piped output, which uses UTC and has no
    /// date lines.
    pub clock: Option<LocalClock>,
    /// Output styling.
    pub style: Style,
    /// Exit if no room event arrives for this long. `None` waits forever.
    pub timeout: Option<Duration>,
}
