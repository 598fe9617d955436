//! A small simulator for the consensus core: servers, links, datagrams and disks in virtual time, with invariants
//! checked at every step. Processing is instantaneous, messages and disk I/O have latency, and a single seed determines
//! everything.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::disk::{Checkpoint, Disk, config};
use crate::config::{Config, Election, LeaderMode};
use crate::consensus::message::{CheckpointId, ClusterMessage, Datagram, Entry, EntryKind, Hole, Record};
use crate::consensus::{Cluster, ReadPurpose, ReplicaIdentity, ReplicaRole};
use crate::model::Membership;
use crate::types::{AppendId, Blob, Boot, DirectoryId, LogIndex, LogLevel, Now, ServerId, Span, Term, Tick};
use crate::util::rng::Rng;

/// Probabilities of random faults, in percent.
#[derive(Clone, Copy, Debug, Default)]
pub struct FaultRates {
    /// A frame is lost although its link stays up.
    pub lose_message: u64,
    /// A datagram is lost.
    pub lose_datagram: u64,
    /// A frame is delivered out of order.
    pub reorder: u64,
}

pub struct Server {
    pub cluster: Option<Cluster>,
    pub directory: DirectoryId,
    pub boot: Boot,
    pub disk: Disk,
    /// Appends that were submitted to the disk but are not durable yet.
    pub(super) unsynced: VecDeque<(AppendId, LogIndex, Vec<Record>)>,
    pub(super) next_append: AppendId,
    hung_until: Tick,
    /// No append becomes durable before this time.
    stalled_until: Tick,
    pub(super) commit_seen: LogIndex,
    pub(super) reads: BTreeMap<u64, LogIndex>,
    pub reads_done: u64,
    /// Whether the data directory replaces an earlier one.
    pub replaced: bool,
    /// The reason given when the server requested quarantine.
    pub quarantine_reason: Option<String>,
    /// The number of checkpoints installed.
    pub installed: u64,
    /// The last index applied by the state machine.
    pub(super) applied: LogIndex,
    /// For a server that joins, its own configuration and the membership that it was told.
    pub joined: Option<(Arc<Config>, (LogIndex, Membership))>,
}

impl Server {
    pub fn new(n: u64) -> Server {
        Server {
            cluster: None,
            directory: DirectoryId(100 + n),
            boot: Boot(0),
            disk: Disk::default(),
            unsynced: VecDeque::new(),
            next_append: AppendId(1),
            hung_until: Tick(0),
            stalled_until: Tick(0),
            commit_seen: LogIndex(0),
            reads: BTreeMap::new(),
            reads_done: 0,
            replaced: false,
            quarantine_reason: None,
            installed: 0,
            applied: LogIndex(0),
            joined: None,
        }
    }
}

#[derive(Debug)]
pub(super) enum SimEvent {
    Message {
        from: ServerId,
        to: ServerId,
        epoch: u64,
        message: ClusterMessage,
    },
    Datagram {
        from: ServerId,
        to: ServerId,
        directory: DirectoryId,
        datagram: Datagram,
    },
    LinkUp {
        a: ServerId,
        b: ServerId,
    },
    LinkDown {
        at: ServerId,
        other: ServerId,
        epoch: u64,
    },
    Persisted {
        at: ServerId,
        boot: Boot,
        id: AppendId,
    },
    Entries {
        at: ServerId,
        boot: Boot,
        follower: ServerId,
        purpose: ReadPurpose,
        from: LogIndex,
        entries: Vec<Entry>,
        hole: Option<Hole>,
    },
    Chunk {
        at: ServerId,
        boot: Boot,
        follower: ServerId,
        chunk: Option<(CheckpointId, u64, Blob)>,
    },
    Store {
        at: ServerId,
        boot: Boot,
        id: CheckpointId,
        offset: u64,
        bytes: Blob,
    },
}

