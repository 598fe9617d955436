//! Tests of the client core against scripted server behavior.

mod continuity;
mod files;
mod first_post;
mod notifications;
mod slow_links;

use super::calls::Query;
use super::*;
use crate::model::{
    Ack, EventKind, Operation, OperationHeader, Outcome, RoomEvent, SequencedOperation, ServerAddress, StartAt, StopAt,
};
use crate::types::{ClientSeq, Position, RoomId, Seq, SessionId};

const ROOM: RoomId = RoomId(1);
const SESSION: SessionId = SessionId(77);

/// A client core, its clock, and all events that it emitted.
struct ClientFixture {
    core: ClientCore,
    now: Tick,
    events: Vec<Event>,
}

impl ClientFixture {
    fn new(servers: &[&str]) -> ClientFixture {
        ClientFixture::with(servers, true)
    }

    fn with(servers: &[&str], only: bool) -> ClientFixture {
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
        ClientFixture { core: ClientCore::new(options, 1), now: Tick(0), events: Vec::new() }
    }

    /// Steps the core, stores its events, and returns its other outputs as short strings.
    fn step(&mut self, input: Input) -> Vec<String> {
        self.core.step(self.now, input);
        let mut outputs = Vec::new();
        while let Some(output) = self.core.poll() {
            match output {
                Output::Event(event) => self.events.push(event),
                Output::Connect { address } => outputs.push(format!("connect {address}")),
                Output::Disconnect => outputs.push("disconnect".into()),
                Output::Send(request) => outputs.push(summarize(&request)),
            }
        }
        outputs
    }

    fn receive(&mut self, response: Response) -> Vec<String> {
        self.step(Input::Answer(response))
    }

    fn call(&mut self, call: Call) -> Vec<String> {
        self.step(Input::Call(call))
    }

    fn post(&mut self, ticket: u64) -> Vec<String> {
        self.call(Call::Submit {
            ticket: Ticket(ticket),
            act: Operation::Post { room: ROOM, text: format!("text {ticket}").into(), dedup: None },
            deadline: None,
        })
    }

    /// Advances the clock to the core's next deadline and fires the timer.
    fn wake(&mut self) -> Vec<String> {
        let deadline = self.core.deadline().expect("a deadline");
        self.now = self.now.max(deadline);
        self.step(Input::Timer)
    }

    fn connected(&mut self, quorum: bool) -> Vec<String> {
        let hello = self.step(Input::Connected);
        assert_eq!(hello, ["hello"]);
        self.receive(welcome(quorum))
    }

    fn opened(&mut self) -> Vec<String> {
        self.receive(Response::Opened { session: SESSION, last: ClientSeq(0), name: "ann".into() })
    }

    /// Returns a client that is connected to the first server and has an open session.
    fn open(servers: &[&str]) -> ClientFixture {
        let mut client = ClientFixture::new(servers);
        assert_eq!(client.call(Call::Open), [format!("connect {}", servers[0])]);
        assert_eq!(client.connected(true), ["open"]);
        assert!(client.opened().is_empty());
        client
    }

    fn acks(&mut self, seqs: &[u64]) -> Vec<String> {
        let ack = |&seq: &u64| Ack { seq: ClientSeq(seq), outcome: Outcome::Done };
        self.receive(Response::Acks(seqs.iter().map(ack).collect()))
    }

    fn done(&self) -> Vec<u64> {
        let done = |event: &Event| match event {
            Event::Done { ticket, .. } => Some(ticket.0),
            _ => None,
        };
        self.events.iter().filter_map(done).collect()
    }
}

