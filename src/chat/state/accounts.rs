//! Applies changes to accounts, keys, invitations, bans and settings.

use super::super::accounts::{Account, FormerKey, Invitation, Principal, holder_of};
use super::super::authorization::{AUDIT_ROOM, Permission, authorize};
use super::super::bans::Ban;
use super::super::command::{AccountCommand, Actor, Change, KeyId, NewKey, PasswordHash};
use super::super::sessions::Session;
use super::super::shares::{Owner, has_share};
use super::super::versions::Tenure;
use super::{EventLocations, Reply, State};
use crate::config::Capacity;
use crate::model::{AccountRole, AuthMode, ErrorCode, Name};
use crate::types::{AccountId, LogIndex, RoomId, SessionId};

impl State {
    pub(super) fn account_command(
        &mut self,
        index: LogIndex,
        command: &AccountCommand<'_>,
        events: &mut EventLocations,
    ) -> Reply {
        if let Some(result) = self.accounts.outcome_of(command.ticket) {
            return Reply::Account { ticket: command.ticket, result };
        }
        let (former, reset) = (self.administrator_removed_by(&command.change), self.account_reset_by(command));
        let changed =
            self.authorize_account_command(command).and_then(|()| self.apply_account_change(index, command, events));
        if changed == Ok(true) && (self.is_hardened() || command.is_audited()) {
            self.append_audit_entry(index, events);
            self.end_invitations(former);
            reset.into_iter().for_each(|account| self.post_notice(account, events));
        }
        events.sort();
        let result = changed.map(|_| ());
        self.accounts.record_result(command.ticket, result, self.clock.age_ms);
        Reply::Account { ticket: command.ticket, result }
    }

