//! Runs hostile clients alongside a normal client, which must be unaffected: all its posts are acknowledged on the same
//! connection, and the server's memory and file descriptor usage stays bounded. `scripts/test/hostile.sh` runs longer and
//! measures acknowledgment latency.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::process::{Resource, Rlimit, prlimit};
use syncnet::limits;
use syncnet::model::{
    Name, Operation, OperationHeader, Outcome, Request, Response, SequencedOperation, StartAt, StopAt,
};
use syncnet::protocol::native::{ResponseFrame, decode_response, encode_request};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::types::{ClientSeq, Lamport, RoomId, SessionId};

use crate::support::cluster::{Cluster, Options};
use crate::support::{TIMEOUT, uninterrupted, wait_until};

/// Maximum growth of a server's resident memory during an attack, in bytes.
const MEMORY_GROWTH_MAX: u64 = 256 * 1024 * 1024;

/// The normal client resends a command after this long without a response.
const RESEND_TIMEOUT: Duration = Duration::from_secs(3);

/// Encodes a request as a frame.
pub fn frame_of(request: &Request) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_request(request, &mut bytes);
    bytes
}

/// Returns a client's first frame.
pub fn hello() -> Vec<u8> {
    frame_of(&Request::Hello { agent: "test".to_owned() })
}

/// Returns the request that opens a session, with a key and secret derived from the name.
fn open(name: &str) -> Vec<u8> {
    let mut key = [0; 32];
    key[..name.len()].copy_from_slice(name.as_bytes());
    let mut secret = [0; 16];
    secret.copy_from_slice(&key[..16]);
    frame_of(&Request::Open { name: name.to_owned(), key, secret, lamport: Lamport(0), is_guess: false })
}

/// A well-behaved client that never reconnects.
pub struct NormalClient {
    stream: TcpStream,
    input: Vec<u8>,
    session: SessionId,
    room: RoomId,
    seq: u64,
}

impl NormalClient {
    /// Connects, opens a session and creates a room.
    pub fn connect(port: u16, name: &str) -> NormalClient {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
        stream.set_read_timeout(Some(RESEND_TIMEOUT)).expect("a socket option");
        stream.set_nodelay(true).expect("a socket option");
        stream.write_all(&[hello(), open(name)].concat()).expect("write to the server");
        let mut normal = NormalClient { stream, input: Vec::new(), session: SessionId(0), room: RoomId(0), seq: 0 };
        while normal.session.0 == 0 {
            if let Some(Response::Opened { session, .. }) = normal.read() {
                normal.session = session;
            }
        }
        let (user, room) = (name.to_owned(), Name::new(name, name));
        let outcome = normal.perform(&user, Operation::Create { room: room.clone(), or_find: true });
        let Outcome::Room { room: id, .. } = outcome else {
            panic!("cannot create the room: {outcome:?}");
        };
        normal.room = id;
        normal.perform(&user, Operation::Join { room });
        normal
    }

    /// Returns the next response, or `None` after `RESEND_TIMEOUT`.
    #[track_caller]
    fn read(&mut self) -> Option<Response> {
        loop {
            if let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let response = decode_response(2, body)
                    .ok()
                    .and_then(ResponseFrame::into_response)
                    .expect("a valid frame from the server");
                self.input.drain(..consumed);
                assert!(!matches!(response, Response::Fatal { .. }), "disconnected: {response:?}");
                return Some(response);
            }
            let mut bytes = [0; 4096];
            match uninterrupted(|| self.stream.read(&mut bytes)) {
                Ok(0) => panic!("disconnected"),
                Ok(n) => self.input.extend_from_slice(&bytes[..n]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return None,
                Err(error) => panic!("disconnected: {error}"),
            }
        }
    }

