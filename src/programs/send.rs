//! The `syncnet send` command, also used by the chat when stdin is not a terminal. Lines are pipelined and acknowledged
//! in order; the exit code reports any that were not.

use std::collections::VecDeque;
use std::io;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, after, never, select};

use super::json;
use super::lines::{self, Line};
use super::render;
use crate::agent::calls::{Event, Fate, Options, Question, Ticket, room_name, user_name};
use crate::client::key::dedup_key;
use crate::client::link::{Client, Ended};
use crate::limits;
use crate::plain::{Plain, SEQUENCES_REMOVED, Unfit};
use crate::programs::{self, Condition, Out, Stop, complain};
use crate::talk::{Act, Code, Notice, Outcome};
use crate::tls::trust::Trust;
use crate::types::RoomId;

/// Options of `syncnet send`.
#[derive(Clone, Debug)]
pub struct Send {
    /// The room name; for a direct message, the recipients as typed.
    pub room: String,
    /// Recipients of a direct message; empty when posting to a room.
    pub to: Vec<String>,
    /// The message; if `None`, each line of stdin is a message.
    pub text: Option<String>,
    /// Idempotency key for the whole run.
    pub id: Option<String>,
    /// Each line replaces the sender's last message with this key.
    pub replace: Option<String>,
    /// Whether to create a missing room.
    pub create: bool,
    /// Whether to print JSON.
    pub json: bool,
    /// How long each line may wait for its acknowledgment; `None` waits forever.
    pub timeout: Option<Duration>,
}

/// The status of a line.
#[derive(Clone, Debug)]
enum Fortune {
    /// Submitted and not yet acknowledged.
    OnTheWay(Ticket),
    /// Rejected locally as invalid.
    Refused(Unfit),
}

/// A line whose result has not been reported yet.
#[derive(Clone, Debug)]
struct Pending {
    line: u64,
    fortune: Fortune,
}

/// Progress of resolving the room name.
enum Room {
    /// Not requested yet.
    Unasked,
    /// Requested, with the deadline for giving up.
    Asked(Ticket, Option<Instant>),
    Known(RoomId),
}

/// Sends the messages and returns the exit code.
#[must_use]
pub fn run(options: Options, trust: Trust, send: Send) -> u8 {
    let started = (|| {
        let input = match &send.text {
            None => lines::stdin()?,
            Some(text) => {
                let (sender, receiver) = crossbeam_channel::bounded(1);
                let text = Plain::read(text.clone().into_bytes());
                let _ = sender.send(Ok(Line { number: 1, text }));
                receiver
            }
        };
        let interrupts = programs::interrupts(|| ())?;
        let (client, events) = Client::start(options, trust)?;
        Ok::<_, io::Error>((input, interrupts, client, events))
    })();
    let (input, interrupts, client, events) = match started {
        Ok(started) => started,
        Err(error) => {
            complain(&format!("cannot start the client: {error}"));
            return programs::REFUSED;
        }
    };
    let mut sender = Sender::new(send, client);
    let ended = sender.begin().and_then(|()| sender.all(&input, &events, &interrupts));
    sender.flush();
    let code = match ended {
        Ok(()) => sender.worst,
        Err(code) => code,
    };
    // After an outage, timeout or interrupt, do not wait to close the session; it will expire.
    if matches!(code, programs::OK | programs::REFUSED) {
        sender.client.close_and_wait(&events);
    }
    code
}

struct Sender {
    send: Send,
    client: Client,
    room: Room,
    /// The line that is waiting for the room to be resolved.
    first: Option<Line>,
    pending: VecDeque<Pending>,
    /// The most severe exit code so far.
    worst: u8,
    condition: Condition,
    told_of_sequences: bool,
    /// `None` once stdout has failed; sending continues regardless.
    out: Option<Out>,
}

impl Sender {
    fn new(send: Send, client: Client) -> Sender {
        Sender {
            send,
            client,
            room: Room::Unasked,
            first: None,
            pending: VecDeque::new(),
            worst: programs::OK,
            condition: Condition::default(),
            told_of_sequences: false,
            out: Some(Out::default()),
        }
    }

