//! Logs in, and remembers the cluster.

use std::time::Duration;

use crate::chat::admission::fold_user;
use crate::cli::commands::connection::{self, Failure, Requester};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_USAGE, print_error, rejection_code};
use crate::client::core::calls::{Event, Options, Query};
use crate::client::invitation::Invitation;
use crate::client::key::Key;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::{Login, LoginKey, Target};
use crate::model::{AccountRequest, AccountResponse, ErrorCode, IdentityRequest, KeySecret};
use crate::tls::trust::TlsConnector;

/// Finds the cluster to log in to, and reduces `text`, the value of `--invitation`, to its code. Also returns the account of a
/// pairing link.
pub(super) fn target_of_login(
    text: &mut String,
    given: &ExplicitSettings,
    environment: &Environment,
) -> Result<(Target, Option<String>), Failure> {
    let invitation = Invitation::parse(text).map_err(usage)?;
    invitation.check_complete(!given.servers.is_empty(), given.tls.is_some()).map_err(usage)?;
    text.clone_from(&invitation.code);
    Ok((Target::for_login(given, &invitation, environment).map_err(usage)?, invitation.user))
}

/// Finds the cluster and the account for `--keep-key`.
pub(super) fn target_with_kept_key(
    given: &ExplicitSettings,
    environment: &Environment,
) -> Result<(Target, Option<String>), Failure> {
    let (mut target, _) = target_of_login(&mut String::new(), given, environment)?;
    let missing =
        || usage("no remembered login may go to these servers with this TLS setting; use a password or a pairing link");
    let user = target.keep_login().ok_or_else(missing)?;
    Ok((target, Some(user)))
}

/// Sends a login or registration request for the account `name`, and remembers the cluster if it succeeds.
pub(super) fn log_in(
    mut target: Target,
    trust: &TlsConnector,
    (name, request): (&str, &AccountRequest),
    environment: &Environment,
    timeout: Option<Duration>,
) -> Result<(), Failure> {
    connection::prepare_address_advice(&target);
    let options = target.options(target.previous_key().unwrap_or_default(), "syncnet");
    let mut cluster = Requester::start(options, trust.clone(), timeout)?;
    let login_key = send_login(&mut cluster, &target, name, request)?;
    if target.settings.token.is_some() {
        return Ok(());
    }
    let (key, has_new_key, address) = (login_key.key, login_key.is_new(), cluster.address().to_string());
    login_key.remark(&target).into_iter().for_each(|remark| print_error(&remark));
    login_key.save(&mut target).map_err(usage)?;
    let mut login = Login { user: name.to_string(), address, has_new_key, ..Login::default() };
    // A closed cluster describes itself only to a connection that starts with a valid key.
    let mut options = Options { in_order: true, ..target.options(key, "syncnet") };
    options.servers.sort_by_key(|server| *server != login.address);
    let mut cluster = Requester::start(options, trust.clone(), timeout)?;
    match cluster.query(Query::Status) {
        Ok(Event::Status { servers, cluster: name, .. }) => {
            (login.cluster, login.id, login.pins) = (sanitize(&name), cluster.info().id, cluster.info().pins);
            login.advertised = servers.into_iter().map(|server| server.address).collect();
            login.verify(&target, trust, key);
            warn_of_replaced_logins(&mut cluster, &target.replaced_key_ids(&login, key));
        }
        _ => print_error("cannot list the cluster's other servers; log in again to remember them"),
    }
    print_error(&sanitize(
        &target.remember_login(&login).err().unwrap_or_else(|| describe(&target, &login, environment)),
    ));
    Ok(())
}

/// Warns if a replaced login is still valid. That happens with another TLS setting, under which its key must not be sent. The
/// key is not revoked, because a running program may still use it.
fn warn_of_replaced_logins(cluster: &mut Requester, ids: &[String]) {
    if !ids.is_empty()
        && let Ok(Event::Account { told: AccountResponse::Keys(valid), .. }) =
            cluster.query(Query::Account(AccountRequest::Keys { name: String::new() }))
    {
        for id in ids.iter().filter(|id| valid.iter().any(|key| key.id == **id)) {
            print_error(&format!(
                "warning: your earlier login on this machine is still valid; once no running program uses it, end it with \
                 `syncnet token revoke {id}`"
            ));
        }
    }
}

