//! Handlers for account requests. Each either responds immediately or proposes a change to the log.

use super::super::Node;
use super::Asker;
use super::passwords::Next;
use crate::chat::accounts::{Account, Key, Person};
use crate::chat::admission;
use crate::chat::bans::Ban;
use crate::chat::command::{By, Change, KeyId, NewKey};
use crate::chat::rights::Wish;
use crate::limits;
use crate::talk::{
    AccountAsk, AccountChange, AccountInfo, AccountTold, AdminAsk, Auth, BanInfo, Code, Hidden, InvitationInfo,
    KeyInfo, KeyOffer, Rank,
};
use crate::types::{AccountId, ConnId, Origin};
use crate::wire::auth;

impl Node {
    /// Handles an account request. Returns the response, or `None` if it will be sent later.
    pub(super) fn answer_account_ask(&mut self, asker: Asker, ask: AccountAsk) -> Result<Option<AccountTold>, Code> {
        let conn = asker.conn;
        let accounts = self.state.accounts();
        match ask {
            AccountAsk::Whoami => {
                self.may(conn, Wish::Look)?;
                let info = match self.person(conn) {
                    Person::Account(account, _) => self.account_info(account),
                    Person::Operator => AccountInfo { rank: Rank::Administrator, ..AccountInfo::default() },
                    Person::Guest | Person::Agent => return Err(Code::LoginNeeded),
                };
                return Ok(Some(AccountTold::Account(info)));
            }
            AccountAsk::Login { name, password, key } => {
                let name = admission::fold_user(&name)?;
                self.count_attempt(asker, Some(&name))?;
                self.hash(asker, Some((&name, password)), None, Next::LogIn(new_key(key)?))?;
            }
            AccountAsk::Register { name, password, key, invitation } => {
                self.register(asker, &name, password, key, &invitation)?;
            }
            AccountAsk::Logout => {
                let (by, _) = self.author(conn);
                let (account, name) = self.own_account(conn)?;
                let By::Key(key) = by else { return Err(Code::LoginNeeded) };
                let change = if self.state.is_hardened() {
                    Change::LogOut { account }
                } else {
                    Change::RemoveKeys { account, keys: vec![key] }
                };
                self.give(asker, by, &name, &name, change)?;
            }
            AccountAsk::Password { old, new } => {
                check_password(&new)?;
                self.may(conn, Wish::Own)?;
                let Person::Account(account, _) = self.person(conn) else { return Err(Code::LoginNeeded) };
                let (has_password, name) = (account.password.is_some(), account.name.clone());
                // Without an old password the key is the only proof of identity, and a token must not be upgradable to
                // a login.
                if !has_password && self.uses_token(conn) {
                    return Err(Code::NotPermitted);
                }
                let change = Change::Password { account: account.id, generation: account.generation, hash: None };
                self.count_attempt(asker, Some(&name))?;
                let (by, author) = self.author(conn);
                let next = Next::Propose(asker.command(by, &author, &name.shown, change));
                self.hash(asker, has_password.then_some((&name, old)), Some(new), next)?;
            }
            AccountAsk::AddKey(key) => {
                self.may(conn, Wish::Own)?;
                let (account, name) = self.own_account(conn)?;
                let (by, author) = self.author(conn);
                let change = Change::AddKey { account, generation: 0, key: new_key(key)? };
                self.give(asker, by, &author, &name, change)?;
            }
            AccountAsk::Keys { name } => {
                let account = self.account_of(conn, &name)?;
                let own = self.key_of(conn);
                let infos = accounts.keys_of(account.id).map(|(id, key)| {
                    let mut info = key_info(id, key, own);
                    // A room's current name is shown only to a caller who may read the room.
                    for (name, pin) in info.reach.rooms.iter_mut().zip(accounts.pins(id)) {
                        if let Some(Ok(Some(room))) = pin.map(|room| self.room_for(conn, room)) {
                            *name = room.name.folded.clone();
                        }
                    }
                    info
                });
                return Ok(Some(AccountTold::Keys(infos.collect())));
            }
            AccountAsk::RemoveKey { name, which } => {
                let account = self.account_of(conn, &name)?;
                let is_meant = |(id, key): &(&KeyId, &Key)| id.short() == which || *key.label == *which;
                let keys: Vec<KeyId> = accounts.keys_of(account.id).filter(is_meant).map(|(id, _)| *id).collect();
                let (account, name) = (account.id, account.name.shown.to_string());
                if keys.is_empty() {
                    return Err(Code::NoSuchKey);
                }
                let (by, author) = self.author(conn);
                self.give(asker, by, &author, &name, Change::RemoveKeys { account, keys })?;
            }
            AccountAsk::Administer(ask) => {
                self.may(conn, Wish::Administer)?;
                return self.administer(asker, ask);
            }
        }
        Ok(None)
    }

