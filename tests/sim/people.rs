//! Simulated clients: the real client core over simulated connections. They post, subscribe, read history, close their
//! sessions and crash, and they check every response.

use std::collections::{BTreeMap, VecDeque};
use syncnet::doors::Conversation;
use syncnet::talk::What;

use syncnet::agent::Core;
use syncnet::agent::calls::{Call, Event, Input, Options, Output, Ticket};
use syncnet::doors::native::encode_ask;
use syncnet::rng::Rng;
use syncnet::talk::{AdminAsk, Ask, Begin, Code, DedupKey, Item, Outcome};
use syncnet::types::{Lamport, Position, RoomId, Seq, ServerId, Tick};

use super::plan::server_id;
use super::sabotage::{Sabotage, renumbered};
use super::world::{Happening, World};

/// Both ends of a client connection.
pub struct Conn {
    pub id: u64,
    pub person: usize,
    pub incarnation: u64,
    pub server: usize,
    /// The incarnation of the server's process.
    pub life: u64,
    pub client_open: bool,
    pub server_open: bool,
    /// Bytes that the server has received but not parsed yet.
    pub input: Vec<u8>,
    /// The server's protocol state.
    pub conversation: Conversation,
    /// The client's protocol version.
    pub version: u16,
    pub output: Vec<u8>,
    pub in_flight: usize,
    pub closing: bool,
    pub client_input: Vec<u8>,
    pub last: [Tick; 2],
    /// Data blocked by a cut, in send order: (toward the server, bytes, transit delay has elapsed).
    pub stalled: BTreeMap<u64, (bool, Option<Vec<u8>>, bool)>,
}

impl Conn {
    pub fn new(id: u64, person: usize, incarnation: u64, server: usize) -> Conn {
        Conn {
            id,
            person,
            incarnation,
            server,
            life: 0,
            client_open: true,
            server_open: false,
            input: Vec::new(),
            conversation: Conversation::Native(Default::default()),
            version: 1,
            output: Vec::new(),
            in_flight: 0,
            closing: false,
            client_input: Vec::new(),
            last: [Tick(0); 2],
            stalled: BTreeMap::new(),
        }
    }
}

/// The pending request behind a ticket.
#[derive(Clone, Debug)]
pub(super) enum Errand {
    /// A message, with the client's Lamport time at submission and the expected rejection, if any.
    Post {
        text: String,
        seen: Lamport,
        refusal: Option<Code>,
        /// Whether it has an idempotency key.
        keyed: bool,
        /// Whether it is a notice. Notices are rejected while any server is too old to support them.
        noted: bool,
    },
    /// The creation of the named room.
    Room(String),
    /// An operation whose outcome is not checked.
    Other,
    /// An operator request.
    Operate(AdminAsk),
    Login,
    /// An operation on a private room.
    Private,
    /// A message search.
    Search,
    /// A lookup of an existing room.
    Lookup {
        name: String,
        known: Option<RoomId>,
    },
}

/// A subscription to a room.
#[derive(Clone, Debug)]
pub(super) struct Reading {
    pub from: Begin,
    pub next: Option<Position>,
    /// For `Until::Now`: the room's highest acknowledged position when the read was requested.
    pub acked: Option<Position>,
}

