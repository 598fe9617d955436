//! `syncnet send`: lines become messages, pipelined; each is acknowledged, in the order of the lines, or the exit code says
//! what became of it. The chat without a terminal is the same.

use std::collections::VecDeque;
use std::io;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, after, never, select};
use sha2::{Digest, Sha256};

use super::json;
use super::lines::{self, Line};
use super::render;
use crate::agent::calls::{Event, Fate, Options, Question, Ticket, room_name, user_name};
use crate::client::link::{Client, Ended};
use crate::limits;
use crate::plain::{Plain, SEQUENCES_REMOVED, Unfit};
use crate::programs::{self, Condition, Out, Stop, complain};
use crate::talk::{Act, Code, DedupKey, Notice, Outcome};
use crate::tls::trust::Trust;
use crate::types::RoomId;

/// What to send, and how.
#[derive(Clone, Debug)]
pub struct Send {
    /// The room's name, or what the people are called together.
    pub room: String,
    /// To whom alone it is said, instead of in a room.
    pub to: Vec<String>,
    /// The one message; each line of standard input if `None`.
    pub text: Option<String>,
    /// Makes the whole repeatable.
    pub id: Option<String>,
    /// Each line takes the place of the last message with this key.
    pub replace: Option<String>,
    /// Whether to make a missing room.
    pub create: bool,
    /// Whether to print JSON.
    pub json: bool,
    /// How long a line may wait for its acknowledgement; `None` for ever.
    pub timeout: Option<Duration>,
}

/// What has become of a line.
#[derive(Clone, Debug)]
enum Fortune {
    /// Not known yet.
    OnTheWay(Ticket),
    /// It can't be a message.
    Refused(Unfit),
}

/// A line that wasn't reported yet.
#[derive(Clone, Debug)]
struct Pending {
    line: u64,
    fortune: Fortune,
}

/// Whether the room is known.
enum Room {
    /// It wasn't asked for.
    Unasked,
    /// It was asked for; given up then.
    Asked(Ticket, Option<Instant>),
    /// It is.
    Known(RoomId),
}

/// Runs it; gives the exit code.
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
            complain(&format!("can't start: {error}"));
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
    // Without a server, a quorum or patience there is no use in trying; the session expires by itself.
    if matches!(code, programs::OK | programs::REFUSED) {
        sender.client.close_and_wait(&events);
    }
    code
}

struct Sender {
    send: Send,
    client: Client,
    room: Room,
    /// The line that waits for the room.
    first: Option<Line>,
    pending: VecDeque<Pending>,
    /// The exit code if nothing worse comes.
    worst: u8,
    condition: Condition,
    told_of_sequences: bool,
    /// `None` once nothing can be printed any more: what was asked is done all the same.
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

    /// Asks for the name and the room before there is a line: a refusal then costs none. A room that may be made is made for the first
    /// line only.
    fn begin(&mut self) -> Result<(), u8> {
        self.client.open().map_err(ended)?;
        if !self.send.create {
            self.ask_for_room(None)?;
        }
        Ok(())
    }

