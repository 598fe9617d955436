//! Checks that the servers keep files through corruption, a small disk and their own replacement.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;

use super::disk_full;
use super::resize::{await_voters, member};
use crate::support::cluster::{Cluster, Options};
use crate::support::copies::{copies, download, has_exactly, sample};
use crate::support::run::RunOutput;
use crate::support::wait_until;

const IDS: [&str; 3] = ["server1", "server2", "server3"];
/// Two pieces and a bit.
const SIZE: usize = 530_000;

fn upload(cluster: &Cluster, name: &str, bytes: &[u8]) -> RunOutput {
    fs::write(cluster.path(name), bytes).unwrap();
    cluster.syncnet(&["send", "--timeout", "60", "--file", name, "ops"], "")
}

/// Checks that a server serves exactly these files, whose names must be in alphabetical order.
#[track_caller]
fn assert_serves(cluster: &Cluster, id: &str, files: &[Vec<u8>]) {
    let (ran, downloaded) = download(cluster, (id, "ops", 0), &["--timeout", "60"]);
    assert!(ran.status.success() && downloaded.values().eq(files), "{id}: {:?} {ran:?}", downloaded.keys());
}

#[track_caller]
fn await_copies(cluster: &Cluster, ids: &[&str], files: &[Vec<u8>]) {
    wait_until("the servers have intact copies", || ids.iter().all(|id| has_exactly(cluster, id, files)));
}

/// Flips a bit in a server's only copy.
fn flip(cluster: &Cluster, id: &str, offset: usize) {
    let (name, bytes) = copies(cluster, id).pop_first().unwrap();
    let file = OpenOptions::new().write(true).open(cluster.path(&format!("{id}/files/{name}"))).unwrap();
    file.write_all_at(&[bytes[offset] ^ 1], offset as u64).unwrap();
}

#[test]
fn corrupt_and_deleted_copies_are_repaired_and_never_served() {
    let cluster = Cluster::start(Options { secret: true, slow_timing: true, ..Options::default() });
    let files = [sample(1, SIZE)];
    upload(&cluster, "a.bin", &files[0]).code(0);
    await_copies(&cluster, &IDS, &files);

    flip(&cluster, "server1", 300_000);
    fs::remove_dir_all(cluster.path("server2/files")).unwrap();
    IDS.iter().for_each(|id| assert_serves(&cluster, id, &files));
    await_copies(&cluster, &IDS, &files);
    assert!(cluster.log("server1").contains("is corrupt: piece 1 does not match"));
    for id in IDS {
        assert!(!cluster.log(id).contains("data lost") && !cluster.path(&format!("{id}/quarantine")).exists(), "{id}");
        assert!(!cluster.log(id).contains("file link with"), "{}", cluster.log(id));
    }

    IDS.iter().for_each(|id| flip(&cluster, id, SIZE - 1));
    let (ran, downloaded) = download(&cluster, ("server3", "ops", 0), &["--timeout", "2"]);
    assert!(!ran.status.success() && downloaded.is_empty(), "{:?} {ran:?}", downloaded.keys());
}

#[test]
#[ignore = "CI: needs root"]
fn a_small_disk_rejects_an_upload_while_chat_goes_on() {
    if !disk_full::can_mount() {
        return;
    }
    let cluster = disk_full::start();
    // It would fit on the disk, but not beside the 20 MiB that are reserved for the log.
    let rejected = upload(&cluster, "large.bin", &sample(1, 5 << 20));
    assert!(!rejected.status.success() && rejected.stderr.contains("left for files"), "{rejected:?}");
    cluster.syncnet(&["send", "ops", "still here"], "").code(0);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["still here"]);
    let files = [sample(2, 1000)];
    upload(&cluster, "small.bin", &files[0]).code(0);
    assert_serves(&cluster, "server1", &files);
    assert_eq!(fs::read_dir(disk_full::data(&cluster).join("files")).unwrap().count(), 1);
}

#[test]
fn replacing_every_server_keeps_the_files() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let files = [sample(1, SIZE), Vec::new()];
    upload(&cluster, "a.bin", &files[0]).code(0);
    upload(&cluster, "empty", &files[1]).code(0);
    let successors = ["server4", "server5", "server6"];
    for (old, new) in IDS.into_iter().zip(successors) {
        cluster.join(new, old, &[]);
        member(&cluster, &format!("replace {old} {new}"));
        assert_eq!(cluster.await_exit(old), Some(0));
        fs::remove_dir_all(cluster.path(old)).unwrap();
    }
    await_voters(&cluster, &[4, 5, 6]);
    await_copies(&cluster, &successors, &files);
    successors.iter().for_each(|id| assert_serves(&cluster, id, &files));
}
