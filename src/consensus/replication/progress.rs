//! The leader's per-follower replication state and flow control.

use std::collections::VecDeque;

use crate::consensus::message::CheckpointId;
use crate::limits;
use crate::types::{DirectoryId, LogIndex, Tick};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) enum SendMode {
    /// The leader is searching for the last entry common to both logs. It sends one append at a time and repeats it on
    /// every heartbeat.
    Probe {
        /// Whether an append is awaiting a response.
        in_flight: bool,
    },
    /// The logs match up to `received`. Appends are pipelined without waiting for responses.
    Replicate,
    /// The follower needs entries that the leader has trimmed, so the leader sends a checkpoint. Until the transfer
    /// completes, all appends are empty.
    Checkpoint,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct FollowerProgress {
    /// The follower's data directory. The fields below are valid only for this directory.
    pub(in crate::consensus) directory: Option<DirectoryId>,
    pub(in crate::consensus) mode: SendMode,
    /// The next entry to send.
    pub(in crate::consensus) next: LogIndex,
    /// The highest index up to which the follower's log matches ours.
    pub(in crate::consensus) received: LogIndex,
    /// The highest index that is durable on the follower and matches our log.
    pub(in crate::consensus) durable: LogIndex,
    /// Like `durable`, but updated only by responses that count toward a commit. A response counts if the follower uses
    /// the data directory listed in the membership entry.
    pub(in crate::consensus) counted: LogIndex,
    /// The last index and the size in bytes of each append that is not yet durable on the follower. This limits how
    /// much is sent to a follower whose disk is stalled.
    inflight: VecDeque<(LogIndex, usize)>,
    /// The highest index that the follower acknowledged as durable in this term. If the follower's log later turns out
    /// to be shorter, its disk has lost data.
    pub(in crate::consensus) acknowledged: LogIndex,
    /// The first round sent over the current link. The first response to this round or a later one shows whether the
    /// follower still has the entries that it acknowledged. `None` if no such check is pending.
    pub(in crate::consensus) verify_round: Option<u64>,
    /// Whether the follower lost acknowledged entries, in which case its responses no longer count.
    pub(in crate::consensus) lost_data: bool,
    pub(in crate::consensus) sending: Option<CheckpointTransfer>,
    inflight_bytes: usize,
    /// The first index of the outstanding disk read.
    pub(in crate::consensus) reading: Option<LogIndex>,
    /// The earliest time for the next disk read, after a read that returned nothing.
    pub(in crate::consensus) retry_read_at: Tick,
    /// When the follower last responded in this term with the listed data directory.
    pub(in crate::consensus) last_response_at: Tick,
    /// The highest round that the follower has acknowledged with the listed data directory.
    pub(in crate::consensus) round: u64,
    /// Like `round`, but only for `Matched` responses.
    pub(in crate::consensus) matched_round: u64,
    /// The highest round sent to the follower.
    pub(in crate::consensus) round_sent: u64,
    /// When the follower last forwarded a command from one of its clients.
    pub(in crate::consensus) forwarded_at: Option<Tick>,
    /// The last commit index sent to the follower.
    pub(in crate::consensus) commit_sent: LogIndex,
    pub(in crate::consensus) announcements: Announcements,
    /// Whether an append is due, even if it is empty.
    pub(in crate::consensus) is_heartbeat_due: bool,
}

/// The highest durable indexes that the leader has announced to a follower in this term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Announcements {
    pub(super) on_link: LogIndex,
    /// The follower may have committed up to this index, and its acknowledgment may have been lost with the link.
    on_lost_links: LogIndex,
}

impl Announcements {
    pub(super) fn highest(self) -> LogIndex {
        self.on_link.max(self.on_lost_links)
    }
}

/// The state of a checkpoint transfer to a follower.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct CheckpointTransfer {
    /// `None` until the first read has identified the oldest checkpoint.
    pub(super) id: Option<CheckpointId>,
    pub(super) stage: CheckpointStage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum CheckpointStage {
    /// The follower must be asked how many bytes it already has.
    QueryOffset,
    /// The chunk at `offset` must be read.
    Due { offset: u64, not_before: Tick },
    /// The chunk is being read.
    Reading { offset: u64 },
    /// Waiting for the follower's response.
    AwaitingResponse { since: Tick },
}

