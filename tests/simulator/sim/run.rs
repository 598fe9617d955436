//! Runs one seed from start to finish, or many seeds in parallel.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use syncnet::storage::log::recovery::OpenError;
use syncnet::types::{LogIndex, Span};
use syncnet::util::rng::Rng;

use super::coverage::Coverage;
use super::faults::InjectedFault;
use super::homes::HomeEvent;
use super::mixes::{Mix, STANDARD_OPERATIONS_MIN, STANDARD_SPAN};
use super::plan::{Fault, server_id};
use super::routes::Routes;
use super::sabotage::Sabotage;
use super::server::{SCRUB_PERIOD, open_log, read_entries};
use super::tolerances::take_uses;
use super::totals::Totals;
use super::world::{SimEvent, World};

/// The time within which the cluster is designed to converge after the last fault, with default timeouts. It is scaled
/// up if the configured timeouts are longer.
const CONVERGENCE_TIMEOUT: Span = Span::from_ms(10_000);
/// Extra time for the clients' own timeouts.
const CLIENT_GRACE: Span = Span::from_ms(5_000);
/// Replaces `CLIENT_GRACE` if the membership changes. Operators finish their changes, and a client may time out at
/// every machine that was switched off.
const MEMBERSHIP_GRACE: Span = Span::from_ms(20_000);
/// Added if there are files. A membership change waits for copies, which may wait for their longest retry delay.
const FILE_GRACE: Span = Span::from_ms(40_000);

/// How many times to poll for presence to converge.
const PRESENCE_TRIES: usize = 100;
/// How long an idle server may take to create a checkpoint, possibly of its whole log.
const CHECKPOINT_TIMEOUT: Span = Span::from_ms(120_000);
/// How often to poll for the final checkpoint. This is also the time allowed for repairing any corruption that the
/// checkpoint uncovers.
const CHECKPOINT_POLL_INTERVAL: Span = Span::from_ms(3_000);

/// A seed that violated an invariant.
#[derive(Clone, Debug)]
pub struct Failure {
    pub case: Case,
    pub text: String,
    /// The faults of the run.
    pub injected: Vec<InjectedFault>,
}

/// The parameters of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    pub mix: Mix,
    pub seed: u64,
    pub sabotage: Option<Sabotage>,
    /// If set, only the faults with these numbers are injected.
    pub only: Option<BTreeSet<usize>>,
    pub trace: bool,
}

/// The result of a run.
#[derive(Debug)]
pub struct Outcome {
    pub coverage: Coverage,
    pub failure: Option<Failure>,
}

impl Case {
    pub fn new(mix: Mix, seed: u64) -> Case {
        Case { mix, seed, sabotage: None, only: None, trace: false }
    }

    pub fn sabotaged(self, sabotage: Sabotage) -> Case {
        Case { sabotage: Some(sabotage), ..self }
    }

    pub fn run(&self) -> Outcome {
        let mut world = World::new(self.mix.draw(self.seed));
        world.trace = self.trace;
        world.sabotage = self.sabotage;
        world.only = self.only.clone();
        world.log_trace(|| world.plan.summary());
        let started = world.now;
        let run = match self.mix {
            Mix::Authorization | Mix::FileAccess | Mix::Integrations | Mix::Ownership | Mix::Identity => {
                super::authorization::run
            }
            Mix::Alerts => super::alerts::run,
            Mix::Delivery => super::delivery::run,
            Mix::Paging => super::paging::run,
            Mix::Aging => super::aging::run,
            Mix::Health => super::health::run,
            Mix::Links if world.plan.faults.is_empty() => super::health::links::run,
            Mix::Links => simulate_on_slow_links,
            Mix::Standard | Mix::Swarm | Mix::Library | Mix::Membership | Mix::Files | Mix::Homes | Mix::Erasure => {
                simulate
            }
        };
        let ended = catch_unwind(AssertUnwindSafe(|| run(&mut world)));
        let virtual_ms = world.now.since(started).as_ms();
        world.coverage.add("virtual milliseconds", virtual_ms);
        syncnet::internals::take_marks().into_iter().for_each(|(name, hits)| world.coverage.add(name, hits));
        take_uses().into_iter().for_each(|tolerance| world.coverage.increment(tolerance.counter()));
        let text = match ended {
            Ok(()) => world.failure.take(),
            Err(panic) => {
                let text = panic.downcast_ref::<String>().cloned();
                let text = text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
                Some(format!("with a panic: {}", text.unwrap_or_default()))
            }
        };
        let failure =
            text.map(|text| Failure { case: self.clone(), text, injected: std::mem::take(&mut world.injected) });
        Outcome { coverage: world.coverage, failure }
    }

    /// Returns the shell command that replays this case.
    pub fn command(&self) -> String {
        let numbers = |only: &BTreeSet<usize>| only.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        let only = self.only.as_ref().map(|only| format!(" SYNCNET_FAULTS={}", numbers(only)));
        let sabotage = self.sabotage.map(|sabotage| format!(" SYNCNET_SABOTAGE={sabotage:?}"));
        format!(
            "SYNCNET_MIX={} SYNCNET_SEED={}{}{} SYNCNET_TRACE=1 cargo test --test simulator replay -- --exact --ignored --nocapture",
            self.mix.name(),
            self.seed,
            sabotage.unwrap_or_default(),
            only.unwrap_or_default()
        )
    }
}

