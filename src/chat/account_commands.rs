//! Decides who may make an account change, and whom else it concerns.

use super::access::Access;
use super::accounts::{Accounts, Principal};
use super::actor::Actor;
use super::authorization::{Permission, authorize};
use super::command::{AccountCommand, Change};
use super::homes::routing::authorize_room_action;
use crate::model::{AccountRole, AuthMode, ErrorCode};
use crate::types::{AccountId, FeatureLevel};

/// Checks that the requester may make the change.
pub(super) fn authorize_account_command(access: Access<'_>, command: &AccountCommand<'_>) -> Result<(), ErrorCode> {
    let principal = access.accounts.principal_of_actor(access.env, command.by);
    let admin_check = authorize(access.env.auth, principal, Permission::Administer);
    let own = |account: AccountId| match principal {
        Principal::Account(own, _) if own.id == account => {
            authorize(access.env.auth, principal, Permission::ManageOwnAccount)
        }
        _ => admin_check,
    };
    // Checks that the password has not changed since the server verified it.
    let check_generation = |account: AccountId, generation: u32| match access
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
            || (access.env.is_hardened() && matches!(principal, Principal::Account(own, _) if own.id == account))
    };
    match &command.change {
        Change::Register { rank, key, invitation, .. } => {
            if admin_check.is_ok() {
                return Ok(());
            }
            let is_invited =
                invitation.is_some_and(|code| access.accounts.is_valid_invitation(&code, access.env.clock.time_ms));
            if *rank != AccountRole::Member || key.is_none() {
                admin_check
            } else if access.env.auth == AuthMode::Open || is_invited {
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
        Change::ResetPassword { account, generation, .. } if admin_check.is_ok() && needs_password_check(*account) => {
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
        Change::Destination(_) => authorize(access.env.auth, principal, Permission::ManageOwnAccount),
        Change::Room(room, action) => authorize_room_action(access, command.by, *room, *action),
    }
}

/// Returns the account whose password the command resets, unless that is the caller's own.
pub(super) fn account_reset_by(access: Access<'_>, command: &AccountCommand<'_>) -> Option<AccountId> {
    let (Change::Password { account, .. }
    | Change::ResetPassword { account, .. }
    | Change::PasswordAndRevoke { account, .. }) = command.change
    else {
        return None;
    };
    let is_own = access.accounts.principal_of_actor(access.env, command.by).account_id() == Some(account);
    (access.env.level >= FeatureLevel::ISSUERS && !is_own).then_some(account)
}

/// Returns the administrator who will lose the role, or all keys, if the change is applied.
pub(super) fn administrator_removed_by(accounts: &Accounts, change: &Change) -> Option<AccountId> {
    let (Change::Rank { account, rank: AccountRole::Member }
    | Change::Suspend { account, is_suspended: true }
    | Change::Delete { account }
    | Change::PasswordAndRevoke { account, .. }) = change
    else {
        return None;
    };
    accounts.get(*account).filter(|it| it.rank == AccountRole::Administrator).map(|it| it.id)
}
