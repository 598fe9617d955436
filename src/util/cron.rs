//! Computes when cron runs a job, by the rules of Vixie cron and cronie.
//!
//! `croner` parses the expression and matches its fields. Its own search is not used, because it can take thousands of years
//! of calendar to find that an expression never runs.

use croner::parser::{CronParser, Seconds, Year};
use croner::{CronPattern, Weekday};
use jiff::SignedDuration;
use jiff::civil::{Date, Time, date};
use jiff::tz::{AmbiguousOffset, TimeZone};

use super::zone::{self, timestamp};

/// How far ahead a run is sought. February 29 can be eight years away.
const SEARCH_DAYS: usize = 8 * 366;
/// The first day and the length of the span in which the gaps between runs are measured. It has two leap days.
const SAMPLE_DAYS: (Date, usize) = (date(2024, 1, 1), 5 * 365 + 2);
/// Cron treats a larger clock change as a correction of the clock.
const CLOCK_CHANGE_MAX: SignedDuration = SignedDuration::from_hours(3);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CronError {
    /// The cause, in the parser's words.
    Expression(String),
    Zone,
}

/// The runs of a cron expression in a time zone.
pub(crate) struct Calendar {
    pattern: CronPattern,
    zone: TimeZone,
    /// Whether neither the minute nor the hour starts with `*`. At a clock change, such a job runs right after a skipped
    /// time, and once in a repeated one. Other jobs follow the clock.
    is_fixed_time: bool,
}

