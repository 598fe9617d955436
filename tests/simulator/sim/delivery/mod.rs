//! The delivery mix: users are mentioned, alerted and shut out, while servers, uplinks and receivers fail. Every request
//! that leaves the cluster is compared with a reference model.
//!
//! | module | job |
//! |---|---|
//! | `users` | sends operations, and changes destinations and access |
//! | `receivers` | answers the servers' requests, or fails to |
//! | `health_alerts` | checks the pages about servers that are down |
//! | `model` | the reference model, and the checks |

mod health_alerts;
mod model;
pub mod receivers;
pub mod users;

use std::path::Path;

use syncnet::config::{LocalConfig, Retention};
use syncnet::internals::Subject;
use syncnet::types::{Span, Tick};
use syncnet::util::rng::Rng;

use super::world::{SimEvent, World};
use model::Model;
use receivers::{Behavior, Receivers, Sent};
use users::Users;

const READERS: [&str; 2] = ["bob", "eve"];
const OPEN_ENDPOINT: &str = "pager";
const PUSH_ORIGIN: &str = "https://push.test";
const FAULTS: Span = Span::from_ms(60_000);
/// Covers a request, the longest backoff, and the wait for a summary.
const SETTLE: Span = Span::from_ms(170_000);

/// Returns the part of the configuration that has the delivery settings.
pub fn settings() -> LocalConfig {
    let text = r#"
        cluster.name = "x"
        health.notify = true
        delivery = { web_push = "ops@example.org", push_hosts = ["push.test"], outage_endpoint = "closed" }
        endpoint = [
            { name = "pager", url = "https://pager.test/", secret_file = "s", users = ["Bob", "eve"] },
            { name = "closed", url = "https://pager.test/", secret_file = "s" },
        ]
        server = [{ id = "x", ring_position = 0, host = "localhost", client_port = 1, heartbeat_port = 2, peer_port = 3 }]
    "#;
    syncnet::config::parse(text, Path::new("")).expect("a valid configuration").config.local
}

struct Workload {
    rng: Rng,
    users: Users,
    model: Model,
    /// The server, time and kind of each accepted notice about the quorum. True stands for its loss.
    notices: Vec<(usize, Tick, bool)>,
    /// The accepted summaries of health alerts.
    summaries: Vec<Sent>,
}

/// Runs one seed.
pub fn run(world: &mut World) {
    let result = Workload::set_up(world).and_then(|mut workload| workload.run(world));
    world.check(result);
}

pub fn receivers(world: &mut World) -> &mut Receivers {
    world.receivers.as_mut().expect("the delivery mix")
}

impl Workload {
    fn set_up(world: &mut World) -> Result<Workload, String> {
        (world.responses, world.receivers) = (Some(Vec::new()), Some(Receivers::new(world.plan.seed)));
        (0..world.servers.len()).for_each(|at| world.start(at));
        world.run_for(Span::from_ms(6_000));
        let mut model = Model::default();
        model.is_lossy = world.plan.table_entries.is_some() || world.plan.config.log.retention != Retention::Forever;
        model.has_small_tables = world.plan.table_entries.is_some();
        let users = Users::set_up(world, &mut model)?;
        Ok(Workload {
            rng: Rng::new(world.plan.seed ^ 0xDE11),
            users,
            model,
            notices: Vec::new(),
            summaries: Vec::new(),
        })
    }

    fn run(&mut self, world: &mut World) -> Result<(), String> {
        world.faults_active = true;
        world.schedule_after(Span::from_ms(2_000), SimEvent::Fault);
        let end = world.now.after(FAULTS);
        while world.now < end {
            if self.rng.chance(30) {
                self.users.act(world, &self.model, &mut self.rng);
            }
            if self.rng.chance(2) {
                receivers(world).inject_fault();
            }
            self.step(world, Span::from_ms(100))?;
        }
        world.heal_all();
        if world.plan.seed % 64 == 2 {
            receivers(world).behaviors = [Behavior::Responds(503), Behavior::Refuses];
            self.wait(world, Span::from_ms(3_800_000))?;
            world.coverage.increment("receivers down for an hour");
        }
        receivers(world).heal();
        self.wait(world, SETTLE)?;
        self.model.check_complete(&mut world.coverage)?;
        self.users.ensure_destination(world)?;
        match world.plan.seed % 3 {
            0 => self.check_cut_uplink(world)?,
            1 => self.check_killed_leader(world)?,
            _ => self.check_outage_notices(world)?,
        }
        if world.plan.seed % 4 == 1 {
            self.check_health_alerts(world)?;
        }
        world.coverage.increment("worlds");
        Ok(())
    }

