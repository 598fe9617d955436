//! Describes alerts and monitors, for the chat and for `syncnetctl`.

use super::{excerpt, sanitize};
use crate::cli::commands::time::LocalClock;
use crate::model::{AlertState, MonitorInfo, OpenAlert, PageResult, PagingPolicy, TakeStatus, format_period};

pub(in crate::cli::commands) const UPGRADE_NEEDED: &str =
    "the cluster needs an upgrade, or its feature level is held; see `syncnetctl status`";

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

/// Returns the take of an alert, unless the alert must be taken again.
fn current_take(alert: &OpenAlert) -> Option<TakeStatus> {
    alert.paging.as_ref().filter(|it| alert.state == AlertState::Taken && !it.worsened)?.take
}

/// Returns whether an alert pages again because its take has ended.
pub(in crate::cli::commands) fn has_lapsed(alert: &OpenAlert) -> bool {
    alert.paging.as_ref().and_then(|it| it.take).is_some_and(|take| take.lapsed)
}

pub(in crate::cli::commands) fn alert_state(alert: &OpenAlert) -> String {
    let user = sanitize(alert.assignee.as_deref().unwrap_or_default());
    match alert.state {
        AlertState::Firing if alert.escalated => "firing, escalated".to_string(),
        AlertState::Firing => "firing".to_string(),
        AlertState::Taken if has_lapsed(alert) => format!("firing, {user}'s take has ended"),
        AlertState::Taken if alert.paging.as_ref().is_some_and(|it| it.worsened) => {
            format!("worse since {user} took it")
        }
        AlertState::Taken if current_take(alert).is_some_and(|take| take.snoozed) => format!("snoozed by {user}"),
        AlertState::Taken => format!("taken by {user}"),
        AlertState::Done => format!("done by {user}, but still firing"),
    }
}

/// Like [`alert_state`], with the end of the take. It is short enough for a column.
pub(in crate::cli::commands) fn alert_state_until(alert: &OpenAlert, clock: &LocalClock, now_ms: u64) -> String {
    let Some(TakeStatus { until: Some(until), snoozed, .. }) = current_take(alert) else { return alert_state(alert) };
    let time = clock.format_near(until, now_ms);
    if snoozed || until > now_ms {
        format!("{} until {time}", alert_state(alert))
    } else {
        format!("{}'s take ended {time}", sanitize(alert.assignee.as_deref().unwrap_or_default()))
    }
}

/// Describes until when a taken alert is quiet, and what happens then.
pub(in crate::cli::commands) fn take_end(alert: &OpenAlert, clock: &LocalClock, now_ms: u64) -> Option<String> {
    let take = current_take(alert)?;
    let Some(until) = take.until else { return Some("quiet without a time limit".to_string()) };
    let time = clock.format_near(until, now_ms);
    Some(if take.snoozed {
        format!("quiet until {time}; then it pages if it is still open")
    } else if until > now_ms {
        format!("quiet until {time}; after that, it pages when it fires again")
    } else {
        format!("the take ended at {time}; it pages when it fires again")
    })
}

/// Describes the paging policy of a room, whose name is already sanitized.
pub(in crate::cli::commands) fn policy_lines(room: &str, policy: PagingPolicy) -> [String; 2] {
    [
        format!("alerts in {room} ring from priority {}, or if their severity is unknown", policy.threshold.0),
        match policy.take_limit_ms {
            Some(ms) => format!("a take ends after {}, or when its assignee goes off call", format_period(ms)),
            None => "a take has no time limit, but ends when its assignee goes off call".to_string(),
        },
    ]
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Paging;

    #[test]
    fn the_state_says_when_a_take_ends() {
        const HOUR: u64 = 3_600_000;
        let clock = LocalClock::new(jiff::tz::TimeZone::UTC, jiff::Timestamp::UNIX_EPOCH);
        for (hour, snoozed, lapsed, expected) in [
            (Some(20), false, false, "taken by ann until 20:00"),
            (Some(26), true, false, "snoozed by ann until Fri 02:00"),
            (Some(240), true, false, "snoozed by ann until Jan 11 00:00"),
            (Some(3), false, false, "ann's take ended 03:00"),
            (None, false, false, "taken by ann"),
            (None, false, true, "firing, ann's take has ended"),
        ] {
            let take = Some(TakeStatus { until: hour.map(|hour| hour * HOUR), snoozed, lapsed });
            let paging = Some(Paging { take, worsened: lapsed, ..Paging::default() });
            let alert =
                OpenAlert { state: AlertState::Taken, assignee: Some("ann".into()), paging, ..OpenAlert::default() };
            assert_eq!(alert_state_until(&alert, &clock, 10 * HOUR), expected);
            assert_eq!(take_end(&alert, &clock, 10 * HOUR).is_none(), lapsed);
        }
    }
}
