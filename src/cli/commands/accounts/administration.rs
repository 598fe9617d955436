//! Runs the account commands of `syncnetctl`.

use std::io::{self, Write};
use std::time::Duration;

use super::connection::AdminConnection;
use super::dependents::has_ownership;
use super::output::{format_response, keys_of_accounts};
use super::{
    admin_request_for, at_cluster, identity, invitation, list_accounts, ownership, password_from_environment,
    unexpected,
};
use crate::cli::args::accounts::{AdminCommand, PasswordSource};
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_USAGE, print_error};
use crate::client::core::calls::{Event, Query};
use crate::client::target::Operator;
use crate::limits;
use crate::model::{AccountChange, AccountRequest, AccountResponse, AdminRequest, SecretString, TokenState};
use crate::tls::trust::TlsConnector;

/// Runs a command other than `Audit` and returns the lines to print. The timeout applies to each request.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn administer(
    operator: &Operator,
    trust: &TlsConnector,
    command: AdminCommand,
    json: bool,
    timeout: Duration,
) -> Result<Vec<String>, Failure> {
    let options = &operator.options().map_err(|error| (EXIT_USAGE, error.0))?;
    let connect = || {
        Requester::start(options.clone(), trust.clone(), None).map(|requester| AdminConnection { requester, timeout })
    };
    match command {
        AdminCommand::Users => return Ok(format_response(&list_accounts(options, trust, Some(timeout))?, "", json)),
        AdminCommand::AllKeys => {
            let AccountResponse::Accounts(accounts, _) = list_accounts(options, trust, Some(timeout))? else {
                return Err(unexpected());
            };
            let (mut connection, mut keys) = (connect()?, Vec::new());
            let mut names =
                Vec::from_iter(accounts.into_iter().filter(|account| account.keys > 0).map(|account| account.name));
            connection.requester.reset_timeout(timeout);
            if has_ownership(&mut connection.requester)? {
                let team = connection
                    .integrations()?
                    .into_iter()
                    .filter(|it| it.owner.is_none() && it.state != TokenState::Revoked);
                names.extend(team.map(|it| it.name));
                names.dedup();
            }
            for name in names {
                let mut own = connection.keys(&name)?;
                own.sort_by_key(|(key, _)| key.since_ms);
                keys.extend(own.into_iter().map(|key| (name.clone(), key)));
            }
            return Ok(keys_of_accounts(&keys, json));
        }
        AdminCommand::Ownership(command) => return ownership::run(&mut connect()?, command, json),
        AdminCommand::Identity(command) => {
            return identity::run(&mut connect()?, (trust, &options.servers), command, json);
        }
        _ => {}
    }
    // If no server tells that soon, ask for a password. The cluster then rejects one that it does not allow.
    let lookup = || {
        Ok(AdminConnection { timeout: timeout.min(Duration::from_micros(limits::LINK_LOOKUP_TIMEOUT.0)), ..connect()? })
    };
    let passwordless = passwordless_request(&command, lookup).ok().flatten();
    let planned = match passwordless {
        None => admin_request_for(command, &at_cluster(&operator.target))?,
        planned => planned,
    };
    let Some((request, summary)) = planned else { return Ok(Vec::new()) };
    let mut connection = connect()?;
    let is_invitation = matches!(request, AccountRequest::Administer(AdminRequest::Invite { .. }));
    // Ask first, so that a failure cannot lose the code of an invitation that exists.
    let status = if is_invitation { connection.query(Query::Status)?.ok() } else { None };
    let role_warning = role_warning(&mut connection, &request);
    let response = connection.send_reporting(request)?;
    role_warning.iter().for_each(|warning| print_error(warning));
    if let Some(Event::Status { row, servers, .. }) = status {
        let link = invitation::for_cluster(&summary, (&row, &servers), (trust, &options.servers));
        let [line, instructions] = invitation::describe(&link, &row, json);
        let _ = writeln!(io::stderr(), "{instructions}");
        return Ok(vec![line]);
    }
    Ok(format_response(&response, &summary, json))
}

/// Returns the request and its summary for a command that would prompt for a password that the account cannot have.
fn passwordless_request(
    command: &AdminCommand,
    connect: impl Fn() -> Result<AdminConnection, Failure>,
) -> Result<Option<(AccountRequest, String)>, Failure> {
    let password = SecretString::default();
    let (request, summary) = match command {
        AdminCommand::PasswordAndRevoke { name, password: PasswordSource::Asked }
            if connect()?.obstacle_to_password(name)?.is_some() =>
        {
            let summary = format!("{} has no password; all logins and tokens are revoked", sanitize(name));
            (AdminRequest::Change { name: name.clone(), change: AccountChange::PasswordAndRevoke(password) }, summary)
        }
        AdminCommand::Add { name, rank, password: PasswordSource::Asked }
            if password_from_environment().is_none() && connect()?.has_passwords_off(name)? =>
        {
            let next = "passwords are off, so run `syncnetctl user link` or `syncnetctl user pair`";
            let summary = format!("account {} is ready ({}); {next}", sanitize(name), rank.name());
            (AdminRequest::Add { name: name.clone(), password, rank: *rank }, summary)
        }
        _ => return Ok(None),
    };
    Ok(Some((AccountRequest::Administer(request), summary)))
}

/// Returns a warning if the request sets a role that the identity provider decides.
fn role_warning(cluster: &mut AdminConnection, request: &AccountRequest) -> Option<String> {
    let AccountRequest::Administer(AdminRequest::Change { name, change: AccountChange::Rank(_) }) = request else {
        return None;
    };
    let is_overridden = cluster.policy().ok()??.sets_roles && cluster.is_linked(name).ok()?;
    is_overridden.then(|| {
        format!(
            "warning: {} is linked, so their next sign-on sets the role that admin in [oidc] gives them; change it at the \
             provider too",
            sanitize(name)
        )
    })
}
