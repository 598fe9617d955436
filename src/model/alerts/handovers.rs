//! When the shifts of a rotation start. Time zone rules differ between releases, so `apply` must never use a
//! [`HandoverCalendar`].

use std::fmt;

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, Time, date};
use jiff::tz::{Offset, TimeZone};
use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::error_code::ErrorCode;
use crate::model::period::{self, Day};
use crate::util::zone;

const EPOCH: Date = date(1970, 1, 1);
const DAY_SECONDS: i64 = 86_400;

/// The handovers of a rotation. The order of the fields is part of the log and checkpoint formats.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Handovers {
    /// An IANA name, such as `Europe/Berlin`.
    pub zone: String,
    is_weekly: bool,
    /// The local date on which the first user's shift starts, in days since 1970.
    first_day: u16,
    /// The local time, in minutes since midnight.
    minute: u16,
    /// The zone's offset from UTC at the first handover, in seconds.
    offset: i32,
    /// Whether the user has given the first date. Otherwise it is that of the latest handover before the change.
    has_date: bool,
}

/// Returns whether the last word of a schedule is meant as a time zone.
pub(super) fn is_zone(word: &str) -> bool {
    word.starts_with(char::is_alphabetic) && (word.contains('/') || zone::find(word).is_some())
}

impl Handovers {
    /// Parses a schedule such as `weekly mon 09:00`. A zone at its end replaces `default_zone`.
    pub fn parse(schedule: &str, default_zone: &str, now_ms: u64) -> Result<Handovers, ErrorCode> {
        let is_filler = |word: &&str| ["on", "from", "in"].iter().any(|it| word.eq_ignore_ascii_case(it));
        let mut words = Vec::from_iter(schedule.split_whitespace().filter(|word| !is_filler(word)));
        let name = words.pop_if(|word| is_zone(word)).unwrap_or(default_zone.trim());
        let zone = zone::find(if name.is_empty() { "UTC" } else { name }).ok_or(ErrorCode::UnknownTimeZone)?;
        Handovers::place(&words, &zone, now_ms).ok_or_else(|| match words.split_last() {
            Some((_, rest)) if Handovers::place(rest, &zone, now_ms).is_some() => ErrorCode::UnknownTimeZone,
            _ => ErrorCode::BadRotation,
        })
    }

    fn place(words: &[&str], zone: &TimeZone, now_ms: u64) -> Option<Handovers> {
        let (length, start) = words.split_first()?;
        let is_weekly = ["daily", "weekly"].iter().position(|it| length.eq_ignore_ascii_case(it))? == 1;
        let now = zone::timestamp(now_ms)?;
        let (day, time) = period::parse_local(&start.join(" "), zone, now)?;
        let mut recent = std::iter::successors(zone.to_datetime(now).date().tomorrow().ok(), |it| it.yesterday().ok())
            .take(9)
            .filter(|it| zone::first_reached(zone, it.to_datetime(time)).is_some_and(|at| at <= now));
        let first = match day {
            Day::Date(first) => first,
            Day::Weekday(weekday) if is_weekly => recent.find(|it| it.weekday() == weekday)?,
            Day::Any if !is_weekly => recent.next()?,
            Day::Weekday(_) | Day::Any => return None,
        };
        let since_midnight = time.duration_since(Time::midnight());
        let handovers = Handovers {
            zone: zone.iana_name()?.to_string(),
            is_weekly,
            first_day: (first.duration_since(EPOCH).as_secs() / DAY_SECONDS).try_into().ok()?,
            minute: since_midnight.as_mins().try_into().ok()?,
            offset: zone.to_offset(zone::first_reached(zone, first.to_datetime(time))?).seconds(),
            has_date: matches!(day, Day::Date(_)),
        };
        let is_near = handovers.first_ms() <= now_ms + limits::FIRST_HANDOVER_AHEAD_MAX.as_ms();
        (is_near && since_midnight.as_millis() % 60_000 == 0).then_some(handovers)
    }

    pub fn is_valid(&self) -> bool {
        self.zone.len() <= limits::TIME_ZONE_BYTES_MAX
            && self.minute < 24 * 60
            && Offset::from_seconds(self.offset).is_ok()
    }

