//! Checks single sign-on, links, pairings and directory syncs, and simulates the identity provider.
//!
//! An authorization code is `STATE USER ROLE PERSON`. The provider has authenticated USER, and PERSON is at the keyboard. They
//! differ if two people share a browser that has a session at the provider. The role `visitor` is refused. Like PKCE, the provider accepts it only for the login with that state, but
//! unlike a real one it accepts it any number of times.

use syncnet::chat::command::{self, NewKey};
use syncnet::internals::{
    IdentityChange as Change, IdentityRequest as Request, IdentityResponse as Response, ProviderError, ProviderJob,
    ProviderReport, ProviderUser, RefusedUser, SsoCallback, SyncAction,
};
use syncnet::model::{self, AccountRequest, AccountRole, ErrorCode, KeySecret, KeySpec, SecretString};
use syncnet::protocol::wire::auth::invitation_id;
use syncnet::types::{AccountId, LogIndex};

use super::credentials::{accepts_password, issue};
use super::integrations::token_number;
use super::links;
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
const FRESH: &str = "prompt=login";
const PAIRING_MS: u64 = 300_000;

/// A login that a server has started.
#[derive(Clone)]
pub struct Flow {
    pub state: String,
    pub key: SecretString,
    pub link: Option<(String, SecretString)>,
    /// Whether the provider is asked to ignore the browser's session.
    pub is_fresh: bool,
}

/// A link that a server has offered.
#[derive(Clone)]
pub struct Offer {
    pub text: String,
    /// Whether it names the person at the keyboard, who otherwise cancels.
    pub names_person: bool,
    pub callback: SsoCallback,
}

struct Code<'a> {
    state: &'a str,
    user: &'a str,
    role: Option<AccountRole>,
    is_refused: bool,
    person: &'a str,
}

fn parse_code(code: &SecretString) -> Code<'_> {
    let [state, user, group, person] = Vec::from_iter(code.0.split(' '))[..] else { panic!("a code has four words") };
    let role = [AccountRole::Member, AccountRole::Administrator].into_iter().find(|it| it.name() == group);
    Code { state, user, role, is_refused: group == "visitor", person }
}

