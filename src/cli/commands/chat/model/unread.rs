//! Shows unread messages and moves the read marker. It covers all earlier messages, so it waits while unread ones have
//! not been displayed.

use std::collections::BTreeSet;

use super::joined::{SHOWN_AT_JOIN, Skipped};
use super::requests::Purpose;
use super::{ChatModel, Effect, PendingRequest};
use crate::client::core::calls::{Call, Query};
use crate::client::core::notifications::NotificationQuery;
use crate::limits;
use crate::model::{InboxItem, RoomInfo, Selection, StartAt};
use crate::types::{RoomId, Seq};

const NO_UNREAD: &str = "no unread messages in this room";

impl ChatModel {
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
                let query = Query::Lookup { name: room.name.clone(), fresh: false };
                self.query(PendingRequest::ReadMarker(id), query);
            }
            Skipped::Checking => {}
            Skipped::After(marker) if marker < omitted => {}
            Skipped::Unknown | Skipped::After(_) | Skipped::Nothing => {
                room.skipped = Skipped::Nothing;
                self.effects.push_back(Effect::Call(Call::Seen(id, room.displayed)));
            }
        }
    }

    /// Handles the lookup that tells whether unread messages precede the displayed ones.
    pub(super) fn on_read_marker(&mut self, id: RoomId, info: Option<RoomInfo>) {
        let Some(room) = self.rooms.joined.get_mut(&id).filter(|room| room.skipped == Skipped::Checking) else {
            return;
        };
        let info = info.filter(|info| info.room == id && info.unread.0 > 0);
        let marker = info.map(|info| info.last_read(&self.own_after_marker));
        room.skipped =
            marker.filter(|marker| marker.next() < room.first_shown).map_or(Skipped::Nothing, Skipped::After);
        if room.skipped != Skipped::Nothing {
            let prefix = self.rooms.prefix(id);
            self.note(&format!("{prefix}earlier messages are unread; /since shows them, and posting skips them"));
        }
        self.mark_read(id);
    }

    /// Shows the messages after the read marker. Only the inbox knows of unread replies and mentions before it.
    pub(super) fn show_unread(&mut self, room: RoomId) {
        let marker = self.last_read(room);
        if let Some(seq) = marker {
            self.replay(room, StartAt::AfterSeq(seq));
        }
        if self.inbox.is_available() {
            let query = NotificationQuery::Inbox { from: StartAt::Last(limits::READ_REPLIES_MAX as u32), watch: false };
            self.query(PendingRequest::UnreadItems { room, marker, items: Vec::new() }, Query::Notifications(query));
        } else if marker.is_none() {
            self.note(NO_UNREAD);
        }
    }

    /// Shows the unread messages of a room's inbox items, except those that were replayed because they follow `marker`.
    pub(super) fn show_unread_items(&mut self, room: RoomId, marker: Option<Seq>, items: &[InboxItem]) {
        let unread = items.iter().filter(|item| item.room_id == room && item.unread).map(|item| item.seq);
        let unread: BTreeSet<Seq> =
            unread.filter(|seq| (Seq(1)..=marker.unwrap_or(Seq(u64::MAX))).contains(seq)).collect();
        if self.rooms.current != Some(room) {
            return;
        }
        if !unread.is_empty() {
            self.note("unread in your inbox:");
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
