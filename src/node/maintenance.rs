//! The node's side of log maintenance: it issues jobs to the maintenance worker and handles the results. This covers
//! local checkpoints, checkpoints from the leader, retention, and unreadable entries in the log.

use std::collections::BTreeMap;

use super::{Effect, LogLevel, Node, PendingRead};
use crate::chat::State;
use crate::consensus::message::{CheckpointId, Entry, Hole};
use crate::limits;
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::ReadRequest;
use crate::storage::log::disk::Space;
use crate::storage::maintenance::{MaintenanceJob, MaintenanceReport, RetentionStatus};
use crate::types::{Blob, ConnId, LogIndex, ServerId, Span, Tick};

/// How long to wait before retrying a failed read. Other servers may have supplied the missing entries by then.
const READ_RETRY_INTERVAL: Span = Span::from_ms(100);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ChunkRecipient {
    Follower(ServerId),
    Backup(ConnId),
}

/// The state of log maintenance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct MaintenanceState {
    /// Commands applied since the last checkpoint was due.
    commands: u64,
    /// The checkpoint that is due: its entry, and the digest of the state at that entry.
    due: Option<(LogIndex, u64)>,
    /// Set when only one checkpoint exists and the log no longer starts at entry 1. A second checkpoint is then created
    /// at the next entry, in case the first one gets corrupted.
    needs_spare_checkpoint: bool,
    /// Whether a checkpoint is being created.
    is_checkpointing: bool,
    /// The trim index most recently sent to the worker. Entries up to this index may be removed.
    requested_trim: LogIndex,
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

    /// Counts the commands of an applied entry, and returns whether a checkpoint is due at that entry. `every` is the
    /// number of commands between checkpoints. An entry without commands counts as one.
    pub fn is_due(&mut self, commands: usize, every: u64) -> bool {
        self.commands += commands as u64;
        let is_time = self.commands >= every;
        if is_time {
            self.commands = 0;
        }
        is_time | std::mem::take(&mut self.needs_spare_checkpoint)
    }

    /// Schedules a checkpoint at `index`, where the state's digest is `digest`. While a checkpoint is being created,
    /// only the latest request is kept.
    pub fn checkpoint_due(&mut self, index: LogIndex, digest: u64) {
        self.due = Some((index, digest));
    }

    /// Handles a change of the retained log and checkpoints.
    fn on_holdings_changed(&mut self, before: &RetentionStatus, now: &RetentionStatus) {
        // Update the flag only when the oldest checkpoint changes, so that a failed attempt does not trigger another
        // attempt.
        if before.marks.first().map(|mark| mark.index) != now.marks.first().map(|mark| mark.index) {
            self.needs_spare_checkpoint = now.marks.len() == 1 && now.first > LogIndex(1);
        }
    }
}

impl Node {
    /// Retries failed reads when they are due.
    pub(super) fn retry_failed_reads(&mut self) {
        if self.maintenance.retry_at.is_none_or(|at| self.now.tick < at) {
            return;
        }
        self.maintenance.retry_at = None;
        for request in std::mem::take(&mut self.maintenance.failed_reads) {
            self.effects.push_back(Effect::Read(request));
        }
    }

    /// Issues the maintenance jobs that became due in this iteration.
    pub(super) fn issue_maintenance_jobs(&mut self) {
        if !self.maintenance.is_checkpointing
            && let Some((index, digest)) = self.maintenance.due.take()
        {
            self.maintenance.is_checkpointing = true;
            self.effects.push_back(Effect::Keep(MaintenanceJob::Make { index, digest }));
        }
        // Nothing is removed until a majority has confirmed the same state at that index or later.
        let index = self.state.trimmed().min(self.cluster.agreed());
        if index > self.maintenance.requested_trim {
            self.maintenance.requested_trim = index;
            self.update_first_offered_entry();
            self.effects.push_back(Effect::Keep(MaintenanceJob::Trim { index }));
        }
    }

    fn update_first_offered_entry(&mut self) {
        self.cluster.trim_before(self.now, self.first_offered_entry());
    }

