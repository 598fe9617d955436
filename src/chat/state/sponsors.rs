//! Decides which account changes make an administrator the sponsor of an account.

use crate::chat::access::Access;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::accounts::sponsors::Sponsor;
use crate::chat::accounts::{Accounts, Issuer};
use crate::chat::command::{AccountCommand, Change};
use crate::chat::env::Env;
use crate::chat::ownership::OwnershipChange;
use crate::model::{AccountRole, SyncAction};
use crate::types::{AccountId, FeatureLevel};

/// Returns the user who is behind a command. It must not have been applied yet, because that uses up its invitation or link.
pub(super) fn sponsor_of(Access { env, accounts, .. }: Access<'_>, command: &AccountCommand<'_>) -> Option<AccountId> {
    let issuer = match command.change {
        Change::Register { invitation: Some(code), .. } => accounts.issuer(&code)?,
        Change::Ownership(OwnershipChange::UseResetLink { account, .. }) => accounts.reset_link_issuer(account)?,
        _ => return accounts.principal_of_actor(env, command.by).account_id(),
    };
    if let Issuer::Account(account, _) = issuer { Some(account) } else { None }
}

/// Updates the sponsors after a command has changed something. `sponsor` is the result of [`sponsor_of`].
pub(super) fn record_sponsor(
    accounts: &mut Accounts,
    env: &Env,
    command: &AccountCommand<'_>,
    sponsor: Option<AccountId>,
) {
    if env.level < FeatureLevel::SPONSORS {
        return;
    }
    // After that, an earlier sponsor has neither the password nor a key, unless the sponsor has done it from that account.
    if let Change::PasswordAndRevoke { account, .. } = command.change
        && sponsor != Some(account)
    {
        accounts.sponsors_mut().clear(account);
    }
    let account = match command.change {
        Change::Register { ref name, .. } => accounts.named(&name.folded).map(|account| account.id),
        Change::Password { account, hash: Some(_), .. }
        | Change::ResetPassword { account, hash: Some(_), .. }
        | Change::PasswordAndRevoke { account, hash: Some(_) }
        | Change::Ownership(OwnershipChange::UseResetLink { account, .. })
        | Change::Rank { account, rank: AccountRole::Administrator }
        | Change::Identity(IdentityChange::Sync { account, action: SyncAction::Promote, .. })
        | Change::Suspend { account, is_suspended: false } => Some(account).filter(|it| !accounts.is_integration(*it)),
        _ => None,
    };
    if let Some((account, sponsor)) = account.zip(sponsor.filter(|sponsor| accounts.get(*sponsor).is_some())) {
        accounts.sponsors_mut().add(account, Sponsor::Account(sponsor));
    }
}
