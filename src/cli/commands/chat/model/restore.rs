//! Continues the chat after the cluster's history has changed. Room ids are void then, so each room is joined again by name.

use super::requests::LostRoom;
use super::{ChatModel, Effect, JoinedRoom, PendingRequest, Skipped};
use crate::cli::commands::{HISTORY_CHANGED, render};
use crate::client::core::calls::Call;
use crate::client::core::continuity::HistoryChange;
use crate::model::{ErrorCode, Operation, Outcome, StartAt};
use crate::types::Position;

impl ChatModel {
    pub(super) fn on_history_changed(&mut self, change: &HistoryChange) {
        self.note(HISTORY_CHANGED);
        (self.read_markers, self.inbox.cursor) = (None, None);
        self.unconfirmed_deletion = None;
        let displayed = self.rooms.joined.values().filter(|room| !matches!(room.skipped, Skipped::After(_)));
        self.resumed_rooms = displayed.map(|room| room.name.clone()).collect();
        self.listed_alerts.clear();
        self.attention = Default::default();
        self.closing = None;
        self.files.forget();
        self.own_messages.clear();
        self.requests.forget_room_ids();
        for (id, room, was_current) in self.rooms.take_all() {
            if !room.is_direct {
                let point = change.subscriptions.iter().find(|(other, _)| *other == id).map(|(_, point)| *point);
                self.reopen(LostRoom { id, name: room.name, point, was_current, unsent: Vec::new() });
            } else if was_current {
                // The new session finds the direct conversations again, with their unread messages.
                self.note(&format!("you are no longer in {}; use /msg to return", render::sanitize(&room.name)));
            }
        }
    }

    pub(super) fn reopen(&mut self, lost: LostRoom) {
        let name = lost.name.clone();
        self.enter(PendingRequest::Reopen(lost), &name);
    }

    /// Sends the posts that waited for a room, but only if its name still means the same room.
    fn release_posts(&mut self, lost: &LostRoom, found: &Outcome) {
        for ticket in &lost.unsent {
            let Some(request) = self.requests.remove(*ticket) else { continue };
            let PendingRequest::Post { text, .. } = &request else { continue };
            if matches!(found, Outcome::Room { room, .. } if *room == lost.id) {
                let post = Operation::Post { room: lost.id, text: text.clone().into(), dedup: None };
                self.submit(request, post);
            } else {
                self.report_unsent(text, ErrorCode::HistoryChanged);
            }
        }
    }

    pub(super) fn on_reopened(&mut self, lost: LostRoom, outcome: Outcome) {
        if outcome != Outcome::Refused(ErrorCode::HistoryChanged) {
            self.release_posts(&lost, &outcome);
        }
        match outcome {
            Outcome::Room { room, name, position, .. } => {
                if lost.was_current && self.rooms.current.is_none() {
                    self.rooms.current = Some(room);
                    self.note(&format!("you are in {}", render::sanitize(&name)));
                }
                if self.rooms.joined.contains_key(&room) {
                    return;
                }
                self.rooms.joined.insert(room, JoinedRoom::new(name.to_string(), Position(0), false));
                match lost.point {
                    Some(point) => self.effects.push_back(Effect::Call(Call::Resume(room, point))),
                    None => self.follow(room, StartAt::Position(position.next())),
                }
            }
            Outcome::Refused(ErrorCode::HistoryChanged) => self.reopen(lost),
            _ => {
                let name = render::sanitize(&lost.name);
                self.note(&format!("{name} does not exist in the restored history, or you have no access to it"));
                if lost.was_current {
                    self.drop_deferred();
                }
            }
        }
    }
}
