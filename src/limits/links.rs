//! Limits for slow links: how timeouts follow the round trip, and how transfers are paced.

use crate::types::tick::Span;

/// The number of samples whose median is a link's round trip. Two outliers, such as pauses of a process, have no effect.
pub(crate) const ROUND_TRIP_SAMPLES: usize = 5;
/// The round trips that a timeout grows by. TCP needs about three to recover from two losses of the same packet.
pub(crate) const TIMEOUT_ROUND_TRIPS: u64 = 4;
/// The most that a server's timeout grows by. It lets the health report show a failure within ten seconds.
pub(crate) const TIMEOUT_ALLOWANCE_MAX: Span = Span::from_ms(2_500);

/// The queueing delay that transfers may cause, or half the round trip if that is more.
pub(crate) const PACING_DELAY: Span = Span::from_ms(50);
/// The smallest and the largest pacing window, in bytes. The smallest takes a quarter of a second at 1 Mbit/s.
pub(crate) const PACING_WINDOW_BYTES: (u64, u64) = (32 * 1024, 16 * 1024 * 1024);
/// The probes per pacing window. With fewer, the link would be idle while the sender waits for a response.
pub(crate) const PACING_PROBES: u64 = 8;
/// The shortest round trip is remembered for one or two of these periods, so that pacing adapts to a new route.
pub(crate) const PACING_PERIOD: Span = Span::from_ms(10_000);

/// The TCP segment size of a link that replaces a stalled one, in bytes. It fits the minimum MTU of IPv6.
pub(crate) const SMALL_SEGMENT_BYTES: u32 = 1200;

/// How long a server's links must work before its failures as the leader are forgotten.
pub(crate) const LEADER_FAILURE_MEMORY: Span = Span::from_ms(300_000);
/// A leader counts as badly placed only if another one would save at least this much of each commit.
pub(crate) const LEADER_PLACEMENT_GAIN_MIN: Span = Span::from_ms(100);
