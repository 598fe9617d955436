//! Problems around a server that must be reported by their true cause, and delivery through a proxy.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

use serde_json::json;

use super::delivery::{attach_ann, endpoint, launch};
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

/// Starts a proxy that tunnels every request to `target`. Returns its address, and the heads of its requests.
fn start_proxy(target: String) -> (String, Arc<Mutex<Vec<String>>>) {
    let (listener, heads) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::new(Mutex::new(Vec::new())));
    let started = (listener.local_addr().unwrap().to_string(), Arc::clone(&heads));
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let lines = BufReader::new(&client).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            heads.lock().unwrap().push(Vec::from_iter(lines).join("\n"));
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();
            let server = TcpStream::connect(&target).unwrap();
            for (mut from, mut to) in [(client.try_clone().unwrap(), server.try_clone().unwrap()), (server, client)] {
                std::thread::spawn(move || io::copy(&mut from, &mut to));
            }
        }
    });
    started
}

#[test]
fn delivery_uses_the_proxy_with_its_credential_except_for_the_listed_hosts() {
    let (cluster, behind, direct) = (one_server(), Receiver::start(), Receiver::start());
    let (proxy, heads) = start_proxy(behind.url.replace("http://", ""));
    fs::write(cluster.path("proxy.secret"), "\u{FEFF}ann:p@ss:word\r\n").unwrap();
    fs::set_permissions(cluster.path("proxy.secret"), fs::Permissions::from_mode(0o600)).unwrap();
    let settings = format!(
        "[delivery]\nproxy = 'http://{proxy}'\nno_proxy = ['127.0.0.1']\nproxy_credential_file = 'proxy.secret'\n\
         heartbeat_endpoint = 'direct'\n{}{}",
        // Only the proxy knows this name.
        endpoint("pager", "http://pager.invalid:81/"),
        endpoint("direct", &direct.url)
    );
    let cluster = launch(cluster, &settings);
    attach_ann(&cluster, &json!({"endpoint": "pager"}));
    cluster.get("server1", "/ops/publish?message=tunneled+@ann");
    behind.expect("tunneled", 200);
    direct.expect("heartbeat", 200);
    let heads = heads.lock().unwrap();
    let is_expected =
        |head: &String| head.starts_with("CONNECT pager.invalid:81 ") && head.contains("YW5uOnBAc3M6d29yZA==");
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
