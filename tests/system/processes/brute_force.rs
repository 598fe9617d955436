//! Brute-force tests against a closed cluster. An unauthenticated client repeatedly guesses passwords, keys, tokens,
//! invitations and other users' sessions, and sends unauthorized requests and invalid TLS handshakes. Every attempt
//! must fail, and a member who is posting must be unaffected. `scripts/test/hostile.sh` runs 100,000 attempts of each kind.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use syncnet::limits;
use syncnet::model::{
    AccountRequest, AccountRole, AdminRequest, KeySecret, KeySpec, Operation, OperationHeader, Request, Response,
    SecretString, SequencedOperation, StartAt, StopAt,
};
use syncnet::protocol::native::{ResponseFrame, decode_response};
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::types::{ClientSeq, Lamport, RoomId, SessionId};
use syncnet::util::rng::Rng;

use super::accounts::{CLOSED, operator};
use super::hostile::{NormalClient, frame_of, hello, median_and_p99};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::run;
use crate::support::{TIMEOUT, uninterrupted};

/// Number of requests per pipelined batch.
const BATCH_SIZE: usize = 50;
const MEMBER: &str = "member";

/// The kinds of attempts.
#[derive(Clone, Copy, Debug)]
enum Attempt {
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

const ATTEMPTS: [Attempt; 8] = [
    Attempt::Passwords,
    Attempt::Invitations,
    Attempt::Keys,
    Attempt::Sessions,
    Attempt::Administration,
    Attempt::Requests,
    Attempt::Tokens,
    Attempt::Handshakes,
];

fn random(rng: &mut Rng) -> [u8; 32] {
    std::array::from_fn(|_| rng.draw() as u8)
}

fn connect(port: u16) -> TcpStream {
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("connect to the server");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket option");
    stream
}

/// Sends the bytes and reads `count` responses.
fn exchange(stream: &mut TcpStream, bytes: &[u8], count: usize) -> Vec<Response> {
    stream.write_all(bytes).expect("write to the server");
    let (mut input, mut responses) = (Vec::new(), Vec::new());
    while responses.len() < count {
        let mut more = [0; 65_536];
        let n = uninterrupted(|| stream.read(&mut more)).expect("a response");
        assert!(n > 0, "disconnected after {responses:?}");
        input.extend_from_slice(&more[..n]);
        while let Split::Complete { body, consumed } = split(&input, limits::CLIENT_FRAME_BYTES_MAX) {
            let response = decode_response(2, body)
                .ok()
                .and_then(ResponseFrame::into_response)
                .expect("a valid frame from the server");
            // Skip unsolicited notifications.
            if !matches!(response, Response::Quorum { leader: None, .. }) {
                responses.push(response);
            }
            input.drain(..consumed);
        }
    }
    responses
}

impl Attempt {
    /// Returns one attempt as a native request, or `None` if this kind does not use the native protocol.
    fn request(self, rng: &mut Rng, id: u64) -> Option<Request> {
        let key = KeySpec { secret: KeySecret(random(rng)), label: "x".to_owned(), ..KeySpec::default() };
        let text = SecretString(format!("{:016X}", rng.draw()));
        let account = |request| Some(Request::Account { id, once: 0, ask: Box::new(request) });
        let session = SessionId(rng.below(200));
        match self {
            Attempt::Passwords => account(AccountRequest::Login { name: MEMBER.to_owned(), password: text, key }),
            Attempt::Invitations => {
                let name = format!("guest{id}");
                account(AccountRequest::Register { name, password: text.clone(), key, invitation: text })
            }
            Attempt::Keys => Some(Request::Identify { key: key.secret }),
            Attempt::Sessions => Some(Request::Attach { session, secret: std::array::from_fn(|_| rng.draw() as u8) }),
            Attempt::Administration => {
                let add =
                    AdminRequest::Add { name: "mallory".to_owned(), password: text, rank: AccountRole::Administrator };
                let requests = [
                    add,
                    AdminRequest::Accounts { after: String::new() },
                    AdminRequest::Invitations,
                    AdminRequest::Bans,
                ];
                account(AccountRequest::Administer(rng.pick(&requests).cloned().expect("a non-empty list")))
            }
            Attempt::Requests => {
                let room = RoomId(rng.below(100));
                let (from, until) = (StartAt::Last(10), StopAt::Now);
                let (seq, user) = (ClientSeq(id), MEMBER.into());
                let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
                let post = Operation::Post { room, text: "x".into(), dedup: None };
                let requests = [
                    Request::Rooms { id, after: RoomId(0) },
                    Request::Who { id, room },
                    Request::Lookup { id, name: MEMBER.to_owned(), fresh: false },
                    Request::Subscribe { id, room, from, until },
                    Request::Status { id },
                    Request::Usage { id },
                    Request::Act(SequencedOperation { head, user, act: post }),
                ];
                rng.pick(&requests).cloned()
            }
            Attempt::Tokens | Attempt::Handshakes => None,
        }
    }