/// A simulated user and their client.
pub struct Person {
    pub at: usize,
    /// Incremented when the client restarts.
    pub incarnation: u64,
    pub core: Core,
    pub conn: Option<u64>,
    pub(super) rng: Rng,
    pub(super) name: String,
    pub(super) names: u64,
    pub(super) key: [u8; 32],
    wake_at: Option<Tick>,
    tickets: u64,
    errands: BTreeMap<Ticket, Errand>,
    pub(super) readings: BTreeMap<RoomId, Reading>,
    calls: VecDeque<Call>,
    pub closed: bool,
    /// Whether the client has asked to close its session.
    pub(super) closing: bool,
    /// Whether a script drives the client instead of the random workload.
    pub scripted: bool,
    pub(super) messages: u64,
    /// Messages with idempotency keys that may be resent: (first sent, room, text, key).
    pub(super) keyed: VecDeque<(Tick, RoomId, String, DedupKey)>,
    /// The number of acknowledged messages, for scenarios.
    pub acked: u64,
    pub server: Option<ServerId>,
    pub lines: Vec<(RoomId, String)>,
    pub ended: Vec<(RoomId, bool)>,
    pub refusals: Vec<Code>,
    /// The private rooms that the client knows of.
    pub(super) own_rooms: Vec<RoomId>,
    /// Whether a login attempt is scheduled.
    pub(super) logs_in: bool,
}

impl Person {
    fn new_core(rng: &mut Rng, name: &str, key: [u8; 32], servers: &[usize], scripted: bool) -> Core {
        let address = |&at: &usize| format!("{}:8000", server_id(at));
        let mut secret = [0; 16];
        secret[..8].copy_from_slice(&rng.draw().to_le_bytes());
        secret[8..].copy_from_slice(&rng.draw().to_le_bytes());
        let options = Options {
            servers: servers.iter().map(address).collect(),
            in_order: scripted || rng.chance(50),
            only: false,
            name: name.to_string(),
            is_guess: false,
            key,
            shows_key: name == "operator",
            secret,
            agent: "simulated".to_string(),
        };
        Core::new(options, rng.draw())
    }

    /// Clears the scheduled wakeup after its time has passed.
    pub(super) fn forget_wake(&mut self) {
        self.wake_at = None;
    }

    pub(super) fn call(&mut self, call: Call) {
        self.calls.push_back(call);
    }

    pub(super) fn ticket(&mut self, errand: Errand) -> Ticket {
        self.tickets += 1;
        self.errands.insert(Ticket(self.tickets), errand);
        Ticket(self.tickets)
    }

    /// Returns true if the client has no pending request.
    pub fn is_served(&self) -> bool {
        self.closed || (self.errands.is_empty() && self.readings.values().all(|reading| reading.acked.is_none()))
    }

    /// Describes the client's pending requests.
    pub fn waits_for(&self) -> String {
        let asked: Vec<_> = self.readings.iter().filter(|(_, reading)| reading.acked.is_some()).collect();
        let mut core = format!("{:?}", self.core);
        core.truncate(core.char_indices().nth(900).map_or(core.len(), |(end, _)| end));
        format!("{} pending requests, reads {asked:?}, {core}", self.errands.len())
    }

    /// Returns the subscribed rooms, each with the next expected position.
    pub fn follows(&self) -> impl Iterator<Item = (RoomId, Option<Position>)> {
        let live = self.readings.iter().filter(|(_, reading)| reading.acked.is_none() && !self.closed);
        live.map(|(&room, reading)| (room, reading.next))
    }
}

impl World {
    /// Adds a client that knows the given servers.
    pub fn add_person(&mut self, name: &str, servers: &[usize], scripted: bool) -> usize {
        let at = self.people.len();
        let mut rng = self.rng.child();
        let mut key = [0; 32];
        key[..8].copy_from_slice(&rng.draw().to_le_bytes());
        self.add_with(name, servers, scripted, key, rng, at)
    }

    /// Adds a client with a given key, without drawing from the shared RNG.
    pub fn add_client(&mut self, name: &str, servers: &[usize], scripted: bool, key: [u8; 32]) -> usize {
        let (rng, at) = (Rng::new(self.plan.seed ^ 0x0FE7), self.people.len());
        self.add_with(name, servers, scripted, key, rng, at)
    }