fn summarize(request: &Request) -> String {
    match request {
        Request::Hello { .. } => "hello".into(),
        Request::Open { .. } => "open".into(),
        Request::FirstPost { .. } => "first post".into(),
        Request::Attach { .. } => "attach".into(),
        Request::Act(SequencedOperation { head, user, act: operation }) => match operation {
            Operation::Post { .. } => format!("post {} {user}", numbers(head)),
            Operation::Rename { .. } => format!("rename {}", numbers(head)),
            Operation::Close => format!("close {}", numbers(head)),
            other => format!("{other:?}"),
        },
        Request::Subscribe { from, .. } => format!("subscribe {from:?}"),
        Request::Lookup { .. } => "lookup".into(),
        Request::Ping { .. } => "ping".into(),
        other => format!("{other:?}"),
    }
}

fn numbers(head: &OperationHeader) -> String {
    format!("{}/{}", head.seq, head.unacknowledged)
}

fn welcome(quorum: bool) -> Response {
    Response::Welcome {
        cluster: "test".into(),
        server: ServerId::new("s1").unwrap(),
        servers: Vec::new(),
        leader: None,
        quorum,
        message_bytes_max: 1000,
        auth: None,
    }
}

fn room_event(position: u64) -> Response {
    Response::Item(RoomEvent {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(position.saturating_mul(10)),
        time_ms: 0,
        session: SessionId(0),
        client_seq: ClientSeq(0),
        user: "bob".into(),
        what: EventKind::Message("hi".into()),
    })
}

fn follow() -> Call {
    Call::Subscribe { room: ROOM, from: StartAt::Last(10), until: StopAt::Forever, stale: false }
}

#[test]
fn fails_over_immediately_and_resends_unacknowledged_commands() {
    let mut client = ClientFixture::open(&["a:1", "b:1", "c:1"]);
    assert_eq!(client.post(1), ["post 1/1 ann"]);
    assert_eq!(client.post(2), ["post 2/1 ann"]);
    client.acks(&[1]);
    assert_eq!(client.step(Input::Lost("reset".into())), ["connect b:1"]);
    assert_eq!(client.post(3), [] as [&str; 0], "queued while disconnected");
    assert_eq!(client.connected(true), ["attach"]);
    assert_eq!(client.opened(), ["post 2/2 ann", "post 3/2 ann"]);
    client.acks(&[2, 3]);
    assert_eq!(client.done(), [1, 2, 3]);
}

#[test]
fn backs_off_from_a_server_that_closes_every_connection() {
    let mut client = ClientFixture::open(&["a:1"]);
    client.post(1);
    for _ in 0..20 {
        let connect = client.step(Input::Lost("closed".into()));
        if connect.is_empty() {
            assert_eq!(client.wake(), ["connect a:1"]);
        }
        assert_eq!(client.connected(true), ["attach"]);
        assert_eq!(client.opened(), ["post 1/1 ann"]);
    }
    assert!(client.now.since(Tick(0)) > limits::CLIENT_BACKOFF_MAX.times(5));
}

#[test]
fn reports_acknowledgements_in_order() {
    let mut client = ClientFixture::open(&["a:1"]);
    for n in 1..=3 {
        client.post(n);
    }
    client.acks(&[3]);
    client.acks(&[2]);
    assert!(client.done().is_empty());
    client.acks(&[1]);
    assert_eq!(client.done(), [1, 2, 3]);
    client.acks(&[1]);
    assert_eq!(client.done(), [1, 2, 3], "each is reported once");
}

#[test]
fn fails_over_from_an_unresponsive_server() {
    let mut client = ClientFixture::new(&["a:1", "b:1", "c:1"]);
    assert_eq!(client.call(Call::Open), ["connect a:1"]);
    assert_eq!(client.wake(), ["disconnect", "connect b:1"], "no connection");
    assert_eq!(client.step(Input::Connected), ["hello"]);
    assert_eq!(client.wake(), ["disconnect", "connect c:1"], "no hello");
    assert_eq!(client.connected(true), ["open"]);
    assert_eq!(client.wake(), ["ping"], "no response to the open");
    assert_eq!(client.wake(), ["disconnect", "connect a:1"], "no pong: the server hangs");
}