    /// Runs the world for a moment, and checks what has happened.
    fn step(&mut self, world: &mut World, longest: Span) -> Result<(), String> {
        ensure!(world.run_for(Span(self.rng.below(longest.0))), "an invariant was violated");
        for entry in &world.oracle.entries()[self.model.index.0 as usize..] {
            self.model.apply(entry, &mut world.coverage)?;
        }
        for sent in std::mem::take(&mut receivers(world).sent) {
            world.log_trace(|| format!("{sent:?}"));
            match sent.notification.subject {
                ref subject @ (Subject::QuorumLost(_) | Subject::QuorumRestored(..)) => {
                    let is_loss = matches!(subject, Subject::QuorumLost(_));
                    self.notices.extend(sent.is_accepted().then_some((sent.server, sent.at, is_loss)));
                }
                Subject::Problems(_) => self.summaries.extend(sent.is_accepted().then_some(sent)),
                _ => {
                    self.model.check_sent(&sent, &mut world.coverage).map_err(|text| format!("{text}, in {sent:?}"))?
                }
            }
        }
        world.take_responses().iter().for_each(|received| self.users.receive(world, received));
        Ok(())
    }

    fn wait(&mut self, world: &mut World, span: Span) -> Result<(), String> {
        let end = world.now.after(span);
        while world.now < end {
            self.step(world, Span::from_ms(1_000))?;
        }
        Ok(())
    }

    /// Posts an alert, and returns its text once it is committed.
    fn post_alert(&mut self, world: &mut World) -> Result<String, String> {
        let ((alert, text), limit) = (self.users.alert(self.users.public), world.now.after(Span::from_ms(5_000)));
        self.users.submit(world, 0, alert);
        while !self.model.alerts.contains_key(&text) {
            ensure!(world.now < limit, "cannot post an alert");
            self.step(world, Span::from_ms(2))?;
        }
        Ok(text)
    }

    fn expect_delivery(&mut self, world: &mut World, text: &str, within_ms: u64) -> Result<(), String> {
        let limit = world.now.after(Span::from_ms(within_ms));
        while !self.model.has_delivered(text) {
            ensure!(world.now < limit, "{text} was not delivered within {within_ms} ms");
            self.step(world, Span::from_ms(100))?;
        }
        Ok(())
    }

    fn check_cut_uplink(&mut self, world: &mut World) -> Result<(), String> {
        receivers(world).cut_uplinks = world.leaders();
        let text = self.post_alert(world)?;
        world.coverage.increment("alerts despite a cut uplink");
        self.expect_delivery(world, &text, 30_000)
    }

    fn check_killed_leader(&mut self, world: &mut World) -> Result<(), String> {
        // The leader's own attempt does not count.
        receivers(world).cut_uplinks = world.leaders();
        let text = self.post_alert(world)?;
        world.leaders().into_iter().for_each(|leader| world.kill(leader));
        world.coverage.increment("alerts across a failover");
        self.expect_delivery(world, &text, 5_000)
    }

    fn check_outage_notices(&mut self, world: &mut World) -> Result<(), String> {
        let (survivor, start) = (self.rng.below(3) as usize, world.now);
        self.notices.clear();
        (0..3).filter(|at| *at != survivor).for_each(|at| world.kill(at));
        self.wait(world, Span::from_ms(90_000))?;
        (0..3).for_each(|at| world.start(at));
        self.wait(world, Span::from_ms(10_000))?;
        let seconds: Vec<_> =
            self.notices.iter().map(|(at, time, is_loss)| (*at, time.since(start).as_ms() / 1000, *is_loss)).collect();
        let is_expected =
            matches!(seconds[..], [(one, 59..=63, true), (other, 90..=100, false)] if [one, other] == [survivor; 2]);
        ensure!(is_expected, "server {survivor} was alone for 90 seconds, and the notices are {seconds:?}");
        world.coverage.increment("outages reported");
        Ok(())
    }
}
