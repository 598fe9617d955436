//! Command-line parsing for `syncnetctl restore`.

use std::path::PathBuf;

use super::retirement::{self, OwnServerOptions};
use super::{Matches, Opt, SERVER_ID, Table, UsageError};

/// `syncnetctl restore`.
pub static RESTORE: Table = Table {
    name: "syncnetctl restore",
    summary: "Create a new one-server cluster from a backup or from a stopped server's data directory",
    usage: &["--from BACKUP|DATA_DIR --keep-credentials|--revoke-credentials [OPTIONS]", "--take-over [OPTIONS]"],
    options: &[&[
        Opt::value("from", "DIR", "The backup or data directory to read"),
        Opt::flag("take-over", "Go on with this server alone; what only the others have stored is lost"),
        Opt::flag("dry-run", "Print what would be lost and undone, and change nothing"),
        Opt::flag("force", "With --take-over: continue on this server alone even if others seem to be running"),
        Opt::flag(
            "skip-history",
            "With --take-over: drop the oldest messages if the disk cannot hold a copy of them all",
        ),
        Opt::flag(
            "keep-credentials",
            "Keep all logins, tokens, passwords and invitations that are in the restored data",
        ),
        Opt::flag("revoke-credentials", "Revoke all logins, tokens, passwords and invitations"),
        Opt::value("config", "FILE", "Configuration of the new server [default: as for syncnetd]"),
        SERVER_ID,
        Opt::value("data-dir", "DIR", "New, empty data directory [default: as for syncnetd]"),
        Opt::value("until", "TIME", "Leave out everything after TIME, such as 02:10, 2026-12-20T02:10 or 10m"),
        Opt::flag(
            "skip-corrupt",
            "If the data is corrupt, restore from the next intact snapshot on, losing older messages",
        ),
        Opt::flag("json", "Print one JSON object"),
    ]],
    subcommands: &[],
    notes: "Before you restore with --from, stop all servers of the cluster that you are replacing.\n\
            The source is never modified.\n\
            Exit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// The arguments of `syncnetctl restore`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RestoreOptions {
    /// The backup or data directory.
    pub source: PathBuf,
    /// Cluster configuration from `--config`.
    pub config: Option<PathBuf>,
    /// The server from `--server-id`.
    pub server_id: Option<String>,
    /// The new data directory from `--data-dir`.
    pub data_dir: Option<PathBuf>,
    /// The unparsed value of `--until`.
    pub until: Option<String>,
    /// Whether to revoke all credentials instead of keeping them.
    pub revokes_credentials: bool,
    /// Print JSON.
    pub json: bool,
    pub(crate) skips_corrupt: bool,
    /// If set, `source` is empty.
    pub(crate) takes_over: bool,
    pub(crate) skips_history: bool,
    pub(crate) is_forced: bool,
    pub(crate) is_dry_run: bool,
}

pub(super) fn parse(matches: &Matches) -> Result<RestoreOptions, UsageError> {
    let text = |long| RESTORE.option_text(matches, long);
    let OwnServerOptions { config, server_id, data_dir, is_forced, is_dry_run } = retirement::parse(&RESTORE, matches)?;
    let takes_over = matches.flag("take-over");
    if let Some(option) = ["force", "skip-history"].into_iter().find(|option| matches.flag(option) && !takes_over) {
        return Err(RESTORE.usage_error(format!("--{option} requires --take-over")));
    }
    let source = match (retirement::path(&RESTORE, matches, "from")?, takes_over) {
        (Some(source), false) => Ok(source),
        (None, false) => Err("--from is missing; specify a backup or a server's data directory"),
        (None, true) if matches.last("until").is_none() => Ok(PathBuf::new()),
        (_, true) => Err("--take-over continues from all of the server's own data, so it excludes --from and --until"),
    };
    let source = source.map_err(|text| RESTORE.usage_error(text))?;
    let revokes_credentials = match (matches.flag("keep-credentials"), matches.flag("revoke-credentials")) {
        (true, true) => Err("--keep-credentials and --revoke-credentials are mutually exclusive"),
        (false, false) if !takes_over => {
            Err("a restore brings back credentials that were revoked later; specify --keep-credentials \
                               to accept that, or --revoke-credentials to make everyone log in anew")
        }
        (_, revokes) => Ok(revokes),
    };
    Ok(RestoreOptions {
        source,
        config,
        server_id,
        data_dir,
        takes_over,
        skips_history: matches.flag("skip-history"),
        is_forced,
        is_dry_run,
        until: text("until")?,
        revokes_credentials: revokes_credentials.map_err(|text| RESTORE.usage_error(text))?,
        skips_corrupt: matches.flag("skip-corrupt"),
        json: matches.flag("json"),
    })
}
