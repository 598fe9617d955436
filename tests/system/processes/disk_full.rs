//! Checks that a full disk causes no crash or data loss: the server keeps serving reads, waits for space and then
//! continues.

use std::fs;
use std::path::{Path, PathBuf};

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::Running;
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

/// Size of the data file system in MiB: a few 1 MiB segments, plus the reserve that the server leaves free.
const SIZE_MIB: u64 = 24;

/// Returns a script that runs a command with a private tmpfs mounted on a directory: `sh -c SCRIPT DIR COMMAND…`.
fn mount_script(size_mib: u64) -> String {
    format!("mount -t tmpfs -o size={size_mib}m tmpfs \"$0\" && exec \"$@\"")
}

/// Checks whether this process may mount file systems, and prints a skip message if not.
pub fn can_mount() -> bool {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let tried = isolated("unshare").args(["-m", "sh", "-c", &mount_script(1)]).arg(dir.path()).arg("true").output();
    let permitted = tried.is_ok_and(|tried| tried.status.success());
    if !permitted {
        skip(Skip::NoNamespaces);
    }
    permitted
}

/// Starts a single server with its data directory on a small file system.
pub fn start() -> Cluster {
    let options =
        Options { cluster: "[log]\nsegment_size = \"1MiB\"", single_server: true, unicast: true, ..Options::default() };
    let mut cluster = Cluster::configured(options);
    launch_on_small_disk(&mut cluster, "server1", SIZE_MIB);
    cluster.await_leader("server1");
    cluster
}

pub fn launch_on_small_disk(cluster: &mut Cluster, id: &str, size_mib: u64) {
    fs::create_dir(cluster.path(id)).expect("a writable directory");
    let dir = cluster.path(id).display().to_string();
    cluster.launch_under(id, &["unshare", "-m", "sh", "-c", &mount_script(size_mib), &dir]);
}

pub fn data(cluster: &Cluster) -> PathBuf {
    data_of(cluster, "server1")
}

/// Returns the path of the data directory inside the server's mount namespace.
pub fn data_of(cluster: &Cluster, id: &str) -> PathBuf {
    let root = format!("/proc/{}/root", cluster.process(id).as_raw_nonzero());
    Path::new(&root).join(cluster.path(id).strip_prefix("/").expect("an absolute path"))
}

fn log(cluster: &Cluster) -> String {
    fs::read_to_string(cluster.path("server1.log")).expect("a log")
}

/// Fills the file system until `left` MiB are free.
fn leave_free(cluster: &Cluster, left: u64) {
    let free = || {
        let stat = rustix::fs::statvfs(data(cluster)).expect("a file system");
        (stat.f_bavail * stat.f_frsize) >> 20
    };
    assert!(free() <= SIZE_MIB, "not the small test file system");
    let size = free().saturating_sub(left) << 20;
    fs::write(data(cluster).join("ballast"), vec![1; size as usize]).expect("enough space for the ballast");
}

/// Sends more data than fits on the disk, and waits until the server notices. Returns the lines and the sending
/// process.
fn fill(cluster: &Cluster) -> (Vec<String>, Running) {
    leave_free(cluster, 3);
    let lines: Vec<String> = (0..600).map(|n| format!("{n} {}", "x".repeat(10_000))).collect();
    let mut sender = cluster.spawn_syncnet(&["send", "--json", "--timeout", "0", "ops"]);
    sender.write_stdin(&lines.join("\n"));
    wait_until("the server logs that the disk is full", || {
        log(cluster).contains("this server will not acknowledge writes until disk space is freed")
    });
    (lines, sender)
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_waits_for_disk_space_and_loses_nothing() {
    if !can_mount() {
        return;
    }
    let mut cluster = start();
    let (lines, sender) = fill(&cluster);
    // Reads still work.
    let stale = cluster.tail("server1", "ops", 0, &["--stale"]);
    let shown = stale.code(0).texts("text").len();
    assert!(shown > 0 && shown < lines.len(), "{shown} of {}", lines.len());
    fs::remove_file(data(&cluster).join("ballast")).expect("an existing file");
    let sent = sender.wait().code(0);
    assert_eq!(sent.numbers("line").len(), lines.len());
    assert_eq!(cluster.messages("server1", "ops").texts("text"), lines);
    assert!(log(&cluster).contains("disk space is available again"));
    let (status, _) = cluster.stop("server1");
    assert_eq!(status.code(), Some(0));
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_that_waits_for_space_can_be_stopped() {
    if !can_mount() {
        return;
    }
    let mut cluster = start();
    let (_, sender) = fill(&cluster);
    let (status, _) = cluster.stop("server1");
    assert_eq!(status.code(), Some(0), "{}", log(&cluster));
    drop(sender);
}
