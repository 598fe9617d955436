//! Tests `syncnetctl config` and reloads of the configuration file against real servers.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use rustix::process::Signal;
use serde_json::json;

use super::accounts::operator;
use super::trust::Http;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};
use crate::support::{TIMEOUT, wait_until};

const OPEN: Options = Options {
    cluster: "[chat]\nauth = \"open\"\nmessage_size_max = \"64KiB\"",
    unicast: false,
    secret: true,
    single_server: false,
    descriptor_limit: None,
    slow_timing: false,
};
const IDS: [&str; 3] = ["server1", "server2", "server3"];

fn config(cluster: &Cluster, args: &[&str]) -> RunOutput {
    operator(cluster, &[&["config"], args, &["--timeout", "60"]].concat())
}

/// Sends a message of this size as a guest through one server, and returns whether it was accepted.
fn accepts(cluster: &Cluster, id: &str, bytes: usize) -> bool {
    let args = ["send", "--only", "-s", &cluster.address(id), "ops", &"x".repeat(bytes)];
    run(cluster.bare_command("syncnet", &args), "").status.success()
}

/// Publishes over HTTP and returns the status code.
fn publish(cluster: &Cluster, id: &str, headers: &str, bytes: usize) -> String {
    let mut stream = TcpStream::connect(cluster.http(id)).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    write!(stream, "POST /ops HTTP/1.0\r\n{headers}Content-Length: {bytes}\r\n\r\n{}", "x".repeat(bytes)).unwrap();
    let mut start = [0; 12];
    stream.read_exact(&mut start).unwrap();
    String::from_utf8_lossy(&start[9..]).into_owned()
}

fn edit(cluster: &Cluster, file: &str, old: &str, new: &str) {
    let text = fs::read_to_string(cluster.path(file)).unwrap();
    assert!(text.contains(old), "{old}");
    fs::write(cluster.path(file), text.replace(old, new)).unwrap();
}

/// Waits until `status` exits with `code` and contains `text`.
#[track_caller]
fn await_status(cluster: &Cluster, code: i32, text: &str) {
    wait_until(&format!("status reports {text}"), || {
        let status = cluster.status(&[]);
        status.status.code() == Some(code) && status.stdout.contains(text)
    });
}

#[test]
fn a_setting_changes_on_all_servers_at_once_is_audited_and_survives_restarts() {
    let mut cluster = Cluster::start(OPEN);
    let file = json!({"key": "chat.message_size_max", "value": "64KiB", "source": "file", "exceptions": {}});
    assert_eq!(config(&cluster, &["get", "--json", "message_size_max"]).code(0).json(), [file]);
    assert!(config(&cluster, &["set", "chat.auht", "open"]).code(2).stderr.contains("did you mean chat.auth?"));
    assert!(config(&cluster, &["set", "log.retention", "soon"]).code(2).stderr.contains("must be \"forever\""));
    assert!(accepts(&cluster, "server1", 2_000));
    let guest = run(cluster.command("syncnetctl", &["config", "set", "chat.auth", "closed"]), "");
    assert!(guest.code(5).stderr.contains("authentication required"));

    let mut browser = Http::websocket(&cluster, "");
    let set = config(&cluster, &["set", "-s", &cluster.address("server1"), "chat.message_size_max", "1KiB"]).code(0);
    assert_eq!((&*set.stdout, &*set.stderr), ("chat.message_size_max = 1KiB\n", ""));
    assert_eq!(browser.receive(), json!({"type": "message_limit", "text_bytes_max": 1024}));
    for id in IDS {
        assert_eq!(config(&cluster, &["get", "-s", &cluster.address(id), "message_size_max"]).stdout, "1KiB\n");
        assert_eq!((accepts(&cluster, id, 1_000), accepts(&cluster, id, 2_000)), (true, false), "{id}");
    }
    let note = "chat.message_size_max = 64KiB in the file is not in force: the log has 1KiB";
    await_status(&cluster, 0, &format!("Note: server1, server2, server3: {note}"));
    assert!(operator(&cluster, &["check"]).stdout.contains(note));
    wait_until("the key is logged", || cluster.log("server2").contains(note));
    config(&cluster, &["set", "chat.message_size_max = \"128KiB\""]).code(0);
    assert_eq!(publish(&cluster, "server3", "", 100_000), "200");

    assert!(config(&cluster, &["set", "chat.auth", "closed"]).code(0).stderr.contains("there are no accounts"));
    let audit = operator(&cluster, &["audit", "--json", "--timeout", "60"]).code(0).texts("text");
    assert_eq!(audit[1..], ["set chat.message_size_max to 128KiB", "set chat.auth to closed"]);
    cluster.kill_all();
    cluster.launch_all();
    cluster.await_healthy();
    assert!(IDS.iter().all(|id| !accepts(&cluster, id, 1) && publish(&cluster, id, "", 1) != "200"));
    let source = |line: &str| {
        if ["chat.explicit_rooms", "chat.edit_window", "chat.passwords", "limits.", "delivery.paused"]
            .iter()
            .any(|key| line.starts_with(key))
        {
            "default"
        } else {
            "log"
        }
    };
    assert!(config(&cluster, &["get"]).code(0).lines()[1..].iter().all(|line| line.trim_end().ends_with(source(line))));
}

