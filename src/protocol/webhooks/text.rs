//! Sanitizes, truncates and formats untrusted text for notices.

use jiff::Timestamp;
use sha2::{Digest, Sha256};

use crate::limits;
use crate::model::Notice;
use crate::util::plain_text::without_sequences;

/// Maximum lengths of a notice's single-line fields, in bytes. A title should be readable at a glance.
const TITLE_BYTES_MAX: usize = 256;
const LINK_BYTES_MAX: usize = 2048;
const TAGS_BYTES_MAX: usize = 128;
/// Maximum length of the text of one alert, comment or description, in bytes.
pub const SUMMARY_BYTES_MAX: usize = 320;

const _: () =
    assert!(TITLE_BYTES_MAX <= limits::NOTICE_LINE_BYTES_MAX && LINK_BYTES_MAX <= limits::NOTICE_LINK_BYTES_MAX);

/// Sanitizes and truncates a notice so that it fits in `bytes_max` bytes. Otherwise the cluster would reject an
/// overlong alert, and the alert would be lost. The notice's key is not truncated, so it must come from [`key`].
pub fn fit(notice: &Notice<'_>, bytes_max: usize) -> Notice<'static> {
    let mut fit = Notice {
        title: line(&without_sequences(&notice.title), TITLE_BYTES_MAX).into(),
        text: "".into(),
        link: link([&*notice.link]).to_string().into(),
        tags: line(&notice.tags, TAGS_BYTES_MAX).into(),
        key: notice.key.to_string().into(),
        priority: notice.priority.clamp(1, 5),
    };
    // Reserve space for separators, because clusters that do not support notices receive all fields as a single text,
    // joined by a colon and spaces.
    let others = |fit: &Notice<'_>| fit.len() + ":  ".len();
    if others(&fit) > bytes_max {
        fit.link = "".into();
    }
    fit.text = lines(&without_sequences(&notice.text), bytes_max.saturating_sub(others(&fit))).into();
    fit
}

/// Collapses a text into one line of at most `bytes_max` bytes.
pub fn line(text: &str, bytes_max: usize) -> String {
    let mut line = String::new();
    for c in text.trim().chars() {
        let c = if c.is_whitespace() { ' ' } else { c };
        if c.is_control() || c == ' ' && line.ends_with(' ') {
            continue;
        }
        if !push(&mut line, c, bytes_max) {
            break;
        }
    }
    line
}

/// Truncates a text to `bytes_max` bytes, preserving line breaks.
pub fn lines(text: &str, bytes_max: usize) -> String {
    let mut lines = String::new();
    for c in text.trim().chars().filter(|c| !c.is_control() || matches!(c, '\t' | '\n')) {
        if !push(&mut lines, c, bytes_max) {
            break;
        }
    }
    lines
}

/// Appends a character. If it does not fit, ends the text with `…` and returns false.
fn push(text: &mut String, c: char, bytes_max: usize) -> bool {
    if text.len() + c.len_utf8() <= bytes_max {
        text.push(c);
        return true;
    }
    while text.len() + '…'.len_utf8() > bytes_max && text.pop().is_some() {}
    if text.len() + '…'.len_utf8() <= bytes_max {
        text.push('…');
    }
    false
}

/// Returns the first valid HTTP link. An overlong link is skipped, because truncating it would change its target.
pub fn link<'a>(links: impl IntoIterator<Item = &'a str>) -> &'a str {
    let is_link = |link: &&str| {
        (link.starts_with("http://") || link.starts_with("https://"))
            && link.len() <= LINK_BYTES_MAX
            && !link.contains(|c: char| c.is_whitespace() || c.is_control())
    };
    links.into_iter().find(is_link).unwrap_or_default()
}

/// Maps a severity to a notice priority.
pub fn priority(severity: &str) -> u8 {
    match severity.to_ascii_lowercase().as_str() {
        "critical" | "page" | "emergency" | "disaster" | "fatal" | "p1" => 5,
        "error" | "high" | "major" | "p2" => 4,
        "info" | "information" | "informational" | "notice" | "low" => 2,
        "none" | "debug" => 1,
        // `warning` and custom severities.
        _ => Notice::DEFAULT_PRIORITY,
    }
}

/// Hashes `names` into a fixed-length replacement key. A notice replaces an earlier notice with the same key.
pub fn key(names: &[&str]) -> String {
    format!("hook-{}", hex::encode(&digest(names)[..16]))
}

/// Hashes `names` into a number. The result is stored in the log, so it must not change between versions.
pub fn hash(names: impl IntoIterator<Item = impl AsRef<str>>) -> u64 {
    digest(names)[..8].iter().fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}

