//! Queries for particular messages, wherever they are in a room's history, and for the user directory.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::presentation::{EventDetails, Presentation};
use super::replacement::Identities;
use crate::model::RoomEvent;
use crate::types::{Position, RoomId, Seq};

/// Which messages of a room to read. The order of variants is part of the native protocol, and their names are those
/// of the WebSocket protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Selection {
    /// The pinned messages. Requires feature level 7.
    Pinned,
    /// A message and its replies.
    Thread(Seq),
    /// At most `limits::MESSAGES_PER_PAGE` messages, by number.
    Numbers(Vec<Seq>),
    /// One page of the room's history, in its current state. The query's `after` is ignored.
    History(HistoryRange),
}

/// A point between two events of a room. The order of variants is part of the native protocol, and their names are
/// those of the WebSocket protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HistoryAnchor {
    /// After the latest event.
    End,
    /// Before the message with this number.
    Message(Seq),
    /// Before the event at this position.
    Position(Position),
    /// Before the first event since this Unix time in milliseconds.
    Time(u64),
}

/// The extent of a page of history. A server returns less if the page would be too large, but at least one event of
/// the extent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HistoryRange {
    pub at: HistoryAnchor,
    /// The number of messages before the anchor, including replaced and deleted ones.
    #[serde(default)]
    pub before: u32,
    /// The number of messages after the anchor.
    #[serde(default)]
    pub after: u32,
}

impl HistoryRange {
    #[must_use]
    pub fn new(at: HistoryAnchor, before: u32, after: u32) -> HistoryRange {
        HistoryRange { at, before, after }
    }
}

/// Where a page lies in its room's history. The field names are those of the WebSocket protocol, and the order of the
/// fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HistoryInfo {
    /// The page has every event from `first` up to, but not including, `next`. They anchor the adjacent pages.
    pub first: Position,
    pub next: Position,
    /// The position of the first event after the anchor.
    pub anchor: Position,
    /// The room's oldest event that has not expired.
    pub oldest: Position,
    /// The room's latest event that the page reflects.
    pub latest: Position,
    /// For each message on the page that has replies, the numbers of the latest ones.
    pub replies: Vec<(Seq, Vec<Seq>)>,
}

/// A request for one page of selected messages. The order of the fields is part of the native protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MessageQuery {
    pub room: RoomId,
    pub selection: Selection,
    /// The page has only messages with a higher number.
    pub after: Seq,
}

impl MessageQuery {
    /// Creates a request for the first page.
    #[must_use]
    pub fn new(room: RoomId, selection: Selection) -> MessageQuery {
        MessageQuery { room, selection, after: Seq(0) }
    }
}

/// Selected messages, without those that were deleted or have expired.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct MessagePage {
    /// The messages, oldest first. An edited message has an empty text, and is followed by its latest edit.
    ///
    /// For [`Selection::History`], these are the events of the range, and those outside it that bring its messages to
    /// their current state, all in order of position. A text that was edited or replaced is empty.
    pub events: Vec<RoomEvent<'static>>,
    /// The `after` of the next page, if there is one.
    pub more: Option<Seq>,
    /// False if the server could not confirm with a quorum that it has the latest state.
    pub fresh: bool,
    /// Set for [`Selection::History`].
    pub(crate) history: Option<Box<HistoryInfo>>,
    /// The presentations of `events`, unless the page is for a native client.
    pub(crate) presentations: Vec<(Position, Arc<Presentation>)>,
    /// The positions of the messages that describe a change of settings, in a page of history that is not for a native client.
    pub(crate) settings: Vec<Position>,
    /// In such a page, the positions of the messages that reminders have posted, each with the number of its original.
    pub(crate) repeats: BTreeMap<Position, Seq>,
    /// For a page of history, the identities that `events` do not imply.
    pub(crate) identities: Identities,
    /// On the first page of a thread for a WebSocket client, from feature level 8 on: its
    /// first message, and whether the caller follows it.
    pub(crate) thread: Option<(Seq, bool)>,
}

impl MessagePage {
    pub(crate) fn presentation_at(&self, position: Position) -> Option<&Presentation> {
        self.presentations.iter().find(|(other, _)| *other == position).map(|(_, presentation)| &**presentation)
    }

    pub(crate) fn details_of(&self, event: &RoomEvent<'_>) -> EventDetails<'_> {
        EventDetails {
            presentation: self.presentation_at(event.position),
            identity: self.identities.of(event),
            resolves: self.identities.resolves(event),
            is_setting: self.settings.contains(&event.position),
            repeats: self.repeats.get(&event.position).copied(),
        }
    }

    /// Returns each message with its current text, and the name of its last editor. Not for a page of history.
    pub fn messages(&self) -> impl Iterator<Item = (RoomEvent<'static>, Option<&str>)> {
        self.events.chunk_by(|_, next| !next.what.is_message()).filter_map(|events| {
            let (mut message, edit) = (events.first()?.clone(), events.get(1));
            if let Some(text) = edit.and_then(|edit| edit.what.text()) {
                message.what.set_text(text.to_string());
            }
            Some((message, edit.map(|edit| &*edit.user)))
        })
    }
}

/// An account as all logged-in users see it. The field names are those of the WebSocket protocol, and the order of the
/// fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UserInfo {
    pub name: String,
    /// Whether the user has a client connected to a server that the responding one can reach.
    pub online: bool,
    /// The native protocol does not carry it.
    #[serde(skip)]
    pub(crate) full_name: Option<Arc<str>>,
    /// For a personal bot, its owner. The native protocol does not carry it.
    #[serde(skip)]
    pub(crate) owner: Option<Arc<str>>,
}
