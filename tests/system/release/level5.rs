//! Tests compatibility with release 30973f4 (feature level 5). The files in `30973f4/` were written by that release.

use std::fs;
use std::path::{Path, PathBuf};

use syncnet::chat::State;
use syncnet::storage::log::checkpoint;

use super::client::Client;
use super::replay::{checkpoints, replay};
use super::{conversation, history, recorded, transcript};
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::environment::isolated;
use crate::support::run::run;

/// The checkpoint interval is larger than the number of commands in one round of the recorded history.
const LOG: &str = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 120";

fn fixture(name: &str) -> PathBuf {
    recorded("30973f4").join(name)
}

fn configured() -> Cluster {
    Cluster::configured(Options { cluster: LOG, single_server: true, slow_timing: true, ..Options::default() })
}

fn start(mut cluster: Cluster, programs: &Path) -> Cluster {
    cluster.programs = programs.to_path_buf();
    cluster.launch_all();
    cluster.await_leader("server1");
    super::await_highest_level(&cluster);
    cluster
}

/// Unpacks the data directory, which has a checkpoint after each of the history's two rounds.
fn unpacked() -> Cluster {
    let cluster = configured();
    let tar = isolated("tar").arg("-xzf").arg(fixture("data.tar.gz")).current_dir(cluster.path("")).status();
    assert!(tar.expect("tar").success());
    cluster
}

/// Unpacks the data directory and deletes its last checkpoint, so that a server loads the first round from a checkpoint
/// and replays the second round from the log.
fn unpacked_with_tail() -> Cluster {
    let cluster = unpacked();
    let last = checkpoints(&cluster).pop().expect("a checkpoint").applied();
    fs::remove_file(cluster.path("server1").join(checkpoint::file_name(last))).expect("a writable file");
    cluster
}

/// The digest covers the result of every command. The test also compares the whole state, because otherwise servers
/// that start from different checkpoints could diverge later.
#[test]
fn the_log_replays_to_the_checkpoints_of_the_release() {
    let cluster = unpacked();
    let [first, last] = &checkpoints(&cluster)[..] else { panic!("expected two checkpoints") };
    for (from, to) in [(&State::new(), first), (first, last), (&State::new(), last)] {
        let replayed = replay(&cluster, from.clone(), to.applied());
        assert_eq!(replayed.digest(), to.digest(), "entries {} to {}", from.applied(), to.applied());
        assert_eq!(replayed, *to);
    }
}

/// The release counted the two deleted messages of each team's room as unread.
fn data_script() -> String {
    let script = fs::read_to_string(fixture("data.txt")).expect("a readable file");
    script.replace(r#"⚠","unread":5"#, r#"⚠","unread":3"#).replace(r#"⚠","unread":4"#, r#"⚠","unread":2"#)
}

#[test]
fn a_restored_data_directory_keeps_accounts_tokens_and_private_rooms() {
    let cluster = unpacked_with_tail();
    super::restore_server1(&cluster, "server1");
    // A restore closes the session that was in a room.
    let (script, file) = (data_script(), cluster.path("data.txt"));
    fs::write(&file, script.replace(r#""members":1"#, r#""members":0"#)).expect("a writable directory");
    transcript::play(&file, &start(cluster, &current_build()));
}

#[test]
fn a_data_directory_keeps_accounts_tokens_and_private_rooms() {
    let mut cluster = start(unpacked_with_tail(), &current_build());
    fs::write(cluster.path("data.txt"), data_script()).expect("a writable directory");
    transcript::play(&cluster.path("data.txt"), &cluster);
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    run(cluster.command("syncnetctl", &["log", "verify", "server1"]), "").code(0);
}

fn native_script() -> String {
    fs::read_to_string(fixture("native.txt")).expect("a readable file")
}

fn play_native(script: &str, programs: &Path) {
    conversation::play(script, &start(configured(), programs).address("server1"));
}

#[test]
fn native_clients_get_the_recorded_responses() {
    // The release kept counting a mention after an edit had removed it. These are the room's name, topic, members,
    // position, seq, privacy, archive flag and unread count, followed by the count of mentions.
    let room = "0873616c617269657300010f04010104";
    let (script, wrong) = (native_script(), format!("{room}01"));
    assert_eq!(script.matches(&wrong).count(), 2);
    play_native(&script.replace(&wrong, &format!("{room}00")), &current_build());
}

#[test]
fn http_clients_get_the_recorded_responses() {
    transcript::play(&fixture("http.txt"), &start(configured(), &current_build()));
}

#[test]
fn websocket_clients_get_the_recorded_responses() {
    // The release counted the owner's own message as unread.
    let (cluster, own) = (configured(), r#""standing":"owner","topic":"","unread":"#);
    let script = fs::read_to_string(fixture("websocket.txt")).expect("a readable file");
    // It did not count another user's message in a room that the owner had never read.
    let missed = r#""standing":"owner","topic":"Störungen ⚠","unread":"#;
    let script = script.replacen(&format!("{missed}0"), &format!("{missed}1"), 1);
    let file = cluster.path("websocket.txt");
    fs::write(&file, script.replace(&format!("{own}1"), &format!("{own}0"))).expect("a writable directory");
    transcript::play(&file, &start(cluster, &current_build()));
}

/// Replays the recordings against the release that produced them. This fails if a recording was edited to match a later
/// build.
pub fn verify_recordings(release: &Path) {
    play_native(&native_script(), release);
    transcript::play(&fixture("http.txt"), &start(configured(), release));
    transcript::play(&fixture("websocket.txt"), &start(configured(), release));
    transcript::play(&fixture("data.txt"), &start(unpacked_with_tail(), release));
}

fn release() -> PathBuf {
    std::env::var_os("SYNCNET_RELEASE").expect("SYNCNET_RELEASE names the programs of 30973f4").into()
}

#[test]
#[ignore = "writes tests/system/release/30973f4"]
fn record_data_directory() {
    let mut cluster = start(configured(), &release());
    let address = cluster.address("server1");
    let mut filler = Client::open(&address, "filler", 0xFF);
    let room = filler.find_or_create("filler");
    for round in 1..=2 {
        history::write(&address, round);
        assert_eq!(checkpoints(&cluster).len(), usize::from(round) - 1);
        while checkpoints(&cluster).len() < usize::from(round) {
            filler.post(room, "until the next checkpoint");
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
    }
    assert_eq!(cluster.stop("server1").0.code(), Some(0));
    let mut tar = isolated("tar");
    tar.args(["-I", "gzip -9", "-cf"]).arg(fixture("data.tar.gz")).arg("server1").current_dir(cluster.path(""));
    assert!(tar.status().expect("tar").success());
}

#[test]
#[ignore = "writes tests/system/release/30973f4"]
fn record_responses() {
    transcript::record(&fixture("http.txt"), &start(configured(), &release()));
    transcript::record(&fixture("websocket.txt"), &start(configured(), &release()));
    transcript::record(&fixture("data.txt"), &start(unpacked_with_tail(), &release()));
}
