//! Applies changes to accounts, keys, invitations and bans.

use super::super::accounts::{Account, FormerKey, Invitation, Person, holder_of};
use super::super::bans::Ban;
use super::super::command::{AccountCommand, By, Change, KeyId, NewKey, PasswordHash};
use super::super::rights::{RECORD, Wish, may};
use super::super::sessions::Session;
use super::super::shares::{Owner, has_share};
use super::super::versions::Tenure;
use super::{Items, Reply, State};
use crate::limits;
use crate::talk::{Auth, Code, Name, Rank};
use crate::types::{AccountId, LogIndex, RoomId, SessionId};

impl State {
    pub(super) fn account_command(
        &mut self,
        index: LogIndex,
        command: &AccountCommand<'_>,
        items: &mut Items,
    ) -> Reply {
        if let Some(result) = self.accounts.outcome_of(command.ticket) {
            return Reply::Account { ticket: command.ticket, result };
        }
        let changed = self.permit(command).and_then(|()| self.change(index, command, items));
        if changed == Ok(true) && (self.is_hardened() || command.is_recorded()) {
            self.record(index, items);
        }
        items.sort();
        let result = changed.map(|_| ());
        self.accounts.note(command.ticket, result, self.clock.age_ms);
        Reply::Account { ticket: command.ticket, result }
    }

    /// Checks that the requester may make the change.
    fn permit(&self, command: &AccountCommand<'_>) -> Result<(), Code> {
        let person = match &command.by {
            By::Nobody | By::Network(_) => Person::Guest,
            By::Key(key) => self.accounts.person(key, self.clock.time_ms),
            By::Operator => Person::Operator,
        };
        let administers = may(self.auth, person, Wish::Administer);
        let own = |account: AccountId| match person {
            Person::Account(own, _) if own.id == account => may(self.auth, person, Wish::Own),
            _ => administers,
        };
        // Checks that the password that the server verified is still the current one.
        let proved = |account: AccountId, generation: u32| match self
            .accounts
            .get(account)
            .filter(|account| account.generation == generation)
        {
            Some(account) if account.is_suspended => Err(Code::Suspended),
            Some(_) => Ok(()),
            None => Err(Code::WrongPassword),
        };
        // A change that was checked against the old password must not undo a reset, not even for an administrator.
        let needs_proof = |account| {
            administers.is_err()
                || (self.is_hardened() && matches!(person, Person::Account(own, _) if own.id == account))
        };
        match &command.change {
            Change::Register { rank, key, invitation, .. } => {
                if administers.is_ok() {
                    return Ok(());
                }
                let is_invited = invitation.is_some_and(|code| self.accounts.invites(&code, self.clock.time_ms));
                if *rank != Rank::Member || key.is_none() {
                    administers
                } else if self.auth == Auth::Open || is_invited {
                    Ok(())
                } else {
                    Err(Code::BadInvitation)
                }
            }
            Change::AddKey { account, generation, .. } if command.by == By::Nobody => proved(*account, *generation),
            Change::Password { account, generation, .. } if own(*account).is_ok() && needs_proof(*account) => {
                proved(*account, *generation)
            }
            // Any key may remove itself, whatever its scope.
            _ if command.removes_own_key() => Ok(()),
            Change::LogOut { .. } => Err(Code::LoginNeeded),
            Change::AddKey { account, .. } | Change::RemoveKeys { account, .. } | Change::Password { account, .. } => {
                own(*account)
            }
            Change::Rank { .. }
            | Change::PasswordAndRevoke { .. }
            | Change::Suspend { .. }
            | Change::Delete { .. }
            | Change::Invite { .. }
            | Change::Uninvite { .. }
            | Change::Ban { .. }
            | Change::Unban { .. } => administers,
        }
    }

