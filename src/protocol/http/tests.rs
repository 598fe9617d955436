//! Request and response tests for a single HTTP connection.

use core::net::Ipv4Addr;

use super::routes::{HOME, OPENAPI, route};
use super::*;
use super::{HttpRequest, Route};
use crate::config::Secret;
use crate::model::{Ack, ErrorCode, Notice, Outcome, Request, Response, Role, RoomInfo, StatusRow};
use crate::protocol::{Codec, DecodeResult};
use crate::types::{ClientSeq, FeatureLevel, Lamport, Position, Seq, SessionId};

/// A connection and its output.
struct TestConnection {
    conversation: HttpProtocol,
    out: Vec<u8>,
}

impl TestConnection {
    fn new() -> TestConnection {
        TestConnection {
            conversation: HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Open),
            out: Vec::new(),
        }
    }

    /// Feeds in `text`. Returns the decoded messages and the number of unconsumed bytes.
    fn send(&mut self, text: &str) -> (Vec<ClientMessage<'static>>, usize) {
        let (mut rest, mut messages) = (text.as_bytes(), Vec::new());
        while !rest.is_empty() || self.conversation.has_pending() {
            match self.conversation.next(rest, 1_795_179_600_000, &mut self.out) {
                DecodeResult::Complete(next, used) => {
                    rest = &rest[used..];
                    messages.extend(next.map(|next| match next {
                        ClientMessage::Ask(fetch) => ClientMessage::Ask(fetch),
                        ClientMessage::Post(posting) => ClientMessage::Post(posting),
                        ClientMessage::Submit(posting) => ClientMessage::Submit(posting),
                        ClientMessage::Metrics => ClientMessage::Metrics,
                        ClientMessage::Hello(codec) => ClientMessage::Hello(codec),
                        ClientMessage::Act(..) => panic!("unexpected operation over HTTP"),
                    }));
                }
                _ => break,
            }
        }
        (messages, rest.len())
    }

    fn respond(&mut self, response: &Response) {
        self.conversation.write_response(response, &mut self.out);
    }

    fn take_output(&mut self) -> String {
        String::from_utf8(std::mem::take(&mut self.out)).unwrap()
    }
}

fn get(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: x\r\n\r\n")
}

fn post(path: &str, headers: &str, body: &str) -> String {
    format!("POST {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n{headers}\r\n{body}", body.len())
}

fn posted_ack() -> Response {
    let (room, seq, position, lamport) = (RoomId(1), Seq(2), Position(3), Lamport(70_000));
    let outcome = Outcome::Posted { room, seq, position, lamport, time_ms: 1_795_179_600_123 };
    Response::Acks(vec![Ack { seq: ClientSeq(1), outcome }])
}

fn status(serves: bool) -> Response {
    let row = StatusRow {
        id: crate::types::ServerId::new("s1").unwrap(),
        role: Role::Follower,
        leader: None,
        term: 3,
        ring_position: 0,
        uptime_ms: 4,
        clients: 5,
        messages: 6,
        commit: 7,
        applied: 8,
        last_log: 9,
        repairing: false,
        address: "a:1".to_string(),
        level: FeatureLevel(4),
        supports: FeatureLevel(4),
        serves,
        configured_auth: None,
        has_untracked_alerts: false,
        health: Box::default(),
        web_url: Box::default(),
    };
    Response::Status { id: 0, row, servers: Vec::new(), cluster: "x".to_string() }
}

use crate::types::RoomId;

#[test]
fn success_is_reported_only_after_the_commit() {
    let mut connection = TestConnection::new();
    let (messages, _) = connection.send(&post("/ops", "Title: disk\r\n", "full"));
    let [ClientMessage::Post(posting)] = &messages[..] else { panic!("{messages:?}") };
    assert_eq!((posting.author, &*posting.room, &*posting.notice.title), ("web", "ops", "disk"));
    assert_eq!(connection.take_output(), "", "not committed yet");
    connection.respond(&posted_ack());
    let output = connection.take_output();
    assert!(output.starts_with("HTTP/1.1 200 OK\r\n"), "{output}");
    let json = r#"{"id":"000000070000","time":1795179600,"event":"message","topic":"ops","title":"disk","message":"full","user":"web","seq":2}"#;
    assert!(output.ends_with(&format!("\r\n\r\n{json}\n")), "{output}");
    assert!(connection.conversation.is_idle(), "the connection is kept alive");
}

