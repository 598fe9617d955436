//! Tests the programs' command-line contract: exit codes, error messages and status output.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{run, spawn};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

const KILL_ORDER: [&str; 3] = ["server1", "server2", "server3"];

#[test]
fn status_reports_the_health_in_its_exit_code() {
    let mut cluster = Cluster::start(Options::default());
    let healthy = cluster.status(&[]).code(0);
    for expected in [
        "Server   Status  Leader   Uptime  Clients  Messages  Ports",
        "Round trips: server1/server",
        "Summary: 3/3 servers online, 1 leader(s)",
        "HEALTHY - All servers online with single leader",
    ] {
        assert!(healthy.stdout.contains(expected), "{healthy:?}");
    }
    let simple = cluster.status(&["--simple"]).code(0);
    let roles = "server1 online follower\nserver2 online follower\nserver3 online leader\n";
    assert_eq!(simple.stdout, roles);

    for (n, code, health) in [(0, 1, "degraded"), (1, 2, "no-quorum"), (2, 3, "unknown")] {
        cluster.kill(KILL_ORDER[n]);
        wait_until(health, || cluster.status(&["--json"]).status.code() == Some(code));
        let report = cluster.status(&["--json"]).code(code);
        assert_eq!(report.texts("health"), [health]);
    }
    run(cluster.command("syncnetctl", &["status", "--jsn"]), "").code(3);
    run(cluster.command("syncnetctl", &["stauts"]), "").code(2);
}

#[test]
fn status_json_has_the_documented_fields() {
    let mut cluster = Cluster::start(Options::default());
    cluster.syncnet(&["send", "ops", "hello"], "").code(0);
    cluster.await_applied();
    cluster.kill("server1");
    wait_until("server1 is reported offline", || cluster.status(&[]).status.code() == Some(1));
    let report = cluster.status(&["--json"]).json().remove(0);
    let keys =
        |value: &Value| -> Vec<String> { value.as_object().map(|o| o.keys().cloned().collect()).unwrap_or_default() };
    let mut top = keys(&report);
    top.sort();
    assert_eq!(top, ["cluster", "health", "problems", "quorum", "servers"]);
    let mut problem = keys(&report["problems"][0]);
    problem.sort();
    assert_eq!(problem, ["cause", "code", "remedy", "servers", "severity"]);
    let quorum =
        serde_json::json!({"voters": 3, "needed": 2, "counting": ["server2", "server3"], "tolerated_failures": 0});
    assert_eq!(report["quorum"], quorum);
    assert_eq!(report["cluster"], "test");
    let rows = report["servers"].as_array().expect("rows");
    assert_eq!(rows.len(), 3);
    let all = [
        "id",
        "status",
        "role",
        "leader",
        "term",
        "ring_position",
        "uptime_s",
        "clients",
        "messages",
        "commit",
        "applied",
        "last_log",
        "repairing",
        "address",
        "feature_level",
        "supported_level",
    ];
    for row in rows {
        let online = row["id"] != "server1";
        let mut expected: Vec<&str> = all.to_vec();
        expected.extend(online.then_some("links"));
        expected.sort_unstable();
        let mut found = keys(row);
        found.sort();
        assert_eq!(found, expected);
        assert_eq!(row["status"], if online { "online" } else { "offline" });
        for key in &all {
            let known = online || ["id", "status", "ring_position", "address"].contains(key);
            assert_eq!(!row[key].is_null(), known, "{key} of {row}");
        }
        if online {
            assert_eq!(row["leader"], "server3");
            assert_eq!(row["links"][0]["server"], if row["id"] == "server2" { "server3" } else { "server2" });
            assert!(row["links"][0]["round_trip_us"].as_u64() > Some(0) && row["links"][0]["small_packets"] == false);
            assert_eq!(row["role"], if row["id"] == "server3" { "leader" } else { "follower" });
            assert_eq!(row["messages"], 1);
            assert_eq!(row["repairing"], false);
        }
    }
}

