//! What the event loop asks and tells the node besides its inputs: delivery, backpressure, and facts for the listeners.

use std::sync::Arc;

use super::cluster::{Situation, renounce_unused_cluster};
use super::output::CredentialKind;
use super::reads::{extra_weight, query_cost};
use super::{JoinEvent, Node, ReportedOutage, context};
use crate::chat::State;
use crate::chat::accounts::Principal;
use crate::config::Config;
use crate::consensus::message::SenderIdentity;
use crate::consensus::{Cluster, ReplicaRole};
use crate::limits;
use crate::model::{
    AuthMode, BackupRequest, CertificateStatus, ClusterHistory, FileRequest, KeyPins, Operation, Problem, Request,
    Scope, SuccessionStatus, TakeoverRecord,
};
use crate::protocol::http::RejectedRequest;
use crate::types::{AccountId, ConnId, FeatureLevel, Lamport, LogIndex, Now, Origin, RoomId, ServerId, Tick};
use crate::util::rng::mix;

impl Node {
    /// Returns the next complete encoded events for a connection. The caller sends as much as it can, and then calls
    /// [`Node::consume_delivery`]. If this returns `None`, wait for [`Effect::Deliver`] before calling it again.
    pub fn next_delivery(&mut self, conn: ConnId) -> Option<&[u8]> {
        self.fanout.offer(conn);
        // This may have queued a log read.
        self.dirty |= self.fanout.has_work();
        self.fanout.offered()
    }

    /// Like [`Node::next_delivery`], but also returns the room's id and the name that its events were encoded with.
    pub(crate) fn next_room_delivery(&mut self, conn: ConnId) -> Option<(&[u8], (RoomId, &str))> {
        self.fanout.offer(conn);
        // This may have queued a log read.
        self.dirty |= self.fanout.has_work();
        self.fanout.offered_with_room()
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
        let is_leader = self.view.cluster.role() == ReplicaRole::Leader;
        self.view.connections.has_capacity(conn, max_pending)
            && (!is_leader || self.output.proposer.has_capacity(limits::HELD_BYTES_MAX / 2))
    }

    /// Returns whether the request is a read that must wait for the connection's earlier reads.
    pub(crate) fn is_read_ahead(&self, conn: ConnId, request: &Request) -> bool {
        match request {
            Request::File { request: FileRequest::Read { .. }, .. } => !self.files.accepts_read(conn),
            Request::Backup { request: BackupRequest::Entries { .. } | BackupRequest::Checkpoint { .. }, .. } => {
                !self.backups.accepts_read(conn)
            }
            _ => false,
        }
    }

    /// Makes the message ids of a new cluster start at a random value. The ntfy app drops an id that it has seen at any
    /// server, so two clusters must not count alike.
    pub(crate) fn randomize_message_ids(&mut self, random: u64) {
        let (low, high) = limits::FIRST_LAMPORT_RANGE;
        self.view.first_lamport = Lamport(low + mix(random) % (high - low));
    }

    /// Turns on group commit, and defers housekeeping and checkpoints. The caller's clock must then advance for the node to
    /// make progress, which programs written against a release may not expect.
    pub(crate) fn enable_batching(&mut self) {
        (self.view.is_batching, self.housekeeping.may_defer) = (true, true);
    }

    /// Sets how many commands in a window count as a burst. `None` is the default.
    #[cfg(feature = "internals")]
    pub fn set_burst_threshold(&mut self, commands: Option<u64>) {
        self.maintenance.bursts.commands_min = commands;
    }

    /// Keeps the cluster from rising above a feature level. Must precede the first input.
    pub(crate) fn hold_level(&mut self, level: FeatureLevel) {
        self.view.level_hold = Some(level).filter(|level| *level < FeatureLevel::SUPPORTED);
    }

    /// Records that an earlier process has reported an outage, but not its end.
    pub(crate) fn resume_outage(&mut self, reported: ReportedOutage) {
        self.delivery.resume_outage(self.view.now.tick, reported);
    }

    /// Sets whether responses must be short.
    pub fn set_output_congested(&mut self, is_congested: bool) {
        self.files.set_output_congested(is_congested);
    }

    /// Sets whether the log writer is waiting for disk space.
    pub(crate) fn set_disk_full(&mut self, is_full: bool) {
        if std::mem::replace(&mut self.appender.is_disk_full, is_full) != is_full {
            self.dirty = true;
            self.housekeeping.request();
        }
    }

