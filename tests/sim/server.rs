//! A simulated server: a real node and log on a simulated disk, driven like the real poll loop. Each iteration reads
//! pending input, passes it to the node and executes the effects. Scheduled events replace the storage threads.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncnet::agent::residents::Residents;
use syncnet::chat::command::PasswordHash;
use syncnet::cluster::message::Entry;
use syncnet::keep::keeper::Keeper;
use syncnet::keep::open::OpenedData;
use syncnet::limits;
use syncnet::log::reader::LogReader;
use syncnet::log::reader::queue::{ReaderJob, ReaderQueue};
use syncnet::log::recovery::{LogOptions, OpenError};
use syncnet::log::writer::Log;
use syncnet::log::{Append, ReadAnswer, ReadRequest, Recovered};
use syncnet::node::{Effect, HashJob, Hashed, Input, Node, Setup};
use syncnet::rng::Rng;
use syncnet::talk::{Answer, Hidden};
use syncnet::types::{AppendId, Boot, ConnId, DirectoryId, GroupId, Level, LogIndex, Lsn, Now, ServerId, Span, Tick};
use syncnet::wire::command::decode_act;
use syncnet::wire::datagram::{Sealed, seal};

use super::ambushes::Ambush;
use super::clock::Clock;
use super::disk::ServerDisk;
use super::held::Held;
use super::net::Bits;
use super::plan::server_id;
use super::threads::DiskStep;
use super::world::{Happening, World};

/// The duration of one full scrub of a disk.
pub const SCRUB_WITHIN: Span = Span::from_ms(5_000);
/// The maximum number of iterations per 100 ms of virtual time. More indicates a busy loop.
const TURNS_MAX: u32 = 20_000;

/// Input waiting in a server's sockets.
#[derive(Clone, Debug)]
pub enum Arrival {
    Bits { from: usize, epoch: u64, bits: Bits },
    Datagram { from: usize, bytes: Vec<u8> },
    Stream { conn: u64, bytes: Option<Vec<u8>> },
    Input(Input),
}

/// A machine, its data directory and, if running, its process.
pub struct Server {
    pub at: usize,
    pub id: ServerId,
    pub disk: ServerDisk,
    pub directory: DirectoryId,
    /// The first entry in its log.
    pub first_kept: LogIndex,
    /// Whether the data directory replaced an earlier one.
    pub replaced: bool,
    pub(super) boot: Boot,
    /// Overrides the plan's configuration.
    pub config: Option<Arc<syncnet::config::Config>>,
    /// Incremented on every process start and exit. Events for an earlier incarnation are ignored.
    pub life: u64,
    pub process: Option<Box<Process>>,
    /// Whether the machine is up. Without a process, it responds with resets.
    pub powered: bool,
    pub paused: bool,
    pub frozen: Vec<Happening>,
    pub inbox: VecDeque<Arrival>,
    pub(super) rng: Rng,
    pub clock: Clock,
    turn_at: Option<Tick>,
    /// The times of all scheduled iterations, including superseded ones.
    turns_planned: Vec<Tick>,
    turns: (Tick, u32),
    pub disk_factor: u64,
    pub disk_hangs_until: Tick,
    /// The result of the last recovery.
    pub hard: Option<Recovered>,
    /// The end of the log when it was last opened, as stored in the identity file.
    pub reached: Lsn,
    /// Whether the process was asked to stop.
    pub stopping: bool,
    /// Whether its disk has corruption that is not repaired yet.
    pub damaged: bool,
    /// When the corruption was injected.
    pub damaged_at: Tick,
    /// The index of the outstanding final checkpoint and, if it failed, the reason.
    pub unmade: Option<(LogIndex, Option<String>)>,
    /// The expected contents of its log.
    pub held: Held,
    /// The trigger armed on its log writer.
    pub ambush: Option<Ambush>,
    /// The applied position at the start of the latest iteration.
    pub applied_before_turn: LogIndex,
}

