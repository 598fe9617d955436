//! A client core that runs inside a server, for protocols whose clients have no outbox. Their messages go through a
//! session that the server owns: they are numbered, resent when the leader changes, and acknowledged once a majority
//! has persisted them. Performs no I/O.

use std::collections::{BTreeMap, VecDeque};

use super::Core;
use super::calls::{Call, Event, Fate, Input, Options, Output, Question, Ticket, room_name};
use crate::limits;
use crate::talk::{Ack, Act, Answer, Ask, Code, DedupKey, KeySecret, Notice, Outcome};
use crate::types::{ClientSeq, ConnId, Origin, RoomId, Tick};

/// A message from a client that has no outbox. Its room is created if it does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Posting {
    /// The author name shown in the room.
    pub author: &'static str,
    pub room: String,
    pub notice: Notice<'static>,
    /// The idempotency key. A key posts only once, through any server.
    pub dedup: Option<DedupKey>,
    /// The key of the account that the client authenticated as, whose name then becomes the author. All zeros if the
    /// server authorized the client in another way.
    pub key: KeySecret,
    /// The client's network, to which rooms created by an account are charged. With a cluster token it is the token's
    /// synthetic origin.
    pub origin: Origin,
}

impl Posting {
    /// Returns the operation that posts this in a room. A notice with only text becomes a plain message, as does one
    /// that an older server could not apply (`is_plain`).
    fn act(&self, room: RoomId, is_plain: bool) -> Act<'static> {
        let (notice, dedup) = (&self.notice, self.dedup);
        let is_text = Notice { text: "".into(), ..notice.by_ref() } == Notice::default();
        if is_plain || is_text {
            Act::Post { room, text: notice.plain().into(), dedup }
        } else {
            Act::Notify { room, notice: notice.clone().into(), dedup }
        }
    }
}

/// An action that the server must perform for a proxy session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum AgentWish {
    /// Open a connection to the node with this origin, and report it with [`Resident::connected`].
    Connect(Origin),
    /// Pass this request to the node on that connection.
    Ask(ConnId, Ask),
    /// Close that connection.
    Disconnect(ConnId),
    /// Respond to the client on that connection: `Acks` with one entry, or `Refused` if the message has no known
    /// outcome.
    Tell(ConnId, Answer),
}

/// A message whose client is waiting for the outcome.
#[derive(Clone, Debug)]
struct Waiting {
    asker: ConnId,
    posting: Posting,
    /// The deadline.
    until: Tick,
    /// The room to which it was sent.
    sent: Option<RoomId>,
}

/// A session through which the server posts on behalf of clients.
#[derive(Clone, Debug)]
pub struct Resident {
    author: &'static str,
    options: Options,
    core: Core,
    seed: u64,
    conn: Option<ConnId>,
    last_ticket: u64,
    waiting: BTreeMap<Ticket, Waiting>,
    waiting_bytes: usize,
    /// Cached room ids, keyed by the names that clients used.
    pub(super) rooms: BTreeMap<String, RoomId>,
    /// Whether the name is taken, so that another must be chosen.
    needs_name: bool,
    /// When it last received a message.
    used: Tick,
    origin: Origin,
    /// Whether the session has lost its name to another user. Messages in flight are rejected, and then a new session
    /// is opened.
    has_lost_name: bool,
    /// Whether opening the session failed. The next message tries again.
    is_refused: bool,
    wishes: VecDeque<AgentWish>,
}

/// The error message for a client whose message may still be stored.
const UNSURE: &str =
    "the message may or may not have been stored; send it again, with the same Idempotency-Key if it had one";

/// Appended to a name that another user has taken.
const OTHER_NAME: char = '+';

impl Resident {
    /// Creates a proxy that opens its session at the first message.
    #[must_use]
    pub fn new(author: &'static str, key: KeySecret, origin: Origin, secret: [u8; 16], seed: u64) -> Resident {
        let options = Options {
            servers: vec!["this server".to_string()],
            in_order: true,
            only: true,
            name: author.to_string(),
            is_guess: !key.is_none(),
            key: key.0,
            shows_key: false,
            secret,
            agent: "agent".to_string(),
        };
        let core = Core::new(options.clone(), seed);
        Resident {
            author,
            options,
            core,
            seed,
            conn: None,
            last_ticket: 0,
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            rooms: BTreeMap::new(),
            needs_name: false,
            used: Tick(0),
            origin,
            has_lost_name: false,
            is_refused: false,
            wishes: VecDeque::new(),
        }
    }

