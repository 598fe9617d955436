//! Runs the programs in `examples/`, and the program written against release `30973f4`, on a real cluster.

use std::process::Command;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::toolchain;
use crate::support::run::{run, spawn};
use crate::support::{package_dir, wait_until};

/// Returns a command that runs an example with the cluster's client settings.
fn example(cluster: &Cluster, name: &str, args: &[&str]) -> Command {
    // Build the example first. Plain `cargo test` builds examples, but `cargo test --test system` does not.
    let mut build = toolchain(env!("CARGO"));
    build.current_dir(package_dir()).args(["build", "--locked", "--profile", "test", "--message-format", "json"]);
    // Build scripts track the variables that Cargo sets for a test, so inheriting them would rebuild dependencies.
    for (name, _) in std::env::vars_os() {
        let is_tracked =
            |name: &str| ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"].iter().any(|it| name.starts_with(it));
        if name.to_str().is_some_and(is_tracked) {
            build.env_remove(name);
        }
    }
    let built = build.args(["--example", name]).output().expect("cargo runs");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    let artifacts = serde_json::Deserializer::from_slice(&built.stdout).into_iter::<serde_json::Value>();
    let artifact = artifacts.flatten().find(|artifact| artifact["target"]["name"] == name).expect("the example");
    cluster.command(artifact["executable"].as_str().expect("a path"), args)
}

fn single_server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

#[test]
fn subscribe_prints_what_publish_posts() {
    let cluster = single_server();
    let published = run(example(&cluster, "publish", &["ops", "backup finished"]), "").code(0);
    assert_eq!(published.lines(), ["stored as message 1 in ops"]);
    let subscriber = spawn(example(&cluster, "subscribe", &["ops"]));
    cluster.syncnet(&["send", "ops", "thanks"], "").code(0);
    wait_until("both messages are printed", || subscriber.output() == "1 <ann> backup finished\n2 <ann> thanks\n");
}

#[test]
fn the_websocket_bot_replies_to_ping() {
    let cluster = single_server();
    cluster.syncnet(&["send", "lobby", "ping"], "").code(0);
    let bot = spawn(example(&cluster, "websocket_bot", &[&cluster.http("server1"), "lobby"]));
    wait_until("the bot is listening", || bot.output() == "listening in lobby\n");
    cluster.syncnet(&["send", "lobby"], "hello\nping\n").code(0);
    wait_until("the bot has replied once", || {
        cluster.messages("server1", "lobby").texts("text") == ["ping", "hello", "ping", "pong"]
    });
}

#[test]
fn a_program_written_against_release_30973f4_runs_unchanged() {
    let cluster = single_server();
    let ran = run(example(&cluster, "client-30973f4", &[&cluster.address("server1")]), "").code(0);
    assert_eq!(ran.lines(), ["posted and read back"]);
}