    /// Charges the bytes that were written to a file link to the peer's transfer budget.
    pub(crate) fn record_transfer(&mut self, server: ServerId, bytes: usize) {
        self.dirty |= self.view.cluster.record_transfer(server, bytes);
    }

    /// Records that a file link has received a part of a piece.
    pub(crate) fn record_partial_piece(&mut self, now: Tick, server: ServerId) {
        self.files.on_partial_piece(now, server);
    }

    /// Records that the current link to a peer was dialed with small TCP segments.
    pub(crate) fn record_small_segments(&mut self, server: ServerId) {
        self.links.small_segments.insert(server);
    }

    /// Returns the extra cost to charge to the rate limit.
    pub(crate) fn extra_weight(&self, conn: ConnId, operation: &Operation<'_>) -> u64 {
        extra_weight(&self.view, conn, operation)
    }

    /// Returns the cost of a request, counted in queries, for the per-iteration query budget.
    pub(crate) fn query_cost(&self, request: &Request) -> usize {
        query_cost(&self.view, request)
    }

    /// Returns `local` with the wall time that the cluster uses. Inputs take the uncorrected time.
    pub(crate) fn cluster_time(&self, local: Now) -> Now {
        self.clocks.correct(&self.view, local)
    }

    /// Returns the problems with clocks, each as `code` or `code:server`.
    #[cfg(feature = "internals")]
    pub fn clock_problems(&self) -> Vec<String> {
        self.clocks.problems().map(|it| it.servers.iter().fold(it.code, |text, id| format!("{text}:{id}"))).collect()
    }

    /// Returns whether this leader has the voters verify their files for a membership change.
    #[cfg(feature = "internals")]
    pub fn is_verifying_files(&self) -> bool {
        self.files.is_verifying(self.view.now.tick)
    }