    /// Returns whether this session is the one for the message.
    #[must_use]
    pub fn is_for(&self, posting: &Posting) -> bool {
        // Cluster tokens share one key, and with it their idempotency keys, but each has its own sessions.
        self.author == posting.author
            && self.options.key == posting.key.0
            && (!posting.key.is_none() || self.origin == posting.origin)
    }

    /// Returns the number of waiting messages and their bytes.
    pub(super) fn queued(&self) -> (usize, usize) {
        (self.waiting.len(), self.waiting_bytes)
    }

    fn take_waiting(&mut self, ticket: Ticket) -> Option<Waiting> {
        self.waiting.remove(&ticket).inspect(|waiting| self.waiting_bytes -= waiting.posting.notice.len())
    }

    /// Returns since when no client has been waiting, or `None` if one is.
    #[must_use]
    pub fn idle_since(&self) -> Option<Tick> {
        self.waiting.is_empty().then_some(self.used)
    }

    /// Closes the session and its connection.
    pub fn close(&mut self, now: Tick) {
        self.step(now, Input::Call(Call::Close));
        self.wishes.extend(self.conn.take().map(AgentWish::Disconnect));
    }

    /// Posts a message. `asker` always receives a response.
    pub fn post(&mut self, now: Tick, asker: ConnId, posting: Posting) {
        self.used = now;
        if std::mem::take(&mut self.is_refused) {
            self.begin_anew(now);
        }
        let is_full = self.waiting.len() >= limits::SESSION_RESULTS_MAX || !self.core.room_in_outbox();
        if is_full || self.has_lost_name {
            return self.put_off(asker, "too many messages are queued on this server; retry in a moment");
        }
        self.look(now, Waiting { asker, posting, until: now.after(limits::AGENT_PATIENCE), sent: None });
    }

    /// Resolves the room of a message.
    fn look(&mut self, now: Tick, waiting: Waiting) {
        let name = waiting.posting.room.clone();
        let room = self.rooms.get(&name).copied();
        let ticket = self.ticket(waiting);
        match (room, self.has_account()) {
            (Some(room), false) => self.say(now, ticket, room, false),
            // A name resolves to the account's private room, rather than a public one, only within the account's
            // session.
            (None, true) => self.create(now, ticket),
            // This server may lag behind a change that gave an account's cached name to a private room.
            (_, fresh) => {
                let question = Question::Lookup { name, fresh };
                self.step(now, Input::Call(Call::Ask { ticket, question }));
            }
        }
    }

    fn has_account(&self) -> bool {
        !KeySecret(self.options.key).is_none()
    }

    fn cached_room(&self, ticket: Ticket) -> Option<RoomId> {
        self.rooms.get(&self.waiting.get(&ticket)?.posting.room).copied()
    }

    /// Reports that the requested connection is open.
    pub fn connected(&mut self, now: Tick, conn: ConnId) {
        self.conn = Some(conn);
        self.step(now, Input::Connected);
    }

    /// Returns whether a connection belongs to this session, so that the node's responses go to [`Resident::hear`].
    #[must_use]
    pub fn is_own(&self, conn: ConnId) -> bool {
        self.conn == Some(conn)
    }

    pub fn hear(&mut self, now: Tick, answer: Answer) {
        self.step(now, Input::Answer(answer));
    }

    pub fn timer(&mut self, now: Tick) {
        self.step(now, Input::Timer);
    }

