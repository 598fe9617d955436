//! Shows a room's rotation, with the times in its zone.

use super::{columns, sanitize};
use crate::model::{AlertSettings, RotationInfo, ShiftInfo};
use crate::util::zone;

fn time(rotation: &RotationInfo, time_ms: u64) -> String {
    // A newer server may know more zones.
    zone::format(&zone::find(&rotation.tz).unwrap_or(jiff::tz::TimeZone::UTC), time_ms).unwrap_or_default()
}

fn names(users: &[String]) -> String {
    if users.is_empty() { "no one".to_string() } else { sanitize(&users.join(", ")) }
}

/// Returns the rotation, its shifts, and last who is on call now, because a daily rotation is longer than a terminal.
pub(crate) fn rotation_lines(room: &str, settings: &AlertSettings) -> Vec<String> {
    let Some(rotation) = &settings.rotation else {
        return vec![format!("{room} has no rotation; on call until someone changes it: {}", names(&settings.on_call))];
    };
    let RotationInfo { users, schedule, tz, skipped, shifts, overrides } = rotation;
    let row = |shift: &ShiftInfo| {
        let note = shift.override_number.map(|number| format!("override {number}"));
        [format!("  {}", time(rotation, shift.start)), names(&shift.users), note.unwrap_or_default()]
    };
    let mut lines = vec![format!("rotation in {room}: {}", names(users)), sanitize(&format!("{schedule} in {tz}"))];
    lines.extend(columns(&Vec::from_iter(shifts.iter().map(row))).0);
    // These end after the last row, or another one hides them.
    let is_shown = |it: &ShiftInfo| {
        shifts.windows(2).any(|pair| pair[0].override_number == it.override_number && pair[0].end == it.end)
    };
    for other in overrides.iter().filter(|it| !is_shown(it)) {
        let (number, [start, end]) =
            (other.override_number.unwrap_or_default(), [other.start, other.end].map(|at| time(rotation, at)));
        lines.push(format!("override {number}: {}, {start} to {end}", names(&other.users)));
    }
    lines.extend((!skipped.is_empty()).then(|| format!("skipped while they cannot read the room: {}", names(skipped))));
    lines.extend(shifts.first().map(|now| format!("on call now: {}", names(&now.users))));
    lines
}

/// Says when the rotation next puts other users on call.
pub(crate) fn next_handover(settings: &AlertSettings) -> Option<String> {
    let rotation = settings.rotation.as_ref()?;
    let (now, later) = rotation.shifts.split_first()?;
    let next = later.iter().find(|shift| shift.users != now.users)?;
    Some(format!("next in the rotation: {} from {}", names(&next.users), time(rotation, next.start)))
}
