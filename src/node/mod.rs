//! The server's sans-IO core: consensus, chat state and client sessions in one state machine. [`Node::step`] takes an
//! input, [`Node::poll`] returns the resulting effects, and [`Node::deadline`] returns when it needs a timer input.
//!
//! After feeding inputs, drain all effects before feeding more. The node gathers its effects when draining begins, so
//! that log entries and each connection's acknowledgments are batched per iteration. It does not open sockets or files
//! or read a clock, and it derives all randomness from its seed. This module may depend on `consensus`, `chat`,
//! `protocol::wire` and the data types of `storage::log`.
//!
//! A feature is a type with private state, such as `files::FileService`. The node routes inputs to it with a
//! `context::Context`, through which it reads the `view` and adds to the `output`.
//!
//! Start with `interface` and `driver` (inputs, effects and the event loop's other calls), this file (one iteration) and
//! `housekeeping` (its deferrable part). Each group below imports only from those before it. A file with `impl Node`
//! joins several features, so it may also call the node's methods in any group.
//!
//! - `view`, `retention`, `proposer`, [`fanout`], `output`, `context`: what all features share, and import from this module.
//! - `reads`: requests that change nothing.
//! - `files`, `homes`, `delivery`: attachments, room homes, and paging.
//! - `cluster`: members, settings, clocks and takeovers.
//! - `access`: logins and account changes.
//! - `admission`: a command before it enters the log.
//! - `replication`: a command after it has entered the log.
//! - `monitoring`: status, metrics and problems.
//! - `clients`: sessions, and the dispatch of requests.

mod access;
mod admission;
mod clients;
mod cluster;
mod command_metadata;
mod context;
mod delivery;
mod driver;
pub mod fanout;
mod files;
mod homes;
mod housekeeping;
pub(crate) mod interface;
mod monitoring;
mod output;
mod proposer;
pub mod rate_limiter;
mod reads;
mod replication;
mod retention;
mod view;

pub use crate::types::LogLevel;
pub use access::BANNED_MESSAGE;
pub(crate) use cluster::{JoinEvent, OtherMember, Situation};
pub(crate) use delivery::ReportedOutage;
pub use interface::{Effect, HashJob, HashResult, Input, LogEvent, Setup};
pub(crate) use output::CredentialKind;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::chat::command::SecretHash;
use crate::chat::operation::OperationDraft;
use crate::consensus::message::{ClusterMessage, Datagram, Record};
use crate::consensus::{Cluster, ClusterOutput, JoinPlan, ReplicaIdentity, ReplicaRole};
use crate::limits;
use crate::model::{Ack, AuthMode, ErrorCode, Membership, Response, SequencedOperation, StopAt};
use crate::protocol::wire::peer::{FOLLOWER_COMMIT_SINCE, OBSOLETE_SINCE, PeerMessage};
use crate::storage::log::{EventRef, LinkResult, ReadRequest, ReadResponse};
use crate::types::{ConnId, GroupId, LogIndex, Now, ServerId, SessionId, Tick};
use command_metadata::CommandMetadata;
use context::{Context, context};
use output::{Output, PendingRead};
use rate_limiter::RateLimiter;
use view::{APPLY_STALL_TIMEOUT, AgePolicy, Caller, View};

released_paths!(node);

/// One server of the cluster, without its sockets, files and clocks.
#[derive(Clone, Debug)]
pub struct Node {
    view: View,
    output: Output,
    /// Whether anything has changed since effects were last gathered.
    dirty: bool,
    stopped: bool,
    /// The leader and quorum status last announced to clients. At startup, a quorum is assumed until the actual status
    /// is known.
    announced: (Option<ServerId>, bool),
    touch_at: Tick,
    acks: BTreeMap<ConnId, Vec<Ack>>,
    partial_event: Vec<u8>,
    accounts: access::AccountService,
    appender: replication::Appender,
    backups: replication::Backups,
    clocks: cluster::Clocks,
    continuity: clients::Continuity,
    delivery: delivery::DeliveryService,
    failed_proofs: access::FailedProofs,
    fanout: fanout::Fanout,
    files: files::FileService,
    health: monitoring::HealthMonitor,
    history: monitoring::HistoryRecorder,
    homes: homes::HomeService,
    housekeeping: housekeeping::Housekeeping,
    inboxes: reads::Inboxes,
    joining: cluster::JoinMonitor,
    links: cluster::LinkMonitor,
    maintenance: replication::MaintenanceState,
    members: cluster::MemberRequests,
    presence: reads::Presence,
    problem_alerts: monitoring::ProblemAlerts,
    queries: clients::PendingQueries,
    quorum: monitoring::QuorumMonitor,
    read_markers: admission::PendingMarkers,
    recalls: admission::Recalls,
    room_changes: reads::RoomChanges,
    searches: reads::Searches,
    selections: reads::Selections,
    settings: cluster::SettingsMonitor,
    succession: cluster::Succession,
    typing: clients::Typing,
    watchers: reads::Watchers,
}

