//! Checks that this build is compatible with released versions: their data directories, their clients and mixed-version
//! clusters. `tests/system/release` holds data and responses recorded from release 655b252. [`level5`] covers release 30973f4,
//! and [`recording`] every later one.

mod accounts;
mod client;
mod conversation;
mod downgrade;
mod history;
mod level5;
mod recorder;
mod recording;
mod replay;
mod requests;
mod reverted_edits;
mod takeover;
mod transcript;
mod upgrade;
mod web;

use std::fmt::Write as _;
use std::fs;
use std::io::{BufRead, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use syncnet::model::{Request, Response};
use syncnet::types::FeatureLevel;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::package_dir;
use crate::support::run::run;
use crate::support::terminal::Terminal;

fn recorded(name: &str) -> PathBuf {
    package_dir().join("tests/system/release").join(name)
}

/// Returns the directory with the programs of the release that `scripts/release/upgrade.sh` is testing.
fn released_programs() -> PathBuf {
    std::env::var_os("SYNCNET_RELEASE").expect("SYNCNET_RELEASE: run scripts/release/upgrade.sh").into()
}

/// Returns the cluster's feature level as one server sees it, and the highest level that the server supports.
fn levels(cluster: &Cluster, id: &str) -> (FeatureLevel, FeatureLevel) {
    match client::Client::connect(&cluster.address(id)).request(Request::Status { id: 1 }) {
        Response::Status { row, .. } => (row.level, row.supports),
        other => panic!("{other:?}"),
    }
}

fn await_highest_level(cluster: &Cluster) {
    crate::support::wait_until("the feature level is raised", || {
        cluster.servers.iter().map(|server| levels(cluster, &server.id)).all(|(level, supported)| level == supported)
    });
}

/// Returns a `syncnet` command for a user with their own key file.
fn user_command(cluster: &Cluster, name: &str, args: &[&str]) -> Command {
    let mut command = cluster.command("syncnet", args);
    command
        .env("SYNCNET_USER", name)
        .env("SYNCNET_KEY_FILE", cluster.path(&format!("{name}.key")))
        .env("TERM", "xterm");
    command
}

/// Lines that are sent with an idempotency key when a data directory is recorded, and sent again when it is checked.
const IDEMPOTENT_LINES: &str = "build 7 begins\nbuild 7 is out\n";

/// Returns a text dump of everything that users can see on one server: rooms with their topics and members, all
/// messages and events, and the sequence numbers assigned to `IDEMPOTENT_LINES`.
fn describe_contents(cluster: &Cluster, id: &str) -> String {
    let mut text = String::new();
    // List the rooms first, because disconnected users' names expire after a minute.
    let rooms = conversation::rooms(&cluster.address(id));
    for room in &rooms {
        let (name, members) = (&room.name, room.member_names.join(" "));
        let _ = writeln!(text, "room {name}: {members} | {} | {} {}", room.topic, room.position, room.messages);
    }
    for room in &rooms {
        let _ = writeln!(text, "\n{}", room.name);
        for row in cluster.tail(id, &room.name, 0, &["--events"]).code(0).json() {
            let value = |name: &str| row[name].as_str().unwrap_or_default();
            let _ = match (row["seq"].as_u64(), &row["gap"]) {
                (Some(seq), _) => write!(text, "{seq} {} {} ", row["lamport"], value("time")),
                (None, gap) if gap.is_object() => write!(text, "gap {} {}", gap["from"], gap["to"]),
                _ => write!(text, "{} {} ", value("event"), value("time")),
            };
            let content = ["user", "text", "topic", "name"].map(value).join(" ");
            let _ = match content.char_indices().nth(100) {
                None => writeln!(text, "{}", content.trim_end()),
                Some((at, _)) => writeln!(text, "{}… {} bytes", &content[..at], content.len()),
            };
        }
    }
    let address = cluster.address(id);
    let resent =
        run(user_command(cluster, "ci", &["send", "--json", "--id", "7", "-s", &address, "builds"]), IDEMPOTENT_LINES)
            .code(0);
    let _ = writeln!(text, "\nkey 7: {:?}", resent.numbers("seq"));
    text
}

/// Starts servers on data directories written by an earlier release, and compares their contents with the recording.
fn assert_loads_without_loss(name: &str, single_server: bool) {
    let mut cluster = Cluster::configured(Options { single_server, ..Options::default() });
    let archive = recorded(&format!("{name}.tar.gz"));
    let unpack = isolated("tar").arg("-xzf").arg(archive).current_dir(cluster.path("")).status();
    assert!(unpack.expect("tar").success());
    let ids: Vec<String> = cluster.servers.iter().map(|server| server.id.clone()).collect();
    let verify = |cluster: &Cluster| {
        for id in &ids {
            run(cluster.command("syncnetctl", &["log", "verify", id]), "").code(0);
        }
    };
    verify(&cluster);
    cluster.launch_all();
    cluster.await_healthy();
    let expected = fs::read_to_string(recorded(&format!("{name}.txt"))).expect("a readable file");
    for id in &ids {
        let found = describe_contents(&cluster, id);
        let difference =
            (1..).zip(expected.lines().zip(found.lines())).find(|(_, (expected, found))| expected != found);
        assert_eq!(difference, None, "at {id}");
        assert_eq!(expected.len(), found.len(), "at {id}");
    }
    for id in &ids {
        assert_eq!(cluster.stop(id).0.code(), Some(0), "{id}");
        let log = cluster.log(id);
        assert!(["damaged", "is corrupt", "corrupt locations"].iter().all(|text| !log.contains(text)), "{id}: {log}");
    }
    verify(&cluster);
}

#[test]
fn a_released_data_directory_loads_without_loss() {
    assert_loads_without_loss("alone", true);
}

#[test]
fn a_released_cluster_loads_without_loss() {
    assert_loads_without_loss("three", false);
}

/// Replaces the data directory of `server1` with one that is restored from `source`.
fn restore_server1(cluster: &Cluster, source: &str) {
    let _ = fs::remove_dir_all(cluster.path("source"));
    fs::rename(cluster.path(source), cluster.path("source")).expect("a writable directory");
    let _ = fs::remove_dir_all(cluster.path("server1"));
    let line = "restore --from source --config cluster.toml --data-dir server1 --keep-credentials";
    run(cluster.command("syncnetctl", &line.split(' ').collect::<Vec<_>>()), "").code(0);
    run(cluster.command("syncnetctl", &["log", "verify", "server1"]), "").code(0);
}

/// The start of the log in `alone` was trimmed, so the server that joins and the backup start with a checkpoint.
#[test]
fn a_released_data_directory_restores_without_loss() {
    for (name, source) in [("alone", "server1"), ("three", "server2")] {
        let mut cluster = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
        let archive = recorded(&format!("{name}.tar.gz"));
        let unpack = isolated("tar").arg("-xzf").arg(archive).current_dir(cluster.path("")).status();
        assert!(unpack.expect("tar").success());
        restore_server1(&cluster, source);
        cluster.launch("server1");
        run(cluster.command("syncnetctl", &["backup", "create", "--config", "cluster.toml", "backup"]), "").code(0);
        cluster.kill("server1");
        restore_server1(&cluster, "backup");
        cluster.launch("server1");
        cluster.join("new", "server1", &[]);
        // A restore closes all sessions, so the rooms have no users.
        let without_users = |line: &str| match line.strip_prefix("room ").and_then(|rest| rest.split_once(": ")) {
            Some((room, rest)) => format!("room {room}:  |{}", rest.split_once('|').expect("a topic").1),
            None => line.to_string(),
        };
        let expected = fs::read_to_string(recorded(&format!("{name}.txt"))).expect("a readable file");
        let expected: Vec<String> = expected.lines().map(without_users).collect();
        for id in ["server1", "new"] {
            let found = describe_contents(&cluster, id);
            let difference = expected.iter().zip(found.lines()).find(|(expected, found)| expected != found);
            assert_eq!((difference, expected.len()), (None, found.lines().count()), "{name} at {id}");
        }
    }
}

#[test]
fn released_clients_get_the_recorded_responses() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let script = fs::read_to_string(recorded("conversation.txt")).expect("a readable file");
    conversation::play(&script, &cluster.address("server1"));
}

