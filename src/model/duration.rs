//! Durations as people type them, and as the history shows them.

use super::warnings::{UNIT_M_ADVICE, UNIT_M_MEANING};
use crate::types::Span;
use crate::util::quantity::{DAY_MS, HOUR_MS, format_duration_ms, has_unit_m, lenient_duration_ms};

/// Like [`Span::parse`], but reads the unit `M` as minutes. The caller shows the [`duration_warning`].
pub(crate) fn parse_duration(text: &str) -> Option<Span> {
    lenient_duration_ms(text, f64::trunc).map(Span::clamped_from_ms)
}

/// Returns a warning if [`parse_duration`] accepts the text, but reads its unit `M` as minutes. In systemd, `M` is a month.
pub(crate) fn duration_warning(text: &str) -> Option<String> {
    (has_unit_m(text) && parse_duration(text).is_some())
        .then(|| format!("the unit M in {text:?} {UNIT_M_MEANING}; write {UNIT_M_ADVICE}"))
}

/// Formats a duration in the largest unit that divides it, and in days from two days on. The result is part of the replicated
/// history, so it must not change.
pub(crate) fn format_period(ms: u64) -> String {
    match ms {
        0 => "0s".to_string(),
        _ => format_duration_ms(ms, if ms > DAY_MS { DAY_MS } else { HOUR_MS }),
    }
}
