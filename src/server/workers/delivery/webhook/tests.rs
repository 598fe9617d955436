//! Tests that user text stays text in a webhook. `tests/system/foreign/delivery.rs` checks signatures with the standard's library.

use super::super::sample::{about, endpoint, job_report};
use super::*;
use crate::util::rng::Rng;

fn header<'a>(post: &'a Post, name: &str) -> &'a str {
    &post.headers.iter().find(|(other, _)| other == name).unwrap().1
}

#[test]
fn any_text_arrives_as_one_value_in_every_place() {
    let common =
        "secret_file = 's'\nurl = 'https://a.test/x/{{text}}/y?to={{recipient}}'\nheaders.Title = '{{text}}'\n";
    let json = endpoint(&format!(r#"{common}body = '{{"to": "{{{{recipient}}}}", "n": {{"text": "{{{{text}}}}"}}}}'"#));
    let form = endpoint(&format!("{common}format = 'form'\nbody = 'To={{{{recipient}}}}&Body={{{{text}}}}'"));
    let pieces = [
        "a",
        "\"",
        "\\",
        "\r\n",
        "&To=",
        "/",
        "..",
        ".",
        "#",
        "?",
        "%2e",
        "+",
        "é",
        "\u{2028}",
        "{{credential}}",
        "=?",
        "\0",
    ];
    let mut rng = Rng::new(7);
    for _ in 0..3000 {
        let text: String = (0..rng.between(1, 5)).map(|_| *rng.pick(&pieces).unwrap()).collect();
        let post = signed(&json, &text, &about("", &text), 0);
        assert_eq!(serde_json::from_slice::<Value>(&post.body).unwrap(), json!({"to": text, "n": {"text": text}}));
        let uri: ureq::http::Uri = post.url.parse().unwrap();
        let segments: Vec<_> = uri.path().split('/').collect();
        assert!(matches!(segments[..], ["", "x", value, "y"] if value != "." && value != ".."), "{uri}");
        assert_eq!(form_urlencoded::parse(uri.query().unwrap().as_bytes()).count(), 1, "{uri}");
        assert!(header(&post, "title").bytes().all(|byte| (b' '..=b'~').contains(&byte)), "{text:?}");
        let fields: Vec<_> =
            form_urlencoded::parse(&signed(&form, &text, &about("", &text), 0).body).into_owned().collect();
        assert_eq!(fields, [("To".to_string(), text.clone()), ("Body".to_string(), text)]);
    }
    assert_eq!(header(&signed(&json, "", &about("", "é\nb"), 0), "title"), "=?UTF-8?B?w6kgYg==?=");
}

#[test]
fn the_default_body_describes_the_item_and_each_secret_signs_it() {
    let settings = "secret_file = 's'\nurl = 'http://a.test/{{credential}}'\ncredential_file = 'c'";
    let post = signed(&endpoint(settings), "+1555", &about("Disk", "full"), 17);
    let body: Value = serde_json::from_slice(&post.body).unwrap();
    assert_eq!([&body["type"], &body["timestamp"]], ["alert", "2027-01-15T08:00:00Z"]);
    let data = ["title", "text", "recipient", "url"].map(|field| body["data"][field].as_str().unwrap());
    assert_eq!(data, ["Disk (ann in ann & bob)", "full", "+1555", "https://chat.example.org/#ann%20%26%20bob/7"]);
    assert_eq!(
        [&*post.url, header(&post, "webhook-id"), header(&post, "webhook-timestamp")],
        ["http://a.test/k/1", "c-1-9", "17"]
    );
    assert_eq!(header(&post, "webhook-signature").split(' ').filter(|it| it.starts_with("v1,")).count(), 2);
}

#[test]
fn the_relay_gets_only_a_hash_and_an_id() {
    let post = relayed(&endpoint("kind = 'ntfy_relay'\nurl = 'https://relay.test/'"), "abc", &about("Disk", "full"));
    assert_eq!(post.url, "https://relay.test/ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_eq!((post.headers, post.body), (vec![("x-poll-id".into(), "000000000009-i".into())], Vec::new()));
}

#[test]
fn the_id_of_a_relayed_summary_counts_the_other_items() {
    let mut summary = about("Disk", "full");
    let Subject::Items { count, .. } = &mut summary.subject else { unreachable!() };
    *count = 8;
    let post = relayed(&endpoint("kind = 'ntfy_relay'\nurl = 'https://relay.test/'"), "abc", &summary);
    assert_eq!(header(&post, "x-poll-id"), "000000000009-i-7");
}

/// Returns a field of the form that an endpoint is sent.
fn form_field(settings: &str, notification: &Notification, name: &str) -> String {
    let post = signed(&endpoint(settings), "+1555", notification, 0);
    form_urlencoded::parse(&post.body).find(|(other, _)| other == name).unwrap().1.into_owned()
}

const PUSHOVER: &str = "preset = 'pushover'\ncredential_file = 'c'";
const TWILIO: &str = "preset = 'twilio'\ncredential_file = 'c'\nsender = '+1556'";
const LINK: &str = "https://chat.example.org/#ann%20%26%20bob/7";

#[test]
fn a_shortened_job_report_keeps_its_status_and_its_error() {
    let brief = Notification { is_brief: true, ..job_report() };
    let pagerduty = signed(&endpoint("preset = 'pagerduty'"), "", &job_report(), 0);
    let pagerduty: Value = serde_json::from_slice(&pagerduty.body).unwrap();
    let in_url = signed(&endpoint("secret_file = 's'\nurl = 'https://a.test/?{{text}}'"), "", &job_report(), 0).url;
    for (text, bytes_max) in [
        (form_field(PUSHOVER, &job_report(), "message"), 1024),
        (form_field(PUSHOVER, &brief, "message"), 101 + LINK.len()),
        (form_field(TWILIO, &job_report(), "Body"), 320),
        (form_field(TWILIO, &brief, "Body"), 320),
        (pagerduty["payload"]["summary"].as_str().unwrap().to_string(), 1024),
        (form_urlencoded::parse(in_url.split_once('?').unwrap().1.as_bytes()).next().unwrap().0.into_owned(), 1024),
    ] {
        assert!(text.contains("The job exited with 1 after 2s on db1.\n["), "{text}");
        assert!(text.contains("\nERROR: no space left on device") && text.len() <= bytes_max, "{text}");
    }
}

#[test]
fn any_other_text_loses_its_end_and_is_only_a_link_when_brief() {
    let text = "db1: the disk is full\n".repeat(100);
    let group = about("FIRING: DiskFull", &text);
    assert_eq!(form_field(PUSHOVER, &group, "message"), format!("{}…", &text[..1021]));
    assert_eq!(form_field(PUSHOVER, &Notification { is_brief: true, ..group }, "message"), LINK);
}

#[test]
fn a_text_message_has_320_characters_of_gsm_7_unless_the_operator_has_written_the_body() {
    let long = about("Disk", &"full ".repeat(300));
    let sms = form_field(TWILIO, &long, "Body");
    assert!(sms.len() == 320 && sms.is_ascii() && sms.ends_with(&format!("...\n{LINK}")), "{sms}");
    assert!(form_field(TWILIO, &job_report(), "Body").is_ascii());
    let titled_link = format!("Disk (ann in ann & bob)\n{LINK}");
    assert_eq!(form_field(TWILIO, &Notification { is_brief: true, ..long.clone() }, "Body"), titled_link);

    let own = |body: &str| form_field(&format!("{TWILIO}\nbody = 'Body={body}'"), &long, "Body");
    assert_eq!(own("{{summary:1080}}"), format!("{}…", &long.summary()[..1077]));
    assert_eq!(own("{{sms:160}}").len(), 160);
}
