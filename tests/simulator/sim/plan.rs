//! The plan for a run, generated from its seed: the number of servers and clients, network and disk behavior, and the
//! kinds and frequency of faults. Each seed enables a different subset of faults ("swarm testing", Groce et al., ISSTA
//! 2012), because a fault that is always present can mask other bugs.

use std::sync::{Arc, OnceLock};

use syncnet::config::{
    ChatConfig, Config, Election, LeaderMode, LogConfig, Retention, Routing, Secret, ServerConfig, Timing,
};
use syncnet::limits;
use syncnet::model::AuthMode;
use syncnet::types::{FeatureLevel, RingPosition, ServerId, Span, Tick};
use syncnet::util::rng::Rng;

/// The peer port of a server that has never moved.
pub const PEER_PORT: u16 = 8030;

/// The feature levels of the releases to which a cluster can go back.
pub const HELD_LEVELS: [FeatureLevel; 2] = [FeatureLevel(8), FeatureLevel(9)];

/// A range of microseconds from which delays are drawn.
#[derive(Clone, Copy, Debug)]
pub struct Delay {
    pub low: u64,
    pub high: u64,
    /// The percentage of delays that take ten times as long.
    pub slow: u64,
}

impl Delay {
    pub const fn new(low: u64, high: u64) -> Delay {
        Delay { low, high, slow: 0 }
    }

    pub fn draw(self, rng: &mut Rng) -> Span {
        let us = rng.between(self.low, self.high);
        Span(if rng.chance(self.slow) { us * 10 } else { us })
    }
}

/// The kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    Kill,
    PowerCut,
    PowerCutAll,
    KillAll,
    Pause,
    Stop,
    Split,
    Isolate,
    OneWay,
    Partial,
    ResetLink,
    MulticastDead,
    SlowDisk,
    HungDisk,
    FailedSync,
    ResetClient,
    CutClient,
    CrashClient,
    JumpClock,
    SkewedClock,
    OldDatagrams,
    Jitter,
    OtherConfig,
    NoSpace,
    PowerAfterKill,
    HangClient,
    FlippedBit,
    LostDisk,
    CorruptLog,
    InterruptedAdmission,
    OldDiskReturns,
    OldDiskVotes,
    BrokenBurst,
    StaleLeader,
    /// A machine fails for good, and an operator has to remove it.
    DeadMachine,
    /// This and the next three faults are injected only in the files mix.
    DamagedCopies,
    CrashInFileJob,
    TightDisk,
    FileLink,
    /// This and the following faults are injected only by `triggers`, never by a plan.
    KillAfterOverwrite,
    IsolateNewLeader,
    TornBatch,
    PowerAfterRestart,
    SyncFailsTwice,
    /// This and the following faults are injected only by `membership::triggers`.
    OldVotersOnly,
    NewVotersOnly,
    OneFollowerOnly,
    MissedChanges,
}

/// The faults that `more_faults` injects.
pub const MORE_FAULTS: [Fault; 7] = [
    Fault::SkewedClock,
    Fault::OldDatagrams,
    Fault::Jitter,
    Fault::OtherConfig,
    Fault::NoSpace,
    Fault::PowerAfterKill,
    Fault::HangClient,
];

/// Faults that a server survives only by repairing itself from its peers.
pub const CORRUPTION_FAULTS: [Fault; 2] = [Fault::FlippedBit, Fault::LostDisk];

pub const FAULTS: [Fault; 19] = [
    Fault::Kill,
    Fault::PowerCut,
    Fault::PowerCutAll,
    Fault::KillAll,
    Fault::Pause,
    Fault::Stop,
    Fault::Split,
    Fault::Isolate,
    Fault::OneWay,
    Fault::Partial,
    Fault::ResetLink,
    Fault::MulticastDead,
    Fault::SlowDisk,
    Fault::HungDisk,
    Fault::FailedSync,
    Fault::ResetClient,
    Fault::CutClient,
    Fault::CrashClient,
    Fault::JumpClock,
];

