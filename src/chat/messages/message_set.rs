//! A compressed set of messages, at 2 bytes each or less.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::Range;

use roaring::RoaringTreemap;

use crate::types::{RoomId, Seq};

#[derive(Clone, Debug, Default, PartialEq)]
struct Numbers(RoaringTreemap);

impl Eq for Numbers {}

impl Hash for Numbers {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.iter().for_each(|number| number.hash(state));
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::chat) struct MessageSet(BTreeMap<RoomId, Numbers>);

impl MessageSet {
    pub fn contains(&self, room: RoomId, seq: Seq) -> bool {
        self.0.get(&room).is_some_and(|numbers| numbers.0.contains(seq.0))
    }

    pub fn count(&self, room: RoomId, range: Range<u64>) -> u64 {
        self.0.get(&room).filter(|_| !range.is_empty()).map_or(0, |numbers| numbers.0.range_cardinality(range))
    }

    pub fn add(&mut self, room: RoomId, seq: Seq) {
        self.0.entry(room).or_default().0.insert(seq.0);
    }

    pub fn remove(&mut self, room: RoomId, seq: Seq) {
        if self.0.get_mut(&room).is_some_and(|numbers| numbers.0.remove(seq.0) && numbers.0.is_empty()) {
            self.forget_room(room);
        }
    }

    pub fn by_room(&self) -> impl Iterator<Item = (RoomId, impl Iterator<Item = Seq>)> {
        self.0.iter().map(|(room, numbers)| (*room, numbers.0.iter().map(Seq)))
    }

    pub fn forget_room(&mut self, room: RoomId) {
        self.0.remove(&room);
    }
}
