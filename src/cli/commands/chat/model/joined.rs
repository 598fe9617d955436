//! The chat's state for each room that it follows.

use crate::cli::commands::backlog::Backlog;
use crate::cli::commands::timeline::Timeline;
use crate::types::{Position, Seq};

/// A room that the user follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct JoinedRoom {
    pub name: String,
    /// Position of the last rename received.
    pub renamed: Position,
    /// Position of the last event received.
    pub seen: Position,
    /// Events up to this position are displayed as history. Unlike live output, history includes the user's own
    /// messages.
    pub history: Position,
    pub backlog: Backlog,
    /// Recent messages that commands can refer to.
    pub timeline: Timeline,
    /// The latest message received, including those that the backlog still holds.
    pub received: Seq,
    /// The latest message displayed.
    pub displayed: Seq,
    /// Whether this is a direct conversation. The chat subscribes to those without joining them.
    pub is_direct: bool,
}

impl JoinedRoom {
    /// Creates the state for a room whose latest event is at `position`.
    pub fn new(name: String, position: Position, is_direct: bool) -> JoinedRoom {
        let (backlog, timeline) = (Backlog::new(position), Timeline::default());
        let (received, displayed) = (Seq(0), Seq(0));
        JoinedRoom {
            name,
            renamed: Position(0),
            seen: position,
            history: position,
            backlog,
            timeline,
            received,
            displayed,
            is_direct,
        }
    }
}