impl Node {
    /// Creates a node from its recovered log.
    ///
    /// # Errors
    /// Returns a description of the difference if the members in the log do not match the configuration.
    pub fn new(setup: Setup, now: Now) -> Result<Node, String> {
        Node::start(setup, JoinPlan::default(), None, now)
    }

    /// Creates the node of a server that joins a cluster. `joined` is the committed membership entry that lists it, with
    /// its index.
    ///
    /// # Errors
    /// Fails if the recovered log belongs to another cluster.
    pub fn joining(setup: Setup, joined: (LogIndex, Membership), now: Now) -> Result<Node, String> {
        Node::start(setup, JoinPlan { told: Some(joined), ..JoinPlan::default() }, None, now)
    }

    /// `auth` is the cluster's mode as of a log index, if it is known other than from the log.
    pub(crate) fn start(
        setup: Setup,
        plan: JoinPlan,
        auth: Option<(AuthMode, LogIndex)>,
        now: Now,
    ) -> Result<Node, String> {
        let Setup { config, me, directory, boot, recovered, state, replaced, seed } = setup;
        let touch_at = now.tick.after(config.chat.touch_interval);
        let identity = ReplicaIdentity { server: me, directory, boot, replaced };
        let mut cluster = Cluster::with_plan(Arc::clone(&config), identity, recovered, plan, now, seed)?;
        cluster.applied(state.applied());
        let mut node = Node {
            recalls: admission::Recalls::new(state.applied()),
            view: View::new(config, me, now, cluster, state),
            output: Output::default(),
            dirty: true,
            stopped: false,
            announced: (None, true),
            touch_at,
            acks: BTreeMap::new(),
            partial_event: Vec::new(),
            accounts: access::AccountService::new(seed),
            appender: replication::Appender::default(),
            backups: replication::Backups::default(),
            clocks: cluster::Clocks::new(now),
            continuity: clients::Continuity::default(),
            delivery: delivery::DeliveryService::default(),
            failed_proofs: access::FailedProofs::default(),
            fanout: fanout::Fanout::default(),
            files: files::FileService::new(now.tick, seed),
            health: monitoring::HealthMonitor::default(),
            history: monitoring::HistoryRecorder::default(),
            homes: homes::HomeService::default(),
            housekeeping: housekeeping::Housekeeping::default(),
            inboxes: reads::Inboxes::default(),
            joining: cluster::JoinMonitor::default(),
            links: cluster::LinkMonitor::default(),
            maintenance: replication::MaintenanceState::default(),
            members: cluster::MemberRequests::default(),
            presence: reads::Presence::default(),
            problem_alerts: monitoring::ProblemAlerts::default(),
            queries: clients::PendingQueries::default(),
            quorum: monitoring::QuorumMonitor::default(),
            read_markers: admission::PendingMarkers::default(),
            room_changes: reads::RoomChanges::default(),
            searches: reads::Searches::default(),
            selections: reads::Selections::default(),
            settings: cluster::SettingsMonitor::default(),
            succession: cluster::Succession::default(),
            typing: clients::Typing::default(),
            watchers: reads::Watchers::default(),
        };
        node.require_auth_until_caught_up(auth);
        node.update_quorum();
        Ok(node)
    }

