//! The checks that the rows of several parts share.

use std::fmt;

use crate::limits;
use crate::model::Name;

/// Why a sequence of rows is not a valid snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SnapshotError {
    /// A row is out of order or duplicated.
    Order(&'static str),
    /// A count or size exceeds its limit.
    Bounds(&'static str),
    /// Rows contradict each other.
    Contradiction(&'static str),
    /// Rows are missing.
    Missing(&'static str),
}

impl fmt::Display for SnapshotError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SnapshotError::Order(detail) => write!(f, "out of order or duplicated: {detail}"),
            SnapshotError::Bounds(detail) => write!(f, "count or size out of bounds: {detail}"),
            SnapshotError::Contradiction(detail) => write!(f, "inconsistent rows: {detail}"),
            SnapshotError::Missing(detail) => write!(f, "missing: {detail}"),
        }
    }
}

impl std::error::Error for SnapshotError {}

/// Returns the maximum number of commands in `entries` entries. Each command adds at most one event to a room.
pub(in crate::chat) fn commands_max(entries: u64) -> u64 {
    entries.saturating_mul(limits::ENTRY_COMMANDS_MAX as u64)
}

pub(in crate::chat) fn check_name(name: &Name, bytes_max: usize) -> Result<(), SnapshotError> {
    let fits = name.shown.len() <= bytes_max && name.folded.len() <= bytes_max;
    fits.then_some(()).ok_or(SnapshotError::Bounds("name length"))
}

pub(in crate::chat) fn is_room_name(name: &str) -> bool {
    name.len() <= limits::ROOM_NAME_BYTES_MAX
}

pub(in crate::chat) fn check_chunk_len(len: usize, max_len: usize, detail: &'static str) -> Result<(), SnapshotError> {
    let fits = (1..=max_len).contains(&len);
    fits.then_some(()).ok_or(SnapshotError::Bounds(detail))
}
