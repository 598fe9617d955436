//! `syncnetctl backup`. This file runs the commands and prints their results, and `create` talks to the servers.

mod connection;
mod create;
mod scheduled;

use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};
use serde_json::{Value, json};

use super::args::backup::{BackupAction, BackupCommand};
use super::args::syncnetctl::Args;
use super::commands::meter::Meter;
use super::commands::render::{count, sanitize};
use super::commands::time::{format_utc, now_ms, rfc3339};
use super::commands::{EXIT_OK, EXIT_REJECTED, EXIT_USAGE, interrupts};
use crate::limits;
use crate::model::{BackupJobKind, count_files, format_bytes, list_files};
use crate::storage::backup::{
    self, Absence, Backup, BackupError, CHECKPOINT_EXTENSION, Created, Pruned, Verified, WriteLock,
};
use crate::storage::files::{CopyKind, FILES_DIR};
use crate::types::{FileId, Span};
use create::{Job, Outcome};
use scheduled::Reporter;

/// Exit code of `verify` if it cannot tell whether the backup is intact.
const EXIT_UNREADABLE: u8 = 3;

/// Why a command failed.
#[derive(Debug)]
struct Failure {
    code: u8,
    text: String,
}

impl Failure {
    fn of(directory: &Path, error: &BackupError) -> Failure {
        Failure { code: EXIT_REJECTED, text: format!("{}: {error}", directory.display()) }
    }
}

/// Runs a backup command and returns the exit code. `config` is the value of `--config`.
#[must_use]
pub fn run(command: &BackupCommand, args: &Args, config: Option<&Path>) -> u8 {
    let result = match command.action {
        BackupAction::Create { every, verifies } => match interrupts(|| ()) {
            Ok(stop) => {
                let timeout = Duration::from_micros(args.timeout.0);
                let job = Job {
                    directory: &command.directory,
                    config,
                    servers: &args.servers,
                    timeout,
                    verifies,
                    stop: &stop,
                };
                every.map_or_else(|| create_once(command, &job), |every| repeat(command, &job, every, &stop))
            }
            Err(error) => Err(Failure { code: EXIT_REJECTED, text: format!("cannot install signal handler: {error}") }),
        },
        BackupAction::Verify => {
            let result = verify(command);
            if command.is_scheduled {
                Reporter { config, servers: &args.servers }.report(BackupJobKind::Verify, &result);
            }
            result
        }
        BackupAction::Prune { keep, is_dry_run, is_forced } => prune(command, keep, is_dry_run, is_forced),
    };
    result.map_or_else(|failure| report(&failure), |()| EXIT_OK)
}

fn create_once(command: &BackupCommand, job: &Job<'_>) -> Result<(), Failure> {
    let result = create(command, job);
    if command.is_scheduled && !job.is_stopped() {
        Reporter { config: job.config, servers: job.servers }.report(BackupJobKind::Create, &result);
    }
    result
}

fn create(command: &BackupCommand, job: &Job<'_>) -> Result<(), Failure> {
    let Outcome { created, checked, recorded } = job.run()?;
    let Created { head, start, superseded, entries, bytes, files, deleted, mut unavailable, too_large, .. } = created;
    if created.follows_takeover {
        warn(
            "a server has taken over as a new cluster, so the backup continues with a new generation; the earlier one stays \
             until `prune --keep` drops it",
        );
    } else if let Some(end) = superseded {
        warn(&format!(
            "retention has removed the entries after {end}, where the backup ended, so it continues from a new base at \
             entry {start}; back up more often to avoid such gaps"
        ));
    }
    if created.is_unconfirmed && !created.follows_takeover {
        warn(
            "the cluster has no record of the previous run, so its history may differ, for example because copies of its \
             data directories were put back; the superseded generation stays until `prune --keep` drops it",
        );
    }
    if created.lacks_history {
        warn(&format!("the backup has no messages up to entry {start}, because no server that responded has them"));
    }
    warn_of_deleted(&deleted);
    if let Some(Err(failure)) = &recorded {
        warn(&format!("the backup is complete, but the cluster's metric does not show it: {}", failure.text));
    }
    let text = format!(
        "backed up to entry {} as of {}: added {}{} ({})",
        head.index,
        format_utc(head.time_ms),
        count(entries, "entry", "entries"),
        if files > 0 { format!(" and {}", count_files(files)) } else { String::new() },
        format_bytes(bytes)
    );
    let fields = json!({
        "cluster": format!("{:016x}", head.cluster.0), "index": head.index, "time": rfc3339(head.time_ms),
        "base": start, "new_base": superseded.is_some(), "added_entries": entries, "added_bytes": bytes,
        "recorded": matches!(recorded, Some(Ok(()))), "added_files": files, "deleted_files": deleted,
        "unavailable_files": unavailable,
    });
    print(command, &text, &fields)?;
    checked?;
    unavailable.retain(|file| too_large.binary_search(file).is_err());
    check_complete(&[
        (&unavailable, "which no server could provide (see `syncnetctl status`)"),
        (&too_large, "for which the backup's disk has no space"),
    ])
}