    /// Returns the replicated state.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.view.state
    }

    /// Returns the consensus state, including the replicated log.
    #[must_use]
    pub fn cluster(&self) -> &Cluster {
        &self.view.cluster
    }

    /// Returns this server's identity for datagrams and handshakes.
    #[must_use]
    pub fn sender(&self) -> SenderIdentity {
        self.view.cluster.sender()
    }

    /// Returns the index of the last entry that may have changed how room names resolve for any key. Name lookups
    /// cached before this index are stale.
    #[must_use]
    pub fn rooms_changed(&self) -> LogIndex {
        self.view.apply_progress.rooms_changed
    }

    /// Returns the effective mode, which is the strictest among the replicated value and the files that count.
    #[must_use]
    pub fn auth(&self) -> AuthMode {
        self.view.auth()
    }

    /// Returns why this server cannot deny access for good yet, as an error message for clients.
    pub(crate) fn provisional_reason(&self) -> Option<&'static str> {
        self.view.provisional_reason()
    }

    /// Returns whether plaintext may be rejected only because this server does not know the cluster's mode yet.
    pub(crate) fn is_tls_requirement_assumed(&self) -> bool {
        self.view.auth_policy.is_assumed && self.view.config.tls.plain != self.view.file.tls.plain
    }

    pub(crate) fn on_join_event(&mut self, now: Now, event: JoinEvent) {
        self.clocks.set_time(&mut self.view, now);
        self.dirty = true;
        self.housekeeping.request();
        match event {
            JoinEvent::Accepted(told, auth) => {
                let index = told.0;
                self.view.cluster.join_accepted(now, told);
                self.require_auth_until_caught_up(Some((auth, index)));
            }
            JoinEvent::Failed(reason) => self.joining.on_failure(reason),
            JoinEvent::ClusterHeard => self.view.cluster.expect_members(),
            JoinEvent::OtherCluster(sender) => {
                if !renounce_unused_cluster(context!(self), &sender) {
                    self.succession.on_outsider(context!(self), sender.server, None);
                }
            }
        }
    }

    /// Returns whether the client's network is banned.
    #[must_use]
    pub fn is_banned(&self, origin: Origin) -> bool {
        self.view.is_banned(origin)
    }

    /// Returns the account that a connection authenticates as.
    #[must_use]
    pub fn account_on(&self, conn: ConnId) -> Option<AccountId> {
        self.view.account_on(conn)
    }

    pub(crate) fn token_lineage(&self, conn: ConnId) -> Option<u64> {
        self.view.state.accounts().lineage(&self.view.key_of(conn)?)
    }

    /// Returns whether a connection authenticates with a token of scope `read`.
    pub(crate) fn is_read_only(&self, conn: ConnId) -> bool {
        matches!(self.view.principal_of(conn), Principal::Account(_, token) if token.scope == Scope::Read)
    }

    /// Returns false if uploads are turned off, or wait for an upgrade. If this server's state may be out of date, or the
    /// level is about to be raised, it returns true, so that a client is told to retry instead of losing its file.
    pub(crate) fn stores_files(&self) -> bool {
        let has_level =
            self.view.state.level() >= FeatureLevel::FILES || self.view.common_level() >= FeatureLevel::FILES;
        self.view.config.files.size_max > 0 && (has_level || !self.view.is_serving())
    }

    /// Returns false while presentations wait for an upgrade. In doubt it returns true, and admission decides.
    pub(crate) fn stores_presentations(&self) -> bool {
        self.view.state.level().max(self.view.common_level()) >= FeatureLevel::AGING || !self.view.is_serving()
    }

    /// Returns why live HTTP subscriptions must end and be rejected, if this server has been unable to serve for too long.
    pub(crate) fn live_stream_outage(&self) -> Option<&'static str> {
        let is_long = self.view.now.tick.since(self.view.unavailable_since?) >= limits::LIVE_STREAM_OUTAGE_MAX;
        is_long.then_some(
            "this server gets no new messages, because it has no quorum or cannot write to its disk: use another \
             server, retry later, or read its history with poll=1",
        )
    }

    /// Returns the names of the users connected to the given server, as far as this server knows.
    #[must_use]
    pub fn present(&self, at: ServerId) -> Vec<Arc<str>> {
        self.presence.present(&self.view, at)
    }

    /// Returns the cluster history since `from_ms`, a Unix timestamp in milliseconds.
    #[must_use]
    pub fn cluster_history(&self, from_ms: u64) -> ClusterHistory {
        self.history.cluster_history(&self.view, &self.maintenance, from_ms)
    }

    /// Counts and logs a credential that a listener has rejected.
    pub(crate) fn record_rejection(&mut self, kind: CredentialKind, origin: Option<Origin>) {
        self.output.record_rejection(self.view.now.tick, kind, origin);
    }

    /// Counts and logs a rejected HTTP or WebSocket request.
    pub(crate) fn record_rejected_request(&mut self, now: Tick, rejected: &RejectedRequest) {
        self.output.record_rejected_request(now, rejected);
    }

    /// Sets the certificate that is presented to new clients.
    pub(crate) fn set_certificate(&mut self, certificate: CertificateStatus, pins: KeyPins, is_file_rejected: bool) {
        self.health.set_certificate(certificate, is_file_rejected);
        self.continuity.set_pins(pins);
    }

    /// Sets the problems of this server's sockets, DNS and file system, and the name that it shares with the others.
    pub(crate) fn set_surroundings(&mut self, problems: Vec<Problem>, shared_name: Option<String>) {
        (self.health.local_problems, self.view.shared_name) = (problems, shared_name);
    }

    /// Sets the takeover that the data directory records. Must precede the first input.
    pub(crate) fn set_takeover(&mut self, record: TakeoverRecord) {
        self.view.succession.stored = record.awaited().collect();
        context!(self).set_takeover(record);
    }

    pub(crate) fn set_succession(&mut self, status: SuccessionStatus) {
        self.view.succession = status;
        self.dirty = true;
        self.housekeeping.request();
    }

    /// Returns what the rules of a takeover need to know.
    pub(crate) fn situation(&self) -> (Arc<Config>, Situation) {
        (Arc::clone(&self.view.config), self.succession.situation(&self.view))
    }

    /// Returns whether a server of another cluster has appeared since the last call.
    pub(crate) fn take_succession_news(&mut self) -> bool {
        std::mem::take(&mut self.succession.has_news)
    }

    /// Records that the server has tried to reach every member, and may campaign.
    pub(crate) fn end_first_contact(&mut self, now: Now) {
        self.clocks.set_time(&mut self.view, now);
        self.dirty = true;
        self.view.cluster.end_first_contact(now);
    }

    /// Records that this node replaces one whose data files were deleted or replaced while it ran.
    pub(crate) fn record_data_loss(&mut self) {
        self.health.record_data_loss(&self.view);
    }
}