    pub(super) fn principal_of_actor(&self, actor: Actor) -> Principal<'_> {
        match actor {
            Actor::Anonymous | Actor::Network(_) | Actor::Invited => Principal::Guest,
            Actor::Key(key) => self.accounts.principal(&key, self.clock.time_ms),
            Actor::Operator => Principal::Operator,
        }
    }

    /// Checks that the requester may make the change.
    fn authorize_account_command(&self, command: &AccountCommand<'_>) -> Result<(), ErrorCode> {
        let principal = self.principal_of_actor(command.by);
        let admin_check = authorize(self.auth, principal, Permission::Administer);
        let own = |account: AccountId| match principal {
            Principal::Account(own, _) if own.id == account => {
                authorize(self.auth, principal, Permission::ManageOwnAccount)
            }
            _ => admin_check,
        };
        // Checks that the password has not changed since the server verified it.
        let check_generation = |account: AccountId, generation: u32| match self
            .accounts
            .get(account)
            .filter(|account| account.generation == generation)
        {
            Some(account) if account.is_suspended => Err(ErrorCode::Suspended),
            Some(_) => Ok(()),
            None => Err(ErrorCode::WrongPassword),
        };
        // A delayed request that was verified against the old password must not undo a password reset. From feature
        // level 6 on, this also applies to administrators who change their own password.
        let needs_password_check = |account| {
            admin_check.is_err()
                || (self.is_hardened() && matches!(principal, Principal::Account(own, _) if own.id == account))
        };
        match &command.change {
            Change::Register { rank, key, invitation, .. } => {
                if admin_check.is_ok() {
                    return Ok(());
                }
                let is_invited =
                    invitation.is_some_and(|code| self.accounts.is_valid_invitation(&code, self.clock.time_ms));
                if *rank != AccountRole::Member || key.is_none() {
                    admin_check
                } else if self.auth == AuthMode::Open || is_invited {
                    Ok(())
                } else {
                    Err(ErrorCode::BadInvitation)
                }
            }
            Change::AddKey { account, generation, .. } if command.by == Actor::Anonymous => {
                check_generation(*account, *generation)
            }
            Change::Password { account, generation, .. } if own(*account).is_ok() && needs_password_check(*account) => {
                check_generation(*account, *generation)
            }
            Change::ResetPassword { account, generation, .. }
                if admin_check.is_ok() && needs_password_check(*account) =>
            {
                check_generation(*account, *generation)
            }
            // Any key may remove itself, whatever its scope.
            _ if command.removes_own_key() => Ok(()),
            Change::LogOut { .. } => Err(ErrorCode::LoginNeeded),
            Change::AddKey { account, .. }
            | Change::AddBot { account, .. }
            | Change::RemoveKeys { account, .. }
            | Change::Password { account, .. } => own(*account),
            Change::Rank { .. }
            | Change::ResetPassword { .. }
            | Change::PasswordAndRevoke { .. }
            | Change::RevokeKeys { .. }
            | Change::Suspend { .. }
            | Change::Delete { .. }
            | Change::Invite { .. }
            | Change::Uninvite { .. }
            | Change::Ban { .. }
            | Change::Unban { .. }
            | Change::ResetTime { .. }
            | Change::Configure(_) => admin_check,
            Change::Destination(_) => authorize(self.auth, principal, Permission::ManageOwnAccount),
            Change::Room(room, action) => self.authorize_room_action(command.by, *room, *action),
        }
    }

    /// Applies an authorized change. Returns whether there is anything to audit.
    fn apply_account_change(
        &mut self,
        index: LogIndex,
        command: &AccountCommand<'_>,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let now_ms = self.clock.time_ms;
        match &command.change {
            Change::Register { name, password, rank, key, invitation } => {
                let account = Account {
                    id: AccountId(self.id_at(index)),
                    name: Name::new(&name.shown, &name.folded),
                    rank: *rank,
                    is_suspended: false,
                    password: password.clone(),
                    generation: 0,
                    since_ms: now_ms,
                };
                self.register(account, command.by, key.as_ref(), invitation.as_ref(), events)
            }
            Change::AddKey { account, key, .. } => self.add_key(*account, key, command.by, events),
            Change::AddBot { account, key, name } => self.add_bot(*account, (key, name), command.by, events),
            Change::RemoveKeys { account, keys } | Change::RevokeKeys { account, keys } => {
                self.remove_keys(*account, keys, FormerKey::RevokedLogin, events)
            }
            Change::LogOut { account } => match command.by {
                Actor::Key(own) => self.remove_keys(*account, &[own], FormerKey::LoggedOut, events),
                _ => Err(ErrorCode::LoginNeeded),
            },
            Change::Password { account, hash, .. } | Change::ResetPassword { account, hash, .. } => {
                self.set_password(*account, hash)
            }
            Change::PasswordAndRevoke { account, hash } => {
                self.set_password(*account, hash)?;
                self.revoke_all(*account, events).map(|()| true)
            }
            Change::Rank { account, rank } => {
                let account = self.accounts.get_mut(*account).ok_or(ErrorCode::NoSuchAccount)?;
                Ok(std::mem::replace(&mut account.rank, *rank) != *rank)
            }
            Change::Suspend { account, is_suspended } => {
                let account = self.accounts.get_mut(*account).ok_or(ErrorCode::NoSuchAccount)?;
                let before = std::mem::replace(&mut account.is_suspended, *is_suspended);
                let name = account.name.folded.clone();
                if *is_suspended {
                    self.close_sessions(|session| session.name.folded == name, events);
                }
                Ok(before != *is_suspended)
            }
            Change::Delete { account } => {
                let Some(account) = self.accounts.get(*account) else { return Ok(false) };
                let (id, name) = (account.id, account.name.clone());
                self.close_sessions(|session| session.name.folded == name.folded, events);
                let keys: Vec<KeyId> = self.accounts.keys_of(id).map(|(key, _)| *key).collect();
                self.retire_keys(id, &keys, FormerKey::RevokedLogin);
                self.read_markers.forget_account(id);
                self.full_names.remove(&id);
                self.leave_private_rooms(id, events);
                self.accounts.remove(id);
                self.notification_settings.forget_account(id);
                self.destinations.retain(id, |_| false);
                if self.is_hardened() {
                    let tenure = Tenure { author: holder_of(id), since: self.clock.lamport, is_reused: true };
                    self.versions.set_tenure(&name, Owner::Account(id), tenure);
                }
                Ok(true)
            }
            Change::Invite { code, uses, expires_ms } => {
                let invitation = Invitation { uses: (*uses).max(1), expires_ms: *expires_ms };
                self.invite(command.by, *code, invitation)
            }
            Change::Uninvite { code } => Ok(self.accounts.uninvite(code)),
            Change::Ban { network, expires_ms } => {
                let capacity = self.capacity(Capacity::Bans);
                self.bans.add(*network, Ban { since_ms: now_ms, expires_ms: *expires_ms }, capacity)
            }
            Change::Unban { network } => Ok(self.bans.remove(network)),
            Change::ResetTime { to_ms } => self.reset_time(*to_ms),
            Change::Configure(setting) => Ok(self.configure(*setting)),
            Change::Destination(change) => match command.by {
                Actor::Key(key) => self.change_destination(key, change),
                _ => Err(ErrorCode::LoginNeeded),
            },
            Change::Room(room, action) => self.apply_room_action(command.by, *room, *action),
        }
    }

    pub(super) fn set_password(&mut self, account: AccountId, hash: &Option<PasswordHash>) -> Result<bool, ErrorCode> {
        let account = self.accounts.get_mut(account).ok_or(ErrorCode::NoSuchAccount)?;
        // Every hash has its own salt, so an identical hash means that this is a retry.
        let is_new = account.password != *hash;
        account.password = hash.clone();
        account.generation = account.generation.wrapping_add(u32::from(is_new));
        Ok(is_new)
    }

    fn register(
        &mut self,
        account: Account,
        actor: Actor,
        key: Option<&NewKey>,
        invitation: Option<&KeyId>,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let (id, name, now_ms) = (account.id, account.name.clone(), self.clock.time_ms);
        if let Some(existing) = self.accounts.named(&name.folded) {
            let is_same = match key {
                Some(key) => self.accounts.key(&key.id).is_some_and(|key| key.account == existing.id),
                // A genuine retry does not reach this point, because the server verifies the password and responds
                // without submitting a command.
                None if self.is_hardened() => false,
                // Below feature level 6, adding an existing account promotes it to the requested role.
                None if existing.rank < account.rank => {
                    let id = existing.id;
                    self.accounts.get_mut(id).ok_or(ErrorCode::NoSuchAccount)?.rank = account.rank;
                    return Ok(true);
                }
                None => true,
            };
            return if is_same { Ok(false) } else { Err(ErrorCode::NameOwned) };
        }
        if key.is_some_and(|key| self.accounts.key(&key.id).is_some()) {
            return Err(ErrorCode::HasAccount);
        }
        if key.is_some_and(|key| self.accounts.is_revoked(&key.id)) {
            return Err(ErrorCode::KeyRevoked);
        }
        // If a guest holds the name, only that guest or an administrator may register it.
        let is_free = key.is_some_and(|key| self.names.is_free_for(&name.folded, key.id));
        if !is_free {
            if actor.is_anonymous() {
                return Err(ErrorCode::NameTaken);
            }
            self.close_sessions(|session| session.name.folded == name.folded, events);
        }
        let capacity = self.capacity(Capacity::Accounts);
        if self.accounts.count() >= capacity {
            return Err(ErrorCode::AccountsFull);
        }
        let invitation = invitation.filter(|code| self.accounts.is_valid_invitation(code, now_ms));
        if let (Actor::Network(origin), None, true) = (actor, invitation, self.is_hardened()) {
            let owner = Owner::Network(origin);
            if !has_share(self.accounts.owners.count(owner), self.accounts.count(), capacity) {
                return Err(ErrorCode::AccountsFull);
            }
            self.accounts.owners.charge(id, owner);
        }
        self.accounts.add(account)?;
        if let Some(key) = key {
            self.accounts.add_key(id, key, now_ms)?;
            self.restrict_key(key.id, None);
        }
        if let Some(code) = invitation {
            self.accounts.use_invitation(code);
        }
        self.names.transfer(&name.folded, holder_of(id));
        Ok(true)
    }

    /// Closes the matching sessions, which must all have the same name. Their clients may open new ones. This scans all
    /// sessions, which is acceptable because few commands need it.
    pub(super) fn close_sessions(&mut self, is_match: impl Fn(&Session) -> bool, events: &mut EventLocations) {
        let matching: Vec<SessionId> =
            self.sessions.all().filter(|session| is_match(session)).map(|session| session.id).collect();
        for id in matching {
            self.leave_all_rooms(id, events);
            self.release_name(id);
            self.remove_session(id);
        }
    }

    pub(crate) fn audit_room(&self) -> Option<RoomId> {
        self.accounts.audit_room
    }

    /// Appends a message to the audit log room, creating the room on first use.
    pub(super) fn append_audit_entry(&mut self, index: LogIndex, events: &mut EventLocations) {
        let id = *self.accounts.audit_room.get_or_insert(RoomId(self.restores.id_at(index)));
        if self.rooms.get(id).is_none() {
            self.rooms.add(id, &Name::from(AUDIT_ROOM));
        }
        if let Some(room) = self.rooms.get_mut(id) {
            events.push(room.next_event(true));
            self.messages += 1;
        }
    }
}
