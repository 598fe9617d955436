//! Runs real processes under real faults: clusters of three or five servers, each in a network namespace that the test
//! creates and removes. Clients write and read through `syncnet` throughout. At the end, every server must have each
//! acknowledged message exactly once and in order, and `syncnetctl status` must never have shown two leaders in one
//! term. Every read that starts after an acknowledgment must see that message (see `read_probe`).
//!
//! Each test injects a few kinds of faults. `scripts/test/torture.sh` runs all kinds for a chosen time and reports the
//! downtime that each caused. The tests need root, `ip`, `nft`, `nsenter` and loop devices. Without the necessary
//! privileges, they print a message and are skipped. Clock skew is only tested in the simulator, because all processes
//! here share one kernel.

mod disk;
mod faults;
mod relay;
mod rig;
mod secured;
mod table;
mod trial;

use std::time::{Duration, Instant};

use faults::{ALL, Fault};
use syncnet::util::rng::Rng;
use table::Table;
use trial::{Mode, Trial};

use crate::support::print_uncaptured;
use crate::test_length::scaled;

/// Injects these faults in order, and checks all guarantees. A short run injects only the first.
fn assert_survives(servers: usize, mode: Mode, kinds: &[Fault]) {
    let Some(mut trial) = Trial::start(servers, mode) else {
        return;
    };
    let mut rng = Rng::new(1);
    for kind in &kinds[..scaled(kinds.len() as u64) as usize] {
        if let Some(record) = trial.inject(*kind, &mut rng) {
            println!("{}: {:?}, healthy after {:?}", kind.name(), record.gap, record.recovery);
        }
    }
    trial.finish();
}

#[test]
#[ignore = "CI: needs root"]
fn killed_servers_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::KillLeader, Fault::KillFollowers, Fault::RestartAll]);
}

#[test]
#[ignore = "CI: needs root"]
fn hung_servers_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::HangLeader, Fault::HangFollowers, Fault::ClientKilled]);
}

#[test]
#[ignore = "CI: needs root"]
fn a_rolling_restart_loses_nothing() {
    assert_survives(3, Mode::Redirect, &[Fault::RollingRestart, Fault::KillLeader]);
}

#[test]
#[ignore = "CI: needs root"]
fn partitions_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::Split, Fault::LeaderIsolated, Fault::LeaderUnplugged]);
}

#[test]
#[ignore = "CI: needs root"]
fn partial_partitions_lose_nothing() {
    let kinds = [Fault::LeaderCannotSend, Fault::LeaderCannotReceive, Fault::PairCut, Fault::LeaderLinksCut];
    assert_survives(3, Mode::Standard, &kinds);
}

#[test]
#[ignore = "CI: needs root"]
fn blocking_only_udp_or_only_tcp_loses_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::DatagramsCut, Fault::TcpCut]);
}

#[test]
#[ignore = "CI: needs root"]
fn bad_networks_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::Loss, Fault::SlowNetwork]);
}

#[test]
#[ignore = "CI: needs root"]
fn corrupt_logs_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::TornWrite, Fault::FlippedBit]);
}

#[test]
#[ignore = "CI: needs root"]
fn bad_disks_lose_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::SlowDisk, Fault::HungDisk, Fault::FullDisk]);
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_without_descriptors_loses_nothing() {
    assert_survives(3, Mode::Standard, &[Fault::Descriptors]);
}

#[test]
#[ignore = "CI: needs root"]
fn the_ring_election_loses_nothing() {
    assert_survives(3, Mode::Ring, &[Fault::KillLeader, Fault::PairCut, Fault::LeaderIsolated]);
}

#[test]
#[ignore = "CI: needs root"]
fn a_sticky_leader_loses_nothing() {
    assert_survives(3, Mode::Sticky, &[Fault::HangLeader, Fault::KillLeader, Fault::LeaderCannotSend]);
}

