//! The failure detector. Every server sends heartbeats both as datagrams and over its links, because many networks drop
//! all datagrams.
//!
//! - A link reset means that the process has probably died. The server is suspected immediately, until it sends
//!   something again.
//! - A server that is silent for the failure timeout is also suspected. A false suspicion only costs a pre-vote, which
//!   the others reject.
//! - Datagrams show that a server is alive, but leading and following also require a working link. A link that has
//!   carried nothing for the failure timeout counts as broken, long before the OS would close the connection.

use crate::config::{self};
use crate::consensus::links::pacer::Pacer;
use crate::consensus::membership::peer::{PeerHeartbeat, PeerLink, PeerState};
use crate::consensus::message::{ClusterMessage, Datagram, GroupHeartbeat, Heartbeat, HeartbeatFlags};
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, quorum};
use crate::limits;
use crate::model::{Member, Membership};
use crate::types::{Boot, DirectoryId, GroupId, LogIndex, LogLevel, Now, RingPosition, ServerId, Tick};

impl Cluster {
    /// Registers a newly established link to a server. An existing link to that server is treated as reset.
    pub fn link_up(&mut self, now: Now, server: ServerId, directory: DirectoryId, boot: Boot) {
        self.advance_clock(now);
        let at = self.now.tick;
        if server == self.me || (self.peers.len() >= limits::PEERS_MAX && !self.peers.contains_key(&server)) {
            return;
        }
        if self.peer(server).is_some_and(|peer| peer.link.is_some()) {
            self.link_lost(server, "its link was replaced");
        }
        let peer = self.peers.entry(server).or_insert(PeerState::new(RingPosition(0)));
        peer.link = Some(PeerLink {
            directory,
            boot,
            last_received_at: at,
            is_silent: false,
            is_busy: true,
            hello: None,
            pacer: Pacer::default(),
            supports_follower_commit: false,
            obsolete_round: None,
        });
        peer.reset_at = None;
        peer.failures.on_link_up(directory, boot);
        self.heartbeat_due = true;
        self.report_peer(server, "");
        self.send_hello(server);
        self.send_first_entry(server);
        self.send_committed(server);
        self.notify_if_removed(server);
        self.restart_fetch_round();
        self.replica_link_up(server, directory);
        self.maybe_campaign();
    }

    /// Handles a link that was reset or closed.
    pub fn link_down(&mut self, now: Now, server: ServerId) {
        self.advance_clock(now);
        if self.peer(server).is_some_and(|peer| peer.link.is_some()) {
            self.link_lost(server, "its link was reset");
        }
    }

    fn link_lost(&mut self, server: ServerId, reason: &str) {
        let at = self.now.tick;
        if let Some(peer) = self.peers.get_mut(&server) {
            peer.link = None;
            peer.reset_at = Some(at);
            peer.failures.on_link_failed(at);
        }
        self.peers.retain(|_, peer| peer.is_listed || peer.link.is_some());
        self.heartbeat_due = true;
        self.report_peer(server, reason);
        self.reads.link_down(server);
        self.repair_link_down(server);
        self.replica_link_down(server, reason);
        self.maybe_campaign();
    }

    /// Records that a link received data other than a complete consensus message, such as part of a frame. This keeps a
    /// slow link from timing out when a single append takes longer than the failure timeout to arrive.
    pub fn link_activity(&mut self, now: Now, server: ServerId) {
        self.advance_clock(now);
        self.record_link_activity(server);
        if let RoleState::Following(following) = &mut self.role
            && following.leader == server
        {
            following.heartbeat_at = now.tick;
        }
    }

