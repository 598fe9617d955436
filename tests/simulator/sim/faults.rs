//! Fault injection. Faults start and end according to the plan. Then all faults are healed, and the cluster must
//! converge.

use syncnet::config::LeaderMode;
use syncnet::consensus::ReplicaRole;
use syncnet::limits;
use syncnet::types::{Span, Tick};
use syncnet::util::rng::{Rng, mix};

use super::clock::NOMINAL_RATE;
use super::fault_sequences::FIRST_SEQUENCE_NUMBER;
use super::plan::{Fault, format_time, server_id};
use super::world::{SimEvent, World};

/// Salt that separates the fault RNGs from all others.
pub(super) const FAULT_SALT: u64 = 0xFA17_5EED;

/// A record of a fault.
#[derive(Clone, Debug)]
pub struct InjectedFault {
    /// The fault's number within the run, from 0.
    pub number: usize,
    pub when: Tick,
    pub fault: Fault,
    pub at: usize,
    pub span: Span,
}

impl InjectedFault {
    pub fn line(&self) -> String {
        format!(
            "{:>3}: at {} {:?} on {} for {} ms",
            self.number,
            format_time(self.when).trim(),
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
    /// Unblocks traffic in these (from, to) directions.
    Uncut(Vec<(usize, usize)>),
    Multicast,
    Disk(usize),
    Client(usize, usize),
    Clock(usize),
    Jitter,
    Config(usize),
    Space(usize),
    Power(usize),
    HungClient(usize),
}

impl World {
    /// Injects a fault and schedules the next one.
    pub fn next_fault(&mut self) {
        if !self.faults_active {
            return;
        }
        let number = self.injected.iter().filter(|injected| injected.number < FIRST_SEQUENCE_NUMBER).count();
        self.fault_rng = Rng::new(mix(self.plan.seed ^ FAULT_SALT).wrapping_add(number as u64)).child();
        let interval = self.plan.fault_interval;
        let interval = interval.draw(&mut self.fault_rng);
        self.schedule_after(interval, SimEvent::Fault);
        let faults = std::mem::take(&mut self.plan.faults);
        let fault = self.fault_rng.pick(&faults).copied();
        self.plan.faults = faults;
        let Some(fault) = fault else { return };
        let span = self.plan.fault_span;
        let span = span.draw(&mut self.fault_rng);
        let at = self.pick_target();
        self.record_fault(number, fault, at, span);
        if self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        self.inject(number, fault, at, span);
        self.take_backups();
    }

    /// Records a fault.
    pub(super) fn record_fault(&mut self, number: usize, fault: Fault, at: usize, span: Span) {
        let when = self.now;
        self.injected.push(InjectedFault { number, when, fault, at, span });
    }

    fn pick_target(&mut self) -> usize {
        // Bias faults toward the leader.
        if self.fault_rng.chance(40)
            && let Some(&leader) = self.leaders().last()
        {
            return leader;
        }
        let machines = self.in_service();
        *self.fault_rng.pick(&machines).expect("a machine in service")
    }

    pub(super) fn inject(&mut self, number: usize, fault: Fault, at: usize, span: Span) {
        let is_leader = self.servers[at].node().is_some_and(|node| node.cluster().role() == ReplicaRole::Leader);
        self.log_trace(|| {
            format!(
                "fault {number}: {fault:?} on {}{} for {} ms",
                server_id(at),
                if is_leader { " (leader)" } else { "" },
                span.as_ms()
            )
        });
        let clients = self.clients.len().max(1) as u64;
        let client = self.fault_rng.below(clients) as usize;
        match fault {
            Fault::Kill => {
                self.kill(at);
                self.schedule_after(span, SimEvent::Heal(Healing::Start(at)));
            }
            Fault::PowerCut => {
                self.power_cut(at);
                self.schedule_after(span, SimEvent::Heal(Healing::Start(at)));
            }
            Fault::PowerCutAll | Fault::KillAll => {
                self.coverage.increment("whole-cluster crashes");
                for at in self.in_service() {
                    if fault == Fault::PowerCutAll {
                        self.power_cut(at)
                    } else {
                        self.kill(at)
                    }
                    let after = Span(self.fault_rng.between(1, span.0.max(1)));
                    self.schedule_after(after, SimEvent::Heal(Healing::Start(at)));
                }
            }
            Fault::Pause => {
                if is_leader {
                    self.coverage.increment("leaders that hung");
                }
                self.pause(at);
                self.schedule_after(span, SimEvent::Heal(Healing::Resume(at)));
            }
            Fault::Stop => {
                if self.servers[at].is_running() {
                    self.servers[at].stopping = true;
                    self.step(at, syncnet::node::Input::Stop);
                    self.wake_server(at);
                    // Like an init system, kill the process if it has not exited within a grace period.
                    self.schedule_after(Span(span.0 + 5_000_000), SimEvent::Heal(Healing::Start(at)));
                }
            }
            Fault::Split | Fault::Isolate | Fault::OneWay | Fault::Partial => self.partition(fault, at, span),
            Fault::ResetLink => {
                let other = self.other_than(at);
                if other != at {
                    self.reset_link(at, other);
                }
            }
            Fault::MulticastDead => {
                self.coverage.increment("multicast dead");
                self.net.multicast_dead = true;
                self.schedule_after(span, SimEvent::Heal(Healing::Multicast));
            }
            Fault::SlowDisk => {
                self.coverage.increment("slow disks");
                self.servers[at].disk_factor = self.fault_rng.between(5, 50);
                self.schedule_after(span, SimEvent::Heal(Healing::Disk(at)));
            }
            Fault::HungDisk => {
                self.coverage.increment(if is_leader {
                    "leaders' disks that hung"
                } else {
                    "followers' disks that hung"
                });
                self.servers[at].disk_hangs_until = self.now.after(span);
            }
            Fault::FailedSync => self.servers[at].disk.disk.fail_syncs(1),
            Fault::ResetClient => {
                if !self.clients.is_empty() {
                    self.reset_stream(client);
                }
            }
            Fault::CutClient => {
                if !self.clients.is_empty() {
                    self.net.clients_cut.insert((client, at));
                    self.schedule_after(span, SimEvent::Heal(Healing::Client(client, at)));
                }
            }
            Fault::CrashClient => {
                if !self.clients.is_empty() {
                    self.coverage.increment("clients crashed");
                    self.resume_client(client);
                    self.restart_client(client);
                }
            }
            Fault::JumpClock => {
                self.coverage.increment("wall clocks that jumped");
                let skew_ms = self.fault_rng.between(0, 7_200_000) as i64 - 3_600_000;
                self.set_wall_clock(at, skew_ms);
                if self.is_log_time_in_future() {
                    self.reset_time(at);
                }
            }
            _ => self.inject_more(fault, at, client, span),
        }
    }

    fn other_than(&mut self, at: usize) -> usize {
        let (before, after): (Vec<_>, Vec<_>) =
            self.in_service().into_iter().filter(|&other| other != at).partition(|&other| other < at);
        let others = [after, before].concat();
        if others.is_empty() { at } else { *self.fault_rng.pick(&others).expect("another machine") }
    }

    fn partition(&mut self, fault: Fault, at: usize, span: Span) {
        let count = self.servers.len();
        let other = self.other_than(at);
        if other == at {
            return;
        }
        let mut cuts = Vec::new();
        match fault {
            Fault::Split => {
                let side: Vec<bool> = (0..count).map(|_| self.fault_rng.chance(50)).collect();
                for a in 0..count {
                    cuts.extend((0..count).filter(|&b| side[a] != side[b]).map(|b| (a, b)));
                }
                self.coverage.increment("partitions");
            }
            Fault::Isolate => {
                cuts.extend((0..count).filter(|&b| b != at).flat_map(|b| [(at, b), (b, at)]));
                self.coverage.increment("partitions");
            }
            Fault::OneWay => {
                let to: Vec<usize> =
                    if self.fault_rng.chance(50) { vec![other] } else { (0..count).filter(|&b| b != at).collect() };
                let outward = self.fault_rng.chance(50);
                cuts.extend(to.into_iter().map(|b| if outward { (at, b) } else { (b, at) }));
                self.coverage.increment("one-way partitions");
            }
            _ => {
                cuts.extend([(at, other), (other, at)]);
                self.coverage.increment("partial partitions");
            }
        }
        let (links, datagrams) =
            *self.fault_rng.pick(&[(true, true), (true, true), (true, false), (false, true)]).unwrap_or(&(true, true));
        let resets = links && self.fault_rng.chance(30);
        for &(from, to) in &cuts {
            if resets {
                self.reset_link(from, to);
            }
            self.cut(from, to, links, datagrams);
        }
        self.log_trace(|| format!("cut {cuts:?}, links {links}, datagrams {datagrams}, with resets {resets}"));
        self.schedule_after(span, SimEvent::Heal(Healing::Uncut(cuts)));
    }

    pub fn heal(&mut self, healing: &Healing) {
        self.log_trace(|| format!("healed: {healing:?}"));
        match healing {
            Healing::Resume(at) => self.resume(*at),
            Healing::Start(at) => {
                // Kill a process that is still shutting down.
                if self.servers[*at].process.is_some() && self.is_stuck_stopping(*at) {
                    self.kill(*at);
                }
                self.start(*at);
            }
            Healing::Uncut(cuts) => cuts.iter().for_each(|&(from, to)| self.uncut(from, to)),
            Healing::Multicast => self.net.multicast_dead = false,
            Healing::Disk(at) => self.servers[*at].disk_factor = 1,
            Healing::Client(client, at) => self.uncut_client(*client, *at),
            Healing::Clock(at) => self.servers[*at].clock.set_rate(NOMINAL_RATE, self.now),
            Healing::Jitter => self.net.jitter = 1,
            Healing::Config(at) => self.restore_config(*at),
            Healing::Space(at) => self.servers[*at].disk.disk.set_space(None),
            Healing::Power(at) => {
                if self.servers[*at].process.is_none() {
                    self.power_cut(*at);
                }
            }
            Healing::HungClient(at) => self.resume_client(*at),
        }
    }

    fn is_stuck_stopping(&self, at: usize) -> bool {
        self.servers[at].process.is_some() && self.servers[at].stopping
    }

    /// Ends fault injection and heals all faults.
    pub fn heal_all(&mut self) {
        self.faults_active = false;
        self.log_trace(|| "all faults healed".to_string());
        self.abort_fault_sequences();
        self.plan.loss = 0;
        // Speed up slow readers. Otherwise they would need as long to catch up as the run has taken so far.
        self.plan.workload.window = self.plan.workload.window.max(1 << 17);
        self.net.multicast_dead = false;
        self.net.end_delays();
        for from in 0..self.servers.len() {
            for to in (0..self.servers.len()).filter(|&to| to != from) {
                self.uncut(from, to);
            }
        }
        for (client, server) in self.net.clients_cut.clone() {
            self.uncut_client(client, server);
        }
        for at in 0..self.servers.len() {
            self.servers[at].disk_factor = 1;
            self.servers[at].disk_hangs_until = self.now;
            self.servers[at].clock.set_rate(NOMINAL_RATE, self.now);
            self.servers[at].disk.disk.set_space(None);
            self.servers[at].disk.disk.kill();
            self.resume(at);
            if self.is_stuck_stopping(at) {
                self.kill(at);
            }
            self.restore_config(at);
            self.start(at);
        }
        for client in self.hung.clone() {
            self.resume_client(client);
        }
    }

    /// Returns why the system has not converged yet, or `None` if it has.
    pub fn convergence_blocker(&self) -> Option<String> {
        if self.now < self.net.delayed_until {
            return Some("a link is still held up by delayed data".to_string());
        }
        let leaders = self.leaders();
        let &[leader] = leaders.as_slice() else {
            return Some(format!("{} leaders", leaders.len()));
        };
        let is_chosen = self.last_transfer_at.is_some_and(|at| self.now.since(at) < limits::MANUAL_LEADER_HOLD);
        // An administrator may have changed the setting.
        let mode = self.servers[leader].process.as_ref().map(|process| process.config.leader);
        if mode == Some(LeaderMode::Preferred) && !is_chosen && !self.defers_leader() {
            let highest = self.oracle.members.current()?.voters().max_by_key(|member| member.ring)?.id;
            if server_id(leader) != highest {
                return Some(format!("{} is the leader, expected {highest}", server_id(leader)));
            }
        }
        if let Some(text) = self.membership_blocker().or_else(|| self.home_blocker()) {
            return Some(text);
        }
        for server in self.servers.iter().filter(|server| server.is_in_service()) {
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
        if !self.all_accounts_active() {
            return Some("a user has no account or is suspended".to_string());
        }
        if !self.http_clients_are_idle() {
            return Some("an HTTP client is waiting for a response".to_string());
        }
        for client in &self.clients {
            if !client.is_idle() {
                return Some(format!("client {} is waiting: {}", client.at, client.describe_pending()));
            }
            for (room, next) in client.follows() {
                let last = self.oracle.last_position(room);
                if next.is_some_and(|next| next != last.next()) {
                    return Some(format!("client {} has read room {room} up to {next:?} of {last}", client.at));
                }
            }
        }
        None
    }

    fn defers_leader(&self) -> bool {
        self.servers.iter().filter_map(|server| server.node()).any(syncnet::internals::defers_leader)
    }

    /// Waits until a preferred leader that has failed repeatedly has served its documented delay. Returns whether there was one.
    pub fn await_deferred_leader(&mut self) -> Result<bool, String> {
        let (was_deferred, deadline) = (self.defers_leader(), self.now.after(Span::from_ms(65_000)));
        while self.defers_leader() && self.run_for(Span::from_ms(200)) {
            ensure!(self.now < deadline, "leadership does not return to the preferred server");
        }
        if was_deferred {
            self.coverage.increment("deferred leaders awaited");
            self.run_for(self.net.routes.longest_round_trip().times(4));
        }
        Ok(was_deferred)
    }

    /// Runs until the system converges, for at most `timeout`, and again once a deferred leader has taken over. Returns the time
    /// of the first convergence, or the reason it did not converge.
    pub fn await_convergence(&mut self, timeout: Span) -> Result<Span, String> {
        let took = self.converge(timeout)?;
        if self.await_deferred_leader()? {
            self.converge(timeout)?;
        }
        Ok(took)
    }

    fn converge(&mut self, timeout: Span) -> Result<Span, String> {
        let started = self.now;
        let step = Span::from_ms(20);
        while self.now.since(started) < timeout {
            if !self.run_for(step) {
                return Err(String::new());
            }
            if self.convergence_blocker().is_none() {
                return Ok(self.now.since(started));
            }
        }
        Err(self.convergence_blocker().unwrap_or_default())
    }
}
