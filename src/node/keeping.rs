//! The node's side of log maintenance: it issues jobs to the maintenance worker and handles the results. This covers
//! local checkpoints, checkpoints from the leader, retention, and unreadable entries in the log.

use std::collections::BTreeMap;

use super::{Effect, Level, Node, Reading};
use crate::chat::State;
use crate::cluster::message::{CheckpointId, Entry, Hole};
use crate::keep::{Holdings, KeepJob, Kept};
use crate::limits;
use crate::log::CORRUPTION_PREFIX;
use crate::log::ReadRequest;
use crate::log::disk::Space;
use crate::types::{Blob, LogIndex, ServerId, Span, Tick};

/// How long to wait before retrying a failed read. Other servers may have supplied the missing entries by then.
const READ_AGAIN: Span = Span::from_ms(100);

/// The state of log maintenance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Keeping {
    /// Commands applied since the last checkpoint was due.
    commands: u64,
    /// The checkpoint that is due: its entry, and the digest of the state at that entry.
    due: Option<(LogIndex, u64)>,
    /// Whether there is only one checkpoint and the log no longer starts at entry 1. A second is then created at the
    /// next entry, in case the first gets corrupted.
    alone: bool,
    /// Whether a checkpoint is being created.
    making: bool,
    /// The last removable entry, as last reported to the worker.
    trim_told: LogIndex,
    /// The follower that each checkpoint chunk is being read for, by token.
    pieces: BTreeMap<u64, ServerId>,
    /// The last token in `pieces`.
    piece: u64,
    /// Failed reads for cursors, to be retried.
    again: Vec<ReadRequest>,
    /// When to retry them.
    again_at: Option<Tick>,
    /// The last corruption message, so that repeats do not flood the server log.
    reported: Option<String>,
    /// Whether there is too little disk space to be the leader.
    cramped: bool,
    /// The disk space, once it is known.
    space: Option<Space>,
}

impl Keeping {
    /// Returns when failed reads must be retried.
    pub fn deadline(&self) -> Option<Tick> {
        self.again_at
    }

    /// Returns the disk space, once it is known.
    pub fn room(&self) -> Option<Space> {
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
        is_time | std::mem::take(&mut self.alone)
    }

    /// Schedules a checkpoint at an entry where the state has this digest. While one is being created, only the latest
    /// request is kept.
    pub fn checkpoint_due(&mut self, index: LogIndex, digest: u64) {
        self.due = Some((index, digest));
    }

    /// Handles a change of the retained log and checkpoints.
    fn held(&mut self, before: &Holdings, now: &Holdings) {
        // Only if the oldest checkpoint changed, so that a failed attempt does not trigger another.
        if before.marks.first().map(|mark| mark.index) != now.marks.first().map(|mark| mark.index) {
            self.alone = now.marks.len() == 1 && now.first > LogIndex(1);
        }
    }
}

impl Node {
    /// Retries failed reads when they are due.
    pub(super) fn read_again(&mut self) {
        if self.keeping.again_at.is_none_or(|at| self.now.tick < at) {
            return;
        }
        self.keeping.again_at = None;
        for request in std::mem::take(&mut self.keeping.again) {
            self.effects.push_back(Effect::Read(request));
        }
    }

    /// Issues the maintenance jobs that became due in this iteration.
    pub(super) fn keep(&mut self) {
        if !self.keeping.making
            && let Some((index, digest)) = self.keeping.due.take()
        {
            self.keeping.making = true;
            self.effects.push_back(Effect::Keep(KeepJob::Make { index, digest }));
        }
        // Nothing is removed until a majority has confirmed the same state at that index or later.
        let index = self.state.trimmed().min(self.cluster.agreed());
        if index > self.keeping.trim_told {
            self.keeping.trim_told = index;
            self.forget_unneeded();
            self.effects.push_back(Effect::Keep(KeepJob::Trim { index }));
        }
    }

    /// Tells the consensus module which entries this server still offers. That excludes entries that are no longer on
    /// disk. It also excludes those covered by the oldest checkpoint once retention hides all of them, even if their
    /// segment remains: other servers may have removed them and could not repair them. A checkpoint that covers visible
    /// entries cannot be the starting point, because its recipient would lack those entries.
    fn forget_unneeded(&mut self) {
        let trimmed = self.state.trimmed();
        let oldest = self.holdings.marks.first().map(|mark| mark.index);
        let unneeded = oldest.filter(|&oldest| oldest <= trimmed).unwrap_or(LogIndex(0));
        self.cluster.kept_from(self.now, self.holdings.first.max(unneeded.next()));
    }

    /// Reads a chunk of a local checkpoint for a follower.
    pub(super) fn read_piece(&mut self, follower: ServerId, id: Option<CheckpointId>, offset: u64) {
        self.keeping.piece += 1;
        let token = self.keeping.piece;
        self.keeping.pieces.insert(token, follower);
        self.effects.push_back(Effect::Keep(KeepJob::Read { token, id, offset }));
    }

    /// Stores a chunk of a checkpoint from the leader.
    pub(super) fn store_piece(&mut self, id: CheckpointId, offset: u64, bytes: Blob) {
        self.effects.push_back(Effect::Keep(KeepJob::Store { id, offset, bytes }));
    }

