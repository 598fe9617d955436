//! The `syncnet send` command, also used by the chat when stdin is not a terminal. Lines are pipelined and acknowledged
//! in order. The exit code is nonzero if any line was not acknowledged.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, after, never, select};

use super::json;
use super::lines::{self, InputLine};
use super::render;
use super::requester::Requester;
use crate::chat::admission;
use crate::cli::args::message::MessageOptions;
use crate::cli::commands::{self, ConnectionStatus, Output, OutputError, print_error};
use crate::client::core::calls::{DeliveryStatus, Event, Options, Query, Ticket, room_name, user_name};
use crate::client::core::notifications::NotificationEvent;
use crate::client::key::idempotency_key;
use crate::client::link::{Client, ClientStopped};
use crate::limits;
use crate::model::{ErrorCode, INVALID_TOKEN, Operation, Outcome, Ping};
use crate::tls::trust::TlsConnector;
use crate::types::{FeatureLevel, RoomId, Seq};
use crate::util::plain_text::{InvalidText, PlainText, SEQUENCES_REMOVED};

pub(super) const POSTED_ELSEWHERE: &str =
    "this line was already posted to another room with the same --id; use a different --id";

/// Options of `syncnet send`.
#[derive(Clone, Debug)]
pub struct SendOptions {
    /// The room name or, for a direct message, the unparsed value of `--to`.
    pub room: String,
    /// Recipients of a direct message; empty when posting to a room.
    pub to: Vec<String>,
    /// The message; if `None`, each line of stdin is a message.
    pub text: Option<String>,
    /// The value of `--id`. Each line's idempotency key is derived from it and the line number.
    pub id: Option<String>,
    /// If set, each line replaces the sender's previous message with this key.
    pub replace: Option<String>,
    /// Whether to create a missing room.
    pub create: bool,
    /// Print the result for each line as a JSON object.
    pub json: bool,
    /// How long each line may wait for its acknowledgment; `None` waits forever.
    pub timeout: Option<Duration>,
}

impl SendOptions {
    /// Tells the user if [`SendOptions::room_operation`] has created a room that everybody can read.
    pub(super) fn report_new_room(&self, created: bool) {
        if created && self.to.is_empty() {
            print_error(&format!("created the public room {}", render::sanitize(&self.room)));
        }
    }

    /// Returns the message for a rejection.
    pub(super) fn explain(&self, code: ErrorCode) -> String {
        match code {
            ErrorCode::LoginNeeded if commands::remembering::uses_token() => INVALID_TOKEN.to_string(),
            ErrorCode::NoSuchMonitor => {
                "no such monitor in that room; check the name, or add --every to create it".into()
            }
            ErrorCode::NoSuchAccount if !self.to.is_empty() => commands::account_rejection(code, &self.to),
            ErrorCode::NoSuchRoom if !self.create && !self.room.starts_with('@') => {
                format!("{code} (`syncnet send ROOM` creates it, unless --no-create is given)")
            }
            _ => code.message_for_room(&render::sanitize(&self.room)),
        }
    }

    /// Returns the operation that finds or creates the room or the direct conversation.
    pub(super) fn room_operation(&self) -> Operation<'static> {
        match self.to.is_empty() {
            true => Operation::Create { room: room_name(&self.room), or_find: true },
            false => Operation::Gather { name: None, people: self.to.iter().map(|name| user_name(name)).collect() },
        }
    }
}

/// The status of a line.
#[derive(Clone, Debug)]
enum LineStatus {
    /// Submitted and not yet acknowledged.
    InFlight(Ticket, InputLine),
    /// Rejected locally as invalid.
    Invalid(InvalidText),
}

/// A line whose result has not been reported yet.
#[derive(Clone, Debug)]
struct PendingLine {
    line: u64,
    status: LineStatus,
}

/// Progress of resolving the room name.
enum RoomLookup {
    /// Not requested yet.
    NotRequested,
    /// The lookup is in progress. Holds its ticket and its deadline.
    Requested(Ticket, Option<Instant>),
    Resolved(RoomId),
}

/// Sends the messages and returns the exit code.
#[must_use]
pub fn run(options: Options, trust: TlsConnector, send: SendOptions) -> u8 {
    run_reply(options, trust, send, None)
}

