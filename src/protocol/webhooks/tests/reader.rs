//! Tests for reading bodies incrementally.

use serde_json::{Value, json};

use super::{SMALL_MESSAGE_LIMIT, deliver, mutate, samples};
use crate::limits::{WEBHOOK_PART_BYTES_MAX, WEBHOOK_STRING_BYTES_MAX};
use crate::model::Report;
use crate::protocol::webhooks::splitter::Splitter;
use crate::protocol::webhooks::{WebhookDelivery, WebhookReader, WebhookSender, read};
use crate::util::rng::Rng;

/// Feeds a body in random pieces of at most `piece_max` bytes, and checks that `read` has the same result.
fn feed(
    sender: WebhookSender,
    event: &str,
    body: &[u8],
    piece_max: u64,
    rng: &mut Rng,
) -> Result<WebhookDelivery, String> {
    let header = |name: &str| {
        matches!(name, "X-GitHub-Event" | "X-Gitlab-Event-UUID")
            .then(|| format!("{event}{}", if name.contains("UUID") { "1" } else { "" }))
    };
    let mut reader = WebhookReader::new(sender, &header, SMALL_MESSAGE_LIMIT);
    let mut rest = body;
    while !rest.is_empty() {
        let (piece, after) = rest.split_at(rest.len().min(rng.below(piece_max + 1) as usize));
        reader.feed(piece);
        rest = after;
    }
    let result = reader.finish();
    let start = String::from_utf8_lossy(&body[..body.len().min(2000)]);
    assert_eq!(result, read(sender, &header, body, SMALL_MESSAGE_LIMIT), "{sender:?}: {start}");
    result
}

#[test]
fn the_result_does_not_depend_on_how_the_body_is_split() {
    let (samples, mut accepted) = (samples(), 0);
    for seed in 0..2000 {
        let mut rng = Rng::new(seed);
        let (sender, (event, body, _)) = *rng.pick(&samples).unwrap();
        let mut json: Value = serde_json::from_str(body).unwrap();
        (0..rng.below(3)).for_each(|_| mutate(&mut json, &mut rng));
        let prefix = rng.pick(&["", "", "", "\u{FEFF} \r\n", "payload=", "a=b&payload="]).unwrap();
        let mut body = format!("{prefix}{json}").into_bytes();
        for _ in 0..rng.below(3) {
            let at = rng.below(body.len() as u64) as usize;
            body[at] = *rng.pick(b"\"\\[]{},u\n\xE4a").unwrap();
        }
        let piece_max = *rng.pick(&[1, 7, 500]).unwrap();
        accepted += usize::from(feed(sender, event, &body, piece_max, &mut rng).is_ok());
    }
    assert!((700..1800).contains(&accepted), "{accepted} bodies were accepted");
}

fn random_json(rng: &mut Rng, depth: u32) -> Value {
    let names = ["alerts", "a", "]},[\"\\", "é"];
    match rng.below(if depth == 0 { 2 } else { 4 }) {
        0 => json!(rng.pick(&names)),
        1 => json!(rng.below(100)),
        2 => (0..rng.below(4)).map(|_| random_json(rng, depth - 1)).collect(),
        _ => (0..rng.below(4)).map(|_| (*rng.pick(&names).unwrap(), random_json(rng, depth - 1))).collect(),
    }
}

/// Empties the arrays that are inside at least two other containers.
fn empty_nested_arrays(json: &mut Value, depth: usize) {
    match json {
        Value::Array(items) if depth > 1 => items.clear(),
        Value::Array(items) => items.iter_mut().for_each(|item| empty_nested_arrays(item, depth + 1)),
        Value::Object(fields) => fields.values_mut().for_each(|field| empty_nested_arrays(field, depth + 1)),
        _ => {}
    }
}

fn split(text: &str) -> Result<Value, String> {
    let (mut splitter, mut elements) = (Splitter::new("alerts"), Vec::new());
    splitter.feed(text.as_bytes(), &mut |element| elements.push(json!(element)))?;
    let mut json = json!(splitter.finish()?.root());
    if !elements.is_empty() {
        assert_eq!(json["alerts"], json!([]));
        json["alerts"] = elements.into();
    }
    Ok(json)
}

