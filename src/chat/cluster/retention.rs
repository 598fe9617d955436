//! The replicated part of retention by age.
//!
//! A server deletes only whole segments, and only if two trimmed checkpoints cover them. The leader therefore divides the
//! log by time. A *boundary* is two consecutive entries, `Roll` and `Checkpoint`. Once both are trimmed, every server can
//! delete all that precedes them, however late it received the entries.

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::LogIndex;

/// Servers compare their digests at each of these commands. The order of variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RetentionCommand {
    /// Servers write this entry to a new segment, and create a checkpoint at it.
    Roll,
    /// Follows `Roll`, and completes the boundary with a second checkpoint.
    Checkpoint,
    /// Records the log age, from which the next leader continues.
    Tick,
    /// Ends the wait for a confirmation, because no age is set that could delete history by surprise.
    Confirm,
}

/// The second entry of a boundary. The order of fields is part of the checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Boundary {
    pub index: LogIndex,
    pub age_ms: u64,
}

/// The order of fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct RetentionState {
    /// Whether the cluster had messages when it reached feature level 8, and has not confirmed its retention since.
    pub is_unconfirmed: bool,
    /// The latest boundaries, oldest first. At most `limits::BOUNDARIES_MAX`.
    pub boundaries: Vec<Boundary>,
}

impl RetentionState {
    pub(super) fn apply(&mut self, command: RetentionCommand, index: LogIndex, age_ms: u64) {
        match command {
            RetentionCommand::Roll | RetentionCommand::Tick => {}
            RetentionCommand::Confirm => self.is_unconfirmed = false,
            RetentionCommand::Checkpoint => {
                if self.boundaries.len() >= limits::BOUNDARIES_MAX {
                    self.boundaries.remove(0);
                }
                self.boundaries.push(Boundary { index, age_ms });
            }
        }
    }

    /// Returns whether an entry is one of the two of a boundary.
    pub fn is_boundary(&self, index: LogIndex) -> bool {
        self.boundaries.iter().any(|boundary| boundary.index == index || boundary.index == index.next())
    }

    /// Returns whether a value from a checkpoint fits a state at this index and log age.
    pub(super) fn is_valid(&self, applied: LogIndex, age_ms: u64) -> bool {
        self.boundaries.len() <= limits::BOUNDARIES_MAX
            && self.boundaries.iter().map(|boundary| boundary.index).chain([applied]).is_sorted()
            && self.boundaries.iter().map(|boundary| boundary.age_ms).chain([age_ms]).is_sorted()
    }
}
