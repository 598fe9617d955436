//! Tests the chat with scripted input and client events.

use super::*;
use crate::agent::calls::Event;
use crate::talk::{Code, Item, Outcome, What};
use crate::types::{ClientSeq, Lamport, Position, Seq, ServerId};

const ROOM: RoomId = RoomId(1);
const SESSION: SessionId = SessionId(9);

struct World {
    model: Model,
    lines: Vec<String>,
    calls: Vec<Call>,
    quit: Option<u8>,
}

impl World {
    fn new() -> World {
        let style = Style { colour: false };
        let clock = Clock::new(jiff::tz::TimeZone::UTC, jiff::Timestamp::UNIX_EPOCH);
        let mut world = World {
            model: Model::new("ann".into(), "lobby".into(), style, clock),
            lines: Vec::new(),
            calls: Vec::new(),
            quit: None,
        };
        world.drain();
        world
    }

    /// Returns a chat that is connected and in the lobby.
    fn there() -> World {
        let mut world = World::new();
        world.event(connected("server3"));
        world.event(opened(SESSION));
        let ticket = world.last_ticket();
        world.done(ticket, in_room());
        world
    }

    fn drain(&mut self) {
        while let Some(what) = self.model.poll() {
            match what {
                Do::Print(line) | Do::Message(_, line) | Do::Rewrite { line, .. } => self.lines.push(line),
                Do::Call(call) => self.calls.push(call),
                Do::Quit(code) => self.quit = Some(code),
            }
        }
    }

    fn event(&mut self, event: Event) {
        self.model.event(event);
        self.drain();
    }

    fn typed(&mut self, line: &str) {
        self.model.typed(line);
        self.drain();
    }

    fn done(&mut self, ticket: Ticket, outcome: Outcome) {
        self.event(Event::Done { ticket, session: SESSION, seq: ClientSeq(1), outcome });
    }

    fn last_ticket(&self) -> Ticket {
        let submitted = |call: &Call| match call {
            Call::Submit { ticket, .. } => Some(*ticket),
            _ => None,
        };
        self.calls.iter().rev().find_map(submitted).expect("no operation was submitted")
    }

    fn said(&self, words: &str) -> bool {
        self.lines.iter().any(|line| line.contains(words))
    }

    fn posts(&self) -> usize {
        let post = |call: &&Call| matches!(call, Call::Submit { act: Act::Post { .. }, .. });
        self.calls.iter().filter(post).count()
    }
}

fn connected(server: &str) -> Event {
    Event::Connected {
        server: ServerId::new(server).unwrap(),
        address: "127.0.0.1:8002".into(),
        cluster: "test".into(),
        servers: Vec::new(),
        leader: None,
        quorum: true,
        message_bytes_max: 1000,
    }
}

fn lost() -> Event {
    Event::Disconnected { address: "127.0.0.1:8002".into(), reason: "reset".into() }
}

fn opened(session: SessionId) -> Event {
    Event::Opened { session, name: "ann".into(), new: false }
}

fn join(call: &Call) -> Option<(Ticket, String)> {
    match call {
        Call::Submit { ticket, act: Act::Join { room }, .. } => Some((*ticket, room.shown.to_string())),
        _ => None,
    }
}

fn in_room() -> Outcome {
    in_room_of(ROOM, "lobby")
}

fn in_room_of(room: RoomId, name: &str) -> Outcome {
    Outcome::Room { room, name: name.into(), topic: "".into(), position: Position(5), created: false }
}

fn posted() -> Outcome {
    Outcome::Posted { room: ROOM, seq: Seq(3), position: Position(6), lamport: Lamport(1), time_ms: 0 }
}

fn said(position: u64, session: SessionId, text: &str) -> Event {
    Event::Item(Item {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(1),
        time_ms: 0,
        session,
        client_seq: ClientSeq(1),
        user: "bob".into(),
        what: What::Message(text.to_string().into()),
    })
}

#[test]
fn joins_and_shows_history_and_new_messages() {
    let mut world = World::there();
    assert!(world.said("you are in lobby"));
    assert!(matches!(world.calls.last(), Some(Call::Subscribe { from: Begin::Last(10), .. })));
    world.event(said(4, SessionId(2), "old"));
    world.event(said(7, SessionId(2), "new"));
    assert!(world.said("00:00:00 bob: old") && world.said("00:00:00 bob: new"));
}

