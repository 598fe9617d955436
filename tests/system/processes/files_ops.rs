//! Files in backups, restores, `syncnetctl log`, the status and the metrics.

use std::fs;
use std::os::unix::fs::{FileExt, MetadataExt};

use serde_json::{Value, json};
use syncnet::util::rng::Rng;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

/// More than one piece.
const LARGE: usize = 300_000;

fn single_server() -> Cluster {
    Cluster::start(Options { secret: true, single_server: true, ..Options::default() })
}

#[track_caller]
fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(cluster.command("syncnetctl", &line.split(' ').collect::<Vec<_>>()), "")
}

#[track_caller]
fn back_up(cluster: &Cluster, code: i32) -> Value {
    ctl(cluster, "backup create --config cluster.toml --json backup").code(code).json().remove(0)
}

/// Returns the ids of the complete copies in a data directory or a backup.
fn copies(cluster: &Cluster, directory: &str) -> Vec<u64> {
    let entries = fs::read_dir(cluster.path(directory).join("files")).into_iter().flatten();
    let mut ids: Vec<u64> = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()).collect();
    ids.sort_unstable();
    ids
}

/// Posts a file with random bytes, with its name as the replacement key. Returns its id.
#[track_caller]
fn post(cluster: &Cluster, name: &str, size: usize) -> u64 {
    let mut rng = Rng::new(size as u64);
    fs::write(cluster.path(name), (0..size).map(|_| rng.below(256) as u8).collect::<Vec<u8>>()).unwrap();
    cluster.syncnet(&["send", "--replace", name, "--file", name, "ops"], "").code(0);
    cluster.messages("server1", "ops").json().last().unwrap()["attachment"]["id"].as_u64().unwrap()
}

/// Deletes a file by replacing its message.
#[track_caller]
fn delete(cluster: &Cluster, name: &str) {
    cluster.syncnet(&["send", "--replace", name, "ops", "replaced"], "").code(0);
}

fn flip(cluster: &Cluster, path: &str, offset: u64) {
    let file = fs::OpenOptions::new().read(true).write(true).open(cluster.path(path)).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, offset).unwrap();
    file.write_all_at(&[byte[0] ^ 1], offset).unwrap();
}

/// Downloads a file, and returns whether it has the bytes that were posted.
fn serves(cluster: &Cluster, server: &str, id: u64, name: &str) -> bool {
    let response = cluster.http_bytes(server, &format!("GET /api/v1/files/{id}/{name} HTTP/1.0\r\n"));
    let body = [&b"\r\n\r\n"[..], &fs::read(cluster.path(name)).unwrap()].concat();
    response.starts_with(b"HTTP/1.1 200 ") && response.ends_with(&body)
}

fn metric(cluster: &Cluster, server: &str, name: &str) -> Option<u64> {
    let page = cluster.get(server, "/metrics");
    page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
}

/// Replaces `server1` with a restored one, and returns the JSON result.
#[track_caller]
fn restore(cluster: &mut Cluster, source: &str, options: &str) -> Value {
    cluster.kill_all();
    fs::remove_dir_all(cluster.path("old")).ok();
    fs::rename(cluster.path("server1"), cluster.path("old")).unwrap();
    let line =
        format!("restore --config cluster.toml --from {source} --data-dir server1 --keep-credentials --json{options}");
    let restored = ctl(cluster, &line).code(0).json().remove(0);
    ctl(cluster, "log verify server1").code(0);
    cluster.launch("server1");
    cluster.await_serving("server1");
    restored
}

#[test]
fn a_directory_of_files_that_cannot_be_read_is_reported() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    cluster.syncnet(&["send", "--file", "-", "ops"], "a log").code(0);
    let files = cluster.path("server1/files");
    fs::rename(&files, cluster.path("moved")).unwrap();
    fs::write(&files, "").unwrap();
    assert!(!cluster.tail("server1", "ops", 0, &["--timeout", "1", "--download", "saved"]).status.success());
    wait_until("the report", || cluster.status(&[]).stdout.contains("cannot read the directory \"files\""));

    fs::remove_file(&files).unwrap();
    fs::rename(cluster.path("moved"), &files).unwrap();
    wait_until("the copy", || {
        cluster.tail("server1", "ops", 0, &["--timeout", "1", "--download", "saved"]).status.success()
    });
}

