//! Runs hostile clients next to a normal one, which must be unaffected: all its posts are acknowledged on the same
//! connection, and the server's memory and file descriptors stay bounded. `scripts/hostile.sh` runs longer and measures
//! acknowledgment latency.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::process::{Resource, Rlimit, prlimit};
use syncnet::doors::native::{Decoded, decode_answer, encode_ask};
use syncnet::limits;
use syncnet::talk::{Act, Answer, Ask, Begin, Head, Name, Numbered, Outcome, Until};
use syncnet::types::{ClientSeq, Lamport, RoomId, SessionId};
use syncnet::wire::frame::{Split, split};

use crate::support::cluster::{Cluster, Options};
use crate::support::{PATIENCE, wait_until};

/// Maximum growth of a server's resident memory during an attack, in bytes.
const MEMORY_MORE_MAX: u64 = 256 * 1024 * 1024;

/// The normal client resends a command after this long without a response.
const SILENCE: Duration = Duration::from_secs(3);

/// Encodes a request as a frame.
pub fn frame_of(request: &Ask) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_ask(request, &mut bytes);
    bytes
}

/// Returns a client's first frame.
pub fn hello() -> Vec<u8> {
    frame_of(&Ask::Hello { agent: "test".to_owned() })
}

/// Returns the request that opens a session, with a key and secret derived from the name.
fn open(name: &str) -> Vec<u8> {
    let mut key = [0; 32];
    key[..name.len()].copy_from_slice(name.as_bytes());
    let mut secret = [0; 16];
    secret.copy_from_slice(&key[..16]);
    frame_of(&Ask::Open { name: name.to_owned(), key, secret, lamport: Lamport(0), is_guess: false })
}

/// A well-behaved client that never reconnects.
pub struct Normal {
    stream: TcpStream,
    input: Vec<u8>,
    session: SessionId,
    room: RoomId,
    seq: u64,
}

impl Normal {
    /// Connects, opens a session and creates a room.
    pub fn connect(port: u16, name: &str) -> Normal {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
        stream.set_read_timeout(Some(SILENCE)).expect("a socket option");
        stream.set_nodelay(true).expect("a socket option");
        stream.write_all(&[hello(), open(name)].concat()).expect("write to the server");
        let mut normal = Normal { stream, input: Vec::new(), session: SessionId(0), room: RoomId(0), seq: 0 };
        while normal.session.0 == 0 {
            if let Some(Answer::Opened { session, .. }) = normal.read() {
                normal.session = session;
            }
        }
        let (user, room) = (name.to_owned(), Name::new(name, name));
        let outcome = normal.act(&user, Act::Create { room: room.clone(), or_find: true });
        let Outcome::Room { room: id, .. } = outcome else {
            panic!("cannot create the room: {outcome:?}");
        };
        normal.room = id;
        normal.act(&user, Act::Join { room });
        normal
    }

