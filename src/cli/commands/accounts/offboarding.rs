//! Suspends or deletes an account with a handover, which takes several requests.

use std::collections::BTreeSet;

use super::connection::{AdminConnection, is_same_user};
use super::dependents::Report;
use crate::cli::args::ownership::Handover;
use crate::cli::commands::connection::Failure;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{EXIT_REJECTED, print_error};
use crate::model::notifications::destination::no_destination_warning;
use crate::model::{
    AccountChange, AccountRequest, AdminRequest, Dependent, DependentEffect, DependentKind, IntegrationToken,
    OwnershipRequest, PlannedChange,
};

/// Returns what was stopped or handed over, or in a dry run what would be.
pub(super) fn offboard(
    cluster: &mut AdminConnection,
    name: &str,
    deletes: bool,
    handover: &Handover,
) -> Result<Report, Failure> {
    check(cluster, name, deletes, handover)?;
    // Adopting first rejects no post in between.
    let failures = if handover.keeps_bots { adopt_bots(cluster, name, handover.is_dry_run)? } else { Vec::new() };
    let end = if deletes { PlannedChange::Delete } else { PlannedChange::Suspend };
    let mut report = preview(cluster, name, &end, handover.revokes_keys)?;
    if let Some(successor) = handover.successor.as_deref().map(|it| it.trim_prefix('@'))
        && report.entries.iter().any(|it| matches!(it.kind, DependentKind::OnCall | DependentKind::Escalation))
        && cluster
            .dependents(successor, PlannedChange::None)?
            .entries
            .iter()
            .all(|it| it.kind != DependentKind::Destination)
    {
        print_error(&format!("warning: {}", no_destination_warning(&[sanitize(successor)]).unwrap_or_default()));
    }
    let unchanged = report.entries.clone();
    report.entries.iter_mut().for_each(|entry| plan(entry, handover));
    if handover.is_dry_run {
        return Ok(report);
    }
    let Handover { successor, passes_rooms: pass_rooms, revokes_keys: revoke_keys, .. } = handover.clone();
    let request = OwnershipRequest::Offboard { name: name.to_string(), successor, pass_rooms, revoke_keys };
    cluster.ownership(request).map_err(|(code, text)| (code, format!("cannot suspend {}: {text}", sanitize(name))))?;
    if !failures.is_empty() {
        return Err((EXIT_REJECTED, format!("{} is suspended, but {}", sanitize(name), failures.join("; "))));
    }
    // This fails if administrators have suspended themselves.
    let remaining = cluster.dependents(name, end).unwrap_or_default().entries.into_iter();
    for entry in remaining
        .filter(|it| matches!(it.kind, DependentKind::OnCall | DependentKind::Escalation | DependentKind::OwnedRooms))
    {
        match unchanged.iter().position(|old| old.subject == entry.subject) {
            Some(index) => report.entries[index] = entry,
            None => report.entries.push(Dependent { subject: format!("but {}", entry.subject), ..entry }),
        }
    }
    report.entries.sort_by_key(|entry| entry.kind);
    if deletes {
        let deletion = AdminRequest::Change { name: name.to_string(), change: AccountChange::Deleted };
        cluster.send(AccountRequest::Administer(deletion)).map_err(|(code, text)| {
            (code, format!("{} is suspended, but cannot be deleted: {text}", sanitize(name)))
        })?;
    }
    Ok(report)
}

/// Returns the effects of a suspension or deletion before any handover.
fn preview(
    cluster: &mut AdminConnection,
    name: &str,
    end: &PlannedChange,
    revokes_keys: bool,
) -> Result<Report, Failure> {
    if !revokes_keys {
        return cluster.dependents(name, end.clone());
    }
    let mut report = cluster.dependents(name, PlannedChange::SuspendAndRevoke)?;
    if *end == PlannedChange::Delete {
        // A deletion ends all that the revocation ends, except for the team's tokens.
        let deletion = cluster.dependents(name, PlannedChange::Delete)?;
        report.entries.retain(|it| it.kind == DependentKind::TeamToken);
        report.entries.extend(deletion.entries.into_iter().filter(|it| it.kind != DependentKind::TeamToken));
        report.entries.sort_by_key(|entry| entry.kind);
        report.omitted = report.omitted.max(deletion.omitted);
    }
    Ok(report)
}

/// Rejects what would fail after the first change.
fn check(cluster: &mut AdminConnection, name: &str, deletes: bool, handover: &Handover) -> Result<(), Failure> {
    let problem = match handover.successor.as_deref().map(|it| it.trim_prefix('@')) {
        Some(it) if is_same_user(it, name) || !cluster.is_active_user(it)? => {
            format!("the successor {} must be another user who has an account and is not suspended", sanitize(it))
        }
        _ if deletes && !handover.is_dry_run && cluster.is_caller(name)? => {
            "a handover suspends you, so use `user suspend`, and have another administrator delete your account".into()
        }
        _ => return Ok(()),
    };
    Err((EXIT_REJECTED, format!("{problem}; nothing was changed")))
}

/// Replaces the effect of a plain suspension or deletion with that of the handover.
pub(super) fn plan(entry: &mut Dependent, handover: &Handover) {
    entry.consequence = match (entry.kind, &handover.successor) {
        (DependentKind::Bot, _) if handover.keeps_bots && !handover.revokes_keys => "adopted for the team".into(),
        (DependentKind::OnCall | DependentKind::Escalation, Some(name)) => {
            format!("passed to {name} where they can read")
        }
        (DependentKind::OwnedRooms, _) if handover.passes_rooms => "passed on where another user qualifies".into(),
        _ => return,
    };
    entry.effect = if entry.kind == DependentKind::Bot { DependentEffect::Exposed } else { DependentEffect::Released };
}

/// Returns a message for each bot that could not be adopted.
pub(super) fn adopt_bots(cluster: &mut AdminConnection, owner: &str, is_dry_run: bool) -> Result<Vec<String>, Failure> {
    let (tokens, mut failures) = (cluster.integrations()?, Vec::new());
    let own = tokens.iter().filter(|it| it.owner.iter().any(|name| is_same_user(name, owner)) && it.is_adoptable());
    for bot in BTreeSet::from_iter(own.map(|it| &it.name)) {
        match (!is_dry_run).then(|| adopt(cluster, &tokens, bot)) {
            None => warn_of_lost_rooms(&tokens, bot),
            Some(Ok(summary)) => print_error(&summary),
            Some(Err((_, text))) => failures.push(format!("{} was not adopted: {text}", sanitize(bot))),
        }
    }
    Ok(failures)
}

/// Adopts a bot. `tokens` is the list of integrations from before.
pub(super) fn adopt(cluster: &mut AdminConnection, tokens: &[IntegrationToken], bot: &str) -> Result<String, Failure> {
    cluster.ownership(OwnershipRequest::Adopt { bot: bot.to_string() })?;
    warn_of_lost_rooms(tokens, bot);
    Ok(format!("{} belongs to the team", sanitize(bot)))
}

fn warn_of_lost_rooms(tokens: &[IntegrationToken], bot: &str) {
    let own = tokens.iter().filter(|it| it.name.to_lowercase() == bot.to_lowercase());
    if let (Some(count @ 1..), shown) = (own.map(|it| it.lost_rooms).max(), sanitize(bot)) {
        print_error(&format!(
            "warning: once adopted, {shown} cannot post in {count} of its owner's private rooms. They are told, and a \
             moderator there can type `/invite {shown}`"
        ));
    }
}