#[test]
fn without_a_quorum_writes_fail_and_stale_reads_work() {
    let mut cluster = Cluster::start(Options::default());
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    // An acknowledgment only needs a majority. Make sure that the surviving server has the message too.
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["before"]);
    cluster.kill("server3");
    cluster.await_other_leader("server3");
    cluster.kill("server2");
    let send = cluster.syncnet(&["send", "--timeout", "2", "ops", "lost"], "").code(4);
    assert!(send.stderr.contains("quorum"), "{send:?}");
    let tail = cluster.syncnet(&["tail", "--no-follow", "--json", "ops"], "").code(4);
    assert_eq!(tail.texts("text"), ["before"]);
    assert!(!tail.stderr.is_empty(), "{tail:?}");
    let stale = cluster.syncnet(&["tail", "--no-follow", "--stale", "--json", "ops"], "").code(0);
    assert_eq!(stale.texts("text"), ["before"]);
    cluster.kill("server1");
    cluster.syncnet(&["send", "--timeout", "1", "ops", "lost"], "").code(3);
    cluster.syncnet(&["tail", "--timeout", "1", "--no-follow", "ops"], "").code(3);

    cluster.launch_all();
    cluster.await_healthy();
    cluster.syncnet(&["send", "ops", "after"], "").code(0);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["before", "after"]);
}

#[test]
fn a_rejected_line_reports_its_reason_and_does_not_stop_the_rest() {
    let cluster = Cluster::start(Options::default());
    let long = "x".repeat(65 * 1024);
    let stdin = format!("one\n\n{long}\r\ntwo\r\n");
    let sent = cluster.syncnet(&["send", "--json", "ops"], &stdin).code(1);
    let objects = sent.json();
    assert_eq!(objects.len(), 3, "{sent:?}");
    assert_eq!((&objects[0]["line"], &objects[0]["seq"]), (&Value::from(1), &Value::from(1)));
    assert_eq!((&objects[1]["line"], &objects[1]["error"]), (&Value::from(3), &Value::from("text_too_long")));
    assert_eq!((&objects[2]["line"], &objects[2]["seq"]), (&Value::from(4), &Value::from(2)));
    assert_eq!(cluster.messages("server2", "ops").texts("text"), ["one", "two"]);

    cluster.syncnet(&["send", "--no-create", "nowhere", "x"], "").code(1);
    cluster.syncnet(&["tail", "nowhere"], "").code(1);
    cluster.syncnet(&["send"], "").code(2);
    cluster.syncnet(&["tail", "--after", "1", "--last", "1", "ops"], "").code(2);
    cluster.syncnet(&["--no-such-option"], "").code(2);
}

#[test]
fn a_name_in_use_is_denied_to_another_key() {
    let cluster = Cluster::start(Options::default());
    let mut holder = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    holder.write_stdin("mine\n");
    wait_until("the name is held", || holder.output().contains("\"seq\":1"));
    let mut other_user = cluster.command("syncnet", &["send", "ops", "also mine"]);
    other_user.env("SYNCNET_KEY_FILE", cluster.path("other-key"));
    run(other_user, "").code(5);
    cluster.syncnet(&["send", "ops", "the same key"], "").code(0);
    holder.wait().code(0);
    // A clean exit releases the name.
    let mut other_user = cluster.command("syncnet", &["send", "ops", "mine now"]);
    other_user.env("SYNCNET_KEY_FILE", cluster.path("other-key"));
    run(other_user, "").code(0);
}

