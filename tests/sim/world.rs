//! The simulated world: virtual time and the event queue. Runs are deterministic because all RNGs derive from the seed,
//! and simultaneous events run in the order in which they were scheduled.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use syncnet::log::disk::simulated::SimDisk;
use syncnet::node::{Hashed, Input};
use syncnet::rng::Rng;
use syncnet::talk::Answer;
use syncnet::types::{ConnId, Lsn, Span, Term, Tick};

use super::authorization::Authorization;
use super::callers::Caller;
use super::counts::Counts;
use super::faults::{Healing, Struck};
use super::members::Operator;
use super::net::{Bits, Net};
use super::oracle::Oracle;
use super::people::{Conn, Person};
use super::plan::{Plan, shown};
use super::quorums::Quorums;
use super::recipes::{Recipes, Step};
use super::sabotage::Sabotage;
use super::server::{Arrival, Server};
use super::threads::DiskStep;

/// A scheduled event.
#[derive(Clone, Debug)]
pub enum Happening {
    /// An iteration of a server's poll loop.
    Turn { server: usize, life: u64 },
    /// A step of a server's log writer.
    Disk { server: usize, life: u64, step: DiskStep },
    /// A server's log reader completes its next job.
    Read { server: usize, life: u64 },
    /// A step of a server's maintenance worker.
    Keep { server: usize, life: u64 },
    /// A delayed password hash is ready.
    Hashed { server: usize, life: u64, job: u64, result: Hashed },
    /// A server starts.
    Start { server: usize },
    /// Data arrives on a peer link.
    Bits { from: usize, to: usize, epoch: u64, bits: Bits, number: u64 },
    /// A server dials a peer.
    Dial { from: usize, to: usize },
    /// A check of a link's idle timeout.
    Silence { at: usize, of: usize, epoch: u64 },
    /// A datagram arrives.
    Datagram { from: usize, to: usize, bytes: Vec<u8> },
    /// Bytes arrive on a client connection, in either direction. `None` is the end of the stream.
    Stream { conn: u64, to_server: bool, bytes: Option<Vec<u8>>, number: u64 },
    /// A client's connection attempt completes.
    Connected { conn: u64 },
    /// A client core's timer fires.
    Wake { person: usize, incarnation: u64 },
    /// An HTTP client sends or retries a request.
    Call { caller: usize, turn: u64 },
    /// A response reaches the HTTP client waiting on this connection.
    Told { asker: ConnId, answer: Answer },
    /// The operator's next action.
    Operate,
    /// A leadership transfer is requested.
    Steer { rng: Rng },
    /// A rejected client tries to log in.
    LogIn { person: usize, incarnation: u64 },
    /// A client's next action.
    Act { person: usize },
    /// The next fault is injected.
    Fault,
    /// A triggered fault is armed.
    Ambush(usize),
    /// A server loses power, unless fault injection has ended.
    PowerCut { server: usize },
    /// A fault ends.
    Heal(Healing),
    /// The next step of a fault sequence.
    Recipe(Step),
}

/// The event queue, ordered by time and then by insertion. The heap holds only keys; the events stay in their slots.
#[derive(Default)]
struct Queue {
    order: BinaryHeap<Reverse<(Tick, u64, usize)>>,
    places: Vec<Option<Happening>>,
    free: Vec<usize>,
    planned: u64,
}

impl Queue {
    fn put(&mut self, at: Tick, happening: Happening) {
        self.planned += 1;
        let place = self.free.pop().unwrap_or(self.places.len());
        if place == self.places.len() {
            self.places.push(None);
        }
        self.places[place] = Some(happening);
        self.order.push(Reverse((at, self.planned, place)));
    }

    /// Removes the next event if it is due by `end`.
    fn take_until(&mut self, end: Tick) -> Option<(Tick, Happening)> {
        let &Reverse((at, _, place)) = self.order.peek().filter(|next| next.0.0 <= end)?;
        self.order.pop();
        self.free.push(place);
        self.places[place].take().map(|happening| (at, happening))
    }
}

/// The complete state of a simulation.
pub struct World {
    pub plan: Plan,
    pub now: Tick,
    queue: Queue,
    /// The RNG for the network and anything else without its own.
    pub rng: Rng,
    pub servers: Vec<Server>,
    pub net: Net,
    pub people: Vec<Person>,
    pub callers: Vec<Caller>,
    pub operator: Operator,
    pub conns: BTreeMap<u64, Conn>,
    pub conns_made: u64,
    pub oracle: Oracle,
    /// Present in the authorization mix only.
    pub authorization: Option<Authorization>,
    pub quorums: Quorums,
    pub counts: Counts,
    pub sabotage: Option<Sabotage>,
    /// For `Sabotage::RestoredDisks`: a copy of each server's disk, and the end of its log.
    pub backups: Vec<(SimDisk, Lsn)>,
    /// For `Sabotage::ForgedVotes`: the term of each server's last pre-vote.
    pub asked_for: Vec<Term>,
    pub trace: bool,
    /// The servers' log lines, for scenarios.
    pub events: Vec<(Tick, usize, String)>,
    pub keep_events: bool,
    /// The time of the last requested leadership transfer.
    pub steered_at: Option<Tick>,
    /// Whether fault injection is active.
    pub storm: bool,
    /// The suspended clients. `frozen_people` holds their deferred events.
    pub hung: BTreeSet<usize>,
    pub frozen_people: Vec<(usize, Happening)>,
    /// Whether any server has run with a different configuration.
    pub other_configs: bool,
    /// The current fault's RNG, if the plan gives each fault its own.
    pub fault_rng: Rng,
    pub recipes: Recipes,
    /// All faults so far, including omitted ones.
    pub struck: Vec<Struck>,
    /// If set, only the faults with these numbers are injected.
    pub only: Option<BTreeSet<usize>>,
    /// The first invariant violation.
    pub failure: Option<String>,
}

