//! Handlers for account requests. Each either responds immediately or proposes a change to the log.

use super::passwords::AfterHash;
use super::validation::{check_password, new_key};
use super::{AccountCaller, AccountService, Rejection, bots, listings};
use crate::chat::accounts::bans::Ban;
use crate::chat::accounts::{Account, AccountKey, Principal};
use crate::chat::admission;
use crate::chat::authorization::Permission;
use crate::chat::command::{Actor, Change, KeyId};
use crate::config::Setting;
use crate::limits;
use crate::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, AdminRequest, AuthMode, BanInfo,
    ErrorCode, KeySpec, Response, Scope, SecretString,
};
use crate::node::cluster::{check_setting, check_time_reset, describe_settings};
use crate::node::{Context, View};
use crate::protocol::wire::auth;
use crate::types::{AccountId, ConnId, FeatureLevel, Origin};

impl AccountService {
    /// Handles an account request. Returns the response, or `None` if it will be sent later.
    pub(super) fn dispatch(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: AccountRequest,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let conn = requester.conn;
        let accounts = cx.state.accounts();
        match request {
            AccountRequest::Whoami => {
                cx.authorize(conn, Permission::FindServers)?;
                let info = match cx.principal_of(conn) {
                    Principal::Account(account, _) => account_info(cx, account),
                    Principal::Bot(..) => {
                        let name = cx.key_of(conn).and_then(|key| accounts.bot(&key)).ok_or(ErrorCode::LoginNeeded)?;
                        AccountInfo { name: name.shown.to_string(), ..AccountInfo::default() }
                    }
                    Principal::Operator => AccountInfo { rank: AccountRole::Administrator, ..AccountInfo::default() },
                    Principal::Guest | Principal::Proxy => return Err(ErrorCode::LoginNeeded),
                };
                return Ok(Some(AccountResponse::Account(info)));
            }
            AccountRequest::Login { name, password, key } => {
                let name = admission::fold_user(&name)?;
                self.count_attempt(cx, requester, Some(&name))?;
                self.start_hash_job(cx, requester, Some((&name, password)), None, AfterHash::LogIn(new_key(key)?))?;
            }
            AccountRequest::Register { name, password, key, invitation } => {
                self.register(cx, requester, &name, password, key, &invitation)?;
            }
            AccountRequest::Logout => {
                let (by, _) = author(cx, conn);
                let (account, name) = own_account(cx, conn)?;
                let Actor::Key(key) = by else { return Err(ErrorCode::LoginNeeded) };
                let change = if cx.state.env().is_hardened() {
                    Change::LogOut { account }
                } else {
                    Change::RemoveKeys { account, keys: vec![key] }
                };
                self.propose_change(cx, requester, by, &name, &name, change)?;
            }
            AccountRequest::Password { old, new } => {
                check_password(&new)?;
                cx.authorize(conn, Permission::ManageOwnAccount)?;
                let Principal::Account(account, _) = cx.principal_of(conn) else {
                    return Err(ErrorCode::LoginNeeded);
                };
                let (has_password, name) = (account.password.is_some(), account.name.clone());
                // If the account has no password, the key is the only proof of identity. A token is not enough, because
                // its holder could set a password and then log in with it.
                if !has_password && uses_token(cx, conn) {
                    return Err(ErrorCode::NotPermitted);
                }
                let change = Change::Password { account: account.id, generation: account.generation, hash: None };
                self.count_attempt(cx, requester, Some(&name))?;
                let (by, author) = author(cx, conn);
                let next = AfterHash::Propose(requester.command(by, &author, &name.shown, change));
                self.start_hash_job(cx, requester, has_password.then_some((&name, old)), Some(new), next)?;
            }
            AccountRequest::AddKey(key) => {
                cx.authorize(conn, Permission::ManageOwnAccount)?;
                let (account, name) = own_account(cx, conn)?;
                let (by, author) = author(cx, conn);
                let change = Change::AddKey { account, generation: 0, key: new_key(key)? };
                self.propose_change(cx, requester, by, &author, &name, change)?;
            }
            AccountRequest::AddBot(key) => self.add_bot(cx, requester, key)?,
            AccountRequest::Keys { name } => {
                let keys = listings::keys(cx, conn, account_of(cx, conn, &name)?.id);
                return Ok(Some(AccountResponse::Keys(keys.map(|(key, _)| key).collect())));
            }
            AccountRequest::KeyDetails { name } => {
                let keys = listings::keys(cx, conn, account_of(cx, conn, &name)?.id);
                return Ok(Some(AccountResponse::KeyDetails(keys.collect())));
            }
            AccountRequest::RemoveKey { name, which } => {
                let account = account_of(cx, conn, &name)?;
                let keys = selected_keys(cx, account.id, &which)?;
                let (account, name) = (account.id, account.name.shown.to_string());
                let (by, author) = author(cx, conn);
                let change = if cx.account_on(conn) != Some(account) && cx.state.level() >= FeatureLevel::AUDITED_KEYS {
                    Change::RevokeKeys { account, keys }
                } else {
                    Change::RemoveKeys { account, keys }
                };
                self.propose_change(cx, requester, by, &author, &name, change)?;
            }
            AccountRequest::Destinations(request) => return self.handle_destination_request(cx, requester, request),
            AccountRequest::Ownership(request) => match self.handle_ownership_request(cx, requester, request) {
                Ok(response) => return Ok(response),
                Err(rejection) => rejection.send(cx, requester),
            },
            AccountRequest::Identity(request) => match self.handle_identity_request(cx, requester, request) {
                Ok(response) => return Ok(response),
                Err(rejection) => rejection.send(cx, requester),
            },
            AccountRequest::Rooms(request) => return self.handle_room_request(cx, requester, request),
            AccountRequest::Administer(request) => {
                cx.authorize(conn, Permission::Administer)?;
                return self.administer(cx, requester, request);
            }
        }
        Ok(None)
    }

