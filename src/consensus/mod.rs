//! The consensus core: failure detection, leader election and log replication. It performs no I/O and depends only on
//! the utility modules.
//!
//! [`Cluster`] is one server's replica. Feed it one event (link change, message, datagram, timer, durable append),
//! drain [`Cluster::poll`] completely, then feed it the next event.
//!
//! Reading order:
//! 1. [`message`]: entries and peer messages.
//! 2. `role`: follower, candidate and leader, and the transitions between them.
//! 3. `election`: nomination, voting and leadership transfer.
//! 4. `replication`: log replication and commit, checkpoints, repair and linearizable reads.
//! 5. `membership`: the members, their liveness and cluster bootstrap.
//! 6. `links`: timeouts that follow the round trip, and the pacing of transfers.
//!
//! Shared helpers: [`chain`] (log checksum), [`members`] (membership entry encoding), `quorum` (majority arithmetic).

pub mod chain;
mod election;
mod links;
pub mod members;
mod membership;
pub mod message;
mod quorum;
mod replication;
mod role;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

pub(crate) use crate::consensus::membership::evidence::Replication;
pub(crate) use crate::consensus::membership::joining::{JoinPlan, JoinStage};
pub use crate::consensus::membership::peer::PeerStatus;

use crate::config::Config;
use crate::consensus::membership::joining::JoinState;
use crate::consensus::membership::peer::PeerState;
use crate::consensus::membership::roster::Roster;
use crate::consensus::message::{
    CheckpointId, ClusterMessage, Datagram, Entry, HardState, LogPosition, Record, Recovered, SenderIdentity,
};
use crate::consensus::replication::durability::Durability;
use crate::consensus::replication::memory_log::MemoryLog;
use crate::consensus::replication::read_index::Reads;
use crate::consensus::replication::repair::Repair;
use crate::consensus::role::{Leaderless, RoleState};
use crate::model::Membership;
use crate::types::{
    Blob, Boot, ClusterId, DirectoryId, GroupId, LogIndex, LogLevel, Now, RingPosition, ServerId, Span, Term, Tick,
};
use crate::util::rng::Rng;

/// The role of a replica, as shown in status output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ReplicaRole {
    Leader,
    /// A voting member, which may currently have no leader.
    Follower,
    /// Requesting votes.
    Candidate,
    /// Receives the log but cannot vote, because the cluster is not formed, this server is not a voter, or the
    /// membership lists a different data directory for it.
    Learner,
}

/// The reason for reading entries from disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReadPurpose {
    /// The entries are for the next append to a follower.
    Append,
    /// The entries are for a peer that is repairing its log.
    Fetch,
}

/// An action that the caller must perform.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ClusterOutput {
    /// Send the message over the link to the server, or drop it if the link is down.
    Send(ServerId, ClusterMessage),
    /// Multicast the datagram.
    Datagram(Datagram),
    /// Append the record to the log, then call [`Cluster::appended`] with the id of the append that contains it.
    Record(Record),
    /// Read entries that are no longer in memory and pass them to [`Cluster::entries_read`]. At most one read per
    /// server and purpose is outstanding.
    ReadEntries {
        follower: ServerId,
        purpose: ReadPurpose,
        from: LogIndex,
        /// The last index to read, inclusive.
        to: LogIndex,
        /// The maximum total size in bytes. A single entry is returned even if it is larger.
        bytes_max: usize,
    },
    /// The result of [`Cluster::read`]. All entries up to `index` must be applied before responding to the reader.
    ReadDone {
        /// The token returned by `read`.
        token: u64,
        /// `None` if no quorum responded in time.
        index: Option<LogIndex>,
    },
    /// [`Cluster::leader`] or its term has changed.
    LeaderChanged,
    /// Write a log message.
    Event { level: LogLevel, text: String },
    /// The membership in the log does not match the configuration. Exit with this message.
    Misconfigured(String),
    /// Read a checkpoint chunk and pass it to [`Cluster::checkpoint_read`]. At most one read per follower is
    /// outstanding.
    ReadCheckpoint {
        follower: ServerId,
        /// The checkpoint to read, or `None` for the oldest one.
        id: Option<CheckpointId>,
        offset: u64,
    },
    /// Store a chunk of the leader's checkpoint, then call [`Cluster::checkpoint_stored`].
    StoreCheckpoint { id: CheckpointId, offset: u64, bytes: Blob },
    /// This data directory may have lost a vote or an acknowledged entry. Quarantine it and restart with an empty one.
    Renounce(String),
    /// The servers to connect to, or their addresses, may have changed.
    ServersChanged,
    /// This server has been removed from the cluster. Exit with this message.
    Removed(String),
}

