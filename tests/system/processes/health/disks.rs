//! Fills, freezes and corrupts the disks of a running cluster.

use std::fs;
use std::os::unix::fs::{FileExt, MetadataExt};

use super::{await_check, await_log, check, metric, readiness};
use crate::processes::disk_full::{can_mount, data_of, launch_on_small_disk};
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

const SMALL_SEGMENTS: &str = "[log]\nsegment_size = \"1MiB\"";

/// Takes all free space, and posts until the server has used up its preallocated segments.
fn fill(cluster: &Cluster, id: &str) {
    fs::write(data_of(cluster, id).join("ballast"), vec![1; 41 << 20]).expect_err("a small file system");
    let lines = format!("{}\n", "x".repeat(50_000)).repeat(10);
    wait_until("the log writer waits for space", || {
        let args = ["-s", &cluster.address("server3"), "send", "--timeout", "1", "ballast"];
        cluster.syncnet(&args, &lines);
        cluster.log(id).contains("will not acknowledge writes")
    });
}

fn member(cluster: &Cluster, args: &[&str]) -> RunOutput {
    run(cluster.command("syncnetctl", &[&["member"], args, &["--config", "cluster.toml"]].concat()), "")
}

#[test]
#[ignore = "CI: needs root"]
fn full_disks_do_not_count_toward_the_quorum() {
    if !can_mount() {
        return;
    }
    let options = Options { cluster: SMALL_SEGMENTS, secret: true, slow_timing: true, ..Options::default() };
    let mut cluster = Cluster::configured(options);
    cluster.launch("server3");
    ["server1", "server2"].into_iter().for_each(|id| launch_on_small_disk(&mut cluster, id, 40));
    cluster.await_leader("server3");
    assert_eq!(metric(&cluster, "server2", "syncnet_tolerated_failures"), 1);

    fill(&cluster, "server1");
    let report = check(&cluster, &[]).code(1);
    assert!(report.stdout.starts_with("SYNCNET WARNING - the disk of server1 is full |"), "{report:?}");
    assert!(report.stdout.contains("\nRemedy: free space on server1"), "{report:?}");
    assert_eq!(readiness(&cluster, "server1"), "not ready: this server's disk is full");
    wait_until("all servers know", || metric(&cluster, "server2", "syncnet_voters_connected") == 2);
    assert_eq!(metric(&cluster, "server3", "syncnet_problem{code=\"disk_full\"}"), 1);
    for output in [member(&cluster, &["list"]).code(0), cluster.status(&[]).code(1)] {
        assert!(
            output.stdout.contains("tolerates 0 failures") && output.stdout.contains("server1 is full"),
            "{output:?}"
        );
    }
    let rejected = member(&cluster, &["remove", "server2"]).code(1);
    assert!(rejected.stderr.contains("2 of server1, server3, but the disk of server1 is full"), "{rejected:?}");
    cluster.syncnet(&["send", "ops", "with one full disk"], "").code(0);

    fill(&cluster, "server2");
    let report = check(&cluster, &[]).code(2);
    let reason =
        "only 1 of 3 voters store writes, 2 are needed; the disk of server1 is full; the disk of server2 is full";
    assert!(report.stdout.starts_with(&format!("SYNCNET CRITICAL - {reason} |")), "{report:?}");
    wait_until("the leader is not ready", || {
        readiness(&cluster, "server3") == "not ready: the cluster cannot commit writes"
    });
    assert!(member(&cluster, &["list"]).stdout.contains("No quorum: only 1 of 3 voters"));
    assert!(cluster.get("server3", "/ops/json?poll=1").contains("with one full disk"));

    ["server1", "server2"].iter().for_each(|id| fs::remove_file(data_of(&cluster, id).join("ballast")).unwrap());
    await_check(&cluster, "SYNCNET OK").code(0);
    cluster.syncnet(&["send", "ops", "after"], "").code(0);
}

#[test]
#[ignore = "CI: needs root"]
fn the_frozen_disk_of_an_idle_server_is_reported() {
    let options = Options { cluster: SMALL_SEGMENTS, single_server: true, ..Options::default() };
    let mut cluster = Cluster::configured(options);
    let mount = "cd \"$0\" && mount -o loop image server1 && exec \"$@\"";
    let create = format!("cd \"$0\" && mkdir server1 && truncate -s 64M image && mkfs.ext4 -q image && {mount}");
    let dir = cluster.path("").display().to_string();
    let created = isolated("unshare").args(["-m", "sh", "-c", &create, &dir, "rmdir", "server1/lost+found"]).output();
    if !created.is_ok_and(|output| output.status.success()) {
        return skip(Skip::NoLoopDevice);
    }
    cluster.launch_under("server1", &["unshare", "-m", "sh", "-c", mount, &dir]);
    cluster.await_leader("server1");
    let device = |path| fs::metadata(path).unwrap().dev();
    assert_ne!(device(data_of(&cluster, "server1")), device(cluster.path("")), "not the test's own file system");
    // The shell thaws the file system when its input closes, even if this test is killed.
    let mut freezer = isolated("sh");
    freezer.args(["-c", "fsfreeze -f \"$0\" && read -r _; fsfreeze -u \"$0\""]);
    let mut freezer = freezer.arg(data_of(&cluster, "server1")).stdin(std::process::Stdio::piped()).spawn().unwrap();
    wait_until("the stall is reported", || {
        readiness(&cluster, "server1") == "not ready: this server's disk does not respond"
    });
    assert!(check(&cluster, &[]).code(2).stdout.contains("the disk of server1 does not respond"));
    assert!(freezer.wait().unwrap().success());
    await_check(&cluster, "SYNCNET OK").code(0);
}

#[test]
fn a_record_that_is_corrupt_on_all_servers_is_critical() {
    let options = Options { cluster: "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 50", ..Options::default() };
    let mut cluster = Cluster::start(options);
    cluster.syncnet(&["send", "old", "the oldest message"], "").code(0);
    cluster.syncnet(&["send", "ops"], &format!("{}\n", "x".repeat(50_000)).repeat(160)).code(0);
    cluster.await_applied();
    let servers = ["server1", "server2", "server3"];
    for id in servers {
        cluster.stop(id);
        let path = cluster.path(id).join("log/00000000000000000000.seg");
        let at = fs::read(&path).unwrap().windows(10).position(|bytes| bytes == b"the oldest").unwrap();
        fs::File::options().write(true).open(path).unwrap().write_all_at(b"??", at as u64).unwrap();
    }
    cluster.launch_all();
    let _readers =
        servers.map(|id| cluster.spawn_syncnet(&["-s", &cluster.address(id), "tail", "--after", "0", "old"]));
    servers.iter().for_each(|id| await_log(&cluster, id, "damaged:"));
    wait_until("all servers report it", || check(&cluster, &[]).stdout.matches("has unreadable entries").count() == 3);
    check(&cluster, &[]).code(2);
    wait_until("no server is ready", || servers.iter().all(|id| readiness(&cluster, id) != "ready"));
}