fn digest(names: impl IntoIterator<Item = impl AsRef<str>>) -> [u8; 32] {
    let mut hash = Sha256::new();
    for name in names {
        hash.update(name.as_ref());
        // 0xFF never occurs in UTF-8, so "a", "bc" differs from "ab", "c".
        hash.update([0xFF]);
    }
    hash.finalize().into()
}

/// Parses an RFC 3339 timestamp, or GitLab's `2026-03-01 10:00:00 UTC` or `2026-03-01 11:00:00 +0100`, into Unix time
/// in milliseconds. Returns `None` for times before 1970, such as Go's zero time, which means unset.
pub fn time_ms(time: &str) -> Option<u64> {
    if time.is_empty() {
        return None;
    }
    let time: Timestamp = match time.rsplit_once(' ').filter(|(local, _)| local.contains(':')) {
        Some((local, zone)) => format!("{local}{}", if zone == "UTC" { "Z" } else { zone }).parse().ok()?,
        None => time.parse().ok()?,
    };
    u64::try_from(time.as_millisecond()).ok()
}

/// Returns the seconds between two timestamps, or `None` if either is invalid or they are out of order.
pub fn seconds_between(start: &str, end: &str) -> Option<u64> {
    (time_ms(end)? / 1000).checked_sub(time_ms(start)? / 1000)
}

/// Formats a duration in at most two units: `45s`, `12m`, `2h 5m`, `3d 4h`.
pub fn duration(seconds: u64) -> String {
    let (minutes, hours, days) = (seconds / 60, seconds / 3600, seconds / 86_400);
    let (large, small) = match (days, hours, minutes) {
        (0, 0, 0) => return format!("{seconds}s"),
        (0, 0, _) => return format!("{minutes}m"),
        (0, ..) => (format!("{hours}h"), format!("{}m", minutes % 60)),
        _ => (format!("{days}d"), format!("{}h", hours % 24)),
    };
    if small.starts_with('0') { large } else { format!("{large} {small}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncates_at_character_boundaries() {
        assert_eq!(line("four", 4), "four");
        assert_eq!(line("fours", 4), "f…");
        assert_eq!(line("ééééé", 8), "éé…");
        assert_eq!(line(" two\r\n\t lines\u{7}\u{1b}[0m ", 40), "two lines[0m");
        assert_eq!(lines("two\r\n\tlines\u{9b}", 99), "two\n\tlines");
        assert_eq!((lines("éé", 3).as_str(), lines("éé", 2).as_str()), ("…", ""));
    }

    #[test]
    fn a_fitted_notice_also_fits_as_plain_text() {
        let long: String = "x".repeat(5000);
        let link = format!("http://db1/{}", "x".repeat(1000));
        for (text, link) in [(&*long, "http://db1/"), (&long, &link), ("", &link)] {
            let notice = Notice { title: "disk".into(), text: text.into(), link: link.into(), ..Notice::default() };
            for bytes_max in [1000, 1024, 4096] {
                let fit = fit(&notice, bytes_max);
                assert!(fit.plain().len() <= bytes_max && fit.len() <= bytes_max, "{bytes_max}: {fit:?}");
            }
        }
    }

    #[test]
    fn invalid_or_overlong_links_are_dropped() {
        let long = format!("http://db1/{}", "x".repeat(LINK_BYTES_MAX));
        assert_eq!(link(["", "javascript:alert(1)", "http://a b", &long, "https://db1/"]), "https://db1/");
        assert_eq!(link([&*long]), "");
    }

    #[test]
    fn keys_are_short_and_unambiguous() {
        assert!(key(&[&"x".repeat(9999)]).len() <= limits::NOTICE_KEY_BYTES_MAX);
        assert_eq!(key(&["a", "bc"]), key(&["a", "bc"]));
        assert_ne!(key(&["a", "bc"]), key(&["ab", "c"]));
    }

    #[test]
    fn durations_use_at_most_two_units() {
        for (seconds, wanted) in
            [(0, "0s"), (59, "59s"), (725, "12m"), (7200, "2h"), (7500, "2h 5m"), (86_400, "1d"), (273_600, "3d 4h")]
        {
            assert_eq!(duration(seconds), wanted);
        }
        assert_eq!(seconds_between("2026-01-02T03:04:05.678Z", "2026-01-02T04:16:05+01:00"), Some(720));
        assert_eq!(seconds_between("2026-01-02T03:04:05Z", "0001-01-01T00:00:00Z"), None);
        assert_eq!(seconds_between("", "soon"), None);
    }
}
