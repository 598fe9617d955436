//! Terminal I/O for the chat: a prompt with line editing and history. Incoming messages appear above it without
//! disturbing the input.

use std::io::{ErrorKind, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded, select};
use nix::sys::signal::{SigSet, Signal};
use rustix::termios::tcgetwinsize;
use rustyline::config::{ColorMode, CompletionType, Config};
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{Editor, EventHandler, ExternalPrinter};

use super::completion::Completions;
use super::keyboard::{ESCAPE_WAIT_MS, Keyboard, set_bracketed_paste};
use super::model::{ChatModel, Effect};
use super::screen::AbovePrompt;
use super::transfers::{ChatTransfers, Report};
use crate::cli::commands::render::Style;
use crate::cli::commands::time::LocalClock;
use crate::cli::commands::{self, print_error};
use crate::client::core::calls::{Call, Event, Options};
use crate::client::key;
use crate::client::link::Client;
use crate::limits;
use crate::tls::trust::TlsConnector;
use crate::types::{RoomId, Seq};

/// An acknowledgment that takes longer than this is reported as pending.
const SLOW_ACK: Duration = Duration::from_secs(1);

/// How long to wait for the previous line's output before showing the next prompt. An unbounded wait could deadlock:
/// while no prompt is active the editor buffers only one line of output, so printing a second line blocks until the
/// prompt appears.
const PROMPT_WAIT: Duration = Duration::from_millis(200);

/// Capacity of the input queue, in lines.
const INPUT_QUEUE_MAX: usize = 1024;

/// Stands in for the room when the line of a transfer is tracked like that of a message.
const TRANSFER_LINES: RoomId = RoomId(u64::MAX);

/// Input from the prompt thread.
enum TerminalInput {
    Line(String),
    /// Ctrl-C.
    Interrupt,
    /// Invalid UTF-8, which makes the editor discard the line typed so far.
    InvalidUtf8,
    /// The rest of a line with invalid UTF-8. It was put back into the editor instead of being sent.
    Incomplete,
    /// Ctrl-D, or the terminal was closed.
    End,
}

/// Returns true if stdin is a terminal. Otherwise each line of stdin is a message (see `send`).
#[must_use]
pub fn is_interactive() -> bool {
    std::io::stdin().is_terminal()
}

/// Prints plain lines to a stdout that is not a terminal, such as a pipe to `tee`.
struct PipePrinter;

impl ExternalPrinter for PipePrinter {
    fn print(&mut self, lines: String) -> rustyline::Result<()> {
        let mut out = std::io::stdout().lock();
        out.write_all(lines.as_bytes())?;
        Ok(out.flush()?)
    }
}

/// How long to wait for a prompt that is just starting to finish configuring the terminal.
const PROMPT_SETUP: Duration = Duration::from_millis(20);

/// Restores the terminal settings when dropped. At that point the prompt thread may still be reading a line, or be
/// about to start reading one.
struct TerminalGuard(Option<Keyboard>);

impl Drop for TerminalGuard {
    fn drop(&mut self) {
        if let Some(keyboard) = &self.0 {
            std::thread::sleep(PROMPT_SETUP);
            // Erase any new prompt and turn off bracketed paste, which the editor enabled.
            let _ = write!(std::io::stdout(), "\r\x1b[K");
            set_bracketed_paste(false);
            keyboard.restore();
        }
    }
}

/// Returns the signal set for Ctrl-Z. Only the prompt thread may receive this signal, because it handles the key by
/// restoring the terminal, stopping the process and redrawing the prompt on resume. If another thread received it, the
/// prompt would be redrawn before the process stopped.
fn stop_signal() -> SigSet {
    SigSet::from(Signal::SIGTSTP)
}

