//! How a replica follows the membership in its log: whom it counts, whom it connects to, and when it has been removed.

use std::collections::BTreeMap;

use crate::config::{Config, ServerConfig};
use crate::consensus::members::{ANY_SERVERS, config_mismatch, configured_digest, decode_membership};
use crate::consensus::membership::joining::{JoinStage, OTHER_CLUSTER};
use crate::consensus::membership::peer::PeerState;
use crate::consensus::message::{ClusterMessage, Entry, EntryKind, LogPosition};
use crate::consensus::replication::progress::FollowerProgress;
use crate::consensus::role::RoleState;
use crate::consensus::{Cluster, ClusterOutput};
use crate::model::{Member, Membership};
use crate::types::{DirectoryId, GroupId, LogIndex, LogLevel, RingPosition, ServerId};

impl Cluster {
    /// Returns the last membership entry known to be committed, and its index.
    #[must_use]
    pub fn membership(&self) -> Option<(LogIndex, &Membership)> {
        self.roster.active_entry().filter(|_| self.formed()).map(|(at, membership)| (at.index, membership))
    }

    /// Returns whether the log has a membership entry that is not known to be committed.
    #[must_use]
    pub fn is_changing_members(&self) -> bool {
        !self.roster.is_settled()
    }

    /// Returns the voters once all entries are committed. Returns `None` until the log has an entry of the current
    /// term, because until then it may lack a change that an earlier leader has committed.
    pub(crate) fn upcoming_voters(&self) -> Option<Vec<ServerId>> {
        let latest = self.roster.latest().filter(|_| self.last().term == self.term())?;
        Some(latest.voters().map(|voter| voter.id).collect())
    }

    /// Adopts the settings of `config`. The configured servers stay those that this server started with.
    pub(crate) fn reconfigure(&mut self, config: &Config) {
        self.config = Config { servers: self.config.servers.clone(), ..config.clone() }.into();
    }

    /// Returns this server and the servers to connect to, sorted by id. The configuration fills in what the log lacks.
    pub(crate) fn servers(&self) -> Vec<ServerConfig> {
        let members = self.current_members();
        let server = |id: &ServerId| {
            let configured = self.config.server(*id);
            let Some(logged) = members.get(id).and_then(|member| member.server_config()) else {
                return configured.cloned();
            };
            Some(ServerConfig { listen: configured.and_then(|server| server.listen.clone()), ..logged })
        };
        self.rings().keys().filter_map(server).collect()
    }

    /// Returns the members of all entries that are or may become active, each as last listed.
    fn current_members(&self) -> BTreeMap<ServerId, &Member> {
        let told = self.membership_at_join();
        let memberships = self.roster.all().filter(|_| told.is_none()).chain(told);
        memberships.flat_map(|membership| &membership.members).map(|member| (member.id, member)).collect()
    }

    /// Returns the ring positions of this server and the servers to connect to.
    fn rings(&self) -> BTreeMap<ServerId, RingPosition> {
        let follows_log = self.membership_at_join().or(self.roster.latest()).is_some_and(Membership::is_dynamic);
        let configured = self.config.servers.iter().filter(|server| !follows_log || server.id == self.me);
        let members = self.current_members().into_values().map(|member| (member.id, member.ring));
        configured.map(|server| (server.id, server.ring)).chain(members).collect()
    }

    /// Updates everything that is derived from the roster. Called after each change to it.
    pub(in crate::consensus) fn follow_roster(&mut self) {
        self.settle_join_request();
        let mut rings = self.rings();
        self.ring = rings.remove(&self.me).unwrap_or(self.ring);
        // A server that is not listed stays until its link closes. It may be a leader whose entry we have yet to receive.
        self.peers.retain(|server, peer| rings.contains_key(server) || peer.link.is_some());
        self.peers.values_mut().for_each(|peer| peer.is_listed = false);
        for (&server, &ring) in &rings {
            let peer = self.peers.entry(server).or_insert(PeerState::new(ring));
            (peer.ring, peer.is_listed) = (ring, true);
        }
        let follows_file = self.join.told.is_none()
            && (self.member_count() > 0 || self.join_stage() != JoinStage::Requesting)
            && self.roster.latest().is_none_or(|it| !it.is_dynamic() && config_mismatch(it, &self.config).is_none());
        let digest = if follows_file { configured_digest(&self.config) } else { ANY_SERVERS };
        if std::mem::replace(&mut self.members_digest, digest) == ANY_SERVERS || digest == ANY_SERVERS {
            self.heartbeat_due = true;
            self.outputs.push_back(ClusterOutput::ServersChanged);
        }
        self.update_followers();
        for server in self.links().collect::<Vec<_>>() {
            self.notify_if_removed(server);
        }
        if self.roster.is_removed(self.me, self.directory) {
            self.on_removed(self.directory);
        }
    }

