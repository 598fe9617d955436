//! `syncnetctl restore` on one server: time limits, credentials, ids, old clients and failures.

use std::fs;

use serde_json::Value;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

fn start(settings: &'static str) -> Cluster {
    let cluster =
        Cluster::start(Options { cluster: settings, secret: true, single_server: true, ..Options::default() });
    fs::write(cluster.path("password"), "correct horse battery\n").unwrap();
    cluster
}

#[track_caller]
fn ctl(cluster: &Cluster, line: &str) -> RunOutput {
    let args: Vec<&str> = line.split(' ').chain(["--config", "cluster.toml"]).collect();
    run(cluster.command("syncnetctl", &args), "")
}

/// Replaces the server with one that is restored from `backup`, and returns the JSON result.
#[track_caller]
fn restore(cluster: &mut Cluster, options: &str) -> Value {
    cluster.kill("server1");
    fs::remove_dir_all(cluster.path("server1")).unwrap();
    let restored = ctl(cluster, &format!("restore --from backup --data-dir server1 --json {options}")).code(0);
    cluster.launch("server1");
    cluster.await_serving("server1");
    restored.json().remove(0)
}

#[track_caller]
fn send(cluster: &Cluster, room: &str, text: &str) {
    cluster.syncnet(&["send", room, text], "").code(0);
}

#[test]
fn readers_miss_no_message_of_the_restored_cluster() {
    let mut cluster = start("");
    send(&cluster, "ops", "kept");
    ctl(&cluster, "backup create backup").code(0);
    let tail = cluster.spawn_syncnet(&["tail", "--json", "--count", "3", "ops"]);
    send(&cluster, "ops", "lost");
    wait_until("the reader has the message", || tail.output().contains("lost"));
    let last = tail.output().lines().last().and_then(|line| serde_json::from_str::<Value>(line).ok()).unwrap();
    restore(&mut cluster, "--keep-credentials");
    send(&cluster, "ops", "new");
    let lines = tail.wait().code(0).json();
    let shown = Vec::from_iter(lines.iter().filter_map(|line| line["text"].as_str().or(line["event"].as_str())));
    assert_eq!(shown, ["kept", "lost", "history_changed", "new"]);
    let polled = cluster.get("server1", &format!("/ops/raw?poll=1&since={:012}", last["lamport"].as_u64().unwrap()));
    assert!(polled.contains("new") && !polled.contains("kept"), "{polled}");
}

#[test]
fn lost_ids_never_return_and_an_old_session_posts_nothing_twice() {
    let mut cluster = start("");
    let mut writer = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    let mut post = |text: &str, total: usize| {
        writer.write_stdin(&format!("{text}\n"));
        wait_until(text, || writer.output().lines().count() == total);
    };
    post("kept", 1);
    ctl(&cluster, "backup create backup").code(0);
    post("lost", 2);
    let mut highest = [0; 3];
    for round in 0..3 {
        if round > 0 {
            restore(&mut cluster, "--keep-credentials");
        }
        send(&cluster, "later", "hello");
        let dump = run(cluster.command("syncnetctl", &["log", "dump", "--json", "server1"]), "").code(0).json();
        let record = dump.iter().rfind(|record| record["text"] == "hello").unwrap_or_else(|| panic!("{dump:?}"));
        let ids = ["room", "session", "lamport"].map(|name| record[name].as_u64().unwrap());
        assert!(ids.iter().zip(highest).all(|(id, before)| before < *id && *id < 1 << 53), "{highest:?} {ids:?}");
        highest = ids;
    }
    // The writer's session exists in the backup, but its sequence number is ahead of it.
    writer.write_stdin("new\n");
    let ended = writer.finish();
    let texts = cluster.messages("server1", "ops").texts("text");
    assert!(ended.status.success() && texts == ["kept", "new"], "{texts:?} {ended:?}");
}