#[test]
fn send_fails_early_without_waiting_for_input() {
    let cluster = Cluster::start(Options::default());
    // The program must exit while its input is still open.
    let expect_exit = |mut send: Command, code| {
        let mut child = send.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("a program");
        let _open = child.stdin.take();
        let text = std::io::read_to_string(child.stderr.take().expect("a pipe")).expect("text");
        assert_eq!(child.wait().expect("a valid child process").code(), Some(code), "{text}");
        text
    };
    let text = expect_exit(cluster.command("syncnet", &["send", "--no-create", "nowhere"]), 1);
    assert!(text.contains("nowhere: no such room"), "{text}");
    expect_exit(cluster.command("syncnet", &["nowhere"]), 1);

    let mut holder = cluster.spawn_syncnet(&["send", "--json", "ops"]);
    holder.write_stdin("mine\n");
    wait_until("the name is held", || holder.output().contains("\"seq\":1"));
    let mut other_user = cluster.command("syncnet", &["send", "ops"]);
    other_user.env("SYNCNET_KEY_FILE", cluster.path("other-key"));
    let text = expect_exit(other_user, 5);
    assert!(text.contains("choose another with -u NAME"), "{text}");
}

#[test]
fn send_strips_colors_and_accepts_a_leading_dash() {
    let cluster = Cluster::start(Options::default());
    cluster.syncnet(&["send", "ops", "-uplink of site 2 is down"], "").code(0);
    let piped = "\u{FEFF}disk full\r\n    \n\x1b[31mFAILED \x1b[0mdb1\n\x1b[32mOK\x1b[0m db2\n";
    let sent = cluster.syncnet(&["send", "ops"], piped).code(0);
    assert_eq!(sent.stderr.matches("colors").count(), 1, "{sent:?}");
    let text = cluster.messages("server1", "ops").texts("text");
    assert_eq!(text, ["-uplink of site 2 is down", "disk full", "FAILED db1", "OK db2"]);
}

#[test]
fn send_with_an_id_is_idempotent() {
    let cluster = Cluster::start(Options::default());
    for _ in 0..3 {
        let sent = cluster.syncnet(&["send", "--json", "--id", "build-1", "ops"], "one\ntwo\n").code(0);
        assert_eq!(sent.numbers("seq"), [1, 2]);
    }
    cluster.syncnet(&["send", "--id", "build-2", "ops", "one"], "").code(0);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["one", "two", "one"]);
}

#[test]
fn tail_honors_its_range_options() {
    let cluster = Cluster::start(Options::default());
    let lines: Vec<String> = (1..=30).map(|n| n.to_string()).collect();
    cluster.syncnet(&["send", "ops"], &lines.join("\n")).code(0);
    let tail = |args: &[&str]| cluster.syncnet(&[&["tail", "--json", "ops"], args].concat(), "").code(0).texts("text");
    assert_eq!(tail(&["--no-follow"]), lines[20..]);
    assert_eq!(tail(&["--no-follow", "--last", "3"]), lines[27..]);
    assert_eq!(tail(&["--no-follow", "--after", "25"]), lines[25..]);
    assert_eq!(tail(&["--after", "0", "--count", "5"]), lines[..5]);
    let events = cluster.syncnet(&["tail", "--json", "--events", "--no-follow", "--after", "0", "ops"], "");
    assert!(events.stdout.contains("\"event\":\"create\""), "{events:?}");
}

#[test]
fn tail_wait_receives_every_message_of_a_new_room() {
    let cluster = Cluster::start(Options::default());
    let waiting = cluster.spawn_syncnet(&["tail", "--wait", "--json", "--last", "0", "--count", "100", "ops"]);
    wait_until("tail is connected", || {
        let report = cluster.status(&["--json"]).json().remove(0);
        let rows = report["servers"].as_array().expect("rows").iter();
        rows.filter_map(|row| row["clients"].as_u64()).sum::<u64>() > 0
    });
    // Give `tail` time to learn that the room does not exist.
    std::thread::sleep(Duration::from_secs(1));
    let lines: Vec<String> = (1..=100).map(|n| n.to_string()).collect();
    cluster.syncnet(&["send", "ops"], &lines.join("\n")).code(0);
    assert_eq!(waiting.wait().code(0).texts("text"), lines);
}