impl CheckpointTransfer {
    pub(super) fn new(now: Tick) -> CheckpointTransfer {
        let stage = CheckpointStage::Due { offset: 0, not_before: now };
        CheckpointTransfer { id: None, stage }
    }

    /// Returns the state to resume from after a link reset. The follower keeps the chunks it received, so it is asked
    /// how many bytes it has.
    pub(super) fn resumed(&self, now: Tick) -> CheckpointTransfer {
        match self.id {
            Some(_) => CheckpointTransfer { id: self.id, stage: CheckpointStage::QueryOffset },
            None => CheckpointTransfer::new(now),
        }
    }
}

impl FollowerProgress {
    /// Creates the state for the start of a term, when the leader optimistically assumes that the logs match.
    pub(in crate::consensus) fn new(next: LogIndex, now: Tick) -> FollowerProgress {
        FollowerProgress {
            directory: None,
            mode: SendMode::Probe { in_flight: false },
            next,
            received: LogIndex(0),
            durable: LogIndex(0),
            counted: LogIndex(0),
            inflight: VecDeque::new(),
            acknowledged: LogIndex(0),
            verify_round: None,
            lost_data: false,
            sending: None,
            inflight_bytes: 0,
            reading: None,
            retry_read_at: now,
            last_response_at: now,
            round: 0,
            matched_round: 0,
            round_sent: 0,
            forwarded_at: None,
            commit_sent: LogIndex(0),
            announcements: Announcements::default(),
            is_heartbeat_due: true,
        }
    }

    /// Discards the appends that were in flight on a lost link, but remembers which entries are durable on the
    /// follower.
    pub(in crate::consensus) fn disconnect(&mut self, next: LogIndex, now: Tick) {
        let fresh = FollowerProgress::new(next, now);
        *self = FollowerProgress {
            directory: self.directory,
            durable: self.durable,
            counted: self.counted,
            last_response_at: self.last_response_at,
            round: self.round,
            acknowledged: self.acknowledged,
            lost_data: self.lost_data,
            announcements: Announcements { on_link: LogIndex(0), on_lost_links: self.announcements.highest() },
            sending: self.sending.as_ref().map(|sending| sending.resumed(now)),
            ..fresh
        };
    }

    /// Restarts replication on a new link, and resets all state if the follower has a different data directory. `round`
    /// is the first round that will be sent over the new link.
    pub(in crate::consensus) fn connect(&mut self, directory: DirectoryId, next: LogIndex, now: Tick, round: u64) {
        self.disconnect(next, now);
        if self.directory.is_some_and(|before| before != directory) {
            let fresh = FollowerProgress::new(next, now);
            // What the old directory has committed stays committed.
            *self = FollowerProgress {
                last_response_at: self.last_response_at,
                announcements: self.announcements,
                ..fresh
            };
        }
        self.directory = Some(directory);
        self.verify_round = (self.acknowledged.0 > 0).then_some(round);
    }

    /// Switches to checkpoint transfer. If an earlier transfer was interrupted, its last chunk may never have been
    /// sent, so the follower is asked again how many bytes it has.
    pub(in crate::consensus) fn send_checkpoint(&mut self, now: Tick) {
        self.mode = SendMode::Checkpoint;
        self.sending = self.sending.as_ref().map(|sending| sending.resumed(now));
        self.reading = None;
        self.inflight.clear();
        self.inflight_bytes = 0;
    }

    /// Records that entries after `index` no longer count as durable on the follower.
    pub(in crate::consensus) fn limit_durable_to(&mut self, index: LogIndex) {
        self.durable = self.durable.min(index);
        self.counted = self.counted.min(index);
    }

