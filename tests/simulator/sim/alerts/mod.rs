//! The alerts mix: Alertmanagers report random alert histories, jobs ping their monitors, and users handle the alerts and mention each other,
//! while servers fail. The open alerts, the escalations and the inboxes are compared with reference models.
//!
//! | module | job |
//! |---|---|
//! | `alertmanager`, `webhooks` | generate notifications, and deliver them late, repeatedly and out of order |
//! | `users`, `watchers`, `connection` | send operations, and follow the open alerts and the inboxes |
//! | `jobs` | sends pings, and has the reference model of a monitor |
//! | `model`, `delivered`, `escalation`, `inboxes`, `refires` | the reference models |
//! | `checker` | applies the committed log to the models |

mod alertmanager;
mod checker;
pub mod connection;
mod delivered;
mod escalation;
mod inboxes;
mod jobs;
mod model;
mod refires;
pub mod users;
mod watchers;
mod webhooks;

use syncnet::model::OpenAlert;
use syncnet::types::{Lamport, LogIndex, Span};
use syncnet::util::rng::Rng;

use super::world::{SimEvent, World};
use crate::sim::tolerances::{Tolerance, tolerate};
use alertmanager::Site;
use checker::{Checker, FIRST_JOB_SITE, Senders};
use escalation::Policy;
use jobs::{Jobs, PUNCTUAL, SCHEDULED};
use users::Users;
use watchers::{Subject, Watcher};
use webhooks::Webhooks;

const USERS: [&str; 3] = ["ann", "bob", "eve"];
const ROOMS: [&str; 2] = ["ops", "builds"];
/// A user who has muted the first room, which escalates.
const MUTING_USER: usize = 2;
/// The number of alert groups. Each exists at two sites.
const GROUPS: usize = 5;
/// The duration of the alert histories and of fault injection.
const HISTORY: Span = Span::from_ms(60_000);
/// How long the senders and watchers may take to finish. It covers the longest delay of a notification.
const SETTLE_TIMEOUT: Span = Span::from_ms(90_000);
/// By how much the failure of a leader may delay a timer.
const FAILOVER_DELAY_MAX_MS: u64 = 15_000;

struct Workload {
    rng: Rng,
    sites: Vec<Site>,
    webhooks: Webhooks,
    jobs: Jobs,
    users: Users,
    watchers: Vec<Watcher>,
    checker: Checker,
}

/// Runs one seed.
pub fn run(world: &mut World) {
    let result = Workload::set_up(world).and_then(|mut workload| workload.run(world));
    world.check(result);
}

/// Returns the Unix time in milliseconds. No wall clock jumps in this mix.
fn wall_ms(world: &World) -> u64 {
    world.servers[0].clock.now(world.now).wall_ms
}

impl Workload {
    fn set_up(world: &mut World) -> Result<Workload, String> {
        let mut rng = Rng::new(world.plan.seed ^ 0xA1E2_7500);
        world.responses = Some(Vec::new());
        (0..world.servers.len()).for_each(|at| world.start(at));
        world.run_for(Span::from_ms(6_000));
        let users = Users::set_up(world)?;
        let checker = Checker::new(
            users.rooms.clone(),
            Policy::of(world.plan.seed),
            LogIndex(world.oracle.entries().len() as u64),
        );
        let has_maintenance = world.plan.seed % 4 == 1;
        let pair = |group| alertmanager::draw_pair(group, ROOMS.len(), has_maintenance, &mut rng);
        let sites = (0..GROUPS).flat_map(pair).collect();
        let watchers =
            (0..world.servers.len()).map(|at| Watcher::new(world, at, Subject::Alerts(Vec::new()))).collect();
        Ok(Workload { rng, sites, webhooks: Webhooks::default(), jobs: Jobs::default(), users, watchers, checker })
    }

    fn run(&mut self, world: &mut World) -> Result<(), String> {
        self.add_inbox_readers(world);
        (world.faults_active, self.jobs.running) = (true, jobs::count(world));
        world.schedule_after(Span::from_ms(2_000), SimEvent::Fault);
        let end = world.now.after(HISTORY);
        while world.now < end {
            self.sites.iter_mut().for_each(|site| site.change(wall_ms(world), &mut self.rng));
            if self.rng.chance(15) {
                let Subject::Alerts(list) = &self.watchers[self.rng.below(3) as usize].subject else { unreachable!() };
                self.users.act(world, list, &self.checker.targets, &mut self.rng);
            }
            self.step(world, true)?;
        }
        world.heal_all();
        self.jobs.running = PUNCTUAL + 1;
        self.sites.iter_mut().for_each(Site::lift_silences);
        self.settle(world, Span(0))?;
        // A repeat brings back the alerts that a user has marked as done although they fire.
        self.sites.iter_mut().for_each(Site::repeat);
        self.settle(world, Span::from_ms(jobs::EVERY_MS + Policy::of(world.plan.seed).duration_ms()))?;
        if jobs::count(world) > SCHEDULED {
            self.await_scheduled_job(world)?;
        }
        self.checker.check_timers(None)?;
        self.check_final_lists(world)?;

        // After a restart, no server has any text in memory.
        for at in 0..world.servers.len() {
            world.kill(at);
            world.start(at);
        }
        self.add_inbox_readers(world);
        self.settle(world, Span::from_ms(3_000))?;
        self.check_final_lists(world)?;
        self.check_timer_across_failover(world)?;
        world.coverage.increment("worlds");
        Ok(())
    }

    /// Runs until the job with a cron schedule has been reported. Its next run can be minutes away.
    fn await_scheduled_job(&mut self, world: &mut World) -> Result<(), String> {
        let limit = world.now.after(SETTLE_TIMEOUT).after(SETTLE_TIMEOUT);
        while self.checker.monitors[SCHEDULED].deadline.is_some() {
            ensure!(world.now < limit, "the scheduled job is not reported");
            self.step(world, false)?;
        }
        self.settle(world, Span::from_ms(Policy::of(world.plan.seed).duration_ms()))
    }

