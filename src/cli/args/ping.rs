//! The options of `syncnet send --monitor`, and those that it shares with `syncnetctl monitor set`.

use super::{Matches, Table, UsageError};
use crate::model::{CronSchedule, Ping, PingSignal, duration_warning, parse_duration};

pub(super) const SCHEDULE_OPTIONS: [&str; 4] = ["every", "schedule", "tz", "grace"];
const MESSAGE_OPTIONS: [&str; 9] = ["title", "priority", "tag", "link", "id", "replace", "reply-to", "to", "file"];

/// Returns the ping to send, without the job's output. Returns `None` without `--monitor`.
pub(super) fn parse(table: &Table, matches: &Matches, hints: &mut Vec<String>) -> Result<Option<Ping>, UsageError> {
    let value = |name| table.option_text(matches, name);
    let Some(name) = value("monitor")? else {
        let stray = SCHEDULE_OPTIONS.into_iter().chain(["exit-code", "start"]).find(|name| matches.flag(name));
        return stray.map_or(Ok(None), |name| Err(table.usage_error(format!("--{name} requires --monitor"))));
    };
    if let Some(other) = MESSAGE_OPTIONS.into_iter().find(|name| matches.flag(name)) {
        return Err(table.usage_error(format!("--monitor posts no message, and cannot be used with --{other}")));
    }
    let Timing { every_ms, schedule, grace_ms } = timing(table, matches, hints)?;
    let signal = match (table.number(matches, "exit-code")?.map(u8::try_from), matches.flag("start")) {
        (Some(_), true) => return Err(table.usage_error("--start and --exit-code are mutually exclusive")),
        (Some(Err(_)), _) => return Err(table.usage_error("--exit-code takes a number from 0 to 255")),
        (Some(Ok(code)), _) => PingSignal::of_exit(Some(code)),
        (None, true) => PingSignal::Start,
        (None, false) => PingSignal::Success,
    };
    let mut ping = Ping { every_ms, grace_ms, ..Ping::new(&name, signal) };
    ping.details.schedule = schedule;
    Ok(Some(ping))
}

/// The options that say when a job runs. What is not given stays as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Timing {
    pub every_ms: Option<u64>,
    pub schedule: Option<CronSchedule>,
    pub grace_ms: Option<u64>,
}

pub(super) fn timing(table: &Table, matches: &Matches, hints: &mut Vec<String>) -> Result<Timing, UsageError> {
    let (every_ms, grace_ms) = (duration(table, matches, "every", hints)?, duration(table, matches, "grace", hints)?);
    Ok(Timing { every_ms, schedule: schedule(table, matches)?, grace_ms })
}

/// Returns the schedule, which is not validated yet. Without `--tz`, its zone is empty.
fn schedule(table: &Table, matches: &Matches) -> Result<Option<CronSchedule>, UsageError> {
    let value = |name| table.option_text(matches, name);
    match (value("schedule")?, value("tz")?) {
        (Some(_), _) if matches.flag("every") => {
            Err(table.usage_error("--every and --schedule are mutually exclusive"))
        }
        (Some(expression), zone) => Ok(Some(CronSchedule::new(&expression, &zone.unwrap_or_default()))),
        (None, Some(_)) => Err(table.usage_error("--tz requires --schedule")),
        (None, None) => Ok(None),
    }
}

pub(super) fn duration(
    table: &Table,
    matches: &Matches,
    name: &str,
    hints: &mut Vec<String>,
) -> Result<Option<u64>, UsageError> {
    let Some(text) = table.option_text(matches, name)? else { return Ok(None) };
    let invalid = || table.usage_error(format!("--{name} takes a number and a unit, as in 90s, 15m, 24h or 7d"));
    hints.extend(duration_warning(&text).map(|warning| format!("warning: {warning}")));
    parse_duration(&text).map(|span| Some(span.as_ms())).ok_or_else(invalid)
}
