//! A server's recent cluster history: leader changes, outages and other events.

use serde::{Deserialize, Serialize};

use crate::types::ServerId;

/// The words with which an event reports the loss of the quorum. `syncnetctl watch` of every release looks for them.
pub(crate) const OUTAGE_EVENT: &str = "No new messages can be stored";

/// The last few minutes as seen by one server. The history is kept in memory and starts when the server starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterHistory {
    /// The server's clock. All times in this struct are Unix times in milliseconds.
    pub now_ms: u64,
    /// The start of the recorded history.
    pub since_ms: u64,
    /// Changes in server activity, oldest first. For each server, this includes the last change before the requested
    /// start time.
    pub changes: Vec<ActivityChange>,
    /// Metric samples, oldest first.
    pub samples: Vec<Sample>,
    /// Cluster events, oldest first.
    pub events: Vec<ClusterEvent>,
    /// The number of users connected to this server.
    pub people: u64,
    /// Free and total disk space in bytes, or 0 if unknown.
    pub disk: (u64, u64),
    /// The servers that could take over as leader now. This is known only to the leader.
    pub heirs: Vec<ServerId>,
    /// Whether leadership returns to the server with the highest ring position a minute after a manual transfer.
    pub goes_back: bool,
}

/// The time at which a server's activity changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ActivityChange {
    pub at_ms: u64,
    pub server: ServerId,
    pub does: ServerActivity,
}

/// What a server is doing in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServerActivity {
    Leads,
    Follows,
    /// The server is fetching log entries that it missed.
    CatchesUp,
    /// The server is not responding.
    Silent,
}

/// This server's metrics for the interval since the previous sample.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Sample {
    pub at_ms: u64,
    /// The number of messages from this server's clients that were stored, per minute.
    pub messages_a_minute: u32,
    /// The average disk write latency in microseconds, or 0 if there were no writes.
    pub write_us: u32,
}

/// An event that concerns a server, described in a sentence or two.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterEvent {
    pub at_ms: u64,
    pub server: ServerId,
    pub text: String,
}
