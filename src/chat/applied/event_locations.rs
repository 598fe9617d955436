//! The locations of the events that a command produces. Most commands produce at most one event, which is stored
//! without allocating.

use std::ops::Deref;

use crate::types::{Position, RoomId, Seq};

/// The location of an event: its room, its position, and its message number (0 if it is not a message).
pub type EventLocation = (RoomId, Position, Seq);

/// The locations of a command's events, at most one per room.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum EventLocations {
    /// Zero or one event.
    Few(Option<EventLocation>),
    /// Two or more events.
    Many(Vec<EventLocation>),
}

impl Default for EventLocations {
    fn default() -> EventLocations {
        EventLocations::Few(None)
    }
}

impl EventLocations {
    /// Appends a location.
    pub fn push(&mut self, location: EventLocation) {
        match self {
            EventLocations::Few(None) => *self = EventLocations::Few(Some(location)),
            EventLocations::Few(Some(first)) => *self = EventLocations::Many(vec![*first, location]),
            EventLocations::Many(all) => all.push(location),
        }
    }
}

impl EventLocations {
    /// Sorts the locations by room.
    pub fn sort(&mut self) {
        if let EventLocations::Many(all) = self {
            all.sort_unstable();
        }
    }
}

impl Deref for EventLocations {
    type Target = [EventLocation];
    fn deref(&self) -> &[EventLocation] {
        match self {
            EventLocations::Few(few) => few.as_slice(),
            EventLocations::Many(all) => all,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_insertion_order() {
        let (mut events, mut expected) = (EventLocations::default(), Vec::new());
        for n in 0..5 {
            assert_eq!(*events, *expected);
            events.push((RoomId(n), Position(n), Seq(n)));
            expected.push((RoomId(n), Position(n), Seq(n)));
        }
        assert_eq!(*events, *expected);
    }
}
