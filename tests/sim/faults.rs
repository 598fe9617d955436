//! Fault injection. Faults start and end according to the plan. Then all faults are healed, and the cluster must
//! converge.

use syncnet::cluster::ReplicaRole;
use syncnet::config::LeaderMode;
use syncnet::limits;
use syncnet::rng::{Rng, mix};
use syncnet::types::{Span, Tick};

use super::clock::RIGHT;
use super::plan::{Fault, server_id, shown};
use super::recipes::RECIPES_FROM;
use super::world::{Happening, World};

/// Salt that separates the fault RNGs from all others.
pub(super) const FAULT_DRAWS: u64 = 0xFA17_5EED;

/// A record of a fault.
#[derive(Clone, Debug)]
pub struct Struck {
    /// The fault's number within the run, from 0.
    pub number: usize,
    pub when: Tick,
    pub fault: Fault,
    pub at: usize,
    pub span: Span,
}

impl Struck {
    pub fn line(&self) -> String {
        format!(
            "{:>3}: at {} {:?} on {} for {} ms",
            self.number,
            shown(self.when).trim(),
            self.fault,
            server_id(self.at),
            self.span.as_ms()
        )
    }
}

/// The action that ends a fault.
#[derive(Clone, Debug)]
pub enum Healing {
    Resume(usize),
    Start(usize),
    /// Restores these (from, to) directions.
    Uncut(Vec<(usize, usize)>),
    Multicast,
    Disk(usize),
    Client(usize, usize),
    Clock(usize),
    Jitter,
    Config(usize),
    Space(usize),
    Power(usize),
    Person(usize),
}

impl World {
    /// Injects a fault and schedules the next one.
    pub fn next_fault(&mut self) {
        if !self.storm {
            return;
        }
        let number = self.struck.iter().filter(|struck| struck.number < RECIPES_FROM).count();
        if self.plan.faults_apart {
            self.fault_rng = Rng::new(mix(self.plan.seed ^ FAULT_DRAWS).wrapping_add(number as u64)).child();
        }
        let pace = self.plan.fault_pace;
        let pace = pace.draw(self.fault_rng());
        self.later(pace, Happening::Fault);
        let faults = std::mem::take(&mut self.plan.faults);
        let fault = self.fault_rng().pick(&faults).copied();
        self.plan.faults = faults;
        let Some(fault) = fault else { return };
        let span = self.plan.fault_span;
        let span = span.draw(self.fault_rng());
        let at = self.some_server();
        self.note_struck(number, fault, at, span);
        if self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        self.strike(number, fault, at, span);
        self.take_backups();
    }

    /// Records a fault.
    pub(super) fn note_struck(&mut self, number: usize, fault: Fault, at: usize, span: Span) {
        let when = self.now;
        self.struck.push(Struck { number, when, fault, at, span });
    }

    /// Returns the RNG for faults.
    pub(super) fn fault_rng(&mut self) -> &mut Rng {
        if self.plan.faults_apart { &mut self.fault_rng } else { &mut self.rng }
    }

    fn some_server(&mut self) -> usize {
        // Bias faults toward the leader.
        if self.fault_rng().chance(40)
            && let Some(&leader) = self.leaders().last()
        {
            return leader;
        }
        let count = self.servers.len() as u64;
        self.fault_rng().below(count) as usize
    }

