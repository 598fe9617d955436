//! Messages that are older than the edit window, or than the tables of the replicated state.

use std::fs;
use std::time::Duration;

use serde_json::{Value, json};

use super::accounts::operator;
use super::files_websocket::Client;
use super::threads::{field, log_in, syncnet};
use crate::support::cluster::{Cluster, Options};

fn start() -> Cluster {
    let cluster = "[log]\ncheckpoint_every = 10";
    Cluster::start(Options { cluster, single_server: true, secret: true, ..Options::default() })
}

fn set_edit_window(cluster: &Cluster, window: &str) {
    operator(cluster, &["config", "set", "chat.edit_window", window]).code(0);
    std::thread::sleep(Duration::from_millis(20));
}

fn open(cluster: &Cluster, name: &str, key: &str, secret: &str) -> Client {
    let mut client = Client::connect(cluster);
    client
        .request(&json!({"type": "open", "name": name, "key": key.repeat(64), "secret": secret.repeat(32)}), "opened");
    client
}

fn select(client: &mut Client, room: &Value, select: &Value) -> Value {
    client.request(&json!({"type": "messages", "id": 9, "room": room, "select": select}), "messages")
}

fn delete(client: &mut Client, room: &Value, seq: u64) -> Value {
    client.submit(&json!({"delete": {"room": room, "seq": seq}}))["code"].clone()
}

#[test]
fn only_the_author_with_full_rights_deletes_an_old_message() {
    let mut cluster = start();
    let (_admin, mut ann, _bob) =
        (log_in(&cluster, "root", "9"), log_in(&cluster, "ann", "1"), log_in(&cluster, "bob", "2"));
    let direct = ann.submit(&json!({"gather": {"people": ["bob"]}}))["room"].clone();
    let ops = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    let mut alias = open(&cluster, "night-shift", "2", "a");
    for n in 0..30 {
        ann.submit(&json!({"post": {"room": direct, "text": format!("hunter{n}")}}));
        alias.submit(&json!({"post": {"room": ops, "text": format!("note{n}")}}));
    }
    let token =
        json!({"type": "add_token", "id": 2, "once": 2, "key": "3".repeat(64), "label": "ci", "scope": "write"});
    ann.request(&token, "account");
    ann.submit(&json!({"archive": {"room": ops, "on": true}}));
    alias.submit(&json!("close"));
    set_edit_window(&cluster, "1ms");

    // A data directory of an earlier release has no author index.
    cluster.kill_all();
    let files = fs::read_dir(cluster.path("server1/log")).unwrap().map(|entry| entry.unwrap().path());
    let indexes: Vec<_> = files.filter(|path| path.extension().is_some_and(|it| it == "aut")).collect();
    assert!(!indexes.is_empty());
    indexes.iter().for_each(|path| fs::remove_file(path).unwrap());
    cluster.launch_all();
    cluster.await_serving("server1");

    let (mut ann, mut bob) = (open(&cluster, "ann", "1", "b"), open(&cluster, "bob", "2", "c"));
    let edit = json!({"edit": {"room": direct, "seq": 2, "text": "redacted"}});
    assert_eq!(ann.submit(&edit)["code"], "not_author");
    assert_eq!(delete(&mut bob, &direct, 1), "not_author");
    assert_eq!(delete(&mut open(&cluster, "ann", "3", "d"), &direct, 1), "not_permitted");
    assert_eq!(delete(&mut ann, &direct, 1), Value::Null);
    assert_eq!(delete(&mut log_in(&cluster, "night-shift", "4"), &ops, 1), "not_author", "a name is not an author");
    assert_eq!(delete(&mut bob, &ops, 1), Value::Null);
    set_edit_window(&cluster, "Forever");
    assert_eq!(ann.submit(&edit)["code"], Value::Null);
    let mut texts = |room| field(&select(&mut bob, room, &json!({"numbers": [1, 2]}))["items"], "text");
    assert_eq!((texts(&direct), texts(&ops)), (json!(["", "redacted"]), json!(["note1"])));
}

#[test]
fn a_page_has_the_current_state_of_its_messages() {
    let (cluster, lobby) = (start(), json!(1));
    let mut ann = log_in(&cluster, "ann", "1");
    ann.submit(&json!({"post": {"room": 1, "text": "password hunter2"}}));
    syncnet(&cluster, &["send", "--replace", "oncall", "lobby", "first"]).code(0);
    cluster.syncnet(&["-u", "ci", "send", "--replace", "oncall", "lobby"], &"next\n".repeat(300)).code(0);
    syncnet(&cluster, &["send", "--replace", "oncall", "lobby", "last"]).code(0);
    for text in ["password hunter", "no password"] {
        ann.submit(&json!({"edit": {"room": 1, "seq": 1, "text": text}}));
    }
    for (sign, on) in [("+1", true), ("-1", true), ("-1", false)] {
        ann.submit(&json!({"react": {"room": 1, "seq": 1, "sign": sign, "on": on}}));
    }
    ann.submit(&json!({"post": {"room": 1, "text": "thanks", "reply_to": 1}}));
    let page = select(&mut ann, &lobby, &json!({"history": {"at": {"message": 2}, "before": 1, "after": 1}}));
    assert_eq!(field(&page["items"], "text"), json!(["", "", "last", "no password", "+1"]));
    assert_eq!(page["history"]["replies"], json!([[1, [304]]]));

    assert_eq!(syncnet(&cluster, &["search", "--json", "fi*"]).code(0).texts("text"), ["first"]);
}

#[test]
fn each_occurrence_of_an_alert_has_its_own_thread_and_a_deletion_covers_all() {
    let cluster = start();
    let mut ann = log_in(&cluster, "ann", "1");
    let room = ann.submit(&json!({"create": {"room": "ops"}}))["room"].clone();
    for (args, text) in [
        (&["--replace", "db", "--priority", "5"][..], "down"),
        (&["--reply-to", "1"], "the disk"),
        (&["--replace", "db", "--tag", "resolved"], "up"),
        (&["--replace", "db", "--priority", "5"], "down again"),
        (&["--reply-to", "4"], "the network"),
    ] {
        syncnet(&cluster, &[&["send"], args, &["ops", text]].concat()).code(0);
    }
    let mut thread = |seq: u64| field(&select(&mut ann, &room, &json!({"thread": seq}))["items"], "text");
    assert_eq!((thread(1), thread(4)), (json!(["down", "the disk", "up"]), json!(["down again", "the network"])));

    cluster.syncnet(&["-u", "ci", "send", "--replace", "db", "ops"], &"up\n".repeat(300)).code(0);
    ann.submit(&json!({"edit": {"room": room, "seq": 10, "text": "up, edited"}}));
    assert_eq!(delete(&mut ann, &room, 100), Value::Null);
    assert_eq!(syncnet(&cluster, &["search", "--json", "in:ops"]).code(0).texts("text"), ["the network", "the disk"]);
}
