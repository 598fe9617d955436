//! The chat's event loop, which connects its model to the terminal and to the client.

use std::io::{IsTerminal, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, at, bounded, select};
use signal_hook::consts::{SIGCONT, SIGWINCH};
use signal_hook::iterator::Signals;

use super::completion::{Completions, expects_room};
use super::console::Console;
use super::editor::{self, TerminalInput};
use super::keyboard::Keyboard;
use super::model::{ChatModel, Effect};
use super::saved_rooms::RoomFile;
use super::transfers::{ChatTransfers, Report};
use crate::cli::commands::render::Style;
use crate::cli::commands::time::LocalClock;
use crate::cli::commands::{self, print_error};
use crate::client::core::calls::{Call, Event, Options};
use crate::client::key;
use crate::client::link::Client;
use crate::client::remembered::StateDirectory;
use crate::tls::trust::TlsConnector;
use crate::types::{ClusterId, RoomId, Seq};

/// An acknowledgment that takes longer than this is reported as pending.
const SLOW_ACK: Duration = Duration::from_secs(1);

/// How often to ask whether the unread mentions have been read on another device.
const UNREAD_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Capacity of the input queue. Each edit is an entry with a copy of the line.
const INPUT_QUEUE_MAX: usize = 64;

/// How many completions Tab lists.
const CANDIDATES_SHOWN_MAX: usize = 60;

/// Stands in for the room when the line of a transfer is tracked like that of a message.
const TRANSFER_LINES: RoomId = RoomId(u64::MAX);

/// The values of `TERM` with which the line editor does not work.
const UNSUPPORTED_TERMINALS: [&str; 3] = ["dumb", "cons25", "emacs"];

/// Returns true if stdin is a terminal. Otherwise each line of stdin is a message (see `send`).
#[must_use]
pub fn is_interactive() -> bool {
    std::io::stdin().is_terminal()
}

pub(crate) struct ChatSettings {
    /// The room to join first.
    pub room: String,
    pub style: Style,
    /// The file of the input history.
    pub history: Option<PathBuf>,
    /// Where to remember the joined rooms.
    pub state: Option<StateDirectory>,
    /// Whether to ring the bell for what concerns the user.
    pub rings: bool,
}

/// Runs the interactive chat and returns the exit code. `history` is the input history file.
#[must_use]
pub fn run(options: Options, trust: TlsConnector, room: String, style: Style, history: Option<PathBuf>) -> u8 {
    run_with(options, trust, ChatSettings { room, style, history, state: None, rings: true })
}

pub(crate) fn run_with(options: Options, trust: TlsConnector, settings: ChatSettings) -> u8 {
    match TerminalChat::start(options, trust, settings) {
        Ok(mut chat) => {
            let code = chat.event_loop();
            chat.shut_down(code)
        }
        Err(error) => {
            print_error(&format!("cannot start the chat: {error}"));
            commands::EXIT_REJECTED
        }
    }
}

/// Takes over the terminal, and starts the threads that report what happens at it.
fn open_console(
    keyboard: Keyboard,
    names: Completions,
    history: Option<PathBuf>,
    inputs: Sender<TerminalInput>,
) -> Result<Console, Box<dyn std::error::Error>> {
    let term = std::env::var("TERM").unwrap_or_default();
    if UNSUPPORTED_TERMINALS.contains(&term.to_lowercase().as_str()) {
        let remedy = "set TERM, or use syncnet send and syncnet tail";
        return Err(format!("cannot show a prompt on this terminal (TERM={term}); {remedy}").into());
    }
    let console = Console::open(keyboard.clone())?;
    // If no pseudo-terminal is available, the editor reads the terminal itself, and pastes are not filtered.
    let _ = keyboard.filter_stdin();
    editor::start(keyboard, names, history, inputs.clone())?;
    let mut signals = Signals::new([SIGWINCH, SIGCONT])?;
    let input = |signal| if signal == SIGWINCH { TerminalInput::Resized } else { TerminalInput::Continued };
    let thread = std::thread::Builder::new().name("syncnet-window".to_string());
    thread.spawn(move || signals.forever().try_for_each(|signal| inputs.send(input(signal))))?;
    Ok(console)
}

struct TerminalChat {
    model: ChatModel,
    settings: ChatSettings,
    names: Completions,
    client: Client,
    events: Receiver<Event>,
    transfers: ChatTransfers,
    inputs: Receiver<TerminalInput>,
    interrupts: Receiver<()>,
    /// `None` if stdout is not a terminal, as in a pipe to `tee`. The output is then a plain transcript.
    console: Option<Console>,
    cluster: ClusterId,
    /// Set once the cluster and the user are known.
    room_file: Option<RoomFile>,
    /// Whether the last key was Ctrl-C.
    is_interrupted: bool,
    is_exiting: bool,
}