#[test]
fn a_closed_cluster_stays_closed_and_an_administrator_returns_after_a_revocation() {
    let mut cluster = start("[chat]\nauth = \"closed\"");
    ctl(&cluster, "user add ann --admin --password-file password").code(0);
    let login = |cluster: &Cluster| cluster.syncnet(&["login", "ann", "--password-file", "password"], "");
    login(&cluster).code(0);
    send(&cluster, "ops", "kept");
    ctl(&cluster, "backup create backup").code(0);
    let file = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    fs::write(cluster.path("cluster.toml"), file.replace("\"closed\"", "\"open\"")).unwrap();

    let restored = restore(&mut cluster, "--revoke-credentials");
    assert!(restored["warnings"].to_string().contains("keeps auth"), "{restored}");
    assert!(restored["next"].to_string().contains("user password"), "{restored}");
    cluster.tail("server1", "ops", 0, &[]).code(5);
    login(&cluster).code(5);
    ctl(&cluster, "user password ann --password-file password --timeout 60").code(0);
    // The leader has now proposed whatever its file asks for.
    cluster.syncnet(&["send", "-u", "guest", "ops", "hello"], "").code(5);
    login(&cluster).code(0);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["kept"]);
    assert!(ctl(&cluster, "audit").code(0).stdout.contains("from a backup, and revoked all credentials"));
}

#[test]
fn until_takes_a_time_from_tail_and_reports_what_it_left_out() {
    let mut cluster = start("");
    for text in ["kept", "cut", "cut"] {
        send(&cluster, "ops", text);
    }
    let time = cluster.messages("server1", "ops").texts("time").remove(0);
    ctl(&cluster, "backup create backup").code(0);
    let text =
        ctl(&cluster, &format!("restore --from backup --data-dir other --keep-credentials --until {time}")).code(0);
    assert!(
        text.stdout.contains("Left out: everything after that, up to") && text.stdout.contains("messages: 2;"),
        "{text:?}"
    );
    assert!(text.stdout.contains("--data-dir other") && text.stdout.contains("--join 127.0.0.1:"), "{text:?}");
    assert!(["must be stopped", "are undone", "are lost"].iter().all(|part| text.stderr.contains(part)), "{text:?}");
    let restored = restore(&mut cluster, &format!("--keep-credentials --until {time}"));
    assert_eq!([&restored["messages"], &restored["left_out"]["messages"]], [1, 2]);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["kept"]);
}

#[test]
fn a_failed_or_killed_restore_leaves_nothing_to_start_from() {
    let mut cluster = start("");
    send(&cluster, "ops", "kept");
    ctl(&cluster, "backup create backup").code(0);
    for (options, code, cause) in [
        ("--from backup --data-dir new", 2, "specify --keep-credentials"),
        ("--from backup --data-dir new --keep-credentials --revoke-credentials", 2, "mutually exclusive"),
        ("--from backup --data-dir= --keep-credentials", 2, "--data-dir is empty"),
        ("--from backup --data-dir new --keep-credentials --until soon", 2, "invalid time"),
        ("--from backup --data-dir new --keep-credentials --server-id server9", 2, "not in the configuration"),
        ("--from backup --data-dir new --keep-credentials --until 2001-01-01", 1, "its oldest state"),
        ("--from backup --data-dir server1 --keep-credentials", 1, "not empty"),
        ("--from server1 --data-dir new --keep-credentials", 1, "a server is using"),
    ] {
        let failed = ctl(&cluster, &format!("restore {options}")).code(code);
        assert!(failed.stderr.contains(cause) && !cluster.path("new").exists(), "{failed:?}");
    }
    cluster.kill("server1");
    fs::rename(cluster.path("server1"), cluster.path("old")).unwrap();
    let line = "restore --from old --data-dir server1 --keep-credentials";
    // The first segment exceeds the file size limit, which fails the write or kills the process.
    let limited = |trap: &str| {
        let script = format!("{trap} ulimit -c 0; ulimit -f 100; exec \"$0\" {line} --config cluster.toml");
        let mut command = isolated("/bin/sh");
        command.args(["-c", &script]).arg(cluster.programs.join("syncnetctl")).current_dir(cluster.path(""));
        run(command, "")
    };
    assert!(limited("trap '' XFSZ;").code(1).stderr.contains("too large") && !cluster.path("server1").exists());
    assert_eq!(limited("").status.code(), None);
    assert!(run(cluster.server_command("server1"), "").code(3).stderr.contains("restore into this directory has not"));
    assert!(ctl(&cluster, line).code(0).stderr.contains("only other servers held"));
    cluster.launch("server1");
    assert_eq!(cluster.history("server1", "ops").len(), 1);
}

