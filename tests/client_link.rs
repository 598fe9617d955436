//! Tests the client's connection handling over real sockets, against a minimal mock server.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use crossbeam_channel::Receiver;
use syncnet::agent::calls::{Event, Options};
use syncnet::client::link::Client;
use syncnet::doors::native::{Frame, decode_ask, encode_answer};
use syncnet::talk::{Ack, Act, Answer, Ask, Begin, Item, Numbered, Outcome, Until, What};
use syncnet::tls::trust::Trust;
use syncnet::types::{ClientSeq, Lamport, Position, RoomId, Seq, ServerId, SessionId};

/// Generous timeout that only a hung test reaches.
const PATIENCE: Duration = Duration::from_secs(30);
const ROOM: RoomId = RoomId(1);

/// The server side of an accepted connection.
struct Peer {
    stream: TcpStream,
}

impl Peer {
    fn accept(listener: &TcpListener) -> Peer {
        let (stream, _) = listener.accept().unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        Peer { stream }
    }

    fn read(&mut self) -> Ask {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length).unwrap();
        let mut body = vec![0; u32::from_le_bytes(length) as usize];
        self.stream.read_exact(&mut body).unwrap();
        match decode_ask(2, &body).unwrap() {
            Frame::Hello { agent, .. } => Ask::Hello { agent },
            Frame::Ask(ask) => ask,
            Frame::Act(Numbered { head, user, act: Act::Post { room, text, dedup } }, _) => {
                let act = Act::Post { room, text: text.into_owned().into(), dedup };
                Ask::Act(Numbered { head, user: user.into_owned().into(), act })
            }
            Frame::Act(Numbered { head, act: Act::Close, .. }, _) => {
                Ask::Act(Numbered { head, user: "".into(), act: Act::Close })
            }
            other => panic!("unexpected {other:?}"),
        }
    }

    fn say(&mut self, response: &Answer) {
        let mut bytes = Vec::new();
        encode_answer(1, response, &mut bytes);
        self.stream.write_all(&bytes).unwrap();
    }

    fn greet(&mut self) {
        assert!(matches!(self.read(), Ask::Hello { .. }));
        self.say(&Answer::Welcome {
            cluster: "test".into(),
            server: ServerId::new("s1").unwrap(),
            servers: Vec::new(),
            leader: None,
            quorum: true,
            message_bytes_max: 65536,
            auth: None,
        });
    }

    fn opened(&mut self, last: u64) {
        self.say(&Answer::Opened { session: SessionId(5), last: ClientSeq(last), name: "ann".into() });
    }

    fn post(&mut self) -> (u64, String) {
        let Ask::Act(Numbered { head, act: Act::Post { text, .. }, .. }) = self.read() else { panic!("not a post") };
        (head.seq.0, text.into_owned())
    }

    fn ack(&mut self, seqs: &[u64]) {
        let ack = |&seq: &u64| Ack { seq: ClientSeq(seq), outcome: Outcome::Done };
        self.say(&Answer::Acks(seqs.iter().map(ack).collect()));
    }
}

fn options(listeners: &[&TcpListener]) -> Options {
    Options {
        servers: listeners.iter().map(|l| l.local_addr().unwrap().to_string()).collect(),
        in_order: true,
        only: true,
        name: "ann".into(),
        key: [1; 32],
        secret: [2; 16],
        agent: "test".into(),
        is_guess: false,
        shows_key: false,
    }
}

fn listener() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").unwrap()
}

fn post(text: &str) -> Act<'static> {
    Act::Post { room: ROOM, text: text.to_string().into(), dedup: None }
}

fn next_done(events: &Receiver<Event>) -> u64 {
    loop {
        if let Event::Done { seq, .. } = events.recv_timeout(PATIENCE).expect("an acknowledgement") {
            return seq.0;
        }
    }
}