impl Failure {
    /// Describes the failure and gives its replay command.
    pub fn line(&self) -> String {
        let mut text = self.text.clone();
        text.truncate(text.char_indices().nth(1_500).map_or(text.len(), |(end, _)| end));
        let (mix, seed) = (self.case.mix.name(), self.case.seed);
        format!("{mix} seed {seed} failed {text}\n    replay: {}", self.case.command())
    }
}

fn simulate_on_slow_links(world: &mut World) {
    let longest_ms = world.rng.between(40, 900);
    world.net.routes = Routes::draw(&mut world.rng, world.servers.len(), longest_ms);
    simulate(world);
}

fn simulate(world: &mut World) {
    for server in world.in_service() {
        let after = Span(world.rng.between(0, 300_000));
        world.schedule_after(after, SimEvent::Start { server });
    }
    if world.sabotage == Some(Sabotage::ForgedAppends) {
        // Use faults that expose this sabotage: data that never reached a disk is lost only in a power cut.
        world.plan.faults = vec![Fault::PowerCut, Fault::PowerCutAll, Fault::HungDisk];
    }
    world.start_clients();
    world.start_operator();
    world.start_member_operators();
    world.schedule_leadership_transfers();
    if world.plan.moves_rooms {
        world.schedule_after(Span::from_ms(500), SimEvent::Home(HomeEvent::Action));
    }
    let callers = Rng::new(world.plan.seed ^ 0xCA11).below(4);
    world.start_http_clients(callers as usize);
    world.faults_active = true;
    if world.sabotage == Some(Sabotage::LyingDisks) {
        // Start skipping syncs only after a second, because a log without its first record is too easy to detect.
        world.run_for(Span::from_ms(1_000));
        world.servers.iter().for_each(|server| server.disk.skip_syncs());
    }
    // Some seeds let the cluster form before the first fault.
    let warmup = if world.rng.chance(70) { Span::from_ms(2_000) } else { Span(0) };
    world.schedule_after(warmup, SimEvent::Fault);
    world.schedule_fault_sequences();
    world.schedule_triggers();
    let fault_period = world.plan.fault_period;
    if !world.run_for(Span(warmup.0 + fault_period.0)) {
        return;
    }
    if let Some(age) = world.plan.late_retention {
        world.restart_with_retention(age);
        if !world.run_for(fault_period) {
            return;
        }
    }
    // Extend the run if faults blocked the clients for too long.
    let late = world.now.after(STANDARD_SPAN);
    while world.plan.standard && world.now < late && world.coverage.get("client operations") < STANDARD_OPERATIONS_MIN {
        if !world.run_for(Span::from_ms(1_000)) {
            return;
        }
    }
    world.heal_all();
    let slower = world.plan.config.timing.election_timeout.0 / 500_000;
    let grace = if world.plan.changes_members() { MEMBERSHIP_GRACE } else { CLIENT_GRACE };
    let grace = if world.plan.has_files { Span(grace.0 + FILE_GRACE.0) } else { grace };
    let timeout = Span(CONVERGENCE_TIMEOUT.0 * slower.max(1) + grace.0);
    match world.await_convergence(timeout) {
        Ok(took) => {
            world.coverage.record_max("longest recovery in ms", took.as_ms());
            world.coverage.add("total recovery time in ms", took.as_ms());
        }
        Err(text) => {
            return world.fail(format!("not converged {} ms after the last fault: {text}", timeout.as_ms()));
        }
    }
    if world.servers.iter().any(|server| server.corrupted) {
        // The scrub finds any corruption that reads did not hit, by the end of its next full pass at the latest. A pass
        // takes slightly longer than its nominal period.
        world.run_for(Span(3 * SCRUB_PERIOD.0));
        if let Err(text) = world.await_convergence(timeout) {
            return world.fail(format!("corruption was not repaired: {text}"));
        }
    }
    // Wait a few heartbeat intervals, so that every server has heard from all of its peers.
    world.run_for(Span(world.plan.config.timing.heartbeat_interval.0 * 4));
    let result = world.check_cluster_history();
    world.check(result);
    // Clients keep switching servers, so retry.
    for _ in 0..PRESENCE_TRIES {
        if world.check_presence().is_ok() || !world.run_for(Span::from_ms(37)) {
            break;
        }
    }
    let result = world.check_presence();
    world.check(result);
    for at in world.in_service() {
        let result = compare_logs(world, at, world.servers[at].corrupted);
        world.check(result);
    }
    let result = check_checkpoints_succeed(world);
    world.check(result);
    if world.plan.has_files {
        let result = world.settle_files();
        world.check(result);
    }
    if world.plan.moves_rooms {
        let result = world.check_room_lists();
        world.check(result);
    }
    let operations = world.coverage.get("client operations");
    if world.only.is_none() && world.plan.standard && operations < STANDARD_OPERATIONS_MIN {
        world.fail(format!("the workload ran only {operations} operations"));
    }
    world.coverage.increment("worlds");
    world.coverage.add("reads by two majorities", world.quorums.joint_reads);
    if world.plan.servers() == 7 {
        world.coverage.increment("worlds of seven servers");
    }
    world.coverage.add("entries committed", world.oracle.entries().len() as u64);
    world.coverage.add("messages acknowledged", world.oracle.acks);
}

