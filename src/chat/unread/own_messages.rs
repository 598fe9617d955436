//! The latest messages of each account in each room, which do not count as unread for it. Those before its read marker
//! matter once it marks an earlier message as unread.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::chat::env::{Entry, Owner, SharedTable};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// `count` messages from `first` on. They are consecutive unless runs were merged. The order of the fields is part of the
/// checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::chat) struct Run {
    first: Seq,
    count: u64,
}

impl Run {
    fn end(self) -> u64 {
        self.first.0.saturating_add(self.count)
    }

    /// Counts the messages after `seq`. Inside a merged run the result can be too low, which hides no unread message.
    fn after(self, seq: Seq) -> u64 {
        self.end().saturating_sub(seq.next().0).min(self.count)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct OwnMessages {
    /// The runs are in ascending order. An entry has no owner while all are before the read marker, and is evicted first.
    pub table: SharedTable<(RoomId, AccountId), Vec<Run>>,
}

impl OwnMessages {
    /// Counts the account's messages after `seq` except those that `skipped` counts in a range.
    pub fn after(&self, account: AccountId, (room, seq): (RoomId, Seq), skipped: impl Fn(Range<u64>) -> u64) -> u64 {
        let runs = self.table.get(&(room, account)).map_or(&[][..], Vec::as_slice);
        let remaining = |(at, run): (usize, &Run)| {
            // The messages of a merged run can be anywhere before the next one.
            let end = if at == 0 && runs.len() >= limits::OWN_RUNS_MAX { runs[1].first.0 } else { run.end() };
            run.after(seq).saturating_sub(skipped(run.first.max(seq.next()).0..end))
        };
        runs.iter().enumerate().map(remaining).sum()
    }

    /// Adds a room's latest message. `rank` applies if the account's earlier ones are all before its `marker`.
    pub fn add(&mut self, account: AccountId, (room, seq): (RoomId, Seq), marker: Seq, rank: u64) {
        if let Some(runs) = self.table.owned_mut(&(room, account)) {
            return append(runs, seq, marker);
        }
        let mut runs = self.table.remove(&(room, account)).unwrap_or_default();
        append(&mut runs, seq, marker);
        self.table.insert((room, account), Entry { owner: Owner::Account(account), rank, value: runs });
        if let Some(victim) = self.table.victim_preferring_unowned(limits::evicting(limits::OWN_MESSAGE_ROOMS_MAX), 0) {
            self.table.remove(&victim);
        }
    }

    /// Updates the eviction order after a read marker has moved.
    pub fn set_marker(&mut self, account: AccountId, (room, seq): (RoomId, Seq), rank: u64) {
        if let Some(runs) = self.table.remove(&(room, account)) {
            let is_unread = runs.last().is_some_and(|run| run.after(seq) > 0);
            let owner = if is_unread { Owner::Account(account) } else { Owner::Unknown };
            self.table.insert((room, account), Entry { owner, rank, value: runs });
        }
    }

    pub fn forget_room(&mut self, room: RoomId) {
        for key in self.table.keys((room, AccountId(0))..=(room, AccountId(u64::MAX))).collect::<Vec<_>>() {
            self.table.remove(&key);
        }
    }

    pub fn forget_account(&mut self, account: AccountId) {
        let read = self.table.keys_of(Owner::Unknown).into_iter().filter(|(_, other)| *other == account);
        for key in read.chain(self.table.keys_of(Owner::Account(account))) {
            self.table.remove(&key);
        }
    }

    /// Restores an entry of a room that ends at message `last`. Returns `None` if it is invalid.
    pub fn restore(&mut self, key: (RoomId, AccountId), entry: Entry<Vec<Run>>, last: Seq) -> Option<()> {
        let runs = &entry.value;
        let is_valid = runs.len() <= limits::OWN_RUNS_MAX
            && runs.is_sorted_by(|one, next| one.end() <= next.first.0)
            && runs.last()?.end() <= last.next().0
            && self.table.len() < limits::OWN_MESSAGE_ROOMS_MAX;
        is_valid.then(|| self.table.insert(key, entry))
    }
}

fn append(runs: &mut Vec<Run>, seq: Seq, marker: Seq) {
    if let Some(last) = runs.last_mut().filter(|last| last.end() == seq.0) {
        last.count += 1;
        return;
    }
    if runs.len() >= limits::OWN_RUNS_MAX {
        let oldest = runs.remove(0);
        if oldest.after(marker) > 0 {
            runs[0] = Run { first: oldest.first, count: oldest.count + runs[0].count };
        }
    }
    runs.push(Run { first: seq, count: 1 });
}
