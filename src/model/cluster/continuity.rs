//! What a long-running client needs in order to notice that the cluster has changed: its identity, its servers, and
//! fingerprints of its history. The order of variants and fields is part of the native protocol.

use serde::{Deserialize, Serialize};

use crate::model::{InboxItem, MemberRole, RoomEvent};
use crate::types::{ClusterId, FeatureLevel, Lamport, LogIndex, Position, RoomId, ServerId};

/// The cluster as one server knows it. A client that may not view the cluster gets only `id`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ClusterInfo {
    /// 0 if the server has no committed entry yet. `syncnetctl restore` creates a cluster with a new id.
    pub id: ClusterId,
    /// The log index of the membership. A list with a lower index comes from a server that lags behind.
    pub version: LogIndex,
    pub servers: Vec<ServerInfo>,
    /// The time of the last command that the server has applied.
    pub applied: EventTime,
    /// The last entry with commands that the server has applied since it started. It covers the room ids and positions that
    /// a client knows without having seen an event.
    pub mark: Option<EventMark>,
    pub(crate) pins: Option<KeyPins>,
    /// The cluster's feature level, unless the server is older than 0.5.0. A token that may only post cannot ask for the status.
    pub(crate) level: Option<FeatureLevel>,
    /// The ids that the cluster had before its takeovers, latest first.
    pub(crate) former_ids: Vec<ClusterId>,
}

/// The fingerprints of a server's TLS key, and of the key that is going to replace it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct KeyPins {
    pub current: [u8; 32],
    pub next: Option<[u8; 32]>,
}

/// A member and its public addresses.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerInfo {
    pub id: ServerId,
    /// The `host:port` of the native protocol.
    pub address: String,
    pub http_address: Option<String>,
    pub role: MemberRole,
}

/// When an event happened. The Lamport time increases along the log, and at least one of the two fields increases from a
/// history to the one that replaces it. Two histories do not give the same value to different events, and neither edits
/// nor deletions change it, so it serves as the event's fingerprint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EventTime {
    /// The leader's clock, as Unix time in milliseconds.
    pub time_ms: u64,
    pub lamport: Lamport,
}

impl EventTime {
    /// Returns whether this event came after `other`. Either clock alone can go back: the wall time when it is reset, and the
    /// Lamport time when servers start from old copies of their data.
    pub(crate) fn follows(self, other: Option<EventTime>) -> bool {
        other.is_none_or(|other| self.time_ms > other.time_ms || self.lamport > other.lamport)
    }
}

/// An event that a client has seen. If the log has this event, it also has everything that preceded it, in any room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EventMark {
    pub room: RoomId,
    pub position: Position,
    pub fingerprint: EventTime,
}

impl EventMark {
    /// Stands for the log itself: its positions are log indexes, and an entry has the time of its first command.
    pub const LOG: RoomId = RoomId(0);

    #[must_use]
    pub fn new(room: RoomId, position: Position, lamport: Lamport, time_ms: u64) -> EventMark {
        EventMark { room, position, fingerprint: EventTime { time_ms, lamport } }
    }
}

impl RoomEvent<'_> {
    pub(crate) fn event_time(&self) -> EventTime {
        EventTime { time_ms: self.time_ms, lamport: self.lamport }
    }
}

impl InboxItem {
    pub(crate) fn event_time(&self) -> EventTime {
        EventTime { time_ms: self.time, lamport: self.id }
    }
}

/// Whether the log has the event of an [`EventMark`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum HistoryCheck {
    /// The server cannot tell: the event is no longer retained or is unreadable, or its room is deleted or hidden.
    Unknown,
    Intact,
    /// It has another event in that place, or none although it is up to date.
    Changed,
}
