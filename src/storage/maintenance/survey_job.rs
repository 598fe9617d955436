//! What the node asks about the ages of log entries, and what the maintenance worker responds.

use crate::types::LogIndex;

/// A search in the applied entries `from..=to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SurveyQuery {
    /// Finds the first entry with a message. Reads only one batch.
    FirstMessage { from: LogIndex, to: LogIndex },
    /// Finds the last entry whose log age is at most `age_ms`.
    LastUntil { from: LogIndex, to: LogIndex, age_ms: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SurveyResult {
    /// The search that started at `from` has got this far.
    FirstMessage { from: LogIndex, cursor: MessageCursor },
    /// No entry up to `index` has a log age above `age_ms`.
    LastUntil { index: LogIndex, age_ms: u64 },
    /// An entry is corrupt, or was removed meanwhile.
    Unreadable,
}

/// The progress of a search for the first message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct MessageCursor {
    /// The entry with the message if it is found, and otherwise the next entry to read.
    pub(crate) index: LogIndex,
    /// The log age of the message if it is found, and otherwise a lower bound.
    pub(crate) age_ms: u64,
    pub(crate) is_found: bool,
}
