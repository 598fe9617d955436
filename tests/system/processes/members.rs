//! Tests of `syncnetctl member`, of replicas, and of what status says while servers come and go.

use std::fs;
use std::time::Duration;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

fn start() -> Cluster {
    Cluster::start(Options { secret: true, ..Options::default() })
}

/// Runs `syncnetctl` as the operator, with the configuration of the first three servers.
fn operate(cluster: &Cluster, line: &str) -> RunOutput {
    let args: Vec<&str> = line.split(' ').chain(["--config", "cluster.toml"]).collect();
    run(cluster.bare_command("syncnetctl", &args), "")
}

#[track_caller]
fn assert_has(text: &str, expected: &str) {
    assert!(text.contains(expected), "{expected:?} is not in:\n{text}");
}

#[track_caller]
fn await_status(cluster: &Cluster, expected: &str) -> RunOutput {
    let mut last = None;
    wait_until(&format!("status says {expected:?}"), || {
        last.insert(operate(cluster, "status")).stdout.contains(expected)
    });
    last.unwrap()
}

#[test]
fn a_learner_waits_until_it_replaces_the_leader() {
    let mut cluster = start();
    let watch = spawn(cluster.command("syncnetctl", &["watch", "-i", "0.1"]));
    cluster.join("server4", "server1", &[]);
    await_status(&cluster, "DEGRADED - server4 is a learner and does not vote yet").code(1);
    let list = operate(&cluster, "member list").code(0).stdout;
    assert_has(&list, "waits for a second learner: 4 voters tolerate no more failures than 3");
    assert_has(&list, "3 voters (quorum 2, tolerates 1 failure); learner: server4");
    wait_until("watch shows the learner", || watch.output().contains("member server4 learner"));

    let replaced = operate(&cluster, "member replace server3 server4").code(0).stdout;
    assert_has(&replaced, "server4 is now a voter\nserver3 was removed, and can be switched off\n3 voters");
    assert_eq!(cluster.await_exit("server3"), Some(0));
    cluster.launch("server3");
    assert_eq!(cluster.await_exit("server3"), Some(0), "a removed server does not return");
    let again = operate(&cluster, "member replace server3 server4 --json").code(0).json().remove(0);
    assert_eq!((&again["changed"], &again["members"][2]["id"]), (&false.into(), &"server4".into()), "{again}");
    assert_has(&operate(&cluster, "member remove server3").code(0).stdout, "server3 was already removed");

    // The configuration still lists server3.
    let status = await_status(&cluster, "HEALTHY").code(0);
    assert_has(&status.stdout, "Summary: 3/3 servers online");
    assert!(!status.stdout.contains("\nserver3") && status.stderr.is_empty(), "{status:?}");
    wait_until("watch shows the removal", || watch.output().contains("member server3 removed"));
    wait_until("watch shows the transfer", || watch.output().contains("event server3 Transferred leadership"));
    let transfers = Vec::from_iter(watch.output().lines().filter(|line| line.contains("leadership")).map(String::from));
    assert!(transfers.iter().any(|line| line.contains(" before its removal")), "{transfers:?}");
    let audit = operate(&cluster, "audit --json").code(0).texts("text");
    let expected = [
        "added server4 (127.0.0.1) as a learner",
        "promoted server4, and started to remove server3",
        "removed server3",
    ];
    assert_eq!(audit.iter().filter(|text| text.contains("server")).collect::<Vec<_>>(), expected);
}

#[test]
fn a_replica_serves_clients_without_counting_toward_the_quorum() {
    let mut cluster = start();
    cluster.syncnet(&["send", "ops", "before"], "").code(0);
    cluster.join("server4", "server2", &["--replica"]);
    cluster.syncnet(&["send", "--only", "-s", &cluster.address("server4"), "ops", "after"], "").code(0);
    assert_eq!(cluster.messages("server4", "ops").texts("text"), ["before", "after"]);
    let status = await_status(&cluster, "HEALTHY").code(0);
    assert_has(&status.stdout, "Members: 3 voters (quorum 2, tolerates 1 failure); replica: server4");
    assert_has(&operate(&cluster, "status --simple").stdout, "server4 online replica");
    assert_has(&cluster.get("server4", "/metrics"), "syncnet_members{role=\"replica\"} 1");
    assert_has(&operate(&cluster, "lead server4").code(1).stderr, "not a voter");

    // Two of four servers are a quorum if both are voters, and not otherwise.
    ["server1", "server4"].into_iter().for_each(|id| cluster.kill(id));
    await_status(&cluster, "DEGRADED - server1, server4 are offline").code(1);
    cluster.launch("server4");
    cluster.await_serving("server4");
    let promoted = operate(&cluster, "member promote server4").code(0).stdout;
    assert_eq!(promoted, "server4 is now a voter\n4 voters (quorum 3, tolerates 0 failures)\n", "server1 is offline");
    cluster.kill("server2");
    let status = await_status(&cluster, "NO QUORUM - Only 2 of 4 servers online, 3 are needed").code(2);
    assert_has(
        &status.stdout,
        "If the offline servers are lost, or you cannot wait, run `syncnetctl restore --take-over`",
    );
    wait_until("the list says that there is no leader", || {
        operate(&cluster, "member list").code(0).stdout.contains("No leader is known")
    });
}

