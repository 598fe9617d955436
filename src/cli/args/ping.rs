//! The options of `syncnet send --monitor`.

use super::{Matches, Table, UsageError};
use crate::model::{AlertChange, MonitorChange, Ping, PingSignal, duration_warning, parse_duration};

pub(super) const SCHEDULE_OPTIONS: [&str; 2] = ["every", "grace"];
const PING_OPTIONS: [&str; 4] = ["every", "grace", "exit-code", "start"];
const MESSAGE_OPTIONS: [&str; 9] = ["title", "priority", "tag", "link", "id", "replace", "reply-to", "to", "file"];

/// Returns the ping to send, without the job's output. Returns `None` without `--monitor`.
pub(super) fn parse(table: &Table, matches: &Matches, hints: &mut Vec<String>) -> Result<Option<Ping>, UsageError> {
    let value = |name| matches.last(name).map(|value| table.text(name, value)).transpose();
    let Some(name) = value("monitor")? else {
        let stray = PING_OPTIONS.into_iter().find(|name| matches.flag(name));
        return stray.map_or(Ok(None), |name| Err(table.usage_error(format!("--{name} requires --monitor"))));
    };
    if let Some(other) = MESSAGE_OPTIONS.into_iter().find(|name| matches.flag(name)) {
        return Err(table.usage_error(format!("--monitor posts no message, and cannot be used with --{other}")));
    }
    let (every_ms, grace_ms) = (duration(table, matches, "every", hints)?, duration(table, matches, "grace", hints)?);
    let signal = match (table.number(matches, "exit-code")?.map(u8::try_from), matches.flag("start")) {
        (Some(_), true) => return Err(table.usage_error("--start and --exit-code are mutually exclusive")),
        (Some(Err(_)), _) => return Err(table.usage_error("--exit-code takes a number from 0 to 255")),
        (Some(Ok(code)), _) => PingSignal::of_exit(Some(code)),
        (None, true) => PingSignal::Start,
        (None, false) => PingSignal::Success,
    };
    Ok(Some(Ping { monitor: name.as_str().into(), signal, every_ms, grace_ms }))
}

/// Returns the change of `syncnetctl monitor set`.
pub(super) fn parse_change(
    table: &Table,
    matches: &Matches,
    name: &str,
    hints: &mut Vec<String>,
) -> Result<AlertChange, UsageError> {
    let every_ms = duration(table, matches, "every", hints)?.ok_or_else(|| table.usage_error("--every is missing"))?;
    let grace_ms = duration(table, matches, "grace", hints)?;
    Ok(AlertChange::Monitor(name.into(), MonitorChange::Schedule { every_ms, grace_ms }))
}

fn duration(table: &Table, matches: &Matches, name: &str, hints: &mut Vec<String>) -> Result<Option<u64>, UsageError> {
    let Some(text) = matches.last(name).map(|value| table.text(name, value)).transpose()? else { return Ok(None) };
    let invalid = || table.usage_error(format!("--{name} takes a number and a unit, as in 90s, 15m, 24h or 7d"));
    hints.extend(duration_warning(&text).map(|warning| format!("warning: {warning}")));
    parse_duration(&text).map(|span| Some(span.as_ms())).ok_or_else(invalid)
}
