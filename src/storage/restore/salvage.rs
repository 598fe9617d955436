//! Finds the part of a corrupt source that leads to its latest state. A log has no gaps, so continuing from a checkpoint
//! after a corrupt record gives up the message history before that checkpoint.

use super::error::RestoreError;
use super::source::Source;
use crate::chat::cluster::time_resets::TimeResets;
use crate::chat::command::Stamp;
use crate::consensus::message::EntryKind;
use crate::protocol::wire::entry;
use crate::types::LogIndex;

/// The entries to restore.
#[derive(Debug, Default)]
pub(super) struct Range {
    /// The entry that the starting checkpoint must cover, or `None` to start with the oldest history.
    pub covered: Option<LogIndex>,
    /// The last readable entry, if no checkpoint follows the corruption after it.
    pub last: Option<LogIndex>,
    pub problems: Vec<String>,
}

pub(super) fn readable_range(
    source: &mut Source,
    until_ms: Option<u64>,
    resets: &TimeResets,
) -> Result<Range, RestoreError> {
    let is_late = |stamp: Stamp| until_ms.is_some_and(|until_ms| resets.estimated_time(&stamp) > until_ms);
    let mut range = Range::default();
    let mut base = source.base(None).map(|base| base.map_or(LogIndex(0), |(head, _)| head.at.index));
    loop {
        let mut last = base.as_ref().ok().copied();
        let read = base.and_then(|first| {
            for entry in source.entries_after(first) {
                let entry = entry?;
                let stamp = entry::first_stamp(&entry.payload).filter(|_| entry.kind == EntryKind::Command);
                if stamp.is_some_and(is_late) {
                    break;
                }
                last = Some(entry.index);
            }
            Ok(())
        });
        let problem = match read {
            Ok(()) => return Ok(range),
            Err(RestoreError::Corrupt { problem, .. }) => problem,
            Err(other) => return Err(other),
        };
        range.problems.push(problem.clone());
        match source.base(Some(last.unwrap_or_default().next())) {
            Ok(Some((head, state))) if !is_late(state.clock()) => {
                (base, range.covered) = (Ok(head.at.index), Some(head.at.index));
            }
            Err(error @ RestoreError::Source(_)) => return Err(error),
            _ if last > Some(LogIndex(1)) => return Ok(Range { last, ..range }),
            _ => return Err(RestoreError::Source(format!("{problem}, and no usable checkpoint follows"))),
        }
    }
}