fn warn_of_deleted(files: &[FileId]) {
    if !files.is_empty() {
        warn(&format!("deleted during the run, and not in the backup: {}", list_files(files.len() as u64, files)));
    }
}

/// Fails if the backup lacks files that the cluster should have had. Each list comes with its cause.
fn check_complete(lists: &[(&[FileId], &str)]) -> Result<(), Failure> {
    let lists = lists.iter().filter(|(files, _)| !files.is_empty());
    let parts: Vec<String> =
        lists.map(|(files, cause)| format!("{}, {cause}", list_files(files.len() as u64, files))).collect();
    if parts.is_empty() {
        return Ok(());
    }
    let text =
        format!("the backup has everything except {}; back up again when that is resolved", parts.join(", and "));
    Err(Failure { code: EXIT_REJECTED, text })
}

/// Creates backups until a signal arrives.
fn repeat(command: &BackupCommand, job: &Job<'_>, every: Span, stop: &Receiver<()>) -> Result<(), Failure> {
    let mut is_first = true;
    loop {
        let started = Instant::now();
        let delay = match create_once(command, job) {
            Ok(()) => every,
            Err(_) if job.is_stopped() => return Ok(()),
            // A wrong command line must not look like a running service.
            Err(failure) if is_first && failure.code == EXIT_USAGE => return Err(failure),
            Err(failure) => {
                report(&failure);
                every.min(limits::BACKUP_REPEAT_DELAY_MAX)
            }
        };
        is_first = false;
        let left = Duration::from_micros(delay.0).saturating_sub(started.elapsed());
        if stop.recv_timeout(left) != Err(RecvTimeoutError::Timeout) {
            return Ok(());
        }
    }
}

/// Verifies a backup, and fails with its problems.
fn examine(directory: &Path) -> Result<(Backup, Verified), Vec<BackupError>> {
    let (backup, mut meter) = (Backup::open(directory).map_err(|problem| vec![problem])?, Meter::new("verifying"));
    let verified = backup::verify(&backup, &mut |done, total, unit| meter.show(done, total, unit));
    if verified.problems.is_empty() { Ok((backup, verified)) } else { Err(verified.problems) }
}

/// Verifies a backup as a part of a run.
fn require_intact(directory: &Path) -> Result<(), Failure> {
    let Err(problems) = examine(directory) else { return Ok(()) };
    problems.iter().for_each(|problem| _ = report(&Failure::of(directory, problem)));
    let text = format!("the verification failed, so this run is not recorded as a success; {}", remedy(&problems));
    Err(Failure { code: EXIT_REJECTED, text })
}

