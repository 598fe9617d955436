//! The server's sans-IO core: consensus, chat state and client sessions in one state machine. [`Node::step`] takes an
//! input, [`Node::poll`] returns the resulting effects, and [`Node::deadline`] returns when it needs a timer input.
//!
//! After feeding inputs, drain all effects before feeding more. The node gathers its effects when draining begins, so
//! that log entries and each connection's acknowledgments are batched per iteration. It does not open sockets or files
//! or read a clock, and it derives all randomness from its seed. This module may depend on `consensus`, `chat`,
//! `protocol::wire` and the data types of `storage::log`.
//!
//! Suggested reading order:
//!
//! - `interface`: inputs and effects.
//! - This file: one iteration.
//! - `connections`: per-client state.
//! - `requests`, `commands`: client requests.
//! - `identity`: authentication and authorization.
//! - `accounts`, `rooms`, `search`, `alerts`, `inbox`, `members`: requests on these topics.
//! - `continuity`: what clients learn about new servers and a restored history.
//! - `apply`: from a committed entry to acknowledgements and room events.
//! - `maintenance`: checkpoints and corruption.
//! - `backup`: copying the log to a client.
//! - `files`: uploads, downloads and the copies of files.
//! - `homes`: ordering by the home of a room, and two-phase commit.
//! - `history`, `health`: cluster history, and problems to report to operators.
//! - `presence`: who is connected.
//! - `proposer`: what the leader adds.
//! - [`fanout`]: delivery to subscribers.

mod accounts;
mod alerts;
mod apply;
mod auth_mode;
mod availability;
mod backup;
mod commands;
mod confusables;
mod connections;
mod continuity;
mod effective_config;
mod events;
mod fairness;
pub mod fanout;
mod feature_levels;
mod files;
mod health;
mod history;
mod homes;
mod identity;
mod inbox;
mod interface;
mod maintenance;
mod members;
mod mentions;
mod metrics;
mod peers;
mod presence;
mod proposer;
mod queries;
pub mod rate_limiter;
mod rejections;
mod requests;
mod revocation;
mod rooms;
mod search;
mod secret_proofs;
mod selections;
mod settings;
mod watchers;

pub use crate::types::LogLevel;
pub use accounts::{HashJob, HashResult};
pub use identity::BANNED_MESSAGE;
pub use interface::{Effect, Input, LogEvent, Setup};
pub(crate) use rejections::CredentialKind;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::chat::State;
use crate::config::Config;
use crate::consensus::message::{Datagram, Record, SenderIdentity};
use crate::consensus::{Cluster, ClusterOutput, ReadPurpose, ReplicaIdentity, ReplicaRole};
use crate::limits;
use crate::model::{Ack, Membership, Response, SequencedOperation};
use crate::protocol::wire::peer::PeerMessage;
use crate::storage::log::{Append, EventRef, ReadFrom, ReadRequest, ReadResponse};
use crate::storage::maintenance::RetentionStatus;
use crate::types::{
    AccountId, AppendId, BlobBuilder, ConnId, FeatureLevel, GroupId, LogIndex, Now, RoomId, Seq, ServerId, Span, Tick,
};

released_paths!(node);

/// A new commit index is normally written together with log records. If no records arrive within this delay, it is
/// written on its own.
const COMMIT_WRITE_DELAY: Span = Span::from_ms(30);
/// A server stops serving clients if it has committed entries to apply but makes no progress for this long, for example
/// because its disk hangs.
const APPLY_STALL_TIMEOUT: Span = Span::from_ms(500);

/// The purpose of a pending log read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum PendingRead {
    /// Entries for another server, either to replicate them or to repair that server's unreadable copy.
    Follower(ServerId, ReadPurpose, LogIndex),
    /// Committed entries to apply after a restart.
    Apply,
    /// Room events for subscribers. The first field is the fan-out's token for the read.
    Items(u64, fanout::Channel, ReadFrom),
    /// A search by the client of this connection.
    Search(ConnId),
    /// A step of a request for selected messages, by the client of this connection.
    Selection(ConnId),
    /// The event of an inbox item, for the client of this connection.
    Inbox(ConnId, inbox::EventKey),
    /// An event whose fingerprint clients have asked about.
    Check(inbox::EventKey),
    /// Entries for the backup that the client of this connection makes.
    Backup(ConnId),
}

