//! Tests that status, `check`, health checks and metrics report faults of disks, files, links, secrets and certificates,
//! and that they tell an unreachable or closed cluster from an offline one.

mod certificates;
mod data_loss;
mod disks;
mod identity;
mod links;
mod reachability;

use std::fs;

use crate::support::cluster::Cluster;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

fn check(cluster: &Cluster, args: &[&str]) -> RunOutput {
    run(cluster.command("syncnetctl", &[&["check"], args].concat()), "")
}

/// Waits until the output of `check` starts with `text`, and returns it.
fn await_check(cluster: &Cluster, text: &str) -> RunOutput {
    let mut last = None;
    wait_until(&format!("check prints {text}"), || last.insert(check(cluster, &[])).stdout.starts_with(text));
    last.expect("at least one run")
}

#[track_caller]
fn metric(cluster: &Cluster, id: &str, name: &str) -> i64 {
    let page = cluster.get(id, "/metrics");
    let value = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok());
    value.unwrap_or_else(|| panic!("no {name} in\n{page}"))
}

/// Returns the text of `/readyz`, after checking that the status agrees with it.
#[track_caller]
fn readiness(cluster: &Cluster, id: &str) -> String {
    let response = cluster.http_request(id, "GET /readyz HTTP/1.0\r\n");
    let text = response.split_once("\r\n\r\n").expect("a body").1.trim();
    assert!(response.starts_with(if text == "ready" { "HTTP/1.1 200" } else { "HTTP/1.1 503" }), "{response}");
    text.to_string()
}

/// Replaces text in the cluster's configuration. Running servers keep the configuration that they started with.
#[track_caller]
fn configure(cluster: &Cluster, old: &str, new: &str) {
    let text = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    assert!(text.contains(old), "no {old} in\n{text}");
    fs::write(cluster.path("cluster.toml"), text.replace(old, new)).unwrap();
}

fn await_log(cluster: &Cluster, id: &str, text: &str) {
    wait_until(&format!("{id} logs {text}"), || cluster.log(id).contains(text));
}

#[test]
fn watch_prints_each_refresh_as_json() {
    use std::io::BufRead;
    let cluster = Cluster::start(Default::default());
    let mut command = cluster.command("syncnetctl", &["watch", "--json", "-i", "0.1"]);
    let mut watch = command.stdout(std::process::Stdio::piped()).spawn().unwrap();
    let lines = std::io::BufReader::new(watch.stdout.take().unwrap()).lines().take(100);
    let is_complete = |server: &serde_json::Value| server["lag"] == 0 && server["disk_free_bytes"].as_u64() > Some(0);
    let mut refreshes = lines.map(|line| serde_json::from_str::<serde_json::Value>(&line.unwrap()).unwrap());
    let found = refreshes.find(|it| (0..3).all(|n| is_complete(&it["servers"][n])));
    drop(refreshes);
    assert_eq!(watch.wait().unwrap().code(), Some(0));
    assert!(found.is_some_and(|it| it["time"].is_string() && it["events"].is_array()));
}