    /// Opens the session and resolves the room before reading input, so that a rejection consumes no line. A missing
    /// room is only created once there is a line to post.
    fn begin(&mut self) -> Result<(), u8> {
        self.client.open().map_err(ended)?;
        if !self.send.create {
            self.ask_for_room(None)?;
        }
        Ok(())
    }

    /// Runs until every line is acknowledged or the exit code is certain.
    fn all(
        &mut self,
        input: &Receiver<io::Result<Line>>,
        events: &Receiver<Event>,
        interrupts: &Receiver<()>,
    ) -> Result<(), u8> {
        let nothing = never();
        let mut open = true;
        while open || self.first.is_some() || !self.pending.is_empty() {
            // Stop reading input while the outbox is full. Every pending operation eventually completes and wakes this
            // loop.
            let is_free = self.pending.len() < limits::SESSION_RESULTS_MAX && self.client.room_in_outbox();
            let ready = self.first.is_none() && is_free;
            let input = if open && ready { input } else { &nothing };
            let give_up = match self.room {
                Room::Asked(_, Some(at)) => after(at.saturating_duration_since(Instant::now())),
                _ => never(),
            };
            select! {
                recv(input) -> line => match line {
                    // The timeout starts now, not when the line was read: a slow consumer of stdout is not a server
                    // delay.
                    Ok(Ok(line)) => self.line(line, self.send.timeout.map(|timeout| Instant::now() + timeout))?,
                    Ok(Err(error)) => {
                        complain(&format!("cannot read stdin: {error}"));
                        self.worst = self.worst.max(programs::REFUSED);
                    }
                    Err(_) => open = false,
                },
                recv(events) -> event => self.event(event.map_err(|_| ended(Ended))?)?,
                recv(give_up) -> _ => {
                    let (code, text) = self.condition.give_up();
                    complain(&text);
                    return Err(code);
                }
                recv(interrupts) -> _ => return Err(self.interrupted()),
            }
            while self.first.is_none()
                && let Ok(event) = events.try_recv()
            {
                self.event(event)?;
            }
            self.flush();
        }
        Ok(())
    }

    /// Submits a line that times out at `deadline`.
    fn line(&mut self, line: Line, deadline: Option<Instant>) -> Result<(), u8> {
        let text = match &line.text {
            Ok(plain) => {
                if plain.had_sequences && !std::mem::replace(&mut self.told_of_sequences, true) {
                    complain(SEQUENCES_REMOVED);
                }
                &plain.text
            }
            Err(unfit) => {
                self.pending.push_back(Pending { line: line.number, fortune: Fortune::Refused(*unfit) });
                self.report();
                return Ok(());
            }
        };
        match self.room {
            Room::Known(room) => {
                let (text, dedup) = (text.clone(), self.send.id.as_deref().map(|id| dedup_key(id, line.number)));
                let act = match self.send.replace.clone() {
                    None => Act::Post { room, text: text.into(), dedup },
                    Some(key) => {
                        let notice = Notice { text: text.into(), key: key.into(), ..Notice::default() };
                        Act::Notify { room, notice: notice.into(), dedup }
                    }
                };
                let ticket = self.client.submit(act, deadline).map_err(ended)?;
                self.pending.push_back(Pending { line: line.number, fortune: Fortune::OnTheWay(ticket) });
            }
            Room::Asked(ticket, _) => {
                self.room = Room::Asked(ticket, deadline);
                self.first = Some(line);
            }
            Room::Unasked => {
                self.ask_for_room(deadline)?;
                self.first = Some(line);
            }
        }
        Ok(())
    }

    fn ask_for_room(&mut self, deadline: Option<Instant>) -> Result<(), u8> {
        let name = self.send.room.clone();
        let asked = if self.send.create {
            let people = self.send.to.iter().map(|name| user_name(name)).collect::<Vec<_>>();
            let act = match people.is_empty() {
                true => Act::Create { room: room_name(&name), or_find: true },
                false => Act::Gather { name: None, people },
            };
            self.client.submit(act, deadline)
        } else {
            self.client.ask(Question::Lookup { name, fresh: true })
        };
        self.room = Room::Asked(asked.map_err(ended)?, deadline);
        Ok(())
    }

