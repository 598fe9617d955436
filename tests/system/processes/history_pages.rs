//! Old messages in their current state, with `tail` and over HTTP.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};

use super::threads::{field, log_in, single_server, syncnet};
use crate::support::cluster::{Cluster, Options};

fn get(cluster: &Cluster, query: &str) -> Value {
    serde_json::from_str(&cluster.get("server1", &format!("/api/v1/messages?room=lobby&{query}"))).unwrap()
}

#[test]
fn changes_show_however_much_later_they_were_made() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    ann.submit(&json!({"post": {"room": 1, "text": "password hunter2"}}));
    syncnet(&cluster, &["send", "--replace", "duty", "lobby", "mara"]).code(0);
    ann.submit(&json!({"post": {"room": 1, "text": "oops"}}));
    cluster.syncnet(&["-u", "ci", "send", "lobby"], &"line\n".repeat(1200)).code(0);
    syncnet(&cluster, &["send", "--replace", "duty", "lobby", "omar"]).code(0);
    for text in ["hunter3", "see the vault"] {
        ann.submit(&json!({"edit": {"room": 1, "seq": 1, "text": text}}));
    }
    ann.submit(&json!({"delete": {"room": 1, "seq": 3}}));

    let tail = |args: &[&str]| syncnet(&cluster, &[&["tail", "--no-follow", "lobby"], args].concat()).code(0);
    for (option, keeps_replaced) in [("--count=3", false), ("--stale", false), ("--markdown", true)] {
        let text = tail(&["--after=0", option]).stdout;
        let counts = ["see the vault", "hunter", "mara"].map(|word| text.matches(word).count());
        assert_eq!(counts, [1, 0, usize::from(keeps_replaced)], "{option}");
    }
    assert_eq!(tail(&["--after=0", "--count=1", "--json"]).texts("text"), ["password hunter2"]);
    let export = tail(&["--export", "--json"]);
    assert_eq!(export.texts("text"), [&["see the vault"][..], &["line"; 1200], &["omar"]].concat());
    assert_eq!(field(&json!(export.json()[..1]), "edited_by"), json!(["ann"]));
    for format in ["--no-follow", "--markdown"] {
        let text = tail(&["--export", format]).stdout;
        let counts = ["see the vault (edited)", "hunter", "mara", "oops", "line"].map(|it| text.matches(it).count());
        assert_eq!(counts, [1, 0, 0, 0, 1200], "{format}");
    }
    syncnet(&cluster, &["tail", "--export", "--last=3", "lobby"]).code(2);
    syncnet(&cluster, &["tail", "--export", "nowhere"]).code(1);
    let around = tail(&["--around=2", "--json"]);
    assert_eq!(around.texts("text"), [&["see the vault"][..], &["line"; 9], &["omar"]].concat());
    assert!(around.stderr.contains("message 2 was replaced"));
    assert_eq!(tail(&["--around=600", "--json"]).numbers("seq"), Vec::from_iter(590..=610));

    let page = get(&cluster, "around=3&limit=4");
    assert_eq!(field(&page["messages"], "message"), json!(["see the vault", "line", "omar"]));
    assert_eq!(json!([page["older"], page["more"], page["messages"][0]["edited_by"]]), json!([null, 4, "ann"]));
    for (parameter, start, cursor) in [("after", "0", "more"), ("before", "end", "older")] {
        let (mut at, mut numbers) = (start.to_string(), Vec::new());
        while at != "null" {
            let page = get(&cluster, &format!("{parameter}={at}&limit=200"));
            numbers.extend(page["messages"].as_array().unwrap().iter().map(|message| message["seq"].as_u64().unwrap()));
            at = page[cursor].to_string();
        }
        numbers.sort_unstable();
        assert_eq!(numbers, Vec::from_iter([1].into_iter().chain(4..=1204)), "{parameter}");
    }
    for query in ["before=0", "before=1", "after=1204", "after=18446744073709551615"] {
        assert_eq!(get(&cluster, query)["messages"], json!([]), "{query}");
    }
    for query in ["", "before=3&after=1", "around=x", "after=0&limit=0", "after=0&limit=201"] {
        let response =
            cluster.http_request("server1", &format!("GET /api/v1/messages?room=lobby&{query} HTTP/1.0\r\n"));
        assert!(response.starts_with("HTTP/1.1 400"), "{query}: {response}");
    }
}

