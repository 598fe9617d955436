//! A data directory that returns after the cluster has replaced it, such as a volume that was once not mounted.
//!
//! It lacks the votes of its successor, so it cannot count again. Its server quarantines it and is admitted with an
//! empty one, but only when a leader says so whose quorum has responded since the directory returned. Without a quorum,
//! the old data may be the best that is left.

use crate::consensus::message::{ClusterMessage, LogPosition};
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::model::{MemberAddress, MemberRole};
use crate::types::{DirectoryId, ServerId, Term};

impl Cluster {
    /// Returns the members that are connected with a data directory that the cluster has replaced.
    pub(crate) fn obsolete_peers(&self) -> Vec<ServerId> {
        let is_replaced = |server: ServerId, directory| {
            self.roster.is_obsolete(directory)
                && !self.roster.is_removed(server, directory)
                && self.member(server).is_some_and(|it| it.role != MemberRole::Leaving && it.directory != directory)
        };
        self.links().filter(|&server| self.link_directory(server).is_some_and(|it| is_replaced(server, it))).collect()
    }

    /// Returns whether a member reports that `server` leads `term`. A leader that has restarted no longer knows which
    /// directories are obsolete, and may admit one again. A server that is catching up can have the entry that replaced the
    /// directory, and still need the one that admitted it, from that very directory.
    pub(in crate::consensus) fn is_followed_by_member(&self, server: ServerId, term: Term) -> bool {
        self.links().filter(|&other| other != server && self.is_link_member(other)).any(|member| {
            let heartbeat = self.peer(member).and_then(|peer| peer.last_heartbeat.as_ref());
            heartbeat.is_some_and(|it| it.term == term && it.leader == Some(server))
        })
    }

    /// On the leader, starts a round for each of the [`obsolete_peers`](Cluster::obsolete_peers), and notifies those
    /// whose round a quorum has acknowledged.
    pub(in crate::consensus) fn notify_obsolete_peers(&mut self) {
        for server in self.obsolete_peers() {
            if self.confirm_obsolete(server)
                && let Some((at, active)) = self.roster.active_entry()
                && let Some((member, directory)) = active.member(server).zip(self.link_directory(server))
            {
                let address = member.address.clone().map(Box::new);
                self.send(server, ClusterMessage::Obsolete { directory, at, address });
            }
        }
    }

    fn confirm_obsolete(&mut self, server: ServerId) -> bool {
        let link = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut());
        let (RoleState::Leader(leader), Some(link)) = (&mut self.role, link) else { return false };
        let Some((_, round)) = link.obsolete_round.filter(|(term, _)| *term == self.hard_state.term) else {
            leader.round += 1;
            link.obsolete_round = Some((self.hard_state.term, leader.round));
            return false;
        };
        let has_responded = |voter| voter == self.me || leader.progress.get(&voter).is_some_and(|it| it.round >= round);
        self.roster.is_settled() && self.commit >= leader.term_start && self.roster.is_quorum(has_responded)
    }

    /// Handles a leader's notice that the committed entry `at` lists this server with another data directory.
    pub(in crate::consensus) fn on_obsolete(
        &mut self,
        from: ServerId,
        directory: DirectoryId,
        at: LogPosition,
        address: Option<&MemberAddress>,
    ) {
        // A later leader that never knew this directory may have admitted it.
        let is_outdated = self.roster.latest_position() > at && self.roster.latest_contains(self.me, directory);
        if directory != self.directory || is_outdated || self.is_removed || !self.accepts_as_leader(from) {
            return;
        }
        let is_own = |listed: &MemberAddress| {
            self.config.server(self.me).is_some_and(|own| own.host == listed.host && own.peer_port == listed.peer_port)
        };
        match address.filter(|listed| !is_own(listed)) {
            // Otherwise a forgotten machine would displace its successor whenever that one restarts.
            Some(MemberAddress { host, peer_port, .. }) => {
                self.is_removed = true;
                self.outputs.push_back(ClusterOutput::Removed(format!(
                    "{} has been replaced by the server at {host} (peer port {peer_port}); to use this machine \
                     instead, start it with --join and an empty data directory",
                    self.me
                )));
            }
            None => self.request_quarantine(format!(
                "this data directory is obsolete: leader {from} has confirmed that the cluster replaced it with a newer one"
            )),
        }
    }
}
