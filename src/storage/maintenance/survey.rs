//! Searches the log by age. Neither the state nor the indexes know how old a message is.

use std::io;

use super::MaintenanceReport;
use super::progress::BuildError;
use super::survey_job::{MessageCursor, SurveyQuery, SurveyResult};
use super::worker::MaintenanceWorker;
use crate::chat::command::{Command, Stamp};
use crate::consensus::message::{Entry, EntryKind};
use crate::limits;
use crate::model::{Amendment, EventKind};
use crate::protocol::wire::entry::parse_commands;
use crate::storage::log::disk::Disk;
use crate::types::{LogIndex, Position, RoomId, Seq};

impl<D: Disk> MaintenanceWorker<D> {
    pub(super) fn survey(&mut self, query: SurveyQuery) -> io::Result<()> {
        let result = match query {
            SurveyQuery::FirstMessage { from, to } => self.first_message(from, to),
            SurveyQuery::LastUntil { from, to, age_ms } => self.last_until(from, to, age_ms),
        };
        self.report(MaintenanceReport::Surveyed(match result {
            Ok(result) => result,
            Err(BuildError::Unavailable(_)) => SurveyResult::Unreadable,
            Err(BuildError::Io(error)) => return Err(error),
        }));
        Ok(())
    }

    fn first_message(&mut self, from: LogIndex, to: LogIndex) -> Result<SurveyResult, BuildError> {
        let mut cursor = MessageCursor { index: from, age_ms: 0, is_found: false };
        for entry in self.entries(from, to, limits::SURVEY_BYTES_MAX)? {
            cursor.age_ms = age_of(&entry).unwrap_or(cursor.age_ms);
            cursor.is_found = commands(&entry).any(|(stamp, command)| has_message_text(&stamp, &command));
            if cursor.is_found {
                break;
            }
            cursor.index = entry.index.next();
        }
        Ok(SurveyResult::FirstMessage { from, cursor })
    }

    /// Does a binary search, which works because the log age never decreases.
    fn last_until(&mut self, mut from: LogIndex, mut to: LogIndex, age_ms: u64) -> Result<SurveyResult, BuildError> {
        while from <= to {
            let middle = LogIndex(from.0.midpoint(to.0));
            if self.first_age(middle, to)?.is_some_and(|found_ms| found_ms <= age_ms) {
                from = middle.next();
            } else {
                to = middle.previous();
            }
        }
        Ok(SurveyResult::LastUntil { index: to, age_ms })
    }

    /// Returns the log age of the first entry in the range that has one.
    fn first_age(&mut self, from: LogIndex, to: LogIndex) -> Result<Option<u64>, BuildError> {
        for index in (from.0..=to.0).map(LogIndex) {
            if let Some(age_ms) = self.entries(index, index, limits::SURVEY_BYTES_MAX)?.first().and_then(age_of) {
                return Ok(Some(age_ms));
            }
        }
        Ok(None)
    }
}

/// Returns the commands of an applied entry, which are known to be valid.
fn commands(entry: &Entry) -> impl Iterator<Item = (Stamp, Command<'_>)> {
    parse_commands(&entry.payload).ok().filter(|_| entry.kind == EntryKind::Command).into_iter().flatten().flatten()
}

fn age_of(entry: &Entry) -> Option<u64> {
    commands(entry).next().map(|(stamp, _)| stamp.age_ms)
}

/// Counts rejected commands too, because their text is on disk.
fn has_message_text(stamp: &Stamp, command: &Command<'_>) -> bool {
    command.event(stamp, (RoomId::LOBBY, Position(1), Seq(1))).is_some_and(|event| match event.what {
        EventKind::Amended(_, amendment) => matches!(*amendment, Amendment::Text(_)),
        kind => matches!(kind, EventKind::Message(_) | EventKind::Notice(_) | EventKind::File(_)),
    })
}
