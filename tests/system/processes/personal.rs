//! Full names, notes to self, marking as unread, presence, typing indicators and the search for files.

use std::time::Instant;

use serde_json::{Value, json};
use syncnet::model::KeySecret;

use super::files_websocket::Client;
use super::thread_followers::unread;
use super::threads::{field, log_in, log_in_with, single_server};
use crate::support::cluster::{Cluster, Options};
use crate::support::wait_until;

#[test]
fn a_full_name_is_shown_beside_the_user_name_and_cannot_imitate_another() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let mut set = |name: &str| {
        let code = ann.submit(&json!({"full_name": {"name": name}}))["code"].clone();
        let users = bob.request(&json!({"type": "profiles", "id": 2, "names": ["ANN", "nobody"]}), "users");
        (code, field(&users["users"], "full_name"))
    };
    assert_eq!(set("  Ann \t Åberg "), (Value::Null, json!(["Ann Åberg"])));
    for misleading in ["Bob @bob", "Bob \u{FF20}bob", "\u{202E}bob"] {
        assert_eq!(set(misleading), (json!("bad_text"), json!(["Ann Åberg"])));
    }
    assert_eq!(set(&"a".repeat(97)).0, "text_too_long");
    assert_eq!(set(""), (Value::Null, json!([null])));
}

#[test]
fn a_conversation_lists_its_participants_and_may_have_only_one() {
    let cluster = single_server();
    let (mut ann, mut bob) = (log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let notes = ann.submit(&json!({"gather": {"people": ["ann"]}}))["room"].clone();
    assert_eq!(ann.submit(&json!({"gather": {"people": ["@Ann"]}}))["room"], notes);
    ann.submit(&json!({"gather": {"people": ["bob"]}}));
    let listed = |client: &mut Client| {
        field(&client.request(&json!({"type": "rooms", "id": 2}), "rooms")["rooms"], "participants")
    };
    assert_eq!(listed(&mut ann), json!([null, ["ann"], ["ann", "bob"]]));
    assert_eq!(listed(&mut bob), json!([null, ["ann", "bob"]]));
}

#[test]
fn marking_as_unread_overrides_a_marker_that_is_not_stored_yet() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    cluster.syncnet(&["-u", "ci", "send", "lobby"], "one\ntwo\nthree\n").code(0);
    ann.send(&json!({"type": "seen", "room": 1, "seq": 3}));
    ann.submit(&json!({"mark_unread": {"room": 1, "seq": 2}}));
    // Markers are stored in batches. Once this one is, the earlier one would have been.
    let room = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    cluster.syncnet(&["-u", "ci", "send", "ops"], "one\ntwo\n").code(0);
    ann.send(&json!({"type": "seen", "room": room, "seq": 1}));
    wait_until("the marker is stored", || {
        ann.request(&json!({"type": "rooms", "id": 7}), "rooms")["rooms"][1]["unread"] == 1
    });
    assert_eq!(unread(&mut ann), 2);
    assert_eq!(ann.submit(&json!({"mark_unread": {"room": 1, "seq": 4}}))["code"], "no_such_message");
}

#[test]
fn posting_over_http_is_not_being_online() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    let key = "2".repeat(64);
    let register =
        json!({"type": "register", "id": 1, "once": 1, "name": "bob", "password": "correct horse", "key": key});
    Client::connect(&cluster).request(&register, "account");
    let token = KeySecret([0x22; 32]).token();
    let posted = cluster
        .http_request("server1", &format!("POST /lobby?message=x HTTP/1.0\r\nAuthorization: Bearer {token}\r\n"));
    assert!(posted.contains(r#""user":"bob""#), "{posted}");
    let users = ann.request(&json!({"type": "users", "id": 2}), "users");
    assert_eq!(field(&users["users"], "online"), json!([true, false]));
}

#[test]
fn typing_reaches_only_readers_at_a_limited_rate_and_stays_out_of_the_log() {
    let cluster = Cluster::start(Options::default());
    let mut ann = log_in(&cluster, "ann", "1");
    let mut bob = log_in_with(Client::connect_to(&cluster, "server2"), "bob", "2");
    let mut eve = log_in(&cluster, "eve", "3");
    let room = ann.submit(&json!({"gather": {"name": "plans", "people": ["bob"]}}))["room"].clone();
    // An operation is acknowledged once its server has applied everything before it.
    bob.submit(&json!({"post": {"room": room, "text": "here"}}));
    for client in [&mut ann, &mut bob, &mut eve] {
        client.send(&json!({"type": "watch_typing", "room": room}));
        client.drain("typing");
    }
    eve.send(&json!({"type": "typing", "room": room}));
    eve.drain("typing");
    let started = Instant::now();
    (0..100).for_each(|_| ann.send(&json!({"type": "typing", "room": room, "thread": 1})));
    assert_eq!(bob.receive("typing"), json!({"type": "typing", "room": room, "thread": 1, "user": "ann"}));
    let signals = ann.drain("typing");
    assert!((1..=2 + started.elapsed().as_secs() / 2).contains(&(signals.len() as u64)), "{signals:?}");
    assert!(signals.iter().all(|signal| signal["user"] == "ann") && eve.drain("typing").is_empty());
    let history = ann.request(&json!({"type": "lookup", "id": 2, "name": "plans"}), "room");
    assert_eq!(history["room"]["position"], 2);
}

#[test]
fn only_the_file_filter_restricts_a_search_to_files() {
    let cluster = single_server();
    cluster.syncnet(&["-u", "ci", "send", "lobby", "report has:file"], "").code(0);
    cluster.syncnet(&["-u", "ci", "send", "--file", "-", "lobby", "report"], "contents").code(0);
    let mut ann = log_in(&cluster, "ann", "1");
    let mut search = |words: &[&str], has_file: bool| {
        let found = ann.request(&json!({"type": "search", "id": 2, "words": words, "has_file": has_file}), "found");
        field(&found["hits"], "seq")
    };
    assert_eq!((search(&["report"], false), search(&["report"], true)), (json!([2, 1]), json!([2])));
    assert_eq!(search(&[], true), json!([2]));
    assert_eq!(cluster.syncnet(&["search", "--json", "has:file"], "").code(0).numbers("seq"), [1]);
}
