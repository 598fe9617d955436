//! The client's sans-IO core: server selection, session, outbox, subscriptions and queries. It works like the server's
//! core: `step` takes an input, `poll` returns the resulting outputs, and `deadline` returns when it needs a timer
//! input. After feeding inputs, drain all outputs before feeding more.

pub mod calls;
pub mod outbox;
mod pulse;
mod questions;
mod quorum;
pub mod resident;
pub mod residents;
mod servers;
mod session;
pub mod subscriptions;

use std::collections::{BTreeMap, VecDeque};

use crate::limits;
use crate::rng::Rng;
use crate::talk::{Ack, Act, Answer, Ask, Auth, Begin, Code, KeySecret, Outcome};
use crate::types::{ClientSeq, Lamport, RoomId, Seq, ServerId, SessionId, Span, Tick};
use calls::{Call, Event, Fate, Input, Options, Output, Ticket};
use outbox::Outbox;
use pulse::{Expect, Life, Pulse};
use questions::{Heard, Questions};
use quorum::Hunt;
use servers::Servers;
use session::Session;
use subscriptions::{Subscriptions, Told};

/// Query ids start above this, so that the rejection of a command's sequence number is not mistaken for a query
/// response.
const IDS_FROM: u64 = 1 << 40;

/// The ticket of operations that the core submits itself.
const OWN: Ticket = Ticket(u64::MAX);

/// The state of the connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Link {
    /// Disconnected. The next attempt starts immediately.
    Down,
    /// Disconnected. The next attempt starts at this time.
    Resting(Tick),
    /// Connecting, with the deadline.
    Connecting(Tick),
    /// Connected and waiting for the response to the hello, with the deadline.
    Greeting(Tick),
    /// Ready for requests.
    Up { since: Tick, quorum: bool, leader: Option<ServerId> },
    /// The client has shut down.
    Closed,
}

/// The timing of command resends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Repeats {
    /// The number of resends that servers have requested since the last acknowledgement.
    count: u32,
    /// Nothing is sent before this time, to avoid flooding a server that cannot accept commands.
    rest: Option<Tick>,
    /// When to resend everything if no acknowledgement arrives.
    overdue: Option<Tick>,
}

/// The client's state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Core {
    agent: String,
    rng: Rng,
    servers: Servers,
    link: Link,
    hunt: Hunt,
    session: Session,
    outbox: Outbox,
    repeats: Repeats,
    subscriptions: Subscriptions,
    /// Read markers that are not sent yet, and when to send them.
    seen: (BTreeMap<RoomId, Seq>, Tick),
    questions: Questions,
    pulse: Pulse,
    lamport: Lamport,
    last_id: u64,
    /// The server's `auth` mode. `None` if the server does not support accounts.
    auth: Option<Auth>,
    key: KeySecret,
    shows_key: bool,
    /// The deadline for shutting down, once the application has requested it.
    closing: Option<Tick>,
    outputs: VecDeque<Output>,
}

impl Core {
    /// Creates a client that connects at its first [`Core::step`].
    #[must_use]
    pub fn new(options: Options, seed: u64) -> Core {
        let mut rng = Rng::new(seed);
        let servers = Servers::new(&options.servers, options.in_order, options.only, rng.child());
        Core {
            agent: options.agent,
            rng,
            servers,
            link: Link::Down,
            hunt: Hunt::default(),
            session: Session::new(options.name, options.is_guess, options.key, options.secret),
            outbox: Outbox::default(),
            repeats: Repeats::default(),
            subscriptions: Subscriptions::default(),
            seen: Default::default(),
            questions: Questions::default(),
            pulse: Pulse::default(),
            lamport: Lamport(0),
            last_id: IDS_FROM,
            auth: None,
            key: KeySecret(options.key),
            shows_key: options.shows_key,
            closing: None,
            outputs: VecDeque::new(),
        }
    }

