//! The chat's state machine, without I/O. It takes typed lines and client events, and returns lines to print and client
//! calls to make. This file handles the input; the `events` module handles the client events.

mod connection;
mod events;
mod joined;

use std::collections::{BTreeMap, VecDeque};

use super::commands::{self, Typed};
use crate::agent::calls::{Call, Question, Ticket, room_name, user_name};
use crate::limits;
use crate::plain::{Plain, SEQUENCES_REMOVED};
use crate::programs::past::Past;
use crate::programs::render::{self, Style};
use crate::programs::shown::ShownMessage;
use crate::programs::time::Clock;
use crate::programs::{self, search};
use crate::talk::{Act, Amendment, Begin, RoomChange, Standing, Until};
use crate::types::{RoomId, Seq, SessionId, Span};
use connection::Connection;
use joined::Joined;

const TOO_MUCH: &str = "too many pending messages; try again later";

/// An effect for the caller to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Do {
    /// Print this line.
    Print(String),
    /// Print a message's line, which may be rewritten later.
    Message((RoomId, Seq), String),
    /// Replace the line of message `of` with `line`. If that is not possible, perform `or` instead.
    Rewrite { of: (RoomId, Seq), line: String, or: Box<Do> },
    /// Call the client. If the outbox rejects a `Submit`, report that with [`Model::full`].
    Call(Call),
    /// Close the session, if any, and exit with this code.
    Quit(u8),
}

/// What a pending request is for, which determines how its result is handled.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Purpose {
    Say {
        text: String,
        announced: bool,
    },
    Create(String),
    Join(String),
    /// Joins a room again that the user already appears to be in.
    Rejoin,
    Leave(RoomId),
    Topic,
    /// Changes a room, a membership or a message. The result appears as a room event.
    Change,
    /// Opens a direct message in order to post this text.
    Tell(String),
    /// Opens a direct message in order to switch to it.
    Visit,
    /// Creates a private room in order to join it.
    Gather(String),
    OwnRooms,
    Name(String),
    Rooms {
        first: bool,
    },
    Who(String),
    ShowTopic,
    Search,
    Ping,
    Status,
}

/// The state of the interactive chat.
#[derive(Clone, Debug)]
pub struct Model {
    /// Whether the output is a transcript, which must include the user's own messages. On a terminal they are already
    /// visible as typed input.
    pub is_recorded: bool,
    style: Style,
    clock: Clock,
    name: String,
    session: Option<SessionId>,
    rooms: BTreeMap<RoomId, Joined>,
    current: Option<RoomId>,
    /// The rooms of the last sent message and the last received one since the user switched to `current`.
    said_in: Option<RoomId>,
    heard_in: Option<RoomId>,
    /// Whether another room received a message since the user switched to this one. A `/reply` may be meant for that
    /// message.
    has_heard_elsewhere: bool,
    /// Whether a line was rejected after the last message. An `/edit` may be meant for that line.
    has_unsent_line: bool,
    /// The read marker at startup of each room that had unread messages; `None` until a server has reported them.
    seen: Option<BTreeMap<RoomId, Seq>>,
    purposes: BTreeMap<Ticket, Purpose>,
    last_ticket: u64,
    /// Room-dependent input typed while a room switch is in progress.
    held: VecDeque<String>,
    connection: Connection,
    todo: VecDeque<Do>,
}

impl Model {
    /// Creates a chat that opens a session and joins `room`.
    #[must_use]
    pub fn new(name: String, room: String, style: Style, clock: Clock) -> Model {
        let mut model = Model {
            is_recorded: false,
            style,
            clock,
            name,
            session: None,
            rooms: BTreeMap::new(),
            current: None,
            said_in: None,
            heard_in: None,
            has_heard_elsewhere: false,
            has_unsent_line: false,
            seen: None,
            purposes: BTreeMap::new(),
            last_ticket: 0,
            held: VecDeque::new(),
            connection: Connection::new(),
            todo: VecDeque::new(),
        };
        model.todo.push_back(Do::Call(Call::Open));
        model.join(room);
        model
    }

    /// Returns the next effect to perform.
    pub fn poll(&mut self) -> Option<Do> {
        self.todo.pop_front()
    }

    /// Returns true if a `Quit` is among the queued effects.
    #[must_use]
    pub fn ends(&self) -> bool {
        self.todo.iter().any(|what| matches!(what, Do::Quit(_)))
    }

