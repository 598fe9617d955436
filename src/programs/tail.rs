//! The `syncnet tail` command: prints and follows a room, showing each message exactly once across reconnects.

use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};

use super::json;
use super::past::Past;
use super::render::{self, Style};
use super::shown::ShownMessages;
use super::time::Clock;
use crate::agent::calls::{Event, Options, Question, Ticket};
use crate::agent::subscriptions;
use crate::chat::rights::RECORD;
use crate::client::link::Client;
use crate::limits;
use crate::programs::{self, Condition, Out, Stop, complain};
use crate::talk::{self, Item, RoomInfo, Until, What};
use crate::tls::trust::Trust;
use crate::types::{Position, RoomId, Seq};

/// How often to check for a closed stdout while there is nothing to print.
const LOOK: Duration = Duration::from_secs(1);

/// Where to start reading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begin {
    /// After the message with this sequence number.
    After(Seq),
    /// At the last N messages.
    Last(u32),
    /// At this Unix time in milliseconds.
    Since(u64),
}

/// Options of `syncnet tail`.
#[derive(Clone, Debug)]
pub struct Tail {
    /// The room name.
    pub room: String,
    /// Where to start reading.
    pub begin: Begin,
    /// Exit after this many messages.
    pub count: Option<u64>,
    /// Keep printing new messages.
    pub follow: bool,
    /// Wait for the room to be created.
    pub wait: bool,
    /// Allow a stale read.
    pub stale: bool,
    /// Also print room events other than messages.
    pub events: bool,
    /// Stop at this Unix time in milliseconds.
    pub until: Option<u64>,
    /// Print a Markdown timeline.
    pub markdown: bool,
    /// Whether to print JSON.
    pub json: bool,
    /// The local clock if stdout is a terminal. Piped output uses UTC and has no date lines.
    pub clock: Option<Clock>,
    /// Output styling.
    pub style: Style,
    /// Maximum time without a room event; `None` waits forever.
    pub timeout: Option<Duration>,
}

/// Why `tail` stops.
enum End {
    Code(u8),
    Stop(Stop),
}

impl std::convert::From<Stop> for End {
    fn from(stop: Stop) -> End {
        End::Stop(stop)
    }
}

/// Prints the room and returns the exit code.
#[must_use]
pub fn run(options: Options, trust: Trust, tail: Tail) -> u8 {
    let (client, events) = match Client::start(options, trust) {
        Ok(started) => started,
        Err(error) => {
            complain(&format!("cannot start the client: {error}"));
            return programs::REFUSED;
        }
    };
    let mut reader = Reader {
        tail,
        client,
        out: Out::default(),
        condition: Condition::default(),
        printed: 0,
        asked: Ticket(0),
        awaited: false,
        room: None,
        past: Past::new(Position(0)),
        shown: ShownMessages::default(),
        has_heading: false,
    };
    let end = reader.all(&events);
    let flushed = reader.out.flush();
    match (end, flushed) {
        (End::Stop(stop), _) => stop.code(),
        (End::Code(programs::OK), Err(stop)) => stop.code(),
        (End::Code(code), _) => code,
    }
}

struct Reader {
    tail: Tail,
    client: Client,
    out: Out,
    condition: Condition,
    /// Number of messages printed.
    printed: u64,
    asked: Ticket,
    /// Whether the room was created while waiting, in which case all its messages are new.
    awaited: bool,
    room: Option<RoomId>,
    past: Past,
    shown: ShownMessages,
    has_heading: bool,
}

