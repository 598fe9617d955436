//! nginx and haproxy in front of a cluster, with as little configuration as they accept, and with the examples in
//! `conf/`.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::process::Signal;

use super::{has_curl, is_installed};
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::relay::launch_with_relays;
use crate::support::run::{RunOutput, Running, run, spawn};
use crate::support::{TIMEOUT, package_dir, wait_until};

/// Returns a command for the copy of a proxy that `scripts/check` unpacked, or else the system's copy.
fn proxy_command(name: &str) -> Option<Command> {
    let unpacked = package_dir().join("target/foreign/usr/sbin").join(name);
    let program = if unpacked.exists() { unpacked.to_string_lossy().into_owned() } else { format!("/usr/sbin/{name}") };
    (has_curl() && is_installed(&program, &["-v"])).then(|| isolated(program))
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
    let configuration = format!(
        "events {{}}\nhttp {{ access_log off;\n\
         server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {scheme}://{upstream}; }} }} }}\n"
    );
    configure_nginx(&mut nginx, cluster, &configuration);
    (listening(nginx, port), format!("http://127.0.0.1:{port}"))
}

/// Makes nginx run as one process that writes only to the cluster's directory.
fn configure_nginx(nginx: &mut Command, cluster: &Cluster, configuration: &str) {
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|kind| format!("{kind}_temp_path tmp;"));
    let configuration = configuration.replace("\nhttp {", &format!("\nhttp {{ {}", temporary.concat()));
    fs::write(cluster.path("nginx.conf"), configuration).unwrap();
    nginx.args(["-g", "daemon off; master_process off; pid nginx.pid; error_log stderr;"]);
    nginx.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(cluster.path(""));
}

fn curl_command(args: &[&str]) -> Command {
    let mut curl = isolated("curl");
    curl.args(["-sS", "-m", "60"]).args(args);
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
#[ignore = "CI: needs other programs"]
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
#[ignore = "CI: needs other programs"]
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
#[ignore = "CI: needs other programs"]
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

const TOKEN: &str = "0123456789abcdef";

/// A proxy that runs its example configuration, with only addresses, paths and its user replaced.
struct Example {
    _proxy: Running,
    port: u16,
    authority: String,
}

impl Example {
    /// `upstream_ca` is the CA against which the proxy verifies the servers.
    fn start(name: &str, cluster: &Cluster, upstream_ca: &str) -> Example {
        let (mut command, port) = (proxy_command(name).unwrap(), tcp_port());
        let path = |name: &str| cluster.path(name).to_string_lossy().into_owned();
        let file = if name == "nginx" { "conf/nginx.conf" } else { "conf/haproxy.cfg" };
        let mut text = fs::read_to_string(package_dir().join(file)).unwrap();
        for (example, actual) in [
            ("10.0.0.1:8010", cluster.http("server1")),
            ("10.0.0.2:8010", cluster.http("server2")),
            ("10.0.0.3:8010", cluster.http("server3")),
            ("listen 443", format!("listen 127.0.0.1:{port}")),
            ("bind :443", format!("bind 127.0.0.1:{port}")),
            ("/etc/syncnet/ca.crt", path(upstream_ca)),
            ("/etc/nginx/tls/public", path("tls/server")),
            ("/etc/haproxy/tls/public", path("public")),
            ("/var/log/nginx/", path("")),
            ("user haproxy\n    group haproxy", String::new()),
        ] {
            text = text.replace(example, &actual);
        }
        if name == "nginx" {
            configure_nginx(&mut command, cluster, &text);
        } else {
            let pem = ["tls/server.crt", "tls/server.key"].map(|name| fs::read_to_string(path(name)).unwrap());
            fs::write(path("public.pem"), pem.concat()).unwrap();
            fs::write(path("haproxy.cfg"), text).unwrap();
            command.args(["-db", "-f", &path("haproxy.cfg")]);
        }
        Example { _proxy: listening(command, port), port, authority: path("tls/ca.crt") }
    }

    /// Returns a curl command whose connections all go to the proxy.
    fn command(&self, args: &[&str]) -> Command {
        let mut command = curl_command(args);
        command.args(["--cacert", &self.authority, "--connect-to", &format!("::127.0.0.1:{}", self.port)]);
        command
    }

    fn curl(&self, args: &[&str]) -> RunOutput {
        run(self.command(&[&["--oauth2-bearer", TOKEN], args].concat()), "")
    }

    fn status(&self, url: &str) -> String {
        self.curl(&["-o", "/dev/null", "-w", "%{http_code}", url]).code(0).lines().concat()
    }

    /// Checks every kind of request below `base`, in rooms whose names start with `room`.
    fn serves_the_api(&self, cluster: &Cluster, base: &str, room: &str) {
        let url = format!("{base}/{room}%2F1");
        assert_eq!(self.curl(&["-d", "one", &url]).texts("topic"), [format!("{room}/1")]);
        let stream = spawn(self.command(&["-fN", &format!("{url}/raw?since=all&token={TOKEN}")]));
        wait_until("the stream has the history", || stream.output().contains("one"));
        self.curl(&["-f", "-d", "two", &url]).code(0);
        wait_until("the stream has the new message", || stream.output().contains("two"));
        assert_eq!(self.curl(&["-d", "x", &format!("{base}/chat/key")]).texts("topic"), ["chat"]);

        let mut upgrade = self.command(&["-iN", &format!("{base}/api/v1/chat")]);
        let origin = format!("Origin: {}", base.trim_end_matches("/chat"));
        let key = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
        for header in ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", key, &origin] {
            upgrade.args(["-H", header]);
        }
        let socket = spawn(upgrade);
        wait_until("the WebSocket is open", || socket.output().starts_with("HTTP/1.1 101 "));

        let alert = r#"{"status":"firing","alerts":[{"status":"firing","labels":{"alertname":"Large"}}]}"#;
        fs::write(cluster.path("large.json"), " ".repeat(3 << 20) + alert).unwrap();
        let (body, hook) = (format!("@{}", cluster.path("large.json").display()), "hooks/alertmanager");
        assert_eq!(self.curl(&["--data-binary", &body, &format!("{base}/{hook}/{room}")]).lines(), ["ok"]);

        let posted = self.curl(&["--data-binary", &body, &format!("{base}/{room}?filename=a")]).json().remove(0);
        let file = posted["attachment"]["url"].as_str().unwrap();
        assert!(file.starts_with(&format!("{base}/api/v1/files/")), "{file}");
        assert_eq!(self.curl(&["-r", &format!("-{}", alert.len()), file]).lines(), [alert]);
    }
}

