//! Works out who is on call when, for the leader's changes of shift and for clients. `apply` must never call this.

use super::{Override, Rotation};
use crate::chat::access::Access;
use crate::chat::alerts::Alerts;
use crate::chat::alerts::cluster_notice::{ClusterNotice, NoticeCause, ShiftChange};
use crate::limits;
use crate::model::{HandoverCalendar, RotationInfo, ShiftInfo};
use crate::types::{AccountId, RoomId};

/// The author of the notices about shifts. No user can have this name.
const ROTATION_USER: &str = "on-call rotation";
const VACANT: &str = "@all No one is on call, because none of the rotation's users can read this room. Put a user on call \
    with `/oncall NAME`, and review `/rotation`.";

/// Who is on call between two Unix times in milliseconds.
struct Shift {
    start_ms: u64,
    end_ms: u64,
    accounts: Vec<AccountId>,
    override_number: Option<u32>,
}

/// A rotation with the rules of its zone, and with who can read its room now.
struct Schedule<'a> {
    access: Access<'a>,
    rotation: &'a Rotation,
    calendar: HandoverCalendar<'a>,
    absent: Vec<AccountId>,
    /// The end of each override.
    ends: Vec<u64>,
}

impl<'a> Schedule<'a> {
    fn new(access: Access<'a>, room: RoomId, rotation: &'a Rotation) -> Schedule<'a> {
        let calendar = rotation.handovers.calendar();
        let end = |it: &Override| it.end_ms.unwrap_or_else(|| calendar.turn_at(it.start_ms).end_ms);
        let ends = rotation.overrides.iter().map(end).collect();
        Schedule { access, rotation, calendar, absent: rotation.absent_from(access, room), ends }
    }

    fn overrides(&self) -> impl DoubleEndedIterator<Item = Shift> {
        self.rotation.overrides.iter().zip(&self.ends).map(|(it, end_ms)| Shift {
            start_ms: it.start_ms,
            end_ms: *end_ms,
            accounts: it.accounts.clone(),
            override_number: Some(it.number),
        })
    }

    /// Returns the shift between the nearest handovers, starts and ends of overrides. The place of a user who is absent goes
    /// to the next one.
    fn shift_at(&self, time_ms: u64) -> Shift {
        let (turn, users) = (self.calendar.turn_at(time_ms), &self.rotation.accounts);
        let mut active =
            Vec::from_iter(self.overrides().rev().filter(|it| (it.start_ms..it.end_ms).contains(&time_ms)));
        // Putting a user on call must not cancel the swaps that are planned for the rest of the turn.
        let open = self.rotation.overrides.iter().find(|it| it.end_ms.is_none());
        if let Some(open) = open.filter(|open| active.iter().any(|it| it.start_ms > open.start_ms)) {
            active.sort_by_key(|it| it.override_number == Some(open.number));
        }
        let staffed = active
            .into_iter()
            .map(|it| (self.present(&it.accounts), it))
            .find(|(present, it)| present.is_empty() == it.accounts.is_empty());
        let mut in_turn =
            users.iter().cycle().skip((turn.number % users.len().max(1) as u64) as usize).take(users.len());
        let (accounts, override_number) = match staffed {
            Some((present, it)) => (present, it.override_number),
            None => (Vec::from_iter(in_turn.find(|it| !self.absent.contains(it)).copied()), None),
        };
        let times = || self.rotation.overrides.iter().map(|it| it.start_ms).chain(self.ends.iter().copied());
        Shift {
            start_ms: times().filter(|at| *at <= time_ms).fold(turn.start_ms, u64::max),
            end_ms: times().filter(|at| *at > time_ms).fold(turn.end_ms, u64::min),
            accounts,
            override_number,
        }
    }

    /// Returns those of the accounts that can read the room, each once.
    fn present(&self, accounts: &[AccountId]) -> Vec<AccountId> {
        let first = accounts.iter().enumerate().filter(|(at, it)| !accounts[..*at].contains(it));
        first.map(|(_, it)| *it).filter(|it| !self.absent.contains(it)).collect()
    }

    /// Returns the shift at `now_ms`, and those that start while clients are shown them.
    fn shifts_from(&self, now_ms: u64) -> impl Iterator<Item = Shift> {
        let horizon_ms = now_ms.saturating_add(limits::SHIFTS_SHOWN.as_ms());
        std::iter::successors(Some(self.shift_at(now_ms)), move |it| {
            (it.end_ms < horizon_ms).then(|| self.shift_at(it.end_ms))
        })
    }

    fn names(&self, accounts: &[AccountId]) -> Vec<String> {
        accounts.iter().filter_map(|id| self.access.accounts.get(*id)).map(|it| it.name.shown.to_string()).collect()
    }

    /// Says who has dropped out of the rotation since the room was last told.
    fn describe_departures(&self) -> Option<String> {
        let gone = Vec::from_iter(self.absent.iter().copied().filter(|it| !self.rotation.absent.contains(it)));
        let mut names = self.names(&gone);
        names.extend((names.len() < gone.len()).then(|| "a deleted account".to_string()));
        let names = Some(names.join(", ")).filter(|names| !names.is_empty())?;
        Some(format!("The rotation skips {names}, who can no longer read this room."))
    }

    fn describe(&self, change: &ShiftChange, now_ms: u64) -> String {
        let name = |account: &AccountId| {
            let sign = if change.newcomers.contains(account) { "@" } else { "" };
            format!("{sign}{}", self.names(&[*account]).concat())
        };
        let who = match &change.accounts[..] {
            _ if change.is_vacant => return VACANT.to_string(),
            [] => "No one is".to_string(),
            [one] => format!("{} is", name(one)),
            several => format!("{} are", Vec::from_iter(several.iter().map(name)).join(", ")),
        };
        let next = self.shifts_from(now_ms).find(|it| it.accounts != change.accounts);
        let until = next.and_then(|it| self.calendar.format(it.start_ms)).map(|time| format!(" until {time}"));
        let warning = (!self.calendar.knows_zone()).then(|| {
            let zone = &self.rotation.handovers.zone;
            format!(" The leader does not know the time zone {zone}, so it ignores clock changes; upgrade all servers.")
        });
        format!("{who} on call{}.{}", until.unwrap_or_default(), warning.unwrap_or_default())
    }
}

