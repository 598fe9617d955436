//! Errors about files that were deleted or replaced while the server ran. Storage errors are passed between threads as
//! plain strings, so the kind of loss is encoded in the message.

use std::io;

/// Starts every such message. It extends [`CORRUPTION_PREFIX`](super::CORRUPTION_PREFIX).
const PREFIX: &str = "damaged: data lost: ";
const ACTIVE_SEGMENT: &str = "the active segment ";

/// What was lost, from the least to the most serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DataLoss {
    /// A file whose absence recovery notices. It decides whether the rest is still usable, as it is after an operator
    /// has deleted old segments.
    OtherFile,
    /// The end of the log. What is left may look valid although it lacks a vote, so it must not be used again.
    ActiveSegment,
}

impl DataLoss {
    /// Returns the kind of loss that an error message reports, if any.
    pub(crate) fn of(message: &str) -> Option<DataLoss> {
        let file = message.strip_prefix(PREFIX)?;
        Some(if file.starts_with(ACTIVE_SEGMENT) { DataLoss::ActiveSegment } else { DataLoss::OtherFile })
    }

    pub(crate) fn error(self, file: &str, change: &str) -> io::Error {
        let kind = if self == DataLoss::ActiveSegment { ACTIVE_SEGMENT } else { "" };
        io::Error::other(format!("{PREFIX}{kind}{file} {change} while the server was running"))
    }

    /// Returns the first error that reports the most serious loss, or else the first error. Lost files make other
    /// operations fail too, and those errors are only symptoms.
    pub(crate) fn root_cause<E: ToString>(errors: impl IntoIterator<Item = E>) -> Option<E> {
        errors.into_iter().min_by_key(|error| std::cmp::Reverse(DataLoss::of(&error.to_string())))
    }
}
