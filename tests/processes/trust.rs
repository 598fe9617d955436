//! Which clients real servers trust, and when that trust ends.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use rustix::process::Signal;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::{PATIENCE, wait_until};

const TOKENS: [&str; 2] = ["0123456789abcdef", "fedcba9876543210"];
const TOKEN_FILE: &str = "[http]\ntoken_file = \"http.tokens\"\nremote_page = true";
const PROXIED: &str = "X-Forwarded-For: 192.0.2.7\r\n";
const UPGRADE: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

/// An HTTP connection to `server1`.
struct Http(TcpStream);

impl Http {
    fn new(cluster: &Cluster) -> Http {
        let stream = TcpStream::connect(cluster.http("server1")).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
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

    /// Returns the status. The body is skipped, unless it is a stream.
    #[track_caller]
    fn get(&mut self, path: &str, headers: &str) -> u16 {
        self.0.write_all(format!("GET {path} HTTP/1.1\r\nHost: x\r\n{headers}\r\n").as_bytes()).unwrap();
        let head = self.read_until("\r\n\r\n");
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
        self.0.read_exact(&mut vec![0; length.unwrap_or(0)]).unwrap();
        head[9..12].parse().unwrap()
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
    let mut cluster = Cluster::configured(Options { cluster: settings, alone: true, ..Options::default() });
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
    assert_eq!(reused.get("/lobby/auth", &headers[1]), 403);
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
    assert_eq!(reused.get("/lobby/publish?message=x", ""), 403);
    let warning = "auth differs between servers (server1: open, server2: open, server3: closed)";
    wait_until("status warns", || cluster.status(&[]).stdout.contains(warning));
    wait_until("the change is logged", || cluster.log("server1").contains("from \"open\" to \"closed\""));
}
