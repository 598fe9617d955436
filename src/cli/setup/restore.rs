//! `syncnetctl restore`: runs a restore, and tells the operator what it has undone and what to do next.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use serde_json::json;

use super::own_server::OwnServer;
use super::{CONFIG_FILE, Report, SetupError, take_over};
use crate::cli::args::restore::RestoreOptions;
use crate::cli::args::retirement::OwnServerOptions;
use crate::cli::commands::meter::Meter;
use crate::cli::commands::time::{LocalClock, format_utc, now_ms, rfc3339, time_warning};
use crate::config::{self, Config, ParsedConfig, SYSTEM_CONFIG};
use crate::model::format_bytes;
use crate::storage::restore::{self, Plan, RemovedFile, RestoreError, Restored};
use crate::util::shell::quote;

const START_SERVICE: &str = "sudo systemctl start syncnetd";

pub(super) fn run(options: &RestoreOptions) -> Result<Report, SetupError> {
    let clock = LocalClock::local();
    let until_ms = options.until.as_ref().map(|text| clock.parse_option(text, jiff::Timestamp::now(), None));
    let until_ms = until_ms.transpose().map_err(|text| SetupError::Invalid(format!("--until: {text}")))?;
    let RestoreOptions { config, server_id, data_dir, takes_over, .. } = options.clone();
    let own = OwnServer::find(&OwnServerOptions { config, server_id, data_dir })?;
    if takes_over && let Some(report) = take_over::resume(&own, options.json)? {
        return Ok(report);
    }
    let ParsedConfig { config, secret_file, token_file } = &own.file;
    let mut plan = Plan {
        source: if takes_over { &own.data } else { &options.source },
        target: &own.data,
        server: &own.server,
        log: &config.log,
        until_ms,
        revokes_credentials: options.revokes_credentials,
        skips_corrupt: options.skips_corrupt,
        takes_over,
        owner: rustix::process::geteuid().is_root().then(|| owner(&own.data, secret_file.as_deref())).flatten(),
        now_ms: now_ms(),
        format_time: format_utc,
    };
    let restore_into = |target: &Path| {
        let (plan, mut meter) = (Plan { target, now_ms: now_ms(), ..plan.clone() }, Meter::new("restoring"));
        let restored = restore::restore(&plan, &mut |done, total, unit| meter.show(done, total, unit));
        restored.map_err(|error| SetupError::Failed(describe(&plan, &error)))
    };
    let (restored, source) = match takes_over {
        true => take_over::run(&own, restore_into)?,
        false => (restore_into(&own.data)?, options.source.clone()),
    };
    plan.source = &source;

    let mut warnings = warnings(&plan, &restored, config);
    warnings.extend(options.until.as_deref().and_then(time_warning));
    if secret_file.is_none() {
        warnings.push("no server can join until the configuration has a secret_file; see `syncnetctl secret`".into());
    }
    if plan.revokes_credentials {
        let files = secret_file.iter().chain(token_file);
        warnings.extend(
            files.map(|file| format!("the secrets in {} stay valid; replace them if they leaked", file.display())),
        );
    }
    let mut steps = if takes_over { steps_after_takeover(&own)? } else { next_steps(&plan, &own.path, config) };
    steps.extend(final_steps(&plan, &own));
    let text =
        if options.json { to_json(&plan, &restored, &steps, &warnings) } else { to_text(&plan, &restored, &steps) };
    Ok(Report { text, warnings })
}

/// Returns the user and group that root restores for: the first owner other than root of the data directory, of the
/// directory in which it will be created, and of the cluster secret, which the server has to read.
fn owner(target: &Path, secret: Option<&Path>) -> Option<(u32, u32)> {
    let target = std::path::absolute(target).ok()?;
    let parent = target.ancestors().skip(1).find(|parent| parent.exists());
    let files = [Some(&*target), parent, secret].into_iter().flatten().filter_map(|path| path.metadata().ok());
    files.map(|file| (file.uid(), file.gid())).find(|(user, _)| *user != 0)
}

fn describe(plan: &Plan<'_>, error: &RestoreError) -> String {
    let source = plan.source.display();
    match error {
        RestoreError::Source(problem) => format!("cannot restore from {source}: {problem}"),
        RestoreError::Corrupt { problem, usable_until_ms } => {
            let skip =
                if plan.skips_corrupt { "" } else { ", or restore the latest readable state with --skip-corrupt" };
            let until = usable_until_ms
                .map(|ms| format!(", or restore the part before the corruption with --until {}", rfc3339(ms)));
            format!("cannot restore from {source}: {problem}; use another source{skip}{}", until.unwrap_or_default())
        }
        RestoreError::TooEarly(first_ms) => {
            format!("cannot restore from {source}: its oldest state is from {}, after --until", rfc3339(*first_ms))
        }
        RestoreError::Target(error) => format!("cannot restore into {}: {error}", plan.target.display()),
    }
}

