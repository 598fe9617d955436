//! `syncnetctl backup` against real servers. The unit tests of `storage::backup` cover crashes and full disks.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::MetadataExt;
use std::process::Command;

use serde_json::Value;
use syncnet::model::{BackupRequest, ErrorCode, KeySecret, Request, Response};
use syncnet::protocol::native::{decode_response, encode_request};
use syncnet::protocol::wire::frame::{Split, split};

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::terminal::Terminal;
use crate::support::wait_until;

fn single_server(settings: &'static str) -> Options {
    Options { cluster: settings, secret: true, single_server: true, ..Options::default() }
}

fn command(cluster: &Cluster, line: &str) -> Command {
    cluster.bare_command("syncnetctl", &line.split(' ').collect::<Vec<_>>())
}

#[track_caller]
fn syncnetctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(command(cluster, line), "")
}

#[track_caller]
fn create(cluster: &Cluster) -> Value {
    syncnetctl(cluster, "backup create --config cluster.toml --json copy").code(0).json().remove(0)
}

#[track_caller]
fn verify(cluster: &Cluster) -> Value {
    syncnetctl(cluster, "backup verify --json copy").code(0).json().remove(0)
}

#[track_caller]
fn assert_fails(cluster: &Cluster, line: &str, code: i32, message: &str) {
    let output = syncnetctl(cluster, line).code(code);
    assert!(output.stderr.contains(message), "{output:?}");
}

fn post(cluster: &Cluster, count: usize, bytes: usize) {
    cluster.syncnet(&["send", "ops"], &("x".repeat(bytes) + "\n").repeat(count)).code(0);
}

fn last_success(cluster: &Cluster, id: &str) -> u64 {
    let metrics = cluster.get(id, "/metrics");
    let value = metrics.lines().find_map(|line| line.strip_prefix("syncnet_backup_last_success_timestamp_seconds "));
    value.unwrap().parse().unwrap()
}

#[test]
fn a_backup_fails_over_and_every_server_reports_it() {
    let mut cluster = Cluster::start(Options { secret: true, ..Options::default() });
    post(&cluster, 20, 50_000);
    assert_eq!(last_success(&cluster, "server1"), 0);

    // The relay holds the transfer after two blocks, until the leader behind it is dead.
    let relay = TcpListener::bind("127.0.0.1:0").unwrap();
    let line = format!("backup create --config cluster.toml --json -s {} copy", relay.local_addr().unwrap());
    let backup = spawn(command(&cluster, &line));
    let (client, server) = (relay.accept().unwrap().0, TcpStream::connect(cluster.address("server3")).unwrap());
    drop(relay);
    std::thread::scope(|scope| {
        scope.spawn(|| io::copy(&mut &client, &mut &server));
        assert_eq!(io::copy(&mut (&server).take(400_000), &mut &client).unwrap(), 400_000);
        cluster.kill("server3");
        client.shutdown(std::net::Shutdown::Both).unwrap();
    });
    let created = backup.wait().code(0).json().remove(0);
    assert!(created["recorded"] == true && created["added_entries"] == created["index"], "{created}");
    assert_eq!(verify(&cluster)["messages_posted"], 20);

    let time = ["server1", "server2"].map(|id| last_success(&cluster, id)).into_iter().max().unwrap();
    assert!(time.abs_diff(jiff::Timestamp::now().as_second() as u64) < 300, "{time}");
    cluster.kill_all();
    cluster.launch_all();
    for id in ["server1", "server2", "server3"] {
        cluster.await_serving(id);
        wait_until("the server reports the backup", || last_success(&cluster, id) == time);
    }
}

