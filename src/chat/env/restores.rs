//! Maps log indexes to the ids of rooms, sessions and accounts.
//!
//! An id is the index of the entry that created its owner. A restored log reuses the indexes of the entries that were
//! lost, so each restore adds an offset that keeps their ids from returning.

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::types::LogIndex;

/// The restores in a cluster's history. Its contents are not part of the library's API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Restores(
    /// The entry of each restore and the offset from there on. Indexes increase, and offsets never decrease.
    Vec<(LogIndex, u64)>,
);

impl Restores {
    pub(in crate::chat) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the id of whatever the entry at `index` creates.
    pub(in crate::chat) fn id_at(&self, index: LogIndex) -> u64 {
        let offset = self.0.iter().rev().find(|(from, _)| *from <= index).map_or(0, |(_, offset)| *offset);
        index.0.saturating_add(offset)
    }

    /// Records a restore at `index`, from which ids continue at `first_id` unless they are already higher.
    pub(in crate::chat) fn add(&mut self, index: LogIndex, first_id: u64) {
        let offset = first_id.min(limits::ID_OFFSET_MAX).max(self.id_at(index)) - index.0;
        self.0.retain(|(from, _)| *from < index);
        if self.0.len() == limits::RESTORES_MAX {
            self.0.remove(0);
        }
        self.0.push((index, offset));
    }

    /// Returns whether applying the entries up to `applied` could have produced this list.
    pub(in crate::chat) fn is_valid(&self, applied: LogIndex) -> bool {
        self.0.len() <= limits::RESTORES_MAX
            && self.0.is_sorted_by(|one, next| one.0 < next.0 && one.1 <= next.1)
            && self.0.last().is_some_and(|&(index, offset)| index <= applied && offset <= limits::ID_OFFSET_MAX)
    }
}
