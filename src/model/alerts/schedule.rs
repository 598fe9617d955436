//! The cron schedule of a job monitor, as the log stores it. `util::cron` evaluates it, which `apply` must never do.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::error_code::ErrorCode;
use crate::util::cron::{Calendar, CronError};

/// A cron expression and its time zone. The order of the fields is part of the log format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CronSchedule {
    pub expression: String,
    /// An IANA name, such as `Europe/Berlin`. Admission replaces an empty one with `UTC`.
    pub zone: String,
    /// The shortest time between two runs, which admission computes. It determines the default grace time, and is the period
    /// that older clients show.
    pub period_ms: u64,
}

/// The next run of a schedule, which admission computes for an operation that can start a new period. The order of the
/// fields is part of the log and checkpoint formats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NextRun {
    /// Identifies the schedule, which may have changed by the time that the operation is applied.
    schedule_checksum: u32,
    /// Unix time in milliseconds, for display.
    pub time_ms: u64,
    /// The time from admission until the run. It is relative, because timers count the log age.
    pub wait_ms: u64,
}

/// Why a schedule is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ScheduleError {
    pub code: ErrorCode,
    /// Names the value and the cause, unlike the code's own message.
    pub text: String,
}

impl CronSchedule {
    /// Creates a schedule that has not been validated.
    #[must_use]
    pub fn new(expression: &str, zone: &str) -> CronSchedule {
        CronSchedule { expression: expression.to_string(), zone: zone.to_string(), period_ms: 0 }
    }

    /// Validates the schedule, and returns it in its normal form and with its period.
    pub(crate) fn checked(&self) -> Result<CronSchedule, ScheduleError> {
        let expression = Vec::from_iter(self.expression.split_whitespace()).join(" ");
        let zone = Some(self.zone.trim()).filter(|zone| !zone.is_empty()).unwrap_or("UTC");
        let excerpt = |text: &str| String::from_iter(text.chars().take(limits::MONITOR_SCHEDULE_BYTES_MAX));
        let invalid = |cause: &str| ScheduleError {
            code: ErrorCode::BadSchedule,
            text: format!(
                "invalid schedule {:?} ({cause}): give the five fields of a crontab line, as in \"0 3 * * 1-5\", or a name \
                 such as @daily",
                excerpt(&expression)
            ),
        };
        if expression.len() > limits::MONITOR_SCHEDULE_BYTES_MAX {
            return Err(invalid(&format!("it is longer than {} bytes", limits::MONITOR_SCHEDULE_BYTES_MAX)));
        }
        let calendar = Calendar::new(&expression, zone).map_err(|error| match error {
            CronError::Expression(cause) => invalid(&cause),
            CronError::Zone => ScheduleError {
                code: ErrorCode::UnknownTimeZone,
                text: format!("{:?}: {}", excerpt(zone), ErrorCode::UnknownTimeZone),
            },
        })?;
        let period_ms =
            calendar.shortest_gap_ms().ok_or_else(|| invalid("it runs never, or less often than every 4 years"))?;
        let period_ms = period_ms.min(limits::MONITOR_PERIOD_RANGE.1.as_ms());
        Ok(CronSchedule { zone: calendar.zone_name().to_string(), expression, period_ms })
    }

    /// Returns the run that is expected after a success at the Unix time `now_ms`.
    pub(crate) fn next_run(&self, now_ms: u64) -> NextRun {
        let after_ms = now_ms.saturating_add(limits::MONITOR_EARLY_PING.as_ms());
        let next_ms = Calendar::new(&self.expression, &self.zone).ok().and_then(|it| it.next_after(after_ms));
        // A newer server may have admitted a zone that this one lacks. The job must not lose its ping for that.
        let time_ms = next_ms.unwrap_or(now_ms.saturating_add(self.period_ms));
        NextRun { schedule_checksum: self.checksum(), time_ms, wait_ms: time_ms.saturating_sub(now_ms) }
    }

    /// Formats a Unix time in the schedule's zone.
    pub(crate) fn format_time(&self, time_ms: u64) -> Option<String> {
        Calendar::new(&self.expression, &self.zone).ok()?.format(time_ms)
    }