#[test]
fn a_backup_is_private_and_incremental_and_verify_names_a_corrupt_file() {
    let cluster = Cluster::start(single_server("[chat]\nmessage_size_max = \"256KiB\""));
    post(&cluster, 2, 256 * 1024);
    let mut terminal = Terminal::start(&command(&cluster, "backup create --config cluster.toml copy/"));
    terminal.expect_text("backed up to entry");
    assert_eq!(terminal.wait_for_exit(), Some(0));
    assert!(terminal.raw().contains("copying: "), "{}", terminal.raw());
    let mode = |name: &str| cluster.path(name).metadata().unwrap().mode() & 0o777;
    assert_eq!(["copy", "copy/manifest", "copy/00000001.pack"].map(mode), [0o700, 0o600, 0o600]);

    post(&cluster, 1, 10);
    assert!(create(&cluster)["added_bytes"].as_u64().unwrap() < 2_000);
    assert_eq!(syncnetctl(&cluster, "backup prune copy").code(0).stdout, "dropped no history; freed 0 B\n");
    assert_eq!(verify(&cluster)["messages_posted"], 3);

    let pack = cluster.path("copy/00000001.pack");
    let intact = fs::read(&pack).unwrap();
    fs::write(&pack, [&intact[..9_000], b"y", &intact[9_001..]].concat()).unwrap();
    let corrupt = syncnetctl(&cluster, "backup verify copy").code(1);
    assert!(corrupt.stdout.starts_with("copy/00000001.pack: SHA-256 mismatch"), "{corrupt:?}");
    assert_fails(&cluster, "backup verify missing", 3, "missing: cannot read the directory");
    assert_fails(&cluster, "backup create --config cluster.toml server1", 1, "but no manifest");

    fs::write(&pack, intact).unwrap();
    assert_fails(&cluster, "backup prune --keep 0s copy", 1, "--force");
    let planned = syncnetctl(&cluster, "backup prune --keep 0s --dry-run --force --json copy").code(0).json().remove(0);
    assert!(planned["dropped_messages"] == 3 && planned["needs_force"] == true, "{planned}");
    syncnetctl(&cluster, "backup prune --keep 1d copy").code(0);
    assert_eq!(verify(&cluster)["readable_messages"], 3);
    let pruned = syncnetctl(&cluster, "backup prune --keep 0s --force copy").code(0);
    assert!(pruned.stdout.contains("(3 messages, until "), "{pruned:?}");
    assert!(verify(&cluster)["bytes"].as_u64().unwrap() < 10_000);
    assert_eq!(syncnetctl(&cluster, "backup create --config cluster.toml copy").code(0).stderr, "");
    assert_eq!(verify(&cluster)["readable_messages"], 0);
    let restored = syncnetctl(&cluster, "restore --config cluster.toml --from copy --keep-credentials").code(0);
    assert!(restored.stdout.contains("readable messages: 0;"), "{restored:?}");
}

#[test]
fn the_shipped_unit_fails_and_records_nothing_if_an_old_block_is_corrupt() {
    let cluster = Cluster::start(single_server(""));
    let unit = include_str!("../../../conf/syncnet-backup.service");
    let line = unit.lines().find_map(|line| line.strip_prefix("ExecStart=/usr/local/bin/syncnetctl ")).unwrap();
    let line = line.replace("/etc/syncnet/", "").replace("${SYNCNET_BACKUP_DIR}", "--json copy");
    post(&cluster, 3, 100);
    assert_eq!(syncnetctl(&cluster, &line).code(0).json()[0]["recorded"], true);
    crate::support::data::flip(&cluster.path("copy/00000001.pack"), 50);
    let failed = syncnetctl(&cluster, &line).code(1);
    assert!(failed.stderr.contains("00000001.pack: SHA-256") && failed.json()[0]["recorded"] == false, "{failed:?}");
}

