//! Tests private rooms on real servers. Their contents survive a full restart, and to non-members they are
//! indistinguishable from rooms that do not exist.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

use syncnet::doors::native::{Decoded, decode_answer};
use syncnet::limits;
use syncnet::talk::{
    Act, Amendment, Answer, Ask, Begin, Head, KeySecret, Numbered, Outcome, RoomChange, Search, Standing, Until,
};
use syncnet::types::{Lamport, RoomId, Seq};
use syncnet::wire::frame::{Split, split};

use super::hostile::{frame_of, hello};
use crate::support::PATIENCE;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{run, spawn};

/// A client that sends raw frames.
struct Raw {
    stream: TcpStream,
    input: Vec<u8>,
    head: Head,
    name: &'static str,
}

impl Raw {
    fn open(cluster: &Cluster, server: &str, name: &'static str, token: &str) -> Raw {
        let mut stream = TcpStream::connect(cluster.address(server)).expect("connect to the server");
        stream.set_read_timeout(Some(PATIENCE)).expect("a socket option");
        stream.write_all(&hello()).expect("write to the server");
        let mut raw = Raw { stream, input: Vec::new(), head: Head::default(), name };
        let key = KeySecret::of_token(token).expect("a token").0;
        let secret = std::array::from_fn(|n| key[n]);
        let opened = raw.ask(&Ask::Open { name: name.to_string(), key, secret, lamport: Lamport(0), is_guess: false });
        let Answer::Opened { session, .. } = opened else { panic!("{opened:?}") };
        raw.head.session = session;
        raw
    }

    fn ask(&mut self, ask: &Ask) -> Answer {
        self.stream.write_all(&frame_of(ask)).expect("write to the server");
        loop {
            while let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let answer =
                    decode_answer(2, body).ok().and_then(Decoded::answer).expect("a valid frame from the server");
                self.input.drain(..consumed);
                match answer {
                    Answer::Welcome { .. } | Answer::Quorum { .. } | Answer::Room { id: 0, .. } => {}
                    Answer::Resend { from } if from > self.head.seq => {}
                    Answer::Resend { .. } => return self.ask(ask),
                    Answer::Acks(acks) if !matches!(ask, Ask::Act(act) if act.head.seq == acks[0].seq) => {}
                    answer => return answer,
                }
            }
            let mut more = [0; 4096];
            let n = self.stream.read(&mut more).expect("a response");
            assert!(n > 0, "disconnected at {ask:?}");
            self.input.extend_from_slice(&more[..n]);
        }
    }

    fn act(&mut self, act: Act<'static>) -> Outcome {
        self.head.seq = self.head.seq.next();
        match self.ask(&Ask::Act(Numbered { head: self.head, user: self.name.into(), act })) {
            Answer::Acks(mut acks) => acks.remove(0).outcome,
            other => panic!("{other:?}"),
        }
    }

    /// Tries every request that takes a room id or name, and returns the responses with the id removed.
    fn probe(&mut self, room: RoomId, name: &str) -> String {
        let acts = [
            Act::Post { room, text: "x".into(), dedup: None },
            Act::Join { room: name.into() },
            Act::Leave { room },
            Act::Topic { room, text: "x".into() },
            Act::Place { room, person: self.name.into(), standing: Some(Standing::Owner) },
            Act::Place { room, person: self.name.into(), standing: None },
            Act::Change { room, change: RoomChange::Deleted },
            Act::Amend { room, seq: Seq(1), amendment: Amendment::Taken },
        ];
        let search = Search { room: Some(name.to_string()), ..Search::default() };
        let asks = [
            Ask::Lookup { id: 1, name: name.to_string(), fresh: true },
            Ask::Lookup { id: 1, name: format!("{name}~{room}"), fresh: true },
            Ask::Who { id: 1, room },
            Ask::Subscribe { id: 1, room, from: Begin::Last(9), until: Until::Forever },
            Ask::Search { id: 1, search, before: None },
        ];
        format!("{:?} {:?}", acts.map(|act| self.act(act)), asks.map(|ask| self.ask(&ask)))
            .replace(&format!("{room:?}"), "")
    }

    /// Returns the responses to all queries that need no room id or name.
    fn browse(&mut self) -> String {
        let search = Search { words: vec!["merger".to_string()], ..Search::default() };
        let asks = [
            Ask::Rooms { id: 1, after: RoomId(0) },
            Ask::OwnRooms { id: 1 },
            Ask::Search { id: 1, search, before: None },
            Ask::Status { id: 1 },
        ];
        format!("{:?}", asks.map(|ask| self.ask(&ask)))
    }
}

