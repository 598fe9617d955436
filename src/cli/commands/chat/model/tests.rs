//! Tests the chat with scripted input and client events.

mod alerts;
mod history;

use super::*;
use crate::cli::commands;
use crate::client::core::calls::Event;
use crate::limits;
use crate::model::{ErrorCode, EventKind, Hit, Hits, Outcome, RoomEvent, RoomInfo};
use crate::types::{ClientSeq, Lamport, Position, Seq, ServerId};

const ROOM: RoomId = RoomId(1);
const SESSION: SessionId = SessionId(9);

struct Harness {
    model: ChatModel,
    lines: Vec<String>,
    calls: Vec<Call>,
    quit: Option<u8>,
}

impl Harness {
    fn new() -> Harness {
        let style = Style { colour: false };
        let clock = LocalClock::new(jiff::tz::TimeZone::UTC, jiff::Timestamp::UNIX_EPOCH);
        let mut chat = Harness {
            model: ChatModel::new("ann".into(), "lobby".into(), style, clock),
            lines: Vec::new(),
            calls: Vec::new(),
            quit: None,
        };
        chat.drain();
        chat
    }

    /// Returns a chat that is connected and in the lobby.
    fn in_lobby() -> Harness {
        let mut chat = Harness::new();
        chat.event(connected("server3"));
        chat.event(opened(SESSION));
        let ticket = chat.last_ticket();
        chat.done(ticket, in_room());
        chat
    }

    fn drain(&mut self) {
        while let Some(effect) = self.model.poll() {
            match effect {
                Effect::Print(line) | Effect::Message(_, line) | Effect::Rewrite { line, .. } => self.lines.push(line),
                Effect::Call(call) => self.calls.push(call),
                Effect::Quit(code) => self.quit = Some(code),
            }
        }
    }

    fn event(&mut self, event: Event) {
        self.model.handle_event(event);
        self.drain();
    }

