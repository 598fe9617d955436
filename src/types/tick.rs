//! Time types for the sans-IO code, which receives the time as an input and never reads a clock.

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

    /// Parses a duration such as `10m` or `1h30m`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Span> {
        let (mut rest, mut sum) = (text, 0.0);
        while !rest.is_empty() {
            let (number, unit) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
            let end = unit.find(|c: char| c.is_ascii_digit()).unwrap_or(unit.len());
            let ms = match &unit[..end] {
                "ms" => 1.0,
                "s" => 1000.0,
                "m" => 60_000.0,
                "h" => 3_600_000.0,
                "d" => 86_400_000.0,
                _ => return None,
            };
            sum += number.parse::<f64>().ok()? * ms;
            rest = &unit[end..];
        }
        (!text.is_empty()).then_some(Span::from_ms(sum.min(1e15) as u64))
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
