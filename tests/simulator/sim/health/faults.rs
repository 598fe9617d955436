//! Faults that last until the end of a round.

use syncnet::storage::log::disk::Disk;
use syncnet::types::{DirectoryId, RingPosition, Span};
use syncnet::util::rng::Rng;

use super::DETECTION_TIME;
use super::report::Report;
use super::writes::{WRITE_TIMEOUT, post_in_background};
use crate::sim::plan::server_id;
use crate::sim::world::World;

/// A hung disk operation cannot be cut short, so it lasts for the longest possible round.
const STALL: Span = Span(DETECTION_TIME.0 + 2 * WRITE_TIMEOUT.0 + 1_000_000);
const HOUR_MS: i64 = 3_600_000;

/// In the order of injection. The first ones need a cluster that still works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    SwappedDisk,
    EmptiedDisk,
    FullDisk,
    UnfinishedJoin,
    WrongClock,
    OneWayLink,
    Offline,
    StalledDisk,
}

#[derive(Default)]
pub struct LastingFaults(Vec<(Kind, usize)>);

impl LastingFaults {
    pub fn inject(world: &mut World, rng: &mut Rng) -> Result<LastingFaults, String> {
        use Kind::{EmptiedDisk, FullDisk, Offline, OneWayLink, StalledDisk, SwappedDisk, UnfinishedJoin, WrongClock};
        let kinds = [
            SwappedDisk,
            EmptiedDisk,
            FullDisk,
            FullDisk,
            UnfinishedJoin,
            WrongClock,
            OneWayLink,
            Offline,
            StalledDisk,
        ];
        let count = *rng.pick(&[0, 1, 1, 1, 2, 2, 2, 3]).expect("a count");
        let draw = |_| (*rng.pick(&kinds).expect("a kind"), *rng.pick(&world.in_service()).expect("a server"));
        let mut drawn: Vec<_> = (0..count).map(draw).collect();
        drawn.sort();
        drawn.dedup();
        let mut faults = LastingFaults::default();
        for (kind, at) in drawn {
            world.log_trace(|| format!("lasting fault: {kind:?} on {}", server_id(at)));
            if let Some(counter) = faults.inject_one(world, rng, kind, at)? {
                world.coverage.increment(counter);
                faults.0.push((kind, at));
            }
        }
        Ok(faults)
    }

    /// Returns the fault's coverage counter, or `None` if the cluster could not survive it or notice it.
    fn inject_one(
        &self,
        world: &mut World,
        rng: &mut Rng,
        kind: Kind,
        at: usize,
    ) -> Result<Option<&'static str>, String> {
        let others: Vec<_> = world.in_service().into_iter().filter(|&other| other != at).collect();
        let has_other_member = others.iter().any(|&other| world.is_member(other));
        Ok(Some(match kind {
            Kind::SwappedDisk | Kind::EmptiedDisk if !world.others_hold_everything(at) => return Ok(None),
            Kind::WrongClock | Kind::OneWayLink if !has_other_member => return Ok(None),
            Kind::WrongClock if self.0.iter().any(|(kind, _)| *kind == Kind::WrongClock) => return Ok(None),
            Kind::SwappedDisk => return swap_disk(world, at),
            Kind::EmptiedDisk => {
                world.lose_disk_for(at, DirectoryId(rng.draw() | 1), Span(0));
                world.run_for(Span(1));
                "disks emptied"
            }
            Kind::FullDisk => fill_disk(world, rng, at)?,
            Kind::UnfinishedJoin => return Ok(interrupt_join(world, rng)),
            Kind::WrongClock => {
                world.set_wall_clock(at, HOUR_MS * rng.pick(&[-24, 1, 24, 365 * 24]).expect("a skew"));
                if rng.chance(50) {
                    world.kill(at);
                    world.start(at);
                }
                "wrong clocks"
            }
            Kind::OneWayLink => {
                let (is_outward, only) = (rng.chance(50), rng.pick(&others).copied().filter(|_| rng.chance(60)));
                for other in only.map_or(others, |other| vec![other]) {
                    let (from, to) = if is_outward { (at, other) } else { (other, at) };
                    world.cut(from, to, true, rng.chance(50));
                }
                "one-way links"
            }
            Kind::Offline => {
                world.kill(at);
                "servers offline"
            }
            Kind::StalledDisk => {
                world.servers[at].disk_hangs_until = world.now.after(STALL);
                "disks stalled"
            }
        }))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether a majority of the voters is certain to have the right time, and to have told the others.
    pub fn leaves_a_majority_of_clocks(&self, world: &World) -> bool {
        self.0.iter().all(|&(kind, at)| kind != Kind::WrongClock || (self.0.len() == 1 && world.tolerates_loss_of(at)))
    }

