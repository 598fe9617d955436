//! A minimal terminal emulator that supports only what the programs use. It keeps the scrollback, so that tests search
//! one buffer, and never wraps lines.

/// Number of visible rows. The cursor home sequence moves to the first visible row.
pub const ROWS: u16 = 50;
/// Terminal width reported to the programs. Tests type shorter lines.
pub const COLUMNS: u16 = 200;

/// The contents of a terminal.
#[derive(Default)]
pub struct Screen {
    rows: Vec<Vec<char>>,
    row: usize,
    column: usize,
    /// An incomplete escape sequence, without its ESC.
    sequence: Option<String>,
}

impl Screen {
    /// Processes program output.
    pub fn write(&mut self, text: &str) {
        for c in text.chars() {
            match self.sequence.take() {
                Some(partial) => self.escape(partial, c),
                None => self.character(c),
            }
        }
    }

    /// Returns all rows, including the scrollback, without trailing spaces.
    pub fn rows(&self) -> Vec<String> {
        let row = |row: &Vec<char>| row.iter().collect::<String>().trim_end().to_string();
        self.rows.iter().map(row).collect()
    }

    /// Returns the cursor's row without trailing spaces.
    pub fn cursor_row(&self) -> String {
        self.rows().get(self.row).cloned().unwrap_or_default()
    }

    fn character(&mut self, c: char) {
        match c {
            '\x1b' => self.sequence = Some(String::new()),
            '\r' => self.column = 0,
            '\n' => self.row += 1,
            '\x08' => self.column = self.column.saturating_sub(1),
            c if c.is_control() => {}
            c => {
                self.rest_of_row()[0] = c;
                self.column += 1;
            }
        }
    }

    /// Returns the row from the cursor onward, padded to at least one character.
    fn rest_of_row(&mut self) -> &mut [char] {
        if self.rows.len() <= self.row {
            self.rows.resize(self.row + 1, Vec::new());
        }
        let row = &mut self.rows[self.row];
        if row.len() <= self.column {
            row.resize(self.column + 1, ' ');
        }
        &mut row[self.column..]
    }

    fn escape(&mut self, mut partial: String, c: char) {
        partial.push(c);
        let Some(parameters) = partial.strip_prefix('[') else {
            // Not a CSI sequence: ignore both characters.
            return;
        };
        if parameters.is_empty() || !('@'..='~').contains(&c) {
            self.sequence = Some(partial);
            return;
        }
        let number: Option<usize> = parameters.trim_end_matches(c).parse().ok();
        let by = number.unwrap_or(1);
        match c {
            'A' => self.row = self.row.saturating_sub(by),
            'B' => self.row += by,
            'C' => self.column += by,
            'D' => self.column = self.column.saturating_sub(by),
            'G' => self.column = by.saturating_sub(1),
            'H' => {
                self.row = self.rows.len().saturating_sub(usize::from(ROWS));
                self.column = 0;
            }
            'K' => self.rest_of_row().fill(' '),
            'J' => {
                if number == Some(2) {
                    self.row = self.rows.len().saturating_sub(usize::from(ROWS));
                    self.column = 0;
                }
                self.rest_of_row().fill(' ');
                self.rows.truncate(self.row + 1);
            }
            _ => {}
        }
    }
}