#[test]
fn a_backup_copies_each_file_once_and_keeps_it_until_it_is_pruned() {
    let cluster = single_server();
    let (large, empty) = (post(&cluster, "large", LARGE), post(&cluster, "empty", 0));
    assert_eq!(back_up(&cluster, 0)["added_files"], 2);
    let path = format!("backup/files/{large}");
    assert_eq!(
        ["backup/files", &path].map(|name| cluster.path(name).metadata().unwrap().mode() & 0o777),
        [0o700, 0o600]
    );
    assert!(fs::read(cluster.path(&path)).unwrap().starts_with(&fs::read(cluster.path("large")).unwrap()));

    let small = post(&cluster, "small", 100);
    assert_eq!(back_up(&cluster, 0)["added_files"], 1);
    let sent = metric(&cluster, "server1", "syncnet_file_sent_bytes_total{to=\"client\"}");
    assert_eq!(sent, Some(LARGE as u64 + 100));
    assert_eq!(ctl(&cluster, "backup verify --json backup").code(0).json()[0]["files"], 3);

    flip(&cluster, &path, LARGE as u64 - 1);
    let corrupt = ctl(&cluster, "backup verify backup").code(1);
    assert_eq!(corrupt.lines(), [format!("{path}: piece 1 does not match its checksum")]);
    fs::remove_file(cluster.path(&path)).unwrap();
    assert_eq!(ctl(&cluster, "backup verify backup").code(1).lines(), [format!("{path}: the file is missing")]);
    assert_eq!(back_up(&cluster, 0)["added_files"], 1);

    delete(&cluster, "large");
    back_up(&cluster, 0);
    assert_eq!(ctl(&cluster, "backup prune --json backup").code(0).json()[0]["dropped_files"], 0);
    assert_eq!(copies(&cluster, "backup"), [large, empty, small]);
    assert_eq!(ctl(&cluster, "backup prune --keep 0s --force --json backup").code(0).json()[0]["dropped_files"], 1);
    assert_eq!(copies(&cluster, "backup"), [empty, small]);
    ctl(&cluster, "backup verify backup").code(0);
}

#[test]
fn a_restore_copies_the_files_of_its_time_and_removes_corrupt_ones() {
    let mut cluster = single_server();
    let (kept, early) = (post(&cluster, "kept", LARGE), post(&cluster, "early", 10));
    let time = cluster.messages("server1", "ops").texts("time").pop().unwrap();
    back_up(&cluster, 0);
    delete(&cluster, "early");
    let (late, corrupt) = (post(&cluster, "late", 20), post(&cluster, "corrupt", 30));
    back_up(&cluster, 0);
    let mut highest = post(&cluster, "newest", 40);
    let newest = highest;
    ["backup", "server1"].iter().for_each(|directory| flip(&cluster, &format!("{directory}/files/{corrupt}"), 5));

    let until = format!(" --until {time}");
    for (joiner, source, options, expected) in [
        (Some("server2"), "old", "", vec![(kept, "kept"), (late, "late"), (newest, "newest")]),
        (Some("server3"), "backup", "", vec![(kept, "kept"), (late, "late")]),
        (None, "backup", &*until, vec![(kept, "kept"), (early, "early")]),
    ] {
        let restored = restore(&mut cluster, source, options);
        let ids: Vec<u64> = expected.iter().map(|(id, _)| *id).collect();
        assert_eq!(copies(&cluster, "server1"), ids);
        let removed = restored["removed_files"].as_array().unwrap().iter().map(|file| (&file["id"], &file["name"]));
        assert!(removed.eq(options.is_empty().then_some((&json!(corrupt), &json!("corrupt")))), "{restored}");
        wait_until("the status counts the files", || {
            let status = ctl(&cluster, &format!("status --json -s {}", cluster.address("server1"))).json().remove(0);
            status["health"] == "healthy" && status["files"]["count"] == ids.len()
        });
        if let Some(joiner) = joiner {
            cluster.join(joiner, "server1", &["--replica"]);
            wait_until("the new server has the files", || copies(&cluster, joiner) == ids);
        }
        for (id, name) in expected {
            assert!(serves(&cluster, joiner.unwrap_or("server1"), id, name), "{name} from {source}");
        }
        let next = post(&cluster, "next", 1);
        assert!(next > highest, "the id {next} may have been used before");
        highest = next;
    }
}

