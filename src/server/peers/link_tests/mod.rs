//! Tests of peer links over loopback sockets. Each server has its own poll, and one thread drives them alternately.

mod bad_routes;
mod files;

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use mio::{Events, Poll, Token};

use super::{PeerAddress, Peers};
use crate::config::{Secret, Timing};
use crate::consensus::members::ANY_SERVERS;
use crate::consensus::message::{ClusterMessage, SenderIdentity};
use crate::limits;
use crate::node::Input;
use crate::protocol::wire::peer::PeerMessage;
use crate::server::clock::Clock;
use crate::server::event_loop::{LAST_FIXED_TOKEN, PEER_LISTENER};
use crate::server::listener::{Accepted, Listener};
use crate::server::timers::Timers;
use crate::server::{ConnIdAllocator, LoopContext, TimerKey};
use crate::types::{Blob, Boot, ClusterId, ConnId, DirectoryId, GroupId, Now, ServerId, Span, Term};
use crate::util::rng::Rng;

/// A generous timeout that no passing test reaches.
const TIMEOUT: Duration = Duration::from_secs(20);

fn id(n: u64) -> ServerId {
    ServerId::new(&format!("server{n}")).unwrap()
}

fn sender(n: u64) -> SenderIdentity {
    SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(1) }
}

/// The peer-facing part of a server.
struct TestServer {
    poll: Poll,
    listener: Listener,
    peers: Peers,
    timers: Timers<TimerKey>,
    ids: ConnIdAllocator,
    clock: Clock,
    /// How far the test has moved the time forward.
    clock_offset: Span,
    sender: SenderIdentity,
    inputs: Vec<Input>,
}

impl TestServer {
    fn new(sender: SenderIdentity, other: ServerId, target: Option<SocketAddr>, secret: &[u8]) -> TestServer {
        let poll = Poll::new().unwrap();
        let listener = Listener::bind("127.0.0.1:0".parse().unwrap(), poll.registry(), PEER_LISTENER).unwrap();
        let timing = Timing {
            heartbeat_interval: Span::from_ms(10),
            failure_timeout: Span::from_ms(60_000),
            election_timeout: Span::from_ms(500),
            connect_timeout: Span::from_ms(3000),
        };
        let other = PeerAddress { id: other, addresses: target.into_iter().collect(), dials: target.is_some() };
        TestServer {
            poll,
            listener,
            peers: Peers::new("syncnet", vec![Secret(secret.to_vec())], timing, vec![other]),
            timers: Timers::default(),
            ids: ConnIdAllocator::after(LAST_FIXED_TOKEN.0 as u64),
            clock: Clock::start(),
            clock_offset: Span(0),
            sender,
            inputs: Vec::new(),
        }
    }

    fn now(&self) -> Now {
        let now = self.clock.now();
        Now { tick: now.tick.after(self.clock_offset), ..now }
    }

    fn with<T>(&mut self, work: impl FnOnce(&mut Peers, &mut LoopContext<'_>) -> T) -> T {
        let mut context = LoopContext {
            now: self.now(),
            sender: self.sender,
            timers: &mut self.timers,
            registry: self.poll.registry(),
            ids: &mut self.ids,
        };
        work(&mut self.peers, &mut context)
    }

    fn run_once(&mut self) {
        let mut events = Events::with_capacity(64);
        self.poll.poll(&mut events, Some(Duration::from_millis(2))).unwrap();
        for event in &events {
            match event.token() {
                PEER_LISTENER => self.listener.ready = true,
                Token(id) => {
                    self.peers.ready(ConnId(id as u64), event.is_readable(), event.is_writable());
                }
            }
        }
        while self.listener.ready {
            if let Accepted::One(stream, address) = self.listener.accept() {
                self.with(|peers, context| peers.accept(stream, address, context));
            }
        }
        self.with(|peers, context| peers.read(&mut [0; 65536], context));
        while let Some(timer) = self.timers.due(self.now().tick) {
            match timer {
                TimerKey::Dial(server) => self.with(|peers, context| peers.dial(server, context)),
                TimerKey::Shake(id) => self.with(|peers, context| peers.handshake_timeout(id, context)),
                TimerKey::Silence(id) => self.with(|peers, context| peers.check_idle(id, context)),
                TimerKey::FileLink(server) => self.with(|peers, context| peers.files.on_timer(server, context)),
                _ => {}
            }
        }
        self.with(|peers, context| peers.read_files(&mut [0; 65536], context));
        self.with(|peers, context| peers.flush(context));
        self.with(|peers, context| peers.files.flush(context));
        self.inputs.extend(std::iter::from_fn(|| self.peers.take_input()));
    }

    fn ups(&self) -> usize {
        self.inputs.iter().filter(|input| matches!(input, Input::LinkUp { .. })).count()
    }

    fn downs(&self) -> usize {
        self.inputs.iter().filter(|input| matches!(input, Input::LinkDown { .. })).count()
    }
}

fn run_until(sides: &mut [&mut TestServer], mut done: impl FnMut(&[&mut TestServer]) -> bool) {
    let end = Instant::now() + TIMEOUT;
    while !done(sides) {
        assert!(Instant::now() < end, "timed out waiting for the condition");
        sides.iter_mut().for_each(|side| side.run_once());
    }
}

/// Returns an initiator and the responder that it dials.
fn pair() -> (TestServer, TestServer) {
    let responder = TestServer::new(sender(2), id(1), None, b"secret");
    let initiator = TestServer::new(sender(1), id(2), Some(responder.listener.address().unwrap()), b"secret");
    (initiator, responder)
}

#[test]
fn link_comes_up_on_both_sides_and_carries_frames() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let ping = PeerMessage::Cluster(ClusterMessage::Ping);
    for _ in 0..1000 {
        a.with(|peers, context| peers.send(id(2), &ping, context));
    }
    run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.len() == 1001);
    assert_eq!(b.inputs[1], Input::Peer(id(1), ping));
}

