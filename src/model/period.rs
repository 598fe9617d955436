//! Parses times as people type them, and as SyncNet prints them.
//!
//! A time names a period as long as its precision, such as a day or a minute. The web UI follows the same rules for times
//! in the past, and both pass the cases in `tests/cases/times.json`.

use std::ops::Range;

use jiff::civil::{Date, DateTime, Time, Weekday};
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};

use super::duration::{duration_warning, parse_duration};
use crate::types::Span;
use crate::util::zone;

const MONTHS: &str = "january february march april may june july august september october november december";
const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday";
const UTC_NAMES: [&str; 3] = ["utc", "gmt", "z"];
/// How far ahead a bare Unix time can be. A later one is more likely a date with an hour, such as `2026120108`.
const UNIX_TIME_AHEAD_MAX: SignedDuration = SignedDuration::from_hours(366 * 24);
/// How far ahead a planned date without a year can be. One of the last weeks is not taken for next year's.
const PLANNING_HORIZON: SignedDuration = SignedDuration::from_hours(330 * 24);

/// Parses a time into a period in Unix milliseconds. A time of day refers to its first occurrence that ends after
/// `after` if that is given, and otherwise to its most recent occurrence.
pub(crate) fn parse(text: &str, zone: &TimeZone, now: Timestamp, after: Option<u64>) -> Option<Range<u64>> {
    let typed = trim(text);
    let text = typed.to_lowercase();
    if let Some(ago) = if text == "now" { Some(Span(0)) } else { parse_duration(text.trim_end_matches("ago")) } {
        return unix_ms(now)?.checked_sub(ago.as_ms()).map(|at| at..at + 1);
    }
    if let Some(seconds) = text.strip_prefix('@') {
        return period(Timestamp::from_second(seconds.parse().ok()?).ok()?, SignedDuration::from_secs(1));
    }
    if lacks_unit(&text) {
        return None;
    }
    if let Some(at) = bare_unix_time(&text, now) {
        return period(at, SignedDuration::from_secs(1));
    }
    Calendar { zone: zone.clone(), now, after, is_planning: false }.parse(typed)
}

/// Like [`parse`], for a plan: a weekday or a time of day refers to its first occurrence that ends after `after`, and a
/// duration counts from then.
pub(crate) fn parse_planned(text: &str, zone: &TimeZone, now: Timestamp, after: u64) -> Option<Range<u64>> {
    let typed = trim(text);
    let text = typed.to_lowercase();
    if let Some(wait) = if text == "now" { Some(Span(0)) } else { parse_duration(&text) } {
        return after.checked_add(wait.as_ms()).map(|at| at..at + 1);
    }
    let calendar = Calendar { zone: zone.clone(), now, after: Some(after), is_planning: true };
    if lacks_unit(&text) { None } else { calendar.parse(typed) }
}

/// The day that precedes a time of day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Day {
    Any,
    Weekday(Weekday),
    Date(Date),
}

/// Parses a time of day that may follow a weekday or a date, without placing it in time.
pub(crate) fn parse_local(text: &str, zone: &TimeZone, now: Timestamp) -> Option<(Day, Time)> {
    let words = split_words(&text.to_lowercase());
    let words = Vec::from_iter(words.iter().map(String::as_str));
    let (clock, date) = words.split_last()?;
    let day = match date {
        [] => Day::Any,
        [name] if let Some(weekday) = parse_weekday(name) => Day::Weekday(weekday),
        _ => Day::Date(Calendar { zone: zone.clone(), now, after: None, is_planning: true }.parse_date(date)?),
    };
    Some((day, parse_clock(clock)?.0))
}

/// Returns a warning if a time is a duration that may not mean what the user expects.
pub(crate) fn warning(text: &str) -> Option<String> {
    let text = trim(text);
    let ago = text.len().checked_sub("ago".len()).and_then(|at| text.split_at_checked(at));
    duration_warning(ago.filter(|(_, end)| end.eq_ignore_ascii_case("ago")).map_or(text, |(start, _)| start.trim_end()))
}

fn trim(text: &str) -> &str {
    // Date lines are enclosed in dashes.
    text.trim_matches(|c: char| c.is_whitespace() || c == '-')
}

