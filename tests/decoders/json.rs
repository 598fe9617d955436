//! Checks that the memory used for a large JSON request is proportional to its size, for every route and JSON
//! structure.

use std::net::Ipv4Addr;
use std::sync::{Arc, PoisonError};

use stats_alloc::Region;
use syncnet::internals::submitted_message;
use syncnet::limits::{CLIENT_FRAME_BYTES_MAX, HTTP_BODY_BYTES_MAX};
use syncnet::model::AuthMode;
use syncnet::protocol::http::HttpProtocol;
use syncnet::protocol::webhooks::{self, WebhookSender};
use syncnet::protocol::websocket::{WebSocketState, requests};
use syncnet::protocol::{ClientMessage, DecodeResult};
use syncnet::types::Origin;

use crate::{ALLOCATOR, SERIAL};

/// Pairs of a route and a valid body template. The test replaces `@` with a large array, which is in a field that the
/// route either reads or ignores.
const ROUTES: [(&str, &str); 8] = [
    ("/", r#"{"topic":"ops","unused":@}"#),
    ("/", r#"{"topic":"ops","tags":@}"#),
    ("/hooks/slack/ops", r#"{"text":"a","attachments":@}"#),
    ("/hooks/slack/ops", r#"payload={"text":"a","unused":@}"#),
    ("/hooks/alertmanager/ops", r#"{"alerts":@}"#),
    ("/hooks/grafana/ops", r#"{"alerts":[{"labels":{"a":@}}]}"#),
    ("/hooks/github/ops", r#"{"repository":{},"commits":@}"#),
    ("/hooks/gitlab/ops", r#"{"object_kind":"push","commits":@}"#),
];

/// Returns the JSON array elements that need the most memory per byte of input.
fn shapes() -> Vec<String> {
    let nested = |open: &str, close: &str| open.repeat(100) + "0" + &close.repeat(100);
    let flat = ["0", "{}", r#"{"":0}"#, r#""\n""#].map(String::from);
    flat.into_iter().chain([nested(r#"{"":"#, "}"), nested("[", "]")]).collect()
}

fn fill(template: &str, element: &str, bytes: usize) -> String {
    let count = (bytes - template.len()) / (element.len() + 1);
    template.replace('@', &format!("[{}{element}]", format!("{element},").repeat(count - 1)))
}

/// Sends a POST request. Returns the title of the posted message, if any, and the total number of bytes allocated,
/// which is an upper bound on peak memory use.
fn post(path: &str, body: &str) -> (Option<String>, usize) {
    let request =
        format!("POST {path} HTTP/1.1\r\nX-GitHub-Event: push\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let mut conversation = HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Open);
    let (region, mut out, mut rest) = (Region::new(ALLOCATOR), Vec::new(), request.as_bytes());
    let mut title = None;
    while !rest.is_empty() || conversation.has_pending() {
        let DecodeResult::Complete(parsed, used) = conversation.next(rest, 0, &mut out) else {
            panic!("{path}: incomplete")
        };
        rest = &rest[used..];
        match parsed {
            Some(ClientMessage::Post(posting)) => title = Some(posting.notice.title.to_string()),
            Some(ClientMessage::Submit(it)) => title = Some(submitted_message(*it).notice.title.to_string()),
            _ => {}
        }
    }
    assert!(title.is_some() || out.starts_with(b"HTTP/1.1 4"), "{path}: neither posted nor rejected");
    (title, region.change().bytes_allocated)
}

#[test]
fn http_bodies_allocate_a_small_multiple_of_their_size() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    for (path, template) in ROUTES {
        for shape in shapes() {
            // The smaller body stays below the limit on the number of JSON values.
            for bytes in [HTTP_BODY_BYTES_MAX / 16, HTTP_BODY_BYTES_MAX] {
                let (_, allocated) = post(path, &fill(template, &shape, bytes));
                assert!(allocated <= 14 * bytes, "{template} with {bytes} bytes of {shape}: {allocated}");
            }
        }
    }
}

#[test]
fn ordinary_bodies_of_the_largest_size_are_posted() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let element =
        r#"{"status":"firing","labels":{"alertname":"Disk","instance":"db1"},"message":"m","added":["a.rs"]}"#;
    for (path, template) in ROUTES.into_iter().filter(|(_, template)| !template.contains("tags")) {
        let body = fill(template, element, HTTP_BODY_BYTES_MAX);
        let (title, allocated) = post(path, &body);
        assert!(title.is_some() && allocated <= 5 * body.len(), "{template}: {title:?}, {allocated}");
        if path.contains("alertmanager") {
            assert_eq!(title, Some(format!("FIRING: Disk on db1 ({})", body.matches("db1").count())));
        }
    }
}

#[test]
fn a_storm_needs_far_less_memory_than_its_size() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let text = "The disk is almost full. ".repeat(40);
    let alert = |n| {
        format!(
            r#"{{"status":"firing","labels":{{"alertname":"Disk","pod":"p{n}"}},"annotations":{{"summary":"{text}"}}}}"#
        )
    };
    let alerts: Vec<String> = (0..10_000).map(alert).collect();
    let body = format!(r#"{{"alerts":[{}],"unused":"{}"}}"#, alerts.join(","), text.repeat(10_000));
    let region = Region::new(ALLOCATOR);
    let delivery = webhooks::read(WebhookSender::Grafana, &|_| None, body.as_bytes(), 4096).unwrap();
    let allocated = region.change().bytes_allocated;
    assert_eq!(delivery.notice.unwrap().title, "FIRING: Disk (10000)");
    assert!(body.len() > 20_000_000 && allocated < 2_000_000, "{allocated} bytes for a body of {}", body.len());
}

#[test]
fn websocket_requests_allocate_a_small_multiple_of_their_size() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let is_accepted = |template: &str, element: &str| {
        let request = fill(template, element, CLIENT_FRAME_BYTES_MAX);
        let region = Region::new(ALLOCATOR);
        let result = requests::read(request.as_bytes(), &WebSocketState::default());
        let allocated = region.change().bytes_allocated;
        assert!(allocated <= 6 * request.len(), "{template} with {element}: {allocated}");
        result.is_ok()
    };
    for shape in shapes() {
        assert!(!is_accepted(r#"{"type":"ping","id":1,"unused":@}"#, &shape));
        assert!(!is_accepted(r#"{"type":"search","id":1,"words":@}"#, &shape));
    }
    assert!(is_accepted(r#"{"type":"act","n":1,"oldest":1,"act":{"post":{"room":1,"text":"@"}}}"#, "{}"));
}