    /// Returns the first entry that this server can send to other servers and to backups. Entries that are no longer on
    /// disk are excluded.
    ///
    /// The entries covered by the oldest checkpoint are also excluded once retention hides all of them, even if their
    /// segment still exists. Other servers may have removed them, so they could not be repaired. As long as the
    /// checkpoint covers visible entries, it cannot replace them, because a server that received it would lack those
    /// entries.
    pub(super) fn first_offered_entry(&self) -> LogIndex {
        let trimmed = self.state.trimmed();
        let oldest = self.holdings.marks.first().map(|mark| mark.index);
        let unneeded = oldest.filter(|&oldest| oldest <= trimmed).unwrap_or(LogIndex(0));
        self.holdings.first.max(unneeded.next())
    }

    /// Reads a chunk of a local checkpoint.
    pub(super) fn read_checkpoint_chunk(&mut self, recipient: ChunkRecipient, id: Option<CheckpointId>, offset: u64) {
        self.maintenance.last_chunk_token += 1;
        let token = self.maintenance.last_chunk_token;
        self.maintenance.chunk_reads.insert(token, recipient);
        self.effects.push_back(Effect::Keep(MaintenanceJob::Read { token, id, offset }));
    }

    /// Stores a chunk of a checkpoint from the leader.
    pub(super) fn store_checkpoint_chunk(&mut self, id: CheckpointId, offset: u64, bytes: Blob) {
        self.effects.push_back(Effect::Keep(MaintenanceJob::Store { id, offset, bytes }));
    }

    /// Handles a report from the maintenance worker.
    pub(super) fn on_maintenance_report(&mut self, report: MaintenanceReport) {
        let now = self.now;
        match report {
            MaintenanceReport::Made { id } => {
                self.maintenance.is_checkpointing = false;
                self.log_event(LogLevel::Debug, format!("created a checkpoint at entry {}", id.at.index));
            }
            MaintenanceReport::Unmade { index, why } => {
                self.maintenance.is_checkpointing = false;
                // If the log was restarted after that entry in the meantime, the checkpoint is no longer needed.
                let is_obsolete = index <= self.cluster.base().index;
                let level = if is_obsolete { LogLevel::Debug } else { LogLevel::Warn };
                self.log_event(level, format!("cannot create a checkpoint at entry {index}: {why}"));
            }
            MaintenanceReport::Differs { index, live, made } => {
                self.maintenance.is_checkpointing = false;
                let text = format!(
                    "the state rebuilt from the log at entry {index} (digest {made:016x}) differs from the \
                         state in memory ({live:016x}): this server will not apply further entries; restart it"
                );
                self.log_event(LogLevel::Error, text.clone());
                self.halted = Some(text);
            }
            MaintenanceReport::Stored { id, next } => self.cluster.checkpoint_stored(now, id, next),
            MaintenanceReport::Installed { id, members, state } => self.install_checkpoint(id, members, *state),
            MaintenanceReport::Piece { token, piece } => match self.maintenance.chunk_reads.remove(&token) {
                Some(ChunkRecipient::Follower(follower)) => self.cluster.checkpoint_read(now, follower, piece),
                Some(ChunkRecipient::Backup(conn)) => self.on_backup_chunk(conn, piece),
                None => {}
            },
            MaintenanceReport::Holdings(holdings) => {
                self.maintenance.on_holdings_changed(&self.holdings, &holdings);
                self.holdings = holdings;
                self.update_first_offered_entry();
            }
            MaintenanceReport::Damaged { holes, what, .. } => self.report_corruption(&holes, what),
            MaintenanceReport::Space(space) => self.on_disk_space(space),
            MaintenanceReport::Said { level, text } => self.log_event(level, text),
        }
    }

