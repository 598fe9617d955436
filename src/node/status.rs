//! What a server says of itself, of the others and of rooms, without asking anybody.

use super::{Node, levels};
use crate::cluster::ReplicaRole;
use crate::talk::{Role, ServerAddress, StatusRow};
use crate::types::ConnId;

impl Node {
    /// Where clients reach the servers.
    pub(super) fn addresses(&self) -> Vec<ServerAddress> {
        let servers = self.config.servers.iter();
        servers
            .map(|server| ServerAddress {
                id: server.id,
                address: server.address(server.client_port),
                ring: server.ring.0,
                heartbeat_port: server.heartbeat_port,
            })
            .collect()
    }

    /// How this server is.
    pub(super) fn status_row(&self, asker: ConnId) -> StatusRow {
        let me = self.config.server(self.me);
        StatusRow {
            id: self.me,
            role: match self.cluster.role() {
                ReplicaRole::Leader => Role::Leader,
                ReplicaRole::Follower => Role::Follower,
                ReplicaRole::Candidate => Role::Candidate,
                ReplicaRole::Learner => Role::Learner,
            },
            leader: self.cluster.leader(),
            term: self.cluster.term().0,
            ring_position: me.map_or(0, |me| me.ring.0),
            uptime_ms: self.now.tick.since(self.started).as_ms(),
            clients: self.connections.clients_beside(asker) as u64,
            messages: self.state.messages(),
            commit: self.cluster.commit().0,
            applied: self.state.applied().0,
            last_log: self.cluster.last().index.0,
            repairing: self.halted.is_some() || self.cluster.is_repairing(),
            address: me.map_or_else(String::new, |me| me.address(me.client_port)),
            level: self.state.level(),
            supports: levels::OURS,
            serves: self.serves(),
            configured_auth: Some(self.config.chat.auth),
        }
    }
}
