//! The versions of a message stay one message on every interface, also after the first has expired.

use super::thread_followers::inbox;
use serde_json::{Value, json};
use syncnet::model::KeySecret;

use super::files_websocket::Client;
use super::threads::{log_in, single_server, syncnet};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::terminal::Terminal;
use crate::support::wait_until;

const ANN: KeySecret = KeySecret([0x11; 32]);
const SERVERS: [&str; 3] = ["server1", "server2", "server3"];
const RETENTION: &str = "[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 5\nretention = \"12MiB\"";
const TEXTS: [&str; 6] = ["alpha", "bravo", "charlie", "delta", "echo", "foxtrot"];

/// Posts as ann over HTTP, and returns the id of the message.
fn post(cluster: &Cluster, key: &str, text: &str) -> String {
    let head = format!("POST /lobby/{key}?message=word+{text} HTTP/1.0\r\nAuthorization: Bearer {}\r\n", ANN.token());
    let response = cluster.http_request("server1", &head);
    let body: Value = serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap();
    body["id"].as_str().expect(&response).to_string()
}

fn texts(output: &str) -> Vec<&'static str> {
    TEXTS.into_iter().filter(|text| output.contains(text)).collect()
}

fn page(client: &mut Client) -> Value {
    let select = json!({"history": {"at": "end", "before": 50}});
    client.request(&json!({"type": "messages", "id": 9, "room": 1, "select": select}), "messages")
}

/// Checks the interfaces that show the current version of each message.
#[track_caller]
fn assert_current(cluster: &Cluster, server: &str, expected: &[&str]) {
    let address = cluster.address(server);
    for options in [&["--after=0"][..], &["--last=9"], &["--after=0", "--json"], &["--export"], &["--around=4"]] {
        let tail = syncnet(cluster, &[&["-s", &address, "tail", "--no-follow", "lobby"], options].concat()).code(0);
        assert_eq!(texts(&tail.stdout), expected, "tail {options:?} at {server}");
    }
    assert_eq!(texts(&cluster.get(server, "/api/v1/messages?room=lobby&before=end")), expected, "HTTP at {server}");
}

/// Adds about half a segment to the log.
fn fill(cluster: &Cluster) {
    cluster.syncnet(&["-u", "ci", "send", "filler"], &format!("{}\n", "x".repeat(10_000)).repeat(50)).code(0);
}

/// Expires what was posted 20 fills ago.
fn expire_alpha(cluster: &Cluster) {
    // Just under the retention size, so that the later versions stay. The log is trimmed only at a checkpoint, and the
    // oldest ones can be a quarter of the log apart.
    (0..22).for_each(|_| fill(cluster));
    wait_until("the first version has expired", || {
        cluster.syncnet(&["-u", "ci", "send", "filler"], "-\n").code(0);
        cluster.await_applied();
        !cluster.get("server1", "/lobby/json?poll=1").contains("alpha")
    });
}

#[test]
fn a_replacement_of_any_version_by_id_leaves_one_message() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    let ids = ["alpha", "bravo", "charlie"].map(|text| post(&cluster, "k", text));
    post(&cluster, &ids[1], "delta");
    assert_current(&cluster, "server1", &["delta"]);
    assert_eq!(texts(&page(&mut ann).to_string()), ["delta"]);
}

#[test]
fn the_terminal_erases_every_occurrence_of_a_deleted_alert() {
    let cluster = single_server();
    let mut ann = log_in(&cluster, "ann", "1");
    for text in ["alpha&priority=5", "bravo", "charlie&priority=5"] {
        post(&cluster, "k", text);
    }
    let chat = Terminal::start(&cluster.command("syncnet", &["-u", "ci", "lobby"]));
    chat.wait_until("both occurrences are shown", |chat| texts(&chat.rows().concat()) == ["bravo", "charlie"]);
    assert_eq!(ann.submit(&json!({"delete": {"room": 1, "seq": 3}}))["code"], Value::Null);
    chat.wait_until("both are erased", |chat| texts(&chat.rows().concat()).is_empty());
}

