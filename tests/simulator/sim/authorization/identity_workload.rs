//! Generates the requests of the identity mix. Any client may finish a login or use a pairing that another has started.

use serde_json::{from_value, json};
use syncnet::internals::{IdentityRequest, OwnershipRequest, PlannedChange, SyncAction};
use syncnet::model::{AccountRequest, AdminRequest, KeySecret, SecretString};
use syncnet::protocol::wire::auth::key_id;

use super::identities::BASE;
use super::model::Permission;
use super::ownership_workload::{ask, user};
use super::requests::KEYS;
use super::workload::{USERS, Workload};

/// The users of the provider. Some have the names of accounts that are not theirs.
const SUBJECTS: &[&str] = &["ann", "bob", "kim", "\u{430}nn"];

pub fn send(workload: &mut Workload<'_>) {
    if let Some(request) = login_request(workload) {
        ask(workload, AccountRequest::Identity(request));
    }
    if workload.rng.chance(if workload.permits(Permission::Administer) { 70 } else { 5 }) {
        let request = administration_request(workload);
        ask(workload, AccountRequest::Identity(request));
    }
    if workload.checker.model.has_level_10
        && workload.rng.chance(if workload.permits(Permission::Administer) { 25 } else { 2 })
    {
        let request = policy_request(workload);
        ask(workload, request);
    }
    if workload.checker.model.has_passwords_off
        && workload.rng.chance(30)
        && let Some(request) = correct_password_login(workload)
    {
        ask(workload, request);
    }
    // Each login needs a key that was never used, and only a revocation adds one to the pool.
    let model = &workload.checker.model;
    if model.keys.len() + 6 > KEYS.into() && model.revoked.len() < 150 && workload.rng.chance(50) {
        let which = key_id(&[workload.key(true); 32]).short();
        ask(workload, AccountRequest::RemoveKey { name: String::new(), which });
    }
}

fn login_request(workload: &mut Workload<'_>) -> Option<IdentityRequest> {
    let number = workload.key(false);
    let (key, label) = (SecretString(KeySecret([number; 32]).token()), workload.offer(number).label);
    Some(match workload.rng.below(20) {
        ..3 | 13 | 14 => {
            let link = workload.rng.chance(70).then(|| (workload.pick(USERS).to_string(), workload.password()));
            IdentityRequest::SsoStart { key, base: BASE.into(), link }
        }
        3..6 | 15..18 => finish(workload, key, label)?,
        10 | 11 => {
            let offer = workload.checker.requests.offers.iter().rev().nth(workload.rng.below(2) as usize)?.clone();
            let key = workload.prefer(&[offer.callback.key], &[key]);
            offer.names_person.then_some(IdentityRequest::SsoConfirm { key, label, offer: SecretString(offer.text) })?
        }
        12 if workload.rng.chance(25) => {
            IdentityRequest::EndLogin { key_id: SecretString(hex::encode(key_id(&[workload.key(true); 32]).0)) }
        }
        12 => IdentityRequest::Passwords,
        6 => pair(workload, String::new()),
        7 | 8 => {
            let recent = workload.checker.pairing_codes.iter().rev().nth(workload.rng.below(4) as usize)?.clone();
            let other = user(workload);
            IdentityRequest::UsePairing {
                name: workload.prefer(&[recent.0], &[other]),
                code: SecretString(recent.1),
                key,
                label,
            }
        }
        9 => IdentityRequest::Provider,
        _ => return None,
    })
}

/// Returns a login that nothing but the policy for passwords should prevent.
fn correct_password_login(workload: &mut Workload<'_>) -> Option<AccountRequest> {
    let number = workload.key(false);
    let accounts: Vec<_> = workload.checker.model.accounts.values().filter(|it| !it.password.is_empty()).collect();
    let account = workload.rng.pick(&accounts)?;
    let (name, password) = (account.name.clone(), SecretString(account.password.clone()));
    Some(AccountRequest::Login { name, password, key: workload.offer(number) })
}

/// Finishes a login in a browser in which another person may have a session at the provider.
fn finish(workload: &mut Workload<'_>, key: SecretString, label: String) -> Option<IdentityRequest> {
    let flow = workload.checker.requests.flows.iter().rev().nth(workload.rng.below(3) as usize)?.clone();
    let (person, session) = (workload.pick(SUBJECTS), workload.pick(SUBJECTS));
    let is_preview = workload.rng.chance(45);
    // Only a client that previews a link is safe from a provider that ignores the request for a fresh login.
    let asks_again = flow.is_fresh && !(is_preview && workload.rng.chance(30));
    let group = workload.pick(&["-", "-", "member", "member", "administrator", "administrator", "visitor"]);
    let code = format!("{} {} {group} {person}", flow.state, if asks_again { person } else { session });
    let other = workload.rng.chance(80).then(|| user(workload));
    let link = workload.prefer(&[flow.link.map(|(name, _)| name)], std::slice::from_ref(&other));
    let key = workload.prefer(&[flow.key], &[key]);
    let callback = json!({"key": key, "label": label, "base": BASE, "link": link, "name": other, "code": code, "state": flow.state});
    let request = if is_preview { IdentityRequest::SsoPreview } else { IdentityRequest::SsoFinish };
    Some(request(from_value(callback).expect("a callback")))
}

fn policy_request(workload: &mut Workload<'_>) -> AccountRequest {
    let name = user(workload);
    AccountRequest::Identity(match workload.rng.below(12) {
        ..4 => {
            let value = workload.rng.chance(50).to_string();
            return AccountRequest::Administer(AdminRequest::Configure {
                key: "chat.passwords".into(),
                value,
                force: true,
            });
        }
        4 | 5 => {
            return AccountRequest::Ownership(OwnershipRequest::AllDependents { name, change: PlannedChange::Suspend });
        }
        6 => IdentityRequest::Policy,
        7 => IdentityRequest::LinkKeepingAccess {
            name,
            subject: workload.rng.chance(30).then(|| workload.pick(SUBJECTS).into()),
        },
        _ => {
            let model = &workload.checker.model;
            let fit =
                model.accounts.iter().filter(|(id, it)| model.is_active_administrator(**id) && !it.password.is_empty());
            let name = workload.prefer(&Vec::from_iter(fit.map(|(_, it)| it.name.clone())), &[name]);
            IdentityRequest::Emergency { name, is_emergency: workload.rng.chance(70) }
        }
    })
}

fn pair(workload: &Workload<'_>, name: String) -> IdentityRequest {
    IdentityRequest::Pair { name, code: SecretString(format!("{:026}", workload.checker.requests.accounts.len())) }
}

fn administration_request(workload: &mut Workload<'_>) -> IdentityRequest {
    let name = user(workload);
    match workload.rng.below(16) {
        ..3 => pair(workload, name),
        3..10 => {
            IdentityRequest::Link { name, subject: workload.rng.chance(40).then(|| workload.pick(SUBJECTS).into()) }
        }
        10 => IdentityRequest::Links { after: String::new() },
        11 => IdentityRequest::TestProvider,
        _ => {
            let model = &workload.checker.model;
            let last_login = model.account_named(&name).and_then(|it| model.identities.get(&it)?.1);
            let action = workload.pick(&[SyncAction::Promote, SyncAction::Demote, SyncAction::Suspend]);
            IdentityRequest::Sync { name, last_login, action }
        }
    }
}
