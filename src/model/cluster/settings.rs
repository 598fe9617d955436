//! What a server reports about its configuration. The order of variants and fields is part of the native protocol.

use serde::{Deserialize, Serialize};

use crate::types::ServerId;

/// A cluster-wide setting.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SettingInfo {
    pub key: String,
    /// The value as it is written in a file, without quotes.
    pub value: String,
    /// Whether the value is that of the log. Otherwise it is that of the responding server's file.
    pub is_recorded: bool,
    /// The servers whose files put another value in force, with that value.
    pub exceptions: Vec<(ServerId, String)>,
    /// The consequences of the value that someone who has just set it should know.
    pub warnings: Vec<String>,
}

/// A key of a server's file that is not in force, or that differs between the servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ConfigIssue {
    pub kind: ConfigIssueKind,
    pub key: String,
    /// A sentence that names the key.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ConfigIssueKind {
    /// The servers follow their files, and those differ.
    Difference,
    /// The reporting server does not behave as the operator intends.
    Problem,
    /// The reporting server's file disagrees with the log, which is harmless.
    Note,
}
