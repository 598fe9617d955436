//! What a webhook knows about a notice beyond its text: which alerts it describes, or how recent it is.

use serde::{Deserialize, Serialize};

/// The facts with which the state machine orders the notices of one replacement key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "ReportFormat", into = "ReportFormat")]
#[non_exhaustive]
pub enum Report {
    /// The notice is not posted if one with the same key and a higher version was posted before.
    Version(u64),
    /// The notice describes a group of alerts, and its key identifies the group.
    Alerts(AlertGroup),
}

/// The log format of a [`Report`], including the order of variants and fields.
#[derive(Serialize, Deserialize)]
enum ReportFormat {
    Version(u64),
    Alerts(AlertGroup),
    /// Requires feature level 8.
    AlertsWithSubjects(AlertGroup, Vec<u64>),
}

impl From<Report> for ReportFormat {
    fn from(report: Report) -> ReportFormat {
        match report {
            Report::Version(version) => ReportFormat::Version(version),
            Report::Alerts(group) if group.subjects.is_empty() => ReportFormat::Alerts(group),
            Report::Alerts(mut group) => {
                let subjects = std::mem::take(&mut group.subjects);
                ReportFormat::AlertsWithSubjects(group, subjects)
            }
        }
    }
}

impl From<ReportFormat> for Report {
    fn from(format: ReportFormat) -> Report {
        match format {
            ReportFormat::Version(version) => Report::Version(version),
            ReportFormat::Alerts(group) => Report::Alerts(group),
            ReportFormat::AlertsWithSubjects(group, subjects) => Report::Alerts(AlertGroup { subjects, ..group }),
        }
    }
}

/// One notification about a group of alerts, from Alertmanager or Grafana.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AlertGroup {
    /// A hash of the sender's key for the group. Admission sets it from the key of the notice, and from the cluster
    /// token if one was used.
    pub group: u64,
    /// Alerts of the payload in ascending order of fingerprint, without duplicates. At most
    /// `limits::REPORT_MEMBERS_MAX`.
    pub members: Vec<GroupMember>,
    /// The number of firing alerts in the payload, including those that do not fit into `members`.
    pub firing: u32,
    /// The number of resolved alerts in the payload, including those that do not fit into `members`.
    pub resolved: u32,
    /// The number of alerts that the sender left out of the payload. Their state is unknown.
    pub truncated: u32,
    /// Whether the sender reports the whole group as firing.
    pub is_firing: bool,
    /// The latest [`GroupMember::time_ms`] of all alerts in the payload.
    pub time_ms: u64,
    /// A hash of the sender's URL and of the labels that do not name a host. It connects consecutive truncated
    /// notifications that have no alert in common.
    pub site: u64,
    /// For some of the alerts, a hash of their labels without `severity`. It connects a warning with the critical alert
    /// that inhibits it. At most `limits::REPORT_SUBJECTS_MAX`.
    #[serde(skip)]
    pub(crate) subjects: Vec<u64>,
}

/// One alert of a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GroupMember {
    /// A hash of all of the alert's labels.
    pub fingerprint: u64,
    pub is_firing: bool,
    /// When the alert started firing or was resolved, as Unix time in milliseconds by the sender's clock. 0 if unknown.
    pub time_ms: u64,
}