    /// Returns whether the outbox has capacity for another operation. If not, the application should wait, but anything
    /// that it submits is still queued.
    #[must_use]
    pub fn room_in_outbox(&self) -> bool {
        self.outbox.has_room()
    }

    /// Returns the number of commands in flight without an outcome.
    #[must_use]
    pub fn unacknowledged(&self) -> usize {
        self.outbox.unacknowledged()
    }

    /// Returns the highest Lamport time seen.
    #[must_use]
    pub fn lamport(&self) -> Lamport {
        self.lamport
    }

    /// Handles one input.
    pub fn step(&mut self, now: Tick, input: Input) {
        if self.link == Link::Closed {
            return;
        }
        match input {
            Input::Connected => self.connected(now),
            Input::ConnectFailed(reason) => self.lost(now, &reason),
            Input::Lost(reason) => self.lost(now, &reason),
            Input::Heard => self.pulse.heard(now),
            Input::Answer(answer) => self.answer(now, answer),
            Input::Held(held) => self.pulse.hold(now, held),
            Input::Call(call) => self.call(now, call),
            Input::Timer => {}
        }
        self.timers(now);
        self.advance(now);
    }

    /// Returns the next output.
    pub fn poll(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Returns when [`Input::Timer`] must be delivered.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let link = match &self.link {
            Link::Closed => return None,
            Link::Down => None,
            Link::Resting(at) | Link::Connecting(at) | Link::Greeting(at) => Some(*at),
            Link::Up { quorum, .. } => [
                self.pulse.deadline(self.expect()),
                self.questions.deadline(),
                self.subscriptions.deadline(),
                self.hunt.again.filter(|_| self.wants_quorum()),
                self.session.deadline().filter(|_| *quorum),
                self.repeats.rest,
                self.repeats.overdue,
                (!self.seen.0.is_empty()).then_some(self.seen.1),
            ]
            .into_iter()
            .flatten()
            .min(),
        };
        [link, self.outbox.deadline(), self.closing].into_iter().flatten().min()
    }

    // --- Inputs -----------------------------------------------------------------------------------

    fn call(&mut self, now: Tick, call: Call) {
        self.pulse.asked(now, self.expect());
        match call {
            Call::Open => self.session.want(),
            Call::OpenAs(name) => self.session.want_as(name),
            Call::Submit { ticket, act, deadline } => {
                if self.closing.is_none() {
                    self.session.want();
                    self.outbox.push(ticket, act, deadline);
                }
            }
            Call::Ask { ticket, question } => {
                if !self.questions.add(ticket, question, &mut self.rng) {
                    let code = Code::Busy;
                    let text = "too many pending queries".to_string();
                    self.tell(Event::AskRefused { ticket, code, text });
                }
            }
            Call::Subscribe { room, from, until, stale } => {
                if !self.subscriptions.add(now, room, from, until, stale) {
                    let code = Code::TooManyRooms;
                    let text = code.to_string();
                    self.tell(Event::SubscribeRefused { room, code, text });
                }
            }
            Call::Unsubscribe(room) => {
                if self.subscriptions.remove(room) && matches!(self.link, Link::Up { .. }) {
                    self.send(Ask::Unsubscribe { room });
                }
            }
            Call::Seen(room, seq) => {
                if self.seen.0.is_empty() {
                    self.seen.1 = now.after(limits::CLIENT_SEEN_REST);
                }
                self.seen.0.insert(room, seq);
            }
            Call::Close => self.close(now),
        }
    }

    fn close(&mut self, now: Tick) {
        if self.closing.is_some() {
            return;
        }
        self.closing = Some(now.after(limits::CLIENT_CLOSE_TIMEOUT));
        self.seen.1 = now;
        let opened = self.session.id().is_some() || self.session.asked();
        if opened || (self.session.pending() && !self.outbox.is_empty()) {
            self.outbox.push(OWN, Act::Close, None);
        } else {
            self.end();
        }
    }