/// One server's replica: its log, its role and its view of the peers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Cluster {
    config: Arc<Config>,
    me: ServerId,
    directory: DirectoryId,
    boot: Boot,
    ring: RingPosition,
    rng: Rng,
    now: Now,
    /// No peer is suspected before this time. It is set when this process resumes from a pause, because messages from
    /// the peers may still be queued in our sockets.
    pause_grace_until: Tick,
    outputs: VecDeque<ClusterOutput>,
    /// The digest of the configured servers, or [`members::ANY_SERVERS`] if the log lists the servers.
    members_digest: u64,
    /// The other members, or the other configured servers until there are members, and any other connected server.
    peers: BTreeMap<ServerId, PeerState>,
    roster: Roster,
    join: JoinState,
    /// Whether [`ClusterOutput::Removed`] was emitted.
    is_removed: bool,
    /// Whether this data directory replaces one that was lost or quarantined.
    replaced: bool,
    /// Whether [`ClusterOutput::Renounce`] was emitted. If so, this replica no longer votes or acknowledges entries.
    is_quarantining: bool,
    /// The last written term, vote and commit index, which may not be durable yet.
    hard_state: HardState,
    log: MemoryLog,
    durability: Durability,
    commit: LogIndex,
    applied: LogIndex,
    role: RoleState,
    repair: Repair,
    /// When we started writing the current checkpoint chunk. `None` if no write is in progress.
    storing_since: Option<Tick>,
    /// The data directory of the learner that this leader last sought re-election for. See `prepare_admission`.
    reelected_for: Option<DirectoryId>,
    /// The candidate to send our vote to once the vote is durable.
    pending_vote: Option<ServerId>,
    reads: Reads,
    /// Whether the state machine keeps up well enough for this server to lead.
    fit: bool,
    /// Whether the disk has enough free space for a leader.
    has_disk_space: bool,
    stopping: Option<Tick>,
    /// Until when the last leadership transfer may be in progress.
    transfer_until: Tick,
    /// We do not campaign before this time, to avoid competing with the target of a transfer that has yet to win.
    defer_campaign_until: Tick,
    /// Whether we wait with our first campaign until we have tried to reach every member. One may have taken over.
    awaits_first_contact: bool,
    /// Whether we neither vote nor campaign, because we may be about to retire.
    abstains: bool,
    /// The last leader, or the target of its transfer. If another server leads next, this one has failed.
    expected_leader: Option<ServerId>,
    /// The candidacies that have timed out since there was a leader, up to `limits::ELECTION_BACKOFF_MAX`.
    failed_candidacies: u32,
    /// The peers whose pacer waits for a probe.
    due_probes: Vec<ServerId>,
    /// When an operator last transferred leadership to this server.
    manual_transfer_at: Option<Tick>,
    /// When the next heartbeat is due.
    next_heartbeat_at: Tick,
    /// Whether to send a heartbeat at the end of this iteration.
    heartbeat_due: bool,
    /// Our state digests by log index, oldest first.
    digests: VecDeque<(LogIndex, u64)>,
    formation_report_at: Tick,
    /// The leader and term that were last reported with [`ClusterOutput::LeaderChanged`].
    announced: Option<(ServerId, Term)>,
}

/// Identifies a server, its data directory and its current run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReplicaIdentity {
    pub server: ServerId,
    pub directory: DirectoryId,
    pub boot: Boot,
    /// Whether the directory replaces one that was lost or quarantined.
    pub replaced: bool,
}