    /// Returns the exit code for quitting while messages are still pending.
    #[must_use]
    pub fn gives_up(&self) -> u8 {
        if self.session.is_some() && self.said() > 0 {
            programs::UNKNOWN
        } else if self.connection.server().is_some() || !self.connection.has_quorum() {
            programs::NO_QUORUM
        } else {
            programs::UNREACHED
        }
    }

    /// Counts unacknowledged messages, including those that are waiting for a room switch.
    #[must_use]
    pub fn pending(&self) -> usize {
        let text = |line: &&String| matches!(commands::parse(line), Typed::Text(_));
        self.said() + self.held.iter().filter(text).count()
    }

    fn said(&self) -> usize {
        let say = |purpose: &&Purpose| matches!(purpose, Purpose::Say { .. });
        self.purposes.values().filter(say).count()
    }

    /// Handles a line of input.
    pub fn typed(&mut self, line: &str) {
        let plain = match Plain::read(line.into()) {
            Ok(plain) => plain,
            Err(unfit) => return self.refused(line, unfit),
        };
        if plain.had_sequences {
            self.note(SEQUENCES_REMOVED);
        }
        let typed = commands::parse(&plain.text);
        if typed.needs_room() && self.moving() {
            return self.hold(&plain.text);
        }
        self.act(typed, false);
    }

    /// Executes parsed input. `held` is true if it was deferred during a room switch.
    fn act(&mut self, typed: Typed, held: bool) {
        match typed {
            Typed::Nothing => {}
            Typed::Text(text) => self.say(text, held),
            Typed::Create(room) => {
                let or_find = false;
                let act = Act::Create { room: room_name(&room), or_find };
                self.submit(Purpose::Create(room), act);
            }
            Typed::Join(room) => self.join(room),
            Typed::Leave(room) => match self.room_named(room.as_deref()) {
                Some(room) => self.submit(Purpose::Leave(room), Act::Leave { room }),
                None => self.no_room(room.as_deref()),
            },
            Typed::Rooms => self.ask(Purpose::Rooms { first: true }, Question::Rooms),
            Typed::Who(room) => match self.room_named(room.as_deref()) {
                Some(id) => {
                    let name = self.rooms.get(&id).map(|room| room.name.clone());
                    self.ask(Purpose::Who(name.unwrap_or_default()), Question::Who { room: id });
                }
                None => self.no_room(room.as_deref()),
            },
            Typed::WhereAmI => self.where_am_i(),
            Typed::History(count) => self.history(count),
            Typed::Private(room) => self.gather(room),
            Typed::Tell(people, text) => self.tell(&people, text),
            Typed::Place(person, standing) => self.place(&person, standing),
            Typed::Title(name) => self.change_room(RoomChange::Name(room_name(&name))),
            Typed::Archive(is_archived) => self.change_room(RoomChange::Archived(is_archived)),
            Typed::Delete(name) => self.delete_room(&name),
            Typed::Amend(amendment, words) => self.amend(amendment, &words),
            Typed::Since(ago) => self.since(ago),
            Typed::Reply(text) => self.reply(&text, held),
            Typed::Search(text) => self.search(&text),
            Typed::Topic(Some(text)) => match self.current {
                Some(room) => self.submit(Purpose::Topic, Act::Topic { room, text: text.into() }),
                None => self.no_room(None),
            },
            Typed::Topic(None) => match self.current_name() {
                Some(name) => self.ask(Purpose::ShowTopic, Question::Lookup { name, fresh: false }),
                None => self.no_room(None),
            },
            Typed::Name(name) if self.session.is_none() => {
                self.name.clone_from(&name);
                self.todo.push_back(Do::Call(Call::OpenAs(name)));
            }
            Typed::Name(name) => self.submit(Purpose::Name(name.clone()), Act::Rename { name: user_name(&name) }),
            Typed::Ping => self.ask(Purpose::Ping, Question::Ping),
            Typed::Status => self.ask(Purpose::Status, Question::Status),
            Typed::Help => self.print_lines(commands::HELP),
            Typed::Quit => self.quit(),
            Typed::Wrong(text) => {
                self.has_unsent_line = true;
                self.note(&text);
            }
        }
    }

    /// Handles a request to quit.
    pub fn quit(&mut self) {
        self.todo.push_back(Do::Quit(programs::OK));
    }