    /// Handles an administrative request. The caller has already authorized it.
    fn administer(&mut self, asker: Asker, ask: AdminAsk) -> Result<Option<AccountTold>, Code> {
        let conn = asker.conn;
        let accounts = self.state.accounts();
        match ask {
            AdminAsk::Accounts { after } => {
                let mut page: Vec<AccountInfo> = accounts
                    .after(&after)
                    .take(limits::ACCOUNTS_PER_PAGE + 1)
                    .map(|account| self.account_info(account))
                    .collect();
                let more = page.len() > limits::ACCOUNTS_PER_PAGE;
                page.truncate(limits::ACCOUNTS_PER_PAGE);
                return Ok(Some(AccountTold::Accounts(page, more)));
            }
            AdminAsk::Add { name, password, rank } => return self.add_account(asker, &name, password, rank),
            AdminAsk::Change { name, change } => return self.change_account(asker, &name, change),
            AdminAsk::Invite { code, uses, expires_ms } => {
                let (by, author) = self.author(conn);
                let change = Change::Invite { code: auth::invitation_id(&code.0), uses, expires_ms };
                self.give(asker, by, &author, "", change)?;
            }
            AdminAsk::Invitations => {
                let infos = accounts.invitations().filter(|(_, invitation)| invitation.expires_ms > self.now.wall_ms);
                let infos = infos.map(|(code, invitation)| InvitationInfo {
                    id: code.short(),
                    uses: invitation.uses,
                    expires_ms: invitation.expires_ms,
                });
                return Ok(Some(AccountTold::Invitations(infos.collect())));
            }
            AdminAsk::Uninvite { which } => {
                let code = accounts.invitations().map(|(code, _)| *code).find(|code| code.short() == which);
                let (by, author) = self.author(conn);
                let change = Change::Uninvite { code: code.ok_or(Code::NoSuchKey)? };
                self.give(asker, by, &author, "", change)?;
            }
            AdminAsk::Ban { network, expires_ms } => {
                let (by, author) = self.author(conn);
                self.give(asker, by, &author, "", Change::Ban { network, expires_ms })?;
            }
            AdminAsk::Bans => {
                let bans = self.state.bans().all().filter(|(_, ban)| ban.holds(self.now.wall_ms));
                let info = |(network, Ban { since_ms, expires_ms })| BanInfo { network, since_ms, expires_ms };
                return Ok(Some(AccountTold::Bans(bans.map(info).collect())));
            }
            AdminAsk::Unban { network } => {
                let (by, author) = self.author(conn);
                self.give(asker, by, &author, "", Change::Unban { network })?;
            }
        }
        Ok(None)
    }

    fn change_account(&mut self, asker: Asker, name: &str, change: AccountChange) -> Result<Option<AccountTold>, Code> {
        let found = match self.account_of(asker.conn, name) {
            Err(Code::NoSuchAccount) if change == AccountChange::Deleted => return Ok(Some(AccountTold::Done)),
            found => found?,
        };
        let (account, generation, hash) = (found.id, found.generation, None);
        let (change, password) = match change {
            AccountChange::Rank(rank) => (Change::Rank { account, rank }, None),
            AccountChange::Suspended(is_suspended) => (Change::Suspend { account, is_suspended }, None),
            AccountChange::Deleted => (Change::Delete { account }, None),
            AccountChange::Password(new) => (Change::Password { account, generation, hash }, Some(new)),
            // The check on arrival misses a caller who became an administrator while the request waited.
            AccountChange::PasswordAndRevoke(_) if !self.state.is_hardened() => return Err(Code::NotYet),
            AccountChange::PasswordAndRevoke(new) => (Change::PasswordAndRevoke { account, hash }, Some(new)),
        };
        // A reset needs no old password, so it would upgrade a token to a login.
        if password.is_some() && self.uses_token(asker.conn) && self.account_on(asker.conn) == Some(account) {
            return Err(Code::NotPermitted);
        }
        let (by, author) = self.author(asker.conn);
        let command = asker.command(by, &author, &found.name.shown, change);
        match password.filter(|password| !password.0.is_empty()) {
            Some(password) => {
                check_password(&password)?;
                self.hash(asker, None, Some(password), Next::Propose(command))?;
            }
            None => self.send_change(asker, command)?,
        }
        Ok(None)
    }

