//! Formats and parses wall-clock times: UTC for scripts, the local time zone for users.

use std::ops::Range;
use std::time::{SystemTime, UNIX_EPOCH};

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::model::{CronSchedule, period};

/// Formats a series of timestamps in one time zone, adding a date line whenever the day changes. The initial day is
/// today, so timestamps from today need no date line.
#[derive(Clone, Debug)]
pub struct LocalClock {
    zone: TimeZone,
    day: Date,
}

impl LocalClock {
    /// Uses the time zone from `TZ`, then `/etc/localtime`, then UTC.
    #[must_use]
    pub fn local() -> LocalClock {
        LocalClock::new(TimeZone::system(), Timestamp::now())
    }

    /// Like [`LocalClock::local`], but also emits a date line for today.
    #[must_use]
    pub fn for_reports() -> LocalClock {
        LocalClock::new(TimeZone::system(), Timestamp::MIN)
    }

    #[must_use]
    pub fn new(zone: TimeZone, now: Timestamp) -> LocalClock {
        let day = zone.to_datetime(now).date();
        LocalClock { zone, day }
    }

    /// Formats a Unix time in milliseconds. Returns a date line, if the day changed, and the time of day.
    pub fn format(&mut self, ms: u64) -> (Option<String>, String) {
        let at = self.zone.to_datetime(timestamp(ms));
        let is_new = std::mem::replace(&mut self.day, at.date()) != at.date();
        let time = format!("{:02}:{:02}:{:02}", at.hour(), at.minute(), at.second());
        (is_new.then(|| format!("--- {} ---", at.date())), time)
    }

    /// Returns the IANA name of the zone, or `UTC` if it has none.
    pub(crate) fn schedule_zone(&self) -> &str {
        self.zone.iana_name().unwrap_or("UTC")
    }

    /// Validates a schedule. If it has no zone, it gets this one, in which cron runs the machine's jobs.
    pub(super) fn complete_schedule(&self, schedule: &mut CronSchedule) -> Result<(), String> {
        if schedule.zone.is_empty() {
            if self.zone.iana_name().is_none() && !self.zone.to_offset(Timestamp::now()).is_zero() {
                return Err("the local time zone has no name; give it with --tz, as in --tz Europe/Berlin".to_string());
            }
            schedule.zone = self.schedule_zone().to_string();
        }
        *schedule = schedule.checked().map_err(|error| error.text)?;
        Ok(())
    }

    /// Returns the zone's name, such as `Europe/Berlin`.
    pub(super) fn zone_name(&self) -> &str {
        self.zone.iana_name().unwrap_or("the zone that each heading gives")
    }

    /// Returns the local date and the offset, such as `UTC+01:00`, of a Unix time in milliseconds.
    pub(super) fn date_and_offset(&self, ms: u64) -> (String, String) {
        let offset = match self.zone.to_offset(timestamp(ms)).seconds() / 60 {
            0 => "UTC".to_string(),
            minutes => {
                format!("UTC{}{:02}:{:02}", if minutes < 0 { '-' } else { '+' }, minutes.abs() / 60, minutes.abs() % 60)
            }
        };
        (self.zone.to_datetime(timestamp(ms)).date().to_string(), offset)
    }

    /// Formats a Unix time in milliseconds as a local date and time.
    pub(super) fn format_full(&self, ms: u64) -> String {
        self.zone.to_datetime(timestamp(ms)).strftime("%F %T").to_string()
    }

    /// Formats a Unix time in milliseconds to the minute, with only as much of its date as distinguishes it from `now_ms`.
    pub(super) fn format_near(&self, ms: u64, now_ms: u64) -> String {
        let [at, now] = [ms, now_ms].map(|ms| self.zone.to_datetime(timestamp(ms)));
        let format = match at.date().duration_since(now.date()).as_hours().abs() / 24 {
            0 => "%H:%M",
            1..=6 => "%a %H:%M",
            7..=180 => "%b %-d %H:%M",
            _ => "%F %H:%M",
        };
        at.strftime(format).to_string()
    }

    /// Parses a time into Unix milliseconds. Accepts a duration before `now` (`10m`, `1 hour ago`), a time of day
    /// (`02:10`), a day (`2026-12-20`, `yesterday`), or both, with an optional UTC offset. A time of day refers to its
    /// first occurrence from `after` on if that is given, and otherwise to its most recent occurrence.
    #[must_use]
    pub fn parse_time(&self, text: &str, now: Timestamp, after: Option<u64>) -> Option<u64> {
        self.parse_option(text, now, after).ok()
    }

    /// Like [`LocalClock::parse_time`], for the value of an option.
    ///
    /// # Errors
    /// Returns a message with the accepted forms.
    pub fn parse_option(&self, text: &str, now: Timestamp, after: Option<u64>) -> Result<u64, String> {
        self.parse_period(text, now, after).map(|period| period.start)
    }

    /// Like [`LocalClock::parse_option`], but returns the whole day, minute or second that the text names.
    ///
    /// # Errors
    /// Returns a message with the accepted forms.
    pub fn parse_period(&self, text: &str, now: Timestamp, after: Option<u64>) -> Result<Range<u64>, String> {
        period::parse(text, &self.zone, now, after).ok_or_else(|| match text.trim() {
            number if period::lacks_unit(number) => format!("invalid time {text:?}; add a unit, as in {number}m or {number}h"),
            _ => format!("invalid time {text:?}; use a form such as 02:10, yesterday, 2026-12-20T02:10, or 10m for ten minutes ago"),
        })
    }
}

