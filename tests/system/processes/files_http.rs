//! Files over HTTP, with curl as the client.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use serde_json::{Value, json};
use syncnet::model::Operation;

use super::inbox_topic::{connect, new_account};
use super::private_rooms::RawClient;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::run;
use crate::support::skip::has_curl;
use crate::support::{uninterrupted, wait_until};

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x02\0\0\0\x03\x08\x02\0\0\0";

struct Reply {
    status: u16,
    /// Includes interim responses.
    head: String,
    body: Vec<u8>,
}

impl Reply {
    fn header(&self, name: &str) -> &str {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).unwrap_or_default()
    }

    #[track_caller]
    fn json(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}{}", self.head, String::from_utf8_lossy(&self.body));
        serde_json::from_slice(&self.body).unwrap()
    }

    #[track_caller]
    fn url(&self) -> String {
        self.json(200)["attachment"]["url"].as_str().unwrap().to_string()
    }
}

fn curl(cluster: &Cluster, args: &[&str]) -> Reply {
    let mut command = isolated("curl");
    command.current_dir(cluster.path("")).args(["-sS", "-o", "body", "-D", "head"]);
    command.args(["-w", "%{http_code}"]).args(args);
    fs::write(cluster.path("body"), "").unwrap();
    let status = run(command, "").code(0).stdout.trim().parse().unwrap();
    Reply {
        status,
        head: fs::read_to_string(cluster.path("head")).unwrap(),
        body: fs::read(cluster.path("body")).unwrap(),
    }
}

fn url(cluster: &Cluster, id: &str, path: &str) -> String {
    format!("http://{}{path}", cluster.http(id))
}

fn upload(cluster: &Cluster, path: &str, bytes: &[u8], headers: &[&str]) -> Reply {
    fs::write(cluster.path("upload"), bytes).unwrap();
    let url = url(cluster, "server1", path);
    let headers = headers.iter().flat_map(|header| ["-H", header]);
    curl(cluster, &["-T", "upload", &url].into_iter().chain(headers).collect::<Vec<_>>())
}

fn start(settings: &'static str, single_server: bool) -> Cluster {
    let cluster = Cluster::start(Options { cluster: settings, single_server, slow_timing: true, ..Options::default() });
    wait_until("the cluster has its feature level", || {
        curl(&cluster, &[&url(&cluster, "server1", "/api/v1/alerts")]).status == 200
    });
    cluster
}

/// Returns binary data in which no two pieces are equal.
fn data(length: usize) -> Vec<u8> {
    (0..length).map(|offset| (offset % 251) as u8).collect()
}

