//! Sets, updates and posts reminders.

use super::reminders::{Creator, Reminder};
use super::{Messages, messages_of};
use crate::chat::access::Access;
use crate::chat::accounts::Principal;
use crate::chat::actor::KeyId;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::env::Owner;
use crate::model::{ErrorCode, TokenScope};
use crate::types::{AccountId, MessageRef, RoomId, Seq};

impl Messages {
    pub(crate) fn has_reminders(&self, room: RoomId) -> bool {
        self.reminders.creators.range(messages_of(room)).next().is_some()
    }

    /// Returns whether a message is one of the latest posts of a reminder that is still set.
    pub(crate) fn is_repeat(&self, message: MessageRef) -> bool {
        self.reminders.original_of(message.room, message.seq).is_some()
    }

    /// Sets a reminder on behalf of the user with this key.
    pub(in crate::chat) fn set_reminder(
        &mut self,
        access: Access<'_>,
        message: MessageRef,
        reminder: Reminder,
        (key, owner): (KeyId, Owner),
    ) -> Result<(), ErrorCode> {
        self.versions.mark_amended(message, access.env.clock.lamport);
        if access.env.is_hardened() {
            let token = Some(key).filter(|key| access.accounts.is_token(key));
            let creator = Creator { owner, token };
            self.reminders.set(access.env.clock.age_ms, message, reminder, creator)?;
            self.versions.mark_quoted(message, access.env.applied);
        } else {
            self.reminders.add(access.env.clock.age_ms, message, reminder)?;
        }
        Ok(())
    }

    /// Updates the reminders on all versions of a message to quote the new `text`.
    pub(super) fn update_reminders(&mut self, MessageRef { room, seq }: MessageRef, editor: (&str, Owner), text: &str) {
        if self.has_reminders(room) {
            self.versions
                .linked(room, seq)
                .into_iter()
                .for_each(|seq| self.reminders.set_text(room.at(seq), editor, text));
        }
    }

    /// Reschedules a reminder if it is due, and returns whether it becomes the room's next message.
    /// `user` and `text` are the author and text from the log entry.
    pub(in crate::chat) fn remind(
        &mut self,
        access: Access<'_>,
        MessageRef { room, seq }: MessageRef,
        user: &str,
        text: &str,
    ) -> bool {
        if access.env.is_hardened() {
            // If the reminder changed after the leader proposed this entry, post nothing. The reminder stays due, so
            // the leader proposes it again.
            let is_current = |(target_room, original, pending): (_, _, &Reminder)| {
                (target_room, original, &*pending.user, &*pending.text) == (room, seq, user, text)
            };
            if !self.reminders.due(access.env.clock.age_ms).any(is_current) {
                return false;
            }
            if !self.may_remind(access, room, seq) {
                self.reminders.cancel(room, seq);
                return false;
            }
        }
        let Some(mut reminder) = self.reminders.take_due(access.env.clock.age_ms, room, seq) else { return false };
        let Some(repeat) = access.rooms.get(room).map(|room| room.seq.next()) else { return false };
        reminder.record_repeat(repeat);
        self.add_quote(access.env, room.at(seq), repeat);
        // Cannot fail: `take_due` just made room in the table.
        let _ = self.reminders.add(access.env.clock.age_ms, room.at(seq), reminder);
        true
    }

    /// Returns whether the creator of a reminder is still allowed to post in the room.
    fn may_remind(&self, access: Access<'_>, room: RoomId, seq: Seq) -> bool {
        let (Some(creator), Some(room)) = (self.reminders.creators.get(&room.at(seq)), access.rooms.get(room)) else {
            return false;
        };
        let (now_ms, unrestricted) = (access.env.clock.time_ms, TokenScope::default());
        let principal = match (creator.owner, creator.token) {
            (Owner::Account(id), Some(token)) => Some(access.accounts.principal(&token, now_ms))
                .filter(|principal| matches!(principal, Principal::Account(account, _) if account.id == id)),
            (Owner::Account(id), None) => {
                access.accounts.get(id).map(|account| Principal::Account(account, &unrestricted))
            }
            (Owner::Network(origin), _) if access.accounts.bans().is_banned(origin, now_ms) => None,
            _ => Some(Principal::Guest),
        };
        principal.is_some_and(|principal| authorize(access.env.auth, principal, Permission::Write(room.into())).is_ok())
    }

    pub(in crate::chat) fn cancel_reminder(&mut self, room: RoomId, seq: Seq) {
        self.reminders.cancel(room, seq);
    }

    pub(in crate::chat) fn cancel_reminders_in(&mut self, room: RoomId) {
        self.reminders.cancel_all(room);
    }

    pub(in crate::chat) fn cancel_reminders_of(&mut self, account: AccountId) {
        let own = self.reminders.creators.iter().filter(|(_, creator)| creator.owner == Owner::Account(account));
        for MessageRef { room, seq } in own.map(|(message, _)| *message).collect::<Vec<_>>() {
            self.reminders.cancel(room, seq);
        }
    }

    /// Returns the room of each reminder that an account has set, and the token that it used.
    pub(in crate::chat) fn reminders_of(&self, account: AccountId) -> impl Iterator<Item = (RoomId, Option<KeyId>)> {
        let own = self.reminders.creators.iter().filter(move |(_, creator)| creator.owner == Owner::Account(account));
        own.map(|(MessageRef { room, .. }, creator)| (*room, creator.token))
    }
}
