//! Describes alerts and monitors, for the chat and for `syncnetctl`.

use super::{excerpt, sanitize};
use crate::cli::commands::time::LocalClock;
use crate::model::{AlertState, MonitorInfo, OpenAlert, PageResult, format_period};

pub(in crate::cli::commands) const MONITOR_HEADING: [&str; 6] =
    ["ROOM", "MONITOR", "STATE", "EVERY", "GRACE", "LAST PING"];

pub(in crate::cli::commands) fn monitor_row(monitor: &MonitorInfo, clock: &LocalClock) -> [String; 6] {
    let last_ping = monitor.last_ping.map_or_else(|| "-".to_string(), |ms| clock.format_full(ms));
    let (every, grace) = (sanitize(&monitor.describe_schedule()), format_period(monitor.grace_ms));
    [sanitize(&monitor.room), sanitize(&monitor.name), monitor.state.name().to_string(), every, grace, last_ping]
}

/// Returns a note for each monitor that accepts only some senders.
pub(in crate::cli::commands) fn sender_notes(monitors: &[MonitorInfo]) -> impl Iterator<Item = String> {
    let limited = monitors.iter().filter(|monitor| !monitor.senders.is_empty());
    limited.map(|it| sanitize(&format!("only {} may ping {} in {}", it.senders.join(", "), it.name, it.room)))
}

pub(in crate::cli::commands) fn alert_subject(alert: &OpenAlert) -> String {
    excerpt(if alert.title.is_empty() { &alert.text } else { &alert.title })
}

pub(in crate::cli::commands) fn alert_state(alert: &OpenAlert) -> String {
    let user = sanitize(alert.assignee.as_deref().unwrap_or_default());
    match alert.state {
        AlertState::Firing if alert.escalated => "firing, escalated".to_string(),
        AlertState::Firing => "firing".to_string(),
        AlertState::Taken if alert.paging.as_ref().is_some_and(|it| it.worsened) => {
            format!("worse since {user} took it")
        }
        AlertState::Taken => format!("taken by {user}"),
        AlertState::Done => format!("done by {user}, but still firing"),
    }
}

/// Describes whom an alert has paged, as in `pages: bob (failed), ann (sending)`.
pub(in crate::cli::commands) fn alert_pages(alert: &OpenAlert) -> Option<String> {
    let paging = alert.paging.as_ref().filter(|it| it.missed || !it.users.is_empty())?;
    let users = paging.users.iter().map(|it| {
        let result = match it.result {
            PageResult::Accepted => "accepted by the service",
            PageResult::Failed => "failed",
            PageResult::Pending => "sending",
            PageResult::Cancelled => "not sent",
            PageResult::NoDestination => "no matching destination",
        };
        format!("{} ({result})", sanitize(&it.user))
    });
    let users = Vec::from_iter(users.chain(paging.more.then(|| "and others".to_string()))).join(", ");
    Some(format!("{}: {users}", if paging.missed { "NOT PAGED" } else { "pages" }).trim_end_matches(": ").to_string())
}