/// Returns a warning if a time that [`LocalClock::parse_period`] accepts may not mean what the user expects.
pub(crate) fn time_warning(text: &str) -> Option<String> {
    period::warning(text)
}

fn timestamp(ms: u64) -> Timestamp {
    Timestamp::from_millisecond(i64::try_from(ms).unwrap_or(i64::MAX)).unwrap_or(Timestamp::MAX)
}

/// Returns the current Unix time in milliseconds.
#[must_use]
pub fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX)
}

/// Formats a Unix time in milliseconds as RFC 3339: `2026-11-20T13:00:00.123Z`.
#[must_use]
pub fn rfc3339(ms: u64) -> String {
    let (day, in_day) = (ms / 86_400_000, ms % 86_400_000);
    let (year, month, day) = civil(day);
    let (hour, minute, second) = (in_day / 3_600_000, in_day / 60_000 % 60, in_day / 1000 % 60);
    let milli = in_day % 1000;
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{milli:03}Z")
}

/// Formats a Unix time in milliseconds as `2026-11-20 13:00:00 UTC`.
#[must_use]
pub fn format_utc(ms: u64) -> String {
    let text = rfc3339(ms);
    let (date, time) = text.split_once('T').unwrap_or((&text, ""));
    format!("{date} {} UTC", time.split('.').next().unwrap_or_default())
}

/// Formats a duration as `2d 3h`, `3h 4m`, `4m 5s` or `5s`.
#[must_use]
pub fn format_duration(ms: u64) -> String {
    let seconds = ms / 1000;
    let (days, hours, minutes) = (seconds / 86_400, seconds / 3600 % 24, seconds / 60 % 60);
    match (days, hours, minutes) {
        (0, 0, 0) => format!("{seconds}s"),
        (0, 0, _) => format!("{minutes}m {}s", seconds % 60),
        (0, _, _) => format!("{hours}h {minutes}m"),
        _ => format!("{days}d {hours}h"),
    }
}

/// Converts days since 1970 to year, month and day (Hinnant, "chrono-compatible low-level date algorithms",
/// `civil_from_days`).
fn civil(days: u64) -> (u64, u64, u64) {
    let z = days + 719_468;
    let era = z / 146_097;
    let day_of_era = z % 146_097;
    let year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * shifted + 2) / 5 + 1;
    let month = if shifted < 10 { shifted + 3 } else { shifted - 9 };
    (year_of_era + era * 400 + u64::from(month <= 2), month, day)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_utc_times() {
        assert_eq!(rfc3339(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(rfc3339(951_827_696_789), "2000-02-29T12:34:56.789Z");
        assert_eq!(rfc3339(1_795_179_600_123), "2026-11-20T13:00:00.123Z");
        assert_eq!(rfc3339(4_102_444_799_999), "2099-12-31T23:59:59.999Z");
        assert!(rfc3339(u64::MAX).ends_with('Z'));
        assert_eq!(format_utc(951_827_696_789), "2000-02-29 12:34:56 UTC");
    }

    #[test]
    fn formats_local_time_and_marks_day_changes() {
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let zone = TimeZone::posix("IST-5:30").unwrap();
        let mut clock = LocalClock::new(zone, at("2026-11-20T18:00:00Z"));
        let mut read = |text| clock.format(at(text).as_millisecond().cast_unsigned());
        assert_eq!(read("2026-11-20T18:29:59Z"), (None, "23:59:59".to_string()));
        assert_eq!(read("2026-11-20T18:30:00Z"), (Some("--- 2026-11-21 ---".to_string()), "00:00:00".to_string()));
        assert_eq!(read("2026-11-20T18:30:01Z"), (None, "00:00:01".to_string()));
        assert!(clock.format(u64::MAX).0.is_some());
    }

    #[test]
    fn parses_relative_and_absolute_times() {
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let now = at("2026-12-20T02:00:00Z");
        let clock = LocalClock::new(TimeZone::posix("CET-1").unwrap(), now);
        let parse = |text, after: Option<&str>| {
            let after = after.map(|after| at(after).as_millisecond().cast_unsigned());
            clock.parse_time(text, now, after).map(rfc3339)
        };
        for (text, after, expected) in [
            ("10m", None, "2026-12-20T01:50:00.000Z"),
            ("02:10", None, "2026-12-20T01:10:00.000Z"),
            ("04:00", None, "2026-12-19T03:00:00.000Z"),
            ("04:00", Some("2026-12-20T01:10:00Z"), "2026-12-20T03:00:00.000Z"),
            ("00:30", Some("2026-12-19T22:00:00Z"), "2026-12-19T23:30:00.000Z"),
            ("2026-12-01", None, "2026-11-30T23:00:00.000Z"),
            ("2026-12-01T08:30", None, "2026-12-01T07:30:00.000Z"),
            ("2026-12-01 08:30:15", None, "2026-12-01T07:30:15.000Z"),
            ("2026-12-01 08:30:00 UTC", None, "2026-12-01T08:30:00.000Z"),
            ("2026-12-01T08:30:00Z", None, "2026-12-01T08:30:00.000Z"),
        ] {
            assert_eq!(parse(text, after).as_deref(), Some(expected), "{text} {after:?}");
        }
        for bad in ["", "soon", "25:00", "10x", "2026-13-01"] {
            assert_eq!(parse(bad, None), None, "{bad:?}");
        }
    }

    #[test]
    fn formats_durations_compactly() {
        let shown: Vec<String> = [999, 41_800, 65_000, 3_660_000, 90_000_000].map(format_duration).to_vec();
        assert_eq!(shown, ["0s", "41s", "1m 5s", "1h 1m", "1d 1h"]);
    }
}
