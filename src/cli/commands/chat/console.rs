//! The output side of the user's terminal: lines that scroll as usual, and below them the prompt with the input.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use super::input_rows::{EditedLine, InputRows};
use super::keyboard::Keyboard;
use super::screen::{AbovePrompt, PROMPT_ROWS};
use crate::cli::tty::{self, Size};
use crate::types::{RoomId, Seq};

/// A burst of notifications rings once.
const BELL_INTERVAL: Duration = Duration::from_secs(1);

const BRACKETED_PASTE_ON: &str = "\x1b[?2004h";
const BRACKETED_PASTE_OFF: &str = "\x1b[?2004l";

pub(super) struct Console {
    terminal: File,
    keyboard: Keyboard,
    above: AbovePrompt,
    prompt: String,
    line: EditedLine,
    /// The input as it is on the screen, if it is.
    drawn: Option<InputRows>,
    /// What has not been written yet.
    output: String,
    /// Whether the terminal wraps long rows anew when it gets narrower, as most do. The others cut them.
    rewraps: bool,
    rang_at: Option<Instant>,
    /// Whether the input has ended for good.
    is_closed: bool,
}

impl Console {
    /// Takes over the terminal. Until the console is dropped, stdout is discarded, because the line editor writes to it.
    pub fn open(keyboard: Keyboard) -> io::Result<Console> {
        let terminal = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        rustix::stdio::dup2_stdout(File::options().write(true).open("/dev/null")?)?;
        let term = std::env::var("TERM").unwrap_or_default();
        let is_xterm = term.starts_with("xterm") && std::env::var_os("XTERM_VERSION").is_some();
        let mut console = Console {
            terminal,
            keyboard,
            above: AbovePrompt::default(),
            prompt: String::new(),
            line: EditedLine::default(),
            drawn: None,
            output: String::new(),
            rewraps: !is_xterm && term != "linux",
            rang_at: None,
            is_closed: false,
        };
        console.take_terminal();
        Ok(console)
    }

    pub fn set_prompt(&mut self, prompt: String) {
        if self.prompt != prompt {
            self.prompt = prompt;
            self.erase_input();
        }
    }

    pub fn set_line(&mut self, line: EditedLine) {
        self.line = line;
        self.erase_input();
    }

    /// Leaves the prompt and its text on the screen, and starts a new input.
    pub fn commit_line(&mut self) {
        self.erase_input();
        let line = EditedLine { search: None, ..std::mem::take(&mut self.line) };
        let unlimited = Size { rows: usize::MAX, columns: usize::MAX };
        self.output += &(InputRows::new(&self.prompt, &line, unlimited).rows.join("\n") + "\n");
        // The result of a command belongs below it, so no earlier line is rewritten from now on.
        self.above.forget();
    }

    /// Prints a line. That of a `message` can be rewritten while it is on the screen.
    pub fn print(&mut self, message: Option<(RoomId, Seq)>, line: &str) {
        let rows = self.tracked_lines().wrapped(line);
        self.above.printed(message, &rows);
        self.erase_input();
        self.output += &(rows + "\n");
    }

    /// Replaces the line of a message. Returns false if that is no longer possible.
    pub fn rewrite(&mut self, message: (RoomId, Seq), line: &str) -> bool {
        let Some(rows) = self.tracked_lines().rewrite(message, line) else { return false };
        self.erase_input();
        self.output += &(rows + "\n");
        true
    }

    fn tracked_lines(&mut self) -> &mut AbovePrompt {
        self.above.resize(Size::of(&self.terminal));
        &mut self.above
    }

    pub fn ring(&mut self) {
        if self.rang_at.is_none_or(|at| at.elapsed() >= BELL_INTERVAL) {
            self.rang_at = Some(Instant::now());
            self.output.push('\x07');
        }
    }

    pub fn clear_screen(&mut self) {
        self.drawn = None;
        self.above.forget();
        self.output += "\x1b[H\x1b[J";
    }

    /// Removes the input from the screen, until the next [`Console::flush`] draws it again.
    pub fn erase_input(&mut self) {
        let Some(drawn) = self.drawn.take() else { return };
        let up =
            if self.rewraps { drawn.rows_above_cursor(Size::of(&self.terminal).columns) } else { drawn.cursor_row };
        // In the first cell of the screen, tmux takes "erase below" for "clear", and copies the screen to its scrollback.
        self.output += &format!("\r{}\x1b[K\x1b[C\x1b[J\r", cursor_up(up));
    }

    /// Writes the pending output, and the input below it.
    pub fn flush(&mut self) {
        if self.drawn.is_none() && !self.is_closed {
            let input = InputRows::new(&self.prompt, &self.line, Size::of(&self.terminal));
            if input.rows.len() > PROMPT_ROWS {
                self.above.forget();
            }
            // Terminals disagree on the width of some characters. Without automatic wrapping, that cannot add a row.
            let (rows, up) = (input.rows.join("\n"), cursor_up(input.rows.len() - 1 - input.cursor_row));
            self.output += &format!("\x1b[?7l{rows}\x1b[?7h{up}\x1b[{}G", input.cursor_column + 1);
            self.drawn = Some(input);
        }
        self.write_output();
    }

    /// The editor's thread notices a closed terminal.
    fn write_output(&mut self) {
        let _ = tty::write_all(self.terminal.as_fd(), std::mem::take(&mut self.output).as_bytes());
    }

    /// Lets the keyboard go on after a key that could have ended the chat.
    pub fn resume_keyboard(&self) {
        self.keyboard.resume();
    }

    /// Returns the terminal to the shell, and stops the process until the shell resumes it.
    pub fn suspend(&mut self) {
        let line = self.line.clone();
        self.commit_line();
        self.release_terminal();
        tty::suspend_job();
        self.line = line;
        self.take_terminal();
    }

    /// Sets the terminal's modes, also after another program has had it.
    pub fn take_terminal(&mut self) {
        self.keyboard.modes.enter_raw_mode();
        self.above.forget();
        self.erase_input();
        self.output += BRACKETED_PASTE_ON;
    }

    fn release_terminal(&mut self) {
        self.erase_input();
        self.output += BRACKETED_PASTE_OFF;
        self.write_output();
        self.keyboard.modes.restore();
    }

    /// Ends the input. Lines can still be printed.
    pub fn close(&mut self) {
        if !std::mem::replace(&mut self.is_closed, true) {
            self.keyboard.close();
            self.release_terminal();
        }
        // What the user types for the shell is echoed from now on.
        self.above.forget();
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        self.close();
        self.write_output();
        let _ = rustix::stdio::dup2_stdout(&self.terminal);
    }
}

fn cursor_up(rows: usize) -> String {
    if rows == 0 { String::new() } else { format!("\x1b[{rows}A") }
}
