//! The grammars of durations and sizes, for the command line, the chat, HTTP and the configuration.
//!
//! The web UI has the same durations, and both pass the cases in `tests/cases/times.json`. `build.rs` compiles this file
//! too, so it imports nothing.

pub(crate) const HOUR_MS: u64 = 3_600_000;
pub(crate) const DAY_MS: u64 = 24 * HOUR_MS;

/// The names of each unit, and its milliseconds, in ascending order. The first name is printed. The replicated history
/// and the audit log contain it, so it must not change.
pub(crate) const DURATION_UNITS: [(&[&str], u64); 6] = [
    (&["ms"], 1),
    (&["s", "sec", "secs", "second", "seconds"], 1_000),
    (&["m", "min", "mins", "minute", "minutes"], 60_000),
    (&["h", "hr", "hrs", "hour", "hours"], HOUR_MS),
    (&["d", "day", "days"], DAY_MS),
    (&["w", "week", "weeks"], 7 * DAY_MS),
];

/// How to turn a fractional result into an integer, such as [`f64::round`].
pub(crate) type Rounding = fn(f64) -> f64;

/// Parses a duration such as `10m`, `1h 30m`, `1.5h` or `2 days` into milliseconds, saturating at `u64::MAX`.
///
/// Rejects the unit `M`, which is a month in systemd and a mebibyte in `du`.
pub(crate) fn duration_ms(text: &str, rounding: Rounding) -> Option<u64> {
    // The lenient form reads `a 5m` as `15m`.
    let is_ambiguous = text.trim_start().starts_with(char::is_alphabetic) && text.contains(char::is_numeric);
    lenient_duration_ms(text, rounding).filter(|_| !is_ambiguous && !has_unit_m(text))
}

/// Like [`duration_ms`], but reads `M` as minutes. Only for the places where a release has done so.
pub(crate) fn lenient_duration_ms(text: &str, rounding: Rounding) -> Option<u64> {
    let text = text.trim().to_lowercase();
    let text =
        ["a ", "an "].iter().find_map(|one| text.strip_prefix(one)).map_or(text.clone(), |unit| format!("1{unit}"));
    let terms = terms(&text, duration_unit)?;
    exact_sum(&terms).or_else(|| approximate_sum(&terms, rounding))
}

/// Formats a duration exactly, in the largest unit of at most `unit_ms_max` that divides it.
pub(crate) fn format_duration_ms(ms: u64, unit_ms_max: u64) -> String {
    let unit = DURATION_UNITS.into_iter().rfind(|(_, size)| *size <= unit_ms_max && ms.is_multiple_of(*size));
    let (names, size) = unit.unwrap_or(DURATION_UNITS[0]);
    format!("{}{}", ms / size, names[0])
}

pub(crate) fn has_unit_m(text: &str) -> bool {
    text.split(|c: char| !c.is_alphabetic()).any(|unit| unit == "M")
}

/// Parses a size such as `16MiB`, `1.5G` or `500KB` into bytes.
pub(crate) fn size_bytes(text: &str) -> Option<u64> {
    let terms = terms(text.trim(), size_unit).filter(|terms| terms.len() == 1)?;
    exact_sum(&terms).or_else(|| approximate_sum(&terms, f64::round).filter(|bytes| *bytes < u64::MAX))
}

fn duration_unit(unit: &str) -> Option<u64> {
    DURATION_UNITS.iter().find(|(names, _)| names.contains(&unit)).map(|(_, ms)| *ms)
}

/// A single letter is binary, as in `du` and systemd. `M` is absent, because a retention of `6M` may mean six months.
fn size_unit(unit: &str) -> Option<u64> {
    Some(match unit {
        "B" => 1,
        "K" | "KiB" => 1 << 10,
        "MiB" => 1 << 20,
        "G" | "GiB" => 1 << 30,
        "T" | "TiB" => 1 << 40,
        "kB" | "KB" => 1_000,
        "MB" => 1_000_000,
        "GB" => 1_000_000_000,
        "TB" => 1_000_000_000_000,
        _ => return None,
    })
}

/// Splits a text into one or more numbers, each with the factor of its unit.
fn terms(text: &str, factor_of: fn(&str) -> Option<u64>) -> Option<Vec<(&str, u64)>> {
    let (mut rest, mut terms) = (text, Vec::new());
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(char::is_alphabetic)?);
        let (unit, tail) = tail.split_at(tail.find(|c: char| !c.is_alphabetic()).unwrap_or(tail.len()));
        terms.push((number.trim(), factor_of(unit)?));
        rest = tail.trim_start();
    }
    (!terms.is_empty()).then_some(terms)
}

/// Adds integers, even beyond the precision of `f64`. Returns `None` for other numbers, and on overflow.
fn exact_sum(terms: &[(&str, u64)]) -> Option<u64> {
    terms.iter().try_fold(0, |sum, (number, factor)| number.parse::<u64>().ok()?.checked_mul(*factor)?.checked_add(sum))
}

/// Adds any non-negative numbers, saturating at `u64::MAX`.
fn approximate_sum(terms: &[(&str, u64)], rounding: Rounding) -> Option<u64> {
    let sum = terms.iter().try_fold(0.0, |sum, (number, factor)| {
        Some(sum + number.parse::<f64>().ok().filter(|number| *number >= 0.0)? * *factor as f64)
    });
    Some(rounding(sum?) as u64)
}

#[cfg(test)]
mod tests;
