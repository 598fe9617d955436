//! The chat's state for each room that it follows.

use crate::programs::past::Past;
use crate::programs::shown::ShownMessages;
use crate::types::Position;

/// A room that the user is in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Joined {
    pub name: String,
    /// The last item seen.
    pub seen: Position,
    /// Up to here it is history, in which own messages are shown, too.
    pub history: Position,
    pub past: Past,
    /// The last messages, which may be meant by what the user does.
    pub shown: ShownMessages,
    /// A talk between people: it is followed without being joined.
    pub is_direct: bool,
}

impl Joined {
    /// `position` is its last item now.
    pub fn new(name: String, position: Position, is_direct: bool) -> Joined {
        let (past, shown) = (Past::new(position), ShownMessages::default());
        Joined { name, seen: position, history: position, past, shown, is_direct }
    }
}