#[test]
fn own_messages_are_not_echoed_but_appear_in_history() {
    let mut world = World::there();
    world.event(said(5, SESSION, "my old message"));
    assert!(world.said("my old message"));
    world.event(said(7, SESSION, "my new message"));
    assert!(!world.said("my new message"));
    world.typed("/history");
    world.event(said(7, SESSION, "my new message"));
    assert!(world.said("my new message"));
}

#[test]
fn messages_typed_while_disconnected_stay_pending_until_acknowledged() {
    let mut world = World::there();
    world.typed("first");
    let ticket = world.last_ticket();
    assert!(!world.said("pending"));
    world.event(lost());
    assert!(world.said("connection to server3 lost"));
    assert!(world.said("… pending (1)"));
    world.typed("second");
    assert!(world.said("… pending (2)"));
    world.event(connected("server2"));
    assert!(world.said("reconnected to server2"));
    world.done(ticket, posted());
    assert!(world.said("✓ sent, 1 pending"));
    let ticket = world.last_ticket();
    world.done(ticket, posted());
    assert_eq!(world.lines.last().unwrap(), "-- ✓ sent");
    assert_eq!(world.model.pending(), 0);
}

#[test]
fn input_typed_before_joining_is_sent_after_joining() {
    let mut world = World::new();
    world.typed("early");
    assert!(world.said("… pending (1)"));
    assert_eq!(world.posts(), 0);
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    assert_eq!(world.posts(), 1);
}

#[test]
fn input_typed_ahead_goes_to_the_requested_room() {
    let mut world = World::there();
    for line in ["/join ops", "secret", "/create nowhere", "lost", "/topic lost", "/join lobby", "hello"] {
        world.typed(line);
    }
    assert_eq!(world.posts(), 0);
    let ticket = world.last_ticket();
    world.done(ticket, in_room_of(RoomId(2), "ops"));
    let ticket = world.last_ticket();
    world.done(ticket, Outcome::Refused(Code::RoomExists));
    assert!(world.said("✗ not sent: lost") && world.said("✗ not sent: /topic lost"));
    // The outcome of joining the lobby is unknown, so the chat retries.
    let ticket = world.last_ticket();
    world.event(Event::Unknown { ticket });
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    let posts = world.calls.iter().filter_map(|call| match call {
        Call::Submit { act: Act::Post { room, text, .. }, .. } => Some((*room, text.as_ref())),
        _ => None,
    });
    assert_eq!(posts.collect::<Vec<_>>(), [(RoomId(2), "secret"), (ROOM, "hello")]);
}

#[test]
fn input_typed_after_leave_does_not_go_to_that_room() {
    let mut world = World::there();
    world.typed("/join ops");
    let ticket = world.last_ticket();
    world.done(ticket, in_room_of(RoomId(2), "ops"));
    world.typed("/leave");
    let ticket = world.last_ticket();
    world.typed("hello");
    assert_eq!((world.posts(), world.model.pending()), (0, 1));
    assert_eq!(world.model.gives_up(), programs::NO_QUORUM, "nothing was sent");
    world.done(ticket, Outcome::Done);
    let to_lobby = |call: &Call| matches!(call, Call::Submit { act: Act::Post { room: ROOM, .. }, .. });
    assert_eq!((world.posts(), world.calls.iter().filter(|call| to_lobby(call)).count()), (1, 1));
    assert_eq!(world.model.gives_up(), programs::UNKNOWN);
}

#[test]
fn oversized_input_is_rejected_locally() {
    let mut world = World::there();
    let calls = world.calls.len();
    let long = "x".repeat(limits::MESSAGE_BYTES_CEILING + 1);
    for line in [&long, &format!("/topic {long}")] {
        world.typed(line);
        assert!(world.lines.last().unwrap().contains("✗ not sent"));
    }
    assert_eq!(world.calls.len(), calls);
}

#[test]
fn rejection_of_a_long_text_still_shows_the_reason() {
    let mut world = World::there();
    world.typed(&"x".repeat(60_000));
    let ticket = world.last_ticket();
    world.done(ticket, Outcome::Refused(Code::TextTooLong));
    let refusal = world.lines.last().unwrap();
    assert!(refusal.contains("not sent: xxx") && refusal.contains("too long") && refusal.len() < 250, "{refusal}");
}

