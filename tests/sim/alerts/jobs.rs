//! Models scheduled jobs that ping their monitors, and what the manual says that those monitors must post.

use std::collections::VecDeque;

use syncnet::client::core::proxy_session::ProxyMessage;
use syncnet::internals::{MonitorChange, Ping, PingSignal, submit_http_ping};
use syncnet::model::{ErrorCode, KeySecret, Notice, Outcome, Response};
use syncnet::types::{ConnId, Origin};
use syncnet::util::rng::Rng;

use super::{ROOMS, wall_ms};
use crate::sim::world::World;

pub const JOBS: [&str; 4] = ["punctual", "backup", "export", "cleanup"];
/// This job succeeds every few seconds, and retries a ping until it is acknowledged.
pub const PUNCTUAL: usize = 0;
pub const EVERY_MS: u64 = 10_000;
const RETRY_MS: u64 = 1_000;

/// Returns a job's grace time. That of the punctual job covers its retries at servers that are down or cut off.
pub fn grace_ms(job: usize) -> u64 {
    if job == PUNCTUAL { 20_000 } else { 2_000 }
}

/// Returns the index of a job's room. The alerts of the punctual job do not escalate.
pub fn room(job: usize) -> usize {
    (job + 1) % ROOMS.len()
}

#[derive(Default)]
pub struct Jobs {
    /// When each job sends its next ping, and the connection of its last one.
    next: [(u64, Option<ConnId>); JOBS.len()],
    /// The number of jobs that still run, counted from the first.
    pub running: usize,
}

impl Jobs {
    pub fn step(&mut self, world: &mut World, rng: &mut Rng) {
        let now = wall_ms(world);
        for (job, (due_ms, requester)) in self.next.iter_mut().enumerate().take(self.running) {
            let at = rng.below(world.servers.len() as u64) as usize;
            let tick = world.servers[at].clock.now(world.now).tick;
            let Some(process) = world.servers[at].process.as_mut().filter(|_| now >= *due_ms) else { continue };
            let signal = match rng.below(10) {
                _ if job == PUNCTUAL => PingSignal::Success,
                ..2 => PingSignal::Start,
                2..5 => PingSignal::Failure { exit_code: Some(1), output: "no space".into() },
                _ => PingSignal::Success,
            };
            let mut ping = Ping::new(JOBS[job], signal);
            (ping.every_ms, ping.grace_ms) = (Some(EVERY_MS), Some(grace_ms(job)));
            let (room, key, origin) = (ROOMS[room(job)].to_string(), KeySecret::default(), Origin(0xFF << 56));
            let message =
                ProxyMessage { author: "web", room, notice: Notice::default(), report: None, dedup: None, key, origin };
            world.conn_count += 1;
            submit_http_ping(
                &mut process.proxy_sessions,
                tick,
                *requester.insert(ConnId(world.conn_count)),
                message,
                ping,
            );
            world.wake_server(at);
            let pause_max = *rng.pick(&[100, 5_000, 20_000]).expect("a pause");
            *due_ms = now + if job == PUNCTUAL { RETRY_MS } else { rng.below(pause_max) };
        }
    }

    pub fn receive(&mut self, world: &World, conn: ConnId, response: &Response) -> Result<(), String> {
        let job = self.next.iter().position(|(_, requester)| *requester == Some(conn));
        match (job, response) {
            (Some(PUNCTUAL), Response::Acks(acks)) if acks[0].outcome == Outcome::Done => {
                self.next[PUNCTUAL].0 = wall_ms(world) + EVERY_MS / 2;
            }
            (Some(_), Response::Acks(acks)) => {
                let is_expected = matches!(acks[0].outcome, Outcome::Done | Outcome::Refused(ErrorCode::Busy));
                ensure!(is_expected, "a ping had the outcome {:?}", acks[0].outcome);
            }
            _ => {}
        }
        Ok(())
    }
}

/// The reference model of one monitor. Times are log ages.
#[derive(Debug, Default)]
pub struct Monitor {
    /// When the job is late. `None` if that was reported, or the monitor is paused or missing.
    pub deadline: Option<u64>,
    pub is_down: bool,
    /// The notices that must follow, each with its cause's time and whether it fires.
    pub owed: VecDeque<(u64, bool)>,
}

impl Monitor {
    pub fn ping(&mut self, job: usize, signal: &PingSignal, has_open_alert: bool, now: u64) {
        let late_at = now + EVERY_MS + grace_ms(job);
        match signal {
            PingSignal::Success => {
                self.end_outage(now);
                self.deadline = Some(late_at);
            }
            _ if self.is_reported(has_open_alert) => {}
            PingSignal::Start => self.deadline = Some(self.deadline.unwrap_or(late_at).min(now + grace_ms(job))),
            _ => {
                (self.is_down, self.deadline) = (true, None);
                // The manual allows a fifth outage that has not been posted to be merged with the fourth.
                if self.owed.len() < 8 { self.owed.push_back((now, true)) } else { self.owed.truncate(7) }
            }
        }
    }

    pub fn change(&mut self, job: usize, change: MonitorChange, has_open_alert: bool, now: u64) {
        if change != MonitorChange::Resume {
            self.end_outage(now);
            self.deadline = None;
        } else if !self.is_reported(has_open_alert) {
            self.deadline = self.deadline.or(Some(now + EVERY_MS + grace_ms(job)));
        }
    }

    /// Returns whether the job's last outage has an alert that no one has marked as done, or is about to get one.
    fn is_reported(&self, has_open_alert: bool) -> bool {
        self.is_down && self.deadline.is_none() && (has_open_alert || !self.owed.is_empty())
    }

    fn end_outage(&mut self, now: u64) {
        self.owed.extend(std::mem::take(&mut self.is_down).then_some((now, false)));
    }

    /// Checks a notice. Returns the name of the coverage counter to increment.
    pub fn post(&mut self, is_firing: bool, now: u64) -> Result<&'static str, String> {
        if let Some((_, expected)) = self.owed.pop_front() {
            ensure!(is_firing == expected, "a monitor's notice is out of order: {self:?}");
            return Ok(if is_firing { "failed jobs reported" } else { "outages of jobs ended" });
        }
        ensure!(
            is_firing && self.deadline.is_some_and(|at| at <= now),
            "a monitor posted at {now} without cause: {self:?}"
        );
        (self.is_down, self.deadline) = (true, None);
        Ok("late jobs reported")
    }

    /// Returns the earliest time from which a notice is due.
    pub fn due_at(&self) -> Option<u64> {
        self.owed.front().map(|(at, _)| *at).or(self.deadline)
    }
}