/// One server of the cluster, without its sockets, files and clocks.
#[derive(Clone, Debug)]
pub struct Node {
    /// The configuration as loaded.
    file: Arc<Config>,
    /// The effective configuration.
    config: Arc<Config>,
    me: ServerId,
    started: Tick,
    now: Now,
    cluster: Cluster,
    state: State,
    connections: connections::Connections,
    fanout: fanout::Fanout,
    proposer: proposer::Proposer,
    maintenance: maintenance::MaintenanceState,
    backups: backup::Backups,
    /// The retained log range and checkpoints.
    holdings: RetentionStatus,
    apply_progress: apply::ApplyProgress,
    queries: queries::PendingQueries,
    searches: BTreeMap<ConnId, search::ActiveSearch>,
    selections: selections::Selections,
    pending_auth: accounts::PendingAuth,
    confusables: confusables::Confusables,
    /// Commands from this server's clients to send to the leader in this iteration.
    commands: BlobBuilder,
    /// The metadata that the leader needs to stamp each command in `commands`, in the same order.
    facts: Vec<proposer::CommandMetadata>,
    acks: BTreeMap<ConnId, Vec<Ack>>,
    pending_reads: BTreeMap<u64, PendingRead>,
    last_read_token: u64,
    appended: AppendId,
    persisted: AppendId,
    commit_logged: LogIndex,
    /// The number of room events not yet reported to the log writer.
    unreported_events: usize,
    /// When to write the commit index even if there are no records.
    commit_due: Option<Tick>,
    effects: VecDeque<Effect>,
    /// Whether anything has changed since effects were last gathered.
    dirty: bool,
    peers: peers::Announcements,
    /// The leader and quorum status last announced to clients. At startup, a quorum is assumed until the actual status
    /// is known.
    announced: (Option<ServerId>, bool),
    /// The time at which this server became unable to serve clients, or `None` if it is serving.
    unavailable_since: Option<Tick>,
    touch_at: Tick,
    /// Read markers from this server's clients that are not applied yet.
    read_markers: BTreeMap<(AccountId, RoomId), Seq>,
    read_markers_due: Option<Tick>,
    /// The reason why this server has stopped applying entries, if it has. For example, it may be unable to decode an
    /// entry.
    halted: Option<String>,
    stopping: bool,
    stopped: bool,
    partial_event: Vec<u8>,
    counters: metrics::NodeCounters,
    history: history::HistoryRecorder,
    health: health::HealthMonitor,
    members: members::MemberRequests,
    presence: presence::Presence,
    settings: settings::SettingsMonitor,
    access: identity::AccessControl,
    watchers: watchers::Watchers,
    continuity: continuity::Continuity,
    files: files::FileService,
    homes: homes::HomeService,
}

impl Node {
    /// Creates a node from its recovered log.
    ///
    /// # Errors
    /// Returns a description of the difference if the members in the log do not match the configuration.
    pub fn new(setup: Setup, now: Now) -> Result<Node, String> {
        Node::start(setup, None, now)
    }

    /// Creates the node of a server that joins a cluster. `joined` is the committed membership entry that lists it, with
    /// its index.
    ///
    /// # Errors
    /// Fails if the recovered log belongs to another cluster.
    pub fn joining(setup: Setup, joined: (LogIndex, Membership), now: Now) -> Result<Node, String> {
        Node::start(setup, Some(joined), now)
    }

