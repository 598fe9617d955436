//! Decides who may make an account change, and whom else it concerns.

use crate::chat::access::Access;
use crate::chat::accounts::Principal;
use crate::chat::accounts::identities::LinkTrust;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::actor::Actor;
use crate::chat::authorization::{Permission, authorize};
use crate::chat::command::{AccountCommand, Change};
use crate::chat::delivery::Destinations;
use crate::chat::homes::routing::authorize_room_action;
use crate::chat::ownership::OwnershipChange;
use crate::chat::ownership::dependents::Cause;
use crate::config::Setting;
use crate::model::{AccountRole, AuthMode, ErrorCode, SyncAction};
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
    // A key can be logged out, and then logged in to an administrator's account, while its request is pending.
    let has_switched = |account| {
        access.env.level >= FeatureLevel::OWN_CHANGES
            && matches!(principal, Principal::Account(own, _) if own.id != account)
    };
    match &command.change {
        change
            if admin_check.is_ok() && user_changed_by(change).is_some_and(|it| access.accounts.is_integration(it)) =>
        {
            Err(ErrorCode::NotForIntegrations)
        }
        Change::Ownership(change) => authorize_ownership(access, command.by, change),
        Change::Identity(change) => authorize_identity(access, command.by, change),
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
        Change::AddKey { account, .. } | Change::AddBot { account, .. } if has_switched(*account) => {
            own(*account).and(Err(ErrorCode::NotPermitted))
        }
        Change::Password { account, generation, .. }
            if own(*account).is_ok() && (needs_password_check(*account) || has_switched(*account)) =>
        {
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
        // An administrator could otherwise create an account that the identity provider does not control.
        Change::Configure(Setting::Passwords(_)) => authorize(access.env.auth, principal, Permission::GrantLogin),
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
        // The link is the credential, and is checked when it is used.
        Change::TakeAlert(_) => Ok(()),
        Change::Room(room, action) => authorize_room_action(access, command.by, *room, *action),
    }
}

fn authorize_ownership(
    Access { env, accounts, .. }: Access<'_>,
    by: Actor,
    change: &OwnershipChange,
) -> Result<(), ErrorCode> {
    let principal = accounts.principal_of_actor(env, by);
    let uses_token = matches!(by, Actor::Key(key) if accounts.is_token(&key));
    match *change {
        _ if !env.has_ownership() => Err(ErrorCode::NotYet),
        OwnershipChange::UseResetLink { account, code, .. } => {
            accounts.check_reset_link(account, code, env.clock.time_ms)
        }
        // The holder of a token could otherwise lock the user out, or obtain a login.
        OwnershipChange::EndOtherAccess { account } if uses_token || principal.account_id() != Some(account) => {
            Err(ErrorCode::NotPermitted)
        }
        OwnershipChange::ResetLink { account, .. } if uses_token && principal.account_id() == Some(account) => {
            Err(ErrorCode::NotPermitted)
        }
        OwnershipChange::EndOtherAccess { .. } => authorize(env.auth, principal, Permission::ManageOwnAccount),
        _ => authorize(env.auth, principal, Permission::Administer),
    }
}

fn authorize_identity(
    Access { env, accounts, .. }: Access<'_>,
    by: Actor,
    change: &IdentityChange,
) -> Result<(), ErrorCode> {
    let principal = accounts.principal_of_actor(env, by);
    let uses_login = matches!(by, Actor::Key(key) if !accounts.is_token(&key));
    match *change {
        _ if env.level < change.level() => Err(ErrorCode::NotYet),
        // Another login may have taken the identity or the name.
        IdentityChange::Register { ref id, ref name, .. } => {
            let is_free = accounts.identities().check_free(id).is_ok() && accounts.named(&name.folded).is_none();
            if is_free { Ok(()) } else { Err(ErrorCode::SsoExpired) }
        }
        IdentityChange::LogIn { account, generation, .. }
        | IdentityChange::SignOn { account, generation, .. }
        | IdentityChange::Refuse { account, generation, .. } => {
            let account =
                accounts.get(account).filter(|it| it.generation == generation).ok_or(ErrorCode::SsoExpired)?;
            match accounts.identities().of(account.id) {
                _ if account.is_suspended => Err(ErrorCode::Suspended),
                Some(link) if link.trust == LinkTrust::Blocked && change.key().is_some() => Err(ErrorCode::LinkBlocked),
                _ => Ok(()),
            }
        }
        IdentityChange::UsePairing { account, code, .. } => accounts.check_pairing(account, code, env.clock.time_ms),
        // The holder of a token could otherwise obtain a login.
        IdentityChange::Pair { account, .. } if uses_login && principal.account_id() == Some(account) => {
            authorize(env.auth, principal, Permission::ManageOwnAccount)
        }
        IdentityChange::Pair { .. }
        | IdentityChange::Link { .. }
        | IdentityChange::LinkKeepingAccess { .. }
        | IdentityChange::Emergency { .. } => authorize(env.auth, principal, Permission::GrantLogin),
        IdentityChange::Sync { account, login_ms, action } => {
            authorize(env.auth, principal, Permission::Administer)?;
            accounts.identities().of(account).filter(|link| link.login_ms == login_ms).ok_or(ErrorCode::StaleSync)?;
            let removes_last = action != SyncAction::Promote && accounts.is_last_administrator(account);
            if removes_last { Err(ErrorCode::LastAdministrator) } else { Ok(()) }
        }
    }
}

