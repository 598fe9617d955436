//! Limits for restoring a cluster.

use crate::types::tick::Span;

/// Maximum restores that the state remembers, at 16 bytes each. Forgetting one only affects how ids from before the next
/// restore compare with log indexes, which can hide old inbox items.
pub(crate) const RESTORES_MAX: usize = 256;
/// Maximum amount by which a restore shifts ids. Ids must stay below 2^53 to be exact in JavaScript. A restore uses the
/// Unix time in microseconds, which reaches this value in the year 2112.
pub(crate) const ID_OFFSET_MAX: u64 = 1 << 52;
/// Minimum step of ids and Lamport times if a restore cannot derive them from the clock. It covers 12 hours of lost
/// history at 100,000 commands per second.
pub(crate) const RESTORE_STEP_MIN: u64 = 1 << 32;
/// Bytes of log that a restore writes per byte of checkpoint, so that a large state does not dominate its duration.
pub(crate) const IMPORT_LOG_BYTES_PER_CHECKPOINT_BYTE: u64 = 4;
/// How long a restored server looks for a running cluster before its first start. It covers an election.
pub(crate) const RESTORED_PROBE_TIMEOUT: Span = Span::from_ms(3_000);
/// Delay before it asks a server without a quorum again.
pub(crate) const RESTORED_PROBE_INTERVAL: Span = Span::from_ms(200);
/// Where the Lamport times of a new cluster start: above those of clusters that have counted from 0, and below those that a
/// restore takes from the clock. Two clusters of ten million commands overlap with a chance of 1 in 2,500.
pub(crate) const FIRST_LAMPORT_RANGE: (u64, u64) = (1_000_000_000, 50_000_000_000);
