//! Tests partial and total data corruption. A server in a three-server cluster repairs itself without operator action.
//! A standalone server reports where the corruption is.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::support::cluster::{Cluster, Options};
use crate::support::data::{self, ENTRY, SEAL, STATE};
use crate::support::run::run;
use crate::support::wait_until;

/// Small segments and frequent checkpoints, so that there are several of each.
const LOG: &str = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 100";
/// Time limit for a repair.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns numbered messages of about 10 KiB. A hundred of them fill a segment.
fn large_messages(from: usize, to: usize) -> Vec<String> {
    (from..=to)
        .map(|n| format!("message {n} {}", char::from(b'a' + (n % 26) as u8).to_string().repeat(10_000)))
        .collect()
}

fn small_messages(from: usize, to: usize) -> Vec<String> {
    (from..=to).map(|n| format!("message {n}")).collect()
}

fn send(cluster: &Cluster, texts: &[String]) {
    let sent = cluster.syncnet(&["send", "--json", "ops"], &texts.join("\n")).code(0);
    assert_eq!(sent.numbers("line").len(), texts.len());
}

/// The expected state of the quarantine directory after a repair.
enum Quarantine {
    /// The corrupt data must have been quarantined.
    Filled,
    /// No expectation: the data was repaired in place, rebuilt or missing.
    Any,
}

