//! The connections of clients: accepted up to a cap, read in turns, each a bounded amount, and sent what is theirs. A client that
//! doesn't take its answers, or whose commands the node can't take now, is left unread; the system's buffers then hold it back.

mod allowance;
mod hearing;
mod pacing;
mod proxied;

use std::net::{IpAddr, Shutdown, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use mio::net::TcpStream;
use mio::{Interest, Token};
use socket2::{SockRef, TcpKeepalive};

use super::certificates::Certificates;
use super::complaints::Complaints;
use super::connection::{Barred, Connection, Got, Sent, Source, State};
use super::listener::Census;
use super::ready::Ready;
use super::stream::Stream;
use super::{Alarm, Context};
use crate::agent::resident::Posting;
use crate::doors::{self, Conversation, Late, web};
use crate::limits;
use crate::node::{Input, KEPT_OUT, Node};
use crate::ordered_table::OrderedTable;
use crate::talk::{Answer, Auth};
use crate::types::{ConnId, Now, Origin, Tick};
pub use allowance::SendBudget;
use allowance::{Allowance, Budget};
use hearing::{Next, next};
use pacing::Pacing;
use proxied::{Proxied, RequestGate};

/// A client that says nothing is asked by the system after a minute, and given up two minutes later.
const KEEPALIVE: TcpKeepalive =
    TcpKeepalive::new().with_time(Duration::from_secs(60)).with_interval(Duration::from_secs(20)).with_retries(6);

/// For so long a native client may take nothing of what is sent to it. One that has vanished from a busy room would else keep its name for a quarter of
/// an hour; one that was only stopped comes back, and reads on where it was.
const UNTAKEN: Duration = Duration::from_secs(120);

/// What the system is to do for a client's socket. Where it can't, the client is served all the same.
fn set_options(socket: &SockRef, is_native: bool) {
    let _ = socket.set_tcp_user_timeout(is_native.then_some(UNTAKEN));
    // Frames are written whole and at once; waiting for more to go with them would only delay them.
    let _ = socket.set_tcp_nodelay(true);
    // A client whose machine is gone must not hold its place for ever. One that only reads slowly answers and stays.
    let _ = socket.set_tcp_keepalive(&KEEPALIVE);
    let _ = socket.set_send_buffer_size(limits::CLIENT_SOCKET_BYTES);
    let _ = socket.set_recv_buffer_size(limits::CLIENT_SOCKET_BYTES);
}

/// All connections of clients.
#[derive(Debug)]
pub struct Clients {
    table: OrderedTable<ConnId, Connection<TcpStream>>,
    census: Census,
    /// What they are answered with in TLS.
    pub certificates: Certificates,
    unread: Ready,
    /// Left unread because others had used up the turn: first in the next.
    waiting: Ready,
    unsent: Ready,
    /// Left unread because the node takes no more now; asked again when something else has happened.
    held: Ready,
    pacing: Pacing,
    proxied: Proxied,
    /// Bytes of answers that wait for all together.
    output: usize,
    /// Bytes that came from all together and can't be used yet.
    input: usize,
    /// Up to so many of these nobody is looked for who holds them up.
    input_looked: usize,
    complaints: Complaints,
    /// What clients want of the server itself, and not of the node.
    pub errands: Vec<(ConnId, Errand)>,
}

/// Something that a client wants of the server itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Errand {
    /// That its agent posts a message.
    Post(Box<Posting>),
    /// The figures for monitoring.
    Figures,
}

impl Source for Node {
    fn pump(&mut self, conn: ConnId) -> Option<&[u8]> {
        Node::pump(self, conn)
    }

    fn taken(&mut self, conn: ConnId, n: usize) -> &[u8] {
        Node::taken(self, conn, n)
    }
}

impl Clients {
    /// None yet, and never more than `max`. Those of one network write no faster than that.
    #[must_use]
    pub fn new(max: usize, messages_per_second: u32, certificates: Certificates) -> Clients {
        Clients {
            table: OrderedTable::default(),
            census: Census::new(max),
            certificates,
            unread: Ready::default(),
            waiting: Ready::default(),
            unsent: Ready::default(),
            held: Ready::default(),
            pacing: Pacing::new(messages_per_second),
            proxied: Proxied::default(),
            output: 0,
            input: 0,
            input_looked: 0,
            complaints: Complaints::default(),
            errands: Vec::new(),
        }
    }

