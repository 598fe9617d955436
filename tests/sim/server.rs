//! A simulated server: a real node and log on a simulated disk, driven like the real poll loop. Each iteration reads
//! pending input, passes it to the node and executes the effects. Scheduled events replace the storage threads.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncnet::chat::command::PasswordHash;
use syncnet::client::core::proxy_pool::ProxyPool;
use syncnet::config::{Config, ServerConfig};
use syncnet::consensus::message::Entry;
use syncnet::limits;
use syncnet::model::{Request, Response, SecretString};
use syncnet::node::{Effect, HashJob, HashResult, Input, Node, Setup};
use syncnet::protocol::wire::command::decode_operation;
use syncnet::protocol::wire::datagram::{DatagramEnvelope, encode_datagram};
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::storage::files::FileJob;
use syncnet::storage::log::reader::LogReader;
use syncnet::storage::log::reader::queue::{ReaderJob, ReaderQueue};
use syncnet::storage::log::recovery::{LogOptions, OpenError};
use syncnet::storage::log::writer::Log;
use syncnet::storage::log::{Append, ReadRequest, ReadResponse, Recovered};
use syncnet::storage::maintenance::open::OpenedData;
use syncnet::storage::maintenance::worker::MaintenanceWorker;
use syncnet::types::{
    AppendId, Boot, ConnId, DirectoryId, GroupId, LogIndex, LogLevel, Lsn, Now, ServerId, Span, Tick,
};
use syncnet::util::rng::Rng;

use super::clock::Clock;
use super::disk::ServerDisk;
use super::durability::DurabilityModel;
use super::files::worker::FileWorker;
use super::membership::machines::JoinState;
use super::net::LinkData;
use super::plan::server_id;
use super::storage_workers::DiskStep;
use super::triggers::Trigger;
use super::world::{SimEvent, World};

/// The duration of one full scrub of a disk.
pub const SCRUB_PERIOD: Span = Span::from_ms(5_000);
/// The maximum number of iterations per 100 ms of virtual time. More indicates a busy loop.
const ITERATIONS_MAX: u32 = 20_000;

/// Input waiting in a server's sockets.
#[derive(Clone, Debug)]
pub enum Arrival {
    Bits { from: usize, epoch: u64, bits: LinkData },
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
    /// The index of the first entry that is still in the server's log.
    pub first_kept: LogIndex,
    /// Whether the data directory replaced an earlier one.
    pub replaced: bool,
    pub(super) boot: Boot,
    /// Its configuration file. `None` if the machine is out of service: it is a spare, or was switched off for good.
    pub file: Option<Arc<Config>>,
    /// Overrides `file` for the duration of a fault.
    pub config: Option<Arc<Config>>,
    /// Set if the server is started with `--join`.
    pub join: Option<JoinState>,
    /// Incremented on every process start and exit. Events for an earlier incarnation are ignored.
    pub incarnation: u64,
    pub process: Option<Box<Process>>,
    /// Whether the machine is up. If it is up but the process is not running, it responds to network traffic with
    /// resets.
    pub powered: bool,
    pub paused: bool,
    pub deferred: Vec<SimEvent>,
    pub inbox: VecDeque<Arrival>,
    pub(super) rng: Rng,
    pub clock: Clock,
    next_iteration: Option<Tick>,
    /// The times of all scheduled iterations, including superseded ones.
    scheduled_iterations: Vec<Tick>,
    iterations: (Tick, u32),
    pub disk_factor: u64,
    pub disk_hangs_until: Tick,
    /// The result of the last recovery.
    pub last_recovery: Option<Recovered>,
    /// The end of the log when it was last opened, as stored in the identity file.
    pub reached: Lsn,
    /// Whether the process was asked to stop.
    pub stopping: bool,
    /// Whether its disk has corruption that is not repaired yet.
    pub corrupted: bool,
    /// When the corruption was injected.
    pub corrupted_at: Tick,
    /// The log index of the checkpoint requested at the end of the run, while it is pending. Includes the reason if
    /// creating it failed.
    pub pending_checkpoint: Option<(LogIndex, Option<String>)>,
    /// The expected contents of its log.
    pub durability: DurabilityModel,
    /// The trigger armed on its log writer.
    pub trigger: Option<Trigger>,
    /// The applied position at the start of the latest iteration.
    pub applied_before_iteration: LogIndex,
}

