//! Decides who may amend a message, and applies edits and deletions.

use super::{Messages, messages_of};
use crate::chat::access::Access;
use crate::chat::accounts::Principal;
use crate::chat::applied::EventLocation;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::authors::Authorship;
use crate::chat::env::{Env, Owner, has_share};
use crate::chat::operation::{OperationView, Target};
use crate::chat::rooms::{Room, Rooms};
use crate::limits;
use crate::model::{Amendment, ErrorCode, Operation, Slot};
use crate::types::{AccountId, MessageRef, Position, RoomId, Seq, SessionId};

/// What a deletion has hidden.
#[derive(Default)]
pub(in crate::chat) struct Deletion {
    /// The latest version and the slot of a family whose versions were too many to list.
    pub family: Option<(Seq, Slot)>,
    /// The messages, each with the slot in which it hides earlier versions.
    pub messages: Vec<(Seq, Option<Slot>)>,
}

/// The capacity in which a session may amend a message.
#[derive(PartialEq, Eq)]
enum Authority {
    Writer,
    Author,
    Moderator,
}

impl Messages {
    /// Checks that a session may amend a message. Returns the position that the amendment gets.
    pub(in crate::chat) fn check_amendment(
        &self,
        access: Access<'_>,
        id: SessionId,
        message: MessageRef,
        amendment: &Amendment<'_>,
        target: Option<&Target>,
    ) -> Result<Position, ErrorCode> {
        let target_room = self.amendable_room(access.rooms, message)?;
        let family = target.map(|it| it.family).or_else(|| self.versions.get(message).map(|version| version.key));
        if access.env.recalls() && family.is_some_and(|slot| self.deleted.hides_in_slot(message, slot)) {
            return Err(ErrorCode::NoSuchMessage);
        }
        self.authorize_change(access, id, message, amendment, target)?;
        Ok(target_room.position.next())
    }

