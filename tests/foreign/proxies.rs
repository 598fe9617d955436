//! nginx and haproxy in front of a cluster, with as little configuration as they accept.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use super::is_installed;
use crate::support::cluster::{Cluster, Options, tcp_port};
use crate::support::run::{RunOutput, Running, run, spawn};
use crate::support::{TIMEOUT, package_dir, wait_until};

/// Returns a command for the copy of a proxy that `scripts/check` unpacked, or else the system's copy.
fn proxy_command(name: &str) -> Option<Command> {
    let unpacked = package_dir().join("target/foreign/usr/sbin").join(name);
    let program = if unpacked.exists() { unpacked.to_string_lossy().into_owned() } else { format!("/usr/sbin/{name}") };
    (is_installed("curl", &["--version"]) && is_installed(&program, &["-v"])).then(|| Command::new(program))
}

/// Starts a proxy and waits until it listens.
fn listening(command: Command, port: u16) -> Running {
    let running = spawn(command);
    wait_until("the proxy listens", || TcpStream::connect(("127.0.0.1", port)).is_ok());
    running
}

/// Starts nginx with nothing but `proxy_pass`. Returns it and its URL.
fn start_nginx(mut nginx: Command, cluster: &Cluster, scheme: &str) -> (Running, String) {
    let (port, upstream) = (tcp_port(), cluster.http("server1"));
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|kind| format!("{kind}_temp_path tmp;"));
    let configuration = format!(
        "daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}\n\
         http {{ access_log off; {}\n\
         server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {scheme}://{upstream}; }} }} }}\n",
        temporary.concat()
    );
    fs::write(cluster.path("nginx.conf"), configuration).unwrap();
    nginx.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(cluster.path(""));
    (listening(nginx, port), format!("http://127.0.0.1:{port}"))
}

fn curl_command(args: &[&str]) -> Command {
    let mut curl = Command::new("curl");
    curl.args(["-sS", "--noproxy", "*", "-m", "60"]).args(args);
    curl
}

fn curl(args: &[&str]) -> RunOutput {
    run(curl_command(args), "")
}

fn posts_polls_and_streams(url: &str) {
    curl(&["-f", "-d", "one", &format!("{url}/ops")]).code(0);
    assert_eq!(curl(&["-f", &format!("{url}/ops/json?poll=1")]).code(0).texts("message"), ["one"]);
    let stream = spawn(curl_command(&["-fN", &format!("{url}/ops/raw?since=all")]));
    wait_until("the stream has the history", || stream.output().contains("one"));
    curl(&["-f", "-d", "two", &format!("{url}/ops")]).code(0);
    wait_until("the stream has the new message", || stream.output().contains("two"));
    assert_eq!(stream.output().split_whitespace().collect::<Vec<_>>(), ["one", "two"]);
}

#[test]
fn a_default_nginx_posts_polls_and_streams_with_and_without_tls() {
    for scheme in ["http", "https"] {
        let Some(nginx) = proxy_command("nginx") else { return };
        let tls = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";
        let mut cluster = Cluster::configured(Options { cluster: tls, single_server: true, ..Options::default() });
        run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml"]), "").code(0);
        cluster.launch_all();
        cluster.await_leader("server1");
        let (_nginx, url) = start_nginx(nginx, &cluster, scheme);
        posts_polls_and_streams(&url);
        if scheme == "https" {
            let authority = cluster.path("tls/ca.crt").to_string_lossy().into_owned();
            let tls_12 =
                |address| curl(&["--tls-max", "1.2", "--cacert", &authority, &format!("https://{address}/livez")]);
            tls_12(cluster.http("server1")).code(0);
            // curl exits with 35 when the handshake fails.
            tls_12(cluster.address("server1")).code(35);
            curl(&["--tls-max", "1.2", "--ciphers", "AES128-SHA", &format!("https://{}", cluster.http("server1"))])
                .code(35);
            wait_until("the failure is logged", || cluster.log("server1").contains("reason=tls_failed"));
        }
    }
}

#[test]
fn clients_of_a_default_nginx_need_a_token_if_loopback_is_not_trusted() {
    let Some(nginx) = proxy_command("nginx") else { return };
    let http = "[http]\ntoken_file = \"http.tokens\"\ntrust_loopback = false";
    let mut cluster = Cluster::configured(Options { cluster: http, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), "0123456789abcdef").unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    let (_nginx, url) = start_nginx(nginx, &cluster, "http");
    let (post, poll) = (format!("{url}/ops"), format!("{url}/ops/json?poll=1"));
    assert_eq!(curl(&["-d", "never", &post]).texts("code"), ["no_token"]);
    assert_eq!(curl(&[&poll]).texts("code"), ["no_token"]);
    curl(&["-f", "-u", ":0123456789abcdef", "-d", "one", &post]).code(0);
    assert_eq!(curl(&["-u", ":0123456789abcdef", &poll]).texts("message"), ["one"]);
}

#[test]
fn haproxy_takes_a_server_without_a_quorum_out_of_service() {
    let Some(mut haproxy) = proxy_command("haproxy") else { return };
    let mut cluster = Cluster::start(Options::default());
    let mut configuration =
        "global\n maxconn 50\ndefaults\n mode http\n timeout connect 5s\n timeout client 60s\n timeout server 60s\n"
            .to_string();
    // Both forms of the check send OPTIONS over HTTP/1.0.
    let ports = ["/readyz", ""].map(|path| {
        let (port, server) = (tcp_port(), cluster.http("server1"));
        configuration += &format!(
            "listen p{port}\n bind 127.0.0.1:{port}\n option httpchk {path}\n timeout check 5s\n \
             server server1 {server} check inter 200ms\n"
        );
        port
    });
    fs::write(cluster.path("haproxy.cfg"), configuration).unwrap();
    haproxy.args(["-db", "-f"]).arg(cluster.path("haproxy.cfg"));
    let _haproxy = listening(haproxy, ports[1]);
    // `/livez` succeeds whenever haproxy forwards it.
    let is_in_service = |port: u16| {
        let (mut stream, mut status) = (TcpStream::connect(("127.0.0.1", port)).unwrap(), [0; 12]);
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(b"GET /livez HTTP/1.0\r\n\r\n").unwrap();
        stream.read_exact(&mut status).unwrap();
        status.ends_with(b"200")
    };
    wait_until("the server is in service", || ports.into_iter().all(is_in_service));
    posts_polls_and_streams(&format!("http://127.0.0.1:{}", ports[0]));
    cluster.kill("server2");
    cluster.kill("server3");
    wait_until("the server is out of service", || !ports.into_iter().any(is_in_service));
    assert_eq!(cluster.get("server1", "/livez"), "ok\n");
    cluster.launch("server3");
    wait_until("the server is back in service", || ports.into_iter().all(is_in_service));
}
