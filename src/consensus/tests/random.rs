//! Randomized tests: inject faults by seed, heal, and check that no committed entry was lost or changed and that all
//! servers converge. `CLUSTER_SEED` selects a single seed, and `CLUSTER_SEEDS` sets the number of seeds.

use super::harness::{FaultRates, Server, World, id};
use crate::config::{Election, LeaderMode};
use crate::consensus::ReplicaRole;
use crate::types::{LogIndex, ServerId, Span};
use crate::util::test_length::scaled;

/// The kinds of faults to inject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Faults {
    /// Process, link and datagram failures, and slow disks.
    Crashes,
    /// Everything in `Crashes`, plus log trimming on all servers and entry corruption and disk replacement on one
    /// server.
    Losses,
}

/// Injects a random disk fault on `victim`, or trims a random log.
fn inject_disk_fault(world: &mut World, victim: ServerId) {
    match world.rng.below(5) {
        0 if world.is_up(victim) => world.kill(victim),
        0 if world.rng.chance(40) => {
            world.replace_disk(victim);
            world.start(victim);
        }
        0 | 1 => {
            let disk = &world.servers[&victim].disk;
            let (first, last) = (disk.base.index.0 + 1, disk.last().index.0);
            let mut bad = Vec::new();
            for _ in 0..world.rng.below(6) {
                let near = last.saturating_sub(world.rng.below(8)).max(first);
                let any = world.rng.between(first, last.max(first));
                bad.push(if world.rng.chance(50) { near } else { any });
            }
            let keeps_term = world.rng.chance(50);
            // Sometimes report the corruption right away. Otherwise it is found at the next startup, or when the entry
            // is read for a peer.
            let is_now = world.is_up(victim) && world.rng.chance(50);
            for &index in &bad {
                world.corrupt_entry(victim, LogIndex(index), keeps_term);
            }
            if is_now {
                let bad: Vec<_> = bad.into_iter().map(LogIndex).collect();
                world.scrub(victim, &bad);
            }
        }
        2 => {
            let servers = world.ids();
            let server = *world.rng.pick(&servers).unwrap();
            let keep = world.rng.below(30);
            let index = LogIndex(world.applied(server).0.saturating_sub(keep));
            if world.is_up(server) {
                world.trim(server, index);
            }
        }
        _ => {}
    }
}

/// Runs one randomized simulation.
fn simulate(servers: usize, election: Election, faults: Faults, seed: u64) {
    let leader = if seed.is_multiple_of(2) { LeaderMode::Preferred } else { LeaderMode::Sticky };
    let mut world = World::formed(servers, election, leader, seed);
    world.fault_rates = match seed % 4 {
        0 => FaultRates::default(),
        1 => FaultRates { lose_message: 2, lose_datagram: 20, reorder: 2 },
        2 => FaultRates { lose_message: 0, lose_datagram: 100, reorder: 0 },
        _ => FaultRates { lose_message: 10, lose_datagram: 50, reorder: 20 },
    };
    let mut proposals = 0;
    let victim = id(1 + world.rng.below(servers as u64) as usize);
    world.victim = (faults == Faults::Losses).then_some(victim);
    for _ in 0..150 {
        if faults == Faults::Losses {
            inject_disk_fault(&mut world, victim);
            restart_quarantined(&mut world, victim);
        }
        let pick = |world: &mut World| id(1 + world.rng.below(servers as u64) as usize);
        let (one, other) = (pick(&mut world), pick(&mut world));
        match world.rng.below(20) {
            0 | 1 if world.is_up(one) => world.kill(one),
            2..=5 => {
                let down: Vec<_> = world.ids().into_iter().filter(|&server| !world.is_up(server)).collect();
                if let Some(&server) = world.rng.pick(&down) {
                    world.start(server);
                }
            }
            6 if one != other => world.cut(one, other),
            7 | 8 => world.heal(),
            9 => world.reset(one, other),
            10 => {
                let span = Span::from_ms(world.rng.between(1, 1500));
                world.hang(one, span);
            }
            11 => {
                let span = Span::from_ms(world.rng.between(1, 1500));
                world.stall(one, span);
            }
            _ => {}
        }
        for _ in 0..world.rng.below(6) {
            proposals += 1;
            let to = if world.rng.chance(70) { world.leader().unwrap_or(one) } else { one };
            if world.is_up(to) {
                world.propose(to, &format!("{proposals}"));
                world.read(other);
            }
            let ms = world.rng.below(3);
            world.run_ms(ms);
        }
        let ms = if world.rng.chance(20) { world.rng.below(2500) } else { world.rng.below(120) };
        world.run_ms(ms);
    }
    world.fault_rates = FaultRates { lose_datagram: world.fault_rates.lose_datagram, ..FaultRates::default() };
    world.heal();
    for server in world.ids() {
        if !world.is_up(server) {
            world.start(server);
        }
    }
    if faults == Faults::Losses {
        for _ in 0..10 {
            world.run_ms(1000);
            restart_quarantined(&mut world, victim);
        }
    }
    world.run_ms(6000);
    let leader = world.leader().unwrap_or_else(|| panic!("no leader after healing: {:#?}", world.recent_events()));
    let last = world.propose(leader, "peace");
    world.run_ms(1000);
    let Some(last) = last.filter(|last| world.committed.contains_key(last)) else {
        panic!("nothing was committed after healing: {:#?}", world.recent_events());
    };
    for server in world.ids() {
        assert_eq!(world.cluster(server).leader(), Some(leader), "{:#?}", world.recent_events());
        assert!(world.cluster(server).commit() >= last);
        assert_ne!(world.cluster(server).role(), ReplicaRole::Learner, "{server}: {:#?}", world.recent_events());
        assert!(!world.cluster(server).is_repairing(), "{server}: {:#?}", world.recent_events());
        assert_eq!(world.applied(server), world.cluster(server).commit());
    }
    world.check_same_logs();
    let forbidden = [
        "differ",
        "another cluster",
        "claims",
        "acknowledged entries that",
        "the disk has lost data",
        "sent an invalid",
    ];
    for (at, event) in world.events.iter().enumerate() {
        let is_forbidden = forbidden.iter().any(|forbidden| event.3.contains(forbidden));
        assert!(
            !is_forbidden,
            "{:#?}",
            world.events[at.saturating_sub(40)..=at]
                .iter()
                .map(|e| format!("{} {} {}", e.0.0, e.1, e.3))
                .collect::<Vec<_>>()
        );
    }
    if leader != id(servers) {
        assert_ne!(
            seed % 2,
            0,
            "in preferred mode, the highest server must end up as leader: {:#?}",
            world.recent_events()
        );
    }
}

