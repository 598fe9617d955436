//! A simulated server: a real node and log on a simulated disk, driven like the real poll loop. Each iteration reads
//! pending input, passes it to the node and executes the effects. Scheduled events replace the storage threads.

mod effects;
mod iteration;
mod lifecycle;
mod schedule;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use syncnet::chat::command::PasswordHash;
use syncnet::client::core::proxy_pool::ProxyPool;
use syncnet::config::{Config, ServerConfig};
use syncnet::consensus::message::Entry;
use syncnet::limits;
use syncnet::model::SecretString;
use syncnet::node::{Input, Node};
use syncnet::storage::log::reader::LogReader;
use syncnet::storage::log::reader::queue::ReaderQueue;
use syncnet::storage::log::recovery::{LogOptions, OpenError};
use syncnet::storage::log::writer::Log;
use syncnet::storage::log::{Append, ReadRequest, ReadResponse, Recovered};
use syncnet::storage::maintenance::open::OpenedData;
use syncnet::storage::maintenance::worker::MaintenanceWorker;
use syncnet::types::{AppendId, Boot, ConnId, DirectoryId, GroupId, LogIndex, Lsn, Now, ServerId, Span, Tick};
use syncnet::util::rng::Rng;

use self::schedule::IterationSchedule;
use super::clock::Clock;
use super::disk::ServerDisk;
use super::durability::DurabilityModel;
use super::files::worker::FileWorker;
use super::membership::machines::JoinState;
use super::net::LinkData;
use super::plan::server_id;
use super::triggers::Trigger;
use super::world::{SimEvent, World};

/// The duration of one full scrub of a disk.
pub const SCRUB_PERIOD: Span = Span::from_ms(5_000);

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
    schedule: IterationSchedule,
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
    /// Whether the log writer is waiting for space.
    pub(super) is_disk_full: bool,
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
            schedule: IterationSchedule::new(),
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

    pub fn now(&self, world: Tick) -> Now {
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
    /// Returns the servers that consider themselves the leader.
    pub fn leaders(&self) -> Vec<usize> {
        let leads = |server: &&Server| {
            server.node().is_some_and(|node| node.cluster().role() == syncnet::consensus::ReplicaRole::Leader)
        };
        self.servers.iter().filter(leads).map(|server| server.at).collect()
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

pub fn password_hash(password: &SecretString) -> PasswordHash {
    PasswordHash(format!("hash of {}", password.0).into())
}