#[test]
fn check_warns_about_a_nearly_reached_limit_until_it_is_raised() {
    let cluster = Cluster::start(Options { single_server: true, ..OPEN });
    assert!(config(&cluster, &["set", "limits.rooms", "3"]).stderr.contains("from 64 to 524288"));
    config(&cluster, &["set", "limits.rooms", "64"]).code(0);
    for n in 0..40 {
        cluster.syncnet(&["send", &format!("r{n}"), "x"], "").code(0);
    }
    assert!(operator(&cluster, &["check"]).code(1).lines()[0].contains("80% of the quota from limits.rooms"));
    config(&cluster, &["set", "limits.rooms", "100_000"]).code(0);
    operator(&cluster, &["check"]).code(0);
    assert_eq!(config(&cluster, &["get", "limits.bans"]).code(0).lines(), ["1024"]);
}

#[test]
fn a_reload_applies_what_it_can_and_status_names_the_rest() {
    let cluster = Cluster::start(OPEN);
    edit(&cluster, "cluster.toml", "\"64KiB\"", "\"1KiB\"\n[http]\nnames = [\"a.example\"]");
    edit(&cluster, "cluster.toml", "1MiB", "2MiB");
    cluster.signal("server1", Signal::HUP);
    let differs = "chat.message_size_max differs between servers (server1: 1KiB, server2: 64KiB, server3: 64KiB)";
    let pending = "log.segment_size has changed in the file, but is not in force until a restart";
    await_status(&cluster, 1, &format!("{differs}; server1: {pending}"));
    wait_until("both are logged", || {
        cluster.log("server2").contains(differs) && cluster.log("server1").contains(pending)
    });
    assert_eq!((accepts(&cluster, "server1", 2_000), accepts(&cluster, "server2", 2_000)), (false, true));
    let host = "Host: a.example\r\n";
    assert_eq!([publish(&cluster, "server1", host, 1), publish(&cluster, "server2", host, 1)], ["200", "421"]);

    edit(&cluster, "cluster.toml", "auth = \"open\"", "auth = \"closed\"\nauht = 1");
    cluster.signal("server1", Signal::HUP);
    await_status(&cluster, 1, "server1: the configuration file was rejected by the last reload");
    wait_until("the cause is logged", || cluster.log("server1").contains("unknown field `auht`"));
    assert!(accepts(&cluster, "server1", 1));

    edit(&cluster, "cluster.toml", "auht = 1", "");
    edit(&cluster, "cluster.toml", "2MiB", "1MiB");
    IDS.iter().for_each(|id| cluster.signal(id, Signal::HUP));
    wait_until("guests are rejected", || IDS.iter().all(|id| !accepts(&cluster, id, 1)));
    await_status(&cluster, 0, "HEALTHY");

    edit(&cluster, "cluster.toml", "auth = \"closed\"", "auth = \"open\"");
    cluster.signal("server2", Signal::HUP);
    await_status(&cluster, 1, "auth differs between servers");
    let set = config(&cluster, &["set", "chat.auth", "open"]).code(0);
    assert!(set.stderr.contains("keep another chat.auth in force (server1: closed, server3: closed)"), "{set:?}");
    await_status(&cluster, 1, "server1, server3: chat.auth = closed in the file keeps the server stricter");
    wait_until("server2 is open", || accepts(&cluster, "server2", 1));
    assert!(!accepts(&cluster, "server1", 1));
}