#[test]
fn a_long_message_is_truncated_in_the_response() {
    let mut connection = TestConnection::new();
    connection.send(&post("/ops", "", &"\"".repeat(40_000)));
    connection.respond(&posted_ack());
    let output = connection.take_output();
    let (_, json) = output.split_once("\r\n\r\n").unwrap();
    let json: serde_json::Value = serde_json::from_str(json).unwrap();
    assert!(output.len() < 4096 && json["message"].as_str().unwrap().ends_with("\"…"), "{output}");
}

#[test]
fn transient_errors_map_to_503() {
    for (code, status) in
        [(ErrorCode::Busy, 503), (ErrorCode::KeysFull, 503), (ErrorCode::TextTooLong, 413), (ErrorCode::BadText, 400)]
    {
        let mut connection = TestConnection::new();
        connection.send(&post("/ops", "", "x"));
        connection.respond(&Response::Refused { id: 0, code, text: "why".to_string() });
        let output = connection.take_output();
        assert!(output.starts_with(&format!("HTTP/1.1 {status} ")), "{output}");
        assert_eq!(output.contains("Retry-After: 1\r\n"), status == 503);
        assert!(output.contains(&format!(r#"{{"code":"{}","http":{status},"error":"why"}}"#, code.name())), "{output}");
    }
}

#[test]
fn pipelined_requests_are_answered_in_order() {
    let mut connection = TestConnection::new();
    let all = format!("{}{}{}", get("/livez"), post("/ops", "", "one"), get("/livez"));
    let (messages, left) = connection.send(&all);
    assert!(matches!(&messages[..], [ClientMessage::Post(_)]));
    assert_eq!(left, get("/livez").len(), "the last request waits for the previous response");
    assert!(connection.take_output().ends_with("\r\n\r\nok\n"));
    connection.respond(&posted_ack());
    connection.send(&get("/livez"));
    let output = connection.take_output();
    assert!(output.find("\"id\"") < output.find("ok\n"), "{output}");
}

#[test]
fn a_webhook_is_answered_with_ok() {
    let mut connection = TestConnection::new();
    let (messages, _) = connection.send(&post("/hooks/slack/ops", "", r#"{"text":"hi"}"#));
    let [ClientMessage::Post(posting)] = &messages[..] else { panic!("{messages:?}") };
    assert_eq!((posting.author, &*posting.room), ("slack", "ops"));
    connection.respond(&posted_ack());
    assert!(connection.take_output().ends_with("\r\n\r\nok"));
    connection.send(&post("/hooks/nagios/ops", "", "{}"));
    assert!(connection.take_output().contains("supported: alertmanager, grafana"));
}

#[test]
fn a_subscription_streams_with_keepalives() {
    let mut connection = TestConnection::new();
    let (messages, _) = connection.send(&get("/ops/json?since=all"));
    assert!(
        matches!(
            &messages[..],
            [ClientMessage::Hello(Codec::Web(StreamFormat::Json)), ClientMessage::Ask(Request::Lookup { .. })]
        ),
        "{messages:?}"
    );
    assert_eq!(connection.take_output(), "", "the read is not authorized yet");
    let (name, topic) = ("ops".to_string(), String::new());
    let room = RoomInfo {
        room: RoomId(7),
        name,
        topic,
        members: 0,
        position: Position(9),
        seq: Seq(9),
        ..RoomInfo::default()
    };
    connection.respond(&Response::Room { id: 0, room: Some(room), fresh: true });
    let output = connection.take_output();
    assert!(
        output.contains("Transfer-Encoding: chunked\r\n") && output.contains(r#""event":"open","topic":"ops""#),
        "{output}"
    );
    let (messages, _) = connection.send("");
    assert!(matches!(&messages[..], [ClientMessage::Ask(Request::Subscribe { room: RoomId(7), .. })]), "{messages:?}");
    for _ in 0..9 {
        connection.conversation.keepalive_tick(1_795_179_600_000, &mut connection.out);
    }
    assert!(connection.take_output().contains("keepalive"));
    // Further input is ignored.
    assert_eq!(connection.send(&get("/livez")).1, 0);
    assert_eq!(connection.take_output(), "");
}

#[test]
fn a_poll_ends_its_body_and_its_connection() {
    let mut connection = TestConnection::new();
    connection.send(&get("/ops/raw?poll=1"));
    connection.respond(&Response::Room { id: 0, room: None, fresh: true });
    assert!(
        connection
            .take_output()
            .ends_with(subscribe::END.escape_ascii().to_string().replace("\\r\\n", "\r\n").as_str())
    );
    assert!(connection.conversation.is_finished());
}

#[test]
fn health_checks_report_readiness() {
    let fetch = |path: &str, serves| {
        let mut connection = TestConnection::new();
        assert!(matches!(&connection.send(&get(path)).0[..], [ClientMessage::Ask(Request::Status { .. })]));
        connection.respond(&status(serves));
        connection.take_output()
    };
    assert!(
        fetch("/readyz", true).starts_with("HTTP/1.1 200 ") && fetch("/healthz", true).contains(r#""role":"follower""#)
    );
    assert!(fetch("/readyz", false).ends_with("not ready: no leader is known, so there may be no quorum\n"));
    assert!(fetch("/healthz", false).starts_with("HTTP/1.1 503 "));
    let mut connection = TestConnection::new();
    assert_eq!(connection.send(&get("/metrics")).0, [ClientMessage::Metrics]);
    connection.conversation.write_metrics("a 1\n", &mut connection.out);
    assert!(connection.take_output().ends_with("\r\n\r\na 1\n"));
}

#[test]
fn head_responses_have_no_body() {
    let mut connection = TestConnection::new();
    connection.send("HEAD /livez HTTP/1.1\r\n\r\n");
    let output = connection.take_output();
    assert!(output.contains("Content-Length: 3\r\n") && output.ends_with("\r\n\r\n"), "{output}");
}

#[test]
fn slow_requests_get_more_time_once() {
    let mut connection = TestConnection::new();
    assert_eq!(connection.conversation.on_timeout(), TimeoutAction::End(None), "the connection was only idle");
    connection.send("POST /ops HTTP/1.1\r\n");
    assert_eq!(connection.conversation.on_timeout(), TimeoutAction::Wait);
    assert!(matches!(connection.conversation.on_timeout(), TimeoutAction::End(Some(_))));
    connection.respond(&Response::Fatal { text: "timed out waiting for a complete request".to_string() });
    assert!(connection.take_output().starts_with("HTTP/1.1 408 "));
}

/// Every documented path has a route, and every route is documented.
#[test]
fn the_openapi_document_matches_the_routes() {
    let description: serde_json::Value = serde_json::from_str(OPENAPI).unwrap();
    let mut found = std::collections::BTreeSet::new();
    for (path, operations) in description["paths"].as_object().unwrap() {
        for method in operations.as_object().unwrap().keys() {
            let path = path
                .replace("{sender}", "github")
                .replace("{room}", "ops")
                .replace("{rooms}", "ops")
                .replace("{id}", "7")
                .replace("{key}", "k");
            let path = path.split('/').filter(|part| !part.is_empty()).map(str::to_string).collect();
            let request = HttpRequest { method: method.to_uppercase(), path, ..HttpRequest::default() };
            let route =
                route(&request).unwrap_or_else(|rejection| panic!("{method} {:?}: {rejection:?}", request.path));
            let responses = &operations[method]["responses"];
            assert!(responses["403"].is_object(), "{method} {:?} lacks 403", request.path);
            let needs_token = !route.is_public(false, AuthMode::Closed);
            assert_eq!(responses["401"].is_object(), needs_token, "401 of {method} {:?}", request.path);
            found.insert(match route {
                Route::Text(HOME) => "home".to_string(),
                Route::Publish(_, key) => format!("publish {}", key.is_some()),
                Route::Subscribe(form, _) => format!("{form:?}"),
                Route::Ping(_, _, signal) => format!("ping {}", signal.is_some()),
                Route::ChangeMonitor(_, _, change) => format!("{change:?}"),
                Route::OnCall(_, is_change) => format!("on call {is_change}"),
                Route::HandleAlert(_, _, amendment) => format!("{amendment:?}"),
                Route::Override(_, number) => format!("override {number:?}"),
                other => format!("{other:?}").chars().take(14).collect(),
            });
        }
    }
    // Expect one entry for each non-error match arm in `route`.
    assert_eq!(found.len(), 39, "{found:?}");
}

/// Returns each documented path with its operations.
fn documented_paths() -> serde_json::Map<String, serde_json::Value> {
    serde_json::from_str::<serde_json::Value>(OPENAPI).unwrap()["paths"].as_object().unwrap().clone()
}

/// Fills in the parameters of a documented path: `value` for the one called `name`, and valid values for the others.
fn example_path(path: &str, (name, value): (&str, &str)) -> String {
    let segment = |part: &str| match part.strip_circumfix('{', '}') {
        Some(parameter) if parameter == name => value.to_string(),
        Some("sender") => "slack".to_string(),
        Some(_) => "7".to_string(),
        None => part.to_string(),
    };
    Vec::from_iter(path.split('/').map(segment)).join("/")
}

#[test]
fn the_openapi_document_lists_the_statuses_of_invalid_parameters() {
    let many_rooms = String::from_iter((0..=crate::limits::HTTP_ROOMS_MAX).map(|n| format!("r{n},"))) + "r";
    let mut rejections = 0;
    for (path, operations) in documented_paths() {
        for (method, operation) in operations.as_object().unwrap() {
            let is_documented = |status: &str| operation["responses"][status].is_object();
            // Only the node rejects an invalid name.
            assert!(!path.contains("{monitor}") || is_documented("400"), "{method} {path} lacks 400");
            for parameter in operation["parameters"].as_array().into_iter().flatten() {
                let (name, place) = (parameter["name"].as_str().unwrap_or_default(), parameter["in"].as_str());
                for value in ["%3F", "v1", "metrics", &many_rooms] {
                    let query = if place == Some("query") { format!("?{name}={value}") } else { String::new() };
                    let line = format!("{} {}{query}", method.to_uppercase(), example_path(&path, (name, value)));
                    let mut connection = TestConnection::new();
                    connection.send(&format!("{line} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
                    if let Some(status) = connection.take_output().split(' ').nth(1).filter(|it| it.starts_with('4')) {
                        assert!(is_documented(status), "{line} gets {status}, which {method} {path} lacks");
                        rejections += 1;
                    }
                }
            }
        }
    }
    assert!(rejections > 100, "{rejections}");
}

#[test]
fn the_allow_header_lists_the_methods_of_the_path() {
    let allow = |method: &str, path: &str| {
        let mut connection = TestConnection::new();
        connection.send(&format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        connection.respond(&status(true));
        let output = connection.take_output();
        output.lines().find_map(|line| line.strip_prefix("Allow: ")).unwrap_or_else(|| panic!("{output}")).to_string()
    };
    for (path, operations) in documented_paths() {
        let allowed = allow("OPTIONS", &example_path(&path, ("", "")));
        for method in operations.as_object().unwrap().keys() {
            assert!(allowed.contains(&method.to_uppercase()), "{path} allows {allowed}");
        }
    }
    for (path, expected) in [
        ("/ops", "GET, HEAD, POST, PUT, OPTIONS"),
        ("/metrics", "GET, HEAD, OPTIONS"),
        ("/api/v1/alerts", "GET, HEAD, OPTIONS"),
        ("/hooks/slack/ops", "POST, PUT, OPTIONS"),
        ("/api/v1/monitors/ops/backup", "DELETE, OPTIONS"),
    ] {
        assert_eq!([allow("OPTIONS", path), allow("PATCH", path)], [expected; 2], "{path}");
    }
    assert_eq!(allow("OPTIONS", "/api/v1/oncall/ops"), "GET, HEAD, POST, PUT, DELETE, OPTIONS");
    assert_eq!(allow("OPTIONS", "/api/v1/destinations/7"), "DELETE, OPTIONS");
}

#[test]
fn remote_clients_need_a_token_except_for_monitoring() {
    let status = |from: [u8; 4], request: String| {
        let access = HttpAccess { tokens: Tokens(vec![Secret(b"0123456789abcdef".to_vec())]), ..HttpAccess::default() };
        let conversation = HttpProtocol::new(access.into(), (from.into(), Origin(0)), AuthMode::Open);
        let mut connection = TestConnection { conversation, out: Vec::new() };
        let messages = connection.send(&request).0.len();
        let output = connection.take_output();
        output.split(' ').nth(1).map_or(messages.to_string(), str::to_string)
    };
    let (local, remote) = ([127, 0, 0, 1], [10, 0, 0, 7]);
    assert_eq!(status(local, post("/ops", "", "x")), "1", "the post is forwarded");
    assert_eq!(
        status(local, post("/ops", "X-Forwarded-For: 10.0.0.7\r\n", "x")),
        "401",
        "proxied clients are not local"
    );
    assert_eq!(status(remote, post("/ops", "Authorization: Bearer 0123456789abcdef\r\n", "x")), "1");
    for path in ["/ops/json", "/ops/ws", "/ops/auth", "/ops/publish?message=x", "/api/v1/files/7"] {
        assert_eq!(status(remote, get(path)), "401", "{path}");
    }
    for path in ["/hooks/slack/ops", "/ops", "/ops/key", "/"] {
        assert_eq!(status(remote, post(path, "", "{}")), "401", "{path}");
    }
    assert_eq!((status(remote, get("/livez")), status(remote, get("/metrics"))), ("200".to_string(), "1".to_string()));
}

#[test]
fn local_clients_have_guest_permissions() {
    let status = |auth, request: String| {
        let conversation = HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), auth);
        let mut connection = TestConnection { conversation, out: Vec::new() };
        connection.send(&request);
        connection.respond(&Response::Room { id: 0, room: None, fresh: true });
        connection.take_output().split(' ').nth(1).unwrap_or_default().to_string()
    };
    let (read, write) = (get("/ops/json"), post("/ops", "", "x"));
    for (auth, reads, writes) in
        [(AuthMode::Open, "200", ""), (AuthMode::Accounts, "200", "401"), (AuthMode::Closed, "401", "401")]
    {
        assert_eq!((&*status(auth, read.clone()), &*status(auth, write.clone())), (reads, writes), "{auth:?}");
    }
}

/// Returns the response of a closed cluster without cluster tokens.
fn closed_response(path: &str, headers: &str) -> String {
    let conversation = HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Closed);
    let mut connection = TestConnection { conversation, out: Vec::new() };
    connection.send(&format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n"));
    connection.take_output()
}

#[test]
fn only_the_requests_of_a_page_get_no_basic_challenge() {
    let browser = "User-Agent: Mozilla/5.0\r\n";
    for (headers, scheme) in [
        (String::new(), "Basic"),
        ("Authorization: Bearer wrong\r\n".to_string(), "Basic"),
        // PowerShell
        (browser.to_string(), "Basic"),
        (format!("{browser}Sec-Fetch-Dest: document\r\nSec-Fetch-Site: same-origin\r\n"), "Basic"),
        (format!("{browser}Referer: http://localhost/\r\nAccept: text/html\r\n"), "Basic"),
        (format!("{browser}Sec-Fetch-Dest: image\r\nSec-Fetch-Site: same-origin\r\n"), "Bearer"),
        (format!("{browser}Sec-Fetch-Dest: empty\r\nSec-Fetch-Site: same-origin\r\n"), "Bearer"),
        (format!("{browser}Referer: http://localhost/\r\nAccept: */*\r\n"), "Bearer"),
        (format!("{browser}Origin: http://localhost\r\n"), "Bearer"),
    ] {
        let response = closed_response("/api/v1/files", &headers);
        let challenges = Vec::from_iter(response.lines().filter_map(|line| line.strip_prefix("WWW-Authenticate: ")));
        assert!(response.starts_with("HTTP/1.1 401 "), "{headers}{response}");
        assert_eq!(challenges, [format!("{scheme} realm=\"SyncNet\"")], "{headers}");
    }
}

#[test]
fn a_browser_without_a_credential_opens_a_file_in_the_web_ui() {
    let browser = "Accept: text/html\r\n";
    for (path, up) in [("/api/v1/files/7", "../../../"), ("/api/v1/files/7/a.png", "../../../../")] {
        let response = closed_response(path, browser);
        assert!(
            response.starts_with("HTTP/1.1 303 ") && response.contains(&format!("Location: {up}?file=7\r\n")),
            "{response}"
        );
        let remote = format!("{browser}X-Forwarded-For: 192.0.2.1\r\n");
        for headers in [String::new(), format!("{browser}Authorization: Bearer wrong\r\n"), remote] {
            assert!(closed_response(path, &headers).starts_with("HTTP/1.1 401 "), "{headers}");
        }
    }
}

#[test]
fn a_refused_password_says_to_use_a_token() {
    for path in ["/ops/json", "/-inbox-0123/json"] {
        let says_so = |headers| closed_response(path, headers).contains("accepts no account passwords: create a token");
        assert!(says_so("Authorization: Basic YW5uOmNvcnJlY3QgaG9yc2U=\r\n") && !says_so(""), "{path}");
    }
}

#[test]
fn omitted_notice_fields_have_defaults() {
    let mut connection = TestConnection::new();
    let (messages, _) = connection.send(&post("/ops", "", "x"));
    let [ClientMessage::Post(posting)] = &messages[..] else { panic!("{messages:?}") };
    assert_eq!(posting.notice, Notice { text: "x".into(), ..Notice::default() });
}

/// Builds a masked client frame.
fn masked(text: &str) -> Vec<u8> {
    let mut frame = vec![0x81, 0x80 | u8::try_from(text.len()).unwrap(), 1, 2, 3, 4];
    frame.extend(text.bytes().enumerate().map(|(n, byte)| byte ^ (n % 4 + 1) as u8));
    frame
}

#[test]
fn the_chat_protocol_runs_over_one_websocket() {
    let servers = vec![(ServerId::new("server1").unwrap(), "a:8010".into())];
    let access = HttpAccess { servers, has_remote_page: true, ..HttpAccess::default() };
    let remote = ("10.0.0.9".parse().unwrap(), Origin(7));
    let mut page = HttpProtocol::new(Arc::new(access), remote, AuthMode::Open);
    let mut out = Vec::new();
    let handshake = "GET /api/v1/chat HTTP/1.1\r\nHost: 10.0.0.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                 Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    assert_eq!(page.next(handshake.as_bytes(), 0, &mut out), DecodeResult::Complete(None, handshake.len()));
    assert!(out.starts_with(b"HTTP/1.1 101 "));
    assert_eq!(page.next(b"", 0, &mut out), DecodeResult::Complete(Some(ClientMessage::Hello(Codec::WebUi)), 0));
    let answered = |page: &mut HttpProtocol, response: &Response| {
        let mut out = Vec::new();
        page.write_response(response, &mut out);
        String::from_utf8_lossy_owned(out)
    };
    let opened = Response::Opened { session: SessionId(17), last: ClientSeq(0), name: "mara".into() };
    assert!(answered(&mut page, &opened).ends_with(r#"{"type":"opened","session":17,"last":0,"name":"mara"}"#));
    let operation = masked(r#"{"type":"act","n":1,"oldest":1,"act":{"post":{"room":1,"text":"hi"}}}"#);
    for end in [1, 7, operation.len() - 1] {
        assert_eq!(page.next(&operation[..end], 0, &mut out), DecodeResult::Incomplete);
    }
    for _ in 0..2 {
        // The server decodes the same bytes repeatedly until it has capacity for the operation.
        let DecodeResult::Complete(Some(ClientMessage::Act(operation, _)), _) = page.next(&operation, 0, &mut out)
        else {
            panic!("expected an operation")
        };
        assert_eq!((operation.head.session, &*operation.user), (SessionId(17), "mara"));
    }
    out.clear();
    let invalid = masked(r#"{"type":"dance"}"#);
    assert_eq!(page.next(&invalid, 0, &mut out), DecodeResult::Complete(None, invalid.len()));
    assert!(String::from_utf8_lossy(&out).contains(r#""code":"malformed""#));
    assert!(answered(&mut page, &Response::Fatal { text: "why".into() }).contains("why") && page.is_finished());
}

#[test]
fn browsers_get_the_web_ui_and_other_clients_the_endpoint_list() {
    let fetch_from = |from: &str, accept: &str, path: &str| {
        let mut page = HttpProtocol::new(Arc::default(), (from.parse().unwrap(), Origin(0)), AuthMode::Closed);
        let mut out = Vec::new();
        let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n\r\n");
        page.next(request.as_bytes(), 0, &mut out);
        String::from_utf8_lossy_owned(out)
    };
    let fetch = |accept: &str, path: &str| fetch_from("127.0.0.1", accept, path);
    for path in ["/", "/api/v1/chat"] {
        let rejected = fetch_from("10.0.0.9", "text/html", path);
        assert!(rejected.starts_with("HTTP/1.1 403") && rejected.contains("remote_page"), "{rejected}");
    }
    let page = fetch("text/html,*/*", "/");
    assert!(page.contains("<!doctype html>") && page.contains("connect-src 'self'") && page.contains("\"app/main."));
    assert!(fetch("*/*", "/").contains("/hooks/alertmanager/ROOM"));
    for file in page.split('"').filter(|part| part.starts_with("app/")) {
        assert!(fetch("*/*", &format!("/{file}")).starts_with("HTTP/1.1 200"), "{file}");
    }
    let script = page.split('"').find(|part| part.starts_with("app/main.")).unwrap();
    for (codings, is_compressed) in [("br, GZIP;q=0.5", true), ("gzip; q=0", false), ("deflate", false)] {
        let response = fetch(&format!("*/*\r\nAccept-Encoding: {codings}"), &format!("/{script}"));
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        assert_eq!((head.contains("Content-Encoding: gzip"), body.starts_with('\x1f')), (is_compressed, is_compressed));
        assert!(head.contains("immutable") && head.contains("Vary: Accept-Encoding"), "{head}");
    }
}

#[test]
fn responses_have_the_headers_that_the_rfcs_require() {
    let mut connection = TestConnection::new();
    connection.send(&get("/ops/ws"));
    let output = connection.take_output();
    assert!(output.starts_with("HTTP/1.1 426 Upgrade Required\r\nDate: Fri, 20 Nov 2026 13:00:00 GMT\r\n"), "{output}");
    for header in ["Upgrade: websocket", "Connection: Upgrade", "Sec-WebSocket-Version: 13"] {
        assert!(output.contains(&format!("\r\n{header}\r\n")), "{output}");
    }
    connection.send(&post("/ops", "", "x"));
    connection.respond(&Response::Refused { id: 0, code: ErrorCode::RoomMoved, text: String::new() });
    assert!(connection.take_output().starts_with("HTTP/1.1 409 Conflict\r\n"));
}

#[test]
fn a_reconnecting_event_source_is_told_to_retry_instead_of_getting_503() {
    for (headers, status) in [("Last-Event-ID: 000000000007\r\n", 200), ("", 503)] {
        let mut connection = TestConnection::new();
        connection.send(&format!("GET /ops/sse HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n{headers}\r\n"));
        connection.respond(&Response::Refused { id: 0, code: ErrorCode::Busy, text: "a\nb".to_string() });
        let output = connection.take_output();
        assert!(output.starts_with(&format!("HTTP/1.1 {status} ")) && connection.conversation.is_finished());
        assert_eq!(output.ends_with("\"a\\nb\"}\nretry: 1000\n\n"), status == 200, "{output}");
    }
}

#[test]
fn rooms_named_like_routes_work_unless_the_path_is_taken() {
    for (path, room) in [("/api", "api"), ("/api/key", "api"), ("/hooks", "hooks"), ("/v1", "v1")] {
        let (messages, _) = TestConnection::new().send(&post(path, "", "x"));
        assert!(matches!(&messages[..], [ClientMessage::Post(posting)] if posting.room == room), "{path}");
    }
    for (path, hint) in [("/hooks/ops", "Sequence-ID"), ("/api/v1", "send JSON"), ("/readyz", "send JSON")] {
        let mut connection = TestConnection::new();
        connection.send(&post(path, "", "x"));
        let output = connection.take_output();
        assert!(output.starts_with("HTTP/1.1 404 ") && output.contains(hint), "{output}");
    }
}

#[test]
fn the_web_ui_can_find_out_why_its_handshake_fails() {
    for (headers, expected) in [
        ("Origin: http://x\r\n", "HTTP/1.1 200 "),
        ("Origin: http://x:8444\r\n", "proxy_host"),
        ("Origin: http://x\r\nX-Forwarded-For: 192.0.2.7\r\n", "local_page"),
    ] {
        let mut connection = TestConnection::new();
        connection.send(&format!("OPTIONS /api/v1/chat HTTP/1.1\r\nHost: x\r\n{headers}\r\n"));
        let output = connection.take_output();
        assert!(output.contains(expected), "{output}");
    }
}

#[test]
fn an_unfinished_webhook_gets_408_only_after_a_timeout_whatever_the_reason_says() {
    let length = limits::HTTP_BODY_BYTES_MAX + 1;
    let head = format!("POST /hooks/alertmanager/ops HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n");
    for (times_out, text, status) in [(true, "reworded", "HTTP/1.1 408 "), (false, TIMED_OUT, "HTTP/1.1 503 ")] {
        let mut connection = TestConnection::new();
        connection.conversation.next(head.as_bytes(), 0, &mut connection.out);
        assert!(!times_out || matches!(connection.conversation.on_timeout(), TimeoutAction::End(Some(_))));
        connection.respond(&Response::Fatal { text: text.to_string() });
        let output = connection.take_output();
        assert!(output.starts_with(status), "{output}");
    }
}
