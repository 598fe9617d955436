//! Deletes, renames and replaces the files of running servers.

use std::fs;
use std::path::{Path, PathBuf};

use super::{await_check, await_log, metric};
use crate::support::cluster::{Cluster, Options};
use crate::support::wait_until;

const FIRST_SEGMENT: &str = "log/00000000000000000000.seg";
const LOST_AT: &str = "syncnet_data_lost_timestamp_seconds";
const SMALL_SEGMENTS: &str = "[log]\nsegment_size = \"1MiB\"";

/// Changes a data directory.
type Fault = fn(&Path);

#[test]
fn servers_without_files_do_not_acknowledge_and_say_why() {
    let mut cluster = Cluster::start(Options { cluster: SMALL_SEGMENTS, ..Options::default() });
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    cluster.stop("server1");
    for id in ["server2", "server3"] {
        fs::remove_dir_all(cluster.path(id)).unwrap();
    }
    let sent = cluster.syncnet(&["send", "--timeout", "1", "ops", "after"], "");
    assert!(!sent.status.success(), "{sent:?}");
    let reasons = "the data files of server2 were deleted or replaced; the data files of server3 were deleted";
    await_check(&cluster, &format!("SYNCNET CRITICAL - No server knows a leader; {reasons}")).code(2);
    let ready = cluster.http_request("server2", "GET /readyz HTTP/1.0\r\n");
    assert!(ready.starts_with("HTTP/1.1 503") && ready.contains("data files were deleted"), "{ready}");
}

#[test]
fn an_idle_leader_that_loses_its_log_starts_over_and_gets_the_messages_back() {
    let mut cluster = Cluster::start(Options { cluster: SMALL_SEGMENTS, ..Options::default() });
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    assert_eq!(metric(&cluster, "server3", LOST_AT), 0);
    let identity = || fs::read_to_string(cluster.path("server3/identity")).unwrap();
    let old_directory = identity().lines().find(|line| line.starts_with("directory")).unwrap().to_string();
    fs::remove_file(cluster.path("server3").join(FIRST_SEGMENT)).unwrap();
    await_log(&cluster, "server3", "this server restarts empty");
    let data = cluster.path("server3").canonicalize().unwrap().display().to_string();
    let log = cluster.log("server3");
    assert!(log.contains(&format!(", data {data}\n")), "{log}");
    assert!(log.contains(&format!("{FIRST_SEGMENT} was deleted or renamed while the server was running (in {data})")));
    assert!(!identity().contains(&old_directory), "a server that forgot its vote must become another voter");
    cluster.syncnet(&["send", "ops", "after"], "").code(0);
    await_recovery(&cluster, &["server3"]);
    assert_eq!(cluster.history("server3", "ops").len(), 2);
    assert!(metric(&cluster, "server3", LOST_AT) > 0);
    cluster.stop("server3");
    cluster.launch("server3");
    cluster.await_healthy();
}

/// Waits until the past loss of files is the only problem.
fn await_recovery(cluster: &Cluster, ids: &[&str]) {
    let cause = |id| format!("the data files of {id} were deleted or replaced in the last hour, and it has recovered");
    await_check(cluster, &format!("SYNCNET WARNING - {} |", ids.iter().map(cause).collect::<Vec<_>>().join("; ")))
        .code(1);
}

/// Starts a cluster whose servers have several full segments, and a checkpoint that covers the first ones.
fn cluster_with_history() -> Cluster {
    let options = Options { cluster: "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 50", ..Options::default() };
    let cluster = Cluster::start(options);
    cluster.syncnet(&["send", "ops"], &format!("{}\n", "x".repeat(50_000)).repeat(110)).code(0);
    for id in ["server1", "server2", "server3"] {
        wait_until("a checkpoint exists", || !files(&cluster.path(id).join("checkpoint"), "").is_empty());
    }
    cluster
}

fn files(directory: &Path, suffix: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).into_iter().flatten().map(|entry| entry.unwrap().path());
    let is_complete = |path: &PathBuf| path.file_stem().unwrap().to_str().unwrap().parse::<u64>().is_ok();
    let mut paths: Vec<_> =
        paths.filter(|path| is_complete(path) && path.to_str().unwrap().ends_with(suffix)).collect();
    paths.sort();
    paths
}

