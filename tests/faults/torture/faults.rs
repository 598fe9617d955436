//! The kinds of faults: how each is injected, what must keep working, and how it is reverted.

use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Resource, Rlimit, Signal, prlimit};
use syncnet::util::rng::Rng;

use super::relay::{NetworkDelay, Relay};
use super::rig::{Rules, enter_namespace};
use super::trial::Trial;
use crate::support::data;
use crate::support::wait_until;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    KillLeader,
    KillFollowers,
    HangLeader,
    HangFollowers,
    RestartAll,
    RollingRestart,
    Split,
    LeaderIsolated,
    LeaderUnplugged,
    LeaderCannotSend,
    LeaderCannotReceive,
    PairCut,
    LeaderLinksCut,
    DatagramsCut,
    TcpCut,
    Loss,
    SlowNetwork,
    TornWrite,
    FlippedBit,
    FullDisk,
    SlowDisk,
    HungDisk,
    Descriptors,
    ClientKilled,
}

/// All fault kinds with their display names. An asterisk marks faults during which no majority can make progress.
pub const ALL: [(Fault, &str); 24] = [
    (Fault::KillLeader, "leader killed (SIGKILL)"),
    (Fault::KillFollowers, "a minority of followers killed"),
    (Fault::HangLeader, "leader hung (SIGSTOP)"),
    (Fault::HangFollowers, "a minority of followers hung"),
    (Fault::RestartAll, "* all killed at once and started"),
    (Fault::RollingRestart, "all stopped and started, one by one"),
    (Fault::Split, "partition, minority and majority"),
    (Fault::LeaderIsolated, "leader cut off from the servers"),
    (Fault::LeaderUnplugged, "leader cut off from servers and clients"),
    (Fault::LeaderCannotSend, "one way: the leader cannot send"),
    (Fault::LeaderCannotReceive, "one way: the leader cannot receive"),
    (Fault::PairCut, "two servers cut, all others see both"),
    (Fault::LeaderLinksCut, "the leader's TCP links cut"),
    (Fault::DatagramsCut, "datagrams cut, TCP works"),
    (Fault::TcpCut, "* TCP between servers cut, datagrams work"),
    (Fault::Loss, "5 to 20% packet loss"),
    (Fault::SlowNetwork, "packets delayed, duplicated, reordered"),
    (Fault::TornWrite, "killed, with a torn write in the log"),
    (Fault::FlippedBit, "killed, a bit of the log flipped"),
    (Fault::FullDisk, "leader's disk full"),
    (Fault::SlowDisk, "a minority of slow disks"),
    (Fault::HungDisk, "leader's disk hangs"),
    (Fault::Descriptors, "leader out of descriptors"),
    (Fault::ClientKilled, "a sender killed, run again with its --id"),
];

