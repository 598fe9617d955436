//! Gives every route and request its largest inputs, and checks what the event loop allocates for them. The cases come from
//! the OpenAPI document and from the decoders' own tables, so a new route or request is included without a change here.

use std::net::Ipv4Addr;
use std::sync::{Arc, PoisonError};

use serde_json::{Value, json};
use stats_alloc::Region;
use syncnet::limits::{CLIENT_FRAME_BYTES_MAX, HTTP_BODY_BYTES_MAX, MESSAGE_BYTES_CEILING};
use syncnet::model::{AccountInfo, AccountRequest, AccountResponse, AuthMode, KeySecret, KeySpec, Request, Response};
use syncnet::protocol::http::HttpProtocol;
use syncnet::protocol::native::{self, RequestFrame};
use syncnet::protocol::webhooks::WebhookSender;
use syncnet::protocol::websocket::{WebSocketState, requests};
use syncnet::protocol::wire::frame::LENGTH_BYTES;
use syncnet::protocol::wire::{Error, command};
use syncnet::protocol::{ClientMessage, DecodeResult};
use syncnet::types::{Origin, ServerId};

use crate::{ALLOCATOR, SERIAL};

/// The allocations that one request may cause. They take a few milliseconds.
const ALLOCATIONS_MAX: usize = 50_000;
/// The bytes that it may allocate, as a multiple of the largest request of its protocol.
const SIZE_FACTOR_MAX: usize = 14;

/// Repeated, these give the most words, lines, parameters and escape sequences.
const TEXTS: [&str; 6] = ["a ", "a,", "a\n", "a=%41&", "<a|b>:x:", "\u{1b}[m"];

/// Collects the inputs that exceed the budget.
struct Budget {
    request_bytes_max: usize,
    exceeded: Vec<String>,
}

impl Budget {
    /// Runs `test`, and fails with all inputs that have exceeded the budget.
    fn enforce(request_bytes_max: usize, test: impl FnOnce(&mut Budget)) {
        let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
        let mut budget = Budget { request_bytes_max, exceeded: Vec::new() };
        test(&mut budget);
        assert!(budget.exceeded.is_empty(), "{}", budget.exceeded.join("\n"));
    }

    fn charge<T>(&mut self, what: &str, input: &[u8], work: impl FnOnce() -> T) -> T {
        let region = Region::new(ALLOCATOR);
        let (result, used) = (work(), region.change());
        let (count, bytes) = (used.allocations + used.reallocations, used.bytes_allocated);
        if count > ALLOCATIONS_MAX || bytes > SIZE_FACTOR_MAX * self.request_bytes_max {
            let (size, start) = (input.len(), input[..input.len().min(140)].escape_ascii());
            self.exceeded.push(format!("{what}: {count} allocations of {bytes} bytes for {size} bytes of {start}"));
        }
        result
    }
}

/// Returns the JSON pointers of a value and of all values in it.
fn pointers(value: &Value) -> Vec<String> {
    let members = value.as_object().into_iter().flatten().map(|(name, member)| (name.as_str(), member));
    let children = members.chain(value.get(0).map(|first| ("0", first)));
    let nested = children.flat_map(|(name, child)| pointers(child).into_iter().map(move |it| format!("/{name}{it}")));
    nested.chain([String::new()]).collect()
}

/// Calls `send` with variants of an example. In each, one string, array or object has grown so that it fills `bytes`.
fn inflate(example: &Value, bytes: usize, mut send: impl FnMut(&str)) {
    let space = bytes - example.to_string().len();
    let repeat = |part: &str| part.repeat(space / part.len());
    for pointer in pointers(example) {
        let mut template = example.clone();
        let grown = match std::mem::replace(template.pointer_mut(&pointer).unwrap(), json!("GROWN")) {
            Value::String(_) => format!("\"{}\"", repeat(r"a,b c\n<d|e>:x:")),
            Value::Array(list) if !list.is_empty() => format!("[{}{}]", repeat(&format!("{},", list[0])), list[0]),
            Value::Object(members) if !members.is_empty() => {
                let added: String = (0..4000).map(|n| format!("\"{n}\":\"a\",")).collect();
                format!("{{{added}{}", &Value::Object(members).to_string()[1..])
            }
            _ => continue,
        };
        send(&template.to_string().replace("\"GROWN\"", &grown));
    }
}