    /// Returns whether a command with this schedule only repeats the one that has set `current`.
    pub fn repeats(&self, current: &Handovers) -> bool {
        let is_same_day = match self.has_date {
            true => self.first_day == current.first_day,
            false => !current.has_date && (i64::from(self.first_day) - i64::from(current.first_day)) % self.days() == 0,
        };
        is_same_day && (&self.zone, self.is_weekly, self.minute) == (&current.zone, current.is_weekly, current.minute)
    }

    /// Returns the Unix time of the first handover in milliseconds. It needs no time zone rules.
    pub fn first_ms(&self) -> u64 {
        let seconds = i64::from(self.first_day) * DAY_SECONDS + i64::from(self.minute) * 60 - i64::from(self.offset);
        u64::try_from(seconds * 1000).unwrap_or_default()
    }

    pub fn calendar(&self) -> HandoverCalendar<'_> {
        let fixed = || TimeZone::fixed(Offset::from_seconds(self.offset).unwrap_or(Offset::UTC));
        HandoverCalendar { handovers: self, zone: zone::find(&self.zone).unwrap_or_else(fixed) }
    }

    fn days(&self) -> i64 {
        if self.is_weekly { 7 } else { 1 }
    }

    fn local_start(&self, shift: i64) -> Option<DateTime> {
        let day = i64::from(self.first_day) + shift * self.days();
        let since_epoch = SignedDuration::from_secs(day * DAY_SECONDS + i64::from(self.minute) * 60);
        DateTime::from(EPOCH).checked_add(since_epoch).ok()
    }
}

/// The result can be typed as a schedule. It is part of the replicated history, so it must not change.
impl fmt::Display for Handovers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let first = self.local_start(0).unwrap_or_default().strftime("%a %Y-%m-%d %H:%M");
        write!(f, "{} from {first}", if self.is_weekly { "weekly" } else { "daily" })
    }
}

/// The time between two handovers. The times are Unix times in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Turn {
    /// The number of handovers since the first one.
    pub number: u64,
    /// 0 before the first handover.
    pub start_ms: u64,
    pub end_ms: u64,
}

/// Handovers with the rules of their zone.
pub(crate) struct HandoverCalendar<'a> {
    handovers: &'a Handovers,
    /// A newer server may have admitted a zone that this one lacks. It is then the fixed offset of the first handover.
    zone: TimeZone,
}

