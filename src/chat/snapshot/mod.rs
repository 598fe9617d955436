//! The snapshot: the state serialized as rows, as stored in a checkpoint.
//!
//! Rows hold only what cannot be derived from other rows. Each fact appears once and in a fixed order, so equal states
//! produce equal rows. Indexes are rebuilt when the rows are loaded.
//!
//! Rows come from disk or from another server, so [`SnapshotBuilder`] does not trust them. It rejects rows that could
//! not result from applying a log, so the rebuilt state satisfies the same invariants as one built by `State::apply`.

pub(super) mod checks;
pub(super) mod records;
mod rows;
pub(super) mod writer;

pub use self::checks::SnapshotError;
pub use self::records::Records;
pub use self::rows::{SnapshotRow, StoredOutcome};
pub use crate::chat::state::snapshot::SnapshotBuilder;
