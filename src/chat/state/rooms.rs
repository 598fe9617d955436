//! Creates, changes and deletes rooms, with what that means for tokens, sessions and the tables about their messages.

use std::collections::BTreeSet;

use super::State;
use crate::chat::accounts::Principal;
use crate::chat::actor::Actor;
use crate::chat::applied::EventLocations;
use crate::chat::env::Owner;
use crate::chat::homes::RoomAction;
use crate::chat::operation::OperationContext;
use crate::chat::rooms::groups::Group;
use crate::chat::rooms::room::room_outcome;
use crate::model::{ErrorCode, Name, Outcome, Privacy, RoomChange, RoomRole};
use crate::types::{AccountId, FeatureLevel, RoomId};

impl State {
    /// Creates a public room. If the caller has an account, it becomes the owner.
    pub(super) fn create(
        &mut self,
        cx: &mut OperationContext<'_>,
        name: &Name,
        or_find: bool,
    ) -> Result<Outcome, ErrorCode> {
        let owner = self.access().account_of(cx.session).ok();
        if or_find {
            if let Some(outcome) = self.access().find_for_sender(cx.session, name)? {
                return Ok(outcome);
            }
        } else {
            // Private rooms with this name are considered only if the caller is a member. Other users must not learn that
            // they exist.
            match (self.rooms.resolve(self.access().principal_of(cx.session)?, &name.folded), owner) {
                (Ok(Some(_)), _) => return Err(ErrorCode::RoomExists),
                (Ok(None), _) => {}
                // Only an explicit create may reuse a blocked name.
                (Err(_), Some(account)) => {
                    if let Some(successor) = self.rooms.successor(account, &name.folded)? {
                        let outcome = self.access().find_readable(cx.session, successor)?;
                        self.rooms.claim_name(account, successor);
                        self.pin_tokens(successor);
                        return Ok(outcome);
                    }
                }
                (Err(code), None) => return Err(code),
            }
        }
        let mut group = Group::default();
        if let Some(owner) = owner {
            group.set_role(owner, Some(RoomRole::Owner))?;
        }
        self.create_room(cx, &Name::new(&name.shown, &name.folded), group)
    }

    pub(super) fn create_private_room(
        &mut self,
        cx: &mut OperationContext<'_>,
        name: Option<&Name>,
        members: &[Name],
    ) -> Result<Outcome, ErrorCode> {
        let own = self.access().account_of(cx.session)?;
        let room = RoomId(self.env.new_id());
        let (room_name, group) = self.rooms.plan_private_room(&self.env, &self.accounts, own, room, name, members)?;
        if name.is_none()
            && let Some(existing) = self.rooms.reopen_direct(&self.env, &room_name, &group)
        {
            let (room, outcome) = (existing.id, room_outcome(existing, false));
            self.alerts.review_readers(access!(self), Some(room));
            return Ok(outcome);
        }
        let members: Vec<_> = group.roles().map(|(account, _)| account).collect();
        let outcome = self.create_room(cx, &room_name, group)?;
        self.unread.notify_invited(access!(self), cx.session, room, &members);
        Ok(outcome)
    }

    /// Creates a room with the id of the current entry, subject to the room quota of the session's user.
    fn create_room(&mut self, cx: &mut OperationContext<'_>, name: &Name, group: Group) -> Result<Outcome, ErrorCode> {
        let creator = self.access().author_in(cx.session).map(|(it, author)| (it.origin, author.owner))?;
        let id = RoomId(self.env.new_id());
        self.rooms.create(&self.env, creator, id, name, group)?;
        self.pin_tokens(id);
        self.rooms.announce(id, cx.events);
        self.rooms.get(id).map(|room| room_outcome(room, true)).ok_or(ErrorCode::NoSuchRoom)
    }

    /// Sets or removes a user's role. The caller has been authorized to moderate the room or to give up their own role.
    pub(super) fn set_role(
        &mut self,
        cx: &mut OperationContext<'_>,
        room: RoomId,
        user: &Name,
        role: Option<RoomRole>,
    ) -> Result<Outcome, ErrorCode> {
        let own = self.access().account_of(cx.session)?;
        let user = self.accounts.named(&user.folded).ok_or_else(|| self.accounts.why_missing(&self.env, user))?.id;
        let (target_role, role) = self.rooms.check_role_change(
            &self.env,
            &self.accounts,
            (own, self.access().principal_of(cx.session)?),
            room,
            user,
            role,
        )?;
        let was_reader = !self.rooms.excludes(room, user);
        if !self.rooms.set_role(room, user, role)? {
            return Ok(Outcome::Done);
        }
        let is_invitation = target_role <= Some(RoomRole::Banned) && role > Some(RoomRole::Banned);
        if is_invitation {
            self.rooms
                .contest_public_name(&self.env, own, user, room, |public| self.messages.has_posted_in(user, public));
            self.rooms.contest_vacant_name(room, Some(user));
        }
        if was_reader && self.rooms.excludes(room, user) {
            self.destinations.lose_reader(&self.env, user, Some(room));
        }
        self.after_role_change(room, user);
        self.alerts.review_readers(access!(self), Some(room));
        // An integration cannot confirm an invitation, and has no inbox.
        let is_integration = self.accounts.is_integration(user);
        if is_integration {
            self.rooms.confirm_integration(user, room);
            if role != Some(RoomRole::Muted) && !self.rooms.excludes(room, user) {
                self.accounts.clear_room_rejections(user);
            }
        }
        self.pin_tokens(room);
        self.rooms.announce(room, cx.events);
        if is_invitation && is_integration && !was_reader {
            transfer!(self).check_invited(user, room);
        } else if is_invitation && !is_integration {
            self.unread.notify_invited(access!(self), cx.session, room, &[user]);
        }
        Ok(Outcome::Done)
    }

