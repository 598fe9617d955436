//! The node's side of log maintenance: it issues jobs to the maintenance worker and handles the results. This covers
//! local checkpoints, checkpoints from the leader, retention, and unreadable entries in the log.

use std::collections::{BTreeMap, VecDeque};

use super::bursts::Bursts;
use crate::chat::State;
use crate::config::Retention;
use crate::consensus::message::{CheckpointId, Entry, Hole};
use crate::limits;
use crate::model::{Problem, Severity};
use crate::node::retention::erasure::ErasureSchedule;
use crate::node::{AgePolicy, Context, Effect, LogLevel, Node, PendingRead, context};
use crate::storage::log::disk::Space;
use crate::storage::log::{CORRUPTION_PREFIX, LinkResult, ReadRequest};
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport, RetentionStatus};
use crate::types::{Blob, ConnId, LogIndex, ServerId, Span, Tick};
use crate::util::marks::mark;

/// How long to wait before retrying a failed read. Other servers may have supplied the missing entries by then.
const READ_RETRY_INTERVAL: Span = Span::from_ms(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) enum ChunkRecipient {
    Follower(ServerId),
    Backup(ConnId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct DueCheckpoint {
    index: LogIndex,
    /// The digest of the state at that entry.
    digest: u64,
    is_boundary: bool,
}

/// The state of log maintenance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::node) struct MaintenanceState {
    /// Commands applied since the last checkpoint was due.
    commands: u64,
    pub bursts: Bursts,
    /// The checkpoints to create, oldest first. At most `limits::CHECKPOINTS_DUE_MAX`.
    due: VecDeque<DueCheckpoint>,
    /// Set when only one checkpoint exists and the log no longer starts at entry 1. A second checkpoint is then created
    /// at the next entry, in case the first one gets corrupted.
    needs_spare_checkpoint: bool,
    /// Whether a checkpoint is being created.
    is_checkpointing: bool,
    /// The trim index most recently sent to the worker. Entries up to this index may be removed.
    requested_trim: LogIndex,
    pub erasure: ErasureSchedule,
    /// Checkpoint chunk reads in flight. Maps each read's token to the recipient of the chunk.
    chunk_reads: BTreeMap<u64, ChunkRecipient>,
    /// The last token in `chunk_reads`.
    last_chunk_token: u64,
    /// Failed reads for cursors, to be retried.
    failed_reads: Vec<ReadRequest>,
    /// When to retry them.
    retry_at: Option<Tick>,
    /// The last corruption message that was logged. Used to keep duplicates out of the server log.
    reported: Option<String>,
    /// Whether there is too little disk space to be the leader.
    is_low_on_space: bool,
    /// The disk space, once it is known.
    space: Option<Space>,
    /// Why the worker cannot build an amendment or author index.
    index_failure: Option<String>,
}

impl MaintenanceState {
    /// Returns when failed reads must be retried.
    pub fn deadline(&self) -> Option<Tick> {
        self.retry_at
    }

    /// Returns the disk space, once it is known.
    pub fn disk_space(&self) -> Option<Space> {
        self.space
    }

    pub fn low_space_problem(&self, me: ServerId) -> Option<Problem> {
        self.is_low_on_space.then(|| {
            let remedy = format!("free space on {me}, or set `log.retention`");
            Problem::new("disk_low", Severity::Warning, [me], format!("the disk of {me} is nearly full"), remedy)
        })
    }

    pub fn index_problem(&self, me: ServerId) -> Option<Problem> {
        let cause = format!("{me} cannot index old messages: {}", self.index_failure.as_ref()?);
        let remedy = format!("free space on {me}; if that is not the cause, start it with an empty data directory");
        Some(Problem::new("index_failed", Severity::Warning, [me], cause, remedy))
    }

    /// Counts the commands of an applied entry, and returns whether a checkpoint is due at that entry. `every` is the
    /// number of commands between checkpoints. An entry without commands counts as one.
    pub fn is_due(&mut self, now: Tick, commands: usize, every: u64) -> bool {
        self.commands += commands as u64;
        self.bursts.record_commands(now, commands as u64);
        self.bursts.is_urgent |= self.needs_spare_checkpoint;
        let is_time = self.commands >= every;
        if is_time {
            self.commands = 0;
        }
        is_time | std::mem::take(&mut self.needs_spare_checkpoint)
    }

    /// Schedules a checkpoint at `index`, where the state's digest is `digest`. While a checkpoint is being created,
    /// only the latest request is kept, and those at retention boundaries.
    pub fn checkpoint_due(&mut self, index: LogIndex, digest: u64, is_boundary: bool) {
        self.due.pop_back_if(|due| !due.is_boundary);
        if self.due.len() >= limits::CHECKPOINTS_DUE_MAX {
            self.due.pop_front();
        }
        self.due.push_back(DueCheckpoint { index, digest, is_boundary });
    }

    /// Handles a change of the retained log and checkpoints.
    fn on_holdings_changed(&mut self, before: &RetentionStatus, now: &RetentionStatus) {
        // Update the flag only when the oldest checkpoint changes, so that a failed attempt does not trigger another
        // attempt.
        if before.marks.first().map(|mark| mark.index) != now.marks.first().map(|mark| mark.index) {
            self.needs_spare_checkpoint = now.marks.len() == 1 && now.first > LogIndex(1);
        }
    }

    /// Retries failed reads when they are due.
    pub fn retry_failed_reads(&mut self, cx: &mut Context<'_>) {
        if self.retry_at.is_none_or(|at| cx.now.tick < at) {
            return;
        }
        self.retry_at = None;
        for request in std::mem::take(&mut self.failed_reads) {
            cx.output.emit(Effect::Read(request));
        }
    }

    /// Reads a chunk of a local checkpoint.
    pub fn read_checkpoint_chunk(
        &mut self,
        cx: &mut Context<'_>,
        recipient: ChunkRecipient,
        id: Option<CheckpointId>,
        offset: u64,
    ) {
        self.last_chunk_token += 1;
        let token = self.last_chunk_token;
        self.chunk_reads.insert(token, recipient);
        cx.output.emit(Effect::Keep(MaintenanceJob::Read { token, id, offset }));
    }
}

impl Node {
    /// Issues the maintenance jobs that became due in this iteration.
    pub(in crate::node) fn issue_maintenance_jobs(&mut self) {
        let log = &self.view.config.log;
        // A size limit is enforced at checkpoints.
        let is_postponed = self.view.is_batching
            && !matches!(log.retention, Retention::Size(_))
            && self.maintenance.bursts.postpones(self.view.now.tick, log.checkpoint_every);
        mark("iterations with a postponed checkpoint", is_postponed && !self.maintenance.due.is_empty());
        if !self.maintenance.is_checkpointing
            && !is_postponed
            && let Some(DueCheckpoint { index, digest, .. }) = self.maintenance.due.pop_front()
        {
            self.maintenance.is_checkpointing = true;
            self.maintenance.bursts.record_checkpoint(!self.maintenance.due.is_empty());
            self.output.emit(Effect::Keep(MaintenanceJob::Make { index, digest }));
        }
        // Nothing is removed until a majority has confirmed the same state at that index or later.
        let index = self.view.state.trimmed().min(self.view.cluster.agreed());
        if index > self.maintenance.requested_trim {
            self.maintenance.requested_trim = index;
            self.update_first_offered_entry();
            self.output.emit(Effect::Keep(MaintenanceJob::Trim { index }));
        }
        self.issue_retention_jobs();
    }

    fn issue_retention_jobs(&mut self) {
        let view = &mut self.view;
        let policy = AgePolicy::enforced(&view.config, &view.state).filter(|_| view.is_serving());
        view.survey.update(view.now.tick, &view.state, view.holdings.first, policy);
        if let Some(query) = view.survey.next_query(view.now.tick, &view.state, view.cluster.leader() == Some(view.me))
        {
            self.output.emit(Effect::Keep(MaintenanceJob::Survey(query)));
        }
        // The checkpoints of a boundary complete the segment before it, and may make the erasure unnecessary.
        let MaintenanceState { due, erasure, requested_trim, .. } = &mut self.maintenance;
        if let Some(policy) = policy.filter(|_| !due.iter().any(|due| due.is_boundary))
            && let Some(job) = erasure.next_job(view, policy, *requested_trim)
        {
            self.output.emit(Effect::Keep(job));
        }
    }

    fn update_first_offered_entry(&mut self) {
        self.view.cluster.trim_before(self.view.now, self.view.first_offered_entry());
    }

    /// Stores a chunk of a checkpoint from the leader.
    pub(in crate::node) fn store_checkpoint_chunk(&mut self, id: CheckpointId, offset: u64, bytes: Blob) {
        self.output.emit(Effect::Keep(MaintenanceJob::Store { id, offset, bytes }));
    }

    /// Handles a report from the maintenance worker.
    pub(in crate::node) fn on_maintenance_report(&mut self, report: MaintenanceReport) {
        let now = self.view.now;
        match report {
            MaintenanceReport::Made { id } => {
                self.recalls.authors.forget_until(id.at.index);
                self.maintenance.is_checkpointing = false;
                self.output.log_event(LogLevel::Debug, format!("created a checkpoint at entry {}", id.at.index));
                // While a server catches up, a trim can precede the checkpoints that it needs.
                if id.at.index <= self.maintenance.requested_trim {
                    self.output.emit(Effect::Keep(MaintenanceJob::Trim { index: self.maintenance.requested_trim }));
                }
            }
            MaintenanceReport::Unmade { index, why } => {
                self.maintenance.is_checkpointing = false;
                // If the log was restarted after that entry in the meantime, the checkpoint is no longer needed.
                let is_obsolete = index <= self.view.cluster.base().index;
                let level = if is_obsolete { LogLevel::Debug } else { LogLevel::Warn };
                self.output.log_event(level, format!("cannot create a checkpoint at entry {index}: {why}"));
            }
            MaintenanceReport::Differs { index, live, made } => {
                self.maintenance.is_checkpointing = false;
                let text = format!(
                    "the state rebuilt from the log at entry {index} (digest {made:016x}) differs from the \
                         state in memory ({live:016x}): this server will not apply further entries; restart it"
                );
                self.output.log_event(LogLevel::Error, text.clone());
                self.view.halted = Some(text);
            }
            MaintenanceReport::Stored { id, next } => self.view.cluster.checkpoint_stored(now, id, next),
            MaintenanceReport::Installed { id, members, state } => self.install_checkpoint(id, members, *state),
            MaintenanceReport::Piece { token, piece } => match self.maintenance.chunk_reads.remove(&token) {
                Some(ChunkRecipient::Follower(follower)) => self.view.cluster.checkpoint_read(now, follower, piece),
                Some(ChunkRecipient::Backup(conn)) => self.backups.on_chunk(context!(self), conn, piece),
                None => {}
            },
            MaintenanceReport::Holdings(holdings) => {
                self.maintenance.on_holdings_changed(&self.view.holdings, &holdings);
                self.view.holdings = holdings;
                self.update_first_offered_entry();
            }
            MaintenanceReport::Surveyed(result) => self.view.survey.on_result(now.tick, result),
            MaintenanceReport::Erased(result) => {
                if let Some(reason) = self.maintenance.erasure.on_result(now.tick, result) {
                    self.output.log_event(LogLevel::Warn, format!("cannot erase expired messages: {reason}"));
                }
            }
            MaintenanceReport::IndexFailure(failure) => {
                if let Some(reason) = &failure {
                    self.output.log_event(LogLevel::Warn, format!("cannot index old messages: {reason}"));
                }
                self.maintenance.index_failure = failure;
            }
            MaintenanceReport::Damaged { holes, what, .. } => self.report_corruption(&holes, what),
            MaintenanceReport::Space(space) => self.on_disk_space(space),
            MaintenanceReport::Said { level, text } => self.output.log_event(level, text),
        }
    }

    /// Handles a disk space report. A server whose disk is almost full must not be the leader, because a full disk on
    /// the leader stalls the cluster, whereas a full disk on a follower does not.
    fn on_disk_space(&mut self, space: Space) {
        self.maintenance.space = Some(space);
        let free = space.free;
        let required = self.view.config.log.segment_size.saturating_mul(2) + limits::DISK_MARGIN_BYTES;
        let is_low_on_space = if self.maintenance.is_low_on_space {
            free < required + limits::DISK_MARGIN_BYTES
        } else {
            free < required
        };
        if is_low_on_space == self.maintenance.is_low_on_space {
            return;
        }
        self.maintenance.is_low_on_space = is_low_on_space;
        let mib = |bytes: u64| bytes >> 20;
        if is_low_on_space {
            let text = format!(
                "low disk space ({} MiB free, {} MiB required): this server will not be the leader until \
                     space is freed",
                mib(free),
                mib(required)
            );
            self.output.log_event(LogLevel::Warn, text);
        } else {
            self.output.log_event(
                LogLevel::Info,
                format!("disk space recovered ({} MiB free): this server can be the leader again", mib(free)),
            );
        }
        self.view.cluster.set_has_disk_space(self.view.now, !is_low_on_space);
    }

    /// Handles a failed log read.
    pub(in crate::node) fn on_read_failed(&mut self, reading: PendingRead, holes: &[Hole], description: String) {
        let now = self.view.now;
        self.report_corruption(holes, description);
        match reading {
            PendingRead::Follower(follower, purpose, from) => {
                self.view.cluster.entries_read(now, follower, purpose, from, Vec::new());
            }
            PendingRead::Apply => self.view.apply_progress.on_entries_read(now.tick, Vec::new()),
            PendingRead::Backup(conn) => self.backups.on_entries(context!(self), conn, &[]),
            PendingRead::Check(key) => self.continuity.on_check_read(context!(self), key, None),
            PendingRead::Selection(_)
            | PendingRead::Search(_)
            | PendingRead::Inbox(_)
            | PendingRead::Delivery(_)
            | PendingRead::Expired
            | PendingRead::Recall(_) => self.on_links_read(reading, LinkResult::Unavailable),
            // Stop retrying once no subscriber is waiting, because the entries may stay unreadable forever.
            PendingRead::Items(fanout_token, channel, _) if !self.fanout.mark_blocked(fanout_token, channel) => {}
            PendingRead::Items(_, (room, _), from) => {
                let token = self.output.register_read(reading);
                let bytes_max = limits::READ_BYTES_MAX;
                self.maintenance.failed_reads.push(ReadRequest::Items { token, room, from, bytes_max });
                self.maintenance.retry_at.get_or_insert(now.tick.after(READ_RETRY_INTERVAL));
            }
        }
    }

    /// Logs corruption in the log, and has the unreadable entries fetched from other servers.
    pub(super) fn report_corruption(&mut self, holes: &[Hole], description: String) {
        let description = format!("{CORRUPTION_PREFIX} {description}");
        if self.maintenance.reported.as_ref() != Some(&description) {
            self.output.log_event(LogLevel::Error, description.clone());
            self.maintenance.reported = Some(description);
        }
        self.view.cluster.mark_unreadable(self.view.now, holes);
    }

    /// Replaces the applied state with a checkpoint from the leader.
    fn install_checkpoint(&mut self, id: CheckpointId, members: Entry, state: State) {
        if id.at.index <= self.view.state.applied() {
            // The checkpoint is obsolete, because the entries arrived in the meantime.
            let (index, taken) = (id.at.index, false);
            return self.output.emit(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        }
        self.output.log_event(
            LogLevel::Info,
            format!("installed a checkpoint from the leader: the log now starts after entry {}", id.at.index),
        );
        if !self.view.cluster.checkpoint_installed(self.view.now, id, members) {
            let (index, taken) = (id.at.index, false);
            return self.output.emit(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        }
        self.view.confusables = crate::node::view::Confusables::of(&state);
        self.view.state = state;
        self.view.cluster.applied(self.view.state.applied());
        self.reset_apply_progress();
        self.recalls.authors.forget_until(id.at.index);
        self.inboxes.invalidate(..);
        let rooms: Vec<_> = self.view.state.room_ends().collect();
        self.fanout.reset(rooms.iter().map(|&(room, position, _)| (room, position)));
        let (index, taken) = (id.at.index, true);
        self.output.emit(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        // Reset the command count, as the leader did at this checkpoint. All servers then create checkpoints at the
        // same entries, so a different server can resume an interrupted checkpoint transfer.
        (self.maintenance.due, self.maintenance.commands) = (VecDeque::new(), 0);
        self.output.emit(Effect::Seed(rooms));
        self.output.emit(Effect::Trim(self.view.state.trimmed()));
        // The new state contains the outcomes of the skipped commands.
        self.view.connections.schedule_resend_all(self.view.now.tick);
        // The new state may also have revoked subscribers' permissions.
        self.recheck_connections();
    }
}
