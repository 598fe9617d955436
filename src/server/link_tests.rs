//! Tests of peer links over loopback sockets. Each server has its own poll, and one thread drives them alternately.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use mio::{Events, Poll, Token};

use super::clock::Clock;
use super::listener::{Accepted, Listener};
use super::peers::{PeerAddress, Peers};
use super::poll::{LAST, PEER_DOOR};
use super::timers::Timers;
use super::{Alarm, Context, Ids};
use crate::cluster::message::{ClusterMessage, SenderIdentity};
use crate::config::{Secret, Timing};
use crate::limits;
use crate::node::Input;
use crate::types::{Blob, Boot, ClusterId, ConnId, DirectoryId, GroupId, ServerId, Span, Term};
use crate::wire::peer::PeerMessage;

/// A generous timeout that no passing test reaches.
const LIMIT: Duration = Duration::from_secs(20);

fn id(n: u64) -> ServerId {
    ServerId::new(&format!("server{n}")).unwrap()
}

fn sender(n: u64) -> SenderIdentity {
    SenderIdentity { cluster: ClusterId(0), members: 9, server: id(n), directory: DirectoryId(n), boot: Boot(1) }
}

/// The peer-facing part of a server.
struct Side {
    poll: Poll,
    door: Listener,
    peers: Peers,
    timers: Timers<Alarm>,
    ids: Ids,
    clock: Clock,
    sender: SenderIdentity,
    inputs: Vec<Input>,
}

impl Side {
    fn new(sender: SenderIdentity, other: ServerId, target: Option<SocketAddr>, secret: &[u8]) -> Side {
        let poll = Poll::new().unwrap();
        let door = Listener::bind("127.0.0.1:0".parse().unwrap(), poll.registry(), PEER_DOOR).unwrap();
        let timing = Timing {
            heartbeat_interval: Span::from_ms(10),
            failure_timeout: Span::from_ms(60_000),
            election_timeout: Span::from_ms(500),
            connect_timeout: Span::from_ms(3000),
        };
        let other = PeerAddress { id: other, addresses: target.into_iter().collect(), dials: target.is_some() };
        Side {
            poll,
            door,
            peers: Peers::new("syncnet", vec![Secret(secret.to_vec())], timing, vec![other]),
            timers: Timers::default(),
            ids: Ids::after(LAST.0 as u64),
            clock: Clock::start(),
            sender,
            inputs: Vec::new(),
        }
    }

    fn with<T>(&mut self, work: impl FnOnce(&mut Peers, &mut Context<'_>) -> T) -> T {
        let mut context = Context {
            now: self.clock.now(),
            sender: self.sender,
            timers: &mut self.timers,
            registry: self.poll.registry(),
            ids: &mut self.ids,
        };
        work(&mut self.peers, &mut context)
    }

    fn turn(&mut self) {
        let mut events = Events::with_capacity(64);
        self.poll.poll(&mut events, Some(Duration::from_millis(2))).unwrap();
        for event in &events {
            match event.token() {
                PEER_DOOR => self.door.ready = true,
                Token(id) => {
                    self.peers.ready(ConnId(id as u64), event.is_readable(), event.is_writable());
                }
            }
        }
        while self.door.ready {
            if let Accepted::One(stream, address) = self.door.accept() {
                self.with(|peers, context| peers.accept(stream, address, context));
            }
        }
        self.with(|peers, context| peers.read(&mut [0; 65536], context));
        while let Some(alarm) = self.timers.due(self.clock.now().tick) {
            match alarm {
                Alarm::Dial(server) => self.with(|peers, context| peers.dial(server, context)),
                Alarm::Shake(id) => self.with(|peers, context| peers.shake_timeout(id, context)),
                Alarm::Silence(id) => self.with(|peers, context| peers.check_silence(id, context)),
                _ => {}
            }
        }
        self.with(|peers, context| peers.flush(context));
        self.inputs.extend(std::iter::from_fn(|| self.peers.take_input()));
    }

    fn ups(&self) -> usize {
        self.inputs.iter().filter(|input| matches!(input, Input::LinkUp { .. })).count()
    }

    fn downs(&self) -> usize {
        self.inputs.iter().filter(|input| matches!(input, Input::LinkDown { .. })).count()
    }
}

fn until(sides: &mut [&mut Side], mut done: impl FnMut(&[&mut Side]) -> bool) {
    let end = Instant::now() + LIMIT;
    while !done(sides) {
        assert!(Instant::now() < end, "timed out waiting for the condition");
        sides.iter_mut().for_each(|side| side.turn());
    }
}

/// Returns an initiator and the responder that it dials.
fn pair() -> (Side, Side) {
    let called = Side::new(sender(2), id(1), None, b"secret");
    let caller = Side::new(sender(1), id(2), Some(called.door.address().unwrap()), b"secret");
    (caller, called)
}

#[test]
fn link_comes_up_on_both_sides_and_carries_frames() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let ping = PeerMessage::Cluster(ClusterMessage::Ping);
    for _ in 0..1000 {
        a.with(|peers, context| peers.send(id(2), &ping, context));
    }
    until(&mut [&mut a, &mut b], |sides| sides[1].inputs.len() == 1001);
    assert_eq!(b.inputs[1], Input::Peer(id(1), ping));
}

