//! Truncates texts at a character boundary, and marks them with an ellipsis.

use std::borrow::Cow;

/// Keeps at most `kept_max` bytes of a text, and appends an ellipsis if that drops any.
pub(crate) fn cut(text: Cow<'_, str>, kept_max: usize) -> Cow<'_, str> {
    if text.len() <= kept_max { text } else { format!("{}…", &text[..text.floor_char_boundary(kept_max)]).into() }
}

/// Like [`cut`], but the ellipsis counts toward `bytes_max`.
pub(crate) fn shorten(text: &str, bytes_max: usize) -> String {
    let kept_max = if text.len() <= bytes_max { bytes_max } else { bytes_max.saturating_sub('…'.len_utf8()) };
    cut(text.into(), kept_max).into_owned()
}

/// Stands for the omitted middle of a text.
pub(crate) const OMISSION: &str = "\n[…]\n";

/// Replaces the middle of a longer text with [`OMISSION`]. A program's output tends to name its task first, and its error last.
pub(crate) fn keep_ends(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        return text.to_string();
    }
    let half = bytes_max.saturating_sub(OMISSION.len()) / 2;
    [&text[..text.floor_char_boundary(half)], OMISSION, &text[text.ceil_char_boundary(text.len() - half)..]].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ends_are_whole_characters() {
        assert_eq!([16, 15, 14].map(|max| keep_ends("aäääääääb", max)), ["aäääääääb", "aä\n[…]\näb", "aä\n[…]\näb"]);
    }

    #[test]
    fn only_shorten_counts_the_ellipsis() {
        assert_eq!([8, 7, 0].map(|max| cut("ääää".into(), max)), ["ääää", "äää…", "…"]);
        assert_eq!([8, 7, 6].map(|max| shorten("ääää", max)), ["ääää", "ää…", "ä…"]);
    }
}