    /// Stops the punctual job in an otherwise idle cluster, and kills the leader before the job is late.
    fn check_timer_across_failover(&mut self, world: &mut World) -> Result<(), String> {
        self.users.disconnect(world);
        // A ping after the restart sets the deadline.
        let (before, limit) = (self.checker.monitors[PUNCTUAL].deadline, world.now.after(SETTLE_TIMEOUT));
        while self.checker.monitors[PUNCTUAL].deadline == before {
            ensure!(world.now < limit, "the punctual job cannot ping");
            self.step(world, false)?;
        }
        (self.jobs.running, self.checker.has_punctual_stopped) = (0, true);
        let (period_ms, pinged_ms) = (jobs::EVERY_MS + jobs::grace_ms(PUNCTUAL), wall_ms(world));
        let mut kill_ms = Some(pinged_ms + self.rng.below(period_ms));
        while !self.checker.model.firing_sites.contains(&(FIRST_JOB_SITE + PUNCTUAL)) {
            let elapsed_ms = wall_ms(world) - pinged_ms;
            ensure!(elapsed_ms <= period_ms + FAILOVER_DELAY_MAX_MS, "no alert {elapsed_ms} ms after the last ping");
            if kill_ms.take_if(|at| *at <= wall_ms(world)).is_some() {
                world.kill(*world.leaders().first().ok_or("the idle cluster has no leader")?);
                world.coverage.increment("timers across a failover");
            }
            self.step(world, false)?;
        }
        if wall_ms(world) - pinged_ms > period_ms + checker::TIMER_SLACK_MS {
            tolerate(Tolerance::LateTimerAfterFailover);
        }
        Ok(())
    }

    fn add_inbox_readers(&mut self, world: &mut World) {
        for user in 0..USERS.len() {
            self.watchers.push(Watcher::new(world, user, Subject::Inbox { user, cursor: Lamport(0) }));
        }
    }

    /// Runs the world for a moment, checks what has happened, and lets the clients react.
    fn step(&mut self, world: &mut World, is_sending: bool) -> Result<(), String> {
        ensure!(world.run_for(Span(self.rng.below(100_000))), "an invariant was violated");
        let senders = Senders { sites: &self.sites, sent: &self.webhooks.sent };
        for entry in &world.oracle.entries()[self.checker.index.0 as usize..] {
            self.checker.apply(entry, &senders, &mut world.coverage, world.trace)?;
        }
        for received in world.take_responses() {
            self.webhooks.receive(received.conn, &received.response)?;
            self.jobs.receive(world, received.conn, &received.response)?;
            self.users.receive(world, received.conn, &received.response);
            self.watchers.iter_mut().try_for_each(|watcher| watcher.receive(world, &self.checker, &received))?;
        }
        self.watchers.iter_mut().try_for_each(|watcher| watcher.step(world, &self.checker, &mut self.rng))?;
        for (number, site) in self.sites.iter_mut().enumerate().filter(|(_, site)| is_sending || site.has_changes()) {
            for notification in site.flush(number, wall_ms(world), &mut self.rng) {
                self.webhooks.send(site, notification, &mut self.rng)?;
            }
        }
        self.webhooks.step(world, &mut self.rng);
        self.jobs.step(world, &mut self.rng);
        Ok(())
    }

    /// Runs until every change has been delivered, `quiet` has passed since, and every watcher is up to date.
    fn settle(&mut self, world: &mut World, quiet: Span) -> Result<(), String> {
        let (deadline, mut busy_at) = (world.now.after(SETTLE_TIMEOUT).after(quiet), world.now);
        while world.now < deadline {
            self.step(world, false)?;
            if !self.webhooks.is_idle() || self.sites.iter().any(Site::has_changes) {
                busy_at = world.now;
            } else if world.now.since(busy_at) > quiet
                && (0..world.servers.len()).all(|at| world.applied(at) == self.checker.index)
                && self.watchers.iter().all(Watcher::is_up_to_date)
            {
                return Ok(());
            }
        }
        let waiting: Vec<_> = self.watchers.iter().filter(|watcher| !watcher.is_up_to_date()).collect();
        Err(format!("the workload did not finish; senders idle: {}, waiting: {waiting:?}", self.webhooks.is_idle()))
    }

    /// Checks that all servers list the same alerts: one for each firing site, and no others.
    fn check_final_lists(&self, world: &mut World) -> Result<(), String> {
        let lists = self.watchers.iter().filter_map(|watcher| match &watcher.subject {
            Subject::Alerts(list) => Some(list),
            Subject::Inbox { .. } => None,
        });
        let mut lists: Vec<Vec<OpenAlert>> = lists.cloned().collect();
        lists.iter_mut().flatten().for_each(syncnet::internals::clear_take_time);
        ensure!(lists.iter().all(|list| *list == lists[0]), "the servers list different alerts: {lists:?}");
        let listed = self.checker.sites_of(&lists[0])?;
        for (number, site) in self.sites.iter().enumerate() {
            let (count, expected) = (listed.iter().filter(|it| **it == number).count(), usize::from(site.is_firing()));
            let is_decidable = self.checker.is_decidable(number, site);
            let is_correct =
                count == expected || (count > expected && !is_decidable && tolerate(Tolerance::ExtraAlert));
            ensure!(is_correct, "site {number} has {count} open alerts instead of {expected}: {site:?}");
            world.coverage.add(["resolved sites compared", "firing sites compared"][expected], u64::from(is_decidable));
        }
        Ok(())
    }
}
