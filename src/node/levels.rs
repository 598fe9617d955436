//! Feature levels, which track what the binaries of all servers support. A binary supports every level up to its
//! highest peer protocol version, so the link handshake reveals it. The leader raises the cluster's level once all
//! servers have been seen to support a higher one.

use super::Node;
use crate::types::{FeatureLevel, ServerId};
use crate::wire::peer::VERSIONS;

/// The highest level that this binary supports.
pub(super) const OURS: FeatureLevel = FeatureLevel(VERSIONS.1);

impl Node {
    /// Returns the level that each server supports, or `None` if it has not been seen since this server started.
    fn programs(&self) -> impl Iterator<Item = (ServerId, Option<FeatureLevel>)> + '_ {
        let level = |server: ServerId| if server == self.me { Some(OURS) } else { self.levels.get(&server).copied() };
        self.config.servers.iter().map(move |server| (server.id, level(server.id)))
    }

    /// Returns the highest level that all servers support.
    pub(super) fn supported(&self) -> FeatureLevel {
        let levels = self.programs().map(|(_, level)| level.unwrap_or(FeatureLevel::RELEASED));
        levels.min().unwrap_or(OURS)
    }

    /// Returns the servers that do not support this level. The list is empty if all do, and this server has just not
    /// applied the raise yet.
    pub(super) fn behind(&self, needed: FeatureLevel) -> Vec<ServerId> {
        let is_behind = |(_, level): &(ServerId, Option<FeatureLevel>)| level.is_none_or(|level| level < needed);
        self.programs().filter(is_behind).map(|(server, _)| server).collect()
    }

    /// Returns the error message for a client that requested a feature of this level.
    pub(super) fn held_back(&self, needed: FeatureLevel) -> String {
        let behind: Vec<String> = self.behind(needed).iter().map(ToString::to_string).collect();
        match behind[..] {
            [] => "the cluster is being upgraded; try again in a moment".to_string(),
            _ => format!("not all servers support this feature yet: upgrade {}", behind.join(", ")),
        }
    }
}
