//! Applies changes to accounts and keys, with what they mean for sessions, rooms and destinations.

use super::State;
use super::messages::take_by_link;
use crate::chat::accounts::credentials::NewKey;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::accounts::keys::is_login;
use crate::chat::accounts::{Account, FormerKey, Invitation};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::applied::{EventLocations, Reply};
use crate::chat::command::{AccountCommand, Change};
use crate::chat::ownership::dependents::{Cause, Dependents};
use crate::chat::rooms::own_rooms::AUDIT_ROOM;
use crate::chat::sessions::Session;
use crate::chat::state::account_commands::{
    access_ended_by, account_notified_by, administrator_removed_by, authorize_account_command,
};
use crate::chat::state::passwords::{check_passwords, emergency_login};
use crate::chat::state::sponsors::{record_sponsor, sponsor_of};
use crate::config::Capacity;
use crate::model::{AccountRole, ErrorCode, Name};
use crate::types::{AccountId, FeatureLevel, RoomId};

impl State {
    pub(super) fn account_command(&mut self, command: &AccountCommand<'_>, events: &mut EventLocations) -> Reply {
        if let Some(result) = self.accounts.outcome_of(command.ticket) {
            return Reply::Account { ticket: command.ticket, result };
        }
        let former = administrator_removed_by(access!(self), &command.change);
        let sponsor = sponsor_of(access!(self), command);
        let notified = account_notified_by(access!(self), &self.destinations, command);
        let changed = authorize_account_command(access!(self), command)
            .and_then(|()| check_passwords(access!(self), command))
            .and_then(|()| self.change_with_dependents(command, events));
        if changed == Ok(true) && (self.env.is_hardened() || command.is_audited()) {
            self.append_audit_entry(events);
            record_sponsor(&mut self.accounts, &self.env, command, sponsor);
            if let Some(announcement) = emergency_login(&self.accounts, command) {
                self.alerts.audit(access!(self), announcement);
            }
            self.accounts.end_invitations(&self.env, former);
            self.accounts.end_single_use_links(&self.env, former);
            self.accounts.expose_team_tokens();
            self.accounts.forget_working_tokens(&self.env);
            if let Some(account) = notified
                && let Some(room) = self
                    .rooms
                    .notices_of(&self.accounts, account)
                    .or_else(|| self.rooms.create_notices(&self.env, &self.accounts, account))
                && let Some(location) = self.rooms.append_message(room, events)
            {
                self.unread.notify_account(&self.env, account, location);
            }
        }
        if let Change::Suspend { .. }
        | Change::Delete { .. }
        | Change::Rank { .. }
        | Change::Ownership(_)
        | Change::Identity(_) = command.change
        {
            self.alerts.review_readers(access!(self), None);
        }
        events.sort();
        let result = changed.map(|_| ());
        self.accounts.record_result(command.ticket, result, self.env.clock.age_ms);
        Reply::Account { ticket: command.ticket, result }
    }

    /// Applies an authorized change, and then what it means for the dependents of the account.
    fn change_with_dependents(
        &mut self,
        command: &AccountCommand<'_>,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let ended = access_ended_by(access!(self), command).filter(|_| self.env.has_ownership());
        let Some((account, cause)) = ended.and_then(|(id, cause)| Some((self.accounts.get(id)?, cause))) else {
            return self.apply_account_change(command, events);
        };
        let is_voluntary = self.accounts.principal_of_actor(&self.env, command.by).account_id() == Some(account.id);
        let dependents =
            Dependents::of((access!(self), &self.messages, &self.alerts, &self.destinations), account, cause);
        dependents.ended_keys().for_each(|key| self.accounts.note_disabled(&self.env, key, is_voluntary));
        let is_changed = self.apply_account_change(command, events)?;
        // Those that remain belong to the team.
        for key in dependents.ended_keys().chain(dependents.expired_keys.iter().copied()) {
            if let Some(integration) = self.accounts.key(&key).map(|key| key.account) {
                self.remove_keys(integration, &[key], FormerKey::RevokedLogin, events)?;
            }
        }
        let change = if let Change::Ownership(change) = &command.change { Some(change) } else { None };
        transfer!(self).hand_over(&dependents, change, is_voluntary);
        if is_changed && matches!(command.change, Change::Identity(IdentityChange::Sync { .. })) {
            transfer!(self).report_sync(&dependents);
        }
        Ok(is_changed)
    }