    pub(in crate::consensus) fn record_link_activity(&mut self, server: ServerId) {
        let at = self.now.tick;
        let Some(link) = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut()) else {
            return;
        };
        link.last_received_at = at;
        if std::mem::take(&mut link.is_silent) {
            self.log_event(LogLevel::Info, format!("the link to {server} has recovered"));
            self.heartbeat_due = true;
            self.maybe_campaign();
        }
    }

    /// Handles a datagram that has been authenticated as coming from `from`.
    pub fn datagram(&mut self, now: Now, from: ServerId, directory: DirectoryId, datagram: Datagram) {
        self.advance_clock(now);
        if !self.peers.contains_key(&from) {
            return;
        }
        match datagram {
            Datagram::Heartbeat(heartbeat) => self.on_heartbeat(from, directory, heartbeat),
            Datagram::Token { to, group, token } => {
                let counts = self.is_member(from, directory);
                if to == self.me && group == GroupId::ROOT && counts {
                    self.on_token(token);
                }
            }
        }
    }

    /// Handles a heartbeat received over a link.
    pub fn link_heartbeat(&mut self, now: Now, from: ServerId, heartbeat: Heartbeat) {
        self.advance_clock(now);
        self.record_link_activity(from);
        if let Some(link) = self.peer(from).and_then(|peer| peer.link.as_ref()) {
            self.on_heartbeat(from, link.directory, heartbeat);
        }
    }

    fn on_heartbeat(&mut self, from: ServerId, directory: DirectoryId, heartbeat: Heartbeat) {
        let at = self.now.tick;
        if self.member_count() > 0 && !self.is_known(from, directory) {
            self.report_unknown_directory(from, directory);
            return;
        }
        let Some(group) = heartbeat.groups.iter().find(|beat| beat.group == GroupId::ROOT).cloned() else {
            return;
        };
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        let before = peer.last_heartbeat.as_ref().map(|beat| (beat.flags.formed, beat.leader));
        let formed = heartbeat.flags.formed;
        peer.last_heartbeat = Some(PeerHeartbeat {
            at,
            directory,
            flags: heartbeat.flags,
            links: heartbeat.links,
            term: group.term,
            leader: group.leader,
            last: group.last,
        });
        self.report_peer(from, "");
        self.compare_digests(from, directory, group.digest);
        if !formed {
            self.send_first_entry(from);
        }
        self.on_leader_heartbeat(from, group.term, group.leader);
        // A peer that has just joined the cluster or just lost its leader may now provide the vote that we need for a
        // majority.
        let joined = before.is_none_or(|(formed, leader)| !formed || leader.is_some());
        if joined && formed && group.leader.is_none() {
            self.allow_immediate_campaign();
        }
        self.maybe_campaign();
    }

    /// Builds this server's heartbeat.
    pub(in crate::consensus) fn heartbeat(&self) -> Heartbeat {
        let flags = HeartbeatFlags { formed: self.formed(), fit: self.could_lead(), stopping: self.stopping.is_some() };
        let beat = GroupHeartbeat {
            group: GroupId::ROOT,
            term: self.hard_state.term,
            leader: self.leader(),
            last: self.log.last(),
            commit: self.commit,
            digest: self.digests.back().copied().unwrap_or_default(),
        };
        let links =
            if self.formed() { self.working_members() } else { self.links().take(limits::SERVERS_MAX).collect() };
        Heartbeat { flags, links, groups: vec![beat] }
    }

    /// Runs once per heartbeat interval. Schedules a heartbeat and sends a keepalive on idle links.
    pub(in crate::consensus) fn on_heartbeat_tick(&mut self) {
        self.heartbeat_due = true;
        let mut pings = Vec::new();
        for (&server, peer) in &mut self.peers {
            if let Some(link) = &mut peer.link {
                if !link.is_busy {
                    pings.push(server);
                }
                link.is_busy = false;
            }
        }
        if let RoleState::Leader(leader) = &mut self.role {
            leader.schedule_heartbeats();
            return;
        }
        for server in pings {
            self.send(server, ClusterMessage::Ping);
            if let Some(link) = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut()) {
                link.is_busy = false;
            }
        }
    }

    /// Logs a change in a peer's liveness. `reason` explains why the peer is suspected to be down, and is empty if we
    /// have just heard from the peer.
    pub(in crate::consensus) fn report_peer(&mut self, server: ServerId, reason: &str) {
        let (now, timing) = (self.now.tick, self.config.timing);
        let Some(peer) = self.peers.get_mut(&server) else {
            return;
        };
        let alive = if reason.is_empty() { peer.is_alive(now, &timing) } else { false };
        let before = peer.reported_alive;
        if before == Some(alive) || (before.is_none() && !alive) {
            return;
        }
        peer.reported_alive = Some(alive);
        match (before, alive) {
            (None, _) => self.log_event(LogLevel::Info, format!("{server} is up")),
            (_, true) => self.log_event(LogLevel::Info, format!("{server} is up again")),
            (_, false) => self.log_event(LogLevel::Warn, format!("{server} appears to be down: {reason}")),
        }
    }

    /// Suspects servers and links that have been silent for the failure timeout.
    pub(in crate::consensus) fn check_silence(&mut self) {
        if self.now.tick < self.pause_grace_until {
            return;
        }
        let (now, timing) = (self.now.tick, self.config.timing);
        let timed_out = |peer: &PeerState| peer.silent_at(&timing).is_some_and(|at| now >= at);
        let links: Vec<_> = self.peers.iter().filter(|(_, peer)| timed_out(peer)).map(|(&id, _)| id).collect();
        self.mark_links_silent(&links);
        let silent = |peer: &PeerState| peer.reported_alive == Some(true) && !peer.is_alive(now, &timing);
        let servers: Vec<_> = self.peers.iter().filter(|(_, peer)| silent(peer)).map(|(&id, _)| id).collect();
        for server in servers {
            let reason = format!("no contact for {} ms", self.failure_timeout(server).as_ms());
            self.report_peer(server, &reason);
            self.maybe_campaign();
        }
    }

    /// Returns the earliest time at which a link will reach the failure timeout if no more data arrives.
    pub(in crate::consensus) fn silence_deadline(&self) -> Option<Tick> {
        let silent = self.peers.values().filter_map(|peer| peer.silent_at(&self.config.timing)).min()?;
        Some(silent.max(self.pause_grace_until))
    }

    /// Marks links as silent. If the leader's link is among them, the leader is declared lost.
    fn mark_links_silent(&mut self, servers: &[ServerId]) {
        let (now, timing) = (self.now.tick, self.config.timing);
        for &server in servers {
            let Some(peer) = self.peers.get_mut(&server) else {
                continue;
            };
            if let Some(link) = &mut peer.link {
                link.is_silent = true;
            }
            peer.failures.on_link_failed(now);
            if peer.is_alive(now, &timing) {
                let ms = peer.failure_timeout(&timing).as_ms();
                let text = format!("the link to {server} has been silent for {ms} ms, although its datagrams arrive");
                self.log_event(LogLevel::Warn, text);
            }
            self.heartbeat_due = true;
        }
        if let Some(leader) = self.leader().filter(|leader| servers.contains(leader)) {
            let ms = self.failure_timeout(leader).as_ms();
            self.lose_leader(&format!("its link has been silent for {ms} ms"));
        } else if !servers.is_empty() {
            self.maybe_campaign();
        }
    }

    /// Records the digest `value` of our state at `index`, so that it can be compared with the digests of the other
    /// servers. All servers must choose the same indexes.
    pub fn digest(&mut self, index: LogIndex, value: u64) {
        if self.digests.back().is_some_and(|&(last, _)| last >= index) {
            return;
        }
        self.digests.push_back((index, value));
        while self.digests.len() > limits::DIGESTS_RETAINED {
            self.digests.pop_front();
        }
        let peer_ids: Vec<_> = self.peers.keys().copied().collect();
        for server in peer_ids {
            if let Some((directory, theirs)) = self.peer(server).and_then(|peer| peer.pending_digest) {
                self.compare_digests(server, directory, theirs);
            }
        }
    }

    /// Returns the highest index at which a majority of voters reported the same state digest as ours. A digest covers
    /// all earlier entries, so the states also matched at every earlier index.
    #[must_use]
    pub fn agreed(&self) -> LogIndex {
        let own = self.digests.back().map_or(LogIndex(0), |&(index, _)| index);
        let agreed = |member: &Member| {
            if member.id == self.me {
                return own;
            }
            let theirs = self.peer(member.id).and_then(|peer| peer.agreed);
            theirs.map_or(
                LogIndex(0),
                |(directory, index)| {
                    if directory == member.directory { index } else { LogIndex(0) }
                },
            )
        };
        quorum::quorum_value(self.roster.active().into_iter().flat_map(Membership::voters).map(agreed).collect())
    }

    fn compare_digests(&mut self, from: ServerId, directory: DirectoryId, (index, theirs): (LogIndex, u64)) {
        let ours = self.digests.iter().find(|&&(at, _)| at == index).map(|&(_, value)| value);
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        peer.pending_digest = if ours.is_none() { Some((directory, (index, theirs))) } else { None };
        if ours == Some(theirs) && peer.agreed.is_none_or(|(of, at)| of != directory || at < index) {
            peer.agreed = Some((directory, index));
        }
        if ours.is_none_or(|ours| ours == theirs) || index.0 == 0 || peer.digest_reported >= index {
            return;
        }
        peer.digest_reported = index;
        let text = format!("the state of {from} differs from ours at index {index}: one of the two is corrupt");
        self.log_event(LogLevel::Error, text);
    }

    /// Warns that a server cannot vote because its data directory is not the one listed in the membership entry. The
    /// warning is logged once per directory.
    pub(in crate::consensus) fn report_unknown_directory(&mut self, server: ServerId, directory: DirectoryId) {
        let now = self.now.tick;
        if self.leader() == Some(server) || self.member(server).is_none() || self.membership_at_join().is_some() {
            return; // We have not received the entry that added or admitted it yet, or it has been removed.
        }
        let is_suppressed =
            |(known, at): (DirectoryId, Tick)| known == directory || now.since(at) < limits::WARNING_INTERVAL;
        if let Some(peer) = self.peers.get_mut(&server)
            && !peer.unknown_directory_reported.is_some_and(is_suppressed)
        {
            peer.unknown_directory_reported = Some((directory, now));
            let text = if self.roster.is_obsolete(directory) {
                format!("{server} has returned with an obsolete data directory and cannot vote")
            } else {
                format!("{server} has a new data directory and cannot vote until it has caught up")
            };
            self.log_event(LogLevel::Warn, text);
        }
    }

    pub(in crate::consensus) fn peer(&self, server: ServerId) -> Option<&PeerState> {
        self.peers.get(&server)
    }

    /// Returns a server's priority for becoming leader, derived from its ring position. Higher values are preferred.
    pub(in crate::consensus) fn rank_of(&self, server: ServerId) -> u64 {
        let ring = if server == self.me { Some(self.ring) } else { self.peer(server).map(|peer| peer.ring) };
        ring.map_or(0, |ring| config::rank(GroupId::ROOT, ring))
    }
}