fn remedy(problems: &[BackupError]) -> String {
    let has = |is_kind: fn(&str) -> bool| {
        problems.iter().any(|it| matches!(it, BackupError::Corrupt { file, .. } if is_kind(file)))
    };
    if !has(|_| true) {
        return "no corruption was found; resolve the error above".to_owned();
    }
    let mut text = "replace these files with copies, or back up to a new directory".to_owned();
    if has(|file| file.starts_with(FILES_DIR)) {
        text += "; if you delete a corrupt copy in files/, the next run fetches it again, unless it was deleted from the chat";
    }
    if has(|file| file.ends_with(CHECKPOINT_EXTENSION)) {
        text += &format!("; a corrupt {CHECKPOINT_EXTENSION} file can be deleted");
    }
    text
}

fn verify(command: &BackupCommand) -> Result<(), Failure> {
    let problems = match examine(&command.directory) {
        Ok((backup, verified)) => return print_intact(command, &backup, &verified),
        Err(problems) => problems,
    };
    let (mut lines, mut files) = (Vec::new(), Vec::new());
    for problem in &problems {
        let BackupError::Corrupt { file, problem } = problem else {
            report(&Failure::of(&command.directory, problem));
            continue;
        };
        lines.push(format!("{}: {}", command.directory.join(file).display(), sanitize(problem)));
        files.push(json!({"file": file, "problem": problem}));
    }
    if files.is_empty() {
        return Err(Failure { code: EXIT_UNREADABLE, text: "cannot verify the backup".to_owned() });
    }
    print(command, &lines.join("\n"), &json!({"intact": false, "problems": files}))?;
    Err(Failure { code: EXIT_REJECTED, text: format!("the backup is corrupt; {}", remedy(&problems)) })
}

fn print_intact(command: &BackupCommand, backup: &Backup, verified: &Verified) -> Result<(), Failure> {
    let (head, start, superseded) = (backup.end(), backup.start(), backup.generations() as u64 - 1);
    let (deleted, unavailable) = (backup.absent(Absence::Deleted), backup.absent(Absence::Unavailable));
    let mut text = format!(
        "{}: backup up to entry {} as of {} ({})",
        if unavailable.is_empty() { "intact" } else { "incomplete" },
        head.index,
        format_utc(head.time_ms),
        format_bytes(backup.bytes())
    );
    text += &format!("; it has {}", count_readable(verified.readable_messages));
    if backup.posted_files() > 0 {
        text += &format!(" and {}", count_files(backup.posted_files() as u64));
    }
    if start.0 > 0 {
        text += &format!("; its message history starts after entry {start}");
    }
    if superseded > 0 {
        text += &format!("; it also has {}", count(superseded, "superseded generation", "superseded generations"));
    }
    let lacking =
        |file: &FileId| json!({"file": CopyKind::Complete.path(*file), "problem": "the last run could not copy it"});
    let fields = json!({
        "intact": unavailable.is_empty(), "problems": unavailable.iter().map(lacking).collect::<Vec<_>>(),
        "cluster": format!("{:016x}", head.cluster.0), "index": head.index,
        "time": rfc3339(head.time_ms), "base": start, "bytes": backup.bytes(), "generations": backup.generations(),
        "messages_posted": head.messages, "files": backup.posted_files(), "deleted_files": deleted,
        "readable_messages": verified.readable_messages,
    });
    warn_of_deleted(&deleted);
    if let files @ [_, ..] = &verified.missing_deleted[..] {
        let files = list_files(files.len() as u64, files);
        warn(&format!("deleted from the chat and missing here, which affects only `restore --until`: {files}"));
    }
    print(command, &text, &fields)?;
    check_complete(&[(&unavailable, "which no server could provide, or for which the disk had no space")])
}

/// Adds the copy of the manifest and the checkpoints. The backup is valid without them, so only corruption is a failure.
fn add_redundancy(directory: &Path, lock: &WriteLock) -> Result<(), Failure> {
    let mut meter = Meter::new("checkpointing");
    let added = backup::add_redundancy(lock.disk.clone(), &mut |done, total| meter.show(done, total, "entries"));
    drop(meter);
    match added {
        Err(error @ BackupError::Corrupt { .. }) => return Err(Failure::of(directory, &error)),
        Err(error) => warn(&format!("cannot update the files that `restore --skip-corrupt` needs: {error}")),
        Ok(()) => {}
    }
    Ok(())
}