#[test]
fn the_parts_add_up_to_what_serde_json_reads() {
    for seed in 0..2000 {
        let mut rng = Rng::new(seed);
        let mut json =
            json!({"a": random_json(&mut rng, 3), "alerts": random_json(&mut rng, 4), "b": random_json(&mut rng, 3)});
        let text = if rng.chance(50) { format!("{json:#}") } else { json.to_string() };
        empty_nested_arrays(&mut json, 0);
        assert_eq!(split(&text), Ok(json), "seed {seed}");
    }
    assert!(split(r#"{"\u0061lerts": [1]}"#).unwrap_err().contains("escapes"));
    for invalid in ["[1,]}", "[,1]}", "[1 2]}", "[1}}", "[{]]}", "[1]", "[1", "[1]}}", "[\"]}"] {
        assert!(split(&format!("{{\"alerts\": {invalid}")).unwrap_err().contains("not valid JSON"), "{invalid}");
    }
}

#[test]
fn long_strings_are_truncated_between_characters() {
    for (tail, whole) in [("🚀", "🚀"), (r"\u00e9", "é"), (r#"\""#, "\""), (r"\\", "\\")] {
        let start = "x".repeat(WEBHOOK_STRING_BYTES_MAX - 1);
        let json = split(&format!(r#"{{"a": "{start}{tail}{tail}", "b": 1}}"#));
        assert!(json == Ok(json!({"a": format!("{start}{whole}…"), "b": 1})), "{tail}");
    }
}

#[test]
fn a_storm_is_posted_as_a_summary() {
    let alert = |n: usize| {
        let (status, namespace) =
            (if n < 9000 { "firing" } else { "resolved" }, if n.is_multiple_of(3) { "mail" } else { "shop" });
        let node = if n.is_multiple_of(2) { "n0".to_string() } else { format!("n{n}") };
        format!(
            r#"{{"status":"{status}","labels":{{"alertname":"Down","namespace":"{namespace}","node":"{node}","pod":"p{n}"}}}}"#
        )
    };
    let alerts: Vec<String> = (0..10_000).map(alert).collect();
    let message = r"\nValue: A=1\nLabels:\n - alertname = Down\n".repeat(50_000);
    let body = format!(r#"{{"alerts":[{}],"message":"**Firing**\n{message}","groupKey":"g"}}"#, alerts.join(","));
    assert!(body.len() > WEBHOOK_PART_BYTES_MAX && body.len() < WebhookReader::body_bytes_max(WebhookSender::Grafana));
    let delivery = feed(WebhookSender::Grafana, "", body.as_bytes(), 65_536, &mut Rng::new(1)).unwrap();
    let notice = delivery.notice.unwrap();
    assert_eq!(notice.title, "FIRING: Down (9000, 1000 resolved)");
    let lines: Vec<&str> = notice.text.lines().collect();
    assert_eq!(
        (lines[0], lines[5], lines[6]),
        ("namespace=mail, pod=p0, node=n0", "and 9995 more", "namespace: shop (6000), mail (3000)")
    );
    let count = lines[7].strip_prefix("node: n0 (").and_then(|rest| rest.strip_suffix("+), and others")).unwrap();
    assert!((4500 - 9000 / 33..=4500).contains(&count.parse().unwrap()) && lines.len() == 8, "{lines:?}");
    assert!(matches!(delivery.report.as_deref(), Some(Report::Alerts(group)) if group.firing == 9000));
}

#[test]
fn a_push_may_list_any_number_of_files() {
    let files = format!("[{}\"\"]", format!("\"{}\",", "a".repeat(100)).repeat(22_000));
    let commit = format!(r#"{{"message":"Import","added":{files}}}"#);
    let body = format!(r#"{{"ref":"main","commits":[{commit}],"head_commit":{commit},"sender":{{"login":"ann"}}}}"#);
    let notice = deliver(WebhookSender::Github, "push", body.as_bytes()).unwrap().notice.unwrap();
    assert_eq!(notice.plain(), "ann pushed 1 commit to main: Import");
}

#[test]
fn oversized_parts_are_rejected() {
    let padding = " ".repeat(WEBHOOK_PART_BYTES_MAX);
    for (sender, body, wanted) in [
        (WebhookSender::Slack, format!(r#"{{"text": "a"{padding}}}"#), "limited to 2048 KiB"),
        (WebhookSender::Grafana, format!(r#"{{"alerts": [{{{padding}}}]}}"#), "an element of `alerts` is larger"),
        (WebhookSender::Grafana, format!(r#"{{"alerts": [{}{{}}]}}"#, "{},".repeat(1000)), "too many empty elements"),
    ] {
        let error = feed(sender, "", body.as_bytes(), 65_536, &mut Rng::new(1)).unwrap_err();
        assert!(error.contains(wanted), "{error}");
    }
}