#[test]
fn long_text_extends_the_timeout_for_slow_links() {
    let mut client = ClientFixture::open(&["a:1", "b:1"]);
    let text = "x".repeat(64 * 1024);
    let (room, dedup) = (ROOM, None);
    client.call(Call::Submit {
        ticket: Ticket(1),
        act: Operation::Post { room, text: text.into(), dedup },
        deadline: None,
    });
    assert!(client.core.deadline() > Some(Tick::from_ms(8_000)));
    assert_eq!(client.wake(), ["ping"], "a hang is still detected");
}

#[test]
fn resends_from_the_requested_number_and_backs_off() {
    let mut client = ClientFixture::open(&["a:1"]);
    for n in 1..=4 {
        client.post(n);
    }
    let resend = || Response::Resend { from: ClientSeq(2) };
    assert_eq!(client.receive(resend()), ["post 2/1 ann", "post 3/1 ann", "post 4/1 ann"]);
    assert_eq!(client.receive(resend()), [] as [&str; 0]);
    assert_eq!(client.receive(resend()), [] as [&str; 0]);
    assert_eq!(client.wake(), ["post 2/1 ann", "post 3/1 ann", "post 4/1 ann"]);
    client.acks(&[1, 2, 3, 4]);
    assert_eq!(client.done().len(), 4);
}

#[test]
fn resends_unacknowledged_commands_after_a_timeout() {
    let mut client = ClientFixture::open(&["a:1"]);
    client.post(1);
    assert_eq!(client.wake(), ["ping"]);
    client.receive(Response::Pong { id: QUERY_ID_BASE + 1 });
    let mut outputs = client.wake();
    while !outputs.iter().any(|output| output.starts_with("post")) {
        assert!(outputs.is_empty() || outputs == ["ping"], "{outputs:?}");
        client.receive(Response::Pong { id: 0 });
        outputs = client.wake();
    }
    // Another ping may be due at the same time.
    assert_eq!(outputs.last().map(String::as_str), Some("post 1/1 ann"));
}

#[test]
fn follows_redirects_without_spinning() {
    let mut client = ClientFixture::with(&["a:1", "b:1"], false);
    client.call(Call::Open);
    assert_eq!(client.connected(true), ["open"]);
    let leader = ServerAddress { id: ServerId::new("s3").unwrap(), address: "c:1".into(), ring: 2, heartbeat_port: 0 };
    assert_eq!(client.receive(Response::Redirect { leader: leader.clone() }), ["disconnect", "connect c:1"]);
    // The leader is dead, but the followers keep redirecting to it. The client must not spin.
    let mut attempts = 0;
    for _ in 0..50 {
        client.step(Input::ConnectFailed("refused".into()));
        if client.core.link == LinkStage::Connecting(client.now.after(limits::CLIENT_CONNECT_TIMEOUT)) {
            client.step(Input::Connected);
            client.receive(welcome(true));
            client.receive(Response::Redirect { leader: leader.clone() });
            attempts += 1;
        }
    }
    assert!(attempts < 4, "{attempts} attempts without any time passing");
}

#[test]
fn leaves_a_server_without_a_quorum_only_if_there_is_work() {
    let mut client = ClientFixture::new(&["a:1", "b:1", "c:1"]);
    client.step(Input::Timer);
    assert_eq!(client.connected(false), [] as [&str; 0], "an idle client stays connected");
    assert_eq!(client.post(1), ["disconnect", "connect b:1"]);
    assert_eq!(client.step(Input::ConnectFailed("refused".into())), ["connect c:1"]);
    assert_eq!(client.connected(true), ["open"]);
    assert_eq!(client.opened(), ["post 1/1 ann"]);
    assert!(!client.events.contains(&Event::NoQuorum));
}

