//! Tracks the lines above the prompt so that a message can be rewritten in place. The terminal's contents cannot be
//! read back, so a line is tracked only if the number of rows it occupies is known. Does no I/O.

use std::collections::VecDeque;

use unicode_width::UnicodeWidthChar;

use super::wrap::wrap;
use crate::cli::tty::Size;
use crate::types::{RoomId, Seq};
use crate::util::plain_text::without_sequences;

/// Rows reserved for the prompt and the input.
pub(super) const PROMPT_ROWS: usize = 4;

#[derive(Debug)]
struct PrintedLine {
    message: Option<(RoomId, Seq)>,
    text: String,
    rows: usize,
}

/// The lines above the prompt. The default value has a terminal size of zero and tracks no lines.
#[derive(Debug, Default)]
pub struct AbovePrompt {
    size: Size,
    lines: VecDeque<PrintedLine>,
}

impl AbovePrompt {
    /// Forgets all lines. Call this after anything else has written to the terminal.
    pub fn forget(&mut self) {
        self.lines.clear();
    }

    pub fn resize(&mut self, size: Size) {
        if std::mem::replace(&mut self.size, size) != size {
            self.forget();
        }
    }

    /// Wraps text to the width of the terminal.
    pub fn wrapped(&self, text: &str) -> String {
        wrap(text, self.size.columns)
    }

    pub fn printed(&mut self, message: Option<(RoomId, Seq)>, text: &str) {
        let Some(rows) = self.rows(text) else { return self.forget() };
        self.lines.push_back(PrintedLine { message, text: text.to_string(), rows });
        while self.lines.iter().map(|line| line.rows).sum::<usize>() > self.size.rows.saturating_sub(PROMPT_ROWS) {
            self.lines.pop_front();
        }
    }

    /// Returns the output that replaces the line of `message` with `text`, or `None` if that line is no longer tracked.
    pub fn rewrite(&mut self, message: (RoomId, Seq), text: &str) -> Option<String> {
        let at = self.lines.iter().rposition(|line| line.message == Some(message))?;
        let mut redrawn = self.lines.split_off(at);
        let up: usize = redrawn.iter().map(|line| line.rows).sum();
        redrawn.front_mut()?.text = self.wrapped(text);
        redrawn.iter().for_each(|line| self.printed(line.message, &line.text));
        let texts: Vec<&str> = redrawn.iter().map(|line| line.text.as_str()).collect();
        Some(format!("\r\x1b[{up}A\x1b[J{}", texts.join("\n")))
    }

    /// Returns the number of rows that `text` occupies, or `None` if that is uncertain. Terminals disagree on the width
    /// of most non-ASCII characters, so a line containing them has a known height only if it fits in one row even when each
    /// takes two columns.
    fn rows(&self, text: &str) -> Option<usize> {
        let columns = Some(self.size.columns).filter(|columns| *columns > 0)?;
        let rows = |line: &str| {
            // These Latin characters are narrow even in an East Asian locale.
            let is_narrow = |c: char| c.is_ascii() || (c < '\u{250}' && c.width_cjk() == Some(1));
            let widest: usize = line.chars().map(|c| if is_narrow(c) { 1 } else { 2 }).sum();
            (line.chars().all(is_narrow) || widest < columns).then(|| widest.div_ceil(columns).max(1))
        };
        without_sequences(text).split('\n').map(rows).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: (RoomId, Seq) = (RoomId(1), Seq(1));

    fn rewritten_above(below: &[&str]) -> Option<String> {
        let mut screen = AbovePrompt::default();
        screen.resize(Size { rows: 10, columns: 10 });
        screen.printed(Some(FIRST), "old");
        below.iter().for_each(|line| screen.printed(None, line));
        screen.rewrite(FIRST, "new")
    }

    #[test]
    fn cursor_moves_up_by_rows_not_lines() {
        for (below, up) in [("short", 2), ("\x1b[2m0123456789\x1b[0m", 2), ("01234567890", 3), ("a\nb", 3), ("👍", 2)]
        {
            assert_eq!(rewritten_above(&[below]), Some(format!("\r\x1b[{up}A\x1b[Jnew\n{below}")));
        }
    }

    #[test]
    fn line_with_uncertain_position_is_not_rewritten() {
        assert_eq!(rewritten_above(&["x"; 6]), None, "it may have scrolled away");
        assert_eq!(rewritten_above(&["👍 0123456"]), None, "it may take one row or two");
    }
}