impl TerminalChat {
    fn start(
        options: Options,
        trust: TlsConnector,
        settings: ChatSettings,
    ) -> Result<TerminalChat, Box<dyn std::error::Error>> {
        let (names, (sender, inputs)) = (Completions::default(), bounded(INPUT_QUEUE_MAX));
        let keyboard = std::io::stdout().is_terminal().then(Keyboard::open).transpose()?;
        let modes = keyboard.as_ref().map(|keyboard| keyboard.modes.clone());
        let interrupts = commands::interrupts(move || modes.iter().for_each(|modes| modes.restore()))?;
        let mut model =
            ChatModel::new(options.name.clone(), settings.room.clone(), settings.style, LocalClock::local());
        let console = match keyboard {
            Some(keyboard) => Some(open_console(keyboard, names.clone(), settings.history.clone(), sender)?),
            None => editor::start_plain(sender).map(|()| None)?,
        };
        (model.is_recorded, model.has_prompt) = (console.is_none(), console.is_some());
        let transfers = ChatTransfers::new(options.clone(), trust.clone());
        let (client, events) = Client::start(options, trust)?;
        client.show_attachments();
        Ok(TerminalChat {
            model,
            settings,
            names,
            client,
            events,
            transfers,
            inputs,
            interrupts,
            console,
            cluster: ClusterId::default(),
            room_file: None,
            is_interrupted: false,
            is_exiting: false,
        })
    }

    /// Runs until the user quits or the chat fails, and returns the exit code.
    fn event_loop(&mut self) -> u8 {
        let [mut active_at, mut key_checked_at, mut unread_checked_at] = [Instant::now(); 3];
        loop {
            if let Some(code) = self.drain() {
                return code;
            }
            self.save_rooms();
            // A paste is drawn once, not after each of its characters.
            if let Some(console) = self.console.as_mut().filter(|_| self.inputs.is_empty()) {
                console.flush();
            }
            let mut is_typing = false;
            select! {
                recv(self.events) -> event => match event {
                    Ok(event) => self.on_event(event),
                    Err(_) => return commands::EXIT_REJECTED,
                },
                recv(self.inputs) -> input => {
                    is_typing = matches!(input, Ok(TerminalInput::Edited(_)));
                    self.on_input(input.unwrap_or(TerminalInput::End));
                }
                recv(self.transfers.reports) -> report => report.into_iter().for_each(|report| self.show_report(report)),
                recv(self.interrupts) -> _ => self.model.quit(),
                recv(at(active_at + SLOW_ACK + self.client.allowance())) -> _ => self.model.report_slow(),
            }
            if !is_typing {
                active_at = Instant::now();
            }
            if key_checked_at.elapsed() >= SLOW_ACK {
                key_checked_at = Instant::now();
                self.switch_login();
            }
            if unread_checked_at.elapsed() >= UNREAD_CHECK_INTERVAL {
                unread_checked_at = Instant::now();
                self.model.recheck_unread();
            }
        }
    }

    fn on_event(&mut self, event: Event) {
        self.names.record(&event);
        let warning = commands::connection::remember_cluster(&event);
        warning
            .or_else(|| commands::connection::address_advice_for(&event))
            .inspect(|warning| self.model.note(warning));
        match &event {
            // A transfer that has not connected yet would not notice that its ids are void.
            Event::HistoryChanged(_) => self.transfers.cancel_all(),
            Event::Cluster(info) if info.id != self.cluster => (self.cluster, self.room_file) = (info.id, None),
            _ => {}
        }
        self.model.handle_event(event);
    }

    fn on_input(&mut self, input: TerminalInput) {
        use TerminalInput::{End, Incomplete, Interrupt, InvalidUtf8, Line, Suspend};
        let ends_line = matches!(input, Line(_) | Interrupt | End | InvalidUtf8 | Incomplete);
        let pauses_keyboard = ends_line || matches!(input, Suspend);
        self.with_console(|console| ends_line.then(|| console.commit_line()));
        match input {
            TerminalInput::Edited(line) => {
                self.is_interrupted &= line.text.is_empty();
                if expects_room(&line.text) {
                    self.model.list_rooms_quietly();
                }
                self.with_console(|console| console.set_line(line));
            }
            Line(line) => {
                self.is_interrupted = false;
                self.switch_login();
                self.model.handle_line(&line);
            }
            TerminalInput::Candidates(candidates) => self.show_candidates(&candidates),
            Interrupt if !self.is_interrupted && !self.transfers.is_idle() => self.transfers.cancel_all(),
            Interrupt if !self.is_interrupted => {
                self.is_interrupted = true;
                self.print("-- press Ctrl-C again, Ctrl-D or type /quit to exit");
            }
            Interrupt | End => self.model.request_quit(),
            Suspend => _ = self.with_console(Console::suspend),
            TerminalInput::ClearScreen => _ = self.with_console(Console::clear_screen),
            TerminalInput::Resized => _ = self.with_console(Console::erase_input),
            TerminalInput::Continued => _ = self.with_console(Console::take_terminal),
            InvalidUtf8 => self.print("-- input discarded: not valid UTF-8; set your terminal's encoding to UTF-8"),
            Incomplete => self.print("-- not sent: part of the line was lost; check the rest and press Enter"),
        }
        if pauses_keyboard && !self.model.is_quitting() {
            self.with_console(|console| console.resume_keyboard());
        }
    }

