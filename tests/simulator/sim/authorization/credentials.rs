//! Checks successful account changes: a client must have requested each one, and the model must permit that request.

use syncnet::chat::RoomAction;
use syncnet::chat::command::{AccountCommand, Actor, Change, KeyId, NewKey, PasswordHash};
use syncnet::config::Setting;
use syncnet::internals::IdentityRequest;
use syncnet::model::{
    AccountChange, AccountRequest, AccountRole, AdminRequest, AuthMode, KeySpec, RoomOrdering, RoomRequest, Scope,
    SecretString,
};
use syncnet::protocol::wire::auth::{invitation_id, key_id};
use syncnet::types::{AccountId, LogIndex};

use super::look_alikes::are_confusable;
use super::model::{Account, Context, Credential, Invitation, Key, Model, Permission};
use super::names::{self, Resolution};
use super::requests::{Requests, key_number};
use super::{destinations, identities, operations, ownership};
use crate::sim::server::password_hash;
use crate::sim::tolerances::{Tolerance, attempt, tolerate};

/// Checks an account change and applies it to the model. Returns the name of the coverage counter to increment.
pub fn apply(
    model: &mut Model,
    requests: &Requests,
    command: &AccountCommand<'_>,
    (index, time_ms): (LogIndex, u64),
) -> Result<&'static str, String> {
    let credential = match command.by {
        Actor::Anonymous | Actor::Network(_) | Actor::Invited => Credential::Anonymous,
        Actor::Key(id) => Credential::Key(key_number(id)?),
        Actor::Operator => Credential::Operator,
    };
    let mut error = None;
    for (sender, request) in requests.accounts.iter().rev() {
        let has_credential = sender.credentials.contains(&credential) || identities::names_key(request, command.by);
        if has_credential && is_request_for(model, request, &command.change) {
            // A server's own file decides when the request arrives. After that, only the replicated mode counts.
            let was_invited = matches!(request, AccountRequest::Register { invitation, .. }
                if requests.invitation_valid_at.get(&invitation.0).is_some_and(|at| sender.applied <= *at));
            let context = Context { file_auth: if was_invited { AuthMode::Open } else { sender.file_auth }, time_ms };
            let checked = attempt(|| match request {
                AccountRequest::Identity(request) => identities::authorize(
                    model,
                    (requests, sender),
                    operations::Actor::new(model, credential, context),
                    request,
                    &command.change,
                ),
                _ if matches!(command.change, Change::Configure(Setting::Passwords(_))) => {
                    ensure!(
                        sender.credentials.contains(&Credential::SecretProof),
                        "{credential:?} may not set chat.passwords"
                    );
                    model.require(credential, Permission::Administer, context)
                }
                _ => authorize(model, request, (credential, context), &command.change, sender.applied),
            });
            match checked {
                Ok(())
                    if let (AccountRequest::Identity(request), Change::Identity(change)) =
                        (request, &command.change) =>
                {
                    let (actor, callback) = (
                        operations::Actor::new(model, credential, context),
                        identities::callback_of(requests, request),
                    );
                    return identities::execute(model, actor, (request, callback), change, index);
                }
                Ok(()) => return execute(model, request, (credential, context), &command.change, index),
                Err(text) => error = error.or(Some(text)),
            }
        }
    }
    Err(error.unwrap_or_else(|| format!("no client with {credential:?} requested this change")))
}

