//! Wrong wall clocks: the invariant on the log's timestamps, the operator's reset, and their scenario commands.
//!
//! - `reset-time at server1`, and `read-since ann ops 10s`, which reads the messages of that period.
//! - Expectations: `dated TEXT 1h` (the lobby's message has a timestamp within 10 s of the true time plus that offset),
//!   and `clock-problems server1 = clock_skew:server3 time_in_future` (all that this server reports).

use std::collections::BTreeSet;

use syncnet::client::core::calls::Input;
use syncnet::model::{AccountRequest, AdminRequest, EventKind, StartAt};
use syncnet::types::RoomId;

use super::clock::Clock;
use super::script::{Script, parse_offset_ms, parse_span};
use super::tolerances::{Tolerance, tolerate};
use super::world::World;

/// Covers the servers' tolerance, and readings that a monotonic clock at the wrong rate has advanced.
const SLACK_MS: u64 = 60_000;
/// Clients show times to the second.
const PRECISION_MS: u64 = 1_000;

#[derive(Debug, Default)]
pub struct TimestampChecker {
    /// The machines whose clocks have ever been wrong.
    wrong: BTreeSet<usize>,
    highest_skew_ms: u64,
    /// The time that has passed without being simulated.
    skipped_ms: u64,
}

impl World {
    pub fn true_time_ms(&self) -> u64 {
        Clock::new().now(self.now).wall_ms + self.timestamps.skipped_ms
    }

    /// Moves the true time and every wall clock ahead to a Unix time, as if nothing had happened until then.
    pub fn skip_to(&mut self, time_ms: u64) {
        let ms = time_ms.saturating_sub(self.true_time_ms());
        self.timestamps.skipped_ms += ms;
        self.servers.iter_mut().for_each(|server| server.clock.wall_skew_ms += ms as i64);
    }

    pub fn set_wall_clock(&mut self, at: usize, skew_ms: i64) {
        self.servers[at].clock.wall_skew_ms = skew_ms;
        self.timestamps.wrong.extend((skew_ms != 0).then_some(at));
        self.timestamps.highest_skew_ms = self.timestamps.highest_skew_ms.max(skew_ms.try_into().unwrap_or(0));
    }

    pub fn is_log_time_in_future(&self) -> bool {
        self.oracle.model().clock().time_ms > self.true_time_ms() + SLACK_MS
    }

    /// Sends the request of `syncnetctl reset-time --force` once.
    pub fn reset_time(&mut self, at: usize) {
        self.send_request(at, 0, AccountRequest::Administer(AdminRequest::ResetTime { force: true }));
    }

    /// Checks that one wrong clock among three or more voters never moves the log's time ahead, and that nothing moves it
    /// beyond the fastest clock.
    pub fn check_timestamps(&self) -> Result<(), String> {
        let TimestampChecker { wrong, highest_skew_ms, .. } = &self.timestamps;
        let is_outvoted = wrong.len() <= 1 && self.plan.servers() >= 3 && !self.plan.changes_members();
        // An old release does not compare clocks.
        let is_outvoted = is_outvoted && !self.has_old_server();
        let lead_ms = self.oracle.model().clock().time_ms.saturating_sub(self.true_time_ms());
        ensure!(
            lead_ms <= PRECISION_MS
                || (lead_ms <= SLACK_MS && tolerate(Tolerance::TimestampAhead))
                || (!is_outvoted && lead_ms <= SLACK_MS + highest_skew_ms && tolerate(Tolerance::WrongClockFollowed)),
            "an entry is stamped {lead_ms} ms in the future, with wrong clocks at the machines {wrong:?}"
        );
        Ok(())
    }
}

impl Script {
    pub fn read_since(&mut self, name: &str, room: &str, period: &str) -> Result<(), String> {
        let (at, room, period) = (self.client_index(name), self.room(room)?, parse_span(period)?);
        let world = self.world();
        world.clients[at].lines.clear();
        world.follow_from(at, room, StartAt::Ago(period.as_ms()));
        world.step_client(at, Input::Timer);
        Ok(())
    }

    pub fn check_dated(&mut self, text: &str, offset: &str) -> Result<(), String> {
        let world = self.world();
        let mut events = world.oracle.rooms.get(&RoomId::LOBBY).into_iter().flatten();
        let event = events.find(|event| event.kind == EventKind::Message(text.into())).ok_or("the message")?;
        let actual_ms = event.stamp.time_ms as i64 - world.true_time_ms() as i64;
        ensure!(actual_ms.abs_diff(parse_offset_ms(offset)?) <= 10_000, "an offset of {offset}, not {actual_ms} ms");
        Ok(())
    }

    pub fn check_clock_problems(&mut self, name: &str, expected: &[&str]) -> Result<(), String> {
        let at = self.server(name)?;
        let actual = self.world().servers[at].node().ok_or("a running server")?.clock_problems();
        ensure!(actual == expected, "the problems {expected:?}, not {actual:?}");
        Ok(())
    }
}