    /// Handles an administrative request. The caller has already authorized it.
    fn administer(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        request: AdminRequest,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let conn = requester.conn;
        let accounts = cx.state.accounts();
        match request {
            AdminRequest::Accounts { after } => {
                let after = admission::fold_user(&after).map_or(after, |name| name.folded.to_string());
                let mut page: Vec<AccountInfo> = accounts
                    .after(&after)
                    .filter(|account| !account.is_integration())
                    .take(limits::ACCOUNTS_PER_PAGE + 1)
                    .map(|account| account_info(cx, account))
                    .collect();
                let more = page.len() > limits::ACCOUNTS_PER_PAGE;
                page.truncate(limits::ACCOUNTS_PER_PAGE);
                return Ok(Some(AccountResponse::Accounts(page, more)));
            }
            AdminRequest::Add { name, password, rank } => {
                return self.add_account(cx, requester, &name, password, rank);
            }
            AdminRequest::Change { name, change } => return self.change_account(cx, requester, &name, change),
            AdminRequest::Invite { code, uses, expires_ms } => {
                let (by, author) = author(cx, conn);
                let change = Change::Invite { code: auth::invitation_id(&code.0), uses, expires_ms };
                self.propose_change(cx, requester, by, &author, "", change)?;
            }
            AdminRequest::Invitations => {
                return Ok(Some(AccountResponse::Invitations(listings::invitations(cx).map(|(it, _)| it).collect())));
            }
            AdminRequest::InvitationDetails => {
                return Ok(Some(AccountResponse::InvitationDetails(listings::invitations(cx).collect())));
            }
            AdminRequest::Uninvite { which } => {
                let code = accounts.invitations().map(|(code, _)| *code).find(|code| code.short() == which);
                let (by, author) = author(cx, conn);
                let change = Change::Uninvite { code: code.ok_or(ErrorCode::NoSuchKey)? };
                self.propose_change(cx, requester, by, &author, "", change)?;
            }
            AdminRequest::Ban { network, expires_ms } => {
                let (by, author) = author(cx, conn);
                self.propose_change(cx, requester, by, &author, "", Change::Ban { network, expires_ms })?;
            }
            AdminRequest::Bans => {
                let bans = cx.state.bans().all().filter(|(_, ban)| ban.is_active(cx.now.wall_ms));
                let info = |(network, Ban { since_ms, expires_ms })| BanInfo { network, since_ms, expires_ms };
                return Ok(Some(AccountResponse::Bans(bans.map(info).collect())));
            }
            AdminRequest::Unban { network } => {
                let (by, author) = author(cx, conn);
                self.propose_change(cx, requester, by, &author, "", Change::Unban { network })?;
            }
            AdminRequest::Settings { key } => match describe_settings(cx, &key) {
                Ok(settings) => return Ok(Some(AccountResponse::Settings(settings))),
                Err((code, text)) => cx.reply(conn, Response::Refused { id: requester.id, code, text }),
            },
            // The caller may have become an administrator after the feature level was checked.
            AdminRequest::Configure { .. } if cx.state.level() < FeatureLevel::SETTINGS => {
                return Err(ErrorCode::NotYet);
            }
            AdminRequest::ResetTime { .. } if cx.state.level() < FeatureLevel::TIME_RESET => {
                return Err(ErrorCode::NotYet);
            }
            AdminRequest::ResetTime { force } => match check_time_reset(cx, force) {
                Ok(None) => return Ok(Some(AccountResponse::Done)),
                Ok(Some(change)) => {
                    let (by, author) = author(cx, conn);
                    self.propose_change(cx, requester, by, &author, "", change)?;
                }
                Err(text) => {
                    cx.reply(conn, Response::Refused { id: requester.id, code: ErrorCode::NotPermitted, text })
                }
            },
            AdminRequest::Configure { key, .. }
                if matches!(cx.config.find_setting(&key), Ok(Setting::Passwords(_)))
                    && let Err(rejection) = require_operator(cx, conn) =>
            {
                rejection.send(cx, requester)
            }
            AdminRequest::Configure { key, value, force } => match check_setting(cx, &key, &value, force) {
                Ok(setting) => {
                    let (by, author) = author(cx, conn);
                    self.propose_change(cx, requester, by, &author, "", Change::Configure(setting))?;
                }
                Err((code, text)) => cx.reply(conn, Response::Refused { id: requester.id, code, text }),
            },
        }
        Ok(None)
    }

