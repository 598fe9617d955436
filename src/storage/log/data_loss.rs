//! Errors about files that were deleted or replaced while the server ran.

use std::sync::{Arc, Mutex, PoisonError};
use std::{fmt, io};

use super::CORRUPTION_PREFIX;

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
    /// Returns an error that carries a [`LostFile`].
    pub(crate) fn error(self, file: &str, change: &'static str) -> io::Error {
        io::Error::other(LostFile { kind: self, file: file.to_owned(), change })
    }
}

/// Formats the start of every message about this kind of loss.
impl fmt::Display for DataLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subject = if *self == DataLoss::ActiveSegment { " the active segment" } else { "" };
        write!(f, "{CORRUPTION_PREFIX} data lost:{subject}")
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LostFile {
    pub kind: DataLoss,
    file: String,
    change: &'static str,
}

impl LostFile {
    pub fn of(error: &io::Error) -> Option<&LostFile> {
        error.get_ref()?.downcast_ref()
    }
}

impl fmt::Display for LostFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {} while the server was running", self.kind, self.file, self.change)
    }
}

impl std::error::Error for LostFile {}

/// The first of the most serious losses that the storage threads have found. Lost files make other operations fail too,
/// so the failure that reaches the event loop first may be only a symptom. Clones share their value.
#[derive(Clone, Debug, Default)]
pub(crate) struct WorstLoss(Arc<Mutex<Option<LostFile>>>);

impl WorstLoss {
    /// Records the loss that an error carries, if any. A thread must call this before it reports the error.
    pub fn record(&self, error: &io::Error) {
        let Some(lost) = LostFile::of(error) else { return };
        let mut worst = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if worst.as_ref().is_none_or(|worst| worst.kind < lost.kind) {
            *worst = Some(lost.clone());
        }
    }

    pub fn get(&self) -> Option<LostFile> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_of_the_most_serious_losses_is_kept() {
        let worst = WorstLoss::default();
        let record = |kind: DataLoss, file| {
            worst.record(&kind.error(file, "was deleted"));
            worst.get().unwrap().to_string()
        };
        let other = "damaged: data lost: a was deleted while the server was running";
        let active = "damaged: data lost: the active segment c was deleted while the server was running";
        worst.record(&io::Error::other(active));
        assert!(worst.get().is_none(), "the text alone is no loss");
        assert_eq!(record(DataLoss::OtherFile, "a"), other);
        assert_eq!(record(DataLoss::OtherFile, "b"), other);
        assert_eq!(record(DataLoss::ActiveSegment, "c"), active);
        assert_eq!(record(DataLoss::OtherFile, "d"), active);
    }
}
