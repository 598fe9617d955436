//! Collects the findings of a verification.

use std::io;

use super::fields::Fields;
use crate::limits::OFFLINE_CORRUPT_RANGES_MAX;
use crate::storage::log::checked_file::FileError;
use crate::storage::log::recovery::OpenError;

pub(super) const NEWER: &str = "written by a newer version of this program; use that version to inspect it";

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Informational only.
    Note,
    /// A write was interrupted by a crash. Startup truncates it.
    Torn,
    /// The data could not be inspected.
    Unreadable,
    /// The data is corrupt.
    Damage,
}

impl Severity {
    fn name(self) -> &'static str {
        match self {
            Severity::Note => "note",
            Severity::Torn => "torn",
            Severity::Unreadable => "unreadable",
            Severity::Damage => "damage",
        }
    }
}

/// A problem or note found during verification.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Finding {
    /// The severity.
    pub weight: Severity,
    /// The file, relative to the data directory.
    pub file: String,
    /// The byte offset in the file.
    pub offset: u64,
    /// A description.
    pub text: String,
}

impl Finding {
    /// Formats the finding as a human-readable line.
    #[must_use]
    pub fn line(&self) -> String {
        let Finding { weight: severity, file, offset, text } = self;
        format!("{}: {file} at offset {offset}: {text}", severity.name())
    }

    /// Returns the finding as fields for JSON output.
    #[must_use]
    pub fn fields(&self) -> Fields {
        Fields::new()
            .text("finding", self.weight.name())
            .text("file", &self.file)
            .number("offset", self.offset)
            .text("text", &self.text)
    }
}

/// The findings so far. Only the first ones are listed, but all problems are counted.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub listed: Vec<Finding>,
    pub damaged: u64,
    pub unreadable: u64,
}

impl Findings {
    pub fn add(&mut self, severity: Severity, file: impl Into<String>, offset: u64, text: impl Into<String>) {
        match severity {
            Severity::Damage => self.damaged += 1,
            Severity::Unreadable => self.unreadable += 1,
            Severity::Note | Severity::Torn => {}
        }
        if self.listed.len() < OFFLINE_CORRUPT_RANGES_MAX {
            let (file, text) = (file.into(), text.into());
            self.listed.push(Finding { weight: severity, file, offset, text });
        }
    }

    pub fn is_known(&self, file: &str, offset: u64) -> bool {
        let same = |finding: &Finding| finding.file == file && finding.offset == offset;
        self.listed.iter().any(same)
    }

    /// Records an I/O error for a file.
    pub fn io_error(&mut self, file: &str, offset: u64, error: &io::Error) {
        let severity = match error.kind() {
            // A running server removes files that it no longer needs, so a second run may succeed.
            io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied => Severity::Unreadable,
            _ => Severity::Damage,
        };
        self.add(severity, file, offset, error.to_string());
    }

    pub fn file(&mut self, error: &FileError) {
        match error {
            FileError::Damaged { file, offset, text } => self.add(Severity::Damage, file, *offset, text),
            FileError::Newer { file } => self.add(Severity::Unreadable, file, 0, NEWER),
            FileError::Io { file, error } => self.io_error(file, 0, error),
        }
    }

    pub fn open(&mut self, error: &OpenError, consequence: &str) {
        match error {
            OpenError::Untrusted { file, offset, text } => {
                self.add(Severity::Damage, file, *offset, format!("{text}{consequence}"));
            }
            OpenError::Newer { file, offset } if !self.is_known(file, *offset) => {
                self.add(Severity::Unreadable, file, *offset, NEWER);
            }
            OpenError::Newer { .. } => {}
            OpenError::Io { file, error } if !self.is_known(file, 0) => self.io_error(file, 0, error),
            OpenError::Io { .. } => {}
        }
    }
}
