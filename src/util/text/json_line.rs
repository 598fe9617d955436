//! Output that stays on one line, also for readers that split at every Unicode line break.

use std::borrow::Cow;

use serde::Serialize;

/// The line breaks that JSON allows unescaped in a string.
const BREAKS: [char; 3] = ['\u{85}', '\u{2028}', '\u{2029}'];

/// Serializes a value that has only strings, numbers and collections, which cannot fail.
pub(crate) fn to_string(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).unwrap_or_default();
    if let Cow::Owned(escaped) = escape(&json) { escaped } else { json }
}

/// Escapes the line breaks in the strings of a JSON text.
fn escape(json: &str) -> Cow<'_, str> {
    if json.is_ascii() {
        return json.into();
    }
    BREAKS.into_iter().fold(json.into(), |json: Cow<'_, str>, c| {
        if json.contains(c) { json.replace(c, &format!("\\u{:04x}", u32::from(c))).into() } else { json }
    })
}

/// Returns an upper bound of the bytes that [`to_string`] writes for a character of a string.
pub(crate) fn escaped_len(c: char) -> usize {
    match c {
        '"' | '\\' | '\n' | '\t' => 2,
        _ if c < ' ' || BREAKS.contains(&c) => 6,
        _ => c.len_utf8(),
    }
}

/// Replaces the line breaks of a message text with spaces, for output that has no escapes.
pub(crate) fn unbroken(text: &str) -> String {
    text.replace(|c| c == '\n' || BREAKS.contains(&c), " ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn any_text_is_one_line_that_parses_to_the_same_text() {
        let breaks = ['\n', '\x0b', '\x0c', '\r', '\x1c', '\u{85}', '\u{2028}', '\u{2029}'];
        let all = [&breaks[..], &['\\', '"', 'u', 'é', '\u{2027}', '😀']].concat();
        let mut rng = Rng::new(1);
        for _ in 0..5000 {
            let text: String = (0..rng.below(8)).map(|_| *rng.pick(&all).unwrap()).collect();
            let json = to_string(&text);
            assert!(!json.contains(breaks), "{text:?}");
            assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
            assert!(json.len() <= 2 + text.chars().map(escaped_len).sum::<usize>(), "{text:?}");
        }
    }
}