#[test]
fn log_verify_tells_corrupt_and_missing_copies_from_leftovers() {
    let mut cluster = single_server();
    let (large, small) = (post(&cluster, "large", LARGE), post(&cluster, "small", 10));
    assert_eq!(ctl(&cluster, "log verify --json server1").code(0).json().pop().unwrap()["files"], 2);
    cluster.stop("server1");
    let dump = ctl(&cluster, "log dump server1").code(0).stdout;
    let post = format!("file_id={large} file_name=large size={LARGE}");
    for part in ["entry=reserve-file", "entry=files-stored", "entry=files-durable", "entry=post-file", &post] {
        assert!(dump.contains(part), "{part}: {dump}");
    }

    fs::write(cluster.path("server1/files/1"), "an orphan").unwrap();
    fs::write(cluster.path("server1/files/999999999999.part"), "incomplete").unwrap();
    let findings = |code: i32| -> Vec<Value> {
        let lines = ctl(&cluster, "log verify --json server1").code(code).json();
        let findings = lines.iter().filter(|line| line["finding"].is_string());
        findings.map(|line| json!([line["finding"], line["file"], line["offset"]])).collect()
    };
    let note = json!(["note", "files", 0]);
    assert_eq!(findings(0), [note.clone(), note.clone()]);
    flip(&cluster, &format!("server1/files/{large}"), LARGE as u64 - 1);
    fs::remove_file(cluster.path(&format!("server1/files/{small}"))).unwrap();
    let damage = |id: u64, offset: u64| json!(["damage", format!("files/{id}"), offset]);
    assert_eq!(findings(1), [damage(large, 256 * 1024), damage(small, 0), note.clone(), note]);
}

#[test]
fn a_lost_file_degrades_the_cluster_and_fails_the_backup_until_it_is_put_back() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let (lost, other) = (post(&cluster, "secret-name", 1000), post(&cluster, "other", 24));
    let servers = ["server1", "server2", "server3"];
    wait_until("all have both files", || servers.iter().all(|id| copies(&cluster, id) == [lost, other]));
    wait_until("the status counts the files", || {
        cluster.status(&[]).stdout.contains("Files: 2, 1 KiB (0% of 10 GiB)\nHEALTHY")
    });
    let total = |name: &str| servers.iter().filter_map(|id| metric(&cluster, id, name)).sum::<u64>();
    assert_eq!(total("syncnet_file_uploads_total"), 2);
    assert_eq!(total("syncnet_file_received_bytes_total{from=\"client\"}"), 1024);

    let path = |server: &str| format!("{server}/files/{lost}");
    let intact = fs::read(cluster.path(&path("server1"))).unwrap();
    servers.iter().for_each(|server| flip(&cluster, &path(server), 500));
    assert_eq!(back_up(&cluster, 1)["unavailable_files"], json!([lost]));
    assert_eq!(copies(&cluster, "backup"), [other]);
    assert_eq!(metric(&cluster, "server1", "syncnet_backup_last_success_timestamp_seconds"), Some(0));
    assert!(ctl(&cluster, "backup verify backup").code(1).stdout.starts_with("incomplete: "));

    let gauges =
        |cluster: &Cluster, id| ["lost", "corrupt"].map(|it| metric(cluster, id, &format!("syncnet_files_{it}")));
    wait_until("all report the loss", || servers.iter().all(|id| gauges(&cluster, id) == [Some(1); 2]));
    let status = cluster.status(&["--json"]).code(1).json().remove(0);
    assert_eq!((&status["files"]["lost_ids"], &status["servers"][0]["files"]["corrupt"]), (&json!([lost]), &json!(1)));
    let (check, problem) = (ctl(&cluster, "check").code(1).stdout, format!("no server has 1 file (ID {lost})"));
    assert!(check.contains(&problem) && check.contains("log verify") && !check.contains("secret-name"), "{check}");
    assert!(cluster.get("server2", "/healthz").contains(&problem));
    assert!(
        ctl(&cluster, "log verify server1").code(1).stdout.contains("\"secret-name\" of message 1 in room \"ops\"")
    );

    // With one copy back, and the servers that could fetch it unable to store it, the file is under-replicated.
    let obstacles = ["server2", "server3"].map(|server| cluster.path(&format!("{}.part", path(server))));
    obstacles.iter().for_each(|obstacle| wait_until("no fetch is running", || fs::create_dir(obstacle).is_ok()));
    cluster.kill("server1");
    fs::write(cluster.path(&path("server1")), intact).unwrap();
    cluster.launch("server1");
    wait_until("the status names the problems", || {
        let status = cluster.status(&[]).stdout;
        status.contains("no majority of the voters has 1 file") && status.contains("server2 cannot store files")
    });
    obstacles.iter().for_each(|obstacle| fs::remove_dir(obstacle).unwrap());
    wait_until("the cluster is healthy", || cluster.status(&[]).status.success());
    assert_eq!(metric(&cluster, "server2", "syncnet_file_repairs_total"), Some(1));
    assert_eq!(back_up(&cluster, 0)["added_files"], 1);
    ctl(&cluster, "backup verify backup").code(0);
}