/// The parameters of the client workload.
#[derive(Clone, Debug)]
pub struct WorkloadPlan {
    pub count: usize,
    pub rooms: usize,
    /// The time between two actions of a client.
    pub interval: Delay,
    /// The maximum number of messages in a burst.
    pub burst: u64,
    /// The maximum text length in bytes.
    pub text_max: u64,
    /// This and the next three fields are percentages of a client's actions.
    pub reads: u64,
    pub follows: u64,
    pub closes: u64,
    pub rare: u64,
    /// The percentage of messages with an idempotency key. Some of them are resent, possibly in another session.
    pub keyed: u64,
    /// The percentage of actions that upload, download or delete a file.
    pub files: u64,
    /// The maximum number of bytes in flight to one client. When it is reached, the server must wait.
    pub window: usize,
}

/// All parameters generated from a seed.
#[derive(Clone, Debug)]
pub struct Plan {
    pub seed: u64,
    /// The configuration file of the servers that form the cluster.
    pub config: Arc<Config>,
    /// The number of further machines, which may join later. If there are none, the membership never changes.
    pub spares: usize,
    /// Whether the operators only replace the servers that formed the cluster, one after the other.
    pub replaces_founders: bool,
    /// Whether the servers run their file stores.
    pub has_files: bool,
    /// Whether the authorization workload has bots, long-lived invitations and limits on new rooms.
    pub has_bots: bool,
    /// Whether they also use destinations, team integrations, offboarding and reset links.
    pub has_ownership: bool,
    /// Whether the cluster is closed and has an identity provider.
    pub has_identities: bool,
    /// The capacity of every evicting table, if that is reduced.
    pub table_entries: Option<usize>,
    /// Whether an operator switches the ordering, and moves and deletes rooms.
    pub moves_rooms: bool,
    /// A retention age that enters the files after the fault period, which is then repeated.
    pub late_retention: Option<Span>,
    /// Whether the servers use group commit, and defer housekeeping and checkpoints, as `syncnetd` does.
    pub is_batching: bool,
    /// How many commands in a window postpone a checkpoint, if that is reduced.
    pub burst_threshold: Option<u64>,
    /// The first server holds `held_level` up to this incarnation. Each start and each exit counts as one.
    pub held_incarnations: u64,
    pub held_level: FeatureLevel,
    /// The latency between servers.
    pub link: Delay,
    pub datagram: Delay,
    pub loss: u64,
    pub repeat: u64,
    /// Whether duplicate datagrams reach the node, as if there were no replay window.
    pub replays: bool,
    /// The latency between clients and servers.
    pub client: Delay,
    pub write: Delay,
    pub sync: Delay,
    /// How often the prewriter checks whether a new segment is needed.
    pub prewrite: Span,
    pub read: Delay,
    /// The duration of one iteration of a server's poll loop.
    pub iteration: Delay,
    /// Whether effects are drained after each input instead of once per iteration.
    pub drain_each: bool,
    pub workload: WorkloadPlan,
    /// The enabled faults. A fault that is listed several times is picked more often.
    pub faults: Vec<Fault>,
    /// Whether the names and sessions of idle users can expire during the run.
    pub short_expiry: bool,
    /// Whether this is the standard mix.
    pub standard: bool,
    /// The time between two faults.
    pub fault_interval: Delay,
    /// How long a fault lasts.
    pub fault_span: Delay,
    /// The duration of fault injection.
    pub fault_period: Span,
}

/// Returns the id of the server with this zero-based index.
pub fn server_id(at: usize) -> ServerId {
    static IDS: OnceLock<Vec<ServerId>> = OnceLock::new();
    let ids = IDS.get_or_init(|| {
        let id = |number| ServerId::new(&format!("server{number}")).expect("a server id");
        (1..=limits::SERVERS_MAX).map(id).collect()
    });
    ids[at]
}

/// Returns the zero-based index of a server.
pub fn server_index(id: ServerId) -> usize {
    (0..limits::SERVERS_MAX).find(|&at| server_id(at) == id).expect("the id of a simulated server")
}

