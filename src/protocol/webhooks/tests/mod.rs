//! Tests how each sender's payloads are rendered, and that malformed or oversized payloads are handled safely. The
//! payloads are synthetic and follow the documented formats.

mod alerts;
mod code_hosts;
mod reader;
mod reports;
mod slack;

use serde_json::{Value, json};

use super::{WebhookDelivery, WebhookSender, read};
use crate::chat::admission::check_notice;
use crate::cli::commands::render::Style;
use crate::limits;
use crate::model::{EventKind, Notice, RoomEvent};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, SessionId};
use crate::util::rng::Rng;
use crate::util::test_length::scaled;

/// A test case: the `X-GitHub-Event` header value, the request body, and the expected terminal output.
type Sample = (&'static str, &'static str, &'static str);

/// The smallest message size limit under which notices must still be accepted.
const SMALL_MESSAGE_LIMIT: usize = 4096;

fn deliver(sender: WebhookSender, event: &str, body: &[u8]) -> Result<WebhookDelivery, String> {
    let header =
        |name: &str| (name.eq_ignore_ascii_case("x-github-event") && !event.is_empty()).then(|| event.to_string());
    read(sender, &header, body, SMALL_MESSAGE_LIMIT)
}

fn notice(sender: WebhookSender, event: &str, json: &Value) -> Notice<'static> {
    deliver(sender, event, json.to_string().as_bytes()).unwrap().notice.expect("a notice")
}

/// Renders the resulting notice as the CLI does. Returns an empty string if there is none.
fn render(sender: WebhookSender, event: &str, body: &str) -> String {
    let Some(notice) = deliver(sender, event, body.as_bytes()).unwrap_or_else(|error| panic!("{error}: {body}")).notice
    else {
        return String::new();
    };
    assert_eq!(check_notice(&notice, SMALL_MESSAGE_LIMIT), Ok(()), "{notice:?}");
    let item = RoomEvent {
        room: RoomId(1),
        position: Position(1),
        seq: Seq(1),
        lamport: Lamport(1),
        time_ms: 0,
        session: SessionId(1),
        client_seq: ClientSeq(1),
        user: sender.name().into(),
        what: EventKind::Notice(notice.into()),
    };
    let line = Style { colour: false }.event_line(String::new(), &item);
    line.trim_start().trim_start_matches(sender.name()).trim_start_matches(": ").replace("\n         | ", "\n")
}

fn check(sender: WebhookSender, samples: &[Sample]) {
    for (event, body, wanted) in samples {
        assert_eq!(render(sender, event, body), *wanted, "{event} {body}");
    }
}

/// All samples of all senders.
fn samples() -> Vec<(WebhookSender, Sample)> {
    let all: [(WebhookSender, &[Sample]); 5] = [
        (WebhookSender::Alertmanager, alerts::ALERTMANAGER),
        (WebhookSender::Grafana, alerts::GRAFANA),
        (WebhookSender::Github, code_hosts::GITHUB),
        (WebhookSender::Gitlab, code_hosts::GITLAB),
        (WebhookSender::Slack, slack::SLACK),
    ];
    all.into_iter().flat_map(|(sender, samples)| samples.iter().map(move |sample| (sender, *sample))).collect()
}

#[test]
fn unexpected_payloads_are_rejected_with_a_hint() {
    for (sender, event, wanted) in [
        (WebhookSender::Alertmanager, "", "Alertmanager"),
        (WebhookSender::Grafana, "", "Grafana"),
        (WebhookSender::Github, "", "X-GitHub-Event"),
        (WebhookSender::Github, "push", "`push`"),
        (WebhookSender::Gitlab, "", "GitLab"),
        (WebhookSender::Slack, "", "Slack"),
    ] {
        for body in ["{}", "[]", "7", r#"{"hello": "world", "alerts": null, "text": {}}"#] {
            let error = deliver(sender, event, body.as_bytes()).unwrap_err();
            assert!(error.contains(wanted), "{sender:?} {body}: {error}");
        }
        assert!(deliver(sender, event, b"hello").unwrap_err().contains("JSON"));
    }
}

#[test]
fn retries_share_a_delivery_id_but_reminders_have_none() {
    let once = |sender: WebhookSender, headers: &[(&str, &str)], body: &str| {
        let header = |name: &str| {
            let found = headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name));
            found.map(|(_, value)| value.to_string())
        };
        read(sender, &header, body.as_bytes(), SMALL_MESSAGE_LIMIT).unwrap().once
    };
    let github = [("x-github-event", "ping"), ("x-github-delivery", "d1")];
    assert_eq!(once(WebhookSender::Github, &github, "{}").as_deref(), Some("d1"));
    let (push, tag) = (r#"{"object_kind": "push"}"#, r#"{"object_kind": "tag_push"}"#);
    let gitlab = [("x-gitlab-event-uuid", "e1"), ("idempotency-key", "d1")];
    assert_eq!(once(WebhookSender::Gitlab, &gitlab, push).as_deref(), Some("d1"));
    // Older GitLab versions use one ID for all events caused by a request.
    assert!(once(WebhookSender::Gitlab, &gitlab[..1], push).is_some());
    assert_eq!(once(WebhookSender::Gitlab, &gitlab[..1], push), once(WebhookSender::Gitlab, &gitlab[..1], push));
    assert_ne!(once(WebhookSender::Gitlab, &gitlab[..1], push), once(WebhookSender::Gitlab, &gitlab[..1], tag));
    let body = r#"{"alerts": [], "text": "a", "action": "a", "object_kind": "a"}"#;
    assert_eq!(once(WebhookSender::Alertmanager, &gitlab[..1], body), None);
    for sender in WebhookSender::ALL {
        assert_eq!(once(sender, &[github[0], ("idempotency-key", "k")], body).as_deref(), Some("k"), "{sender:?}");
    }
}