    /// Handles an operation that was rejected because the outbox is full.
    pub fn full(&mut self, ticket: Ticket) {
        if let Some(Purpose::Say { text, .. }) = self.purposes.remove(&ticket) {
            self.refused(&text, TOO_MUCH);
        } else {
            self.note(&format!("✗ {TOO_MUCH}"));
            if !self.moving() {
                self.drop_held();
            }
        }
    }

    /// Reports that acknowledgments are late, once per message.
    pub fn slow(&mut self) {
        let mut new = false;
        for purpose in self.purposes.values_mut() {
            if let Purpose::Say { announced, .. } = purpose {
                new |= !*announced;
                *announced = true;
            }
        }
        if new {
            let pending = self.pending();
            self.note(&format!("… pending ({pending})"));
        }
    }

    /// Returns true while a room switch is in progress.
    fn moving(&self) -> bool {
        self.purposes.values().any(|purpose| match purpose {
            Purpose::Create(_) | Purpose::Join(_) | Purpose::Visit | Purpose::Gather(_) => true,
            Purpose::Leave(room) => self.current == Some(*room),
            _ => false,
        })
    }

    /// Defers a line until the room switch completes, so that it does not go to the previous room.
    fn hold(&mut self, line: &str) {
        if self.held.len() == limits::CLIENT_HELD_TEXTS_MAX {
            return self.refused(line, TOO_MUCH);
        }
        self.held.push_back(line.to_string());
        let pending = self.pending();
        self.note(&format!("… pending ({pending})"));
    }

    /// Returns true if input is waiting for a room switch.
    #[must_use]
    pub fn holds(&self) -> bool {
        !self.held.is_empty()
    }

    /// Executes deferred input until it starts another room switch.
    fn release(&mut self) {
        while !self.moving()
            && let Some(line) = self.held.pop_front()
        {
            self.act(commands::parse(&line), true);
        }
    }

    /// Discards the input deferred for a room switch that failed, up to the next switch. Direct messages are still
    /// sent.
    fn drop_held(&mut self) {
        let moves = |line: &String| match commands::parse(line) {
            Typed::Tell(_, text) => text.is_empty(),
            typed => matches!(typed, Typed::Create(_) | Typed::Private(_) | Typed::Join(_)),
        };
        let next = self.held.iter().position(moves).unwrap_or(self.held.len());
        for line in self.held.drain(..next).collect::<Vec<_>>() {
            if let typed @ Typed::Tell(..) = commands::parse(&line) {
                self.act(typed, true);
                continue;
            }
            self.has_unsent_line = true;
            self.note(&format!("✗ not sent: {}", render::beginning(&line)));
        }
        self.release();
    }

    fn say(&mut self, text: String, held: bool) {
        let Some(room) = self.current else {
            return self.no_room(None);
        };
        let waits = self.connection.server().is_none() || !self.connection.has_quorum() || self.session.is_none();
        let purpose = Purpose::Say { text: text.clone(), announced: waits || held };
        let dedup = None;
        (self.said_in, self.has_unsent_line) = (Some(room), false);
        self.submit(purpose, Act::Post { room, text: text.into(), dedup });
        if waits && !held {
            let pending = self.pending();
            self.note(&format!("… pending ({pending})"));
        }
    }

    fn join(&mut self, room: String) {
        self.submit(Purpose::Join(room.clone()), Act::Join { room: room_name(&room) });
    }

    fn history(&mut self, count: u32) {
        let Some(room) = self.current else {
            return self.no_room(None);
        };
        self.again(room, Begin::Last(count));
    }

    /// Shows part of a room's history again.
    fn again(&mut self, room: RoomId, from: Begin) {
        if let Some(joined) = self.rooms.get_mut(&room) {
            joined.history = joined.seen;
            joined.past = Past::new(joined.seen);
        }
        self.follow(room, from);
    }

    fn follow(&mut self, room: RoomId, from: Begin) {
        let until = Until::Forever;
        self.todo.push_back(Do::Call(Call::Subscribe { room, from, until, stale: false }));
    }

    /// Creates a private room with no other members.
    fn gather(&mut self, room: String) {
        let act = Act::Gather { name: Some(room_name(&room)), people: Vec::new() };
        self.submit(Purpose::Gather(room), act);
    }