    /// On the leader, replicates to exactly the listed servers.
    pub(in crate::consensus) fn update_followers(&mut self) {
        let (now, next) = (self.now.tick, self.log.last().index.next());
        let RoleState::Leader(leader) = &mut self.role else {
            return;
        };
        leader.progress.retain(|server, _| self.peers.get(server).is_some_and(|peer| peer.is_listed));
        for (&server, peer) in self.peers.iter().filter(|(_, peer)| peer.is_listed) {
            leader.progress.entry(server).or_insert_with(|| {
                let mut progress = FollowerProgress::new(next, now);
                progress.directory = peer.link.as_ref().map(|link| link.directory);
                progress
            });
        }
    }

    // --- Queries ----------------------------------------------------------------------------------

    /// Returns a server as the active entry lists it or, failing that, a pending one.
    pub(in crate::consensus) fn member(&self, server: ServerId) -> Option<&Member> {
        self.roster.listings(server).next()
    }

    pub(in crate::consensus) fn member_count(&self) -> usize {
        self.roster.active().map_or(0, |members| members.members.len())
    }

    /// Returns whether the server is a member, of any role, with this data directory. Only then are its votes and
    /// responses recorded. They count toward the quorum of each entry in which it is a voter.
    pub(in crate::consensus) fn is_member(&self, server: ServerId, directory: DirectoryId) -> bool {
        self.roster.lists_only(server, directory)
    }

    /// Returns whether any membership entry in our log, committed or not, lists the server with this data directory.
    pub(in crate::consensus) fn is_known(&self, server: ServerId, directory: DirectoryId) -> bool {
        self.roster.listings(server).any(|member| member.directory == directory)
    }

    pub(crate) fn link_directory(&self, server: ServerId) -> Option<DirectoryId> {
        Some(self.peer(server)?.link.as_ref()?.directory)
    }

    /// Like [`is_member`](Cluster::is_member), using the data directory of the server's link.
    pub(in crate::consensus) fn is_link_member(&self, server: ServerId) -> bool {
        self.link_directory(server).is_some_and(|directory| self.is_member(server, directory))
    }

    /// Like [`is_known`](Cluster::is_known), using the data directory of the server's link.
    pub(in crate::consensus) fn is_link_known(&self, server: ServerId) -> bool {
        self.link_directory(server).is_some_and(|directory| self.is_known(server, directory))
    }

    /// Returns whether we accept a connected server as leader or candidate. It may be unknown to us, because we may be
    /// missing the entry that added it and can only get that entry from the leader. Accepting such a server is safe: a
    /// server campaigns only if its log makes it a voter (Ongaro's thesis, 2014, §4.1), and an elected server has all
    /// committed entries.
    pub(in crate::consensus) fn accepts_as_leader(&self, server: ServerId) -> bool {
        let Some(link) = self.peer(server).and_then(|peer| peer.link.as_ref()) else {
            return false;
        };
        let Some(ours) = self.cluster_id() else {
            return true;
        };
        let same_cluster = link.hello.is_some_and(|hello| hello.cluster == ours);
        self.is_known(server, link.directory) || (same_cluster && !self.roster.is_obsolete(link.directory))
    }

    // --- Entries ----------------------------------------------------------------------------------

    /// Activates membership entries that are now committed.
    pub(in crate::consensus) fn commit_members(&mut self) {
        let mut has_changed = false;
        while let Some(before) = self.roster.activate_next(self.commit) {
            has_changed = true;
            self.report_change(&before);
        }
        if !has_changed {
            return;
        }
        self.follow_roster();
        if !self.is_voter() {
            self.abort_campaign();
            match self.role {
                // A leader that has lost its vote can still replicate, which keeps the pause for writers short.
                RoleState::Leader(_) if self.is_member(self.me, self.directory) => self.check_transfer(),
                RoleState::Leader(_) => self.become_leaderless(false),
                _ => {}
            }
        }
        self.heartbeat_due = true;
        self.reset_election_timer();
        self.allow_immediate_campaign();
    }

    /// Logs how the active membership differs from `before`.
    fn report_change(&mut self, before: &Membership) {
        let Some((at, active)) = self.roster.active_entry().filter(|_| self.membership_at_join().is_none()) else {
            return;
        };
        let is_readmitted =
            |member: &&Member| before.member(member.id).is_some_and(|it| it.directory != member.directory);
        let text = match (active.members.iter().find(is_readmitted), &active.change) {
            (Some(member), _) if member.id != self.me => {
                format!("{} has caught up and can vote with its new data directory", member.id)
            }
            (Some(member), _) if member.directory == self.directory => {
                format!("{} has caught up and can vote again", self.me)
            }
            (Some(_), _) => {
                format!("this data directory of {} has been replaced by another one and can no longer vote", self.me)
            }
            (None, Some(change)) => format!("membership change at index {}: {}", at.index, change.summary),
            (None, None) => return,
        };
        self.log_event(LogLevel::Info, text);
    }

