//! Tests private rooms on real servers. Their contents survive a full restart, and to non-members they are
//! indistinguishable from rooms that do not exist.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use syncnet::internals::PersonalChange;
use syncnet::limits;
use syncnet::model::{
    Amendment, EventMark, KeySecret, Operation, OperationHeader, Outcome, Request, Response, RoomChange, RoomRole,
    Search, SequencedOperation, StartAt, StopAt,
};
use syncnet::protocol::native::{ResponseFrame, decode_response};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::types::{Lamport, Position, RoomId, Seq};

use super::hostile::{frame_of, hello};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{run, spawn};
use crate::support::{TIMEOUT, uninterrupted};

/// A client that sends raw frames.
pub struct RawClient {
    stream: TcpStream,
    input: Vec<u8>,
    head: OperationHeader,
    name: &'static str,
}

impl RawClient {
    pub fn open(cluster: &Cluster, server: &str, name: &'static str, token: &str) -> RawClient {
        let mut stream = TcpStream::connect(cluster.address(server)).expect("connect to the server");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        stream.write_all(&hello()).expect("write to the server");
        let mut raw = RawClient { stream, input: Vec::new(), head: OperationHeader::default(), name };
        let key = KeySecret::from_token(token).expect("a token").0;
        let secret = std::array::from_fn(|n| key[n]);
        let opened = raw.send_request(&Request::Open {
            name: name.to_string(),
            key,
            secret,
            lamport: Lamport(0),
            is_guess: false,
        });
        let Response::Opened { session, .. } = opened else { panic!("{opened:?}") };
        raw.head.session = session;
        raw
    }

    fn send_request(&mut self, request: &Request) -> Response {
        self.stream.write_all(&frame_of(request)).expect("write to the server");
        loop {
            while let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let response = decode_response(2, body)
                    .ok()
                    .and_then(ResponseFrame::into_response)
                    .expect("a valid frame from the server");
                self.input.drain(..consumed);
                match response {
                    Response::Welcome { .. } | Response::Quorum { .. } | Response::Room { id: 0, .. } => {}
                    Response::Resend { from } if from > self.head.seq => {}
                    Response::Resend { .. } => return self.send_request(request),
                    Response::Acks(acks) if !matches!(request, Request::Act(operation) if operation.head.seq == acks[0].seq) =>
                        {}
                    response => return response,
                }
            }
            let mut more = [0; 4096];
            let n = uninterrupted(|| self.stream.read(&mut more)).expect("a response");
            assert!(n > 0, "disconnected at {request:?}");
            self.input.extend_from_slice(&more[..n]);
        }
    }

    pub fn perform(&mut self, operation: Operation<'static>) -> Outcome {
        self.head.seq = self.head.seq.next();
        match self.send_request(&Request::Act(SequencedOperation {
            head: self.head,
            user: self.name.into(),
            act: operation,
        })) {
            Response::Acks(mut acks) => acks.remove(0).outcome,
            other => panic!("{other:?}"),
        }
    }

    /// Tries every request that takes a room id or name, and returns the responses with the id removed.
    fn probe(&mut self, room: RoomId, name: &str) -> String {
        let operations = [
            Operation::Post { room, text: "x".into(), dedup: None },
            Operation::Join { room: name.into() },
            Operation::Leave { room },
            Operation::Topic { room, text: "x".into() },
            Operation::Place { room, person: self.name.into(), standing: Some(RoomRole::Owner) },
            Operation::Place { room, person: self.name.into(), standing: None },
            Operation::Change { room, change: RoomChange::Deleted },
            Operation::Amend { room, seq: Seq(1), amendment: Amendment::Taken },
            Operation::SetNotificationLevel { room, level: None },
            Operation::Personal { change: PersonalChange::Star { room, is_on: true }.into() },
            Operation::SetEscalation { room, after_ms: 60_000, users: vec![self.name.into()] },
        ];
        let search = Search { room: Some(name.to_string()), ..Search::default() };
        let requests = [
            Request::Lookup { id: 1, name: name.to_string(), fresh: true },
            Request::Lookup { id: 1, name: format!("{name}~{room}"), fresh: true },
            Request::Who { id: 1, room },
            Request::Subscribe { id: 1, room, from: StartAt::Last(9), until: StopAt::Forever },
            Request::Subscribe { id: 1, room, from: StartAt::AfterSeq(Seq(999)), until: StopAt::Forever },
            Request::CheckHistory { id: 1, mark: EventMark::new(room, Position(1), Lamport(1), 1) },
            Request::Search { id: 1, search, before: None },
            Request::NotificationSettings { id: 1, room: Some(room) },
            Request::ChangedRooms { id: 1, after: RoomId(0), within_ms: u64::MAX, include: vec![room] },
        ];
        format!(
            "{:?} {:?}",
            operations.map(|operation| self.perform(operation)),
            requests.map(|request| self.send_request(&request))
        )
        .replace(&format!("{room:?}"), "")
    }

    /// Returns the responses to all queries that need no room id or name.
    fn browse(&mut self) -> String {
        let search = Search { words: vec!["merger".to_string()], ..Search::default() };
        let requests = [
            Request::Rooms { id: 1, after: RoomId(0) },
            Request::OwnRooms { id: 1 },
            Request::Search { id: 1, search, before: None },
            Request::Status { id: 1 },
        ];
        format!("{:?}", requests.map(|request| self.send_request(&request)))
    }
}

