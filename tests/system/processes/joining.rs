//! `syncnetd --join`, and how servers find each other and protect their data once the log lists the members.

use std::fs;

use super::local_clients::{GATEWAY, SERVER, configure, network};
use super::resize::{await_voters, member};
use crate::support::cluster::{Cluster, Options};
use crate::support::ports::tcp_port;
use crate::support::run::run;
use crate::support::wait_until;

pub fn options(single_server: bool) -> Options {
    Options { secret: true, unicast: true, single_server, ..Options::default() }
}

pub fn edit(cluster: &Cluster, file: &str, from: &str, to: &str) {
    let text = fs::read_to_string(cluster.path(file)).unwrap();
    assert!(text.contains(from), "{from:?} is not in {text}");
    fs::write(cluster.path(file), text.replace(from, to)).unwrap();
}

#[track_caller]
pub fn await_log(cluster: &Cluster, id: &str, text: &str) {
    wait_until(&format!("{id} logs {text:?}"), || cluster.log(id).contains(text));
}

#[track_caller]
pub fn assert_exits(cluster: &Cluster, id: &str, code: i32, reason: &str) {
    let ran = run(cluster.server_command(id), "").code(code);
    assert!(ran.stderr.contains(reason), "{ran:?}");
}

/// Returns a cluster that has grown from one server to three, with one message in `ops`.
pub fn grown() -> Cluster {
    let mut cluster = Cluster::start(options(true));
    cluster.syncnet(&["send", "ops"], "before\n").code(0);
    cluster.join("server2", "server1", &[]);
    cluster.join("server3", "server1", &[]);
    await_voters(&cluster, &[1, 2, 3]);
    cluster
}

#[test]
fn a_joiner_waits_for_the_cluster_and_restarts_without_it() {
    let mut cluster = Cluster::configured(options(true));
    cluster.configure_joiner("server2", "server1", &["--replica"]);
    cluster.launch("server2");
    await_log(&cluster, "server2", "no connection");
    assert_eq!(cluster.stop("server2").0.code(), Some(0));
    cluster.launch("server2");
    cluster.launch("server1");
    cluster.await_serving("server2");
    cluster.syncnet(&["send", "--only", "-s", &cluster.address("server2"), "ops"], "forwarded\n").code(0);

    let before = member(&cluster, "list");
    assert_eq!(before["members"][1]["role"], "replica");
    cluster.kill("server2");
    cluster.launch("server2");
    cluster.await_serving("server2");
    cluster.kill_all();
    cluster.launch("server2");
    await_log(&cluster, "server2", "using the members in the log");
    cluster.launch("server1");
    assert_eq!(cluster.history("server2", "ops").len(), 1);
    assert_eq!(member(&cluster, "list")["index"], before["index"]);
}

#[test]
fn a_permanent_rejection_exits_with_2_and_changes_nothing() {
    let (mut cluster, mut other) = (Cluster::start(options(false)), Cluster::start(options(false)));
    cluster.configure_joiner("server4", "server1", &[]);
    for (right, wrong, reason) in [
        ("name = \"test\"", "name = \"other\"", "different cluster secret or cluster name"),
        ("secret_file =", "#secret_file =", "--join requires the cluster's secret"),
        ("ring_position = 3", "ring_position = 1", "ring"),
    ] {
        edit(&cluster, "server4.toml", right, wrong);
        assert_exits(&cluster, "server4", 2, reason);
        edit(&cluster, "server4.toml", wrong, right);
    }

    other.kill("server2");
    other.server_mut("server2").arguments = vec!["--join".to_string(), cluster.address("server1")];
    assert_exits(&other, "server2", 2, "belongs to another cluster than the server at");

    let arguments = std::mem::take(&mut cluster.server_mut("server4").arguments);
    cluster.launch("server4");
    cluster.await_serving("server4");
    cluster.kill("server4");
    cluster.server_mut("server4").arguments = arguments;
    assert_exits(&cluster, "server4", 2, "belongs to another cluster, of which this is the only server");
    assert_eq!(member(&cluster, "list")["index"], 1);
}

