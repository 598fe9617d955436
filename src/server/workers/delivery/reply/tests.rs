//! Tests of the presets' rules against replies in their services' formats, and of what a reason may disclose.

use serde_json::json;

use super::super::sample::{endpoint, with_credential};
use super::*;
use crate::util::rng::Rng;

const PAGERDUTY: &str = "preset = 'pagerduty'";
const PUSHOVER: &str = "preset = 'pushover'\ncredential_file = 'c'";
const TWILIO: &str = "preset = 'twilio'\ncredential_file = 'c'\nsender = 'OpsTeam'";
const TELEGRAM: &str = "preset = 'telegram'\ncredential_file = 'c'";
const CUSTOM: &str = "url = 'https://a.test'\nsecret_file = 's'";

fn reply(status: u16, body: &str) -> Reply {
    Reply { status, retry_after: None, body: body.into() }
}

/// Checks lines of the form `STATUS BODY => RESULT`.
#[track_caller]
fn check(settings: &str, cases: &str) {
    let endpoint = endpoint(settings);
    for case in cases.trim().lines() {
        let (sent, expected) = case.trim().split_once(" => ").unwrap();
        let result = match reply(sent[..3].parse().unwrap(), &sent[3..]).by_rules(&endpoint, "+12025550123") {
            Ok(acceptance) => format!("{acceptance:?}"),
            Err(error) if error.is_throttled() => format!("Throttled {error}"),
            Err(error) => format!("{:?} {error}", error.kind()),
        };
        assert_eq!(result, expected, "{sent}");
    }
}

#[test]
fn pushover_can_deny_delivery_with_status_200() {
    let cases = r#"
        200 {"status":1,"request":"647d2300"} => Accepted
        200 {"status":1,"info":"no active devices to send to"} => Rejected HTTP 200: no active devices to send to
        200 {"status":0} => Rejected HTTP 200: status 0
        200 {"status":0,"errors":["cut off => Accepted
        200 <html>OK</html> => Accepted
        400 {"user":"invalid","errors":["user is invalid"],"status":0} => Rejected HTTP 400: user is invalid
        400 {"message":"blank","errors":["message is blank"],"status":0} => TooLong HTTP 400: message is blank
        403 <html>Forbidden</html> => Permanent HTTP 403
        429 {"errors":["over the quota"],"status":0} => Rejected HTTP 429: over the quota
        500 => Temporary HTTP 500
    "#;
    check(PUSHOVER, cases);
}

#[test]
fn twilio_only_queues_a_text() {
    let cases = r#"
        201 {"status":"queued","error_code":null,"error_message":null} => Queued
        201 {"status":"failed","error_code":null} => Rejected HTTP 201: status failed
        201 {"status":"failed","error_code":30007,"error_message":"Filtered"} => Rejected HTTP 201: 30007: Filtered
        201 {"status":"que => Queued
        400 {"code":21610,"message":"Unsubscribed recipient"} => Rejected HTTP 400: 21610: Unsubscribed recipient
        400 {"code":21612,"message":"OpsTeam to (202) 555-0123"} => Rejected HTTP 400: 21612: [redacted] to ([redacted]
        400 {"code":21617,"message":"Too long"} => TooLong HTTP 400: 21617: Too long
        429 {"code":20429,"message":"Too many requests"} => Temporary HTTP 429: 20429: Too many requests
    "#;
    check(TWILIO, cases);
}

#[test]
fn telegram_and_pagerduty_reject_a_recipient_but_not_one_text() {
    let cases = r#"
        400 {"description":"upgraded","parameters":{"migrate_to_chat_id":-1001234567890}} => Rejected HTTP 400: upgraded
        400 {"description":"Bad Request: chat not found"} => Rejected HTTP 400: Bad Request: chat not found
        400 {"description":"Bad Request: message is too long"} => TooLong HTTP 400: Bad Request: message is too long
        403 {"description":"Forbidden: bot was blocked"} => Rejected HTTP 403: Forbidden: bot was blocked
    "#;
    check(TELEGRAM, cases);
    let cases = r#"
        202 {"status":"success","message":"Event processed"} => Accepted
        400 Invalid routing key => Rejected HTTP 400: Invalid routing key
        400 {"message":"Invalid","errors":["bad 'routing_key'"]} => Rejected HTTP 400: Invalid: bad 'routing_key'
        400 {"message":"Invalid","errors":["bad 'summary'"]} => TooLong HTTP 400: Invalid: bad 'summary'
        429 => Throttled HTTP 429, retry after 30 seconds
    "#;
    check(PAGERDUTY, cases);
}

#[test]
fn only_an_endpoint_with_rules_reads_the_body() {
    let cases = r#"
        200 {"status":0,"errors":["no"]} => Accepted
        302 moved => Permanent HTTP 302, and redirects are not followed
        400 {"user":"invalid","errors":["no"]} => TooLong HTTP 400
    "#;
    check(CUSTOM, cases);
    check(&format!("{PUSHOVER}\nreplies = []\nerror_fields = []"), cases);

    let rules = "[{ status = 409, result = 'accepted' }, { status = '2XX', contains = 'Busy', result = 'retry' }]";
    let cases = "409 duplicate => Accepted\n200 BUSY => Temporary HTTP 200: BUSY\n404 gone => Permanent HTTP 404: gone";
    check(&format!("{CUSTOM}\nerror_fields = ['']\nreplies = {rules}"), cases);
}

#[test]
fn retry_after_overrides_a_rejection() {
    let delay = Span::from_ms(7000);
    let throttled = Reply { retry_after: Some(delay), ..reply(429, "") };
    assert_eq!(throttled.by_rules(&endpoint(PUSHOVER), "").unwrap_err().kind(), FailureKind::Throttled(delay));
}

#[test]
fn any_reason_is_one_short_line_without_credentials_recipients_or_phone_numbers() {
    let twilio = with_credential(endpoint(TWILIO), "ACcount:pass/word");
    let long = "x ".repeat(35);
    let private = [
        "ACcount:pass/word",
        "pass%2Fword",
        "PASS/\x1b[1mWORD",
        "QUNjb3VudDpwYXNzL3dvcmQ=",
        "@oncall",
        "%40oncall",
        "OpsTeam",
        "+44 20 7946 0958",
        "(202) 555-0123",
    ];
    let other = [" ", "é", "\r\n", "\0", "\"", ": ", "to", "😀", &long];
    for seed in 0..3000 {
        let mut rng = Rng::new(seed);
        let pieces = [&private[..], &other].concat();
        let message: String = (0..rng.below(12)).map(|_| *rng.pick(&pieces).unwrap()).collect();
        let body = json!({"code": 21211, "message": message}).to_string();
        let error = reply(400, &body).by_rules(&twilio, "@oncall").unwrap_err().to_string();
        assert!(error.starts_with("HTTP 400: 21211") && !error.contains(char::is_control), "seed {seed}: {error}");
        assert!(error.len() <= limits::DELIVERY_ERROR_BYTES_MAX, "seed {seed}: {error}");
        for part in ["acc", "pas", "word", "qun", "onc", "ops", "44", "79", "09", "20", "55"] {
            assert!(!error.to_lowercase().contains(part), "seed {seed}: {error}");
        }

        let end = rng.below(body.len() as u64) as usize;
        let truncated = Reply { body: body.as_bytes()[..end].to_vec(), ..reply(201, "") };
        assert_eq!(truncated.by_rules(&twilio, "@oncall"), Ok(Acceptance::Queued), "seed {seed}");
    }
}