impl Reader {
    fn all(&mut self, events: &Receiver<Event>) -> End {
        if self.tail.count == Some(0) {
            return End::Code(programs::OK);
        }
        self.ask();
        let mut again: Option<Instant> = None;
        let mut patience = self.tail.timeout.map(|timeout| Instant::now() + timeout);
        loop {
            // Flush only when no event is ready, to batch writes.
            let event = match events.try_recv() {
                Ok(event) => Ok(event),
                Err(_) => {
                    if let Err(stop) = self.out.flush() {
                        return End::Stop(stop);
                    }
                    if programs::reader_is_gone() {
                        return End::Stop(Stop::Closed);
                    }
                    let look = Instant::now() + LOOK;
                    events.recv_deadline([again, patience].into_iter().flatten().fold(look, Instant::min))
                }
            };
            match event {
                Ok(event) => {
                    if matches!(event, Event::Item(_)) {
                        patience = self.tail.timeout.map(|timeout| Instant::now() + timeout);
                    }
                    match self.event(event) {
                        Ok(None) => {}
                        Ok(Some(rest)) => again = Some(Instant::now() + rest),
                        Err(end) => return end,
                    }
                }
                Err(RecvTimeoutError::Timeout) => {
                    let now = Instant::now();
                    if patience.is_some_and(|at| at <= now) {
                        if let Err(end) = self.show(Past::end) {
                            return end;
                        }
                        return End::Code(self.give_up());
                    }
                    if again.is_some_and(|at| at <= now) {
                        again = None;
                        self.ask();
                    }
                }
                Err(RecvTimeoutError::Disconnected) => return End::Code(programs::REFUSED),
            }
        }
    }

    fn give_up(&self) -> u8 {
        if self.condition.connected && !self.condition.no_quorum && self.room.is_some() {
            if !self.tail.follow {
                complain("timed out waiting for the server; the output may be incomplete");
                return programs::REFUSED;
            }
            // The connection is healthy; the room was just idle.
            return match self.tail.count {
                Some(_) => programs::REFUSED,
                None => programs::OK,
            };
        }
        if self.condition.connected && !self.condition.no_quorum && self.tail.wait {
            complain(&format!("room {} does not exist yet", render::clean(&self.tail.room)));
            return programs::REFUSED;
        }
        let (code, text) = self.condition.give_up();
        complain(&text);
        code
    }

    fn ask(&mut self) {
        let question = Question::Lookup { name: self.tail.room.clone(), fresh: !self.tail.stale };
        if let Ok(ticket) = self.client.ask(question) {
            self.asked = ticket;
        }
    }

    /// Handles a client event. Returns a delay if the room lookup must be retried.
    fn event(&mut self, event: Event) -> Result<Option<Duration>, End> {
        self.condition.watch(&event).map_err(|(code, text)| {
            complain(&text);
            End::Code(code)
        })?;
        match event {
            Event::Room { ticket, room, fresh } if ticket == self.asked => match room {
                Some(info) => self.subscribe(&info),
                None => return self.missing(fresh).map(Some),
            },
            Event::AskRefused { code, text, .. } | Event::SubscribeRefused { code, text, .. } => {
                complain(&render::clean(&text));
                return Err(End::Code(programs::refusal_code(code)));
            }
            Event::Item(item) => self.show(|past| past.push(item))?,
            Event::Gap { seqs: (from, to), .. } if from <= to => {
                self.show(Past::end)?;
                if self.tail.json {
                    self.out.line(&json::gap(&self.tail.room, from, to))?;
                } else {
                    complain(&format!("messages {from} to {to} are no longer retained"));
                }
            }
            Event::End { fresh, .. } => {
                self.show(Past::end)?;
                if fresh || self.tail.stale {
                    return Err(End::Code(programs::OK));
                }
                complain("no quorum; newer messages may exist");
                return Err(End::Code(programs::NO_QUORUM));
            }
            Event::NoQuorum if self.tail.follow => {
                complain("no reachable server has a quorum; waiting");
            }
            _ => {}
        }
        Ok(None)
    }

