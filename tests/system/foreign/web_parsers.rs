//! Compares each parser that exists in both Rust and the web UI on generated input. Node.js runs the web UI's side, through
//! `tests/page/parsers.mjs`. `SYNCNET_PARSER_SEED` selects other inputs.

use std::collections::BTreeSet;
use std::io::Write;
use std::process::Stdio;
use std::sync::Once;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::{Value, json};
use syncnet::chat::admission::fold_user;
use syncnet::chat::command::{self, Stamp};
use syncnet::cli::commands::chat::input::{self, ChatInput, MessageCommand, NotificationCommand};
use syncnet::cli::commands::search;
use syncnet::cli::commands::time::LocalClock;
use syncnet::internals::{AlertChange, DestinationRequest, Target, find_mentions, format_period};
use syncnet::model::{Amendment, Name, Operation, Search, SequencedOperation};
use syncnet::protocol::wire;
use syncnet::types::{Lamport, RoomId};
use syncnet::util::plain_text::without_sequences;
use syncnet::util::rng::Rng;

use crate::support::environment::{isolated, toolchain};
use crate::support::package_dir;
use crate::support::skip::is_installed;

const INPUTS_PER_PATTERN: usize = 600;
const SPACE: &str = "{ | | |  |\t|\u{a0}}";
/// Letters with special rules for case, normalization or word boundaries.
const LETTER: &str =
    "{a|A|ａ|𝐚|ß|ẞ|ss|σ|ς|Σ|é|e\u{301}|e|İ|ı|i|ﬁ|fi|ħ|h|Ø|o|æ|ae|請|か|が|か\u{3099}|ｶ|カ|က|ש|ש\u{5b8}|क|क\u{94d}|1|①}";

/// Generates a text from a pattern, in which `{a|b}` is a random choice. Choices can be nested.
fn generate(pattern: &str, rng: &mut Rng) -> String {
    let mut text = pattern.to_string();
    while let Some(end) = text.find('}') {
        let start = text[..end].rfind('{').expect("balanced braces");
        let choice = rng.pick(&Vec::from_iter(text[start + 1..end].split('|'))).expect("a choice").to_string();
        text.replace_range(start..=end, &choice);
    }
    text
}

fn run_in_node(request: &Value) -> Vec<Value> {
    static DEFINITIONS: Once = Once::new();
    DEFINITIONS.call_once(|| {
        assert!(toolchain(package_dir().join("scripts/test/web_definitions.sh")).status().unwrap().success());
    });
    let script = package_dir().join("tests/page/parsers.mjs");
    let mut node = isolated("node").arg(script).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    node.stdin.take().unwrap().write_all(request.to_string().as_bytes()).unwrap();
    serde_json::from_slice(&node.wait_with_output().unwrap().stdout).expect("results from Node.js")
}

/// Asserts that the web UI's `parser` returns the same as `rust`, which returns null for an input that it rejects.
fn compare(parser: &str, context: Value, patterns: &[&str], rust: impl Fn(&str) -> Value) {
    if !is_installed("node", &["--version"]) {
        return;
    }
    let seed = std::env::var("SYNCNET_PARSER_SEED").map_or(1, |seed| seed.parse().expect("a numeric seed"));
    let (mut rng, mut inputs) = (Rng::new(seed), BTreeSet::new());
    for pattern in patterns {
        let generated = Vec::from_iter((0..INPUTS_PER_PATTERN).map(|_| generate(pattern, &mut rng)));
        let first = rust(&generated[0]);
        assert!(generated.iter().any(|input| rust(input) != first), "{pattern} always gives {first}");
        inputs.extend(generated);
    }
    let results = run_in_node(&json!({"parser": parser, "inputs": inputs, "context": context}));
    assert_eq!(results.len(), inputs.len());
    let mut differences = Vec::from_iter(inputs.iter().zip(results).filter_map(|(input, found)| {
        let expected = rust(input);
        (found != expected).then(|| format!("{input:?}: Rust {expected}, JavaScript {found}"))
    }));
    differences.sort_by_key(String::len);
    let count = differences.len();
    let examples = Vec::from_iter(differences.into_iter().step_by(1 + count / 20)).join("\n");
    assert!(count == 0, "SYNCNET_PARSER_SEED={seed}, {context}: {count} of {} differ:\n{examples}", inputs.len());
}

