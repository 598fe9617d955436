//! The simulated world: virtual time and the event queue. Runs are deterministic because all RNGs derive from the seed,
//! and simultaneous events run in the order in which they were scheduled.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::sync::Arc;

use syncnet::internals::{DeliveryReport, ProviderReport};
use syncnet::model::Response;
use syncnet::node::{HashResult, Input};
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::types::{ConnId, Lsn, Span, Term, Tick};
use syncnet::util::rng::Rng;

use super::accounts::Operator;
use super::alerts::connection::Received;
use super::authorization::Authorization;
use super::clients::{Conn, SimClient};
use super::coverage::Coverage;
use super::delivery::receivers::Receivers;
use super::fault_sequences::{FaultSequences, Step};
use super::faults::{Healing, InjectedFault};
use super::files::{FileStep, FileWorkload};
use super::homes::{HomeEvent, HomeWorkload};
use super::http_clients::HttpClient;
use super::membership::{MembershipEvent, MembershipWorkload};
use super::net::{LinkData, Net};
use super::oracle::Oracle;
use super::plan::{Plan, format_time};
use super::quorums::QuorumChecker;
use super::sabotage::Sabotage;
use super::server::{Arrival, Server};
use super::storage_workers::DiskStep;

/// A scheduled event.
#[derive(Clone, Debug)]
pub enum SimEvent {
    /// An iteration of a server's poll loop.
    Iteration { server: usize, incarnation: u64 },
    /// A step of a server's log writer.
    Disk { server: usize, incarnation: u64, step: DiskStep },
    /// A server's log reader completes its next job.
    Read { server: usize, incarnation: u64 },
    /// A step of a server's maintenance worker.
    Maintenance { server: usize, incarnation: u64 },
    /// A server's file thread completes its next job.
    FileJob { server: usize, incarnation: u64 },
    /// A delayed password hash is ready.
    Hashed { server: usize, incarnation: u64, job: u64, result: HashResult },
    /// The identity provider has responded.
    Provider { server: usize, incarnation: u64, job: u64, report: Box<ProviderReport> },
    /// A delivery worker has finished.
    Delivered { server: usize, incarnation: u64, report: DeliveryReport },
    /// A server starts.
    Start { server: usize },
    /// Data arrives on a peer link.
    LinkData { from: usize, to: usize, epoch: u64, data: LinkData, number: u64 },
    /// A server dials a peer.
    Dial { from: usize, to: usize },
    /// A check of a link's idle timeout.
    IdleCheck { at: usize, of: usize, epoch: u64 },
    /// A datagram arrives.
    Datagram { from: usize, to: usize, bytes: Vec<u8> },
    /// Bytes arrive on a client connection, in either direction. `None` is the end of the stream.
    Stream { conn: u64, to_server: bool, bytes: Option<Vec<u8>>, number: u64 },
    /// A client's connection attempt completes.
    Connected { conn: u64 },
    /// A client core's timer fires.
    Wake { client: usize, incarnation: u64 },
    /// An HTTP client sends or retries a request.
    HttpRequest { client: usize, generation: u64 },
    /// A response reaches the HTTP client waiting on this connection.
    HttpResponse { requester: ConnId, answer: Response },
    /// The operator's next action.
    OperatorAction,
    /// A leadership transfer is requested.
    TransferLeadership { rng: Rng },
    /// A rejected client tries to log in.
    LogIn { client: usize, incarnation: u64 },
    /// A client's next action.
    ClientAction { client: usize },
    /// The next fault is injected.
    Fault,
    /// A triggered fault is armed.
    Trigger(usize),
    /// A server loses power, unless fault injection has ended.
    PowerCut { server: usize },
    /// A fault ends.
    Heal(Healing),
    /// The next step of a fault sequence.
    SequenceStep(Step),
    /// A step of a membership change, or a fault aimed at one.
    Membership(MembershipEvent),
    /// A step of a file transfer.
    File(FileStep),
    /// An action of the homes mix.
    Home(HomeEvent),
}

/// The event queue, ordered by time and then by insertion. The heap holds only keys; the events stay in their slots.
#[derive(Default)]
struct EventQueue {
    order: BinaryHeap<Reverse<(Tick, u64, usize)>>,
    slots: Vec<Option<SimEvent>>,
    free: Vec<usize>,
    scheduled: u64,
}

impl EventQueue {
    fn put(&mut self, at: Tick, event: SimEvent) {
        self.scheduled += 1;
        let slot = self.free.pop().unwrap_or(self.slots.len());
        if slot == self.slots.len() {
            self.slots.push(None);
        }
        self.slots[slot] = Some(event);
        self.order.push(Reverse((at, self.scheduled, slot)));
    }

    /// Removes the next event if it is due by `end`.
    fn take_until(&mut self, end: Tick) -> Option<(Tick, SimEvent)> {
        let &Reverse((at, _, slot)) = self.order.peek().filter(|next| next.0.0 <= end)?;
        self.order.pop();
        self.free.push(slot);
        self.slots[slot].take().map(|event| (at, event))
    }
}

