//! Tests of the client core against scripted server behavior.

use super::calls::Question;
use super::*;
use crate::talk::{Ack, Act, Begin, Head, Item, Numbered, Outcome, ServerAddress, Until, What};
use crate::types::{ClientSeq, Position, RoomId, Seq, SessionId};

const ROOM: RoomId = RoomId(1);
const SESSION: SessionId = SessionId(77);

/// A client core, its clock, and all events that it emitted.
struct World {
    core: Core,
    now: Tick,
    events: Vec<Event>,
}

impl World {
    fn new(servers: &[&str]) -> World {
        World::with(servers, true)
    }

    fn with(servers: &[&str], only: bool) -> World {
        let options = Options {
            servers: servers.iter().map(ToString::to_string).collect(),
            in_order: true,
            only,
            name: "ann".into(),
            key: [1; 32],
            secret: [2; 16],
            agent: "test".into(),
            is_guess: false,
            shows_key: false,
        };
        World { core: Core::new(options, 1), now: Tick(0), events: Vec::new() }
    }

    /// Steps the core, stores its events, and returns its other outputs as short strings.
    fn step(&mut self, input: Input) -> Vec<String> {
        self.core.step(self.now, input);
        let mut words = Vec::new();
        while let Some(output) = self.core.poll() {
            match output {
                Output::Event(event) => self.events.push(event),
                Output::Connect { address } => words.push(format!("connect {address}")),
                Output::Disconnect => words.push("disconnect".into()),
                Output::Send(request) => words.push(word(&request)),
            }
        }
        words
    }

    fn says(&mut self, response: Answer) -> Vec<String> {
        self.step(Input::Answer(response))
    }

    fn call(&mut self, call: Call) -> Vec<String> {
        self.step(Input::Call(call))
    }

    fn post(&mut self, ticket: u64) -> Vec<String> {
        self.call(Call::Submit {
            ticket: Ticket(ticket),
            act: Act::Post { room: ROOM, text: format!("text {ticket}").into(), dedup: None },
            deadline: None,
        })
    }

    /// Advances the clock to the core's deadline, and fires the timer.
    fn wake(&mut self) -> Vec<String> {
        let deadline = self.core.deadline().expect("a deadline");
        self.now = self.now.max(deadline);
        self.step(Input::Timer)
    }

    fn connected(&mut self, quorum: bool) -> Vec<String> {
        let hello = self.step(Input::Connected);
        assert_eq!(hello, ["hello"]);
        self.says(welcome(quorum))
    }

    fn opened(&mut self) -> Vec<String> {
        self.says(Answer::Opened { session: SESSION, last: ClientSeq(0), name: "ann".into() })
    }

    /// Returns a client that is connected to the first server and has an open session.
    fn open(servers: &[&str]) -> World {
        let mut world = World::new(servers);
        assert_eq!(world.call(Call::Open), [format!("connect {}", servers[0])]);
        assert_eq!(world.connected(true), ["open"]);
        assert!(world.opened().is_empty());
        world
    }

    fn acks(&mut self, seqs: &[u64]) -> Vec<String> {
        let ack = |&seq: &u64| Ack { seq: ClientSeq(seq), outcome: Outcome::Done };
        self.says(Answer::Acks(seqs.iter().map(ack).collect()))
    }

    fn done(&self) -> Vec<u64> {
        let done = |event: &Event| match event {
            Event::Done { ticket, .. } => Some(ticket.0),
            _ => None,
        };
        self.events.iter().filter_map(done).collect()
    }
}

fn word(request: &Ask) -> String {
    match request {
        Ask::Hello { .. } => "hello".into(),
        Ask::Open { .. } => "open".into(),
        Ask::Attach { .. } => "attach".into(),
        Ask::Act(Numbered { head, user, act }) => match act {
            Act::Post { .. } => format!("post {} {user}", numbers(head)),
            Act::Rename { .. } => format!("rename {}", numbers(head)),
            Act::Close => format!("close {}", numbers(head)),
            other => format!("{other:?}"),
        },
        Ask::Subscribe { from, .. } => format!("subscribe {from:?}"),
        Ask::Lookup { .. } => "lookup".into(),
        Ask::Ping { .. } => "ping".into(),
        other => format!("{other:?}"),
    }
}

fn numbers(head: &Head) -> String {
    format!("{}/{}", head.seq, head.unacknowledged)
}

