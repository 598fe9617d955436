//! Models scheduled jobs that ping their monitors, and what the manual says that those monitors must post.

use std::collections::VecDeque;

use syncnet::client::core::proxy_session::ProxyMessage;
use syncnet::internals::{CronSchedule, MonitorChange, NextRun, Ping, PingSignal, RunId, submit_http_ping};
use syncnet::model::{ErrorCode, KeySecret, Notice, Outcome, Response};
use syncnet::types::{ConnId, Origin};
use syncnet::util::rng::Rng;

use super::{ROOMS, wall_ms};
use crate::sim::tolerances::{Tolerance, tolerate};
use crate::sim::world::World;

pub const JOBS: [&str; 5] = ["punctual", "backup", "export", "cleanup", "report"];
/// This job succeeds every few seconds, and retries a ping until it is acknowledged.
pub const PUNCTUAL: usize = 0;
/// This job changes between a period and cron schedules, often pings with neither, and gives its runs ids.
pub const SCHEDULED: usize = 4;
/// Cron expressions, each with the time between its runs.
const SCHEDULES: [(&str, u64); 2] = [("* * * * *", 60_000), ("*/2 * * * *", 120_000)];
/// A success this long before a run counts for that run.
const EARLY_MS: u64 = 30_000;
pub const EVERY_MS: u64 = 10_000;
const ANNOUNCEMENT_INTERVAL_MS: u64 = 600_000;
const RETRY_MS: u64 = 1_000;

/// Returns a job's grace time. That of the punctual job covers its retries at servers that are down or cut off.
pub fn grace_ms(job: usize) -> u64 {
    if job == PUNCTUAL { 20_000 } else { 2_000 }
}

/// Returns the number of jobs. Only every other seed has the last one, whose deadlines make a run much longer.
pub fn count(world: &World) -> usize {
    if world.plan.seed % 2 == 1 { JOBS.len() } else { SCHEDULED }
}

pub fn draw_schedule(rng: &mut Rng) -> CronSchedule {
    CronSchedule::new(SCHEDULES[usize::from(rng.chance(30))].0, "Europe/Berlin")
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
                2..4 if job == SCHEDULED => PingSignal::Start,
                2..5 => PingSignal::Failure { exit_code: Some(1), output: "no space".into() },
                _ => PingSignal::Success,
            };
            let mut ping = Ping::new(JOBS[job], signal);
            (ping.every_ms, ping.grace_ms) = (Some(EVERY_MS), Some(grace_ms(job)));
            if job == SCHEDULED {
                ping.every_ms.take_if(|_| rng.chance(85));
                ping.details.schedule = (ping.every_ms.is_none() && rng.chance(40)).then(|| draw_schedule(rng));
                ping.details.run = rng.chance(85).then(|| RunId(rng.below(3)));
            }
            ping.details.host = rng.chance(70).then(|| format!("db{}", rng.below(3)));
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
            let pauses = if job == SCHEDULED { [20, 1_000, 5_000] } else { [100, 5_000, 20_000] };
            let pause_max = *rng.pick(&pauses).expect("a pause");
            *due_ms = now + if job == PUNCTUAL { RETRY_MS } else { rng.below(pause_max) };
        }
    }

    pub fn receive(&mut self, world: &World, conn: ConnId, response: &Response) -> Result<(), String> {
        let job = self.next.iter().position(|(_, requester)| *requester == Some(conn));
        match (job, response) {
            (Some(PUNCTUAL), Response::Acks(acks)) if acks[0].outcome == Outcome::Done => {
                self.next[PUNCTUAL].0 = wall_ms(world) + EVERY_MS / 2;
            }
            (Some(SCHEDULED), Response::Acks(acks))
                if acks[0].outcome == Outcome::Refused(ErrorCode::NoSuchMonitor) => {}
            (Some(_), Response::Acks(acks)) => {
                let is_expected = matches!(acks[0].outcome, Outcome::Done | Outcome::Refused(ErrorCode::Busy));
                ensure!(is_expected, "a ping had the outcome {:?}", acks[0].outcome);
            }
            _ => {}
        }
        Ok(())
    }
}