impl Calendar {
    pub fn new(expression: &str, zone: &str) -> Result<Calendar, CronError> {
        let expression = if expression.eq_ignore_ascii_case("@hourly") { "0 * * * *" } else { expression };
        let fields = Vec::from_iter(expression.split_whitespace());
        if fields.len() != 5 && !expression.starts_with('@') {
            return Err(CronError::Expression("it does not have five fields".to_string()));
        }
        let is_wildcard = |field: usize| fields.get(field).is_some_and(|field| field.starts_with('*'));
        let parser = CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed).sloppy_ranges(true);
        // A day may match either of its two fields, unless one starts with `*`, even as in `*/2`.
        let cron = parser.dom_and_dow(is_wildcard(2) || is_wildcard(4)).build().parse(expression);
        let cause =
            |error: croner::errors::CronError| error.to_string().trim_end_matches('.').replace(char::is_control, "");
        let pattern = cron.map_err(|error| CronError::Expression(cause(error)))?.pattern;
        let zone = zone::find(zone).ok_or(CronError::Zone)?;
        Ok(Calendar { pattern, zone, is_fixed_time: !is_wildcard(0) && !is_wildcard(1) })
    }

    pub fn zone_name(&self) -> &str {
        self.zone.iana_name().unwrap_or_default()
    }

    /// Returns the first run after a Unix time in milliseconds.
    pub fn next_after(&self, after_ms: u64) -> Option<u64> {
        let after = timestamp(after_ms)?;
        // If the clock is about to be set back, earlier times of the day will come again.
        let ahead = self.zone.to_datetime(after.checked_add(CLOCK_CHANGE_MAX).ok()?);
        let from = self.zone.to_datetime(after).min(ahead.checked_sub(CLOCK_CHANGE_MAX).ok()?);
        let local = self.days(from.date(), SEARCH_DAYS).flat_map(|day| self.times().map(move |at| day.to_datetime(at)));
        let mut repeated = None;
        for local in local.filter(|local| *local >= from) {
            match self.zone.to_ambiguous_timestamp(local).offset() {
                AmbiguousOffset::Gap { .. } if !self.is_fixed_time => continue,
                AmbiguousOffset::Fold { after: offset, .. } if !self.is_fixed_time => {
                    repeated = repeated.or(offset.to_timestamp(local).ok().filter(|run| *run > after));
                }
                _ => {}
            }
            let first = zone::first_reached(&self.zone, local);
            if let Some(run) = first.filter(|run| *run > after) {
                return run.min(repeated.unwrap_or(run)).as_millisecond().try_into().ok();
            }
        }
        None
    }

    /// Returns the shortest time between two runs, without regard to clock changes. `None` if they are over four years apart.
    pub fn shortest_gap_ms(&self) -> Option<u64> {
        let days = || self.days(SAMPLE_DAYS.0, SAMPLE_DAYS.1);
        let between_days = days().zip(days().skip(1)).map(|(day, next)| next.duration_since(day)).min()?;
        let overnight = between_days - self.times().last()?.duration_since(self.times().next()?);
        let within_day = self.times().zip(self.times().skip(1)).map(|(time, next)| next.duration_since(time));
        let shortest = within_day.fold(overnight, Ord::min);
        shortest.as_millis().try_into().ok()
    }

    /// Formats a Unix time in milliseconds, as in `Mon 2027-01-04 03:00 CET`.
    pub fn format(&self, time_ms: u64) -> Option<String> {
        zone::format(&self.zone, time_ms)
    }

    /// Returns the days with runs among `count` days.
    fn days(&self, first: Date, count: usize) -> impl Iterator<Item = Date> {
        std::iter::successors(Some(first), |day| day.tomorrow().ok()).take(count).filter(|date| {
            let [month, day, weekday] =
                [date.month(), date.day(), date.weekday().to_sunday_zero_offset()].map(|n| n.unsigned_abs().into());
            let weekday = Weekday::from_days_from_sunday(weekday);
            self.pattern.month_match(month).unwrap_or(false)
                && self.pattern.day_match(date.year().into(), month, day, weekday).unwrap_or(false)
        })
    }

    /// Returns the times of a day's runs, in order.
    fn times(&self) -> impl Iterator<Item = Time> {
        let hours = (0..24u8).filter(|hour| self.pattern.hour_match((*hour).into()).unwrap_or(false));
        hours.flat_map(|hour| {
            let minutes = (0..60u8).filter(|minute| self.pattern.minute_match((*minute).into()).unwrap_or(false));
            minutes.filter_map(move |minute| Time::new(hour.cast_signed(), minute.cast_signed(), 0, 0).ok())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the next runs as local times with their zone's abbreviation, without the weekday and the year.
    fn runs(expression: &str, zone: &str, after: &str, count: usize) -> String {
        let calendar = Calendar::new(expression, zone).unwrap();
        let after = after.parse::<jiff::Timestamp>().unwrap().as_millisecond().cast_unsigned();
        let runs = std::iter::successors(Some(after), |at| calendar.next_after(*at)).skip(1).take(count);
        Vec::from_iter(runs.map(|at| calendar.format(at).unwrap()[9..].to_string())).join(", ")
    }

    #[test]
    fn a_skipped_fixed_time_runs_right_after_the_clock_change() {
        let spring = |expression, count| runs(expression, "Europe/Berlin", "2027-03-28T01:10+01", count);
        assert_eq!(spring("30 2 * * *", 2), "03-28 03:00 CEST, 03-29 02:30 CEST");
        assert_eq!(spring("15,45 0-23/2 * * *", 2), "03-28 03:00 CEST, 03-28 04:15 CEST");
        assert_eq!(spring("30 * * * *", 2), "03-28 01:30 CET, 03-28 03:30 CEST");
        assert_eq!(spring("*/30 2 * * *", 1), "03-29 02:00 CEST");
        assert_eq!(runs("@daily", "America/Havana", "2025-03-08T12:00Z", 2), "03-09 01:00 CDT, 03-10 00:00 CDT");
    }

    #[test]
    fn a_repeated_fixed_time_runs_once() {
        let autumn = |expression, count| runs(expression, "Europe/Berlin", "2027-10-31T01:50+02", count);
        assert_eq!(autumn("30 2 * * *", 2), "10-31 02:30 CEST, 11-01 02:30 CET");
        assert_eq!(autumn("@hourly", 3), "10-31 02:00 CEST, 10-31 02:00 CET, 10-31 03:00 CET");
        let twice = "10-31 02:00 CEST, 10-31 02:30 CEST, 10-31 02:00 CET, 10-31 02:30 CET, 11-01 02:00 CET";
        assert_eq!(autumn("*/30 2 * * *", 5), twice);
    }

    #[test]
    fn a_day_matches_either_field_unless_one_starts_with_an_asterisk() {
        let january = |expression| runs(expression, "UTC", "2027-01-01T12:00Z", 3).replace(" 00:00 UTC", "");
        assert_eq!(january("0 0 5 * mon"), "01-04, 01-05, 01-11");
        assert_eq!(january("0 0 */2 * mon"), "01-11, 01-25, 02-01");
        assert_eq!(january("0 0 * * 7"), "01-03, 01-10, 01-17");
    }

    #[test]
    fn the_search_ends_if_every_run_is_skipped() {
        assert_eq!(runs("* 2 25-31 3 */7", "Europe/Berlin", "2027-01-01T00:00Z", 1), "");
    }
}