    fn add_with(
        &mut self,
        name: &str,
        servers: &[usize],
        scripted: bool,
        key: [u8; 32],
        mut rng: Rng,
        at: usize,
    ) -> usize {
        let core = Person::new_core(&mut rng, name, key, servers, scripted);
        self.people.push(Person {
            at,
            incarnation: 1,
            core,
            conn: None,
            rng,
            name: name.to_string(),
            names: 0,
            key,
            wake_at: None,
            tickets: 0,
            errands: BTreeMap::new(),
            readings: BTreeMap::new(),
            calls: VecDeque::new(),
            closed: false,
            closing: false,
            scripted,
            messages: 0,
            keyed: VecDeque::new(),
            acked: 0,
            server: None,
            lines: Vec::new(),
            ended: Vec::new(),
            refusals: Vec::new(),
            own_rooms: Vec::new(),
            logs_in: false,
        });
        self.tell_person(at, Input::Timer);
        at
    }

    /// Restarts a client with a new session and no state.
    pub fn restart_person(&mut self, at: usize) {
        self.disconnect(at);
        let all: Vec<usize> = (0..self.servers.len()).collect();
        let mut rng = self.people[at].rng.child();
        let (name, key, scripted) = (self.people[at].name.clone(), self.people[at].key, self.people[at].scripted);
        let core = Person::new_core(&mut rng, &name, key, &all, scripted);
        let person = &mut self.people[at];
        person.core = core;
        person.incarnation += 1;
        person.wake_at = None;
        person.errands.clear();
        person.readings.clear();
        person.calls.clear();
        person.closed = false;
        person.closing = false;
        person.logs_in = false;
        self.tell_person(at, Input::Timer);
    }

    // --- The core -------------------------------------------------------------------------------

    /// Passes an input to a client core and processes its outputs.
    pub fn tell_person(&mut self, at: usize, input: Input) {
        self.people[at].core.step(self.now, input);
        self.drain_person(at);
        while let Some(call) = self.people[at].calls.pop_front() {
            self.counts.one("client operations");
            self.say(|| format!("{} calls {call:?}", self.people[at].name));
            self.people[at].core.step(self.now, Input::Call(call));
            self.drain_person(at);
        }
        let person = &mut self.people[at];
        if let Some(deadline) = person.core.deadline()
            && person.wake_at.is_none_or(|wake| wake > deadline || wake < self.now)
        {
            let deadline = deadline.max(Tick(self.now.0 + 1));
            person.wake_at = Some(deadline);
            let incarnation = person.incarnation;
            self.at(deadline, Happening::Wake { person: at, incarnation });
        }
    }

    pub fn wake_person(&mut self, at: usize, incarnation: u64) {
        let person = &mut self.people[at];
        if person.incarnation != incarnation || person.wake_at != Some(self.now) {
            return;
        }
        person.wake_at = None;
        self.tell_person(at, Input::Timer);
    }

    fn drain_person(&mut self, at: usize) {
        while let Some(output) = self.people[at].core.poll() {
            match output {
                Output::Connect { address } => self.connect(at, &address),
                Output::Send(request) => {
                    let Some(conn) = self.people[at].conn else {
                        self.fail(format!("{} sent a request without a connection", self.people[at].name));
                        return;
                    };
                    let mut bytes = Vec::new();
                    encode_ask(&request, &mut bytes);
                    if matches!(request, Ask::Hello { .. }) && at % 2 == 1 && self.operator.at.is_none() {
                        // Every second client simulates the first release, whose highest protocol version is 1.
                        bytes[11] = 1;
                    }
                    if self.sabotage == Some(Sabotage::RenumberedRetries) {
                        renumbered(&request, &mut bytes);
                    }
                    self.put_on_stream(conn, true, Some(bytes));
                }
                Output::Disconnect => self.disconnect(at),
                Output::Event(event) => self.hear(at, event),
            }
        }
    }

