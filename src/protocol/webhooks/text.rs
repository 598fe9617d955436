//! Sanitizes, truncates and formats untrusted text for notices.

use std::borrow::Cow;

use jiff::Timestamp;
use sha2::{Digest, Sha256};

use crate::limits::{WEBHOOK_LINK_BYTES_MAX, WEBHOOK_TAGS_BYTES_MAX, WEBHOOK_TITLE_BYTES_MAX};
use crate::model::Notice;
use crate::util::plain_text::without_sequences;

/// Ends a text that exceeded the message size limit.
pub const TRUNCATED: &str = " [truncated]";

/// Sanitizes and truncates a notice so that it fits in `bytes_max` bytes. Otherwise the cluster would reject an
/// overlong alert, and the alert would be lost. The notice's key is not truncated, so it must come from [`key`].
pub fn fit(notice: &Notice<'_>, bytes_max: usize) -> Notice<'static> {
    let mut fit = Notice {
        title: line(&notice.title, WEBHOOK_TITLE_BYTES_MAX).into(),
        text: "".into(),
        link: link([&*notice.link]).to_string().into(),
        tags: line(&notice.tags, WEBHOOK_TAGS_BYTES_MAX).into(),
        key: notice.key.to_string().into(),
        priority: notice.priority.clamp(1, 5),
    };
    // The text is more important than the link.
    let is_link_omitted = fit.link.len() > bytes_max / 2 || notice.link.len() > WEBHOOK_LINK_BYTES_MAX;
    if is_link_omitted {
        fit.link = "".into();
    }
    // Reserve space for separators, because clusters that do not support notices receive all fields as a single text,
    // joined by a colon and spaces.
    let room = bytes_max.saturating_sub(fit.len() + ":  ".len());
    // A title that was truncated is repeated in full.
    let title = Some(line(&notice.title, bytes_max)).filter(|title| *title != fit.title).unwrap_or_default();
    let note = if is_link_omitted { "[link omitted: too long]" } else { "" };
    let parts = [title.as_str(), notice.text.trim(), note];
    let whole: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    // The margin tells a text that fits exactly from one that was truncated.
    let mut text = lines(&whole.join("\n"), room.saturating_add(8));
    if text.len() > room {
        text = match room.checked_sub(TRUNCATED.len()) {
            Some(room) => lines(&text, room) + TRUNCATED,
            None => lines(&text, room),
        };
    }
    fit.text = text.into();
    fit
}

/// Collapses a text into one line of at most `bytes_max` bytes.
pub fn line(text: &str, bytes_max: usize) -> String {
    let mut line = String::new();
    for c in uncolored(text).trim().chars() {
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

/// Truncates a text to `bytes_max` bytes, preserving line breaks of any kind.
pub fn lines(text: &str, bytes_max: usize) -> String {
    let (mut lines, mut previous) = (String::new(), ' ');
    for c in uncolored(text).trim().chars() {
        let c = match (std::mem::replace(&mut previous, c), c) {
            ('\r', '\n') => continue,
            (_, '\n' | '\r' | '\x0b' | '\x0c' | '\u{85}') => '\n',
            _ if c.is_control() && c != '\t' => continue,
            _ => c,
        };
        if !push(&mut lines, c, bytes_max) {
            break;
        }
    }
    lines
}

fn uncolored(text: &str) -> Cow<'_, str> {
    if text.contains('\x1b') || text.contains('\u{9b}') { without_sequences(text).into() } else { text.into() }
}

/// Says how many items a list leaves out, if any.
pub fn and_more(count: usize) -> Option<String> {
    (count > 0).then(|| format!("and {count} more"))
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
            && link.len() <= WEBHOOK_LINK_BYTES_MAX
            && !link.contains(|c: char| c.is_whitespace() || c.is_control())
    };
    links.into_iter().find(is_link).unwrap_or_default()
}

/// Maps a severity to a notice priority.
pub fn priority(severity: &str) -> u8 {
    known_priority(severity).unwrap_or(Notice::DEFAULT_PRIORITY)
}

/// Returns whether a notice opens an alert that has the default priority only for lack of a known severity. The parsers put
/// the severity into the tags.
pub(in crate::protocol) fn is_unrated(notice: &Notice<'_>) -> bool {
    notice.is_firing()
        && notice.priority == Notice::DEFAULT_PRIORITY
        && notice.tags.split(',').all(|tag| known_priority(tag) != Some(Notice::DEFAULT_PRIORITY))
}

pub fn known_priority(severity: &str) -> Option<u8> {
    Some(match severity.trim().to_ascii_lowercase().as_str() {
        "critical" | "page" | "emergency" | "disaster" | "fatal" | "p1" => 5,
        "error" | "high" | "major" | "p2" => 4,
        "warning" | "warn" | "minor" | "medium" | "moderate" | "average" | "p3" => 3,
        "info" | "information" | "informational" | "notice" | "low" => 2,
        "none" | "debug" => 1,
        _ => return None,
    })
}

/// Hashes `names` into a fixed-length replacement key. A notice replaces an earlier notice with the same key.
pub fn key(names: &[&str]) -> String {
    KeyHasher::new(names).key()
}

/// Hashes `names` into a number. The result is stored in the log, so it must not change between versions.
pub fn hash(names: impl IntoIterator<Item = impl AsRef<str>>) -> u64 {
    KeyHasher::new(names).0.finalize()[..8].iter().fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}

/// Computes a [`key`] whose last name arrives in pieces.
pub struct KeyHasher(Sha256);

impl KeyHasher {
    pub fn new(names: impl IntoIterator<Item = impl AsRef<str>>) -> KeyHasher {
        let mut hasher = KeyHasher(Sha256::new());
        for name in names {
            hasher.update(name.as_ref().as_bytes());
            hasher.end_name();
        }
        hasher
    }

    pub fn update(&mut self, piece: &[u8]) {
        self.0.update(piece);
    }

    pub fn end_name(&mut self) {
        // 0xFF never occurs in UTF-8, so "a", "bc" differs from "ab", "c".
        self.0.update([0xFF]);
    }

    pub fn key(self) -> String {
        format!("hook-{}", hex::encode(&self.0.finalize()[..16]))
    }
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
        assert_eq!(line(" two\r\n\t lines\u{7}\u{1b}[0m ", 40), "two lines");
        assert_eq!(lines("two\r\n\tlines\u{9b}", 99), "two\n\tlines");
        assert_eq!(lines("a\rb\x0cc", 99), "a\nb\nc");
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
    fn a_fitted_notice_says_what_is_missing() {
        let fit = |title: &str, text: &str, link: &str| {
            fit(&Notice { title: title.into(), text: text.into(), link: link.into(), ..Notice::default() }, 1000).text
        };
        let long = "x".repeat(997);
        assert_eq!(fit("", &long, ""), long);
        assert!(fit("", &format!("{long}x"), "").ends_with("x… [truncated]"));
        assert_eq!(fit(&long[..300], "text", ""), format!("{}\ntext", &long[..300]));
        assert_eq!(fit("", "text", &format!("http://db1/{long}")), "text\n[link omitted: too long]");
    }

    #[test]
    fn invalid_or_overlong_links_are_dropped() {
        let long = format!("http://db1/{}", "x".repeat(WEBHOOK_LINK_BYTES_MAX));
        assert_eq!(link(["", "javascript:alert(1)", "http://a b", &long, "https://db1/"]), "https://db1/");
        assert_eq!(link([&*long]), "");
    }

    #[test]
    fn keys_are_short_and_unambiguous() {
        assert!(key(&[&"x".repeat(9999)]).len() <= crate::limits::NOTICE_KEY_BYTES_MAX);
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
