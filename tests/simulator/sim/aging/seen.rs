//! The model of the messages that accounts have seen in threads and that their markers leave unread, from feature level 10 on.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::types::{RoomId, Seq};

use crate::sim::coverage::Coverage;

#[derive(Clone, Default)]
pub struct Seen(BTreeMap<(RoomId, usize), BTreeSet<Seq>>);

impl Seen {
    pub fn contains(&self, room: RoomId, account: usize, seq: Seq) -> bool {
        self.0.get(&(room, account)).is_some_and(|list| list.contains(&seq))
    }

    /// A full table loses the oldest message of its longest list.
    pub fn add(&mut self, room: RoomId, account: usize, seq: Seq, capacity: usize, counts: &mut Coverage) {
        self.0.entry((room, account)).or_default().insert(seq);
        counts.increment("messages seen in threads");
        if self.0.values().map(BTreeSet::len).sum::<usize>() > capacity {
            self.0.values_mut().max_by_key(|list| list.len()).expect("a list").pop_first();
            counts.increment("seen messages evicted");
        }
    }

    pub fn remove(&mut self, room: RoomId, account: usize, is_removed: impl Fn(Seq) -> bool) {
        self.0.entry((room, account)).or_default().retain(|seq| !is_removed(*seq));
    }
}
