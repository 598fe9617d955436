//! Tells the operator what a restore has lost and undone, or would. Does no I/O.

use std::path::Path;

use serde_json::json;

use crate::cli::commands::time::{format_duration, format_utc, rfc3339};
use crate::config::{self, Config, SYSTEM_CONFIG};
use crate::model::format_bytes;
use crate::storage::restore::{AbsentFile, Plan, Restored};

/// Something that the operator does next.
#[derive(Clone)]
pub(super) struct Step {
    pub title: &'static str,
    pub commands: Vec<String>,
}

pub(super) fn warnings(plan: &Plan<'_>, restored: &Restored, config: &Config) -> Vec<String> {
    let (time, are) = (format_utc(restored.time_ms), if plan.is_dry_run { "would be" } else { "are" });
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
            "suspensions, bans, removals from rooms and deletions after {time} {are} undone; repeat them{}",
            if plan.revokes_credentials { "" } else { ", and revoke again any key, token or password that had leaked" }
        ),
        match restored.is_from_backup {
            true => format!("messages that were posted after {time} {are} lost"),
            false => format!(
                "messages that only other servers held may be lost, even if they were acknowledged; this server has none \
                 from after {time}, which was {} ago",
                format_duration(plan.now_ms.saturating_sub(restored.time_ms))
            ),
        },
    ];
    let delivery = config.delivery();
    if (!plan.takes_over || restored.is_delivery_paused)
        && (!delivery.endpoints.is_empty() || delivery.web_push.is_some())
    {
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
    let fate = match (plan.takes_over, plan.is_dry_run) {
        (true, _) => "this server lacks",
        (false, true) => "would remove",
        (false, false) => "removed",
    };
    warnings.extend(restored.files.absent.iter().map(|AbsentFile { id, name, room, seq, problem }| {
        format!("{fate} file {id}, {name:?} of message {seq} in room {room:?}: {problem}")
    }));
    match (&restored.files.absent[..], plan.takes_over) {
        ([], _) => {}
        (_, true) => warnings.push(
            "those files return when a server that has them rejoins; until then, no other server becomes a voter, and \
             `syncnetctl status` says how to give them up"
                .to_owned(),
        ),
        (_, false) => warnings.push(format!(
            "if another server or backup has a removed file, copy its files/ID into {}, and restore again",
            plan.source.join("files").display()
        )),
    }
    if let Some(first_ms) = restored.history_from_ms {
        let (first, count) = (format_utc(first_ms), restored.earlier_messages);
        warnings.push(match plan.skips_corrupt && !restored.problems.is_empty() {
            true => format!(
                "the message history up to {first} is lost (messages: {count}), but not the accounts, rooms, settings and \
                 open alerts; keep the source, because --until can restore the part before the corruption elsewhere"
            ),
            false if plan.log_bytes_max.is_some() => format!(
                "the messages from before {first} {are} left out (messages: {count}), and stay only in the data that is \
                 set aside"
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

pub(super) fn to_text(plan: &Plan<'_>, restored: &Restored, steps: &[Step]) -> String {
    let Restored { last, readable_messages, accounts, .. } = restored;
    let mut text = format!(
        "{} {} into {}, as a new cluster with the server {}.\n\
         State: {} (entry {}, term {}); readable messages: {readable_messages}; accounts: {accounts}; credentials {}.\n",
        if plan.is_dry_run { "Nothing was changed. This would restore" } else { "Restored" },
        plan.source.display(),
        plan.target.display(),
        plan.server.id,
        format_utc(restored.time_ms),
        last.index,
        last.term,
        if plan.revokes_credentials { "revoked" } else { "kept" }
    );
    if plan.takes_over && !plan.is_dry_run {
        let delivery = if restored.is_delivery_paused { "stays paused" } else { "goes on" };
        text += &format!(
            "It has taken over, and delivery {delivery}. The original data stays in {}.\n",
            plan.source.display()
        );
    }
    let files = &restored.files;
    if files.count > 0 || !files.absent.is_empty() {
        let (count, bytes, absent) = (files.count, format_bytes(files.bytes), files.absent.len());
        let removed = if plan.takes_over { "" } else { "removed as " };
        text += &format!("Files: {count} restored ({bytes}); {absent} {removed}missing or corrupt.\n");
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
    if let Some((user, group)) = plan.owner.filter(|_| !plan.is_dry_run) {
        text += &format!("The files belong to user {user} and group {group}.\n");
    }
    for Step { title, commands } in steps {
        text += &format!("\n{title}:\n  {}\n", commands.join("\n  "));
    }
    text
}

pub(super) fn to_json(plan: &Plan<'_>, restored: &Restored, steps: &[Step], warnings: &[String]) -> String {
    let (entries, messages) = cut(restored);
    let left_out = restored.end.as_ref().map(|end| {
        let time = rfc3339(end.time_ms.max(restored.time_ms));
        json!({"entries": entries, "messages": messages, "time": time, "exact": end.problem.is_none()})
    });
    let absent = restored.files.absent.iter().map(|AbsentFile { id, name, room, seq, problem }| {
        json!({"id": id, "name": name, "room": room, "seq": seq, "problem": problem})
    });
    let (missing, removed): (Vec<_>, Vec<_>) = absent.partition(|_| plan.takes_over);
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
        "removed_files": removed,
        "credentials": if plan.revokes_credentials { "revoked" } else { "kept" },
        "left_out": left_out,
        "warnings": warnings,
        "next": steps.iter().flat_map(|step| &step.commands).collect::<Vec<_>>(),
    });
    if plan.takes_over {
        object["set_aside"] = (!plan.is_dry_run).then(|| plan.source.to_string_lossy()).into();
        object["missing_files"] = missing.into();
    }
    if plan.is_dry_run {
        (object["dry_run"], object["cluster_id"]) = (true.into(), serde_json::Value::Null);
    }
    format!("{object}\n")
}

/// Returns the numbers of entries and of messages that `--until` has left out.
fn cut(restored: &Restored) -> (u64, u64) {
    restored.end.as_ref().map_or((0, 0), |end| {
        (end.index.0.saturating_sub(restored.last.index.0), end.messages.saturating_sub(restored.messages))
    })
}
