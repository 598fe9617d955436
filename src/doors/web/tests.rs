//! Request and response tests for a single HTTP connection.

use core::net::Ipv4Addr;

use super::routes::{DESCRIPTION, HOME};
use super::*;
use crate::config::Secret;
use crate::talk::{Ack, Code, Notice, Outcome, Role, RoomInfo, StatusRow};
use crate::types::{ClientSeq, FeatureLevel, Lamport, Position, Seq, SessionId};

/// A connection and its output.
struct Talk {
    conversation: Conversation,
    out: Vec<u8>,
}

impl Talk {
    fn new() -> Talk {
        Talk {
            conversation: Conversation::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), Auth::Open),
            out: Vec::new(),
        }
    }

    /// Feeds in `text`. Returns the decoded messages and the number of unconsumed bytes.
    fn say(&mut self, text: &str) -> (Vec<Said<'static>>, usize) {
        let (mut rest, mut said) = (text.as_bytes(), Vec::new());
        while !rest.is_empty() || self.conversation.has_wishes() {
            match self.conversation.next(rest, 1_795_179_600_000, &mut self.out) {
                Next::Complete(next, used) => {
                    rest = &rest[used..];
                    said.extend(next.map(|next| match next {
                        Said::Ask(ask) => Said::Ask(ask),
                        Said::Post(posting) => Said::Post(posting),
                        Said::Figures => Said::Figures,
                        Said::Hello(codec) => Said::Hello(codec),
                        Said::Act(..) => panic!("unexpected operation over HTTP"),
                    }));
                }
                _ => break,
            }
        }
        (said, rest.len())
    }

    fn hear(&mut self, answer: &Answer) {
        self.conversation.answer(answer, &mut self.out);
    }

    fn told(&mut self) -> String {
        String::from_utf8(std::mem::take(&mut self.out)).unwrap()
    }
}

fn get(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: x\r\n\r\n")
}

fn post(path: &str, headers: &str, body: &str) -> String {
    format!("POST {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n{headers}\r\n{body}", body.len())
}

fn stored() -> Answer {
    let (room, seq, position, lamport) = (RoomId(1), Seq(2), Position(3), Lamport(70_000));
    let outcome = Outcome::Posted { room, seq, position, lamport, time_ms: 1_795_179_600_123 };
    Answer::Acks(vec![Ack { seq: ClientSeq(1), outcome }])
}

fn status(serves: bool) -> Answer {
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
    };
    Answer::Status { id: 0, row, servers: Vec::new(), cluster: "x".to_string() }
}

use crate::types::RoomId;

#[test]
fn success_is_reported_only_after_the_commit() {
    let mut talk = Talk::new();
    let (said, _) = talk.say(&post("/ops", "Title: disk\r\n", "full"));
    let [Said::Post(posting)] = &said[..] else { panic!("{said:?}") };
    assert_eq!((posting.author, &*posting.room, &*posting.notice.title), ("web", "ops", "disk"));
    assert_eq!(talk.told(), "", "not committed yet");
    talk.hear(&stored());
    let told = talk.told();
    assert!(told.starts_with("HTTP/1.1 200 OK\r\n"), "{told}");
    let json = r#"{"id":"000000070000","time":1795179600,"event":"message","topic":"ops","title":"disk","message":"full","user":"web"}"#;
    assert!(told.ends_with(&format!("\r\n\r\n{json}\n")), "{told}");
    assert!(talk.conversation.is_idle(), "the connection is kept alive");
}

#[test]
fn a_long_message_is_truncated_in_the_response() {
    let mut talk = Talk::new();
    talk.say(&post("/ops", "", &"\"".repeat(40_000)));
    talk.hear(&stored());
    let told = talk.told();
    let (_, json) = told.split_once("\r\n\r\n").unwrap();
    let json: serde_json::Value = serde_json::from_str(json).unwrap();
    assert!(told.len() < 4096 && json["message"].as_str().unwrap().ends_with("\"…"), "{told}");
}