#[test]
fn a_deletion_hides_what_only_an_expired_version_connects() {
    let mut cluster = Cluster::start(Options { cluster: RETENTION, ..Options::default() });
    let [_admin, mut ann, mut bob] = [("root", "9"), ("ann", "1"), ("bob", "2")].map(|it| log_in(&cluster, it.0, it.1));
    let first = post(&cluster, "k", "alpha");
    ann.submit(&json!({"post": {"room": 1, "text": "draft"}}));
    (0..20).for_each(|_| fill(&cluster));
    for (seq, text) in [(1, "word delta"), (2, "word echo")] {
        assert_eq!(ann.submit(&json!({"edit": {"room": 1, "seq": seq, "text": text}}))["code"], Value::Null);
    }
    post(&cluster, &first, "bravo");
    post(&cluster, "k", "charlie");
    syncnet(&cluster, &["send", "--reply-to", "1", "lobby", "answer"]).code(0);
    // These push the second message out of the table of ann's recent ones.
    let mut send = cluster.command("syncnet", &["send", "filler"]);
    send.env("SYNCNET_TOKEN", ANN.token());
    run(send, &"-\n".repeat(syncnet::limits::RECENT_MAX)).code(0);
    let poll = |cluster: &Cluster, server| texts(&cluster.get(server, "/lobby/json?poll=1"));
    expire_alpha(&cluster);
    assert_eq!(poll(&cluster, "server1"), ["bravo", "charlie", "delta", "echo"], "a poll has every version");
    SERVERS.into_iter().for_each(|server| assert_current(&cluster, server, &["charlie"]));
    for version in ["1", "3", "4"] {
        let thread = syncnet(&cluster, &["tail", "--thread", version, "lobby"]).code(0).stdout;
        assert!(thread.contains("answer"), "the thread of {version}: {thread}");
    }
    let page = page(&mut ann);
    let versions = Vec::from_iter(page["items"].as_array().unwrap().iter().filter(|item| item["event"] == "notice"));
    assert!(versions[0]["message"].is_string() && versions[0]["message"] == versions[1]["message"], "{page}");
    let chat = Terminal::start(&cluster.command("syncnet", &["-u", "ci", "lobby"]));
    chat.expect_text("charlie");
    assert_eq!(texts(&chat.rows().concat()), ["charlie"]);

    cluster.kill("server3");
    cluster.await_other_leader("server3");
    assert_eq!(ann.submit(&json!({"edit": {"room": 1, "seq": 2, "text": "late"}}))["code"], "no_such_message");
    assert_eq!(bob.submit(&json!({"delete": {"room": 1, "seq": 2}}))["code"], "not_author");
    for seq in [4, 2] {
        assert_eq!(ann.submit(&json!({"delete": {"room": 1, "seq": seq}}))["code"], Value::Null);
    }
    post(&cluster, "k", "foxtrot");
    chat.wait_until("only the new message is shown", |chat| texts(&chat.rows().concat()) == ["foxtrot"]);
    cluster.launch("server3");
    cluster.await_healthy();
    cluster.await_applied();
    for server in SERVERS {
        assert_current(&cluster, server, &["foxtrot"]);
        assert_eq!(poll(&cluster, server), ["foxtrot"]);
        let mut client = Client::connect_to(&cluster, server);
        let hits = client.request(&json!({"type": "search", "id": 3, "words": ["word"]}), "found");
        let address = cluster.address(server);
        let [events, markdown] = ["--events", "--markdown"].map(|format| {
            syncnet(&cluster, &["-s", &address, "tail", "--after=0", "--no-follow", format, "lobby"]).code(0).stdout
        });
        for output in [hits.to_string(), self::page(&mut client).to_string(), events, markdown] {
            assert_eq!(texts(&output), ["foxtrot"], "{output}");
        }
    }
}