#[test]
fn partial_frame_counts_as_liveness() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let large = PeerMessage::Forward {
        group: GroupId::ROOT,
        term: Term(1),
        commands: vec![Blob::new(&[7; limits::PAYLOAD_BYTES_MAX]); 12],
    };
    a.with(|peers, context| peers.send(id(2), &large, context));
    let whole = Input::Peer(id(1), large);
    until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&whole));
    let heard = b.inputs.iter().position(|input| *input == Input::Heard(id(1)));
    let came = b.inputs.iter().position(|input| *input == whole);
    assert!(heard.is_some() && heard < came, "the frame arrived within one iteration");
}

/// A proxy between two servers that records their traffic and can corrupt it.
#[derive(Clone, Default)]
struct Between {
    heard: Arc<Mutex<Vec<u8>>>,
    spoils: Arc<AtomicBool>,
}

impl Between {
    /// Starts proxying to `target` and returns the address to dial instead.
    fn listen(&self, target: SocketAddr) -> SocketAddr {
        let door = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = door.local_addr().unwrap();
        let between = self.clone();
        std::thread::spawn(move || {
            while let (Ok((caller, _)), Ok(called)) = (door.accept(), TcpStream::connect(target)) {
                for (from, to) in [(&caller, &called), (&called, &caller)] {
                    let (from, to, between) = (from.try_clone().unwrap(), to.try_clone().unwrap(), between.clone());
                    std::thread::spawn(move || between.carry(from, to));
                }
            }
        });
        address
    }

    fn carry(&self, mut from: TcpStream, mut to: TcpStream) {
        let mut bytes = [0; 65536];
        while let Ok(n @ 1..) = from.read(&mut bytes) {
            if self.spoils.swap(false, Ordering::Relaxed) {
                bytes[n - 1] ^= 1;
            }
            self.heard.lock().unwrap().extend_from_slice(&bytes[..n]);
            if to.write_all(&bytes[..n]).is_err() {
                break;
            }
        }
        // When one side closes, close the other too.
        let _ = (from.shutdown(std::net::Shutdown::Both), to.shutdown(std::net::Shutdown::Both));
    }
}

#[test]
fn traffic_cannot_be_read_or_modified_in_transit() {
    let between = Between::default();
    let mut b = Side::new(sender(2), id(1), None, b"secret");
    let mut a = Side::new(sender(1), id(2), Some(between.listen(b.door.address().unwrap())), b"secret");
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let text = b"nobody else may read this";
    let message = PeerMessage::Forward { group: GroupId::ROOT, term: Term(1), commands: vec![Blob::new(text)] };
    a.with(|peers, context| peers.send(id(2), &message, context));
    let came = Input::Peer(id(1), message.clone());
    until(&mut [&mut a, &mut b], |sides| sides[1].inputs.contains(&came));
    let heard = between.heard.lock().unwrap().clone();
    assert!(heard.windows(7).any(|bytes| bytes == b"server1"), "the hellos are not encrypted");
    assert!(!heard.windows(text.len()).any(|bytes| bytes == text));

    between.spoils.store(true, Ordering::Relaxed);
    a.with(|peers, context| peers.send(id(2), &message, context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| (side.downs(), side.ups()) == (1, 2)));
    assert_eq!(b.inputs.iter().filter(|input| **input == came).count(), 1, "the modified message was not delivered");
}

#[test]
fn dead_server_is_detected_immediately_and_redialed() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let port = b.door.address().unwrap();
    drop(b);
    until(&mut [&mut a], |sides| sides[0].downs() == 1);
    let mut b = Side::new(SenderIdentity { boot: Boot(2), ..sender(2) }, id(1), None, b"secret");
    b.door = Listener::bind(port, b.poll.registry(), PEER_DOOR).unwrap();
    until(&mut [&mut a, &mut b], |sides| sides[0].ups() == 2 && sides[1].ups() == 1);
}

#[test]
fn newer_link_from_the_same_directory_replaces_the_old_one() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides[1].ups() == 1);
    // The first initiator vanishes silently: its socket stays open but is no longer driven.
    let mut again = Side::new(SenderIdentity { boot: Boot(2), ..sender(1) }, id(2), b.door.address().ok(), b"secret");
    again.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut again, &mut b], |sides| sides[0].ups() == 1 && sides[1].ups() == 2);
    let order: Vec<bool> = b.inputs.iter().map(|input| matches!(input, Input::LinkUp { .. })).collect();
    assert_eq!(order, [true, false, true], "up, down, up");
}

#[test]
fn duplicate_id_with_another_directory_does_not_displace_a_live_server() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
    let stranger = SenderIdentity { directory: DirectoryId(77), ..sender(1) };
    let mut twin = Side::new(stranger, id(2), b.door.address().ok(), b"secret");
    twin.with(|peers, context| peers.dial_all(context));
    let ping = PeerMessage::Cluster(ClusterMessage::Ping);
    // After a rejection it backs off, so a redial timer shows that it was rejected.
    let refused = |side: &Side| side.timers.is_set(Alarm::Dial(id(2)));
    until(&mut [&mut a, &mut b, &mut twin], |sides| refused(sides[2]));
    a.with(|peers, context| peers.send(id(2), &ping, context));
    until(&mut [&mut a, &mut b], |sides| sides[1].inputs.len() == 2);
    assert_eq!((twin.ups(), b.ups(), b.downs()), (0, 1, 0));
}

#[test]
fn rejects_a_server_with_a_different_secret() {
    let mut b = Side::new(sender(2), id(1), None, b"secret");
    let mut a = Side::new(sender(1), id(2), b.door.address().ok(), b"another");
    a.with(|peers, context| peers.dial_all(context));
    until(&mut [&mut a, &mut b], |sides| sides[0].timers.is_set(Alarm::Dial(id(2))));
    assert!(a.inputs.is_empty() && b.inputs.is_empty());
}
