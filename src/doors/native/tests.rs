//! Wire format tests for both protocol versions.

use super::*;
use crate::talk::{
    Ack, Answer, Ask, Code, Doing, Happening, Item, Notice, Outcome, Past, Role, RoomInfo, Sample, ServerAddress,
    Shift, StatusRow, What,
};
use crate::types::{ClientSeq, FeatureLevel, Lamport, Position, RoomId, Seq, ServerId, SessionId, Usage};
use crate::wire::frame::LENGTH_BYTES;

fn body(version: u16, answer: &Answer) -> Vec<u8> {
    let mut out = Vec::new();
    encode_answer(version, answer, &mut out);
    out.split_off(LENGTH_BYTES)
}

fn server() -> ServerAddress {
    ServerAddress { id: ServerId::new("s1").unwrap(), address: "a:1".to_string(), ring: 1, heartbeat_port: 2 }
}

fn room() -> RoomInfo {
    let (name, topic) = ("Ops".to_string(), "t".to_string());
    RoomInfo { room: RoomId(300), name, topic, members: 2, position: Position(7), seq: Seq(5), ..RoomInfo::default() }
}

fn status() -> StatusRow {
    StatusRow {
        id: server().id,
        role: Role::Learner,
        leader: Some(server().id),
        term: 2,
        ring_position: 3,
        uptime_ms: 4,
        clients: 5,
        messages: 6,
        commit: 7,
        applied: 8,
        last_log: 9,
        repairing: false,
        address: "a:1".to_string(),
        level: FeatureLevel::RELEASED,
        supports: FeatureLevel::RELEASED,
        serves: true,
        configured_auth: None,
    }
}

fn item(what: What<'static>) -> Answer {
    Answer::Item(Item {
        room: RoomId(1),
        position: Position(300),
        seq: Seq(3),
        lamport: Lamport(4),
        time_ms: 1_790_000_000_000,
        session: SessionId(7),
        client_seq: ClientSeq(8),
        user: "ann".into(),
        what,
    })
}