    /// Returns the room of a message that exists and was not deleted.
    pub(crate) fn amendable_room<'a>(
        &self,
        rooms: &'a Rooms,
        MessageRef { room, seq }: MessageRef,
    ) -> Result<&'a Room, ErrorCode> {
        let room = rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let exists = (Seq(1)..=room.seq).contains(&seq) && !self.is_deleted(room.id, seq);
        exists.then_some(room).ok_or(ErrorCode::NoSuchMessage)
    }

    /// Checks that a session may edit or delete a message. Moderators may do both. The author may do both within the edit
    /// window, and delete at any age from feature level 8 on.
    fn authorize_change(
        &self,
        access: Access<'_>,
        id: SessionId,
        message @ MessageRef { seq, .. }: MessageRef,
        amendment: &Amendment<'_>,
        target: Option<&Target>,
    ) -> Result<Authority, ErrorCode> {
        if !matches!(amendment, Amendment::Text(_) | Amendment::Deleted) {
            return Ok(Authority::Writer);
        }
        let room = self.amendable_room(access.rooms, message)?;
        let principal @ Principal::Account(account, _) = access.principal_of(id)? else {
            return Err(ErrorCode::LoginNeeded);
        };
        let posted_ms = match target {
            Some(target) if target.author.account == Some(account.id) => Some(target.time_ms),
            _ => self.editable.posted_ms(account.id, message).map(|time_ms| target.map_or(time_ms, |it| it.time_ms)),
        };
        if posted_ms.is_some_and(|time_ms| access.env.is_in_edit_window(time_ms))
            || self.recent.author(room.id, seq, access.env.clock.time_ms) == Some(account.id)
        {
            return Ok(Authority::Author);
        }
        if posted_ms.is_some() && access.env.recalls() && *amendment == Amendment::Deleted {
            return authorize(access.env.auth, principal, Permission::DeleteOld(room.into()))
                .map(|()| Authority::Author);
        }
        // Moderators must edit under their account's name. If they took the author's name, the edit would appear to
        // come from the author.
        let uses_alias = access.sessions.get(id).is_some_and(|session| session.name.folded != account.name.folded);
        if access.env.is_hardened() && uses_alias && *amendment != Amendment::Deleted {
            return Err(ErrorCode::NotAuthor);
        }
        authorize(access.env.auth, principal, Permission::Moderate(room.into())).map_err(|_| ErrorCode::NotAuthor)?;
        Ok(Authority::Moderator)
    }

    /// Returns whether a session can edit or delete a message only because it moderates the room.
    pub(in crate::chat) fn is_moderation(
        &self,
        access: Access<'_>,
        id: SessionId,
        message: MessageRef,
        amendment: &Amendment<'_>,
        target: Option<&Target>,
    ) -> bool {
        self.authorize_change(access, id, message, amendment, target) == Ok(Authority::Moderator)
    }

    /// Returns whether a session needs proof of its authorship in order to edit or delete a message.
    pub(crate) fn lacks_author(
        &self,
        access: Access<'_>,
        id: SessionId,
        message: MessageRef,
        amendment: &Amendment<'_>,
    ) -> bool {
        self.authorize_change(access, id, message, amendment, None) == Err(ErrorCode::NotAuthor)
    }

    /// Returns the account of a session if the table of editable messages has it as a message's author.
    pub(crate) fn recent_authorship(&self, access: Access<'_>, session: SessionId, message: MessageRef) -> Authorship {
        let is_author = |account: &AccountId| self.editable.posted_ms(*account, message).is_some();
        Authorship { account: access.authorship(session).account.filter(is_author), ..Authorship::default() }
    }

    /// Returns when an account has posted a message, or 0 unless that was recently.
    pub(crate) fn posted_ms(&self, account: AccountId, message: MessageRef) -> u64 {
        self.editable.posted_ms(account, message).unwrap_or(0)
    }

    /// Returns the target for the deletion of an expired message whose identity is unknown.
    /// It adds `quotes` to what the tables know.
    pub(crate) fn expired_target(
        &self,
        access: Access<'_>,
        operation: &OperationView<'_>,
        quotes: &[Seq],
    ) -> Option<Target> {
        let Operation::Amend { room, seq, amendment: Amendment::Deleted } = *operation.act else { return None };
        let account = access.authorship(operation.head.session).account?;
        let family = self.versions.get(room.at(seq)).map_or(Slot::default(), |version| version.key);
        Some(Target {
            seq,
            id: family,
            family,
            author: Authorship::default(),
            time_ms: self.posted_ms(account, room.at(seq)),
            // No version is newer than this, so the slot adds none of another author.
            latest: (Seq(u64::MAX), access.env.applied),
            related: quotes.iter().copied().take(limits::DELETED_TOGETHER_MAX).collect(),
            is_partial: false,
        })
    }

    /// Records an edit, given its position and the number of its message.
    pub(in crate::chat) fn edit(
        &mut self,
        env: &Env,
        (room, position, seq): EventLocation,
        (user, owner): (&str, Owner),
        text: &str,
    ) {
        self.versions.mark_amended(room.at(seq), env.clock.lamport);
        let entry = env.entry(owner, position);
        // Below feature level 6, all entries have the same owner and rank, so the entry with the lowest key is
        // evicted.
        self.edited.insert_evicting(room.at(seq), entry, limits::evicting(limits::EDITED_MAX));
        self.versions.mark_quoted(room.at(seq), env.applied);
        self.update_reminders(room.at(seq), (user, owner), text);
    }

    /// Hides a message, its versions, and the posts that quote them.
    pub(in crate::chat) fn delete(
        &mut self,
        access: Access<'_>,
        MessageRef { room, seq }: MessageRef,
        owner: Owner,
        target: Option<&Target>,
    ) -> Deletion {
        let mut deletion = Deletion::default();
        let mut messages = self.versions.linked(room, seq);
        let last = access.rooms.get(room).map_or(seq, |room| room.seq);
        if let Some(target) = target {
            // The table has the versions that were posted after the log was read.
            let is_newer = |seq: &Seq| *seq > target.latest.0 && !self.is_deleted(room, target.latest.0);
            let is_own = |seq: &Seq| {
                target.author.id == Authorship::default().id
                    || self.versions.get(room.at(*seq)).is_some_and(|it| it.author == target.author.id)
            };
            let tracked: Vec<Seq> =
                self.versions.in_slot(room, target.family).take_while(is_newer).filter(is_own).collect();
            let latest = tracked.first().copied().unwrap_or(target.latest.0.min(last));
            if target.is_partial || !tracked.is_empty() {
                self.deleted.insert(room.at(latest), access.env.entry(owner, Some(target.family)));
                deletion.family = Some((latest, target.family));
            }
            messages.extend(target.related.iter().copied().filter(|seq| *seq <= last).chain(tracked));
            if access.env.records_identities() {
                // An expired version can still have a reminder, of which the log has no trace between its posts.
                let earlier = self.versions.in_slot(room, target.family).rev().take_while(|seq| *seq < latest);
                messages.extend(
                    earlier.filter(|seq| is_own(seq) && !self.is_deleted(room, *seq)).take(limits::LINKED_VERSIONS_MAX),
                );
            }
        }
        for &seq in &messages {
            self.deleted.numbers.add(room, seq);
            self.threads.thread_only.remove(room, seq);
            self.pins.remove(&room.at(seq));
            deletion.messages.push((seq, None));
        }
        let reminded = self.reminders.creators.range(messages_of(room)).map(|(it, _)| it.seq);
        for seq in reminded.filter(|seq| messages.contains(seq)).chain([seq]).collect::<Vec<_>>() {
            self.reminders.cancel(room, seq);
        }
        deletion
    }

    /// Hides a message and its tracked versions below feature level 8.
    pub(in crate::chat) fn delete_within_quota(
        &mut self,
        env: &Env,
        room: RoomId,
        seq: Seq,
        owner: Owner,
    ) -> Result<Deletion, ErrorCode> {
        let mut versions = self.versions.linked(room, seq);
        versions.retain(|seq| !self.is_deleted(room, *seq));
        let table = self.deleted.table();
        if table.len() + versions.len() > limits::DELETED_MAX
            || (env.is_hardened() && !has_share(table.count(owner), table.len(), limits::DELETED_MAX))
        {
            return Err(ErrorCode::DeletionsFull);
        }
        let mut deletion = Deletion::default();
        for seq in versions {
            let slot = self.versions.table().get(&room.at(seq)).map(|version| version.key);
            self.deleted.insert(room.at(seq), env.entry(owner, slot));
            self.reminders.cancel(room, seq);
            self.pins.remove(&room.at(seq));
            deletion.messages.push((seq, slot));
        }
        Ok(deletion)
    }
}
