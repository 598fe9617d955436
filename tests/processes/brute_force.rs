//! An unauthenticated client repeatedly tries passwords, keys, tokens, invitations, other users' sessions, requests and
//! invalid TLS against a closed cluster. Every attempt must fail, and a member who is posting must be unaffected.
//! `scripts/hostile.sh` runs 100,000 attempts of each kind.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use syncnet::doors::native::{Decoded, decode_answer};
use syncnet::limits;
use syncnet::rng::Rng;
use syncnet::talk::{
    AccountAsk, Act, AdminAsk, Answer, Ask, Begin, Head, Hidden, KeyOffer, KeySecret, Numbered, Rank, Until,
};
use syncnet::types::{ClientSeq, Lamport, RoomId, SessionId};
use syncnet::wire::frame::{Split, split};

use super::accounts::{CLOSED, operator};
use super::hostile::{Normal, frame_of, hello, middle_and_worst};
use crate::support::PATIENCE;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;

/// Number of requests per pipelined batch.
const TOGETHER: usize = 50;
const MEMBER: &str = "member";

/// The kinds of attempts.
#[derive(Clone, Copy, Debug)]
enum Guess {
    Passwords,
    Invitations,
    Keys,
    Sessions,
    /// Account administration without permission.
    Administration,
    /// Queries, subscriptions and posts.
    Requests,
    /// Account tokens over HTTP.
    Tokens,
    /// Invalid TLS handshakes.
    Handshakes,
}

const GUESSES: [Guess; 8] = [
    Guess::Passwords,
    Guess::Invitations,
    Guess::Keys,
    Guess::Sessions,
    Guess::Administration,
    Guess::Requests,
    Guess::Tokens,
    Guess::Handshakes,
];

fn random(rng: &mut Rng) -> [u8; 32] {
    std::array::from_fn(|_| rng.draw() as u8)
}

fn connect(port: u16) -> TcpStream {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
    stream.set_read_timeout(Some(PATIENCE)).expect("a socket option");
    stream
}

/// Sends the bytes and reads `count` responses.
fn ask(stream: &mut TcpStream, bytes: &[u8], count: usize) -> Vec<Answer> {
    stream.write_all(bytes).expect("write to the server");
    let (mut input, mut answers) = (Vec::new(), Vec::new());
    while answers.len() < count {
        let mut more = [0; 65_536];
        let n = stream.read(&mut more).expect("a response");
        assert!(n > 0, "disconnected after {answers:?}");
        input.extend_from_slice(&more[..n]);
        while let Split::Complete { body, consumed } = split(&input, limits::CLIENT_FRAME_BYTES_MAX) {
            let answer = decode_answer(2, body).ok().and_then(Decoded::answer).expect("a valid frame from the server");
            // Skip unsolicited notifications.
            if !matches!(answer, Answer::Quorum { leader: None, .. }) {
                answers.push(answer);
            }
            input.drain(..consumed);
        }
    }
    answers
}

impl Guess {
    /// Returns one attempt as a native request, or `None` if this kind does not use the native protocol.
    fn request(self, rng: &mut Rng, id: u64) -> Option<Ask> {
        let key = KeyOffer { secret: KeySecret(random(rng)), label: "x".to_owned(), ..KeyOffer::default() };
        let text = Hidden(format!("{:016X}", rng.draw()));
        let account = |ask| Some(Ask::Account { id, once: 0, ask: Box::new(ask) });
        let session = SessionId(rng.below(200));
        match self {
            Guess::Passwords => account(AccountAsk::Login { name: MEMBER.to_owned(), password: text, key }),
            Guess::Invitations => {
                let name = format!("guest{id}");
                account(AccountAsk::Register { name, password: text.clone(), key, invitation: text })
            }
            Guess::Keys => Some(Ask::Identify { key: key.secret }),
            Guess::Sessions => Some(Ask::Attach { session, secret: std::array::from_fn(|_| rng.draw() as u8) }),
            Guess::Administration => {
                let add = AdminAsk::Add { name: "mallory".to_owned(), password: text, rank: Rank::Administrator };
                let asks = [add, AdminAsk::Accounts { after: String::new() }, AdminAsk::Invitations, AdminAsk::Bans];
                account(AccountAsk::Administer(rng.pick(&asks).cloned().expect("a non-empty list")))
            }
            Guess::Requests => {
                let room = RoomId(rng.below(100));
                let (from, until) = (Begin::Last(10), Until::Now);
                let (seq, user) = (ClientSeq(id), MEMBER.into());
                let head = Head { session, seq, unacknowledged: seq, lamport: Lamport(0) };
                let post = Act::Post { room, text: "x".into(), dedup: None };
                let asks = [
                    Ask::Rooms { id, after: RoomId(0) },
                    Ask::Who { id, room },
                    Ask::Lookup { id, name: MEMBER.to_owned(), fresh: false },
                    Ask::Subscribe { id, room, from, until },
                    Ask::Status { id },
                    Ask::Usage { id },
                    Ask::Act(Numbered { head, user, act: post }),
                ];
                rng.pick(&asks).cloned()
            }
            Guess::Tokens | Guess::Handshakes => None,
        }
    }

