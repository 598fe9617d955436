//! Shows unread messages and moves the read marker. It covers all earlier messages, so it waits while unread ones have
//! not been displayed.

use std::collections::BTreeSet;

use super::joined::{SHOWN_AT_JOIN, Skipped};
use super::requests::Purpose;
use super::unread_summary::{UnreadLine, describe};
use super::{ChatModel, Effect, PendingRequest};
use crate::client::core::calls::{Call, Query, Ticket};
use crate::client::core::notifications::NotificationQuery;
use crate::limits;
use crate::model::{RoomInfo, Selection, StartAt, UnreadRoom};
use crate::types::{RoomId, Seq};

const NO_UNREAD: &str = "no unread messages in this room";

fn unread_query(room: Option<RoomId>) -> Query {
    Query::Notifications(NotificationQuery::Unread { room, after: RoomId(0) })
}

impl ChatModel {
    /// Requests the summary at the start. `own` lacks the threads, and the rooms that the user has never opened.
    pub(super) fn query_unread_rooms(&mut self, own: &[RoomInfo]) {
        let lines = Vec::from_iter(own.iter().map(|it| {
            let read = it.last_read(&self.own_after_marker);
            UnreadLine { room: it.room, name: it.name.clone(), read, counts: it.unread, replies: 0 }
        }));
        self.remember_markers(&lines);
        self.query(PendingRequest::UnreadRooms(lines), unread_query(None));
    }

    fn remember_markers(&mut self, lines: &[UnreadLine]) {
        let unread = lines.iter().filter(|it| it.counts.0 > 0 && !self.resumed_rooms.contains(&it.name));
        self.read_markers.get_or_insert_default().extend(unread.map(|it| (it.room, it.read)));
    }

    pub(super) fn show_unread_rooms(&mut self, mut lines: Vec<UnreadLine>) {
        self.remember_markers(&lines);
        let resumed = std::mem::take(&mut self.resumed_rooms);
        lines.retain(|it| (it.counts != (0, 0) || it.replies > 0) && !resumed.contains(&it.name));
        if !lines.is_empty() {
            self.note(&format!("unread: {}; use /since in a room to read them", describe(lines)));
        }
    }

    pub(super) fn on_unread(&mut self, ticket: Ticket, rooms: &[UnreadRoom], fresh: bool) {
        match self.requests.remove(ticket) {
            Some(PendingRequest::UnreadRooms(_)) => self.show_unread_rooms(rooms.iter().map(Into::into).collect()),
            Some(PendingRequest::UnreadItems { room, marker }) => {
                if !fresh {
                    self.note("this server has no quorum, so newer unread messages may be missing");
                }
                self.show_unread_items(room, marker, rooms);
            }
            Some(PendingRequest::FirstUnread(room)) => self.on_first_unread(room, rooms.first()),
            _ => {}
        }
    }

    fn on_first_unread(&mut self, id: RoomId, state: Option<&UnreadRoom>) {
        let (Some(room), Some(state)) = (self.rooms.joined.get_mut(&id), state) else {
            return self.check_skipped(id, None);
        };
        let hidden = BTreeSet::from_iter(state.replies().filter(|seq| *seq < room.first_shown));
        room.has_skipped_replies = !hidden.is_empty();
        // The read marker also reads the replies that it passes.
        let before_reply = hidden.range(state.read.next()..).next().map(|seq| seq.previous());
        self.check_skipped(id, if state.unread > 0 { Some(state.read) } else { before_reply });
    }

    /// Marks the displayed messages as read, if the room is the current one.
    pub(super) fn mark_read(&mut self, id: RoomId) {
        let is_current = self.rooms.current == Some(id);
        let Some(room) = self.rooms.joined.get_mut(&id).filter(|room| is_current && room.displayed > Seq(0)) else {
            return;
        };
        let omitted = room.first_shown.previous();
        let is_cut_off = omitted > Seq(0) && room.displayed.0.saturating_sub(omitted.0) >= SHOWN_AT_JOIN.into();
        match room.skipped {
            Skipped::Unknown if is_cut_off => {
                room.skipped = Skipped::Checking;
                self.query(PendingRequest::FirstUnread(id), unread_query(Some(id)));
            }
            Skipped::Checking => {}
            Skipped::After(marker) if marker < omitted && (!room.has_posted || room.has_skipped_replies) => {}
            Skipped::Unknown | Skipped::After(_) | Skipped::Nothing => {
                room.skipped = Skipped::Nothing;
                let last = room.displayed;
                self.send_read_marker(id, last);
            }
        }
    }