/// An article before a number is left out: for compatibility, the terminal reads `a 5m` as `15m`. The web UI rejects it.
#[test]
fn durations_agree() {
    let unit = "{ms|s|sec|Seconds|m|M|mins|h|hr|hours|d|day|w|weeks|month|é|}";
    let term = format!("{{|||+}}{{0|1|5|90|007|1.5|.5|2.|0.0005|1.1|4.35|1,5|1e3|-1|.|1 2}}{{|{SPACE}}}{unit}");
    let patterns = [&*term, &format!("{term}{{| |,}}{term}"), &format!("{{a|An|and}}{{| |  }}{unit}")];
    compare("duration", Value::Null, &patterns, |text| match input::parse(&format!("/since {text}")) {
        ChatInput::Since(Some(span)) => json!(span.as_ms()),
        _ => Value::Null,
    });
}

#[test]
fn formatted_durations_agree() {
    let pattern = "{0|1|6|15|36|54|864|1728|6048}{|0}{|00}{|000}";
    compare("period", Value::Null, &[pattern], |ms| json!(format_period(ms.parse().unwrap())));
}

/// A time with neither a date nor a colon is left out: the terminal reads `2026` as 20:26. The web UI rejects it.
#[test]
fn times_agree() {
    let time = "{0|2|02|8|08|12|23|24}{|:00|:30|:30|:5|:60|:30:15|:59:60|:30:15.25|:30:15.9996}{||||am| pm| PM}";
    let offset = "{||||||Z| z| UTC| GMT|+01:00| -0500| +0530|+03| +99:00}";
    let numeric = "{2026|2026|2024|1969|0026|26}{-|-|/}{1|02|03|10|12|13}{-|-|/}{0|1|01|25|29|31}";
    let (month, day) = ("{Jan|feb|March|oct|dec|ma|sept}", "{1|01|20|25|29|31}");
    let named = format!("{{||Sun |tuesday, }}{{{month} {day}|{day} {month}}}");
    let date = format!("{{{numeric}|{named}{{|| 2026|, 2024| 26}}|{{today|Yesterday|sun|Monday|thurs|tu|tomorrow}}}}");
    let patterns: [&str; 7] = [
        &format!("{{||at }}{time}{offset}"),
        &format!("{{||--- |-}}{date}{{|| ---| UTC}}"),
        &format!("{date}{{{SPACE}|, | at }}{time}{offset}"),
        &format!(
            "{{2026-12-01|20261201|20260329|2026-1201|20261301}}{{|{{T|t| }}{{{time}|08|0230|083015|083015.5|08:3015}}{offset}}}"
        ),
        &format!("{named} {time} {{UTC|GMT|CET|CEST|EST|IST|+03|-0330|+01:00}}{{| 2026}}"),
        "{||-}{now|10m|.5h|an hour|1h 30m|999999w|10}{|| ago|ago| AGO}",
        "{|@}{0|8|08|2460|1797732000|2026120108|179773200|999999999999|1797732000000}",
    ];
    for (zone, now) in [
        ("Europe/Berlin", "2026-12-20T02:00:00Z"),
        ("Europe/Berlin", "2026-10-25T23:30:00Z"),
        ("America/New_York", "2025-03-10T02:00:00Z"),
    ] {
        let now: Timestamp = now.parse().unwrap();
        let clock = LocalClock::new(TimeZone::get(zone).unwrap(), now);
        compare("time", json!({"zone": zone, "now": now.as_millisecond()}), &patterns, |text| {
            let period = clock.parse_period(text, now, None);
            period.map_or(Value::Null, |period| json!({"start": period.start, "length": period.end - period.start}))
        });
    }
}

#[test]
fn folded_names_agree() {
    compare("name", Value::Null, &[&LETTER.repeat(3)], |name| json!(&*fold_user(name).unwrap().folded));
}