/// Returns true if `change`, taken from the log, matches `request`.
fn is_request_for(model: &Model, request: &AccountRequest, change: &Change) -> bool {
    let is_key = |offer: &KeySpec, key: &NewKey| *offer.label == *key.label && key_id(&offer.secret.0) == key.id;
    let is_hash = |password: &SecretString, hash: &Option<PasswordHash>| {
        *hash == (!password.0.is_empty()).then(|| password_hash(password))
    };
    // Any name matches an account that has since been deleted, because changing such an account has no effect.
    let is_named = |name: &str, id| model.accounts.get(id).is_none_or(|account| account.name == name.to_lowercase());
    match (request, change) {
        (AccountRequest::Login { name, key: offer, .. }, Change::AddKey { account, key, .. }) => {
            is_key(offer, key) && is_named(name, account)
        }
        (
            AccountRequest::Register { name, password, key: offer, invitation: code },
            Change::Register { name: stored, password: hash, rank: AccountRole::Member, key: Some(key), invitation },
        ) => {
            let has_code = invitation.is_none_or(|id| id == invitation_id(&code.0));
            is_key(offer, key) && **name == *stored.shown && is_hash(password, hash) && has_code
        }
        (AccountRequest::AddKey(offer), Change::AddKey { key, .. })
        | (AccountRequest::AddBot(offer), Change::AddBot { key, .. }) => is_key(offer, key),
        (AccountRequest::Destinations(request), Change::Destination(change)) => {
            destinations::is_request_for(request, change)
        }
        (AccountRequest::Ownership(request), Change::Ownership(change)) => {
            ownership::is_request_for(model, request, change)
        }
        (AccountRequest::Identity(request), Change::Identity(change)) => {
            identities::is_request_for(model, request, change)
        }
        (
            AccountRequest::Logout | AccountRequest::Identity(IdentityRequest::EndLogin { .. }),
            Change::LogOut { .. },
        ) => true,
        (
            AccountRequest::RemoveKey { which, .. },
            Change::RemoveKeys { keys, .. } | Change::RevokeKeys { keys, .. },
        ) => keys.iter().all(|id| id.short() == *which),
        (AccountRequest::Password { new, .. }, Change::Password { hash, .. }) => is_hash(new, hash),
        (
            AccountRequest::Administer(AdminRequest::Add { name, password, rank }),
            Change::Register { name: stored, password: hash, rank: granted, key: None, .. },
        ) => **name == *stored.shown && is_hash(password, hash) && rank == granted,
        (AccountRequest::Administer(AdminRequest::Change { name, change: requested }), _) => {
            match (requested, change) {
                (AccountChange::Rank(new), Change::Rank { account, rank }) => new == rank && is_named(name, account),
                (AccountChange::Suspended(new), Change::Suspend { account, is_suspended }) => {
                    new == is_suspended && is_named(name, account)
                }
                (
                    AccountChange::Password(new),
                    Change::Password { account, hash, .. } | Change::ResetPassword { account, hash, .. },
                )
                | (AccountChange::PasswordAndRevoke(new), Change::PasswordAndRevoke { account, hash }) => {
                    is_hash(new, hash) && is_named(name, account)
                }
                (AccountChange::Deleted, Change::Delete { account }) => is_named(name, account),
                _ => false,
            }
        }
        (
            AccountRequest::Administer(AdminRequest::Invite { code, uses, expires_ms }),
            Change::Invite { code: id, uses: granted, expires_ms: until },
        ) => (uses, expires_ms) == (granted, until) && invitation_id(&code.0) == *id,
        (AccountRequest::Administer(AdminRequest::Uninvite { which }), Change::Uninvite { code }) => {
            code.short() == *which
        }
        (AccountRequest::Administer(AdminRequest::Configure { key, value, .. }), Change::Configure(setting)) => {
            key == setting.key() && *value == setting.to_string()
        }
        (AccountRequest::Rooms(RoomRequest::Move { to, .. }), Change::Room(_, action)) => {
            *action == RoomAction::Move(*to)
        }
        (AccountRequest::Rooms(RoomRequest::Delete { .. }), Change::Room(_, action)) => *action == RoomAction::Delete,
        _ => false,
    }
}

fn is_only_key(keys: &[KeyId], credential: Credential) -> bool {
    keys.iter().all(|id| key_number(*id).map(Credential::Key) == Ok(credential))
}

