//! Limits for comparing the servers' clocks, and for resetting the log's time.

use crate::types::tick::Span;

/// Two clocks agree if they differ by at most this. It is well above the error of NTP and of two measurements.
pub(crate) const CLOCK_TOLERANCE: Span = Span::from_ms(5_000);
/// How often a server reads each peer's clock. A reading costs two small frames.
pub(crate) const CLOCK_PROBE_INTERVAL: Span = Span::from_ms(1_000);
/// A reading that took longer than this does not replace an earlier one, because its error can be as large.
pub(crate) const CLOCK_ROUND_TRIP_MAX: Span = Span::from_ms(1_000);
/// How long the last reading of an unreachable peer counts. Quartz drifts by less than a second in this time.
pub(crate) const CLOCK_READING_TTL: Span = Span::from_ms(3_600_000);
/// How long after its start a server expects to learn the clocks that would settle a disagreement.
pub(crate) const CLOCK_STARTUP_GRACE: Span = Span::from_ms(60_000);
/// Skew is reported once it has lasted this long, so that one bad reading raises no warning.
pub(crate) const CLOCK_SKEW_GRACE: Span = Span::from_ms(3_000);
/// The log's time is in the future if it is ahead of the clocks by more than this. A smaller lead passes before an
/// operator could act.
pub(crate) const LOG_TIME_LEAD_MAX: Span = Span::from_ms(60_000);
/// Maximum resets of the log's time that the state remembers, at 32 bytes each. Reads by time are inexact around
/// earlier ones.
pub(crate) const TIME_RESETS_MAX: usize = 64;
