//! Runs the account commands of `syncnet`.

use std::time::Duration;

use super::dependents::Report;
use super::login::{log_in, options, target_of_login, target_with_kept_key, usage};
use super::{at_cluster, clusters, format_response, login_label, pairing, request_for, unexpected, with_details};
use crate::cli::args::accounts::AccountCommand;
use crate::cli::commands::connection::{self, Failure, Requester};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_AUTH, EXIT_REJECTED, print_error};
use crate::client::core::calls::{Event, Query};
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::limits;
use crate::model::{
    AccountRequest, AccountResponse, ErrorCode, IdentityRequest, IdentityResponse, KeySecret, OwnershipRequest,
    SecretString,
};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;

const ACCESS_ENDED: &str = "all other logins, personal tokens and destinations have ended";

/// Runs a command for the user's own account and returns the lines to print.
///
/// # Errors
/// Returns the exit code and message on failure.
pub fn run_own(
    mut command: AccountCommand,
    given: &ExplicitSettings,
    environment: &Environment,
    timeout: Option<Duration>,
) -> Result<Vec<String>, Failure> {
    let (target, account) = match &mut command {
        AccountCommand::KeepKey => target_with_kept_key(given, environment)?,
        AccountCommand::Login { invitation, .. } => target_of_login(invitation, given, environment)?,
        AccountCommand::ListClusters | AccountCommand::SelectCluster(_) | AccountCommand::ForgetCluster(_) => {
            return clusters::run(&command, environment, given.json).map_err(usage);
        }
        _ => (Target::resolve(given, environment).map_err(usage)?, None),
    };
    target.warnings.iter().for_each(|warning| print_error(warning));
    target.check_credential().map_err(|error| (EXIT_AUTH, error.0))?;
    let trust = target.trust().map_err(usage)?;
    // Fail before asking for a password.
    target.existing_key().map_err(usage)?;
    let has_token = target.settings.token.is_some();
    if command == AccountCommand::Pair {
        return pairing::create_own(&target, &trust, timeout, given.json);
    }
    let ends_access = matches!(command, AccountCommand::PasswordAndEndAccess { .. });
    let prompts = matches!(
        command,
        AccountCommand::Password { password: None } | AccountCommand::PasswordAndEndAccess { password: None }
    );
    let obstacle = prompts.then(|| obstacle_to_password(&target, &trust)).flatten();
    let (request, mut summary) = own_request(command, &target, account.clone(), obstacle)?;
    let logs_in = match &request {
        AccountRequest::Login { name, .. } | AccountRequest::Register { name, .. } => Some(name),
        _ => account.as_ref(),
    };
    if has_token && (logs_in.is_some() || request == AccountRequest::Logout) {
        print_error(match environment.token {
            Some(_) => "SYNCNET_TOKEN is set: this command acts on that token, not on the key file",
            None => "the key file holds a token: this command acts on that token",
        });
    }
    let response = match logs_in {
        Some(name) => log_in(target, &trust, (name, &request), environment, timeout).map(|()| AccountResponse::Done)?,
        _ if ends_access && obstacle.is_none() => {
            summary = format!("password changed; {ACCESS_ENDED}");
            change_password_and_end_access(&mut Requester::start(options(&target)?, trust, timeout)?, request)?
        }
        _ => send(&target, trust, request, timeout)?,
    };
    Ok(format_response(&response, &summary, given.json))
}

/// Returns the request for a command, and the text to print on success. `account` is that of a pairing link or of a
/// kept key, and `obstacle` says why it cannot have a password.
fn own_request(
    command: AccountCommand,
    target: &Target,
    account: Option<String>,
    obstacle: Option<ErrorCode>,
) -> Result<(AccountRequest, String), Failure> {
    let user = target.settings.user.as_deref().filter(|name| !name.is_empty());
    let machine = crate::util::machine::hostname();
    let logged_in = |name: &str| format!("logged in as {} on this machine", sanitize(name));
    Ok(match (command, account, obstacle) {
        (AccountCommand::Login { name: named, invitation, label, .. }, Some(name), _) => {
            pairing::confirm(target, &name, named.as_deref())?;
            let (code, key, label) = (SecretString(invitation), SecretString::default(), login_label(label, &machine));
            let summary = logged_in(&name);
            (AccountRequest::Identity(IdentityRequest::UsePairing { name, code, key, label }), summary)
        }
        (AccountCommand::KeepKey, Some(name), _) => (AccountRequest::Whoami, logged_in(&name)),
        (AccountCommand::Password { .. }, _, Some(code)) => return Err((EXIT_REJECTED, code.to_string())),
        (AccountCommand::PasswordAndEndAccess { .. }, _, Some(_)) => {
            (AccountRequest::Ownership(OwnershipRequest::EndOtherAccess), ACCESS_ENDED.to_string())
        }
        (command, ..) => request_for(command, KeySecret::default(), user, &machine, &at_cluster(target))?,
    })
}

