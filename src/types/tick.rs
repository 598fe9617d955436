//! Time types for the sans-IO code, which receives the time as an input and never reads a clock.

use crate::util::quantity::duration_ms;

/// The longest duration that a text can give, about 31,000 years. Adding it to a time cannot overflow.
const PARSED_MS_MAX: u64 = 1_000_000_000_000_000;
/// The longest timeout or interval: ten years.
const TIMEOUT_MS_MAX: u64 = 315_360_000_000;

/// A monotonic timestamp, in microseconds since the start of the process or simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tick(pub u64);

impl Tick {
    #[must_use]
    pub const fn from_ms(ms: u64) -> Tick {
        Tick(ms * 1000)
    }

    #[must_use]
    pub const fn after(self, span: Span) -> Tick {
        Tick(self.0.saturating_add(span.0))
    }

    /// Returns the time elapsed since `earlier`, or 0 if `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Tick) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

/// A duration in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
pub struct Span(pub u64);

impl Span {
    #[must_use]
    pub const fn from_ms(ms: u64) -> Span {
        Span(ms * 1000)
    }

    /// Returns the duration in milliseconds, rounded down.
    #[must_use]
    pub const fn as_ms(self) -> u64 {
        self.0 / 1000
    }

    #[must_use]
    pub const fn times(self, n: u64) -> Span {
        Span(self.0.saturating_mul(n))
    }

    pub(crate) const fn plus(self, other: Span) -> Span {
        Span(self.0.saturating_add(other.0))
    }

    pub(crate) fn clamped_from_ms(ms: u64) -> Span {
        Span::from_ms(ms.min(PARSED_MS_MAX))
    }

    /// Parses a duration such as `10m`, `1h30m`, `1.5h` or `2 days`. A bare number and the unit `M` are invalid.
    #[must_use]
    pub fn parse(text: &str) -> Option<Span> {
        duration_ms(text, f64::trunc).map(Span::clamped_from_ms)
    }

    /// Parses the value of `--timeout` or `--interval`: a number of seconds or a duration, of at most ten years.
    pub(crate) fn parse_timeout(text: &str) -> Option<Span> {
        // Round up so that a tiny duration does not become 0, which has a special meaning.
        let ms = match text.parse::<f64>() {
            Ok(seconds) => (seconds >= 0.0).then(|| (seconds * 1000.0).ceil() as u64),
            Err(_) => duration_ms(text, f64::ceil),
        };
        ms.filter(|ms| *ms <= TIMEOUT_MS_MAX).map(Span::from_ms)
    }
}

/// The current time, read once per loop iteration and passed down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Now {
    /// The monotonic clock, which is used for all timeouts.
    pub tick: Tick,
    /// The wall clock, in milliseconds since the Unix epoch. Used for timestamps and expiry dates.
    pub wall_ms: u64,
}