    fn typed(&mut self, line: &str) {
        self.model.handle_line(line);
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

    fn printed(&self, text: &str) -> bool {
        self.lines.iter().any(|line| line.contains(text))
    }

    fn posts(&self) -> usize {
        let post = |call: &&Call| matches!(call, Call::Submit { act: Operation::Post { .. }, .. });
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
        Call::Submit { ticket, act: Operation::Join { room }, .. } => Some((*ticket, room.shown.to_string())),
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

fn message(position: u64, session: SessionId, text: &str) -> Event {
    Event::Item(RoomEvent {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(1),
        time_ms: 0,
        session,
        client_seq: ClientSeq(1),
        user: "bob".into(),
        what: EventKind::Message(text.to_string().into()),
    })
}

#[test]
fn joins_and_shows_history_and_new_messages() {
    let mut chat = Harness::in_lobby();
    assert!(chat.printed("you are in lobby"));
    assert!(matches!(chat.calls.last(), Some(Call::Subscribe { from: StartAt::Last(10), .. })));
    chat.event(message(4, SessionId(2), "old"));
    chat.event(message(7, SessionId(2), "new"));
    assert!(chat.printed("00:00:00 bob: old") && chat.printed("00:00:00 bob: new"));
}

#[test]
fn a_lagging_server_does_not_undo_a_rename() {
    for (position, listed, expected) in [(6, "lobby", "hall"), (7, "hall~1", "hall~1")] {
        let mut chat = Harness::in_lobby();
        let Event::Item(event) = message(7, SessionId(2), "") else { unreachable!() };
        chat.event(Event::Item(RoomEvent { what: EventKind::Titled("hall".into()), ..event }));
        let Some(&Call::Ask { ticket, .. }) = chat.calls.last() else { panic!("{:?}", chat.calls) };
        let info = RoomInfo { room: ROOM, name: listed.into(), position: Position(position), ..RoomInfo::default() };
        chat.event(Event::Rooms { ticket, rooms: vec![info], more: false });
        assert_eq!(chat.model.rooms.current_name().as_deref(), Some(expected));
    }
}

#[test]
fn deleting_another_room_does_not_suggest_deleting_the_current_one() {
    let mut chat = Harness::in_lobby();
    let calls = chat.calls.len();
    chat.typed("/delete releases");
    assert!(chat.printed("/join another room") && !chat.printed("/delete lobby"));
    assert_eq!(chat.calls.len(), calls);
}

#[test]
fn renaming_an_account_does_not_blame_a_token() {
    let mut chat = Harness::in_lobby();
    chat.typed("/name anna");
    let ticket = chat.last_ticket();
    chat.done(ticket, Outcome::Refused(ErrorCode::NotPermitted));
    assert!(chat.printed("an account cannot change its name") && !chat.printed("token"));
}

#[test]
fn an_aborted_deletion_does_not_blame_a_busy_server() {
    let mut chat = Harness::in_lobby();
    chat.typed("/delete lobby");
    let ticket = chat.last_ticket();
    chat.done(ticket, Outcome::Refused(ErrorCode::Busy));
    assert!(chat.printed("nothing was changed; try again") && !chat.printed("busy"));
}

#[test]
fn own_messages_are_not_echoed_but_appear_in_history() {
    let mut chat = Harness::in_lobby();
    chat.event(message(5, SESSION, "my old message"));
    assert!(chat.printed("my old message"));
    chat.event(message(7, SESSION, "my new message"));
    assert!(!chat.printed("my new message"));
    chat.typed("/history");
    // A server that does not know the request replays its events.
    chat.event(Event::AskRefused { ticket: chat.last_query(), code: ErrorCode::NotYet, text: String::new() });
    chat.event(message(7, SESSION, "my new message"));
    assert!(chat.printed("my new message"));
}

#[test]
fn messages_typed_while_disconnected_stay_pending_until_acknowledged() {
    let mut chat = Harness::in_lobby();
    chat.typed("first");
    let ticket = chat.last_ticket();
    assert!(!chat.printed("pending"));
    chat.event(lost());
    assert!(chat.printed("connection to server3 lost"));
    assert!(chat.printed("… pending (1)"));
    chat.typed("second");
    assert!(chat.printed("… pending (2)"));
    chat.event(connected("server2"));
    assert!(chat.printed("reconnected to server2"));
    chat.done(ticket, posted());
    assert!(chat.printed("✓ sent, 1 pending"));
    let ticket = chat.last_ticket();
    chat.done(ticket, posted());
    assert_eq!(chat.lines.last().unwrap(), "-- ✓ sent: second");
    assert_eq!(chat.model.pending(), 0);
}

#[test]
fn a_direct_message_is_pending_until_it_is_posted() {
    let mut chat = Harness::in_lobby();
    chat.event(lost());
    chat.typed("/msg bob secret");
    assert!(chat.printed("… pending (1)"));
    assert!(chat.model.has_deferred(), "quitting must wait for the conversation");
    chat.event(connected("server2"));
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room_of(RoomId(9), "ann & bob"));
    assert_eq!(chat.model.pending(), 1);
    let ticket = chat.last_ticket();
    chat.done(ticket, posted());
    assert_eq!(chat.lines.last().unwrap(), "-- ✓ sent to bob: secret");
    assert_eq!(chat.model.pending(), 0);
}

#[test]
fn a_sent_direct_message_names_its_recipients() {
    for (line, confirmation) in
        [("/msg bob cat hi", "-- ✓ sent to bob: cat hi"), ("/msg @bob,cat hi", "-- ✓ sent to bob,cat: hi")]
    {
        let mut chat = Harness::in_lobby();
        chat.typed(line);
        chat.done(chat.last_ticket(), in_room_of(RoomId(9), "ann & bob"));
        assert!(!chat.printed("sent"));
        chat.done(chat.last_ticket(), posted());
        assert_eq!(chat.lines.last().unwrap(), confirmation);
    }
}

#[test]
fn a_command_is_reported_as_queued_only_without_a_quorum() {
    for line in ["/topic db1 is full", "/react 👍", "/invite bob", "/create ops"] {
        for has_quorum in [true, false] {
            let mut chat = Harness::in_lobby();
            chat.event(message(6, SessionId(2), "disk full"));
            if !has_quorum {
                chat.event(Event::NoQuorum);
            }
            chat.typed(line);
            assert_eq!(chat.printed("the command is queued"), !has_quorum, "{line}");
            assert_eq!(chat.model.pending_changes(), 1, "{line}");
            chat.done(chat.last_ticket(), Outcome::Done);
            assert_eq!(chat.model.pending_changes(), 0, "{line}");
        }
    }
}

#[test]
fn input_typed_before_joining_is_sent_after_joining() {
    let mut chat = Harness::new();
    chat.typed("early");
    assert!(chat.printed("… pending (1)"));
    assert_eq!(chat.posts(), 0);
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room());
    assert_eq!(chat.posts(), 1);
}

#[test]
fn input_typed_ahead_goes_to_the_requested_room() {
    let mut chat = Harness::in_lobby();
    for line in ["/join ops", "secret", "/create nowhere", "lost", "/topic lost", "/join lobby", "hello"] {
        chat.typed(line);
    }
    assert_eq!(chat.posts(), 0);
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room_of(RoomId(2), "ops"));
    let ticket = chat.last_ticket();
    chat.done(ticket, Outcome::Refused(ErrorCode::RoomExists));
    assert!(chat.printed("✗ not sent: lost") && chat.printed("✗ not sent: /topic lost"));
    // The outcome of joining the lobby is unknown, so the chat retries.
    let ticket = chat.last_ticket();
    chat.event(Event::Unknown { ticket });
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room());
    let posts = chat.calls.iter().filter_map(|call| match call {
        Call::Submit { act: Operation::Post { room, text, .. }, .. } => Some((*room, text.as_ref())),
        _ => None,
    });
    assert_eq!(posts.collect::<Vec<_>>(), [(RoomId(2), "secret"), (ROOM, "hello")]);
}