#[test]
fn a_slow_output_reader_does_not_cause_a_send_timeout() {
    let cluster = Cluster::start(Options::default());
    let mut send = cluster.command("syncnet", &["send", "--timeout", "5", "--json", "ops"]);
    let lines: Vec<String> = (1..=20_000).map(|n| n.to_string()).collect();
    fs::write(cluster.path("lines"), lines.join("\n")).expect("a writable directory");
    send.stdin(fs::File::open(cluster.path("lines")).expect("a readable file"));
    let mut send = send.stdout(Stdio::piped()).spawn().expect("a program");
    std::thread::sleep(Duration::from_secs(8));
    let responses = std::io::read_to_string(send.stdout.take().expect("a pipe")).expect("lines");
    assert_eq!(responses.lines().count(), 20_000);
    assert_eq!(send.wait().expect("a valid child process").code(), Some(0));
}

#[test]
fn an_unresolvable_host_name_is_a_retryable_startup_error() {
    let cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    let valid = fs::read_to_string(cluster.path("cluster.toml")).expect("a readable file");
    let named = valid.replacen("127.0.0.1", "nowhere.invalid", 1);
    fs::write(cluster.path("cluster.toml"), named).expect("a writable directory");
    let ran = run(cluster.server_command("server1"), "").code(3);
    assert!(ran.stderr.contains("nowhere.invalid"), "{ran:?}");
}

#[test]
fn the_chat_without_a_terminal_posts_each_line() {
    let cluster = Cluster::start(Options::default());
    run(cluster.command("syncnet", &["lobby"]), "hello\nworld\n").code(0);
    assert_eq!(cluster.messages("server1", "lobby").texts("text"), ["hello", "world"]);
}

#[test]
fn a_second_server_cannot_use_the_same_ports_or_directory() {
    let cluster = Cluster::start(Options::default());
    // Start a second server on the same ports but with a different data directory.
    let mut elsewhere = cluster.bare_command("syncnetd", &["--config", "cluster.toml", "--server-id", "server1"]);
    elsewhere.args(["--data-dir", "elsewhere"]);
    run(elsewhere, "").code(3);
    // Start a second server on the same data directory but with different ports.
    let others = Cluster::configured(Options::default());
    for id in ["server1", "server2"] {
        let mut again = others.server_command(id);
        again.arg("--data-dir").arg(cluster.path("server1"));
        let again = run(again, "").code(3);
        assert!(again.stderr.contains("data directory"), "{again:?}");
    }
    cluster.status(&[]).code(0);
}

#[test]
fn a_port_in_use_is_reported() {
    let cluster = Cluster::configured(Options::default());
    let port = cluster.servers[0].client_port;
    let _taken = TcpListener::bind(("127.0.0.1", port)).expect("a free port");
    let ran = run(cluster.server_command("server1"), "").code(3);
    assert!(ran.stderr.contains(&port.to_string()), "{ran:?}");
}

#[test]
fn configuration_errors_name_the_file_and_line() {
    let cluster = Cluster::configured(Options::default());
    let check = |file: &str, more: &[&str]| {
        run(cluster.bare_command("syncnetd", &[&["--config", file, "--check-config"], more].concat()), "")
    };
    check("cluster.toml", &[]).code(0);
    check("cluster.toml", &["--server-id", "server2"]).code(0);
    check("cluster.toml", &["--server-id", "server9"]).code(2);
    check("nothing.toml", &[]).code(2);
    check("cluster.toml", &["--loud"]).code(2);
    let valid = fs::read_to_string(cluster.path("cluster.toml")).expect("a readable file");
    // The system that SyncNet replaces used a 2 s heartbeat interval and a 5 s failure timeout.
    let slow = "[timing]\nheartbeat_interval = \"2s\"\nfailure_timeout = \"5s\"\nelection_timeout = \"6s\"\n[cluster]";
    fs::write(cluster.path("slow.toml"), valid.replace("[cluster]", slow)).expect("a writable directory");
    let warned = check("slow.toml", &[]).code(0);
    assert!(warned.stdout.contains("warning: failure_timeout"), "{warned:?}");
    for (wrong, named) in [
        (valid.replace("[cluster]", "[cluster]\nelektion = \"lcr\""), "wrong.toml:2"),
        (valid.replace("[cluster]", "[timing]\nfailure_timeout = \"150ms\"\n[cluster]"), "wrong.toml:2"),
        (valid.replace("host = \"127.0.0.1\"", "host = \"10.0.0.1\""), "secret"),
        (valid.replace("ring_position = 2", "ring_position = 1"), "ring_position"),
    ] {
        fs::write(cluster.path("wrong.toml"), wrong).expect("a writable directory");
        let ran = check("wrong.toml", &[]).code(2);
        assert!(ran.stderr.contains(named), "{ran:?}");
    }
    assert!(!cluster.path("data").exists(), "--check-config must not create data");
}

