//! The paging mix checks the promise of the manual: within two minutes, a destination of a responsible user accepts each
//! unanswered emergency, or the room and the administrators are told, and the alert escalates. Nothing else rings.
//!
//! First, servers and services fail, and the two minutes count only while the cluster commits. Then only the services fail.
//! Next, they fail only in ways that some server or a shorter text overcomes, and a notice is not enough. Every fourth seed
//! ends with a storm of alerts. About every third seed starts at feature level 9, and upgrades while servers fail.
//!
//! | module | job |
//! |---|---|
//! | `users` | opens and answers alerts, mutes, leaves and hands over |
//! | `situation` | who must be paged for what, according to the manual |
//! | `model` | follows the committed log |
//! | `promise` | the calls that have yet to be accepted or reported |
//! | `services` | what the services have received |
//! | `app` | the ntfy app of one user, in every third seed |
//! | `links` | uses the take links that have arrived, also long after their end |

mod app;
mod links;
mod model;
mod promise;
mod services;
mod situation;
pub mod users;

use std::path::Path;

use syncnet::config::LocalConfig;
use syncnet::internals::{DeliveryError, Subject, notification_text};
use syncnet::types::Span;
use syncnet::util::rng::Rng;

use super::delivery::receivers;
use super::delivery::receivers::{Behavior, Receivers};
use super::world::{SimEvent, World};
use app::App;
use links::Links;
use model::Model;
use services::Services;
use users::Users;

/// The first manages the rooms and sends the alerts.
pub const USERS: [&str; 4] = ["ann", "bob", "cy", "dee"];
/// `incidents` and `rings` get the ends of pages, and `rings` and `sms` get summaries.
const ENDPOINTS: [&str; 3] = ["incidents", "rings", "sms"];
const PROMISE: Span = Span::from_ms(120_000);
/// Covers a request, the longest backoff and the wait for a summary.
const SETTLE: Span = Span::from_ms(170_000);

pub fn settings() -> LocalConfig {
    let text = r#"
        cluster.name = "x"
        health.notify = true
        delivery = { web_push = "ops@example.org", push_hosts = ["push.test"], outage_endpoint = "outage" }
        endpoint = [
            { name = "incidents", preset = "pagerduty", url = "https://a.test", users = ["*"] },
            { name = "rings", preset = "pushover", url = "https://b.test", credential_file = "c", users = ["*"] },
            { name = "sms", url = "https://c.test/", secret_file = "s", users = ["*"] },
            { name = "outage", url = "https://d.test/", secret_file = "s" },
        ]
        server = [{ id = "x", ring_position = 0, host = "localhost", client_port = 1, heartbeat_port = 2, peer_port = 3 }]
    "#;
    syncnet::config::parse(text, Path::new("")).expect("a valid configuration").config.local
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    #[default]
    FailingServers,
    FailingServices,
    Deliverable,
    Working,
}

struct Workload {
    rng: Rng,
    users: Users,
    model: Model,
    services: Services,
    links: Links,
    app: Option<App>,
}

/// Runs one seed.
pub fn run(world: &mut World) {
    (world.responses, world.receivers) = (Some(Vec::new()), Some(Receivers::new(world.plan.seed)));
    (0..world.servers.len()).for_each(|at| world.start(at));
    world.run_for(Span::from_ms(6_000));
    let mut rng = Rng::new(world.plan.seed ^ 0x9A6E);
    let result = Users::set_up(world, &mut rng).and_then(|users| {
        let app = world.plan.seed.is_multiple_of(3).then(|| App::set_up(world)).transpose()?;
        let (model, services, links) = (Model::new(users.rooms), Services::default(), Links::default());
        Workload { rng, model, users, services, links, app }.run(world)
    });
    world.check(result);
}

impl Workload {
    fn run(&mut self, world: &mut World) -> Result<(), String> {
        world.faults_active = true;
        world.schedule_after(Span::from_ms(2_000), SimEvent::Fault);
        self.act(world, Span::from_ms(60_000), true)?;
        if world.servers[0].incarnation <= world.plan.held_incarnations && world.servers[0].process.is_some() {
            world.kill(0);
            world.start(0);
        }
        self.act(world, Span::from_ms(65_000), true)?;
        world.heal_all();
        self.wait_until(world, Span::from_ms(30_000), |_| false)?;
        self.model.promise.stage = Stage::FailingServices;
        self.act(world, Span::from_ms(40_000), true)?;
        if world.plan.seed % 8 == 1 {
            receivers(world).behaviors[0] = Behavior::RejectsRecipient;
            self.open_alerts(world, 2)?;
        }
        self.wait_until(world, PROMISE, |it| it.model.promise.is_kept())?;
        self.settle(world)?;

        self.model.promise.stage = Stage::Deliverable;
        let (working, status) = (self.rng.below(3) as usize, *self.rng.pick(&[403, 404, 502]).expect("a status"));
        let faults = [Behavior::AcceptsOnly(working, status), Behavior::RejectsLongText, Behavior::RejectsOneText];
        receivers(world).behaviors = [*self.rng.pick(&faults).expect("a fault"), Behavior::Accepts];
        self.act(world, Span::from_ms(30_000), false)?;
        self.wait_until(world, PROMISE, |it| it.check_settled().is_ok())?;
        self.settle(world)?;
        if world.plan.seed.is_multiple_of(4) {
            self.storm(world)?;
        }
        world.coverage.increment("worlds");
        Ok(())
    }

