//! Terminal I/O for the chat: a prompt with line editing and history. Incoming messages appear above it without
//! disturbing the input.

use std::io::{ErrorKind, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded, select};
use nix::sys::signal::{SigSet, Signal};
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use rustyline::config::{ColorMode, CompletionType, Config};
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{Editor, ExternalPrinter};

use super::model::{Do, Model};
use super::names::Names;
use super::screen::AbovePrompt;
use crate::agent::calls::{Call, Event, Options};
use crate::client::link::Client;
use crate::limits;
use crate::programs::render::Style;
use crate::programs::time::Clock;
use crate::programs::{self, complain};
use crate::tls::trust::Trust;
use crate::types::{RoomId, Seq};

/// An acknowledgment that takes longer than this is reported as pending.
const SLOW: Duration = Duration::from_secs(1);

/// How long the next prompt waits for the output of the previous line. The wait must be bounded: without an active
/// prompt the editor buffers only one line, so printing a second one blocks until the prompt appears, which would
/// deadlock.
const TURN: Duration = Duration::from_millis(200);

/// Capacity of the input queue, in lines.
const KEYS_MAX: usize = 1024;

/// Input from the prompt thread.
enum Key {
    Line(String),
    /// Ctrl-C.
    Interrupt,
    /// Invalid UTF-8, which makes the editor discard the line typed so far.
    Garbled,
    /// A line that may be mangled and is offered for editing again instead of being sent, with the reason.
    Rest(&'static str),
    /// Ctrl-D, or the terminal was closed.
    End,
}

/// Returns true if stdin is a terminal. Otherwise each line of stdin is a message (see `send`).
#[must_use]
pub fn is_there() -> bool {
    std::io::stdin().is_terminal()
}

/// Prints plain lines to a stdout that is not a terminal, such as a pipe to `tee`.
struct Piped;

impl ExternalPrinter for Piped {
    fn print(&mut self, lines: String) -> rustyline::Result<()> {
        let mut out = std::io::stdout().lock();
        out.write_all(lines.as_bytes())?;
        Ok(out.flush()?)
    }
}

/// Time that a starting prompt needs to finish configuring the terminal.
const BEGINS: Duration = Duration::from_millis(20);

/// Restores the terminal settings on any exit. The prompt thread may be editing a line or about to start one.
struct Restore(Option<Termios>);

impl Drop for Restore {
    fn drop(&mut self) {
        if let Some(termios) = &self.0 {
            std::thread::sleep(BEGINS);
            // Erase any new prompt and turn off bracketed paste, which the editor enabled.
            let _ = write!(std::io::stdout(), "\r\x1b[K\x1b[?2004l");
            let _ = std::io::stdout().flush();
            set_back(termios);
        }
    }
}

/// Applies `termios` immediately, without blocking on a terminal that accepts no output.
fn set_back(termios: &Termios) {
    let _ = tcsetattr(std::io::stdin(), OptionalActions::Now, termios);
}

/// Returns the signal set for Ctrl-Z, which only the prompt thread may handle: it restores the terminal, stops the
/// process and redraws the prompt. If another thread received the signal, the prompt would be redrawn before the
/// process stops.
fn stop_signal() -> SigSet {
    SigSet::from(Signal::SIGTSTP)
}

/// Runs the interactive chat and returns the exit code. `history` is the input history file.
#[must_use]
pub fn run(options: Options, trust: Trust, room: String, style: Style, history: Option<PathBuf>) -> u8 {
    let (name, names) = (options.name.clone(), Names::default());
    let termios = tcgetattr(std::io::stdin()).ok();
    let before = termios.clone();
    let is_piped = !std::io::stdout().is_terminal();
    if !is_piped {
        // Threads spawned from here on inherit the signal mask.
        let _ = stop_signal().thread_block();
    }
    let is_disturbed = Arc::new(AtomicBool::new(false));
    let started = (|| {
        signal_hook::flag::register(signal_hook::consts::SIGCONT, Arc::clone(&is_disturbed))?;
        let (editor, printer): (_, Box<dyn ExternalPrinter>) = if is_piped {
            (None, Box::new(Piped))
        } else {
            let (editor, printer) = prompt(names.clone())?;
            (Some(editor), Box::new(printer))
        };
        let interrupts = programs::interrupts(move || before.iter().for_each(set_back))?;
        let (client, events) = Client::start(options, trust)?;
        Ok::<_, ReadlineError>((editor, printer, interrupts, client, events))
    })();
    let (editor, printer, interrupts, client, events) = match started {
        Ok(started) => started,
        Err(error) => {
            complain(&format!("cannot start the chat: {error}"));
            return programs::REFUSED;
        }
    };
    let _restore = (!is_piped).then(|| Restore(termios));
    let (next, turns) = bounded(1);
    let (keys, typed) = bounded(KEYS_MAX);
    let disturbs = Arc::clone(&is_disturbed);
    let reading = std::thread::Builder::new().name("syncnet-prompt".to_string()).spawn(move || match editor {
        Some(editor) => read(editor, history.as_deref(), &turns, &keys, &disturbs),
        None => read_lines(&keys),
    });
    if let Err(error) = reading {
        complain(&format!("cannot spawn thread: {error}"));
        return programs::REFUSED;
    }
    let mut model = Model::new(name, room, style, Clock::local());
    model.is_recorded = is_piped;
    let screen = AbovePrompt::default();
    let mut chat =
        Chat { model, names, client, printer, screen, is_disturbed, next, interrupted: false, is_piped, ending: false };
    chat.all(&events, &typed, &interrupts)
}

/// Creates the line editor and the printer for output above its prompt.
fn prompt(names: Names) -> rustyline::Result<(Editor<Names, FileHistory>, impl ExternalPrinter + 'static)> {
    let config = Config::builder().max_history_size(limits::CLIENT_HISTORY_LINES_MAX)?;
    // `Names` highlights nothing, but it can only detect Ctrl-R as a highlighter.
    let config =
        config.color_mode(ColorMode::Forced).auto_add_history(true).completion_type(CompletionType::List).build();
    let mut editor: Editor<Names, FileHistory> = Editor::with_config(config)?;
    editor.set_helper(Some(names));
    if log::set_logger(&EditorLog).is_ok() {
        log::set_max_level(log::LevelFilter::Debug);
    }
    let printer = editor.create_external_printer().map_err(|error| {
        std::io::Error::other(format!(
            "cannot show a prompt on this terminal ({error}); set TERM, or use syncnet send and syncnet tail"
        ))
    })?;
    Ok((editor, printer))
}

/// Reads typed lines without a prompt.
fn read_lines(keys: &Sender<Key>) {
    for line in std::io::stdin().lines() {
        let key = match line {
            Ok(line) => Key::Line(line),
            Err(error) if error.kind() == ErrorKind::InvalidData => Key::Garbled,
            Err(_) => break,
        };
        if keys.send(key).is_err() {
            return;
        }
    }
    let _ = keys.send(Key::End);
}

/// Runs the prompt. Waits for a signal on `turns` before each line so that the previous line's output is printed first.
fn read(
    mut editor: Editor<Names, FileHistory>,
    history: Option<&Path>,
    turns: &Receiver<()>,
    keys: &Sender<Key>,
    disturbs: &AtomicBool,
) {
    let _ = stop_signal().thread_unblock();
    if let Some(file) = history {
        // On failure, the history of this run still works.
        let _ = file.parent().map(std::fs::create_dir_all);
        let _ = editor.load_history(file);
    }
    let (mut is_garbled, mut rest) = (false, String::new());
    while turns.recv_timeout(TURN) != Err(RecvTimeoutError::Disconnected) {
        let line = editor.readline_with_initial("> ", (&std::mem::take(&mut rest), ""));
        disturbs.store(true, Ordering::Relaxed);
        let key = match line {
            Ok(line) => {
                let why = match (std::mem::take(&mut is_garbled), HAS_REMAINS.swap(false, Ordering::Relaxed)) {
                    (true, _) => Some("not sent: part of the line was lost; check what remains"),
                    (_, true) => Some("not sent: the line may contain fragments of color codes; remove them"),
                    _ => None,
                };
                // Let commands through, since they are not posted as messages.
                if let Some(why) = why.filter(|_| !line.starts_with('/')) {
                    rest = line;
                    Key::Rest(why)
                } else {
                    // Save immediately, because the program may exit at any time.
                    if let Some(file) = history {
                        let _ = editor.append_history(file);
                    }
                    Key::Line(line)
                }
            }
            Err(ReadlineError::Interrupted) => Key::Interrupt,
            Err(ReadlineError::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                is_garbled = true;
                Key::Garbled
            }
            Err(_) => Key::End,
        };
        if keys.send(key).is_err() {
            return;
        }
    }
}

/// Set when the editor consumed the start of an escape sequence and treated the rest as text.
static HAS_REMAINS: AtomicBool = AtomicBool::new(false);

/// Intercepts the editor's log, the only place where it reports an unsupported escape sequence.
struct EditorLog;

impl log::Log for EditorLog {
    fn enabled(&self, metadata: &log::Metadata<'_>) -> bool {
        metadata.target() == "rustyline"
    }