#[test]
fn a_promotion_reports_progress_and_outlives_the_leader() {
    let mut cluster = Cluster::start(Options { secret: true, slow_timing: true, ..Options::default() });
    cluster.join("server4", "server1", &["--replica"]);
    // With slow timing, a stopped server lags for a long time before it counts as failed.
    cluster.signal("server4", Signal::STOP);
    operate(&cluster, "member set-address server2 127.0.0.1 --http-port none --timeout 1").code(0);
    let args = ["member", "promote", "server4", "--config", "cluster.toml", "--timeout", "1"];
    let promotion = spawn(cluster.bare_command("syncnetctl", &args));
    wait_until("the command reports progress", || promotion.errors().contains("server4 is catching up: "));
    cluster.kill("server3");
    std::thread::sleep(Duration::from_millis(200));
    cluster.signal("server4", Signal::CONT);
    assert_has(&promotion.wait().code(0).stdout, "server4 is now a voter");
}

#[test]
fn set_address_warns_about_an_unused_address() {
    let cluster = start();
    let set = |change: &str| operate(&cluster, &format!("member set-address {change}")).code(0).stderr;
    assert!(!set("server1 127.0.0.1 --http-port none").contains("warning"));
    assert_has(&set("server1 127.0.0.9"), "warning: nothing responds at 127.0.0.9:");
    let status = await_status(&cluster, "the cluster advertises server1 at 127.0.0.9:");
    operate(&cluster, "check").code(1);
    set(status.stdout.split('`').find_map(|part| part.strip_prefix("syncnetctl member set-address ")).unwrap());
    await_status(&cluster, "HEALTHY").code(0);
}

#[test]
fn rejections_name_their_cause() {
    let mut cluster = start();
    for line in ["remove sevrer1", "remove server1 sevrer1", "replace sevrer1 server2", "promote sevrer1"] {
        let output = operate(&cluster, &format!("member {line}")).code(1);
        assert_has(&output.stderr, "sevrer1 is not a member; the members are server1, server2, server3");
    }
    let guest = |args: &[&str]| run(cluster.command("syncnetctl", args), "");
    guest(&["member", "list"]).code(0);
    assert_has(&guest(&["member", "remove", "server1"]).code(1).stderr, "needs an administrator");
    assert_has(&operate(&cluster, "member remove server1 server2 server3").code(1).stderr, "no voter left");

    cluster.kill("server1");
    wait_until("the leader has noticed", || operate(&cluster, "member list").stdout.contains("not reachable"));
    assert_has(&operate(&cluster, "member remove server2").code(1).stderr, "would lose its quorum");
    let taken = format!("member set-address server1 127.0.0.1 --client-port {}", cluster.servers[1].client_port);
    assert_has(&operate(&cluster, &taken).code(1).stderr, "server2");
    for expected in ["server1 is now at 127.0.0.9:", "server1 is already at 127.0.0.9:"] {
        assert_has(&operate(&cluster, "member set-address server1 127.0.0.9").code(0).stdout, expected);
    }
    assert_has(&operate(&cluster, "member remove server1").code(0).stdout, "2 voters (quorum 2, tolerates 0 failures)");
    await_status(&cluster, "HEALTHY").code(0);
}

#[test]
fn status_names_the_survivor_when_a_majority_has_lost_its_data() {
    let mut cluster = start();
    cluster.syncnet(&["send", "ops", "kept"], "").code(0);
    cluster.history("server2", "ops");
    ["server1", "server3"].into_iter().for_each(|id| cluster.kill(id));
    for id in ["server1", "server3"] {
        fs::remove_dir_all(cluster.path(id)).unwrap();
        cluster.launch(id);
    }
    let status = await_status(&cluster, "the data of server1, server3 is lost").code(2);
    assert_has(&status.stdout, "`syncnetctl restore --from DATA_DIR` on server2, which has the most recent log (term");
    for id in ["server1", "server3"] {
        let tail = cluster.syncnet(&["tail", "--stale", "--no-follow", "-s", &cluster.address(id), "ops"], "").code(0);
        assert_has(&tail.stdout, "kept");
    }
}
