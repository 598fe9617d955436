//! Secures a three-machine cluster as `docs/operate/authentication.md` describes. Tests rate limits, bans, and what
//! information is exposed to unauthenticated clients.

use std::process::Command;

use super::rig::{Rig, skip_reason};
use crate::support::cluster::{Cluster, Host, Options};
use crate::support::run::{RunOutput, run, spawn};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

const SECURED: &str =
    "[chat]\nauth = \"closed\"\n[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";

/// Returns a command that runs on one of the hosts, with its own home directory.
fn command_on(cluster: &Cluster, host: &Host, home: &str, program: &str, args: &[&str]) -> Command {
    let mut command = host.command(&cluster.programs.join(program));
    let home = cluster.path(home);
    command.current_dir(cluster.path("")).args(args).env_clear().env("HOME", &home);
    command.env("SYNCNET_KEY_FILE", home.join("key")).env("SYNCNET_PASSWORD", "correct horse");
    command
}

/// Creates the virtual hosts, or prints a skip message and returns `None`.
fn rig(servers: usize) -> Option<Rig> {
    if let Some(reason) = skip_reason() {
        println!("{reason}");
        skip(Skip::NoNamespaces);
        return None;
    }
    let rig = Rig::new(servers);
    std::fs::create_dir_all(rig.dir()).expect("a writable directory");
    Some(rig)
}

#[test]
#[ignore = "CI: needs root"]
fn a_rate_limited_writer_is_delayed_and_loses_nothing() {
    let Some(rig) = rig(1) else { return };
    let options = Options {
        cluster: "[chat]\nmessages_per_second = 200",
        secret: true,
        single_server: true,
        ..Options::default()
    };
    let mut cluster = Cluster::configured_on(options, &rig.servers(), rig.clients(), &rig.dir());
    cluster.launch_all();
    cluster.await_leader("server1");
    let lines: Vec<String> = (0..1000).map(|n| n.to_string()).collect();
    cluster.syncnet(&["send", "ops"], &lines.join("\n")).code(0);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), lines);
    let waits = |log: &str| log.contains("messages_per_second exceeded");
    assert!(waits(&cluster.log("server1")));
}

#[test]
#[ignore = "CI: needs root"]
fn a_banned_network_cannot_connect() {
    let Some(rig) = rig(1) else { return };
    let mut cluster = Cluster::configured_on(
        Options { secret: true, single_server: true, ..Options::default() },
        &rig.servers(),
        rig.clients(),
        &rig.dir(),
    );
    cluster.launch_all();
    cluster.await_leader("server1");
    let (machine, client_host) = (rig.servers().remove(0), rig.clients());
    let ban = |args: &[&str]| {
        let args = [&["ban"], args, &["--config", "cluster.toml"]].concat();
        run(command_on(&cluster, &machine, "root", "syncnetctl", &args), "").code(0)
    };
    let send = |text: &str| {
        let server = cluster.address("server1");
        let args = ["send", "ops", text, "--timeout", "2", "-s", &server];
        run(command_on(&cluster, &client_host, "ann", "syncnet", &args), "")
    };
    send("one").code(0);
    let reader = spawn(command_on(
        &cluster,
        &client_host,
        "ann",
        "syncnet",
        &["tail", "ops", "-s", &cluster.address("server1")],
    ));
    wait_until("the reader receives the first message", || reader.output().contains("one"));
    ban(&["add", &format!("{}/24", client_host.address), "--days", "1"]);
    let rejected = send("two").code(3);
    assert!(rejected.stderr.contains("connections from your network are banned"), "{rejected:?}");
    ban(&["add", &client_host.address]);
    assert_eq!(ban(&["list", "--json"]).lines().len(), 2);
    ban(&["remove", &format!("{}/24", client_host.address)]);
    send("three").code(3);
    ban(&["remove", &client_host.address]);
    send("four").code(0);
    wait_until("the reader resumes", || reader.output().contains("four"));
    assert!(!reader.output().contains("two"));
}

#[test]
#[ignore = "CI: needs root"]
fn a_secured_cluster_reveals_nothing_to_unauthenticated_clients() {
    let Some(rig) = rig(3) else { return };
    let options = Options { cluster: SECURED, secret: true, ..Options::default() };
    let mut cluster = Cluster::configured_on(options, &rig.servers(), rig.clients(), &rig.dir());
    let (machines, client_host) = (rig.servers(), rig.clients());
    let operator = |cluster: &Cluster, machine: &Host, args: &[&str]| {
        run(command_on(cluster, machine, "root", "syncnetctl", &[args, &["--config", "cluster.toml"]].concat()), "")
    };
    operator(&cluster, &machines[0], &["cert"]).code(0);
    cluster.launch_all();
    wait_until("the administrator is created", || {
        operator(&cluster, &machines[0], &["user", "add", "ann", "--admin"]).status.success()
    });
    let invitation = operator(&cluster, &machines[1], &["invite", "new"]).code(0).stdout;

    // Two users, each configured with one server.
    let run_as = |cluster: &Cluster, name: &str, server: &str, args: &[&str]| -> RunOutput {
        let mut command = command_on(cluster, &client_host, name, "syncnet", args);
        command.env("SYNCNET_SERVERS", cluster.address(server)).env("SYNCNET_TLS", "tls/ca.crt");
        run(command, "")
    };
    run_as(&cluster, "ann", "server1", &["login", "ann"]).code(0);
    run_as(&cluster, "bob", "server2", &["login", "bob", "--invitation", invitation.trim()]).code(0);
    run_as(&cluster, "ann", "server1", &["send", "ops", "hello bob"]).code(0);
    run_as(&cluster, "bob", "server2", &["send", "ops", "hello ann"]).code(0);
    for server in ["server1", "server2"] {
        cluster.kill(server);
        let (name, other) = if server == "server1" { ("bob", "server2") } else { ("ann", "server1") };
        run_as(&cluster, name, other, &["send", "ops", &format!("without {server}")]).code(0);
        cluster.launch(server);
        wait_until("all servers are back", || cluster.status(&["--tls", "tls/ca.crt"]).status.success());
    }
    let read = run_as(&cluster, "bob", "server2", &["tail", "--json", "--no-follow", "ops"]).code(0);
    assert_eq!(read.texts("user"), ["ann", "bob", "bob", "ann"]);

    // A client without an account only learns that a cluster exists.
    let mut outputs = Vec::new();
    for args in [&["tail", "--no-follow", "ops"][..], &["send", "ops", "x"], &["login", "ann", "--new"]] {
        let rejected = run_as(&cluster, "stranger", "server1", args);
        assert_eq!(rejected.status.code(), Some(5), "{rejected:?}");
        outputs.push(rejected);
    }
    for (tls, reason) in [("tls/ca.crt", "authentication required: run `syncnet login`"), ("off", "requires TLS")] {
        let server = cluster.address("server1");
        let args = ["status", "--json", "--tls", tls, "-s", &server];
        let rejected = run(command_on(&cluster, &client_host, "stranger", "syncnetctl", &args), "").code(3);
        assert!(rejected.stderr.contains(reason), "{rejected:?}");
        outputs.push(rejected);
    }
    for ran in outputs {
        let text = ran.stdout.clone() + &ran.stderr;
        let secrets = ["server2", "server3", "hello", "\"test\"", &machines[1].address];
        assert!(secrets.iter().all(|secret| !text.contains(secret)), "{ran:?}");
    }
}