/// Starts an upload, and waits until the server invites its body.
fn begin_upload(cluster: &Cluster, target: &str, length: usize) -> TcpStream {
    let mut socket = connect(cluster, "server1");
    let headers = format!("Host: x\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: {length}");
    write!(socket, "PUT {target} HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
    let mut invitation = [0; 25];
    socket.read_exact(&mut invitation).unwrap();
    assert_eq!(String::from_utf8_lossy(&invitation), "HTTP/1.1 100 Continue\r\n\r\n");
    socket
}

fn read_to_end(mut socket: TcpStream) -> String {
    let mut response = Vec::new();
    socket.read_to_end(&mut response).unwrap();
    String::from_utf8_lossy(&response).into_owned()
}

#[test]
fn an_acknowledged_file_outlives_its_server_and_is_posted_once() {
    if !has_curl() {
        return;
    }
    let mut cluster = start("", false);
    let (file, headers) = (data(2_700_000), ["Filename: core.bin", "Message: crashed", "Idempotency-Key: 1"]);
    let posted = upload(&cluster, "/ops", &file, &headers).json(200);
    let path = posted["attachment"]["url"].as_str().unwrap().strip_prefix(&url(&cluster, "server1", "")).unwrap();
    let expected = json!({
        "name": "core.bin", "size": file.len(), "type": "application/octet-stream", "url": posted["attachment"]["url"]
    });
    assert_eq!((&posted["attachment"], &posted["message"]), (&expected, &json!("crashed")));
    let repeated = upload(&cluster, "/ops", &file, &headers);
    assert!(repeated.json(200) == posted && !repeated.head.contains("100 Continue"), "{}", repeated.head);
    cluster.kill("server1");
    for id in ["server2", "server3"] {
        wait_until("the server has the file", || curl(&cluster, &["-I", &url(&cluster, id, path)]).status == 200);
        assert!(curl(&cluster, &[&url(&cluster, id, path)]).body == file, "{id}");
    }
    assert_eq!(cluster.get("server2", "/ops/json?poll=1").lines().count(), 1);
}

#[test]
fn names_and_empty_or_chunked_bodies_survive_a_round_trip() {
    if !has_curl() {
        return;
    }
    let cluster = start("", true);
    let (long, chunked) = (b"line\n".repeat(150_000), "Transfer-Encoding: chunked");
    for (path, headers, bytes, name) in [
        ("/ops", &["Filename: empty"][..], &b""[..], "empty"),
        ("/ops", &["X-Filename: 日志 1.log", chunked], &long, "日志 1.log"),
        ("/ops", &["Filename: =?UTF-8?B?QsO8cm8udHh0?="], b"a", "Büro.txt"),
        ("/ops?filename=B%C3%BCro+%231.txt", &[], b"a", "Büro #1.txt"),
        ("/ops", &[], PNG, "attachment.png"),
        ("/ops", &[], &long[..70_000], "attachment.txt"),
        ("/ops", &[chunked], &long, "attachment.txt"),
    ] {
        let reply = upload(&cluster, path, bytes, headers);
        let posted = reply.json(200);
        assert_eq!((&posted["attachment"]["name"], &posted["attachment"]["size"]), (&json!(name), &json!(bytes.len())));
        assert_eq!(posted["message"], format!("You received a file: {name}"));
        assert!(curl(&cluster, &[&reply.url()]).body == bytes, "{name}");
    }
    fs::write(cluster.path("field"), &long).unwrap();
    let form = curl(&cluster, &["-F", "file=@field", &url(&cluster, "server1", "/ops?f=a")]);
    assert!(curl(&cluster, &[&form.url()]).body == long, "the file is taken out of its form");
    let from_stdin = curl(&cluster, &["-T", "-", &url(&cluster, "server1", "/ops?f=empty")]);
    assert_eq!(from_stdin.json(200)["attachment"]["size"], 0);
    let reply = upload(&cluster, "/ops", b"a", &["Filename: ../\"x\"/passwd"]);
    assert!(!reply.json(200)["attachment"]["name"].as_str().unwrap().contains('/'));
    assert_eq!(curl(&cluster, &[&reply.url()]).body, b"a");
}

#[test]
fn a_download_honors_ranges_and_entity_tags() {
    if !has_curl() {
        return;
    }
    let (cluster, file) = (start("", true), data(600_000));
    let url = upload(&cluster, "/ops?f=a", &file, &[]).url();
    let get = |headers: &[&str]| {
        let args: Vec<&str> = headers.iter().flat_map(|header| ["-H", header]).chain([&*url]).collect();
        curl(&cluster, &args)
    };
    for (range, part) in [("5-5", 5..6), ("262000-530000", 262_000..530_001), ("-10", 599_990..600_000)] {
        let reply = get(&[&format!("Range: bytes={range}")]);
        assert_eq!(reply.header("Content-Range"), format!("bytes {}-{}/600000", part.start, part.end - 1));
        assert!(reply.status == 206 && reply.body == file[part], "{range}");
    }
    let beyond = get(&["Range: bytes=600000-"]);
    assert_eq!((beyond.status, beyond.header("Content-Range")), (416, "bytes */600000"));
    let head = curl(&cluster, &["-I", &url]);
    assert_eq!([head.header("Content-Length"), head.header("Cache-Control")], ["600000", "private, no-cache"]);
    let tag = head.header("ETag");
    for (condition, status, length) in [
        (format!("If-None-Match: \"a\", W/{tag}"), 304, 0),
        ("If-None-Match: \"a\"".to_string(), 206, 2),
        (format!("If-Range: {tag}"), 206, 2),
        (format!("If-Range: W/{tag}"), 200, 600_000),
    ] {
        let reply = get(&[&condition, "Range: bytes=0-1"]);
        assert_eq!((reply.status, reply.body.len()), (status, length), "{condition}");
    }
    let twice = curl(&cluster, &["-w", "%{num_connects}", "-o", "second", &url, &url]);
    assert_eq!(twice.status, 10, "the second download uses the first one's connection");
    assert!(twice.body == file && fs::read(cluster.path("second")).unwrap() == file);
}

#[test]
fn stalled_downloads_stay_within_the_output_budget_and_do_not_stop_others() {
    if !has_curl() {
        return;
    }
    let cluster = start("", true);
    let file = data(2_000_000);
    let url = upload(&cluster, "/ops", &file, &["Filename: core.bin"]).url();
    let path = &url[url.find("/api/").unwrap()..];
    let start_download = |_| {
        let mut socket = connect(&cluster, "server1");
        write!(socket, "GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").unwrap();
        socket
    };
    let stalled: Vec<TcpStream> = (0..600).map(start_download).collect();
    stalled.iter().for_each(|socket| assert_eq!(uninterrupted(|| socket.peek(&mut [0])).unwrap(), 1));
    assert!(curl(&cluster, &[&url]).body == file);
    cluster.syncnet(&["tail", "--no-follow", "--after", "0", "--download", "saved", "ops"], "").code(0);
    assert!(fs::read(cluster.path("saved/core.bin")).unwrap() == file);
    let metrics = cluster.get("server1", "/metrics");
    let used = metrics.lines().find_map(|line| line.strip_prefix("syncnet_used_ratio{of=\"client_output_bytes\"} "));
    // Beyond the budget, each client may hold two short responses. With whole pieces, the ratio exceeds 2.
    let used: f64 = used.unwrap().parse().unwrap();
    assert!((1.0..1.4).contains(&used), "{used}");
}

#[test]
fn only_raster_images_are_displayed() {
    if !has_curl() {
        return;
    }
    let cluster = start("", true);
    for (name, bytes, kind, content_type) in [
        ("a.html", &b"<!doctype html><script>alert(1)</script>"[..], "attachment", "text/plain; charset=utf-8"),
        ("a.svg", b"<svg xmlns='http://www.w3.org/2000/svg' onload='a()'/>", "attachment", "text/plain; charset=utf-8"),
        ("a.pdf", b"%PDF-1.7\n", "attachment", "application/octet-stream"),
        ("b.html", PNG, "inline", "image/png"),
    ] {
        let url = upload(&cluster, &format!("/ops?f={name}"), bytes, &["Content-Type: text/html"]).url();
        let reply = curl(&cluster, &["-H", "Accept: text/html", &url]);
        assert_eq!(
            reply.header("Content-Disposition"),
            format!("{kind}; filename=\"{name}\"; filename*=UTF-8''{name}")
        );
        let headers = ["Content-Type", "X-Content-Type-Options", "Cross-Origin-Resource-Policy"];
        assert_eq!(headers.map(|name| reply.header(name)), [content_type, "nosniff", "same-origin"]);
        assert!(reply.header("Content-Security-Policy").ends_with("; sandbox"), "{}", reply.head);
        assert_eq!(curl(&cluster, &["-H", "Sec-Fetch-Site: cross-site", &url]).status, 403);
    }
}

#[test]
fn limits_are_named_and_an_abandoned_upload_frees_its_space() {
    if !has_curl() {
        return;
    }
    let cluster = start("[files]\nsize_max = \"1MiB\"\nuser_quota = \"1MiB\"\ntotal_quota = \"1MiB\"", true);
    for header in ["Expect: 100-continue", "Expect:", "Transfer-Encoding: chunked"] {
        let reply = upload(&cluster, "/ops?f=a", &data(4 << 20), &[header]);
        let error = reply.json(413)["error"].to_string();
        assert!(error.contains("files.size_max") && error.contains("1 MiB"), "{error}");
        assert_eq!(reply.head.contains("100 Continue"), header.contains("chunked"), "{}", reply.head);
    }
    let parts = || {
        let entries = fs::read_dir(cluster.path("server1/files")).into_iter().flatten();
        entries.filter(|entry| entry.as_ref().unwrap().path().extension().is_some_and(|end| end == "part")).count()
    };
    wait_until("the rejected upload is removed", || parts() == 0);
    let (file, mut socket) = (data(900_000), begin_upload(&cluster, "/ops?f=a", 900_000));
    socket.write_all(&file[..600_000]).unwrap();
    wait_until("the upload reaches the disk", || parts() == 1);
    assert!(upload(&cluster, "/ops?f=b", &file, &[]).json(413)["error"].to_string().contains("_quota"));
    assert_eq!(upload(&cluster, "/ops", b"not delayed", &[]).json(200)["message"], "not delayed");
    drop(socket);
    wait_until("the abandoned upload is removed", || parts() == 0);
    assert!(curl(&cluster, &[&upload(&cluster, "/ops?f=b", &file, &[]).url()]).body == file);
}

#[test]
fn without_uploads_the_text_is_posted_with_a_note() {
    if !has_curl() {
        return;
    }
    let posted = upload(&start("[files]\nsize_max = \"0B\"", true), "/ops?f=a.png&m=motion", PNG, &[]).json(200);
    let text = format!("motion\n[The attached file \"a.png\" ({} bytes) was not stored.]", PNG.len());
    assert_eq!((&posted["message"], &posted["attachment"]), (&json!(text), &Value::Null));
}

#[test]
fn a_file_has_the_permissions_of_its_room() {
    if !has_curl() {
        return;
    }
    let cluster = start("", true);
    let (ann, bob) = (new_account(&cluster, "ann"), new_account(&cluster, "bob"));
    let as_ann = |args: &[&str]| {
        let mut command = cluster.command("syncnet", args);
        command.env("SYNCNET_KEY_FILE", cluster.path("ann"));
        run(command, "").code(0).stdout.trim().to_string()
    };
    let mut client = RawClient::open(&cluster, "server1", "ann", &as_ann(&["token", "new", "--scope", "all", "chat"]));
    client.perform(Operation::Gather { name: Some("pay".into()), people: Vec::new() });
    let token = as_ann(&["token", "new", "script"]);
    let scoped = as_ann(&["token", "new", "--room", "lobby", "scoped"]);
    let file = data(8 << 20);
    let posted = upload(&cluster, &format!("/pay?f=a&token={token}"), &file, &[]);
    assert_eq!(posted.json(200)["user"], "ann");
    let get = |url: &str, token: &str| curl(&cluster, &["-u", &format!(":{token}"), url]);
    assert!(get(&posted.url(), &ann.token).body == file);
    assert_eq!(get(&posted.url(), &scoped).json(403)["code"], "not_permitted");
    for token in ["", &bob.token] {
        let missing = get(&url(&cluster, "server1", "/api/v1/files/1"), token);
        assert_eq!(get(&posted.url(), token).json(404), missing.json(404));
    }

    let mut uploading = begin_upload(&cluster, &format!("/pay?f=b&token={token}"), 300_000);
    let mut downloading = connect(&cluster, "server1");
    write!(downloading, "GET {}?token={token} HTTP/1.0\r\n\r\n", posted.url()).unwrap();
    downloading.read_exact(&mut [0; 100]).unwrap();
    as_ann(&["token", "revoke", "script"]);
    uploading.write_all(&file[..300_000]).unwrap();
    let rejection = read_to_end(uploading);
    assert!(rejection.starts_with("HTTP/1.1 401 "), "{rejection}");
    let mut received = Vec::new();
    downloading.read_to_end(&mut received).unwrap();
    assert!(received.len() < file.len(), "a client that stops reading is sent only a part");
    assert_eq!(get(&posted.url(), &token).status, 401);
}

#[test]
fn subscribers_get_the_file_under_the_name_that_they_use_for_the_server() {
    if !has_curl() {
        return;
    }
    let cluster = start("", true);
    let ann = new_account(&cluster, "ann");
    let mut socket = connect(&cluster, "server1");
    write!(socket, "GET /ops/sse HTTP/1.1\r\nHost: chat.test:81\r\n\r\n").unwrap();
    let lines = BufReader::new(socket).lines().map(Result::unwrap);
    let mut events = lines.filter_map(|line| serde_json::from_str::<Value>(line.strip_prefix("data: ")?).ok());
    assert_eq!(events.next().unwrap()["event"], "open");
    let posted = upload(&cluster, "/ops?f=a.png", PNG, &["Host: chat.test:81"]).json(200);
    assert!(posted["attachment"]["url"].as_str().unwrap().starts_with("http://chat.test:81/api/v1/files/"));
    assert_eq!(events.next().unwrap(), posted);
    let raw = cluster.get("server1", "/ops/raw?poll=1");
    assert!(raw.starts_with("You received a file: a.png http://") && raw.trim_end().ends_with("/a.png"), "{raw}");

    let mention = upload(&cluster, "/ops?f=b.png&m=look+@ann", PNG, &["Host: chat.test:81"]).json(200);
    let inbox = url(&cluster, "server1", &format!("/{}/json?poll=1&token={}", ann.topic, ann.token));
    let item = curl(&cluster, &["-H", "Host: chat.test:81", &inbox]).json(200);
    assert_eq!((&item["message"], &item["attachment"]), (&json!("look @ann"), &mention["attachment"]));
}