/// Runs `syncnet` as the given user and returns its output.
pub fn syncnet(cluster: &Cluster, name: &str, args: &[&str]) -> String {
    let mut command = cluster.command("syncnet", args);
    command
        .env("SYNCNET_KEY_FILE", cluster.path(name))
        .env("SYNCNET_USER", name)
        .env("SYNCNET_PASSWORD", "correct horse");
    run(command, "").code(0).stdout.trim().to_string()
}

fn get(path: &str, token: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n")
}

#[test]
fn a_private_room_survives_a_full_restart_and_is_visible_only_to_members() {
    let mut cluster = Cluster::start(Options { slow_timing: true, ..Options::default() });
    let [ann_token, bob_token, eve_token] = ["ann", "bob", "eve"].map(|name| {
        syncnet(&cluster, name, &["login", "--new", name]);
        syncnet(&cluster, name, &["token", "new", "--scope", "all", "test"])
    });
    let bound = |name| syncnet(&cluster, name, &["token", "new", "--room", "lobby", "bound"]);
    let (bobs_bound, eves_bound) = (bound("bob"), bound("eve"));
    // Simulate a wall display that streams the lobby using bob's token.
    let mut wall = TcpStream::connect(cluster.http("server2")).expect("connect to the HTTP listener");
    wall.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
    write!(wall, "{}\r\n", get("/lobby/raw?since=all", &bob_token)).expect("write to the server");
    let mut wall = BufReader::new(wall).lines().map(|line| line.expect("the stream stays open"));
    syncnet(&cluster, "ann", &["send", "lobby", "first"]);
    assert!(wall.any(|line| line == "first"));

    let mut ann = RawClient::open(&cluster, "server1", "ann", &ann_token);
    let mut bob = RawClient::open(&cluster, "server2", "bob", &bob_token);
    let created = ann.perform(Operation::Gather { name: Some("plans".into()), people: vec!["bob".into()] });
    let Outcome::Room { room, .. } = created else { panic!("{created:?}") };
    for text in ["the merger is on monday", "the merger costs hunter1"] {
        ann.perform(Operation::Post { room, text: text.into(), dedup: None });
    }
    let amend = |client: &mut RawClient, seq, amendment| {
        assert_eq!(client.perform(Operation::Amend { room, seq: Seq(seq), amendment }), Outcome::Done)
    };
    amend(&mut ann, 1, Amendment::Text("the merger is on friday".into()));
    amend(&mut bob, 1, Amendment::Reaction("+1".into(), true));
    amend(&mut bob, 1, Amendment::Taken);
    amend(&mut ann, 2, Amendment::Text("the merger costs hunter2".into()));
    amend(&mut bob, 2, Amendment::Reminder { text: "hunter2".into(), every_ms: 3_600_000 });
    amend(&mut ann, 2, Amendment::Deleted);
    syncnet(&cluster, "ann", &["send", "lobby", "last"]);
    assert_eq!(wall.find(|line| line == "last" || line.contains("merger")).as_deref(), Some("last"));

    for server in ["server1", "server2", "server3"] {
        cluster.kill(server);
    }
    cluster.launch_all();
    cluster.await_healthy();

    let events = syncnet(&cluster, "bob", &["tail", "--no-follow", "--events", "plans"]);
    assert!(["monday", "friday", "bob +1", "bob sees to"].iter().all(|text| events.contains(text)), "{events}");
    let found = syncnet(&cluster, "bob", &["search", "merger"]);
    assert!(found.ends_with("friday") && found.lines().count() == 1, "{found}");
    let polled = cluster.http_request("server3", &get("/plans/json?poll=1", &bob_token));
    assert!(polled.contains(r#"friday","user":"ann","edited":true"#), "{polled}");
    assert!(!events.contains("hunter") && !polled.contains("hunter"), "{events} {polled}");

    let assert_no_leak = |output: String| assert!(!output.contains("plans") && !output.contains("merger"), "{output}");
    for (name, token) in [("eve", &eve_token), ("eve", &eves_bound), ("guest", &KeySecret([7; 32]).token())] {
        let mut outsider = RawClient::open(&cluster, "server3", name, token);
        assert_eq!(outsider.probe(room, "plans"), outsider.probe(RoomId(999_999), "nothing"), "{name}");
        assert_no_leak(outsider.browse());
        let [existing, missing] = ["/plans/json?poll=1", "/nothing/json?poll=1"]
            .map(|path| cluster.http_request("server3", &get(path, token)))
            .map(|response| String::from_iter(response.split_inclusive('\n').filter(|it| !it.starts_with("Date: "))));
        assert_eq!(existing, missing);
    }
    assert_no_leak(RawClient::open(&cluster, "server3", "bob", &bobs_bound).browse());
    assert_no_leak(cluster.get("server3", "/metrics"));
}

#[test]
fn a_post_for_a_private_room_never_reaches_a_public_room_of_the_same_name() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    let token = syncnet(&cluster, "ann", &["token", "new", "--scope", "all", "test"]);
    let mut ann = RawClient::open(&cluster, "server1", "ann", &token);
    let created = ann.perform(Operation::Gather { name: Some("ops".into()), people: Vec::new() });
    let Outcome::Room { room, .. } = created else { panic!("{created:?}") };
    cluster.syncnet(&["send", "-u", "eve", "ops", "a public namesake"], "").code(0);
    let bound = syncnet(&cluster, "ann", &["token", "new", "--room", "ops", "bound"]);
    syncnet(&cluster, "ann", &["send", "--no-create", "ops", "native"]);
    syncnet(&cluster, "ann", &["send", "ops", "looked up"]);
    cluster.http_request("server1", &get("/ops/publish?message=before", &token));
    assert!(cluster.http_request("server1", &get("/ops/publish?message=truncated", &token[..40])).contains("no_token"));
    for (query, header) in
        [("&auth=@", ""), ("&access_token=@", ""), ("", "Authorization: @\r\n"), ("", "X-Api-Key: @\r\n")]
    {
        let request = format!("GET /ops/publish?message=misplaced{query} HTTP/1.1\r\nHost: x\r\n{header}");
        assert!(cluster.http_request("server1", &request.replace('@', &token)).contains("no_token"), "{request}");
    }
    ann.perform(Operation::Change { room, change: RoomChange::Name("old".into()) });
    assert!(syncnet(&cluster, "ann", &["token", "list", "--json"]).contains(r#"["old"]"#));
    for (token, code) in [(&token, "room_moved"), (&bound, "200 OK")] {
        let response = cluster.http_request("server1", &get("/ops/publish?message=after", token));
        assert!(response.contains(code), "{response}");
    }
    assert_eq!(syncnet(&cluster, "ann", &["tail", "--no-follow", "old"]).matches("ann: after").count(), 1);
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["a public namesake"]);
}

#[test]
fn history_shows_no_replacement_by_another_author_and_no_version_of_a_deleted_message() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    let history = || cluster.messages("server1", "lobby").texts("text");
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    for text in ["secret one", "secret two"] {
        syncnet(&cluster, "ann", &["send", "--replace", "k", "lobby", text]);
    }
    let token = syncnet(&cluster, "ann", &["token", "new", "test"]);
    let delete = Operation::Amend { room: RoomId::LOBBY, seq: Seq(2), amendment: Amendment::Deleted };
    assert_eq!(RawClient::open(&cluster, "server1", "ann", &token).perform(delete), Outcome::Done);
    assert_eq!(history(), [""; 0]);
    assert!(!cluster.http_request("server1", &get("/lobby/json?poll=1", &token)).contains("secret"));

    for (key_file, text) in [("first", "rejected"), ("second", "draft"), ("second", "approved")] {
        syncnet(&cluster, key_file, &["send", "-u", "reviewer", "--replace", "k", "lobby", text]);
    }
    assert_eq!(history(), ["rejected", "approved"]);
}

#[test]
fn a_script_on_a_logged_out_machine_does_not_publish_to_the_name_of_a_private_room() {
    let cluster = Cluster::start(Options { single_server: true, ..Options::default() });
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    let token = syncnet(&cluster, "ann", &["token", "new", "--scope", "all", "test"]);
    RawClient::open(&cluster, "server1", "ann", &token)
        .perform(Operation::Gather { name: Some("pay".into()), people: Vec::new() });
    syncnet(&cluster, "ann", &["logout"]);
    let send = |words: &[&str]| {
        let mut command = cluster.command("syncnet", &[&["send", "-u", "script"], words, &["text"]].concat());
        command.env("SYNCNET_KEY_FILE", cluster.path("ann"));
        run(command, "")
    };
    let is_rejected = |words| send(words).code(1).stderr.contains("syncnet login");
    assert!(is_rejected(&["pay"]));
    cluster.syncnet(&["send", "-u", "eve", "pay", "a public namesake"], "").code(0);
    assert!(is_rejected(&["pay"]));
    assert!(is_rejected(&["--no-create", "pay"]));
    send(&["news"]).code(0);
}

#[test]
fn a_lagging_server_does_not_send_to_the_room_that_a_name_used_to_mean() {
    let mut cluster = Cluster::start(Options::default());
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    let token = syncnet(&cluster, "ann", &["token", "new", "--scope", "all", "test"]);
    let mut ann = RawClient::open(&cluster, "server3", "ann", &token);
    let created = ann.perform(Operation::Create { room: "hr".into(), or_find: false });
    let Outcome::Room { room, .. } = created else { panic!("{created:?}") };
    // Post twice: a restarted server only knows that an entry is committed if a later entry records that commit.
    for _ in 0..2 {
        cluster.http_request("server1", &get("/hr/publish?message=public", &token));
    }
    cluster.stop("server1");
    ann.perform(Operation::Change { room, change: RoomChange::Name("old".into()) });
    ann.perform(Operation::Gather { name: Some("hr".into()), people: Vec::new() });
    cluster.kill_all();
    cluster.launch("server1");
    let address = cluster.address("server1");
    let mut send = cluster.command("syncnet", &["send", "-s", &address, "--only", "--no-create", "hr", "private"]);
    send.env("SYNCNET_KEY_FILE", cluster.path("ann")).env("SYNCNET_USER", "ann");
    let send = spawn(send);
    // Use this command to wait until the server starts responding to clients even though it has no quorum.
    cluster.syncnet(&["send", "-s", &address, "--only", "--timeout", "4", "lobby", "x"], "");
    cluster.launch("server2");
    send.wait().code(0);
    assert_eq!(cluster.messages("server1", "old").texts("text"), ["public"; 2]);
}