/// Names the cluster, and says which commands will use it.
fn describe(target: &Target, login: &Login, environment: &Environment) -> String {
    let cluster = login.title();
    if Target::is_overridden(environment) {
        return format!(
            "commands without options will not use this login's servers or TLS setting for {cluster}, because \
             SYNCNET_SERVERS, SYNCNET_TLS or client.toml sets others"
        );
    }
    let scope = if target.has_chosen_key_file() { " for this key file" } else { "" };
    let previous = target.other_default(login).map_or(String::new(), |other| {
        format!(" instead of {}, also in scripts; `syncnet login --select` changes that", other.title())
    });
    format!("the default cluster{scope} is now {cluster}{previous}")
}

/// Returns the key that is now logged in. On failure, the key files are unchanged.
fn send_login(
    cluster: &mut Requester,
    target: &Target,
    name: &str,
    request: &AccountRequest,
) -> Result<LoginKey, Failure> {
    let previous = target.previous_key();
    let mut key = match previous {
        Some(key) if target.is_supplied(&key) || is_logged_in(cluster, target, name)? => LoginKey::existing(key),
        _ => target.new_login_key(false).map_err(usage)?,
    };
    let mut result = cluster.try_query(with_key(request, key.key))?;
    let other = match (&result, previous) {
        (Err((ErrorCode::KeyRevoked, _)), _) if target.settings.token.is_none() => {
            Some(target.new_login_key(true).map_err(usage)?)
        }
        // A guest's name can be registered only with the key that holds it.
        (Err((ErrorCode::NameTaken, _)), Some(guest)) if key.is_new() && !target.is_used(&guest) => {
            Some(LoginKey::existing(guest))
        }
        _ => None,
    };
    if let Some(other) = other {
        key = other;
        result = cluster.try_query(with_key(request, key.key))?;
    }
    result.map(|_| key).map_err(|(code, mut text)| {
        // The server does not reveal whether the account exists.
        if code == ErrorCode::WrongPassword {
            text += &sanitize(&format!(
                ". If you have no account yet, run `syncnet login --new {name}`, or use an invitation"
            ));
        }
        (rejection_code(code), text)
    })
}

/// Returns whether the connection's key is logged in to this account. Fails if it is logged in to another.
fn is_logged_in(cluster: &mut Requester, target: &Target, name: &str) -> Result<bool, Failure> {
    let response = cluster.try_query(Query::Account(AccountRequest::Whoami))?;
    let Ok(Event::Account { told: AccountResponse::Account(account), .. }) = response else { return Ok(false) };
    if fold_user(&account.name).map(|it| it.folded) == fold_user(name).map(|it| it.folded) {
        return Ok(true);
    }
    let text = format!("already logged in to {} as {}; run `syncnet logout` first", target.title(), account.name);
    Err((rejection_code(ErrorCode::HasAccount), sanitize(&text)))
}

fn with_key(request: &AccountRequest, secret: Key) -> Query {
    let mut request = request.clone();
    match &mut request {
        AccountRequest::Login { key, .. } | AccountRequest::Register { key, .. } => key.secret = KeySecret(secret),
        AccountRequest::Identity(IdentityRequest::UsePairing { key, .. }) => key.0 = KeySecret(secret).token(),
        _ => {}
    }
    Query::Account(request)
}

pub(super) fn options(target: &Target) -> Result<Options, Failure> {
    match target.key().map_err(usage)? {
        (key, None) => Ok(target.options(key, "syncnet")),
        (_, Some(problem)) => {
            Err(usage(format!("{problem}; accounts require a persistent key: set SYNCNET_KEY_FILE to a writable path")))
        }
    }
}

pub(super) fn usage(error: impl ToString) -> Failure {
    (EXIT_USAGE, error.to_string())
}