pub struct World {
    pub config: Arc<Config>,
    pub now: Tick,
    pub rng: Rng,
    pub fault_rates: FaultRates,
    pub servers: BTreeMap<ServerId, Server>,
    queue: BTreeMap<(Tick, u64), SimEvent>,
    counter: u64,
    /// The links that are up. The value is an epoch number that distinguishes successive links between the same two
    /// servers.
    pub(super) links: BTreeMap<(ServerId, ServerId), u64>,
    pub cuts: BTreeSet<(ServerId, ServerId)>,
    /// The last arrival time per link and direction, which keeps frames in order.
    pub(super) arrivals: BTreeMap<(ServerId, ServerId), Tick>,
    /// Every entry that any server has reported as committed.
    pub committed: BTreeMap<LogIndex, Entry>,
    pub(super) leaders: BTreeMap<Term, ServerId>,
    /// The log messages of all servers.
    pub events: Vec<(Tick, ServerId, LogLevel, String)>,
    pub misconfigured: Vec<(ServerId, String)>,
    /// The server whose disk may lose acknowledged entries.
    pub victim: Option<ServerId>,
    /// Every checkpoint that a server has started to send. Used to verify the bytes that the receiver ends up with.
    pub(super) served_checkpoints: Vec<Checkpoint>,
}

pub fn id(n: usize) -> ServerId {
    ServerId::new(&format!("s{n}")).unwrap()
}

pub(super) fn pair(a: ServerId, b: ServerId) -> (ServerId, ServerId) {
    (a.min(b), a.max(b))
}

impl World {
    pub fn new(config: Config, seed: u64) -> World {
        let config = Arc::new(config);
        World {
            servers: (1..).zip(&config.servers).map(|(n, s)| (s.id, Server::new(n))).collect(),
            config,
            now: Tick::from_ms(1000),
            rng: Rng::new(seed),
            fault_rates: FaultRates::default(),
            queue: BTreeMap::new(),
            counter: 0,
            links: BTreeMap::new(),
            cuts: BTreeSet::new(),
            arrivals: BTreeMap::new(),
            committed: BTreeMap::new(),
            leaders: BTreeMap::new(),
            events: Vec::new(),
            misconfigured: Vec::new(),
            victim: None,
            served_checkpoints: Vec::new(),
        }
    }

    /// Starts all servers and runs until a leader is elected.
    pub fn formed(servers: usize, election: Election, leader: LeaderMode, seed: u64) -> World {
        let mut world = World::new(config(servers, election, leader), seed);
        for n in 1..=servers {
            world.start(id(n));
        }
        world.run_ms(2000);
        assert!(world.leader().is_some(), "the cluster must form and elect a leader: {:#?}", world.events);
        world
    }

    pub(super) fn now(&self) -> Now {
        Now { tick: self.now, wall_ms: 0 }
    }

    pub fn cluster(&self, server: ServerId) -> &Cluster {
        self.servers[&server].cluster.as_ref().expect("the server is running")
    }

    pub fn is_up(&self, server: ServerId) -> bool {
        self.servers[&server].cluster.is_some()
    }

    pub fn ids(&self) -> Vec<ServerId> {
        self.servers.keys().copied().collect()
    }

    /// Returns the leader with the highest term.
    pub fn leader(&self) -> Option<ServerId> {
        let leads = |server: &&ServerId| self.is_up(**server) && self.cluster(**server).role() == ReplicaRole::Leader;
        self.servers.keys().filter(leads).max_by_key(|&&server| self.cluster(server).term()).copied()
    }

    // --- Test actions -----------------------------------------------------------------------------

