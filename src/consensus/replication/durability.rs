//! Tracks which entries, term and vote are durable. A record is first emitted, then assigned an append id, and later
//! becomes durable. The log may be truncated and rewritten in the meantime. In that case, the completion of the old
//! append must not mark the new entries at the same indexes as durable.

use std::collections::VecDeque;

use crate::consensus::message::HardState;
use crate::types::{AppendId, LogIndex, Span, Tick};

/// Records that become durable together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Batch {
    /// The log is durable up to this index once the batch is durable. Truncating the log lowers the index, so that it
    /// never covers entries written after the batch.
    end: LogIndex,
    /// The indexes of the unreadable entries that this batch rewrites.
    fills: Vec<LogIndex>,
    state: Option<HardState>,
    records: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::consensus) struct Durability {
    durable: LogIndex,
    state: HardState,
    open: Batch,
    pending: VecDeque<(AppendId, Tick, Batch)>,
}

impl Durability {
    pub(in crate::consensus) fn new(durable: LogIndex, state: HardState) -> Durability {
        Durability { durable, state, open: Batch::default(), pending: VecDeque::new() }
    }

    /// Returns the highest durable index.
    pub(in crate::consensus) fn index(&self) -> LogIndex {
        self.durable
    }

    pub(in crate::consensus) fn state(&self) -> HardState {
        self.state
    }

    pub(in crate::consensus) fn wrote_entry(&mut self, index: LogIndex) {
        self.open.end = index;
        self.open.records += 1;
    }

    pub(in crate::consensus) fn wrote_fill(&mut self, index: LogIndex) {
        self.open.fills.push(index);
        self.open.records += 1;
    }

    /// Records that the log was reset to continue after the checkpoint at `at`. Until the reset is durable, only
    /// entries up to `held` count as durable.
    pub(in crate::consensus) fn wrote_base(&mut self, at: LogIndex, held: LogIndex) {
        self.truncated(held);
        self.wrote_entry(at);
    }

    pub(in crate::consensus) fn wrote_state(&mut self, state: HardState) {
        self.open.state = Some(state);
        self.open.records += 1;
    }

    pub(in crate::consensus) fn truncated(&mut self, to: LogIndex) {
        self.durable = self.durable.min(to);
        let pending = self.pending.iter_mut().map(|(_, _, batch)| batch);
        for batch in pending.chain([&mut self.open]) {
            batch.end = batch.end.min(to);
            batch.fills.retain(|&index| index <= to);
        }
    }

    pub(in crate::consensus) fn appended(&mut self, id: AppendId, now: Tick) {
        if self.open.records > 0 {
            self.pending.push_back((id, now, std::mem::take(&mut self.open)));
        }
    }

    /// Marks appends up to `id` as durable. Returns the indexes of the unreadable entries that those appends rewrote.
    pub(in crate::consensus) fn persisted(&mut self, id: AppendId) -> Vec<LogIndex> {
        let mut fills = Vec::new();
        while self.pending.front().is_some_and(|&(pending, _, _)| pending <= id) {
            if let Some((_, _, batch)) = self.pending.pop_front() {
                self.durable = self.durable.max(batch.end);
                self.state = batch.state.unwrap_or(self.state);
                fills.extend(batch.fills);
            }
        }
        fills
    }

    /// Returns the number of appends that are not durable yet.
    pub(in crate::consensus) fn pending(&self) -> usize {
        self.pending.len()
    }

    /// Returns whether the oldest append has been pending for longer than `span`.
    pub(in crate::consensus) fn is_stalled(&self, now: Tick, span: Span) -> bool {
        self.pending.front().is_some_and(|&(_, since, _)| now.since(since) > span)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_append_does_not_cover_entries_written_after_truncation() {
        let mut disk = Durability::new(LogIndex(4), HardState::default());
        for index in 5..=8 {
            disk.wrote_entry(LogIndex(index));
        }
        disk.appended(AppendId(1), Tick(0));
        disk.truncated(LogIndex(4));
        for index in 5..=6 {
            disk.wrote_entry(LogIndex(index));
        }
        disk.appended(AppendId(2), Tick(0));
        disk.persisted(AppendId(1));
        assert_eq!(disk.index(), LogIndex(4));
        disk.persisted(AppendId(2));
        assert_eq!(disk.index(), LogIndex(6));
    }

    #[test]
    fn truncated_fill_is_discarded() {
        let mut disk = Durability::new(LogIndex(9), HardState::default());
        disk.wrote_fill(LogIndex(3));
        disk.wrote_fill(LogIndex(7));
        disk.appended(AppendId(1), Tick(0));
        disk.truncated(LogIndex(5));
        assert_eq!(disk.persisted(AppendId(1)), [LogIndex(3)]);
        assert_eq!(disk.index(), LogIndex(5));
    }

    #[test]
    fn truncation_and_new_entries_in_one_append_become_durable() {
        let mut disk = Durability::new(LogIndex(4), HardState::default());
        disk.wrote_entry(LogIndex(5));
        disk.wrote_entry(LogIndex(6));
        disk.truncated(LogIndex(4));
        disk.wrote_entry(LogIndex(5));
        disk.appended(AppendId(1), Tick(0));
        disk.persisted(AppendId(1));
        assert_eq!(disk.index(), LogIndex(5));
    }
}