    /// Handles and checks an event from a client core.
    fn hear(&mut self, at: usize, event: Event) {
        self.say(|| format!("{} receives {event:?}", self.people[at].name));
        let result = match event {
            Event::Done { ticket, session, seq, outcome } => {
                match self.people[at].errands.remove(&ticket) {
                    Some(errand) => {
                        // Operations must complete in order. Queries may complete at any time.
                        let is_question =
                            |errand: &Errand| matches!(errand, Errand::Lookup { .. } | Errand::Login | Errand::Search);
                        if self.people[at].errands.range(..ticket).any(|(_, earlier)| !is_question(earlier)) {
                            Err(format!("{ticket:?} of {} completed before an earlier ticket", self.people[at].name))
                        } else {
                            self.done(at, errand, session, seq, &outcome)
                        }
                    }
                    None => Err(format!("{ticket:?} of {} completed twice or was never issued", self.people[at].name)),
                }
            }
            Event::Unknown { ticket } => {
                self.counts.one("outcomes that nobody knows");
                self.people[at].errands.remove(&ticket);
                Ok(())
            }
            Event::Item(item) => self.read_item(at, &item),
            Event::Gap { room, positions, .. } => {
                self.counts.one("gaps told");
                self.gap(at, room, positions)
            }
            Event::End { room, fresh } => self.reading_ended(at, room, fresh),
            Event::SubscribeRefused { room, code, .. } => {
                self.people[at].readings.remove(&room);
                self.counts.one("subscriptions refused");
                let is_out = matches!(code, Code::LoginNeeded | Code::Suspended) && self.operator.at.is_some();
                if room == RoomId::LOBBY && !is_out {
                    Err(format!("cannot subscribe to the lobby: {code:?}"))
                } else {
                    Ok(())
                }
            }
            Event::Room { ticket, room, fresh } => {
                let room = room.map(|room| room.room);
                match self.people[at].errands.remove(&ticket) {
                    Some(Errand::Lookup { name, known }) if fresh && known.is_some() && room != known => {
                        Err(format!("room {name} was acknowledged as {known:?}, but a fresh lookup returned {room:?}"))
                    }
                    _ => {
                        self.counts.one(if fresh { "fresh lookups" } else { "stale lookups" });
                        Ok(())
                    }
                }
            }
            Event::Found { ticket, hits } => {
                self.people[at].errands.remove(&ticket);
                self.check_found(at, &hits)
            }
            Event::OpenRefused { code, .. } => {
                self.people[at].refusals.push(code);
                if matches!(code, Code::LoginNeeded | Code::Suspended) && self.operator.at.is_some() {
                    self.log_in_soon(at);
                }
                if matches!(code, Code::NameTaken | Code::NameOwned) && !self.people[at].scripted {
                    self.counts.one("names taken");
                    let person = &mut self.people[at];
                    person.names += 1;
                    person.name = format!("guest{}-{}", at, person.names);
                    let name = person.name.clone();
                    person.call(Call::OpenAs(name));
                }
                Ok(())
            }
            Event::Opened { name, new, .. } => {
                self.counts.one(if new { "sessions opened" } else { "sessions gone on with" });
                self.people[at].name = name;
                Ok(())
            }
            Event::Expired => {
                self.counts.one("sessions gone");
                // Unless sessions can expire in this plan, only a client that closed its session may find it gone.
                let person = &self.people[at];
                if person.closing || self.plan.ages || self.operator.at.is_some() {
                    Ok(())
                } else {
                    Err(format!("the session of {} expired unexpectedly", person.name))
                }
            }
            Event::Invited(info) => {
                self.counts.one("private invitations");
                self.come_into(at, info.room);
                self.oracle.insiders.check(info.room, &self.people[at].key, self.oracle.model())
            }
            Event::NoQuorum => {
                self.counts.one("clients told of no quorum");
                Ok(())
            }
            Event::AskRefused { ticket, .. } => {
                match self.people[at].errands.remove(&ticket) {
                    Some(Errand::Login) => self.log_in_soon(at),
                    Some(Errand::Operate(ask)) => self.operator_was_refused(&ask),
                    _ => {}
                }
                Ok(())
            }
            Event::Account { ticket, .. } => {
                if let Some(errand) = self.people[at].errands.remove(&ticket) {
                    self.account_changed(at, &errand);
                }
                Ok(())
            }
            Event::Closed => {
                self.counts.one("clients closed");
                let person = &mut self.people[at];
                person.closed = true;
                person.errands.clear();
                person.readings.clear();
                Ok(())
            }
            Event::Disconnected { .. } => {
                self.counts.one("clients that lost their server");
                self.people[at].server = None;
                Ok(())
            }
            Event::Connected { server, .. } => {
                self.people[at].server = Some(server);
                Ok(())
            }
            // Expected for a notice sent before all servers are known to support notices.
            Event::Remark(text)
                if text.starts_with("not every server") || text.starts_with("the cluster is being upgraded") =>
            {
                Ok(())
            }
            Event::Remark(text) => Err(format!("{} received an unexpected remark: {text}", self.people[at].name)),
            _ => Ok(()),
        };
        self.check(result);
    }