/// A running process.
pub struct Process {
    pub node: Node,
    pub(super) log: Log<ServerDisk>,
    pub(super) reader: LogReader<ServerDisk>,
    pub(super) appends: VecDeque<Append>,
    pub(super) writing: bool,
    pub(super) writes: u64,
    pub(super) persisted: AppendId,
    pub(super) jobs: ReaderQueue,
    pub(super) reading: bool,
    pub(super) keeper: Keeper<ServerDisk>,
    /// The time of the maintenance worker's next step.
    pub(super) keep_at: Option<Tick>,
    datagrams: u64,
    /// The proxy sessions for HTTP clients.
    pub agents: Residents,
    /// Connections whose subscriptions may have events to send.
    pub ready: BTreeSet<u64>,
}

impl Server {
    pub fn new(at: usize, rng: &mut Rng) -> Server {
        Server {
            at,
            id: server_id(at),
            disk: ServerDisk::default(),
            directory: DirectoryId(rng.draw() | 1),
            first_kept: LogIndex(1),
            replaced: false,
            boot: Boot(0),
            config: None,
            life: 0,
            process: None,
            powered: true,
            paused: false,
            frozen: Vec::new(),
            inbox: VecDeque::new(),
            rng: rng.child(),
            clock: Clock::new(),
            turn_at: None,
            turns_planned: Vec::new(),
            turns: (Tick(0), 0),
            disk_factor: 1,
            disk_hangs_until: Tick(0),
            hard: None,
            reached: Lsn(0),
            stopping: false,
            damaged: false,
            damaged_at: Tick(0),
            unmade: None,
            held: Held::default(),
            ambush: None,
            applied_before_turn: LogIndex(0),
        }
    }

    pub fn node(&self) -> Option<&Node> {
        self.process.as_ref().map(|process| &process.node)
    }

    pub fn is_running(&self) -> bool {
        self.process.is_some() && !self.paused
    }

    fn now(&self, world: Tick) -> Now {
        self.clock.now(world)
    }
}

/// Opens a data directory's log as a starting server does.
pub fn open_log(world: &World, at: usize, disk: ServerDisk) -> Result<OpenedData<ServerDisk>, OpenError> {
    let options = LogOptions {
        segment_size: world.plan.config.log.segment_size,
        groups: vec![GroupId::ROOT],
        reached: world.servers[at].reached,
        checkpoint: None,
    };
    OpenedData::open(disk, world.servers[at].directory, options)
}

/// Reads a bounded number of entries from a server's disk.
pub fn read_entries(reader: &mut LogReader<ServerDisk>, from: LogIndex, to: LogIndex) -> Result<Vec<Entry>, String> {
    let (group, bytes_max) = (GroupId::ROOT, 1 << 20);
    match reader.read(&ReadRequest::Entries { token: 0, group, from, to, bytes_max }) {
        Ok(ReadAnswer::Entries { entries, .. }) => Ok(entries),
        // The server will fetch them from a peer.
        Ok(ReadAnswer::Damaged { .. }) => Ok(Vec::new()),
        other => Err(format!("cannot read entries {from} to {to}: {other:?}")),
    }
}

impl World {
    // --- The process lifecycle ------------------------------------------------------------------