/// Returns a stopped cluster in which every server has the file `last`, and the file's id.
fn stopped_cluster_with_a_file() -> (Cluster, u64) {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    let file = post(&cluster, "last", LARGE);
    wait_until("all have the file", || {
        ["server1", "server2", "server3"].iter().all(|id| copies(&cluster, id) == [file])
    });
    cluster.await_applied();
    cluster.kill_all();
    (cluster, file)
}

#[test]
fn a_removal_waits_for_the_last_copy_on_a_stopped_server_unless_the_loss_is_accepted() {
    for accepts_loss in [false, true] {
        let (mut cluster, file) = stopped_cluster_with_a_file();
        for id in ["server2", "server3"] {
            fs::remove_file(cluster.path(&format!("{id}/files/{file}"))).unwrap();
            cluster.launch(id);
        }
        // The command fails at once if no server listens.
        cluster.await_serving("server2");
        let remove = ["member", "remove", "server1", "--config", "cluster.toml"];
        let waiting = spawn(cluster.command("syncnetctl", &remove));
        wait_until("the command says what it waits for", || {
            waiting.errors().contains("start server1, or") && waiting.errors().contains(&file.to_string())
        });
        assert!(cluster.status(&[]).stdout.contains("a membership change is waiting for"));
        if accepts_loss {
            let removed = ctl(&cluster, &format!("{} --accept-file-loss --json", remove.join(" "))).code(0);
            assert_eq!(removed.json()[0]["abandoned_files"], json!([file]));
        } else {
            cluster.launch("server1");
        }
        waiting.wait().code(0);
        assert_eq!(serves(&cluster, "server2", file, "last"), !accepts_loss);
        assert_eq!(cluster.messages("server2", "ops").lines().len(), 1);
    }
}

#[test]
fn a_waiting_removal_follows_a_change_of_leader() {
    let (mut cluster, file) = stopped_cluster_with_a_file();
    let config = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    fs::write(cluster.path("cluster.toml"), config.replace("[cluster]", "[cluster]\nleader = \"sticky\"")).unwrap();
    for id in ["server1", "server2", "server3"] {
        fs::remove_file(cluster.path(&format!("{id}/files/{file}"))).unwrap();
    }
    ["server2", "server3"].into_iter().for_each(|id| cluster.launch(id));
    let lead = |id: &str| {
        let line = format!("lead {id} --config cluster.toml");
        wait_until("leadership is transferred", || ctl(&cluster, &line).status.success());
    };
    lead("server3");
    let waiting = spawn(cluster.command("syncnetctl", &["member", "remove", "server1", "--config", "cluster.toml"]));
    wait_until("the first leader gives its advice", || waiting.errors().contains("has: start server1, or recover"));
    lead("server2");
    wait_until("the second leader gives its advice", || {
        cluster.status(&[]).stdout.contains("start server1, or recover")
    });
    cluster.launch("server1");
    wait_until("the advice follows the server's return", || waiting.errors().contains("has: recover the files"));
}

#[test]
fn a_removal_repairs_corruption_that_no_server_has_noticed() {
    let (mut cluster, file) = stopped_cluster_with_a_file();
    cluster.launch_all();
    cluster.await_healthy();
    for id in ["server2", "server3"] {
        flip(&cluster, &format!("{id}/files/{file}"), LARGE as u64 - 1);
    }
    ctl(&cluster, "member remove server1 --config cluster.toml").code(0);
    cluster.kill("server1");
    assert!(serves(&cluster, "server2", file, "last") && serves(&cluster, "server3", file, "last"));
}