/// The complete state of a simulation.
pub struct World {
    pub plan: Plan,
    pub now: Tick,
    queue: EventQueue,
    /// The shared RNG, used by the network and by any component that has no RNG of its own.
    pub rng: Rng,
    pub servers: Vec<Server>,
    pub net: Net,
    pub clients: Vec<SimClient>,
    pub http_clients: Vec<HttpClient>,
    pub operator: Operator,
    pub conns: BTreeMap<u64, Conn>,
    pub conn_count: u64,
    pub oracle: Oracle,
    /// Present in the authorization mix only.
    pub authorization: Option<Authorization>,
    /// Present in the delivery and paging mixes only.
    pub receivers: Option<Receivers>,
    /// Present in the alerts, aging, delivery, paging and health mixes only.
    pub responses: Option<Vec<Received>>,
    pub membership: MembershipWorkload,
    pub files: FileWorkload,
    pub homes: HomeWorkload,
    /// What a client was last told about an aborted transaction.
    pub last_remark: String,
    pub quorums: QuorumChecker,
    pub timestamps: super::timestamps::TimestampChecker,
    pub coverage: Coverage,
    pub sabotage: Option<Sabotage>,
    /// For `Sabotage::RestoredDisks`: a copy of each server's disk, and the end of its log.
    pub backups: Vec<(SimDisk, Lsn)>,
    /// For `Sabotage::ForgedVotes`: the term of each server's last pre-vote.
    pub pre_vote_terms: Vec<Term>,
    pub trace: bool,
    /// The servers' log lines, for scenarios.
    pub log_lines: Vec<(Tick, usize, String)>,
    pub keep_log_lines: bool,
    /// The time of the last requested leadership transfer.
    pub last_transfer_at: Option<Tick>,
    /// Whether fault injection is active.
    pub faults_active: bool,
    /// The suspended clients. `deferred_client_events` holds their deferred events.
    pub hung: BTreeSet<usize>,
    pub deferred_client_events: Vec<(usize, SimEvent)>,
    /// Whether any server has run with a different configuration.
    pub other_configs: bool,
    /// The current fault's RNG, if the plan gives each fault its own.
    pub fault_rng: Rng,
    pub fault_sequences: FaultSequences,
    /// All faults so far, including omitted ones.
    pub injected: Vec<InjectedFault>,
    /// If set, only the faults with these numbers are injected.
    pub only: Option<BTreeSet<usize>>,
    /// The first invariant violation.
    pub failure: Option<String>,
}

impl World {
    /// Creates a world in which no server is running yet.
    pub fn new(plan: Plan) -> World {
        syncnet::internals::shrink_tables(plan.table_entries);
        let mut rng = Rng::new(plan.seed ^ 0x5EED);
        let count = plan.machines();
        let file = |at| (at < plan.servers()).then(|| Arc::clone(&plan.config));
        let servers = (0..count).map(|at| Server::new(at, file(at), &mut rng)).collect();
        let mut oracle = Oracle::new(count);
        oracle.files.limits = (plan.workload.files > 0).then_some(plan.config.files);
        World {
            now: Tick::from_ms(1_000),
            queue: EventQueue::default(),
            servers,
            net: Net::new(count),
            clients: Vec::new(),
            http_clients: Vec::new(),
            operator: Operator::default(),
            conns: BTreeMap::new(),
            conn_count: 0,
            oracle,
            authorization: None,
            receivers: None,
            responses: None,
            membership: MembershipWorkload::new(plan.seed),
            files: FileWorkload::new(plan.seed),
            homes: HomeWorkload::new(plan.seed),
            last_remark: String::new(),
            quorums: QuorumChecker::new(count),
            timestamps: Default::default(),
            coverage: Coverage::default(),
            sabotage: None,
            backups: Vec::new(),
            pre_vote_terms: vec![Term(0); count],
            trace: false,
            log_lines: Vec::new(),
            keep_log_lines: false,
            last_transfer_at: None,
            faults_active: false,
            hung: BTreeSet::new(),
            deferred_client_events: Vec::new(),
            other_configs: false,
            fault_rng: Rng::new(0),
            fault_sequences: FaultSequences::new(plan.seed),
            injected: Vec::new(),
            only: None,
            failure: None,
            rng,
            plan,
        }
    }

    /// Schedules an event after a delay.
    pub fn schedule_after(&mut self, after: Span, event: SimEvent) {
        self.schedule_at(self.now.after(after), event);
    }

    /// Schedules an event at a given time.
    pub fn schedule_at(&mut self, at: Tick, event: SimEvent) {
        self.queue.put(at.max(self.now), event);
    }

    /// Runs until `end`. Returns false if an invariant was violated.
    pub fn run_until(&mut self, end: Tick) -> bool {
        while self.failure.is_none() {
            let Some((at, event)) = self.queue.take_until(end) else {
                break;
            };
            self.now = at;
            self.dispatch(event);
        }
        self.now = self.now.max(end);
        self.failure.is_none()
    }