    /// Starts the server's process unless it is already running.
    pub fn start(&mut self, at: usize) {
        if self.servers[at].process.is_some() {
            return;
        }
        self.check_syncs(at, false, false);
        let mut opened = match open_log(self, at, self.servers[at].disk.clone()) {
            Ok(opened) => opened,
            Err(OpenError::Io { .. }) => {
                self.check_syncs(at, false, true);
                // The disk failed again. A supervisor restarts the server.
                self.counts.one("failed disks");
                return self.later(Span::from_ms(300), Happening::Start { server: at });
            }
            Err(error @ OpenError::Untrusted { .. }) if self.servers.len() > 1 => {
                let why = error.to_string();
                self.set_aside(at, &why);
                match open_log(self, at, self.servers[at].disk.clone()) {
                    Ok(opened) => opened,
                    Err(error) => {
                        return self.fail(format!("{} cannot start with a new data directory: {error}", server_id(at)));
                    }
                }
            }
            Err(error) => return self.fail(format!("{} cannot start: {error}", server_id(at))),
        };
        if opened.report.cut_bytes > 0 {
            self.counts.one("torn ends cut off");
            self.counts.add("bytes cut off", opened.report.cut_bytes);
        }
        self.counts.highest("most segments of a log", opened.report.segments as u64);
        if opened.report.rewritten_bytes > 0 {
            self.counts.one("ends written anew");
        }
        self.check_syncs(at, true, true);
        self.check_opened(at, &mut opened);
        let recovered = opened.recovered;
        if !recovered.holes.is_empty() {
            self.counts.add("holes found at a start", recovered.holes.len() as u64);
        }
        let result = self.oracle.restarted(at, &recovered);
        self.check(result);
        let config = Arc::clone(self.servers[at].config.as_ref().unwrap_or(&self.plan.config));
        let config = self.authorization.as_ref().map(|it| it.config(at, &config)).unwrap_or(config);
        self.quorums.started(at, self.servers[at].directory, &recovered);
        let server = &mut self.servers[at];
        server.reached = opened.log.end();
        server.life += 1;
        server.boot = server.boot.next();
        server.powered = true;
        server.stopping = false;
        server.clock.start_at(server.rng.below(1 << 40), self.now);
        server.hard = Some(recovered.clone());
        server.inbox.clear();
        let setup = Setup {
            config,
            me: server.id,
            directory: server.directory,
            boot: server.boot,
            recovered,
            state: opened.state,
            replaced: server.replaced,
            seed: server.rng.draw(),
        };
        let node = match Node::new(setup, server.now(self.now)) {
            Ok(node) => node,
            Err(text) => return self.fail(format!("{} cannot start: {text}", server_id(at))),
        };
        let mut own = [at as u8; 16];
        own[8..].copy_from_slice(&server.life.to_le_bytes());
        let mut keeper = opened.keeper;
        keeper.scrub_within(SCRUB_WITHIN);
        server.process = Some(Box::new(Process {
            node,
            log: opened.log,
            reader: opened.reader,
            appends: VecDeque::new(),
            writing: false,
            writes: 0,
            persisted: AppendId(0),
            jobs: ReaderQueue::default(),
            reading: false,
            keeper,
            keep_at: None,
            datagrams: 0,
            agents: Residents::new(own, server.life),
            ready: BTreeSet::new(),
        }));
        let life = server.life;
        self.counts.one("starts");
        self.say(|| format!("{} starts, incarnation {life}", server_id(at)));
        self.net_started(at);
        let step = DiskStep::Prewrite;
        self.later(Span::from_ms(5), Happening::Disk { server: at, life, step });
        self.keep_at(at, self.now.after(Span::from_ms(5)));
        self.wake_server(at);
    }

    /// Ends the process and discards its memory. Its peers and clients are notified only if the machine stays up.
    pub fn end_process(&mut self, at: usize, machine_goes_on: bool) {
        let server = &mut self.servers[at];
        if server.process.take().is_none() {
            return;
        }
        server.life += 1;
        server.paused = false;
        server.frozen.clear();
        server.inbox.clear();
        server.turn_at = None;
        server.turns_planned.clear();
        self.net_ended(at, machine_goes_on);
        self.streams_ended(at, machine_goes_on);
    }

    /// Quarantines the data directory and gives the server a new, empty one.
    pub fn set_aside(&mut self, at: usize, why: &str) {
        self.counts.one("directories set aside");
        self.say(|| format!("{} quarantines its data directory: {why}", server_id(at)));
        self.oracle.begins_anew(at);
        self.holds_nothing(at);
        let server = &mut self.servers[at];
        server.disk.renew();
        server.directory = DirectoryId(server.rng.draw() | 1);
        server.boot = Boot(0);
        server.reached = Lsn(0);
        server.replaced = true;
    }

    /// Restarts the server with a new data directory after the node has declared its own untrustworthy.
    fn renounce(&mut self, at: usize, why: &str) {
        self.counts.one("directories renounced");
        self.end_process(at, true);
        self.set_aside(at, why);
        self.later(Span::from_ms(200), Happening::Start { server: at });
    }

