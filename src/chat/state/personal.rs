//! Applies the changes that concern only the caller's own account.

use std::sync::Arc;

use super::State;
use crate::limits;
use crate::model::{ErrorCode, Outcome, PersonalChange};
use crate::types::{AccountId, RoomId, Seq, SessionId};

impl State {
    pub(crate) fn full_name(&self, account: AccountId) -> Option<&Arc<str>> {
        self.full_names.get(&account)
    }

    pub(super) fn change_personal(&mut self, id: SessionId, change: &PersonalChange) -> Result<Outcome, ErrorCode> {
        let account = self.account_of(id)?;
        match *change {
            PersonalChange::Follow { room, thread, is_on } => {
                self.check_message(room, thread)?;
                self.follow_thread(account, (room, thread), is_on)?;
            }
            PersonalChange::MarkUnread { room, seq } => {
                self.check_message(room, seq)?;
                self.mark_unread(account, room, seq);
            }
            PersonalChange::ReadReplies { room, ref replies } => self.mark_replies_read(account, room, replies),
            PersonalChange::FullName(ref name) if name.len() > limits::FULL_NAME_BYTES_MAX => {
                return Err(ErrorCode::TextTooLong);
            }
            PersonalChange::FullName(ref name) if name.is_empty() => drop(self.full_names.remove(&account)),
            PersonalChange::FullName(ref name) => drop(self.full_names.insert(account, name.as_str().into())),
        }
        Ok(Outcome::Done)
    }

    fn check_message(&self, room: RoomId, seq: Seq) -> Result<(), ErrorCode> {
        let last = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?.seq;
        if (Seq(1)..=last).contains(&seq) { Ok(()) } else { Err(ErrorCode::NoSuchMessage) }
    }
}