impl Fault {
    /// Returns the display name.
    pub fn name(self) -> &'static str {
        ALL.iter().find(|(kind, _)| *kind == self).map_or("", |(_, name)| name)
    }

    /// Checks whether the fault needs a disk that can be frozen.
    pub fn needs_freezing(self) -> bool {
        matches!(self, Fault::SlowDisk | Fault::HungDisk)
    }

    /// Injects the fault into a healthy cluster, checks the guarantees that apply during the fault, and reverts it.
    pub fn inject(self, trial: &mut Trial, rng: &mut Rng) {
        let all = trial.ids();
        let leader = trial.leader();
        let leader_at = all.iter().position(|id| *id == leader).expect("a server leads") + 1;
        let minority = |rng: &mut Rng, of: &[String]| -> Vec<String> {
            let mut some = of.to_vec();
            rng.shuffle(&mut some);
            some.truncate((all.len() - 1) / 2);
            some
        };
        let followers: Vec<String> = all.iter().filter(|id| **id != leader).cloned().collect();
        let others = || (1..=all.len()).filter(|n| *n != leader_at);
        match self {
            Fault::KillLeader => kill_and_restart(trial, &[leader]),
            Fault::KillFollowers => kill_and_restart(trial, &minority(rng, &followers)),
            Fault::HangLeader => pause_and_resume(trial, &[leader]),
            Fault::HangFollowers => pause_and_resume(trial, &minority(rng, &followers)),
            Fault::RestartAll => {
                all.iter().for_each(|id| trial.cluster.kill(id));
                trial.cluster.launch_all();
            }
            Fault::RollingRestart => rolling_restart(trial, &all),
            Fault::Split => {
                let isolated = minority(rng, &all);
                let mut rules = Rules::default();
                for (a, id) in all.iter().enumerate().filter(|(_, id)| isolated.contains(id)) {
                    let majority = all.iter().enumerate().filter(|(_, other)| !isolated.contains(other));
                    for (b, _) in majority {
                        rules = rules.between(a + 1, b + 1);
                    }
                    trial.record_target(id);
                }
                assert_progress_with(trial, &rules);
            }
            Fault::LeaderIsolated => {
                let rules = others().fold(Rules::default(), |rules, n| rules.between(leader_at, n));
                assert_progress_with(trial, &rules);
            }
            Fault::LeaderUnplugged => {
                let rules = others().fold(Rules::default(), |rules, n| rules.between(leader_at, n));
                assert_progress_with(trial, &rules.without_clients(leader_at));
            }
            Fault::LeaderCannotSend => {
                let rules = others().fold(Rules::default(), |rules, n| rules.one_way(leader_at, n));
                assert_progress_with(trial, &rules);
            }
            Fault::LeaderCannotReceive => {
                let rules = others().fold(Rules::default(), |rules, n| rules.one_way(n, leader_at));
                assert_progress_with(trial, &rules);
            }
            Fault::PairCut => {
                // The pair may include the leader.
                let mut pair: Vec<usize> = (1..=all.len()).collect();
                rng.shuffle(&mut pair);
                pair.truncate(2);
                pair.iter().for_each(|n| trial.record_target(&all[n - 1]));
                assert_progress_with(trial, &Rules::default().between(pair[0], pair[1]));
            }
            Fault::LeaderLinksCut => assert_progress_with(trial, &Rules::default().tcp_links(leader_at)),
            Fault::DatagramsCut => assert_progress_with(trial, &Rules::default().datagrams()),
            Fault::TcpCut => {
                let ports = trial.cluster.servers.iter().map(|server| server.peer_port);
                let rules = ports.fold(Rules::default(), Rules::tcp_port);
                trial.rig.set(&rules);
                thread::sleep(Duration::from_millis(rng.between(1500, 4000)));
                heal(trial);
            }
            Fault::Loss => assert_progress_with(trial, &Rules::default().loss(rng.between(5, 20))),
            Fault::SlowNetwork => slow_network(trial, rng),
            Fault::TornWrite => {
                let id = rng.pick(&all).expect("a server").clone();
                restart_with_change(trial, &id, data::tear);
            }
            Fault::FlippedBit => {
                let id = rng.pick(&all).expect("a server").clone();
                trial.watch.forget(&id);
                let draw = rng.draw();
                restart_with_change(trial, &id, |data| flip_random_bit(data, &mut Rng::new(draw)));
            }
            Fault::FullDisk => full_disk(trial, &leader),
            Fault::SlowDisk => slow_disks(trial, &minority(rng, &all), rng),
            Fault::HungDisk => {
                trial.disks.freeze(&leader);
                // Thaw even if the check panics: a process blocked on a frozen disk cannot be killed.
                let id = leader.clone();
                let worked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
                    trial.assert_progress("the leader's disk hangs")
                }));
                trial.disks.thaw(&id);
                worked.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            }
            Fault::Descriptors => out_of_descriptors(trial, &leader, leader_at),
            Fault::ClientKilled => trial.send_interrupted(),
        }
    }
}

/// Checks that messages are acknowledged while these rules drop packets.
fn assert_progress_with(trial: &mut Trial, rules: &Rules) {
    trial.rig.set(rules);
    trial.assert_progress("some packets are dropped");
    heal(trial);
}

/// Waits until at least one packet has been dropped, then heals the network. The wait is needed because the progress
/// check can finish before the rules have had any effect.
fn heal(trial: &Trial) {
    wait_until("a packet is dropped", || trial.rig.dropped() > 0);
    trial.rig.heal();
}

fn kill_and_restart(trial: &mut Trial, ids: &[String]) {
    for id in ids {
        trial.record_target(id);
        trial.cluster.kill(id);
    }
    trial.assert_progress("some servers are killed");
    for id in ids {
        trial.cluster.launch(id);
    }
}

fn pause_and_resume(trial: &mut Trial, ids: &[String]) {
    for id in ids {
        trial.record_target(id);
        trial.cluster.signal(id, Signal::STOP);
    }
    trial.assert_progress("some servers are hung");
    for id in ids {
        trial.cluster.signal(id, Signal::CONT);
    }
}

fn rolling_restart(trial: &mut Trial, all: &[String]) {
    for id in all {
        let (status, _) = trial.cluster.stop(id);
        assert_eq!(status.code(), Some(0), "{id} after SIGTERM");
        trial.assert_progress("a server is restarting");
        trial.cluster.launch(id);
        trial.await_healthy();
    }
}

