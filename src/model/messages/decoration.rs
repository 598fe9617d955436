//! Reads a notice's title, tags and priority as senders write them. What does not fit its field moves to the text.

use crate::limits;
use crate::util::plain_text::{repair, repair_line};
use crate::util::text::truncate::shorten;

/// Appends the concatenation of `parts` as a new line, unless it is empty.
pub(crate) fn add_line(text: &mut String, parts: &[&str]) {
    if !text.is_empty() && parts.iter().any(|part| !part.is_empty()) {
        text.push('\n');
    }
    text.extend(parts.iter().copied());
}

/// Returns the title as one line. If it has to be truncated, adds all of it to `text`.
pub(crate) fn title(title: &str, text: &mut String) -> String {
    let line = repair_line(title);
    if line.len() <= limits::NOTICE_LINE_BYTES_MAX {
        return line.into_owned();
    }
    add_line(text, &[&repair(title)]);
    shorten(&line, limits::NOTICE_LINE_BYTES_MAX)
}

/// Returns as many whole tags as fit in a notice, and adds the others to `text`.
pub(crate) fn tags(tags: &str, text: &mut String) -> String {
    let tags = repair_line(tags);
    if tags.len() <= limits::NOTICE_LINE_BYTES_MAX {
        return tags.into_owned();
    }
    let end = tags.bytes().take(limits::NOTICE_LINE_BYTES_MAX + 1).rposition(|byte| byte == b',');
    let (kept, others) = tags.split_at(end.unwrap_or_default());
    add_line(text, &["Tags: ", others.trim_start_matches([',', ' '])]);
    kept.to_string()
}

/// Parses a number, or one of ntfy's names for it.
pub(crate) fn priority(text: &str) -> Result<u8, String> {
    Ok(match text.trim().to_lowercase().as_str() {
        "1" | "min" => 1,
        "2" | "low" => 2,
        "3" | "default" => 3,
        "4" | "high" => 4,
        "5" | "max" | "urgent" => 5,
        _ => {
            let text: String = text.chars().take(40).collect();
            return Err(format!("invalid priority \"{text}\": use 1 to 5, min, low, default, high or urgent"));
        }
    })
}
