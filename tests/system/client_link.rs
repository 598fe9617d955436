//! Tests the client's connection handling over real sockets, against a minimal mock server.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use crossbeam_channel::Receiver;
use syncnet::client::core::calls::{Event, Options};
use syncnet::client::link::Client;
use syncnet::model::{
    Ack, ErrorCode, EventKind, Operation, Outcome, Request, Response, RoomEvent, SequencedOperation, StartAt, StopAt,
};
use syncnet::protocol::native::{RequestFrame, decode_request, encode_response};
use syncnet::tls::trust::TlsConnector;
use syncnet::types::{ClientSeq, Lamport, Position, RoomId, Seq, ServerId, SessionId};

use crate::support::environment::in_own_process;
use crate::support::uninterrupted;

/// Generous timeout that only a hung test reaches.
const TIMEOUT: Duration = Duration::from_secs(30);
const ROOM: RoomId = RoomId(1);

/// The server side of an accepted connection.
struct MockConnection {
    stream: TcpStream,
}

impl MockConnection {
    fn accept(listener: &TcpListener) -> MockConnection {
        let (stream, _) = listener.accept().unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        MockConnection { stream }
    }

    fn read(&mut self) -> Request {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length).unwrap();
        let mut body = vec![0; u32::from_le_bytes(length) as usize];
        self.stream.read_exact(&mut body).unwrap();
        match decode_request(2, &body).unwrap() {
            RequestFrame::Hello { agent, .. } => Request::Hello { agent },
            RequestFrame::Ask(request) => request,
            RequestFrame::Act(SequencedOperation { head, user, act: Operation::Post { room, text, dedup } }, _) => {
                let operation = Operation::Post { room, text: text.into_owned().into(), dedup };
                Request::Act(SequencedOperation { head, user: user.into_owned().into(), act: operation })
            }
            RequestFrame::Act(SequencedOperation { head, act: Operation::Close, .. }, _) => {
                Request::Act(SequencedOperation { head, user: "".into(), act: Operation::Close })
            }
            RequestFrame::Act(SequencedOperation { head, act: Operation::Create { room, or_find }, .. }, _) => {
                Request::Act(SequencedOperation { head, user: "".into(), act: Operation::Create { room, or_find } })
            }
            other => panic!("unexpected {other:?}"),
        }
    }

    fn send(&mut self, response: &Response) {
        let mut bytes = Vec::new();
        encode_response(1, response, &mut bytes);
        self.stream.write_all(&bytes).unwrap();
    }

    fn greet(&mut self) {
        assert!(matches!(self.read(), Request::Hello { .. }));
        self.send(&Response::Welcome {
            cluster: "test".into(),
            server: ServerId::new("s1").unwrap(),
            servers: Vec::new(),
            leader: None,
            quorum: true,
            message_bytes_max: 65536,
            auth: None,
        });
    }

    fn confirm_session(&mut self, last: u64) {
        self.send(&Response::Opened { session: SessionId(5), last: ClientSeq(last), name: "ann".into() });
    }

    fn post(&mut self) -> (u64, String) {
        let Request::Act(SequencedOperation { head, act: Operation::Post { text, .. }, .. }) = self.read() else {
            panic!("not a post")
        };
        (head.seq.0, text.into_owned())
    }

    fn ack(&mut self, seqs: &[u64]) {
        let ack = |&seq: &u64| Ack { seq: ClientSeq(seq), outcome: Outcome::Done };
        self.send(&Response::Acks(seqs.iter().map(ack).collect()));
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

fn post(text: &str) -> Operation<'static> {
    Operation::Post { room: ROOM, text: text.to_string().into(), dedup: None }
}

fn next_done(events: &Receiver<Event>) -> u64 {
    loop {
        if let Event::Done { seq, .. } = events.recv_timeout(TIMEOUT).expect("an acknowledgement") {
            return seq.0;
        }
    }
}