    /// Sends a direct message, or switches to the conversation if `text` is empty.
    fn tell(&mut self, people: &[String], text: String) {
        let people = people.iter().map(|name| user_name(name)).collect();
        self.submit(
            if text.is_empty() { Purpose::Visit } else { Purpose::Tell(text) },
            Act::Gather { name: None, people },
        );
    }

    fn place(&mut self, person: &str, standing: Option<Standing>) {
        let Some(room) = self.current else { return self.no_room(None) };
        self.submit(Purpose::Change, Act::Place { room, person: user_name(person), standing });
    }

    fn change_room(&mut self, change: RoomChange) {
        let Some(room) = self.current else { return self.no_room(None) };
        self.submit(Purpose::Change, Act::Change { room, change });
    }

    /// Deletes the current room. This is irreversible, so the user must confirm it by naming the room.
    fn delete_room(&mut self, name: &str) {
        match self.current_name() {
            Some(current) if current.to_lowercase() == name.to_lowercase() => self.change_room(RoomChange::Deleted),
            Some(current) => {
                let current = render::clean(&current);
                self.note(&format!("you are in {current}; /delete {current} deletes it and all its messages"));
            }
            None => self.no_room(None),
        }
    }

    /// Applies `amendment` to the last message that contains `words`, or to the most likely target if `words` is empty.
    fn amend(&mut self, mut amendment: Amendment<'static>, words: &str) {
        let is_own = match amendment {
            _ if !words.is_empty() => None,
            Amendment::Text(_) | Amendment::Deleted => Some(true),
            Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled => Some(false),
            Amendment::Reminder { .. } => None,
        };
        if is_own == Some(true) {
            if self.purposes.values().any(|purpose| matches!(purpose, Purpose::Say { .. } | Purpose::Tell(_))) {
                return self.note("your last message is still pending; try again once it is sent");
            }
            if self.is_elsewhere(self.said_in) {
                return;
            }
            if matches!(amendment, Amendment::Text(_)) && std::mem::take(&mut self.has_unsent_line) {
                return self
                    .note("✗ your last line was not sent; repeat the command to edit your last message in this room");
            }
        }
        let Some((message, others)) = self.meant(words, is_own) else { return };
        match &mut amendment {
            // Deletion is irreversible, so the target must be unambiguous.
            Amendment::Deleted if others > 0 && !words.is_empty() => {
                return self.note(&format!("{} messages match; add words to select the one to delete", others + 1));
            }
            Amendment::Reaction(sign, is_on) => *is_on = !message.has_reaction(sign, &self.name),
            Amendment::Reminder { text, .. } => *text = render::beginning(&message.text()).into(),
            Amendment::Text(_) | Amendment::Deleted | Amendment::Taken | Amendment::Settled => {}
        }
        let is_care = matches!(amendment, Amendment::Taken | Amendment::Settled | Amendment::Reminder { .. });
        let seq = message.reminded.filter(|_| is_care).unwrap_or(message.item.seq);
        self.submit(Purpose::Change, Act::Amend { room: message.item.room, seq, amendment });
    }

    /// Posts a reply as an ordinary message that mentions the author and quotes the start, so every client can show it.
    fn reply(&mut self, text: &str, held: bool) {
        if self.is_elsewhere(self.heard_in) {
            return;
        }
        if let (true, Some(name)) = (std::mem::take(&mut self.has_heard_elsewhere), self.current_name()) {
            let name = render::clean(&name);
            return self
                .note(&format!("✗ not sent: another room has new messages; repeat the command to reply in {name}"));
        }
        let Some((message, _)) = self.meant("", Some(false)) else { return };
        self.say(format!("@{} \"{}\": {text}", message.item.user, render::beginning(&message.text())), held);
    }

    /// Returns true, and tells the user, if the last message is in another room. This keeps text meant for a direct
    /// message out of the current room.
    fn is_elsewhere(&mut self, last: Option<RoomId>) -> bool {
        let Some(other) = last.filter(|_| last != self.current) else { return false };
        let name = self.rooms.get(&other).map_or_else(|| "another room".to_string(), |room| render::clean(&room.name));
        self.note(&format!(
            "✗ the last message is in {name}; switch to the intended room with /msg NAME or /join ROOM"
        ));
        true
    }