    pub(super) fn send_read_marker(&mut self, room: RoomId, last: Seq) {
        if last > Seq(0) {
            self.attention.mark_read(room, last);
            self.effects.push_back(Effect::Call(Call::Seen(room, last)));
        }
    }

    pub(super) fn look_up_read_marker(&mut self, id: RoomId) {
        if let Some(name) = self.rooms.joined.get(&id).map(|room| room.name.clone()) {
            self.query(PendingRequest::ReadMarker(id), Query::Lookup { name, fresh: false });
        }
    }

    pub(super) fn on_read_marker(&mut self, id: RoomId, info: Option<RoomInfo>) {
        let info = info.filter(|info| info.room == id && info.unread.0 > 0);
        self.check_skipped(id, info.map(|info| info.last_read(&self.own_after_marker)));
    }

    /// Finds out whether the unread messages, which follow `marker`, start before the displayed ones.
    fn check_skipped(&mut self, id: RoomId, marker: Option<Seq>) {
        let Some(room) = self.rooms.joined.get_mut(&id).filter(|room| room.skipped == Skipped::Checking) else {
            return;
        };
        room.skipped =
            marker.filter(|marker| marker.next() < room.first_shown).map_or(Skipped::Nothing, Skipped::After);
        let hint = match (room.skipped, room.has_skipped_replies) {
            (_, true) => Some("earlier replies in threads are unread; /since shows them"),
            (Skipped::After(_), false) => {
                Some("earlier messages are unread; /since shows them, and posting skips them")
            }
            _ => None,
        };
        if let Some(hint) = hint {
            self.note(&format!("{}{hint}", self.rooms.prefix(id)));
        }
        self.mark_read(id);
    }

    /// Shows the messages after the read marker, and the unread replies and mentions before it.
    pub(super) fn show_unread(&mut self, room: RoomId) {
        let marker = self.last_read(room);
        if let Some(seq) = marker {
            self.replay(room, StartAt::AfterSeq(seq));
        }
        if self.inbox.is_available() {
            self.query(PendingRequest::UnreadItems { room, marker }, unread_query(Some(room)));
        } else if marker.is_none() {
            self.note(NO_UNREAD);
        }
    }

    /// Shows a room's unread replies and inbox items, except those that were replayed because they follow `marker`.
    fn show_unread_items(&mut self, room: RoomId, marker: Option<Seq>, rooms: &[UnreadRoom]) {
        let unread = rooms.iter().flat_map(|it| it.replies().chain(it.mentioned.iter().chain(&it.notified).copied()));
        let unread: BTreeSet<Seq> =
            unread.filter(|seq| (Seq(1)..=marker.unwrap_or(Seq(u64::MAX))).contains(seq)).collect();
        if self.rooms.current != Some(room) {
            return;
        }
        if !unread.is_empty() {
            let is_cut = unread.len() > limits::MESSAGES_PER_PAGE;
            self.note(if is_cut { "unread in your inbox (repeat /since for more):" } else { "unread in your inbox:" });
            let numbers = unread.into_iter().take(limits::MESSAGES_PER_PAGE).collect();
            self.select(Selection::Numbers(numbers), Purpose::Show("those messages no longer exist"));
        } else if marker.is_none() {
            self.note(NO_UNREAD);
        }
    }

    /// Returns the message after which `/since` starts.
    fn last_read(&self, id: RoomId) -> Option<Seq> {
        match self.rooms.joined.get(&id)?.skipped {
            Skipped::After(marker) => Some(marker),
            _ => self.read_markers.as_ref()?.get(&id).copied(),
        }
    }
}
