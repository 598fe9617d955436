//! Problems around a server that must be reported by their true cause, and delivery through a proxy.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

use serde_json::json;

use super::delivery::{attach_ann, call, endpoint, launch};
use crate::support::cluster::{Cluster, Options};
use crate::support::namespace::Namespace;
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
#[ignore = "CI: needs root"]
fn a_disk_with_free_space_but_few_inodes_is_a_problem() {
    let Some(_privileged) = Namespace::create() else { return };
    let mut cluster = one_server();
    let fill =
        "mkdir server1 && mount -t tmpfs -o nr_inodes=1000 none server1 && (cd server1 && seq 920 | xargs touch)";
    cluster.launch_under("server1", &["unshare", "--mount", "sh", "-c", &format!("{fill} && exec \"$@\""), "sh"]);
    await_problem(&cluster, "the disk of server1 has few or no free inodes");
}