/// Like [`run`], but each message is a reply to the message with the number `parent`, if that is given.
#[must_use]
pub fn run_reply(options: Options, trust: TlsConnector, send: SendOptions, parent: Option<Seq>) -> u8 {
    run_with(options, trust, send, MessageOptions::replying_to(parent))
}

/// Rejects a ping that is invalid or that the cluster does not support, before its room is created.
fn check_ping(
    ping: &mut Ping,
    options: &Options,
    trust: &TlsConnector,
    timeout: Option<Duration>,
) -> Result<(), (u8, String)> {
    admission::check_ping(ping).map_err(|code| (commands::EXIT_USAGE, code.message().to_string()))?;
    Requester::start(Options { shows_key: true, ..options.clone() }, trust.clone(), timeout)?
        .require_level(FeatureLevel::ALERTING, "syncnet send --monitor")
}

pub(crate) fn run_with(
    options: Options,
    trust: TlsConnector,
    mut send: SendOptions,
    mut message: MessageOptions,
) -> u8 {
    if let Some(ping) = &mut message.ping
        && let Err((code, text)) = check_ping(ping, &options, &trust, send.timeout)
    {
        print_error(&text);
        return code;
    }
    let started = (|| {
        // A ping takes the place of one empty line.
        if let Some(ping) = &mut message.ping {
            send.create &= ping.every_ms.is_some();
            let text = send.text.replace(String::new()).unwrap_or_default();
            ping.signal.set_output(&if message.is_multiline { lines::end_of_stdin()? } else { text.into_bytes() });
        }
        let input = match &send.text {
            None if message.is_multiline => lines::whole_stdin()?,
            None => lines::stdin()?,
            Some(text) => {
                let (sender, receiver) = crossbeam_channel::bounded(1);
                let text = PlainText::read(text.clone().into_bytes());
                let _ = sender.send(Ok(InputLine { number: 1, text }));
                receiver
            }
        };
        let interrupts = commands::interrupts(|| ())?;
        let (client, events) = Client::start(options, trust)?;
        Ok::<_, io::Error>((input, interrupts, client, events))
    })();
    let (input, interrupts, client, events) = match started {
        Ok(started) => started,
        Err(error) => {
            print_error(&format!("cannot start the client: {error}"));
            return commands::EXIT_REJECTED;
        }
    };
    let mut sender = LineSender { message, ..LineSender::new(send, client) };
    let result = sender.start().and_then(|()| sender.event_loop(&input, &events, &interrupts));
    sender.flush();
    let code = match result {
        Ok(()) => sender.exit_code,
        Err(code) => code,
    };
    // After an outage, timeout or interrupt, do not wait to close the session; it will expire.
    if matches!(code, commands::EXIT_OK | commands::EXIT_REJECTED) {
        sender.client.close_and_wait(&events);
    }
    code
}

struct LineSender {
    send: SendOptions,
    message: MessageOptions,
    client: Client,
    room: RoomLookup,
    /// The line that is waiting for the room to be resolved.
    waiting_line: Option<InputLine>,
    pending: VecDeque<PendingLine>,
    /// Lines that were still queued when the history changed, by number. They precede further input.
    returned: BTreeMap<u64, InputLine>,
    /// Whether the history has changed and pending lines may still be returned.
    awaits_returns: bool,
    /// The most severe exit code so far.
    exit_code: u8,
    connection: ConnectionStatus,
    warned_about_sequences: bool,
    /// The mentions of the last warning that they notify no one.
    unmatched: Vec<String>,
    /// `None` after a write to stdout has failed. Messages are still sent in that case.
    out: Option<Output>,
}

impl LineSender {
    fn new(send: SendOptions, client: Client) -> LineSender {
        LineSender {
            send,
            message: MessageOptions::default(),
            client,
            room: RoomLookup::NotRequested,
            waiting_line: None,
            pending: VecDeque::new(),
            returned: BTreeMap::new(),
            awaits_returns: false,
            exit_code: commands::EXIT_OK,
            connection: ConnectionStatus::default(),
            warned_about_sequences: false,
            unmatched: Vec::new(),
            out: Some(Output::default()),
        }
    }

