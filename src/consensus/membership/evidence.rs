//! What this server has observed of each member, for health reports. Consensus does not depend on it.

use crate::consensus::Cluster;
use crate::consensus::replication::progress::SendMode;
use crate::consensus::role::RoleState;
use crate::types::{LogIndex, ServerId, Tick};

/// How a follower has responded to this leader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replication {
    pub responded_at: Tick,
    /// The highest index that the follower contributes to a commit.
    pub durable: LogIndex,
    pub is_sending_checkpoint: bool,
}

impl Cluster {
    pub(crate) fn has_working_link(&self, server: ServerId) -> bool {
        self.peer(server).is_some_and(|peer| peer.has_working_link())
    }

    /// Returns whether this server or a connected one uses another data directory than the membership lists.
    pub(crate) fn is_unadmitted(&self, server: ServerId) -> bool {
        let is_listed = |directory| self.is_member(server, directory);
        self.member_count() > 0 && !self.connected_directory(server).is_some_and(is_listed)
    }

    /// Returns `None` unless this server is the leader.
    pub(crate) fn replication_to(&self, server: ServerId) -> Option<Replication> {
        let RoleState::Leader(leader) = &self.role else { return None };
        leader.progress.get(&server).map(|progress| Replication {
            responded_at: progress.last_response_at,
            durable: progress.counted,
            is_sending_checkpoint: progress.mode == SendMode::Checkpoint,
        })
    }

    /// Returns the peers whose state differed from ours at the last comparison.
    pub(crate) fn peers_with_another_state(&self) -> impl Iterator<Item = ServerId> {
        let differing = self.peers.iter().filter(|(_, peer)| {
            peer.is_listed && peer.digest_reported > peer.agreed.map_or(LogIndex(0), |(_, index)| index)
        });
        differing.map(|(&server, _)| server)
    }
}