#[test]
fn mentions_agree() {
    let names = ["ann", "ann/ops", "ann-bot", "strasse", "zoé", "νικοσ", "請"];
    let mention = "{@|@|＠|و@}{ann|ANN|ａnn|ann/ops|ann-bot|Straße|zoe\u{301}|ΝΙΚΟΣ|請|}";
    let piece = format!("{{{mention}|{mention}|{SPACE}|{LETTER}|{{`|``|```|\n}}|{{-|_|.|,|(|。|://|http://|www.}}}}");
    let patterns = [&*piece.repeat(3), &piece.repeat(10)];
    compare("mentions", json!({"names": names}), &patterns, |text| json!(find_mentions(text, &names)));
}

/// Only complete sequences are compared: a message with an incomplete one is rejected, but a preview may end in one.
#[test]
fn removal_of_terminal_sequences_agrees() {
    let piece =
        "{a|é|[|\n|\x07|{\x1b[|\u{9b}}{|0|1;31|?25}{m|K| q}|\x1b{]|P|_}{|0;title}{\x07|\x1b\\|\u{9c}}|\x1b{(B|7|c}}";
    compare("plain_text", Value::Null, &[&piece.repeat(4)], |text| json!(without_sequences(text)));
}

/// Only the web UI has `has:file`.
#[test]
fn search_queries_agree() {
    let now: Timestamp = "2026-12-20T02:00:00Z".parse().unwrap();
    let clock = LocalClock::new(TimeZone::UTC, now);
    let quote = "{||||\"|{“|”|„}}";
    let filter = "{||||from:|IN:|after:|before:|Contains:|http:}";
    let term = format!("{{||{quote}}}{filter}{quote}{{disk|link down|@ann|10m|dec 1|4:00| |}}{quote}{{|||*}}");
    compare("query", json!({"now": now.as_millisecond()}), &[&term, &format!("{term}{SPACE}{term}")], |text| {
        let query = search::parse_query(&search::split(text), &clock, now);
        query.map_or(Value::Null, |query| json!([query.words, query.user, query.room, query.since_ms, query.until_ms]))
    });
}

#[test]
fn the_web_ui_highlights_what_the_server_finds() {
    let separator = "{| |  |\n|-|_|'|’|´|′|*}";
    let patterns: [&str; 4] = [
        &format!("{LETTER}{{|*}}={LETTER} {LETTER} {LETTER}{LETTER}"),
        &format!("{{|contains:}}x{{|*}}={{|{LETTER}}}x{{|{LETTER}}}"),
        &format!("a{separator}b{{|*}}=A{separator}b{{|c}}"),
        &format!("a{{-|{separator}*}}=a{separator}{{|b}}"),
    ];
    compare("match", Value::Null, &patterns, |input| {
        let (term, text) = input.split_once('=').unwrap();
        let mut entry = wire::entry::payload(&Stamp { lamport: Lamport(1), time_ms: 1, age_ms: 1 }, &[]).to_vec();
        let act = Operation::Post { room: RoomId(1), text: text.into(), dedup: None };
        let post = SequencedOperation { head: Default::default(), user: "ann".into(), act };
        wire::command::encode_into(&command::Command::Act(post), &mut entry);
        let search = Search { words: vec![term.to_string()], ..Search::default() };
        json!(!wire::search::PreparedQuery::new(&search, None, None).find(&entry).is_empty())
    });
}