    fn log(&self, record: &log::Record<'_>) {
        if self.enabled(record.metadata()) {
            let text = record.args().to_string();
            let read = text.strip_prefix("unsupported esc sequence: \\E[").map(|read| read.trim_end_matches('\''));
            // A complete sequence ends with a byte in this range.
            if read.is_some_and(|read| !read.ends_with(|c| ('@'..='~').contains(&c))) {
                HAS_REMAINS.store(true, Ordering::Relaxed);
            }
        }
    }

    fn flush(&self) {}
}

struct Chat {
    model: Model,
    names: Names,
    client: Client,
    printer: Box<dyn ExternalPrinter>,
    screen: AbovePrompt,
    /// Set when the screen changed outside the chat's control: a line was entered, or the process was suspended.
    is_disturbed: Arc<AtomicBool>,
    next: Sender<()>,
    interrupted: bool,
    /// Stdout is not a terminal.
    is_piped: bool,
    /// The program is about to exit, so output cannot be left to the prompt thread.
    ending: bool,
}

impl Chat {
    fn all(&mut self, events: &Receiver<Event>, typed: &Receiver<Key>, interrupts: &Receiver<()>) -> u8 {
        if let Some(code) = self.drain() {
            return self.end(code, events);
        }
        let _ = self.next.try_send(());
        loop {
            let pending = self.model.pending() > 0;
            let wait = if pending { SLOW } else { Duration::from_secs(3600) };
            select! {
                recv(events) -> event => match event {
                    Ok(event) => {
                        self.names.note(&event);
                        self.model.event(event);
                    }
                    Err(_) => return programs::REFUSED,
                },
                recv(typed) -> key => {
                    match key {
                        Ok(Key::Line(line)) => {
                            self.interrupted = false;
                            self.model.typed(&line);
                        }
                        Ok(Key::Interrupt) if !self.interrupted => {
                            self.interrupted = true;
                            self.print("-- press Ctrl-C again, Ctrl-D or type /quit to exit");
                        }
                        Ok(Key::Garbled) => {
                            self.print("-- input discarded: not valid UTF-8; set your terminal's encoding to UTF-8");
                        }
                        Ok(Key::Rest(why)) => self.print(&format!("-- {why}")),
                        Ok(Key::Interrupt | Key::End) | Err(_) => self.model.quit(),
                    }
                    if let Some(code) = self.drain() {
                        return self.end(code, events);
                    }
                    let _ = self.next.try_send(());
                }
                recv(interrupts) -> _ => self.model.quit(),
                default(wait) => self.model.slow(),
            }
            if let Some(code) = self.drain() {
                return self.end(code, events);
            }
        }
    }