#[test]
fn without_any_quorum_stays_connected_sends_nothing_and_retries_later() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.post(1);
    assert_eq!(client.connected(false), ["disconnect", "connect b:1"]);
    assert_eq!(client.connected(false), [] as [&str; 0]);
    assert_eq!(client.events.last(), Some(&Event::NoQuorum));
    let outputs = loop {
        let outputs = client.wake();
        if !outputs.is_empty() && outputs != ["ping"] {
            break outputs;
        }
        client.receive(Response::Pong { id: 0 });
    };
    assert_eq!(outputs, ["disconnect", "connect a:1"]);
    assert_eq!(client.connected(true), ["open"]);
    assert!(client.events.contains(&Event::QuorumBack));
}

#[test]
fn uses_a_restored_quorum_on_the_current_server() {
    let mut client = ClientFixture::open(&["a:1"]);
    client.receive(Response::Quorum { available: false, leader: None });
    assert_eq!(client.post(1), [] as [&str; 0]);
    let outputs = client.receive(Response::Quorum { available: true, leader: None });
    assert_eq!(outputs, ["post 1/1 ann"]);
}

#[test]
fn timeout_distinguishes_unsent_from_unknown() {
    let mut client = ClientFixture::open(&["a:1"]);
    let submit = |ticket| Call::Submit {
        ticket: Ticket(ticket),
        act: Operation::Post { room: ROOM, text: "x".into(), dedup: None },
        deadline: Some(Tick::from_ms(100)),
    };
    client.call(submit(1));
    client.receive(Response::Quorum { available: false, leader: None });
    client.call(submit(2));
    client.now = Tick::from_ms(100);
    client.step(Input::Timer);
    let fate = |ticket, fate| Event::TimedOut { ticket: Ticket(ticket), fate };
    assert!(client.events.contains(&fate(1, DeliveryStatus::Unknown)));
    assert!(client.events.contains(&fate(2, DeliveryStatus::NoQuorum)));
    client.step(Input::Lost("gone".into()));
    let Call::Submit { ticket, act: operation, .. } = submit(3) else { panic!() };
    client.call(Call::Submit { ticket, act: operation, deadline: Some(Tick::from_ms(101)) });
    client.now = Tick::from_ms(101);
    client.step(Input::Timer);
    assert!(client.events.contains(&fate(3, DeliveryStatus::Unreached)));
}

#[test]
fn timeout_during_failover_reports_no_quorum_until_all_servers_fail() {
    for (failures, expected) in
        [(1, DeliveryStatus::NoQuorum), (2, DeliveryStatus::NoQuorum), (3, DeliveryStatus::Unreached)]
    {
        let mut client = ClientFixture::new(&["a:1", "b:1", "c:1"]);
        let (ticket, deadline) = (Ticket(1), Some(Tick::from_ms(60_000)));
        let operation = Operation::Rename { name: "bob".into() };
        client.call(Call::Submit { ticket, act: operation, deadline });
        assert_eq!(client.connected(false), ["disconnect", "connect b:1"]);
        for _ in 0..failures {
            if client.step(Input::ConnectFailed("refused".into())).is_empty() {
                client.wake();
            }
        }
        client.now = Tick::from_ms(60_000);
        client.step(Input::Timer);
        let fate = client.events.iter().find_map(|event| match event {
            Event::TimedOut { fate, .. } => Some(*fate),
            _ => None,
        });
        assert_eq!(fate, Some(expected), "after {failures}");
    }
}

#[test]
fn subscription_resumes_after_the_last_event() {
    let mut client = ClientFixture::open(&["a:1", "b:1"]);
    assert_eq!(client.call(follow()), ["subscribe Last(10)"]);
    let id = client.core.last_id;
    let subscribed = |id| Response::Subscribed { id, room: ROOM, exists: true, fresh: true };
    client.receive(subscribed(id));
    client.receive(room_event(4));
    client.receive(room_event(5));
    client.step(Input::Lost("reset".into()));
    let outputs = client.connected(true);
    assert_eq!(outputs, ["subscribe Position(Position(6))", "attach"]);
    let id = client.core.last_id;
    client.receive(subscribed(id));
    for position in [4, 5, 6, 7] {
        client.receive(room_event(position));
    }
    let positions: Vec<u64> = client
        .events
        .iter()
        .filter_map(|event| match event {
            Event::Item(item) => Some(item.position.0),
            _ => None,
        })
        .collect();
    assert_eq!(positions, [4, 5, 6, 7]);
    assert_eq!(client.core.lamport(), Lamport(70));
}

