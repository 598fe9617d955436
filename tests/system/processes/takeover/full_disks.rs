//! Takeovers on disks that have no space for a second copy of the data.

use tempfile::TempDir;

use super::*;
use crate::processes::disk_full::can_mount;
use crate::support::copies::{has_exactly, sample};
use crate::support::environment::isolated;

const DISK_MIB: u64 = 200;

/// A small file system for each server. Dropping it unmounts them.
struct Disks(TempDir);

impl Drop for Disks {
    fn drop(&mut self) {
        let _ = isolated("umount").arg("--lazy").args(ALL).current_dir(&self.0).status();
    }
}

fn start_on_small_disks() -> (Cluster, Disks) {
    let disks = Disks(tempfile::tempdir().unwrap());
    for id in ALL {
        let mut mount = isolated("mount");
        fs::create_dir(disks.0.path().join(id)).unwrap();
        mount.args(["-t", "tmpfs", "-o", &format!("size={DISK_MIB}m"), "tmpfs", id]).current_dir(&disks.0);
        run(mount, "").code(0);
    }
    let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 500";
    let mut cluster = Cluster::configured(Options { cluster: log, secret: true, ..Options::default() });
    cluster.disks = Some(disks.0.path().to_path_buf());
    start(&mut cluster, &ALL);
    (cluster, disks)
}

fn fill_to_80_percent(cluster: &Cluster) {
    for disk in ALL.map(|id| cluster.data_dir(id).with_file_name("")) {
        let stat = rustix::fs::statvfs(&disk).unwrap();
        let ballast = stat.f_bavail * stat.f_frsize - (DISK_MIB << 20) / 5;
        fs::write(disk.join("ballast"), vec![1; ballast as usize]).unwrap();
    }
}

#[test]
#[ignore = "CI: needs root"]
fn files_need_no_second_copy() {
    if !can_mount() {
        return;
    }
    let (mut cluster, _disks) = start_on_small_disks();
    let files = Vec::from_iter((0..6).map(|seed| sample(seed, 10 << 20)));
    for file in &files {
        fs::write(cluster.path("dump"), file).unwrap();
        cluster.syncnet(&["send", "--file", "dump", "ops"], "").code(0);
    }
    wait_until("all have the files", || ALL.iter().all(|id| has_exactly(&cluster, id, &files)));
    cluster.await_applied();
    cluster.kill_all();
    fill_to_80_percent(&cluster);
    take_over(&mut cluster, "server1");
    ["server2", "server3"].into_iter().for_each(|id| drop(rejoin(&mut cluster, id)));
    await_three_voters(&cluster);
    assert!(ALL.iter().all(|id| has_exactly(&cluster, id, &files)));
    cluster.kill("server1");
    post(&cluster, "server2", "without the survivor");
}

#[test]
#[ignore = "CI: needs root"]
fn a_log_that_does_not_fit_twice_is_shortened_on_request() {
    if !can_mount() {
        return;
    }
    let (mut cluster, _disks) = start_on_small_disks();
    let lines = String::from_iter((0..6_000).map(|n| format!("{n} {}\n", "x".repeat(10_000))));
    cluster.syncnet(&["send", "old"], &lines).code(0);
    post(&cluster, "server1", "recent");
    cluster.await_applied();
    cluster.kill_all();
    fill_to_80_percent(&cluster);
    assert!(at(&cluster, "server1", "restore --take-over --dry-run").code(0).stderr.contains("--skip-history"));
    assert_fails(&cluster, "server1", TAKE_OVER, "--skip-history");
    assert!(at(&cluster, "server1", "restore --take-over --skip-history").code(0).stderr.contains("are left out"));
    start(&mut cluster, &["server1"]);
    for id in ["server2", "server3"] {
        assert!(at(&cluster, id, "rejoin").code(0).stderr.contains("set-aside/1 to another disk"));
        start(&mut cluster, &[id]);
    }
    await_three_voters(&cluster);
    await_status(&cluster, "the data that it has set aside takes");
    cluster.kill("server1");
    post(&cluster, "server2", "without the survivor");
    assert_eq!(texts(&cluster, "server2"), ["recent", "without the survivor"]);
}