    #[track_caller]
    fn perform(&mut self, user: &str, operation: Operation<'static>) -> Outcome {
        self.seq += 1;
        let (session, seq) = (self.session, ClientSeq(self.seq));
        let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
        let frame = frame_of(&Request::Act(SequencedOperation { head, user: user.to_owned().into(), act: operation }));
        let deadline = Instant::now() + TIMEOUT;
        self.stream.write_all(&frame).expect("write to the server");
        loop {
            assert!(Instant::now() < deadline, "command {} is not acknowledged", self.seq);
            match self.read() {
                Some(Response::Acks(acks)) => {
                    if let Some(ack) = acks.into_iter().find(|ack| ack.seq.0 == self.seq) {
                        return ack.outcome;
                    }
                }
                // Resending is safe, because the server detects duplicates.
                Some(Response::Resend { .. }) | None => self.stream.write_all(&frame).expect("write to the server"),
                Some(_) => {}
            }
        }
    }

    /// Posts a message and returns the time until its acknowledgment.
    #[track_caller]
    pub fn post(&mut self, name: &str) -> Duration {
        let (room, start) = (self.room, Instant::now());
        let outcome = self.perform(name, Operation::Post { room, text: "hello".into(), dedup: None });
        assert!(matches!(outcome, Outcome::Posted { .. }), "{outcome:?}");
        start.elapsed()
    }
}

/// Kinds of hostile client behavior.
#[derive(Clone, Copy, Debug)]
pub enum Attack {
    /// Hundreds of connections that send half a hello and reconnect when closed.
    HalfHellos,
    /// Sends a hello one byte at a time.
    SlowHellos,
    /// Announces a 4 GiB frame and starts sending it.
    OversizedFrame,
    /// Sends incomplete frames of the maximum length, before and after the hello.
    HalfFrames,
    /// Thousands of connections that stay idle after the hello.
    IdleConnections,
    /// Floods the server with queries and never reads the responses.
    NeverReads,
    /// Floods the server with queries and reads all responses.
    QueryFlood,
    /// Sends correctly framed garbage, reconnecting each time.
    Garbage,
    /// Connects and disconnects immediately.
    ConnectOnly,
    /// Opens a session and disconnects without closing it.
    AbandonedSessions,
}

pub const ATTACKS: [Attack; 10] = [
    Attack::HalfHellos,
    Attack::SlowHellos,
    Attack::OversizedFrame,
    Attack::HalfFrames,
    Attack::IdleConnections,
    Attack::NeverReads,
    Attack::QueryFlood,
    Attack::Garbage,
    Attack::ConnectOnly,
    Attack::AbandonedSessions,
];

/// An attack that runs until dropped.
pub struct Attacker {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Attacker {
    pub fn start(attack: Attack, port: u16) -> Attacker {
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let thread = std::thread::spawn(move || {
            let mut held = Vec::new();
            let mut iteration = 0u64;
            while !stopped.load(Ordering::Relaxed) {
                iteration += 1;
                // Ignore errors and keep going.
                let _ = attack.step(port, iteration, &mut held);
                std::thread::sleep(Duration::from_millis(1));
            }
        });
        Attacker { stop, thread: Some(thread) }
    }
}

impl Drop for Attacker {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Opens a nonblocking connection.
fn connect(port: u16) -> std::io::Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&(Ipv4Addr::LOCALHOST, port).into(), Duration::from_millis(200))?;
    stream.set_nonblocking(true)?;
    Ok(stream)
}

/// Discards pending input and returns whether the server has closed the connection.
fn is_closed(stream: &mut TcpStream) -> bool {
    let mut bytes = [0; 65_536];
    loop {
        match stream.read(&mut bytes) {
            Ok(0) => return true,
            Ok(_) => {}
            Err(error) => return error.kind() != ErrorKind::WouldBlock,
        }
    }
}

impl Attack {
    /// Returns the number of connections to hold open.
    fn connection_count(self) -> usize {
        match self {
            Attack::IdleConnections => 2000,
            Attack::HalfHellos | Attack::SlowHellos | Attack::HalfFrames => 300,
            Attack::NeverReads | Attack::OversizedFrame => 100,
            Attack::QueryFlood => 4,
            Attack::Garbage | Attack::ConnectOnly | Attack::AbandonedSessions => 0,
        }
    }