fn welcome(quorum: bool) -> Answer {
    Answer::Welcome {
        cluster: "test".into(),
        server: ServerId::new("s1").unwrap(),
        servers: Vec::new(),
        leader: None,
        quorum,
        message_bytes_max: 1000,
        auth: None,
    }
}

fn item(position: u64) -> Answer {
    Answer::Item(Item {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(position.saturating_mul(10)),
        time_ms: 0,
        session: SessionId(0),
        client_seq: ClientSeq(0),
        user: "bob".into(),
        what: What::Message("hi".into()),
    })
}

fn follow() -> Call {
    Call::Subscribe { room: ROOM, from: Begin::Last(10), until: Until::Forever, stale: false }
}

#[test]
fn fails_over_immediately_and_resends_unacknowledged_commands() {
    let mut world = World::open(&["a:1", "b:1", "c:1"]);
    assert_eq!(world.post(1), ["post 1/1 ann"]);
    assert_eq!(world.post(2), ["post 2/1 ann"]);
    world.acks(&[1]);
    assert_eq!(world.step(Input::Lost("reset".into())), ["connect b:1"]);
    assert_eq!(world.post(3), [] as [&str; 0], "queued while disconnected");
    assert_eq!(world.connected(true), ["attach"]);
    assert_eq!(world.opened(), ["post 2/2 ann", "post 3/2 ann"]);
    world.acks(&[2, 3]);
    assert_eq!(world.done(), [1, 2, 3]);
}

#[test]
fn backs_off_from_a_server_that_closes_every_connection() {
    let mut world = World::open(&["a:1"]);
    world.post(1);
    for _ in 0..20 {
        let connect = world.step(Input::Lost("closed".into()));
        if connect.is_empty() {
            assert_eq!(world.wake(), ["connect a:1"]);
        }
        assert_eq!(world.connected(true), ["attach"]);
        assert_eq!(world.opened(), ["post 1/1 ann"]);
    }
    assert!(world.now.since(Tick(0)) > limits::CLIENT_BACKOFF_MAX.times(5));
}

#[test]
fn reports_acknowledgements_in_order() {
    let mut world = World::open(&["a:1"]);
    for n in 1..=3 {
        world.post(n);
    }
    world.acks(&[3]);
    world.acks(&[2]);
    assert!(world.done().is_empty());
    world.acks(&[1]);
    assert_eq!(world.done(), [1, 2, 3]);
    world.acks(&[1]);
    assert_eq!(world.done(), [1, 2, 3], "each is reported once");
}

#[test]
fn fails_over_from_an_unresponsive_server() {
    let mut world = World::new(&["a:1", "b:1", "c:1"]);
    assert_eq!(world.call(Call::Open), ["connect a:1"]);
    assert_eq!(world.wake(), ["disconnect", "connect b:1"], "no connection");
    assert_eq!(world.step(Input::Connected), ["hello"]);
    assert_eq!(world.wake(), ["disconnect", "connect c:1"], "no hello");
    assert_eq!(world.connected(true), ["open"]);
    assert_eq!(world.wake(), ["ping"], "no response to the open");
    assert_eq!(world.wake(), ["disconnect", "connect a:1"], "no pong: the server hangs");
}

#[test]
fn long_text_extends_the_timeout_for_slow_links() {
    let mut world = World::open(&["a:1", "b:1"]);
    let text = "x".repeat(64 * 1024);
    let (room, dedup) = (ROOM, None);
    world.call(Call::Submit { ticket: Ticket(1), act: Act::Post { room, text: text.into(), dedup }, deadline: None });
    assert!(world.core.deadline() > Some(Tick::from_ms(8_000)));
    assert_eq!(world.wake(), ["ping"], "a hang is still detected");
}

#[test]
fn resends_from_the_requested_number_and_backs_off() {
    let mut world = World::open(&["a:1"]);
    for n in 1..=4 {
        world.post(n);
    }
    let resend = || Answer::Resend { from: ClientSeq(2) };
    assert_eq!(world.says(resend()), ["post 2/1 ann", "post 3/1 ann", "post 4/1 ann"]);
    assert_eq!(world.says(resend()), [] as [&str; 0]);
    assert_eq!(world.says(resend()), [] as [&str; 0]);
    assert_eq!(world.wake(), ["post 2/1 ann", "post 3/1 ann", "post 4/1 ann"]);
    world.acks(&[1, 2, 3, 4]);
    assert_eq!(world.done().len(), 4);
}

