//! Problems around a server that must be reported by their true cause, and delivery through a proxy.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, UdpSocket};
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

use serde_json::json;

use super::accounts::operator;
use super::delivery::{attach_ann, call, endpoint, launch};
use super::finding_servers::edit_configuration;
use crate::support::cluster::{Cluster, Options};
use crate::support::namespace::Namespace;
use crate::support::ports::is_free_for_udp;
use crate::support::receiver::Receiver;
use crate::support::run::run;
use crate::support::wait_until;

fn one_server() -> Cluster {
    Cluster::configured(Options { single_server: true, secret: true, ..Options::default() })
}

#[track_caller]
fn await_problem(cluster: &Cluster, cause: &str) {
    let check = || run(cluster.command("syncnetctl", &["check", "--config", "cluster.toml"]), "");
    wait_until(&format!("check reports {cause:?}"), || check().stdout.contains(cause));
}

/// Starts a proxy that accepts plain requests and refuses tunnels. Returns its address, and the heads of its requests.
fn start_proxy() -> (String, Arc<Mutex<Vec<String>>>) {
    let (listener, heads) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(Mutex::new(Vec::new())));
    let started = (listener.local_addr().unwrap().to_string(), Arc::clone(&heads));
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            let head = Vec::from_iter(lines).join("\n");
            let status = if head.starts_with("CONNECT") { 407 } else { 200 };
            heads.lock().unwrap().push(head);
            write!(client, "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n").unwrap();
            let _ = io::copy(&mut client, &mut io::sink());
        }
    });
    started
}

#[test]
fn delivery_uses_the_proxy_with_its_credential_except_for_the_listed_hosts() {
    let (cluster, direct, (proxy, heads)) = (one_server(), Receiver::start(), start_proxy());
    fs::write(cluster.path("proxy.secret"), "\u{FEFF}ann:p@ss:word\r\n").unwrap();
    fs::set_permissions(cluster.path("proxy.secret"), fs::Permissions::from_mode(0o600)).unwrap();
    // Only the proxy knows these names.
    let endpoints =
        [("plain", "http://pager.invalid:81/"), ("secure", "https://pager.invalid/"), ("direct", &direct.url)];
    let settings = format!(
        "[delivery]\nproxy = 'http://{proxy}'\nno_proxy = ['127.0.0.1']\nproxy_credential_file = 'proxy.secret'\n\
         heartbeat_endpoint = 'direct'\n{}",
        endpoints.map(|(name, url)| endpoint(name, url)).concat()
    );
    let cluster = launch(cluster, &settings);
    let token = attach_ann(&cluster, &json!({"endpoint": "plain"})).token;
    assert_eq!(call(&cluster, &token, "POST /api/v1/destinations", r#"{"endpoint":"secure"}"#).0, 200);
    cluster.get("server1", "/ops/publish?message=hello+@ann");
    direct.expect("heartbeat", 200);
    let expected = ["POST http://pager.invalid:81/ ", "CONNECT pager.invalid:443 "];
    let has = |start: &str| heads.lock().unwrap().iter().any(|head| head.starts_with(start));
    wait_until("both requests arrive", || expected.into_iter().all(has));
    await_problem(&cluster, "secure (through the proxy: it rejects the credentials");
    let is_expected =
        |head: &String| expected.iter().any(|it| head.starts_with(it)) && head.contains("YW5uOnBAc3M6d29yZA==");
    let heads = heads.lock().unwrap();
    assert!(heads.iter().all(is_expected), "{heads:?}");
}

#[test]
fn an_http_port_that_cannot_be_bound_is_a_problem() {
    let mut cluster = one_server();
    let _other = TcpListener::bind(cluster.http("server1")).unwrap();
    cluster.launch_all();
    await_problem(&cluster, "server1 cannot bind its HTTP port");
}

#[test]
fn a_multicast_port_that_another_process_uses_is_reported_as_such() {
    let cluster = one_server();
    let port = cluster.multicast.port();
    assert!(is_free_for_udp(port));
    let _other = UdpSocket::bind(("0.0.0.0", port)).unwrap();
    assert!(!is_free_for_udp(port));
    let error = run(cluster.server_command("server1"), "").stderr;
    assert!(error.contains(&format!("cannot bind {} (heartbeat.multicast): ", cluster.multicast)), "{error}");
    assert!(error.contains("another process is using this port"), "{error}");
}

#[test]
fn check_connects_to_the_http_ports_on_request() {
    for is_blocked in [false, true] {
        let mut cluster = one_server();
        let public = if is_blocked { "127.0.0.1:1".to_string() } else { cluster.http("server1") };
        let address = format!("public_http_address = '{public}'\nhttp_port");
        edit_configuration(&cluster, |text| text.replace("http_port", &address) + "[chat]\nauth = 'closed'\n");
        cluster.launch_all();
        let operator = |line: &str| operator(&cluster, &Vec::from_iter(line.split(' ')));
        fs::write(cluster.path("password"), "correct horse battery\n").unwrap();
        operator("user add ann --admin --password-file password").code(0);
        cluster.syncnet(&["login", "ann", "--password-file", "password"], "").code(0);
        let user = |args: &[&str]| run(cluster.command("syncnetctl", args), "");
        let without = operator("check").stdout;
        assert!(!without.contains("HTTP"), "{without}");
        for output in [operator("check --http"), user(&["check", "--http"])] {
            let cause = "the HTTP port of server1 is unreachable from here (127.0.0.1:1: ";
            assert_eq!([cause, "HTTP"].map(|it| output.stdout.contains(it)), [is_blocked; 2], "{output:?}");
            assert!(!is_blocked || output.status.code() == Some(1), "{output:?}");
        }
        let listed = user(&["alert", "list", "/Health"]).code(0);
        assert!(listed.stdout.is_empty() && listed.stderr.contains("has raised no alerts"), "{listed:?}");
        assert!(cluster.syncnet(&["tail", "--no-follow", "/AUDIT"], "").code(0).stdout.contains("ann"));
        user(&["alert", "take", "/health", "1"]).code(1);
    }
}

#[test]
fn an_endpoint_that_does_not_speak_tls_is_named_as_such() {
    let cluster = one_server();
    let url = format!("https://{}/ops", cluster.http("server1"));
    let cluster = launch(cluster, &endpoint("plain", &url));
    attach_ann(&cluster, &json!({"endpoint": "plain"}));
    cluster.get("server1", "/ops/publish?message=hello+@ann");
    await_problem(&cluster, "plain (the response is not TLS");
}

#[test]
#[ignore = "CI: needs root"]
fn a_disk_with_free_space_but_few_inodes_is_a_problem() {
    let Some(_privileged) = Namespace::create() else { return };
    let mut cluster = one_server();
    let fill =
        "mkdir server1 && mount -t tmpfs -o nr_inodes=1000 none server1 && (cd server1 && seq 920 | xargs touch)";
    cluster.launch_under("server1", &["unshare", "--mount", "sh", "-c", &format!("{fill} && exec \"$@\""), "sh"]);
    await_problem(&cluster, "the disk of server1 has few or no free inodes");
}