    pub(in crate::consensus) fn probe(&mut self, next: LogIndex) {
        self.mode = SendMode::Probe { in_flight: false };
        self.next = next;
        self.reading = None;
        self.inflight.clear();
        self.inflight_bytes = 0;
    }

    /// Returns whether another non-empty append may be sent.
    pub(in crate::consensus) fn can_send(&self) -> bool {
        match self.mode {
            SendMode::Probe { in_flight } => !in_flight,
            SendMode::Replicate => self.inflight_bytes < limits::INFLIGHT_BYTES_MAX,
            SendMode::Checkpoint => false,
        }
    }

    pub(in crate::consensus) fn sent(&mut self, last: LogIndex, bytes: usize) {
        match &mut self.mode {
            SendMode::Probe { in_flight } => *in_flight = true,
            SendMode::Replicate => {
                self.next = last.next();
                self.inflight.push_back((last, bytes));
                self.inflight_bytes += bytes;
            }
            SendMode::Checkpoint => {}
        }
    }

    /// Handles a `Matched` response.
    pub(in crate::consensus) fn matched(&mut self, received: LogIndex, durable: LogIndex) {
        self.received = self.received.max(received);
        self.durable = self.durable.max(durable);
        self.acknowledged = self.acknowledged.max(durable);
        while self.inflight.front().is_some_and(|&(last, _)| last <= self.durable) {
            if let Some((_, bytes)) = self.inflight.pop_front() {
                self.inflight_bytes -= bytes;
            }
        }
        if self.next <= self.received {
            self.next = self.received.next();
            if self.mode == SendMode::Checkpoint {
                self.mode = SendMode::Replicate; // It caught up without the checkpoint.
                self.sending = None;
            }
        }
        if matches!(self.mode, SendMode::Probe { .. }) && self.received.next() >= self.next {
            self.mode = SendMode::Replicate;
        }
    }

    /// Returns the highest index that the follower may have committed by itself before `round` started. A follower
    /// acknowledges an entry before it commits it, so on one link the acknowledgment precedes its response to that
    /// round.
    pub(super) fn commit_bound(&self, round: u64) -> LogIndex {
        let Announcements { on_link, on_lost_links } = self.announcements;
        on_lost_links.max(if self.matched_round >= round { on_link.min(self.acknowledged) } else { on_link })
    }

    /// Returns whether a rejection carries new information. Pipelined appends are all rejected for the same reason, and
    /// only the first rejection matters.
    pub(in crate::consensus) fn is_new_rejection(&self, rejected: LogIndex) -> bool {
        match self.mode {
            SendMode::Probe { .. } => rejected.next() == self.next,
            SendMode::Replicate => rejected > self.received,
            SendMode::Checkpoint => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probe_sends_one_append_then_pipelines() {
        let mut progress = FollowerProgress::new(LogIndex(5), Tick(0));
        assert!(progress.can_send());
        progress.sent(LogIndex(7), 10);
        assert!(!progress.can_send());
        assert_eq!(progress.next, LogIndex(5));
        progress.matched(LogIndex(7), LogIndex(4));
        assert_eq!((progress.mode, progress.next), (SendMode::Replicate, LogIndex(8)));
    }

    #[test]
    fn non_durable_bytes_limit_what_is_sent() {
        let mut progress = FollowerProgress::new(LogIndex(1), Tick(0));
        progress.matched(LogIndex(0), LogIndex(0));
        progress.sent(LogIndex(9), limits::INFLIGHT_BYTES_MAX);
        progress.matched(LogIndex(9), LogIndex(8));
        assert!(!progress.can_send());
        progress.matched(LogIndex(9), LogIndex(9));
        assert!(progress.can_send());
    }

    #[test]
    fn stale_rejection_is_ignored() {
        let mut progress = FollowerProgress::new(LogIndex(10), Tick(0));
        assert!(progress.is_new_rejection(LogIndex(9)));
        progress.probe(LogIndex(4));
        assert!(!progress.is_new_rejection(LogIndex(9)));
        progress.matched(LogIndex(3), LogIndex(3));
        assert!(!progress.is_new_rejection(LogIndex(3)));
    }
}
