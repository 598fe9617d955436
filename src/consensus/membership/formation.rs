//! Cluster bootstrap: on the first start, the server with the highest ring position writes the membership entry (log
//! index 1) and sends it to the others.
//!
//! All configured servers must be connected and have empty logs. If a majority were enough, a server that lost its disk
//! and a server that never joined could together bootstrap a second cluster alongside the first. The bootstrapping
//! server sends the entry only after storing it durably, so there can never be two different first entries.

use crate::consensus::members::{
    ANY_SERVERS, JOIN_INSTEAD, cluster_members, config_mismatch, encode_members, fixed_membership, is_valid,
};
use crate::consensus::membership::peer::PeerHello;
use crate::consensus::message::{ClusterMember, ClusterMembers, ClusterMessage, Entry, EntryKind};
use crate::consensus::{Cluster, ClusterOutput, JoinStage};
use crate::limits;
use crate::types::{Blob, ClusterId, LogIndex, LogLevel, ServerId, Term};

/// The reason logged when a server with a replacement data directory blocks the bootstrap. Its log is empty, but other
/// servers that still have the old log may be about to start.
const REPLACED_REASON: &str = "its data directory replaces an earlier one, so it cannot bootstrap a cluster";

impl Cluster {
    /// Returns whether this server knows the cluster to be bootstrapped, that is, the first entry is committed.
    #[must_use]
    pub fn formed(&self) -> bool {
        self.member_count() > 0 && self.commit.0 >= 1
    }

    pub(in crate::consensus) fn on_hello(&mut self, from: ServerId, cluster: ClusterId, digest: u64, replaced: bool) {
        if digest != self.members_digest && digest != ANY_SERVERS && self.members_digest != ANY_SERVERS {
            let text = format!("{from} has a mismatched configuration (servers or ring positions)");
            self.log_event(LogLevel::Error, text);
        }
        let ours = self.sender().cluster;
        if cluster.0 != 0 && ours.0 != 0 && cluster != ours {
            self.log_event(LogLevel::Error, format!("{from} belongs to another cluster"));
        }
        if let Some(link) = self.peers.get_mut(&from).and_then(|peer| peer.link.as_mut()) {
            link.hello = Some(PeerHello { cluster, digest, replaced });
        }
        // The files of the founders may still list only each other, so only a later member can tell that they have lost
        // their disks.
        if cluster.0 != 0 && self.is_empty() && !self.replaced && self.config.server(from).is_none() {
            self.replaced = true;
            let text =
                format!("this server has no log, but {from} knows it as a member: it will not form a new cluster");
            self.log_event(LogLevel::Warn, text);
            self.links().collect::<Vec<_>>().into_iter().for_each(|server| self.send_hello(server));
        }
        self.send_first_entry(from);
        self.try_bootstrap();
    }

    pub(in crate::consensus) fn send_hello(&mut self, to: ServerId) {
        let hello = ClusterMessage::Hello {
            cluster: self.sender().cluster,
            members: self.members_digest,
            replaced: self.replaced,
        };
        self.send(to, hello);
    }

    /// Sends the first entry to a founding member whose log is empty. A server whose join is not committed yet would
    /// take that entry, which does not list it, for a configuration error.
    pub(in crate::consensus) fn send_first_entry(&mut self, server: ServerId) {
        let Some(link) = self.peer(server).and_then(|peer| peer.link.as_ref()) else {
            return;
        };
        let empty = link.hello.is_some_and(|hello| hello.cluster.0 == 0);
        if empty
            && self.formed()
            && self.durability.index().0 >= 1
            && self.is_member(server, link.directory)
            && let Some((LogIndex(1), first)) = self.membership()
            && first.member(server).is_some()
        {
            self.send(server, ClusterMessage::Form { members: cluster_members(first) });
        }
    }

    /// Returns whether this server has no log and is not joining an existing cluster.
    fn is_empty(&self) -> bool {
        self.join_stage() == JoinStage::Unformed
    }

    /// Lists the servers that block the bootstrap, each with the reason.
    fn bootstrap_blockers(&self) -> Vec<String> {
        let digest = self.members_digest;
        let mut blockers = Vec::new();
        for (server, peer) in &self.peers {
            match peer.link.as_ref().map(|link| link.hello) {
                None => blockers.push(format!("{server} (not connected)")),
                Some(None) => blockers.push(format!("{server} (no hello received)")),
                Some(Some(hello)) if hello.cluster.0 != 0 => {
                    blockers.push(format!("{server} (has not sent the membership yet)"))
                }
                // An empty server that waits to join is no sign of an existing cluster.
                Some(Some(hello))
                    if hello.digest == ANY_SERVERS && !hello.replaced && self.config.server(*server).is_none() => {}
                Some(Some(hello)) if hello.digest == ANY_SERVERS && digest != ANY_SERVERS && !hello.replaced => {
                    blockers.push(format!("{server} (started with --join, which a founder of a new cluster must omit)"))
                }
                Some(Some(hello)) if hello.digest != digest => {
                    blockers.push(format!("{server} (different configuration)"))
                }
                Some(Some(hello)) if hello.replaced => blockers.push(format!("{server} ({REPLACED_REASON})")),
                Some(Some(_)) => {}
            }
        }
        if self.replaced {
            blockers.push(format!("{} ({REPLACED_REASON})", self.me));
        } else if blockers.is_empty() && self.listens_until().is_some() {
            blockers.push("the members of an existing cluster, if there is one".to_owned());
        }
        blockers
    }