    /// Handles a report from the maintenance worker.
    pub(super) fn kept(&mut self, kept: Kept) {
        let now = self.now;
        match kept {
            Kept::Made { id } => {
                self.keeping.making = false;
                self.event(Level::Debug, format!("created a checkpoint at entry {}", id.at.index));
            }
            Kept::Unmade { index, why } => {
                self.keeping.making = false;
                // If the log was restarted after that entry in the meantime, the checkpoint is no longer needed.
                let is_void = index <= self.cluster.base().index;
                let level = if is_void { Level::Debug } else { Level::Warn };
                self.event(level, format!("cannot create a checkpoint at entry {index}: {why}"));
            }
            Kept::Differs { index, live, made } => {
                self.keeping.making = false;
                let text = format!(
                    "the state rebuilt from the log at entry {index} (digest {made:016x}) differs from the \
                         state in memory ({live:016x}): this server will not apply further entries; restart it"
                );
                self.event(Level::Error, text.clone());
                self.halted = Some(text);
            }
            Kept::Stored { id, next } => self.cluster.checkpoint_stored(now, id, next),
            Kept::Installed { id, members, state } => self.install(id, members, *state),
            Kept::Piece { token, piece } => {
                if let Some(follower) = self.keeping.pieces.remove(&token) {
                    self.cluster.checkpoint_read(now, follower, piece);
                }
            }
            Kept::Holdings(holdings) => {
                self.keeping.held(&self.holdings, &holdings);
                self.holdings = holdings;
                self.forget_unneeded();
            }
            Kept::Damaged { holes, what, .. } => self.damaged(&holes, what),
            Kept::Space(space) => self.space(space),
            Kept::Said { level, text } => self.event(level, text),
        }
    }

    /// Handles a disk space report. A server whose disk is almost full must not be the leader: the cluster can continue
    /// without it, but not with it as the leader.
    fn space(&mut self, space: Space) {
        self.keeping.space = Some(space);
        let free = space.free;
        let enough = self.config.log.segment_size.saturating_mul(2) + limits::DISK_MARGIN_BYTES;
        let cramped = if self.keeping.cramped { free < enough + limits::DISK_MARGIN_BYTES } else { free < enough };
        if cramped == self.keeping.cramped {
            return;
        }
        self.keeping.cramped = cramped;
        let mib = |bytes: u64| bytes >> 20;
        if cramped {
            let text = format!(
                "low disk space ({} MiB free, {} MiB required): this server will not be the leader until \
                     space is freed",
                mib(free),
                mib(enough)
            );
            self.event(Level::Warn, text);
        } else {
            self.event(
                Level::Info,
                format!("disk space recovered ({} MiB free): this server can be the leader again", mib(free)),
            );
        }
        self.cluster.set_room(self.now, !cramped);
    }

    /// Handles a failed log read.
    pub(super) fn unreadable(&mut self, reading: Reading, holes: &[Hole], what: String) {
        let now = self.now;
        self.damaged(holes, what);
        match reading {
            Reading::Follower(follower, purpose, from) => {
                self.cluster.entries_read(now, follower, purpose, from, Vec::new());
            }
            Reading::Apply => self.applying.answer(now.tick, Vec::new()),
            Reading::Search(conn) => self.search_failed(conn),
            // The waiting subscribers may have left, and the entries may stay unreadable forever.
            Reading::Items(asked, channel, _) if !self.fanout.put_off(asked, channel) => {}
            Reading::Items(_, (room, _), from) => {
                let token = self.ask(reading);
                let bytes_max = limits::READ_BYTES_MAX;
                self.keeping.again.push(ReadRequest::Items { token, room, from, bytes_max });
                self.keeping.again_at.get_or_insert(now.tick.after(READ_AGAIN));
            }
        }
    }

    /// Reports corruption in the log. Entries that other servers have are fetched from them.
    pub(super) fn damaged(&mut self, holes: &[Hole], what: String) {
        let what = if what.starts_with(CORRUPTION_PREFIX) { what } else { format!("{CORRUPTION_PREFIX} {what}") };
        if self.keeping.reported.as_ref() != Some(&what) {
            self.event(Level::Error, what.clone());
            self.keeping.reported = Some(what);
        }
        self.cluster.damaged(self.now, holes);
    }

    /// Replaces the applied state with a checkpoint from the leader.
    fn install(&mut self, id: CheckpointId, members: Entry, state: State) {
        if id.at.index <= self.state.applied() {
            // The checkpoint is obsolete, because the entries arrived in the meantime.
            let (index, taken) = (id.at.index, false);
            return self.effects.push_back(Effect::Keep(KeepJob::Begun { index, taken }));
        }
        self.event(
            Level::Info,
            format!("installed a checkpoint from the leader: the log now starts after entry {}", id.at.index),
        );
        if !self.cluster.checkpoint_installed(self.now, id, members) {
            let (index, taken) = (id.at.index, false);
            return self.effects.push_back(Effect::Keep(KeepJob::Begun { index, taken }));
        }
        self.confusables = super::confusables::Confusables::of(&state);
        self.state = state;
        self.cluster.applied(self.state.applied());
        self.forget_applying();
        let rooms: Vec<_> = self.state.room_ends().collect();
        self.fanout.reset(rooms.iter().map(|&(room, position, _)| (room, position)));
        let (index, taken) = (id.at.index, true);
        self.effects.push_back(Effect::Keep(KeepJob::Begun { index, taken }));
        // Restart the count as the leader did. With checkpoints at the same entries everywhere, another server can
        // resume a transfer.
        (self.keeping.due, self.keeping.commands) = (None, 0);
        self.effects.push_back(Effect::Seed(rooms));
        self.effects.push_back(Effect::Trim(self.state.trimmed()));
        // The new state contains the outcomes of the skipped commands.
        self.connections.doubt_all(self.now.tick);
        // It may also have revoked subscribers' permissions.
        self.review();
    }
}
