//! Tests which clients count as a server's own machine, in network namespaces with non-loopback addresses.

use std::fs;
use std::io::{Read, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};

use socket2::{Domain, Socket, Type};

use crate::support::cluster::{Cluster, Options};
use crate::support::namespace::Namespace;
use crate::support::run::run;
use crate::support::{TIMEOUT, wait_until};

const LOOPBACK: &str = "127.0.0.1";
pub const GATEWAY: &str = "10.77.0.1";
pub const SERVER: &str = "10.77.0.2";
const NEIGHBOR: &str = "10.77.0.3";
const LISTED: &str = "10.77.0.4";
const PROXIED: &str = "Host: x\r\nX-Forwarded-For: 192.0.2.7\r\n";

/// Returns a namespace with the address `SERVER`, and one with its gateway and two more clients.
pub fn network() -> Option<(Namespace, Namespace)> {
    let (inside, outside) = (Namespace::create()?, Namespace::create()?);
    outside.ip(&format!("link add eth0 type veth peer name eth0 netns {}\nlink set eth0 up", inside.pid));
    outside.ip(&[GATEWAY, NEIGHBOR, LISTED].map(|address| format!("address add {address}/24 dev eth0")).join("\n"));
    inside.ip(&format!("address add {SERVER}/24 dev eth0\nlink set eth0 up\nroute add default via {GATEWAY}"));
    Some((inside, outside))
}

pub fn configure(servers: &Namespace, hosts: &[&str], clients: &Namespace, settings: &'static str) -> Cluster {
    let options = Options { cluster: settings, secret: true, unicast: true, ..Options::default() };
    let hosts: Vec<_> = hosts.iter().map(|host| servers.host(host)).collect();
    Cluster::configured_on(options, &hosts, clients.host(""), &std::env::temp_dir())
}

fn launch(cluster: &mut Cluster, id: &str) {
    cluster.launch(id);
    wait_until(&format!("{id} has started"), || cluster.log(id).contains("data directory id"));
}

/// Sends a GET request from one address to `server1`'s HTTP port on another. Returns the status code, or `None` if the
/// connection is refused.
fn get(cluster: &Cluster, namespace: &Namespace, (from, to): (&str, &str), path: &str, headers: &str) -> Option<u16> {
    let [from, to] = [from, to].map(|address| address.parse::<IpAddr>().unwrap());
    let to = SocketAddr::new(to, cluster.servers[0].http_port);
    let socket = namespace.enter(|| Socket::new(Domain::for_address(to), Type::STREAM, None).unwrap());
    socket.bind(&SocketAddr::new(from, 0).into()).unwrap();
    socket.connect(&to.into()).ok()?;
    let (mut stream, mut start) = (TcpStream::from(socket), [0; 12]);
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    stream.write_all(format!("GET {path} HTTP/1.0\r\nAccept: text/html\r\n{headers}\r\n").as_bytes()).unwrap();
    stream.read_exact(&mut start).unwrap();
    Some(String::from_utf8_lossy(&start[9..]).parse().unwrap())
}