    pub(crate) fn text_bytes(&self) -> usize {
        self.expression.len() + self.zone.len()
    }

    pub(crate) fn fits(&self) -> bool {
        self.expression.len() <= limits::MONITOR_SCHEDULE_BYTES_MAX && self.zone.len() <= limits::TIME_ZONE_BYTES_MAX
    }

    fn checksum(&self) -> u32 {
        crc32c::crc32c_append(crc32c::crc32c(self.expression.as_bytes()), self.zone.as_bytes())
    }
}

/// The result is part of the replicated history, so it must not change. The backticks keep Markdown off the asterisks.
impl fmt::Display for CronSchedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` in {}", self.expression, self.zone)
    }
}

impl NextRun {
    pub(crate) fn is_of(&self, schedule: &CronSchedule) -> bool {
        self.schedule_checksum == schedule.checksum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(expression: &str, zone: &str) -> Result<CronSchedule, ErrorCode> {
        CronSchedule::new(expression, zone).checked().map_err(|error| error.code)
    }

    fn ms(time: &str) -> u64 {
        time.parse::<jiff::Timestamp>().unwrap().as_millisecond().cast_unsigned()
    }

    #[test]
    fn a_schedule_is_normalized() {
        let schedule = checked(" 0  3\t* * Mon-Fri\n", "europe/berlin").unwrap();
        assert_eq!(schedule.to_string(), "`0 3 * * Mon-Fri` in Europe/Berlin");
        assert_eq!(schedule.checked(), Ok(schedule));
        assert_eq!(checked("@daily", "").unwrap().zone, "UTC");
        assert!(
            jiff::tz::TimeZoneDatabase::bundled()
                .available()
                .all(|zone| { checked("@daily", zone.as_str()).is_ok_and(|schedule| schedule.fits()) })
        );
    }

    #[test]
    fn the_period_is_the_shortest_time_between_two_runs() {
        let (hour, day) = (60, 24 * 60);
        for (expression, minutes) in [
            ("* * * * *", 1),
            ("*/15 9-17 * * 1-5", 15),
            ("0 1,23 * * *", 2 * hour),
            ("0 1,23 * * 1", 22 * hour),
            ("0 3 * * 1-5", day),
            ("@weekly", 7 * day),
            ("@monthly", 28 * day),
            ("@yearly", 365 * day),
            ("0 0 29 2 *", 366 * day),
        ] {
            assert_eq!(checked(expression, "").map(|it| it.period_ms), Ok(minutes * 60_000), "{expression}");
        }
    }

    #[test]
    fn invalid_schedules_and_zones_are_rejected() {
        let long = format!("{}0 * * * *", "0,".repeat(60));
        let fields = ["", "24h", "0 3 * *", "0 0 3 * * *", "60 * * * *", "*/0 * * * *", "é * * * mon", "0 3 * * 1`"];
        for expression in fields.into_iter().chain(["@reboot", "@often", "0 0 30 2 *", "* * 31 4,6 *", &long]) {
            assert_eq!(checked(expression, ""), Err(ErrorCode::BadSchedule), "{expression}");
        }
        for zone in ["Berlin", "+02:00", "../../etc/localtime", "Etc/Unknown"] {
            assert_eq!(checked("@daily", zone), Err(ErrorCode::UnknownTimeZone), "{zone}");
        }
    }

    #[test]
    fn a_ping_just_before_a_run_counts_for_that_run() {
        let schedule = checked("0 3 * * *", "").unwrap();
        assert_eq!(schedule.next_run(ms("2027-01-04T02:59:30Z")).time_ms, ms("2027-01-05T03:00Z"));
        assert_eq!(schedule.next_run(ms("2027-01-04T02:59:29Z")).wait_ms, 31_000);
    }

    #[test]
    fn a_server_that_cannot_evaluate_a_schedule_waits_for_its_period() {
        let schedule = CronSchedule { zone: "Mars/Olympus".into(), ..checked("@hourly", "").unwrap() };
        assert_eq!(schedule.next_run(1000).wait_ms, 3_600_000);
        assert_eq!(checked("@hourly", "").unwrap().next_run(u64::MAX).time_ms, u64::MAX);
    }
}
