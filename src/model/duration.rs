//! Durations as people type them, and as the history shows them.

use super::inbox::format_delay;
use crate::types::Span;
use crate::util::quantity::{has_unit_m, lenient_duration_ms};

/// Like [`Span::parse`], but reads the unit `M` as minutes. The caller shows the [`duration_warning`].
pub(crate) fn parse_duration(text: &str) -> Option<Span> {
    lenient_duration_ms(text, f64::trunc).map(Span::clamped_from_ms)
}

/// Returns a warning if [`parse_duration`] accepts the text, but reads its unit `M` as minutes. In systemd, `M` is a month.
pub(crate) fn duration_warning(text: &str) -> Option<String> {
    (has_unit_m(text) && parse_duration(text).is_some())
        .then(|| format!("the unit M in {text:?} means minutes, not months; write m for minutes, or 30d for a month"))
}

/// Formats a duration in the largest unit that divides it, and in days from two days on. The result is part of the replicated
/// history, so it must not change.
pub(crate) fn format_period(ms: u64) -> String {
    const DAY_MS: u64 = 86_400_000;
    match ms {
        0 => "0s".to_string(),
        _ if ms > DAY_MS && ms.is_multiple_of(DAY_MS) => format!("{}d", ms / DAY_MS),
        _ => format_delay(ms),
    }
}
