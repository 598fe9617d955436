//! Runs `syncnetctl user sync`. It prints each change once it is made, and nothing if there is none, which suits cron.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::path::Path;
use std::time::UNIX_EPOCH;

use super::connection::{AdminConnection, is_same_user};
use super::dependents::Report;
use super::offboarding::{adopt_bots, plan};
use super::sync_plan::Directory;
use super::unexpected;
use crate::cli::args::identity::SyncOptions;
use crate::cli::args::ownership::Handover;
use crate::cli::commands::connection::Failure;
use crate::cli::commands::json::to_json;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::time::now_ms;
use crate::cli::commands::{EXIT_REJECTED, EXIT_USAGE, print_error};
use crate::config::decode_utf8;
use crate::limits;
use crate::model::{
    AccountRequest, AccountResponse, AccountRole, DependentKind, ErrorCode, IdentityRequest, IdentityResponse,
    LinkedAccount, PlannedChange, SignOnPolicy, SyncAction, list_accounts,
};

pub(super) fn run(cluster: &mut AdminConnection, options: &SyncOptions, json: bool) -> Result<(), Failure> {
    let unchanged =
        |code, cause: String| (code, sanitize(&format!("{}: {cause}; nothing was changed", options.file.display())));
    let (directory, exported_ms) = read(&options.file).map_err(|cause| unchanged(EXIT_USAGE, cause))?;
    let AccountResponse::Account(caller) = cluster.send(AccountRequest::Whoami)? else { return Err(unexpected()) };
    let (all, linked) = (cluster.accounts()?, cluster.linked_accounts()?);
    let administrators = all.iter().filter(|it| it.rank == AccountRole::Administrator && !it.is_suspended).count();
    let plan =
        directory.plan(&linked, (administrators, &caller.name), exported_ms).map_err(|it| unchanged(EXIT_USAGE, it))?;
    let policy = cluster.policy()?;
    if linked.iter().all(|it| it.issuer != directory.issuer()) {
        check_issuer(cluster, policy.as_ref(), directory.issuer())?.map_err(|cause| unchanged(EXIT_USAGE, cause))?;
    }
    plan.notes.iter().for_each(|note| print_error(&sanitize(note)));
    for name in options.exceptions.iter().filter(|name| !all.iter().any(|it| is_same_user(name, &it.name))) {
        print_error(&format!("warning: --except {} has no effect, because there is no such account", sanitize(name)));
    }
    let expected = Vec::from_iter(options.exceptions.iter().chain(policy.iter().flat_map(|it| &it.emergency_accounts)));
    let mut unjudged = directory.unjudged(&all, &linked);
    unjudged.retain(|account| !expected.iter().any(|name| is_same_user(name, &account.name)));
    // A run that changes nothing stays silent, because scripts rely on that.
    if !unjudged.is_empty() && (options.is_dry_run || options.is_strict || !plan.steps.is_empty()) {
        let lines = Vec::from_iter(unjudged.iter().map(|it| format!("{} ({})", sanitize(&it.name), it.rank.name())));
        print_error(&format!(
            "no sync suspends these accounts, because they are not linked to this issuer:\n  {}",
            lines.join("\n  ")
        ));
    }
    if options.is_dry_run {
        let listed = Vec::from_iter(linked.iter().filter(|it| directory.lists(it)));
        let active = |accounts: &[&LinkedAccount]| accounts.iter().filter(|it| !it.suspended).count();
        print_error(&format!(
            "the file lists {} of {} active linked accounts",
            active(&listed),
            active(&Vec::from_iter(&linked))
        ));
        for account in listed.iter().filter(|it| it.suspended) {
            print_error(&format!("{} is listed, but stays suspended until it is restored", sanitize(&account.name)));
        }
    }
    let mut failures = match plan.objection.filter(|_| !options.is_forced) {
        Some(cause) if options.is_dry_run => vec![format!("{cause}, so this needs --force")],
        Some(cause) => {
            return Err(unchanged(EXIT_REJECTED, format!("{cause}; check it with --dry-run, then add --force")));
        }
        None => Vec::new(),
    };
    failures.extend(plan.kept.map(|it| format!("{} keeps their access: {}", it.name, ErrorCode::LastAdministrator)));
    for (action, account) in plan.steps {
        match run_step(cluster, (action, account), options, &mut failures)? {
            Ok(report) => {
                drop(writeln!(io::stdout(), "{}", describe((action, account), &report, options.is_dry_run, json)))
            }
            Err(cause) => failures.push(format!("{} was not changed: {cause}", account.name)),
        }
    }
    if options.is_strict && !unjudged.is_empty() {
        let names = list_accounts(unjudged.iter().map(|it| &it.name));
        failures
            .push(format!("link or suspend the accounts that are not linked, or accept them with --except: {names}"));
    }
    if failures.is_empty() { Ok(()) } else { Err((EXIT_REJECTED, sanitize(&failures.join("; ")))) }
}