    /// Opens the session and resolves the room before reading any input, so that no line is lost if either is rejected.
    /// If the room may be created, resolving it is postponed until there is a line to post.
    fn start(&mut self) -> Result<(), u8> {
        self.client.open().map_err(client_ended)?;
        if !self.send.create {
            self.resolve_room(None)?;
        }
        Ok(())
    }

    /// Runs until every line is acknowledged or a fatal error occurs.
    fn event_loop(
        &mut self,
        input: &Receiver<io::Result<InputLine>>,
        events: &Receiver<Event>,
        interrupts: &Receiver<()>,
    ) -> Result<(), u8> {
        let nothing = never();
        let (mut open, mut lines_read) = (true, 0_u64);
        while open || self.waiting() > 0 {
            // Stop reading input while the outbox is full. Every pending operation eventually completes and wakes this
            // loop.
            let is_free = self.pending.len() < limits::SESSION_RESULTS_MAX && self.client.room_in_outbox();
            self.awaits_returns &= !self.pending.is_empty();
            let ready = self.waiting_line.is_none() && is_free && !self.awaits_returns;
            if ready && let Some((_, line)) = self.returned.pop_first() {
                self.submit_line(line, self.send.timeout.map(|timeout| Instant::now() + timeout))?;
                continue;
            }
            let input = if open && ready { input } else { &nothing };
            let give_up = match self.room {
                RoomLookup::Requested(_, Some(at)) => after(at.saturating_duration_since(Instant::now())),
                _ => never(),
            };
            select! {
                recv(input) -> line => match line {
                    // Start the timeout now rather than when the line was read, so that time spent blocked on a slow
                    // reader of stdout does not count against the server.
                    Ok(Ok(line)) => {
                        lines_read += 1;
                        if lines_read == 2 && self.message.is_alert() {
                            print_error("each line is a separate message; --multiline posts them as one");
                        }
                        self.submit_line(line, self.send.timeout.map(|timeout| Instant::now() + timeout))?;
                    }
                    Ok(Err(error)) => {
                        print_error(&format!("cannot read stdin: {error}"));
                        self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
                    }
                    Err(_) => {
                        open = false;
                        if lines_read == 0 {
                            self.on_empty_input()?;
                        }
                    }
                },
                recv(events) -> event => self.handle_event(event.map_err(|_| client_ended(ClientStopped))?)?,
                recv(give_up) -> _ => {
                    let (code, text) = self.connection.failure();
                    print_error(&text);
                    return Err(code);
                }
                recv(interrupts) -> _ => return Err(self.interrupted()),
            }
            while self.waiting_line.is_none()
                && let Ok(event) = events.try_recv()
            {
                self.handle_event(event)?;
            }
            self.flush();
        }
        Ok(())
    }

    /// Posts the title alone, so that an alert is not lost because the failed command printed nothing.
    fn on_empty_input(&mut self) -> Result<(), u8> {
        if self.message.has_title() {
            let line = InputLine { number: 1, text: PlainText::read(Vec::new()) };
            return self.submit_line(line, self.send.timeout.map(|timeout| Instant::now() + timeout));
        }
        if self.send.to.is_empty() && self.send.room.contains(char::is_whitespace) {
            print_error("nothing was posted: the first argument is the room, and the text follows it");
        } else if self.message.is_alert() {
            print_error("nothing was posted, because stdin is empty and there is no --title");
        }
        Ok(())
    }

    /// Submits a line that times out at `deadline`.
    fn submit_line(&mut self, line: InputLine, deadline: Option<Instant>) -> Result<(), u8> {
        let notice = line.text.clone().and_then(|plain| {
            if plain.had_sequences && !std::mem::replace(&mut self.warned_about_sequences, true) {
                print_error(SEQUENCES_REMOVED);
            }
            self.message.notice(plain.text, self.send.replace.as_deref())
        });
        let notice = match notice {
            Ok(notice) => notice,
            Err(error) => {
                self.pending.push_back(PendingLine { line: line.number, status: LineStatus::Invalid(error) });
                self.report_invalid();
                return Ok(());
            }
        };
        match self.room {
            RoomLookup::Resolved(room) => {
                let dedup = self.send.id.as_deref().map(|id| idempotency_key(id, line.number));
                let operation = match &self.message.ping {
                    Some(ping) => Operation::Ping { room, ping: ping.clone().into() },
                    None => Operation::posting(room, notice, dedup),
                };
                let ticket = self.client.submit(operation, deadline).map_err(client_ended)?;
                self.pending.push_back(PendingLine { line: line.number, status: LineStatus::InFlight(ticket, line) });
            }
            RoomLookup::Requested(ticket, _) => {
                self.room = RoomLookup::Requested(ticket, deadline);
                self.waiting_line = Some(line);
            }
            RoomLookup::NotRequested => {
                self.resolve_room(deadline)?;
                self.waiting_line = Some(line);
            }
        }
        Ok(())
    }

