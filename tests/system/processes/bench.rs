//! Tests `syncnetctl bench` against real servers: its counts must match the rooms' contents, and inconsistencies must
//! make it fail. Performance is not checked.

use std::fs;
use std::time::Duration;

use rustix::process::Signal;
use serde_json::Value;

use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

#[track_caller]
fn bench(cluster: &Cluster, args: &[&str]) -> RunOutput {
    run(cluster.command("syncnetctl", &[&["bench"], args].concat()), "")
}

#[track_caller]
fn result(ran: &RunOutput) -> Value {
    ran.json().pop().unwrap_or_else(|| panic!("no result: {ran:?}"))
}

/// Counts the messages in a room.
#[track_caller]
fn messages(cluster: &Cluster, room: &str) -> usize {
    cluster.messages("server1", room).lines().len()
}

#[test]
fn benchmark_counts_match_the_stored_messages() {
    let cluster = Cluster::start(Options::default());
    let args = ["publish", "--json", "--count", "201", "--connections", "3", "--in-flight", "10", "--rooms", "2"];
    let published = result(&bench(&cluster, &args).code(0));
    assert_eq!(published["messages"], 201);
    assert_eq!(published["problems"], Value::Array(Vec::new()));
    let (one, two) = (messages(&cluster, "bench-1"), messages(&cluster, "bench-2"));
    assert_eq!(one + two, 201);
    assert!(one >= 99 && two >= 99, "rooms are posted to in turn: {one} {two}");
    let latency = &published["latency_ms"];
    let quantiles = ["p50", "p99", "p99_9", "max"].map(|name| latency[name].as_f64().expect("a time"));
    assert!(quantiles[0] > 0.0 && quantiles.is_sorted(), "{latency}");
    for server in published["servers"].as_array().expect("servers") {
        assert!(server["memory_after"].as_u64() > Some(1 << 20), "{server}");
        assert!(server["processors"].as_array().is_some_and(|list| !list.is_empty()), "{server}");
    }
    assert!(published["servers_cpu_s"].as_f64() > Some(0.0), "{published}");
    for processes in ["server1, server2, server3", "load generator"] {
        let warns = published["warnings"].to_string().contains(&format!("{processes}: unoptimized build"));
        assert_eq!(warns, cfg!(unoptimized), "{published}");
    }

    let args = ["publish", "--json", "--rate", "100", "--seconds", "0.5", "--size", "1000"];
    let rate_limited = result(&bench(&cluster, &args).code(0));
    assert_eq!(rate_limited["messages"], 50, "an open-loop benchmark must not skip messages");
    assert!(rate_limited["late_ms"]["p50"].is_number());
    assert_eq!(messages(&cluster, "bench-1"), one + 50);

    let args = ["fanout", "--json", "--readers", "7", "--outstanding", "5", "--seconds", "0.5"];
    let fanout = result(&bench(&cluster, &args).code(0));
    let posted = fanout["messages"].as_u64().expect("a count");
    assert!(posted > 5, "{fanout}");
    assert_eq!(fanout["deliveries"], 7 * posted);
    let server = cluster.address("server2");
    let args = ["fanout", "--json", "--readers", "3", "--rate", "50", "--seconds", "0.5", "-s", &server];
    let rate_limited = result(&bench(&cluster, &args).code(0));
    assert_eq!((&rate_limited["messages"], &rate_limited["deliveries"]), (&25.into(), &75.into()));
    assert_eq!(messages(&cluster, "bench-fanout") as u64, posted + 25);

    // Use table output, and run twice to check that the user names were released.
    for _ in 0..2 {
        let idle = bench(&cluster, &["idle", "--connections", "20", "--seconds", "0.1"]).code(0);
        assert!(idle.stdout.contains("bytes per connection"), "{idle:?}");
    }
    let total = 201 + 50 + posted + 25;
    let status = cluster.status(&["--json"]).code(0).json().remove(0);
    assert_eq!(status["servers"][0]["messages"], total);
    wait_until("no connection is left", || {
        let status = cluster.status(&["--json"]).code(0).json().remove(0);
        let servers = status["servers"].as_array().expect("servers").clone();
        servers.iter().all(|server| server["clients"] == 0)
    });
}

