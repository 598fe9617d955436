//! The members of the cluster: their roles, their lag and the feature levels that they support.

use super::View;
use crate::model::{MemberRole, Membership, MembershipStatus, ServerAddress};
use crate::node::feature_levels::SUPPORTED_LEVEL;
use crate::types::{FeatureLevel, LogIndex, ServerId};

impl View {
    /// Returns the level that each server supports. The level is `None` for a peer that has not connected since this
    /// server started.
    fn server_levels(&self) -> impl Iterator<Item = (ServerId, Option<FeatureLevel>)> + '_ {
        let level = |server: ServerId| {
            if server == self.me { Some(SUPPORTED_LEVEL) } else { self.peers.levels.get(&server).copied() }
        };
        self.config.servers.iter().map(move |server| (server.id, level(server.id)))
    }

    /// Returns the highest level that all servers support.
    pub fn common_level(&self) -> FeatureLevel {
        let levels = self.server_levels().map(|(_, level)| level.unwrap_or(FeatureLevel::RELEASED));
        levels.min().unwrap_or(SUPPORTED_LEVEL)
    }

    /// Returns the servers that do not support the level `needed`. The list can be empty even though the level is not
    /// in effect yet, because this server may not have applied the entry that raises it.
    pub fn servers_below(&self, needed: FeatureLevel) -> Vec<ServerId> {
        let is_behind = |(_, level): &(ServerId, Option<FeatureLevel>)| level.is_none_or(|level| level < needed);
        self.server_levels().filter(is_behind).map(|(server, _)| server).collect()
    }

    /// Returns the error message for a client that requested a feature of this level.
    pub fn upgrade_needed_message(&self, needed: FeatureLevel) -> String {
        let behind: Vec<String> = self.servers_below(needed).iter().map(ToString::to_string).collect();
        match behind[..] {
            [] => "the cluster is being upgraded; try again in a moment".to_string(),
            _ => format!("not all servers support this feature yet: upgrade {}", behind.join(", ")),
        }
    }

    /// Returns how many committed entries a server lacks, or `None` if this server does not hear from it.
    pub fn lag_of(&self, server: ServerId) -> Option<u64> {
        if server == self.me {
            return Some(self.cluster.commit().0.saturating_sub(self.cluster.durable().0));
        }
        let peer = self.cluster.peer_statuses().find(|peer| peer.server == server && peer.is_here)?;
        let durable = self.cluster.followers().find(|(follower, _)| *follower == server).map(|(_, durable)| durable);
        let last = durable.or(peer.last.map(|(last, _)| last))?;
        Some(self.cluster.commit().0.saturating_sub(last.0))
    }

    /// Returns the role of each server in the effective configuration. One whose entry is not committed yet counts as a
    /// learner. Before the cluster is formed, all count as voters.
    pub fn roles(&self) -> impl Iterator<Item = (ServerId, MemberRole)> {
        let membership = self.current_membership();
        self.config.servers.iter().map(move |server| match membership {
            Some(membership) => (server.id, membership.member(server.id).map_or(MemberRole::Learner, |it| it.role)),
            None => (server.id, MemberRole::Voter),
        })
    }

    fn current_membership(&self) -> Option<&Membership> {
        self.cluster.membership_at_join().or(self.cluster.membership().map(|(_, membership)| membership))
    }

    pub fn membership_status(&self) -> MembershipStatus {
        let is_dynamic = self.current_membership().is_some_and(Membership::is_dynamic)
            || self.roles().any(|(_, role)| role != MemberRole::Voter);
        MembershipStatus {
            index: self.cluster.membership().filter(|_| is_dynamic).map_or(LogIndex(0), |(index, _)| index),
            roles: self.roles().filter(|_| is_dynamic).collect(),
            last_term: self.cluster.last().term.0,
        }
    }

    /// Returns the public client addresses of all servers.
    pub fn addresses(&self) -> Vec<ServerAddress> {
        let servers = self.config.servers.iter();
        servers
            .map(|server| ServerAddress {
                id: server.id,
                address: server.public_client_address(),
                ring: server.ring.0,
                heartbeat_port: self.config.heartbeat_port(server),
            })
            .collect()
    }
}