/// A running process.
pub struct Process {
    pub node: Node,
    /// The effective configuration, which lists the servers that this one can dial.
    pub config: Arc<Config>,
    pub(super) log: Log<ServerDisk>,
    pub(super) reader: LogReader<ServerDisk>,
    pub(super) appends: VecDeque<Append>,
    pub(super) writing: bool,
    pub(super) writes: u64,
    pub(super) persisted: AppendId,
    pub(super) jobs: ReaderQueue,
    pub(super) reading: bool,
    pub(super) maintenance: MaintenanceWorker<ServerDisk>,
    /// The time of the maintenance worker's next step.
    pub(super) next_maintenance: Option<Tick>,
    pub(super) files: FileWorker,
    datagrams: u64,
    /// The proxy sessions for HTTP clients.
    pub proxy_sessions: ProxyPool,
    /// Connections whose subscriptions may have events to send.
    pub ready: BTreeSet<u64>,
}

impl Server {
    pub fn new(at: usize, file: Option<Arc<Config>>, rng: &mut Rng) -> Server {
        Server {
            at,
            id: server_id(at),
            disk: ServerDisk::default(),
            directory: DirectoryId(rng.draw() | 1),
            first_kept: LogIndex(1),
            replaced: false,
            boot: Boot(0),
            powered: file.is_some(),
            file,
            config: None,
            join: None,
            incarnation: 0,
            process: None,
            paused: false,
            deferred: Vec::new(),
            inbox: VecDeque::new(),
            rng: rng.child(),
            clock: Clock::new(),
            next_iteration: None,
            scheduled_iterations: Vec::new(),
            iterations: (Tick(0), 0),
            disk_factor: 1,
            disk_hangs_until: Tick(0),
            last_recovery: None,
            reached: Lsn(0),
            stopping: false,
            corrupted: false,
            corrupted_at: Tick(0),
            pending_checkpoint: None,
            durability: DurabilityModel::default(),
            trigger: None,
            applied_before_iteration: LogIndex(0),
        }
    }

    pub fn node(&self) -> Option<&Node> {
        self.process.as_ref().map(|process| &process.node)
    }

    pub fn is_in_service(&self) -> bool {
        self.file.is_some()
    }

    /// Returns the server's own section of its configuration file.
    pub fn own_config(&self) -> Option<&ServerConfig> {
        self.file.as_ref()?.server(self.id)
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
        Ok(ReadResponse::Entries { entries, .. }) => Ok(entries),
        // The entries are corrupt. The server will fetch them from a peer.
        Ok(ReadResponse::Damaged { .. }) => Ok(Vec::new()),
        other => Err(format!("cannot read entries {from} to {to}: {other:?}")),
    }
}

impl World {
    // --- The process lifecycle ------------------------------------------------------------------

