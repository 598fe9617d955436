//! Checks single sign-on, links, pairings and directory syncs, and simulates the identity provider.
//!
//! An authorization code is `STATE USER ROLE`. Like PKCE, the provider accepts it only for the login with that state, but
//! unlike a real one it accepts it any number of times.

use syncnet::chat::command::NewKey;
use syncnet::internals::{
    IdentityChange as Change, IdentityRequest as Request, IdentityResponse as Response, ProviderError, ProviderJob,
    ProviderReport, ProviderUser, SyncAction,
};
use syncnet::model::{self, AccountRequest, AccountRole, ErrorCode, KeySecret, KeySpec, SecretString};
use syncnet::protocol::wire::auth::invitation_id;
use syncnet::types::{AccountId, LogIndex};

use super::credentials::{accepts_password, issue};
use super::integrations::token_number;
use super::model::{Account, Credential, Invitation, Model, Permission};
use super::operations::Actor;
use super::reads::{Disclosure, Read};
use super::requests::{Requests, Sender, key_number};

pub const BASE: &str = "https://chat.test/";
pub const SETTINGS: &str = r#"
    chat.auth = "closed"
    tls.plain = "anywhere"
    oidc = { issuer = "https://id.test", client_id = "c", client_secret_file = "s", allow = { groups = "staff" } }
"#;
const PAIRING_MS: u64 = 300_000;

/// A login that a server has started.
#[derive(Clone)]
pub struct Flow {
    pub state: String,
    pub key: SecretString,
    pub link: Option<(String, SecretString)>,
}

/// Returns the state, the user and the role.
fn parse_code(code: &SecretString) -> (&str, &str, Option<AccountRole>) {
    let [state, user, role] = Vec::from_iter(code.0.split(' '))[..] else { panic!("a code has three words") };
    (state, user, [AccountRole::Member, AccountRole::Administrator].into_iter().find(|it| it.name() == role))
}

pub fn call_provider(job: ProviderJob) -> ProviderReport {
    match job {
        ProviderJob::Authorize(flow) => ProviderReport::Redirect { url: String::new(), state: flow.state },
        ProviderJob::Redeem { flow, code, .. } => match parse_code(&code) {
            (state, user, role) if state == flow.state => ProviderReport::User(ProviderUser {
                issuer: "https://id.test".into(),
                subject: user.into(),
                name: Ok(user.into()),
                full_name: String::new(),
                missing_claim: None,
                is_administrator: role.map(|it| it == AccountRole::Administrator),
            }),
            _ => ProviderReport::Failed(ProviderError(ErrorCode::SsoExpired, String::new())),
        },
        _ => ProviderReport::Checks(Vec::new()),
    }
}

fn requests_of(read: &Read) -> impl Iterator<Item = &Request> {
    read.requests.iter().filter_map(|(_, request)| match request {
        model::Request::Account { ask, .. } if let AccountRequest::Identity(request) = &**ask => Some(request),
        _ => None,
    })
}

/// Returns the login that a response has started, unless several requests have its id.
pub fn started_flow(read: &Read) -> Option<Flow> {
    let Disclosure::SignOn(response) = &read.disclosure else { return None };
    match (&**response, &Vec::from_iter(requests_of(read))[..]) {
        (Response::Redirect { state, .. }, [Request::SsoStart { key, link, .. }]) => {
            Some(Flow { state: state.clone(), key: key.clone(), link: link.clone() })
        }
        _ => None,
    }
}

/// Returns true if `change`, taken from the log, matches `request`.
pub fn is_request_for(model: &Model, request: &Request, change: &Change) -> bool {
    let is_named = |name: &str, id| model.account_named(name) == Some(id);
    let is_key =
        |token, label: &str, key: &NewKey| key_number(key.id) == Ok(token_number(token)) && *key.label == *label;
    match (request, change) {
        (Request::SsoFinish(it), Change::Register { key, .. } | Change::LogIn { key, .. }) => {
            is_key(&it.key, &it.label, key)
        }
        (Request::Pair { name, code }, Change::Pair { account, code: id }) => {
            (name.is_empty() || is_named(name, *account)) && invitation_id(&code.0) == *id
        }
        (Request::UsePairing { name, key: token, label, .. }, Change::UsePairing { account, key, .. }) => {
            is_named(name, *account) && is_key(token, label, key)
        }
        (Request::Link { name, subject }, Change::Link { account, id }) => {
            is_named(name, *account) && subject.as_deref() == id.as_ref().map(|id| &*id.subject)
        }
        (Request::Sync { name, last_login, action }, Change::Sync { account, login_ms, action: taken }) => {
            is_named(name, *account) && (last_login, action) == (login_ms, taken)
        }
        _ => false,
    }
}