/// Waits until the cluster is healthy and no server is repairing.
#[track_caller]
fn await_repaired(cluster: &Cluster) {
    let deadline = Instant::now() + REPAIR_TIMEOUT;
    loop {
        let status = cluster.status(&["--json", "--timeout", "1"]);
        if status.status.success() {
            let report = status.json().remove(0);
            let rows = report["servers"].as_array().expect("rows").clone();
            assert!(rows.iter().all(|row| row["repairing"] == false), "{report}");
            return;
        }
        assert!(Instant::now() < deadline, "not repaired: {status:?}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Asserts that all servers return exactly these messages, with identical output.
#[track_caller]
fn assert_all_have(cluster: &Cluster, texts: &[String]) {
    let expected = cluster.messages("server2", "ops");
    assert!(expected.texts("text") == texts, "server2 doesn't have the {} messages", texts.len());
    for id in ["server1", "server3"] {
        let found = cluster.messages(id, "ops");
        assert_eq!(found.numbers("seq"), expected.numbers("seq"), "at {id}");
        assert!(found.stdout == expected.stdout, "{id} differs from server2");
    }
}

/// Returns a three-server cluster whose logs have several segments and checkpoints, and the data directory of
/// `server1`, which is stopped.
fn populated_cluster(texts: &[String]) -> (Cluster, PathBuf) {
    let mut cluster = Cluster::start(Options { cluster: LOG, ..Options::default() });
    send(&cluster, texts);
    let server1 = cluster.path("server1");
    assert_eq!(cluster.messages("server1", "ops").numbers("seq").len(), texts.len());
    wait_until("server1 has checkpoints and indexes", || {
        !data::files(&server1.join("checkpoint"), "ckpt").is_empty()
            && !data::files(&server1.join("log"), "idx").is_empty()
    });
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    assert!(data::segments(&server1).len() >= 4, "not enough segments");
    (cluster, server1)
}

/// Corrupts the data of `server1` while it is stopped. Checks that the other servers keep working, and that `server1`
/// recovers all acknowledged messages, stays intact after a restart and counts toward a majority.
fn assert_repairs_itself(corrupt: impl FnOnce(&Path), quarantine: Quarantine) {
    let mut texts = large_messages(1, 450);
    let (cluster, server1) = populated_cluster(&texts);
    corrupt(&server1);
    assert_recovers(cluster, &server1, &mut texts, quarantine);
}

fn assert_recovers(mut cluster: Cluster, server1: &Path, texts: &mut Vec<String>, quarantine: Quarantine) -> Cluster {
    let mut send_more = |cluster: &Cluster| {
        let next = small_messages(texts.len() + 1, texts.len() + 5);
        send(cluster, &next);
        texts.extend(next);
        texts.clone()
    };
    send_more(&cluster);
    cluster.launch("server1");
    send_more(&cluster);
    await_repaired(&cluster);
    let all = send_more(&cluster);
    assert_all_have(&cluster, &all);
    if let Quarantine::Filled = quarantine {
        let quarantined = fs::read_dir(server1.join("quarantine")).map(Iterator::count).unwrap_or(0);
        assert!(quarantined > 0, "nothing was quarantined");
    }

    // The repair must be durable.
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    cluster.launch("server1");
    await_repaired(&cluster);
    assert_all_have(&cluster, &all);

    // With only two servers left, the majority needs server1's vote and its acknowledgments.
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    let all = send_more(&cluster);
    assert!(cluster.messages("server1", "ops").texts("text") == all, "server1 lacks messages");
    cluster
}

#[test]
fn a_bit_flipped_in_an_old_message_is_repaired_from_the_others() {
    assert_repairs_itself(|server1| data::entry_with(server1, "message 7 ").flip_payload(), Quarantine::Any);
}

#[test]
fn a_bit_flipped_in_an_old_records_header_is_repaired_from_the_others() {
    assert_repairs_itself(|server1| data::entry_with(server1, "message 7 ").flip_header(), Quarantine::Any);
}

#[test]
fn a_bit_flipped_in_the_last_synced_record_is_not_mistaken_for_a_torn_write() {
    assert_repairs_itself(
        |server1| {
            let (entry, seal) = (data::last(server1, ENTRY), data::last(server1, SEAL));
            assert!((&entry.segment, entry.offset) < (&seal.segment, seal.offset), "{entry:?} isn't sealed: {seal:?}");
            entry.flip_payload();
        },
        Quarantine::Any,
    );
}

#[test]
fn a_server_with_a_corrupt_vote_rejoins_with_a_new_identity() {
    let mut texts = large_messages(1, 450);
    let (mut cluster, server1) = populated_cluster(&texts);
    // Force an election, so that the vote is written to the newest segment and no later segment header has a copy.
    cluster.launch("server1");
    cluster.await_leader("server3");
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    cluster.launch("server3");
    cluster.await_leader("server3");
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    let vote = data::last(&server1, STATE);
    assert_eq!(Some(&vote.segment), newest_with_records(&server1).as_ref(), "{vote:?}");
    let identity = fs::read(server1.join("identity")).expect("an identity");
    vote.flip_payload();
    // A clean shutdown writes a seal record that contains a copy of the vote, so corrupt those records too.
    let seals = data::all(&server1, SEAL);
    let after = |seal: &&data::RecordLocation| (&seal.segment, seal.offset) > (&vote.segment, vote.offset);
    seals.iter().filter(after).for_each(data::RecordLocation::flip_payload);
    // Keep the cluster alive, because dropping it removes the directory.
    let _cluster = assert_recovers(cluster, &server1, &mut texts, Quarantine::Filled);
    assert_ne!(fs::read(server1.join("identity")).expect("an identity"), identity);
}

/// Returns the active segment. A later one may already be preallocated.
fn newest_with_records(data: &Path) -> Option<PathBuf> {
    let written = |segment: &PathBuf| fs::read(segment).is_ok_and(|bytes| bytes.get(12).is_some_and(|kind| *kind != 0));
    data::segments(data).into_iter().rfind(written)
}

#[test]
fn a_server_recovers_from_a_corrupt_checkpoint() {
    assert_repairs_itself(
        |server1| {
            let newest = data::files(&server1.join("checkpoint"), "ckpt").pop().expect("a checkpoint");
            let length = fs::metadata(&newest).expect("a checkpoint").len();
            data::flip(&newest, length as usize / 2);
        },
        Quarantine::Any,
    );
}

#[test]
fn a_server_recovers_when_all_checkpoints_are_corrupt() {
    assert_repairs_itself(
        |server1| {
            for checkpoint in data::files(&server1.join("checkpoint"), "ckpt") {
                let length = fs::metadata(&checkpoint).expect("a checkpoint").len();
                data::flip(&checkpoint, length as usize / 2);
            }
        },
        Quarantine::Any,
    );
}

#[test]
fn a_corrupt_index_is_rebuilt() {
    assert_repairs_itself(
        |server1| {
            let oldest = data::files(&server1.join("log"), "idx").remove(0);
            let length = fs::metadata(&oldest).expect("an index").len();
            data::flip(&oldest, length as usize / 2);
        },
        Quarantine::Any,
    );
}

#[test]
fn a_segment_that_is_missing_in_the_middle_is_repaired_from_the_others() {
    assert_repairs_itself(|server1| fs::remove_file(&data::segments(server1)[1]).expect("a segment"), Quarantine::Any);
}

#[test]
fn a_torn_write_is_truncated() {
    assert_repairs_itself(data::tear, Quarantine::Any);
}

#[test]
fn a_server_without_its_log_rejoins_as_new() {
    assert_repairs_itself(|server1| data::empty(&server1.join("log")), Quarantine::Filled);
}

#[test]
fn a_server_without_its_directory_rejoins_as_new() {
    assert_repairs_itself(|server1| fs::remove_dir_all(server1).expect("a directory"), Quarantine::Any);
}

#[test]
fn a_server_with_a_corrupt_identity_rejoins_as_new() {
    assert_repairs_itself(
        |server1| {
            let identity = server1.join("identity");
            let length = fs::metadata(&identity).expect("an identity").len();
            data::flip(&identity, length as usize / 2);
        },
        Quarantine::Filled,
    );
}

// --- Single server -------------------------------------------------------------------------------

/// Returns a stopped single server with several segments.
fn populated_single_server(log: &'static str, texts: &[String]) -> (Cluster, PathBuf) {
    let mut cluster = Cluster::start(Options { cluster: log, single_server: true, ..Options::default() });
    send(&cluster, texts);
    let server1 = cluster.path("server1");
    if log == LOG {
        wait_until("the server has checkpoints and indexes", || {
            !data::files(&server1.join("checkpoint"), "ckpt").is_empty()
                && !data::files(&server1.join("log"), "idx").is_empty()
        });
    }
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    (cluster, server1)
}

/// Checks that a single server exits and reports the location of the corruption, and that it has all messages once the
/// data is restored.
fn assert_single_server_exits(corrupt: impl FnOnce(&Path) -> String) {
    let texts = large_messages(1, 150);
    // Without a checkpoint, the whole log is needed.
    let (mut cluster, server1) = populated_single_server("[log]\nsegment_size = \"1MiB\"", &texts);
    let backup = cluster.path("kept");
    copy(&server1, &backup);
    let location = corrupt(&server1);
    for _ in 0..2 {
        let ran = run(cluster.server_command("server1"), "").code(5);
        assert!(ran.stderr.contains("damaged: "), "{ran:?}");
        assert!(ran.stderr.contains(&location), "no {location}: {ran:?}");
    }
    fs::remove_dir_all(&server1).expect("a directory");
    copy(&backup, &server1);
    cluster.launch("server1");
    cluster.await_leader("server1");
    assert!(cluster.messages("server1", "ops").texts("text") == texts, "messages are lost");
}

/// Checks that a single server recovers from the corruption without losing messages.
fn assert_single_server_recovers(corrupt: impl FnOnce(&Path)) {
    let mut texts = large_messages(1, 250);
    let (mut cluster, server1) = populated_single_server(LOG, &texts);
    corrupt(&server1);
    cluster.launch("server1");
    cluster.await_leader("server1");
    let next = small_messages(251, 260);
    send(&cluster, &next);
    texts.extend(next);
    assert!(cluster.messages("server1", "ops").texts("text") == texts, "messages are lost");
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a writable directory");
    for entry in fs::read_dir(from).expect("a directory") {
        let path = entry.expect("a readable directory").path();
        let to = to.join(path.file_name().expect("a file"));
        if path.is_dir() {
            copy(&path, &to);
        } else {
            fs::copy(&path, &to).expect("a writable directory");
        }
    }
}

#[test]
fn a_single_server_reports_the_offset_of_a_corrupt_message() {
    assert_single_server_exits(|server1| {
        let entry = data::entry_with(server1, "message 7 ");
        entry.flip_payload();
        entry.name()
    });
}

#[test]
fn a_single_server_reports_the_offset_of_a_corrupt_header() {
    assert_single_server_exits(|server1| {
        let entry = data::entry_with(server1, "message 7 ");
        entry.flip_header();
        entry.name()
    });
}

#[test]
fn a_single_server_reports_the_offset_of_a_corrupt_last_record() {
    assert_single_server_exits(|server1| {
        let entry = data::last(server1, ENTRY);
        entry.flip_payload();
        entry.name()
    });
}

#[test]
fn a_single_server_reports_the_offset_of_a_corrupt_vote() {
    assert_single_server_exits(|server1| {
        let vote = data::last(server1, STATE);
        vote.flip_payload();
        vote.name()
    });
}

#[test]
fn a_single_server_reports_a_missing_segment() {
    assert_single_server_exits(|server1| {
        let segments = data::segments(server1);
        fs::remove_file(&segments[0]).expect("a segment");
        "at offset ".to_string()
    });
}

#[test]
fn a_single_server_reports_an_emptied_log() {
    assert_single_server_exits(|server1| {
        data::empty(&server1.join("log"));
        "at offset ".to_string()
    });
}

#[test]
fn a_single_server_reports_a_corrupt_identity() {
    assert_single_server_exits(|server1| {
        data::flip(&server1.join("identity"), 20);
        "identity at offset ".to_string()
    });
}

#[test]
fn a_single_server_truncates_a_torn_write() {
    assert_single_server_recovers(data::tear);
}

#[test]
fn a_single_server_rebuilds_a_corrupt_checkpoint_and_index() {
    assert_single_server_recovers(|server1| {
        let newest = data::files(&server1.join("checkpoint"), "ckpt").pop().expect("a checkpoint");
        let oldest = data::files(&server1.join("log"), "idx").remove(0);
        for file in [newest, oldest] {
            let length = fs::metadata(&file).expect("a file").len();
            data::flip(&file, length as usize / 2);
        }
    });
}