#[test]
fn a_server_that_its_peers_cannot_reach_does_not_start() {
    let secret = Options { secret: true, ..Options::default() };
    let cluster = Cluster::configured(secret);
    let file = cluster.path("cluster.toml");
    let local = fs::read_to_string(&file).expect("a readable file");
    // Debian resolves a machine's own name to 127.0.1.1. The other servers are remote.
    let remote = local.replace("host = \"127.0.0.1\"", "host = \"192.0.2.1\"");
    let remote = remote.replacen("host = \"192.0.2.1\"", "host = \"127.0.1.1\"", 1);
    fs::write(&file, &remote).expect("a writable directory");
    let start = |more: &[&str]| {
        let mut command = cluster.server_command("server1");
        command.args(more);
        run(command, "")
    };
    for more in [&["--check-config"][..], &[]] {
        let ran = start(more).code(2);
        assert!(ran.stderr.contains("127.0.1.1"), "{ran:?}");
    }
    let listens = remote.replacen("host = ", "listen = \"0.0.0.0\"\nhost = ", 1);
    fs::write(&file, listens).expect("a writable directory");
    start(&["--check-config"]).code(0);
}

#[test]
fn unwritable_output_is_handled() {
    let syncnetd = || isolated(env!("CARGO_BIN_EXE_syncnetd"));
    let full = fs::OpenOptions::new().write(true).open("/dev/full").expect("/dev/full");
    let output = syncnetd().arg("--version").stdout(full).output().expect("syncnetd");
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(text.contains("cannot write to standard output"), "{text}");
    assert_eq!(output.status.code(), Some(3));
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let output = syncnetd().arg("--help").stdout(writer).output().expect("syncnetd");
    assert_eq!((output.status.code(), output.stderr.len()), (Some(0), 0), "a closed pipe is not an error");
    for program in [env!("CARGO_BIN_EXE_syncnetd"), env!("CARGO_BIN_EXE_syncnet")] {
        let (reader, writer) = std::io::pipe().expect("a pipe");
        drop(reader);
        let status = isolated(program).arg("--no-such-option").stderr(writer).status().expect("a program");
        assert_eq!(status.code(), Some(2), "{program}");
    }
}

/// Returns a command that runs a script in private namespaces, with `hosts` mounted as `/etc/hosts`. The script's child
/// processes are killed when it exits. Returns `None` if namespaces are unavailable.
fn in_namespaces(hosts: &Path, script: &str, program: &str) -> Option<Command> {
    let command = |script: &str| {
        let script = format!("ip link set lo up && mount --bind \"$1\" /etc/hosts && {script}");
        let mut command = isolated("unshare");
        command.args(["-rnmpf", "--kill-child", "sh", "-c", &script, program]).arg(hosts);
        command
    };
    if command("true").output().is_ok_and(|tried| tried.status.success()) {
        return Some(command(script));
    }
    skip(Skip::NoNamespaces);
    None
}