    /// Returns the next response, or `None` after `SILENCE`.
    #[track_caller]
    fn read(&mut self) -> Option<Answer> {
        loop {
            if let Split::Complete { body, consumed } = split(&self.input, limits::CLIENT_FRAME_BYTES_MAX) {
                let response =
                    decode_answer(2, body).ok().and_then(Decoded::answer).expect("a valid frame from the server");
                self.input.drain(..consumed);
                assert!(!matches!(response, Answer::Fatal { .. }), "disconnected: {response:?}");
                return Some(response);
            }
            let mut bytes = [0; 4096];
            match self.stream.read(&mut bytes) {
                Ok(0) => panic!("disconnected"),
                Ok(n) => self.input.extend_from_slice(&bytes[..n]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return None,
                Err(error) => panic!("disconnected: {error}"),
            }
        }
    }

    #[track_caller]
    fn act(&mut self, user: &str, act: Act<'static>) -> Outcome {
        self.seq += 1;
        let (session, seq) = (self.session, ClientSeq(self.seq));
        let head = Head { session, seq, unacknowledged: seq, lamport: Lamport(0) };
        let frame = frame_of(&Ask::Act(Numbered { head, user: user.to_owned().into(), act }));
        let deadline = Instant::now() + PATIENCE;
        self.stream.write_all(&frame).expect("write to the server");
        loop {
            assert!(Instant::now() < deadline, "command {} is not acknowledged", self.seq);
            match self.read() {
                Some(Answer::Acks(acks)) => {
                    if let Some(ack) = acks.into_iter().find(|ack| ack.seq.0 == self.seq) {
                        return ack.outcome;
                    }
                }
                // Resending is safe, because the server detects duplicates.
                Some(Answer::Resend { .. }) | None => self.stream.write_all(&frame).expect("write to the server"),
                Some(_) => {}
            }
        }
    }

    /// Posts a message and returns the time until its acknowledgment.
    #[track_caller]
    pub fn say(&mut self, name: &str) -> Duration {
        let (room, began) = (self.room, Instant::now());
        let outcome = self.act(name, Act::Post { room, text: "hello".into(), dedup: None });
        assert!(matches!(outcome, Outcome::Posted { .. }), "{outcome:?}");
        began.elapsed()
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
    Giant,
    /// Sends incomplete frames of the maximum length, before and after the hello.
    HalfFrames,
    /// Thousands of connections that stay idle after the hello.
    Crowd,
    /// Floods the server with queries and never reads the responses.
    NeverReads,
    /// Floods the server with queries and reads all responses.
    Questions,
    /// Sends correctly framed garbage, reconnecting each time.
    Garbage,
    /// Connects and disconnects immediately.
    Knocks,
    /// Opens a session and disconnects without closing it.
    Sessions,
}

pub const ATTACKS: [Attack; 10] = [
    Attack::HalfHellos,
    Attack::SlowHellos,
    Attack::Giant,
    Attack::HalfFrames,
    Attack::Crowd,
    Attack::NeverReads,
    Attack::Questions,
    Attack::Garbage,
    Attack::Knocks,
    Attack::Sessions,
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
            let mut turn = 0u64;
            while !stopped.load(Ordering::Relaxed) {
                turn += 1;
                // Ignore errors and keep going.
                let _ = attack.go_on(port, turn, &mut held);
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
    fn crowd(self) -> usize {
        match self {
            Attack::Crowd => 2000,
            Attack::HalfHellos | Attack::SlowHellos | Attack::HalfFrames => 300,
            Attack::NeverReads | Attack::Giant => 100,
            Attack::Questions => 4,
            Attack::Garbage | Attack::Knocks | Attack::Sessions => 0,
        }
    }

    fn first_words(self, turn: u64) -> Vec<u8> {
        match self {
            Attack::HalfHellos => hello()[..(turn % 12) as usize].to_vec(),
            Attack::SlowHellos | Attack::Knocks => Vec::new(),
            Attack::Giant => [&u32::MAX.to_le_bytes()[..], &[7; 10_000]].concat(),
            Attack::HalfFrames => {
                let length = (limits::CLIENT_FRAME_BYTES_MAX as u32).to_le_bytes();
                let frame = [&length[..], &vec![3; limits::CLIENT_FRAME_BYTES_MAX / 2]].concat();
                if turn.is_multiple_of(2) { [hello(), frame].concat() } else { frame }
            }
            Attack::Crowd | Attack::Questions => hello(),
            Attack::NeverReads => {
                let subscribe = Ask::Subscribe {
                    id: 1,
                    room: RoomId::LOBBY,
                    from: Begin::Position(syncnet::types::Position(1)),
                    until: Until::Forever,
                };
                [hello(), frame_of(&subscribe)].concat()
            }
            Attack::Garbage => [hello(), 100u32.to_le_bytes().to_vec(), vec![turn as u8; 100]].concat(),
            Attack::Sessions => [hello(), open(&format!("mallory{turn}"))].concat(),
        }
    }

    fn go_on(self, port: u16, turn: u64, held: &mut Vec<TcpStream>) -> std::io::Result<()> {
        if held.len() < self.crowd() || self.crowd() == 0 {
            let mut stream = connect(port)?;
            stream.write_all(&self.first_words(turn))?;
            match self {
                Attack::Garbage => {
                    stream.set_nonblocking(false)?;
                    stream.set_read_timeout(Some(Duration::from_millis(200)))?;
                    let _ = stream.read_to_end(&mut Vec::new());
                }
                Attack::Sessions => {
                    stream.set_nonblocking(false)?;
                    stream.set_read_timeout(Some(Duration::from_millis(200)))?;
                    // Wait until the session is opened or rejected.
                    let _ = stream.read(&mut [0; 4096]).and_then(|_| stream.read(&mut [0; 4096]));
                }
                Attack::Knocks => {}
                _ => held.push(stream),
            }
        }
        let flood: Vec<u8> = (0..100).flat_map(|id| frame_of(&Ask::Status { id })).collect();
        let ping: Vec<u8> = (0..100).flat_map(|id| frame_of(&Ask::Ping { id })).collect();
        match self {
            Attack::NeverReads => held.iter_mut().for_each(|stream| drop(stream.write(&flood))),
            Attack::Questions => held.iter_mut().for_each(|stream| {
                let _ = stream.write(if turn.is_multiple_of(2) { &flood } else { &ping });
            }),
            Attack::SlowHellos if turn.is_multiple_of(100) => {
                let byte = hello()[(turn / 100 % 10) as usize];
                held.iter_mut().for_each(|stream| drop(stream.write(&[byte])));
            }
            _ => {}
        }
        if !matches!(self, Attack::NeverReads) && turn.is_multiple_of(50) {
            held.retain_mut(|stream| !is_closed(stream));
        }
        Ok(())
    }
}

/// Returns the term and leader, on which all servers must agree.
#[track_caller]
pub fn reign(cluster: &Cluster) -> (u64, String) {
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
fn crowd(port: u16, count: usize) -> (Vec<TcpStream>, usize) {
    let (mut welcome, mut refused) = (Vec::new(), 0);
    for _ in 0..count {
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
        stream.set_read_timeout(Some(PATIENCE)).expect("a socket option");
        // A rejected connection may already be closed.
        let _ = stream.write_all(&hello());
        let mut bytes = [0; 4096];
        let n = stream.read(&mut bytes).unwrap_or(0);
        match split(&bytes[..n], limits::CLIENT_FRAME_BYTES_MAX) {
            Split::Complete { body, .. } => {
                match decode_answer(2, body).ok().and_then(Decoded::answer).expect("a valid frame from the server") {
                    Answer::Welcome { .. } => welcome.push(stream),
                    Answer::Fatal { text } => {
                        assert!(text.contains("full"), "{text}");
                        refused += 1;
                    }
                    other => panic!("{other:?}"),
                }
            }
            _ => refused += 1,
        }
    }
    (welcome, refused)
}

/// A file descriptor limit that allows a few dozen clients.
const FEW: u32 = limits::DESCRIPTORS_RESERVED as u32 + 72;

#[test]
fn a_server_out_of_descriptors_keeps_serving_clients_and_peers_and_recovers() {
    let mut cluster =
        Cluster::start(Options { secret: true, calm: true, descriptors: Some(FEW), ..Options::default() });
    let port = cluster.servers[0].client_port;
    let mut normal = Normal::connect(port, "normal");
    let (welcome, refused) = crowd(port, 200);
    assert!(welcome.len() > 20 && refused > 100, "{} and {refused}", welcome.len());
    normal.say("normal");
    // A server at its client limit must still accept a restarted peer.
    cluster.kill("server2");
    normal.say("normal");
    cluster.launch("server2");
    wait_until("server2 has reconnected", || cluster.log("server1").matches("link to server2 at").count() >= 2);
    normal.say("normal");
    drop(welcome);
    wait_until("new clients are accepted again", || crowd(port, 1).0.len() == 1);

    // Leave no descriptors at all, as if the system-wide limit were reached.
    let limit = |soft: u64| {
        let limit = Rlimit { current: Some(soft), maximum: Some(u64::from(FEW)) };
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
        normal.say("normal");
        std::thread::sleep(Duration::from_millis(50));
    }
    let complaints = cluster.log("server1").matches("no connection can be accepted").count();
    assert_eq!(complaints, 1, "the warning must be logged only once");
    limit(u64::from(FEW));
    for mut stream in waiting {
        stream.set_read_timeout(Some(PATIENCE)).expect("a socket option");
        assert!(stream.read(&mut [0; 4096]).is_ok_and(|n| n > 0), "waiting clients must be served after recovery");
    }
    normal.say("normal");
}

#[test]
fn acknowledgements_that_cannot_be_written_are_an_error() {
    let cluster = Cluster::start(Options::default());
    let full = || std::fs::OpenOptions::new().write(true).open("/dev/full").expect("a full device");
    let mut command = cluster.command("syncnet", &["send", "--json", "ops", "hello"]);
    let ended = command.stdin(std::process::Stdio::null()).stdout(full()).output().expect("a runnable program");
    let told = String::from_utf8_lossy(&ended.stderr);
    assert_eq!(ended.status.code(), Some(1), "{told}");
    assert!(told.contains("standard output can't be written"), "{told}");
    // The message is posted anyway.
    assert_eq!(cluster.messages("server1", "ops").texts("text"), ["hello"]);
}

/// Returns the median and the 99th percentile.
pub fn middle_and_worst(mut times: Vec<Duration>) -> (Duration, Duration) {
    times.sort();
    (times[times.len() / 2], times[times.len() * 99 / 100])
}

/// Runs the attacks in turn for a total of `SYNCNET_HOSTILE_MINUTES`, and compares the normal client's acknowledgment
/// latency with a baseline. Run by `scripts/hostile.sh`.
#[test]
#[ignore = "slow latency measurement: run scripts/hostile.sh"]
fn hostile_for_long() {
    let minutes = std::env::var("SYNCNET_HOSTILE_MINUTES").map_or(5.0, |text| text.parse::<f64>().expect("a number"));
    let each = Duration::from_secs_f64(minutes * 60.0 / (ATTACKS.len() as f64 + 1.0));
    let cluster = Cluster::start(Options { secret: true, calm: true, ..Options::default() });
    let port = cluster.servers[0].client_port;
    let mut normal = Normal::connect(port, "normal");
    let mut measure = |span: Duration| {
        let (began, mut times) = (Instant::now(), Vec::new());
        while began.elapsed() < span {
            times.push(normal.say("normal"));
            std::thread::sleep(Duration::from_millis(5));
        }
        middle_and_worst(times)
    };
    let calm = measure(each);
    let (before, memory) = (reign(&cluster), cluster.memory("server1"));
    println!("{:<12} {:>12} {:>12} {:>10} {:>12}", "attack", "median", "p99", "memory", "descriptors");
    let row = |name: &str, (middle, worst): (Duration, Duration)| {
        let (memory, open) = (cluster.memory("server1") / 1024 / 1024, cluster.descriptors("server1"));
        println!("{name:<12} {middle:>12.1?} {worst:>12.1?} {memory:>6} MiB {open:>12}");
    };
    row("none", calm);
    let mut slow = Vec::new();
    for attack in ATTACKS {
        let attacker = Attacker::start(attack, port);
        let times = measure(each);
        row(&format!("{attack:?}"), times);
        assert!(cluster.memory("server1") < memory + MEMORY_MORE_MAX, "{attack:?}");
        if times.0 > 2 * calm.0 {
            slow.push(attack);
        }
        drop(attacker);
    }
    assert_eq!(reign(&cluster), before, "unexpected election");
    assert!(slow.is_empty(), "acknowledgment latency more than doubled during {slow:?}");
}

#[test]
fn hostile_clients_do_not_affect_a_normal_one() {
    let cluster = Cluster::start(Options { secret: true, calm: true, ..Options::default() });
    let before = reign(&cluster);
    let mut normals: Vec<Normal> =
        (0..3).map(|n| Normal::connect(cluster.servers[n].client_port, &format!("normal{}", "x".repeat(n)))).collect();
    let name = |n: usize| format!("normal{}", "x".repeat(n));
    let (memory, descriptors) = (cluster.memory("server1"), cluster.descriptors("server1"));
    for attack in ATTACKS {
        let attackers = [0, 2].map(|n: usize| Attacker::start(attack, cluster.servers[n].client_port));
        for _ in 0..20 {
            for (n, normal) in normals.iter_mut().enumerate() {
                normal.say(&name(n));
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        let (now, open) = (cluster.memory("server1"), cluster.descriptors("server1"));
        assert!(now < memory + MEMORY_MORE_MAX, "{attack:?}: {now} bytes, {memory} before");
        assert!(open < limits::CONNECTIONS_MAX, "{attack:?}: {open} descriptors");
        drop(attackers);
    }
    assert_eq!(reign(&cluster), before, "unexpected election");
    // Connections without a hello time out, which frees their resources.
    wait_until("the attackers' descriptors are released", || cluster.descriptors("server1") <= descriptors + 10);
}
