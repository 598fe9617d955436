//! Runs the line editor on a thread of its own, and reports what the user types.
//!
//! The editor only edits. Its prompt cannot change while a line is being typed, and it shows no messages during a search or a
//! completion. So its output is discarded, its hooks report each change of the line, and the chat's thread draws it.

use std::borrow::Cow;
use std::cell::Cell;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use crossbeam_channel::Sender;
use rustyline::completion::{Completer, longest_common_prefix};
use rustyline::config::{ColorMode, CompletionType, Config};
use rustyline::error::ReadlineError;
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::Hinter;
use rustyline::history::FileHistory;
use rustyline::validate::Validator;
use rustyline::{
    Cmd, ConditionalEventHandler, Context, Editor, Event, EventContext, EventHandler, Helper, KeyEvent, Modifiers,
    RepeatCount,
};

use super::completion::Completions;
use super::input_rows::EditedLine;
use super::keyboard::{ESCAPE_WAIT_MS, Keyboard};
use crate::limits;

/// What happens at the terminal.
pub(super) enum TerminalInput {
    Edited(EditedLine),
    Line(String),
    /// Tab was pressed, and these completions have no more in common.
    Candidates(Vec<String>),
    /// Ctrl-C.
    Interrupt,
    /// Ctrl-Z.
    Suspend,
    /// Ctrl-L.
    ClearScreen,
    Resized,
    /// The process continues after it was stopped.
    Continued,
    /// Invalid UTF-8, which makes the editor discard the line typed so far.
    InvalidUtf8,
    /// The rest of a line with invalid UTF-8. It was put back into the editor instead of being sent.
    Incomplete,
    /// Ctrl-D, or the terminal was closed.
    End,
}

/// Starts the editor. Stdout must no longer be the terminal. `history` is the file of earlier lines.
pub(super) fn start(
    keyboard: Keyboard,
    names: Completions,
    history: Option<PathBuf>,
    inputs: Sender<TerminalInput>,
) -> rustyline::Result<()> {
    let config = Config::builder().max_history_size(limits::CLIENT_HISTORY_LINES_MAX)?.auto_add_history(true);
    // By default, the editor waits forever for the rest of a sequence after Escape.
    let config = config.keyseq_timeout(Some(ESCAPE_WAIT_MS)).completion_type(CompletionType::List);
    // The editor calls its highlighter only in color mode.
    let config = config.color_mode(ColorMode::Forced).bracketed_paste(false);
    let mut editor = Editor::with_config(config.build())?;
    editor.set_helper(Some(Hooks { names, inputs: inputs.clone(), search: Cell::default() }));
    editor.bind_sequence(Event::Any, EventHandler::Conditional(Box::new(Keys { keyboard, inputs: inputs.clone() })));
    spawn(move || edit_lines(editor, history.as_deref(), &inputs)).map_err(Into::into)
}

/// Starts reading typed lines without a prompt or an editor.
pub(super) fn start_plain(inputs: Sender<TerminalInput>) -> io::Result<()> {
    spawn(move || {
        let lines = io::stdin().lines().map_while(|line| match line {
            Ok(line) => Some(TerminalInput::Line(line)),
            Err(error) => (error.kind() == ErrorKind::InvalidData).then_some(TerminalInput::InvalidUtf8),
        });
        let _ = lines.chain([TerminalInput::End]).try_for_each(|input| inputs.send(input));
    })
}

fn spawn(read: impl FnOnce() + Send + 'static) -> io::Result<()> {
    std::thread::Builder::new().name("syncnet-prompt".to_string()).spawn(read).map(drop)
}

fn edit_lines(mut editor: Editor<Hooks, FileHistory>, history: Option<&Path>, inputs: &Sender<TerminalInput>) {
    if let Some(file) = history {
        // Ignore errors: without the file, history still works until the program exits.
        let _ = file.parent().map(std::fs::create_dir_all);
        let _ = editor.load_history(file);
    }
    let (mut was_invalid, mut rest) = (false, String::new());
    loop {
        let input = match editor.readline_with_initial("", (&std::mem::take(&mut rest), "")) {
            // Let commands through, since they are not posted as messages.
            Ok(line) if std::mem::take(&mut was_invalid) && !line.starts_with('/') => {
                rest = line;
                TerminalInput::Incomplete
            }
            Ok(line) => {
                // Save immediately, because the program may exit at any time.
                let _ = history.map(|file| editor.append_history(file));
                TerminalInput::Line(line)
            }
            Err(ReadlineError::Interrupted) => TerminalInput::Interrupt,
            Err(ReadlineError::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                was_invalid = true;
                TerminalInput::InvalidUtf8
            }
            Err(_) => TerminalInput::End,
        };
        if inputs.send(input).is_err() {
            return;
        }
    }
}

/// Handles the keys that act on the real terminal.
struct Keys {
    keyboard: Keyboard,
    inputs: Sender<TerminalInput>,
}

impl ConditionalEventHandler for Keys {
    fn handle(&self, event: &Event, _: RepeatCount, _: bool, context: &EventContext<'_>) -> Option<Cmd> {
        let key = *event.get(0)?;
        // Ctrl-D deletes a character of a line that has any, and the chat does not hear of that.
        if key == KeyEvent::ctrl('D') && !context.line().is_empty() {
            self.keyboard.resume();
        }
        let suspends =
            [KeyEvent::new(self.keyboard.suspend_key(), Modifiers::NONE), KeyEvent::ctrl('Z')].contains(&key);
        let input = suspends.then_some(TerminalInput::Suspend);
        let _ = self.inputs.send(input.or((key == KeyEvent::ctrl('L')).then_some(TerminalInput::ClearScreen))?);
        Some(Cmd::Noop)
    }
}

struct Hooks {
    names: Completions,
    inputs: Sender<TerminalInput>,
    /// The prompt of a search with Ctrl-R, which the editor passes just before the line.
    search: Cell<Option<String>>,
}

impl Highlighter for Hooks {
    fn highlight<'l>(&self, line: &'l str, cursor: usize) -> Cow<'l, str> {
        let edited = EditedLine { search: self.search.take(), text: line.to_string(), cursor };
        let _ = self.inputs.send(TerminalInput::Edited(edited));
        Cow::Borrowed("")
    }

    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, is_default: bool) -> Cow<'b, str> {
        self.search.set((!is_default).then(|| prompt.to_string()));
        Cow::Borrowed("")
    }

    /// Makes the editor call [`Highlighter::highlight`] after every edit and every move of the cursor.
    fn highlight_char(&self, _: &str, _: usize, _: CmdKind) -> bool {
        true
    }
}

impl Completer for Hooks {
    type Candidate = String;

    /// Returns at most one candidate, because the editor would list several in its discarded output.
    fn complete(&self, line: &str, cursor: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<String>)> {
        let (start, candidates) = self.names.completions(line.get(..cursor).unwrap_or(line));
        if candidates.len() <= 1 {
            return Ok((start, candidates));
        }
        let common =
            longest_common_prefix(&candidates).filter(|common| common.len() > cursor - start).map(String::from);
        if common.is_none() {
            let _ = self.inputs.send(TerminalInput::Candidates(candidates));
        }
        Ok((start, common.into_iter().collect()))
    }
}

impl Hinter for Hooks {
    type Hint = String;
}

impl Validator for Hooks {}
impl Helper for Hooks {}