    /// Until all is sent and acknowledged, or the exit code is certain.
    fn all(
        &mut self,
        input: &Receiver<io::Result<Line>>,
        events: &Receiver<Event>,
        interrupts: &Receiver<()>,
    ) -> Result<(), u8> {
        let nothing = never();
        let mut open = true;
        while open || self.first.is_some() || !self.pending.is_empty() {
            // While the outbox is full, lines wait where they are: what is in it ends sooner or later, and wakes this loop.
            let is_free = self.pending.len() < limits::SESSION_RESULTS_MAX && self.client.room_in_outbox();
            let ready = self.first.is_none() && is_free;
            let input = if open && ready { input } else { &nothing };
            let give_up = match self.room {
                Room::Asked(_, Some(at)) => after(at.saturating_duration_since(Instant::now())),
                _ => never(),
            };
            select! {
                recv(input) -> line => match line {
                    // It may have been read long ago: whoever takes what is printed only slowly makes the lines wait, not the servers.
                    Ok(Ok(line)) => self.line(line, self.send.timeout.map(|timeout| Instant::now() + timeout))?,
                    Ok(Err(error)) => {
                        complain(&format!("standard input can't be read: {error}"));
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

    /// A line that waits until `deadline` at most.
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
                    // For a server without a quorum the name may still mean another room. The deadline bounds the retries.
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
                // Making a room twice does no harm: it is found.
                self.first_again(Room::Unasked)
            }
            Event::Unknown { ticket } => {
                self.unknown(ticket);
                Ok(())
            }
            Event::TimedOut { ticket, fate } => {
                // The room alone was asked for: no message was sent.
                let fate = match fate {
                    Fate::Unknown if asked == Some(ticket) => Fate::NoQuorum,
                    fate => fate,
                };
                Err(self.timed_out(fate))
            }
            Event::OpenRefused { code, text } => {
                let hint = if code.wants_another_name() { " (-u NAME takes another)" } else { "" };
                complain(&format!("the name is refused: {}{hint}", render::clean(&text)));
                Err(programs::refusal_code(code))
            }
            Event::NoQuorum => {
                complain("no server that answers has a quorum; waiting for one");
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

    /// The line that waited for the room goes on, and has as long as it had before.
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

    /// The next acknowledgement: they come in order, so it is that of the first pending ticket.
    fn done(&mut self, ticket: Ticket, outcome: &Outcome) {
        let Some(line) = self.take(ticket) else { return };
        match outcome {
            Outcome::Posted { room, .. } if matches!(self.room, Room::Known(ours) if ours != *room) => {
                // An idempotency key is the sender's, not the room's: what stands elsewhere isn't posted here, too.
                self.worst = self.worst.max(programs::REFUSED);
                self.say_refused(
                    line,
                    "posted_elsewhere",
                    "this key and line stand in another room; take another --id",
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
        let message = "the session has expired, and nobody knows whether this line was posted";
        self.say_refused(line, "unknown", message);
        self.report();
    }

    fn take(&mut self, ticket: Ticket) -> Option<u64> {
        let is = |pending: &Pending| matches!(pending.fortune, Fortune::OnTheWay(other) if other == ticket);
        let at = self.pending.iter().position(is)?;
        self.pending.remove(at).map(|pending| pending.line)
    }

    /// Tells of lines that can't be messages once all before them are told.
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
            Fate::NoQuorum => complain(&format!("no quorum in time; {lines} not acknowledged")),
            Fate::Unknown => complain(&format!("no acknowledgement in time; {lines} may or may not be posted")),
        }
        programs::fate_code(fate)
    }

    fn interrupted(&self) -> u8 {
        match self.waiting() {
            // As the shell has it for a program that an interrupt ended.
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

    /// Nobody needs to read what becomes of the lines, but what can't be written, on a full disk, is missing somewhere.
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

/// The idempotency key of a line: the same key and line number are never posted twice. The zero byte keeps key and number
/// apart.
#[must_use]
pub fn dedup_key(id: &str, line: u64) -> DedupKey {
    let digest = Sha256::new()
        .chain_update(id.as_bytes())
        .chain_update([0])
        .chain_update(line.to_string().as_bytes())
        .finalize();
    let mut key = [0; 16];
    for (byte, from) in key.iter_mut().zip(digest) {
        *byte = from;
    }
    DedupKey(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_names_one_line_of_one_send() {
        assert_eq!(dedup_key("a", 1), dedup_key("a", 1));
        assert_ne!(dedup_key("a", 1), dedup_key("a", 2));
        assert_ne!(dedup_key("a1", 1), dedup_key("a", 11));
    }

    /// What comes of these lines where no server is.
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
    fn input_that_cannot_be_read_is_no_success() {
        assert_eq!(end_of(Vec::new()), Ok(programs::OK));
        let error = io::Error::from(io::ErrorKind::IsADirectory);
        assert_eq!(end_of(vec![Err(error)]), Ok(programs::REFUSED));
    }

    #[test]
    fn a_text_that_no_server_would_read_is_refused_at_once() {
        let line = Line { number: 1, text: Plain::read(vec![b'x'; limits::MESSAGE_BYTES_CEILING + 1]) };
        assert_eq!(end_of(vec![Ok(line)]), Ok(programs::REFUSED));
    }
}