/// Runs the interactive chat and returns the exit code. `history` is the input history file.
#[must_use]
pub fn run(options: Options, trust: TlsConnector, room: String, style: Style, history: Option<PathBuf>) -> u8 {
    let (name, names) = (options.name.clone(), Completions::default());
    let transfers = ChatTransfers::new(options.clone(), trust.clone());
    let keyboard = Keyboard::open().ok();
    let original = keyboard.clone();
    let is_piped = !std::io::stdout().is_terminal();
    if !is_piped {
        // Threads spawned from here on inherit the signal mask.
        let _ = stop_signal().thread_block();
    }
    let screen_changed = Arc::new(AtomicBool::new(false));
    let started = (|| {
        signal_hook::flag::register(signal_hook::consts::SIGCONT, Arc::clone(&screen_changed))?;
        let (editor, printer): (_, Box<dyn ExternalPrinter>) = if is_piped {
            (None, Box::new(PipePrinter))
        } else {
            let (editor, printer) = prompt(names.clone())?;
            (Some(editor), Box::new(printer))
        };
        let interrupts = commands::interrupts(move || original.iter().for_each(Keyboard::restore))?;
        let (client, events) = Client::start(options, trust)?;
        client.show_attachments();
        Ok::<_, ReadlineError>((editor, printer, interrupts, client, events))
    })();
    let (editor, printer, interrupts, client, events) = match started {
        Ok(started) => started,
        Err(error) => {
            print_error(&format!("cannot start the chat: {error}"));
            return commands::EXIT_REJECTED;
        }
    };
    let _restore = (!is_piped).then(|| TerminalGuard(keyboard.clone()));
    // If no pseudo-terminal is available, the editor reads the terminal itself, and pastes are not filtered.
    let keyboard = keyboard.filter(|keyboard| !is_piped && keyboard.filter_stdin().is_ok());
    let (ready_tx, ready) = bounded(1);
    let (input_tx, input_rx) = bounded(INPUT_QUEUE_MAX);
    let changed_flag = Arc::clone(&screen_changed);
    let spawned = std::thread::Builder::new().name("syncnet-prompt".to_string()).spawn(move || match editor {
        Some(editor) => run_prompt(editor, keyboard.as_ref(), history.as_deref(), &ready, &input_tx, &changed_flag),
        None => read_lines(&input_tx),
    });
    if let Err(error) = spawned {
        print_error(&format!("cannot spawn thread: {error}"));
        return commands::EXIT_REJECTED;
    }
    let mut model = ChatModel::new(name, room.clone(), style, LocalClock::local());
    model.is_recorded = is_piped;
    let screen = AbovePrompt::default();
    let mut chat = TerminalChat {
        model,
        names,
        client,
        transfers,
        printer,
        screen,
        screen_changed,
        ready_tx,
        interrupted: false,
        is_piped,
        is_exiting: false,
    };
    chat.event_loop(events, &room, &input_rx, &interrupts)
}

/// Creates the line editor and the printer for output above its prompt.
fn prompt(names: Completions) -> rustyline::Result<(Editor<Completions, FileHistory>, impl ExternalPrinter + 'static)> {
    let config = Config::builder().max_history_size(limits::CLIENT_HISTORY_LINES_MAX)?;
    // By default, the editor waits forever for the rest of a sequence after Escape, and shows no messages meanwhile.
    let config = config.keyseq_timeout(Some(ESCAPE_WAIT_MS));
    // Force color mode so that the editor calls the highlighter. `Completions` highlights nothing, but uses that hook
    // to detect Ctrl-R.
    let config =
        config.color_mode(ColorMode::Forced).auto_add_history(true).completion_type(CompletionType::List).build();
    let mut editor: Editor<Completions, FileHistory> = Editor::with_config(config)?;
    editor.set_helper(Some(names));
    let printer = editor.create_external_printer().map_err(|error| {
        std::io::Error::other(format!(
            "cannot show a prompt on this terminal ({error}); set TERM, or use syncnet send and syncnet tail"
        ))
    })?;
    Ok((editor, printer))
}