#[test]
fn transient_errors_map_to_503() {
    for (code, status) in [(Code::Busy, 503), (Code::KeysFull, 503), (Code::TextTooLong, 413), (Code::BadText, 400)] {
        let mut talk = Talk::new();
        talk.say(&post("/ops", "", "x"));
        talk.hear(&Answer::Refused { id: 0, code, text: "why".to_string() });
        let told = talk.told();
        assert!(told.starts_with(&format!("HTTP/1.1 {status} ")), "{told}");
        assert_eq!(told.contains("Retry-After: 1\r\n"), status == 503);
        assert!(told.contains(&format!(r#"{{"code":"{}","http":{status},"error":"why"}}"#, code.name())), "{told}");
    }
}

#[test]
fn pipelined_requests_are_answered_in_order() {
    let mut talk = Talk::new();
    let all = format!("{}{}{}", get("/livez"), post("/ops", "", "one"), get("/livez"));
    let (said, left) = talk.say(&all);
    assert!(matches!(&said[..], [Said::Post(_)]));
    assert_eq!(left, get("/livez").len(), "the last request waits for the previous response");
    assert!(talk.told().ends_with("\r\n\r\nok\n"));
    talk.hear(&stored());
    talk.say(&get("/livez"));
    let told = talk.told();
    assert!(told.find("\"id\"") < told.find("ok\n"), "{told}");
}

#[test]
fn a_webhook_is_answered_with_ok() {
    let mut talk = Talk::new();
    let (said, _) = talk.say(&post("/hooks/slack/ops", "", r#"{"text":"hi"}"#));
    let [Said::Post(posting)] = &said[..] else { panic!("{said:?}") };
    assert_eq!((posting.author, &*posting.room), ("slack", "ops"));
    talk.hear(&stored());
    assert!(talk.told().ends_with("\r\n\r\nok"));
    talk.say(&post("/hooks/nagios/ops", "", "{}"));
    assert!(talk.told().contains("supported: alertmanager, grafana"));
}

#[test]
fn a_subscription_streams_with_keepalives() {
    let mut talk = Talk::new();
    let (said, _) = talk.say(&get("/ops/json?since=all"));
    assert!(matches!(&said[..], [Said::Hello(Codec::Web(Form::Json)), Said::Ask(Ask::Lookup { .. })]), "{said:?}");
    assert_eq!(talk.told(), "", "the read is not authorized yet");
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
    talk.hear(&Answer::Room { id: 0, room: Some(room), fresh: true });
    let told = talk.told();
    assert!(
        told.contains("Transfer-Encoding: chunked\r\n") && told.contains(r#""event":"open","topic":"ops""#),
        "{told}"
    );
    let (said, _) = talk.say("");
    assert!(matches!(&said[..], [Said::Ask(Ask::Subscribe { room: RoomId(7), .. })]), "{said:?}");
    for _ in 0..9 {
        talk.conversation.pulse(1_795_179_600_000, &mut talk.out);
    }
    assert!(talk.told().contains("keepalive"));
    // Further input is ignored.
    assert_eq!(talk.say(&get("/livez")).1, 0);
    assert_eq!(talk.told(), "");
}

#[test]
fn a_poll_ends_its_body_and_its_connection() {
    let mut talk = Talk::new();
    talk.say(&get("/ops/raw?poll=1"));
    talk.hear(&Answer::Room { id: 0, room: None, fresh: true });
    assert!(talk.told().ends_with(stream::END.escape_ascii().to_string().replace("\\r\\n", "\r\n").as_str()));
    assert!(talk.conversation.is_over());
}

#[test]
fn health_checks_report_readiness() {
    let ask = |path: &str, serves| {
        let mut talk = Talk::new();
        assert!(matches!(&talk.say(&get(path)).0[..], [Said::Ask(Ask::Status { .. })]));
        talk.hear(&status(serves));
        talk.told()
    };
    assert!(
        ask("/readyz", true).starts_with("HTTP/1.1 200 ") && ask("/healthz", true).contains(r#""role":"follower""#)
    );
    assert!(ask("/readyz", false).ends_with("not ready: no leader is known, so there may be no quorum\n"));
    assert!(ask("/healthz", false).starts_with("HTTP/1.1 503 "));
    let mut talk = Talk::new();
    assert_eq!(talk.say(&get("/metrics")).0, [Said::Figures]);
    talk.conversation.show("a 1\n", &mut talk.out);
    assert!(talk.told().ends_with("\r\n\r\na 1\n"));
}

#[test]
fn head_responses_have_no_body() {
    let mut talk = Talk::new();
    talk.say("HEAD /livez HTTP/1.1\r\n\r\n");
    let told = talk.told();
    assert!(told.contains("Content-Length: 3\r\n") && told.ends_with("\r\n\r\n"), "{told}");
}

#[test]
fn slow_requests_get_more_time_once() {
    let mut talk = Talk::new();
    assert_eq!(talk.conversation.late(), Late::End(None), "the connection was only idle");
    talk.say("POST /ops HTTP/1.1\r\n");
    assert_eq!(talk.conversation.late(), Late::Wait);
    assert!(matches!(talk.conversation.late(), Late::End(Some(_))));
    talk.hear(&Answer::Fatal { text: "timed out waiting for a complete request".to_string() });
    assert!(talk.told().starts_with("HTTP/1.1 408 "));
}

/// Every documented path has a route, and every route is documented.
#[test]
fn the_openapi_document_matches_the_routes() {
    let description: serde_json::Value = serde_json::from_str(DESCRIPTION).unwrap();
    let mut found = std::collections::BTreeSet::new();
    for (path, operations) in description["paths"].as_object().unwrap() {
        for method in operations.as_object().unwrap().keys() {
            let path = path
                .replace("{sender}", "github")
                .replace("{room}", "ops")
                .replace("{rooms}", "ops")
                .replace("{key}", "k");
            let path = path.split('/').filter(|part| !part.is_empty()).map(str::to_string).collect();
            let request = Request { method: method.to_uppercase(), path, ..Request::default() };
            let route = route(&request).unwrap_or_else(|refusal| panic!("{method} {:?}: {refusal:?}", request.path));
            found.insert(match route {
                Route::Text(HOME) => "home".to_string(),
                Route::Publish(_, key) => format!("publish {}", key.is_some()),
                Route::Follow(form, _) => format!("{form:?}"),
                Route::Json(json) => json.chars().take(12).collect(),
                other => format!("{other:?}").chars().take(14).collect(),
            });
        }
    }
    // One for each arm of `route` that is not an error.
    assert_eq!(found.len(), 17, "{found:?}");
}

#[test]
fn remote_clients_need_a_token_except_for_monitoring() {
    let status = |from: [u8; 4], request: String| {
        let access = Access { tokens: Tokens(vec![Secret(b"0123456789abcdef".to_vec())]), ..Access::default() };
        let conversation = Conversation::new(access.into(), (from.into(), Origin(0)), Auth::Open);
        let mut talk = Talk { conversation, out: Vec::new() };
        let said = talk.say(&request).0.len();
        let told = talk.told();
        told.split(' ').nth(1).map_or(said.to_string(), str::to_string)
    };
    let (near, far) = ([127, 0, 0, 1], [10, 0, 0, 7]);
    assert_eq!(status(near, post("/ops", "", "x")), "1", "the post is forwarded");
    assert_eq!(
        status(near, post("/ops", "X-Forwarded-For: 10.0.0.7\r\n", "x")),
        "401",
        "proxied clients are not local"
    );
    assert_eq!(status(far, post("/ops", "Authorization: Bearer 0123456789abcdef\r\n", "x")), "1");
    for path in ["/ops/json", "/ops/ws", "/ops/auth", "/ops/publish?message=x"] {
        assert_eq!(status(far, get(path)), "401", "{path}");
    }
    for path in ["/hooks/slack/ops", "/ops", "/ops/key", "/"] {
        assert_eq!(status(far, post(path, "", "{}")), "401", "{path}");
    }
    assert_eq!((status(far, get("/livez")), status(far, get("/metrics"))), ("200".to_string(), "1".to_string()));
}

#[test]
fn local_clients_have_guest_permissions() {
    let status = |auth, request: String| {
        let conversation = Conversation::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), auth);
        let mut talk = Talk { conversation, out: Vec::new() };
        talk.say(&request);
        talk.hear(&Answer::Room { id: 0, room: None, fresh: true });
        talk.told().split(' ').nth(1).unwrap_or_default().to_string()
    };
    let (read, write) = (get("/ops/json"), post("/ops", "", "x"));
    for (auth, reads, writes) in [(Auth::Open, "200", ""), (Auth::Accounts, "200", "403"), (Auth::Closed, "403", "403")]
    {
        assert_eq!((&*status(auth, read.clone()), &*status(auth, write.clone())), (reads, writes), "{auth:?}");
    }
}

#[test]
fn omitted_notice_fields_have_defaults() {
    let mut talk = Talk::new();
    let (said, _) = talk.say(&post("/ops", "", "x"));
    let [Said::Post(posting)] = &said[..] else { panic!("{said:?}") };
    assert_eq!(posting.notice, Notice { text: "x".into(), ..Notice::default() });
}

/// Builds a masked client frame.
fn masked(text: &str) -> Vec<u8> {
    let mut frame = vec![0x81, 0x80 | 126, (text.len() >> 8) as u8, text.len() as u8, 1, 2, 3, 4];
    frame.extend(text.bytes().enumerate().map(|(n, byte)| byte ^ (n % 4 + 1) as u8));
    frame
}

#[test]
fn the_chat_protocol_runs_over_one_websocket() {
    let servers = vec![(ServerId::new("server1").unwrap(), "a:8010".into())];
    let access = Access { servers, has_remote_page: true, ..Access::default() };
    let far = ("10.0.0.9".parse().unwrap(), Origin(7));
    let mut page = Conversation::new(Arc::new(access), far, Auth::Open);
    let mut out = Vec::new();
    let shake = "GET /api/v1/chat HTTP/1.1\r\nHost: 10.0.0.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                 Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";
    assert_eq!(page.next(shake.as_bytes(), 0, &mut out), Next::Complete(None, shake.len()));
    assert!(out.starts_with(b"HTTP/1.1 101 "));
    assert_eq!(page.next(b"", 0, &mut out), Next::Complete(Some(Said::Hello(Codec::Page)), 0));
    let answered = |page: &mut Conversation, answer: &Answer| {
        let mut out = Vec::new();
        page.answer(answer, &mut out);
        String::from_utf8_lossy(&out).into_owned()
    };
    let opened = Answer::Opened { session: SessionId(17), last: ClientSeq(0), name: "mara".into() };
    assert!(answered(&mut page, &opened).ends_with(r#"{"type":"opened","session":17,"last":0,"name":"mara"}"#));
    let act = masked(r#"{"type":"act","n":1,"oldest":1,"act":{"post":{"room":1,"text":"hi"}}}"#);
    for end in [1, 7, act.len() - 1] {
        assert_eq!(page.next(&act[..end], 0, &mut out), Next::Incomplete);
    }
    for _ in 0..2 {
        // The same bytes are decoded again until the server has capacity for them.
        let Next::Complete(Some(Said::Act(act, _)), _) = page.next(&act, 0, &mut out) else {
            panic!("expected an operation")
        };
        assert_eq!((act.head.session, &*act.user), (SessionId(17), "mara"));
    }
    out.clear();
    let nonsense = masked(r#"{"type":"dance"}"#);
    assert_eq!(page.next(&nonsense, 0, &mut out), Next::Complete(None, nonsense.len()));
    assert!(String::from_utf8_lossy(&out).contains(r#""code":"malformed""#));
    assert!(answered(&mut page, &Answer::Fatal { text: "why".into() }).contains("why") && page.is_over());
}

#[test]
fn browsers_get_the_web_ui_and_other_clients_the_endpoint_list() {
    let ask_from = |from: &str, accept: &str, path: &str| {
        let mut page = Conversation::new(Arc::default(), (from.parse().unwrap(), Origin(0)), Auth::Closed);
        let mut out = Vec::new();
        let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n\r\n");
        page.next(request.as_bytes(), 0, &mut out);
        String::from_utf8_lossy(&out).into_owned()
    };
    let ask = |accept, path| ask_from("127.0.0.1", accept, path);
    for path in ["/", "/api/v1/chat"] {
        let refused = ask_from("10.0.0.9", "text/html", path);
        assert!(refused.starts_with("HTTP/1.1 403") && refused.contains("remote_page"), "{refused}");
    }
    let page = ask("text/html,*/*", "/");
    assert!(page.contains("<!doctype html>") && page.contains("connect-src 'self'") && page.contains("/app/main.js"));
    assert!(ask("*/*", "/").contains("/hooks/alertmanager/ROOM"));
    for file in page.split('"').filter(|part| part.starts_with("/app/")) {
        assert!(ask("*/*", file).starts_with("HTTP/1.1 200"), "{file}");
    }
}
