//! Continues the chat after the cluster's history has changed. Room ids are void then, so each room is joined again by name.

use super::{ChatModel, Effect, JoinedRoom, PendingRequest};
use crate::cli::commands::{HISTORY_CHANGED, render};
use crate::client::core::calls::{Call, room_name};
use crate::client::core::continuity::HistoryChange;
use crate::client::core::subscriptions::ResumePoint;
use crate::model::{ErrorCode, Operation, Outcome, StartAt};
use crate::types::Position;

/// A room that the user had joined in the previous history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LostRoom {
    name: String,
    /// `None` if its subscription had not reached the client yet.
    point: Option<ResumePoint>,
    pub was_current: bool,
}

impl ChatModel {
    pub(super) fn on_history_changed(&mut self, change: &HistoryChange) {
        self.note(HISTORY_CHANGED);
        let current = self.current.take();
        (self.last_sent_room, self.last_received_room, self.read_markers, self.inbox.cursor) = (None, None, None, None);
        self.listed_alerts.clear();
        self.files.forget();
        // Their results would be applied to whichever room has the old id now.
        self.requests.retain(|_, request| {
            !matches!(
                request,
                PendingRequest::Rejoin
                    | PendingRequest::Leave(_)
                    | PendingRequest::Settings(..)
                    | PendingRequest::AlertAction(_)
            )
        });
        for (id, room) in std::mem::take(&mut self.rooms) {
            let was_current = current == Some(id);
            if !room.is_direct {
                let point = change.subscriptions.iter().find(|(other, _)| *other == id).map(|(_, point)| *point);
                self.reopen(LostRoom { name: room.name, point, was_current });
            } else if was_current {
                // The new session finds the direct conversations again, with their unread messages.
                self.note(&format!("you are no longer in {}; use /msg to return", render::sanitize(&room.name)));
            }
        }
    }

    pub(super) fn reopen(&mut self, lost: LostRoom) {
        let operation = Operation::Join { room: room_name(&lost.name) };
        self.submit(PendingRequest::Reopen(lost), operation);
    }

    pub(super) fn on_reopened(&mut self, lost: LostRoom, outcome: Outcome) {
        match outcome {
            Outcome::Room { room, name, position, .. } => {
                if lost.was_current && self.current.is_none() {
                    self.current = Some(room);
                    self.note(&format!("you are in {}", render::sanitize(&name)));
                }
                if self.rooms.contains_key(&room) {
                    return;
                }
                self.rooms.insert(room, JoinedRoom::new(name.to_string(), Position(0), false));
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
