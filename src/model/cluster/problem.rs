//! Something that an operator must know, with what to do about it.

use serde::{Deserialize, Serialize};

use crate::types::ServerId;

/// The environment variable with which an operator holds the feature level.
pub(crate) const MAX_LEVEL_VARIABLE: &str = "SYNCNETD_MAX_LEVEL";
/// The code of a server that applies no more entries. The problem's remedy has the reason.
pub(crate) const HALTED: &str = "halted";
/// How that reason starts if the server is too old for the log. Release 0.3.0 reports this in no other way.
pub(crate) const UNDECODABLE_ENTRY: &str = "cannot decode entry";
/// The code of the note that a server holds the feature level.
pub(crate) const LEVEL_HELD: &str = "level_held";
/// The code of the warning that a server's hold is below the cluster's level.
pub(crate) const LEVEL_HOLD_LATE: &str = "level_hold_late";

/// The order of variants is part of the native protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Severity {
    /// Shown, but the cluster is still healthy.
    Note,
    Warning,
    /// Clients cannot write, or their writes go astray.
    Critical,
}

/// The order of fields is part of the native protocol. If several servers report the same code about the same servers,
/// it is shown once.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Problem {
    /// A stable name in snake case, for programs.
    pub code: String,
    pub severity: Severity,
    /// The servers that have the problem. Empty if it is one of the whole cluster.
    pub servers: Vec<ServerId>,
    /// A clause that names the servers, such as "the disk of server1 is full". `watch` prints each change, so it should
    /// not contain a running count.
    pub cause: String,
    /// An imperative clause, such as "free space on server1".
    pub remedy: String,
}

impl Problem {
    pub fn new(
        code: &str,
        severity: Severity,
        servers: impl IntoIterator<Item = ServerId>,
        cause: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Problem {
        let servers = servers.into_iter().collect();
        Problem { code: code.to_string(), severity, servers, cause: cause.into(), remedy: remedy.into() }
    }

    pub fn config(servers: Vec<ServerId>, cause: String) -> Problem {
        let remedy = "correct cluster.toml, and reload or restart the server, or use `syncnetctl config set`; see docs/operate/configuration.md";
        Problem::new("config", Severity::Warning, servers, cause, remedy)
    }
}
