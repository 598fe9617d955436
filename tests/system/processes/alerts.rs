//! The list of open alerts over HTTP, and webhooks that are too large to buffer.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};

use super::inbox_topic::{connect, new_account};
use crate::support::cluster::{Cluster, Options};
use crate::support::wait_until;

const CLUSTER_TOKEN: &str = "0123456789abcdef0123456789abcdef";

/// Starts a server that has a cluster token.
fn server() -> Cluster {
    let http = "[http]\ntoken_file = \"http.tokens\"";
    let mut cluster = Cluster::configured(Options { cluster: http, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), CLUSTER_TOKEN).unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    cluster
}

fn alerts(cluster: &Cluster, query: &str) -> Vec<Value> {
    let list: Value = serde_json::from_str(&cluster.get("server1", &format!("/api/v1/alerts{query}"))).unwrap();
    list["alerts"].as_array().unwrap().clone()
}

/// A keep-alive connection that comes through a proxy, so that it needs a token.
struct Sender(BufReader<TcpStream>);

impl Sender {
    fn new(cluster: &Cluster) -> Sender {
        Sender(BufReader::new(connect(cluster, "server1")))
    }

    fn send(&mut self, text: &str) -> &mut Sender {
        self.0.get_mut().write_all(text.as_bytes()).unwrap();
        self
    }

    fn head(&mut self, path: &str, headers: &str) -> &mut Sender {
        self.send(&format!("POST {path} HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 192.0.2.7\r\n{headers}\r\n\r\n"))
    }

    /// Reads a response, and returns its status.
    fn status(&mut self) -> u16 {
        let head: Vec<String> = (&mut self.0).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
        self.0.read_exact(&mut vec![0; length.unwrap_or(0)]).unwrap();
        head[0][9..12].parse().unwrap()
    }
}

/// Returns Alertmanager's notification about a group of 10,000 alerts.
fn storm(status: &str) -> String {
    let (end, description) =
        (if status == "firing" { "0001-01-01T00:00:00Z" } else { "2026-01-01T01:00:00Z" }, "no answer ".repeat(70));
    let alert = |n: usize| {
        format!(
            r#"{{"status":"{status}","labels":{{"alertname":"Down","instance":"host{n}"}},"endsAt":"{end}",
            "annotations":{{"description":"{description}"}},"startsAt":"2026-01-01T00:00:00Z","fingerprint":"{n:016x}"}}"#
        )
    };
    let (alerts, labels) = ((0..10_000).map(alert).collect::<Vec<_>>().join(","), r#"{"alertname":"Down"}"#);
    format!(
        r#"{{"status":"{status}","alerts":[{alerts}],"groupLabels":{labels},"commonLabels":{labels},"groupKey":"g"}}"#
    )
}

fn peak_memory(cluster: &Cluster) -> usize {
    let status = fs::read_to_string(format!("/proc/{}/status", cluster.process("server1").as_raw_nonzero())).unwrap();
    let kib = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB")).unwrap();
    kib.parse::<usize>().unwrap() * 1024
}

#[test]
fn the_list_joins_all_pages_and_filters_by_room() {
    let cluster = server();
    let text = "x".repeat(500);
    for n in 0..160 {
        let room = ["first", "Ops", "Ops", "last"][n % 4];
        cluster.get("server1", &format!("/{room}/publish?priority=4&title={n}&message={text}"));
    }
    let titles = |query| {
        let list = alerts(&cluster, query);
        list.iter().map(|alert| alert["title"].as_str().unwrap().parse().unwrap()).collect::<Vec<usize>>()
    };
    let mut all = titles("");
    all.sort_unstable();
    assert_eq!(all, (0..160).collect::<Vec<_>>());
    assert_eq!(titles("?room=oPS"), (0..160).filter(|n| matches!(n % 4, 1 | 2)).collect::<Vec<_>>());
    assert!(titles("?room=nosuch").is_empty());
    let remote = cluster.http_request("server1", "GET /api/v1/alerts HTTP/1.0\r\nX-Real-IP: 192.0.2.7\r\n");
    assert!(remote.starts_with("HTTP/1.1 401 "), "{remote}");
    assert!(cluster.get("server1", "/healthz").contains(r#""untracked_alerts":false"#));
}

#[test]
fn a_storm_fires_and_resolves_in_bounded_memory() {
    let cluster = server();
    let path = format!("/hooks/alertmanager/ops?token={}", new_account(&cluster, "ann").token);
    // Hashing the password has raised the peak.
    fs::write(format!("/proc/{}/clear_refs", cluster.process("server1").as_raw_nonzero()), "5").ok();
    let (before, firing, mut sender) = (peak_memory(&cluster), storm("firing"), Sender::new(&cluster));
    let headers = format!("Expect: 100-continue\r\nContent-Length: {}", firing.len());
    assert_eq!(sender.head(&path, &headers).status(), 100);
    assert_eq!(sender.send(&firing).status(), 200);
    let [alert] = &alerts(&cluster, "")[..] else { panic!("the group is one alert") };
    assert!(alert["user"] == "ann" && alert["title"].as_str().unwrap().contains("10000"), "{alert}");

    sender.head(&path, "Transfer-Encoding: chunked");
    for chunk in storm("resolved").as_bytes().chunks(100_000) {
        sender.send(&format!("{:x}\r\n{}\r\n", chunk.len(), str::from_utf8(chunk).unwrap()));
    }
    assert_eq!(sender.send("0\r\n\r\n").status(), 200);
    assert!(alerts(&cluster, "").is_empty());
    let growth = peak_memory(&cluster).saturating_sub(before);
    assert!(growth < firing.len(), "{growth} bytes for a body of {}", firing.len());
}

#[test]
fn large_webhooks_are_authenticated_and_limited() {
    let cluster = server();
    let body = json!({"zen": "x", "commits": vec![json!({"message": "x".repeat(1000)}); 2200]}).to_string();
    let length = format!("Content-Length: {}", body.len());
    let signed = |signed: &str| {
        let mac = Hmac::<sha2::Sha256>::new_from_slice(CLUSTER_TOKEN.as_bytes()).unwrap().chain_update(signed);
        let signature = hex::encode(mac.finalize().into_bytes());
        format!("{length}\r\nX-GitHub-Event: ping\r\nX-Hub-Signature-256: sha256={signature}")
    };
    // Each rejection reaches a client that sends the whole body first.
    for (headers, status) in [(signed(&body), 200), (signed(""), 401), (length.clone(), 401)] {
        assert_eq!(Sender::new(&cluster).head("/hooks/github/code", &headers).send(&body).status(), status);
    }
    let path = |sender: &str| format!("/hooks/{sender}/ops?token={CLUSTER_TOKEN}");
    assert_eq!(Sender::new(&cluster).head(&path("slack"), &length).send(&body).status(), 413);
    assert_eq!(Sender::new(&cluster).head(&path("grafana"), "Content-Length: 99999999").status(), 413);

    let start = |path: &str, headers: &str| {
        let mut sender = Sender::new(&cluster);
        (sender.head(path, &format!("{headers}\r\nExpect: 100-continue")).status(), sender)
    };
    let hook = path("alertmanager");
    let mut stalled = [start("/hooks/github/code", &signed("")), start(&hook, &length), start(&hook, &length)];
    assert!(stalled.iter().all(|(status, _)| *status == 100));
    wait_until("a stalled sender gives way", || start(&hook, &length).0 == 100);
    assert_eq!(stalled[1].1.send("{").status(), 503);
}