    /// Makes `tries` attempts, all of which must fail.
    fn go_on(self, cluster: &Cluster, rng: &mut Rng, tries: usize) {
        let port = cluster.servers[0].client_port;
        match self {
            Guess::Tokens => (0..tries).for_each(|_| {
                let token = KeySecret(random(rng)).token();
                let request =
                    format!("GET /{MEMBER}/raw?poll=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n");
                let answer = cluster.ask("server1", &request);
                assert!(answer.starts_with("HTTP/1.1 401 ") || answer.starts_with("HTTP/1.1 503 "), "{answer}");
            }),
            Guess::Handshakes => (0..tries).for_each(|_| {
                let mut stream = connect(port);
                let length = rng.below(64) as u8;
                let mut bytes = vec![22, 3, 1, 0, length, 1, 0, 0];
                bytes.extend((0..length).map(|_| rng.draw() as u8));
                // The server may close the connection before everything is written.
                let _ = stream.write_all(&bytes).and_then(|()| stream.shutdown(std::net::Shutdown::Write));
                let mut told = Vec::new();
                let _ = stream.read_to_end(&mut told);
                assert!(told.len() < 100, "expected at most a TLS alert: {told:?}");
            }),
            _ => {
                let mut stream = connect(port);
                ask(&mut stream, &hello(), 1);
                for from in (0..tries).step_by(TOGETHER) {
                    let count = TOGETHER.min(tries - from);
                    let requests = (0..count).filter_map(|n| self.request(rng, (1 << 41) + (from + n) as u64));
                    let bytes: Vec<u8> = requests.flat_map(|request| frame_of(&request)).collect();
                    for answer in ask(&mut stream, &bytes, count) {
                        let is_nothing = match &answer {
                            Answer::Refused { .. } | Answer::OpenRefused { .. } => true,
                            Answer::Welcome { cluster, servers, .. } => cluster.is_empty() && servers.is_empty(),
                            _ => false,
                        };
                        assert!(is_nothing, "{self:?}: {answer:?}");
                    }
                }
            }
        }
    }
}

/// Makes `tries` attempts of each kind while a member posts. Returns the member's latency at baseline and during each
/// kind.
fn try_everything(tries: usize) -> Vec<(String, (Duration, Duration))> {
    let cluster = Cluster::start(Options { calm: true, ..CLOSED });
    let mut add = cluster.bare_command("syncnetctl", &["user", "add", MEMBER, "--config", "cluster.toml"]);
    add.env("SYNCNET_PASSWORD", "correct horse");
    run(add, "").code(0);
    let port = cluster.servers[0].client_port;
    // Log in with the key that the member's client will use.
    let mut secret = [0; 32];
    secret[..MEMBER.len()].copy_from_slice(MEMBER.as_bytes());
    let key = KeyOffer { secret: KeySecret(secret), label: "test".to_owned(), ..KeyOffer::default() };
    let login = AccountAsk::Login { name: MEMBER.to_owned(), password: Hidden("correct horse".to_owned()), key };
    let login = Ask::Account { id: 1 << 41, once: 0, ask: login.into() };
    let told = ask(&mut connect(port), &[hello(), frame_of(&login)].concat(), 2);
    assert!(matches!(told[1], Answer::Account { .. }), "{told:?}");

    let before = operator(&cluster, &["user", "list", "--json"]).code(0).stdout;
    let mut member = Normal::connect(port, MEMBER);
    let mut beside = |what: &str, work: &(dyn Fn() + Sync)| {
        let (is_over, mut times) = (AtomicBool::new(false), Vec::new());
        std::thread::scope(|scope| {
            let working = scope.spawn(|| {
                work();
                is_over.store(true, Ordering::Relaxed);
            });
            while !working.is_finished() || times.is_empty() {
                times.push(member.say(MEMBER));
                std::thread::sleep(Duration::from_millis(5));
            }
        });
        assert!(is_over.load(Ordering::Relaxed), "an attempt of kind {what} was not rejected");
        (what.to_owned(), middle_and_worst(times))
    };
    let mut table = vec![beside("none", &|| std::thread::sleep(Duration::from_millis(tries as u64 / 10)))];
    for (seed, guess) in (1..).zip(GUESSES) {
        table.push(beside(&format!("{guess:?}"), &|| guess.go_on(&cluster, &mut Rng::new(seed), tries)));
    }
    assert_eq!(operator(&cluster, &["user", "list", "--json"]).code(0).stdout, before);
    assert_eq!(operator(&cluster, &["invite", "list"]).code(0).lines().len(), 1);
    table
}

#[test]
fn brute_force_attempts_never_gain_access() {
    try_everything(200);
}

/// Run by `scripts/hostile.sh`.
#[test]
#[ignore = "slow latency measurement: run scripts/hostile.sh"]
fn a_hundred_thousand_tries_of_each_kind_slow_nobody() {
    let tries = std::env::var("SYNCNET_TRIES").map_or(100_000, |text| text.parse().expect("a number"));
    let began = Instant::now();
    let table = try_everything(tries);
    println!("{tries} attempts of each kind in {:.0?}", began.elapsed());
    println!("{:<16} {:>12} {:>12}", "attempt", "median", "p99");
    for (what, (middle, worst)) in &table {
        println!("{what:<16} {middle:>12.1?} {worst:>12.1?}");
    }
    let calm = table[0].1.0;
    let slow: Vec<&str> = table.iter().filter(|(_, times)| times.0 > 2 * calm).map(|(what, _)| &**what).collect();
    assert!(slow.is_empty(), "acknowledgment latency more than doubled during {slow:?}");
}