impl HandoverCalendar<'_> {
    pub fn knows_zone(&self) -> bool {
        self.zone.iana_name().is_some()
    }

    pub fn turn_at(&self, time_ms: u64) -> Turn {
        let length_ms = (self.handovers.days() * DAY_SECONDS * 1000).cast_unsigned();
        let estimate = (time_ms.saturating_sub(self.handovers.first_ms()) / length_ms).cast_signed();
        // No zone has ever changed its offset by more than two days.
        let candidates = ((estimate - 3).max(0)..=estimate + 3).rev();
        match candidates.map(|shift| (shift, self.start_ms(shift))).find(|(_, start_ms)| *start_ms <= time_ms) {
            Some((shift, start_ms)) => {
                Turn { number: shift.cast_unsigned(), start_ms, end_ms: self.start_ms(shift + 1) }
            }
            None if estimate > 3 => Turn { number: 0, start_ms: 0, end_ms: u64::MAX },
            None => Turn { number: 0, start_ms: 0, end_ms: self.start_ms(0) },
        }
    }

    pub fn format(&self, time_ms: u64) -> Option<String> {
        zone::format(&self.zone, time_ms)
    }

    /// Returns `u64::MAX` for a shift beyond the end of the calendar.
    fn start_ms(&self, shift: i64) -> u64 {
        let start = self.handovers.local_start(shift).and_then(|local| zone::first_reached(&self.zone, local));
        start.map_or(u64::MAX, |at| at.as_millisecond().max(0).cast_unsigned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    /// A Tuesday.
    const NOW: &str = "2027-01-05T12:00Z";

    fn ms(time: &str) -> u64 {
        time.parse::<jiff::Timestamp>().unwrap().as_millisecond().cast_unsigned()
    }

    fn parsed(schedule: &str) -> Result<String, ErrorCode> {
        Handovers::parse(schedule, "Europe/Berlin", ms(NOW)).map(|it| format!("{it} {}", it.zone))
    }

    #[test]
    fn a_schedule_without_a_date_starts_at_the_latest_handover() {
        for (schedule, expected) in [
            ("weekly mon 09:00", "weekly from Mon 2027-01-04 09:00 Europe/Berlin"),
            (" Weekly  on MONDAY at 9am\r\n", "weekly from Mon 2027-01-04 09:00 Europe/Berlin"),
            ("weekly tue 13:00", "weekly from Tue 2027-01-05 13:00 Europe/Berlin"),
            ("weekly tue 1:01 pm", "weekly from Tue 2026-12-29 13:01 Europe/Berlin"),
            ("daily 18:00", "daily from Mon 2027-01-04 18:00 Europe/Berlin"),
            ("daily 00:30 in pacific/auckland", "daily from Wed 2027-01-06 00:30 Pacific/Auckland"),
            ("daily at 9:00 utc", "daily from Tue 2027-01-05 09:00 UTC"),
            ("daily from tomorrow 9:00", "daily from Wed 2027-01-06 09:00 Europe/Berlin"),
            ("weekly 2027-01-11T09:00", "weekly from Mon 2027-01-11 09:00 Europe/Berlin"),
            ("weekly from Jan 11, 09:00", "weekly from Mon 2027-01-11 09:00 Europe/Berlin"),
            ("weekly 28 dec 09:00", "weekly from Mon 2026-12-28 09:00 Europe/Berlin"),
        ] {
            assert_eq!(parsed(schedule).as_deref(), Ok(expected), "{schedule}");
            assert_eq!(parsed(expected).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn a_schedule_with_a_missing_or_unused_word_is_rejected() {
        let incomplete = ["", "weekly", "weekly 09:00", "weekly mon", "mon 09:00", "weekly mon 9", "monthly mon 09:00"];
        let excess = [
            "daily mon 09:00",
            "daily 2072-01-11 09:00",
            "weekly tue 2027-01-04 09:00",
            "daily 09:00:30",
            "daily 24:00",
        ];
        for schedule in incomplete.into_iter().chain(excess).chain(["daily 11.01.2027 09:00", "daily 1969-12-01 09:00"])
        {
            assert_eq!(parsed(schedule), Err(ErrorCode::BadRotation), "{schedule}");
        }
        for zone in ["Europe/Bonn", "berlin", "PST", "UTC+1", "18:00"] {
            assert_eq!(parsed(&format!("daily 09:00 {zone}")), Err(ErrorCode::UnknownTimeZone), "{zone}");
        }
    }

    #[test]
    fn whatever_is_accepted_is_valid_and_has_a_turn_at_any_time() {
        let words = [
            "weekly",
            "daily",
            "mon",
            "02:30",
            "11pm",
            "2149-06-06",
            "1970-01-01",
            "jan",
            "4",
            "Pacific/Apia",
            "é",
            "at",
        ];
        let (mut rng, mut accepted) = (Rng::new(1), 0);
        for _ in 0..20_000 {
            let schedule = Vec::from_iter((0..rng.between(2, 4)).map(|_| *rng.pick(&words).unwrap())).join(" ");
            let Ok(handovers) = Handovers::parse(&schedule, "America/Havana", ms(NOW)) else { continue };
            let time_ms = (rng.draw() >> rng.below(40)).min(u64::MAX - 1);
            let turn = handovers.calendar().turn_at(time_ms);
            assert!(handovers.is_valid() && (turn.start_ms..turn.end_ms).contains(&time_ms), "{schedule} {time_ms}");
            accepted += 1;
        }
        assert!(accepted > 100, "{accepted}");
    }

    #[test]
    fn a_server_that_lacks_the_zone_keeps_the_first_offset() {
        let known = Handovers::parse("weekly mon 09:00", "Europe/Berlin", ms(NOW)).unwrap();
        let unknown = Handovers { zone: "Mars/Olympus".into(), ..known.clone() };
        let next = |handovers: &Handovers| handovers.calendar().turn_at(ms("2027-07-01T00:00Z")).end_ms;
        assert_eq!([next(&known), next(&unknown)], [ms("2027-07-05T07:00Z"), ms("2027-07-05T08:00Z")]);
        assert!(known.calendar().knows_zone() && !unknown.calendar().knows_zone());
    }
}
