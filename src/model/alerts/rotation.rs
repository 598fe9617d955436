//! The changes to a room's rotation, and how clients see it. The order of the fields is part of the log format and the native
//! protocol.

use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::handovers::{Handovers, is_zone};
use crate::limits;
use crate::model::duration::parse_duration;
use crate::model::error_code::ErrorCode;
use crate::model::name::Name;
use crate::model::period::{has_offset, parse_planned};
use crate::util::zone;

/// The period that a day names is at least this long, even with a clock change.
const DAY_MS_MIN: u64 = 12 * 3_600_000;
/// An override whose start has passed by less than this begins now, and not at the next such time.
const RECENT_START_MS: u64 = 12 * 3_600_000;

/// Users who are on call in turn.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RotationPlan {
    /// A user can have several places.
    pub users: Vec<Name>,
    /// As typed, such as `weekly mon 09:00`.
    pub schedule: String,
    /// The time zone, unless the schedule names one or the room has a rotation. Empty for UTC.
    pub zone: String,
    /// Admission sets this.
    pub(crate) handovers: Option<Handovers>,
}

impl RotationPlan {
    #[must_use]
    pub fn new(users: Vec<Name>, schedule: &str, zone: &str) -> RotationPlan {
        RotationPlan { users, schedule: schedule.to_string(), zone: zone.to_string(), handovers: None }
    }

    /// Makes the schedule name a zone, unless it has one or that is empty.
    pub(crate) fn in_zone(self, zone: &str) -> RotationPlan {
        if self.schedule.split_whitespace().next_back().is_some_and(is_zone) {
            return self;
        }
        RotationPlan { schedule: format!("{} {zone}", self.schedule).trim_end().to_string(), ..self }
    }

    pub(crate) fn fits(&self) -> bool {
        (1..=limits::ROTATION_USERS_MAX).contains(&self.users.len())
            && self.schedule.len().max(self.zone.len()) <= limits::PLANNED_TIME_BYTES_MAX
    }

    /// Works out the handovers, as of the Unix time `now_ms`. `current_zone` is that of the rotation that it replaces.
    pub(crate) fn resolve(&mut self, current_zone: Option<&str>, now_ms: u64) -> Result<(), ErrorCode> {
        self.handovers = Some(Handovers::parse(&self.schedule, current_zone.unwrap_or(&self.zone), now_ms)?);
        Ok(())
    }

    pub(super) fn describe(&self) -> String {
        self.handovers.as_ref().map_or_else(|| self.schedule.clone(), |it| format!("{it} {}", it.zone))
    }
}

/// Users who are on call for a while instead of the rotation's.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OverridePlan {
    pub users: Vec<Name>,
    /// As typed, until admission has replaced it with the local time. Empty for now.
    pub from: String,
    /// Like `from`. Empty for the end of the day that `from` names.
    pub to: String,
    /// The zone of the rotation, as admission has found it.
    pub(crate) zone: String,
    /// Unix times in milliseconds, which admission sets if the typed ones are valid.
    pub(crate) times: Option<Range<u64>>,
}

impl OverridePlan {
    #[must_use]
    pub fn new(users: Vec<Name>, from: &str, to: &str) -> OverridePlan {
        OverridePlan {
            users,
            from: from.trim().to_string(),
            to: to.trim().to_string(),
            zone: String::new(),
            times: None,
        }
    }

    pub(crate) fn fits(&self) -> bool {
        (1..=limits::ESCALATION_USERS_MAX).contains(&self.users.len())
            && self.from.len().max(self.to.len()) <= limits::PLANNED_TIME_BYTES_MAX
    }

    /// Works out the times in the rotation's zone. It reports no error, which could reveal a private room's rotation.
    pub(crate) fn resolve(&mut self, zone: &str, now_ms: u64) {
        self.zone = zone.to_string();
        self.times = self.place(now_ms);
    }

    fn place(&mut self, now_ms: u64) -> Option<Range<u64>> {
        let (zone, now) = (zone::find(&self.zone)?, zone::timestamp(now_ms)?);
        // As in "from 18:00 to 06:00 UTC", which could mean two zones or one.
        let times_of_day = [&self.from, &self.to].into_iter().filter(|it| it.contains(':') && !it.contains('-'));
        if times_of_day.map(|it| has_offset(it)).collect::<BTreeSet<_>>().len() > 1 {
            return None;
        }
        let is_day = |period: &Range<u64>| period.end - period.start >= DAY_MS_MIN;
        let parse = |text: &str, after| parse_planned(text, &zone, now, after);
        let starting_at = |from: Range<u64>| {
            let to = match parse(&self.to, from.start) {
                _ if self.to.is_empty() => Some(from.clone()).filter(is_day)?,
                // As in "from mon 09:00 to mon 09:00".
                Some(to) if !is_day(&to) && to.start <= from.start => {
                    parse(&self.to, to.end).filter(|next| next.start > to.end)?
                }
                to => to?,
            };
            Some(from.start.max(now_ms)..if is_day(&to) { to.end } else { to.start }).filter(|it| !it.is_empty())
        };
        let from = if self.from.is_empty() { "now" } else { &self.from };
        // At 23:00, "from 22:00 to 06:00" means tonight.
        let is_time_of_day = |it: &Range<u64>| !is_day(it) && it.end - it.start > 1;
        let recent = parse(from, now_ms.saturating_sub(RECENT_START_MS)).filter(is_time_of_day);
        let times = recent.and_then(starting_at).or_else(|| starting_at(parse(from, now_ms)?))?;
        [self.from, self.to] = [zone::format(&zone, times.start)?, zone::format(&zone, times.end)?];
        Some(times)
    }