    fn connected(&mut self, now: Tick) {
        if !matches!(self.link, Link::Connecting(_)) {
            return;
        }
        self.link = Link::Greeting(now.after(limits::CLIENT_HELLO_TIMEOUT));
        self.auth = None;
        self.send(Ask::Hello { agent: self.agent.clone() });
    }

    fn answer(&mut self, now: Tick, answer: Answer) {
        self.pulse.heard(now);
        let expected = match self.link {
            Link::Greeting(_) => matches!(answer, Answer::Welcome { .. } | Answer::Fatal { .. }),
            Link::Up { .. } => !matches!(answer, Answer::Welcome { .. }),
            _ => false,
        };
        if !expected {
            return;
        }
        match answer {
            Answer::Welcome { cluster, server, servers, leader, quorum, message_bytes_max, auth } => {
                let is_first = self.auth.is_none();
                self.auth = auth;
                let is_guarded = self.shows_key || auth > Some(Auth::Open);
                if is_first && auth.is_some() && is_guarded && !self.key.is_none() {
                    // The second welcome contains the information that this key is authorized to see.
                    self.link = Link::Greeting(now.after(limits::READ_TIMEOUT).after(limits::CLIENT_HELLO_TIMEOUT));
                    return self.send(Ask::Identify { key: self.key });
                }
                self.servers.learn(server, &servers);
                self.tell(Event::Connected {
                    server,
                    address: self.servers.address().to_string(),
                    cluster,
                    servers,
                    leader,
                    quorum,
                    message_bytes_max,
                });
                self.link = Link::Up { since: now, quorum, leader };
                self.pulse = Pulse::new(now);
                self.quorum_is(quorum);
            }
            Answer::Quorum { available, leader } => self.quorum_changed(available, leader),
            Answer::Opened { session, last, name } => self.opened(now, session, last, name),
            Answer::OpenRefused { code, text } => self.open_refused(now, code, text),
            Answer::Acks(acks) => self.acks(now, acks),
            Answer::Resend { from } => self.resend(now, from),
            Answer::Redirect { leader } => self.redirect(now, &leader),
            Answer::Item(item) => {
                self.servers.works();
                self.saw(item.lamport);
                let events = self.subscriptions.item(now, item);
                self.tell_all(events);
            }
            Answer::Subscribed { id, room, exists, fresh } => {
                let last_try = self.hunt_is_over();
                match self.subscriptions.subscribed(now, id, room, exists, fresh, last_try) {
                    Told::Tell(events) => self.tell_all(events),
                    Told::NotFresh => self.without_quorum(now),
                }
            }
            Answer::Gap { room, positions, seqs } => {
                self.servers.works();
                let events = self.subscriptions.gap(now, room, positions, seqs);
                self.tell_all(events);
            }
            Answer::End { room } => {
                let events = self.subscriptions.end(room);
                self.tell_all(events);
            }
            Answer::Refused { id, code, text } if id <= IDS_FROM => self.refused(now, code, &text),
            Answer::Refused { id, code, text } => {
                if let Some(events) = self.subscriptions.refused(now, id, code, &text) {
                    self.tell_all(events);
                } else {
                    self.answered(now, Answer::Refused { id, code, text });
                }
            }
            Answer::Fatal { text } => {
                self.hang_up(now, &text);
            }
            // An unsolicited notification.
            Answer::Room { id: 0, room: Some(room), .. } => self.tell(Event::Invited(room)),
            answer @ (Answer::Room { .. }
            | Answer::Rooms { .. }
            | Answer::Who { .. }
            | Answer::Found { .. }
            | Answer::Status { .. }
            | Answer::Pong { .. }
            | Answer::Account { .. }) => self.answered(now, answer),
            // The core never sends these requests.
            Answer::Usage { .. } | Answer::Past { .. } | Answer::Done { .. } => {}
        }
    }