    /// Runs for `span`. Returns false if an invariant was violated.
    pub fn run_for(&mut self, span: Span) -> bool {
        self.run_until(self.now.after(span))
    }

    pub fn dispatch(&mut self, event: SimEvent) {
        // Defer the events of a paused process until it resumes.
        if let Some(server) = self.paused_server(&event) {
            self.servers[server].deferred.push(event);
            return;
        }
        if let Some(client) = self.hung_client(&event) {
            self.deferred_client_events.push((client, event));
            return;
        }
        match event {
            SimEvent::Iteration { server, incarnation: life } => self.run_iteration(server, life),
            SimEvent::Disk { server, incarnation: life, step } => self.disk_step(server, life, step),
            SimEvent::Read { server, incarnation: life } => self.read_step(server, life),
            SimEvent::Maintenance { server, incarnation: life } => self.maintenance_step(server, life),
            SimEvent::Hashed { server, incarnation: life, job, result } if self.servers[server].incarnation == life => {
                self.arrive(server, Arrival::Input(Input::Hashed(job, result)));
            }
            SimEvent::Delivered { server, incarnation, report } if self.servers[server].incarnation == incarnation => {
                self.arrive(server, Arrival::Input(Input::Delivery(report)));
            }
            SimEvent::Provider { server, incarnation, job, report }
                if self.servers[server].incarnation == incarnation =>
            {
                self.arrive(server, Arrival::Input(Input::Provider(job, report)));
            }
            SimEvent::Hashed { .. } | SimEvent::Provider { .. } | SimEvent::Delivered { .. } => {}
            SimEvent::FileJob { server, incarnation } => self.run_file_job(server, incarnation),
            SimEvent::File(step) => self.on_file_step(step),
            SimEvent::Start { server } => self.start(server),
            SimEvent::LinkData { from, to, epoch, data, number } => {
                self.link_data_arrives(from, to, epoch, data, number)
            }
            SimEvent::Dial { from, to } => self.dial(from, to),
            SimEvent::IdleCheck { at, of, epoch } => self.check_idle_timeout(at, of, epoch),
            SimEvent::Datagram { from, to, bytes } => self.datagram_arrives(from, to, bytes),
            SimEvent::Stream { conn, to_server, bytes, number } => self.stream_arrives(conn, to_server, bytes, number),
            SimEvent::Connected { conn } => self.finish_connect(conn),
            SimEvent::Wake { client, incarnation } => self.wake_client(client, incarnation),
            SimEvent::ClientAction { client } => self.next_client_action(client),
            SimEvent::OperatorAction => self.next_operator_action(),
            SimEvent::LogIn { client, incarnation } => self.log_in(client, incarnation),
            SimEvent::HttpRequest { client: caller, generation } => self.send_http_request(caller, generation),
            SimEvent::TransferLeadership { rng } => self.request_leadership_transfer(rng),
            SimEvent::HttpResponse { requester, answer: response } => self.on_http_response(requester, &response),
            SimEvent::Home(event) => self.on_home_event(event),
            SimEvent::Fault => self.next_fault(),
            SimEvent::Trigger(number) => self.next_trigger(number),
            SimEvent::PowerCut { server } if self.faults_active => self.power_cut(server),
            SimEvent::PowerCut { .. } => {}
            SimEvent::Heal(healing) => self.heal(&healing),
            SimEvent::SequenceStep(step) => self.run_sequence_step(step),
            SimEvent::Membership(event) => self.on_membership_event(event),
        }
    }

    fn paused_server(&self, event: &SimEvent) -> Option<usize> {
        let server = match *event {
            SimEvent::Iteration { server, .. }
            | SimEvent::Disk { server, .. }
            | SimEvent::Read { server, .. }
            | SimEvent::FileJob { server, .. }
            | SimEvent::Maintenance { server, .. } => server,
            SimEvent::IdleCheck { at, .. } | SimEvent::Dial { from: at, .. } => at,
            _ => return None,
        };
        self.servers[server].paused.then_some(server)
    }

    /// Returns the machines that are in service, whether or not their servers are running.
    pub fn in_service(&self) -> Vec<usize> {
        self.servers.iter().filter(|server| server.is_in_service()).map(|server| server.at).collect()
    }

    /// Records an invariant violation. Only the first is kept.
    pub fn fail(&mut self, text: String) {
        if self.failure.is_none() {
            self.log_trace(|| format!("FAILED: {text}"));
            self.failure = Some(format!("at {}: {text}", format_time(self.now).trim()));
        }
    }

    /// Records the error of a check, if any.
    pub fn check(&mut self, result: Result<(), String>) {
        if let Err(text) = result {
            self.fail(text);
        }
    }

    /// Prints a trace line if tracing is enabled.
    pub fn log_trace(&self, line: impl FnOnce() -> String) {
        if self.trace {
            println!("{} {}", format_time(self.now), line());
        }
    }
}