    fn register(
        &mut self,
        asker: Asker,
        name: &str,
        password: Hidden,
        key: KeyOffer,
        invitation: &Hidden,
    ) -> Result<(), Code> {
        let name = admission::fold_user(name)?;
        self.count_attempt(asker, None)?;
        let invitation = (!invitation.0.trim().is_empty()).then(|| auth::invitation_id(&invitation.0));
        let invitation = invitation.filter(|code| self.state.accounts().invites(code, self.now.wall_ms));
        // Apply checks this too, but only against the replicated setting. This server's setting may be stricter.
        if invitation.is_none() && self.auth() != Auth::Open {
            return Err(Code::BadInvitation);
        }
        self.confusables.check_account(&self.state, &name, false)?;
        let is_counted = self.state.is_hardened() && asker.origin != Origin(0);
        let by = if is_counted { By::Network(asker.origin) } else { By::Nobody };
        let (key, accounts) = (new_key(key)?, self.state.accounts());
        // A repeated registration changes nothing, so it must not report success for a different password.
        let owner = accounts.key(&key.id).and_then(|key| accounts.get(key.account));
        let check = owner.filter(|owner| owner.name.folded == name.folded).map(|_| (&name, password.clone()));
        if check.is_some() {
            self.count_attempt(asker, Some(&name))?;
        }
        let change =
            Change::Register { name: name.clone(), password: None, rank: Rank::Member, key: Some(key), invitation };
        self.hash(asker, check, Some(password), Next::Propose(asker.command(by, &name.shown, &name.shown, change)))
    }

    /// Creates an account on behalf of an administrator. An existing account may belong to another user, so it is never
    /// changed: the request then succeeds only if the account already has this password and at least this role.
    fn add_account(
        &mut self,
        asker: Asker,
        name: &str,
        password: Hidden,
        rank: Rank,
    ) -> Result<Option<AccountTold>, Code> {
        let name = admission::fold_user(name)?;
        let password = Some(password).filter(|password| !password.0.is_empty());
        if let Some(existing) = self.state.accounts().named(&name.folded) {
            return match password {
                _ if existing.rank < rank => Err(Code::NameOwned),
                None if existing.password.is_some() => Err(Code::NameOwned),
                None => Ok(Some(AccountTold::Done)),
                Some(password) => {
                    self.desk.limits.repeat(self.now.tick, self.config.servers.len(), &name, asker.origin)?;
                    self.hash(asker, Some((&name, password)), None, Next::Acknowledge).map(|()| None)
                }
            };
        }
        self.confusables.check_account(&self.state, &name, true)?;
        let ((by, author), shown) = (self.author(asker.conn), name.shown.clone());
        let change = Change::Register { name, password: None, rank, key: None, invitation: None };
        let command = asker.command(by, &author, &shown, change);
        match password {
            Some(password) => self.hash(asker, None, Some(password), Next::Propose(command))?,
            None => self.send_change(asker, command)?,
        }
        Ok(None)
    }

    /// Returns the authority and the author name to record for a change requested on this connection.
    fn author(&self, conn: ConnId) -> (By, String) {
        match (self.person(conn), self.key_of(conn)) {
            (Person::Operator, _) => (By::Operator, format!("operator of {}", self.me)),
            (Person::Account(account, _), Some(key)) => (By::Key(key), account.name.shown.to_string()),
            _ => (By::Nobody, String::new()),
        }
    }

    fn uses_token(&self, conn: ConnId) -> bool {
        self.key_of(conn).is_some_and(|key| self.state.accounts().is_token(&key))
    }

