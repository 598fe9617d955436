//! The event loop. The order within an iteration is part of the server's guarantees: evidence that peers are alive is
//! read before any is suspected, peers are served before clients, and all of the node's effects are collected before
//! anything is sent.

use std::io::ErrorKind;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Receiver;
use mio::net::TcpStream;
use mio::{Events, Poll, Token};

use super::clients::{Clients, Errand, SendBudget};
use super::clock::Clock;
use super::complaints::Complaints;
use super::datagrams::{Datagrams, Heard};
use super::disk::{LogWorkers, Told};
use super::hashing::Hashing;
use super::listener::{Accepted, Listeners};
use super::logging::Logging;
use super::peers::Peers;
use super::resolve::Found;
use super::secrets::{Renewed, Secrets};
use super::signals::{Signals, Wish};
use super::timers::Timers;
use super::turns::Turns;
use super::{Alarm, Context, Door, Failure, Ids};
use crate::agent::resident::AgentWish;
use crate::agent::residents::Residents;
use crate::doors::{Conversation, native, web};
use crate::figures::{Page, seconds};
use crate::limits;
use crate::log::data_directory::DataDir;
use crate::machine;
use crate::node::{Effect, Input, Node};
use crate::talk::{Answer, Auth};
use crate::types::{AppendId, ConnId, Level, Now, Origin, ServerId, Tick, Usage};
use crate::wire::auth::key_id;

/// The native client listener. Connection tokens start after these fixed ones.
pub const CLIENT_DOOR: Token = Token(0);
/// The peer listener.
pub const PEER_DOOR: Token = Token(1);
/// The heartbeat socket.
pub const DATAGRAMS: Token = Token(2);
/// The waker used by worker threads.
pub const WAKER: Token = Token(3);
/// The signal source.
pub const SIGNALS: Token = Token(4);
/// The HTTP listener.
pub const WEB_DOOR: Token = Token(5);
/// The highest token reserved for fixed sources.
pub const LAST: Token = Token(15);

/// Size of the shared read buffer.
const SCRATCH_BYTES: usize = 256 * 1024;
/// Maximum number of drain-and-send rounds per iteration. Sending can produce new effects, such as a log read or a
/// disconnect. Any that remain are handled in the next iteration, which then does not block.
const SETTLE_ROUNDS: usize = 4;
/// How long to wait for the worker threads at shutdown.
const WORKERS_END: Duration = Duration::from_millis(700);

/// The progress of a graceful shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// No shutdown has been requested.
    Running,
    /// The node is transferring leadership.
    HandingOver,
    /// The node has stopped. Appends up to this one are being persisted and pending output is being sent.
    Flushing(AppendId),
    /// Like `Flushing`, but no longer waiting for blocked clients.
    Leaving(AppendId),
    /// The shutdown deadline has passed.
    Over,
}

/// Why the event loop exited without an error.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Ending {
    /// A shutdown was requested.
    Stopped,
    /// The data directory must be quarantined for the given reason, and the server restarted with an empty one.
    Renounced(String),
}

/// A running server.
pub struct Server {
    pub(super) poll: Poll,
    pub(super) clock: Clock,
    pub(super) now: Now,
    pub(super) timers: Timers<Alarm>,
    pub(super) ids: Ids,
    pub(super) node: Node,
    pub(super) disk: LogWorkers,
    pub(super) hashing: Hashing,
    pub(super) listeners: Listeners,
    pub(super) clients: Clients,
    pub(super) agents: Residents,
    /// The HTTP access settings.
    pub(super) access: Arc<web::Access>,
    pub(super) peers: Peers,
    pub(super) datagrams: Datagrams,
    pub(super) signals: Signals,
    pub(super) secrets: Secrets,
    pub(super) logging: Logging,
    pub(super) found: Option<Receiver<Found>>,
    pub(super) ports: Vec<(ServerId, u16, u16)>,
    /// Holds the data directory lock while the server runs.
    pub(super) _data: DataDir,
    pub(super) scratch: Vec<u8>,
    pub(super) turns: Turns,
    stage: Stage,
    /// The mode that HTTP connections were last given.
    http_auth: Auth,
    complaints: Complaints,
    /// Whether storage results may be left over for the next iteration.
    has_answers: bool,
    /// Why the data directory can no longer be trusted, once that is known.
    renounced: Option<String>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("now", &self.now).field("stage", &self.stage).finish_non_exhaustive()
    }
}

