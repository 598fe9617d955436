//! Which HTTP requests are rejected, and what the server records about them.

use std::fs;
use std::io::Write;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use syncnet::model::KeySecret;
use syncnet::protocol::wire::auth::operator_key;
use tungstenite::Message;

use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::{read_message, wait_until};

const CLUSTER_TOKEN: &str = "0123456789abcdef";

/// Starts a server. Also returns an account token.
fn server_with_tokens() -> (Cluster, String) {
    let http = "[http]\ntoken_file = \"http.tokens\"";
    let mut cluster = Cluster::configured(Options { cluster: http, single_server: true, ..Options::default() });
    fs::write(cluster.path("http.tokens"), CLUSTER_TOKEN).unwrap();
    fs::set_permissions(cluster.path("http.tokens"), fs::Permissions::from_mode(0o600)).unwrap();
    cluster.launch_all();
    cluster.await_leader("server1");
    let mut login = cluster.command("syncnet", &["login", "--new", "ann"]);
    login.env("SYNCNET_PASSWORD", "correct horse");
    run(login, "").code(0);
    let token = cluster.syncnet(&["token", "new", "ci"], "").code(0).stdout.trim().to_string();
    (cluster, token)
}

#[test]
fn only_an_explicit_valid_token_overrides_the_browser_guards() {
    let (cluster, account_token) = server_with_tokens();
    let request =
        |target: &str, headers: &str| cluster.http_request("server1", &format!("GET {target} HTTP/1.1\r\n{headers}"));
    let basic = |token: &str| format!("Authorization: Basic {}\r\n", STANDARD.encode(format!(":{token}")));
    // This cluster has no secret, so any website could compute its operator key.
    let invalid = ["wrong".to_string(), KeySecret([9; 32]).token(), KeySecret(operator_key("test", None)).token()];
    let mut posted = 0;
    for (guarded, rejection) in [
        ("Host: sn1.example.org\r\n", "HTTP/1.1 421 "),
        ("Host: x\r\nOrigin: https://example.org\r\n", "HTTP/1.1 403 "),
        ("Host: x\r\nUser-Agent: Mozilla/5.0 (Windows NT) WindowsPowerShell/5.1\r\n", "HTTP/1.1 403 "),
    ] {
        assert!(request("/readyz", guarded).starts_with("HTTP/1.1 200 "));
        let mut rejected = vec![request("/ops/trigger", guarded)];
        for token in [CLUSTER_TOKEN, &account_token] {
            let cached = guarded.to_string() + &basic(token);
            rejected.push(request("/ops/trigger", &cached));
            rejected.extend(invalid.iter().map(|wrong| request(&format!("/ops/trigger?token={wrong}"), &cached)));
            let bearer = format!("{guarded}Authorization: Bearer {token}\r\n");
            for response in [request("/ops/trigger", &bearer), request(&format!("/ops/trigger?token={token}"), guarded)]
            {
                assert!(response.starts_with("HTTP/1.1 200 "), "{guarded}{response}");
                assert!(response.contains("Access-Control-Allow-Origin: *\r\n"), "{response}");
                posted += 1;
            }
            assert!(request("/metrics", &bearer).contains("syncnet_ready 1"));
            if !guarded.contains("Mozilla") {
                rejected.extend([request("/metrics", &cached), request("/api/v1/chat", &bearer)]);
            }
        }
        for response in rejected {
            assert!(response.starts_with(rejection) && !response.contains("Access-Control"), "{guarded}{response}");
        }
    }
    assert_eq!(cluster.get("server1", "/ops/raw?poll=1").lines().count(), posted);
    let account: serde_json::Value =
        serde_json::from_str(&cluster.get("server1", &format!("/v1/account?token={account_token}"))).unwrap();
    assert_eq!((&account["username"], &account["stats"]["messages_remaining"]), (&"ann".into(), &0.into()));
}