impl Cluster {
    /// Creates a replica from a recovered log. Call [`applied`](Cluster::applied) next if the state machine has already
    /// applied entries.
    ///
    /// # Errors
    /// Fails if the membership in the log does not match the configuration.
    pub fn new(
        config: Arc<Config>,
        identity: ReplicaIdentity,
        recovered: Recovered,
        now: Now,
        seed: u64,
    ) -> Result<Cluster, String> {
        Cluster::start(config, identity, recovered, None, now, seed)
    }

    /// Like [`new`](Cluster::new). If the server is joining a cluster, `joined` is a committed membership entry that
    /// lists it, with its index. Such a server never bootstraps a cluster, and ignores the other configured servers.
    ///
    /// # Errors
    /// Also fails if the log belongs to a cluster other than the one to join.
    pub fn start(
        config: Arc<Config>,
        identity: ReplicaIdentity,
        recovered: Recovered,
        joined: Option<(LogIndex, Membership)>,
        now: Now,
        seed: u64,
    ) -> Result<Cluster, String> {
        Cluster::with_plan(config, identity, recovered, JoinPlan { told: joined, ..JoinPlan::default() }, now, seed)
    }

    pub(crate) fn with_plan(
        config: Arc<Config>,
        identity: ReplicaIdentity,
        recovered: Recovered,
        plan: JoinPlan,
        now: Now,
        seed: u64,
    ) -> Result<Cluster, String> {
        let ReplicaIdentity { server: me, directory, boot, replaced } = identity;
        let Some(ring) = config.server(me).map(|server| server.ring) else {
            return Err(format!("{me} is not in the configuration"));
        };
        let mut rng = Rng::new(seed);
        let jitter = Span(rng.below(config.timing.election_timeout.0 / 4 + 1));
        let mut cluster = Cluster {
            me,
            directory,
            boot,
            ring,
            rng,
            now,
            pause_grace_until: now.tick,
            outputs: VecDeque::new(),
            members_digest: members::configured_digest(&config),
            peers: BTreeMap::new(),
            roster: Roster::default(),
            awaits_first_contact: plan.awaits_first_contact,
            abstains: false,
            join: JoinState::new(plan, &config, now.tick),
            is_removed: false,
            replaced,
            is_quarantining: false,
            hard_state: recovered.state,
            log: MemoryLog::new(&recovered),
            durability: Durability::new(recovered.last.max(recovered.base).index, recovered.state),
            commit: recovered.base.index,
            applied: recovered.base.index,
            repair: Repair::default(),
            storing_since: None,
            reelected_for: None,
            role: RoleState::Leaderless(Leaderless::at_start(now.tick, jitter)),
            pending_vote: None,
            reads: Reads::default(),
            fit: true,
            has_disk_space: true,
            stopping: None,
            transfer_until: now.tick,
            defer_campaign_until: now.tick,
            expected_leader: None,
            failed_candidacies: 0,
            due_probes: Vec::new(),
            manual_transfer_at: None,
            next_heartbeat_at: now.tick,
            heartbeat_due: true,
            digests: VecDeque::new(),
            formation_report_at: now.tick.after(Span(config.timing.failure_timeout.0)),
            announced: None,
            config,
        };
        cluster.recover_members(&recovered.members)?;
        let commit = recovered.state.commit.max(cluster.roster.implied_commit());
        cluster.commit = cluster.commit.max(commit.min(recovered.last.index));
        cluster.hard_state.commit = cluster.commit;
        cluster.follow_roster();
        cluster.commit_members();
        cluster.commit_first_entry();
        cluster.report_catching_up();
        cluster.report_holes();
        cluster.try_bootstrap();
        cluster.maybe_campaign();
        Ok(cluster)
    }