    fn answered(&mut self, now: Tick, response: Answer) {
        let last_try = self.hunt_is_over();
        match self.questions.answered(now, response, last_try) {
            Heard::Tell(event) => {
                self.servers.works();
                if matches!(event, Event::Room { fresh: true, .. }) {
                    self.hunt.inferred = false;
                }
                self.tell(event);
            }
            Heard::Nothing => {}
            Heard::NotFresh => self.without_quorum(now),
        }
    }

    // --- The session and its commands ------------------------------------------------------------

    fn opened(&mut self, now: Tick, session: SessionId, last: ClientSeq, name: String) {
        // The server counts as working only from the first acknowledgement, because one of our commands may make it
        // close every connection.
        self.quorum_proved();
        let new = self.session.opened(session);
        // A lagging server may not have applied a rename whose outcome we already know.
        if new || last >= self.outbox.acknowledged() {
            self.session.renamed(name);
        }
        let name = self.session.name().to_string();
        self.outbox.rewind();
        self.repeats = Repeats::default();
        self.repeats.overdue = self.overdue(now);
        self.tell(Event::Opened { session, name, new });
    }

    fn open_refused(&mut self, now: Tick, code: Code, text: String) {
        match code {
            Code::Busy => self.session.busy(now),
            Code::NoSuchSession | Code::WrongSecret if self.session.id().is_some() => self.expire(),
            _ if self.closing.is_some() => self.end(),
            _ => {
                self.session.refuse(code == Code::Suspended);
                self.tell(Event::OpenRefused { code, text });
            }
        }
    }

    /// Handles the expiry of the session. It is unknown whether sent commands were applied before that, and resending
    /// them in a new session could apply them twice.
    fn expire(&mut self) {
        self.session.forget();
        self.tell(Event::Expired);
        for ticket in self.outbox.forget_session() {
            if ticket == OWN {
                self.end();
                return;
            }
            self.tell(Event::Unknown { ticket });
        }
    }

    fn acks(&mut self, now: Tick, acks: Vec<Ack>) {
        let Some(session) = self.session.attached() else {
            return;
        };
        self.servers.works();
        let expired = |ack: &Ack| ack.outcome == Outcome::Refused(Code::NoSuchSession);
        let forgotten = acks.iter().any(expired);
        for ack in acks.into_iter().filter(|ack| !expired(ack)) {
            if let Outcome::Posted { lamport, .. } = ack.outcome {
                self.saw(lamport);
            }
            self.outbox.acknowledge(ack.seq, ack.outcome);
        }
        let mut any = false;
        while let Some(finished) = self.outbox.finished() {
            any = true;
            match (&finished.act, &finished.outcome) {
                (Act::Close, _) => {
                    self.end();
                    return;
                }
                (Act::Rename { name }, Outcome::Done) => self.session.renamed(name.shown.to_string()),
                _ => {}
            }
            self.tell(Event::Done { ticket: finished.ticket, session, seq: finished.seq, outcome: finished.outcome });
        }
        if any {
            self.repeats.count = 0;
            self.repeats.overdue = self.overdue(now);
        }
        if forgotten {
            self.expire();
        }
    }

    /// Handles a resend request. The first resend is immediate, and later ones back off exponentially. Many commands in
    /// flight may trigger the same request many times.
    fn resend(&mut self, now: Tick, from: ClientSeq) {
        if self.outbox.rewind_to(from) && self.repeats.rest.is_none() {
            if self.repeats.count > 0 {
                let rest = limits::CLIENT_RESEND_REST
                    .times(1 << (self.repeats.count - 1).min(16))
                    .min(limits::CLIENT_BACKOFF_MAX);
                self.repeats.rest = Some(now.after(rest));
            }
            self.repeats.count = self.repeats.count.saturating_add(1);
        }
    }

    fn overdue(&self, now: Tick) -> Option<Tick> {
        (self.outbox.unacknowledged() > 0).then(|| now.after(limits::CLIENT_RESEND_AFTER).after(self.line_time()))
    }

