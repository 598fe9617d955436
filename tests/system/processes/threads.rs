//! Replies, threads and pins on every interface, and the names and times that people type.

use serde_json::{Value, json};

use super::files_websocket::Client;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};

pub(super) fn single_server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

pub(super) fn syncnet(cluster: &Cluster, args: &[&str]) -> RunOutput {
    cluster.syncnet(&[&["-u", "ci"], args].concat(), "")
}

/// Registers an account over the WebSocket API, and opens its session.
pub(super) fn log_in(cluster: &Cluster, name: &str, digit: &str) -> Client {
    log_in_with(Client::connect(cluster), name, digit)
}

pub(super) fn log_in_with(mut client: Client, name: &str, digit: &str) -> Client {
    let key = digit.repeat(64);
    let register =
        json!({"type": "register", "id": 1, "once": 1, "name": name, "password": "correct horse", "key": key});
    client.request(&register, "account");
    client.request(&json!({"type": "open", "name": name, "key": key, "secret": digit.repeat(32)}), "opened");
    client
}

pub(super) fn field(objects: &Value, name: &str) -> Value {
    objects.as_array().unwrap().iter().map(|object| object[name].clone()).collect()
}

#[test]
fn a_thread_and_the_pins_are_the_same_on_every_interface() {
    let cluster = Cluster::start(Options::default());
    let mut ann = log_in(&cluster, "ann", "1");
    let room = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    ann.submit(&json!({"post": {"room": room, "text": "db1 is **dwon**"}}));
    ann.submit(&json!({"post": {"room": room, "text": "unrelated"}}));
    ann.submit(&json!({"post": {"room": room, "text": "by WebSocket", "reply_to": 1}}));
    syncnet(&cluster, &["send", "--reply-to", "1", "ops", "by send"]).code(0);
    let posted = cluster.http_request("server2", "POST /ops?message=by+HTTP&tags=db HTTP/1.0\r\nReply-To: 1\r\n");
    assert!(posted.contains(r#""seq":5,"reply_to":1"#), "{posted}");
    ann.submit(&json!({"post": {"room": room, "text": "wrong", "reply_to": 1}}));
    ann.submit(&json!({"post": {"room": room, "text": "another thread", "reply_to": 2}}));
    ann.submit(&json!({"edit": {"room": room, "seq": 1, "text": "db1 is **down**"}}));
    for (seq, on) in [(6, true), (1, true), (2, true), (4, true), (2, false)] {
        assert_eq!(ann.submit(&json!({"pin": {"room": room, "seq": seq, "on": on}}))["code"], Value::Null);
    }
    ann.submit(&json!({"delete": {"room": room, "seq": 6}}));

    let texts = ["db1 is **down**", "by WebSocket", "by send", "by HTTP"];
    let thread = syncnet(&cluster, &["tail", "--thread", "1", "--json", "ops"]).code(0);
    assert_eq!(thread.texts("text"), texts);
    assert_eq!(field(&thread.json().into(), "reply_to"), json!([null, 1, 1, 1]));
    assert_eq!(syncnet(&cluster, &["tail", "--pinned", "--json", "ops"]).code(0).numbers("seq"), [1, 4]);
    assert!(syncnet(&cluster, &["tail", "--no-follow", "ops"]).stdout.contains("ci: (re: message 1) by send\n"));

    let get =
        |query| serde_json::from_str::<Value>(&cluster.get("server3", &format!("/api/v1/messages?room=ops&{query}")));
    let thread = get("thread=1").unwrap();
    assert_eq!((field(&thread["messages"], "message"), &thread["more"]), (json!(texts), &Value::Null));
    assert_eq!((&thread["messages"][0]["edited_by"], &thread["messages"][3]["tags"]), (&json!("ann"), &json!(["db"])));
    assert_eq!(field(&get("pinned=1").unwrap()["messages"], "seq"), json!([1, 4]));
    assert_eq!(field(&get("seq=7,6,2,99").unwrap()["messages"], "seq"), json!([2, 7]));

    let items =
        &ann.request(&json!({"type": "messages", "id": 2, "room": room, "select": {"thread": 1}}), "messages")["items"];
    assert_eq!(field(items, "event"), json!(["message", "edited", "message", "message", "notice"]));
    assert_eq!(items[1]["markup"], json!(["db1 is ", {"type": "bold", "children": ["down"]}]));
    assert_eq!(syncnet(&cluster, &["search", "reply"]).code(0).stdout, "", "the reference is not a word");
}

#[test]
fn pins_and_threads_follow_the_versions_of_a_message() {
    let cluster = single_server();
    for args in [
        ["--replace", "db", "healthy"],
        ["--reply-to", "1", "good"],
        ["--replace", "db", "DOWN"],
        ["--reply-to", "3", "bad"],
    ] {
        syncnet(&cluster, &["send", args[0], args[1], "lobby", args[2]]).code(0);
    }
    log_in(&cluster, "ann", "1").submit(&json!({"pin": {"room": 1, "seq": 1, "on": true}}));
    let texts = |args: &[&str]| syncnet(&cluster, &[&["tail", "--json", "lobby"], args].concat()).code(0).texts("text");
    assert_eq!(texts(&["--pinned"]), ["DOWN"]);
    assert_eq!(texts(&["--thread", "1"]), ["healthy", "good", "DOWN", "bad"]);
    assert_eq!(texts(&["--thread", "3"]), ["good", "DOWN", "bad"]);
    assert!(syncnet(&cluster, &["send", "--reply-to", "9", "lobby", "x"]).code(0).stderr.contains("no message 9"));
}

#[test]
fn a_long_thread_is_paged_and_a_private_one_is_hidden() {
    let cluster = single_server();
    syncnet(&cluster, &["send", "ops", "question"]).code(0);
    let lines: Vec<String> = (0..130).map(|n| format!("{n} {}", "x".repeat(if n < 60 { 3000 } else { 1 }))).collect();
    cluster.syncnet(&["-u", "ci", "send", "--reply-to", "1", "ops"], &lines.join("\n")).code(0);
    assert_eq!(syncnet(&cluster, &["tail", "--thread", "1", "--json", "ops"]).code(0).texts("text")[1..], lines);

    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let room = ann.submit(&json!({"gather": {"name": "plans", "people": []}}))["room"].clone();
    ann.submit(&json!({"post": {"room": room, "text": "secret"}}));
    let request = json!({"type": "messages", "id": 2, "room": room, "select": {"numbers": [1]}});
    assert_eq!(bob.request(&request, "refused")["code"], "no_such_room");
    assert!(
        cluster
            .http_request("server1", "GET /api/v1/messages?room=plans&seq=1 HTTP/1.0\r\n")
            .starts_with("HTTP/1.1 404")
    );
    assert_eq!(ann.request(&request, "messages")["items"][0]["text"], "secret");
}

#[test]
fn connected_users_are_online_in_the_directory_and_in_direct_messages() {
    let cluster = single_server();
    let (mut ann, _bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let register = json!({"type": "register", "id": 1, "once": 1, "name": "cy", "password": "correct horse", "key": "3".repeat(64)});
    Client::connect(&cluster).request(&register, "account");
    let users = ann.request(&json!({"type": "users", "id": 2, "after": "ANN"}), "users");
    assert_eq!(users["users"], json!([{"name": "bob", "online": true}, {"name": "cy", "online": false}]));
    assert_eq!(
        Client::connect(&cluster).request(&json!({"type": "users", "id": 2}), "refused")["code"],
        "login_needed"
    );
    let room = ann.submit(&json!({"gather": {"people": ["@bob", "cy"]}}))["room"].clone();
    let who = ann.request(&json!({"type": "who", "id": 3, "room": room}), "who");
    assert_eq!((&who["here"], &who["away"]), (&json!(["ann", "bob"]), &json!(["cy"])));
}

#[test]
fn a_hash_sign_names_the_plain_room_unless_a_room_has_that_name() {
    let cluster = single_server();
    for (room, text) in [("ops", "one"), ("#ops", "Café two"), ("#irc", "three"), ("irc", "four"), ("#irc", "five")] {
        syncnet(&cluster, &["send", room, text]).code(0);
    }
    let texts = |args: &[&str]| syncnet(&cluster, &[args, &["--json"]].concat()).code(0).texts("text");
    assert_eq!(texts(&["tail", "--no-follow", "#ops"]), ["one", "Café two"]);
    assert_eq!(texts(&["tail", "--no-follow", "#irc"]), ["three", "five"]);
    assert_eq!(texts(&["search", "in:#ops", "from:@ci", "\"cafe tw*\""]), ["Café two"]);
    assert_eq!(texts(&["search", "in:#irc"]), ["five", "three"]);
    assert!(!syncnet(&cluster, &["search", "in:nope", "x"]).code(1).stderr.contains("create"));
    assert_eq!(syncnet(&cluster, &["--rooms", "--json"]).code(0).texts("room"), ["lobby", "ops", "#irc", "irc"]);
}

#[test]
fn a_time_range_includes_its_last_day_and_an_export_says_what_it_lacks() {
    let cluster = single_server();
    cluster.syncnet(&["-u", "ci", "send", "ops"], &"line\n".repeat(12)).code(0);
    let tail = |args: &[&str]| {
        let mut command = cluster.command("syncnet", &[&["tail", "ops"], args].concat());
        command.env("TZ", "IST-5:30");
        run(command, "")
    };
    let times = tail(&["--no-follow", "-n", "12", "--json"]).code(0).texts("time");
    for length in ["2026-12-25".len(), "2026-12-25T04:06".len(), "2026-12-25T04:06:48".len()] {
        let [since, until] = [0, 11].map(|n| format!("{} UTC", &times[n][..length]));
        assert_eq!(tail(&["--since", &since, "--until", &until]).code(0).lines().len(), 12, "{since} to {until}");
    }
    assert!(tail(&["--since", "1m", "--until", "2h"]).code(2).stderr.contains("earlier than --since"));
    assert!(tail(&["--since", "10"]).code(2).stderr.contains("add a unit"));

    let whole = tail(&["--markdown", "--after", "0", "--no-follow"]).code(0).stdout;
    assert_eq!(whole.matches("ci: line").count(), 12);
    assert!(whole.contains("(UTC+05:30)\n") && !whole.contains("not included"), "{whole}");
    assert!(tail(&["--markdown", "--no-follow"]).code(0).stdout.contains("Messages 1 to 2 are not included."));
    assert!(tail(&["--markdown", "--until", "1 hour ago"]).code(0).stdout.contains("Messages after 2"));
}
