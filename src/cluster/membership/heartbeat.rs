//! The failure detector. Every server sends heartbeats both as datagrams and over its links, because many networks drop
//! all datagrams.
//!
//! - A link reset means that the process has probably died. The server is suspected immediately, until it sends
//!   something again.
//! - A server that is silent for the failure timeout is also suspected. A false suspicion only costs a pre-vote, which
//!   the others reject.
//! - Datagrams show that a server is alive, but leading and following also require a working link. A link that has
//!   carried nothing for the failure timeout counts as broken, long before the OS would close the connection.

use crate::cluster::membership::peer::{PeerBeat, PeerLink, PeerState};
use crate::cluster::message::{ClusterMember, ClusterMessage, Datagram, Flags, GroupBeat, Heartbeat};
use crate::cluster::role::RoleState;
use crate::cluster::{Cluster, quorum};
use crate::config::{self};
use crate::limits;
use crate::types::{Boot, DirectoryId, GroupId, Level, LogIndex, Now, ServerId, Span, Tick};

impl Cluster {
    /// Registers a newly established link to a server. An existing link to that server is treated as reset.
    pub fn link_up(&mut self, now: Now, server: ServerId, directory: DirectoryId, boot: Boot) {
        self.wake(now);
        let at = self.now.tick;
        if !self.peers.contains_key(&server) {
            return;
        }
        if self.peer(server).is_some_and(|peer| peer.link.is_some()) {
            self.link_lost(server, "its link was replaced");
        }
        if let Some(peer) = self.peers.get_mut(&server) {
            peer.link = Some(PeerLink { directory, boot, heard_at: at, is_silent: false, is_busy: true, hello: None });
            peer.reset_at = None;
        }
        self.beat_due = true;
        self.report_peer(server, "");
        self.send_hello(server);
        self.greet(server);
        self.send_committed(server);
        self.ask_again();
        self.replica_link_up(server, directory);
        self.consider();
    }

    /// Handles a link that was reset or closed.
    pub fn link_down(&mut self, now: Now, server: ServerId) {
        self.wake(now);
        if self.peer(server).is_some_and(|peer| peer.link.is_some()) {
            self.link_lost(server, "its link was reset");
        }
    }

    fn link_lost(&mut self, server: ServerId, why: &str) {
        let at = self.now.tick;
        if let Some(peer) = self.peers.get_mut(&server) {
            peer.link = None;
            peer.reset_at = Some(at);
        }
        self.beat_due = true;
        self.report_peer(server, why);
        self.reads.link_down(server);
        self.repair_link_down(server);
        self.replica_link_down(server, why);
        self.consider();
    }

    /// Records activity on a link: bytes that are not a complete message yet, or not a consensus message. This matters
    /// on a slow link, where one append can take longer than the failure timeout.
    pub fn heard(&mut self, now: Now, server: ServerId) {
        self.wake(now);
        self.link_spoke(server);
        if let RoleState::Following(following) = &mut self.role
            && following.leader == server
        {
            following.beat_at = now.tick;
        }
    }