fn authorize(
    model: &Model,
    request: &AccountRequest,
    (credential, context): (Credential, Context),
    change: &Change,
    sent_at: LogIndex,
) -> Result<(), String> {
    let require = |permission| model.require(credential, permission, context);
    let is_free = |name: &str| model.accounts.values().all(|account| !are_confusable(&account.name, name));
    let has_switched_to_administrator = |account: &AccountId| {
        !model.has_level_10
            && model.key(credential, context).is_some_and(|key| key.account != *account)
            && require(Permission::Administer).is_ok()
            && tolerate(Tolerance::KeySwitchesAccount)
    };
    match (request, change) {
        (AccountRequest::Login { name, password, .. }, _) => {
            ensure!(accepts_password(model, name, password), "login as {name} with a wrong password");
        }
        (AccountRequest::Register { name, invitation, key, .. }, _) => {
            let holder = model.keys.get(&key.secret.0[0]).map(|key| key.account);
            if holder.is_some() && holder == model.account_named(name) {
                // The key already belongs to this account, so this is a retry and changes nothing.
                return Ok(());
            }
            let invitation = model.invitations.get(&invitation.0);
            let is_invited = invitation.is_some_and(|it| context.time_ms < it.expires_ms);
            let auth = model.effective_auth(context);
            ensure!(is_invited || auth == AuthMode::Open, "registration without an invitation while auth is {auth:?}");
            ensure!(is_free(name), "registration of the taken or confusable name {name}");
        }
        (AccountRequest::AddKey(_), Change::AddKey { account, .. }) | (_, Change::AddBot { account, .. }) => {
            if !has_switched_to_administrator(account) {
                require(Permission::ManageAccount(*account))?
            }
        }
        (_, Change::Destination(_)) => require(Permission::ManageAccount(
            model.key(credential, context).ok_or("a guest has a destination")?.account,
        ))?,
        (AccountRequest::Ownership(request), _) => {
            let actor = operations::Actor::new(model, credential, context);
            ensure!(ownership::permits(model, actor, request), "{credential:?} may not request {request:?}");
        }
        // Any key may remove itself.
        (_, Change::LogOut { .. }) => {}
        (_, Change::RemoveKeys { keys, .. } | Change::RevokeKeys { keys, .. }) if is_only_key(keys, credential) => {}
        (AccountRequest::RemoveKey { .. }, Change::RemoveKeys { account, .. } | Change::RevokeKeys { account, .. }) => {
            require(Permission::Administer).or_else(|_| require(Permission::ManageAccount(*account)))?;
        }
        (AccountRequest::Password { old, .. }, Change::Password { account, .. }) => {
            // The key may have been logged in to an administrator's account since the request.
            require(Permission::Administer).or_else(|_| require(Permission::ManageAccount(*account)))?;
            let current = &model.accounts[account].password;
            let is_verified = current.is_empty() || *current == old.0;
            ensure!(is_verified || has_switched_to_administrator(account), "password change with a wrong old password");
        }
        // A known issue of the released levels: their log does not distinguish a reset of the caller's own password from
        // a change, so it survives a demotion that overtakes it.
        (AccountRequest::Administer(_), Change::Password { account, .. })
            if model.level_9_at.is_none_or(|at| sent_at < at)
                && model.demoted_at.get(account).is_some_and(|at| sent_at < *at)
                && require(Permission::Administer).is_err() =>
        {
            require(Permission::ManageAccount(*account))?;
            tolerate(Tolerance::ResetSurvivesDemotion);
        }
        (AccountRequest::Administer(AdminRequest::Add { name, password, rank }), _) => {
            require(Permission::Administer)?;
            let existing = model.account_named(name).map(|id| &model.accounts[&id]);
            let is_repeat = existing.is_some_and(|account| account.password == password.0 && account.rank >= *rank);
            ensure!(is_repeat || is_free(name), "user add of the existing account {name} is not a repeat");
        }
        (_, Change::Room(room, RoomAction::Delete)) if credential != Credential::Operator => {
            require(Permission::ManageRoom(*room))?
        }
        (_, Change::Room(room, _)) => require(Permission::Administer).and(require(Permission::Read(*room)))?,
        _ => require(Permission::Administer)?,
    }
    Ok(())
}

pub fn accepts_password(model: &Model, name: &str, password: &SecretString) -> bool {
    let account = model.account_named(name).map(|id| &model.accounts[&id]);
    account.is_some_and(|account| !password.0.is_empty() && account.password == password.0)
}