    pub fn try_start(&mut self, server: ServerId) -> Result<(), String> {
        let seed = self.rng.draw();
        let (now, config) = (self.now(), self.config.clone());
        let node = self.servers.get_mut(&server).unwrap();
        assert!(node.cluster.is_none());
        node.boot = node.boot.next();
        node.commit_seen = node.disk.base.index;
        node.applied = node.disk.base.index;
        node.quarantine_reason = None;
        let recovered = node.disk.recovered();
        let identity = ReplicaIdentity { server, directory: node.directory, boot: node.boot, replaced: node.replaced };
        let (own_config, joined) = node.joined.clone().unzip();
        node.cluster = Some(Cluster::start(own_config.unwrap_or(config), identity, recovered, joined, now, seed)?);
        self.drain(server);
        for other in self.ids() {
            self.connect(server, other);
        }
        Ok(())
    }

    pub fn start(&mut self, server: ServerId) {
        self.try_start(server).unwrap();
    }

    fn connect(&mut self, a: ServerId, b: ServerId) {
        let free = a != b && self.is_up(a) && self.is_up(b) && !self.links.contains_key(&pair(a, b));
        if free && !self.cuts.contains(&pair(a, b)) {
            let delay = Span(self.rng.between(200, 3000));
            self.schedule_in(delay, SimEvent::LinkUp { a, b });
        }
    }

    /// Kills the process. A random prefix of the unsynced appends survives, and the rest is lost.
    pub fn kill(&mut self, server: ServerId) {
        let node = self.servers.get_mut(&server).unwrap();
        node.cluster = None;
        node.reads.clear();
        let kept = self.rng.below(node.unsynced.len() as u64 + 1);
        for (_, commit, records) in node.unsynced.drain(..).take(kept as usize) {
            records.iter().for_each(|record| node.disk.write(record));
            node.disk.record_commit(commit);
        }
        for other in self.ids() {
            self.reset(server, other);
        }
    }

    /// Replaces the disk with an empty one. The server must not be running.
    pub fn replace_disk(&mut self, server: ServerId) {
        let directory = DirectoryId(self.rng.between(1000, u64::MAX));
        let node = self.servers.get_mut(&server).unwrap();
        assert!(node.cluster.is_none());
        node.disk = Disk::default();
        node.directory = directory;
        node.replaced = true;
    }

    /// Makes an entry on a server's disk unreadable. If `keeps_term` is set, its term remains readable.
    pub fn corrupt_entry(&mut self, server: ServerId, index: LogIndex, keeps_term: bool) {
        let node = self.servers.get_mut(&server).unwrap();
        if node.disk.log.contains_key(&index) {
            node.disk.corrupt.insert(index, keeps_term);
        }
    }

    /// Simulates the scrubber finding unreadable entries.
    pub fn scrub(&mut self, server: ServerId, indexes: &[LogIndex]) {
        let disk = &self.servers[&server].disk;
        let bad = |index: &&LogIndex| disk.corrupt.contains_key(index);
        let hole = |&index: &LogIndex| Hole { index, term: None };
        let holes: Vec<_> = indexes.iter().filter(bad).map(hole).collect();
        self.with_cluster(server, |cluster, now| cluster.mark_unreadable(now, &holes));
    }

    /// Trims a server's log up to `index`, replacing it with a checkpoint.
    pub fn trim(&mut self, server: ServerId, index: LogIndex) {
        let node = self.servers.get_mut(&server).unwrap();
        node.disk.trim(index);
        let first = node.disk.base.index.next();
        self.with_cluster(server, |cluster, now| cluster.trim_before(now, first));
    }

    /// Returns the last index applied by a server's state machine.
    pub fn applied(&self, server: ServerId) -> LogIndex {
        self.servers[&server].applied
    }

    /// Resets a link. Both sides are notified and reconnect shortly afterward.
    pub fn reset(&mut self, a: ServerId, b: ServerId) {
        let Some(epoch) = self.links.remove(&pair(a, b)) else {
            return;
        };
        self.arrivals.remove(&(a, b));
        self.arrivals.remove(&(b, a));
        for (at, other) in [(a, b), (b, a)] {
            let delay = Span(self.rng.between(50, 1000));
            self.schedule_in(delay, SimEvent::LinkDown { at, other, epoch });
        }
        self.connect_later(a, b);
    }

