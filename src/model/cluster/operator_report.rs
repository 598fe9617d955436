//! What a holder of the cluster secret tells a server. The order of variants and fields is part of the client protocol.

use serde::{Deserialize, Serialize};

use crate::model::Introduction;

/// The contents of [`Request::Report`](crate::model::Request::Report).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OperatorReport(pub(crate) ReportContent);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) enum ReportContent {
    Introduction(Introduction),
    Backup(BackupResult),
}

/// The result of a scheduled run. The order of variants and fields, also in the types below, is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BackupResult {
    pub(crate) job: BackupJob,
    /// Why the run has failed, if it has.
    pub(crate) failure: Option<String>,
}

/// Identifies a scheduled job. It does not include the directory, because choosing another one can be the remedy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct BackupJob {
    pub kind: BackupJobKind,
    /// The name of the machine on which it runs.
    pub host: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum BackupJobKind {
    Create,
    Verify,
}
