//! Tests which clients a real server trusts, and when it stops trusting them.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use rustix::process::Signal;
use serde_json::json;
use syncnet::limits;
use syncnet::model::KeySecret;
use syncnet::protocol::wire::auth::operator_key;

use super::accounts::operator;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::{TIMEOUT, wait_until};

const TOKENS: [&str; 2] = ["0123456789abcdef", "fedcba9876543210"];
const TOKEN_FILE: &str = "[http]\ntoken_file = \"http.tokens\"\nremote_page = true";
const PROXIED: &str = "X-Forwarded-For: 192.0.2.7\r\n";
const UPGRADE: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

/// An HTTP connection to `server1`.
pub struct Http(TcpStream);

impl Http {
    fn new(cluster: &Cluster) -> Http {
        let stream = TcpStream::connect(cluster.http("server1")).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        Http(stream)
    }

    #[track_caller]
    fn read_until(&mut self, end: &str) -> String {
        let (mut bytes, mut byte) = (Vec::new(), [0]);
        while !bytes.ends_with(end.as_bytes()) {
            assert!(self.0.read_exact(&mut byte).is_ok(), "no {end:?} in {:?}", String::from_utf8_lossy(&bytes));
            bytes.push(byte[0]);
        }
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Sends a GET request and returns the status code. The body is read and discarded, unless it is a stream.
    #[track_caller]
    fn get(&mut self, path: &str, headers: &str) -> u16 {
        self.0.write_all(format!("GET {path} HTTP/1.1\r\nHost: x\r\n{headers}\r\n").as_bytes()).unwrap();
        let head = self.read_until("\r\n\r\n");
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
        self.0.read_exact(&mut vec![0; length.unwrap_or(0)]).unwrap();
        head[9..12].parse().unwrap()
    }

    pub fn websocket(cluster: &Cluster, headers: &str) -> Http {
        let mut http = Http::new(cluster);
        assert_eq!(http.get("/api/v1/chat", &format!("{UPGRADE}{headers}")), 101);
        http.receive();
        http
    }

    /// Returns the next message, except those about the quorum, which a server may send at any time.
    pub fn receive(&mut self) -> serde_json::Value {
        std::iter::repeat_with(|| self.read_message()).find(|message| message["type"] != "quorum").unwrap()
    }

    fn read_message(&mut self) -> serde_json::Value {
        let mut head = [0; 2];
        self.0.read_exact(&mut head).unwrap();
        head[0] = 0;
        if head[1] == 126 {
            self.0.read_exact(&mut head).unwrap();
        }
        let mut text = vec![0; u16::from_be_bytes(head).into()];
        self.0.read_exact(&mut text).unwrap();
        serde_json::from_slice(&text).unwrap()
    }

    /// Sends a WebSocket message and returns the next message received.
    fn call(&mut self, request: &serde_json::Value) -> serde_json::Value {
        let text = format!("{:126}", request.to_string());
        let frame = [&[0x81, 0xFE][..], &(text.len() as u16).to_be_bytes(), &[0; 4], text.as_bytes()];
        self.0.write_all(&frame.concat()).unwrap();
        self.receive()
    }

    #[track_caller]
    fn await_close(mut self) {
        let mut rest = Vec::new();
        (&mut self.0).take(400).read_to_end(&mut rest).expect("the server closes the stream");
        assert!(rest.len() < 400, "the stream continues");
    }
}

fn bearer(token: &str) -> String {
    format!("Authorization: Bearer {}\r\n", token.trim())
}

fn single_server(settings: &'static str) -> Cluster {
    let mut cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), TOKENS.join("\n")).unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    cluster
}

fn register_ann(cluster: &Cluster) {
    let mut command = cluster.command("syncnet", &["login", "--new", "ann"]);
    command.env("SYNCNET_PASSWORD", "correct horse");
    run(command, "").code(0);
}

#[test]
fn a_forbidden_read_gets_403_and_a_revoked_token_loses_its_stream() {
    let cluster = single_server("");
    register_ann(&cluster);
    for room in ["code", "ops"] {
        cluster.syncnet(&["send", room, "hello"], "").code(0);
    }
    let token = bearer(&cluster.syncnet(&["token", "new", "--room", "code", "ci"], "").code(0).stdout);
    for (form, headers, success) in
        [("auth", "", 200), ("json", "", 200), ("raw?poll=1", "", 200), ("ws", UPGRADE, 101)]
    {
        for (rooms, status) in [("code", success), ("ops", 403), ("missing", 403), ("code,ops", 403)] {
            let path = format!("/{rooms}/{form}");
            assert_eq!(Http::new(&cluster).get(&path, &format!("{token}{headers}")), status, "{path}");
        }
    }
    let (mut stream, mut reused) = (Http::new(&cluster), Http::new(&cluster));
    assert_eq!((stream.get("/code/raw?since=all", &token), reused.get("/code/auth", &token)), (200, 200));
    stream.read_until("hello");
    cluster.syncnet(&["token", "revoke", "ci"], "").code(0);
    stream.await_close();
    assert_eq!(reused.get("/readyz", ""), 200, "the next request does not inherit the token");
}