    fn start(setup: Setup, joined: Option<(LogIndex, Membership)>, now: Now) -> Result<Node, String> {
        let Setup { config, me, directory, boot, recovered, state, replaced, seed } = setup;
        let touch_at = now.tick.after(config.chat.touch_interval);
        let identity = ReplicaIdentity { server: me, directory, boot, replaced };
        let mut cluster = Cluster::start(Arc::clone(&config), identity, recovered, joined, now, seed)?;
        cluster.applied(state.applied());
        let contact = availability::QuorumContact::new(cluster.commit());
        let mut node = Node {
            file: Arc::clone(&config),
            config,
            me,
            started: now.tick,
            now,
            cluster,
            confusables: confusables::Confusables::of(&state),
            state,
            connections: connections::Connections::default(),
            fanout: fanout::Fanout::default(),
            proposer: proposer::Proposer::default(),
            maintenance: maintenance::MaintenanceState::default(),
            backups: backup::Backups::default(),
            holdings: RetentionStatus::default(),
            apply_progress: apply::ApplyProgress::default(),
            queries: queries::PendingQueries::default(),
            pending_auth: accounts::PendingAuth::new(seed),
            commands: BlobBuilder::default(),
            facts: Vec::new(),
            acks: BTreeMap::new(),
            pending_reads: BTreeMap::new(),
            last_read_token: 0,
            appended: AppendId(0),
            persisted: AppendId(0),
            commit_logged: LogIndex(0),
            unreported_events: 0,
            commit_due: None,
            effects: VecDeque::new(),
            dirty: true,
            peers: peers::Announcements::default(),
            announced: (None, true),
            unavailable_since: Some(now.tick),
            touch_at,
            searches: BTreeMap::new(),
            selections: BTreeMap::new(),
            read_markers: BTreeMap::new(),
            read_markers_due: None,
            halted: None,
            stopping: false,
            stopped: false,
            partial_event: Vec::new(),
            counters: metrics::NodeCounters::default(),
            history: history::HistoryRecorder::default(),
            health: health::HealthMonitor::default(),
            members: members::MemberRequests::default(),
            presence: presence::Presence::default(),
            settings: settings::SettingsMonitor::default(),
            access: identity::AccessControl { contact, ..Default::default() },
            watchers: watchers::Watchers::default(),
            continuity: continuity::Continuity::default(),
            files: files::FileService::new(now.tick, seed),
            homes: homes::HomeService::default(),
        };
        node.refresh_config();
        Ok(node)
    }

