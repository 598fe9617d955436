//! Marks the replies that the chat shows again as read. The web UI may have moved the read marker past them unseen.

use super::{ChatModel, PendingRequest};
use crate::client::core::calls::Query;
use crate::limits;
use crate::model::{Operation, PersonalChange, RoomEvent};
use crate::types::{FeatureLevel, RoomId, Seq};

impl ChatModel {
    /// Handles displayed messages. It asks for the feature level first, because an older server would close the
    /// connection each time that it receives the operation.
    pub(super) fn read_replies<'a>(&mut self, room: RoomId, shown: impl IntoIterator<Item = &'a RoomEvent<'static>>) {
        let replies: Vec<Seq> = shown.into_iter().filter(|it| it.reply_to().is_some()).map(|it| it.seq).collect();
        if replies.is_empty() || !self.inbox.is_available() || self.rooms.current != Some(room) {
            return;
        }
        match self.requests.shown_replies(room) {
            Some(waiting) => waiting.extend(replies),
            None => self.query(PendingRequest::ShownReplies(room, replies), Query::Status),
        }
    }

    pub(super) fn submit_read_replies(&mut self, room: RoomId, replies: &[Seq], level: FeatureLevel) {
        if level < FeatureLevel::THREADS {
            return;
        }
        for replies in replies.chunks(limits::READ_REPLIES_MAX) {
            let change = PersonalChange::ReadReplies { room, replies: replies.to_vec() };
            self.submit(PendingRequest::ReadReplies, Operation::Personal { change: change.into() });
        }
    }
}