/// Returns the account whose link a change undoes. A link to another issuer only moves the user to that provider.
pub(super) fn undone_link(Access { env, accounts, .. }: Access<'_>, change: &Change) -> Option<AccountId> {
    let Change::Identity(IdentityChange::Link { account, id }) = change else { return None };
    let old = &accounts.identities().of(*account).filter(|_| env.guards_sign_on())?.id;
    id.as_ref().is_none_or(|new| new.issuer == old.issuer && new.subject != old.subject).then_some(*account)
}

/// Returns the account to which a change gives something that only a person can have.
fn user_changed_by(change: &Change) -> Option<AccountId> {
    match *change {
        Change::AddKey { account, .. }
        | Change::AddBot { account, .. }
        | Change::Password { account, .. }
        | Change::ResetPassword { account, .. }
        | Change::PasswordAndRevoke { account, .. }
        | Change::Rank { account, .. }
        | Change::Identity(
            IdentityChange::Link { account, .. }
            | IdentityChange::LinkKeepingAccess { account, .. }
            | IdentityChange::Emergency { account, .. }
            | IdentityChange::Pair { account, .. },
        )
        | Change::Ownership(OwnershipChange::ResetLink { account, .. }) => Some(account),
        _ => None,
    }
}

/// Returns the account whose notices get the command's audit entry if it is applied.
pub(super) fn account_notified_by(
    access: Access<'_>,
    destinations: &Destinations,
    command: &AccountCommand<'_>,
) -> Option<AccountId> {
    let own = access.accounts.principal_of_actor(access.env, command.by).account_id();
    match command.change {
        Change::Password { account, .. }
        | Change::ResetPassword { account, .. }
        | Change::PasswordAndRevoke { account, .. } => {
            (access.env.level >= FeatureLevel::ISSUERS && own != Some(account)).then_some(account)
        }
        Change::Ownership(
            OwnershipChange::ResetLink { account, code: Some(_) }
            | OwnershipChange::UseResetLink { account, .. }
            | OwnershipChange::RemoveDestination { account, .. },
        )
        | Change::Identity(
            IdentityChange::LogIn { account, link: Some(_), .. }
            | IdentityChange::SignOn { account, link: Some(_), .. }
            | IdentityChange::Link { account, .. }
            | IdentityChange::LinkKeepingAccess { account, .. }
            | IdentityChange::Emergency { account, .. }
            | IdentityChange::UsePairing { account, .. },
        ) => Some(account),
        Change::Identity(IdentityChange::Pair { account, .. }) => (own != Some(account)).then_some(account),
        Change::Destination(ref change) if let Some((target, _)) = change.addition() => {
            own.filter(|own| access.env.has_ownership() && destinations.of(*own).all(|(_, old)| old.target != *target))
        }
        _ => None,
    }
}

/// Returns the account that loses some of its access if the command is applied, and how.
pub(crate) fn access_ended_by(access: Access<'_>, command: &AccountCommand<'_>) -> Option<(AccountId, Cause)> {
    let accounts = access.accounts;
    Some(match (&command.change, command.by) {
        (change, _) if let Some(account) = undone_link(access, change) => {
            (account, Cause::Revoke(accounts.with_derived(account, accounts.keys_since_link(account))))
        }
        (&Change::Suspend { account, is_suspended: true }, _)
        | (&Change::Identity(IdentityChange::Sync { account, action: SyncAction::Suspend, .. }), _) => {
            (account, Cause::Suspend { revokes: false })
        }
        (&Change::Delete { account }, _) => (account, Cause::Delete),
        (&Change::PasswordAndRevoke { account, .. }, _) => (account, Cause::RevokeAll),
        (Change::RemoveKeys { account, keys } | Change::RevokeKeys { account, keys }, _) => {
            (*account, Cause::Revoke(accounts.with_derived(*account, keys.clone())))
        }
        (&Change::Ownership(OwnershipChange::Offboard { account, revoke_keys, .. }), _) => {
            (account, Cause::Suspend { revokes: revoke_keys })
        }
        (&Change::Ownership(OwnershipChange::EndOtherAccess { account }), Actor::Key(own)) => {
            (account, Cause::RevokeOthers(own))
        }
        _ => return None,
    })
}

/// Returns the administrator who will lose the role, or all keys, if the change is applied.
pub(super) fn administrator_removed_by(access: Access<'_>, change: &Change) -> Option<AccountId> {
    let accounts = access.accounts;
    if let Some(account) = undone_link(access, change) {
        return accounts.has_role_from_link(account).then_some(account);
    }
    if let Change::Identity(IdentityChange::SignOn { account, .. }) = *change
        && accounts.is_last_administrator(account)
    {
        return None;
    }
    let (Change::Rank { account, rank: AccountRole::Member }
    | Change::Suspend { account, is_suspended: true }
    | Change::Delete { account }
    | Change::Ownership(OwnershipChange::Offboard { account, .. })
    | Change::Identity(
        IdentityChange::LogIn { account, rank: Some(AccountRole::Member), .. }
        | IdentityChange::SignOn { account, rank: Some(AccountRole::Member), .. }
        | IdentityChange::Sync { account, action: SyncAction::Demote | SyncAction::Suspend, .. },
    )
    | Change::PasswordAndRevoke { account, .. }) = change
    else {
        return None;
    };
    accounts.get(*account).filter(|it| it.rank == AccountRole::Administrator).map(|it| it.id)
}
