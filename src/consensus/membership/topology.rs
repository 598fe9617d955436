//! Derives which servers are running and which of them have no link, from this server's links and those that the peers
//! list in their heartbeats. The results are only reported to operators; consensus does not depend on them.

use std::collections::BTreeSet;

use crate::consensus::Cluster;
use crate::types::ServerId;

impl Cluster {
    /// Returns the peers that this server or one of its linked peers hears from, except those that are shutting down.
    pub(crate) fn running_peers(&self) -> Vec<ServerId> {
        let is_listed = |server| self.reported_links().any(|(_, links)| links.contains(&server));
        let running = self.peer_statuses().filter(|peer| peer.is_here || is_listed(peer.server));
        running.filter(|peer| !(peer.is_here && peer.is_stopping)).map(|peer| peer.server).collect()
    }

    /// Returns the pairs of running servers in which at least one receives nothing from the other, smaller id first.
    pub(crate) fn missing_links(&self) -> BTreeSet<(ServerId, ServerId)> {
        let mut missing = BTreeSet::new();
        for server in self.running_peers() {
            let mut insert = |other: ServerId| missing.insert((server.min(other), server.max(other)));
            if !self.peer(server).is_some_and(|peer| peer.has_working_link()) {
                insert(self.me);
            }
            // Heartbeats list only the links to members.
            if !self.is_linked(server) || self.is_link_member(server) {
                for (peer, links) in self.reported_links() {
                    if peer != server && !links.contains(&server) {
                        insert(peer);
                    }
                }
            }
        }
        if self.formed() && !self.is_quarantining && self.is_member(self.me, self.directory) {
            let deaf = self.reported_links().filter(|(_, links)| !links.contains(&self.me));
            missing.extend(deaf.map(|(peer, _)| (peer.min(self.me), peer.max(self.me))));
        }
        missing
    }

    /// Returns the working links of each peer whose heartbeats currently arrive over a link.
    fn reported_links(&self) -> impl Iterator<Item = (ServerId, &[ServerId])> {
        self.peers.iter().filter(|(_, peer)| peer.is_listed && peer.has_working_link()).filter_map(|(&server, peer)| {
            let (link, heartbeat) = (peer.link.as_ref()?, peer.last_heartbeat.as_ref()?);
            (heartbeat.directory == link.directory).then_some((server, heartbeat.links.as_slice()))
        })
    }
}
