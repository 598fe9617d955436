//! Who must be on call when, according to the manual. Times are minutes since 1970, and users are indexes into `USERS`.

use std::ops::Range;

use super::calendar::{self, DAY, Zone};

pub struct Rotation {
    pub zone: Zone,
    pub users: Vec<usize>,
    /// As typed.
    pub schedule: String,
    /// The first has passed.
    handovers: Vec<i64>,
    /// Oldest first.
    pub overrides: Vec<Override>,
}

pub struct Override {
    pub times: Range<i64>,
    pub user: usize,
    /// False for `/oncall`, which yields to the overrides that start later.
    pub is_planned: bool,
}

impl Rotation {
    /// Hands over every `days`, at `offset` minutes after the start of a local Sunday.
    pub fn new(zone: Zone, users: Vec<usize>, days: i64, offset: i64, times: Range<i64>) -> Rotation {
        let first = calendar::start_of_week(times.start) - 14 * DAY + offset;
        let all = (0..).map(|count| zone.first_reached(first + count * days * DAY));
        let mut handovers = Vec::from_iter(all.take_while(|at| *at < times.end + 100 * DAY));
        handovers.drain(..handovers.partition_point(|at| *at <= times.start) - 1);
        let shown = calendar::format(first);
        let (day, time) = (&shown[..3], &shown[15..]);
        let schedule = if days == 1 { format!("daily {time}") } else { format!("weekly {day} {time}") };
        Rotation { zone, users, schedule, handovers, overrides: Vec::new() }
    }

    fn turn(&self, time: i64) -> usize {
        self.handovers.partition_point(|at| *at <= time) - 1
    }

    pub fn next_handover(&self, time: i64) -> i64 {
        self.handovers[self.turn(time) + 1]
    }

    /// Returns the next handover, or start or end of an override.
    pub fn next_boundary(&self, time: i64) -> i64 {
        let others = self.overrides.iter().flat_map(|it| [it.times.start, it.times.end]);
        others.filter(|at| *at > time).fold(self.next_handover(time), i64::min)
    }

    pub fn on_call(&self, time: i64, suspended: Option<usize>) -> usize {
        let active = || self.overrides.iter().rev().filter(|it| it.times.contains(&time));
        let yields = |it: &&Override| !it.is_planned && active().any(|other| other.times.start > it.times.start);
        let overriding = active().filter(|it| !yields(it)).chain(active()).map(|it| &it.user);
        let mut candidates = overriding.chain(self.users.iter().cycle().skip(self.turn(time) % self.users.len()));
        *candidates.find(|user| Some(**user) != suspended).expect("a user")
    }

    /// Returns when another user is on call, if that is within four weeks.
    pub fn next_change(&self, time: i64, suspended: Option<usize>) -> Option<i64> {
        let boundaries = std::iter::successors(Some(self.next_boundary(time)), |at| Some(self.next_boundary(*at)));
        let mut shown = boundaries.take_while(|at| *at < time + 28 * DAY);
        shown.find(|at| self.on_call(*at, suspended) != self.on_call(time, suspended))
    }
}
