//! Single-core microbenchmarks for each stage of processing a message: `cargo bench --profile dist`. Use them to see
//! the effect of a change, and `syncnetctl bench` to measure a whole cluster.

use std::hint::black_box;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};
use syncnet::protocol::Codec;

use mio::{Events, Interest, Poll, Token};
use syncnet::chat::command::{Command, KeyId, OpenCommand, SecretHash, Stamp};
use syncnet::chat::{Reply, State};
use syncnet::consensus::message::EntryKind;
use syncnet::limits;
use syncnet::model::{EventKind, Name, Operation, OperationHeader, Request, RoomEvent, SequencedOperation};
use syncnet::node::fanout::Fanout;
use syncnet::protocol::native::{decode_request, encode_request};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::wire::{command, entry};
use syncnet::storage::log::ReadFrom;
use syncnet::storage::log::segment::record::{self, Header, RecordKind};
use syncnet::types::{
    ClientSeq, ConnId, DirectoryId, GroupId, Lamport, LogIndex, Lsn, Position, RoomId, Seq, SessionId, Term,
};

/// The number of rounds per measurement and the minimum duration of each. The median round is reported.
const ROUNDS: usize = 7;
const ROUND: Duration = Duration::from_millis(100);
const TEXT_BYTES: usize = 128;
const READERS: u64 = 1000;
const SESSIONS: u64 = 10_000;
/// The number of messages delivered to each reader at once.
const BATCH: u64 = 64;

/// Prints the time per item in nanoseconds, where each call of `run` processes `batch` items.
fn measure(label: &str, batch: u64, mut run: impl FnMut()) {
    run();
    let mut rounds: Vec<f64> = (0..ROUNDS)
        .map(|_| {
            let (started, mut runs) = (Instant::now(), 0u64);
            while started.elapsed() < ROUND {
                run();
                runs += 1;
            }
            started.elapsed().as_secs_f64() * 1e9 / (runs * batch) as f64
        })
        .collect();
    rounds.sort_by(f64::total_cmp);
    println!("{label:<58} {:>9.1} ns", rounds[ROUNDS / 2]);
}

fn post(seq: u64, text: &str) -> Command<'_> {
    let (seq, session) = (ClientSeq(seq), SessionId(1));
    let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
    Command::Act(SequencedOperation {
        head,
        user: "ann".into(),
        act: Operation::Post { room: RoomId::LOBBY, text: text.into(), dedup: None },
    })
}

fn stamp(index: u64) -> Stamp {
    Stamp { lamport: Lamport(index), time_ms: 1_700_000_000_000 + index, age_ms: index / 100 }
}

/// Builds a state with one open session.
fn state_with_one_session() -> State {
    let name = || Name::new("ann", "ann");
    let mut state = State::new();
    let open = Command::Open(OpenCommand {
        name: name(),
        key: KeyId([1; 16]),
        secret: SecretHash([1; 16]),
        ..OpenCommand::default()
    });
    let applied = state.apply(LogIndex(1), &stamp(1), &open);
    assert!(matches!(applied.result, Reply::Opened { result: Ok(SessionId(1)), .. }));
    state
}

/// Builds a state with many sessions, each with a different name.
fn state_with_many_sessions() -> State {
    let mut state = State::new();
    for session in 1..=SESSIONS {
        let name = format!("user-{session}");
        let secret = (u128::from(session).wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835)).to_le_bytes();
        let open = Command::Open(OpenCommand {
            name: Name::new(&name, &name),
            key: KeyId([1; 16]),
            secret: SecretHash(secret),
            ..OpenCommand::default()
        });
        state.apply(LogIndex(session), &stamp(session), &open);
    }
    state
}

/// Opens loopback connections and spawns a thread that drains their other ends.
fn connections(count: usize) -> std::io::Result<Vec<TcpStream>> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let mut poll = Poll::new()?;
    let (mut near, mut far) = (Vec::new(), Vec::new());
    for at in 0..count {
        let stream = TcpStream::connect(listener.local_addr()?)?;
        stream.set_nodelay(true)?;
        near.push(stream);
        let other = listener.accept()?.0;
        other.set_nonblocking(true)?;
        let mut other = mio::net::TcpStream::from_std(other);
        poll.registry().register(&mut other, Token(at), Interest::READABLE)?;
        far.push(other);
    }
    thread::spawn(move || {
        let (mut events, mut bytes) = (Events::with_capacity(1024), vec![0; 1 << 18]);
        while poll.poll(&mut events, None).is_ok() {
            for event in events.iter() {
                while far[event.token().0].read(&mut bytes).is_ok_and(|n| n > 0) {}
            }
        }
    });
    Ok(near)
}