    pub(in crate::cluster) fn link_spoke(&mut self, server: ServerId) {
        let at = self.now.tick;
        let Some(link) = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut()) else {
            return;
        };
        link.heard_at = at;
        if std::mem::take(&mut link.is_silent) {
            self.event(Level::Info, format!("the link to {server} has recovered"));
            self.beat_due = true;
            self.consider();
        }
    }

    /// Handles a datagram that has been authenticated as coming from `from`.
    pub fn datagram(&mut self, now: Now, from: ServerId, directory: DirectoryId, datagram: Datagram) {
        self.wake(now);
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
        self.wake(now);
        self.link_spoke(from);
        if let Some(link) = self.peer(from).and_then(|peer| peer.link.as_ref()) {
            self.on_heartbeat(from, link.directory, heartbeat);
        }
    }

    fn on_heartbeat(&mut self, from: ServerId, directory: DirectoryId, heartbeat: Heartbeat) {
        let at = self.now.tick;
        if self.member_count() > 0 && !self.is_known(from, directory) {
            self.report_stranger(from, directory);
            return;
        }
        let Some(group) = heartbeat.groups.iter().find(|beat| beat.group == GroupId::ROOT).cloned() else {
            return;
        };
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        let before = peer.beat.as_ref().map(|beat| (beat.flags.formed, beat.leader));
        let formed = heartbeat.flags.formed;
        peer.beat = Some(PeerBeat {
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
            self.greet(from);
        }
        self.leader_beat(from, group.term, group.leader);
        // A server that has just joined or just lost its leader may give us a majority.
        let joined = before.is_none_or(|(formed, leader)| !formed || leader.is_some());
        if joined && formed && group.leader.is_none() {
            self.encourage();
        }
        self.consider();
    }

    /// Builds this server's heartbeat.
    pub(in crate::cluster) fn heartbeat(&self) -> Heartbeat {
        let flags = Flags { formed: self.formed(), fit: self.could_lead(), stopping: self.stopping.is_some() };
        let beat = GroupBeat {
            group: GroupId::ROOT,
            term: self.hard.term,
            leader: self.leader(),
            last: self.log.last(),
            commit: self.commit,
            digest: self.digests.back().copied().unwrap_or_default(),
        };
        let links = if self.formed() { self.working_members() } else { self.links().collect() };
        Heartbeat { flags, links, groups: vec![beat] }
    }

    /// Runs on every heartbeat interval: schedules a heartbeat and makes sure that no link stays idle.
    pub(in crate::cluster) fn pulse(&mut self) {
        self.beat_due = true;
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
            leader.pulse();
            return;
        }
        for server in pings {
            self.send(server, ClusterMessage::Ping);
            if let Some(link) = self.peers.get_mut(&server).and_then(|peer| peer.link.as_mut()) {
                link.is_busy = false;
            }
        }
    }

    /// Logs when a peer becomes suspected or alive. `why` is the reason for the suspicion, or empty if the peer was
    /// just heard from.
    pub(in crate::cluster) fn report_peer(&mut self, server: ServerId, why: &str) {
        let (now, timing) = (self.now.tick, self.config.timing);
        let Some(peer) = self.peers.get_mut(&server) else {
            return;
        };
        let alive = if why.is_empty() { peer.is_alive(now, &timing) } else { false };
        let before = peer.reported;
        if before == Some(alive) || (before.is_none() && !alive) {
            return;
        }
        peer.reported = Some(alive);
        match (before, alive) {
            (None, _) => self.event(Level::Info, format!("{server} is up")),
            (_, true) => self.event(Level::Info, format!("{server} is up again")),
            (_, false) => self.event(Level::Warn, format!("{server} appears to be down: {why}")),
        }
    }

    /// Suspects servers and links that have been silent for the failure timeout.
    pub(in crate::cluster) fn check_silence(&mut self) {
        if self.now.tick < self.guard_until {
            return;
        }
        let (now, timing) = (self.now.tick, self.config.timing);
        let over = |link: &PeerLink| !link.is_silent && now.since(link.heard_at) > timing.failure_timeout;
        let links: Vec<_> =
            self.peers.iter().filter(|(_, peer)| peer.link.as_ref().is_some_and(over)).map(|(&id, _)| id).collect();
        self.fell_silent(&links);
        let silent = |peer: &PeerState| peer.reported == Some(true) && !peer.is_alive(now, &timing);
        let servers: Vec<_> = self.peers.iter().filter(|(_, peer)| silent(peer)).map(|(&id, _)| id).collect();
        for server in servers {
            let why = format!("no contact for {} ms", timing.failure_timeout.as_ms());
            self.report_peer(server, &why);
            self.consider();
        }
    }

    /// Returns when the next link will reach the failure timeout if nothing arrives.
    pub(in crate::cluster) fn silence_at(&self) -> Option<Tick> {
        let links = self.peers.values().filter_map(|peer| peer.link.as_ref());
        let heard = links.filter(|link| !link.is_silent).map(|link| link.heard_at).min()?;
        let silent = heard.after(self.config.timing.failure_timeout).after(Span(1));
        Some(silent.max(self.guard_until))
    }

    /// Marks links as silent. If the leader's link is among them, the leader is declared lost.
    fn fell_silent(&mut self, servers: &[ServerId]) {
        let (now, timing) = (self.now.tick, self.config.timing);
        let ms = timing.failure_timeout.as_ms();
        for &server in servers {
            let Some(peer) = self.peers.get_mut(&server) else {
                continue;
            };
            if let Some(link) = &mut peer.link {
                link.is_silent = true;
            }
            if peer.is_alive(now, &timing) {
                let text = format!("the link to {server} has been silent for {ms} ms, although its datagrams arrive");
                self.event(Level::Warn, text);
            }
            self.beat_due = true;
        }
        if self.leader().is_some_and(|leader| servers.contains(&leader)) {
            self.lose_leader(&format!("its link has been silent for {ms} ms"));
        } else if !servers.is_empty() {
            self.consider();
        }
    }

    /// Records the digest of our state at a multiple of `limits::DIGEST_EVERY`, for comparison with the other servers.
    pub fn digest(&mut self, index: LogIndex, value: u64) {
        if self.digests.back().is_some_and(|&(last, _)| last >= index) {
            return;
        }
        self.digests.push_back((index, value));
        while self.digests.len() > limits::DIGESTS_KEPT {
            self.digests.pop_front();
        }
        let beats: Vec<_> = self.peers.keys().copied().collect();
        for server in beats {
            if let Some((directory, theirs)) = self.peer(server).and_then(|peer| peer.early_digest) {
                self.compare_digests(server, directory, theirs);
            }
        }
    }

    /// Returns the highest index at which a majority of members reported the same state digest as ours. A digest covers
    /// all earlier entries, so the states also matched at every earlier index.
    #[must_use]
    pub fn agreed(&self) -> LogIndex {
        let own = self.digests.back().map_or(LogIndex(0), |&(index, _)| index);
        let agreed = |member: &ClusterMember| {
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
        let members = self.roster.in_force().map_or(&[][..], |members| &members.members);
        quorum::reached(members.iter().map(agreed).collect())
    }

    fn compare_digests(&mut self, from: ServerId, directory: DirectoryId, (index, theirs): (LogIndex, u64)) {
        let ours = self.digests.iter().find(|&&(at, _)| at == index).map(|&(_, value)| value);
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        peer.early_digest = if ours.is_none() { Some((directory, (index, theirs))) } else { None };
        if ours == Some(theirs) && peer.agreed.is_none_or(|(of, at)| of != directory || at < index) {
            peer.agreed = Some((directory, index));
        }
        if ours.is_none_or(|ours| ours == theirs) || index.0 == 0 || peer.digest_reported >= index {
            return;
        }
        peer.digest_reported = index;
        let text = format!("the state of {from} differs from ours at index {index}: one of the two is corrupt");
        self.event(Level::Error, text);
    }

    /// Warns, once per directory, that a server has no vote because its data directory is not the one in the membership
    /// entry.
    pub(in crate::cluster) fn report_stranger(&mut self, server: ServerId, directory: DirectoryId) {
        let now = self.now.tick;
        if self.leader() == Some(server) {
            return; // A leader is a member; we just do not have its admission entry yet.
        }
        let quiet = |(known, at): (DirectoryId, Tick)| known == directory || now.since(at) < limits::COMPLAINT_INTERVAL;
        if let Some(peer) = self.peers.get_mut(&server)
            && !peer.stranger_reported.is_some_and(quiet)
        {
            peer.stranger_reported = Some((directory, now));
            let text = format!("{server} has a new data directory and cannot vote until it has caught up");
            self.event(Level::Warn, text);
        }
    }

    pub(in crate::cluster) fn peer(&self, server: ServerId) -> Option<&PeerState> {
        self.peers.get(&server)
    }

    /// Returns a server's preference as leader. Higher is better.
    pub(in crate::cluster) fn rank_of(&self, server: ServerId) -> u64 {
        let ring = if server == self.me { Some(self.ring) } else { self.peer(server).map(|peer| peer.ring) };
        ring.map_or(0, |ring| config::rank(GroupId::ROOT, ring))
    }
}