    /// Handles a message received over the link to `from`.
    pub fn message(&mut self, now: Now, from: ServerId, message: ClusterMessage) {
        self.advance_clock(now);
        let Some(link) = self.peer(from).and_then(|peer| peer.link.as_ref()) else {
            return; // Sent before the link was lost.
        };
        let directory = link.directory;
        self.record_link_activity(from);
        self.report_peer(from, "");
        if self.member_count() > 0 && !self.is_known(from, directory) {
            self.report_unknown_directory(from, directory);
        }
        if group_of(&message).is_some_and(|group| group != GroupId::ROOT) {
            return;
        }
        match message {
            ClusterMessage::Ping => {}
            ClusterMessage::PreVote { term, last, .. } => self.on_pre_vote(from, term, last),
            ClusterMessage::PreVoteAnswer { term, granted, refusal: rejection, .. } => {
                self.on_pre_vote_response(from, term, granted, rejection);
            }
            ClusterMessage::Vote { term, last, transfer, .. } => self.on_vote(from, term, last, transfer),
            ClusterMessage::VoteAnswer { term, granted, .. } => self.on_vote_response(from, term, granted),
            ClusterMessage::Append { term, prev, prev_chain, commit, round, entries, .. } => {
                self.on_append(from, term, (prev, prev_chain), commit, round, entries);
            }
            ClusterMessage::AppendAnswer { term, round, result, .. } => {
                self.on_append_response(from, term, round, result)
            }
            ClusterMessage::LeaderDurable { term, index, .. } => self.on_leader_durable(from, term, index),
            ClusterMessage::TransferNow { term, .. } => self.on_transfer(from, term, false),
            ClusterMessage::TransferChosen { term, .. } => self.on_transfer(from, term, true),
            ClusterMessage::ReadIndex { id, .. } => self.on_read_index(from, id),
            ClusterMessage::ReadIndexAnswer { id, index, .. } => self.on_read_index_response(id, index),
            ClusterMessage::Fetch { from: first, to, .. } => self.on_fetch(from, first, to),
            ClusterMessage::Fetched { from: first, entries, .. } => self.on_fetched(from, first, entries),
            ClusterMessage::Checkpoint { term, id, offset, bytes, .. } => {
                self.on_checkpoint(from, term, id, offset, bytes)
            }
            ClusterMessage::CheckpointAnswer { term, id, next, .. } => {
                self.on_checkpoint_response(from, term, id, next)
            }
            ClusterMessage::Committed { at, .. } => self.on_committed(from, at),
            ClusterMessage::LogLost { term, acknowledged, .. } => self.on_log_lost(from, term, acknowledged),
            ClusterMessage::Removed { directory } if self.accepts_as_leader(from) => self.on_removed(directory),
            ClusterMessage::Removed { .. } => {}
            ClusterMessage::Obsolete { directory, at, address } => {
                self.on_obsolete(from, directory, at, address.as_deref())
            }
            ClusterMessage::Form { members } => self.on_form(from, members),
            ClusterMessage::Hello { cluster, members, replaced } => self.on_hello(from, cluster, members, replaced),
        }
    }

    /// Runs all timers that are due. Deliver all queued frames before calling this, so that a peer whose messages are
    /// still waiting is not suspected. If the servers have never changed, it also makes an admission that is due.
    pub fn timer(&mut self, now: Now) {
        self.run_timers(now);
        let fixed = self.membership().filter(|(_, active)| !active.is_dynamic()).map(|(index, _)| index);
        if let Some((base, admission)) = fixed.zip(self.due_change()) {
            // The next call tries again.
            let _ = self.change_members(now, base, &admission, "");
        }
    }

    /// Like [`timer`](Cluster::timer), for a node, which makes all due changes itself because they must wait for files.
    pub(crate) fn run_timers(&mut self, now: Now) {
        self.advance_clock(now);
        self.check_silence();
        self.check_leader();
        self.check_candidacy();
        self.check_leadership();
        self.check_campaign_deadline();
        self.check_transfer();
        self.check_reads();
        self.check_repair();
        self.report_formation();
        self.try_bootstrap();
        if self.now.tick >= self.next_heartbeat_at {
            self.next_heartbeat_at = self.now.tick.after(self.config.timing.heartbeat_interval);
            self.on_heartbeat_tick();
            self.notify_obsolete_peers();
            self.resend_token();
        }
    }

