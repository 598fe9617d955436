//! What a survey has learned about each server.

use std::collections::BTreeMap;

use super::exchange::{Endpoint, QueryError};
use crate::model::{ServerAddress, StatusRow};
use crate::types::ServerId;

/// The free bytes on the data disk of each server that has reported them.
pub(super) type FreeSpace = BTreeMap<ServerId, u64>;

/// The known state of one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerRow {
    /// The server ID, or the queried address if the ID is unknown.
    pub name: String,
    /// The `host:port` that the cluster advertises to clients.
    pub address: String,
    /// Ring position, if known.
    pub ring: Option<u16>,
    /// Heartbeat port, if known.
    pub heartbeat_port: Option<u16>,
    /// The server's status; `None` if it did not respond.
    pub answer: Option<StatusRow>,
    /// Where the server responded, if that is known.
    pub reached_at: Option<Endpoint>,
}

impl ServerRow {
    /// Creates a row for a known member of the cluster.
    #[must_use]
    pub fn known(server: &ServerAddress, response: Option<StatusRow>) -> ServerRow {
        ServerRow {
            name: server.id.to_string(),
            address: server.address.clone(),
            ring: Some(server.ring),
            heartbeat_port: Some(server.heartbeat_port),
            answer: response,
            reached_at: None,
        }
    }

    /// Creates a row for an unresponsive address that is not known to be a member.
    #[must_use]
    pub fn unknown(address: &str) -> ServerRow {
        ServerRow {
            name: address.to_string(),
            address: address.to_string(),
            ring: None,
            heartbeat_port: None,
            answer: None,
            reached_at: None,
        }
    }

    pub(super) fn id(&self) -> Option<ServerId> {
        ServerId::new(&self.name)
    }
}

pub(super) fn online(rows: &[ServerRow]) -> impl Iterator<Item = &StatusRow> {
    rows.iter().filter_map(|row| row.answer.as_ref())
}

/// Returns the number of committed log entries that a server has yet to apply.
pub(super) fn lag(rows: &[ServerRow], row: &StatusRow) -> u64 {
    online(rows).map(|other| other.commit).max().unwrap_or(0).saturating_sub(row.applied)
}

pub(super) fn is_offline(rows: &[ServerRow], id: &str) -> bool {
    rows.iter().any(|row| row.name == id && row.answer.is_none() && !is_unreachable(rows, row))
}

/// Returns whether a server did not respond although another server reports that it is running.
pub(super) fn is_unreachable(rows: &[ServerRow], row: &ServerRow) -> bool {
    let mut running = online(rows).flat_map(|status| &status.health.running);
    row.answer.is_none() && running.any(|id| id.as_str() == row.name)
}

/// The status of all servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// The cluster name, if any server responded.
    pub cluster: Option<String>,
    /// One row per server in ring order, or one per queried address if no server responded.
    pub rows: Vec<ServerRow>,
    /// The addresses that failed, with their errors.
    pub failures: Vec<(String, QueryError)>,
}

impl Survey {
    /// Returns the status of each server that responded, and where to contact it again.
    pub(crate) fn online(&self) -> impl Iterator<Item = (&StatusRow, Endpoint)> {
        self.rows.iter().filter_map(|row| {
            Some((row.answer.as_ref()?, row.reached_at.clone().unwrap_or_else(|| Endpoint::named(&row.address))))
        })
    }

    /// Returns the leader that the responding servers follow, if it is running but unreachable from here.
    pub(super) fn unreachable_leader(&self) -> Option<ServerId> {
        let leader = self.online().map(|(row, _)| row).max_by_key(|row| (row.term, row.leader))?.leader?;
        self.rows.iter().any(|row| row.name == leader.as_str() && is_unreachable(&self.rows, row)).then_some(leader)
    }
}