    /// Handles one input.
    pub fn step(&mut self, now: Now, input: Input) {
        self.clocks.set_time(&mut self.view, now);
        self.dirty = true;
        self.housekeeping.on_input(&input);
        match input {
            Input::ClientCame(conn, codec, origin) => self.on_client_connected(conn, Some(codec), origin),
            Input::SecretProved(conn) => self.on_secret_proved(conn),
            Input::AgentCame(conn, origin) => self.on_client_connected(conn, None, origin),
            Input::Client(conn, request) => self.handle_request(conn, request),
            Input::ClientGone(conn) => self.on_client_disconnected(conn),
            Input::LinkUp { server, directory, boot, version } => {
                if self.view.peers.on_link_up(server, version) {
                    self.output.emit(Effect::Peer(server, PeerMessage::MaxLevel(self.view.level_hold)));
                }
                cluster::Clocks::probe(context!(self), server);
                self.view.cluster.link_up(now, server, directory, boot);
                if version >= FOLLOWER_COMMIT_SINCE {
                    self.view.cluster.enable_follower_commit(server);
                }
                self.presence.send_all(context!(self), server);
                self.members.on_link_changed(context!(self), server);
                self.homes.on_link_changed(context!(self), server);
                self.quorum.on_link_up(context!(self), server);
                self.problem_alerts.on_link_up(context!(self), server);
                cluster::send_takeover_record(context!(self), server);
                self.announce_auth(server, version);
                self.announce_settings(server, version);
                if self.announced.0 == Some(server) {
                    // Commands forwarded over the old link may have been lost.
                    self.view.connections.schedule_resend_all(now.tick.after(view::RESEND_DELAY));
                }
            }
            Input::LinkDown { server } => {
                self.links.small_segments.remove(&server);
                self.presence.forget(server);
                self.quorum.forget(server);
                self.problem_alerts.forget(server);
                self.members.on_link_changed(context!(self), server);
                self.homes.on_link_changed(context!(self), server);
                self.view.cluster.link_down(now, server);
                self.view.peers.forget_levels_of_removed(&self.view.config, &self.view.cluster);
            }
            Input::Heard(server) => self.view.cluster.link_activity(now, server),
            Input::Peer(from, message) => self.on_peer_message(from, message),
            Input::Datagram(from, directory, datagram) => self.view.cluster.datagram(now, from, directory, datagram),
            Input::Persisted(id) => {
                self.appender.on_persisted(now.tick, id);
                self.history.on_write_persisted(now.tick, id);
                self.view.cluster.persisted(now, id);
            }
            Input::Read(response) => self.on_read_result(response),
            Input::Kept(kept) => self.on_maintenance_report(kept),
            Input::File(report) => self.files.on_report(context!(self), report),
            Input::Hashed(ticket, hashed) => {
                self.accounts.on_hash_result(context!(self), ticket, hashed);
                self.route_account_changes();
            }
            Input::Provider(job, report) => {
                self.accounts.on_provider_report(context!(self), job, *report);
                self.route_account_changes();
            }
            Input::Secrets(secrets) => self.replace_secrets(secrets),
            Input::Delivery(report) => self.delivery.on_report(context!(self), report),
            Input::Reload(file) => {
                self.delivery.on_reload();
                self.reload(file)
            }
            Input::Timer => self.on_timer(),
            Input::Stop => {
                self.view.stopping = true;
                self.view.cluster.stop(now);
            }
        }
    }

    /// Handles an operation from a client. `bytes` is the operation in its log encoding.
    pub fn submit_operation(&mut self, now: Now, conn: ConnId, operation: SequencedOperation<'_>, bytes: &[u8]) {
        self.clocks.set_time(&mut self.view, now);
        self.dirty = true;
        let operation = OperationDraft::of(operation);
        if !operation.view().is_plain_post() || operation.extras.room_name.is_some() {
            self.housekeeping.request();
        }
        self.handle_operation(conn, operation, bytes);
    }

    /// Returns the next effect. Drain all effects before the next step.
    pub fn poll(&mut self) -> Option<Effect> {
        if !self.output.has_effects() && self.dirty {
            self.dirty = false;
            self.run_iteration();
        }
        self.output.next_effect()
    }