#[test]
fn subscriber_detects_a_hung_server() {
    let mut client = ClientFixture::new(&["a:1", "b:1"]);
    client.call(follow());
    client.connected(true);
    let id = client.core.last_id;
    client.receive(Response::Subscribed { id, room: ROOM, exists: true, fresh: true });
    assert_eq!(client.wake(), ["ping"]);
    assert_eq!(client.wake(), ["disconnect", "connect b:1"]);
}

#[test]
fn client_waiting_for_a_quorum_detects_a_dead_server() {
    let mut client = ClientFixture::new(&["a:1"]);
    assert_eq!(client.post(1), ["connect a:1"]);
    client.connected(false);
    for _ in 0..20 {
        if client.wake().contains(&"disconnect".to_string()) {
            return;
        }
    }
    panic!("the client waits forever");
}

#[test]
fn posts_after_a_rename_wait_and_use_the_new_name() {
    let mut client = ClientFixture::open(&["a:1"]);
    let rename = Call::Submit { ticket: Ticket(1), act: Operation::Rename { name: "bob".into() }, deadline: None };
    assert_eq!(client.call(rename), ["rename 1/1"]);
    assert_eq!(client.post(2), [] as [&str; 0]);
    assert_eq!(client.acks(&[1]), ["post 2/2 bob"]);
}

#[test]
fn lagging_server_does_not_undo_a_rename() {
    let mut client = ClientFixture::open(&["a:1", "b:1"]);
    client.call(Call::Submit { ticket: Ticket(1), act: Operation::Rename { name: "bob".into() }, deadline: None });
    client.acks(&[1]);
    client.step(Input::Lost("reset".into()));
    client.connected(true);
    client.opened();
    assert_eq!(client.post(2), ["post 2/2 bob"]);
}

#[test]
fn expired_session_reports_sent_commands_as_unknown_and_never_resends_them() {
    let mut client = ClientFixture::open(&["a:1", "b:1"]);
    client.post(1);
    client.post(2);
    client.step(Input::Lost("reset".into()));
    client.post(3);
    assert_eq!(client.connected(true), ["attach"]);
    let outputs = client.receive(Response::OpenRefused { code: ErrorCode::NoSuchSession, text: String::new() });
    assert_eq!(outputs, ["open"]);
    assert!(client.events.contains(&Event::Unknown { ticket: Ticket(1) }));
    assert!(client.events.contains(&Event::Unknown { ticket: Ticket(2) }));
    let outputs = client.receive(Response::Opened { session: SessionId(99), last: ClientSeq(0), name: "ann".into() });
    assert_eq!(outputs, ["post 1/1 ann"], "only the third, as the first of the new session");
    client.acks(&[1]);
    assert_eq!(client.done(), [3]);
}

#[test]
fn late_rejection_of_an_expired_session_does_not_reject_the_next_one() {
    let mut client = ClientFixture::open(&["a:1", "b:1"]);
    client.step(Input::Lost("reset".into()));
    client.post(1);
    assert_eq!(client.connected(true), ["attach"]);
    let rejection = Response::OpenRefused { code: ErrorCode::NoSuchSession, text: String::new() };
    assert_eq!(client.receive(rejection.clone()), ["open"]);
    client.receive(rejection);
    assert!(!client.events.iter().any(|event| matches!(event, Event::OpenRefused { .. })));
    assert!((0..5).any(|_| client.wake().contains(&"open".to_string())));
}

