//! An account's inbox as a personal ntfy topic.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Instant;

use serde_json::{Value, json};
use syncnet::model::KeySecret;
use tungstenite::WebSocket;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run, spawn};
use crate::support::skip::{Skip, skip};
use crate::support::{TIMEOUT, package_dir, read_message, wait_until};

pub struct Account {
    pub token: String,
    pub topic: String,
}

pub fn as_user(cluster: &Cluster, name: &str, args: &[&str]) -> RunOutput {
    let mut command = cluster.command("syncnet", args);
    command.env("SYNCNET_PASSWORD", "correct horse").env("SYNCNET_KEY_FILE", cluster.path(name));
    run(command, "").code(0)
}

pub fn new_account(cluster: &Cluster, name: &str) -> Account {
    as_user(cluster, name, &["login", "--new", name]);
    let token = as_user(cluster, name, &["token", "new", "phone"]).stdout.trim().to_string();
    let mut chat = websocket(cluster, "server1", "/api/v1/chat");
    let key = hex::encode(KeySecret::from_token(&token).unwrap().0);
    chat.send(json!({"type": "identify", "key": key}).to_string().into()).unwrap();
    (0..2).for_each(|_| drop(next(&mut chat, "type", "welcome")));
    chat.send(r#"{"type":"notification_settings","id":1}"#.into()).unwrap();
    Account { token, topic: next(&mut chat, "type", "notification_settings")["topic"].as_str().unwrap().into() }
}

pub fn connect(cluster: &Cluster, id: &str) -> TcpStream {
    let socket = TcpStream::connect(cluster.http(id)).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    socket
}

pub fn websocket(cluster: &Cluster, id: &str, path: &str) -> WebSocket<TcpStream> {
    tungstenite::client(format!("ws://{}{path}", cluster.http(id)), connect(cluster, id)).unwrap().0
}

/// Returns the next object whose `field` is `value`.
fn next(socket: &mut WebSocket<TcpStream>, field: &str, value: &str) -> Value {
    let mut objects =
        std::iter::repeat_with(|| serde_json::from_slice::<Value>(&read_message(socket).unwrap().into_data()));
    objects.find_map(|object| object.ok().filter(|object| object[field] == value)).unwrap()
}

pub fn poll(cluster: &Cluster, id: &str, topics: &str, token: &str, since: &str) -> Vec<Value> {
    let body = cluster.get(id, &format!("/{topics}/json?poll=1&token={token}&since={since}"));
    body.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn post(cluster: &Cluster, room: &str, query: &str) {
    cluster.get("server1", &format!("/{room}/publish?message={query}"));
}

#[test]
fn only_its_account_reads_an_inbox_and_no_one_posts_to_it() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let (Account { token, topic }, bob) = (new_account(&cluster, "ann"), new_account(&cluster, "bob"));
    let request = |line: &str, body: &str| {
        let head = format!("{line} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len() + 2);
        let response = cluster.http_request("server1", &head);
        (response[9..12].to_string(), response.split_once("\r\n\r\n").unwrap().1.to_string())
    };
    for end in ["json", "sse", "raw", "auth"] {
        let read = |topic: &str, token: &str| request(&format!("GET /ops,{topic}/{end}?poll=1&token={token}"), "");
        assert_eq!([read(&topic, &token).0, read(&topic, "").0, read(&topic, &bob.token).0], ["200", "401", "403"]);
        assert_eq!(read(&bob.topic, &token), read("-inbox-0123", &token));
    }
    for (path, body) in [
        (format!("POST /{topic}"), "x".to_string()),
        (format!("PUT /{topic}/key"), "x".to_string()),
        (format!("GET /{topic}/trigger"), String::new()),
        (format!("POST /hooks/slack/{topic}"), r#"{"text":"x"}"#.to_string()),
        ("POST /".to_string(), json!({"topic": topic, "message": "x"}).to_string()),
    ] {
        let (status, error) = request(&format!("{path}?token={token}"), &body);
        assert!(status == "403" && error.contains("read_only_topic"), "{path}: {error}");
    }

    post(&cluster, "ops", "old+@ann");
    let (mut socket, spelling) = (connect(&cluster, "server1"), topic.to_uppercase());
    write!(socket, "GET /{spelling}/json?token={token} HTTP/1.0\r\n\r\n").unwrap();
    let mut lines = BufReader::new(socket).lines().map(Result::unwrap).filter(|line| line.starts_with('{'));
    assert!(lines.next().unwrap().contains(r#""event":"open""#));
    post(&cluster, "ops", "not+for+ann");
    post(&cluster, "db", "full&title=Disk&priority=5&click=http://db1/&sid=disk");
    let item: Value = serde_json::from_str(&lines.next().unwrap()).unwrap();
    let expected = json!({"id": item["id"], "time": item["time"], "event": "message", "topic": spelling, "user": "web",
        "title": "Disk (web in db)", "message": "full", "priority": 5, "click": "http://db1/",
        "sequence_id": item["sequence_id"].as_str().unwrap()});
    assert_eq!(item, expected);
    let raw = cluster.get("server1", &format!("/{topic}/raw?poll=1&since=latest&token={token}"));
    assert_eq!(raw, "Disk (web in db): full\n");
    as_user(&cluster, "ann", &["token", "revoke", "phone"]);
    assert_eq!(lines.next(), None);
}

#[test]
fn a_mixed_list_resumes_from_every_id_on_another_server() {
    let mut cluster = Cluster::start(Options { slow_timing: true, ..Options::default() });
    let Account { token, topic } = new_account(&cluster, "ann");
    let topics = format!("Ops,{topic},dev");
    let mut live = websocket(&cluster, "server2", &format!("/{topics}/ws?token={token}"));
    next(&mut live, "event", "open");
    // More items than fit into a page.
    let mut expected = Vec::new();
    for n in 0..42 {
        let (room, is_mention) = (["Ops", "dev", "other"][n % 3], n % 4 != 0);
        let text = if is_mention { format!("{n} @ann") } else { n.to_string() };
        post(&cluster, &room.to_lowercase(), &text.replace(' ', "+"));
        expected.extend(is_mention.then(|| json!([topic, text])));
        expected.extend((room != "other").then(|| json!([room, text])));
    }
    let all: Vec<Value> = expected.iter().map(|_| next(&mut live, "event", "message")).collect();
    assert_eq!(all.iter().map(|event| json!([event["topic"], event["message"]])).collect::<Vec<_>>(), expected);

    cluster.kill("server2");
    let items = |events: &[Value]| events.iter().filter(|event| event["topic"] == *topic).cloned().collect::<Vec<_>>();
    assert_eq!(poll(&cluster, "server3", &topics, &token, "all"), all);
    for (n, event) in all.iter().enumerate() {
        let (id, rest) = (event["id"].as_str().unwrap(), &all[n + 1..]);
        assert!(rest.iter().all(|other| other["id"] != id), "the app would drop a message with a known id");
        assert_eq!(poll(&cluster, "server3", &topics, &token, id), rest, "since {id}");
        assert_eq!(poll(&cluster, "server1", &topic, &token, id), items(rest), "since {id}");
    }
    let since = all[2]["id"].as_str().unwrap();
    let mut resumed = websocket(&cluster, "server1", &format!("/{topics}/ws?token={token}&since={since}"));
    all[3..].iter().for_each(|event| assert_eq!(next(&mut resumed, "event", "message"), *event));
    post(&cluster, "dev", "last");
    assert_eq!(next(&mut resumed, "event", "message")["message"], "last");

    cluster.kill("server3");
    for path in [format!("/{topic}/json?poll=1&token={token}"), "/api/v1/alerts".to_string()] {
        let response = cluster.http_request("server1", &format!("GET {path} HTTP/1.0\r\n"));
        assert!(response.starts_with("HTTP/1.1 503 ") && response.contains("Retry-After"), "{response}");
    }
}

#[test]
#[ignore = "CI: needs other programs"]
fn the_ntfy_command_follows_an_inbox_and_resumes_after_a_crash() {
    let ntfy = package_dir().join("target/foreign/ntfy/bin/ntfy");
    if !ntfy.exists() {
        return skip(Skip::NoNtfy);
    }
    let mut cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let Account { token, topic } = new_account(&cluster, "ann");
    let (server, home) = (format!("http://{}", cluster.http("server1")), cluster.path(""));
    std::fs::write(cluster.path("client.yml"), format!("default-host: {server}\n")).unwrap();
    let subscribe = |args: &[&str]| {
        let mut command = isolated(&ntfy);
        command.current_dir(&home).env("HOME", &home);
        command.args(["subscribe", "--config", "client.yml", "--user", &format!("phone:{token}")]);
        command.args(args).arg(format!("{server}/{topic}"));
        command
    };
    let follower = spawn(subscribe(&["--since", "all"]));
    post(&cluster, "ops", "one+@ann");
    wait_until("the mention arrives", || follower.output().contains("one @ann"));
    let first: Value = serde_json::from_str(&follower.output()).unwrap();
    assert_eq!((&first["title"], &first["priority"]), (&json!("web in ops"), &json!(4)));
    cluster.kill("server1");
    cluster.launch("server1");
    cluster.await_leader("server1");
    post(&cluster, "ops", "two+@ann");
    let rest = run(subscribe(&["--poll", "--since", first["id"].as_str().unwrap()]), "").code(0);
    assert_eq!(rest.texts("message"), ["two @ann"]);
}

#[test]
fn every_live_subscription_ends_without_a_quorum_but_history_stays_readable() {
    let mut cluster = Cluster::start(Options::default());
    cluster.kill("server2");
    let Account { token, topic } = new_account(&cluster, "ann");
    post(&cluster, "ops", "before");
    let paths = ["ops/json", "ops/sse", "ops/raw", "missing/json", &format!("{topic}/json?token={token}")];
    let subscribe = |cluster: &Cluster, path: &str| {
        let mut socket = connect(cluster, "server1");
        write!(socket, "GET /{path} HTTP/1.0\r\n\r\n").unwrap();
        let mut lines = BufReader::new(socket).lines().map(Result::unwrap);
        (lines.next().unwrap()[9..12].to_string(), lines)
    };
    let streams = paths.map(|path| subscribe(&cluster, path));
    let mut socket = websocket(&cluster, "server1", "/ops/ws");

    let lost_at = Instant::now();
    cluster.kill("server3");
    let check_time = || assert!(lost_at.elapsed().as_secs() < 30, "a stream is still open");
    for (status, lines) in streams {
        assert_eq!(status, "200");
        lines.for_each(|_| check_time());
        assert!(lost_at.elapsed().as_secs() >= 9, "an election must not end a stream");
    }
    while !read_message(&mut socket).unwrap().is_close() {
        check_time();
    }
    check_time();
    for path in paths {
        let (status, mut lines) = subscribe(&cluster, path);
        assert!(status == "503" && lines.any(|line| line == "Retry-After: 1"), "{path}: {status}");
    }
    assert_eq!(cluster.get("server1", "/ops/raw?poll=1"), "before\n");

    cluster.launch("server3");
    wait_until("subscriptions work again", || subscribe(&cluster, "ops/json").0 == "200");
}