/// Parses the output of `date +%s`.
fn bare_unix_time(text: &str, now: Timestamp) -> Option<Timestamp> {
    let seconds = text.parse().ok().filter(|seconds| text.len() == 10 && *seconds >= 1_000_000_000)?;
    Timestamp::from_second(seconds).ok().filter(|at| at.duration_since(now) <= UNIX_TIME_AHEAD_MAX)
}

/// Returns whether a text is a number that could be a count, a duration or an hour.
pub(crate) fn lacks_unit(text: &str) -> bool {
    (1..=3).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn unix_ms(at: Timestamp) -> Option<u64> {
    u64::try_from(at.as_millisecond()).ok()
}

fn period(start: Timestamp, length: SignedDuration) -> Option<Range<u64>> {
    Some(unix_ms(start)?..unix_ms(start.checked_add(length).ok()?)?)
}

/// Returns whether a time names its offset from UTC.
pub(crate) fn has_offset(text: &str) -> bool {
    split_offset(&trim(text).to_lowercase()).1.is_some()
}

/// Splits off a trailing `utc`, `z`, `+01:00` or `-0500`.
fn split_offset(text: &str) -> (&str, Option<Offset>) {
    if let Some(rest) = UTC_NAMES.iter().find_map(|name| text.strip_suffix(name)) {
        return (rest, Some(Offset::UTC));
    }
    let numeric = || {
        let (rest, offset) = text.split_at(text.rfind(['+', '-']).filter(|at| text[..*at].contains(':'))?);
        Some((rest, Some(parse_offset(offset)?)))
    };
    numeric().unwrap_or((text, None))
}

fn parse_offset(word: &str) -> Option<Offset> {
    if UTC_NAMES.contains(&word) {
        return Some(Offset::UTC);
    }
    let digits = Some(word.replace(':', "")).filter(|digits| digits.len() == 5 && digits.starts_with(['+', '-']))?;
    let number: i32 = digits.parse().ok()?;
    Offset::from_seconds(number / 100 * 3600 + number % 100 * 60).ok()
}

/// What is needed to place a date or a time of day.
struct Calendar {
    zone: TimeZone,
    now: Timestamp,
    after: Option<u64>,
    /// Whether an incomplete date lies ahead, and not in the past.
    is_planning: bool,
}

impl Calendar {
    fn parse(&self, typed: &str) -> Option<Range<u64>> {
        let text = typed.to_lowercase();
        let (words, offset) = split_offset(&text);
        let calendar = Calendar { zone: offset.map_or_else(|| self.zone.clone(), TimeZone::fixed), ..*self };
        calendar.parse_words(words).or_else(|| self.parse_iso(typed)).or_else(|| self.parse_date_output(&text))
    }

    /// Parses a date, a time of day, or both.
    fn parse_words(&self, text: &str) -> Option<Range<u64>> {
        let words = split_words(text);
        let words = Vec::from_iter(words.iter().map(String::as_str));
        match words.split_last().and_then(|(last, date)| Some((parse_clock(last)?, date))) {
            Some(((time, length), [])) => self.occurrence(time, length),
            Some(((time, length), [name])) if self.is_planning && parse_weekday(name).is_some() => {
                let day = self.parse_date(&[name])?;
                let days = [day, day.nth_weekday(1, day.weekday()).ok()?].into_iter();
                days.filter_map(|day| self.at(day.to_datetime(time), length)).find(|it| Some(it.end) > self.after)
            }
            Some(((time, length), date)) => self.at(self.parse_date(date)?.to_datetime(time), length),
            None => self.day(self.parse_date(&words)?),
        }
    }

    /// Parses the other forms of ISO 8601, such as `20261201T083000`.
    fn parse_iso(&self, text: &str) -> Option<Range<u64>> {
        let length = SignedDuration::from_millis(1);
        match (text.parse(), text.parse(), text.parse::<DateTime>()) {
            (Ok(at), ..) => period(at, length),
            (_, Ok(day), _) if text.len() == "20261201".len() => self.day(day),
            (.., Ok(at)) => self.at(at, length),
            // The parser of times would ignore an offset.
            _ if text.contains(['+', '-']) => None,
            _ => self.occurrence(text.parse().ok()?, length),
        }
    }

    /// Parses the output of `date`, in which the zone follows the time of day: `Sun Dec 20 03:00:00 CET 2026`.
    fn parse_date_output(&self, text: &str) -> Option<Range<u64>> {
        let text = text.replace(" am ", "am ").replace(" pm ", "pm ").replace(',', " ");
        let words: Vec<&str> = text.split_whitespace().collect();
        let (before, [clock, zone, after @ ..]) = words.split_at(words.iter().position(|word| word.contains(':'))?)
        else {
            return None;
        };
        let (time, length) = parse_clock(clock)?;
        let at = self.parse_date(&[before, after].concat())?.to_datetime(time);
        // A zone without an abbreviation is printed as `+03` or `+0530`.
        if let Some(offset) = parse_offset(zone).or_else(|| parse_offset(&format!("{zone}00"))) {
            return period(offset.to_timestamp(at).ok()?, length);
        }
        // Abbreviations are not unique, so only those of the local zone count. They tell a repeated hour's halves apart.
        let local = self.zone.to_ambiguous_timestamp(at);
        let is_named = |at: &Timestamp| self.zone.to_offset_info(*at).abbreviation().eq_ignore_ascii_case(zone);
        period([local.earlier(), local.later()].into_iter().flatten().find(is_named)?, length)
    }

    fn parse_date(&self, words: &[&str]) -> Option<Date> {
        let today = self.zone.to_datetime(self.now).date();
        let (one, other, year) = match *words {
            ["today"] => return Some(today),
            ["yesterday"] => return today.yesterday().ok(),
            ["tomorrow"] if self.is_planning => return today.tomorrow().ok(),
            [name] if let Some(weekday) = parse_weekday(name) => {
                return match self.is_planning {
                    true => self.first_day().yesterday().ok()?.nth_weekday(1, weekday).ok(),
                    false => today.tomorrow().ok()?.nth_weekday(-1, weekday).ok(),
                };
            }
            [name, ref date @ ..] if let Some(weekday) = parse_weekday(name) => {
                return self.parse_date(date).filter(|it| !self.is_planning || it.weekday() == weekday);
            }
            // Only this order of numbers is unambiguous.
            [date] => {
                let [year, month, day] = *Vec::from_iter(date.split(['-', '/'])) else { return None };
                let year = Some(year).filter(|year| year.len() == 4)?;
                return Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?).ok();
            }
            [one, other] => (one, other, None),
            [one, other, year] if year.len() == 4 => (one, other, Some(year.parse().ok()?)),
            _ => return None,
        };
        let (month, day) = [(one, other), (other, one)]
            .into_iter()
            .find_map(|(month, day)| Some((i8::try_from(position_of(month, MONTHS)? + 1).ok()?, day.parse().ok()?)))?;
        let latest = if self.is_planning { today.checked_add(PLANNING_HORIZON).ok()? } else { today };
        let latest_year = latest.year() - i16::from((month, day) > (latest.month(), latest.day()));
        Date::new(year.unwrap_or(latest_year), month, day).ok()
    }

    fn at(&self, at: DateTime, length: SignedDuration) -> Option<Range<u64>> {
        // A plan reads a skipped time as a rotation does.
        let start =
            if self.is_planning { zone::first_reached(&self.zone, at) } else { self.zone.to_timestamp(at).ok() };
        period(start?, length)
    }

    fn day(&self, day: Date) -> Option<Range<u64>> {
        let start = |day: Date| unix_ms(self.zone.to_timestamp(day.into()).ok()?);
        Some(start(day)?..start(day.tomorrow().ok()?)?)
    }

    /// Returns the day of `after`, or else today.
    fn first_day(&self) -> Date {
        let from = self.after.and_then(|after| Timestamp::from_millisecond(after.cast_signed()).ok());
        self.zone.to_datetime(from.unwrap_or(self.now)).date()
    }

    fn occurrence(&self, time: Time, length: SignedDuration) -> Option<Range<u64>> {
        let day = self.first_day();
        let days = [day.yesterday().ok(), Some(day), day.tomorrow().ok()].into_iter().flatten();
        let mut all = days.filter_map(|day| self.at(day.to_datetime(time), length));
        match self.after {
            Some(after) => all.find(|period| period.end > after),
            None => all.rfind(|period| Some(period.start) <= unix_ms(self.now)),
        }
    }
}

