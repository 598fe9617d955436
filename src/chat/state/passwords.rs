//! Decides which accounts can have and use a password. Any password bypasses the identity provider and its second factor.

use crate::chat::access::Access;
use crate::chat::accounts::Accounts;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::actor::Actor;
use crate::chat::alerts::announcements::Announcement;
use crate::chat::command::{AccountCommand, Change};
use crate::chat::ownership::OwnershipChange;
use crate::config::Setting;
use crate::model::ErrorCode;
use crate::types::AccountId;

/// Checks an authorized change against the links, the emergency accounts and the setting `chat.passwords`.
pub(super) fn check_passwords(access: Access<'_>, command: &AccountCommand<'_>) -> Result<(), ErrorCode> {
    let Access { env, accounts, .. } = access;
    match command.change {
        Change::Password { account, hash: Some(_), .. }
        | Change::ResetPassword { account, hash: Some(_), .. }
        | Change::PasswordAndRevoke { account, hash: Some(_) }
        | Change::Ownership(
            OwnershipChange::ResetLink { account, code: Some(_) } | OwnershipChange::UseResetLink { account, .. },
        ) => check_new_password(access, command.by, account),
        Change::AddKey { account, .. } if command.by.is_anonymous() && !accounts.allows_password(env, account) => {
            Err(ErrorCode::PasswordsOff)
        }
        Change::Register { password: Some(_), .. } | Change::Invite { .. } if !env.has_passwords() => {
            Err(ErrorCode::PasswordsOff)
        }
        Change::Configure(Setting::Passwords(false)) if !accounts.has_emergency_administrator() => {
            Err(ErrorCode::NoEmergencyAdministrator)
        }
        Change::Identity(
            IdentityChange::LogIn { account, link: Some(_), .. }
            | IdentityChange::SignOn { account, link: Some(_), .. }
            | IdentityChange::Link { account, id: Some(_) }
            | IdentityChange::LinkKeepingAccess { account, id: Some(_) },
        ) if accounts.is_emergency(account) => Err(ErrorCode::EmergencyAccount),
        // An administrator could otherwise replace it with an account of the same name.
        Change::Delete { account } if is_other_users_emergency_account(access, command.by, account) => {
            Err(ErrorCode::EmergencyAccount)
        }
        _ => Ok(()),
    }
}

fn is_other_users_emergency_account(Access { env, accounts, .. }: Access<'_>, by: Actor, account: AccountId) -> bool {
    accounts.is_emergency(account)
        && accounts.principal_of_actor(env, by).account_id().is_some_and(|own| own != account)
}

fn check_new_password(
    access @ Access { env, accounts, .. }: Access<'_>,
    by: Actor,
    account: AccountId,
) -> Result<(), ErrorCode> {
    if accounts.identities().of(account).is_some() {
        Err(ErrorCode::LinkedAccount)
    } else if !accounts.allows_password(env, account) {
        Err(ErrorCode::PasswordsOff)
    } else if is_other_users_emergency_account(access, by, account) {
        Err(ErrorCode::EmergencyAccount)
    } else {
        Ok(())
    }
}

/// Returns what the administrators are told if the command has logged in an emergency account.
pub(super) fn emergency_login(accounts: &Accounts, command: &AccountCommand<'_>) -> Option<Announcement> {
    let (account, key, method) = match &command.change {
        Change::AddKey { account, key, .. } if command.by.is_anonymous() => (account, key, "its password"),
        Change::Identity(IdentityChange::UsePairing { account, key, .. }) => (account, key, "a pairing link"),
        _ => return None,
    };
    let (name, id) = (&command.name, key.id.short());
    accounts.is_emergency(*account).then(|| {
        Announcement::for_everyone(&format!(
            "The emergency account {name} has logged in with {method} (key {id}). If no one expected that, have an \
             operator run `syncnetctl user password --revoke-keys {name}`."
        ))
    })
}