    /// Starts the server's process unless it is already running or out of service.
    pub fn start(&mut self, at: usize) {
        let server = &self.servers[at];
        let Some(file) = server.file.as_ref().filter(|_| server.process.is_none()) else { return };
        let config = Arc::clone(server.config.as_ref().unwrap_or(file));
        self.check_syncs(at, false, false);
        let mut opened = match open_log(self, at, self.servers[at].disk.clone()) {
            Ok(opened) => opened,
            Err(error @ OpenError::Io { .. }) => {
                self.log_trace(|| format!("the disk of {} failed at startup: {error}", server_id(at)));
                self.check_syncs(at, false, true);
                // The disk failed again. A supervisor restarts the server.
                self.coverage.increment("failed disks");
                return self.schedule_after(Span::from_ms(300), SimEvent::Start { server: at });
            }
            Err(error @ OpenError::Untrusted { .. }) if self.servers.len() > 1 => {
                let reason = error.to_string();
                self.quarantine(at, &reason);
                match open_log(self, at, self.servers[at].disk.clone()) {
                    Ok(opened) => opened,
                    Err(error) => {
                        return self.fail(format!("{} cannot start with a new data directory: {error}", server_id(at)));
                    }
                }
            }
            Err(error) => return self.fail(format!("{} cannot start: {error}", server_id(at))),
        };
        let has_log = !opened.recovered.members.is_empty();
        let accepted = self.membership_at_start(at, has_log);
        if self.servers[at].join.is_some() && accepted.is_none() && !has_log {
            return self.request_join(at);
        }
        if opened.report.cut_bytes > 0 {
            self.coverage.increment("torn writes truncated");
            self.coverage.add("torn bytes truncated", opened.report.cut_bytes);
        }
        self.coverage.record_max("most segments in a log", opened.report.segments as u64);
        if opened.report.rewritten_bytes > 0 {
            self.coverage.increment("log tails rewritten");
        }
        self.check_syncs(at, true, true);
        self.check_opened(at, &mut opened);
        let recovered = opened.recovered;
        if !recovered.holes.is_empty() {
            self.coverage.add("holes found at startup", recovered.holes.len() as u64);
        }
        let result = self.oracle.restarted(at, &recovered);
        self.check(result);
        let config = self.authorization.as_ref().map(|it| it.config(at, &config)).unwrap_or(config);
        self.quorums.started(at, self.servers[at].directory, &recovered);
        let server = &mut self.servers[at];
        server.reached = opened.log.end();
        server.incarnation += 1;
        server.boot = server.boot.next();
        server.powered = true;
        server.stopping = false;
        server.clock.start_at(server.rng.below(1 << 40), self.now);
        server.last_recovery = Some(recovered.clone());
        server.inbox.clear();
        let setup = Setup {
            config: Arc::clone(&config),
            me: server.id,
            directory: server.directory,
            boot: server.boot,
            recovered,
            state: opened.state,
            replaced: server.replaced,
            seed: server.rng.draw(),
        };
        let node = match accepted {
            Some(accepted) => Node::joining(setup, accepted, server.now(self.now)),
            None => Node::new(setup, server.now(self.now)),
        };
        let node = match node {
            Ok(node) => node,
            Err(text) => return self.fail(format!("{} cannot start: {text}", server_id(at))),
        };
        let mut own = [at as u8; 16];
        own[8..].copy_from_slice(&server.incarnation.to_le_bytes());
        let mut maintenance = opened.keeper;
        maintenance.set_scrub_period(SCRUB_PERIOD);
        server.process = Some(Box::new(Process {
            node,
            config,
            log: opened.log,
            reader: opened.reader,
            appends: VecDeque::new(),
            writing: false,
            writes: 0,
            persisted: AppendId(0),
            jobs: ReaderQueue::default(),
            reading: false,
            maintenance,
            next_maintenance: None,
            files: FileWorker::new(&server.disk, self.plan.config.log.segment_size),
            datagrams: 0,
            proxy_sessions: ProxyPool::new(own, server.incarnation),
            ready: BTreeSet::new(),
        }));
        let incarnation = server.incarnation;
        self.coverage.increment("starts");
        self.log_trace(|| format!("{} starts, incarnation {incarnation}", server_id(at)));
        self.net_started(at);
        let step = DiskStep::Prewrite;
        self.schedule_after(Span::from_ms(5), SimEvent::Disk { server: at, incarnation, step });
        self.schedule_maintenance(at, self.now.after(Span::from_ms(5)));
        // Without a scan, the node does nothing about files.
        if self.plan.has_files {
            self.file_job(at, FileJob::Scan);
        }
        self.wake_server(at);
    }

    /// Ends the process and discards its memory. Its peers and clients are notified only if the machine stays up.
    pub fn end_process(&mut self, at: usize, machine_stays_up: bool) {
        self.cancel_join(at);
        let server = &mut self.servers[at];
        if server.process.take().is_none() {
            return;
        }
        server.incarnation += 1;
        server.paused = false;
        server.deferred.clear();
        server.inbox.clear();
        server.next_iteration = None;
        server.scheduled_iterations.clear();
        self.net_ended(at, machine_stays_up);
        self.streams_ended(at, machine_stays_up);
    }

    /// Quarantines the data directory and gives the server a new, empty one.
    pub fn quarantine(&mut self, at: usize, reason: &str) {
        self.coverage.increment("directories quarantined");
        self.log_trace(|| format!("{} quarantines its data directory: {reason}", server_id(at)));
        self.oracle.forget_server(at);
        self.reset_durability_model(at);
        let server = &mut self.servers[at];
        server.disk.replace_with_empty();
        server.directory = DirectoryId(server.rng.draw() | 1);
        server.boot = Boot(0);
        server.reached = Lsn(0);
        server.replaced = true;
    }