    /// Returns the time by which [`timer`](Cluster::timer) must be called.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        let by_role = match &self.role {
            RoleState::Leaderless(leaderless) if self.may_campaign() && !self.is_campaign_held() => {
                Some(self.campaign_deadline(leaderless).max(self.pause_grace_until))
            }
            RoleState::Following(following) => {
                let last_contact = following.append_at.max(following.heartbeat_at);
                let silent = last_contact.after(self.failure_timeout(following.leader)).after(Span(1));
                Some(silent.max(self.pause_grace_until))
            }
            RoleState::Candidate(candidate) => Some(candidate.until),
            RoleState::Leader(leader) => leader.commit_notice_at(),
            RoleState::Leaderless(_) => None,
        };
        let report = (!self.formed()).then_some(self.formation_report_at);
        let due = [
            Some(self.next_heartbeat_at),
            by_role,
            report,
            self.listens_until(),
            self.silence_deadline(),
            self.read_deadline(),
            self.repair.deadline(),
        ];
        due.into_iter().flatten().min()
    }

    /// Returns the next output. Drain all outputs before delivering the next event.
    pub fn poll(&mut self) -> Option<ClusterOutput> {
        if self.outputs.is_empty() {
            self.flush();
        }
        self.outputs.pop_front()
    }

    /// Sends the messages batched during an event loop iteration. All proposals share one append per follower, and all
    /// received appends share one response.
    fn flush(&mut self) {
        self.flush_reads();
        self.flush_transfer();
        self.flush_appends();
        self.flush_repair();
        self.flush_read_requests();
        self.flush_response();
        self.commit_with_leader();
        let announced = self.leader().map(|leader| (leader, self.hard_state.term));
        if announced != self.announced {
            self.announced = announced;
            self.heartbeat_due = true;
            self.outputs.push_back(ClusterOutput::LeaderChanged);
        }
        if std::mem::take(&mut self.heartbeat_due) {
            let heartbeat = self.heartbeat();
            self.outputs.push_back(ClusterOutput::Datagram(Datagram::Heartbeat(heartbeat)));
        }
    }

    /// Advances the clock and detects whether this process was paused. Called at the start of every event.
    fn advance_clock(&mut self, now: Now) {
        let timing = &self.config.timing;
        // The threshold must exceed the heartbeat interval. Otherwise an idle server would mistake every wait for a
        // pause and never suspect a peer.
        let pause = Span(timing.failure_timeout.0 / 2).max(Span(timing.heartbeat_interval.0 / 2 * 3));
        if now.tick.since(self.now.tick) > pause {
            self.pause_grace_until = now.tick.after(timing.heartbeat_interval.times(2));
        }
        if now.tick > self.now.tick {
            self.now = now;
        }
    }

    fn send(&mut self, to: ServerId, message: ClusterMessage) {
        if let Some(link) = self.peers.get_mut(&to).and_then(|peer| peer.link.as_mut()) {
            link.is_busy = true;
            self.outputs.push_back(ClusterOutput::Send(to, message));
        }
    }

    fn log_event(&mut self, level: LogLevel, text: String) {
        self.outputs.push_back(ClusterOutput::Event { level, text });
    }

    // --- Queries -----------------------------------------------------------------------------------

    /// Returns the entry if it is still in memory.
    #[must_use]
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        self.log.get(index)
    }

    /// Returns the chain checksum up to and including a recent entry, if it is known.
    pub(crate) fn chain_at(&self, index: LogIndex) -> Option<u32> {
        self.log.chain_at(index)
    }

    #[must_use]
    pub fn term(&self) -> Term {
        self.hard_state.term
    }

    /// Returns the highest index that this server knows to be committed.
    #[must_use]
    pub fn commit(&self) -> LogIndex {
        self.commit
    }

    /// Returns the position just before the first entry in our log. Entries up to and including this position have been
    /// trimmed and are covered by a checkpoint.
    #[must_use]
    pub fn base(&self) -> LogPosition {
        self.log.start()
    }

    #[must_use]
    pub fn last(&self) -> LogPosition {
        self.log.last()
    }

    /// Returns this server's identity for datagrams and handshakes.
    #[must_use]
    pub fn sender(&self) -> SenderIdentity {
        SenderIdentity {
            cluster: self.cluster_id().filter(|_| self.formed() || self.join.told.is_some()).unwrap_or(ClusterId(0)),
            members: self.members_digest,
            server: self.me,
            directory: self.directory,
            boot: self.boot,
        }
    }

    /// Sets whether the state machine is keeping up with the log. A lagging server still campaigns when its election
    /// timeout expires, because it may be the only server that has some of the entries. If elected, it transfers
    /// leadership as soon as another server has caught up.
    pub fn set_fit(&mut self, now: Now, fit: bool) {
        self.advance_clock(now);
        if self.fit != fit {
            self.fit = fit;
            self.heartbeat_due = true;
            self.maybe_campaign();
        }
    }

    /// Sets whether the disk has enough free space. A leader that is low on space transfers leadership to a server with
    /// enough space. If there is no such server, it remains leader.
    pub fn set_has_disk_space(&mut self, now: Now, has_disk_space: bool) {
        self.advance_clock(now);
        if self.has_disk_space != has_disk_space {
            self.has_disk_space = has_disk_space;
            self.heartbeat_due = true;
            self.maybe_campaign();
        }
    }

    /// Returns the connected peers.
    pub fn links(&self) -> impl Iterator<Item = ServerId> + '_ {
        self.peers.iter().filter(|(_, peer)| peer.link.is_some()).map(|(&server, _)| server)
    }

    /// Returns the status of each peer as seen by this server.
    pub fn peer_statuses(&self) -> impl Iterator<Item = PeerStatus> + '_ {
        self.peers.iter().filter(|(_, peer)| peer.is_listed).map(|(&server, peer)| peer.status(server))
    }

    /// Returns when a peer last sent a heartbeat, or any data on its current link.
    pub(crate) fn last_contact(&self, server: ServerId) -> Option<Tick> {
        self.peer(server)?.last_contact()
    }

    fn is_linked(&self, server: ServerId) -> bool {
        self.peer(server).is_some_and(|peer| peer.link.is_some())
    }

    fn linked_members(&self) -> Vec<ServerId> {
        self.links().filter(|&server| self.is_link_member(server)).collect()
    }

    /// Returns the members whose link has been active within the failure timeout.
    pub(crate) fn working_members(&self) -> Vec<ServerId> {
        let works = |server: &ServerId| self.peer(*server).is_some_and(PeerState::has_working_link);
        self.linked_members().into_iter().filter(works).collect()
    }
}