    /// Checks that the report names the faults, and counts no server that the world knows to be unable.
    pub fn check_named(&self, world: &World, report: &Report) -> Result<(), String> {
        for &(kind, at) in self.0.iter().filter(|(_, at)| world.servers[*at].is_running()) {
            let code = match kind {
                Kind::FullDisk | Kind::StalledDisk if full_disks(world).contains(&at) => "disk_full",
                // A quarantine replaces the simulated disk with one that has space.
                Kind::FullDisk if world.servers[at].disk.space().is_ok_and(|space| space.free < 1 << 20) => "disk_low",
                Kind::StalledDisk => "disk_stalled",
                Kind::WrongClock if self.0.len() == 1 => "clock_skew",
                Kind::OneWayLink if self.0.len() == 1 && report.is_ok() => "link_missing",
                _ => continue,
            };
            // Two voters cannot tell whose clock is wrong.
            let named = (kind != Kind::WrongClock || world.tolerates_loss_of(at)).then_some(at);
            ensure!(report.has_problem(code, named), "{code} of {} is not reported: {report}", server_id(at));
        }
        for at in report.counting().into_iter().filter(|_| !report.has_no_quorum()) {
            let (server, members) = (&world.servers[at], world.oracle.members.current());
            let is_listed = members.is_some_and(|it| it.voters().any(|voter| voter.directory == server.directory));
            let can_write =
                server.is_running() && server.disk_hangs_until <= world.now && !full_disks(world).contains(&at);
            ensure!(is_listed && can_write, "{} counts, but cannot acknowledge a write: {report}", server.id);
        }
        Ok(())
    }

    pub fn heal(self, world: &mut World) {
        let stalls_end = world.servers.iter().map(|server| server.disk_hangs_until).fold(world.now, Ord::max);
        world.run_until(stalls_end);
        (0..world.servers.len()).for_each(|at| world.set_wall_clock(at, 0));
        world.heal_all();
    }
}

/// Returns the servers whose log writer waits for space.
pub fn full_disks(world: &World) -> Vec<usize> {
    let full = world.servers.iter().filter(|server| server.process.as_ref().is_some_and(|it| it.is_disk_full));
    full.map(|server| server.at).collect()
}

/// Takes all free space, and posts until the preallocated segments are used up, if the cluster still commits.
fn fill_disk(world: &mut World, rng: &mut Rng, at: usize) -> Result<&'static str, String> {
    let disk = &world.servers[at].disk.disk;
    disk.set_space(Some(disk.used()));
    for _ in 0..40 {
        post_in_background(world, rng, 2_000);
        world.run_for(Span::from_ms(50));
        if full_disks(world).contains(&at) {
            world.run_for(Span::from_ms(2));
            let report = Report::take(world);
            let is_reported = report.has_problem("disk_full", Some(at)) && !report.counting().contains(&at);
            ensure!(is_reported, "the full disk of {} still counts: {report}", server_id(at));
            return Ok("disks filled");
        }
    }
    Ok("disks without free space")
}

/// Starts a server once without its volume, and with it again after the cluster has admitted the empty directory.
fn swap_disk(world: &mut World, at: usize) -> Result<Option<&'static str>, String> {
    if !world.unmount_disk(at) {
        return Ok(None);
    }
    let is_back = (0..100).any(|_| world.run_for(Span::from_ms(200)) && world.remount_disk(at));
    ensure!(is_back, "the empty directory of {} was not admitted", server_id(at));
    Ok(Some("disks swapped"))
}

/// Adds a replica, or as many servers as make the number of voters odd, and cuts one off at some point of its join.
fn interrupt_join(world: &mut World, rng: &mut Rng) -> Option<&'static str> {
    let founders = world.plan.servers();
    if world.servers.get(founders)?.is_in_service() {
        return None;
    }
    let is_replica = rng.chance(30);
    for at in founders..founders + if is_replica { 1 } else { 1 + founders % 2 } {
        world.add_machine(at, RingPosition(at as u16), is_replica);
    }
    let delay_max = *rng.pick(&[5_000, 100_000, 1_000_000]).expect("a delay");
    world.run_for(Span(rng.below(delay_max)));
    for other in (0..world.servers.len()).filter(|&other| other != founders) {
        world.cut(founders, other, true, true);
        world.cut(other, founders, true, true);
    }
    Some("joins interrupted")
}
