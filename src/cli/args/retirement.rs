//! Command-line parsing for `syncnetctl retire` and `syncnetctl rejoin`.

use std::path::PathBuf;

use super::{Matches, Opt, SERVER_ID, Table, UsageError};

const OWN_SERVER: &[Opt] = &[
    Opt::value("config", "FILE", "Configuration of this server [default: as for syncnetd]"),
    SERVER_ID,
    Opt::value("data-dir", "DIR", "The server's data directory [default: as for syncnetd]"),
];

pub(super) static RETIRE: Table = Table {
    name: "syncnetctl retire",
    summary: "Keep this server stopped, because another server has taken over",
    usage: &["[--undo] [OPTIONS]"],
    options: &[
        &[
            Opt::flag("undo", "Let the server run in its original cluster again; stop the server that took over first"),
            Opt::flag("force", "Skip the check that exactly one of the original and the new cluster will be running"),
        ],
        OWN_SERVER,
    ],
    subcommands: &[],
    notes: "No data is changed. To add the stopped server to the new cluster, run `syncnetctl rejoin`.\n\
            Exit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

pub(super) static REJOIN: Table = Table {
    name: "syncnetctl rejoin",
    summary: "Join the server that has taken over, and set the old data aside",
    usage: &["[OPTIONS]"],
    options: &[
        &[Opt::flag("dry-run", "Print which of this server's data would be archived, and change nothing")],
        OWN_SERVER,
    ],
    subcommands: &[],
    notes: "Nothing is merged or deleted.\nExit codes: 0 success, 1 failure, 2 usage error.",
    misuse: 2,
};

/// The arguments of a command that works on a server on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnServerOptions {
    pub(crate) config: Option<PathBuf>,
    pub(crate) server_id: Option<String>,
    pub(crate) data_dir: Option<PathBuf>,
    pub(crate) is_forced: bool,
    pub(crate) is_dry_run: bool,
}

pub(super) fn parse(table: &Table, matches: &Matches) -> Result<OwnServerOptions, UsageError> {
    Ok(OwnServerOptions {
        config: path(table, matches, "config")?,
        server_id: table.option_text(matches, "server-id")?,
        data_dir: path(table, matches, "data-dir")?,
        is_forced: matches.flag("force"),
        is_dry_run: matches.flag("dry-run"),
    })
}

/// Returns the value of an option. An unset shell variable must not select the default.
pub(super) fn path(table: &Table, matches: &Matches, long: &str) -> Result<Option<PathBuf>, UsageError> {
    match matches.last(long) {
        Some(path) if path.is_empty() => Err(table.usage_error(format!("--{long} is empty"))),
        path => Ok(path.map(PathBuf::from)),
    }
}