#[test]
fn a_name_that_also_resolves_to_loopback_binds_the_external_address() {
    let cluster = Cluster::configured(Options { secret: true, ..Options::default() });
    let file = cluster.path("cluster.toml");
    let mut text = fs::read_to_string(&file).expect("a readable file");
    for name in ["chat1", "chat2", "chat3"] {
        text = text.replacen("host = \"127.0.0.1\"", &format!("host = \"{name}\""), 1);
    }
    fs::write(&file, text).expect("a writable directory");
    // A typical hosts file: Debian's installer wrote the first line, and an administrator added the rest.
    let hosts = cluster.path("hosts");
    fs::write(&hosts, "127.0.1.1 chat1\n10.0.0.1 chat1\n10.0.0.2 chat2\n10.0.0.3 chat3\n")
        .expect("a writable directory");
    let script =
        "ip address add 10.0.0.1 dev lo && exec \"$0\" --config cluster.toml --server-id server1 --data-dir new 2>&1";
    let Some(mut command) = in_namespaces(&hosts, script, env!("CARGO_BIN_EXE_syncnetd")) else { return };
    command.current_dir(cluster.path(""));
    let server = spawn(command);
    wait_until("the server listens", || server.output().contains("server1 listening"));
    assert!(server.output().contains("server1 listening on 10.0.0.1: "), "{}", server.output());
}

#[test]
fn the_demo_runs_a_cluster_until_it_is_stopped() {
    let dir = tempfile::tempdir().expect("a directory");
    // The demo uses fixed ports.
    let script = "{ \"$0\" demo & read -r _; kill $!; wait $!; }";
    let Some(mut command) = in_namespaces(Path::new("/etc/hosts"), script, env!("CARGO_BIN_EXE_syncnetctl")) else {
        return;
    };
    // If `SYNCNET_SERVERS` points at another cluster, the demo must print how to connect to the demo's servers.
    command.env("TMPDIR", dir.path()).env("SYNCNET_SERVERS", "chat.example:8000");
    let demo = spawn(command);
    wait_until("the demo prints how to stop it", || demo.output().contains("Ctrl-C stops the servers"));
    let ran = demo.wait().code(0);
    assert!(ran.stdout.contains("HEALTHY") && ran.stdout.contains(" -s 127.0.0.1:8000 lobby"), "{ran:?}");
    assert_eq!(fs::read_dir(&dir).expect("a directory").count(), 0, "temporary files were left behind");
}

#[test]
fn the_demo_posts_a_thread_and_an_alert_only_on_request() {
    for (option, replies, alerts) in [("", 0, 0), ("--samples", 2, 1)] {
        let dir = tempfile::tempdir().expect("a directory");
        let script = format!(
            "{{ \"$0\" demo {option} & read -r _; \"${{0%ctl}}\" tail -s 127.0.0.1:8000 --no-follow --json lobby; \
             \"$0\" alert list -s 127.0.0.1:8000; kill $!; wait $!; }}"
        );
        let Some(mut command) = in_namespaces(Path::new("/etc/hosts"), &script, env!("CARGO_BIN_EXE_syncnetctl"))
        else {
            return;
        };
        command.env("TMPDIR", dir.path()).env("HOME", dir.path());
        let demo = spawn(command);
        wait_until("the demo prints how to stop it", || demo.output().contains("Ctrl-C stops the servers"));
        let ran = demo.wait().code(0);
        let counts = ["\"reply_to\":1", "firing"].map(|text| ran.stdout.matches(text).count());
        assert_eq!((counts, ran.stdout.contains("sample")), ([replies, alerts], alerts > 0), "{ran:?}");
    }
}

#[test]
fn a_server_without_a_configuration_suggests_the_demo() {
    let dir = tempfile::tempdir().expect("a directory");
    if Path::new(syncnet::config::SYSTEM_CONFIG).exists() {
        return skip(Skip::InstalledCluster);
    }
    let mut command = isolated(env!("CARGO_BIN_EXE_syncnetd"));
    command.current_dir(&dir);
    let ran = run(command, "").code(2);
    assert!(ran.stderr.contains("syncnetctl demo"), "{ran:?}");
}