/// The components of a [`Server`], created by [`start`](super::start).
pub(super) struct Parts {
    pub(super) poll: Poll,
    pub(super) clock: Clock,
    pub(super) node: Node,
    pub(super) disk: LogWorkers,
    pub(super) hashing: Hashing,
    pub(super) listeners: Listeners,
    pub(super) clients: Clients,
    pub(super) agents: Residents,
    /// The HTTP access settings.
    pub(super) access: Arc<web::Access>,
    pub(super) peers: Peers,
    pub(super) datagrams: Datagrams,
    pub(super) signals: Signals,
    pub(super) secrets: Secrets,
    pub(super) logging: Logging,
    pub(super) found: Option<Receiver<Found>>,
    pub(super) ports: Vec<(ServerId, u16, u16)>,
    pub(super) data: DataDir,
}

/// Builds a [`Context`] from individual fields. A method would borrow the whole server.
macro_rules! context {
    ($server:ident) => {
        context!($server, $server.node.sender())
    };
    ($server:ident, $sender:expr) => {
        &mut Context {
            now: $server.now,
            sender: $sender,
            timers: &mut $server.timers,
            registry: $server.poll.registry(),
            ids: &mut $server.ids,
        }
    };
}

impl Server {
    pub(super) fn new(parts: Parts) -> Server {
        Server {
            now: parts.clock.now(),
            http_auth: parts.node.auth(),
            poll: parts.poll,
            clock: parts.clock,
            timers: Timers::default(),
            ids: Ids::after(LAST.0 as u64),
            node: parts.node,
            disk: parts.disk,
            hashing: parts.hashing,
            listeners: parts.listeners,
            clients: parts.clients,
            agents: parts.agents,
            access: parts.access,
            peers: parts.peers,
            datagrams: parts.datagrams,
            signals: parts.signals,
            secrets: parts.secrets,
            logging: parts.logging,
            found: parts.found,
            ports: parts.ports,
            _data: parts.data,
            scratch: vec![0; SCRATCH_BYTES],
            turns: Turns::new(),
            stage: Stage::Running,
            complaints: Complaints::default(),
            has_answers: false,
            renounced: None,
        }
    }

    /// Runs the event loop until shutdown or a fatal error.
    ///
    /// # Errors
    /// Returns the fatal error. The process must then exit without attempting further writes.
    pub fn run(mut self) -> Result<Ending, Failure> {
        let mut events = Events::with_capacity(limits::EVENTS_PER_TURN);
        self.peers.dial_all(context!(self));
        self.timers.set(Alarm::Pulse, self.now.tick.after(limits::PULSE));
        self.settle()?;
        while self.turn(&mut events)? {}
        let failed = self.disk.stop(WORKERS_END);
        match (failed, self.renounced) {
            (Some(what), _) => Err(Failure::of_disk(what)),
            (None, Some(why)) => Ok(Ending::Renounced(why)),
            (None, None) => Ok(Ending::Stopped),
        }
    }

    /// Runs one iteration. Returns false if the loop should exit.
    fn turn(&mut self, events: &mut Events) -> Result<bool, Failure> {
        let wake = self.wake_at();
        self.wait(events, wake)?;
        let more = self.take_signals();
        self.take_answers()?;
        self.hear();
        if self.is_late(wake) {
            self.catch_up(events)?;
        }
        while let Some(alarm) = self.timers.due(self.now.tick) {
            self.alarm(alarm);
        }
        if self.node.deadline().is_some_and(|deadline| deadline <= self.now.tick) {
            self.node.step(self.now, Input::Timer);
        }
        self.sync_http_auth();
        self.accept();
        if !self.disk.is_behind() {
            let sender = self.node.sender();
            self.clients.read(&mut self.node, &mut self.scratch, context!(self, sender));
        }
        self.settle()?;
        Ok(more && self.renounced.is_none() && !self.is_done())
    }

    /// Returns the latest time at which the next iteration must start.
    fn wake_at(&self) -> Option<Tick> {
        [self.timers.next(), self.node.deadline(), self.agents.deadline()].into_iter().flatten().min()
    }