fn cluster_for_the_examples() -> Cluster {
    let settings = "[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"\n\
                    [http]\ntoken_file = \"http.tokens\"\nremote_page = true\nnames = [\"chat.example.org\"]\n\
                    public_url = \"https://www.example.org/chat/\"";
    let cluster = Cluster::configured(Options { cluster: settings, ..Options::default() });
    fs::write(cluster.path("http.tokens"), TOKEN).unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    for out in ["tls", "other"] {
        run(cluster.bare_command("syncnetctl", &["cert", "--config", "cluster.toml", "--out", out]), "").code(0);
    }
    cluster
}

fn the_example_serves_the_cluster(name: &str) -> Option<(Cluster, Example)> {
    proxy_command(name)?;
    let mut cluster = cluster_for_the_examples();
    cluster.launch_all();
    cluster.await_healthy();
    let base = "https://www.example.org/chat";
    let (live, ops) = (format!("{base}/livez"), format!("{base}/ops"));
    let wrong_ca = Example::start(name, &cluster, "other/ca.crt");
    wait_until("the proxy reports that it cannot verify the servers", || {
        // HAProxy closes a connection without a response if it marks the server as down at that moment.
        let status = wrong_ca.curl(&["-o", "/dev/null", "-w", "%{http_code}", &live]).stdout;
        assert!(status.starts_with('5') || status == "000", "a server was not verified: {status}");
        status != "000"
    });
    drop(wrong_ca);

    let proxy = Example::start(name, &cluster, "tls/ca.crt");
    proxy.serves_the_api(&cluster, base, "below");
    let redirect = proxy.curl(&["-o", "/dev/null", "-w", "%{http_code} %{redirect_url}", &format!("{base}?a=b")]);
    assert_eq!(redirect.lines(), ["308 https://www.example.org/chat/?a=b"]);
    assert_eq!(proxy.status("https://www.example.org/livez"), "404");
    let description = proxy.curl(&[&format!("{base}/api/openapi.json")]).lines().concat();
    assert_eq!(serde_json::from_str::<serde_json::Value>(&description).unwrap()["servers"][0]["url"], base);
    assert!(!cluster.get("server1", "/api/openapi.json").contains(base));

    // The proxy's clients are not local, and cannot choose their address.
    for header in ["X-Forwarded-For: 192.0.2.7", "X-Real-IP: 192.0.2.7", "Forwarded: for=192.0.2.7"] {
        assert_eq!(run(proxy.command(&["-H", header, "-d", "x", &ops]), "").texts("code"), ["no_token"]);
    }
    let logs = |cluster: &Cluster| ["server1", "server2", "server3"].map(|id| cluster.log(id)).concat();
    wait_until("the rejection is logged", || logs(&cluster).contains("reason=no_token"));
    assert!(!logs(&cluster).contains("192.0.2.7"));

    // No request fails while a server hangs. The restart switches to the other form of the public URL.
    let post_to_each = |url: &str| (0..3).for_each(|_| drop(proxy.curl(&["-f", "-d", "x", url]).code(0)));
    cluster.signal("server1", Signal::STOP);
    post_to_each(&ops);
    cluster.kill_all();
    let configuration = fs::read_to_string(cluster.path("cluster.toml")).unwrap();
    fs::write(cluster.path("cluster.toml"), configuration.replace(base, "https://chat.example.org")).unwrap();
    cluster.launch_all();
    cluster.await_healthy();
    cluster.kill("server1");
    let proxy = Example::start(name, &cluster, "tls/ca.crt");
    proxy.serves_the_api(&cluster, "https://chat.example.org", "root");
    Some((cluster, proxy))
}