/// Regenerates the recorded directories of release 655b252 with its binaries in `SYNCNET_RELEASE`.
#[test]
#[ignore = "writes tests/system/release"]
fn record() {
    let programs = PathBuf::from(std::env::var_os("SYNCNET_RELEASE").expect("SYNCNET_RELEASE names the programs"));
    for (name, single_server, long, short) in [("alone", true, 200, 2300), ("three", false, 0, 600)] {
        let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 300\nretention = \"4MiB\"";
        let mut cluster = Cluster::configured(Options { cluster: log, single_server, ..Options::default() });
        cluster.programs.clone_from(&programs);
        cluster.launch_all();
        let ids: Vec<String> = cluster.servers.iter().map(|server| server.id.clone()).collect();
        cluster.await_leader(ids.last().expect("a server"));
        let _users = generate_activity(&cluster, long, short);
        let text = describe_contents(&cluster, &ids[0]);
        for id in &ids {
            assert_eq!(cluster.stop(id).0.code(), Some(0));
        }
        fs::write(recorded(&format!("{name}.txt")), text).expect("a writable directory");
        let mut pack = isolated("tar");
        pack.args(["-I", "gzip -9", "-cf"]).arg(recorded(&format!("{name}.tar.gz"))).args(&ids).arg("ci.key");
        assert!(pack.current_dir(cluster.path("")).status().expect("tar").success());
    }
}

