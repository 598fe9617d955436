//! Wraps the chat's output at word boundaries. Does no I/O.

use crate::util::plain_text::without_sequences;
use crate::util::text::wrap::wrap_line;

/// On a narrower terminal, the indentation would leave too little space.
const COLUMNS_MIN: usize = 30;

pub(super) fn wrap(text: &str, columns: usize) -> String {
    if columns < COLUMNS_MIN {
        return text.to_string();
    }
    text.split('\n').map(|line| wrap_line(line, columns, indent(line))).collect::<Vec<_>>().join("\n")
}

/// Aligns a row with the text of a note, with that of a message's further lines, or else with the end of the time.
fn indent(line: &str) -> &'static str {
    match without_sequences(line).split_whitespace().next() {
        Some("--") => "   ",
        Some("|") => "           ",
        _ => "         ",
    }
}

#[cfg(test)]
mod tests {
    use unicode_width::UnicodeWidthStr;

    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn rows_are_indented_and_urls_stay_whole() {
        let url = "https://example.org/a-long-path/to-a-dashboard";
        assert_eq!(
            wrap(&format!("13:00:00 ann: the disk of db1 is full {url}\n         |   a   b"), 30),
            format!("13:00:00 ann: the disk of db1\n         is full\n         {url}\n         |   a   b")
        );
        assert_eq!(wrap("-- no reachable server has a quorum", 30), "-- no reachable server has a\n   quorum");
        assert_eq!(wrap("a pipe has no width", 0), "a pipe has no width");
    }

    #[test]
    fn words_are_kept_and_rows_fit() {
        let words = ["a", "disk-full", "größer", "日本語", "👍", "\x1b[1;36mann\x1b[0m:", "", "e\u{301}", "--", "|"];
        let mut rng = Rng::new(1);
        for columns in COLUMNS_MIN..200 {
            let line = (0..60).map(|_| *rng.pick(&words).unwrap()).collect::<Vec<_>>().join(" ");
            let wrapped = wrap(&line, columns);
            assert!(wrapped.split_whitespace().eq(line.split_whitespace()), "{wrapped}");
            assert!(without_sequences(&wrapped).lines().all(|row| row.width() <= columns), "{columns}: {wrapped}");
            assert!(wrapped.lines().skip(1).all(|row| row.starts_with("   ")), "{wrapped}");
        }
    }
}