/// Names, cron fields and zones are valid, because the web UI leaves their validation to the server.
#[test]
fn command_arguments_agree() {
    let time = "{0s|1s|9s|10s|59s|1m|5M|.5h|1h30m|24h|25h|366d|367d|5}";
    let users = "{ann|@bob|ann,bob|ann, @5m|@repeat|off|a b c d e f g h i j k l m n o p{| q}}";
    let step = format!("{time}{SPACE}{{{users}|ann|}}{{ |, |,}}");
    let patterns: [&str; 10] = [
        &format!("{{/|/|/| /|//|}}{{msg|TELL|dm|mgs}}{SPACE}{}", "{ann|@bob|＠cy|@|,| | |hi}".repeat(5)),
        &format!("/reply-to {}", "{disk|full|\"| }".repeat(6)),
        &format!("/remind {time}{{|{SPACE}disk full}}"),
        &format!("/escalate {{OFF|{step}|{step}{step}}}{{|| repeat| Repeat {time}{{|| ann}}}}"),
        "/escalate 1m a, 2m b, 3m c, 4m d{|, 5m e}{|, 6m f}",
        &format!("/oncall {{,|{users}}}{{|,|{SPACE}{users}}}"),
        &format!(
            "/monitor job{SPACE}{{||every |grace }}{{{time}|{time}|{{Pause|resume|remove}}}}{{|{{| Grace}} {time}}}"
        ),
        &format!(
            "/monitor job {{0 3 * * 1-5|'*/5 * * * *'|@daily}}{{| UTC| Europe/Berlin}}{{| grace}}{{| {time}}}{{||| 1h}}"
        ),
        "/destination {test|Remove|add|list}{| 1| 007| +2| -1| x| 1.5}{|| 2}",
        &format!(
            "/destination add sms{{|{SPACE}+49{SPACE}170}}{{|| duty| DUTY}}{{| priority| PRIORITY}}{{| {{0|3|6|+4|-1|256|2.0|0x2|x}}}}{{|| duty}}"
        ),
    ];
    compare("command", Value::Null, &patterns, |line| match input::parse(line) {
        ChatInput::Wrong(_) => Value::Null,
        ChatInput::Text(text) => json!(text),
        ChatInput::Tell(recipients, text) => json!({"recipients": recipients, "text": text}),
        ChatInput::Messages(MessageCommand::ReplyTo { words, text }) => json!({"words": words, "text": text}),
        ChatInput::Amend(Amendment::Reminder { every_ms, .. }, words) => json!({"every_ms": every_ms, "words": words}),
        ChatInput::Notifications(NotificationCommand::SetEscalation(after, users)) => {
            let step = (!users.is_empty()).then(|| json!({"after_ms": after.as_ms(), "users": users}));
            json!({"steps": step.as_slice(), "repeat_ms": null})
        }
        ChatInput::Notifications(NotificationCommand::Configure(change)) => change_json(change),
        ChatInput::Notifications(NotificationCommand::Destinations(request)) => request_json(request),
        other => panic!("{line}: {other:?}"),
    });
}

fn change_json(change: AlertChange) -> Value {
    let names = |users: &[Name]| json!(Vec::from_iter(users.iter().map(|user| &*user.shown)));
    match change {
        AlertChange::Escalation { steps, repeat_ms } => {
            let steps = steps.iter().map(|(after_ms, users)| json!({"after_ms": after_ms, "users": names(users)}));
            json!({"steps": Vec::from_iter(steps), "repeat_ms": repeat_ms})
        }
        AlertChange::OnCall(users) => json!({"users": names(&users)}),
        AlertChange::Monitor(name, change) => json!({"name": &*name.shown, "change": change}),
        AlertChange::MonitorCron { name, schedule, grace_ms, .. } => {
            let tz = Some(schedule.zone).filter(|zone| !zone.is_empty());
            let cron = json!({"schedule": schedule.expression, "tz": tz, "grace_ms": grace_ms});
            json!({"name": &*name.shown, "change": {"cron": cron}})
        }
        other => panic!("{other:?}"),
    }
}

fn request_json(request: DestinationRequest) -> Value {
    let (kind, destination) = match request {
        DestinationRequest::Add(Target::Endpoint { name, recipient }, priority) => {
            ("add_destination", json!({"endpoint": name, "recipient": recipient, "priority": priority}))
        }
        DestinationRequest::AddForDuty(Target::Endpoint { name, recipient }, priority) => {
            ("add_destination", json!({"endpoint": name, "recipient": recipient, "priority": priority, "duty": true}))
        }
        DestinationRequest::Test(id) => ("test_destination", json!(id)),
        DestinationRequest::Remove(id) => ("remove_destination", json!(id)),
        other => panic!("{other:?}"),
    };
    json!({"type": kind, "destination": destination})
}