    /// Restarts the server with a new data directory after the node has reported that the current directory cannot be
    /// trusted.
    fn renounce(&mut self, at: usize, reason: &str) {
        self.coverage.increment("directories declared untrustworthy");
        self.end_process(at, true);
        self.quarantine(at, reason);
        self.schedule_after(Span::from_ms(200), SimEvent::Start { server: at });
    }

    /// Kills the process. Its writes remain in the page cache.
    pub fn kill(&mut self, at: usize) {
        if let Some(process) = &mut self.servers[at].process {
            self.coverage.increment("kills");
            // Killed in the middle of a write.
            if process.writing && self.rng.chance(50) {
                let _ = process.log.flush();
            }
            self.log_trace(|| format!("{} is killed", server_id(at)));
        }
        self.end_process(at, true);
        self.servers[at].disk.disk.kill();
    }

    /// Cuts the machine's power.
    pub fn power_cut(&mut self, at: usize) {
        self.coverage.increment("power cuts");
        if let Some(process) = &mut self.servers[at].process
            && process.writing
            && self.rng.chance(50)
        {
            let _ = process.log.flush();
        }
        self.log_trace(|| format!("{} loses power", server_id(at)));
        self.end_process(at, false);
        self.servers[at].powered = false;
        let mut rng = self.rng.child();
        self.servers[at].disk.disk.power_cut(&mut rng);
        self.servers[at].durability.lossy = true;
        self.restore_backup(at);
    }

    pub fn pause(&mut self, at: usize) {
        if self.servers[at].process.is_some() && !self.servers[at].paused {
            self.log_trace(|| format!("{} is stopped (SIGSTOP)", server_id(at)));
            self.servers[at].paused = true;
        }
    }

    pub fn resume(&mut self, at: usize) {
        if !self.servers[at].paused {
            return;
        }
        self.log_trace(|| format!("{} resumes (SIGCONT)", server_id(at)));
        self.servers[at].paused = false;
        self.wake_server(at);
        for event in std::mem::take(&mut self.servers[at].deferred) {
            // Let the server read its sockets before it checks idle timeouts.
            let late = matches!(event, SimEvent::IdleCheck { .. });
            self.schedule_after(Span(if late { 1_000 } else { 0 }), event);
        }
    }

    // --- Iterations -----------------------------------------------------------------------------

    /// Schedules an iteration of the server's poll loop.
    pub fn wake_server(&mut self, at: usize) {
        let busy = self.plan.iteration.draw(&mut self.servers[at].rng);
        self.schedule_iteration(at, self.now.after(busy));
    }

    fn schedule_iteration(&mut self, at: usize, when: Tick) {
        let server = &mut self.servers[at];
        if server.process.is_none() || server.next_iteration.is_some_and(|planned| planned <= when) {
            return;
        }
        server.next_iteration = Some(when);
        // `Mix::Early` schedules duplicate iterations. Keep that behavior there, because its seeds depend on it.
        if self.plan.independent_faults {
            if server.scheduled_iterations.contains(&when) {
                return;
            }
            server.scheduled_iterations.push(when);
        }
        let incarnation = server.incarnation;
        self.schedule_at(when, SimEvent::Iteration { server: at, incarnation });
    }