#[test]
fn an_export_outlives_its_server_and_loses_no_message_that_is_replaced_meanwhile() {
    let mut cluster = Cluster::start(Options::default());
    let lines = format!("{}\n", "x".repeat(500)).repeat(600);
    let send = |cluster: &Cluster, args: &[&str], input: &str| {
        cluster.syncnet(&[&["-u", "ci", "send"], args].concat(), input).code(0);
    };
    send(&cluster, &["ops"], &lines);
    send(&cluster, &["--replace", "duty", "ops"], "mara\n");
    send(&cluster, &["ops"], &lines);
    let mut command =
        cluster.command("syncnet", &["tail", "--export", "--json", "-s", &cluster.address("server3"), "ops"]);
    let mut export = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut output = BufReader::new(export.stdout.take().unwrap()).lines().map(Result::unwrap);
    // The first page does not fit in the pipe, so the export waits here.
    let first = output.next();
    send(&cluster, &["ops"], &lines);
    send(&cluster, &["--replace", "duty", "ops"], "omar\n");
    cluster.kill("server3");
    let seq = |line: String| serde_json::from_str::<Value>(&line).unwrap()["seq"].as_u64().unwrap();
    assert_eq!(Vec::from_iter(first.into_iter().chain(output).map(seq)), Vec::from_iter((1..=600).chain(602..=1802)));
    assert!(export.wait().unwrap().success());

    cluster.kill("server2");
    assert_eq!(cluster.syncnet(&["tail", "--export", "ops"], "").code(4).stdout, "");
}

#[test]
fn the_last_messages_are_found_behind_any_number_of_versions_and_other_events() {
    let cluster = single_server();
    cluster.syncnet(&["-u", "ci", "send", "lobby"], "one\ntwo\nthree").code(0);
    cluster.syncnet(&["-u", "ci", "send", "--replace", "load", "lobby"], &"busy\n".repeat(10_100)).code(0);
    let mut ann = log_in(&cluster, "ann", "1");
    for n in 0..520 {
        let ack = ann.submit(&json!({"react": {"room": 1, "seq": 1, "sign": "+1", "on": n % 2 == 0}}));
        assert_eq!(ack["code"], Value::Null);
    }
    let tail = syncnet(&cluster, &["tail", "--no-follow", "--json", "--last=3", "lobby"]).code(0);
    assert_eq!(tail.texts("text"), ["two", "three", "busy"]);
    assert_eq!(field(&get(&cluster, "before=end")["messages"], "seq"), json!([10_103]));
}

#[test]
fn an_alert_that_fires_again_is_listed_beside_its_resolved_occurrence() {
    let cluster = single_server();
    for (priority, text) in [("5", "down"), ("3", "up"), ("5", "down again")] {
        syncnet(&cluster, &["send", "--replace", "db", "--priority", priority, "lobby", text]).code(0);
    }
    assert_eq!(field(&get(&cluster, "before=end")["messages"], "message"), json!(["up", "down again"]));
}

/// Fires an alert again by id, and then replaces a version of its earlier occurrence.
/// Returns the last page of history, and the ids of the first resolution and the first version.
fn replace_an_earlier_occurrence(level: u8) -> (Value, [String; 2]) {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    cluster.launch_under("server1", &["env", &format!("SYNCNETD_MAX_LEVEL={level}")]);
    cluster.await_leader("server1");
    let send = |key: &str, priority, text| {
        syncnet(&cluster, &["send", "--replace", key, "--priority", priority, "lobby", text]).code(0);
        get(&cluster, "before=end&limit=1")["messages"][0]["id"].as_str().unwrap().to_string()
    };
    let first = send("db", "5", "down");
    let (resolution, update) = (send("db", "3", "up"), send("db", "3", "still up"));
    send(&resolution, "5", "down again");
    // The page lacks the version that this one names.
    send(&update, "3", "was up");
    let request = json!({"type": "messages", "id": 9, "room": 1, "select": {"history": {"at": "end", "before": 2}}});
    let page = log_in(&cluster, "ann", "1").request(&request, "messages");
    (page, [resolution, first])
}

#[test]
fn a_replacement_by_id_resolves_the_latest_occurrence() {
    let (page, _) = replace_an_earlier_occurrence(9);
    assert_eq!(field(&page["items"], "text"), json!(["", "was up"]));
    assert_eq!(page["items"][0]["priority"], 5);
    assert_eq!(page["items"][0]["message"].as_str().unwrap(), page["items"][1]["message"]);
}

#[test]
fn at_level_8_an_alert_that_fires_again_by_id_is_not_resolved_by_a_version_of_the_earlier_occurrence() {
    let (page, [resolution, first]) = replace_an_earlier_occurrence(8);
    assert_eq!(field(&page["items"], "text"), json!(["", "", "down again", "was up"]));
    assert_eq!(field(&page["items"], "key"), json!(["db", "db", resolution, first]));
}

#[test]
fn each_stream_of_a_renamed_room_has_the_name_that_it_asked_for() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    let room = ann.submit(&json!({"create": {"room": "old"}}))["room"].clone();
    let subscribe = |name: &str| {
        let mut stream = TcpStream::connect(cluster.http("server1")).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        write!(stream, "GET /{name}/json?since=all HTTP/1.0\r\n\r\n").unwrap();
        BufReader::new(stream).lines().map(Result::unwrap).filter(|line| line.contains(r#""event":"message""#))
    };
    let mut old = subscribe("old");
    ann.submit(&json!({"post": {"room": room, "text": "one"}}));
    old.next().unwrap();
    ann.submit(&json!({"title": {"room": room, "name": "new"}}));
    ann.submit(&json!({"post": {"room": room, "text": "two"}}));
    assert!(subscribe("new").take(2).all(|line| line.contains(r#""topic":"new""#)));
    assert!(old.next().unwrap().contains(r#""topic":"old""#));
}
