//! Feature levels, which track the features that all servers support. A binary's feature level equals its highest peer
//! protocol version, so peers learn it from the link handshake. The leader raises the cluster's level once it has seen
//! that every server supports a higher level.

use super::Node;
use crate::protocol::wire::peer::VERSIONS;
use crate::types::{FeatureLevel, ServerId};

/// The highest level that this binary supports.
pub(super) const SUPPORTED_LEVEL: FeatureLevel = FeatureLevel(VERSIONS.1);
/// The level that introduced accounts.
pub(super) const ACCOUNTS_LEVEL: FeatureLevel = FeatureLevel(5);

impl Node {
    /// Returns the level that each server supports. The level is `None` for a peer that has not connected since this
    /// server started.
    fn server_levels(&self) -> impl Iterator<Item = (ServerId, Option<FeatureLevel>)> + '_ {
        let level = |server: ServerId| {
            if server == self.me { Some(SUPPORTED_LEVEL) } else { self.peers.levels.get(&server).copied() }
        };
        self.config.servers.iter().map(move |server| (server.id, level(server.id)))
    }

    /// Returns the highest level that all servers support.
    pub(super) fn common_level(&self) -> FeatureLevel {
        let levels = self.server_levels().map(|(_, level)| level.unwrap_or(FeatureLevel::RELEASED));
        levels.min().unwrap_or(SUPPORTED_LEVEL)
    }

    /// Returns the servers that do not support the level `needed`. The list can be empty even though the level is not
    /// in effect yet, because this server may not have applied the entry that raises it.
    pub(super) fn servers_below(&self, needed: FeatureLevel) -> Vec<ServerId> {
        let is_behind = |(_, level): &(ServerId, Option<FeatureLevel>)| level.is_none_or(|level| level < needed);
        self.server_levels().filter(is_behind).map(|(server, _)| server).collect()
    }

    /// Returns false if uploads are turned off, or wait for an upgrade. If this server's state may be out of date, or the
    /// level is about to be raised, it returns true, so that a client is told to retry instead of losing its file.
    pub(crate) fn stores_files(&self) -> bool {
        let has_level = self.state.level() >= FeatureLevel::FILES || self.common_level() >= FeatureLevel::FILES;
        self.config.files.size_max > 0 && (has_level || !self.is_serving())
    }

    /// Returns the error message for a client that requested a feature of this level.
    pub(super) fn upgrade_needed_message(&self, needed: FeatureLevel) -> String {
        let behind: Vec<String> = self.servers_below(needed).iter().map(ToString::to_string).collect();
        match behind[..] {
            [] => "the cluster is being upgraded; try again in a moment".to_string(),
            _ => format!("not all servers support this feature yet: upgrade {}", behind.join(", ")),
        }
    }
}