    /// Returns when [`Resident::timer`] must be called. `None` before the first message.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.core.deadline().filter(|_| self.last_ticket > 0)
    }

    pub fn poll(&mut self) -> Option<AgentWish> {
        self.wishes.pop_front()
    }

    fn ticket(&mut self, waiting: Waiting) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        self.waiting_bytes += waiting.posting.notice.len();
        self.waiting.insert(ticket, waiting);
        ticket
    }

    fn step(&mut self, now: Tick, input: Input) {
        self.core.step(now, input);
        while let Some(output) = self.core.poll() {
            match output {
                Output::Connect { .. } => self.wishes.push_back(AgentWish::Connect(self.origin)),
                // The node was already notified when the connection was opened.
                Output::Send(Ask::Hello { .. }) => {}
                Output::Send(ask) => self.wishes.extend(self.conn.map(|conn| AgentWish::Ask(conn, ask))),
                Output::Disconnect => self.wishes.extend(self.conn.take().map(AgentWish::Disconnect)),
                Output::Event(event) => self.event(now, event),
            }
        }
        if std::mem::take(&mut self.needs_name) || (self.has_lost_name && self.waiting.is_empty()) {
            self.options.name.push(OTHER_NAME);
            if self.options.name.len() > limits::NAME_BYTES_MAX {
                self.options.name = self.author.to_string();
                return self.give_up_all();
            }
            self.begin_anew(now);
        }
    }

    fn event(&mut self, now: Tick, event: Event) {
        match event {
            Event::Room { ticket, room: Some(info), fresh }
                if !self.has_account() || (fresh && self.cached_room(ticket) == Some(info.room)) =>
            {
                self.found(now, ticket, info.room)
            }
            Event::Room { ticket, .. } => self.create(now, ticket),
            Event::AskRefused { ticket, .. } if self.has_account() => self.create(now, ticket),
            Event::Done { ticket, outcome: Outcome::Room { room, .. }, .. } => self.found(now, ticket, room),
            Event::Done { ticket, seq, outcome, .. } => {
                let sent = self.waiting.get(&ticket).and_then(|waiting| waiting.sent);
                // While a server still runs the first release, the log contains only codes that it can decode.
                let not_yet = [Code::NotYet, Code::NotYet.released()].map(Outcome::Refused);
                match (outcome, sent) {
                    (outcome, Some(room)) if not_yet.contains(&outcome) => self.say(now, ticket, room, true),
                    (outcome, _) => {
                        self.has_lost_name |= matches!(outcome, Outcome::Refused(code) if code.wants_another_name());
                        self.tell(ticket, seq, outcome);
                    }
                }
            }
            Event::TimedOut { ticket, fate } => {
                let text = match fate {
                    Fate::Unreached | Fate::NoQuorum => "no quorum: the message was not sent",
                    Fate::Unknown => UNSURE,
                };
                self.give_up(ticket, text);
            }
            Event::Unknown { ticket } => self.give_up(ticket, UNSURE),
            Event::AskRefused { ticket, code: Code::Busy, .. } => {
                self.give_up(ticket, "this server is overloaded; retry in a moment");
            }
            // The key is not authorized for that room.
            Event::AskRefused { ticket, code, .. } => self.tell(ticket, ClientSeq(0), Outcome::Refused(code)),
            Event::OpenRefused { code, .. } if code.wants_another_name() => self.needs_name = true,
            Event::OpenRefused { code, .. } if !self.options.is_guess || code == Code::SessionsFull => {
                self.give_up_all()
            }
            // The account or its key was removed after the protocol layer checked it.
            Event::OpenRefused { code, .. } => {
                self.is_refused = true;
                while let Some((&ticket, _)) = self.waiting.first_key_value() {
                    self.tell(ticket, ClientSeq(0), Outcome::Refused(code));
                }
            }
            Event::Elsewhere { .. } => self.give_up_all(),
            _ => {}
        }
    }

    fn found(&mut self, now: Tick, ticket: Ticket, room: RoomId) {
        if let Some(waiting) = self.waiting.get(&ticket) {
            if self.rooms.len() >= limits::AGENT_ROOMS_MAX {
                self.rooms.clear();
            }
            self.rooms.insert(waiting.posting.room.clone(), room);
        }
        self.say(now, ticket, room, false);
    }

    fn create(&mut self, now: Tick, ticket: Ticket) {
        if let Some(waiting) = self.take_waiting(ticket) {
            let act = Act::Create { room: room_name(&waiting.posting.room), or_find: true };
            self.submit(now, waiting, act);
        }
    }

    fn say(&mut self, now: Tick, ticket: Ticket, room: RoomId, is_plain: bool) {
        if let Some(mut waiting) = self.take_waiting(ticket) {
            waiting.sent = Some(room).filter(|_| !is_plain);
            let act = waiting.posting.act(room, is_plain);
            self.submit(now, waiting, act);
        }
    }

    fn submit(&mut self, now: Tick, waiting: Waiting, act: Act<'static>) {
        let deadline = Some(waiting.until);
        let ticket = self.ticket(waiting);
        self.step(now, Input::Call(Call::Submit { ticket, act, deadline }));
    }

    /// Opens a new session. Waiting messages were never sent, because nothing is numbered before a session exists.
    fn begin_anew(&mut self, now: Tick) {
        self.wishes.extend(self.conn.take().map(AgentWish::Disconnect));
        self.seed = self.seed.wrapping_add(1);
        self.core = Core::new(self.options.clone(), self.seed);
        self.has_lost_name = false;
        self.waiting_bytes = 0;
        for waiting in std::mem::take(&mut self.waiting).into_values() {
            self.look(now, waiting);
        }
    }

    /// Fails all waiting messages because no session could be opened.
    fn give_up_all(&mut self) {
        self.is_refused = true;
        while let Some((&ticket, _)) = self.waiting.first_key_value() {
            self.give_up(ticket, "this server cannot accept messages now; try another server");
        }
    }

    fn tell(&mut self, ticket: Ticket, seq: ClientSeq, outcome: Outcome) {
        if let Some(Waiting { asker, posting, .. }) = self.take_waiting(ticket) {
            if outcome == Outcome::Refused(Code::NoSuchRoom) {
                self.rooms.remove(&posting.room);
            }
            self.wishes.push_back(AgentWish::Tell(asker, Answer::Acks(vec![Ack { seq, outcome }])));
        }
    }

    fn give_up(&mut self, ticket: Ticket, text: &str) {
        if let Some(Waiting { asker, .. }) = self.take_waiting(ticket) {
            self.put_off(asker, text);
        }
    }

    fn put_off(&mut self, asker: ConnId, text: &str) {
        let (id, code, text) = (0, Code::Busy, text.to_string());
        self.wishes.push_back(AgentWish::Tell(asker, Answer::Refused { id, code, text }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::{Auth, Numbered};
    use crate::types::{Lamport, Position, Seq, SessionId};

    const ASKER: ConnId = ConnId(9);

    /// A proxy session and a fake node, which acknowledges operations only if `takes` is set.
    struct World {
        resident: Resident,
        conns: u64,
        takes: bool,
        /// The sequence number and text of every operation sent to the node.
        acts: Vec<(u64, String)>,
        told: Vec<Answer>,
        /// The rejections for upcoming opens (`true`) and operations (`false`).
        refuses: VecDeque<(bool, Code)>,
        /// The names under which sessions were opened.
        names: Vec<String>,
    }

    impl World {
        fn run(&mut self, now: Tick) {
            while let Some(wish) = self.resident.poll() {
                let answer = match wish {
                    AgentWish::Connect(_) => {
                        self.conns += 1;
                        self.resident.connected(now, ConnId(self.conns));
                        let server = crate::types::ServerId::new("s1").unwrap();
                        let (cluster, servers) = ("c".to_string(), Vec::new());
                        let leader = Some(server);
                        let auth = Some(Auth::Closed);
                        Answer::Welcome { cluster, server, servers, leader, quorum: true, message_bytes_max: 100, auth }
                    }
                    AgentWish::Ask(_, Ask::Lookup { id, .. }) => Answer::Room { id, room: None, fresh: true },
                    AgentWish::Ask(_, Ask::Open { .. }) if self.refused(true).is_some() => {
                        let code = self.refuses.pop_front().unwrap().1;
                        Answer::OpenRefused { code, text: String::new() }
                    }
                    AgentWish::Ask(_, Ask::Open { name, .. }) => {
                        self.names.push(name.clone());
                        Answer::Opened { session: SessionId(5), last: ClientSeq(0), name }
                    }
                    AgentWish::Ask(_, Ask::Attach { session, .. }) => {
                        Answer::Opened { session, last: ClientSeq(0), name: "web".to_string() }
                    }
                    AgentWish::Ask(_, Ask::Act(Numbered { head, act, .. })) => {
                        let (room, seq) = (RoomId(7), head.seq);
                        let refused = self.refused(false);
                        let (text, outcome) = match act {
                            _ if refused.is_some() => {
                                self.refuses.pop_front();
                                (String::new(), Outcome::Refused(refused.unwrap()))
                            }
                            Act::Create { .. } => {
                                let (name, topic, position) = ("ops".into(), "".into(), Position(1));
                                ("create".to_string(), Outcome::Room { room, name, topic, position, created: true })
                            }
                            Act::Post { text, .. } => {
                                let (position, lamport) = (Position(2), Lamport(3));
                                (
                                    text.into_owned(),
                                    Outcome::Posted { room, seq: Seq(1), position, lamport, time_ms: 4 },
                                )
                            }
                            other => panic!("{other:?}"),
                        };
                        self.acts.push((seq.0, text));
                        if !self.takes {
                            continue;
                        }
                        Answer::Acks(vec![Ack { seq, outcome }])
                    }
                    AgentWish::Ask(_, Ask::Ping { id }) => Answer::Pong { id },
                    AgentWish::Ask(_, other) => panic!("{other:?}"),
                    AgentWish::Disconnect(_) => continue,
                    AgentWish::Tell(ASKER, answer) => {
                        self.told.push(answer);
                        continue;
                    }
                    AgentWish::Tell(other, _) => panic!("{other:?}"),
                };
                self.resident.hear(now, answer);
            }
        }
    }

    impl World {
        fn new(takes: bool, refuses: &[(bool, Code)]) -> World {
            let resident = Resident::new("web", KeySecret::default(), Origin(0), [2; 16], 1);
            let (acts, told, names, refuses) = (Vec::new(), Vec::new(), Vec::new(), refuses.iter().copied().collect());
            World { resident, conns: 0, takes, acts, told, refuses, names }
        }

        fn refused(&self, open: bool) -> Option<Code> {
            self.refuses.front().filter(|(of_open, _)| *of_open == open).map(|(_, code)| *code)
        }

        fn post(&mut self, text: &'static str) {
            let notice = Notice { text: text.into(), ..Notice::default() };
            let posting = Posting {
                author: "web",
                room: "ops".to_string(),
                notice,
                dedup: None,
                key: KeySecret::default(),
                origin: Origin(0),
            };
            self.resident.post(Tick(0), ASKER, posting);
            self.run(Tick(0));
        }

        /// Returns the outcome of the last message.
        fn outcome(&self) -> Option<&Outcome> {
            match self.told.last() {
                Some(Answer::Acks(acks)) => Some(&acks[0].outcome),
                _ => None,
            }
        }
    }

    fn posted(takes: bool) -> World {
        let mut world = World::new(takes, &[]);
        world.post("hello");
        world
    }

    #[test]
    fn picks_another_name_if_a_user_has_taken_its_own() {
        let mut world = World::new(true, &[(true, Code::NameTaken)]);
        world.post("hello");
        assert!(matches!(world.outcome(), Some(Outcome::Posted { .. })) && world.told.len() == 1, "{:?}", world.told);
        assert_eq!(world.names, ["web+"]);
        // A user takes the name while the session is cut off for a long time.
        world.refuses.push_back((false, Code::NameTaken));
        world.post("two");
        assert_eq!(world.outcome(), Some(&Outcome::Refused(Code::NameTaken)), "the client must resend");
        world.post("two");
        assert!(matches!(world.outcome(), Some(Outcome::Posted { .. })), "{:?}", world.told);
        assert_eq!(world.names, ["web+", "web++"]);
    }

    #[test]
    fn retries_a_rejected_open_at_the_next_message() {
        let mut world = World::new(true, &[(true, Code::SessionsFull)]);
        world.post("hello");
        assert!(matches!(&world.told[..], [Answer::Refused { code: Code::Busy, .. }]), "{:?}", world.told);
        world.post("hello");
        assert!(matches!(world.outcome(), Some(Outcome::Posted { .. })), "{:?}", world.told);
    }

    #[test]
    fn acknowledges_a_message_once_it_is_stored() {
        let world = posted(true);
        assert_eq!(world.acts, [(1, "create".to_string()), (2, "hello".to_string())]);
        assert!(matches!(&world.told[..], [Answer::Acks(acks)] if matches!(acks[0].outcome, Outcome::Posted { .. })));
    }

    #[test]
    fn resends_with_the_same_sequence_number() {
        let mut world = posted(false);
        world.takes = true;
        world.resident.hear(Tick(5), Answer::Resend { from: ClientSeq(1) });
        world.run(Tick(5));
        let numbers: Vec<u64> = world.acts.iter().map(|(seq, _)| *seq).collect();
        assert_eq!(numbers, [1, 1, 2], "the create is sent twice with the same number");
        assert_eq!(world.told.len(), 1);
    }

    #[test]
    fn reports_a_timeout_once() {
        let mut world = posted(false);
        let mut now = Tick(0);
        while world.told.is_empty() {
            now = world.resident.deadline().expect("a client is waiting").max(Tick(now.0 + 1));
            world.resident.timer(now);
            world.run(now);
        }
        assert!(now <= Tick(0).after(limits::AGENT_PATIENCE), "{now:?}");
        assert!(matches!(&world.told[..], [Answer::Refused { code: Code::Busy, .. }]), "{:?}", world.told);
    }
}