    fn done(
        &mut self,
        at: usize,
        errand: Errand,
        session: syncnet::types::SessionId,
        seq: syncnet::types::ClientSeq,
        outcome: &Outcome,
    ) -> Result<(), String> {
        match (errand, outcome) {
            (Errand::Post { text, refusal, keyed, noted, .. }, Outcome::Refused(code)) => {
                self.counts.one("messages refused");
                let expected = refusal == Some(*code)
                    || matches!(code, Code::NameTaken | Code::NameOwned | Code::NoSuchSession)
                    || (self.operator.at.is_some() && matches!(code, Code::LoginNeeded | Code::Suspended))
                    || (noted && [Code::NotYet, Code::NotYet.released()].contains(code))
                    || (self.other_configs && *code == Code::TextTooLong);
                if !expected {
                    return Err(format!("\"{text}\" was unexpectedly rejected: {code:?}"));
                }
                if *code == Code::LoginNeeded {
                    self.log_in_soon(at);
                }
                if refusal.is_none() && !keyed {
                    self.oracle.refused(&text)?;
                }
                Ok(())
            }
            (Errand::Post { text, refusal: Some(code), .. }, _) => {
                Err(format!("\"{text}\" was accepted, expected rejection with {code:?}"))
            }
            (Errand::Post { text, seen, refusal: None, keyed, noted }, _) => {
                self.counts.add("notices posted", u64::from(noted));
                self.people[at].acked += 1;
                if keyed {
                    return self.oracle.acknowledged_by_key(&text, outcome);
                }
                self.oracle.acknowledged(&text, seen, session, seq, outcome)
            }
            (Errand::Private, Outcome::Room { room, .. }) => {
                self.counts.one("private rooms");
                self.come_into(at, *room);
                Ok(())
            }
            (Errand::Private, Outcome::Posted { .. }) => {
                self.counts.one("private messages");
                Ok(())
            }
            (Errand::Private, Outcome::Done) => {
                self.counts.one("private changes");
                Ok(())
            }
            (Errand::Room(_), Outcome::Refused(code)) => {
                self.people[at].refusals.push(*code);
                Ok(())
            }
            (Errand::Room(name), Outcome::Room { room, .. }) => {
                let known = *self.oracle.known_rooms.entry(name.clone()).or_insert(*room);
                if known == *room { Ok(()) } else { Err(format!("room {name} has two ids: {known} and {room}")) }
            }
            _ => Ok(()),
        }
    }