    fn event(&mut self, event: Event) -> Result<(), u8> {
        self.condition.watch(&event).map_err(|(code, text)| {
            complain(&text);
            code
        })?;
        let asked = match self.room {
            Room::Asked(ticket, _) => Some(ticket),
            _ => None,
        };
        match event {
            Event::Done { ticket, outcome, .. } if asked == Some(ticket) => match outcome {
                Outcome::Room { room, .. } => self.first_again(Room::Known(room)),
                Outcome::Refused(code) => Err(self.no_room(code)),
                _ => Err(self.no_room(Code::Malformed)),
            },
            Event::Room { ticket, room, fresh } if asked == Some(ticket) => match room {
                Some(info) if fresh => self.first_again(Room::Known(info.room)),
                None if fresh => Err(self.no_room(Code::NoSuchRoom)),
                _ => {
                    // A server without a quorum may map the name to the wrong room. The deadline bounds the retries.
                    std::thread::sleep(Duration::from_micros(limits::CLIENT_BUSY_REST.0));
                    let deadline = match self.room {
                        Room::Asked(_, deadline) => deadline,
                        _ => None,
                    };
                    self.ask_for_room(deadline)
                }
            },
            Event::AskRefused { ticket, code, .. } if asked == Some(ticket) => Err(self.no_room(code)),
            Event::Done { ticket, outcome, .. } => {
                self.done(ticket, &outcome);
                Ok(())
            }
            Event::Unknown { ticket } if asked == Some(ticket) => {
                // Retrying is safe: if the room was created, the retry finds it.
                self.first_again(Room::Unasked)
            }
            Event::Unknown { ticket } => {
                self.unknown(ticket);
                Ok(())
            }
            Event::TimedOut { ticket, fate } => {
                // Only the room request timed out, so no message was sent.
                let fate = match fate {
                    Fate::Unknown if asked == Some(ticket) => Fate::NoQuorum,
                    fate => fate,
                };
                Err(self.timed_out(fate))
            }
            Event::OpenRefused { code, text } => {
                let hint = if code.wants_another_name() { " (choose another with -u NAME)" } else { "" };
                complain(&format!("name rejected: {}{hint}", render::clean(&text)));
                Err(programs::refusal_code(code))
            }
            Event::NoQuorum => {
                complain("no reachable server has a quorum; waiting");
                Ok(())
            }
            Event::Elsewhere { leader } => {
                complain(&programs::elsewhere(&leader));
                Ok(())
            }
            Event::Closed => Err(programs::UNKNOWN),
            _ => Ok(()),
        }
    }

    /// Updates the room state and resumes the waiting line with its original deadline.
    fn first_again(&mut self, room: Room) -> Result<(), u8> {
        let deadline = match std::mem::replace(&mut self.room, room) {
            Room::Asked(_, deadline) => deadline,
            _ => None,
        };
        self.first.take().map_or(Ok(()), |line| self.line(line, deadline))
    }

    fn no_room(&mut self, code: Code) -> u8 {
        match self.first.take() {
            Some(line) => self.refuse(line.number, code),
            None if self.send.json => self.refuse(1, code),
            None => complain(&format!("{}: {code}", render::clean(&self.send.room))),
        }
        programs::REFUSED
    }

    /// Handles an acknowledgment. They arrive in order, so it belongs to the first pending ticket.
    fn done(&mut self, ticket: Ticket, outcome: &Outcome) {
        let Some(line) = self.take(ticket) else { return };
        match outcome {
            Outcome::Posted { room, .. } if matches!(self.room, Room::Known(ours) if ours != *room) => {
                // Idempotency keys are scoped to the sender, not the room, so a duplicate from another room was not
                // posted here.
                self.worst = self.worst.max(programs::REFUSED);
                self.say_refused(
                    line,
                    "posted_elsewhere",
                    "this line was already posted to another room with the same --id; use a different --id",
                );
            }
            Outcome::Posted { seq, lamport, .. } if self.send.json => {
                let text = json::sent(line, &self.send.room, *seq, *lamport);
                self.print(&text);
            }
            Outcome::Refused(code) => self.refuse(line, *code),
            _ => {}
        }
        self.report();
    }

    fn unknown(&mut self, ticket: Ticket) {
        let Some(line) = self.take(ticket) else { return };
        self.worst = programs::UNKNOWN;
        let message = "the session expired; this line may or may not have been posted";
        self.say_refused(line, "unknown", message);
        self.report();
    }