    fn initial_bytes(self, iteration: u64) -> Vec<u8> {
        match self {
            Attack::HalfHellos => hello()[..(iteration % 12) as usize].to_vec(),
            Attack::SlowHellos | Attack::ConnectOnly => Vec::new(),
            Attack::OversizedFrame => [&u32::MAX.to_le_bytes()[..], &[7; 10_000]].concat(),
            Attack::HalfFrames => {
                let length = (limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes();
                let frame = [&length[..], &vec![3; limits::CLIENT_FRAME_BYTES_MAX / 2]].concat();
                if iteration.is_multiple_of(2) { [hello(), frame].concat() } else { frame }
            }
            Attack::IdleConnections | Attack::QueryFlood => hello(),
            Attack::NeverReads => {
                let subscribe = Request::Subscribe {
                    id: 1,
                    room: RoomId::LOBBY,
                    from: StartAt::Position(syncnet::types::Position(1)),
                    until: StopAt::Forever,
                };
                [hello(), frame_of(&subscribe)].concat()
            }
            Attack::Garbage => [hello(), 100u32.to_le_bytes().to_vec(), vec![iteration as u8; 100]].concat(),
            Attack::AbandonedSessions => [hello(), open(&format!("mallory{iteration}"))].concat(),
        }
    }

    fn step(self, port: u16, iteration: u64, held: &mut Vec<TcpStream>) -> std::io::Result<()> {
        if held.len() < self.connection_count() || self.connection_count() == 0 {
            let mut stream = connect(port)?;
            stream.write_all(&self.initial_bytes(iteration))?;
            match self {
                Attack::Garbage => {
                    stream.set_nonblocking(false)?;
                    stream.set_read_timeout(Some(Duration::from_millis(200)))?;
                    let _ = stream.read_to_end(&mut Vec::new());
                }
                Attack::AbandonedSessions => {
                    stream.set_nonblocking(false)?;
                    stream.set_read_timeout(Some(Duration::from_millis(200)))?;
                    // Wait until the session is opened or rejected.
                    let _ = stream.read(&mut [0; 4096]).and_then(|_| stream.read(&mut [0; 4096]));
                }
                Attack::ConnectOnly => {}
                _ => held.push(stream),
            }
        }
        let flood: Vec<u8> = (0..100).flat_map(|id| frame_of(&Request::Status { id })).collect();
        let ping: Vec<u8> = (0..100).flat_map(|id| frame_of(&Request::Ping { id })).collect();
        match self {
            Attack::NeverReads => held.iter_mut().for_each(|stream| drop(stream.write(&flood))),
            Attack::QueryFlood => held.iter_mut().for_each(|stream| {
                let _ = stream.write(if iteration.is_multiple_of(2) { &flood } else { &ping });
            }),
            Attack::SlowHellos if iteration.is_multiple_of(100) => {
                let byte = hello()[(iteration / 100 % 10) as usize];
                held.iter_mut().for_each(|stream| drop(stream.write(&[byte])));
            }
            _ => {}
        }
        if !matches!(self, Attack::NeverReads) && iteration.is_multiple_of(50) {
            held.retain_mut(|stream| !is_closed(stream));
        }
        Ok(())
    }
}

/// Returns the term and leader, on which all servers must agree.
#[track_caller]
pub fn term_and_leader(cluster: &Cluster) -> (u64, String) {
    let report = cluster.status(&["--json"]).code(0).json().remove(0);
    let rows = report["servers"].as_array().expect("rows");
    let of = |row: &serde_json::Value| {
        let leader = row["leader"].as_str().expect("a leader").to_owned();
        (row["term"].as_u64().expect("a term"), leader)
    };
    assert!(rows.iter().all(|row| of(row) == of(&rows[0])), "{report}");
    of(&rows[0])
}

/// Opens `count` connections. Returns the accepted ones, and the number rejected because the server is full.
fn connect_many(port: u16, count: usize) -> (Vec<TcpStream>, usize) {
    let (mut accepted, mut rejected) = (Vec::new(), 0);
    for _ in 0..count {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        // A rejected connection may already be closed.
        let _ = stream.write_all(&hello());
        let mut bytes = [0; 4096];
        let n = uninterrupted(|| stream.read(&mut bytes)).unwrap_or(0);
        match split(&bytes[..n], limits::CLIENT_FRAME_BYTES_MAX) {
            Split::Complete { body, .. } => {
                match decode_response(2, body)
                    .ok()
                    .and_then(ResponseFrame::into_response)
                    .expect("a valid frame from the server")
                {
                    Response::Welcome { .. } => accepted.push(stream),
                    Response::Fatal { text } => {
                        assert!(text.contains("full"), "{text}");
                        rejected += 1;
                    }
                    other => panic!("{other:?}"),
                }
            }
            _ => rejected += 1,
        }
    }
    (accepted, rejected)
}

/// A file descriptor limit that allows a few dozen clients.
const DESCRIPTOR_LIMIT: u32 = limits::DESCRIPTORS_RESERVED as u32 + 72;

#[test]
fn a_server_out_of_descriptors_keeps_serving_clients_and_peers_and_recovers() {
    let mut cluster = Cluster::start(Options {
        secret: true,
        slow_timing: true,
        descriptor_limit: Some(DESCRIPTOR_LIMIT),
        ..Options::default()
    });
    let port = cluster.servers[0].client_port;
    let mut normal = NormalClient::connect(port, "normal");
    let (accepted, rejected) = connect_many(port, 200);
    assert!(accepted.len() > 20 && rejected > 100, "{} and {rejected}", accepted.len());
    normal.post("normal");
    let mut check = cluster.bare_command("syncnetctl", &["check", "--config", "cluster.toml"]);
    check.env_remove("SYNCNET_SERVERS");
    let check = crate::support::run::run(check, "").code(1);
    assert!(check.stdout.contains("server1 is full"), "the operator still gets in: {check:?}");
    // A server at its client limit must still accept a restarted peer.
    cluster.kill("server2");
    normal.post("normal");
    cluster.launch("server2");
    wait_until("server2 has reconnected", || {
        cluster.log("server1").matches("link to server2 established").count() >= 2
    });
    normal.post("normal");
    drop(accepted);
    wait_until("new clients are accepted again", || connect_many(port, 1).0.len() == 1);

    // Leave no descriptors at all, as if the system-wide limit were reached.
    let limit = |soft: u64| {
        let limit = Rlimit { current: Some(soft), maximum: Some(u64::from(DESCRIPTOR_LIMIT)) };
        prlimit(Some(cluster.process("server1")), Resource::Nofile, limit).expect("a valid child process");
    };
    limit(3);
    let waiting: Vec<TcpStream> = (0..20)
        .map(|_| {
            let mut stream =
                TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("the kernel accepts the connection");
            stream.write_all(&hello()).expect("the kernel buffers the hello");
            stream
        })
        .collect();
    for _ in 0..20 {
        normal.post("normal");
        std::thread::sleep(Duration::from_millis(50));
    }
    let warnings = cluster.log("server1").matches("unable to accept connections").count();
    assert_eq!(warnings, 1, "the warning must be logged only once");
    limit(u64::from(DESCRIPTOR_LIMIT));
    for mut stream in waiting {
        stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
        assert!(
            uninterrupted(|| stream.read(&mut [0; 4096])).is_ok_and(|n| n > 0),
            "waiting clients must be served after recovery"
        );
    }
    normal.post("normal");
}

#[test]
fn acknowledgements_that_cannot_be_written_are_an_error() {
    let cluster = Cluster::start(Options::default());
    let full = || std::fs::OpenOptions::new().write(true).open("/dev/full").expect("a full device");
    let mut command = cluster.command("syncnet", &["send", "--json", "ops", "hello"]);
    let output = command.stdin(std::process::Stdio::null()).stdout(full()).output().expect("a runnable program");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("cannot write to stdout"), "{stderr}");
    // The message is posted even though its acknowledgment could not be printed.
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["hello"]);
}