    fn add_bot(&mut self, cx: &mut Context<'_>, requester: AccountCaller, mut key: KeySpec) -> Result<(), ErrorCode> {
        cx.authorize(requester.conn, Permission::ManageOwnAccount)?;
        // The caller's key may have become known after the feature level was checked.
        if cx.state.level() < FeatureLevel::BOTS {
            return Err(ErrorCode::NotYet);
        }
        key.reach.scope = Scope::Write;
        let ((account, _), (by, author), key) =
            (own_account(cx, requester.conn)?, author(cx, requester.conn), new_key(key)?);
        match bots::name_for(cx, Some(account), &key.label) {
            Ok(name) => {
                self.propose_change(cx, requester, by, &author, &author, Change::AddBot { account, key, name })?
            }
            Err(rejection) => rejection.send(cx, requester),
        }
        Ok(())
    }

    fn change_account(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        name: &str,
        change: AccountChange,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let found = account_of(cx, requester.conn, name)?;
        let (account, generation, hash) = (found.id, found.generation, None);
        let (change, password) = match change {
            AccountChange::Rank(rank) => (Change::Rank { account, rank }, None),
            AccountChange::Suspended(is_suspended) => (Change::Suspend { account, is_suspended }, None),
            AccountChange::Deleted => (Change::Delete { account }, None),
            AccountChange::Password(new) if cx.state.level() >= FeatureLevel::CHECKED_RESETS => {
                (Change::ResetPassword { account, generation, hash }, Some(new))
            }
            AccountChange::Password(new) => (Change::Password { account, generation, hash }, Some(new)),
            // The feature level is checked when the request arrives, but only for administrators. Check again in case
            // the caller became an administrator while the request was waiting.
            AccountChange::PasswordAndRevoke(_) if !cx.state.env().is_hardened() => return Err(ErrorCode::NotYet),
            AccountChange::PasswordAndRevoke(new) => (Change::PasswordAndRevoke { account, hash }, Some(new)),
        };
        // A reset does not require the old password, so a token must not reset the password of its own account. Its
        // holder could then log in with the new password.
        if password.is_some() && uses_token(cx, requester.conn) && cx.account_on(requester.conn) == Some(account) {
            return Err(ErrorCode::NotPermitted);
        }
        let (by, author) = author(cx, requester.conn);
        let command = requester.command(by, &author, &found.name.shown, change);
        match password.filter(|password| !password.0.is_empty()) {
            Some(password) => {
                check_password(&password)?;
                self.start_hash_job(cx, requester, None, Some(password), AfterHash::Propose(command))?;
            }
            None => self.send_change(cx, requester, command)?,
        }
        Ok(None)
    }