    fn refused(&mut self, now: Tick, code: Code, text: &str) {
        match code {
            // The connection is not bound to the session, so attach again.
            Code::NotOpen if self.session.attached().is_some() => {
                self.session.rewind();
                self.session.busy(now);
            }
            Code::Busy if self.session.asked() => self.session.busy(now),
            Code::Busy | Code::NotOpen => {
                self.outbox.rewind();
                self.repeats.rest = Some(now.after(limits::CLIENT_BUSY_REST));
            }
            _ => self.tell(Event::Remark(text.to_string())),
        }
    }

    // --- The connection --------------------------------------------------------------------------

    /// Closes the connection in order to try another server.
    fn leave(&mut self, now: Tick) {
        self.outputs.push_back(Output::Disconnect);
        self.down(now);
    }

    /// Like [`Core::leave`], but reports the reason to the application.
    fn hang_up(&mut self, now: Tick, reason: &str) {
        self.outputs.push_back(Output::Disconnect);
        self.lost(now, reason);
    }

    fn lost(&mut self, now: Tick, reason: &str) {
        let address = self.servers.address().to_string();
        let reason = reason.to_string();
        match self.link {
            Link::Connecting(_) | Link::Greeting(_) => {
                // During a search for a quorum, an unreachable server counts as tried.
                if self.hunt.tried > 0 {
                    self.hunt.tried += 1;
                }
                self.tell(Event::Unreachable { address, reason });
            }
            Link::Up { since, .. } => {
                if now.since(since) >= limits::CLIENT_BACKOFF_MAX {
                    self.servers.works();
                }
                self.tell(Event::Disconnected { address, reason });
            }
            Link::Down | Link::Resting(_) | Link::Closed => return,
        }
        self.down(now);
    }

    fn down(&mut self, now: Tick) {
        self.hunt.again = None;
        self.session.rewind();
        self.outbox.rewind();
        self.repeats = Repeats::default();
        self.subscriptions.rewind();
        self.questions.rewind();
        self.link = match self.servers.rest() {
            Some(rest) => Link::Resting(now.after(rest)),
            None => Link::Down,
        };
    }

    fn end(&mut self) {
        if !matches!(self.link, Link::Down | Link::Resting(_)) {
            self.outputs.push_back(Output::Disconnect);
        }
        self.link = Link::Closed;
        self.tell(Event::Closed);
    }

    fn expect(&self) -> Expect {
        let answers = self.outbox.unacknowledged() > 0
            || self.session.asked()
            || !self.questions.is_empty()
            || self.subscriptions.await_answer();
        if answers {
            let silence = match self.outbox.sent_bytes() {
                ..=limits::CLIENT_LARGE_BYTES => limits::CLIENT_SILENCE,
                _ => limits::CLIENT_SILENCE_LARGE,
            };
            let line = self.session.attached().map_or(Span(0), |_| self.line_time());
            Expect::Answer(Span(silence.0 + line.0))
        } else if self.subscriptions.is_empty() && !self.wants_quorum() {
            Expect::Nothing
        } else {
            // This includes waiting for a quorum, because a server that loses power does not close its connections.
            Expect::News
        }
    }

    /// Returns how long a slow link needs to transmit the oldest unacknowledged text. No response can arrive before
    /// that.
    fn line_time(&self) -> Span {
        Span(self.outbox.first_bytes() as u64 * 1_000_000 / limits::CLIENT_LINE_BYTES_PER_S)
    }

    // --- Timers and progress ---------------------------------------------------------------------

