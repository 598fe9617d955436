//! Limits for open alerts, inboxes and notification settings.

/// Maximum alerts that one notification names in the log, at about 20 bytes each. Further alerts are only counted.
#[allow(dead_code)]
pub(crate) const REPORT_MEMBERS_MAX: usize = 256;
