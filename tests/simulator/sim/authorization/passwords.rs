//! Checks that, while passwords are off, only emergency accounts get or use one, and that no administrator can take over such
//! an account.

use syncnet::chat::command::{AccountCommand, Actor, Change};
use syncnet::config::Setting;
use syncnet::internals::IdentityChange;
use syncnet::types::AccountId;

use super::model::Model;
use super::requests::key_number;

/// Compares the model before and after a successful account change.
pub fn check_change(before: &Model, after: &Model, command: &AccountCommand<'_>) -> Result<(), String> {
    let is_emergency = |id: &AccountId| before.emergency_accounts.contains(id);
    let may_have = |id: &AccountId| !before.has_passwords_off || is_emergency(id);
    let own =
        if let Actor::Key(id) = command.by { before.keys.get(&key_number(id)?).map(|key| key.account) } else { None };
    for (id, account) in after.accounts.iter().filter(|(_, it)| !it.password.is_empty()) {
        if before.accounts.get(id).is_none_or(|old| old.password != account.password) {
            ensure!(may_have(id), "{} has got a password while passwords are off", account.name);
            ensure!(
                !is_emergency(id) || own.is_none_or(|own| own == *id),
                "another user has set an emergency password"
            );
        }
    }
    for (id, (_, link)) in after.reset_links.iter().filter(|(id, _)| after.emergency_accounts.contains(id)) {
        ensure!(link.issuer.is_none_or(|(issuer, _)| issuer == *id), "another user can set an emergency password");
    }
    ensure!(
        after.emergency_accounts.iter().all(|id| !after.identities.contains_key(id)),
        "an emergency account is linked"
    );
    match &command.change {
        Change::AddKey { account, .. } if command.by == Actor::Anonymous => {
            ensure!(may_have(account), "a password has logged in while passwords are off");
        }
        Change::Delete { account } if is_emergency(account) => {
            ensure!(own.is_none_or(|own| own == *account), "another user has deleted an emergency account");
        }
        Change::Invite { .. } => {
            ensure!(!before.has_passwords_off, "an invitation was created while passwords are off");
        }
        Change::Configure(Setting::Passwords(false)) => {
            let can_log_in =
                |id: &AccountId| before.is_active_administrator(*id) && !before.accounts[id].password.is_empty();
            ensure!(
                before.emergency_accounts.iter().any(can_log_in),
                "passwords are off without an emergency administrator"
            );
        }
        _ => {}
    }
    Ok(())
}

/// Returns a text that an announcement to all administrators must contain after the change.
pub fn expected_announcement(before: &Model, after: &Model, command: &AccountCommand<'_>) -> Option<String> {
    let name = &command.name;
    match &command.change {
        Change::AddKey { account, .. } | Change::Identity(IdentityChange::UsePairing { account, .. })
            if command.by == Actor::Anonymous && before.emergency_accounts.contains(account) =>
        {
            Some(format!("emergency account {name} has logged in"))
        }
        Change::Identity(IdentityChange::Refuse { account, .. }) if !before.refused.contains(account) => {
            Some(format!("{name}, whose logins"))
        }
        Change::Identity(IdentityChange::SignOn { account, .. })
            if after.accounts[account].rank < before.accounts[account].rank =>
        {
            Some(format!("demoted {name}"))
        }
        _ => None,
    }
}
