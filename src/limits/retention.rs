//! Limits of retention by age.

use crate::types::tick::Span;

/// Number of boundaries per retention age. Each costs a segment and two checkpoints until it expires. With twelve, a
/// message stays on disk for up to 8.3% longer than the age, which leaves a margin to [`RETENTION_SLACK_DIVISOR`].
pub(crate) const BOUNDARIES_PER_AGE: u64 = 12;
/// Added to the interval between boundaries, so that a short retention does not keep the disk busy with new segments.
pub(crate) const BOUNDARY_INTERVAL_EXTRA: Span = Span::from_ms(5_000);
/// Maximum boundaries in the state, at 16 bytes each. Enough for the old and the new age after a change.
pub(crate) const BOUNDARIES_MAX: usize = 32;
/// Maximum checkpoints that wait for the maintenance worker. A server that catches up passes many boundaries at once.
pub(crate) const CHECKPOINTS_DUE_MAX: usize = 2 * BOUNDARIES_MAX;
/// Free space, in segments, below which a boundary starts no new segment. A leader needs two after the next one is
/// allocated, and retention must not take those.
pub(crate) const BOUNDARY_FREE_SEGMENTS_MIN: u64 = 4;
/// How often per retention age an idle leader records the log age, and expired messages are trimmed. A change of the
/// leader delays retention by up to one such interval.
pub(crate) const RETENTION_TICKS_PER_AGE: u64 = 1_000;
/// The bounds of that interval. Each entry costs a disk sync on every server, and a trim empties the event cache.
pub(crate) const RETENTION_TICK_RANGE: (Span, Span) = (Span::from_ms(5_000), Span::from_ms(60_000));
/// A message is overdue once it has outlived the age by the age divided by this, plus [`RETENTION_SLACK`].
pub(crate) const RETENTION_SLACK_DIVISOR: u64 = 10;
pub(crate) const RETENTION_SLACK: Span = Span::from_ms(60_000);
/// How long retention has to catch up after an outage or a change of the setting, before it is reported as overdue.
pub(crate) const RETENTION_GRACE: Span = Span::from_ms(30_000);
/// Bytes of the log that one step of the search for the oldest message reads. The first step usually finds it.
pub(crate) const SURVEY_BYTES_MAX: usize = 16 * 1024;
/// Delay before a search that met an unreadable entry is repeated, which leaves time for a repair.
pub(crate) const SURVEY_RETRY_DELAY: Span = Span::from_ms(5_000);
/// A message that its boundary has not removed is erased once it has outlived the age by the age divided by this, plus
/// [`ERASURE_SLACK`]. That lies between the boundary and the deadline. Each erasure replays the log between two
/// checkpoints twice, and copies up to one segment.
pub(crate) const ERASURE_SLACK_DIVISOR: u64 = 11;
pub(crate) const ERASURE_SLACK: Span = Span::from_ms(15_000);
/// Delay between the dry run of an erasure and the erasure, during which peers can fetch what they found corrupt.
pub(crate) const ERASURE_DELAY: Span = Span::from_ms(10_000);
