//! Tests parallel dials, and timeouts that follow the round-trip time.

use super::continuity::cluster_info;
use super::*;

impl ClientFixture {
    /// Completes the current attempt over a link with this round-trip time.
    fn win(&mut self, round_trip_ms: u64) {
        self.core.on_dial_won(self.now, &self.core.candidate(), Span::from_ms(round_trip_ms), &[]);
        self.handshake();
        self.receive(cluster_info(1, 1, &[]));
    }

    /// Returns the milliseconds until the client leaves a server that sends nothing, or only pongs.
    fn time_to_leave(&mut self, sends_pongs: bool) -> u64 {
        let start = self.now;
        loop {
            let mut outputs = self.wake();
            if sends_pongs {
                outputs.extend(self.receive(Response::Pong { id: 0 }));
            }
            if outputs.iter().any(|output| output == "disconnect") {
                return self.now.since(start).as_ms();
            }
        }
    }
}

#[test]
fn dials_the_next_server_without_aborting_or_reporting_a_slow_attempt() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.core = client.core.with_parallel_dials();
    assert_eq!(client.call(Call::Open), ["connect a:1"]);
    let first = client.core.candidate();
    assert_eq!((client.wake(), client.now), (vec!["connect b:1".to_string()], Tick::from_ms(250)));
    client.core.on_dial_won(client.now, &first, Span(0), &[]);
    client.handshake();
    assert!(matches!(&client.events[..], [Event::Connected { address, .. }] if address == "a:1"));
}

#[test]
fn the_allowance_doubles_after_each_timeout_and_stays_negligible_on_a_lan() {
    for (round_trip_ms, expected) in
        [(1, [1_504, 1_508, 1_516]), (300, [2_700, 3_900, 6_300]), (1_500, [7_500, 11_500, 11_500])]
    {
        let mut client = ClientFixture::new(&["a:1", "b:1"]);
        client.call(Call::Open);
        for expected in expected {
            client.win(round_trip_ms);
            assert_eq!(client.time_to_leave(false), expected);
        }
        client.now = client.now.after(limits::CLIENT_TIMEOUT_MEMORY);
        client.win(round_trip_ms);
        assert_eq!(client.time_to_leave(false), expected[0]);
    }
}

#[test]
fn the_round_trip_time_follows_most_pongs_but_not_one() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(Call::Open);
    client.win(1);
    for expected in [4, 4, 3_600] {
        assert_eq!(client.wake(), ["ping"]);
        client.now = client.now.after(Span::from_ms(900));
        client.receive(Response::Pong { id: client.core.last_id });
        assert_eq!(client.core.allowance().as_ms(), expected);
    }
}

#[test]
fn the_search_for_a_quorum_waits_for_a_query_that_the_server_holds() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.call(Call::Ask { ticket: Ticket(1), question: Query::Lookup { name: "ops".into(), fresh: true } });
    client.connected(false);
    assert_eq!(client.connected(false), ["lookup"]);
    assert_eq!(client.time_to_leave(true), limits::CLIENT_QUORUM_READ_TIMEOUT.as_ms());
}

#[test]
fn a_return_to_the_first_choice_keeps_the_session() {
    let mut client = ClientFixture::new(&["b:1", "a:1"]);
    client.call(Call::Open);
    client.step(Input::ConnectFailed("refused".into()));
    client.win(1);
    assert!(!client.core.is_idle());
    client.opened();
    let choice = client.core.first_choice().filter(|_| client.core.is_idle()).unwrap();
    client.core.on_rebalanced(client.now, &choice.server, Span(0));
    assert!(client.handshake().contains(&"attach".to_string()));
    assert_eq!((client.core.servers.address(), client.core.first_choice()), ("b:1", None));
}