#[test]
fn partial_frame_counts_as_liveness() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let large = PeerMessage::Forward {
        group: GroupId::ROOT,
        term: Term(1),
        commands: vec![Blob::new(&[7; limits::PAYLOAD_BYTES_MAX]); 12],
    };
    a.with(|peers, context| peers.send(id(2), &large, context));
    let whole = Input::Peer(id(1), large);
    run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&whole));
    let liveness_at = b.inputs.iter().position(|input| *input == Input::Heard(id(1)));
    let frame_at = b.inputs.iter().position(|input| *input == whole);
    assert!(liveness_at.is_some() && liveness_at < frame_at, "expected a liveness input before the complete frame");
}

/// A proxy between two servers that records their traffic and can corrupt it.
#[derive(Clone, Default)]
struct TamperingProxy {
    recorded: Arc<Mutex<Vec<u8>>>,
    corrupt_next: Arc<AtomicBool>,
    /// For each connection so far, whether its bytes and its end are silently discarded.
    muted: Arc<Mutex<Vec<Arc<AtomicBool>>>>,
}

impl TamperingProxy {
    /// Starts proxying to `target` and returns the address to dial instead.
    fn listen(&self, target: SocketAddr) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let proxy = self.clone();
        std::thread::spawn(move || {
            while let (Ok((initiator, _)), Ok(responder)) = (listener.accept(), TcpStream::connect(target)) {
                let is_muted = Arc::<AtomicBool>::default();
                proxy.muted.lock().unwrap().push(Arc::clone(&is_muted));
                for (from, to) in [(&initiator, &responder), (&responder, &initiator)] {
                    let is_muted = Arc::clone(&is_muted);
                    let (from, to, proxy) = (from.try_clone().unwrap(), to.try_clone().unwrap(), proxy.clone());
                    std::thread::spawn(move || proxy.forward(from, to, &is_muted));
                }
            }
        });
        address
    }

    fn forward(&self, mut from: TcpStream, mut to: TcpStream, is_muted: &AtomicBool) {
        let mut bytes = [0; 65536];
        while let Ok(n @ 1..) = from.read(&mut bytes) {
            if self.corrupt_next.swap(false, Ordering::Relaxed) {
                bytes[n - 1] ^= 1;
            }
            self.recorded.lock().unwrap().extend_from_slice(&bytes[..n]);
            if !is_muted.load(Ordering::Relaxed) && to.write_all(&bytes[..n]).is_err() {
                break;
            }
        }
        if is_muted.load(Ordering::Relaxed) {
            return;
        }
        // When one side closes, close the other too.
        let _ = (from.shutdown(std::net::Shutdown::Both), to.shutdown(std::net::Shutdown::Both));
    }
}

#[test]
fn traffic_cannot_be_read_or_modified_in_transit() {
    let proxy = TamperingProxy::default();
    let mut b = TestServer::new(sender(2), id(1), None, b"secret");
    let mut a = TestServer::new(sender(1), id(2), Some(proxy.listen(b.listener.address().unwrap())), b"secret");
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let text = b"nobody else may read this";
    let message = PeerMessage::Forward { group: GroupId::ROOT, term: Term(1), commands: vec![Blob::new(text)] };
    a.with(|peers, context| peers.send(id(2), &message, context));
    let expected = Input::Peer(id(1), message.clone());
    run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&expected));
    let recorded = proxy.recorded.lock().unwrap().clone();
    assert!(recorded.windows(7).any(|bytes| bytes == b"server1"), "the hellos are not encrypted");
    assert!(!recorded.windows(text.len()).any(|bytes| bytes == text));

    proxy.corrupt_next.store(true, Ordering::Relaxed);
    a.with(|peers, context| peers.send(id(2), &message, context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| (side.downs(), side.ups()) == (1, 2)));
    assert_eq!(
        b.inputs.iter().filter(|input| **input == expected).count(),
        1,
        "the modified message must not be delivered"
    );
}

#[test]
fn dead_server_is_detected_immediately_and_redialed() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let port = b.listener.address().unwrap();
    drop(b);
    run_until(&mut [&mut a], |sides| sides[0].downs() == 1);
    let mut b = TestServer::new(SenderIdentity { boot: Boot(2), ..sender(2) }, id(1), None, b"secret");
    b.listener = Listener::bind(port, b.poll.registry(), PEER_LISTENER).unwrap();
    run_until(&mut [&mut a, &mut b], |sides| sides[0].ups() == 2 && sides[1].ups() == 1);
}