    pub(super) fn describe(&self) -> String {
        match (&*self.from, &*self.to) {
            ("", to) if parse_duration(to).is_some() => format!("for {to}"),
            ("", to) => format!("until {to}"),
            (from, "") => format!("on {from}"),
            (from, to) => format!("from {from} to {to}"),
        }
    }
}

/// A room's rotation. The field names are those of the JSON APIs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct RotationInfo {
    pub users: Vec<String>,
    /// It names the start of the first user's shift, as in `weekly from Mon 2027-01-04 09:00`.
    pub schedule: String,
    pub tz: String,
    /// The users of the rotation and its overrides who cannot read the room.
    pub skipped: Vec<String>,
    /// The current shift, and those that start within four weeks.
    pub shifts: Vec<ShiftInfo>,
    /// All that have not ended, oldest first. A later one takes precedence.
    pub overrides: Vec<ShiftInfo>,
}

/// Who is on call between two Unix times in milliseconds. The field names are those of the JSON APIs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct ShiftInfo {
    pub start: u64,
    pub end: u64,
    pub users: Vec<String>,
    /// The number of the override that applies.
    #[serde(rename = "override")]
    pub override_number: Option<u32>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    /// Resolves an override on Tuesday, 2027-01-05, at 13:00 in Berlin.
    fn resolved(from: &str, to: &str) -> OverridePlan {
        let mut plan = OverridePlan::new(Vec::new(), from, to);
        plan.resolve("Europe/Berlin", 1_799_150_400_000);
        plan
    }

    #[test]
    fn the_times_of_an_override_lie_ahead_and_a_day_counts_whole() {
        for (from, to, expected) in [
            ("sat", "", "Sat 01-09 00:00 to Sun 01-10 00:00"),
            ("Saturday", "SUNDAY", "Sat 01-09 00:00 to Mon 01-11 00:00"),
            ("fri 6pm", "mon 09:00", "Fri 01-08 18:00 to Mon 01-11 09:00"),
            ("mon 09:00", "mon 09:00", "Mon 01-11 09:00 to Mon 01-18 09:00"),
            ("tue 09:00", "18:00", "Tue 01-05 13:00 to Tue 01-05 18:00"),
            ("tue 09:00", "12:00", "Tue 01-12 09:00 to Tue 01-12 12:00"),
            ("12:00", "06:00", "Tue 01-05 13:00 to Wed 01-06 06:00"),
            ("2h", "1h", "Tue 01-05 15:00 to Tue 01-05 16:00"),
            ("fri 18:00 utc", "mon 09:00 UTC", "Fri 01-08 19:00 to Mon 01-11 10:00"),
            ("2027-03-28 02:30", "04:00", "Sun 03-28 03:00 CEST to Sun 03-28 04:00 CEST"),
            ("tue", "", "Tue 01-05 13:00 to Wed 01-06 00:00"),
            ("22:00", "06:00", "Tue 01-05 22:00 to Wed 01-06 06:00"),
            ("", "tomorrow 9am", "Tue 01-05 13:00 to Wed 01-06 09:00"),
            ("", "8h", "Tue 01-05 13:00 to Tue 01-05 21:00"),
            ("Feb 1", "14 feb", "Mon 02-01 00:00 to Mon 02-15 00:00"),
            ("2027-01-09T08:00:00Z", "2027-01-09 18:00", "Sat 01-09 09:00 to Sat 01-09 18:00"),
        ] {
            let plan = resolved(from, to);
            assert!(plan.times.is_some(), "{from} {to}");
            assert_eq!(format!("{} to {}", plan.from, plan.to).replace("2027-", "").replace(" CET", ""), expected);
        }
    }

    #[test]
    fn an_override_that_is_incomplete_or_has_ended_has_no_times() {
        let incomplete = [("", ""), ("sat 09:00", ""), ("sat", "9"), ("soon", "sun"), ("09.01.2027", "")];
        let ambiguous = [("sat sun", ""), ("sun jan 9", ""), ("fri 18:00", "mon 09:00 UTC")];
        for (from, to) in
            incomplete.into_iter().chain(ambiguous).chain([("jan 4", ""), ("2027-02-02", "2027-02-01"), ("", "0s")])
        {
            assert_eq!(resolved(from, to).times, None, "{from} {to}");
        }
    }

    #[test]
    fn any_words_give_no_times_or_ones_that_lie_ahead() {
        let words = [
            "",
            "sat",
            "9am",
            "23:59",
            "today",
            "dec",
            "31",
            "9999-12-31",
            "2027-03-28",
            "02:30",
            "99999d",
            "utc",
            "é",
        ];
        let (mut rng, mut accepted) = (Rng::new(2), 0);
        for _ in 0..10_000 {
            let [from, to] = [(); 2].map(|()| [(); 2].map(|()| *rng.pick(&words).unwrap()).join(" "));
            let Some(times) = resolved(&from, &to).times else { continue };
            assert!(1_799_150_400_000 <= times.start && times.start < times.end, "{from} {to}");
            accepted += 1;
        }
        assert!(accepted > 100, "{accepted}");
    }
}
