//! The messages that an account has posted after its read marker, which do not count as unread.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::shares::{Entry, Owner, SharedTable};
use crate::limits;
use crate::types::{AccountId, RoomId, Seq};

/// `count` messages from `first` on. They are consecutive unless runs were merged. The order of the fields is part of the
/// checkpoint format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Run {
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
    /// The runs are in ascending order.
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

    /// Adds a room's latest message. Returns false if the account has no entry for the room.
    pub fn append(&mut self, account: AccountId, room: RoomId, seq: Seq) -> bool {
        let Some(runs) = self.table.get_mut(&(room, account)) else { return false };
        if let Some(last) = runs.last_mut().filter(|last| last.end() == seq.0) {
            last.count += 1;
            return true;
        }
        if runs.len() >= limits::OWN_RUNS_MAX {
            let second = runs.remove(1);
            runs[0].count += second.count;
        }
        runs.push(Run { first: seq, count: 1 });
        true
    }

    /// Adds an entry with one message.
    pub fn start(&mut self, account: AccountId, (room, seq): (RoomId, Seq), rank: u64) {
        let entry = Entry { owner: Owner::Account(account), rank, value: vec![Run { first: seq, count: 1 }] };
        self.table.insert_evicting((room, account), entry, limits::evicting(limits::OWN_MESSAGE_ROOMS_MAX));
    }

    /// Forgets the runs up to a new read marker.
    pub fn mark_read(&mut self, account: AccountId, (room, seq): (RoomId, Seq), rank: u64) {
        let mut runs = self.table.remove(&(room, account)).unwrap_or_default();
        runs.retain(|run| run.after(seq) > 0);
        if !runs.is_empty() {
            self.table.insert((room, account), Entry { owner: Owner::Account(account), rank, value: runs });
        }
    }

    pub fn forget_room(&mut self, room: RoomId) {
        for key in self.table.keys((room, AccountId(0))..=(room, AccountId(u64::MAX))).collect::<Vec<_>>() {
            self.table.remove(&key);
        }
    }

    pub fn forget_account(&mut self, account: AccountId) {
        for key in self.table.keys_of(Owner::Account(account)) {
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