#[test]
fn a_rejected_join_says_where_the_next_line_goes() {
    for code in [ErrorCode::NoSuchRoom, ErrorCode::NotPermitted] {
        let mut chat = Harness::in_lobby();
        chat.typed("/join plans");
        chat.done(chat.last_ticket(), Outcome::Refused(code));
        assert_eq!(chat.lines.last().unwrap(), "-- you are still in lobby");
    }
}

#[test]
fn input_typed_after_leave_does_not_go_to_that_room() {
    let mut chat = Harness::in_lobby();
    chat.typed("/join ops");
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room_of(RoomId(2), "ops"));
    chat.typed("/leave");
    let ticket = chat.last_ticket();
    chat.typed("hello");
    assert_eq!((chat.posts(), chat.model.pending()), (0, 1));
    assert_eq!(chat.model.abort_code(), commands::EXIT_NO_QUORUM, "nothing was sent");
    chat.done(ticket, Outcome::Done);
    let to_lobby = |call: &Call| matches!(call, Call::Submit { act: Operation::Post { room: ROOM, .. }, .. });
    assert_eq!((chat.posts(), chat.calls.iter().filter(|call| to_lobby(call)).count()), (1, 1));
    assert_eq!(chat.model.abort_code(), commands::EXIT_UNKNOWN);
}

#[test]
fn a_search_continues_past_short_pages() {
    let mut chat = Harness::in_lobby();
    chat.typed("/search contains:disk");
    let Event::Item(item) = message(4, SessionId(2), "ramdisks") else { unreachable!() };
    for (hits, cursor) in [(Vec::new(), 90), (vec![Hit { room: "lobby".into(), item }], 50)] {
        let more = Some(Lamport(cursor));
        chat.event(Event::Found { ticket: chat.last_query(), hits: Hits { hits, more } });
        let Some(Call::Ask { question: Query::Search { before, .. }, .. }) = chat.calls.last() else {
            panic!("no search")
        };
        assert_eq!(*before, more);
    }
    chat.event(Event::Found { ticket: chat.last_query(), hits: Hits::default() });
    assert!(chat.printed("ramdisks") && !chat.printed("no messages found") && !chat.printed("older matches"));
}