    /// Returns what an empty server waits for, and what its operator can do.
    pub(crate) fn describe_formation(&self) -> (String, &'static str) {
        let mut hellos = self.peers.values().filter_map(|peer| peer.link.as_ref()?.hello);
        let remedy = if self.replaced {
            "start the other members, whose leader then sends it the data; if most of them have lost theirs, see \
             docs/operate/recovery.md"
        } else if hellos.any(|hello| hello.cluster.0 != 0) {
            "a cluster exists already: to add this server, start it with --join and a member's address; if it is a member, \
             check that the others have a leader"
        } else {
            "start all configured servers to form a cluster, or start this one with --join to add it to an existing one"
        };
        let blockers = self.bootstrap_blockers();
        (
            if blockers.is_empty() { "the other servers to form the cluster".to_owned() } else { blockers.join(", ") },
            remedy,
        )
    }

    /// Bootstraps the cluster if all servers are connected with empty logs and this one has the highest ring position.
    pub(in crate::consensus) fn try_bootstrap(&mut self) {
        let highest = self.config.servers.iter().max_by_key(|server| server.ring).map(|server| server.id);
        if !self.is_empty() || highest != Some(self.me) || !self.bootstrap_blockers().is_empty() {
            return;
        }
        let mut members = Vec::new();
        for server in &self.config.servers {
            let link = self.peer(server.id).and_then(|peer| peer.link.as_ref());
            let directory = if server.id == self.me { Some(self.directory) } else { link.map(|link| link.directory) };
            let Some(directory) = directory else {
                return;
            };
            members.push(ClusterMember { id: server.id, ring: server.ring, directory });
        }
        members.sort_unstable_by_key(|member| member.id);
        let cluster = ClusterId(self.rng.between(1, u64::MAX - 1));
        self.log_event(LogLevel::Info, format!("all {} servers are connected: cluster formed", members.len()));
        if members.len() == 1 && !self.config.secrets.is_empty() {
            self.log_event(LogLevel::Info, format!("{} is the only server; {JOIN_INSTEAD}", self.me));
        }
        self.write_first_entry(ClusterMembers { cluster, members });
    }

    /// Writes the first entry, which is committed as soon as it is durable locally.
    fn write_first_entry(&mut self, members: ClusterMembers) {
        let term = Term(1);
        if self.hard_state.term < term {
            self.set_term(term, None);
        }
        let payload = Blob::new(&encode_members(&members));
        let entry = Entry { index: LogIndex(1), term, kind: EntryKind::Members, payload };
        self.roster.push(entry.position(), fixed_membership(&members));
        self.write_entry(entry);
    }

    pub(in crate::consensus) fn on_form(&mut self, from: ServerId, members: ClusterMembers) {
        if !self.is_empty() || !is_valid(&members) {
            return;
        }
        if let Some(mismatch) = config_mismatch(&fixed_membership(&members), &self.config) {
            self.outputs.push_back(ClusterOutput::Misconfigured(mismatch));
            return;
        }
        let ours = members.members.iter().any(|member| member.id == self.me && member.directory == self.directory);
        if !ours {
            let text =
                format!("{from} belongs to a cluster in which {} is listed with another data directory", self.me);
            self.log_event(LogLevel::Error, text);
            return;
        }
        self.log_event(LogLevel::Info, format!("cluster formed by {from}"));
        self.write_first_entry(members);
    }

    /// Commits the first entry as soon as it is durable locally. No quorum is needed, because no other first entry can
    /// exist.
    pub(in crate::consensus) fn commit_first_entry(&mut self) {
        let ours = self.is_member(self.me, self.directory);
        if ours
            && self.commit.0 == 0
            && self.durability.index().0 >= 1
            && self.log.term_at(LogIndex(1)) == Some(Term(1))
        {
            self.set_commit(LogIndex(1));
        }
    }

    /// Notifies the peers immediately after this server has joined the cluster.
    pub(in crate::consensus) fn on_cluster_formed(&mut self) {
        self.settle_join_request();
        self.heartbeat_due = true;
        let linked: Vec<_> = self.links().collect();
        for server in linked {
            self.send_hello(server);
            self.send_first_entry(server);
        }
        self.reset_election_timer();
        self.maybe_campaign();
    }

    /// Periodically logs which servers block the bootstrap.
    pub(in crate::consensus) fn report_formation(&mut self) {
        if self.formed() || self.now.tick < self.formation_report_at {
            return;
        }
        self.formation_report_at = self.now.tick.after(limits::FORMATION_REPORT_INTERVAL);
        if self.is_empty() && self.listens_until().is_none() {
            let (blockers, remedy) = self.describe_formation();
            self.log_event(LogLevel::Info, format!("cluster bootstrap is waiting for {blockers}; {remedy}"));
        }
    }
}