#[test]
fn a_backup_with_an_empty_manifest_or_a_corrupt_block_is_restored_on_request() {
    let mut cluster = start("");
    for text in ["old", "new"] {
        send(&cluster, "ops", text);
        ctl(&cluster, "backup create backup").code(0);
    }
    let line = "restore --from backup --data-dir other --keep-credentials";
    fs::write(cluster.path("backup/manifest"), "").unwrap();
    assert!(ctl(&cluster, line).code(1).stderr.contains("--skip-corrupt"));
    assert_eq!(restore(&mut cluster, "--keep-credentials --skip-corrupt")["readable_messages"], 2);

    fs::copy(cluster.path("backup/manifest.copy"), cluster.path("backup/manifest")).unwrap();
    crate::support::data::flip(&cluster.path("backup/00000001.pack"), 50);
    assert!(ctl(&cluster, line).code(1).stderr.contains("--skip-corrupt"));
    let restored = restore(&mut cluster, "--keep-credentials --skip-corrupt");
    assert!(restored["warnings"].to_string().contains("is lost (messages: 1)"), "{restored}");
    send(&cluster, "ops", "later");
    let lines = cluster.messages("server1", "ops").json();
    assert_eq!(Vec::from_iter(lines.iter().filter_map(|line| line["text"].as_str())), ["new", "later"]);
}

#[test]
fn no_server_starts_empty_one_level_from_restored_data() {
    let mut cluster = start("");
    ctl(&cluster, "backup create backup").code(0);
    cluster.kill("server1");
    ctl(&cluster, "restore --from backup --data-dir root/var/lib/syncnet --keep-credentials").code(0);
    fs::create_dir(cluster.path("root/etc")).unwrap();
    fs::write(cluster.path("root/etc/passwd"), "syncnet:x:1:1::/:/bin/false\n").unwrap();
    let install = run(cluster.command("syncnetctl", &["install", "--root", "root", "."]), "").code(1);
    assert!(install.stderr.contains("would start empty") && !cluster.path("root/etc/syncnet").exists(), "{install:?}");
    for data in ["root/var/lib/syncnet/server1", "root/var/lib"] {
        let started = run(cluster.command("syncnetd", &["--config", "cluster.toml", "--data-dir", data]), "").code(2);
        assert!(started.stderr.contains("would start empty"), "{started:?}");
    }
}

#[test]
fn a_login_without_a_pin_is_told_how_to_follow_the_restored_cluster() {
    let mut cluster = start("[chat]\nauth = \"closed\"");
    ctl(&cluster, "user add ann --password-file password").code(0);
    let login = |cluster: &Cluster| cluster.syncnet(&["login", "ann", "--password-file", "password"], "").code(0);
    let warning =
        |cluster: &Cluster| run(cluster.bare_command("syncnet", &["send", "ops", "hello"]), "").code(0).stderr;
    login(&cluster);
    warning(&cluster);
    ctl(&cluster, "backup create backup").code(0);
    restore(&mut cluster, "--keep-credentials");
    assert!(warning(&cluster).contains("the cluster has changed"));
    assert_eq!(warning(&cluster), "", "the remembered addresses are still right");
    cluster.join("server2", "server1", &["--replica"]);
    (0..2).for_each(|_| assert!(warning(&cluster).contains("run `syncnet login`")));
    login(&cluster);
    assert_eq!(warning(&cluster), "");
}