    pub fn run_iteration(&mut self, at: usize, incarnation: u64) {
        let server = &mut self.servers[at];
        if server.incarnation == incarnation {
            server.scheduled_iterations.retain(|&planned| planned > self.now);
        }
        if server.incarnation != incarnation || server.next_iteration.is_none_or(|planned| planned > self.now) {
            return;
        }
        server.next_iteration = None;
        let (since, iterations) = &mut server.iterations;
        if self.now.since(*since) > Span::from_ms(100) {
            (*since, *iterations) = (self.now, 0);
        }
        *iterations += 1;
        if *iterations > ITERATIONS_MAX {
            return self.fail(format!("{} is in a busy loop: {ITERATIONS_MAX} iterations in 100 ms", server_id(at)));
        }
        self.servers[at].applied_before_iteration = self.applied(at);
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
        self.drive_proxy_sessions(at);
        self.pump(at);
        self.drain(at);
        self.drive_proxy_sessions(at);
        self.observe(at);
        let Some(process) = &self.servers[at].process else {
            return;
        };
        let deadline = [process.node.deadline(), process.proxy_sessions.deadline()].into_iter().flatten().min();
        if let Some(deadline) = deadline {
            let soonest = self.now.after(self.plan.iteration.draw(&mut self.rng));
            // Rounded up, like a poll timeout.
            let when =
                if deadline <= now.tick { soonest } else { self.servers[at].clock.world_time(deadline).max(soonest) };
            self.schedule_iteration(at, when);
        }
        if held_back {
            self.schedule_iteration(at, self.now.after(Span::from_ms(1)));
        }
    }