    fn resolve_room(&mut self, deadline: Option<Instant>) -> Result<(), u8> {
        let requested = if self.send.create {
            self.client.submit(self.send.room_operation(), deadline)
        } else {
            self.client.query(Query::Lookup { name: self.send.room.clone(), fresh: true })
        };
        self.room = RoomLookup::Requested(requested.map_err(client_ended)?, deadline);
        Ok(())
    }

    fn handle_event(&mut self, event: Event) -> Result<(), u8> {
        self.connection.watch(&event).map_err(|(code, text)| {
            print_error(&text);
            code
        })?;
        let requested = match self.room {
            RoomLookup::Requested(ticket, _) => Some(ticket),
            _ => None,
        };
        match event {
            Event::Done { ticket, outcome, .. } if requested == Some(ticket) => match outcome {
                Outcome::Room { room, created, .. } => {
                    self.send.report_new_room(created);
                    self.resume_waiting_line(RoomLookup::Resolved(room))
                }
                Outcome::Refused(ErrorCode::HistoryChanged) => self.resume_waiting_line(RoomLookup::NotRequested),
                Outcome::Refused(code) => Err(self.room_rejected(code)),
                _ => Err(self.room_rejected(ErrorCode::Malformed)),
            },
            Event::Room { ticket, room, fresh } if requested == Some(ticket) => match room {
                Some(info) if fresh => self.resume_waiting_line(RoomLookup::Resolved(info.room)),
                None if fresh => Err(self.room_rejected(ErrorCode::NoSuchRoom)),
                _ => {
                    // The result is stale, so the name may map to the wrong room. Retry until the deadline.
                    std::thread::sleep(Duration::from_micros(limits::CLIENT_BUSY_RETRY_DELAY.0));
                    let deadline = match self.room {
                        RoomLookup::Requested(_, deadline) => deadline,
                        _ => None,
                    };
                    self.resolve_room(deadline)
                }
            },
            Event::AskRefused { ticket, code, .. } if requested == Some(ticket) => Err(self.room_rejected(code)),
            Event::Done { ticket, outcome, .. } => {
                self.on_done(ticket, &outcome);
                Ok(())
            }
            Event::Unknown { ticket } if requested == Some(ticket) => {
                // Retrying is safe: if the room was created, the retry finds it.
                self.resume_waiting_line(RoomLookup::NotRequested)
            }
            Event::Unknown { ticket } => {
                self.on_unknown(ticket);
                Ok(())
            }
            Event::TimedOut { ticket, fate: status } => {
                // If it was the room lookup that timed out, no message has been sent, so the outcome is not in doubt.
                let status = match status {
                    DeliveryStatus::Unknown if requested == Some(ticket) => DeliveryStatus::NoQuorum,
                    status => status,
                };
                Err(self.timed_out(status))
            }
            Event::OpenRefused { code, text } => {
                let (code, text) = commands::open_failure(code, &text);
                print_error(&text);
                Err(code)
            }
            Event::NoQuorum => {
                print_error("no reachable server has a quorum; waiting");
                Ok(())
            }
            Event::Elsewhere { leader } => {
                print_error(&commands::leader_excluded_warning(&leader));
                Ok(())
            }
            Event::Notifications(NotificationEvent::Unreached { users, .. }) => {
                print_error(&commands::unreached_warning(&users));
                Ok(())
            }
            // Every line of a log may have the same word.
            Event::Notifications(NotificationEvent::Unmatched { mentions, .. }) => {
                if std::mem::replace(&mut self.unmatched, mentions.clone()) != mentions {
                    print_error(&commands::unmatched_warning(&mentions));
                }
                Ok(())
            }
            // The room id is void. Lines that were never sent go to the room that now has this name.
            Event::HistoryChanged(_) if requested.is_none() => {
                self.awaits_returns = true;
                self.resume_waiting_line(RoomLookup::NotRequested)
            }
            Event::Closed => Err(commands::EXIT_UNKNOWN),
            _ => Ok(()),
        }
    }

