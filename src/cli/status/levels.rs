//! Compares the feature levels of the servers: the progress of an upgrade, and servers that are too old for the log.

use super::rows::{ServerRow, is_unreachable, online};
use crate::cli::commands::render::sanitize;
use crate::model::{AWAITS_MEMBERS, LEVEL_HELD, LEVEL_HOLD_LATE, Problem, RUNNING_ALONE, Severity, StatusRow};
use crate::types::ServerId;

/// Describes why the cluster's feature level is below that of its newest server. Returns `None` if no upgrade is in
/// progress.
pub(super) fn upgrade_progress(rows: &[ServerRow]) -> Option<String> {
    let level = online(rows).map(|row| row.level).max()?;
    let newest = online(rows).map(|row| row.supports).max()?;
    let list = |select: &dyn Fn(Option<&StatusRow>) -> bool| {
        Vec::from_iter(rows.iter().filter(|row| select(row.answer.as_ref())).map(|row| sanitize(&row.name))).join(", ")
    };
    // A late hold keeps the current level only if there is a higher one.
    let is_holding = |row: &StatusRow| row.health.has_problem(LEVEL_HELD) || (has_hold(row) && level < newest);
    if online(rows).any(|row| is_holding(row) && row.supports == level) {
        let older = list(&|row| row.is_some_and(|row| row.supports <= level && !has_hold(row)));
        let unheld = list(&|row| row.is_some_and(|row| row.supports > level));
        let details = [("still to upgrade", older), ("without the hold", unheld)].into_iter();
        let details = details.filter(|(_, names)| !names.is_empty()).map(|(what, names)| format!("; {what}: {names}"));
        return Some(format!("Feature level {level} is held{}", String::from_iter(details)));
    }
    let older = list(&|row| row.is_some_and(|row| row.supports < newest && !has_hold(row)));
    let reason = match (older.as_str(), list(&|row| row.is_none()).as_str()) {
        ("", _) if level >= newest => return None,
        ("", _) if !is_level_known(rows) && online(rows).any(|row| row.last_log > 0) => return None,
        ("", "") if !is_level_known(rows) => return None,
        ("", "")
            if online(rows)
                .any(|row| row.health.has_problem(RUNNING_ALONE) || row.health.has_problem(AWAITS_MEMBERS)) =>
        {
            "waiting for the servers from before the takeover, which may hold it".to_string()
        }
        ("", "") => "the leader is about to raise it".to_string(),
        ("", absent) if online(rows).all(|row| row.last_log == 0) => {
            return Some(format!("A new cluster forms once all servers have started; waiting for {absent}"));
        }
        ("", absent) => format!("waiting for offline servers, which may hold it: {absent}"),
        (older, _) => format!("still to upgrade: {older}"),
    };
    Some(format!("Feature level {level} of {newest}; {reason}"))
}

/// Returns whether a server reports the cluster's level. After a restart, it reports earlier ones while it applies its log.
pub(super) fn is_level_known(rows: &[ServerRow]) -> bool {
    online(rows).any(|row| row.serves)
}

fn has_hold(row: &StatusRow) -> bool {
    row.health.has_problem(LEVEL_HELD) || row.health.has_problem(LEVEL_HOLD_LATE)
}

/// Returns whether a server's program cannot apply the log. It halts before the entry that raises the level, so no server
/// may report that level.
fn is_too_old(rows: &[ServerRow], row: &StatusRow) -> bool {
    row.health.is_too_old() || (!has_hold(row) && online(rows).any(|other| other.level > row.supports))
}

/// Returns whether a server is too old, or reports that it has halted for another reason.
pub(super) fn cannot_apply(rows: &[ServerRow], row: &StatusRow) -> bool {
    is_too_old(rows, row) || row.health.halt_reason().is_some()
}

/// Returns whether all servers run, but are too old for the log. A leader would not help them.
pub(super) fn are_all_too_old(rows: &[ServerRow]) -> bool {
    rows.iter().all(|row| row.answer.as_ref().is_some_and(|row| is_too_old(rows, row)))
}

/// Returns how many of the running servers may be able to apply the log.
pub(super) fn capable_servers(rows: &[ServerRow]) -> usize {
    // Releases before 0.3.0 report a halt only as a repair.
    let may_have_halted = |row: &StatusRow| row.health.quorum.is_none() && row.repairing && !row.serves;
    online(rows).filter(|row| !cannot_apply(rows, row) && !may_have_halted(row)).count()
        + rows.iter().filter(|row| is_unreachable(rows, row)).count()
}

pub(super) fn problems(rows: &[ServerRow]) -> Vec<Problem> {
    let remedy =
        "install the newest version that the cluster has run, and keep the data; see docs/operate/upgrading.md";
    let mut problems = Vec::new();
    if capable_servers(rows) == 0 {
        let cause = "no server can apply the log, so all writes fail";
        problems.push(Problem::new("none_serving", Severity::Critical, [], cause, remedy));
    }
    let ids = Vec::from_iter(online(rows).filter(|row| is_too_old(rows, row)).map(|row| row.id));
    if !ids.is_empty() {
        let verb = if ids.len() > 1 { "are" } else { "is" };
        let cause = format!("{} {verb} too old for the cluster's feature level", ServerId::list(&ids));
        problems.push(Problem::new("too_old", Severity::Warning, ids, cause, remedy));
    }
    problems
}