    fn is_busy(&self) -> bool {
        self.peers.is_busy()
            || self.has_answers
            || self.clients.has_unsent()
            || self.datagrams.ready
            || self.listeners.is_waiting()
            || (!self.disk.is_behind() && self.clients.has_unread(&self.node))
    }

    /// Waits for readiness events or until `wake`. The poll timeout is rounded up, so the deadline has passed when the
    /// wait times out.
    fn wait(&mut self, events: &mut Events, wake: Option<Tick>) -> Result<(), Failure> {
        let now = self.clock.now().tick;
        self.turns.note(self.now.tick, now);
        let timeout = if self.is_busy() {
            Some(Duration::ZERO)
        } else {
            wake.map(|wake| Duration::from_micros(wake.since(now).0))
        };
        self.look(events, timeout)
    }

    fn look(&mut self, events: &mut Events, timeout: Option<Duration>) -> Result<(), Failure> {
        match self.poll.poll(events, timeout) {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(Failure::Failed(format!("cannot poll sockets: {error}"))),
        }
        self.now = self.clock.now();
        for event in events.iter() {
            match event.token() {
                CLIENT_DOOR => self.listeners.get(Door::Client).map_or((), |door| door.ready = true),
                WEB_DOOR => self.listeners.get(Door::Web).map_or((), |door| door.ready = true),
                PEER_DOOR => self.listeners.peer.ready = true,
                DATAGRAMS => self.datagrams.ready = true,
                SIGNALS => self.signals.set_ready(),
                // Worker results are checked in every iteration anyway.
                WAKER => {}
                Token(id) => {
                    let id = ConnId(id as u64);
                    // Errors and EOF are detected by reading.
                    let readable = event.is_readable() || event.is_read_closed() || event.is_error();
                    let writable = event.is_writable() || event.is_error();
                    if !self.clients.ready(id, readable, writable) {
                        self.peers.ready(id, readable, writable);
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns whether this iteration started well after its deadline, because the previous one was slow or the process
    /// was suspended.
    fn is_late(&self, wake: Option<Tick>) -> bool {
        wake.is_some_and(|wake| self.now.tick.since(wake) > limits::LATE_WAKE)
    }

    /// Reads what peers sent while this process was stalled, before any of them is suspected.
    fn catch_up(&mut self, events: &mut Events) -> Result<(), Failure> {
        for _ in 0..limits::CATCH_UP_ROUNDS {
            self.look(events, Some(Duration::ZERO))?;
            self.take_answers()?;
            if events.is_empty() && !self.peers.is_busy() && !self.datagrams.ready {
                return Ok(());
            }
            self.hear();
        }
        Ok(())
    }

    /// Reads datagrams and peer links and passes the results to the node.
    fn hear(&mut self) {
        for heard in self.datagrams.read(&self.node.sender(), self.now.tick) {
            let server = match heard {
                Heard::Datagram(server, directory, datagram) => {
                    self.node.step(self.now, Input::Datagram(server, directory, datagram));
                    server
                }
                Heard::Unknown(server) => server,
            };
            self.peers.seen(server, context!(self));
        }
        self.peers.read(&mut self.scratch, context!(self));
        self.tell_peers_news();
    }

    fn tell_peers_news(&mut self) -> bool {
        let mut news = false;
        while let Some(input) = self.peers.take_input() {
            news = true;
            if let Input::LinkUp { server, directory, boot, .. } = input {
                self.datagrams.introduce(server, directory, boot);
            }
            self.node.step(self.now, input);
        }
        news
    }

    /// Accepts a bounded number of pending connections from each listener.
    fn accept(&mut self) {
        for (door, budget) in [
            (Door::Peer, limits::PEER_ACCEPTS_PER_TURN),
            (Door::Client, limits::ACCEPTS_PER_TURN),
            (Door::Web, limits::ACCEPTS_PER_TURN),
        ] {
            for _ in 0..budget {
                let Some(listener) = self.listeners.get(door).filter(|listener| listener.is_waiting()) else {
                    break;
                };
                match listener.accept() {
                    Accepted::None => break,
                    Accepted::One(stream, address) => {
                        let from = (address, origin(&stream, address.ip()));
                        match door {
                            Door::Peer => self.peers.accept(stream, address, context!(self)),
                            Door::Client => {
                                let native = Conversation::Native(native::Conversation::default());
                                let sender = self.node.sender();
                                self.clients.accept(stream, from, native, &self.node, context!(self, sender));
                            }
                            Door::Web => {
                                let access = Arc::clone(&self.access);
                                let web = web::Conversation::new(access, (address.ip(), from.1), self.node.auth());
                                let (web, sender) = (Conversation::Web(web.into()), self.node.sender());
                                self.clients.accept(stream, from, web, &self.node, context!(self, sender));
                            }
                        }
                    }
                    Accepted::Exhausted(error) => {
                        listener.resting = true;
                        self.complaints
                            .warn(self.now.tick, &format!("temporarily unable to accept connections: {error}"));
                        self.timers.set(Alarm::Accept(door), self.now.tick.after(limits::ACCEPT_REST));
                    }
                }
            }
        }
    }

    /// Passes a change of the effective `auth` on to the HTTP connections.
    fn sync_http_auth(&mut self) {
        if self.http_auth != self.node.auth() {
            self.reconfigure_http();
        }
    }

    fn reconfigure_http(&mut self) {
        self.http_auth = self.node.auth();
        self.clients.reconfigure_http(&self.access, self.http_auth, context!(self));
    }

    fn take_answers(&mut self) -> Result<(), Failure> {
        // Bound the read results: clients that are catching up can produce them endlessly and would starve the others.
        let mut reads = 0;
        while reads < limits::ANSWERS_MAX
            && let Some(answer) = self.disk.answer(self.now.tick)
        {
            reads += usize::from(matches!(answer, Told::Read(_)));
            match answer {
                Told::Persisted(id) => self.node.step(self.now, Input::Persisted(id)),
                Told::Read(answer) => self.node.step(self.now, Input::Read(answer)),
                Told::Kept(kept) => self.node.step(self.now, Input::Kept(kept)),
                // Nothing written since the last successful sync can be trusted. The next start recovers from disk.
                Told::Failed { what } => return Err(Failure::of_disk(what)),
            }
        }
        self.has_answers = reads == limits::ANSWERS_MAX;
        while let Some((ticket, hashed)) = self.hashing.take() {
            self.node.step(self.now, Input::Hashed(ticket, hashed));
        }
        while let Some(renewed) = self.secrets.take() {
            self.renew(renewed);
        }
        while let Some((server, addresses)) = self.found.as_ref().and_then(|found| found.try_recv().ok()) {
            self.located(server, &addresses);
        }
        Ok(())
    }

    /// Applies reloaded secrets and tokens. Peer links stay up, but streams that depend on a removed token are closed.
    fn renew(&mut self, Renewed { secrets, tokens }: Renewed) {
        log::info!("reloaded {} cluster secret(s) and {} token(s)", secrets.len(), tokens.len());
        self.access = Arc::new(web::Access { tokens: web::Tokens(tokens), ..(*self.access).clone() });
        self.reconfigure_http();
        self.datagrams.renew(secrets.clone());
        self.peers.renew(secrets.clone());
        self.node.step(self.now, Input::Secrets(secrets));
    }

    fn located(&mut self, server: ServerId, addresses: &[std::net::SocketAddr]) {
        let Some(&(_, peer_port, heartbeat_port)) = self.ports.iter().find(|(id, ..)| *id == server) else {
            return;
        };
        let with = |port| -> Vec<std::net::SocketAddr> {
            let ips = addresses.iter().map(std::net::SocketAddr::ip);
            ips.map(|ip| (ip, port).into()).collect()
        };
        if let Some(address) = addresses.first() {
            log::info!("resolved the host of {server} to {}", address.ip());
        }
        self.datagrams.locate(server, &with(heartbeat_port));
        self.peers.locate(server, with(peer_port));
        self.peers.dial(server, context!(self));
    }

    fn alarm(&mut self, alarm: Alarm) {
        match alarm {
            Alarm::Hello(id) => self.clients.hello_timeout(id, context!(self)),
            Alarm::Linger(id) => {
                let sender = self.node.sender();
                self.clients.gone(id, &mut self.node, context!(self, sender));
            }
            Alarm::Shake(id) => self.peers.shake_timeout(id, context!(self)),
            Alarm::Silence(id) => self.peers.check_silence(id, context!(self)),
            Alarm::Dial(server) => self.peers.dial(server, context!(self)),
            Alarm::Pace => self.clients.go_on(),
            Alarm::Pulse => {
                self.clients.pulse(self.now);
                self.clients.close_banned(&self.node, context!(self));
                self.timers.set(Alarm::Pulse, self.now.tick.after(limits::PULSE));
            }
            Alarm::Accept(door) => self.listeners.get(door).map_or((), |door| door.resting = false),
            Alarm::Leave => {
                if let Stage::Flushing(last) = self.stage {
                    self.stage = Stage::Leaving(last);
                }
            }
            Alarm::Stop => {
                log::warn!("graceful shutdown timed out; exiting with work pending");
                self.stage = Stage::Over;
            }
        }
    }

    /// Carries out the node's effects and sends output until both are idle, for at most [`SETTLE_ROUNDS`] rounds.
    fn settle(&mut self) -> Result<(), Failure> {
        let mut budget = SendBudget::default();
        for _ in 0..SETTLE_ROUNDS {
            let mut quiet = true;
            while let Some(effect) = self.node.poll() {
                quiet = false;
                self.carry_out(effect)?;
            }
            self.sync_http_auth();
            self.disk.push();
            self.peers.flush(context!(self));
            let sender = self.node.sender();
            self.clients.flush(&mut self.node, &mut budget, context!(self, sender));
            quiet &= !self.tell_peers_news() && !self.run_errands();
            if quiet {
                break;
            }
        }
        Ok(())
    }

    /// Handles the clients' local requests and the proxy sessions' output. Returns whether the proxy sessions had any.
    fn run_errands(&mut self) -> bool {
        let now = self.now.tick;
        for (asker, errand) in std::mem::take(&mut self.clients.errands) {
            match errand {
                Errand::Post(posting) => {
                    self.agents.forget_rooms_before(self.node.rooms_changed());
                    let key = self.node.state().accounts().key(&key_id(&posting.key.0));
                    self.agents.post_as(now, asker, *posting, key.map(|key| key.account));
                }
                Errand::Figures => {
                    let figures = self.figures();
                    self.clients.show(asker, &figures);
                }
            }
        }
        self.agents.timer(now);
        let mut worked = false;
        while let Some((which, wish)) = self.agents.poll() {
            worked = true;
            match wish {
                AgentWish::Connect(origin) => {
                    let conn = self.ids.fresh();
                    self.agents.connected(now, which, conn);
                    self.node.step(self.now, Input::AgentCame(conn, origin));
                }
                AgentWish::Ask(conn, ask) => self.node.step(self.now, Input::Client(conn, ask)),
                AgentWish::Disconnect(conn) => self.node.step(self.now, Input::ClientGone(conn)),
                AgentWish::Tell(asker, answer) => self.clients.reply(asker, &answer),
            }
        }
        worked
    }

    /// Renders the Prometheus metrics of the node, the event loop and the process.
    fn figures(&self) -> String {
        let mut page = Page::default();
        self.node.figures(&mut page);
        self.disk.figures(&mut page);
        self.turns.figures(&mut page);
        let help = "Number of open client connections.";
        page.each("gauge", "syncnet_connections", help, "door", self.clients.by_door());
        let help = "Utilization of each bounded table and queue, from 0 to 1.";
        page.each("gauge", "syncnet_used_ratio", help, "of", self.node.fullness().chain(self.clients.fullness()));
        let version = [(env!("CARGO_PKG_VERSION"), 1)];
        page.each("gauge", "syncnet_build_info", "Version of the running server.", "version", version);
        let (usage, started_ms) =
            (machine::usage(), self.now.wall_ms.saturating_sub(self.now.tick.since(Tick(0)).as_ms()));
        let cpu = seconds(usage.user_us + usage.system_us);
        page.counter("process_cpu_seconds_total", "Total user and system CPU time in seconds.", cpu);
        page.gauge("process_resident_memory_bytes", "Resident memory size in bytes.", usage.resident_bytes);
        page.gauge(
            "process_start_time_seconds",
            "Start time of the process in seconds since the Unix epoch.",
            started_ms / 1000,
        );
        page.into_text()
    }

    fn carry_out(&mut self, effect: Effect) -> Result<(), Failure> {
        match effect {
            Effect::Append(append) => self.disk.append(append, self.now.tick),
            Effect::Index(items) => self.disk.index(items),
            Effect::Read(request) => self.disk.read(request),
            Effect::Peer(server, message) => self.peers.send(server, &message, context!(self)),
            Effect::Datagram(datagram) => self.datagrams.send(datagram, self.node.sender(), self.now.tick),
            Effect::Reply(conn, answer) => {
                if let Some(answer) = self.agents.hear(self.now.tick, conn, answer) {
                    self.clients.reply(conn, &answer);
                }
            }
            Effect::Usage(conn, id) => {
                let (turn_most_us, turn_longest_us) = self.turns.lengths();
                let usage = Usage { turn_most_us, turn_longest_us, ..machine::usage() };
                self.clients.reply(conn, &Answer::Usage { id, usage });
            }
            Effect::Deliver(conns) => conns.into_iter().for_each(|conn| self.clients.deliver(conn)),
            Effect::Close(conn) => self.clients.closing(conn, context!(self)),
            Effect::Event(event) => {
                let level = match event.level {
                    Level::Error => log::Level::Error,
                    Level::Warn => log::Level::Warn,
                    Level::Info => log::Level::Info,
                    Level::Debug => log::Level::Debug,
                };
                log::log!(level, "{}", event.text);
            }
            Effect::Stopped => {
                log::debug!("node stopped; flushing pending output");
                // Wait only for the appends so far: the other servers keep running, so new ones keep arriving.
                self.stage = Stage::Flushing(self.disk.wanted());
                self.timers.set(Alarm::Leave, self.now.tick.after(limits::STOP_PATIENCE));
            }
            Effect::Seed(rooms) => self.disk.seed(rooms),
            Effect::Trim(index) => self.disk.trim(index),
            Effect::Keep(job) => self.disk.keep(job),
            Effect::Hash(ticket, job) => self.hashing.push(ticket, job),
            Effect::Renounce(why) => {
                log::error!("{why}");
                self.renounced.get_or_insert(why);
            }
            Effect::Misconfigured(text) => return Err(Failure::Misconfigured(text)),
        }
        Ok(())
    }

    /// Handles pending signals. Returns false to exit immediately.
    fn take_signals(&mut self) -> bool {
        for wish in self.signals.take() {
            match (wish, self.stage) {
                (Wish::Reopen, _) => {
                    self.logging.reopen();
                    log::info!("reopened the log file");
                    self.clients.certificates.look();
                    self.secrets.look();
                }
                (Wish::Stop, Stage::Running) => self.stop(),
                (Wish::Stop, _) => {
                    log::warn!("received a second stop signal; exiting immediately");
                    return false;
                }
            }
        }
        true
    }

    /// Starts a graceful shutdown: stops accepting clients, transfers leadership, then flushes appends and output.
    fn stop(&mut self) {
        log::info!("stopping");
        let _ = sd_notify::notify(&[sd_notify::NotifyState::Stopping]);
        // With the listeners closed, clients fail over to other servers immediately.
        self.listeners.close_to_clients();
        self.stage = Stage::HandingOver;
        self.timers.set(Alarm::Stop, self.now.tick.after(limits::STOP_TIMEOUT));
        self.node.step(self.now, Input::Stop);
    }

    /// Returns whether shutdown is complete: everything pending is persisted and sent, or the deadline has passed.
    fn is_done(&self) -> bool {
        match self.stage {
            Stage::Running | Stage::HandingOver => false,
            Stage::Flushing(last) => self.is_flushed(last, true),
            Stage::Leaving(last) => self.is_flushed(last, false),
            Stage::Over => true,
        }
    }

    fn is_flushed(&self, last: AppendId, waits: bool) -> bool {
        self.clients.is_flushed(waits) && self.peers.is_flushed() && self.disk.is_durable(last)
    }
}

/// Returns the origin of a client. A connection from the server's own address is local even if it is not loopback.
fn origin(stream: &TcpStream, from: IpAddr) -> Origin {
    match stream.local_addr() {
        Ok(own) if own.ip().to_canonical() == from.to_canonical() => Origin(0),
        _ => Origin::of(from),
    }
}