#[test]
fn reports_a_taken_name_and_accepts_another() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.call(Call::Open);
    client.connected(true);
    let code = ErrorCode::NameTaken;
    let outputs = client.receive(Response::OpenRefused { code, text: "taken".into() });
    assert_eq!(outputs, [] as [&str; 0]);
    assert!(matches!(client.events.last(), Some(Event::OpenRefused { .. })));
    assert_eq!(client.call(Call::OpenAs("zoe".into())), ["open"]);
}

#[test]
fn close_waits_for_commands_in_flight_and_then_ends_the_session() {
    let mut client = ClientFixture::open(&["a:1"]);
    client.post(1);
    assert_eq!(client.call(Call::Close), ["close 2/1"]);
    client.acks(&[1]);
    assert_eq!(client.done(), [1]);
    assert_eq!(client.acks(&[2]), ["disconnect"]);
    assert_eq!(client.events.last(), Some(&Event::Closed));
    assert_eq!(client.core.deadline(), None);
}

#[test]
fn close_completes_in_bounded_time() {
    let mut client = ClientFixture::open(&["a:1"]);
    client.post(1);
    client.call(Call::Close);
    let mut wakes = 0;
    while client.events.last() != Some(&Event::Closed) {
        client.wake();
        wakes += 1;
        assert!(wakes < 100);
    }
    assert_eq!(client.now, Tick(0).after(limits::CLIENT_CLOSE_TIMEOUT));
}

#[test]
fn tolerates_unexpected_responses() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.step(Input::Timer);
    for response in [
        Response::Acks(vec![Ack { seq: ClientSeq(u64::MAX), outcome: Outcome::Done }]),
        Response::Resend { from: ClientSeq(0) },
        Response::End { room: ROOM },
        room_event(u64::MAX),
        Response::Pong { id: 3 },
    ] {
        client.receive(response.clone());
        client.connected(true);
        client.receive(response);
        client.step(Input::Lost("reset".into()));
        while !matches!(client.core.link, LinkStage::Connecting(_)) {
            client.wake();
        }
    }
}

#[test]
fn servers_that_wrongly_claim_a_quorum_are_each_tried_once_per_round() {
    let mut client = ClientFixture::new(&["a:1", "b:1", "c:1"]);
    client.step(Input::Timer);
    client.call(Call::Ask { ticket: Ticket(1), question: Query::Lookup { name: "ops".into(), fresh: true } });
    let mut welcomes = 0;
    while !client.events.iter().any(|event| matches!(event, Event::Room { .. })) {
        client.connected(true);
        welcomes += 1;
        assert!(welcomes <= 4, "the client loops through the servers");
        let response = |core: &ClientCore| Response::Room { id: core.last_id, room: None, fresh: false };
        client.receive(response(&client.core));
        client.receive(response(&client.core));
        while matches!(client.core.link, LinkStage::BackingOff(_)) {
            client.wake();
        }
    }
    let Some(Event::Room { fresh: false, .. }) = client.events.iter().find(|event| matches!(event, Event::Room { .. }))
    else {
        panic!("{:?}", client.events)
    };
}

#[test]
fn requests_stale_data_from_a_server_without_a_quorum() {
    let mut client = ClientFixture::new(&["a:1"]);
    client.step(Input::Timer);
    client.connected(false);
    let outputs =
        client.call(Call::Subscribe { room: ROOM, from: StartAt::Last(10), until: StopAt::Now, stale: false });
    assert_eq!(outputs, ["subscribe Last(10)"]);
    let id = client.core.last_id;
    client.receive(Response::Subscribed { id, room: ROOM, exists: true, fresh: true });
    client.receive(room_event(1));
    client.receive(Response::End { room: ROOM });
    assert_eq!(client.events.last(), Some(&Event::End { room: ROOM, fresh: false }));
}
