//! `/api/v1/ping/ROOM/NAME`: reads a job's ping, with the paths that Healthchecks uses.

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::model::{CronSchedule, ErrorCode, Ping, PingSignal, RunId, duration_warning, parse_duration};
use crate::protocol::http::{HttpError, HttpRequest};

const SOURCE_STOPPED: &str = "Alertmanager reports that the alert has ended, so whatever kept it firing has stopped.";
/// Keeps the response short.
const WARNINGS_MAX: usize = 8;

/// The fields that identify a notification from Alertmanager or Grafana.
#[derive(Deserialize)]
struct Notification {
    status: String,
    #[serde(rename = "alerts")]
    _alerts: IgnoredAny,
}

/// Reads a ping, and returns it with the body of its response. `suffix` is the path segment after the monitor's name.
pub(crate) fn read(request: &HttpRequest, name: &str, suffix: Option<&str>) -> Result<(Ping, String), HttpError> {
    let (every_ms, grace_ms) = (duration(request, "every")?, duration(request, "grace")?);
    let mut signal = signal(suffix)?;
    signal.set_output(&request.body);
    // A receiver gets the end of an always-firing alert at the same URL.
    if suffix.is_none() && is_resolution(&request.body) {
        signal = PingSignal::Failure { exit_code: None, output: SOURCE_STOPPED.to_string() };
    }
    let mut ping = Ping { every_ms, grace_ms, ..Ping::new(name, signal) };
    ping.details.run = parameter(request, "rid").filter(|id| !id.is_empty()).map(RunId::of);
    // Earlier releases ignored a schedule, so a period keeps its meaning beside one.
    if let Some(expression) = parameter(request, "schedule").filter(|_| every_ms.is_none()) {
        let schedule = CronSchedule::new(expression, parameter(request, "tz").unwrap_or_default()).checked();
        ping.details.schedule = Some(schedule.map_err(|error| HttpError::from_code(error.code, &error.text))?);
    }
    let warnings = String::from_iter(warnings(request, &ping).map(|text| format!("warning: {text}\n")));
    Ok((ping, if warnings.is_empty() { "OK".to_string() } else { format!("OK\n{warnings}") }))
}

/// Describes the parameters that are ignored or easily misunderstood. Rejecting them would cost the job its ping.
fn warnings(request: &HttpRequest, ping: &Ping) -> impl Iterator<Item = String> {
    let has_schedule = ping.details.schedule.is_some();
    let warning = move |(name, value): &(String, String)| match &*name.to_ascii_lowercase() {
        "every" | "grace" => duration_warning(value),
        "schedule" if !has_schedule => Some("schedule is ignored, because every is given".to_string()),
        "tz" if !has_schedule => Some("tz is ignored without a schedule".to_string()),
        "schedule" | "tz" | "rid" | "auth" | "token" => None,
        _ => {
            let name = String::from_iter(name.chars().take(40));
            Some(format!("the unknown parameter {name:?} is ignored; a ping takes every, schedule, tz, grace and rid"))
        }
    };
    request.query.iter().filter_map(warning).take(WARNINGS_MAX)
}

fn parameter<'a>(request: &'a HttpRequest, name: &str) -> Option<&'a str> {
    request.query.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

fn signal(suffix: Option<&str>) -> Result<PingSignal, HttpError> {
    match suffix.map(str::to_ascii_lowercase).as_deref() {
        None => Ok(PingSignal::Success),
        Some("start") => Ok(PingSignal::Start),
        Some("fail") => Ok(PingSignal::of_exit(None)),
        Some(other) => other.parse().map(|code| PingSignal::of_exit(Some(code))).map_err(|_| {
            let text = "after the monitor's name, only /start, /fail or an exit code from 0 to 255 may follow";
            HttpError::new(400, "bad_parameter", text)
        }),
    }
}

fn duration(request: &HttpRequest, name: &str) -> Result<Option<u64>, HttpError> {
    let Some(value) = parameter(request, name) else { return Ok(None) };
    let span = parse_duration(value).ok_or_else(|| {
        let value: String = value.chars().take(40).collect();
        let text = format!("{name}={value:?} is not a duration: give a number and a unit, as in 90s, 15m, 24h or 7d");
        HttpError::from_code(ErrorCode::BadPeriod, &text)
    })?;
    Ok(Some(span.as_ms()))
}

fn is_resolution(body: &[u8]) -> bool {
    serde_json::from_slice::<Notification>(body).is_ok_and(|it| it.status.eq_ignore_ascii_case("resolved"))
}