/// Checks an issuer that no link has against the server's. The inner error is the mismatch.
fn check_issuer(
    cluster: &mut AdminConnection,
    policy: Option<&SignOnPolicy>,
    issuer: &str,
) -> Result<Result<(), String>, Failure> {
    let (configured, is_same) = match policy {
        Some(policy) => (policy.issuer.clone(), policy.issuer.as_deref() == Some(issuer)),
        // An older server tells only the host.
        None => {
            let IdentityResponse::Provider { host, .. } = cluster.identity(IdentityRequest::Provider)? else {
                return Err(unexpected());
            };
            let is_same = host.as_ref().is_some_and(|host| issuer.to_lowercase().contains(host));
            (host, is_same)
        }
    };
    Ok(match configured {
        _ if is_same => Ok(()),
        Some(own) => Err(format!("the file's issuer is {issuer:?}, but [oidc] has {own:?}")),
        None => Err(format!(
            "the file's issuer is {issuer:?}, but no account is linked to it, and the server has no [oidc] section"
        )),
    })
}

/// Returns the export, and when it was written, as Unix time in milliseconds. A pipe is taken to be current.
fn read(path: &Path) -> Result<(Directory, u64), String> {
    let (max, mut bytes, mut written_ms) = (limits::SYNC_FILE_BYTES_MAX, Vec::new(), now_ms());
    let file = if path == Path::new("-") {
        io::stdin().as_fd().try_clone_to_owned().map(File::from)
    } else {
        File::open(path)
    };
    let read = file.and_then(|file| {
        if let Some(metadata) = Some(file.metadata()?).filter(|it| it.is_file()) {
            written_ms = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
        }
        file.take(max + 1).read_to_end(&mut bytes)
    });
    if read.map_err(|error| format!("cannot read the file: {error}"))? as u64 > max {
        return Err(format!("the file is larger than {} MiB", max >> 20));
    }
    Ok((Directory::parse(&decode_utf8(bytes, path).map_err(|error| error.text)?)?, written_ms))
}

/// Makes one change, and returns what it stops. The inner error is its rejection.
fn run_step(
    cluster: &mut AdminConnection,
    (action, account): (SyncAction, &LinkedAccount),
    options: &SyncOptions,
    failures: &mut Vec<String>,
) -> Result<Result<Report, String>, Failure> {
    let (name, mut last_login) = (&account.name, account.last_login);
    // Adopting first rejects no post, but cannot be undone. So a sign-on cancels the step only before that.
    let adopts = action == SyncAction::Suspend && options.keeps_bots;
    if adopts {
        if current_link(cluster, account)?.is_none_or(|it| it.last_login != last_login) {
            return Ok(Err(ErrorCode::StaleSync.to_string()));
        }
        failures.extend(adopt_bots(cluster, name, options.is_dry_run)?);
    }
    let report =
        if action == SyncAction::Suspend { stopped_by_suspension(cluster, name, options)? } else { Report::default() };
    if options.is_dry_run {
        return Ok(Ok(report));
    }
    loop {
        let request = IdentityRequest::Sync { name: name.clone(), last_login, action };
        let Err((_, cause)) = cluster.request_paced(&AccountRequest::Identity(request))? else { return Ok(Ok(report)) };
        match if adopts { current_link(cluster, account)? } else { None } {
            Some(link) if link.last_login != last_login => last_login = link.last_login,
            _ => return Ok(Err(cause)),
        }
    }
}

/// Returns the account as it is now, unless its link has changed.
fn current_link(cluster: &mut AdminConnection, old: &LinkedAccount) -> Result<Option<LinkedAccount>, Failure> {
    let is_same = |it: &LinkedAccount| (&it.name, &it.issuer, &it.subject) == (&old.name, &old.issuer, &old.subject);
    Ok(cluster.linked_accounts()?.into_iter().find(is_same))
}

fn stopped_by_suspension(cluster: &mut AdminConnection, name: &str, options: &SyncOptions) -> Result<Report, Failure> {
    let mut report = cluster.dependents(name, PlannedChange::Suspend)?;
    // The plan leaves an administrator.
    report.entries.retain(|entry| entry.kind != DependentKind::Administration);
    let planned = Handover { keeps_bots: options.keeps_bots && options.is_dry_run, ..Handover::default() };
    report.entries.iter_mut().for_each(|entry| plan(entry, &planned));
    Ok(report)
}

fn describe((action, account): (SyncAction, &LinkedAccount), report: &Report, is_dry_run: bool, json: bool) -> String {
    if json {
        let (name, affects) = (&account.name, &report.entries);
        return to_json(
            &serde_json::json!({"name": name, "action": action, "dry_run": is_dry_run, "affects": affects}),
        );
    }
    let state = match action {
        SyncAction::Promote => "promoted to administrator",
        SyncAction::Demote => "demoted to member",
        SyncAction::Suspend => "suspended",
    };
    let head = format!("{} {} {state}", sanitize(&account.name), if is_dry_run { "would be" } else { "is" });
    [vec![head], report.lines()].concat().join("\n  ")
}
