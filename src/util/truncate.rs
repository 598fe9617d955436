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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_shorten_counts_the_ellipsis() {
        assert_eq!([8, 7, 0].map(|max| cut("ääää".into(), max)), ["ääää", "äää…", "…"]);
        assert_eq!([8, 7, 6].map(|max| shorten("ääää", max)), ["ääää", "ää…", "ä…"]);
    }
}
