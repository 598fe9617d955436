//! Applies amendments to messages: edits, deletions, reactions, pins and reminders.

use std::ops::RangeInclusive;

use super::super::accounts::Principal;
use super::super::authorization::{Permission, authorize};
use super::super::authors::Authorship;
use super::super::command::{Command, LeaderCommand};
use super::super::mentions::Mentions;
use super::super::recall::Target;
use super::super::reminders::{Creator, Reminder};
use super::super::rooms::Room;
use super::super::shares::{Entry, Owner, has_share};
use super::super::versions::Slot;
use super::{EventLocations, State};
use crate::config::Setting;
use crate::limits;
use crate::model::{Amendment, ErrorCode, Outcome, RoomEvent, TokenScope};
use crate::types::{LogIndex, RoomId, Seq, SessionId};

/// Returns the key range that covers all messages of `room`, for tables that are keyed by (room, message number).
pub(super) fn messages_of(room: RoomId) -> RangeInclusive<(RoomId, Seq)> {
    (room, Seq(0))..=(room, Seq(u64::MAX))
}

impl State {
    /// Validates and applies an amendment to a message.
    pub(super) fn amend(
        &mut self,
        id: SessionId,
        (room, seq): (RoomId, Seq),
        (amendment, mentions, target): (&Amendment<'_>, Option<&Mentions>, Option<&Target>),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let target_room = self.amendable_room((room, seq))?;
        let family = target.map(|it| it.family).or_else(|| self.versions.get((room, seq)).map(|version| version.key));
        if self.recalls() && family.is_some_and(|slot| self.deleted.hides_in_slot((room, seq), slot)) {
            return Err(ErrorCode::NoSuchMessage);
        }
        self.authorize_change(id, (room, seq), amendment, target)?;
        let (session, author) = self.author_in(id)?;
        let (user, key, position) = (session.name.shown.clone(), session.key, target_room.position.next());
        self.amend_alert((room, seq), &user, amendment);
        if let Amendment::Text(_) | Amendment::Reminder { .. } = amendment {
            self.versions.mark_amended((room, seq), self.clock.lamport);
        }
        match amendment {
            Amendment::Reminder { text, every_ms } => {
                let user = user.to_string();
                let reminder = Reminder { user, text: text.to_string(), every_ms: *every_ms, repeats: Vec::new() };
                if self.is_hardened() {
                    let token = Some(key).filter(|key| self.accounts.is_token(key));
                    let creator = Creator { owner: author.owner, token };
                    self.reminders.set(self.clock.age_ms, (room, seq), reminder, creator)?;
                    self.versions.mark_quoted((room, seq), self.applied);
                } else {
                    self.reminders.add(self.clock.age_ms, (room, seq), reminder)?;
                }
            }
            Amendment::Deleted if self.recalls() => self.delete((room, seq), author.owner, target),
            Amendment::Deleted => self.delete_within_quota(room, seq, author.owner)?,
            Amendment::Taken | Amendment::Settled => {
                self.reminders.cancel(room, seq);
            }
            Amendment::Text(text) => {
                let entry = self.entry(author.owner, position);
                // Below feature level 6, all entries have the same owner and rank, so the entry with the lowest key is
                // evicted.
                self.edited.insert_evicting((room, seq), entry, limits::evicting(limits::EDITED_MAX));
                self.versions.mark_quoted((room, seq), self.applied);
                self.update_reminders((room, seq), (&user, author.owner), text);
                if self.has_notifications() {
                    self.notify_edit(id, (room, position, seq), &self.mentions_in(text, mentions));
                }
            }
            Amendment::Pinned(is_on) => self.set_pinned((room, seq), author.owner, *is_on, target)?,
            Amendment::Reopened => self.reopen_alert(room, seq)?,
            Amendment::Reaction(..) | Amendment::Released => {}
        }
        if let Some(room) = self.rooms.get_mut(room) {
            events.push(room.next_event(false));
        }
        Ok(Outcome::Done)
    }

    /// Returns the room of a message that exists and was not deleted.
    pub(crate) fn amendable_room(&self, (room, seq): (RoomId, Seq)) -> Result<&Room, ErrorCode> {
        let room = self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let exists = (Seq(1)..=room.seq).contains(&seq) && !self.is_deleted(room.id, seq);
        exists.then_some(room).ok_or(ErrorCode::NoSuchMessage)
    }

    pub(super) fn is_in_edit_window(&self, time_ms: u64) -> bool {
        let window = match self.recorded.get(Setting::EditWindow(None)) {
            Some(Setting::EditWindow(window)) => window,
            _ => Some(limits::EDIT_WINDOW),
        };
        window.is_none_or(|window| self.clock.time_ms.saturating_sub(time_ms) <= window.as_ms())
    }

    /// Checks that a session may edit or delete a message. Moderators may do both. The author may do both within the edit
    /// window, and delete at any age from feature level 8 on.
    pub(super) fn authorize_change(
        &self,
        id: SessionId,
        message @ (_, seq): (RoomId, Seq),
        amendment: &Amendment<'_>,
        target: Option<&Target>,
    ) -> Result<(), ErrorCode> {
        if !matches!(amendment, Amendment::Text(_) | Amendment::Deleted) {
            return Ok(());
        }
        let room = self.amendable_room(message)?;
        let principal @ Principal::Account(account, _) = self.principal_of(id)? else {
            return Err(ErrorCode::LoginNeeded);
        };
        let posted_ms = match target {
            Some(target) if target.author.account == Some(account.id) => Some(target.time_ms),
            _ => self.editable.posted_ms(account.id, message).map(|time_ms| target.map_or(time_ms, |it| it.time_ms)),
        };
        if posted_ms.is_some_and(|time_ms| self.is_in_edit_window(time_ms))
            || self.recent.author(room.id, seq, self.clock.time_ms) == Some(account.id)
        {
            return Ok(());
        }
        if posted_ms.is_some() && self.recalls() && *amendment == Amendment::Deleted {
            return authorize(self.auth, principal, Permission::DeleteOld(room.into()));
        }
        // Moderators must edit under their account's name. If they took the author's name, the edit would appear to
        // come from the author.
        let uses_alias = self.sessions.get(id).is_some_and(|session| session.name.folded != account.name.folded);
        if self.is_hardened() && uses_alias && *amendment != Amendment::Deleted {
            return Err(ErrorCode::NotAuthor);
        }
        authorize(self.auth, principal, Permission::Moderate(room.into())).map_err(|_| ErrorCode::NotAuthor)
    }

    /// Hides a message, its versions, and the posts that quote them.
    fn delete(&mut self, (room, seq): (RoomId, Seq), owner: Owner, target: Option<&Target>) {
        let mut messages = self.versions.linked(room, seq);
        let last = self.rooms.get(room).map_or(seq, |room| room.seq);
        if let Some(target) = target {
            // The table has the versions that were posted after the log was read.
            let is_newer = |seq: &Seq| *seq > target.latest.0 && !self.is_deleted(room, target.latest.0);
            let is_own = |seq: &Seq| {
                target.author.id == Authorship::default().id
                    || self.versions.get((room, *seq)).is_some_and(|it| it.author == target.author.id)
            };
            let tracked: Vec<Seq> =
                self.versions.in_slot(room, target.family).take_while(is_newer).filter(is_own).collect();
            let latest = tracked.first().copied().unwrap_or(target.latest.0.min(last));
            if target.is_partial || !tracked.is_empty() {
                self.deleted.insert((room, latest), self.entry(owner, Some(target.family)));
                self.remove_deleted_file(room, latest, Some(target.family));
            }
            messages.extend(target.related.iter().copied().filter(|seq| *seq <= last).chain(tracked));
        }
        for &seq in &messages {
            self.deleted.numbers.add(room, seq);
            self.threads.thread_only.remove(room, seq);
            self.remove_references(room, seq, None);
        }
        let reminded = self.reminders.creators.range(messages_of(room)).map(|((_, seq), _)| *seq);
        for seq in reminded.filter(|seq| messages.contains(seq)).chain([seq]).collect::<Vec<_>>() {
            self.reminders.cancel(room, seq);
        }
    }

    /// Removes the pin, alert, inbox items and file of a deleted message.
    fn remove_references(&mut self, room: RoomId, seq: Seq, slot: Option<Slot>) {
        self.pins.remove(&(room, seq));
        self.delete_alert(room, seq);
        self.withdraw_items(room, seq);
        self.remove_deleted_file(room, seq, slot);
    }

    /// Hides a message and its tracked versions below feature level 8.
    fn delete_within_quota(&mut self, room: RoomId, seq: Seq, owner: Owner) -> Result<(), ErrorCode> {
        let mut versions = self.versions.linked(room, seq);
        versions.retain(|seq| !self.is_deleted(room, *seq));
        let table = self.deleted.table();
        if table.len() + versions.len() > limits::DELETED_MAX
            || (self.is_hardened() && !has_share(table.count(owner), table.len(), limits::DELETED_MAX))
        {
            return Err(ErrorCode::DeletionsFull);
        }
        for seq in versions {
            let slot = self.versions.table().get(&(room, seq)).map(|version| version.key);
            self.deleted.insert((room, seq), self.entry(owner, slot));
            self.reminders.cancel(room, seq);
            self.remove_references(room, seq, slot);
        }
        Ok(())
    }

    /// Creates a `SharedTable` entry that is ranked by the current log index. Below feature level 6, the owner and rank
    /// are placeholders, because checkpoints at those levels cannot store them.
    pub(in crate::chat) fn entry<V>(&self, owner: Owner, value: V) -> Entry<V> {
        let (owner, rank) = if self.is_hardened() { (owner, self.applied.0) } else { (Owner::Unknown, 0) };
        Entry { owner, rank, value }
    }

    /// Removes a batch of deletion, version, edit, pin and inbox records for messages that retention has removed from the log.
    pub(super) fn prune_trimmed(&mut self) {
        if self.trimmed > LogIndex(0) && self.is_hardened() {
            let rank = self.trimmed.0;
            self.deleted.table().expired(rank).into_iter().for_each(|message| self.deleted.remove(message));
            self.versions.table().expired(rank).into_iter().for_each(|message| self.versions.remove(message));
            for message in self.edited.expired(rank) {
                self.edited.remove(&message);
            }
            for message in self.pins.expired(rank) {
                self.pins.remove(&message);
            }
            self.inbox.prune(self.trimmed);
        }
    }

    /// Removes the deletion, version, edit and pin records of a deleted room.
    pub(super) fn forget_messages(&mut self, room: RoomId) {
        self.deleted.numbers.forget_room(room);
        self.versions.forget_room(room);
        let all = || messages_of(room);
        let messages = self.deleted.table().keys(all()).chain(self.versions.table().keys(all()));
        for message in messages.chain(self.edited.keys(all())).chain(self.pins.keys(all())).collect::<Vec<_>>() {
            self.deleted.remove(message);
            self.versions.remove(message);
            self.pins.remove(&message);
            self.edited.remove(&message);
        }
    }

    /// Updates the reminders on all versions of a message to quote the new `text`.
    pub(super) fn update_reminders(&mut self, (room, seq): (RoomId, Seq), editor: (&str, Owner), text: &str) {
        if self.has_reminders(room) {
            self.versions
                .linked(room, seq)
                .into_iter()
                .for_each(|seq| self.reminders.set_text((room, seq), editor, text));
        }
    }

    pub(crate) fn has_reminders(&self, room: RoomId) -> bool {
        self.reminders.creators.range(messages_of(room)).next().is_some()
    }

    /// Returns the current text for a reminder on a message, if its reminder or its alert has it.
    pub(crate) fn reminder_text(&self, room: RoomId, seq: Seq) -> Option<String> {
        if let Some((.., reminder)) = self.reminders.all().find(|it| (it.1, it.2) == (room, seq)) {
            return Some(reminder.text.clone());
        }
        let (_, alert) = self.alert_of(room, seq)?;
        let mut text = Vec::from_iter([&*alert.title, &alert.text].into_iter().filter(|it| !it.is_empty())).join(": ");
        text.truncate(text.floor_char_boundary(limits::REMINDER_BYTES_MAX));
        Some(text).filter(|text| !text.is_empty())
    }

    /// Returns whether the creator of a reminder is still allowed to post in the room.
    fn may_remind(&self, room: RoomId, seq: Seq) -> bool {
        let (Some(creator), Some(room)) = (self.reminders.creators.get(&(room, seq)), self.rooms.get(room)) else {
            return false;
        };
        let (now_ms, unrestricted) = (self.clock.time_ms, TokenScope::default());
        let principal = match (creator.owner, creator.token) {
            (Owner::Account(id), Some(token)) => Some(self.accounts.principal(&token, now_ms))
                .filter(|principal| matches!(principal, Principal::Account(account, _) if account.id == id)),
            (Owner::Account(id), None) => {
                self.accounts.get(id).map(|account| Principal::Account(account, &unrestricted))
            }
            (Owner::Network(origin), _) if self.bans.is_banned(origin, now_ms) => None,
            _ => Some(Principal::Guest),
        };
        principal.is_some_and(|principal| authorize(self.auth, principal, Permission::Write(room.into())).is_ok())
    }

    /// Posts a reminder if it is due. `user` and `text` are the author and text from the log entry.
    pub(super) fn remind(&mut self, (room, seq): (RoomId, Seq), user: &str, text: &str, events: &mut EventLocations) {
        if self.is_hardened() {
            // If the reminder changed after the leader proposed this entry, post nothing. The reminder stays due, so
            // the leader proposes it again.
            let is_current = |(target_room, original, pending): (_, _, &Reminder)| {
                (target_room, original, &*pending.user, &*pending.text) == (room, seq, user, text)
            };
            if !self.reminders.due(self.clock.age_ms).any(is_current) {
                return;
            }
            if !self.may_remind(room, seq) {
                self.reminders.cancel(room, seq);
                return;
            }
        }
        let Some(mut reminder) = self.reminders.take_due(self.clock.age_ms, room, seq) else { return };
        if let Some(target_room) = self.rooms.get_mut(room) {
            events.push(target_room.next_event(true));
            self.messages += 1;
            reminder.record_repeat(target_room.seq);
            self.versions.mark_evicted((room, target_room.seq));
            self.versions.mark_quoted((room, seq), self.applied);
            // Cannot fail: `take_due` just made room in the table.
            let _ = self.reminders.add(self.clock.age_ms, (room, seq), reminder);
        }
    }

    /// Returns whether a message was deleted.
    #[must_use]
    pub fn is_deleted(&self, room: RoomId, seq: Seq) -> bool {
        self.deleted.contains(room, seq)
    }

    /// Returns whether an event produced by `command` must be hidden, because it is a deleted message or contains the
    /// text of a deleted message.
    #[must_use]
    pub fn is_redacted(&self, command: &Command<'_>, event: &RoomEvent<'_>) -> bool {
        let reminds = matches!(command, Command::Leader(LeaderCommand::Remind { seq, .. } | LeaderCommand::Escalate { seq, .. }) if self.is_deleted(event.room, *seq));
        reminds || self.is_deleted(event.room, event.subject()) || self.is_deleted_version(event)
    }

    /// Returns whether an event is an earlier version of a deleted message.
    pub(crate) fn is_deleted_version(&self, event: &RoomEvent<'_>) -> bool {
        self.deleted.hides_version(event)
    }

    /// Returns whether one of the latest edits has replaced the text of an event. Only the log has all edits.
    #[must_use]
    pub fn is_outdated(&self, event: &RoomEvent<'_>) -> bool {
        self.edited.get(&(event.room, event.subject())).is_some_and(|edit| *edit > event.position)
    }
}