/// Returns why this machine's account cannot have a password, if a server tells that soon.
fn obstacle_to_password(target: &Target, trust: &TlsConnector) -> Option<ErrorCode> {
    let (key, timeout) = (target.existing_key().ok()??, Duration::from_micros(limits::LINK_LOOKUP_TIMEOUT.0));
    let mut cluster = Requester::start(target.options(key, "syncnet"), trust.clone(), Some(timeout)).ok()?;
    let level = cluster.require_level(FeatureLevel::SINGLE_SIGN_ON, "password").ok()??;
    let mut ask = |request| match cluster.query(Query::Account(AccountRequest::Identity(request))) {
        Ok(Event::Account { told: AccountResponse::Identity(response), .. }) => Some(*response),
        _ => None,
    };
    if let IdentityResponse::Provider { linked: true, .. } = ask(IdentityRequest::Provider)? {
        return Some(ErrorCode::LinkedAccount);
    }
    let is_off = level >= FeatureLevel::GUARDED_SIGN_ON
        && ask(IdentityRequest::Passwords)? == IdentityResponse::Passwords { allowed: false };
    is_off.then_some(ErrorCode::PasswordsOff)
}

/// Sends a request other than a login, and remembers what it has done to this machine's credentials.
fn send(
    target: &Target,
    trust: TlsConnector,
    request: AccountRequest,
    timeout: Option<Duration>,
) -> Result<AccountResponse, Failure> {
    let (options, has_token) = (options(target)?, target.settings.token.is_some());
    connection::keep_up_to_date(target);
    let mut cluster = Requester::start(options.clone(), trust, timeout)?;
    if let AccountRequest::AddBot(_) = request {
        cluster.require_level(FeatureLevel::BOTS, "--scope post")?;
    }
    if let AccountRequest::RemoveKey { which, .. } = &request {
        warn_if_several(&mut cluster, which)?;
    }
    let report = Report::before(&mut cluster, &request)?;
    let explain = |(code, text)| match request {
        AccountRequest::Logout if ![EXIT_AUTH, EXIT_REJECTED].contains(&code) => {
            let next = "a server that has received the request completes the logout when the quorum returns";
            (code, format!("{text}; {next}. To be sure, run `syncnet logout` again then"))
        }
        _ => (code, text),
    };
    let Event::Account { told: response, .. } =
        cluster.query(Query::Account(with_details(request.clone()))).map_err(explain)?
    else {
        return Err(unexpected());
    };
    report.print();
    if matches!(request, AccountRequest::Password { .. }) && !report.entries.is_empty() {
        print_error("if another person may have known the password, run `syncnet password --end-other-access`");
    }
    let remembered = match &request {
        AccountRequest::AddKey(token) | AccountRequest::AddBot(token) => {
            token.reach.rooms.iter().for_each(|room| warn_if_missing(&mut cluster, room));
            target.remember_token(&token.secret.0)
        }
        AccountRequest::Logout if !has_token => target.remember_logout(&options.key),
        _ => Ok(()),
    };
    remembered.unwrap_or_else(|warning| print_error(&warning));
    Ok(response)
}

/// Changes the password, and then ends all other access, so that no one can log in again in between.
fn change_password_and_end_access(
    cluster: &mut Requester,
    request: AccountRequest,
) -> Result<AccountResponse, Failure> {
    if cluster
        .require_level(FeatureLevel::OWNERSHIP, "--end-other-access")?
        .is_some_and(|level| level < FeatureLevel::OWNERSHIP)
    {
        return Err((
            EXIT_REJECTED,
            "--end-other-access needs all servers to be upgraded; nothing was changed".to_string(),
        ));
    }
    let end = AccountRequest::Ownership(OwnershipRequest::EndOtherAccess);
    let report = Report::before(cluster, &end)?;
    cluster.query(Query::Account(request))?;
    cluster.query(Query::Account(end)).map_err(|(code, text)| {
        (code, format!("the password is changed, but other access may not have ended: {text}"))
    })?;
    report.print();
    Ok(AccountResponse::Done)
}

/// Tells the user if revoking a label also revokes, for example, the token's replacement.
fn warn_if_several(cluster: &mut Requester, label: &str) -> Result<(), Failure> {
    let response = cluster.try_query(Query::Account(AccountRequest::Keys { name: String::new() }))?;
    if let Ok(Event::Account { told: AccountResponse::Keys(keys), .. }) = response
        && let count @ 2.. = keys.iter().filter(|key| key.label == label).count()
    {
        print_error(&format!("warning: revoking all {count} keys with the label {}", sanitize(label)));
    }
    Ok(())
}

fn warn_if_missing(cluster: &mut Requester, room: &str) {
    if let Ok(Event::Room { room: None, .. }) = cluster.query(Query::Lookup { name: room.to_string(), fresh: false }) {
        print_error(&format!(
            "warning: you have no room named {}. Create it before the token is used. If it is another user's private \
             room, create the token after your invitation",
            sanitize(room)
        ));
    }
}