    fn register(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        name: &str,
        password: SecretString,
        key: KeySpec,
        invitation: &SecretString,
    ) -> Result<(), ErrorCode> {
        let name = admission::fold_user(name)?;
        self.count_attempt(cx, requester, None)?;
        if !cx.state.env().has_passwords() {
            return Err(ErrorCode::PasswordsOff);
        }
        let invitation = (!invitation.0.trim().is_empty()).then(|| auth::invitation_id(&invitation.0));
        let invitation = check_invitation(cx, invitation)?;
        cx.confusables.check_account(&cx.state, &name, false)?;
        let is_counted = cx.state.env().is_hardened() && requester.origin != Origin(0);
        let by = match invitation {
            Some(_) if cx.state.level() >= FeatureLevel::ISSUERS => Actor::Invited,
            _ if is_counted => Actor::Network(requester.origin),
            _ => Actor::Anonymous,
        };
        let (key, accounts) = (new_key(key)?, cx.state.accounts());
        // Repeating a registration does not change the account. Verify the password in that case, so that the request
        // does not report success for a password that was never set.
        let owner = accounts.key(&key.id).and_then(|key| accounts.get(key.account));
        let check = owner.filter(|owner| owner.name.folded == name.folded).map(|_| (&name, password.clone()));
        if check.is_some() {
            self.count_attempt(cx, requester, Some(&name))?;
        }
        let change = Change::Register {
            name: name.clone(),
            password: None,
            rank: AccountRole::Member,
            key: Some(key),
            invitation,
        };
        self.start_hash_job(
            cx,
            requester,
            check,
            Some(password),
            AfterHash::Propose(requester.command(by, &name.shown, &name.shown, change)),
        )
    }

    /// Creates an account on behalf of an administrator. If the account already exists, it is left unchanged because it
    /// may belong to another user. In that case the request succeeds only if the account already has the given password
    /// and at least the given role.
    fn add_account(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        name: &str,
        password: SecretString,
        rank: AccountRole,
    ) -> Result<Option<AccountResponse>, ErrorCode> {
        let name = admission::fold_user(name)?;
        let password = Some(password).filter(|password| !password.0.is_empty());
        if let Some(existing) = cx.state.accounts().named(&name.folded) {
            return match password {
                _ if existing.rank < rank => Err(ErrorCode::NameOwned),
                None if existing.password.is_some() => Err(ErrorCode::NameOwned),
                None => Ok(Some(AccountResponse::Done)),
                Some(password) => {
                    self.limits.repeated_add(cx.now.tick, cx.config.servers.len(), &name, requester.origin)?;
                    self.start_hash_job(cx, requester, Some((&name, password)), None, AfterHash::Acknowledge)
                        .map(|()| None)
                }
            };
        }
        cx.confusables.check_account(&cx.state, &name, true)?;
        let ((by, author), shown) = (author(cx, requester.conn), name.shown.clone());
        let change = Change::Register { name, password: None, rank, key: None, invitation: None };
        let command = requester.command(by, &author, &shown, change);
        match password {
            Some(password) => self.start_hash_job(cx, requester, None, Some(password), AfterHash::Propose(command))?,
            None => self.send_change(cx, requester, command)?,
        }
        Ok(None)
    }
}

