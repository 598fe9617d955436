//! Merges what the servers report about files.

use serde::Serialize;

use super::rows::{ServerRow, online};
use crate::model::{FileHealth, Problem, StatusRow, format_bytes};
use crate::types::FileId;

fn reports(rows: &[ServerRow]) -> impl Iterator<Item = (&StatusRow, &FileHealth)> {
    online(rows).filter_map(|row| Some((row, row.health.files.as_ref()?)))
}

/// Returns the report that stands for the cluster: the worst one of the servers that are up to date.
fn cluster_report(rows: &[ServerRow]) -> Option<&FileHealth> {
    let counted = reports(rows).filter(|(_, files)| !files.is_checking);
    let worst = counted.max_by_key(|(row, files)| (row.serves, files.lost, files.under_replicated, row.applied));
    worst.map(|(_, files)| files)
}

/// Lists the problems that make the cluster degraded.
pub(super) fn problems(rows: &[ServerRow]) -> Vec<Problem> {
    // A server that has halted never catches up, and so never checks its files.
    let running = reports(rows).filter(|(row, files)| !files.is_checking || row.health.halt_reason().is_none());
    let servers = running.flat_map(|(row, files)| files.server_problems(row.id));
    cluster_report(rows).into_iter().flat_map(FileHealth::cluster_problems).chain(servers).collect()
}

/// Returns the line for the status table, if there are files.
pub(super) fn summary(rows: &[ServerRow]) -> Option<String> {
    let FileHealth { count, bytes, quota_bytes, .. } = cluster_report(rows).filter(|files| files.count > 0)?;
    let percent = u128::from(*bytes) * 100 / u128::from(*quota_bytes).max(1);
    Some(format!("Files: {count}, {} ({percent}% of {})", format_bytes(*bytes), format_bytes(*quota_bytes)))
}

#[derive(Serialize)]
pub(super) struct JsonFiles<'a> {
    count: u64,
    bytes: u64,
    quota_bytes: u64,
    under_replicated: u64,
    lost: u64,
    lost_ids: &'a [FileId],
}

impl JsonFiles<'_> {
    pub fn new(rows: &[ServerRow]) -> Option<JsonFiles<'_>> {
        let FileHealth { count, bytes, quota_bytes, under_replicated, lost, ref lost_ids, .. } = *cluster_report(rows)?;
        Some(JsonFiles { count, bytes, quota_bytes, under_replicated, lost, lost_ids })
    }
}

/// The numbers are `null` until the server has checked its files.
#[derive(Serialize)]
pub(super) struct JsonCopies<'a> {
    missing: Option<u64>,
    corrupt: Option<u64>,
    disk_error: Option<&'a str>,
}

impl JsonCopies<'_> {
    pub fn new(files: &FileHealth) -> JsonCopies<'_> {
        let [missing, corrupt] = [files.missing, files.corrupt].map(|count| (!files.is_checking).then_some(count));
        JsonCopies { missing, corrupt, disk_error: files.disk_error.as_deref() }
    }
}