#[test]
fn threads_and_unread_counts_outlast_the_first_versions() {
    let cluster = Cluster::start(Options { cluster: RETENTION, ..Options::default() });
    let [mut ann, mut bob] = [("ann", "1"), ("bob", "2")].map(|it| log_in(&cluster, it.0, it.1));
    post(&cluster, "status", "alpha+@bob");
    post(&cluster, "disk", "alpha&priority=5");
    bob.submit(&json!({"follow": {"room": 1, "thread": 1, "on": true}}));
    bob.submit(&json!({"mark_unread": {"room": 1, "seq": 1}}));
    (0..20).for_each(|_| fill(&cluster));
    post(&cluster, "status", "bravo");
    syncnet(&cluster, &["send", "--reply-to", "2", "lobby", "charlie"]).code(0);
    assert_eq!(ann.submit(&json!({"settle": {"room": 1, "seq": 2}}))["code"], Value::Null);
    post(&cluster, "disk", "delta&priority=5");
    expire_alpha(&cluster);

    syncnet(&cluster, &["send", "--reply-to", "3", "lobby", "echo"]).code(0);
    cluster.await_applied();
    let thread = |seq| texts(&syncnet(&cluster, &["tail", "--thread", seq, "lobby"]).code(0).stdout);
    let page = bob.request(&json!({"type": "messages", "id": 9, "room": 1, "select": {"thread": 3}}), "messages");
    assert_eq!(page["thread"], json!({"root": 3, "following": true}));
    assert_eq!(texts(&inbox(&mut bob).to_string()), ["delta", "echo"]);
    assert_eq!([thread("1"), thread("3")], [["bravo", "echo"]; 2]);
    assert_eq!([thread("2"), thread("5")], [["charlie"], ["delta"]], "the next incident has a thread of its own");
    wait_until("only the remaining messages are unread", || {
        let lobby = &bob.request(&json!({"type": "rooms", "id": 4}), "rooms")["rooms"][0];
        [&lobby["read"], &lobby["unread"], &lobby["mentions"]] == [0, 4, 0]
    });
}

#[test]
fn the_thread_of_an_open_alert_outlasts_all_its_versions() {
    let cluster = Cluster::start(Options { cluster: RETENTION, ..Options::default() });
    let mut ann = log_in(&cluster, "ann", "1");
    post(&cluster, "k", "alpha&priority=5");
    (0..20).for_each(|_| fill(&cluster));
    syncnet(&cluster, &["send", "--reply-to", "1", "lobby", "bravo"]).code(0);
    expire_alpha(&cluster);
    post(&cluster, "k", "charlie");
    post(&cluster, "k", "delta&priority=5");
    cluster.await_applied();
    let page = page(&mut ann);
    assert_eq!(page["history"]["replies"], json!([[3, [2]]]), "{page}");
    assert_eq!(texts(&page.to_string()), ["bravo", "charlie", "delta"]);
    let resolutions = page["items"].as_array().unwrap().iter().filter(|item| item["resolves"] == true);
    assert_eq!(Vec::from_iter(resolutions.map(|item| &item["seq"])), [3]);
}

#[test]
fn a_resolution_stays_apart_from_the_next_incident_when_its_alert_has_expired() {
    let cluster = Cluster::start(Options { cluster: RETENTION, ..Options::default() });
    let mut ann = log_in(&cluster, "ann", "1");
    let reply = |parent, text| syncnet(&cluster, &["send", "--reply-to", parent, "lobby", text]).code(0);
    post(&cluster, "k", "alpha&priority=5");
    (0..20).for_each(|_| fill(&cluster));
    reply("1", "bravo");
    post(&cluster, "k", "charlie&tags=resolved");
    reply("3", "delta");
    post(&cluster, "k", "echo&priority=5");
    reply("5", "foxtrot");
    assert_eq!(page(&mut ann)["history"]["replies"], json!([[1, [2, 4]], [5, [6]]]));
    expire_alpha(&cluster);
    assert_eq!(page(&mut ann)["history"]["replies"], json!([[3, [2, 4]], [5, [6]]]));
    for (seq, expected) in [("3", &TEXTS[1..4]), ("5", &TEXTS[4..])] {
        let thread = cluster.syncnet(&["tail", "--thread", seq, "lobby"], "").code(0);
        assert_eq!((&texts(&thread.stdout)[..], &*thread.stderr), (expected, ""));
    }
}