/// Returns the median and the 99th percentile.
pub fn median_and_p99(mut times: Vec<Duration>) -> (Duration, Duration) {
    times.sort();
    (times[times.len() / 2], times[times.len() * 99 / 100])
}

/// Runs the attacks in turn for a total of `SYNCNET_HOSTILE_MINUTES`, and compares the normal client's acknowledgment
/// latency with a baseline. Run by `scripts/test/hostile.sh`.
#[test]
#[ignore = "slow latency measurement: run scripts/test/hostile.sh"]
fn hostile_for_long() {
    let minutes = std::env::var("SYNCNET_HOSTILE_MINUTES").map_or(5.0, |text| text.parse::<f64>().expect("a number"));
    let each = Duration::from_secs_f64(minutes * 60.0 / (ATTACKS.len() as f64 + 1.0));
    let cluster = Cluster::start(Options { secret: true, slow_timing: true, ..Options::default() });
    let port = cluster.servers[0].client_port;
    let mut normal = NormalClient::connect(port, "normal");
    let mut measure = |span: Duration| {
        let (start, mut times) = (Instant::now(), Vec::new());
        while start.elapsed() < span {
            times.push(normal.post("normal"));
            std::thread::sleep(Duration::from_millis(5));
        }
        median_and_p99(times)
    };
    let baseline = measure(each);
    let (before, memory) = (term_and_leader(&cluster), cluster.memory("server1"));
    println!("{:<12} {:>12} {:>12} {:>10} {:>12}", "attack", "median", "p99", "memory", "descriptors");
    let row = |name: &str, (median, p99): (Duration, Duration)| {
        let (memory, open) = (cluster.memory("server1") / 1024 / 1024, cluster.descriptors("server1"));
        println!("{name:<12} {median:>12.1?} {p99:>12.1?} {memory:>6} MiB {open:>12}");
    };
    row("none", baseline);
    let mut slow = Vec::new();
    for attack in ATTACKS {
        let attacker = Attacker::start(attack, port);
        let times = measure(each);
        row(&format!("{attack:?}"), times);
        assert!(cluster.memory("server1") < memory + MEMORY_GROWTH_MAX, "{attack:?}");
        if times.0 > 2 * baseline.0 {
            slow.push(attack);
        }
        drop(attacker);
    }
    assert_eq!(term_and_leader(&cluster), before, "unexpected election");
    if !slow.is_empty() {
        println!("MISSED: acknowledgment latency more than doubled during {slow:?}");
    }
}