    /// Kills the process. Its writes remain in the page cache.
    pub fn kill(&mut self, at: usize) {
        if let Some(process) = &mut self.servers[at].process {
            self.counts.one("kills");
            // Killed in the middle of a write.
            if process.writing && self.rng.chance(50) {
                let _ = process.log.flush();
            }
            self.say(|| format!("{} is killed", server_id(at)));
            self.end_process(at, true);
        }
        self.servers[at].disk.disk.kill();
    }

    /// Cuts the machine's power.
    pub fn power_cut(&mut self, at: usize) {
        self.counts.one("power cuts");
        if let Some(process) = &mut self.servers[at].process
            && process.writing
            && self.rng.chance(50)
        {
            let _ = process.log.flush();
        }
        self.say(|| format!("{} loses power", server_id(at)));
        self.end_process(at, false);
        self.servers[at].powered = false;
        let mut rng = self.rng.child();
        self.servers[at].disk.disk.power_cut(&mut rng);
        self.servers[at].held.lossy = true;
        self.restore_backup(at);
    }

    pub fn pause(&mut self, at: usize) {
        if self.servers[at].process.is_some() && !self.servers[at].paused {
            self.say(|| format!("{} is stopped (SIGSTOP)", server_id(at)));
            self.servers[at].paused = true;
        }
    }

    pub fn resume(&mut self, at: usize) {
        if !self.servers[at].paused {
            return;
        }
        self.say(|| format!("{} resumes (SIGCONT)", server_id(at)));
        self.servers[at].paused = false;
        self.wake_server(at);
        for happening in std::mem::take(&mut self.servers[at].frozen) {
            // Let the server read its sockets before it checks idle timeouts.
            let late = matches!(happening, Happening::Silence { .. });
            self.later(Span(if late { 1_000 } else { 0 }), happening);
        }
    }

    // --- Iterations -----------------------------------------------------------------------------

    /// Schedules an iteration of the server's poll loop.
    pub fn wake_server(&mut self, at: usize) {
        let busy = self.plan.turn.draw(&mut self.servers[at].rng);
        self.turn_at(at, self.now.after(busy));
    }

    fn turn_at(&mut self, at: usize, when: Tick) {
        let server = &mut self.servers[at];
        if server.process.is_none() || server.turn_at.is_some_and(|planned| planned <= when) {
            return;
        }
        server.turn_at = Some(when);
        // The early swarm scheduled duplicate iterations, and its seeds depend on that.
        if self.plan.faults_apart {
            if server.turns_planned.contains(&when) {
                return;
            }
            server.turns_planned.push(when);
        }
        let life = server.life;
        self.at(when, Happening::Turn { server: at, life });
    }

    pub fn turn(&mut self, at: usize, life: u64) {
        let server = &mut self.servers[at];
        if server.life == life {
            server.turns_planned.retain(|&planned| planned > self.now);
        }
        if server.life != life || server.turn_at.is_none_or(|planned| planned > self.now) {
            return;
        }
        server.turn_at = None;
        let (since, turns) = &mut server.turns;
        if self.now.since(*since) > Span::from_ms(100) {
            (*since, *turns) = (self.now, 0);
        }
        *turns += 1;
        if *turns > TURNS_MAX {
            return self.fail(format!("{} is in a busy loop: {TURNS_MAX} iterations in 100 ms", server_id(at)));
        }
        self.servers[at].applied_before_turn = self.applied(at);
        for _ in 0..self.servers[at].inbox.len() {
            let Some(arrival) = self.servers[at].inbox.pop_front() else {
                break;
            };
            for input in self.read_socket(at, arrival) {
                self.step(at, input);
            }
        }
        self.read_workload(at);
        let held_back = self.take_requests(at);
        let (now, due) = {
            let server = &self.servers[at];
            let now = server.now(self.now);
            let deadline = server.node().and_then(Node::deadline);
            (now, deadline.is_some_and(|deadline| deadline <= now.tick))
        };
        if due {
            self.step(at, Input::Timer);
        }
        self.drain(at);
        self.serve_agents(at);
        self.pump(at);
        self.drain(at);
        self.serve_agents(at);
        self.observe(at);
        let Some(process) = &self.servers[at].process else {
            return;
        };
        let deadline = [process.node.deadline(), process.agents.deadline()].into_iter().flatten().min();
        if let Some(deadline) = deadline {
            let soonest = self.now.after(self.plan.turn.draw(&mut self.rng));
            // Rounded up, like a poll timeout.
            let when =
                if deadline <= now.tick { soonest } else { self.servers[at].clock.world_time(deadline).max(soonest) };
            self.turn_at(at, when);
        }
        if held_back {
            self.turn_at(at, self.now.after(Span::from_ms(1)));
        }
    }