/// Returns a value of an unexpected type or with awkward content.
fn odd_value(rng: &mut Rng) -> Value {
    let texts = [
        "",
        " ",
        "\n\r\t",
        "\u{0}\u{7}\u{1b}[2J\u{9b}",
        "é…🚀",
        "<",
        "<<|>>|<!>",
        "****\n*",
        "\u{2028}",
        "-",
        "0000",
        "http://",
        "resolved",
    ];
    match rng.below(8) {
        0 => Value::Null,
        1 => json!([]),
        2 => json!({}),
        3 => json!(rng.chance(50)),
        4 => [json!(-1.5), json!(1e308), json!(0), json!(u64::MAX), json!(i64::MIN)][rng.below(5) as usize].clone(),
        5 => json!("é\n<".repeat(rng.below(3000) as usize)),
        _ => json!(rng.pick(&texts)),
    }
}

/// Mutates a random nested value.
fn mutate(json: &mut Value, rng: &mut Rng) {
    let inner = match json {
        Value::Object(fields) if !fields.is_empty() => {
            let at = rng.below(fields.len() as u64) as usize;
            fields.values_mut().nth(at)
        }
        Value::Array(items) if !items.is_empty() => {
            if rng.chance(10) {
                let copies = vec![items[0].clone(); rng.below(200) as usize];
                items.extend(copies);
            }
            let at = rng.below(items.len() as u64) as usize;
            items.get_mut(at)
        }
        _ => None,
    };
    match inner {
        Some(inner) if rng.chance(85) => mutate(inner, rng),
        _ => *json = odd_value(rng),
    }
}

#[test]
fn fuzzed_payloads_yield_only_valid_notices() {
    let samples = samples();
    let mut rng = Rng::new(0x5EED);
    let mut notices = 0;
    for round in 0..scaled(20_000) as usize {
        let (sender, (event, body, _)) = samples[rng.below(samples.len() as u64) as usize];
        let body = if rng.chance(70) {
            let mut json: Value = serde_json::from_str(body).unwrap();
            for _ in 0..=rng.below(4) {
                mutate(&mut json, &mut rng);
            }
            json.to_string().into_bytes()
        } else {
            let mut bytes = body.as_bytes().to_vec();
            bytes.truncate(rng.below(2 * bytes.len() as u64) as usize);
            for _ in 0..rng.below(4) {
                let at = rng.below(bytes.len() as u64) as usize;
                if let Some(byte) = bytes.get_mut(at) {
                    *byte = rng.draw() as u8;
                }
            }
            if rng.chance(20) { [b"payload=", &bytes[..]].concat() } else { bytes }
        };
        // Occasionally use another sender's parser.
        let sender = if rng.chance(90) { sender } else { WebhookSender::ALL[rng.below(5) as usize] };
        let Ok(WebhookDelivery { notice: Some(notice), .. }) = deliver(sender, event, &body) else { continue };
        notices += 1;
        let verdict = check_notice(&notice, SMALL_MESSAGE_LIMIT);
        assert_eq!(
            verdict,
            Ok(()),
            "round {round}, {sender:?} {event}: {}\n{notice:?}",
            String::from_utf8_lossy(&body)
        );
    }
    assert!(notices > scaled(5000), "only {notices} notices were produced");
}

/// Parses worst-case payloads of the maximum size. The time limit allows for slow, unoptimized builds; quadratic
/// behavior would take minutes.
#[test]
fn the_largest_request_is_read_quickly() {
    let fill = |piece: &str| piece.repeat((limits::HTTP_BODY_BYTES_MAX - 200) / piece.len());
    let list = |piece: &str| fill(&format!("{piece},")).trim_end_matches(',').to_string();
    let alert = r#"{"status": "firing", "labels": {"instance": "db1", "a": "b"}, "annotations": {"summary": "full"}}"#;
    let bodies = [
        (WebhookSender::Alertmanager, format!(r#"{{"alerts": [{}]}}"#, list(alert))),
        (WebhookSender::Grafana, format!(r#"{{"alerts": [{}]}}"#, list("{}"))),
        (WebhookSender::Slack, format!(r#"{{"text": "{}"}}"#, fill("<"))),
        (WebhookSender::Slack, format!(r#"{{"text": "{}"}}"#, fill("<http://db1/|db1> &lt;"))),
        (WebhookSender::Slack, format!(r#"{{"text": "a", "attachments": [{}]}}"#, list(r#"{"text":"a"}"#))),
        (WebhookSender::Slack, format!(r#"{{"text": "{}\ud83d"}}"#, fill(r"\n\u00e9"))),
        (WebhookSender::Slack, format!("payload={}", fill("%7B"))),
        (
            WebhookSender::Gitlab,
            format!(
                r#"{{"object_kind": "issue", "object_attributes": {{"action": "open", "description": "{}"}}}}"#,
                fill("<!--")
            ),
        ),
        (WebhookSender::Github, "[".repeat(limits::HTTP_BODY_BYTES_MAX)),
    ];
    for (sender, body) in bodies {
        let start = std::time::Instant::now();
        let _ = deliver(sender, "push", body.as_bytes());
        let took = start.elapsed();
        assert!(took.as_secs() < 8, "{sender:?} took {took:?} for {}…", body.get(..80).unwrap_or_default());
    }
}