#[test]
fn a_closed_tls_cluster_requires_the_secret() {
    let settings =
        "[chat]\nauth = \"closed\"\n[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
    let mut cluster = Cluster::configured(single_server(settings));
    syncnetctl(&cluster, "cert --config cluster.toml").code(0);
    cluster.launch_all();
    fs::write(cluster.path("password"), "a long password").unwrap();
    syncnetctl(&cluster, "user add ann --admin --password-file password --config cluster.toml").code(0);
    let key = KeySecret([9; 32]);
    fs::write(cluster.path("key"), key.0).unwrap();
    fs::set_permissions(cluster.path("key"), std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
    cluster.syncnet(&["login", "--tls", "tls/ca.crt", "--password-file", "password"], "").code(0);

    let mut bytes = Vec::new();
    for request in [
        Request::Hello { agent: "test".to_string() },
        Request::Identify { key },
        Request::Status { id: 1 },
        Request::Backup { id: 2, request: BackupRequest::Head },
    ] {
        encode_request(&request, &mut bytes);
    }
    let mut stream = TcpStream::connect(cluster.address("server1")).unwrap();
    stream.write_all(&std::mem::take(&mut bytes)).unwrap();
    let mut responses = std::iter::from_fn(|| {
        loop {
            if let Split::Complete { body, .. } = split(&bytes, usize::MAX) {
                let response = decode_response(2, body).unwrap().into_response();
                bytes.clear();
                return response;
            }
            bytes.push(0);
            stream.read_exact(bytes.last_chunk_mut::<1>().unwrap()).unwrap();
        }
    })
    .filter(|response| !matches!(response, Response::Welcome { .. } | Response::Quorum { .. }));
    assert!(matches!(responses.next(), Some(Response::Status { .. })), "the administrator's key is valid");
    assert!(matches!(responses.next(), Some(Response::Refused { id: 2, code: ErrorCode::NotPermitted, .. })));

    assert_eq!(create(&cluster)["recorded"], true);
    verify(&cluster);
    let line = "backup create --config cluster.toml --timeout 3600 copy";
    fs::write(cluster.path("cluster.secret"), "ab".repeat(32)).unwrap();
    assert_fails(&cluster, line, 1, "different cluster secret");
    let config = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    fs::write(cluster.path("cluster.toml"), config.replace("secret_file", "# secret_file")).unwrap();
    assert_fails(&cluster, line, 2, "secret");
}

#[test]
fn old_copies_and_other_clusters_do_not_continue_a_backup() {
    let mut cluster = Cluster::start(single_server(""));
    cluster.stop("server1");
    assert!(isolated("cp").arg("-a").args([cluster.path("server1"), cluster.path("old")]).status().unwrap().success());
    cluster.launch("server1");
    post(&cluster, 3, 10);
    create(&cluster);
    let before = verify(&cluster);
    for (copy, cause) in [(Some("old"), "history differs"), (None, "the servers belong to cluster")] {
        cluster.kill("server1");
        fs::remove_dir_all(cluster.path("server1")).unwrap();
        copy.inspect(|copy| fs::rename(cluster.path(copy), cluster.path("server1")).unwrap());
        cluster.launch("server1");
        (0..3).for_each(|_| post(&cluster, 1, 20));
        assert_fails(&cluster, "backup create --config cluster.toml copy", 1, cause);
        assert_eq!((verify(&cluster), last_success(&cluster, "server1")), (before.clone(), 0));
    }
}

#[test]
fn a_backup_that_retention_has_overtaken_starts_a_new_base() {
    let cluster =
        Cluster::start(single_server("[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 10\nretention = \"4MiB\""));
    create(&cluster);
    let first_segment = crate::support::data::segments(&cluster.path("server1")).remove(0);
    (0..16).for_each(|_| post(&cluster, 10, 60_000));
    wait_until("retention has removed a segment", || {
        // A segment is removed only after a comparison of digests, which takes a thousand entries.
        (0..100).for_each(|_| drop(cluster.get("server1", "/ops/publish?message=x")));
        !first_segment.exists()
    });
    let created = syncnetctl(&cluster, "backup create --config cluster.toml --json copy").code(0);
    assert!(
        created.stderr.contains("continues from a new base") && created.json()[0]["new_base"] == true,
        "{created:?}"
    );
    assert_eq!(verify(&cluster)["generations"], 2);
    assert_eq!(syncnetctl(&cluster, "backup prune --json copy").code(0).json()[0]["dropped_generations"], 1);
    assert_eq!(verify(&cluster)["generations"], 1);
}

#[test]
fn repeated_backups_survive_errors_and_stop_on_sigterm() {
    let mut cluster = Cluster::configured(single_server(""));
    assert_fails(&cluster, "backup create --config missing.toml --every 1s copy", 2, "missing.toml");
    assert_fails(&cluster, "backup create --config cluster.toml --timeout 0.1 copy", 3, "no connection");
    let backup = spawn(command(&cluster, "backup create --config cluster.toml --every 1s --timeout 0.5 copy"));
    wait_until("a run has failed", || backup.errors().contains("no connection"));
    cluster.launch_all();
    wait_until("two runs have succeeded", || backup.output().lines().count() >= 2);
    backup.signal(rustix::process::Signal::TERM);
    backup.wait().code(0);
    verify(&cluster);
}