    /// Returns the latest time at which [`Input::Timer`] must be delivered.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        if self.dirty || self.output.has_effects() || self.view.apply_progress.has_more() {
            return Some(self.view.now.tick);
        }
        let features = self.housekeeping.deadline().or_else(|| self.feature_deadline());
        [self.view.cluster.deadline(), self.output.proposer.group_deadline(), features].into_iter().flatten().min()
    }

    fn feature_deadline(&self) -> Option<Tick> {
        let notice = self
            .view
            .unavailable_since
            .filter(|_| self.announced.1)
            .map(|since| since.after(self.view.no_quorum_notice()));
        let stuck = self
            .view
            .apply_progress
            .stuck_since()
            .filter(|_| self.view.unavailable_since.is_none())
            .map(|since| since.after(APPLY_STALL_TIMEOUT));
        let proposer_deadline = self
            .output
            .proposer
            .deadline(&self.view.config, &self.view.state, &self.view.holdings)
            .filter(|_| self.view.cluster.can_propose());
        let touch = (self.view.connections.sessions().next().is_some()).then_some(self.touch_at);
        let all = [
            self.view.connections.deadline(),
            proposer_deadline,
            stuck,
            Some(self.view.now.tick.after(limits::STALL_CHECK_INTERVAL)),
            self.maintenance.deadline(),
            self.backups.deadline(),
            self.files.deadline(&self.view),
            self.homes.deadline(&self.view),
            self.delivery.deadline(&self.view),
            self.queries.deadline(),
            self.continuity.deadline(),
            self.accounts.deadline(),
            notice,
            touch,
            self.read_markers.deadline(),
            self.recalls.deadline(),
            self.presence.deadline(&self.view),
            self.output.streams.deadline(self.view.now),
        ];
        all.into_iter().flatten().min()
    }

    fn on_peer_message(&mut self, from: ServerId, message: PeerMessage) {
        let now = self.view.now;
        match message {
            PeerMessage::Cluster(message) => {
                self.view.apply_progress.on_cluster_message(&message);
                self.view.cluster.message(now, from, message);
            }
            PeerMessage::Forward { group, term, commands } => {
                self.view.cluster.link_activity(now, from);
                if group == GroupId::ROOT && self.output.proposer.accepts_forwarded(&self.view.cluster, term, &commands)
                {
                    self.view.cluster.forwarded(now, from);
                    let level = self.view.state.level();
                    commands
                        .into_iter()
                        .for_each(|command| self.output.proposer.enqueue_forwarded(from, command, level));
                } else {
                    let rejection = PeerMessage::ForwardRefused { group, term: self.view.cluster.term() };
                    self.output.emit(Effect::Peer(from, rejection));
                }
            }
            PeerMessage::ForwardRefused { .. } => {
                self.view.cluster.link_activity(now, from);
                self.view.connections.schedule_resend_all(now.tick.after(view::RESEND_DELAY));
            }
            PeerMessage::ChangeMembers { token, base, change, author } => {
                self.members.on_change(context!(self), &mut self.files, (from, token), base, &change, &author)
            }
            PeerMessage::MembersChanged { token, result } => {
                self.members.on_change_result(context!(self), from, token, result)
            }
            PeerMessage::Heartbeat(heartbeat) => self.view.cluster.link_heartbeat(now, from, heartbeat),
            PeerMessage::Presence { is_all, here, gone } => self.presence.on_message(from, is_all, here, &gone),
            PeerMessage::Typing { room, thread, user } => self.typing.deliver(context!(self), room, thread, &user),
            PeerMessage::Clock(message) => {
                self.links.on_clock_message(from, &message);
                self.clocks.on_message(context!(self), from, message);
            }
            PeerMessage::File(message) => self.files.on_message(context!(self), from, message),
            PeerMessage::Home(message) => {
                self.view.cluster.link_activity(now, from);
                self.homes.on_message(context!(self), from, message);
            }
            PeerMessage::Health(message) => self.quorum.on_message(from, *message),
            PeerMessage::Problems(report) => self.problem_alerts.on_report(from, report),
            PeerMessage::Takeover(record) => cluster::on_takeover_record(context!(self), *record),
            PeerMessage::VerifyFiles { token } => self.files.on_verification_request(&self.view, from, token),
            PeerMessage::FilesVerified { token, applied } => self.files.on_verified(&self.view, from, token, applied),
            PeerMessage::MaxLevel(hold) => _ = self.view.peers.holds.insert(from, hold),
            PeerMessage::ConfiguredAuth(auth) => self.record_peer_auth(from, auth),
            PeerMessage::Settings(settings) => self.record_peer_settings(from, *settings),
            PeerMessage::SignOnRules(rules) => self.record_sign_on_rules(from, rules.into_iter().collect()),
        }
    }

    fn on_timer(&mut self) {
        let now = self.view.now;
        if !self.housekeeping.start_timers(now.tick, self.view.cluster.deadline()) {
            return;
        }
        self.view.cluster.run_timers(now);
        self.retry_queries();
        for ((conn, room), (id, from)) in self.continuity.take_due_subscriptions(now.tick) {
            self.handle_subscribe(conn, id, room, from, StopAt::Forever);
        }
        self.accounts.retry_changes(context!(self));
        self.accounts.rejected_tokens.report(context!(self));
        self.route_account_changes();
        self.maintenance.retry_failed_reads(context!(self));
        self.retry_due();
        self.read_markers.propose(context!(self));
        if now.tick >= self.touch_at {
            self.touch_at = now.tick.after(self.view.config.chat.touch_interval);
            self.touch();
        }
    }

    /// Runs the state machines until they make no more progress, then gathers the effects in a deterministic order. Log
    /// appends come before the effects in `Iteration::deferred`.
    fn run_iteration(&mut self) {
        let mut records = Vec::new();
        let mut iteration = Iteration::default();
        self.clocks.refresh(&mut self.view);
        loop {
            let is_full = self.housekeeping.is_requested();
            if is_full || self.view.state.homes().is_on() {
                self.homes.advance(context!(self));
            }
            self.output.route_commands(&self.view);
            let mut quiet = !self.output.proposer.propose_pending(&mut self.view, is_full);
            if is_full {
                quiet &= !self.members.advance(context!(self), &mut self.files);
                quiet &= !self.files.propose_decision(context!(self));
                quiet &= !self.homes.propose_setup(context!(self));
                quiet &= !self.problem_alerts.propose(context!(self));
            }
            while let Some(output) = self.view.cluster.poll() {
                quiet = false;
                self.housekeeping.on_cluster_output(&output);
                self.on_cluster_output(output, &mut records, &mut iteration);
            }
            while let Some(peer) = self.view.cluster.take_due_probe() {
                quiet = false;
                // It must follow the appends whose delay it measures.
                iteration.deferred.push_back(cluster::start_probe(context!(self), peer));
            }
            quiet &= !self.apply(&mut iteration);
            if self.housekeeping.is_requested() {
                self.follow_recorded_settings();
            }
            if quiet {
                break;
            }
        }
        let is_full = self.housekeeping.is_requested();
        self.output.counters.update(self.view.now.tick, &self.view.cluster);
        if is_full {
            self.update_status();
        }
        self.append(records, iteration.refs.len());
        if !iteration.refs.is_empty() {
            self.output.emit(Effect::Index(std::mem::take(&mut iteration.refs)));
        }
        if iteration.has_trimmed {
            self.output.emit(Effect::Trim(self.view.state.trimmed()));
        }
        // Some queries read the log, whose reader must know this iteration's events and trim first.
        self.complete_ready_queries();
        if is_full {
            self.issue_maintenance_jobs();
            self.backups.issue_reads(context!(self), &mut self.maintenance);
        }
        self.output.emit_all(iteration.deferred);
        let has_work = is_full && self.advance_features();
        while let Some((&conn, _)) = self.acks.first_key_value() {
            self.send_acks(conn);
        }
        self.deliver();
        // Handling a response may have queued another command.
        self.dirty = self.output.has_commands() || has_work;
        if !is_full {
            self.housekeeping.record_skipped();
        } else if !self.dirty {
            self.housekeeping.record_done(self.feature_deadline());
        }
        if self.view.stopping && !self.stopped && self.view.cluster.stopped(self.view.now) {
            self.stopped = true;
            self.output.emit(Effect::Stopped);
        }
    }

    /// Updates what this server believes about itself and the cluster, and announces the changes.
    fn update_status(&mut self) {
        self.update_quorum();
        self.enforce_access();
        self.clocks.update(context!(self));
        self.history.update(context!(self));
        self.health.update(context!(self));
        self.settings.update(context!(self));
        self.succession.update(context!(self));
        if self.problem_alerts.is_scan_due(self.view.now.tick) {
            let status = self.status_row(ConnId(0));
            self.view.has_invalid_certificate =
                status.health.certificate.as_ref().is_some_and(|it| it.validity.is_rejected());
            self.problem_alerts.scan(context!(self), status.own_problems());
        }
        self.presence.send_changes(context!(self));
        self.announce_leader();
        self.watchers.notify(context!(self));
    }

    /// Returns whether a feature needs another iteration.
    fn advance_features(&mut self) -> bool {
        self.continuity.advance(context!(self));
        self.files.advance(context!(self));
        self.recalls.advance(context!(self));
        if let Some(query) = self.view.expired.next_read(self.view.now.tick, &self.view.state) {
            self.output.read_links(PendingRead::Expired, query);
        }
        self.delivery.advance(context!(self), &mut self.inboxes, &self.presence);
        self.inboxes.advance(context!(self), &mut self.watchers) || self.members.has_work()
    }

    /// Returns the trim point that the unread counts reflect.
    #[cfg(feature = "internals")]
    pub(crate) fn counted_trim(&self) -> LogIndex {
        self.view.expired.trimmed()
    }

    fn update_quorum(&mut self) {
        let disk = self.appender.disk_condition(self.view.now.tick);
        self.view.quorum = self.quorum.update(context!(self), disk);
    }

    fn on_cluster_output(&mut self, output: ClusterOutput, records: &mut Vec<Record>, iteration: &mut Iteration) {
        match output {
            ClusterOutput::Send(to, ClusterMessage::Obsolete { .. })
                if !self.view.peers.supports(to, OBSOLETE_SINCE) => {}
            ClusterOutput::Send(to, message) => {
                iteration.deferred.push_back(Effect::Peer(to, PeerMessage::Cluster(message)))
            }
            ClusterOutput::Datagram(datagram) => {
                if let Datagram::Heartbeat(heartbeat) = &datagram {
                    let heartbeat_for = |server| Effect::Peer(server, PeerMessage::Heartbeat(heartbeat.clone()));
                    iteration.deferred.extend(self.view.cluster.links().map(heartbeat_for));
                }
                iteration.deferred.push_back(Effect::Datagram(datagram));
            }
            ClusterOutput::Record(record) => records.push(record),
            ClusterOutput::ReadEntries { follower, purpose, from, to, bytes_max } => {
                let token = self.output.register_read(PendingRead::Follower(follower, purpose, from));
                let group = GroupId::ROOT;
                let request = ReadRequest::Entries { token, group, from, to, bytes_max };
                iteration.deferred.push_back(Effect::Read(request));
            }
            ClusterOutput::ReadDone { token, index } => self.on_read_index(token, index),
            ClusterOutput::LeaderChanged => self.leader_changed(),
            ClusterOutput::Event { level, text } => self.output.emit(Effect::Event(LogEvent { level, text })),
            ClusterOutput::ReadCheckpoint { follower, id, offset } => self.maintenance.read_checkpoint_chunk(
                context!(self),
                replication::ChunkRecipient::Follower(follower),
                id,
                offset,
            ),
            ClusterOutput::StoreCheckpoint { id, offset, bytes } => self.store_checkpoint_chunk(id, offset, bytes),
            ClusterOutput::Renounce(text) => self.output.emit(Effect::Renounce(text)),
            ClusterOutput::ServersChanged => {
                self.refresh_config();
                self.view.peers.forget_levels_of_removed(&self.view.config, &self.view.cluster);
            }
            ClusterOutput::Removed(text) => self.output.emit(Effect::Removed(text)),
            ClusterOutput::Misconfigured(text) => self.output.emit(Effect::Misconfigured(text)),
        }
    }

    fn append(&mut self, records: Vec<Record>, events: usize) {
        let now = self.view.now.tick;
        let Some(append) = self.appender.next(now, self.view.cluster.commit(), records, events) else { return };
        self.view.cluster.appended(append.id);
        if append.sync {
            self.history.on_write_started(now, append.id);
        }
        self.output.emit(Effect::Append(append));
    }

    fn reply(&mut self, conn: ConnId, response: Response) {
        context!(self).reply(conn, response);
    }

    fn reject(&mut self, conn: ConnId, id: u64, code: ErrorCode) {
        context!(self).reject(conn, id, code);
    }

    fn on_links_read(&mut self, read: PendingRead, result: LinkResult) {
        match read {
            PendingRead::Search(conn) => self.searches.on_links(context!(self), conn, result),
            PendingRead::Selection(conn) => self.selections.on_read(context!(self), conn, result),
            PendingRead::Inbox(conn) => self.inboxes.on_read(context!(self), conn, result),
            PendingRead::Delivery(key) => {
                self.inboxes.on_delivery_read(&self.view, key, result);
                self.delivery.on_text();
            }
            PendingRead::Expired => {
                for room in self.view.expired.on_read(self.view.now.tick, result) {
                    self.watchers.record_expiry(&self.view, room);
                }
            }
            PendingRead::Recall(conn) => self.resume_operations(conn, result),
            _ => panic!("log reader response does not match its request: {result:?}"),
        }
    }

    fn on_read_result(&mut self, response: ReadResponse) {
        let Some(read) = self.output.finish_read(response.token()) else {
            return;
        };
        match (read, response) {
            (read, ReadResponse::Damaged { holes, what, .. }) => self.on_read_failed(read, &holes, what),
            (PendingRead::Follower(follower, purpose, _), ReadResponse::Entries { from, entries, .. }) => {
                self.view.cluster.entries_read(self.view.now, follower, purpose, from, entries);
            }
            (PendingRead::Apply, ReadResponse::Entries { entries, .. }) => {
                self.view.apply_progress.on_entries_read(self.view.now.tick, entries)
            }
            (PendingRead::Items(token, channel, from), ReadResponse::Items { start, before, items, .. }) => {
                self.on_events_read((token, channel, from), (start, before), &items)
            }
            (PendingRead::Backup(conn), ReadResponse::Entries { entries, .. }) => {
                self.backups.on_entries(context!(self), conn, &entries)
            }
            (PendingRead::Search(conn), ReadResponse::Found { found, next, .. }) => {
                self.searches.on_results(context!(self), conn, found, next)
            }
            (read, ReadResponse::Links { result, .. }) => self.on_links_read(read, *result),
            (PendingRead::Check(key), response) => self.continuity.on_check_read(context!(self), key, Some(&response)),
            (_, response) => panic!("log reader response does not match its request: {response:?}"),
        }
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
            self.output.emit(Effect::Deliver(ready));
        }
    }

    fn leader_changed(&mut self) {
        self.output.counters.leader_changes += 1;
        self.members.on_leader_changed(context!(self));
        if self.view.cluster.role() != ReplicaRole::Leader {
            self.output.proposer.close();
        }
        if self.view.cluster.leader().is_some() {
            // Commands may have been lost if they were sent to the previous leader, or dropped while there was no
            // leader.
            self.homes.notify_submitters(context!(self));
            self.request_resend_from_all();
        }
    }
}

/// The results that one iteration collects, to be emitted in the right order.
#[derive(Default)]
struct Iteration {
    /// Events for the room index.
    refs: Vec<EventRef>,
    has_trimmed: bool,
    /// Effects that must follow the appends and index updates.
    deferred: VecDeque<Effect>,
    /// The number of commands applied.
    applied: usize,
    /// What those commands cost beyond ordinary messages.
    extra_cost: usize,
    /// The result of the `Open` command in the entry that is being applied.
    opened: Option<(SecretHash, Result<SessionId, ErrorCode>)>,
}

#[cfg(test)]
mod tests;