    fn connect_later(&mut self, a: ServerId, b: ServerId) {
        let delay = Span(self.rng.between(100_000, 200_000));
        self.schedule_in(delay, SimEvent::LinkUp { a, b });
    }

    /// Partitions two servers from each other.
    pub fn cut(&mut self, a: ServerId, b: ServerId) {
        self.cuts.insert(pair(a, b));
    }

    pub fn heal(&mut self) {
        for (a, b) in std::mem::take(&mut self.cuts) {
            self.reset(a, b);
            self.connect(a, b);
        }
    }

    /// Pauses the process. Incoming events are queued.
    pub fn hang(&mut self, server: ServerId, span: Span) {
        self.servers.get_mut(&server).unwrap().hung_until = self.now.after(span);
    }

    /// Stalls the disk.
    pub fn stall(&mut self, server: ServerId, span: Span) {
        self.servers.get_mut(&server).unwrap().stalled_until = self.now.after(span);
    }

    pub fn propose(&mut self, server: ServerId, text: &str) -> Option<LogIndex> {
        self.with_cluster(server, |cluster, now| cluster.propose(now, EntryKind::Command, Blob::new(text.as_bytes())))?
    }

    pub fn read(&mut self, server: ServerId) {
        let committed = self.committed.keys().next_back().copied().unwrap_or_default();
        let now = self.now();
        let node = self.servers.get_mut(&server).unwrap();
        if self.now < node.hung_until || node.cluster.is_none() {
            return;
        }
        if let Some(token) = node.cluster.as_mut().and_then(|cluster| cluster.read(now)) {
            node.reads.insert(token, committed);
        }
        self.drain(server);
    }

    /// Calls into a running server and processes its outputs.
    pub fn with_cluster<T>(&mut self, server: ServerId, call: impl FnOnce(&mut Cluster, Now) -> T) -> Option<T> {
        let now = self.now();
        let node = self.servers.get_mut(&server).unwrap();
        let result = call(node.cluster.as_mut()?, now);
        self.drain(server);
        Some(result)
    }

    // --- Time -------------------------------------------------------------------------------------

    pub(super) fn schedule_in(&mut self, span: Span, sim_event: SimEvent) {
        self.schedule_at(self.now.after(span), sim_event);
    }

    pub(super) fn schedule_at(&mut self, tick: Tick, sim_event: SimEvent) {
        self.counter += 1;
        self.queue.insert((tick, self.counter), sim_event);
    }

    pub fn run_ms(&mut self, ms: u64) {
        let end = self.now.after(Span::from_ms(ms));
        while self.step(end) {}
        self.now = end;
    }

    /// Runs until the condition holds. Returns the elapsed time.
    pub fn run_until(&mut self, max_ms: u64, mut condition: impl FnMut(&World) -> bool) -> Span {
        let started = self.now;
        let end = started.after(Span::from_ms(max_ms));
        while !condition(self) {
            assert!(self.step(end), "condition not met within {max_ms} ms: {:#?}", self.events);
        }
        self.now.since(started)
    }

    fn step(&mut self, end: Tick) -> bool {
        let sim_event = self.queue.first_key_value().map(|(&(tick, _), _)| tick);
        let timer = self
            .servers
            .iter()
            .filter_map(|(&server, node)| {
                let deadline = node.cluster.as_ref()?.deadline()?;
                Some((deadline.max(node.hung_until).max(self.now), server))
            })
            .min();
        match (sim_event, timer) {
            (Some(tick), timer) if tick <= end && timer.is_none_or(|(deadline, _)| tick <= deadline) => {
                self.now = tick.max(self.now);
                if let Some((_, sim_event)) = self.queue.pop_first() {
                    self.dispatch(sim_event);
                }
                true
            }
            (_, Some((deadline, server))) if deadline <= end => {
                self.now = deadline;
                self.with_cluster(server, |cluster, now| cluster.timer(now));
                true
            }
            _ => false,
        }
    }