impl Alerts {
    /// Returns the changes of shift that the leader must propose at the Unix time `now_ms`. One that has no text is not posted.
    pub(crate) fn due_shifts(&self, access: Access<'_>, now_ms: u64) -> impl Iterator<Item = ClusterNotice> {
        let due = self.rotations.by_due_time.iter().take_while(move |(due_ms, _)| *due_ms <= now_ms);
        due.filter_map(move |(_, room)| self.shift_notice(access, *room, now_ms))
    }

    fn shift_notice(&self, access: Access<'_>, room: RoomId, now_ms: u64) -> Option<ClusterNotice> {
        let (rotation, former) = (self.rotation(room)?, self.on_call(room));
        let schedule = Schedule::new(access, room, rotation);
        let Shift { accounts, override_number, end_ms, .. } = schedule.shift_at(now_ms);
        let change = ShiftChange {
            revision: rotation.revision,
            newcomers: accounts.iter().copied().filter(|it| !former.contains(it)).collect(),
            is_vacant: accounts.is_empty() && override_number.is_none(),
            turn_start_ms: schedule.calendar.turn_at(now_ms).start_ms,
            due_ms: end_ms,
            accounts,
        };
        let departures = schedule.describe_departures();
        let is_news = change.accounts != former
            || departures.is_some()
            || (change.is_vacant && rotation.vacant_since != Some(change.turn_start_ms));
        let text = match is_news {
            true => Vec::from_iter(departures.into_iter().chain([schedule.describe(&change, now_ms)])).join(" "),
            false => String::new(),
        };
        Some(ClusterNotice::plain(room, NoticeCause::Shift(change.into()), ROTATION_USER, text))
    }

    /// Describes a room's rotation to clients, as of the Unix time `now_ms`.
    pub(crate) fn rotation_info(&self, access: Access<'_>, room: RoomId, now_ms: u64) -> Option<RotationInfo> {
        let rotation = self.rotation(room)?;
        let schedule = Schedule::new(access, room, rotation);
        let info = |Shift { start_ms, end_ms, accounts, override_number }| {
            // Before the first handover, a shift may have no start.
            let start = if start_ms == 0 { now_ms } else { start_ms };
            ShiftInfo { start, end: end_ms, users: schedule.names(&accounts), override_number }
        };
        let mut shifts = Vec::from_iter(schedule.shifts_from(now_ms).map(info));
        shifts.dedup_by(|next, shift| {
            let continues = (&next.users, next.override_number) == (&shift.users, shift.override_number);
            shift.end = if continues { next.end } else { shift.end };
            continues
        });
        Some(RotationInfo {
            users: schedule.names(&rotation.accounts),
            schedule: rotation.handovers.to_string(),
            tz: rotation.handovers.zone.clone(),
            skipped: schedule.names(&schedule.absent),
            shifts,
            overrides: schedule.overrides().filter(|it| it.end_ms > now_ms).map(info).collect(),
        })
    }
}