    fn strike(&mut self, number: usize, fault: Fault, at: usize, span: Span) {
        let leads = self.servers[at].node().is_some_and(|node| node.cluster().role() == ReplicaRole::Leader);
        self.say(|| {
            format!(
                "fault {number}: {fault:?} on {}{} for {} ms",
                server_id(at),
                if leads { " (leader)" } else { "" },
                span.as_ms()
            )
        });
        let people = self.people.len().max(1) as u64;
        let person = self.fault_rng().below(people) as usize;
        match fault {
            Fault::Kill => {
                self.kill(at);
                self.later(span, Happening::Heal(Healing::Start(at)));
            }
            Fault::PowerCut => {
                self.power_cut(at);
                self.later(span, Happening::Heal(Healing::Start(at)));
            }
            Fault::PowerCutAll | Fault::KillAll => {
                self.counts.one("ends of all servers at once");
                for at in 0..self.servers.len() {
                    if fault == Fault::PowerCutAll {
                        self.power_cut(at)
                    } else {
                        self.kill(at)
                    }
                    let after = Span(self.fault_rng().between(1, span.0.max(1)));
                    self.later(after, Happening::Heal(Healing::Start(at)));
                }
            }
            Fault::Pause => {
                if leads {
                    self.counts.one("leaders that hung");
                }
                self.pause(at);
                self.later(span, Happening::Heal(Healing::Resume(at)));
            }
            Fault::Stop => {
                if self.servers[at].is_running() {
                    self.servers[at].stopping = true;
                    self.step(at, syncnet::node::Input::Stop);
                    self.wake_server(at);
                    // Like an init system, kill the process if it has not exited by then.
                    self.later(Span(span.0 + 5_000_000), Happening::Heal(Healing::Start(at)));
                }
            }
            Fault::Split | Fault::Isolate | Fault::OneWay | Fault::Partial => self.part(fault, at, span),
            Fault::ResetLink => {
                let other = self.other_than(at);
                if other != at {
                    self.reset_link(at, other);
                }
            }
            Fault::MulticastDead => {
                self.counts.one("multicast dead");
                self.net.multicast_dead = true;
                self.later(span, Happening::Heal(Healing::Multicast));
            }
            Fault::SlowDisk => {
                self.counts.one("slow disks");
                self.servers[at].disk_factor = self.fault_rng().between(5, 50);
                self.later(span, Happening::Heal(Healing::Disk(at)));
            }
            Fault::HungDisk => {
                self.counts.one(if leads { "leaders' disks that hung" } else { "followers' disks that hung" });
                self.servers[at].disk_hangs_until = self.now.after(span);
            }
            Fault::FailedSync => self.servers[at].disk.disk.fail_syncs(1),
            Fault::ResetClient => {
                if !self.people.is_empty() {
                    self.reset_stream(person);
                }
            }
            Fault::CutClient => {
                if !self.people.is_empty() {
                    self.net.clients_cut.insert((person, at));
                    self.later(span, Happening::Heal(Healing::Client(person, at)));
                }
            }
            Fault::CrashClient => {
                if !self.people.is_empty() {
                    self.counts.one("clients crashed");
                    self.resume_person(person);
                    self.restart_person(person);
                }
            }
            Fault::JumpClock => {
                self.counts.one("wall clocks that jumped");
                self.servers[at].clock.wall_skew_ms = self.fault_rng().between(0, 7_200_000) as i64 - 3_600_000;
            }
            _ => self.strike_more(fault, at, person, span),
        }
    }

    fn other_than(&mut self, at: usize) -> usize {
        let count = self.servers.len();
        if count == 1 {
            return at;
        }
        (at + self.fault_rng().between(1, count as u64 - 1) as usize) % count
    }

    fn part(&mut self, fault: Fault, at: usize, span: Span) {
        let count = self.servers.len();
        if count == 1 {
            return;
        }
        let other = self.other_than(at);
        let mut cuts = Vec::new();
        match fault {
            Fault::Split => {
                let side: Vec<bool> = (0..count).map(|_| self.fault_rng().chance(50)).collect();
                for a in 0..count {
                    cuts.extend((0..count).filter(|&b| side[a] != side[b]).map(|b| (a, b)));
                }
                self.counts.one("partitions");
            }
            Fault::Isolate => {
                cuts.extend((0..count).filter(|&b| b != at).flat_map(|b| [(at, b), (b, at)]));
                self.counts.one("partitions");
            }
            Fault::OneWay => {
                let to: Vec<usize> =
                    if self.fault_rng().chance(50) { vec![other] } else { (0..count).filter(|&b| b != at).collect() };
                let outward = self.fault_rng().chance(50);
                cuts.extend(to.into_iter().map(|b| if outward { (at, b) } else { (b, at) }));
                self.counts.one("one-way partitions");
            }
            _ => {
                cuts.extend([(at, other), (other, at)]);
                self.counts.one("partial partitions");
            }
        }
        let (links, datagrams) = *self
            .fault_rng()
            .pick(&[(true, true), (true, true), (true, false), (false, true)])
            .unwrap_or(&(true, true));
        let resets = links && self.fault_rng().chance(30);
        for &(from, to) in &cuts {
            if resets {
                self.reset_link(from, to);
            }
            self.cut(from, to, links, datagrams);
        }
        self.say(|| format!("cut {cuts:?}, links {links}, datagrams {datagrams}, with resets {resets}"));
        self.later(span, Happening::Heal(Healing::Uncut(cuts)));
    }

