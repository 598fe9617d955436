//! Runs the commands of `syncnetctl` for team integrations, offboarding and reset links.

use std::collections::BTreeSet;

use super::connection::AdminConnection;
use super::dependents::Report;
use super::output::{format_response, integrations};
use super::{invitation_code, unexpected};
use crate::chat::admission::fold_user;
use crate::cli::args::ownership::{Handover, OwnershipCommand};
use crate::cli::commands::json::to_json;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::requester::Failure;
use crate::cli::commands::{EXIT_REJECTED, print_error};
use crate::client::core::calls::{Event, Query};
use crate::client::key;
use crate::model::{
    AccountChange, AccountRequest, AccountResponse, AdminRequest, DependentKind, KeySecret, OwnershipRequest,
    PlannedChange, SecretString, format_period,
};
use crate::types::FeatureLevel;
use crate::util::percent::percent_encode;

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
        OwnershipCommand::Show { name } => return dependents(cluster, &name, PlannedChange::None).map(show),
        OwnershipCommand::Offboard { name, deletes, handover } if handover.is_dry_run => {
            return preview(cluster, &name, deletes, &handover).map(show);
        }
        OwnershipCommand::Integrations => return Ok(integrations(&cluster.integrations()?, json)),
        OwnershipCommand::Offboard { name, deletes, handover } => offboard(cluster, name, deletes, handover)?,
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
        OwnershipCommand::Adopt { bot } => adopt(cluster, bot)?,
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

fn dependents(cluster: &mut AdminConnection, name: &str, change: PlannedChange) -> Result<Report, Failure> {
    Ok(Report::of(&cluster.ownership(OwnershipRequest::Dependents { name: name.to_string(), change })?))
}

fn change(name: &str, change: AccountChange) -> AccountRequest {
    AccountRequest::Administer(AdminRequest::Change { name: name.to_string(), change })
}

fn warn_if_missing(cluster: &mut AdminConnection, name: String) {
    let shown = sanitize(&name);
    if let Ok(Ok(Event::Room { room: None, .. })) = cluster.query(Query::Lookup { name, fresh: false }) {
        print_error(&format!(
            "warning: you see no room named {shown}. Create it, or if it is private, have a moderator invite the integration"
        ));
    }
}

fn adopt(cluster: &mut AdminConnection, bot: String) -> Result<String, Failure> {
    let own = cluster.integrations()?.into_iter().filter(|it| it.name.to_lowercase() == bot.to_lowercase());
    let (lost, shown) = (own.map(|it| it.lost_rooms).max(), sanitize(&bot));
    cluster.ownership(OwnershipRequest::Adopt { bot })?;
    if let Some(count @ 1..) = lost {
        print_error(&format!(
            "warning: {shown} cannot post in {count} of its former owner's private rooms, until a moderator there runs \
             `/invite {shown}`"
        ));
    }
    Ok(format!("{shown} belongs to the team"))
}

fn preview(cluster: &mut AdminConnection, name: &str, deletes: bool, handover: &Handover) -> Result<Report, Failure> {
    let change = match (deletes, handover.revokes_keys) {
        (_, true) => PlannedChange::SuspendAndRevoke,
        (true, false) => PlannedChange::Delete,
        (false, false) => PlannedChange::Suspend,
    };
    let mut report = dependents(cluster, name, change)?;
    for entry in &mut report.entries {
        entry.consequence = match (entry.kind, &handover.successor) {
            (DependentKind::Bot, _) if handover.keeps_bots && !handover.revokes_keys => "adopted for the team".into(),
            (DependentKind::OnCall | DependentKind::Escalation, Some(name)) => {
                format!("passed to {name} where they can read")
            }
            (DependentKind::OwnedRooms, _) if handover.passes_rooms => "passed on where another user qualifies".into(),
            _ => continue,
        };
    }
    Ok(report)
}

fn offboard(cluster: &mut AdminConnection, name: String, deletes: bool, handover: Handover) -> Result<String, Failure> {
    let mut failures = Vec::new();
    // Adopting first rejects no post in between.
    if handover.keeps_bots {
        let is_owner = |owner: &String| fold_user(owner).map(|it| it.folded) == fold_user(&name).map(|it| it.folded);
        let own = cluster.integrations()?.into_iter().filter(|it| it.owner.iter().any(is_owner) && it.is_adoptable());
        for bot in BTreeSet::from_iter(own.map(|it| it.name)) {
            match adopt(cluster, bot.clone()) {
                Ok(summary) => print_error(&summary),
                Err((_, text)) => failures.push(format!("{} was not adopted: {text}", sanitize(&bot))),
            }
        }
    }
    let mut report =
        preview(cluster, &name, deletes, &Handover { revokes_keys: handover.revokes_keys, ..Handover::default() })?;
    let Handover { successor, passes_rooms: pass_rooms, revokes_keys: revoke_keys, .. } = handover;
    let request = OwnershipRequest::Offboard { name: name.clone(), successor, pass_rooms, revoke_keys };
    cluster.ownership(request).map_err(|(code, text)| (code, format!("cannot suspend {}: {text}", sanitize(&name))))?;
    // Of the duties and rooms, only those that no one has taken over need attention.
    let is_role = |kind| matches!(kind, DependentKind::OnCall | DependentKind::Escalation | DependentKind::OwnedRooms);
    report.entries.retain(|it| !is_role(it.kind));
    report.entries.extend(
        preview(cluster, &name, deletes, &Handover::default())?.entries.into_iter().filter(|it| is_role(it.kind)),
    );
    if !failures.is_empty() {
        return Err((EXIT_REJECTED, format!("{} is suspended, but {}", sanitize(&name), failures.join("; "))));
    }
    if deletes {
        cluster.send(change(&name, AccountChange::Deleted))?;
    }
    report.print();
    Ok(format!("{} {}", sanitize(&name), if deletes { "was deleted" } else { "is suspended" }))
}

fn reset_link(cluster: &mut AdminConnection, name: String, revokes_keys: bool) -> Result<String, Failure> {
    // This checks the caller's rights and the name, before the status could fail less clearly.
    dependents(cluster, &name, PlannedChange::None)?;
    let Ok(Event::Status { row, .. }) = cluster.query(Query::Status)? else { return Err(unexpected()) };
    if row.web_url.is_empty() {
        return Err((EXIT_REJECTED, format!("{} serves no web UI; set the password without --link", row.id)));
    }
    if revokes_keys {
        if let AccountResponse::Account(own) = cluster.send(AccountRequest::Whoami)?
            && fold_user(&own.name).map(|it| it.folded) == fold_user(&name).map(|it| it.folded)
        {
            return Err((
                EXIT_REJECTED,
                "that would end your own login; run `syncnet password --end-other-access`".into(),
            ));
        }
        cluster.send_reporting(change(&name, AccountChange::PasswordAndRevoke(SecretString::default())))?;
    }
    let code = invitation_code();
    let link = format!("{}/#reset={code}&user={}", row.web_url.trim_end_matches('/'), percent_encode(&name));
    cluster.send_reporting(AccountRequest::Ownership(OwnershipRequest::ResetLink {
        name,
        code: Some(SecretString(code)),
    }))?;
    print_error("the link works once, for a day, at any server's address");
    Ok(link)
}