fn warnings(plan: &Plan<'_>, restored: &Restored, config: &Config) -> Vec<String> {
    let time = format_utc(restored.time_ms);
    let mut warnings = vec![
        match plan.takes_over {
            true => "if a majority of the other servers runs and cannot reach this one, it still accepts writes",
            false => {
                "if this cluster replaces the old one, all old servers must be stopped and stay stopped; they cannot reach \
                 the new cluster, but clients could still use them"
            }
        }
        .to_owned(),
        format!(
            "suspensions, bans, removals from rooms and deletions after {time} are undone; repeat them{}",
            if plan.revokes_credentials { "" } else { ", and revoke again any key, token or password that had leaked" }
        ),
        match restored.is_from_backup {
            true => "messages that were posted after the backup are lost".to_owned(),
            false => "messages that only other servers held may be lost, even if they were acknowledged".to_owned(),
        },
    ];
    let delivery = config.delivery();
    if !plan.takes_over && (!delivery.endpoints.is_empty() || delivery.web_push.is_some()) {
        warnings.push(
            "delivery is paused, so no one is paged; unless this is a drill, run `syncnetctl config set delivery.paused false` \
             once the server runs"
                .to_owned(),
        );
    }
    let cut_problem = restored.end.as_ref().and_then(|end| end.problem.as_ref());
    let problems = restored.problems.iter().chain(cut_problem);
    warnings
        .extend(problems.map(|problem| format!("a part of the source that was not restored is corrupt: {problem}")));
    warnings.extend(restored.files.removed.iter().map(|RemovedFile { id, name, room, seq, problem }| {
        format!("removed file {id}, {name:?} of message {seq} in room {room:?}: {problem}")
    }));
    if !restored.files.removed.is_empty() {
        warnings.push(format!(
            "if another server or backup has a removed file, copy its files/ID into {}, and restore again",
            plan.source.join("files").display()
        ));
    }
    if let Some(first_ms) = restored.history_from_ms {
        let (first, count) = (format_utc(first_ms), restored.earlier_messages);
        warnings.push(match plan.skips_corrupt && !restored.problems.is_empty() {
            true => format!(
                "the message history up to {first} is lost (messages: {count}), but not the accounts, rooms, settings and \
                 open alerts; keep the source, because --until can restore the part before the corruption elsewhere"
            ),
            false => format!("the source has no message history from before {first} (messages: {count})"),
        });
    }
    if restored.cuts_misdated {
        warnings.push(
            "a wrong clock has dated the end of the source in the future, so --until may have left out entries from \
             before that time; to keep them, restore without --until"
                .to_owned(),
        );
    }
    if restored.lost_entries > 0 {
        warnings.push(format!(
            "everything after {time} is lost (entries: {}), because no usable checkpoint follows the corruption; check \
             the setting auth, which may have been stricter",
            restored.lost_entries
        ));
    }
    let of_service = config::data_dir(Path::new(SYSTEM_CONFIG), None, plan.server.id);
    if of_service.parent() == Some(plan.target) {
        warnings.push(format!("the installed service expects its data one level lower, in {}", of_service.display()));
    }
    if restored.auth > config.chat.auth {
        let (kept, file) = (restored.auth.name(), config.chat.auth.name());
        warnings.push(format!("the cluster keeps auth = \"{kept}\", although the configuration has \"{file}\""));
    }
    warnings
}

/// Returns the operator's next steps, each with its commands.
fn next_steps(plan: &Plan<'_>, path: &Path, config: &Config) -> Vec<(&'static str, Vec<String>)> {
    let (id, file) = (plan.server.id, quote(path));
    let system = Path::new(SYSTEM_CONFIG);
    let is_service = plan.target == config::data_dir(system, None, id);
    let directory = quote(path.parent().filter(|parent| *parent != "").unwrap_or(Path::new(".")));
    let run = |id: &str| match is_service && path != system && path.ends_with(CONFIG_FILE) {
        true => format!("sudo syncnetctl install {directory} --server-id {id}"),
        false => format!("syncnetd --config {file} --server-id {id}"),
    };
    let (member, is_installed) = (quote(plan.server.address(plan.server.client_port)), is_service && path == system);
    let start = match (is_installed, is_service) {
        (true, _) => START_SERVICE.to_owned(),
        (false, true) => run(id.as_str()),
        (false, false) => {
            let user = plan.owner.map_or(String::new(), |(user, _)| format!("sudo -u '#{user}' "));
            format!("{user}{} --data-dir {}", run(id.as_str()), quote(plan.target))
        }
    };
    let join = |id: &str| match is_installed {
        true => format!("echo SYNCNETD_JOIN={member} | sudo tee -a /etc/default/syncnetd && {START_SERVICE}"),
        false => format!("{} --join {member}", run(id)),
    };
    let others = config.servers.iter().filter(|server| server.id != id);
    let mut joins: Vec<String> = others.map(|server| join(server.id.as_str())).collect();
    joins.dedup();
    if joins.is_empty() {
        joins.push(join("NEW_ID"));
    }
    vec![
        ("Start this server", vec![start]),
        ("Add the other servers, each on its own machine with an empty data directory", joins),
    ]
}