    pub fn step(&mut self, at: usize, input: Input) {
        let now = self.servers[at].now(self.now);
        self.trace_input(at, &input);
        let result = self.quorums.hears(at, &input);
        self.check(result);
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        process.node.step(now, input);
        if self.plan.drain_each {
            self.drain(at);
        }
    }

    /// Passes an encoded client operation to the node.
    pub fn take_act(&mut self, at: usize, conn: u64, bytes: &[u8]) {
        let now = self.servers[at].now(self.now);
        self.say(|| format!("{} < operation from {conn}: {:?}", server_id(at), decode_act(bytes)));
        let Some(process) = &mut self.servers[at].process else { return };
        match decode_act(bytes) {
            Ok(act) => process.node.act(now, ConnId(conn), act, bytes),
            Err(error) => {
                return self.fail(format!("cannot decode an operation that the protocol layer accepted: {error}"));
            }
        }
        if self.plan.drain_each {
            self.drain(at);
        }
    }

    pub fn drain(&mut self, at: usize) {
        while let Some(process) = &mut self.servers[at].process
            && let Some(effect) = process.node.poll()
        {
            self.effect(at, effect);
        }
    }

    fn trace_input(&self, at: usize, input: &Input) {
        self.say(|| {
            let mut text = format!("{input:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} < {text}", server_id(at))
        });
    }

