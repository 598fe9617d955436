//! Health and readiness reports.

use serde_json::json;

use crate::model::StatusRow;

/// Returns the reason why the server is not ready, or `None` if it is.
#[must_use]
pub fn not_ready_reason(row: &StatusRow) -> Option<&'static str> {
    if row.serves {
        None
    } else if row.health.has_lost_data {
        Some("this server's data files were deleted or replaced, and it is fetching the data from the other servers")
    } else if row.repairing {
        Some("this server is being repaired")
    } else if row.leader.is_none() {
        Some("no leader is known, so there may be no quorum")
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
    });
    health.to_string()
}