#[test]
fn resends_unacknowledged_commands_after_a_timeout() {
    let mut world = World::open(&["a:1"]);
    world.post(1);
    assert_eq!(world.wake(), ["ping"]);
    world.says(Answer::Pong { id: IDS_FROM + 1 });
    let mut words = world.wake();
    while !words.iter().any(|word| word.starts_with("post")) {
        assert!(words.is_empty() || words == ["ping"], "{words:?}");
        world.says(Answer::Pong { id: 0 });
        words = world.wake();
    }
    // Another ping may be due at the same time.
    assert_eq!(words.last().map(String::as_str), Some("post 1/1 ann"));
}

#[test]
fn follows_redirects_without_spinning() {
    let mut world = World::with(&["a:1", "b:1"], false);
    world.call(Call::Open);
    assert_eq!(world.connected(true), ["open"]);
    let leader = ServerAddress { id: ServerId::new("s3").unwrap(), address: "c:1".into(), ring: 2, heartbeat_port: 0 };
    assert_eq!(world.says(Answer::Redirect { leader: leader.clone() }), ["disconnect", "connect c:1"]);
    // The leader is dead, but the followers keep redirecting to it. The client must not spin.
    let mut attempts = 0;
    for _ in 0..50 {
        world.step(Input::ConnectFailed("refused".into()));
        if world.core.link == Link::Connecting(world.now.after(limits::CLIENT_CONNECT_TIMEOUT)) {
            world.step(Input::Connected);
            world.says(welcome(true));
            world.says(Answer::Redirect { leader: leader.clone() });
            attempts += 1;
        }
    }
    assert!(attempts < 4, "{attempts} attempts without any time passing");
}

#[test]
fn leaves_a_server_without_a_quorum_only_if_there_is_work() {
    let mut world = World::new(&["a:1", "b:1", "c:1"]);
    world.step(Input::Timer);
    assert_eq!(world.connected(false), [] as [&str; 0], "an idle client stays connected");
    assert_eq!(world.post(1), ["disconnect", "connect b:1"]);
    assert_eq!(world.step(Input::ConnectFailed("refused".into())), ["connect c:1"]);
    assert_eq!(world.connected(true), ["open"]);
    assert_eq!(world.opened(), ["post 1/1 ann"]);
    assert!(!world.events.contains(&Event::NoQuorum));
}

#[test]
fn without_any_quorum_stays_connected_sends_nothing_and_retries_later() {
    let mut world = World::new(&["a:1", "b:1"]);
    world.post(1);
    assert_eq!(world.connected(false), ["disconnect", "connect b:1"]);
    assert_eq!(world.connected(false), [] as [&str; 0]);
    assert_eq!(world.events.last(), Some(&Event::NoQuorum));
    let words = loop {
        let words = world.wake();
        if !words.is_empty() && words != ["ping"] {
            break words;
        }
        world.says(Answer::Pong { id: 0 });
    };
    assert_eq!(words, ["disconnect", "connect a:1"]);
    assert_eq!(world.connected(true), ["open"]);
    assert!(world.events.contains(&Event::QuorumBack));
}

#[test]
fn uses_a_restored_quorum_on_the_current_server() {
    let mut world = World::open(&["a:1"]);
    world.says(Answer::Quorum { available: false, leader: None });
    assert_eq!(world.post(1), [] as [&str; 0]);
    let words = world.says(Answer::Quorum { available: true, leader: None });
    assert_eq!(words, ["post 1/1 ann"]);
}

#[test]
fn timeout_distinguishes_unsent_from_unknown() {
    let mut world = World::open(&["a:1"]);
    let submit = |ticket| Call::Submit {
        ticket: Ticket(ticket),
        act: Act::Post { room: ROOM, text: "x".into(), dedup: None },
        deadline: Some(Tick::from_ms(100)),
    };
    world.call(submit(1));
    world.says(Answer::Quorum { available: false, leader: None });
    world.call(submit(2));
    world.now = Tick::from_ms(100);
    world.step(Input::Timer);
    let fate = |ticket, fate| Event::TimedOut { ticket: Ticket(ticket), fate };
    assert!(world.events.contains(&fate(1, Fate::Unknown)));
    assert!(world.events.contains(&fate(2, Fate::NoQuorum)));
    world.step(Input::Lost("gone".into()));
    let Call::Submit { ticket, act, .. } = submit(3) else { panic!() };
    world.call(Call::Submit { ticket, act, deadline: Some(Tick::from_ms(101)) });
    world.now = Tick::from_ms(101);
    world.step(Input::Timer);
    assert!(world.events.contains(&fate(3, Fate::Unreached)));
}

