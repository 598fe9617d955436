//! The node's interface: its setup, inputs and effects.

mod provider;

pub use provider::{Flow, ProviderError, ProviderJob, ProviderReport, ProviderUser, RefusedUser};

use std::sync::Arc;

use crate::chat::State;
use crate::chat::command::PasswordHash;
use crate::config::{Config, Secret};
use crate::consensus::message::{Datagram, Recovered};
use crate::model::{DeliveryJob, DeliveryReport, Request, Response, SecretString};
use crate::protocol::Codec;
use crate::protocol::wire::peer::PeerMessage;
use crate::storage::files::{FileJob, FileReport};
use crate::storage::log::{Append, EventRef, ReadRequest, ReadResponse};
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport};
use crate::types::{AppendId, Boot, ConnId, DirectoryId, LogIndex, LogLevel, Origin, Position, RoomId, Seq, ServerId};

/// Everything needed to create a node.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The cluster's configuration.
    pub config: Arc<Config>,
    /// This server's id.
    pub me: ServerId,
    /// The id of its data directory.
    pub directory: DirectoryId,
    /// The number of times a server has started with that directory.
    pub boot: Boot,
    /// The recovered log.
    pub recovered: Recovered,
    /// The state from the latest checkpoint, or [`State::new`] if there is none.
    pub state: State,
    /// Whether this directory replaces an earlier one that was lost or can no longer be trusted.
    pub replaced: bool,
    /// The seed for all random decisions.
    pub seed: u64,
}

/// An input to the node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    /// A client sent its hello. Carries the encoding for its room events, and its network.
    ClientCame(ConnId, Codec, Origin),
    /// The client that just came has proved the cluster secret on the operator channel.
    SecretProved(ConnId),
    /// A proxy session connected. It does not subscribe to rooms.
    AgentCame(ConnId, Origin),
    /// A request from a client.
    Client(ConnId, Request),
    /// A client's connection was closed.
    ClientGone(ConnId),
    /// The handshake with a peer completed.
    LinkUp {
        /// The peer.
        server: ServerId,
        /// The id of its data directory.
        directory: DirectoryId,
        /// The number of times a server has started with that directory.
        boot: Boot,
        /// The highest peer protocol version that both sides support.
        version: u16,
    },
    /// The link to a peer was closed.
    LinkDown {
        /// The peer.
        server: ServerId,
    },
    /// A link received part of a frame. This shows that the peer is alive while a large frame arrives.
    Heard(ServerId),
    /// A message from a peer.
    Peer(ServerId, PeerMessage),
    /// A verified datagram: it is from this cluster, authentic, and not a replay.
    Datagram(ServerId, DirectoryId, Datagram),
    /// All appends up to this one are durable.
    Persisted(AppendId),
    /// A response from the log reader.
    Read(ReadResponse),
    /// A report from the maintenance worker.
    Kept(MaintenanceReport),
    /// A report from the file store.
    File(FileReport),
    /// The reloaded cluster secrets. A client that knows one of them is an operator.
    Secrets(Vec<Secret>),
    /// The configuration file was read again. `None` if it is invalid.
    Reload(Option<Arc<Config>>),
    /// The result of a password hash job.
    Hashed(u64, HashResult),
    /// A report from the delivery workers.
    Delivery(DeliveryReport),
    /// The result of a job for the identity provider.
    Provider(u64, Box<ProviderReport>),
    /// The deadline has passed, or an iteration starts without any other input.
    Timer,
    /// Shut down gracefully: transfer leadership, then emit [`Effect::Stopped`].
    Stop,
}

/// An action for the server to perform. Performing it never calls back into the node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Effect {
    /// Pass this to the log writer.
    Append(Append),
    /// Add these events to the log reader's index, before any later read.
    Index(Vec<EventRef>),
    /// Send this request to the log reader.
    Read(ReadRequest),
    /// A checkpoint was installed. Each room continues from the given last position and message number, and no earlier
    /// events are retained. Must be performed before any later read.
    Seed(Vec<(RoomId, Position, Seq)>),
    /// Hide the contents of entries up to this index. Must be performed before any later read.
    Trim(LogIndex),
    /// Pass this job to the maintenance worker.
    Keep(MaintenanceJob),
    /// Pass this job to the file store.
    File(FileJob),
    /// Run a password job on another thread, and report the result with [`Input::Hashed`]. At most `limits::HASHES_MAX`
    /// are in flight.
    Hash(u64, HashJob),
    /// Start this job on a delivery worker at once, and report the result with [`Input::Delivery`].
    Delivery(DeliveryJob),
    /// Call the identity provider on another thread, and report the result with [`Input::Provider`].
    Provider(u64, Box<ProviderJob>),
    /// Send this to a peer, if its link is up.
    Peer(ServerId, PeerMessage),
    /// Send this datagram to all servers, or to the one that it is addressed to.
    Datagram(Datagram),
    /// Send a response to a client.
    Reply(ConnId, Response),
    /// Send the process's resource usage in response to the query with this id. The node cannot do this itself, because
    /// the data comes from the operating system.
    Usage(ConnId, u64),
    /// These connections may have events to send: call [`Node::next_delivery`](crate::node) for each. They are batched
    /// into one effect per iteration, because a message in a large room can go to thousands of connections.
    Deliver(Vec<ConnId>),
    /// Close the connection after its responses are sent.
    Close(ConnId),
    /// Write a line to the server log.
    Event(LogEvent),
    /// The node has finished shutting down.
    Stopped,
    /// The first entry of the cluster's log does not match the configuration. The process must exit with this message.
    Misconfigured(String),
    /// This data directory can no longer be trusted. The process must restart with a new one, and fetch the data from
    /// the other servers. Carries the reason.
    Renounce(String),
    /// The effective configuration has changed. It starts out equal to [`Setup::config`].
    Config(Arc<Config>),
    /// This server has been removed from the cluster. The process must stop, and log this message.
    Removed(String),
}

/// A line for the server log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogEvent {
    /// The severity.
    pub level: LogLevel,
    /// The message.
    pub text: String,
}

/// A job for the hashing thread: verify a password, hash a new one, or both. Each step takes the same time regardless
/// of its result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashJob {
    /// A password to verify, and the stored hash. If there is no stored hash, the password is checked against a dummy
    /// hash that never matches.
    pub check: Option<(SecretString, Option<PasswordHash>)>,
    /// A new password to hash.
    pub make: Option<SecretString>,
}

/// The result of a [`HashJob`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashResult {
    pub is_right: bool,
    pub made: Option<PasswordHash>,
}
