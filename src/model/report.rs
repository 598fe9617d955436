//! What a webhook knows about a notice beyond its text: which alerts it describes, or how recent it is.

use serde::{Deserialize, Serialize};

/// The facts with which the state machine orders the notices of one replacement key.
///
/// The order of variants and fields is part of the log format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Report {
    /// The notice is not posted if one with the same key and a higher version was posted before.
    Version(u64),
    /// The notice describes a group of alerts, and its key identifies the group.
    Alerts(AlertGroup),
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
