//! The links mix checks that a connected majority commits and keeps its leader on slow, queued and flapping links, and that
//! the health report is true there.

use syncnet::types::{Span, Term};
use syncnet::util::rng::Rng;

use super::faults::LastingFaults;
use super::report::Report;
use super::writes::{post_in_background, write_once};
use super::{await_recovery, check_report, check_tolerance};
use crate::sim::plan::server_id;
use crate::sim::routes::Routes;
use crate::sim::world::World;

/// How long the cluster may take to settle after its links have changed.
const SETTLE_TIME: Span = Span::from_ms(30_000);
const SECOND: Span = Span::from_ms(1_000);

/// Runs one seed.
pub fn run(world: &mut World) {
    let rng = &mut Rng::new(world.plan.seed ^ 0x11A4_7400);
    world.responses = Some(Vec::new());
    world.in_service().into_iter().for_each(|at| world.start(at));
    let check = [check_slow_links, check_queued_links, check_flapping_links][(world.plan.seed % 3) as usize];
    let result = check(world, rng).and_then(|()| {
        world.heal_all();
        await_recovery(world)
    });
    world.check(result);
    world.coverage.increment("worlds");
}

fn running(world: &World) -> Vec<usize> {
    world.in_service().into_iter().filter(|&at| world.servers[at].is_running()).collect()
}

fn term(world: &World) -> Term {
    world.servers.iter().filter_map(|server| Some(server.node()?.cluster().term())).max().unwrap_or_default()
}

fn leader(world: &World) -> Result<usize, String> {
    world.leaders().first().copied().ok_or("there is no leader".to_string())
}

/// The links are slow from the start, or become slow at once. A minority may fail at the same time.
fn check_slow_links(world: &mut World, rng: &mut Rng) -> Result<(), String> {
    let mut victims = Vec::new();
    if rng.chance(70) {
        await_recovery(world)?;
        victims = running(world);
        rng.shuffle(&mut victims);
        victims.truncate(rng.between(0, victims.len() as u64 / 2) as usize);
    }
    let longest_ms = *rng.pick(&[150, 300, 600, 900, 900]).expect("a round trip");
    world.net.routes = Routes::draw(rng, world.servers.len(), longest_ms);
    victims.iter().for_each(|&at| world.power_cut(at));
    world.run_for(SETTLE_TIME);
    world.await_deferred_leader()?;
    let (settled, servers) = (term(world), running(world));
    for _ in 0..8 {
        write_once(world, &servers)?;
        world.run_for(SECOND);
        let report = Report::take(world);
        ensure!(report.is_ok() == victims.is_empty() && !report.is_critical(), "a false report: {report}");
    }
    ensure!(term(world) == settled, "the term has risen from {settled} to {} on steady links", term(world));
    let report = check_report(world, &LastingFaults::default())?;
    check_round_trips(world, &report)?;
    world.coverage.increment(if victims.is_empty() { "slow clusters" } else { "slow clusters with a site down" });
    check_tolerance(world, &report, rng)
}

/// Compares the reported round trips, and the note about the leader's placement, with the routes.
fn check_round_trips(world: &mut World, report: &Report) -> Result<(), String> {
    let (servers, leader) = (running(world), leader(world)?);
    let actual_ms = |a, b| world.net.routes.round_trip(a, b).as_ms();
    for (&a, &b) in servers.iter().flat_map(|a| servers.iter().map(move |b| (a, b))).filter(|(a, b)| a != b) {
        let (reported, actual) = (report.round_trip_ms(a, b), actual_ms(a, b));
        let is_close = reported.is_some_and(|ms| ms.abs_diff(actual) <= 20);
        ensure!(is_close, "{} reports {reported:?} ms to {} instead of {actual}", server_id(a), server_id(b));
    }
    let commit_ms = |from| {
        let mut all = Vec::from_iter(servers.iter().map(|&to| actual_ms(from, to)));
        all.sort_unstable();
        all[world.servers.len() / 2]
    };
    let (current, best) = (commit_ms(leader), servers.iter().map(|&at| commit_ms(at)).min().unwrap_or(0));
    let is_noted = report.has_problem("leader_distant", Some(leader));
    let is_right = if is_noted { current > best + 50 } else { current < 2 * best + 150 };
    ensure!(is_right, "the leader commits in {current} ms and the best server in {best} ms, but noted is {is_noted}");
    let has_slow_route = servers.iter().any(|&at| actual_ms(leader, at) > 3 * commit_ms(at) + 100);
    world.coverage.add("slow routes to a well-placed leader", u64::from(has_slow_route && !is_noted));
    world.coverage.add("distant leaders noted", u64::from(is_noted));
    Ok(())
}

/// A follower catches up through the leader's uplink, whose queue would hold all that it lacks.
fn check_queued_links(world: &mut World, rng: &mut Rng) -> Result<(), String> {
    const TEXT_BYTES: usize = 3_000;
    const MESSAGES: usize = 1_000;
    await_recovery(world)?;
    let leader = leader(world)?;
    let follower = (leader + 1) % world.servers.len();
    world.kill(follower);
    let (others, held) = (running(world), world.oracle.entries().len());
    write_once(world, &others)?;
    for _ in 0..MESSAGES * world.servers.len() / others.len() {
        post_in_background(world, rng, TEXT_BYTES);
        world.run_for(Span::from_ms(2));
    }
    world.run_for(SECOND);
    let rate = *rng.pick(&[250, 500]).expect("a rate");
    world.net.routes = Routes::draw(rng, world.servers.len(), 40);
    world.net.routes.bytes_per_ms = Some(rate);
    let bytes: usize = world.oracle.entries()[held..].iter().map(|entry| entry.payload.len()).sum();
    ensure!(bytes > MESSAGES * TEXT_BYTES / 2, "the follower lacks only {bytes} bytes");
    let (before, wanted) = (term(world), world.oracle.model().applied());
    // Reconnecting takes up to a second.
    let deadline = world.now.after(SECOND).after(Span::from_ms(bytes as u64 * 100 / 70 / rate));
    world.start(follower);
    while world.servers[follower].node().is_none_or(|node| node.state().applied() < wanted) {
        ensure!(world.now < deadline, "the catch-up uses less than 70% of the link");
        let took = write_once(world, &others)?;
        ensure!(took < SECOND, "a post took {} ms during a catch-up", took.as_ms());
        world.coverage.increment("posts during a catch-up");
    }
    ensure!(term(world) == before, "a catch-up has caused an election");
    Ok(())
}

/// The leader's site is cut off again and again for a minute.
fn check_flapping_links(world: &mut World, rng: &mut Rng) -> Result<(), String> {
    world.net.routes = Routes::draw(rng, world.servers.len(), 60);
    world.run_for(SECOND.times(5));
    await_recovery(world)?;
    let (site, before, end) = (leader(world)?, term(world), world.now.after(SECOND.times(60)));
    let others = Vec::from_iter(running(world).into_iter().filter(|&at| at != site));
    let directions = Vec::from_iter(others.iter().flat_map(|&at| [(site, at), (at, site)]));
    while world.now < end {
        let healed_at = world.now.after(Span::from_ms(rng.between(1_500, 4_000)));
        directions.iter().for_each(|&(from, to)| world.cut(from, to, true, true));
        write_once(world, &others)?;
        world.run_until(healed_at);
        directions.iter().for_each(|&(from, to)| world.uncut(from, to));
        world.run_for(Span::from_ms(rng.between(3_500, 6_000)));
        world.coverage.increment("flaps");
    }
    let terms = term(world).0 - before.0;
    ensure!(terms <= 4, "a flapping leader has cost {terms} terms");
    Ok(())
}
