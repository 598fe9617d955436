//! Health and readiness reports.

use serde_json::json;

use crate::model::{Condition, StatusRow};

/// Returns the reason why the server is not ready, or `None` if it is.
#[must_use]
pub fn not_ready_reason(row: &StatusRow) -> Option<&'static str> {
    let quorum = row.health.quorum.as_ref();
    let condition = quorum.and_then(|quorum| quorum.member(row.id)).map(|own| own.condition);
    if row.serves {
        None
    } else if condition == Some(Condition::DiskFull) {
        Some("this server's disk is full")
    } else if condition == Some(Condition::DiskStalled) {
        Some("this server's disk does not respond")
    } else if row.health.has_lost_data {
        Some("this server's data files were deleted or replaced, and it is fetching the data from the other servers")
    } else if row.health.is_joining() {
        Some("this server is joining its cluster")
    } else if row.repairing {
        Some("this server is being repaired")
    } else if row.leader.is_none() {
        Some("no leader is known, so there may be no quorum")
    } else if quorum.is_some_and(|quorum| !quorum.can_commit()) {
        Some("the cluster cannot commit writes")
    } else if condition == Some(Condition::Disconnected) {
        Some("the leader does not hear from this server")
    } else {
        Some("this server has not applied all committed entries yet")
    }
}

/// Returns the server's health report as JSON.
#[must_use]
pub fn health(row: &StatusRow) -> String {
    let reason = not_ready_reason(row);
    let health = json!({
        "status": if reason.is_none() { "ok" } else { "unavailable" },
        "trouble": reason,
        "server": row.id,
        "role": row.role_name(),
        "leader": row.leader,
        "term": row.term,
        "commit": row.commit,
        "applied": row.applied,
        "clients": row.clients,
        "uptime_ms": row.uptime_ms,
        "level": row.level.0,
        "untracked_alerts": row.has_untracked_alerts,
        "data_lost": row.health.has_lost_data,
        "warnings": row.warnings(),
        "problems": row.problems(),
        "quorum": row.quorum_json(),
    });
    health.to_string()
}