pub fn call_provider(job: ProviderJob) -> ProviderReport {
    let issuer = "https://id.test".to_string();
    match job {
        ProviderJob::Authorize(flow) => {
            ProviderReport::Redirect { url: if flow.needs_fresh_login { FRESH } else { "" }.into(), state: flow.state }
        }
        ProviderJob::Redeem { flow, code, .. } => match parse_code(&code) {
            code if code.state != flow.state => {
                ProviderReport::Failed(ProviderError(ErrorCode::SsoExpired, String::new()))
            }
            Code { user, is_refused: true, .. } => {
                ProviderReport::Refused(RefusedUser { issuer, subject: user.into(), cause: "a visitor".into() })
            }
            Code { user, role, .. } => ProviderReport::User(ProviderUser {
                issuer,
                subject: user.into(),
                name: Ok(user.into()),
                full_name: String::new(),
                missing_claim: None,
                is_administrator: role.map(|it| it == AccountRole::Administrator),
            }),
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
        (Response::Redirect { state, url }, [Request::SsoStart { key, link, .. }]) => {
            Some(Flow { state: state.clone(), key: key.clone(), link: link.clone(), is_fresh: url == FRESH })
        }
        _ => None,
    }
}

pub fn offered_link(read: &Read) -> Option<Offer> {
    let Disclosure::SignOn(response) = &read.disclosure else { return None };
    let (Response::LinkOffer(offer), [Request::SsoPreview(callback)]) =
        (&**response, &Vec::from_iter(requests_of(read))[..])
    else {
        return None;
    };
    let names_person = offer.user == parse_code(&callback.code).person;
    Some(Offer { text: offer.offer.clone(), names_person, callback: (**callback).clone() })
}

/// Returns the provider's redirect on which a request relies.
pub fn callback_of<'a>(requests: &'a Requests, request: &'a Request) -> Option<&'a SsoCallback> {
    match request {
        Request::SsoFinish(it) | Request::SsoPreview(it) => Some(it),
        Request::SsoConfirm { offer, .. } => {
            requests.offers.iter().find(|it| it.text == offer.0).map(|it| &it.callback)
        }
        _ => None,
    }
}

/// Returns whether a request proves that it may end the actor's key.
pub fn names_key(request: &AccountRequest, actor: command::Actor) -> bool {
    matches!((request, actor), (AccountRequest::Identity(Request::EndLogin { key_id }), command::Actor::Key(id)) if key_id.0 == hex::encode(id.0))
}

/// Returns true if `change`, taken from the log, matches `request`.
pub fn is_request_for(model: &Model, request: &Request, change: &Change) -> bool {
    let is_named = |name: &str, id| model.account_named(name) == Some(id);
    let is_key =
        |token, label: &str, key: &NewKey| key_number(key.id) == Ok(token_number(token)) && *key.label == *label;
    match (request, change) {
        (Request::SsoFinish(it) | Request::SsoPreview(it), Change::Refuse { account, .. }) => {
            let code = parse_code(&it.code);
            code.is_refused && model.identities.get(account).is_some_and(|it| it.0 == code.user)
        }
        (Request::SsoPreview(it), _) if it.link.is_some() => false,
        (
            Request::SsoFinish(it) | Request::SsoPreview(it),
            Change::Register { key, .. } | Change::LogIn { key, .. } | Change::SignOn { key, .. },
        ) => is_key(&it.key, &it.label, key),
        (Request::SsoConfirm { key: token, label, .. }, Change::LogIn { key, .. } | Change::SignOn { key, .. }) => {
            is_key(token, label, key)
        }
        (Request::Emergency { name, is_emergency }, Change::Emergency { account, is_emergency: applied }) => {
            is_named(name, *account) && is_emergency == applied
        }
        (Request::Pair { name, code }, Change::Pair { account, code: id }) => {
            (name.is_empty() || is_named(name, *account)) && invitation_id(&code.0) == *id
        }
        (Request::UsePairing { name, key: token, label, .. }, Change::UsePairing { account, key, .. }) => {
            is_named(name, *account) && is_key(token, label, key)
        }
        (Request::Link { name, subject }, Change::Link { account, id })
        | (Request::LinkKeepingAccess { name, subject }, Change::LinkKeepingAccess { account, id }) => {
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
        Request::SsoStart { .. } | Request::SsoFinish(_) | Request::SsoPreview(_) | Request::SsoConfirm { .. } => {
            return None;
        }
        Request::Pair { .. } | Request::Link { .. } | Request::LinkKeepingAccess { .. } | Request::Emergency { .. }
            if actor.credential == Credential::Operator =>
        {
            return None;
        }
        Request::Pair { name, .. } => is_login && (name.is_empty() || model.account_named(name) == actor.account),
        Request::Link { .. } | Request::LinkKeepingAccess { .. } | Request::Emergency { .. } => false,
        Request::UsePairing { name, code, .. } => {
            let pairing = model.account_named(name).and_then(|account| model.pairings.get(&account));
            pairing.is_some_and(|(valid, link)| *valid == code.0 && actor.context.time_ms < link.expires_ms)
        }
        Request::Provider | Request::Passwords | Request::EndLogin { .. } => true,
        _ => actor.has(model, Permission::Administer),
    })
}

pub fn authorize(
    model: &Model,
    (requests, sender): (&Requests, &Sender),
    actor: Actor,
    request: &Request,
    change: &command::Change,
) -> Result<(), String> {
    if let Request::SsoFinish(_) | Request::SsoPreview(_) | Request::SsoConfirm { .. } = request {
        let it = callback_of(requests, request).ok_or("no server has offered that link")?;
        let (code, key) =
            (parse_code(&it.code), if let Request::SsoConfirm { key, .. } = request { key } else { &it.key });
        let flow = requests.flows.iter().find(|flow| flow.state == code.state);
        let flow = flow.filter(|flow| flow.key == *key).ok_or("a code has logged in another key than its own")?;
        if matches!(change, command::Change::Identity(Change::Refuse { .. })) {
            return Ok(());
        }
        let has_password =
            |name| flow.link.as_ref().is_some_and(|(_, password)| accepts_password(model, name, password));
        ensure!(it.link.as_deref().is_none_or(has_password), "an account was linked without its password");
        ensure!(it.link.is_none() || code.user == code.person, "an account was linked to another user of the browser");
        ensure!(!code.is_refused, "a refused user has logged in");
        let suspended_at = model.account_named(code.user).and_then(|id| model.suspended_at.get(&id));
        let registers = matches!(change, command::Change::Identity(Change::Register { .. }));
        ensure!(
            !registers || suspended_at.is_none_or(|at| *at > sender.applied),
            "a suspended user has returned under another name"
        );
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
    (request, callback): (&Request, Option<&SsoCallback>),
    change: &Change,
    index: LogIndex,
) -> Result<&'static str, String> {
    let now_ms = actor.context.time_ms;
    match (request, change) {
        (_, Change::Refuse { account, .. }) => {
            model.refused.insert(*account);
            Ok("refusals recorded")
        }
        _ if let Some(callback) = callback => {
            let kind = sign_on(model, callback, change, index, now_ms)?;
            Ok(if matches!(request, Request::SsoConfirm { .. }) { "links confirmed" } else { kind })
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
        (_, &Change::Link { account, ref id } | &Change::LinkKeepingAccess { account, ref id }) => {
            let subject = id.as_ref().map(|id| &*id.subject);
            let is_undone = model.identities.get(&account).is_some_and(|it| Some(&*it.0) != subject);
            let has_ended = is_undone
                && model.has_level_10
                && matches!(request, Request::Link { .. })
                && links::end_grants(model, account);
            model.unconfirmed_links.remove(&account);
            match subject {
                Some(subject) => links::link(model, account, subject, now_ms)?,
                None => links::unlink(model, account),
            }
            Ok(match subject {
                _ if has_ended => "grants of links ended",
                Some(_) => "accounts linked by the operator",
                None => "accounts unlinked",
            })
        }
        (_, &Change::Emergency { account, is_emergency }) => {
            let accounts = &mut model.emergency_accounts;
            let is_changed = if is_emergency { accounts.insert(account) } else { accounts.remove(&account) };
            if is_changed {
                model.reset_links.remove(&account);
            }
            Ok("emergency accounts changed")
        }
        (_, &Change::Sync { account, action, .. }) => sync(model, account, action).map(|()| "accounts synced"),
        _ => Err("the model has no rule for this change".to_string()),
    }
}

fn sign_on(
    model: &mut Model,
    callback: &SsoCallback,
    change: &Change,
    index: LogIndex,
    now_ms: u64,
) -> Result<&'static str, String> {
    let Code { user, role, .. } = parse_code(&callback.code);
    let linked = model.identities.iter().find(|(_, (subject, _))| subject == user).map(|(id, _)| *id);
    let (account, mut kind) = match (change, &callback.link) {
        (Change::Register { name, .. }, None) => {
            ensure!(model.account_named(&name.shown).is_none(), "a sign-on has taken over a name");
            let (name, rank) = (name.shown.to_lowercase(), AccountRole::Member);
            model
                .accounts
                .insert(AccountId(index.0), Account { name, password: String::new(), rank, is_suspended: false });
            (AccountId(index.0), "accounts created by sign-on")
        }
        (&Change::LogIn { account, .. } | &Change::SignOn { account, .. }, None) if linked == Some(account) => {
            (account, "sign-ons")
        }
        (&Change::LogIn { account, .. } | &Change::SignOn { account, .. }, Some(name))
            if model.account_named(name) == Some(account) =>
        {
            if model.account_named(user) != Some(account) {
                model.unconfirmed_links.insert(account, false);
            }
            (account, "accounts linked by their users")
        }
        _ => return Err(format!("{user} has signed on to an account that is not theirs")),
    };
    ensure!(model.unconfirmed_links.get(&account) != Some(&true), "access from a password has outlived a revocation");
    links::link(model, account, user, now_ms)?;
    model.identities.entry(account).and_modify(|it| it.1 = Some(now_ms));
    model.refused.remove(&account);
    let is_last = model.accounts.keys().filter(|id| model.is_active_administrator(**id)).eq([&account]);
    // Below feature level 10, the server decides that before the change is applied.
    let keeps_role = if let Change::LogIn { rank, .. } = change { rank.is_none() } else { is_last };
    if keeps_role && role == Some(AccountRole::Member) {
        kind = "last administrators kept";
    } else {
        model.accounts.entry(account).and_modify(|it| it.rank = role.unwrap_or(it.rank));
    }
    log_in(model, account, &callback.key).map(|()| kind)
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
        (Request::SsoFinish(it) | Request::SsoPreview(it), Response::LoggedIn { name }) => is_login(&it.key, name),
        (Request::UsePairing { key, .. } | Request::SsoConfirm { key, .. }, Response::LoggedIn { name }) => {
            is_login(key, name)
        }
        (Request::SsoFinish(_) | Request::SsoPreview(_), Response::NameNeeded { .. }) => true,
        (Request::SsoPreview(it), Response::LinkOffer(offer)) => {
            it.link.as_ref().is_some_and(|name| name.to_lowercase() == offer.account.to_lowercase())
                && offer.user == parse_code(&it.code).user
        }
        (Request::Passwords, Response::Passwords { allowed }) => {
            *allowed
                == (!model.has_passwords_off || actor.account.is_some_and(|it| model.emergency_accounts.contains(&it)))
        }
        (Request::Policy, Response::Policy(policy)) => {
            actor.has(model, Permission::Administer)
                && policy.emergency_accounts.len() == model.emergency_accounts.len()
        }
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