#[test]
fn reloading_the_token_file_revokes_removed_tokens_including_the_last() {
    let cluster = single_server(TOKEN_FILE);
    let headers = TOKENS.map(|token| bearer(token) + PROXIED);
    let [mut first, mut second, mut reused] = [(); 3].map(|()| Http::new(&cluster));
    assert_eq!(first.get("/lobby/raw", &headers[0]), 200);
    assert_eq!(second.get("/lobby/raw?since=all", &headers[1]), 200);
    assert_eq!(reused.get("/lobby/auth", &headers[0]), 200);
    let reload = |tokens: &str| {
        fs::write(cluster.path("http.tokens"), tokens).unwrap();
        cluster.signal("server1", Signal::HUP);
    };
    reload(TOKENS[1]);
    first.await_close();
    assert_eq!(reused.get("/lobby/publish?message=no", &headers[0]), 401);
    assert_eq!(reused.get("/lobby/publish?message=yes", &headers[1]), 200);
    second.read_until("yes");
    reload("");
    second.await_close();
    assert_eq!(reused.get("/lobby/auth", &headers[1]), 401);
}

#[test]
fn one_closed_server_closes_open_connections_elsewhere_and_status_warns() {
    let mut cluster = Cluster::start(Options { cluster: "[chat]\nauth = \"open\"", ..Options::default() });
    let (mut stream, mut reused) = (Http::new(&cluster), Http::new(&cluster));
    assert_eq!((stream.get("/lobby/raw", ""), reused.get("/lobby/publish?message=x", "")), (200, 200));
    let file = cluster.path("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("\"open\"", "\"closed\"")).unwrap();
    cluster.kill("server3");
    cluster.launch("server3");
    stream.await_close();
    assert_eq!(reused.get("/lobby/publish?message=x", ""), 401);
    let warning = "auth differs between servers (server1: open, server2: open, server3: closed)";
    wait_until("status warns", || cluster.status(&[]).stdout.contains(warning));
    wait_until("the change is logged", || cluster.log("server1").contains("from \"open\" to \"closed\""));
}

#[test]
fn the_secretless_operator_key_works_only_on_a_direct_trusted_connection() {
    let key = operator_key("test", None);
    let hex: String = key.iter().map(|byte| format!("{byte:02x}")).collect();
    let trusting = single_server("[chat]\nauth = \"closed\"\n[http]\nremote_page = true");
    let distrusting = single_server("[chat]\nauth = \"closed\"\n[http]\nremote_page = true\ntrust_loopback = false");
    for (cluster, headers, works) in [
        (&trusting, "", true),
        (&trusting, PROXIED, false),
        (&trusting, "X-Real-IP: 127.0.0.1\r\n", false),
        (&distrusting, "", false),
    ] {
        let status = Http::new(cluster).get("/lobby/raw?poll=1", &(bearer(&KeySecret(key).token()) + headers));
        assert_eq!(status, if works { 200 } else { 401 }, "{headers}");
        assert_eq!(Http::new(cluster).get("/metrics", headers) == 200, works, "{headers}");
        let mut socket = Http::websocket(cluster, headers);
        socket.call(&json!({"type": "identify", "key": hex}));
        let whoami = socket.call(&json!({"type": "whoami", "id": 1}));
        assert_eq!(whoami["code"] != "login_needed", works, "{headers} {whoami}");
    }
    let (mut reused, token) = (Http::new(&trusting), bearer(&KeySecret(key).token()));
    assert_eq!((reused.get("/lobby/auth", &token), reused.get("/lobby/auth", &(token + PROXIED))), (200, 401));
}

#[test]
fn bans_apply_to_the_forwarded_address_of_each_request() {
    let cluster = single_server(TOKEN_FILE);
    let conflicting = "X-Forwarded-For: 198.51.100.1\r\nX-Real-IP: 192.0.2.7\r\n";
    let sockets = [PROXIED, conflicting].map(|headers| Http::websocket(&cluster, headers));
    operator(&cluster, &["ban", "add", "192.0.2.0/24"]).code(0);
    sockets.into_iter().for_each(Http::await_close);
    let mut reused = Http::new(&cluster);
    for (headers, status) in [(PROXIED, 403), ("X-Forwarded-For: 198.51.100.1\r\n", 200), (conflicting, 403)] {
        assert_eq!(reused.get("/ops/publish?message=x", &(bearer(TOKENS[0]) + headers)), status, "{headers}");
    }
}

