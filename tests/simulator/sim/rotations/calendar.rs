//! The reference for time zones. It has the legal rules of each zone, and uses no library. Times are minutes since 1970.

pub const DAY: i64 = 24 * 60;
const WEEKDAYS: [&str; 7] = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

#[derive(Clone, Copy, Debug)]
pub enum Zone {
    Utc,
    Kolkata,
    Berlin,
    NewYork,
    /// Its summer spans the new year, and moves the clocks by half an hour.
    LordHowe,
}

fn month_days(year: i64, month: i64) -> i64 {
    [31, 28 + i64::from(year % 4 == 0), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][month as usize - 1]
}

/// Correct until 2099.
fn midnight(year: i64, month: i64, day: i64) -> i64 {
    let days_before: i64 = (1..month).map(|earlier| month_days(year, earlier)).sum();
    ((year - 1970) * 365 + (year - 1969) / 4 + days_before + day - 1) * DAY
}

fn year_of(time: i64) -> i64 {
    (1970..=1970 + time / (365 * DAY)).rev().find(|year| midnight(*year, 1, 1) <= time).expect("a year")
}

/// Returns 0 for a Sunday. 1970 began on a Thursday.
fn weekday(time: i64) -> i64 {
    (time / DAY + 4) % 7
}

fn sunday_from(year: i64, month: i64, day: i64) -> i64 {
    let start = midnight(year, month, day);
    start + (7 - weekday(start)) % 7 * DAY
}

/// Formats a local time, as in `Mon 2027-01-04 09:00`.
pub fn format(local: i64) -> String {
    let year = year_of(local);
    let month = (1..=12).rev().find(|month| midnight(year, *month, 1) <= local).expect("a month");
    let (day, name) = ((local - midnight(year, month, 1)) / DAY + 1, WEEKDAYS[weekday(local) as usize]);
    format!("{name} {year}-{month:02}-{day:02} {:02}:{:02}", local % DAY / 60, local % 60)
}

/// Returns the start of the Sunday on or before a local time.
pub fn start_of_week(local: i64) -> i64 {
    (local / DAY - weekday(local)) * DAY
}

impl Zone {
    pub fn name(self) -> &'static str {
        ["UTC", "Asia/Kolkata", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe"][self as usize]
    }

    pub fn local(self, utc: i64) -> i64 {
        let sunday = |month, day| sunday_from(year_of(utc), month, day);
        utc + match self {
            Zone::Utc => 0,
            Zone::Kolkata => 330,
            Zone::Berlin if (sunday(3, 25) + 60..sunday(10, 25) + 60).contains(&utc) => 120,
            Zone::Berlin => 60,
            Zone::NewYork if (sunday(3, 8) + 120 + 300..sunday(11, 1) + 120 + 240).contains(&utc) => -240,
            Zone::NewYork => -300,
            Zone::LordHowe if (sunday(4, 1) + 120 - 660..sunday(10, 1) + 120 - 630).contains(&utc) => 630,
            Zone::LordHowe => 660,
        }
    }

    /// Returns when the clocks first show a local time or a later one.
    pub fn first_reached(self, local: i64) -> i64 {
        let guess = local - (self.local(local) - local);
        (guess - 120..).find(|utc| self.local(*utc) >= local).expect("a time")
    }
}