/// Returns a valid configuration with default timeouts.
pub fn config(servers: usize, rings: &[u16]) -> Config {
    let ms = Span::from_ms;
    Config {
        name: "simulated".to_string(),
        secrets: vec![Secret(b"a secret of thirty-two bytes, yes".to_vec())],
        election: Election::Highest,
        leader: LeaderMode::Preferred,
        routing: Routing::Forward,
        ordering: syncnet::model::RoomOrdering::Leader,
        timing: Timing {
            heartbeat_interval: ms(100),
            failure_timeout: ms(500),
            election_timeout: ms(500),
            connect_timeout: ms(3000),
        },
        multicast: Some(std::net::SocketAddrV4::new(std::net::Ipv4Addr::new(239, 255, 83, 78), 8020)),
        interface: None,
        files: Default::default(),
        http: Default::default(),
        tls: Default::default(),
        local: Default::default(),
        omitted: Default::default(),
        log: LogConfig {
            segment_size: limits::SEGMENT_BYTES_MIN,
            checkpoint_every: 100_000,
            digest_every: limits::DIGEST_INTERVAL,
            retention: Retention::Forever,
        },
        chat: ChatConfig {
            read_without_quorum: None,
            messages_per_second: 0,
            message_size_max: limits::MESSAGE_BYTES_DEFAULT,
            session_expiry: limits::SESSION_EXPIRY_DEFAULT,
            name_release: limits::NAME_RELEASE,
            touch_interval: limits::TOUCH_INTERVAL,
            auth: AuthMode::Open,
        },
        servers: (0..servers).map(|at| server_config(at, RingPosition(rings[at]))).collect(),
    }
}

pub fn server_config(at: usize, ring: RingPosition) -> ServerConfig {
    ServerConfig {
        id: server_id(at),
        ring,
        host: server_id(at).to_string(),
        listen: None,
        client_port: 8000,
        http_port: None,
        heartbeat_port: 8020,
        peer_port: PEER_PORT,
        public: Default::default(),
    }
}

impl Plan {
    /// Returns a plan without faults and with short, steady delays. Scenarios start from it.
    pub fn fault_free(servers: usize) -> Plan {
        let rings: Vec<u16> = (0..servers as u16).collect();
        Plan {
            seed: 1,
            config: Arc::new(config(servers, &rings)),
            spares: 0,
            replaces_founders: false,
            has_files: false,
            has_bots: false,
            has_ownership: false,
            has_identities: false,
            table_entries: None,
            moves_rooms: false,
            late_retention: None,
            is_batching: true,
            burst_threshold: None,
            held_incarnations: 0,
            held_level: HELD_LEVELS[0],
            link: Delay::new(200, 300),
            datagram: Delay::new(200, 300),
            loss: 0,
            repeat: 0,
            replays: false,
            client: Delay::new(200, 300),
            write: Delay::new(20, 40),
            sync: Delay::new(1_000, 2_000),
            prewrite: Span::from_ms(20),
            read: Delay::new(100, 200),
            iteration: Delay::new(5, 10),
            drain_each: false,
            workload: WorkloadPlan {
                count: 0,
                rooms: 1,
                interval: Delay::new(1_000, 2_000),
                burst: 1,
                text_max: 40,
                reads: 0,
                follows: 0,
                closes: 0,
                rare: 0,
                keyed: 0,
                files: 0,
                window: 64 * 1024,
            },
            faults: Vec::new(),
            short_expiry: false,
            standard: false,
            fault_interval: Delay::new(1_000_000, 1_000_000),
            fault_span: Delay::new(1_000_000, 1_000_000),
            fault_period: Span::from_ms(1_000),
        }
    }