    /// Updates the room state and resumes the waiting line with its original deadline.
    fn resume_waiting_line(&mut self, room: RoomLookup) -> Result<(), u8> {
        let deadline = match std::mem::replace(&mut self.room, room) {
            RoomLookup::Requested(_, deadline) => deadline,
            _ => None,
        };
        self.waiting_line.take().map_or(Ok(()), |line| self.submit_line(line, deadline))
    }

    fn room_rejected(&mut self, code: ErrorCode) -> u8 {
        match self.waiting_line.take() {
            Some(line) => self.reject(line.number, code),
            None if self.send.json => self.reject(1, code),
            None => print_error(&format!("{}: {}", render::sanitize(&self.send.room), self.send.explain(code))),
        }
        commands::EXIT_REJECTED
    }

    /// Handles the outcome of a submitted line. Outcomes arrive in submission order.
    fn on_done(&mut self, ticket: Ticket, outcome: &Outcome) {
        let Some(PendingLine { line, status }) = self.take_pending(ticket) else { return };
        match outcome {
            Outcome::Refused(ErrorCode::HistoryChanged) => {
                if let LineStatus::InFlight(_, input) = status {
                    self.returned.insert(line, input);
                }
            }
            Outcome::Posted { room, .. } if matches!(self.room, RoomLookup::Resolved(expected) if expected != *room) => {
                // Idempotency keys are scoped to the sender, not the room. The key was already used in another room, so
                // the line was treated as a duplicate and not posted to this one.
                self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
                self.report_rejected(line, "posted_elsewhere", POSTED_ELSEWHERE);
            }
            Outcome::Posted { seq, lamport, .. } if self.send.json => {
                let text = json::sent(line, &self.send.room, *seq, *lamport);
                self.print(&text);
            }
            Outcome::Done if let Some(ping) = self.message.ping.as_ref().filter(|_| self.send.json) => {
                let text = json::to_json(&serde_json::json!({"room": self.send.room, "monitor": &*ping.monitor.shown}));
                self.print(&text);
            }
            Outcome::Refused(code) => self.reject(line, *code),
            _ => {}
        }
        if let Outcome::Posted { seq, .. } = outcome
            && let Some(parent) = self.message.parent.filter(|parent| parent >= seq)
        {
            self.message.forget_parent();
            print_error(&format!("the room has no message {parent}, so the text was not posted as a reply"));
        }
        self.report_invalid();
    }

    fn on_unknown(&mut self, ticket: Ticket) {
        let Some(PendingLine { line, .. }) = self.take_pending(ticket) else { return };
        self.exit_code = commands::EXIT_UNKNOWN;
        let message = "the session expired; this line may or may not have been posted";
        self.report_rejected(line, "unknown", message);
        self.report_invalid();
    }

    fn take_pending(&mut self, ticket: Ticket) -> Option<PendingLine> {
        let has_ticket =
            |pending: &PendingLine| matches!(pending.status, LineStatus::InFlight(other, _) if other == ticket);
        let at = self.pending.iter().position(has_ticket)?;
        self.pending.remove(at)
    }

    /// Reports invalid lines in input order.
    fn report_invalid(&mut self) {
        while let Some(&PendingLine { line, status: LineStatus::Invalid(error) }) = self.pending.front() {
            self.pending.pop_front();
            self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
            self.report_rejected(line, error.code().name(), &error.to_string());
        }
    }

    fn reject(&mut self, line: u64, code: ErrorCode) {
        self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
        self.report_rejected(line, code.name(), &self.send.explain(code));
    }

