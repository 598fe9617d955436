//! The chat against a script of typing and events.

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

    /// In the lobby, connected.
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
        self.calls.iter().rev().find_map(submitted).expect("something submitted")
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
fn it_joins_and_shows_the_last_messages_and_what_others_say() {
    let mut world = World::there();
    assert!(world.said("you are in lobby"));
    assert!(matches!(world.calls.last(), Some(Call::Subscribe { from: Begin::Last(10), .. })));
    world.event(said(4, SessionId(2), "old"));
    world.event(said(7, SessionId(2), "new"));
    assert!(world.said("00:00:00 bob: old") && world.said("00:00:00 bob: new"));
}

#[test]
fn own_messages_are_not_echoed_but_are_part_of_the_history() {
    let mut world = World::there();
    world.event(said(5, SESSION, "mine of before"));
    assert!(world.said("mine of before"));
    world.event(said(7, SESSION, "mine of now"));
    assert!(!world.said("mine of now"));
    world.typed("/history");
    world.event(said(7, SESSION, "mine of now"));
    assert!(world.said("mine of now"));
}

#[test]
fn what_is_typed_while_disconnected_is_pending_until_it_is_acknowledged() {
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
    assert!(world.said("back, on server2"));
    world.done(ticket, posted());
    assert!(world.said("✓ sent, 1 pending"));
    let ticket = world.last_ticket();
    world.done(ticket, posted());
    assert_eq!(world.lines.last().unwrap(), "-- ✓ sent");
    assert_eq!(world.model.pending(), 0);
}

#[test]
fn what_is_typed_before_the_room_is_joined_is_sent_once_it_is() {
    let mut world = World::new();
    world.typed("early");
    assert!(world.said("… pending (1)"));
    assert_eq!(world.posts(), 0);
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    assert_eq!(world.posts(), 1);
}

#[test]
fn what_is_typed_ahead_is_for_the_room_that_was_asked_for() {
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
    // Nobody knows whether she is back in the lobby: she asks again.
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
fn what_is_typed_after_leaving_a_room_does_not_go_there() {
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
fn what_no_server_would_read_is_refused_at_once() {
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
fn a_refusal_ends_with_its_reason_however_long_the_text_was() {
    let mut world = World::there();
    world.typed(&"x".repeat(60_000));
    let ticket = world.last_ticket();
    world.done(ticket, Outcome::Refused(Code::TextTooLong));
    let refusal = world.lines.last().unwrap();
    assert!(refusal.contains("not sent: xxx") && refusal.contains("too long") && refusal.len() < 250, "{refusal}");
}

#[test]
fn a_record_has_what_the_user_says_too() {
    let mut world = World::there();
    world.model.is_recorded = true;
    world.event(said(7, SESSION, "mine"));
    assert!(world.said("mine"));
}

#[test]
fn a_room_that_does_not_exist_is_refused_and_can_be_made() {
    let mut world = World::there();
    world.typed("/join ops");
    let ticket = world.last_ticket();
    world.done(ticket, Outcome::Refused(Code::NoSuchRoom));
    assert!(world.said("there is no room ops; /create ops makes it"));
    world.typed("/create ops");
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    assert!(matches!(world.calls.last(), Some(Call::Submit { act: Act::Join { .. }, .. })));
}

#[test]
fn a_taken_name_ends_the_chat_and_says_what_to_do() {
    let mut world = World::new();
    world.event(Event::OpenRefused { code: Code::NameTaken, text: "taken".into() });
    assert_eq!(world.quit, Some(5));
    assert!(world.said("-u NAME takes another"));
}

#[test]
fn a_long_absence_takes_nobody_out_of_a_room_and_changes_none() {
    let mut world = World::there();
    world.typed("/join ops");
    let ticket = world.last_ticket();
    world.done(ticket, in_room_of(RoomId(2), "ops"));
    world.typed("/join lobby");
    let ticket = world.last_ticket();
    world.done(ticket, in_room());
    // The same session, whose memberships may have ended, and another after the first has expired.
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
fn a_room_that_is_being_left_is_not_joined_again() {
    let mut world = World::there();
    world.typed("/leave");
    let ticket = world.last_ticket();
    world.event(opened(SESSION));
    assert_eq!(world.last_ticket(), ticket);
    // The absence was so long that the cluster has ended the membership itself.
    world.done(ticket, Outcome::Refused(Code::NotMember));
    assert!(world.said("you have left lobby"));
}

#[test]
fn one_outage_is_told_once_for_each_server() {
    let mut world = World::there();
    world.event(lost());
    for _ in 0..50 {
        for address in ["a:1", "b:1"] {
            world.event(Event::Unreachable { address: address.into(), reason: "refused".into() });
        }
    }
    assert_eq!(world.lines.iter().filter(|line| line.contains("can't reach")).count(), 2);
}

#[test]
fn a_long_loss_of_quorum_is_told_once_and_its_end_once() {
    let mut world = World::there();
    world.event(lost());
    world.event(Event::NoQuorum);
    // It goes round: one server can be reached and has no quorum, the other two can't.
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
    assert_eq!(told(&world, "can't reach"), 2);
    world.event(Event::QuorumBack);
    assert_eq!(told(&world, "the quorum is back"), 1);
    world.event(Event::Unreachable { address: "b:1".into(), reason: "refused".into() });
    assert_eq!(told(&world, "can't reach"), 3, "the next outage is told again");
}

#[test]
fn a_leader_that_is_out_of_reach_is_not_named() {
    let mut world = World::there();
    world.model.connection.leader_reported(ServerId::new("server3").unwrap());
    world.typed("/whereami");
    assert!(world.said("server3 leads"));
    world.event(Event::NoQuorum);
    world.lines.clear();
    world.typed("/whereami");
    assert!(world.said("without a quorum") && !world.said("leads"), "{:?}", world.lines);
}
