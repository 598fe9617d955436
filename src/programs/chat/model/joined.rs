//! The chat's state for each room that it follows.

use crate::programs::past::Past;
use crate::programs::shown::ShownMessages;
use crate::types::Position;

/// A room that the user follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Joined {
    pub name: String,
    /// Position of the last event received.
    pub seen: Position,
    /// Events up to this position are history, in which the user's own messages are shown too.
    pub history: Position,
    pub past: Past,
    /// Recent messages that commands can refer to.
    pub shown: ShownMessages,
    /// A direct message, which is followed without joining.
    pub is_direct: bool,
}

impl Joined {
    /// `position` is that of the room's latest event.
    pub fn new(name: String, position: Position, is_direct: bool) -> Joined {
        let (past, shown) = (Past::new(position), ShownMessages::default());
        Joined { name, seen: position, history: position, past, shown, is_direct }
    }
}