#[test]
fn oversized_input_is_rejected_locally() {
    let mut chat = Harness::in_lobby();
    let calls = chat.calls.len();
    let long = "x".repeat(limits::MESSAGE_BYTES_CEILING + 1);
    for line in [&long, &format!("/topic {long}")] {
        chat.typed(line);
        assert!(chat.lines.last().unwrap().contains("✗ not sent"));
    }
    assert_eq!(chat.calls.len(), calls);
}

#[test]
fn rejection_of_a_long_text_still_shows_the_reason() {
    let mut chat = Harness::in_lobby();
    chat.typed(&"x".repeat(60_000));
    let ticket = chat.last_ticket();
    chat.done(ticket, Outcome::Refused(ErrorCode::TextTooLong));
    let rejection = chat.lines.last().unwrap();
    assert!(
        rejection.contains("not sent: xxx") && rejection.contains("too long") && rejection.len() < 250,
        "{rejection}"
    );
}

#[test]
fn transcript_includes_own_messages() {
    let mut chat = Harness::in_lobby();
    chat.model.is_recorded = true;
    chat.event(message(7, SESSION, "mine"));
    assert!(chat.printed("mine"));
}

#[test]
fn joining_a_missing_room_fails_and_suggests_creating_it() {
    let mut chat = Harness::in_lobby();
    chat.typed("/join ops");
    let ticket = chat.last_ticket();
    chat.done(ticket, Outcome::Refused(ErrorCode::NoSuchRoom));
    assert!(chat.printed("room ops does not exist; /create ops creates it"));
    chat.typed("/create ops");
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room());
    assert!(matches!(chat.calls.last(), Some(Call::Submit { act: Operation::Join { .. }, .. })));
}

#[test]
fn a_suspension_is_reported_once_for_all_rooms() {
    let mut chat = Harness::in_lobby();
    for room in (1..10).map(RoomId) {
        chat.event(Event::SubscribeRefused { room, code: ErrorCode::Suspended, text: "suspended".into() });
    }
    assert_eq!(chat.lines.iter().filter(|line| line.contains("suspended")).count(), 1);
}

#[test]
fn name_in_use_quits_with_a_hint() {
    let mut chat = Harness::new();
    chat.event(Event::OpenRefused { code: ErrorCode::NameTaken, text: "taken".into() });
    assert_eq!(chat.quit, Some(5));
    assert!(chat.printed("another name with syncnet -u NAME"));
}

#[test]
fn reopening_the_session_rejoins_all_rooms_silently() {
    let mut chat = Harness::in_lobby();
    chat.typed("/join ops");
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room_of(RoomId(2), "ops"));
    chat.typed("/join lobby");
    let ticket = chat.last_ticket();
    chat.done(ticket, in_room());
    // First reopen the same session, whose room memberships may have expired. Then open a new session.
    for session in [SESSION, SessionId(20)] {
        let (calls, lines) = (chat.calls.len(), chat.lines.len());
        chat.event(opened(session));
        let rejoins: Vec<(Ticket, String)> = chat.calls.iter().skip(calls).filter_map(join).collect();
        let names: Vec<&str> = rejoins.iter().map(|(_, room)| room.as_str()).collect();
        assert_eq!(names, ["lobby", "ops"]);
        chat.done(rejoins[0].0, in_room());
        chat.done(rejoins[1].0, in_room_of(RoomId(2), "ops"));
        assert_eq!(chat.model.rooms.current, Some(ROOM));
        assert_eq!(chat.lines.len(), lines, "nothing has changed for the user");
    }
}

#[test]
fn room_with_a_pending_leave_is_not_rejoined() {
    let mut chat = Harness::in_lobby();
    chat.typed("/leave");
    let ticket = chat.last_ticket();
    chat.event(opened(SESSION));
    assert_eq!(chat.last_ticket(), ticket);
    // The client was gone so long that the cluster already ended the membership.
    chat.done(ticket, Outcome::Refused(ErrorCode::NotMember));
    assert!(chat.printed("you have left lobby"));
}