    fn read_item(&mut self, at: usize, item: &Item) -> Result<(), String> {
        self.oracle.shown(item)?;
        self.oracle.insiders.check(item.room, &self.people[at].key, self.oracle.model())?;
        self.counts.one("items read");
        let name = &self.people[at].name;
        let after = |seq: Seq| match seq {
            Seq(0) => Some(Position(1)),
            seq => self.oracle.position_of(item.room, seq).map(Position::next),
        };
        let Some(reading) = self.people[at].readings.get(&item.room) else {
            return Err(format!("{name} received an event of room {} without a subscription", item.room));
        };
        let expected = match (reading.next, reading.from) {
            (Some(next), _) => Some(next),
            (None, Begin::Position(position)) => Some(position),
            (None, Begin::AfterSeq(seq)) => after(seq),
            (None, Begin::After(lamport)) => Some(self.oracle.position_after(item.room, lamport)),
            (None, Begin::Last(_) | Begin::Time(_) | Begin::Ago(_)) => None,
        };
        let skips = expected.is_some_and(|expected| {
            let skipped = self.oracle.skipped(item.room, expected, item.position);
            // No gap is reported if only non-message events were trimmed, or if the read starts after a Lamport time.
            let may_be_gone = reading.next.is_none() && matches!(reading.from, Begin::After(_));
            expected != item.position && skipped != Some(false) && !(may_be_gone && skipped.is_some())
        });
        if skips {
            return Err(format!(
                "{name} received an event of room {} at {}, expected {expected:?}",
                item.room, item.position
            ));
        }
        let person = &mut self.people[at];
        if let Some(reading) = person.readings.get_mut(&item.room) {
            reading.next = Some(item.position.next());
        }
        if person.scripted {
            let text = match &item.what {
                What::Message(text) => text.to_string(),
                other => format!("({other:?})"),
            };
            person.lines.push((item.room, text));
        }
        Ok(())
    }

    /// Checks a reported gap: every event in it must have been trimmed.
    fn gap(&mut self, at: usize, room: RoomId, (first, last): (Position, Position)) -> Result<(), String> {
        let name = &self.people[at].name;
        let Some(reading) = self.people[at].readings.get(&room) else {
            return Err(format!("{name} received a gap in room {room} without a subscription"));
        };
        let due = match (reading.next, reading.from) {
            (Some(next), _) => next,
            (None, Begin::Position(position)) => position,
            (None, Begin::AfterSeq(seq)) if seq > Seq(0) => {
                self.oracle.position_of(room, seq).map_or(Position(1), Position::next)
            }
            (None, Begin::AfterSeq(_)) => Position(1),
            // The start position of these reads is unknown, so accept any.
            (None, Begin::Last(_) | Begin::After(_) | Begin::Time(_) | Begin::Ago(_)) => Position(first.0.max(1)),
        };
        if first != Position(0) && first != due {
            return Err(format!("{name} received a gap in room {room} starting at {first}, expected {due}"));
        }
        if self.oracle.skipped(room, due, last.next()).is_none() {
            return Err(format!("{name} received a gap in room {room} up to {last}, which includes retained events"));
        }
        if let Some(reading) = self.people[at].readings.get_mut(&room) {
            reading.next = Some(last.next());
        }
        Ok(())
    }

    fn reading_ended(&mut self, at: usize, room: RoomId, fresh: bool) -> Result<(), String> {
        let person = &mut self.people[at];
        person.ended.push((room, fresh));
        let Some(reading) = person.readings.remove(&room) else {
            return Err(format!("{} reached the end of room {room} without a subscription", person.name));
        };
        self.counts.one(if fresh { "fresh readings" } else { "stale readings" });
        let shown = reading.next.map_or(Position(0), Position::previous);
        let began = match reading.from {
            Begin::Position(position) => position,
            _ => Position(1),
        };
        match reading.acked {
            // Trimmed events are not delivered, and a read of the last N events reports no gap.
            Some(acked)
                if fresh
                    && began <= acked
                    && shown < acked
                    && self.oracle.skipped(room, shown.next(), acked.next()).is_none() =>
            {
                Err(format!(
                    "{} was acknowledged at {acked} in room {room} before the read by {}, which ended at \
                         {shown}",
                    "a message", person.name
                ))
            }
            _ => Ok(()),
        }
    }
}