    pub fn heal(&mut self, healing: &Healing) {
        self.say(|| format!("healed: {healing:?}"));
        match healing {
            Healing::Resume(at) => self.resume(*at),
            Healing::Start(at) => {
                // Kill a process that is still shutting down.
                if self.servers[*at].process.is_some() && self.stuck(*at) {
                    self.kill(*at);
                }
                self.start(*at);
            }
            Healing::Uncut(cuts) => cuts.iter().for_each(|&(from, to)| self.uncut(from, to)),
            Healing::Multicast => self.net.multicast_dead = false,
            Healing::Disk(at) => self.servers[*at].disk_factor = 1,
            Healing::Client(person, at) => self.uncut_client(*person, *at),
            Healing::Clock(at) => self.servers[*at].clock.run_at(RIGHT, self.now),
            Healing::Jitter => self.net.jitter = 1,
            Healing::Config(at) => self.common_config(*at),
            Healing::Space(at) => self.servers[*at].disk.disk.set_space(None),
            Healing::Power(at) => {
                if self.servers[*at].process.is_none() {
                    self.power_cut(*at);
                }
            }
            Healing::Person(at) => self.resume_person(*at),
        }
    }

    fn stuck(&self, at: usize) -> bool {
        self.servers[at].process.is_some() && self.servers[at].stopping
    }

    /// Ends fault injection and heals all faults.
    pub fn heal_all(&mut self) {
        self.storm = false;
        self.say(|| "all faults healed".to_string());
        self.end_recipes();
        self.plan.loss = 0;
        // Speed up slow readers, or catching up would take as long as the run so far.
        self.plan.people.window = self.plan.people.window.max(1 << 17);
        self.net.multicast_dead = false;
        self.net.jitter = 1;
        for from in 0..self.servers.len() {
            for to in (0..self.servers.len()).filter(|&to| to != from) {
                self.uncut(from, to);
            }
        }
        for (person, server) in self.net.clients_cut.clone() {
            self.uncut_client(person, server);
        }
        for at in 0..self.servers.len() {
            self.servers[at].disk_factor = 1;
            self.servers[at].disk_hangs_until = self.now;
            self.servers[at].clock.run_at(RIGHT, self.now);
            self.servers[at].disk.disk.set_space(None);
            self.servers[at].disk.disk.kill();
            self.resume(at);
            if self.stuck(at) {
                self.kill(at);
            }
            self.common_config(at);
            self.start(at);
        }
        for person in self.hung.clone() {
            self.resume_person(person);
        }
    }

    /// Returns why the system has not converged yet, or `None` if it has.
    pub fn unsettled(&self) -> Option<String> {
        let leaders = self.leaders();
        let &[leader] = leaders.as_slice() else {
            return Some(format!("{} leaders", leaders.len()));
        };
        let is_chosen = self.steered_at.is_some_and(|at| self.now.since(at) < limits::CHOSEN_FOR);
        if self.plan.config.leader == LeaderMode::Preferred && !is_chosen {
            let highest = self.plan.config.servers.iter().max_by_key(|server| server.ring)?.id;
            if server_id(leader) != highest {
                return Some(format!("{} is the leader, expected {highest}", server_id(leader)));
            }
        }
        for server in &self.servers {
            let Some(node) = server.node() else {
                return Some(format!("{} is not running", server.id));
            };
            if node.cluster().leader() != Some(server_id(leader)) {
                return Some(format!("{} believes the leader is {:?}", server.id, node.cluster().leader()));
            }
            if node.cluster().is_repairing() {
                return Some(format!("{} is being repaired", server.id));
            }
            if node.state().applied() != self.oracle.model().applied() || node.state() != self.oracle.model() {
                let applied = node.state().applied();
                return Some(format!(
                    "{} has applied {applied}, but the log ends at {}",
                    server.id,
                    self.oracle.entries().len()
                ));
            }
        }
        if !self.everybody_is_let_in() {
            return Some("a user has no account or is suspended".to_string());
        }
        if !self.callers_are_served() {
            return Some("an HTTP client is waiting for a response".to_string());
        }
        for person in &self.people {
            if !person.is_served() {
                return Some(format!("client {} is waiting: {}", person.at, person.waits_for()));
            }
            for (room, next) in person.follows() {
                let last = self.oracle.last_position(room);
                if next.is_some_and(|next| next != last.next()) {
                    return Some(format!("client {} has read room {room} up to {next:?} of {last}", person.at));
                }
            }
        }
        None
    }

    /// Runs until the system converges, for at most `most`. Returns the time taken, or the reason it did not converge.
    pub fn settle(&mut self, most: Span) -> Result<Span, String> {
        let began = self.now;
        let step = Span::from_ms(20);
        while self.now.since(began) < most {
            if !self.run_for(step) {
                return Err(String::new());
            }
            if self.unsettled().is_none() {
                return Ok(self.now.since(began));
            }
        }
        Err(self.unsettled().unwrap_or_default())
    }

    /// Returns the time `span` from now.
    pub fn horizon(&self, span: Span) -> Tick {
        self.now.after(span)
    }
}
