//! Queries clusters that cannot be reached at their advertised addresses, or not without credentials.

use std::fs;

use rustix::process::Signal;

use super::{check, configure};
use crate::support::cluster::{Cluster, Host, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{RunOutput, run};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;

/// Starts a cluster that advertises ports on which nothing listens.
fn start_behind_port_mapping(mut cluster: Cluster) -> Cluster {
    for server in &cluster.servers {
        let id = format!("id = \"{}\"\n", server.id);
        configure(&cluster, &id, &format!("{id}public_client_address = \"127.0.0.1:{}\"\n", tcp_port()));
    }
    cluster.launch_all();
    cluster.await_leader("server3");
    cluster
}

fn ctl(cluster: &Cluster, args: &[&str], servers: &[&str]) -> RunOutput {
    let mut command = cluster.bare_command("syncnetctl", args);
    command.args(servers.iter().flat_map(|id| ["-s".to_string(), cluster.address(id)]));
    run(command, "")
}

#[test]
fn a_running_server_is_unreachable_and_a_hung_one_is_offline() {
    let options = Options { cluster: "leader = \"sticky\"", ..Options::default() };
    let mut cluster = start_behind_port_mapping(Cluster::configured(options));
    let status = ctl(&cluster, &["status"], &["server1"]).code(1);
    let end = "1/3 servers online, 1 leader(s), 2 unreachable from here\n\
               DEGRADED - server2, server3 are running but unreachable from here\n";
    assert!(status.stdout.ends_with(end) && status.stderr.contains("public_client_address"), "{status:?}");
    let all = check(&cluster, &[]).code(0);
    assert_eq!(all.lines().len(), 1, "advertised addresses do not matter if the given ones work: {all:?}");

    let lead = ctl(&cluster, &["lead", "server1"], &["server1"]).code(3);
    assert!(lead.stderr.contains("server3 is unreachable from here"), "{lead:?}");
    let bench = ctl(&cluster, &["bench", "publish", "--count", "10", "--json"], &["server3"]).code(0);
    assert!(bench.stdout.contains(&cluster.address("server3")), "{bench:?}");
    wait_until("leadership is transferred", || ctl(&cluster, &["lead", "server1"], &["server3"]).status.success());

    cluster.signal("server2", Signal::STOP);
    let simple = ctl(&cluster, &["status", "--simple", "--timeout", "1.5"], &["server1", "server2"]).code(1);
    assert_eq!(simple.lines(), ["server1 online leader", "server2 offline", "server3 unreachable"]);
    cluster.kill("server3");
    assert!(ctl(&cluster, &["check"], &["server1"]).code(2).stdout.contains("Only 1 of 3 servers online"));
}

#[test]
#[ignore = "CI: needs root"]
fn a_name_with_several_addresses_is_a_list_of_servers() {
    let unshared = isolated("unshare").args(["--map-root-user", "--mount", "true"]).status();
    if !unshared.is_ok_and(|status| status.success()) {
        return skip(Skip::NoNamespaces);
    }
    let hosts = [1, 2, 3].map(|n| Host { address: format!("127.0.0.{n}"), namespace: None });
    let options = Options { unicast: true, ..Options::default() };
    let mut cluster = Cluster::configured_on(options, &hosts, Host::localhost(), &std::env::temp_dir());
    let port = cluster.servers[0].client_port;
    for n in 1..3 {
        let own = std::mem::replace(&mut cluster.servers[n].client_port, port);
        configure(&cluster, &format!("client_port = {own}\n"), &format!("client_port = {port}\n"));
    }
    let cluster = start_behind_port_mapping(cluster);
    fs::write(cluster.path("hosts"), "127.0.0.1 chat.test\n127.0.0.2 chat.test\n127.0.0.3 chat.test\n").unwrap();
    let by_name = |args: &[&str]| {
        let mut command = isolated("unshare");
        let script = "mount --bind hosts /etc/hosts && exec \"$0\" \"$@\"";
        command.args(["--map-root-user", "--mount", "sh", "-c", script, env!("CARGO_BIN_EXE_syncnetctl")]);
        command.args(args).args(["-s", &format!("chat.test:{port}")]).current_dir(cluster.path(""));
        command.env("HOME", cluster.path("")).env("RESOLV_MULTI", "on");
        run(command, "")
    };
    let status = by_name(&["status", "--json"]).code(0).json().remove(0);
    assert_eq!(status["servers"][2]["reached_at"], format!("chat.test:{port}"));
    wait_until("leadership is transferred", || by_name(&["lead", "server1"]).status.success());
}

#[test]
fn a_closed_cluster_asks_for_credentials_instead_of_appearing_offline() {
    let options =
        Options { cluster: "[chat]\nauth = \"closed\"", secret: true, single_server: true, ..Options::default() };
    let cluster = Cluster::start(options);
    let checked = check(&cluster, &[]).code(3);
    assert!(
        checked.stdout.starts_with("SYNCNET UNKNOWN - Authentication required: run `syncnet login`"),
        "{checked:?}"
    );
    let status = ctl(&cluster, &["status"], &["server1"]).code(3);
    assert!(status.stdout.contains("unauthorized") && !status.stdout.contains("offline"), "{status:?}");
    let simple = ctl(&cluster, &["status", "--simple"], &["server1"]).code(3);
    assert_eq!(simple.stdout, format!("{} unauthorized\n", cluster.address("server1")));
}