fn slow_network(trial: &mut Trial, rng: &mut Rng) {
    let least = rng.between(0, 10);
    let delay = NetworkDelay {
        min: Duration::from_millis(least),
        max: Duration::from_millis(least + rng.between(5, 40)),
        duplicate_percent: rng.between(5, 50),
    };
    let relay = Relay::start(&trial.rig, &trial.cluster, trial.unicast, delay, rng);
    trial.assert_progress("the network is slow");
    let (chunks, datagrams) = relay.relayed();
    assert!(chunks > 0 && datagrams > 0, "{chunks} TCP chunks and {datagrams} datagrams went through the relay");
}

/// Kills a server, modifies its data and restarts it.
fn restart_with_change(trial: &mut Trial, id: &str, change: impl FnOnce(&Path)) {
    trial.record_target(id);
    trial.cluster.kill(id);
    change(&trial.disks.data(id));
    trial.cluster.launch(id);
    trial.assert_progress("a server restarts with corrupt data");
}

/// Flips a random bit of a random record.
fn flip_random_bit(data: &Path, rng: &mut Rng) {
    let records: Vec<_> = data::segments(data).iter().flat_map(|segment| data::records(segment)).collect();
    let place = rng.pick(&records).expect("a log has records");
    let bytes = fs::metadata(&place.segment).map_or(0, |file| file.len()) as usize;
    let length = place.length().min(bytes - place.offset);
    place.flip(rng.below(length as u64) as usize);
}

fn full_disk(trial: &mut Trial, leader: &str) {
    trial.disks.fill(leader);
    // Write more than the log has preallocated.
    trial.write_bulk();
    trial.assert_progress("the leader's disk is full");
    trial.disks.empty(leader);
    let ended = trial.cluster.exit_status(leader);
    assert!(ended.is_none(), "{leader}, with a full disk: {ended:?}");
}

/// Repeatedly freezes and thaws the disks for two seconds, keeping them frozen most of the time.
fn slow_disks(trial: &mut Trial, ids: &[String], rng: &mut Rng) {
    ids.iter().for_each(|id| trial.record_target(id));
    let mark = trial.load.mark();
    let until = Instant::now() + Duration::from_secs(2);
    while Instant::now() < until {
        ids.iter().for_each(|id| trial.disks.freeze(id));
        thread::sleep(Duration::from_millis(rng.between(20, 200)));
        ids.iter().for_each(|id| trial.disks.thaw(id));
        thread::sleep(Duration::from_millis(rng.between(5, 30)));
    }
    trial.load.await_progress(&mark, "disks are slow");
}

/// Lowers the leader's descriptor limit to its current usage, then opens many connections to it.
fn out_of_descriptors(trial: &mut Trial, leader: &str, at: usize) {
    let pid = trial.cluster.pid(leader);
    let number = pid.map_or(0, |pid| pid.as_raw_nonzero().get());
    let open = fs::read_dir(format!("/proc/{number}/fd")).map_or(0, Iterator::count) as u64;
    let few = |soft: u64, hard: Option<u64>| Rlimit { current: Some(soft), maximum: hard };
    let before = prlimit(pid, Resource::Nofile, few(open, None)).or_else(|_| {
        let usual = rustix::process::getrlimit(Resource::Nofile);
        prlimit(pid, Resource::Nofile, few(open, usual.maximum))
    });
    let before = before.unwrap_or_else(|error| panic!("cannot set the descriptor limit of {leader}: {error}"));
    let address = trial.cluster.address(&format!("server{at}"));
    let host = trial.rig.clients();
    let (done, wait) = channel::<()>();
    let crowd = thread::spawn(move || {
        enter_namespace(&host);
        let connect = |_| TcpStream::connect(&address).ok();
        let crowd: Vec<TcpStream> = (0..100).filter_map(connect).collect();
        // Hold the connections until the fault is over.
        let _ = wait.recv();
        crowd.len()
    });
    // Keep the fault short, because running out of descriptors permanently is equivalent to an unwritable disk.
    thread::sleep(Duration::from_millis(1500));
    prlimit(pid, Resource::Nofile, before)
        .unwrap_or_else(|error| panic!("cannot restore the descriptor limit of {leader}: {error}"));
    drop(done);
    let connected = crowd.join().expect("the connecting thread does not panic");
    assert!(connected > 0, "no connection to {leader} succeeded");
    if let Some(status) = trial.cluster.exit_status(leader) {
        panic!("{leader} exited when it ran out of descriptors: {status}");
    }
}