#[test]
fn transcript_includes_own_messages() {
    let mut world = World::there();
    world.model.is_recorded = true;
    world.event(said(7, SESSION, "mine"));
    assert!(world.said("mine"));
}

#[test]
fn joining_a_missing_room_fails_and_suggests_creating_it() {
    let mut world = World::there();
    world.typed("/join ops");
    let ticket = world.last_ticket();
    world.done(ticket, Outcome::Refused(Code::NoSuchRoom));
    assert!(world.said("room ops does not exist; /create ops creates it"));
    world.typed("/create ops");
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    assert!(matches!(world.calls.last(), Some(Call::Submit { act: Act::Join { .. }, .. })));
}

#[test]
fn name_in_use_quits_with_a_hint() {
    let mut world = World::new();
    world.event(Event::OpenRefused { code: Code::NameTaken, text: "taken".into() });
    assert_eq!(world.quit, Some(5));
    assert!(world.said("another name with syncnet -u NAME"));
}

#[test]
fn reopening_the_session_rejoins_all_rooms_silently() {
    let mut world = World::there();
    world.typed("/join ops");
    let ticket = world.last_ticket();
    world.done(ticket, in_room_of(RoomId(2), "ops"));
    world.typed("/join lobby");
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    // First the same session, whose memberships may have expired, then a new session.
    for session in [SESSION, SessionId(20)] {
        let (calls, lines) = (world.calls.len(), world.lines.len());
        world.event(opened(session));
        let again: Vec<(Ticket, String)> = world.calls.iter().skip(calls).filter_map(join).collect();
        let names: Vec<&str> = again.iter().map(|(_, room)| room.as_str()).collect();
        assert_eq!(names, ["lobby", "ops"]);
        world.done(again[0].0, in_room());
        world.done(again[1].0, in_room_of(RoomId(2), "ops"));
        assert_eq!(world.model.current, Some(ROOM));
        assert_eq!(world.lines.len(), lines, "nothing has changed for the user");
    }
}

#[test]
fn room_with_a_pending_leave_is_not_rejoined() {
    let mut world = World::there();
    world.typed("/leave");
    let ticket = world.last_ticket();
    world.event(opened(SESSION));
    assert_eq!(world.last_ticket(), ticket);
    // The client was gone so long that the cluster already ended the membership.
    world.done(ticket, Outcome::Refused(Code::NotMember));
    assert!(world.said("you have left lobby"));
}

#[test]
fn outage_is_reported_once_per_server() {
    let mut world = World::there();
    world.event(lost());
    for _ in 0..50 {
        for address in ["a:1", "b:1"] {
            world.event(Event::Unreachable { address: address.into(), reason: "refused".into() });
        }
    }
    assert_eq!(world.lines.iter().filter(|line| line.contains("cannot reach")).count(), 2);
}

#[test]
fn quorum_loss_and_recovery_are_each_reported_once() {
    let mut world = World::there();
    world.event(lost());
    world.event(Event::NoQuorum);
    // The client cycles through the servers: one is reachable without a quorum, the other two are down.
    for _ in 0..50 {
        let mut there = connected("server1");
        if let Event::Connected { quorum, .. } = &mut there {
            *quorum = false;
        }
        world.event(there);
        for address in ["b:1", "c:1"] {
            world.event(Event::Unreachable { address: address.into(), reason: "refused".into() });
        }
    }
    let told = |world: &World, what: &str| world.lines.iter().filter(|line| line.contains(what)).count();
    assert_eq!(told(&world, "cannot reach"), 2);
    world.event(Event::QuorumBack);
    assert_eq!(told(&world, "quorum restored"), 1);
    world.event(Event::Unreachable { address: "b:1".into(), reason: "refused".into() });
    assert_eq!(told(&world, "cannot reach"), 3, "the next outage is reported again");
}

#[test]
fn stale_leader_is_not_shown_without_a_quorum() {
    let mut world = World::there();
    world.model.connection.leader_reported(ServerId::new("server3").unwrap());
    world.typed("/whereami");
    assert!(world.said("leader is server3"));
    world.event(Event::NoQuorum);
    world.lines.clear();
    world.typed("/whereami");
    assert!(world.said("without a quorum") && !world.said("leader"), "{:?}", world.lines);
}