#[derive(Debug)]
pub struct OwedNotice {
    /// The log age of its cause.
    caused_at: u64,
    is_firing: bool,
    /// Whether it continues an outage whose take has ended.
    is_repeat: bool,
    /// The host of the ping that caused it.
    host: Option<String>,
}

/// The reference model of one monitor. Times are log ages.
#[derive(Debug, Default)]
pub struct Monitor {
    /// When the job is late. `None` if that was reported, or the monitor is paused or missing.
    pub deadline: Option<u64>,
    pub is_down: bool,
    /// The notices that must follow.
    pub owed: VecDeque<OwedNotice>,
    exists: bool,
    /// Whether a ping has changed the schedule since the last announcement, and when that was posted.
    is_rescheduled: bool,
    announced_at: Option<u64>,
    /// The time between the runs of its cron schedule, if it has one.
    cron_step_ms: Option<u64>,
    next_run: u64,
    /// The unfinished runs, each with its start.
    runs: Vec<(Option<RunId>, u64)>,
}

impl Monitor {
    pub fn ping(&mut self, job: usize, ping: &Ping, has_open_alert: bool, now: u64) -> Result<(), String> {
        let (is_reported, id) = (self.is_reported(has_open_alert), ping.details.run);
        if ping.every_ms.is_some() || ping.details.schedule.is_some() {
            let before = self.exists.then_some(self.cron_step_ms);
            self.set_schedule(job, ping.details.schedule.as_ref(), ping.details.next, now)?;
            self.is_rescheduled |= before.is_some_and(|before| before != self.cron_step_ms);
        }
        self.resume(job, ping.details.next, has_open_alert, now)?;
        // An outage covers the runs that are overdue during it.
        self.runs.retain(|(run, start)| !is_reported || (run.is_some() && start + grace_ms(job) > now));
        if ping.signal != PingSignal::Start {
            self.runs.retain(|(run, _)| id.is_some() && run.is_some() && *run != id);
        } else if self.runs.iter().all(|(run, _)| *run != id) {
            self.runs.push((id, now));
        }
        match ping.signal {
            PingSignal::Success => {
                self.end_outage(now, ping.details.host.clone());
                self.next_run = now + self.wait_ms(ping.details.next)?;
                self.arm(job);
            }
            _ if is_reported => {}
            PingSignal::Start => self.arm(job),
            _ => {
                (self.is_down, self.deadline) = (true, None);
                if self.owed.len() >= 8 && tolerate(Tolerance::MergedOutages) {
                    self.owed.truncate(7);
                } else {
                    self.owed.push_back(OwedNotice {
                        caused_at: now,
                        is_firing: true,
                        is_repeat: false,
                        host: ping.details.host.clone(),
                    });
                }
            }
        }
        Ok(())
    }

    /// Applies a ping again, because the take of the monitor's alert has ended.
    pub fn repeat_failure(&mut self, ping: &Ping, now: u64) {
        if matches!(ping.signal, PingSignal::Failure { .. }) && self.owed.is_empty() {
            let host = ping.details.host.clone();
            self.owed.push_back(OwedNotice { caused_at: now, is_firing: true, is_repeat: true, host });
        }
    }

    /// `None` stands for the period.
    pub fn set_schedule(
        &mut self,
        job: usize,
        schedule: Option<&CronSchedule>,
        next: Option<NextRun>,
        now: u64,
    ) -> Result<(), String> {
        let known = SCHEDULES.iter().find(|(expression, _)| schedule.is_some_and(|it| it.expression == *expression));
        let step_ms = known.map(|(_, step_ms)| *step_ms);
        let is_new = !std::mem::replace(&mut self.exists, true);
        if std::mem::replace(&mut self.cron_step_ms, step_ms) != step_ms || is_new {
            self.next_run = now + self.wait_ms(next)?;
            if is_new || self.deadline.is_some() {
                self.arm(job);
            }
        }
        Ok(())
    }