fn group_of(message: &ClusterMessage) -> Option<GroupId> {
    match message {
        ClusterMessage::Ping
        | ClusterMessage::Removed { .. }
        | ClusterMessage::Obsolete { .. }
        | ClusterMessage::Form { .. }
        | ClusterMessage::Hello { .. } => None,
        ClusterMessage::PreVote { group, .. }
        | ClusterMessage::PreVoteAnswer { group, .. }
        | ClusterMessage::Vote { group, .. }
        | ClusterMessage::VoteAnswer { group, .. }
        | ClusterMessage::Append { group, .. }
        | ClusterMessage::AppendAnswer { group, .. }
        | ClusterMessage::LeaderDurable { group, .. }
        | ClusterMessage::TransferNow { group, .. }
        | ClusterMessage::TransferChosen { group, .. }
        | ClusterMessage::Fetch { group, .. }
        | ClusterMessage::Fetched { group, .. }
        | ClusterMessage::Checkpoint { group, .. }
        | ClusterMessage::CheckpointAnswer { group, .. }
        | ClusterMessage::Committed { group, .. }
        | ClusterMessage::LogLost { group, .. }
        | ClusterMessage::ReadIndex { group, .. }
        | ClusterMessage::ReadIndexAnswer { group, .. } => Some(*group),
    }
}
