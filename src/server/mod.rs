//! The server's event loop: a single thread that owns every socket and never blocks. All decisions are made by
//! [`node`](crate::node). This module feeds it bytes and time, and carries out its effects. It may depend on `node`,
//! `storage`, `protocol` and the modules below them.
//!
//! One iteration: wait → read a bounded amount from each ready socket → pass the inputs to the node → drain its effects
//! → submit one batch to the log writer, and write once to each peer and each ready client. Datagrams and peer links
//! are handled before clients, so that client load never looks like a server failure.
//!
//! Start reading at [`event_loop`]. Client connections are in [`clients`], peer links and heartbeats in [`peers`], and
//! the work done outside the loop in [`workers`]. The supporting modules are [`listener`], [`timers`], [`ready_list`],
//! [`buffer`], [`signals`] and [`clock`].

mod acceptor;
pub mod buffer;
pub mod clients;
pub mod clock;
pub mod event_loop;
mod http_settings;
mod joining;
pub mod listener;
mod local_clients;
mod local_problems;
pub mod membership;
mod peer_network;
pub mod peers;
pub(crate) mod proxy_sessions;
pub mod ready_list;
pub mod signals;
pub mod startup;
pub(crate) mod succession;
pub mod timers;
mod tls_settings;
pub mod warnings;
pub mod workers;

use std::fmt;

use mio::Registry;

use crate::consensus::message::SenderIdentity;
use crate::types::{ConnId, Now, ServerId};
use timers::Timers;

released_paths!(server);

/// A fatal server error. [`ServerError::code`] maps it to the exit code of `syncnetd`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerError {
    /// The configuration does not match the cluster or cannot work on this machine.
    Misconfigured(String),
    /// An address or directory is in use or not permitted, or the server's own host cannot be resolved.
    Taken(String),
    /// The data on disk is corrupt or cannot be trusted.
    Damaged(String),
    /// The disk is full.
    Full(String),
    /// The disk or another system resource failed.
    Failed(String),
}

impl ServerError {
    /// Returns the exit code.
    #[must_use]
    pub fn code(&self) -> u8 {
        match self {
            ServerError::Misconfigured(_) => 2,
            ServerError::Taken(_) => 3,
            ServerError::Damaged(_) => 5,
            ServerError::Full(_) | ServerError::Failed(_) => 6,
        }
    }
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ServerError::Misconfigured(text)
            | ServerError::Taken(text)
            | ServerError::Damaged(text)
            | ServerError::Full(text)
            | ServerError::Failed(text) => f.write_str(text),
        }
    }
}

impl std::error::Error for ServerError {}

fn system_error<E: fmt::Display>(what: &'static str) -> impl FnOnce(E) -> ServerError {
    move |error| ServerError::Failed(format!("{what}: {error}"))
}

/// Identifies one of the server's listeners.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ListenerKind {
    /// The native client protocol.
    Client,
    /// The HTTP API and web UI.
    Web,
    /// Links from other servers.
    Peer,
}

/// Identifies a timer of the event loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TimerKey {
    /// Deadline for a client to send its hello or complete its request.
    Hello(ConnId),
    /// Deadline for a closing client connection to drain.
    Linger(ConnId),
    /// Deadline for a peer to complete the handshake or, if it was rejected, to read the rejection.
    Shake(ConnId),
    /// Check whether a peer link has been idle for too long.
    Silence(ConnId),
    /// Dial a server.
    Dial(ServerId),
    /// Resume a listener that ran out of file descriptors.
    Accept(ListenerKind),
    /// Resume rate-limited clients.
    RateLimit,
    /// Run the periodic HTTP keepalive and ban check.
    Keepalive,
    /// Stop waiting for blocked clients during a graceful shutdown.
    AbandonClients,
    /// Deadline for the whole graceful shutdown.
    Stop,
    /// Check the file link to a server, or dial it again.
    FileLink(ServerId),
}

/// Allocates connection ids, which are never reused.
#[derive(Debug)]
pub struct ConnIdAllocator(u64);

impl ConnIdAllocator {
    /// Creates an allocator whose ids follow `last`, the highest fixed poll token.
    #[must_use]
    pub fn after(last: u64) -> ConnIdAllocator {
        ConnIdAllocator(last)
    }

    /// Returns a new id.
    pub fn allocate(&mut self) -> ConnId {
        self.0 += 1;
        ConnId(self.0)
    }
}

/// State shared by all components during an iteration.
#[derive(Debug)]
pub struct LoopContext<'a> {
    /// The current time.
    pub now: Now,
    /// This server's identity.
    pub sender: SenderIdentity,
    /// The event loop's timers.
    pub timers: &'a mut Timers<TimerKey>,
    /// The registry for new sockets.
    pub registry: &'a Registry,
    /// The allocator for connection ids.
    pub ids: &'a mut ConnIdAllocator,
}