fn split_words(text: &str) -> Vec<String> {
    let is_iso = text.starts_with(|c: char| c.is_ascii_digit()) && text.contains('-');
    let text = text.replace(" at ", " ").replace(" am", "am").replace(" pm", "pm");
    let text = text.replace(|c| c == ',' || (is_iso && c == 't'), " ");
    text.split_whitespace().filter(|word| *word != "at").map(str::to_string).collect()
}

fn parse_weekday(word: &str) -> Option<Weekday> {
    Weekday::from_monday_zero_offset(position_of(word, WEEKDAYS)?.try_into().ok()?).ok()
}

/// Finds a name, or an abbreviation of at least three letters, in a list.
fn position_of(word: &str, names: &str) -> Option<usize> {
    names.split(' ').position(|name| word.len() >= 3 && name.starts_with(word))
}

/// Parses a time of day, and returns it with its precision.
fn parse_clock(word: &str) -> Option<(Time, SignedDuration)> {
    let half = [("am", 0), ("pm", 12)].iter().find_map(|(suffix, hours)| Some((word.strip_suffix(suffix)?, *hours)));
    let digits = half.map_or(word, |(digits, _)| digits);
    let (hour, rest) = digits.split_at(digits.find(':').or(half.map(|_| digits.len()))?);
    let hour = match (hour.parse::<u8>().ok()?, half) {
        (hour @ 1..=12, Some((_, hours))) => hour % 12 + hours,
        (hour, None) => hour,
        _ => return None,
    };
    let length = match rest.len() {
        0 => SignedDuration::from_hours(1),
        3 => SignedDuration::from_mins(1),
        6 => SignedDuration::from_secs(1),
        _ => SignedDuration::from_millis(1),
    };
    // The parser would ignore an offset.
    let is_plain = rest.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b':' | b'.'));
    Some((format!("{hour:02}{rest}").parse().ok().filter(|_| is_plain)?, length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[derive(serde::Deserialize)]
    struct Cases {
        now: String,
        valid: Vec<(String, String, u64)>,
        invalid: Vec<String>,
    }

    /// The zone of the shared cases, without a need for the system's database.
    fn berlin() -> TimeZone {
        TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap()
    }

    fn ms(text: &str) -> u64 {
        unix_ms(text.parse().unwrap()).unwrap()
    }

    #[test]
    fn passes_the_shared_cases() {
        let cases: Cases = serde_json::from_str(include_str!("../../tests/cases/times.json")).unwrap();
        let parse = |text| parse(text, &berlin(), cases.now.parse().unwrap(), None);
        for (text, start, length) in &cases.valid {
            assert_eq!(parse(text), Some(ms(start)..ms(start) + length), "{text}");
        }
        for text in &cases.invalid {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn only_the_unit_m_gets_a_warning() {
        for (text, is_warned) in [("1M", true), ("2 M Ago", true), ("1m", false), ("4 PM", false), ("1 May", false)] {
            assert_eq!(warning(text).is_some(), is_warned, "{text}");
        }
    }

    #[test]
    fn any_text_gives_a_nonempty_period_or_nothing() {
        let pieces = [
            "2026",
            "-",
            "12",
            "1",
            ":",
            "30",
            " ",
            "t",
            "z",
            "+",
            "pm",
            "dec",
            "é",
            "İ",
            "@",
            "ago",
            "m",
            ".",
            "today",
            " 1:30 ",
            "cet",
            "1797732000",
        ];
        let (mut rng, mut parsed) = (Rng::new(3), 0);
        for _ in 0..50_000 {
            let text: String = (0..rng.between(1, 7)).filter_map(|_| rng.pick(&pieces).copied()).collect();
            let _ = warning(&text);
            if let Some(period) = parse(&text, &berlin(), Timestamp::from_second(1_797_732_000).unwrap(), None) {
                assert!(period.start < period.end, "{text}");
                parsed += 1;
            }
        }
        assert!(parsed > 500, "{parsed}");
    }
}