    /// Returns the last matching message and the number of other matches. Tells the user if there is none.
    fn meant(&mut self, words: &str, is_own: Option<bool>) -> Option<(ShownMessage, usize)> {
        let Some(room) = self.current.and_then(|id| self.rooms.get(&id)) else {
            self.no_room(None);
            return None;
        };
        let fits = |message: &&ShownMessage| is_own.is_none_or(|is_own| is_own == (message.item.user == self.name));
        let all: Vec<_> = room.shown.with(words).filter(fits).collect();
        if let Some((last, others)) = all.split_first() {
            return Some(((*last).clone(), others.len()));
        }
        self.note(match is_own {
            Some(true) => "you have no recent message in this room",
            Some(false) => "no recent message from another user in this room",
            None => "no matching message has been shown; /history 200 loads more",
        });
        None
    }

    /// Shows the messages of the last `ago`, or those that were unread at startup.
    fn since(&mut self, ago: Option<Span>) {
        let Some(room) = self.current else { return self.no_room(None) };
        match (ago, self.seen.as_ref().and_then(|seen| seen.get(&room))) {
            (Some(ago), _) => self.again(room, Begin::Ago(ago.as_ms())),
            (None, Some(seq)) => self.again(room, Begin::AfterSeq(*seq)),
            (None, None) => self.note("no unread messages in this room"),
        }
    }

    fn search(&mut self, text: &str) {
        match search::read(&search::split(text), &self.clock, jiff::Timestamp::now()) {
            Ok(search) => self.ask(Purpose::Search, Question::Search { search, before: None }),
            Err(text) => self.note(&render::clean(&text)),
        }
    }

    fn where_am_i(&mut self) {
        let room = self.current_name().unwrap_or_else(|| "no room".to_string());
        let text = format!("you are {} in {room}, {}", self.name, self.connection.describe());
        self.note(&render::clean(&text));
        if self.rooms.len() > 1 {
            let names: Vec<&str> = self.rooms.values().map(|room| room.name.as_str()).collect();
            let text = render::clean(&format!("your rooms: {}", names.join(", ")));
            self.note(&text);
        }
    }

    fn room_named(&self, name: Option<&str>) -> Option<RoomId> {
        let Some(name) = name else { return self.current };
        let same = |room: &Joined| room.name.to_lowercase() == name.to_lowercase();
        self.rooms.iter().find(|(_, room)| same(room)).map(|(&id, _)| id)
    }

    fn no_room(&mut self, name: Option<&str>) {
        let text = match name {
            Some(name) => format!("you are not in {}; /join it first", render::clean(name)),
            None => "you are not in a room; use /join ROOM, or /rooms to list them".to_string(),
        };
        self.note(&text);
    }

    fn current_name(&self) -> Option<String> {
        Some(self.rooms.get(&self.current?)?.name.clone())
    }

    /// Returns a `[room] ` prefix for any room other than the current one.
    fn prefix(&self, room: RoomId) -> String {
        match self.rooms.get(&room).filter(|_| self.current != Some(room)) {
            Some(other) => format!("[{}] ", render::clean(&other.name)),
            None => String::new(),
        }
    }

    fn submit(&mut self, purpose: Purpose, act: Act<'static>) {
        let ticket = self.ticket(purpose);
        let deadline = None;
        self.todo.push_back(Do::Call(Call::Submit { ticket, act, deadline }));
    }

    fn ask(&mut self, purpose: Purpose, question: Question) {
        let ticket = self.ticket(purpose);
        self.todo.push_back(Do::Call(Call::Ask { ticket, question }));
        if self.connection.server().is_none() && self.purposes.get(&ticket) != Some(&Purpose::OwnRooms) {
            self.note("not connected; the request will be sent after reconnecting");
        }
    }

    fn ticket(&mut self, purpose: Purpose) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        self.purposes.insert(ticket, purpose);
        ticket
    }

    /// Reports a text that was not sent. Only its start is repeated so that the reason stays visible; the full text is
    /// in the input history.
    fn refused(&mut self, text: &str, why: impl std::fmt::Display) {
        self.has_unsent_line = true;
        let hint = if self.is_recorded { "" } else { " (press Up to recall it)" };
        self.note(&format!("✗ not sent: {}: {why}{hint}", render::beginning(text)));
    }

    fn note(&mut self, text: &str) {
        let line = self.style.faint(&format!("-- {text}"));
        self.print(line);
    }

    fn print_lines(&mut self, text: &str) {
        for line in text.lines() {
            self.print(line.to_string());
        }
    }

    fn print(&mut self, line: String) {
        self.todo.push_back(Do::Print(line));
    }
}

#[cfg(test)]
mod tests;
