//! Durations and sizes as configuration values: their errors, their limits and their canonical form.

use serde::de::{self, Deserialize, Deserializer, Visitor};
use std::fmt;

use crate::types::Span;
use crate::util::quantity::{DAY_MS, duration_ms, format_duration_ms, has_unit_m, size_bytes};

/// A duration such as `"100ms"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Duration(pub Span);

/// A size such as `"16MiB"`, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size(pub u64);

/// The units of the canonical form, which every release can read. The audit log contains it, so they must not change.
const SIZE_UNITS: [(&str, u64); 5] = [("B", 1), ("KiB", 1 << 10), ("MiB", 1 << 20), ("GiB", 1 << 30), ("TiB", 1 << 40)];
const DURATION_FORMAT: &str = "a quoted duration with a unit, such as \"100ms\", \"3s\", \"10m\", \"24h\" or \"90d\"";
const SIZE_FORMAT: &str = "a quoted size with a unit, such as \"64KiB\", \"16MiB\" or \"20GiB\"";

/// Parses a duration.
pub fn duration(text: &str) -> Result<Span, String> {
    let ms =
        duration_ms(text, f64::round).ok_or_else(|| format!("{text:?} is not {DURATION_FORMAT}{}", unit_hint(text)))?;
    // A `Span` counts microseconds.
    match ms.checked_mul(1000) {
        Some(us) => Ok(Span(us)),
        None => Err(format!("duration {text:?} is too large")),
    }
}

/// Parses a size.
pub fn size(text: &str) -> Result<u64, String> {
    size_bytes(text).ok_or_else(|| format!("{text:?} is not {SIZE_FORMAT}{}", unit_hint(text)))
}

/// Returns an addition to the error about an invalid value, or an empty string.
pub(super) fn unit_hint(text: &str) -> &'static str {
    if has_unit_m(text) { "; M is ambiguous: write m for minutes, 30d for a month, or MiB" } else { "" }
}

/// Formats a duration in the largest unit that represents it exactly. The inverse of [`duration`].
pub fn format_duration(span: Span) -> String {
    let ms = span.as_ms();
    // Earlier releases cannot read weeks.
    format_duration_ms(ms, ms.min(DAY_MS))
}

/// Formats a size in the largest binary unit that represents it exactly. The inverse of [`size`].
pub fn format_size(bytes: u64) -> String {
    let (unit, factor) = SIZE_UNITS
        .into_iter()
        .rev()
        .find(|(_, factor)| bytes >= *factor && bytes.is_multiple_of(*factor))
        .unwrap_or(("B", 1));
    format!("{}{unit}", bytes / factor)
}

struct QuantityVisitor<T> {
    expected: &'static str,
    read: fn(&str) -> Result<T, String>,
}

impl<T> Visitor<'_> for QuantityVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.expected)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<T, E> {
        (self.read)(text).map_err(E::custom)
    }
}

impl<'de> Deserialize<'de> for Duration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        deserializer
            .deserialize_str(QuantityVisitor { expected: DURATION_FORMAT, read: |text| duration(text).map(Duration) })
    }
}

impl<'de> Deserialize<'de> for Size {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Size, D::Error> {
        deserializer.deserialize_str(QuantityVisitor { expected: SIZE_FORMAT, read: |text| size(text).map(Size) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_durations_and_sizes() {
        assert_eq!(duration("100ms"), Ok(Span::from_ms(100)));
        assert_eq!(duration("3 s"), Ok(Span::from_ms(3_000)));
        assert_eq!(duration("90d"), Ok(Span::from_ms(90 * 86_400_000)));
        assert_eq!(size("64KiB"), Ok(65_536));
        assert_eq!(size("20GiB"), Ok(20 << 30));
        for bad in ["", "100", "ms", "-1s", "6M", "1 month", "99999999999999999999s", "18446744073709551615d"] {
            assert!(duration(bad).is_err(), "{bad:?}");
        }
        assert!(duration("18446744073709551615ms").is_err());
        for bad in ["64", "64M", "64kib", "1PiB", "KiB", "99999999999999TiB"] {
            assert!(size(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn formatted_values_round_trip() {
        for text in ["100ms", "3s", "10m", "24h", "90d", "1500ms", "0ms"] {
            assert_eq!(duration(&format_duration(duration(text).unwrap())), duration(text), "{text}");
        }
        assert_eq!(format_duration(Span::from_ms(1500)), "1500ms");
        assert_eq!(format_size(16 << 20), "16MiB");
        assert_eq!(format_size(1025), "1025B");
    }
}