    /// Performs the model's effects. Returns the exit code if the model quits.
    fn drain(&mut self) -> Option<u8> {
        self.ending |= self.model.ends();
        let mut instead = None;
        while let Some(what) = instead.take().or_else(|| self.model.poll()) {
            match what {
                Do::Print(line) => self.print(&line),
                Do::Message(of, line) => self.print_as(Some(of), &line),
                Do::Rewrite { of, line, or } => match self.screen().rewrite(of, line) {
                    Some(lines) => self.write(&lines),
                    None => instead = Some(*or),
                },
                Do::Call(call) => {
                    let ticket = match &call {
                        Call::Submit { ticket, .. } => Some(*ticket),
                        _ => None,
                    };
                    match (self.client.try_call(call), ticket) {
                        (Ok(false), Some(ticket)) => self.model.full(ticket),
                        (Ok(_), _) => {}
                        (Err(_), _) => return Some(programs::REFUSED),
                    }
                }
                Do::Quit(code) => return Some(code),
            }
        }
        None
    }

    /// Closes the session, giving pending messages a last chance to be acknowledged.
    fn end(&mut self, code: u8, events: &Receiver<Event>) -> u8 {
        if code == programs::OK {
            let until = Instant::now() + Duration::from_micros(limits::CLIENT_CLOSE_TIMEOUT.0);
            while self.model.holds()
                && let Ok(event) = events.recv_deadline(until)
            {
                self.model.event(event);
                self.drain();
            }
        }
        if code == programs::OK && self.client.close().is_ok() {
            let grace = Duration::from_micros(limits::CLIENT_CLOSE_TIMEOUT.0 * 2);
            let until = Instant::now() + grace;
            while let Ok(event) = events.recv_deadline(until) {
                if event == Event::Closed {
                    break;
                }
                if matches!(event, Event::Done { .. } | Event::Unknown { .. }) {
                    self.model.event(event);
                    while let Some(what) = self.model.poll() {
                        if let Do::Print(line) = what {
                            self.print(&line);
                        }
                    }
                }
            }
        }
        match self.model.pending() {
            0 => code,
            pending => {
                self.print(&format!("-- unacknowledged messages: {pending}"));
                match code {
                    programs::OK => self.model.gives_up(),
                    code => code,
                }
            }
        }
    }

