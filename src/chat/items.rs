//! The locations of the events that a command produces. The common case of zero or one needs no allocation.

use std::ops::Deref;

use crate::types::{Position, RoomId, Seq};

/// The location of an event: its room, its position, and its message number (0 if it is not a message).
pub type Placed = (RoomId, Position, Seq);

/// The locations of a command's events, at most one per room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Items {
    /// Zero or one event.
    Few(Option<Placed>),
    /// Two or more events.
    Many(Vec<Placed>),
}

impl Default for Items {
    fn default() -> Items {
        Items::Few(None)
    }
}

impl Items {
    /// Appends a location.
    pub fn push(&mut self, placed: Placed) {
        match self {
            Items::Few(None) => *self = Items::Few(Some(placed)),
            Items::Few(Some(first)) => *self = Items::Many(vec![*first, placed]),
            Items::Many(all) => all.push(placed),
        }
    }
}

impl Items {
    /// Sorts the locations by room.
    pub fn sort(&mut self) {
        if let Items::Many(all) = self {
            all.sort_unstable();
        }
    }
}

impl Deref for Items {
    type Target = [Placed];
    fn deref(&self) -> &[Placed] {
        match self {
            Items::Few(few) => few.as_slice(),
            Items::Many(all) => all,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_insertion_order() {
        let (mut items, mut wanted) = (Items::default(), Vec::new());
        for n in 0..5 {
            assert_eq!(*items, *wanted);
            items.push((RoomId(n), Position(n), Seq(n)));
            wanted.push((RoomId(n), Position(n), Seq(n)));
        }
        assert_eq!(*items, *wanted);
    }
}
