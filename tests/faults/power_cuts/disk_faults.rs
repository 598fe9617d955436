//! Tests real servers on failing and hanging disks.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use syncnet::util::rng::Rng;
use tempfile::TempDir;

use super::disk::{LossStats, PAGE};
use super::machine::{Fault, Machine};
use super::mount::mount;
use super::rig::{FAST_TIMING, IDS, Rig};
use super::writers::Writer;
use crate::support::cluster::Options;
use crate::support::wait_until;

/// Timeouts long enough that a busy machine causes no election.
const SLOW_TIMING: Options = Options {
    cluster: "[timing]\nheartbeat_interval = \"100ms\"\nfailure_timeout = \"5s\"\nelection_timeout = \"5s\"",
    unicast: false,
    secret: false,
    single_server: false,
    descriptor_limit: None,
    slow_timing: false,
};

#[test]
#[ignore = "CI: needs FUSE"]
fn the_simulated_disk_loses_only_unsynced_data() {
    let directory = TempDir::with_prefix("syncnet-disk-").expect("a temporary directory");
    let machine = Arc::new(Machine::new(1));
    let Some(_mount) = mount(&machine, 0, directory.path()) else {
        return;
    };
    let mut outcomes = [0; 4];
    for seed in 0..60 {
        let mut rng = Rng::new(seed);
        let path = directory.path().join(format!("{seed}"));
        let sync = |directory: &Path| fs::File::open(directory).and_then(|f| f.sync_all()).expect("a sync");
        fs::create_dir(&path).expect("a directory");
        sync(directory.path());
        fs::write(path.join("lost"), b"its name isn't synced").expect("a file");
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path.join("file.tmp"));
        let file = file.expect("a file");
        file.write_all_at(&[1; 2 * PAGE], 0).expect("a write");
        file.sync_data().expect("a sync");
        fs::rename(path.join("file.tmp"), path.join("file")).expect("a rename");
        sync(&path);
        file.write_all_at(&[2; PAGE], PAGE as u64).expect("a write");
        fs::rename(path.join("file"), path.join("other")).expect("a rename");
        let mut bytes = vec![0; 2 * PAGE];
        file.read_exact_at(&mut bytes, 0).expect("a read");
        assert!(bytes[..PAGE].iter().all(|&b| b == 1) && bytes[PAGE..].iter().all(|&b| b == 2));
        drop(file);
        machine.restore(&[0], &mut rng, &mut LossStats::default());

        let (old, new) = (path.join("file").exists(), path.join("other").exists());
        assert!(old != new, "the file must have exactly one of its two names");
        let bytes = fs::read(path.join(if new { "other" } else { "file" })).expect("a file");
        assert_eq!(bytes.len(), 2 * PAGE);
        assert!(bytes[..PAGE].iter().all(|&b| b == 1), "synced data must survive");
        let written = bytes[PAGE..].iter().filter(|&&b| b == 2).count();
        outcomes[0] += usize::from(new);
        outcomes[1] += usize::from(written == 0);
        outcomes[2] += usize::from(written == PAGE);
        outcomes[3] += usize::from(written % PAGE != 0);
        assert!(!path.join("file.tmp").exists());
    }
    assert!(outcomes.iter().all(|&count| (5..55).contains(&count)), "{outcomes:?}");
}

/// Checks that a server whose disk fails logs the cause and exits with code 6, that the other servers keep working, and
/// that the failed server recovers all acknowledged messages after a restart.
fn assert_fault_is_fatal(fault: Fault, expected: &str) {
    let Some(mut rig) = Rig::new(FAST_TIMING) else { return };
    rig.cluster.launch_all();
    rig.await_healthy();
    let writers = [Writer::stream("stream", rig.sender())];
    for drive in [2, 0] {
        await_progress(&writers[0]);
        rig.fail(drive, fault);
        let log = fs::read_to_string(rig.cluster.path(&format!("{}.log", IDS[drive]))).expect("a log");
        let last = log.lines().rev().find(|line| line.starts_with("syncnetd: "));
        assert!(last.is_some_and(|line| line.contains(expected)), "{log}");
        await_progress(&writers[0]);
        rig.await_healthy();
        rig.check(&writers, false);
    }
    rig.check(&writers, true);
}

/// Waits until more lines are acknowledged.
#[track_caller]
fn await_progress(writer: &Writer) {
    let before = writer.acknowledged();
    wait_until("more lines are acknowledged", || writer.acknowledged() > before + 50);
}

#[test]
fn a_failed_sync_is_fatal_and_never_retried() {
    assert_fault_is_fatal(Fault::Syncs, "error");
}

#[test]
fn a_failed_write_is_fatal() {
    assert_fault_is_fatal(Fault::Writes, "error");
}

#[test]
#[ignore = "CI: needs FUSE"]
fn a_leader_whose_disk_hangs_is_replaced_and_comes_back() {
    let Some(mut rig) = Rig::new(FAST_TIMING) else { return };
    rig.cluster.launch_all();
    rig.cluster.await_leader("server3");
    let writers = [Writer::stream("stream", rig.sender())];
    await_progress(&writers[0]);
    rig.machine.hold(&[2]);
    rig.cluster.await_other_leader("server3");
    await_progress(&writers[0]);
    rig.machine.release(&[2]);
    rig.await_healthy();
    rig.check(&writers, true);
    rig.cluster.await_healthy();
}

#[test]
#[ignore = "CI: needs FUSE"]
fn a_follower_whose_disk_hangs_does_not_affect_the_cluster() {
    let Some(mut rig) = Rig::new(SLOW_TIMING) else { return };
    rig.cluster.launch_all();
    rig.cluster.await_leader("server3");
    let term = |rig: &Rig| {
        let report = rig.cluster.status(&["--json"]).json().pop().unwrap_or_default();
        let rows = report["servers"].as_array().cloned().unwrap_or_default();
        let leader = rows.into_iter().find(|row| row["role"] == "leader");
        leader.map(|row| (row["id"].clone(), row["term"].clone()))
    };
    let before = term(&rig);
    assert!(before.is_some());
    let writers = [Writer::stream("stream", rig.sender())];
    await_progress(&writers[0]);
    rig.machine.hold(&[0]);
    await_progress(&writers[0]);
    // Wait longer than the failure timeout.
    std::thread::sleep(Duration::from_secs(6));
    await_progress(&writers[0]);
    assert_eq!(term(&rig), before);
    rig.machine.release(&[0]);
    rig.await_healthy();
    rig.check(&writers, true);
    assert_eq!(term(&rig), before);
}
