//! Runs the commands of `syncnetctl` for team integrations, offboarding and reset links.

use super::connection::{AdminConnection, revocation_hint};
use super::dependents::Report;
use super::offboarding::{adopt, offboard};
use super::output::{format_response, integrations};
use super::{invitation_code, unexpected};
use crate::cli::args::ownership::OwnershipCommand;
use crate::cli::commands::connection::Failure;
use crate::cli::commands::json::to_json;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_REJECTED, print_error};
use crate::client::core::calls::{Event, Query};
use crate::client::key;
use crate::model::{
    AccountChange, AccountRequest, AccountResponse, AdminRequest, KeySecret, OwnershipRequest, PlannedChange,
    SecretString, format_period,
};
use crate::types::FeatureLevel;
use crate::util::text::percent::percent_encode;

/// Returns the lines to print.
pub(super) fn run(
    cluster: &mut AdminConnection,
    command: OwnershipCommand,
    json: bool,
) -> Result<Vec<String>, Failure> {
    cluster.requester.require_level(FeatureLevel::OWNERSHIP, command.name())?;
    let show = |report: Report| if json { report.entries.iter().map(to_json).collect() } else { report.lines() };
    let token = SecretString(KeySecret(key::random()).token());
    let summary = match command {
        OwnershipCommand::Show { name } => {
            let report = cluster.dependents(&name, PlannedChange::None)?;
            if report.entries.is_empty() && !json {
                print_error(&format!("nothing depends on {}", sanitize(&name)));
            }
            return Ok(show(report));
        }
        OwnershipCommand::Integrations => return Ok(integrations(&cluster.integrations()?, json)),
        OwnershipCommand::Offboard { name, deletes, handover } => {
            let report = offboard(cluster, &name, deletes, &handover)?;
            if handover.is_dry_run {
                return Ok(show(report));
            }
            report.print_with(&handover);
            format!("{} {}", sanitize(&name), if deletes { "was deleted" } else { "is suspended" })
        }
        OwnershipCommand::ResetLink { name, revokes_keys } => reset_link(cluster, name, revokes_keys)?,
        OwnershipCommand::RemoveDestination { name, destination } => {
            cluster.ownership(OwnershipRequest::RemoveDestination { name, destination })?;
            "removed".to_string()
        }
        OwnershipCommand::AddIntegration { bot, rooms } => {
            cluster.ownership(OwnershipRequest::AddIntegration { bot, token: token.clone(), rooms: rooms.clone() })?;
            rooms.into_iter().for_each(|room| warn_if_missing(cluster, room));
            token.0
        }
        OwnershipCommand::Adopt { bot } => {
            let tokens = cluster.integrations()?;
            adopt(cluster, &tokens, &bot)?
        }
        OwnershipCommand::Rotate { bot, key, overlap_ms } => {
            cluster.ownership(OwnershipRequest::Rotate { bot, key, token: token.clone(), overlap_ms })?;
            print_error(&match overlap_ms {
                0 => "the old token has stopped working".to_string(),
                _ => format!("give the sender this token; the old one stops within {}", format_period(overlap_ms)),
            });
            token.0
        }
        OwnershipCommand::Dismiss { key } => {
            cluster.ownership(OwnershipRequest::Dismiss { key })?;
            "dismissed".to_string()
        }
    };
    Ok(format_response(&AccountResponse::Done, &summary, json))
}

fn warn_if_missing(cluster: &mut AdminConnection, name: String) {
    let shown = sanitize(&name);
    if let Ok(Ok(Event::Room { room: None, .. })) = cluster.query(Query::Lookup { name, fresh: false }) {
        print_error(&format!(
            "warning: you see no room named {shown}. If it is private, have a moderator invite the integration now, and \
             do not create it: the token is for the first room of that name that it reaches. Otherwise, create it"
        ));
    }
}

fn reset_link(cluster: &mut AdminConnection, name: String, revokes_keys: bool) -> Result<String, Failure> {
    // This checks the caller's rights and the name, before the status could fail less clearly.
    cluster.dependents(&name, PlannedChange::None)?;
    let Ok(Event::Status { row, .. }) = cluster.query(Query::Status)? else { return Err(unexpected()) };
    if row.web_url.is_empty() {
        return Err((EXIT_REJECTED, format!("{} serves no web UI; set the password without --link", row.id)));
    }
    if revokes_keys {
        // The link would be rejected only after the revocation.
        if let Some(code) = cluster.obstacle_to_password(&name)? {
            return Err((EXIT_REJECTED, code.to_string() + &revocation_hint(&name, code).unwrap_or_default()));
        }
        if cluster.is_caller(&name)? {
            return Err((
                EXIT_REJECTED,
                "that would end your own login; run `syncnet password --end-other-access`".into(),
            ));
        }
        let change = AccountChange::PasswordAndRevoke(SecretString::default());
        cluster.send_reporting(AccountRequest::Administer(AdminRequest::Change { name: name.clone(), change }))?;
    }
    let code = invitation_code();
    let link = format!("{}/#reset={code}&user={}", row.web_url.trim_end_matches('/'), percent_encode(&name));
    let request = AccountRequest::Ownership(OwnershipRequest::ResetLink { name, code: Some(SecretString(code)) });
    let done = if revokes_keys { "the password, logins and tokens have ended, but there is no link: " } else { "" };
    cluster.send_reporting(request).map_err(|(code, text)| (code, format!("{done}{text}")))?;
    print_error("the link works once, for a day, at any server's address");
    Ok(link)
}