    fn report_rejected(&mut self, line: u64, code: &str, message: &str) {
        if self.send.json {
            let text = json::rejected(line, &self.send.room, code, message);
            self.print(&text);
        } else if self.message.ping.is_some() {
            print_error(message);
        } else if self.message.is_multiline {
            let is_long = code == ErrorCode::TextTooLong.name();
            print_error(&format!("{message}{}", if is_long { "; --file - attaches longer input" } else { "" }));
        } else {
            print_error(&format!("line {line}: {message}"));
        }
    }

    fn timed_out(&self, status: DeliveryStatus) -> u8 {
        let (_, reason) = self.connection.failure();
        let lines = if self.message.ping.is_some() { "the ping".to_string() } else { lines_waiting(self.waiting()) };
        match status {
            DeliveryStatus::Unreached => print_error(&format!("{reason}; {lines} not sent")),
            DeliveryStatus::NoQuorum => {
                let cause = self.connection.cause.as_deref().unwrap_or("timed out waiting for a quorum");
                print_error(&format!("{cause}; {lines} not acknowledged"))
            }
            DeliveryStatus::Unknown => {
                print_error(&format!("timed out waiting for acknowledgment; {lines} may or may not have been posted"))
            }
        }
        commands::timeout_code(status)
    }

    fn interrupted(&self) -> u8 {
        match self.waiting() {
            0 => commands::EXIT_INTERRUPTED,
            waiting => {
                print_error(&format!("interrupted; {} not acknowledged", lines_waiting(waiting)));
                commands::EXIT_UNKNOWN
            }
        }
    }

    fn waiting(&self) -> usize {
        self.pending.len() + self.returned.len() + usize::from(self.waiting_line.is_some())
    }

    fn print(&mut self, line: &str) {
        let printed = self.out.as_mut().map_or(Ok(()), |out| out.line(line));
        self.check_write(printed);
    }

    fn flush(&mut self) {
        let printed = self.out.as_mut().map_or(Ok(()), Output::flush);
        self.check_write(printed);
    }

    /// Handles the result of a write to stdout. A closed pipe is not an error. Any other failure, such as a full disk,
    /// means that output was lost and is reflected in the exit code.
    fn check_write(&mut self, printed: Result<(), OutputError>) {
        if let Err(stop) = printed {
            self.out = None;
            self.exit_code = self.exit_code.max(stop.code());
        }
    }
}

fn lines_waiting(count: usize) -> String {
    match count {
        1 => "1 line".to_string(),
        count => format!("{count} lines"),
    }
}

fn client_ended(result: ClientStopped) -> u8 {
    print_error(&result.to_string());
    commands::EXIT_REJECTED
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs `send` on `input` with no servers and returns its exit code.
    fn run_without_servers(input: Vec<io::Result<InputLine>>) -> Result<u8, u8> {
        let options = Options {
            servers: Vec::new(),
            in_order: true,
            only: true,
            name: "ann".into(),
            key: [0; 32],
            secret: [0; 16],
            agent: "test".into(),
            is_guess: false,
            shows_key: false,
        };
        let (client, events) = Client::start(options, TlsConnector::off()).unwrap();
        let send = SendOptions {
            room: "ops".into(),
            to: Vec::new(),
            text: None,
            id: None,
            replace: None,
            create: true,
            json: false,
            timeout: None,
        };
        let mut sender = LineSender::new(send, client);
        sender.out = None;
        let (lines, received) = crossbeam_channel::bounded(input.len());
        for line in input {
            lines.send(line).unwrap();
        }
        drop(lines);
        sender.event_loop(&received, &events, &never()).map(|()| sender.exit_code)
    }

    #[test]
    fn unreadable_input_fails() {
        assert_eq!(run_without_servers(Vec::new()), Ok(commands::EXIT_OK));
        let error = io::Error::from(io::ErrorKind::IsADirectory);
        assert_eq!(run_without_servers(vec![Err(error)]), Ok(commands::EXIT_REJECTED));
    }

    #[test]
    fn oversized_line_is_rejected_locally() {
        let line = InputLine { number: 1, text: PlainText::read(vec![b'x'; limits::MESSAGE_BYTES_CEILING + 1]) };
        assert_eq!(run_without_servers(vec![Ok(line)]), Ok(commands::EXIT_REJECTED));
    }
}