    /// Handles a disk space report. A server whose disk is almost full must not be the leader, because a full disk on
    /// the leader stalls the cluster, whereas a full disk on a follower does not.
    fn on_disk_space(&mut self, space: Space) {
        self.maintenance.space = Some(space);
        let free = space.free;
        let required = self.config.log.segment_size.saturating_mul(2) + limits::DISK_MARGIN_BYTES;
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
            self.log_event(LogLevel::Warn, text);
        } else {
            self.log_event(
                LogLevel::Info,
                format!("disk space recovered ({} MiB free): this server can be the leader again", mib(free)),
            );
        }
        self.cluster.set_has_disk_space(self.now, !is_low_on_space);
    }

    /// Handles a failed log read.
    pub(super) fn on_read_failed(&mut self, reading: PendingRead, holes: &[Hole], description: String) {
        let now = self.now;
        self.report_corruption(holes, description);
        match reading {
            PendingRead::Follower(follower, purpose, from) => {
                self.cluster.entries_read(now, follower, purpose, from, Vec::new());
            }
            PendingRead::Apply => self.apply_progress.on_entries_read(now.tick, Vec::new()),
            PendingRead::Backup(conn) => self.on_backup_entries(conn, &[]),
            PendingRead::Check(key) => self.on_check_read(key, None),
            PendingRead::Selection(conn) => self.on_selection_read(conn, None),
            PendingRead::Search(conn) => self.search_failed(conn),
            PendingRead::Inbox(conn, key) => self.on_inbox_read(conn, key, None),
            // Stop retrying once no subscriber is waiting, because the entries may stay unreadable forever.
            PendingRead::Items(fanout_token, channel, _) if !self.fanout.mark_blocked(fanout_token, channel) => {}
            PendingRead::Items(_, (room, _), from) => {
                let token = self.register_read(reading);
                let bytes_max = limits::READ_BYTES_MAX;
                self.maintenance.failed_reads.push(ReadRequest::Items { token, room, from, bytes_max });
                self.maintenance.retry_at.get_or_insert(now.tick.after(READ_RETRY_INTERVAL));
            }
        }
    }

    /// Logs corruption in the log, and has the unreadable entries fetched from other servers.
    pub(super) fn report_corruption(&mut self, holes: &[Hole], description: String) {
        let description = if description.starts_with(CORRUPTION_PREFIX) {
            description
        } else {
            format!("{CORRUPTION_PREFIX} {description}")
        };
        if self.maintenance.reported.as_ref() != Some(&description) {
            self.log_event(LogLevel::Error, description.clone());
            self.maintenance.reported = Some(description);
        }
        self.cluster.mark_unreadable(self.now, holes);
    }

    /// Replaces the applied state with a checkpoint from the leader.
    fn install_checkpoint(&mut self, id: CheckpointId, members: Entry, state: State) {
        if id.at.index <= self.state.applied() {
            // The checkpoint is obsolete, because the entries arrived in the meantime.
            let (index, taken) = (id.at.index, false);
            return self.effects.push_back(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        }
        self.log_event(
            LogLevel::Info,
            format!("installed a checkpoint from the leader: the log now starts after entry {}", id.at.index),
        );
        if !self.cluster.checkpoint_installed(self.now, id, members) {
            let (index, taken) = (id.at.index, false);
            return self.effects.push_back(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        }
        self.confusables = super::confusables::Confusables::of(&state);
        self.state = state;
        self.cluster.applied(self.state.applied());
        self.reset_apply_progress();
        let rooms: Vec<_> = self.state.room_ends().collect();
        self.fanout.reset(rooms.iter().map(|&(room, position, _)| (room, position)));
        let (index, taken) = (id.at.index, true);
        self.effects.push_back(Effect::Keep(MaintenanceJob::Begun { index, taken }));
        // Reset the command count, as the leader did at this checkpoint. All servers then create checkpoints at the
        // same entries, so a different server can resume an interrupted checkpoint transfer.
        (self.maintenance.due, self.maintenance.commands) = (None, 0);
        self.effects.push_back(Effect::Seed(rooms));
        self.effects.push_back(Effect::Trim(self.state.trimmed()));
        // The new state contains the outcomes of the skipped commands.
        self.connections.schedule_resend_all(self.now.tick);
        // The new state may also have revoked subscribers' permissions.
        self.recheck_connections();
    }
}