/// Returns a value of a schema that has all its properties.
fn instance(schema: &Value, api: &Value) -> Value {
    if let Some(reference) = schema["$ref"].as_str() {
        return instance(api.pointer(&reference[1..]).unwrap(), api);
    }
    match (schema["properties"].as_object(), schema["type"].as_str()) {
        (Some(properties), _) => properties.iter().map(|(name, it)| (name.clone(), instance(it, api))).collect(),
        (_, Some("array")) => json!([instance(&schema["items"], api)]),
        (_, Some("string")) => json!("a"),
        _ => Value::Null,
    }
}

/// Returns a payload with the lists and texts that a webhook shows. The OpenAPI document leaves them to the senders.
fn payload(sender: WebhookSender) -> Value {
    match sender {
        WebhookSender::Alertmanager | WebhookSender::Grafana => {
            json!({"alerts": [{"labels": {"alertname": "a"}, "annotations": {"summary": "a"}, "values": {"A": 1}}]})
        }
        WebhookSender::Github | WebhookSender::Gitlab => {
            json!({"object_kind": "push", "repository": {}, "ref": "a", "commits": [{"message": "a"}]})
        }
        WebhookSender::Slack => json!({
            "text": "a", "attachments": [{"fields": [{"value": "a"}]}],
            "blocks": [{"type": "section", "fields": [{"type": "mrkdwn", "text": "a"}]}],
        }),
    }
}

/// Sends a request with a token of `account`, which the test accepts in place of the node. Returns the response, which is
/// empty if the request waits for the cluster.
fn send_http(budget: &mut Budget, account: &str, line: &str, body: &str) -> String {
    let head = format!("{line} HTTP/1.1\r\nAuthorization: Bearer {}\r\n", KeySecret([7; 32]).token());
    let request = format!("{head}X-GitHub-Event: push\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let (cluster, server, servers) = (String::new(), ServerId::new("a").unwrap(), Vec::new());
    let welcome =
        Response::Welcome { cluster, server, servers, leader: None, quorum: true, message_bytes_max: 0, auth: None };
    let told = AccountResponse::Account(AccountInfo { name: account.into(), ..AccountInfo::default() });
    let whoami = Response::Account { id: 0, told };
    let mut http = HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Closed);
    let (mut rest, mut out) = (request.as_bytes(), Vec::new());
    budget.charge(line, body.as_bytes(), || {
        while !rest.is_empty() || http.has_pending() {
            let DecodeResult::Complete(message, used) = http.next(rest, 0, &mut out) else { panic!("{line}") };
            match message {
                Some(ClientMessage::Hello(_) | ClientMessage::Ask(Request::Identify { .. })) => {
                    http.write_response(&welcome, &mut out)
                }
                Some(ClientMessage::Ask(Request::Account { ask, .. })) if *ask == AccountRequest::Whoami => {
                    http.write_response(&whoami, &mut out)
                }
                _ => {}
            }
            rest = &rest[used..];
        }
    });
    let response = String::from_utf8_lossy(&out).into_owned();
    assert!(!["401", "404"].contains(&response.get(9..12).unwrap_or_default()), "{line} is not reached: {response}");
    response
}

/// Returns each operation's request line, with an example of its JSON body if it has one.
fn http_routes() -> Vec<(String, Value)> {
    let api: Value = serde_json::from_str(include_str!("../../src/protocol/http/openapi.json")).unwrap();
    let mut routes = Vec::new();
    for (path, operations) in api["paths"].as_object().unwrap() {
        let segments = path.split('/').map(|it| if it.starts_with('{') && it != "{sender}" { "7" } else { it });
        let path = Vec::from_iter(segments).join("/");
        for (method, operation) in operations.as_object().unwrap() {
            let line = format!("{} {path}", method.to_uppercase());
            if method == "put" && operation["requestBody"] == operations["post"]["requestBody"] {
                continue;
            } else if path.contains("{sender}") {
                routes.extend(WebhookSender::ALL.map(|it| (line.replace("{sender}", it.name()), payload(it))));
            } else {
                routes.push((line, instance(&operation["requestBody"]["content"]["application/json"]["schema"], &api)));
            }
        }
    }
    routes
}

#[test]
fn every_http_route_stays_within_the_budget() {
    Budget::enforce(HTTP_BODY_BYTES_MAX, |budget| {
        let headers: Value = (0..2000).map(|n| (n.to_string(), json!("a"))).collect();
        let action = json!({"action": "http", "label": "a", "url": "http://a", "headers": headers});
        send_http(budget, "ann", "POST /", &json!({"topic": "a", "actions": vec![action; 16]}).to_string());
        for (line, example) in http_routes() {
            // A route may reject the largest body unread, but parse one that could be a message.
            for bytes in [MESSAGE_BYTES_CEILING, HTTP_BODY_BYTES_MAX] {
                let mut send = |body: &str| drop(send_http(budget, "ann", &line, body));
                let texts = if line.starts_with("GET") { &TEXTS[..1] } else { &TEXTS };
                texts.iter().for_each(|text| send(&text.repeat(bytes / text.len())));
                inflate(&example, bytes, send);
            }
        }
    });
}