#[test]
fn a_new_rate_limit_applies_without_a_restart() {
    let settings = "[http]\ntoken_file = \"tokens\"";
    let mut cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..Options::default() });
    fs::write(cluster.path("tokens"), "0123456789abcdef").unwrap();
    fs::set_permissions(cluster.path("tokens"), std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    config(&cluster, &["set", "chat.messages_per_second", "1"]).code(0);
    // Local clients are exempt, so pose as one behind a proxy.
    let remote = "X-Forwarded-For: 192.0.2.7\r\nAuthorization: Bearer 0123456789abcdef\r\n";
    wait_until("the client is throttled", || publish(&cluster, "server1", remote, 1) == "503");
    config(&cluster, &["set", "chat.messages_per_second", "0"]).code(0);
    assert!((0..5).all(|_| publish(&cluster, "server1", remote, 1) == "200"));
}

#[test]
fn a_newcomer_that_becomes_the_leader_neither_opens_the_cluster_nor_changes_its_settings() {
    let settings = "leader = \"sticky\"\n[chat]\nauth = \"closed\"\nmessage_size_max = \"1KiB\"\n[log]";
    let mut cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..OPEN });
    cluster.launch_all();
    cluster.await_leader("server1");
    for (id, own) in [("server2", ""), ("server3", "[chat]\nauth = \"open\"\n[log]\nretention = \"1m\"")] {
        cluster.configure_joiner(id, "server1", &[]);
        edit(&cluster, &format!("{id}.toml"), settings, own);
        cluster.launch(id);
    }
    await_status(&cluster, 0, "3/3 servers online");
    cluster.stop("server1");
    let values = config(&cluster, &["get", "--json", "-s", &cluster.address("server3")]).code(0).json();
    for (key, value) in [
        ("chat.auth", "closed"),
        ("chat.message_size_max", "1KiB"),
        ("log.retention", "forever"),
        ("cluster.leader", "sticky"),
    ] {
        assert!(values.contains(&json!({"key": key, "value": value, "source": "log", "exceptions": {}})), "{values:?}");
    }
    assert!(!accepts(&cluster, "server2", 1) && !accepts(&cluster, "server3", 1));
    let status = cluster.status(&[]);
    let notes: Vec<_> = status.lines().into_iter().filter(|line| line.starts_with("Note: ")).collect();
    let expected = [
        "Note: server3: chat.auth = open in the file is not in force: the log has closed",
        "Note: server3: log.retention = 1m in the file is not in force: the log has forever",
    ];
    assert_eq!(notes, expected);
    assert!(!cluster.log("server2").contains("not in force") && !cluster.log("server2").contains("differs"));

    cluster.launch("server1");
    edit(&cluster, "server2.toml", "ring_position = 1", "ring_position = 9");
    cluster.signal("server2", Signal::HUP);
    await_status(&cluster, 1, "server2: [[server]] server2 in the file is not in force: the log has another");
}
