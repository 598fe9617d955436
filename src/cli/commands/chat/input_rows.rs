//! Lays out the prompt and the line that is being typed. Does no I/O.
//!
//! The rows are broken here rather than by the terminal, so that a wider window does not join them.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::cli::commands::render::sanitize;
use crate::cli::tty::Size;

const TAB_COLUMNS: usize = 8;

/// The state of the line editor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct EditedLine {
    /// Replaces the prompt during a search of earlier lines.
    pub search: Option<String>,
    pub text: String,
    /// An offset in `text`.
    pub cursor: usize,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct InputRows {
    pub rows: Vec<String>,
    pub cursor_row: usize,
    pub cursor_column: usize,
}

impl InputRows {
    /// Of a line that is higher than the terminal, keeps the rows around the cursor.
    pub fn new(prompt: &str, line: &EditedLine, size: Size) -> InputRows {
        // The last column stays free for the cursor.
        let columns = size.columns.saturating_sub(1).max(2);
        let prompt = line.search.as_deref().unwrap_or(prompt);
        let (mut rows, mut row, mut width) = (Vec::new(), String::new(), 0);
        let mut cursor = None;
        for (at, c) in format!("{prompt}{}", line.text).char_indices() {
            let shown = match c {
                '\n' => String::new(),
                '\t' => " ".repeat((TAB_COLUMNS - width % TAB_COLUMNS).min(columns)),
                _ => sanitize(c.encode_utf8(&mut [0; 4])),
            };
            let added = shown.chars().filter_map(UnicodeWidthChar::width).sum::<usize>();
            if width + added > columns {
                rows.push(std::mem::take(&mut row));
                width = 0;
            }
            if at == prompt.len() + line.cursor {
                cursor = Some((rows.len(), width));
            }
            row += &shown;
            width += added;
            if c == '\n' {
                rows.push(std::mem::take(&mut row));
                width = 0;
            }
        }
        let (cursor_row, cursor_column) = cursor.unwrap_or((rows.len(), width));
        rows.push(row);
        let height = size.rows.saturating_sub(1).max(1);
        let first = (cursor_row + 1).saturating_sub(height);
        let rows = rows.into_iter().skip(first).take(height).collect();
        InputRows { rows, cursor_row: cursor_row - first, cursor_column }
    }

    /// Returns how many rows precede that of the cursor once the terminal has wrapped them to `columns`.
    pub fn rows_above_cursor(&self, columns: usize) -> usize {
        let above: usize = self.rows[..self.cursor_row].iter().map(|row| row.width().div_ceil(columns).max(1)).sum();
        // A cursor after the last character stays in that character's row.
        let last_column = self.rows[self.cursor_row].width().saturating_sub(1);
        above + self.cursor_column.min(last_column) / columns
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(text: &str, cursor: usize, rows: usize) -> InputRows {
        InputRows::new("a> ", &EditedLine { search: None, text: text.into(), cursor }, Size { rows, columns: 11 })
    }

    #[test]
    fn rows_break_before_the_last_column_and_at_line_breaks() {
        let input = rows("012345日本\nb\tc\x1b", 9, 24);
        assert_eq!(input.rows, ["a> 012345", "日本", "b       c\u{FFFD}"]);
        assert_eq!((input.cursor_row, input.cursor_column), (1, 2));
        assert_eq!([11, 40, 4, 2].map(|columns| input.rows_above_cursor(columns)), [1, 1, 3, 6]);
    }

    #[test]
    fn a_high_input_shows_the_rows_around_the_cursor() {
        assert_eq!(
            rows("1\n2\n3\n4", 7, 3),
            InputRows { rows: vec!["3".into(), "4".into()], cursor_row: 1, cursor_column: 1 }
        );
        assert_eq!(rows("1\n2\n3\n4", 0, 3).rows, ["a> 1", "2"]);
    }
}
