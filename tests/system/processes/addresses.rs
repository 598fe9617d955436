//! Tests a cluster behind port mapping. Its clients run in a network namespace in which only the public addresses exist.

use std::fs;
use std::io;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

use crate::support::cluster::{Cluster, Host, Options};
use crate::support::namespace::Namespace;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::wait_until;

/// The public client addresses of the three servers.
const PUBLIC: [&str; 3] = ["127.0.0.9:9001", "127.0.0.9:9002", "127.0.0.9:9003"];

/// Forwards connections to `target`. If that is down, it closes them, as Docker's proxy does.
fn relay(listener: TcpListener, target: String) {
    thread::spawn(move || {
        for outer in listener.incoming().flatten() {
            let Ok(inner) = TcpStream::connect(&target) else { continue };
            for (mut from, mut to) in [(outer.try_clone().unwrap(), inner.try_clone().unwrap()), (inner, outer)] {
                thread::spawn(move || {
                    let _ = io::copy(&mut from, &mut to);
                    let _ = to.shutdown(Shutdown::Both);
                });
            }
        }
    });
}

fn add_settings(cluster: &Cluster, id: &str, settings: &str) {
    let (file, line) = (cluster.path("cluster.toml"), format!("id = \"{id}\"\n"));
    fs::write(&file, fs::read_to_string(&file).unwrap().replace(&line, &format!("{line}{settings}\n"))).unwrap();
}

/// Runs a client that knows only one address.
fn client(cluster: &Cluster, program: &str, args: &[&str], address: &str) -> RunOutput {
    run(cluster.bare_command(program, &[args, &["-s", address]].concat()), "")
}

fn await_leader(cluster: &Cluster, id: &str) {
    wait_until(&format!("the cluster is healthy with leader {id}"), || {
        let status = client(cluster, "syncnetctl", &["status", "--json"], PUBLIC[0]);
        status.status.success() && status.json()[0]["servers"][0]["leader"] == id
    });
}

fn start_mapped(outside: &Namespace, settings: &'static str) -> Cluster {
    let options = Options { cluster: settings, unicast: true, ..Options::default() };
    let hosts = vec![Host::localhost(); 3];
    let mut cluster = Cluster::configured_on(options, &hosts, outside.host(""), &std::env::temp_dir());
    for (server, public) in cluster.servers.iter().zip(PUBLIC) {
        add_settings(&cluster, &server.id, &format!("public_client_address = \"{public}\""));
        relay(outside.enter(|| TcpListener::bind(public).unwrap()), cluster.address(&server.id));
    }
    cluster.launch_all();
    await_leader(&cluster, "server3");
    cluster
}

#[test]
#[ignore = "CI: needs root"]
fn a_client_that_knows_one_public_address_fails_over() {
    let Some(outside) = Namespace::create() else { return };
    let mut cluster = start_mapped(&outside, "");
    let status = client(&cluster, "syncnetctl", &["status", "--json"], PUBLIC[2]).json();
    let addresses: Vec<_> = status[0]["servers"].as_array().unwrap().iter().map(|row| row["address"].clone()).collect();
    assert_eq!(addresses, PUBLIC);

    let history = |cluster: &Cluster| client(cluster, "syncnet", &["tail", "--json", "--no-follow", "ops"], PUBLIC[0]);
    let mut sender = spawn(cluster.bare_command("syncnet", &["send", "--timeout", "60", "-s", PUBLIC[2], "ops"]));
    sender.write_stdin("before\n");
    wait_until("the first message is stored", || history(&cluster).stdout.contains("before"));
    cluster.kill("server3");
    sender.write_stdin("after\n");
    sender.wait().code(0);
    wait_until("both messages are stored", || history(&cluster).texts("text") == ["before", "after"]);
}

#[test]
#[ignore = "CI: needs root"]
fn redirects_and_leadership_transfers_use_the_public_addresses() {
    let Some(outside) = Namespace::create() else { return };
    let cluster = start_mapped(&outside, "routing = \"redirect\"\nleader = \"sticky\"");
    client(&cluster, "syncnet", &["send", "ops", "through a follower"], PUBLIC[0]).code(0);
    wait_until("the leader has been stable long enough for a transfer", || {
        let lead = client(&cluster, "syncnetctl", &["lead", "server1"], PUBLIC[1]);
        !lead.stderr.contains("has just changed") && lead.code(0).status.success()
    });
    await_leader(&cluster, "server1");
    client(&cluster, "syncnet", &["send", "ops", "through the former leader"], PUBLIC[2]).code(0);
}

#[test]
fn public_addresses_are_shown_and_certified() {
    let settings = "[http]\npublic_url = \"HTTPS://Chat.Example.org:443/ops\"";
    let mut cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..Options::default() });
    add_settings(
        &cluster,
        "server1",
        "public_client_address = \"gw.example:9001\"\npublic_http_address = \"[fd00::9]:80\"",
    );
    let mut check = cluster.server_command("server1");
    check.arg("--check-config");
    let summary = run(check, "").code(0).stdout;
    cluster.launch_all();
    for line in ["clients gw.example:9001, HTTP [fd00::9]:80", "public URL: https://chat.example.org/ops/"] {
        assert!(summary.contains(line), "{summary}");
        wait_until(&format!("the log contains {line}"), || cluster.log("server1").contains(line));
    }

    run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml", "--out", "tls"]), "").code(0);
    let pem = fs::read(cluster.path("tls/server.crt")).unwrap();
    let der = x509_parser::pem::parse_x509_pem(&pem).unwrap().1.contents.into();
    let certificate = rustls::server::ParsedCertificate::try_from(&der).unwrap();
    let covers = |name: &str| rustls::client::verify_server_name(&certificate, &name.try_into().unwrap()).is_ok();
    assert_eq!(["gw.example", "fd00::9", "chat.example.org", "example.org"].map(covers), [true, true, true, false]);
}

#[test]
fn the_http_port_is_named_when_it_is_given_as_a_server() {
    let cluster = super::threads::single_server();
    let args = ["tail", "--only", "-s", &cluster.http("server1"), "--timeout", "1", "lobby"];
    let output = cluster.syncnet(&args, "").code(3);
    assert!(output.stderr.contains("this is an HTTP port, not a client port"), "{}", output.stderr);
}
