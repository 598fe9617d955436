//! Tests the options of `syncnet send` that describe a message, and `tail --last` in a room of status updates.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::{Value, json};

use crate::support::cluster::{Cluster, Options};

fn last_message(cluster: &Cluster) -> Value {
    let message =
        cluster.syncnet(&["tail", "--json", "--last", "1", "--no-follow", "ops"], "").code(0).json().remove(0);
    ["title", "text", "priority", "tags", "link"].iter().map(|field| message[field].clone()).collect()
}

#[test]
fn the_options_give_the_same_message_as_the_http_headers() {
    let cluster = Cluster::start(Options::default());
    let options =
        ["send", "--title", "db1\r\n", "--priority=Urgent", "--tag", "a, b", "--tag=c", "--link", "http://db1/"];
    for (rest, stdin, text) in [
        (&["ops", "disk", "full"][..], "", "disk full"),
        (&["ops"], "one\ntwo\n", "two"),
        (&["--multiline", "ops"], "\u{FEFF}one\r\n\r\n  two\r\n", "one\n\n  two"),
        (&["--multiline", "ops"], "\n", ""),
        (&["ops"], "", ""),
    ] {
        let sent = cluster.syncnet(&[&options, rest, &["--json"]].concat(), stdin).code(0);
        assert!(!sent.json().is_empty(), "{sent:?}");
        assert_eq!(last_message(&cluster), json!(["db1", text, 5, "a,b,c", "http://db1/"]), "{rest:?}");
    }
    cluster.syncnet(&[&options[..], &["--file", "-", "ops", "log"]].concat(), "content").code(0);
    let file = last_message(&cluster);
    assert!(file[1].as_str().unwrap().starts_with("log [file: stdin, 7 B]"), "{file}");
    assert_eq!(file, json!(["db1", file[1], 5, "a,b,c", "http://db1/"]));

    // What does not fit its field moves to the text.
    let title = "long ".repeat(300) + "end";
    cluster.syncnet(&["send", "--title", &title, "ops"], "").code(0);
    let sent = last_message(&cluster);
    let mut http = TcpStream::connect(cluster.http("server1")).unwrap();
    write!(http, "POST /ops HTTP/1.1\r\nHost: localhost\r\nTitle: {title}\r\nConnection: close\r\n\r\n").unwrap();
    let mut response = String::new();
    http.read_to_string(&mut response).unwrap();
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
    assert_eq!((&sent, &sent[1]), (&last_message(&cluster), &json!(title)));
}

#[test]
fn text_stays_text_and_mistakes_are_reported() {
    let cluster = Cluster::start(Options::default());
    let syncnet = |line: &str, stdin: &str| cluster.syncnet(&line.split(' ').collect::<Vec<_>>(), stdin);
    for (line, text, hint) in [
        ("send ops full --priority 5", "full --priority 5", "--priority is sent as text"),
        ("send ops -p 5 leak", "-p 5 leak", "-p is sent as text"),
        ("send ops --title=x", "--title=x", "--title is sent as text"),
        ("send ops --multiline", "--multiline", "--multiline is sent as text"),
        ("send ops -", "-", "to send stdin, omit it"),
        ("send --tag Resolved ops fine", "fine", "no alert is resolved"),
        ("send ops -- git push --tag", "git push --tag", ""),
    ] {
        let sent = syncnet(line, "").code(0);
        assert!(sent.stderr.contains(hint) && sent.stderr.is_empty() == hint.is_empty(), "{sent:?}");
        assert_eq!(last_message(&cluster)[1], text);
    }
    for (line, stdin, code, cause) in [
        ("send --priority 6 ops x", "", 2, "use 1 to 5"),
        ("send ops --replace db9 -p 5 full", "", 2, "would close the alert"),
        ("send --priority= ops x", "", 2, "use 1 to 5"),
        ("send --to bob --title x", "", 2, "must precede --to"),
        ("send --multiline ops x", "", 2, "takes no TEXT"),
        ("send --multiline ops", &"line\n".repeat(20_000), 1, "--file -"),
        ("send --title x ops", &"x".repeat(syncnet::limits::MESSAGE_BYTES_CEILING), 1, "too long"),
        ("send --priority 5 ops", "", 0, "nothing was posted"),
        ("new-room", "x\n", 1, "`syncnet send ROOM` creates it"),
    ] {
        let sent = syncnet(line, stdin).code(code);
        assert!(sent.stderr.contains(cause), "{sent:?}");
    }
    assert_eq!(cluster.messages("server1", "ops").json().len(), 7);
    assert!(cluster.syncnet(&["send", "disk is full"], "").code(0).stderr.contains("the first argument is the room"));
    assert_eq!(syncnet("send --priority 5 ops", "a\nb\nc\n").code(0).stderr.matches("--multiline").count(), 1);
}

#[test]
fn a_pipe_accepts_progress_bars_and_latin_1() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    for options in ["", "--multiline"] {
        for (input, text) in [(r"10%%\rfatal: early EOF\n", "10%\nfatal: early EOF"), (r"M\374ller\n", "Müller")] {
            super::jobs::sh(&cluster, &format!("printf '{input}' | syncnet send {options} ops")).code(0);
            assert_eq!(last_message(&cluster)[1], text);
        }
    }
}

#[test]
fn the_last_messages_are_the_end_of_the_whole_history() {
    let cluster = Cluster::start(Options::default());
    for (key, updates) in [("a", 3), ("b", 21_000), ("a", 12)] {
        cluster.syncnet(&["send", "ops"], "one\ntwo\n").code(0);
        cluster.syncnet(&["send", "--replace", key, "ops"], &"update\n".repeat(updates)).code(0);
    }
    let all = cluster.messages("server1", "ops").numbers("seq");
    assert_eq!(all.len(), 8);
    for count in 0..=9 {
        let last = cluster.syncnet(&["tail", "--json", "--no-follow", "--last", &count.to_string(), "ops"], "").code(0);
        assert_eq!(last.numbers("seq"), all[all.len().saturating_sub(count)..], "{count}");
    }
}
