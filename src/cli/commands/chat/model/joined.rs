//! The chat's state for each room that it follows.

use crate::cli::commands::backlog::Backlog;
use crate::cli::commands::recent::ShownMessages;
use crate::types::Position;

/// A room that the user follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct JoinedRoom {
    pub name: String,
    /// Position of the last event received.
    pub seen: Position,
    /// Events up to this position are displayed as history. Unlike live output, history includes the user's own
    /// messages.
    pub history: Position,
    pub backlog: Backlog,
    /// Recent messages that commands can refer to.
    pub shown: ShownMessages,
    /// Whether this is a direct conversation. The chat subscribes to those without joining them.
    pub is_direct: bool,
}

impl JoinedRoom {
    /// Creates the state for a room whose latest event is at `position`.
    pub fn new(name: String, position: Position, is_direct: bool) -> JoinedRoom {
        let (backlog, shown) = (Backlog::new(position), ShownMessages::default());
        JoinedRoom { name, seen: position, history: position, backlog, shown, is_direct }
    }
}