#[test]
fn outage_is_reported_once_per_server() {
    let mut chat = Harness::in_lobby();
    chat.event(lost());
    for _ in 0..50 {
        for address in ["a:1", "b:1"] {
            chat.event(Event::Unreachable { address: address.into(), reason: "refused".into() });
        }
    }
    assert_eq!(chat.lines.iter().filter(|line| line.contains("cannot reach")).count(), 2);
}

#[test]
fn quorum_loss_and_recovery_are_each_reported_once() {
    let mut chat = Harness::in_lobby();
    chat.event(lost());
    chat.event(Event::NoQuorum);
    // The client cycles through the servers: one is reachable without a quorum, the other two are down.
    for _ in 0..50 {
        let mut event = connected("server1");
        if let Event::Connected { quorum, .. } = &mut event {
            *quorum = false;
        }
        chat.event(event);
        for address in ["b:1", "c:1"] {
            chat.event(Event::Unreachable { address: address.into(), reason: "refused".into() });
        }
    }
    let count = |chat: &Harness, what: &str| chat.lines.iter().filter(|line| line.contains(what)).count();
    assert_eq!(count(&chat, "cannot reach"), 2);
    chat.event(Event::QuorumBack);
    assert_eq!(count(&chat, "quorum restored"), 1);
    chat.event(Event::Unreachable { address: "b:1".into(), reason: "refused".into() });
    assert_eq!(count(&chat, "cannot reach"), 3, "the next outage is reported again");
}

#[test]
fn stale_leader_is_not_shown_without_a_quorum() {
    let mut chat = Harness::in_lobby();
    chat.model.connection.leader_reported(ServerId::new("server3").unwrap());
    chat.typed("/whereami");
    assert!(chat.printed("leader is server3"));
    chat.event(Event::NoQuorum);
    chat.lines.clear();
    chat.typed("/whereami");
    assert!(chat.printed("without a quorum") && !chat.printed("leader"), "{:?}", chat.lines);
}

#[test]
fn undo_waits_for_an_upload_instead_of_deleting_an_earlier_message() {
    let mut chat = Harness::in_lobby();
    chat.typed("/upload wrong.log");
    chat.typed("/undo");
    assert!(chat.printed("still being uploaded"));
}

#[test]
fn the_health_room_is_opened_and_left_without_a_membership() {
    let (mut chat, health) = (Harness::in_lobby(), RoomId(7));
    let lookup = |chat: &mut Harness| {
        chat.typed("/join /health");
        let Some(Call::Ask { ticket, question: Query::Lookup { .. } }) = chat.calls.last() else { panic!("no lookup") };
        *ticket
    };
    let ticket = lookup(&mut chat);
    chat.typed("meant for it");
    chat.event(Event::AskRefused { ticket, code: ErrorCode::NotPermitted, text: String::new() });
    assert!(chat.printed("you are still in lobby") && chat.printed("not sent: meant for it") && chat.posts() == 0);
    let ticket = lookup(&mut chat);
    chat.event(Event::Room { ticket, room: None, fresh: false });
    assert!(chat.printed("no quorum, and this server has no room /health") && !chat.printed("raised no alerts"));
    let ticket = lookup(&mut chat);
    chat.event(Event::Room { ticket, room: None, fresh: true });
    assert!(chat.printed("the cluster has raised no alerts"));

    let ticket = lookup(&mut chat);
    let info = RoomInfo { room: health, name: "/health".into(), ..RoomInfo::default() };
    chat.event(Event::Room { ticket, room: Some(info), fresh: true });
    assert!(chat.printed("you are in /health"));
    assert!(matches!(chat.calls.last(), Some(Call::Subscribe { room, .. }) if *room == health));
    chat.event(opened(SESSION));
    assert!(chat.calls.iter().filter_map(join).all(|(_, room)| room == "lobby"));
    chat.typed("/leave");
    assert!(chat.calls.contains(&Call::Unsubscribe(health)) && chat.printed("you are now in lobby"));
}
