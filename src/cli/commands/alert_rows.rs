//! Describes alerts and monitors, for the chat and for `syncnetctl`.

use super::render::{excerpt, sanitize};
use super::time::LocalClock;
use crate::model::{AlertState, MonitorInfo, OpenAlert, format_period};

pub(super) const MONITOR_HEADING: [&str; 6] = ["ROOM", "MONITOR", "STATE", "EVERY", "GRACE", "LAST PING"];

pub(super) fn monitor_row(monitor: &MonitorInfo, clock: &LocalClock) -> [String; 6] {
    let last_ping = monitor.last_ping.map_or_else(|| "-".to_string(), |ms| clock.format_full(ms));
    let (every, grace) = (sanitize(&monitor.describe_schedule()), format_period(monitor.grace_ms));
    [sanitize(&monitor.room), sanitize(&monitor.name), monitor.state.name().to_string(), every, grace, last_ping]
}

pub(super) fn alert_subject(alert: &OpenAlert) -> String {
    excerpt(if alert.title.is_empty() { &alert.text } else { &alert.title })
}

pub(super) fn alert_state(alert: &OpenAlert) -> String {
    let user = sanitize(alert.assignee.as_deref().unwrap_or_default());
    match alert.state {
        AlertState::Firing if alert.escalated => "firing, escalated".to_string(),
        AlertState::Firing => "firing".to_string(),
        AlertState::Taken => format!("taken by {user}"),
        AlertState::Done => format!("done by {user}, but still firing"),
    }
}