#[test]
fn scope_and_count_are_checked_before_the_users_on_call_are_read() {
    Budget::enforce(HTTP_BODY_BYTES_MAX, |budget| {
        for count in [16, 17, 500_000] {
            for body in ["a ".repeat(count), json!({"on_call": vec!["a"; count]}).to_string()] {
                let mut put = |account| send_http(budget, account, "PUT /api/v1/oncall/ops", &body);
                assert!(put("ci [bot]").contains("not_permitted"));
                let response = put("ann");
                assert!(if count == 16 { response.is_empty() } else { response.contains("too_many_on_call") });
            }
        }
    });
}

#[test]
fn every_websocket_request_stays_within_the_budget() {
    Budget::enforce(CLIENT_FRAME_BYTES_MAX, |budget| {
        let read = |request: &str| requests::read(request.as_bytes(), &WebSocketState::default());
        let manual = include_str!("../../docs/reference/websocket-api.md").lines().filter(|line| read(line).is_ok());
        let examples = Vec::from_iter(manual);
        // The error for an unknown name lists all known ones.
        for (request, before) in [(r#"{"type":"?"}"#, r#""type":"#), (r#"{"type":"act","act":{"?":{}}}"#, r#""act":"#)]
        {
            let error = read(request).unwrap_err();
            let mut names = Vec::from_iter(error.split('`').skip(3).step_by(2));
            assert!(names.len() > 20, "{error}");
            names
                .retain(|name| !examples.iter().any(|it| it.replace('{', "").contains(&format!("{before}\"{name}\""))));
            assert!(names.is_empty(), "docs/reference/websocket-api.md has no example of {names:?}");
        }
        for example in examples {
            inflate(&serde_json::from_str(example).unwrap(), CLIENT_FRAME_BYTES_MAX, |request| {
                drop(budget.charge("WebSocket", request.as_bytes(), || read(request)))
            });
        }
    });
}

/// Calls `send` with `head` and then a list of 100,000 empty elements, at each place where one of the first fields can be.
/// The fields before it are zero, except for one that selects a variant.
fn with_long_lists(head: &[u8], mut send: impl FnMut(&[u8])) {
    let mut input = vec![0; MESSAGE_BYTES_CEILING];
    input[..head.len()].copy_from_slice(head);
    for start in head.len()..head.len() + 16 {
        for (selector, variant) in (head.len()..=start).flat_map(|at| (0..4).map(move |variant| (at, variant))) {
            (input[selector], input[start]) = (variant, 252);
            input[start + 1..start + 5].copy_from_slice(&100_000u32.to_le_bytes());
            send(&input);
            input[head.len()..start + 5].fill(0);
        }
    }
}

#[test]
fn every_native_request_and_operation_stays_within_the_budget() {
    Budget::enforce(CLIENT_FRAME_BYTES_MAX, |budget| {
        let (version, mut rejected_lists) = (native::VERSIONS.1, 0);
        let mut send = |input: &[u8], decode: &dyn Fn() -> Option<Error>| {
            let error = budget.charge("native", input, decode);
            rejected_lists += usize::from(error.is_some_and(|it| it.to_string().contains("too many elements")));
        };
        for tag in 0..=u8::MAX {
            if !matches!(native::decode_request(version, &[tag]), Ok(RequestFrame::Unknown(_))) {
                with_long_lists(&[tag], |input| send(input, &|| native::decode_request(version, input).err()));
            }
            let envelope = [[tag, 0, 1, 0], (MESSAGE_BYTES_CEILING as u32 - 8).to_le_bytes()].concat();
            with_long_lists(&envelope, |input| send(input, &|| command::decode_operation(input).err()));
        }
        // This list is in a record with a length of its own.
        let (mut key, mut frame) = (KeySpec::default(), Vec::new());
        key.reach.rooms = vec!["a".into(); 100_000];
        native::encode_request(
            &Request::Account { id: 1, once: 1, ask: AccountRequest::AddKey(key).into() },
            &mut frame,
        );
        send(&frame, &|| native::decode_request(version, &frame[LENGTH_BYTES..]).err());
        assert!(rejected_lists > 10, "only {rejected_lists} inputs have reached a list");
    });
}