/// Generates typical activity: first `long` large messages, then `short` mostly small messages. Returns the terminals
/// of the users who stay connected.
fn generate_activity(cluster: &Cluster, long: u64, short: u64) -> [Terminal; 2] {
    let mut ann = Terminal::start(&user_command(cluster, "ann", &[]));
    for line in ["/create ops", "/topic Störungen und Wartung ⚠", "guten Morgen ☀", "/create Café", "/create builds"]
    {
        ann.enter(line);
    }
    let mut bob = Terminal::start(&user_command(cluster, "bob", &["ops"]));
    for line in ["is db1 full again?", "/join café", "/topic 今日のランチ", "/leave", "/join ops", "/name Zoë"]
    {
        bob.enter(line);
    }
    let mut cleo = Terminal::start(&user_command(cluster, "cleo", &["café"]));
    cleo.enter("bye 👋");
    cleo.enter_last("/quit");
    assert_eq!(cleo.wait_for_exit(), Some(0));
    run(user_command(cluster, "ci", &["send", "--id", "7", "builds"]), IDEMPOTENT_LINES).code(0);

    // The long messages fill several segments, and retention removes the oldest.
    let mut probe = user_command(cluster, "probe", &["send", "--json", "ops"]);
    let mut probe = probe.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("syncnet");
    let mut stdin = probe.stdin.take().expect("a piped stream");
    let mut responses = BufReader::new(probe.stdout.take().expect("a piped stream")).lines();
    let trace = "db1 doesn't answer; ".repeat(3000);
    for n in 0..long + short {
        let text = if n < long || n % 30 == 0 { trace.clone() } else { format!("db1 answers in {} ms", n * n % 997) };
        writeln!(stdin, "{text}").expect("write to syncnet");
        responses.next().expect("a response").expect("a readable pipe");
    }
    drop(stdin);
    assert!(probe.wait().expect("a valid child process").success());
    [ann, bob]
}