    /// Restores a room's invariants after a role change. If `user` may no longer read the room, their sessions are
    /// removed from it. A private room is deleted if it has no members left, and gets a new owner if it has lost its
    /// owner.
    fn after_role_change(&mut self, id: RoomId, user: AccountId) {
        self.unread.reclassify_marker(access!(self), user, id);
        if self.rooms.excludes(id, user) {
            self.sessions.evict(&mut self.rooms, id, |key| {
                match self.accounts.principal(key, self.env.clock.time_ms) {
                    Principal::Account(account, _) => account.id == user,
                    // An expired token no longer authenticates as the account, but its sessions must be removed too.
                    _ => self.env.is_hardened() && self.accounts.key(key).is_some_and(|key| key.account == user),
                }
            });
        }
        if !self.rooms.appoint_owner(&self.env, &self.accounts, id) {
            self.remove_room(id);
        }
    }

    /// Removes a deleted account from its private rooms, and deletes those in which it was the only member.
    pub(super) fn leave_private_rooms(&mut self, user: AccountId, events: &mut EventLocations) {
        let rooms: Vec<RoomId> = self.rooms.private_rooms_of(user).map(|room| room.id).collect();
        // Closing the account's sessions has already added a leave event to these rooms.
        let announced: BTreeSet<RoomId> = events.iter().map(|(room, ..)| *room).collect();
        for room in rooms {
            // Cannot fail: removing a member never exceeds the limit.
            let _ = self.rooms.set_role(room, user, None);
            self.destinations.lose_reader(&self.env, user, Some(room));
            self.after_role_change(room, user);
            if !announced.contains(&room) {
                self.rooms.announce(room, events);
            }
        }
        self.rooms.forget_account(user);
    }

    pub(super) fn change_room(
        &mut self,
        cx: &mut OperationContext<'_>,
        room: RoomId,
        change: &RoomChange,
    ) -> Result<Outcome, ErrorCode> {
        let own = self.access().account_of(cx.session)?;
        if !self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?.is_changeable() {
            return Err(ErrorCode::NotPermitted);
        }
        match change {
            RoomChange::Name(name) => {
                self.rooms.change_name(&self.env, own, room, name)?;
                if self.env.has_paging() {
                    self.rooms.forward_former_name(room, self.alerts.is_in_use(room));
                }
                self.pin_tokens(room);
            }
            RoomChange::Archived(is_archived) => {
                self.rooms.archive(room, *is_archived);
                if *is_archived {
                    // Users cannot take or resolve messages in an archived room, so its reminders and alerts
                    // would never end.
                    self.messages.cancel_reminders_in(room);
                    self.alerts.archive_room(room);
                    self.destinations.close_room(page_inputs!(self), room);
                }
            }
            RoomChange::Deleted => {
                self.delete_room(Owner::Account(own), room);
                return Ok(Outcome::Done);
            }
        }
        self.rooms.announce(room, cx.events);
        Ok(Outcome::Done)
    }

    /// Applies an authorized action. Returns whether it belongs in the audit log, whose entry does not name a private room.
    pub(super) fn apply_room_action(&mut self, by: Actor, id: RoomId, action: RoomAction) -> Result<bool, ErrorCode> {
        let room = self.rooms.get(id).ok_or(ErrorCode::NoSuchRoom)?;
        let is_public = room.privacy() == Privacy::Everybody;
        match action {
            RoomAction::Move(to) if self.homes.home(id) == Some(to) => return Ok(false),
            RoomAction::Move(to) => self.homes.set_home(room, Some(to)),
            RoomAction::Delete => match self.accounts.principal_of_actor(&self.env, by) {
                Principal::Account(account, _) => self.delete_room(Owner::Account(account.id), id),
                _ => self.delete_room(Owner::Unknown, id),
            },
        }
        Ok(is_public || self.env.level >= FeatureLevel::ROOM_AUDIT)
    }

    fn delete_room(&mut self, by: Owner, id: RoomId) {
        self.rooms.vacate_name(&self.env, by, id);
        self.sessions.evict(&mut self.rooms, id, |_| true);
        self.remove_room(id);
    }

    fn remove_room(&mut self, id: RoomId) {
        if let Some(room) = self.rooms.remove(id) {
            self.homes.set_home(&room, None);
            self.messages.forget_room(id);
            self.files.forget_room(id);
            self.alerts.forget_room(id);
            self.unread.forget_room(id);
            self.destinations.close_room(page_inputs!(self), id);
        }
    }

    /// Records that an account has used a room, and pins the tokens that have waited for that.
    pub(super) fn confirm_room(&mut self, account: AccountId, room: RoomId) {
        if self.rooms.confirm(account, room) && self.env.level >= FeatureLevel::GUARDED_ROOMS {
            self.pin_tokens(room);
        }
    }

    /// Pins tokens to `room` if their scope contains its name and is not pinned yet. Called after a room is created, is
    /// renamed, gains a member or is confirmed.
    pub(super) fn pin_tokens(&mut self, room: RoomId) {
        let Some(name) = self.rooms.get(room).map(|room| room.name.folded.clone()) else { return };
        for id in self.accounts.tokens_waiting_for(&name) {
            let account = self.accounts.key(&id).map(|key| key.account);
            // Otherwise any user could capture the token's posts by inviting its account to a room with this name.
            let is_imposed = self.env.level >= FeatureLevel::GUARDED_ROOMS
                && account.is_some_and(|account| self.rooms.is_unconfirmed(account, room));
            if !is_imposed && self.rooms.find(account, &name).is_some_and(|found| found.id == room) {
                self.accounts.pin_token(id, &name, room);
            }
        }
    }
}
