//! Runs the commands of `syncnetctl` for linked accounts, emergency accounts and pairing.

use super::connection::AdminConnection;
use super::dependents::Report;
use super::output::{format_response, linked_accounts};
use super::{pairing, sync, unexpected};
use crate::cli::args::identity::IdentityCommand;
use crate::cli::commands::connection::Failure;
use crate::cli::commands::print_error;
use crate::cli::commands::render::sanitize;
use crate::model::{AccountRequest, AccountResponse, DependentKind, IdentityRequest, PlannedChange};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;

/// Returns the lines to print. `route` has the trust and the addresses of the connection.
pub(super) fn run(
    cluster: &mut AdminConnection,
    route: (&TlsConnector, &[String]),
    command: IdentityCommand,
    json: bool,
) -> Result<Vec<String>, Failure> {
    cluster.requester.reset_timeout(cluster.timeout);
    let (level, name) = match command {
        IdentityCommand::LinkKeepingAccess { .. } => (FeatureLevel::GUARDED_SIGN_ON, "--keep-access"),
        IdentityCommand::Emergency { .. } | IdentityCommand::EmergencyAccounts => {
            (FeatureLevel::GUARDED_SIGN_ON, "syncnetctl user emergency")
        }
        _ => (FeatureLevel::SINGLE_SIGN_ON, "syncnetctl user pair, link, unlink, links or sync"),
    };
    cluster.requester.require_level(level, name)?;
    cluster.requester.reset_timeout(cluster.timeout);
    match command {
        IdentityCommand::Pair { name } => pairing::create(&mut cluster.requester, route, &name, json),
        IdentityCommand::Links => Ok(linked_accounts(&cluster.linked_accounts()?, json)),
        IdentityCommand::Sync(options) => sync::run(cluster, &options, json).map(|()| Vec::new()),
        IdentityCommand::Link { name, subject } => {
            change_link(cluster, &name.clone(), IdentityRequest::Link { name, subject }, json)
        }
        IdentityCommand::LinkKeepingAccess { name, subject } => {
            change_link(cluster, &name.clone(), IdentityRequest::LinkKeepingAccess { name, subject }, json)
        }
        IdentityCommand::Emergency { name, is_emergency } => {
            let response = cluster
                .send(AccountRequest::Identity(IdentityRequest::Emergency { name: name.clone(), is_emergency }))?;
            let state = match is_emergency {
                true if cluster.account(&name)?.is_some_and(|it| !it.has_password) => {
                    "an emergency account; give it a password with `syncnetctl user password`"
                }
                true => "an emergency account",
                false => "an ordinary account",
            };
            Ok(format_response(&response, &format!("{} is {state}", sanitize(&name)), json))
        }
        IdentityCommand::EmergencyAccounts => {
            let names = cluster.policy()?.ok_or_else(unexpected)?.emergency_accounts;
            let accounts = cluster.accounts()?.into_iter().filter(|it| names.contains(&it.name)).collect();
            Ok(format_response(&AccountResponse::Accounts(accounts, false), "", json))
        }
    }
}

/// Sends a request that links or unlinks an account, and reports what the account has lost by that.
fn change_link(
    cluster: &mut AdminConnection,
    name: &str,
    request: IdentityRequest,
    json: bool,
) -> Result<Vec<String>, Failure> {
    let state = match request {
        IdentityRequest::Link { subject: None, .. } | IdentityRequest::LinkKeepingAccess { subject: None, .. } => {
            "is not linked, and has no password"
        }
        _ => "uses single sign-on, and has no password",
    };
    let (old_keys, old_role) = (cluster.keys(name)?, cluster.account(name)?.map(|it| it.rank));
    let response = cluster.send(AccountRequest::Identity(request))?;
    let (keys, role) = (cluster.keys(name)?, cluster.account(name)?.map(|it| it.rank));
    let revoked = old_keys.iter().filter(|(old, _)| keys.iter().all(|(key, _)| key.id != old.id));
    let mut losses = Vec::from_iter(
        revoked.map(|(key, _)| format!("the login or token {} ({}): revoked", key.id, sanitize(&key.label))),
    );
    losses.extend((role < old_role).then(|| "the role administrator: removed".to_string()));
    if !losses.is_empty() {
        print_error(&format!("the old link had granted:\n  {}", losses.join("\n  ")));
    }
    if role < old_role {
        let next = "follow \"Offboard an administrator\" in docs/operate/offboarding.md from step 4";
        let entries = cluster.dependents(name, PlannedChange::None)?.entries.into_iter();
        let left = entries.filter(|it| matches!(it.kind, DependentKind::SponsoredAccount | DependentKind::TeamToken));
        let lines = Report { entries: left.collect(), omitted: 0 }.lines();
        if !lines.is_empty() {
            print_error(&format!("these keep working; to end them, {next}:\n  {}", lines.join("\n  ")));
        }
    }
    let kept = if losses.is_empty() { "existing" } else { "earlier" };
    Ok(format_response(&response, &format!("{} {state}; {kept} logins and tokens stay valid", sanitize(name)), json))
}
