//! Durations as people type them. The web UI follows the same rules, and both pass the cases in `tests/cases/times.json`.

use super::inbox::format_delay;
use crate::types::Span;

/// Parses a duration such as `10m`, `1h 30m` or `2 days`.
pub(crate) fn parse_duration(text: &str) -> Option<Span> {
    let text = text.trim().to_lowercase();
    let text =
        ["a ", "an "].iter().find_map(|one| text.strip_prefix(one)).map_or(text.clone(), |unit| format!("1{unit}"));
    let (mut rest, mut sum) = (text.as_str(), 0.0);
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(char::is_alphabetic)?);
        let (unit, tail) = tail.split_at(tail.find(|c: char| !c.is_alphabetic()).unwrap_or(tail.len()));
        let ms = match unit {
            "ms" => 1.0,
            "s" | "sec" | "secs" | "second" | "seconds" => 1e3,
            "m" | "min" | "mins" | "minute" | "minutes" => 60e3,
            "h" | "hr" | "hrs" | "hour" | "hours" => 3600e3,
            "d" | "day" | "days" => 86_400e3,
            "w" | "week" | "weeks" => 604_800e3,
            _ => return None,
        };
        sum += number.trim().parse::<f64>().ok().filter(|number| *number >= 0.0)? * ms;
        rest = tail.trim_start();
    }
    (!text.is_empty()).then_some(Span::from_ms(f64::min(sum, 1e15) as u64))
}

/// Returns a warning if [`parse_duration`] accepts the text, but reads its unit `M` as minutes. In systemd, `M` is a month.
pub(crate) fn duration_warning(text: &str) -> Option<String> {
    let has_unit = text.split(|c: char| !c.is_alphabetic()).any(|unit| unit == "M");
    (has_unit && parse_duration(text).is_some())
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