    /// Whether there are bytes left to be read that the next turn must not wait for.
    #[must_use]
    pub fn has_unread(&self, node: &Node) -> bool {
        // The system doesn't tell again of commands that came before the node had room for them.
        let most = Allowance::of(self.output).commands;
        let has_room = |id| node.accepts_commands(id, most);
        !self.unread.is_empty() || !self.waiting.is_empty() || self.held.iter().any(has_room)
    }

    /// Whether there are bytes left to be sent that the next turn must not wait for.
    #[must_use]
    pub fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Whether all answers have been handed to the system; or, if nobody `waits`, all that it takes now.
    #[must_use]
    pub fn is_flushed(&self, waits: bool) -> bool {
        let is_flushed = |conn: &Connection<_>| conn.is_flushed() || !(waits || conn.can_send());
        self.table.values().all(is_flushed)
    }

    /// A client has connected.
    pub fn accept(
        &mut self,
        mut stream: TcpStream,
        (address, origin): (SocketAddr, Origin),
        mut conversation: Conversation,
        node: &Node,
        context: &mut Context<'_>,
    ) {
        if let Err(text) = self.admit((address.ip(), origin), node, context.now.tick) {
            log::debug!("a client from {address} is refused: {text}");
            let mut frame = Vec::new();
            conversation.answer(&Answer::Fatal { text }, &mut frame);
            // One try: a socket that was just accepted has room for a line.
            let _ = std::io::Write::write(&mut stream, &frame);
            return;
        }
        let id = context.ids.fresh();
        let token = Token(usize::try_from(id.0).unwrap_or(usize::MAX));
        if let Err(error) = context.registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE) {
            log::error!("a client from {address} can't be watched: {error}");
            self.census.leave(address.ip());
            return;
        }
        set_options(&SockRef::from(&stream), matches!(conversation, Conversation::Native(_)));
        let stream = Stream::new(stream, address.ip(), self.certificates.encryption());
        let mut conn = Connection::new((address.ip(), origin), stream, conversation);
        time(id, &mut conn, context);
        self.table.insert(id, conn);
    }

    /// Whether one more may come from there; why not, in words for the client.
    fn admit(&mut self, (address, origin): (IpAddr, Origin), node: &Node, now: Tick) -> Result<(), String> {
        if node.keeps_out(origin) {
            return Err(KEPT_OUT.to_owned());
        }
        self.pacing.connect(now, origin)?;
        self.census.enter(address)
    }

    /// The system tells of a socket. False if it isn't one of ours.
    pub fn ready(&mut self, id: ConnId, readable: bool, writable: bool) -> bool {
        let Some(conn) = self.table.get_mut(&id) else {
            return false;
        };
        if readable {
            conn.readable = true;
            self.unread.push(id);
        }
        if writable {
            conn.set_writable();
            if conn.can_send() {
                self.unsent.push(id);
            }
        }
        true
    }

    /// Reads what is there and hands it to the node: a bounded amount from each, and from all together.
    pub fn read(&mut self, node: &mut Node, scratch: &mut [u8], context: &mut Context<'_>) {
        while let Some(id) = self.held.pop() {
            self.unread.push(id);
        }
        let mut budget = Budget::default();
        // Those whose turn it would have been go before those who had theirs. What comes back during the turn waits for the next.
        let (waiting, unread) = (self.waiting.len(), self.unread.len());
        for n in 0..waiting + unread {
            let list = if n < waiting { &mut self.waiting } else { &mut self.unread };
            let Some(id) = list.pop() else { break };
            if budget.frames == 0 {
                self.waiting.push(id);
            } else {
                self.read_one(id, &mut budget, node, scratch, context);
            }
        }
    }

    fn read_one(
        &mut self,
        id: ConnId,
        all: &mut Budget,
        node: &mut Node,
        scratch: &mut [u8],
        context: &mut Context<'_>,
    ) {
        let allowance = Allowance::of(self.output);
        let (mut frames, mut questions) = (allowance.frames, allowance.questions);
        let mut bytes = limits::READ_BYTES_PER_TURN;
        let Some(conn) = self.table.get_mut(&id) else { return };
        loop {
            let serving = matches!(conn.state, State::New | State::Open);
            let may_ask = all.questions > 0;
            let (came, waited) = (conn.input.len(), conn.waiting());
            let next = if serving {
                let gate = RequestGate { conn: id, node, proxied: &mut self.proxied };
                next(conn, gate, context.now, may_ask, &allowance, &mut self.pacing)
            } else {
                Next::Incomplete
            };
            self.input -= came - conn.input.len();
            if conn.waiting() > waited {
                self.output += conn.waiting() - waited;
                self.unsent.push(id);
            }
            match next {
                Next::Taken { cost } => {
                    conn.state = State::Open;
                    time(id, conn, context);
                    (frames, questions) = (frames - 1, questions.saturating_sub(cost));
                    (all.frames, all.questions) = (all.frames - 1, all.questions.saturating_sub(cost));
                    if frames == 0 || questions == 0 || all.frames == 0 {
                        return self.unread.push(id);
                    }
                    continue;
                }
                Next::Errand(errand) => {
                    all.questions -= 1;
                    self.unread.push(id);
                    return self.errands.push((id, errand));
                }
                Next::Held => return self.held.push(id),
                Next::Paced(at) => {
                    let text = format!("{} writes more than messages_per_second, and waits", conn.address);
                    self.complaints.warn(context.now.tick, &text);
                    if !context.timers.is_set(Alarm::Pace) {
                        context.timers.set(Alarm::Pace, at);
                    }
                    return self.pacing.waiting.push(id);
                }
                Next::Later => return self.waiting.push(id),
                Next::Choked => {
                    conn.choked = true;
                    return;
                }
                Next::Bad(text) => return self.end(id, text, context),
                Next::Incomplete => {}
            }
            if conn.ended {
                return self.gone(id, node, context);
            }
            if !conn.readable {
                return;
            }
            if bytes == 0 {
                return self.unread.push(id);
            }
            if conn.stream.is_shaking() {
                if all.handshake_reads == 0 {
                    return self.waiting.push(id);
                }
                all.handshake_reads -= 1;
            }
            let crowded = self.input > limits::CLIENTS_INPUT_BYTES_MAX;
            if crowded && self.input > self.input_looked {
                self.unread.push(id);
                return self.make_room(context);
            }
            if !crowded {
                self.input_looked = 0;
            }
            let most = if crowded { limits::INPUT_BYTES_FEW } else { limits::READ_BYTES_PER_TURN };
            let (room, before) = (scratch.len().min(most), conn.input.len());
            match conn.read(scratch.get_mut(..room).unwrap_or_default()) {
                Ok(Got::Bytes(n)) => bytes = bytes.saturating_sub(n.max(limits::READ_BYTES_LEAST)),
                Ok(Got::Drained | Got::End) => {}
                Err(Barred) => {
                    self.tell(id, Connection::bar);
                    return self.closing(id, context);
                }
            }
            self.input += conn.input.len() - before;
        }
    }

    /// Those that wrote too fast may go on, if it is time.
    pub fn go_on(&mut self) {
        while let Some(id) = self.pacing.waiting.pop() {
            self.unread.push(id);
        }
    }

    /// Makes room where clients have sent much of a message, but not all, or ask and take no answers: the older half of them is sent away. Who
    /// sends in earnest is soon done, or comes again. Where others wait for room in the log, these few are not to blame.
    fn make_room(&mut self, context: &mut Context<'_>) {
        // What comes until the next look pays for looking at every connection.
        self.input_looked = self.input + limits::CLIENTS_INPUT_BYTES_MAX / 16;
        let holds_up = |conn: &Connection<_>| {
            let pending = conn.input.pending();
            pending.len() > limits::INPUT_BYTES_FEW
                && (conn.choked
                    || conn.conversation.clone().next(pending, 0, &mut Vec::new()) == doors::Next::Incomplete)
        };
        let all = self.table.iter().filter(|(_, conn)| holds_up(conn));
        let all: Vec<(ConnId, usize)> = all.map(|(id, conn)| (*id, conn.input.len())).collect();
        let bytes: usize = all.iter().map(|(_, bytes)| bytes).sum();
        if bytes < limits::CLIENTS_INPUT_BYTES_MAX / 4 {
            return;
        }
        let mut freed = 0;
        for (id, bytes_of) in all {
            if freed >= bytes / 2 {
                break;
            }
            freed += bytes_of;
            let text = "too many clients have begun a message and not ended it: connect and send it again".to_owned();
            self.end(id, text, context);
        }
        let text = "clients held up messages that they had begun; the oldest of them were sent away";
        self.complaints.warn(context.now.tick, text);
    }

    /// Tells a client why its connection ends, and ends it.
    fn end(&mut self, id: ConnId, text: String, context: &mut Context<'_>) {
        if let Some(conn) = self.table.get_mut(&id) {
            log::debug!("a client from {} is told: {text}", conn.address);
            conn.last_words = Some(Box::new(Answer::Fatal { text }));
            self.closing(id, context);
        }
    }

    /// An answer for a client.
    pub fn reply(&mut self, id: ConnId, answer: &Answer) {
        self.tell(id, |conn| conn.answer(answer));
    }

    /// The figures that a client has asked for.
    pub fn show(&mut self, id: ConnId, figures: &str) {
        self.tell(id, |conn| conn.show(figures));
    }

    fn tell(&mut self, id: ConnId, say: impl FnOnce(&mut Connection<TcpStream>)) {
        if let Some(conn) = self.table.get_mut(&id) {
            self.output -= conn.waiting();
            say(conn);
            self.output += conn.waiting();
            self.unsent.push(id);
            if conn.conversation.has_wishes() {
                self.unread.push(id);
            }
        }
    }

    /// How many connections came through each door.
    pub fn by_door(&self) -> [(&'static str, usize); 2] {
        let over_http = |conn: &&Connection<_>| matches!(conn.conversation, Conversation::Web(_));
        let http = self.table.values().filter(over_http).count();
        [("native", self.table.len() - http), ("http", http)]
    }

    /// What fills up, and how far, as parts of one.
    pub fn fullness(&self) -> [(&'static str, f64); 3] {
        [
            ("connections", self.census.fullness()),
            ("client_input_bytes", self.input as f64 / limits::CLIENTS_INPUT_BYTES_MAX as f64),
            ("client_output_bytes", self.output as f64 / limits::CLIENTS_OUTPUT_BYTES_MAX as f64),
        ]
    }

    /// Looks after those who follow rooms over HTTP.
    pub fn pulse(&mut self, now: Now) {
        let followers = self.table.iter().filter(|(_, conn)| matches!(conn.conversation, Conversation::Web(_)));
        for id in followers.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.tell(id, |conn| conn.pulse(now));
        }
    }

    /// Closes proxied connections that a ban has come to cover.
    pub(super) fn close_banned(&mut self, node: &Node, context: &mut Context<'_>) {
        for id in self.proxied.banned(node) {
            self.end(id, KEPT_OUT.to_string(), context);
        }
    }

    /// Applies new settings to all HTTP connections, and closes the streams that lose their access.
    pub(super) fn reconfigure_http(&mut self, access: &Arc<web::Access>, auth: Auth, context: &mut Context<'_>) {
        for id in self.table.keys().copied().collect::<Vec<_>>() {
            if let Some(Conversation::Web(http)) = self.table.get_mut(&id).map(|conn| &mut conn.conversation)
                && let Err(reason) = http.reconfigure(Arc::clone(access), auth)
            {
                self.end(id, reason.to_string(), context);
            }
        }
    }

    /// A client's subscriptions may have something.
    pub fn deliver(&mut self, id: ConnId) {
        if let Some(conn) = self.table.get_mut(&id) {
            conn.delivering = true;
            if conn.can_send() {
                self.unsent.push(id);
            }
        }
    }

    /// Closes a connection once its answers are sent.
    pub fn closing(&mut self, id: ConnId, context: &mut Context<'_>) {
        if let Some(conn) = self.table.get_mut(&id)
            && matches!(conn.state, State::New | State::Open)
        {
            conn.state = State::Closing;
            self.input -= conn.input.len();
            conn.input = super::buffer::Buffer::default();
            context.timers.cancel(Alarm::Hello(id));
            context.timers.set(Alarm::Linger(id), context.now.tick.after(limits::LINGER_TIMEOUT));
            self.unsent.push(id);
            self.unread.push(id);
        }
    }

    /// A client has not said in time what it must.
    pub fn hello_timeout(&mut self, id: ConnId, context: &mut Context<'_>) {
        let Some(conn) = self.table.get_mut(&id) else { return };
        conn.is_timed = false;
        match conn.conversation.late() {
            Late::Busy => {}
            Late::Wait => time(id, conn, context),
            Late::End(Some(text)) => self.end(id, text, context),
            Late::End(None) => self.closing(id, context),
        }
    }

    /// Sends what waits: to each client its answers, and then a slice of the rooms that it follows. `budget` is what may still be
    /// sent in this turn; those for whom nothing is left of it are the first in the next.
    pub fn flush(&mut self, node: &mut Node, budget: &mut SendBudget, context: &mut Context<'_>) {
        for _ in 0..self.unsent.len() {
            if budget.bytes == 0 || budget.connections == 0 {
                break;
            }
            budget.connections -= 1;
            let Some(id) = self.unsent.pop() else { break };
            let Some(conn) = self.table.get_mut(&id) else { continue };
            self.output -= conn.waiting();
            if let Some(words) = conn.last_words.take() {
                conn.answer(&words);
            }
            let sent = conn.send(id, node, &mut budget.bytes);
            self.output += conn.waiting();
            match sent {
                Sent::Broken => {
                    self.gone(id, node, context);
                    continue;
                }
                Sent::More => self.unsent.push(id),
                Sent::All if conn.state == State::Closing || conn.conversation.is_over() => {
                    // Our end is announced, and the socket lives on for a moment: to close it with bytes unread would make the
                    // system throw away what was said last.
                    conn.state = State::Lingering;
                    conn.stream.finish();
                    let _ = conn.stream.socket().shutdown(Shutdown::Write);
                    context.timers.set(Alarm::Linger(id), context.now.tick.after(limits::LINGER_TIMEOUT));
                }
                // The next request may come.
                Sent::All if !conn.is_timed => time(id, conn, context),
                Sent::All | Sent::Blocked => {}
            }
            if conn.choked && !conn.is_full(Allowance::of(self.output).output) {
                conn.choked = false;
                self.unread.push(id);
            }
        }
    }

    /// Takes a connection away, and tells the node.
    pub fn gone(&mut self, id: ConnId, node: &mut Node, context: &mut Context<'_>) {
        let Some(mut conn) = self.table.remove(&id) else { return };
        self.output -= conn.waiting();
        self.input -= conn.input.len();
        let _ = context.registry.deregister(conn.stream.socket());
        context.timers.cancel(Alarm::Hello(id));
        context.timers.cancel(Alarm::Linger(id));
        self.census.leave(conn.address);
        self.proxied.leave(id);
        if conn.state != State::New {
            node.step(context.now, Input::ClientGone(id));
        }
    }
}

/// Has a timer run for what a client must say, if there is anything.
fn time(id: ConnId, conn: &mut Connection<TcpStream>, context: &mut Context<'_>) {
    let patience = conn.conversation.patience();
    if let Some(patience) = patience {
        context.timers.set(Alarm::Hello(id), context.now.tick.after(patience));
    } else if conn.is_timed {
        context.timers.cancel(Alarm::Hello(id));
    }
    conn.is_timed = patience.is_some();
}

#[cfg(test)]
mod tests;