    fn own_account(&self, conn: ConnId) -> Result<(AccountId, String), Code> {
        match self.person(conn) {
            Person::Account(account, _) => Ok((account.id, account.name.shown.to_string())),
            _ => Err(Code::LoginNeeded),
        }
    }

    /// Returns the named account, or the caller's own if the name is empty. Only administrators may access other
    /// accounts.
    fn account_of(&self, conn: ConnId, name: &str) -> Result<&Account, Code> {
        if let Person::Account(account, _) = self.person(conn)
            && (name.is_empty() || admission::fold_user(name).is_ok_and(|name| name.folded == account.name.folded))
        {
            return self.may(conn, Wish::Own).map(|()| account);
        }
        self.may(conn, Wish::Administer)?;
        let name = admission::fold_user(name).map_err(|_| Code::NoSuchAccount)?;
        self.state.accounts().named(&name.folded).ok_or(Code::NoSuchAccount)
    }

    fn account_info(&self, account: &Account) -> AccountInfo {
        AccountInfo {
            name: account.name.shown.to_string(),
            rank: account.rank,
            is_suspended: account.is_suspended,
            has_password: account.password.is_some(),
            keys: self.state.accounts().keys_of(account.id).count() as u32,
            since_ms: account.since_ms,
        }
    }
}

/// Validates the format and size of a request before it is deferred.
pub(super) fn check_form(request: &AccountAsk) -> Result<(), Code> {
    match request {
        AccountAsk::Login { name, password, key } => {
            admission::fold_user(name).and(check_password(password)).map_err(|_| Code::WrongPassword)?;
            new_key(key.clone()).map(drop)
        }
        AccountAsk::Register { invitation, .. } if invitation.0.len() > limits::PASSWORD_BYTES.1 => {
            Err(Code::BadInvitation)
        }
        AccountAsk::Register { name, password, key, .. } => {
            admission::fold_user(name).and(check_password(password)).and(new_key(key.clone())).map(drop)
        }
        AccountAsk::Administer(AdminAsk::Add { name, password, .. }) => {
            admission::fold_user(name)?;
            if password.0.is_empty() { Ok(()) } else { check_password(password) }
        }
        _ => Ok(()),
    }
}

/// Returns whether a request that names an account, key or invitation is small enough to defer. Larger ones cannot
/// match anything.
pub(super) fn is_short(request: &AccountAsk) -> bool {
    let bytes = match request {
        AccountAsk::RemoveKey { name, which } => name.len().max(which.len()),
        AccountAsk::Administer(AdminAsk::Uninvite { which }) => which.len(),
        AccountAsk::Administer(AdminAsk::Change { name, change }) => match change {
            AccountChange::Password(new) | AccountChange::PasswordAndRevoke(new) => name.len().max(new.0.len()),
            _ => name.len(),
        },
        _ => return false,
    };
    bytes <= limits::PASSWORD_BYTES.1
}

fn check_password(password: &Hidden) -> Result<(), Code> {
    let (least, most) = limits::PASSWORD_BYTES;
    if (least..=most).contains(&password.0.len()) { Ok(()) } else { Err(Code::BadPassword) }
}

fn new_key(offer: KeyOffer) -> Result<NewKey, Code> {
    let KeyOffer { secret, label, mut reach, expires_ms } = offer;
    let is_line = !label.is_empty() && !label.chars().any(char::is_control);
    let is_long = label.len() > limits::KEY_LABEL_BYTES_MAX || reach.rooms.len() > limits::ROOMS_PER_KEY_MAX;
    // An all-zero secret means "no key".
    if !is_line || is_long || secret.is_none() {
        return Err(Code::BadText);
    }
    for room in &mut reach.rooms {
        *room = admission::fold_room(room)?.folded;
    }
    Ok(NewKey { id: auth::key_id(&secret.0), label: label.into(), reach, expires_ms })
}

fn key_info(id: &KeyId, key: &Key, own: Option<KeyId>) -> KeyInfo {
    KeyInfo {
        id: id.short(),
        label: key.label.to_string(),
        reach: key.reach.clone(),
        since_ms: key.since_ms,
        used_ms: key.used_ms,
        expires_ms: key.expires_ms,
        is_own: own == Some(*id),
    }
}