#[test]
fn the_rate_limit_applies_to_each_forwarded_address() {
    let cluster = single_server("[chat]\nmessages_per_second = 1\n[http]\ntoken_file = \"http.tokens\"");
    let post = |headers| Http::new(&cluster).get("/ops/publish?message=x", &(bearer(TOKENS[0]) + headers));
    assert!((0..50).any(|_| post(PROXIED) == 503));
    assert_eq!(post("X-Forwarded-For: 198.51.100.1\r\n"), 200);
}

#[test]
fn wrong_credentials_are_limited_and_logged_by_forwarded_address() {
    let cluster = single_server(TOKEN_FILE);
    register_ann(&cluster);
    let login = |password: &str| json!({"type": "login", "id": 1, "once": 0, "name": "ann", "password": password, "key": "07".repeat(32), "label": "x"});
    let mut socket = Http::websocket(&cluster, PROXIED);
    assert!((0..50).any(|_| socket.call(&login("not-the-secret"))["code"] == "too_many_tries"));
    let other = Http::websocket(&cluster, "X-Forwarded-For: 198.51.100.1\r\n").call(&login("correct horse"));
    assert_ne!(other["type"], "refused", "{other}");
    let unknown = KeySecret([9; 32]).token();
    for token in ["not-the-secret", &unknown] {
        assert_eq!(Http::new(&cluster).get("/ops/auth", &(bearer(token) + PROXIED)), 401);
    }
    let mut register = login("not-the-secret");
    for (field, value) in
        [("type", "register"), ("name", "bob"), ("invitation", "not-the-secret"), ("key", &"08".repeat(32))]
    {
        register[field] = value.into();
    }
    let closed = single_server("[chat]\nauth = \"closed\"\n[http]\nremote_page = true");
    assert_eq!(Http::websocket(&closed, PROXIED).call(&register)["code"], "bad_invitation");
    for (cluster, kind) in
        [(&cluster, "password"), (&cluster, "token"), (&cluster, "cluster_token"), (&closed, "invitation")]
    {
        wait_until(kind, || cluster.log("server1").contains(&format!("kind={kind} source=192.0.2.7")));
        assert!(!cluster.log("server1").contains("not-the-secret") && !cluster.log("server1").contains(&unknown));
    }
}

#[test]
fn cluster_tokens_have_separate_room_shares_and_common_idempotency_keys() {
    let cluster = single_server(TOKEN_FILE);
    let headers = TOKENS.map(|token| bearer(token) + PROXIED);
    std::thread::scope(|scope| {
        for first in 0..32 {
            let (mut http, headers) = (Http::new(&cluster), &headers[0]);
            scope.spawn(move || {
                for n in (first..limits::ROOMS_PER_ORIGIN_MAX).step_by(32) {
                    wait_until("the room is created", || http.get(&format!("/r{n}/publish?message=x"), headers) == 200);
                }
            });
        }
    });
    let mut http = Http::new(&cluster);
    assert_eq!(headers.each_ref().map(|headers| http.get("/more/publish?message=x", headers)), [400, 200]);
    for headers in [&headers[0], &headers[1], ""] {
        assert_eq!(http.get("/lobby/publish?message=once", &format!("{headers}Idempotency-Key: k\r\n")), 200);
    }
    assert_eq!(cluster.messages("server1", "lobby").texts("text"), ["once"]);
}

#[test]
fn a_cut_off_server_serves_history_only_within_the_limit() {
    let mut cluster = Cluster::start(Options::default());
    cluster.syncnet(&["send", "ops", "runbook"], "").code(0);
    cluster.history("server1", "ops");
    cluster.kill("server2");
    cluster.kill("server3");
    let read = |cluster: &Cluster| cluster.http_request("server1", "GET /ops/raw?poll=1 HTTP/1.1\r\nHost: x\r\n");
    assert!(read(&cluster).contains("runbook"));
    assert_eq!(Http::new(&cluster).get("/ops/json", ""), 200);
    let file = cluster.path("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap() + "[chat]\nread_without_quorum = \"1s\"\n").unwrap();
    cluster.kill("server1");
    cluster.launch("server1");
    wait_until("the limit is logged", || cluster.log("server1").contains("rejecting reads"));
    let refused = read(&cluster);
    assert!(refused.starts_with("HTTP/1.1 503 ") && refused.contains("read_without_quorum"), "{refused}");
    let tail = cluster.tail("server1", "ops", 0, &["--timeout", "3"]);
    let search = cluster.syncnet(&["search", "--timeout", "3", "runbook"], "");
    for ran in [tail, search] {
        assert!(!ran.status.success() && ran.stdout.is_empty() && ran.stderr.contains("quorum"), "{ran:?}");
    }
}