impl World {
    /// Creates a world in which no server is running yet.
    pub fn new(plan: Plan) -> World {
        let mut rng = Rng::new(plan.seed ^ 0x5EED);
        let count = plan.servers();
        let servers = (0..count).map(|at| Server::new(at, &mut rng)).collect();
        World {
            now: Tick::from_ms(1_000),
            queue: Queue::default(),
            servers,
            net: Net::new(count),
            people: Vec::new(),
            callers: Vec::new(),
            operator: Operator::default(),
            conns: BTreeMap::new(),
            conns_made: 0,
            oracle: Oracle::new(count),
            authorization: None,
            quorums: Quorums::new(count),
            counts: Counts::default(),
            sabotage: None,
            backups: Vec::new(),
            asked_for: vec![Term(0); count],
            trace: false,
            events: Vec::new(),
            keep_events: false,
            steered_at: None,
            storm: false,
            hung: BTreeSet::new(),
            frozen_people: Vec::new(),
            other_configs: false,
            fault_rng: Rng::new(0),
            recipes: Recipes::new(plan.seed),
            struck: Vec::new(),
            only: None,
            failure: None,
            rng,
            plan,
        }
    }

    /// Schedules an event after a delay.
    pub fn later(&mut self, after: Span, happening: Happening) {
        self.at(self.now.after(after), happening);
    }

    /// Schedules an event at a given time.
    pub fn at(&mut self, at: Tick, happening: Happening) {
        self.queue.put(at.max(self.now), happening);
    }

    /// Runs until `end`. Returns false if an invariant was violated.
    pub fn run_until(&mut self, end: Tick) -> bool {
        while self.failure.is_none() {
            let Some((at, happening)) = self.queue.take_until(end) else {
                break;
            };
            self.now = at;
            self.happen(happening);
        }
        self.now = self.now.max(end);
        self.failure.is_none()
    }

    /// Runs for `span`. Returns false if an invariant was violated.
    pub fn run_for(&mut self, span: Span) -> bool {
        self.run_until(self.now.after(span))
    }

    pub fn happen(&mut self, happening: Happening) {
        // Defer the events of a paused process until it resumes.
        if let Some(server) = self.stopped_process(&happening) {
            self.servers[server].frozen.push(happening);
            return;
        }
        if let Some(person) = self.hung_person(&happening) {
            self.frozen_people.push((person, happening));
            return;
        }
        match happening {
            Happening::Turn { server, life } => self.turn(server, life),
            Happening::Disk { server, life, step } => self.disk_step(server, life, step),
            Happening::Read { server, life } => self.read_step(server, life),
            Happening::Keep { server, life } => self.keep_step(server, life),
            Happening::Hashed { server, life, job, result } if self.servers[server].life == life => {
                self.arrive(server, Arrival::Input(Input::Hashed(job, result)));
            }
            Happening::Hashed { .. } => {}
            Happening::Start { server } => self.start(server),
            Happening::Bits { from, to, epoch, bits, number } => self.bits_arrive(from, to, epoch, bits, number),
            Happening::Dial { from, to } => self.dial(from, to),
            Happening::Silence { at, of, epoch } => self.check_silence(at, of, epoch),
            Happening::Datagram { from, to, bytes } => self.datagram_arrives(from, to, bytes),
            Happening::Stream { conn, to_server, bytes, number } => self.stream_arrives(conn, to_server, bytes, number),
            Happening::Connected { conn } => self.connect_ends(conn),
            Happening::Wake { person, incarnation } => self.wake_person(person, incarnation),
            Happening::Act { person } => self.act(person),
            Happening::Operate => self.operate(),
            Happening::LogIn { person, incarnation } => self.log_in(person, incarnation),
            Happening::Call { caller, turn } => self.call(caller, turn),
            Happening::Steer { rng } => self.steer(rng),
            Happening::Told { asker, answer } => self.caller_hears(asker, &answer),
            Happening::Fault => self.next_fault(),
            Happening::Ambush(number) => self.next_ambush(number),
            Happening::PowerCut { server } if self.storm => self.power_cut(server),
            Happening::PowerCut { .. } => {}
            Happening::Heal(healing) => self.heal(&healing),
            Happening::Recipe(step) => self.recipe_step(step),
        }
    }

    fn stopped_process(&self, happening: &Happening) -> Option<usize> {
        let server = match *happening {
            Happening::Turn { server, .. }
            | Happening::Disk { server, .. }
            | Happening::Read { server, .. }
            | Happening::Keep { server, .. } => server,
            Happening::Silence { at, .. } => at,
            _ => return None,
        };
        self.servers[server].paused.then_some(server)
    }

    /// Records an invariant violation. Only the first is kept.
    pub fn fail(&mut self, text: String) {
        if self.failure.is_none() {
            self.say(|| format!("FAILED: {text}"));
            self.failure = Some(format!("at {}: {text}", shown(self.now).trim()));
        }
    }

    /// Records the error of a check, if any.
    pub fn check(&mut self, result: Result<(), String>) {
        if let Err(text) = result {
            self.fail(text);
        }
    }

    /// Prints a trace line if tracing is enabled.
    pub fn say(&self, line: impl FnOnce() -> String) {
        if self.trace {
            println!("{} {}", shown(self.now), line());
        }
    }
}