    pub fn step(&mut self, at: usize, input: Input) {
        let now = self.servers[at].now(self.now);
        self.trace_input(at, &input);
        match &input {
            Input::Peer(_, PeerMessage::Home(message)) => {
                self.oracle.homes.on_received(server_id(at), message, &mut self.coverage)
            }
            Input::Client(_, Request::Act(operation)) => {
                self.oracle.homes.on_client_operation(server_id(at), &operation.head)
            }
            _ => {}
        }
        let result = self.quorums.on_input(at, &input);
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
    pub fn submit_encoded_operation(&mut self, at: usize, conn: u64, bytes: &[u8]) {
        let now = self.servers[at].now(self.now);
        self.log_trace(|| format!("{} < operation from {conn}: {:?}", server_id(at), decode_operation(bytes)));
        let Some(process) = &mut self.servers[at].process else { return };
        match decode_operation(bytes) {
            Ok(operation) => {
                self.oracle.homes.on_client_operation(server_id(at), &operation.head);
                process.node.submit_operation(now, ConnId(conn), operation, bytes)
            }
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
        self.log_trace(|| {
            let mut text = format!("{input:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} < {text}", server_id(at))
        });
    }

    fn effect(&mut self, at: usize, effect: Effect) {
        self.log_trace(|| {
            let mut text = format!("{effect:?}");
            text.truncate(text.char_indices().nth(220).map_or(text.len(), |(end, _)| end));
            format!("{} > {text}", server_id(at))
        });
        match effect {
            Effect::Append(append) => self.write(at, append),
            Effect::Index(items) => self.reader_job(at, ReaderJob::Index(items)),
            Effect::Read(request) => self.reader_job(at, ReaderJob::Read(request)),
            Effect::Peer(to, message @ PeerMessage::File(_)) => self.send_on_file_link(at, to, &message),
            Effect::Peer(to, message) => {
                self.watch_votes(at, to, &message);
                let result = self.oracle.on_send(at, to, &message);
                self.check(result);
                if let Some(process) = &self.servers[at].process {
                    let result = self.quorums.on_send(at, to, &message, process.node.cluster());
                    self.check(result);
                }
                if !self.drops_message(at, to, &message) {
                    self.send_to_peer(at, to, &message);
                }
            }
            Effect::Datagram(datagram) => {
                self.servers[at].durability.on_datagram(&datagram);
                let Some(process) = &mut self.servers[at].process else {
                    return;
                };
                process.datagrams += 1;
                let sealed = DatagramEnvelope { sender: process.node.sender(), sequence: process.datagrams, datagram };
                let bytes = encode_datagram(&sealed, self.plan.config.secrets.first());
                self.multicast(at, &bytes);
            }
            Effect::Reply(conn, response) => {
                let now = self.servers[at].now(self.now).tick;
                let Some(process) = &mut self.servers[at].process else { return };
                let Some(response) = process.proxy_sessions.on_response(now, conn, response) else { return };
                self.answer_workload(conn, &response);
                self.queue_response(at, conn, &response);
                self.route_member_response(conn, &response);
                self.route_file_response(conn, &response);
                self.homes.on_response(conn, &response);
                match &response {
                    Response::Redirect { .. } => self.coverage.increment("redirects"),
                    Response::Resend { .. } => self.coverage.increment("resends requested"),
                    _ => {}
                }
                if let Some(conn) = self.conns.get_mut(&conn.0) {
                    conn.conversation.write_response(&response, &mut conn.output);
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
                self.log_trace(|| format!("{} logs ({:?}): {}", server_id(at), event.level, event.text));
                // Errors are expected while a disk is corrupt, but servers must never disagree.
                let any_corrupt = self.servers.iter().any(|server| server.corrupted);
                let is_disagreement = [
                    "differs from ours",
                    "our log differs",
                    "different configuration",
                    "different sets of servers",
                    "also claims",
                ]
                .iter()
                .any(|text| event.text.contains(text));
                let is_injected = self.servers[at].process.as_ref().is_some_and(|it| it.files.explains(&event.text));
                if event.level == LogLevel::Error && (is_disagreement || !(any_corrupt || is_injected)) {
                    self.fail(format!("{} logged an error: {}", server_id(at), event.text));
                }
                if self.keep_log_lines {
                    self.log_lines.push((self.now, at, event.text));
                }
            }
            Effect::Stopped => {
                // Run the checks before the process ends, because its last effects may include acknowledgments.
                self.observe(at);
                if let Some(process) = &mut self.servers[at].process {
                    let _ = process.log.flush();
                    let _ = process.log.close();
                    self.coverage.increment("clean shutdowns");
                    self.log_trace(|| format!("{} has stopped", server_id(at)));
                    self.end_process(at, true);
                }
            }
            Effect::Seed(rooms) => self.reader_job(at, ReaderJob::Seed(rooms)),
            Effect::Trim(index) => self.reader_job(at, ReaderJob::Trim(index)),
            Effect::Keep(job) => self.maintenance_job(at, job),
            Effect::File(job) => self.file_job(at, job),
            Effect::Hash(job, work) => match self.authorization.as_mut().map(|it| it.hash_delay()) {
                Some(delay) => {
                    let incarnation = self.servers[at].incarnation;
                    self.schedule_after(
                        delay,
                        SimEvent::Hashed { server: at, incarnation, job, result: fake_hash(work) },
                    );
                }
                None => self.step(at, Input::Hashed(job, fake_hash(work))),
            },
            Effect::Renounce(reason) => self.renounce(at, &reason),
            Effect::Config(config) => self.on_config(at, config),
            Effect::Removed(_) => self.on_removed(at),
            Effect::Misconfigured(text) => self.fail(format!("{}: misconfigured: {text}", server_id(at))),
        }
    }

    // --- Observing the servers ---------------------------------------------------------------------

    /// Returns the servers that consider themselves the leader.
    pub fn leaders(&self) -> Vec<usize> {
        let leads = |server: &&Server| {
            server.node().is_some_and(|node| node.cluster().role() == syncnet::consensus::ReplicaRole::Leader)
        };
        self.servers.iter().filter(leads).map(|server| server.at).collect()
    }

    /// Runs the invariant checks after an iteration.
    pub(super) fn observe(&mut self, at: usize) {
        let Some(process) = &mut self.servers[at].process else {
            return;
        };
        let leads = process.node.cluster().role() == syncnet::consensus::ReplicaRole::Leader;
        let in_flight = leads && self.clients.iter().any(|client| client.core.unacknowledged() > 0);
        let membership_index = self.oracle.members.current_index();
        let reader = &mut process.reader;
        let mut read_older = |from, to| read_entries(reader, from, to);
        let result = self.oracle.observe(at, &process.node, in_flight, &mut self.coverage, &mut read_older);
        let counted = self.quorums.observe(at, process.node.cluster(), &mut self.coverage);
        let authorized = self.check_authorization();
        self.check(authorized.and(result).and(counted));
        let has_membership_changed = self.oracle.members.current_index() != membership_index;
        self.check_committed_files(has_membership_changed);
        if has_membership_changed {
            self.aim_fault_at_commit(at);
        }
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
fn fake_hash(job: HashJob) -> HashResult {
    let is_right = job.check.is_none_or(|(password, wanted)| wanted == Some(password_hash(&password)));
    HashResult { is_right, made: job.make.as_ref().filter(|_| is_right).map(password_hash) }
}

pub fn password_hash(password: &SecretString) -> PasswordHash {
    PasswordHash(format!("hash of {}", password.0).into())
}