/// Checks that a user may register at this server. Returns the invitation if it is valid.
pub(super) fn check_invitation(view: &View, invitation: Option<KeyId>) -> Result<Option<KeyId>, ErrorCode> {
    let invitation = invitation.filter(|code| view.state.accounts().is_valid_invitation(code, view.now.wall_ms));
    // The state machine checks this too, but only against the replicated `auth` mode. This server's own setting may
    // be stricter.
    if invitation.is_none() && view.auth() != AuthMode::Open {
        return Err(ErrorCode::BadInvitation);
    }
    Ok(invitation)
}

/// Returns the actor and the author name to record for a change requested on this connection.
pub(super) fn author(view: &View, conn: ConnId) -> (Actor, String) {
    match (view.principal_of(conn), view.key_of(conn)) {
        (Principal::Operator, _) => (Actor::Operator, format!("operator of {}", view.me)),
        (Principal::Account(account, _) | Principal::Bot(account, _), Some(key)) => {
            (Actor::Key(key), account.name.shown.to_string())
        }
        _ => (Actor::Anonymous, String::new()),
    }
}

pub(super) fn require_operator(view: &View, conn: ConnId) -> Result<(), Rejection> {
    view.authorize(conn, Permission::GrantLogin).map_err(|code| match code {
        ErrorCode::NotPermitted => {
            Rejection(code, "only an operator can do that; run syncnetctl where it can read the cluster secret".into())
        }
        _ => code.into(),
    })
}

pub(super) fn uses_token(view: &View, conn: ConnId) -> bool {
    view.key_of(conn).is_some_and(|key| view.state.accounts().is_token(&key))
}

pub(super) fn own_account(view: &View, conn: ConnId) -> Result<(AccountId, String), ErrorCode> {
    match view.principal_of(conn) {
        Principal::Account(account, _) | Principal::Bot(account, _) => Ok((account.id, account.name.shown.to_string())),
        _ => Err(ErrorCode::LoginNeeded),
    }
}

/// Returns the named account, or the caller's own if the name is empty. Only administrators may access other
/// accounts.
pub(super) fn account_of<'a>(view: &'a View, conn: ConnId, name: &str) -> Result<&'a Account, ErrorCode> {
    if let Principal::Account(account, _) = view.principal_of(conn)
        && (name.is_empty() || admission::fold_user(name).is_ok_and(|name| name.folded == account.name.folded))
    {
        return view.authorize(conn, Permission::ManageOwnAccount).map(|()| account);
    }
    view.authorize(conn, Permission::Administer)?;
    let name = admission::fold_author(name).map_err(|_| ErrorCode::NoSuchAccount)?;
    let accounts = view.state.accounts();
    accounts.named(&name.folded).ok_or_else(|| accounts.why_missing(view.state.env(), &name))
}

/// Returns the keys of an account that have this id or label. Fails if there is none.
pub(super) fn selected_keys(view: &View, account: AccountId, which: &str) -> Result<Vec<KeyId>, ErrorCode> {
    let is_selected = |(id, key): &(&KeyId, &AccountKey)| id.short() == which || *key.label == *which;
    let keys = Vec::from_iter(view.state.accounts().keys_of(account).filter(is_selected).map(|(id, _)| *id));
    if keys.is_empty() { Err(ErrorCode::NoSuchKey) } else { Ok(keys) }
}

fn account_info(view: &View, account: &Account) -> AccountInfo {
    AccountInfo {
        name: account.name.shown.to_string(),
        rank: account.rank,
        is_suspended: account.is_suspended,
        has_password: account.password.is_some(),
        keys: view.state.accounts().keys_of(account.id).count() as u32,
        since_ms: account.since_ms,
    }
}
