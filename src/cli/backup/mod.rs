//! `syncnetctl backup`. This file runs the commands and prints their results, and `create` talks to the servers.

mod create;

use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};
use serde_json::{Value, json};

use super::args::backup::{BackupAction, BackupCommand};
use super::args::syncnetctl::Args;
use super::commands::meter::Meter;
use super::commands::render::sanitize;
use super::commands::time::{format_utc, now_ms, rfc3339};
use super::commands::{EXIT_OK, EXIT_REJECTED, EXIT_USAGE, interrupts};
use crate::limits;
use crate::model::format_bytes;
use crate::model::{count_files, list_files};
use crate::storage::backup::{self, Absence, Backup, BackupError, Created, Pruned, WriteLock};
use crate::storage::files::{CopyKind, FILES_DIR};
use crate::types::{FileId, Span};
use create::Job;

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
        BackupAction::Create { every } => match interrupts(|| ()) {
            Ok(stop) => {
                let timeout = Duration::from_micros(args.timeout.0);
                let job = Job { directory: &command.directory, config, servers: &args.servers, timeout, stop: &stop };
                every.map_or_else(|| create_once(command, &job), |every| repeat(command, &job, every, &stop))
            }
            Err(error) => Err(Failure { code: EXIT_REJECTED, text: format!("cannot install signal handler: {error}") }),
        },
        BackupAction::Verify => verify(command),
        BackupAction::Prune { keep } => prune(command, keep),
    };
    result.map_or_else(|failure| report(&failure), |()| EXIT_OK)
}

fn create_once(command: &BackupCommand, job: &Job<'_>) -> Result<(), Failure> {
    let (Created { head, start, superseded, entries, bytes, files, deleted, unavailable }, recorded) = job.run()?;
    if let Some(end) = superseded {
        warn(&format!(
            "retention has removed the entries after {end}, where the backup ended, so it continues from a new base at \
             entry {start}; back up more often to avoid such gaps"
        ));
    }
    if entries == head.index.0 - start.0 && start > head.trimmed {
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
    check_complete(&unavailable)
}

fn warn_of_deleted(files: &[FileId]) {
    if !files.is_empty() {
        warn(&format!("deleted during the run, and not in the backup: {}", list_files(files.len() as u64, files)));
    }
}

/// Fails if the backup lacks files that the cluster should have had.
fn check_complete(unavailable: &[FileId]) -> Result<(), Failure> {
    if unavailable.is_empty() {
        return Ok(());
    }
    let text = format!(
        "the backup has everything except {}, which no server could provide; see `syncnetctl status`, and back up again",
        list_files(unavailable.len() as u64, unavailable)
    );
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

fn verify(command: &BackupCommand) -> Result<(), Failure> {
    let checked = Backup::open(&command.directory).map(|backup| {
        let mut meter = Meter::new("verifying");
        (backup::verify(&backup, &mut |done, total, unit| meter.show(done, total, unit)), backup)
    });
    let problems = match checked {
        Ok((problems, backup)) if problems.is_empty() => return print_intact(command, &backup),
        Ok((problems, _)) => problems,
        Err(problem) => vec![problem],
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
    let mut text = "the backup is corrupt; replace these files with copies, or back up to a new directory".to_owned();
    if problems
        .iter()
        .any(|problem| matches!(problem, BackupError::Corrupt { file, .. } if file.starts_with(FILES_DIR)))
    {
        text += "; if you delete a corrupt copy in files/, the next run fetches it again, unless it was deleted from the chat";
    }
    Err(Failure { code: EXIT_REJECTED, text })
}

fn print_intact(command: &BackupCommand, backup: &Backup) -> Result<(), Failure> {
    let (head, start, superseded) = (backup.end(), backup.start(), backup.generations() as u64 - 1);
    let (deleted, unavailable) = (backup.absent(Absence::Deleted), backup.absent(Absence::Unavailable));
    let mut text = format!(
        "{}: backup up to entry {} as of {} ({})",
        if unavailable.is_empty() { "intact" } else { "incomplete" },
        head.index,
        format_utc(head.time_ms),
        format_bytes(backup.bytes())
    );
    if backup.posted_files() > 0 {
        text += &format!("; it has {}", count_files(backup.posted_files() as u64));
    }
    if start.0 > 0 {
        text += &format!("; its message history starts after entry {start}");
    }
    if superseded > 0 {
        text += &format!("; it also has {}", count(superseded, "superseded generation", "superseded generations"));
    }
    let lacking =
        |file: &FileId| json!({"file": CopyKind::Complete.path(*file), "problem": "no server could provide it"});
    let fields = json!({
        "intact": unavailable.is_empty(), "problems": unavailable.iter().map(lacking).collect::<Vec<_>>(),
        "cluster": format!("{:016x}", head.cluster.0), "index": head.index,
        "time": rfc3339(head.time_ms), "base": start, "bytes": backup.bytes(), "generations": backup.generations(),
        "messages_posted": head.messages, "files": backup.posted_files(), "deleted_files": deleted,
    });
    warn_of_deleted(&deleted);
    print(command, &text, &fields)?;
    check_complete(&unavailable)
}

fn prune(command: &BackupCommand, keep: Option<Span>) -> Result<(), Failure> {
    let keep_from_ms = keep.map(|keep| now_ms().saturating_sub(keep.as_ms()));
    let pruned = WriteLock::for_prune(&command.directory).and_then(|lock| {
        let mut meter = Meter::new("pruning");
        backup::prune(lock.disk.clone(), keep_from_ms, &mut |done, total| meter.show(done, total, "entries"))
    });
    let Pruned { start, entries, messages, until_ms, generations, files, bytes } =
        pruned.map_err(|error| Failure::of(&command.directory, &error))?;
    let mut dropped = Vec::new();
    if entries > 0 {
        let (messages, until) = (count(messages, "message", "messages"), format_utc(until_ms));
        dropped.push(format!("the history up to entry {start} ({messages}, until {until})"));
    }
    if generations > 0 {
        dropped.push(count(generations as u64, "superseded generation", "superseded generations"));
    }
    if files > 0 {
        dropped.push(count(files as u64, "deleted file", "deleted files"));
    }
    let dropped = if dropped.is_empty() { "no history".to_owned() } else { dropped.join(" and ") };
    let fields = json!({
        "base": start, "dropped_entries": entries, "dropped_messages": messages, "dropped_generations": generations,
        "dropped_until": (entries > 0).then(|| rfc3339(until_ms)), "freed_bytes": bytes, "dropped_files": files,
    });
    print(command, &format!("dropped {dropped}; freed {}", format_bytes(bytes)), &fields)
}

fn count(number: u64, singular: &str, plural: &str) -> String {
    format!("{number} {}", if number == 1 { singular } else { plural })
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