    /// Makes `tries` attempts, all of which must fail.
    fn run(self, cluster: &Cluster, rng: &mut Rng, tries: usize) {
        let port = cluster.servers[0].client_port;
        match self {
            Attempt::Tokens => (0..tries).for_each(|_| {
                let token = KeySecret(random(rng)).token();
                let request =
                    format!("GET /{MEMBER}/raw?poll=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n");
                let response = cluster.http_request("server1", &request);
                assert!(response.starts_with("HTTP/1.1 401 ") || response.starts_with("HTTP/1.1 503 "), "{response}");
            }),
            Attempt::Handshakes => (0..tries).for_each(|_| {
                let mut stream = connect(port);
                let length = rng.below(64) as u8;
                let mut bytes = vec![22, 3, 1, 0, length, 1, 0, 0];
                bytes.extend((0..length).map(|_| rng.draw() as u8));
                // The server may close the connection before everything is written.
                let _ = stream.write_all(&bytes).and_then(|()| stream.shutdown(std::net::Shutdown::Write));
                let mut received = Vec::new();
                let _ = stream.read_to_end(&mut received);
                assert!(received.len() < 100, "expected at most a TLS alert: {received:?}");
            }),
            _ => {
                let mut stream = connect(port);
                exchange(&mut stream, &hello(), 1);
                for from in (0..tries).step_by(BATCH_SIZE) {
                    let count = BATCH_SIZE.min(tries - from);
                    let requests = (0..count).filter_map(|n| self.request(rng, (1 << 41) + (from + n) as u64));
                    let bytes: Vec<u8> = requests.flat_map(|request| frame_of(&request)).collect();
                    for response in exchange(&mut stream, &bytes, count) {
                        let is_rejected = match &response {
                            Response::Refused { .. } | Response::OpenRefused { .. } => true,
                            Response::Welcome { cluster, servers, .. } => cluster.is_empty() && servers.is_empty(),
                            _ => false,
                        };
                        assert!(is_rejected, "{self:?}: {response:?}");
                    }
                }
            }
        }
    }
}

/// Makes `tries` attempts of each kind while a member posts. Returns the member's median and 99th percentile latency,
/// first without any attempts and then during each kind of attempt.
fn run_all_attempts(tries: usize) -> Vec<(String, (Duration, Duration))> {
    let cluster = Cluster::start(Options { slow_timing: true, ..CLOSED });
    let mut add = cluster.bare_command("syncnetctl", &["user", "add", MEMBER, "--config", "cluster.toml"]);
    add.env("SYNCNET_PASSWORD", "correct horse");
    run(add, "").code(0);
    let port = cluster.servers[0].client_port;
    // Log in with the key that the member's client will use.
    let mut secret = [0; 32];
    secret[..MEMBER.len()].copy_from_slice(MEMBER.as_bytes());
    let key = KeySpec { secret: KeySecret(secret), label: "test".to_owned(), ..KeySpec::default() };
    let login =
        AccountRequest::Login { name: MEMBER.to_owned(), password: SecretString("correct horse".to_owned()), key };
    let login = Request::Account { id: 1 << 41, once: 0, ask: login.into() };
    let received = exchange(&mut connect(port), &[hello(), frame_of(&login)].concat(), 2);
    assert!(matches!(received[1], Response::Account { .. }), "{received:?}");

    cluster.await_applied();
    let before = operator(&cluster, &["user", "list", "--json"]).code(0).stdout;
    let mut member = NormalClient::connect(port, MEMBER);
    let mut measure_during = |what: &str, work: &(dyn Fn() + Sync)| {
        let (is_over, mut times) = (AtomicBool::new(false), Vec::new());
        std::thread::scope(|scope| {
            let working = scope.spawn(|| {
                work();
                is_over.store(true, Ordering::Relaxed);
            });
            while !working.is_finished() || times.is_empty() {
                times.push(member.post(MEMBER));
                std::thread::sleep(Duration::from_millis(5));
            }
        });
        assert!(is_over.load(Ordering::Relaxed), "an attempt of kind {what} was not rejected");
        (what.to_owned(), median_and_p99(times))
    };
    let mut table = vec![measure_during("none", &|| std::thread::sleep(Duration::from_millis(tries as u64 / 10)))];
    for (seed, attempt) in (1..).zip(ATTEMPTS) {
        table.push(measure_during(&format!("{attempt:?}"), &|| attempt.run(&cluster, &mut Rng::new(seed), tries)));
    }
    assert_eq!(operator(&cluster, &["user", "list", "--json"]).code(0).stdout, before);
    assert_eq!(operator(&cluster, &["invite", "list"]).code(0).lines().len(), 1);
    table
}

#[test]
fn brute_force_attempts_never_gain_access() {
    run_all_attempts(200);
}

/// Run by `scripts/test/hostile.sh`.
#[test]
#[ignore = "slow latency measurement: run scripts/test/hostile.sh"]
fn a_hundred_thousand_tries_of_each_kind_gain_no_access() {
    let tries = std::env::var("SYNCNET_TRIES").map_or(100_000, |text| text.parse().expect("a number"));
    let start = Instant::now();
    let table = run_all_attempts(tries);
    println!("{tries} attempts of each kind in {:.0?}", start.elapsed());
    println!("{:<16} {:>12} {:>12}", "attempt", "median", "p99");
    for (what, (median, p99)) in &table {
        println!("{what:<16} {median:>12.1?} {p99:>12.1?}");
    }
    let baseline = table[0].1.0;
    let slow: Vec<&str> = table.iter().filter(|(_, times)| times.0 > 2 * baseline).map(|(what, _)| &**what).collect();
    if !slow.is_empty() {
        println!("MISSED: acknowledgment latency more than doubled during {slow:?}");
    }
}