/// Returns `None` if it depends on more than the credential: on the provider, or on the operator channel.
pub fn permits(model: &Model, actor: Actor, request: &Request) -> Option<bool> {
    let is_login =
        model.key(actor.credential, actor.context).is_some_and(|key| !key.is_token) && actor.is_unrestricted(model);
    Some(match request {
        Request::SsoStart { .. } | Request::SsoFinish(_) => return None,
        Request::Pair { .. } | Request::Link { .. } if actor.credential == Credential::Operator => return None,
        Request::Pair { name, .. } => is_login && (name.is_empty() || model.account_named(name) == actor.account),
        Request::Link { .. } => false,
        Request::UsePairing { name, code, .. } => {
            let pairing = model.account_named(name).and_then(|account| model.pairings.get(&account));
            pairing.is_some_and(|(valid, link)| *valid == code.0 && actor.context.time_ms < link.expires_ms)
        }
        Request::Provider => true,
        _ => actor.has(model, Permission::Administer),
    })
}

pub fn authorize(
    model: &Model,
    (requests, sender): (&Requests, &Sender),
    actor: Actor,
    request: &Request,
) -> Result<(), String> {
    if let Request::SsoFinish(it) = request {
        let flow = requests.flows.iter().find(|flow| flow.state == parse_code(&it.code).0);
        let flow = flow.filter(|flow| flow.key == it.key).ok_or("a code has logged in another key than its own")?;
        let has_password =
            |name| flow.link.as_ref().is_some_and(|(_, password)| accepts_password(model, name, password));
        ensure!(it.link.as_deref().is_none_or(has_password), "an account was linked without its password");
        return Ok(());
    }
    let is_permitted = permits(model, actor, request).unwrap_or(sender.credentials.contains(&Credential::SecretProof));
    ensure!(is_permitted, "{:?} may not request {request:?}", actor.credential);
    Ok(())
}

/// Applies a permitted change. Returns the name of the coverage counter to increment.
pub fn execute(
    model: &mut Model,
    actor: Actor,
    request: &Request,
    change: &Change,
    index: LogIndex,
) -> Result<&'static str, String> {
    let now_ms = actor.context.time_ms;
    match (request, change) {
        (Request::SsoFinish(it), _) => {
            let (_, user, role) = parse_code(&it.code);
            let linked = model.identities.iter().find(|(_, (subject, _))| subject == user).map(|(id, _)| *id);
            let (account, kind) = match (change, &it.link) {
                (Change::Register { name, .. }, None) => {
                    ensure!(model.account_named(&name.shown).is_none(), "a sign-on has taken over a name");
                    let (name, rank) = (name.shown.to_lowercase(), AccountRole::Member);
                    model.accounts.insert(
                        AccountId(index.0),
                        Account { name, password: String::new(), rank, is_suspended: false },
                    );
                    (AccountId(index.0), "accounts created by sign-on")
                }
                (&Change::LogIn { account, .. }, None) if linked == Some(account) => (account, "sign-ons"),
                (&Change::LogIn { account, .. }, Some(name)) if model.account_named(name) == Some(account) => {
                    if model.account_named(user) != Some(account) {
                        model.unconfirmed_links.insert(account, false);
                    }
                    (account, "accounts linked by their users")
                }
                _ => return Err(format!("{user} has signed on to an account that is not theirs")),
            };
            ensure!(
                model.unconfirmed_links.get(&account) != Some(&true),
                "access from a password has outlived a revocation"
            );
            link(model, account, user, Some(now_ms))?;
            model.accounts.entry(account).and_modify(|it| it.rank = role.unwrap_or(it.rank));
            log_in(model, account, &it.key).map(|()| kind)
        }
        (Request::UsePairing { key, .. }, &Change::UsePairing { account, .. }) => {
            model.pairings.remove(&account);
            log_in(model, account, key).map(|()| "devices paired")
        }
        (Request::Pair { code, .. }, &Change::Pair { account, .. }) => {
            ensure!(actor.account.is_none_or(|own| own == account), "a user has paired another account");
            let pairing = Invitation::new(model, actor.credential, 1, now_ms + PAIRING_MS);
            model.pairings.insert(account, (code.0.clone(), pairing));
            Ok(if actor.account.is_some() { "pairings by users" } else { "pairings by the operator" })
        }
        (Request::Link { subject: Some(subject), .. }, &Change::Link { account, .. }) => {
            let login_ms = model.identities.get(&account).filter(|it| it.0 == *subject).and_then(|it| it.1);
            model.unconfirmed_links.remove(&account);
            link(model, account, subject, login_ms).map(|()| "accounts linked by the operator")
        }
        (_, Change::Link { account, .. }) => {
            model.identities.remove(account);
            model.unconfirmed_links.remove(account);
            Ok("accounts unlinked")
        }
        (_, &Change::Sync { account, action, .. }) => sync(model, account, action).map(|()| "accounts synced"),
        _ => Err("the model has no rule for this change".to_string()),
    }
}

