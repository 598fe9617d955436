//! Servers that are empty, that wait to join, or that return with an old data directory.

use std::fs;

use rustix::process::Signal;

use super::joining::{assert_exits, await_log, edit, grown, options};
use super::local_clients::{GATEWAY, SERVER, configure, network};
use super::resize::{await_voters, member};
use crate::support::cluster::{Cluster, Options};
use crate::support::ports::tcp_port;
use crate::support::run::run;
use crate::support::wait_until;

fn erase(cluster: &mut Cluster, id: &str) {
    cluster.kill(id);
    fs::remove_dir_all(cluster.path(id)).unwrap();
}

/// Moves a stopped server's data directory away.
fn unmount(cluster: &Cluster, id: &str) {
    fs::rename(cluster.path(id), cluster.path("volume")).unwrap();
}

/// Stops a server, and gives it the directory that was moved away.
fn remount(cluster: &mut Cluster, id: &str) {
    erase(cluster, id);
    fs::rename(cluster.path("volume"), cluster.path(id)).unwrap();
}

#[track_caller]
fn await_admissions(cluster: &Cluster, id: &str, count: usize) {
    let line = format!("{id} has caught up and can vote again");
    wait_until(&format!("{id} was admitted {count} times"), || cluster.log(id).matches(&line).count() >= count);
}

/// Waits until `syncnetctl status` fails with this text, given only one server's address.
#[track_caller]
fn await_problem(cluster: &Cluster, id: &str, text: &str) {
    wait_until(&format!("{id} reports {text:?}"), || {
        let status = run(cluster.bare_command("syncnetctl", &["status", "-s", &cluster.address(id)]), "");
        println!("{}", status.stdout.trim_end().lines().last().unwrap_or(&status.stderr));
        assert!(!status.stderr.contains("syncnet login"), "{status:?}");
        !status.status.success() && status.stdout.contains(text)
    });
}