    /// Validates a membership entry from the leader and adds it to the roster. Returns whether it may be written to the
    /// log.
    pub(in crate::consensus) fn learn_members(&mut self, entry: &Entry) -> bool {
        let Some(found) = decode_membership(&entry.payload).filter(|_| entry.kind == EntryKind::Members) else {
            let text = format!("entry {} from the leader is not a valid membership entry", entry.index);
            self.log_event(LogLevel::Error, text);
            return false;
        };
        if self.cluster_id().is_some_and(|ours| ours != found.cluster)
            && (entry.index.0 > 1 || self.join.told.is_some())
        {
            let text = format!("entry {} from the leader belongs to another cluster", entry.index);
            self.log_event(LogLevel::Error, text);
            return false;
        }
        let is_first = self.member_count() == 0;
        self.roster.push(entry.position(), found);
        self.follow_roster();
        if is_first {
            self.report_catching_up();
        }
        true
    }

    /// Warns that this server has a new data directory and cannot vote yet. `commit_members` logs a second message once
    /// the server can vote again.
    pub(in crate::consensus) fn report_catching_up(&mut self) {
        if self.join_stage() == JoinStage::AwaitingAdmission && !self.is_known(self.me, self.directory) {
            let text = format!(
                "{} has a new data directory: it is copying data from its peers and cannot vote until it \
                     has caught up",
                self.me
            );
            self.log_event(LogLevel::Warn, text);
        }
    }

    /// Loads the membership entries found during recovery. Fails if the configuration is responsible for listing the
    /// servers and lists different ones, or if this server is to join a cluster other than its own.
    pub(in crate::consensus) fn recover_members(&mut self, entries: &[Entry]) -> Result<(), String> {
        for entry in entries {
            let members = decode_membership(&entry.payload)
                .ok_or_else(|| format!("cannot decode the membership entry at log index {}", entry.index))?;
            self.roster.push(entry.position(), members);
        }
        let Some(latest) = self.roster.latest() else {
            return Ok(());
        };
        let problem = match self.join.told.as_deref() {
            Some((_, told)) => (told.cluster != latest.cluster).then(|| OTHER_CLUSTER.to_owned()),
            // A server that is still copying the log may not have reached the entry that its configuration describes.
            None => config_mismatch(latest, &self.config).filter(|_| self.is_known(self.me, self.directory)),
        };
        problem.map_or(Ok(()), Err)
    }

    // --- Removal ----------------------------------------------------------------------------------

    /// Tells a connected server if it has been removed. It no longer receives the log, so it would not find out.
    pub(in crate::consensus) fn notify_if_removed(&mut self, server: ServerId) {
        if let Some(directory) = self.link_directory(server).filter(|&it| self.roster.is_removed(server, it)) {
            self.send(server, ClusterMessage::Removed { directory });
        }
    }

    pub(in crate::consensus) fn on_removed(&mut self, directory: DirectoryId) {
        if directory == self.directory && !std::mem::replace(&mut self.is_removed, true) {
            let text = format!(
                "{} has been removed from the cluster; to add it again, start it with --join and an empty data directory",
                self.me
            );
            self.outputs.push_back(ClusterOutput::Removed(text));
        }
    }

    // --- Commit index exchange --------------------------------------------------------------------

    /// Sends our commit index to a server.
    pub(in crate::consensus) fn send_committed(&mut self, to: ServerId) {
        self.send_committed_change(to);
        if let Some(at) = self.log.position(self.commit).filter(|at| at.index.0 > 0) {
            self.send(to, ClusterMessage::Committed { group: GroupId::ROOT, at });
        }
    }

    /// Tells a server that the last membership change is committed. Its log may end before our commit index, and it may
    /// be unable to win an election while it also needs a majority of the former voters.
    pub(in crate::consensus) fn send_committed_change(&mut self, to: ServerId) {
        if let Some((at, _)) = self.roster.active_entry().filter(|(at, it)| it.is_dynamic() && at.index <= self.commit)
        {
            self.send(to, ClusterMessage::Committed { group: GroupId::ROOT, at });
        }
    }

    /// Handles a peer's notification that the entry at `at` is committed. If our log contains the same entry, we
    /// advance our commit index to it.
    pub(in crate::consensus) fn on_committed(&mut self, from: ServerId, at: LogPosition) {
        if self.accepts_as_leader(from)
            && self.formed()
            && at.index > self.commit
            && self.log.term_at(at.index) == Some(at.term)
        {
            self.set_commit(at.index);
            self.maybe_campaign();
        }
    }
}