/// Responses with the golden bytes that the first release's servers send.
fn answers() -> Vec<(Answer, &'static str)> {
    let posted =
        Outcome::Posted { room: RoomId(1), seq: Seq(2), position: Position(3), lamport: Lamport(4), time_ms: 300 };
    let made =
        Outcome::Room { room: RoomId(1), name: "Ops".into(), topic: "".into(), position: Position(7), created: true };
    let outcomes = [posted, made, Outcome::Done, Outcome::Refused(Code::Busy)];
    let acks = (9..).zip(outcomes).map(|(seq, outcome)| Ack { seq: ClientSeq(seq), outcome }).collect();
    let (id, code, text) = (5, Code::Busy, "why".to_string());
    let leader = Some(server().id);
    let usage = Usage {
        user_us: 300,
        system_us: 2,
        resident_bytes: 1 << 20,
        processors: vec![0, 1],
        processor: 1,
        turn_most_us: 250,
        turn_longest_us: 300,
    };
    vec![
        (Answer::Opened { session: SessionId(300), last: ClientSeq(7), name: "Ann".into() }, "01fb2c010703416e6e"),
        (Answer::OpenRefused { code, text: text.clone() }, "021203776879"),
        (Answer::Acks(acks), "030409000102 0304fb2c010a 0101034f707300 07010b020c0312"),
        (Answer::Resend { from: ClientSeq(9) }, "0409"),
        (Answer::Redirect { leader: server() }, "05 02733103613a310102"),
        (Answer::Quorum { available: true, leader }, "060101027331"),
        (Answer::Room { id, room: Some(room()), fresh: true }, "070501 fb2c01034f70730174020705 01"),
        (Answer::Room { id, room: None, fresh: false }, "07050000"),
        (Answer::Rooms { id, rooms: vec![room()], more: false }, "080501 fb2c01034f70730174020705 00"),
        (Answer::Who { id, users: vec!["ann".into(), "bob".into()], away: Vec::new() }, "090502 03616e6e 03626f62"),
        (Answer::Subscribed { id, room: RoomId(1), exists: true, fresh: false }, "0a05010100"),
        (Answer::End { room: RoomId(1) }, "0b01"),
        (item(What::Message("hi".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e00026869"),
        (item(What::Created), "0c01fb2c010304fd006c50c4a0010000070803616e6e01"),
        (item(What::Joined), "0c01fb2c010304fd006c50c4a0010000070803616e6e02"),
        (item(What::Left), "0c01fb2c010304fd006c50c4a0010000070803616e6e03"),
        (item(What::Topic("t".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e040174"),
        (item(What::Renamed("bob".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e0503626f62"),
        (
            Answer::Status { id, row: status(), servers: vec![server()], cluster: "x".into() },
            "0d05 0273310301027331020304050607080900 03613a31 01 02733103613a310102 0178",
        ),
        (Answer::Pong { id }, "0e05"),
        (Answer::Refused { id, code, text: text.clone() }, "0f051203776879"),
        (Answer::Fatal { text }, "1003776879"),
        (
            Answer::Gap { room: RoomId(1), positions: (Position(2), Position(300)), seqs: (Seq(3), Seq(4)) },
            "110102fb2c010304",
        ),
        (Answer::Usage { id, usage }, "1205fb2c0102fc0000100002000101fafb2c01"),
    ]
}

#[test]
fn version_1_responses_match_the_golden_bytes() {
    for (answer, golden) in answers() {
        let golden = golden.replace(' ', "");
        let body = body(1, &answer);
        assert_eq!(hex::encode(&body), golden, "{answer:?}");
        assert_eq!(decode_answer(1, &body), Ok(Decoded::Answer(answer)));
        let longer = [&body[..], &[0]].concat();
        assert!(decode_answer(1, &longer).is_err(), "{golden}");
    }
}

#[test]
fn unknown_types_and_fields_are_skipped() {
    for (answer, _) in answers() {
        let body = body(2, &answer);
        assert_eq!(decode_answer(2, &body), Ok(Decoded::Answer(answer.clone())));
        let longer = [&body[..], b"more"].concat();
        assert_eq!(decode_answer(2, &longer), Ok(Decoded::Answer(answer)));
    }
    assert_eq!(decode_answer(2, &[200, 1, 2, 3]), Ok(Decoded::Unknown(200)));
    assert_eq!(decode_ask(2, &[200, 1, 2, 3]), Ok(Frame::Unknown(200)));
}

#[test]
fn version_1_receives_notices_as_plain_text() {
    let notice = Notice {
        title: "disk".into(),
        text: "full".into(),
        link: "l".into(),
        tags: "a,b".into(),
        key: "k".into(),
        priority: 5,
    };
    let said = item(What::Notice(notice.into()));
    let bytes = |version| body(version, &said);
    let golden =
        "0c01fb2c010304fd006c50c4a0010000070803616e6e06".to_string() + "0466756c6c046469736b016c03612c62016b05";
    assert_eq!(hex::encode(bytes(2)), golden);
    assert_eq!(decode_answer(2, &bytes(2)), Ok(Decoded::Answer(said.clone())));
    let plain = item(What::Message("disk: full l".into()));
    assert_eq!(decode_answer(1, &bytes(1)), Ok(Decoded::Answer(plain)));
}

#[test]
fn unknown_fields_in_list_records_are_skipped() {
    let rooms = Answer::Rooms { id: 5, rooms: vec![room(), room()], more: true };
    let body = body(2, &rooms);
    // Type, ID and room count, then each room with its length prefix.
    let (head, records) = body.split_at(3);
    let length = usize::from(records[0]);
    let mut longer = head.to_vec();
    for record in records[..2 * (length + 1)].chunks(length + 1) {
        longer.push(record[0] + 2);
        longer.extend_from_slice(&record[1..]);
        longer.extend_from_slice(&[7, 7]);
    }
    longer.push(1);
    assert_eq!(decode_answer(2, &longer), Ok(Decoded::Answer(rooms)));
}

#[test]
fn missing_fields_decode_as_zero() {
    let status = Answer::Status { id: 5, row: status(), servers: Vec::new(), cluster: "x".into() };
    let mut body = body(2, &status);
    // Remove the row's last four fields: both feature levels, `serves` and the auth setting.
    let length = usize::from(body[2]);
    body[2] -= 4;
    body.drain(3 + length - 4..3 + length);
    let Ok(Decoded::Answer(Answer::Status { row, .. })) = decode_answer(2, &body) else { panic!("{body:?}") };
    assert_eq!((row.level, row.supports, row.serves), (FeatureLevel(0), FeatureLevel(0), false));
}

#[test]
fn an_unknown_event_kind_decodes_as_a_gap() {
    let mut body = body(2, &item(What::Created));
    *body.last_mut().unwrap() = 99;
    body.extend_from_slice(b"what it says");
    let (positions, seqs) = ((Position(300), Position(300)), (Seq(1), Seq(0)));
    assert_eq!(decode_answer(2, &body), Ok(Decoded::Answer(Answer::Gap { room: RoomId(1), positions, seqs })));
}

#[test]
fn version_1_receives_the_closest_known_error_code() {
    let refused = Answer::Refused { id: 5, code: Code::NotYet, text: String::new() };
    assert_eq!(body(1, &refused), [15, 5, Code::Malformed.number() as u8, 0]);
    assert_eq!(body(2, &refused), [15, 5, Code::NotYet.number() as u8, 0]);
}

#[test]
fn hello_and_welcome_negotiate_a_version() {
    let mut hello = Vec::new();
    encode_ask(&Ask::Hello { agent: "x".to_string() }, &mut hello);
    assert_eq!(hello, b"\x0a\0\0\0\0\xfcSYNC\x01\x02\x01x");
    // The first release offers the versions (1, 1).
    let old = b"\0\xfcSYNC\x01\x01\x01x";
    assert_eq!(decode_ask(1, old), Ok(Frame::Hello { version: 1, agent: "x".to_string() }));
    assert_eq!(decode_ask(1, &hello[LENGTH_BYTES..]), Ok(Frame::Hello { version: 2, agent: "x".to_string() }));
    let welcome = Answer::Welcome {
        cluster: "c".into(),
        server: server().id,
        servers: vec![server()],
        leader: None,
        quorum: true,
        message_bytes_max: 300,
        auth: None,
    };
    for version in [1, 2] {
        let body = body(version, &welcome);
        assert_eq!(body[..2], [0, version as u8]);
        assert_eq!(body[2..], *b"\x01c\x02s1\x01\x02s1\x03a:1\x01\x02\0\x01\xfb\x2c\x01");
        assert_eq!(decode_answer(1, &body), Ok(Decoded::Welcome(version, welcome.clone())));
    }
}

#[test]
fn requests_match_the_golden_bytes() {
    use crate::talk::{Begin, Until};
    let subscribe = |from, until| Ask::Subscribe { id: 4, room: RoomId(1), from, until };
    let asks = [
        (
            Ask::Open { name: "Ann".into(), key: [1; 32], secret: [2; 16], lamport: Lamport(300), is_guess: false },
            format!("0103416e6e{}{}fb2c01", "01".repeat(32), "02".repeat(16)),
        ),
        (Ask::Attach { session: SessionId(7), secret: [2; 16] }, format!("0207{}", "02".repeat(16))),
        (Ask::Lookup { id: 1, name: "ops".into(), fresh: true }, "0401036f707301".into()),
        (Ask::Rooms { id: 2, after: RoomId(0) }, "050200".into()),
        (Ask::Who { id: 3, room: RoomId(1) }, "060301".into()),
        (subscribe(Begin::AfterSeq(Seq(300)), Until::Now), "07040101fb2c0101".into()),
        (subscribe(Begin::Position(Position(9)), Until::Forever), "070401000900".into()),
        (subscribe(Begin::Last(10), Until::Here), "070401020a02".into()),
        (Ask::Unsubscribe { room: RoomId(1) }, "0801".into()),
        (Ask::Status { id: 5 }, "0905".into()),
        (Ask::Ping { id: 5 }, "0a05".into()),
        (Ask::Usage { id: 5 }, "0b05".into()),
    ];
    for (ask, golden) in asks {
        let mut out = Vec::new();
        encode_ask(&ask, &mut out);
        let body = &out[LENGTH_BYTES..];
        assert_eq!(hex::encode(body), golden, "{ask:?}");
        assert_eq!(decode_ask(1, body), Ok(Frame::Ask(ask.clone())));
        assert_eq!(decode_ask(2, body), Ok(Frame::Ask(ask)));
    }
}

#[test]
fn cluster_history_and_leadership_transfer_need_version_2() {
    let id = server().id;
    let past = Past {
        now_ms: 300,
        since_ms: 2,
        changes: vec![Shift { at_ms: 3, server: id, does: Doing::Silent }],
        samples: vec![Sample { at_ms: 4, messages_a_minute: 5, write_us: 6 }],
        events: vec![Happening { at_ms: 7, server: id, text: "x".into() }],
        people: 8,
        disk: (9, 10),
        heirs: vec![id],
        goes_back: true,
    };
    for (answer, golden) in [
        (Answer::Past { id: 5, past }, "1505fb2c01020103027331030104050601070273310178 08090a0102733101"),
        (Answer::Done { id: 5 }, "1605"),
    ] {
        let body = body(2, &answer);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_answer(2, &body), Ok(Decoded::Answer(answer)));
    }
    for ask in [Ask::Past { id: 5, since_ms: 300 }, Ask::HandOver { id: 5, to: id }] {
        let mut out = Vec::new();
        encode_ask(&ask, &mut out);
        assert_eq!(decode_ask(2, &out[LENGTH_BYTES..]), Ok(Frame::Ask(ask)));
        assert!(
            matches!(decode_ask(1, &out[LENGTH_BYTES..]), Ok(Frame::Unknown(_))),
            "version 1 must not support this request"
        );
    }
}
