//! Notices that the log's time is in the future, and checks a request to set it back.

use crate::chat::cluster::time_resets::is_in_future;
use crate::chat::command::Change;
use crate::model::{Problem, Severity};
use crate::node::View;

fn format_time(time_ms: u64) -> String {
    let time = jiff::Timestamp::from_second((time_ms / 1000).cast_signed());
    time.unwrap_or(jiff::Timestamp::MAX).to_string()
}

/// Returns the log's time if it is in the future. A server that is not up to date may lack a reset.
pub(super) fn future_log_time(view: &View) -> Option<u64> {
    Some(view.state.clock().time_ms).filter(|log_ms| view.is_serving() && is_in_future(*log_ms, view.now.wall_ms))
}

pub(super) fn problem(log_ms: u64) -> Problem {
    let cause = format!(
        "the cluster's time is frozen at {}, ahead of the servers' clocks, so tokens expire early",
        format_time(log_ms)
    );
    let remedy = "correct the clocks, and if this persists, run `syncnetctl reset-time`";
    Problem::new("time_in_future", Severity::Warning, [], cause, remedy)
}

/// Returns the change that resets the log's time, or `None` if there is no need. Only the operator can tell whether the
/// log or the clocks are wrong, so without `force`, this fails with a message that names both times.
pub(in crate::node) fn check_time_reset(view: &View, force: bool) -> Result<Option<Change>, String> {
    let (from_ms, to_ms) = (view.state.clock().time_ms, view.now.wall_ms);
    match (is_in_future(from_ms, to_ms), force) {
        (false, _) => Ok(None),
        (true, true) => Ok(Some(Change::ResetTime { to_ms })),
        (true, false) => Err(format!(
            "this would set the cluster's time back from {} to {}; if that is the correct time, add --force",
            format_time(from_ms),
            format_time(to_ms)
        )),
    }
}
