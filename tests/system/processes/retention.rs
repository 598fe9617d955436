//! Retention by size, and by age on idle servers.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use super::accounts::operator;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::wait_until;

const IDS: [&str; 3] = ["server1", "server2", "server3"];

/// Returns whether any file below `path` contains the text. Files may disappear meanwhile.
fn has_text(path: &Path, text: &str) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_text(&entry.path(), text)),
        Err(_) => fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text)),
    }
}

#[test]
fn the_configured_size_stays_readable() {
    let log = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 5\nretention = \"4MiB\"";
    let cluster = Cluster::start(Options { cluster: log, single_server: true, ..Options::default() });
    let (lines, mut posted) = (format!("{}\n", "x".repeat(10_000)).repeat(25), 0);
    wait_until("two segments have expired", || {
        cluster.syncnet(&["send", "ops"], &lines).code(0);
        posted += lines.len();
        let readable = cluster.syncnet(&["tail", "--after=0", "--no-follow", "ops"], "").code(0).stdout.len();
        // Headers and the unused ends of segments take up to 3%.
        assert!(readable >= posted.min((4 << 20) * 97 / 100), "{readable} of {posted} bytes");
        posted >= readable + (2 << 20)
    });
}

#[test]
#[ignore = "full tier: the shortest retention is a minute"]
fn an_idle_cluster_erases_expired_text_from_every_file_despite_a_restart() {
    let log = "[log]\nsegment_size = \"1MiB\"\nretention = \"1m\"";
    let mut cluster = Cluster::start(Options { cluster: log, ..Options::default() });
    let copies = |cluster: &Cluster, text| IDS.map(|id| has_text(&cluster.path(id), text));
    let posted = Instant::now();
    cluster.syncnet(&["send", "ops", "confidential"], "").code(0);
    thread::sleep(Duration::from_secs(45));
    assert_eq!(copies(&cluster, "confidential"), [true; 3]);
    cluster.kill_all();
    cluster.launch_all();
    cluster.await_healthy();
    cluster.syncnet(&["send", "--reply-to", "1", "ops", "recent"], "").code(0);
    while copies(&cluster, "confidential") != [false; 3] {
        assert!(posted.elapsed() < Duration::from_secs(60 + 6 + 60), "{:?}", copies(&cluster, "confidential"));
        thread::sleep(Duration::from_secs(1));
    }
    assert!(posted.elapsed() >= Duration::from_secs(60));
    cluster.kill_all();
    cluster.launch_all();
    cluster.await_healthy();
    for id in IDS {
        assert_eq!(cluster.get(id, "/ops/raw?poll=1"), "recent\n");
    }
    for (options, warning) in
        [(&["--since", "1h", "--no-follow"][..], "no longer retained"), (&["--thread", "1"], "has expired")]
    {
        let read = cluster.syncnet(&[&["tail"], options, &["ops"]].concat(), "").code(0);
        assert!(read.stderr.contains(warning), "{}", read.stderr);
    }
    let export = cluster.syncnet(&["tail", "--export", "--json", "ops"], "").code(0).json();
    assert_eq!(export[0]["gap"], serde_json::json!({"from": 1, "to": 1}));
    assert_eq!((export.len(), export[1]["text"].as_str()), (2, Some("recent")));
}

#[test]
#[ignore = "full tier: the shortest retention is a minute"]
fn expired_text_is_erased_from_a_segment_with_newer_messages_and_again_after_a_restore() {
    let mut cluster = Cluster::start(Options { single_server: true, secret: true, ..Options::default() });
    let ctl = |cluster: &Cluster, line: &str| {
        run(cluster.bare_command("syncnetctl", &Vec::from_iter(line.split(' '))), "").code(0);
    };
    cluster.syncnet(&["send", "ops", "confidential"], "").code(0);
    ctl(&cluster, "backup create --config cluster.toml backup");
    thread::sleep(Duration::from_secs(85));
    cluster.syncnet(&["send", "ops", "recent"], "").code(0);
    operator(&cluster, &["config", "set", "log.retention", "1m", "--force"]).code(0);
    ctl(&cluster, "backup create --config cluster.toml backup");
    for source in ["backup", "stopped"] {
        assert!(has_text(&cluster.path("server1"), "confidential"));
        thread::sleep(Duration::from_secs(9));
        wait_until("the text is erased", || !has_text(&cluster.path("server1"), "confidential"));
        assert_eq!(cluster.get("server1", "/ops/raw?poll=1"), "recent\n");
        cluster.kill("server1");
        ctl(&cluster, "log verify server1");
        let _ = fs::remove_dir_all(cluster.path("stopped"));
        fs::rename(cluster.path("server1"), cluster.path("stopped")).unwrap();
        ctl(&cluster, &format!("restore --config cluster.toml --from {source} --data-dir server1 --keep-credentials"));
        cluster.launch("server1");
        cluster.await_serving("server1");
    }
    assert_eq!(cluster.get("server1", "/ops/raw?poll=1"), "recent\n");
}

#[test]
fn the_guard_of_files_retention_counts_idle_time() {
    let cluster = Cluster::start(Options { single_server: true, secret: true, ..Options::default() });
    let posted = cluster.http_request("server1", "PUT /ops?filename=a HTTP/1.0\r\nContent-Length: 3\r\n\r\nx");
    assert!(posted.contains("attachment"), "{posted}");
    thread::sleep(Duration::from_millis(1_200));
    let set = |args: &[&str]| operator(&cluster, &[&["config", "set", "files.retention"], args].concat());
    assert!(set(&["1s"]).stderr.contains("add --force"));
    set(&["1h"]).code(0);
    set(&["1s", "--force"]).code(0);
}

#[test]
fn an_idle_leader_records_the_age_of_its_files_for_its_successor() {
    let cluster =
        Cluster::start(Options { single_server: true, cluster: "[files]\nretention = \"1h\"", ..Options::default() });
    let posted = cluster.http_request("server1", "PUT /ops?filename=a HTTP/1.0\r\nContent-Length: 3\r\n\r\nx");
    assert!(posted.contains("attachment"), "{posted}");
    wait_until("the log age is recorded", || {
        thread::sleep(Duration::from_millis(500));
        run(cluster.bare_command("syncnetctl", &["log", "dump", "server1"]), "").stdout.contains("retention-tick")
    });
}