#[test]
fn every_rejection_is_counted_once_and_logged_without_tokens() {
    let (cluster, token) = server_with_tokens();
    let request = |head: &str| cluster.http_request("server1", &format!("{head}\r\n"));
    let read_only = cluster.syncnet(&["token", "new", "--scope", "read", "reader"], "").code(0).stdout;
    let mut expected = Vec::new();
    for (reason, head) in [
        (
            "no_token",
            "POST /hooks/github/ops HTTP/1.1\r\nHost: x\r\nX-Real-IP: 192.0.2.7\r\nX-Hub-Signature-256: 0".into(),
        ),
        ("body_too_long", "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 999999999".to_string()),
        ("unknown_name", "GET /metrics HTTP/1.1\r\nHost: sn1.example.org".to_string()),
        ("bad_hook", "POST /hooks/slack/ops HTTP/1.0".to_string()),
        ("bad_host", "GET /livez HTTP/1.1".to_string()),
        ("not_http", "\u{1b}[2J".to_string()),
        ("bad_since", format!("GET /ops/json?since=%0A%1B{token}+{CLUSTER_TOKEN} HTTP/1.0")),
        ("login_needed", format!("GET /ops/json?token={} HTTP/1.0", KeySecret([9; 32]).token())),
        ("not_permitted", format!("POST /lobby?token={} HTTP/1.0", read_only.trim())),
    ] {
        for _ in 0..3 {
            let response = request(&head);
            assert!(
                response.contains(&format!(r#""code":"{reason}""#)) && response.contains("\r\nDate: "),
                "{response}"
            );
            assert!(reason != "no_token" || response.contains("?token="), "{response}");
        }
        expected.push((reason, 3));
    }
    let address = cluster.http("server1");
    let connect =
        |path| tungstenite::client(format!("ws://{address}{path}"), TcpStream::connect(&address).unwrap()).unwrap().0;
    let mut chat = connect("/api/v1/chat");
    chat.send(Message::text(r#"{"type":"hunter2"}"#)).unwrap();
    chat.send(Message::binary(&b"{}"[..])).unwrap();
    let mut subscriber = connect("/ops/ws");
    subscriber.get_mut().write_all(&[0x81, 0x81, 0, 0, 0, 0, 0xff]).unwrap();
    for (mut socket, status) in [(chat, 1003), (subscriber, 1007)] {
        let close = std::iter::repeat_with(|| read_message(&mut socket).unwrap()).find(Message::is_close);
        assert!(matches!(&close, Some(Message::Close(Some(close))) if u16::from(close.code) == status), "{close:?}");
    }
    expected.extend([("malformed", 1), ("bad_frame", 2)]);

    let metrics = cluster.get("server1", "/metrics");
    wait_until("the last rejection is logged", || cluster.log("server1").contains("reason=bad_frame"));
    let log = cluster.log("server1");
    for (reason, count) in expected {
        assert!(
            metrics.contains(&format!("syncnet_refusals_total{{reason=\"{reason}\"}} {count}\n")),
            "{reason}: {metrics}"
        );
        assert_eq!(log.matches(&format!("request rejected: reason={reason} ")).count(), 1, "{reason}: {log}");
    }
    assert!(log.contains("reason=no_token source=192.0.2.7 suppressed=0 endpoint=github status=401 "), "{log}");
    assert!([&token, read_only.trim(), CLUSTER_TOKEN, "hunter2", "\u{1b}"].iter().all(|it| !log.contains(it)), "{log}");
}

#[test]
fn a_denied_change_of_a_room_names_its_owner() {
    use super::threads::{log_in, single_server};
    use serde_json::json;
    let cluster = single_server();
    let [_, mut ann, mut bob] = [("root", "1"), ("ann", "2"), ("bob", "3")].map(|it| log_in(&cluster, it.0, it.1));
    let ops = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    let plans = ann.submit(&json!({"gather": {"name": "plans", "people": []}}))["room"].clone();
    for (operation, text) in [
        (json!({"archive": {"room": ops, "on": true}}), "only the room's owner can archive it; ask ann"),
        (json!({"title": {"room": ops, "name": "dev"}}), "only the room's owner can rename it; ask ann"),
        (json!({"remove": {"room": ops}}), "only the room's owner can delete it; ask ann"),
        (json!({"remove": {"room": 1}}), "no one can delete the lobby"),
    ] {
        let ack = bob.submit(&operation);
        assert_eq!([&ack["code"], &ack["text"]], ["not_permitted", text]);
    }
    let [hidden, missing] = [plans, json!(999)].map(|room| bob.submit(&json!({"remove": {"room": room}})));
    assert_eq!([&hidden["code"], &hidden["text"]], [&json!("no_such_room"), &missing["text"]]);
}