/// Reads typed lines without a prompt.
fn read_lines(input_tx: &Sender<TerminalInput>) {
    for line in std::io::stdin().lines() {
        let input = match line {
            Ok(line) => TerminalInput::Line(line),
            Err(error) if error.kind() == ErrorKind::InvalidData => TerminalInput::InvalidUtf8,
            Err(_) => break,
        };
        if input_tx.send(input).is_err() {
            return;
        }
    }
    let _ = input_tx.send(TerminalInput::End);
}

/// Runs the prompt. Waits for a signal on `ready` before each line so that the previous line's output is printed first.
fn run_prompt(
    mut editor: Editor<Completions, FileHistory>,
    keyboard: Option<&Keyboard>,
    history: Option<&Path>,
    ready: &Receiver<()>,
    input_tx: &Sender<TerminalInput>,
    changed_flag: &AtomicBool,
) {
    let _ = stop_signal().thread_unblock();
    if let Some(file) = history {
        // Ignore errors: without the file, history still works until the program exits.
        let _ = file.parent().map(std::fs::create_dir_all);
        let _ = editor.load_history(file);
    }
    if let Some(keyboard) = keyboard {
        editor.bind_sequence(rustyline::Event::Any, EventHandler::Conditional(Box::new(keyboard.clone())));
    }
    let (mut was_invalid, mut rest) = (false, String::new());
    while ready.recv_timeout(PROMPT_WAIT) != Err(RecvTimeoutError::Disconnected) {
        keyboard.into_iter().for_each(Keyboard::enter_raw_mode);
        let line = editor.readline_with_initial("> ", (&std::mem::take(&mut rest), ""));
        keyboard.into_iter().for_each(Keyboard::restore);
        changed_flag.store(true, Ordering::Relaxed);
        let input = match line {
            Ok(line) => {
                // Let commands through, since they are not posted as messages.
                if std::mem::take(&mut was_invalid) && !line.starts_with('/') {
                    rest = line;
                    TerminalInput::Incomplete
                } else {
                    // Save immediately, because the program may exit at any time.
                    if let Some(file) = history {
                        let _ = editor.append_history(file);
                    }
                    TerminalInput::Line(line)
                }
            }
            Err(ReadlineError::Interrupted) => TerminalInput::Interrupt,
            Err(ReadlineError::Io(error)) if error.kind() == ErrorKind::InvalidData => {
                was_invalid = true;
                TerminalInput::InvalidUtf8
            }
            Err(_) => TerminalInput::End,
        };
        if input_tx.send(input).is_err() {
            return;
        }
    }
}

struct TerminalChat {
    model: ChatModel,
    names: Completions,
    client: Client,
    transfers: ChatTransfers,
    printer: Box<dyn ExternalPrinter>,
    screen: AbovePrompt,
    /// Set when the screen changed outside the chat's control: a line was entered, or the process was suspended.
    screen_changed: Arc<AtomicBool>,
    ready_tx: Sender<()>,
    interrupted: bool,
    /// Stdout is not a terminal.
    is_piped: bool,
    /// Whether the program is about to exit. If so, output is written directly, since the prompt thread may never print
    /// it.
    is_exiting: bool,
}