#[test]
fn unacknowledged_posts_are_resent_in_order_to_the_next_server() {
    let (first, second) = (listener(), listener());
    let (client, events) = Client::start(options(&[&first, &second]), Trust::off()).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = Peer::accept(&first);
        peer.greet();
        assert!(matches!(peer.read(), Ask::Open { .. }));
        peer.opened(0);
        assert_eq!(peer.post(), (1, "one".into()));
        peer.ack(&[1]);
        assert_eq!(peer.post(), (2, "two".into()));
        drop((peer, first));
        let mut peer = Peer::accept(&second);
        peer.greet();
        assert!(matches!(peer.read(), Ask::Attach { session: SessionId(5), .. }));
        peer.opened(1);
        assert_eq!(peer.post(), (2, "two".into()));
        assert_eq!(peer.post(), (3, "three".into()));
        peer.ack(&[3]);
        peer.ack(&[2]);
        assert!(matches!(peer.read(), Ask::Act(Numbered { act: Act::Close, .. })));
        peer.ack(&[4]);
    });
    client.submit(post("one"), None).unwrap();
    assert_eq!(next_done(&events), 1);
    client.submit(post("two"), None).unwrap();
    client.submit(post("three"), None).unwrap();
    assert_eq!(next_done(&events), 2);
    assert_eq!(next_done(&events), 3);
    client.close_and_wait(&events);
    server.join().unwrap();
}

#[test]
fn a_slow_event_consumer_gets_backpressure_and_misses_nothing() {
    const ITEMS: u64 = 20_000;
    let only = listener();
    let (client, events) = Client::start(options(&[&only]), Trust::off()).unwrap();
    client.subscribe(ROOM, Begin::AfterSeq(Seq(0)), Until::Here, true).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = Peer::accept(&only);
        peer.greet();
        let Ask::Subscribe { id, .. } = peer.read() else { panic!() };
        peer.say(&Answer::Subscribed { id, room: ROOM, exists: true, fresh: true });
        for n in 1..=ITEMS {
            peer.say(&Answer::Item(Item {
                room: ROOM,
                position: Position(n),
                seq: Seq(n),
                lamport: Lamport(n),
                time_ms: n,
                session: SessionId(0),
                client_seq: ClientSeq(0),
                user: "bob".into(),
                what: What::Message("hello".into()),
            }));
        }
        peer.say(&Answer::End { room: ROOM });
        // Wait until the client disconnects.
        let _ = peer.stream.read(&mut [0]);
    });
    // Let the channel fill up before reading from it.
    while events.len() < events.capacity().unwrap() {
        std::thread::yield_now();
    }
    let mut seen = 0;
    loop {
        match events.recv_timeout(PATIENCE).expect("an event") {
            Event::Item(item) => {
                seen += 1;
                assert_eq!(item.position.0, seen);
            }
            Event::End { .. } => break,
            _ => {}
        }
    }
    assert_eq!(seen, ITEMS);
    drop(client);
    server.join().unwrap();
}

#[test]
fn a_protocol_error_only_closes_the_connection() {
    let (first, second) = (listener(), listener());
    let (client, events) = Client::start(options(&[&first, &second]), Trust::off()).unwrap();
    client.open().unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = Peer::accept(&first);
        peer.stream.write_all(b"HTTP/1.1 400 Bad Ask\r\n\r\n").unwrap();
        let mut peer = Peer::accept(&second);
        peer.greet();
        assert!(matches!(peer.read(), Ask::Open { .. }));
        peer.opened(0);
        let _ = peer.stream.read(&mut [0]);
    });
    loop {
        match events.recv_timeout(PATIENCE).expect("an event") {
            Event::Opened { session, .. } => {
                assert_eq!(session, SessionId(5));
                break;
            }
            Event::Unreachable { reason, .. } => assert!(reason.contains("frame"), "{reason}"),
            _ => {}
        }
    }
    drop(client);
    server.join().unwrap();
}

#[test]
fn host_names_are_resolved_and_failures_are_reported() {
    let only = listener();
    let port = only.local_addr().unwrap().port();
    let mut options = options(&[]);
    options.servers = vec!["no.such.host.invalid:1".into(), format!("localhost:{port}")];
    let (client, events) = Client::start(options, Trust::off()).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = Peer::accept(&only);
        peer.greet();
        let _ = peer.stream.read(&mut [0]);
    });
    let mut unreachable = false;
    loop {
        match events.recv_timeout(PATIENCE).expect("an event") {
            Event::Connected { .. } => break,
            Event::Unreachable { address, .. } => unreachable |= address.starts_with("no.such"),
            _ => {}
        }
    }
    assert!(unreachable);
    drop(client);
    server.join().unwrap();
}