fn execute(
    model: &mut Model,
    request: &AccountRequest,
    (credential, context): (Credential, Context),
    change: &Change,
    index: LogIndex,
) -> Result<&'static str, String> {
    let new_account = |name: &str, password: &SecretString, rank| Account {
        name: name.to_lowercase(),
        password: password.0.clone(),
        rank,
        is_suspended: false,
    };
    Ok(match (request, change) {
        (_, Change::Register { name, .. }) if model.account_named(&name.shown).is_some() => "accounts added again",
        (AccountRequest::Register { name, password, key, invitation }, Change::Register { invitation: spent, .. }) => {
            model.accounts.insert(AccountId(index.0), new_account(name, password, AccountRole::Member));
            issue(model, AccountId(index.0), key, credential)?;
            if model.effective_auth(context) == AuthMode::Open && spent.is_none() {
                return Ok("open registrations");
            }
            model.invitations.entry(invitation.0.clone()).and_modify(|invitation| invitation.uses -= 1);
            model.invitations.retain(|_, invitation| invitation.uses > 0);
            "registrations by invitation"
        }
        (AccountRequest::Administer(AdminRequest::Add { name, password, rank }), _) => {
            model.accounts.insert(AccountId(index.0), new_account(name, password, *rank));
            let administrator = model.key(credential, context).map(|key| key.account).filter(|_| model.has_level_10);
            model.added_by.extend(administrator.map(|it| (AccountId(index.0), it)));
            "accounts added"
        }
        (AccountRequest::Login { key, .. } | AccountRequest::AddKey(key), Change::AddKey { account, .. }) => {
            issue(model, *account, key, credential)?
        }
        (AccountRequest::AddBot(offer), Change::AddBot { account, .. }) => {
            let bot = Some(format!("{} [bot]", offer.label));
            ensure!(model.keys.values().all(|it| it.bot != bot || it.account == *account), "two accounts have {bot:?}");
            let number = offer.secret.0[0];
            ensure!(model.keys.get(&number).is_none_or(|it| it.bot == bot), "the existing key {number} became a bot");
            issue(model, *account, offer, credential)?;
            model.keys.entry(number).and_modify(|key| (key.bot, key.scope) = (bot, Scope::Write));
            "bots created"
        }
        (_, Change::RemoveKeys { account, keys } | Change::RevokeKeys { account, keys }) => {
            for id in keys {
                model.remove_key(*account, key_number(*id)?, false);
            }
            "keys revoked"
        }
        (_, Change::LogOut { account }) => {
            let Credential::Key(number) = credential else { return Err("a logout without a key".to_string()) };
            model.remove_key(*account, number, true);
            if *request == AccountRequest::Logout { "keys revoked" } else { "logins ended by their id" }
        }
        (
            AccountRequest::Password { new, .. }
            | AccountRequest::Administer(AdminRequest::Change { change: AccountChange::Password(new), .. }),
            Change::Password { account, .. } | Change::ResetPassword { account, .. },
        ) => {
            model.set_password(*account, &new.0);
            "passwords changed"
        }
        (
            AccountRequest::Administer(AdminRequest::Change { change: AccountChange::PasswordAndRevoke(new), .. }),
            Change::PasswordAndRevoke { account, .. },
        ) => {
            model.set_password(*account, &new.0);
            model.revoke_all(*account);
            model.added_by.remove(account);
            "passwords changed"
        }
        (_, Change::Rank { account, rank }) => {
            if model.accounts.get(account).is_some_and(|it| it.rank > *rank) {
                model.demoted_at.insert(*account, index);
            }
            if model.accounts.get(account).is_some_and(|it| it.rank < *rank)
                && model.has_level_10
                && model.identities.contains_key(account)
            {
                model.link_starts.entry(*account).or_default().has_own_role = true;
            }
            model.accounts.entry(*account).and_modify(|account| account.rank = *rank);
            "account roles changed"
        }
        (_, Change::Suspend { account, is_suspended }) => {
            model.suspend(*account, *is_suspended);
            if *is_suspended { "accounts suspended" } else { "accounts restored" }
        }
        (_, Change::Delete { account }) => {
            model.delete_account(*account);
            "accounts deleted"
        }
        (&AccountRequest::Administer(AdminRequest::Invite { ref code, uses, expires_ms }), _) => {
            if model.invitations.get(&code.0).is_none_or(|existing| existing.expires_ms <= context.time_ms) {
                model.invitations.insert(code.0.clone(), Invitation::new(model, credential, uses, expires_ms));
            }
            "invitations issued"
        }
        (_, Change::Uninvite { code }) => {
            model.invitations.retain(|text, _| invitation_id(text) != *code);
            "invitations revoked"
        }
        (_, Change::Configure(Setting::Auth(auth))) => {
            (model.auth, model.is_auth_recorded) = (*auth, true);
            "auth set by administrators"
        }
        (_, Change::Configure(Setting::ExplicitRooms(is_on))) => {
            model.has_explicit_rooms = *is_on;
            "explicit rooms set"
        }
        (_, Change::Configure(Setting::EditWindow(window))) => {
            model.edit_window_ms = window.map_or(u64::MAX, |window| window.as_ms());
            "edit windows set"
        }
        (_, Change::Destination(change)) => {
            destinations::apply(model, operations::Actor::new(model, credential, context), change)?
        }
        (AccountRequest::Ownership(request), Change::Ownership(change)) => {
            ownership::execute(model, operations::Actor::new(model, credential, context), request, change, index)?
        }
        (_, Change::Configure(Setting::Passwords(is_on))) => {
            model.has_passwords_off = !is_on;
            if *is_on { "passwords turned on" } else { "passwords turned off" }
        }
        (_, Change::Configure(setting)) => {
            model.has_had_homes |= *setting == Setting::Ordering(RoomOrdering::Home);
            "other settings changed"
        }
        (_, Change::Room(room, RoomAction::Delete)) => {
            operations::vacate_name(model, *room);
            model.rooms.remove(room);
            "rooms deleted without a session"
        }
        (_, Change::Room(..)) => "rooms moved to another home",
        _ => return Err("the model has no rule for this change".to_string()),
    })
}