#[test]
#[ignore = "CI: needs root"]
fn a_server_on_one_address_also_serves_its_machine_on_loopback() {
    let Some((inside, _outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &inside, "");
    launch(&mut cluster, "server1");
    let address = format!("{LOOPBACK}:{}", cluster.servers[0].client_port);
    run(cluster.bare_command("syncnet", &["send", "--only", "-s", &address, "ops", "hello"]), "").code(0);
    let read = |address| get(&cluster, &inside, (address, address), "/ops/json?poll=1", "");
    assert_eq!(read(LOOPBACK), Some(200));
    assert_eq!(read(SERVER), Some(401), "a proxy on this machine may connect to this address");
    if inside.enter(|| TcpListener::bind("[::1]:0").is_ok()) {
        assert_eq!(read("::1"), Some(200));
    }
    assert!(inside.enter(|| TcpStream::connect((LOOPBACK, cluster.servers[0].peer_port)).is_err()));
}

#[test]
#[ignore = "CI: needs root"]
fn a_closed_cluster_shows_its_health_on_loopback_without_tls_or_a_token() {
    let Some((inside, _outside)) = network() else { return };
    let settings =
        "[chat]\nauth = \"closed\"\n[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
    let mut cluster = configure(&inside, &[SERVER], &inside, settings);
    run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml", "--out", "tls"]), "").code(0);
    launch(&mut cluster, "server1");
    let request = |address, path| get(&cluster, &inside, (address, address), path, "");
    wait_until("the server is healthy", || request(LOOPBACK, "/healthz") == Some(200));
    assert_eq!(request(LOOPBACK, "/lobby/json?poll=1"), Some(401));
    assert!(request(SERVER, "/healthz").is_some_and(|status| status >= 400));
}

#[test]
#[ignore = "CI: needs root"]
fn loopback_is_not_bound_if_it_is_disabled_or_the_host_is_a_loopback_address() {
    let Some((inside, _outside)) = network() else { return };
    for (host, settings) in [(SERVER, "listen_loopback = false"), ("127.0.0.2", "")] {
        let mut cluster = configure(&inside, &[host], &inside, settings);
        launch(&mut cluster, "server1");
        let live = |address| get(&cluster, &inside, (address, address), "/livez", "");
        assert_eq!((live(host), live(LOOPBACK)), (Some(200), None));
    }
}

#[test]
#[ignore = "CI: needs root"]
fn a_loopback_port_in_use_is_only_a_warning() {
    let Some((inside, _outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &inside, "");
    let port = cluster.servers[0].client_port;
    let _other_program = inside.enter(|| TcpListener::bind((LOOPBACK, port)).unwrap());
    launch(&mut cluster, "server1");
    cluster.await_leader("server1");
    let log = cluster.log("server1");
    assert!(log.contains(&format!("cannot also listen on {LOOPBACK}:{port}")), "{log}");
    assert!(inside.enter(|| TcpStream::connect(("::1", port)).is_err()), "localhost must not mean two programs");
}

#[test]
#[ignore = "CI: needs root"]
fn servers_with_the_same_port_leave_loopback_alone_only_if_they_share_a_machine() {
    let Some((inside, _outside)) = network() else { return };
    inside.ip("address add 10.77.0.5/24 dev eth0");
    inside.enter(|| fs::write("/proc/sys/net/ipv4/ip_nonlocal_bind", "1").ok());
    for (other, expected) in [("10.77.0.5", None), (LOOPBACK, None), (NEIGHBOR, Some(200))] {
        let mut cluster = configure(&inside, &[SERVER, other], &inside, "");
        let [first, second] = [0, 1].map(|n| format!("http_port = {}\n", cluster.servers[n].http_port));
        let file = cluster.path("cluster.toml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace(&second, &first)).unwrap();
        launch(&mut cluster, "server1");
        assert_eq!(get(&cluster, &inside, (LOOPBACK, LOOPBACK), "/livez", ""), expected, "{other}");
    }
}

#[test]
#[ignore = "CI: needs root"]
fn local_addresses_may_use_plaintext() {
    let Some((inside, outside)) = network() else { return };
    for (settings, is_local) in [
        ("local_addresses = [\"gateway\"]\n[tls]\nplain = \"loopback\"", true),
        ("local_addresses = [\"10.77.0.4\"]\n[tls]\nplain = \"loopback\"", false),
        ("[tls]\nplain = \"loopback\"", false),
    ] {
        let mut cluster = configure(&inside, &[SERVER], &outside, settings);
        launch(&mut cluster, "server1");
        // The client connects from the first address of its namespace, which is the server's gateway.
        let status = cluster.status(&["--simple"]);
        assert_eq!(
            (status.stdout.contains("server1"), format!("{status:?}").contains("only clients on its own machine")),
            (is_local, !is_local),
            "{status:?}"
        );
    }
}

#[test]
#[ignore = "CI: needs root"]
fn local_addresses_are_local_http_clients_under_the_usual_conditions() {
    let Some((inside, outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &outside, "local_addresses = [\"gateway\", \"10.77.0.4/31\"]");
    launch(&mut cluster, "server1");
    cluster.await_leader("server1");
    assert!(cluster.log("server1").contains("clients from 10.77.0.4/31, 10.77.0.1/32 count as local"));
    for (from, headers, status) in [
        (GATEWAY, "", 200),
        (LISTED, "", 200),
        (NEIGHBOR, "", 401),
        (GATEWAY, PROXIED, 401),
        (GATEWAY, "Host: rebound.example\r\n", 421),
        (GATEWAY, "Host: x\r\nOrigin: http://other.example\r\n", 403),
    ] {
        // The web UI needs `remote_page` instead of a token.
        for (path, status) in [("/", if status == 401 { 403 } else { status }), ("/lobby/json?poll=1", status)] {
            assert_eq!(get(&cluster, &outside, (from, SERVER), path, headers), Some(status), "{from} {path} {headers}");
        }
    }

    let mut cluster =
        configure(&inside, &[SERVER], &outside, "local_addresses = [\"gateway\"]\n[http]\ntrust_loopback = false");
    launch(&mut cluster, "server1");
    assert_eq!(get(&cluster, &outside, (GATEWAY, SERVER), "/", ""), Some(403));
}

#[test]
#[ignore = "CI: needs root"]
fn a_local_address_is_a_trusted_proxy_by_default_or_if_it_is_listed() {
    let Some((inside, outside)) = network() else { return };
    for (settings, status) in [
        ("local_addresses = [\"gateway\"]", 403),
        ("local_addresses = [\"gateway\"]\n[http]\ntrusted_proxies = [\"10.77.0.1\"]", 403),
        ("local_addresses = [\"gateway\"]\n[http]\ntrusted_proxies = []", 200),
    ] {
        let mut cluster = configure(&inside, &[SERVER], &outside, settings);
        launch(&mut cluster, "server1");
        cluster.await_leader("server1");
        run(cluster.bare_command("syncnetctl", &["ban", "add", "192.0.2.7", "--config", "cluster.toml"]), "").code(0);
        assert_eq!(get(&cluster, &outside, (GATEWAY, SERVER), "/livez", PROXIED), Some(status), "{settings}");
    }
}

#[test]
#[ignore = "CI: needs root"]
fn a_closed_cluster_without_a_certificate_serves_its_operator_and_tells_remote_clients_why() {
    let Some((inside, outside)) = network() else { return };
    let mut cluster = configure(&inside, &[SERVER], &inside, "[chat]\nauth = \"closed\"");
    launch(&mut cluster, "server1");
    assert!(cluster.log("server1").contains("rejects all remote clients"));
    let add = ["user", "add", "ann", "--admin", "--config", "cluster.toml", "--timeout", "30"];
    let mut add = cluster.bare_command("syncnetctl", &add);
    add.env("SYNCNET_PASSWORD", "correct horse battery");
    run(add, "").code(0);

    let mut send = outside.host("").command(&cluster.programs.join("syncnet"));
    send.args(["send", "--timeout", "2", "-u", "bob", "-s", &cluster.address("server1"), "ops", "hello"]);
    send.env("HOME", cluster.path("."));
    let sent = run(send, "");
    assert!(sent.stderr.contains("has no TLS certificate") && !sent.stderr.contains("ca.crt"), "{sent:?}");

    let locked = configure(&inside, &[SERVER], &inside, "listen_loopback = false\n[chat]\nauth = \"accounts\"");
    let check = run(locked.bare_command("syncnetd", &["--config", "cluster.toml", "--check-config"]), "").code(2);
    assert!(check.stderr.contains("no client could connect"), "{check:?}");
}