#[test]
fn timeout_during_failover_reports_no_quorum_until_all_servers_fail() {
    for (failures, expected) in [(1, Fate::NoQuorum), (2, Fate::NoQuorum), (3, Fate::Unreached)] {
        let mut world = World::new(&["a:1", "b:1", "c:1"]);
        let (ticket, deadline) = (Ticket(1), Some(Tick::from_ms(60_000)));
        let act = Act::Rename { name: "bob".into() };
        world.call(Call::Submit { ticket, act, deadline });
        assert_eq!(world.connected(false), ["disconnect", "connect b:1"]);
        for _ in 0..failures {
            if world.step(Input::ConnectFailed("refused".into())).is_empty() {
                world.wake();
            }
        }
        world.now = Tick::from_ms(60_000);
        world.step(Input::Timer);
        let fate = world.events.iter().find_map(|event| match event {
            Event::TimedOut { fate, .. } => Some(*fate),
            _ => None,
        });
        assert_eq!(fate, Some(expected), "after {failures}");
    }
}

#[test]
fn subscription_resumes_after_the_last_event() {
    let mut world = World::open(&["a:1", "b:1"]);
    assert_eq!(world.call(follow()), ["subscribe Last(10)"]);
    let id = world.core.last_id;
    let subscribed = |id| Answer::Subscribed { id, room: ROOM, exists: true, fresh: true };
    world.says(subscribed(id));
    world.says(item(4));
    world.says(item(5));
    world.step(Input::Lost("reset".into()));
    let words = world.connected(true);
    assert_eq!(words, ["subscribe Position(Position(6))", "attach"]);
    let id = world.core.last_id;
    world.says(subscribed(id));
    for position in [4, 5, 6, 7] {
        world.says(item(position));
    }
    let positions: Vec<u64> = world
        .events
        .iter()
        .filter_map(|event| match event {
            Event::Item(item) => Some(item.position.0),
            _ => None,
        })
        .collect();
    assert_eq!(positions, [4, 5, 6, 7]);
    assert_eq!(world.core.lamport(), Lamport(70));
}

#[test]
fn subscriber_detects_a_hung_server() {
    let mut world = World::new(&["a:1", "b:1"]);
    world.call(follow());
    world.connected(true);
    let id = world.core.last_id;
    world.says(Answer::Subscribed { id, room: ROOM, exists: true, fresh: true });
    assert_eq!(world.wake(), ["ping"]);
    assert_eq!(world.wake(), ["disconnect", "connect b:1"]);
}

#[test]
fn client_waiting_for_a_quorum_detects_a_dead_server() {
    let mut world = World::new(&["a:1"]);
    assert_eq!(world.post(1), ["connect a:1"]);
    world.connected(false);
    for _ in 0..20 {
        if world.wake().contains(&"disconnect".to_string()) {
            return;
        }
    }
    panic!("the client waits forever");
}

#[test]
fn posts_after_a_rename_wait_and_use_the_new_name() {
    let mut world = World::open(&["a:1"]);
    let rename = Call::Submit { ticket: Ticket(1), act: Act::Rename { name: "bob".into() }, deadline: None };
    assert_eq!(world.call(rename), ["rename 1/1"]);
    assert_eq!(world.post(2), [] as [&str; 0]);
    assert_eq!(world.acks(&[1]), ["post 2/2 bob"]);
}

#[test]
fn lagging_server_does_not_undo_a_rename() {
    let mut world = World::open(&["a:1", "b:1"]);
    world.call(Call::Submit { ticket: Ticket(1), act: Act::Rename { name: "bob".into() }, deadline: None });
    world.acks(&[1]);
    world.step(Input::Lost("reset".into()));
    world.connected(true);
    world.opened();
    assert_eq!(world.post(2), ["post 2/2 bob"]);
}