fn link(model: &mut Model, account: AccountId, subject: &str, login_ms: Option<u64>) -> Result<(), String> {
    ensure!(
        model.identities.iter().all(|(id, it)| *id == account || it.0 != subject),
        "two accounts are linked to {subject}"
    );
    model.identities.insert(account, (subject.to_string(), login_ms));
    model.set_password(account, "");
    Ok(())
}

fn log_in(model: &mut Model, account: AccountId, token: &SecretString) -> Result<(), String> {
    let number = token_number(token);
    ensure!(!model.accounts[&account].is_suspended, "a suspended account has logged in");
    ensure!(!model.keys.contains_key(&number) && !model.former_logins.contains_key(&number), "key {number} is not new");
    issue(model, account, &KeySpec { secret: KeySecret([number; 32]), ..KeySpec::default() }, Credential::Anonymous)
        .map(drop)
}

fn sync(model: &mut Model, account: AccountId, action: SyncAction) -> Result<(), String> {
    ensure!(model.identities.contains_key(&account), "a sync has changed an account that is not linked");
    let has_administrator =
        |model: &Model| model.accounts.values().any(|it| it.rank == AccountRole::Administrator && !it.is_suspended);
    let had_administrator = has_administrator(model);
    if action == SyncAction::Suspend {
        model.suspend(account, true);
    } else {
        let rank = if action == SyncAction::Promote { AccountRole::Administrator } else { AccountRole::Member };
        model.accounts.entry(account).and_modify(|it| it.rank = rank);
    }
    ensure!(has_administrator(model) || !had_administrator, "a sync has removed the last administrator");
    Ok(())
}

/// Checks what must hold after every command, whichever it was.
pub fn check_invariants(model: &Model) -> Result<(), String> {
    for account in model.identities.keys() {
        let has_password = !model.accounts[account].password.is_empty() || model.reset_links.contains_key(account);
        ensure!(!has_password, "a linked account has a password or a reset link");
    }
    let mut people = model.identities.keys().chain(model.pairings.keys());
    ensure!(people.all(|it| !model.integrations.contains_key(it)), "an integration is linked or paired");
    Ok(())
}

/// Returns whether the client may get this response in this state.
pub fn may_read(model: &Model, actor: Actor, response: &Response, read: &Read) -> bool {
    let is_login = |token, name: &str| {
        model
            .keys
            .get(&token_number(token))
            .is_some_and(|key| !key.is_token && model.account_named(name) == Some(key.account))
    };
    requests_of(read).any(|request| match (request, response) {
        (Request::SsoStart { link, .. }, Response::Redirect { .. }) => {
            link.as_ref().is_none_or(|(name, password)| accepts_password(model, name, password))
        }
        (Request::SsoFinish(it), Response::LoggedIn { name }) => is_login(&it.key, name),
        (Request::UsePairing { key, .. }, Response::LoggedIn { name }) => is_login(key, name),
        (Request::SsoFinish(_), Response::NameNeeded { .. }) => true,
        (Request::Provider, Response::Provider { linked, .. }) => {
            *linked == actor.account.is_some_and(|it| model.identities.contains_key(&it))
        }
        (Request::Links { .. }, Response::Links { accounts, .. }) => {
            actor.has(model, Permission::Administer) && accounts.len() == model.identities.len()
        }
        (Request::TestProvider, Response::Checks(_)) => actor.has(model, Permission::Administer),
        _ => false,
    })
}