    fn with_console<T>(&mut self, act: impl FnOnce(&mut Console) -> T) -> Option<T> {
        self.console.as_mut().map(act)
    }

    fn show_candidates(&mut self, candidates: &[String]) {
        let shown = Vec::from_iter(candidates.iter().take(CANDIDATES_SHOWN_MAX).map(|candidate| candidate.trim_end()));
        let more = if shown.len() < candidates.len() { "  …" } else { "" };
        self.model.note(&format!("{}{more}", commands::render::sanitize(&shown.join("  "))));
    }

    /// Rejoins the rooms of the last chat as soon as the cluster and the user are known. After that, saves any change.
    fn save_rooms(&mut self) {
        if let Some(file) = &mut self.room_file {
            self.model.rooms_to_save().into_iter().for_each(|rooms| file.save(rooms));
        } else if let (Some(state), Some(user), Some(_)) = (&self.settings.state, self.model.user(), &self.console)
            && self.cluster != ClusterId::default()
        {
            let file = self.room_file.insert(RoomFile::open(state.clone(), self.cluster, user));
            self.model.rejoin(file.rooms().clone());
            self.drain();
        }
    }

    /// Replaces the client if the user has logged in with a new key.
    fn switch_login(&mut self) {
        let old = &self.transfers.options;
        let Some(key) = commands::connection::latest_key().filter(|key| *key != old.key) else { return };
        let options = Options { key, secret: key::session_secret(), is_guess: true, ..old.clone() };
        let Ok((client, events)) = Client::start(options.clone(), self.transfers.trust.clone()) else { return };
        client.show_attachments();
        let _ = std::mem::replace(&mut self.client, client).close();
        (self.events, self.transfers.options, self.room_file) = (events, options, None);
        self.model.restart(&self.settings.room);
    }

    /// Performs the model's effects. Returns the exit code if the model quits.
    fn drain(&mut self) -> Option<u8> {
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
                Effect::Rewrite { of, line, or } => fallback = (!self.rewrite(of, &line)).then_some(*or),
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
            self.rewrite(of, &line);
        }
        if let Some(console) = &mut self.console {
            console.set_prompt(self.model.prompt());
            if self.model.take_bell() && self.settings.rings {
                console.ring();
            }
        }
        None
    }

    /// Shows a line about a transfer. Its progress and its result take the place of the previous line if possible.
    fn show_report(&mut self, report: Report) {
        let (number, text, has_ended) = match report {
            Report::Warning(text) => return self.print(&format!("-- {text}")),
            Report::Posted(outcome) => return self.model.record_own(&outcome),
            Report::Progress(..) if self.console.is_none() || self.is_exiting => return,
            Report::Progress(number, text) => (number, text, false),
            Report::Ended(number, text) => (number, text, true),
        };
        let (key, line) = ((TRANSFER_LINES, Seq(number)), format!("-- {text}"));
        if !self.rewrite(key, &line) && (has_ended || self.transfers.try_reprint(number)) {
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

    /// Closes the session, and returns the exit code.
    fn shut_down(&mut self, code: u8) -> u8 {
        self.is_exiting = true;
        self.with_console(Console::close);
        // Pending messages get a last chance, unless the user has chosen to discard them.
        let is_patient = code == commands::EXIT_OK && !self.model.discards_unsent();
        let deadline = Instant::now() + self.client.close_timeout();
        while is_patient
            && self.model.has_deferred()
            && let Ok(event) = self.events.recv_deadline(deadline)
        {
            self.model.handle_event(event);
            self.drain();
        }
        self.end_transfers();
        if is_patient && self.client.close().is_ok() {
            self.await_close();
        }
        if let changes @ 1.. = self.model.pending_changes() {
            self.print(&format!("-- unacknowledged commands: {changes}; they may not have taken effect"));
        }
        let pending @ 1.. = self.model.pending() else { return code };
        self.print(&format!("-- unacknowledged messages: {pending}"));
        self.print("-- they may not have been posted, and will not be sent again");
        if code == commands::EXIT_OK { self.model.abort_code() } else { code }
    }

    fn await_close(&mut self) {
        let deadline = Instant::now() + 2 * self.client.close_timeout();
        while let Some(event) = self.events.recv_deadline(deadline).ok().filter(|event| *event != Event::Closed) {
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

    fn rewrite(&mut self, message: (RoomId, Seq), line: &str) -> bool {
        !self.is_exiting && self.with_console(|console| console.rewrite(message, line)) == Some(true)
    }

    fn print(&mut self, line: &str) {
        self.print_as(None, line);
    }

    fn print_as(&mut self, message: Option<(RoomId, Seq)>, line: &str) {
        if let Some(console) = &mut self.console {
            console.print(message, line);
            if self.is_exiting {
                console.flush();
            }
            return;
        }
        let mut out = std::io::stdout().lock();
        // A closed pipe is only noticed here.
        if writeln!(out, "{line}").and_then(|()| out.flush()).is_err() && !std::mem::replace(&mut self.is_exiting, true)
        {
            self.model.quit();
        }
    }
}