impl TerminalChat {
    fn event_loop(
        &mut self,
        mut events: Receiver<Event>,
        first_room: &str,
        input_rx: &Receiver<TerminalInput>,
        interrupts: &Receiver<()>,
    ) -> u8 {
        if let Some(code) = self.drain() {
            return self.shut_down(code, &events);
        }
        let _ = self.ready_tx.try_send(());
        let (reports, mut key_checked) = (self.transfers.reports.clone(), Instant::now());
        loop {
            let mut new_events = None;
            select! {
                recv(events) -> event => match event {
                    Ok(event) => {
                        self.names.record(&event);
                        if let Some(warning) = commands::remembering::observe(&event) { self.model.note(&warning); }
                        if let Event::HistoryChanged(_) = event {
                            // A transfer that has not connected yet would not notice that its ids are void.
                            self.transfers.cancel_all();
                        }
                        self.model.handle_event(event);
                    }
                    Err(_) => return commands::EXIT_REJECTED,
                },
                recv(input_rx) -> input => {
                    match input {
                        Ok(TerminalInput::Line(line)) => {
                            self.interrupted = false;
                            new_events = self.switch_login(first_room);
                            self.model.handle_line(&line);
                        }
                        Ok(TerminalInput::Interrupt) if !self.interrupted && !self.transfers.is_idle() => {
                            self.transfers.cancel_all();
                        }
                        Ok(TerminalInput::Interrupt) if !self.interrupted => {
                            self.interrupted = true;
                            self.print("-- press Ctrl-C again, Ctrl-D or type /quit to exit");
                        }
                        Ok(TerminalInput::InvalidUtf8) => {
                            self.print("-- input discarded: not valid UTF-8; set your terminal's encoding to UTF-8");
                        }
                        Ok(TerminalInput::Incomplete) => self.print("-- not sent: part of the line was lost; check the rest and press Enter"),
                        Ok(TerminalInput::Interrupt | TerminalInput::End) | Err(_) => self.model.quit(),
                    }
                    if let Some(code) = self.drain() {
                        return self.shut_down(code, &events);
                    }
                    let _ = self.ready_tx.try_send(());
                }
                recv(reports) -> report => report.into_iter().for_each(|report| self.show_report(report)),
                recv(interrupts) -> _ => self.model.quit(),
                default(SLOW_ACK + self.client.allowance()) => self.model.report_slow(),
            }
            events = new_events.unwrap_or(events);
            if key_checked.elapsed() >= SLOW_ACK {
                key_checked = Instant::now();
                events = self.switch_login(first_room).unwrap_or(events);
            }
            if let Some(code) = self.drain() {
                return self.shut_down(code, &events);
            }
        }
    }

    /// Replaces the client if the user has logged in with a new key. Returns the events of the new client.
    fn switch_login(&mut self, first_room: &str) -> Option<Receiver<Event>> {
        let old = &self.transfers.options;
        let key = commands::remembering::latest_key().filter(|key| *key != old.key)?;
        let options = Options { key, secret: key::session_secret(), is_guess: true, ..old.clone() };
        let (client, events) = Client::start(options.clone(), self.transfers.trust.clone()).ok()?;
        client.show_attachments();
        let _ = std::mem::replace(&mut self.client, client).close();
        self.transfers.options = options;
        self.model.restart(first_room);
        Some(events)
    }

    /// Performs the model's effects. Returns the exit code if the model quits.
    fn drain(&mut self) -> Option<u8> {
        self.is_exiting |= self.model.is_quitting();
        while let Some(request) = self.model.next_transfer() {
            if let Err(text) = self.transfers.handle(request) {
                self.print(&format!("-- {text}"));
            }
        }
        self.model.set_uploading(self.transfers.is_uploading());
        let mut fallback = None;
        while let Some(effect) = fallback.take().or_else(|| self.model.poll()) {
            match effect {
                Effect::Print(line) => self.print(&line),
                Effect::Message(of, line) => self.print_as(Some(of), &line),
                Effect::Rewrite { of, line, or } => match self.screen().rewrite(of, &line) {
                    Some(lines) => self.write(&lines),
                    None => fallback = Some(*or),
                },
                Effect::Call(call) => {
                    let ticket = match &call {
                        Call::Submit { ticket, .. } => Some(*ticket),
                        _ => None,
                    };
                    match (self.client.try_call(call), ticket) {
                        (Ok(false), Some(ticket)) => self.model.outbox_full(ticket),
                        (Ok(_), _) => {}
                        (Err(_), _) => return Some(commands::EXIT_REJECTED),
                    }
                }
                Effect::Quit(code) => return Some(code),
            }
        }
        for (of, line) in std::mem::take(&mut self.model.redrawn) {
            if let Some(lines) = self.screen().rewrite(of, &line) {
                self.write(&lines);
            }
        }
        None
    }

