//! Tests of the dialer, with real sockets and a clock that the test sets.

use std::io::Write;
use std::net::TcpListener;
use std::time::{Duration, Instant};

use super::*;
use crate::client::tcp::tests::silent_address;
use crate::protocol::native::encode_response;
use crate::types::ServerId;
use crate::util::dns::AddressCache;

/// Returns a dialer for which every name is this machine, except that the lookup of `silent` never ends.
fn dialer() -> Dialer {
    let poll = mio::Poll::new().unwrap();
    let waker = Arc::new(Waker::new(poll.registry(), mio::Token(0)).unwrap());
    let mut dialer = Dialer::new(poll.registry().try_clone().unwrap(), waker, TlsConnector::off(), String::new());
    dialer.hosts.resolver.cache = AddressCache::new(|host| {
        if host == "silent" {
            loop {
                std::thread::park();
            }
        }
        Ok(vec![std::net::Ipv6Addr::LOCALHOST.into(), [127, 0, 0, 1].into()])
    });
    dialer
}

fn at(address: impl ToString) -> Candidate {
    Candidate { address: address.to_string(), slot: 0 }
}

fn listen(host: &str) -> (TcpListener, Candidate) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let server = at(format!("{host}:{}", listener.local_addr().unwrap().port()));
    (listener, server)
}

fn advance_until<T>(dialer: &mut Dialer, ms: u64, check: impl Fn(&mut Dialer) -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        dialer.advance(Tick::from_ms(ms));
        if let Some(result) = check(dialer) {
            return result;
        }
        assert!(start.elapsed() < Duration::from_secs(30));
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn next_event(dialer: &mut Dialer, ms: u64) -> DialEvent {
    advance_until(dialer, ms, Dialer::next_event)
}

#[test]
fn a_slow_attempt_can_win_after_the_next_has_started() {
    let (mut dialer, (listener, slow), (silent, _sockets)) = (dialer(), listen("127.0.0.1"), silent_address());
    dialer.dial(Tick(0), slow.clone());
    dialer.dial(Tick::from_ms(250), at(silent));
    assert!(matches!(next_event(&mut dialer, 1_500), DialEvent::Accepted(_)));
    let (cluster, server, servers, mut bytes) = (String::new(), ServerId::UNNAMED, Vec::new(), Vec::new());
    let welcome =
        Response::Welcome { cluster, server, servers, leader: None, quorum: true, message_bytes_max: 0, auth: None };
    encode_response(1, &welcome, &mut bytes);
    let (mut stream, _) = listener.accept().unwrap();
    stream.write_all(&bytes).unwrap();
    let DialEvent::Won(winner) = next_event(&mut dialer, 3_000) else { panic!("no winner") };
    assert_eq!((winner.server, winner.round_trip, winner.silent), (slow, Span::from_ms(1_500), vec![at(silent)]));
    assert_eq!(dialer.deadline(), None, "the other attempt has ended");
}

#[test]
fn a_silent_handshake_is_repeated_with_small_segments_and_twice_the_time() {
    let (mut dialer, (_listener, server), timeout) =
        (dialer(), listen("127.0.0.1"), limits::CLIENT_DIAL_TIMEOUT.as_ms());
    dialer.dial(Tick(0), server.clone());
    next_event(&mut dialer, 0);
    assert!(!dialer.has_small_segments);
    assert!(matches!(next_event(&mut dialer, timeout), DialEvent::Failed(_, Some(_))));
    dialer.dial(Tick::from_ms(timeout), server);
    assert_eq!((dialer.has_small_segments, dialer.deadline()), (true, Some(Tick::from_ms(3 * timeout))));
}

#[test]
fn a_server_that_was_just_left_waits_for_a_slower_one() {
    let (mut dialer, (_listener, near), (far, _sockets)) = (dialer(), listen("127.0.0.1"), silent_address());
    dialer.on_left(Tick(0), near.clone(), false);
    dialer.dial(Tick(0), at(far));
    for (ms, attempts) in [(1_500, 1), (limits::CLIENT_REDIAL_DELAY.as_ms(), 2)] {
        dialer.dial(Tick::from_ms(ms), near.clone());
        assert_eq!(dialer.attempts.len(), attempts);
    }
}

#[test]
fn a_server_is_reported_only_once_while_another_may_still_respond() {
    let (mut dialer, (listener, broken), (far, _sockets)) = (dialer(), listen("127.0.0.1"), silent_address());
    dialer.dial(Tick(0), at(far));
    for expected in [true, false] {
        dialer.dial(Tick(0), broken.clone());
        drop(listener.accept());
        let failure = |it: &mut Dialer| if let DialEvent::Failed(_, why) = it.next_event()? { Some(why) } else { None };
        assert_eq!(advance_until(&mut dialer, 0, failure).is_some(), expected);
    }
}

#[test]
fn late_lookup_result_is_used_for_the_next_attempt_and_ipv4_goes_first() {
    let (mut dialer, (listener, server)) = (dialer(), listen("server1"));
    dialer.dial(Tick(0), server.clone());
    dialer.cancel();
    advance_until(&mut dialer, 0, |it| it.hosts.cached(&server));
    assert!(dialer.attempts.is_empty());
    dialer.dial(Tick(0), server);
    assert_eq!(dialer.pending().next().map(|it| it.address), listener.local_addr().ok());
}

#[test]
fn a_lookup_that_hangs_does_not_delay_that_of_another_server() {
    let (mut dialer, (_listener, server)) = (dialer(), listen("server2"));
    [at("silent:1"), at("silent:1"), server].into_iter().for_each(|server| dialer.dial(Tick(0), server));
    advance_until(&mut dialer, 0, |it| it.pending().next().map(drop));
}

#[test]
fn the_other_address_of_a_server_is_dialed_alongside_an_unresponsive_one() {
    let (mut dialer, (one, _first), (two, _second)) = (dialer(), silent_address(), silent_address());
    for ms in [0, 250, 500, limits::CLIENT_REDIAL_DELAY.as_ms()] {
        dialer.connect(Tick::from_ms(ms), at("name:1"), (vec![one, two], None));
    }
    assert_eq!(Vec::from_iter(dialer.pending().map(|it| it.address)), [one, two, one]);
}