#[test]
fn deleting_the_oldest_segment_on_all_servers_does_not_discard_the_rest() {
    let cluster = cluster_with_history();
    for id in ["server1", "server2", "server3"] {
        fs::remove_file(cluster.path(id).join(FIRST_SEGMENT)).unwrap();
    }
    for id in ["server1", "server2", "server3"] {
        await_log(&cluster, id, &format!("data lost: {FIRST_SEGMENT} was deleted"));
    }
    assert_eq!(cluster.syncnet(&["send", "--json", "ops", "after"], "").code(0).numbers("seq"), [111]);
    for id in ["server1", "server2", "server3"] {
        assert!(!cluster.path(id).join("quarantine").exists(), "{}", cluster.log(id));
    }
}

#[test]
fn a_server_recovers_once_from_a_deleted_middle_segment_or_deleted_checkpoints() {
    let cluster = cluster_with_history();
    fs::remove_file(&files(&cluster.path("server1/log"), ".seg")[3]).unwrap();
    await_log(&cluster, "server1", "data lost: log/");
    wait_until("server1 has restarted", || cluster.log("server1").matches("data directory id").count() == 2);
    await_recovery(&cluster, &["server1"]);
    fs::remove_dir_all(cluster.path("server2/checkpoint")).unwrap();
    await_log(&cluster, "server2", "data lost: checkpoint/");
    cluster.syncnet(&["send", "ops", "after"], "").code(0);
    await_recovery(&cluster, &["server1", "server2"]);
    for id in ["server1", "server2"] {
        assert_eq!(cluster.history(id, "ops").len(), 111, "{id}");
        assert_eq!(cluster.log(id).matches("has stopped acknowledging").count(), 1, "{}", cluster.log(id));
    }
}

#[test]
fn a_single_server_exits_and_resumes_when_its_directory_is_put_back() {
    let mut cluster = Cluster::start(Options { cluster: SMALL_SEGMENTS, single_server: true, ..Options::default() });
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    fs::rename(cluster.path("server1"), cluster.path("moved")).unwrap();
    assert_exits_because(&mut cluster, "was deleted or renamed");
    assert!(!cluster.path("server1").exists(), "an empty directory would hide the loss");
    fs::rename(cluster.path("moved"), cluster.path("server1")).unwrap();
    cluster.launch("server1");
    assert_eq!(cluster.history("server1", "ops").len(), 1);
}

#[test]
fn no_message_is_acknowledged_after_a_file_was_lost() {
    let faults: [(Fault, &str); 3] = [
        (|data| fs::remove_file(data.join("identity")).unwrap(), "identity was deleted"),
        (|data| fs::rename(data.join("backup"), data.join(FIRST_SEGMENT)).unwrap(), "was replaced"),
        (|data| assert!(fs::copy(data.join("backup"), data.join(FIRST_SEGMENT)).is_ok()), "overwritten"),
    ];
    for (fault, reason) in faults {
        let mut cluster =
            Cluster::start(Options { cluster: SMALL_SEGMENTS, single_server: true, ..Options::default() });
        let data = cluster.path("server1");
        fs::copy(data.join(FIRST_SEGMENT), data.join("backup")).unwrap();
        let mut writer = cluster.spawn_syncnet(&["send", "--json", "ops"]);
        writer.write_stdin("before\n");
        wait_until("the first line is acknowledged", || writer.output().lines().count() == 1);
        fault(&data);
        writer.write_stdin("after\n");
        assert_exits_because(&mut cluster, reason);
        assert_eq!(writer.output().lines().count(), 1, "{reason}");
    }
}

#[track_caller]
fn assert_exits_because(cluster: &mut Cluster, reason: &str) {
    let mut status = None;
    wait_until("the server exits", || {
        status = cluster.exit_status("server1");
        status.is_some()
    });
    let log = cluster.log("server1");
    assert_eq!(status.and_then(|status| status.code()), Some(5), "{log}");
    assert!(log.lines().last().is_some_and(|line| line.contains(reason)), "{log}");
}