/// Runs `syncnet` as the given user and returns its output.
fn syncnet(cluster: &Cluster, name: &str, args: &[&str]) -> String {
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
    let mut cluster = Cluster::start(Options { calm: true, ..Options::default() });
    let [anns, bobs, eves] = ["ann", "bob", "eve"].map(|name| {
        syncnet(&cluster, name, &["login", "--new", name]);
        syncnet(&cluster, name, &["token", "new", "--scope", "all", "test"])
    });
    let bound = |name| syncnet(&cluster, name, &["token", "new", "--room", "lobby", "bound"]);
    let (bobs_bound, eves_bound) = (bound("bob"), bound("eve"));
    // A wall display follows the lobby with bob's token.
    let mut wall = TcpStream::connect(cluster.http("server2")).expect("connect to the HTTP listener");
    wall.set_read_timeout(Some(PATIENCE)).expect("a socket option");
    write!(wall, "{}\r\n", get("/lobby/raw?since=all", &bobs)).expect("write to the server");
    let mut wall = BufReader::new(wall).lines().map(|line| line.expect("the stream stays open"));
    syncnet(&cluster, "ann", &["send", "lobby", "first"]);
    assert!(wall.any(|line| line == "first"));

    let mut ann = Raw::open(&cluster, "server1", "ann", &anns);
    let mut bob = Raw::open(&cluster, "server2", "bob", &bobs);
    let made = ann.act(Act::Gather { name: Some("plans".into()), people: vec!["bob".into()] });
    let Outcome::Room { room, .. } = made else { panic!("{made:?}") };
    for text in ["the merger is on monday", "the merger costs hunter1"] {
        ann.act(Act::Post { room, text: text.into(), dedup: None });
    }
    let amend = |who: &mut Raw, seq, amendment| {
        assert_eq!(who.act(Act::Amend { room, seq: Seq(seq), amendment }), Outcome::Done)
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
    cluster.await_leader("server3");

    let record = syncnet(&cluster, "bob", &["tail", "--no-follow", "--events", "plans"]);
    assert!(["monday", "friday", "bob +1", "bob sees to"].iter().all(|text| record.contains(text)), "{record}");
    let found = syncnet(&cluster, "bob", &["search", "merger"]);
    assert!(found.ends_with("friday") && found.lines().count() == 1, "{found}");
    let polled = cluster.ask("server3", &get("/plans/json?poll=1", &bobs));
    assert!(polled.contains(r#"friday","user":"ann","edited":true"#), "{polled}");
    assert!(!record.contains("hunter") && !polled.contains("hunter"), "{record} {polled}");

    let is_silent = |told: String| assert!(!told.contains("plans") && !told.contains("merger"), "{told}");
    for (name, token) in [("eve", &eves), ("eve", &eves_bound), ("guest", &KeySecret([7; 32]).token())] {
        let mut outsider = Raw::open(&cluster, "server3", name, token);
        assert_eq!(outsider.probe(room, "plans"), outsider.probe(RoomId(999_999), "nothing"), "{name}");
        is_silent(outsider.browse());
        let [there, never] =
            ["/plans/json?poll=1", "/nothing/json?poll=1"].map(|path| cluster.ask("server3", &get(path, token)));
        assert_eq!(there, never);
    }
    is_silent(Raw::open(&cluster, "server3", "bob", &bobs_bound).browse());
    is_silent(cluster.get("server3", "/metrics"));
}

#[test]
fn a_post_for_a_private_room_never_reaches_a_public_room_of_the_same_name() {
    let cluster = Cluster::start(Options { alone: true, ..Options::default() });
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    let token = syncnet(&cluster, "ann", &["token", "new", "--scope", "all", "test"]);
    let mut ann = Raw::open(&cluster, "server1", "ann", &token);
    let made = ann.act(Act::Gather { name: Some("ops".into()), people: Vec::new() });
    let Outcome::Room { room, .. } = made else { panic!("{made:?}") };
    cluster.syncnet(&["send", "-u", "eve", "ops", "a public namesake"], "").code(0);
    let bound = syncnet(&cluster, "ann", &["token", "new", "--room", "ops", "bound"]);
    syncnet(&cluster, "ann", &["send", "--no-create", "ops", "native"]);
    cluster.ask("server1", &get("/ops/publish?message=before", &token));
    assert!(cluster.ask("server1", &get("/ops/publish?message=truncated", &token[..40])).contains("no_token"));
    for (query, header) in
        [("&auth=@", ""), ("&access_token=@", ""), ("", "Authorization: @\r\n"), ("", "X-Api-Key: @\r\n")]
    {
        let request = format!("GET /ops/publish?message=misplaced{query} HTTP/1.1\r\nHost: x\r\n{header}");
        assert!(cluster.ask("server1", &request.replace('@', &token)).contains("no_token"), "{request}");
    }
    ann.act(Act::Change { room, change: RoomChange::Name("old".into()) });
    assert!(syncnet(&cluster, "ann", &["token", "list", "--json"]).contains(r#"["old"]"#));
    for (token, code) in [(&token, "room_moved"), (&bound, "not_permitted")] {
        let response = cluster.ask("server1", &get("/ops/publish?message=after", token));
        assert!(response.contains(code), "{response}");
    }
    assert!(syncnet(&cluster, "ann", &["tail", "--no-follow", "old"]).ends_with("ann: before"));
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["a public namesake"]);
}

#[test]
fn history_shows_no_replacement_by_another_author_and_no_version_of_a_deleted_message() {
    let cluster = Cluster::start(Options { alone: true, ..Options::default() });
    let history = || cluster.messages("server1", "lobby").texts("text");
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    for text in ["secret one", "secret two"] {
        syncnet(&cluster, "ann", &["send", "--replace", "k", "lobby", text]);
    }
    let token = syncnet(&cluster, "ann", &["token", "new", "test"]);
    let delete = Act::Amend { room: RoomId::LOBBY, seq: Seq(2), amendment: Amendment::Deleted };
    assert_eq!(Raw::open(&cluster, "server1", "ann", &token).act(delete), Outcome::Done);
    assert_eq!(history(), [""; 0]);
    assert!(!cluster.ask("server1", &get("/lobby/json?poll=1", &token)).contains("secret"));

    for (key_file, text) in [("first", "rejected"), ("second", "draft"), ("second", "approved")] {
        syncnet(&cluster, key_file, &["send", "-u", "reviewer", "--replace", "k", "lobby", text]);
    }
    assert_eq!(history(), ["rejected", "approved"]);
}

#[test]
fn a_script_on_a_logged_out_machine_does_not_publish_to_the_name_of_a_private_room() {
    let cluster = Cluster::start(Options { alone: true, ..Options::default() });
    syncnet(&cluster, "ann", &["login", "--new", "ann"]);
    let token = syncnet(&cluster, "ann", &["token", "new", "--scope", "all", "test"]);
    Raw::open(&cluster, "server1", "ann", &token).act(Act::Gather { name: Some("pay".into()), people: Vec::new() });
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
    let mut ann = Raw::open(&cluster, "server3", "ann", &token);
    let created = ann.act(Act::Create { room: "hr".into(), or_find: false });
    let Outcome::Room { room, .. } = created else { panic!("{created:?}") };
    // A restarted server only knows that an entry is committed if a later one says so.
    for _ in 0..2 {
        cluster.ask("server1", &get("/hr/publish?message=public", &token));
    }
    cluster.stop("server1");
    ann.act(Act::Change { room, change: RoomChange::Name("old".into()) });
    ann.act(Act::Gather { name: Some("hr".into()), people: Vec::new() });
    cluster.kill_all();
    cluster.launch("server1");
    let address = cluster.address("server1");
    let mut send = cluster.command("syncnet", &["send", "-s", &address, "--only", "--no-create", "hr", "private"]);
    send.env("SYNCNET_KEY_FILE", cluster.path("ann")).env("SYNCNET_USER", "ann");
    let send = spawn(send);
    // This returns once the server has started to respond without a quorum.
    cluster.syncnet(&["send", "-s", &address, "--only", "--timeout", "4", "lobby", "x"], "");
    cluster.launch("server2");
    send.end().code(0);
    assert_eq!(cluster.messages("server1", "old").texts("text"), ["public"; 2]);
}