#[test]
#[ignore = "CI: needs root"]
fn heartbeats_by_unicast_lose_nothing() {
    assert_survives(3, Mode::Unicast, &[Fault::KillLeader, Fault::SlowNetwork, Fault::DatagramsCut]);
}

#[test]
#[ignore = "CI: needs root"]
fn five_servers_lose_nothing() {
    assert_survives(5, Mode::Standard, &[Fault::KillLeader, Fault::Split, Fault::PairCut, Fault::KillFollowers]);
}

/// Guards against silently skipping every test: if namespaces can be created, the rig must work.
#[test]
#[ignore = "CI: needs root"]
fn nothing_is_skipped_where_namespaces_are_available() {
    let Some(reason) = rig::skip_reason() else { return };
    assert!(
        rig::try_run("unshare", &["--net", "true"]).is_err(),
        "network namespaces are available, but the tests cannot run: {reason}"
    );
}

fn env_number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.trim().parse().ok()
}

/// Number of faults after which a long run starts a new cluster.
const FAULTS_PER_CLUSTER: usize = 8;

/// Injects faults for `SYNCNET_MINUTES` into clusters of `SYNCNET_SERVERS` servers, using `SYNCNET_SEED`.
/// `SYNCNET_ONLY` filters the faults by name. Run by `scripts/test/torture.sh`.
#[test]
#[ignore = "run scripts/test/torture.sh"]
fn long() {
    let minutes = env_number("SYNCNET_MINUTES").expect("SYNCNET_MINUTES: a number");
    let (seed, servers) = (env_number("SYNCNET_SEED").unwrap_or(1), env_number("SYNCNET_SERVERS").unwrap_or(3));
    let only = std::env::var("SYNCNET_ONLY").unwrap_or_default();
    let wanted: Vec<Fault> = ALL.iter().filter(|(_, name)| name.contains(&only)).map(|(kind, _)| *kind).collect();
    assert!(!wanted.is_empty(), "no fault name contains {only:?}");
    let (start, time) = (Instant::now(), Duration::from_secs(minutes * 60));
    let mut rng = Rng::new(seed);
    let mut table = Table::default();
    let mut can_freeze = false;
    // Draw from shuffled lists, so that every fault and mode is used once before any is repeated.
    let (mut kinds, mut modes): (Vec<Fault>, Vec<Mode>) = (Vec::new(), Vec::new());
    while start.elapsed() < time {
        if modes.is_empty() {
            modes = Mode::ALL.to_vec();
            rng.shuffle(&mut modes);
        }
        let mode = modes.pop().expect("a non-empty list");
        let mut trial = Trial::start(servers as usize, mode).expect("the privileges to create network namespaces");
        can_freeze |= trial.disks.can_freeze;
        print_uncaptured(&format!("new cluster: {}", mode.name()));
        table.clusters.push(mode);
        for _ in 0..FAULTS_PER_CLUSTER {
            if kinds.is_empty() {
                kinds.clone_from(&wanted);
                rng.shuffle(&mut kinds);
            }
            let kind = kinds.pop().expect("a non-empty list");
            let at = start.elapsed().as_secs();
            if let Some(record) = trial.inject(kind, &mut rng) {
                let (gap, healed) = (record.gap.as_millis(), record.recovery.as_millis());
                let (minute, second, name, to) = (at / 60, at % 60, kind.name(), &record.targets);
                print_uncaptured(&format!(
                    "{minute:3}:{second:02} {name:<42} gap {gap:>6} ms, healthy after {healed:>6} ms  {to}"
                ));
                table.records.push(record);
            }
            if start.elapsed() >= time {
                break;
            }
        }
        trial.finish();
    }
    print_uncaptured(&format!("\n{}", table.text()));
    let missing = if only.is_empty() { table.missing(can_freeze) } else { Vec::new() };
    assert!(missing.is_empty(), "not covered in {minutes} minutes: {missing:#?}");
}
