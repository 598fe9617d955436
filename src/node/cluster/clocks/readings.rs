//! What this server knows of the other servers' wall clocks. A reading advances with the monotonic clock, so a jump of
//! this server's wall clock shows at once.

use std::collections::BTreeMap;

use crate::limits;
use crate::types::{Now, ServerId, Span, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct Readings(BTreeMap<ServerId, Reading>);

#[derive(Clone, Copy, Debug)]
struct Reading {
    /// What the clock showed at `received`.
    wall_ms: u64,
    received: Tick,
    /// If a third server passed the reading on, its age at that time.
    relayed_age: Option<Span>,
}

impl Reading {
    fn wall_ms_at(&self, now: Tick) -> u64 {
        self.wall_ms.saturating_add(now.since(self.received).as_ms())
    }

    fn age(&self, now: Tick) -> Span {
        Span(now.since(self.received).0.saturating_add(self.relayed_age.unwrap_or_default().0))
    }
}

impl Readings {
    /// Records a clock that showed `wall_ms` at some time between `sent` and `now`.
    pub fn record(&mut self, server: ServerId, wall_ms: u64, relayed_age: Option<Span>, sent: Tick, now: Now) {
        let round_trip = now.tick.since(sent);
        let is_useful = match self.0.get(&server) {
            None => self.0.len() < limits::PEERS_MAX,
            Some(_) if round_trip > limits::CLOCK_ROUND_TRIP_MAX => false,
            Some(old) => relayed_age
                .is_none_or(|age| old.age(now.tick).0.saturating_sub(age.0) > limits::CLOCK_PROBE_INTERVAL.times(2).0),
        };
        if is_useful {
            // A difference that the round trip explains is no evidence of skew.
            let closest_ms = now.wall_ms.clamp(wall_ms, wall_ms.saturating_add(round_trip.as_ms()));
            let wall_ms = if super::vote::agree(closest_ms, now.wall_ms) { closest_ms } else { wall_ms };
            self.0.insert(server, Reading { wall_ms, received: now.tick, relayed_age });
        }
    }

    pub fn expire(&mut self, now: Tick) {
        self.0.retain(|_, reading| reading.age(now) < limits::CLOCK_READING_TTL);
    }

    pub fn get(&self, server: ServerId, now: Tick) -> Option<u64> {
        self.0.get(&server).map(|reading| reading.wall_ms_at(now))
    }

    pub fn all(&self, now: Tick) -> impl Iterator<Item = u64> {
        self.0.values().map(move |reading| reading.wall_ms_at(now))
    }

    /// Returns the readings that this server took itself, with their ages.
    pub fn direct(&self, now: Tick) -> impl Iterator<Item = (ServerId, u64, Span)> {
        let direct = self.0.iter().filter(|(_, reading)| reading.relayed_age.is_none());
        direct.map(move |(server, reading)| (*server, reading.wall_ms_at(now), reading.age(now)))
    }
}
