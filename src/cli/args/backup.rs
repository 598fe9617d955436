//! Command-line parsing for `syncnetctl backup`.

use std::path::PathBuf;

use super::{Matches, Opt, Table, UsageError};
use crate::config::parse_duration;
use crate::types::Span;

const JSON: Opt = Opt::flag("json", "Print the result as a JSON object");
const SCHEDULED: Opt =
    Opt::flag("scheduled", "For unattended runs: on failure, warn in the cluster's status until a backup succeeds");

/// The shortest interval for `--every`. Each run adds an entry to the cluster's log.
const INTERVAL_MIN: Span = Span::from_ms(1_000);

/// `syncnetctl backup`, which requires a subcommand.
pub static BACKUP: Table = Table {
    name: "syncnetctl backup",
    summary: "Back up the cluster, and check or shrink a backup",
    usage: &["create [OPTIONS] DIR", "verify [OPTIONS] DIR", "prune [OPTIONS] DIR"],
    options: &[],
    subcommands: &[
        ("create", "Create a backup, or add what is new to it"),
        ("verify", "Check that a backup is intact and can be restored"),
        ("prune", "Drop old data from a backup"),
    ],
    notes: "",
    misuse: 2,
};

/// `syncnetctl backup create`.
pub static CREATE: Table = Table {
    name: "syncnetctl backup create",
    summary: "Create a backup of a running cluster, or add what is new to it",
    usage: &["[OPTIONS] DIR"],
    options: &[&[
        Opt::value("config", "FILE", "Cluster configuration; you need read access to the secret file that it names"),
        Opt::value("server", "HOST[:PORT]", "Server to try first (repeatable) [default: those in the configuration]")
            .or('s'),
        Opt::value("every", "DURATION", "Repeat at this interval, such as 15m or 1h, until SIGTERM or Ctrl-C"),
        Opt::flag("verify", "Also verify the whole backup, and record a success only if it is intact"),
        SCHEDULED,
        Opt::value("timeout", "SECS", "Give up after this many seconds without progress [default: 30]"),
        JSON,
    ]],
    subcommands: &[],
    notes: "DIR must be new, empty or a backup of this cluster. It will contain private rooms, files and password hashes.\n\
            Exit codes: 0 success, 1 failure, 2 usage error, 3 no server could provide the data.",
    misuse: 2,
};

/// `syncnetctl backup verify`.
pub static VERIFY: Table = Table {
    name: "syncnetctl backup verify",
    summary: "Check that a backup is intact and can be restored",
    usage: &["[OPTIONS] DIR"],
    options: &[&[
        SCHEDULED,
        Opt::value("config", "FILE", "Configuration of the cluster to which --scheduled reports a failed check"),
        JSON,
    ]],
    subcommands: &[],
    notes: "Exit codes: 0 intact, 1 a file is corrupt or missing, 2 usage error, 3 no backup or read error.",
    misuse: 2,
};

/// `syncnetctl backup prune`.
pub static PRUNE: Table = Table {
    name: "syncnetctl backup prune",
    summary: "Drop old data from a backup",
    usage: &["[OPTIONS] DIR"],
    options: &[&[
        Opt::value("keep", "DURATION", "Keep this much history, such as 90d, and drop all older messages"),
        Opt::flag("dry-run", "Print what would be dropped, and change nothing"),
        Opt::flag("force", "Prune even if no message would remain"),
        JSON,
    ]],
    subcommands: &[],
    notes: "Without --keep, only messages that the cluster's retention has removed are dropped.\n\
            Exit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// The arguments of `syncnetctl backup`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupCommand {
    pub(crate) action: BackupAction,
    pub(crate) directory: PathBuf,
    pub(crate) json: bool,
    /// Whether the cluster is told of the result.
    pub(crate) is_scheduled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BackupAction {
    Create { every: Option<Span>, verifies: bool },
    Verify,
    Prune { keep: Option<Span>, is_dry_run: bool, is_forced: bool },
}

/// Returns the table of the subcommand `word` of `syncnetctl backup`.
pub(super) fn table(word: &str) -> Option<&'static Table> {
    match word {
        "create" => Some(&CREATE),
        "verify" => Some(&VERIFY),
        "prune" => Some(&PRUNE),
        _ => None,
    }
}

/// Parses a backup command and removes its directory from `matches`. Returns `None` for other commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<BackupCommand>, UsageError> {
    let duration = |long: &str| {
        let Some(value) = matches.last(long) else { return Ok(None) };
        let text = table.text(long, value)?;
        let invalid =
            |_| table.usage_error(format!("--{long} {text:?} is not a duration, such as 30s, 15m, 12h or 90d"));
        parse_duration(text.trim()).map(Some).map_err(invalid)
    };
    let action = if table == &CREATE {
        match duration("every")? {
            Some(every) if every < INTERVAL_MIN => return Err(table.usage_error("--every must be at least 1s")),
            every => BackupAction::Create { every, verifies: matches.flag("verify") },
        }
    } else if table == &VERIFY {
        BackupAction::Verify
    } else if table == &PRUNE {
        BackupAction::Prune {
            keep: duration("keep")?,
            is_dry_run: matches.flag("dry-run"),
            is_forced: matches.flag("force"),
        }
    } else if table == &BACKUP {
        return Err(table.usage_error(match matches.positional.first() {
            Some(word) => format!("unknown command {word:?}; available commands are create, verify and prune"),
            None => "missing command: expected create, verify or prune".to_owned(),
        }));
    } else {
        return Ok(None);
    };
    if matches.positional.first().is_none_or(|directory| directory.is_empty()) {
        return Err(table.usage_error("DIR is missing; specify the backup directory"));
    }
    let is_scheduled = matches.flag("scheduled") || matches!(action, BackupAction::Create { every: Some(_), .. });
    if action == BackupAction::Verify && !is_scheduled && matches.last("config").is_some() {
        return Err(table.usage_error("--config has no effect without --scheduled"));
    }
    let directory = matches.positional.remove(0).into();
    Ok(Some(BackupCommand { action, directory, json: matches.flag("json"), is_scheduled }))
}