    pub fn resume(&mut self, job: usize, next: Option<NextRun>, has_open_alert: bool, now: u64) -> Result<(), String> {
        if self.deadline.is_none() && !self.is_reported(has_open_alert) {
            (self.next_run, self.runs) = (now + self.wait_ms(next)?, Vec::new());
            self.arm(job);
        }
        Ok(())
    }

    /// Pauses or removes the monitor.
    pub fn stop(&mut self, change: MonitorChange, now: u64) {
        self.end_outage(now, None);
        (self.deadline, self.runs) = (None, Vec::new());
        self.exists &= change != MonitorChange::Remove;
        self.announced_at.take_if(|_| !self.exists);
    }

    /// Checks the announcement of a changed schedule.
    pub fn announce(&mut self, now: u64) -> Result<(), String> {
        let is_due = self.is_rescheduled && self.announced_at.is_none_or(|at| at + ANNOUNCEMENT_INTERVAL_MS <= now);
        ensure!(is_due, "a schedule was announced at {now} without cause, or too soon: {self:?}");
        (self.is_rescheduled, self.announced_at) = (false, Some(now));
        Ok(())
    }

    /// Returns the time until the next run, and checks that admission has computed it for the current schedule.
    fn wait_ms(&self, next: Option<NextRun>) -> Result<u64, String> {
        let Some(step_ms) = self.cron_step_ms else { return Ok(EVERY_MS) };
        let next = next.ok_or("an operation without a next run was applied to a cron schedule")?;
        let expected = (next.time_ms - next.wait_ms + EARLY_MS + 1).next_multiple_of(step_ms);
        ensure!(next.time_ms == expected, "{next:?} is not the next run of {self:?}");
        Ok(next.wait_ms)
    }

    fn arm(&mut self, job: usize) {
        self.deadline = Some(self.runs.iter().map(|(_, start)| *start).fold(self.next_run, u64::min) + grace_ms(job));
    }

    pub fn has_schedule(&self) -> bool {
        self.exists && self.cron_step_ms.is_some()
    }

    pub fn has_unfinished_run(&self) -> bool {
        !self.runs.is_empty()
    }

    /// Returns whether the job's last outage has an alert that no one has marked as done, or is about to get one.
    fn is_reported(&self, has_open_alert: bool) -> bool {
        self.is_down && self.deadline.is_none() && (has_open_alert || !self.owed.is_empty())
    }

    fn end_outage(&mut self, now: u64, host: Option<String>) {
        let notice = OwedNotice { caused_at: now, is_firing: false, is_repeat: false, host };
        self.owed.extend(std::mem::take(&mut self.is_down).then_some(notice));
    }

    /// Checks a notice. Returns the name of the coverage counter to increment.
    pub fn post(&mut self, is_firing: bool, text: &str, now: u64) -> Result<&'static str, String> {
        if let Some(expected) = self.owed.pop_front() {
            ensure!(is_firing == expected.is_firing, "a monitor's notice is out of order: {self:?}");
            let host = text.split_once(" on ").and_then(|(_, rest)| rest.split('.').next());
            ensure!(host == expected.host.as_deref(), "{text:?} does not name the host of {expected:?}");
            return Ok(match expected {
                OwedNotice { is_repeat: true, .. } => "failures repeated",
                OwedNotice { is_firing: true, .. } => "failed jobs reported",
                _ => "outages of jobs ended",
            });
        }
        ensure!(
            is_firing && self.deadline.is_some_and(|at| at <= now),
            "a monitor posted at {now} without cause: {self:?}"
        );
        (self.is_down, self.deadline) = (true, None);
        let is_scheduled = self.cron_step_ms.is_some() && self.runs.is_empty();
        Ok(if is_scheduled { "missed cron runs reported" } else { "late jobs reported" })
    }

    /// Returns the earliest time from which a notice is due.
    pub fn due_at(&self) -> Option<u64> {
        self.owed.front().map(|notice| notice.caused_at).or(self.deadline)
    }
}
