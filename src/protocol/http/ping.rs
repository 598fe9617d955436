//! `/api/v1/ping/ROOM/NAME`: reads a job's ping, with the paths that Healthchecks uses.

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::error::HttpError;
use super::request::HttpRequest;
use crate::model::{ErrorCode, Ping, PingSignal, parse_duration};

const SOURCE_STOPPED: &str = "Alertmanager reports that the alert has ended, so whatever kept it firing has stopped.";

/// The fields that identify a notification from Alertmanager or Grafana.
#[derive(Deserialize)]
struct Notification {
    status: String,
    #[serde(rename = "alerts")]
    _alerts: IgnoredAny,
}

/// Reads a ping. `suffix` is the path segment after the monitor's name.
pub(super) fn read(request: &HttpRequest, name: &str, suffix: Option<&str>) -> Result<Ping, HttpError> {
    let (every_ms, grace_ms) = (duration(request, "every")?, duration(request, "grace")?);
    let mut signal = signal(suffix)?;
    signal.set_output(&request.body);
    // A receiver gets the end of an always-firing alert at the same URL.
    if suffix.is_none() && is_resolution(&request.body) {
        signal = PingSignal::Failure { exit_code: None, output: SOURCE_STOPPED.to_string() };
    }
    Ok(Ping { monitor: name.into(), signal, every_ms, grace_ms })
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
    let Some((_, value)) = request.query.iter().find(|(other, _)| other.eq_ignore_ascii_case(name)) else {
        return Ok(None);
    };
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