    /// Handles one input.
    pub fn step(&mut self, now: Now, input: Input) {
        self.now = now;
        self.dirty = true;
        match input {
            Input::ClientCame(conn, codec, origin) => self.on_client_connected(conn, Some(codec), origin),
            Input::SecretProved(conn) => self.on_secret_proved(conn),
            Input::AgentCame(conn, origin) => self.on_client_connected(conn, None, origin),
            Input::Client(conn, request) => self.handle_request(conn, request),
            Input::ClientGone(conn) => self.on_client_disconnected(conn),
            Input::LinkUp { server, directory, boot, version } => {
                self.peers.levels.insert(server, FeatureLevel(version));
                self.cluster.link_up(now, server, directory, boot);
                self.send_full_presence(server);
                self.on_member_link_changed(server);
                self.on_home_link_changed(server);
                self.announce_auth(server, version);
                self.announce_settings(server, version);
                if self.announced.0 == Some(server) {
                    // Commands forwarded over the old link may have been lost.
                    self.connections.schedule_resend_all(now.tick.after(connections::RESEND_DELAY));
                }
            }
            Input::LinkDown { server } => {
                self.forget_presence(server);
                self.on_member_link_changed(server);
                self.on_home_link_changed(server);
                self.cluster.link_down(now, server);
                peers::forget_removed(&mut self.peers.levels, &self.config, &self.cluster);
            }
            Input::Heard(server) => self.cluster.link_activity(now, server),
            Input::Peer(from, message) => self.on_peer_message(from, message),
            Input::Datagram(from, directory, datagram) => self.cluster.datagram(now, from, directory, datagram),
            Input::Persisted(id) => {
                self.persisted = self.persisted.max(id);
                self.history.on_write_persisted(now.tick, id);
                self.cluster.persisted(now, id);
            }
            Input::Read(response) => self.on_read_result(response),
            Input::Kept(kept) => self.on_maintenance_report(kept),
            Input::File(report) => self.on_file_report(report),
            Input::Hashed(ticket, hashed) => self.on_hash_result(ticket, hashed),
            Input::Secrets(secrets) => self.replace_secrets(secrets),
            Input::Reload(file) => self.reload(file),
            Input::Timer => self.on_timer(),
            Input::Stop => {
                self.stopping = true;
                self.cluster.stop(now);
            }
        }
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub fn submit_operation(&mut self, now: Now, conn: ConnId, operation: SequencedOperation<'_>, bytes: &[u8]) {
        self.now = now;
        self.dirty = true;
        self.handle_operation(conn, operation, bytes);
    }

    /// Returns the next effect. Drain all effects before the next step.
    pub fn poll(&mut self) -> Option<Effect> {
        if self.effects.is_empty() && self.dirty {
            self.dirty = false;
            self.run_iteration();
        }
        self.effects.pop_front()
    }

    /// Returns the latest time at which [`Input::Timer`] must be delivered.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        if self.dirty || !self.effects.is_empty() || self.apply_progress.has_more() {
            return Some(self.now.tick);
        }
        let notice =
            self.unavailable_since.filter(|_| self.announced.1).map(|since| since.after(limits::NO_QUORUM_NOTICE));
        let stuck = self
            .apply_progress
            .stuck_since()
            .filter(|_| self.unavailable_since.is_none())
            .map(|since| since.after(APPLY_STALL_TIMEOUT));
        let proposer_deadline =
            self.proposer.deadline(&self.config, &self.state, &self.holdings).filter(|_| self.cluster.can_propose());
        let touch = (self.connections.sessions().next().is_some()).then_some(self.touch_at);
        let all = [
            self.cluster.deadline(),
            self.connections.deadline(),
            proposer_deadline,
            stuck,
            self.maintenance.deadline(),
            self.backups.deadline(),
            self.files_deadline(),
            self.homes_deadline(),
            self.queries.deadline(),
            self.continuity.deadline(),
            self.pending_auth.deadline(),
            notice,
            touch,
            self.read_markers_due,
            self.presence_due(),
            self.access.streams.deadline(self.now),
        ];
        all.into_iter().flatten().min()
    }

    /// Returns the next complete encoded events for a connection. The caller sends as much as it can, and then calls
    /// [`Node::consume_delivery`]. If this returns `None`, wait for [`Effect::Deliver`] before calling it again.
    pub fn next_delivery(&mut self, conn: ConnId) -> Option<&[u8]> {
        self.fanout.offer(conn);
        // This may have queued a log read.
        self.dirty |= self.fanout.has_work();
        self.fanout.offered()
    }

    /// Records that the connection consumed `n` bytes of what [`Node::next_delivery`] returned. Returns the remainder
    /// of a partly consumed event, which the connection must send before anything else.
    pub fn consume_delivery(&mut self, conn: ConnId, n: usize) -> &[u8] {
        self.partial_event.clear();
        self.fanout.consume(conn, n, &mut self.partial_event);
        // A subscription may have ended.
        self.dirty |= self.fanout.has_work();
        &self.partial_event
    }

    /// Returns whether the connection's next request can be accepted now. If not, check again in the next iteration.
    #[must_use]
    pub fn accepts_commands(&self, conn: ConnId, max_pending: usize) -> bool {
        let is_leader = self.cluster.role() == ReplicaRole::Leader;
        self.connections.has_capacity(conn, max_pending)
            && (!is_leader || self.proposer.has_capacity(limits::HELD_BYTES_MAX / 2))
    }

    /// Returns this server's identity for datagrams and handshakes.
    #[must_use]
    pub fn sender(&self) -> SenderIdentity {
        self.cluster.sender()
    }

    /// Returns the replicated state.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the consensus state, including the replicated log.
    #[must_use]
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    fn on_peer_message(&mut self, from: ServerId, message: PeerMessage) {
        let now = self.now;
        match message {
            PeerMessage::Cluster(message) => {
                self.apply_progress.on_cluster_message(&message);
                self.cluster.message(now, from, message);
            }
            PeerMessage::Forward { group, term, commands } => {
                self.cluster.link_activity(now, from);
                if group == GroupId::ROOT && self.accepts_forwarded(term, &commands) {
                    self.cluster.forwarded(now, from);
                    let level = self.state.level();
                    commands.into_iter().for_each(|command| self.proposer.enqueue_forwarded(from, command, level));
                } else {
                    let rejection = PeerMessage::ForwardRefused { group, term: self.cluster.term() };
                    self.effects.push_back(Effect::Peer(from, rejection));
                }
            }
            PeerMessage::ForwardRefused { .. } => {
                self.cluster.link_activity(now, from);
                self.connections.schedule_resend_all(now.tick.after(connections::RESEND_DELAY));
            }
            PeerMessage::ChangeMembers { token, base, change, author } => {
                self.on_member_change((from, token), base, &change, &author)
            }
            PeerMessage::MembersChanged { token, result } => self.on_member_change_result(from, token, result),
            PeerMessage::Heartbeat(heartbeat) => self.cluster.link_heartbeat(now, from, heartbeat),
            PeerMessage::Presence { is_all, here, gone } => self.on_presence(from, is_all, here, &gone),
            PeerMessage::File(message) => self.on_file_message(from, message),
            PeerMessage::Home(message) => self.on_home_message(from, message),
            PeerMessage::ConfiguredAuth(auth) => self.record_peer_auth(from, auth),
            PeerMessage::Settings(settings) => self.record_peer_settings(from, *settings),
        }
    }

    fn on_timer(&mut self) {
        let now = self.now;
        self.cluster.timer(now);
        self.retry_queries();
        self.retry_held_subscriptions();
        self.retry_account_changes();
        self.retry_failed_reads();
        self.retry_due();
        self.propose_read_markers();
        if now.tick >= self.touch_at {
            self.touch_at = now.tick.after(self.config.chat.touch_interval);
            self.touch();
        }
    }

    /// Runs the state machines until they make no more progress, then gathers the effects in a deterministic order. Log
    /// appends come before the effects in `Iteration::deferred`.
    fn run_iteration(&mut self) {
        let mut records = Vec::new();
        let mut iteration = Iteration::default();
        loop {
            self.advance_homes();
            self.route_commands();
            let mut quiet = !self.run_proposer();
            quiet &= !self.advance_membership();
            quiet &= !self.admit_with_files();
            quiet &= !self.propose_file_decision();
            quiet &= !self.propose_home_setup();
            while let Some(output) = self.cluster.poll() {
                quiet = false;
                self.on_cluster_output(output, &mut records, &mut iteration);
            }
            quiet &= !self.apply(&mut iteration);
            self.follow_recorded_settings();
            if quiet {
                break;
            }
        }
        self.enforce_access();
        self.update_metrics();
        self.update_history();
        self.update_health();
        self.update_settings();
        self.send_presence_changes();
        self.announce_leader();
        self.notify_watchers();
        self.unreported_events += iteration.refs.len();
        self.append(records);
        if !iteration.refs.is_empty() {
            self.effects.push_back(Effect::Index(std::mem::take(&mut iteration.refs)));
        }
        // Some queries read the log, whose reader must know this iteration's events first.
        self.complete_ready_queries();
        self.issue_maintenance_jobs();
        self.issue_backup_reads();
        self.effects.append(&mut iteration.deferred);
        self.advance_continuity();
        self.advance_files();
        let has_waiting_inboxes = self.continue_inboxes();
        while let Some((&conn, _)) = self.acks.first_key_value() {
            self.send_acks(conn);
        }
        self.deliver();
        // Handling a response may have queued another command.
        self.dirty = !self.commands.is_empty() || has_waiting_inboxes || self.members.has_work();
        if self.stopping && !self.stopped && self.cluster.stopped(self.now) {
            self.stopped = true;
            self.effects.push_back(Effect::Stopped);
        }
    }

    fn run_proposer(&mut self) -> bool {
        let agreed = (self.common_level(), self.auth_to_replicate(), self.unrecorded_settings());
        let (config, cluster) = (&self.config, &mut self.cluster);
        self.proposer.propose_pending(self.now, config, cluster, &self.state, &self.holdings, agreed)
    }

    fn on_cluster_output(&mut self, output: ClusterOutput, records: &mut Vec<Record>, iteration: &mut Iteration) {
        match output {
            ClusterOutput::Send(to, message) => {
                iteration.deferred.push_back(Effect::Peer(to, PeerMessage::Cluster(message)))
            }
            ClusterOutput::Datagram(datagram) => {
                if let Datagram::Heartbeat(heartbeat) = &datagram {
                    let heartbeat_for = |server| Effect::Peer(server, PeerMessage::Heartbeat(heartbeat.clone()));
                    iteration.deferred.extend(self.cluster.links().map(heartbeat_for));
                }
                iteration.deferred.push_back(Effect::Datagram(datagram));
            }
            ClusterOutput::Record(record) => records.push(record),
            ClusterOutput::ReadEntries { follower, purpose, from, to, bytes_max } => {
                let token = self.register_read(PendingRead::Follower(follower, purpose, from));
                let group = GroupId::ROOT;
                let request = ReadRequest::Entries { token, group, from, to, bytes_max };
                iteration.deferred.push_back(Effect::Read(request));
            }
            ClusterOutput::ReadDone { token, index } => self.on_read_index(token, index),
            ClusterOutput::LeaderChanged => self.leader_changed(),
            ClusterOutput::Event { level, text } => self.effects.push_back(Effect::Event(LogEvent { level, text })),
            ClusterOutput::ReadCheckpoint { follower, id, offset } => {
                self.read_checkpoint_chunk(maintenance::ChunkRecipient::Follower(follower), id, offset)
            }
            ClusterOutput::StoreCheckpoint { id, offset, bytes } => self.store_checkpoint_chunk(id, offset, bytes),
            ClusterOutput::Renounce(text) => self.effects.push_back(Effect::Renounce(text)),
            ClusterOutput::ServersChanged => {
                self.refresh_config();
                peers::forget_removed(&mut self.peers.levels, &self.config, &self.cluster);
            }
            ClusterOutput::Removed(text) => self.effects.push_back(Effect::Removed(text)),
            ClusterOutput::Misconfigured(text) => self.effects.push_back(Effect::Misconfigured(text)),
        }
    }

    fn append(&mut self, records: Vec<Record>) {
        let commit = self.cluster.commit();
        if records.is_empty() {
            // The commit index is normally written with records. It is written alone only after a delay, so that a
            // single message does not wake the writer twice.
            if commit == self.commit_logged {
                return;
            }
            let due = *self.commit_due.get_or_insert(self.now.tick.after(COMMIT_WRITE_DELAY));
            if self.now.tick < due {
                return;
            }
            // Wait while an earlier append is in flight. Otherwise commit-only appends would pile up if the disk hangs.
            if self.persisted < self.appended {
                self.commit_due = Some(self.now.tick.after(COMMIT_WRITE_DELAY));
                return;
            }
        }
        self.commit_due = None;
        self.commit_logged = commit;
        self.appended = self.appended.next();
        let sync = !records.is_empty();
        let append = Append {
            id: self.appended,
            records,
            commits: vec![(GroupId::ROOT, commit)],
            sync,
            items: std::mem::take(&mut self.unreported_events),
        };
        self.cluster.appended(self.appended);
        if sync {
            self.history.on_write_started(self.now.tick, self.appended);
        }
        self.effects.push_back(Effect::Append(append));
    }

    fn register_read(&mut self, read: PendingRead) -> u64 {
        self.last_read_token += 1;
        self.pending_reads.insert(self.last_read_token, read);
        self.last_read_token
    }

    fn on_read_result(&mut self, response: ReadResponse) {
        let Some(read) = self.pending_reads.remove(&response.token()) else {
            return;
        };
        match (read, response) {
            (read, ReadResponse::Damaged { holes, what, .. }) => self.on_read_failed(read, &holes, what),
            (PendingRead::Follower(follower, purpose, _), ReadResponse::Entries { from, entries, .. }) => {
                self.cluster.entries_read(self.now, follower, purpose, from, entries);
            }
            (PendingRead::Apply, ReadResponse::Entries { entries, .. }) => {
                self.apply_progress.on_entries_read(self.now.tick, entries)
            }
            (PendingRead::Items(token, channel, from), ReadResponse::Items { start, before, items, .. }) => {
                self.on_events_read((token, channel, from), (start, before), &items)
            }
            (PendingRead::Backup(conn), ReadResponse::Entries { entries, .. }) => {
                self.on_backup_entries(conn, &entries)
            }
            (PendingRead::Search(conn), ReadResponse::Found { found, next, .. }) => {
                self.on_search_results(conn, &found, next)
            }
            (PendingRead::Inbox(conn, key), ReadResponse::Items { start, items, .. }) => {
                self.on_inbox_read(conn, key, Some(&items[..]).filter(|items| start > key.1 || !items.is_empty()))
            }
            (PendingRead::Selection(conn), response) => self.on_selection_read(conn, Some(response)),
            (PendingRead::Check(key), response) => self.on_check_read(key, Some(&response)),
            (_, response) => panic!("log reader response does not match its request: {response:?}"),
        }
    }

    fn log_event(&mut self, level: LogLevel, text: String) {
        self.effects.push_back(Effect::Event(LogEvent { level, text }));
    }

    fn reply(&mut self, conn: ConnId, response: Response) {
        self.counters.count_response(&response, self.is_native(conn));
        self.track_rejection(conn, &response);
        self.effects.push_back(Effect::Reply(conn, response));
    }

    /// Emits the fan-out's effects: log reads, ended subscriptions, and connections with something to send.
    fn deliver(&mut self) {
        while let Some(read) = self.fanout.next_read() {
            self.read_events(read.token, read.channel, read.from);
        }
        for (conn, room) in self.fanout.drain_done() {
            self.reply(conn, Response::End { room });
        }
        let ready = self.fanout.drain_ready();
        if !ready.is_empty() {
            self.effects.push_back(Effect::Deliver(ready));
        }
    }

    fn leader_changed(&mut self) {
        self.counters.leader_changes += 1;
        self.on_member_leader_changed();
        if self.cluster.role() != ReplicaRole::Leader {
            self.proposer.close();
        }
        if self.cluster.leader().is_some() {
            // Commands may have been lost if they were sent to the previous leader, or dropped while there was no
            // leader.
            self.notify_submitters();
            self.request_resend_from_all();
        }
    }

    fn request_resend_from_all(&mut self) {
        self.connections.schedule_resend_all(self.now.tick);
        self.retry_due();
    }

    /// Sends resend requests to the clients whose deadline has passed.
    fn retry_due(&mut self) {
        while let Some(conn) = self.connections.pop_due(self.now.tick) {
            self.request_resend(conn);
        }
    }
}

/// The results that one iteration collects, to be emitted in the right order.
#[derive(Default)]
struct Iteration {
    /// Events for the room index.
    refs: Vec<EventRef>,
    /// Effects that must follow the appends and index updates.
    deferred: VecDeque<Effect>,
    /// The number of commands applied.
    applied: usize,
    /// What those commands cost beyond ordinary messages.
    extra_cost: usize,
}

#[cfg(test)]
mod tests;