/// Starts the server if systemd runs it, and returns the remaining steps.
fn steps_after_takeover(own: &OwnServer) -> Result<Vec<(&'static str, Vec<String>)>, SetupError> {
    let start = (!own.start()?).then(|| ("Start this server", vec![own.start_command()]));
    let rejoin = (
        if start.is_some() {
            "The other servers retire when they return. Then run this on each"
        } else {
            "This server is running. The others retire when they return. Then run this on each"
        },
        vec![format!("{} rejoin", own.syncnetctl())],
    );
    Ok(start.into_iter().chain([rejoin]).collect())
}

fn final_steps(plan: &Plan<'_>, own: &OwnServer) -> Vec<(&'static str, Vec<String>)> {
    let (file, program, mut steps) = (quote(&own.path), own.syncnetctl(), Vec::new());
    if plan.revokes_credentials {
        let command = format!("{program} user password NAME --config {file}");
        steps.push(("Give each user a new password, starting with an administrator", vec![command]));
    }
    steps.push(("Back up the new cluster", vec![format!("{program} backup create NEW_DIR --config {file}")]));
    steps
}

fn to_text(plan: &Plan<'_>, restored: &Restored, steps: &[(&str, Vec<String>)]) -> String {
    let Restored { last, readable_messages, accounts, .. } = restored;
    let mut text = format!(
        "Restored {} into {}, as a new cluster with the server {}.\n\
         State: {} (entry {}, term {}); readable messages: {readable_messages}; accounts: {accounts}; credentials {}.\n",
        plan.source.display(),
        plan.target.display(),
        plan.server.id,
        format_utc(restored.time_ms),
        last.index,
        last.term,
        if plan.revokes_credentials { "revoked" } else { "kept" }
    );
    if plan.takes_over {
        text += &format!(
            "It has taken over, and delivery goes on. The original data stays in {}.\n",
            plan.source.display()
        );
    }
    let files = &restored.files;
    if files.count > 0 || !files.removed.is_empty() {
        let (count, bytes, removed) = (files.count, format_bytes(files.bytes), files.removed.len());
        text += &format!("Files: {count} restored ({bytes}); {removed} removed as missing or corrupt.\n");
    }
    match (cut(restored), &restored.end) {
        ((0, _), Some(end)) if end.problem.is_none() => text += "Left out: nothing, because the source ends earlier.\n",
        ((entries, messages), Some(end)) => {
            let more = if end.problem.is_some() { ", and the unreadable rest" } else { "" };
            let time = format_utc(end.time_ms.max(restored.time_ms));
            text += &format!(
                "Left out: everything after that, up to {time}{more}; messages: {messages}; entries: {entries}.\n"
            );
        }
        (_, None) => {}
    }
    if let Some((user, group)) = plan.owner {
        text += &format!("The files belong to user {user} and group {group}.\n");
    }
    for (title, commands) in steps {
        text += &format!("\n{title}:\n  {}\n", commands.join("\n  "));
    }
    text
}

fn to_json(plan: &Plan<'_>, restored: &Restored, steps: &[(&str, Vec<String>)], warnings: &[String]) -> String {
    let (entries, messages) = cut(restored);
    let left_out = restored.end.as_ref().map(|end| {
        let time = rfc3339(end.time_ms.max(restored.time_ms));
        json!({"entries": entries, "messages": messages, "time": time, "exact": end.problem.is_none()})
    });
    let removed = restored.files.removed.iter().map(|RemovedFile { id, name, room, seq, problem }| {
        json!({"id": id, "name": name, "room": room, "seq": seq, "problem": problem})
    });
    let mut object = json!({
        "source": if restored.is_from_backup { "backup" } else { "data_dir" },
        "data_dir": plan.target.to_string_lossy(),
        "server": plan.server.id.as_str(),
        "cluster_id": format!("{:016x}", restored.cluster.0),
        "index": restored.last.index.0,
        "term": restored.last.term.0,
        "time": rfc3339(restored.time_ms),
        "messages": restored.messages,
        "readable_messages": restored.readable_messages,
        "history_from": restored.history_from_ms.map(rfc3339),
        "lost_entries": restored.lost_entries,
        "accounts": restored.accounts,
        "files": restored.files.count,
        "file_bytes": restored.files.bytes,
        "removed_files": removed.collect::<Vec<_>>(),
        "credentials": if plan.revokes_credentials { "revoked" } else { "kept" },
        "left_out": left_out,
        "warnings": warnings,
        "next": steps.iter().flat_map(|(_, commands)| commands).collect::<Vec<_>>(),
    });
    if plan.takes_over {
        object["set_aside"] = plan.source.to_string_lossy().into();
    }
    format!("{object}\n")
}

/// Returns the numbers of entries and of messages that `--until` has left out.
fn cut(restored: &Restored) -> (u64, u64) {
    restored.end.as_ref().map_or((0, 0), |end| {
        (end.index.0.saturating_sub(restored.last.index.0), end.messages.saturating_sub(restored.messages))
    })
}