    fn timers(&mut self, now: Tick) {
        if self.link == Link::Closed {
            return;
        }
        if self.closing.is_some_and(|at| at <= now) {
            self.end();
            return;
        }
        let unsent = match self.link {
            Link::Up { .. } => Fate::NoQuorum,
            // Still cycling through the servers after leaving one without a quorum, which is retried last.
            _ if (1..=self.servers.len()).contains(&self.hunt.tried) => Fate::NoQuorum,
            _ => Fate::Unreached,
        };
        for (ticket, fate) in self.outbox.expired(now, unsent) {
            self.tell(Event::TimedOut { ticket, fate });
        }
        match self.link {
            Link::Resting(at) if at <= now => self.link = Link::Down,
            Link::Connecting(at) if at <= now => {
                self.hang_up(now, "connection timed out");
            }
            Link::Greeting(at) if at <= now => {
                self.hang_up(now, "handshake timed out");
            }
            Link::Up { .. } => match self.pulse.check(now, self.expect()) {
                Life::Well => {}
                Life::Ping => {
                    let id = self.id();
                    self.send(Ask::Ping { id });
                }
                Life::Dead => {
                    self.hang_up(now, "the server is not responding");
                }
            },
            _ => {}
        }
        if self.repeats.rest.is_some_and(|at| at <= now) {
            self.repeats.rest = None;
        }
        if self.repeats.overdue.is_some_and(|at| at <= now) {
            self.outbox.rewind();
            self.repeats.overdue = self.overdue(now);
        }
    }

    /// Connects and sends whatever is possible now.
    fn advance(&mut self, now: Tick) {
        self.hunt(now);
        if self.link == Link::Down {
            if let Some(address) = self.servers.choose().map(str::to_string) {
                self.link = Link::Connecting(now.after(limits::CLIENT_CONNECT_TIMEOUT));
                self.outputs.push_back(Output::Connect { address });
            } else {
                self.link = Link::Resting(now.after(limits::CLIENT_BACKOFF_MAX));
            }
        }
        let Link::Up { quorum, .. } = self.link else {
            return;
        };
        while self.auth.is_none()
            && let Some(ticket) = self.questions.without_accounts()
        {
            let text = "this server is too old to support this request: upgrade it".to_string();
            self.tell(Event::AskRefused { ticket, code: Code::NotYet, text });
        }
        loop {
            let id = self.last_id + 1;
            let subscribe = |core: &mut Core| core.subscriptions.ask(now, id, quorum);
            let Some(request) = self.questions.ask(now, id, quorum).or_else(|| subscribe(self)) else {
                break;
            };
            self.last_id = id;
            self.send(if self.auth.is_none() { for_the_first(request) } else { request });
        }
        if now >= self.seen.1 {
            let seen = std::mem::take(&mut self.seen.0).into_iter().filter(|_| self.auth.is_some());
            seen.collect::<Vec<_>>().into_iter().for_each(|(room, seq)| self.send(Ask::Seen { room, seq }));
        }
        // Send no new commands to a server without a quorum, because the outcome of an unsent command is known.
        if !quorum {
            return;
        }
        if let Some(request) = self.session.ask(now, self.lamport, self.auth.is_some()) {
            self.send(request);
        }
        if self.repeats.rest.is_some() {
            return;
        }
        let Some(session) = self.session.attached() else {
            return;
        };
        while let Some(act) = self.outbox.next(session, self.session.name(), self.lamport) {
            self.send(Ask::Act(act));
        }
        if self.repeats.overdue.is_none() {
            self.repeats.overdue = self.overdue(now);
        }
    }

    fn id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    fn saw(&mut self, lamport: Lamport) {
        self.lamport = self.lamport.max(lamport);
    }

    fn send(&mut self, request: Ask) {
        self.outputs.push_back(Output::Send(request));
    }

    fn tell(&mut self, event: Event) {
        self.outputs.push_back(Output::Event(event));
    }

    fn tell_all(&mut self, events: Vec<Event>) {
        self.outputs.extend(events.into_iter().map(Output::Event));
    }
}

/// Rewrites a request for a server of the first release, which cannot start a subscription at a time.
fn for_the_first(request: Ask) -> Ask {
    match request {
        Ask::Subscribe { id, room, from: Begin::Time(_) | Begin::Ago(_), until } => {
            Ask::Subscribe { id, room, from: Begin::AfterSeq(Seq(0)), until }
        }
        other => other,
    }
}

#[cfg(test)]
mod tests;
