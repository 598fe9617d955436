//! Follows the links between accounts and the provider's users. Undoing a link ends all that the account has gained since.

use syncnet::model::AccountRole;
use syncnet::types::{AccountId, LogIndex};

use super::model::Model;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct LinkStart {
    time_ms: u64,
    last_destination: u64,
    /// Whether the account is an administrator without the link.
    pub has_own_role: bool,
}

/// Notes when keys were added and accounts were suspended, whichever command has done that.
pub fn observe(model: &mut Model, index: LogIndex, time_ms: u64) {
    model.key_times.retain(|number, _| model.keys.contains_key(number));
    for number in model.keys.keys() {
        model.key_times.entry(*number).or_insert(time_ms);
    }
    for (id, account) in &model.accounts {
        if account.is_suspended {
            model.suspended_at.entry(*id).or_insert(index);
        } else {
            model.suspended_at.remove(id);
        }
        model.link_starts.entry(*id).and_modify(|it| it.has_own_role &= account.rank == AccountRole::Administrator);
    }
}

/// Links an account, or confirms its link.
pub fn link(model: &mut Model, account: AccountId, subject: &str, time_ms: u64) -> Result<(), String> {
    ensure!(
        model.identities.iter().all(|(id, it)| *id == account || it.0 != subject),
        "two accounts are linked to {subject}"
    );
    if model.identities.get(&account).is_none_or(|it| it.0 != subject) {
        unlink(model, account);
        let has_own_role = model.accounts[&account].rank == AccountRole::Administrator;
        let start = LinkStart { time_ms, last_destination: model.last_destination, has_own_role };
        model.link_starts.extend(model.has_level_10.then_some((account, start)));
        model.identities.insert(account, (subject.to_string(), None));
    }
    model.set_password(account, "");
    Ok(())
}

pub fn unlink(model: &mut Model, account: AccountId) {
    model.identities.remove(&account);
    model.link_starts.remove(&account);
    model.refused.remove(&account);
}

/// Ends what an account's link has granted. Returns whether that was anything.
pub fn end_grants(model: &mut Model, account: AccountId) -> bool {
    let start = model.link_starts.get(&account).copied().unwrap_or_default();
    let is_granted = |number| model.keys[number].account == account && model.key_times[number] >= start.time_ms;
    let keys = Vec::from_iter(model.keys.keys().filter(|number| is_granted(number)).copied());
    model.revoked.extend(model.former_logins.iter().filter(|(_, it)| it.0 == account).map(|(number, _)| *number));
    keys.iter().for_each(|number| model.remove_key(account, *number, false));
    model.destinations.retain(|id, it| it.account != account || *id <= start.last_destination);
    let loses_role = !start.has_own_role && model.accounts[&account].rank == AccountRole::Administrator;
    model.accounts.entry(account).and_modify(|it| it.rank = if loses_role { AccountRole::Member } else { it.rank });
    loses_role || !keys.is_empty()
}