    /// Applies an authorized change. Returns whether it modified anything.
    fn change(&mut self, index: LogIndex, command: &AccountCommand<'_>, items: &mut Items) -> Result<bool, Code> {
        let now_ms = self.clock.time_ms;
        match &command.change {
            Change::Register { name, password, rank, key, invitation } => {
                let account = Account {
                    id: AccountId(index.0),
                    name: Name::new(&name.shown, &name.folded),
                    rank: *rank,
                    is_suspended: false,
                    password: password.clone(),
                    generation: 0,
                    since_ms: now_ms,
                };
                self.register(account, command.by, key.as_ref(), invitation.as_ref(), items)
            }
            Change::AddKey { account, key, .. } => self.add_key(*account, key, command.by, items),
            Change::RemoveKeys { account, keys } => self.remove_keys(*account, keys, FormerKey::RevokedLogin, items),
            Change::LogOut { account } => match command.by {
                By::Key(own) => self.remove_keys(*account, &[own], FormerKey::LoggedOut, items),
                _ => Err(Code::LoginNeeded),
            },
            Change::Password { account, hash, .. } => self.set_password(*account, hash),
            Change::PasswordAndRevoke { account, hash } => {
                self.set_password(*account, hash)?;
                self.revoke_all(*account, items).map(|()| true)
            }
            Change::Rank { account, rank } => {
                let account = self.accounts.get_mut(*account).ok_or(Code::NoSuchAccount)?;
                Ok(std::mem::replace(&mut account.rank, *rank) != *rank)
            }
            Change::Suspend { account, is_suspended } => {
                let account = self.accounts.get_mut(*account).ok_or(Code::NoSuchAccount)?;
                let before = std::mem::replace(&mut account.is_suspended, *is_suspended);
                let name = account.name.folded.clone();
                if *is_suspended {
                    self.end_sessions(|session| session.name.folded == name, items);
                }
                Ok(before != *is_suspended)
            }
            Change::Delete { account } => {
                let Some(account) = self.accounts.get(*account) else { return Ok(false) };
                let (id, name) = (account.id, account.name.clone());
                self.end_sessions(|session| session.name.folded == name.folded, items);
                let keys: Vec<KeyId> = self.accounts.keys_of(id).map(|(key, _)| *key).collect();
                self.retire_keys(id, &keys, FormerKey::RevokedLogin);
                self.leave_groups(id, items);
                self.accounts.remove(id);
                self.marks.forget_account(id);
                if self.is_hardened() {
                    let tenure = Tenure { author: holder_of(id), since: self.clock.lamport, is_reused: true };
                    self.versions.set_tenure(&name, Owner::Account(id), tenure);
                }
                Ok(true)
            }
            Change::Invite { code, uses, expires_ms } => {
                let invitation = Invitation { uses: (*uses).max(1), expires_ms: *expires_ms };
                self.accounts.invite(*code, invitation, now_ms)
            }
            Change::Uninvite { code } => Ok(self.accounts.uninvite(code)),
            Change::Ban { network, expires_ms } => {
                self.bans.add(*network, Ban { since_ms: now_ms, expires_ms: *expires_ms })
            }
            Change::Unban { network } => Ok(self.bans.remove(network)),
        }
    }

    fn set_password(&mut self, account: AccountId, hash: &Option<PasswordHash>) -> Result<bool, Code> {
        let account = self.accounts.get_mut(account).ok_or(Code::NoSuchAccount)?;
        // Every hash has its own salt, so an identical hash means that this is a retry.
        let is_new = account.password != *hash;
        account.password = hash.clone();
        account.generation = account.generation.wrapping_add(u32::from(is_new));
        Ok(is_new)
    }

    fn register(
        &mut self,
        account: Account,
        by: By,
        key: Option<&NewKey>,
        invitation: Option<&KeyId>,
        items: &mut Items,
    ) -> Result<bool, Code> {
        let (id, name, now_ms) = (account.id, account.name.clone(), self.clock.time_ms);
        if let Some(there) = self.accounts.named(&name.folded) {
            let is_same = match key {
                Some(key) => self.accounts.key(&key.id).is_some_and(|key| key.account == there.id),
                // A real retry never gets here: the server responds to it directly, after checking the password.
                None if self.is_hardened() => false,
                // An administrator's request ensures that the account exists with at least this role.
                None if there.rank < account.rank => {
                    let id = there.id;
                    self.accounts.get_mut(id).ok_or(Code::NoSuchAccount)?.rank = account.rank;
                    return Ok(true);
                }
                None => true,
            };
            return if is_same { Ok(false) } else { Err(Code::NameOwned) };
        }
        if key.is_some_and(|key| self.accounts.key(&key.id).is_some()) {
            return Err(Code::HasAccount);
        }
        if key.is_some_and(|key| self.accounts.is_revoked(&key.id)) {
            return Err(Code::KeyRevoked);
        }
        // A name that a guest holds cannot be registered by another client, only by an administrator.
        let is_free = key.is_some_and(|key| self.names.is_free_for(&name.folded, key.id));
        if !is_free {
            if by.is_anonymous() {
                return Err(Code::NameTaken);
            }
            self.end_sessions(|session| session.name.folded == name.folded, items);
        }
        let invitation = invitation.filter(|code| self.accounts.invites(code, now_ms));
        if let (By::Network(origin), None, true) = (by, invitation, self.is_hardened()) {
            let owner = Owner::Network(origin);
            if !has_share(self.accounts.owners.count(owner), self.accounts.count(), limits::ACCOUNTS_MAX) {
                return Err(Code::AccountsFull);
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
        self.names.hand_over(&name.folded, holder_of(id));
        Ok(true)
    }

    /// Closes the matching sessions, which must all have the same name. Their clients may open new ones. This scans all
    /// sessions, which is acceptable because few commands need it.
    pub(super) fn end_sessions(&mut self, is_meant: impl Fn(&Session) -> bool, items: &mut Items) {
        let meant: Vec<SessionId> =
            self.sessions.all().filter(|session| is_meant(session)).map(|session| session.id).collect();
        for id in meant {
            self.end_memberships(id, items);
            self.let_name_go(id);
            self.forget_session(id);
        }
    }

    /// Appends a message to the audit log room, creating the room on first use.
    fn record(&mut self, index: LogIndex, items: &mut Items) {
        let id = *self.accounts.record.get_or_insert(RoomId(index.0));
        if self.rooms.get(id).is_none() {
            self.rooms.add(id, &Name::from(RECORD));
        }
        if let Some(room) = self.rooms.get_mut(id) {
            items.push(room.place(true));
            self.messages += 1;
        }
    }
}
