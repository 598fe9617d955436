//! Benchmarks parsing HTTP and WebSocket requests into native requests.

use std::hint::black_box;
use std::net::Ipv4Addr;
use std::sync::Arc;

use syncnet::limits;
use syncnet::model::AuthMode;
use syncnet::protocol::http::HttpProtocol;
use syncnet::protocol::websocket::{WebSocketState, requests};
use syncnet::types::Origin;

use crate::{RUNS, Samples, Scale, cpu_time};

const ALERT: &str = r#"{"status":"firing","labels":{"alertname":"DiskFull","instance":"db1","severity":"critical"},
"annotations":{"summary":"The disk is full"},"startsAt":"2026-01-02T03:04:05Z","fingerprint":"0123456789abcdef"}"#;
const COMMIT: &str =
    r#"{"id":"0123456789abcdef","message":"Fix the login","author":{"name":"Ann"},"modified":["a.rs"]}"#;

/// Replaces `@` with as many copies of `element` as fit into `bytes`.
fn fill(template: &str, element: &str, bytes: usize) -> String {
    template.replace('@', &vec![element; (bytes - template.len()) / (element.len() + 1)].join(","))
}

pub fn measure(scale: &Scale, samples: &mut Samples) {
    let mut sample = |label: &str, work: &dyn Fn()| {
        for _ in 0..RUNS {
            let started = cpu_time();
            work();
            samples.add(label, cpu_time() - started);
        }
    };
    let nested = r#"{"":"#.repeat(100) + "0" + &"}".repeat(100);
    let names = (0..(scale.body_bytes / 10).min(4096)).map(|n| format!(r#""{:03x}":0"#, n * 2731 % 4096));
    let wide = format!("{{{}}}", names.collect::<Vec<_>>().join(","));
    for (label, path, template, element) in [
        ("text", "/ops", "@", "a word"),
        ("JSON", "/", r#"{"topic":"ops","message":"@"}"#, "a word"),
        ("JSON, nested objects", "/", r#"{"topic":"ops","unused":[@]}"#, &nested),
        ("JSON, wide objects", "/", r#"{"topic":"ops","unused":[@]}"#, &wide),
        ("Alertmanager", "/hooks/alertmanager/ops", r#"{"alerts":[@]}"#, ALERT),
        ("Alertmanager, empty alerts", "/hooks/alertmanager/ops", r#"{"alerts":[@]}"#, "{      }"),
        ("Grafana", "/hooks/grafana/ops", r#"{"alerts":[@]}"#, ALERT),
        ("GitHub", "/hooks/github/ops", r#"{"repository":{},"commits":[@]}"#, COMMIT),
        ("GitLab", "/hooks/gitlab/ops", r#"{"object_kind":"push","commits":[@]}"#, COMMIT),
        ("Slack", "/hooks/slack/ops", r#"{"text":"@"}"#, "<https://example.org/|db1> is full"),
        ("Slack, empty attachments", "/hooks/slack/ops", r#"{"text":"a","attachments":[@]}"#, "{      }"),
    ] {
        let body = fill(template, element, scale.body_bytes);
        let request =
            format!("POST {path} HTTP/1.1\r\nX-GitHub-Event: push\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        sample(&format!("HTTP: {label}"), &|| {
            let mut conversation =
                HttpProtocol::new(Arc::default(), (Ipv4Addr::LOCALHOST.into(), Origin(0)), AuthMode::Open);
            let (mut rest, mut out) = (request.as_bytes(), Vec::new());
            while let syncnet::protocol::DecodeResult::Complete(parsed, used) = conversation.next(rest, 0, &mut out) {
                rest = &rest[used..];
                if black_box(parsed).is_none() && used == 0 {
                    break;
                }
            }
        });
    }
    for (label, template, element, bytes) in [
        ("post", r#"{"type":"act","n":1,"oldest":1,"act":{"post":{"room":1,"text":"@"}}}"#, "a word", scale.text_bytes),
        ("nested objects", r#"{"type":"ping","id":1,"unused":[@]}"#, &nested, scale.body_bytes),
    ] {
        let request = fill(template, element, bytes.min(limits::CLIENT_FRAME_BYTES_MAX));
        sample(&format!("WebSocket: {label}"), &|| {
            drop(black_box(requests::read(request.as_bytes(), &WebSocketState::default())))
        });
    }
}