    /// Applies an authorized change. Returns whether there is anything to audit.
    pub(super) fn apply_account_change(
        &mut self,
        command: &AccountCommand<'_>,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let now_ms = self.env.clock.time_ms;
        match &command.change {
            Change::Register { name, password, rank, key, invitation } => {
                let account = Account {
                    id: AccountId(self.env.new_id()),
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
            Change::AddBot { account, key, name } => {
                let Some(name) = self.accounts.name_new_bot(&self.env, *account, key, name)? else { return Ok(false) };
                self.add_key(*account, key, command.by, events)?;
                // The key may have had sessions as a guest.
                self.close_sessions(|session| session.key == key.id, None);
                self.accounts.set_bot(&self.env, key.id, name);
                Ok(true)
            }
            Change::RemoveKeys { account, keys } | Change::RevokeKeys { account, keys } => {
                self.remove_keys(*account, keys, FormerKey::RevokedLogin, events)
            }
            Change::LogOut { account } => match command.by {
                Actor::Key(own) => self.remove_keys(*account, &[own], FormerKey::LoggedOut, events),
                _ => Err(ErrorCode::LoginNeeded),
            },
            Change::Password { account, hash, .. } | Change::ResetPassword { account, hash, .. } => {
                self.accounts.set_password(*account, hash)
            }
            Change::PasswordAndRevoke { account, hash } => {
                self.accounts.set_password(*account, hash)?;
                self.messages.cancel_reminders_of(*account);
                self.revoke_keys(*account, None, events).map(|()| true)
            }
            Change::Rank { account, rank } => {
                let is_changed = self.accounts.set_rank(*account, *rank)?;
                if let Some(details) =
                    self.accounts.link_details_mut(*account).filter(|_| is_changed && self.env.guards_sign_on())
                {
                    details.has_own_role = *rank == AccountRole::Administrator;
                }
                Ok(is_changed)
            }
            Change::Suspend { account, is_suspended } => {
                let is_changed = self.accounts.set_suspended(*account, *is_suspended)?;
                if *is_suspended && let Some(name) = self.accounts.get(*account).map(|it| it.name.folded.clone()) {
                    self.close_sessions(|session| session.name.folded == name, Some(events));
                    self.destinations.lose_reader(&self.env, *account, None);
                } else if is_changed
                    && self.env.has_ownership()
                    && let Some(account) = self.accounts.get(*account)
                {
                    let parts = (access!(self), &self.messages, &self.alerts, &self.destinations);
                    let dependents = Dependents::of(parts, account, Cause::None);
                    transfer!(self).announce_restored_bots(&dependents);
                }
                Ok(is_changed)
            }
            Change::Delete { account } => Ok(self.delete_account(*account, events)),
            Change::Invite { code, uses, expires_ms } => {
                let invitation = Invitation { uses: (*uses).max(1), expires_ms: *expires_ms };
                self.accounts.issue_invitation(&self.env, command.by, *code, invitation)
            }
            Change::Uninvite { code } => Ok(self.accounts.uninvite(code)),
            Change::Ban { network, expires_ms } => self.accounts.ban(&self.env, *network, *expires_ms),
            Change::Unban { network } => Ok(self.accounts.unban(network)),
            Change::ResetTime { to_ms } => self.reset_time(*to_ms),
            Change::Configure(setting) => Ok(self.configure(*setting)),
            Change::Destination(change) => match command.by {
                Actor::Key(key) => self.destinations.change(page_inputs!(self), key, change),
                _ => Err(ErrorCode::LoginNeeded),
            },
            // The room's event is its record.
            Change::TakeAlert(take) => take_by_link(self, &command.author, take, events).map(|()| false),
            Change::Ownership(change) => self.change_ownership(command, change, events),
            Change::Identity(change) => self.change_identity(command, change, events),
            Change::Room(room, action) => self.apply_room_action(command.by, *room, *action),
        }
    }

    /// Appends a message to the audit log room, creating the room on first use.
    pub(super) fn append_audit_entry(&mut self, events: &mut EventLocations) {
        let id = self.accounts.audit_room_or(RoomId(self.env.new_id()));
        self.rooms.add_cluster_room(id, AUDIT_ROOM);
        self.rooms.append_message(id, events);
    }

    fn register(
        &mut self,
        account: Account,
        actor: Actor,
        key: Option<&NewKey>,
        invitation: Option<&KeyId>,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let (id, name) = (account.id, account.name.clone());
        if let Some(is_changed) = self.accounts.register_again(&self.env, &account, key)? {
            return Ok(is_changed);
        }
        // If a guest holds the name, only that guest or an administrator may register it.
        let is_free = key.is_some_and(|key| self.sessions.names().is_free_for(&name.folded, key.id));
        if !is_free {
            if actor.is_anonymous() {
                return Err(ErrorCode::NameTaken);
            }
            self.close_sessions(|session| session.name.folded == name.folded, Some(events));
        }
        self.accounts.create(&self.env, account, actor, key, invitation)?;
        if let Some(key) = key {
            self.restrict_key(key.id, None);
        }
        self.sessions.transfer_name(&name.folded, id);
        Ok(true)
    }

    /// Removes an account from every table. Returns false if it does not exist.
    fn delete_account(&mut self, id: AccountId, events: &mut EventLocations) -> bool {
        let Some(name) = self.accounts.get(id).map(|account| account.name.clone()) else { return false };
        self.close_sessions(|session| session.name.folded == name.folded, Some(events));
        let keys: Vec<KeyId> = self.accounts.keys_of(id).map(|(key, _)| *key).collect();
        self.retire_keys(id, &keys, FormerKey::RevokedLogin);
        self.unread.forget_account(id);
        self.messages.forget_account(id);
        self.leave_private_rooms(id, events);
        self.accounts.remember_link(&self.env, id);
        self.accounts.remove(id);
        self.destinations.retain(page_inputs!(self), id, |_| false);
        self.messages.free_name(&self.env, id, &name);
        true
    }

    /// Adds a key to an account. Returns whether the change should be written to the audit log.
    pub(super) fn add_key(
        &mut self,
        account: AccountId,
        key: &NewKey,
        actor: Actor,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        self.accounts.get(account).ok_or(ErrorCode::NoSuchAccount)?;
        let mut key = key.clone();
        let issuer = if let Actor::Key(issuer) = actor { Some(issuer) } else { None };
        if self.env.is_hardened() {
            if let Some(is_audited) = self.accounts.check_new_key(&self.env, account, &mut key, issuer)? {
                return Ok(is_audited);
            }
            for name in &key.reach.rooms {
                self.rooms.resolve_for_account(Some(account), name)?;
            }
        }
        if self.env.level >= FeatureLevel::AGING && is_login(issuer, key.expires_ms, &key.reach) {
            if let Some(unused) =
                self.accounts.login_to_replace(account, |login| self.destinations.has_subscription(account, login))
            {
                self.remove_keys(account, &[unused], FormerKey::LoggedOut, events)?;
            }
        } else if self.accounts.key(&key.id).is_none()
            && self.accounts.limited_keys(&self.env, account).count() >= self.env.capacity(Capacity::TokensPerAccount)
            && let Some(expired) = self.accounts.key_to_evict(account, self.env.clock.time_ms)?
        {
            self.remove_keys(account, &[expired], FormerKey::RevokedLogin, events)?;
        }
        let is_changed = self.accounts.add_key(account, &key, self.env.clock.time_ms)?;
        self.restrict_key(key.id, issuer);
        Ok(is_changed)
    }

    /// Records a key as a token, unless it is an unrestricted login key. Also pins the room names in its scope to the
    /// matching rooms, if they exist.
    pub(super) fn restrict_key(&mut self, id: KeyId, issuer: Option<KeyId>) {
        let Some(key) = self.accounts.add_grant(&self.env, id, issuer) else { return };
        for name in &key.reach.rooms {
            if let Some(room) = self.rooms.find(Some(key.account), name).map(|room| room.id) {
                self.accounts.pin_token(id, name, room);
                self.confirm_room(key.account, room);
            }
        }
    }

    /// Removes `keys` from an account, along with the tokens derived from them. Returns false if none of the keys
    /// belongs to the account.
    pub(super) fn remove_keys(
        &mut self,
        account: AccountId,
        keys: &[KeyId],
        login_kind: FormerKey,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let name = self.accounts.get(account).ok_or(ErrorCode::NoSuchAccount)?.name.folded.clone();
        let is_owned = |key: &KeyId| self.accounts.key(key).is_some_and(|key| key.account == account);
        let revoked = self.accounts.with_derived(account, keys.iter().copied().filter(is_owned).collect());
        self.close_sessions(|session| session.name.folded == name && revoked.contains(&session.key), Some(events));
        self.retire_keys(account, &revoked, login_kind);
        self.destinations.end_destinations(page_inputs!(self), account, &revoked, login_kind);
        revoked.iter().for_each(|key| self.accounts.remove_key(key));
        Ok(!revoked.is_empty())
    }

    /// Revokes all keys of an account, including logged-out keys, and removes its destinations. Spares one login and its own.
    pub(super) fn revoke_keys(
        &mut self,
        account: AccountId,
        spared: Option<KeyId>,
        events: &mut EventLocations,
    ) -> Result<(), ErrorCode> {
        self.accounts.revoke_logged_out(account);
        self.accounts.end_issued_by(&self.env, account, spared);
        self.accounts.end_pairing(account);
        self.accounts.block_unconfirmed_link(account);
        self.destinations
            .retain(page_inputs!(self), account, |destination| spared.is_some() && destination.key == spared);
        let keys = self.accounts.keys_of(account).map(|(key, _)| *key).filter(|key| Some(*key) != spared);
        self.remove_keys(account, &keys.collect::<Vec<_>>(), FormerKey::RevokedLogin, events).map(drop)
    }

    /// Records keys as removed, and closes their remaining sessions, which use a name other than the account's.
    fn retire_keys(&mut self, account: AccountId, keys: &[KeyId], login_kind: FormerKey) {
        if !self.env.is_hardened() {
            return;
        }
        self.accounts.add_former_keys(&self.env, account, keys, login_kind);
        self.close_sessions(|session| keys.contains(&session.key), None);
    }

    /// Closes the matching sessions, whose clients may open new ones. With `events`, all must have the same name. This scans
    /// all sessions, which is acceptable because few commands need it.
    pub(super) fn close_sessions(
        &mut self,
        is_match: impl Fn(&Session) -> bool,
        mut events: Option<&mut EventLocations>,
    ) {
        let matching = self.sessions.all().filter(|session| is_match(session)).map(|session| session.id);
        for id in matching.collect::<Vec<_>>() {
            self.sessions.record_end(&self.env, id);
            self.sessions.close(&mut self.rooms, id, events.as_deref_mut());
            self.files.remove_uploads_of(id);
        }
    }
}