#[test]
#[ignore = "CI: needs other programs"]
fn the_nginx_example_serves_the_cluster_at_the_root_and_below_a_path() {
    if let Some((cluster, nginx)) = the_example_serves_the_cluster("nginx") {
        for base in ["https://chat.example.org", "https://www.example.org/chat"].repeat(3) {
            let link = format!("{base}/api/v1/take/{TOKEN}");
            assert_eq!(run(nginx.command(&["-d", "for=1h", &link]), "").texts("code"), ["bad_take_link"]);
        }
        let log = || fs::read_to_string(cluster.path("access.log")).unwrap();
        // nginx logs a stream only once it has noticed that the client is gone.
        wait_until("the stream is logged", || log().contains("/root/1/raw"));
        assert!(!log().contains(TOKEN), "{}", log());
    }
}

#[test]
#[ignore = "CI: needs other programs"]
fn the_haproxy_example_serves_the_cluster_even_without_a_quorum() {
    let Some((mut cluster, haproxy)) = the_example_serves_the_cluster("haproxy") else { return };
    cluster.kill("server2");
    wait_until("the quorum is lost", || haproxy.status("https://chat.example.org/readyz") == "503");
    // Longer than the health checks need to take the last server out of the main backend.
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(haproxy.status("https://chat.example.org/app/mark.svg"), "200");
}

#[test]
#[ignore = "CI: needs other programs"]
fn a_subscriber_behind_the_nginx_example_gets_a_message_within_30_seconds_of_a_partition() {
    if proxy_command("nginx").is_none() {
        return;
    }
    let (mut cluster, is_cut) = (cluster_for_the_examples(), Arc::new(AtomicBool::new(false)));
    launch_with_relays(&mut cluster, &["server2", "server3"], &is_cut);
    let proxy = Example::start("nginx", &cluster, "tls/ca.crt");
    let subscribe = |base: &str, since: &str| {
        spawn(proxy.command(&["-fN", &format!("{base}/ops/json?since={since}&token={TOKEN}")]))
    };
    let post =
        |text| curl(&["-f", "-d", text, &format!("http://{}/ops?token={TOKEN}", cluster.http("server3"))]).code(0);
    let bases = ["https://www.example.org/chat", "https://chat.example.org"];
    let last = post("before").texts("id").remove(0);
    // nginx starts with the first server.
    let stream = subscribe(bases[0], "all");
    wait_until("the stream has the history", || stream.output().contains("before"));

    let cut_at = Instant::now();
    is_cut.store(true, Ordering::Relaxed);
    post("during");
    assert!(!stream.wait().stdout.contains("during"));
    // Each server gets its turn, and no attempt may fail.
    for base in bases.into_iter().flat_map(|base| [base; 3]) {
        let resumed = subscribe(base, &last);
        wait_until("the subscriber has a response", || {
            resumed.output().contains("during") || !resumed.errors().is_empty()
        });
        assert_eq!(resumed.errors(), "");
        assert!(!resumed.output().contains("before"));
    }
    assert!(cut_at.elapsed() < Duration::from_secs(30), "{:?}", cut_at.elapsed());
}