    fn missing(&mut self, fresh: bool) -> Result<Duration, End> {
        let room = render::clean(&self.tail.room);
        if fresh && !self.tail.wait && self.tail.room == RECORD {
            complain("the audit log is empty");
            return Err(End::Code(programs::OK));
        }
        if fresh && !self.tail.wait {
            complain(&format!("room {room} does not exist"));
            return Err(End::Code(programs::REFUSED));
        }
        if !fresh && !self.tail.follow && !self.tail.wait {
            complain(&format!("no quorum, and the reachable server does not know room {room}"));
            return Err(End::Code(programs::NO_QUORUM));
        }
        self.awaited |= fresh && !self.tail.stale;
        Ok(Duration::from_micros(limits::CLIENT_BUSY_REST.0))
    }

    fn subscribe(&mut self, info: &RoomInfo) {
        self.room = Some(info.room);
        // With `--events`, print the history unmodified, including text that was later edited.
        self.past = Past::new(if self.tail.events { Position(0) } else { info.position });
        // A message's replacement may come after the `--until` time.
        self.past.keeps_replaced = self.tail.markdown || self.tail.until.is_some();
        let from = match self.tail.begin {
            Begin::After(seq) => talk::Begin::AfterSeq(seq),
            Begin::Last(_) if self.awaited => talk::Begin::AfterSeq(Seq(0)),
            Begin::Last(count) => subscriptions::last(count, info),
            Begin::Since(time_ms) => talk::Begin::Time(time_ms),
        };
        let until = match (self.tail.follow, self.tail.stale) {
            (true, _) => Until::Forever,
            (false, true) => Until::Here,
            (false, false) => Until::Now,
        };
        // This fails only if the client thread has exited, which the event loop detects from the closed channel.
        let _ = self.client.subscribe(info.room, from, until, self.tail.stale);
    }

    fn show(&mut self, next: impl FnOnce(&mut Past) -> Vec<Item<'static>>) -> Result<(), End> {
        next(&mut self.past).iter().try_for_each(|item| self.item(item))
    }

    fn item(&mut self, item: &Item<'static>) -> Result<(), End> {
        let message = item.what.is_message();
        if self.tail.until.is_some_and(|until| item.time_ms > until) {
            return Err(End::Code(programs::OK));
        }
        // Servers of the first release cannot seek by time and start at the beginning.
        let is_early = matches!(self.tail.begin, Begin::Since(since) if item.time_ms < since);
        // Human readers also see edits and reactions; scripts expect only messages.
        let is_for_people = self.tail.markdown || (self.tail.clock.is_some() && !self.tail.json);
        let is_wanted = message || self.tail.events || (is_for_people && matches!(item.what, What::Amended(..)));
        if is_early || !is_wanted {
            return Ok(());
        }
        let about = self.shown.about(item);
        if is_for_people {
            self.shown.take(item);
        }
        if self.tail.markdown {
            self.markdown(item, &about)?;
        } else if self.tail.json {
            self.out.line(&json::item(&self.tail.room, item))?;
        } else {
            let (day, time) = match &mut self.tail.clock {
                Some(clock) => clock.read(item.time_ms),
                None => (None, render::time_of_day(item.time_ms)),
            };
            if let Some(day) = day {
                self.out.line(&self.tail.style.faint(&day))?;
            }
            let line = if is_for_people {
                self.tail.style.interactive_line(time, item, &about)
            } else {
                self.tail.style.item_about(time, item, &about)
            };
            self.out.line(&line)?;
        }
        self.printed += u64::from(message);
        if self.tail.count == Some(self.printed) {
            return Err(End::Code(programs::OK));
        }
        Ok(())
    }

    /// Prints a timeline entry, preceded by the title and a date heading where needed.
    fn markdown(&mut self, item: &Item, about: &str) -> Result<(), End> {
        if !std::mem::replace(&mut self.has_heading, true) {
            self.out.line(&render::markdown_heading(&self.tail.room))?;
        }
        let (day, time) = self.tail.clock.get_or_insert_with(Clock::of_reports).read(item.time_ms);
        if let Some(day) = day {
            self.out.line(&format!("\n## {}\n", day.trim_matches(['-', ' '])))?;
        }
        self.out.line(&render::markdown_item(&time, item, about))?;
        Ok(())
    }
}