/// Restarts servers that requested quarantine with an empty data directory, as the real process does.
fn restart_quarantined(world: &mut World, victim: ServerId) {
    let quarantined = |(&server, node): (&ServerId, &Server)| node.quarantine_reason.is_some().then_some(server);
    let quarantined: Vec<_> = world.servers.iter().filter_map(quarantined).collect();
    for server in quarantined {
        assert_eq!(server, victim, "quarantine was requested on a healthy disk: {:#?}", world.recent_events());
        if world.is_up(server) {
            world.kill(server);
        }
        world.replace_disk(server);
        world.start(server);
    }
}

fn simulate_seeds(servers: usize, election: Election, faults: Faults, seeds: std::ops::Range<u64>) {
    let named = |name| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let seeds = match (named("CLUSTER_SEED"), named("CLUSTER_SEEDS")) {
        (Some(seed), _) => seed..seed + 1,
        (None, Some(count)) => seeds.start..seeds.start + count,
        (None, None) => seeds.start..seeds.start + scaled(seeds.end - seeds.start),
    };
    for seed in seeds {
        let run = std::panic::catch_unwind(|| simulate(servers, election, faults, seed));
        assert!(run.is_ok(), "failed with CLUSTER_SEED={seed}");
    }
}

/// These seeds exposed two bugs. First, the leader resent an append forever if the follower's unreadable entries kept
/// it from deciding whether the append matched. Second, a heartbeat sent from a server's old data directory prevented
/// that server from becoming leader.
#[test]
fn regression_seeds_pass() {
    for (servers, election, seed) in
        [(3, Election::Lcr, 511), (3, Election::Lcr, 774), (3, Election::Highest, 782), (5, Election::Highest, 922)]
    {
        simulate_seeds(servers, election, Faults::Losses, seed..seed + 1);
    }
}

#[test]
fn one_server_loses_no_committed_entries() {
    simulate_seeds(1, Election::Highest, Faults::Crashes, 0..4);
}

#[test]
fn three_servers_lose_no_committed_entries() {
    simulate_seeds(3, Election::Highest, Faults::Crashes, 0..24);
}

#[test]
fn three_servers_with_ring_election_lose_no_committed_entries() {
    simulate_seeds(3, Election::Lcr, Faults::Crashes, 100..116);
}

#[test]
fn five_servers_lose_no_committed_entries() {
    simulate_seeds(5, Election::Highest, Faults::Crashes, 200..212);
}

#[test]
fn five_servers_with_ring_election_lose_no_committed_entries() {
    simulate_seeds(5, Election::Lcr, Faults::Crashes, 300..308);
}

#[test]
fn three_servers_tolerate_one_faulty_disk() {
    simulate_seeds(3, Election::Highest, Faults::Losses, 400..424);
}

#[test]
fn three_servers_with_ring_election_tolerate_one_faulty_disk() {
    simulate_seeds(3, Election::Lcr, Faults::Losses, 500..512);
}

#[test]
fn five_servers_tolerate_one_faulty_disk() {
    simulate_seeds(5, Election::Highest, Faults::Losses, 600..612);
}