#[test]
fn unacknowledged_posts_are_resent_in_order_to_the_next_server() {
    let (first, second) = (listener(), listener());
    let (client, events) = Client::start(options(&[&first, &second]), TlsConnector::off()).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = MockConnection::accept(&first);
        peer.greet();
        assert!(matches!(peer.read(), Request::Open { .. }));
        peer.confirm_session(0);
        assert_eq!(peer.post(), (1, "one".into()));
        peer.ack(&[1]);
        assert_eq!(peer.post(), (2, "two".into()));
        drop((peer, first));
        let mut peer = MockConnection::accept(&second);
        peer.greet();
        assert!(matches!(peer.read(), Request::Attach { session: SessionId(5), .. }));
        peer.confirm_session(1);
        assert_eq!(peer.post(), (2, "two".into()));
        assert_eq!(peer.post(), (3, "three".into()));
        peer.ack(&[3]);
        peer.ack(&[2]);
        assert!(matches!(peer.read(), Request::Act(SequencedOperation { act: Operation::Close, .. })));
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
    const EVENT_COUNT: u64 = 20_000;
    let only = listener();
    let (client, events) = Client::start(options(&[&only]), TlsConnector::off()).unwrap();
    client.subscribe(ROOM, StartAt::AfterSeq(Seq(0)), StopAt::Here, true).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = MockConnection::accept(&only);
        peer.greet();
        let Request::Subscribe { id, .. } = peer.read() else { panic!() };
        peer.send(&Response::Subscribed { id, room: ROOM, exists: true, fresh: true });
        for n in 1..=EVENT_COUNT {
            peer.send(&Response::Item(RoomEvent {
                room: ROOM,
                position: Position(n),
                seq: Seq(n),
                lamport: Lamport(n),
                time_ms: n,
                session: SessionId(0),
                client_seq: ClientSeq(0),
                user: "bob".into(),
                what: EventKind::Message("hello".into()),
            }));
        }
        peer.send(&Response::End { room: ROOM });
        // Wait until the client disconnects.
        let _ = uninterrupted(|| peer.stream.read(&mut [0]));
    });
    // Let the channel fill up before reading from it.
    while events.len() < events.capacity().unwrap() {
        std::thread::yield_now();
    }
    let mut seen = 0;
    loop {
        match events.recv_timeout(TIMEOUT).expect("an event") {
            Event::Item(item) => {
                seen += 1;
                assert_eq!(item.position.0, seen);
            }
            Event::End { .. } => break,
            _ => {}
        }
    }
    assert_eq!(seen, EVENT_COUNT);
    drop(client);
    server.join().unwrap();
}

#[test]
fn a_protocol_error_only_closes_the_connection() {
    let (first, second) = (listener(), listener());
    let (client, events) = Client::start(options(&[&first, &second]), TlsConnector::off()).unwrap();
    client.open().unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = MockConnection::accept(&first);
        peer.stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").unwrap();
        let mut peer = MockConnection::accept(&second);
        peer.greet();
        assert!(matches!(peer.read(), Request::Open { .. }));
        peer.confirm_session(0);
        let _ = uninterrupted(|| peer.stream.read(&mut [0]));
    });
    loop {
        match events.recv_timeout(TIMEOUT).expect("an event") {
            Event::Opened { session, .. } => {
                assert_eq!(session, SessionId(5));
                break;
            }
            Event::Unreachable { reason, .. } => assert!(reason.contains("HTTP port"), "{reason}"),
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
    let (client, events) = Client::start(options, TlsConnector::off()).unwrap();
    let server = std::thread::spawn(move || {
        let mut peer = MockConnection::accept(&only);
        peer.greet();
        let _ = uninterrupted(|| peer.stream.read(&mut [0]));
    });
    let mut unreachable = false;
    loop {
        match events.recv_timeout(TIMEOUT).expect("an event") {
            Event::Connected { .. } => break,
            Event::Unreachable { address, .. } => unreachable |= address.starts_with("no.such"),
            _ => {}
        }
    }
    assert!(unreachable);
    drop(client);
    server.join().unwrap();
}

#[test]
fn a_sent_message_is_not_reported_as_rejected_when_its_session_is_rejected_on_reconnect() {
    in_own_process(|| {
        let (listener, directory) = (listener(), tempfile::tempdir().unwrap());
        let builder = syncnet::Client::builder().server(listener.local_addr().unwrap().to_string());
        let server = std::thread::spawn(move || {
            let rejection = Response::OpenRefused { code: ErrorCode::Suspended, text: "suspended".into() };
            let mut peer = MockConnection::accept(&listener);
            peer.greet();
            assert!(matches!(peer.read(), Request::Open { .. }));
            peer.confirm_session(0);
            assert!(matches!(peer.read(), Request::Act(SequencedOperation { act: Operation::Create { .. }, .. })));
            let outcome = Outcome::Room {
                room: ROOM,
                name: "ops".into(),
                topic: "".into(),
                position: Position(1),
                created: true,
            };
            peer.send(&Response::Acks(vec![Ack { seq: ClientSeq(1), outcome }]));
            assert_eq!(peer.post(), (2, "may be stored".into()));
            drop(peer);

            let mut resumed = MockConnection::accept(&listener);
            resumed.greet();
            assert!(matches!(resumed.read(), Request::Attach { .. }));
            resumed.send(&rejection);

            let mut reopened = MockConnection::accept(&listener);
            reopened.greet();
            assert!(matches!(reopened.read(), Request::Open { .. }));
            reopened.send(&rejection);
            (resumed, reopened)
        });
        let builder = builder.name("ann").key_file(directory.path().join("key")).tls("off").timeout(TIMEOUT);
        let mut client = builder.connect().unwrap();
        let result = client.send("ops", "may be stored");
        assert!(matches!(result, Err(syncnet::Error::Unacknowledged)), "{result:?}");
        let result = client.send("ops", "never sent");
        assert!(matches!(result, Err(syncnet::Error::Rejected { .. })), "{result:?}");
        server.join().unwrap();
    });
}