    fn effect(&mut self, at: usize, effect: Effect) {
        self.say(|| {
            let mut text = format!("{effect:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} > {text}", server_id(at))
        });
        match effect {
            Effect::Append(append) => self.write(at, append),
            Effect::Index(items) => self.reader_job(at, ReaderJob::Index(items)),
            Effect::Read(request) => self.reader_job(at, ReaderJob::Read(request)),
            Effect::Peer(to, message) => {
                self.watch_votes(at, to, &message);
                let result = self.oracle.sends(at, to, &message);
                self.check(result);
                if let Some(process) = &self.servers[at].process {
                    let result = self.quorums.says(at, to, &message, process.node.cluster());
                    self.check(result);
                }
                if !self.loses(at, to, &message) {
                    self.send_to_peer(at, to, &message);
                }
            }
            Effect::Datagram(datagram) => {
                self.servers[at].held.says(&datagram);
                let Some(process) = &mut self.servers[at].process else {
                    return;
                };
                process.datagrams += 1;
                let sealed = Sealed { sender: process.node.sender(), sequence: process.datagrams, datagram };
                let bytes = seal(&sealed, self.plan.config.secrets.first());
                self.multicast(at, &bytes);
            }
            Effect::Reply(conn, response) => {
                let now = self.servers[at].now(self.now).tick;
                let Some(process) = &mut self.servers[at].process else { return };
                let Some(response) = process.agents.hear(now, conn, response) else { return };
                self.answer_workload(conn, &response);
                match &response {
                    Answer::Redirect { .. } => self.counts.one("redirects"),
                    Answer::Resend { .. } => self.counts.one("resends asked for"),
                    _ => {}
                }
                if let Some(conn) = self.conns.get_mut(&conn.0) {
                    conn.conversation.answer(&response, &mut conn.output);
                    let id = conn.id;
                    self.flush(id);
                }
            }
            Effect::Usage(..) => self.fail("unexpected request for system resource usage".to_string()),
            Effect::Deliver(conns) => {
                if let Some(process) = &mut self.servers[at].process {
                    process.ready.extend(conns.iter().map(|conn| conn.0));
                }
            }
            Effect::Close(conn) => {
                self.close_workload(conn);
                if let Some(conn) = self.conns.get_mut(&conn.0) {
                    conn.closing = true;
                    let id = conn.id;
                    self.flush(id);
                }
            }
            Effect::Event(event) => {
                self.say(|| format!("{} logs ({:?}): {}", server_id(at), event.level, event.text));
                // Errors are expected while a disk is corrupt, but servers must never disagree.
                let spoilt = self.servers.iter().any(|server| server.damaged);
                let odds = event.text.contains("differ") || event.text.contains("also claims");
                if event.level == Level::Error && (odds || !spoilt) {
                    self.fail(format!("{} logged an error: {}", server_id(at), event.text));
                }
                if self.keep_events {
                    self.events.push((self.now, at, event.text));
                }
            }
            Effect::Stopped => {
                // Its last effects may include acknowledgments.
                self.observe(at);
                if let Some(process) = &mut self.servers[at].process {
                    let _ = process.log.flush();
                    let _ = process.log.close();
                    self.counts.one("orderly stops");
                    self.say(|| format!("{} has stopped", server_id(at)));
                    self.end_process(at, true);
                }
            }
            Effect::Seed(rooms) => self.reader_job(at, ReaderJob::Seed(rooms)),
            Effect::Trim(index) => self.reader_job(at, ReaderJob::Trim(index)),
            Effect::Keep(job) => self.keep_job(at, job),
            Effect::Hash(job, work) => match self.authorization.as_mut().map(|it| it.hash_delay()) {
                Some(delay) => {
                    let life = self.servers[at].life;
                    self.later(delay, Happening::Hashed { server: at, life, job, result: hashed(work) });
                }
                None => self.step(at, Input::Hashed(job, hashed(work))),
            },
            Effect::Renounce(why) => self.renounce(at, &why),
            Effect::Misconfigured(text) => self.fail(format!("{}: misconfigured: {text}", server_id(at))),
        }
    }

    // --- Observing the servers - -------------------------------------------------------------------

    /// Returns the servers that consider themselves the leader.
    pub fn leaders(&self) -> Vec<usize> {
        let leads = |server: &&Server| {
            server.node().is_some_and(|node| node.cluster().role() == syncnet::cluster::ReplicaRole::Leader)
        };
        self.servers.iter().filter(leads).map(|server| server.at).collect()
    }

    /// Runs the invariant checks after an iteration.
    fn observe(&mut self, at: usize) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        let leads = process.node.cluster().role() == syncnet::cluster::ReplicaRole::Leader;
        let in_flight = leads && self.people.iter().any(|person| person.core.unacknowledged() > 0);
        let reader = &mut process.reader;
        let mut older = |from, to| read_entries(reader, from, to);
        let result = self.oracle.observe(at, &process.node, in_flight, &mut self.counts, &mut older);
        let counted = self.quorums.observe(at, process.node.cluster(), &mut self.counts);
        let authorized = self.check_authorization();
        self.check(authorized.and(result).and(counted));
    }

    /// Returns the server's applied index, or 0 if it is not running.
    pub fn applied(&self, at: usize) -> LogIndex {
        self.servers[at].node().map_or(LogIndex(0), |node| node.state().applied())
    }

    /// Returns true if the node would accept a request from this connection.
    pub fn accepts(&self, at: usize, conn: u64) -> bool {
        self.servers[at].node().is_some_and(|node| node.accepts_commands(ConnId(conn), limits::SESSION_RESULTS_MAX))
    }
}

/// A cheap stand-in for password hashing.
fn hashed(job: HashJob) -> Hashed {
    let is_right = job.check.is_none_or(|(password, wanted)| wanted == Some(password_hash(&password)));
    Hashed { is_right, made: job.make.as_ref().filter(|_| is_right).map(password_hash) }
}

pub fn password_hash(password: &Hidden) -> PasswordHash {
    PasswordHash(format!("hash of {}", password.0).into())
}