/// Adds a login key, or a token if `issuer` is a key.
pub fn issue(
    model: &mut Model,
    account: AccountId,
    offer: &KeySpec,
    issuer: Credential,
) -> Result<&'static str, String> {
    let number = offer.secret.0[0];
    ensure!(!model.revoked.contains(&number), "the revoked key {number} belongs to an account again");
    if let Some(existing) = model.keys.get(&number) {
        ensure!(existing.account == account, "key {number} already belongs to another account");
        // Leave the key's permissions unchanged. If the server extended them, a later check fails when they are used.
        return Ok(if issuer == Credential::Anonymous { "logins" } else { "existing keys added again" });
    }
    let mut key = Key {
        account,
        scope: offer.reach.scope,
        rooms: offer.reach.rooms.iter().map(|name| (name.to_lowercase(), None)).collect(),
        expires_ms: if offer.expires_ms == 0 { u64::MAX } else { offer.expires_ms },
        is_token: false,
        parent: None,
        bot: None,
        recipient: None,
    };
    let mut kind = "logins";
    if let Credential::Key(parent) = issuer {
        let issuer = &model.keys[&parent];
        key.expires_ms = key.expires_ms.min(issuer.expires_ms);
        (key.is_token, key.parent) = (true, issuer.is_token.then_some(parent));
        kind = if issuer.is_token { "tokens issued by tokens" } else { "tokens issued" };
    }
    model.former_logins.remove(&number);
    let posted = model.guest_posts.iter().filter(|(guest, _)| *guest == number);
    model.thread_followers.extend(posted.map(|(_, room)| (account, *room)));
    // By naming a room in a token, its issuer confirms the name.
    for name in key.rooms.keys() {
        if let Resolution::Room(room) = names::resolve(model, Some(account), name) {
            names::confirm(model, room, account);
        }
    }
    model.keys.insert(number, key);
    Ok(kind)
}