#[test]
fn a_joiner_is_as_strict_as_the_cluster_before_it_has_any_data() {
    let mut cluster = Cluster::configured(Options { cluster: "[chat]\nauth = \"closed\"", ..options(true) });
    cluster.configure_joiner("server2", "server1", &[]);
    edit(&cluster, "server2.toml", "closed", "open");
    // Neither server listens at its advertised address, so the join succeeds but no link comes up.
    for file in ["cluster.toml", "server2.toml"] {
        edit(&cluster, file, "host = \"127.0.0.1\"", "host = \"127.0.0.2\"\nlisten = \"127.0.0.1\"");
    }
    cluster.launch_all();
    await_log(&cluster, "server2", "joined a cluster");
    let response = cluster.http_request("server2", "GET /ops/json?poll=1 HTTP/1.0\r\n");
    assert!(response.starts_with("HTTP/1.1 503 "), "{response}");
    let status = run(cluster.bare_command("syncnetctl", &["status", "-s", &cluster.address("server2")]), "");
    assert!(status.stderr.contains("refused: ") && !status.stdout.contains("server1"), "{status:?}");
    assert!(!cluster.log("server2").contains("established"));
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_joins_without_a_certificate_where_plaintext_is_rejected_and_rejects_it_too() {
    let Some((inside, outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &inside, "[chat]\nauth = \"closed\"");
    cluster.configure_joiner_on(outside.host(GATEWAY), "server2", "server1", &[]);
    edit(&cluster, "server2.toml", "closed", "open");
    // No link comes up, so the joiner never receives the cluster's settings.
    for (file, host) in [("cluster.toml", SERVER), ("server2.toml", GATEWAY)] {
        edit(&cluster, file, &format!("host = \"{host}\""), &format!("host = \"10.77.0.4\"\nlisten = \"{host}\""));
    }
    cluster.launch_all();
    await_log(&cluster, "server2", "joined a cluster");
    let login = cluster.syncnet(&["tail", "--only", "--timeout", "2", "-s", &cluster.address("server2"), "ops"], "");
    assert!(login.stderr.contains("no TLS certificate"), "{login:?}");
}

#[test]
fn the_first_server_of_a_grown_cluster_is_repaired_instead_of_starting_over() {
    let mut cluster = grown();
    await_log(&cluster, "server1", "the configuration lists only server1, but the cluster has other members");
    let mut check = cluster.server_command("server1");
    check.arg("--check-config");
    let checked = run(check, "").code(0).stdout;
    assert!(
        checked.contains("the members differ from this file") && checked.contains("--join 127.0.0.1:"),
        "{checked}"
    );

    let await_repair = |cluster: &mut Cluster, id: &str, count: usize| {
        cluster.launch(id);
        wait_until("it votes again", || {
            cluster.log(id).matches(&format!("{id} has caught up and can vote")).count() >= count
        });
        assert_eq!(cluster.history(id, "ops").len(), 1);
    };
    cluster.kill("server1");
    fs::write(cluster.path("server1/identity"), "corrupt").unwrap();
    await_repair(&mut cluster, "server1", 1);
    cluster.kill("server1");
    fs::remove_dir_all(cluster.path("server1")).unwrap();
    await_repair(&mut cluster, "server1", 2);
    assert_eq!(cluster.log("server1").matches("cluster formed").count(), 1);

    // A joiner that has lost its disk does not depend on its --join address.
    cluster.kill("server2");
    fs::remove_dir_all(cluster.path("server2")).unwrap();
    cluster.server_mut("server2").arguments[1] = format!("127.0.0.1:{}", tcp_port());
    await_repair(&mut cluster, "server2", 1);
}

#[test]
fn the_last_server_of_a_shrunk_cluster_keeps_its_only_copy() {
    let mut cluster = Cluster::start(options(false));
    member(&cluster, "remove server2 server3");
    await_voters(&cluster, &[1]);
    cluster.stop("server1");
    fs::write(cluster.path("server1/identity"), "corrupt").unwrap();
    assert_exits(&cluster, "server1", 5, "identity");
    assert!(!cluster.path("server1/quarantine").exists());
}

#[test]
fn a_server_that_knows_none_of_the_current_members_catches_up() {
    let mut cluster = Cluster::start(options(false));
    cluster.kill("server1");
    for (old, new) in [("server2", "server4"), ("server3", "server5")] {
        cluster.configure_joiner(new, old, &[]);
        edit(&cluster, &format!("{new}.toml"), "127.0.0.1", "localhost");
        cluster.launch(new);
        cluster.await_serving(new);
        member(&cluster, &format!("replace {old} {new}"));
        assert_eq!(cluster.await_exit(old), Some(0));
    }
    cluster.launch("server1");
    cluster.await_serving("server1");
    cluster.kill("server5");
    cluster.syncnet(&["send", "--only", "-s", &cluster.address("server1"), "ops"], "needs its vote\n").code(0);

    let origin = format!("localhost:{}", cluster.server_mut("server4").http_port);
    assert!(cluster.http_request("server1", "GET / HTTP/1.0\r\nAccept: text/html\r\n").contains(&origin));
    let head = format!("GET /ops/json?poll=1 HTTP/1.0\r\nOrigin: http://{origin}\r\n");
    assert!(cluster.http_request("server1", &head).starts_with("HTTP/1.1 200 "));
}

#[test]
fn a_cluster_is_renumbered_without_a_quorum_by_editing_the_files() {
    let mut cluster = grown();
    cluster.kill_all();
    let mut file = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    file.truncate(file.find("[[server]]").unwrap());
    for (ring, server) in cluster.servers.iter_mut().enumerate() {
        (server.peer_port, server.config) = (tcp_port(), "cluster.toml".to_string());
        file += &server.section(ring);
    }
    fs::write(cluster.path("cluster.toml"), file).unwrap();
    cluster.launch_all();
    cluster.syncnet(&["send", "ops"], "after\n").code(0);
    await_log(&cluster, "server2", "run `syncnetctl member set-address`");
    assert_eq!(cluster.history("server2", "ops").len(), 2);
}