/// Checks that every server can still create a checkpoint, because a server that cannot would never trim its log again.
/// If the first attempt finds corruption, the corruption must be repaired before the second attempt.
fn check_checkpoints_succeed(world: &mut World) -> Result<(), String> {
    for last in [false, true] {
        for at in 0..world.servers.len() {
            world.request_checkpoint(at);
        }
        for _ in 0..CHECKPOINT_TIMEOUT.0 / CHECKPOINT_POLL_INTERVAL.0 {
            if !world.run_for(CHECKPOINT_POLL_INTERVAL) {
                return Ok(());
            }
            if world.servers.iter().all(|server| !matches!(server.pending_checkpoint, Some((_, None)))) {
                break;
            }
        }
        let unmade = |at: usize| Some((at, world.servers[at].pending_checkpoint.clone()?.1));
        match (0..world.servers.len()).find_map(unmade) {
            None => return Ok(()),
            Some((_, Some(_))) if !last => world.coverage.increment("corruption found by a final checkpoint"),
            Some((at, why)) => {
                let why = why.unwrap_or_else(|| "timed out".to_owned());
                return Err(format!("{} can no longer create a checkpoint: {why}", server_id(at)));
            }
        }
    }
    Ok(())
}

/// Checks that a server's disk holds the whole committed log. If `is_corrupt` is set, entries may be missing as long as
/// the server would fetch them from a peer after a restart.
pub fn compare_logs(world: &mut World, at: usize, is_corrupt: bool) -> Result<(), String> {
    let disk = super::disk::ServerDisk { disk: world.servers[at].disk.disk.copy(), ..Default::default() };
    let opened = match open_log(world, at, disk) {
        // A restart would quarantine this directory. Until then, the server has everything it needs.
        Err(OpenError::Untrusted { .. }) if is_corrupt => return Ok(()),
        opened => opened.map_err(|error| format!("cannot open the log of {} after the run: {error}", server_id(at)))?,
    };
    // Use the applied index, which covers only durable entries. A follower may learn of a commit before it has finished
    // writing the entry.
    let commit = world.servers[at].node().map_or(LogIndex(0), |node| node.state().applied());
    // Entries that retention has trimmed are not repaired, even if their segment still exists.
    let trimmed = world.servers[at].node().map_or(LogIndex(0), |node| node.cluster().base().index);
    let base = opened.recovered.base.index.max(trimmed);
    let mut next = LogIndex(1);
    let mut reader = opened.reader;
    while next <= commit {
        let entries = read_entries(&mut reader, next, commit)?;
        if entries.is_empty() && next <= base {
            next = next.next();
            continue;
        }
        if entries.is_empty() && is_corrupt && opened.recovered.holes.iter().any(|hole| hole.index == next) {
            // The server would fetch this entry from a peer after a restart.
            next = next.next();
            continue;
        }
        if entries.is_empty() {
            return Err(format!("{} lacks entry {next}, but {commit} is committed", server_id(at)));
        }
        for entry in entries {
            let mut coverage = Coverage::default();
            world.oracle.committed(at, &entry, &mut coverage)?;
            next = entry.index.next();
        }
    }
    Ok(())
}

/// The combined result of many cases.
#[derive(Debug, Default)]
pub struct Summary {
    pub totals: Totals,
    pub failures: Vec<Failure>,
    /// The CPU time of all threads, which does not depend on other load on the machine.
    pub cpu_seconds: f64,
}

/// Runs cases in parallel until all are done or `failures_max` have failed.
pub fn run_many(cases: &[Case], threads: usize, failures_max: usize) -> Summary {
    let next = AtomicU64::new(0);
    let summary = Mutex::new(Summary::default());
    let work = || {
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed) as usize;
            let Some(case) = cases.get(at) else { return };
            let Outcome { coverage, failure } = case.run();
            let mut summary = summary.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
            summary.totals.add(&coverage);
            if let Some(failure) = failure {
                println!("{}", failure.line());
                summary.failures.push(failure);
            }
            if summary.failures.len() >= failures_max {
                return;
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..threads.max(1) {
            scope.spawn(|| {
                work();
                let mut summary = summary.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
                summary.cpu_seconds += cpu_seconds();
            });
        }
    });
    summary.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner)
}

/// Returns this thread's CPU time in seconds.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/thread-self/stat").unwrap_or_default();
    // Fields 14 and 15 (utime and stime) follow the thread name. Linux reports them in hundredths of a second.
    let fields = stat.rsplit_once(')').map_or("", |(_, fields)| fields).split_whitespace();
    let ticks: u64 = fields.skip(11).take(2).filter_map(|field| field.parse::<u64>().ok()).sum();
    ticks as f64 / 100.0
}