#[test]
fn newer_link_from_the_same_directory_replaces_the_old_one() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].ups() == 1);
    // The first initiator vanishes silently: its socket stays open but is no longer driven.
    let mut restarted =
        TestServer::new(SenderIdentity { boot: Boot(2), ..sender(1) }, id(2), b.listener.address().ok(), b"secret");
    restarted.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut restarted, &mut b], |sides| sides[0].ups() == 1 && sides[1].ups() == 2);
    let order: Vec<bool> = b.inputs.iter().map(|input| matches!(input, Input::LinkUp { .. })).collect();
    assert_eq!(order, [true, false, true], "up, down, up");
}

#[test]
fn duplicate_id_with_another_directory_does_not_displace_a_live_server() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let other_directory = SenderIdentity { directory: DirectoryId(77), ..sender(1) };
    let mut duplicate = TestServer::new(other_directory, id(2), b.listener.address().ok(), b"secret");
    duplicate.with(|peers, context| peers.dial_all(context));
    let ping = PeerMessage::Cluster(ClusterMessage::Ping);
    // A rejected initiator backs off before redialing, so a pending dial timer means that it was rejected.
    let is_rejected = |side: &TestServer| side.timers.is_set(TimerKey::Dial(id(2)));
    run_until(&mut [&mut a, &mut b, &mut duplicate], |sides| is_rejected(sides[2]));
    a.with(|peers, context| peers.send(id(2), &ping, context));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.len() == 2);
    assert_eq!((duplicate.ups(), b.ups(), b.downs()), (0, 1, 0));
}

#[test]
fn rejects_a_server_with_a_different_secret() {
    let mut b = TestServer::new(sender(2), id(1), None, b"secret");
    let mut a = TestServer::new(sender(1), id(2), b.listener.address().ok(), b"another");
    a.with(|peers, context| peers.dial_all(context));
    run_until(&mut [&mut a, &mut b], |sides| sides[0].timers.is_set(TimerKey::Dial(id(2))));
    assert!(a.inputs.is_empty() && b.inputs.is_empty());
}

fn dynamic(n: u64) -> TestServer {
    let mut server = TestServer::new(SenderIdentity { members: ANY_SERVERS, ..sender(n) }, id(0), None, b"secret");
    server.with(|peers, context| peers.set_servers(Vec::new(), context));
    server
}

impl TestServer {
    fn list(&mut self, other: &TestServer, dials: bool) {
        let other = PeerAddress { id: other.sender.server, addresses: vec![other.listener.address().unwrap()], dials };
        self.with(|peers, context| peers.set_servers(vec![other], context));
    }
}

#[test]
fn exactly_one_link_comes_up_if_both_servers_dial_at_once() {
    for seed in 0..30 {
        let (mut a, mut b, mut rng) = (dynamic(1), dynamic(2), Rng::new(seed));
        a.list(&b, seed % 2 == 0);
        b.list(&a, seed % 2 == 1);
        let end = Instant::now() + TIMEOUT;
        while [&a, &b].iter().any(|side| side.ups() == 0 || side.peers.links.len() > 1) {
            assert!(Instant::now() < end, "seed {seed}");
            if rng.chance(50) { a.run_once() } else { b.run_once() }
        }
        let ping = PeerMessage::Cluster(ClusterMessage::Ping);
        a.with(|peers, context| peers.send(id(2), &ping, context));
        run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&Input::Peer(id(1), ping.clone())));
        assert_eq!([a.ups(), a.downs(), b.ups(), b.downs()], [1, 0, 1, 0], "seed {seed}");
    }
}

#[test]
fn a_removed_server_keeps_its_link_but_is_not_dialed_again() {
    let (mut a, mut b) = (dynamic(1), dynamic(2));
    a.list(&b, false);
    run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    a.with(|peers, context| peers.set_servers(Vec::new(), context));
    let ping = PeerMessage::Cluster(ClusterMessage::Ping);
    a.with(|peers, context| peers.send(id(2), &ping, context));
    run_until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&Input::Peer(id(1), ping.clone())));
    drop(b);
    run_until(&mut [&mut a], |sides| sides[0].downs() == 1);
    assert!(a.peers.peers.is_empty() && !a.timers.is_set(TimerKey::Dial(id(2))));
}

#[test]
fn links_from_unknown_servers_are_bounded() {
    let (mut a, mut others) = (dynamic(1), Vec::new());
    for n in 0..=limits::UNLISTED_LINKS_MAX as u64 {
        let mut other = dynamic(10 + n);
        other.list(&a, true);
        run_until(&mut [&mut a, &mut other], |sides| {
            sides[1].ups() == 1 || sides[1].timers.is_set(TimerKey::Dial(id(1)))
        });
        others.push(other);
    }
    assert_eq!(a.ups(), limits::UNLISTED_LINKS_MAX);
}
