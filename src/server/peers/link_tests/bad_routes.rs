//! Tests of links that are slow, or that stall.

use socket2::SockRef;

use super::{TestServer, id, pair, run_until};
use crate::limits;
use crate::types::Span;

fn segment_bytes(server: &TestServer) -> u32 {
    let link = server.peers.links.values().find(|link| link.server().is_some()).unwrap();
    SockRef::from(&link.stream).tcp_mss().unwrap()
}

#[test]
fn a_handshake_may_take_longer_than_the_connect_timeout() {
    let (mut a, mut b) = pair();
    a.with(|peers, context| peers.dial_all(context));
    let dialed = a.peers.peers[&id(2)].pending;
    // Each side runs until it has nothing left to do, and a round trip of two seconds passes.
    for round in 1..=3 {
        for side in [&mut a, &mut b] {
            side.clock_offset = Span::from_ms(2_000 * round);
            (0..3).for_each(|_| side.run_once());
        }
    }
    assert_eq!((a.peers.peers[&id(2)].up, b.ups()), (dialed, 1));
}

#[test]
fn only_a_link_that_has_stalled_is_replaced_by_one_with_small_segments() {
    for has_stalled in [false, true] {
        let (mut a, mut b) = pair();
        a.with(|peers, context| peers.dial_all(context));
        run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 1));
        a.with(|peers, context| peers.on_round_trip(id(2), Span(0), context.now.tick));
        // The dialer still receives, and it is the other side that gives up.
        a.clock_offset = a.peers.idle_timeout().times(has_stalled.into());
        a.with(|peers, context| peers.links.values_mut().for_each(|link| link.heard = context.now.tick));
        b.clock_offset = b.peers.idle_timeout();
        run_until(&mut [&mut a, &mut b], |sides| sides.iter().all(|side| side.ups() == 2));
        assert_eq!([&a, &b].map(|side| segment_bytes(side) <= limits::SMALL_SEGMENT_BYTES), [has_stalled; 2]);
        assert_eq!(a.peers.has_small_segments(id(2)), has_stalled);
    }
}