    /// Returns the tracked lines above the prompt, discarding them if they may be stale. A pipe has size zero.
    fn screen(&mut self) -> &mut AbovePrompt {
        let size = tcgetwinsize(std::io::stdout()).map(|size| (size.ws_row.into(), size.ws_col.into()));
        self.screen.resize(size.unwrap_or_default());
        if self.names.was_asked() | self.is_disturbed.swap(false, Ordering::Relaxed) {
            self.screen.forget();
        }
        &mut self.screen
    }

    fn print(&mut self, line: &str) {
        self.print_as(None, line);
    }

    fn print_as(&mut self, message: Option<(RoomId, Seq)>, line: &str) {
        self.screen().printed(message, line);
        self.write(line);
    }

    fn write(&mut self, line: &str) {
        if self.ending && !self.is_piped {
            // Overwrite the prompt, in a way that works in both raw and cooked mode.
            let _ = write!(std::io::stdout(), "\r\x1b[K{}\r\n", line.replace('\n', "\r\n"));
            let _ = std::io::stdout().flush();
            return;
        }
        // The prompt thread detects a closed terminal, but a closed pipe is only noticed here.
        if self.printer.print(format!("{line}\n")).is_err() && self.is_piped && !self.ending {
            self.ending = true;
            self.model.quit();
        }
    }
}