#[test]
fn a_server_that_waits_to_join_says_so_and_tells_clients_to_retry() {
    let mut cluster = Cluster::configured(options(true));
    cluster.configure_joiner("server2", "server1", &[]);
    cluster.launch("server2");
    await_log(&cluster, "server2", "no connection");
    for request in ["GET /readyz", "GET /ops/json?poll=1", "POST /ops?message=x"] {
        let response = cluster.http_request("server2", &format!("{request} HTTP/1.0\r\n"));
        assert!(response.starts_with("HTTP/1.1 503 ") && response.contains("Retry-After"), "{request}: {response}");
    }
    await_problem(&cluster, "server2", "is waiting to join its cluster (cannot join through 127.0.0.1:");
    let mut send = cluster.command("syncnet", &["send", "--only", "-s", &cluster.address("server2"), "ops", "early"]);
    let mut send = send.spawn().unwrap();
    cluster.launch("server1");
    assert!(send.wait().unwrap().success());
    assert!(!cluster.log("server2").contains("effective auth changed"));
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_that_waits_to_join_does_not_demand_tls_for_good() {
    let Some((inside, outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &inside, "");
    cluster.configure_joiner_on(outside.host(GATEWAY), "server2", "server1", &[]);
    cluster.launch("server2");
    await_log(&cluster, "server2", "no connection");
    let tail = cluster.tail("server2", "ops", 0, &["--timeout", "1"]);
    assert!(tail.stderr.contains("waiting to join") && !tail.stderr.contains("TLS"), "{tail:?}");
}

#[test]
fn a_link_from_an_outdated_member_does_not_end_the_requests() {
    let mut cluster = Cluster::start(options(false));
    cluster.join("server4", "server1", &["--replica"]);
    cluster.await_applied();
    cluster.kill("server2");
    member(&cluster, "remove server4");
    assert_eq!(cluster.await_exit("server4"), Some(0));
    unmount(&cluster, "server4");
    cluster.kill_all();
    fs::remove_file(cluster.path("server4.log")).unwrap();
    ["server4", "server2"].into_iter().for_each(|id| cluster.launch(id));
    await_log(&cluster, "server4", "link to server2 established");
    // A request that was already scheduled must fail too.
    std::thread::sleep(std::time::Duration::from_secs(2));
    ["server1", "server3"].into_iter().for_each(|id| cluster.launch(id));
    cluster.await_serving("server4");
    wait_until("server4 is a replica again", || member(&cluster, "list")["members"][3]["role"] == "replica");

    // The removed directory stays out, although its id is in use again.
    remount(&mut cluster, "server4");
    assert_exits(&cluster, "server4", 0, "has been removed");
    assert!(!cluster.path("server4/quarantine").exists());
}

#[test]
fn an_old_disk_is_quarantined_and_its_server_votes_again() {
    for start in [|| Cluster::start(options(false)), grown] {
        let mut cluster = start();
        cluster.kill("server2");
        unmount(&cluster, "server2");
        cluster.launch("server2");
        await_admissions(&cluster, "server2", 1);
        remount(&mut cluster, "server2");
        cluster.launch("server2");
        await_admissions(&cluster, "server2", 2);
        assert!(fs::read_to_string(cluster.path("server2/quarantine/1/reason")).unwrap().contains("obsolete"));
        cluster.kill("server1");
        cluster.syncnet(&["send", "ops"], "needs its vote\n").code(0);
    }
}

#[test]
fn a_replaced_machine_does_not_displace_its_successor() {
    let mut cluster = grown();
    let [old, new] = [cluster.server_mut("server2").peer_port, tcp_port()].map(|port| format!("peer_port = {port}"));
    cluster.kill("server2");
    unmount(&cluster, "server2");
    edit(&cluster, "server2.toml", &old, &new);
    cluster.launch("server2");
    await_admissions(&cluster, "server2", 1);
    remount(&mut cluster, "server2");
    edit(&cluster, "server2.toml", &new, &old);
    assert_exits(&cluster, "server2", 0, "has been replaced by the server at");
    assert!(!cluster.path("server2/quarantine").exists());
}

#[test]
fn after_a_lost_majority_users_read_on_and_are_told_to_restore() {
    let mut cluster = Cluster::start(Options { cluster: "[chat]\nauth = \"closed\"", ..options(false) });
    fs::write(cluster.path("password"), "correct horse").unwrap();
    let add = ["user", "add", "ann", "--admin", "--password-file", "password", "--config", "cluster.toml"];
    run(cluster.command("syncnetctl", &add), "").code(0);
    cluster.syncnet(&["login", "--password-file", "password", "ann"], "").code(0);
    cluster.syncnet(&["send", "ops"], "before\n").code(0);
    cluster.await_applied();
    ["server1", "server3"].into_iter().for_each(|id| erase(&mut cluster, id));
    ["server1", "server3"].into_iter().for_each(|id| cluster.launch(id));
    await_problem(&cluster, "server2", "syncnetctl restore --from");
    wait_until("the survivor names the empty servers", || {
        cluster.http_request("server2", "GET /healthz HTTP/1.0\r\n").contains("the data of server1, server3 is lost")
    });
    let tail = cluster.tail("server1", "ops", 0, &["--timeout", "1"]);
    assert!(matches!(tail.status.code(), Some(3 | 4)) && !tail.stderr.contains("login"), "{tail:?}");
    let tail = cluster.syncnet(&["tail", "--no-follow", "ops"], "");
    assert!(tail.stdout.contains("before"), "{tail:?}");
}

#[test]
fn a_forgotten_join_option_is_suggested() {
    let mut cluster = Cluster::start(options(false));
    cluster.configure_joiner("server4", "server1", &[]);
    cluster.server_mut("server4").arguments.clear();
    let file = fs::read_to_string(cluster.path("cluster.toml")).unwrap() + &cluster.servers[3].section(3);
    fs::write(cluster.path("server4.toml"), file).unwrap();
    cluster.launch("server4");
    await_log(&cluster, "server4", "start this one with --join");
    await_problem(&cluster, "server4", "has no data, and is waiting for server1");

    cluster.configure_joiner("server5", "server1", &[]);
    cluster.server_mut("server5").arguments.clear();
    cluster.launch("server5");
    await_log(&cluster, "server5", "start it with --join");
    wait_until("status suggests it too", || {
        let status = run(cluster.bare_command("syncnetctl", &["status", "--config", "server5.toml"]), "");
        status.status.success() && status.stdout.contains("start it with --join")
    });
}

#[test]
fn founders_that_lose_their_disks_form_no_cluster_beside_a_later_member() {
    let mut cluster = Cluster::start(options(false));
    cluster.join("server4", "server1", &["--replica"]);
    let founders = ["server1", "server2", "server3"];
    founders.into_iter().for_each(|id| erase(&mut cluster, id));
    // Let server4 reach its longest delay between dials.
    std::thread::sleep(std::time::Duration::from_secs(2));
    founders.into_iter().for_each(|id| cluster.launch(id));
    await_log(&cluster, "server3", "it will not form a new cluster");
    assert_eq!(cluster.log("server3").matches("cluster formed").count(), 1);
}

#[test]
fn a_second_cluster_of_a_lone_founder_is_given_up_if_unused_and_otherwise_reported() {
    let mut cluster = grown();
    let signal_others = |cluster: &Cluster, signal| ["server2", "server3"].map(|id| cluster.signal(id, signal));
    let form_second_cluster = |cluster: &mut Cluster| {
        erase(cluster, "server1");
        signal_others(cluster, Signal::STOP);
        cluster.launch("server1");
        cluster.await_serving("server1");
    };
    form_second_cluster(&mut cluster);
    signal_others(&cluster, Signal::CONT);
    await_admissions(&cluster, "server1", 1);
    await_voters(&cluster, &[1, 2, 3]);
    assert_eq!(cluster.history("server1", "ops").len(), 1);

    form_second_cluster(&mut cluster);
    assert!(cluster.http_request("server1", "POST /ops?message=astray HTTP/1.0\r\n").starts_with("HTTP/1.1 200 "));
    signal_others(&cluster, Signal::CONT);
    await_problem(&cluster, "server1", "second cluster with the same name and secret runs on server2, server3");
    await_problem(&cluster, "server2", "second cluster with the same name and secret runs on server1");
    assert!(!cluster.path("server1/quarantine").exists());
}