    /// Shows a line about a transfer. Its progress and its result take the place of the previous line if possible.
    fn show_report(&mut self, report: Report) {
        let (number, text, has_ended) = match report {
            Report::Warning(text) => return self.print(&format!("-- {text}")),
            Report::Posted(outcome) => return self.model.record_own(&outcome),
            Report::Progress(..) if self.is_piped || self.is_exiting => return,
            Report::Progress(number, text) => (number, text, false),
            Report::Ended(number, text) => (number, text, true),
        };
        let (key, line) = ((TRANSFER_LINES, Seq(number)), format!("-- {text}"));
        if !self.is_exiting
            && let Some(lines) = self.screen().rewrite(key, &line)
        {
            self.write(&lines);
        } else if has_ended || self.transfers.try_reprint(number) {
            self.print_as(Some(key), &line);
        }
        if has_ended {
            self.transfers.on_ended(number);
        }
    }

    /// Cancels the transfers, and waits for them to free their reservations and remove their partial files.
    fn end_transfers(&mut self) {
        self.transfers.cancel_all();
        let deadline = Instant::now() + 2 * self.client.close_timeout();
        while !self.transfers.is_idle()
            && let Ok(report) = self.transfers.reports.recv_deadline(deadline)
        {
            self.show_report(report);
        }
    }

    /// Closes the session, giving pending messages a last chance to be acknowledged.
    fn shut_down(&mut self, code: u8, events: &Receiver<Event>) -> u8 {
        if code == commands::EXIT_OK {
            let deadline = Instant::now() + self.client.close_timeout();
            while self.model.has_deferred()
                && let Ok(event) = events.recv_deadline(deadline)
            {
                self.model.handle_event(event);
                self.drain();
            }
        }
        self.end_transfers();
        if code == commands::EXIT_OK && self.client.close().is_ok() {
            let grace = 2 * self.client.close_timeout();
            let deadline = Instant::now() + grace;
            while let Ok(event) = events.recv_deadline(deadline) {
                if event == Event::Closed {
                    break;
                }
                if matches!(event, Event::Done { .. } | Event::Unknown { .. }) {
                    self.model.handle_event(event);
                    while let Some(effect) = self.model.poll() {
                        if let Effect::Print(line) = effect {
                            self.print(&line);
                        }
                    }
                }
            }
        }
        if let changes @ 1.. = self.model.pending_changes() {
            self.print(&format!("-- unacknowledged commands: {changes}; they may not have taken effect"));
        }
        match self.model.pending() {
            0 => code,
            pending => {
                self.print(&format!("-- unacknowledged messages: {pending}"));
                self.print("-- they may not have been posted, and will not be sent again");
                match code {
                    commands::EXIT_OK => self.model.abort_code(),
                    code => code,
                }
            }
        }
    }

    /// Returns the tracked lines above the prompt, after discarding them if they may no longer match the screen. If
    /// stdout is a pipe, the size is zero and nothing is tracked.
    fn screen(&mut self) -> &mut AbovePrompt {
        let size = tcgetwinsize(std::io::stdout()).map(|size| (size.ws_row.into(), size.ws_col.into()));
        self.screen.resize(size.unwrap_or_default());
        if self.names.take_was_used() | self.screen_changed.swap(false, Ordering::Relaxed) {
            self.screen.forget();
        }
        &mut self.screen
    }

    fn print(&mut self, line: &str) {
        self.print_as(None, line);
    }

    fn print_as(&mut self, message: Option<(RoomId, Seq)>, line: &str) {
        let rows = self.screen().wrapped(line);
        self.screen.printed(message, &rows);
        self.write(&rows);
    }

    fn write(&mut self, line: &str) {
        if self.is_exiting && !self.is_piped {
            // Overwrite the prompt, in a way that works in both raw and cooked mode.
            let _ = write!(std::io::stdout(), "\r\x1b[K{}\r\n", line.replace('\n', "\r\n"));
            let _ = std::io::stdout().flush();
            return;
        }
        // The prompt thread detects a closed terminal, but a closed pipe is only noticed here.
        if self.printer.print(format!("{line}\n")).is_err() && self.is_piped && !self.is_exiting {
            self.is_exiting = true;
            self.model.quit();
        }
    }
}