#[test]
fn hostile_clients_do_not_affect_a_normal_one() {
    let cluster = Cluster::start(Options { secret: true, slow_timing: true, ..Options::default() });
    let before = term_and_leader(&cluster);
    let mut normals: Vec<NormalClient> = (0..3)
        .map(|n| NormalClient::connect(cluster.servers[n].client_port, &format!("normal{}", "x".repeat(n))))
        .collect();
    let name = |n: usize| format!("normal{}", "x".repeat(n));
    let (memory, descriptors) = (cluster.memory("server1"), cluster.descriptors("server1"));
    for attack in ATTACKS {
        let attackers = [0, 2].map(|n: usize| Attacker::start(attack, cluster.servers[n].client_port));
        for _ in 0..20 {
            for (n, normal) in normals.iter_mut().enumerate() {
                normal.post(&name(n));
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        let (now, open) = (cluster.memory("server1"), cluster.descriptors("server1"));
        assert!(now < memory + MEMORY_GROWTH_MAX, "{attack:?}: {now} bytes, {memory} before");
        assert!(open < limits::CONNECTIONS_MAX, "{attack:?}: {open} descriptors");
        drop(attackers);
    }
    assert_eq!(term_and_leader(&cluster), before, "unexpected election");
    // Connections without a hello time out, which frees their resources.
    wait_until("the attackers' descriptors are released", || cluster.descriptors("server1") <= descriptors + 10);
}
