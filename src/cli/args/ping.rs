//! The options of `syncnet send --monitor`.

use super::{Matches, Table, UsageError};
use crate::model::{Ping, PingSignal, parse_duration};

const PING_OPTIONS: [&str; 4] = ["every", "grace", "exit-code", "start"];
const MESSAGE_OPTIONS: [&str; 9] = ["title", "priority", "tag", "link", "id", "replace", "reply-to", "to", "file"];

/// Returns the ping to send, without the job's output. Returns `None` without `--monitor`.
pub(super) fn parse(table: &Table, matches: &Matches) -> Result<Option<Ping>, UsageError> {
    let value = |name| matches.last(name).map(|value| table.text(name, value)).transpose();
    let Some(name) = value("monitor")? else {
        let stray = PING_OPTIONS.into_iter().find(|name| matches.flag(name));
        return stray.map_or(Ok(None), |name| Err(table.usage_error(format!("--{name} requires --monitor"))));
    };
    if let Some(other) = MESSAGE_OPTIONS.into_iter().find(|name| matches.flag(name)) {
        return Err(table.usage_error(format!("--monitor posts no message, and cannot be used with --{other}")));
    }
    let duration = |name| {
        let invalid = || table.usage_error(format!("--{name} takes a number and a unit, as in 90s, 15m, 24h or 7d"));
        value(name)?.map(|text| parse_duration(&text).map(|span| span.as_ms()).ok_or_else(invalid)).transpose()
    };
    let (every_ms, grace_ms) = (duration("every")?, duration("grace")?);
    let signal = match (table.number(matches, "exit-code")?.map(u8::try_from), matches.flag("start")) {
        (Some(_), true) => return Err(table.usage_error("--start and --exit-code are mutually exclusive")),
        (Some(Err(_)), _) => return Err(table.usage_error("--exit-code takes a number from 0 to 255")),
        (Some(Ok(code)), _) => PingSignal::of_exit(Some(code)),
        (None, true) => PingSignal::Start,
        (None, false) => PingSignal::Success,
    };
    Ok(Some(Ping { every_ms, grace_ms, ..Ping::new(&name, signal) }))
}