    fn take(&mut self, ticket: Ticket) -> Option<u64> {
        let is = |pending: &Pending| matches!(pending.fortune, Fortune::OnTheWay(other) if other == ticket);
        let at = self.pending.iter().position(is)?;
        self.pending.remove(at).map(|pending| pending.line)
    }

    /// Reports invalid lines in input order.
    fn report(&mut self) {
        while let Some(&Pending { line, fortune: Fortune::Refused(unfit) }) = self.pending.front() {
            self.pending.pop_front();
            self.worst = self.worst.max(programs::REFUSED);
            self.say_refused(line, unfit.code().name(), &unfit.to_string());
        }
    }

    fn refuse(&mut self, line: u64, code: Code) {
        self.worst = self.worst.max(programs::REFUSED);
        self.say_refused(line, code.name(), code.words());
    }

    fn say_refused(&mut self, line: u64, code: &str, message: &str) {
        if self.send.json {
            let text = json::refused(line, &self.send.room, code, message);
            self.print(&text);
        } else {
            complain(&format!("line {line}: {message}"));
        }
    }

    fn timed_out(&self, fate: Fate) -> u8 {
        let (_, why) = self.condition.give_up();
        let lines = lines_waiting(self.waiting());
        match fate {
            Fate::Unreached => complain(&format!("{why}; {lines} not sent")),
            Fate::NoQuorum => complain(&format!("timed out waiting for a quorum; {lines} not acknowledged")),
            Fate::Unknown => {
                complain(&format!("timed out waiting for acknowledgment; {lines} may or may not have been posted"))
            }
        }
        programs::fate_code(fate)
    }

    fn interrupted(&self) -> u8 {
        match self.waiting() {
            // The shell convention for a program terminated by SIGINT.
            0 => 130,
            waiting => {
                complain(&format!("interrupted; {} not acknowledged", lines_waiting(waiting)));
                programs::UNKNOWN
            }
        }
    }

    fn waiting(&self) -> usize {
        self.pending.len() + usize::from(self.first.is_some())
    }

    fn print(&mut self, line: &str) {
        let printed = self.out.as_mut().map_or(Ok(()), |out| out.line(line));
        self.printed(printed);
    }

    fn flush(&mut self) {
        let printed = self.out.as_mut().map_or(Ok(()), Out::flush);
        self.printed(printed);
    }

    /// Handles the result of a write. A closed pipe is fine, but any other error, such as a full disk, loses output.
    fn printed(&mut self, printed: Result<(), Stop>) {
        if let Err(stop) = printed {
            self.out = None;
            self.worst = self.worst.max(stop.code());
        }
    }
}

fn lines_waiting(count: usize) -> String {
    match count {
        1 => "1 line".to_string(),
        count => format!("{count} lines"),
    }
}

fn ended(ended: Ended) -> u8 {
    complain(&ended.to_string());
    programs::REFUSED
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs `send` on `input` with no servers and returns its exit code.
    fn end_of(input: Vec<io::Result<Line>>) -> Result<u8, u8> {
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
        let (client, events) = Client::start(options, Trust::off()).unwrap();
        let send = Send {
            room: "ops".into(),
            to: Vec::new(),
            text: None,
            id: None,
            replace: None,
            create: true,
            json: false,
            timeout: None,
        };
        let mut sender = Sender::new(send, client);
        sender.out = None;
        let (lines, received) = crossbeam_channel::bounded(input.len());
        for line in input {
            lines.send(line).unwrap();
        }
        drop(lines);
        sender.all(&received, &events, &never()).map(|()| sender.worst)
    }

    #[test]
    fn unreadable_input_fails() {
        assert_eq!(end_of(Vec::new()), Ok(programs::OK));
        let error = io::Error::from(io::ErrorKind::IsADirectory);
        assert_eq!(end_of(vec![Err(error)]), Ok(programs::REFUSED));
    }

    #[test]
    fn oversized_line_is_rejected_locally() {
        let line = Line { number: 1, text: Plain::read(vec![b'x'; limits::MESSAGE_BYTES_CEILING + 1]) };
        assert_eq!(end_of(vec![Ok(line)]), Ok(programs::REFUSED));
    }
}
