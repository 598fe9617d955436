//! The chat's state for each room that it follows.

use std::collections::BTreeMap;

use crate::cli::commands::render;
use crate::cli::commands::timeline::backlog::Backlog;
use crate::cli::commands::timeline::{Message, Timeline};
use crate::model::HistoryAnchor;
use crate::types::{Position, RoomId, Seq};

/// Number of recent messages shown after joining a room.
pub(super) const SHOWN_AT_JOIN: u32 = crate::limits::SHOWN_WITH_MARKER;

/// The unread messages that precede those that were displayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Skipped {
    Unknown,
    Checking,
    /// They follow this read marker.
    After(Seq),
    Nothing,
}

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
    /// Whether all of those events have arrived.
    pub has_history: bool,
    pub backlog: Backlog,
    /// Recent messages that commands can refer to.
    pub timeline: Timeline,
    /// The messages of the last `/history`, and the pins and threads since, which commands can refer to as well.
    pub paged: Option<Timeline>,
    /// Where `/history more` continues, unless it has reached the oldest message.
    pub older: Option<HistoryAnchor>,
    /// Where `/history newer` continues, unless it has reached the latest message.
    pub newer: Option<HistoryAnchor>,
    /// The first of the consecutive messages that end with `received`.
    pub first_shown: Seq,
    pub skipped: Skipped,
    /// Whether the skipped messages include unread replies in threads, which posting does not mark as read.
    pub has_skipped_replies: bool,
    /// Whether the user has posted although earlier messages may be unread.
    pub has_posted: bool,
    /// The latest message received, including those that the backlog still holds.
    pub received: Seq,
    /// The latest message displayed.
    pub displayed: Seq,
    /// Whether this is a direct conversation. The chat subscribes to those without joining them.
    pub is_direct: bool,
    /// Whether messages were not printed, because the room is muted or was joined in the background.
    pub has_hidden: bool,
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
            has_history: position == Position(0),
            backlog,
            timeline,
            received,
            displayed,
            is_direct,
            paged: None,
            older: Some(HistoryAnchor::End),
            newer: None,
            first_shown: Seq(u64::MAX),
            skipped: Skipped::Unknown,
            has_skipped_replies: false,
            has_posted: false,
            has_hidden: false,
        }
    }

    /// Returns the displayed messages that contain `words`, newest first.
    pub fn matching(&self, words: &str) -> impl Iterator<Item = &Message> {
        let paged = self.paged.iter().flat_map(move |paged| paged.matching(words));
        self.timeline.matching(words).chain(paged.filter(|message| !self.timeline.contains(message.item.seq)))
    }
}

/// The rooms that the user follows, and which of them the next line is meant for.
#[derive(Clone, Debug, Default)]
pub(super) struct ChatRooms {
    pub joined: BTreeMap<RoomId, JoinedRoom>,
    pub current: Option<RoomId>,
    /// The rooms in which the user last sent and last received a message. Both are reset when the user switches rooms.
    pub last_sent: Option<RoomId>,
    pub last_received: Option<RoomId>,
    /// Whether a message has arrived in another room since the user switched to the current one. If so, `/reply` asks
    /// for confirmation, because the user may mean that message.
    pub has_message_elsewhere: bool,
}

impl ChatRooms {
    pub fn switch_to(&mut self, room: RoomId) {
        (self.current, self.last_sent, self.last_received) = (Some(room), None, None);
        self.has_message_elsewhere = false;
    }

    /// Removes a room without switching to another one.
    pub fn remove(&mut self, room: RoomId) -> Option<JoinedRoom> {
        self.current.take_if(|current| *current == room);
        self.joined.remove(&room)
    }

    /// Removes all rooms, and returns each with whether it was the current one.
    pub fn take_all(&mut self) -> Vec<(RoomId, JoinedRoom, bool)> {
        let current = self.current.take();
        (self.last_sent, self.last_received) = (None, None);
        std::mem::take(&mut self.joined).into_iter().map(|(id, room)| (id, room, current == Some(id))).collect()
    }

    pub fn current_room(&self) -> Option<&JoinedRoom> {
        self.joined.get(&self.current?)
    }

    /// Returns the name to show for a room, unless it is the current one.
    pub fn name_if_elsewhere(&self, room: Option<RoomId>) -> Option<String> {
        let other = room.filter(|_| room != self.current)?;
        Some(self.joined.get(&other).map_or_else(|| "another room".to_string(), |room| render::sanitize(&room.name)))
    }

    /// Finds a room by name. Without a name, returns the current room.
    pub fn named(&self, name: Option<&str>) -> Option<RoomId> {
        let Some(name) = name else { return self.current };
        let find = |name: &str| self.joined.iter().find(|(_, room)| room.name.to_lowercase() == name.to_lowercase());
        find(name).or_else(|| find(name.strip_prefix('#')?)).map(|(&id, _)| id)
    }

    pub fn current_name(&self) -> Option<String> {
        Some(self.current_room()?.name.clone())
    }

    /// Returns a `[room] ` prefix for any room other than the current one.
    pub fn prefix(&self, room: RoomId) -> String {
        match self.joined.get(&room).filter(|_| self.current != Some(room)) {
            Some(other) => format!("[{}] ", render::sanitize(&other.name)),
            None => String::new(),
        }
    }
}