fn main() {
    let text = "x".repeat(TEXT_BYTES);
    println!("time per {TEXT_BYTES}-byte message, median of {ROUNDS} rounds:");
    bench_decode();
    bench_apply(&text);
    bench_log(&text);
    bench_fanout(&text);
    bench_sockets();
}

fn bench_decode() {
    let mut frame = Vec::new();
    let Command::Act(operation) = post(1, "hello") else { unreachable!("a post is an operation") };
    encode_request(&Request::Act(operation), &mut frame);
    measure("protocol: split a frame and decode the command", 1000, || {
        for _ in 0..1000 {
            let Split::Complete { body, .. } = split(black_box(&frame), limits::CLIENT_FRAME_BYTES_MAX) else {
                unreachable!("the frame is complete");
            };
            black_box(decode_request(2, body).expect("the frame is a valid post"));
        }
    });
}

fn bench_apply(text: &str) {
    let (mut state, mut index) = (state_with_one_session(), 1);
    measure("state: apply a post", 1000, || {
        for _ in 0..1000 {
            index += 1;
            black_box(state.apply(LogIndex(index), &stamp(index), &post(index - 1, text)));
        }
    });

    let (mut state, mut index) = (state_with_many_sessions(), SESSIONS);
    measure("state: apply a post from each of 10,000 sessions", SESSIONS, || {
        let seq = index / SESSIONS;
        for session in 1..=SESSIONS {
            index += 1;
            let mut post = post(seq, text);
            if let Command::Act(SequencedOperation { head, user, act: Operation::Post { .. } }) = &mut post {
                head.session = SessionId(session);
                *user = format!("user-{session}").into();
            }
            black_box(state.apply(LogIndex(index), &stamp(index), &post));
        }
    });
}

fn bench_log(text: &str) {
    let payload = entry::payload(&stamp(1), &command::encode(&post(1, text)));
    let directory = DirectoryId(7);
    let header = Header {
        kind: RecordKind::Entry,
        entry_kind: EntryKind::Command,
        lsn: Lsn(0),
        batch: 1,
        synced: Lsn(0),
        group: GroupId::ROOT,
        index: LogIndex(1),
        term: Term(1),
        chain: 1,
    };
    let mut records = Vec::new();
    measure("log: encode a record", 1000, || {
        records.clear();
        for _ in 0..1000 {
            record::encode(&mut records, black_box(&header), &payload, directory);
        }
    });
    measure("log: verify and parse a record", 1000, || {
        for _ in 0..1000 {
            black_box(record::parse(black_box(&records), Lsn(0), directory));
        }
    });
}

fn bench_fanout(text: &str) {
    let mut fanout = Fanout::default();
    for reader in 1..=READERS {
        fanout.subscribe(
            ConnId(reader),
            (RoomId::LOBBY, Codec::Native(2)),
            ReadFrom::Position(Position(1)),
            None,
            ("bench".into(), Position(0)),
        );
    }
    let (mut last, mut rest) = (0, Vec::new());
    let mut deliver = |publish: u64| {
        for _ in 0..publish {
            last += 1;
            fanout.publish(&RoomEvent {
                room: RoomId::LOBBY,
                position: Position(last),
                seq: Seq(last),
                lamport: Lamport(last),
                time_ms: 1_700_000_000_000,
                session: SessionId(1),
                client_seq: ClientSeq(last),
                user: "ann".into(),
                what: EventKind::Message(text.into()),
            });
        }
        for reader in fanout.drain_ready() {
            fanout.offer(reader);
            let bytes = black_box(fanout.offered()).map_or(0, <[u8]>::len);
            fanout.consume(reader, bytes, &mut rest);
        }
    };
    measure("fan-out: publish 1 message, per reader", READERS, || deliver(1));
    measure("fan-out: publish 64 messages, per reader", READERS, || deliver(BATCH));
}

fn bench_sockets() {
    let mut streams = connections(READERS as usize).expect("cannot open loopback connections; raise ulimit -n");
    let event_bytes = 150;
    for (label, bytes) in [
        ("socket: write 1 message, per connection of 1,000", event_bytes),
        ("socket: write 64 messages, per connection of 1,000", 64 * event_bytes),
    ] {
        let bytes = vec![7; bytes];
        measure(label, READERS, || {
            for stream in &mut streams {
                stream.write_all(&bytes).expect("the reader thread is running");
            }
        });
    }
}
