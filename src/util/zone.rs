//! Time zones from the database in the program, so that the event loop reads no file, and a server needs no `tzdata` package.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::{AmbiguousOffset, TimeZone, TimeZoneDatabase};

/// Finds a zone by its IANA name, ignoring letter case.
pub(crate) fn find(name: &str) -> Option<TimeZone> {
    TimeZoneDatabase::bundled().get(name).ok().filter(|zone| zone.iana_name().is_some())
}

/// Returns when the clocks first show or pass a local time. A skipped time comes right after the clock change.
pub(crate) fn first_reached(zone: &TimeZone, local: DateTime) -> Option<Timestamp> {
    match zone.to_ambiguous_timestamp(local).offset() {
        AmbiguousOffset::Unambiguous { offset } | AmbiguousOffset::Fold { before: offset, .. } => {
            offset.to_timestamp(local).ok()
        }
        AmbiguousOffset::Gap { after, .. } => {
            zone.following(after.to_timestamp(local).ok()?).next().map(|change| change.timestamp())
        }
    }
}

/// Formats a Unix time in milliseconds, as in `Mon 2027-01-04 03:00 CET`.
pub(crate) fn format(zone: &TimeZone, time_ms: u64) -> Option<String> {
    Some(timestamp(time_ms)?.to_zoned_datetime(zone.clone()).strftime("%a %Y-%m-%d %H:%M %Z").to_string())
}

pub(crate) fn timestamp(ms: u64) -> Option<Timestamp> {
    Timestamp::from_millisecond(ms.try_into().ok()?).ok()
}
