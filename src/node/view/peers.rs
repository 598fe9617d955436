//! What the other servers have announced over their links.

use std::collections::BTreeMap;

use crate::config::{Config, SignOnRules};
use crate::consensus::Cluster;
use crate::model::AuthMode;
use crate::protocol::wire::peer::{ANNOUNCES_MAX_LEVEL, AnnouncedSettings};
use crate::types::{FeatureLevel, ServerId};

/// The last announcements of each peer. They are kept while a member's link is down, so that an outage never relaxes
/// the `auth` mode.
#[derive(Clone, Debug, Default)]
pub(in crate::node) struct Announcements {
    /// The highest feature level that each peer supports.
    pub levels: BTreeMap<ServerId, FeatureLevel>,
    /// The level at which each peer holds the cluster. A peer has no entry until it has said so on its latest link.
    pub holds: BTreeMap<ServerId, Option<FeatureLevel>>,
    /// The `auth` mode in each peer's file.
    pub auth: BTreeMap<ServerId, AuthMode>,
    pub settings: BTreeMap<ServerId, AnnouncedSettings>,
    /// Missing for a peer whose version does not send them.
    pub sign_on_rules: BTreeMap<ServerId, SignOnRules>,
}

impl Announcements {
    /// Returns whether a peer is known to support a version of the peer protocol.
    pub fn supports(&self, server: ServerId, version: u16) -> bool {
        self.levels.get(&server).is_some_and(|level| level.0 >= version)
    }

    /// Records the protocol version of a new link. Returns whether its two ends announce their holds.
    pub fn on_link_up(&mut self, server: ServerId, version: u16) -> bool {
        self.levels.insert(server, FeatureLevel(version));
        let announces = version >= ANNOUNCES_MAX_LEVEL;
        if announces {
            self.holds.remove(&server);
        } else {
            self.holds.insert(server, None);
        }
        announces
    }

    pub fn forget_levels_of_removed(&mut self, config: &Config, cluster: &Cluster) {
        forget_removed(&mut self.levels, config, cluster);
        forget_removed(&mut self.holds, config, cluster);
    }

    /// Returns the strictest mode that any peer has found in the log.
    pub fn logged_auth(&self) -> Option<AuthMode> {
        self.settings.values().filter_map(|peer| peer.logged_auth).max()
    }
}

/// Removes the entries of servers that are neither members nor connected.
pub(in crate::node) fn forget_removed<T>(table: &mut BTreeMap<ServerId, T>, config: &Config, cluster: &Cluster) {
    table.retain(|id, _| config.server(*id).is_some() || cluster.links().any(|link| link == *id));
}
