//! Tests how the node answers clients that may know another history.

use super::*;
use crate::model::{EventMark, HistoryCheck};
use crate::storage::log::FoundEvent;

const BOB: ConnId = ConnId(2);

impl TestNode {
    /// Returns the responses to a request, without quorum notices.
    fn responses_to(&mut self, conn: ConnId, request: Request) -> Vec<Response> {
        self.effects.clear();
        self.step(Input::Client(conn, request));
        self.take_responses()
    }

    fn take_responses(&mut self) -> Vec<Response> {
        let replies = self.effects.extract_if(.., |effect| matches!(effect, Effect::Reply(..)));
        let response = |effect| match effect {
            Effect::Reply(_, Response::Quorum { .. }) => None,
            Effect::Reply(_, response) => Some(response),
            _ => None,
        };
        replies.filter_map(response).collect()
    }
}

fn lobby_post(session: SessionId, seq: u64) -> Request {
    let seq = ClientSeq(seq);
    let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
    let act = Operation::Post { room: RoomId::LOBBY, text: "x".into(), dedup: None };
    Request::Act(SequencedOperation { head, user: "ann".into(), act })
}

/// Returns a server whose lobby has one message, with that message's mark and its session.
fn with_one_message() -> (TestNode, EventMark, SessionId) {
    let mut server = TestNode::new(Retention::Size(4 << 20));
    server.hello(ANN);
    server.hello(BOB);
    let open =
        Request::Open { name: "ann".into(), key: [1; 32], secret: [2; 16], lamport: Lamport(0), is_guess: false };
    let [Response::Opened { session, .. }] = server.responses_to(ANN, open)[..] else { panic!("no session") };
    let [Response::Acks(acks)] = &server.responses_to(ANN, lobby_post(session, 1))[..] else { panic!("no ack") };
    let Outcome::Posted { room, position, lamport, time_ms, .. } = acks[0].outcome else { panic!("{acks:?}") };
    (server, EventMark::new(room, position, lamport, time_ms), session)
}

fn subscribe(from: StartAt, until: StopAt) -> Request {
    Request::Subscribe { id: 1, room: RoomId::LOBBY, from, until }
}

#[test]
fn checks_of_one_event_share_a_read_and_only_another_event_is_a_change() {
    let (mut server, mark, _) = with_one_message();
    let stored = mark.fingerprint;
    let other = EventMark::new(mark.room, mark.position, stored.lamport, stored.time_ms + 1);
    let entry = server.node.cluster().entry(server.node.state().applied()).unwrap().clone();
    let found = FoundEvent { position: mark.position, seq: Seq(1), entry, part: crate::types::Part(0) };
    let cases = [
        (mark.position, vec![found], [HistoryCheck::Intact, HistoryCheck::Changed]),
        // Retention has removed the event.
        (mark.position.next(), Vec::new(), [HistoryCheck::Unknown; 2]),
    ];
    for (start, items, expected) in cases {
        server.effects.clear();
        server.step(Input::Client(ANN, Request::CheckHistory { id: 1, mark }));
        server.step(Input::Client(BOB, Request::CheckHistory { id: 1, mark: other }));
        let [Effect::Read(ReadRequest::Items { token, room, .. })] = server.effects[..] else { panic!("not one read") };
        server.step(Input::Read(ReadResponse::Items { token, room, start, before: Seq(0), items }));
        assert_eq!(server.take_responses(), expected.map(|result| Response::HistoryChecked { id: 1, result }));
    }
}

#[test]
fn the_mark_of_the_log_is_checked_against_its_entry() {
    let (mut server, ..) = with_one_message();
    let [Response::Cluster(info)] = &server.responses_to(BOB, Request::WatchCluster)[..] else { panic!("no info") };
    let (mark, index) = (info.mark.unwrap(), server.node.state().applied());
    for (stored, result) in [(index, HistoryCheck::Intact), (index.previous(), HistoryCheck::Changed)] {
        server.responses_to(BOB, Request::CheckHistory { id: 1, mark });
        let [Effect::Read(ReadRequest::Entries { token, group, from, .. })] = server.effects[..] else { panic!() };
        let mut entry = server.node.cluster().entry(stored).unwrap().clone();
        entry.index = from;
        server.step(Input::Read(ReadResponse::Entries { token, group, from, entries: vec![entry] }));
        assert_eq!((from, server.take_responses()), (index, vec![Response::HistoryChecked { id: 1, result }]));
    }
}

#[test]
fn a_missing_event_is_a_change_unless_its_room_may_have_been_deleted() {
    let (mut server, mark, _) = with_one_message();
    for (mark, result) in [
        (EventMark { position: mark.position.next(), ..mark }, HistoryCheck::Changed),
        (EventMark { room: RoomId(999), ..mark }, HistoryCheck::Unknown),
        (EventMark::new(RoomId(999), Position(1), Lamport(9_999), 1), HistoryCheck::Changed),
    ] {
        let responses = server.responses_to(BOB, Request::CheckHistory { id: 1, mark });
        assert_eq!(responses, [Response::HistoryChecked { id: 1, result }], "{mark:?}");
    }
}

#[test]
fn a_subscription_beyond_the_end_is_rejected() {
    let (mut server, mark, _) = with_one_message();
    let next = mark.position.next();
    for until in [StopAt::Forever, StopAt::Now] {
        for from in [StartAt::Position(next.next()), StartAt::AfterSeq(Seq(2))] {
            let responses = server.responses_to(BOB, subscribe(from, until));
            assert!(matches!(responses[..], [Response::Refused { code: ErrorCode::HistoryChanged, .. }]), "{from:?}");
        }
        for from in [StartAt::Position(next), StartAt::AfterSeq(Seq(1))] {
            let responses = server.responses_to(BOB, subscribe(from, until));
            assert!(matches!(responses[0], Response::Subscribed { exists: true, .. }), "{from:?}");
        }
    }
    // The first release would repeat the request forever after `Busy`, and take `NoSuchRoom` for a deletion.
    assert_eq!(ErrorCode::HistoryChanged.to_legacy(), ErrorCode::Malformed);
}

#[test]
fn without_a_quorum_a_cursor_beyond_the_end_is_neither_accepted_nor_rejected() {
    let (mut server, mark, _) = with_one_message();
    // The same state, on a server that cannot reach the other one.
    let state = server.node.state().clone();
    server = TestNode::started(config_of_two(Retention::Size(4 << 20)));
    server.node.view.state = state;
    server.run(10_000);
    server.hello(BOB);
    let beyond = mark.position.next();
    let check = Request::CheckHistory { id: 1, mark: EventMark { position: beyond, ..mark } };
    assert!(matches!(server.responses_to(BOB, check)[..], [Response::Refused { code: ErrorCode::Busy, .. }]));
    assert_eq!(server.responses_to(BOB, subscribe(StartAt::Position(beyond.next()), StopAt::Forever)), []);
    server.run(10_000);
    assert_eq!(server.take_responses(), []);
}

#[test]
fn a_session_whose_client_is_ahead_of_the_log_ends() {
    let (mut server, _, session) = with_one_message();
    server.hello(ConnId(3));
    server.responses_to(ConnId(3), Request::Attach { session, secret: [2; 16] });
    let responses = server.responses_to(ConnId(3), lobby_post(session, 7));
    assert!(matches!(responses[..], [Response::OpenRefused { code: ErrorCode::NoSuchSession, .. }]), "{responses:?}");
}