    /// Reaches the limits of a storm and of `Retry-After`, which must hold across senders whose clocks differ.
    fn storm(&mut self, world: &mut World) -> Result<(), String> {
        self.model.promise.stage = Stage::Working;
        (0..5).try_for_each(|_| self.open_alerts(world, 3))?;
        self.settle(world)?;

        self.model.promise.stage = Stage::FailingServices;
        for step in 0..24 {
            receivers(world).behaviors = [Behavior::AcceptsOnly(step / 8, 403); 2];
            self.open_alerts(world, 1)?;
        }
        (0..world.servers.len()).for_each(|at| world.set_wall_clock(at, (at % 3) as i64 * 4_000 - 4_000));
        receivers(world).behaviors = [Behavior::Throttles(15); 2];
        self.open_alerts(world, 1)?;
        self.wait_until(world, Span::from_ms(70_000), |_| false)?;
        world.coverage.increment("storms");
        self.settle(world)
    }

    fn open_alerts(&mut self, world: &mut World, count: usize) -> Result<(), String> {
        self.users.open_alerts(world, count, &mut self.rng);
        self.wait_until(world, Span(0), |_| true)
    }

    fn act(&mut self, world: &mut World, span: Span, has_faults: bool) -> Result<(), String> {
        // A lasting fault of a service needs a quiet seed.
        let (end, faults) = (world.now.after(span), *self.rng.pick(&[1, 1, 5]).expect("a rate"));
        if has_faults {
            receivers(world).inject_fault();
        }
        while world.now < end {
            if self.rng.chance(25) {
                self.users.act(world, &self.model.now, &mut self.rng);
            }
            if self.rng.chance(6) {
                self.links.use_one(world, &mut self.rng);
            }
            if let Some(app) = self.app.as_ref().filter(|_| self.rng.chance(3)) {
                app.add_destination(world, &mut self.rng);
            }
            if has_faults && self.rng.chance(faults) {
                receivers(world).inject_fault();
            }
            self.step(world)?;
        }
        Ok(())
    }

    fn settle(&mut self, world: &mut World) -> Result<(), String> {
        receivers(world).heal();
        let pause = self.services.busy_until.since(world.now);
        self.wait_until(world, Span(SETTLE.0 + pause.0), |it| it.check_settled().is_ok())?;
        self.check_settled()
    }

    fn check_settled(&self) -> Result<(), String> {
        let abandoned = self.model.now.abandoned().next();
        ensure!(abandoned.is_none(), "an alert is still taken by a user who cannot read it: {abandoned:?}");
        self.model.check_snoozes()?;
        self.model.promise.check_settled()?;
        self.services.check_settled(&self.model)
    }

    fn wait_until(&mut self, world: &mut World, longest: Span, is_done: fn(&Workload) -> bool) -> Result<(), String> {
        // The last operations may still be in flight.
        let (earliest, end) = (world.now.after(Span::from_ms(2_000)), world.now.after(longest));
        while world.now < earliest || (world.now < end && !is_done(self)) {
            self.step(world)?;
        }
        Ok(())
    }

    /// Runs the world for a moment, and checks what has happened.
    fn step(&mut self, world: &mut World) -> Result<(), String> {
        let start = world.now;
        ensure!(world.run_for(Span(self.rng.below(1_000_000))), "an invariant was violated");
        self.model.promise.now = start;
        for entry in &world.oracle.entries()[self.model.index.0 as usize..] {
            self.model.apply(entry, &mut world.coverage)?;
        }
        world.log_trace(|| format!("{:?}", self.model.now));
        for sent in std::mem::take(&mut receivers(world).sent) {
            world.log_trace(|| format!("{sent:?}"));
            let delay = match sent.result {
                Err(DeliveryError::Throttled(_, delay)) => delay,
                Err(DeliveryError::Unreachable(_)) => Span::from_ms(25_000),
                Err(DeliveryError::Reply(_)) => {
                    world.coverage.increment("requests rejected");
                    Span::from_ms(310_000)
                }
                _ => Span(0),
            };
            self.services.busy_until = self.services.busy_until.max(sent.at.after(delay));
            if !sent.notification.account.is_empty() || sent.notification.subject == Subject::Withdrawn {
                let checked = self.services.receive(&sent, &mut self.model, &mut world.coverage);
                checked.map_err(|text| format!("{text}, in {sent:?}"))?;
            } else if let Subject::Problems(_) = sent.notification.subject
                && notification_text(&sent.notification).contains("no one who is responsible. Remedy")
            {
                self.model.promise.tell_endpoint(&mut world.coverage);
            }
        }
        for received in world.take_responses() {
            self.users.receive(world, &received);
            self.links.check(&received, &self.model, &mut world.coverage)?;
            if let Some(app) = &mut self.app {
                self.links.known.extend(app.receive(world, &received, &mut self.model)?);
            }
        }
        self.links.known.append(&mut self.services.links);
        self.app.iter_mut().for_each(|app| app.stay_connected(world, &mut self.rng));
        self.model.promise.check_deadlines()
    }
}
