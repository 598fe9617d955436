//! HTTP subscribers miss no message, whatever their spelling, their last id or the time at which they connect.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Instant;

use serde_json::Value;

use crate::support::cluster::{Cluster, Options};
use crate::support::{TIMEOUT, wait_until};

struct Stream(BufReader<TcpStream>);

impl Stream {
    fn open(cluster: &Cluster, path: &str, headers: &str) -> Stream {
        let mut socket = TcpStream::connect(cluster.http("server1")).unwrap();
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        socket.write_all(format!("GET {path} HTTP/1.1\r\nHost: x\r\n{headers}\r\n").as_bytes()).unwrap();
        Stream(BufReader::new(socket))
    }

    /// Returns the next line that contains `text`.
    #[track_caller]
    fn line_with(&mut self, text: &str) -> String {
        let line = (&mut self.0).lines().map(Result::unwrap).find(|line| line.contains(text));
        line.unwrap_or_else(|| panic!("the stream ended without {text}"))
    }

    /// Returns the topic and text of the next message.
    #[track_caller]
    fn message(&mut self) -> [String; 2] {
        let line = self.line_with(r#""event":"message""#);
        let object: Value = serde_json::from_str(line.trim_start_matches("data: ")).unwrap();
        ["topic", "message"].map(|field| object[field].as_str().unwrap().to_string())
    }
}

fn post(cluster: &Cluster, room: &str, text: &str) {
    cluster.get("server1", &format!("/{room}/publish?message={text}"));
}

fn single_server() -> Cluster {
    Cluster::start(Options { single_server: true, ..Options::default() })
}

#[test]
fn each_subscriber_gets_the_topic_in_its_own_spelling() {
    let cluster = single_server();
    post(&cluster, "ops", "old");
    let mut streams =
        ["ops", "Ops", "OPS"].map(|name| (name, Stream::open(&cluster, &format!("/{name},Dev/json?since=all"), "")));
    streams.iter_mut().for_each(|(name, stream)| assert_eq!(stream.message(), [name, "old"]));
    post(&cluster, "oPs", "new");
    post(&cluster, "dev", "other");
    for (name, stream) in &mut streams {
        assert_eq!([stream.message(), stream.message()], [[name, "new"], ["Dev", "other"]]);
    }
}

#[test]
fn an_unknown_id_yields_all_messages_and_then_new_ones() {
    let cluster = single_server();
    for (room, id) in [("a", "000009999999"), ("b", "aB3dE5gH7jK9"), ("c", "999999999999")] {
        post(&cluster, room, "old");
        let mut stream = Stream::open(&cluster, &format!("/{room}/json?since={id}"), "");
        assert_eq!(stream.message(), [room, "old"]);
        post(&cluster, room, "new");
        assert_eq!(stream.message(), [room, "new"]);
    }
}

#[test]
fn an_sse_client_without_messages_resumes_after_a_restart() {
    let mut cluster = single_server();
    post(&cluster, "ops", "old");
    let id = Stream::open(&cluster, "/ops,later/sse", "").line_with("id: ").replace("id: ", "");
    cluster.kill("server1");
    cluster.launch("server1");
    cluster.await_leader("server1");
    post(&cluster, "later", "first");
    post(&cluster, "ops", "second");
    let mut stream = Stream::open(&cluster, "/ops,later/sse", &format!("Last-Event-ID: {id}\r\n"));
    assert_eq!([stream.message(), stream.message()], [["later", "first"], ["ops", "second"]]);
}

#[test]
fn a_room_that_is_created_later_is_delivered_at_once() {
    let cluster = single_server();
    let mut stream = Stream::open(&cluster, "/A,B,C,D/json", "");
    stream.line_with(r#""event":"open""#);
    let mut waited = std::time::Duration::ZERO;
    for room in ["A", "B", "C", "D"] {
        post(&cluster, &room.to_lowercase(), "first");
        let posted = Instant::now();
        assert_eq!(stream.message(), [room, "first"]);
        waited += posted.elapsed();
    }
    // Waiting for the timer would take 5 seconds for each room but the first.
    assert!(waited.as_secs() < 4, "{waited:?}");
}

#[test]
fn without_a_quorum_only_answers_that_are_true_succeed() {
    let mut cluster = Cluster::start(Options::default());
    post(&cluster, "ops", "old");
    cluster.kill("server2");
    cluster.kill("server3");
    let status =
        |cluster: &Cluster, line| cluster.http_request("server1", &format!("{line} HTTP/1.0\r\n"))[9..12].to_string();
    wait_until("the quorum is lost", || status(&cluster, "GET /readyz") == "503");
    for line in ["OPTIONS /readyz", "OPTIONS /healthz", "OPTIONS /", "GET /health", "GET /ops,nosuch/raw?poll=1"] {
        assert_eq!(status(&cluster, line), "503", "{line}");
    }
    assert_eq!(cluster.get("server1", "/ops/raw?poll=1"), "old\n");
    let mut stream = Stream::open(&cluster, "/ops/json", "");
    stream.line_with(r#""event":"open""#);
    cluster.launch("server3");
    wait_until("the quorum is back", || status(&cluster, "GET /readyz") == "200");
    post(&cluster, "ops", "new");
    assert_eq!(stream.message(), ["ops", "new"]);
}