#[test]
fn expired_session_reports_sent_commands_as_unknown_and_never_resends_them() {
    let mut world = World::open(&["a:1", "b:1"]);
    world.post(1);
    world.post(2);
    world.step(Input::Lost("reset".into()));
    world.post(3);
    assert_eq!(world.connected(true), ["attach"]);
    let words = world.says(Answer::OpenRefused { code: Code::NoSuchSession, text: String::new() });
    assert_eq!(words, ["open"]);
    assert!(world.events.contains(&Event::Unknown { ticket: Ticket(1) }));
    assert!(world.events.contains(&Event::Unknown { ticket: Ticket(2) }));
    let words = world.says(Answer::Opened { session: SessionId(99), last: ClientSeq(0), name: "ann".into() });
    assert_eq!(words, ["post 1/1 ann"], "only the third, as the first of the new session");
    world.acks(&[1]);
    assert_eq!(world.done(), [3]);
}

#[test]
fn reports_a_taken_name_and_accepts_another() {
    let mut world = World::new(&["a:1"]);
    world.call(Call::Open);
    world.connected(true);
    let code = Code::NameTaken;
    let words = world.says(Answer::OpenRefused { code, text: "taken".into() });
    assert_eq!(words, [] as [&str; 0]);
    assert!(matches!(world.events.last(), Some(Event::OpenRefused { .. })));
    assert_eq!(world.call(Call::OpenAs("zoe".into())), ["open"]);
}

#[test]
fn close_waits_for_commands_in_flight_and_then_ends_the_session() {
    let mut world = World::open(&["a:1"]);
    world.post(1);
    assert_eq!(world.call(Call::Close), ["close 2/1"]);
    world.acks(&[1]);
    assert_eq!(world.done(), [1]);
    assert_eq!(world.acks(&[2]), ["disconnect"]);
    assert_eq!(world.events.last(), Some(&Event::Closed));
    assert_eq!(world.core.deadline(), None);
}

#[test]
fn close_completes_in_bounded_time() {
    let mut world = World::open(&["a:1"]);
    world.post(1);
    world.call(Call::Close);
    let mut wakes = 0;
    while world.events.last() != Some(&Event::Closed) {
        world.wake();
        wakes += 1;
        assert!(wakes < 100);
    }
    assert_eq!(world.now, Tick(0).after(limits::CLIENT_CLOSE_TIMEOUT));
}

#[test]
fn tolerates_unexpected_responses() {
    let mut world = World::new(&["a:1"]);
    world.step(Input::Timer);
    for response in [
        Answer::Acks(vec![Ack { seq: ClientSeq(u64::MAX), outcome: Outcome::Done }]),
        Answer::Resend { from: ClientSeq(0) },
        Answer::End { room: ROOM },
        item(u64::MAX),
        Answer::Pong { id: 3 },
    ] {
        world.says(response.clone());
        world.connected(true);
        world.says(response);
        world.step(Input::Lost("reset".into()));
        while !matches!(world.core.link, Link::Connecting(_)) {
            world.wake();
        }
    }
}

#[test]
fn servers_that_wrongly_claim_a_quorum_are_each_tried_once_per_round() {
    let mut world = World::new(&["a:1", "b:1", "c:1"]);
    world.step(Input::Timer);
    world.call(Call::Ask { ticket: Ticket(1), question: Question::Lookup { name: "ops".into(), fresh: true } });
    let mut welcomes = 0;
    while !world.events.iter().any(|event| matches!(event, Event::Room { .. })) {
        world.connected(true);
        welcomes += 1;
        assert!(welcomes <= 4, "the client loops through the servers");
        let answer = |core: &Core| Answer::Room { id: core.last_id, room: None, fresh: false };
        world.says(answer(&world.core));
        world.says(answer(&world.core));
        while matches!(world.core.link, Link::Resting(_)) {
            world.wake();
        }
    }
    let Some(Event::Room { fresh: false, .. }) = world.events.iter().find(|event| matches!(event, Event::Room { .. }))
    else {
        panic!("{:?}", world.events)
    };
}

#[test]
fn requests_stale_data_from_a_server_without_a_quorum() {
    let mut world = World::new(&["a:1"]);
    world.step(Input::Timer);
    world.connected(false);
    let words = world.call(Call::Subscribe { room: ROOM, from: Begin::Last(10), until: Until::Now, stale: false });
    assert_eq!(words, ["subscribe Last(10)"]);
    let id = world.core.last_id;
    world.says(Answer::Subscribed { id, room: ROOM, exists: true, fresh: true });
    world.says(item(1));
    world.says(Answer::End { room: ROOM });
    assert_eq!(world.events.last(), Some(&Event::End { room: ROOM, fresh: false }));
}