fn prune(command: &BackupCommand, keep: Option<Span>, is_dry_run: bool, is_forced: bool) -> Result<(), Failure> {
    const EMPTIES: &str = "this would leave no message in the backup, although the cluster had some at the last run, and \
                           later runs do not fetch them again; check --keep, which counts from now and in which m means \
                           minutes, or specify --force";
    let keep_from_ms = keep.map(|keep| now_ms().saturating_sub(keep.as_ms()));
    let failure = |error| Failure::of(&command.directory, &error);
    let mut meter = Meter::new("pruning");
    let progress = &mut |done, total| meter.show(done, total, "entries");
    if is_dry_run {
        let preview = Backup::open(&command.directory).and_then(|it| backup::preview(&it, keep_from_ms, progress));
        let preview = preview.map_err(failure)?;
        drop(meter);
        if preview.empties && !is_forced {
            warn(EMPTIES);
        }
        let (dropped, mut fields) = describe_pruned(preview.pruned);
        (fields["readable_messages"], fields["needs_force"]) = (preview.kept_messages.into(), preview.empties.into());
        let (bytes, kept) = (format_bytes(preview.pruned.bytes), count_readable(preview.kept_messages));
        return print(command, &format!("would drop {dropped}, free about {bytes} and keep {kept}"), &fields);
    }
    let lock = WriteLock::for_prune(&command.directory).map_err(failure)?;
    // Without a time, only messages that the cluster no longer had are dropped.
    if keep.is_some() && !is_forced {
        let preview = Backup::on(lock.disk.clone()).and_then(|it| backup::preview(&it, keep_from_ms, progress));
        if preview.map_err(failure)?.empties {
            return Err(Failure { code: EXIT_REJECTED, text: format!("nothing was dropped: {EMPTIES}") });
        }
    }
    let pruned = backup::prune(lock.disk.clone(), keep_from_ms, progress).map_err(failure)?;
    drop(meter);
    add_redundancy(&command.directory, &lock)?;
    let (dropped, fields) = describe_pruned(pruned);
    print(command, &format!("dropped {dropped}; freed {}", format_bytes(pruned.bytes)), &fields)
}

fn describe_pruned(
    Pruned { start, entries, messages, until_ms, generations, files, bytes }: Pruned,
) -> (String, Value) {
    let mut dropped = Vec::new();
    if entries > 0 {
        let (messages, until) = (count(messages, "message", "messages"), format_utc(until_ms));
        dropped.push(format!("the history up to entry {start} ({messages}, until {until})"));
    }
    if generations > 0 {
        dropped.push(count(
            generations as u64,
            "superseded generation with its messages",
            "superseded generations with their messages",
        ));
    }
    if files > 0 {
        dropped.push(count(files as u64, "deleted file", "deleted files"));
    }
    let dropped = if dropped.is_empty() { "no history".to_owned() } else { dropped.join(" and ") };
    let fields = json!({
        "base": start, "dropped_entries": entries, "dropped_messages": messages, "dropped_generations": generations,
        "dropped_until": (entries > 0).then(|| rfc3339(until_ms)), "freed_bytes": bytes, "dropped_files": files,
    });
    (dropped, fields)
}

fn count_readable(messages: u64) -> String {
    count(messages, "readable message", "readable messages")
}

fn print(command: &BackupCommand, text: &str, fields: &Value) -> Result<(), Failure> {
    let written = if command.json { writeln!(io::stdout(), "{fields}") } else { writeln!(io::stdout(), "{text}") };
    match written {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure { code: EXIT_REJECTED, text: format!("cannot write to stdout: {error}") })
        }
        _ => Ok(()),
    }
}

fn warn(text: &str) {
    let _ = writeln!(io::stderr(), "syncnetctl: warning: {}", sanitize(text));
}

/// Prints a failure and returns its exit code.
fn report(failure: &Failure) -> u8 {
    let _ = writeln!(io::stderr(), "syncnetctl: {}", sanitize(&failure.text));
    failure.code
}