    /// Draws the cluster, the network, the workload and the basic faults of the swarm.
    pub fn draw(seed: u64) -> Plan {
        let mut rng = Rng::new(seed);
        let servers = match rng.below(10) {
            0 => 1,
            1..=7 => 3,
            _ => 5,
        };
        let mut rings: Vec<u16> = (0..servers as u16).collect();
        rng.shuffle(&mut rings);
        let mut config = config(servers, &rings);
        if rng.chance(50) {
            config.election = Election::Lcr;
        }
        if rng.chance(30) {
            config.leader = LeaderMode::Sticky;
        }
        if rng.chance(30) {
            config.routing = Routing::Redirect;
        }
        if rng.chance(30) {
            config.multicast = None;
        }
        if rng.chance(20) {
            config.secrets.clear();
        }
        if rng.chance(20) {
            let slower = rng.between(2, 4);
            let timing = &mut config.timing;
            timing.heartbeat_interval = timing.heartbeat_interval.times(slower);
            timing.failure_timeout = timing.failure_timeout.times(slower);
            timing.election_timeout = timing.election_timeout.times(slower);
        }
        let quick = rng.between(50, 500);
        let slow_disk = *rng.pick(&[300, 2_000, 10_000]).expect("three");
        let mut plan = Plan {
            seed,
            config: Arc::new(config),
            link: Delay { low: quick, high: quick * rng.between(1, 20), slow: rng.below(4) },
            datagram: Delay { low: quick, high: quick * rng.between(1, 40), slow: rng.below(4) },
            loss: if rng.chance(50) { rng.between(0, 30) } else { 0 },
            repeat: if rng.chance(50) { rng.between(0, 20) } else { 0 },
            replays: rng.chance(20),
            client: Delay { low: quick, high: quick * rng.between(1, 20), slow: rng.below(4) },
            write: Delay::new(10, 200),
            sync: Delay { low: slow_disk / 4, high: slow_disk, slow: rng.below(4) },
            prewrite: Span::from_ms(20),
            read: Delay { low: 50, high: slow_disk, slow: rng.below(4) },
            iteration: Delay::new(5, rng.between(10, 500)),
            drain_each: rng.chance(30),
            workload: WorkloadPlan {
                count: rng.between(2, 9) as usize,
                rooms: rng.between(1, 3) as usize,
                interval: Delay::new(1_000, *rng.pick(&[30_000, 150_000, 600_000]).expect("three")),
                burst: *rng.pick(&[1, 3, 30]).expect("three"),
                text_max: *rng.pick(&[20, 100, 3_000]).expect("three"),
                reads: rng.below(30),
                follows: rng.below(30),
                closes: rng.below(4),
                rare: rng.below(15),
                keyed: 0,
                files: 0,
                window: *rng.pick(&[600, 8_192, 65_536]).expect("three"),
            },
            faults: Vec::new(),
            short_expiry: false,
            standard: false,
            fault_interval: Delay::new(50_000, *rng.pick(&[300_000, 1_500_000, 4_000_000]).expect("three")),
            fault_span: Delay::new(20_000, *rng.pick(&[600_000, 2_500_000, 6_000_000]).expect("three")),
            fault_period: Span::from_ms(rng.between(4_000, 14_000)),
            ..Plan::fault_free(servers)
        };
        for fault in FAULTS {
            // The weight is often zero, because runs without a given fault are as valuable as runs in which it is
            // frequent.
            let weight = *rng.pick(&[0, 0, 1, 1, 3]).expect("five");
            plan.faults.extend(std::iter::repeat_n(fault, weight));
        }
        plan
    }

    /// Returns the number of servers that form the cluster.
    pub fn servers(&self) -> usize {
        self.config.servers.len()
    }

    pub fn machines(&self) -> usize {
        self.servers() + self.spares
    }

    pub fn changes_members(&self) -> bool {
        self.spares > 0
    }

    /// Returns the idle timeout of a link, computed as in the real server.
    pub fn link_idle_timeout(&self) -> Span {
        let timing = self.config.timing;
        timing.connect_timeout.max(timing.failure_timeout.times(2))
    }

    /// Returns a one-line summary for the trace.
    pub fn summary(&self) -> String {
        let c = &self.config;
        format!(
            "{} servers, {:?}, {:?}, {:?}, rings {:?}, {} clients in {} rooms, loss {} %, fault injection {} ms, faults {:?}",
            self.servers(),
            c.election,
            c.leader,
            c.routing,
            c.servers.iter().map(|s| s.ring.0).collect::<Vec<_>>(),
            self.workload.count,
            self.workload.rooms,
            self.loss,
            self.fault_period.as_ms(),
            self.faults
        )
    }
}

/// Formats a time as seconds.
pub fn format_time(tick: Tick) -> String {
    format!("{:>4}.{:06}", tick.0 / 1_000_000, tick.0 % 1_000_000)
}
