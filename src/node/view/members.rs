//! The members of the cluster: their roles and their lag.

use super::View;
use crate::model::{MemberRole, Membership, MembershipStatus, ServerAddress};
use crate::types::{LogIndex, ServerId};

impl View {
    /// Returns the takeover that has created this cluster.
    pub fn takeover(&self) -> Option<&crate::model::TakeoverRecord> {
        self.takeover.as_ref().filter(|record| record.takeover.cluster == self.cluster.sender().cluster)
    }

    /// Returns the former members that the cluster awaits since its takeover.
    pub fn awaited(&self) -> impl Iterator<Item = ServerId> {
        self.takeover().into_iter().flat_map(|record| record.awaited())
    }

    /// Returns those of them that have not rejoined, not even as learners.
    pub fn absent_former_members(&self) -> impl Iterator<Item = ServerId> {
        self.awaited().filter(|id| self.config.server(*id).is_none())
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