#[test]
fn on_a_closed_cluster_a_benchmark_posts_with_the_login_or_token_and_never_as_the_operator() {
    let (mut cluster, laptop) = (launch_with_ann(configure_secure(false)), Laptop::new());
    let config = format!(" --config {}", cluster.path("cluster.toml").display());
    let publish = "syncnetctl bench publish --json --count 10";
    let failover = format!("syncnetctl bench failover --json --seconds 0.5{config}");
    for line in [&format!("{publish}{config}"), &failover] {
        let rejected = laptop.run(line).code(1);
        assert!(rejected.stderr.contains("syncnet login") && rejected.stderr.contains("operator"), "{rejected:?}");
    }

    laptop.log_in(&cluster);
    for options in ["", &config] {
        let report = result(&laptop.run(&format!("{publish}{options}")).code(0));
        let servers = report["servers"].as_array().expect("servers");
        assert!(servers.len() == 3 && servers.iter().all(|server| server["memory_after"].is_u64()), "{report}");
    }
    let token = laptop.run("syncnet token new bench").code(0).stdout;
    Laptop::new().run_with("SYNCNET_TOKEN", &token, &format!("{publish}{config}")).code(0);
    assert_eq!(laptop.run("syncnet tail --json --no-follow --after 0 bench-1").code(0).texts("user"), ["ann"; 30]);

    // One delivery in about a thousand is compared with what was sent, including its author.
    let fanout = result(&laptop.run("syncnetctl bench fanout --json --readers 30 --rate 100 --seconds 0.5").code(0));
    assert_eq!(fanout["deliveries"], 1500);
    laptop.run("syncnetctl bench idle --connections 101 --seconds 0.1").code(0);
    let rooms = laptop.run("syncnetctl room list").code(0).stdout;
    assert!(rooms.contains("bench-idle-2") && !rooms.contains("bench-idle-3"), "{rooms}");
    assert!(result(&laptop.run(&failover).code(0))["messages"].as_u64() > Some(0));

    for scope in ["read", "post"] {
        let token = laptop.run(&format!("syncnet token new --scope {scope} {scope}er")).code(0).stdout;
        let rejected = laptop.run_with("SYNCNET_TOKEN", &token, publish).code(1);
        assert!(rejected.stderr.contains("scope write"), "{rejected:?}");
    }
    cluster.kill("server1");
    let degraded = laptop.run(publish).code(0);
    assert!(degraded.stderr.contains("DEGRADED") && degraded.stderr.contains("server1"), "{degraded:?}");
}

#[test]
fn a_benchmark_fails_on_messages_that_it_did_not_post() {
    let cluster = Cluster::start(Options::default());
    let args = ["bench", "fanout", "--json", "--readers", "4", "--rate", "20", "--seconds", "60"];
    let fanout = spawn(cluster.command("syncnetctl", &args));
    wait_until("the bench writes", || {
        let tail = cluster.syncnet(&["tail", "--no-follow", "--stale", "bench-fanout"], "");
        !tail.lines().is_empty()
    });
    cluster.syncnet(&["send", "bench-fanout", "a foreign word"], "").code(0);
    let ran = fanout.wait().code(1);
    assert!(ran.stderr.contains("is another benchmark running?"), "{ran:?}");
}

#[test]
fn the_failover_benchmark_reports_pauses_and_loses_nothing() {
    let mut cluster = Cluster::start(Options::default());
    let servers: Vec<String> = cluster.servers.iter().map(|server| cluster.address(&server.id)).collect();
    let [one, two, three] = [&servers[0], &servers[1], &servers[2]];
    let args = ["bench", "failover", "--json", "--rate", "100", "--seconds", "6", "-s", one, "-s", two, "-s", three];
    let watching = spawn(cluster.command("syncnetctl", &args));
    wait_until("the bench writes", || {
        let tail = cluster.syncnet(&["tail", "--no-follow", "--stale", "bench-failover"], "");
        !tail.lines().is_empty()
    });
    cluster.kill("server3");
    cluster.launch("server3");
    let ran = watching.wait().code(0);
    let found = result(&ran);
    assert_eq!(found["problems"], Value::Array(Vec::new()), "{ran:?}");
    assert_eq!(found["messages"], messages(&cluster, "bench-failover"));
    let pauses = found["gaps_ms"].as_array().map_or(0, Vec::len);
    assert_eq!(ran.lines().len(), pauses + 1, "expected one line per pause, plus the result");
}

#[test]
fn the_failover_benchmark_prints_a_pause_that_outlasts_its_run() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let args = ["bench", "failover", "--json", "--rate", "100", "-s", &cluster.address("server1")];
    let watching = spawn(cluster.command("syncnetctl", &args));
    wait_until("the bench writes", || cluster.tail("server1", "bench-failover", 0, &[]).lines().len() > 10);
    cluster.signal("server1", Signal::STOP);
    wait_until("the bench notices the pause", || watching.errors().contains("no acknowledgment for one second"));
    watching.signal(Signal::INT);
    std::thread::sleep(Duration::from_millis(200));
    cluster.signal("server1", Signal::CONT);
    let ran = watching.wait().code(0);
    let printed: Vec<_> = ran.json().iter().filter_map(|line| line["gap_ms"].as_f64()).collect();
    assert!(printed.iter().any(|ms| *ms >= 1_000.0), "{ran:?}");
    assert_eq!(result(&ran)["gaps_ms"].as_array().map(Vec::len), Some(printed.len()), "{ran:?}");
}

#[test]
fn the_failover_benchmark_starts_and_removes_its_own_cluster() {
    let cluster = Cluster::configured(Options::default());
    let temporary = cluster.path("tmp");
    fs::create_dir(&temporary).expect("a writable directory");
    for args in [["--runs", "1", "--rate", "100"].as_slice(), &["--runs", "1", "--hang", "--at-leader"]] {
        let mut command = cluster.bare_command("syncnetctl", &[&["bench", "failover", "--json"], args].concat());
        command.env("TMPDIR", &temporary);
        let ran = run(command, "").code(0);
        let found = result(&ran);
        let gaps = found["gaps_ms"].as_array().expect("a list");
        assert_eq!(gaps.len(), 1, "{ran:?}");
        assert!(gaps[0].as_f64() > Some(0.0) && found["gap_worst_ms"] == gaps[0], "{ran:?}");
        assert!(found["messages"].as_u64() > Some(100), "{ran:?}");
        let left = fs::read_dir(&temporary).expect("a directory").count();
        assert_eq!(left, 0, "temporary files were left behind");
    }
}
