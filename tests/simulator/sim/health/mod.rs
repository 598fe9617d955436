//! The health mix checks the verdict of `syncnetctl check` against what real writes do.
//!
//! Each round injects lasting faults into a busy or an idle cluster, and waits for the detection time. It then takes the
//! report, writes through every member, fails as many servers as the report tolerates, writes again, and heals.
//!
//! - `faults`: the lasting faults.
//! - `links`: the links mix, which uses the same checks.
//! - `report`: the real report, computed from the servers' status responses.
//! - `writes`: the test writes.

mod faults;
pub mod links;
mod report;
mod writes;

use syncnet::types::Span;
use syncnet::util::rng::Rng;

use super::plan::server_id;
use super::world::World;
use faults::LastingFaults;
use report::Report;
use writes::{post_in_background, write_through};

const ROUNDS: usize = 2;
/// The documented time within which a stall is reported.
const DETECTION_TIME: Span = Span::from_ms(10_000);
/// How long a healed cluster may take to be OK.
const RECOVERY_TIME: Span = Span::from_ms(30_000);
/// How far a message's time may be from the true time.
const TIME_ERROR_MAX_MS: u64 = 60_000;

/// Runs one seed.
pub fn run(world: &mut World) {
    let result = run_rounds(world, &mut Rng::new(world.plan.seed ^ 0x4EA1_7400));
    world.check(result);
    world.coverage.increment("worlds");
}

fn run_rounds(world: &mut World, rng: &mut Rng) -> Result<(), String> {
    world.responses = Some(Vec::new());
    world.in_service().into_iter().for_each(|at| world.start(at));
    await_recovery(world)?;
    for _ in 0..ROUNDS {
        let faults = LastingFaults::inject(world, rng)?;
        let is_busy = rng.chance(50);
        world.coverage.increment(if is_busy { "busy rounds" } else { "idle rounds" });
        for _ in 0..20 {
            if is_busy {
                post_in_background(world, rng, 20);
            }
            world.run_for(Span(DETECTION_TIME.0 / 20));
            if faults.is_empty() {
                let report = Report::take(world);
                ensure!(report.is_ok(), "a false warning: {report}");
            }
        }
        let report = check_report(world, &faults)?;
        check_tolerance(world, &report, rng)?;
        faults.heal(world);
        await_recovery(world)?;
    }
    Ok(())
}

fn members(world: &World) -> Vec<usize> {
    world.in_service().into_iter().filter(|&at| world.is_member(at)).collect()
}

/// Compares the report with the result of a write through each member. Returns the report.
fn check_report(world: &mut World, faults: &LastingFaults) -> Result<Report, String> {
    let (report, members, full) = (Report::take(world), members(world), faults::full_disks(world));
    let written = write_through(world, &members);
    if !report.is_ok() && faults::full_disks(world) != full {
        // These writes used up the last segment of a disk, which is a new fault.
        return Ok(Report::take(world));
    }
    for at in members {
        let id = server_id(at);
        ensure!(written.contains_key(&at) || !report.is_ok(), "OK, but a write through {id} fails");
        ensure!(
            written.contains_key(&at) || !report.is_ready(at),
            "{id} is ready, but a write through it fails: {report}"
        );
    }
    ensure!(!written.is_empty() || report.is_critical(), "nothing commits, but the report is {report}");
    ensure!(written.is_empty() || !report.has_no_quorum(), "writes commit, but the report is {report}");
    if report.is_ok() || faults.leaves_a_majority_of_clocks(world) {
        let error_ms = written.values().copied().max().unwrap_or(0);
        ensure!(
            error_ms <= TIME_ERROR_MAX_MS,
            "a message's time is wrong by {error_ms} ms, and the report is {report}"
        );
    }
    faults.check_named(world, &report)?;
    world.coverage.increment(match () {
        () if report.is_ok() => "OK reports checked",
        () if report.is_critical() => "critical reports checked",
        () => "warnings checked",
    });
    Ok(report)
}

/// Fails as many of the voters that count as the report tolerates. Writes must still commit.
fn check_tolerance(world: &mut World, report: &Report, rng: &mut Rng) -> Result<(), String> {
    let (mut victims, full) = (report.counting(), faults::full_disks(world));
    rng.shuffle(&mut victims);
    victims.truncate(report.tolerated_failures());
    if victims.is_empty() {
        return Ok(());
    }
    victims.iter().for_each(|&at| if rng.chance(50) { world.kill(at) } else { world.power_cut(at) });
    let survivors: Vec<_> = members(world).into_iter().filter(|at| !victims.contains(at)).collect();
    let written = write_through(world, &survivors);
    let is_tolerated = match report.is_ok() {
        true => written.len() == survivors.len(),
        false => !written.is_empty() || faults::full_disks(world) != full,
    };
    ensure!(is_tolerated, "writes fail after {} tolerated failures: {report}", victims.len());
    world.coverage.increment(if report.is_ok() { "tolerance of OK checked" } else { "tolerance of warnings checked" });
    Ok(())
}

/// Waits until the report is OK, and checks that it is true.
fn await_recovery(world: &mut World) -> Result<(), String> {
    let deadline = world.now.after(RECOVERY_TIME);
    loop {
        ensure!(world.run_for(Span::from_ms(500)), "an invariant was violated");
        let (report, blocker) = (Report::take(world), world.convergence_blocker());
        if report.is_ok() && blocker.is_none() && !world.is_log_time_in_future() {
            if world.await_deferred_leader()? {
                return await_recovery(world);
            }
            let voters = world.oracle.members.current().map_or(1, |members| members.voters().count());
            ensure!(report.tolerated_failures() == (voters - 1) / 2, "OK, but too few failures are tolerated");
            return check_report(world, &LastingFaults::default()).map(drop);
        }
        ensure!(world.now < deadline, "a healed cluster does not return to OK: {report} ({blocker:?})");
        if report.has_problem("time_in_future", None) && !report.has_problem("clock_skew", None) {
            world.reset_time(0);
        }
    }
}
