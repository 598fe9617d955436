//! Tests servers whose hosts are names, with a mock name server in a network namespace.

use std::collections::BTreeMap;
use std::fs;
use std::net::{Ipv4Addr, UdpSocket};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::support::cluster::{Cluster, Options};
use crate::support::namespace::Namespace;
use crate::support::wait_until;

/// Runs a command with the resolver configuration from the working directory. The resolver waits for a minute, so that
/// a lookup that blocks cannot be mistaken for a busy machine.
const WITH_MOCK_DNS: &[&str] =
    &["unshare", "--mount", "sh", "-c", "mount --bind resolv.conf /etc/resolv.conf && exec \"$@\"", "sh"];
const RESOLV_CONF: &str = "nameserver 127.0.0.1\noptions timeout:30 attempts:2\n";
const PROMPTLY: Duration = Duration::from_secs(15);

/// A name server for `serverN.test` that does not respond to unknown names.
struct NameServer(Arc<Mutex<BTreeMap<String, Ipv4Addr>>>);

impl NameServer {
    fn start(namespace: &Namespace) -> NameServer {
        let socket = namespace.enter(|| UdpSocket::bind("127.0.0.1:53").unwrap());
        let names: Arc<Mutex<BTreeMap<String, Ipv4Addr>>> = Arc::default();
        let shared = Arc::clone(&names);
        std::thread::spawn(move || {
            let mut query = [0; 512];
            while let Ok((len, from)) = socket.recv_from(&mut query) {
                // RFC 1035: a header of 12 bytes, the labels with their lengths, then the type and class.
                let label = String::from_utf8_lossy(&query[13..13 + usize::from(query[12])]);
                let Some(address) = shared.lock().unwrap().get(&*label).copied() else { continue };
                let mut response = query[..len].to_vec();
                response[2..4].copy_from_slice(&[0x81, 0x80]);
                if query[len - 4..len - 2] == [0, 1] {
                    response[7] = 1;
                    response.extend([0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4].into_iter().chain(address.octets()));
                }
                let _ = socket.send_to(&response, from);
            }
        });
        NameServer(names)
    }

    fn set(&self, id: &str, address: &str) {
        self.0.lock().unwrap().insert(id.to_string(), address.parse().unwrap());
    }
}

/// Configures three servers with the same peer port. Packets to 10.77.1.0/24 are lost.
fn configure(namespace: &Namespace, server_settings: &str) -> Cluster {
    namespace.ip(&[1, 2, 3].map(|n| format!("address add 10.77.0.{n}/32 dev lo")).join("\n"));
    namespace.ip("link add lost type veth peer name sink\nlink set lost up arp off\nlink set sink up");
    namespace.ip("route add 10.77.1.0/24 dev lost");
    let settings = "[timing]\nconnect_timeout = \"60s\"";
    let options = Options { cluster: settings, secret: true, unicast: true, ..Options::default() };
    let hosts = [1, 2, 3].map(|n| namespace.host(&format!("server{n}.test")));
    let cluster = Cluster::configured_on(options, &hosts, namespace.host(""), &std::env::temp_dir());
    let mut text = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    for server in &cluster.servers {
        text =
            text.replace(&format!("peer_port = {}", server.peer_port), &format!("peer_port = 8030\n{server_settings}"));
    }
    fs::write(cluster.path("cluster.toml"), text).unwrap();
    fs::write(cluster.path("resolv.conf"), RESOLV_CONF).unwrap();
    cluster
}

#[track_caller]
fn await_log(cluster: &Cluster, id: &str, text: &str) {
    let start = Instant::now();
    wait_until(&format!("{id} logs {text:?}"), || cluster.log(id).contains(text));
    assert!(start.elapsed() < PROMPTLY, "{id} logged {text:?} after {:?}", start.elapsed());
}

#[test]
#[ignore = "CI: needs root"]
fn a_silent_name_server_does_not_delay_a_server_with_a_listen_address() {
    let Some(namespace) = Namespace::create() else { return };
    let _silent = NameServer::start(&namespace);
    let mut cluster = configure(&namespace, "listen = \"0.0.0.0\"");
    cluster.launch_under("server1", WITH_MOCK_DNS);
    await_log(&cluster, "server1", "server1 listening on");
    assert!(cluster.log("server1").contains("cannot resolve host \"server2.test\""));
    assert!(cluster.stop("server1").1 < PROMPTLY);
}

#[test]
#[ignore = "CI: needs root"]
fn peers_are_found_when_their_names_appear_move_or_swap() {
    let Some(namespace) = Namespace::create() else { return };
    let dns = NameServer::start(&namespace);
    let mut cluster = configure(&namespace, "");
    dns.set("server1", "10.77.0.1");
    cluster.launch_under("server1", WITH_MOCK_DNS);
    await_log(&cluster, "server1", "server1 listening on");
    // The others dial when they start, so they must not find server1 first.
    dns.0.lock().unwrap().clear();

    // The lookups of server2 still hang, and so will the attempt to connect to this address.
    dns.set("server3", "10.77.1.1");
    await_log(&cluster, "server1", "resolved the host of server3 to 10.77.1.1");

    for addresses in [["10.77.0.2", "10.77.0.3"], ["10.77.0.3", "10.77.0.2"]] {
        let moved = [("server2", addresses[0]), ("server3", addresses[1])];
        for (id, address) in moved {
            dns.set(id, address);
            cluster.launch_under(id, WITH_MOCK_DNS);
        }
        for (id, address) in moved {
            await_log(&cluster, "server1", &format!("link to {id} established at {address}:8030"));
        }
        moved.iter().for_each(|(id, _)| cluster.kill(id));
    }
}

#[test]
#[ignore = "CI: needs root"]
fn servers_that_all_restart_without_dns_use_their_last_known_addresses() {
    let Some(namespace) = Namespace::create() else { return };
    let dns = NameServer::start(&namespace);
    let (mut cluster, ids) = (configure(&namespace, ""), ["server1", "server2", "server3"]);
    (1..=3).for_each(|n| dns.set(ids[n - 1], &format!("10.77.0.{n}")));
    for start in 1..=2 {
        ids.into_iter().for_each(|id| cluster.launch_under(id, WITH_MOCK_DNS));
        for (id, other) in [("server1", "server2"), ("server2", "server3"), ("server3", "server1")] {
            let text = format!("link to {other} established");
            wait_until(&format!("{id} has a link to {other}"), || cluster.log(id).matches(&text).count() >= start);
        }
        let has_all =
            |id| fs::read_to_string(cluster.path(id).join("addresses")).is_ok_and(|it| it.lines().count() == 3);
        wait_until("all addresses are stored", || ids.into_iter().all(has_all));
        cluster.kill_all();
        dns.0.lock().unwrap().clear();
    }
    assert!(cluster.log("server1").contains("using its last known addresses"));
}