    fn dispatch(&mut self, sim_event: SimEvent) {
        let hung = |world: &World, server: ServerId| {
            let until = world.servers[&server].hung_until;
            (until > world.now).then_some(until)
        };
        match sim_event {
            SimEvent::LinkUp { a, b } => {
                let free = self.is_up(a) && self.is_up(b) && !self.links.contains_key(&pair(a, b));
                if !free {
                    return;
                }
                if self.cuts.contains(&pair(a, b)) || hung(self, a).is_some() || hung(self, b).is_some() {
                    self.connect_later(a, b);
                    return;
                }
                self.counter += 1;
                self.links.insert(pair(a, b), self.counter);
                for (at, other) in [(a, b), (b, a)] {
                    let (directory, boot) = (self.servers[&other].directory, self.servers[&other].boot);
                    self.with_cluster(at, |cluster, now| {
                        cluster.link_up(now, other, directory, boot);
                        cluster.enable_follower_commit(other);
                    });
                }
            }
            SimEvent::LinkDown { at, other, epoch } => {
                if let Some(until) = hung(self, at) {
                    self.schedule_at(until, SimEvent::LinkDown { at, other, epoch });
                } else if self.links.get(&pair(at, other)).is_none_or(|&link| link == epoch) {
                    self.with_cluster(at, |cluster, now| cluster.link_down(now, other));
                }
            }
            SimEvent::Message { from, to, epoch, message } => {
                if self.links.get(&pair(from, to)) != Some(&epoch) || self.cuts.contains(&pair(from, to)) {
                    return;
                }
                if let Some(until) = hung(self, to) {
                    self.schedule_at(until, SimEvent::Message { from, to, epoch, message });
                    return;
                }
                self.with_cluster(to, |cluster, now| cluster.message(now, from, message));
            }
            SimEvent::Datagram { from, to, directory, datagram } => {
                if let Some(until) = hung(self, to) {
                    self.schedule_at(until, SimEvent::Datagram { from, to, directory, datagram });
                } else if !self.cuts.contains(&pair(from, to)) {
                    self.with_cluster(to, |cluster, now| cluster.datagram(now, from, directory, datagram));
                }
            }
            SimEvent::Persisted { at, boot, id } => {
                let node = self.servers.get_mut(&at).unwrap();
                if node.boot != boot || node.cluster.is_none() {
                    return;
                }
                let wait = node.stalled_until.max(node.hung_until);
                if wait > self.now {
                    self.schedule_at(wait, SimEvent::Persisted { at, boot, id });
                    return;
                }
                while node.unsynced.front().is_some_and(|&(first, ..)| first <= id) {
                    let (_, commit, records) = node.unsynced.pop_front().unwrap();
                    records.iter().for_each(|record| node.disk.write(record));
                    node.disk.record_commit(commit);
                }
                self.with_cluster(at, |cluster, now| cluster.persisted(now, id));
            }
            SimEvent::Entries { at, boot, follower, purpose, from, entries, hole } => {
                if self.servers[&at].boot == boot {
                    self.with_cluster(at, |cluster, now| {
                        cluster.mark_unreadable(now, hole.as_slice());
                        cluster.entries_read(now, follower, purpose, from, entries);
                    });
                }
            }
            SimEvent::Chunk { at, boot, follower, chunk } => {
                if self.servers[&at].boot == boot {
                    self.with_cluster(at, |cluster, now| cluster.checkpoint_read(now, follower, chunk));
                }
            }
            SimEvent::Store { at, boot, id, offset, bytes } => {
                if self.servers[&at].boot == boot && self.is_up(at) {
                    self.store(at, id, offset, &bytes);
                }
            }
        }
    }
}
